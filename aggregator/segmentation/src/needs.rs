//! The traffic that a class may need although its history lacks it, as `knowledge/needs.toml` lists it.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::LazyLock;

use serde::Deserialize;
use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{
    Direction, Family, MULTICAST_GROUPS, Peer, Ports, Prefix, Protocol, Resolution,
};
use wardmesh_store::rollups::End;

use super::Call;
use super::addresses::AddressSet;
use super::grant::ANSWER;
use super::reach::{Reach, Service, Subject};
use super::roles::Derived;
use super::services::is_group;
use super::standbys::served;
use super::traffic::{Conversation, History};
use super::warnings::{Kind, Warning};
use crate::host_kinds::{is_a, is_care_host};
use crate::summary::built_in;

static KNOWN: LazyLock<Vec<Need>> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct File {
        need: Vec<Need>,
    }
    // The tests of the levels fail if the file is invalid.
    toml::from_str(include_str!("../../../knowledge/needs.toml"))
        .map(|file: File| file.need)
        .unwrap_or_default()
});

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Need {
    pub name: String,
    pub question: String,
    /// The traffic that is blocked while it is open.
    pub blocked: String,
    pub source: String,
    #[serde(default)]
    classes: Vec<String>,
    requires: Option<String>,
    peer: OtherEnd,
    direction: Direction,
    #[serde(default)]
    both_ways: bool,
    #[serde(default)]
    applications: Vec<String>,
    #[serde(default)]
    ports: Vec<u16>,
    #[serde(default)]
    opens: Vec<Ports>,
    message: Option<String>,
    #[serde(default)]
    further: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum OtherEnd {
    Care,
    OwnServer,
    Printer,
    Group,
    Elsewhere,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Seen,
    Allowed,
    Open,
}

impl Status {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Seen => "seen",
            Self::Allowed => "allowed",
            Self::Open => "open",
        }
    }
}

/// A need of a policy's devices at one site.
#[derive(Debug)]
pub struct Assessed {
    pub need: &'static Need,
    pub status: Status,
    /// The blocked hosts that offer it to others.
    pub hosts: BTreeSet<IpAddr>,
    /// The hosts that serve it at other sites. A stored warning omits them, because a user of this site alone reads it.
    pub elsewhere: Vec<String>,
    /// The addresses for which the answer `yes` opens it, unless it names others.
    pub proposed: Vec<Prefix>,
}

pub fn find(name: &str) -> Option<&'static Need> {
    KNOWN.iter().find(|need| need.name == name)
}

/// The other end of a device's call.
pub(crate) struct Counterpart<'a> {
    pub(crate) device: &'a Device,
    pub(crate) is_care: bool,
    pub(crate) is_own_server: bool,
}

/// Whether a device's class needs a call with such a host. A need that any host could meet does not count.
pub(crate) fn has(
    device: &Device,
    direction: Direction,
    call: Call<'_>,
    other: &Counterpart<'_>,
) -> bool {
    KNOWN.iter().any(|need| {
        let is_peer = match need.peer {
            OtherEnd::Care => other.is_care,
            OtherEnd::OwnServer => other.is_own_server,
            OtherEnd::Printer => is_a(other.device, "printer"),
            OtherEnd::Group | OtherEnd::Elsewhere => false,
        };
        is_peer
            && need.directions().any(|own| own == direction)
            && need.is_of_class(built_in(), device)
            && (need.has_service(Some(call.port), call.application)
                || need.opens.iter().any(|ports| ports.contains(call.port)))
    })
}

/// Whether a device's class raises or forwards alarms.
pub(super) fn has_alarms(knowledge: &Knowledge, device: &Device) -> bool {
    find("alarms").is_some_and(|need| need.is_of_class(knowledge, device))
}

