//! The advisories, SBOMs and recalls that match one set of products. Devices with the same products share it.

use std::collections::{BTreeSet, HashMap};
use std::sync::OnceLock;

use wardmesh_domain::state::sboms::Model;

use super::memo::Memo;
use super::vendors::Role;
use super::verdict::{Pairing, Verdict, precedes};
use super::{Catalogue, Installed, Standing, components};
use crate::advisories::company::Company;
use crate::advisories::likeness::Likeness;
use crate::advisories::name::Lexicon;
use crate::advisories::range::{Membership, Range};
use crate::advisories::version::Version;

/// An exposure before dispositions.
#[derive(Clone, Debug)]
pub struct Match {
    /// The advisory's position in the catalogue.
    pub(crate) advisory: usize,
    /// The position in the advisory of the entry that decided the status.
    pub product: usize,
    pub installed: Installed,
    /// The installed product's name, spelt alike for all units of a catalogued model.
    pub(crate) model: String,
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
    pub remedy: Option<String>,
    pub fixed_version: Option<String>,
}

#[derive(Debug)]
pub(super) struct Assessment {
    products: Vec<Installed>,
    /// One for each advisory, in catalogue order.
    pub(super) matches: Vec<Match>,
    pub(super) sboms: BTreeSet<usize>,
    pub(super) recalls: BTreeSet<usize>,
    /// Whether the products are of a model, by the model's key.
    models: Memo<bool>,
    class: OnceLock<Option<String>>,
}

