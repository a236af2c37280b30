//! One row of properties for each rule that reports through alerts, from apply version 2.
//!
//! `apply` reads these rows, so changing a released one needs an apply version.

use super::Severity::{self, High, Informational, Low, Medium};
use Grouping::{Act, Behaviour, Site, Source, Task};
use Tactic::{
    Collection, CommandAndControl, CredentialAccess, DefenceEvasion, Discovery, Exfiltration,
    Impact, InitialAccess, LateralMovement, Unknown,
};

/// The unit that gets a finding of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Grouping {
    /// Each source. Sources at several sites can form a campaign.
    Act,
    /// Each source.
    Source,
    /// Each site.
    Site,
    /// Each key of a rule that compares a host with the baseline. Its alerts bring their severity and title.
    Behaviour,
    /// The same for any other task.
    Task,
}

/// The purpose of a step of an intrusion, after MITRE ATT&CK.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tactic {
    InitialAccess,
    DefenceEvasion,
    CredentialAccess,
    Discovery,
    LateralMovement,
    Collection,
    CommandAndControl,
    Exfiltration,
    Impact,
    /// Another tool's signature does not say.
    Unknown,
}

impl Tactic {
    pub const fn as_str(self) -> &'static str {
        match self {
            InitialAccess => "initial access",
            DefenceEvasion => "defence evasion",
            CredentialAccess => "credential access",
            Discovery => "discovery",
            LateralMovement => "lateral movement",
            Collection => "collection",
            CommandAndControl => "command and control",
            Exfiltration => "exfiltration",
            Impact => "impact",
            Unknown => "unknown",
        }
    }
}

/// The properties of a rule.
#[derive(Clone, Copy, Debug)]
pub struct Definition {
    pub(crate) name: &'static str,
    pub severity: Severity,
    grouping: Grouping,
    /// The end of a signal's title. `{ports}`, `{peer}` and `{protocol}` stand for facts.
    pub(crate) phrase: &'static str,
    /// For a step of an incident: its tactic, and its words in the incident's title.
    pub(crate) step: Option<(Tactic, &'static str)>,
    /// Its target is an internet destination.
    pub(crate) is_outbound: bool,
    /// Its targets are the devices that it reached.
    pub(crate) has_many_targets: bool,
    pub(crate) is_expectable: bool,
    /// A medium finding is a question.
    pub(crate) asks: bool,
    /// A medium finding adds to the weight of its path.
    pub(crate) has_weight: bool,
    /// Harmless work looks the same, so one signal is at most medium from apply version 7 on.
    pub(crate) has_twin: bool,
    job: Option<&'static str>,
    since: u16,
}

impl Definition {
    /// Whether it is a hostile act, which can move from site to site.
    pub fn is_act(&self) -> bool {
        self.grouping == Act
    }

    pub(crate) fn is_per_source(&self) -> bool {
        matches!(self.grouping, Act | Source)
    }

    pub(crate) fn is_behaviour(&self) -> bool {
        self.grouping == Behaviour
    }

    pub fn tactic(&self) -> Option<Tactic> {
        self.step.map(|(tactic, _)| tactic)
    }

    pub(crate) fn is_scan(&self) -> bool {
        self.is_act() && self.tactic() == Some(Discovery)
    }

    pub(crate) fn is_task(&self) -> bool {
        self.grouping == Task
    }

    /// The role of an authorised host that most often explains its findings.
    pub const fn job(&self) -> Option<&'static str> {
        self.job
    }

    /// The apply version from which it is raised.
    pub const fn since(&self) -> u16 {
        self.since
    }

    const fn step(self, tactic: Tactic, words: &'static str) -> Self {
        Self { step: Some((tactic, words)), asks: true, has_weight: true, ..self }
    }

    const fn asking(self) -> Self {
        Self { asks: true, ..self }
    }

    const fn without_weight(self) -> Self {
        Self { has_weight: false, ..self }
    }

    const fn with_twin(self) -> Self {
        Self { has_twin: true, ..self }
    }

    const fn outbound(self) -> Self {
        Self { is_outbound: true, ..self }
    }

    const fn many_targets(self) -> Self {
        Self { has_many_targets: true, ..self }
    }

    const fn expectable(self) -> Self {
        Self { is_expectable: true, ..self }
    }

    const fn job_of(self, role: &'static str) -> Self {
        Self { job: Some(role), ..self }
    }
}

/// A sensor's signal or a baseline deviation.
const fn rule(
    name: &'static str,
    severity: Severity,
    grouping: Grouping,
    phrase: &'static str,
) -> Definition {
    Definition {
        name,
        severity,
        grouping,
        phrase,
        step: None,
        is_outbound: false,
        has_many_targets: false,
        is_expectable: matches!(grouping, Act | Behaviour),
        asks: false,
        has_weight: false,
        has_twin: false,
        job: None,
        since: 2,
    }
}

const fn behaviour(
    name: &'static str,
    since: u16,
    tactic: Tactic,
    words: &'static str,
) -> Definition {
    Definition { since, ..rule(name, Informational, Behaviour, "").step(tactic, words) }
}

const fn task(name: &'static str, since: u16) -> Definition {
    Definition { since, ..rule(name, Informational, Task, "") }
}

