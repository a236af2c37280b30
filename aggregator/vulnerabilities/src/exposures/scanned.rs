//! The exposures that follow from scanners' results.
//!
//! A result adds a flaw to one device. Only a confirmed `fixed` takes one away, and only one that a banner suggested.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{Kind as _, ScanCheck, ScanHost, ScanResult, decode};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::vulnerabilities::advisories::{Notice, Published};
use wardmesh_domain::state::vulnerabilities::publications::{Details, Remediation, Score};
use wardmesh_files::day_of;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_inventory::scanner_exports::Scanner;

use super::advised::SCANNED;
use super::reach::Access;
use super::{Advised, Catalogue, Hit, Installed, Kind, Match, Part, Software, Standing};

/// A device, and the site at which it was scanned.
pub(super) type Target = (DeviceId, SiteId);

/// The position of a check, and its result without the time of day. Devices share the exposures of equal ones.
pub(super) type Finding = (u32, ScanResult);

/// The scanned devices of a tenant, by the devices that they are merged into.
#[derive(Debug, Default)]
pub struct ScannedDevices(BTreeMap<DeviceId, BTreeSet<Target>>);

impl ScannedDevices {
    pub(crate) fn of(state: &State, tenant: &TenantId) -> Self {
        let keys =
            state.documents(tenant, ScanHost::NAME).filter_map(|row| ScanHost::parse_key(&row.key));
        let mut all = BTreeMap::<_, BTreeSet<_>>::new();
        for (_, site, device) in keys {
            all.entry(state.whole_of(device)).or_default().insert((device, site));
        }
        Self(all)
    }

    pub(crate) fn targets(&self, device: DeviceId) -> impl Iterator<Item = &Target> {
        self.0.get(&device).into_iter().flatten()
    }

    /// The devices whose targets differ in another.
    pub fn differences<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = DeviceId> {
        self.0.keys().chain(other.0.keys()).filter(|id| self.0.get(id) != other.0.get(id)).copied()
    }
}

#[derive(Debug)]
struct Check {
    scanner: Scanner,
    id: String,
    stated: ScanCheck,
    /// The sites with a result of it.
    sites: BTreeSet<SiteId>,
}

impl Check {
    /// Its CVEs, or else its own ID, such as `NESSUS-18405`.
    fn flaws(&self) -> Vec<String> {
        match self.stated.cves.is_empty() {
            true => vec![format!("{}-{}", self.scanner.as_str().to_uppercase(), self.id)],
            false => self.stated.cves.clone(),
        }
    }

    /// For a flaw that no imported source describes. It takes this check's texts only if all of its `sites` have the check.
    fn advisory(&self, id: String, sites: BTreeSet<SiteId>) -> Advised {
        let is_everywhere = self.sites == sites;
        let ScanCheck { title, cves, cvss, remedy, .. } = &self.stated;
        let cve = (!cves.is_empty()).then(|| id.clone());
        let remedy = Some(remedy.clone()).filter(|text| is_everywhere && !text.is_empty());
        let title = if is_everywhere { title.clone() } else { id.clone() };
        let details = Details {
            publisher: self.scanner.title().to_owned(),
            vulnerabilities: vec![cve.clone().unwrap_or_default()],
            scores: Vec::from_iter(cvss.clone().map(|(base, vector)| Score {
                vulnerability: 0,
                base,
                vector,
            })),
            remediations: Vec::from_iter(remedy.map(|details| Remediation {
                category: "mitigation".to_owned(),
                details,
                url: None,
            })),
            ..Details::default()
        };
        let notice = Notice { id, title, cves: Vec::from_iter(cve), products: Vec::new() };
        let mut advised = Advised::new(notice, Some(details), (Timestamp::EPOCH, None));
        advised.scanned_at = Some(sites.into_iter().collect());
        advised
    }

    fn verdict(&self, result: ScanResult) -> (Standing, String) {
        let (standing, verb) = match (result.is_fixed, result.is_confirmed) {
            (true, _) => (Standing::Fixed, "found it fixed"),
            (false, true) => (Standing::Affected, "confirmed it"),
            (false, false) => (Standing::Likely, "reported it, without a local check,"),
        };
        (
            standing,
            format!(
                "{} {verb} on {} (check {})",
                self.scanner.title(),
                iso_date(result.at),
                self.id
            ),
        )
    }
}

/// A tenant's stored results.
#[derive(Debug, Default)]
pub(super) struct Scans {
    checks: Vec<Check>,
    findings: BTreeMap<Target, Vec<Finding>>,
}

