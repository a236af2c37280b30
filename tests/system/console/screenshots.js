// Saves a screenshot of every screen of a running console, and prints its status, size and time to serve.
import { parseArgs } from "node:util";

import { PHONE, TABLET, audit, launch, newPage, signInWithToken } from "./browser.js";
import { ROUTES, crawl, screens } from "./crawl.js";

const USAGE = "usage: [WARDMESH_TOKEN=…] node tests/system/console/screenshots.js [--dark] [--tablet | --phone] [--axe] URL DIRECTORY";

const flag = { type: "boolean" };
const { values, positionals } = parseArgs({ options: { dark: flag, tablet: flag, phone: flag, axe: flag }, allowPositionals: true });
if (positionals.length !== 2) {
  console.error(USAGE);
  process.exit(2);
}
const [url, directory] = [new URL(positionals[0]).origin, positionals[1]];

const faults = [];
const browser = await launch(url);
try {
  const page = await newPage(browser, url, faults);
  const save = async (link, screen) => {
    await page.emulateMedia({ colorScheme: values.dark ? "dark" : "light" });
    if (values.tablet || values.phone) await page.setViewportSize(values.phone ? PHONE : TABLET);
    await page.goto(link);
    const name = screen.match(/\w+/g).slice(1).join("-") || "overview";
    await page.screenshot({ path: `${directory}/${name}.png`, fullPage: true, caret: "initial" });
    if (values.axe) faults.push(...(await audit(page)));
  };
  await save("/console/sign-in", "/console/sign-in");
  if (process.env.WARDMESH_TOKEN) await signInWithToken(page, process.env.WARDMESH_TOKEN);
  const found = await crawl(page, { skip: (link) => /^\/console\/export|\/download/.test(link) });
  faults.push(...found.filter((one) => one.status !== 200).map((one) => `${one.link}: status ${one.status}`));
  for (const { link, screen, status, body, ms } of screens(found)) {
    console.log(`${status}\t${Math.round(ms)} ms\t${Math.ceil(Buffer.byteLength(body) / 1024)} KiB\t${link}`);
    await save(link, screen);
  }
  console.log("not visited:", ...ROUTES.filter((route) => !found.some((one) => one.route === route)));
} finally {
  await browser.close();
}
for (const fault of faults) console.error(fault);
process.exitCode = faults.length > 0 ? 1 : 0;
