//! Marks findings that routine operation explains, and recognises MAC addresses that many devices share by design.

use std::collections::BTreeSet;

use wardmesh_common::net::{MacAddress, Transport};
use wardmesh_common::rule::RuleName;

use super::alerts::Alert;
use super::findings::{Cause, Finding, Severity};
use super::learning::ADMINISTRATION_PORTS;
use super::suppressions::Scope;
use crate::correlate::{CAMPAIGN_SITES_MIN, Verdict, catalogue};
use crate::state::State;
use crate::state::inventory::devices::Device;

/// The member of a finding's `detail` that holds the explanation.
pub const ROUTINE: &str = "routine";

/// The explanation of a host scan that is low until the leader has read the site's other sensors.
pub const ANSWERS_ELSEWHERE: &str = "another sensor of the site may see the answers";

/// Minimum percentage of a scan's targets that must answer for it to resemble routine polling.
pub const KNOWN_ANSWERED_MIN: u8 = 90;

/// Connections to many external hosts are browsing, not a scan, if at least this percentage is
/// answered.
pub const BROWSING_ANSWERED_MIN: u8 = 50;

/// Firewall and router clusters derive these from a group number, which is often the same at every site.
const CLUSTERS: &[&[u8]] = &[
    &[0x00, 0x09, 0x0f, 0x09], // FortiGate, groups 0 to 255
    &[0xe0, 0x23, 0xff, 0xfc], // FortiGate, further groups
    &[0xe0, 0x23, 0xff, 0xfd],
    &[0xe0, 0x23, 0xff, 0xfe],
    &[0x00, 0x1b, 0x17, 0x00], // Palo Alto Networks
    &[0xb4, 0x0c, 0x25, 0xe0],
    &[0x00, 0x10, 0xdb, 0xff],       // Juniper SRX
    &[0x00, 0x1c, 0x7f, 0x00],       // Check Point ClusterXL
    &[0x00, 0x1c, 0x73, 0x00, 0x00], // Arista VARP
];

/// OUIs of manufacturers of docking stations and USB Ethernet adapters, from the IEEE registry.
const DOCKS: &[[u8; 3]] = &[
    [0x00, 0x0e, 0xc6], // ASIX
    [0x00, 0x24, 0x9b], // Action Star
    [0x00, 0x50, 0xb6], // Good Way
    [0x00, 0xe0, 0x4c], // Realtek
    [0x0c, 0x37, 0x96], // BizLink
    [0x3c, 0x18, 0xa0], // Luxshare
    [0x80, 0x3f, 0x5d], // Winstars
    [0x9c, 0xeb, 0xe8], // BizLink
    [0xa0, 0xce, 0xc8], // CE Link
];

/// Whether a MAC address belongs to a VRRP, HSRP or GLBP group or a firewall cluster.
pub fn is_virtual(mac: MacAddress) -> bool {
    (mac.is_reused() && !mac.is_local()) || CLUSTERS.iter().any(|prefix| mac.0.starts_with(prefix))
}

pub fn is_dock(mac: MacAddress) -> bool {
    DOCKS.iter().any(|oui| mac.0.starts_with(oui))
}

impl Device {
    /// Whether it may be an ordinary computer.
    pub fn is_general_purpose(&self) -> bool {
        !self.router && self.answers().is_none_or(|answers| answers.traits.is_general_purpose())
    }
}

impl Alert {
    /// Lowers a signal that has a harmless twin to a question. A scan of administration ports, or by a medical device, has none.
    pub fn ask_if_doubtful(&mut self, is_by_medical_device: bool) {
        let Some(rule) = catalogue::find(&self.key.rule).filter(|rule| rule.has_twin) else {
            return;
        };
        let is_of_administration = self.facts.transport != Some(Transport::Udp)
            && self.facts.ports.iter().any(|port| ADMINISTRATION_PORTS.contains(port));
        if !(rule.is_scan() && (is_by_medical_device || is_of_administration)) {
            self.severity = self.severity.min(Severity::Medium);
        }
    }

    /// Lowers the alert to low severity, at which it feeds no campaign.
    pub(in crate::state) fn mark_routine(&mut self, explanation: &str) {
        self.severity = self.severity.min(Severity::Low);
        self.detail.insert(ROUTINE.to_owned(), explanation.to_owned());
    }
}

impl State {
    /// Whether a suppression covers sources of a campaign, and the other sources are at too few sites to form one.
    pub(super) fn dissolves_campaign(&self, scope: &Scope, finding: &Finding) -> bool {
        let is_source =
            |wanted| finding.devices.iter().any(|id| self.whole_of(*id) == self.whole_of(wanted));
        let covers_source = finding.rule == RuleName::Campaign
            && !self.is_v1()
            && scope.device.is_some_and(is_source)
            && scope.rule.as_ref().is_none_or(|rule| *rule == finding.cause.subject);
        covers_source && {
            // `finding` may be one site's part.
            let parts =
                self.campaign_parts(self.finding_by_cause(&finding.cause).unwrap_or(finding));
            let sites = parts
                .iter()
                .filter(|part| !self.hides(scope, part))
                .flat_map(|part| part.own_sites());
            sites.collect::<BTreeSet<_>>().len() < CAMPAIGN_SITES_MIN
        }
    }

    /// Turns `identity-concurrent` into `identity-vendor-duplicate` for an address that is shared by design.
    pub(in crate::state) fn excuse_shared_mac(
        &self,
        device: &Device,
        mut verdicts: Vec<(Cause, Verdict)>,
    ) -> Vec<(Cause, Verdict)> {
        let (mac, owner) = match device.mac().filter(|_| !self.is_v1()) {
            Some(mac) if is_virtual(mac) => (mac, "firewall or router clusters"),
            Some(mac) if is_dock(mac) && device.is_general_purpose() => {
                (mac, "docking stations or USB adapters")
            }
            _ => return verdicts,
        };
        for (_, verdict) in
            verdicts.iter_mut().filter(|(_, one)| one.rule == RuleName::IdentityConcurrent)
        {
            (verdict.rule, verdict.severity) = (RuleName::IdentityVendorDuplicate, Severity::Low);
            verdict.title = format!("{mac} is shared by {owner} at several sites");
            verdict.detail.insert(ROUTINE.to_owned(), format!("an address of {owner}"));
        }
        verdicts
    }
}