/// The needs of the classes and the traffic of a policy's devices.
pub(super) fn applying(knowledge: &Knowledge, history: &History<'_>) -> Vec<&'static Need> {
    let speaks = |application: &str| {
        history.trusted().any(|one| one.totals.application.as_deref() == Some(application))
    };
    let applies = |need: &&Need| {
        let has_it = |device: &Device| {
            need.is_of_class(knowledge, device)
                || need.classes.is_empty() && device.is_presumed_equipment()
        };
        history.devices().any(has_it) && need.requires.as_deref().is_none_or(speaks)
    };
    KNOWN.iter().filter(applies).collect()
}

pub(super) fn assess(
    knowledge: &Knowledge,
    reach: &Reach,
    resolution: &Resolution,
    history: &History<'_>,
) -> Vec<Assessed> {
    let needs = applying(knowledge, history).into_iter();
    needs.filter_map(|need| need.assess(knowledge, reach, resolution, history)).collect()
}

impl Need {
    fn is_of_class(&self, knowledge: &Knowledge, device: &Device) -> bool {
        if self.classes.is_empty() {
            return is_care_host(device);
        }
        device
            .value(Field::Class)
            .is_some_and(|own| self.classes.iter().any(|class| knowledge.is_a(own, class)))
    }

    /// The role of the hosts that an answer has named.
    pub(super) fn role(&self) -> Peer {
        Peer::Role(format!("{ANSWER}{}", self.name))
    }

    pub(super) fn directions(&self) -> impl Iterator<Item = Direction> {
        Direction::BOTH.into_iter().filter(|one| self.both_ways || *one == self.direction)
    }

    /// The services that the rules must pass.
    pub(super) fn services(&self) -> Vec<Service> {
        let protocol = if self.peer == OtherEnd::Group { Protocol::UDP } else { Protocol::TCP };
        match self.opens.is_empty() {
            true => vec![Service::UNNAMED],
            false => self.opens.iter().map(|ports| Service::new(protocol, *ports)).collect(),
        }
    }

    /// Whether a call has one of its usual ports. A blocked call shows no application.
    pub(super) fn explains(&self, call: &Conversation) -> bool {
        call.direction == self.direction
            && is_group(call.peer.ip) == (self.peer == OtherEnd::Group)
            && (self.ports.contains(&call.port)
                || self.opens.iter().any(|ports| ports.contains(call.port)))
    }

    fn has_service(&self, port: Option<u16>, application: Option<&str>) -> bool {
        port.is_some_and(|port| self.ports.contains(&port))
            || self.applications.iter().any(|own| Some(own.as_str()) == application)
    }

    /// Whether a device sends the need's message, if it has one.
    fn is_sent_by(&self, device: &Device) -> bool {
        self.message.as_ref().is_none_or(|message| {
            device
                .believed_facts()
                .any(|fact| fact.key() == "hl7.message_type" && fact.value().starts_with(message))
        })
    }

    fn is_seen(&self, history: &History<'_>) -> bool {
        let mut uses = history.trusted().filter(|one| {
            one.direction == self.direction
                && is_group(one.peer.ip) == (self.peer == OtherEnd::Group)
                && self.has_service(Some(one.port), one.totals.application.as_deref())
        });
        !self.further
            && uses.any(|one| {
                history.site.host(one.device).is_some_and(|device| self.is_sent_by(device))
            })
    }

    /// The hosts of this site that offer it to others, each with the service.
    fn offers(&self, history: &History<'_>) -> Vec<(IpAddr, Service)> {
        let site = history.site;
        let host = |end: &End| site.host(end.device?);
        let is_user = |end: &End| match self.peer {
            OtherEnd::Printer => true,
            _ => host(end).is_some_and(|one| {
                is_care_host(one) && !history.subjects.contains(&one.id) && self.is_sent_by(one)
            }),
        };
        let is_trusted = |end: &&End| {
            host(end)
                .is_none_or(|one| !history.subjects.contains(&one.id) && !site.is_doubtful(one.id))
        };
        let mut offers = Vec::new();
        for ((server, protocol, port), calls) in history.survey().lasting() {
            if self.peer == OtherEnd::Group
                || !self.has_service(Some(*port), calls.application.as_deref())
            {
                continue;
            }
            let hosts = match self.direction {
                Direction::Outbound if calls.callers.iter().any(is_user) => vec![server],
                Direction::Inbound if is_user(server) => calls.callers.iter().collect(),
                _ => Vec::new(),
            };
            let service = Service::new(*protocol, Ports::one(*port));
            offers.extend(hosts.into_iter().filter(is_trusted).map(|end| (end.ip, service)));
        }
        offers
    }

    /// The addresses at which a host that has not been seen to offer it may be.
    fn likely_addresses(&self, reach: &Reach, history: &History<'_>) -> AddressSet {
        let known: AddressSet = match self.peer {
            OtherEnd::Care => history.care().networks.iter().copied().collect(),
            OtherEnd::OwnServer => Derived::OwnServers.addresses(history).into_iter().collect(),
            OtherEnd::Group => [MULTICAST_GROUPS].into_iter().collect(),
            OtherEnd::Printer | OtherEnd::Elsewhere => AddressSet::default(),
        };
        let proxies = Derived::Proxies.addresses(history).into_iter().collect();
        match known.is_empty() && self.peer != OtherEnd::Printer {
            true => reach.addresses(&Subject::OtherInternal).only(Family::V4),
            // The devices do not offer it to each other, and a proxy offers nothing.
            false => known.without(&proxies).without(&history.addresses()),
        }
    }

    /// The clinical servers of other sites that offer its service.
    fn servers_elsewhere(&self, knowledge: &Knowledge, history: &History<'_>) -> Vec<String> {
        let offers = |device: &Device| {
            device.value(Field::Class).is_some_and(|class| knowledge.is_a(class, "clinical-server"))
                && served(device).any(|(_, application)| self.has_service(None, application))
        };
        let others = history.others.iter().filter(|other| other.id != history.site.id);
        others
            .flat_map(|other| {
                other
                    .addresses_where(offers)
                    .into_iter()
                    .map(move |ip| format!("{ip} at {}", other.id))
            })
            .collect()
    }

    /// `None` for printing at a site without a printer.
    fn assess(
        &'static self,
        knowledge: &Knowledge,
        reach: &Reach,
        resolution: &Resolution,
        history: &History<'_>,
    ) -> Option<Assessed> {
        let passes_for = |addresses: &AddressSet| {
            let mut each = self.services().into_iter();
            each.all(|service| reach.blocked(self.direction, service, addresses).is_empty())
        };
        let offers = self.offers(history);
        if self.peer == OtherEnd::Printer && offers.is_empty() {
            return None;
        }
        let blocked = offers.iter().filter(|(ip, one)| !reach.passes(self.direction, *one, *ip));
        let mut hosts: BTreeSet<_> = blocked.map(|(ip, _)| *ip).collect();
        let named: AddressSet =
            resolution.peers.get(&self.role()).into_iter().flatten().copied().collect();
        let likely = self.likely_addresses(reach, history);
        let passes_for_likely = passes_for(&likely);
        let status = match () {
            () if !named.is_empty() && passes_for(&named) => Status::Allowed,
            () if !hosts.is_empty() => Status::Open,
            () if self.is_seen(history) => Status::Seen,
            () if passes_for_likely => Status::Allowed,
            () => Status::Open,
        };
        hosts.retain(|_| status == Status::Open);
        let proposed = match self.peer {
            OtherEnd::OwnServer => Vec::from_iter(Derived::OwnServers.addresses(history)),
            OtherEnd::Group => vec![MULTICAST_GROUPS],
            _ => hosts.iter().map(|ip| Prefix::from(*ip)).collect(),
        };
        let elsewhere = match status == Status::Open && !passes_for_likely {
            true => self.servers_elsewhere(knowledge, history),
            false => Vec::new(),
        };
        Some(Assessed { need: self, status, hosts, elsewhere, proposed })
    }
}

impl Assessed {
    pub(super) fn warning(&self) -> Option<Warning> {
        let hosts = self.hosts.iter().map(ToString::to_string).collect();
        (self.status == Status::Open).then_some(Warning { kind: Kind::OpenNeed(self.need), hosts })
    }
}
