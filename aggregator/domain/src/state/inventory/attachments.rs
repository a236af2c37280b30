//! Where each MAC address is plugged in, by the reports of several sources. Since apply version 3.

use std::cmp::Reverse;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::switch_ports::is_same;
use wardmesh_common::time::Timestamp;

use super::devices::Device;
use super::identity::Identity;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::pages::Slot;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{DEVICES_MAX, State};

pub(in crate::state) const STATIONS_MAX: usize = 2 * DEVICES_MAX;

/// The reports and the earlier places that are kept for one address.
const REPORTS_MAX: usize = 4;
pub(crate) const MOVES_MAX: usize = 16;

/// In a full table, the oldest of this many neighbouring rows makes room.
const EVICTION_SAMPLE: usize = 32;

/// Switches that are polled or imported within this time describe one moment.
const TOGETHER: Duration = Duration::from_mins(10);

/// A polled port is repeated hourly.
const POLL_EXPIRY: Duration = Duration::from_hours(3);

pub const PORTS_PER_COMMAND_MAX: usize = 2_000;

/// One source's report of a place. An empty text is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attachment {
    /// `radius`, `snmp`, `import`, `lldp`, `cdp` or `dhcp`.
    pub source: String,
    pub switch: String,
    pub switch_address: String,
    pub port: String,
    pub access_point: String,
    pub ssid: String,
    pub vlan: Option<u16>,
    /// The MAC addresses on the port.
    pub shared: u16,
    pub first_seen: Timestamp,
    pub last_seen: Timestamp,
    /// The session has stopped, or the switch no longer lists the address.
    pub has_ended: bool,
}

record!(Attachment {
    source,
    switch,
    switch_address,
    port,
    access_point,
    ssid,
    vlan,
    shared,
    first_seen,
    last_seen,
    has_ended
});

/// Whether two host names are the same, with or without their domain.
fn is_same_host(one: &str, other: &str) -> bool {
    let short = |name: &str| name.split('.').next().unwrap_or_default().to_ascii_lowercase();
    one.eq_ignore_ascii_case(other)
        || one.contains('.') != other.contains('.') && short(one) == short(other)
}

/// Whether a text has a word such as `Gi1/0/7`, `ge-0/0/7.0`, `ether7` or `7`.
fn names_interface(text: &str) -> bool {
    const SINGLE_NUMBER: [&str; 8] = ["ae", "eth", "ether", "ethernet", "gi", "lan", "port", "swp"];
    let is_interface = |word: &str| {
        let numbers =
            word.trim_start_matches(|sign: char| sign.is_ascii_alphabetic() || sign == '-');
        let kind = word[..word.len() - numbers.len()].to_ascii_lowercase();
        numbers.split(['/', '.']).all(|part| part.parse::<u16>().is_ok())
            && (numbers.contains('/')
                || SINGLE_NUMBER.contains(&kind.as_str())
                || word == text && word.len() <= 3)
    };
    text.split([' ', ':', ';']).any(is_interface)
}

impl Attachment {
    /// The switch or controller, by name if it has one.
    pub fn switch_name(&self) -> &str {
        if self.switch.is_empty() { &self.switch_address } else { &self.switch }
    }

    /// A DHCP relay's circuit ID, unless it names an interface. It is free text, and switches count their ports in different ways there.
    pub fn circuit_id(&self) -> Option<&str> {
        let is_binary = self.vlan.is_some()
            && self.port.bytes().all(|byte| byte.is_ascii_digit() || byte == b'/');
        (self.is_doubtful() && (is_binary || !names_interface(&self.port))).then_some(&self.port)
    }

    /// The port, if the source names it as the switch does.
    pub fn named_port(&self) -> Option<&str> {
        Some(self.port.as_str()).filter(|port| !port.is_empty() && self.circuit_id().is_none())
    }

    /// `None` if one source gives only a name, and the other only an address.
    fn has_switch_of(&self, other: &Self) -> Option<bool> {
        let both = |one: &str, other: &str| !one.is_empty() && !other.is_empty();
        let by_address = both(&self.switch_address, &other.switch_address)
            .then(|| self.switch_address == other.switch_address);
        by_address
            .or(both(&self.switch, &other.switch)
                .then(|| is_same_host(&self.switch, &other.switch)))
    }

    fn has_place_of(&self, other: &Self) -> bool {
        self.has_switch_of(other) != Some(false)
            && is_same(&self.port, &other.port)
            && self.access_point == other.access_point
    }

    /// A relay may name its own interface instead of the access port.
    fn is_doubtful(&self) -> bool {
        self.source == "dhcp"
    }

