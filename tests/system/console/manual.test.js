// Runs the commands of docs/start and docs/guides.
//
// - In a `console` block, each `$ wardmesh …` line must succeed and print the lines below it. Their order and the
//   width of spaces are ignored, `…` stands for any text, and so do the VARYING values for others of their kind.
// - In an `sh` block, a command is not run, but its help must know each of its flags.
// - A `csv` block is saved as equipment.csv for the commands after it.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

const PROGRAM = resolve(`${process.env.WARDMESH_BIN ?? "target/debug"}/wardmesh`);
const DOCS = new URL("../../../docs/", import.meta.url);
const PAGES = ["start", "guides"].flatMap((part) => readdirSync(new URL(part, DOCS)).sort().map((name) => `${part}/${name}`));

/** These pages each get a `serve` that has read the tutorial's capture. The others share one demo. */
const usesServe = (page) => page.startsWith("start/") || page === "guides/small-clinic.md";

const VARYING = [
  /\d{4}-\d\d-\d\d(?:T[\d:.]+Z)?/, // dates and times
  /[a-z]+_[0-9A-Z]{26}/, // IDs
  /of \d+ flows/, // the demo's traffic goes on
];

/** Commands that change nothing. They are repeated until the server has caught up with the page. */
const READS = /^(status|overview|impact|list|\S+ (list|get|show|explain|attachments|coverage))\b/;

const directory = mkdtempSync(`${tmpdir()}/wardmesh-manual-`);
const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("WARDMESH_"));
const ENV = { ...Object.fromEntries(inherited), XDG_CONFIG_HOME: directory, NO_COLOR: "1" };
const running = new Set();

function run(args, { cwd = directory, env } = {}) {
  return new Promise((done) => {
    execFile(PROGRAM, args, { cwd, env: { ...ENV, ...env }, timeout: 60_000 }, (error, stdout, stderr) => {
      done({ code: error ? (error.code ?? error.signal) : 0, output: stdout + stderr });
    });
  });
}

/** Starts a server. `url` is its address, once it has printed `ready`. */
function start(args, cwd, ready) {
  const child = spawn(PROGRAM, args, { cwd, env: ENV, stdio: ["ignore", "pipe", "pipe"] });
  running.add(child);
  let [banner, log] = ["", ""];
  child.stderr.on("data", (text) => (log += text));
  const url = new Promise((done, fail) => {
    child.stdout.on("data", (text) => {
      banner += text;
      if (banner.includes(ready)) done(/http:\/\/127\.0\.0\.1:\d+/.exec(banner)[0]);
    });
    child.on("error", fail).on("exit", () => fail(new Error(`wardmesh ${args[0]} ended:\n${banner}${log}`)));
  });
  // The page that needs this server reports its failure.
  url.catch(() => {});
  return { child, url };
}

async function stop(child) {
  running.delete(child);
  if (child.kill()) await once(child, "exit");
}

