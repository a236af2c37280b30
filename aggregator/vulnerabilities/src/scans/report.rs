//! The results of one export, by host and check.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::advisory;
use wardmesh_domain::documents::{ScanCheck, ScanResult};
use wardmesh_files::{Notation, plain};
use wardmesh_inventory::scanner_exports::Scanner;

use crate::advisories::{Rating, tenths};
use crate::recalls::abridged;

/// Characters that are kept of a check's texts.
const TITLE_MAX: usize = 200;
const REMEDY_MAX: usize = 500;

/// An exposure's ID has the check's.
const CHECK_BYTES_MAX: usize = 64;

/// A kernel update fixes a few thousand.
const CVES_MAX: usize = 20_000;

/// The hosts, checks, results, CVEs and MAC addresses of one report, which bound its memory.
const KEPT_MAX: usize = 3_000_000;

/// A host takes as much memory as ten results.
const HOSTS_MAX: usize = 1 << 20;

/// Refused results that are named.
const REFUSALS_MAX: usize = 100;

/// Greenbone's quality of detection from which a package check or an active test was made.
const CONFIRMED_QOD_MIN: u8 = 95;

/// One result, in the file's words. A missing value is empty.
#[derive(Clone, Copy, Default)]
pub(super) struct Entry<'a> {
    /// An IP address or a host name.
    pub(super) host: &'a str,
    pub(super) name: &'a str,
    pub(super) mac: &'a str,
    pub(super) time: &'a str,
    pub(super) check: &'a str,
    pub(super) title: &'a str,
    /// Any text with the CVE IDs in it.
    pub(super) cves: &'a str,
    pub(super) severity: &'a str,
    /// Each score with its vector, the preferred version first.
    pub(super) scores: [(&'a str, &'a str); 2],
    pub(super) remedy: &'a str,
    pub(super) state: &'a str,
    /// Whether the scanner logged in to the host, if the file says.
    pub(super) has_logged_in: Option<bool>,
    /// With this result, the file has shown that no filter left out any of the host's.
    pub(super) is_whole: bool,
    /// The kind of check, or the quality of its detection.
    pub(super) kind: &'a str,
    /// The check's family, or the way in which the host is tracked.
    pub(super) method: &'a str,
    /// Only tested for the signs of a local check.
    pub(super) output: &'a str,
}

/// A host as a scanner saw it at one time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Host {
    pub(super) ip: Option<IpAddr>,
    pub(super) name: String,
    pub(super) macs: Vec<MacAddress>,
    pub(super) at: Timestamp,
}

impl Host {
    pub(super) fn label(&self) -> String {
        self.ip.map_or_else(|| self.name.clone(), |ip| ip.to_string())
    }
}

/// One scan of a host.
#[derive(Clone, Debug, Default)]
pub(super) struct Scan {
    /// By check. A host with only informational results has none.
    pub(super) results: BTreeMap<String, ScanResult>,
    /// The checks whose results the report calls false positives or gone.
    pub(super) withdrawn: BTreeSet<String>,
    pub(super) has_logged_in: Option<bool>,
    /// The export has all of the scan's results, so a missing one was not found.
    pub(super) is_whole: bool,
}

#[derive(Debug)]
pub struct Report {
    pub scanner: Scanner,
    pub(super) checks: BTreeMap<String, ScanCheck>,
    pub(super) hosts: BTreeMap<Host, Scan>,
    /// The checks that the scan ran, if the file lists them.
    pub(super) checks_run: Option<BTreeSet<String>>,
    /// Results that report no flaw.
    pub informational: usize,
    pub refused: usize,
    pub remarks: Vec<String>,
    pub(super) notation: Notation,
    /// The time that the file gives for the whole scan.
    pub(super) launched_at: Option<Timestamp>,
    undated: Timestamp,
    has_undated: bool,
    /// The amount that counts towards [`KEPT_MAX`].
    kept: usize,
}

/// `97` for `97.0` or `97,00`.
fn without_fraction(number: &str) -> &str {
    let whole = [".0", ",0", ".00", ",00"].iter().find_map(|end| number.strip_suffix(end));
    whole.filter(|whole| whole.matches('.').count() < 2).unwrap_or(number)
}

