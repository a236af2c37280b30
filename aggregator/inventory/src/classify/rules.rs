//! The `[[rule]]` tables of a version 2 pack: patterns on one fact, with conditions on others.

use std::collections::{BTreeMap, HashMap};

use serde::Deserialize;

use super::claim::{Claim, Field};
use super::input::Fact;
use super::look_alikes::Naming;
use super::pattern::{Index, Pattern};

/// The keys that `any.hostname` stands for.
pub(super) const HOST_NAMES: [&str; 14] = [
    "cdp.device_id",
    "dhcp.fqdn",
    "dhcp.hostname",
    "kerberos.host",
    "lldp.system_name",
    "llmnr.name",
    "mdns.hostname",
    "mndp.identity",
    "nbns.name",
    "netbios.host",
    "ntlm.host",
    "smb.host",
    "snmp.sysname",
    "ubnt.hostname",
];

/// The keys that `any.banner` stands for: free text in which a device describes itself.
pub(super) const BANNERS: [&str; 14] = [
    "cdp.software",
    "dhcp.vendor_class",
    "ftp.banner",
    "http.realm",
    "http.server",
    "lldp.inventory_software",
    "lldp.system_description",
    "ntp.system",
    "rtsp.server",
    "sip.user_agent",
    "snmp.sysdescr",
    "ssdp.server",
    "ssh.server",
    "telnet.banner",
];

/// The keys that a key in a rule stands for.
fn members(key: &str) -> impl Iterator<Item = &str> {
    let group: &[&str] = match key {
        "any.hostname" => &HOST_NAMES,
        "any.banner" => &BANNERS,
        _ => &[],
    };
    group.iter().copied().chain(group.is_empty().then_some(key))
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Rule {
    keys: Vec<String>,
    confidence: u16,
    /// Each of these keys must have a matching value.
    #[serde(default)]
    when: BTreeMap<String, Pattern>,
    /// None of these keys may have a matching value.
    #[serde(default)]
    unless: BTreeMap<String, Pattern>,
    source: String,
    /// The first case that matches a value applies.
    pub(super) cases: Vec<Case>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Case {
    #[serde(rename = "match")]
    pattern: Pattern,
    confidence: Option<u16>,
    pub(super) class: Option<String>,
    vendor: Option<String>,
    model: Option<String>,
    os: Option<String>,
    firmware: Option<String>,
    serial: Option<String>,
    /// A value that this case, and no earlier one, matches.
    pub(super) example: Option<String>,
}

impl Case {
    fn templates(&self) -> impl Iterator<Item = (Field, &str)> {
        let all = [
            (Field::Class, &self.class),
            (Field::Vendor, &self.vendor),
            (Field::Model, &self.model),
            (Field::Os, &self.os),
            (Field::Firmware, &self.firmware),
            (Field::Serial, &self.serial),
        ];
        all.into_iter().filter_map(|(field, template)| Some((field, template.as_deref()?)))
    }

    fn check(&self, earlier: &[Self]) -> Result<(), String> {
        self.pattern.regex()?;
        self.confidence.map_or(Ok(()), check_confidence)?;
        self.templates().try_for_each(|(_, template)| self.pattern.check_template(template))?;
        let Some(example) = &self.example else { return Ok(()) };
        match earlier.iter().position(|case| case.pattern.matches(example, None)) {
            Some(at) => Err(format!("case {} matches the example '{example}' first", at + 1)),
            None if self.pattern.matches(example, None) => Ok(()),
            None => Err(format!("'{}' does not match the example '{example}'", self.pattern.text)),
        }
    }
}

pub(super) fn check_confidence(value: u16) -> Result<(), String> {
    match value {
        1..=1_000 => Ok(()),
        _ => Err(format!("{value} is out of range: use 1 to 1000 (per mille)")),
    }
}

impl Rule {
    /// The rule of an answer about look-alikes, with a pattern for each key of its conditions.
    pub(super) fn of_answer(
        key: &str,
        pattern: String,
        conditions: Vec<(&str, String)>,
        naming: Naming,
        confidence: u16,
    ) -> Self {
        let literal = |text: String| text.replace('$', "$$");
        let case = Case {
            pattern: pattern.into(),
            confidence: None,
            class: Some(literal(naming.class)),
            vendor: naming.vendor.map(literal),
            model: naming.model.map(literal),
            os: None,
            firmware: None,
            serial: None,
            example: None,
        };
        Self {
            keys: vec![key.to_owned()],
            confidence,
            when: conditions
                .into_iter()
                .map(|(key, pattern)| (key.to_owned(), pattern.into()))
                .collect(),
            unless: BTreeMap::new(),
            source: String::new(),
            cases: vec![case],
        }
    }

    /// Every key that the rule reads, conditions included.
    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.keys.iter().chain(self.when.keys()).chain(self.unless.keys()).map(String::as_str)
    }

    /// The number of patterns, counting a case once for each key.
    pub(super) fn size(&self) -> usize {
        self.cases.len() * self.keys.len() + self.when.len() + self.unless.len()
    }

    pub(super) fn patterns(&self) -> impl Iterator<Item = &Pattern> {
        let cases = self.cases.iter().map(|case| &case.pattern);
        cases.chain(self.when.values()).chain(self.unless.values())
    }

    /// The cases that are tried on a key's values.
    pub(super) fn cases_of(&self, key: &str) -> &[Case] {
        if self.keys.iter().any(|own| own == key) { &self.cases } else { &[] }
    }

    /// The patterns that are tried on a key's values, conditions included.
    pub(super) fn patterns_of(&self, key: &str) -> impl Iterator<Item = &Pattern> {
        let cases = self.cases_of(key).iter().map(|case| &case.pattern);
        cases.chain(self.when.get(key)).chain(self.unless.get(key))
    }

    /// Compiles the patterns and runs the examples.
    pub(super) fn check(&self) -> Result<(), String> {
        if self.keys.is_empty() || self.cases.is_empty() || self.source.trim().is_empty() {
            return Err("keys, cases and source must not be empty".to_owned());
        }
        check_confidence(self.confidence)?;
        for (at, case) in self.cases.iter().enumerate() {
            let earlier = self.cases.get(..at).unwrap_or_default();
            case.check(earlier).map_err(|cause| format!("case {}: {cause}", at + 1))?;
        }
        Ok(self.patterns().try_for_each(|pattern| pattern.regex().map(drop))?)
    }
}

/// A case that matched a fact. The rule's conditions are not checked yet.
#[derive(Debug)]
pub(super) struct Hit<'a> {
    rule: &'a Rule,
    case: &'a Case,
    start: Option<usize>,
    pub(super) fact: Fact<'a>,
    pack: Option<&'a str>,
}

