//! Classifies and compares switch ports by their names and their number of MAC addresses.

/// A port with more MAC addresses than this is taken for an uplink to another switch. For a link
/// aggregation, the limit is one address.
pub const SHARED_MAX: usize = 8;

fn has_prefix(port: &str, prefixes: &[&str]) -> bool {
    let name = port
        .split(|sign: char| sign.is_ascii_digit())
        .next()
        .unwrap_or_default()
        .trim_end_matches(['.', ' ']);
    prefixes.iter().any(|prefix| prefix.eq_ignore_ascii_case(name))
}

/// Whether a port is a logical interface, such as a VLAN interface.
#[must_use]
pub fn is_virtual(port: &str) -> bool {
    has_prefix(
        port,
        &[
            "bdi", "bvi", "cpu", "drop", "irb", "nve", "router", "sup-eth", "switch", "vl", "vlan",
            "vlanif", "vx", "vxlan",
        ],
    )
}

/// The facts about a switch port that decide whether it is an uplink.
#[derive(Clone, Copy, Debug)]
pub struct Port<'a> {
    pub name: &'a str,
    /// The number of MAC addresses learned on the port.
    pub addresses: usize,
    /// Whether the port is a link aggregation; `None` to infer this from its name.
    pub is_aggregate: Option<bool>,
    /// Whether a switch or router announces itself on the port or on one of its member links.
    pub faces_network: bool,
}

impl Port<'_> {
    /// Whether the port leads to another switch. An aggregate with a single MAC address is a
    /// server's bond instead.
    #[must_use]
    pub fn is_uplink(self) -> bool {
        const AGGREGATES: [&str; 7] =
            ["ae", "bridge-aggregation", "eth-trunk", "lag", "po", "port-channel", "trk"];
        let is_aggregate = self.is_aggregate.unwrap_or_else(|| has_prefix(self.name, &AGGREGATES));
        self.faces_network || self.addresses > if is_aggregate { 1 } else { SHARED_MAX }
    }
}

/// Whether a port leads to another switch, judged by its name and its number of addresses alone.
#[must_use]
pub fn is_uplink(port: &str, addresses: usize) -> bool {
    Port { name: port, addresses, is_aggregate: None, faces_network: false }.is_uplink()
}

/// The spelling under which a port is searched: `gi1/0/7` for `GigabitEthernet1/0/7`.
#[must_use]
pub fn abbreviated(port: &str) -> String {
    let (kind, number) = port.split_at(port.find(|sign: char| sign.is_ascii_digit()).unwrap_or(0));
    format!("{kind:.2}{number}").to_lowercase()
}

/// Whether two names mean one port, such as `Gi1/0/7` and `GigabitEthernet1/0/7`.
#[must_use]
pub fn is_same(one: &str, other: &str) -> bool {
    let split = |port: &str| {
        let (kind, number) =
            port.split_at(port.find(|sign: char| sign.is_ascii_digit()).unwrap_or(port.len()));
        (kind.trim().to_ascii_lowercase(), number.to_owned())
    };
    let ((kind, number), (other_kind, other_number)) = (split(one), split(other));
    number == other_number && (kind.starts_with(&other_kind) || other_kind.starts_with(&kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_told_apart_by_their_names_and_addresses() {
        assert_eq!(
            ["Vl1", "irb.20", "sup-eth1(R)", "Gi1/0/7", "25"].map(is_virtual),
            [true, true, true, false, false]
        );
        assert_eq!(
            [("Po1", 1), ("Po1", 2), ("Port 3", 2), ("Gi0/1", 9)]
                .map(|(port, count)| is_uplink(port, count)),
            [false, true, false, true]
        );
        assert_eq!(
            ["GigabitEthernet1/0/7", "1/0/7", "Te1/0/7", "Gi1/0/17"]
                .map(|port| is_same("Gi1/0/7", port)),
            [true, true, false, false]
        );
    }
}
