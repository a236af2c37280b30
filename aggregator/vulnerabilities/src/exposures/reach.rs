//! How near an attacker must come to use a flaw, given its CVSS vector and the services that a device is seen to offer.

use wardmesh_common::net::Transport::{self, Tcp, Udp};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::words::texts;

struct Definition {
    /// The protocol's name in events and in `software.toml`.
    key: &'static str,
    title: &'static str,
    ports: &'static [(Transport, u16)],
    /// Phrases of a description that place a flaw in this service. Model-labelled.
    phrases: &'static [&'static str],
}

const fn service(
    key: &'static str,
    title: &'static str,
    ports: &'static [(Transport, u16)],
    phrases: &'static [&'static str],
) -> Definition {
    Definition { key, title, ports, phrases }
}

/// The first that a description names counts. The last stands for any service.
const SERVICES: [Definition; 20] = [
    service(
        "smb",
        "SMB",
        &[(Tcp, 445), (Tcp, 139)],
        &["smb", "smbv", "server message block", "server service", "print spooler", "netlogon"],
    ),
    service("rdp", "RDP", &[(Tcp, 3389)], &["remote desktop", "rdp", "terminal services"]),
    service("dcerpc", "RPC", &[(Tcp, 135), (Tcp, 445)], &["rpc", "dcom", "remote procedure call"]),
    service("smart-install", "Smart Install", &[(Tcp, 4786)], &["smart install"]),
    service("ssh", "SSH", &[(Tcp, 22)], &["ssh", "sshd"]),
    service("telnet", "Telnet", &[(Tcp, 23)], &["telnet", "telnetd"]),
    service("ftp", "FTP", &[(Tcp, 21)], &["ftp", "ftpd"]),
    service("snmp", "SNMP", &[(Udp, 161)], &["snmp"]),
    service("vnc", "VNC", &[(Tcp, 5900)], &["vnc"]),
    service("dicom", "DICOM", &[(Tcp, 104), (Tcp, 11112)], &["dicom"]),
    service("hl7", "HL7", &[(Tcp, 2575)], &["hl 7"]),
    service("upnp", "UPnP", &[(Udp, 1900)], &["upnp", "ssdp"]),
    service("rtsp", "RTSP", &[(Tcp, 554)], &["rtsp"]),
    service("sip", "SIP", &[(Tcp, 5060), (Udp, 5060)], &["sip"]),
    service("ntp", "NTP", &[(Udp, 123)], &["ntp", "ntpd"]),
    service("dns", "DNS", &[(Udp, 53), (Tcp, 53)], &["dns server"]),
    service("smtp", "SMTP", &[(Tcp, 25)], &["smtp"]),
    service("mqtt", "MQTT", &[(Tcp, 1883), (Tcp, 8883)], &["mqtt"]),
    service(
        "http",
        "HTTP",
        &[(Tcp, 80), (Tcp, 443), (Tcp, 8080), (Tcp, 8443)],
        &[
            "http sys",
            "http protocol stack",
            "http server",
            "http request",
            "http requests",
            "iis",
            "web server",
            "web interface",
            "web ui",
        ],
    ),
    service(
        "",
        "a network service",
        &[],
        &["tcp ip", "ip stack", "tcp stack", "tcp component", "ipnet", "ipv 4 stack"],
    ),
];

/// A position in the table of services.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Service(u8);

impl Service {
    fn all() -> impl Iterator<Item = (Self, &'static Definition)> {
        (0..).map(Self).zip(&SERVICES)
    }

    pub(super) fn named(key: &str) -> Option<Self> {
        Self::all().find(|(_, one)| one.key == key && !key.is_empty()).map(|(service, _)| service)
    }

    /// The service that a description places a flaw in. A flaw of a client is in none.
    fn described(text: &str) -> Option<Self> {
        let words = format!(" {} ", texts(text).join(" "));
        let names = |phrase: &&str| {
            words.contains(&format!(" {phrase} ")) && !words.contains(&format!(" {phrase} client"))
        };
        Self::all().find(|(_, one)| one.phrases.iter().any(names)).map(|(service, _)| service)
    }

    pub(super) const fn bit(self) -> u32 {
        1 << self.0
    }
}

/// The easiest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Vector {
    Network,
    #[default]
    Unstated,
    Adjacent,
    /// Over the network, with the help of a user.
    Interaction,
    Local,
    Physical,
}

