//! The questions that an approval asks, and the revision that their answers make.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Ports, Prefix, Resolution, Verdict,
};

use crate::addresses::AddressSet;
use crate::grant::{self, ANSWER, ANSWER_NOTE, Amendment};
use crate::needs::{self, Assessed, Status};
use crate::reach::{Reach, Service};
use crate::review::Review;
use crate::roles::Derived;
use crate::sample_of;
use crate::site::Site;
use crate::traffic::{Conversation, History};
use crate::warnings::{Kind, Warning};

/// The hosts or services that a question names.
const NAMED_MAX: usize = 3;

/// The answers about a need that change no rule.
pub const NEED_ANSWERS: [&str; 3] = ["not-needed", "covered", "open"];

/// The same about a network or a name.
const NETWORK_ANSWERS: [&str; 2] = ["hosts", "open"];

/// A network in which the rules pass some services only for the hosts that were seen.
#[derive(Debug, Default)]
pub(super) struct Limited {
    hosts: BTreeSet<IpAddr>,
    services: BTreeSet<(Direction, Service)>,
}

impl Limited {
    /// `inbound tcp 4601`.
    fn describe(&self, most: usize) -> String {
        let each = self.services.iter();
        sample_of(each.map(|(direction, service)| format!("{direction} {service}")), most)
    }

    pub(super) fn warning(&self, network: Prefix) -> Option<Warning> {
        Kind::LimitedNetwork(network, self.describe(usize::MAX)).about(&self.hosts)
    }
}

/// The networks whose cell for a learned service lists hosts.
pub(super) fn limited_networks(
    definition: &Definition,
    resolution: &Resolution,
    reach: &Reach,
    history: &History<'_>,
) -> BTreeMap<Prefix, Limited> {
    let proxies: AddressSet = Derived::Proxies.addresses(history).into_iter().collect();
    let special = proxies.union(&history.addresses());
    let mut all = BTreeMap::<_, Limited>::new();
    for entry in definition.entries.iter().filter(|entry| entry.action == Verdict::Allow) {
        let is_learned = matches!(&entry.peer, Peer::Role(name) if !name.starts_with(ANSWER))
            && Derived::of(&entry.peer).is_none();
        let Some((protocol, ports)) = entry.protocol.zip(entry.ports).filter(|_| is_learned) else {
            continue;
        };
        // The denials cut into a guessed range, but not into its end.
        let probe = Service::new(protocol, Ports::one(ports.last));
        let bound = resolution.peers.get(&entry.peer).into_iter().flatten();
        for host in bound.filter_map(|prefix| prefix.host()) {
            let network = history.site.subnet_of(host);
            let neighbours = AddressSet::from_iter([network]).without(&special);
            if neighbours.contains(host)
                && !reach.external.contains(host)
                && reach.passes(entry.direction, probe, host)
                && !reach.blocked(entry.direction, probe, &neighbours).is_empty()
            {
                let limited = all.entry(network).or_default();
                limited.hosts.insert(host);
                limited.services.insert((entry.direction, Service::new(protocol, ports)));
            }
        }
    }
    all
}

/// A name on the internet that the devices have reached at several addresses.
#[derive(Debug, Default)]
pub(super) struct Moving {
    pub(super) addresses: BTreeSet<IpAddr>,
    services: BTreeSet<Service>,
}

impl Moving {
    /// Whether the rules would block it at some other address.
    pub(super) fn is_limited(&self, reach: &Reach) -> bool {
        let mut each = self.services.iter();
        each.any(|one| !reach.blocked(Direction::Outbound, *one, &reach.external).is_empty())
    }
}

/// The devices' calls to the internet, each with an allowing entry for its service.
pub(super) fn internet_calls<'a>(
    definition: &'a Definition,
    history: &'a History<'_>,
) -> impl Iterator<Item = (&'a Conversation, &'a Entry)> {
    let calls = history.trusted().filter(|one| one.peer.external && one.is_outbound());
    calls.flat_map(|one| {
        let allowing = definition.entries.iter().filter(|entry| {
            entry.action == Verdict::Allow && entry.covers(one.direction, one.protocol, one.port)
        });
        allowing.map(move |entry| (one, entry))
    })
}

