//! Equipment lists in other languages, and the identity of their units from one import to the next.

use super::*;

const HEAD: &str = "Asset Tag,Serial Number,Manufacturer,Model,Software Version\n";

const POLISH: &str = "Szpital,\nSpis sprzętu,stan na 2026\nNazwa,Wytwórca,Typ,Nr fabryczny,Stan\n\
    Pompa infuzyjna 1,Zelora,P1,ZP001,Sprawny\nPompa infuzyjna 2,Zelora,P1,ZP002,Skasowany\nWózek,Zelora,W2,ZW003,Sprawny\n";

fn import(hospital: &Hospital, query: &str, file: impl Into<Vec<u8>>) -> Value {
    hospital.call("POST", &format!("devices/import?{query}"), file.into())
}

/// Each text with its rows and its meaning.
fn texts(answer: &Value, member: &str) -> Vec<String> {
    let all = answer[member].as_array().into_iter().flatten();
    all.map(|one| format!("{} {} {}", text(&one["text"]), one["rows"], text(&one["meaning"])))
        .map(|line| line.trim().to_owned())
        .collect()
}

/// The model and the class of each unit that counts.
fn units(hospital: &Hospital) -> Vec<String> {
    let all = hospital.rows("risks");
    let line = |one: &Value| format!("{} {}", text(&one["model"]), text(&one["class"]));
    let mut lines = Vec::from_iter(all.iter().map(|one| line(one).trim().to_owned()));
    lines.sort();
    lines
}

fn id_of(hospital: &Hospital, member: &str, value: &str) -> Value {
    let all = hospital.rows("risks");
    all.iter().find(|one| one[member] == value).unwrap_or_else(|| panic!("no {value}"))["equipment"]
        .clone()
}

#[test]
fn unknown_statuses_stay_in_service_with_a_warning_until_a_person_explains_them() {
    let hospital = Hospital::new(None);
    let first = import(&hospital, "", read("lists/inventario.csv"));
    assert_eq!((&first["added"], &first["refused"]), (&json!(6), &json!(0)));
    assert_eq!(texts(&first, "statuses"), ["Operativo 4", "Baja 1", "Fuera de servicio 1"]);
    let warning =
        "6 rows stay in service because their status is unknown: 'Operativo' (4), 'Baja' (1)";
    assert!(first["remarks"].to_string().contains(warning), "{first}");
    assert_eq!(texts(&first, "descriptions")[0], "ECÓGRAFO 2");
    assert_eq!(units(&hospital).len(), 6);

    let meanings = "status=operativo%3Din-service&status=Baja%3Dretired&status=Fuera+de+servicio%3Dout-of-service\
        &class=MONITOR+DE+SIGNOS+VITALES%3Dpatient-monitor&class=ELECTROCARDI%C3%93GRAFO%3Decg-recorder\
        &class=Desfibrilador%3Ddefibrillator&class=ecografo%3Dultrasound";
    import(&hospital, &format!("{meanings}&dry_run=true"), read("lists/inventario.csv"));
    assert_eq!(import(&hospital, "", read("lists/inventario.csv"))["statuses"], first["statuses"]);
    import(&hospital, meanings, read("lists/inventario.csv"));
    let expected = [
        "D5 defibrillator",
        "E3 ecg-recorder",
        "M8 patient-monitor",
        "U6 ultrasound",
        "U6 ultrasound",
    ];
    assert_eq!(units(&hospital), expected);
    let away = hospital.get(&format!("devices/{}", text(&id_of(&hospital, "model", "D5"))));
    assert_eq!(away["out_of_service"]["reason"], "Fuera de servicio", "{away}");

    let later = import(&hospital, "", read("lists/inventario.csv"));
    assert_eq!(later["unchanged"], 6, "{later}");
    assert!(!later["remarks"].to_string().contains("unknown"), "{later}");
    assert_eq!(texts(&later, "statuses")[1], "Baja 1 retired");
    let forgotten = import(&hospital, "status=Baja%3D", read("lists/inventario.csv"));
    assert!(forgotten["remarks"].to_string().contains("1 row stays in service"), "{forgotten}");
}

