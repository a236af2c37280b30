//! Whether a policy passes the traffic that its classes may need, although their history lacks it.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::Deref;
use std::sync::LazyLock;

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{
    Direction, Family, MULTICAST_GROUPS, Peer, Ports, Prefix, Protocol, Resolution,
};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::host_kinds::is_care_host;
use wardmesh_inventory::services::needs::{ClassNeed, OtherEnd, class_needs};
use wardmesh_store::rollups::End;

use crate::addresses::AddressSet;
use crate::grant::ANSWER;
use crate::reach::{Reach, Service, Subject};
use crate::roles::Derived;
use crate::services::is_group;
use crate::standbys::served;
use crate::traffic::{Conversation, History};
use crate::warnings::{Kind, Warning};

static KNOWN: LazyLock<Vec<Need>> = LazyLock::new(|| class_needs().iter().map(Need).collect());

/// A class's need, as a question about a policy.
#[derive(Debug)]
pub struct Need(&'static ClassNeed);

impl Deref for Need {
    type Target = ClassNeed;

    fn deref(&self) -> &ClassNeed {
        self.0
    }
}

wardmesh_common::closed_set! {
    pub enum Status {
        Seen = "seen",
        Allowed = "allowed",
        Open = "open",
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
    /// The role of the hosts that an answer has named.
    pub(super) fn role(&self) -> Peer {
        Peer::Role(format!("{ANSWER}{}", self.name))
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
