//! The priority of an exposure: its certainty, the chance of an attack, and the device's criticality.
//!
//! The three terms are per mille and are multiplied. Each states its reason, so that a user knows what to correct.

use wardmesh_domain::packs::Class;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::classify::Knowledge;

use super::part::Hit;
use super::reach::Offered;
use super::{Rated, Standing};

/// How urgent an exposure is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Priority {
    /// Per mille: the product of the terms.
    pub score: u16,
    /// How sure it is that the device has the vulnerability.
    pub exposure: Term,
    /// How likely an attack is, by the signs of exploitation and the way to the flaw.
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

/// The weight of a flaw without a sign of attacks.
const UNEXPLOITED: u32 = 250;

/// The least criticality of a device that offers a known exploited flaw: it is a way into the network.
/// With it, such an exposure outranks every one in a service that is not offered.
const ENTRY_POINT: u16 = 800;

fn term(weight: u16, because: impl Into<String>) -> Term {
    Term { weight, because: because.into() }
}

/// An exposure's place in the ranking: the unrounded score, then the signs of exploitation, then the CVSS score.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank(pub u64);

impl Rank {
    pub(super) fn of(standing: Standing, hit: &Hit, offered: Offered, criticality: u16) -> Self {
        let terms = weights(standing, hit, offered, criticality);
        let product: u64 = terms.iter().map(|weight| u64::from(*weight)).product();
        Self(
            product << 17
                | u64::from(signs_weight(hit)) << 7
                | u64::from(hit.cvss.unwrap_or(0).min(127)),
        )
    }

    /// Per mille.
    pub const fn score(self) -> u16 {
        ((self.0 >> 17) / 1_000_000) as u16
    }
}

fn weights(standing: Standing, hit: &Hit, offered: Offered, criticality: u16) -> [u16; 3] {
    let reach = offered.reach(hit.access);
    let exploitation = u32::from(signs_weight(hit)) * u32::from(reach.weight()) / 1_000;
    let floor = if hit.is_exploited && reach.is_offered() { ENTRY_POINT } else { 0 };
    [certainty(standing), exploitation as u16, criticality.clamp(floor, 1_000)]
}

impl Priority {
    pub(super) fn of(rated: &Rated<'_>, offered: Offered, criticality: Term) -> Self {
        let (standing, hit) = (rated.standing, rated.hit);
        let [certainty, exploitation, critical] =
            weights(standing, hit, offered, criticality.weight);
        Self {
            score: Rank::of(standing, hit, offered, criticality.weight).score(),
            exposure: term(certainty, standing.as_str()),
            exploitation: term(
                exploitation,
                format!("{}; {}", signs(rated), offered.reach(hit.access).in_words()),
            ),
            criticality: match critical > criticality.weight {
                true => term(
                    critical,
                    format!("{}; raised as a way into the network", criticality.because),
                ),
                false => criticality,
            },
        }
    }
}

const fn certainty(standing: Standing) -> u16 {
    match standing {
        Standing::Affected => 1_000,
        Standing::Likely => 700,
        Standing::Unknown => 300,
        Standing::Mitigated => 200,
        Standing::Accepted | Standing::Fixed | Standing::NotAffected => 0,
    }
}

pub(super) fn signs_weight(hit: &Hit) -> u16 {
    let likelihood = if hit.is_exploited {
        1_000_000
    } else {
        hit.likelihood.unwrap_or_default().min(1_000_000)
    };
    (UNEXPLOITED + (1_000 - UNEXPLOITED) * likelihood / 1_000_000) as u16
}

fn signs(rated: &Rated<'_>) -> String {
    match (rated.exploited_cve(), rated.hit.likelihood) {
        (Some(cve), _) => format!("{cve} is known exploited"),
        (None, Some(likelihood)) => {
            let (percent, rest) = (likelihood / 10_000, likelihood % 10_000 / 100);
            format!("EPSS {percent}.{rest:02} %")
        }
        (None, None) if rated.advisory.has_kev => "not in KEV".to_owned(),
        (None, None) => "exploitation not checked".to_owned(),
    }
}

pub fn critical(device: &Device) -> Term {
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
        return term(1_000, "life support, as labelled");
    }
    if let Some(word) = label(Field::Criticality) {
        let weight = match word {
            "critical" => 1_000,
            "high" => 800,
            "medium" => 500,
            _ => 250,
        };
        return term(weight, format!("criticality {word}, as labelled"));
    }
    class.map_or_else(|| term(400, "its class is not known"), |(class, weight)| term(weight, class))
}
