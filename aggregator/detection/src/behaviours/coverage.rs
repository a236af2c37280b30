//! Whether each behaviour can be detected at a site, and why not.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_common::net::Transport;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue::{self, Definition};
use wardmesh_domain::state::detection::learning::is_before_behaviours;
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_store::rollups::{DAY, Reply, Row};

/// The traffic that shows what a site's sensors can see.
pub const RECENT: Duration = DAY.saturating_mul(7);

/// What a behaviour needs beside flows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Need {
    Baseline,
    /// Packets, read by a sensor of release 0.3.0 or later.
    Packets,
    /// The servers' side of the traffic.
    Replies,
    /// Traffic to the internet or to a web proxy.
    Internet,
    /// One of these protocols.
    Protocol(&'static [&'static str], &'static str),
    /// A sensor of this minor version of release 0, or a later one.
    Release(u8),
    /// SMB that is not encrypted.
    ClearSmb,
    /// Software on the host.
    Agent,
}

use Need::{Agent, Baseline, ClearSmb, Internet, Packets, Protocol, Release, Replies};

/// Each behaviour with its rule.
const BEHAVIOURS: [(&str, RuleName, &[Need]); 26] = [
    ("Scans and sweeps", RuleName::HostScan, &[]),
    ("RDP, VNC, SSH and WinRM", RuleName::RemoteAdministration, &[Baseline]),
    (
        "Admin shares and service control",
        RuleName::RemoteAdministration,
        &[Packets, Protocol(&["smb", "dcerpc"], "SMB or RPC"), ClearSmb, Baseline],
    ),
    (
        "Kerberos and SMB password attacks",
        RuleName::PasswordAttack,
        &[Packets, Replies, Protocol(&["kerberos", "smb"], "Kerberos or SMB")],
    ),
    (
        "Name poisoning",
        RuleName::NameSpoofing,
        &[Packets, Protocol(&["llmnr", "nbns"], "LLMNR or NetBIOS"), Baseline],
    ),
    (
        "Another system behind a MAC address",
        RuleName::DeviceImpersonation,
        &[Packets, Protocol(&["dhcp"], "DHCP"), Baseline],
    ),
    ("Beacons", RuleName::Beacon, &[Internet, Baseline]),
    ("DNS tunnels", RuleName::DnsTunnel, &[Protocol(&["dns"], "DNS"), Baseline]),
    (
        "Hosted remote control tools",
        RuleName::RemoteControlTool,
        &[Internet, Protocol(&["tls", "http", "quic"], "TLS or HTTP"), Baseline],
    ),
    ("Uploads", RuleName::UnusualUpload, &[Internet, Baseline]),
    (
        "DICOM harvesting",
        RuleName::DicomHarvesting,
        &[Packets, Replies, Protocol(&["dicom"], "unencrypted DICOM"), Baseline],
    ),
    (
        "HL7 senders under a known name",
        RuleName::Hl7Impersonation,
        &[Packets, Protocol(&["hl7"], "unencrypted HL7"), Baseline],
    ),
    ("Clinical data in clear", RuleName::ClinicalDataInClear, &[Packets, Internet]),
    ("Devices that fall silent", RuleName::DevicesSilent, &[Baseline]),
    ("Incidents", RuleName::Incident, &[]),
    ("First use of a service", RuleName::FirstAccess, &[Baseline]),
    ("New services for the internet", RuleName::InboundAccess, &[Internet, Baseline]),
    ("Many ports of one host", RuleName::PortScan, &[]),
    ("Large internal transfers", RuleName::UnusualTransfer, &[Baseline]),
    (
        "Files that are rewritten or deleted",
        RuleName::MassFileChange,
        &[Packets, Release(4), Protocol(&["smb"], "SMB"), ClearSmb],
    ),
    (
        "Directory replication",
        RuleName::DirectoryReplication,
        &[Packets, Release(4), Protocol(&["dcerpc"], "RPC"), Baseline],
    ),
    ("Floods of connections", RuleName::ConnectionFlood, &[Baseline]),
    (
        "Directory listing",
        RuleName::DirectoryListing,
        &[Replies, Protocol(&["ldap"], "LDAP"), Baseline],
    ),
    (
        "Service tickets in bulk",
        RuleName::TicketHarvesting,
        &[Packets, Release(4), Replies, Protocol(&["kerberos"], "Kerberos"), Baseline],
    ),
    (
        "First writes to a share",
        RuleName::FirstWrite,
        &[Packets, Release(5), Protocol(&["smb"], "SMB"), ClearSmb, Baseline],
    ),
    (
        "FHIR harvesting",
        RuleName::FhirHarvesting,
        &[Packets, Release(5), Replies, Protocol(&["http"], "unencrypted HTTP"), Baseline],
    ),
];

const ON_HOST: &str = "What runs on a host";
const ON_HOST_TACTICS: &str = "execution, persistence and privilege escalation";

/// The kinds of traffic in a site's recent rows.
#[derive(Debug, Default)]
pub struct Seen {
    has_flows: bool,
    has_internet: bool,
    protocols: BTreeSet<String>,
    /// TCP connections with data: without and with packets from the server.
    connections: [u64; 2],
    /// Pairs of hosts on a day that used SMB, and those that encrypted it.
    smb: [u64; 2],
}

