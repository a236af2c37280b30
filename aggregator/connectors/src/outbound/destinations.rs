//! The addresses that sinks and connectors may reach. They are checked after name resolution, for each connection.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};

use ipnet::IpNet;
use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::NextTimeout;
use wardmesh_common::net::is_link_local;

/// The default admits every address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Destinations {
    /// Empty for any.
    pub(crate) networks: Vec<IpNet>,
    /// For a client that shows what it read. Clouds serve their credentials on a link-local address.
    pub(crate) refuses_link_local: bool,
}

fn refusal(cause: &str) -> io::Error {
    io::Error::new(io::ErrorKind::PermissionDenied, cause)
}

impl Destinations {
    /// A wider network, such as `0.0.0.0/0`, does not admit link-local addresses.
    fn check(&self, ip: IpAddr) -> io::Result<()> {
        let ip = ip.to_canonical();
        let mut own = self.networks.iter().filter(|network| network.contains(&ip));
        if self.refuses_link_local && is_link_local(ip) {
            let is_named = own.any(|network| is_link_local(network.network()));
            return if is_named {
                Ok(())
            } else {
                Err(refusal(
                    "the destination is a link-local address, and delivery.allowed_networks does not name it",
                ))
            };
        }
        if self.networks.is_empty() || own.next().is_some() {
            return Ok(());
        }
        Err(refusal("the destination is outside delivery.allowed_networks"))
    }

    /// The admitted ones of a host's addresses. Fails if there is none.
    fn admitted(&self, all: impl Iterator<Item = SocketAddr>) -> io::Result<Vec<SocketAddr>> {
        let (mut admitted, mut cause) = (Vec::new(), io::Error::other("the host has no address"));
        for address in all {
            match self.check(address.ip()) {
                Ok(()) => admitted.push(address),
                Err(refused) => cause = refused,
            }
        }
        if admitted.is_empty() { Err(cause) } else { Ok(admitted) }
    }

    pub(crate) fn resolve(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        self.admitted((host, port).to_socket_addrs()?)
    }

    /// A proxy chooses among a host's addresses, so all must be admitted. Only it may know an outside name.
    fn check_behind_proxy(&self, host: &str) -> io::Result<()> {
        if *self == Self::default() {
            return Ok(());
        }
        match (host, 0).to_socket_addrs() {
            Ok(mut all) => all.try_for_each(|address| self.check(address.ip())),
            Err(_) if self.networks.is_empty() => Ok(()),
            Err(_) => Err(refusal(
                "this node cannot resolve the destination, which delivery.allowed_networks requires",
            )),
        }
    }
}

/// The resolver of an HTTP client.
#[derive(Debug)]
pub(super) struct Checked {
    pub(super) destinations: Destinations,
    /// The host of the client's URL.
    pub(super) host: String,
}

impl Resolver for Checked {
    fn resolve(
        &self,
        uri: &Uri,
        config: &Config,
        timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, ureq::Error> {
        let is_proxy =
            config.proxy().is_some_and(|proxy| proxy.uri().authority() == uri.authority());
        if is_proxy {
            self.destinations.check_behind_proxy(&self.host)?;
            return DefaultResolver::default().resolve(uri, config, timeout);
        }
        let (all, mut admitted) =
            (DefaultResolver::default().resolve(uri, config, timeout)?, self.empty());
        for address in self.destinations.admitted(all.iter().copied())? {
            admitted.push(address);
        }
        Ok(admitted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nothing here connects.
    #[test]
    fn an_address_is_admitted_by_its_network() {
        for (networks, is_connector, ip, is_admitted) in [
            ("", false, "169.254.7.7", true),
            ("", true, "169.254.7.7", false),
            ("", true, "::ffff:169.254.7.7", false),
            ("", true, "fe80::7", false),
            ("", true, "10.0.0.7", true),
            ("0.0.0.0/0", true, "169.254.7.7", false),
            ("169.254.7.0/24", true, "169.254.7.7", true),
            ("10.0.0.0/8", false, "::ffff:10.0.0.7", true),
            ("10.0.0.0/8", false, "127.0.0.1", false),
            ("10.0.0.0/8 2001:db8::/32", true, "2001:db8::7", true),
        ] {
            let destinations = Destinations {
                networks: networks.split_whitespace().flat_map(str::parse).collect(),
                refuses_link_local: is_connector,
            };
            let direct = ip.parse().is_ok_and(|ip| destinations.check(ip).is_ok());
            let proxied = destinations.check_behind_proxy(ip).is_ok();
            assert_eq!([direct, proxied], [is_admitted; 2], "{ip} in '{networks}'");
        }
    }
}
