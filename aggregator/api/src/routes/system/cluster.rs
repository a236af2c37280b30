//! `/cluster`: the status and digest of each node, and the cluster's initialisation.
//!
//! By default the answer is this node's own knowledge, because it is read when the cluster is broken.

use wardmesh_common::id::NodeId;
use wardmesh_domain::documents::LatestBackup;
use wardmesh_domain::state::detection::retired_nodes::RetiredNode;
use wardmesh_domain::state::storage::digest::{DIGESTS_MAX, Digest};

use crate::backend::{ClusterStatus, InitError, InitRequest, Member, MemberStatus};
use crate::http::page::{LIMIT_MAX, Page};
use crate::query::consistency::RETRY;
use crate::query::format::{hex, millis};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/cluster" => cluster: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/init" => init: RULE, Cluster, Page, Seconds, Never, Bearer;
    GET "/api/v1/cluster/members" => members: SEE, Sites, Page, Seconds, List, Bearer;
}

/// Cluster status as seen by one node.
#[derive(Debug, Serialize, ToSchema)]
struct ClusterView {
    /// Cluster UUID; null before initialisation. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<Option<String>>,
    /// ID of the node serving the request.
    node_id: NodeId,
    /// ID of the current leader, if known.
    leader: Option<NodeId>,
    /// The Raft term.
    term: u64,
    /// Latest log index known to be committed. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    committed: Option<u64>,
    /// Latest log index applied on this node.
    applied: u64,
    /// Cluster members. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    members: Option<Vec<MemberView>>,
    /// Removed nodes, whose IDs cannot be reused. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    retired: Option<Vec<RetiredView>>,
    /// Digest of the replicated state.
    digest: DigestView,
    /// The latest complete download of a snapshot; null if none is recorded, as below apply version 4.
    /// Omitted with `digest_at`, and for callers with a site scope or of another tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    latest_backup: Option<Option<BackupView>>,
}

/// A downloaded snapshot.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LatestBackup)]
struct BackupView {
    /// End of the download.
    at: String,
    /// Size of the snapshot, without rollups and archive.
    bytes: u64,
    /// Last log index in the snapshot.
    index: u64,
}

impl From<LatestBackup> for BackupView {
    fn from(LatestBackup { at, bytes, index }: LatestBackup) -> Self {
        Self { at: time(at), bytes, index }
    }
}

/// A node removed from the cluster.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = RetiredNode)]
struct RetiredView {
    /// Node ID.
    id: NodeId,
    /// Removal time.
    at: String,
}

impl From<&RetiredNode> for RetiredView {
    fn from(node: &RetiredNode) -> Self {
        Self { id: node.id, at: time(node.at) }
    }
}

/// Digest of the replicated state at a log index, equal on all nodes.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Digest)]
struct DigestView {
    /// The log index.
    index: u64,
    /// The sum of the keyed hashes of all entities: 16 hexadecimal digits.
    value: String,
}

impl From<Digest> for DigestView {
    fn from(digest: Digest) -> Self {
        Self { index: digest.index, value: hex(digest.value) }
    }
}

/// A cluster member.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Member)]
pub(super) struct MemberView {
    /// Node ID, never reused after removal.
    id: NodeId,
    /// Display name.
    name: String,
    /// Raft address, used by other nodes.
    raft_address: String,
    /// Ingest address, used by sensors.
    ingest_address: String,
    /// HTTP API address.
    http_address: String,
    /// Whether the node is a voter.
    voter: bool,
}

impl From<Member> for MemberView {
    fn from(member: Member) -> Self {
        Self {
            id: member.id,
            name: member.name,
            raft_address: member.raft_address,
            ingest_address: member.ingest_address,
            http_address: member.http_address,
            voter: member.voter,
        }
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
async fn cluster(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let wanted = parameters.one("digest_at")?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let ClusterStatus { node_id, leader, term, committed, members, .. } = api.backend.status();
    let state = api.view(&asked);
    let digest = digest(&state, wanted)?.into();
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
        members: whole.then(|| members.into_iter().map(MemberView::from).collect()),
        retired: whole.then(|| state.retired_nodes().map(RetiredView::from).collect()),
        digest,
        latest_backup: backup.map(|stored| stored.map(|one| one.value.into())),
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

/// A cluster member and its replication progress.
#[derive(Debug, Serialize, ToSchema)]
struct MemberStatusView {
    #[serde(flatten)]
    member: MemberView,
    /// Raft role: `leader`, `follower` or `learner`.
    role: &'static str,
    /// Latest log index known to be on the member; null if unknown.
    matched: Option<u64>,
    /// Number of entries behind the leader's commit index.
    lag: Option<u64>,
    /// Milliseconds since the last contact; null if the member is unreachable.
    last_contact_ms: Option<u64>,
    /// Software version.
    version: Option<String>,
    /// Clock offset from the node serving the request, in milliseconds; positive if ahead.
    clock_offset_ms: Option<i64>,
}

impl MemberStatusView {
    fn of(status: MemberStatus, committed: u64) -> Self {
        let role = match (status.leads, status.member.voter) {
            (true, _) => "leader",
            (false, true) => "follower",
            (false, false) => "learner",
        };
        Self {
            member: status.member.into(),
            role,
            matched: status.matched,
            lag: status.matched.map(|matched| committed.saturating_sub(matched)),
            last_contact_ms: status.last_contact.map(millis),
            version: status.version,
            clock_offset_ms: status.clock_offset,
        }
    }
}

/// List cluster members and their replication status
#[describe(tag = "cluster", operation_id = "members",
    params(ReadParameters),
    responses((status = 200, body = List<MemberStatusView>)))]
async fn members(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let committed = api.backend.status().committed;
    let members = api.backend.members().await;
    let views = members.into_iter().map(|member| MemberStatusView::of(member, committed)).collect();
    let state = api.view(&asked);
    let page = Page { next: None, limit: LIMIT_MAX };
    Ok(fresh.list(&asked, views, page, fresh.meta(&state)))
}

/// Cluster initialisation settings.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
struct NewCluster {
    /// Number of nodes that must be reachable before initialisation.
    #[schema(example = 3)]
    expect: Option<u32>,
    /// Raft addresses (`host:port`) of all nodes, including this one; empty for this node alone.
    seeds: Vec<String>,
}

/// A newly initialised cluster.
#[derive(Serialize, ToSchema)]
struct ClusterFounded {
    /// Cluster UUID.
    cluster: String,
    /// Admin token, shown once and not stored; null if `http.admin_token` is configured.
    admin_token: Option<String>,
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
async fn init(api: Api, asked: Asked, Body(new): Body<NewCluster>) -> Reply {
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
