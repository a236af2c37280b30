//! Recognises a scanner's export by its root element or its headings.

use wardmesh_files::{Content, plain};

/// The start of a file in which its header row or root element is sought.
const HEAD_BYTES: usize = 32 << 10;
const HEAD_LINES: usize = 50;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scanner {
    /// Tenable's other products have the same plugins.
    Nessus,
    Qualys,
    Greenbone,
}

wardmesh_common::words_in_json!(Scanner);

impl Scanner {
    pub const ALL: [Self; 3] = [Self::Nessus, Self::Qualys, Self::Greenbone];

    pub fn named(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|one| one.as_str() == word)
    }

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Nessus => "nessus",
            Self::Qualys => "qualys",
            Self::Greenbone => "greenbone",
        }
    }

    pub const fn title(self) -> &'static str {
        match self {
            Self::Nessus => "Nessus",
            Self::Qualys => "Qualys",
            Self::Greenbone => "Greenbone",
        }
    }

    /// The scanner whose export has some headings. `has` tests for one of several, in plain form.
    pub fn of_headings(has: impl Fn(&[&str]) -> bool) -> Option<Self> {
        match () {
            () if has(&["nvtoid"]) => Some(Self::Greenbone),
            () if has(&["qid"]) && has(&["ip", "assetipv4"]) => Some(Self::Qualys),
            () if has(&["pluginid", "definitionid"]) => Some(Self::Nessus),
            () => (has(&["plugin"]) && has(&["pluginname"])).then_some(Self::Nessus),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Table(Scanner),
    Xml(Scanner),
    /// With its name in words.
    Unsupported(&'static str),
}

impl Format {
    /// `None` for a workbook, and for a file that no known scanner wrote.
    pub fn of(bytes: &[u8]) -> Option<Self> {
        wardmesh_files::with_content(bytes, |content| Self::of_content(&content)).ok()?
    }

    pub fn of_content(content: &Content<'_>) -> Option<Self> {
        let Content::Text(stream) = content else { return None };
        let text = stream.head();
        let head = text[..text.floor_char_boundary(HEAD_BYTES)].trim_start();
        match head.starts_with('<') {
            true => Self::of_xml(head),
            false => wardmesh_files::lines(head).take(HEAD_LINES).find_map(Self::of_header),
        }
    }

    /// The file in words.
    pub fn describe(self) -> String {
        match self {
            Self::Table(scanner) | Self::Xml(scanner) => format!("a {} report", scanner.title()),
            Self::Unsupported(name) => name.to_owned(),
        }
    }

    fn of_xml(head: &str) -> Option<Self> {
        let tag = head.split('<').find(|tag| tag.starts_with(char::is_alphabetic))?;
        Some(match tag.split(|sign: char| sign.is_whitespace() || ">/".contains(sign)).next()? {
            "NessusClientData_v2" => Self::Xml(Scanner::Nessus),
            "ASSET_DATA_REPORT" | "SCAN" => Self::Xml(Scanner::Qualys),
            "report" | "get_reports_response" | "get_results_response" => {
                Self::Xml(Scanner::Greenbone)
            }
            "NessusClientData" => Self::Unsupported("a Nessus file of version 1"),
            "HOST_LIST_VM_DETECTION_OUTPUT" => {
                Self::Unsupported("a Qualys detection list without CVEs")
            }
            "WAS_SCAN_REPORT" | "WAS_WEBAPP_REPORT" => {
                Self::Unsupported("a Qualys report on web applications")
            }
            "NexposeReport" | "NeXposeSimpleXML" => Self::Unsupported("a Rapid7 Nexpose report"),
            "nmaprun" => Self::Unsupported("an Nmap scan"),
            "OWASPZAPReport" => Self::Unsupported("a ZAP report"),
            _ => return None,
        })
    }

    fn of_header(line: &str) -> Option<Self> {
        let headings: Vec<_> = line.split([',', ';', '\t', '|']).map(plain).collect();
        let has = |names: &[&str]| headings.iter().any(|one| names.contains(&one.as_str()));
        let other = match () {
            () if has(&["assetipaddress"]) && has(&["vulnerabilityid", "vulnerabilitytitle"]) => {
                Some("a Rapid7 InsightVM report")
            }
            () => (has(&["cveid"]) && has(&["softwarename"]) && has(&["devicename"]))
                .then_some("a Microsoft Defender list of vulnerabilities"),
        };
        Scanner::of_headings(has).map(Self::Table).or(other.map(Self::Unsupported))
    }
}
