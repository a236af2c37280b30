//! The sources' products for a model, and the questions about them.

use std::collections::BTreeSet;

use serde::Serialize;
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::documents::CHANGES_MAX;
use wardmesh_vulnerabilities::exposures::{
    Assessed, Decision, Equipment, Identity, Matcher, Offer, Relation,
};

use super::models::Named;
use crate::format::time;
use crate::inventory::device_search::{Attribute, Filter, Test};
use crate::inventory::equipment_import::commit;
use crate::inventory::questions::Question;
use crate::inventory::questions::products::{ModelQuestions, description};
use crate::requester::Requester;
use crate::{Error, QueryApi, ToSchema, aside};

/// The flaws that a candidate names.
const FLAWS_MAX: usize = 5;

/// The firmware versions of one model that candidates are tried with.
const VERSIONS_MAX: usize = 100;

/// The attributes that decide a unit's candidates.
const ALIKE: [Attribute; 3] = [Attribute::Vendor, Attribute::Model, Attribute::Firmware];

/// The products that a model is, or may be.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct ModelProducts {
    /// Manufacturer, as given or as the units have it.
    vendor: Option<String>,
    /// Model name.
    model: String,
    /// The products that match the model's name exactly, and need no link.
    matched: BTreeSet<String>,
    /// The linked products and the candidates, the closest first; with `q`, the products that resemble it.
    products: Vec<ModelProduct>,
    /// The firmware versions beyond the first 100. A link may open further flaws in them.
    versions_untried: usize,
    /// The rejected products.
    rejected: Vec<String>,
    /// Those of them whose exposures stay, because the model's own name matches them or their family.
    still_matched: BTreeSet<String>,
    /// The author of the latest decision.
    decided_by: Option<String>,
    /// Its time.
    decided_at: Option<String>,
}

/// A source's product for one model.
#[derive(Debug, Serialize, ToSchema)]
struct ModelProduct {
    /// `vendor:name`.
    product: String,
    /// `is`, `is_not`, `imported` or `undecided`.
    relation: &'static str,
    /// Whether it is probably the model or its firmware. While undecided, it may keep the model from being `checked`.
    strong: bool,
    /// The proper names in a source's description of it.
    described_with: String,
    /// Up to five stored advisories that a link would open, the most severe first.
    opens: Vec<String>,
    /// The most advisories that a link would open for one unit.
    opens_count: usize,
    /// Whether one of them is known to be exploited.
    known_exploited: bool,
    /// Whether imports have left out some of its records. The next update after a link fetches them.
    records_missing: bool,
}

impl ModelProduct {
    fn of(offer: Offer) -> Self {
        Self {
            product: offer.product,
            relation: offer.relation.as_str(),
            strong: offer.is_strong,
            described_with: offer.words,
            opens: Vec::new(),
            opens_count: 0,
            known_exploited: false,
            records_missing: offer.lacks_records,
        }
    }

    fn try_with(&mut self, identity: &Identity<'_>) {
        let opened = identity.opened_by(&self.product);
        self.known_exploited |= opened.iter().any(|one| one.is_exploited);
        if opened.len() > self.opens_count {
            self.opens_count = opened.len();
            self.opens = opened.into_iter().take(FLAWS_MAX).map(|one| one.advisory).collect();
        }
    }
}

impl ModelProducts {
    fn add(&mut self, assessed: &Assessed<'_>, description: &str, search: &str) {
        let is_other = |one: &Identity<'_>| !one.name().eq_ignore_ascii_case(&self.model);
        let Some(identity) = assessed.identities().min_by_key(is_other) else { return };
        self.vendor = Some(identity.vendor().to_owned()).filter(|vendor| !vendor.is_empty());
        identity.name().clone_into(&mut self.model);
        self.matched.extend(identity.exact_names());
        self.still_matched.extend(identity.rejected_matches());
        if let Some(link) = identity.link() {
            self.rejected.clone_from(&link.is_not);
            self.decided_by = Some(link.by.clone());
            self.decided_at = Some(time(link.at));
        }
        let offers =
            if search.is_empty() { identity.offers(description) } else { identity.search(search) };
        for offer in offers {
            if self.products.iter().all(|one| one.product != offer.product) {
                self.products.push(ModelProduct::of(offer));
            }
        }
        let unlinked = self.products.iter_mut().filter(|one| one.relation != Relation::Is.as_str());
        unlinked.for_each(|one| one.try_with(&identity));
    }
}

impl QueryApi {
    /// A model's products, for the units that the caller may see, or else for one without a known version.
    pub async fn model_products(
        &self,
        requester: &Requester,
        named: Named,
        search: String,
    ) -> Result<ModelProducts, Error> {
        let tenant = requester.principal.tenant.clone();
        self.search(requester, move |found| {
            let mut products =
                ModelProducts { model: named.model.clone(), ..ModelProducts::default() };
            let mut samples = found.index.select(&named.filter(true)).samples(&ALIKE, 1);
            products.versions_untried = samples.len().saturating_sub(VERSIONS_MAX);
            samples.truncate(VERSIONS_MAX);
            found.show(&samples, |_, device, risk| {
                products.add(risk.assessed, description(device), &search)
            });
            if samples.is_empty() {
                let unit = named.unit("");
                let matcher = Matcher::new(&found.assessor.catalogue, &found.assessor.treatments);
                products.add(
                    &matcher.assess_equipment(&tenant, Equipment::Unseen(&unit)),
                    "",
                    &search,
                );
            }
            products
        })
        .await
    }

    /// Returns a log index that includes the decisions, and the number of models that they changed.
    /// A file's decisions give way to the stored ones, and may name products that this cluster's feeds lack.
    pub async fn decide_products(
        &self,
        asked: &Requester,
        decisions: Vec<Decision>,
        is_by_hand: bool,
    ) -> Result<(u64, usize), Error> {
        let catalogue = self.catalogue(asked).await?;
        let by = asked.principal.name.clone();
        let now = self.view(asked).at();
        let changes = aside(move || {
            let mut linked =
                decisions.iter().filter(|one| is_by_hand && one.relation == Relation::Is);
            match linked.find(|one| !catalogue.has_product(&one.product)) {
                Some(unknown) => Err(format!(
                    "no imported source names '{}': search for the product, and copy its name",
                    unknown.product
                )),
                None => catalogue.decide(&decisions, is_by_hand, &by, now),
            }
        });
        let changes = changes.await?.map_err(|cause| Error::field("/is", cause))?;
        let intents =
            changes.chunks(CHANGES_MAX).map(|some| asked.principal.write_documents(some.to_vec()));
        Ok((commit(self, asked, intents.collect()).await?, changes.len()))
    }

    /// The questions about the models of the caller's units, at one site or at all.
    pub async fn product_questions(
        &self,
        requester: &Requester,
        site: Option<SiteId>,
    ) -> Result<Vec<Question>, Error> {
        self.search(requester, move |found| {
            let filter = Filter {
                conditions: Vec::from_iter(
                    site.map(|site| (Attribute::Site, vec![Test::Is(site.to_string())])),
                ),
                with_unseen: true,
                without_retired: true,
                ..Filter::default()
            };
            let units = found.index.select(&filter).representatives(&ALIKE);
            let mut questions = ModelQuestions::default();
            found.show(&Vec::from_iter(units.keys().copied()), |_, device, risk| {
                questions.add(device, risk.assessed, units.get(&device.id).copied().unwrap_or(1));
            });
            questions.finish()
        })
        .await
    }
}
