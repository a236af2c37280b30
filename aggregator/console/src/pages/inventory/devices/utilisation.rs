//! When devices are in use: one device's week, the fleets, and the impact of an outage.

use wardmesh_model::inventory::impact::{Dependence, Impact};
use wardmesh_model::inventory::utilisation::{
    FleetUse, NamedUnit, QuietWindow, UseState, Utilisation,
};
use wardmesh_model::sets::Signal;

use crate::pages::period;
use crate::prelude::*;

fn days(page: &Page) -> Html {
    let spans = [("28", "4 weeks"), ("7", "1 week"), ("91", "3 months"), ("397", "13 months")];
    Field::new("days", "History").value(page.query("days")).select(spans)
}

fn unit_link(unit: &NamedUnit) -> Html {
    ui::device_link(Some(unit.id), &unit.display_name)
}

fn quietest(windows: &[QuietWindow], zone: &str, is_group: bool) -> Html {
    Table::new("Quietest windows")
        .columns(&[&format!("Quietest windows ({zone})")])
        .numbers(if is_group { &["Usually in use", "Unknown"] } else { &["Weeks in use"] })
        .empty("No quiet window is known", "No use was observed for long enough.")
        .rows(windows, |one| {
            html! {
                td { (one.day) " " (one.from) " to " (one.to) }
                @if is_group { td.num { (expected(one.usually_in_use)) } td.num { (one.unknown) } }
                @else { td.num { (share(Some(one.usually_in_use))) } }
            }
        })
}

fn expected(number: f64) -> String {
    format!("{number:.1}").trim_end_matches(".0").to_owned()
}

fn share(share: Option<f64>) -> String {
    share.map_or_else(|| "Unknown".to_owned(), |share| format!("{:.0}%", 100.0 * share))
}

/// Badges for whether a device is online and in use.
pub(in crate::pages) fn state(usage: &Utilisation) -> Html {
    html! {
        @if usage.online { (ui::badge(Tone::Good, "Online")) } @else { (ui::badge(Tone::Neutral, "Not seen recently")) }
        @if usage.signal.is_some() {
            span title=(format!("{}. {}", ui::sentence(&usage.reason), usage.caution)) {
                @match usage.state {
                    UseState::InUse => (ui::badge(Tone::Info, "In use")),
                    UseState::Idle => (ui::badge(Tone::Neutral, "Idle: confirm at the bedside")),
                    UseState::Unknown => (ui::badge(Tone::Neutral, "Use unknown")),
                }
            }
        }
    }
}

/// `None` if this node keeps no utilisation, or is still building it.
pub(in crate::pages) async fn of_device(page: &Page, id: &str) -> Option<Utilisation> {
    page.get_zoned(Link::api("/devices").join(id).join("utilisation").with("days", 7)).await.ok()
}

fn heat_map(usage: &Utilisation) -> Html {
    html! {
        div.scroll tabindex="0" role="group" aria-label="Mean minutes in use" {
            table.heat {
                thead { tr { th scope="col" { "Day" } @for hour in 0..24 { th scope="col" { (format!("{hour:02}")) } } } }
                tbody { @for day in &usage.week { tr {
                    th scope="row" { (day.day) }
                    @for minutes in &day.minutes {
                        @match minutes {
                            Some(minutes) => { td class={ "use-" (minutes.div_ceil(20).min(3)) } { (minutes) } }
                            None => { td.unknown { "?" } }
                        }
                    }
                } } }
            }
        }
        p { small { "Mean minutes in use, in " (usage.tz) " time. “?” is an hour that was not observed, which may not be idle." } }
    }
}

pub(super) async fn tab(page: &Page, id: &str) -> Result<Html, Failure> {
    let usage: Utilisation = page
        .get_zoned(page.forward(Link::api("/devices").join(id).join("utilisation"), &["days"]))
        .await?;
    let hours = |minutes: u64| format!("{} h", ui::number(minutes.div_ceil(60)));
    let (dates, has_examinations) = (&usage.days, usage.signal == Some(Signal::Examinations));
    let labels: Vec<_> = dates.iter().map(|day| ui::date(&day.date)).collect();
    let (title, values) = if has_examinations {
        ("Examinations a day", dates.iter().map(|day| Some(day.totals.examinations)).collect())
    } else {
        let in_use = dates.iter().map(|day| Some(day.totals.minutes_in_use.div_ceil(60)));
        ("Hours in use a day", in_use.collect())
    };
    Ok(html! {
        (page.filters(&["days"], days(page)))
        div.stats {
            (ui::stat("Now", ui::label(usage.state.as_str()), &ui::sentence(&usage.reason), Tone::Neutral, None))
            (ui::stat("In use", hours(usage.totals.minutes_in_use), &format!("of {} observed", hours(usage.totals.observed_minutes)), Tone::Neutral, None))
            @if has_examinations { (ui::stat("Examinations", ui::number(usage.totals.examinations), &format!("on {} observed", ui::plural(dates.len(), "day")), Tone::Neutral, None)) }
        }
        p { small { (usage.caution) } }
        @if !dates.is_empty() {
            (ui::card("The usual week", heat_map(&usage)))
            (quietest(&usage.quietest, &usage.tz, false))
            (ui::card(title, ui::chart::lines(title, &labels, &[(title, Tone::Info, values)])))
        }
    })
}

