//! Everything that matches one set of software. Devices with the same software share it.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use wardmesh_domain::state::vulnerabilities::sboms::Model;

use super::advice::{self, Update};
use super::advised::SCANNED;
use super::coverage::{Check, Knows};
use super::flaws::{self, Link};
use super::memo::Memo;
use super::part::{Hit, Part};
use super::products::doubts::Doubt;
use super::products::offers::Offer;
use super::recorded::similar;
use super::scanned::{self, Finding};
use super::software::{Kind, Software};
use super::stated::{Described, Match, Stated};
use super::{Catalogue, Standing, vex};
use crate::advisories::company::Company;
use crate::advisories::name::Lexicon;
use crate::advisories::range::Membership;

#[derive(Debug, Default)]
pub(super) struct Assessment {
    /// The device's own software, and then the components of its SBOMs.
    pub(super) software: Vec<(Arc<Software>, Check)>,
    /// Those with a hit or an undecided advisory.
    pub(super) parts: Vec<Arc<Part>>,
    /// The sorted pairs of advisory and part whose hit gives way to that of another part.
    shadowed: Vec<(u32, usize)>,
    pub(super) links: Vec<Link>,
    /// The sorted CVE records whose flaws an advisory of the device has too.
    repeated: Vec<u32>,
    /// The distinct checks of all software.
    pub(super) checks: Vec<Check>,
    /// For each model, by its position among the software.
    pub(super) doubts: Vec<(usize, Doubt)>,
    pub(super) knows: Knows,
    /// An SBOM has a component that neither the catalogue nor a source knows.
    pub(super) has_unknown_component: bool,
    pub(super) sboms: BTreeSet<usize>,
    pub(super) recalls: BTreeSet<usize>,
    /// Whether the products are of a model, by the model's key.
    models: Memo<bool>,
    /// The advised update of each product, by its name.
    updates: Memo<Option<Arc<Update>>, String>,
    /// The candidates to ask about, by the model's position and the register's description.
    pub(super) asked: Memo<Arc<[Offer]>, (usize, String)>,
    class: OnceLock<Option<String>>,
    titles: OnceLock<String>,
}

impl Assessment {
    pub(super) fn new(catalogue: &Catalogue, own: &[Software], findings: &[Finding]) -> Self {
        let mut assessment = Self::matched(catalogue, own, findings);
        for (at, model) in own.iter().enumerate().filter(|(_, one)| one.kind == Kind::Firmware) {
            let check = assessment.software[at].1;
            let doubt = catalogue.doubt(&assessment, model, check.has_source());
            assessment.software[at].1 = check.with_identity(model, doubt.gap);
            for (system, check) in &mut assessment.software {
                if system.known.is_some() && system.known == model.appliance_of {
                    *check = check.with_doubt(|| doubt.is_about_system);
                }
            }
            assessment.doubts.push((at, doubt));
        }
        assessment.checks = assessment.software.iter().map(|(_, check)| *check).collect();
        assessment.checks.sort_unstable();
        assessment.checks.dedup();
        assessment
    }

    /// Its hits, without the doubts about its models.
    pub(super) fn matched(catalogue: &Catalogue, own: &[Software], findings: &[Finding]) -> Self {
        let mut recorded: Vec<_> = own.iter().map(|one| catalogue.part(one)).collect();
        let own: Vec<_> = recorded.iter().map(|part| Arc::clone(&part.software)).collect();
        let Stated { mut matches, sboms, recalls, covered } = Stated::of(catalogue, &own);
        sboms.iter().for_each(|described| recorded.extend(components(catalogue, described)));
        let named: BTreeSet<_> = matches.iter().map(|(one, _)| &one.installed.name).collect();
        let stated: Vec<_> = matches.iter().map(|(_, one)| one.advisory as u32).collect();
        let appliances = Vec::from_iter(own.iter().filter_map(|one| one.appliance_of));
        let software: Vec<_> = recorded
            .iter()
            .map(|own| {
                let system = own.software.appliance_of.and_then(|known| {
                    recorded.iter().find(|part| part.software.known == Some(known))
                });
                let part = system.unwrap_or(own);
                let is_named = named.contains(&part.software.installed.name);
                let is_covered = is_named || covered.contains(&part.software);
                let check = catalogue.check(part).with_csaf(&part.software, is_covered, is_named);
                let check = match system {
                    Some(_) => check.with_hardware(catalogue.check(own)),
                    // Its other names are candidates of its model.
                    None if own.software.known.is_some_and(|known| appliances.contains(&known)) => {
                        check
                    }
                    None => check.with_doubt(|| {
                        let is_guessed = !is_named
                            && own.software.kind != Kind::Firmware
                            && own.names.are_heuristic();
                        is_guessed || !similar::other_names(catalogue, own, &stated).is_empty()
                    }),
                };
                (Arc::clone(&own.software), check)
            })
            .collect();
        recorded.retain(|part| !part.hits.is_empty() || !part.undecided.is_empty());
        let links = flaws::reconcile(catalogue, &mut matches, &mut recorded);
        let mut parts = stated_parts(catalogue, matches, &recorded);
        parts.append(&mut recorded);
        for finding @ (_, result) in findings {
            let part = catalogue.scan_part(*finding);
            if result.is_fixed && result.is_confirmed {
                scanned::overrule(&part, &mut parts);
            }
            parts.push(part);
        }
        let mut repeated: Vec<_> = links.iter().flat_map(Link::records).collect();
        repeated.sort_unstable();
        Self {
            knows: Knows::of(software.iter().map(|(one, _)| &**one)),
            has_unknown_component: software.iter().any(|(one, check)| {
                one.is_from_sbom()
                    && one.known.is_none()
                    && one.windows.is_none()
                    && !check.has_source()
            }),
            software,
            shadowed: shadowed(&parts),
            parts,
            links,
            repeated,
            sboms: sboms.iter().map(|one| one.sbom).collect(),
            recalls,
            ..Self::default()
        }
    }