    /// Whether this report shows that the station has left the place of another.
    fn outdates(&self, other: &Self) -> bool {
        let is_later = self.first_seen > other.last_seen.plus(TOGETHER)
            || other.source == "snmp" && self.last_seen > other.last_seen.plus(POLL_EXPIRY);
        // A shared port may be an uplink on the way to a session that still runs.
        let is_weaker = self.is_doubtful() && !other.is_doubtful()
            || self.shared > 1 && other.source == "radius";
        is_later
            && (!is_weaker
                || other.has_ended
                || self.first_seen > other.last_seen.plus(POLL_EXPIRY * 8))
    }
}

impl std::fmt::Display for Attachment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (self.access_point.as_str(), self.ssid.as_str()) {
            ("", "") if let Some(id) = self.circuit_id() => {
                write!(f, "{}, circuit ID {id}", self.switch_name())
            }
            ("", "") => write!(f, "{} port {}", self.switch_name(), self.port),
            ("", ssid) => write!(f, "{}, SSID {ssid}", self.switch_name()),
            (point, "") => write!(f, "access point {point}"),
            (point, ssid) => write!(f, "access point {point}, SSID {ssid}"),
        }
    }
}

/// The places of one MAC address at one site. The device may not have been seen yet.
#[derive(Clone, Debug)]
pub(in crate::state) struct Station {
    tenant: TenantId,
    site: SiteId,
    mac: MacAddress,
    /// The latest report of each source and switch.
    reports: Vec<Attachment>,
    /// Earlier places, oldest first.
    moves: Vec<Attachment>,
}

record!(Station { tenant, site, mac, reports, moves });

impl Entity for Station {
    type Key = (TenantId, SiteId, MacAddress);
    const KIND: u8 = 150;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone(), self.mac)
    }
}

impl Removable for Station {}

impl Station {
    /// Among current reports, the port with the fewest addresses is the one nearest to the station.
    fn current(&self) -> Option<&Attachment> {
        let current =
            self.reports.iter().filter(|one| !self.reports.iter().any(|other| other.outdates(one)));
        current.min_by_key(|one| {
            (
                one.has_ended,
                one.is_doubtful(),
                Reverse(one.has_ended.then_some(one.last_seen)),
                one.shared,
                Reverse(one.first_seen),
            )
        })
    }

    /// Returns whether the current place changed in any way but its time. With `ends_sessions`, a session ends earlier ones elsewhere.
    fn hear(&mut self, report: Attachment, ends_sessions: bool) -> bool {
        let before = self.current().cloned();
        if ends_sessions && report.source == "radius" && !report.has_ended {
            let earlier = self
                .reports
                .iter_mut()
                .filter(|one| one.source == "radius" && one.last_seen < report.last_seen);
            earlier.filter(|one| !one.has_place_of(&report)).for_each(|one| one.has_ended = true);
        }
        let known = self.reports.iter().position(|one| {
            one.source == report.source && one.has_switch_of(&report) == Some(true)
        });
        match known.and_then(|at| self.reports.get_mut(at)) {
            Some(known) if report.last_seen < known.last_seen => {}
            Some(known) if known.has_place_of(&report) => {
                let is_back = known.has_ended && !report.has_ended;
                *known = Attachment {
                    first_seen: if is_back { report.first_seen } else { known.first_seen },
                    vlan: report.vlan.or(known.vlan),
                    ..report
                };
            }
            // The stop of one session may follow the start of the next.
            Some(_) if report.has_ended => {}
            Some(known) => *known = report,
            None => {
                self.reports.sort_by_key(|one| Reverse(one.last_seen));
                self.reports.truncate(REPORTS_MAX - 1);
                self.reports.push(report);
            }
        }
        let (Some(before), Some(now)) = (before, self.current().cloned()) else { return true };
        // A port that was only nearer than those known then is no earlier place.
        let was_guess = before.first_seen.plus(TOGETHER) > now.first_seen
            && !before.has_ended
            && (before.shared > now.shared || before.is_doubtful() && !now.is_doubtful());
        if !before.has_place_of(&now) && !was_guess {
            self.moves.drain(..self.moves.len().saturating_sub(MOVES_MAX - 1));
            self.moves.push(Attachment { has_ended: true, ..before.clone() });
        }
        before != Attachment { last_seen: before.last_seen, ..now }
    }
}

/// Rows of switches' MAC address tables at one site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PortTable {
    pub site: SiteId,
    pub stations: Vec<(MacAddress, Attachment)>,
    /// Switches whose whole table has been imported since a time. Addresses that only earlier imports list have left.
    pub complete: Vec<(String, Timestamp)>,
}

record!(PortTable { site, stations, complete });

