//! Imports a Manufacturer Usage Description (RFC 8520), including the names of its drafts.
//!
//! MUD filters packets and a policy filters connections, so a rule becomes an entry when it matches a connection's first
//! packet. A rule that cannot be represented is reported: an `accept` is then skipped and a `drop` is broadened.

mod matches;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde_json::Value;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, ENTRIES_MAX, Entry, Peer, Role, Verdict,
};

use self::matches::Matches;

/// Prefixes a peer's text form to make a MUD controller class.
pub(crate) const CONTROLLER_URN: &str = "urn:wardmesh:";

/// A member name or identity without its YANG module.
fn local(name: &str) -> &str {
    name.rsplit(':').next().unwrap_or(name)
}

fn members(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value.as_object().into_iter().flatten().map(|(name, value)| (local(name), value))
}

fn member<'a>(value: &'a Value, names: &[&str]) -> &'a Value {
    members(value).find(|(name, _)| names.contains(name)).map_or(&Value::Null, |(_, value)| value)
}

/// The items of a list. Converters from XML write a single item without its brackets.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        Value::Null => &[],
        one => std::slice::from_ref(one),
    }
}

fn name_of(value: &Value) -> &str {
    member(value, &["name", "acl-name", "rule-name"]).as_str().unwrap_or_default()
}

fn rules_of(list: &Value) -> &[Value] {
    items(&member(list, &["aces", "access-list-entries"])["ace"])
}

fn accepts(rule: &Value) -> bool {
    rule["actions"]["forwarding"].as_str().map(local) == Some("accept")
}

#[derive(Default)]
struct Import {
    definition: Definition,
    /// Connections whose replies are accepted.
    answered: Vec<(String, Entry)>,
    warnings: Vec<String>,
}

/// Reads a MUD document. The result selects no devices yet.
pub fn import(file: &Value) -> Result<Draft, String> {
    let lists = items(&member(file, &["acls", "access-lists"])["acl"]);
    let count = lists.iter().map(|list| rules_of(list).len().max(1)).sum::<usize>();
    if count > 4 * ENTRIES_MAX {
        return Err(format!("the MUD file has {count} rules and the limit is {}", 4 * ENTRIES_MAX));
    }
    if !lists.iter().flat_map(rules_of).any(accepts) {
        return Err("no rule under 'ietf-access-control-list:acls' has 'forwarding' set to exactly 'accept'".to_owned());
    }
    let mut import = Import::default();
    for (list, direction) in import.directed(member(file, &["mud"]), lists) {
        let kind = member(list, &["type", "acl-type"]).as_str().map(local).unwrap_or_default();
        for (index, rule) in rules_of(list).iter().enumerate() {
            let label = format!(
                "Rule {} '{:.60}' of list '{:.60}'",
                index + 1,
                name_of(rule),
                name_of(list)
            );
            import.add(label, rule, Matches::read(&rule["matches"], kind, direction), direction);
        }
    }
    let Import { mut definition, answered, mut warnings } = import;
    let mut seen = BTreeSet::new();
    definition.entries.retain(|entry| seen.insert(entry.to_string()));
    for (label, _) in answered.iter().filter(|(_, entry)| !seen.contains(&entry.to_string())) {
        warnings.push(format!("{label} matches only replies, so it allows no connection."));
    }
    definition.check()?;
    Ok(Draft { definition, warnings, origin: "MUD import".to_owned(), ..Draft::default() })
}

impl Import {
    /// The lists in the order of evaluation, each with the direction of its packets.
    fn directed<'a>(&mut self, mud: &Value, lists: &'a [Value]) -> Vec<(&'a Value, Direction)> {
        let mut directed = Vec::new();
        let mut used = BTreeSet::new();
        for (policy, direction) in
            ["from-device-policy", "to-device-policy"].into_iter().zip(Direction::BOTH)
        {
            for name in items(&mud[policy]["access-lists"]["access-list"]).iter().map(name_of) {
                if used.insert((name, direction)) {
                    let before = directed.len();
                    directed.extend(
                        lists
                            .iter()
                            .filter(|list| name_of(list) == name)
                            .map(|list| (list, direction)),
                    );
                    if directed.len() == before {
                        self.warnings.push(format!(
                            "List '{name:.60}' of the {policy} is missing from the file."
                        ));
                    }
                }
            }
        }
        if used.is_empty() {
            self.warnings.push("The file has no from-device-policy or to-device-policy; its lists are read as from the device.".to_owned());
            return lists.iter().map(|list| (list, Direction::Outbound)).collect();
        }
        for name in lists.iter().map(name_of) {
            if !Direction::BOTH.iter().any(|direction| used.contains(&(name, *direction))) {
                self.warnings.push(format!(
                    "List '{name:.60}' is skipped: neither device policy refers to it."
                ));
            }
        }
        directed
    }

    fn add(&mut self, label: String, rule: &Value, mut matches: Matches, packets: Direction) {
        if matches.is_icmp_control && accepts(rule) {
            return;
        }
        if matches.is_not_ip || matches.is_icmp_control {
            return self.warnings.push(format!("{label} is skipped: policies filter neither non-IP frames nor ICMP other than echo requests."));
        }
        let action = if accepts(rule) { Verdict::Allow } else { Verdict::Deny };
        if !matches!(
            rule["actions"]["forwarding"].as_str().map(local),
            Some("accept" | "drop" | "reject")
        ) {
            self.warnings
                .push(format!("{label} has no known forwarding action and is read as 'drop'."));
        }
        let unknown = members(rule).filter(|(name, _)| {
            !matches!(*name, "name" | "rule-name" | "matches" | "actions" | "statistics")
        });
        if rule.get("matches").is_none() {
            matches.unsupported.extend(unknown.map(|(name, _)| format!("'{name:.40}'")));
        }
        let entries = matches.entries(action, packets);
        if let Some(part) = matches.unsupported.first() {
            let outcome =
                if action == Verdict::Allow { "is skipped" } else { "drops more than written" };
            self.warnings.push(format!("{label} {outcome}: a policy cannot express {part}."));
            if action == Verdict::Allow {
                return;
            }
        }
        for entry in entries {
            match (entry.direction == packets, action) {
                (true, _) => {
                    if matches.is_controller
                        && action == Verdict::Allow
                        && matches!(entry.peer, Peer::Role(_))
                    {
                        self.definition.infer.insert(entry.peer.clone(), Role::default());
                    }
                    self.definition.entries.push(entry);
                }
                (false, Verdict::Allow) => self.answered.push((label.clone(), entry)),
                (false, Verdict::Deny) => {
                    self.warnings.push(format!(
                        "{label} drops replies, so '{entry}' precedes all other entries."
                    ));
                    self.definition.entries.insert(0, entry);
                }
            }
        }
    }
}
