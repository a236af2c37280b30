//! Matches software against CSAF advisories and VEX statements, and finds the SBOMs and recalls of its models.

use std::collections::BTreeSet;
use std::sync::Arc;

use wardmesh_inventory::version::Version;
use wardmesh_inventory::windows::Windows;

use super::reach::Access;
use super::software::{Kind, Software};
use super::vendors::{Position, Role};
use super::verdict::{Pairing, Verdict, precedes};
use super::{Catalogue, Installed, Standing, components};
use crate::advisories::company::Company;
use crate::advisories::entry::Entry;
use crate::advisories::identifier::split_product;
use crate::advisories::likeness::Likeness;
use crate::advisories::range::Membership;

/// An exposure before dispositions.
#[derive(Clone, Debug)]
pub struct Match {
    /// The advisory's position in the catalogue.
    pub(crate) advisory: usize,
    /// The position in the advisory of the entry that decided the status.
    pub product: usize,
    pub installed: Installed,
    /// The version that decided the status.
    pub version: Option<String>,
    pub(crate) standing: Standing,
    pub reason: String,
    /// The CVEs of the matching entries, sorted.
    pub cves: Vec<String>,
    pub exploited: Vec<String>,
    /// The highest EPSS probability, in parts per million.
    pub likelihood: Option<u32>,
    /// The highest CVSS base score, in tenths.
    pub cvss: Option<u8>,
    pub(crate) access: Access,
    pub remedy: Option<String>,
    pub fixed_version: Option<String>,
    /// Each matching range of an advisory ends before a known version.
    pub(super) is_bounded: bool,
}

/// An SBOM that describes, or may describe, one of a device's models.
pub(super) struct Described {
    pub(super) sbom: usize,
    pub(super) model: Arc<Software>,
    /// The device is known to have the SBOM's firmware.
    pub(super) is_certain: bool,
}

#[derive(Default)]
pub(super) struct Stated {
    /// One for each advisory, in catalogue order.
    pub(super) matches: Vec<(Arc<Software>, Match)>,
    pub(super) sboms: Vec<Described>,
    pub(super) recalls: BTreeSet<usize>,
    /// The software that an advisory names, or whose maker has advisories.
    pub(super) covered: Vec<Arc<Software>>,
}

impl Stated {
    pub(super) fn of(catalogue: &Catalogue, all: &[Arc<Software>]) -> Self {
        let (mut stated, mut verdicts, mut hosted) = (Self::default(), Vec::new(), BTreeSet::new());
        let systems: Vec<_> = all.iter().filter(|one| one.kind == Kind::OperatingSystem).collect();
        for software in all.iter().filter(|one| !one.is_guess()) {
            if !matches!(software.kind, Kind::Firmware | Kind::Toolkit) {
                let found = components::of_known(catalogue, software);
                stated.covered.extend((!found.is_empty()).then(|| Arc::clone(software)));
                // A banner cannot clear a device.
                verdicts.extend(
                    found.into_iter().filter(|one| one.standing.is_open() || !software.is_banner),
                );
                continue;
            }
            let company = Company(software.installed.makers.clone());
            let mut entries = linked_entries(catalogue, software);
            let linked = entries.len();
            for vendor in catalogue.vendors_of(company) {
                stated.covered.extend(vendor.has_advisories().then(|| Arc::clone(software)));
                let mentions = vendor.mentions(catalogue, &software.installed.name);
                for mention @ (position, _, role) in &mentions.entries {
                    // A confirmed link settles the doubt about a series or a kind.
                    let is_settled =
                        matches!(role, Role::Product(Likeness::Series | Likeness::Kind))
                            && entries[..linked].iter().any(|(own, ..)| own == position);
                    entries.extend((!is_settled).then(|| mention.clone()));
                }
                for at in &mentions.sboms {
                    let firmware = software.has_version(&catalogue.sboms[*at].sbom.model.firmware);
                    if firmware != Membership::Outside
                        && stated.sboms.iter().all(|one| one.sbom != *at)
                    {
                        let described = Described {
                            sbom: *at,
                            model: Arc::clone(software),
                            is_certain: firmware == Membership::Inside,
                        };
                        verdicts.extend(components::evaluate(catalogue, &described));
                        stated.sboms.push(described);
                    }
                }
                stated.recalls.extend(mentions.recalls.iter().copied());
            }
            for (position, entry, role) in entries {
                let pairing =
                    Pairing { advised: &catalogue.advisories[position.0], position, software };
                let verdict = pairing.evaluate(&entry, role);
                let verdict =
                    verdict.and_then(|one| on_system(one, entry.system.as_deref(), &systems));
                hosted.extend(
                    (verdict.is_some() && role == Role::Host(Likeness::Same)).then_some(position),
                );
                verdicts.extend(verdict);
            }
        }
        // A component that is known replaces the advice to check it.
        let known: BTreeSet<_> =
            verdicts.iter().filter(|one| !one.is_host).map(|one| one.position).collect();
        verdicts.retain(|one| !(one.is_host && known.contains(&one.position)));
        for verdict in &mut verdicts {
            let host = &catalogue.advisories[verdict.position.0].product(verdict.position.1).1.host;
            if let Some(host) = host.as_ref().filter(|_| !hosted.contains(&verdict.position)) {
                verdict.doubt(
                    Standing::Likely,
                    &format!("the advisory covers it only with {}", host.name),
                );
            }
            if let Some((limit, why)) = verdict.software.doubt.clone() {
                verdict.doubt(limit, &why);
            }
            if let Some(why) = verdict.software.unconfirmed(verdict.version.as_deref()) {
                verdict.doubt(Standing::Likely, why);
            }
        }
        verdicts.sort_by_key(|one| (one.position.0, one.standing, one.position.1));
        let by_advisory = verdicts.chunk_by(|a, b| a.position.0 == b.position.0);
        stated.matches = by_advisory
            .map(|all| (Arc::clone(&all[0].software), Match::new(catalogue, all)))
            .collect();
        stated
    }
}

