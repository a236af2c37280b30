//! A policy's status at each site, and recording where its rules are loaded.

use super::{blocked, export, levels, policy};
use crate::pages::parts;
use crate::prelude::*;

pub(super) fn sites(page: &Page, policy: &Value) -> Html {
    Table::new("Status by site")
        .columns(&["Site", "Status", "Simulated", "Approved", "Deployed"])
        .empty("Not simulated yet", "Each site needs a simulation on its own traffic before approval.")
        .rows(policy["sites"].items(), |site| html! {
            td { (page.site_title(site["site"].text())) }
            td { (ui::status(site["status"].text())) }
            td {
                @let (flows, blocked) = (site["simulated_flows"].number(), site["simulated_blocked"].number());
                @let tone = if flows == 0 || blocked > 0 { Tone::High } else if levels::count_open(site) > 0 { Tone::Neutral } else { Tone::Good };
                "Revision " (site["simulated_revision"].number()) " "
                (ui::badge(tone, format!("{} of {} blocked", ui::number(blocked), ui::plural(flows, "connection"))))
                " " (levels::open_questions([site].into_iter()))
                (warnings(page, &page.all_prose(&site["simulated_warnings"])))
            }
            td { (ui::or_dash(html! { @if let Some(revision) = site["approved_revision"].as_u64() {
                "Revision " (revision) " by " (approvers(site))
                small { (ui::plural(site["approved_blocked"].number(), "connection")) " blocked in its simulation" }
                (warnings(page, &page.all_prose(&site["approved_warnings"])))
            } })) }
            td { (ui::or_dash(html! { @if let Some(revision) = site["deployed_revision"].as_u64() {
                "Revision " (revision) " protects " (ui::plural(site["protected_devices"].number(), "device"))
                @if site["coverage"].is_string() { small { (coverage(page, site)) } }
                @if let Some(stamp) = site["deployed_stamp"].as_str() { small { code { (stamp) } } }
                small { (site["confirmed_by"].text()) " · " (ui::ago(page, &site["confirmed_at"])) " " (site["deployed_format"].text()) }
                (parts::sections(page, &[("Not mitigated", &site["not_mitigated"])]))
            } })) }
        })
}

/// `212 covered, 1 outside; rules checked 2 hours ago`.
pub(super) fn coverage(page: &Page, site: &Value) -> Html {
    html! {
        (site["coverage"].text()) "; rules "
        @if site["checked_at"].is_null() { "never checked" }
        @else { @if site["rules_missing"].flag() { "missing " } @else { "checked " } (ui::ago(page, &site["checked_at"])) }
    }
}

/// The names of a site's approvers, and the origin of their credentials.
pub(super) fn approvers(site: &Value) -> Html {
    let all = site["approvals"].items();
    html! { (names(all)) @for one in all { (credential(one)) } }
}

/// The same on one line.
pub(super) fn approver_names(site: &Value) -> Html {
    let all = site["approvals"].items();
    html! { (names(all)) @if all.iter().any(|one| one["warning"].is_string()) { " " (ui::badge(Tone::Medium, "May be one person")) } }
}

fn names(approvals: &[Value]) -> String {
    approvals.iter().map(approver_name).collect::<Vec<_>>().join(", ")
}

fn approver_name(approval: &Value) -> &str {
    approval["person"].or(approval["by"].text())
}

/// An approver's credential. One that another approver issued may be in that approver's hands.
fn credential(approval: &Value) -> Html {
    html! {
        @if let Some(warning) = approval["warning"].as_str() {
            small title=(approval["credential"].text()) { (ui::badge(Tone::Medium, "May be one person")) " " (ui::sentence(warning)) }
        } @else if let Some(issuer) = approval["issuer"].as_str() {
            small title=(approval["credential"].text()) { "The credential of " (approver_name(approval)) " was issued by " (issuer) }
        }
    }
}

