// The tasks of a working week, performed in the demo.
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { readFileSync } from "node:fs";

import { follow } from "./browser.js";
import { eventually } from "./servers.js";

/** Registers the scenarios. `tab` returns the signed-in page. */
export function weeksWork({ scenario, demo, shows, inspect, download, seeds, tab }) {
  const task = (name, run) => scenario(name, () => run(tab()));
  const total = async (page) => Number((await page.locator(".list-tools h2").innerText()).replace(/\D/g, ""));
  const menu = (page, name) => page.locator("main summary", { hasText: name }).click();

  task("pumps are filtered by firmware, exported as shown, and saved as a view", async (page) => {
    await page.goto("/console/devices?class=infusion-pump");
    await page.locator("#filter").fill("firmware:");
    await follow(page, "option", /Firmware is 2\.4\.1$/);
    await menu(page, "Columns");
    await page.getByRole("checkbox", { name: "Serial", exact: true }).check();
    await follow(page, "button", "Show columns");
    await menu(page, "Export");
    const [head, ...rows] = readFileSync(await download("CSV"), "utf8").trim().split("\n");
    const shown = (await page.locator("main th a").allTextContents()).join();
    assert.equal(head.replace(/\ufeff|,Vulnerability check| \(UTC\)/g, ""), shown);
    assert.ok(rows.length > 0 && rows.every((row) => row.includes("2.4.1")));
    await menu(page, "Views");
    await page.getByLabel("Save this view as").fill("Old pumps");
    await follow(page, "button", "Save view");
    assert.match((await demo.api("GET", "/views/Old%20pumps")).query, /firmware%3A2\.4\.1.*columns=.*serial/);
    assert.equal((await page.request.get("/console/devices?colour=red")).status(), 400);
  });

  task("an advisory becomes work, and updated pumps close themselves", async (page) => {
    await page.goto("/console/vulnerabilities/CVE-2099-0001");
    await follow(page, "link", "Create work item");
    await page.getByLabel("Owner").selectOption("oidc:engineer@example.org");
    await page.getByLabel("Ticket link").fill("https://tickets.example.org/7");
    await follow(page, "button", "Create work item");
    await page.locator("[data-select]").first().check();
    await follow(page, "button", "Mark done");
    await shows(page, "1 of 3 done");
    await page.goto("/console/work-items");
    await shows(page, "CVE-2099-0001");
    await eventually(async () => assert.ok((await demo.api("GET", "/work-items/1")).confirmed > 0));
    await page.goto("/console/work-items/1");
    await shows(page, "It reports 2.5.0");
    await shows(page, "Gi1/0/");
    await page.goto("/console/work-items/acceptances?within=92d");
    await shows(page, "It is replaced next quarter.");
  });

  task("an action shows its work, and the deadlines can be changed", async (page) => {
    await page.goto("/console/vulnerabilities");
    const row = page.getByRole("row", { name: /Update FluxPump 4/ });
    assert.match(await row.innerText(), /Work \d+[^]*\d+ of \d+ done/);
    assert.equal(await row.getByRole("link", { name: "Create work item" }).count(), 0);
    assert.equal(await page.getByRole("row", { name: /Investigate/ }).count(), 0);
    await page.goto("/console/work-items/deadlines");
    await shows(page, "of the work was done in time");
    await page.getByLabel("Routine, in days").fill("120");
    await follow(page, "button", "Save deadlines");
    assert.equal((await demo.api("GET", "/work-items/deadlines")).routine, 120);
  });

  task("a notification counts the same reached devices as the API, also a pump that is at two sites", async () => {
    const [socket, counts] = [createSocket("udp4"), new Map()];
    socket.on("message", (bytes) => {
      const message = JSON.parse(String(bytes).replace(/^[^{]*/, ""));
      counts.set(message.id, message.facts.medical_reached_count);
    });
    await new Promise((resolve) => socket.bind(0, "127.0.0.1", resolve));
    try {
      await demo.api("POST", "/sinks", { name: "siem", type: "syslog", format: "json", url: `udp://127.0.0.1:${socket.address().port}`, backfill: true });
      const scans = await demo.list("/findings?rule=host-scan");
      assert.equal(scans.length, 4);
      await eventually(() => assert.deepEqual(scans.map((scan) => counts.get(scan.id)), scans.map((scan) => scan.medical_reached_count)));
    } finally {
      socket.close();
    }
  });

  task("a campaign is resolved with a verdict, found again, and restored", async (page) => {
    await page.goto("/console/findings?rule=campaign");
    const [before] = await demo.list("/findings?rule=campaign");
    await page.locator("[data-select]").first().check();
    await menu(page, "Update");
    await page.getByRole("combobox", { name: "Verdict" }).selectOption("true_positive");
    await follow(page, "button", "Resolve");
    await shows(page, "Resolved 5 findings.");
    assert.equal((await demo.list("/findings?verdict=true_positive&q=10.20.3.254")).length, 1);
    await follow(page, "button", "Undo");
    assert.deepEqual(await demo.list("/findings?status=resolved&rule=campaign&rule=host-scan"), []);
    const [part] = await demo.list("/findings?rule=host-scan");
    assert.deepEqual([part.acknowledged_at, part.resolved_at], [null, null]);
    assert.match(part.notes.at(-1).text, /[Uu]nd[io]/);
    assert.equal((await demo.api("GET", `/findings/${before.id}`)).acknowledged_at, before.acknowledged_at);
    await page.goto("/console/findings?assignee=Night+shift");
    await shows(page, "across 3 sites");
  });

  task("every matching device is labelled, and that is undone", async (page) => {
    await page.goto("/console/devices");
    const count = await total(page);
    await page.locator("[data-select-all]").check();
    await page.getByLabel(`Select all ${count}`).check();
    await menu(page, "Label");
    await page.getByRole("textbox", { name: "Owner", exact: true }).fill("Everybody");
    await shows(page, "Equipment that no sensor has seen is left out");
    const unseen = await demo.list("/devices?seen=false");
    await follow(page, "button", "Set labels");
    await shows(page, `Labelled ${count - unseen.length} devices: owner = Everybody.`);
    await follow(page, "button", "Undo");
    assert.deepEqual(await demo.list("/devices?owner=Everybody"), []);
  });

  task("a model has one page, owned or not", async (page) => {
    await follow(page, "link", "Devices");
    await follow(page, "link", "Models");
    await follow(page, "link", "FluxPump 4");
    for (const text of ["FICTIONAL-26-002", "2.5.0", "Usual peers"]) await shows(page, text);
    await inspect(page);
    await page.goto("/console/models/review?vendor=Acme&model=Heater+9");
    await shows(page, "What could not be checked");
  });

  task("a manufacturer's letter becomes an action, and a model gets its end of support", async (page) => {
    await follow(page, "link", "Vulnerabilities");
    await follow(page, "link", "Record a letter");
    const { vendor, model } = (await demo.list("/devices?model=FluxPump+4"))[0];
    for (const [name, value] of Object.entries({ vendor, model, remedy: "Change the Wi-Fi key." })) await page.locator(`main [name=${name}]`).fill(value);
    await follow(page, "button", "Record letter");
    for (const text of ["Letter recorded.", "Change the Wi-Fi key.", "Affected"]) await shows(page, text);

    await page.goto(`/console/models/review?${new URLSearchParams({ vendor, model })}`);
    await menu(page, "Enter the end of support");
    await page.getByLabel("Last day of support").fill("2098-06-30");
    await page.getByLabel("Source").fill("Letter of May");
    await follow(page, "button", "Save");
    for (const text of ["This model: 30 Jun 2098", "Letter of May"]) await shows(page, text);
    await page.goto("/console/devices?support_ends_by=36500d");
    await shows(page, "FluxPump 4");
  });

  task("selected devices become work", async (page) => {
    await page.goto("/console/devices?model=FluxPump+4");
    await page.locator("[data-select]").first().check();
    await menu(page, "Create work");
    await page.getByLabel("Work to do").fill("Change the Wi-Fi key");
    await follow(page, "button", "Create work item");
    await shows(page, "0 of 1 done");
  });

  task("a scanner's report adds a flaw to a device", async (page) => {
    // The pump that appears at two sites has left its latest address.
    const device = (await demo.list("/devices?model=FluxPump+4")).find((pump) => pump.sites.length === 1);
    const report = `Plugin ID,CVE,Risk,Host,Name\n7,CVE-2099-0777,High,${device.ips[0]},A weak key\n`;
    await page.goto("/console/admin/feeds");
    const form = page.locator("form[action*='feeds/scans']");
    await form.locator("[type=file]").setInputFiles({ name: "scan.csv", mimeType: "text/csv", buffer: Buffer.from(report) });
    await form.locator("[name=site]").selectOption(device.sites[0]);
    await Promise.all([page.waitForNavigation(), form.locator("button").click()]);
    await shows(page, "Imported 1 result for 1 device.");
    await page.goto("/console/vulnerabilities/CVE-2099-0777");
    await shows(page, "Nessus reported it");
  });

  task("a scan's source is authorised as the hospital's scanner", async (page) => {
    const [scan] = await demo.list("/findings?rule=host-scan&site=harbour");
    await page.goto(`/console/findings/${scan.id}`);
    await menu(page, "This is our scanner");
    const form = page.locator("form[action$='/authorise']");
    await form.getByLabel("Reason").fill("Weekly scan");
    await Promise.all([page.waitForNavigation(), form.locator("button").click()]);
    await shows(page, "Host authorised, and finding resolved.");
    await page.goto("/console/findings/exceptions");
    await shows(page, "Weekly scan");
  });

  task("a matrix cell leads to its hosts, and the map of patient data downloads", async (page) => {
    await page.goto("/console/segmentation/traffic");
    await Promise.all([page.waitForNavigation(), page.getByRole("combobox", { name: "Group by" }).selectOption("zone")]);
    const map = readFileSync(await download("Download patient data map"), "utf8");
    for (const text of [/\d+ \w{3} 20\d\d, \d\d:\d\d UTC/, /Clinical to Server/, /Patient data in clear/, /DICOM/]) assert.match(map, text);
    await follow(page, "link", /^Clinical to Server: Patient data in clear/);
    assert.ok(await page.locator("main tbody tr").count());
    await inspect(page);
  });

  task("one search finds each kind of thing", async (page) => {
    for (const [text, kind] of [["CVE-2099-0001", "Advisories"], ["10.20.1.0/24", "Networks"], ["dicom", "Devices"], ["fluxpump", "Models"], ["scan", "Findings"]]) {
      await page.goto(`/console/search?q=${encodeURIComponent(text)}`);
      assert.ok(await page.getByRole("heading", { name: kind, exact: true }).count(), text);
    }
    seeds.push("/console/search?q=pump");
  });

  task("each count of devices opens a list of that length", async (page) => {
    let checked = 0;
    for (const path of ["", "/models", "/models/review?model=FluxPump+4", ...["class,site", "model,firmware", "risk,vlan"].map((group) => `/devices?category=medical&group=${group}`)]) {
      await page.goto(`/console${path}`);
      // Traffic may change a count between two pages, but not for good.
      await eventually(async () => {
        await page.reload();
        const links = await page.locator("main a[href^='/console/devices?']:not([aria-current])").evaluateAll((all) =>
          all.map((link) => [link.href, (link.querySelector("strong") ?? link).textContent]));
        for (const [href, text] of links.filter(([href]) => path.startsWith("/devices") === href.includes("category%3Amedical+") || !path)) {
          const count = /^(\d+)( (new )?devices?)?$/.exec(text.trim())?.[1];
          if (count === undefined) continue;
          assert.match(await (await page.request.get(href)).text(), new RegExp(`<h2>${count} devices?</h2>`), href);
          checked += 1;
        }
      });
    }
    assert.ok(checked > 50, `only ${checked} counts`);
  });
}
