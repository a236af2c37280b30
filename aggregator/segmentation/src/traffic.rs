//! Traffic rollups summed over time, and seen from the side of a policy's devices.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use wardmesh_common::id::DeviceId;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::segmentation::{Direction, Ports, Protocol};
use wardmesh_inventory::host_kinds::is_a;
use wardmesh_inventory::services::administration;
use wardmesh_store::rollups::{End, Reply, Row, Scanned};

use crate::addresses::AddressSet;
use crate::care::Care;
use crate::outage::{Silence, Silences};
use crate::reach::Service;
use crate::selection::{OwnServers, Selection, is_personal, may_be_equipment};
use crate::services::{INFRASTRUCTURE, is_group};
use crate::site::{Devices, Site};
use crate::survey::Survey;
use crate::warnings::SHORT_HISTORY;
use crate::{routing, sample};

/// The history that a policy should be learned from and proven on.
pub const RECOMMENDED_DAYS: u64 = 14;

/// Unanswered TCP targets that make a host a scanner, if they outnumber the answered ones.
const SCAN_TARGETS_MIN: usize = 16;

/// In a shorter history, no peer counts as late.
const LATE_AFTER: Duration = Duration::from_hours(48);

/// A logon on this many days is a part of the work with a host, and no visit of a technician.
const ROUTINE_DAYS_MIN: usize = 3;

const HOUR_MILLIS: u64 = 3_600_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    initiator: End,
    responder: End,
    protocol: Protocol,
    port: u16,
    answered: bool,
    is_probe: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Totals {
    pub flows: u64,
    pub bytes: u64,
    pub first: Timestamp,
    pub last: Timestamp,
    /// Since 1970.
    pub(super) days: BTreeSet<u32>,
    /// DNS or TLS names of an external responder.
    pub names: BTreeSet<Arc<str>>,
    pub(crate) application: Option<Arc<str>>,
    /// Not one packet came back.
    is_one_way: bool,
    /// The last packet of the flows to which nothing came back, not even a reset.
    pub(super) last_silent: Timestamp,
    pub(super) silences: Silences,
    /// The last packet of the other flows.
    pub(super) last_reply: Timestamp,
    /// The mean time between those flows, in the latest row with several.
    pub(super) interval: Option<Duration>,
}

/// The traffic of some devices at one site.
#[derive(Debug, Default)]
pub struct Traffic {
    totals: BTreeMap<Key, Totals>,
    /// The hours in which the site had any flow.
    hours: BTreeSet<Timestamp>,
    is_rebuilding: bool,
    survey: Survey,
}

/// The flows between one device and one peer on one service.
#[derive(Clone, Debug)]
pub struct Conversation {
    /// The holder of `address` at the time.
    pub device: DeviceId,
    pub address: IpAddr,
    pub direction: Direction,
    pub peer: End,
    /// The peer's address today; `None` if it lost its address and has no other.
    pub(super) peer_now: Option<IpAddr>,
    pub protocol: Protocol,
    /// 0 for a protocol without ports.
    pub port: u16,
    pub answered: bool,
    /// The client connected, and sent no data.
    is_probe: bool,
    pub totals: Totals,
    /// The reason not to learn from it.
    pub(super) distrust: Option<Distrust>,
    /// The peer is another of the policy's devices.
    pub(super) is_between_subjects: bool,
    /// `device` is a computer or the like at a covered address, and this is not the traffic of equipment.
    pub(super) is_bystander: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Distrust {
    /// With the finding's rule.
    Finding(String),
    /// Either end is a bystander.
    Computer,
    Scan,
    Provisional,
    ProvisionalUnit,
    Unanswered,
    Probe,
    NewOwner,
    LoneInternetPeer,
}

impl fmt::Display for Distrust {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            // Policies store this text, and the console's `policy_warning` reads it.
            Self::Finding(rule) => return write!(f, "open {rule} finding"),
            Self::Computer => "a computer or phone in the covered networks",
            Self::Scan => "scan",
            Self::Provisional => "the peer's medical class is provisional",
            Self::ProvisionalUnit => "the unit's medical class is provisional",
            Self::Unanswered => "unanswered",
            Self::Probe => "the peer only connected, and sent no data",
            Self::NewOwner => "the peer's address has a new owner",
            Self::LoneInternetPeer => {
                "an internet peer that is late, nameless and used by one unit"
            }
        })
    }
}

pub(super) type Flow = ((IpAddr, IpAddr), Protocol, u16);

