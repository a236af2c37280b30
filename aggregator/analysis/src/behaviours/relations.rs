//! The relation of an act's two hosts, which tells a change in the hospital from an attack.

use wardmesh_common::id::DeviceId;
use wardmesh_common::net::Transport;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::segmentation::Direction;
use wardmesh_store::rollups::{HOUR, Row};

use super::acts::{Object, Service, Topic, destination};
use super::baseline::{ANY_TOOL, Among, Key};
use super::case::Case;
use super::concerns::{Ability, Concern, Relation};
use super::disputes::{Distrust, Subject};
use super::history::{Contact, Use};
use super::hosts::Host;
use super::records::are_neighbours;
use super::roles::Role;
use super::weighing::{Deed, Target};
use crate::flows;
use crate::remote_access::{self, Verdict};
use crate::segmentation::needs::{self, Counterpart};
use crate::segmentation::{Call, administration, protocols};

/// The hosts that a usual administration host looks after.
const ADMINISTERED_MIN: usize = 3;

/// The hosts that a monitoring server or a scanner usually tries.
const POLLED_MIN: usize = 5;

/// The protocols in which the sensor would see harm, or which can do none.
const READABLE: [&str; 8] = ["astm", "dicom", "dns", "hl7", "ipp", "ntp", "poct1a", "syslog"];

/// DNS, Kerberos, time, LDAP and logging, which every class needs and which make no host a device's own server.
const COMMON_PORTS: [u16; 6] = [53, 88, 123, 389, 514, 636];

/// The ports on which agents poll Salt, Endpoint Central, Puppet, WSUS, Configuration Manager, Tanium, KACE and BigFix.
pub(super) const UPDATE_PORTS: [u16; 11] =
    [4_505, 4_506, 8_020, 8_140, 8_383, 8_530, 8_531, 10_123, 17_472, 52_230, 52_311];

/// The usual clients that make a server an update server.
const UPDATE_CLIENTS_MIN: usize = 3;

const SNMP: (Transport, Option<u16>) = (Transport::Udp, Some(161));

fn is_common(port: Option<u16>) -> bool {
    port.is_some_and(|port| COMMON_PORTS.contains(&port))
}

pub(super) fn is_administration(row: &Row) -> bool {
    row.remote_tool().is_some() || Call::of(row).is_some_and(administration::administers)
}

