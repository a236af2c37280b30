//! A tenant's advisories, CVE records, SBOMs and recalls, prepared for matching. Each distinct software is matched once.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{Kind as _, RequiredAction, RequiredActions, ScanCheck, decode};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_domain::state::vulnerabilities::imports::Imports;
use wardmesh_domain::state::vulnerabilities::recalls::StoredRecall;
use wardmesh_domain::state::vulnerabilities::records::{CveRecord, Origin, StoredRecord};
use wardmesh_domain::state::vulnerabilities::sboms::StoredSbom;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::cmms::units::{Firmware, ListedUnit, ListedVersions, ModelClasses};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::words::fold;

use super::assessment::Assessment;
use super::carry::Carried;
use super::components::ComponentIndex;
use super::coverage::{Check, Feeds, Gap, coverage_print};
use super::memo::Memo;
use super::products::Products;
use super::products::links::Links;
use super::recorded::index::{Index, watch_keys};
use super::recorded::{derived, filter};
use super::scanned::{Finding, Scans, Target};
use super::software::{self, Kind, Software, device};
use super::support::{self, Support};
use super::vendors::{self, Vendor};
use super::{Advised, Part, WatchList, vex};
use crate::advisories::company::Company;
use crate::advisories::name::Lexicon;
use crate::advisories::records::unreadable;

/// Everything that a tenant's devices are matched against.
#[derive(Debug)]
pub struct Catalogue {
    /// Sorted by ID, as are the SBOMs and recalls.
    pub(super) advisories: Arc<Vec<Advised>>,
    pub sboms: Vec<Arc<StoredSbom>>,
    pub recalls: Vec<Arc<StoredRecall>>,
    pub(super) knowledge: Knowledge,
    pub(super) vendors: Arc<Vec<Vendor>>,
    pub(super) components: Arc<OnceLock<ComponentIndex>>,
    pub(super) lexicon: Arc<Lexicon>,
    pub imports: Imports,
    index: Arc<OnceLock<Index>>,
    /// Every ID and CVE in lower case with its advisory's position, sorted.
    ids: Arc<OnceLock<SortedIds>>,
    /// The components of each SBOM.
    listed: Arc<[OnceLock<Vec<Arc<Software>>>]>,
    /// By a device's signature. It depends on the packs alone, so it outlasts a feed update.
    software: Arc<Memo<Arc<[Software]>>>,
    assessments: Memo<Arc<Assessment>, Vec<Software>>,
    parts: Arc<Memo<Arc<Part>, Software>>,
    checks: Memo<Check, Software>,
    pub(super) carried: Arc<Carried>,
    pub(super) support: Arc<Vec<Support>>,
    /// KEV's advice, by CVE.
    pub(super) required: Arc<BTreeMap<String, RequiredAction>>,
    pub(super) products: Arc<Products>,
    pub(super) links: Arc<Links>,
    pub(super) scans: Arc<Scans>,
    pub(super) firmware: Arc<Firmware>,
    scan_parts: Arc<Memo<Arc<Part>, Finding>>,
    /// By a device's software and its scanners' results.
    scanned: Memo<Arc<Assessment>, (Vec<Software>, Vec<Finding>)>,
}

type SortedIds = Vec<(Box<str>, u32)>;

impl Default for Catalogue {
    fn default() -> Self {
        Self::of(&State::default().published(), &TenantId::default_tenant())
    }
}

impl Catalogue {
    /// Prepares a tenant's documents with the built-in product catalogue.
    #[must_use]
    pub fn of(published: &Published, tenant: &TenantId) -> Self {
        Self::new(published, tenant, Knowledge::built_in())
    }

