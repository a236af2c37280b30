//! Candidates, links and the status of a model whose product is not settled.

use super::*;

const CASES: &str = "../cases/files-4";
const HEAD: &str = "Asset Tag,Manufacturer,Model,Software Version\n";

fn question(hospital: &Hospital, model: &str) -> Option<Value> {
    let all = hospital.rows("questions?kind=product");
    all.into_iter().find(|one| one["subjects"][0]["key"] == model)
}

fn offered(question: &Value) -> Vec<&str> {
    let others = question["alternatives"].as_array().unwrap();
    [&question["proposed"]].into_iter().chain(others).map(text).collect()
}

fn answer(hospital: &Hospital, question: &Value, products: &[&str]) {
    for body in wardmesh_console::answers::bodies(question, products, &[]).unwrap() {
        hospital.write("POST", &text(&question["write"]["path"])[1..], &body);
    }
}

/// A unit's assessment, and why its model is not checked.
fn status(hospital: &Hospital, asset_tag: &str) -> String {
    let unit = &hospital.rows(&format!("risks?asset_tag={asset_tag}"))[0];
    let software = hospital.rows(&format!("devices/{}/software", text(&unit["equipment"])));
    let gap = text(&software[0]["not_checked"]);
    format!("{} {gap}", text(&unit["risk"]["assessment"])).trim().to_owned()
}

/// An invented record. `cpe` is `PART:VENDOR:PRODUCT`, and is affected before a version.
fn record(number: u8, cpe: &str, before: &str) -> Value {
    let product = json!({"vulnerable": true, "criteria": format!("cpe:2.3:{cpe}:*:*:*:*:*:*:*:*"), "versionEndExcluding": before});
    json!({"cve": {
        "id": format!("CVE-2099-000{number}"), "lastModified": "2025-12-30T17:15:00.000",
        "descriptions": [{"lang": "en", "value": "A flaw."}],
        "configurations": [{"nodes": [{"operator": "OR", "cpeMatch": [product]}]}],
    }})
}

/// Imports records as every year of NVD, so that the feed is complete.
fn update(hospital: &Hospital, records: &[Value]) {
    hospital.send(&json!({"format": "NVD_CVE", "version": "2.0", "vulnerabilities": records}));
    mark_complete(hospital);
}

fn mark_complete(hospital: &Hospital) {
    let list = hospital.write("POST", "advisories/watch-list", &json!({}));
    let generation =
        list["products"].as_array().unwrap().iter().filter_map(|one| one[1].as_u64()).max();
    for year in 2002..=2026 {
        let part = json!({"generation": generation, "as_of": "2026-01-01T00:00:00Z"});
        hospital.write("PUT", &format!("feeds/nvd/parts/{year}"), &part);
    }
}

fn fleet(rows: &str, records: &[Value]) -> Hospital {
    let hospital = Hospital::new(None);
    hospital.list_equipment(format!("{HEAD}{rows}\n"));
    update(&hospital, records);
    hospital
}

#[test]
fn a_register_and_a_source_may_name_one_product_differently() {
    let Some(cases) = shared(CASES, "nvd.json.gz") else { return };
    let Some(csaf) = shared("csaf", "cisa-ot-changes.csv") else { return };
    let hospital = Hospital::new(None);
    hospital.list_equipment(fs::read(cases.join("equipment.csv")).unwrap());
    hospital.import(&csaf.join("icsma"));
    let import = || {
        hospital.import(&cases.join("nvd.json.gz"));
        mark_complete(&hospital);
    };
    import();
    assert!(
        question(&hospital, "ZZ-1234-K9")
            .is_none_or(|one| !offered(&one).contains(&"cisco:asr1001-x-rf"))
    );
    let cases = [
        ("B-2", "CP-7841-K9", "cisco:ip phone 7841", "CVE-2020-3161"),
        ("C-1", "iLO 5", "hp:integrated lights-out 5", "CVE-2018-7078"),
        ("C-2", "TVS-872XT", "qnap:qts", "CVE-2019-7193"),
        ("C-3", "AP9630", "schneider-electric:ap9630", "CVE-2018-7820"),
        ("C-4", "MX810", "lexmark:mx81x", "CVE-2019-10058"),
        (
            "C-5",
            "860315",
            "philips:pagewriter tc10 tc20 tc30 tc50 tc70 cardiographs",
            "ICSMA-18-228-01",
        ),
    ];
    for (tag, model, product, _) in cases {
        assert!(status(&hospital, tag).starts_with("not_checked"), "{tag}");
        let asked = question(&hospital, model).unwrap_or_else(|| panic!("{tag} has no question"));
        assert_eq!(asked["proposed"], product, "{asked}");
        answer(&hospital, &asked, &[product]);
    }
    import();
    for (tag, model, _, flaw) in cases {
        // C-5 has no version, and its advisory gives a date.
        let state = if tag == "C-5" { "unknown" } else { "affected" };
        assert_eq!(hospital.states(flaw), [format!("{tag} {state}")]);
        assert_eq!(question(&hospital, model), None);
        let expected = if tag == "C-5" { "partly_checked no_version" } else { "checked" };
        assert_eq!(status(&hospital, tag), expected, "{tag}");
    }
    assert_eq!(status(&hospital, "B-1"), "not_checked not_named");
}