/** Splits a command into its arguments. The pages use no more of the shell than single quotes and comments. */
function words(command) {
  const bare = command.replace(/\s+#.*/, "");
  assert.doesNotMatch(bare.replace(/'[^']*'/g, ""), /["$|<>;&\\]/, `this needs a shell: ${command}`);
  return bare.match(/(?:'[^']*'|\S)+/g).map((word) => word.replaceAll("'", ""));
}

const squeeze = (line) => line.trim().replace(/\s+/g, " ");

/** The lines of `shown` that `output` lacks. */
function missing(shown, output) {
  const varying = new RegExp(VARYING.map((one) => one.source).join("|"), "g");
  const normal = (line) => squeeze(line).replace(varying, "¤");
  const printed = output.split("\n").map(normal);
  return shown.filter((line) => {
    const parts = normal(line).split("…").map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
    const pattern = new RegExp(`^${parts.join(".*")}$`);
    return !printed.some((own) => pattern.test(own));
  });
}

async function checkOutput(command, shown, place) {
  const deadline = Date.now() + (READS.test(command) ? 30_000 : 0);
  for (;;) {
    const { code, output } = await run(words(command), place);
    const lacking = missing(shown, output);
    if (code === 0 && lacking.length === 0) return;
    assert.ok(Date.now() < deadline, `wardmesh ${command} exited with ${code}, and lacks:\n${lacking.join("\n")}\nIt printed:\n${output}`);
    await sleep(500);
  }
}

async function checkFlags(command) {
  const args = words(command);
  let help = (await run([args[0], "--help"])).output;
  const hasVerb = /^Usage: .*<COMMAND>/m.test(help) || (/^Usage: .*\[COMMAND\]/m.test(help) && /^[a-z]/.test(args[1] ?? ""));
  if (hasVerb) help = (await run([...args.slice(0, 2), "--help"])).output;
  assert.doesNotMatch(help, /^error:/, `wardmesh ${command}`);
  for (const flag of args.filter((word) => word.startsWith("-"))) {
    assert.match(help, new RegExp(`^ +(-\\w, )?${flag.split("=")[0]}(?![\\w-])`, "m"), `wardmesh ${command}: ${flag} is unknown`);
  }
}

function blocksOf(text) {
  const blocks = [...text.matchAll(/^```(\w*)\n(.*?)^```$/gms)].map(([, kind, body]) => ({ kind, body }));
  assert.equal(text.match(/```|~~~/g)?.length ?? 0, 2 * blocks.length, "a code block is indented or malformed");
  return blocks;
}

async function checkBlock({ kind, body }, place) {
  if (kind === "console") {
    for (const step of body.trimEnd().split(/\n(?=\$ )/)) {
      const [line, ...shown] = step.split("\n");
      assert.match(line, /^\$ wardmesh /, "a console block may hold only wardmesh commands");
      await checkOutput(line.slice("$ wardmesh ".length), shown, place);
    }
    return;
  }
  assert.doesNotMatch(body, /^\s*\$ /m, "only a console block is run");
  if (kind === "sh") for (const [, command] of body.matchAll(/^wardmesh (.*)/gm)) await checkFlags(command);
  else if (kind === "csv") writeFileSync(`${place.cwd}/equipment.csv`, body);
  else assert.ok(kind === "text" && !/^wardmesh /m.test(body), `this block is not checked:\n${body}`);
}

async function onServe(t, cwd) {
  assert.equal((await run(["simulate", "-o", "replayed.pcap"], { cwd })).code, 0);
  const { child, url } = start(["serve", "--data", "data", "--listen", "127.0.0.1:0", "--replay", "replayed.pcap"], cwd, "Token:");
  t.after(() => stop(child));
  return { WARDMESH_SERVER: await url, WARDMESH_TOKEN_FILE: "data/admin-token" };
}

let demo;
before(() => (demo = start(["demo"], directory, "Ctrl-C")));
after(async () => {
  await Promise.all([...running].map(stop));
  rmSync(directory, { recursive: true });
});

test("wrong output, an unknown flag and a block that is not run are noticed", async () => {
  const shown = ["a  … c", "…", "due 2026-01-05", "a b", "a.b c"];
  assert.deepEqual(missing(shown, "a b   c\ndue 2030-12-31\n"), ["a b", "a.b c"]);
  await assert.rejects(checkFlags("devices count --sit a"), /--sit is unknown/);
  await assert.rejects(checkFlags("devices lost"));
  await assert.rejects(checkBlock({ kind: "console", body: "$ curl x\n" }), /only wardmesh/);
  await assert.rejects(checkBlock({ kind: "bash", body: "wardmesh status\n" }), /not checked/);
});

// The pages that use `serve` run while the demo starts.
for (const page of [...PAGES.filter(usesServe), ...PAGES.filter((one) => !usesServe(one))]) {
  test(page, { timeout: 140_000 }, async (t) => {
    const blocks = blocksOf(readFileSync(new URL(page, DOCS), "utf8"));
    if (blocks.length === 0) return;
    const cwd = `${directory}/${page}`;
    mkdirSync(cwd, { recursive: true });
    const env = usesServe(page) ? await onServe(t, cwd) : { WARDMESH_SERVER: await demo.url };
    for (const block of blocks) await checkBlock(block, { cwd, env });
  });
}
