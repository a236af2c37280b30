//! The response to one finding: guide, triage, notes and blocking.

use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::detection::guides::GuideView;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::sets::{FindingStatus, PolicyKind, PolicyPeer};
use wardmesh_model::system::contacts::{SiteContact, SiteContacts};

use super::{TRANSITIONS, suppressions};
use crate::pages::parts;
use crate::pages::work::owners::Owners;
use crate::prelude::*;

pub(super) fn guide(page: &Page, finding: &FindingView, guide: &GuideView) -> Html {
    let site = super::only_site(finding);
    let cards = Link::console("/guides").join(&finding.rule).with("site", site);
    ui::card_with(
        "What to do",
        html! { a href=(cards) { "Cards for staff" } },
        html! {
            (first_steps(page, guide))
            dl.facts {
                (ui::fact("Why it matters", &guide.why))
                (ui::fact("Who to call", parts::bullets(page, &guide.call)))
                (ui::fact("Contain", ui::advice(page, &guide.containment)))
                (ui::fact("Undo", ui::advice(page, &guide.way_back)))
                (ui::fact("Verify", ui::advice(page, &guide.verify)))
                (ui::fact("Harmless causes", parts::bullets(page, &guide.false_positives)))
                (ui::fact("References", html! { @for one in &guide.references { p { (parts::external(page, one)) } } }))
            }
        },
    )
}

/// A guide's first steps, under the warning against those that could harm a patient.
pub(super) fn first_steps(page: &Page, guide: &GuideView) -> Html {
    html! {
        (parts::patient_safety(html! { p { (guide.patient_safety) } (parts::bullets(page, &guide.do_not)) }))
        ol.priorities { @for step in &guide.first { li { span { (ui::advice(page, step)) } } } }
    }
}

/// The contacts of a finding's only site.
pub(super) async fn contacts(
    page: &Page,
    finding: &FindingView,
) -> Result<Vec<SiteContact>, Failure> {
    let site = super::only_site(finding);
    if site.is_empty() {
        return Ok(Vec::new());
    }
    let answer: Option<SiteContacts> =
        page.optional(Link::api("/sites").join(site).join("contacts")).await?;
    Ok(answer.map_or_default(|answer| answer.contacts))
}

/// An incident's triage form is far down its page.
pub(super) fn shortcuts(page: &Page, finding: &FindingView) -> Html {
    let is_offered = finding.rule == RuleName::Incident
        && finding.status != FindingStatus::Resolved
        && !finding.read_only
        && page.may("PATCH", "/findings/{id}");
    let me = &page.user.name;
    html! { @if is_offered {
        @if finding.assignee.as_ref() != Some(me) {
            (page.form(Link::console("/findings").join(finding.id), html! {
                (ui::hidden("revision", finding.revision)) (ui::hidden("assignee", me))
                button { "Assign to me" }
            }))
        }
    } }
}

/// The finding's block with its offenders and its state at each site, if one was proposed.
pub(super) async fn block_card(page: &Page, id: &str) -> Result<Html, Failure> {
    let name = format!("block-{id}");
    let policy: Option<PolicyView> = page.optional(Link::api("/policies").join(&name)).await?;
    let Some(block) = policy.filter(|policy| policy.kind == PolicyKind::Block) else {
        return Ok(html! {});
    };
    let has_ended = block.expires.is_none_or(|end| end <= page.sites.meta.as_of);
    let bindings = block.definition.iter().flat_map(|definition| &definition.bindings);
    let table = Table::new("Block by site").columns(&["Site", "Blocked hosts", "State"]);
    let table = table.rows(bindings, |(site, roles)| html! {
        @let rollout = block.sites.iter().find(|one| one.site.as_str() == site);
        @let offenders = roles.get(&PolicyPeer::role("offender")).into_iter().flatten();
        td { (page.site_title(site)) }
        td.mono { (Vec::from_iter(offenders.map(ToString::to_string)).join(", ")) }
        td { @match rollout {
            None => (ui::badge(Tone::Neutral, "Not simulated")),
            Some(one) => {
                (ui::status(one.status.as_str()))
                @match one.deployed_revision.filter(|_| !one.rules_missing) {
                    None => small { "Nothing is blocked" },
                    Some(loaded) if loaded != block.revision => small { "The earlier revision " (loaded) " is loaded" },
                    Some(_) => {},
                }
            }
        } }
    });
    let link = html! { a href=(page.link("/policies").join(&name)) { "Open the block" } };
    Ok(ui::card_with(
        "Block",
        link,
        html! {
            p { @if has_ended { (ui::status("expired")) " Ended " } @else { "Ends " } (ui::time(block.expires)) }
            (table)
        },
    ))
}

/// A button that proposes the usual block.
pub(super) fn quick_block(page: &Page, finding: &FindingView) -> Html {
    let action = Link::console("/findings").join(finding.id).join("block");
    html! { @if page.may("POST", "/findings/{id}/block") {
        (page.form(action, html! { div.row {
            button { "Propose a 24-hour block" }
            small { "Nothing is blocked until it is approved and loaded." }
        } }))
    } }
}

pub(super) fn triage(page: &Page, finding: &FindingView, choices: &Owners) -> Html {
    ui::card(
        "Triage",
        html! {
            @if finding.acknowledged_at.is_some() {
                dl.facts {
                    (ui::fact("Acknowledged", ui::time(finding.acknowledged_at)))
                    @if finding.resolved_at.is_some() { (ui::fact("Resolved", ui::time(finding.resolved_at))) }
                    (ui::fact("Verdict", finding.verdict.map_or_default(|verdict| ui::label(verdict.as_str()))))
                }
            }
            @if finding.read_only {
                p.muted { "You see your part of this finding. Triage needs access to all of its sites." }
            } @else if page.may("PATCH", "/findings/{id}") {
                (page.form(Link::console("/findings").join(finding.id), triage_fields(finding, choices)))
            } @else {
                p { "Your role can read findings but not triage them." }
            }
            @if finding.suppression.is_some() {
                p { "Hidden by a " a href="/console/findings/exceptions" { "suppression" } "." }
            } @else if page.may("POST", "/suppressions") {
                p.no-print { a href=(suppressions::link(finding)) { "Suppress findings like this" } }
            }
        },
    )
}

