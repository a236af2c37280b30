//! Sums up risk scores for the trend.

use wardmesh_domain::state::risk_history::RiskTally;

use super::LEVELS;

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
