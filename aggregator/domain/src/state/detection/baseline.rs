//! The internet hosts and TLS clients of fixed-function devices, from apply version 2.
//!
//! A contact that is new to its site is a candidate for [`LATENESS`], so that the order of batches does not decide which
//! site was first. It is then reported and joins the baseline. A host is known by its name, if it has one.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Bound::{Included, Unbounded};
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::ArchivedEvent;

use super::alerts::{Alert, LATEST};
use super::first_seen::{FIRSTS_MAX, Met};
use super::v1::firsts::First;
use crate::state::inventory::batch_keys::{Word, Words};
use crate::state::inventory::devices::LATENESS;
use crate::state::inventory::profile::{Contact, Counterpart};
use crate::state::inventory::track::Sight;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable, Table};
use crate::state::{Feature, State};

/// Rows of all tenants.
pub const BASELINE_MAX: usize = if cfg!(test) { 1_024 } else { FIRSTS_MAX };

/// Beyond this many, candidates are reported without waiting.
const CANDIDATES_MAX: usize = BASELINE_MAX / 16;

/// Contacts that wait for the classification of one device. Further ones are noted when they recur.
const HELD_MAX: usize = 64;

/// The longest DNS name.
const TEXT_MAX: usize = 253;

/// A row that is unused for this long no longer counts.
const AGE_MAX: Duration = Duration::from_hours(180 * 24);

/// The use of a row is recorded at most this often.
const REFRESH: Duration = Duration::from_hours(24);

/// A host or TLS client that the fleet uses.
#[derive(Clone, Debug)]
pub(in crate::state) struct Familiar {
    tenant: TenantId,
    counterpart: Counterpart,
    sites: Vec<SiteId>,
    /// The leader's time.
    used_at: Timestamp,
    /// It was used on more than one day.
    recurs: bool,
    /// An address of a named host. It vouches for no other name and no neighbour, because a CDN serves anyone.
    is_named: bool,
}

record!(Familiar { tenant, counterpart, sites, used_at, recurs, is_named });

impl Entity for Familiar {
    type Key = (TenantId, Counterpart);
    const KIND: u8 = 111;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.counterpart.clone())
    }
}

impl Removable for Familiar {}

impl Familiar {
    fn is_current(&self, now: Timestamp) -> bool {
        now.since(self.used_at) <= AGE_MAX
    }
}

/// The earliest contact of a site with something unfamiliar.
#[derive(Clone, Debug)]
pub(in crate::state) struct Candidate {
    tenant: TenantId,
    contact: Contact,
    device: DeviceId,
    /// The leader's time.
    known_at: Timestamp,
}

record!(Candidate { tenant, contact, device, known_at });

impl Entity for Candidate {
    /// The site is always present; `None` starts a range.
    type Key = (TenantId, Counterpart, Option<SiteId>);
    const KIND: u8 = 112;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.contact.counterpart.clone(), Some(self.contact.site.clone()))
    }
}

impl Removable for Candidate {}

/// The normal form of a host name; `None` for an address or other text.
fn host_name(text: &str) -> Option<String> {
    let name = text.split(':').next()?.trim_end_matches('.');
    let is_name = name.len() <= TEXT_MAX
        && name.contains('.')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
        && name.bytes().any(|byte| byte.is_ascii_alphabetic());
    is_name.then(|| name.to_ascii_lowercase())
}

fn hold(held: &mut Vec<Contact>, new: Contact) {
    let has_room = held.len() < HELD_MAX;
    let is_same = |known: &&mut Contact| {
        (&known.counterpart, known.address, &known.site)
            == (&new.counterpart, new.address, &new.site)
    };
    match held.iter_mut().find(is_same) {
        Some(known) if new.at < known.at => *known = new,
        None if has_room => {
            held.reserve_exact(1);
            held.push(new);
        }
        _ => {}
    }
}

