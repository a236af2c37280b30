//! When devices are in use: one device's week, the fleets, and the impact of an outage.

use crate::pages::period;
use crate::prelude::*;

fn days(page: &Page) -> Html {
    let spans = [("28", "4 weeks"), ("7", "1 week"), ("91", "3 months"), ("397", "13 months")];
    Field::new("days", "History").value(page.query("days")).select(spans)
}

fn caution(answer: &Value) -> Html {
    html! { p { small { (answer["caution"].text()) } } }
}

fn quietest(answer: &Value, is_group: bool) -> Html {
    Table::new("Quietest windows")
        .columns(&[&format!("Quietest windows ({})", answer["tz"].text())])
        .numbers(if is_group { &["Usually in use", "Unknown"] } else { &["Weeks in use"] })
        .empty("No quiet window is known", "No use was observed for long enough.")
        .rows(answer["quietest"].items(), |one| html! {
            td { (one["day"].text()) " " (one["from"].text()) " to " (one["to"].text()) }
            @if is_group { td.num { (expected(&one["usually_in_use"])) } td.num { (one["unknown"].number()) } }
            @else { td.num { (share(&one["usually_in_use"])) } }
        })
}

fn expected(number: &Value) -> String {
    format!("{:.1}", number.as_f64().unwrap_or_default()).trim_end_matches(".0").to_owned()
}

fn share(share: &Value) -> String {
    share.as_f64().map_or_else(|| "Unknown".to_owned(), |share| format!("{:.0}%", 100.0 * share))
}

/// Badges for whether a device is online and in use.
pub(in crate::pages) fn state(usage: &Value) -> Html {
    html! {
        @if usage["online"].flag() { (ui::badge(Tone::Good, "Online")) } @else if usage.is_object() { (ui::badge(Tone::Neutral, "Not seen recently")) }
        @if usage["signal"].is_string() {
            span title=(format!("{}. {}", ui::sentence(usage["reason"].text()), usage["caution"].text())) {
                @match usage["state"].text() {
                    "in-use" => (ui::badge(Tone::Info, "In use")),
                    "idle" => (ui::badge(Tone::Neutral, "Idle: confirm at the bedside")),
                    _ => (ui::badge(Tone::Neutral, "Use unknown")),
                }
            }
        }
    }
}

/// Null if this node keeps no utilisation, or is still building it.
pub(in crate::pages) async fn of_device(page: &Page, id: &str) -> Value {
    page.get_zoned(Link::api("/devices").join(id).join("utilisation").with("days", 7))
        .await
        .unwrap_or_default()
}

fn heat_map(usage: &Value) -> Html {
    html! {
        div.scroll tabindex="0" role="group" aria-label="Mean minutes in use" {
            table.heat {
                thead { tr { th scope="col" { "Day" } @for hour in 0..24 { th scope="col" { (format!("{hour:02}")) } } } }
                tbody { @for day in usage["week"].items() { tr {
                    th scope="row" { (day["day"].text()) }
                    @for minutes in day["minutes"].items() {
                        @match minutes.as_u64() {
                            Some(minutes) => { td class={ "use-" (minutes.div_ceil(20).min(3)) } { (minutes) } }
                            None => { td.unknown { "?" } }
                        }
                    }
                } } }
            }
        }
        p { small { "Mean minutes in use, in " (usage["tz"].text()) " time. “?” is an hour that was not observed, which may not be idle." } }
    }
}

pub(super) async fn tab(page: &Page, id: &str) -> Result<Html, Failure> {
    let usage = page
        .get_zoned(page.forward(Link::api("/devices").join(id).join("utilisation"), &["days"]))
        .await?;
    let hours = |member: &str| format!("{} h", ui::number(usage[member].number().div_ceil(60)));
    let (dates, has_examinations) = (usage["days"].items(), usage["signal"] == "examinations");
    let labels: Vec<_> = dates.iter().map(|day| ui::date(&day["date"])).collect();
    let (title, member, unit) = if has_examinations {
        ("Examinations a day", "examinations", 1.0)
    } else {
        ("Hours in use a day", "minutes_in_use", 60.0)
    };
    let values =
        dates.iter().map(|day| Some((day[member].number() as f64 / unit).ceil() as u64)).collect();
    Ok(html! {
        (page.filters(&["days"], days(page)))
        div.stats {
            (ui::stat("Now", ui::label(usage["state"].text()), &ui::sentence(usage["reason"].text()), Tone::Neutral, None))
            (ui::stat("In use", hours("minutes_in_use"), &format!("of {} observed", hours("observed_minutes")), Tone::Neutral, None))
            @if has_examinations { (ui::stat("Examinations", ui::number(usage["examinations"].number()), &format!("on {} observed", ui::plural(dates.len() as u64, "day")), Tone::Neutral, None)) }
        }
        (caution(&usage))
        @if !dates.is_empty() {
            (ui::card("The usual week", heat_map(&usage)))
            (quietest(&usage, false))
            (ui::card(title, ui::chart::lines(title, &labels, &[(title, Tone::Info, values)])))
        }
    })
}

