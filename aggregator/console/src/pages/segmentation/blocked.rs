//! The calls that a policy's deployed rules have blocked.

use super::policy;
use crate::pages::parts;
use crate::prelude::*;

/// Nothing for a policy that is not deployed at a site in view.
pub(super) async fn card(page: &Page, policy: &Value) -> Result<Html, Failure> {
    let mut sites = policy["sites"].items().iter().filter(|one| parts::in_view(page, &one["site"]));
    if !sites.any(|one| one["deployed_revision"].is_number()) {
        return Ok(html! {});
    }
    let source = policy::api(policy["name"].text()).join("blocked").with("site", page.site());
    let calls = page.list(source).await?;
    let may_allow = page.may("POST", "/policies/{name}/allow") && policy["kind"] != "block";
    let table = Table::new("Blocked connections")
        .columns(&["Effect", "Network", "Service", "Other hosts", "Last seen"])
        .columns(if may_allow { &["Change"] } else { &[] })
        .empty("No sensor has seen a blocked connection", "A connection is listed only if a sensor sees it before the firewall or switch drops it.")
        .paged(page, &calls)
        .rows(calls.items(), |one| html! {
            @let tone = match one["verdict"].text() { "interruption" => Tone::Critical, "violation" => Tone::Medium, _ => Tone::Neutral };
            td { (ui::badge(tone, ui::label(one["verdict"].text()))) small { (ui::sentence(one["reason"].text())) } }
            td { (one["network_name"].text()) small { (page.site_title(one["site"].text())) } }
            td {
                (one["service"].text().to_uppercase())
                small { @if one["direction"] == "inbound" { "to " } @else { "from " } (ui::plural(one["devices"].number(), "device")) }
            }
            td.wide { (one["peer_names"].plain()) }
            td { (ui::ago(page, &one["last_seen"])) }
            @if may_allow { td { (page.form(policy::link(page, policy, "allow"), html! {
                (ui::hidden("site", one["site"].text()))
                button.small name="call" value=(one["id"].text()) { "Allow" }
            })) } }
        });
    Ok(ui::card("Blocked since the deployment", table))
}

pub(super) async fn allow(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    let request = parts::filled(&form, &["site", "call"]);
    let saved = page.send("POST", policy::api(&name).join("allow"), &request).await?;
    page.done(
        policy::link(&page, &saved, "review").with("site", form.get("site")),
        &format!(
            "Saved as revision {}. The connections stay blocked until it is simulated, approved and loaded.",
            saved["revision"].number()
        ),
    )
}
