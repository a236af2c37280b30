//! A device's class and vendor, from its traffic, the OUI registry and labels.

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::inventory::oui::Block;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::testkit::*;

use crate::testkit::fleet_at;

const PUMP: &str = "00:03:b1:00:00:01";

fn label(device: DeviceId, expected: Vec<u64>, field: Field, value: &str) -> Intent {
    let values = vec![(field, value.to_owned())];
    Intent::Label(Label { device, expected, speaker: Speaker::People, values })
}

#[test]
fn one_device_for_the_whole_fleet_with_the_earliest_sight() {
    let mut fleet = fleet_at(&["east", "west"]);
    let (mut east, mut west) = (fleet.feed(1), fleet.feed(2));
    fleet.hear(&mut west, &[sighting(PUMP, 50_000)]);
    let known_at = fleet.device(PUMP).known_at;
    fleet.now = at(90_000);
    fleet.hear(&mut east, &[from_ip(sighting(PUMP, 10), [10, 0, 0, 1])]);
    let device = fleet.device(PUMP);
    assert_eq!((device.first_seen, device.first_site.as_str()), (at(10), "east"));
    assert_eq!((device.first_sensor, device.last_seen), (sensor(1), at(50_000)));
    assert_eq!(device.known_at, known_at, "decided once");
    let vendor = device.vendor().unwrap();
    assert_eq!((vendor.source.as_str(), vendor.weight), ("link.oui_vendor", 300));
    assert_eq!(
        device.value(Field::Class),
        Some("medical-device"),
        "a medical OUI gives only a generic class"
    );
    let sites: Vec<_> = fleet.state.sites(&tenant()).map(|s| (s.devices, s.events)).collect();
    assert_eq!(sites, [(1, 1), (1, 1)]);
    assert_eq!(fleet.state.devices_by_ip(&tenant(), [10, 0, 0, 1].into()).count(), 1);
    assert_eq!(fleet.state.devices_at(&tenant(), &site("east")).count(), 1);
}

#[test]
fn what_people_say_wins_and_stays() {
    let mut fleet = fleet_at(&["east"]);
    let mut feed = fleet.feed(1);
    fleet
        .hear(&mut feed, &[says(PUMP, 5, &["dhcp.hostname=pump-7", "dhcp.vendor_class=Cisco AP"])]);
    let device = fleet.device(PUMP).id;
    assert_eq!(fleet.device(PUMP).value(Field::Class), Some("access-point"));
    let said = fleet.decide(label(device, vec![], Field::Class, "infusion-pump"));
    assert_eq!(said, Receipt::Updated { revision: 1 });
    // More values than are kept of all that is observed.
    for number in 0..200 {
        let value = format!("dhcp.vendor_class=Cisco AP {number}");
        fleet.hear(&mut feed, &[says(PUMP, 10 + number, &[&value])]);
    }
    assert_eq!(fleet.device(PUMP).value(Field::Class), Some("infusion-pump"));
    let stale = fleet.decide(label(device, vec![7], Field::Class, "printer"));
    assert_eq!(stale, Receipt::Stale { revision: 1 });
    fleet.decide(label(device, vec![1], Field::Class, ""));
    assert_eq!(fleet.device(PUMP).value(Field::Class), Some("access-point"));
    let deeds: Vec<_> = fleet.state.audit_entries(&tenant(), None).collect();
    let told: Vec<_> = deeds.iter().map(|deed| (deed.number, deed.detail.as_str())).collect();
    assert_eq!(told, [(1, "class taken back"), (0, "class=infusion-pump")]);
    assert_eq!((deeds[0].by.as_str(), deeds[0].about.clone()), ("admin", device.to_string()));
    assert_eq!(
        fleet.decide(label(DeviceId::default(), vec![], Field::Name, "x")),
        Receipt::NotFound
    );
}

fn maker(fleet: &Fleet, mac: &str) -> Option<String> {
    fleet.device(mac).vendor().map(|known| known.value.to_string())
}

#[test]
fn a_newer_registry_names_makers_anew() {
    let mut fleet = fleet_at(&["east"]);
    let mut feed = fleet.feed(1);
    // Of three blocks one is B. Braun's, one divided further, one nobody's.
    let [known, divided, nobodys] = ["00:12:21:00:00:01", "8c:1f:64:00:20:01", "00:cb:00:00:00:01"];
    for mac in [known, divided, nobodys] {
        fleet.hear(&mut feed, &[says(mac, 1, &[])]);
    }
    assert_eq!(maker(&fleet, known).unwrap(), "B. Braun");
    assert_eq!((maker(&fleet, divided), maker(&fleet, nobodys)), (None, None));
    let tenant = TenantId::default_tenant();
    let block = |digits: &str, name: &str| (digits.to_owned(), name.to_owned());
    let mut read = vec![block("001221", "Newer"), block("8C1F64002", "Small")];
    assert_eq!(fleet.state.newer_blocks(&tenant, read.clone()), read);
    let mut register = |blocks: Vec<Block>| {
        let (tenant, by, reason) = (tenant.clone(), "t".to_owned(), String::new());
        let intent = Intent::Register(blocks);
        fleet.apply(Action::Decide(Decision { tenant, by, reason, intent })).receipt
    };
    assert!(matches!(register(vec![block("0012", "short")]), Receipt::Refused(_)));
    assert_eq!(register(read.clone()), Receipt::Accepted);
    read.push(block("FFFFFF", "other"));
    assert_eq!(fleet.state.newer_blocks(&tenant, read), [block("FFFFFF", "other")]);
    fleet.apply(Action::Tick);
    assert_eq!(maker(&fleet, known).unwrap(), "Newer");
    assert_eq!(maker(&fleet, divided).unwrap(), "Small");
    assert_eq!(fleet.device(known).values(Field::Vendor), ["Newer"]);
}
