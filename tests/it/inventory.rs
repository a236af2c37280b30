//! Everyday inventory and risk tasks through the CLI, on a simulated ward.

use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::harness::{PROGRAM, World, scenario};

struct Ward(World);

impl Ward {
    /// Returns standard output and standard error. A width of 0 is a pipe.
    #[track_caller]
    fn run(&self, line: &str, width: usize, code: i32) -> (String, String) {
        let mut command = Command::new(PROGRAM);
        command
            .args(line.split(' '))
            .current_dir(self.0.folder())
            .env("COLUMNS", width.to_string());
        let output =
            command.env("WARDMESH_SERVER", &self.0.mesh.nodes()[0].http_address).output().unwrap();
        let [text, errors] =
            [output.stdout, output.stderr].map(|one| String::from_utf8(one).unwrap());
        assert_eq!(output.status.code(), Some(code), "{line}: {errors}");
        assert!(width == 0 || text.lines().all(|line| line.chars().count() <= width), "{text}");
        (text, errors)
    }

    #[track_caller]
    fn text(&self, line: &str) -> String {
        self.run(line, 0, 0).0
    }

    #[track_caller]
    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.text(&format!("{line} -o json"))).unwrap()
    }

    #[track_caller]
    fn rows(&self, line: &str) -> Vec<Value> {
        self.json(line).as_array().unwrap().clone()
    }
}

#[test]
fn devices_are_found_ranked_and_exported() {
    let ward = Ward(World::found_small());
    let site = ward.0.site(&scenario("a", 26, 5, 1));
    fs::copy(&site.capture, ward.0.folder().join("ward.pcap")).unwrap();
    fs::write(ward.0.folder().join("csaf.json"), include_str!("../../cli/demo/advisory.json"))
        .unwrap();
    assert!(ward.run("list devices", 0, 0).1.contains("no sensor has reported"));
    ward.0.replay_whole(&[site]);
    let pump = ward
        .json("devices label pump-3 --serial SN-4711 --firmware 9.9 --asset-tag =1+1 --os WinXP");
    finds_by_address(&ward, &pump);
    finds_by_name(&ward, &pump);
    counts_pumps_by_firmware(&ward);
    exports(&ward);
    ranks(&ward);
    ranks_a_capture(&ward);
    changes_several_devices(&ward);
}

fn finds_by_address(ward: &Ward, pump: &Value) {
    let (ip, all) = (pump["ips"][0].as_str().unwrap(), ward.rows("list devices").len());
    ward.text(&format!("networks set --site a {ip}/32 --zone pumps --vlan 77"));
    let vlan = pump["vlans"][0].as_u64().unwrap_or(77);
    for filter in [format!("ip:{ip}/30"), format!("vlan:{vlan}"), "zone:pumps".into()] {
        let found = ward.rows(&format!("list devices --filter {filter}"));
        assert!(found.len() < all && found.iter().any(|one| one["id"] == pump["id"]), "{filter}");
    }
    assert!(ward.run("list devices --columns ip,class,model", 80, 0).0.contains(ip));
}

fn finds_by_name(ward: &Ward, pump: &Value) {
    for name in
        ["PUMP-3", "sn-4711", pump["ips"][0].as_str().unwrap(), pump["macs"][0].as_str().unwrap()]
    {
        assert_eq!(ward.json(&format!("devices get {name}"))["id"], pump["id"]);
    }
    assert_eq!(ward.rows("list devices --filter n-471")[0]["id"], pump["id"]);
    assert!(!ward.rows("events list --device pump-3").is_empty());
    for (line, code, message) in [
        ("list devices --filter zebra", 0, "no results match filter 'zebra'"),
        ("devices count --site a --site harbor", 2, "unknown site 'harbor'"),
        ("devices count --class infusion-pmup", 2, "did you mean 'infusion-pump'"),
        ("list devices --columns colour", 2, "colour"),
        ("devices get ../cluster", 5, "No device"),
        ("devices get dev_1", 2, "dev_1"),
        ("devices get fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX", 2, "fnd_"),
        ("devices count -o fhir", 2, "list devices"),
    ] {
        let (_, errors) = ward.run(line, 0, code);
        assert!(errors.contains(message), "{line}: {errors}");
    }
}

