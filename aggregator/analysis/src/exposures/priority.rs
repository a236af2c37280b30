//! How urgent an exposure is: whether it is one, whether it is used in attacks, and how much depends on the device.
//!
//! Three terms per mille, multiplied; each says why, so that whoever disagrees knows what to correct.

use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::packs::Class;
use wardmesh_domain::state::assets::Listed;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::evidence::Field;

use super::{Match, Rated, Standing};

/// How urgent an exposure is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Priority {
    /// Per mille: the product of the terms.
    pub score: u16,
    /// How sure it is that the device has the vulnerability.
    pub exposure: Term,
    /// How sure it is that somebody uses it.
    pub exploitation: Term,
    /// How much depends on the device.
    pub criticality: Term,
}

/// One term.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Term {
    /// Per mille.
    pub weight: u16,
    /// What it comes from.
    pub because: String,
}

fn term(weight: u16, because: impl Into<String>) -> Term {
    Term { weight, because: because.into() }
}

impl Priority {
    pub(super) fn of(exposure: &Rated<'_>, criticality: Term) -> Self {
        let (standing, matched) = (exposure.standing, exposure.matched);
        let exposure = term(exposed(standing), standing.as_str());
        let exploitation = term(exploited(matched), signs(matched));
        let score = score(standing, matched, criticality.weight);
        Self { score, exposure, exploitation, criticality }
    }
}

/// The product of the terms, with the weight of the device's.
pub(super) fn score(standing: Standing, matched: &Match, criticality: u16) -> u16 {
    let terms = [exposed(standing), exploited(matched), criticality];
    terms.iter().fold(1_000_u64, |product, weight| product * u64::from(*weight) / 1_000) as u16
}

const fn exposed(standing: Standing) -> u16 {
    match standing {
        Standing::Affected => 1_000,
        Standing::Likely => 700,
        Standing::Unknown => 300,
        Standing::Mitigated => 200,
        Standing::Accepted | Standing::Fixed | Standing::NotAffected => 0,
    }
}

/// What nobody has seen used yet may be used tomorrow.
const UNUSED: u32 = 250;

fn exploited(matched: &Match) -> u16 {
    match matched.exploited.first() {
        Some(_) => 1_000,
        None => {
            let likelihood = matched.likelihood.unwrap_or_default();
            (UNUSED + (1_000 - UNUSED) * likelihood / 1_000_000) as u16
        }
    }
}

/// Why somebody may use it.
fn signs(matched: &Match) -> String {
    match (matched.exploited.first(), matched.likelihood) {
        (Some(cve), _) => format!("{cve} is used in attacks"),
        (None, Some(likelihood)) => {
            let (percent, rest) = (likelihood / 10_000, likelihood % 10_000 / 100);
            format!("EPSS {percent}.{rest:02} %")
        }
        (None, None) => "no sign of attacks".to_owned(),
    }
}

pub(super) fn critical(device: &Device) -> Term {
    let committed = device.answers().map(|answers| answers.traits.criticality);
    let class = device
        .value(Field::Class)
        .map(|class| (class, committed.unwrap_or_else(|| Class::of(class).criticality)));
    criticality(|field| device.value(field), class)
}

/// The criticality of a CMMS entry. The product catalogue gives the class that the entry lacks.
pub(super) fn critical_listed(
    knowledge: &Knowledge,
    listed: &Listed,
    catalogued: Option<&str>,
) -> Term {
    let class = listed.value(Field::Class).or(catalogued);
    criticality(
        |field| listed.value(field),
        class.map(|class| (class, knowledge.class(class).criticality)),
    )
}

fn criticality<'a>(label: impl Fn(Field) -> Option<&'a str>, class: Option<(&str, u16)>) -> Term {
    if label(Field::LifeSupport) == Some("yes") {
        return term(1_000, "life support, as people say");
    }
    if let Some(word) = label(Field::Criticality) {
        let weight = match word {
            "critical" => 1_000,
            "high" => 800,
            "medium" => 500,
            _ => 250,
        };
        return term(weight, format!("criticality {word}, as people say"));
    }
    class.map_or_else(|| term(400, "its class is not known"), |(class, weight)| term(weight, class))
}
