//! Cluster members and the fill of the bounded tables.

use wardmesh_model::system::capacity::{Capacity, TableUsage};
use wardmesh_model::system::cluster::{ClusterView, MemberStatusView, MemberView, RaftRole};
use wardmesh_model::system::members::{MemberChangedView, MemberRole};

use crate::api::Answer;
use crate::pages::parts;
use crate::prelude::*;

/// The leader hears from a healthy member several times a second.
const UNREACHABLE_MS: u64 = 5000;

/// A member, with its progress if that is known.
struct Node<'a> {
    member: &'a MemberView,
    status: Option<&'a MemberStatusView>,
}

impl Node<'_> {
    fn is_reachable(&self) -> bool {
        let silence = self.status.and_then(|status| status.last_contact_ms);
        silence.is_some_and(|silence| silence < UNREACHABLE_MS)
    }

    fn version(&self) -> Option<&str> {
        self.status?.version.as_deref()
    }
}

pub(super) async fn show(page: Page) -> Reply {
    let cluster: ClusterView = page.get(Link::api("/cluster")).await?;
    // Only a leader knows the members' progress, and this view matters most without one.
    let statuses = page.get::<List<MemberStatusView>>(Link::api("/cluster/members")).await;
    let nodes: Vec<_> = match &statuses {
        Ok(list) => list
            .data
            .iter()
            .map(|status| Node { member: &status.member, status: Some(status) })
            .collect(),
        Err(_) => {
            cluster.members.iter().flatten().map(|member| Node { member, status: None }).collect()
        }
    };
    let capacity: Option<Capacity> = if page.may("GET", "/capacity") {
        Some(page.get(Link::api("/capacity")).await?)
    } else {
        None
    };
    let may_change = page.may("POST", "/cluster/members");
    let table = Table::new("Nodes")
        .columns(&["Node", "Role", "Contact", "Raft address", "Version"])
        .numbers(&["Entries behind"])
        .columns(if may_change { &["Actions"] } else { &[] })
        .rows(&nodes, |node| html! {
            @let member = node.member;
            @let role = node.status.map(|status| status.role);
            @let link = Link::console("/admin/cluster").join(member.id);
            td { strong { (member.name) } small { "ID " (member.id) @if member.id == cluster.node_id { " · serves this page" } } }
            td { (ui::or_dash(role.map_or_default(|role| ui::label(role.as_str())))) }
            td { @if node.is_reachable() { (ui::badge(Tone::Good, "In contact")) } @else { (ui::badge(Tone::Critical, "No contact with a leader")) } }
            td.mono { (member.raft_address) }
            td { (ui::or_dash(node.version().unwrap_or_default())) }
            td.num { (ui::or_dash(node.status.and_then(|status| status.lag).map_or_default(|lag| lag.to_string()))) }
            @if may_change { td {
                @if !member.voter { (parts::action(&page, link.join("promote"), "Promote", "")) }
                @else if role != Some(RaftRole::Leader) && node.is_reachable() {
                    (parts::action(&page, link.join("lead"), "Make leader", "Transfer leadership to this node?"))
                }
            } }
        });
    super::render(
        &page,
        "Cluster",
        "Every node holds the same state. Changes need a majority of the voting nodes.",
        html! {
            (health(&nodes))
            (ui::card_with("Nodes", html! { "Term " (cluster.term) " · log index " (ui::number(cluster.applied)) }, table))
            @if may_change { (ui::disclosure("Add or remove a node", membership(&page))) }
            @if let Some(capacity) = &capacity { (ui::card("Capacity", fill(capacity))) }
        },
    )
}

fn health(nodes: &[Node<'_>]) -> Html {
    let voters = nodes.iter().filter(|node| node.member.voter);
    let (total, reachable) =
        (voters.clone().count(), voters.filter(|node| node.is_reachable()).count());
    let versions: std::collections::BTreeSet<_> = nodes.iter().filter_map(Node::version).collect();
    let detail = html! {
        "Voting nodes in contact: " (reachable) " of " (total) "."
        @if versions.len() > 1 { " The nodes run different versions." }
    };
    match reachable.checked_sub(total / 2 + 1) {
        None => ui::notice(
            Tone::Critical,
            "No majority: changes are refused, and sensors keep their events on disk",
            detail,
        ),
        Some(0) => ui::notice(Tone::Medium, "The cluster cannot afford to lose a node", detail),
        Some(spare) => ui::notice(
            Tone::Good,
            &format!("The cluster can lose {} and keep working", ui::plural(spare, "node")),
            detail,
        ),
    }
}

fn membership(page: &Page) -> Html {
    html! {
        (page.form(Link::console("/admin/cluster"), html! {
            div.filters { (Field::new("address", "Raft address of an empty node").placeholder("host:4434").required().text()) button { "Add node" } }
        }))
        (page.form(Link::console("/admin/cluster/remove"), html! {
            div.filters {
                (Field::new("node", "Type the ID of the node to remove").required().text())
                button.danger data-confirm="Remove this node permanently? Its ID cannot be used again." { "Remove node" }
            }
        }))
    }
}

/// The tables that are more than half full.
fn fill(capacity: &Capacity) -> Html {
    let is_filling = |table: &&TableUsage| table.low || table.used > table.limit / 2;
    let filling: Vec<_> = capacity.tables.iter().filter(is_filling).collect();
    html! {
        @if filling.is_empty() { p.muted { "Every table is at most half full." } }
        div.fields {
            @for table in &filling {
                div {
                    (ui::label(&table.name)) @if table.low { " " (ui::badge(Tone::Critical, "Nearly full")) }
                    (chart::meter(table.used as u64, table.limit as u64, if table.low { Tone::Critical } else { Tone::Info }))
                    small { (ui::number(table.used)) " of " (ui::number(table.limit)) }
                }
            }
        }
    }
}

fn changed(page: &Page, answer: Answer) -> Reply {
    let MemberChangedView { member, role } = answer.read()?;
    let state = match role {
        MemberRole::Leader => "is now the leader",
        MemberRole::Voter => "is now a voter",
        MemberRole::Removed => "was removed",
        MemberRole::Learner => "is catching up as a learner",
    };
    page.done(page.back(), &format!("{} {state}.", member.name.or_text("The node")))
}

pub(super) async fn add(page: Page, form: Form) -> Reply {
    let request = json!({ "address": form.get("address"), "voter": true });
    changed(&page, page.send("POST", Link::api("/cluster/members"), &request).await?)
}

pub(super) async fn lead(page: Page, Path(id): Path<u64>, _: Form) -> Reply {
    changed(
        &page,
        page.send("POST", Link::api("/cluster/transfer-leader"), &json!({ "to": id })).await?,
    )
}

pub(super) async fn promote(page: Page, Path(id): Path<u64>, _: Form) -> Reply {
    changed(
        &page,
        page.send("POST", Link::api("/cluster/members").join(id).join("promote"), &Value::Null)
            .await?,
    )
}

pub(super) async fn remove(page: Page, form: Form) -> Reply {
    let id =
        parts::integer(&form, "node")?.ok_or_else(|| Failure::invalid("Type the node's ID."))?;
    changed(&page, page.send("DELETE", Link::api("/cluster/members").join(id), &Value::Null).await?)
}
