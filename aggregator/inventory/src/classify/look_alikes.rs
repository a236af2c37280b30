//! People's answers about look-alikes, as rules, and their rank beside a device's own evidence.

use std::fmt::Write;

use super::claim::{Claim, Field};
use super::input::Fact;
use super::rules::{Rule, Rules};
use super::{Answer, Basis, Category, Knowledge};

/// The key of a host's service, and of the basis of the values that an answer gives.
pub(crate) const SERVICE: &str = "look-alike";
const REGISTRANT: &str = "look-alike.registrant";
const SITES: &str = "look-alike.sites";

/// Below that of a device's own statement, and above an inference from a name or an address.
pub(crate) const CONFIDENCE: u16 = 690;

/// The classes that exempt a host from detection rules. An answer rests on a port that anybody can call.
const PRIVILEGED: [&str; 2] = ["central-station", "domain-controller"];

/// The values that an answer gives to the hosts of a service.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Naming {
    pub(crate) service: String,
    pub(crate) class: String,
    pub(crate) vendor: Option<String>,
    pub(crate) model: Option<String>,
}

/// The hosts that an answer covers, or the traits of one host.
#[derive(Debug)]
pub(crate) struct Traits<'a> {
    pub(crate) registrants: Vec<&'a str>,
    /// An answer without any covers all sites.
    pub(crate) sites: Vec<&'a str>,
}

/// A tenant's answers.
#[derive(Debug, Default)]
pub(crate) struct AnswerRules(Rules);

/// A pattern for any of some texts, whatever their bytes.
fn any_of(texts: &[&str]) -> String {
    let escaped = texts.iter().map(|text| {
        text.bytes().fold(String::new(), |mut pattern, byte| {
            // Writing to a `String` cannot fail.
            let _ = write!(pattern, "\\x{byte:02x}");
            pattern
        })
    });
    format!("(?:{})", Vec::from_iter(escaped).join("|"))
}

impl AnswerRules {
    pub(crate) fn new<'a>(answers: impl Iterator<Item = (Naming, Traits<'a>)>) -> Self {
        let rules = answers.map(|(naming, Traits { registrants, sites })| {
            let mut conditions = vec![(REGISTRANT, format!("^{}$", any_of(&registrants)))];
            conditions.extend(
                (!sites.is_empty()).then(|| (SITES, format!("^(?:{} )+$", any_of(&sites)))),
            );
            let pattern = format!("^{}$", any_of(&[&naming.service]));
            Rule::of_answer(SERVICE, pattern, conditions, naming, CONFIDENCE)
        });
        // An index of literals fails only far beyond the limit on answers.
        Self(Rules::new(rules.collect()).unwrap_or_default())
    }

    /// The answers that cover a host with some services, in the order of those.
    pub(crate) fn namings(&self, services: &[&str], host: &Traits<'_>) -> Vec<Naming> {
        let mut hits = Vec::new();
        for value in services {
            self.0.find(Fact { key: SERVICE, value }, None, &mut hits);
        }
        let sites: String = host.sites.iter().flat_map(|site| [*site, " "]).collect();
        let registrants = host.registrants.iter().map(|value| Fact { key: REGISTRANT, value });
        let facts: Vec<_> = registrants.chain([Fact { key: SITES, value: &sites }]).collect();
        let each = hits.iter().filter_map(|hit| {
            let mut claims = Vec::new();
            hit.claim(&facts, &mut claims);
            let value = |field| {
                claims.iter().find(|one| one.field == field).map(|one| one.value.to_string())
            };
            Some(Naming {
                service: hit.fact.value.to_owned(),
                class: value(Field::Class)?,
                vendor: value(Field::Vendor),
                model: value(Field::Model),
            })
        });
        each.collect()
    }
}

impl Naming {
    /// The most precise class of several answers, with the vendor and model that none disputes. `None` if their classes conflict.
    pub(crate) fn agreed(knowledge: &Knowledge, all: &[Self]) -> Option<Self> {
        let precise = all
            .iter()
            .filter(|one| all.iter().all(|other| knowledge.is_a(&one.class, &other.class)));
        let mut agreed =
            precise.min_by_key(|one| (one.model.is_none(), one.vendor.is_none()))?.clone();
        if all.iter().any(|other| other.vendor.is_some() && other.vendor != agreed.vendor) {
            agreed.vendor = None;
            agreed.model = None;
        }
        if all.iter().any(|other| other.model.is_some() && other.model != agreed.model) {
            agreed.model = None;
        }
        Some(agreed)
    }

    /// The class of a host that has another by its own evidence. `None` if that outranks the answer and differs.
    pub(super) fn class_beside(
        &self,
        knowledge: &Knowledge,
        own: Option<&Answer>,
    ) -> Option<Answer> {
        let Some(own) = own else { return Some(self.class()) };
        // A class that is only inferred from a given operating system is no label.
        let is_label = own.confidence >= CONFIDENCE
            && own.evidence.first().is_some_and(|basis| basis.key.starts_with("people."));
        if knowledge.is_a(&own.value, &self.class) {
            return Some(own.clone());
        }
        (!is_label && knowledge.yields_to_answer(&own.value, own.confidence)).then(|| self.class())
    }

    fn class(&self) -> Answer {
        let basis = Basis { key: SERVICE.to_owned(), value: self.service.clone() };
        Answer {
            value: self.class.clone(),
            confidence: CONFIDENCE,
            evidence: vec![basis],
            pack: None,
        }
    }

    pub(super) fn identity<'a>(
        &'a self,
        knowledge: &'a Knowledge,
    ) -> impl Iterator<Item = Claim<'a>> {
        let vendor = self.vendor.as_deref().map(|name| (Field::Vendor, knowledge.vendor(name)));
        let model = self.model.as_deref().map(|name| (Field::Model, name));
        let basis = Fact { key: SERVICE, value: &self.service };
        vendor
            .into_iter()
            .chain(model)
            .map(move |(field, value)| Claim::new(field, value, CONFIDENCE, vec![basis]))
    }
}

impl Knowledge {
    /// Whether an answer replaces an observed class. Cabinets and analysers that run Windows pass for workstations.
    pub(crate) fn yields_to_answer(&self, class: &str, confidence: u16) -> bool {
        self.class(class).generic || class == "workstation" && confidence < CONFIDENCE
    }

    /// Whether a class earns a host exemptions, so that only a label may give it.
    pub fn needs_label(&self, class: &str) -> bool {
        let traits = self.class(class);
        traits.intermediary
            || traits.category == Some(Category::Medical) && !traits.fixed_function
            || PRIVILEGED.iter().any(|privileged| self.is_a(class, privileged))
    }
}
