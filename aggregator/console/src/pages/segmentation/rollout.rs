//! A policy's status at each site, and recording where its rules are loaded.

use wardmesh_model::segmentation::approvals::Approver;
use wardmesh_model::segmentation::policies::{PolicyView, RolloutStatus, RolloutView};

use super::{blocked, export, levels, policy};
use crate::pages::parts;
use crate::prelude::*;

pub(super) fn sites(page: &Page, policy: &PolicyView) -> Html {
    Table::new("Status by site")
        .columns(&["Site", "Status", "Simulated", "Approved", "Deployed"])
        .empty("Not simulated yet", "Each site needs a simulation on its own traffic before approval.")
        .rows(&policy.sites, |site| html! {
            td { (page.site_title(&site.site)) }
            td { (ui::status(site.status.as_str())) }
            td {
                @let (flows, blocked) = (site.simulated_flows, site.simulated_blocked);
                @let tone = if flows == 0 || blocked > 0 { Tone::High } else if levels::count_open(site) > 0 { Tone::Neutral } else { Tone::Good };
                "Revision " (site.simulated_revision) " "
                (ui::badge(tone, format!("{} of {} blocked", ui::number(blocked), ui::plural(flows, "connection"))))
                " " (levels::open_questions([site].into_iter()))
                (warnings(page, &page.all_prose(&site.simulated_warnings)))
            }
            td { (ui::or_dash(html! { @if let Some(revision) = site.approved_revision {
                "Revision " (revision) " by " (approvers(site))
                small { (ui::plural(site.approved_blocked.unwrap_or(0), "connection")) " blocked in its simulation" }
                (warnings(page, &page.all_prose(&site.approved_warnings)))
            } })) }
            td { (ui::or_dash(html! { @if let Some(revision) = site.monitored_revision {
                p { "Revision " (revision) " only monitors, and protects nothing" }
            } @if let Some(revision) = site.deployed_revision {
                "Revision " (revision) " protects " (ui::plural(site.protected_devices.unwrap_or(0), "device"))
                @if site.coverage.is_some() { small { (coverage(page, site)) } }
                @if let Some(stamp) = &site.deployed_stamp { small { code { (stamp) } } }
                small { (site.confirmed_by.text()) " · " (ui::ago(page, site.confirmed_at)) " " (site.deployed_format.text()) }
                (parts::sections(page, &[("Not mitigated", &site.not_mitigated)]))
            } })) }
        })
}

/// `212 covered, 1 outside; rules checked 2 hours ago`.
pub(super) fn coverage(page: &Page, site: &RolloutView) -> Html {
    html! {
        (site.coverage.text()) "; rules "
        @if site.checked_at.is_none() { "never checked" }
        @else { @if site.rules_missing { "missing " } @else { "checked " } (ui::ago(page, site.checked_at)) }
    }
}

/// The names of a site's approvers, and the origin of their credentials.
pub(super) fn approvers(site: &RolloutView) -> Html {
    let all = &site.approvals;
    html! { (names(all)) @if site.approved_alone { ", without a second approver" } @for one in all { (credential(one)) } }
}

/// The same on one line.
pub(super) fn approver_names(site: &RolloutView) -> Html {
    let all = &site.approvals;
    html! { (names(all)) @if all.iter().any(|one| one.warning.is_some()) { " " (ui::badge(Tone::Medium, "May be one person")) } }
}

fn names(approvals: &[Approver]) -> String {
    approvals.iter().map(approver_name).collect::<Vec<_>>().join(", ")
}

fn approver_name(approval: &Approver) -> &str {
    approval.person.or_text(&approval.by)
}

/// An approver's credential. One that another approver issued may be in that approver's hands.
fn credential(approval: &Approver) -> Html {
    html! {
        @if let Some(warning) = &approval.warning {
            small title=(approval.credential.text()) { (ui::badge(Tone::Medium, "May be one person")) " " (ui::sentence(warning)) }
        } @else if let Some(issuer) = &approval.issuer {
            small title=(approval.credential.text()) { "The credential of " (approver_name(approval)) " was issued by " (issuer) }
        }
    }
}

fn warnings(page: &Page, texts: &[String]) -> Html {
    let count = texts.len();
    html! { @if count > 0 { details { summary { (ui::plural(count, "warning")) } (parts::bullets(page, texts)) } } }
}