#[test]
fn a_list_remembers_its_headings_until_it_is_deleted() {
    let hospital = Hospital::new(None);
    let attempt = |query: &str, file: &str| {
        hospital.try_call("POST", &format!("devices/import?{query}"), file.into())
    };
    let refusal = attempt("", POLISH).unwrap_err();
    assert!(
        text(&refusal["detail"]).contains("(found: Nazwa, Wytwórca, Typ, Nr fabryczny, Stan)"),
        "{refusal}"
    );
    assert_eq!(
        refusal["missing_column"],
        json!({"headings": ["Nazwa", "Wytwórca", "Typ", "Nr fabryczny", "Stan"], "field": null})
    );

    let mapping = "column=serial%3DNr+fabryczny&column=model%3DTyp&column=nomenclature%3DNazwa&column=status%3DStan\
        &status=Skasowany%3Dretired&class=Pompa+infuzyjna%3Dinfusion-pump&class=W%C3%B3zek%3Dnone";
    import(&hospital, mapping, POLISH);
    assert_eq!(units(&hospital), ["P1 infusion-pump", "W2"]);
    assert_eq!(import(&hospital, "", POLISH)["unchanged"], 3);
    assert!(attempt("list=other", POLISH).is_err());

    let renamed = POLISH.replace(",Stan\n", ",Stan obecny\n");
    let refusal = hospital.try_call("POST", "devices/import", renamed.into()).unwrap_err();
    assert!(
        text(&refusal["detail"]).contains("the column 'Stan' for lifecycle is missing"),
        "{refusal}"
    );

    hospital.call("DELETE", "devices/lists/default", Vec::new());
    assert!(attempt("", POLISH).is_err());
}

#[test]
fn a_wrong_meaning_is_refused() {
    let hospital = Hospital::new(None);
    for (query, cause) in [
        ("status=Baja%3Dgone", "none of in-service, out-of-service, retired, planned"),
        ("status=Baja", "'=' and its meaning"),
        ("class=Bomba%3Dpump+thing", "neither a device class"),
    ] {
        let path = format!("devices/import?{query}");
        let refusal = hospital.try_call("POST", &path, read("lists/inventario.csv")).unwrap_err();
        assert!(text(&refusal["detail"]).contains(cause), "{refusal}");
    }
    assert_eq!(units(&hospital), [""; 0]);
}

#[test]
fn units_without_identifiers_keep_their_ids_when_rows_move() {
    let hospital = Hospital::new(None);
    let file = |rooms: &[&str]| {
        let rows = rooms.iter().map(|room| format!("BRAK,brak danych,Zelora,U6,{room}\n"));
        format!("Asset Tag,Serial Number,Manufacturer,Model,Location\n{}", String::from_iter(rows))
    };
    let ids = || ["A", "B"].map(|room| id_of(&hospital, "location", room));
    import(&hospital, "", file(&["A", "B"]));
    let before = ids();
    assert_ne!(before[0], before[1]);
    assert_eq!(import(&hospital, "", file(&["C", "B", "A"]))["added"], 1);
    assert_eq!(ids(), before);
    assert!(
        hospital
            .rows("risks")
            .iter()
            .all(|one| one["asset_tag"].is_null() && one["serial"].is_null())
    );
}

