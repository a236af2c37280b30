// Pages that could reassure or mislead without evidence, read in the demo.
import assert from "node:assert/strict";

import { elsewhere, follow } from "./browser.js";
import { eventually } from "./servers.js";

/** Registers the scenarios. `tab` returns the signed-in page. */
export function evidence({ scenario, demo, shows, inspect, tab }) {
  const task = (name, run) => scenario(name, () => run(tab()));
  const findings = (page) => page.getByRole("group", { name: "Findings" });
  const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);

  task("an address has only its own findings and holders, in the chosen period", async (page) => {
    await page.goto("/console/addresses/10.9.0.240");
    assert.match(await findings(page).innerText(), /tried passwords/);
    await page.goto("/console/addresses/10.9.0.2");
    assert.equal(await findings(page).count(), 0);
    await page.goto(`/console/addresses/10.21.3.254?start=${day(-20)}&end=${day(-19)}`);
    for (const text of ["No holder was found", "Data is missing for"]) await shows(page, text);
    assert.equal(await findings(page).count(), 0);
    await inspect(page);
  });

  task("what may be a medical device warns against unplugging, and a switch says that it cannot tell", async (page) => {
    const all = await demo.list("/devices?seen=any&limit=1000");
    const unidentified = all.find((one) => !one.class && one.zone === "clinical");
    const listed = all.find((one) => one.id.startsWith("asset_") && one.class === "infusion-pump");
    for (const { id } of [unidentified, listed]) {
      await page.goto(`/console/devices/${id}`);
      for (const text of ["Do not switch off, restart or unplug it.", "Biomedical on-call"]) await shows(page, text);
    }
    await page.goto(`/console/devices/${all.find((one) => one.ips.includes("10.21.0.2")).id}`);
    await shows(page, "It is not known whether a medical device depends on it");
  });

  task("a letter is corrected in a filled form, its risk is accepted until one date and ended, and it is withdrawn", async (page) => {
    const letter = { vendor: "Fluxline", model: "FluxPump 4", cves: "CVE-2099-0077", link: "https://example.org/77", remedy: "Isolate it." };
    await page.goto("/console/vulnerabilities/letters");
    for (const [name, value] of Object.entries(letter)) await page.locator(`main [name=${name}]`).fill(value);
    await page.getByLabel("Severity").selectOption("critical");
    await follow(page, "button", "Record letter");
    const [id] = /LETTER-\w+/.exec(page.url());
    await follow(page, "link", "Correct");
    await page.getByLabel("Affected versions").fill("<99");
    await follow(page, "button", "Record letter");
    const { severity, cves, url } = await demo.api("GET", `/advisories/${id}`);
    assert.deepEqual([severity, cves, url], ["critical", [letter.cves], letter.link]);

    await demo.api("POST", "/dispositions", { advisory: id, model: letter.model, state: "accepted", until: "2098-03-31", reason: "Until March" });
    await elsewhere(page, { timezoneId: "America/Chicago" }, async (west) => {
      for (const path of [`/console/vulnerabilities/${id}`, "/console/work-items/acceptances"]) {
        await eventually(async () => {
          await west.goto(path);
          await shows(west, "31 Mar 2098");
        });
        assert.doesNotMatch(await west.locator("main").innerText(), /30 Mar/);
      }
    });
    await page.goto("/console/work-items/acceptances");
    await page.getByRole("row", { name: /Until March/ }).getByRole("button", { name: "End now" }).click();
    await page.getByText("Decision ended.").waitFor();
    assert.ok((await demo.list(`/exposures?advisory=${id}`)).every((one) => one.state !== "accepted"));

    await page.goto(`/console/vulnerabilities/${id}`);
    await follow(page, "button", "Withdraw");
    await shows(page, "matches no device");
  });
}