/// The entries that name a model's linked products.
fn linked_entries(catalogue: &Catalogue, software: &Software) -> Vec<(Position, Arc<Entry>, Role)> {
    let each = software.linked.iter().flat_map(|product| {
        let (vendor, name) = split_product(product);
        let company = Company::read(&catalogue.knowledge, vendor);
        let vendors = catalogue.vendors_of(company);
        vendors.flat_map(move |vendor| vendor.linked(catalogue, software, name))
    });
    each.collect()
}

/// Applies an entry's condition on the Windows release. `None` if the device is known to run something else.
fn on_system(
    mut verdict: Verdict,
    required: Option<&str>,
    systems: &[&Arc<Software>],
) -> Option<Verdict> {
    let Some((name, required)) = required.zip(required.and_then(Windows::read)) else {
        return Some(verdict);
    };
    let mut known = systems.iter().filter(|one| !one.is_unversioned()).peekable();
    if known.peek().is_none() {
        verdict.doubt(Standing::Unknown, &format!("check this condition: {name}"));
        return Some(verdict);
    }
    known.any(|one| one.windows.is_some_and(|own| own.with(required).is_some())).then_some(verdict)
}

impl Match {
    /// Combines an advisory's verdicts, of which the first is the worst.
    fn new(catalogue: &Catalogue, verdicts: &[Verdict]) -> Self {
        let worst = &verdicts[0];
        let (advised, own) = (&catalogue.advisories[worst.position.0], &worst.software);
        let counted =
            || verdicts.iter().filter(|one| one.standing.is_open() == worst.standing.is_open());
        let cves = counted().flat_map(|one| &one.vulnerabilities).filter_map(|at| advised.cve(*at));
        let cves: BTreeSet<&String> = cves.collect();
        let scores = counted().flat_map(|one| {
            let all = (0..).zip(&advised.details.scores).filter(|(_, score)| {
                one.vulnerabilities.binary_search(&score.vulnerability).is_ok()
            });
            // Some publishers score only the first of their products.
            let own = &advised.product(one.position.1).1.scores;
            all.filter(move |(at, _)| own.is_empty() || own.contains(at)).map(|(_, score)| score)
        });
        // The way to the exploited flaws counts, if there are any.
        let ways = scores.clone().map(|score| {
            let is_exploited =
                advised.cve(score.vulnerability).is_some_and(|cve| advised.exploited.contains(cve));
            (!is_exploited, advised.access(score).through(own.service))
        });
        let access = ways.min_by_key(|(is_unused, access)| (*is_unused, access.difficulty()));
        // An update has to leave every matching range.
        let alike = verdicts
            .iter()
            .filter(|one| one.standing == worst.standing && one.software == worst.software);
        let is_bounded = alike.clone().all(|one| one.is_bounded || one.fixed_version.is_some());
        let fixes: Option<Vec<_>> =
            alike.map(|one| Version::read(one.fixed_version.as_ref()?)).collect();
        let fix = fixes.into_iter().flatten().reduce(|a, b| if precedes(&a, &b) { b } else { a });
        let remedy = advised.remedy(worst.position.1).filter(|_| worst.standing.is_open());
        Self {
            advisory: worst.position.0,
            product: worst.position.1,
            installed: own.installed.clone(),
            version: worst.version.clone(),
            standing: worst.standing,
            reason: own.with_conflict(worst.reason.clone()),
            exploited: advised.exploited.iter().filter(|cve| cves.contains(cve)).cloned().collect(),
            likelihood: cves.iter().filter_map(|cve| advised.likelihood_of(cve)).max(),
            cves: cves.into_iter().cloned().collect(),
            cvss: scores.map(|score| score.base).max(),
            access: access
                .map_or_else(|| Access::default().through(own.service), |(_, access)| access),
            remedy,
            fixed_version: fix.map(|version| version.written),
            is_bounded,
        }
    }
}
