//! Merges a report with the stored results, and turns the difference into batches of document changes.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    Kind, ScanCheck, ScanHost, ScanImport, Unreadable, WaitingHosts, decode, find,
};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::unseen::site_or_placeholder;
use wardmesh_domain::state::resources::documents::{ABSENT, CHANGES_MAX, Change, Document};
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_inventory::scanner_exports::Scanner;

use super::listed::Candidates;
use super::report::{add_cves, keep_latest};
use super::{Inventory, Report, Unmatched, merge, waiting};

/// The bodies of one batch, well below the size of a log entry.
const BATCH_BYTES: usize = 1 << 20;

/// The effect of an import. Counts are of devices, unless they say otherwise.
#[derive(Debug, Default)]
pub struct Plan {
    pub added: usize,
    pub updated: usize,
    pub unchanged: usize,
    /// The report's results on these devices, one for each check.
    pub results: usize,
    /// Each host without a device, and the reason.
    pub unmatched: BTreeMap<String, Unmatched>,
    changes: Vec<Change>,
}

fn stored<'a, K: Kind>(
    published: &'a Published,
    tenant: &'a TenantId,
    scanner: Scanner,
) -> BTreeMap<&'a str, &'a Document> {
    let own = published
        .documents(tenant, K::NAME)
        .filter(|row| row.key.split('/').next() == Some(scanner.as_str()));
    own.map(|row| (row.key.as_str(), row)).collect()
}

fn value<K: Kind>(row: Option<&&Document>) -> Result<Option<K>, String> {
    row.map(|row| decode(row).map(|typed| typed.value).map_err(|cause| cause.to_string()))
        .transpose()
}

fn host_key(scanner: &str, site: Option<&SiteId>, device: DeviceId) -> String {
    site_or_placeholder(site).map(|site| ScanHost::key(scanner, &site, device)).unwrap_or_default()
}

fn revision(row: Option<&&Document>) -> u64 {
    row.map_or(ABSENT, |row| row.revision)
}

fn store_waiting(key: &str, hosts: &WaitingHosts) -> Change {
    match hosts.hosts.is_empty() {
        true => Change::delete::<WaitingHosts>(key),
        false => Change::put(key, Vec::new(), hosts),
    }
}

impl Plan {
    /// `merge::merged` decides the fate of the stored results that the report lacks. `site` is the one that was scanned, if that is known.
    pub fn new(
        report: &Report,
        inventory: &Inventory<'_>,
        (published, tenant): (&Published, &TenantId),
        site: Option<&SiteId>,
        replaces: bool,
        now: Timestamp,
    ) -> Result<Self, String> {
        let (joined, scanner) = (inventory.join(report), report.scanner);
        let mut plan = Self { unmatched: joined.unmatched, ..Self::default() };
        let checks = stored::<ScanCheck>(published, tenant, scanner);
        for (id, check) in &report.checks {
            let key = format!("{}/{id}", scanner.as_str());
            let (old, mut new) = (value::<ScanCheck>(checks.get(&*key))?, check.clone());
            // A filtered export may have only some of a check's CVEs.
            add_cves(&mut new, old.iter().flat_map(|old| old.cves.clone()))?;
            plan.changes
                .extend((old.as_ref() != Some(&new)).then(|| Change::put(&key, Vec::new(), &new)));
        }
        let hosts = stored::<ScanHost>(published, tenant, scanner);
        for ((site, device), scans) in joined.scans {
            let key = host_key(scanner.as_str(), site.as_ref(), device);
            let row = hosts.get(&*key);
            let old = value::<ScanHost>(row)?.unwrap_or_default();
            let new = merge::merged(&old, &scans, report.checks_run.as_ref(), replaces);
            let found = scans.iter().flat_map(|(_, scan)| scan.results.keys());
            plan.results += BTreeSet::from_iter(found).len();
            let change = match new == ScanHost::default() {
                _ if new == old => {
                    plan.unchanged += 1;
                    continue;
                }
                true => Change::delete::<ScanHost>(&key),
                false => Change::put(&key, Vec::from_iter(site), &new),
            };
            *(if row.is_some() { &mut plan.updated } else { &mut plan.added }) += 1;
            plan.changes.push(change.expecting(revision(row)));
        }
        let mut shards = BTreeMap::<_, Vec<_>>::new();
        for (host, scan) in joined.unknown {
            shards.entry(waiting::key(scanner, site, &host)).or_default().push((host, scan));
        }
        let documents = stored::<WaitingHosts>(published, tenant, scanner);
        for (key, scans) in shards {
            let row = documents.get(&*key);
            let old = value::<WaitingHosts>(row)?.unwrap_or_default();
            let mut new = old.clone();
            let refused = waiting::add(&mut new, scans, report, replaces, now);
            plan.unmatched.extend(refused.into_iter().map(|host| (host, Unmatched::NoRoom)));
            if new != old {
                plan.changes.push(store_waiting(&key, &new).expecting(revision(row)));
            }
        }
        Ok(plan)
    }