impl Assessment {
    pub(super) fn new(catalogue: &Catalogue, products: Vec<Installed>) -> Self {
        let (mut verdicts, mut sboms, mut recalls, mut hosted) =
            (Vec::new(), BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for installed in &products {
            let company = Company(installed.makers.clone());
            for vendor in catalogue.vendors.iter().filter(|vendor| vendor.company.is(&company)) {
                let mentions = vendor.mentions(catalogue, &installed.name);
                for (position, entry, role) in &mentions.entries {
                    let pairing = Pairing {
                        advised: &catalogue.advisories[position.0],
                        position: *position,
                        installed,
                    };
                    let verdict = pairing.evaluate(entry, *role);
                    hosted.extend(
                        (verdict.is_some() && *role == Role::Host(Likeness::Same))
                            .then_some(*position),
                    );
                    verdicts.extend(verdict);
                }
                for at in &mentions.sboms {
                    let firmware =
                        has_firmware(installed, &catalogue.sboms[*at].sbom.model.firmware);
                    if firmware != Membership::Outside {
                        sboms.insert(*at);
                        verdicts.extend(components::evaluate(
                            catalogue,
                            *at,
                            installed,
                            firmware == Membership::Inside,
                        ));
                    }
                }
                recalls.extend(mentions.recalls.iter().copied());
            }
        }
        // A component that is known replaces the advice to check it.
        let known: BTreeSet<_> =
            verdicts.iter().filter(|one| !one.is_host).map(|one| one.position).collect();
        verdicts.retain(|one| !(one.is_host && known.contains(&one.position)));
        for verdict in verdicts.iter_mut().filter(|one| !hosted.contains(&one.position)) {
            if let Some(host) =
                &catalogue.advisories[verdict.position.0].product(verdict.position.1).1.host
            {
                verdict.doubt(
                    Standing::Likely,
                    &format!("the advisory covers it only with {}", host.name),
                );
            }
        }
        verdicts.sort_by_key(|one| (one.position.0, one.standing, one.position.1));
        let by_advisory = verdicts.chunk_by(|a, b| a.position.0 == b.position.0);
        let mut names = HashMap::new();
        let matches = by_advisory.map(|all| {
            let own = &all[0].installed;
            let name = names.entry((own.makers.clone(), own.name.clone()));
            Match::new(catalogue, all, name.or_insert_with(|| standard_name(catalogue, own)))
        });
        let matches = matches.collect();
        Self {
            products,
            matches: without_repeated_vex(catalogue, matches),
            sboms,
            recalls,
            models: Memo::default(),
            class: OnceLock::new(),
        }
    }

    /// The device class that the product catalogue gives the first product.
    pub(super) fn class(&self, catalogue: &Catalogue) -> Option<&str> {
        let class = self.class.get_or_init(|| {
            let own = self.products.first()?;
            Lexicon::new(&catalogue.knowledge, Company(own.makers.clone()), "").class(&own.name)
        });
        class.as_deref()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.matches.is_empty() && self.recalls.is_empty() && self.sboms.is_empty()
    }

    /// Whether one of the products is a model, in any spelling. `key` identifies the model.
    pub(super) fn is_of(&self, catalogue: &Catalogue, key: &str, model: &Model) -> bool {
        self.models.get(key.as_bytes(), || {
            let vendor = Company::read(&catalogue.knowledge, &model.vendor);
            self.products.iter().any(|own| {
                let lexicon =
                    Lexicon::new(&catalogue.knowledge, Company(own.makers.clone()), &model.vendor);
                (model.vendor.is_empty() || vendor.is(&lexicon.company))
                    && lexicon.name(&model.name).is_model(&lexicon.name(&own.name))
                    && has_firmware(own, &model.firmware) == Membership::Inside
            })
        })
    }
}

fn standard_name(catalogue: &Catalogue, own: &Installed) -> String {
    let lexicon = Lexicon::new(&catalogue.knowledge, Company(own.makers.clone()), "");
    lexicon.standard_name(&own.name).unwrap_or_else(|| own.name.clone())
}

/// Compares a product with a version or range that a user gave. An empty one covers every version.
pub(super) fn has_firmware(installed: &Installed, firmware: &str) -> Membership {
    let range = if firmware.is_empty() { Range::all() } else { Range::read(firmware).exact() };
    if range.is_all() || installed.versions.iter().any(|own| own.eq_ignore_ascii_case(firmware)) {
        return Membership::Inside;
    }
    let memberships = installed.versions.iter().map(|own| range.contains(own));
    memberships.min().unwrap_or(Membership::Undecided("its version is not known"))
}

/// Drops a VEX statement if an imported advisory already reports its CVE as surely.
fn without_repeated_vex(catalogue: &Catalogue, matches: Vec<Match>) -> Vec<Match> {
    let (mut matches, mut vex): (Vec<_>, Vec<_>) = matches
        .into_iter()
        .partition(|one| catalogue.advisories[one.advisory].statements.is_empty());
    vex.retain(|one| {
        !matches.iter().any(|other| {
            other.standing <= one.standing && one.cves.iter().any(|cve| other.cves.contains(cve))
        })
    });
    matches.append(&mut vex);
    matches.sort_by_key(|one| one.advisory);
    matches
}

impl Match {
    /// Combines an advisory's verdicts, of which the first is the worst.
    fn new(catalogue: &Catalogue, verdicts: &[Verdict], model: &str) -> Self {
        let worst = &verdicts[0];
        let (advised, own) = (&catalogue.advisories[worst.position.0], &worst.installed);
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
            all.filter(move |(at, _)| own.is_empty() || own.contains(at))
                .map(|(_, score)| score.base)
        });
        // An update has to leave every matching range.
        let alike = verdicts
            .iter()
            .filter(|one| one.standing == worst.standing && one.installed == worst.installed);
        let fixes: Option<Vec<_>> =
            alike.map(|one| Version::read(one.fixed_version.as_ref()?)).collect();
        let fix = fixes.into_iter().flatten().reduce(|a, b| if precedes(&a, &b) { b } else { a });
        let remedy = advised
            .remedy(advised.product(worst.position.1).1)
            .filter(|_| worst.standing.is_open());
        Self {
            advisory: worst.position.0,
            product: worst.position.1,
            installed: own.clone(),
            model: model.to_owned(),
            version: worst.version.clone(),
            standing: worst.standing,
            reason: worst.reason.clone(),
            exploited: advised.exploited.iter().filter(|cve| cves.contains(cve)).cloned().collect(),
            likelihood: cves.iter().filter_map(|cve| advised.likelihoods.get(*cve)).copied().max(),
            cves: cves.into_iter().cloned().collect(),
            cvss: scores.max(),
            remedy: remedy.map(|one| one.details.clone()),
            fixed_version: fix.map(|version| version.written),
        }
    }
}
