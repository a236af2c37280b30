//! Looks up when an operating system lost security support, in `knowledge/end-of-life.txt`.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

use wardmesh_common::time::Timestamp;
use wardmesh_inventory::local_time::iso_date;

const SOURCE: &str = include_str!("../../../knowledge/end-of-life.txt");

static TABLE: LazyLock<BTreeMap<Vec<String>, EndOfLife>> =
    LazyLock::new(|| SOURCE.lines().filter_map(entry).collect());

/// The end of a system's support.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct EndOfLife {
    pub(super) at: Timestamp,
    /// The name covers several releases, and this is the date of the last.
    is_upper_bound: bool,
}

impl EndOfLife {
    pub(super) const fn on(at: Timestamp) -> Self {
        Self { at, is_upper_bound: false }
    }
}

impl fmt::Display for EndOfLife {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", if self.is_upper_bound { "by" } else { "on" }, iso_date(self.at))
    }
}

fn entry(line: &'static str) -> Option<(Vec<String>, EndOfLife)> {
    let (name, value) = line.split_once(" = ")?;
    let date = value.trim_start_matches("by ");
    let at = format!("{date}T23:59:59Z").parse().ok()?;
    Some((words(name), EndOfLife { at, is_upper_bound: date != value }))
}

/// The end of support, past or future, of the last alternative in a name such as `Windows 7 or Server 2008 R2`.
pub(super) fn of(os: &str) -> Option<EndOfLife> {
    let words = words(os);
    let alternatives = words.split(|word| word == "or").enumerate();
    let ends = alternatives.map(|(place, name)| match lookup(name) {
        None if place > 0 => lookup(&[words.get(..1)?, name].concat()),
        found => found,
    });
    let ends: Vec<_> = ends.collect::<Option<_>>()?;
    let mut last = *ends.iter().max()?;
    last.is_upper_bound |= ends.iter().any(|end| end.at < last.at);
    Some(last)
}

/// The number of dates that have passed. Results change only when it does.
pub fn count_passed(now: Timestamp) -> usize {
    TABLE.values().filter(|end| end.at < now).count()
}

fn lookup(name: &[String]) -> Option<EndOfLife> {
    (1..=name.len()).rev().find_map(|length| TABLE.get(&name[..length])).copied()
}

