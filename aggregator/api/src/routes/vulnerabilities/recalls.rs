//! `/recalls`: FDA device recalls and the equipment that they name.

use std::collections::{BTreeSet, HashMap};

use wardmesh_domain::state::vulnerabilities::feeds::{Feed, Progress};
use wardmesh_domain::state::vulnerabilities::imports::{Part, PartImport};
use wardmesh_domain::state::vulnerabilities::recalls::Recall;
use wardmesh_model::sets::FeedState;
use wardmesh_model::vulnerabilities::exposures::EquipmentView;
use wardmesh_model::vulnerabilities::recalls::{RecallView, RecallsImported};
use wardmesh_vulnerabilities::exposures::{Matcher, OTHER_FILE, Selection, Survey};
use wardmesh_vulnerabilities::recalls;

use super::exposures::with_equipment;
use crate::http::body::Upload;
use crate::http::coverage::coverage_view;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::equipment::equipment_view;

/// Keeps a command below the size limit of a log entry, even if every text has its full length.
const RECALLS_PER_COMMAND: usize = 200;

/// Skipped records that a response names.
const REASONS_MAX: usize = 100;

operations! {
    GET "/api/v1/recalls" => list_recalls: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/recalls/import" => import_recalls: LABEL, Tenant, Page, Seconds, Never, Bearer;
    GET "/api/v1/recalls/{id}" => get_recall: SEE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/recalls/{id}/devices" => list_recalled_devices: SEE, Sites, Page, Seconds, List, Bearer;
}

fn recall_view(recall: &Recall, devices: usize) -> RecallView {
    let Recall { id, firm, product, units, reason, action, status, initiated_on, class } =
        recall.clone();
    let (class, open) = ((class > 0).then_some(class), recall.is_open());
    RecallView {
        id,
        class,
        status,
        open,
        initiated_on,
        firm,
        product,
        units,
        reason,
        action,
        devices,
    }
}

/// A recall and the equipment that it names.
fn find<'a>(survey: &'a Survey, id: &str) -> Result<(&'a Recall, BTreeSet<DeviceId>), Problem> {
    let recalls = &survey.catalogue.recalls;
    let at = recalls.iter().position(|one| one.recall.id.eq_ignore_ascii_case(id));
    let at = at.ok_or_else(|| Problem::no_such("recall", format!("{id:.80}")))?;
    let units = survey.recalled().filter(|(own, _)| *own == at).flat_map(|(_, units)| units);
    Ok((&recalls[at].recall, units.collect()))
}

/// List recalls
///
/// Sorted by ID.
#[describe(tag = "advisories",
    params(
        ("matched" = Option<bool>, Query, description = "Filter by whether any equipment matches."),
        ("open" = Option<bool>, Query, description = "Filter by whether the recall is open."),
        ("device" = Option<String>, Query, description = "Filter by device ID."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<RecallView>)))]
async fn list_recalls(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let (matched, open) = (parameters.read::<bool>("matched")?, parameters.read::<bool>("open")?);
    let survey = api.survey(&asked).await?;
    let device = match parameters.one("device")? {
        Some(name) => Some(api.resolve_any_device(&asked, name).await?),
        None => None,
    };
    let id = device.as_ref().map(|found| found.equipment().id());
    let own: Option<BTreeSet<String>> = device.map(|device| {
        Matcher::new(&survey.catalogue, &Default::default())
            .assess_equipment(&asked.principal.tenant, device.equipment())
            .recalls()
            .map(|one| one.id.clone())
            .collect()
    });
    let mut counts = HashMap::<usize, usize>::new();
    survey.recalled().for_each(|(at, units)| *counts.entry(at).or_default() += units.len());
    let all = survey
        .catalogue
        .recalls
        .iter()
        .enumerate()
        .map(|(at, row)| (&row.recall, counts.get(&at).copied().unwrap_or(0)));
    let wanted = all.filter(|(recall, count)| {
        matched.is_none_or(|matched| matched == (*count > 0))
            && open.is_none_or(|open| open == recall.is_open())
            && own.as_ref().is_none_or(|own| own.contains(&recall.id))
    });
    let taken = paging.take(
        wanted,
        |(recall, _)| recall.id.clone().into_bytes(),
        |(recall, count)| recall_view(recall, *count),
    )?;
    let view = api.view(&asked);
    let (feed, selection) = (
        view.freshness(Feed::Recalls),
        Selection { devices: Vec::from_iter(id), ..Selection::default() },
    );
    let coverage = survey.recall_coverage(&selection, feed.state() == FeedState::Current);
    let meta = fresh.meta(&view).covering(coverage_view(&coverage, Vec::from_iter(feed.warning())));
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, None, None), meta))
}

