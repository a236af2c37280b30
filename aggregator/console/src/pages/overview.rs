//! The overview: open incidents, overdue work, exposed life support and blind spots, and then routine work.

use super::devices::{RISK_LEVELS, facet_entry};
use super::{findings, parts, work};
use crate::prelude::*;

pub(crate) mod rates;
mod setup;
mod sites;
#[cfg(test)]
mod tests;

/// Items in each short list.
const TOP: usize = 5;

pub(super) fn routes() -> Router {
    Router::new().route("/console", get(overview))
}

async fn overview(page: Page) -> Reply {
    let scoped = |path| Link::api(path).with("site", page.site());
    let facets = scoped("/devices/facets").with("limit", 1000);
    let facets = ["site", "risk", "category", "class", "exposed"]
        .iter()
        .fold(facets, |link, name| link.and("facet", name));
    let devices = page.get(facets).await?;
    let sensors = page.all(Link::api("/sensors")).await?;
    let feeds = page.get(Link::api("/feeds")).await?;
    let checklist = setup::Checklist::read(&page, &sensors, &feeds).await?;
    if checklist.lacks_devices() {
        let lead = "Wardmesh finds devices by listening to mirrored traffic. It never scans them.";
        return page.render(
            Heading::new("Welcome to Wardmesh").lead(lead),
            html! { (super::admin::captures::card(&page).await?) (checklist.card()) },
        );
    }
    let open = page.get(scoped("/findings/counts").with("status", "open")).await?;
    let actions = page.take(scoped("/risks/actions"), TOP).await?;
    let trend = page.optional(scoped("/risks/trend")).await?;
    let recent =
        page.take(scoped("/findings").with("since", "-24h").with("sort", "severity"), TOP).await?;
    let severe =
        findings::pending(scoped("/findings")).and("severity", "critical").and("severity", "high");
    let mut urgent = page.take(severe.with("sort", "severity"), 4 * TOP).await?;
    urgent["data"] = findings::without_parts(&urgent).take(TOP).cloned().collect();
    let vital = page
        .take(
            scoped("/devices").with("vital", true).with("exposed", "yes").with("sort", "risk"),
            TOP,
        )
        .await?;
    let mut rates = rates::Rates::default();
    for (answer, link, _) in rates.sources(page.site()) {
        *answer = page.all(link).await?;
    }
    let in_view = page
        .sites
        .items()
        .iter()
        .filter(|site| site["health"] != "retired" && parts::in_view(&page, &site["id"]));
    let all = |to: Link, label: &str| html! { a href=(to) { (label) } };
    let queue = page.link("/findings").and("severity", "critical").and("severity", "high");
    let overdue = Table::new("Overdue work");
    let heading = Heading::new("Overview")
        .actions(html! { a.button href=(page.link("/report")) { "Posture report" } });
    let body = html! {
        (headline(&page, &devices, &open))
        div.split {
            div.stack {
                (ui::card_with("Open incidents", all(queue, "All severe findings"), findings::brief(&page, "Open incidents", "No critical or high finding is pending", &urgent)))
                @if !rates.overdue.items().is_empty() {
                    @let first: Value = rates.overdue.items().iter().take(TOP).cloned().collect();
                    (ui::card_with("Overdue work", all(page.link("/work-items/all").with("status", "overdue"), "All overdue work"), work::table(&page, overdue, &first)))
                }
                (life_support(&page, &vital))
                (sites::card(&page, &sensors, &devices, &open))
                (ui::card("Actions that help most", best_actions(&page, &actions)))
                (since_yesterday(&page, &devices, &recent))
            }
            div.stack {
                (risk(&page, &devices, &trend, &actions["meta"]["coverage"]))
                (classes(&page, &devices))
                (checklist.reminder())
            }
        }
        (ui::card("Sites compared", rates.table(Some(&page), in_view)))
        p { small { (rates::NOTE) } }
    };
    page.render(heading, body)
}

fn headline(page: &Page, devices: &Value, open: &Value) -> Markup {
    let count = |facet, value| facet_entry(devices, facet, value)["count"].number();
    let stat = |label, count: u64, note: &str, tone, link| {
        ui::stat(
            label,
            ui::number(count),
            note,
            if count == 0 { Tone::Neutral } else { tone },
            Some(link),
        )
    };
    let list = || page.link("/devices");
    let [critical, high] = ["critical", "high"].map(|level| open["by_severity"][level].number());
    let medical = format!("{} medical", ui::number(count("category", "medical")));
    let severe = format!("{} critical, {} high", ui::number(critical), ui::number(high));
    let urgency = if critical > 0 { Tone::Critical } else { Tone::Neutral };
    let at_risk = count("risk", "critical") + count("risk", "high");
    html! {
        div.stats {
            (stat("Devices", devices["total"].number(), &medical, Tone::Neutral, list()))
            (stat("Open findings", open["total"].number(), &severe, urgency, page.link("/findings").with("status", "open")))
            (stat("At high risk", at_risk, "Rated high or critical", Tone::High, list().and("risk", "critical").and("risk", "high")))
            (stat("Vulnerable", count("exposed", "yes"), &format!("{} not fully checked", ui::number(count("exposed", ""))), Tone::High, list().with("exposed", "yes")))
            (stat("End of life", devices["end_of_life"].number(), "Unsupported OS", Tone::High, list().with("end_of_life", true)))
            (stat("Unidentified", count("class", ""), "No class yet", Tone::Neutral, list().with("class", "unknown")))
        }
    }
}

