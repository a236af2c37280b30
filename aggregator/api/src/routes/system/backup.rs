//! `GET /cluster/snapshot`: this node's snapshot as a file. It holds the whole replicated state, with the credentials' hashes.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{HeaderValue, header};
use futures::stream;
use tokio::sync::OwnedSemaphorePermit;
use wardmesh_domain::documents::{BackupSchedule, LatestBackup};
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_model::system::backup::BackupReport;
use wardmesh_store::audit::AuditBundle;
use wardmesh_store::rollups::Bundle;

use super::members::built;
use crate::backend::Backup;
use crate::http::body;
use crate::query::consistency::RETRY;
use crate::query::inventory::traffic::rebuilding;
use crate::routes::access::audit;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/cluster/snapshot" => save_snapshot: RUN, Cluster, Page, Seconds, ByHandler, Bearer;
    GET "/api/v1/cluster/archive" => save_archive: RUN, Cluster, Page, Seconds, ByHandler, Bearer;
    GET "/api/v1/cluster/rollups" => save_rollups: RUN, Cluster, Page, Seconds, ByHandler, Bearer;
    GET "/api/v1/cluster/audit" => save_audit: RUN, Cluster, Page, Seconds, ByHandler, Bearer;
    POST "/api/v1/cluster/backups" => report_backup: RUN, Cluster, Page, Seconds, Never, Bearer;
}

/// Download a snapshot for backup
///
/// Returns the latest snapshot of the node serving the request. With `min_index`, builds a new one
/// if none includes that log index. Checksums in the file detect an incomplete download.
/// A complete one becomes `latest_backup` in the cluster status.
#[describe(tag = "cluster", operation_id = "save",
    params(ReadParameters),
    responses((status = 200, body = String, content_type = "application/octet-stream")))]
async fn save_snapshot(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    api.freshen(&asked, Consistency::Local).await?;
    let index = parameters.read("min_index")?.unwrap_or(0);
    let permit = api.scanner()?;
    let backup = built(&api, api.backend.backup(index)).await?;
    api.record_export(&asked.principal, "the agreed state".to_owned(), String::new());
    let (index, bytes) = (backup.index, backup.length);
    Ok(download(backup, permit, move || record_backup(api, asked, index, bytes)))
}

/// Download the traffic rollups for backup
///
/// Returns the rollups of the node serving the request, for all tenants, as one checksummed file.
#[describe(tag = "cluster",
    params(ReadParameters),
    responses((status = 200, body = String, content_type = "application/octet-stream")))]
async fn save_rollups(api: Api, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Local).await?;
    if api.rollups()?.is_rebuilding() {
        return Err(rebuilding().into());
    }
    let (permit, node, index) = (api.scanner()?, api.clone(), api.view(&asked).applied());
    let cluster = api.view(&asked).cluster().ok_or_else(Problem::not_initialised)?;
    let failed = |cause| {
        Problem::new(&kinds::UNAVAILABLE, format!("The rollups cannot be written: {cause}."))
    };
    let bundle = aside(move || Bundle::of(node.rollups()?, cluster).map_err(failed)).await??;
    api.record_export(&asked.principal, "the traffic rollups".to_owned(), String::new());
    let length = bundle.length();
    let file = Arc::new(move |buffer: &mut [u8], offset| bundle.read_at(buffer, offset));
    Ok(download(Backup { index, length, file }, permit, || ()))
}

/// Download the older audit log for backup
///
/// Returns the entries that a snapshot no longer holds, for all tenants, as one checksummed file.
#[describe(tag = "cluster",
    params(ReadParameters),
    responses((status = 200, body = String, content_type = "application/octet-stream"),
        (status = 204, description = "A snapshot holds the whole audit log.")))]
async fn save_audit(api: Api, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Local).await?;
    let (permit, node, index) = (api.scanner()?, api.clone(), api.view(&asked).applied());
    let cluster = api.view(&asked).cluster().ok_or_else(Problem::not_initialised)?;
    let caller = asked.principal.clone();
    let bundle = api.read_pinned(asked, move |state, _| {
        let retained = state.retained_audit_from();
        let Some(files) = audit::files(&node, retained)? else { return Ok(None) };
        AuditBundle::of(files, cluster, retained).map_err(|cause| audit::unreadable(&cause))
    });
    let Some(bundle) = bundle.await? else {
        return Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()));
    };
    api.record_export(&caller, "the older audit log".to_owned(), String::new());
    let length = bundle.length();
    let file = Arc::new(move |buffer: &mut [u8], offset| bundle.read_at(buffer, offset));
    Ok(download(Backup { index, length, file }, permit, || ()))
}

/// Download a file of the event archive for backup
///
/// Returns the oldest file with entries from `from` through `through` that the node serving the
/// request has, for all tenants. The file states its own range and has checksums.
#[describe(tag = "cluster",
    params(
        ("from" = Option<u64>, Query, description = "First wanted log index; 0 by default."),
        ("through" = Option<u64>, Query, description = "Last wanted log index. The node \
            archives these entries if it has not yet, and answers 503 meanwhile."),
        ReadParameters),
    responses((status = 200, body = String, content_type = "application/octet-stream"),
        (status = 204, description = "The archive has none of these entries.")))]
