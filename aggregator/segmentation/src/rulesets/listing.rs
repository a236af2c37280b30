//! Finds the exports that are in force in the equipment's own listing of its rules.
//!
//! ```text
//! listing ─► the rules of each product's layout ─► the stamps of those in force ─► whole exports
//! ```
//!
//! A doubt falls against the rules: a stamp counts only within a rule that is complete, enabled and, unless it monitors,
//! denying. One in a comment or in the name of an address or service does not.

use std::collections::{BTreeMap, BTreeSet};

use super::Format;
use crate::stamp::{Part, Stamp};

#[cfg(test)]
mod tests;

/// An enabled rule, or a list or table of them.
struct Rule {
    text: String,
    denies: bool,
}

type Reader = fn(&[&str]) -> Vec<Rule>;

/// Each layout, with the format of a stamp that names none.
const LAYOUTS: [(Reader, &str); 8] = [
    (nftables, "nftables"),
    (suricata, "suricata"),
    (ios, "cisco-acl"),
    (pan_os_blocks, "aerleon-stateful"),
    (pan_os_commands, "aerleon-stateful"),
    (pan_os_xml, "aerleon-stateful"),
    (aruba, "aerleon-stateful"),
    (fortios, "aerleon-stateful"),
];

/// An export of which a listing has some rules in force.
#[derive(Clone)]
pub struct Found {
    digest: String,
    pub format: Format,
    pub is_monitoring: bool,
    /// Its stamp names its format, so a release after 0.6.0 wrote it.
    pub is_corrected: bool,
    /// The number of its parts that are in force, and of all.
    pub parts: (usize, usize),
}

impl Found {
    pub const fn is_whole(&self) -> bool {
        self.parts.0 == self.parts.1
    }
}

pub struct Listing(Vec<Found>);

impl Listing {
    /// Refuses a text that cannot show which rules are in force. Suricata has no listing but its rule files.
    pub fn read(text: &str) -> Result<Self, &'static str> {
        let (comments, lines): (Vec<_>, Vec<_>) =
            text.lines().map(str::trim).partition(|line| line.starts_with(['#', '!']));
        if text.trim_start().starts_with("{\"nftables\"") {
            return Err(
                "nft's JSON does not always show a dormant table: give the output of 'nft list ruleset'",
            );
        }
        let is_title = |line: &&str| line.contains(" Wardmesh ") && line.contains(", mode ");
        if comments.iter().any(is_title) && !text.contains("(msg:\"WARDMESH ") {
            return Err(
                "this is the export, which does not show what is loaded: give the equipment's own listing, such as the output of 'nft list ruleset'",
            );
        }
        let mut exports = BTreeMap::<_, (Found, BTreeSet<usize>)>::new();
        for (reader, usual) in LAYOUTS {
            for Rule { text, denies } in reader(&lines) {
                let words = text.split(|one: char| !one.is_ascii_alphanumeric() && one != '-');
                for stamp in words.filter_map(Stamp::read).filter(|one| denies || one.is_monitoring)
                {
                    let Some(format) = stamp.format.or_else(|| usual.parse().ok()) else {
                        continue;
                    };
                    let Part { number, count } = stamp.part.unwrap_or(Part { number: 1, count: 1 });
                    let key =
                        (Stamp { part: None, ..stamp.clone() }.to_string(), format.name, count);
                    let found = Found {
                        format,
                        is_monitoring: stamp.is_monitoring,
                        is_corrected: stamp.format.is_some(),
                        digest: stamp.digest,
                        parts: (0, count),
                    };
                    let (found, numbers) = exports.entry(key).or_insert((found, BTreeSet::new()));
                    numbers.insert(number);
                    found.parts.0 = numbers.len();
                }
            }
        }
        Ok(Self(exports.into_values().map(|(found, _)| found).collect()))
    }

    /// The export with a digest. Of several, it is a whole one, and of those one that leaves the least open.
    pub fn find(&self, digest: &str) -> Option<&Found> {
        let own = self.0.iter().filter(|one| one.digest == digest);
        own.max_by_key(|one| (one.is_whole(), one.is_corrected, one.format.filters_udp()))
    }
}

fn has_word(line: &str, word: &str) -> bool {
    line.split_whitespace().any(|own| own == word)
}

/// The tables of `nft list ruleset`.
fn nftables(lines: &[&str]) -> Vec<Rule> {
    let tables = lines.chunk_by(|_, next| !next.starts_with("table "));
    let active = tables.filter(|table| {
        let count = |brace| table.iter().map(|line| line.matches(brace).count()).sum::<usize>();
        table[0].starts_with("table ")
            && count('{') == count('}')
            && !table.iter().any(|line| line.starts_with("flags ") && line.contains("dormant"))
    });
    let rule = |table: &[&str]| Rule {
        text: table.join("\n"),
        denies: table.iter().any(|line| has_word(line, "drop")),
    };
    active.map(rule).collect()
}

fn suricata(lines: &[&str]) -> Vec<Rule> {
    let rules = lines.iter().filter(|line| line.contains("(msg:") && line.ends_with(')'));
    let rule = |line: &&str| Rule {
        text: (*line).to_owned(),
        denies: line.starts_with("drop ") || line.starts_with("reject "),
    };
    rules.map(rule).collect()
}