/// The significant words of a name, in lower case and without abbreviations.
fn words(name: &str) -> Vec<String> {
    let name = name.to_ascii_lowercase();
    let runs = name.as_bytes().chunk_by(|a, b| {
        a.is_ascii_digit() && b.is_ascii_digit()
            || a.is_ascii_alphabetic() && b.is_ascii_alphabetic()
    });
    let runs: Vec<_> = runs.filter_map(|run| str::from_utf8(run).ok()).collect();
    let has_year = runs.iter().any(|run| ["2015", "2016", "2019", "2021"].contains(run));
    let mut words: Vec<&str> = Vec::new();
    for run in runs.into_iter().filter(|run| run.starts_with(char::is_alphanumeric)) {
        match (run, words.as_slice()) {
            (
                "microsoft" | "ms" | "r" | "tm" | "gnu" | "kernel" | "release" | "version" | "v",
                _,
            )
            | ("enterprise" | "ent" | "professional" | "pro" | "home", _)
            | ("linux", [_, ..])
            | ("server", ["ubuntu" | "red", ..]) => {}
            ("ltsb" | "ltsc", _) if has_year => {}
            // The servicing channel decides, wherever the name has it.
            ("ltsb" | "ltsc", ["windows", "10", next, ..]) if *next != "iot" => {
                words.insert(2, run)
            }
            ("2003" | "2008" | "2012" | "2016" | "2019" | "2022", ["windows"]) => {
                words.extend(["server", run])
            }
            ("server", []) => words.extend(["windows", run]),
            ("win", _) => words.push("windows"),
            ("winxp", _) => words.extend(["windows", "xp"]),
            ("wince", _) => words.extend(["windows", "ce"]),
            ("xp", []) => words.extend(["windows", run]),
            ("xpe", _) => words.extend(["windows", "xp", "embedded"]),
            ("posready", [] | ["windows"]) => words = vec!["windows", "embedded", run],
            ("wec", _) => words.extend(["windows", "embedded", "compact"]),
            ("net", ["windows", "ce"]) => {}
            ("sles" | "sled", _) => words.push("suse"),
            ("server" | "desktop", ["suse" | "oracle", ..])
            | ("workstation" | "client" | "desktop" | "as" | "es" | "ws", ["red", ..])
            | ("neutrino" | "rtos" | "sdp", ["qnx"])
            | ("software", ["cisco", ..])
            | (
                "vsphere" | "blackberry" | "apple" | "google" | "fortinet" | "ibm" | "sun",
                [] | ["vmware"],
            ) => {}
            ("vxworks" | "solaris", _) => words = vec![run],
            ("esxi" | "esx", _) => words = vec!["vmware", "esxi"],
            ("osx", _) | ("os", ["mac"]) | ("x", ["os" | "macos"]) => words = vec!["macos"],
            ("xe", ["ios"]) => words = vec!["cisco", "ios", run],
            ("raspbian", _) => words.push("debian"),
            ("wes", _) => words.extend(["windows", "embedded", "standard"]),
            ("rhel" | "redhat", _) => words.extend(["red", "hat"]),
            _ => words.push(run),
        }
    }
    let unpadded = |word: &str| {
        Some(word.trim_start_matches('0')).filter(|rest| !rest.is_empty()).unwrap_or("0").to_owned()
    };
    words.into_iter().map(unpadded).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passed(os: &str, now: Timestamp) -> Option<EndOfLife> {
        of(os).filter(|end| end.at < now)
    }

    #[test]
    fn every_line_is_a_distinct_entry() {
        let lines = SOURCE.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        assert_eq!(TABLE.len(), lines.count());
    }

    #[test]
    fn embedded_and_server_systems_are_found_under_their_usual_names() {
        let now = "2026-12-01T00:00:00Z".parse().unwrap();
        let names = "VxWorks 5.5|Wind River VxWorks 6.6|SUSE Linux Enterprise 11|SLES 12 SP3|QNX Neutrino 6.3.2|POSReady 2009|\
            ESXi 6.5|Mac OS X 10.15|IOS XE 16.09.04|Cisco IOS 12.2(55)SE5|RHEL Workstation 6.8|WEC7";
        assert_eq!(
            names.split('|').filter(|os| passed(os, now).is_none()).collect::<Vec<_>>(),
            [""; 0]
        );
    }

    #[test]
    fn a_system_is_flagged_only_if_every_release_that_it_may_be_has_ended() {
        let now = "2026-01-01T00:00:00Z".parse().unwrap();
        for (os, expected) in [
            ("Microsoft® Windows(R) XP Professional SP3", "on 2014-04-08"),
            ("WIN7", "on 2020-01-14"),
            ("Windows 8.1", "on 2023-01-10"),
            ("Windows 2008 R2", "on 2020-01-14"),
            ("Server 2008 R2", "on 2020-01-14"),
            ("Windows 7 or Server 2008 R2", "on 2020-01-14"),
            ("Windows 8 or Server 2012", "by 2023-10-10"),
            ("Windows 10 Pro 22H2", "on 2025-10-14"),
            ("Windows 10 Enterprise LTSB 2015", "on 2025-10-14"),
            ("WinCE 6.0", "by 2023-10-10"),
            ("Ubuntu Linux 18.04.6 LTS", "on 2023-05-31"),
            ("Red Hat Enterprise Linux Server release 6.10", "on 2020-11-30"),
            ("Linux 2.6.32", "by 2023-01-07"),
            ("XP Embedded", "by 2019-04-09"),
            ("Windows 10 or Server 2019", ""),
            ("VxWorks 6.9.4", ""),
            ("Windows 10, Server 2016 or later", ""),
            ("Windows 10 IoT Enterprise LTSC 2021", ""),
            ("Windows 10 Enterprise 2019 LTSC", ""),
            ("Windows 10 x64 1809 LTSC", ""),
            ("Windows 11", ""),
            ("Windows", ""),
            ("Android 21", ""),
            ("or", ""),
            ("", ""),
        ] {
            assert_eq!(
                passed(os, now).map(|end| end.to_string()).unwrap_or_default(),
                expected,
                "{os}"
            );
        }
    }
}
