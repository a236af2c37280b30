//! The import of CVE records, and the watch list that filters it.

use axum::body::Bytes;
use wardmesh_domain::documents::FeedProduct;
use wardmesh_domain::state::size_of_record;
use wardmesh_domain::state::vulnerabilities::imports::{KEY_BYTES_MAX, Part, PartImport};
use wardmesh_files::json;
use wardmesh_model::vulnerabilities::advisories::{DocumentKind, Imported};
use wardmesh_vulnerabilities::advisories::records::CveRecord;
use wardmesh_vulnerabilities::advisories::records::archive::{
    Item, WalkError, Walker, spool_in_memory,
};
use wardmesh_vulnerabilities::advisories::records::sweep::Sweep;
use wardmesh_vulnerabilities::advisories::{self, Csaf};
use wardmesh_vulnerabilities::exposures::{Filter, PRODUCT_LIST_KEY, WatchList, additions};
use wardmesh_vulnerabilities::feeds::is_unrelated;

use super::import::publish;
use crate::http::body::Upload;
use crate::query::inventory::equipment_import::commit as commit_all;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::feeds::commit;

/// The unpacked content of one upload. NVD's largest year has about 300 MiB.
const UNPACKED_BYTES_MAX: u64 = 512 << 20;

/// The encoded records of one upload, and of one command.
const KEPT_BYTES_MAX: usize = 64 << 20;
const COMMAND_BYTES: usize = 1 << 20;

/// The files of an archive that may be unreadable. Each is named.
const FAULTS_MAX: usize = 100;

/// Keys in one command: 4 MiB at their greatest length.
const KEYS_PER_COMMAND: usize = 512;

operations! {
    POST "/api/v1/advisories/watch-list" => update_watch_list: RUN, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/advisories/products" => add_products: RUN, Tenant, Page, Seconds, Never, Bearer;
}

/// Update and get the watch list
///
/// Adds the products of the inventory and of all SBOMs to the list that filters imports of CVE
/// records. `wardmesh advisories update` applies it locally, and sends it to no provider.
/// Returns 409 before apply version 4.
#[describe(tag = "advisories",
    responses((status = 200, body = Object, description = "`products` (pairs of key and generation), \
        `exploited` (CVEs in KEV), `stored` (record IDs) and `overdue` (CVEs in KEV that were filtered out).")))]
async fn update_watch_list(api: Api, asked: Asked) -> Reply {
    api.check_version(&asked, asked.principal.write_documents(Vec::new()))?;
    extend(&api, &asked).await?;
    Ok(Json(stored(&api, &asked).await?).into_response())
}

/// Adds the products that the watch list lacks.
async fn extend(api: &Api, asked: &Asked) -> Result<(), Problem> {
    api.backend.ready_to_read(Consistency::Leader).await.map_err(|cause| api.unready(&cause))?;
    let survey = api.survey(asked).await?;
    let mut keys = aside(move || survey.unwatched()).await?;
    let imports = api.view(asked).published().imports(&asked.principal.tenant);
    if imports.generation_of(PRODUCT_LIST_KEY).is_none() {
        keys.push(PRODUCT_LIST_KEY.to_owned());
    }
    // Such a product stays "not yet assessed".
    keys.retain(|key| key.len() <= KEY_BYTES_MAX);
    for some in keys.chunks(KEYS_PER_COMMAND) {
        let index = commit(api, asked, Intent::WatchProducts(some.to_vec())).await?;
        api.applied_here(index, WAIT_DEFAULT).await?;
    }
    Ok(())
}

async fn stored(api: &Api, asked: &Asked) -> Result<WatchList, Problem> {
    api.backend.ready_to_read(Consistency::Leader).await.map_err(|cause| api.unready(&cause))?;
    let (published, tenant) = (api.view(asked).published(), asked.principal.tenant.clone());
    Ok(aside(move || WatchList::of(&published, &tenant)).await?)
}

/// Add to the list of products
///
/// Used by `wardmesh advisories update` and `advisories import`, for the CVE records that they leave out.
/// A model can then be linked to those products. Returns 409 before apply version 4.
#[describe(tag = "advisories",
    request_body(content = Vec<Object>, description = "Each product's `name`, `is_system`, `words`, `releases` and `systems`."),
    responses((status = 204, description = "The list has the products.")))]
async fn add_products(api: Api, asked: Asked, Upload(bytes): Upload) -> Reply {
    let products = aside(move || json(&bytes)).await?.map_err(|cause| Problem::field("", cause))?;
    let index = list_products(&api, &asked, products).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}

async fn list_products(
    api: &Api,
    asked: &Asked,
    products: Vec<FeedProduct>,
) -> Result<u64, Problem> {
    let published = api.view(asked).published();
    let tenant = asked.principal.tenant.clone();
    let changes = aside(move || additions(&published, &tenant, products)).await?;
    let changes = changes.map_err(|cause| Problem::field("", cause))?;
    let intents = changes.into_iter().map(|change| asked.principal.write_documents(vec![change]));
    Ok(commit_all(api, asked, intents.collect()).await?)
}

/// The CSAF advisories of an archive.
#[derive(Default)]
struct Advisories {
    read: Vec<Csaf>,
    bytes: usize,
    faults: Vec<String>,
}

