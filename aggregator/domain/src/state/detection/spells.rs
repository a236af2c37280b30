//! The active intervals of a signal, and its spread over sites. Every apply version uses them.

use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use super::findings::EventRef;
use crate::correlate::{CAMPAIGN_SITES_MIN, Incident as Shown, Spell, Spread};
use crate::state::State;
use crate::state::storage::record::record;

/// Silence that ends a spell: sensors say again once an hour that something goes on.
const GAP: Duration = Duration::from_mins(90);

/// Spells that are kept; the oldest makes room.
const SPELLS_MAX: usize = 8;

record!(Spell { from, to, evidence });

/// Sorts spells and joins those without a gap between them.
pub(super) fn join_spells(spells: &mut Vec<Spell>) {
    spells.sort_by_key(|spell| spell.from);
    spells.dedup_by(|later, earlier| {
        let one = later.from.since(earlier.to) <= GAP;
        if one {
            earlier.to = earlier.to.max(later.to);
        }
        one
    });
}

/// Extends the spells by one sight.
pub(super) fn extend_spells(spells: &mut Vec<Spell>, at: Timestamp, evidence: EventRef) {
    spells.push(Spell { from: at, to: at, evidence });
    join_spells(spells);
    spells.drain(..spells.len().saturating_sub(SPELLS_MAX));
}

impl State {
    /// The sites that a signal hit, spared or could not have been seen at.
    pub(super) fn spread_of<'a>(
        &'a self,
        tenant: &TenantId,
        hit: impl Iterator<Item = Shown<'a>>,
    ) -> Spread<'a> {
        let hit: Vec<_> = hit.collect();
        let mut spread = Spread { hit, spared: Vec::new(), unseen: Vec::new() };
        if spread.hit.len() < CAMPAIGN_SITES_MIN {
            return spread;
        }
        let seen = self.seen_sites(tenant);
        for site in self.sites(tenant).map(|site| &site.id) {
            match seen.contains(site) {
                _ if spread.hit.iter().any(|at| at.site == site) => {}
                true => spread.spared.push(site),
                false if self.is_site_retired(tenant, site) => {}
                false => spread.unseen.push(site),
            }
        }
        spread
    }
}
