//! Detects two stations that claim one IP address, through misconfiguration or an attack.
//!
//! Bonded ports of one host are not a conflict: they share an OUI, only one of them answers each
//! ARP request, and they answer each other's connections. Nor are the partners of a failover group,
//! which both advertise the address by VRRP or HSRP.

use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::arp_poisoning::is_team;
use super::memory::Memory;
use super::pending::{ANSWER_WAIT, Pending};
use super::probe::{Kind, Probe};
use super::{OBSERVATION, Segment, Signal, Watcher};

/// Claims by two stations within this time conflict. A slower change counts as a reassignment.
const AT_ONCE: Duration = Duration::from_mins(5);

/// How long a conflict between possibly bonded ports is held back, so that one of them can prove
/// the bond by answering a connection to the other.
pub(super) const BOND_WAIT: Duration = Duration::from_mins(5);

/// How long a conflict with a failover partner is held back, so that the new holder can advertise
/// the address twice. A VRRP backup is silent until it takes over.
const FAILOVER_WAIT: Duration = Duration::from_secs(20);

/// A station that has not advertised for this long no longer counts as a failover partner.
const ADVERTISEMENT_LIFE: Duration = Duration::from_mins(10);

/// Maximum advertising stations remembered per address.
const ADVERTISERS_MAX: usize = 8;

/// Addresses remembered.
const ADDRESSES_MAX: usize = 16_384;

type Address = (Segment, std::net::IpAddr);

#[derive(Default)]
struct Claims {
    holder: Option<(MacAddress, Timestamp)>,
    /// The time of the latest conflicting change of holder.
    changed_at: Option<Timestamp>,
    /// The station that DHCP assigned the address to. Cleared when that station claims the address.
    lessee: Option<MacAddress>,
    /// The latest TCP SYN sent to the address.
    call: Option<Call>,
    /// The ports that have answered each other's connections.
    bonded: Vec<MacAddress>,
    advertisers: Vec<Advertiser>,
}

struct Advertiser {
    mac: MacAddress,
    at: Timestamp,
    /// Whether the station has advertised at least twice. A partner must have, so that one forged
    /// advertisement cannot hide a conflict.
    has_repeated: bool,
}

#[derive(Clone, Copy)]
struct Call {
    client: (std::net::IpAddr, Option<MacAddress>),
    /// The MAC address that the SYN was sent to. `None` if another station forwarded the SYN.
    callee: Option<MacAddress>,
    at: Timestamp,
}

pub(super) struct AddressConflict {
    claims: Memory<Address, Claims>,
    /// Conflicts between stations that may yet turn out to be bonded.
    pending: Pending<(Address, [MacAddress; 2])>,
    /// Conflicts over an advertised address, whose new holder may yet advertise it.
    failovers: Pending<(Address, [MacAddress; 2])>,
}

/// Maximum bonded ports remembered per address.
const BONDED_MAX: usize = 8;

impl AddressConflict {
    pub(super) fn new(key: HashKey) -> Self {
        Self {
            claims: Memory::new(key, ADDRESSES_MAX),
            pending: Pending::new(),
            failovers: Pending::new(),
        }
    }

    pub(super) fn is_advertised_by(&mut self, address: Address, mac: MacAddress) -> bool {
        self.claims
            .known(&address)
            .is_some_and(|claims| claims.advertisers.iter().any(|one| one.mac == mac))
    }

    /// Detects bonded ports: returns an observation if a station answers a SYN that was sent to
    /// another MAC address with the same OUI.
    pub(super) fn probe(&mut self, probe: &Probe) -> Option<Signal> {
        let segment = probe.segment();
        if probe.kind == Kind::Syn {
            let (call, client) = (
                &mut self.claims.known(&(segment, probe.target))?.call,
                (probe.source, probe.source_mac),
            );
            // The same client IP address from another MAC address suggests a forwarded SYN, as in
            // ARP poisoning. The answer to such a SYN must not count as proof of a bond.
            let is_forwarded = call
                .is_some_and(|earlier| earlier.client.0 == client.0 && earlier.client != client);
            *call = Some(Call {
                client,
                callee: probe.target_mac.filter(|_| !is_forwarded),
                at: probe.at,
            });
            return None;
        }
        let claims =
            self.claims.known(&(segment, probe.source)).filter(|_| probe.kind == Kind::SynAck)?;
        let call = claims.call.filter(|call| {
            call.client == (probe.target, probe.target_mac)
                && probe.at.since(call.at) <= ANSWER_WAIT
        })?;
        let (callee, answering) = (call.callee?, probe.source_mac?);
        if callee == answering || !is_team(callee, answering) {
            return None;
        }
        for port in [callee, answering] {
            if !claims.bonded.contains(&port) && claims.bonded.len() < BONDED_MAX {
                claims.bonded.push(port);
            }
        }
        let mut bond = probe.signal(OBSERVATION, "");
        bond.device.ip = Some(probe.source);
        bond.show("bond.other_mac", vec![callee.to_string()]);
        Some(bond)
    }

