// Drives the console in Chromium against a three-node demo. The tests run in order and build on each other.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, before, test } from "node:test";

import { agreement } from "./agreement.js";
import { acceptRisks, audit, follow, launch, newPage, signInWithToken } from "./browser.js";
import { connectors } from "./connectors.js";
import { ROUTES, crawl, screens } from "./crawl.js";
import { evidence } from "./evidence.js";
import { figures } from "./figures.js";
import { fleets } from "./fleets.js";
import { listLooks, listTasks } from "./lists.js";
import { Deployment, eventually } from "./servers.js";
import { everydayTasks } from "./tasks.js";
import { weeksWork } from "./work.js";
import { workbook } from "./workbook.js";

const SITE = "birch-lane";
const OTHER_SITES = /adalbert|harbour|group data centre|data-centre/i;
const ADVISORY = "FICTIONAL-26-001";
const MARKUP = '"><b data-markup>';
const ACCOUNTS = {
  engineer: { groups: ["wardmesh-admins"], sites: ["*"] },
  local: { groups: ["wardmesh-admins"], sites: [SITE] },
  outsider: { groups: ["admin"], sites: ["*"] },
};

const directory = mkdtempSync(`${tmpdir()}/wardmesh-console-`);
const demo = new Deployment();
const faults = [];
/** Further starting points of the crawl, such as pages that only a form leads to. */
const seeds = ["/console/admin/sites"];
let browser, page, devices, pump;

/** A test that also fails on the faults that its pages reported. */
function scenario(name, run) {
  test(name, async () => {
    faults.length = 0;
    await run();
    assert.deepEqual(faults, []);
  });
}

async function shows(tab, text) {
  const shown = await tab.locator("body").innerText();
  assert.ok(shown.includes(text), `${tab.url()} lacks "${text}":\n${shown}`);
}

async function inspect(tab) {
  faults.push(...(await audit(tab)));
  if (await tab.locator("[data-markup]").count()) faults.push(`${tab.url()}: a device's name became markup`);
}

async function signIn(login, path, status = 200) {
  const tab = await newPage(browser, demo.url, faults);
  await tab.goto(path);
  await follow(tab, "link", "Continue with single sign-on");
  await tab.locator("[name=login]").fill(login);
  await tab.locator("[name=password]").fill("any");
  await follow(tab, "button", "Sign-in");
  await follow(tab, "button", "Continue", status);
  return tab;
}

async function download(name = "Download") {
  const link = page.getByRole("link", { name, exact: true });
  const [file] = await Promise.all([page.waitForEvent("download"), link.click()]);
  const path = `${directory}/${file.suggestedFilename()}`;
  await file.saveAs(path);
  return path;
}

const choose = (name, value) => page.getByRole("combobox", { name }).first().selectOption(value);

before(async () => {
  await demo.start(`${process.env.WARDMESH_BIN ?? "target/debug"}/wardmesh`, directory, ACCOUNTS);
  browser = await launch(demo.url);
  await eventually(async () => assert.equal((await demo.list("/findings?rule=incident"))[0]?.linked.length, 10));
  // The API lists devices by ID, which is random.
  devices = (await demo.list("/devices?limit=500")).sort((a, b) => String(a.macs).localeCompare(String(b.macs)));
  pump = devices.find((device) => device.class === "infusion-pump" && String(device.sites) === SITE);
});

after(async () => {
  await browser?.close();
  await demo.stop();
  rmSync(directory, { recursive: true });
});

scenario("single sign-on returns to the requested page", async () => {
  assert.equal((await fetch(`${demo.url}/api/v1/whoami`)).status, 401, "a local proxy is not trusted");
  page = await signIn("engineer", "/console/devices?class=infusion-pump");
  assert.equal(page.url(), `${demo.url}/console/devices?class=infusion-pump`);
  await shows(page, "engineer@example.org");
  assert.match(await page.evaluate(() => document.cookie), /^(wardmesh-zone=[^;]*)?$/);
  await demo.api("PATCH", "/people/oidc:engineer@example.org", { teams: ["Night shift", MARKUP] });
});

