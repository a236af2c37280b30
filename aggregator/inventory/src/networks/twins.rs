//! Finds the connections that two sensors both saw on one day.
//!
//! *Twins* are two sensors' totals with the same addresses, service, hour and mark. They *cross* if
//! the client is nearer to one site and the server to the other. Twins that cross and agree in time
//! prove that their addresses mean the same hosts at both sites. Each test is needed: sites that
//! were built from one plan have equal addresses, and devices of one model use equal ports.
//!
//! Twins between equal ports, such as those of phones, have only their times. They count where
//! others have shown the clocks' offset, and only if much of their network agrees.

use std::cmp::Ordering;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_domain::state::inventory::homes::network_of;
use wardmesh_store::rollups::{Evidence, HOUR, Witness, floor};

/// Twins agree if their times differ by the sensors' clock offset, to this many milliseconds.
const AGREEMENT_MILLIS: i32 = 500;

/// Agreeing twins that prove anything. They must also be the majority, and of two conversations.
const TWINS_MIN: usize = 3;

/// The twins of one conversation and pair of sensors that are kept.
const TWINS_PER_CONVERSATION: usize = 2;

/// Two sensors divide a pair of networks if this many of their hours can be compared, and under a
/// fifth have the same mark. A sensor that sees half of another's connections has half of its marks.
const COMPARED_MIN: u32 = 8;

/// A site's position and one of its sensors.
type Sensor = (usize, u16);

#[derive(Clone, Copy, Debug)]
pub(super) struct Twin {
    pub(super) ends: [IpAddr; 2],
    pub(super) hour: u8,
    conversation: u32,
    /// The first sensor's time minus the second's.
    millis: i32,
    has_equal_ports: bool,
}

/// The twins of two sites that agree in time.
pub(super) struct Shared {
    pub(super) sites: [usize; 2],
    pub(super) twins: Vec<Twin>,
    /// Enough of them cross. Otherwise nothing shows which site is nearer.
    pub(super) is_proven: bool,
}

/// Two sensors of a site, and the networks of some clients and servers.
pub(super) type Pairing = (usize, (u16, u16), (IpNet, IpNet));

/// Two sites, and the networks of some clients and servers.
type Between = ([usize; 2], [IpNet; 2]);

#[derive(Default)]
pub(super) struct Day {
    hops: HashMap<(usize, IpAddr), u16>,
    /// The median hops of each network's addresses, so that one forged TTL changes nothing.
    distances: HashMap<(usize, IpNet), u16>,
    /// The addresses in the flows that each site saw.
    pub(super) seen: HashSet<(usize, IpAddr)>,
    twins: BTreeMap<[Sensor; 2], Vec<Twin>>,
    /// For two sites and networks, a conversation that both saw in one hour, one of them without a mark.
    pub(super) unmarked: BTreeMap<Between, ([IpAddr; 2], u8)>,
    /// The hours that were compared, and those with the same mark.
    compared: BTreeMap<Pairing, [u32; 2]>,
    conversations: u32,
}

impl Evidence for Day {
    fn distance(&mut self, site: usize, ip: IpAddr, hops: u16) {
        self.hops.entry((site, ip)).and_modify(|least| *least = hops.min(*least)).or_insert(hops);
        self.seen.insert((site, ip));
    }

    fn conversation(&mut self, ends: [IpAddr; 2], witnesses: &[Witness]) {
        self.conversations += 1;
        let mut sites = Vec::from_iter(witnesses.iter().map(|one| one.site));
        sites.sort_unstable();
        sites.dedup();
        self.seen.extend(sites.into_iter().flat_map(|site| ends.map(|ip| (site, ip))));
        for of_hour in witnesses.chunk_by(|one, other| one.hour == other.hour) {
            for (at, one) in of_hour.iter().enumerate() {
                for other in &of_hour[at + 1..] {
                    match one.site == other.site {
                        true => self.compare(ends, [one, other]),
                        false => self.pair(ends, [one, other]),
                    }
                }
            }
        }
    }
}

