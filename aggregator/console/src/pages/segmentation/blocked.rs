//! The calls that a policy's deployed rules have blocked.

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::blocked::BlockedCalls;
use wardmesh_model::sets::{BlockedVerdict, Direction, PolicyKind};

use super::policy;
use crate::pages::parts;
use crate::prelude::*;

/// Nothing for a policy that is not deployed at a site in view.
pub(super) async fn card(page: &Page, policy: &PolicyView) -> Result<Html, Failure> {
    if !policy::sites_in_view(page, policy).any(|one| one.deployed_revision.is_some()) {
        return Ok(html! {});
    }
    let source = policy::api(&policy.name).join("blocked").with("site", page.site());
    let calls: List<BlockedCalls> = page.list(source).await?;
    let may_allow = page.may("POST", "/policies/{name}/allow") && policy.kind != PolicyKind::Block;
    let table = Table::new("Blocked connections")
        .columns(&["Effect", "Network", "Service", "Other hosts", "Last seen"])
        .columns(if may_allow { &["Change"] } else { &[] })
        .empty("No sensor has seen a blocked connection", "A connection is listed only if a sensor sees it before the firewall or switch drops it.")
        .paged(page, &calls)
        .rows(&calls.data, |one| html! {
            @let tone = match one.verdict { BlockedVerdict::Interruption => Tone::Critical, BlockedVerdict::Violation => Tone::Medium, BlockedVerdict::Stopped => Tone::Neutral };
            td { (ui::badge(tone, ui::label(one.verdict.as_str()))) small { (ui::sentence(one.reason.text())) } }
            td { (one.network_name) small { (page.site_title(&one.site)) } }
            td {
                (one.service.to_uppercase())
                small { @if one.direction == Direction::Inbound { "to " } @else { "from " } (ui::plural(one.devices, "device")) }
            }
            td.wide { (one.peer_names.join(", ")) }
            td { (ui::ago(page, one.last_seen)) }
            @if may_allow { td { (page.form(policy::link(page, policy, "allow"), html! {
                (ui::hidden("site", one.site.as_str()))
                button.small name="call" value=(one.id) { "Allow" }
            })) } }
        });
    Ok(ui::card("Blocked since the deployment", table))
}

pub(super) async fn allow(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    let request = parts::filled(&form, &["site", "call"]);
    let saved: PolicyView =
        page.send("POST", policy::api(&name).join("allow"), &request).await?.read()?;
    page.done(
        policy::link(&page, &saved, "review").with("site", form.get("site")),
        &format!(
            "Saved as revision {}. The connections stay blocked until it is simulated, approved and loaded.",
            saved.revision
        ),
    )
}
