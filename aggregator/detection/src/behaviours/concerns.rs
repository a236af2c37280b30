//! One row for each kind of act, and the table that turns its precedent, its target and the hosts' relation into a grade.

use wardmesh_common::rule::RuleName;
use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::host_role::HostRole::{self, Monitoring, Proxy, Scanner};
use wardmesh_domain::state::detection::findings::Severity;

use self::Ability::{ChangeFiles, Connect, Disrupt, Prepare, RunCode, TakeData};
use self::Grade::{Decisive, Serious, Unusual, Weak};
use self::Relation::{
    Listed, Need, Negotiated, OwnAdministrator, OwnServer, UsualReceiver, Vendor,
};
use super::acts::MB;

/// How far history explains an act, from fully to not at all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Precedent {
    /// The actor usually does this to targets of this kind, and at least half as many.
    SameKindOfTarget,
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
    Listed,
    Vendor,
    OwnAdministrator,
    Need,
    OwnServer,
    UsualReceiver,
}

impl Relation {
    pub(super) const fn words(self) -> &'static str {
        match self {
            Negotiated => "Another connection of these hosts negotiated the port",
            Listed => "It is listed as an administration host",
            Vendor => "It is an approved vendor, within its window",
            OwnAdministrator => "It usually administers this very host",
            UsualReceiver => "It usually sends data to this destination",
            Need => "The class of device needs this service",
            OwnServer => "The two hosts usually work together",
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
    pub(super) relation: Option<Relation>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Grade {
    Weak,
    /// A question, which a precedent or a relation makes weak.
    Unusual,
    /// It stays a question with one of those. It has a harmless twin, so it never pages alone.
    Serious,
    Decisive,
}

impl Grade {
    const fn lower(self) -> Option<Self> {
        match self {
            Serious | Decisive => Some(Unusual),
            Unusual => Some(Weak),
            Weak => None,
        }
    }

    /// Without paths, before apply version 7, two questions would not page. A serious act is therefore high there.
    pub(super) const fn severity(self, has_paths: bool) -> Severity {
        match self {
            Weak => Severity::Low,
            Unusual => Severity::Medium,
            Serious if has_paths => Severity::Medium,
            Serious | Decisive => Severity::High,
        }
    }
}

pub(super) fn grade(concern: &Concern, weights: Weights) -> Option<Grade> {
    let full = match weights.importance {
        Importance::Ordinary => concern.ordinary,
        Importance::Supporting => concern.protected.min(Unusual).max(concern.ordinary),
        Importance::Protected => concern.protected,
    };
    let unrelated = match weights.precedent {
        Precedent::SameKindOfTarget => return None,
        Precedent::Shared | Precedent::Similar | Precedent::Unknown => full.lower()?,
        Precedent::None => full,
    };
    match weights.relation {
        None => Some(unrelated),
        Some(Negotiated) => None,
        Some(Listed | Vendor | OwnAdministrator) => Some(Weak),
        Some(_) => unrelated.lower().or(Some(Weak)),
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
    /// The target is on the internet.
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
    pub(super) rule: RuleName,
    /// The words of a step, up to its target. Empty if it has none.
    pub(super) action: &'static str,
    pub(super) can: Ability,
    /// The grade without any precedent or relation.
    ordinary: Grade,
    protected: Grade,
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
        matches!(self.stake, Stake::ProtectedActor)
    }
}

/// The row of an act on an internal host, of which the others state their differences.
const INTERNAL: Concern = Concern {
    rule: RuleName::FirstAccess,
    action: "",
    can: Prepare,
    ordinary: Unusual,
    protected: Unusual,
    stake: Stake::ProtectedTarget,
    amount: None,
    common_with: CommonWith::Nobody,
    analogy: Analogy::AnyTarget,
    newcomer: Newcomer::Neither,
    rollout: Rollout::Nobody,
    first_day: FirstDay::Nobody,
    relations: &[],
    roles: &[],
};

const OUTBOUND: Concern = Concern {
    protected: Serious,
    stake: Stake::ProtectedActor,
    common_with: CommonWith::Anyone(2),
    rollout: Rollout::Fleet,
    first_day: FirstDay::Protected,
    roles: &[Proxy],
    ..INTERNAL
};

const SERIOUS: Concern = Concern { ordinary: Serious, protected: Serious, ..INTERNAL };
const DECISIVE: Concern = Concern { ordinary: Decisive, protected: Decisive, ..INTERNAL };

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
    rule: RuleName::FirstAccess,
    action: "used an unfamiliar service on",
    can: Connect,
    ordinary: Weak,
    stake: Stake::AnyServer,
    common_with: CommonWith::Site(3),
    analogy: Analogy::SameProtocol,
    newcomer: Newcomer::Device,
    rollout: Rollout::Site,
    relations: &[Negotiated, Listed, Need, OwnServer, Vendor, OwnAdministrator],
    roles: &[Scanner, Monitoring],
    ..INTERNAL
};
/// A medical device that calls the shares of several new hosts spreads a worm.
pub(super) const WORM_ACCESS: Concern =
    Concern { can: Prepare, ordinary: Decisive, protected: Decisive, ..FIRST_ACCESS };
pub(super) const NEW_SERVICE: Concern = Concern {
    rule: RuleName::NewService,
    ordinary: Unusual,
    common_with: CommonWith::Peers(1),
    rollout: Rollout::Model,
    roles: &[],
    ..FIRST_ACCESS
};
pub(super) const NEW_PEER: Concern = Concern {
    rule: RuleName::NewOutsidePeer,
    can: Connect,
    protected: Unusual,
    common_with: CommonWith::Peers(1),
    newcomer: Newcomer::Device,
    first_day: FirstDay::Nobody,
    ..OUTBOUND
};
/// Other kinds of host use the destination, or the device uses its neighbours.
pub(super) const FAMILIAR_PEER: Concern = Concern { ordinary: Weak, protected: Weak, ..NEW_PEER };

pub(super) const INBOUND: Concern =
    Concern { rule: RuleName::InboundAccess, action: "connected from the internet to", ..INTERNAL };
pub(super) const INBOUND_SESSION: Concern = Concern { can: RunCode, protected: Serious, ..INBOUND };

pub(super) const REMOTE_SESSION: Concern = Concern {
    rule: RuleName::RemoteAdministration,
    action: "opened a remote session on",
    can: RunCode,
    ordinary: Weak,
    protected: Serious,
    analogy: Analogy::AnyTool,
    newcomer: Newcomer::Target,
    relations: &[Listed, Vendor],
    roles: &[Scanner],
    ..INTERNAL
};
pub(super) const REMOTE_EXECUTION: Concern =
    Concern { action: "ran commands on", ordinary: Unusual, protected: Decisive, ..REMOTE_SESSION };
pub(super) const ADMIN_SHARE: Concern =
    Concern { action: "used an admin share on", ..REMOTE_EXECUTION };
/// Engineers and migrations copy files this way. On a domain controller or on many hosts, it counts as code.
pub(super) const SINGLE_SHARE: Concern = Concern { protected: Serious, ..ADMIN_SHARE };

/// `sweeps` lowers a scan that has a harmless twin, as `apply` does a sensor's signal.
pub(super) const HOST_SCAN: Concern = Concern {
    rule: RuleName::HostScan,
    first_day: FirstDay::Anyone,
    relations: &[Listed],
    roles: &[Scanner, Monitoring],
    ..DECISIVE
};
pub(super) const PORT_SCAN: Concern = Concern {
    rule: RuleName::PortScan,
    action: "scanned the ports of",
    roles: &[Scanner],
    ..HOST_SCAN
};

pub(super) const SPRAYING: Concern = Concern {
    rule: RuleName::PasswordAttack,
    action: "tried passwords on",
    amount: above([1, UNUSED], LOGONS),
    first_day: FirstDay::Anyone,
    roles: &[Scanner],
    ..DECISIVE
};
/// Fewer failures for one account may be a saved password that is out of date.
pub(super) const FEW_GUESSES: Concern =
    Concern { ordinary: Unusual, protected: Unusual, ..SPRAYING };
/// SSH and RDP hide whether a logon failed, so the short connections are counted.
pub(super) const SESSION_GUESSES: Concern = Concern {
    ordinary: Unusual,
    protected: Serious,
    amount: above([20, UNUSED], CONNECTIONS),
    first_day: FirstDay::Nobody,
    relations: &[OwnServer],
    ..SPRAYING
};
pub(super) const POISONING: Concern = Concern {
    rule: RuleName::NameSpoofing,
    common_with: CommonWith::Site(1),
    first_day: FirstDay::Anyone,
    ..DECISIVE
};
pub(super) const REPLICATION: Concern = Concern {
    rule: RuleName::DirectoryReplication,
    action: "replicated the directory of",
    can: TakeData,
    ..DECISIVE
};
pub(super) const WEAK_TICKETS_MIN: u64 = 5;
pub(super) const TICKETS: Concern = Concern {
    rule: RuleName::TicketHarvesting,
    action: "collected many service tickets from",
    amount: above([20, WEAK_TICKETS_MIN], SERVICES),
    roles: &[Scanner],
    ..INTERNAL
};
/// A host needs a ticket or two for each host that it administers.
pub(super) const JOB_TICKETS: Concern = Concern { relations: &[Listed], ..TICKETS };
/// Their passwords can be cracked offline.
pub(super) const WEAK_TICKETS: Concern =
    Concern { ordinary: Decisive, protected: Decisive, ..TICKETS };
pub(super) const LISTING: Concern = Concern {
    rule: RuleName::DirectoryListing,
    action: "listed much of the directory of",
    amount: above([500, 500], ENTRIES),
    ..TICKETS
};
pub(super) const LISTING_BYTES: Concern =
    Concern { amount: above([UNUSED, 2 * MB], BYTES), ..LISTING };

pub(super) const TRANSFER: Concern = Concern {
    rule: RuleName::UnusualTransfer,
    action: "moved much data with",
    can: TakeData,
    ordinary: Weak,
    amount: above([50 * MB, 50 * MB], BYTES),
    analogy: Analogy::SameKind,
    newcomer: Newcomer::Device,
    relations: &[Vendor, OwnAdministrator, OwnServer],
    ..INTERNAL
};
/// The actor sends the data.
pub(super) const DELIVERY: Concern =
    Concern { relations: &[Listed, Vendor, OwnAdministrator, OwnServer], ..TRANSFER };
/// Updates come from a listed server, or over plain HTTP from a server that holds no records.
pub(super) const DOWNLOAD: Concern = Concern { protected: Weak, ..TRANSFER };
pub(super) const FLOOD: Concern = Concern {
    rule: RuleName::ConnectionFlood,
    action: "opened far more connections than usual to",
    can: Disrupt,
    amount: above([300, UNUSED], CONNECTIONS),
    analogy: Analogy::AnyTarget,
    relations: &[OwnServer],
    roles: &[Scanner, Monitoring, Proxy],
    ..TRANSFER
};

pub(super) const FILE_CHANGES_MIN: [u64; 2] = [500, 200];
pub(super) const FILE_CHANGES: Concern = Concern {
    rule: RuleName::MassFileChange,
    action: "changed many files on",
    can: ChangeFiles,
    ordinary: Weak,
    amount: above(FILE_CHANGES_MIN, FILES),
    relations: &[OwnAdministrator, OwnServer],
    ..INTERNAL
};
/// The actor has also used an admin share there.
pub(super) const INSTALLING: Concern =
    Concern { relations: &[Listed, OwnAdministrator, OwnServer], ..FILE_CHANGES };
pub(super) const MOVING: Concern =
    Concern { action: "moved many files between shares of", protected: Weak, ..FILE_CHANGES };
pub(super) const REWRITTEN_MIN: u64 = 100;
pub(super) const REWRITING: Concern = Concern {
    action: "rewrote many files on",
    ordinary: Decisive,
    protected: Decisive,
    amount: above([REWRITTEN_MIN; 2], FILES),
    first_day: FirstDay::Anyone,
    relations: &[],
    ..FILE_CHANGES
};
/// The new files begin like documents or images, which encrypted ones rarely do.
pub(super) const CONVERTING: Concern = Concern {
    action: "converted many files on",
    ordinary: Weak,
    protected: Unusual,
    relations: FILE_CHANGES.relations,
    ..REWRITING
};
pub(super) const FIRST_WRITE: Concern = Concern {
    rule: RuleName::FirstWrite,
    action: "changed files on a share of",
    protected: Unusual,
    amount: None,
    common_with: CommonWith::Site(2),
    analogy: Analogy::AnyTool,
    newcomer: Newcomer::Device,
    rollout: Rollout::Site,
    ..INSTALLING
};
/// By a person's computer or another usual client of a file server.
pub(super) const CLIENT_WRITE: Concern = Concern { protected: Weak, ..FIRST_WRITE };
pub(super) const MEDICAL_WRITE: Concern = Concern { protected: Decisive, ..FIRST_WRITE };
/// By a stranger that mostly deletes.
pub(super) const DELETING: Concern = Concern { relations: FILE_CHANGES.relations, ..MEDICAL_WRITE };
/// Every member of the domain runs the scripts on a controller's share.
pub(super) const SCRIPT_WRITE: Concern = Concern {
    can: RunCode,
    analogy: Analogy::SameKind,
    common_with: CommonWith::Nobody,
    newcomer: Newcomer::Neither,
    rollout: Rollout::Nobody,
    relations: &[OwnAdministrator],
    ..DELETING
};

pub(super) const HARVESTING: Concern = Concern {
    rule: RuleName::DicomHarvesting,
    action: "harvested studies from",
    can: TakeData,
    amount: above([300, 30], STUDIES),
    ..SERIOUS
};
/// By a client that has called the archive before, and by one that calls it on many days.
pub(super) const HARVESTING_KNOWN: Concern =
    Concern { ordinary: Unusual, protected: Unusual, ..HARVESTING };
pub(super) const HARVESTING_REGULAR: Concern =
    Concern { amount: above([2_000, 200], STUDIES), ..HARVESTING_KNOWN };
pub(super) const FHIR_HARVESTING: Concern = Concern {
    rule: RuleName::FhirHarvesting,
    action: "harvested health records from",
    amount: above([300, 10_000], RESPONSES),
    ..HARVESTING
};
/// By a server that has used the FHIR server before.
pub(super) const FHIR_HARVESTING_KNOWN: Concern =
    Concern { ordinary: Unusual, protected: Unusual, relations: &[OwnServer], ..FHIR_HARVESTING };
pub(super) const FORGED_HL7: Concern = Concern {
    rule: RuleName::Hl7Impersonation,
    action: "forged HL7 messages to",
    can: ChangeFiles,
    ..DECISIVE
};
pub(super) const STANDBY_HL7: Concern = Concern { ordinary: Weak, protected: Weak, ..FORGED_HL7 };

pub(super) const BEACON: Concern = Concern {
    rule: RuleName::Beacon,
    action: "repeatedly contacted",
    newcomer: Newcomer::Device,
    ..OUTBOUND
};
/// A person's computer polls a page for as long as a meeting lasts.
pub(super) const MEETING: Concern = Concern { ordinary: Weak, protected: Weak, ..BEACON };
/// Devices call their makers, and one without a history cannot be told from one that always has.
pub(super) const MAKER_CALL: Concern = Concern { protected: Unusual, ..BEACON };
pub(super) const TUNNEL: Concern = Concern {
    rule: RuleName::DnsTunnel,
    action: "tunnelled through DNS to",
    can: TakeData,
    ordinary: Decisive,
    protected: Decisive,
    ..OUTBOUND
};
pub(super) const TOOL: Concern = Concern {
    rule: RuleName::RemoteControlTool,
    action: "opened remote control to",
    can: RunCode,
    common_with: CommonWith::Peers(1),
    ..OUTBOUND
};
pub(super) const UPLOAD_BYTES_MIN: u64 = 20 * MB;
pub(super) const UPLOAD: Concern = Concern {
    rule: RuleName::UnusualUpload,
    action: "uploaded data to",
    can: TakeData,
    amount: above([UPLOAD_BYTES_MIN, UNUSED], BYTES),
    common_with: CommonWith::Peers(2),
    newcomer: Newcomer::Device,
    ..OUTBOUND
};
/// More of the same, by a server.
pub(super) const USUAL_UPLOAD: Concern =
    Concern { protected: Unusual, relations: &[UsualReceiver], ..UPLOAD };
pub(super) const COMPUTER_UPLOAD: Concern =
    Concern { amount: above([500 * MB, UNUSED], BYTES), ..UPLOAD };

/// The rules on a device's volume have their own learning period, so they are evaluated from the first day.
pub(super) const VOLUME: Concern = Concern {
    rule: RuleName::UnusualOutboundVolume,
    action: "sent far more than usual to",
    can: TakeData,
    // About a CT study.
    amount: above([50 * MB, UNUSED], SENT),
    first_day: FirstDay::Anyone,
    relations: &[Vendor, OwnAdministrator, OwnServer, UsualReceiver],
    ..INTERNAL
};
pub(super) const INTERNET_BYTES_MIN: u64 = 10 * MB;
pub(super) const INTERNET_VOLUME: Concern = Concern {
    protected: Serious,
    stake: Stake::ProtectedActor,
    amount: above([INTERNET_BYTES_MIN, UNUSED], SENT),
    ..VOLUME
};
pub(super) const BULK_DICOM: Concern =
    Concern { rule: RuleName::BulkDicomTransfer, action: "sent many images to", ..VOLUME };
/// Studies are patient data, whoever sends them.
pub(super) const INTERNET_DICOM: Concern =
    Concern { ordinary: Serious, protected: Serious, stake: Stake::ProtectedActor, ..BULK_DICOM };
