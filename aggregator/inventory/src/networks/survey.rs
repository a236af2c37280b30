//! Looks for the homes of networks in each day whose traffic has changed.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::Deref;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::homes::{Basis, Home, Learned};
use wardmesh_domain::state::{Feature, State, Stored};
use wardmesh_store::rollups::Rollups;

use super::homes::{Inference, unwatched_networks};
use super::twins::Day;

/// The author of learned homes in the audit log.
const AUTHOR: &str = "wardmesh";

/// Homes or divisions in one command. All copies of its networks are folded while it is applied.
const CHANGES_MAX: usize = 256;

/// `Survey::default` begins with all stored days.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// Earlier leaders have read all but the days that changed last.
    is_live: bool,
    /// The log index up to which changes were noticed.
    cursor: u64,
    /// The days to read, the longest waiting first.
    due: VecDeque<(TenantId, Timestamp)>,
    /// The days from before a tenant's first home, in which its newest homes may show copies.
    past: Vec<(TenantId, Timestamp)>,
    /// Every other round reads one of them, so that neither they nor new traffic wait for long.
    is_turn_of_past: bool,
    /// Each tenant's latest day, and its networks at sites without sensors when that was read.
    latest: BTreeMap<TenantId, (Timestamp, Vec<(IpNet, SiteId)>)>,
}

impl Survey {
    /// For a leader, which catches up on the two days that changed last.
    #[must_use]
    pub fn live() -> Self {
        Self { is_live: true, ..Self::default() }
    }

    /// Reads one day that is due, and returns what it adds to the stored homes. Blocks.
    ///
    /// # Errors
    /// The rollups cannot be read.
    pub fn round<S: Deref<Target = State>>(
        &mut self,
        rollups: &Rollups,
        state: impl Fn() -> S,
    ) -> io::Result<Vec<Action>> {
        self.notice(rollups, &state());
        self.is_turn_of_past = !self.is_turn_of_past || self.due.is_empty();
        let past = self.past.pop_if(|_| self.is_turn_of_past);
        let Some((tenant, start)) = past.or_else(|| self.due.pop_front()) else {
            return Ok(Vec::new());
        };
        let (sites, key) = {
            let state = state();
            (Vec::from_iter(state.sites(&tenant).map(|site| site.id.clone())), state.hash_key())
        };
        let mut day = Day::default();
        rollups.evidence((&tenant, &sites), (start, key), &mut day)?;
        day.finish();
        let Learned { homes, mut withdrawn, divisions } =
            Inference { state: &state(), tenant: &tenant, sites: &sites, start, day: &day }
                .learned();
        if homes.iter().any(|home| home.basis == Basis::Connections) {
            self.review_past(rollups, &state(), &tenant);
        }
        let homes = homes.chunks(CHANGES_MAX).map(|part| Learned {
            homes: part.to_vec(),
            withdrawn: std::mem::take(&mut withdrawn),
            ..Learned::default()
        });
        let divisions = divisions
            .chunks(CHANGES_MAX)
            .map(|part| Learned { divisions: part.to_vec(), ..Learned::default() });
        let actions = Vec::from_iter(homes.chain(divisions).map(|learned| {
            let (by, intent) = (AUTHOR.to_owned(), Intent::LearnHomes(learned));
            Action::Decide(Decision { tenant: tenant.clone(), by, reason: String::new(), intent })
        }));
        // New homes may settle further networks.
        self.due.extend((!actions.is_empty()).then_some((tenant, start)));
        Ok(actions)
    }

    /// Whether a further round would read a day.
    pub fn has_backlog(&self) -> bool {
        !self.due.is_empty() || !self.past.is_empty()
    }

    fn review_past(&mut self, rollups: &Rollups, state: &State, tenant: &TenantId) {
        let homes = Home::all(state).filter(|home| home.tenant == *tenant);
        let first = homes.map(|home| home.since).min().unwrap_or(state.at());
        for (own, day) in rollups.changed_days(0).into_keys() {
            if own == *tenant && day <= first && !self.past.contains(&(own.clone(), day)) {
                self.past.push((own, day));
            }
        }
    }

    fn notice(&mut self, rollups: &Rollups, state: &State) {
        if !state.has(Feature::OneNetwork) {
            return;
        }
        let mut changed = Vec::from_iter(rollups.changed_days(self.cursor));
        changed.sort_by_key(|((_, day), index)| std::cmp::Reverse((*index, *day)));
        let is_first = std::mem::take(&mut self.is_live);
        self.cursor = changed.first().map_or(self.cursor, |(_, index)| *index);
        let mut days = Vec::from_iter(changed.into_iter().map(|(day, _)| day));
        let mut taken = BTreeMap::<_, usize>::new();
        days.retain(|(tenant, _)| {
            let count = taken.entry(tenant.clone()).or_default();
            *count += 1;
            state.may_overlap(tenant) && (!is_first || *count <= 2)
        });
        for (tenant, day) in &days {
            let latest = self.latest.entry(tenant.clone()).or_default();
            latest.0 = latest.0.max(*day);
        }
        for (tenant, (day, known)) in &mut self.latest {
            let listed = unwatched_networks(state, tenant);
            days.extend((*known != listed).then(|| (tenant.clone(), *day)));
            *known = listed;
        }
        for day in days {
            if !self.due.contains(&day) {
                self.due.push_back(day);
            }
        }
    }
}
