//! Imports an equipment list: reads the file, matches its rows to devices and commits the differences.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::wording::REMOVALS_ADVICE;
use wardmesh_domain::documents::{ListMapping, Unreadable};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::annotations::Values;
use wardmesh_domain::state::inventory::assets::ASSETS_MAX;
use wardmesh_domain::state::inventory::cmms::{ListChange, Lists};
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_files::{Choices, Faults};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::cmms::import::{Plan, changed_values, emptied_fields};
use wardmesh_inventory::cmms::keys;
use wardmesh_inventory::cmms::list::{Line, Reader, Reading};
use wardmesh_inventory::cmms::mapping::{self, Meanings, Usage};
use wardmesh_inventory::cmms::matching::Known;
use wardmesh_inventory::cmms::supplement::{Dates, Details, Versions};
use wardmesh_inventory::cmms::units::Units;
use wardmesh_model::envelope::Consistency;
use wardmesh_model::inventory::equipment_import::{ImportView, RowView, UsageView};
use wardmesh_model::sets::RowStatus;
use wardmesh_model::tables::MissingColumn;

use crate::access::principal::Principal;
use crate::consistency::{RETRY, WAIT_DEFAULT};
use crate::long_reads::visible_devices;
use crate::propose::decided;
use crate::requester::Requester;
use crate::table::table_layout;
use crate::{Error, ErrorKind, QueryApi, aside};

mod parts;

/// Entries that a refusal names.
const NAMED_MAX: usize = 20;

pub(crate) fn usage_view(Usage { text, rows, meaning }: Usage) -> UsageView {
    UsageView { text, rows, meaning }
}

/// How much of the stored list an import may remove.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Removals {
    All,
    /// A tenth of the entries, and no whole field. More stops the import: a wrong file looks like that.
    FewOrStop,
    /// The same, but further entries are kept. A half-written export or a lost permission looks like that.
    FewOrKeep,
    None,
}

/// The result of an import.
pub struct Imported {
    pub view: ImportView,
    /// The entries that the file lacks, and that [`Removals::FewOrKeep`] kept.
    pub kept: Vec<String>,
}

/// Imports a file. Returns a log index that includes the changes, and the result.
pub async fn run(
    api: &QueryApi,
    asked: &Requester,
    request: Request,
    bytes: bytes::Bytes,
    removals: Removals,
) -> Result<(u64, Imported), Error> {
    // This node may not have the latest list yet, or the latest devices.
    let current = api.backend.ready_to_read(Consistency::Linearizable).await;
    current.map_err(|cause| api.unready(&cause))?;
    // The documents are committed last, and need the newest apply version of all parts.
    api.check_version(asked, asked.principal.write_documents(Vec::new()))?;
    let units = api.units(asked).await?;
    let (packs, reader, principal) =
        (api.packs(asked).await?, api.clone(), asked.principal.clone());
    let (imported, intents) = aside(move || {
        request.prepare(&reader, &principal, &packs.knowledge, &units, &bytes, removals)
    })
    .await??;
    Ok((commit_list(api, asked, intents).await?, imported))
}

/// The options of an import.
pub struct Request {
    pub dry_run: bool,
    pub site: Option<SiteId>,
    /// The list's full name, from [`list_name`](wardmesh_inventory::cmms::import::list_name).
    pub list: String,
    /// Rows in the result.
    pub max_rows: usize,
    pub choices: Choices,
    /// `None` for a connector, whose columns are in its settings and so are not remembered.
    pub meanings: Option<Meanings>,
}

