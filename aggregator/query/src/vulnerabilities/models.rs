//! Reviews a model: its units, advisories, recalls and SBOMs, whether or not the hospital owns it.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::unseen;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_model::vulnerabilities::models::{ModelAdvisory, ModelReview, ModelUnits};
use wardmesh_vulnerabilities::exposures::{Equipment, Matcher};

use crate::format::cvss;
use crate::inventory::device_search::{Attribute, Filter, Test};
use crate::requester::Requester;
use crate::{Error, QueryApi};

/// The most urgent advisories that an answer lists.
const ADVISORIES_MAX: usize = 200;

#[derive(Clone)]
pub struct Named {
    pub vendor: String,
    pub model: String,
}

impl Named {
    /// A unit of the model that need not exist.
    pub(crate) fn unit(&self, firmware: &str) -> Unseen {
        let said = [
            (Field::Vendor, &*self.vendor),
            (Field::Model, &self.model),
            (Field::Software, firmware),
        ];
        let said = said.into_iter().filter(|(_, text)| !text.is_empty());
        let listed = Listed {
            said: said.map(|(field, text)| (field, text.to_owned())).collect(),
            ..Listed::default()
        };
        Unseen { listed, ..Unseen::default() }
    }

    pub fn filter(&self, with_unseen: bool) -> Filter {
        let named = [(Attribute::Model, &self.model), (Attribute::Vendor, &self.vendor)];
        let conditions = named
            .into_iter()
            .filter(|(_, text)| !text.is_empty())
            .map(|(attribute, text)| (attribute, vec![Test::Is(text.clone())]));
        Filter {
            conditions: conditions.collect(),
            with_unseen,
            without_retired: true,
            ..Filter::default()
        }
    }
}

fn add_to_review(
    review: &mut ModelReview,
    advisories: &mut BTreeMap<u32, ModelAdvisory>,
    firmware: &str,
    assessed: &wardmesh_vulnerabilities::exposures::Assessed<'_>,
) {
    review.versions.insert(firmware.to_owned());
    review.recalls.extend(assessed.recalls().map(|recall| recall.id.clone()));
    review.sboms.extend(assessed.sboms());
    if let Some(support) = assessed.model_support() {
        review.support_ends = Some(iso_date(support.ends_at));
        review.support_source = Some(support.source.clone()).filter(|text| !text.is_empty());
    }
    for rated in assessed.exposures() {
        let row = advisories.entry(rated.hit.advisory).or_insert_with(|| {
            let matched = rated.matched();
            ModelAdvisory {
                id: rated.advisory.notice.id.clone(),
                title: rated.advisory.notice.title.clone(),
                cvss: matched.cvss.map(cvss),
                known_exploited: !rated.advisory.exploited.is_empty(),
                fixed_version: matched.fixed_version.clone(),
                versions: BTreeMap::new(),
            }
        });
        let worst = row.versions.entry(firmware.to_owned()).or_insert(rated.hit.standing);
        *worst = rated.hit.standing.min(*worst);
    }
}

