// Sets up a ticket system and a threat feed in the console, against stand-ins on loopback.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";

import { follow } from "./browser.js";
import { eventually } from "./servers.js";

/** Runs with the URL of a server that gives the JSON of `answer`. */
async function withServer(answer, run) {
  const server = createServer(async (request, response) => response.end(JSON.stringify(await answer(request))));
  await once(server.listen(0, "127.0.0.1"), "listening");
  await run(`http://127.0.0.1:${server.address().port}`).finally(() => server.close());
}

export function connectors({ scenario, shows, inspect, tab }) {
  async function add(type, url, preview) {
    const page = tab();
    await page.goto("/console/admin/connectors");
    await follow(page, "link", type);
    await page.locator("[name=name]").fill("other");
    await page.locator("[name=url]").fill(url);
    await inspect(page);
    await follow(page, "button", "Add connector");
    await follow(page, "button", "Preview");
    await shows(page, preview);
  }

  async function act(button) {
    await tab().goto("/console/admin/connectors");
    await follow(tab(), "button", button);
  }

  const comesToShow = (path, text) =>
    eventually(async () => {
      await tab().goto(path);
      await shows(tab(), text);
    });

  scenario("a ticket is made from the page, and closing it there leaves the finding open", async () => {
    const page = tab();
    const incident = { sys_id: "a1", number: "INC0010001", state: "1" };
    const isPollInFlight = async (response) =>
      response.request().resourceType() === "fetch" && /data-reload>Sent, and not yet confirmed/.test(await response.text());
    const answer = async ({ method, url }) => {
      // A slow system: the page must keep waiting while the request has no answer.
      if (method === "POST") await page.waitForResponse(isPollInFlight);
      return { result: url.includes("sysparm_query") ? [] : incident };
    };
    await withServer(answer, async (url) => {
      await add("ServiceNow", url, "No ticket to make");
      await page.goto("/console/findings");
      const path = `/console/findings/${(await page.locator(".rows").innerHTML()).match(/fnd_\w+/)[0]}`;
      await page.goto(path);
      await follow(page, "button", "Create ticket in other");
      await page.getByRole("link", { name: incident.number }).waitFor();
      incident.state = "7";
      await act("Sync now");
      await comesToShow(path, "closed there, not yet seen fixed");
      await inspect(page);
      await act("Remove");
    });
  });

  scenario("a feed's hunt searches the history, and asks about an indicator that matches everywhere", async () => {
    const page = tab();
    const indicator = (value) => ({ type: "indicator", id: value, pattern: `[ipv4-addr:value = '${value}']` });
    const objects = [indicator("192.0.2.77")];
    const collections = [{ id: "c", title: "Health sector", can_read: true }];
    const pages = { "/taxii2/": { api_roots: ["/api1/"] }, "/api1/collections/": { collections } };
    await withServer(({ url }) => pages[url] ?? (url.startsWith("/api1/") ? { objects } : { title: "Discovery" }), async (url) => {
      await add("TAXII feed", `${url}/taxii2/`, "Health sector");
      await follow(page, "link", "Health sector");
      await follow(page, "button", "Add connector");
      await follow(page, "button", "Preview");
      await shows(page, "Indicators added: 1");
      await act("Sync now");
      await comesToShow("/console/admin/connectors", "Indicators added: 1");
      objects[0].revoked = true;
      objects.push({ type: "indicator", id: "name", pattern: "[domain-name:value = 'hospital.example']" });
      await act("Sync now");
      await comesToShow("/console/admin/connectors", "indicators removed: 1");
      await follow(page, "link", /^Hunt \d/);
      assert.equal((await page.locator("main pre").innerText()).trim(), "hospital.example");
      await page.goto("/console/findings?filter=rule:indicator-seen");
      await shows(page, "1 finding");
      await page.goto(`/console/findings/${(await page.locator(".rows").innerHTML()).match(/fnd_\w+/)[0]}`);
      await inspect(page);
      await page.locator("form", { hasText: "It is harmless" }).locator("[name=reason]").fill("Our own network");
      await follow(page, "button", "It is harmless");
      await shows(page, "Hides 1 finding");
      await act("Remove");
    });
  });
}
