// Everyday tasks of an analyst, an engineer, a CISO and an SRE, performed in the demo.
import assert from "node:assert/strict";

import { DESKTOP, PHONE, acceptRisks, follow } from "./browser.js";

/** Registers the scenarios. `tab` returns the signed-in page. */
export function everydayTasks({ scenario, demo, shows, inspect, tab }) {
  const task = (name, run) => scenario(name, () => run(tab()));
  const unfold = (page, name) => page.locator("main summary", { hasText: name }).click();
  const showsAll = async (page, ...texts) => {
    for (const text of texts) await shows(page, text);
  };
  const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);

  task("a network without a zone is a question, which one answer closes", async (page) => {
    const zoned = (await demo.list("/networks")).filter((one) => one.zone === "clinical");
    const [answered, left] = [zoned[0], zoned.find((one) => one.site !== zoned[0].site)];
    const setZone = ({ site, prefix }, zone) => demo.api("POST", "/networks", { site, prefix, zone });
    await setZone(answered, "");
    await page.goto("/console/coverage");
    await follow(page, "link", /the zone of this network/);
    await inspect(page);
    await follow(page, "button", "Confirm");
    await showsAll(page, "Answered for 1 subject");
    assert.equal((await demo.list("/networks")).find((one) => one.site === answered.site && one.prefix === answered.prefix).zone, "clinical");
    // The crawl needs an open one.
    await setZone(left, "");
  });

  task("one site's approval fits a screen, names its hosts, and an answer adds a rule", async (page) => {
    for (const policy of await demo.list("/policies")) {
      for (const { site } of policy.sites) {
        await page.goto(`/console/policies/${policy.name}/approve?site=${site}`);
        const height = await page.locator("html").evaluate((root) => root.scrollHeight);
        assert.ok(height <= DESKTOP.height, `${page.url()} is ${height} pixels high`);
        assert.ok((await page.locator(".question").count()) <= 5, page.url());
      }
    }
    await demo.api("POST", "/policies/monitors/learn", { class: "patient-monitor", level: "contain" });
    await demo.api("POST", "/policies/monitors/simulate", {});
    await page.goto("/console/policies/monitors/approve");
    await follow(page, "link", /^Approve for Harbour/);
    await showsAll(page, "May be reached by", "This is a first step: other ports stay open");
    assert.doesNotMatch((await page.locator(".reach summary b").allInnerTexts()).join(), /\d+\.\d+\.\d+\.\d+/);
    await page.getByRole("group", { name: /service these devices remotely/ }).getByLabel("Yes, add a rule").check();
    await page.getByLabel("Addresses or prefixes to allow").fill("10.99.0.0/28");
    await inspect(page);
    await follow(page, "button", "Save a new revision");
    await showsAll(page, "Saved and simulated revision 2");
    assert.deepEqual((await demo.api("GET", "/policies/monitors")).definition.bindings.harbour["role:answer-vendor-service"], ["10.99.0.0/28"]);
    assert.equal(await page.locator(".question").count(), 0);
    await demo.api("DELETE", "/policies/monitors");
  });

  task("a newcomer goes from zoned networks to checked rules in ten actions beside the approval's questions", async (page) => {
    let actions = 0;
    const act = async (role, name) => {
      actions += 1;
      await follow(page, role, name);
    };
    await page.goto("/console?site=harbour");
    await act("link", "Segmentation");
    await inspect(page);
    await act("button", "Learn and simulate");
    await showsAll(page, "Nothing is blocked yet", "so they need two approvers", "May be reached by");
    await inspect(page);
    assert.ok((await acceptRisks(page)) <= 6);
    await page.getByLabel("Approve alone").check();
    await act("button", "Approve");
    await showsAll(page, "without a second approver");
    await act("link", "Next step");
    await act("button", "Generate rules");
    actions += 1;
    const download = await page.request.get(await page.getByRole("link", { name: "Download" }).getAttribute("href"));
    const rules = await download.text();
    assert.match(rules, /flags interval.*counter drop/s);
    await act("link", "Next step");
    actions += 1;
    await follow(page, "button", "Confirm deployment", 400);
    await showsAll(page, "Paste the equipment's listing");
    await page.getByLabel("The equipment's own listing").fill(rules.replaceAll(/^#.*\n/gm, ""));
    await act("button", "Confirm deployment");
    await showsAll(page, "The rules are loaded", "outside; rules checked");
    await inspect(page);
    assert.ok(actions <= 10, `${actions} actions`);

    await page.goto("/console/segmentation?site=harbour");
    await page.getByLabel("From", { exact: true }).fill("10.21.3.1");
    await page.getByLabel("To", { exact: true }).fill("10.21.2.200");
    await page.getByLabel("Port", { exact: true }).fill("5985");
    await follow(page, "button", "Check");
    await showsAll(page, "No: it is blocked by rule", "deny inbound any tcp 5985-5986", "from the level Contain", "Enforced");
    await inspect(page);
    await demo.api("POST", "/policies/wards-harbour/withdraw", { site: "harbour" });
    await demo.api("DELETE", "/policies/wards-harbour");
  });

  task("the report is mailed on Mondays, and a notification is edited", async (page) => {
    await demo.api("POST", "/sinks", { name: "desk", type: "email", url: "smtp://127.0.0.1:9", to: ["desk@example.org"], min_severity: "critical" });
    await page.goto("/console/report");
    await unfold(page, "Schedule");
    await page.getByLabel("Save this view as").fill("Weekly");
    await page.getByLabel("Recipients").fill("board@example.org");
    await page.getByLabel("Schedule, at 07:00").selectOption("monday");
    await follow(page, "button", "Save view");
    await shows(page, "It is sent Mon 07:00");
    await page.goto("/console/admin/sinks?edit=desk");
    await page.getByRole("checkbox", { name: /^Work/ }).check();
    await follow(page, "button", "Save notification");
    const { sink } = await demo.api("GET", "/views/Weekly");
    const mails = (await demo.list("/sinks")).filter((one) => one.type === "email").map((one) => [one.name, one.to, one.topics]);
    assert.deepEqual(mails.sort(), [["desk", ["desk@example.org"], ["findings", "exposures", "work"]], [sink, ["board@example.org"], ["views"]]]);
  });

  task("a hand-over lists twelve hours of changes with titles, people and notes", async (page) => {
    await page.goto("/console/work-items/changes?by=oidc:engineer@example.org");
    await Promise.all([page.waitForNavigation(), page.getByRole("combobox", { name: "Period" }).selectOption("-12h")]);
    await showsAll(page, "engineer@example.org", "Change the Wi-Fi key", "scanned TCP port 445");
  });

  task("search suggests an address, whose page has its holder of three weeks ago", async (page) => {
    await page.goto("/console?site=st-adalbert");
    await page.locator("#search").fill("CVE-2099");
    await page.getByRole("option", { name: /CVE-2099-0001/ }).waitFor();
    await page.locator("#search").fill("10.20.1.5");
    await page.getByRole("option", { name: /History of 10.20.1.5/ }).waitFor();
    await inspect(page);
    await page.keyboard.press("ArrowDown");
    await Promise.all([page.waitForNavigation(), page.keyboard.press("Enter")]);
    for (const [name, age] of [["start", 25], ["end", 20]]) {
      await Promise.all([page.waitForNavigation(), page.locator(`main [name=${name}]`).fill(day(-age))]);
    }
    assert.match(await page.getByRole("group", { name: "Holders" }).innerText(), /Patient monitor/);
    assert.match(await page.getByRole("group", { name: "Connections" }).innerText(), /2\d days ago/);
  });

  task("an incident shows its path, the effects of a block and one timeline", async (page) => {
    const [incident] = await demo.list("/findings?rule=incident");
    const devices = await demo.list("/devices?limit=500");
    await page.goto(`/console/findings/${incident.id}`);
    const title = await page.getByRole("heading", { level: 1 }).innerText();
    // An earlier scenario renames every device.
    const { source, target } = incident.timeline.find((step) => step.gravest);
    const nameOf = (host) => devices.find((one) => one.id === host.device).name;
    assert.equal(title, `An office PC ran commands on the pump server from St Adalbert General (${nameOf(source)} to ${nameOf(target)})`);
    const actions = incident.timeline.map((step) => step.action);
    assert.deepEqual(await page.locator(".path .words a").allTextContents(), actions);
    await showsAll(page, "Most severe step", "Depending on it", "Do not disconnect the pump server", "may still control the device gateway", "Would cut", "Would not cut", "The rest of step 5");
    assert.ok((await page.getByRole("img", { name: "A block would cut this step" }).count()) > 0);
    assert.match(await page.getByRole("group", { name: "Devices" }).innerText(), /Acting[^]*Reached|Reached[^]*Acting/);
    await follow(page, "link", "Printable record");
    const rows = await page.getByRole("group", { name: "Timeline" }).locator("tbody tr").allInnerTexts();
    assert.deepEqual(rows.map((row, at) => row.includes(incident.timeline[at].summary)), actions.map(() => true));
  });

  task("a campaign's record has every device, note and decision", async (page) => {
    const [campaign] = await demo.list("/findings?rule=campaign");
    await page.goto(`/console/findings/${campaign.id}`);
    await follow(page, "link", "Printable record");
    await page.emulateMedia({ media: "print" });
    const devices = await demo.list(`/findings/${campaign.id}/devices`);
    assert.ok(devices.length > 28);
    assert.equal(await page.getByRole("group", { name: "Devices" }).locator("tbody tr").count(), devices.length);
    await showsAll(page, "Timeline", "Note: Wards informed", "Acknowledged", "engineer@example.org");
    assert.equal(await page.locator("main form").count(), 0);
    await page.emulateMedia({ media: "screen" });
  });

  task("a server lists the policies that name it", async (page) => {
    const [server] = await demo.list("/devices?ip=10.9.0.7&site=data-centre");
    await page.goto(`/console/devices/${server.id}?tab=policy`);
    assert.match(await page.getByRole("group", { name: "Policies that name it" }).innerText(), /pumps.*Deployed/s);
  });

  task("the report has an insurer's four figures with last quarter's", async (page) => {
    await page.goto("/console/report");
    const table = await page.getByRole("group", { name: "Figures over time" }).innerText();
    assert.match(table, /^Figure\tNow\tIn a week\tIn 30 days\tIn a quarter$/m);
    for (const figure of ["Vulnerable", "With a known exploited vulnerability", "Segmented", "Median days to remediate"]) {
      assert.match(table, new RegExp(`^${figure}\\t[\\d (%)]+(\\s+(No change|\\d+ (more|fewer)\\s+from \\d+( \\(\\d+%\\))?( to \\d+ on the network)?)){3}$`, "m"));
    }
  });

  task("one page has the health of nodes, disks, backups and certificates, and leads to the sensors", async (page) => {
    await follow(page, "link", "Administration");
    await follow(page, "link", "Health");
    await showsAll(page, "Quorum", "It is not heard", "MiB are free", "Backup", "Certificate", "Notifications desk");
    assert.equal(await page.getByRole("group", { name: "Sensors" }).count(), 0);
    await follow(page, "link", "State of each sensor");
    await showsAll(page, "Last contact", "Certificate expires");
  });

  task("a site is silenced for tonight's maintenance", async (page) => {
    await page.goto("/console/findings/exceptions?site=harbour");
    await unfold(page, "maintenance window");
    await page.getByLabel(/^From/).fill(`${day(1)}T22:00`);
    await page.getByLabel(/^Until/).fill(`${day(2)}T02:00`);
    await page.getByLabel("Reason").fill("Switch upgrade");
    await follow(page, "button", "Add exception");
    assert.match(await page.locator("tr", { hasText: "Switch upgrade" }).innerText(), /Harbour.*22:00.*02:00/s);
  });

  task("a question is settled from the list of questions", async (page) => {
    const { site, prefix } = (await demo.list("/networks")).find((one) => one.zone === "office");
    await demo.api("POST", "/networks", { site, prefix, zone: "" });
    const question = (await demo.list("/questions?kind=zone")).find((one) => one.proposed === "office");
    await page.goto("/console/coverage");
    await follow(page, "link", "All questions");
    await page.locator(`a[href*="${question.id}"]`).click();
    await follow(page, "button", "Confirm");
    const open = await demo.list("/questions");
    assert.ok(open.every((one) => one.id !== question.id));
    assert.equal(await page.locator(`a[href*="${question.id}"]`).count(), 0);
  });

  task("a model is linked to a source's product, and another is found by search", async (page) => {
    for (const [number, product] of ["acme:ventis_81x_firmware", "acme:ventis_920_firmware", "buyer:nightingale"].entries()) {
      const cpeMatch = [{ vulnerable: true, criteria: `cpe:2.3:o:${product}:1.0:*:*:*:*:*:*:*` }];
      const cve = { id: `CVE-2099-900${number}`, lastModified: "2026-01-01T00:00:00.000", configurations: [{ nodes: [{ cpeMatch }] }] };
      await demo.api("POST", "/advisories/import", { cve });
    }
    // A page may use the catalogue from before the imports until a request has waited for the new one.
    const { products } = await demo.api("GET", "/models/products?vendor=Acme&model=Ventis+810");
    assert.deepEqual(products.map((one) => one.product), ["acme:ventis 81x", "acme:ventis 920"]);
    await page.goto("/console/models/review?vendor=Acme&model=Ventis+810");
    await follow(page, "link", "Products in the sources");
    await inspect(page);
    await page.getByLabel("acme: ventis 81x").check();
    await follow(page, "button", "Confirm");
    await page.getByLabel("Search all products").fill("Nightingale");
    await page.getByLabel("Search all products").press("Enter");
    await page.getByLabel("buyer: nightingale").check();
    await follow(page, "button", "Confirm");
    const links = (await demo.list("/models/links")).map((one) => `${one.relation} ${one.product}`);
    assert.deepEqual(links, ["is acme:ventis 81x", "is buyer:nightingale", "is_not acme:ventis 920"]);
  });

  task("on a phone, a finding, a device and its room are on the first screen", async (page) => {
    await page.setViewportSize(PHONE);
    const [device] = await demo.list("/devices?class=ventilator");
    for (const [path, selector] of [["findings", "#queue td.first"], [`devices/${device.id}`, ".stake-band"], ["work-items/2", ".rows tr:has(.room)"]]) {
      await page.goto(`/console/${path}`);
      const { y, width } = await page.locator(selector).first().boundingBox();
      assert.ok(y < PHONE.height - 60 && width > 250, `${path}: at ${y}, ${width} wide`);
    }
    await page.getByRole("button", { name: "Menu" }).click();
    await follow(page, "link", "Coverage");
    await page.setViewportSize(DESKTOP);
  });
}
