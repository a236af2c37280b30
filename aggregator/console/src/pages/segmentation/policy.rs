//! The frame that a policy's steps share.

use std::collections::BTreeMap;

use wardmesh_model::segmentation::policies::{PolicyView, RolloutStatus, RolloutView};
use wardmesh_model::sets::{PolicyEntry, PolicyKind, PolicyPeer, Prefix, RuleAction};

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

pub(super) fn link(page: &Page, policy: &PolicyView, step: &str) -> Link {
    let root = page.forward(Link::console("/policies"), &["site", "network"]).join(&policy.name);
    if step == "review" { root } else { root.join(step) }
}

/// A form about the revision on the screen, even if a newer one is saved before it is sent.
pub(super) fn form(page: &Page, policy: &PolicyView, action: Link, body: Html) -> Html {
    page.form(action, html! { (ui::hidden("revision", policy.revision)) (body) })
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

pub(super) fn kind(policy: &PolicyView) -> &'static str {
    match policy.kind {
        PolicyKind::Patch => "Virtual patch",
        PolicyKind::Block => "Temporary block",
        PolicyKind::Policy => "Policy",
    }
}

pub(super) fn subjects(policy: &PolicyView) -> String {
    let devices = policy.devices.map(|count| ui::plural(count, "device"));
    let prefixes = policy.networks.iter().flat_map(|one| &one.prefixes);
    let networks = match prefixes.map(String::as_str).collect::<Vec<_>>() {
        few if few.len() <= NETWORKS_MAX => few.join(", "),
        many => ui::plural(many.len(), "network"),
    };
    let terms = [
        networks,
        devices.unwrap_or_default(),
        ui::label(policy.class.text()),
        policy.vendor.text().to_owned(),
        policy.model.text().to_owned(),
    ];
    terms.into_iter().filter(|term| !term.is_empty()).collect::<Vec<_>>().join(", ")
}

/// The rules in their order. A policy in a list comes without them.
pub(super) fn entries(policy: &PolicyView) -> &[PolicyEntry] {
    policy.definition.as_ref().map_or(&[], |definition| &definition.entries)
}

/// Whether traffic passes if no rule matches it.
pub(super) fn allows_the_rest(policy: &PolicyView) -> bool {
    policy.definition.as_ref().is_some_and(|definition| definition.default == RuleAction::Allow)
}

pub(super) fn sites_in_view<'a>(
    page: &Page,
    policy: &'a PolicyView,
) -> impl Iterator<Item = &'a RolloutView> {
    policy.sites.iter().filter(|one| parts::in_view(page, &[&one.site]))
}

pub(super) fn peer(peer: &PolicyPeer) -> String {
    match peer {
        PolicyPeer::Any => "Any host".to_owned(),
        PolicyPeer::Internal | PolicyPeer::External => format!("Any {peer} host"),
        PolicyPeer::SameVendor => "Devices of the same vendor".to_owned(),
        PolicyPeer::Role(name) => role(name),
        PolicyPeer::Name(name) => name.clone(),
        PolicyPeer::Network(prefix) => prefix.to_string(),
    }
}

fn role(name: &str) -> String {
    let words = match name {
        "covered" => "Covered networks",
        "not-covered" => "Exceptions",
        "care" => "Care networks and hosts",
        "care-peers" => "Known care hosts",
        "own-servers" => "The devices' own servers",
        "policy-devices" => "The devices of this policy",
        "office-zones" => "Office and guest networks",
        _ if name.starts_with("networks-of-") => "Care networks that use this port",
        _ => return ui::label(name),
    };
    words.to_owned()
}

/// Each peer of a site with its addresses as text: DNS names first, then roles.
pub(super) fn bound_peers(
    bindings: &BTreeMap<PolicyPeer, Vec<Prefix>>,
) -> Vec<(&PolicyPeer, String)> {
    let text = |all: &[Prefix]| all.iter().map(Prefix::to_string).collect::<Vec<_>>().join(", ");
    let mut peers: Vec<_> =
        bindings.iter().map(|(peer, addresses)| (peer, text(addresses))).collect();
    peers.sort_by_cached_key(|(peer, _)| peer.to_string());
    peers
}

