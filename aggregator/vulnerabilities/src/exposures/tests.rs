//! Devices as sensors report them, held against advisories as CISA writes them.
#![allow(clippy::unwrap_used)]

use wardmesh_domain::advisory::Versions;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::testkit::{Fleet, says, tenant};
use wardmesh_domain::state::vulnerabilities::advisories::Notice;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Treat;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::testkit::fleet_at;

use super::*;

fn notice(id: &str, vendor: &str, name: &str, versions: &str) -> Notice {
    let understood = Versions::read(versions) != Versions::NotUnderstood;
    let (vendor, name, versions) = (vendor.to_owned(), name.to_owned(), versions.to_owned());
    let products = vec![AdvisedProduct { vendor, name, versions, understood }];
    Notice { id: id.to_owned(), title: id.to_owned(), cves: vec![format!("CVE-{id}")], products }
}

/// What a device that says this is exposed to.
fn exposures(said: &[&str], notices: &[Notice]) -> Vec<String> {
    let mut fleet = fleet_at(&["east"]);
    for notice in notices {
        fleet.apply(Action::Publish { tenant: tenant(), notice: notice.clone() });
    }
    let (version, cves) = ("1".to_owned(), vec!["CVE-B".to_owned()]);
    fleet.apply(Action::ListExploited { tenant: tenant(), version, cves });
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[says("02:00:00:00:00:01", 1, said)]);
    let catalogues = Catalogues::default();
    assert!(catalogues.ready(&fleet.state, &tenant()).is_none());
    catalogues.read(&fleet.state.published(), &tenant());
    let catalogue = catalogues.ready(&fleet.state, &tenant()).unwrap();
    let device = fleet.state.devices(&tenant(), None).next().unwrap();
    let shown = |one: Exposure<'_>| {
        let used = if one.advisory.exploited.is_empty() { "" } else { " exploited" };
        format!("{} {}{used}: {}", one.advisory.notice.id, one.standing.as_str(), one.reason)
    };
    let treatments = fleet.state.treatments();
    Matcher::new(&catalogue, &treatments).exposures(device).into_values().map(shown).collect()
}

#[test]
fn a_version_decides_and_what_is_not_known_is_said() {
    let dcmtk =
        [notice("A", "OFFIS", "DCMTK", "<3.6.7"), notice("B", "OFFIS", "DCMTK", "vers:all/*")];
    let all = "B likely exploited: this version shows no patch level or backport; every version is affected";
    assert_eq!(
        exposures(&["dicom.implementation_version_name=OFFIS_DCMTK_367"], &dcmtk),
        ["A not_affected: 3.6.7 is none of the affected versions", all]
    );
    assert_eq!(
        exposures(&["dicom.implementation_version_name=OFFIS_DCMTK_362"], &dcmtk),
        [
            "A likely: this version shows no patch level or backport; 3.6.2 is one of the affected versions",
            all
        ]
    );
    assert_eq!(exposures(&["dicom.implementation_version_name=SOMETHING"], &dcmtk), [""; 0]);
}

#[test]
fn a_model_is_matched_with_its_makers_name_and_its_firmware() {
    let said = ["sdc.manufacturer=Philips", "sdc.model_name=IntelliVue MX800", "sdc.firmware=B.05"];
    let notices = [
        notice("A", "Phillips", "IntelliVue patient monitor MX400-MX850", "<=B.06.18"),
        notice("C", "Philips", "IntelliVue MX800 with battery", "rev. J to M"),
        notice("D", "Philips", "IntelliVue MX100", "vers:all/*"),
        notice("E", "Siemens", "IntelliVue MX800", "vers:all/*"),
    ];
    let found = exposures(&said, &notices);
    assert_eq!(found.len(), 2, "{found:?}");
    assert!(found[0].starts_with("A affected"), "{found:?}");
    assert!(found[1].starts_with("C unknown"), "{found:?}");
}

