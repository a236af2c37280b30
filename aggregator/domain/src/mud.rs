//! An allowed service of a Manufacturer Usage Description (MUD, RFC 8520), as apply version 1 stores it.
//!
//! Ports are server ports, as sensors report them, and the peer is only internal or external.

use wardmesh_common::net::Transport;

/// A rule that allows the services which match all of its fields. `None` matches any value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Allowed {
    /// The number of the IP protocol: 6 is TCP, 17 UDP, 1 ICMP.
    pub protocol: Option<u8>,
    /// The server's port.
    pub port: Option<u16>,
    /// Whether the peer is external.
    pub outside: Option<bool>,
}

impl Allowed {
    /// Whether this rule allows a service. `outside` says whether the peer is external. Every rule
    /// allows non-IP traffic.
    #[must_use]
    pub fn covers(&self, transport: Transport, port: Option<u16>, outside: bool) -> bool {
        let protocol = match transport {
            Transport::Tcp => 6,
            Transport::Udp => 17,
            Transport::Icmp => 1,
            Transport::Other(number) => number,
            // MUD restricts only IP traffic.
            Transport::Link => return true,
        };
        self.protocol.is_none_or(|allowed| allowed == protocol)
            && (self.port.is_none() || self.port == port)
            && self.outside.is_none_or(|allowed| allowed == outside)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_covers_only_its_protocol_port_and_side() {
        let rules = [
            Allowed { protocol: Some(6), port: Some(3613), outside: Some(false) },
            Allowed { protocol: Some(17), port: Some(123), outside: Some(true) },
        ];
        let allows = |transport, port, outside| {
            rules.iter().any(|allowed| allowed.covers(transport, Some(port), outside))
        };
        // (transport, port, outside) → allowed
        let cases = [
            (Transport::Tcp, 3613, false, true),
            (Transport::Tcp, 3613, true, false),
            (Transport::Udp, 3613, false, false),
            (Transport::Tcp, 23, false, false),
            (Transport::Udp, 123, true, true),
            (Transport::Link, 0, false, true),
        ];
        for (transport, port, outside, expected) in cases {
            assert_eq!(allows(transport, port, outside), expected, "{transport} {port} {outside}");
        }
    }
}
