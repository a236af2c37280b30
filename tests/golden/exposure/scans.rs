//! Scanners' reports: the join to devices, the weight of a result, and real exports.

use wardmesh_domain::state::testkit::Dice;

use super::*;

const HEAD: &str = "IP,Tracking Method,QID,Title,Vuln Status,Type,Severity,Last Detected,CVE ID\n";

/// A row of Qualys. The capture of [`systems`] is of 2026-12-26, 08:22.
fn row(ip: &str, method: &str, status: &str, cve: &str) -> String {
    format!("{ip},{method},{},A flaw,{status},Vuln,5,2026-12-26T08:23:00Z,{cve}\n", &cve[9..])
}

impl Hospital {
    fn scan(&self, options: &str, rows: &[String]) -> Value {
        let report = format!("{HEAD}{}", rows.concat());
        self.call("POST", &format!("scans/import{options}"), report.into())
    }
}

#[test]
fn a_result_is_stored_once_and_a_host_without_a_device_is_named() {
    let hospital = systems();
    let current = row("10.30.0.4", "QAGENT", "Active", "CVE-2099-0001");
    let rows = [current.clone(), current.replace("10.30.0.4", "10.99.0.1")];
    assert_eq!(hospital.scan("?dry_run=true", &rows)["added"], 1);
    assert!(hospital.rows("scans").is_empty());
    let answer = hospital.scan("", &rows);
    assert_eq!([&answer["matched"], &answer["unmatched"]], [1, 1], "{answer}");
    assert!(answer["remarks"].to_string().contains("10.99.0.1 waits"), "{answer}");
    assert_eq!(hospital.states("CVE-2099-0001"), ["10.30.0.4 affected"]);
    assert_eq!(hospital.scan("", &rows)["unchanged"], 1);

    hospital.call("DELETE", "scans/qualys", Vec::new());
    assert!(hospital.exposures("").is_empty() && hospital.rows("scans").is_empty());
}

#[test]
fn only_a_credentialed_result_outranks_a_banner() {
    let cve = "CVE-2024-6387";
    for (method, status, state) in [
        ("QAGENT", "Active", "affected"),
        ("QAGENT", "Fixed", "fixed"),
        ("IP", "Active", "likely"),
        ("IP", "Fixed", "likely"),
    ] {
        let hospital = systems();
        hospital.import(&fixture("nvd.json"));
        hospital.scan("", &[row("10.30.0.4", method, status, cve)]);
        assert_eq!(hospital.states(cve), [format!("10.30.0.4 {state}")], "{method} {status}");
    }
}

#[test]
fn a_missing_result_clears_nothing() {
    let hospital = systems();
    hospital.import(&fixture("nvd.json"));
    let [first, second] =
        ["CVE-2099-0001", "CVE-2099-0002"].map(|cve| [row("10.30.0.4", "QAGENT", "New", cve)]);
    hospital.scan("", &first);
    hospital.scan("", &second);
    assert_eq!(hospital.states("CVE-2099-0001"), ["10.30.0.4 affected"]);
    hospital.scan("?replace=true", &second);
    assert_eq!(hospital.states("CVE-2099-0001"), [""; 0]);
    assert_eq!(hospital.states("CVE-2024-6387"), ["10.30.0.4 likely"]);
}

/// A Nessus report on the OpenSSH server, some minutes after the capture, with or without its flaw.
fn nessus(minute: u32, has_logged_in: bool, has_flaw: bool, more_tags: &str) -> String {
    let time = 1_798_273_380 + 60 * minute;
    let flaw = r#"<ReportItem severity="3" pluginID="7" pluginName="A"><cve>CVE-2099-0001</cve><plugin_type>local</plugin_type></ReportItem>"#;
    format!(
        r#"<NessusClientData_v2><Report><ReportHost name="10.30.0.4"><HostProperties>{more_tags}
        <tag name="HOST_START_TIMESTAMP">{time}</tag><tag name="Credentialed_Scan">{has_logged_in}</tag></HostProperties>
        <ReportItem severity="0" pluginID="19506" pluginName="Scan Information"/>{}</ReportHost></Report></NessusClientData_v2>"#,
        if has_flaw { flaw } else { "" }
    )
}