#[test]
fn a_strong_candidate_opens_only_a_doubt_until_it_is_confirmed() {
    let records = [record(1, "o:example:ventis_81x_firmware", "2.0")];
    let hospital = fleet("U,Example,Ventis 810,1.0\nV,Example Inc.,VENTIS-810,2.0", &records);
    assert_eq!(hospital.states("CVE-2099-0001"), ["U unknown"]);
    assert_eq!(
        [status(&hospital, "U"), status(&hospital, "V")],
        ["not_checked similar_product"; 2]
    );
    assert!(
        text(&hospital.rows("risks/actions")[0]["title"]).starts_with("Confirm the product of")
    );
    let candidates = hospital.get("models/products?vendor=Example&model=Ventis+810");
    assert_eq!(candidates["products"][0]["opens"], json!(["CVE-2099-0001"]));

    answer(&hospital, &question(&hospital, "Ventis 810").unwrap(), &["example:ventis 81x"]);
    assert_eq!(hospital.states("CVE-2099-0001"), ["U affected"]);
    assert_eq!([status(&hospital, "U"), status(&hospital, "V")], ["checked"; 2]);
    assert_eq!(hospital.rows("risks/actions")[0]["title"], "Update Ventis 810 to 2.0");
    assert_eq!(hospital.rows("questions"), [] as [Value; 0]);

    let undo =
        json!({"vendor": "Example", "model": "ventis810", "undecided": ["example:ventis 81x"]});
    hospital.write("POST", "models/links", &undo);
    assert_eq!(hospital.states("CVE-2099-0001"), ["U unknown"]);
    assert_eq!(hospital.rows("models/links"), [] as [Value; 0]);
}

#[test]
fn none_of_these_checks_nothing_and_a_new_strong_candidate_asks_again() {
    let mut records = vec![record(1, "o:example:ventis_81x_firmware", "2.0")];
    let hospital = fleet("U,Example,Ventis 810,1.0", &records);
    answer(&hospital, &question(&hospital, "Ventis 810").unwrap(), &["none"]);
    assert_eq!(status(&hospital, "U"), "not_checked not_named");
    assert_eq!((hospital.exposures(""), question(&hospital, "Ventis 810")), (Vec::new(), None));

    records.push(record(2, "o:example:ventis_8xx_firmware", "2.0"));
    update(&hospital, &records);
    assert_eq!(
        offered(&question(&hospital, "Ventis 810").unwrap()),
        ["example:ventis 8xx", "none"]
    );
}

#[test]
fn an_exact_name_does_not_end_the_search() {
    let exact = record(1, "o:example:ventis_810_firmware", "0.5");
    for (other, expected) in [
        (record(2, "o:example:ventis_81x_firmware", "2.0"), "partly_checked similar_product"),
        (record(2, "o:example:ventis_81x_firmware", "0.9"), "checked"),
        (record(2, "o:example:ventis_920_firmware", "2.0"), "checked"),
        (record(2, "o:other:ventis_81x_firmware", "2.0"), "checked"),
        (record(2, "o:example:aeros", "1.0.7"), "partly_checked similar_product"),
        (record(2, "a:example:aeros", "7.3"), "checked"),
    ] {
        let hospital = fleet("U,Example,Ventis 810,1.0", &[exact.clone(), other.clone()]);
        assert_eq!(status(&hospital, "U"), expected, "{other}");
        assert_eq!(hospital.exposures(""), [] as [Value; 0]);
        assert_eq!(question(&hospital, "Ventis 810").is_some(), expected != "checked");
    }
}

