//! The client's address behind trusted reverse proxies.

use crate::Api;
use axum::extract::ConnectInfo;
use axum::http::Extensions;
use axum::http::HeaderMap;
use ipnet::IpNet;
use std::net::IpAddr;
use std::net::SocketAddr;

impl Api {
    /// The address of a request's client, for the audit log and for limits. Loopback trust never uses it.
    pub(crate) fn client_address(
        &self,
        headers: &HeaderMap,
        extensions: &Extensions,
    ) -> Option<IpAddr> {
        let peer = extensions.get::<ConnectInfo<SocketAddr>>()?.ip();
        Some(behind(&self.sign_in.trusted_proxies, peer, headers))
    }
}

/// Each proxy appends its own peer, so the last address that is no trusted proxy is the last that can be believed.
fn behind(proxies: &[IpNet], peer: IpAddr, headers: &HeaderMap) -> IpAddr {
    let lines = headers.get_all("x-forwarded-for").into_iter();
    let mut hops = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b',')).rev();
    let mut client = peer;
    while proxies.iter().any(|network| network.contains(&client.to_canonical()))
        && let Some(earlier) = hops.next().and_then(address)
    {
        client = earlier;
    }
    client
}

/// Some proxies add the client's port.
fn address(hop: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(hop).ok()?.trim();
    text.parse().ok().or_else(|| text.parse::<SocketAddr>().ok().map(|socket| socket.ip()))
}

#[test]
fn only_trusted_proxies_name_the_client() -> Result<(), Box<dyn std::error::Error>> {
    for (peer, forwarded, client) in [
        ("192.0.2.7", "198.51.100.1", "192.0.2.7"),
        ("10.0.0.1", "198.51.100.1", "198.51.100.1"),
        ("::ffff:10.0.0.1", "203.0.113.9, 198.51.100.1, 10.0.0.2", "198.51.100.1"),
        ("10.0.0.1", "é, 198.51.100.1:5000", "198.51.100.1"),
        ("10.0.0.1", "[2001:db8::1]:443", "2001:db8::1"),
        ("10.0.0.1", "198.51.100.1, unknown", "10.0.0.1"),
    ] {
        let mut headers = HeaderMap::new();
        headers
            .insert("x-forwarded-for", axum::http::HeaderValue::from_bytes(forwarded.as_bytes())?);
        assert_eq!(behind(&["10.0.0.0/24".parse()?], peer.parse()?, &headers).to_string(), client);
    }
    Ok(())
}
