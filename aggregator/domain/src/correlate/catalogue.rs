//! One row of properties for each rule that reports through alerts, from apply version 2.
//!
//! `apply` reads these rows, so changing a released one needs an apply version.

use Grouping::{Act, Behaviour, Site, Source, Task};
use Tactic::{
    Collection, CommandAndControl, CredentialAccess, DefenceEvasion, Discovery, Exfiltration,
    Impact, InitialAccess, LateralMovement, Unknown,
};
use wardmesh_common::rule::RuleName;

use super::Severity::{self, High, Informational, Low, Medium};
use crate::correlate::host_role::HostRole;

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
    pub name: RuleName,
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
    /// It reports weak but intended traffic, which a policy may learn.
    pub is_hygiene: bool,
    /// Its finding names the devices, but not each of their external peers.
    pub omits_peers: bool,
    job: Option<HostRole>,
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

    pub fn is_scan(&self) -> bool {
        self.is_act() && self.tactic() == Some(Discovery)
    }

    /// Whether its finding accounts for every connection that its source has tried. An ARP scan makes none.
    pub fn covers_attempts(&self) -> bool {
        self.is_scan() && self.has_twin
    }

    pub(crate) fn is_task(&self) -> bool {
        self.grouping == Task
    }

    /// The role of an authorised host that most often explains its findings.
    pub const fn job(&self) -> Option<HostRole> {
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

    const fn hygiene(self) -> Self {
        Self { is_hygiene: true, ..self }
    }

    const fn without_peers(self) -> Self {
        Self { omits_peers: true, ..self }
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

    const fn job_of(self, role: HostRole) -> Self {
        Self { job: Some(role), ..self }
    }
}

/// A sensor's signal or a baseline deviation.
const fn rule(
    name: RuleName,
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
        is_hygiene: false,
        omits_peers: false,
        job: None,
        since: 2,
    }
}

const fn behaviour(name: RuleName, since: u16, tactic: Tactic, words: &'static str) -> Definition {
    Definition { since, ..rule(name, Informational, Behaviour, "").step(tactic, words) }
}

const fn task(name: RuleName, since: u16) -> Definition {
    Definition { since, ..rule(name, Informational, Task, "") }
}

