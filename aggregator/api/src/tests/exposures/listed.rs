//! Listed units as devices: their identity, figures, pages, work and service state.

mod count;
mod firmware;
mod spares;

use wardmesh_domain::state::testkit::{Dice, from_ip};
use wardmesh_inventory::cmms::join;
use wardmesh_inventory::testkit::fleet_at;

use super::*;
use crate::Api;

const HEADER: &str = "Control #,S/N,Manufacturer,Model,FW Rev,Status\n";
const LIST: &str = "V-1,14001231,Example Medical,Aerolo,2.0,Active\n\
    V-2,14001232,Example Medical,Aerolo,2.0,Out for repair\n\
    V-3,14001233,Example Medical,Aerolo,2.0,Active\n\
    V-4,14001234,Example Medical,Aerolo,2.0,Disposed\n";

const DAY: u64 = 86_400;

fn mac(number: u64) -> String {
    format!("c0:ee:40:00:00:{number:02x}")
}

impl Ward {
    fn empty() -> Self {
        let (client, node) =
            Client::of(Fake { state: fleet_at(&["north", "south"]).state.into(), ..fake() });
        Self(client, node)
    }

    /// Three affected ventilators that only a list knows.
    async fn clinic() -> Self {
        let ward = Self::empty();
        ward.import(file("remedy")).await;
        ward.list("site=north", LIST).await;
        ward
    }

    async fn list(&self, query: &str, rows: &str) -> Value {
        let table = HEADER.replace('\n', ",Class\n") + &rows.replace('\n', ",ventilator\n");
        self.post(&format!("devices/import?{query}"), table).await
    }

    async fn upload(&self, path: &str, table: impl AsRef<[u8]>) -> Value {
        let answer = crate::tests::imports::send(&self.0, "POST", path, table).await;
        assert_eq!(answer.status, 200, "{}", answer.text);
        answer.json()
    }

    /// The sensor at `north` reports a ventilator that it saw at a time, or else now. Call it once.
    fn see(&self, serial: &str, seconds: Option<u64>) {
        self.change(|fleet| {
            let said = [
                "hl7.manufacturer=Example Medical",
                "hl7.model=Aerolo",
                "hl7.software=2.0",
                &format!("hl7.serial={serial}"),
            ];
            let mut event = from_ip(says(OLD, seconds.unwrap_or(0), &said), [10, 9, 0, 4]);
            if seconds.is_none() {
                event.observed_at = fleet.now;
            }
            fleet.hear(&mut fleet.feed(1), &[event]);
            for action in join::actions(|| &fleet.state) {
                fleet.apply(action);
            }
        });
    }

    /// The sensor at a site reports units that say nothing of themselves. Call it once for each site.
    fn see_anonymous(&self, sensor: u8, numbers: std::ops::Range<u64>) {
        let events: Vec<_> = numbers.map(|number| says(&mac(number), 1, &[])).collect();
        self.change(|fleet| fleet.hear(&mut fleet.feed(sensor), &events));
    }

    /// Runs the leader's matching until a serial number from one list has joined the rows of the next.
    fn join(&self) {
        self.change(|fleet| {
            for _ in 0..2 {
                for action in join::actions(|| &fleet.state) {
                    fleet.apply(action);
                }
            }
        });
    }

    /// Imports a list a minute after the previous change.
    async fn table(&self, list: &str, table: &str) -> Value {
        self.1.advance(60);
        self.upload(&format!("devices/import?list={list}"), table).await
    }

    async fn patch(&self, name: &str, version: &str, labels: Value) -> Answer {
        let request = Request::patch(format!("/api/v1/devices/{name}"))
            .header("content-type", "application/json")
            .header("if-match", version);
        self.0.send(request.body(Body::from(labels.to_string())).unwrap()).await
    }

    async fn label(&self, name: &str, labels: Value) -> Value {
        let answer = self.patch(name, "*", labels).await;
        assert_eq!(answer.status, 200, "{}", answer.text);
        answer.json()
    }

    async fn page(&self, path: &str) -> String {
        self.0.fetch(&format!("/console{path}")).await.text
    }

    async fn follow_up(&self) {
        let api = Api::new(Arc::clone(&self.1) as _);
        crate::query::work::follow_up::run(&api, &api).await;
    }

