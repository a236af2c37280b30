//! The formula of docs/reference/risk.md.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use wardmesh_domain::state::resources::weights::Factor;

/// The factors that concerns belong to.
pub(super) const THREATS: [Factor; 5] =
    [Factor::Exposures, Factor::Findings, Factor::EndOfLife, Factor::Services, Factor::Internet];

wardmesh_common::closed_set! {
    pub enum RiskLevel {
        None = "none",
        Low = "low",
        Medium = "medium",
        High = "high",
        Critical = "critical",
    }
}

/// The scores of each level.
pub const LEVELS: [(RiskLevel, RangeInclusive<u8>); 5] = [
    (RiskLevel::None, 0..=0),
    (RiskLevel::Low, 1..=19),
    (RiskLevel::Medium, 20..=39),
    (RiskLevel::High, 40..=69),
    (RiskLevel::Critical, 70..=100),
];

/// The worst concern's part in the strength of a factor, so that many slight ones never equal a severe one.
const WORST_SHARE: f64 = 0.8;

impl RiskLevel {
    pub fn of(score: u8) -> Self {
        LEVELS
            .iter()
            .find(|(_, scores)| scores.contains(&score))
            .map_or(Self::Critical, |(level, _)| *level)
    }
}

/// A tenant's weights over the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Weights(pub BTreeMap<Factor, u8>);

impl Weights {
    pub fn get(&self, factor: Factor) -> u8 {
        self.0.get(&factor).copied().unwrap_or(match factor {
            Factor::Exposures => 90,
            Factor::Findings | Factor::Mitigations => 80,
            Factor::Criticality => 50,
            Factor::EndOfLife => 40,
            Factor::Services | Factor::Internet => 30,
            Factor::Kev | Factor::Epss => 100,
        })
    }

    pub(super) fn fraction(&self, factor: Factor) -> f64 {
        f64::from(self.get(factor)) / 100.0
    }

    /// The weighted strength of each of [`THREATS`], from the strengths of its concerns.
    pub(super) fn terms(&self, concerns: impl Iterator<Item = (Factor, f64)>) -> [f64; 5] {
        let mut factors = THREATS.map(|factor| (factor, 0.0, 0.0));
        for (factor, strength) in concerns {
            if let Some((_, worst, all)) = factors.iter_mut().find(|one| one.0 == factor) {
                (*worst, *all) = (strength.max(*worst), either(*all, strength));
            }
        }
        factors.map(|(factor, worst, all)| {
            self.fraction(factor) * (WORST_SHARE * worst + (1.0 - WORST_SHARE) * all)
        })
    }

    /// The unrounded score at a criticality from 0 to 1.
    pub(super) fn score(&self, terms: [f64; 5], criticality: f64) -> f64 {
        let (threat, weight) =
            (terms.into_iter().fold(0.0, either), f64::from(self.get(Factor::Criticality)));
        let floor = weight * (criticality - 0.5).max(0.0) / 5.0;
        floor + threat * (self.ceiling(criticality) - floor)
    }

    /// The highest score at a criticality.
    pub(super) fn ceiling(&self, criticality: f64) -> f64 {
        100.0 - f64::from(self.get(Factor::Criticality)) * (1.0 - criticality)
    }
}

/// Combines values from 0 to 1 like the probabilities of independent events.
fn either(a: f64, b: f64) -> f64 {
    a + b - a * b
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_factor_has_a_default_weight() {
        for factor in Factor::ALL {
            assert_ne!(Weights::default().get(*factor), 0, "{factor}");
        }
    }
}
