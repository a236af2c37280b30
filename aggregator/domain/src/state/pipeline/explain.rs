//! Finds harmless explanations for sensor signals: authorised hosts, gateways, monitoring and
//! failover.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::str::FromStr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::attribute::CONCURRENT;
use super::observe::Step;
use super::signals::is_medical_device;
use crate::correlate::host_role::HostRole::{
    self, Administration, DhcpServer, DnsServer, Monitoring, Proxy, PumpServer, Router, Scanner,
};
use crate::state::detection::learning::ADMINISTRATION_PORTS;
use crate::state::detection::routine::{KNOWN_ANSWERED_MIN, is_dock, is_virtual};
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::Field;
use crate::state::{Feature, State};

/// The ports of monitoring agents: Munin, NRPE, NCPA, Checkmk, Prometheus exporters, Zabbix and
/// NSClient++.
const AGENT_PORTS: [u16; 8] = [4_949, 5_666, 5_693, 6_556, 9_100, 9_182, 10_050, 12_489];

/// Replaces [`KNOWN_ANSWERED_MIN`] for a server known for at least [`SERVER_AGE_MIN`]. It is lower
/// because some of the computers that a server manages are switched off.
const MANAGED_ANSWERED_MIN: u8 = 75;
const SERVER_AGE_MIN: std::time::Duration = std::time::Duration::from_hours(24);

/// The subnets that make a station a router, with one host number and with any.
const SAME_NUMBER_MIN: usize = 3;
const CONCURRENT_SUBNETS_MIN: usize = 5;

/// A holder that has been silent for this long may have left its address to another.
const LEFT_AFTER: std::time::Duration = std::time::Duration::from_mins(1);

impl Step<'_, '_> {
    fn port(&self) -> Option<u16> {
        Some(self.event.service.as_ref()?.port.as_ref()?.to_native())
    }

    /// The values of the attribute `key` that parse as `T`.
    pub(super) fn attribute<T: FromStr>(&self, key: &str) -> impl Iterator<Item = T> {
        let named = self.run.words.named(self.event).filter(move |(name, _)| *name == key);
        named.flat_map(|(_, values)| values).filter_map(|value| value.parse().ok())
    }

    /// The percentage of a scan's targets that the sensor saw answer.
    fn answered(&self) -> u8 {
        self.attribute("signal.answered").max().unwrap_or(0)
    }
}

impl Device {
    /// Whether the device is a virtual or real router. A router that has forwarded for just one
    /// address counts only if it has another on-link address, because a scanner with unusual TTLs
    /// seems to forward its own packets.
    pub fn is_gateway(&self) -> bool {
        let has_other_address = |guest| self.ips.iter().any(|own| own.on_link && own.ip != guest);
        self.mac().is_some_and(is_virtual)
            || (self.router && self.sole_guest().is_none_or(has_other_address))
    }

    /// Whether it claims addresses as a router does: one host number in three subnets, or any in five at once.
    pub fn is_in_many_subnets(&self) -> bool {
        if self.ips.len() < SAME_NUMBER_MIN {
            return false;
        }
        let claimed = Vec::from_iter(self.ips.iter().filter_map(|own| match own.ip {
            IpAddr::V4(ip) if own.on_link && !ip.is_link_local() => {
                Some((ip.octets(), own.last_seen))
            }
            _ => None,
        }));
        claimed.iter().any(|([.., number], at)| {
            let is_concurrent = |other: Timestamp| (*at..at.plus(CONCURRENT)).contains(&other);
            let concurrent = claimed.iter().filter(|(_, other)| is_concurrent(*other));
            let subnets = BTreeSet::from_iter(concurrent.map(|([a, b, c, _], _)| [a, b, c]));
            subnets.len() >= CONCURRENT_SUBNETS_MIN
                || claimed.iter().filter(|([.., own], _)| own == number).count() >= SAME_NUMBER_MIN
        })
    }

    /// Whether it is one of a group of routers, of which a standby forwards nothing.
    fn is_redundant_router(&self) -> bool {
        self.is_in_many_subnets() || self.facts_of("hsrp.role").next().is_some()
    }
}

