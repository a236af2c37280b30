//! The XML reports of Nessus (`.nessus` version 2), Qualys and Greenbone.

use std::collections::HashMap;

use wardmesh_common::time::Timestamp;
use wardmesh_files::{Element, Elements, Stream};
use wardmesh_inventory::scanner_exports::Scanner;

use super::Report;
use super::report::Entry;

/// Bytes of the results and checks of a Qualys asset report, which are held until both are read.
const HELD_BYTES_MAX: usize = 128 << 20;

pub(super) fn read(
    scanner: Scanner,
    stream: Stream<'_>,
    undated: Timestamp,
) -> Result<Report, String> {
    let mut xml = Elements::new(stream);
    let mut report = Report::new(scanner, undated);
    xml.next_element()?;
    match scanner {
        Scanner::Nessus => nessus(&mut xml, &mut report)?,
        Scanner::Qualys if xml.path() == "/SCAN" => qualys_scan(&mut xml, &mut report)?,
        Scanner::Qualys => qualys_assets(&mut xml, &mut report)?,
        Scanner::Greenbone => greenbone(&mut xml, &mut report)?,
    }
    Ok(report.finish())
}

/// The path of the latest element, without the root.
fn below_root<'a>(xml: &'a Elements<'_>) -> &'a str {
    xml.path().splitn(3, '/').nth(2).unwrap_or_default()
}

fn joined(parent: &Element, path: &str) -> String {
    Vec::from_iter(parent.all(path).into_iter().map(Element::own_text)).join(" ")
}

fn first<const N: usize>(texts: [&str; N]) -> &str {
    texts.into_iter().find(|text| !text.is_empty()).unwrap_or_default()
}

fn take(report: &mut Report, entry: &Entry<'_>) -> Result<(), String> {
    report.take(entry, || format!("check {:.64} on {:.64}", entry.check, entry.host))
}

/// A host's properties precede its results.
fn nessus(xml: &mut Elements<'_>, report: &mut Report) -> Result<(), String> {
    let mut host = NessusHost::default();
    while let Some(start) = xml.next_element()? {
        match below_root(xml) {
            "Policy/Preferences/ServerPreferences/preference" if report.checks_run.is_none() => {
                let preference = xml.whole(start)?;
                let plugins =
                    (preference.text("name") == "plugin_set").then(|| preference.text("value"));
                report.checks_run = plugins.map(|all| all.split(';').map(str::to_owned).collect());
            }
            "Report/ReportHost" => {
                host = NessusHost {
                    address: start.attribute("name").to_owned(),
                    awaited: vec![SCAN_INFORMATION],
                    ..NessusHost::default()
                };
            }
            "Report/ReportHost/HostProperties" => host.read(&xml.whole(start)?),
            "Report/ReportHost/ReportItem" => host.take(&xml.whole(start)?, report)?,
            _ => {}
        }
    }
    Ok(())
}

/// "Nessus Scan Information", which every scan reports for every host.
const SCAN_INFORMATION: &str = "19506";

/// Properties of a host, each with the plugin that finds it. A filter removes the plugin's result and leaves the property.
const FOUND_BY: [(&str, &str); 3] =
    [("traceroute-hop-0", "10287"), ("cpe", "45590"), ("cpe-0", "45590")];

#[derive(Default)]
struct NessusHost {
    address: String,
    name: String,
    mac: String,
    time: String,
    has_logged_in: Option<bool>,
    /// The plugins whose results a whole export has, and that have not come yet.
    awaited: Vec<&'static str>,
    /// The properties count CVEs, and no result has had one yet.
    awaits_cve: bool,
}

impl NessusHost {
    fn read(&mut self, properties: &Element) {
        let tag = |name: &str| {
            let found = properties.children("tag").find(|one| one.attribute("name") == name);
            found.map_or("", Element::own_text)
        };
        let implied = FOUND_BY.into_iter().filter(|(name, _)| !tag(name).is_empty());
        *self = Self {
            awaited: implied.map(|(_, plugin)| plugin).chain([SCAN_INFORMATION]).collect(),
            awaits_cve: tag("patch-summary-total-cves").parse().is_ok_and(|count: u32| count > 0),
            address: first([tag("host-ip"), &self.address]).to_owned(),
            name: first(["host-fqdn", "hostname", "netbios-name"].map(tag)).to_owned(),
            mac: tag("mac-address").to_owned(),
            time: first(["HOST_START_TIMESTAMP", "HOST_START", "HOST_END"].map(tag)).to_owned(),
            has_logged_in: tag("Credentialed_Scan").parse().ok(),
        };
    }