impl Scans {
    pub(super) fn of(published: &Published, tenant: &TenantId) -> Self {
        let (mut scans, mut positions) = (Self::default(), BTreeMap::new());
        for typed in published.documents(tenant, ScanCheck::NAME).flat_map(decode::<ScanCheck>) {
            let Some((scanner, id)) = typed.row.key.split_once('/') else { continue };
            positions.insert((scanner, id), scans.checks.len() as u32);
            scans.checks.extend(Scanner::named(scanner).map(|scanner| Check {
                scanner,
                id: id.to_owned(),
                stated: typed.value,
                sites: BTreeSet::new(),
            }));
        }
        for typed in published.documents(tenant, ScanHost::NAME).flat_map(decode::<ScanHost>) {
            let Some((scanner, site, device)) = ScanHost::parse_key(&typed.row.key) else {
                continue;
            };
            let results = typed.value.results.into_iter().filter_map(|(id, mut result)| {
                result.at = day_of(result.at);
                Some((
                    *positions
                        .get(&(scanner, id.as_str()))
                        .filter(|_| Scanner::named(scanner).is_some())?,
                    result,
                ))
            });
            let results: Vec<Finding> = results.collect();
            for (check, _) in &results {
                let sites = &mut scans.checks[*check as usize].sites;
                if !sites.contains(&site) {
                    sites.insert(site.clone());
                }
            }
            scans.findings.entry((device, site)).or_default().extend(results);
        }
        scans
    }

    pub(super) fn is_empty(&self) -> bool {
        self.findings.is_empty()
    }

    pub(super) fn findings(&self, targets: &[Target]) -> Vec<Finding> {
        targets.iter().filter_map(|target| self.findings.get(target)).flatten().copied().collect()
    }

    /// Whether a scanner confirmed a flaw on a day after a time.
    pub(super) fn has_confirmed_since(
        &self,
        targets: &[Target],
        flaw: &str,
        at: Timestamp,
    ) -> bool {
        let findings = targets.iter().filter_map(|target| self.findings.get(target)).flatten();
        let mut later =
            findings.filter(|(_, one)| one.is_confirmed && !one.is_fixed && one.at > at);
        later.any(|(check, _)| self.checks[*check as usize].flaws().iter().any(|id| id == flaw))
    }

    /// Adds an advisory for each flaw that has none. Keeps the order by ID.
    pub(super) fn add_advisories(&self, advisories: &mut Vec<Advised>) {
        let mut missing = BTreeMap::<_, Vec<&Check>>::new();
        for check in &self.checks {
            let is_new =
                |id: &String| advisories.binary_search_by(|one| one.notice.id.cmp(id)).is_err();
            check
                .flaws()
                .into_iter()
                .filter(is_new)
                .for_each(|id| missing.entry(id).or_default().push(check));
        }
        if !missing.is_empty() {
            advisories.extend(missing.into_iter().filter_map(|(id, checks)| {
                let sites = checks.iter().flat_map(|check| &check.sites).cloned().collect();
                Some(checks.iter().min_by_key(|check| check.sites != sites)?.advisory(id, sites))
            }));
            advisories.sort_by(|a, b| a.notice.id.cmp(&b.notice.id));
        }
    }

    /// The exposures of one result. The check's title stands for the software.
    pub(super) fn part(&self, catalogue: &Catalogue, (check, result): Finding) -> Part {
        let check = &self.checks[check as usize];
        let (ScanCheck { title, cvss, remedy, .. }, (standing, reason)) =
            (&check.stated, check.verdict(result));
        let (makers, versions, former) = Default::default();
        let installed = Installed {
            makers,
            name: title.clone(),
            versions,
            former,
            source: Source::named("scan"),
        };
        let flaws = check.flaws();
        let hits = flaws.iter().filter_map(|id| catalogue.find(id)).map(|(at, advised)| {
            // A check has the score of its worst CVE, so a CVE's own comes first.
            let own = advised.details.scores.iter().max_by_key(|score| score.base);
            let access = || Access::new(cvss.as_ref().map_or("", |(_, vector)| vector), title);
            Hit::stated(Match {
                advisory: at as usize,
                product: SCANNED,
                installed: installed.clone(),
                version: None,
                standing,
                reason: reason.clone(),
                cves: advised.notice.cves.clone(),
                exploited: advised.exploited.clone(),
                likelihood: advised.likelihood,
                cvss: own.map(|score| score.base).or(cvss.as_ref().map(|(base, _)| *base)),
                access: own.map_or_else(access, |score| advised.access(score)),
                remedy: Some(remedy.clone()).filter(|text| !text.is_empty() && standing.is_open()),
                fixed_version: None,
                is_bounded: false,
            })
        });
        let hits = hits.collect();
        Part::new(Arc::new(Software::new(Kind::Component, installed)), title.clone(), hits).folded()
    }
}

/// Removes the hits of banners that a confirmed `fixed` result outranks.
pub(super) fn overrule(fixed: &Part, parts: &mut [Arc<Part>]) {
    let is_overruled =
        |hit: &Hit| hit.standing > Standing::Affected && fixed.position(hit.advisory).is_some();
    for part in parts
        .iter_mut()
        .filter(|part| part.software.is_banner && part.hits.iter().any(is_overruled))
    {
        let part = Arc::make_mut(part);
        part.hits.retain(|hit| !is_overruled(hit));
        part.sort();
    }
}
