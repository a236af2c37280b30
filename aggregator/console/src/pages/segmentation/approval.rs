//! One site's approval of a policy, with the questions whose answers can change its rules.

use std::collections::BTreeMap;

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
    let policy = page.get(policy::api(&name)).await?;
    let all = policy["sites"].items().iter();
    let simulated: Vec<_> = all
        .filter(|site| site["simulated_revision"] == policy["revision"])
        .filter(|site| parts::in_view(&page, &site["site"]))
        .collect();
    let [site] = simulated[..] else {
        return policy::render(&page, &policy, "approve", choice(&page, &policy, &simulated));
    };
    let source = policy::api(&name).join("review").with("revision", policy["revision"].number());
    let review = page.get(source.with("site", site["site"].text())).await?;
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

fn choice(page: &Page, policy: &Value, simulated: &[&Value]) -> Html {
    let sites = Table::new("Sites")
        .columns(&["Site", "Status", "Recorded connections blocked", "Approved by", "Approval"])
        .empty("Not simulated yet", "Simulate this revision first.")
        .rows(simulated, |site| html! {
            @let id = site["site"].text();
            td { (page.site_title(id)) }
            td { (ui::status(site["status"].text())) }
            td { (ui::number(site["simulated_blocked"].number())) " of " (ui::number(site["simulated_flows"].number())) }
            td { (ui::or_dash(html! { @if site["approved_revision"] == policy["revision"] { (rollout::approver_names(site)) } })) }
            @let is_approved = site["exportable_revision"] == policy["revision"];
            td { a.button href=(policy::link(page, policy, "approve").with("site", id)) { @if is_approved { "Show " } @else { "Approve for " } (page.site_title(id)) } }
        });
    ui::card(
        "Choose a site",
        html! { p.muted { "Each site approves for itself. Approval lets the network team load the rules there." } (sites) },
    )
}

fn question(question: &Value, recorded: &str, may_revise: bool) -> Html {
    let id = question["id"].text();
    let is_need = question["kind"] == "need";
    // Each approver says so of a need that stays open.
    let recorded = if is_need && recorded == "open" { "" } else { recorded };
    let name = format!("{ANSWER}{id}");
    let answers = match question["kind"].text() {
        "need" => NEED_ANSWERS,
        "name" => NAME_ANSWERS,
        _ => NETWORK_ANSWERS,
    };
    html! { fieldset.question {
        legend { (question["question"].text()) }
        p.muted { (question["detail"].text()) @if recorded == "covered" { " An approver said that another rule covers this." } }
        (ui::hidden(&format!("{RECORDED}{id}"), recorded))
        div.options { @for (value, label) in answers {
            @let revises = CHANGES.contains(&value);
            label { input.revises[revises] type="radio" name=(name) value=(value) checked[value == recorded] required[recorded.is_empty()] disabled[revises && !may_revise]; (label) }
        } }
        @if is_need {
            (Field::new(&format!("{ADDRESSES}{id}"), "Addresses or prefixes to allow").value(&question["proposed"].plain()).text())
        }
    } }
}

/// The questions, and the button that approves or revises.
fn decision(page: &Page, policy: &Value, site: &Value, review: &Value) -> Html {
    let questions = review["questions"].items();
    let recorded = |one: &Value| {
        let answer = review["answers"].members().find(|(id, _)| one["id"] == id.as_str());
        answer.map_or("open", |(_, answer)| answer.text())
    };
    let open = questions.iter().filter(|one| recorded(one) == "open").count();
    let may_approve = page.may("POST", "/policies/{name}/approve");
    let may_revise = page.may("POST", "/policies/{name}/answers");
    let is_approved = site["approved_revision"] == policy["revision"];
    let is_complete = is_approved && site["missing_approver"].is_null();
    let id = site["site"].text();
    let form = html! {
        (ui::hidden("site", id))
        @for one in questions { (question(one, recorded(one), may_revise)) }
        div.verdict {
            @if is_approved { p { (ui::status(site["status"].text())) " Approved by " (rollout::approvers(site)) } }
            @if let Some(missing) = site["missing_approver"].as_str().filter(|_| is_approved) { p { "It still needs " (missing) "." } }
            @else if is_approved {}
            @else if !policy["networks"].items().is_empty() { p { "Life support may join these networks, so they need two approvers, one from clinical engineering." } }
            @else if review["life_support"].flag() { p { "Life support needs two approvers, one from clinical engineering." } }
            @if may_approve {
                @if site["short_history"].flag() {
                    (ui::hidden("short_history", "true"))
                    (Field::new("accept", "Approve on this short history").value("short-history").hint("The rules may block rare traffic that it lacks.").checkbox(false))
                }
                @if site["may_approve_alone"].flag() && !is_complete {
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
        html! { @if open > 0 { span.gap { (open) " of " (ui::plural(questions.len() as u64, "question")) " open" } } },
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
        let saved = page.send("POST", policy::api(&name).join("answers"), &request).await?;
        let revision = saved["revision"].number();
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
    let policy = page.send("POST", policy::api(&name).join("approve"), &request).await?;
    let own = policy["sites"].items().iter().find(|one| one["site"] == site);
    let message = match own.and_then(|one| one["missing_approver"].as_str()) {
        Some(missing) => format!("Your approval is recorded. It still needs {missing}."),
        None => "Approved. Blocking rules can now be exported.".to_owned(),
    };
    page.done(back, &message)
}