    fn take(&mut self, item: &Element, report: &mut Report) -> Result<(), String> {
        let cves = joined(item, "cve");
        self.awaited.retain(|plugin| *plugin != item.attribute("pluginID"));
        self.awaits_cve &= cves.is_empty();
        let kind = item.text("plugin_type");
        let is_local = kind == "combined" && self.has_logged_in == Some(true);
        let entry = Entry {
            host: &self.address,
            name: &self.name,
            mac: &self.mac,
            time: &self.time,
            has_logged_in: self.has_logged_in,
            is_whole: self.awaited.is_empty() && !self.awaits_cve,
            check: item.attribute("pluginID"),
            title: item.attribute("pluginName"),
            cves: &cves,
            severity: if item.text("compliance") == "true" {
                "info"
            } else {
                item.attribute("severity")
            },
            scores: [("cvss3_base_score", "cvss3_vector"), ("cvss_base_score", "cvss_vector")]
                .map(|(score, vector)| (item.text(score), item.text(vector))),
            remedy: item.text("solution"),
            kind: if is_local { "local" } else { kind },
            ..Entry::default()
        };
        take(report, &entry)
    }
}

const QUALYS_CVES: &str = "CVE_ID_LIST/CVE_ID/ID";

/// The description of a check, which both of Qualys's reports give in the same elements.
#[derive(Default)]
struct QualysCheck {
    title: String,
    severity: String,
    scores: [String; 2],
    remedy: String,
    cves: String,
}

impl QualysCheck {
    fn of(details: &Element) -> Self {
        let score =
            |names: [&'static str; 2]| first(names.map(|name| details.text(name))).to_owned();
        Self {
            title: details.text("TITLE").to_owned(),
            severity: first([details.text("SEVERITY"), details.attribute("severity")]).to_owned(),
            scores: [
                ["CVSS3_SCORE/CVSS3_BASE", "CVSS3_BASE"],
                ["CVSS_SCORE/CVSS_BASE", "CVSS_BASE"],
            ]
            .map(score),
            remedy: details.text("SOLUTION").to_owned(),
            cves: format!("{} {}", details.attribute("cveid"), joined(details, QUALYS_CVES)),
        }
    }

    fn bytes(&self) -> usize {
        let texts =
            [&self.title, &self.severity, &self.remedy, &self.cves].into_iter().chain(&self.scores);
        size_of::<Self>() + texts.map(String::len).sum::<usize>()
    }

    fn entry(&self) -> Entry<'_> {
        Entry {
            title: &self.title,
            severity: &self.severity,
            scores: self.scores.each_ref().map(|score| (score.as_str(), "")),
            remedy: &self.remedy,
            cves: &self.cves,
            ..Entry::default()
        }
    }
}

