//! Filters and grades sensors' signals with context that sensors lack, such as which networks are
//! internal.

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;

use super::explain::new_resolvers;
use super::observe::Step;
use crate::correlate::host_role::HostRole;
use crate::correlate::{Severity, catalogue, is_noticed};
use crate::state::detection::alerts::Alert;
use crate::state::detection::exceptions::Applied;
use crate::state::detection::routine::{ANSWERS_ELSEWHERE, BROWSING_ANSWERED_MIN, ROUTINE};
use crate::state::inventory::batch_keys::Word;
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::Field;
use crate::state::inventory::profile::Category;
use crate::state::{Feature, State};

/// Protocols whose messages carry patient data.
const CLINICAL: [&str; 4] = ["astm", "dicom", "hl7", "poct1a"];

/// Whether the device is a fixed-function medical device, which has no reason to scan. Excludes
/// central stations, which search for their bedside monitors.
pub(super) fn is_medical_device(device: &Device) -> bool {
    device.single
        && device.category() == Some(Category::Medical)
        && device.value(Field::Class) != Some("central-station")
}

impl State {
    pub(super) fn evaluate_signal(&mut self, step: &mut Step<'_, '_>, sender: Option<DeviceId>) {
        let name = step.run.words.first(step.event, Word::Signal);
        let name = name.filter(|name| is_noticed(name) || *name == RuleName::ArpPoisoning);
        let Some(rule) =
            name.and_then(catalogue::find).filter(|rule| !self.is_void(step, rule.name))
        else {
            return;
        };
        let is_from_outside = step.party.ip.is_some_and(|ip| self.is_external(step, ip));
        let device = match rule.name {
            // The signal's sender is the refusing server, so the finding is about its peer if that
            // is an internal device.
            RuleName::DicomRefusals => self.inside_peer(step).or(sender),
            RuleName::SuricataAlert if is_from_outside => self.inside_peer(step),
            // If the sender has no row, attribute a weakness to the peer. Do not do so for an
            // attack, because the peer is then the victim.
            _ => sender.or_else(|| self.peer_device(step).filter(|_| !rule.is_act())),
        };
        if let Some(mut alert) = self.signal_alert(step, rule.name, device) {
            self.grade(step, rule.name, &mut alert, device);
            if rule.name == RuleName::DicomRefusals
                && self.is_usual_client(step, &alert)
                && device != sender
            {
                return self.report_refusing_server(step, &alert, sender);
            }
            self.raise_signal(step, alert);
        }
    }

    /// Whether an unexplained alert is about a medical device that has long been at its site.
    fn is_usual_client(&self, step: &Step<'_, '_>, alert: &Alert) -> bool {
        let client = alert.devices.first().and_then(|id| self.device(step.place.tenant, *id));
        self.has(Feature::Paging)
            && alert.severity > Severity::Low
            && client.is_some_and(|row| {
                row.category() == Some(Category::Medical) && self.is_long_known(step, row)
            })
    }

    /// Raises one finding about a DICOM server, however many of its usual clients it rejects.
    fn report_refusing_server(
        &mut self,
        step: &Step<'_, '_>,
        of_client: &Alert,
        server: Option<DeviceId>,
    ) {
        let Some(mut alert) = self.signal_alert(step, RuleName::DicomRefusals, server) else {
            return;
        };
        let tenant = step.place.tenant;
        if self.excuse_signal(tenant, of_client) || self.excuse_signal(tenant, &alert) {
            return;
        }
        let address = alert.facts.source.and_then(|source| source.address()).unwrap_or_default();
        let site = alert.key.site.as_ref().unwrap_or(step.place.site);
        alert.title = format!(
            "{address} at {site} rejects the DICOM associations of known devices: their images are not arriving"
        );
        alert.key.key = format!("by {address}");
        self.raise_signal(step, alert);
    }

