//! A router's ARP or neighbour table, or a DHCP server's lease table, as CSV or as it is pasted.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::SiteId;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_files::{Choices, Faults, Layout, Sheet, is_blank, mac, plain, text};

use super::expiry::has_expired;
use super::{ROWS_MAX, SITE, pasted};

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
pub(super) const UNBOUND: &[&str] = &[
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
    "waiting",
    "inactive",
    "inactivereservation",
];

/// The default number of IPv4 addresses that one MAC address may hold at a site.
pub const PER_MAC_DEFAULT: usize = 4;

#[derive(Debug)]
pub struct Entry {
    pub line: usize,
    pub site: SiteId,
    pub ip: IpAddr,
    pub mac: MacAddress,
}

#[derive(Debug, Default)]
pub struct Addresses {
    /// Sorted by site and IP address, each once.
    pub entries: Vec<Entry>,
    /// Lines that bind nothing, with the reason.
    pub skipped: Vec<(usize, String)>,
    pub layout: Layout,
}

const FIELDS: [&[&str]; 5] = [SITE, IP, MAC, STATE, EXPIRY];

/// The texts of one row.
#[derive(Debug, Default)]
pub(super) struct Cells {
    pub(super) site: String,
    pub(super) ip: String,
    pub(super) mac: String,
    pub(super) state: String,
    pub(super) expiry: String,
    /// Kea and ISC DHCP append each change of a lease, so the last row of an address counts.
    pub(super) is_journal: bool,
}

type Take<'a> = dyn FnMut(usize, Cells) -> Result<(), String> + 'a;

fn read_sheet(sheet: Sheet, take: &mut Take<'_>) -> Result<Layout, Faults> {
    let mut sheet = sheet.at_most(ROWS_MAX)?;
    let columns = FIELDS.map(|names| sheet.column(names));
    let is_journal = sheet.column(&["validlifetime"]).is_some();
    sheet.each(|row| {
        let [site, ip, mac, state, expiry] =
            columns.map(|column| row.cell(column).unwrap_or_default().to_owned());
        take(row.line, Cells { site, ip, mac, state, expiry, is_journal })
    })?;
    Ok(sheet.layout())
}

/// `None` unless the file is text in which some row has both addresses.
fn read_pasted(bytes: &[u8], take: &mut Take<'_>) -> Option<Result<Layout, Faults>> {
    let text = text(bytes).ok()?;
    pasted::rows(&text)
        .take(ROWS_MAX)
        .find(|(_, cells)| !cells.ip.is_empty() && !cells.mac.is_empty())?;
    if pasted::rows(&text).nth(ROWS_MAX).is_some() {
        return Some(Err(Faults::of_file(format!(
            "the file exceeds the limit of {ROWS_MAX} rows"
        ))));
    }
    let faults: Vec<_> = pasted::rows(&text)
        .filter_map(|(line, cells)| Some((line, take(line, cells).err()?)))
        .collect();
    let remark = "read as plain text: lines without an address are left out, and expiry is read only for ISC DHCP, dnsmasq and FortiGate";
    Some(if faults.is_empty() {
        Ok(Layout { remarks: vec![remark.to_owned()], ..Layout::default() })
    } else {
        Err(Faults::of_lines(faults))
    })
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
        let (mut held, mut skipped, mut readable) = (BTreeMap::new(), Vec::new(), 0);
        let mut has_other_text = false;
        let mut take = |line: usize, cells: Cells| {
            let (ip, station) = match cells.binding() {
                Ok(both) => both,
                Err(unread) => {
                    has_other_text |= !matches!(unread, Unread::NoAddress);
                    skipped.push((line, unread.to_string()));
                    return Ok(());
                }
            };
            let (site, expiry) = (site_of(&cells.site)?, &cells.expiry);
            readable += usize::from(station.is_some());
            let reason = match unusable(ip, &cells.state, cells.is_journal) {
                None => {
                    has_expired(expiry, now)?.then(|| format!("the lease expired at {expiry:.60}"))
                }
                reason => reason,
            };
            let key = (site.clone(), ip, station.filter(|_| !cells.is_journal));
            if cells.is_journal
                && let Some(Entry { line: earlier, .. }) = held.remove(&key)
            {
                skipped.push((earlier, format!("{ip}: superseded by line {line}")));
            }
            match (station, reason) {
                (_, Some(reason)) => skipped.push((line, format!("{ip}: {reason}"))),
                (None, None) => {
                    skipped.push((line, format!("{ip}: incomplete, no MAC address of a host")))
                }
                (Some(mac), None) => _ = held.insert(key, Entry { line, site, ip, mac }),
            }
            Ok(())
        };
        let layout = match Sheet::open(bytes, &FIELDS, &[IP, MAC], choices) {
            Ok(sheet) => read_sheet(sheet, &mut take)?,
            Err(fault) if choices.columns.is_empty() => {
                read_pasted(bytes, &mut take).ok_or(fault)??
            }
            Err(fault) => return Err(fault),
        };
        // A file without any address is probably another kind of table.
        if readable == 0 && has_other_text {
            return Err(Faults::of_lines(skipped));
        }
        let mut table = Self { entries: held.into_values().collect(), skipped, layout };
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

/// The reason why a row's addresses cannot be read.
#[derive(Debug, thiserror::Error)]
enum Unread {
    #[error("no IP address")]
    NoAddress,
    #[error("'{0:.60}' is not an IP address")]
    NotAnAddress(String),
    #[error("{0}: {1}")]
    NotAMac(IpAddr, String),
}

impl Cells {
    /// The address may be in parentheses, or carry a prefix length or an interface.
    fn binding(&self) -> Result<(IpAddr, Option<MacAddress>), Unread> {
        if self.ip.is_empty() {
            return Err(Unread::NoAddress);
        }
        let bare = self.ip.trim_matches(['(', ')']).split(['/', '%']).next().unwrap_or_default();
        let ip = bare.parse().map_err(|_| Unread::NotAnAddress(self.ip.clone()))?;
        Ok((ip, hardware(&self.mac).map_err(|why| Unread::NotAMac(ip, why))?))
    }
}

/// The MAC address of a host; `None` for a placeholder, a group address and a client identifier without one.
pub(super) fn hardware(text: &str) -> Result<Option<MacAddress>, String> {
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
fn unusable(ip: IpAddr, state: &str, is_journal: bool) -> Option<String> {
    let is_link_scope = match ip {
        IpAddr::V4(ip) => ip.is_link_local() || ip.is_broadcast(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    if is_link_scope || ip.is_unspecified() || ip.is_multicast() || ip.is_loopback() {
        return Some("not a routable host address".to_owned());
    }
    let is_unbound = UNBOUND.contains(&plain(state).as_str())
        || (is_journal && matches!(state, "1" | "2" | "3"));
    is_unbound.then(|| format!("the state is '{state:.60}'"))
}