pub(super) async fn fleets(page: Page) -> Reply {
    let source = page.forward(Link::api("/utilisation"), &["by", "site", "class", "days"]);
    let list = page.list(source.clone().with("max_age", "1h")).await?;
    let table = Table::new("Fleets").columns(&["Fleet"]).numbers(&["Devices", "Peak in use", "Time in use", "Unknown"]).columns(&["Never used"])
        .empty("No measured device was seen", "Use is measured for imaging, pumps, monitors, ventilators and analysers.")
        .export(&source).paged(&page, &list)
        .rows(list.items(), |one| html! {
            @let devices = ["class", "vendor", "model"].iter().fold(Link::console("/devices").with("seen", true).with("site", one["site"].or(page.site())), |link, name| link.with(name, one[name].text()));
            td {
                @let product = super::product(one);
                a href=(devices) { @if product.is_empty() { (ui::label(one["class"].text())) } @else { (product) } }
                small { @if !product.is_empty() { (ui::label(one["class"].text())) } (page.site_title(one["site"].text())) }
            }
            td.num { (ui::number(one["units"].number())) }
            td.num { (ui::or_dash(one["peak"].plain())) @if one["peak_at"].is_string() { small { (ui::time(&one["peak_at"])) } } }
            td.num { @if let Some(percent) = one["percent_in_use"].as_u64() { (percent) "%" } @else { (ui::or_dash("")) } small { (one["percent_observed"].number()) "% observed" } }
            td.num { (ui::number(one["unknown"].number())) }
            td { @match one["never_used"].number() {
                0 => "0",
                count => { details { summary { (ui::plural(count, "device")) } ul { @for unit in one["never_used_units"].items() { li { (ui::device_link(unit)) } } } } }
            } }
        });
    let filters = page.filters(&["by", "days"], html! { (Field::new("by", "Group by").value(page.query("by")).keywords(&["model", "class", "site"])) (days(&page)) });
    super::section(
        &page,
        html! {
            (filters) (table)
            p { small { "The peak is the most devices in use within one hour. Devices of unknown use may add to it. " (list["data"][0]["caution"].text()) } }
            (crate::pages::parts::computed(&page, &list))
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
    let impact = match page.query("of") {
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
        .empty(if impact["unplaced"].number() > 0 { "It is not known whether a medical device depends on it" } else { "No medical device was seen to depend on it" }, "See what was not checked.")
        .rows(impact["devices"].items(), |one| html! {
            td { (ui::device_link(one)) @if one["life_support"].flag() { " " (ui::badge(Tone::Critical, "Life support")) } small { (ui::label(one["class"].text())) } }
            td { (ui::or_dash(one["location"].text())) }
            td { @match one["through"].text() { "attached" => "Its port or access point", "traffic" => "Its own traffic", _ => "Its gateway" } }
            td.num { (share(&one["usually_in_use"])) }
        });
    let hour = format!("on {} ({})", impact["hour"].text(), impact["tz"].text());
    page.render(heading(format!("Outage of {}", impact["name"].text())), html! {
        (filters)
        div.stats {
            (ui::stat("Medical devices", ui::number(impact["medical_devices"].number()), &format!("Life support: {}", impact["life_support"]), Tone::Neutral, None))
            (ui::stat("Usually in use", expected(&impact["usually_in_use"]), &hour, Tone::Neutral, None))
            (ui::stat("Use unknown", ui::number(impact["unknown"].number()), "Treat these as in use", Tone::Neutral, None))
        }
        (ui::notice(Tone::Info, "Not checked", html! { ul { @for gap in impact["not_checked"].items() { li { (ui::sentence(&page.prose(gap.text()))) } } } (impact["caution"].text()) }))
        @if !impact["devices"].items().is_empty() { (quietest(&impact, true)) }
        (devices)
        @if !impact["unidentified"].items().is_empty() {
            (ui::card("Dependent hosts that are not identified", html! { ul { @for host in impact["unidentified"].items() { li { (ui::device_link(host)) } } } }))
        }
    })
}