#[test]
fn of_several_products_in_one_advisory_the_worst_answer_counts() {
    let mut several = notice("A", "OFFIS", "DCMTK", "<3.6.7");
    several.products.push(notice("A", "OFFIS", "DCMTK", "3.6.7 | 3.6.8").products.remove(0));
    let found = exposures(&["dicom.implementation_version_name=OFFIS_DCMTK_367"], &[several]);
    assert_eq!(
        found,
        [
            "A likely: this version shows no patch level or backport; 3.6.7 is one of the affected versions"
        ]
    );
}

/// A dock speaks for the meters of a ward, and each says its own version.
#[test]
fn of_several_devices_behind_one_none_is_mended_by_another() {
    let mut fleet = fleet_at(&["east"]);
    fleet.apply(Action::Publish { tenant: tenant(), notice: notice("A", "Acme", "Meter", "<2.0") });
    let mut feed = fleet.feed(1);
    let said = |seconds, serial: &str, version: &str| {
        let said = ["hl7.manufacturer=Acme", "hl7.model=Meter", serial, version];
        says("02:00:00:00:00:01", seconds, &said)
    };
    let [old, new] = ["hl7.software=1.0", "hl7.software=2.0"];
    fleet.hear(
        &mut feed,
        &[
            said(1, "hl7.serial=SN-10042", old),
            said(8, "hl7.serial=SN-10042", new),
            said(9, "hl7.serial=SN-10042", new),
        ],
    );
    assert_eq!(standing(&fleet), Standing::Fixed, "it was updated");
    fleet.hear(&mut feed, &[said(10, "hl7.serial=SN-10043", new)]);
    assert_eq!(standing(&fleet), Standing::Affected, "they are two");
}

/// What the only device is to the only advisory.
fn standing(fleet: &Fleet) -> Standing {
    let catalogue = Catalogue::of(&fleet.state.published(), &tenant());
    let treatments = fleet.state.treatments();
    let device = fleet.state.devices(&tenant(), None).next().unwrap();
    Matcher::new(&catalogue, &treatments).exposures(device).values().next().unwrap().standing
}

#[test]
fn a_disposition_of_a_software_leaves_out_later_flaws() {
    let mut fleet = fleet_at(&["east"]);
    let apply = |fleet: &mut Fleet, action| {
        fleet.apply(action);
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(1));
    };
    let publish =
        |id| Action::Publish { tenant: tenant(), notice: notice(id, "OFFIS", "DCMTK", "<3.6.7") };
    let mut feed = fleet.feed(1);
    let said = ["dicom.implementation_version_name=OFFIS_DCMTK_362"];
    fleet.hear(&mut feed, &[says("02:00:00:00:00:01", 1, &said)]);
    let (device, advisory) = (fleet.devices()[0].id, format!("{SOFTWARE_PREFIX}DCMTK"));
    let treat = Treat { device, advisory, remedy: Some(Remedy::Accepted), until: None };
    for action in [publish("A"), Intent::Treat(treat).into_action(tenant()), publish("B")] {
        apply(&mut fleet, action);
    }
    let (catalogue, treatments) =
        (Catalogue::of(&fleet.state.published(), &tenant()), fleet.state.treatments());
    let device = fleet.state.devices(&tenant(), None).next().unwrap();
    let exposures = Matcher::new(&catalogue, &treatments).exposures(device);
    let standings: Vec<_> = exposures.values().map(|one| one.standing).collect();
    assert_eq!(standings, [Standing::Accepted, Standing::Likely]);
}

