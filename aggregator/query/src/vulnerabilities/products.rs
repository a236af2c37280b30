//! The sources' products for a model, and the questions about them.

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::documents::CHANGES_MAX;
use wardmesh_model::vulnerabilities::products::{ModelProduct, ModelProducts};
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
use crate::{Error, QueryApi, aside};

/// The flaws that a candidate names.
const FLAWS_MAX: usize = 5;

/// The firmware versions of one model that candidates are tried with.
const VERSIONS_MAX: usize = 100;

/// The attributes that decide a unit's candidates.
const ALIKE: [Attribute; 3] = [Attribute::Vendor, Attribute::Model, Attribute::Firmware];

fn model_product(offer: Offer) -> ModelProduct {
    ModelProduct {
        product: offer.product,
        relation: offer.relation,
        strong: offer.is_strong,
        described_with: offer.words,
        opens: Vec::new(),
        opens_count: 0,
        known_exploited: false,
        records_missing: offer.lacks_records,
    }
}

fn try_product(product: &mut ModelProduct, identity: &Identity<'_>) {
    let opened = identity.opened_by(&product.product);
    product.known_exploited |= opened.iter().any(|one| one.is_exploited);
    if opened.len() > product.opens_count {
        product.opens_count = opened.len();
        product.opens = opened.into_iter().take(FLAWS_MAX).map(|one| one.advisory).collect();
    }
}

fn add_to_products(
    products: &mut ModelProducts,
    assessed: &Assessed<'_>,
    description: &str,
    search: &str,
) {
    let is_other = |one: &Identity<'_>| !one.name().eq_ignore_ascii_case(&products.model);
    let Some(identity) = assessed.identities().min_by_key(is_other) else { return };
    products.vendor = Some(identity.vendor().to_owned()).filter(|vendor| !vendor.is_empty());
    identity.name().clone_into(&mut products.model);
    products.matched.extend(identity.exact_names());
    products.still_matched.extend(identity.rejected_matches());
    if let Some(link) = identity.link() {
        products.rejected.clone_from(&link.is_not);
        products.decided_by = Some(link.by.clone());
        products.decided_at = Some(time(link.at));
    }
    let offers =
        if search.is_empty() { identity.offers(description) } else { identity.search(search) };
    for offer in offers {
        if products.products.iter().all(|one| one.product != offer.product) {
            products.products.push(model_product(offer));
        }
    }
    let unlinked = products.products.iter_mut().filter(|one| one.relation != Relation::Is);
    unlinked.for_each(|one| try_product(one, &identity));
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
                add_to_products(&mut products, risk.assessed, description(device), &search)
            });
            if samples.is_empty() {
                let unit = named.unit("");
                let matcher = Matcher::new(&found.assessor.catalogue, &found.assessor.treatments);
                add_to_products(
                    &mut products,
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
