// Finds the places in the console's source that read a JSON member which no answer has.
import { readFileSync, readdirSync } from "node:fs";

const ROOT = new URL("../../../", import.meta.url);
const SOURCES = new URL("aggregator/console/src/", ROOT);

/** Members that the API omits unless they apply, and those of an object that may be null. */
const OPTIONAL = new Set(
  `affected backup_key_unsaved backup_running feeds_running classes conflict conflicts connections contacts device due end_of_life errors hint id involvement ip likely listed_twice location mac name
  owner pointer prefix reason shared software ticket ticket_url timeline use_suspected values vlan zone`.split(/\s+/),
);

/** Members of a policy's entries, which the API describes as plain objects. */
const UNDESCRIBED = ["review", "support"];

const membersIn = (text) => [...text.matchAll(/(?<=[\w\])])\["([a-z_0-9]+)"\]/g)].map((match) => match[1]);

/** The names that the source reads, and that neither the API's description nor the console itself defines. */
export function undefinedMembers() {
  const files = readdirSync(SOURCES, { recursive: true }).filter((name) => name.endsWith(".rs") && !/test/.test(name));
  const texts = files.map((name) => [name, readFileSync(new URL(name, SOURCES), "utf8").split("#[cfg(test)]")[0]]);
  const described = readFileSync(new URL("aggregator/openapi.json", ROOT), "utf8");
  const own = texts.flatMap(([, text]) => [...text.matchAll(/"(\w+)"(?::|\] = )/g)].map((match) => match[1]));
  const isDefined = (name) => described.includes(`"${name}"`) || described.includes(`\`${name}\``) || [...own, ...UNDESCRIBED].includes(name);
  return texts.flatMap(([file, text]) => membersIn(text).filter((name) => !isDefined(name)).map((name) => `${file}: ${name}`));
}

/** The places in a debug build's record of reads that never found their member. */
export function missingMembers(record) {
  const reads = readFileSync(record, "utf8").trim().split("\n").map((line) => line.split(" "));
  const found = new Set(reads.filter(([, exists]) => exists === "true").map(([place]) => place));
  if (found.size < 500) return [`only ${found.size} reads were recorded: this needs a debug build`];
  return [...new Set(reads.map(([place]) => place))].filter((place) => !found.has(place)).flatMap((place) => {
    const [file, line, column] = place.split(":");
    const before = readFileSync(new URL(file, ROOT), "utf8").split("\n")[line - 1].slice(0, column - 1);
    const name = /\["(\w+)"\]\.$/.exec(before)?.[1];
    return name && !OPTIONAL.has(name) ? [`${place}: no answer has "${name}"`] : [];
  });
}
