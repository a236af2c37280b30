//! `/cluster`: the status and digest of each node, and the cluster's initialisation.
//!
//! By default the answer is this node's own knowledge, because it is read when the cluster is broken.

use wardmesh_domain::documents::LatestBackup;
use wardmesh_domain::state::detection::retired_nodes::RetiredNode;
use wardmesh_domain::state::storage::digest::{DIGESTS_MAX, Digest};
use wardmesh_model::envelope::Page;
use wardmesh_model::system::cluster::{
    BackupView, ClusterFounded, ClusterView, DigestView, MemberStatusView, MemberView, NewCluster,
    RaftRole, RetiredView,
};

use crate::backend::{ClusterStatus, InitError, InitRequest, Member, MemberStatus};
use crate::http::page::LIMIT_MAX;
use crate::query::consistency::RETRY;
use crate::query::format::{hex, millis};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/cluster" => get_cluster: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/init" => init_cluster: RULE, Cluster, Page, Seconds, Never, Bearer;
    GET "/api/v1/cluster/members" => list_members: SEE, Sites, Page, Seconds, List, Bearer;
}

pub(crate) fn backup_view(LatestBackup { at, bytes, index }: LatestBackup) -> BackupView {
    BackupView { at: time(at), bytes, index }
}

pub(crate) fn retired_view(node: &RetiredNode) -> RetiredView {
    RetiredView { id: node.id, at: time(node.at) }
}

pub(crate) fn digest_view(digest: Digest) -> DigestView {
    DigestView { index: digest.index, value: hex(digest.value) }
}

pub(crate) fn member_view(member: Member) -> MemberView {
    MemberView {
        id: member.id,
        name: member.name,
        raft_address: member.raft_address,
        ingest_address: member.ingest_address,
        http_address: member.http_address,
        voter: member.voter,
    }
}

/// Get cluster status
///
/// With `digest_at`, returns only the fields needed to compare replicas.
#[describe(tag = "cluster", operation_id = "cluster",
    params(
        ("digest_at" = Option<String>, Query,
            description = "A log index, or `latest`. Selects the latest digest at or before that \
                index, which is equal on all nodes. A node retains its latest 1,024 digests."),
        ReadParameters),
    responses((status = 200, body = ClusterView)))]
async fn get_cluster(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let wanted = parameters.one("digest_at")?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let ClusterStatus { node_id, leader, term, committed, members, .. } = api.backend.status();
    let state = api.view(&asked);
    let digest = digest_view(digest(&state, wanted)?);
    let applied = state.applied();
    let whole = wanted.is_none();
    // The status must answer during an upgrade, when a newer node may have written the document.
    let backup = state.document::<LatestBackup>(LatestBackup::KEY).ok();
    let backup = backup.filter(|_| whole && asked.principal.runs_the_cluster());
    let view = ClusterView {
        cluster: whole.then(|| state.cluster().map(|id| id.to_string())),
        node_id,
        leader,
        term,
        // Read before the state, which may have gone on since.
        committed: whole.then(|| committed.max(applied)),
        applied,
        members: whole.then(|| members.into_iter().map(member_view).collect()),
        retired: whole.then(|| state.retired_nodes().map(retired_view).collect()),
        digest,
        latest_backup: backup.map(|stored| stored.map(|one| backup_view(one.value))),
    };
    Ok(fresh.one(applied, view))
}

fn digest(state: &View<'_>, wanted: Option<&str>) -> Result<Digest, Problem> {
    let Some(text) = wanted.filter(|text| *text != "latest") else { return Ok(state.digest()) };
    let cause = "expected a log index or 'latest'";
    let index = text.parse().map_err(|_| Problem::parameter("digest_at", cause))?;
    state.digest_at(index).ok_or_else(|| {
        let applied = state.applied();
        let detail = format!(
            "No digest for log index {index}: this node has applied {applied} and retains its \
             latest {DIGESTS_MAX} digests."
        );
        let problem = Problem::new(&kinds::DIGEST_NOT_KEPT, detail).at("digest_at");
        if index > applied {
            problem.hint("Add min_index to wait for that index.")
        } else {
            problem
        }
    })
}

fn member_status_view(status: MemberStatus, committed: u64) -> MemberStatusView {
    let role = match (status.leads, status.member.voter) {
        (true, _) => RaftRole::Leader,
        (false, true) => RaftRole::Follower,
        (false, false) => RaftRole::Learner,
    };
    MemberStatusView {
        member: member_view(status.member),
        role,
        matched: status.matched,
        lag: status.matched.map(|matched| committed.saturating_sub(matched)),
        last_contact_ms: status.last_contact.map(millis),
        version: status.version,
        clock_offset_ms: status.clock_offset,
    }
}

/// List cluster members and their replication status
#[describe(tag = "cluster", operation_id = "members",
    params(ReadParameters),
    responses((status = 200, body = List<MemberStatusView>)))]
async fn list_members(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let committed = api.backend.status().committed;
    let members = api.backend.members().await;
    let views = members.into_iter().map(|member| member_status_view(member, committed)).collect();
    let state = api.view(&asked);
    let page = Page { next: None, limit: LIMIT_MAX };
    Ok(fresh.list(&asked, views, page, fresh.meta(&state)))
}

/// What to do where a cluster is there and nobody has its admin token.
const NO_TOKEN: &str = "If an earlier init ended without showing the admin token, send the same \
    request to the same node before it restarts.";

/// Initialise the cluster
///
/// Call once, on one node; a cluster never initialises itself. If no response arrives, it is safe
/// to send the same request to the same node.
#[describe(tag = "cluster", operation_id = "init",
    request_body = NewCluster,
    responses((status = 201, body = ClusterFounded)))]
async fn init_cluster(api: Api, asked: Asked, Body(new): Body<NewCluster>) -> Reply {
    let request = InitRequest { expect: new.expect, seeds: new.seeds };
    let founded = api.backend.initialise(request).await.map_err(|error| {
        let detail = format!("{error}.");
        match error {
            InitError::Exists { .. } => {
                Problem::new(&kinds::ALREADY_INITIALISED, detail).hint(NO_TOKEN)
            }
            InitError::Refused(_) => Problem::new(&kinds::REFUSED, detail),
            InitError::Unknown(_) => {
                let problem = Problem::new(&kinds::FOUNDING_UNKNOWN, detail).retry_after(RETRY);
                problem.hint("Send the same request to this node again before it restarts.")
            }
            InitError::Unreachable(_) => {
                Problem::new(&kinds::UNAVAILABLE, detail).retry_after(RETRY)
            }
        }
    })?;
    let (cluster, admin_token) = (founded.cluster.to_string(), founded.admin_token);
    if let Err(problem) = api.note(&asked, "found", cluster.clone()).await {
        tracing::warn!(?problem, "who founded the cluster is not in its audit");
    }
    let body = axum::Json(ClusterFounded { cluster, admin_token });
    Ok((StatusCode::CREATED, body).into_response())
}