agreement({ scenario, demo, tab: () => page });
evidence({ scenario, demo, shows, inspect, tab: () => page });
figures({ scenario, demo, shows, faults, tab: () => page });
listLooks({ scenario, shows, tab: () => page });
fleets({ scenario, demo, shows, inspect, tab: () => page });

test("every device gets a name with markup", async () => {
  for (const [index, { id }] of devices.entries()) {
    await demo.api("PATCH", `/devices/${id}`, { name: `${MARKUP}${index}.`, location: null }, { "if-match": "*" });
  }
  assert.equal((await demo.list("/devices?q=data-markup&limit=500")).length, devices.length);
});

scenario("an account without a mapped group is refused", async () => {
  const tab = await signIn("outsider", "/", 403);
  await shows(tab, "has no Wardmesh role");
  await inspect(tab);
  await tab.close();
});

scenario("a pump is found by its serial number, from the keyboard", async () => {
  await page.goto("/");
  await page.keyboard.type(`/${pump.serial}`);
  await Promise.all([page.waitForNavigation(), page.keyboard.press("Enter")]);
  assert.equal(await page.getByRole("group", { name: "Devices" }).locator("tbody tr").count(), 1);
  await page.keyboard.press("j");
  await Promise.all([page.waitForURL(`**/devices/${pump.id}`), page.keyboard.press("Enter")]);
  await shows(page, MARKUP);
  await follow(page, "link", "Details");
  await shows(page, pump.serial);
  seeds.push(`/console/devices/${pump.id}`);
});

scenario("the campaign is triaged, and another tab's queue follows", async () => {
  const queue = await page.context().newPage();
  await queue.goto("/console/findings?status=any");
  await queue.getByText("Live", { exact: true }).waitFor();
  await follow(page, "link", "Findings");
  await page.getByRole("link", { name: /across 3 sites/ }).click();
  const panel = page.getByRole("complementary", { name: "Opened finding" });
  await panel.getByText("Patient safety").waitFor();
  assert.ok(await page.locator("#queue").isVisible());
  await inspect(page);
  await panel.getByLabel("Assignee").selectOption("Night shift");
  await panel.getByLabel("Note").fill("Wards informed");
  await Promise.all([page.waitForNavigation(), panel.getByRole("button", { name: "Acknowledge" }).click()]);
  await follow(page, "link", "Open the full page");
  await shows(page, "Wards informed");
  const [campaign] = await demo.list("/findings?rule=campaign");
  assert.deepEqual([campaign.status, campaign.assignee], ["ack", "Night shift"]);
  await queue.getByText("Night shift").first().waitFor();
  await queue.close();
});

scenario("a spreadsheet is previewed, and imported after the leader is lost", async () => {
  await follow(page, "link", "Devices");
  await page.locator("main summary", { hasText: "More" }).click();
  await follow(page, "link", "Upload equipment list");
  const rows = [
    ["Asset tag", "Serial number", "Kept at", "MAC address"],
    ["CE-4100", pump.serial, "Bay 7", ""],
    [MARKUP, "SN0", "Store", "see label"],
  ];
  await page.locator("[type=file]").setInputFiles(workbook(rows));
  await follow(page, "button", "Preview");
  await choose("Location", "Kept at");
  await follow(page, "button", "Update preview");
  await shows(page, "'see label' ignored: not a MAC address");
  await inspect(page);
  assert.deepEqual(await demo.list("/devices?q=CE-4100"), [], "a preview changes nothing");

  const lost = await demo.killLeader();
  for (const url of demo.nodeUrls) {
    const response = await page.request.get(`${url}/console`, { maxRedirects: 0 });
    assert.equal(response.status(), 200, "the session holds during the election");
  }
  await eventually(async () => assert.ok(![lost, null].includes((await demo.api("GET", "/cluster")).leader)));

  await follow(page, "button", "Import 2 rows");
  await shows(page, "2 added");
  await page.goto(`/console/devices/${pump.id}?tab=identity`);
  await shows(page, "CE-4100");
  await shows(page, "Bay 7");
});