impl<'a> Hit<'a> {
    /// Whether a condition needs the result of the first pass.
    pub(super) fn is_deferred(&self) -> bool {
        self.rule.when.keys().chain(self.rule.unless.keys()).any(|key| key.starts_with("device."))
    }

    /// Adds the case's claims if the rule's conditions hold.
    pub(super) fn claim(&self, facts: &[Fact<'a>], claims: &mut Vec<Claim<'a>>) {
        let find = |(key, pattern): (&String, &Pattern)| {
            let mut named = members(key).flat_map(|key| super::input::under(facts, key));
            named.find(|fact| pattern.matches(fact.value, None))
        };
        let basis = [Some(self.fact)].into_iter().chain(self.rule.when.iter().map(find));
        let Some(basis) = basis.collect::<Option<Vec<_>>>() else { return };
        if self.rule.unless.iter().any(|condition| find(condition).is_some()) {
            return;
        }
        let confidence = self.case.confidence.unwrap_or(self.rule.confidence);
        for (field, template) in self.case.templates() {
            let value = self.case.pattern.expand(template, self.fact.value, self.start);
            claims.push(Claim { field, value, confidence, basis: basis.clone(), pack: self.pack });
        }
    }
}

/// Rules, indexed by the keys that they match.
#[derive(Debug, Default)]
pub(super) struct Rules {
    pub(super) all: Vec<Rule>,
    /// Identifies a pattern by the positions of its rule and case.
    by_key: HashMap<String, Index<(usize, usize)>>,
}

impl Rules {
    pub(super) fn new(all: Vec<Rule>) -> Result<Self, String> {
        let mut patterns: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for (rule_at, rule) in all.iter().enumerate() {
            for (case_at, case) in rule.cases.iter().enumerate() {
                let prefixes = case.pattern.prefixes();
                for key in rule.keys.iter().flat_map(|key| members(key)) {
                    patterns.entry(key).or_default().push(((rule_at, case_at), prefixes.clone()));
                }
            }
        }
        let indexed = patterns.into_iter().map(|(key, all)| Ok((key.to_owned(), Index::new(all)?)));
        Ok(Self { by_key: indexed.collect::<Result<_, String>>()?, all })
    }

    /// Adds the first matching case of each rule that reads the fact's key.
    pub(super) fn find<'a>(
        &'a self,
        fact: Fact<'a>,
        pack: Option<&'a str>,
        hits: &mut Vec<Hit<'a>>,
    ) {
        let Some(index) = self.by_key.get(fact.key) else { return };
        let mut matched = None;
        for ((rule_at, case_at), start) in index.candidates(fact.value) {
            if matched != Some(rule_at)
                && let Some(rule) = self.all.get(rule_at)
                && let Some(case) = rule.cases.get(case_at)
                && case.pattern.matches(fact.value, start)
            {
                matched = Some(rule_at);
                hits.push(Hit { rule, case, start, fact, pack });
            }
        }
    }
}