/// The input of learning and simulation at one site.
pub struct History<'a> {
    pub site: &'a Site,
    pub subjects: Devices,
    pub(super) selection: Arc<Selection>,
    /// A flow between two subjects appears twice in a row, outbound first.
    pub(crate) conversations: Vec<Conversation>,
    traffic: &'a Traffic,
    pub(super) scanners: BTreeSet<IpAddr>,
    managers: BTreeSet<IpAddr>,
    /// The sites whose care networks count too.
    pub(super) others: &'a [Site],
    care: Arc<OnceLock<Care>>,
}

/// A balancer stops using a server whose health checks fail, so its probes are needed.
fn is_balancer(site: &Site, peer: End) -> bool {
    peer.device
        .and_then(|id| site.host(site.whole_of(id)))
        .is_some_and(|host| is_a(host, "load-balancer"))
}

impl Traffic {
    pub fn add(&mut self, row: &Row) {
        let protocol = match row.transport {
            Transport::Link => return,
            // These may be errors or neighbour discovery, which no rule blocks.
            Transport::Icmp if !row.is_answered() || row.protocol.as_deref() == Some("ndp") => {
                return;
            }
            Transport::Icmp => Protocol::ICMP,
            Transport::Tcp => Protocol::TCP,
            Transport::Udp => Protocol::UDP,
            Transport::Other(number) => Protocol::new(number),
        };
        let (port, counts) = (row.port.filter(|_| protocol.has_ports()).unwrap_or(0), &row.counts);
        let key = Key {
            initiator: row.initiator,
            responder: row.responder,
            protocol,
            port,
            // A probe shows that the path is open.
            answered: row.is_answered() || row.is_probe(),
            is_probe: row.is_probe(),
        };
        let totals = self.totals.entry(key).or_insert_with(|| Totals {
            first: counts.first,
            is_one_way: true,
            ..Totals::default()
        });
        totals.flows = totals.flows.saturating_add(counts.flows);
        totals.bytes = totals.bytes.saturating_add(counts.bytes).saturating_add(counts.peer_bytes);
        (totals.first, totals.last) =
            (totals.first.min(counts.first), totals.last.max(counts.last));
        totals.days.insert((row.from.as_millis() / (24 * HOUR_MILLIS)) as u32);
        totals.names.extend(row.peer_name.clone());
        totals.is_one_way &= row.reply == Reply::None;
        if row.reply == Reply::None {
            totals.last_silent = totals.last_silent.max(counts.last);
            totals.silences.add(Silence::of(row));
        } else {
            if counts.flows > 1 && (counts.last >= totals.last_reply || totals.interval.is_none()) {
                totals.interval =
                    Some(counts.last.since(counts.first).div_f64((counts.flows - 1) as f64));
            }
            totals.last_reply = totals.last_reply.max(counts.last);
        }
        if row.protocol > totals.application {
            totals.application.clone_from(&row.protocol);
        }
    }

    /// Adds a row of any host of the site, which shows its care networks and who serves what.
    pub fn survey(&mut self, row: &Row) {
        self.survey.add(row);
    }

    /// Records how complete the scan of a site was.
    pub fn finish(&mut self, site: &Site, scanned: &Scanned) {
        self.hours = scanned.hours.get(&site.id).cloned().unwrap_or_default();
        self.is_rebuilding = scanned.is_rebuilding;
    }

    /// Both ends of each conversation.
    pub(super) fn ends(&self) -> impl Iterator<Item = End> {
        self.totals.keys().flat_map(|key| [key.initiator, key.responder])
    }

    fn scanners(&self) -> BTreeSet<IpAddr> {
        let mut targets = BTreeMap::<_, [usize; 2]>::new();
        for key in self.totals.keys().filter(|key| key.protocol == Protocol::TCP) {
            targets.entry(key.initiator.ip).or_default()[usize::from(key.answered)] += 1;
        }
        let scans =
            |[failed, answered]: [usize; 2]| failed >= SCAN_TARGETS_MIN && failed > 2 * answered;
        targets.into_iter().filter(|(_, counts)| scans(*counts)).map(|(ip, _)| ip).collect()
    }

    /// The client, the server and the port of each connection that was served.
    fn calls(&self) -> impl Iterator<Item = (End, End, u16)> {
        let own = self
            .totals
            .keys()
            .filter(|key| key.answered && !key.is_probe && key.protocol.has_ports());
        own.map(|key| (key.initiator, key.responder, key.port)).chain(self.survey.calls())
    }