    fn new(published: &Published, tenant: &TenantId, knowledge: Knowledge) -> Self {
        let (sboms, recalls) = (published.sboms(tenant), published.recalls(tenant));
        let imported = published.advisories(tenant).map(|row| {
            let details = published.details(tenant, &row.notice.id).cloned();
            let mut advised =
                Advised::new(row.notice.clone(), details, (row.imported_at, row.used_at));
            advised.descriptions =
                published.descriptions(tenant, &row.notice.id).cloned().map(Box::new);
            let derived = derived::records(&advised).into_iter();
            advised.rows = derived
                .map(|one| Arc::new(StoredRecord::derived(tenant.clone(), row.imported_at, one)))
                .collect();
            advised
        });
        let mut advisories: Vec<_> = imported.chain(vex::advisories(&sboms)).collect();
        advisories.sort_by(|a, b| a.notice.id.cmp(&b.notice.id));
        add_records(&mut advisories, &published.records(tenant));
        let scans = Scans::of(published, tenant);
        scans.add_advisories(&mut advisories);
        let mut exploited: BTreeSet<_> = published.exploited(tenant).map(str::to_owned).collect();
        let has_kev = !exploited.is_empty();
        let reported =
            advisories.iter().flat_map(Advised::records).filter(|one| one.exploited_as().is_some());
        exploited.extend(reported.flat_map(|one| one.cves.clone()));
        for advised in &mut advisories {
            advised.rate((&exploited, has_kev), |cve| published.likelihood(tenant, cve));
        }
        let vendors = vendors::group(&knowledge, &advisories, &sboms, &recalls).into();
        let required =
            published.documents(tenant, RequiredActions::NAME).flat_map(decode::<RequiredActions>);
        let (components, index, ids, software, assessments, parts, checks) = Default::default();
        Self {
            listed: sboms.iter().map(|_| OnceLock::new()).collect(),
            lexicon: Lexicon::of(&knowledge, "").into(),
            imports: published.imports(tenant),
            products: Products::of(published, tenant).into(),
            links: Links::of(published, tenant, &knowledge).into(),
            advisories: advisories.into(),
            sboms,
            recalls,
            knowledge,
            vendors,
            components,
            index,
            ids,
            software,
            assessments,
            parts,
            checks,
            carried: Arc::default(),
            support: support::all(published, tenant).into(),
            required: Arc::new(required.flat_map(|year| year.value.actions).collect()),
            scans: scans.into(),
            firmware: Arc::default(),
            scan_parts: Arc::default(),
            scanned: Memo::default(),
        }
    }

    /// Prepares a tenant's documents and indexes them, which the first assessment would otherwise do.
    pub fn prepared(published: &Published, tenant: &TenantId, knowledge: Knowledge) -> Self {
        let catalogue = Self::new(published, tenant, knowledge);
        catalogue.index();
        catalogue
    }

    /// Keeps the previous catalogue's matches of unchanged advisories, and the devices' software unless a pack has changed.
    #[must_use]
    pub fn following(mut self, previous: &Self) -> Self {
        if let Some(products) = Arc::get_mut(&mut self.products) {
            products.following(&previous.products);
        }
        let carried =
            Carried::new(previous.parts.entries(), &previous.advisories, &self.advisories);
        let [own, earlier] =
            [&self, previous].map(|one| one.knowledge.catalogues().map(std::ptr::from_ref));
        let software =
            Arc::clone(if own.eq(earlier) { &previous.software } else { &self.software });
        Self { carried: Arc::new(carried), software, ..self }
    }

    /// The same documents and matches under another progress of imports, which decides coverage.
    #[must_use]
    pub(crate) fn with_imports(&self, imports: Imports) -> Self {
        Self {
            advisories: Arc::clone(&self.advisories),
            sboms: self.sboms.clone(),
            recalls: self.recalls.clone(),
            knowledge: self.knowledge.clone(),
            vendors: Arc::clone(&self.vendors),
            components: Arc::clone(&self.components),
            lexicon: Arc::clone(&self.lexicon),
            imports,
            index: Arc::clone(&self.index),
            ids: Arc::clone(&self.ids),
            listed: Arc::clone(&self.listed),
            software: Arc::clone(&self.software),
            assessments: Memo::default(),
            parts: Arc::clone(&self.parts),
            checks: Memo::default(),
            carried: Arc::clone(&self.carried),
            support: Arc::clone(&self.support),
            required: Arc::clone(&self.required),
            products: Arc::clone(&self.products),
            links: Arc::clone(&self.links),
            scans: Arc::clone(&self.scans),
            firmware: Arc::clone(&self.firmware),
            scan_parts: Arc::clone(&self.scan_parts),
            scanned: Memo::default(),
        }
    }

    /// The same documents and matches with the present product links and progress of imports.
    #[must_use]
    pub fn relinked(&self, published: &Published, tenant: &TenantId) -> Self {
        let links = Links::of(published, tenant, &self.knowledge).into();
        Self { links, ..self.with_imports(published.imports(tenant)) }
    }

