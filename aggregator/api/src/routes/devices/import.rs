//! `POST /devices/import`: replaces an equipment list, or previews doing so.

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use utoipa::ToSchema;
use wardmesh_analysis::cmms::import::{Plan, changed_values, emptied_fields, list_name};
use wardmesh_analysis::cmms::list::{Line, Reader};
use wardmesh_analysis::cmms::matching::Known;
use wardmesh_analysis::files::Choices;
use wardmesh_common::id::SiteId;
use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::state::assets::ASSETS_MAX;
use wardmesh_domain::state::cmms::{DEFAULT_LIST, ListChange};
use wardmesh_domain::state::intents::Intent;

use super::lists::{commit, template};
use crate::Api;
use crate::access::principal::Principal;
use crate::backend::Consistency;
use crate::http::body::Table;
use crate::http::consistency::applied_at;
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, kinds};
use crate::http::table::{TableLayout, TableParameters};
use crate::query::exposures::{aside, visible_devices};

/// Result of a CMMS inventory import.
#[derive(Debug, Serialize, ToSchema)]
pub(in crate::routes) struct ImportView {
    /// Whether this was a dry run that changed nothing.
    dry_run: bool,
    /// Name of the list.
    list: String,
    /// Number of rows matched to a device.
    pub(in crate::routes) matched: usize,
    /// Number of rows with no matching device.
    pub(in crate::routes) unmatched: usize,
    /// Number of rejected rows.
    pub(in crate::routes) refused: usize,
    /// Number of rows with remarks.
    pub(in crate::routes) remarked: usize,
    /// Number of new entries.
    pub(in crate::routes) added: usize,
    /// Number of entries with changed values.
    pub(in crate::routes) updated: usize,
    /// Number of entries that already had these values.
    pub(in crate::routes) unchanged: usize,
    /// Number of rows whose tags or custom fields changed.
    #[serde(skip_serializing_if = "is_zero")]
    annotated: usize,
    /// The entries that a connector keeps although they are not in the file.
    #[serde(skip)]
    pub(in crate::routes) kept: usize,
    /// Number of entries that are not in the file and are removed from the list.
    pub(in crate::routes) removed: usize,
    /// Asset tag, serial number or MAC address of each removed entry.
    pub(in crate::routes) removed_entries: Vec<String>,
    #[serde(flatten)]
    pub(in crate::routes) layout: TableLayout,
    /// Result for each row.
    pub(in crate::routes) rows: Vec<RowView>,
}

/// Import result for one row.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ImportedRow)]
pub(in crate::routes) struct RowView {
    /// Line in the file, counted from 1.
    pub(in crate::routes) line: u64,
    /// Result: `matched`, `unmatched` (no such device was observed) or `refused`.
    status: &'static str,
    /// Identifier that matched: `serial`, `asset_tag`, `mac` or `ip`.
    matched_by: Option<&'static str>,
    /// ID of the matched device.
    pub(in crate::routes) device: Option<String>,
    /// Reasons for rejecting the row.
    pub(in crate::routes) errors: Vec<String>,
    /// Ignored cells and doubts, if there are any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(in crate::routes) remarks: Vec<String>,
}

/// Import a CMMS inventory
///
/// Accepts CSV or xlsx with a header row. Fields: `asset_tag`, `serial`, `mac`, `ip`, `site`, `name`,
/// `class`, `manufacturer`, `model`, `firmware`, `os`, `owner`, `location`, `care_area`,
/// `criticality`, `life_support`. Rows are matched by observed serial number, then MAC address, then
/// assigned serial number, asset tag and IP address. Matched devices take the row's values. Replaces
/// the list that `site` and `list` select, or else the default list. Both return 409 at apply version 1.
#[utoipa::path(post, path = "/devices/import", tag = "devices",
    operation_id = "import_devices",
    request_body(content = String, content_type = "text/csv", description = "CMMS inventory as \
        CSV or xlsx, at most 50 MiB."),
    params(("dry_run" = Option<bool>, Query, description = "Report the result without changing \
            anything."),
        ("site" = Option<String>, Query, description = "Replace the list of this site."),
        ("list" = Option<String>, Query, description = "Replace the list with this name."),
        ("max_rows" = Option<u32>, Query, description = "Return at most this many `rows` and \
            `removed_entries`, preferring rows with errors or remarks."),
        TableParameters),
    responses((status = 200, body = ImportView)))]
pub(super) async fn import(
    State(api): State<Api>,
    asked: Asked,
    Table(bytes): Table,
) -> Result<Response, Problem> {
    let (index, view) = run(&api, &asked, bytes, Removals::All).await?;
    aside(move || applied_at(index, Json(view).into_response())).await
}

/// How much of the stored list an import may remove.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::routes) enum Removals {
    All,
    /// A tenth of the entries, and no whole field. A half-written export or a lost permission looks like more.
    Few,
    None,
}

/// Imports with the parameters of `asked`.
pub(in crate::routes) async fn run(
    api: &Api,
    asked: &Asked,
    bytes: axum::body::Bytes,
    removals: Removals,
) -> Result<(u64, ImportView), Problem> {
    let request = Request::read(asked)?;
    // This node may not have the latest list yet, or the latest devices.
    let current = api.backend.ready_to_read(Consistency::Linearizable).await;
    current.map_err(|cause| api.unready(&cause))?;
    if request.list != DEFAULT_LIST {
        api.check_version(asked, Intent::ChangeList(ListChange::default()))?;
    }
    let (packs, reader, principal) =
        (api.packs(asked).await?, api.clone(), asked.principal.clone());
    let (view, intents) =
        aside(move || request.prepare(&reader, &principal, &packs.knowledge, &bytes, removals))
            .await??;
    Ok((commit(api, asked, intents).await?, view))
}