#[test]
fn a_heuristic_match_alone_is_not_checked() {
    let hospital =
        fleet("U,Example,Ventis Pro 810,1.0", &[record(1, "o:example:ventis_firmware", "2.0")]);
    assert_eq!(hospital.states("CVE-2099-0001"), ["U likely"]);
    assert_eq!(status(&hospital, "U"), "partly_checked similar_product");
    answer(&hospital, &question(&hospital, "Ventis Pro 810").unwrap(), &["none"]);
    assert_eq!(hospital.states("CVE-2099-0001"), ["U likely"], "a rejection removes no match");
    let products = hospital.get("models/products?model=Ventis+Pro+810");
    assert_eq!(products["still_matched"], json!(["example:ventis"]), "{products}");
    assert_eq!(status(&hospital, "U"), "partly_checked similar_product");
}

#[test]
fn a_searched_product_is_assessed_by_the_next_update() {
    let records = [record(1, "a:buyer:nightingale", "2.0")];
    let hospital = fleet("U,Example,Ventis 810,1.0", &records);
    let found = &hospital.get("models/products?vendor=Example&model=Ventis+810&q=Nightingale")["products"]
        [0];
    assert_eq!(
        (&found["product"], &found["records_missing"]),
        (&json!("buyer:nightingale"), &json!(true))
    );
    let link = |product| {
        json!({"vendor": "Example", "model": "Ventis 810", "is": [product]}).to_string().into()
    };
    for (product, cause) in
        [("buyer:nightingal", "no imported source names"), ("nightingale", "VENDOR:NAME")]
    {
        let refusal = hospital.try_call("POST", "models/links", link(product)).unwrap_err();
        assert!(refusal.to_string().contains(cause), "{refusal}");
    }
    hospital.call("POST", "models/links", link("Buyer:Nightingale"));
    assert_eq!(status(&hospital, "U"), "not_checked not_yet_assessed");
    update(&hospital, &records);
    assert_eq!(hospital.states("CVE-2099-0001"), ["U affected"]);
    assert_eq!(status(&hospital, "U"), "checked");
}

#[test]
fn imported_links_are_candidates_and_local_decisions_win() {
    let records = [
        record(1, "a:buyer:nightingale", "2.0"),
        record(2, "o:example:ventis_81x_firmware", "2.0"),
    ];
    let hospital = fleet("U,Example,Ventis 810,1.0", &records);
    answer(&hospital, &question(&hospital, "Ventis 810").unwrap(), &["none"]);
    let file = "Maker;Model;Relation;Product\nExample;Ventis 810;is;buyer:nightingale\nExample;Ventis 810;is;example:ventis 81x\n";
    let relations = || {
        Vec::from_iter(
            hospital
                .rows("models/links")
                .iter()
                .map(|one| format!("{} {}", text(&one["relation"]), text(&one["product"]))),
        )
    };

    let refusal = hospital.try_call(
        "POST",
        "models/links/import",
        format!("{file}Example;Box;runs;a:b\n").into(),
    );
    assert!(refusal.unwrap_err().to_string().contains("line 4"));
    assert_eq!(relations(), ["is_not example:ventis 81x"]);

    hospital.call("POST", "models/links/import", file.into());
    assert_eq!(question(&hospital, "Ventis 810").unwrap()["proposed"], "buyer:nightingale");
    hospital.call("POST", "models/links/import?confirm=true", file.into());
    assert_eq!(relations(), ["is buyer:nightingale", "is_not example:ventis 81x"]);
}

#[test]
fn a_cisco_fix_is_advised_within_its_train() {
    for (fix, expected) in [
        ("15.0(2)SE11", "Update Cisco IOS to 15.0(2)SE11"),
        ("15.2(4)M7", "Ask the vendor about a fix"),
    ] {
        let hospital = fleet("U,Cisco,Catalyst 2960,15.0(2)SE4", &[record(1, "o:cisco:ios", fix)]);
        let title = hospital.rows("risks/actions")[0]["title"].clone();
        assert!(text(&title).starts_with(expected), "{title}");
    }
}

