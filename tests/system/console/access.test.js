// From an empty `serve` to named people and daily use, in Chromium, with Mailpit and the age program. The tests build on each other.
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import http from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";

import { acceptRisks, audit, follow, launch, newPage, signInWithToken } from "./browser.js";
import { eventually } from "./servers.js";

const PROGRAM = resolve(`${process.env.WARDMESH_BIN ?? "target/debug"}/wardmesh`);
const PASSWORD = "tin otter shelf marble";
const ENGINEER = "biomed@example.org";
const MARKUP = '"><b data-markup>';

const directory = mkdtempSync(`${tmpdir()}/wardmesh-access-`);
const options = { cwd: directory, encoding: "utf8", env: { ...process.env, XDG_CONFIG_HOME: `${directory}/config` } };
const [children, faults, nodes] = [[], [], []];
let browser, admin, engineer, recovery, mailpit;

function scenario(name, run) {
  test(name, async () => {
    faults.length = 0;
    await run();
    assert.deepEqual(faults, []);
  });
}

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/** Starts a node, and returns its process, URL and banner. */
async function serve(name, ...flags) {
  const child = spawn(PROGRAM, ["serve", "--data", name, "--listen", "127.0.0.1:0", ...flags], { ...options, stdio: ["ignore", "pipe", "inherit"] });
  children.push(child);
  const lines = [];
  for await (const line of createInterface(child.stdout)) {
    lines.push(line);
    if (line.includes("--token-file")) break;
  }
  return { child, url: lines[0].split(" ").at(-1), banner: lines.join("\n") };
}

/** Runs a command with the admin token, and returns its JSON. */
function ask(line, node = nodes[0]) {
  const { stdout, stderr } = spawnSync(PROGRAM, [...line.split(" "), "--server", node.url, "--token-file", "one/admin-token", "-o", "json"], options);
  assert.ok(stdout, `${line}: ${stderr}`);
  return JSON.parse(stdout);
}

