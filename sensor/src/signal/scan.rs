//! Detects host, port and ARP scans, and reports the targets that they tried and reached.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::hash::{Hash, Hasher};
use std::net::IpAddr;

use wardmesh_common::event::{Peer, Service};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::{MacAddress, Transport, ip_text, is_public};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::Signal;
use super::pending::ANSWER_WAIT;
use super::probe::{Kind, Probe};
pub(super) use counter::FOLLOW_UP;
use counter::{Counter, Report};

mod counter;

/// Maximum sample targets in `signal.targets`.
const SAMPLE: usize = 8;

/// Connections to public hosts are probably browsing if at least this percentage is answered.
const BROWSING_ANSWERED_MIN: usize = 50;

/// Connections to many ports may be data transfers if at least this percentage is answered.
const TRANSFER_ANSWERED_MIN: usize = 90;
const FTP: u16 = 21;

/// The key that groups requests into one scan: their source and the part that stays constant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ScanKey {
    /// A scan of one port on many hosts: the source, the port, and whether the hosts are public.
    Hosts(IpAddr, u16, bool),
    /// A scan of many ports on one host: the source and that host.
    Ports(IpAddr, IpAddr),
}

/// Hashes a few `u64` values, which is faster than hashing field by field.
impl Hash for ScanKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let mut address = |ip: IpAddr| match ip {
            IpAddr::V4(ip) => state.write_u64(u64::from(ip.to_bits())),
            IpAddr::V6(ip) => {
                state.write_u64((ip.to_bits() >> 64) as u64);
                state.write_u64(ip.to_bits() as u64);
            }
        };
        match *self {
            Self::Hosts(ip, port, _) => {
                address(ip);
                state.write_u64(1 << 32 | u64::from(port));
            }
            Self::Ports(from, to) => {
                address(from);
                address(to);
            }
        }
    }
}

/// The scan detector. Each kind of scan has its own counter, so that a flood of one kind does not
/// evict the state of the others.
pub(super) struct Scan {
    hosts: Counter<ScanKey, IpAddr>,
    ports: Counter<ScanKey, u16>,
    link: Counter<MacAddress, IpAddr>,
}

impl Scan {
    pub(super) fn new(key: HashKey) -> Self {
        Self { hosts: Counter::new(key), ports: Counter::new(key), link: Counter::new(key) }
    }

    pub(super) fn probe(&mut self, probe: &Probe, now: Timestamp) {
        let Probe { source, target, port, .. } = *probe;
        match (probe.kind, probe.source_mac, probe.target_mac) {
            (Kind::Syn, ..) => {
                self.hosts.request(
                    ScanKey::Hosts(source, port, is_public(&target)),
                    target,
                    probe,
                    now,
                );
                self.ports.request(ScanKey::Ports(source, target), port, probe, now);
            }
            (Kind::SynAck, ..) => {
                self.hosts.answer(ScanKey::Hosts(target, port, is_public(&source)), source, now);
                self.ports.answer(ScanKey::Ports(target, source), port, now);
            }
            // Count only broadcast requests for another address. A unicast request refreshes a
            // cache entry, and a gratuitous one is an announcement.
            (Kind::ArpRequest, Some(asker), None) if source != target => {
                self.link.request(asker, target, probe, now)
            }
            (Kind::ArpReply, _, Some(asker)) => self.link.answer(asker, source, now),
            (Kind::ArpRequest | Kind::ArpReply, ..) => {}
        }
    }

    /// Counts a connection whose outcome is already known.
    pub(super) fn logged(
        &mut self,
        syn: &Probe,
        is_answered: bool,
        now: Timestamp,
        signals: &mut Vec<Signal>,
    ) {
        self.probe(syn, now);
        if is_answered {
            self.probe(
                &Probe { kind: Kind::SynAck, source: syn.target, target: syn.source, ..*syn },
                now,
            );
        }
        self.settle(now.plus(ANSWER_WAIT), signals);
    }