/// The glossary of checks follows the hosts, whose results therefore wait as one text. No value of XML has a NUL.
fn qualys_assets(xml: &mut Elements<'_>, report: &mut Report) -> Result<(), String> {
    let mut waiting = String::new();
    let mut checks = HashMap::new();
    let mut glossary_bytes = 0;
    while let Some(start) = xml.next_element()? {
        match below_root(xml) {
            "HOST_LIST/HOST" => {
                let host = xml.whole(start)?;
                let name = first([host.text("DNS"), host.text("NETBIOS")]);
                let of_host = [host.text("IP"), name, host.text("TRACKING_METHOD")];
                for found in host.all("VULN_INFO_LIST/VULN_INFO") {
                    let time = first([found.text("LAST_FOUND"), found.text("FIRST_FOUND")]);
                    let own =
                        [found.text("QID"), time, found.text("VULN_STATUS"), found.text("TYPE")];
                    waiting.extend(of_host.into_iter().chain(own).flat_map(|value| [value, "\0"]));
                    check_held(waiting.len() + glossary_bytes)?;
                }
            }
            "GLOSSARY/VULN_DETAILS_LIST/VULN_DETAILS" => {
                let details = xml.whole(start)?;
                let check = QualysCheck::of(&details);
                glossary_bytes += details.text("QID").len() + check.bytes();
                check_held(waiting.len() + glossary_bytes)?;
                checks.insert(details.text("QID").to_owned(), check);
            }
            _ => {}
        }
    }
    let mut values = waiting.split_terminator('\0').peekable();
    while values.peek().is_some() {
        let [host, name, method, check, time, state, kind] =
            std::array::from_fn(|_| values.next().unwrap_or_default());
        let described = checks.get(check).map(QualysCheck::entry).unwrap_or_default();
        take(report, &Entry { host, name, method, check, time, state, kind, ..described })?;
    }
    Ok(())
}

fn check_held(bytes: usize) -> Result<(), String> {
    match bytes {
        ..=HELD_BYTES_MAX => Ok(()),
        _ => Err(format!(
            "the results exceed the limit of {} MiB: export the report in parts, or as CSV",
            HELD_BYTES_MAX >> 20
        )),
    }
}

fn qualys_scan(xml: &mut Elements<'_>, report: &mut Report) -> Result<(), String> {
    let mut date = Element::default();
    let mut host = Element::default();
    while let Some(start) = xml.next_element()? {
        let kind = match below_root(xml) {
            "HEADER/KEY" if start.attribute("value") == "DATE" => {
                date = xml.whole(start)?;
                continue;
            }
            "IP" => {
                host = start;
                continue;
            }
            "IP/VULNS/CAT/VULN" => "vuln",
            "IP/PRACTICES/CAT/PRACTICE" => "practice",
            "IP/INFOS/CAT/INFO" => "ig",
            _ => continue,
        };
        let found = xml.whole(start)?;
        let check = QualysCheck::of(&found);
        let entry = Entry {
            host: host.attribute("value"),
            name: host.attribute("name"),
            time: date.own_text(),
            check: found.attribute("number"),
            kind,
            ..check.entry()
        };
        take(report, &entry)?;
    }
    Ok(())
}

fn greenbone(xml: &mut Elements<'_>, report: &mut Report) -> Result<(), String> {
    const LISTS: [&str; 3] = ["results", "report/results", "report/report/results"];
    let is_bare_list = xml.path() == "/get_results_response";
    let mut has_list = is_bare_list;
    while let Some(start) = xml.next_element()? {
        let path = below_root(xml);
        has_list |= LISTS.contains(&path);
        if path.strip_suffix("/result").is_some_and(|list| LISTS.contains(&list))
            || is_bare_list && path == "result"
        {
            take_greenbone(&xml.whole(start)?, report)?;
        }
    }
    if has_list { Ok(()) } else { Err("this XML has no results of Greenbone".to_owned()) }
}

fn take_greenbone(result: &Element, report: &mut Report) -> Result<(), String> {
    let test = result.children("nvt").next().unwrap_or(result);
    let references = test.all("refs/ref").into_iter().filter(|one| one.attribute("type") == "cve");
    let cves: Vec<_> =
        references.map(|one| one.attribute("id")).chain([test.text("cve")]).collect();
    let method = result.text("qod/type");
    let is_local = ["executable_version", "package", "registry"].contains(&method);
    let entry = Entry {
        host: result.text("host"),
        name: result.text("host/hostname"),
        time: result.text("creation_time"),
        check: test.attribute("oid"),
        title: first([result.text("name"), test.text("name")]),
        cves: &cves.join(" "),
        severity: result.text("threat"),
        state: result.text("delta"),
        scores: [
            (result.text("severity"), test.text("severities/severity/value")),
            (test.text("cvss_base"), ""),
        ],
        remedy: test.text("solution"),
        kind: if is_local { method } else { result.text("qod/value") },
        method: test.text("family"),
        output: result.text("description"),
        ..Entry::default()
    };
    take(report, &entry)
}
