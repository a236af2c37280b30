//! Dissectors: each reads one protocol and reports what was said, to the keys of
//! `docs/reference/protocols.md`.
//!
//! A new protocol costs one file and two adjacent lines here. Recognition is by grammar, never by
//! port alone. Patient data is kept out by allow-list: a dissector copies named fields and nothing
//! else, and no payload byte reaches an error or a log.

use std::net::IpAddr;

use wardmesh_common::event::{Attribute, Name};
use wardmesh_common::net::{MacAddress, ip_text};

pub mod reader;

mod alaris;
mod arp;
mod astm;
mod bacnet;
mod carescape;
mod cdp;
mod clue;
mod dcerpc;
mod dhcp;
mod dhcpv6;
mod dicom;
mod dns;
mod dtls;
mod enip;
mod fox;
mod ftp;
mod hl7;
mod hsrp;
mod http;
mod icmp;
mod intellivue;
mod kerberos;
mod knx;
mod ldap;
mod lldp;
mod llmnr;
mod mdns;
mod medibus;
mod mndp;
mod modbus;
mod mqtt;
mod nbns;
mod ndp;
mod netbios;
mod ntlm;
mod ntp;
mod opcua;
mod ospf;
mod poct1a;
mod profinet;
mod quic;
mod radius;
mod rdp;
mod rtsp;
mod s7;
mod sadp;
mod sccp;
mod sip;
mod smb;
mod smtp;
mod snmp;
mod ssdp;
mod ssh;
mod stp;
mod syslog;
mod telnet;
mod tls;
mod ubnt;
mod vrrp;
mod wsd;

#[cfg(test)]
mod stream_testing;
#[cfg(test)]
mod testing;

pub(crate) use arp::ETHERTYPE as ETHERTYPE_ARP;
pub(crate) use clue::{CLUE, Clue, Effect, Session, Use};
pub(crate) use dicom::EQUIPMENT as DICOM_EQUIPMENT;
pub(crate) use dns::answers::{NamedHost, named_host, resolved};
pub(crate) use mdns::Announcement;

/// Probed in this order: most certain first.
pub static DISSECTORS: &[&dyn Dissector] = &[
    &dicom::Dicom,
    &hl7::Hl7,
    &astm::Astm,
    &poct1a::Poct1a,
    &intellivue::Intellivue,
    &carescape::Carescape,
    &medibus::Medibus,
    &tls::Tls,
    &http::Http,
    &smb::Smb,
    &dcerpc::DceRpc,
    &kerberos::Kerberos,
    &ldap::Ldap,
    &rdp::Rdp,
    &quic::Quic,
    &dtls::Dtls,
    &rtsp::Rtsp,
    &sip::Sip,
    &sccp::Sccp,
    &mqtt::Mqtt,
    &ssh::Ssh,
    &smtp::Smtp,
    &ftp::Ftp,
    &telnet::Telnet,
    &arp::Arp,
    &lldp::Lldp,
    &cdp::Cdp,
    &stp::Stp,
    &ospf::Ospf,
    &vrrp::Vrrp,
    &hsrp::Hsrp,
    &radius::Radius,
    &mndp::Mndp,
    &ubnt::Ubnt,
    &ndp::Ndp,
    &icmp::Icmp,
    &profinet::Profinet,
    &bacnet::Bacnet,
    &s7::S7,
    &opcua::OpcUa,
    &fox::Fox,
    &knx::Knx,
    &enip::Enip,
    &modbus::Modbus,
    &dhcp::Dhcp,
    &dhcpv6::Dhcpv6,
    &nbns::Nbns,
    &netbios::NetBios,
    &ssdp::Ssdp,
    &wsd::Wsd,
    &sadp::Sadp,
    &snmp::Snmp,
    &mdns::Mdns,
    &llmnr::Llmnr,
    &ntp::Ntp,
    &dns::Dns,
    &syslog::Syslog,
    &alaris::Alaris,
];