    /// Keeps the assessments of an earlier [`relinked`](Self::relinked) catalogue, except those of the models that were decided since.
    #[must_use]
    pub fn keeping_assessments(self, previous: &Self) -> Self {
        if !Arc::ptr_eq(&self.advisories, &previous.advisories)
            || coverage_print(&self.imports) != coverage_print(&previous.imports)
        {
            return self;
        }
        let is_unchanged = |software: &Vec<Software>| {
            software.iter().filter(|one| one.kind == Kind::Firmware).all(|model| {
                self.links.revision(&self.knowledge, model)
                    == previous.links.revision(&self.knowledge, model)
            })
        };
        Self {
            assessments: previous.assessments.keeping(is_unchanged),
            scanned: previous.scanned.keeping(|(software, _)| is_unchanged(software)),
            checks: previous.checks.keeping(|_| true),
            ..self
        }
    }

    /// Adds the equipment lists' claims about firmware.
    #[must_use]
    pub fn with_firmware(self, firmware: Arc<Firmware>) -> Self {
        Self { firmware, ..self }
    }

    /// An advisory and its position, by ID.
    #[must_use]
    pub fn find(&self, id: &str) -> Option<(u32, &Advised)> {
        let at = self.advisories.binary_search_by(|known| known.notice.id.as_str().cmp(id)).ok()?;
        self.advisories.get(at).map(|known| (at as u32, known))
    }

    /// An advisory by its position.
    #[must_use]
    pub fn advisory(&self, at: usize) -> Option<&Advised> {
        self.advisories.get(at)
    }

    /// The positions of the advisories with an ID or a CVE, ignoring case.
    pub fn select(&self, id: &str) -> Vec<u32> {
        let (all, id) =
            (self.ids.get_or_init(|| self.sorted_ids()), id.trim().to_ascii_lowercase());
        let from = &all[all.partition_point(|(own, _)| **own < *id)..];
        from.iter().take_while(|(own, _)| **own == *id).map(|(_, at)| *at).collect()
    }

    /// Like [`Self::select`], without the advisories that only other sites' scans have given.
    pub fn select_within(
        &self,
        id: &str,
        sites: Option<&[wardmesh_common::id::SiteId]>,
    ) -> Vec<(u32, &Advised)> {
        let all = self.select(id).into_iter().map(|at| (at, &self.advisories[at as usize]));
        all.filter(|(_, advised)| advised.is_within(sites)).collect()
    }

    fn sorted_ids(&self) -> Vec<(Box<str>, u32)> {
        let each = (0..).zip(self.advisories.iter()).flat_map(|(at, one)| {
            let ids: BTreeSet<_> =
                one.ids().chain(&one.notice.cves).map(|id| id.to_ascii_lowercase()).collect();
            ids.into_iter().map(move |id| (id.into(), at))
        });
        let mut all: Vec<_> = each.collect();
        all.sort_unstable();
        all
    }

    /// The advisories that have every word of a query as a CVE, or in their ID, title or products.
    pub fn search(&self, query: &str) -> impl Iterator<Item = &Advised> {
        let words: BTreeSet<_> = query.split_whitespace().map(fold).collect();
        self.advisories.iter().filter(move |advised| {
            let notice = &advised.notice;
            words.iter().all(|word| {
                let products =
                    notice.products.iter().flat_map(|one| [&one.vendor, &one.name, &one.versions]);
                let recorded =
                    advised.records().flat_map(|one| one.products()).map(|one| &*one.key);
                let mut texts = [&notice.id, &notice.title]
                    .into_iter()
                    .chain(products)
                    .map(String::as_str)
                    .chain(recorded);
                notice.cves.iter().any(|cve| fold(cve) == *word)
                    || texts.any(|text| fold(text).contains(word))
            })
        })
    }

    /// The assessment of some software under the versions that equipment lists suggest.
    pub(super) fn assess(
        &self,
        software: &[Software],
        listed: Option<&ListedVersions>,
    ) -> Arc<Assessment> {
        let Some(listed) = listed else { return self.assess_software(software) };
        let mut software = software.to_vec();
        software.iter_mut().for_each(|one| one.take_listed(listed));
        self.assess_software(&software)
    }

    pub(super) fn software_of(&self, device: &Device) -> Arc<[Software]> {
        let derive = || device::of(&self.knowledge, device).into();
        self.software.get(device::signature(device).as_slice(), derive)
    }

    pub(super) fn assess_software(&self, software: &[Software]) -> Arc<Assessment> {
        self.assessments
            .get(software, || Arc::new(Assessment::new(self, &self.identified(software), &[])))
    }