    /// Whether to discard a signal because the aggregator's context refutes or supersedes it.
    fn is_void(&self, step: &Step<'_, '_>, rule: RuleName) -> bool {
        match rule {
            RuleName::ClinicalDataInClear => true,
            RuleName::HostScan => {
                step.run.words.parsed(step.event, Word::Answered) >= Some(BROWSING_ANSWERED_MIN)
                    && self.has_external_targets(step)
            }
            RuleName::OtherDnsServers => {
                step.attribute::<String>("signal.before").next().is_some()
                    && new_resolvers(step).is_empty()
            }
            _ => false,
        }
    }

    /// Adjusts an alert's severity by Suricata's priority and the kind of device. Marks the alert
    /// as routine if the device's role authorises the activity or the activity has a known cause.
    fn grade(
        &mut self,
        step: &Step<'_, '_>,
        rule: RuleName,
        alert: &mut Alert,
        device: Option<DeviceId>,
    ) {
        // Suricata's priority: 1 is the highest.
        alert.severity = match step.attribute::<u8>("alert.severity").next() {
            Some(1) => Severity::High,
            Some(3..) => Severity::Low,
            _ => alert.severity,
        };
        let device = device.and_then(|id| self.device(step.place.tenant, id));
        if rule == RuleName::ArpScan
            && self.has(Feature::WeighedHarm)
            && device.is_some_and(is_medical_device)
        {
            alert.severity = Severity::High;
        }
        if let Some((role, id)) = self.authorising_role(step, rule, device) {
            if role != HostRole::Administration {
                alert.severity = Severity::Informational;
            }
            alert.mark_routine(&format!("authorised as {role}"));
            self.count_exception(step.place.tenant, Applied { id, at: alert.at });
        } else if let Some(cause) = device.and_then(|device| self.routine_cause(step, rule, device))
        {
            alert.mark_routine(cause);
        } else if rule == RuleName::HostScan && self.may_have_unseen_answers(step, device) {
            alert.mark_routine(ANSWERS_ELSEWHERE);
        } else if alert.detail.contains_key(ROUTINE) || alert.detail.contains_key("part_of") {
            // The sensor has marked the signal as routine, or another signal reports the same
            // packet.
            alert.severity = alert.severity.min(Severity::Low);
        }
    }

    pub(super) fn has_external_targets(&self, step: &Step<'_, '_>) -> bool {
        let mut targets = step.run.words.values(step.event, Word::Targets).peekable();
        targets.peek().is_some()
            && targets.all(|target| target.parse().is_ok_and(|ip| self.is_external(step, ip)))
    }

    /// The device that is the event's peer; `None` if the peer is external. Adds the device if the
    /// signal arrived before the device's own events.
    fn inside_peer(&mut self, step: &mut Step<'_, '_>) -> Option<DeviceId> {
        let ip = step.peer().ip.filter(|ip| !self.is_external(step, *ip))?;
        self.peer_device(step).or_else(|| {
            let slot = self.routed(step, ip).map(|peer| self.see_sender(step, peer))?;
            Some(self.tables.devices.at(slot)?.id)
        })
    }

    /// Raises an alert for an unencrypted clinical message between an internal and an external
    /// host.
    pub(super) fn watch_clinical_data(
        &mut self,
        step: &Step<'_, '_>,
        device: Option<DeviceId>,
        is_outbound: bool,
    ) {
        let is_api = || {
            ["http.api_client", "http.api_server"]
                .iter()
                .any(|key| step.attribute::<String>(key).next().is_some())
        };
        let is_clinical = |protocol| {
            CLINICAL.contains(&protocol) || protocol == "http" && self.is_v3_or_later() && is_api()
        };
        if !step.protocol.is_some_and(is_clinical) || step.peer().ip.is_none() {
            return;
        }
        let inside = match (step.party.ip.is_some_and(|ip| self.is_external(step, ip)), is_outbound)
        {
            (false, true) => device,
            (true, false) => self.peer_device(step),
            (false, false) | (true, true) => return,
        };
        self.report_signal(step, RuleName::ClinicalDataInClear, inside);
    }

    fn peer_device(&self, step: &Step<'_, '_>) -> Option<DeviceId> {
        self.locate(step.realm(), step.peer(), step.at).map(|(_, row)| row.id)
    }
}
