//! Detects ARP cache poisoning (MITRE ATT&CK T1557.002): unsolicited replies, requests or
//! announcements in which a station claims another station's address.
//!
//! Proxy ARP is not reported, because its replies are solicited. Nor is a failover, because the new
//! holder broadcasts its claim and the old holder then falls silent.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::Peer;
use wardmesh_common::map::HashKey;
use wardmesh_common::net::{MacAddress, ip_text};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::memory::Memory;
use super::probe::{Kind, Probe};
use super::{Segment, Signal};

/// A reply within this time of a request is solicited.
const REPLY_WAIT: Duration = Duration::from_secs(5);

/// The window within which ARP messages are correlated.
const WINDOW: Duration = Duration::from_mins(2);

/// How long a claim stays valid: the ARP timeout of common routers.
const CLAIM_LIFE: Duration = Duration::from_hours(4);

/// The number of unsolicited unicast claims to another station's address at which their sender is
/// reported, unless the two may be teamed adapters. A forged reply is reported at once if its
/// sender is known to have another address.
const REPLIES_MAX: u32 = 3;

/// Maximum entries in each table.
const ENTRIES_MAX: usize = 16_384;

/// A value with the time at which it was last seen.
type Recent<T> = Option<(T, Timestamp)>;

fn within<T>(recent: Recent<T>, span: Duration, now: Timestamp) -> Option<T> {
    recent.filter(|(_, at)| now.since(*at) <= span).map(|(value, _)| value)
}

#[derive(Default)]
struct Address {
    holder: Recent<MacAddress>,
    /// The latest station that announced the address while another held it, and that previous
    /// holder.
    challenge: Recent<(MacAddress, MacAddress)>,
    /// The latest sender of unsolicited unicast replies or forged requests that claim the address,
    /// the latest recipient, and the number of these messages.
    forgery: Recent<(MacAddress, IpAddr, u32)>,
}

pub(super) struct ArpPoisoning {
    addresses: Memory<(Segment, IpAddr), Address>,
    /// The sender IP address in each station's latest broadcast request, other than a gratuitous
    /// one.
    own: Memory<(Segment, MacAddress), Recent<IpAddr>>,
    /// Requests by sender and target. A mirror may tag only one direction, so the VLAN is ignored.
    requests: Memory<(IpAddr, IpAddr), Recent<()>>,
}

impl ArpPoisoning {
    pub(super) fn new(key: HashKey) -> Self {
        Self {
            addresses: Memory::new(key, ENTRIES_MAX),
            own: Memory::new(key, ENTRIES_MAX),
            requests: Memory::new(key, ENTRIES_MAX),
        }
    }

    pub(super) fn probe(&mut self, probe: &Probe) -> Option<Signal> {
        let mac = probe.source_mac.filter(|_| !probe.source.is_unspecified())?;
        match probe.kind {
            Kind::Syn | Kind::SynAck => None,
            _ if probe.source == probe.target => self.announcement(probe, mac),
            Kind::ArpRequest => self.request(probe, mac),
            Kind::ArpReply if probe.target.is_unspecified() && probe.target_mac.is_some() => None,
            Kind::ArpReply if self.is_solicited(probe) => {
                self.address(probe).holder = Some((mac, probe.at));
                None
            }
            Kind::ArpReply if probe.target_mac.is_none() => self.announcement(probe, mac),
            Kind::ArpReply => self.unsolicited(probe, mac),
        }
    }

    /// The station that last claimed an address by broadcast, gratuitous ARP or a solicited reply.
    pub(super) fn holder(&mut self, address: (Segment, IpAddr)) -> Option<MacAddress> {
        self.addresses.known(&address)?.holder.map(|(mac, _)| mac)
    }

    fn address(&mut self, probe: &Probe) -> &mut Address {
        self.addresses.of((probe.segment(), probe.source))
    }

    fn is_solicited(&mut self, reply: &Probe) -> bool {
        let request = self.requests.known(&(reply.target, reply.source));
        request.is_some_and(|request| within(*request, REPLY_WAIT, reply.at).is_some())
    }

