//! The frame that a policy's steps share.

use crate::pages::parts;
use crate::prelude::*;

const STEPS: [&str; 5] = ["review", "simulate", "approve", "export", "deploy"];

/// The covered networks that a heading names.
const NETWORKS_MAX: usize = 3;

/// Shown where a step can lead to blocking: at approval, and with rules that enforce.
pub(super) const SAFETY: &str = "A wrong rule can cut off alarms, orders or drug library updates. Start in monitor mode, and tell the ward before you enforce.";

pub(super) fn api(name: &str) -> Link {
    Link::api("/policies").join(name)
}

pub(super) fn link(page: &Page, policy: &Value, step: &str) -> Link {
    let root =
        page.forward(Link::console("/policies"), &["site", "network"]).join(policy["name"].text());
    if step == "review" { root } else { root.join(step) }
}

/// A form about the revision on the screen, even if a newer one is saved before it is sent.
pub(super) fn form(page: &Page, policy: &Value, action: Link, body: Html) -> Html {
    page.form(action, html! { (ui::hidden("revision", policy["revision"].number())) (body) })
}

/// The named fields of a [`form`], with its revision.
pub(super) fn request(form: &Form, names: &[&str]) -> Result<Value, Failure> {
    let mut request = parts::filled(form, names);
    request["revision"] = revision(form)?.into();
    Ok(request)
}

pub(super) fn revision(form: &Form) -> Result<u64, Failure> {
    parts::integer(form, "revision")?
        .ok_or_else(|| Failure::invalid("The form names no revision. Reload the page."))
}

pub(super) fn kind(policy: &Value) -> &'static str {
    match policy["kind"].text() {
        "patch" => "Virtual patch",
        "block" => "Temporary block",
        _ => "Policy",
    }
}

pub(super) fn subjects(policy: &Value) -> String {
    let devices = policy["devices"].as_u64().map(|count| ui::plural(count, "device"));
    let prefixes = policy["networks"].items().iter().flat_map(|one| one["prefixes"].items());
    let networks = match prefixes.map(Value::plain).collect::<Vec<_>>() {
        few if few.len() <= NETWORKS_MAX => few.join(", "),
        many => ui::plural(many.len() as u64, "network"),
    };
    let terms = [
        networks,
        devices.unwrap_or_default(),
        ui::label(policy["class"].text()),
        policy["vendor"].plain(),
        policy["model"].plain(),
    ];
    terms.into_iter().filter(|term| !term.is_empty()).collect::<Vec<_>>().join(", ")
}

pub(super) fn peer(peer: &str) -> String {
    match peer {
        "any" => "Any host".to_owned(),
        "internal" | "external" => format!("Any {peer} host"),
        "role:covered" => "Covered networks".to_owned(),
        "role:not-covered" => "Exceptions".to_owned(),
        "role:care" => "Care networks and hosts".to_owned(),
        "role:care-peers" => "Known care hosts".to_owned(),
        "role:own-servers" => "The devices' own servers".to_owned(),
        "role:policy-devices" => "The devices of this policy".to_owned(),
        "role:office-zones" => "Office and guest networks".to_owned(),
        _ if peer.starts_with("role:networks-of-") => "Care networks that use this port".to_owned(),
        "same-vendor" => "Devices of the same vendor".to_owned(),
        _ => peer
            .strip_prefix("role:")
            .map_or_else(|| peer.trim_start_matches("dns:").to_owned(), ui::label),
    }
}

/// The date of a policy's next review, marked once it has passed.
pub(super) fn review_due(page: &Page, policy: &Value) -> Html {
    let is_overdue = ui::timestamp(&policy["review_due"])
        .is_some_and(|due| Some(due) < ui::timestamp(&page.sites["meta"]["as_of"]));
    html! { (ui::date(&policy["review_due"])) @if is_overdue { " " (ui::status("overdue")) } }
}

/// Whether the revision is past a step at the chosen site, or at every site that has simulated it.
fn is_done(page: &Page, policy: &Value, step: &str) -> bool {
    let member = match step {
        "review" | "simulate" => "simulated_revision",
        "approve" => "approved_revision",
        _ => "deployed_revision",
    };
    let all = policy["sites"].items().iter();
    let mut sites = all.filter(|site| parts::in_view(page, &site["site"])).peekable();
    sites.peek().is_some()
        && sites.all(|site| {
            site[member] == policy["revision"]
                && (step != "approve" || site["status"] != "needs-second-approval")
        })
}

pub(super) fn next_step(page: &Page, policy: &Value, step: &str) -> Html {
    let next = STEPS.iter().skip_while(|one| **one != step).nth(1);
    let to = next.map(|next| link(page, policy, next));
    html! { @if let Some(to) = to { p { a.button href=(to) { "Next step" } } } }
}

/// The revision of the last complete approval, if all sites in view that have one agree on it.
pub(super) fn exportable(page: &Page, policy: &Value) -> Option<u64> {
    let sites = policy["sites"].items().iter().filter(|one| parts::in_view(page, &one["site"]));
    let mut revisions = sites.filter_map(|one| one["exportable_revision"].as_u64());
    revisions.next().filter(|first| revisions.all(|other| other == *first))
}

/// A refusal within a page.
pub(super) fn failure(title: &str, failure: &Failure) -> Html {
    html! { div role="alert" { (ui::notice(Tone::Critical, title, ui::sentence(&failure.detail))) } }
}

pub(super) fn render(page: &Page, policy: &Value, step: &str, body: Html) -> Reply {
    frame(page, policy, step, html! { (body) (next_step(page, policy, step)) })
}

/// The heading and the steps, around a body that leads on by itself.
pub(super) fn frame(page: &Page, policy: &Value, step: &str, body: Html) -> Reply {
    let deployed =
        policy["sites"].items().iter().filter(|one| one["deployed_revision"].is_number());
    let deployed: Value = deployed.map(|one| one["site"].clone()).collect();
    let steps = STEPS.map(|one| {
        let label = html! { (ui::label(one)) @if is_done(page, policy, one) { span.sr-only.done { " (done)" } } };
        (label, link(page, policy, one), one == step)
    });
    let heading = Heading::new(policy["name"].text())
        .parent("Segmentation", page.link("/segmentation"))
        .lead(html! {
            (ui::badge(Tone::Info, kind(policy))) " "
            @if let Some(level) = policy["level"].as_str() { (ui::badge(Tone::Neutral, format!("Level: {level}"))) " " }
            span {
                (subjects(policy)) " · "
                a href=(link(page, policy, "revisions")) { "revision " (policy["revision"].number()) } " by " (policy["by"].text())
                @if policy["expires"].is_string() { " · ends " (ui::time(&policy["expires"])) }
                @match deployed.items().len() {
                    0 => {}
                    1 => { " · deployed at " (page.site_titles(&deployed)) }
                    count => { " · deployed at " span title=(page.site_titles(&deployed)) { (count) " sites" } }
                }
            }
        })
        .actions(html! {
            div.policy-steps { (ui::tabs("Steps", steps)) }
            @if let Some(id) = policy["advisory"].as_str() { a.button href=(page.link("/vulnerabilities").join(id)) { "Advisory" } }
            @if let Some(id) = policy["finding"].as_str() { a.button href=(page.link("/findings").join(id)) { "Finding" } }
        });
    page.render(heading, body)
}
