//! Learned policies on traffic that they were not learned from, and published MUD files.

use std::path::{Path, PathBuf};

use wardmesh_simulator::{Scenario, View};

use super::*;
use crate::inspected::{shared, shared_captures};

#[test]
fn a_pump_policy_from_one_site_blocks_only_the_intruder_at_the_others() {
    let mut cluster = Cluster::new();
    for site in ["a", "b", "c"] {
        let frames = Scenario::of_site(site, 1).view_with_intruder(View::Routed, 500);
        cluster.replay(site, &Sensor::Current.read(capture(frames).path()));
    }
    cluster.offline.settle();
    let policy = cluster.ok(
        "POST policies/p/learn",
        json!({"class": "infusion-pump", "level": "services", "site": "a"}),
    );
    assert_eq!(
        column(&policy["definition"]["entries"], "direction"),
        json!(["outbound"]),
        "{policy:#}"
    );
    for site in ["b", "c"] {
        let intruder =
            &cluster.list(&format!("findings?rule=host-scan&site={site}"))[0]["source"]["ip"];
        let result = cluster.ok("POST policies/p/simulate", json!({"site": site}));
        let blocked = result["blocked"].as_array().unwrap();
        assert!(
            !blocked.is_empty() && blocked.iter().all(|one| one["peer"] == *intruder),
            "{result:#}"
        );
        assert!(
            result["sites"][0]["flows"].as_u64() > Some(4 * blocked.len() as u64),
            "{result:#}"
        );
    }
}

#[test]
fn an_inferred_role_leaves_out_a_host_that_few_devices_call() {
    let mut ward = Cluster::ward("infusion-pump");
    for pump in [11, 12] {
        ward.talk((pump, pump), SERVER, 3613);
        ward.relabel(&format!("ip=10.0.0.{pump}"), json!({"class": "infusion-pump"}));
    }
    ward.talk(DEVICE, STRANGER, 3613);
    let mut definition =
        ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "services"}))["definition"].take();
    definition["bindings"] = json!({});
    ward.ok("PUT policies/p", json!({"definition": definition}));
    let result = ward.ok("POST policies/p/simulate", json!({}));
    assert_eq!(result["sites"][0]["bindings"]["role:tcp-3613-server"], json!(["10.0.0.5"]));
}

fn entries_of(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> =
        folder.read_dir().into_iter().flatten().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// `--nocapture` prints the report.
#[test]
fn iot_sentinel_devices_are_mostly_allowed_in_a_capture_left_out() {
    let Some(captures) = shared_captures() else { return };
    let (mut all, mut all_allowed) = (0, 0);
    for device in entries_of(&captures.join("iot-sentinel")).iter().filter(|path| path.is_dir()) {
        let mut runs: Vec<_> = entries_of(device)
            .iter()
            .filter(|path| path.is_file())
            .map(|path| Sensor::Current.read(path))
            .collect();
        runs.sort_by_key(|events| events[0].observed_at);
        let (last, mut cluster) = (runs.pop().unwrap(), Cluster::new());
        cluster.replay("a", &runs.concat());
        let mac = std::fs::read_to_string(device.join("expected/_iotdevice-mac.txt")).unwrap();
        cluster.relabel(&format!("mac={}", mac.trim()), json!({"model": "subject"}));
        let mut definition =
            cluster.ok("POST policies/p/learn", json!({"model": "subject", "level": "services"}))["definition"].take();
        // A second site separates the last capture. It gets the learned addresses, so no role is inferred from it.
        cluster.replay("b", &last);
        definition["bindings"]["b"] =
            json!(definition["bindings"]["a"].as_object().cloned().unwrap_or_default());
        cluster.ok("PUT policies/p", json!({"definition": definition}));
        let result = cluster.ok("POST policies/p/simulate", json!({"site": "b"}));
        let [flows, blocked] =
            ["flows", "blocked"].map(|member| result["sites"][0][member].as_u64().unwrap());
        let allowed = flows - blocked;
        println!(
            "{:20} {allowed:3} of {flows:3} flows, {:3}%",
            device.file_name().unwrap().to_string_lossy(),
            100 * allowed / flows
        );
        (all, all_allowed) = (all + flows, all_allowed + allowed);
    }
    println!("{all_allowed} of {all} flows allowed");
    assert!(all > 0 && 100 * all_allowed >= 85 * all);
}

#[test]
fn no_published_mud_file_allows_everything_inside() {
    let Some(folder) = shared("mud", "barmey/samsungtv_wired_merged_usMud.json") else { return };
    let (cluster, mut files) = (Cluster::new(), entries_of(&folder.join("barmey")));
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    assert_eq!(files.len(), 45);
    for file in files {
        let mud: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
        let policy = cluster.ok("PUT policies/p", json!({"class": "camera", "mud": mud}));
        let entries = policy["definition"]["entries"].as_array().unwrap();
        assert!(
            !entries.is_empty() && entries.iter().all(|entry| entry["protocol"].is_string()),
            "{}",
            file.display()
        );
    }
}

#[test]
fn learning_again_keeps_a_bound_dns_server() {
    let ward = Cluster::ward("ct-scanner");
    let learn =
        || ward.ok("POST policies/p/learn", json!({"class": "ct-scanner", "level": "services"}));
    let mut definition = learn()["definition"].take();
    definition["bindings"]["a"]["role:dns"] = json!(["10.0.0.53"]);
    ward.ok("PUT policies/p", json!({"definition": definition}));
    assert_eq!(learn()["definition"]["bindings"], definition["bindings"]);
}
