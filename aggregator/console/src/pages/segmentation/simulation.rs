//! What a policy would have blocked.

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::simulate::PolicySimulation;
use wardmesh_model::sets::Direction;

use super::{policy, rollout};
use crate::pages::parts;
use crate::prelude::*;

const FORECAST: &str = "The next connection may be blocked";

const BLOCKED_ROWS_MAX: usize = 500;

pub(super) async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let policy: PolicyView = page.get(policy::api(&name)).await?;
    let form = policy::form(
        &page,
        &policy,
        policy::link(&page, &policy, "simulate"),
        html! {
            div.filters {
                (parts::any_site(&page))
                (Field::new("since", "Period").placeholder("All recorded traffic").select(parts::PERIODS))
                button.primary { "Run simulation" }
            }
        },
    );
    policy::render(
        &page,
        &policy,
        "simulate",
        html! {
            (ui::card("Test the rules on recorded traffic", html! {
                p.muted { "Lists the connections that this revision would have blocked. Nothing changes on the network." }
                @if page.may("POST", "/policies/{name}/simulate") { (form) } @else { p { "Your role cannot run simulations." } }
            }))
            (rollout::sites(&page, &policy))
        },
    )
}

pub(super) async fn run(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    let request = policy::request(&form, &["site", "since"])?;
    let result: PolicySimulation =
        page.send("POST", policy::api(&name).join("simulate"), &request).await?.read()?;
    let policy: PolicyView =
        page.get(policy::api(&name).with("revision", policy::revision(&form)?)).await?;
    policy::render(
        &page,
        &policy,
        "simulate",
        html! {
            @let (forecast, limits) = (page.all_prose(&forecast(&result)), page.all_prose(&result.limits));
            div role="status" data-url=(page.back()) { (verdict(&page, &result, &forecast)) }
            @if !limits.is_empty() { (ui::card("Limits of this simulation", parts::bullets(&page, &limits))) }
            (ui::card("Result by site", html! { (totals(&page, &result)) (ui::without_data(&page, &result.without_data)) }))
            (super::levels::comparison(&page, &policy, &result))
            @if !result.blocked.is_empty() { (ui::card("Connections that would have been blocked", blocked(&page, &result))) }
        },
    )
}

fn forecast(result: &PolicySimulation) -> Vec<String> {
    let risks = result.sites.iter().flat_map(|site| &site.forecast.risks);
    risks.map(|risk| risk.text.clone()).collect()
}

fn verdict(page: &Page, result: &PolicySimulation, forecast: &[String]) -> Html {
    let notice = |tone, title: &str, text: &str| {
        let tone = if matches!(tone, Tone::Good | Tone::Info) && !forecast.is_empty() {
            Tone::Medium
        } else {
            tone
        };
        ui::notice(
            tone,
            title,
            html! { p { (text) } (parts::sections(page, &[(FORECAST, forecast)])) },
        )
    };
    let flows: u64 = result.sites.iter().map(|site| site.flows).sum();
    let blocked: u64 = result.sites.iter().filter_map(|site| site.blocked).sum();
    let title = format!(
        "{} of {} would have been blocked",
        ui::number(blocked),
        ui::plural(flows, "connection")
    );
    if flows == 0 {
        notice(
            Tone::Medium,
            "No traffic to test",
            "These devices have no recorded traffic in the period, so the rules cannot be approved.",
        )
    } else if result.blocked.iter().any(|flow| flow.answered) {
        notice(
            Tone::Critical,
            &title,
            "Some were working connections. Check each with biomedical engineering before approval.",
        )
    } else if result.next_offset.is_some() {
        notice(
            Tone::High,
            &title,
            "The list is incomplete and may hide working connections. Simulate one site at a time.",
        )
    } else {
        let has_risks = result.sites.iter().any(|site| !site.forecast.risks.is_empty());
        notice(
            if has_risks { Tone::Info } else { Tone::Good },
            &title,
            if has_risks {
                "That holds for the recorded connections only. Later ones may be blocked."
            } else {
                "No recorded connection that was answered would have been interrupted."
            },
        )
    }
}

fn totals(page: &Page, result: &PolicySimulation) -> Html {
    let table = Table::new("Result by site").columns(&["Site", "Other hosts"]).numbers(&[
        "Devices",
        "Connections",
        "Blocked",
    ]);
    table.rows(&result.sites, |site| html! {
        td { (page.site_title(&site.site)) @if site.life_support { small { "Life support: needs two approvers" } } }
        td { details {
            summary { "Addresses used" }
            dl.facts { @for (role, addresses) in policy::bound_peers(&site.bindings) { (ui::fact(&policy::peer(role), ui::or_dash(addresses))) } }
        } }
        td.num { (ui::number(site.devices)) }
        td.num { (ui::number(site.flows)) }
        td.num { (site.blocked.map_or_else(|| "No data".to_owned(), ui::number)) }
    })
}

fn blocked(page: &Page, result: &PolicySimulation) -> Html {
    let mut flows: Vec<_> = result.blocked.iter().collect();
    flows.sort_by_key(|flow| !flow.answered);
    let table = Table::new("Blocked connections")
        .columns(&["Device", "Other host", "Service", "Effect", "Rule", "Last seen"])
        .numbers(&["Connections"]);
    html! {
        @if flows.len() > BLOCKED_ROWS_MAX {
            p.muted { "Only the first " (BLOCKED_ROWS_MAX) " are shown, working connections first. Choose one site or a shorter period for the rest." }
        }
        (table.rows(flows.iter().take(BLOCKED_ROWS_MAX), |flow| html! {
            td { (ui::device_link(flow.device.as_ref().map(|one| one.id), flow.device.as_ref().map_or("Unknown device", |one| &one.name))) small { (flow.address) " · " (page.site_title(&flow.site)) } }
            td {
                span.muted { @if flow.direction == Direction::Inbound { "from " } @else { "to " } } (flow.peer)
                @if flow.peer_name.as_ref() != Some(&flow.peer) { small { (flow.peer_name.text()) } }
            }
            td { (flow.protocol.to_uppercase()) " " @if let Some(port) = flow.port { (port) } }
            td { @if flow.answered { (ui::badge(Tone::Critical, "Would be interrupted")) } @else { (ui::badge(Tone::Neutral, "Never answered")) } }
            td { (ui::sentence(&flow.entry)) }
            td { (ui::ago(page, flow.last_seen)) }
            td.num { (ui::number(flow.flows)) }
        }))
    }
}