impl Seen {
    /// Takes flows and behaviours.
    pub fn add(&mut self, row: &Row) {
        if let Some(behaviour) = row.behaviour() {
            self.smb[1] += u64::from(behaviour == "encrypted-smb");
            return;
        }
        self.smb[0] += u64::from(row.protocol.as_deref() == Some("smb"));
        self.has_flows = true;
        self.has_internet |= row.responder.external || matches!(row.port, Some(3_128 | 8_080));
        if let Some(protocol) =
            row.protocol.as_deref().filter(|name| !self.protocols.contains(*name))
        {
            self.protocols.insert(protocol.to_owned());
        }
        if row.transport == Transport::Tcp && row.is_answered() {
            self.connections[usize::from(row.reply != Reply::None)] += 1;
        }
    }
}

/// A site as far as coverage depends on it.
#[derive(Debug)]
pub struct Sight<'a> {
    pub seen: &'a Seen,
    /// Those that are not revoked.
    pub sensors: Vec<&'a Sensor>,
    /// Why the rules cannot run at all.
    pub fault: Option<&'static str>,
    /// The end of the learning period, if that is still to come.
    pub learning_until: Option<Timestamp>,
}

wardmesh_common::closed_set! {
    pub enum BehaviourState {
        Watched = "watched",
        Learning = "learning",
        NotVisible = "not_visible",
    }
}

#[derive(Debug)]
pub struct Covered {
    pub behaviour: &'static str,
    pub rule: &'static str,
    pub tactic: &'static str,
    pub state: BehaviourState,
    pub reason: String,
}

fn is_out(sensor: &Sensor) -> bool {
    [sensor.silent, sensor.blind].into_iter().flatten().any(|outage| outage.lasts)
}

impl Sight<'_> {
    pub fn coverage(&self) -> impl Iterator<Item = Covered> {
        let rows = BEHAVIOURS
            .into_iter()
            .map(|(behaviour, rule, needs)| (behaviour, rule.as_str(), needs));
        rows.chain([(ON_HOST, "", &[Agent][..])]).map(|(behaviour, rule, needs)| {
            let (state, reason) = match (
                self.blindness().or_else(|| needs.iter().find_map(|need| self.lack(*need))),
                self.learning_until,
            ) {
                (Some(reason), _) => (BehaviourState::NotVisible, reason),
                (None, Some(until)) if needs.contains(&Baseline) => (
                    BehaviourState::Learning,
                    format!("the learning period ends at {:.19}Z", until.to_string()),
                ),
                (None, _) if needs.contains(&ClearSmb) && self.seen.smb[1] > 0 => (
                    BehaviourState::Watched,
                    format!("{}, and not in the SMB that is encrypted", self.limits()),
                ),
                (None, _) => (BehaviourState::Watched, self.limits()),
            };
            let tactic = match catalogue::find(rule).and_then(Definition::tactic) {
                Some(tactic) => tactic.as_str(),
                None if behaviour == ON_HOST => ON_HOST_TACTICS,
                None => "",
            };
            Covered { behaviour, rule, tactic, state, reason }
        })
    }

    fn blindness(&self) -> Option<String> {
        let reason = match () {
            () if self.sensors.is_empty() => "the site has no sensor",
            () if self.sensors.iter().all(|sensor| is_out(sensor)) => {
                "every sensor is silent or sees no traffic"
            }
            () if self.fault.is_none() && !self.seen.has_flows => {
                "no traffic was seen in the last seven days"
            }
            () => self.fault?,
        };
        Some(reason.to_owned())
    }

    fn is_one_way(&self) -> bool {
        self.seen.connections[0] > self.seen.connections[1]
    }

    fn lack(&self, need: Need) -> Option<String> {
        let capturing = || {
            self.sensors.iter().filter(|sensor| {
                !is_out(sensor) && sensor.coverage.values().any(|seen| seen.frames > 0)
            })
        };
        let is_before = |sensor: &Sensor, minor: u8| {
            is_before_behaviours(&sensor.version)
                || (3..minor).any(|old| sensor.version.starts_with(&format!("0.{old}.")))
        };
        Some(match need {
            Packets | Protocol(..) if self.seen.protocols.is_empty() => {
                "the site sends NetFlow only, which has no packet contents".to_owned()
            }
            Packets if capturing().next().is_none() => {
                "the site sends logs only, and this needs a mirror port".to_owned()
            }
            Packets => return self.lack(Release(3)),
            Release(minor) if capturing().all(|sensor| is_before(sensor, minor)) => {
                format!("its sensors are older than release 0.{minor}.0")
            }
            ClearSmb if self.seen.smb[1] * 2 > self.seen.smb[0] => {
                "most SMB is encrypted, which hides shares and files".to_owned()
            }
            Agent => "it sends no traffic: use endpoint detection".to_owned(),
            Replies if self.is_one_way() => {
                "the mirror is one-way, so the servers' answers are not seen".to_owned()
            }
            Internet if !self.seen.has_internet => {
                "no traffic to the internet or a web proxy was seen in the last seven days"
                    .to_owned()
            }
            Protocol(names, title)
                if !names.iter().any(|name| self.seen.protocols.contains(*name)) =>
            {
                format!("no {title} was seen in the last seven days")
            }
            _ => return None,
        })
    }

    fn limits(&self) -> String {
        let out = self.sensors.iter().filter(|sensor| is_out(sensor)).count();
        match () {
            () if out > 0 => format!(
                "except where {out} of {} sensors are silent or see no traffic",
                self.sensors.len()
            ),
            () if self.is_one_way() => {
                "in one direction only, since the mirror is one-way".to_owned()
            }
            () => "in the traffic that passes the site's sensors".to_owned(),
        }
    }
}