#[test]
fn a_model_that_came_after_the_import_lacks_its_candidates_records() {
    let records = [record(1, "o:example:ventis_81x_firmware", "2.0")];
    let hospital = fleet("V,Other,Box,1.0", &records);
    hospital.list_equipment(format!("{HEAD}U,Example,Ventis 810,1.0\n"));
    let is_missing = || {
        hospital.get("models/products?vendor=Example&model=Ventis+810")["products"][0]["records_missing"].clone()
    };
    assert_eq!(is_missing(), true);
    update(&hospital, &records);
    assert_eq!(is_missing(), false);
}

#[test]
fn a_weak_candidate_clears_no_unit_of_its_advisory() {
    let records = [record(1, "o:example:ventis_920_firmware", "2.0")];
    let hospital = fleet("U,Example,Ventis 810,1.0\nV,Example,Ventis 920,1.0", &records);
    let partly = || {
        hospital.get("exposures?advisory=CVE-2099-0001")["meta"]["coverage"]["partly_checked"]
            .clone()
    };
    assert_eq!(partly(), 1);
    let rejection =
        json!({"vendor": "Example", "model": "Ventis 810", "is_not": ["example:ventis 920"]});
    hospital.write("POST", "models/links", &rejection);
    assert_eq!(partly(), 0);
}

#[test]
fn a_further_candidate_makes_another_question() {
    let mut records = vec![record(1, "o:example:ventis_81x_firmware", "2.0")];
    let hospital = fleet("U,Example,Ventis 810,1.0", &records);
    let first = question(&hospital, "Ventis 810").unwrap();
    records.push(record(2, "o:example:ventis_920_firmware", "2.0"));
    update(&hospital, &records);
    let second = question(&hospital, "Ventis 810").unwrap();
    assert_eq!(first["proposed"], second["proposed"]);
    assert_ne!(first["id"], second["id"]);
}

#[test]
fn untried_versions_are_counted() {
    let rows = Vec::from_iter((0..103).map(|at| format!("U{at},Example,Ventis 810,1.{at}")));
    let hospital = fleet(&rows.join("\n"), &[record(1, "o:example:ventis_81x_firmware", "2.0")]);
    assert_eq!(
        hospital.get("models/products?vendor=Example&model=Ventis+810")["versions_untried"],
        3
    );
}

/// The first record has the unit's flaw. Each question is answered with the right products among the offered ones.
#[test]
fn answers_settle_each_kind_of_other_name() {
    let cases: [(&str, &[&str], &[&str]); 7] = [
        // The list states the system: with the firmware's version, instead of it, and with another.
        ("Example,NX-872,,4.3.1,ZOS 4.3.1", &["o:example:zos"], &[]),
        ("Example,NX-872,,,ZOS 4.3.1", &["o:example:zos", "o:example:nx-87x_firmware"], &[]),
        ("Example,NX-872,,4.3.9,ZOS 4.3.1", &["o:example:zos"], &[]),
        // A catalogued system has a second name, and a relative.
        (
            "Cisco,ASA 5516-X,,4.3.1,",
            &["a:cisco:adaptive_security_platform", "a:cisco:adaptive_security_appliance_software"],
            &["a:cisco:adaptive_security_device_manager"],
        ),
        // An order number.
        ("Example,20679-04,Nightingale 3,4.3.1,", &["o:example:nightingale_3_firmware"], &[]),
        // A confirmed name has a second spelling, which the register's does not resemble.
        (
            "Example,AIR-CT5508,Wireless LAN controller,4.3.1,",
            &[
                "o:example:5508_wireless_controller_firmware",
                "o:example:5508_wireless_lan_controller_firmware",
            ],
            &[],
        ),
        // One record has only the order number.
        (
            "Example,Ventis M404dn,,4.3.1,",
            &["o:example:w1a52a_firmware", "o:example:ventis_m404_w1a52a_firmware"],
            &[],
        ),
    ];
    for (row, right, wrong) in cases {
        let records = Vec::from_iter(
            (1..).zip(right.iter().chain(wrong)).map(|(at, cpe)| record(at, cpe, "4.3.6")),
        );
        let names = Vec::from_iter(
            right.iter().map(|cpe| cpe[2..].trim_end_matches("_firmware").replace('_', " ")),
        );
        let hospital = Hospital::new(None);
        hospital.list_equipment(format!(
            "Asset Tag,Manufacturer,Model,Description,Software Version,Operating System\nU,{row}\n"
        ));
        update(&hospital, &records);
        if !wrong.is_empty() {
            let feed = json!({"format": "NVD_CVE", "version": "2.0", "vulnerabilities": records});
            hospital.write("POST", "advisories/import?filter=none", &feed);
        }
        while let Some(asked) = hospital.rows("questions?kind=product").first() {
            assert_ne!(status(&hospital, "U"), "checked", "{row}");
            let mut chosen = offered(asked);
            chosen.retain(|one| names.iter().any(|name| name == one));
            answer(&hospital, asked, &chosen);
            update(&hospital, &records);
        }
        let states = hospital.states("CVE-2099-0001");
        assert!(states == ["U affected"] || states == ["U likely"], "{row}: {states:?}");
        assert_eq!(status(&hospital, "U"), "checked", "{row}");
    }
}