fn life_support(page: &Page, devices: &Value) -> Markup {
    let list = |exposed| page.link("/devices").with("vital", true).with("exposed", exposed);
    let unchecked = html! { a href=(list("unknown")) { "Those that were not fully checked" } " may be vulnerable too." };
    let table = Table::new("Vulnerable life support")
        .columns(&["Device", "Risk", "Model", "Site"])
        .empty("None is known to be vulnerable", unchecked);
    let table = table.rows(devices.items(), |device| html! {
        td.name { a href=(page.link("/devices").join(device["id"].text()).with("tab", "exposures")) { (ui::device_name(device)) } }
        td { (ui::risk(&device["risk"])) }
        td { (device["model"].text()) small { (device["firmware"].text()) } }
        td { (page.site_titles(&device["sites"])) small { (device["location"].text()) } }
    });
    ui::card_with("Vulnerable life support", html! { a href=(list("yes")) { "Show all" } }, table)
}

fn best_actions(page: &Page, actions: &Value) -> Markup {
    let best = actions["data"][0]["reduction"].number();
    Table::new("Actions")
        .columns(&["Action"])
        .numbers(&["Risk points removed"])
        .empty("Nothing to fix", "No weakness was found in the devices that could be checked, and no finding is open.")
        .rows(actions.items(), |action| {
            let target = match action["kind"].text() {
                "investigate" => page.link("/findings").with("rule", action["subject"].text()),
                _ => parts::remedy_devices(page, action),
            };
            let mut examples = action["examples"].items().to_vec();
            examples.dedup();
            html! {
                td {
                    a href=(target) {
                        @if action["kind"] == "investigate" { "Investigate: " (findings::rule_name(action["subject"].text())) " (" (ui::plural(action["devices"].number(), "device")) ")" }
                        @else { (findings::in_words(action["action"].text())) }
                    }
                    small.examples {
                        "Start with "
                        @for (index, name) in examples.iter().take(3).enumerate() {
                            @if index > 0 { ", " }
                            a href=(page.link("/devices").with("name", name.text())) { (name.text()) }
                        }
                    }
                }
                td.num.gauge {
                    b { (ui::number(action["reduction"].number())) }
                    (chart::meter(action["reduction"].number(), best, Tone::Good))
                }
            }
        })
}

fn risk(page: &Page, devices: &Value, trend: &Value, coverage: &Value) -> Markup {
    let levels = RISK_LEVELS.map(|level| {
        let label =
            html! { a href=(page.link("/devices").with("risk", level)) { (ui::label(level)) } };
        (label, facet_entry(devices, "risk", level)["count"].number(), Tone::of(level))
    });
    let days = trend.items();
    let dates: Vec<_> = days.iter().map(|day| ui::day(day["date"].text())).collect();
    let means: Vec<_> =
        days.iter().map(|day| day["mean_score"].as_f64().unwrap_or_default()).collect();
    let body = html! {
        @if let Some(today) = means.last() {
            p.score { span.muted { "Average risk" } strong { (format!("{today:.1}")) } span.muted { "/ 100" } }
        }
        (chart::shares(&levels))
        @if days.len() > 1 {
            (chart::lines("Risk trend", &dates, &[("Mean score on each recorded day", Tone::Info, means)]))
        } @else {
            p { small { "The trend appears after the first day." } }
        }
        (ui::coverage(coverage))
        @if coverage["not_checked"].number() > 0 {
            p { a href=(page.link("/devices").with("assessment", "not_checked")) { "Devices that were not assessed" } }
        }
    };
    ui::card("Device risk", body)
}

fn classes(page: &Page, devices: &Value) -> Markup {
    let largest = devices["facets"]["class"]["values"].items().iter().take(8).map(|entry| {
        let class = entry["value"].or("unknown");
        let label =
            html! { a href=(page.link("/devices").with("class", class)) { (ui::label(entry["value"].or("unidentified"))) } };
        (label, entry["count"].number(), Tone::Info)
    });
    ui::card("Most common devices", chart::bars(largest))
}

fn since_yesterday(page: &Page, devices: &Value, findings: &Value) -> Markup {
    let links = html! {
        a href=(page.link("/devices").with("first_seen_since", "-24h")) { (ui::plural(devices["new"].number(), "new device")) }
        "·"
        a href=(page.link("/findings").with("since", "-24h")) { "All recent findings" }
    };
    let table =
        findings::brief(page, "Recent findings", "No findings in the last 24 hours", findings);
    ui::card_with("Since yesterday", links, table)
}