scenario("an advisory leads to an approved, exported virtual patch", async () => {
  await demo.api("DELETE", `/policies/${ADVISORY}`);
  const [exposure] = await demo.list(`/exposures?state=affected&advisory=${ADVISORY}`);
  await follow(page, "link", "Vulnerabilities");
  await follow(page, "link", "Exposures");
  await follow(page, "link", new RegExp(ADVISORY));
  await follow(page, "link", "Create virtual patch");
  await follow(page, "button", "Propose patch");
  await follow(page, "link", "Next step");
  await follow(page, "button", "Run simulation");
  await inspect(page);
  await follow(page, "link", "Next step");
  await page.goto(`${page.url().split("?")[0]}?site=${exposure.sites[0]}`);
  await acceptRisks(page);
  await follow(page, "button", "Approve");
  await follow(page, "link", "Next step");
  await choose("Mode", "true");
  await follow(page, "button", "Generate rules");
  seeds.push(page.url().slice(demo.url.length));
  const rules = readFileSync(await download(), "utf8");
  assert.match(rules, /\b(drop|reject)\b/);
  assert.ok(rules.includes(devices.find((device) => device.id === exposure.device).ips[0]), rules);
});

scenario("a drill ends in a debrief and leaves the real data alone", async () => {
  await page.locator("header summary", { hasText: "Help" }).click();
  await follow(page, "link", "Drills");
  await follow(page, "button", "Start");
  await inspect(page);
  while (await page.getByRole("radio").count()) {
    await shows(page, "This is a drill");
    await page.getByRole("radio").first().check();
    await follow(page, "button", "Confirm");
  }
  await shows(page, "Debrief");
  assert.equal((await demo.api("GET", "/totals")).devices, devices.length);
  assert.doesNotMatch(JSON.stringify(await demo.list("/findings")), /drill/i);
});

weeksWork({ scenario, demo, shows, inspect, download, seeds, tab: () => page });
everydayTasks({ scenario, demo, shows, inspect, download, tab: () => page });
listTasks({ scenario, demo, shows, inspect, download, tab: () => page });

scenario("every screen is accessible and keeps markup as text", async () => {
  const found = await crawl(page, { seeds, samples: 2 });
  for (const { link, status, body, screen } of found) {
    if (status !== 200) faults.push(`${link}: status ${status}`);
    if (screen && body.includes("<b data-markup")) faults.push(`${link}: unescaped markup`);
  }
  for (const route of ROUTES) {
    if (!found.some((one) => one.route === route)) faults.push(`${route}: no link leads there`);
  }
  // Two tabs share the work.
  const remaining = [...screens(found), { link: "/console/no-such-page" }].values();
  const visit = async (tab) => {
    for (const { link } of remaining) {
      await tab.goto(link);
      await inspect(tab);
    }
  };
  const second = await newPage(browser, demo.url, faults);
  await second.context().addCookies(await page.context().cookies());
  await Promise.all([page, second].map(visit));
  await second.close();
});

scenario("the downloaded report is self-contained and keeps markup as text", async () => {
  await page.goto("/console/report");
  const url = `file://${await download()}`;
  const tab = await newPage(browser, demo.url, faults);
  tab.on("request", (request) => request.url() === url || faults.push(`the report loads ${request.url()}`));
  await tab.goto(url);
  await shows(tab, MARKUP);
  await inspect(tab);
  await tab.close();
});

