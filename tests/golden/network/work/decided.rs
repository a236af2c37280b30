//! Decisions and letters cover what was known, and a change without effect says so.

use super::*;

impl Group {
    /// The first letter of each pump's state for an advisory, by address.
    fn exposed(&self, advisory: &str) -> String {
        let mut rows = self.cluster.list(&format!("exposures?advisory={advisory}"));
        rows.sort_by_key(|row| {
            row["ip"].as_str().map(|ip| ip.rsplit('.').next().map(str::to_owned))
        });
        rows.iter().map(|row| &row["state"].as_str().unwrap()[..2]).collect::<Vec<_>>().join(" ")
    }

    fn decide_for_model(&self, state: &str) -> Value {
        let decision =
            json!({"advisory": ADVISORY, "model": "FluxPump 4", "state": state, "reason": "r"});
        self.send("POST dispositions", decision)
    }

    fn exposure(&self, pump: u8) -> String {
        let rows = self.cluster.list(&format!("devices/{}/exposures", self.id(pump)));
        format!("PATCH exposures/{}", rows[0]["id"].as_str().unwrap())
    }

    fn letter(&self, more: Value) -> Value {
        let mut letter = json!({"vendor": "Fluxline", "model": "FluxPump 4", "severity": "low", "remedy": "Isolate it."});
        letter.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        self.send("POST letters", letter)
    }
}

#[test]
fn a_recorded_fix_does_not_cover_a_later_report_of_an_affected_version() {
    let mut group = Group::new();
    group.decide_for_model("fixed");
    group.wait(1);
    assert_eq!(group.exposed(ADVISORY), "fi fi fi fi fi fi");
    group.report(7, "2.4.1");
    group.report(2, "2.4.1");
    assert_eq!(group.exposed(ADVISORY), "fi af fi fi fi fi af");
    let open = group.cluster.list("lists/devices?filter=exposed:yes");
    assert_eq!(open.len(), 2, "the inventory agrees with the exposures");

    group.send(&group.exposure(2), json!({"state": "fixed", "reason": "r"}));
    assert_eq!(group.exposed(ADVISORY), "fi fi fi fi fi fi af");
    group.report(2, "2.4.1");
    assert_eq!(group.exposed(ADVISORY), "fi af fi fi fi fi af");

    // A mitigation changes no version, so it stays.
    group.decide_for_model("mitigated");
    group.report(8, "2.4.1");
    assert_eq!(group.exposed(ADVISORY), ["mi"; 8].join(" "));
}

#[test]
fn undoing_on_a_device_names_the_wider_decision_and_the_register_ends_it() {
    let group = Group::new();
    group.send(&group.exposure(1), json!({"state": "mitigated", "reason": "r"}));
    assert_eq!(group.decide_for_model("accepted")["overruled"], 1);
    let (status, refusal) =
        group.ask(None, &group.exposure(2), json!({"state": null, "reason": "r"}));
    assert_eq!(status, 409);
    assert!(refusal["detail"].to_string().contains("'accepted' for the whole model"), "{refusal}");

    let register = group.cluster.list("acceptances");
    let accepted = register.iter().find(|one| one["state"] == "accepted").unwrap();
    group.send(&format!("DELETE acceptances/{}", accepted["id"].as_str().unwrap()), Value::Null);
    assert_eq!(group.exposed(ADVISORY), "mi af af af af af");
}

#[test]
fn a_decision_until_a_past_day_is_refused() {
    let group = Group::new();
    let own = json!({"state": "accepted", "reason": "r", "until": "2026-01-04"});
    let mut wider = own.clone();
    (wider["advisory"], wider["model"]) = (ADVISORY.into(), "FluxPump 4".into());
    for (line, body) in [(&*group.exposure(1), own), ("POST dispositions", wider)] {
        let (status, refusal) = group.ask(None, line, body);
        assert!(status == 400 && refusal.to_string().contains("in the past"), "{refusal}");
    }
}

#[test]
fn each_letter_has_its_own_identity_and_can_be_corrected_or_withdrawn() {
    let group = Group::new();
    let critical =
        json!({"severity": "critical", "cves": ["CVE-2099-0007"], "link": "https://example.org/1"});
    let first = group.letter(critical.clone())["id"].as_str().unwrap().to_owned();
    assert_eq!(group.letter(critical)["id"], first, "the same letter is stored once");
    let [second, third] =
        ["low", "high"].map(|level| group.letter(json!({"severity": level}))["id"].clone());
    assert!(second != first && third != second);
    let severity = |id: &str| group.cluster.get(&format!("advisories/{id}"))["severity"].clone();
    assert_eq!([severity(&first), severity(second.as_str().unwrap())], ["critical", "low"]);

    let correction = json!({"replaces": first, "severity": "critical", "versions": "2.4.1"});
    group.letter(correction.clone());
    let kept = group.cluster.get(&format!("advisories/{first}"));
    assert_eq!([&kept["cves"][0], &kept["url"]], ["CVE-2099-0007", "https://example.org/1"]);

    group.send(&format!("DELETE letters/{first}"), Value::Null);
    assert_eq!(group.cluster.get(&format!("advisories/{first}"))["withdrawn"], true);
    assert_eq!(group.exposed(&first), "");
    group.letter(correction);
    assert_eq!(group.exposed(&first), ["af"; 6].join(" "));
    assert_eq!(group.ask(None, &format!("DELETE letters/{ADVISORY}"), Value::Null).0, 404);

    let mistyped = group.letter(json!({"model": "FluxPunp 4"}))["remarks"].to_string();
    assert!(mistyped.contains("Similar models: Fluxline FluxPump 4"), "{mistyped}");
}

#[test]
fn a_bound_is_no_fix_unless_the_letter_offers_it() {
    let group = Group::new();
    for (remedy, fix) in [("No update exists yet", None), ("Install version 99.", Some("99"))] {
        let id = group.letter(json!({"versions": "<99", "remedy": remedy}))["id"].clone();
        let rows = group.cluster.list(&format!("exposures?advisory={}", id.as_str().unwrap()));
        assert_eq!(rows[0]["fixed_version"].as_str(), fix, "{remedy}");
        let actions = Value::from(group.cluster.list("risks/actions")).to_string();
        assert_eq!(actions.contains("to 99"), fix.is_some(), "{actions}");
    }
}

#[test]
fn the_count_of_an_action_is_the_length_of_its_list() {
    let mut group = Group::new();
    [1, 2].into_iter().for_each(|pump| group.update(pump, "2.5.0"));
    group.update(3, "2.6.0");
    group.letter(json!({"versions": "2.5.0", "remedy": "Change the Wi-Fi key."}));
    group.letter(json!({"versions": "2.6.0", "remedy": "Call your service engineer."}));
    group.wait(1);
    let actions = group.cluster.list("risks/actions");
    assert!(actions.len() >= 3, "{actions:?}");
    for action in actions {
        let key = super::lists::encoded(action["key"].as_str().unwrap());
        let devices = group.cluster.list(&format!("risks?remedy={key}"));
        assert_eq!(action["devices"], devices.len(), "{action}");
    }
}