    /// Checks precede the results that name them, so an interrupted import leaves whole results.
    pub fn batches(self, scanner: Scanner, now: Timestamp) -> Vec<Vec<Change>> {
        batches(self.changes, scanner, now)
    }
}

/// The batches that give the waiting results of a scanner to the devices that have appeared.
pub fn late_joins(
    inventory: &Inventory<'_>,
    (published, tenant): (&Published, &TenantId),
    scanner: Scanner,
    now: Timestamp,
) -> Result<Vec<Vec<Change>>, String> {
    let hosts = stored::<ScanHost>(published, tenant, scanner);
    let mut candidates = BTreeMap::new();
    let mut joined = BTreeMap::<_, (Option<SiteId>, ScanHost)>::new();
    let mut emptied = Vec::new();
    for (key, row) in stored::<WaitingHosts>(published, tenant, scanner) {
        let site = waiting::site_of(key);
        let sites = if site.is_some() { site.as_slice() } else { inventory.sites };
        let listed = candidates
            .entry(site.clone())
            .or_insert_with(|| Candidates::of(inventory.units, sites));
        let mut left = value::<WaitingHosts>(Some(&row))?.unwrap_or_default();
        let count = left.hosts.len();
        let known = waiting::take_known(&mut left, &Inventory { sites, ..*inventory }, listed, now);
        if !known.is_empty() || left.hosts.len() < count {
            emptied.push(store_waiting(key, &left).expecting(row.revision));
        }
        for ((site, device), at, scan) in known {
            let key = host_key(scanner.as_str(), site.as_ref(), device);
            let old = match joined.remove(&key) {
                Some((_, host)) => host,
                None => value::<ScanHost>(hosts.get(&*key))?.unwrap_or_default(),
            };
            joined.insert(key, (site, merge::merged(&old, &[(at, &scan)], None, false)));
        }
    }
    let joined = joined.into_iter().map(|(key, (site, host))| {
        Change::put(&key, Vec::from_iter(site), &host).expecting(revision(hosts.get(&*key)))
    });
    let imports = stored::<ScanImport>(published, tenant, scanner);
    let import = value::<ScanImport>(imports.get(scanner.as_str()))?.unwrap_or_default();
    // The results stop waiting last, so an interruption loses none.
    Ok(batches(joined.chain(emptied).collect(), scanner, import.at))
}

/// The batch that adds a [`ScanHost`]'s results to those of another site or device, and deletes it. Empty if it is there already.
pub fn relocation(
    state: &State,
    row: &Document,
    site: Option<SiteId>,
    device: DeviceId,
) -> Result<Vec<Change>, Unreadable> {
    let Some(scanner) = row.key.split('/').next() else { return Ok(Vec::new()) };
    let key = host_key(scanner, site.as_ref(), device);
    if key == row.key {
        return Ok(Vec::new());
    }
    let mut host = decode::<ScanHost>(row)?.value;
    let present = find::<ScanHost>(state, &row.tenant, &key)?;
    for (check, result) in present.iter().flat_map(|one| &one.value.results) {
        keep_latest(&mut host.results, check, *result);
    }
    host.logged_in_at =
        host.logged_in_at.max(present.as_ref().and_then(|one| one.value.logged_in_at));
    let import =
        find::<ScanImport>(state, &row.tenant, scanner)?.map(|one| one.value).unwrap_or_default();
    Ok(vec![
        Change::put(scanner, Vec::new(), &import),
        Change::put(&key, Vec::from_iter(site), &host)
            .expecting(present.map_or(ABSENT, |one| one.row.revision)),
        Change::delete::<ScanHost>(&row.key).expecting(row.revision),
    ])
}

/// The batches that delete all results of a scanner. Empty if it has none.
pub fn removal(
    published: &Published,
    tenant: &TenantId,
    scanner: Scanner,
    now: Timestamp,
) -> Vec<Vec<Change>> {
    let hosts =
        stored::<ScanHost>(published, tenant, scanner).into_keys().map(Change::delete::<ScanHost>);
    let checks = stored::<ScanCheck>(published, tenant, scanner)
        .into_keys()
        .map(Change::delete::<ScanCheck>);
    let waiting = stored::<WaitingHosts>(published, tenant, scanner)
        .into_keys()
        .map(Change::delete::<WaitingHosts>);
    batches(waiting.chain(hosts).chain(checks).collect(), scanner, now)
}

/// Each batch also rewrites the scanner's [`ScanImport`], by which readers notice the change.
fn batches(changes: Vec<Change>, scanner: Scanner, now: Timestamp) -> Vec<Vec<Change>> {
    let import = ScanImport { at: now };
    let (mut all, mut bytes) = (Vec::<Vec<Change>>::new(), 0);
    for change in changes {
        let size = change.content.as_ref().map_or(0, |content| content.body.len());
        bytes += size;
        match all.last_mut().filter(|last| last.len() < CHANGES_MAX && bytes <= BATCH_BYTES) {
            Some(last) => last.push(change),
            None => {
                all.push(vec![Change::put(scanner.as_str(), Vec::new(), &import), change]);
                bytes = size;
            }
        }
    }
    all
}