scenario("a site's administrator sees nothing of other sites, counts included", async () => {
  const tab = await signIn("local", "/");
  const own = devices.filter((device) => device.sites.includes(SITE));
  const foreign = devices.filter((device) => !own.includes(device));
  const identifiers = (some) => some.flatMap((device) => [device.id, device.serial ?? device.id, ...device.macs]);
  const hidden = identifiers(foreign).filter((one) => !identifiers(own).includes(one));
  const groupTotals = new RegExp(`\\b${devices.length} devices|\\b[34] (sites|sensors)`);
  // The manual's fixed text has examples from the demo's sites. Its contents page is crawled.
  const found = await crawl(tab, { samples: 2, skip: (link) => link.startsWith("/console/help/") });
  assert.ok(screens(found).length > ROUTES.length / 2);
  for (const { link, status, body } of found) {
    const leak = OTHER_SITES.exec(body) ?? groupTotals.exec(body) ?? hidden.find((one) => body.includes(one));
    if (leak) faults.push(`${link}: shows "${leak}"`);
    if (status !== 200) faults.push(`${link}: status ${status}`);
  }
  assert.equal((await tab.request.get(`/console/devices/${foreign[0].id}`)).status(), 404);

  const counted = [...own, ...(await demo.list(`/devices?site=${SITE}&seen=false`))];
  const pumps = counted.filter((device) => device.class === "infusion-pump");
  const findings = await demo.list(`/findings?site=${SITE}&severity=high&severity=critical&nested=true`);
  for (const [path, count] of [
    ["", `of ${counted.length} devices`],
    ["", `Severe findings\n${findings.filter((one) => one.status !== "resolved").length}\n`],
    ["/devices?group=class", `Infusion pump ${pumps.length} devices`],
    ["/report", `of ${counted.length} devices`],
  ]) {
    await tab.goto(`/console${path}`);
    await shows(tab, count);
  }
  await tab.close();
});

scenario("revoking a token ends its session and its live queue", async () => {
  const { id, token } = await demo.api("POST", "/credentials", { name: "Ward display", role: "viewer" });
  const tab = await newPage(browser, demo.url, faults);
  await signInWithToken(tab, token);
  await follow(tab, "link", "Findings");
  await tab.getByText("Live", { exact: true }).waitFor();
  await demo.api("DELETE", `/credentials/${id}`);
  await tab.getByText("Not live", { exact: true }).waitFor();
  await eventually(async () => assert.match((await tab.reload()).url(), /\/console\/sign-in/));
  await tab.close();
});

connectors({ scenario, shows, inspect, tab: () => page });

scenario("a closed site's equipment leaves the figures", async () => {
  const medical = async () => (await demo.list("/figures")).find((one) => one.key === "medical_devices").value;
  const own = (await demo.list("/devices?site=harbour&category=medical")).filter((device) => device.sites.length === 1);
  const before = await medical();
  await page.goto("/console/admin/sites/harbour");
  const form = page.locator("form[action$='/lifecycle']");
  await form.getByLabel("Reason").fill("The six weeks are over");
  await form.getByLabel("Its equipment").selectOption("retired");
  await follow(page, "button", "Retire site");
  await eventually(async () => assert.equal(await medical(), before - own.length));
});

scenario("a form needs its CSRF token, and signing out ends the session on every node", async () => {
  for (const [path, encoding] of [["/console/drills", "form"], ["/console/devices/import", "multipart"]]) {
    assert.equal((await page.request.post(path, { [encoding]: { csrf: "wrong" } })).status(), 403, path);
  }
  const [{ name, value }] = await page.context().cookies(demo.url);
  const statuses = () =>
    Promise.all(demo.nodeUrls.map(async (url) => {
      return (await fetch(`${url}/api/v1/whoami`, { headers: { cookie: `${name}=${value}` } })).status;
    }));
  assert.deepEqual(await statuses(), [200, 200]);
  await follow(page, "button", "Sign out");
  await shows(page, "You have signed out");
  await eventually(async () => assert.deepEqual(await statuses(), [401, 401]));
});

scenario("signing out at the provider ends the session", async () => {
  const tab = await signIn("engineer", "/");
  await tab.goto(`${demo.issuer}/session/end`);
  await follow(tab, "button", "Yes, sign me out");
  await eventually(async () => assert.equal((await tab.request.get("/api/v1/whoami")).status(), 401));
  await tab.close();
});