impl State {
    /// The host role that authorises the activity in a signal, and the ID of the exception that
    /// grants the role. If the signal concerns several hosts, all must have that role.
    pub(super) fn authorising_role(
        &self,
        step: &Step<'_, '_>,
        rule: RuleName,
        device: Option<&Device>,
    ) -> Option<(HostRole, String)> {
        let latest = || {
            device?
                .ips
                .iter()
                .filter(|own| own.ip.is_ipv4())
                .max_by_key(|own| own.last_seen)
                .map(|own| own.ip)
        };
        let (sender, peer) = (step.party.ip, step.peer().ip);
        let (roles, hosts): (&[HostRole], _) = match rule {
            RuleName::HostScan if self.has_external_targets(step) => {
                (&[Scanner, Monitoring, Proxy], vec![sender])
            }
            RuleName::HostScan => (&[Scanner, Monitoring, Administration], vec![sender]),
            RuleName::CleartextCredentials => (&[Scanner, Monitoring], vec![sender]),
            RuleName::PortScan => (&[Scanner, Administration], vec![sender]),
            RuleName::ArpScan => (
                &[Scanner, Monitoring, Router, Administration],
                vec![step.attribute("signal.address").next().or_else(latest)],
            ),
            RuleName::DicomTitleSweep | RuleName::SuricataAlert => (&[Scanner], vec![sender]),
            RuleName::DicomRefusals => (&[Scanner, Monitoring], vec![peer]),
            RuleName::SecondDhcpServer => {
                (&[DhcpServer], vec![step.attribute("dhcp.server").next().or(sender)])
            }
            RuleName::SecondRouter => (&[Router], vec![sender]),
            RuleName::PumpServerChanged if step.run.scanners.contains(sender) => {
                (&[Scanner], vec![sender])
            }
            RuleName::PumpServerChanged => (&[PumpServer], vec![peer]),
            RuleName::OtherDnsServers => {
                (&[DnsServer], new_resolvers(step).into_iter().map(Some).collect())
            }
            _ => return None,
        };
        let (tenant, site) = (step.place.tenant, step.place.site);
        let may_hold =
            |role: &&HostRole| **role != Administration || !device.is_some_and(is_medical_device);
        roles.iter().filter(may_hold).find_map(|role| {
            let ids = hosts.iter().map(|host| self.authorisation(tenant, site, &[*role], (*host)?));
            Some((*role, ids.collect::<Option<Vec<_>>>()?.pop()?))
        })
    }

