//! `/cluster/members`: membership and leadership changes. Any node forwards them to the leader.

use wardmesh_common::id::NodeId;
use wardmesh_domain::state::command::newest_version;
use wardmesh_model::system::members::{
    MemberChangedView, MemberRole, NewMember, SnapshotBuilt, Successor, Transfer, Upgraded,
};

use super::cluster::member_view;
use crate::backend::{ChangeFailure, ChangeFault, MemberChange, MemberChanged, ProposeError};
use crate::http::problem::Kind;
use crate::query::consistency::RETRY;
use crate::routes::prelude::*;

/// How long a snapshot is waited for: below the time limit of a request.
const SNAPSHOT_PATIENCE: std::time::Duration = std::time::Duration::from_secs(25);

operations! {
    POST "/api/v1/cluster/members" => add_member: RUN, Cluster, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/cluster/members/{id}" => remove_member: RUN, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/members/{id}/promote" => promote_member: RUN, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/members/{id}/replace" => replace_member: RUN, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/snapshot" => take_snapshot: RUN, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/transfer-leader" => transfer_leader: RUN, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/cluster/upgrade" => upgrade_cluster: RUN, Cluster, Page, Seconds, Never, Bearer;
}

/// Add a node to the cluster
///
/// An empty node joins as a learner and becomes a voter once it has caught up. For an existing
/// member, updates its addresses.
#[describe(tag = "cluster", operation_id = "add",
    request_body = NewMember,
    responses((status = 201, body = MemberChangedView),
        (status = 202, body = MemberChangedView,
            description = "The node is a learner and still catching up; promote it later.")))]
async fn add_member(api: Api, asked: Asked, Body(new): Body<NewMember>) -> Reply {
    let NewMember { address, voter } = new;
    let change = MemberChange::Add { address: checked(address)?, voter };
    let wanted = if voter { MemberRole::Voter } else { MemberRole::Learner };
    changed((&api, &asked), change, (wanted, StatusCode::CREATED)).await
}

/// Remove a cluster member permanently
///
/// The node ID cannot be reused. A leader transfers leadership first.
#[describe(tag = "cluster",
    params(("id" = u64, Path, description = "Node ID."),
        ("force" = Option<bool>, Query,
            description = "Remove even if no majority of the remaining voters is reachable.")),
    responses((status = 200, body = MemberChangedView)))]
async fn remove_member(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let force = asked.parameters().read::<bool>("force")?.unwrap_or(false);
    let change = MemberChange::Remove { node: node(&id)?, force };
    changed((&api, &asked), change, (MemberRole::Removed, StatusCode::OK)).await
}

/// Promote a learner to voter once it has caught up
#[describe(tag = "cluster", operation_id = "promote",
    params(("id" = u64, Path, description = "Node ID.")),
    responses((status = 200, body = MemberChangedView),
        (status = 202, body = MemberChangedView, description = "The learner is still catching up.")))]
async fn promote_member(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let change = MemberChange::Promote(node(&id)?);
    changed((&api, &asked), change, (MemberRole::Voter, StatusCode::OK)).await
}

/// Replace a cluster member with an empty node
///
/// Swaps the two in one step once the new node has caught up. The old ID cannot be reused.
#[describe(tag = "cluster", operation_id = "replace",
    params(("id" = u64, Path, description = "ID of the node to replace.")),
    request_body = Successor,
    responses((status = 200, body = MemberChangedView, description = "The replacement node."),
        (status = 202, body = MemberChangedView,
            description = "The replacement is a learner and still catching up; retry later.")))]
async fn replace_member(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(Successor { address }): Body<Successor>,
) -> Reply {
    let change = MemberChange::Replace { node: node(&id)?, address: checked(address)? };
    changed((&api, &asked), change, (MemberRole::Voter, StatusCode::OK)).await
}

/// Transfer leadership and wait for the new leader
#[describe(tag = "cluster", operation_id = "transfer",
    request_body = Transfer,
    responses((status = 200, body = MemberChangedView, description = "The new leader.")))]
async fn transfer_leader(api: Api, asked: Asked, Body(Transfer { to }): Body<Transfer>) -> Reply {
    let change = MemberChange::Transfer(to);
    changed((&api, &asked), change, (MemberRole::Leader, StatusCode::OK)).await
}

/// Create a snapshot and compact the log
///
/// Runs on the node serving the request, within its log retention settings.
#[describe(tag = "cluster", operation_id = "snapshot",
    responses((status = 200, body = SnapshotBuilt)))]
async fn take_snapshot(api: Api, _: Asked) -> Reply {
    let index = built(&api, api.backend.snapshot()).await?;
    let node_id = api.backend.status().node_id;
    Ok(Json(SnapshotBuilt { node_id, index }).into_response())
}