/** The code that an authenticator app shows for a Base32 key (RFC 6238). */
function totp(key) {
  const bits = [...key.replaceAll(" ", "")].map((letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter).toString(2).padStart(5, "0"));
  const secret = Buffer.from(bits.join("").match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000)));
  const hash = createHmac("sha1", secret).update(counter).digest();
  return String((hash.readUInt32BE(hash[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

async function shows(page, ...texts) {
  const shown = await page.locator("body").innerText();
  for (const text of texts) assert.ok(shown.includes(text), `${page.url()} lacks "${text}":\n${shown}`);
  faults.push(...(await audit(page)));
  if (await page.locator("[data-markup]").count()) faults.push(`${page.url()}: a name became markup`);
  if (process.env.WARDMESH_PICTURES) await page.screenshot({ path: `${process.env.WARDMESH_PICTURES}/${Date.now()}.png`, fullPage: true });
}

/** Follows a link in a new browser. Returns its page and the recovery codes. */
async function enrol(link, fields = {}) {
  const page = await newPage(browser, new URL(link).origin, faults);
  await page.goto(link);
  await shows(page, "authenticator app");
  const code = totp(await page.locator("pre").innerText());
  for (const [label, value] of Object.entries({ ...fields, "New password": PASSWORD, "Repeat the password": PASSWORD, "Code from the app": code })) {
    await page.getByLabel(label).fill(value);
  }
  await follow(page, "button", "Create account");
  await shows(page, "Your recovery codes");
  const codes = (await page.locator("pre").innerText()).split("\n");
  await follow(page, "link", "Continue");
  return [page, codes];
}

before(async () => {
  const [smtp, api] = [await freePort(), await freePort()];
  const flags = ["--disable-version-check", "--smtp-disable-rdns", "-d", "mail.db", "-s", `127.0.0.1:${smtp}`, "-l", `127.0.0.1:${api}`];
  children.push(spawn("mailpit", flags, { ...options, stdio: "ignore" }));
  mailpit = { url: `smtp://127.0.0.1:${smtp}`, api: `http://127.0.0.1:${api}/api/v1` };
  execFileSync("age-keygen", ["-o", "key.txt"], { ...options, stdio: "ignore" });
  execFileSync(PROGRAM, ["simulate", "-o", "ward.pcap"], { ...options, stdio: "ignore" });
  nodes.push(await serve("one", "--replay", "ward.pcap"));
  browser = await launch(nodes[0].url);
});

after(async () => {
  await browser?.close();
  await Promise.all(children.map((child) => child.kill() && once(child, "exit")));
  rmSync(directory, { recursive: true });
});

scenario("the printed link creates the administrator, who invites a clinical engineer", async () => {
  [admin] = await enrol(/http\S+invitation\S+/.exec(nodes[0].banner)[0], { "Your name": "IT lead", "E-mail address": "it@example.org" });
  await follow(admin, "link", "Administration");
  await follow(admin, "link", "People");
  await shows(admin, "it@example.org", "http.require_mfa");
  await admin.getByRole("textbox", { name: "Name", exact: true }).fill(`Biomed lead${MARKUP}`);
  await admin.getByRole("textbox", { name: "E-mail address" }).fill(ENGINEER);
  await admin.getByRole("combobox", { name: "Role" }).selectOption("clinical-engineer");
  await admin.locator("[name=teams]").fill("Biomed");
  await follow(admin, "button", "Create invitation");
  const link = await admin.locator("pre").innerText();
  [engineer, recovery] = await enrol(link);
  assert.equal((await fetch(link)).status, 401);
});

scenario("a recovery code signs in once, in the browser or for the command line", async () => {
  const signIn = async (code, status) => {
    for (const [name, value] of Object.entries({ address: ENGINEER, password: PASSWORD, code })) await engineer.locator(`[name=${name}]`).fill(value);
    await follow(engineer, "button", "Sign in", status);
  };
  execFileSync(PROGRAM, ["login", "--server", nodes[0].url], { ...options, input: `${ENGINEER}\n${PASSWORD}\n${recovery[0]}\n` });
  assert.equal(statSync(`${directory}/config/wardmesh/login.toml`).mode & 0o777, 0o600);
  assert.equal(JSON.parse(execFileSync(PROGRAM, ["whoami", "-o", "json"], options)).name, ENGINEER);
  await follow(engineer, "button", "Sign out");
  await signIn(recovery[0], 401);
  await shows(engineer, "The address, password or code is wrong");
  await signIn(recovery[1]);
  await follow(engineer, "link", /Biomed lead/);
  await shows(engineer, "Recovery codes left\n8", "Revoke");
});

scenario("two people approve a pump policy, and the approval shows who issued whose account", async () => {
  await eventually(() => ask("policies learn pumps --class infusion-pump --level services --since=-3650d"));
  await eventually(() => assert.ok(ask("policies simulate pumps --since=-3650d").sites[0].life_support));
  for (const [page, text] of [[admin, "It still needs a second person"], [engineer, "Blocking rules can now be exported"]]) {
    await page.goto("/console/policies/pumps/approve");
    await acceptRisks(page);
    await follow(page, "button", "Approve");
    await shows(page, text);
  }
  await shows(engineer, "The approver IT lead invited or reset Biomed lead", "within seven days");
  const approvals = ask("policies get pumps").sites[0].approvals.map((one) => [one.by, one.issuer, one.issued_by_approver]);
  assert.deepEqual(approvals, [[ENGINEER, "it@example.org", "it@example.org"], ["it@example.org", "admin", null]]);
});

scenario("work is assigned to a team, whose member gets a mail and sees who did it", async () => {
  await admin.goto("/console/admin/sinks");
  for (const [name, value] of Object.entries({ name: "mail", url: mailpit.url, to: "soc@example.org" })) await admin.locator(`main [name=${name}]`).fill(value);
  await follow(admin, "button", "Add notification");
  await admin.goto("/console/devices?class=infusion-pump");
  await admin.locator("[data-select]").first().check();
  await admin.locator("main summary", { hasText: "Create work" }).click();
  await admin.getByLabel("Work to do").fill("Change the Wi-Fi key");
  await follow(admin, "button", "Create work item");
  await admin.getByRole("combobox", { name: "Owner" }).selectOption({ label: "Biomed (team)" });
  await follow(admin, "button", "Save");

  const [mail] = await eventually(async () => {
    const { messages } = await (await fetch(`${mailpit.api}/search?query=to:${ENGINEER}`)).json();
    assert.equal(messages.length, 1);
    return messages;
  });
  assert.match(mail.Subject, /Work 1 is assigned to you: Change the Wi-Fi key/);
  await engineer.goto(/Link: (\S+)/.exec((await (await fetch(`${mailpit.api}/message/${mail.ID}`)).json()).Text)[1]);
  await shows(engineer, "0 of 1 done");
  await engineer.goto("/console/work-items");
  await shows(engineer, "Change the Wi-Fi key");
  await follow(engineer, "link", "Activity");
  await shows(engineer, "IT lead", "Created work", "owner Biomed", "approved revision 1");
});

scenario("doctor names the follower that lacks a secret file", async () => {
  for (const name of ["two", "three"]) {
    mkdirSync(`${directory}/${name}`);
    for (const file of ["authority", "admin-token"]) cpSync(`${directory}/one/${file}`, `${directory}/${name}/${file}`, { recursive: true });
    options.env.WARDMESH__NODE__NAME = name;
    nodes.push(await serve(name, "--join"));
    ask(/cluster add \S+/.exec(nodes.at(-1).banner)[0]);
  }
  delete options.env.WARDMESH__NODE__NAME;
  for (const name of ["one", "two"]) writeFileSync(`${directory}/${name}/sink-secrets/hec`, "value");
  ask(`sinks add siem --type splunk --url ${mailpit.api} --secret-file hec --min-severity critical`);
  const complaints = () => ask("doctor").findings.filter((one) => one.check === "secrets").map((one) => one.says);
  await eventually(() => assert.match(complaints().join("\n"), /^Deliveries from node three .*hec[^\n]*$/));
  writeFileSync(`${directory}/three/sink-secrets/hec`, "value");
  await eventually(() => assert.deepEqual(complaints(), []));
});

scenario("disabling the engineer ends the session on every node, and the stored login", async () => {
  const statuses = () => Promise.all(nodes.map(async ({ url }) => (await engineer.request.get(`${url}/api/v1/whoami`)).status()));
  assert.deepEqual(await statuses(), [200, 200, 200]);
  await admin.goto("/console/work-items/1");
  await admin.getByRole("combobox", { name: "Owner" }).selectOption(ENGINEER);
  await follow(admin, "button", "Save");
  await admin.goto("/console/admin/people");
  await follow(admin, "link", /Biomed lead/);
  await follow(admin, "button", "Disable");
  await shows(admin, "have ended");
  // A follower applies an entry a moment after the leader.
  for (const node of nodes) ask("sites list", node);
  assert.deepEqual(await statuses(), [401, 401, 401]);
  assert.equal(spawnSync(PROGRAM, ["whoami"], options).status, 4);
  await engineer.reload();
  await shows(engineer, "Your session has ended");
});

scenario("a leaver's work is reassigned, and a reset is mailed to its person", async () => {
  await shows(admin, "This person has 1 open work item");
  await admin.getByRole("combobox", { name: "Reassign the work to" }).selectOption({ label: "IT lead" });
  await follow(admin, "button", "Reassign work");
  await shows(admin, "1 work item and 0 findings went to it@example.org");
  await follow(admin, "button", "Enable");
  await follow(admin, "button", "Reset account");
  await eventually(async () => {
    const { messages } = await (await fetch(`${mailpit.api}/search?query=to:${ENGINEER}`)).json();
    assert.match(messages[0].Subject, /Your password and second factor were reset/);
    assert.match(messages[0].Snippet, /made by it@example.org .* If you did not ask for this/);
  });
  ask(`people disable ${ENGINEER}`);
});

scenario("age decrypts a scheduled backup, and a cluster restored from it has the same digest", async () => {
  await Promise.all([nodes[2].child.kill() && once(nodes[2].child, "exit")]);
  const recipient = execFileSync("age-keygen", ["-y", "key.txt"], options).trim();
  nodes[2] = await serve("three", "--backup-dir", "backups", "--backup-recipient", recipient);
  const backup = await eventually(() => `backups/${/^wardmesh.*/m.exec(readdirSync(`${directory}/backups`).join("\n"))[0]}`);
  assert.ok(!readFileSync(`${directory}/${backup}`).includes(ENGINEER));
  execFileSync("age", ["--decrypt", "-i", "key.txt", "-o", "plain", backup], options);
  const { index, digest } = ask("snapshot inspect plain");
  const digestAt = async (node, at) => {
    const headers = { authorization: `Bearer ${readFileSync(`${directory}/one/admin-token`, "utf8")}` };
    return (await (await fetch(`${node.url}/api/v1/cluster?digest_at=${at}`, { headers })).json()).digest.value;
  };

  for (const file of ["authority", "admin-token"]) cpSync(`${directory}/one/${file}`, `${directory}/new/${file}`, { recursive: true });
  assert.equal(ask(`snapshot restore ${backup} --identity key.txt --data new/node/data`).digest, digest);
  const restored = await serve("new");
  assert.equal(await digestAt(restored, index + 1e9), digest);
  assert.deepEqual(ask("list people --sort id", restored).map((one) => one.values.state[0]), ["disabled", "active"]);
  assert.doesNotMatch(restored.banner, /invitation/);
});

scenario("an open page leaves for the sign-in page when its session is idle", async () => {
  options.env.WARDMESH__HTTP__IDLE_TIMEOUT = "4s";
  const node = await serve("idle", "--replay", "ward.pcap");
  const page = await newPage(browser, node.url, faults);
  await page.goto("/console/sign-in?next=/console/findings");
  await page.getByLabel("Token").fill(readFileSync(`${directory}/idle/admin-token`, "utf8"));
  await follow(page, "button", "Sign in");
  await page.waitForURL(/sign-in.*reason=ended/);
});

scenario("a clinic is set up in the browser", async () => {
  delete options.env.WARDMESH__HTTP__IDLE_TIMEOUT;
  let downloads = 0;
  const kev = { catalogVersion: "2099.01.01", dateReleased: new Date().toISOString(), count: 1, vulnerabilities: [{ cveID: "CVE-2099-0001" }] };
  const mirror = http.createServer((_, response) => response.end(JSON.stringify(kev), () => (downloads += 1))).listen(0, "127.0.0.1").unref();
  await once(mirror, "listening");
  const node = await serve("clinic", `--update-advisories=--kev-url http://127.0.0.1:${mirror.address().port}/kev.json`);
  const token = readFileSync(`${directory}/clinic/admin-token`, "utf8");
  const read = async (path) => (await fetch(`${node.url}/api/v1/${path}`, { headers: { authorization: `Bearer ${token}` } })).json();
  const page = await newPage(browser, node.url, faults);
  await signInWithToken(page, token);
  await shows(page, "Welcome to Wardmesh", "No traffic has arrived");
  // The checklist reloads itself when a step has finished, which aborts any other navigation.
  const openChecklist = () => eventually(() => page.goto("/console/setup"));
  const step = async (id, fields, button, status) => {
    await openChecklist();
    await page.locator(`#${id} > details`).evaluate((details) => (details.open = true));
    for (const [label, value] of Object.entries(fields)) await page.locator(`#${id}`).getByLabel(label).fill(value);
    const [response] = await Promise.all([page.waitForNavigation(), page.locator(`#${id}`).getByText(button, { exact: true }).click()]);
    assert.equal(response.status(), status ?? 200, await page.locator("body").innerText());
  };
  const done = (id) => eventually(async () => assert.match(await (await page.request.get("/console/setup")).text(), new RegExp(`class="good" id="${id}"`)));

  await step("site", { "Site name": "Harbour Clinic" }, "Save name");
  await shows(page, "Harbour Clinic", "Not capturing");
  await page.locator("[type=file]").setInputFiles(`${directory}/ward.pcap`);
  await follow(page, "button", "Upload capture");
  await openChecklist();
  await shows(page, "Devices were found, but no live traffic arrives");
  const { capture_error: denied } = (await read("setup")).machine;
  await page.getByRole("checkbox", { name: "lo", exact: true }).check();
  await follow(page, "button", "Capture", denied ? 422 : 200);
  if (denied) await shows(page, "CAP_NET_RAW");
  else await eventually(async () => assert.ok((await read("sensors")).data[0].interfaces.includes("lo")));

  await step("networks", {}, /^Networks of/);
  await page.getByLabel("Prefix", { exact: true }).fill("10.20.1.0/24");
  await follow(page, "button", "Add network");
  await eventually(() => assert.equal(downloads, 1));
  await step("feeds", {}, "Update now");
  await eventually(() => assert.equal(downloads, 2));
  await step("scanners", { "Scanner's address": "10.20.0.252" }, "Add scanner");
  const mail = { "Mail server": mailpit.url, "Send findings to": "clinic@example.org" };
  // This server has no TLS, so the password is not sent to it, and the failed test stores none.
  await step("mail", { ...mail, "SMTP user": "clinic", "SMTP password": PASSWORD }, "Save and send a test", 502);
  assert.deepEqual(readdirSync(`${directory}/clinic/sink-secrets`), []);
  await step("mail", mail, "Save and send a test");
  const [sink] = (await read("sinks")).data;
  assert.deepEqual([sink.min_severity, sink.topics.includes("digest")], ["medium", true]);
  await step("backups", { Folder: `${directory}/clinic-backups` }, "Back up now and daily");
  // Only a person with a second factor gets the key.
  const [lead] = await enrol(/http\S+invitation\S+/.exec(node.banner)[0], { "Your name": "IT lead", "E-mail address": "it@example.org" });
  await eventually(() => lead.goto("/console/setup"));
  await lead.locator("#backups > details").evaluate((details) => (details.open = true));
  const [key] = await Promise.all([lead.waitForEvent("download"), lead.getByRole("button", { name: "Download the key" }).click()]);
  assert.match(readFileSync(await key.path(), "utf8"), /^AGE-SECRET-KEY-1/m);
  await lead.getByLabel("The key is saved").check();
  await follow(lead, "button", "Delete the key from this server");
  for (const id of ["site", "networks", "scanners", "mail", "backups"]) await done(id);
  const stored = readdirSync(`${directory}/clinic/node`, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());
  assert.deepEqual(stored.filter((one) => readFileSync(`${one.parentPath ?? one.path}/${one.name}`).includes(PASSWORD)), []);
  await openChecklist();
  while (await page.locator("[aria-current=step]").count()) {
    await Promise.all([page.waitForNavigation(), page.locator("[aria-current=step]").getByRole("button", { name: "Skip this step" }).click()]);
  }
  await page.goto("/console");
  await shows(page, "Happening now");
  assert.equal(await page.getByRole("link", { name: /^Set-up/ }).count(), 0);
});