    fn has_other_address(&mut self, probe: &Probe, mac: MacAddress) -> bool {
        let own = self.own.known(&(probe.segment(), mac));
        own.and_then(|own| within(*own, CLAIM_LIFE, probe.at))
            .is_some_and(|own| own != probe.source)
    }

    /// Records an ARP request. Reports repeated forged requests, and a station that asks for an
    /// address which it has just claimed as its own to another host.
    fn request(&mut self, probe: &Probe, mac: MacAddress) -> Option<Signal> {
        let segment = probe.segment();
        *self.requests.of((probe.source, probe.target)) = Some(((), probe.at));
        if probe.target_mac.is_none() {
            *self.own.of((segment, mac)) = Some((probe.source, probe.at));
            self.address(probe).holder = Some((mac, probe.at));
        } else if let Some(signal) = self.forged_request(probe, mac) {
            return Some(signal);
        }
        let wanted = self.addresses.known(&(segment, probe.target))?;
        let (forger, victim, _) = within(wanted.forgery, WINDOW, probe.at)?;
        (forger == mac).then(|| signal(probe, probe.target, None, Some(victim)))
    }

    /// Reports repeated unicast requests whose sender IP address belongs to another station. A
    /// single one is not reported, because it may follow a failover.
    fn forged_request(&mut self, probe: &Probe, mac: MacAddress) -> Option<Signal> {
        let holder = within(self.address(probe).holder, CLAIM_LIFE, probe.at)?;
        if is_team(holder, mac) || !self.has_other_address(probe, mac) {
            return None;
        }
        let signal = self.unsolicited(probe, mac)?;
        let (.., requests) = within(self.address(probe).forgery, WINDOW, probe.at)?;
        (requests >= REPLIES_MAX).then_some(signal)
    }

    /// Records an announcement. Reports a station that has another address of its own and takes
    /// this address from the same holder twice within [`WINDOW`].
    fn announcement(&mut self, probe: &Probe, mac: MacAddress) -> Option<Signal> {
        let has_other = self.has_other_address(probe, mac);
        let address = self.address(probe);
        let holder = within(address.holder.replace((mac, probe.at)), CLAIM_LIFE, probe.at);
        let holder = holder.filter(|holder| *holder != mac)?;
        let before = within(address.challenge.replace(((mac, holder), probe.at)), WINDOW, probe.at);
        (has_other && before == Some((mac, holder)))
            .then(|| signal(probe, probe.source, Some(holder), None))
    }

    fn unsolicited(&mut self, probe: &Probe, mac: MacAddress) -> Option<Signal> {
        let has_other = self.has_other_address(probe, mac);
        let address = self.address(probe);
        let holder = within(address.holder, CLAIM_LIFE, probe.at);
        if holder == Some(mac) {
            return None;
        }
        let earlier =
            within(address.forgery, WINDOW, probe.at).filter(|(forger, ..)| *forger == mac);
        let replies = earlier.map_or(1, |(.., replies)| replies.saturating_add(1));
        address.forgery = Some(((mac, probe.target, replies), probe.at));
        let is_team = is_team(holder?, mac);
        (has_other || (replies >= REPLIES_MAX && !is_team))
            .then(|| signal(probe, probe.source, holder, Some(probe.target)))
    }
}

/// Whether two MAC addresses share an OUI and may thus be teamed adapters, which balance load with
/// unsolicited ARP messages.
pub(super) fn is_team(one: MacAddress, other: MacAddress) -> bool {
    one.0[..3] == other.0[..3]
}

fn signal(
    probe: &Probe,
    claimed: IpAddr,
    holder: Option<MacAddress>,
    victim: Option<IpAddr>,
) -> Signal {
    let mut signal =
        probe.signal(RuleName::ArpPoisoning, "a station forges ARP replies for another's address");
    signal.peer = victim.map(|ip| Peer { mac: None, ip: Some(ip), port: None });
    signal.show("signal.claimed", vec![ip_text(claimed)]);
    signal.show("signal.other_mac", holder.iter().map(MacAddress::to_string).collect());
    signal.show("signal.reached", victim.into_iter().map(ip_text).collect());
    signal
}
