//! Derives the homes of networks from one day's twins, as changes to those that are stored.
//!
//! Each twin says which of two sites is nearer to an address. A network's home is the site that no
//! other is nearer than. Silence removes no home.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::homes::{Basis, Division, Home, Learned, network_of};
use wardmesh_domain::state::inventory::networks::SiteNetwork;
use wardmesh_domain::state::{State, Stored};
use wardmesh_store::rollups::DAY;

use super::twins::Day;

/// A home that is older than a day moves only on contrary twins that span this many hours.
const CONTRARY_HOURS_MIN: u8 = 20;

/// A site is asked about a network that it sees from this many more routers away than its home does.
const FARTHER_BY: u16 = 2;

/// A twin's evidence about one of its addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Edge {
    ip: IpAddr,
    near: usize,
    far: usize,
    hour: u8,
}

pub(super) struct Inference<'a> {
    pub(super) state: &'a State,
    pub(super) tenant: &'a TenantId,
    /// Sorted.
    pub(super) sites: &'a [SiteId],
    pub(super) start: Timestamp,
    pub(super) day: &'a Day,
}

impl Inference<'_> {
    pub(super) fn learned(&self) -> Learned {
        let (mut proven, mut timed) = (BTreeSet::new(), BTreeMap::<_, BTreeSet<_>>::new());
        for shared in self.day.shared() {
            let [one, other] = shared.sites;
            let ends = shared.twins.iter().flat_map(|twin| twin.ends.map(|ip| (ip, twin.hour)));
            for (ip, hour) in
                ends.filter(|(ip, _)| shared.sites.iter().any(|site| self.is_host(*site, *ip)))
            {
                match self.day.side(shared.sites, ip) {
                    _ if !shared.is_proven => {
                        _ = timed.entry(network_of(ip)).or_default().insert([one, other])
                    }
                    Ordering::Less => _ = proven.insert(Edge { ip, near: one, far: other, hour }),
                    Ordering::Greater => {
                        _ = proven.insert(Edge { ip, near: other, far: one, hour })
                    }
                    Ordering::Equal => {}
                }
            }
        }
        proven.extend(self.edges_of_the_past());
        let (proven, mut learned) = (Vec::from_iter(proven), Learned::default());
        for edges in proven.chunk_by(|one, other| network_of(one.ip) == network_of(other.ip)) {
            self.place(network_of(edges[0].ip), edges, &mut learned);
        }
        // The weaker kinds of evidence are about the networks that are left when these are committed.
        if learned == Learned::default() {
            timed.iter().for_each(|(prefix, pairs)| self.ask_which(*prefix, pairs, &mut learned));
        }
        if learned == Learned::default() {
            self.review_seen(&mut learned);
        }
        self.divide(&mut learned);
        learned
    }

    /// Traffic from before the upgrade has no marks or distances. Two sites saw the same
    /// conversation in it if later twins have made each the only home of one end.
    fn edges_of_the_past(&self) -> impl Iterator<Item = Edge> {
        let home = |network: IpNet| {
            let proven = self.known(network).into_values();
            let mut all =
                proven.filter(|(_, home)| home.basis == Basis::Connections).map(|one| one.0);
            all.next().filter(|first| all.all(|other| other == *first))
        };
        let crossing =
            self.day.unmarked.iter().filter_map(move |((sites, networks), (ends, hour))| {
                let [client, server] = [home(networks[0])?, home(networks[1])?];
                [[client, server], [server, client]].contains(sites).then_some([
                    Edge { ip: ends[0], near: client, far: server, hour: *hour },
                    Edge { ip: ends[1], near: server, far: client, hour: *hour },
                ])
            });
        crossing.flatten()
    }

    fn is_host(&self, site: usize, ip: IpAddr) -> bool {
        !ip.is_multicast()
            && !ip.is_unspecified()
            && self.state.is_inside(self.tenant, &self.sites[site], ip)
    }

    /// The stored homes of a network, by the position of the far site, each with that of the nearest.
    fn known(&self, prefix: IpNet) -> BTreeMap<usize, (usize, &Home)> {
        let position = |site| self.sites.binary_search(site).ok();
        let all = self.state.homes_of(self.tenant, prefix).into_iter();
        all.filter_map(|home| Some((position(&home.site)?, (position(&home.nearest)?, home))))
            .collect()
    }

    fn home(&self, site: usize, prefix: IpNet, nearest: usize, basis: Basis) -> Home {
        let [site, nearest] = [site, nearest].map(|at| self.sites[at].clone());
        Home {
            tenant: self.tenant.clone(),
            site,
            prefix,
            nearest,
            basis,
            day: self.start,
            since: self.state.at(),
        }
    }

    /// Gives the sites that share a network its nearest one. A network whose addresses are at
    /// several sites is divided.
    fn place(&self, prefix: IpNet, edges: &[Edge], learned: &mut Learned) {
        let mut known = self.known(prefix);
        known.retain(|_, (_, home)| home.basis == Basis::Connections);
        let mut nearer = BTreeMap::<usize, BTreeSet<usize>>::new();
        for edge in edges {
            nearer.entry(edge.far).or_default().insert(edge.near);
        }
        for (site, (nearest, home)) in &known {
            let contrary = edges.iter().filter(|edge| (edge.near, edge.far) == (*site, *nearest));
            let hours = contrary.map(|edge| edge.hour);
            let span = hours.clone().max().zip(hours.min()).map(|(last, first)| last - first);
            let is_young = self.state.at().since(home.since) < DAY;
            if !span.is_some_and(|span| {
                self.start >= home.day && (is_young || span >= CONTRARY_HOURS_MIN)
            }) {
                nearer.entry(*nearest).or_default().remove(site);
                nearer.entry(*site).or_default().insert(*nearest);
            }
        }
        let sources =
            BTreeMap::from_iter(nearer.keys().map(|site| (*site, sources(&nearer, *site))));
        let rivals = BTreeSet::from_iter(sources.values().filter(|all| all.len() > 1).flatten());
        let has_one_rival = |edges: &[Edge]| {
            BTreeSet::from_iter(edges.iter().map(|edge| &edge.near)).intersection(&rivals).count()
                < 2
        };
        if !rivals.is_empty()
            && prefix.prefix_len() < 30
            && edges.chunk_by(|one, other| one.ip == other.ip).all(has_one_rival)
        {
            for half in prefix.subnets(prefix.prefix_len() + 1).into_iter().flatten() {
                let own =
                    Vec::from_iter(edges.iter().copied().filter(|edge| half.contains(&edge.ip)));
                (!own.is_empty()).then(|| self.place(half, &own, learned));
            }
            return;
        }
        for (site, sources) in sources {
            let stored = known.get(&site).map(|(nearest, _)| *nearest);
            let rank = |source: &usize| {
                (
                    Some(*source) != stored,
                    self.day.distance(*source, prefix.addr()).unwrap_or(u16::MAX),
                )
            };
            let nearest = sources.into_iter().min_by_key(rank).filter(|nearest| *nearest != site);
            if let Some(nearest) = nearest.filter(|_| nearest != stored) {
                learned.homes.push(self.home(site, prefix, nearest, Basis::Connections));
            }
        }
        let is_source = |site: &&usize| nearer.get(*site).is_none_or(BTreeSet::is_empty);
        learned
            .withdrawn
            .extend(known.keys().filter(is_source).map(|site| (self.sites[*site].clone(), prefix)));
    }

    /// Records that some pairs of sites share a network, although nothing shows which is nearer.
    fn ask_which(&self, prefix: IpNet, pairs: &BTreeSet<[usize; 2]>, learned: &mut Learned) {
        let known = self.known(prefix);
        let mut groups = BTreeMap::from_iter(
            known
                .iter()
                .filter(|(_, (_, home))| home.basis > Basis::Distance)
                .map(|(site, (nearest, _))| (*site, *nearest)),
        );
        for pair in pairs {
            let [one, other] = pair.map(|site| groups.get(&site).copied().unwrap_or(site));
            // A site that others already name stays the group's nearest.
            let rank = |site: usize| {
                (
                    !groups.values().any(|nearest| *nearest == site),
                    self.day.distance(site, prefix.addr()) != Some(0),
                )
            };
            let (nearest, site) = if rank(other) < rank(one) { (other, one) } else { (one, other) };
            if site != nearest && rank(site).0 {
                groups.insert(site, nearest);
                learned.homes.push(self.home(site, prefix, nearest, Basis::Timing));
            }
        }
    }

    /// Places the networks that a site sees without twins: those that are listed at a site without
    /// sensors, and those that may be another site's.
    fn review_seen(&self, learned: &mut Learned) {
        let unwatched = unwatched_networks(self.state, self.tenant);
        let mut homes = BTreeMap::<_, BTreeSet<_>>::new();
        for home in Home::all(self.state)
            .filter(|one| one.tenant == *self.tenant && one.basis == Basis::Connections)
        {
            homes
                .entry(home.prefix)
                .or_default()
                .extend(self.sites.binary_search(&home.nearest).ok());
        }
        let mut networks = BTreeSet::new();
        for (site, ip) in &self.day.seen {
            let listed = unwatched.iter().filter(|(prefix, _)| prefix.contains(ip));
            let listed = listed.max_by_key(|(prefix, _)| prefix.prefix_len());
            let network = network_of(*ip);
            let prefix = listed
                .map(|one| one.0)
                .filter(|prefix| network.contains(prefix))
                .unwrap_or(network);
            networks.insert((
                prefix,
                *site,
                listed.and_then(|(_, home)| self.sites.binary_search(home).ok()),
            ));
        }
        for (prefix, site, listed) in networks {
            let (distance, is_nearest) = (
                self.day.distance(site, prefix.addr()),
                homes.get(&prefix).is_some_and(|all| all.contains(&site)),
            );
            let is_farther = |home: &&usize| {
                self.day
                    .distance(**home, prefix.addr())
                    .zip(distance)
                    .is_some_and(|(theirs, own)| own >= theirs + FARTHER_BY)
            };
            let distant = homes
                .get(&prefix)
                .filter(|_| !is_nearest)
                .and_then(|all| all.iter().find(is_farther));
            let listed = listed.filter(|_| distance != Some(0)).map(|home| (home, Basis::Listing));
            let Some((nearest, basis)) = listed.or(distant.map(|home| (*home, Basis::Distance)))
            else {
                continue;
            };
            let is_news = self.known(prefix).get(&site).is_none_or(|(stored, home)| {
                home.basis < basis
                    || home.basis == Basis::Listing && basis == home.basis && *stored != nearest
            });
            learned.homes.extend(is_news.then(|| self.home(site, prefix, nearest, basis)));
        }
    }

    fn divide(&self, learned: &mut Learned) {
        let known = BTreeSet::from_iter(Division::all(self.state));
        for ((site, sensors, networks), holds) in self.day.divisions() {
            let division = Division {
                tenant: self.tenant.clone(),
                site: self.sites[site].clone(),
                networks,
                sensors,
            };
            if known.contains(&division) != holds {
                learned.divisions.push((division, holds));
            }
        }
    }
}

/// The networks that are listed at sites without sensors.
pub(super) fn unwatched_networks(state: &State, tenant: &TenantId) -> Vec<(IpNet, SiteId)> {
    let is_unwatched = |row: &&SiteNetwork| {
        row.configured
            && row.tenant == *tenant
            && state.site(tenant, &row.network.site).is_some_and(|site| site.sensors == 0)
    };
    let rows = SiteNetwork::all(state).filter(is_unwatched);
    rows.map(|row| (row.network.prefix, row.network.site.clone())).collect()
}

/// The sites that are nearer than `site`, directly or not, and that no other is nearer than.
fn sources(nearer: &BTreeMap<usize, BTreeSet<usize>>, site: usize) -> BTreeSet<usize> {
    let (mut reached, mut due) = (BTreeSet::from([site]), vec![site]);
    while let Some(site) = due.pop() {
        due.extend(nearer.get(&site).into_iter().flatten().filter(|next| reached.insert(**next)));
    }
    reached.retain(|site| nearer.get(site).is_none_or(BTreeSet::is_empty));
    reached
}
