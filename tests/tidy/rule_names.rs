//! Product code names a detection rule as a `RuleName`, so that the compiler checks its spelling.

use crate::source::Source;

const DECLARATION: &str = "common/src/rule.rs";

/// Words that also name something else: STIX types, a card of the guides, and a count that sensors report.
const HOMONYMS: &[(&str, &[&str])] = &[
    ("aggregator/connectors/src/sinks/formats/stix.rs", &["campaign", "incident"]),
    ("aggregator/console/src/pages/", &["incident"]),
    ("aggregator/detection/src/behaviours/acts.rs", &["directory-replication"]),
    ("sensor/src/signal/effects.rs", &["directory-replication"]),
];

pub(crate) fn declared(sources: &[Source]) -> Vec<&str> {
    let lines =
        sources.iter().filter(|one| one.path == DECLARATION).flat_map(|one| one.text.lines());
    lines.filter_map(|line| Some(line.strip_suffix("\",")?.split_once(" \"")?.1)).collect()
}

pub(crate) fn faults(source: &Source, names: &[&str]) -> Vec<String> {
    let is_product = ["aggregator/", "cli/src/", "common/", "sensor/"]
        .iter()
        .any(|folder| source.path.starts_with(folder));
    if !is_product || source.is_test() || source.path == DECLARATION {
        return Vec::new();
    }
    let product = source.text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let is_homonym = |name| {
        HOMONYMS.iter().any(|(path, words)| source.path.starts_with(path) && words.contains(&name))
    };
    let literals = names.iter().filter(|name| !is_homonym(**name));
    let found = literals.filter_map(|name| Some((product.find(&format!("\"{name}\""))?, name)));
    found.map(|(at, name)| source.fault(at, &format!("name '{name}' as a RuleName"))).collect()
}

#[test]
fn a_rule_as_a_literal_is_a_fault() {
    let faults = |text| faults(&Source::of("aggregator/query/src/a.rs", text), &["beacon"]).len();
    assert_eq!(faults("rule == \"beacon\""), 1);
    assert_eq!(faults("rule == RuleName::Beacon"), 0);
}
