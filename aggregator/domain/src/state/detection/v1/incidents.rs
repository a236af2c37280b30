//! Signals and deviations under apply version 1: one row for each kind of signal at each site.
//!
//! Rows hold active intervals by event time, so the order of batches does not matter.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::ArchivedEvent;

use crate::correlate::{DEVICES_MAX, Incident as Shown, Spell, Subject, is_act, is_noticed};
use crate::state::State;
use crate::state::detection::findings::EventRef;
use crate::state::detection::spells::extend_spells;
use crate::state::inventory::batch_keys::{Word, Words};
use crate::state::inventory::track::Sight;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::clipped;

/// What was noticed of one kind at one site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incident {
    /// Whose site it is.
    pub tenant: TenantId,
    /// What sensors call it: `host-scan`.
    pub name: String,
    /// Where it was noticed.
    pub site: SiteId,
    /// The earliest event (event time).
    pub first_seen: Timestamp,
    /// The latest one.
    pub last_seen: Timestamp,
    /// How often it was noticed, what two sensors noticed counted once.
    pub count: u64,
    /// When it went on lately, in order of time, at most eight.
    pub spells: Vec<Spell>,
    /// Who did it, the latest [`DEVICES_MAX`] in the order in which they were noticed.
    pub devices: Vec<DeviceId>,
    /// The earliest event.
    pub evidence: EventRef,
    /// What the latest of it was, where the state noticed it itself, and when.
    pub latest: (Timestamp, String),
}

record!(Incident {
    tenant,
    name,
    site,
    first_seen,
    last_seen,
    count,
    spells,
    devices,
    evidence,
    latest
});

impl Removable for Incident {}

impl Entity for Incident {
    type Key = (TenantId, String, SiteId);
    const KIND: u8 = 10;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.name.clone(), self.site.clone())
    }
}

impl Incident {
    fn see(&mut self, device: DeviceId, sight: &Sight<'_>) {
        self.count = self.count.saturating_add(u64::from(!sight.merged));
        self.involve(device, sight.at, sight.evidence);
        if !sight.suspect {
            extend_spells(&mut self.spells, sight.at, sight.evidence);
        }
    }

    /// Takes in what the state itself noticed of a device.
    pub(in crate::state) fn note(
        &mut self,
        device: DeviceId,
        (at, what): (Timestamp, &str),
        evidence: EventRef,
    ) {
        self.count = self.count.saturating_add(1);
        if (self.latest.0, self.latest.1.as_str()) < (at, what) {
            self.latest = (at, clipped(what).to_owned());
        }
        self.involve(device, at, evidence);
        extend_spells(&mut self.spells, at, evidence);
    }

    fn involve(&mut self, device: DeviceId, at: Timestamp, evidence: EventRef) {
        if at < self.first_seen {
            (self.first_seen, self.evidence) = (at, evidence);
        }
        self.last_seen = self.last_seen.max(at);
        if !self.devices.contains(&device) {
            // The latest are those that nobody has dealt with.
            let more = (self.devices.len() + 1).saturating_sub(DEVICES_MAX);
            self.devices.drain(..more);
            self.devices.push(device);
        }
    }

    fn shown(&self) -> Shown<'_> {
        Shown {
            name: &self.name,
            site: &self.site,
            first_seen: self.first_seen,
            last_seen: self.last_seen,
            count: self.count,
            spells: &self.spells,
            devices: &self.devices,
            evidence: self.evidence,
            latest: &self.latest.1,
        }
    }
}

impl State {
    /// Takes in what a sensor noticed of a device.
    pub(in crate::state) fn notice(
        &mut self,
        tenant: &TenantId,
        words: &Words<'_>,
        event: &ArchivedEvent,
        device: DeviceId,
        sight: &Sight<'_>,
    ) {
        let name = words.values(event, Word::Signal).next().filter(|name| is_noticed(name));
        // What else a sensor may say stays an event: rows are bounded by kinds and sites.
        let Some(name) = name else { return };
        let incident = self.incident(tenant, name, sight.site, (sight.at, sight.evidence));
        incident.into_iter().for_each(|incident| incident.see(device, sight));
    }

    /// What was noticed of a kind at a site; a new row where it is the first time.
    pub(in crate::state::detection) fn incident(
        &mut self,
        tenant: &TenantId,
        name: &str,
        site: &SiteId,
        (at, evidence): (Timestamp, EventRef),
    ) -> Option<&mut Incident> {
        let key = (tenant.clone(), name.to_owned(), site.clone());
        self.tables.incidents.entry(&key, |(tenant, name, site)| Incident {
            tenant: tenant.clone(),
            name: name.clone(),
            site: site.clone(),
            first_seen: at,
            last_seen: at,
            count: 0,
            spells: Vec::new(),
            devices: Vec::new(),
            evidence,
            latest: Default::default(),
        })
    }

    /// An act, site by site.
    fn spread(&self, tenant: &TenantId, name: &str) -> Subject<'_> {
        let at = |site: &SiteId| (tenant.clone(), name.to_owned(), site.clone());
        let rows = self.sites(tenant).filter_map(|site| self.tables.incidents.get(&at(&site.id)));
        let spread = self.spread_of(tenant, rows.map(Incident::shown));
        Subject::Spread(spread)
    }

    /// What this command changed, once for each site and once for each name.
    pub(in crate::state::detection) fn noticed(&self) -> Vec<(TenantId, Subject<'_>)> {
        let mut names: Vec<_> = self
            .tables
            .incidents
            .changed()
            .filter(|row| is_act(&row.name))
            .map(|row| (row.tenant.clone(), row.name.as_str()))
            .collect();
        names.sort_unstable();
        names.dedup();
        let sites = self.tables.incidents.changed();
        let sites = sites.map(|row| (row.tenant.clone(), Subject::Incident(row.shown())));
        let spreads = names.into_iter().map(|(tenant, name)| {
            let subject = self.spread(&tenant, name);
            (tenant, subject)
        });
        sites.collect::<Vec<_>>().into_iter().chain(spreads).collect()
    }
}