/// A choice among the sites that are ready for a step, if there are any.
fn ready_sites(
    page: &Page,
    policy: &PolicyView,
    is_ready: impl Fn(&RolloutView) -> bool,
) -> Option<Html> {
    let ids: Vec<_> =
        policy.sites.iter().filter(|site| is_ready(site)).map(|site| site.site.as_str()).collect();
    let field =
        Field::new("site", "Site").value(page.site()).placeholder("Choose a site").required();
    (!ids.is_empty()).then(|| field.select(ids.iter().map(|id| (id, page.site_title(id)))))
}

pub(super) async fn deployments(page: Page, Path(name): Path<String>) -> Reply {
    let policy: PolicyView = page.get(policy::api(&name)).await?;
    let simulated = ready_sites(&page, &policy, |_| true);
    let is_loaded = |site: &RolloutView| {
        site.monitored_revision.is_some() || site.deployed_revision.is_some() && !site.rules_missing
    };
    let in_use =
        ready_sites(&page, &policy, |site| is_loaded(site) || site.approved_revision.is_some());
    let loaded = ready_sites(&page, &policy, is_loaded);
    let drifted = ready_sites(&page, &policy, |site| {
        site.status == RolloutStatus::Drifted
            && is_loaded(site)
            && site.deployed_revision == site.exportable_revision
    });
    let may_confirm = page.may("POST", "/policies/{name}/confirm");
    let statement = |name: &str, choice: Html, button: &str| {
        page.form(
            policy::link(&page, &policy, "deploy"),
            html! {
                (ui::hidden(name, "true"))
                div.filters { (choice) (parts::reason().text()) button { (button) } }
            },
        )
    };
    // An approval from before stamps has none in any format.
    let is_unstamped =
        policy.sites.iter().any(|site| site.exportable_revision.is_some() && site.stamp.is_none());
    let formats = export::FORMATS
        .iter()
        .filter(|(name, ..)| is_unstamped || export::WITHOUT_STAMP.contains(name));
    let calls = blocked::card(&page, &policy).await?;
    policy::render(
        &page,
        &policy,
        "deploy",
        html! {
            (calls)
            (ui::card("Confirm that the rules are loaded", html! {
                p.muted { "Wardmesh then reports traffic that the rules should have stopped. A virtual patch marks its exposures as mitigated if the loaded rules cover each vulnerability that the network can reach." }
                @if !may_confirm {
                    p { "A network engineer confirms this after loading the rules." }
                } @else if let Some(choice) = simulated {
                    (page.form(policy::link(&page, &policy, "deploy"), html! {
                        @if let Some(revision) = policy::exportable(&page, &policy) { (ui::hidden("revision", revision)) }
                        div.filters {
                            (choice)
                            (Field::new("networks", "Networks in the export").value(page.query("network")).placeholder("As confirmed before, or all").text())
                            (parts::reason().text())
                        }
                        (Field::new("loaded", "The equipment's own listing").hint("Such as the output of nft list ruleset. Its stamp tells the format and the mode. It is not stored.").textarea(4))
                        (Field::new("format", "Or a format without a stamp").placeholder("None").select(formats.map(|(name, label, _)| (*name, *label))))
                        button.primary { "Confirm deployment" }
                    }))
                } @else { p { "Simulate this revision first." } }
            }))
            (sites(&page, &policy))
            @if let Some(choice) = drifted.filter(|_| may_confirm) {
                (ui::disclosure("The cause of the drift is fixed", statement("fixed", choice, "Confirm again")))
            }
            @if let Some(choice) = loaded.filter(|_| may_confirm) {
                (ui::disclosure("The rules are gone", statement("record_missing", choice, "Record as gone")))
            }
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
    if ["loaded", "format", "fixed", "record_missing"]
        .iter()
        .all(|name| form.optional(name).is_none())
    {
        return Err(Failure::invalid(
            "Paste the equipment's listing, or choose a format without a stamp.",
        ));
    }
    let is_gone = form.optional("record_missing").is_some();
    if is_gone {
        request["record_missing"] = true.into();
    }
    let policy: PolicyView =
        page.send("POST", policy::api(&name).join("confirm"), &request).await?.read()?;
    let mut sites = policy.sites.iter().filter(|site| site.site.as_str() == form.get("site"));
    let message = match form.optional("loaded") {
        _ if is_gone => {
            "Recorded. No device counts as protected until the rules are confirmed again."
        }
        _ if sites.any(|site| site.monitored_revision.is_some()) => {
            "These rules only monitor. They protect nothing until you load the blocking ones."
        }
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
