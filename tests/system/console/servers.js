// The servers of the browser test: a three-node demo behind a load balancer, and an identity provider.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

import { require } from "./tools.js";

/** Repeats `check` until it no longer throws, for a minute at most. */
export async function eventually(check) {
  const deadline = Date.now() + 60_000;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await sleep(250);
    }
  }
}

async function listen() {
  const server = http.createServer({ keepAliveTimeout: 0 }).listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  return server;
}

/** Starts oidc-provider with `accounts` (claims by login), and writes the nodes' settings for it. */
async function startProvider(directory, consoleUrl, accounts) {
  const { default: Provider } = await import(require.resolve("oidc-provider"));
  const server = await listen();
  const issuer = `http://127.0.0.1:${server.address().port}`;
  // These characters must be encoded for HTTP Basic authentication.
  const secret = `+%:${randomUUID()}`;
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const logoutUrl = `${consoleUrl}/console/sign-out/oidc`;
  const provider = new Provider(issuer, {
    clients: [{
      client_id: "console",
      client_secret: secret,
      redirect_uris: [`${consoleUrl}/console/sign-in/callback`],
      backchannel_logout_uri: logoutUrl,
      backchannel_logout_session_required: true,
    }],
    features: { backchannelLogout: { enabled: true } },
    // By default the provider calls no loopback address. The console's logout URL is the one exception.
    fetch: (url, options) => fetch(url, String(url) === logoutUrl ? { ...options, dispatcher: undefined } : options),
    pkce: { required: () => true },
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    // The e-mail address is served only by the UserInfo endpoint.
    claims: { openid: ["sub", "groups", "sites"], email: ["email"] },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@example.org`, ...accounts[sub] }) }),
  });
  // Its login page would load a web font.
  server.on("request", (_, response) => response.setHeader("content-security-policy", "default-src 'self'"));
  server.on("request", provider.callback());
  writeFileSync(`${directory}/client-secret`, secret);
  writeFileSync(
    `${directory}/oidc.toml`,
    `[http.oidc]
     issuer = "${issuer}"
     audience = "wardmesh"
     client_id = "console"
     client_secret_file = "${directory}/client-secret"
     role_claim = "groups"
     site_claim = "sites"
     name_claim = "email"
     roles = { admin = ["wardmesh-admins"] }`,
  );
  return issuer;
}

export class Deployment {
  #demo;
  #members = [];
  #turn = 0;

  async start(program, directory, accounts) {
    this.program = program;
    const balancer = await listen();
    balancer.on("request", (request, response) => this.#forward(request, response));
    // To a browser, localhost and the provider's 127.0.0.1 are different sites.
    this.url = `http://localhost:${balancer.address().port}`;
    this.issuer = await startProvider(directory, this.url, accounts);

    const flags = ["--keep", `${directory}/demo`, "--oidc", `${directory}/oidc.toml`];
    this.#demo = spawn(program, ["demo", ...flags], { stdio: ["ignore", "pipe", "inherit"] });
    const lines = [];
    for await (const line of createInterface(this.#demo.stdout)) {
      lines.push(line);
      if (line.includes("Ctrl-C")) break;
    }
    assert.match(lines.join("\n"), /^Console +http:.*Ctrl-C/s, "the demo prints its address first and starts");
    this.token = readFileSync(`${directory}/demo/admin-token`, "utf8");
    this.#members = [{ http_address: new URL(lines[0].split(/ +/)[1]).host }];
    this.#members = (await this.api("GET", "/cluster")).members;
  }

  /** Sends each request to the next node. */
  #forward(request, response) {
    const { http_address: address } = this.#members[this.#turn++ % this.#members.length];
    const { method, headers } = request;
    const upstream = http.request(`http://${address}${request.url}`, { method, headers, agent: false }, (answer) => {
      // The browser may have left, and `pipeline` throws for a closed stream.
      if (response.destroyed) return upstream.destroy();
      pipeline(answer, response.writeHead(answer.statusCode, answer.headers), () => upstream.destroy());
    });
    request.pipe(upstream).on("error", () => response.destroy());
  }

  /** The URLs of the running nodes, which receive the same cookies as the load balancer. */
  get nodeUrls() {
    return this.#members.map((member) => `http://${member.http_address.replace("127.0.0.1", "localhost")}`);
  }

  /** Calls the API with the admin token. */
  async api(method, path, body, headers = {}) {
    const response = await fetch(`${this.url}/api/v1${path}`, {
      method,
      headers: { authorization: `Bearer ${this.token}`, "content-type": "application/json", ...headers },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    assert.ok(response.ok, `${method} ${path}: ${text}`);
    return text && JSON.parse(text);
  }

  async list(path) {
    return (await this.api("GET", path)).data;
  }

  /** Kills the demo's child that is the leader, and returns its ID. */
  async killLeader() {
    const { leader } = await this.api("GET", "/cluster");
    const pid = execFileSync("pgrep", ["--parent", String(this.#demo.pid), "--full", `/node-${leader}/aggregator.toml`]);
    this.#members = this.#members.filter((member) => member.id !== leader);
    process.kill(Number.parseInt(pid), "SIGKILL");
    return leader;
  }

  async stop() {
    if (this.#demo?.kill()) await once(this.#demo, "exit");
  }
}