pub(in crate::state) const IMPORT: Handler<PortTable> = Handler {
    apply: |state, call, PortTable { site, stations, complete }| {
        if state.site(call.actor.tenant, site).is_none() {
            return Receipt::NotFound;
        }
        for (mac, place) in stations {
            let report = Attachment {
                source: "import".to_owned(),
                first_seen: call.entry.at,
                last_seen: call.entry.at,
                ..place.clone()
            };
            state.attach((call.actor.tenant, site), *mac, report, call.effects);
        }
        let key =
            |octet| Included((call.actor.tenant.clone(), site.clone(), MacAddress([octet; 6])));
        let rows = state
            .tables
            .stations
            .range((key(0), key(u8::MAX)))
            .take_while(|_| !complete.is_empty());
        let is_gone = |one: &Attachment| {
            one.source == "import"
                && !one.has_ended
                && complete.iter().any(|(name, since)| {
                    one.last_seen < *since && is_same_host(one.switch_name(), name)
                })
        };
        let gone: Vec<_> = rows
            .flat_map(|row| {
                row.reports.iter().filter(|one| is_gone(one)).map(|one| (row.mac, one.clone()))
            })
            .collect();
        for (mac, report) in gone {
            state.attach(
                (call.actor.tenant, site),
                mac,
                Attachment { has_ended: true, ..report },
                call.effects,
            );
        }
        Receipt::Accepted
    },
    audit: Some(|table| {
        ("import-ports", table.site.to_string(), format!("{} addresses", table.stations.len()))
    }),
    scope: |table| Scope::Sites(vec![table.site.clone()]),
};

impl State {
    pub(in crate::state) fn attach(
        &mut self,
        (tenant, site): (&TenantId, &SiteId),
        mac: MacAddress,
        report: Attachment,
        effects: &mut Effects,
    ) {
        let ends_sessions = self.is_v4_or_later();
        let (key, table) = ((tenant.clone(), site.clone(), mac), &mut self.tables.stations);
        if table.get(&key).is_none() {
            if table.len() >= STATIONS_MAX {
                let near = table
                    .range((Excluded(key.clone()), Unbounded))
                    .chain(table.range((Unbounded, Unbounded)))
                    .take(EVICTION_SAMPLE);
                let oldest = near
                    .min_by_key(|row| row.reports.iter().map(|one| one.last_seen).max())
                    .map(Entity::key);
                table.remove(oldest);
            }
            table.insert(Station {
                tenant: tenant.clone(),
                site: site.clone(),
                mac,
                reports: Vec::new(),
                moves: Vec::new(),
            });
        }
        if table.get_mut(&key).is_some_and(|row| row.hear(report, ends_sessions))
            && let Some((_, row)) =
                self.row_of(Identity::station(tenant, site, mac).hash(self.hash_key()))
        {
            effects.refaceted.push((tenant.clone(), row.id));
        }
    }

    /// Takes an uplink from a station's places.
    pub(in crate::state) fn withdraw_place(
        &mut self,
        (tenant, site): (&TenantId, &SiteId),
        mac: MacAddress,
        uplink: &Attachment,
        effects: &mut Effects,
    ) {
        let key = (tenant.clone(), site.clone(), mac);
        let is_it =
            |one: &Attachment| one.has_switch_of(uplink) == Some(true) && one.has_place_of(uplink);
        let known = self.tables.stations.get(&key);
        if known.is_some_and(|row| row.reports.iter().chain(&row.moves).any(is_it))
            && let Some(row) = self.tables.stations.get_mut(&key)
        {
            row.reports.retain(|one| !is_it(one));
            row.moves.retain(|one| !is_it(one));
            let device = self.row_of(Identity::station(tenant, site, mac).hash(self.hash_key()));
            effects.refaceted.extend(device.map(|(_, row)| (tenant.clone(), row.id)));
        }
    }

    /// The site of a station that was never seen at the site of a report, as when one RADIUS server serves all sites.
    pub(in crate::state) fn home_site(
        &self,
        (tenant, site): (&TenantId, &SiteId),
        mac: MacAddress,
    ) -> Option<SiteId> {
        let (_, row) = self.row_of(Identity::station(tenant, site, mac).hash(self.hash_key()))?;
        let home = row.sites.iter().max_by_key(|here| here.last_seen)?;
        (!row.is_at(site)).then(|| home.site.clone())
    }

