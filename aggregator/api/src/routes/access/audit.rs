//! `/audit`: the audit log of changes and denied requests.

use data_encoding::HEXLOWER;
use wardmesh_domain::state::audit::{AuditEntry, AuditRecord};
use wardmesh_inventory::summary::display_name;
use wardmesh_model::access::audit::DeedView;
use wardmesh_store::Store;
use wardmesh_store::audit::AuditFiles;

use crate::http::page::take;
use crate::http::permits::Permit;
use crate::query::consistency::RETRY;
use crate::query::format::given;
use crate::query::view::Pinned;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/audit" => list_audit_entries: AUDIT, Tenant, Page, Seconds, List, Bearer;
}

/// The permission to read the log.
pub(crate) const PERMIT: Permit = OPERATIONS.own[0].permit;

fn deed_view(view: &Pinned<'_>, record: &AuditRecord) -> DeedView {
    let (deed, provenance) = (&record.entry, record.provenance.as_ref());
    DeedView {
        tenant: deed.tenant.clone(),
        number: deed.place,
        at: deed.at.to_string(),
        by: deed.by.clone(),
        from: given(&deed.from),
        what: deed.what.clone(),
        about: deed.about.clone(),
        title: match (deed.about.parse(), deed.about.parse()) {
            (Ok(id), _) => view.finding(id).map(|(finding, _)| view.display_title(&finding)),
            (_, Ok(id)) => view.device(id).map(|device| display_name(&device)),
            _ => None,
        },
        detail: deed.detail.clone(),
        reason: given(&deed.reason),
        hash: HEXLOWER.encode(&deed.hash()),
        previous: HEXLOWER.encode(&deed.previous),
        person: view.person(&deed.by).map(|person| person.name),
        credential: provenance.and_then(|one| given(&one.credential)),
        issuer: provenance.and_then(|one| given(&one.issuer)),
    }
}

/// The node's audit files, unless it is still fetching them. `retained` is the number of the state's oldest entry.
pub(crate) fn files(api: &Api, retained: u64) -> Result<Option<&AuditFiles>, Problem> {
    let files = api.backend.store().and_then(Store::audit);
    if files.is_some_and(|files| files.awaits_peers(retained)) {
        let detail = "This node is still fetching older audit entries from the others.";
        return Err(Problem::new(&kinds::UNAVAILABLE, detail).retry_after(RETRY));
    }
    Ok(files)
}

pub(crate) fn unreadable(cause: &std::io::Error) -> Problem {
    Problem::new(&kinds::UNAVAILABLE, format!("The audit log cannot be read: {cause}.")).hint(
        "If a file is damaged, move it away and restart the node, which fetches it from another.",
    )
}

/// List audit log entries
///
/// Returns changes and denied requests, newest first. They are kept for `retention.audit_days`, by default six years.
#[describe(tag = "audit",
    params(("about" = Option<Vec<String>>, Query, description = "Filter by target resource ID."),
        ("by" = Option<Vec<String>>, Query, description = "Filter by actor."),
        ("what" = Option<Vec<String>>, Query, description = "Filter by action, such as `denied`."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<DeedView>)))]
async fn list_audit_entries(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let node = api.clone();
    api.read_pinned(asked, move |state, asked| {
        let parameters = asked.parameters();
        let [about, by, what] =
            ["about", "by", "what"].map(|name| parameters.all(name).collect::<Vec<_>>());
        let any = |wanted: &[&str], is: &str| wanted.is_empty() || wanted.contains(&is);
        let before = paging.after(|key| Some(u64::from_be_bytes(key.try_into().ok()?)))?;
        let copy = |entry: &AuditEntry| AuditRecord {
            entry: entry.clone(),
            provenance: state.provenance(entry).cloned(),
        };
        let page_of = |records: &mut dyn Iterator<Item = AuditRecord>| {
            take(
                records,
                (paging.limit, usize::MAX),
                |record| record.entry.place.to_be_bytes().to_vec(),
                |AuditRecord { entry, .. }| {
                    any(&about, &entry.about) && any(&by, &entry.by) && any(&what, &entry.what)
                },
                |record| deed_view(state, record),
            )
        };
        let (tenant, retained) = (&asked.principal.tenant, state.retained_audit_from());
        let (files, unready) = match files(&node, retained) {
            Ok(files) => (files, None),
            Err(problem) => (None, Some(Err(problem))),
        };
        let older = files.into_iter().flat_map(|files| files.entries(tenant, retained, before));
        let older = older.map(|record| record.map_err(|cause| unreadable(&cause))).chain(unready);
        let mut failure = None;
        let older =
            older.map_while(|record| record.map_err(|problem| failure = Some(problem)).ok());
        let taken = page_of(&mut state.audit_entries(before).map(copy).chain(older));
        failure.map_or(Ok(()), Err)?;
        let page = paging.page(taken.last, None, None);
        Ok(fresh.list(asked, taken.items, page, fresh.meta(state)))
    })
    .await
}
