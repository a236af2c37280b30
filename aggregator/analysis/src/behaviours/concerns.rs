//! One row for each kind of act, and the table that turns its precedent, its target and the hosts' relation into a severity.

use wardmesh_common::wording::counted;
use wardmesh_domain::state::detection::findings::Severity::{self, High, Low, Medium};
use wardmesh_domain::state::detection::settings::HostRole::{self, Monitoring, Proxy, Scanner};

use self::Ability::{ChangeFiles, Connect, Disrupt, Prepare, RunCode, TakeData};
use self::Relation::{
    Administrator, Engineer, Installed, Need, Negotiated, NewServer, OwnAdministrator, OwnServer,
    Poller, UpdateServer, UsualReceiver, UsualTool, Vendor,
};
use super::acts::MB;

/// How far history explains an act, from fully to not at all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Precedent {
    /// The actor usually does this to this target, in about this amount.
    SameTarget,
    /// It usually does this to targets of this kind, and at least half as many.
    SameKindOfTarget,
    /// Enough other hosts usually do this to this target.
    Common,
    /// Several hosts have just begun to.
    Shared,
    /// It does this to other kinds of target, or hosts of its kind do this to this kind.
    Similar,
    /// The site or the device is too new to have a history.
    Unknown,
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Importance {
    Ordinary,
    /// Network and building equipment, which people administer from many places.
    Supporting,
    /// Care depends on the host, or the act reaches many hosts.
    Protected,
}

/// The relation of an act's two hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Negotiated,
    UsualTool,
    Vendor,
    UpdateServer,
    OwnAdministrator,
    Need,
    OwnServer,
    UsualReceiver,
    Administrator,
    Installed,
    NewServer,
    Engineer,
    Poller,
}

impl Relation {
    pub(super) const fn words(self) -> &'static str {
        match self {
            Negotiated => "Another connection of these hosts negotiated the port",
            UsualTool => "It is a usual administration host, with its usual tool",
            Vendor => "It is an approved vendor, within its window",
            UpdateServer => "It is the update server that its target polls",
            OwnAdministrator => "It usually administers this very host",
            UsualReceiver => "It usually sends data to this destination",
            Need => "The class of device needs this service",
            OwnServer => "The two hosts usually work together",
            Administrator => "It is a usual administration host",
            Installed => "A usual administration host had just worked on it or its target",
            NewServer => "It is a new server beside its target",
            Engineer => {
                "It may be a service engineer, on site or through the VPN: check the booking"
            }
            Poller => "It usually polls or scans many hosts",
        }
    }
}

/// The most that an act can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ability {
    Connect,
    /// It explores, collects credentials or fetches orders.
    Prepare,
    TakeData,
    ChangeFiles,
    Disrupt,
    RunCode,
}

impl Ability {
    /// `None` if it does no harm by itself.
    pub(super) const fn harm(self) -> Option<&'static str> {
        match self {
            Connect | Prepare => None,
            TakeData => Some("It can take data out of a protected host"),
            ChangeFiles => Some("It can change the files or records of a protected host"),
            Disrupt => Some("It can overload a protected host"),
            RunCode => Some("It can run code on a protected host"),
        }
    }
}

/// Everything that an act is weighed by.
#[derive(Clone, Copy, Debug)]
pub(super) struct Weights {
    pub(super) precedent: Precedent,
    pub(super) importance: Importance,
    /// `None` between unrelated hosts, and for an actor under suspicion.
    pub(super) relation: Option<Relation>,
}

const fn lower(severity: Severity) -> Option<Severity> {
    match severity {
        High => Some(Medium),
        Medium => Some(Low),
        _ => None,
    }
}