impl Vector {
    /// Reads a CVSS vector of version 2, 3 or 4.
    pub fn read(vector: &str) -> Self {
        let metric = |name: &str| vector.split(['/', '(']).find_map(|one| one.strip_prefix(name));
        match (metric("AV:"), metric("UI:")) {
            (Some("N" | "A"), Some("R" | "A" | "P")) => Self::Interaction,
            (Some("N"), _) => Self::Network,
            (Some("A"), _) => Self::Adjacent,
            (Some("L"), _) => Self::Local,
            (Some("P"), _) => Self::Physical,
            _ => Self::Unstated,
        }
    }

    pub const fn in_words(self) -> &'static str {
        match self {
            Self::Network => "exploitable over the network",
            Self::Unstated => "attack vector not stated",
            Self::Adjacent => "needs access to the same network",
            Self::Interaction => "needs a user's action",
            Self::Local => "needs local access",
            Self::Physical => "needs physical access",
        }
    }
}

/// The way to a flaw.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Access {
    pub(super) vector: Vector,
    service: Option<Service>,
}

impl Access {
    pub(super) fn new(vector: &str, description: &str) -> Self {
        let vector = Vector::read(vector);
        let is_remote = vector <= Vector::Adjacent;
        Self { vector, service: is_remote.then(|| Service::described(description)).flatten() }
    }

    /// The same flaw in software that is known to provide a service.
    pub(super) fn through(self, service: Option<Service>) -> Self {
        Self {
            service: service.filter(|_| self.vector <= Vector::Adjacent).or(self.service),
            ..self
        }
    }

    /// Orders the easiest first, and of equals one with a known service.
    pub(super) const fn difficulty(self) -> (Vector, bool) {
        (self.vector, self.service.is_none())
    }
}

/// The services that a device was seen to offer, as bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Offered {
    anywhere: u32,
    to_internet: u32,
}

impl Offered {
    pub(super) fn of(device: &Device) -> Self {
        let mut offered = Self::default();
        for seen in device.services.iter().filter(|one| one.serves) {
            let Some(port) = seen.port else { continue };
            let is_it = |one: &Definition| {
                one.key.is_empty()
                    || seen.protocol.as_deref() == Some(one.key)
                    || one.ports.contains(&(seen.transport, port))
            };
            let bits = Service::all()
                .filter(|(_, one)| is_it(one))
                .fold(0, |bits, (one, _)| bits | one.bit());
            offered.anywhere |= bits;
            offered.to_internet |= if seen.outside { bits } else { 0 };
        }
        offered
    }

    pub(crate) fn reach(self, Access { vector, service }: Access) -> Reach {
        match service {
            Some(one) if self.to_internet & one.bit() != 0 && vector != Vector::Adjacent => {
                Reach::Internet(one)
            }
            Some(one) if self.anywhere & one.bit() != 0 => Reach::Inside(one),
            _ => Reach::Unseen(vector),
        }
    }
}

/// How a flaw of one device can be reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    Internet(Service),
    Inside(Service),
    /// The device was not seen to offer the flawed service, or the service is not known.
    Unseen(Vector),
}

impl Reach {
    /// Per mille, in the priority of an exposure.
    pub(super) const fn weight(self) -> u16 {
        match self {
            Self::Internet(_) => 1_000,
            Self::Inside(_) => 900,
            Self::Unseen(Vector::Network | Vector::Unstated) => 500,
            Self::Unseen(Vector::Adjacent) => 400,
            Self::Unseen(Vector::Interaction) => 300,
            Self::Unseen(Vector::Local) => 150,
            Self::Unseen(Vector::Physical) => 80,
        }
    }

    pub(super) const fn is_offered(self) -> bool {
        !matches!(self, Self::Unseen(_))
    }

    pub(crate) const fn changes_risk(self) -> bool {
        !matches!(self, Self::Unseen(Vector::Network | Vector::Unstated))
    }

    /// Scales the strength of a concern in the risk score, from 0 to 1.
    pub(crate) fn scale(self, strength: f64) -> f64 {
        match self {
            Self::Internet(_) => strength * (2.0 - strength),
            Self::Inside(_) => strength * (1.5 - strength / 2.0),
            Self::Unseen(_) => strength * f64::from(self.weight()) / 500.0,
        }
    }

    pub(crate) fn in_words(self) -> String {
        let title = |Service(at): Service| SERVICES[usize::from(at)].title;
        match self {
            Self::Internet(one) => format!("the device offers {} to the internet", title(one)),
            Self::Inside(one) => format!("the device offers {} inside the hospital", title(one)),
            Self::Unseen(vector) => vector.in_words().to_owned(),
        }
    }
}
