//! Sums up risk scores and rates for their trends.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::resources::risk_history::RiskTally;
use wardmesh_domain::state::resources::site_rates::SiteCounts;
use wardmesh_inventory::classify::Category;

use super::{LEVELS, Risk};
use crate::exposures::{Checked, Standing};

pub fn add(tally: &mut RiskTally, score: u8) {
    tally.levels.resize(LEVELS.len(), 0);
    for (count, (_, scores)) in tally.levels.iter_mut().zip(&LEVELS) {
        *count += u64::from(scores.contains(&score));
    }
    tally.score_sum += u64::from(score);
    tally.max_score = tally.max_score.max(score);
}

pub fn merge(tally: &mut RiskTally, other: &RiskTally) {
    tally.levels.resize(LEVELS.len(), 0);
    tally.levels.iter_mut().zip(&other.levels).for_each(|(count, more)| *count += more);
    tally.score_sum += other.score_sum;
    tally.max_score = tally.max_score.max(other.max_score);
}

pub fn devices(tally: &RiskTally) -> u64 {
    tally.levels.iter().sum()
}

/// The mean score, to one decimal place.
pub fn mean(tally: &RiskTally) -> f64 {
    (tally.score_sum as f64 * 10.0 / devices(tally).max(1) as f64).round() / 10.0
}

impl Risk<'_> {
    /// Whether an open exposure is known to be exploited.
    pub fn has_exploited_flaw(&self) -> bool {
        let mut all = self.assessed.exposures();
        all.any(|one| {
            one.hit.is_exploited && matches!(one.standing, Standing::Affected | Standing::Likely)
        })
    }

    /// Whether it has an open exposure; `None` if that cannot be ruled out.
    pub fn is_exposed(&self) -> Option<bool> {
        let has = |standings: &[Standing]| {
            self.assessed.exposures().any(|one| standings.contains(&one.standing))
        };
        match has(&[Standing::Affected, Standing::Likely]) {
            true => Some(true),
            false => {
                (self.checked == Checked::Fully && !has(&[Standing::Unknown])).then_some(false)
            }
        }
    }
}

pub fn add_to_site(counts: &mut SiteCounts, device: &Device, risk: &Risk<'_>) {
    counts.devices += 1;
    if device.category() == Some(Category::Medical) {
        let is_exposed = risk.is_exposed();
        counts.medical += 1;
        counts.without_model += u64::from(device.value(Field::Model).is_none());
        counts.unlisted += u64::from(device.believed().all(|one| one.source != Source::INVENTORY));
        counts.exposed += u64::from(is_exposed == Some(true));
        counts.unchecked += u64::from(is_exposed.is_none());
    }
}