/// Reads one protocol. Whatever must be remembered stays in the unconsumed bytes, or in a [`StreamState`].
pub trait Dissector: Sync {
    /// The protocol's name, which is also the first part of its attribute keys.
    fn protocol(&self) -> &'static str;

    /// Whether any payload that begins with this byte can be this protocol, on this kind of carrier, whatever
    /// its number. If not it is never asked: to ask everybody of every payload is what takes longest.
    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        let _ = (carrier, first);
        true
    }

    /// Whether these bytes are this protocol, by grammar. Called with what a flow's direction has
    /// carried so far (a stream) or with one datagram or frame.
    fn probe(&self, payload: &Payload<'_>) -> Probe;

    /// Reads one message from the start of the payload and reports what it says.
    ///
    /// Called again with what remains as long as it consumes; for a datagram or frame, once.
    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress;

    /// Whether a message may take several datagrams. If so, one that needs more is kept and put before
    /// the next of its direction, a few times.
    fn spans_datagrams(&self) -> bool {
        false
    }

    /// The same for a stream, where what is said depends on who says it or on what the other side said
    /// before. Most messages tell themselves, and their dissectors leave this out.
    fn converse(
        &self,
        payload: &Payload<'_>,
        dialogue: &mut Dialogue,
        found: &mut Observations,
    ) -> Progress {
        let _ = dialogue;
        self.dissect(payload, found)
    }

    /// The same for a stream whose messages are too long to hold, and are read as they pass.
    fn follow(
        &self,
        payload: &Payload<'_>,
        dialogue: &mut Dialogue,
        state: &mut StreamState,
        found: &mut Observations,
    ) -> Progress {
        let _ = state;
        self.converse(payload, dialogue, found)
    }

    /// Reports what can be trusted of a stream's message whose rest the capture lost.
    fn salvage(&self, payload: &Payload<'_>, found: &mut Observations) {
        let _ = (payload, found);
    }

    /// For protocols that mark the start of each message: how to find one in a stream that was joined midway.
    fn finder(&self) -> Option<Finder> {
        None
    }
}

/// Returns the first offset at which a message may begin.
pub type Finder = fn(&[u8]) -> Option<usize>;

/// What is being dissected.
#[derive(Clone, Copy, Debug)]
pub struct Payload<'a> {
    /// What carries the bytes.
    pub carrier: Carrier,
    /// Who sent them.
    pub source: Endpoint,
    /// To whom.
    pub destination: Endpoint,
    /// A whole datagram or frame body; or the in-order bytes of a stream's direction from the first
    /// one that is not consumed yet.
    pub bytes: &'a [u8],
    /// A stream's direction has ended (FIN, RST, timeout or end of capture): no more will come.
    pub ended: bool,
}

/// What is known of a stream's two directions beside the bytes of one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Dialogue {
    /// The payload's source is the server: who was called.
    pub from_server: bool,
    /// Both directions were seen from their first byte on, and nothing of them was missed.
    pub whole: bool,
    /// What the dissector noted for its next call, whichever direction that is of; 0 at first.
    pub note: u8,
}

/// A dissector's position within a message of one direction. It is reset when bytes are missed.
#[derive(Debug, Default)]
pub struct StreamState {
    messages: Option<Box<dicom::Messages>>,
    files: Option<Box<smb::Files>>,
    /// The name that the sender gave itself earlier in the stream.
    sender: Box<str>,
}

impl StreamState {
    /// Memory held, in bytes.
    pub(crate) fn held(&self) -> usize {
        self.sender.len()
            + self.messages.as_ref().map_or(0, |messages| messages.held())
            + self.files.as_ref().map_or(0, |files| files.held())
    }

    /// Forgets the position, but not the sender or its shares.
    pub(crate) fn lose_place(&mut self) {
        self.messages = None;
    }
}

/// One end of a payload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Endpoint {
    /// MAC address, where the link has one.
    pub mac: Option<MacAddress>,
    /// IP address, where there is IP.
    pub ip: Option<IpAddr>,
    /// TCP or UDP port.
    pub port: Option<u16>,
}