pub(super) fn severity(concern: &Concern, weights: Weights) -> Option<Severity> {
    let full = match weights.importance {
        Importance::Ordinary => concern.ordinary,
        Importance::Supporting => concern.protected.min(Medium).max(concern.ordinary),
        Importance::Protected => concern.protected,
    };
    let unrelated = match weights.precedent {
        Precedent::SameTarget | Precedent::SameKindOfTarget | Precedent::Common => return None,
        Precedent::Shared | Precedent::Similar | Precedent::Unknown => lower(full)?,
        Precedent::None => full,
    };
    match weights.relation {
        None => Some(unrelated),
        Some(Negotiated | UsualTool) => None,
        Some(Vendor | UpdateServer | OwnAdministrator) => Some(Low),
        Some(_) => lower(unrelated).or(Some(Low)),
    }
}

/// The other hosts whose habit makes an act common.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommonWith {
    Nobody,
    /// This many at the site.
    Site(usize),
    /// For a device or a clinical server, one of its kind. For a computer, this many at any site.
    Peers(usize),
    /// The same, or this many of any kind.
    Anyone(usize),
}

/// The hosts for which an act is reported during the learning period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FirstDay {
    Nobody,
    Protected,
    /// It needs no history.
    Anyone,
}

/// The host whose importance counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stake {
    ProtectedTarget,
    /// The same, or any target unless two people's computers meet briefly.
    AnyServer,
    /// Other servers get new agents and cloud services all the time.
    MedicalActor,
    ProtectedActor,
}

/// The usual acts that count as similar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Analogy {
    /// The same act on any kind of target.
    AnyTarget,
    /// The same act on the same kind of target. SMB on a file server says nothing about a scanner.
    SameKind,
    /// The same, with one protocol on any port.
    SameProtocol,
    /// As `AnyTarget`, and another tool or share on the same kind. That one computer does so says nothing about others.
    AnyTool,
}

/// The host whose short history is no fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Newcomer {
    Neither,
    /// A new device has no history for the things that all devices do.
    Device,
    /// A new host has no usual administrators.
    Target,
}

/// The hosts that can share a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rollout {
    Nobody,
    Site,
    Model,
    /// The computers or one model at any site, if the destination has a name.
    Fleet,
}