impl Request {
    /// The response, and the commands that make it true.
    fn prepare(
        self,
        api: &QueryApi,
        principal: &Principal,
        knowledge: &Knowledge,
        units: &Units,
        bytes: &[u8],
        removals: Removals,
    ) -> Result<(Imported, Vec<Intent>), Error> {
        let (state, tenant) = (|| api.view_of(principal), &principal.tenant);
        let sites: Vec<_> =
            state().sites().map(|site| (site.id.clone(), site.title.clone())).collect();
        if let Some(site) =
            self.site.as_ref().filter(|site| sites.iter().all(|(id, _)| id != *site))
        {
            return Err(Error::no_such("site", site)
                .hint("Add it with 'wardmesh sites add', or use --list."));
        }
        let custom = state().custom_fields();
        let stored = state().document::<ListMapping>(&self.list)?.map(|typed| typed.value);
        let stored = stored.unwrap_or_default();
        let mut mapping = stored.clone();
        if let Some(meanings) = &self.meanings {
            mapping::amend(&mut mapping, &self.choices, meanings, knowledge)
                .map_err(|wrong| Error::parameter(wrong.parameter, wrong.cause))?;
        }
        let lists = state().lists();
        let published = state().published();
        let details = Details::of(&published, tenant).map_err(unreadable)?;
        let has_statuses = lists.entries(tenant, &self.list).any(|entry| {
            let service =
                details.get(&self.list, &entry.locator.key).and_then(|one| one.service.as_ref());
            !entry.asset.listed.is_in_service() || service.is_some_and(|one| one.reason.is_some())
        });
        let reader = Reader {
            has_statuses,
            knowledge,
            sites: &sites,
            site: self.site.as_ref(),
            custom: &custom,
            mapping: &mapping,
        };
        let Reading { mut lines, mut layout, statuses, descriptions } =
            reader.read(bytes, &self.choices).map_err(refusal)?;
        keys::inherit(lists.entries(tenant, &self.list), &mut lines);
        Known::new(visible_devices(api, principal), lists.items(tenant), |id| state().whole_of(id))
            .assign(&self.list, &mut lines);
        let dates = Dates::of(&published, tenant).map_err(unreadable)?;
        dates.defer((&lists, tenant), &self.list, &mut lines);
        details.date_statuses(&self.list, &mut lines, units.service.next_time(state().at()));
        let versions = Versions::of(&published, tenant).map_err(unreadable)?;
        versions.carry_over(&lists, tenant, &self.list, &mut lines);
        let mut supplements = Vec::new();
        let mut firmware_dates = Vec::new();
        if lines.iter().any(Line::is_accepted) {
            firmware_dates = versions.changes(&self.list, &lines);
            let remembered =
                (mapping != stored).then(|| Change::put(&self.list, Vec::new(), &mapping));
            supplements = supplement_intents(
                principal,
                [
                    dates.changes(&self.list, &lines),
                    details.changes(&self.list, &lines),
                    Vec::from_iter(remembered),
                ],
            );
        }
        let mut losses = Vec::new();
        if !lines.iter().any(Line::is_accepted) {
            layout.remarks.push("no row can be imported, so the list is unchanged".to_owned());
        } else if let fields @ [_, ..] = &emptied_fields(&lists, tenant, &self.list, &lines)[..] {
            let lost = format!("no row has a value for {} any more", fields.join(", "));
            let skips_column = self.choices.columns.iter().any(|(_, heading)| heading.is_empty());
            match removals {
                Removals::FewOrKeep | Removals::None => {
                    let detail = format!(
                        "{lost}, so nothing was changed; if that is intended, sync with --allow-removals"
                    );
                    return Err(Error::new(ErrorKind::Refused, detail));
                }
                Removals::FewOrStop if !skips_column => losses.push(lost.clone()),
                Removals::FewOrStop | Removals::All => {}
            }
            layout.remarks.push(format!("{lost}: the import removes the stored values"));
        }
        let [matched, unmatched, refused] =
            [RowStatus::Matched, RowStatus::Unmatched, RowStatus::Refused]
                .map(|status| lines.iter().filter(|line| line.status() == status).count());
        let remarked = lines.iter().filter(|line| !line.remarks.is_empty()).count();
        let rows = select_rows(&lines, self.max_rows);
        let (annotated, values) = changed_values(&lines, |key| state().listed_values(key));
        let mut plan = Plan::new(&lists, tenant, &self.list, lines);
        let missing = plan.removed.len();
        let stored_entries = missing + plan.updated + plan.unchanged;
        let is_many = missing > (stored_entries / 10).max(1);
        let mut kept = Vec::new();
        if removals == Removals::None || removals == Removals::FewOrKeep && is_many {
            kept = plan.removed_names(&lists, tenant, &self.list).collect();
            plan.removed.clear();
        } else if removals == Removals::FewOrStop && is_many {
            let names =
                Vec::from_iter(plan.removed_names(&lists, tenant, &self.list).take(NAMED_MAX));
            let more = match missing - names.len() {
                0 => String::new(),
                count => format!(" and {count} more"),
            };
            losses.push(format!(
                "the file lacks {missing} of its {stored_entries} entries ({}{more})",
                names.join(", ")
            ));
        }
        if !losses.is_empty() && !self.dry_run {
            let detail = format!(
                "The list '{}' is unchanged, because {}. {REMOVALS_ADVICE}",
                self.list,
                losses.join(", and ")
            );
            return Err(Error::new(ErrorKind::Refused, detail));
        }
        // The entries keep their own times for as long as their list is unchanged.
        if plan.added + plan.updated + plan.removed.len() > 0 {
            supplements.extend(supplement_intents(principal, [firmware_dates]));
        }
        let cleared = plan
            .removed_values((&lists, tenant), &self.list, |key| has_values(api, principal, key));
        let room = state().room_in_lists();
        if plan.added > room + plan.removed.len() {
            let detail = format!(
                "Cannot add {} entries: all lists together hold at most {ASSETS_MAX}.",
                plan.added
            );
            return Err(Error::new(ErrorKind::Refused, detail));
        }
        let removed_entries =
            plan.removed_names(&lists, tenant, &self.list).take(self.max_rows).collect();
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
            needs_allow_removals: !losses.is_empty(),
            removed: plan.removed.len(),
            removed_entries,
            layout: table_layout(layout),
            statuses: statuses.into_iter().map(usage_view).collect(),
            descriptions: descriptions.into_iter().map(usage_view).collect(),
            rows,
        };
        if self.dry_run {
            return Ok((Imported { view, kept }, Vec::new()));
        }
        let change = ListChange { site: self.site, ..template(&lists, tenant, &view.list) };
        let intents = [plan.intents(&change, room), cleared, values, supplements];
        let intents = parts::marked(
            &state(),
            (&lists, tenant),
            &view.list,
            intents.into_iter().flatten().collect(),
        )?;
        Ok((Imported { view, kept }, intents))
    }
}

