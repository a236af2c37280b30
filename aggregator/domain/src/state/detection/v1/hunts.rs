//! Hunts that were started under apply version 1. `detection::hunts` has the later ones.
//!
//! A node searches its archive, which has the events of all sites, and reports the hits in parts.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::indicator::Indicator;
use wardmesh_common::time::Timestamp;

use crate::correlate::{Incident, Sighted, Spell, Subject, Verdict};
use crate::state::actor::{Actor, Handler, Scope};
use crate::state::detection::findings::{Cause, EventRef};
use crate::state::detection::indicator_hits::{IndicatorHit, Match};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{Record, record};
use crate::state::storage::table::Entity;
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};
use crate::state::{Entry, State};

/// Hunts of all tenants, ended ones included.
pub const HUNTS_MAX: usize = 16_384;

/// Indicators of one hunt.
pub const INDICATORS_MAX: usize = 1_024;

/// Hits of one hunt: an indicator at a site is one.
pub(crate) const HITS_MAX: usize = 4_096;

/// Devices that are named for one hit.
pub const DEVICES_MAX: usize = 32;

impl Record for Indicator {
    fn write(&self, out: &mut Vec<u8>) {
        self.to_string().write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        String::read(from)?.parse().ok()
    }
}

/// What is looked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quarry {
    /// Any of these.
    pub indicators: Vec<Indicator>,
    /// In events that were observed since.
    pub since: Option<Timestamp>,
}

record!(Quarry { indicators, since });

/// Where one indicator was met.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    /// The indicator.
    pub indicator: Indicator,
    /// The facility.
    pub site: SiteId,
    /// Events that have to do with it.
    pub count: u64,
    /// The earliest one, by the sensor's clock.
    pub first_seen: Timestamp,
    /// The latest one.
    pub last_seen: Timestamp,
    /// The devices that they are about, at most [`DEVICES_MAX`].
    pub devices: Vec<DeviceId>,
    /// The first of them in the log.
    pub evidence: EventRef,
}

record!(Hit { indicator, site, count, first_seen, last_seen, devices, evidence });

impl Hit {
    pub(in crate::state::detection) fn spell(&self) -> Spell {
        Spell { from: self.first_seen, to: self.last_seen, evidence: self.evidence }
    }

    fn shown<'a>(&'a self, name: &'a str, spells: &'a [Spell]) -> Incident<'a> {
        Incident {
            name,
            site: &self.site,
            first_seen: self.first_seen,
            last_seen: self.last_seen,
            count: self.count,
            spells,
            devices: &self.devices,
            evidence: self.evidence,
            latest: "",
        }
    }
}

/// How far a hunt has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The hunt's number.
    pub hunt: u64,
    /// Events that were looked at.
    pub events: u64,
    /// All that was found so far.
    pub hits: Vec<Hit>,
    /// Everything was looked at.
    pub done: bool,
}

record!(Progress { hunt, events, hits, done });

/// A hunt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hunt {
    /// In whose events.
    pub tenant: TenantId,
    /// What is looked for.
    pub quarry: Quarry,
    /// Why.
    pub reason: String,
    /// Who asked for it.
    pub by: String,
    /// The leader's time when it was asked for.
    pub at: Timestamp,
    /// The leader's time of the latest word from it.
    pub told_at: Timestamp,
    /// How far it is, and what it found; its number is the log index of the decision.
    pub progress: Progress,
}

record!(Hunt { tenant, quarry, reason, by, at, told_at, progress });

impl Entity for Hunt {
    type Key = (TenantId, u64);
    const KIND: u8 = 19;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.progress.hunt)
    }
}

impl Quarry {
    fn told(&self) -> String {
        self.indicators.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    }
}