impl Entry<'_> {
    /// `None` for a result that reports no flaw.
    fn rating(&self, scanner: Scanner) -> Option<Option<Rating>> {
        // A spreadsheet may save the level 5 as `5.0`. Greenbone's numbers are scores.
        let level = self.severity.strip_suffix(".0").filter(|_| scanner != Scanner::Greenbone);
        let (word, is_qualys) = (plain(level.unwrap_or(self.severity)), scanner == Scanner::Qualys);
        Some(match (word.as_str(), is_qualys) {
            _ if self.check.is_empty() || matches!(&*plain(self.kind), "ig" | "info") => {
                return None;
            }
            ("0" | "none" | "info" | "informational" | "log" | "debug" | "falsepositive", _) => {
                return None;
            }
            // The verdicts of a compliance audit.
            ("passed" | "failed" | "warning" | "error", _) => return None,
            ("1", _) | ("2", true) => Some(Rating::Low),
            ("2", false) | ("3", true) => Some(Rating::Medium),
            ("3", false) | ("4", true) => Some(Rating::High),
            ("4" | "5", _) => Some(Rating::Critical),
            (word, _) => Rating::named(word),
        })
    }

    fn score(&self) -> Option<(u8, String)> {
        self.scores.iter().find_map(|(score, vector)| {
            // Qualys writes `8.1 (AV:N/…)`.
            let (number, rest) = score.split_once(' ').unwrap_or((score, vector));
            let vector = rest.trim_matches(['(', ')', ' ']).trim_start_matches("CVSS2#");
            // A spreadsheet of another locale drops the decimal point.
            let without_point = number.parse().ok().filter(|tenths| (11..=100).contains(tenths));
            let base = tenths(&number.replace(',', ".").into()).or(without_point)?;
            let vector =
                if vector.contains("AV:") { format!("{vector:.200}") } else { String::new() };
            (base > 0).then_some((base, vector))
        })
    }

    fn is_confirmed(&self) -> bool {
        let (kind, method) = (plain(self.kind), plain(self.method));
        let is_local = ["local", "registry", "package", "executableversion"].contains(&&*kind)
            || ["agent", "localsecuritychecks", "bulletins"]
                .iter()
                .any(|end| method.ends_with(end))
            || ["File checked:", "Vulnerable package:"]
                .iter()
                .any(|sign| self.output.contains(sign));
        let quality = without_fraction(self.kind).parse();
        let is_potential = matches!(&*kind, "practice" | "potential");
        is_local && !is_potential || quality.is_ok_and(|qod: u8| qod >= CONFIRMED_QOD_MIN)
    }

    /// The ID of its check, as it was before a spreadsheet formatted the number.
    fn check_id(&self, scanner: Scanner) -> String {
        let id = without_fraction(self.check);
        let groups = Vec::from_iter(id.split([',', '.', ' ', '\'', '\u{a0}', '\u{202f}']));
        let is_grouped = scanner != Scanner::Greenbone
            && groups.iter().all(|group| group.parse::<u16>().is_ok())
            && groups[1..].iter().all(|group| group.len() == 3);
        if is_grouped { groups.concat() } else { id.to_owned() }
    }

    fn is_withdrawn(&self) -> bool {
        plain(self.severity) == "falsepositive" || plain(self.state) == "gone"
    }

    fn cves(&self) -> impl Iterator<Item = String> {
        let words = [self.cves, self.check].into_iter();
        let words = words
            .flat_map(|text| text.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '-'));
        words.map(str::to_ascii_uppercase).filter(|word| advisory::cve(word).is_some())
    }
}

impl Report {
    pub(super) fn new(scanner: Scanner, undated: Timestamp) -> Self {
        Self {
            scanner,
            checks: BTreeMap::new(),
            hosts: BTreeMap::new(),
            informational: 0,
            refused: 0,
            remarks: Vec::new(),
            notation: Notation::default(),
            checks_run: None,
            launched_at: None,
            undated,
            has_undated: false,
            kept: 0,
        }
    }

    /// Adds a result, or refuses it with a remark. `place` names it. Fails if the report is too long.
    pub(super) fn take(
        &mut self,
        entry: &Entry<'_>,
        place: impl FnOnce() -> String,
    ) -> Result<(), String> {
        if let Err(cause) = self.add(entry) {
            self.refuse(&format!("{}: {cause}", place()));
        }
        let limit = match () {
            () if self.hosts.len() > HOSTS_MAX => format!("{HOSTS_MAX} hosts"),
            () if self.kept > KEPT_MAX => format!("{KEPT_MAX} hosts, results and CVEs"),
            () => return Ok(()),
        };
        Err(format!("the report exceeds the limit of {limit}: export it in parts"))
    }

    pub(super) fn refuse(&mut self, remark: &str) {
        self.refused += 1;
        self.remarks.extend((self.refused <= REFUSALS_MAX).then(|| format!("refused {remark}")));
    }

