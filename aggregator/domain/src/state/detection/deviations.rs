//! Baseline deviations of a device: a new device, service or class.
//!
//! Each tick sweeps some devices, and all of them within `ROUND_TICKS`. A changed device is evaluated [`LATENESS`]
//! after the change, by event time, so the order of batches does not matter. A site's learning period raises nothing.

use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::net::Transport;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::alerts::Alert;
use super::findings::EventRef;
use crate::correlate::NEWS;
use crate::state::effects::Effects;
pub use crate::state::inventory::devices::LATENESS;
use crate::state::inventory::devices::{Device, ServiceSeen};
use crate::state::inventory::evidence::{Field, Lifecycle};
use crate::state::inventory::identity::Identity;
use crate::state::inventory::profile::Category;
use crate::state::storage::pages::Slot;
use crate::state::{Entry, Feature, State};

/// How long a site and a device are learned, by the agreed time, which no sensor's clock can turn: what happens once a
/// week is no news. This is the default of a setting.
pub const LEARNING: Duration = Duration::from_hours(7 * 24);

/// A device tells the same kind of news once in this time.
const REARM: Duration = Duration::from_hours(24);

/// Ticks after which all devices were looked at, ten minutes, where there are more than a tick takes.
const ROUND_TICKS: usize = 600;

/// Devices that are looked at in one tick, where there are so many: a fifth of a millisecond.
const STEP_MIN: usize = 1_000;

/// Something that is new of a device.
struct News {
    /// What it is called.
    name: RuleName,
    /// Since when (event time).
    at: Timestamp,
    /// What exactly.
    what: String,
}

impl State {
    /// Looks at the next devices.
    pub(in crate::state) fn go_round(&mut self, entry: &mut Entry, effects: &mut Effects) {
        let count = self.tables.devices.len();
        let step = (count / ROUND_TICKS).max(STEP_MIN);
        let from = self.core.round as usize;
        if from == 0 {
            self.restart_offers();
        }
        let to = from.saturating_add(step).min(count);
        if !self.is_v1() {
            self.review_addresses(from..to, effects);
        }
        for slot in (from..to).filter_map(Slot::at) {
            self.look_again(entry.at, slot, effects);
            self.ask_maker(slot, effects);
            self.recognise(entry.at, slot, effects);
            self.compare(slot);
            self.offer(slot);
        }
        self.core.round = to as u32;
        if to == count {
            self.core.round = 0;
            self.core.recheck = self.core.recheck.saturating_sub(1);
            self.judge_kinds(entry);
        }
        self.tell_firsts(entry.at);
        self.report_candidates(entry.at);
    }