async fn save_archive(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let (from, through) =
        (parameters.read("from")?.unwrap_or(0), parameters.read::<u64>("through")?);
    if through.is_some_and(|through| through < from) {
        return Err(Problem::parameter("through", "must not be less than 'from'"));
    }
    api.freshen(&asked, Consistency::Local).await?;
    let (store, index) = (api.backend.store(), api.view(&asked).applied());
    let later = |detail: String| Problem::new(&kinds::UNAVAILABLE, detail).retry_after(RETRY);
    let found = store.and_then(|store| store.archive().file_from(from));
    if let (None, Some(store), Some(through)) = (&found, store, through)
        && store.history_from() <= through
    {
        store.want_archived(through.min(index));
        return Err(later(format!("Log entry {from} is not archived yet.")));
    }
    let Some(found) = found.filter(|file| through.is_none_or(|last| file.first <= last)) else {
        return Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()));
    };
    let permit = api.scanner()?;
    let file = aside(move || File::open(found.path)).await?;
    let file = file.map_err(|cause| later(format!("The archive file cannot be read: {cause}.")))?;
    let about = format!("the archived entries {} to {}", found.first, found.through);
    api.record_export(&asked.principal, about, String::new());
    let file = Arc::new(move |buffer: &mut [u8], offset| file.read_at(buffer, offset));
    Ok(download(Backup { index, length: found.bytes, file }, permit, || ()))
}

/// Report the outcome of a scheduled backup
///
/// A failure, or no further report within `max_age`, raises the finding `backup-failing`.
#[describe(tag = "cluster",
    request_body = BackupReport, responses((status = 204, description = "The outcome is recorded.")))]
async fn report_backup(
    api: Api,
    asked: Asked,
    body::Body(body): body::Body<BackupReport>,
) -> Reply {
    let age = wardmesh_common::time::span(&body.max_age).filter(|age| !age.is_zero());
    let age =
        age.ok_or_else(|| Problem::field("/max_age", "'max_age' must be a duration such as 26h"))?;
    let mut schedule = BackupSchedule { at: api.view(&asked).at(), ..BackupSchedule::default() };
    (schedule.due, schedule.is_encrypted) = (schedule.at.plus(age), body.encrypted);
    schedule.error = body.error.map(|cause| reason(&cause, true)).transpose()?;
    let intent = asked.principal.write_documents(vec![Change::put(
        LatestBackup::KEY,
        Vec::new(),
        &schedule,
    )]);
    commit(&api, &asked, "", intent, ("backup", String::new())).await
}

/// Calls `at_end` when the last byte has been read for the client.
fn download(
    backup: Backup,
    permit: OwnedSemaphorePermit,
    at_end: impl FnOnce() + Send + 'static,
) -> Response {
    let (index, length) = (backup.index, backup.length);
    let mut response = Response::new(sent(backup, permit, at_end));
    let kind = HeaderValue::from_static("application/octet-stream");
    response.headers_mut().insert(header::CONTENT_TYPE, kind);
    response.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from(length));
    applied_at(index, response)
}

/// Stores the time and size of a backup. The download does not wait for this, because it must work without a quorum.
fn record_backup(api: Api, asked: Asked, index: u64, bytes: u64) {
    tokio::spawn(async move {
        let backup = LatestBackup { at: api.view(&asked).at(), bytes, index };
        let change = Change::put(LatestBackup::KEY, Vec::new(), &backup);
        let intent = asked.principal.write_documents(vec![change]);
        let stored = api.decide(&asked, String::new(), intent).await;
        if let Err(problem) = stored.and_then(|(receipt, _)| decided(receipt, "backup", index)) {
            tracing::info!(cause = problem.message(), "the time of a backup was not recorded");
        }
    });
}

/// Reads the file as fast as the client takes it.
fn sent(
    backup: Backup,
    permit: OwnedSemaphorePermit,
    at_end: impl FnOnce() + Send + 'static,
) -> Body {
    let begin = (Arc::new(backup), permit, 0, Some(at_end));
    Body::from_stream(stream::try_unfold(
        begin,
        |(backup, permit, offset, mut at_end)| async move {
            if offset >= backup.length {
                return Ok(None);
            }
            let reading = Arc::clone(&backup);
            let part = tokio::task::spawn_blocking(move || reading.part(offset)).await;
            let part = part.map_err(io::Error::other)??;
            let next = offset + part.len() as u64;
            // The server does not poll a body again once it has `Content-Length` bytes.
            if let Some(at_end) = at_end.take_if(|_| next >= backup.length) {
                at_end();
            }
            Ok::<_, io::Error>(Some((part, (backup, permit, next, at_end))))
        },
    ))
}