    /// The routine operation that would explain a signal about a device, if any.
    pub(super) fn routine_cause(
        &self,
        step: &Step<'_, '_>,
        rule: RuleName,
        device: &Device,
    ) -> Option<&'static str> {
        match rule {
            RuleName::ArpScan => {
                let is_conventional = |ip: std::net::Ipv4Addr| matches!(ip.octets(), [.., 1 | 254]);
                let looks_like_one = step.answered() >= KNOWN_ANSWERED_MIN
                    && step.attribute("signal.address").any(is_conventional);
                let is_standby = self.has(Feature::RedundantHosts) && device.is_redundant_router();
                (device.is_gateway() || looks_like_one || is_standby)
                    .then_some("a gateway refreshes its ARP cache")
            }
            RuleName::HostScan if self.is_monitoring(step, device, step.answered()) => {
                Some("a known server polls monitoring agents")
            }
            RuleName::HostScan => (self.is_v3_or_later()
                && self.is_polling(step, device, step.answered()))
            .then_some("a server polls hosts that answer"),
            RuleName::SecondDhcpServer => {
                let is_controller = device.value(Field::Class) == Some("domain-controller");
                (self.has(Feature::WeighedHarm)
                    && is_controller
                    && self.is_long_known(step, device))
                .then_some("a known domain controller stands in for the DHCP server")
            }
            RuleName::SecondRouter => {
                device.mac().is_some_and(is_virtual).then_some("a virtual router of a cluster")
            }
            RuleName::AddressConflict => self.handover_cause(step, device),
            _ => None,
        }
    }

    fn is_newcomer(&self, step: &Step<'_, '_>, device: &Device) -> bool {
        let (tenant, site) = (step.place.tenant, step.place.site);
        self.has_learned(tenant, site, device.known_at)
            && self.core.at.since(device.known_at) < self.learning_period(tenant, site)
    }

    /// Whether the device was first seen at least one learning period ago. Uses event time, so that
    /// the check also works for a capture file that is replayed at full speed.
    pub(super) fn is_long_known(&self, step: &Step<'_, '_>, device: &Device) -> bool {
        step.at.since(device.first_seen) >= self.learning_period(step.place.tenant, step.place.site)
    }

    /// Whether a host scan would be polling or browsing if another sensor of the site saw the answers.
    pub(super) fn may_have_unseen_answers(
        &self,
        step: &Step<'_, '_>,
        device: Option<&Device>,
    ) -> bool {
        let would_poll =
            |device| self.is_monitoring(step, device, 100) || self.is_polling(step, device, 100);
        step.run.may_overlap
            && step.run.has_other_sensors
            && device.is_some_and(|device| self.has_external_targets(step) || would_poll(device))
    }

    fn is_monitoring(&self, step: &Step<'_, '_>, device: &Device, answered: u8) -> bool {
        step.port().is_some_and(|port| AGENT_PORTS.contains(&port))
            && answered >= KNOWN_ANSWERED_MIN
            && !device.single
            && !self.is_newcomer(step, device)
    }

    /// Whether a scan resembles a server's routine polling. The behaviour rules raise the severity
    /// later if the targets turn out to be new to the source.
    fn is_polling(&self, step: &Step<'_, '_>, device: &Device, answered: u8) -> bool {
        let class = device.value(Field::Class);
        if class == Some("workstation")
            || device.single && class != Some("central-station")
            || self.is_newcomer(step, device)
        {
            return false;
        }
        let is_known_server = || {
            self.core.at.since(device.known_at) >= SERVER_AGE_MIN
                && device.services.iter().any(|service| service.serves)
        };
        answered >= KNOWN_ANSWERED_MIN
            && step.port().is_some_and(|port| !ADMINISTRATION_PORTS.contains(&port))
            || answered >= MANAGED_ANSWERED_MIN && is_known_server()
    }

    /// A harmless reason why an IP address moved from one MAC address to another, if there is one.
    fn handover_cause(&self, step: &Step<'_, '_>, new: &Device) -> Option<&'static str> {
        let macs: [MacAddress; 2] = [step.attribute("signal.other_mac").next()?, step.party.mac?];
        let old = self.station(step.realm(), macs[0], step.party.vlan).map(|(_, row)| row);
        let was_gateway = is_virtual(macs[0]) || old.is_some_and(Device::is_gateway);
        if macs.into_iter().all(is_virtual) {
            return Some("virtual routers share the address");
        }
        if old.is_some_and(|old| old.id != new.id && self.whole_of(old.id) == self.whole_of(new.id))
        {
            return Some("two interfaces of one device");
        }
        if step.attribute("signal.contested").any(|contested: bool| contested) {
            return None;
        }
        let is_same_vendor = macs[0].0[..3] == macs[1].0[..3];
        if ((was_gateway || is_same_vendor) && is_virtual(macs[1]))
            || (was_gateway && is_same_vendor)
        {
            return Some("failover of a gateway cluster");
        }
        // `old` may be missing: the signal can arrive before the previous holder's first event.
        if was_gateway || !old.into_iter().chain([new]).all(Device::is_general_purpose) {
            return None;
        }
        let has_same_name =
            old.into_iter().flat_map(Device::hostnames).any(|name| new.hostnames().contains(&name));
        if has_same_name || macs.into_iter().any(is_dock) {
            return Some("a computer was docked or undocked");
        }
        // If the earlier holder claims the address again, that is a contested signal of its own.
        let has_left = old.is_some_and(|old| {
            step.at.since(old.last_seen) >= LEFT_AFTER && old.services.iter().all(|one| !one.serves)
        });
        (has_left && self.has(Feature::RedundantHosts))
            .then_some("the earlier holder has fallen silent")
    }
}

/// The DNS servers in a signal that were not advertised before. Older sensors compare the lists as
/// text, so their signal may contain no new server.
pub(super) fn new_resolvers(step: &Step<'_, '_>) -> Vec<IpAddr> {
    let before: Vec<String> = step.attribute("signal.before").collect();
    let is_known = |ip: &IpAddr| {
        before.iter().flat_map(|list| list.split(' ')).any(|known| known.parse() == Ok(*ip))
    };
    let now = step.attribute("dhcp.dns_servers").chain(step.attribute("ndp.dns_servers"));
    now.filter(|ip| !is_known(ip)).collect()
}
