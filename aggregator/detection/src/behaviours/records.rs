//! Attacks on clinical records: harvesting an archive or a FHIR server, and HL7 messages under another system's name.

use std::net::IpAddr;

use wardmesh_domain::state::detection::alerts::AlertKey;

use super::acts::{Object, Service, Topic};
use super::baseline::USERS_MAX;
use super::case::Case;
use super::concerns::{
    BULK_DICOM, Concern, FHIR_HARVESTING, FHIR_HARVESTING_KNOWN, FORGED_HL7, HARVESTING,
    HARVESTING_KNOWN, HARVESTING_REGULAR, STANDBY_HL7,
};
use super::history::Use;
use super::roles::Role;
use super::statements::{Report, Statement, amount, some};

/// The earlier days on which a regular client has called an archive.
const REGULAR_DAYS_MIN: usize = 3;

pub(super) fn are_neighbours(one: IpAddr, other: IpAddr) -> bool {
    matches!((one, other), (IpAddr::V4(one), IpAddr::V4(other)) if one.octets()[..3] == other.octets()[..3])
}

impl Case<'_> {
    pub(super) fn harvesting(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::Queries,
            |_, archive, _| {
                let calls =
                    self.history.get(Topic::Dicom, archive).filter(|calls| self.is_usual(calls));
                Some(match calls.map(|calls| calls.days.range(..self.since).count()) {
                    None => &HARVESTING,
                    // A reader searches the archive all day, and a scanner does not.
                    Some(REGULAR_DAYS_MIN..) if !self.host.is_fixed_function => &HARVESTING_REGULAR,
                    Some(_) => &HARVESTING_KNOWN,
                })
            },
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let (archive, end) = (verdict.deed.object, &verdict.deed.used.latest.responder);
            let did = format!("listed or retrieved many studies from {}", self.name(end));
            let report = Report { did, evidence: amount(&verdict), techniques: Vec::new() };
            let mut statement = self.state(&verdict, &archive.to_string(), &report)?;
            let transfer = format!("{archive} to {}", self.host.id);
            let site = Some(self.history.site.clone());
            statement.replaces.push(AlertKey::new(BULK_DICOM.rule, site, &transfer));
            Some(statement)
        });
        statements.chain(self.fhir_harvesting()).collect()
    }

    fn fhir_harvesting(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::Fhir,
            |_, server, used| {
                let calls = Topic::Uses(Service::of(&used.latest));
                let is_known = self.role != Role::Office && self.usually(calls, server);
                Some(if is_known { &FHIR_HARVESTING_KNOWN } else { &FHIR_HARVESTING })
            },
        );
        let did = "read many health records from";
        verdicts.iter().filter_map(|verdict| self.on_server(verdict, did, "T1213")).collect()
    }

    fn hl7_concern(&self, name: &Object<'_>, used: &Use) -> Option<&'static Concern> {
        let owners = Vec::from_iter(self.usual_at_site(Topic::Hl7, name));
        let host = &self.host;
        let kinds = owners.iter().filter_map(|user| Some(self.other_host(user.id)?.kind));
        let is_same_model = || kinds.clone().any(|kind| kind == host.kind);
        // The units of one model share a name, and an interface engine forwards the messages of others.
        let has_no_owner =
            !(1..USERS_MAX).contains(&owners.len()) || host.is_fixed_function && is_same_model();
        let is_engine = self.device.services.iter().any(|service| {
            service.serves
                && service.protocol.as_deref() == Some("hl7")
                && self.period.is_usual(service.first_seen, self.now)
        });
        let is_standby = !host.is_workstation
            && !host.is_fixed_function
            && self.period.is_usual(host.first_seen, self.now)
            && owners.iter().any(|user| are_neighbours(user.ip, used.latest.initiator.ip));
        (!has_no_owner && !is_engine).then_some(if is_standby { &STANDBY_HL7 } else { &FORGED_HL7 })
    }

    pub(super) fn hl7_senders(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::Hl7,
            |_, name, used| self.hl7_concern(name, used),
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let used = verdict.deed.used;
            let owners = self.usual_at_site(Topic::Hl7, verdict.deed.object).map(|user| user.ip);
            let name = used.latest.peer_name.as_deref()?;
            let report = Report {
                did: format!(
                    "sent HL7 messages to {} as {name}",
                    self.name(&used.latest.responder)
                ),
                evidence: format!(
                    "It first used the sending application {name} at {:.19}Z",
                    used.first.to_string()
                ),
                techniques: Vec::new(),
            };
            let mut statement = self.state(&verdict, name, &report)?;
            statement.alert.set_detail("normal", format!("That name belongs to {}", some(owners)));
            Some(statement)
        });
        statements.collect()
    }
}