    /// Adds the signals that are due.
    #[inline]
    pub(super) fn settle(&mut self, now: Timestamp, signals: &mut Vec<Signal>) {
        while let Some(report) = self.hosts.due(now) {
            let Probe { source, target, port, .. } = report.probe;
            let mut signal =
                sweep(&report, RuleName::HostScan, "one station tries one port of many hosts");
            signal.service = Some(tcp(Some(port)));
            // This is probably browsing. A web proxy keeps contacting new servers, so apply repeat
            // suppression and restart the count instead of sending follow-up reports.
            if is_public(&target) && report.answered >= BROWSING_ANSWERED_MIN {
                signal.has_news = false;
                self.hosts.reset(ScanKey::Hosts(source, port, true));
            }
            signals.push(signal);
        }
        while let Some(report) = self.ports.due(now) {
            if is_data_transfer(&report) {
                self.ports.reset(ScanKey::Ports(report.probe.source, report.probe.target));
            } else {
                signals.push(port_scan(&report));
            }
        }
        while let Some(report) = self.link.due(now) {
            let mut signal = sweep(
                &report,
                RuleName::ArpScan,
                "one station asks for many addresses of its network",
            );
            signal.show("signal.address", vec![ip_text(report.probe.source)]);
            signals.push(signal);
        }
    }
}

/// Whether the connections look like FTP or RPC transfers, whose server tells the client each port:
/// nearly all were answered, and no port below 1024 answered except FTP's.
fn is_data_transfer(report: &Report<u16>) -> bool {
    report.answered >= TRANSFER_ANSWERED_MIN
        && report.targets.iter().all(|(port, answered)| *port >= 1_024 || !answered || *port == FTP)
}

const fn tcp(port: Option<u16>) -> Service {
    Service { transport: Transport::Tcp, port, protocol: None }
}

fn sweep(report: &Report<IpAddr>, name: RuleName, reason: &'static str) -> Signal {
    let mut signal = Signal { has_news: true, ..report.probe.signal(name, reason) };
    let sample = report.targets.keys().step_by((report.targets.len() / SAMPLE).max(1)).take(SAMPLE);
    signal.show("signal.targets", sample.copied().map(ip_text).collect());
    signal.show("signal.answered", vec![report.answered.to_string()]);
    let [tried, answered] = ranges(&report.targets, |ip| match ip {
        IpAddr::V4(ip) => ip.to_bits().into(),
        IpAddr::V6(ip) => ip.to_bits(),
    });
    signal.show("signal.probed", tried);
    signal.show("signal.reached", answered);
    signal
}

fn port_scan(Report { probe, targets, .. }: &Report<u16>) -> Signal {
    let mut signal = Signal {
        peer: Some(Peer { mac: None, ip: Some(probe.target), port: None }),
        service: Some(tcp(None)),
        has_news: true,
        ..probe.signal(RuleName::PortScan, "one station tries many ports of one host")
    };
    let [tried, open] = ranges(targets, u128::from);
    signal.show("signal.ports", tried);
    if !open.is_empty() {
        signal.show("signal.open_ports", open);
        signal.show("signal.reached", vec![ip_text(probe.target)]);
    }
    signal
}

/// Two lists: all targets, and those that answered. Consecutive targets are written `FIRST-LAST`.
fn ranges<T: Copy + Display>(
    targets: &BTreeMap<T, bool>,
    number: fn(T) -> u128,
) -> [Vec<String>; 2] {
    [true, false].map(|all| {
        let chosen = targets.iter().filter(|(_, answered)| all || **answered);
        let chosen: Vec<T> = chosen.map(|(target, _)| *target).collect();
        let runs = chosen.chunk_by(|one, next| number(*one).wrapping_add(1) == number(*next));
        runs.filter_map(|run| match run {
            [first, .., last] => Some(format!("{first}-{last}")),
            _ => run.first().map(T::to_string),
        })
        .collect()
    })
}