impl Case<'_> {
    /// The first of the relations in a deed's row that holds.
    pub(super) fn relation(&self, deed: &Deed<'_>, target: Option<Target>) -> Option<Relation> {
        let vendor = self.vendor_verdict(deed);
        let only_connects = deed.concern.can == Ability::Connect;
        if vendor == Some(Verdict::OutsideWindow) {
            return None;
        }
        let holds = |relation: &Relation| match (relation, target) {
            // A host that may run code on the target gains nothing from any other service.
            (Relation::OwnAdministrator, Some(target)) => {
                (self.usually_administers(self.host.id, target.host.id)
                    || self.administers_domain_of(target))
                    && (target.role.is_medical() || self.is_administrator(self.host.id))
            }
            (Relation::UpdateServer, Some(target)) => self.updates(&target.host),
            _ if only_connects && is_administration(&deed.used.latest) => false,
            (Relation::Installed, _) => self.is_installed(deed, target),
            (Relation::Poller, _) => self.is_poller(&deed.used.latest),
            (Relation::UsualReceiver, _) => self.is_usual_receiver(deed),
            (_, None) => false,
            (Relation::Negotiated, Some(target)) => self.is_negotiated(deed, target),
            (Relation::Need, Some(target)) => self.is_needed(deed, target),
            (_, Some(target)) if only_connects && !self.is_known_service(deed, target) => false,
            (Relation::Vendor, _) => vendor == Some(Verdict::Approved),
            (Relation::OwnServer, Some(target)) => self.is_own_server(target),
            (Relation::UsualTool, Some(target)) => {
                self.may_administer(deed, target) && self.has_usual_tool(deed, target)
            }
            (Relation::Administrator, Some(target)) => self.may_administer(deed, target),
            (Relation::NewServer, Some(target)) => self.is_new_server(deed, target),
            (Relation::Engineer, Some(target)) => {
                vendor.is_none() && self.may_be_engineer(deed, target)
            }
        };
        deed.concern.relations.iter().copied().find(holds)
    }

    /// Whether a relation counts despite the actor's other findings.
    pub(super) fn is_trusted(&self, concern: &Concern, relation: Relation) -> bool {
        match self.distrust {
            // It is a part of the first connection, whoever opens it.
            _ if relation == Relation::Negotiated => true,
            Distrust::None => true,
            Distrust::Doubtful => {
                concern.can != Ability::Connect && relation != Relation::UsualTool
            }
            Distrust::Suspect => false,
        }
    }

    /// Whether the actor is an update server that a computer polls. One that an intruder may hold is none.
    pub(super) fn updates(&self, target: &Host) -> bool {
        let is_server = matches!(self.role, Role::Other | Role::ManagedServer | Role::FileServer);
        let is_computer = matches!(target.role, Role::Office | Role::Other | Role::FileServer);
        if !is_server || !is_computer || self.baseline.disputes.in_incident.contains(&self.host.id)
        {
            return false;
        }
        let own = Object::Host(flows::Host::Device(self.host.id));
        self.history.contacts_with(target.id).iter().any(|contact| {
            // Any computer calls the intranet too, so a web server must also be a usual administration host.
            let is_for_updates = match contact.service {
                Service(Transport::Tcp, Some(80 | 443)) => self.is_administrator(self.host.id),
                Service(_, port) => port.is_some_and(|port| UPDATE_PORTS.contains(&port)),
            };
            let key = Key::new(Topic::Uses(contact.service), &own, Among::Site(&self.history.site));
            contact.direction == Direction::Inbound
                && is_for_updates
                && self.baseline.usual(key, self.now).count() >= UPDATE_CLIENTS_MIN
        })
    }

    /// Whether the sensor reads the service, or the target has offered it before.
    fn is_known_service(&self, deed: &Deed<'_>, target: Target) -> bool {
        let row = &deed.used.latest;
        row.protocol.as_deref().is_some_and(|name| READABLE.contains(&name))
            || self.is_offered(target.host.id, Service::of(row))
    }

    pub(super) fn is_offered(&self, server: DeviceId, service: Service) -> bool {
        let object = Object::Host(flows::Host::Device(server));
        let key = Key::new(Topic::Uses(service), &object, Among::Site(&self.history.site));
        self.baseline.usual(key, self.now).next().is_some()
    }

    fn vendor_verdict(&self, deed: &Deed<'_>) -> Option<Verdict> {
        let row = &deed.used.latest;
        let approvals: Vec<_> = self.state.vendor_approvals(self.tenant).cloned().collect();
        let device = row.responder.device.filter(|_| !approvals.is_empty())?;
        remote_access::review_call(row, &*self.other(device)?, &approvals)
    }

    /// Whether a connection that the pair has open names further ports, as FTP does.
    fn is_negotiated(&self, deed: &Deed<'_>, target: Target) -> bool {
        let Some(call) = Call::of(&deed.used.latest) else { return false };
        // Both ends of RPC have dynamic ports, so a mirror that loses the handshake can turn the call around.
        let may_be_reversed = deed.used.latest.protocol.as_deref() == Some("dcerpc");
        self.history.contacts_with(target.host.id).iter().any(|contact| {
            let direction = if may_be_reversed { Direction::Outbound } else { contact.direction };
            contact.last.plus(HOUR) >= deed.used.first
                && contact.call().is_some_and(|first| protocols::negotiates(first, direction, call))
        })
    }

    /// Whether the class of either host needs the service with a host like the other.
    fn is_needed(&self, deed: &Deed<'_>, target: Target) -> bool {
        let row = &deed.used.latest;
        let (Some(call), Some(server)) = (Call::of(row), self.other(target.host.id)) else {
            return false;
        };
        let is_own_server = self.is_own_server(target);
        // Any host can lack a class, so presumed equipment gains none of care's exemptions.
        let counterpart = |host: &Host, device| Counterpart {
            device,
            is_care: host.role.is_medical()
                && !Device::is_presumed_equipment(device)
                && self.is_established(host, deed.used.first),
            is_own_server,
        };
        is_common(row.port) && self.is_offered(target.host.id, Service::of(row))
            || self.role.is_medical()
                && needs::has(
                    &self.device,
                    Direction::Outbound,
                    call,
                    &counterpart(&target.host, &server),
                )
            || needs::has(&server, Direction::Inbound, call, &counterpart(&self.host, &self.device))
    }

    /// Whether a device and a clinical server, or two servers, usually work together.
    fn is_own_server(&self, target: Target) -> bool {
        let is_server = |host: &Host, role: Role| {
            role.is_protected()
                && role != Role::DomainController
                && !host.is_fixed_function
                && !host.is_desk
        };
        let is_pair = match (self.role, target.role) {
            (Role::MedicalDevice, other) | (other, Role::MedicalDevice) => {
                other == Role::ClinicalSystem && !self.host.is_desk && !target.host.is_desk
            }
            (own, other) => is_server(&self.host, own) && is_server(&target.host, other),
        };
        let peer = target.host.id;
        let is_usual = |contact: &Contact| {
            let (client, server) = contact.direction.order(self.host.id, peer);
            self.period.is_usual(contact.first, self.now)
                && !is_common(contact.service.1)
                && !self.baseline.disputes.covers(client, Subject::device(server), contact.first)
        };
        // Guests move between any two hosts of a cluster.
        let is_cluster = [self.role, target.role] == [Role::Hypervisor; 2];
        is_cluster || is_pair && self.history.contacts_with(peer).iter().any(is_usual)
    }

    /// Whether a server usually uploads to an internet destination, or a device's model usually calls it.
    fn is_usual_receiver(&self, deed: &Deed<'_>) -> bool {
        let row = &deed.used.latest;
        let Some(name) = row.peer_name.as_deref().filter(|_| row.responder.external) else {
            return false;
        };
        let key = Key::new(Topic::Destination, &destination(name), Among::Kind(self.host.kind));
        self.usually_uploads(deed.used)
            || self.host.is_fixed_function && self.baseline.usual(key, self.now).next().is_some()
    }

    pub(super) fn usually_uploads(&self, used: &Use) -> bool {
        let [sent, received] = used.peak(self.since);
        self.is_usual(used) && sent > received
    }

    fn is_administrator(&self, host: DeviceId) -> bool {
        let usual = self.baseline.visits.targets(host).iter().filter(|(first, target)| {
            self.period.is_usual(*first, self.now)
                && !self.baseline.disputes.covers(host, Subject::device(*target), *first)
        });
        usual.count() >= ADMINISTERED_MIN
    }

    fn usually_administers(&self, host: DeviceId, target: DeviceId) -> bool {
        let object = Object::Host(flows::Host::Device(target));
        let key = Key::new(ANY_TOOL, &object, Among::Site(&self.history.site));
        self.baseline.usual(key, self.now).any(|user| user.id == host)
    }

    /// The administrator of one domain controller is that of all.
    fn administers_domain_of(&self, target: Target) -> bool {
        let sessions =
            self.history.uses.iter().filter(|(topic, _)| matches!(topic, Topic::Administers(_)));
        let mut usual =
            sessions.flat_map(|(_, all)| all.values()).filter(|used| self.is_usual(used));
        target.role == Role::DomainController
            && usual.any(|used| self.responder(used).is_some_and(|(_, role)| role == target.role))
    }

    /// Looking after servers gives no right to medical devices, to many new hosts at once, or to run programs on a domain controller.
    fn may_administer(&self, deed: &Deed<'_>, target: Target) -> bool {
        let is_free = target.role != Role::MedicalDevice && !deed.has_spread;
        let is_domain_wide = target.role == Role::DomainController
            && matches!(deed.topic, Topic::Administers(_))
            && deed.used.latest.remote_tool().is_none();
        self.is_administrator(self.host.id)
            && !is_domain_wide
            && (is_free || self.usually_administers(self.host.id, target.host.id))
    }

    /// The keys to the domain are never a matter of course.
    fn has_usual_tool(&self, deed: &Deed<'_>, target: Target) -> bool {
        let uses = self.history.uses.get(&deed.topic).into_iter().flat_map(|all| all.values());
        target.role != Role::DomainController
            && uses.filter(|used| self.is_usual(used)).nth(1).is_some()
    }

    /// Whether a usual administration host has just worked on the actor, or on a target that now has a new service.
    pub(super) fn is_installed(&self, deed: &Deed<'_>, target: Option<Target>) -> bool {
        // An intruder can come through the administration host too.
        if self.takes_protected_data(deed, target) {
            return false;
        }
        let was_visited = |host: &Host| {
            self.baseline.visits.before(host.id, deed.began()).any(|visitor| {
                let is_entitled = self.is_administrator(visitor)
                    || host.role.is_medical() && self.usually_administers(visitor, host.id);
                is_entitled
                    && visitor != self.host.id
                    && self.baseline.disputes.distrust(visitor) < Distrust::Suspect
            })
        };
        let is_new = |target: &Target| {
            !target.is_established
                || deed.concern.can == Ability::Connect
                    && !self.is_offered(target.host.id, Service::of(&deed.used.latest))
        };
        // Software on a person's computer connects and calls its vendor, and does no more.
        let is_software = self.role != Role::Office
            || deed.concern.can == Ability::Connect
            || deed.concern.is_outbound() && deed.concern.amount.is_none();
        is_software && was_visited(&self.host)
            || target.filter(is_new).is_some_and(|one| was_visited(&one.host))
    }

    fn takes_protected_data(&self, deed: &Deed<'_>, target: Option<Target>) -> bool {
        let [sent, received] = deed.amount();
        let is_sender = deed.concern.is_outbound()
            || matches!(deed.topic, Topic::Sent | Topic::Transfer) && sent > received;
        let holder = if is_sender { Some(self.role) } else { target.map(|one| one.role) };
        deed.concern.can == Ability::TakeData && holder.is_some_and(Role::is_protected)
    }

    /// Whether the actor has just arrived among the servers.
    fn is_new_server(&self, deed: &Deed<'_>, target: Target) -> bool {
        let row = &deed.used.latest;
        let is_server =
            |role| !matches!(role, Role::Office | Role::MedicalDevice | Role::Equipment);
        !self.is_established(&self.host, deed.began())
            && is_server(self.role)
            && is_server(target.role)
            && target.role.is_protected()
            && are_neighbours(row.initiator.ip, row.responder.ip)
    }

    /// Whether a visiting computer works on one medical host beside it, or a computer in the VPN has one session.
    fn may_be_engineer(&self, deed: &Deed<'_>, target: Target) -> bool {
        let row = &deed.used.latest;
        let is_on_site = target.role.is_medical()
            && !self.is_established(&self.host, deed.began())
            && are_neighbours(row.initiator.ip, row.responder.ip);
        let network = self.state.network_of(self.tenant, &self.history.site, row.initiator.ip);
        let holds_keys =
            matches!(target.role, Role::DomainController | Role::Hypervisor | Role::BackupServer);
        let is_remote = network.is_some_and(|one| one.zone == "vpn")
            && row.remote_tool().is_some()
            && !holds_keys;
        let mut sessions = self.history.recent(|topic| matches!(topic, Topic::Administers(_)));
        matches!(self.role, Role::Office | Role::Other)
            && (is_on_site || is_remote)
            && sessions.all(|(_, object, used)| object == deed.object || self.is_usual(used))
    }

    /// Whether the actor is a server that usually tries this service, ping or SNMP on many hosts.
    fn is_poller(&self, row: &Row) -> bool {
        let is_server = matches!(self.role, Role::Other | Role::ManagedServer | Role::Equipment);
        let polls = |service: &(Transport, Option<u16>)| {
            let targets =
                self.history.targets.get(service).into_iter().flat_map(|all| all.values());
            targets.filter(|one| self.has_usually_tried(one)).count() >= POLLED_MIN
        };
        is_server && [(row.transport, row.port), (Transport::Icmp, None), SNMP].iter().any(polls)
    }
}