impl Day {
    fn pair(&mut self, ends: [IpAddr; 2], [one, other]: [&Witness; 2]) {
        if one.is_unmarked() || other.is_unmarked() {
            let key = ([one.site, other.site], ends.map(network_of));
            self.unmarked.entry(key).or_insert((ends, one.hour));
        }
        let mut marks =
            one.marks().into_iter().zip(other.marks()).filter_map(|(own, theirs)| own.zip(theirs));
        let Some((own, theirs)) = marks.find(|(own, theirs)| own.has_same_port(*theirs)) else {
            return;
        };
        let twins = self.twins.entry([one, other].map(|one| (one.site, one.sensor))).or_default();
        let oldest = twins.len().checked_sub(TWINS_PER_CONVERSATION).map(|at| twins[at]);
        let twin = Twin {
            ends,
            hour: one.hour,
            conversation: self.conversations,
            millis: own.millis() - theirs.millis(),
            has_equal_ports: own.is_of_equal_ports() || theirs.is_of_equal_ports(),
        };
        // The first and the latest hour show how long it has lasted.
        if oldest.is_some_and(|oldest| oldest.conversation == twin.conversation) {
            twins.pop();
        }
        twins.push(twin);
    }

    /// Compares the marks of single connections that both sensors would have seen if they copied each other.
    fn compare(&mut self, ends: [IpAddr; 2], [one, other]: [&Witness; 2]) {
        let mut marks =
            one.marks().into_iter().zip(other.marks()).filter_map(|(own, theirs)| own.zip(theirs));
        let Some((own, theirs)) =
            marks.find(|(own, theirs)| !own.is_of_summary() && !theirs.is_of_summary())
        else {
            return;
        };
        let was_active = |witness: &Witness, millis: i32| {
            let [first, last] = [witness.counts.first, witness.counts.last]
                .map(|at| at.since(floor(witness.counts.first, HOUR)).as_millis());
            (first..=last).contains(&u128::from(millis.unsigned_abs()))
        };
        let is_same = own.has_same_port(theirs);
        if is_same || was_active(other, own.millis()) && was_active(one, theirs.millis()) {
            let pairing = (one.site, (one.sensor, other.sensor), ends.map(network_of).into());
            let [all, same] = self.compared.entry(pairing).or_default();
            (*all, *same) = (*all + 1, *same + u32::from(is_same));
        }
    }

    /// Call this once all evidence is in.
    pub(super) fn finish(&mut self) {
        let mut all = HashMap::<_, Vec<_>>::new();
        for ((site, ip), hops) in self.hops.drain() {
            all.entry((site, network_of(ip))).or_default().push(hops);
        }
        self.distances = all.into_iter().map(|(key, mut hops)| (key, median(&mut hops))).collect();
    }

    /// The routers between a site's sensors and the network of an address, if any packet showed them.
    pub(super) fn distance(&self, site: usize, ip: IpAddr) -> Option<u16> {
        self.distances.get(&(site, network_of(ip))).copied()
    }

    /// `Less` if an address is nearer to the first site. An unknown distance is the farthest.
    pub(super) fn side(&self, sites: [usize; 2], ip: IpAddr) -> Ordering {
        let [own, other] = sites.map(|site| self.distance(site, ip).unwrap_or(u16::MAX));
        own.cmp(&other)
    }

    /// For each pairing with enough evidence, whether its sensors divide its connections.
    pub(super) fn divisions(&self) -> impl Iterator<Item = (Pairing, bool)> {
        let enough = self.compared.iter().filter(|(_, [all, _])| *all >= COMPARED_MIN);
        enough.map(|(pairing, [all, same])| (*pairing, same * 5 < *all))
    }

    fn crosses(&self, sites: [usize; 2], twin: &Twin) -> bool {
        let [client, server] = twin.ends.map(|ip| self.side(sites, ip));
        client.is_ne() && client == server.reverse()
    }

