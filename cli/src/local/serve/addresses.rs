//! The addresses that `serve` binds and advertises. A configured address follows its interface when that gets another.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, UdpSocket};

use wardmesh_model::system::faults::Fault;

use super::choices::Choices;
use super::settings::Settings;
use crate::commands::prelude::*;

pub(super) const API_PORT: u16 = 8443;
pub(super) const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// Passes the port that was drawn for port 0 to a restart.
pub(super) const DRAWN_PORT: &str = "WARDMESH_SERVE_PORT";

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Addresses {
    pub(super) api: SocketAddr,
    pub(super) ingest: SocketAddr,
    pub(super) raft: SocketAddr,
    /// The advertised DNS name or IP address.
    pub(super) host: String,
    pub(super) host_name: String,
    /// Set if a configured address is not used.
    pub(super) fault: Option<Fault>,
}

/// This machine's IPv4 addresses with their interfaces.
///
/// The service may not use netlink, so the kernel is asked for its source address in each attached network. Nothing is sent.
pub(super) fn own() -> BTreeMap<IpAddr, String> {
    let routes = std::fs::read_to_string("/proc/self/net/route").unwrap_or_default();
    let attached = |line: &str| {
        let [interface, network, "00000000", ..] = line.split('\t').collect::<Vec<_>>()[..] else {
            return None;
        };
        let network = Ipv4Addr::from(u32::from_str_radix(network, 16).ok()?.to_ne_bytes());
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
        socket.connect((Ipv4Addr::from_bits(network.to_bits() | 1), API_PORT)).ok()?;
        Some((socket.local_addr().ok()?.ip(), interface.to_owned()))
    };
    routes.lines().filter_map(attached).collect()
}

pub(super) fn is_lost(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_err_and(|cause| cause.kind() == ErrorKind::AddrNotAvailable)
}

/// The address that has replaced a lost one on its interface. One on another interface would expose the server elsewhere.
fn successor(ip: IpAddr, settings: &Settings) -> Option<IpAddr> {
    let interface = settings.interfaces.get(&ip).filter(|_| is_lost(ip))?;
    own().into_iter().find_map(|(other, name)| (name == *interface).then_some(other))
}

impl Choices {
    pub(super) fn api_address(&self) -> SocketAddr {
        self.listen.unwrap_or(SocketAddr::new(LOOPBACK, API_PORT))
    }

    /// The IP addresses that the settings name.
    pub(super) fn ips(&self) -> impl Iterator<Item = IpAddr> {
        self.advertise.iter().flat_map(|host| host.parse()).chain([self.api_address().ip()])
    }
}

impl Addresses {
    /// The addresses for these settings on the machine as it is now.
    pub(super) fn resolve(choices: &Choices, settings: &Settings, api_port: u16) -> Self {
        let followed = |ip| successor(ip, settings).unwrap_or(ip);
        let wanted = followed(choices.api_address().ip());
        let host = match &choices.advertise {
            Some(host) => host.parse().map_or_else(|_| host.clone(), |ip| followed(ip).to_string()),
            None if wanted.is_unspecified() => host_name(),
            None => wanted.to_string(),
        };
        let moved = choices.ips().find_map(|old| {
            let message = format!("this machine's address changed from {old} to {}", successor(old, settings)?);
            let remedy = "restore the old address, or give the new one to --listen, --advertise and the remote sensors";
            Some(Fault::warning("address", message, remedy))
        });
        let lost = is_lost(wanted).then(|| {
            let message = format!("this machine no longer has the address {wanted}, so the server listens only on {LOOPBACK}");
            Fault::failure("address", message, "restore the address, or start with --listen 0.0.0.0")
        });
        let ip = if lost.is_some() { LOOPBACK } else { wanted };
        Self {
            api: SocketAddr::new(ip, api_port),
            ingest: SocketAddr::new(ip, settings.ingest_port),
            raft: SocketAddr::new(ip, settings.raft_port),
            host,
            host_name: host_name(),
            fault: lost.or(moved),
        }
    }

    /// The same for a start, with port 0 replaced by a free port.
    pub(super) fn claim(choices: &Choices, settings: &Settings) -> anyhow::Result<Self> {
        let drawn = || std::env::var_os(DRAWN_PORT)?.to_str()?.parse().ok();
        let port = Some(choices.api_address().port()).filter(|port| *port != 0).or_else(drawn);
        let addresses = Self::resolve(choices, settings, port.unwrap_or(0));
        Ok(Self { api: try_listen(addresses.api)?, ..addresses })
    }

    /// The `host:port` by which other machines reach a bound address.
    pub(super) fn advertised(&self, bound: SocketAddr) -> String {
        match self.host.parse() {
            Ok(ip) => SocketAddr::new(ip, bound.port()).to_string(),
            Err(_) => format!("{}:{}", self.host, bound.port()),
        }
    }

    /// Every name and address by which a client can reach the API.
    pub(super) fn certificate_names(&self) -> Vec<String> {
        let mut names =
            vec![self.host.clone(), "localhost".to_owned(), local(self.api).ip().to_string()];
        if self.api.ip().is_unspecified() {
            names.extend(own().keys().map(IpAddr::to_string));
        }
        names
    }
}

/// The address by which this machine reaches a bound address.
pub(super) fn local(bound: SocketAddr) -> SocketAddr {
    match bound.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => (Ipv4Addr::LOCALHOST, bound.port()).into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => (Ipv6Addr::LOCALHOST, bound.port()).into(),
        _ => bound,
    }
}

fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

pub(super) fn try_listen(address: SocketAddr) -> anyhow::Result<SocketAddr> {
    let bound = TcpListener::bind(address).and_then(|listener| listener.local_addr());
    bound.with_context(|| format!("cannot listen on {address} (change it with --listen)"))
}

pub(super) fn parse_listen(text: &str) -> Result<SocketAddr, &'static str> {
    let text = text.replacen("localhost", "127.0.0.1", 1);
    let without_port =
        |_| text.trim_matches(['[', ']']).parse().map(|ip| SocketAddr::new(ip, API_PORT));
    text.parse().or_else(without_port).map_err(|_| "expected IP or IP:PORT, such as 0.0.0.0:8443")
}