    /// Tells what is new of a device that changed, once it has settled.
    fn look_again(&mut self, now: Timestamp, slot: Slot, effects: &mut Effects) {
        let Some(device) = self.tables.devices.at(slot) else { return };
        let is_stirred = device.stirred_at != Timestamp::EPOCH;
        let is_settled = is_stirred && now.since(device.stirred_at) >= LATENESS;
        let is_due = is_settled || self.core.recheck > 0 || back(device).is_some();
        if !is_due || (is_stirred && !is_settled) {
            return;
        }
        if self.awaits_answers(device, now) {
            return effects.refaceted.push((device.tenant.clone(), device.id));
        }
        let site =
            self.site(&device.tenant, self.watching_site(&device.tenant, &device.first_site));
        let period = self.learning_period(&device.tenant, &device.first_site);
        let learned = site.and_then(|site| site.first_received).map(|first| first.plus(period));
        let mut news =
            learned.map(|learned| self.deviations(device, learned, period)).unwrap_or_default();
        news.retain(|_| !self.is_incidental(device));
        let violation =
            self.violations(device).into_iter().max_by_key(|service| service.first_seen);
        news.extend(violation.map(|service| {
            let (at, what) = (service.first_seen, service.to_string());
            News { name: RuleName::PolicyViolated, at, what }
        }));
        let (tenant, id) = (device.tenant.clone(), device.id);
        let was_computer =
            device.profile().turned.as_ref().is_some_and(|turn| turn.before.is_general_purpose());
        let may_be_dock = was_computer && device.is_general_purpose();
        let whereabouts = device.sites.iter().max_by_key(|presence| presence.last_seen);
        let place = whereabouts.map(|presence| (presence.site.clone(), presence.evidence));
        let is_administered = |news: &News| {
            let mut new =
                device.services.iter().filter(|service| service.first_seen.plus(REARM) > news.at);
            news.name == RuleName::NewService
                && new.all(|service| device.is_administered_by(service))
        };
        let is_administered = self.is_v3_or_later() && news.iter().any(is_administered);
        let Some(device) = self.tables.devices.at_mut(slot) else { return };
        device.stirred_at = Timestamp::EPOCH;
        let due: Vec<_> = news.into_iter().filter(|news| device.may_tell(news)).collect();
        let Some((site, evidence)) = place else { return };
        for News { name, at, what } in due {
            let routine = match name {
                RuleName::ClassChanged if may_be_dock => {
                    Some("one computer replaced another, as on a docking station")
                }
                RuleName::NewService if is_administered => Some("a Windows host is administered"),
                _ => None,
            };
            if let Some(routine) = routine
                && let Some(mut alert) = Alert::catalogued(name, &site, at, evidence)
            {
                alert.mark_routine(routine);
                self.alert(&tenant, alert.about(id, what));
            } else {
                self.note_deviation(&tenant, name, &site, id, (at, &what), evidence);
            }
        }
    }

    /// Whether rules pass over a row: an external host, or the HL7 identity or a copy of a device that has a row of its own.
    pub(super) fn is_incidental(&self, device: &Device) -> bool {
        let is_unit_of = |whole: &Device| {
            whole.mac().is_some()
                && whole.extension().is_some_and(|extension| extension.own_unit == Some(device.id))
        };
        let whole =
            self.wholes.get(&device.id).and_then(|whole| self.device(&device.tenant, *whole));
        device.is_external()
            || whole.is_some_and(is_unit_of)
            || whole.is_some() && device.copied_from().is_some()
    }

    /// Whether a site is known for so long that something may be new there.
    pub(in crate::state) fn has_learned(
        &self,
        tenant: &TenantId,
        site: &SiteId,
        at: Timestamp,
    ) -> bool {
        let watcher = self.site(tenant, self.watching_site(tenant, site));
        let first = watcher.and_then(|site| site.first_received);
        first.is_some_and(|first| at > first.plus(self.learning_period(tenant, site)))
    }

    /// The deviations of a device whose site was learned until `learned`.
    fn deviations(&self, device: &Device, learned: Timestamp, period: Duration) -> Vec<News> {
        let known = device.known_at.plus(period).max(learned);
        let appeared = appeared(device, learned).filter(|_| self.has_lasting_identity(device));
        let new_service = match self.has(Feature::WeighedHarm) {
            true => None,
            false => spoke(device, known, period, self.is_v4_or_later()),
        };
        [appeared, changed(device, known), new_service, back(device)]
            .into_iter()
            .flatten()
            .collect()
    }

    /// Whether a new row means a new device. Randomised MAC addresses, IPv6 privacy addresses and address pools do not.
    fn has_lasting_identity(&self, device: &Device) -> bool {
        match &device.identity {
            Identity::Mac { .. } | Identity::Equipment { .. } => true,
            Identity::LocalMac { mac, .. } => {
                self.has(Feature::NewLocalMacs) && mac.is_local() && self.whole_of(device.id) == device.id
// An upgrade makes no old device new.
&& self.core.at.since(device.known_at) < LEARNING && device.is_medical_or_server()
            }
            Identity::Address { .. } if self.is_v1() || self.whole_of(device.id) != device.id => {
                false
            }
            Identity::Address { tenant, site, ip, .. } => {
                let is_pool = self.network_of(tenant, site, *ip).is_some_and(|one| one.is_pool());
                device.single || (ip.is_ipv4() && !is_pool)
            }
        }
    }
}

