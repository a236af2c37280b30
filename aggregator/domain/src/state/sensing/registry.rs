//! Commands that define sites, enrol and revoke sensors, open epochs and skip batches.

use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::wire::Lane;

use crate::correlate::Outage;
use crate::state::receipt::{BatchReceipt, OpenedEpoch, Receipt};
use crate::state::sensing::dedup::{Epochs, OpenEpoch, SkipPosition, recall, remember};
use crate::state::sensing::sensors::Sensor;
use crate::state::sensing::sites::Site;
use crate::state::storage::text::clipped;
use crate::state::{Entry, State};

/// Maximum number of sites across all tenants. The largest hospital groups have a few hundred.
pub(in crate::state) const SITES_MAX: usize = 4_096;

/// Maximum number of sensors across all tenants.
pub(in crate::state) const SENSORS_MAX: usize = 16_384;

fn refused(words: String) -> Receipt {
    Receipt::Refused(words)
}

/// The command that advances a watermark over a batch that can never be applied (`Action::Skip`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skip {
    /// The sensor that sent the batch.
    pub sensor: SensorId,
    /// The batch's epoch.
    pub epoch: u64,
    /// The batch's lane.
    pub lane: Lane,
    /// The batch's sequence number.
    pub seq: u64,
    /// The chain hash in the batch's header, which the next frame continues.
    pub chain: u64,
    /// The number of events lost with the batch.
    pub events: u32,
    /// The reason why the node rejected the batch, from `Reason::as_str`.
    pub reason: String,
}

/// The command that creates a site or changes its display name (`Action::DefineSite`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DefineSite {
    /// The owning tenant.
    pub tenant: TenantId,
    /// The site's id, as used in URLs.
    pub site: SiteId,
    /// The site's display name.
    pub title: String,
}

/// The command that enrols a sensor at a site, or renames an enrolled one (`Action::Enrol`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Enrol {
    /// The UUID in the sensor's certificate.
    pub sensor: SensorId,
    /// The tenant in the sensor's certificate.
    pub tenant: TenantId,
    /// The site at which the sensor is installed.
    pub site: SiteId,
    /// The sensor's display name.
    pub name: String,
}

impl Enrol {
    /// The refusal for a site that does not exist or is outside the caller's scope.
    #[must_use]
    pub fn without_site(&self) -> Receipt {
        let Self { tenant, site, sensor, .. } = self;
        let first = format!("define it first, then enrol sensor {sensor}");
        refused(format!("tenant {tenant} has no site {site}: {first}"))
    }
}

impl State {
    pub(in crate::state) fn define_site(&mut self, define: &DefineSite) -> Receipt {
        let key = (define.tenant.clone(), define.site.clone());
        let title = clipped(&define.title);
        if let Some(site) = self.tables.sites.get(&key) {
            if site.title != title
                && let Some(site) = self.tables.sites.get_mut(&key)
            {
                site.title = title.to_owned();
            }
            return Receipt::Accepted;
        }
        if self.tables.sites.len() >= SITES_MAX {
            return refused(format!("cannot create the site: the limit of {SITES_MAX} is reached"));
        }
        self.tables.sites.insert(Site {
            tenant: define.tenant.clone(),
            id: define.site.clone(),
            title: title.to_owned(),
            defined_at: self.core.at,
            sensors: 0,
            devices: 0,
            events: 0,
            merged: 0,
            first_received: None,
            last_event: None,
            last_received: None,
        });
        Receipt::Accepted
    }

    pub(in crate::state) fn enrol(&mut self, enrol: &Enrol) -> Receipt {
        let sensor = enrol.sensor;
        let site_key = (enrol.tenant.clone(), enrol.site.clone());
        if self.tables.sites.get(&site_key).is_none() {
            return enrol.without_site();
        }
        if let Some(refusal) = self.refuse_retired(&enrol.tenant, &enrol.site) {
            return refusal;
        }
        if self.tables.sensors.get(&sensor).is_some() {
            return self.enrol_again(enrol);
        }
        if self.tables.sensors.len() >= SENSORS_MAX {
            return refused(format!(
                "cannot enrol the sensor: the limit of {SENSORS_MAX} is reached"
            ));
        }
        self.tables.sensors.insert(self.enrolled(enrol));
        if let Some(site) = self.tables.sites.get_mut(&site_key) {
            site.sensors = site.sensors.saturating_add(1);
        }
        Receipt::Accepted
    }