    fn host(&mut self, entry: &Entry<'_>) -> Result<Host, String> {
        let first = entry.host.split([',', ' ', '\n']).next().unwrap_or_default();
        let ip = first.parse().ok();
        let name = if ip.is_some() || first.is_empty() { entry.name } else { first };
        if ip.is_none() && !name.contains(char::is_alphabetic) {
            return Err(format!("'{:.40}' is not an IP address or a host name", entry.host));
        }
        let at = match entry.time.parse::<u32>() {
            _ if wardmesh_files::is_blank(entry.time) => {
                self.has_undated |= self.launched_at.is_none();
                self.launched_at.unwrap_or(self.undated)
            }
            Ok(seconds @ 1_000_000_000..) => Timestamp::from_parts(seconds.into(), 0),
            _ => self
                .notation
                .time(entry.time)
                .map_err(|why| format!("'{:.40}': {why}", entry.time))?,
        };
        let macs = entry
            .mac
            .split([',', '\n'])
            .filter_map(|one| wardmesh_files::mac(one.trim()))
            .collect();
        Ok(Host { ip, name: format!("{name:.253}").to_lowercase(), macs, at })
    }

    fn scan_of(&mut self, host: Host, entry: &Entry<'_>) -> &mut Scan {
        let scan = self.hosts.entry(host).or_insert_with_key(|host| {
            self.kept += 1 + host.macs.len();
            Scan::default()
        });
        scan.has_logged_in = scan.has_logged_in.or(entry.has_logged_in);
        scan.is_whole |= entry.is_whole;
        scan
    }

    fn add(&mut self, entry: &Entry<'_>) -> Result<(), String> {
        let id = &entry.check_id(self.scanner);
        let Some(rating) = entry.rating(self.scanner).filter(|_| !entry.is_withdrawn()) else {
            self.informational += 1;
            // A summary row may name a range of addresses.
            if let Ok(host) = self.host(entry)
                && !entry.check.is_empty()
            {
                let scan = self.scan_of(host, entry);
                let is_withdrawn = entry.is_withdrawn() && id.len() <= CHECK_BYTES_MAX;
                self.kept += usize::from(is_withdrawn && scan.withdrawn.insert(id.clone()));
            }
            return Ok(());
        };
        let is_sign = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
        if id.len() > CHECK_BYTES_MAX || !id.bytes().all(is_sign) {
            return Err(format!("'{id:.40}' is not the ID of a check"));
        }
        let host = self.host(entry)?;
        let check = self.checks.entry(id.to_owned()).or_insert_with(|| {
            self.kept += 1;
            ScanCheck {
                title: abridged(if entry.title.is_empty() { id } else { entry.title }, TITLE_MAX),
                remedy: abridged(entry.remedy, REMEDY_MAX),
                cvss: entry.score().or(rating.map(|one| (one.least_score(), String::new()))),
                ..ScanCheck::default()
            }
        });
        let known_cves = check.cves.len();
        add_cves(check, entry.cves())?;
        self.kept += check.cves.len() - known_cves;
        let result = ScanResult {
            at: host.at,
            is_confirmed: entry.is_confirmed(),
            is_fixed: plain(entry.state) == "fixed",
        };
        let results = &mut self.scan_of(host, entry).results;
        let is_new = !results.contains_key(id);
        keep_latest(results, id, result);
        self.kept += usize::from(is_new);
        Ok(())
    }

    /// Adds the remarks on the whole file.
    pub(super) fn finish(mut self) -> Self {
        let more = self.refused.saturating_sub(REFUSALS_MAX);
        self.remarks.extend((more > 0).then(|| format!("{more} more results were refused")));
        let is_filtered = |scan: &&Scan| scan.has_logged_in == Some(true) && !scan.is_whole;
        if let filtered @ 1.. = self.hosts.values().filter(is_filtered).count() {
            self.remarks.push(format!(
                "the export lacks some results of {}, so their earlier results stay open",
                counted(filtered as u64, "host")
            ));
        }
        self.remarks.extend(self.has_undated.then(|| {
            format!(
                "results without a time count as of {}; --at gives the scan's time",
                self.undated.to_rfc3339_millis()
            )
        }));
        self
    }
}

pub(super) fn add_cves(
    check: &mut ScanCheck,
    cves: impl Iterator<Item = String>,
) -> Result<(), String> {
    let new: BTreeSet<_> = cves.filter(|cve| check.cves.binary_search(cve).is_err()).collect();
    if check.cves.len() + new.len() > CVES_MAX {
        return Err(format!("its check exceeds the limit of {CVES_MAX} CVEs"));
    }
    if !new.is_empty() {
        check.cves.extend(new);
        check.cves.sort();
    }
    Ok(())
}

/// The later day's result counts. Within a day, one port that is still open outweighs another that is fixed.
pub(super) fn keep_latest(
    results: &mut BTreeMap<String, ScanResult>,
    check: &str,
    new: ScanResult,
) {
    let rank = |one: &ScanResult| (wardmesh_files::day_of(one.at), !one.is_fixed, one.is_confirmed);
    let known = results.entry(check.to_owned()).or_insert(new);
    if rank(&new) > rank(known) {
        *known = new;
    }
}