/// The date of a policy's next review, marked once it has passed.
pub(super) fn review_due(page: &Page, policy: &PolicyView) -> Html {
    let is_overdue = policy.review_due < page.sites.meta.as_of;
    html! { (ui::day(policy.review_due)) @if is_overdue { " " (ui::status("overdue")) } }
}

/// Whether the revision is past a step at the chosen site, or at every site that has simulated it.
fn is_done(page: &Page, policy: &PolicyView, step: &str) -> bool {
    let mut sites = sites_in_view(page, policy).peekable();
    sites.peek().is_some()
        && sites.all(|site| match step {
            "review" | "simulate" => site.simulated_revision == policy.revision,
            "approve" => {
                site.approved_revision == Some(policy.revision)
                    && site.status != RolloutStatus::NeedsSecondApproval
            }
            _ => site.deployed_revision == Some(policy.revision),
        })
}

pub(super) fn next_step(page: &Page, policy: &PolicyView, step: &str) -> Html {
    let next = STEPS.iter().skip_while(|one| **one != step).nth(1);
    let to = next.map(|next| link(page, policy, next));
    html! { @if let Some(to) = to { p { a.button href=(to) { "Next step" } } } }
}

/// The revision of the last complete approval, if all sites in view that have one agree on it.
pub(super) fn exportable(page: &Page, policy: &PolicyView) -> Option<u64> {
    let mut revisions = sites_in_view(page, policy).filter_map(|one| one.exportable_revision);
    revisions.next().filter(|first| revisions.all(|other| other == *first))
}

/// A refusal within a page.
pub(super) fn failure(title: &str, failure: &Failure) -> Html {
    html! { div role="alert" { (ui::notice(Tone::Critical, title, ui::sentence(&failure.detail))) } }
}

pub(super) fn render(page: &Page, policy: &PolicyView, step: &str, body: Html) -> Reply {
    frame(page, policy, step, html! { (body) (next_step(page, policy, step)) })
}

/// The heading and the steps, around a body that leads on by itself.
pub(super) fn frame(page: &Page, policy: &PolicyView, step: &str, body: Html) -> Reply {
    let deployed = policy.sites.iter().filter(|one| one.deployed_revision.is_some());
    let deployed: Vec<_> = deployed.map(|one| &one.site).collect();
    let steps = STEPS.map(|one| {
        let label = html! { (ui::label(one)) @if is_done(page, policy, one) { span.sr-only.done { " (done)" } } };
        (label, link(page, policy, one), one == step)
    });
    let heading = Heading::new(&policy.name)
        .parent("Segmentation", page.link("/segmentation"))
        .lead(html! {
            (ui::badge(Tone::Info, kind(policy))) " "
            @if let Some(level) = policy.level { (ui::badge(Tone::Neutral, format!("Level: {}", level.as_str()))) " " }
            span {
                (subjects(policy)) " · "
                a href=(link(page, policy, "revisions")) { "revision " (policy.revision) } " by " (policy.by)
                @if policy.expires.is_some() { " · ends " (ui::time(policy.expires)) }
                @match deployed.len() {
                    0 => {}
                    1 => { " · deployed at " (page.site_titles(&deployed)) }
                    count => { " · deployed at " span title=(page.site_titles(&deployed)) { (count) " sites" } }
                }
            }
        })
        .actions(html! {
            div.policy-steps { (ui::tabs("Steps", steps)) }
            @if let Some(id) = &policy.advisory { a.button href=(page.link("/vulnerabilities").join(id)) { "Advisory" } }
            @if let Some(id) = policy.finding { a.button href=(page.link("/findings").join(id)) { "Finding" } }
        });
    page.render(heading, body)
}