#[test]
fn a_unit_keeps_its_decisions_and_tags_when_its_asset_tag_changes() {
    let hospital = Hospital::new(None);
    let head = HEAD.replace('\n', ",Tags\n");
    import(&hospital, "", format!("{head}F-1,HT0004417,Example,Ventis,1.0,loan\n"));
    let product = json!({"vulnerable": true, "criteria": "cpe:2.3:o:example:ventis_firmware:1.0:*:*:*:*:*:*:*"});
    let record = json!({"id": "CVE-2099-0001", "lastModified": "2025-12-30T17:15:00.000", "configurations": [{"nodes": [{"cpeMatch": [product]}]}]});
    hospital.send(
        &json!({"format": "NVD_CVE", "version": "2.0", "vulnerabilities": [{"cve": record}]}),
    );
    let exposure = hospital.exposures("").remove(0);
    let decision = json!({"state": "accepted", "reason": "isolated"});
    hospital.write("PATCH", &format!("exposures/{}", text(&exposure["id"])), &decision);
    let id = id_of(&hospital, "asset_tag", "F-1");

    // A new unit takes the former tag.
    let rows = "F-1,HT0009999,Example,Ventis,1.0\nF-2,HT0004417,Example,Ventis,1.0\n";
    let answer = import(&hospital, "", format!("{HEAD}{rows}"));
    assert_eq!([&answer["added"], &answer["updated"], &answer["removed"]], [1, 1, 0]);
    assert_eq!(id_of(&hospital, "asset_tag", "F-2"), id);
    assert_eq!(hospital.states("CVE-2099-0001"), ["F-1 affected", "F-2 accepted"]);
    let tags = |asset_tag| {
        hospital.get(&format!("devices/{}", text(&id_of(&hospital, "asset_tag", asset_tag))))["tags"].clone()
    };
    assert_eq!([tags("F-1"), tags("F-2")], [json!([]), json!(["loan"])]);
    assert_eq!(import(&hospital, "", format!("{HEAD}{rows}"))["unchanged"], 2);

    import(&hospital, "", format!("{HEAD}{}", rows.replace("HT0004417", "")));
    assert_eq!(id_of(&hospital, "asset_tag", "F-2"), id, "the new tag alone finds it too");
    let rest = import(&hospital, "", format!("{HEAD}F-1,HT0009999,Example,Ventis,1.0\n"));
    assert_eq!(rest["removed_entries"], json!(["F-2"]));
}

#[test]
fn a_short_serial_number_of_another_product_is_another_unit() {
    let hospital = Hospital::new(None);
    import(&hospital, "", format!("{HEAD}A-1,1001,Zelora,M8,\nA-2,1002,Zelora,M8,\n"));
    let answer = import(
        &hospital,
        "allow_removals=true",
        format!("{HEAD}B-1,1001,Zelora,E3,\nB-2,1002,Example,M8,\n"),
    );
    assert_eq!([&answer["added"], &answer["removed"]], [2, 2]);
}

#[test]
fn a_missing_status_column_stops_the_import() {
    for (heading, choice) in
        [("Status", ""), ("Zustand des Geräts", "&column=lifecycle%3DZustand+des+Ger%C3%A4ts")]
    {
        let hospital = Hospital::new(None);
        let list = |heading: &str| {
            format!("Asset tag,Model,{heading}\nA1,Pump,Active\nA2,Pump,Disposed\n")
        };
        let import = |options: &str, heading| {
            hospital.try_call(
                "POST",
                &format!("devices/import?list=a{options}"),
                list(heading).into(),
            )
        };
        import(choice, heading).unwrap();
        let refusal = import("", "Other").unwrap_err().to_string();
        assert!(
            refusal.contains("for lifecycle is missing") && refusal.contains("Other"),
            "{refusal}"
        );
        assert_eq!(import("&column=lifecycle%3DOther", "Other").unwrap()["unchanged"], 2);
    }
}

#[test]
fn seen_and_listed_units_of_a_model_count_once() {
    let hospital = systems();
    let label = json!({"vendor": "Acme", "model": "Cadence 200", "class": "infusion-pump"});
    for ip in ["10.30.0.4", "10.30.0.5"] {
        hospital.write("PATCH", &format!("devices/{}", hospital.device(ip)), &label);
    }
    hospital
        .list_equipment("Asset tag,Manufacturer,Model\nA,Acme,Cadence 200\nB,Acme,Cadence 200\n");
    let counts = hospital.rows("devices/counts?by=model&model=Cadence+200&seen=any");
    assert_eq!([&counts[0]["count"], &counts[0]["listed_twice"]], [4, 2], "{counts:?}");
}