    /// Its software without the components of SBOMs.
    pub(super) fn own(&self) -> impl Iterator<Item = &Software> {
        self.software.iter().map(|(one, _)| &**one).take_while(|one| !one.is_from_sbom())
    }

    pub(super) fn update(&self, catalogue: &Catalogue, name: &str) -> Option<Arc<Update>> {
        self.updates.get(name, || advice::update(catalogue, self, name).map(Arc::new))
    }

    /// The device class that the product catalogue gives the first model.
    pub(super) fn class(&self, catalogue: &Catalogue) -> Option<&str> {
        let class = self.class.get_or_init(|| {
            let is_certain = |one: &&Software| one.doubt.is_none() || one.is_proposed;
            let first = self.own().next().filter(|one| one.kind == Kind::Firmware);
            catalogue.class_of_model(first.filter(is_certain)?)
        });
        class.as_deref()
    }

    /// The name and version of each software, one to a line.
    pub(super) fn titles(&self) -> &str {
        self.titles.get_or_init(|| {
            let titles = self.software.iter().map(|(one, _)| one.title().replace('\n', " "));
            Vec::from_iter(titles.collect::<BTreeSet<_>>()).join("\n")
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.has_hits() && self.recalls.is_empty() && self.sboms.is_empty()
    }

    pub(super) fn has_hits(&self) -> bool {
        self.parts.iter().any(|part| !part.hits.is_empty())
    }

    pub(super) fn open_hits(&self) -> impl Iterator<Item = (&Part, &Hit)> {
        let all =
            self.parts.iter().flat_map(|part| part.hits.iter().map(move |hit| (&**part, hit)));
        all.filter(|(_, hit)| hit.standing.is_open())
    }

    pub(super) fn doubt_about(&self, model: &Software) -> Option<(Check, &Doubt)> {
        let (at, doubt) = self.doubts.iter().find(|(at, _)| *self.software[*at].0 == *model)?;
        Some((self.software[*at].1, doubt))
    }

    pub(super) fn is_shadowed(&self, part: usize, hit: &Hit) -> bool {
        !self.shadowed.is_empty() && self.shadowed.binary_search(&(hit.advisory, part)).is_ok()
    }

    /// Whether the row of an advisory already stands for a hit's flaw.
    pub(super) fn is_repeat(&self, hit: &Hit) -> bool {
        hit.as_stated().is_none_or(|one| one.product != SCANNED)
            && self.repeated.binary_search(&hit.advisory).is_ok()
    }

    /// The positions of the part and of the hit for an advisory.
    pub(super) fn find(&self, advisory: u32) -> Option<(usize, usize)> {
        let mut all = self
            .parts
            .iter()
            .enumerate()
            .filter_map(|(at, part)| Some((at, part.position(advisory)?)));
        all.find(|(part, hit)| !self.is_shadowed(*part, &self.parts[*part].hits[*hit]))
    }

    /// Whether one of the products is a model, in any spelling. `key` identifies the model.
    pub(super) fn is_of(&self, catalogue: &Catalogue, key: &str, model: &Model) -> bool {
        self.models.get(key.as_bytes(), || {
            let vendor = Company::read(&catalogue.knowledge, &model.vendor);
            self.own().any(|own| {
                let lexicon = Lexicon::new(
                    &catalogue.knowledge,
                    Company(own.installed.makers.clone()),
                    &model.vendor,
                );
                let is_named = own.installed.name.eq_ignore_ascii_case(&model.name)
                    || lexicon.name(&model.name).is_model(&lexicon.name(&own.installed.name));
                (model.vendor.is_empty() || vendor.is(&lexicon.company))
                    && is_named
                    && own.has_version(&model.firmware) == Membership::Inside
            })
        })
    }
}

/// The CVE records that match the components of an SBOM, after its VEX statements.
fn components(catalogue: &Catalogue, described: &Described) -> Vec<Arc<Part>> {
    let sbom = &catalogue.sboms[described.sbom].sbom;
    let pairs = sbom.components.iter().zip(catalogue.components_of(described.sbom));
    let each = pairs.map(|(component, software)| {
        if !described.is_certain {
            let why = format!(
                "the SBOM is for firmware {}, which the device may have",
                sbom.model.firmware
            );
            return catalogue.part(&Software {
                doubt: Some((Standing::Likely, why)),
                ..Software::clone(software)
            });
        }
        let mut part = catalogue.part(software);
        for cve in sbom
            .statements
            .iter()
            .filter(|_| !part.hits.is_empty())
            .map(|one| &one.vulnerability)
            .collect::<BTreeSet<_>>()
        {
            let Some((at, advised)) = catalogue.find(cve) else { continue };
            let statement = || vex::clearing(sbom, (&described.model, component), cve);
            if let Some((position, statement)) =
                part.position(at).and_then(|position| Some((position, statement()?)))
            {
                let (standing, reason) = vex::cleared(statement);
                let matched = part.matched(advised, &part.hits[position]).into_owned();
                Arc::make_mut(&mut part).hits[position] =
                    Hit::stated(Match { standing, reason, remedy: None, ..matched });
            }
        }
        if let Some(changed) = Arc::get_mut(&mut part) {
            changed.sort();
        }
        part
    });
    each.collect()
}

/// Groups matches by software. A VEX statement is dropped if an advisory or record reports its CVE as surely.
fn stated_parts(
    catalogue: &Catalogue,
    matches: Vec<(Arc<Software>, Match)>,
    recorded: &[Arc<Part>],
) -> Vec<Arc<Part>> {
    let is_vex = |one: &Match| !catalogue.advisories[one.advisory].statements.is_empty();
    let is_repeated = |one: &Match, cve: &String| {
        let hits = catalogue.find(cve).into_iter().flat_map(|(at, _)| {
            recorded.iter().filter_map(move |part| Some(&part.hits[part.position(at)?]))
        });
        let others = matches
            .iter()
            .map(|(_, other)| other)
            .filter(|other| !is_vex(other) && other.cves.contains(cve));
        hits.map(|hit| hit.standing)
            .chain(others.map(|other| other.standing))
            .any(|standing| standing <= one.standing)
    };
    let mut groups: Vec<(&Arc<Software>, Vec<Hit>)> = Vec::new();
    for (software, matched) in matches
        .iter()
        .filter(|(_, one)| !(is_vex(one) && one.cves.iter().any(|cve| is_repeated(one, cve))))
    {
        let hit = Hit::stated(matched.clone());
        match groups.iter_mut().find(|(own, _)| *own == software) {
            Some((_, hits)) => hits.push(hit),
            None => groups.push((software, vec![hit])),
        }
    }
    let part = |(software, hits): (&Arc<Software>, _)| {
        Part::new(Arc::clone(software), catalogue.standard_name(software), hits)
    };
    groups.into_iter().map(part).map(Arc::new).collect()
}

/// A device has one exposure to an advisory: the worst among its parts.
fn shadowed(parts: &[Arc<Part>]) -> Vec<(u32, usize)> {
    let hits = parts.iter().enumerate().filter(|_| parts.len() > 1).flat_map(|(at, part)| {
        part.hits.iter().map(move |hit| (hit.advisory, hit.standing, hit.access.difficulty(), at))
    });
    let mut hits: Vec<_> = hits.collect();
    // Merges the parts' sorted runs.
    hits.sort();
    let later = hits.chunk_by(|a, b| a.0 == b.0).flat_map(|same| &same[1..]);
    let mut shadowed: Vec<_> = later.map(|(advisory, .., part)| (*advisory, *part)).collect();
    shadowed.sort_unstable();
    shadowed
}