#[test]
fn a_later_scan_closes_only_what_it_could_have_found() {
    let found = nessus(5, true, true, "");
    let patched = nessus(10, true, false, "");
    let no_login = nessus(10, false, false, "");
    let earlier = nessus(0, true, false, "");
    let policy = "<Policy><Preferences><ServerPreferences><preference><name>plugin_set</name>\
        <value>8;19506;</value></preference></ServerPreferences></Preferences></Policy><Report>";
    let targeted = patched.replace("<Report>", policy);
    let table =
        "Plugin ID,Risk,Host,Name,Plugin Output\n19506,None,10.30.0.4,B,Credentialed checks : no\n";
    let table = table.to_owned();
    for (why, reports, options, expected) in [
        ("a later login", vec![&found, &patched], "", "fixed"),
        ("the same, imported in the other order", vec![&patched, &found], "", "fixed"),
        ("the first report again", vec![&found, &patched, &found], "", "fixed"),
        ("a failed login", vec![&found, &no_login], "?replace=true", "affected"),
        (
            "a table's failed login",
            vec![&found, &table],
            "?replace=true&at=2026-12-26T09:00:00Z",
            "affected",
        ),
        ("an earlier scan", vec![&found, &earlier], "?replace=true", "affected"),
        ("a scan for another flaw", vec![&found, &targeted], "", "affected"),
        ("the same, imported in the other order", vec![&targeted, &found], "", "affected"),
    ] {
        let hospital = systems();
        for report in reports {
            let answer =
                hospital.call("POST", &format!("scans/import{options}"), report.clone().into());
            assert_eq!(answer["matched"], 1, "{why}: {answer}");
        }
        assert_eq!(hospital.states("CVE-2099-0001"), [format!("10.30.0.4 {expected}")], "{why}");
    }
}

#[test]
fn greenbones_override_and_delta_end_a_result() {
    let report = |threat: &str, delta: &str| {
        format!(
            r#"<report><results><result><host>10.30.0.4</host><creation_time>2026-12-26T08:23:00Z</creation_time>
            <nvt oid="1.3.6"><refs><ref type="cve" id="CVE-2099-0001"/></refs></nvt><threat>{threat}</threat>
            <qod><value>97</value></qod><delta>{delta}</delta></result></results></report>"#
        )
    };
    for later in [report("False Positive", ""), report("High", "gone")] {
        let hospital = systems();
        hospital.call("POST", "scans/import", report("High", "new").into());
        assert_eq!(hospital.states("CVE-2099-0001"), ["10.30.0.4 affected"]);
        hospital.call("POST", "scans/import", later.into());
        assert_eq!(hospital.states("CVE-2099-0001"), ["10.30.0.4 fixed"]);
    }
}

#[test]
fn a_host_with_other_mac_addresses_does_not_join_the_holder_of_its_address() {
    let hospital = systems();
    let own = hospital.rows("devices?ip=10.30.0.4")[0]["macs"][0].clone();
    for (second, matched) in [("00:11:22:33:44:56", 0), (text(&own), 1)] {
        let tag = format!("<tag name=\"mac-address\">00:11:22:33:44:55\n{second}</tag>");
        let answer = hospital.call("POST", "scans/import", nessus(0, true, true, &tag).into());
        assert_eq!(answer["matched"], matched, "{answer}");
        assert_eq!(answer["remarks"].to_string().contains("another MAC address"), matched == 0);
    }
}