#[test]
fn what_was_accepted_is_open_again_where_the_advisory_says_more() {
    let mut fleet = fleet_at(&["east"]);
    let publish = |fleet: &mut Fleet, versions: &str| {
        let notice = notice("A", "OFFIS", "DCMTK", versions);
        fleet.apply(Action::Publish { tenant: tenant(), notice });
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(1));
    };
    let list = |fleet: &mut Fleet, version: &str, cves: &[&str]| {
        let cves = cves.iter().map(ToString::to_string).collect();
        let version = version.to_owned();
        fleet.apply(Action::ListExploited { tenant: tenant(), version, cves });
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(1));
    };
    publish(&mut fleet, "<3.6.7");
    let mut feed = fleet.feed(1);
    let said = ["dicom.implementation_version_name=OFFIS_DCMTK_362"];
    fleet.hear(&mut feed, &[says("02:00:00:00:00:01", 1, &said)]);
    let device = fleet.devices()[0].id;
    let treat = |fleet: &mut Fleet, remedy| {
        let (advisory, remedy) = ("A".to_owned(), Some(remedy));
        let intent = Intent::Treat(Treat { device, advisory, remedy, until: None });
        let (by, reason) = ("t".to_owned(), "x".to_owned());
        fleet.apply(Action::Decide(Decision { tenant: tenant(), by, reason, intent }));
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(1));
    };
    treat(&mut fleet, Remedy::Accepted);
    publish(&mut fleet, "<3.6.7");
    list(&mut fleet, "1", &["CVE-B"]);
    assert_eq!(standing(&fleet), Standing::Accepted, "nothing is new of it");
    publish(&mut fleet, "<3.6.8");
    assert_eq!(standing(&fleet), Standing::Likely);
    treat(&mut fleet, Remedy::Accepted);
    list(&mut fleet, "2", &["CVE-A", "CVE-B"]);
    assert_eq!(standing(&fleet), Standing::Likely, "it is used in attacks now");
    treat(&mut fleet, Remedy::Accepted);
    list(&mut fleet, "3", &["CVE-A", "CVE-C"]);
    assert_eq!(standing(&fleet), Standing::Accepted);
    treat(&mut fleet, Remedy::Fixed);
    list(&mut fleet, "4", &[]);
    list(&mut fleet, "5", &["CVE-A"]);
    assert_eq!(standing(&fleet), Standing::Fixed, "attacks do not undo that");
    publish(&mut fleet, "<3.6.9");
    assert_eq!(standing(&fleet), Standing::Likely);
}

#[test]
fn a_derived_model_and_firmware_are_matched() {
    let said = ["upnp.manufacturer=Acme", "upnp.model_name=Meter", "upnp.firmware=1.5"];
    let found = exposures(&said, &[notice("A", "Acme", "Meter", "<2.0")]);
    assert_eq!(found, ["A affected: 1.5 is one of the affected versions"]);
}

#[test]
fn a_firmware_label_and_a_new_class_count() {
    let (mut fleet, station) = (fleet_at(&["east"]), "02:00:00:00:00:01");
    let said = ["hl7.system_type=MDC_DEV_HDIALY_MACHINE_MDS", "hl7.model=D1", "hl7.firmware=1.5"];
    fleet.hear(&mut fleet.feed(1), &[says(station, 1, &said)]);
    let (device, values) = (fleet.device(station).id, vec![(Field::Software, "2.1".to_owned())]);
    fleet.decide(Intent::Label(Label {
        device,
        expected: vec![],
        speaker: Speaker::People,
        values,
    }));
    assert_eq!(
        installed::of(&Knowledge::built_in(), fleet.device(station))[0].installed.versions,
        ["1.5", "2.1"]
    );
    let term = priority::critical(fleet.device(station));
    assert_eq!((term.weight, term.because.as_str()), (900, "dialysis-machine"));
}

#[test]
fn an_interface_engine_has_none_of_its_senders_products() {
    let (mut fleet, engine) = (fleet_at(&["east"]), "02:00:00:00:00:01");
    let messages =
        [["hl7.unit_id=A1^^^", "hl7.model=Alpha"], ["hl7.unit_id=B1^^^", "hl7.model=Beta"]];
    fleet.hear(&mut fleet.feed(1), &messages.map(|said| says(engine, 1, &said)));
    let products = |device| installed::of(&Knowledge::built_in(), device);
    assert_eq!(products(fleet.device(engine)), []);
    assert_eq!(fleet.devices().into_iter().flat_map(products).count(), 2);
}