    /// The assessment of a device together with the results of its scans.
    pub(super) fn with_scans(
        &self,
        unscanned: Arc<Assessment>,
        targets: &[Target],
    ) -> Arc<Assessment> {
        let findings = self.scans.findings(targets);
        if findings.is_empty() {
            return unscanned;
        }
        let key = (unscanned.own().cloned().collect::<Vec<_>>(), findings);
        self.scanned.get(&key, || Arc::new(Assessment::new(self, &key.0, &key.1)))
    }

    pub(super) fn scan_part(&self, finding: Finding) -> Arc<Part> {
        self.scan_parts.get(&finding, || Arc::new(self.scans.part(self, finding)))
    }

    pub(super) fn index(&self) -> &Index {
        self.index.get_or_init(|| Index::new(&self.knowledge, &self.advisories))
    }

    /// The CVE records that match a software.
    pub(super) fn part(&self, software: &Software) -> Arc<Part> {
        self.parts.get(software, || Arc::new(Part::recorded(self, Arc::new(software.clone()))))
    }

    /// How far the CVE records cover the software of a [`part`](Self::part).
    pub(super) fn check(&self, Part { software, names, .. }: &Part) -> Check {
        self.checks.get(&**software, || Check::of_records(self, software, names))
    }

    /// The components of the SBOM at a position.
    pub(super) fn components_of(&self, sbom: usize) -> &[Arc<Software>] {
        self.listed[sbom].get_or_init(|| {
            software::of_sbom(&self.sboms[sbom].sbom).into_iter().map(Arc::new).collect()
        })
    }

    /// The reason that each component of an SBOM cannot be checked, if there is one.
    pub fn component_gaps(&self, sbom: usize, current: Feeds) -> Vec<Option<Gap>> {
        let gap = |software: &Arc<Software>| {
            let is_named = super::components::is_named(self, software);
            self.check(&self.part(software)).with_csaf(software, is_named, is_named).gap(current)
        };
        self.components_of(sbom).iter().map(gap).collect()
    }

    /// The advisories that were made from VEX statements, with their positions.
    pub(super) fn vex(&self) -> impl Iterator<Item = (usize, &Advised)> {
        let first = self.advisories.partition_point(|one| one.notice.id.as_str() < "VEX-");
        self.advisories
            .iter()
            .enumerate()
            .skip(first)
            .take_while(|(_, one)| one.notice.id.starts_with("VEX-"))
    }

    /// One spelling for all units of a catalogued model.
    pub(super) fn standard_name(&self, Software { kind, installed, .. }: &Software) -> String {
        let lexicon = (*kind == Kind::Firmware)
            .then(|| Lexicon::new(&self.knowledge, Company(installed.makers.clone()), ""));
        lexicon
            .and_then(|one| one.standard_name(&installed.name))
            .unwrap_or_else(|| installed.name.clone())
    }

    /// The device class that the product catalogue gives a model.
    pub(super) fn class_of_model(&self, model: &Software) -> Option<String> {
        let company = Company(model.installed.makers.clone());
        Lexicon::new(&self.knowledge, company, "").class(&model.installed.name)
    }

    /// The watch-list keys of the catalogued software, of linked products and of every SBOM's components.
    pub(super) fn standing_keys(&self) -> impl Iterator<Item = String> {
        let components = (0..self.sboms.len()).flat_map(|at| self.components_of(at));
        filter::built_in_keys()
            .chain(self.links.watch_keys())
            .chain(components.flat_map(|one| watch_keys(one)))
    }

    /// The class that the product catalogue gives the model of a CMMS entry.
    pub fn class_of(&self, listed: &Listed) -> Option<String> {
        self.assess_listed(listed).class(self).map(str::to_owned)
    }

    pub(super) fn assess_listed(&self, listed: &Listed) -> Arc<Assessment> {
        self.assess_software(&self.software_of_listed(listed))
    }

    pub(super) fn software_of_listed(&self, listed: &Listed) -> Arc<[Software]> {
        let derive = || device::of_listed(&self.knowledge, listed).into();
        self.software.get(device::listed_signature(listed).as_slice(), derive)
    }
}

