//! The relation of an act's two hosts, which tells a change in the hospital from an attack.

use wardmesh_common::id::DeviceId;
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::segmentation::Direction;
use wardmesh_inventory::flows;
use wardmesh_inventory::services::call::Call;
use wardmesh_inventory::services::needs::{self, Counterpart};
use wardmesh_inventory::services::{administration, protocols};
use wardmesh_store::rollups::{HOUR, Row};

use super::acts::{Object, Service, Topic, destination};
use super::baseline::{ANY_TOOL, Among, Key};
use super::case::Case;
use super::concerns::{Ability, Relation};
use super::disputes::Subject;
use super::history::{Contact, Use};
use super::hosts::Host;
use super::roles::Role;
use super::weighing::{Deed, Target};
use crate::remote_access::{self, Verdict};

/// The protocols in which the sensor would see harm, or which can do none.
const READABLE: [&str; 8] = ["astm", "dicom", "dns", "hl7", "ipp", "ntp", "poct1a", "syslog"];

/// DNS, Kerberos, time, LDAP and logging, which every class needs and which make no host a device's own server.
const COMMON_PORTS: [u16; 6] = [53, 88, 123, 389, 514, 636];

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
            (Relation::Listed, _) => self.is_listed_job(deed, target),
            // A host that may run code on the target gains nothing from any other service.
            (Relation::OwnAdministrator, Some(target)) => {
                let is_administrator =
                    || self.baseline.is_administrator(&self.history.site, self.host.id, self.now);
                self.usually_administers(target) && (target.role.is_medical() || is_administrator())
            }
            _ if only_connects && is_administration(&deed.used.latest) => false,
            (Relation::UsualReceiver, _) => self.is_usual_receiver(deed),
            (_, None) => false,
            (Relation::Negotiated, Some(target)) => self.is_negotiated(deed, target),
            (Relation::Need, Some(target)) => self.is_needed(deed, target),
            (_, Some(target)) if only_connects && !self.is_known_service(deed, target) => false,
            (Relation::Vendor, _) => vendor == Some(Verdict::Approved),
            (Relation::OwnServer, Some(target)) => self.is_own_server(target),
        };
        deed.concern.relations.iter().copied().find(holds)
    }

    /// Being listed gives no right to run code on a domain controller, and a medical device administers nothing.
    fn is_listed_job(&self, deed: &Deed<'_>, target: Option<Target>) -> bool {
        let is_on_controller = target.is_some_and(|one| one.role == Role::DomainController);
        let is_installation = matches!(deed.concern.can, Ability::RunCode | Ability::ChangeFiles)
            && deed.used.latest.remote_tool().is_none();
        self.has_role(&[HostRole::Administration])
            && self.role != Role::MedicalDevice
            && !(is_on_controller && is_installation)
    }

    /// Whether the sensor reads the service, or the target has offered it before.
    fn is_known_service(&self, deed: &Deed<'_>, target: Target) -> bool {
        let row = &deed.used.latest;
        row.protocol.as_deref().is_some_and(|name| READABLE.contains(&name))
            || self.is_offered(target.host.id, Service::of(row))
    }

    fn is_offered(&self, server: DeviceId, service: Service) -> bool {
        let object = Object::Host(flows::Host::Device(server));
        self.usual_at_site(Topic::Uses(service), &object).next().is_some()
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

    /// Whether the host usually administers a target. The administrator of one domain controller is that of all.
    fn usually_administers(&self, target: Target) -> bool {
        let object = Object::Host(flows::Host::Device(target.host.id));
        let sessions =
            self.history.uses.iter().filter(|(topic, _)| matches!(topic, Topic::Administers(_)));
        let mut usual =
            sessions.flat_map(|(_, all)| all.values()).filter(|used| self.is_usual(used));
        self.usual_at_site(ANY_TOOL, &object).any(|user| user.id == self.host.id)
            || target.role == Role::DomainController
                && usual
                    .any(|used| self.responder(used).is_some_and(|(_, role)| role == target.role))
    }
}