impl State {
    /// Notes an event's internet host and TLS client. Holds them back for a device that is not classified yet.
    pub(in crate::state) fn meet_all(
        &mut self,
        tenant: &TenantId,
        (words, event): (&Words<'_>, &ArchivedEvent),
        is_outside: bool,
        (device, is_fixed): (DeviceId, bool),
        sight: &Sight<'_>,
    ) {
        let peer =
            event.peer().and_then(|peer| peer.ip).filter(|_| is_outside).map(|ip| {
                match words.first(event, Word::PeerName).and_then(host_name) {
                    Some(name) => (Counterpart::Name(name), Some(ip)),
                    None => (Counterpart::Address(ip), None),
                }
            });
        let clients = words.values(event, Word::Client).filter(|client| client.len() <= TEXT_MAX);
        let clients =
            clients.filter(|client| !(is_fixed && self.has_noted_client(tenant, client, sight)));
        let clients: Vec<_> =
            clients.map(|client| (Counterpart::TlsClient(client.to_owned()), None)).collect();
        for (counterpart, address) in peer.into_iter().chain(clients).filter(|_| !sight.suspect) {
            let contact = Contact {
                counterpart,
                address,
                at: sight.at,
                site: sight.site.clone(),
                evidence: sight.evidence,
            };
            if is_fixed {
                self.note_contact(tenant, device, contact);
            } else if let Some(row) = self.tables.devices.get_mut(&(tenant.clone(), device)) {
                hold(&mut row.profile_mut().contacts, contact);
            }
        }
    }

    /// Whether [`Self::note_contact`] would change nothing for a TLS client. Most handshakes end here, without allocating.
    fn has_noted_client(&self, tenant: &TenantId, client: &str, sight: &Sight<'_>) -> bool {
        let compare = |owner: &TenantId, other: &Counterpart| {
            owner.cmp(tenant).then_with(|| match other {
                Counterpart::TlsClient(other) => other.as_str().cmp(client),
                Counterpart::Address(_) | Counterpart::Name(_) => Ordering::Less,
            })
        };
        let known = self.tables.baseline.find(|key| compare(&key.0, &key.1));
        if let Some(known) = known.filter(|row| row.sites.contains(sight.site)) {
            return self.core.at.since(known.used_at) < REFRESH;
        }
        let waiting = self.tables.candidates.find(|key| {
            compare(&key.0, &key.1).then_with(|| key.2.as_ref().cmp(&Some(sight.site)))
        });
        waiting.is_some_and(|row| row.contact.at <= sight.at)
    }

    pub(super) fn note_contact(&mut self, tenant: &TenantId, device: DeviceId, contact: Contact) {
        let (key, site) = ((tenant.clone(), contact.counterpart.clone()), &contact.site);
        let mut is_known = self.familiar(&key).is_some_and(|row| row.sites.contains(site));
        if let Some(ip) = contact.address {
            // Released sensors and apply version 1 knew the host by its address only.
            let address = (tenant.clone(), Counterpart::Address(ip));
            is_known = is_known
                || self
                    .familiar(&address)
                    .is_some_and(|row| !row.is_named && row.sites.contains(site));
            self.remember_counterpart(address, site, true);
        }
        if is_known {
            return self.remember_counterpart(key, site, false);
        }
        let mut candidate =
            Candidate { tenant: tenant.clone(), contact, device, known_at: self.core.at };
        match self.tables.candidates.get(&candidate.key()) {
            Some(known) if known.contact.at <= candidate.contact.at => return,
            Some(known) => candidate.known_at = known.known_at,
            None if self.tables.candidates.len() >= CANDIDATES_MAX => {
                return self.report_contact(candidate);
            }
            None => {}
        }
        self.tables.candidates.insert(candidate);
    }

    fn familiar(&self, key: &(TenantId, Counterpart)) -> Option<&Familiar> {
        self.tables.baseline.get(key).filter(|row| row.is_current(self.times().earlier()))
    }

    fn remember_counterpart(
        &mut self,
        key: (TenantId, Counterpart),
        site: &SiteId,
        is_named: bool,
    ) {
        let now = self.core.at;
        let Some(known) = self.familiar(&key) else {
            self.make_room_in_baseline();
            let ((tenant, counterpart), sites) = (key, vec![site.clone()]);
            self.tables.baseline.insert(Familiar {
                tenant,
                counterpart,
                sites,
                used_at: now,
                recurs: false,
                is_named,
            });
            return;
        };
        let (is_stale, is_new_here) =
            (now.since(known.used_at) >= REFRESH, !known.sites.contains(site));
        if (is_stale || is_new_here)
            && let Some(row) = self.tables.baseline.get_mut(&key)
        {
            row.sites.extend(is_new_here.then(|| site.clone()));
            (row.used_at, row.recurs) = (now, row.recurs || is_stale);
        }
    }

    /// Evicts expired rows first and recurring ones last, so that a device which scans the internet cannot erase the baseline.
    fn make_room_in_baseline(&mut self) {
        if self.tables.baseline.len() < BASELINE_MAX {
            return;
        }
        let mut rows: Vec<_> = self.tables.baseline.in_row_order().collect();
        rows.sort_by_cached_key(|row| {
            (row.is_current(self.times().earlier()), row.recurs, !row.is_named, row.used_at)
        });
        let keys: Vec<_> = rows.into_iter().take(BASELINE_MAX / 16).map(Entity::key).collect();
        self.tables.baseline.remove(keys);
    }

    /// Reports the candidates that have waited long enough, each with those of other sites for the same thing.
    pub(super) fn report_candidates(&mut self, now: Timestamp) {
        let table = &self.tables.candidates;
        let due = table.in_row_order().filter(|one| now.since(one.known_at) >= LATENESS);
        let due: BTreeSet<_> = due.map(|one| (&one.tenant, &one.contact.counterpart)).collect();
        let rivals = due.into_iter().flat_map(|(tenant, counterpart)| {
            let all =
                table.range((Included((tenant.clone(), counterpart.clone(), None)), Unbounded));
            all.take_while(move |one| {
                one.tenant == *tenant && one.contact.counterpart == *counterpart
            })
        });
        let due: BTreeMap<_, _> =
            rivals.map(|one| ((one.contact.at, one.key()), one.clone())).collect();
        self.tables.candidates.remove(due.values().map(Entity::key));
        due.into_values().for_each(|candidate| self.report_contact(candidate));
    }

    fn report_contact(&mut self, Candidate { tenant, contact, device, .. }: Candidate) {
        let Contact { counterpart, address, at, site, evidence } = contact;
        let key = (tenant.clone(), counterpart);
        let rule = match (&key.1, self.familiar(&key)) {
            (Counterpart::TlsClient(_), known) => known.is_none().then_some(Met::Client),
            (_, Some(known)) => (!known.sites.contains(&site)).then_some(Met::SitePeer),
            (_, None) => (!self.has(Feature::WeighedHarm)).then_some(Met::Peer),
        };
        let rule = rule.filter(|_| self.has_learned(&tenant, &site, at));
        if let Some(mut alert) =
            rule.and_then(|met| Alert::catalogued(met.rule(), &site, at, evidence))
        {
            let what = match &key.1 {
                Counterpart::Address(ip) => ip.to_string(),
                Counterpart::Name(text) | Counterpart::TlsClient(text) => {
                    address.map_or_else(|| text.clone(), |ip| format!("{text} ({ip})"))
                }
            };
            alert.devices.push(device);
            alert.set_detail(LATEST, what);
            if matches!(key.1, Counterpart::Address(ip) if self.is_in_pool(&tenant, ip)) {
                alert.mark_routine("the fleet uses several addresses of this network");
            }
            self.alert(&tenant, alert);
        }
        self.remember_counterpart(key, &site, false);
    }

    /// Whether several nameless hosts are known in the /24 or /48 of an address.
    fn is_in_pool(&self, tenant: &TenantId, ip: IpAddr) -> bool {
        let Ok(network) = IpNet::new(ip, if ip.is_ipv4() { 24 } else { 48 }) else { return false };
        let bound = |ip| Included((tenant.clone(), Counterpart::Address(ip)));
        let neighbours =
            self.tables.baseline.range((bound(network.network()), bound(network.broadcast())));
        neighbours
            .take(256)
            .filter(|row| !row.is_named && row.is_current(self.times().earlier()))
            .nth(1)
            .is_some()
    }

    /// Moves the first-seen rows of version 1 into the baseline. Those not yet reported become candidates.
    pub(in crate::state) fn migrate_firsts(&mut self) {
        let empty = Table::new(self.hash_key());
        let firsts = std::mem::replace(&mut self.tables.firsts, empty);
        let reported = std::mem::take(&mut self.core.firsts) as usize;
        for (index, first) in firsts.in_row_order().cloned().enumerate() {
            let First { tenant, met, value, at, site, device, evidence, .. } = first;
            let address = value.parse().ok().filter(|_| met != Met::Client);
            let counterpart = address.map_or(Counterpart::TlsClient(value), Counterpart::Address);
            if index < reported {
                self.remember_counterpart((tenant, counterpart), &site, false);
            } else {
                self.note_contact(
                    &tenant,
                    device,
                    Contact { counterpart, address: None, at, site, evidence },
                );
            }
        }
    }
}