/// What carries a payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Carrier {
    /// The link itself, by EtherType; 0 where the bytes begin with their LLC header (IEEE 802.2).
    Link(u16),
    /// IP itself, by protocol number: 1 is ICMP, 58 ICMPv6.
    Ip(u8),
    /// A UDP datagram.
    Udp,
    /// A TCP stream.
    Tcp,
}

/// Whether bytes are a dissector's protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Probe {
    /// They are.
    Yes,
    /// They are not, and more of them will not change that.
    No,
    /// They may be: more of the stream will tell.
    Unsure,
}

/// How far a dissector came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// One message read (or passed over): so many bytes. More than the payload holds means that the
    /// stream may drop as many of what is still to come, unread.
    Consumed(usize),
    /// The message is not whole: at least so many bytes are needed from the payload's start. The
    /// stream waits for them up to its limit.
    NeedMore(usize),
    /// The bytes break the grammar at this offset; the reason is snake case and counted. The flow
    /// passes over what it holds and probes again at the next segment.
    Malformed {
        /// Offset of the offending byte.
        at: usize,
        /// Why: `length_beyond_limit`.
        reason: &'static str,
    },
}

impl Progress {
    /// Nothing that follows in this direction is of interest.
    pub const REST: Self = Self::Consumed(usize::MAX);
}

/// One thing that a dissector saw: what becomes an observation event.
///
/// An unspecified IP address (`0.0.0.0`, `::`) or an all-zero MAC address, here or as the payload's
/// source, means that the device said it under none: the event's party then has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Observation {
    /// Who said it where that is not the payload's source: the client of a relayed DHCP request;
    /// all zeros where it is another but unknown.
    pub device_mac: Option<MacAddress>,
    /// The IP address it said it under where that is not the payload's source (an ARP sender);
    /// `0.0.0.0` where it has none yet.
    pub device_ip: Option<IpAddr>,
    /// What was said.
    pub attributes: Vec<Attribute>,
}

/// An attribute with one value.
pub(crate) fn attribute(key: &'static str, value: impl Into<String>) -> Attribute {
    Attribute { key: Name::Borrowed(key), values: vec![value.into()] }
}

/// The attributes that mark an observation as passed on for another host.
pub(crate) fn relayed(
    kind: &'static str,
    origin: Option<IpAddr>,
) -> impl Iterator<Item = Attribute> {
    let origin = origin.filter(|ip| !ip.is_unspecified());
    let origin = origin.map(|ip| attribute("relay.origin", ip_text(ip.to_canonical())));
    [attribute("relay.kind", kind)].into_iter().chain(origin)
}

impl Observation {
    /// Adds `key` with one value; an empty value adds nothing.
    pub fn say(&mut self, key: &'static str, value: impl Into<String>) {
        let value = value.into();
        if !value.is_empty() {
            self.attributes.push(attribute(key, value));
        }
    }

    /// Adds `key` as [`say`](Self::say) does, unless it was said before: the first value counts.
    pub(crate) fn say_once(&mut self, key: &'static str, value: impl Into<String>) {
        if !self.has_said(key) {
            self.say(key, value);
        }
    }

    /// The first value of `key`.
    fn first(&self, key: &str) -> Option<&str> {
        self.attributes.iter().find(|said| said.key == key)?.values.first().map(String::as_str)
    }

    /// Whether `key` has a value.
    #[must_use]
    pub(crate) fn has_said(&self, key: &str) -> bool {
        self.attributes.iter().any(|said| said.key == key)
    }

    /// Adds `key` with several values in wire order; none adds nothing.
    pub(crate) fn say_all(&mut self, key: &'static str, values: Vec<String>) {
        if !values.is_empty() {
            self.attributes.push(Attribute { key: Name::Borrowed(key), values });
        }
    }
}

/// What one payload yielded.
#[derive(Debug, Default)]
pub struct Observations(pub Vec<Observation>);
