//! Checks compatibility with the formats and the `apply` inputs of release b708dce. No expected
//! value here may change.

#![allow(clippy::unwrap_used)]

use std::io::Read;
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};
use tempfile::TempDir;
use wardmesh_common::indicator::Indicator;
use wardmesh_common::net::is_public;
use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::testkit::{Fleet, tenant};
use wardmesh_inventory::testkit::apply_and_classify;
use wardmesh_raft::snapshot::SnapshotFile;
use wardmesh_store::archive::Archive;

use crate::backup;

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../golden/b708dce").join(name)
}

fn volume() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let packed = std::fs::File::open(fixture("node-data.tar.gz")).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(packed)).unpack(folder.path()).unwrap();
    folder
}

fn image(snapshot: &Path) -> Vec<u8> {
    let mut bytes = Vec::new();
    let file = SnapshotFile::open(snapshot).unwrap().snapshot;
    file.state().unwrap().read_to_end(&mut bytes).unwrap();
    bytes
}

/// The state in the released backup.
fn released_state() -> State {
    State::read_to_end(&mut image(&fixture("backup.snapshot")).as_slice()).unwrap()
}

#[test]
fn the_released_snapshot_is_rewritten_byte_for_byte() {
    let (state, mut written) = (released_state(), Vec::new());
    assert_eq!((state.apply_version(), state.applied(), state.sensor_count()), (1, 769, 9));
    state.write(&mut written).unwrap();
    assert!(written == image(&fixture("backup.snapshot")));
}

#[test]
fn the_released_state_keeps_its_records_through_the_upgrade() {
    let records = |fleet: &Fleet| {
        let devices: Vec<_> = fleet.devices().iter().map(|device| device.id).collect();
        let findings: Vec<_> = fleet.findings().into_iter().cloned().collect();
        (devices, findings, fleet.state.policies(&tenant()).cloned().collect::<Vec<_>>())
    };
    for versions in [&[2][..], &[3], &[2, 3]] {
        let state = released_state();
        let mut fleet = Fleet { step: apply_and_classify, now: state.at(), state };
        let before = records(&fleet);
        for version in versions {
            assert_eq!(fleet.decide(Intent::Upgrade(*version)), Receipt::Accepted);
            fleet.restart();
            assert_eq!((fleet.state.apply_version(), &records(&fleet)), (*version, &before));
        }
    }
}

#[test]
fn the_released_log_replays_to_the_released_digests() {
    let volume = volume();
    let file = volume.path().join("replayed");
    backup::recover(&volume.path().join("data"), &file).unwrap();
    let replayed = State::read_to_end(&mut image(&file).as_slice()).unwrap();
    let released = released_state();
    assert!(replayed.applied() > 700, "the log goes on after the snapshot at 516");
    for index in 516..=replayed.applied() {
        assert_eq!(replayed.digest_at(index).unwrap(), released.digest_at(index).unwrap());
    }
}

#[test]
fn the_released_archive_holds_commands_that_encode_to_the_same_bytes() {
    let volume = volume();
    let archive = Archive::open(&volume.path().join("data/store/archive")).unwrap();
    assert_eq!(archive.archived_through(), Some(516));
    let records: Vec<_> = (0..=516).filter_map(|index| archive.read(index).unwrap()).collect();
    assert_eq!(records.len(), 340);
    for bytes in records {
        assert_eq!(Command::decode(bytes.clone()).unwrap().encode().unwrap(), bytes);
    }
}

#[test]
fn the_packs_of_apply_version_1_are_frozen() {
    for (name, hash) in [
        ("classes", "bf291e46a9613061e80fd248d4e3b1e54dfcbfc36ccb8b921e3334039b2e9449"),
        ("devices", "92a8d8f42935839a5eb3019f8dea888f628662f98efe2c3a40f5f5ee56e7a1b3"),
        ("makers", "1028b89a7f8dc9e0187603081989f7c8e02c9c03f222bd0243590e89ea8ca45d"),
    ] {
        let path = format!("{}/../packs/{name}.toml", env!("CARGO_MANIFEST_DIR"));
        assert_eq!(
            data_encoding::HEXLOWER.encode(&Sha256::digest(std::fs::read(path).unwrap())),
            hash,
            "{name}"
        );
    }
}

#[test]
fn the_functions_that_apply_calls_are_frozen() {
    let vendors = "Abbott|St. Jude Medical|B. Braun|Braun Melsungen AG|Baxter|Hill-Rom|Hillrom|\
        Welch Allyn|Mortara|Gambro|BD|Becton Dickinson|CareFusion|Alaris Medical|Contec|Dräger|\
        Draegerwerk|Fresenius Kabi|Fresenius|Fujifilm|Fuji Film|SonoSite|GE|General Electric|\
        Datex-Ohmeda|Getinge|Maquet|Mindray|Datascope|Philips|Phillips|Respironics|Roche|Siemens|\
        Varian|ICU Medical|Hospira|Smiths Medical|Spacelabs|Medtronic|Covidien|Canon|Toshiba|\
        Acme|Acme Inc.|Acme GmbH & Co. KG|Acme B.V.|Acme Medical|Inc.|";
    let vendors: Vec<_> = vendors.split('|').map(Maker::read).collect();
    let pairs = vendors.iter().flat_map(|one| vendors.iter().map(|other| u8::from(one.is(other))));
    let networks = (0..=u16::MAX).flat_map(|high| {
        let [a, b] = high.to_be_bytes();
        let v4 = [0, 2, 100, 113, 255].map(|c| [a, b, c, 255].into());
        let v6 = [0, 0xdb8].map(|next| [high, next, 0, 0, 0, 0, 0, 1].into());
        v4.into_iter().chain(v6).map(|ip| u8::from(is_public(&ip)))
    });
    let texts = "192.0.2.7| 2001:DB8::1|192.0.2.0/24|Evil.Example.|evil[.]example|host|a_b.c|\
        http://evil.example/|T13d1516h2_8daaf6152771_e5627efa2ab1|1.2.3|";
    let texts = format!("{texts}|{}", "Ab".repeat(32));
    let indicators: Vec<_> = texts.split('|').map(|text| text.parse::<Indicator>().ok()).collect();
    wardmesh_common::golden::check(
        &fixture("apply-inputs.hex"),
        &[
            ("Maker", &Sha256::digest(pairs.collect::<Vec<_>>())),
            ("is_public", &Sha256::digest(networks.collect::<Vec<_>>())),
            ("Indicator", &Sha256::digest(format!("{indicators:?}"))),
        ],
    );
}