/// Get a recall
#[describe(tag = "advisories",
    params(("id" = String, Path, description = "FDA recall number."), ReadParameters),
    responses((status = 200, body = RecallView)))]
async fn get_recall(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let survey = api.survey(&asked).await?;
    let (recall, units) = find(&survey, &id)?;
    Ok(fresh.one(api.view(&asked).applied(), recall_view(recall, units.len())))
}

/// List the equipment that a recall names
///
/// Includes CMMS entries that no sensor has seen.
#[describe(tag = "advisories",
    params(("id" = String, Path, description = "FDA recall number."), PageParameters, ReadParameters),
    responses((status = 200, body = List<EquipmentView>)))]
async fn list_recalled_devices(api: Api, Path(id): Path<String>, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let survey = api.survey(&asked).await?;
    let taken =
        paging.take(find(&survey, &id)?.1.into_iter(), |id| id.0.0.to_be_bytes(), |id| *id)?;
    let views = taken
        .items
        .into_iter()
        .filter_map(|id| with_equipment(&api, &asked.principal, &survey, id, equipment_view));
    Ok(fresh.list(
        &asked,
        views.collect(),
        paging.page(taken.last, None, None),
        fresh.meta(&api.view(&asked)),
    ))
}

/// Import openFDA recalls
///
/// Accepts a response of `device/recall.json` or `device/enforcement.json`. Records with the same
/// recall number are combined. Returns 409 before apply version 3.
#[describe(tag = "advisories",
    params(("update" = Option<bool>, Query, description = "The page is part of an update, which \
        records the state of the feed itself.")),
    request_body(description = "The response, at most 50 MiB.", content((Object = "application/json"))),
    responses((status = 200, body = RecallsImported)))]
async fn import_recalls(api: Api, asked: Asked, Upload(bytes): Upload) -> Reply {
    // The feed's state is committed last, and needs a newer apply version than the recalls.
    let progress = Progress { feed: Feed::Recalls, cursor: None, left: None };
    api.check_version(&asked, Intent::UpdateFeed(progress))?;
    let is_update = asked.parameters().read("update")? == Some(true);
    let page = aside(move || recalls::read(&bytes)).await?;
    let recalls::Page { records, total: stated, .. } =
        page.map_err(|cause| Problem::new(&kinds::INVALID_BODY, format!("{cause}.")))?;
    let reasons = records
        .iter()
        .filter_map(|record| record.as_ref().err())
        .take(REASONS_MAX)
        .cloned()
        .collect();
    let (total, mut last) = (records.len(), api.view(&asked).applied());
    let recalls: Vec<Recall> = records.into_iter().flatten().collect();
    for some in recalls.chunks(RECALLS_PER_COMMAND) {
        let (receipt, index) =
            api.decide(&asked, String::new(), Intent::ImportRecalls(some.to_vec())).await?;
        decided(receipt, "recall", &some[0].id)?;
        last = index;
    }
    let (imported, skipped) = (recalls.len(), total - recalls.len());
    if !is_update {
        api.applied_here(last, WAIT_DEFAULT).await?;
        last =
            record_import(&api, &asked, stated.unwrap_or(0).saturating_sub(skipped as u64)).await?;
    }
    Ok(applied_at(
        last,
        Json(RecallsImported { imported, skipped, reasons, total: stated }).into_response(),
    ))
}

/// Dates the feed, and marks it as partial while fewer recalls are stored than a response has announced.
async fn record_import(api: &Api, asked: &Asked, announced: u64) -> Result<u64, Problem> {
    let stored = api.view(asked).freshness(Feed::Recalls);
    let left = u32::try_from(announced.saturating_sub(stored.entries as u64)).unwrap_or(u32::MAX);
    let part =
        Part { feed: Feed::Recalls, name: OTHER_FILE.to_owned(), generation: 0, as_of: stored.now };
    let dated = Intent::RecordFeedPart(PartImport { part, filtered_out: Vec::new() });
    let mut index = super::feeds::commit(api, asked, dated).await?;
    // A small query's only page does not complete a larger one.
    if left > 0 || stored.left.is_some_and(|_| announced >= stored.entries as u64) {
        let progress =
            Progress { feed: Feed::Recalls, cursor: None, left: (left > 0).then_some(left) };
        index = super::feeds::commit(api, asked, Intent::UpdateFeed(progress)).await?;
    }
    Ok(index)
}