    /// The agreeing twins of each pair of sensors whose clocks' offset is known.
    pub(super) fn shared(&self) -> impl Iterator<Item = Shared> {
        let offsets = BTreeMap::from_iter(self.twins.iter().filter_map(|(sensors, twins)| {
            let sites = sensors.map(|(site, _)| site);
            Some((*sensors, offset(twins.iter().filter(|twin| self.crosses(sites, twin)))?))
        }));
        let clocks = Clocks::of(&offsets);
        self.twins.iter().filter_map(move |(sensors, twins)| {
            let sites = sensors.map(|(site, _)| site);
            let own = offsets.get(sensors).copied();
            if let Some(offset) = own.or_else(|| clocks.offset(*sensors)) {
                // Between sensors with enough twins, one end may be silent or on the internet.
                let is_on_path = |twin: &&Twin| match own.is_some() && !twin.has_equal_ports {
                    true => self.side(sites, twin.ends[0]) != self.side(sites, twin.ends[1]),
                    false => self.crosses(sites, twin),
                };
                let twins = agreeing(twins.iter().filter(is_on_path), offset);
                return Some(Shared { sites, twins, is_proven: true });
            }
            let is_unmeasured = |twin: &&Twin| {
                twin.ends
                    .iter()
                    .all(|ip| sites.iter().any(|site| self.distance(*site, *ip).is_none()))
            };
            let offset = offset(twins.iter().filter(is_unmeasured))?;
            let twins = agreeing(twins.iter().filter(is_unmeasured), offset);
            Some(Shared { sites, twins, is_proven: false })
        })
    }
}

/// Each sensor's clock against that of the first sensor which it is linked to by known offsets.
/// Two hospitals have few connections with each other, but many with the data centre.
struct Clocks(BTreeMap<Sensor, (Sensor, i32)>);

impl Clocks {
    fn of(offsets: &BTreeMap<[Sensor; 2], i32>) -> Self {
        let mut links = BTreeMap::<_, Vec<_>>::new();
        for (&[one, other], &offset) in offsets {
            links.entry(one).or_default().push((other, -offset));
            links.entry(other).or_default().push((one, offset));
        }
        let mut clocks = BTreeMap::new();
        for &first in links.keys() {
            let mut due = VecDeque::from([(first, 0)]);
            while let Some((sensor, ahead)) = due.pop_front() {
                if let Entry::Vacant(unknown) = clocks.entry(sensor) {
                    unknown.insert((first, ahead));
                    due.extend(links[&sensor].iter().map(|(next, step)| (*next, ahead + step)));
                }
            }
        }
        Self(clocks)
    }

    fn offset(&self, [one, other]: [Sensor; 2]) -> Option<i32> {
        let ((first, own), (same, theirs)) = self.0.get(&one).zip(self.0.get(&other))?;
        (first == same).then_some(own - theirs)
    }
}

/// The twins that agree with an offset. Hosts that report often agree by chance, so those between
/// equal ports count only if a third of the conversations between their networks do.
fn agreeing<'a>(twins: impl Iterator<Item = &'a Twin> + Clone, offset: i32) -> Vec<Twin> {
    let mut conversations = HashMap::<_, [BTreeSet<u32>; 2]>::new();
    for twin in twins.clone().filter(|twin| twin.has_equal_ports) {
        let [all, agreed] = conversations.entry(twin.ends.map(network_of)).or_default();
        all.insert(twin.conversation);
        agreed.extend(agrees(twin, offset).then_some(twin.conversation));
    }
    let is_usual = |twin: &Twin| {
        let [all, agreed] = conversations[&twin.ends.map(network_of)].each_ref().map(BTreeSet::len);
        agreed >= TWINS_MIN && 3 * agreed >= all
    };
    let twins =
        twins.filter(|twin| agrees(twin, offset) && (!twin.has_equal_ports || is_usual(twin)));
    twins.copied().collect()
}

/// The lower median of at least one value.
fn median<T: Ord + Copy>(values: &mut [T]) -> T {
    *values.select_nth_unstable((values.len() - 1) / 2).1
}

const fn agrees(twin: &Twin, offset: i32) -> bool {
    (twin.millis - offset).abs() <= AGREEMENT_MILLIS
}

/// The clock offset of two sensors, if enough of their twins agree on it.
fn offset<'a>(twins: impl Iterator<Item = &'a Twin> + Clone) -> Option<i32> {
    let twins = twins.filter(|twin| !twin.has_equal_ports);
    let mut all = Vec::from_iter(twins.clone().map(|twin| twin.millis));
    let offset = (all.len() >= TWINS_MIN).then(|| median(&mut all))?;
    let agreeing =
        Vec::from_iter(twins.filter(|twin| agrees(twin, offset)).map(|twin| twin.conversation));
    let is_enough = agreeing.len() >= TWINS_MIN && 2 * agreeing.len() > all.len();
    (is_enough && BTreeSet::from_iter(agreeing).len() > 1).then_some(offset)
}