fn refusal(faults: Faults) -> Error {
    let error = Error::field("", &faults);
    let Faults { headings, missing_field: field, .. } = faults;
    let missing_column =
        (!headings.is_empty()).then(|| Box::new(MissingColumn { headings, field }));
    Error { missing_column, ..error }
}

pub(crate) fn unreadable(cause: Unreadable) -> Error {
    Error::new(ErrorKind::Unavailable, format!("The document {cause}."))
}

fn supplement_intents(
    principal: &Principal,
    changes: impl IntoIterator<Item = Vec<Change>>,
) -> Vec<Intent> {
    changes.into_iter().flatten().map(|change| principal.write_documents(vec![change])).collect()
}

fn has_values(api: &QueryApi, principal: &Principal, key: &str) -> bool {
    api.view_of(principal).listed_values(key) != Values::default()
}

/// The commands that delete a list with its tags, custom fields, dates, statuses and mapping.
pub fn removal(
    api: &QueryApi,
    principal: &Principal,
    lists: &Lists,
    name: &str,
) -> Result<Vec<Intent>, Error> {
    let (tenant, published) = (&principal.tenant, api.view_of(principal).published());
    let plan = Plan::removal(lists, tenant, name);
    let cleared = plan.removed_values((lists, tenant), name, |key| has_values(api, principal, key));
    let dates = Dates::of(&published, tenant).map_err(unreadable)?.changes(name, &[]);
    let details = Details::of(&published, tenant).map_err(unreadable)?.changes(name, &[]);
    let versions = Versions::of(&published, tenant).map_err(unreadable)?.changes(name, &[]);
    let mapping = api
        .view_of(principal)
        .document::<ListMapping>(name)?
        .map(|_| Change::delete::<ListMapping>(name));
    // The entries go last, so that an interrupted removal can be repeated.
    let intents = [
        cleared,
        supplement_intents(principal, [dates, details, versions, Vec::from_iter(mapping)]),
        plan.intents(&template(lists, tenant, name), 0),
    ];
    parts::marked(&api.view_of(principal), (lists, tenant), name, intents.concat())
}

