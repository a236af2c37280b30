//! A policy's history, rollback and deletion.

use wardmesh_model::inventory::devices::DeviceDetail;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::revisions::PolicyDiff;

use super::policy;
use crate::pages::parts;
use crate::prelude::*;

pub(super) async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let policy: PolicyView = page.get(policy::api(&name)).await?;
    let revisions: List<PolicyView> = page.all(policy::api(&name).join("revisions")).await?;
    let diff: Option<PolicyDiff> =
        page.optional(page.forward(policy::api(&name).join("diff"), &["to"])).await?;
    let here = policy::link(&page, &policy, "revisions");
    let table = Table::new("Revisions").columns(&["Revision", "Saved", "Status"]).rows(revisions.data.iter().rev(), |one| html! {
        @let number = one.revision;
        td { a href=(here.clone().with("to", number)) { "Revision " (number) } small { (ui::sentence(&one.origin)) } }
        td { (ui::time(one.at)) small { (one.by) } }
        td {
            @if one.revision == policy.revision {
                (ui::badge(Tone::Good, "Current"))
            } @else if page.may("POST", "/policies/{name}/rollback") {
                (policy::form(&page, one, here.clone(), html! {
                    button.small data-confirm={ "Restore revision " (number) " as the newest?" } { "Roll back to this" }
                }))
            } @else { "Replaced" }
        }
    });
    policy::render(
        &page,
        &policy,
        "revisions",
        html! {
            div.grid { (table) (changes(&page, diff.as_ref()).await?) }
            @if page.may("DELETE", "/policies/{name}") {
                (parts::action(&page, policy::link(&page, &policy, "delete"), "Delete policy", "Delete this policy and all its revisions?"))
            }
        },
    )
}

/// Devices that one page looks up by name.
const NAMED_MAX: usize = 100;

async fn changes(page: &Page, diff: Option<&PolicyDiff>) -> Result<Html, Failure> {
    let Some(diff) = diff else {
        return Ok(ui::empty(
            "Nothing to compare with",
            "The revision before this one is no longer kept.",
        ));
    };
    let (mut lines, mut named) = (Vec::new(), 0);
    for (kind, tone, changed) in
        [("added", Tone::Good, &diff.added), ("removed", Tone::Critical, &diff.removed)]
    {
        for line in changed {
            let mut text = page.prose(line);
            if let Some(id) =
                line.rsplit(' ').next().filter(|word| word.starts_with("dev_") && named < NAMED_MAX)
            {
                let device: Option<DeviceDetail> =
                    page.optional(Link::api("/devices").join(id)).await?;
                text = text.replace(id, device.as_ref().map_or(id, |one| &one.device.display_name));
                named += 1;
            }
            lines.push(html! { li { (ui::badge(tone, ui::label(kind))) " " (text) } });
        }
    }
    let list = html! { ul.list { @if diff.added == diff.removed { li.muted { "No rule or address changed." } } @for line in lines { (line) } } };
    Ok(ui::card(&format!("Changes in revision {}", diff.to), list))
}

pub(super) async fn roll_back(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    page.send("POST", policy::api(&name).join("rollback"), &policy::request(&form, &[])?).await?;
    page.done(
        page.back().without("to"),
        "Restored as a new revision. Simulate and approve it, then export and load it: until then, the loaded rules stay as they are.",
    )
}

pub(super) async fn delete(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", policy::api(&name), &Value::Null).await?;
    page.done(page.link("/segmentation"), "Policy deleted.")
}