pub const CATALOGUE: &[Definition] = &[
    rule(RuleName::AddressConflict, Medium, Site, "claimed an IP address that is in use").hygiene(),
    rule(RuleName::ArpPoisoning, High, Act, "poisoned ARP caches")
        .step(CredentialAccess, "intercepted traffic"),
    rule(RuleName::ArpScan, Medium, Act, "scanned its subnet with ARP")
        .step(Discovery, "scanned the network")
        .job_of(HostRole::Scanner),
    rule(RuleName::ClassChanged, Medium, Site, "changed class or vendor"),
    rule(RuleName::CleartextCredentials, Medium, Site, "sent credentials in cleartext").hygiene(),
    rule(
        RuleName::ClinicalDataInClear,
        High,
        Source,
        "exchanged unencrypted {protocol} with {peer} on the internet",
    )
    .step(Exfiltration, "exchanged clinical data with the internet")
    .with_twin()
    .expectable(),
    rule(
        RuleName::DicomRefusals,
        Medium,
        Act,
        "had repeated DICOM associations rejected by {peer}",
    )
    .job_of(HostRole::Monitoring),
    rule(RuleName::DicomTitleSweep, High, Act, "guessed DICOM AE titles on {ports} of {peer}")
        .step(Discovery, "guessed DICOM AE titles")
        .with_twin()
        .job_of(HostRole::Scanner),
    rule(RuleName::HardCodedPeer, High, Site, "contacted a known hard-coded address")
        .without_peers(),
    rule(RuleName::HostScan, High, Act, "scanned {ports} on many hosts")
        .step(Discovery, "scanned the network")
        .with_twin()
        .job_of(HostRole::Scanner),
    rule(RuleName::InventoryFull, High, Site, "were refused or evicted: the inventory is full"),
    rule(RuleName::LegacyProtocol, Low, Site, "used an insecure legacy protocol").hygiene(),
    rule(RuleName::NameSpoofing, High, Act, "spoofed LLMNR or NetBIOS name responses")
        .step(CredentialAccess, "spoofed host names"),
    rule(RuleName::NewDevice, Low, Site, "appeared for the first time"),
    rule(RuleName::NewModel, Low, Site, "introduced a model that is new to the fleet"),
    rule(
        RuleName::NewOutsidePeer,
        Medium,
        Site,
        "contacted an internet host that is new to the fleet",
    )
    .without_peers()
    .asking(),
    rule(RuleName::NewService, Medium, Site, "used a new protocol or port").asking(),
    rule(RuleName::NewSitePeer, Low, Site, "contacted an internet host that is new to the site"),
    rule(RuleName::NewTlsClient, Low, Site, "used a TLS client that is new to the fleet"),
    rule(RuleName::OtherDnsServers, High, Act, "advertised unexpected DNS servers")
        .step(CredentialAccess, "advertised other DNS servers"),
    rule(RuleName::PolicyViolated, Medium, Site, "violated a network policy"),
    rule(RuleName::PortScan, High, Act, "scanned many ports of {peer}")
        .step(Discovery, "scanned ports")
        .with_twin()
        .job_of(HostRole::Scanner),
    rule(RuleName::PumpServerChanged, High, Act, "changed its pump server to {peer}")
        .step(Impact, "changed its pump server")
        .with_twin(),
    rule(RuleName::RetiredDevice, Medium, Site, "remained active after retirement"),
    rule(RuleName::SecondDhcpServer, High, Act, "acted as an unexpected DHCP server")
        .step(CredentialAccess, "acted as a DHCP server")
        .job_of(HostRole::DhcpServer),
    rule(RuleName::SecondRouter, High, Act, "advertised an unexpected router")
        .step(CredentialAccess, "acted as a router")
        .job_of(HostRole::Router),
    rule(RuleName::SuricataAlert, Medium, Source, "triggered a Suricata alert")
        .step(Unknown, "triggered a Suricata alert")
        .job_of(HostRole::Scanner),
    behaviour(RuleName::Beacon, 3, CommandAndControl, "kept calling an internet host").outbound(),
    behaviour(RuleName::ConnectionFlood, 4, Impact, "flooded a host with connections")
        .without_weight()
        .job_of(HostRole::Monitoring),
    behaviour(RuleName::DeviceImpersonation, 3, DefenceEvasion, "took a device's MAC address"),
    behaviour(RuleName::DevicesSilent, 3, Impact, "medical devices fell silent"),
    behaviour(RuleName::DicomHarvesting, 3, Collection, "harvested studies"),
    behaviour(RuleName::DirectoryListing, 4, Discovery, "listed the directory"),
    behaviour(RuleName::DirectoryReplication, 4, CredentialAccess, "replicated the directory"),
    behaviour(RuleName::DnsTunnel, 3, CommandAndControl, "tunnelled through DNS").outbound(),
    behaviour(RuleName::FhirHarvesting, 5, Collection, "harvested health records"),
    behaviour(RuleName::FirstAccess, 4, LateralMovement, "used unfamiliar services")
        .without_weight()
        .many_targets()
        .job_of(HostRole::Monitoring),
    behaviour(RuleName::FirstWrite, 5, LateralMovement, "wrote to an unfamiliar share"),
    behaviour(RuleName::Hl7Impersonation, 3, Impact, "forged HL7 messages"),
    behaviour(RuleName::InboundAccess, 4, InitialAccess, "connected from the internet"),
    behaviour(RuleName::MassFileChange, 4, Impact, "changed many files"),
    behaviour(RuleName::PasswordAttack, 3, CredentialAccess, "tried passwords")
        .job_of(HostRole::Scanner),
    behaviour(RuleName::RemoteAdministration, 3, LateralMovement, "administered other hosts")
        .many_targets()
        .job_of(HostRole::Administration),
    behaviour(RuleName::RemoteControlTool, 3, CommandAndControl, "used a remote control tool")
        .outbound(),
    behaviour(RuleName::TicketHarvesting, 4, CredentialAccess, "collected service tickets"),
    behaviour(RuleName::UnusualTransfer, 4, Collection, "copied much data"),
    behaviour(RuleName::UnusualUpload, 3, Exfiltration, "uploaded data to the internet").outbound(),
    task(RuleName::AdminTokenUsed, 4),
    task(RuleName::AuditUndelivered, 2),
    task(RuleName::BackupFailing, 4),
    task(RuleName::BulkDicomTransfer, 2)
        .step(Collection, "sent many images to a new peer")
        .expectable(),
    task(RuleName::CapacityLow, 2),
    task(RuleName::ConnectorFailing, 2),
    task(RuleName::FeedsFailing, 6),
    task(RuleName::GroupTokenExpires, 2),
    task(RuleName::HistoryIncomplete, 2),
    task(RuleName::HistoryLagging, 2),
    task(RuleName::Incident, 3),
    task(RuleName::MedicalDevicePolled, 2),
    task(RuleName::PolicyDrift, 2),
    task(RuleName::PolicyInterruption, 2).hygiene(),
    task(RuleName::PolicyRetirement, 2),
    task(RuleName::RecoveryFileAccess, 4),
    task(RuleName::RiskyHabits, 4),
    task(RuleName::SignInThrottled, 4),
    task(RuleName::SignInWrongCodes, 4),
    task(RuleName::SinkFailing, 2),
    task(RuleName::UnapprovedRemoteAccess, 2)
        .step(LateralMovement, "used remote access without approval")
        .expectable(),
    task(RuleName::UnusualOutboundVolume, 2)
        .step(Exfiltration, "sent far more than usual")
        .expectable(),
];

pub fn find(name: &str) -> Option<&'static Definition> {
    CATALOGUE.iter().find(|definition| name == definition.name)
}