fn select_rows(lines: &[Line], most: usize) -> Vec<RowView> {
    let mut lines: Vec<_> = lines.iter().collect();
    lines.sort_by_key(|line| (line.errors.is_empty(), line.remarks.is_empty()));
    lines.truncate(most);
    lines.sort_by_key(|line| line.line);
    let view = |line: &Line| RowView {
        line: line.line as u64,
        status: line.status(),
        matched_by: line.matched_by.map(str::to_owned),
        device: line.listed.device,
        errors: line.errors.clone(),
        remarks: line.remarks.clone(),
    };
    lines.into_iter().map(view).collect()
}

/// Retries for all parts of one import, enough to outlast a change of leader.
const TRIES: u32 = 30;

/// An empty change to the list as it is in `lists`.
pub fn template(lists: &Lists, tenant: &TenantId, name: &str) -> ListChange {
    let (site, base) =
        lists.list(tenant, name).map(|list| (list.site.clone(), list.revision)).unwrap_or_default();
    let import = getrandom::u64().unwrap_or(base);
    ListChange { list: name.to_owned(), site, import, base, ..ListChange::default() }
}

/// Commits a change of a list. The records of its units follow them to their new IDs, and devices get the newest firmware.
pub async fn commit_list(
    api: &QueryApi,
    asked: &Requester,
    intents: Vec<Intent>,
) -> Result<u64, Error> {
    if intents.is_empty() {
        return Ok(api.view(asked).applied());
    }
    let earlier = api.units(asked).await?;
    commit(api, asked, intents).await?;
    api.relocate_records(&asked.principal.tenant, Some(earlier)).await?;
    api.correct_firmware(&asked.principal.tenant).await?;
    Ok(api.view(asked).applied())
}

/// Commits every part, even if the caller disconnects. Returns a log index that includes them.
pub async fn commit(api: &QueryApi, asked: &Requester, intents: Vec<Intent>) -> Result<u64, Error> {
    let task = tokio::spawn(propose_all(api.clone(), asked.principal.clone(), intents));
    let index =
        task.await.map_err(|cause| Error::new(ErrorKind::Internal, cause.to_string()))??;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(index)
}

async fn propose_all(
    api: QueryApi,
    principal: Principal,
    intents: Vec<Intent>,
) -> Result<u64, Error> {
    let (mut index, mut tries) = (api.view_of(&principal).applied(), 0);
    for (done, intent) in intents.into_iter().enumerate() {
        let (tenant, by) = (principal.tenant.clone(), principal.name.clone());
        let action = Action::Decide(Decision { tenant, by, reason: String::new(), intent });
        let receipt;
        (receipt, index) = loop {
            match api.agree(&principal, action.clone()).await {
                Err(problem) if problem.kind.is_node_fault() && tries < TRIES => tries += 1,
                Err(problem) if done > 0 => {
                    return Err(
                        problem.hint("Part of the change was made. Repeat the request to finish.")
                    );
                }
                agreed => break agreed?,
            }
            tokio::time::sleep(RETRY).await;
        };
        decided(receipt, "import", "")?;
    }
    Ok(index)
}