    fn enrolled(&self, enrol: &Enrol) -> Sensor {
        Sensor {
            id: enrol.sensor,
            tenant: enrol.tenant.clone(),
            site: enrol.site.clone(),
            name: clipped(&enrol.name).to_owned(),
            enrolled_at: self.core.at,
            revoked_at: None,
            version: String::new(),
            interfaces: Vec::new(),
            epochs: Epochs::default(),
            first_event: None,
            last_event: None,
            last_received: None,
            batches: 0,
            events: 0,
            duplicates: 0,
            merged: 0,
            unattributed: 0,
            rejected: Default::default(),
            lost_events: 0,
            health: Default::default(),
            coverage: Default::default(),
            clock_offset: 0,
            time_suspects: 0,
            forked: None,
            cloned: None,
            clock_off_since: None,
            clock_fault: None,
            last_frames: None,
            silent: None,
            blind: None,
            certification: None,
            quarantined_at: None,
            overdue: None,
            contested: None,
        }
    }

    fn enrol_again(&mut self, enrol: &Enrol) -> Receipt {
        let Some(sensor) = self.tables.sensors.get_mut(&enrol.sensor) else { return Receipt::Done };
        let id = enrol.sensor;
        if sensor.revoked_at.is_some() {
            return refused(format!("sensor {id} was revoked: enrol a new one in its place"));
        }
        if sensor.tenant != enrol.tenant {
            return refused(format!(
                "sensor {id} is enrolled with another tenant: revoke it there"
            ));
        }
        if sensor.site != enrol.site {
            return refused(format!(
                "sensor {id} is enrolled at site {}: what it saw stays there, so revoke it and \
                 enrol a new one at {}",
                sensor.site, enrol.site
            ));
        }
        sensor.name = clipped(&enrol.name).to_owned();
        Receipt::Accepted
    }

    pub(in crate::state) fn revoke(&mut self, entry: &mut Entry, id: SensorId) -> Receipt {
        let at = self.core.at;
        self.end_draining(id);
        let Some(sensor) = self.tables.sensors.get_mut(&id) else {
            return refused(format!("sensor {id} is not enrolled"));
        };
        sensor.revoked_at.get_or_insert(at);
        // A revoked sensor is not expected to report, so its `silent` and `blind` outages end.
        sensor.silent = Outage::follow(sensor.silent, at, false);
        sensor.blind = Outage::follow(sensor.blind, at, false);
        let (tenant, site) = (sensor.tenant.clone(), sensor.site.clone());
        self.judge_site(entry, &tenant, &site);
        Receipt::Accepted
    }

    pub(in crate::state) fn open_epoch(&mut self, open: &OpenEpoch) -> Receipt {
        let (id, at) = (open.sensor, self.core.at);
        let is_draining = self.drains_until(id).is_some();
        let Some(sensor) = self.tables.sensors.get_mut(&id) else {
            return refused(format!("sensor {id} is not enrolled: enrol it first"));
        };
        if sensor.revoked_at.is_some() && !is_draining {
            return refused(format!("sensor {id} was revoked"));
        }
        if sensor.tenant != open.tenant {
            return refused(format!("sensor {id} was enrolled by another tenant"));
        }
        recall(&self.tables.past, sensor, open);
        let (older, past) = sensor.epochs.open(open);
        remember(&mut self.tables.past, sensor, &past);
        if let Some(older) = older {
            sensor.note_fork((older.epoch, older.tail), at, None);
        }
        let before = std::mem::replace(&mut sensor.version, clipped(&open.version).to_owned());
        let (site, watermarks) = (sensor.site.clone(), sensor.epochs.watermarks());
        self.note_sensor_version((&open.tenant, &site), &before, &open.version);
        Receipt::EpochOpened(OpenedEpoch { site, watermarks })
    }

    pub(in crate::state) fn skip(&mut self, skip: &Skip) -> Receipt {
        let id = skip.sensor;
        let Some(sensor) = self.tables.sensors.get_mut(&id) else {
            return refused(format!("sensor {id} is not enrolled"));
        };
        match sensor.epochs.skip_position(skip.epoch, skip.lane, skip.seq) {
            SkipPosition::Closed => {
                refused(format!("the start {:016x} of sensor {id} is not open", skip.epoch))
            }
            // If the sensor no longer has the expected batch, it resequences its later batches.
            SkipPosition::Missing(expected) => {
                Receipt::Ingested(vec![BatchReceipt::Gap { expected }])
            }
            // Accept the skip, because the node then sends the sensor a rejection, as for the
            // epoch's other batches. Otherwise the lane would wait for this batch forever.
            SkipPosition::Refused => {
                sensor.reject(&skip.reason);
                Receipt::Accepted
            }
            SkipPosition::Passed => Receipt::Accepted,
            SkipPosition::Next => {
                sensor.epochs.advance_skipped(skip.epoch, skip.lane, skip.seq, skip.chain);
                sensor.lost_events = sensor.lost_events.saturating_add(u64::from(skip.events));
                sensor.reject(&skip.reason);
                Receipt::Accepted
            }
        }
    }
}