pub(crate) const CATALOGUE: &[Definition] = &[
    rule("address-conflict", Medium, Site, "claimed an IP address that is in use"),
    rule("arp-poisoning", High, Act, "poisoned ARP caches")
        .step(CredentialAccess, "intercepted traffic"),
    rule("arp-scan", Medium, Act, "scanned its subnet with ARP")
        .step(Discovery, "scanned the network")
        .job_of("scanner"),
    rule("class-changed", Medium, Site, "changed class or vendor"),
    rule("cleartext-credentials", Medium, Site, "sent credentials in cleartext"),
    rule(
        "clinical-data-in-clear",
        High,
        Source,
        "exchanged unencrypted {protocol} with {peer} on the internet",
    )
    .step(Exfiltration, "exchanged clinical data with the internet")
    .with_twin()
    .expectable(),
    rule("dicom-refusals", Medium, Act, "had repeated DICOM associations rejected by {peer}")
        .job_of("monitoring"),
    rule("dicom-title-sweep", High, Act, "guessed DICOM AE titles on {ports} of {peer}")
        .step(Discovery, "guessed DICOM AE titles")
        .with_twin()
        .job_of("scanner"),
    rule("hard-coded-peer", High, Site, "contacted a known hard-coded address"),
    rule("host-scan", High, Act, "scanned {ports} on many hosts")
        .step(Discovery, "scanned the network")
        .with_twin()
        .job_of("scanner"),
    rule("inventory-full", High, Site, "were refused or evicted: the inventory is full"),
    rule("legacy-protocol", Low, Site, "used an insecure legacy protocol"),
    rule("name-spoofing", High, Act, "spoofed LLMNR or NetBIOS name responses")
        .step(CredentialAccess, "spoofed host names"),
    rule("new-device", Low, Site, "appeared for the first time"),
    rule("new-model", Low, Site, "introduced a model that is new to the fleet"),
    rule("new-outside-peer", Medium, Site, "contacted an internet host that is new to the fleet")
        .asking(),
    rule("new-service", Medium, Site, "used a new protocol or port").asking(),
    rule("new-site-peer", Low, Site, "contacted an internet host that is new to the site"),
    rule("new-tls-client", Low, Site, "used a TLS client that is new to the fleet"),
    rule("other-dns-servers", High, Act, "advertised unexpected DNS servers")
        .step(CredentialAccess, "advertised other DNS servers"),
    rule("policy-violated", Medium, Site, "violated a network policy"),
    rule("port-scan", High, Act, "scanned many ports of {peer}")
        .step(Discovery, "scanned ports")
        .with_twin()
        .job_of("scanner"),
    rule("pump-server-changed", High, Act, "changed its pump server to {peer}")
        .step(Impact, "changed its pump server")
        .with_twin(),
    rule("retired-device", Medium, Site, "remained active after retirement"),
    rule("second-dhcp-server", High, Act, "acted as an unexpected DHCP server")
        .step(CredentialAccess, "acted as a DHCP server")
        .job_of("dhcp-server"),
    rule("second-router", High, Act, "advertised an unexpected router")
        .step(CredentialAccess, "acted as a router")
        .job_of("router"),
    rule("suricata-alert", Medium, Source, "triggered a Suricata alert")
        .step(Unknown, "triggered a Suricata alert")
        .job_of("scanner"),
    behaviour("beacon", 3, CommandAndControl, "kept calling an internet host").outbound(),
    behaviour("connection-flood", 4, Impact, "flooded a host with connections")
        .without_weight()
        .job_of("monitoring"),
    behaviour("device-impersonation", 3, DefenceEvasion, "took a device's MAC address"),
    behaviour("devices-silent", 3, Impact, "medical devices fell silent"),
    behaviour("dicom-harvesting", 3, Collection, "harvested studies"),
    behaviour("directory-listing", 4, Discovery, "listed the directory"),
    behaviour("directory-replication", 4, CredentialAccess, "replicated the directory"),
    behaviour("dns-tunnel", 3, CommandAndControl, "tunnelled through DNS").outbound(),
    behaviour("fhir-harvesting", 5, Collection, "harvested health records"),
    behaviour("first-access", 4, LateralMovement, "used unfamiliar services")
        .without_weight()
        .many_targets()
        .job_of("monitoring"),
    behaviour("first-write", 5, LateralMovement, "wrote to an unfamiliar share"),
    behaviour("hl7-impersonation", 3, Impact, "forged HL7 messages"),
    behaviour("inbound-access", 4, InitialAccess, "connected from the internet"),
    behaviour("mass-file-change", 4, Impact, "changed many files"),
    behaviour("password-attack", 3, CredentialAccess, "tried passwords").job_of("scanner"),
    behaviour("remote-administration", 3, LateralMovement, "administered other hosts")
        .many_targets()
        .job_of("administration"),
    behaviour("remote-control-tool", 3, CommandAndControl, "used a remote control tool").outbound(),
    behaviour("ticket-harvesting", 4, CredentialAccess, "collected service tickets"),
    behaviour("unusual-transfer", 4, Collection, "copied much data"),
    behaviour("unusual-upload", 3, Exfiltration, "uploaded data to the internet").outbound(),
    task("admin-token-used", 4),
    task("audit-undelivered", 2),
    task("backup-failing", 4),
    task("bulk-dicom-transfer", 2).step(Collection, "sent many images to a new peer").expectable(),
    task("capacity-low", 2),
    task("connector-failing", 2),
    task("feeds-failing", 6),
    task("group-token-expires", 2),
    task("history-incomplete", 2),
    task("history-lagging", 2),
    task(super::INCIDENT, 3),
    task("medical-device-polled", 2),
    task("policy-drift", 2),
    task("policy-interruption", 2),
    task("policy-retirement", 2),
    task("recovery-file-access", 4),
    task("risky-habits", 4),
    task("sign-in-throttled", 4),
    task("sign-in-wrong-codes", 4),
    task("sink-failing", 2),
    task("unapproved-remote-access", 2)
        .step(LateralMovement, "used remote access without approval")
        .expectable(),
    task("unusual-outbound-volume", 2).step(Exfiltration, "sent far more than usual").expectable(),
];

pub fn find(name: &str) -> Option<&'static Definition> {
    CATALOGUE.iter().find(|definition| definition.name == name)
}