pub(super) fn moving_names(
    definition: &Definition,
    history: &History<'_>,
) -> BTreeMap<String, Moving> {
    let mut all = BTreeMap::<_, Moving>::new();
    for (one, entry) in internet_calls(definition, history) {
        if let Peer::Name(name) = &entry.peer
            && one.totals.names.contains(name.as_str())
        {
            let moving = all.entry(name.clone()).or_default();
            moving.addresses.insert(one.peer.ip);
            moving.services.insert(one.service());
        }
    }
    all.retain(|_, moving| moving.addresses.len() > 1);
    all
}

wardmesh_common::closed_set! {
    pub enum PolicyQuestionKind { Need = "need", Network = "network", Name = "name" }
}

#[derive(Debug)]
pub struct Question {
    /// A need's name, a network's prefix, or `dns:NAME`.
    pub id: String,
    pub kind: PolicyQuestionKind,
    pub text: String,
    /// The traffic that is blocked without an answer.
    pub detail: String,
    /// The addresses that the answer `yes` allows, unless it names others.
    pub proposed: Vec<Prefix>,
}

/// `the server PACS-1 and 2 more`.
fn names(site: &Site, hosts: &BTreeSet<IpAddr>) -> String {
    let names: BTreeSet<_> = hosts.iter().map(|ip| site.described_at(*ip)).collect();
    sample_of(names, NAMED_MAX)
}

/// A sentence about those of some hosts that use DHCP, after a space. Empty if none does.
fn lease_note(site: &Site, hosts: impl IntoIterator<Item = IpAddr>) -> String {
    let leased: Vec<_> = hosts.into_iter().filter(|ip| site.is_leased(*ip)).collect();
    if leased.is_empty() {
        return String::new();
    }
    let leased = sample_of(leased, NAMED_MAX);
    format!(
        " A rule for {leased} lasts only as long as the lease, so reserve each address in DHCP."
    )
}

impl Review {
    fn open_needs(&self) -> impl Iterator<Item = &Assessed> {
        self.needs.iter().filter(|one| one.status == Status::Open)
    }

    pub fn questions(&self, site: &Site) -> Vec<Question> {
        let networks = self.limited.iter().map(|(network, limited)| Question {
            id: network.to_string(),
            kind: PolicyQuestionKind::Network,
            text: format!(
                "Only {}, or all of {}?",
                names(site, &limited.hosts),
                site.network_name(*network)
            ),
            detail: format!(
                "Another host there would be blocked: {}.{}",
                limited.describe(NAMED_MAX),
                lease_note(site, limited.hosts.iter().copied())
            ),
            proposed: Vec::new(),
        });
        let vendors = self.moving.iter().map(|(name, moving)| Question {
            id: Peer::Name(name.clone()).to_string(),
            kind: PolicyQuestionKind::Name,
            text: format!(
                "Only the addresses that {name} has had, or {} to the whole internet?",
                sample_of(&moving.services, NAMED_MAX)
            ),
            detail: format!(
                "It has had {} addresses, and its next one would be blocked. An open port also lets an intruder call out.",
                moving.addresses.len()
            ),
            proposed: Vec::new(),
        });
        let needs = self.open_needs().map(|one| Question {
            id: one.need.name.clone(),
            kind: PolicyQuestionKind::Need,
            text: one.need.question.clone(),
            detail: match one.hosts.is_empty() {
                true => one.need.blocked.clone(),
                false => format!(
                    "{} Other devices have this with {}.{}",
                    one.need.blocked,
                    names(site, &one.hosts),
                    lease_note(site, one.hosts.iter().copied())
                ),
            },
            proposed: one.proposed.clone(),
        });
        networks.chain(vendors).chain(needs).collect()
    }
}

