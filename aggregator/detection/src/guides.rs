//! Response guides for findings, one file for each rule in `aggregator/guides/`.
//!
//! A guide never advises disconnecting a device that may be treating a patient. A test checks every guide.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use wardmesh_common::with_rule_names;

pub mod cards;

/// What to do about the findings of one rule.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Guide {
    /// What happened, at most 25 words.
    pub what: String,
    /// Why it matters.
    pub why: String,
    /// What it may mean for who is treated now.
    pub patient_safety: String,
    /// What to do first, in this order.
    pub first: Vec<String>,
    /// What would make it worse.
    pub do_not: Vec<String>,
    /// How to contain it without harm.
    pub containment: String,
    /// How to take that back.
    pub way_back: String,
    /// Whom to call.
    pub call: Vec<String>,
    /// What looks like it and is none.
    pub false_positives: Vec<String>,
    /// How to see that it is over.
    pub verify: String,
    /// Where more is written.
    pub references: Vec<String>,
    /// Techniques of MITRE ATT&CK.
    pub attack: Vec<String>,
}

macro_rules! guides {
    ($($variant:ident $rule:literal,)*) => {
        /// The guides by the names of their rules.
        const GUIDES: &[(&str, &str)] =
            &[$(($rule, include_str!(concat!("../../guides/", $rule, ".toml")))),*];
    };
}

with_rule_names!(guides);

/// The rules that have a guide, in alphabetical order.
pub fn rules() -> impl Iterator<Item = &'static str> {
    GUIDES.iter().map(|(name, _)| *name)
}

/// The guide of a rule, by the name that its findings bear.
#[must_use]
pub fn of(rule: &str) -> Option<Guide> {
    let (_, text) = GUIDES.iter().find(|(name, _)| *name == rule)?;
    toml::from_str(text).ok()
}

/// The ATT&CK techniques of a rule, without parsing its guide again.
pub(crate) fn techniques(rule: &str) -> Option<&'static [String]> {
    static ALL: LazyLock<BTreeMap<&str, Vec<String>>> = LazyLock::new(|| {
        GUIDES.iter().filter_map(|(name, _)| Some((*name, of(name)?.attack))).collect()
    });
    ALL.get(rule).map(Vec::as_slice)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use wardmesh_domain::correlate::RULES;

    use super::*;

    #[test]
    fn every_rule_has_a_guide_that_harms_nobody() {
        let mut rules: Vec<_> =
            RULES.iter().flat_map(|rule| rule.names()).map(|rule| rule.as_str()).collect();
        rules.sort_unstable();
        assert_eq!(GUIDES.iter().map(|(name, _)| *name).collect::<Vec<_>>(), rules);
        for (name, text) in GUIDES {
            let guide: Guide =
                toml::from_str(text).unwrap_or_else(|cause| panic!("{name}: {cause}"));
            assert!(guide.what.split_whitespace().count() <= 25, "{name}: say it in 25 words");
            let texts = [
                &guide.why,
                &guide.patient_safety,
                &guide.containment,
                &guide.way_back,
                &guide.verify,
            ];
            assert!(texts.iter().all(|text| text.ends_with('.')), "{name}: a sentence is missing");
            let lists = [&guide.first, &guide.do_not, &guide.call];
            assert!(lists.iter().all(|list| !list.is_empty()), "{name}: something is missing");
            let advice = [&guide.first[..], std::slice::from_ref(&guide.containment)].concat();
            for sentence in advice.iter().map(|text| text.to_lowercase()) {
                let cuts = [
                    "isolate",
                    "off the network",
                    "switch port",
                    "unplug",
                    "shut down",
                    "reboot",
                    "block",
                ];
                let is_cut =
                    cuts.iter().any(|cut| sentence.contains(cut)) && !sentence.starts_with("find");
                // A server is no medical device, and a ward may stand still without it.
                let guards = ["consent", "no device", "does not need", "only the other end"];
                let is_guarded = guards.iter().any(|guard| sentence.contains(guard));
                assert!(!is_cut || is_guarded, "{name}: it may be treating a patient: {sentence}");
            }
        }
    }
}
