//! One list of exceptions, and the forms that add to it.

use wardmesh_model::detection::exceptions::{ExceptionStatus, ExceptionView};
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::sets::HostRole;

use crate::pages::parts;
use crate::prelude::*;

pub(super) const PATH: &str = "/findings/exceptions";

fn all_or(texts: &[String], otherwise: &str) -> String {
    if texts.is_empty() { otherwise.to_owned() } else { texts.join(", ") }
}

pub(super) async fn list(page: Page) -> Reply {
    let list: List<ExceptionView> =
        page.list(page.forward(Link::api("/exceptions"), &["site", "ended"])).await?;
    let table = Table::new("Exceptions")
        .columns(&["Who", "What", "Where", "When", "Why"])
        .numbers(&["Applied"])
        .columns(&["Status"])
        .empty("No exceptions", "Open a finding to mark it as expected, or add a maintenance window below.")
        .paged(&page, &list)
        .rows(&list.data, |one| html! {
            td { (all_or(&one.who, "Any host")) }
            td { (ui::rule_name(one.what.or_text("any rule"))) small { (ui::label(one.kind.as_str())) " · " (all_or(&one.targets, "any target")) } }
            td { (parts::scope(&page, one.site.as_slice())) }
            td {
                @if one.from.is_some() { "From " (ui::time(one.from)) }
                small { @if one.until.is_some() { "Until " (ui::time(one.until)) } @else { "No end" } }
            }
            td { (one.reason) small { (one.by) } }
            td.num {
                (ui::number(one.applied))
                @if one.last_applied.is_some() { small { (ui::ago(&page, one.last_applied)) } }
                @if one.hidden > 0 { small { "Hides " (ui::plural(one.hidden, "finding")) } }
            }
            td { div.row {
                (ui::status(one.status.as_str()))
                @if one.status != ExceptionStatus::Ended && page.may("POST", "/exceptions/{id}/end") {
                    (parts::action(&page, Link::console(PATH).join(&one.id).join("end"), "End now", ""))
                }
            } }
        });
    let heading = Heading::new("Exceptions")
        .lead("These findings are not raised, or leave the queue and notify nobody.");
    page.render(heading, html! {
        (parts::tabs(&page, "Exceptions", &super::VIEWS))
        (table)
        @if page.query("ended").is_empty() { p { a href=(page.link(PATH).with("ended", true)) { "Show those that have ended" } } }
        @if page.may("POST", "/exceptions") { (ui::disclosure("Add an exception or a maintenance window", new(&page))) }
    })
}

fn new(page: &Page) -> Html {
    page.form(Link::console(PATH), html! {
        (super::suppressions::warning())
        div.fields {
            (parts::any_site(page))
            (Field::new("from", "From").hint("Empty starts now.").input("datetime-local"))
            (Field::new("until", "Until").hint("Optional with a target, or with a rule and hosts.").input("datetime-local"))
            (Field::new("tz", "Time zone").value(page.zone()).placeholder("UTC").hint("An IANA name, such as Europe/Berlin.").text())
            (Field::new("hosts", "Hosts").placeholder("Any, or addresses and prefixes").text())
            (Field::new("rule", "Rule").placeholder("Any, or such as host-scan").text())
            (Field::new("target", "Target").placeholder("Any, or a domain or prefix").text())
            (parts::reason().required().text())
        }
        button.primary { "Add exception" }
    })
}

pub(super) async fn create(page: Page, form: Form) -> Reply {
    let mut request =
        parts::filled(&form, &["site", "rule", "subject", "target", "from", "until", "reason"]);
    request["hosts"] = json!(parts::words(form.get("hosts")));
    request["tz"] = json!(form.optional("tz").unwrap_or("UTC"));
    page.send("POST", Link::api("/exceptions"), &request).await?;
    page.done(Link::console(PATH), "Exception added.")
}

pub(super) async fn end(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("POST", Link::api("/exceptions").join(id).join("end"), &json!({})).await?;
    page.done(page.back(), "Exception ended.")
}

pub(super) async fn expect(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    page.send(
        "POST",
        Link::api("/findings").join(id).join("expect"),
        &parts::filled(&form, &["reason"]),
    )
    .await?;
    page.done(page.back(), "Marked as expected, and resolved.")
}

/// The question about an indicator that matches much of the fleet.
pub(super) fn harmless(page: &Page, finding: &FindingView) -> Html {
    if !finding.detail.contains_key("widespread")
        || finding.suppression.is_some()
        || !page.may("POST", "/exceptions")
    {
        return html! {};
    }
    ui::card("Is this indicator harmless?", page.form(Link::console(PATH), html! {
        p.muted { "Feeds sometimes list a public resolver or an update server. If you do not know why so many devices use " (finding.subject) ", treat it as an outbreak." }
        (ui::hidden("rule", &finding.rule)) (ui::hidden("subject", &finding.subject))
        (parts::any_site(page))
        (parts::reason().required().text())
        button { "It is harmless" }
    }))
}

/// The offer to give a finding's source the role that would explain it.
pub(super) fn offer(page: &Page, finding: &FindingView) -> Html {
    let Some(role) = finding.offered_role.filter(|_| page.may("POST", "/detection/hosts")) else {
        return html! {};
    };
    let label = match role {
        HostRole::Administration => "This is our administration host",
        HostRole::Monitoring => "This is our monitoring server",
        HostRole::DhcpServer => "This is our DHCP server",
        HostRole::Router => "This is our router",
        _ => "This is our scanner",
    };
    let address = finding.source.as_ref().map_or("", |source| source.ip.text());
    ui::disclosure(label, page.form(Link::console("/findings").join(finding.id).join("authorise"), html! {
        p.muted { "Resolves this finding. From now on, " (address) " raises no alarm at this site for that job." }
        (ui::hidden("address", address)) (ui::hidden("role", role.as_str())) (ui::hidden("site", super::only_site(finding)))
        (parts::reason().value(label).required().text())
        button { (label) }
    }))
}

pub(super) async fn authorise(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let host = parts::filled(&form, &["address", "role", "site", "reason"]);
    page.send("POST", Link::api("/detection/hosts"), &host).await?;
    let triage = json!({ "ids": [id], "status": "resolved", "verdict": "benign" });
    page.send("POST", Link::api("/findings/triage"), &triage).await?;
    page.done(page.back(), "Host authorised, and finding resolved.")
}