/// The access lists of `show running-config`. If that shows the interfaces, a list must be bound to one.
fn ios(lines: &[&str]) -> Vec<Rule> {
    let mut lists = BTreeMap::<&str, Rule>::new();
    let mut bound = BTreeSet::new();
    let mut has_interfaces = false;
    let mut current = "";
    for line in lines {
        let words = Vec::from_iter(line.split_whitespace());
        let entry = match words[..] {
            ["ip" | "ipv6", "access-list", .., name] | ["Extended" | "IPv6", .., "list", name] => {
                current = name;
                continue;
            }
            ["ip" | "ipv6", "access-group" | "traffic-filter", name, ..] => {
                bound.insert(name);
                continue;
            }
            ["interface", ..] => {
                has_interfaces = true;
                continue;
            }
            ["access-list", name, ref entry @ ..] => {
                current = name;
                entry
            }
            ["sequence", _, ref entry @ ..] => entry,
            [number, ref entry @ ..] if number.parse::<u32>().is_ok() => entry,
            ref entry => entry,
        };
        let list = lists.entry(current).or_insert(Rule { text: String::new(), denies: false });
        match entry {
            ["deny", ..] => list.denies = true,
            ["remark", ..] => list.text += &format!(" {line}"),
            _ => {}
        }
    }
    lists.retain(|name, _| !has_interfaces || bound.contains(name));
    lists.into_values().collect()
}

/// Whether a PAN-OS action stops a session.
fn is_denying(action: &str) -> bool {
    ["deny", "drop", "reset-"].iter().any(|word| action.starts_with(word))
}

/// The rules of `show running security-policy` and `show config running`.
fn pan_os_blocks(lines: &[&str]) -> Vec<Rule> {
    let mut open = Vec::<Vec<&str>>::new();
    let mut rules = Vec::new();
    for &line in lines {
        if line.ends_with('{') {
            open.push(vec![line]);
        } else if line != "}" {
            open.last_mut().into_iter().for_each(|block| block.push(line));
        } else if let Some(block) = open.pop()
            && let Some(action) = block.iter().find_map(|line| line.strip_prefix("action "))
            && !block.contains(&"disabled yes;")
        {
            rules.push(Rule { text: block.join("\n"), denies: is_denying(action) });
        }
    }
    rules
}

/// The same configuration as `set` commands, of which a rule has several.
fn pan_os_commands(lines: &[&str]) -> Vec<Rule> {
    let mut rules = BTreeMap::<&str, Vec<&str>>::new();
    for (_, rest) in lines.iter().filter_map(|line| line.split_once("rulebase security rules ")) {
        rules.entry(rest.split(' ').next().unwrap_or_default()).or_default().push(rest);
    }
    let enabled = rules.into_values().map(|own| own.join("\n"));
    let rule = |text: String| Rule {
        denies: text.split_once(" action ").is_some_and(|(_, action)| is_denying(action)),
        text,
    };
    enabled.filter(|text| !text.contains(" disabled yes")).map(rule).collect()
}

/// The same configuration as XML, which the API sends on one line.
fn pan_os_xml(lines: &[&str]) -> Vec<Rule> {
    let text = lines.concat();
    let entries = text.split_inclusive("</entry>").filter(|one| one.ends_with("</entry>"));
    let rules = entries.filter(|one| !one.contains(">yes</disabled>")).filter_map(|entry| {
        let action = entry.split_once("<action")?.1.split_once('>')?.1;
        Some(Rule { text: entry.to_owned(), denies: is_denying(action) })
    });
    rules.collect()
}

/// The rows of `show rights ROLE`, and the session lists of `show running-config`. A rule's aliases have its name.
/// If the configuration shows the roles, a list must be in one.
fn aruba(lines: &[&str]) -> Vec<Rule> {
    let assigned = lines.iter().filter_map(|line| line.strip_prefix("access-list session "));
    let assigned = BTreeSet::from_iter(assigned.filter_map(|rest| rest.split(' ').next()));
    let mut is_in_force = true;
    let mut rules = Vec::new();
    for line in lines {
        if let Some(name) = line.strip_prefix("ip access-list session ") {
            is_in_force = assigned.is_empty() || assigned.contains(name);
        }
        if is_in_force && has_word(line, "deny") && (line.contains("_src") || line.contains("_dst"))
        {
            rules.push(Rule { text: (*line).to_owned(), denies: true });
        }
    }
    rules
}

/// The policies of `show firewall policy`. One without an action denies.
fn fortios(lines: &[&str]) -> Vec<Rule> {
    let entries = lines.chunk_by(|_, next| !next.starts_with("edit "));
    let policies = entries.filter_map(|entry| {
        let policy = &entry[..entry.iter().position(|line| *line == "next")?];
        let is_enabled = policy.iter().any(|line| line.starts_with("set srcintf "))
            && !policy.contains(&"set status disable");
        let denies = !policy.contains(&"set action accept");
        is_enabled.then(|| Rule { text: policy.join("\n"), denies })
    });
    policies.collect()
}