#[test]
fn other_mac_addresses_also_stop_a_join_by_name() {
    let hospital = Hospital::new(None);
    hospital.list_equipment("Asset Tag,Hostname,MAC Address\nPC-1,reception,00:11:22:33:44:55\n");
    for (mac, matched) in [("", 1), ("00:11:22:33:44:66", 0)] {
        let tags =
            format!(r#"<tag name="hostname">reception</tag><tag name="mac-address">{mac}</tag>"#);
        let answer = hospital.call("POST", "scans/import", nessus(0, true, true, &tags).into());
        assert_eq!(answer["matched"], matched, "{answer}");
    }
}

#[test]
fn results_follow_a_device_into_a_merge() {
    let hospital = systems();
    hospital.scan("", &[row("10.30.0.4", "QAGENT", "New", "CVE-2099-0001")]);
    let [whole, part] = ["10.30.0.5", "10.30.0.4"].map(|ip| hospital.device(ip));
    let merge = json!({"device": whole, "parts": [part], "reason": "two interfaces"});
    hospital.write("POST", "devices/merge", &merge);
    let rows = hospital.exposures("&advisory=CVE-2099-0001");
    assert_eq!(rows.iter().map(|one| text(&one["device"])).collect::<Vec<_>>(), [whole]);
}

#[test]
fn each_real_export_is_read_or_refused_by_name() {
    let Some(folder) = shared("asset-exports", "qualys.csv") else { return };
    let hospital = Hospital::new(None);
    for (file, scanner, hosts) in [
        ("nessus-windows.nessus", "nessus", 7),
        ("nessus.csv", "nessus", 2),
        ("tenable-sc.csv", "nessus", 2),
        ("qualys.csv", "qualys", 4),
        ("greenbone-windows.csv", "greenbone", 1),
        ("greenbone-windows.xml", "greenbone", 1),
        ("nexpose-ubuntu.xml", "nexpose", 0),
        ("nmap-openssh.xml", "nmap", 0),
    ] {
        let bytes = fs::read(folder.join(file)).unwrap();
        let as_list = hospital.try_call("POST", "devices/import", bytes.clone()).unwrap_err();
        assert!(as_list.to_string().to_lowercase().contains(scanner), "{file}: {as_list}");
        match hospital.try_call("POST", "scans/import", bytes) {
            Ok(answer) => {
                let found = [&answer["scanner"], &answer["unmatched"], &answer["refused"]];
                assert_eq!(found, [&json!(scanner), &json!(hosts), &json!(0)], "{file}: {answer}");
            }
            Err(problem) => {
                let is_named = problem.to_string().to_lowercase().contains(scanner);
                assert!(hosts == 0 && is_named, "{file}: {problem}");
            }
        }
    }
}

/// A Nessus report that logged in, with the results whose severities an export's filter passes.
fn filtered(minute: u32, is_exported: impl Fn(u64) -> bool) -> String {
    let flaw = |severity| {
        format!(
            r#"<ReportItem severity="{severity}" pluginID="{severity}" pluginName="A"><cve>CVE-2099-000{severity}</cve><plugin_type>local</plugin_type></ReportItem>"#
        )
    };
    let information =
        r#"<ReportItem severity="0" pluginID="19506" pluginName="Scan Information"/>"#;
    let items = (0..5).filter(|severity| is_exported(*severity));
    let items: String =
        items.map(|one| if one == 0 { information.to_owned() } else { flaw(one) }).collect();
    nessus(minute, true, false, "").replace(information, &items)
}

#[test]
fn an_export_without_some_severities_fixes_nothing() {
    let hospital = systems();
    hospital.call("POST", "scans/import", filtered(0, |_| true).into());
    let mut dice = Dice::new(109);
    for minute in 1..12 {
        let lowest = 1 + dice.roll(4);
        let report = filtered(minute, |severity| severity >= lowest);
        let answer = hospital.call("POST", "scans/import", report.into());
        assert!(answer["remarks"].to_string().contains("stay open"), "{answer}");
        for severity in 1..5 {
            let states = hospital.states(&format!("CVE-2099-000{severity}"));
            assert_eq!(states, ["10.30.0.4 affected"], "{severity} after an export from {lowest}");
        }
    }
    hospital.call("POST", "scans/import", filtered(12, |severity| severity != 3).into());
    assert_eq!(hospital.states("CVE-2099-0003"), ["10.30.0.4 fixed"]);
}

#[test]
fn a_hosts_properties_reveal_a_filter_that_kept_the_scan_information() {
    for tag in ["patch-summary-total-cves", "cpe", "traceroute-hop-0"] {
        let hospital = systems();
        hospital.call("POST", "scans/import", nessus(0, true, true, "").into());
        let later = nessus(5, true, false, &format!("<tag name=\"{tag}\">1</tag>"));
        hospital.call("POST", "scans/import", later.into());
        assert_eq!(hospital.states("CVE-2099-0001"), ["10.30.0.4 affected"], "{tag}");
    }
}