impl Device {
    fn is_medical_or_server(&self) -> bool {
        let serves = |one: &ServiceSeen| {
            one.serves && one.transport == Transport::Tcp && one.conduct().is_some()
        };
        match self.category() {
            Some(Category::Medical) => true,
            Some(Category::Personal) => false,
            _ => {
                self.value(Field::Class) != Some("workstation") && self.services.iter().any(serves)
            }
        }
    }

    /// Whether some news is due; it is then told. A budget: what a device tells all day is told once.
    fn may_tell(&mut self, news: &News) -> bool {
        let Some(place) = NEWS.iter().position(|name| *name == news.name) else { return false };
        let place = place as u8;
        let told = &mut self.story.get_or_insert_default().news;
        match told.iter_mut().find(|(known, _)| *known == place) {
            Some((_, told)) if news.at <= told.plus(REARM) => false,
            Some((_, told)) => {
                *told = news.at;
                true
            }
            None => {
                told.push((place, news.at));
                true
            }
        }
    }
}

/// Nobody has seen it before, and nobody expects it.
fn appeared(device: &Device, learned: Timestamp) -> Option<News> {
    let is_expected = device.evidence.iter().any(|known| known.source.is_given());
    let is_new = !is_expected && device.first_seen.min(device.known_at) > learned;
    let what = device.identity.to_string();
    is_new.then_some(News { name: RuleName::NewDevice, at: device.first_seen, what })
}

/// It says that it is something else than it was for a week.
fn changed(device: &Device, known: Timestamp) -> Option<News> {
    let (at, what) = match device.answers() {
        Some(_) => {
            let turn = device.profile().turned.as_deref().filter(|turn| turn.at > known)?;
            (turn.at, turn.what.clone())
        }
        None => super::v1::class_change(device, known)?,
    };
    Some(News { name: RuleName::ClassChanged, at, what })
}

/// A fixed-function device uses a service that it did not use while it was learned.
fn spoke(device: &Device, known: Timestamp, period: Duration, is_v4: bool) -> Option<News> {
    let is_new = |service: &&ServiceSeen| {
        let is_ipv6_itself = matches!(service.protocol.as_deref(), Some("ndp" | "dhcpv6"));
        if is_v4 && is_ipv6_itself {
            return false;
        }
        let conduct = service.conduct();
        let before = |other: &ServiceSeen| other.first_seen <= known && other.conduct() == conduct;
        let upgraded = device
            .extension()
            .map(|extension| extension.upgraded_at)
            .filter(|at| service.serves && *at != Timestamp::EPOCH);
        let is_learned = upgraded.is_none_or(|at| service.first_seen > at.plus(period));
        is_learned
            && service.first_seen > known
            && conduct.is_some()
            && !device.services.iter().any(before)
    };
    let services = device.services.iter().filter(|_| device.single).filter(is_new);
    let latest = services.max_by_key(|service| service.first_seen)?;
    let (at, what) = (latest.first_seen, latest.to_string());
    Some(News { name: RuleName::NewService, at, what })
}

/// It should be there no more.
fn back(device: &Device) -> Option<News> {
    let label = device.best(Field::Lifecycle)?;
    let is_retired = *label.value == *Lifecycle::Retired.as_str();
    // A day to carry it out.
    let is_back = is_retired && device.last_seen > label.first_seen.plus(REARM);
    let what = device.identity.to_string();
    is_back.then_some(News { name: RuleName::RetiredDevice, at: device.last_seen, what })
}

/// The reference of what has none of its own.
pub(in crate::state) fn first_event(device: &Device) -> EventRef {
    device.sites.first().map(|presence| presence.evidence).unwrap_or_default()
}