    /// Appends the held-back conflicts that are due, unless their stations have proved to be bonded
    /// ports or failover partners.
    #[inline]
    pub(super) fn settle(&mut self, now: Timestamp, signals: &mut Vec<Signal>) {
        while let Some(((address, macs), signal)) = self.pending.due(now) {
            let is_bond = self.claims.known(&address).is_some_and(|claims| claims.is_bond(macs));
            signals.extend((!is_bond).then_some(signal));
        }
        while let Some(((address, macs), signal)) = self.failovers.due(now) {
            let are_partners = self
                .claims
                .known(&address)
                .is_some_and(|claims| macs.iter().all(|mac| claims.is_partner(*mac, signal.at)));
            signals.extend((!are_partners).then_some(signal));
        }
    }
}

impl Claims {
    fn advertise(&mut self, mac: MacAddress, at: Timestamp) {
        self.advertisers.retain(|one| at.since(one.at) <= ADVERTISEMENT_LIFE);
        if let Some(known) = self.advertisers.iter_mut().find(|one| one.mac == mac) {
            *known = Advertiser { mac, at, has_repeated: true };
        } else if self.advertisers.len() < ADVERTISERS_MAX {
            self.advertisers.push(Advertiser { mac, at, has_repeated: false });
        }
    }

    fn is_partner(&self, mac: MacAddress, now: Timestamp) -> bool {
        let known = self.advertisers.iter().find(|one| one.mac == mac);
        known.is_some_and(|one| one.has_repeated && now.since(one.at) <= ADVERTISEMENT_LIFE)
    }

    fn is_bond(&self, macs: [MacAddress; 2]) -> bool {
        macs.iter().all(|mac| self.bonded.contains(mac))
    }
}

impl Watcher for AddressConflict {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let segment = Segment::of(event);
        let first = |key| event.values(key).first().map_or("", String::as_str);
        if first("dhcp.message_type") == "ack"
            && let Ok(ip) = first("dhcp.your_ip").parse()
        {
            self.claims.of((segment, ip)).lessee = first("dhcp.client_mac").parse().ok();
        }
        if let Some(mac) = event.device.mac {
            for ip in event.values("service.address").iter().filter_map(|text| text.parse().ok()) {
                self.claims.of((segment, ip)).advertise(mac, event.observed_at);
            }
        }
        let claims = !event.values("arp.ip").is_empty() || !event.values("ndp.ip").is_empty();
        let (true, Some(mac), Some(ip)) = (claims, event.device.mac, event.device.ip) else {
            return;
        };
        let claims = self.claims.of((segment, ip));
        let is_leased = claims.lessee.take_if(|lessee| *lessee == mac).is_some();
        if let Some((before, at)) = claims.holder.replace((mac, event.observed_at))
            && before != mac
            && !claims.is_bond([before, mac])
            && event.observed_at.since(at) < AT_ONCE
        {
            let reason = "two stations claim one address within minutes";
            let mut signal =
                Signal::of(event, RuleName::AddressConflict, reason, &["arp.ip", "ndp.ip"]);
            signal.show("signal.other_mac", vec![before.to_string()]);
            let changed = claims.changed_at.replace(event.observed_at);
            if is_leased {
                signal.routine("DHCP assigned the address to the new holder");
            } else if changed.is_some_and(|at| event.observed_at.since(at) < AT_ONCE) {
                signal.show("signal.contested", vec!["true".to_owned()]);
            }
            let is_sole_reply =
                first("arp.operation") == "reply" && event.observed_at.since(at) > ANSWER_WAIT;
            if claims.is_partner(before, event.observed_at) {
                let due = event.observed_at.plus(FAILOVER_WAIT);
                self.failovers.push(due, ((segment, ip), [before, mac]), signal);
            } else if is_sole_reply && !is_leased && is_team(before, mac) {
                self.pending.push(
                    event.observed_at.plus(BOND_WAIT),
                    ((segment, ip), [before, mac]),
                    signal,
                );
            } else {
                signals.push(signal);
            }
        }
    }
}
