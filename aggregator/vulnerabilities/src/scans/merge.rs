//! Adds a report's scans of one device to its stored results. A scan ends only the results that it could have found again, and only in a whole export.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{ScanHost, ScanResult};

use super::report::{Scan, keep_latest};

/// Nessus has over 100,000 plugins. A policy with fewer than this many looks for particular flaws.
const USUAL_CHECKS_MIN: usize = 10_000;

fn close(result: &mut ScanResult, at: Timestamp) {
    result.at = at;
    result.is_fixed = true;
    result.is_confirmed = true;
}

/// `checks_run` has the checks of the scans, if they are known. With `replaces`, ended results are deleted, and no login is needed.
pub(super) fn merged(
    stored: &ScanHost,
    scans: &[(Timestamp, &Scan)],
    checks_run: Option<&BTreeSet<String>>,
    replaces: bool,
) -> ScanHost {
    let mut found = BTreeMap::new();
    for (check, result) in scans.iter().flat_map(|(_, scan)| &scan.results) {
        keep_latest(&mut found, check, *result);
    }
    let latest = |is_wanted: &dyn Fn(&Scan) -> bool| {
        scans.iter().filter(|(_, scan)| is_wanted(scan)).map(|(at, _)| *at).max()
    };
    let logged_in_at = latest(&|scan| scan.has_logged_in == Some(true) && scan.is_whole);

    let mut host = stored.clone();
    host.results.retain(|check, result| {
        if found.contains_key(check) || checks_run.is_some_and(|all| !all.contains(check)) {
            return true;
        }
        let needs_login = result.is_confirmed;
        let looked_at = latest(&|scan| !needs_login || scan.has_logged_in != Some(false));
        if replaces && looked_at >= Some(result.at) {
            return false;
        }
        let withdrawn_at = latest(&|scan| scan.withdrawn.contains(check));
        let ended_at = withdrawn_at.filter(|at| *at >= result.at);
        if let Some(at) = ended_at.or(logged_in_at.filter(|at| *at > result.at))
            && !result.is_fixed
        {
            close(result, at);
        }
        true
    });

    // A report may be imported after a later one, which no longer had its results.
    let superseded_at = stored.logged_in_at.filter(|at| Some(*at) > latest(&|_| true));
    for (check, mut result) in found {
        match (superseded_at, host.results.get(&check)) {
            (Some(_), Some(_)) => continue,
            (Some(at), None) => close(&mut result, at),
            (None, _) => {}
        }
        keep_latest(&mut host.results, &check, result);
    }
    if checks_run.is_none_or(|all| all.len() >= USUAL_CHECKS_MIN) {
        host.logged_in_at = host.logged_in_at.max(logged_in_at);
    }
    host
}
