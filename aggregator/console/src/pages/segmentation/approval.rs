//! One site's approval of a policy, with the questions whose answers can change its rules.

use std::collections::BTreeMap;

use wardmesh_model::segmentation::policies::review::{PolicyQuestion, SiteReview};
use wardmesh_model::segmentation::policies::{PolicyView, RolloutView};
use wardmesh_model::sets::PolicyQuestionKind;

use super::{picture, policy, rollout};
use crate::pages::parts;
use crate::prelude::*;

const NEED_ANSWERS: [(&str, &str); 3] =
    [("not-needed", "No"), ("yes", "Yes, add a rule"), ("open", "Not known")];

const NETWORK_ANSWERS: [(&str, &str); 3] =
    [("hosts", "These hosts"), ("network", "Their network"), ("open", "Not known")];

const NAME_ANSWERS: [(&str, &str); 3] =
    [("hosts", "These addresses"), ("internet", "The internet"), ("open", "Not known")];

/// The answers that make a new revision.
const CHANGES: [&str; 3] = ["yes", "network", "internet"];

/// Begin the names of a question's form fields: its answer, the recorded one, and the addresses for `yes`.
const ANSWER: &str = "answer.";
const RECORDED: &str = "recorded.";
const ADDRESSES: &str = "addresses.";

pub(super) async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let policy: PolicyView = page.get(policy::api(&name)).await?;
    let simulated: Vec<_> = policy::sites_in_view(&page, &policy)
        .filter(|site| site.simulated_revision == policy.revision)
        .collect();
    let [site] = simulated[..] else {
        return policy::render(&page, &policy, "approve", choice(&page, &policy, &simulated));
    };
    let source = policy::api(&name).join("review").with("revision", policy.revision);
    let review: SiteReview = page.get(source.with("site", &site.site)).await?;
    let body = html! { div.approval {
        div.stack {
            (picture::figures(&review))
            (picture::card(&page, &policy, &review))
        }
        div.stack {
            (parts::patient_safety(policy::SAFETY))
            (decision(&page, &policy, site, &review))
        }
    } };
    policy::frame(&page, &policy, "approve", body)
}

fn choice(page: &Page, policy: &PolicyView, simulated: &[&RolloutView]) -> Html {
    let sites = Table::new("Sites")
        .columns(&["Site", "Status", "Recorded connections blocked", "Approved by", "Approval"])
        .empty("Not simulated yet", "Simulate this revision first.")
        .rows(simulated, |site| html! {
            @let id = site.site.as_str();
            td { (page.site_title(id)) }
            td { (ui::status(site.status.as_str())) }
            td { (ui::number(site.simulated_blocked)) " of " (ui::number(site.simulated_flows)) }
            td { (ui::or_dash(html! { @if site.approved_revision == Some(policy.revision) { (rollout::approver_names(site)) } })) }
            @let is_approved = site.exportable_revision == Some(policy.revision);
            td { a.button href=(policy::link(page, policy, "approve").with("site", id)) { @if is_approved { "Show " } @else { "Approve for " } (page.site_title(id)) } }
        });
    ui::card(
        "Choose a site",
        html! { p.muted { "Each site approves for itself. Approval lets the network team load the rules there." } (sites) },
    )
}

fn question(question: &PolicyQuestion, recorded: &str, may_revise: bool) -> Html {
    let id = &question.id;
    let is_need = question.kind == PolicyQuestionKind::Need;
    // Each approver says so of a need that stays open.
    let recorded = if is_need && recorded == "open" { "" } else { recorded };
    let name = format!("{ANSWER}{id}");
    let answers = match question.kind {
        PolicyQuestionKind::Need => NEED_ANSWERS,
        PolicyQuestionKind::Name => NAME_ANSWERS,
        PolicyQuestionKind::Network => NETWORK_ANSWERS,
    };
    html! { fieldset.question {
        legend { (question.question) }
        p.muted { (question.detail) @if recorded == "covered" { " An approver said that another rule covers this." } }
        (ui::hidden(&format!("{RECORDED}{id}"), recorded))
        div.options { @for (value, label) in answers {
            @let revises = CHANGES.contains(&value);
            label { input.revises[revises] type="radio" name=(name) value=(value) checked[value == recorded] required[recorded.is_empty()] disabled[revises && !may_revise]; (label) }
        } }
        @if is_need {
            (Field::new(&format!("{ADDRESSES}{id}"), "Addresses or prefixes to allow").value(&question.proposed.join(", ")).text())
        }
    } }
}

