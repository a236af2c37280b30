//! EPSS scores: the probability that a vulnerability is exploited within a month.
//!
//! The list has 300,000 entries, so each CVE year is one row and one command.

use wardmesh_common::id::TenantId;

use super::advisories::ID_BYTES_MAX;
use crate::advisory::Scored;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// Vulnerabilities of one year: there were 40,000 in 2024.
pub(crate) const SCORES_MAX: usize = 262_144;

/// Years of all tenants.
const YEARS_MAX: usize = 4_096;

/// The scores of one year's vulnerabilities.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scores {
    /// The year in their CVE ids.
    pub year: u16,
    /// The list's version: its day.
    pub version: String,
    /// The number behind the year, and the probability in parts per million, in order.
    pub scores: Vec<(u32, u32)>,
}

record!(Scores { year, version, scores });

impl Scores {
    /// The rows of a list.
    #[must_use]
    pub fn of(read: Scored) -> Vec<Self> {
        let version = read.version;
        let year = |(year, scores)| Self { year, version: version.clone(), scores };
        read.years.into_iter().map(year).collect()
    }

    fn told(&self) -> String {
        format!("EPSS {}: {} of {}", self.version, self.scores.len(), self.year)
    }
}

/// The scores of one year as a tenant imported them last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScoredYear {
    /// Who imported them.
    pub tenant: TenantId,
    /// What they are.
    pub scores: Scores,
}

record!(ScoredYear { tenant, scores });

impl Entity for ScoredYear {
    type Key = (TenantId, u16);
    const KIND: u8 = 14;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.scores.year)
    }
}

impl ScoredYear {
    /// The probability of a vulnerability in parts per million.
    pub(in crate::state) fn of(&self, number: u32) -> Option<u32> {
        let scores = &self.scores.scores;
        let at = scores.binary_search_by_key(&number, |(number, _)| *number).ok()?;
        scores.get(at).map(|(_, likelihood)| *likelihood)
    }
}

pub(in crate::state) const SCORE: Handler<Scores> = Handler {
    apply: |state, call, scores| state.score(call.actor.tenant, scores),
    audit: Some(|scores| ("import", "epss".to_owned(), scores.told())),
    scope: |_| Scope::Tenant,
};

impl State {
    pub(in crate::state) fn score(&mut self, tenant: &TenantId, scores: &Scores) -> Receipt {
        let is_sound = scores.scores.is_sorted_by_key(|(number, _)| *number)
            && scores.scores.len() <= SCORES_MAX
            && scores.version.len() <= ID_BYTES_MAX;
        if !is_sound || self.tables.scored.len() >= YEARS_MAX {
            let why =
                format!("EPSS scores must be sorted, with at most {SCORES_MAX} CVEs per year");
            return Receipt::Refused(why);
        }
        let row = ScoredYear { tenant: tenant.clone(), scores: scores.clone() };
        if self.tables.scored.get(&row.key()) != Some(&row) {
            self.tables.scored.insert(row);
        }
        Receipt::Accepted
    }
}