pub(super) async fn fleets(page: Page) -> Reply {
    let source = page.forward(Link::api("/utilisation"), &["by", "site", "class", "days"]);
    let list: List<FleetUse> = page.list(source.clone().with("max_age", "1h")).await?;
    let table = Table::new("Fleets").columns(&["Fleet"]).numbers(&["Devices", "Peak in use", "Time in use", "Unknown"]).columns(&["Never used"])
        .empty("No measured device was seen", "Use is measured for imaging, pumps, monitors, ventilators and analysers.")
        .export(&source).paged(&page, &list)
        .rows(&list.data, |one| html! {
            @let devices = Link::console("/devices").with("seen", true).with("site", one.site.or_text(page.site())).with("class", &one.class).with("vendor", one.vendor.text()).with("model", one.model.text());
            td {
                @let product = super::product(one.vendor.text(), one.model.text());
                a href=(devices) { @if product.is_empty() { (ui::label(&one.class)) } @else { (product) } }
                small { @if !product.is_empty() { (ui::label(&one.class)) } (page.site_title(one.site.text())) }
            }
            td.num { (ui::number(one.units)) }
            td.num { (ui::or_dash(one.peak.map_or_default(|peak| peak.to_string()))) @if one.peak_at.is_some() { small { (ui::time(one.peak_at)) } } }
            td.num { @if let Some(percent) = one.percent_in_use { (percent) "%" } @else { (ui::or_dash("")) } small { (one.percent_observed) "% observed" } }
            td.num { (ui::number(one.unknown)) }
            td { @match one.never_used {
                0 => "0",
                count => { details { summary { (ui::plural(count, "device")) } ul { @for unit in &one.never_used_units { li { (unit_link(unit)) } } } } }
            } }
        });
    let filters = page.filters(&["by", "days"], html! { (Field::new("by", "Group by").value(page.query("by")).keywords(&["model", "class", "site"])) (days(&page)) });
    super::section(
        &page,
        html! {
            (filters) (table)
            p { small { "The peak is the most devices in use within one hour. Devices of unknown use may add to it. " (list.data.first().map_or("", |one| &one.caution)) } }
            (crate::pages::parts::computed(&page, &list.meta))
        },
    )
}

pub(super) async fn impact(page: Page) -> Reply {
    let link = page
        .forward(Link::api("/impact"), &["of", "site", "hours", "days"])
        .with("at", period::instant(&page, page.query("at")));
    let filters = page.filters(&["of", "at", "hours"], html! {
        (Field::new("of", "Server, switch or access point").value(page.query("of")).required().text())
        (Field::new("at", &period::zoned_label(&page, "Time of the outage")).value(page.query("at")).input("datetime-local"))
        (Field::new("hours", "Length in hours").value(page.query("hours")).placeholder("2").input("number"))
    });
    let heading = |title: String| Heading::new(title).parent("Devices", page.link("/devices"));
    let impact: Impact = match page.query("of") {
        "" => return page.render(heading("Outage impact".to_owned()), filters),
        _ => {
            match page.get_zoned(link).await {
                Err(failure) if failure.status.is_client_error() => {
                    return page.render(heading("Outage impact".to_owned()), html! { (filters) (ui::empty("No impact could be computed", &failure.detail)) });
                }
                answer => answer?,
            }
        }
    };
    let devices = Table::new("Affected devices").columns(&["Medical device", "Location", "Depends through"]).numbers(&["Weeks in use at that hour"])
        .empty(if impact.unplaced > 0 { "It is not known whether a medical device depends on it" } else { "No medical device was seen to depend on it" }, "See what was not checked.")
        .rows(&impact.devices, |one| html! {
            td { (unit_link(&one.device)) @if one.life_support { " " (ui::badge(Tone::Critical, "Life support")) } small { (ui::label(&one.class)) } }
            td { (ui::or_dash(one.location.text())) }
            td { @match one.through { Dependence::Attached => "Its port or access point", Dependence::Traffic => "Its own traffic", Dependence::Reported => "Its gateway" } }
            td.num { (share(one.usually_in_use)) }
        });
    let hour = format!("on {} ({})", impact.hour, impact.tz);
    page.render(heading(format!("Outage of {}", impact.name)), html! {
        (filters)
        div.stats {
            (ui::stat("Medical devices", ui::number(impact.medical_devices), &format!("Life support: {}", impact.life_support), Tone::Neutral, None))
            (ui::stat("Usually in use", expected(impact.usually_in_use), &hour, Tone::Neutral, None))
            (ui::stat("Use unknown", ui::number(impact.unknown), "Treat these as in use", Tone::Neutral, None))
        }
        (ui::notice(Tone::Info, "Not checked", html! { ul { @for gap in &impact.not_checked { li { (ui::sentence(&page.prose(gap))) } } } (impact.caution) }))
        @if !impact.devices.is_empty() { (quietest(&impact.quietest, &impact.tz, true)) }
        (devices)
        @if !impact.unidentified.is_empty() {
            (ui::card("Dependent hosts that are not identified", html! { ul { @for host in &impact.unidentified { li { (unit_link(host)) } } } }))
        }
    })
}