/// The questions, and the button that approves or revises.
fn decision(page: &Page, policy: &PolicyView, site: &RolloutView, review: &SiteReview) -> Html {
    let questions = &review.review.questions;
    let recorded =
        |one: &PolicyQuestion| review.answers.get(&one.id).map_or("open", String::as_str);
    let open = questions.iter().filter(|one| recorded(one) == "open").count();
    let may_approve = page.may("POST", "/policies/{name}/approve");
    let may_revise = page.may("POST", "/policies/{name}/answers");
    let is_approved = site.approved_revision == Some(policy.revision);
    let is_complete = is_approved && site.missing_approver.is_none();
    let id = site.site.as_str();
    let form = html! {
        (ui::hidden("site", id))
        @for one in questions { (question(one, recorded(one), may_revise)) }
        div.verdict {
            @if is_approved { p { (ui::status(site.status.as_str())) " Approved by " (rollout::approvers(site)) } }
            @if let Some(missing) = site.missing_approver.as_ref().filter(|_| is_approved) { p { "It still needs " (missing) "." } }
            @else if is_approved {}
            @else if !policy.networks.is_empty() { p { "Life support may join these networks, so they need two approvers, one from clinical engineering." } }
            @else if review.life_support { p { "Life support needs two approvers, one from clinical engineering." } }
            @if may_approve {
                @if site.short_history {
                    (ui::hidden("short_history", "true"))
                    (Field::new("accept", "Approve on this short history").value("short-history").hint("The rules may block rare traffic that it lacks.").checkbox(false))
                }
                @if site.may_approve_alone && !is_complete {
                    (Field::new("accept", "Approve alone").value("no-second-approver").hint("Nobody else can approve here. The audit log and the export say so.").checkbox(false))
                }
                div.filters {
                    (parts::reason().placeholder("Change ticket").text())
                    button.primary.approves { "Approve" }
                    button.primary.revises { "Save a new revision" }
                }
                @if !is_complete { small { "Approval unlocks the export, and blocks nothing yet." @if !may_revise { " An engineer for all sites can add rules." } } }
            } @else { p { "Ask a clinical or network engineer to approve this revision." } }
            @if is_approved { (policy::next_step(page, policy, "approve")) }
        }
    };
    let action = policy::link(page, policy, "approve").with("site", id);
    ui::card_with(
        "Before you approve",
        html! { @if open > 0 { span.gap { (open) " of " (ui::plural(questions.len(), "question")) " open" } } },
        policy::form(page, policy, action, form),
    )
}

/// The answers in a form that differ from the recorded ones.
fn new_answers(form: &Form) -> BTreeMap<&str, String> {
    let all = form.pairs().filter_map(|(name, answer)| Some((name.strip_prefix(ANSWER)?, answer)));
    let new = all.filter(|(id, answer)| form.get(&format!("{RECORDED}{id}")) != *answer);
    new.map(|(id, answer)| match answer {
        "yes" => (id, format!("yes:{}", form.get(&format!("{ADDRESSES}{id}")))),
        _ => (id, answer.to_owned()),
    })
    .collect()
}

pub(super) async fn approve(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    let mut request = policy::request(&form, &["site", "reason"])?;
    let site = form.get("site");
    let back = page.back().with("site", site);
    let answers = new_answers(&form);
    if !answers.is_empty() {
        request["answers"] = json!(answers);
    }
    if answers.values().any(|answer| CHANGES.iter().any(|change| answer.starts_with(change))) {
        let saved: PolicyView =
            page.send("POST", policy::api(&name).join("answers"), &request).await?.read()?;
        let revision = saved.revision;
        let again = json!({"site": site, "revision": revision});
        page.send("POST", policy::api(&name).join("simulate"), &again).await?;
        return page.done(
            back,
            &format!("Saved and simulated revision {revision}. Check it, then approve it."),
        );
    }
    let accepted = form.all("accept");
    if form.optional("short_history").is_some() && !accepted.contains(&"short-history") {
        return Err(Failure::invalid(
            "The history is short. Tick \"Approve on this short history\", or record more traffic.",
        ));
    }
    if !accepted.is_empty() {
        request["accept"] = json!(accepted);
    }
    let policy: PolicyView =
        page.send("POST", policy::api(&name).join("approve"), &request).await?.read()?;
    let own = policy.sites.iter().find(|one| one.site.as_str() == site);
    let message = match own.and_then(|one| one.missing_approver.as_ref()) {
        Some(missing) => format!("Your approval is recorded. It still needs {missing}."),
        None => "Approved. Blocking rules can now be exported.".to_owned(),
    };
    page.done(back, &message)
}