#[test]
fn a_list_that_includes_the_family_of_a_linked_model_is_asked_about() {
    let list = "single-phase supplies with the second network card including ventis aurora and borealis 3500";
    let records = [
        record(1, "o:example:nc9631_firmware", "2.0"),
        record(2, &format!("o:example:{}", list.replace(' ', "_")), "2.0"),
    ];
    let model = "Ventis 3000 w/ NC9631";
    let hospital = fleet(&format!("U,Example,{model},1.0"), &records);
    hospital.write(
        "POST",
        "models/links",
        &json!({"vendor": "Example", "model": model, "is": ["example:nc9631"]}),
    );
    update(&hospital, &records);
    assert_eq!(status(&hospital, "U"), "partly_checked similar_product");
    answer(&hospital, &question(&hospital, model).unwrap(), &[&format!("example:{list}")]);
    update(&hospital, &records);
    assert_eq!(hospital.states("CVE-2099-0002"), ["U affected"]);
}

#[test]
fn a_range_of_models_opens_its_flaws_and_settles_no_number_within_it() {
    let Some(csaf) = shared("csaf", "cisa-ot-changes.csv") else { return };
    let hospital =
        fleet("U,Philips,IntelliVue MX625,M.04.00", &[record(1, "o:example:ventis", "2.0")]);
    hospital.import(&csaf.join("icsma"));
    assert_eq!(hospital.states("ICSMA-20-254-01").len(), 1);
    assert_eq!(status(&hospital, "U"), "partly_checked similar_product");
}

#[test]
fn another_makers_product_is_found_only_by_a_search() {
    let hospital = fleet(
        "U,Oldco,Nightingale 3,4.3.1",
        &[record(1, "o:buyer:nightingale_3_firmware", "4.3.6")],
    );
    assert_eq!(question(&hospital, "Nightingale 3"), None);
    let found = hospital.get("models/products?vendor=Oldco&model=Nightingale%203&q=nightingale");
    assert_eq!(found["products"][0]["product"], "buyer:nightingale 3");
}

#[test]
fn one_answer_settles_a_model_with_many_candidates_until_an_import_brings_another() {
    let variant = |at: u8| {
        record(
            at,
            &format!(
                "o:example:ventis_300_{}_firmware",
                "abcdefghijklmnopqrstuvwxyz".get(at.into()..=at.into()).unwrap()
            ),
            "2.0",
        )
    };
    for chosen in [vec![], vec!["example:ventis 300 b"]] {
        let mut records = Vec::from_iter((1..=24).map(variant));
        let mut hospital = fleet("U,Example,Ventis 300 Plus,1.0", &records);
        answer(&hospital, &question(&hospital, "Ventis 300 Plus").unwrap(), &chosen);
        update(&hospital, &records);
        assert_eq!(question(&hospital, "Ventis 300 Plus"), None, "{chosen:?}");
        assert_ne!(
            status(&hospital, "U"),
            "checked",
            "the candidates beyond the offer are undecided"
        );
        hospital.wait_a_minute();
        records.push(record(30, "o:example:ventis_300_plus_ii_firmware", "2.0"));
        update(&hospital, &records);
        assert!(question(&hospital, "Ventis 300 Plus").is_some(), "{chosen:?}");
    }
}
