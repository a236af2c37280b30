//! Rules on sensors' signals and on baseline deviations: one finding for each kind and site.

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;

use super::super::{DEVICES_MAX, Rule, Severity, Subject, Verdict};

/// A kind of signal.
pub(super) struct Kind {
    /// What sensors call it, which is the finding's name as well.
    pub(super) name: RuleName,
    severity: Severity,
    /// Somebody does it, so that it can move from site to site: else it is a state that many sites share.
    pub(super) is_act: bool,
    /// What happens, after the number of devices.
    what: &'static str,
}

const fn act(name: RuleName, severity: Severity, what: &'static str) -> Kind {
    Kind { name, severity, is_act: true, what }
}

const fn state(name: RuleName, severity: Severity, what: &'static str) -> Kind {
    Kind { name, severity, is_act: false, what }
}

const fn news(name: RuleName, severity: Severity, what: &'static str) -> Kind {
    Kind { name, severity, is_act: false, what }
}

/// What the state notices itself, of devices and what they do.
const OWN: &[Kind] = &[
    news(RuleName::ClassChanged, Severity::Medium, "say that they are something else than before"),
    news(RuleName::InventoryFull, Severity::High, "were refused or evicted: the inventory is full"),
    news(RuleName::NewDevice, Severity::Low, "were never seen before"),
    news(RuleName::NewModel, Severity::Low, "are of a make and model that no site had before"),
    news(
        RuleName::NewOutsidePeer,
        Severity::Medium,
        "spoke to an address on the internet that none had spoken to",
    ),
    news(RuleName::NewService, Severity::Medium, "speak in a way that they did not before"),
    news(
        RuleName::NewSitePeer,
        Severity::Low,
        "spoke to an address on the internet that only other sites knew",
    ),
    news(RuleName::NewTlsClient, Severity::Low, "speak TLS as none of the fleet did before"),
    news(RuleName::PolicyViolated, Severity::Medium, "do what their policy does not allow"),
    news(RuleName::RetiredDevice, Severity::Medium, "were retired and are still there"),
];

/// The names of those, in an order that the replicated state keeps: new ones come at the end.
pub static NEWS: [RuleName; 8] = [
    RuleName::ClassChanged,
    RuleName::NewDevice,
    RuleName::NewModel,
    RuleName::NewOutsidePeer,
    RuleName::NewService,
    RuleName::NewTlsClient,
    RuleName::RetiredDevice,
    RuleName::PolicyViolated,
];

/// All that sensors notice; what is not among them is of a newer sensor and shown as an event only.
pub(super) const KINDS: &[Kind] = &[
    state(RuleName::AddressConflict, Severity::Medium, "claimed an address that another has"),
    act(RuleName::ArpScan, Severity::Medium, "asked for many addresses of their network"),
    state(RuleName::CleartextCredentials, Severity::Medium, "sent passwords that anybody can read"),
    state(
        RuleName::ClinicalDataInClear,
        Severity::High,
        "sent clinical data out of the site in clear",
    ),
    act(RuleName::DicomRefusals, Severity::Medium, "were refused by DICOM nodes time after time"),
    act(RuleName::DicomTitleSweep, Severity::High, "tried out the titles of DICOM nodes"),
    state(RuleName::HardCodedPeer, Severity::High, "spoke to an address that is built into them"),
    act(RuleName::HostScan, Severity::High, "tried one port of many hosts"),
    state(RuleName::LegacyProtocol, Severity::Low, "spoke a protocol that is not safe any more"),
    act(RuleName::NameSpoofing, Severity::High, "answered for names that are not theirs"),
    act(RuleName::OtherDnsServers, Severity::High, "named other DNS servers than before"),
    act(RuleName::PortScan, Severity::High, "tried many ports of one host"),
    act(RuleName::PumpServerChanged, Severity::High, "have another server than before"),
    act(RuleName::SecondDhcpServer, Severity::High, "handed out addresses beside the known server"),
    act(RuleName::SecondRouter, Severity::High, "offered to route beside the known router"),
    state(RuleName::SuricataAlert, Severity::Medium, "matched a rule of Suricata"),
];

/// The names, for the registry.
const NAMES: [RuleName; KINDS.len() + OWN.len()] = {
    let (mut names, mut at) = ([KINDS[0].name; KINDS.len() + OWN.len()], 0);
    while at < names.len() {
        names[at] = if at < KINDS.len() { KINDS[at].name } else { OWN[at - KINDS.len()].name };
        at += 1;
    }
    names
};

/// The kind of cause of what sensors notice.
pub const NOTICED: &str = "noticed";

/// What such a finding is about.
#[must_use]
pub fn noticed_at(name: &str, site: &SiteId) -> String {
    format!("{name} at {site}")
}

/// Whether sensors notice something of this name that becomes a finding.
#[must_use]
pub fn is_noticed(name: &str) -> bool {
    KINDS.iter().any(|kind| name == kind.name)
}

/// Whether a finding of this name tells of somebody who does something: each who does it is news.
#[must_use]
pub fn is_act(name: &str) -> bool {
    KINDS.iter().any(|kind| name == kind.name && kind.is_act)
}

/// Whether each device that a finding of this name is about is news, also after somebody has seen the finding.
#[must_use]
pub fn is_about_each(name: &str) -> bool {
    is_act(name) || name == RuleName::SuricataAlert || OWN.iter().any(|kind| name == kind.name)
}

/// Raises a finding with the signal's name; counts signals.
pub(super) struct Noticed;

impl Rule for Noticed {
    fn cause(&self) -> &'static str {
        NOTICED
    }

    fn names(&self) -> &'static [RuleName] {
        &NAMES
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Incident(seen) = subject else { return None };
        let kind = KINDS.iter().chain(OWN).find(|kind| seen.name == kind.name)?;
        let devices = match seen.devices.len() {
            0 if kind.name == RuleName::InventoryFull => "Devices".to_owned(),
            0 => "A host outside the inventory".to_owned(),
            1 => "1 device".to_owned(),
            DEVICES_MAX => format!("{DEVICES_MAX} devices or more"),
            several => format!("{several} devices"),
        };
        let spells = seen.spells.iter().map(|spell| spell.evidence);
        let mut evidence: Vec<_> = spells.chain([seen.evidence]).collect();
        evidence.sort_unstable();
        evidence.dedup();
        let detail = Some(seen.latest).filter(|what| !what.is_empty());
        Some(Verdict {
            rule: kind.name,
            subject: noticed_at(seen.name, seen.site),
            severity: kind.severity,
            title: format!("{devices} at {} {}", seen.site, kind.what),
            sites: vec![seen.site.clone()],
            devices: seen.devices.to_vec(),
            count: seen.count,
            first_seen: seen.first_seen,
            last_seen: seen.last_seen,
            evidence,
            detail: detail.into_iter().map(|what| ("latest".to_owned(), what.to_owned())).collect(),
            over: false,
        })
    }
}
