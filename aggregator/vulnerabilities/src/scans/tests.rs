//! Small invented reports in each format.

#![allow(clippy::unwrap_used)]

use super::*;

const NOW: Timestamp = Timestamp::from_parts(1_800_000_000, 0);

/// Each result as its host, time, check, score, CVEs and flags.
fn results(file: &str) -> Vec<String> {
    let report = read(file.as_bytes(), NOW).unwrap();
    let each = report
        .hosts
        .iter()
        .flat_map(|(host, scan)| scan.results.iter().map(move |one| (host, one)));
    let lines = each.map(|(host, (id, result))| {
        let check = &report.checks[id];
        let flags = [(result.is_confirmed, " confirmed"), (result.is_fixed, " fixed")];
        let flags: String = flags.into_iter().filter_map(|(is, word)| is.then_some(word)).collect();
        let (at, score) = (result.at.to_rfc3339_millis(), check.cvss.as_ref().unwrap().0);
        format!("{} {at:.16} {id} {score} [{}]{flags}", host.label(), check.cves.join(" "))
    });
    lines.collect()
}

fn refusal(file: &str) -> String {
    read(file.as_bytes(), NOW).unwrap_err().to_string()
}

#[test]
fn nessus_rows_of_one_plugin_are_one_result() {
    let file = "Plugin ID,CVE,CVSS,Risk,Host,Name\n7,CVE-2020-0002,75,High,10.0.0.1,A\n\
        7,CVE-2020-0001,75,High,10.0.0.1,A\n8,,,None,10.0.0.1,B\n9,,,Medium,pc-1,C\n";
    let expected = [
        "pc-1 2027-01-15T08:00 9 40 []",
        "10.0.0.1 2027-01-15T08:00 7 75 [CVE-2020-0001 CVE-2020-0002]",
    ];
    assert_eq!(results(file), expected);
}

#[test]
fn qualys_dates_are_american_unless_the_column_shows_otherwise() {
    let file = |date: &str| {
        format!(
            "Report of 2021\n\nIP,Tracking Method,QID,Title,Vuln Status,Type,Severity,Last Detected,CVE ID\n\
            10.0.0.1,QAGENT,5,A,Fixed,Vuln,5.0,06/08/2021 1:53:11 PM,\"CVE-2021-0001, CVE-2021-0002\"\n\
            10.0.0.2,QAGENT,6,B,New,Practice,2,{date},\n10.0.0.3-10.0.0.9,,,,,,,,\n"
        )
    };
    let expected = [
        "10.0.0.1 2021-06-08T13:53 5 90 [CVE-2021-0001 CVE-2021-0002] confirmed fixed",
        "10.0.0.2 2021-06-09T00:00 6 1 []",
    ];
    assert_eq!(results(&file("06/09/2021")), expected);
    assert!(results(&file("22/09/2021"))[0].contains("2021-08-06"));
}

#[test]
fn qualys_times_have_the_zone_and_launch_date_of_the_preamble() {
    let scan = "\"Scan Results\",\"06/09/2021 at 09:00:00 (GMT-0500)\"\n\n\"Launch Date\",\"Active Hosts\"\n\
        \"06/08/2021 at 22:00:00 (GMT-0500)\",\"1\"\n\nIP,QID,Title,Type,Severity\n10.0.0.1,5,A,Vuln,5\n";
    assert_eq!(results(scan), ["10.0.0.1 2021-06-09T03:00 5 90 []"]);
    let console = "\"Asset Vuln Datalist Report\",\"24 Dec 2026 10:00AM GMT-0500\",\"1\"\n\
        CVE,CVSSv3.1 Base (nvd),QID,Title,Severity,Type Detected,Last Detected,Status,Asset Name,Asset IPV4\n\
        CVE-2020-1472,10.0,91668,A,5,Confirmed,\"Dec 23, 2026 07:00 AM\",FIXED,SERVER-2,10.0.0.2\n";
    assert_eq!(results(console), ["10.0.0.2 2026-12-23T12:00 91668 100 [CVE-2020-1472] fixed"]);
}

#[test]
fn numbers_are_read_as_a_spreadsheet_saves_them() {
    let greenbone = "IP,NVT OID,NVT Name,Severity,CVSS,QoD\n10.0.0.3,1.3.6.1.0,A,High,9.8,97.0\n";
    assert_eq!(results(greenbone), ["10.0.0.3 2027-01-15T08:00 1.3.6.1.0 98 [] confirmed"]);
    for id in ["\"205,461\"", "205.461", "205 461", "205461.0"] {
        let nessus = format!("Plugin ID,Risk,Host,Name\n{id},High,10.0.0.1,A\n");
        assert_eq!(results(&nessus), ["10.0.0.1 2027-01-15T08:00 205461 70 []"], "{id}");
    }
}

