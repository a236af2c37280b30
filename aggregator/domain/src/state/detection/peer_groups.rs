//! Peer groups: devices of one vendor, model and firmware at all sites, whose behaviour is compared.
//!
//! Each sweep of `deviations` counts them afresh, and they are evaluated at its end.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use crate::correlate::{Conduct, Kin, Subject};
use crate::state::inventory::devices::{Device, SITES_MAX};
use crate::state::inventory::evidence::Field;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
use crate::state::{Entry, State};

/// Kinds that are counted; those beyond are compared with nobody.
pub const KINDS_MAX: usize = 16_384;

/// The services that are compared within one peer group, before and from apply version 3.
const SERVICES_MAX_V2: usize = 64;
pub(super) const SERVICES_MAX: usize = 1_024;

/// Counts the services beyond the limit.
const SKIPPED: &str = "further services that were not compared";

/// Devices that are named for one way to behave: more of them are nothing unusual.
const NAMED_MAX: usize = 4;

record!(Conduct { what, count, devices });

/// A maker's model in one firmware.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kind {
    /// Whose devices they are.
    pub tenant: TenantId,
    /// The maker.
    pub vendor: String,
    /// The model.
    pub model: String,
    /// The firmware as most say it; empty where nobody does.
    pub firmware: String,
    /// Devices in this round.
    pub devices: u32,
    /// Where they are, at most [`SITES_MAX`].
    pub sites: Vec<SiteId>,
    /// What they do, and how many of them.
    pub conducts: Vec<Conduct>,
    /// Bytes of all of them on the busier of the last two days of each.
    pub daily: u64,
    /// The most of one, and which.
    pub busiest: (u64, DeviceId),
}

record!(Kind { tenant, vendor, model, firmware, devices, sites, conducts, daily, busiest });

impl Entity for Kind {
    type Key = (TenantId, Vec<String>);
    const KIND: u8 = 15;

    fn key(&self) -> Self::Key {
        let words = [&self.vendor, &self.model, &self.firmware];
        (self.tenant.clone(), words.map(String::clone).to_vec())
    }
}

impl Kind {
    fn new((tenant, words): (TenantId, Vec<String>)) -> Self {
        let mut words = words.into_iter();
        let mut next = || words.next().unwrap_or_default();
        Self {
            tenant,
            vendor: next(),
            model: next(),
            firmware: next(),
            devices: 0,
            sites: Vec::new(),
            conducts: Vec::new(),
            daily: 0,
            busiest: Default::default(),
        }
    }

    fn count(&mut self, device: &Device, limit: usize) {
        self.devices = self.devices.saturating_add(1);
        for presence in &device.sites {
            if self.sites.len() < SITES_MAX && !self.sites.contains(&presence.site) {
                self.sites.push(presence.site.clone());
                self.sites.sort_unstable();
            }
        }
        let (latest, before) = device.daily;
        // The latest day is not over.
        let daily = latest.max(before);
        self.daily = self.daily.saturating_add(daily);
        self.busiest = self.busiest.max((daily, device.id));
        let mut conducts: Vec<_> = device
            .services
            .iter()
            .filter(|service| limit == SERVICES_MAX_V2 || !device.is_administered_by(service))
            .filter_map(|service| service.conduct())
            .collect();
        conducts.sort_unstable();
        conducts.dedup();
        conducts.into_iter().for_each(|what| self.count_conduct(what, device.id, limit));
    }

    fn count_conduct(&mut self, what: String, device: DeviceId, limit: usize) {
        let place = self.conducts.binary_search_by(|known| known.what.cmp(&what));
        let place = match place {
            Ok(place) => place,
            Err(_) if self.conducts.len() >= limit && limit == SERVICES_MAX_V2 => return,
            Err(_) if self.conducts.len() >= limit && what != SKIPPED => {
                return self.count_conduct(SKIPPED.to_owned(), device, limit);
            }
            Err(place) => {
                self.conducts.insert(place, Conduct { what, count: 0, devices: Vec::new() });
                place
            }
        };
        let Some(conduct) = self.conducts.get_mut(place) else { return };
        conduct.count = conduct.count.saturating_add(1);
        if conduct.devices.len() < NAMED_MAX {
            conduct.devices.push(device);
        }
    }
}

impl State {
    /// Counts a device among its kind.
    pub(super) fn compare(&mut self, slot: Slot) {
        let Some(device) = self.tables.devices.at(slot) else { return };
        if !self.is_v1() && device.answers().is_none() {
            return;
        }
        let named = device.value(Field::Vendor).zip(device.value(Field::Model));
        let Some((vendor, model)) =
            named.filter(|_| self.whole_of(device.id) == device.id && !device.is_external())
        else {
            return;
        };
        let firmware = device.value(Field::Software).unwrap_or_default();
        let key = (device.tenant.clone(), [vendor, model, firmware].map(str::to_owned).to_vec());
        let limit = if self.is_v3_or_later() { SERVICES_MAX } else { SERVICES_MAX_V2 };
        if let Some(kind) = self.tables.kinds.get_mut(&key) {
            return kind.count(device, limit);
        }
        if self.tables.kinds.len() >= KINDS_MAX {
            return;
        }
        let mut kind = Kind::new(key);
        kind.count(device, limit);
        let news = (device.tenant.clone(), device.id, device.first_site.clone(), device.first_seen);
        let is_renamed = device.answers().is_some_and(|answers| answers.is_renamed);
        let is_first = !is_renamed && !self.is_known(&kind);
        let what = format!("{} {}", kind.vendor, kind.model);
        self.tables.kinds.insert(kind);
        if is_first {
            self.tell_model(news, &what);
        }
    }

    /// Whether there is a kind of the same maker and model, in whatever firmware.
    fn is_known(&self, kind: &Kind) -> bool {
        use std::ops::Bound::{Included, Unbounded};
        let (tenant, words) = kind.key();
        let before = (tenant, words.into_iter().take(2).collect());
        let mut after = self.tables.kinds.range((Included(before), Unbounded));
        after.next().is_some_and(|next| {
            (&next.tenant, &next.vendor, &next.model) == (&kind.tenant, &kind.vendor, &kind.model)
        })
    }

    fn tell_model(
        &mut self,
        (tenant, device, site, at): (TenantId, DeviceId, SiteId, Timestamp),
        what: &str,
    ) {
        let known = self.device(&tenant, device).map(super::deviations::first_event);
        if !self.has_learned(&tenant, &site, at) {
            return;
        }
        let evidence = known.unwrap_or_default();
        self.note_deviation(&tenant, RuleName::NewModel, &site, device, (at, what), evidence);
    }

    /// Judges all kinds at the end of a round, and begins to count anew.
    pub(super) fn judge_kinds(&mut self, entry: &mut Entry) {
        let mut verdicts = Vec::new();
        let mut counted = Vec::new();
        for kind in self.tables.kinds.in_row_order() {
            let kin = Kin {
                vendor: &kind.vendor,
                model: &kind.model,
                firmware: &kind.firmware,
                devices: kind.devices,
                sites: &kind.sites,
                conducts: &kind.conducts,
                daily: kind.daily,
                busiest: kind.busiest,
                at: entry.at,
            };
            // A group that has shrunk is no evidence that its outlier has stopped.
            if self.is_v1() || kin.is_comparable() {
                verdicts.extend(self.judged(&kind.tenant, &Subject::Kin(kin)));
            }
            counted.push(kind.key());
        }
        for key in counted {
            let Some(kind) = self.tables.kinds.get_mut(&key) else { continue };
            *kind = Kind::new(key);
        }
        self.raise_all(entry, verdicts);
    }
}
