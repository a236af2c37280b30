//! The change feed announces each exposed unit once.

use crate::state::Stored;
use crate::state::detection::announced::{Announced, ExposureDelta, NewExposure, Unit};
use crate::state::detection::changes::Changed;
use crate::state::detection::findings::Severity;
use crate::state::intents::Intent;
use crate::state::testkit::*;

fn exposure(units: &[u64]) -> NewExposure {
    NewExposure {
        advisory: "FIC-1".to_owned(),
        product: "Pump".to_owned(),
        site: None,
        severity: Severity::High,
        standing: "affected".to_owned(),
        cves: Vec::new(),
        is_exploited: false,
        remedy: None,
        units: units.iter().map(|unit| (*unit, Unit::Listed(unit.to_string()))).collect(),
    }
}

#[test]
fn repeated_units_are_announced_once_and_rows_stay_sorted() {
    let mut fleet = Fleet::at(&["north"]);
    let start = fleet.state.last_change();
    let first = vec![(1, exposure(&[40, 8]))];
    let second = vec![
        (1, exposure(&[44, 8, 4, 44, 1])),
        (1, exposure(&[4, 12])),
        (1, exposure(&[40, 12])),
        (2, exposure(&[4])),
    ];
    for began in [first, second] {
        fleet.decide(Intent::AnnounceExposures(ExposureDelta { began, ended: Vec::new() }));
    }

    let changes = fleet.state.changes_after(start).filter_map(|change| match &change.subject {
        Changed::Exposure(exposure) => Some(NewExposure::clone(exposure)),
        _ => None,
    });
    let expected = [exposure(&[40, 8]), exposure(&[44, 4, 1]), exposure(&[12]), exposure(&[4])];
    assert_eq!(Vec::from_iter(changes), expected);
    let mut rows: Vec<_> =
        Announced::all(&fleet.state).map(|row| (row.group, row.units.clone())).collect();
    rows.sort();
    assert_eq!(rows, [(1, vec![1]), (1, vec![4, 8, 12, 40, 44]), (2, vec![4])]);
}
