//! Short versions of the guides to attacks and device findings, one for each staff group.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;

pub const AUDIENCES: [&str; 4] = ["security", "biomedical", "network", "clinical"];

wardmesh_common::closed_set! {
    pub enum GuideTopic {
        Attack = "attack",
        Device = "device",
        /// Faults of Wardmesh itself, which only its operators handle. Their guides have no cards.
        Platform = "platform",
    }
}

const TOPICS: [(GuideTopic, &str); 2] = [
    (GuideTopic::Attack, include_str!("../../../guides/cards/attacks.toml")),
    (GuideTopic::Device, include_str!("../../../guides/cards/devices.toml")),
];

/// The cards of one rule.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cards {
    pub title: String,
    /// The finding without technical terms.
    pub summary: String,
    security: Card,
    biomedical: Card,
    network: Card,
    clinical: Card,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Card {
    pub steps: Vec<String>,
    pub avoid: String,
}

impl Cards {
    pub fn by_audience(&self) -> impl Iterator<Item = (&'static str, &Card)> {
        AUDIENCES.into_iter().zip([&self.security, &self.biomedical, &self.network, &self.clinical])
    }
}

/// The topic and cards of a rule.
pub fn of(rule: &str) -> Option<(GuideTopic, &'static Cards)> {
    static ALL: LazyLock<[(GuideTopic, BTreeMap<String, Cards>); 2]> = LazyLock::new(|| {
        TOPICS.map(|(topic, text)| (topic, toml::from_str(text).unwrap_or_default()))
    });
    ALL.iter().find_map(|(topic, rules)| Some((*topic, rules.get(rule)?)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::collections::BTreeSet;

    use super::*;
    use crate::guides::rules;

    /// The first words of rules about Wardmesh itself.
    const PLATFORM_RULES: [&str; 17] = [
        "admin",
        "audit",
        "backup",
        "capacity",
        "certificate",
        "clock",
        "connector",
        "feeds",
        "history",
        "inventory",
        "node",
        "recovery",
        "sensor",
        "sign",
        "sink",
        "site",
        "token",
    ];

    #[test]
    fn every_attack_and_device_guide_has_cards() {
        let parse =
            |(_, text)| toml::from_str::<BTreeMap<String, Cards>>(text).unwrap().into_keys();
        let mut written: Vec<_> = TOPICS.into_iter().flat_map(parse).collect();
        written.sort();
        let is_platform = |rule: &str| PLATFORM_RULES.contains(&rule.split('-').next().unwrap());
        assert_eq!(written, rules().filter(|rule| !is_platform(rule)).collect::<Vec<_>>());
    }

    #[test]
    fn cards_are_short_specific_and_cut_nothing_off_without_consent() {
        let mut seen = BTreeSet::new();
        for (audience, card) in rules().filter_map(of).flat_map(|(_, cards)| cards.by_audience()) {
            let text = format!("{} {}", card.steps.join(" "), card.avoid);
            assert!(card.steps.len() >= 2 && card.avoid.starts_with("Do not "), "{text}");
            assert!(text.split_whitespace().count() <= 70, "too long: {text}");
            let has_jargon = ["ARP", "DHCP", "DICOM", "DNS", "IP ", "MAC", "TLS", "VLAN"]
                .iter()
                .any(|term| text.contains(term));
            assert!(audience != "clinical" || !has_jargon, "jargon: {text}");
            for step in card.steps.iter().map(|step| step.to_lowercase()) {
                let cuts = ["block ", "disable ", "isolate ", "unplug ", "restart ", "disconnect "];
                assert!(
                    !cuts.iter().any(|cut| step.contains(cut)) || step.contains("consent"),
                    "{step}"
                );
                assert!(seen.insert(step.clone()), "repeated: {step}");
            }
        }
    }
}
