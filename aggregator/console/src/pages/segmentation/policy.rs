//! The frame that a policy's steps share.

use crate::pages::parts;
use crate::prelude::*;

const STEPS: [&str; 5] = ["review", "simulate", "approve", "export", "deploy"];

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
pub(super) fn form(page: &Page, policy: &Value, action: Link, body: Markup) -> Markup {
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
    let terms = [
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
        "role:care" => "Care networks and hosts".to_owned(),
        "role:care-peers" => "Known care hosts".to_owned(),
        "role:own-servers" => "The devices' own servers".to_owned(),
        "role:policy-devices" => "The devices of this policy".to_owned(),
        "same-vendor" => "Devices of the same vendor".to_owned(),
        _ => peer
            .strip_prefix("role:")
            .map_or_else(|| peer.trim_start_matches("dns:").to_owned(), ui::label),
    }
}

pub(super) fn render(page: &Page, policy: &Value, step: &str, body: Markup) -> Reply {
    let heading = Heading::new(policy["name"].text())
        .parent("Segmentation", page.link("/segmentation"))
        .lead(html! {
            (ui::badge(Tone::Info, kind(policy))) " "
            @if let Some(level) = policy["level"].as_str() { (ui::badge(Tone::Neutral, format!("Level: {level}"))) " " }
            span {
                (subjects(policy)) " · revision " (policy["revision"].number()) " by " (policy["by"].text())
                @if policy["expires"].is_string() { " · ends " (ui::time(&policy["expires"])) }
            }
        })
        .actions(html! {
            @if let Some(id) = policy["advisory"].as_str() { a.button href=(page.link("/vulnerabilities").join(id)) { "Advisory" } }
            @if let Some(id) = policy["finding"].as_str() { a.button href=(page.link("/findings").join(id)) { "Finding" } }
            a.button href=(link(page, policy, "revisions")) { "Revisions" }
        });
    let next = STEPS.iter().skip_while(|one| **one != step).nth(1);
    page.render(heading, html! {
        div.policy-steps { (ui::tabs("Steps", STEPS.map(|one| (ui::label(one), link(page, policy, one), one == step)))) }

        (body)
        @if let Some(next) = next { p { a.button href=(link(page, policy, next)) { "Next step" } } }
    })
}