/// The two measures of an act that matters by its amount.
#[derive(Clone, Copy, Debug)]
pub(super) struct Amount {
    /// Either measure must reach its floor.
    pub(super) floor: [u64; 2],
    pub(super) unit: Unit,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Unit {
    /// The names of the measures in a finding. An empty one is left out.
    pub(super) names: [&'static str; 2],
    pub(super) words: fn([u64; 2]) -> String,
}

/// The floor of a measure that does not count.
const UNUSED: u64 = u64::MAX;

#[derive(Debug)]
pub(super) struct Concern {
    pub(super) rule: &'static str,
    /// The words of a step, up to its target. Empty if it has none.
    pub(super) action: &'static str,
    pub(super) can: Ability,
    /// The severity without any precedent or relation.
    ordinary: Severity,
    protected: Severity,
    pub(super) stake: Stake,
    /// `None` if its first time matters.
    pub(super) amount: Option<Amount>,
    pub(super) common_with: CommonWith,
    pub(super) analogy: Analogy,
    pub(super) newcomer: Newcomer,
    pub(super) rollout: Rollout,
    pub(super) first_day: FirstDay,
    /// The relations that explain it, the strongest first.
    pub(super) relations: &'static [Relation],
    /// The authorised hosts whose job it is.
    pub(super) roles: &'static [HostRole],
}

impl Concern {
    /// Whether its target is on the internet.
    pub(super) const fn is_outbound(&self) -> bool {
        matches!(self.stake, Stake::MedicalActor | Stake::ProtectedActor)
    }
}

/// The row of an act on an internal host, of which the others state their differences.
const INTERNAL: Concern = Concern {
    rule: "",
    action: "",
    can: Prepare,
    ordinary: Medium,
    protected: Medium,
    stake: Stake::ProtectedTarget,
    amount: None,
    common_with: CommonWith::Nobody,
    analogy: Analogy::AnyTarget,
    newcomer: Newcomer::Neither,
    rollout: Rollout::Nobody,
    first_day: FirstDay::Nobody,
    relations: &[Installed],
    roles: &[],
};

const OUTBOUND: Concern = Concern {
    protected: High,
    stake: Stake::MedicalActor,
    common_with: CommonWith::Anyone(2),
    rollout: Rollout::Fleet,
    first_day: FirstDay::Protected,
    roles: &[Proxy],
    ..INTERNAL
};

/// An act that is high on any target.
const GRAVE: Concern = Concern { ordinary: High, protected: High, ..INTERNAL };

const fn above(floor: [u64; 2], unit: Unit) -> Option<Amount> {
    Some(Amount { floor, unit })
}

const BYTES: Unit = Unit {
    names: ["bytes_sent", "bytes_received"],
    words: |[sent, received]| format!("{} MB sent and {} MB received", sent / MB, received / MB),
};
const SENT: Unit =
    Unit { names: ["bytes_sent", ""], words: |[sent, _]| format!("{} MB sent", sent / MB) };
const LOGONS: Unit = Unit {
    names: ["failed_logons", "accounts"],
    words: |[failures, accounts]| {
        format!("{failures} failed logons for {}", counted(accounts.max(1), "account"))
    },
};
const FILES: Unit = Unit {
    names: ["files_written", "files_removed"],
    words: |[written, removed]| {
        format!("{} written and {removed} renamed or deleted", counted(written, "file"))
    },
};
const STUDIES: Unit = Unit {
    names: ["query_results", "studies"],
    words: |[results, studies]| format!("{results} query results and {studies} retrievals"),
};
const RESPONSES: Unit = Unit {
    names: ["responses", "kilobytes"],
    words: |[count, kilobytes]| format!("{} with {kilobytes} kB", counted(count, "response")),
};
const ENTRIES: Unit = Unit {
    names: ["entries", "searches"],
    words: |[entries, searches]| format!("{entries} entries in {searches} searches"),
};
const SERVICES: Unit = Unit {
    names: ["services", "weak_tickets"],
    words: |[services, weak]| format!("tickets for {services} services, {weak} of them with RC4"),
};
const CONNECTIONS: Unit =
    Unit { names: ["connections", ""], words: |[count, _]| format!("{count} connections") };

pub(super) const FIRST_ACCESS: Concern = Concern {
    rule: "first-access",
    action: "used an unfamiliar service on",
    can: Connect,
    ordinary: Low,
    stake: Stake::AnyServer,
    common_with: CommonWith::Site(3),
    analogy: Analogy::SameProtocol,
    newcomer: Newcomer::Device,
    rollout: Rollout::Site,
    relations: &[
        Negotiated,
        Need,
        OwnServer,
        Vendor,
        UpdateServer,
        OwnAdministrator,
        Administrator,
        Installed,
    ],
    roles: &[Scanner, Monitoring],
    ..INTERNAL
};
/// A medical device that calls the shares of several new hosts spreads a worm.
pub(super) const WORM_ACCESS: Concern =
    Concern { can: Prepare, ordinary: High, protected: High, ..FIRST_ACCESS };
pub(super) const NEW_SERVICE: Concern = Concern {
    rule: "new-service",
    ordinary: Medium,
    common_with: CommonWith::Peers(1),
    rollout: Rollout::Model,
    roles: &[],
    ..FIRST_ACCESS
};
pub(super) const NEW_PEER: Concern = Concern {
    rule: "new-outside-peer",
    can: Connect,
    protected: Medium,
    common_with: CommonWith::Peers(1),
    newcomer: Newcomer::Device,
    first_day: FirstDay::Nobody,
    ..OUTBOUND
};
/// Other kinds of host use the destination, or the device uses its neighbours.
pub(super) const FAMILIAR_PEER: Concern = Concern { ordinary: Low, protected: Low, ..NEW_PEER };

pub(super) const INBOUND: Concern =
    Concern { rule: "inbound-access", action: "connected from the internet to", ..INTERNAL };
pub(super) const INBOUND_SESSION: Concern = Concern { can: RunCode, protected: High, ..INBOUND };

pub(super) const REMOTE_SESSION: Concern = Concern {
    rule: "remote-administration",
    action: "opened a remote session on",
    can: RunCode,
    ordinary: Low,
    protected: High,
    analogy: Analogy::AnyTool,
    newcomer: Newcomer::Target,
    relations: &[UsualTool, Vendor, Administrator, Installed, Engineer],
    roles: &[Scanner],
    ..INTERNAL
};
pub(super) const REMOTE_EXECUTION: Concern = Concern {
    action: "ran commands on",
    ordinary: Medium,
    relations: &[UsualTool, Vendor, UpdateServer, Administrator, Installed, NewServer],
    ..REMOTE_SESSION
};
pub(super) const ADMIN_SHARE: Concern = Concern {
    action: "used an admin share on",
    relations: &[UsualTool, Vendor, UpdateServer, Administrator, Installed, NewServer, Engineer],
    ..REMOTE_EXECUTION
};

pub(super) const HOST_SCAN: Concern = Concern {
    rule: "host-scan",
    first_day: FirstDay::Anyone,
    relations: &[Poller, Installed],
    roles: &[Scanner, Monitoring],
    ..GRAVE
};
/// A printer's driver or a technician looks for devices in one subnet.
pub(super) const DEVICE_SEARCH: Concern =
    Concern { ordinary: Medium, protected: Medium, ..HOST_SCAN };
pub(super) const PORT_SCAN: Concern =
    Concern { rule: "port-scan", action: "scanned the ports of", roles: &[Scanner], ..HOST_SCAN };
/// No relation explains it.
pub(super) const DEVICE_HOST_SCAN: Concern = Concern { relations: &[], ..HOST_SCAN };
pub(super) const DEVICE_PORT_SCAN: Concern = Concern { relations: &[], ..PORT_SCAN };

pub(super) const SPRAYING: Concern = Concern {
    rule: "password-attack",
    action: "tried passwords on",
    amount: above([1, UNUSED], LOGONS),
    first_day: FirstDay::Anyone,
    relations: &[],
    roles: &[Scanner],
    ..GRAVE
};
/// Fewer failures for one account may be a saved password that is out of date.
pub(super) const FEW_GUESSES: Concern =
    Concern { ordinary: Medium, protected: Medium, relations: &[Installed], ..SPRAYING };
/// SSH and RDP hide whether a logon failed, so the short connections are counted.
pub(super) const SESSION_GUESSES: Concern = Concern {
    ordinary: Medium,
    amount: above([20, UNUSED], CONNECTIONS),
    first_day: FirstDay::Nobody,
    relations: &[Administrator, OwnServer, Installed],
    ..SPRAYING
};
pub(super) const POISONING: Concern = Concern {
    rule: "name-spoofing",
    common_with: CommonWith::Site(1),
    first_day: FirstDay::Anyone,
    relations: &[],
    ..GRAVE
};
pub(super) const REPLICATION: Concern = Concern {
    rule: "directory-replication",
    action: "replicated the directory of",
    can: TakeData,
    relations: &[Installed, NewServer],
    ..GRAVE
};
pub(super) const WEAK_TICKETS_MIN: u64 = 5;
pub(super) const TICKETS: Concern = Concern {
    rule: "ticket-harvesting",
    action: "collected many service tickets from",
    amount: above([20, WEAK_TICKETS_MIN], SERVICES),
    relations: &[Administrator, Installed],
    roles: &[Scanner],
    ..INTERNAL
};
/// Their passwords can be cracked offline.
pub(super) const WEAK_TICKETS: Concern = Concern { ordinary: High, protected: High, ..TICKETS };
pub(super) const LISTING: Concern = Concern {
    rule: "directory-listing",
    action: "listed much of the directory of",
    amount: above([500, 500], ENTRIES),
    relations: &[Administrator, Installed, NewServer],
    ..TICKETS
};
pub(super) const LISTING_BYTES: Concern =
    Concern { amount: above([UNUSED, 2 * MB], BYTES), ..LISTING };

pub(super) const TRANSFER: Concern = Concern {
    rule: "unusual-transfer",
    action: "moved much data with",
    can: TakeData,
    ordinary: Low,
    amount: above([50 * MB, 50 * MB], BYTES),
    analogy: Analogy::SameKind,
    newcomer: Newcomer::Device,
    relations: &[
        Vendor,
        UpdateServer,
        OwnAdministrator,
        OwnServer,
        Administrator,
        Installed,
        NewServer,
    ],
    ..INTERNAL
};
/// Updates come from an update server, or over plain HTTP from a server that holds no records.
pub(super) const DOWNLOAD: Concern = Concern { protected: Low, ..TRANSFER };
pub(super) const FLOOD: Concern = Concern {
    rule: "connection-flood",
    action: "opened far more connections than usual to",
    can: Disrupt,
    amount: above([300, UNUSED], CONNECTIONS),
    analogy: Analogy::AnyTarget,
    relations: &[OwnServer, Installed],
    roles: &[Scanner, Monitoring, Proxy],
    ..TRANSFER
};

pub(super) const FILE_CHANGES_MIN: [u64; 2] = [500, 200];
pub(super) const FILE_CHANGES: Concern = Concern {
    rule: "mass-file-change",
    action: "changed many files on",
    can: ChangeFiles,
    ordinary: Low,
    amount: above(FILE_CHANGES_MIN, FILES),
    relations: &[OwnAdministrator, OwnServer, Administrator, Installed, NewServer],
    ..INTERNAL
};
pub(super) const MOVING: Concern =
    Concern { action: "moved many files between shares of", protected: Low, ..FILE_CHANGES };
pub(super) const REWRITTEN_MIN: u64 = 100;
pub(super) const REWRITING: Concern = Concern {
    action: "rewrote many files on",
    ordinary: High,
    protected: High,
    amount: above([REWRITTEN_MIN; 2], FILES),
    first_day: FirstDay::Anyone,
    relations: &[],
    ..FILE_CHANGES
};
/// The new files begin like documents or images, which encrypted ones rarely do.
pub(super) const CONVERTING: Concern = Concern {
    action: "converted many files on",
    ordinary: Low,
    protected: Medium,
    relations: FILE_CHANGES.relations,
    ..REWRITING
};
pub(super) const FIRST_WRITE: Concern = Concern {
    rule: "first-write",
    action: "changed files on a share of",
    protected: Medium,
    amount: None,
    common_with: CommonWith::Site(2),
    analogy: Analogy::AnyTool,
    newcomer: Newcomer::Device,
    rollout: Rollout::Site,
    ..FILE_CHANGES
};
/// By a person's computer or another usual client of a file server.
pub(super) const CLIENT_WRITE: Concern = Concern { protected: Low, ..FIRST_WRITE };
/// On a medical host, or by a stranger that mostly deletes.
pub(super) const GRAVE_WRITE: Concern = Concern { protected: High, ..FIRST_WRITE };
/// Every member of the domain runs the scripts on a controller's share.
pub(super) const SCRIPT_WRITE: Concern = Concern {
    can: RunCode,
    analogy: Analogy::SameKind,
    common_with: CommonWith::Nobody,
    newcomer: Newcomer::Neither,
    rollout: Rollout::Nobody,
    relations: &[OwnAdministrator, Administrator, Installed, NewServer],
    ..GRAVE_WRITE
};

pub(super) const HARVESTING: Concern = Concern {
    rule: "dicom-harvesting",
    action: "harvested studies from",
    can: TakeData,
    amount: above([300, 30], STUDIES),
    relations: &[Installed, NewServer],
    ..GRAVE
};
/// By a client that has called the archive before, and by one that calls it on many days.
pub(super) const HARVESTING_KNOWN: Concern =
    Concern { ordinary: Medium, protected: Medium, ..HARVESTING };
pub(super) const HARVESTING_REGULAR: Concern =
    Concern { amount: above([2_000, 200], STUDIES), ..HARVESTING_KNOWN };
pub(super) const FHIR_HARVESTING: Concern = Concern {
    rule: "fhir-harvesting",
    action: "harvested health records from",
    amount: above([300, 10_000], RESPONSES),
    ..HARVESTING
};
/// By a server that has used the FHIR server before.
pub(super) const FHIR_HARVESTING_KNOWN: Concern = Concern {
    ordinary: Medium,
    protected: Medium,
    relations: &[OwnServer, Installed],
    ..FHIR_HARVESTING
};
pub(super) const FORGED_HL7: Concern = Concern {
    rule: "hl7-impersonation",
    action: "forged HL7 messages to",
    can: ChangeFiles,
    relations: &[Installed, NewServer],
    ..GRAVE
};
pub(super) const STANDBY_HL7: Concern = Concern { ordinary: Low, protected: Low, ..FORGED_HL7 };

pub(super) const BEACON: Concern = Concern {
    rule: "beacon",
    action: "repeatedly contacted",
    newcomer: Newcomer::Device,
    ..OUTBOUND
};
/// A person's computer polls a page for as long as a meeting lasts.
pub(super) const MEETING: Concern = Concern { ordinary: Low, protected: Low, ..BEACON };
/// New software calls a name.
pub(super) const NAMELESS_BEACON: Concern = Concern { stake: Stake::ProtectedActor, ..BEACON };
/// Devices call their makers, and one without a history cannot be told from one that always has.
pub(super) const MAKER_CALL: Concern = Concern { protected: Medium, ..BEACON };
pub(super) const TUNNEL: Concern =
    Concern { rule: "dns-tunnel", action: "tunnelled through DNS to", can: TakeData, ..OUTBOUND };
pub(super) const TOOL: Concern = Concern {
    rule: "remote-control-tool",
    action: "opened remote control to",
    can: RunCode,
    stake: Stake::ProtectedActor,
    common_with: CommonWith::Peers(1),
    ..OUTBOUND
};
pub(super) const UPLOAD_BYTES_MIN: u64 = 20 * MB;
pub(super) const UPLOAD: Concern = Concern {
    rule: "unusual-upload",
    action: "uploaded data to",
    can: TakeData,
    amount: above([UPLOAD_BYTES_MIN, UNUSED], BYTES),
    common_with: CommonWith::Peers(2),
    newcomer: Newcomer::Device,
    ..OUTBOUND
};
/// More of the same, by a server.
pub(super) const USUAL_UPLOAD: Concern =
    Concern { protected: Medium, relations: &[UsualReceiver, Installed], ..UPLOAD };
/// By a server that holds what an attacker wants.
pub(super) const STORE_UPLOAD: Concern = Concern { stake: Stake::ProtectedActor, ..UPLOAD };
pub(super) const COMPUTER_UPLOAD: Concern =
    Concern { amount: above([500 * MB, UNUSED], BYTES), ..UPLOAD };

/// The rules on a device's volume have their own learning period, so they are evaluated from the first day.
pub(super) const VOLUME: Concern = Concern {
    rule: "unusual-outbound-volume",
    action: "sent far more than usual to",
    can: TakeData,
    // About a CT study.
    amount: above([50 * MB, UNUSED], SENT),
    first_day: FirstDay::Anyone,
    relations: &[Vendor, OwnAdministrator, OwnServer, UsualReceiver, Installed],
    ..INTERNAL
};
pub(super) const INTERNET_BYTES_MIN: u64 = 10 * MB;
pub(super) const INTERNET_VOLUME: Concern = Concern {
    protected: High,
    stake: Stake::MedicalActor,
    amount: above([INTERNET_BYTES_MIN, UNUSED], SENT),
    ..VOLUME
};
pub(super) const BULK_DICOM: Concern = Concern {
    rule: "bulk-dicom-transfer",
    action: "sent many images to",
    relations: &[Installed],
    ..VOLUME
};
/// Studies are patient data, whoever sends them.
pub(super) const INTERNET_DICOM: Concern =
    Concern { ordinary: High, protected: High, stake: Stake::MedicalActor, ..BULK_DICOM };
