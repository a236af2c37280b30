//! The audit files through a backup, a late node and retention.

#![allow(clippy::unwrap_used)]

use std::time::Duration;

use wardmesh_domain::state::audit::{AUDIT_ENTRIES_MAX, BEGINNING};
use wardmesh_domain::state::testkit::{Fleet, tenant};

use super::*;

fn fill(fleet: &mut Fleet, audit: &AuditFiles, thousands: u64) {
    for _ in 0..thousands {
        audit.keep(&fleet.state).unwrap();
        fleet.fill_audit_log(1_000);
        fleet.state.advance(fleet.state.applied() + 1);
    }
}

fn retained(fleet: &Fleet) -> u64 {
    fleet.state.retained_audit_entries().start
}

fn bundled(audit: &AuditFiles, fleet: &Fleet) -> Vec<u8> {
    let bundle =
        AuditBundle::of(audit, fleet.state.cluster().unwrap(), retained(fleet)).unwrap().unwrap();
    let (mut bytes, mut offset) = (vec![0; bundle.length() as usize], 0);
    while offset < bytes.len() {
        offset += bundle.read_at(&mut bytes[offset..], offset as u64).unwrap();
    }
    bytes
}

#[test]
fn up_to_a_million_entries_form_one_chain_after_a_backup_and_a_restore() {
    let (folder, mut fleet) = (tempfile::tempdir().unwrap(), Fleet::at(&[]));
    let audit = AuditFiles::open(&folder.path().join("old")).unwrap();
    fill(&mut fleet, &audit, wardmesh_common::testkit::sized(80, 1_000));
    let (backup, new) = (folder.path().join("backup"), folder.path().join("new"));
    fs::write(&backup, bundled(&audit, &fleet)).unwrap();
    AuditBundle::unpack(&backup, &new, retained(&fleet)).unwrap();

    let (restored, tenant) = (AuditFiles::open(&new).unwrap(), tenant());
    assert!(!restored.awaits_peers(retained(&fleet)));
    let recent = fleet.state.audit_entries(&tenant, None).cloned();
    let older = restored.entries(&tenant, retained(&fleet), None).map(|one| one.unwrap().entry);
    let (mut previous, mut count) = (None, 0);
    for entry in recent.chain(older) {
        assert!(previous.is_none_or(|hash| hash == entry.hash()), "{}", entry.place);
        (previous, count) = (Some(entry.previous), count + 1);
    }
    assert_eq!((previous, count), (Some(BEGINNING), fleet.state.retained_audit_entries().end));
    let mut page = restored.entries(&tenant, retained(&fleet), Some(5_000));
    assert_eq!(page.next().unwrap().unwrap().entry.place, 4_999);
}

#[test]
fn a_late_node_takes_older_files_and_only_age_removes_any() {
    let (folder, mut fleet) = (tempfile::tempdir().unwrap(), Fleet::at(&[]));
    let [early, late] =
        ["early", "late"].map(|name| AuditFiles::open(&folder.path().join(name)).unwrap());
    fill(&mut fleet, &early, AUDIT_ENTRIES_MAX / 1_000 + 10);
    late.keep(&fleet.state).unwrap();
    let from = retained(&fleet);
    assert!(late.awaits_peers(from) && late.covered_from(from) == from);
    for first in early.files_below(from).into_iter().filter(|first| late.lacks(*first)) {
        late.adopt(&early.read_file(first, 0, usize::MAX).unwrap()).unwrap();
    }
    let whole = bundled(&early, &fleet);
    assert!(!late.awaits_peers(from) && bundled(&late, &fleet) == whole);
    for at in (20..whole.len()).step_by(9_973) {
        let mut bytes = whole.clone();
        bytes[at] ^= 1;
        assert!(
            AuditBundle::check(&bytes[..]).is_err() && AuditBundle::check(&whole[..at]).is_err()
        );
    }

    late.expire(fleet.now, from).unwrap();
    assert_eq!(late.covered_from(from), 0);
    late.expire(fleet.now.plus(Duration::from_secs(1)), from).unwrap();
    assert_eq!(late.covered_from(from), 2 * SEGMENT_ENTRIES);
}