fn warnings(page: &Page, texts: &Value) -> Html {
    let count = texts.items().len() as u64;
    html! { @if count > 0 { details { summary { (ui::plural(count, "warning")) } (parts::bullets(page, texts)) } } }
}

/// A choice among the sites that are ready for a step, if there are any.
fn ready_sites(page: &Page, policy: &Value, is_ready: impl Fn(&Value) -> bool) -> Option<Html> {
    let ids: Vec<_> = policy["sites"]
        .items()
        .iter()
        .filter(|site| is_ready(site))
        .map(|site| site["site"].text())
        .collect();
    let field =
        Field::new("site", "Site").value(page.site()).placeholder("Choose a site").required();
    (!ids.is_empty()).then(|| field.select(ids.iter().map(|id| (id, page.site_title(id)))))
}

pub(super) async fn deployments(page: Page, Path(name): Path<String>) -> Reply {
    let policy = page.get(policy::api(&name)).await?;
    let approved = ready_sites(&page, &policy, |site| site["exportable_revision"].is_number());
    let in_use = ready_sites(&page, &policy, |site| {
        site["approved_revision"].is_number() || site["deployed_revision"].is_number()
    });
    let calls = blocked::card(&page, &policy).await?;
    policy::render(
        &page,
        &policy,
        "deploy",
        html! {
            (calls)
            (ui::card("Confirm that the rules are loaded", html! {
                p.muted { "Wardmesh then reports traffic that the rules should have stopped. A virtual patch marks its exposures as mitigated if the loaded rules cover each vulnerability that the network can reach." }
                @if !page.may("POST", "/policies/{name}/confirm") {
                    p { "A network engineer confirms this after loading the rules." }
                } @else if let Some(choice) = approved {
                    (page.form(policy::link(&page, &policy, "deploy"), html! {
                        @if let Some(revision) = policy::exportable(&page, &policy) { (ui::hidden("revision", revision)) }
                        div.filters {
                            (choice)
                            (Field::new("format", "Loaded format").value(page.query("format")).placeholder("Choose a format").required().select(export::FORMATS.map(|(name, label, _)| (name, label))))
                            (Field::new("networks", "Networks in the export").value(page.query("network")).placeholder("The whole site").text())
                            (parts::reason().text())
                        }
                        (Field::new("loaded", "The equipment's own listing").hint("Such as the output of nft list ruleset. It is checked for the export's stamp, and not stored. Without it, the rules count as never checked.").textarea(4))
                        button.primary { "Confirm deployment" }
                    }))
                } @else { p { "No site has approved this revision yet." } }
            }))
            (sites(&page, &policy))
            @if let Some(choice) = in_use.filter(|_| page.may("POST", "/policies/{name}/withdraw")) {
                (ui::disclosure("Withdraw from a site", page.form(policy::link(&page, &policy, "withdraw"), html! {
                    p { "Unload the rules first, with the rollback line at the top of the export. Withdrawing only ends the approval and reopens mitigated exposures." }
                    div.filters { (choice) (parts::reason().text()) button.danger { "Withdraw" } }
                })))
            }
        },
    )
}

pub(super) async fn confirm(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    let mut request = parts::filled(&form, &["site", "reason", "format", "loaded"]);
    request["revision"] = parts::integer(&form, "revision")?.into();
    request["networks"] = json!(parts::words(form.get("networks")));
    page.send("POST", policy::api(&name).join("confirm"), &request).await?;
    let message = match form.optional("loaded") {
        Some(_) => "The rules are loaded. Wardmesh now reports traffic that gets past them.",
        None => "Deployment recorded. Wardmesh now reports traffic that gets past the rules.",
    };
    page.done(page.back(), message)
}

pub(super) async fn withdraw(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    page.send(
        "POST",
        policy::api(&name).join("withdraw"),
        &parts::filled(&form, &["site", "reason"]),
    )
    .await?;
    page.done(page.back(), "Withdrawn. Rules that are still loaded keep blocking.")
}