    /// Gives a device that has just appeared the recent reports that other sites have of it.
    pub(in crate::state) fn adopt_reports(
        &mut self,
        slot: Slot,
        at: Timestamp,
        effects: &mut Effects,
    ) {
        let row = self.tables.devices.at(slot).filter(|_| self.tables.stations.len() > 0);
        let Some((Identity::Mac { tenant, mac }, [here])) =
            row.map(|row| (&row.identity, &row.sites[..]))
        else {
            return;
        };
        let others = self.sites(tenant).filter(|other| other.id != here.site);
        let stations = others.filter_map(|other| {
            self.tables.stations.get(&(tenant.clone(), other.id.clone(), *mac))
        });
        let recent = stations
            .flat_map(|station| &station.reports)
            .filter(|one| !one.has_ended && at.since(one.last_seen) <= POLL_EXPIRY);
        let (tenant, site, mac, recent) =
            (tenant.clone(), here.site.clone(), *mac, Vec::from_iter(recent.cloned()));
        for report in recent {
            self.attach((&tenant, &site), mac, report, effects);
        }
    }

    fn stations_of<'a>(&'a self, device: &Device) -> impl Iterator<Item = &'a Station> {
        let macs = device.macs().filter(|_| self.tables.stations.len() > 0);
        macs.flat_map(move |mac| {
            device.sites.iter().filter_map(move |here| {
                self.tables.stations.get(&(device.tenant.clone(), here.site.clone(), mac))
            })
        })
    }

    /// Where a device is attached, or was last, at the site where it was last seen.
    pub fn attachment_of<'a>(&'a self, device: &Device) -> Option<(&'a SiteId, &'a Attachment)> {
        let here = device.sites.iter().max_by_key(|here| here.last_seen)?;
        let places = self.stations_of(device).filter_map(|row| Some((&row.site, row.current()?)));
        places
            .filter(|(site, place)| **site == here.site || place.last_seen > here.last_seen)
            .max_by_key(|(_, place)| (!place.has_ended, place.last_seen))
    }

    /// All places of a device, the latest first.
    pub fn attachments_of<'a>(&'a self, device: &Device) -> Vec<(&'a SiteId, &'a Attachment)> {
        let mut all: Vec<_> = self
            .stations_of(device)
            .flat_map(|row| {
                row.moves.iter().chain(row.current()).map(move |place| (&row.site, place))
            })
            .collect();
        all.sort_by_key(|(_, place)| Reverse((place.first_seen, place.last_seen)));
        // A report may be stored for two sites.
        all.dedup_by(|(_, one), (_, other)| {
            one.first_seen == other.first_seen && one.has_place_of(other)
        });
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Hears reports of `minute source switch port shared [ended]`. Returns the current place and the earlier ones.
    fn places(reports: &[&str]) -> String {
        let (tenant, site) =
            (TenantId::default_tenant(), "a".parse().unwrap_or_else(|_| unreachable!()));
        let mut station = Station {
            tenant,
            site,
            mac: MacAddress::default(),
            reports: Vec::new(),
            moves: Vec::new(),
        };
        for words in
            reports.iter().map(|report| report.split(' ').map(str::to_owned).collect::<Vec<_>>())
        {
            let at = Timestamp::from_parts(60 * words[0].parse().unwrap_or(0), 0);
            let [source, switch, port] = [1, 2, 3].map(|at| words[at].clone());
            let shared = words[4].parse().unwrap_or(0);
            station.hear(
                Attachment {
                    source,
                    switch,
                    port,
                    shared,
                    first_seen: at,
                    last_seen: at,
                    has_ended: words.len() > 5,
                    ..Attachment::default()
                },
                true,
            );
        }
        station
            .current()
            .into_iter()
            .chain(&station.moves)
            .map(|place| format!("{} {}", place.switch, place.port))
            .collect::<Vec<_>>()
            .join(", ")
    }

    #[test]
    fn the_nearest_port_wins_and_only_moves_are_history() {
        for (reports, expected) in [
            (
                &["0 snmp core 1 5", "1 snmp edge 7 1", "60 snmp core 1 5", "61 snmp edge 7 1"][..],
                "edge 7",
            ),
            (&["0 snmp a 7 1", "5 snmp a 7 1 ended", "5 snmp b 3 2"], "b 3, a 7"),
            (&["0 import a 7 1", "600 import b 3 2"], "b 3, a 7"),
            (&["0 radius a Gi7 1", "30 radius a Gi8 1", "31 radius a Gi7 1 ended"], "a Gi8, a Gi7"),
            (
                &["0 import sw.example Gi1/0/7 1", "30 radius sw GigabitEthernet1/0/7 1"],
                "sw GigabitEthernet1/0/7",
            ),
            (&["0 dhcp router Gi0 1", "5 import a 7 1", "9000 dhcp router Gi0 1"], "a 7"),
            (&["0 radius a 7 1", "120 import core 1 4"], "a 7"),
            (&["60 radius b 2 1", "0 radius b 1 1"], "b 2"),
        ] {
            assert_eq!(places(reports), expected, "{reports:?}");
        }
    }
}
