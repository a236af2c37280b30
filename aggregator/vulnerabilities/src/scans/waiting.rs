//! Keeps the results of hosts that are no known device, and hands them over when the device appears.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use sha2::{Digest, Sha256};
use wardmesh_common::id::SiteId;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{ScanHost, WaitingHost, WaitingHosts};
use wardmesh_domain::state::size_of_record;
use wardmesh_files::day_of;
use wardmesh_inventory::scanner_exports::Scanner;

use super::join::Place;
use super::listed::Candidates;
use super::report::{Host, Scan};
use super::{Inventory, Report, merge};

/// A host waits for this many days after the latest import that had it.
pub const WAITING_DAYS: u64 = 90;

/// A scanner's hosts of one site share this many documents, because a report may have more hosts than a tenant has documents.
const SHARDS: u8 = 64;

/// About 8,000 results, and so 500,000 in all shards.
const SHARD_BYTES_MAX: usize = 192 << 10;

type Identity = (Option<IpAddr>, String, Vec<MacAddress>);

/// The key of the document for a host.
pub(super) fn key(scanner: Scanner, site: Option<&SiteId>, host: &Host) -> String {
    let shard = Sha256::digest(host.label())[0] % SHARDS;
    format!("{}/{}/{shard}", scanner.as_str(), site.map_or("", SiteId::as_str))
}

/// The site in a key.
pub(super) fn site_of(key: &str) -> Option<SiteId> {
    key.split('/').nth(1)?.parse().ok()
}

/// Adds a report's scans to a document. Returns the labels of the hosts for which it has no room.
pub(super) fn add(
    stored: &mut WaitingHosts,
    scans: Vec<(Host, &Scan)>,
    report: &Report,
    replaces: bool,
    now: Timestamp,
) -> Vec<String> {
    let mut bytes = size_of_record(&*stored);
    let identity = |one: &WaitingHost| (one.ip, one.name.clone(), one.macs.clone());
    let mut all: BTreeMap<Identity, _> =
        stored.hosts.drain(..).map(|one| (identity(&one), one)).collect();
    let mut refused = Vec::new();
    for (host, scan) in scans {
        let label = host.label();
        let Host { ip, name, macs, at } = host;
        let mut new =
            WaitingHost { ip, name, macs, imported_on: day_of(now), scan: ScanHost::default() };
        let old = all.get(&identity(&new));
        let known = old.map_or(&new.scan, |old| &old.scan);
        new.scan = merge::merged(known, &[(at, scan)], report.checks_run.as_ref(), replaces);
        let after = bytes + size_of_record(&new) - old.map_or(0, size_of_record);
        if new.scan.results.is_empty() {
            all.remove(&identity(&new));
        } else if after > SHARD_BYTES_MAX {
            refused.push(label);
        } else {
            bytes = after;
            all.insert(identity(&new), new);
        }
    }
    stored.hosts = all.into_values().collect();
    refused
}

/// Takes out the results whose devices are known by now, and drops the hosts that have waited too long.
/// An address may have changed hands between two scans, so the results of each time join by themselves.
pub(super) fn take_known(
    stored: &mut WaitingHosts,
    inventory: &Inventory<'_>,
    listed: &Candidates<'_>,
    now: Timestamp,
) -> Vec<(Place, Timestamp, Scan)> {
    let mut joined = Vec::new();
    stored.hosts.retain_mut(|WaitingHost { ip, name, macs, imported_on, scan }| {
        let mut times = Vec::from_iter(scan.results.values().map(|result| result.at));
        times.sort_unstable();
        times.dedup();
        for at in times {
            let host = Host { ip: *ip, name: name.clone(), macs: Vec::new(), at };
            if let Ok(place) = inventory.find(&host, macs, listed) {
                let results = scan.results.extract_if(.., |_, result| result.at == at).collect();
                joined.push((place, at, Scan { results, ..Scan::default() }));
            }
        }
        !scan.results.is_empty()
            && now.since(*imported_on) <= Duration::from_hours(24 * (WAITING_DAYS + 1))
    });
    joined
}