#[test]
fn a_catalogue_with_other_imports_keeps_its_documents() {
    let mut fleet = fleet_at(&["east"]);
    fleet.apply(Action::Publish { tenant: tenant(), notice: notice("A", "OFFIS", "DCMTK", "1.0") });
    let first = Catalogue::of(&fleet.state.published(), &tenant());
    let second = first.with_imports(fleet.state.imports(&tenant()));
    assert!(std::sync::Arc::ptr_eq(&first.advisories, &second.advisories));
    assert_eq!(second.select(" cve-a"), [0]);
}

#[test]
fn software_is_derived_again_after_a_pack_import_but_not_after_a_feed_update() {
    use std::sync::Arc;

    use wardmesh_inventory::classify::ImportedPack;

    let mut fleet = fleet_at(&["east"]);
    let (mut feed, said) = (fleet.feed(1), ["dicom.implementation_version_name=OFFIS_DCMTK_362"]);
    fleet.hear(&mut feed, &[says("02:00:00:00:00:01", 1, &said)]);
    let device = fleet.state.devices(&tenant(), None).next().unwrap().clone();
    let first = Catalogue::of(&fleet.state.published(), &tenant());
    let software = first.software_of(&device);

    let notice = notice("A", "OFFIS", "DCMTK", "<3.6.7");
    fleet.apply(Action::Publish { tenant: tenant(), notice });
    let published = fleet.state.published();
    let updated = Catalogue::of(&published, &tenant()).following(&first);
    let updated = updated.with_imports(published.imports(&tenant()));
    assert!(Arc::ptr_eq(&software, &updated.software_of(&device)));
    assert!(
        !first.assess(&software, None).has_hits() && updated.assess(&software, None).has_hits()
    );

    let pack = ImportedPack::compile("ours", "version = 2\nvendor = [{ name = 'Acme' }]").unwrap();
    let knowledge = Knowledge::built_in().with(Arc::new(pack)).unwrap();
    let extended = Catalogue::prepared(&published, &tenant(), knowledge).following(&updated);
    assert!(!Arc::ptr_eq(&software, &extended.software_of(&device)));
}

#[test]
fn a_serial_number_in_a_banner_without_known_software_makes_no_profile() {
    let mut fleet = fleet_at(&["east"]);
    let mut feed = fleet.feed(1);
    let agents = ["Pump/2.4 (SN5D93DC)", "Pump/2.4 (SNCB00A4)", "Pump/2.4 OpenSSL/1.0.2k"];
    for (at, agent) in (1..).zip(agents) {
        let said = format!("http.user_agent={agent}");
        fleet.hear(&mut feed, &[says(&format!("02:00:00:00:00:0{at}"), at, &[&said])]);
    }
    let traits = |at| Equipment::Seen(fleet.device(&format!("02:00:00:00:00:0{at}"))).traits();
    assert!(traits(1) == traits(2));
    assert!(traits(1) != traits(3));
}

#[test]
fn a_model_from_an_answer_about_a_fleet_is_never_checked() {
    use wardmesh_domain::state::inventory::source::Source;
    use wardmesh_domain::state::vulnerabilities::feeds::Feed;

    let mut fleet = fleet_at(&["east"]);
    let said = ["hl7.manufacturer=Acme", "hl7.model=Aerolo", "hl7.software=3.1"];
    fleet.hear(&mut fleet.feed(1), &[says("02:00:00:00:00:01", 1, &said)]);
    fleet
        .apply(Action::Publish { tenant: tenant(), notice: notice("A", "Acme", "Aerolo", "<3.0") });
    let catalogue = Catalogue::of(&fleet.state.published(), &tenant());
    let mut software = catalogue.software_of(fleet.device("02:00:00:00:00:01")).to_vec();
    let current = Feeds::from_iter([Feed::Csaf]);
    assert_eq!(catalogue.assess(&software, None).checked(current), Checked::Fully);
    software[0].installed.source = Source::named("look-alike tcp/3613");
    let named = catalogue.assess(&software, None);
    assert_eq!(named.checked(current).gap(), Some(Gap::NoProduct));
    assert_eq!(named.checked_for_recalls(true, true), Checked::Not(Gap::NoProduct));
}
