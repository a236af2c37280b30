// Finds the console's screens by following links.
import { readFileSync, readdirSync } from "node:fs";

const SOURCES = new URL("../../../aggregator/console/src/pages/", import.meta.url);

/** The GET routes in the console's source. Fixed segments sort before parameters, as the router prefers them. */
export const ROUTES = readdirSync(SOURCES, { recursive: true })
  .filter((name) => name.endsWith(".rs"))
  .flatMap((name) => [...readFileSync(new URL(name, SOURCES), "utf8").matchAll(/\.route\(\s*"([^"*]*[^"/])",\s*get\(/g)])
  .map((match) => match[1])
  .sort();

function routeOf(path) {
  if (path.startsWith("/console/help/")) return "/console/help/{*name}";
  return ROUTES.find((route) => new RegExp(`^${route.replace(/\{\w+\}/g, "[^/]+")}$`).test(path)) ?? path;
}

/** Names the screen of a link. Each tab is a screen. */
function screenOf(link) {
  const [path, query] = link.split("?");
  return `${routeOf(path)} ${new URLSearchParams(query).get("tab") ?? ""}`;
}

/**
 * Fetches the pages that `seeds` lead to, with the cookies of `page`. It takes up to `samples` links for each screen
 * and each query parameter of it, and none for which `skip` is true.
 */
export async function crawl(page, { seeds = [], samples = 1, skip = () => false } = {}) {
  const queue = new Set(["/console", ...seeds]);
  const taken = new Map();
  const found = [];
  const isWanted = (link) => {
    const kinds = ["", ...new URLSearchParams(link.split("?")[1]).keys()].map((name) => `${screenOf(link)}?${name}`);
    if (kinds.every((kind) => taken.get(kind) >= samples)) return false;
    for (const kind of kinds) taken.set(kind, (taken.get(kind) ?? 0) + 1);
    return true;
  };
  for (const link of queue) {
    const began = performance.now();
    const response = await page.request.get(link, { timeout: 60_000 });
    const body = await response.text();
    const screen = "content-disposition" in response.headers() ? null : screenOf(link);
    const route = routeOf(link.split("?")[0]);
    found.push({ link, route, screen, body, status: response.status(), ms: performance.now() - began });
    for (const [, href] of body.matchAll(/<a [^>]*href="(\/console[^"#]*)/g)) {
      const next = href.replaceAll("&amp;", "&");
      if (!queue.has(next) && !next.startsWith("/console/sign-") && !skip(next) && isWanted(next)) queue.add(next);
    }
  }
  return found;
}

/** The first page of each screen. */
export function screens(found) {
  return found.filter((one) => one.screen && found.find((other) => other.screen === one.screen) === one);
}
