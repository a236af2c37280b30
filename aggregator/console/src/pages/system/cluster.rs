//! Cluster members and the fill of the bounded tables.

use crate::pages::parts;
use crate::prelude::*;

/// The leader hears from a healthy member several times a second.
const UNREACHABLE_MS: u64 = 5000;

fn is_reachable(member: &Value) -> bool {
    member["last_contact_ms"].as_u64().is_some_and(|silence| silence < UNREACHABLE_MS)
}

pub(super) async fn show(page: Page) -> Reply {
    let cluster = page.get(Link::api("/cluster")).await?;
    // Only a leader knows the members' progress, and this view matters most without one.
    let members = page
        .get(Link::api("/cluster/members"))
        .await
        .unwrap_or_else(|_| cluster["members"].clone());
    let capacity = if page.may("GET", "/capacity") {
        page.get(Link::api("/capacity")).await?
    } else {
        Value::Null
    };
    let may_change = page.may("POST", "/cluster/members");
    let table = Table::new("Nodes")
        .columns(&["Node", "Role", "Contact", "Raft address", "Version"])
        .numbers(&["Entries behind"])
        .columns(if may_change { &["Actions"] } else { &[] })
        .rows(members.items(), |member| html! {
            @let link = Link::console("/admin/cluster").join(member["id"].number());
            td { strong { (member["name"].text()) } small { "ID " (member["id"].number()) @if member["id"] == cluster["node_id"] { " · serves this page" } } }
            td { (ui::or_dash(ui::label(member["role"].text()))) }
            td { @if is_reachable(member) { (ui::badge(Tone::Good, "In contact")) } @else { (ui::badge(Tone::Critical, "No contact with a leader")) } }
            td.mono { (member["raft_address"].text()) }
            td { (ui::or_dash(member["version"].text())) }
            td.num { (ui::or_dash(member["lag"].plain())) }
            @if may_change { td {
                @if !member["voter"].flag() { (parts::action(&page, link.join("promote"), "Promote", "")) }
                @else if member["role"] != "leader" && is_reachable(member) {
                    (parts::action(&page, link.join("lead"), "Make leader", "Transfer leadership to this node?"))
                }
            } }
        });
    super::render(
        &page,
        "Cluster",
        "Every node holds the same state. Changes need a majority of the voting nodes.",
        html! {
            (health(members.items()))
            (ui::card_with("Nodes", html! { "Term " (cluster["term"].number()) " · log index " (ui::number(cluster["applied"].number())) }, table))
            @if may_change { (ui::disclosure("Add or remove a node", membership(&page))) }
            @if !capacity.is_null() { (ui::card("Capacity", fill(&capacity))) }
        },
    )
}

fn health(members: &[Value]) -> Html {
    let voters = members.iter().filter(|member| member["voter"].flag());
    let (total, reachable) =
        (voters.clone().count(), voters.filter(|member| is_reachable(member)).count());
    let versions: std::collections::BTreeSet<_> =
        members.iter().filter_map(|member| member["version"].as_str()).collect();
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
            &format!("The cluster can lose {} and keep working", ui::plural(spare as u64, "node")),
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
fn fill(capacity: &Value) -> Html {
    let is_filling = |table: &&Value| {
        table["low"].flag() || table["used"].number() > table["limit"].number() / 2
    };
    let filling: Vec<_> = capacity["tables"].items().iter().filter(is_filling).collect();
    html! {
        @if filling.is_empty() { p.muted { "Every table is at most half full." } }
        div.fields {
            @for table in &filling {
                @let (used, limit, is_low) = (table["used"].number(), table["limit"].number(), table["low"].flag());
                div {
                    (ui::label(table["name"].text())) @if is_low { " " (ui::badge(Tone::Critical, "Nearly full")) }
                    (chart::meter(used, limit, if is_low { Tone::Critical } else { Tone::Info }))
                    small { (ui::number(used)) " of " (ui::number(limit)) }
                }
            }
        }
    }
}

fn changed(page: &Page, member: &Value) -> Reply {
    let state = match member["role"].text() {
        "leader" => "is now the leader",
        "voter" => "is now a voter",
        "removed" => "was removed",
        _ => "is catching up as a learner",
    };
    page.done(page.back(), &format!("{} {state}.", member["name"].or("The node")))
}

pub(super) async fn add(page: Page, form: Form) -> Reply {
    let request = json!({ "address": form.get("address"), "voter": true });
    changed(&page, &page.send("POST", Link::api("/cluster/members"), &request).await?)
}

pub(super) async fn lead(page: Page, Path(id): Path<u64>, _: Form) -> Reply {
    changed(
        &page,
        &page.send("POST", Link::api("/cluster/transfer-leader"), &json!({ "to": id })).await?,
    )
}

pub(super) async fn promote(page: Page, Path(id): Path<u64>, _: Form) -> Reply {
    changed(
        &page,
        &page
            .send("POST", Link::api("/cluster/members").join(id).join("promote"), &Value::Null)
            .await?,
    )
}

pub(super) async fn remove(page: Page, form: Form) -> Reply {
    let id =
        parts::integer(&form, "node")?.ok_or_else(|| Failure::invalid("Type the node's ID."))?;
    changed(
        &page,
        &page.send("DELETE", Link::api("/cluster/members").join(id), &Value::Null).await?,
    )
}