const fn is_zero(count: &usize) -> bool {
    *count == 0
}

struct Request {
    dry_run: bool,
    site: Option<SiteId>,
    list: String,
    max_rows: usize,
    choices: Choices,
}

impl Request {
    fn read(asked: &Asked) -> Result<Self, Problem> {
        let parameters = asked.parameters();
        let site = parameters.read("site")?;
        Ok(Self {
            dry_run: parameters.read("dry_run")?.unwrap_or(false),
            list: list_name(site.as_ref(), parameters.one("list")?)
                .map_err(|why| Problem::parameter("list", why))?,
            site,
            max_rows: parameters.read("max_rows")?.unwrap_or(usize::MAX),
            choices: TableParameters::read(&parameters)?,
        })
    }

    /// The response, and the commands that make it true.
    fn prepare(
        self,
        api: &Api,
        principal: &Principal,
        knowledge: &Knowledge,
        bytes: &[u8],
        removals: Removals,
    ) -> Result<(ImportView, Vec<Intent>), Problem> {
        let (state, tenant) = (|| api.view_of(principal), &principal.tenant);
        let sites: Vec<_> =
            state().sites().map(|site| (site.id.clone(), site.title.clone())).collect();
        if let Some(site) =
            self.site.as_ref().filter(|site| sites.iter().all(|(id, _)| id != *site))
        {
            return Err(Problem::no_such("site", site)
                .hint("Add it with 'wardmesh sites add', or use --list."));
        }
        let has_fields = state().apply_version() >= 3;
        let custom = has_fields.then(|| state().custom_fields());
        let reader = Reader {
            knowledge,
            sites: &sites,
            site: self.site.as_ref(),
            custom: custom.as_deref(),
        };
        let (mut lines, mut layout) =
            reader.read(bytes, &self.choices).map_err(|faults| Problem::field("", faults))?;
        let lists = state().lists();
        let is_v1 = state().apply_version() < 2;
        Known::new(visible_devices(api, principal), lists.items(tenant), |id| state().whole_of(id))
            .assign(&self.list, &mut lines);
        if !lines.iter().any(Line::is_accepted) {
            layout.remarks.push("no row can be imported, so the list is unchanged".to_owned());
        } else if let fields @ [_, ..] = &emptied_fields(&lists, tenant, &self.list, &lines)[..] {
            let lost = format!("no row has a value for {} any more", fields.join(", "));
            if removals != Removals::All {
                let detail = format!(
                    "{lost}, so nothing was changed; if that is intended, sync with --allow-removals"
                );
                return Err(Problem::new(&kinds::REFUSED, detail));
            }
            layout.remarks.push(format!("{lost}: the import removes the stored values"));
        }
        if is_v1 && lines.iter().any(|line| line.shares_name) {
            layout.remarks.push(
                "until 'wardmesh cluster upgrade', only the last row with each tag is listed"
                    .to_owned(),
            );
        }
        let [matched, unmatched, refused] = ["matched", "unmatched", "refused"]
            .map(|status| lines.iter().filter(|line| line.status() == status).count());
        let remarked = lines.iter().filter(|line| !line.remarks.is_empty()).count();
        let rows = RowView::select(&lines, self.max_rows);
        let (annotated, values) = changed_values(&lines, |key| state().listed_values(key));
        let mut plan = if is_v1 {
            Plan::version_1(&lists, tenant, lines)
        } else {
            Plan::new(&lists, tenant, &self.list, lines)
        };
        let missing = plan.removed.len();
        let may_remove = match removals {
            Removals::All => true,
            Removals::Few => missing <= ((missing + plan.updated + plan.unchanged) / 10).max(1),
            Removals::None => false,
        };
        if !may_remove {
            plan.removed.clear();
        }
        let room = state().room_in_lists();
        if plan.added > room + plan.removed.len() {
            let detail = format!(
                "Cannot add {} entries: all lists together hold at most {ASSETS_MAX}.",
                plan.added
            );
            return Err(Problem::new(&kinds::REFUSED, detail));
        }
        let view = ImportView {
            dry_run: self.dry_run,
            list: self.list,
            matched,
            unmatched,
            refused,
            remarked,
            added: plan.added,
            updated: plan.updated,
            unchanged: plan.unchanged,
            annotated,
            kept: missing - plan.removed.len(),
            removed: plan.removed.len(),
            removed_entries: plan
                .removed
                .iter()
                .take(self.max_rows)
                .map(|key| key.trim_end().to_owned())
                .collect(),
            layout: layout.into(),
            rows,
        };
        let intents = match (self.dry_run, is_v1) {
            (true, _) => Vec::new(),
            (false, true) => plan.version_1_intents(state().next_list()),
            (false, false) => plan.intents(
                &ListChange { site: self.site, ..template(&lists, tenant, &view.list) },
                room,
            ),
        };
        Ok((
            view,
            intents.into_iter().chain(values.into_iter().filter(|_| !self.dry_run)).collect(),
        ))
    }
}

impl RowView {
    fn select(lines: &[Line], most: usize) -> Vec<Self> {
        let mut lines: Vec<_> = lines.iter().collect();
        lines.sort_by_key(|line| (line.errors.is_empty(), line.remarks.is_empty()));
        lines.truncate(most);
        lines.sort_by_key(|line| line.line);
        let view = |line: &Line| Self {
            line: line.line as u64,
            status: line.status(),
            matched_by: line.matched_by,
            device: line.listed.device.map(|device| device.to_string()),
            errors: line.errors.clone(),
            remarks: line.remarks.clone(),
        };
        lines.into_iter().map(view).collect()
    }
}