pub(super) fn actions(page: &Page, finding: &FindingView, choices: &Owners) -> Html {
    let here = Link::console("/findings").join(finding.id);
    let has_peer =
        finding.source.is_some() || finding.peer.is_some() || finding.rule == RuleName::Incident;
    let is_blocked = matches!(
        RuleName::find(&finding.rule),
        Some(RuleName::PolicyInterruption | RuleName::PolicyViolated)
    );
    html! {
        div #triage { (triage(page, finding, choices)) }
        @if !finding.notes.is_empty() {
            (ui::card("Notes", html! {
                ol.timeline {
                    @for note in finding.notes.iter().rev() {
                        li { p.lines { (note.text) } small { (note.by) " · " (ui::ago(page, note.at)) } }
                    }
                }
            }))
        }
        (super::exceptions::offer(page, finding))
        @if finding.expectable && page.may("POST", "/findings/{id}/expect") {
            (ui::disclosure("Mark as expected", page.form(here.clone().join("expect"), html! {
                p.muted {
                    "Did you or a colleague do this? This resolves the finding. "
                    @if finding.detail.contains_key("shared") { "The rule stops reporting any host of this site for these targets" }
                    @else { "No rule asks again about this source, or its VPN pool, and these targets" }
                    ", until you end that exception."
                }
                (parts::reason().required().text())
                button { "Mark as expected" }
            })))
        }
        @if is_blocked && page.may("POST", "/findings/{id}/allow") {
            (ui::disclosure("Allow this traffic", page.form(here.clone().join("allow"), html! {
                p.muted { "Proposes the smallest revision that lets it pass. Simulate, approve and load that like any other." }
                (parts::reason().text())
                button { "Propose revision" }
            })))
        }
        @if has_peer && page.may("POST", "/findings/{id}/block") {
            (ui::disclosure("Block the offending host", page.form(here.join("block"), html! {
                p.muted { "Proposes time-limited rules. Nothing is blocked until they are simulated, approved and loaded. Hosts that this finding's block has already stay in it." }
                (Field::new("duration", "Duration").value("24h").select([("4h", "4 hours"), ("24h", "24 hours"), ("7d", "7 days"), ("30d", "30 days")]))
                (Field::new("peer", "Address").placeholder("The finding's offender").text())
                (parts::reason().text())
                button { "Propose block" }
            })))
        }
    }
}

fn triage_fields(finding: &FindingView, choices: &Owners) -> Html {
    let assignee = finding.assignee_name.as_deref().or(finding.assignee.as_deref());
    let offered = TRANSITIONS.iter().filter(|(status, _)| finding.status != *status);
    html! {
        (ui::hidden("revision", finding.revision))
        // Left empty, so that sending the form again after a conflict keeps a newer assignment.
        (choices.field(Field::new("assignee", "Assignee").placeholder(assignee.unwrap_or("Person or team")), ""))
        @if let Some(name) = assignee { (Field::new("unassign", &format!("Unassign {name}")).checkbox(false)) }
        (Field::new("note", "Note").placeholder("No patient names").textarea(3))
        (super::verdict_field())
        // Enter presses the first button, which must not change the status.
        button.small { "Save" }
        div.row {
            @for (status, label) in offered {
                button.primary[*status == FindingStatus::Ack && finding.status == FindingStatus::Open] name="status" value=(status.as_str()) { (label) }
            }
        }
        @if super::has_parts(finding) { small { "Resolving it also resolves its open and acknowledged findings." } }
    }
}

pub(super) async fn update(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let mut change = parts::filled(&form, &["status", "note", "assignee"]);
    if form.optional("unassign").is_some() {
        change["assignee"] = json!(form.optional("assignee"));
    }
    if let Some(verdict) = form.optional("verdict") {
        (change["ids"], change["verdict"]) = (json!([id]), verdict.into());
        change["status"] = form.optional("status").unwrap_or("resolved").into();
        page.send("POST", Link::api("/findings/triage"), &change).await?;
        return page.changed(page.back(), "Verdict recorded.").await;
    } else if change == json!({}) {
        return Err(Failure::invalid("Enter an assignee or a note, or choose a status."));
    }
    let revision = format!("\"{}\"", parts::integer(&form, "revision")?.unwrap_or_default());
    let headers = [("content-type", "application/json"), ("if-match", &revision)];
    page.send_bytes("PATCH", Link::api("/findings").join(id), &headers, change.to_string().into())
        .await?;
    page.changed(page.back(), "Finding updated.").await
}

pub(super) async fn allow(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let policy: PolicyView = page
        .send(
            "POST",
            Link::api("/findings").join(id).join("allow"),
            &parts::filled(&form, &["reason"]),
        )
        .await?
        .read()?;
    page.done(
        Link::console("/policies").join(policy.name),
        "Revision proposed. The loaded rules still block the traffic.",
    )
}

pub(super) async fn block(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let request = parts::filled(&form, &["duration", "peer", "reason"]);
    let policy: PolicyView =
        page.send("POST", Link::api("/findings").join(id).join("block"), &request).await?.read()?;
    page.done(
        Link::console("/policies").join(policy.name),
        "Block proposed. Nothing is blocked yet.",
    )
}
