//! Lists of any kind of row, within a caller's scope.
//!
//! ```text
//! parameters, a stored query ─► request ─► a kind's rows ─► answer: a page, suggestions, or a watch's new rows
//! ```
//!
//! Each kind is one file with its table of fields. A new field needs only its line there.

use std::cell::Cell;

use futures::future::BoxFuture;
use wardmesh_common::wording::counted;
use wardmesh_domain::state::detection::views::Listing;

use crate::inventory::device_filter;
use crate::inventory::device_search::{DEVICES, Filter, Search};
use crate::lists::language::Schema;
use crate::requester::Requester;
use crate::view::Pinned;
use crate::{Error, QueryApi, aside};

pub mod answer;
mod connections;
mod detection_rules;
mod exposures;
mod finding_query;
mod findings;
pub mod language;
mod names;
mod people;
mod policy_rules;
mod recorded;
mod released;
mod request;
mod stored;
mod suggestions;
mod work_units;

pub use answer::Listed;
pub use finding_query::FindingQuery;
pub use names::stored_terms;
pub use people::may_list_people;
pub(crate) use released::with_default_seen;
pub use request::{ListQuery, Want};
pub use stored::from_stored;

/// `None` for the report, which has no rows.
pub fn schema(listing: Listing) -> Option<&'static Schema> {
    Some(match listing {
        Listing::Devices => &DEVICES,
        Listing::Findings => &findings::SCHEMA,
        Listing::Connections => &connections::SCHEMA,
        Listing::Exposures => &exposures::SCHEMA,
        Listing::WorkUnits => &work_units::SCHEMA,
        Listing::People => &people::SCHEMA,
        Listing::DetectionRules => &detection_rules::SCHEMA,
        Listing::PolicyRules => &policy_rules::SCHEMA,
        Listing::Report => return None,
    })
}

/// The fields that people ask for most, in that order. By default they are a list's columns.
pub fn common_fields(schema: &Schema) -> Vec<&'static str> {
    let names = match schema.name {
        "devices" => {
            "class,risk,site,care_area,location,vendor,model,os,firmware,life_support,state,ip,serial,asset_tag,owner,seen"
        }
        "work-units" => "status,owner,due,state,site,kind,device,work",
        _ => schema.columns,
    };
    let is_own = |name: &&str| schema.fields.iter().any(|field| field.name == *name);
    names.split(',').filter(is_own).collect()
}

/// Gathers a kind's rows and answers a query. Blocks.
type Job = Box<dyn FnOnce(&ListQuery, Option<&Search<'_>>) -> Result<Listed, Error> + Send>;

impl QueryApi {
    /// Boxed, so that this crate compiles it.
    pub fn list<'a>(
        &'a self,
        requester: &'a Requester,
        query: ListQuery,
    ) -> BoxFuture<'a, Result<Listed, Error>> {
        Box::pin(async move {
            let job = match query.listing {
                Listing::Devices | Listing::Report => {
                    return self
                        .search(requester, move |found| devices(&query, &found.index))
                        .await?;
                }
                Listing::Findings => {
                    let summaries = self.finding_summaries(requester).await?;
                    self.pinned_job(requester, |query, view, devices| {
                        view.read_summaries(summaries);
                        findings::list(query, view, devices)
                    })
                }
                Listing::WorkUnits => self.pinned_job(requester, work_units::list),
                Listing::DetectionRules => self.pinned_job(requester, detection_rules::list),
                Listing::Connections => connections::job(self, requester, &query).await?,
                Listing::Exposures => exposures::job(self.survey(requester).await?),
                Listing::People => people::job(self, requester)?,
                Listing::PolicyRules => policy_rules::job(self, requester, &query).await?,
            };
            // A list that needs no device does not wait for the index.
            match query.needs_devices() {
                true => {
                    self.search(requester, move |found| job(&query, Some(&found.index))).await?
                }
                false => aside(move || job(&query, None)).await?,
            }
        })
    }

    fn pinned_job(
        &self,
        requester: &Requester,
        list: impl FnOnce(&ListQuery, &Pinned<'_>, Option<&Search<'_>>) -> Result<Listed, Error>
        + Send
        + 'static,
    ) -> Job {
        let api = self.clone();
        let requester = Requester {
            moment: requester.moment.clone(),
            ..Requester::new(requester.principal.clone())
        };
        Box::new(move |query, devices| list(query, &api.pinned_for(&requester), devices))
    }
}

fn devices(query: &ListQuery, index: &Search<'_>) -> Result<Listed, Error> {
    let terms = query.all_terms();
    let filter = Filter {
        external: device_filter::external(&terms),
        with_unseen: true,
        terms,
        ..Filter::default()
    };
    let overlap = Cell::new(0);
    let measure = |rows: &mut Vec<u32>| overlap.set(index.overlap_among(rows));
    let listed = query.answer(index.source(), index.population(&filter), &measure)?;
    let limit = (overlap.get() > 0 && matches!(query.want, Want::Page { .. })).then(|| {
        format!(
            "The figures count these as {}, because {} may also be here as seen. To join them, import serial numbers with MAC addresses.",
            counted((listed.summary.total as u64).saturating_sub(overlap.get()), "device"),
            counted(overlap.get(), "listed device")
        )
    });
    Ok(listed.limited_by(Vec::from_iter(limit)))
}