/// An answer that changes the rules.
enum Change {
    Network(Prefix),
    /// Opens a name's services to the internet.
    Internet(String),
    Need(&'static needs::Need, Vec<Prefix>),
}

/// Reads one answer. `None` for one that is only recorded.
fn read(id: &str, answer: &str) -> Result<Option<Change>, String> {
    if let Ok(network) = id.parse() {
        return match answer {
            "network" => Ok(Some(Change::Network(network))),
            _ if NETWORK_ANSWERS.contains(&answer) => Ok(None),
            _ => Err(format!(
                "the answer '{answer:.40}' for {id} is none of hosts, network and open"
            )),
        };
    }
    if let Ok(Peer::Name(name)) = id.parse() {
        return match answer {
            "internet" => Ok(Some(Change::Internet(name))),
            _ if NETWORK_ANSWERS.contains(&answer) => Ok(None),
            _ => Err(format!(
                "the answer '{answer:.40}' for {id} is none of hosts, internet and open"
            )),
        };
    }
    let need = needs::find(id)
        .ok_or_else(|| format!("unknown need '{id:.40}': the simulation lists the needs"))?;
    match answer.split_once(':').unwrap_or((answer, "")) {
        ("yes", addresses) => {
            let words = addresses.split([',', ' ']).filter(|word| !word.is_empty());
            Ok(Some(Change::Need(need, words.map(str::parse).collect::<Result<_, _>>()?)))
        }
        _ if NEED_ANSWERS.contains(&answer) => Ok(None),
        _ => Err(format!("the answer '{answer:.40}' is none of not-needed, covered, open and yes")),
    }
}

/// Whether an answer changes the rules.
///
/// # Errors
/// The question or the answer is unknown.
pub fn changes_rules(id: &str, answer: &str) -> Result<bool, String> {
    Ok(read(id, answer)?.is_some())
}

/// The revision with the entries that some answers ask for. `sites` get an empty binding of each new role.
pub fn revise(
    latest: &Draft,
    review: &Review,
    answers: &BTreeMap<String, String>,
    inventory: &Site,
    sites: &[SiteId],
) -> Result<Draft, String> {
    let site = &inventory.id;
    let mut amended = Amendment { definition: latest.definition.clone(), site, sites };
    let mut warnings = Vec::new();
    for (id, answer) in answers {
        let not_asked = || format!("'{id}' is not asked at {site}: see 'wardmesh policies review'");
        let note = format!("{ANSWER_NOTE}{id}");
        match read(id, answer)? {
            Some(Change::Network(network)) => {
                let limited = review.limited.get(&network).ok_or_else(not_asked)?;
                for &(direction, service) in &limited.services {
                    let role = grant::role(ANSWER, direction, service);
                    amended.bind(&role, &[network]);
                    amended.allow(direction, service, role, &note);
                }
                let services = limited.describe(usize::MAX);
                warnings.push(format!("This revision opens {services} for {network} at {site}."));
            }
            Some(Change::Internet(name)) => {
                let services = &review.moving.get(&name).ok_or_else(not_asked)?.services;
                for service in services {
                    amended.allow(Direction::Outbound, *service, Peer::External, &note);
                }
                warnings.push(format!(
                    "This revision opens {} to the internet, at every site that approves it.",
                    sample_of(services, usize::MAX)
                ));
            }
            Some(Change::Need(need, named)) => {
                let assessed = review.needs.iter().find(|one| one.need.name == *id);
                let proposed = &assessed.ok_or_else(not_asked)?.proposed;
                let addresses = if named.is_empty() { proposed } else { &named };
                if addresses.is_empty() {
                    return Err(format!(
                        "no host at {site} is known to offer '{id}': give its addresses, as in {id}=yes:10.0.9.0/24"
                    ));
                }
                amended.bind(&need.role(), addresses);
                for direction in need.directions() {
                    for service in need.services() {
                        amended.allow(direction, service, need.role(), &note);
                    }
                }
                let hosts = sample_of(addresses, usize::MAX);
                let leases = lease_note(inventory, addresses.iter().filter_map(|one| one.host()));
                warnings.push(format!("This revision opens {id} for {hosts} at {site}.{leases}"));
            }
            None => {}
        }
    }
    amended.definition.check()?;
    Ok(Draft {
        definition: amended.definition,
        target: latest.target.clone(),
        origin: format!("answers at {site}"),
        warnings,
    })
}