fn counts_pumps_by_firmware(ward: &Ward) {
    assert_eq!(
        ward.rows("list devices --filter class:infusion-pump --filter firmware:9.9").len(),
        1
    );
    let counts = ward.text("devices count --class infusion-pump --by model,firmware -o csv");
    assert!(counts.starts_with("MODEL,FIRMWARE,COUNT") && counts.contains(",9.9,1,"), "{counts}");
}

fn exports(ward: &Ward) {
    let all = ward.text("list devices --columns all -o csv");
    assert!(all.lines().next().unwrap().contains(",ssid,tags,fields,notes"), "{all}");
    let chosen = ward.text(
        "list devices --filter has:end_of_life --columns serial,asset_tag,end_of_life -o csv",
    );
    assert!(
        chosen.starts_with("NAME,SERIAL,ASSET TAG,END OF LIFE\r\n")
            && chosen.contains(",SN-4711,'=1+1,2014-04-08"),
        "{chosen}"
    );
    let one = ward.text("devices get pump-3 -o csv");
    assert!(all.lines().count() > 26 && all.contains(",owner,criticality,"), "{all}");
    assert!(all.starts_with(one.lines().next().unwrap()) && one.contains(",'=1+1,"), "{one}");
    let bundle: Value =
        serde_json::from_str(&ward.text("list devices --filter sn-4711 -o fhir")).unwrap();
    assert_eq!(bundle["entry"][0]["resource"]["serialNumber"], "SN-4711");
}

fn ranks(ward: &Ward) {
    let (text, errors) = ward.run("risks -n 10", 80, 0);
    assert!(
        text.contains("Do: Upgrade or isolate WinXP") && errors.contains("advisories update"),
        "{text}{errors}"
    );
    let list = "asset_tag,name,vendor,model,firmware\nT-9,Spare,Glucolux,DropGas 2,2.0.0\n";
    ward.text("advisories import csaf.json");
    for (list, is_exposed) in [(list.to_owned(), true), (list.replace("2.0.0", "2.5.0"), false)] {
        fs::write(ward.0.folder().join("list.csv"), list).unwrap();
        ward.text("devices import list.csv --site a");
        let spare = ward.rows("risks --search spare --risk 10");
        assert_eq!(spare.iter().any(|one| one["seen"] == false), is_exposed, "{spare:?}");
    }
    let scores: Vec<_> =
        ward.rows("risks -n 10").iter().map(|one| one["risk"]["score"].as_u64().unwrap()).collect();
    assert!(scores.len() == 10 && scores.iter().rev().is_sorted(), "{scores:?}");
    assert!(ward.text("risks --by action").contains("WinXP on 1 infusion-pump device"));
    assert_eq!(ward.json("risks weights end-of-life=0")["end_of_life"], 0);
    assert!(!ward.text("risks --by action").contains("WinXP"));
    assert_eq!(ward.json("risks weights --reset")["end_of_life"], 40);
}

fn ranks_a_capture(ward: &Ward) {
    let (text, errors) = ward.run("analyze ward.pcap", 0, 0);
    assert!(text.contains("\nRisks: ") && errors.contains("advisories update --save"), "{errors}");
    let worst = ward.json("analyze ward.pcap --advisories csaf.json")["risks"][0].take();
    assert!(
        worst["risk"]["reasons"][0]["detail"].as_str().unwrap().contains("FICTIONAL-26-001"),
        "{worst}"
    );
}

fn changes_several_devices(ward: &Ward) {
    ward.run("devices label pump-1 zebra --asset-tag T-1", 0, 2);
    ward.text("devices label pump-1 pump-2 --vendor Glucolux --model DropGas-2 --firmware 2.0.0");
    assert_eq!(ward.rows("list devices --filter model:DropGas-2").len(), 2);
    let exposures = ward.rows("list exposures --filter *");
    let advisory = ward.rows("devices exposures pump-1")[0]["advisory"].clone();
    let set = |devices: &str, until: &str, code: i32| {
        let advisory = advisory.as_str().unwrap();
        let line = format!(
            "exposures set {devices} {advisory} --state accepted --reason x --until={until}"
        );
        ward.run(&line, 0, code).1
    };
    assert!(set("pump-1 pump-3", "30d", 2).contains("'pump-3' has no exposure"));
    assert_eq!(ward.rows("list exposures --filter *"), exposures);
    assert!(set("pump-1 pump-2", "2020-01-01T00:00:00Z", 2).contains("is in the past"));
    assert_eq!(ward.rows("list devices --filter spare --filter no:seen").len(), 1);
}
