//! The checks of `wardmesh doctor` on one page.

use axum::body::{Bytes, to_bytes};
use serde::Deserialize;
use tokio::runtime::Handle;
use wardmesh_common::doctor::{Finding, Verdict};
use wardmesh_common::id::NodeId;
use wardmesh_model::system::cluster::{ClusterView, MemberView};

use crate::api::Visitor;
use crate::doctor::{self, Unanswered};
use crate::prelude::*;

fn unanswered(failure: Failure) -> Unanswered {
    (failure.status.as_u16(), failure.detail)
}

fn link(path: &str) -> Result<Link, Unanswered> {
    path.parse().map(|uri| Link::of(&uri)).map_err(|_| (0, format!("{path} is not a path")))
}

async fn metrics(visitor: &Visitor) -> Result<String, Unanswered> {
    let body = visitor
        .call("GET", &link("/metrics")?, &[], Bytes::new())
        .await
        .map_err(unanswered)?
        .into_body();
    let bytes = to_bytes(body, usize::MAX).await.map_err(|error| (0, error.to_string()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Runs the checks, the worst result first. They read synchronously, so this needs a thread that may block.
fn examine(
    visitor: &Visitor,
    cluster: &Value,
    own: Option<NodeId>,
    runtime: &Handle,
) -> Vec<Finding> {
    let read = |path: &str, is_list: bool| {
        let link = link(path)?;
        runtime
            .block_on(async {
                if is_list {
                    visitor.take_json(link, usize::MAX).await
                } else {
                    visitor.get(link).await
                }
            })
            .map_err(unanswered)
    };
    let own_node = |member: &Value, say: &mut dyn FnMut(Finding)| {
        // `check_cluster` reports a member that cannot be read.
        if let Ok(member) = MemberView::deserialize(member)
            && Some(member.id) == own
        {
            doctor::check_node(&member.name, &read, runtime.block_on(metrics(visitor)), say);
        }
    };
    let mut findings = Vec::new();
    doctor::check_cluster(&read, cluster, &own_node, &mut |finding| findings.push(finding));
    findings.sort_by_key(|finding| {
        (finding.verdict != Verdict::Bad, finding.verdict != Verdict::Doubtful)
    });
    findings
}

/// A detail that begins with a node's name keeps its spelling.
fn detail(page: &Page, finding: &Finding) -> String {
    let text = page.prose(&finding.says);
    if finding.check == "leader" { text } else { ui::sentence(&text) }
}

fn checks(page: &Page, name: &str, findings: &[Finding]) -> Html {
    Table::new(name).columns(&["Result", "Check", "Detail"]).empty("Every check passed", "").rows(findings, |finding| html! {
        td { @match finding.verdict {
            Verdict::Bad => (ui::badge(Tone::Critical, "Failed")),
            Verdict::Doubtful => (ui::badge(Tone::Medium, "Warning")),
            Verdict::Unknown => (ui::badge(Tone::Neutral, "Not known")),
            Verdict::Good => (ui::badge(Tone::Good, "Passed")),
        } }
        td.name {
            (ui::label(if finding.check == "sinks" { "notifications" } else { finding.check })) " "
            small.inline { @match finding.of.split_once('/') {
                Some((site, sensor)) => { (sensor) " at " (page.site_title(site)) }
                None => (finding.of),
            } }
        }
        td { (detail(page, finding)) small { (ui::advice(page, &ui::sentence(&finding.fix))) } }
    })
}

pub(super) async fn show(page: Page) -> Reply {
    let answer: Value = page.get(Link::api("/cluster")).await?;
    // The checks report an answer that cannot be read.
    let cluster = ClusterView::deserialize(&answer).ok();
    let own = cluster.as_ref().map(|cluster| cluster.node_id);
    let has_others = cluster.and_then(|cluster| cluster.members).is_some_and(|all| all.len() > 1);
    let (visitor, runtime) = (Visitor::clone(&page), Handle::current());
    let mut findings =
        tokio::task::spawn_blocking(move || examine(&visitor, &answer, own, &runtime))
            .await
            .map_err(Failure::internal)?;
    let passed = findings.split_off(
        findings.partition_point(|one| matches!(one.verdict, Verdict::Bad | Verdict::Doubtful)),
    );
    super::render(
        &page,
        "Health",
        "The cluster, its disks, backups and certificates, and what it exchanges data with.",
        html! {
            (ui::card_with("Needs attention", html! { a href=(page.link("/admin/sensors")) { "State of each sensor" } }, checks(&page, "Checks that need attention", &findings)))
            (ui::card_with("Other checks", if has_others { "Disk and certificates are those of the node that serves this page" } else { "" }, checks(&page, "Other checks", &passed)))
        },
    )
}