    /// The hosts that log on to people's computers, such as a help desk or a management server.
    fn managers(&self, site: &Site) -> BTreeSet<IpAddr> {
        let logons = self.calls().filter(|(_, server, port)| {
            administration::is_logon(Protocol::TCP, *port)
                && server.device.is_some_and(|id| is_personal(site, id))
        });
        logons.map(|(client, ..)| client.ip).collect()
    }

    pub fn history<'a>(&'a self, site: &'a Site, selection: Selection) -> History<'a> {
        let scanners = self.scanners();
        let managers = selection.networks().map(|_| self.managers(site)).unwrap_or_default();
        // Any computer uses the other services.
        let telling = self.calls().filter(|(.., port)| {
            !INFRASTRUCTURE.contains(port)
                && !administration::is_ransomware_path(Protocol::TCP, *port)
        });
        let telling = telling.map(|(client, server, _)| (client, server.ip));
        let servers = OwnServers::of(site, &selection, &managers, telling);
        let mut conversations = Vec::new();
        let included = |end: End| {
            let device = site.whole_of(end.device?);
            selection.includes(device, end.ip).then_some(device)
        };
        for (key, totals) in &self.totals {
            let Key { initiator, responder, protocol, port, answered, is_probe } = *key;
            // A covered network's routers talk to each other whatever its policy says.
            let is_on_link = responder.ip.is_multicast()
                || included(initiator).is_some() && included(responder).is_some();
            if selection.networks().is_some() && is_on_link && routing::is_routing(protocol, port) {
                continue;
            }
            let is_logon = administration::is_logon(protocol, port);
            let is_computer = |device, other: End| {
                selection.is_bystander(site, device)
                    && (is_logon || !servers.serves_fleet(other.ip, device))
            };
            for direction in Direction::BOTH {
                let (own, peer) = direction.order(initiator, responder);
                let Some(device) = included(own) else { continue };
                let mut one = Conversation {
                    device,
                    address: own.ip,
                    direction,
                    peer,
                    peer_now: address_now(site, peer),
                    protocol,
                    port,
                    answered,
                    is_probe,
                    // A connection that began before the period counts as one flow.
                    totals: Totals { flows: totals.flows.max(1), ..totals.clone() },
                    distrust: None,
                    is_between_subjects: included(peer).is_some(),
                    is_bystander: selection.is_bystander(site, device)
                        && (is_logon || !servers.serves(peer.ip, device)),
                };
                let has_computer = is_computer(device, peer)
                    || included(peer).is_some_and(|id| is_computer(id, own));
                // A class policy selects no provisional device, and a network holds any.
                let is_doubtful =
                    selection.networks().is_some() && site.provisional.contains(&device);
                one.distrust = match () {
                    () if has_computer => Some(Distrust::Computer),
                    () if is_doubtful => Some(Distrust::ProvisionalUnit),
                    () => distrust(site, &one, &scanners),
                };
                conversations.push(one);
            }
        }
        distrust_lone_internet_peers(&mut conversations);
        History {
            site,
            subjects: selection.subjects.clone(),
            selection: Arc::new(selection),
            conversations,
            traffic: self,
            scanners,
            managers,
            others: &[],
            care: Arc::default(),
        }
    }
}

/// The reason not to learn from a conversation that lies in its peer or its traffic.
fn distrust(site: &Site, one: &Conversation, scanners: &BTreeSet<IpAddr>) -> Option<Distrust> {
    if let Some(rule) = site.suspicions.rule_about(one) {
        return Some(Distrust::Finding(rule.to_owned()));
    }
    let is_provisional = |id| site.provisional.contains(&site.whole_of(id));
    Some(match () {
        () if !one.is_outbound() && scanners.contains(&one.peer.ip) => Distrust::Scan,
        () if one.peer.device.is_some_and(is_provisional) => Distrust::Provisional,
        () if one.is_probe && !one.is_outbound() && !is_balancer(site, one.peer) => Distrust::Probe,
        () if one.protocol == Protocol::TCP && !one.answered => Distrust::Unanswered,
        () if one.peer_now.is_none() => Distrust::NewOwner,
        () => return None,
    })
}

/// Marks the internet peers without a name that one unit alone began to use in the later half of a history of several days.
fn distrust_lone_internet_peers(all: &mut [Conversation]) {
    let Some((start, end)) = span(all).filter(|(start, end)| end.since(*start) >= LATE_AFTER)
    else {
        return;
    };
    let (middle, mut usual) = (start.plus(end.since(start) / 2), BTreeSet::new());
    let mut users = BTreeMap::new();
    for one in all.iter().filter(|one| one.peer.external) {
        if one.totals.first <= middle
            || !one.totals.names.is_empty()
            || *users.entry(one.peer.ip).or_insert(one.device) != one.device
        {
            usual.insert(one.peer.ip);
        }
    }
    for one in all
        .iter_mut()
        .filter(|one| one.peer.external && !is_group(one.peer.ip) && !usual.contains(&one.peer.ip))
    {
        one.distrust.get_or_insert(Distrust::LoneInternetPeer);
    }
}