impl Advisories {
    fn add(&mut self, name: &str, document: &[u8]) -> Result<(), Problem> {
        match advisories::read(document) {
            Ok(described) => {
                self.bytes += size_of_record(&described.publication)
                    + size_of_record(&described.descriptions);
                self.read.push(described);
            }
            Err(cause) => self
                .faults
                .push(format!("{name:.200} was not imported: {:.300}", cause.to_string())),
        }
        if self.bytes > KEPT_BYTES_MAX || self.faults.len() > FAULTS_MAX {
            let cause = format!(
                "The archive has over {} MiB of advisories, or over {FAULTS_MAX} other files: use 'wardmesh advisories import'.",
                KEPT_BYTES_MAX >> 20
            );
            return Err(Problem::new(&kinds::BODY_TOO_LARGE, cause));
        }
        Ok(())
    }
}

/// The wanted records of a file, in groups that fit one command, and its advisories.
fn sweep(
    bytes: &[u8],
    list: WatchList,
    keeps_all: bool,
) -> Result<(Vec<Vec<CveRecord>>, Sweep, Advisories), Problem> {
    let (mut filter, mut sweep) = (Filter::new(list), Sweep::default());
    let (mut groups, mut total) = (Vec::<Vec<CveRecord>>::new(), 0);
    let mut keep = |record: CveRecord| {
        let size = size_of_record(&record);
        match groups.last_mut().filter(|_| {
            total / COMMAND_BYTES == (total + size) / COMMAND_BYTES && size < COMMAND_BYTES
        }) {
            Some(group) => group.push(record),
            None => groups.push(vec![record]),
        }
        total += size;
        let cause = format!(
            "The wanted records exceed {} MiB: use 'wardmesh advisories import'.",
            KEPT_BYTES_MAX >> 20
        );
        if total > KEPT_BYTES_MAX {
            Err(Problem::new(&kinds::BODY_TOO_LARGE, cause))
        } else {
            Ok(())
        }
    };
    let mut advisories = Advisories::default();
    let mut visit = |item: Item<'_>| {
        if let Item::Document { name, bytes } = &item
            && !is_unrelated(bytes)
        {
            return advisories.add(name, bytes);
        }
        let is_wanted = |record: &CveRecord| keeps_all || filter.keeps(record);
        let Some(mut record) = sweep.take(&item, is_wanted) else { return Ok(()) };
        if !keeps_all && !matches!(item, Item::Record { is_alone: true, .. }) {
            filter.trim(&mut record);
        }
        keep(record)
    };
    let walked =
        Walker { budget: &UNPACKED_BYTES_MAX.into(), spool: spool_in_memory, visit: &mut visit }
            .walk(&mut &*bytes);
    walked.map_err(|cause| match cause {
        WalkError::Invalid(cause) | WalkError::Unreadable(cause) => {
            Problem::new(&kinds::INVALID_BODY, format!("{cause}."))
        }
        WalkError::Stopped(problem) => problem,
    })?;
    Ok((groups, sweep, advisories))
}

/// `filter` is a word of `RecordFilters`.
pub(super) async fn import(api: &Api, asked: &Asked, bytes: Bytes, filter: &str) -> Reply {
    if filter == "current" {
        extend(api, asked).await?;
    }
    let (list, keeps_all) = (stored(api, asked).await?, filter == "none");
    let generation = list.latest();
    let wants_products = list.wants_products();
    let (groups, sweep, advisories) = aside(move || sweep(&bytes, list, keeps_all)).await??;
    let part = sweep.part("").filter(|_| filter == "current");
    if groups.is_empty()
        && sweep.filtered == 0
        && advisories.read.is_empty()
        && (part.is_none() || sweep.invalid > 0)
    {
        let cause = sweep
            .reasons
            .first()
            .or(advisories.faults.first())
            .map_or("the file holds no CVE record", String::as_str);
        return Err(Problem::new(&kinds::INVALID_BODY, format!("{cause}.")));
    }
    let records = || groups.iter().flatten();
    let mut imported = Imported {
        kind: DocumentKind::Records,
        id: records().next().map(|one| one.id.clone()).unwrap_or_default(),
        cves: records().count(),
        products: records().flat_map(CveRecord::products).count(),
        remarks: [sweep.remarks(), advisories.faults].concat(),
        filtered: Some(sweep.filtered),
        ..Imported::default()
    };
    let (mut index, now) = {
        let view = api.view(asked);
        (view.applied(), view.at())
    };
    for group in groups {
        index = commit(api, asked, Intent::StoreRecords(group)).await?;
    }
    for described in advisories.read {
        let (at, one) = publish(api, asked, described).await?;
        *imported.advisories.get_or_insert(0) += usize::from(one.skipped.is_none());
        imported.not_understood += one.not_understood;
        imported.remarks.extend(
            one.remarks.iter().map(|remark| format!("{}: {remark}", one.id)).chain(one.skipped),
        );
        index = at;
    }
    if wants_products && sweep.filtered > 0 {
        index =
            index.max(list_products(api, asked, sweep.left_out_products.into_products()).await?);
    }
    if let Some((feed, name)) = part {
        let part = Part { feed, name, generation, as_of: sweep.as_of.unwrap_or(now) };
        index = commit(
            api,
            asked,
            Intent::RecordFeedPart(PartImport { part, filtered_out: sweep.filtered_out }),
        )
        .await?;
    }
    Ok(applied_at(index, Json(imported).into_response()))
}
