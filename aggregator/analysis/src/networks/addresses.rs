//! A router's ARP or neighbour table, or a DHCP server's lease table, in CSV.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::SiteId;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::expiry::has_expired;
use super::{ROWS_MAX, SITE};
use crate::files::{Choices, Faults, Layout, Sheet, is_blank, mac, plain};

const IP: &[&str] = &[
    "ip",
    "ipaddress",
    "ipaddr",
    "ipv4address",
    "ipv6address",
    "clientipaddress",
    "internetaddress",
    "address",
];
const MAC: &[&str] = &[
    "mac",
    "macaddress",
    "macaddr",
    "hwaddr",
    "hwaddress",
    "hardwareaddr",
    "hardwareaddress",
    "physicaladdress",
    "linklayeraddress",
    "lladdr",
    "uniqueid",
    "clientid",
];
const STATE: &[&str] = &["state", "addressstate", "bindingstate", "leasestate", "status"];
const EXPIRY: &[&str] = &[
    "expires",
    "expire",
    "expiry",
    "expiration",
    "leaseexpiration",
    "leaseexpirytime",
    "leaseend",
    "ends",
];

/// States in which the MAC address does not hold the IP address.
const UNBOUND: &[&str] = &[
    "incomplete",
    "failed",
    "unreachable",
    "expired",
    "released",
    "declined",
    "abandoned",
    "free",
    "backup",
    "offered",
    "inactive",
    "inactivereservation",
];

/// The default number of IPv4 addresses that one MAC address may hold at a site.
pub const PER_MAC_DEFAULT: usize = 4;

#[derive(Debug)]
pub struct Entry {
    pub(crate) line: usize,
    pub site: SiteId,
    pub ip: IpAddr,
    pub mac: MacAddress,
}

#[derive(Debug, Default)]
pub struct Addresses {
    /// Sorted by site and IP address, each once.
    pub entries: Vec<Entry>,
    /// Well-formed lines that bind nothing, with the reason.
    pub skipped: Vec<(usize, String)>,
    pub layout: Layout,
}

impl Addresses {
    /// Reads a table. `site_of` resolves a site cell, which may be empty.
    pub fn read(
        bytes: &[u8],
        choices: &Choices,
        site_of: impl Fn(&str) -> Result<SiteId, String>,
        now: Timestamp,
        per_mac: usize,
    ) -> Result<Self, Faults> {
        let fields = [SITE, IP, MAC, STATE, EXPIRY];
        let mut sheet = Sheet::open(bytes, &fields, &[IP, MAC], choices)?.at_most(ROWS_MAX)?;
        let columns = fields.map(|names| sheet.column(names));
        let is_kea = sheet.column(&["validlifetime"]).is_some();
        let (mut held, mut skipped) = (BTreeMap::new(), Vec::new());
        sheet.each(|row| {
            let [site, ip, station, state, expiry] =
                columns.map(|column| row.cell(column).unwrap_or_default());
            let (ip, station, site) = (address(ip)?, hardware(station)?, site_of(site)?);
            let reason = unusable(ip, state, is_kea).map_or_else(
                || {
                    has_expired(expiry, now)
                        .map(|has| has.then(|| format!("the lease expired at {expiry:.60}")))
                },
                |reason| Ok(Some(reason)),
            )?;
            // Kea appends a line for each change of a lease, so the last one of an address counts.
            let key = (site.clone(), ip, station.filter(|_| !is_kea));
            if is_kea && let Some(Entry { line, .. }) = held.remove(&key) {
                skipped.push((line, format!("{ip}: superseded by line {}", row.line)));
            }
            match (station, reason) {
                (_, Some(reason)) => skipped.push((row.line, format!("{ip}: {reason}"))),
                (None, None) => {
                    skipped.push((row.line, format!("{ip}: incomplete, no MAC address of a host")))
                }
                (Some(mac), None) => {
                    held.insert(key, Entry { line: row.line, site, ip, mac });
                }
            }
            Ok(())
        })?;
        let mut table =
            Self { entries: held.into_values().collect(), skipped, layout: sheet.layout() };
        // Proxies go first: their entries must not contest those of the real hosts.
        table.skip_groups(|entry| entry.ip.is_ipv4().then_some(entry.mac), per_mac, |mac, count| {
            format!("{mac} holds {count} addresses, which is probably proxy ARP (the limit per MAC address is {per_mac})")
        });
        table.skip_groups(
            |entry| Some(entry.ip),
            1,
            |mac, count| format!("conflict, {mac} is one of {count} MAC addresses listed for it"),
        );
        Ok(table)
    }

    /// Skips the entries of which more than `most` at one site share a key.
    fn skip_groups<K: Ord>(
        &mut self,
        key: fn(&Entry) -> Option<K>,
        most: usize,
        reason: impl Fn(MacAddress, usize) -> String,
    ) {
        let key = |entry: &Entry| Some((entry.site.clone(), key(entry)?));
        let mut counts = BTreeMap::new();
        self.entries.iter().filter_map(key).for_each(|key| *counts.entry(key).or_insert(0) += 1);
        self.skip(|entry| {
            let count = *counts.get(&key(entry)?)?;
            (count > most).then(|| reason(entry.mac, count))
        });
    }

    /// Skips the entries for which there is a `reason`.
    pub fn skip(&mut self, reason: impl Fn(&Entry) -> Option<String>) {
        self.entries.retain(|entry| {
            let Some(reason) = reason(entry) else { return true };
            self.skipped.push((entry.line, format!("{}: {reason}", entry.ip)));
            false
        });
        self.skipped.sort();
    }
}

/// An address, which may be in parentheses or carry a prefix length or an interface.
fn address(text: &str) -> Result<IpAddr, String> {
    let bare = text.trim_matches(['(', ')']).split(['/', '%']).next().unwrap_or_default();
    bare.parse().map_err(|_| format!("'{text:.60}' is not an IP address"))
}

/// The MAC address of a host; `None` for a placeholder, a group address and a client identifier without one.
fn hardware(text: &str) -> Result<Option<MacAddress>, String> {
    let digits = plain(text);
    // A DHCP client identifier of hardware type 1 is an Ethernet address.
    if let Some(mac) = mac(text).or_else(|| mac(digits.strip_prefix("01")?)) {
        return Ok((mac.is_unicast() && mac.0 != [0; 6]).then_some(mac));
    }
    let is_client_id = digits.len() > 14 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    match is_client_id || is_blank(text) || UNBOUND.contains(&digits.as_str()) {
        true => Ok(None),
        false => Err(format!("'{text:.60}' is not a MAC address")),
    }
}

/// The reason why an address or its state rules out a binding.
fn unusable(ip: IpAddr, state: &str, is_kea: bool) -> Option<String> {
    let is_link_scope = match ip {
        IpAddr::V4(ip) => ip.is_link_local() || ip.is_broadcast(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    if is_link_scope || ip.is_unspecified() || ip.is_multicast() || ip.is_loopback() {
        return Some("not a routable host address".to_owned());
    }
    let is_unbound =
        UNBOUND.contains(&plain(state).as_str()) || (is_kea && matches!(state, "1" | "2" | "3"));
    is_unbound.then(|| format!("the state is '{state:.60}'"))
}