/// The times of the first and the last packet.
pub(super) fn span(all: &[Conversation]) -> Option<(Timestamp, Timestamp)> {
    all.iter().map(|one| one.totals.first).min().zip(all.iter().map(|one| one.totals.last).max())
}

fn address_now(site: &Site, peer: End) -> Option<IpAddr> {
    match (peer.device.map(|id| site.whole_of(id)), site.any_holder(peer.ip)) {
        (Some(then), Some(now)) if then != now => {
            site.addresses(then).iter().copied().find(|ip| ip.is_ipv4() == peer.ip.is_ipv4())
        }
        _ => Some(peer.ip),
    }
}

impl Conversation {
    pub(super) fn peer_ip(&self) -> IpAddr {
        self.peer_now.unwrap_or(self.peer.ip)
    }

    pub(super) fn is_outbound(&self) -> bool {
        self.direction == Direction::Outbound
    }

    /// Whether it shows a relation beyond name and time service. Anybody can send a datagram or a ping.
    pub(super) fn is_clinical(&self) -> bool {
        self.protocol.has_ports()
            && (self.is_use() || self.is_outbound())
            && !INFRASTRUCTURE.contains(&self.port)
    }

    /// Whether the peer was served, and did not only probe the port.
    pub(super) fn is_use(&self) -> bool {
        self.answered && self.distrust != Some(Distrust::Probe)
    }

    pub(super) fn service(&self) -> Service {
        Service::new(self.protocol, Ports::one(self.port))
    }

    /// The address that opened it.
    pub(super) fn source(&self) -> IpAddr {
        self.direction.order(self.address, self.peer.ip).0
    }

    /// The same from either end: source, destination, protocol and port.
    pub(super) fn flow(&self) -> Flow {
        (self.direction.order(self.address, self.peer.ip), self.protocol, self.port)
    }

    /// `tcp 104 to 10.0.0.5`.
    pub fn describe(&self) -> String {
        let port =
            if self.protocol.has_ports() { format!(" {}", self.port) } else { String::new() };
        format!("{}{port} {} {}", self.protocol, self.direction.order("to", "from").0, self.peer.ip)
    }
}

impl<'a> History<'a> {
    /// Lets the care networks of other sites count.
    pub fn among(self, others: &'a [Site]) -> Self {
        Self { others, care: Arc::default(), ..self }
    }