/// What comes of a snapshot that is built; it goes on being built where that takes too long.
pub(super) async fn built<T>(
    api: &Api,
    building: impl Future<Output = Result<T, ProposeError>>,
) -> Result<T, Problem> {
    let late = |_| {
        let detail = "The snapshot is still being built.";
        Problem::new(&kinds::TIMED_OUT, detail).retry_after(RETRY)
    };
    let built = tokio::time::timeout(SNAPSHOT_PATIENCE, building).await.map_err(late)?;
    Ok(built.map_err(|error| api.failed(&error))?)
}

/// Activate this release's features in the cluster
///
/// Enables the features of the build serving the request. Fails with 409 `refused` while any
/// member runs an older build or is unreachable.
#[describe(tag = "cluster", operation_id = "upgrade",
    responses((status = 200, body = Upgraded)))]
async fn upgrade_cluster(api: Api, asked: Asked) -> Reply {
    let was = api.view(&asked).apply_version();
    let mut index = 0;
    if was < newest_version() {
        let (receipt, at) =
            api.decide(&asked, String::new(), Intent::Upgrade(newest_version())).await?;
        decided(receipt, "cluster", "")?;
        index = at;
    }
    let apply_version = newest_version().max(was);
    Ok(applied_at(index, Json(Upgraded { apply_version, was }).into_response()))
}

fn node(id: &str) -> Result<NodeId, Problem> {
    id.parse().map_err(|_| Problem::parameter("id", "expected a numeric node ID"))
}

/// Whatever leads nowhere is refused here, where it can be named.
fn checked(address: String) -> Result<String, Problem> {
    let port = address.rsplit_once(':').filter(|(host, _)| !host.is_empty());
    match port.and_then(|(_, port)| port.parse::<u16>().ok()) {
        Some(_) => Ok(address),
        None => Err(Problem::field("/address", "'address' must have the form host:port")),
    }
}

/// Carries a change out; where the member does not stand as wanted yet, it is accepted only (202).
async fn changed(
    (api, asked): (&Api, &Asked),
    change: MemberChange,
    (wanted, status): (MemberRole, StatusCode),
) -> Reply {
    api.note(asked, "member", change.told()).await?;
    let changed = api.backend.change_members(change).await;
    let MemberChanged { member, role, index } =
        changed.map_err(|failure| failed((api, asked), &failure))?;
    let done = role == wanted || wanted == MemberRole::Learner;
    let status = if done { status } else { StatusCode::ACCEPTED };
    let body = Json(MemberChangedView { member: member_view(member), role });
    Ok(applied_at(index, (status, body).into_response()))
}

fn failed((api, asked): (&Api, &Asked), failure: &ChangeFailure) -> Problem {
    let kind: &'static Kind = match failure.fault {
        ChangeFault::NoLeader if api.view(asked).cluster().is_none() => {
            return Problem::not_initialised();
        }
        ChangeFault::UnderWay => &kinds::CHANGE_UNDER_WAY,
        ChangeFault::Unreachable => &kinds::MEMBER_UNREACHABLE,
        ChangeFault::NotEmpty => &kinds::MEMBER_NOT_EMPTY,
        ChangeFault::Retired => &kinds::NODE_ID_RETIRED,
        ChangeFault::AlreadyMember => &kinds::ALREADY_MEMBER,
        ChangeFault::Wiped => &kinds::MEMBER_WIPED,
        ChangeFault::NoSuchMember => &kinds::NOT_FOUND,
        ChangeFault::QuorumAtRisk => &kinds::QUORUM_AT_RISK,
        ChangeFault::Refused => &kinds::REFUSED,
        ChangeFault::Unknown => &kinds::TIMED_OUT,
        ChangeFault::NoLeader => &kinds::NO_LEADER,
    };
    let problem = Problem::new(kind, format!("{}.", capitalised(&failure.detail)));
    let problem = match hint(failure.fault) {
        Some(hint) => problem.hint(hint),
        None => problem,
    };
    if kind.status == 503 { problem.retry_after(RETRY) } else { problem }
}

fn hint(fault: ChangeFault) -> Option<&'static str> {
    Some(match fault {
        ChangeFault::UnderWay => {
            "Retry when 'wardmesh cluster members' shows that the current change is done."
        }
        ChangeFault::Unreachable => {
            "Check that the node runs with a certificate of this cluster and is reachable at \
             raft.advertise."
        }
        ChangeFault::NotEmpty => "Empty the node's volume, assign a new node ID, and retry.",
        ChangeFault::Retired => "Give the node a new ID, a new certificate and an empty volume.",
        ChangeFault::Wiped => {
            "Start the node with a new ID, then run 'wardmesh cluster replace ID --with \
             ADDRESS'."
        }
        ChangeFault::QuorumAtRisk => {
            "Restore the unreachable members first, or remove those that are lost."
        }
        ChangeFault::Unknown => "Check 'wardmesh cluster members'; retrying is safe.",
        ChangeFault::NoLeader => "Retry when a majority of the nodes is running.",
        ChangeFault::AlreadyMember | ChangeFault::NoSuchMember | ChangeFault::Refused => {
            return None;
        }
    })
}

fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}