/// Gives each CVE of some records an advisory, or adds them to the advisory with that ID. Keeps the order by ID.
fn add_records(advisories: &mut Vec<Advised>, rows: &[Arc<StoredRecord>]) {
    let mut by_id = BTreeMap::<&str, Vec<_>>::new();
    let revised: HashMap<_, _> =
        rows.iter().map(|row| (&*row.record.id, row.record.modified)).collect();
    // A stand-in counts until a revision as recent has been read.
    let is_replaced = |record: &CveRecord| {
        unreadable::original(record)
            .and_then(|id| revised.get(id))
            .is_some_and(|at| *at >= record.modified)
    };
    for row in rows.iter().filter(|row| !is_replaced(&row.record)) {
        let ids =
            row.record.cves.iter().chain(row.record.cves.is_empty().then_some(&row.record.id));
        ids.for_each(|id| by_id.entry(id).or_default().push(Arc::clone(row)));
    }
    // A distribution's CSAF advisory outranks NVD, as its records in OSV do.
    for row in advisories.iter().flat_map(|one| &one.rows) {
        for cve in row.record.cves.iter().filter(|cve| {
            **cve != row.record.id && row.record.products().any(|one| one.key.starts_with("pkg:"))
        }) {
            by_id.get_mut(cve.as_str()).into_iter().for_each(|rows| rows.push(Arc::clone(row)));
        }
    }
    let stated = advisories.len();
    advisories.reserve_exact(by_id.len());
    for (id, mut rows) in by_id {
        match advisories[..stated].binary_search_by(|one| one.notice.id.as_str().cmp(id)) {
            Ok(at) => advisories[at].rows.append(&mut rows),
            Err(_) => {
                let mut advised = Advised::of_records(id, rows);
                if advised.is_withdrawn() {
                    advised.rows.retain(|row| row.record.is_withdrawn);
                }
                advisories.push(advised);
            }
        }
    }
    advisories.sort_unstable_by(|a, b| a.notice.id.cmp(&b.notice.id));
}

impl WatchList {
    /// The stored watch list of a tenant.
    pub fn of(published: &Published, tenant: &TenantId) -> Self {
        let (imports, records) = (published.imports(tenant), published.records(tenant));
        let exploited: BTreeSet<String> = published.exploited(tenant).map(str::to_owned).collect();
        let checks = published.documents(tenant, ScanCheck::NAME).flat_map(decode::<ScanCheck>);
        let scanned = checks.flat_map(|check| check.value.cves);
        let of_nvd = records.iter().filter(|row| row.record.origin != Origin::Osv);
        let of_nvd: BTreeSet<_> = of_nvd.map(|row| &row.record.id).collect();
        Self {
            products: imports
                .watched()
                .map(|(key, generation)| (key.to_owned(), generation))
                .collect(),
            stored: records.iter().map(|row| row.record.id.clone()).chain(scanned).collect(),
            overdue: exploited
                .iter()
                .filter(|cve| !of_nvd.contains(cve) && imports.was_filtered_out(cve))
                .cloned()
                .collect(),
            exploited,
        }
    }
}

/// Caches each tenant's catalogue until its inputs change, for programs without a node.
#[derive(Debug, Default)]
pub struct Catalogues {
    cached: Mutex<HashMap<TenantId, (u64, Arc<Catalogue>)>>,
}

impl Catalogues {
    /// The cached catalogue of a tenant, if it is current.
    #[must_use]
    pub fn ready(&self, state: &State, tenant: &TenantId) -> Option<Arc<Catalogue>> {
        let (print, read) = (state.published_print(), self.cached.lock());
        let (known, catalogue) = read.get(tenant)?;
        (*known == print).then(|| Arc::clone(catalogue))
    }

    /// Prepares and caches a tenant's catalogue without imported packs. Do not hold the state's lock.
    pub fn read(&self, published: &Published, tenant: &TenantId) -> Arc<Catalogue> {
        let catalogue = Arc::new(Catalogue::prepared(published, tenant, Knowledge::built_in()));
        self.cached.lock().insert(tenant.clone(), (published.print(), Arc::clone(&catalogue)));
        catalogue
    }
}

impl Catalogue {
    /// A listed unit with the class of its peers, unless the product catalogue knows its model.
    pub fn unseen(&self, unit: &ListedUnit, classes: &ModelClasses) -> Unseen {
        let mut unseen = unit.unseen();
        let class = classes.inherited(unit).filter(|_| self.class_of(&unseen.listed).is_none());
        unseen.listed.said.extend(class.map(|class| (Field::Class, class.to_owned())));
        unseen
    }
}