/// Assesses the units that the caller may see, and one unit of a further firmware that need not exist.
pub async fn review(
    api: &QueryApi,
    requester: &Requester,
    named: Named,
    firmware: String,
) -> Result<ModelReview, Error> {
    let tenant = requester.principal.tenant.clone();
    let found = api.search(requester, move |found| {
        let filter = named.filter(true);
        let (mut review, mut advisories) =
            (ModelReview { model: named.model.clone(), ..ModelReview::default() }, BTreeMap::new());
        let seen = Filter { with_unseen: false, ..filter.clone() };
        let counts =
            found.index.select(&seen).counts(&[Attribute::Site, Attribute::Firmware]).into_iter();
        review.units = counts
            .map(|(key, tally)| ModelUnits {
                site: key[0].to_owned(),
                firmware: Some(key[1].to_owned()).filter(|text| !text.is_empty()),
                count: tally.count,
            })
            .collect();
        let selection = found.index.select(&filter);
        review.unseen =
            selection.ids().into_iter().filter(|id| unseen::is_stand_in(*id)).count() as u64;
        review.listed_twice = selection.overlaps(&[]).into_values().sum();
        review.seen = selection.ids().len() as u64 - review.unseen;
        let samples: Vec<DeviceId> =
            selection.samples(&[Attribute::Vendor, Attribute::Firmware, Attribute::Software], 1);
        let (current, mut vendors) = (found.assessor.current, BTreeSet::new());
        found.show(&samples, |_, device, risk| {
            add_to_review(
                &mut review,
                &mut advisories,
                &crate::work::items::progress::assessed_firmware(device),
                risk.assessed,
            );
            review.limits.extend(risk.assessed.limits(current));
            review
                .end_of_support
                .extend(device.os().zip(risk.end_of_life()).map(|(os, end)| (os.to_owned(), end)));
            review.class =
                review.class.take().or_else(|| device.value(Field::Class).map(str::to_owned));
            review.example = review
                .example
                .take()
                .or_else(|| (!unseen::is_stand_in(device.id)).then(|| device.id.to_string()));
            vendors.extend(device.value(Field::Vendor).map(str::to_owned));
        });
        review.vendor = Some(named.vendor)
            .filter(|vendor| !vendor.is_empty())
            .or_else(|| vendors.pop_first().filter(|_| vendors.is_empty()));
        if samples.is_empty() || !firmware.is_empty() {
            let vendor = review.vendor.clone().unwrap_or_default();
            let unit = Named { vendor, model: named.model }.unit(&firmware);
            let assessor = found.assessor;
            let matcher = Matcher::new(&assessor.catalogue, &assessor.treatments);
            let assessed = matcher.assess_equipment(&tenant, Equipment::Unseen(&unit));
            add_to_review(&mut review, &mut advisories, &firmware, &assessed);
            review.limits.extend(assessed.limits(current));
            review.class =
                review.class.take().or_else(|| assessor.catalogue.class_of(&unit.listed));
        }
        if samples.is_empty() {
            review.limits.insert(
                "No device has this exact name, so its operating system and traffic are unknown"
                    .to_owned(),
            );
        }
        if review.vendor.is_none() {
            review
                .limits
                .insert("Without one vendor, advisories and recalls may be missed".to_owned());
        }
        review.advisories = advisories.into_values().collect();
        review.advisories.sort_by_key(|one| {
            (
                one.versions.values().min().copied(),
                !one.known_exploited,
                -(one.cvss.unwrap_or(0.0) * 10.0) as i32,
            )
        });
        review.advisory_count = review.advisories.len();
        review.advisories.truncate(ADVISORIES_MAX);
        review
    });
    let mut review = found.await?;
    review.limits.extend(api.view(requester).feed_warnings());
    Ok(review)
}

/// The models that are proposed for a mistyped one.
const PROPOSED_MAX: usize = 3;

impl QueryApi {
    /// If a letter matches no device: that fact, with the inventory's models that resemble the letter's.
    pub async fn unmatched_letter(
        &self,
        requester: &Requester,
        id: &str,
        model: String,
    ) -> Result<Option<String>, Error> {
        let survey = self.survey(requester).await?;
        if survey.catalogue.find(id).is_some_and(|(at, _)| survey.versions(at).next().is_some()) {
            return Ok(None);
        }
        let similar = self.look_up(requester, move |index| {
            let wanted = model.to_lowercase();
            let filter = Filter { with_unseen: true, ..Filter::default() };
            let all = index.select(&filter).counts(&[Attribute::Vendor, Attribute::Model]);
            let mut near = Vec::from_iter(all.into_iter().filter_map(|(key, _)| {
                let errors = wardmesh_common::text::distance(&key[1].to_lowercase(), &wanted);
                (errors <= wanted.len().div_ceil(4))
                    .then(|| (errors, key.join(" ").trim().to_owned()))
            }));
            near.sort();
            Vec::from_iter(near.into_iter().take(PROPOSED_MAX).map(|(_, name)| name))
        });
        Ok(Some(match similar.await?.join(", ") {
            names if names.is_empty() => "It matches no device.".to_owned(),
            names => format!("It matches no device. Similar models: {names}."),
        }))
    }
}
