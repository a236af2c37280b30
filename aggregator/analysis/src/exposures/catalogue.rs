//! A tenant's advisories, SBOMs and recalls, prepared for matching. Each distinct set of products is matched once.

use std::collections::{BTreeSet, HashMap};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::profiling::Library;
use wardmesh_domain::state::State;
use wardmesh_domain::state::advisories::Published;
use wardmesh_domain::state::assets::Listed;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::recalls::StoredRecall;
use wardmesh_domain::state::sboms::StoredSbom;

use super::assessment::Assessment;
use super::components::ComponentIndex;
use super::memo::Memo;
use super::vendors::{self, Vendor};
use super::{Advised, installed, vex};
use crate::advisories::words::fold;

/// Everything that a tenant's devices are matched against.
#[derive(Debug)]
pub struct Catalogue {
    /// Sorted by ID, as are the SBOMs and recalls.
    pub(super) advisories: Vec<Advised>,
    #[doc(hidden)]
    pub sboms: Vec<Arc<StoredSbom>>,
    #[doc(hidden)]
    pub recalls: Vec<Arc<StoredRecall>>,
    pub(super) knowledge: Knowledge,
    pub(super) vendors: Vec<Vendor>,
    pub(super) components: OnceLock<ComponentIndex>,
    assessments: Memo<Arc<Assessment>>,
}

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
            Advised::new(row.notice.clone(), details, (row.imported_at, row.used_at))
        });
        let mut advisories: Vec<_> = imported.chain(vex::advisories(&sboms)).collect();
        advisories.sort_by(|a, b| a.notice.id.cmp(&b.notice.id));
        let exploited: BTreeSet<&str> = published.exploited(tenant).collect();
        for advised in &mut advisories {
            advised.rate(&exploited, |cve| published.likelihood(tenant, cve));
        }
        let vendors = vendors::group(&knowledge, &advisories, &sboms, &recalls);
        Self {
            advisories,
            sboms,
            recalls,
            knowledge,
            vendors,
            components: OnceLock::new(),
            assessments: Memo::default(),
        }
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
    #[doc(hidden)]
    pub fn select(&self, id: &str) -> Vec<u32> {
        let has = |one: &Advised| {
            one.has_id(id) || one.notice.cves.iter().any(|cve| cve.eq_ignore_ascii_case(id.trim()))
        };
        (0..).zip(&self.advisories).filter(|(_, one)| has(one)).map(|(at, _)| at).collect()
    }

    /// The advisories that have every word of a query as a CVE, or in their ID, title or products.
    #[doc(hidden)]
    pub fn search(&self, query: &str) -> impl Iterator<Item = &Advised> {
        let words: BTreeSet<_> = query.split_whitespace().map(fold).collect();
        self.advisories.iter().filter(move |Advised { notice, .. }| {
            words.iter().all(|word| {
                let products =
                    notice.products.iter().flat_map(|one| [&one.vendor, &one.name, &one.versions]);
                let mut texts = [&notice.id, &notice.title].into_iter().chain(products);
                notice.cves.iter().any(|cve| fold(cve) == *word)
                    || texts.any(|text| fold(text).contains(word))
            })
        })
    }

    pub(super) fn assess(&self, device: &Device) -> Arc<Assessment> {
        let assess = || Arc::new(Assessment::new(self, installed::of(&self.knowledge, device)));
        self.assessments.get(&installed::signature(device), assess)
    }

    /// The class that the product catalogue gives the model of a CMMS entry.
    #[doc(hidden)]
    pub fn class_of(&self, listed: &Listed) -> Option<String> {
        self.assess_listed(listed).class(self).map(str::to_owned)
    }

    pub(super) fn assess_listed(&self, listed: &Listed) -> Arc<Assessment> {
        let assess =
            || Arc::new(Assessment::new(self, installed::of_listed(&self.knowledge, listed)));
        self.assessments.get(&installed::listed_signature(listed), assess)
    }
}

/// Caches each tenant's catalogue until its inputs change.
#[derive(Debug, Default)]
pub struct Catalogues(Mutex<HashMap<TenantId, (u64, Arc<Catalogue>)>>);

impl Catalogues {
    /// The cached catalogue of a tenant, if it is current.
    #[must_use]
    pub fn ready(&self, state: &State, tenant: &TenantId) -> Option<Arc<Catalogue>> {
        let (print, read) = (state.published_print(), self.0.lock());
        let (known, catalogue) = read.get(tenant)?;
        (*known == print).then(|| Arc::clone(catalogue))
    }

    /// Prepares and caches a tenant's catalogue without imported packs. Do not hold the state's lock.
    pub fn read(&self, published: &Published, tenant: &TenantId) -> Arc<Catalogue> {
        self.prepare(published, tenant, Knowledge::built_in())
    }

    /// The tenant's current catalogue. Releases `state` before any slow work.
    #[doc(hidden)]
    pub fn current(
        &self,
        state: impl Deref<Target = State>,
        library: &Library,
        tenant: &TenantId,
    ) -> Arc<Catalogue> {
        if let Some(catalogue) = self.ready(&state, tenant) {
            return catalogue;
        }
        let (published, packs) = (state.published(), state.packs(tenant));
        drop(state);
        self.prepare(&published, tenant, library.compile(tenant, packs).knowledge.clone())
    }

    fn prepare(
        &self,
        published: &Published,
        tenant: &TenantId,
        knowledge: Knowledge,
    ) -> Arc<Catalogue> {
        let catalogue = Arc::new(Catalogue::new(published, tenant, knowledge));
        self.0.lock().insert(tenant.clone(), (published.print(), Arc::clone(&catalogue)));
        catalogue
    }
}