pub(in crate::state) const START: Handler<Quarry> = Handler {
    apply: |state, call, quarry| state.hunt(call.entry, &call.actor, quarry),
    audit: Some(|quarry| ("hunt", String::new(), quarry.told())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REPORT: Handler<Progress> = Handler {
    apply: |state, call, progress| state.report_hunt(call.entry, call.actor.tenant, progress),
    audit: None,
    scope: |_| Scope::Tenant,
};

impl State {
    pub(in crate::state) fn hunt(
        &mut self,
        entry: &Entry,
        actor: &Actor<'_>,
        quarry: &Quarry,
    ) -> Receipt {
        let count = quarry.indicators.len();
        if !(1..=INDICATORS_MAX).contains(&count) {
            return Receipt::Refused(format!("a hunt needs 1 to {INDICATORS_MAX} indicators"));
        }
        let own = self.hunts(actor.tenant).count();
        let (hunt, events, hits, done) = (entry.index, 0, Vec::new(), false);
        let hunt = Hunt {
            tenant: actor.tenant.clone(),
            quarry: quarry.clone(),
            reason: clipped_to(actor.reason, REASON_LENGTH_MAX).to_owned(),
            by: clipped(actor.by).to_owned(),
            at: entry.at,
            told_at: entry.at,
            progress: Progress { hunt, events, hits, done },
        };
        let is_own = |known: &Hunt| known.tenant == *actor.tenant;
        let is_over = |known: &Hunt| known.progress.done;
        match self.tables.hunts.admit_own(hunt, (own, HUNTS_MAX), (is_own, is_over)) {
            true => Receipt::Accepted,
            false => Receipt::Refused(
                "the limit of running hunts is reached: wait for one to finish".to_owned(),
            ),
        }
    }

    /// Takes in what a hunt found, and raises a finding for each indicator that was met.
    pub(in crate::state) fn report_hunt(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        progress: &Progress,
    ) -> Receipt {
        let at = self.core.at;
        let Some(hunt) = self.tables.hunts.get_mut(&(tenant.clone(), progress.hunt)) else {
            return Receipt::NotFound;
        };
        if hunt.progress.done || progress.hits.len() > HITS_MAX {
            return Receipt::Refused("the hunt has ended, or found too much".to_owned());
        }
        (hunt.progress, hunt.told_at) = (progress.clone(), at);
        if !self.is_v1() {
            let matches =
                progress.hits.iter().map(|hit| Match::of(&IndicatorHit::of_v1(hit), false));
            self.raise_indicators(entry, tenant, None, matches.collect());
            return Receipt::Accepted;
        }
        let mut hits: Vec<_> = progress.hits.iter().collect();
        hits.sort_by(|one, other| {
            (&one.indicator, &one.site).cmp(&(&other.indicator, &other.site))
        });
        for of_one in hits.chunk_by(|one, other| one.indicator == other.indicator) {
            let Some(first) = of_one.first() else { continue };
            let subject = Subject::Sighted(Sighted {
                kind: first.indicator.kind().as_str(),
                value: &first.indicator.to_string(),
                sites: of_one.iter().map(|hit| hit.site.clone()).collect(),
                devices: of_one.iter().flat_map(|hit| hit.devices.iter().copied()).collect(),
                count: of_one.iter().map(|hit| hit.count).sum(),
                first_seen: of_one.iter().map(|hit| hit.first_seen).min().unwrap_or_default(),
                last_seen: of_one.iter().map(|hit| hit.last_seen).max().unwrap_or_default(),
                evidence: of_one.iter().map(|hit| hit.evidence).collect(),
            });
            let mut verdicts = self.judged(tenant, &subject);
            if progress.done {
                verdicts.extend(self.judge_spread(tenant, of_one));
            }
            self.raise_all(entry, verdicts);
        }
        Receipt::Accepted
    }

    /// Whether an indicator went from site to site.
    fn judge_spread(&self, tenant: &TenantId, hits: &[&Hit]) -> Vec<(Cause, Verdict)> {
        let Some(name) = hits.first().map(|hit| hit.indicator.to_string()) else {
            return Vec::new();
        };
        let spells: Vec<_> = hits.iter().map(|hit| [hit.spell()]).collect();
        let hit = hits.iter().zip(&spells).map(|(hit, spells)| hit.shown(&name, spells));
        let subject = Subject::Spread(self.spread_of(tenant, hit));
        self.judged(tenant, &subject)
    }

    /// A tenant's hunts in the order in which they were asked for.
    pub fn hunts(&self, tenant: &TenantId) -> impl DoubleEndedIterator<Item = &Hunt> {
        use std::ops::Bound::Included;
        let key = |number| Included((tenant.clone(), number));
        self.tables.hunts.range((key(0), key(u64::MAX)))
    }
}
