//! A list's values come and go with the list.

use wardmesh_domain::state::testkit::Dice;

use super::*;

impl Group {
    fn import(&mut self, list: &str, rows: &str) -> Value {
        let answer = self.cluster.upload(&format!("devices/import?list={list}"), rows);
        self.wait(1);
        answer
    }

    fn pump(&self, number: u8) -> Value {
        self.cluster.get(&format!("devices/{}", self.id(number)))
    }

    /// What a list can change in every device.
    fn labelled(&self) -> Vec<Value> {
        let members =
            "id class vendor model firmware location owner asset_tag criticality lifecycle tags os";
        let rows = self.cluster.list("devices?limit=1000");
        rows.iter().map(|row| members.split(' ').map(|name| row[name].clone()).collect()).collect()
    }
}

#[test]
fn a_wrong_version_leaves_with_its_list() {
    let mut group = Group::new();
    group.import("register", "MAC,Manufacturer,Model\n00:1b:21:00:00:64,Fluxline,FluxPump 4\n");
    let states = |group: &Group| {
        let server = &group.cluster.list("devices?ip=10.0.0.100")[0];
        let rows =
            group.cluster.list(&format!("devices/{}/exposures", server["id"].as_str().unwrap()));
        let open =
            rows.iter().filter(|row| row["state"] != "not_affected" && row["state"] != "fixed");
        Vec::from_iter(open.map(|row| row["state"].clone()))
    };
    assert_eq!(states(&group), ["likely"]);
    group.import(
        "wrong",
        "MAC,Manufacturer,Model,Firmware\n00:1b:21:00:00:64,Fluxline,FluxPump 4,2.5.0\n",
    );
    assert_eq!(states(&group), [""; 0]);
    group.send("DELETE devices/lists/wrong", Value::Null);
    group.wait(1);
    assert_eq!(states(&group), ["likely"]);
}

#[test]
fn importing_a_list_and_removing_it_leaves_every_device_as_it_was() {
    const HEAD: &str = "Serial,Asset tag,Location,Owner,Criticality,Status,Operating System,Tags\n";
    const CELLS: [&[&str]; 6] = [
        &["", "ICU", "Ward 4"],
        &["", "Biomed", "Radiology"],
        &["", "high", "low"],
        &["", "Active", "Disposed"],
        &["", "Windows 7"],
        &["", "loan"],
    ];
    let mut group = Group::new();
    for seed in 0..6 {
        let mut dice = Dice::new(seed);
        let mut list = |name: &str| {
            let mut rows = HEAD.to_owned();
            for pump in (1..=6).filter(|pump| *pump != 1 + seed) {
                let cells = CELLS.map(|all| all[dice.roll(all.len() as u64) as usize]);
                rows += &format!("SN00{pump},{name}-{pump},{}\n", cells.join(","));
            }
            rows
        };
        let (kept, removed) = (list("K"), list("R"));
        let bare = group.labelled();
        group.import("kept", &kept);
        let before = group.labelled();
        group.import("removed", &removed);
        assert_ne!(group.labelled(), before, "seed {seed}");
        for (name, expected) in [("removed", before), ("kept", bare)] {
            group.send(&format!("DELETE devices/lists/{name}"), Value::Null);
            group.wait(1);
            assert_eq!(group.labelled(), expected, "seed {seed}, without {name}");
        }
        let owner = json!({"owner": format!("Person {seed}")});
        group.send(&format!("PATCH devices/{}", group.id(1 + seed as u8)), owner);
    }
}

#[test]
fn an_approval_does_not_stop_a_list_from_retiring_a_device() {
    let mut group = Group::new();
    let path = format!("devices/{}", group.id(1));
    let lifecycle = |group: &Group| group.cluster.get(&path)["lifecycle"].clone();
    group.import("register", "Serial,Status\nSN001,Active\n");
    group.send(&format!("PATCH {path}"), json!({"lifecycle": "approved"}));
    group.wait(1);
    group.import("register", "Serial,Status\nSN001,Disposed\n");
    assert_eq!(lifecycle(&group), "retired");
    group.import("register", "Serial,Status\nSN001,Active\n");
    assert_eq!(lifecycle(&group), "approved");

    // A person who approves it afterwards knows better.
    group.import("register", "Serial,Status\nSN001,Disposed\n");
    group.send(&format!("PATCH {path}"), json!({"lifecycle": "approved"}));
    group.wait(1);
    group.import("register", "Serial,Status,Location\nSN001,Disposed,ICU\n");
    assert_eq!(group.pump(1)["lifecycle"], "approved");
}