    async fn figure(&self, key: &str) -> Value {
        let all = self.get("figures").await;
        let figure = all["data"].as_array().unwrap().iter().find(|one| one["key"] == key).unwrap();
        json!([figure["value"], figure["with_listed"]])
    }

    async fn id(&self, name: &str) -> String {
        self.get(&format!("devices/{name}")).await["id"].as_str().unwrap().to_owned()
    }

    async fn set_state(&self, name: &str, state: Value) -> Answer {
        self.send("PUT", &format!("devices/{name}/service-state"), state).await
    }

    async fn tags(&self, query: &str) -> Value {
        self.column(&format!("devices?sort=asset_tag&{query}"), "asset_tag").await
    }

    async fn progress(&self) -> String {
        self.follow_up().await;
        let units = self.get("work-items/1/units").await;
        let each = units["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|one| format!("{} {}", one["name"], one["state"]).replace('"', ""));
        let mut each: Vec<_> = each.collect();
        each.sort();
        each.join(", ")
    }
}

#[tokio::test]
async fn a_list_alone_gives_figures_pages_and_a_report() {
    let ward = Ward::clinic().await;
    assert_eq!(ward.figure("vulnerable").await, json!([0, 3]));
    assert_eq!(ward.tags("").await, json!([]));
    assert_eq!(ward.tags("seen=any").await, json!(["V-1", "V-2", "V-3"]));
    assert_eq!(ward.tags("seen=false&lifecycle=retired").await, json!(["V-4"]));
    let id = ward.id("v-2").await;
    assert_eq!(ward.column("exposures?device=V-2", "device").await, json!([id]));
    assert_eq!(ward.column("devices?seen=any&q=V-2", "last_seen").await, json!([null]));
    for (page, text) in [
        ("", "<span>Vulnerable</span><strong>3<"),
        ("/report", "include 3 listed devices"),
        ("/devices?exposed=yes", "<h2>3 devices"),
        ("/search?q=14001232", &id),
        (&format!("/devices/{id}"), "Out for repair"),
        (&format!("/devices/{id}"), "What to do"),
        (&format!("/devices/{id}?tab=exposures"), "EX-10"),
        (&format!("/devices/{id}?tab=software"), "2.0"),
    ] {
        let answer = ward.0.fetch(&format!("/console{page}")).await;
        assert!(answer.status == 200 && answer.text.contains(text), "{page}: {text}");
    }
    assert!(
        ward.send("GET", &format!("devices/{id}/history"), "")
            .await
            .text
            .contains("No sensor has seen")
    );
    let south = ward.scoped("south").await;
    assert_eq!(south.figure("devices").await, json!([0, 0]));
    for name in [&id, "V-2"] {
        south.send("GET", &format!("devices/{name}"), "").await.is_problem(404, "not-found");
        south.set_state(name, json!({"state": "in-service"})).await.is_problem(404, "not-found");
    }
}

#[tokio::test]
async fn work_follows_a_units_status_version_and_device() {
    let ward = Ward::clinic().await;
    ward.send("POST", "work-items", json!({"advisory": "EX-10", "due": "1d"})).await;
    assert_eq!(ward.progress().await, "V-1 open, V-2 deferred, V-3 open");
    ward.send("PATCH", "work-items/1", json!({"done": [ward.id("V-1").await]})).await;
    let updated = LIST.replace("33,Example Medical,Aerolo,2.0", "33,Example Medical,Aerolo,3.1.0");
    ward.list("site=north", &updated).await;
    ward.see("14001231", Some(1));
    ward.1.advance(2 * DAY);
    assert_eq!(ward.progress().await, "V-1 done, V-1 removed, V-2 deferred, V-3 done");
    assert_eq!(ward.figure("overdue_work").await, json!([0, null]));
    assert_eq!(
        ward.list("site=north", &updated.replace("Out for repair", "Active")).await["updated"],
        1
    );
    assert_eq!(ward.progress().await, "V-1 done, V-1 removed, V-2 open, V-3 done");
    assert_eq!(ward.figure("overdue_work").await, json!([1, null]));
}

#[tokio::test]
async fn an_absence_follows_its_dates_and_ends_on_the_network() {
    let ward = Ward::clinic().await;
    let out = async || ward.tags("seen=any&service_state=out-of-service").await;
    for wrong in [
        json!({"state": "away"}),
        json!({"state": "out-of-service"}),
        json!({"state": "in-service", "until": "1d"}),
        json!({"state": "out-of-service", "reason": "x", "until": "soon"}),
        json!({"state": "out-of-service", "reason": "x", "from": "2d", "until": "1d"}),
    ] {
        assert_eq!(ward.set_state("V-1", wrong).await.json()["code"], "invalid-body");
    }
    let loan = json!({"state": "out-of-service", "reason": "Loan", "from": "1d", "until": "2d"});
    assert_eq!(
        ward.scoped("north").await.set_state("V-1", loan).await.json()["service_state"],
        "in-service"
    );
    assert_eq!(ward.tags("seen=any&service_state=leaving").await, json!(["V-1"]));
    ward.1.advance(DAY);
    assert_eq!(out().await, json!(["V-1", "V-2"]));
    assert_eq!(ward.tags("seen=any&not_seen_since=-1h").await, json!(["V-3"]));
    ward.1.advance(DAY);
    assert_eq!(out().await, json!(["V-2"]));
    ward.see("14001232", None);
    ward.list("site=north", LIST).await;
    assert_eq!(out().await, json!([]), "a stale export does not undo the return");
    ward.list("site=north", &LIST.replace("Active", "In storage")).await;
    ward.set_state("V-1", json!({"state": "in-service"})).await;
    assert_eq!(out().await, json!(["V-3"]));
}

#[tokio::test]
async fn a_retired_site_leaves_coverage_figures_and_work() {
    let ward = Ward::clinic().await;
    ward.send("POST", "work-items", json!({"filter": "seen=false", "title": "New battery"})).await;
    assert_eq!(ward.progress().await, "V-1 open, V-2 deferred, V-3 open");
    ward.post("sites/north/retire", json!({"reason": "closed"})).await;
    assert_eq!(ward.progress().await, "V-1 removed, V-2 removed, V-3 removed");
    assert_eq!(ward.figure("devices").await, json!([0, 0]));
    assert_eq!(ward.states().await, json!([]));
    let covered = ward.column("detection/coverage", "site").await.to_string();
    assert!(covered.contains("south") && !covered.contains("north"));
}

#[tokio::test]
async fn a_device_shows_the_vlan_that_selects_it() {
    let ward = Ward::empty();
    ward.upload("networks/import", "prefix,site,vlan\n10.9.0.0/24,north,10\n").await;
    ward.see("1", Some(1));
    assert_eq!(ward.column("devices?vlan=10&expand=detail", "vlans").await, json!([[10]]));
}

#[tokio::test]
async fn computer_lists_give_each_computer_once_with_its_system() {
    let ward = Ward::empty();
    for name in ["active-directory", "defender", "intune"] {
        ward.upload(
            &format!("devices/import?list={name}"),
            crate::tests::imports::file(&format!("{name}.csv")),
        )
        .await;
    }
    let systems = [
        "Red Hat Enterprise Linux 8.6",
        "Windows 10 IoT Enterprise LTSC 2021 build 19044.7663",
        "Windows 11 24H2 build 26100.9168",
    ];
    assert_eq!(ward.column("devices?seen=any", "os").await, json!(systems));
    assert_eq!(ward.get("devices/cart-1").await["risk"]["support_ends"], "2032-01-13");
    assert_eq!(ward.get("devices/old-pc").await["lifecycle"], "retired");
    assert_eq!(ward.column("risks/actions", "title").await, json!([]));
    assert_eq!(
        ward.column("devices/lab-srv/software", "name").await,
        json!(["Red Hat Enterprise Linux", "Linux kernel"])
    );
    assert_eq!(ward.column("devices/lab-srv/software", "version").await, json!(["8.6", null]));
}

#[tokio::test]
async fn entries_are_one_unit_only_if_nothing_contradicts_that() {
    // A `|` separates lists, and a `;` rows.
    for (lists, units, why) in [
        (
            "A,14001231,Acme,north,|B,0014001231,ACME Inc,south,",
            1,
            "a long serial number counts at any site",
        ),
        ("A,14001231,Acme,,|A,14001231,Zenith,,", 2, "two manufacturers"),
        (",77,Acme,north,|,77,Acme,south,", 2, "a short serial number counts at its site"),
        ("A,14001231,,,;B,14001231,,,", 2, "a copied cell"),
        ("A,1,,,|A,2,,,", 2, "a tag has passed on"),
        ("A,,,north,|A,,,south,|A,,,,", 3, "an entry fits two units"),
        (",5,,,|,,,,pc.example.org|,5,,,pc", 1, "a third entry links two"),
        (",,,,pc.a.example|,,,,pc.b.example", 2, "two domains"),
    ] {
        let ward = Ward::empty();
        for (number, rows) in lists.split('|').enumerate() {
            let table = format!(
                "asset_tag,serial,manufacturer,site,hostname\n{}\n",
                rows.replace(';', "\n")
            );
            ward.upload(&format!("devices/import?list={number}"), table).await;
        }
        assert_eq!(ward.column("devices/counts?seen=any", "count").await, json!([units]), "{why}");
    }
}

#[tokio::test]
async fn a_disposition_holds_when_another_list_has_the_unit() {
    let ward = Ward::clinic().await;
    let treat = async |state: Value| {
        let path = format!("exposures/{}~EX-10", ward.id("V-1").await);
        ward.send("PATCH", &path, json!({"state": state, "reason": "x"})).await.json()["state"]
            .clone()
    };
    assert_eq!(treat(json!("accepted")).await, "accepted");
    ward.list("list=a", LIST).await;
    assert_eq!(ward.column("exposures?device=V-1", "state").await, json!(["accepted"]));
    assert_eq!(treat(Value::Null).await, "affected");
}

/// Lists come and go in any order, before or after a sensor sees the unit.
#[tokio::test]
async fn a_unit_listed_repeatedly_is_one_device_with_its_scans_and_state() {
    const STEPS: u64 = 6;
    for seed in 0..wardmesh_common::testkit::sized(5, 16) {
        let mut dice = Dice::new(seed);
        let ward = Ward::empty();
        let seen_at = dice.roll(STEPS + 1);
        let mut lists = std::collections::BTreeSet::new();
        let mut first_id = None;
        for step in 0..STEPS {
            let case = format!("seed {seed}, step {step}");
            if step == seen_at {
                ward.see("14001231", Some(1));
            }
            ward.1.advance(60);
            let list = dice.roll(3);
            if lists.len() > 1 && dice.roll(2) == 0 && lists.remove(&list) {
                assert!(
                    ward.send("DELETE", &format!("devices/lists/{list}"), "").await.status < 300
                );
                first_id = None;
            } else {
                let serial = ["14001231", "0014001231", "1400-1231"][dice.roll(3) as usize];
                let site = ["north", ""][dice.roll(2) as usize];
                let table = format!(
                    "asset_tag,serial,site,ip,location\nV-1,{serial},{site},10.9.0.4,Room {step}\n"
                );
                ward.upload(&format!("devices/import?list={list}"), table).await;
                assert_eq!(
                    ward.get("devices/V-1").await["location"],
                    format!("Room {step}"),
                    "{case}"
                );
                lists.insert(list);
            }
            if step == 0 {
                let scan =
                    "Plugin ID,CVE,CVSS,Risk,Host,Name\n7,CVE-2020-0001,7.5,High,10.9.0.4,A\n";
                assert_eq!(ward.upload("scans/import", scan).await["matched"], 1, "{case}");
                ward.set_state("V-1", json!({"state": "out-of-service", "reason": "Repair"})).await;
            }
            let id = ward.id("V-1").await;
            assert_eq!(ward.id(first_id.get_or_insert_with(|| id.clone())).await, id, "{case}");
            assert_eq!(
                ward.figure("devices").await,
                json!([u64::from(step >= seen_at), 1]),
                "{case}"
            );
            assert_eq!(
                ward.column("exposures?advisory=CVE-2020-0001", "device").await,
                json!([id]),
                "{case}"
            );
            assert_eq!(
                ward.column("devices?seen=any&exposed=yes&service_state=out-of-service", "id")
                    .await,
                json!([id]),
                "{case}"
            );
        }
    }
}