#[test]
fn each_xml_report_is_read() {
    let nessus = r#"<NessusClientData_v2><Report><ReportHost name="10.0.0.1"><HostProperties>
        <tag name="HOST_START">Mon Jul  1 11:33:11 2013</tag><tag name="Credentialed_Scan">true</tag></HostProperties>
        <ReportItem pluginID="7" pluginName="A" severity="3"><cve>CVE-2013-0001</cve>
        <plugin_type>combined</plugin_type></ReportItem></ReportHost></Report></NessusClientData_v2>"#;
    assert_eq!(results(nessus), ["10.0.0.1 2013-07-01T11:33 7 70 [CVE-2013-0001] confirmed"]);
    let qualys = r#"<?xml version="1.0"?><!DOCTYPE ASSET_DATA_REPORT SYSTEM "report.dtd"><ASSET_DATA_REPORT><HOST_LIST>
        <HOST><IP>10.0.0.2</IP><VULN_INFO_LIST><VULN_INFO><QID>5</QID><TYPE>Vuln</TYPE><LAST_FOUND>2019-07-31T21:57:48Z</LAST_FOUND>
        </VULN_INFO></VULN_INFO_LIST></HOST></HOST_LIST><GLOSSARY><VULN_DETAILS_LIST><VULN_DETAILS><QID>5</QID><SEVERITY>3</SEVERITY>
        <CVE_ID_LIST><CVE_ID><ID><![CDATA[CVE-2019-0001]]></ID></CVE_ID></CVE_ID_LIST></VULN_DETAILS></VULN_DETAILS_LIST></GLOSSARY>
        </ASSET_DATA_REPORT>"#;
    assert_eq!(results(qualys), ["10.0.0.2 2019-07-31T21:57 5 40 [CVE-2019-0001]"]);
    let greenbone = r#"<report><report><results><result><host>10.0.0.3<hostname>pc</hostname></host>
        <creation_time>2025-08-22T16:55:31+02:00</creation_time><nvt oid="1.3.6"><refs><ref type="cve" id="CVE-2025-0001"/></refs></nvt>
        <threat>High</threat><severity>9.8</severity><qod><value>97</value></qod></result></results></report></report>"#;
    assert_eq!(
        results(greenbone),
        ["10.0.0.3 2025-08-22T14:55 1.3.6 98 [CVE-2025-0001] confirmed"]
    );
}

#[test]
fn a_bad_row_is_named_and_the_others_are_kept() {
    let file = "Plugin,Plugin Name,Severity,IP Address,Last Observed\n7,A,High,10.0.0.1,\n7,A,High,10.0.0.999,\n7,A,High,10.0.0.2,soon\n";
    let report = read(file.as_bytes(), NOW).unwrap();
    assert_eq!((report.hosts.len(), report.refused), (1, 2));
    assert!(report.remarks[0].starts_with("refused line 3: '10.0.0.999'"), "{:?}", report.remarks);
}

#[test]
fn other_files_and_excessive_xml_are_refused() {
    assert!(
        refusal("<?xml version=\"1.0\"?><!DOCTYPE nmaprun><nmaprun/>").contains("an Nmap scan")
    );
    assert!(refusal("Asset Tag,Model\n1,A\n").contains("no CSV or XML report"));
    assert!(refusal("<report><title/></report>").contains("no results of Greenbone"));
    assert!(refusal(&format!("<SCAN>{}", "<IP>".repeat(101))).contains("100 nested elements"));
    assert!(refusal("<!DOCTYPE SCAN [<!ENTITY a 'b'>]><SCAN>&a;</SCAN>").contains("invalid XML"));
}

/// A file of `count` copies of some rows or elements, which is never held as a whole.
fn long_file(head: &str, part: impl Fn(usize) -> String, count: usize, foot: &str) -> impl Read {
    struct Parts<I>(I, std::io::Cursor<String>);
    impl<I: Iterator<Item = String>> Read for Parts<I> {
        fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
            if self.1.position() == self.1.get_ref().len() as u64 {
                self.1 = std::io::Cursor::new(self.0.next().unwrap_or_default());
            }
            self.1.read(out)
        }
    }
    Parts((0..count).map(part).chain([foot.to_owned()]), std::io::Cursor::new(head.to_owned()))
}

#[test]
fn a_report_may_be_longer_than_a_file_that_is_held() {
    let output = "a line, with \"\"quotes\"\"\r\n".repeat(4_000);
    let count = (wardmesh_files::FILE_BYTES_MAX + (20 << 20)) / output.len();
    let address = |number: usize| format!("10.0.{}.{}", number / 250, number % 250);

    let row = |number| format!("7,High,{},\"{output}\"\r\n", address(number));
    let table =
        long_file("Plugin ID,Risk,Host,Description\r\n", row, count, "7,High,10.0.0.999,\r\n");
    let report = read(table, NOW).unwrap();
    assert_eq!((report.hosts.len(), report.refused), (count, 1));
    assert!(
        report.remarks[0].starts_with(&format!("refused line {}:", 2 + count * 4_001)),
        "{:?}",
        report.remarks
    );

    let host = |number| {
        let item = format!(
            "<ReportItem pluginID='7' severity='3'><plugin_output>{output}</plugin_output></ReportItem>"
        );
        format!("<ReportHost name='{}'>{item}</ReportHost>", address(number))
    };
    let xml =
        long_file("<NessusClientData_v2><Report>", host, count, "</Report></NessusClientData_v2>");
    assert_eq!(read(xml, NOW).unwrap().hosts.len(), count);
}

#[test]
fn a_report_that_is_cut_off_or_has_an_endless_element_is_refused() {
    let start = "<NessusClientData_v2>\n<Report><ReportHost name='10.0.0.1'>\n<ReportItem pluginID='7' severity='3'/>";
    assert!(refusal(start).contains("invalid XML at line 3: the file is cut off"));
    assert!(refusal(&format!("{start}</Report>")).contains("invalid XML at line 3"));
    let endless = long_file(start, |_| "x".repeat(1 << 20), usize::MAX, "");
    assert!(read(endless, NOW).unwrap_err().to_string().contains("50 MiB in one element"));
}