    pub fn others(&self) -> &'a [Site] {
        self.others
    }

    pub(super) fn care(&self) -> &Care {
        self.care.get_or_init(|| Care::of(self))
    }

    pub(super) fn survey(&self) -> &Survey {
        &self.traffic.survey
    }

    pub(super) fn devices(&self) -> impl Iterator<Item = &Device> {
        self.subjects.iter().filter_map(|id| self.site.host(*id))
    }

    /// The covered addresses of a network policy.
    pub(super) fn networks(&self) -> Option<&AddressSet> {
        self.selection.networks()
    }

    /// Whether either end of a conversation is a computer or the like at a covered address.
    pub(super) fn has_computer(&self, one: &Conversation) -> bool {
        one.distrust == Some(Distrust::Computer)
            || self.selection.is_bystander(self.site, one.device)
    }

    /// Whether a conversation that a network policy does not learn would be care if its host were equipment.
    pub(super) fn may_be_care(&self, one: &Conversation) -> bool {
        let is_visit = administration::is_logon(one.protocol, one.port)
            && one.totals.days.len() < ROUTINE_DAYS_MIN;
        self.networks().is_some()
            && one.answered
            && !one.is_probe
            && !is_visit
            && !self.managers.contains(&one.peer.ip)
            && may_be_equipment(self.site, one.device)
    }

    /// The covered networks, or else the addresses of the subjects.
    pub(super) fn addresses(&self) -> AddressSet {
        let own =
            || self.subjects.iter().flat_map(|id| self.site.addresses(*id)).copied().collect();
        self.networks().cloned().unwrap_or_else(own)
    }

    /// A peer's device name or DNS name, or else its address.
    pub(super) fn peer_name(&self, one: &Conversation) -> String {
        match one.totals.names.first().filter(|_| one.peer.external) {
            Some(name) => name.to_string(),
            None => self.site.name_at(one.peer_ip()),
        }
    }

    /// The number of days with any traffic of the subjects.
    pub fn days(&self) -> u64 {
        let days = self.conversations.iter().flat_map(|one| &one.totals.days);
        days.collect::<BTreeSet<_>>().len() as u64
    }

    pub(super) fn trusted(&self) -> impl Iterator<Item = &Conversation> {
        self.conversations.iter().filter(|one| one.distrust.is_none())
    }

    /// The conversations that had begun by a time.
    pub(super) fn until(&self, end: Timestamp) -> Self {
        let conversations =
            self.conversations.iter().filter(|one| one.totals.first <= end).cloned().collect();
        Self {
            subjects: self.subjects.clone(),
            selection: Arc::clone(&self.selection),
            conversations,
            scanners: self.scanners.clone(),
            managers: self.managers.clone(),
            care: Arc::clone(&self.care),
            ..*self
        }
    }

    /// The ports on which the subjects were seen to serve an application.
    pub(super) fn served_ports(&self, application: &str) -> BTreeSet<u16> {
        let hosts = self.subjects.iter().filter_map(|id| self.site.hosts.get(id));
        let services = hosts.flat_map(|host| crate::standbys::served(&host.device));
        services.filter(|(_, own)| *own == Some(application)).filter_map(|(port, _)| port).collect()
    }

    /// A peer's address, with its addresses in the other family.
    pub(super) fn peer_addresses(&self, one: &Conversation) -> Vec<IpAddr> {
        let (ip, all) =
            (one.peer_ip(), one.peer.device.map(|id| self.site.addresses(id)).unwrap_or_default());
        all.iter()
            .copied()
            .filter(|other| all.contains(&ip) && other.is_ipv4() != ip.is_ipv4())
            .chain([ip])
            .collect()
    }

    /// The traffic that learning leaves out, by reason.
    pub(super) fn exclusions(&self) -> Vec<String> {
        let mut reasons = BTreeMap::<_, BTreeSet<_>>::new();
        for one in &self.conversations {
            if let Some(reason) = &one.distrust {
                reasons.entry(reason).or_default().insert(one.describe());
            }
        }
        reasons
            .into_iter()
            .map(|(reason, flows)| {
                format!("Not learned at {} ({reason}): {}.", self.site.id, sample(flows))
            })
            .collect()
    }

    /// The gaps in the recorded traffic.
    pub(super) fn blind_spots(&self) -> Vec<String> {
        let (site, hours, mut spots) = (&self.site.id, &self.traffic.hours, Vec::new());
        match self.days() {
            0 => spots.push(format!(
                "No data: no traffic of these devices was recorded at {site} in this period."
            )),
            days @ ..RECOMMENDED_DAYS => spots.push(format!(
                "{SHORT_HISTORY}{site}: {days} of the recommended {RECOMMENDED_DAYS} days. \
                Ask about standby servers, drug library updates, vendor service and rare alarms."
            )),
            _ => {}
        }
        let span = hours
            .first()
            .zip(hours.last())
            .map_or(0, |(first, last)| (last.as_millis() - first.as_millis()) / HOUR_MILLIS + 1);
        if span > hours.len() as u64 {
            spots.push(format!(
                "Gaps at {site}: no flow was recorded in {} of {span} hours.",
                span - hours.len() as u64
            ));
        }
        spots.extend(self.site.outdated_since().map(|at| {
            format!("Old data at {site}: the latest traffic is from {:.10}. Check that the addresses still hold.", at.to_string())
        }));
        if self.traffic.is_rebuilding {
            spots.push("This node is still rebuilding its traffic history.".to_owned());
        }
        if !self.site.silent_sensors.is_empty() {
            spots.push(format!("Silent sensors at {site}: {}.", sample(&self.site.silent_sensors)));
        }
        let devices = |is_wanted: fn(&Conversation) -> bool| -> Devices {
            self.conversations.iter().filter(|one| is_wanted(one)).map(|one| one.device).collect()
        };
        let callers = devices(|one| one.protocol == Protocol::TCP && !one.is_bystander);
        for (problem, devices) in [
            ("Devices without recorded traffic", &self.subjects - &devices(|_| true)),
            (
                "Devices without any reply, as on a one-way mirror,",
                &callers - &devices(|one| !one.totals.is_one_way),
            ),
        ] {
            if !devices.is_empty() {
                spots.push(format!(
                    "{problem} at {site}: {}.",
                    sample(devices.iter().map(|id| self.site.name(*id)))
                ));
            }
        }
        spots
    }
}
