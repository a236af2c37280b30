// Chromium, and the checks that apply to every page.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { require } from "./tools.js";

export const DESKTOP = { width: 1440, height: 900 };
export const TABLET = { width: 820, height: 1100 };
export const PHONE = { width: 390, height: 844 };

const AXE = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

/** Starts a browser that can reach only loopback and the host of `url`. */
export function launch(url) {
  return require("playwright-core").chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-gpu",
      "--disable-quic",
      "--disable-sync",
      "--no-proxy-server",
      `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE ${new URL(url).hostname}`,
    ],
  });
}

/** Opens a page with its own cookies. Script errors, CSP violations and foreign requests are added to `faults`. */
export async function newPage(browser, baseURL, faults) {
  const context = await browser.newContext({ baseURL, viewport: DESKTOP, reducedMotion: "reduce" });
  context.setDefaultTimeout(60_000);
  const page = await context.newPage();
  const isOwn = (url) => url.startsWith(`${baseURL}/`) || /^(file|data):/.test(url);
  const report = (fault) => isOwn(page.url()) && faults.push(`${page.url()}: ${fault}`);
  page.on("pageerror", report);
  page.on("console", (message) => {
    if (/Content.Security.Policy/.test(message.text())) report(message.text());
  });
  page.on("request", (request) => {
    if (!request.isNavigationRequest() && !isOwn(request.url())) report(`requested ${request.url()}`);
  });
  page.on("dialog", (dialog) => dialog.accept());
  return page;
}

/** Runs with the cookies of `page` in a browser with other settings. */
export async function elsewhere(page, settings, run) {
  const context = await page.context().browser().newContext({ baseURL: new URL(page.url()).origin, viewport: DESKTOP, ...settings });
  await context.addCookies(await page.context().cookies());
  await run(await context.newPage()).finally(() => context.close());
}

/** Clicks a link or button, waits for the next page and checks its status. */
export async function follow(page, role, name, status = 200) {
  const control = page.getByRole(role, { name, exact: true }).first();
  const [response] = await Promise.all([page.waitForNavigation(), control.click()]);
  assert.equal(response.status(), status, `${name}: ${await page.locator("body").innerText()}`);
}

export async function signInWithToken(page, token) {
  await page.goto("/console/sign-in");
  await page.getByLabel("Token").fill(token);
  await follow(page, "button", "Sign in");
}

/** The page's axe violations in both themes, and any overflow on a tablet or a phone. */
export async function audit(page) {
  const faults = [];
  await page.evaluate(AXE);
  await page.locator("main details:not(.menu)").evaluateAll((all) => all.forEach((one) => (one.open = true)));
  // The themes differ only in colour.
  for (const [colorScheme, runOnly] of [["dark", ["color-contrast", "link-in-text-block"]], ["light"]]) {
    await page.emulateMedia({ colorScheme });
    const violations = await page.evaluate(
      async (options) => (await globalThis.axe.run(options)).violations,
      { runOnly, resultTypes: ["violations"], preload: false },
    );
    for (const { id, nodes } of violations) faults.push(`${colorScheme}: ${id}: ${nodes[0].html}`);
  }
  for (const size of [TABLET, PHONE]) {
    await page.setViewportSize(size);
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    if (width > size.width) faults.push(`${width} pixels wide on a screen of ${size.width}`);
  }
  await page.setViewportSize(DESKTOP);
  return faults.map((fault) => `${page.url()}: ${fault}`);
}

/** Accepts a short history and leaves each need open, as an approver must say. Returns the number of clicks. */
export async function acceptRisks(page) {
  const choices = await page.locator("input[value=short-history], input[required][value=open]").all();
  for (const choice of choices) await choice.check();
  return choices.length;
}
