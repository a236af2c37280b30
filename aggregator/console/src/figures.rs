//! The headline figures of `/figures`, as the overview, the report and its mail show them.

use std::time::Duration;

use crate::prelude::*;

/// The days that the chart shows.
pub(crate) const TREND_DAYS: u64 = 90;

const TREND: [(&str, Tone); 4] = [
    ("high_risk", Tone::Critical),
    ("vulnerable", Tone::High),
    ("unchecked", Tone::Neutral),
    ("segmented", Tone::Good),
];

#[derive(Default)]
pub(crate) struct Figures {
    list: Value,
    history: Value,
}

impl Figures {
    /// Each answer with its URL.
    pub(crate) fn sources(&mut self, site: &str) -> [(&mut Value, Link); 2] {
        [
            (&mut self.list, Link::api("/figures").with("site", site)),
            (
                &mut self.history,
                Link::api("/figures/history").with("site", site).with("days", TREND_DAYS),
            ),
        ]
    }

    pub(crate) async fn read(page: &Page) -> Result<Self, Failure> {
        let mut figures = Self::default();
        for (answer, link) in figures.sources(page.site()) {
            *answer = page.all(link).await?;
        }
        Ok(figures)
    }

    /// Today's figures, without their history.
    pub(crate) async fn today(page: &Page) -> Result<Self, Failure> {
        let list = page.all(Link::api("/figures").with("site", page.site())).await?;
        Ok(Self { list, ..Self::default() })
    }

    /// A tile that opens what it counts. Zero has no colour.
    pub(crate) fn stat(
        &self,
        page: &Page,
        key: &str,
        tone: Tone,
        note: impl maud::Render,
    ) -> Markup {
        let value = self.value(key);
        html! {
            div.stat.(if value > 0 { tone } else { Tone::Neutral }) {
                a href=(self.link(key, page.site())) { span { (self.get(key)["title"].text()) } strong { (ui::number(value)) } }
                small { (note) }
            }
        }
    }

    /// The note under a count of vulnerable devices: the unchecked ones, or else its change.
    pub(crate) fn unchecked_or_change(&self, page: &Page, key: &str) -> Markup {
        match self.value("unchecked") {
            0 => html! { (self.change(key)) },
            count => {
                ui::gap(page.link("/coverage"), &format!("{} not fully checked", ui::number(count)))
            }
        }
    }

    pub(crate) fn get(&self, key: &str) -> &Value {
        self.list.items().iter().find(|figure| figure["key"] == key).unwrap_or(&Value::Null)
    }

    /// The present value, with listed equipment.
    pub(crate) fn value(&self, key: &str) -> u64 {
        with_listed(self.get(key))
    }

    /// The same at one site.
    pub(crate) fn at_site(&self, key: &str, site: &Value) -> u64 {
        with_listed(&self.get(key)["sites"][site["id"].text()])
    }

    /// The present value without listed equipment, as the history has it.
    pub(crate) fn seen(&self, key: &str) -> u64 {
        self.get(key)["value"].number()
    }

    /// The part of a value that no sensor has seen.
    pub(crate) fn listed(&self, key: &str) -> u64 {
        self.value(key).saturating_sub(self.seen(key))
    }

    /// The list of what a figure counts at a site, or at all.
    pub(crate) fn link(&self, key: &str, site: &str) -> Link {
        Link::named(self.get(key)["list"].text()).with("site", site)
    }

    /// The change of the seen devices in 30 days. Empty if all are only listed.
    pub(crate) fn change(&self, key: &str) -> String {
        let now = self.seen(key);
        let before =
            self.get(key)["month_ago"].as_u64().filter(|_| now > 0 || self.listed(key) == 0);
        before.map_or_else(String::new, |before| match now.cmp(&before) {
            std::cmp::Ordering::Less => format!("{} fewer in 30 days", ui::number(before - now)),
            std::cmp::Ordering::Equal => "As 30 days ago".to_owned(),
            std::cmp::Ordering::Greater => format!("{} more in 30 days", ui::number(now - before)),
        })
    }

    /// The recorded days and today. A day without a record keeps its place on the axis.
    pub(crate) fn chart(&self) -> Markup {
        let now = ui::timestamp(&self.list["meta"]["as_of"]).unwrap_or_default();
        let dates = (0..=TREND_DAYS).rev().map(|age| {
            format!("{:.10}", now.minus(Duration::from_hours(24 * age)).to_rfc3339_millis())
        });
        let days =
            dates.map(|date| (self.history.items().iter().find(|day| day["date"] == date), date));
        let mut days: Vec<_> = days.collect();
        let first = days.iter().position(|(day, _)| day.is_some());
        // A new installation gets the axis of one week.
        days.drain(..first.unwrap_or(usize::MAX).min(days.len() - 7));
        let labels: Vec<_> = days.iter().map(|(_, date)| ui::date(&json!(date))).collect();
        let series = TREND.map(|(key, tone)| {
            let earlier = days[..days.len() - 1]
                .iter()
                .map(|(day, _)| day.and_then(|day| day["values"][key].as_u64()));
            (self.get(key)["title"].text(), tone, earlier.chain([Some(self.seen(key))]).collect())
        });
        html! {
            (chart::lines("Devices on each day", &labels, &series))
            @if first.is_none() { p { small { "The lines begin after the first day." } } }
        }
    }

    /// Whether the chart has days that were measured elsewhere.
    pub(crate) fn has_imported_days(&self) -> bool {
        self.history.items().iter().any(|day| day["imported"].flag())
    }

    /// Some figures at the first `most` sites, the most vulnerable first. `is_linked` is false on paper.
    pub(crate) fn by_site(
        &self,
        keys: &[&str],
        mut sites: Vec<&Value>,
        most: usize,
        is_linked: bool,
    ) -> Markup {
        let count = |key: &str, site: &Value| self.at_site(key, site);
        sites.sort_by_cached_key(|site| {
            std::cmp::Reverse(
                count("vulnerable", site) * 10_000 / count("medical_devices", site).max(1),
            )
        });
        let titles: Vec<_> = keys.iter().map(|key| self.get(key)["title"].text()).collect();
        let table = Table::new("Sites compared")
            .columns(&["Site"])
            .numbers(&titles)
            .empty("No site is monitored", "");
        let table = table.rows(sites.into_iter().take(most), |site| html! {
            @let id = site["id"].text();
            td.name {
                (site["title"].or(id))
                @if is_linked && site["health"] != "ok" { " " (ui::gap(Link::console("/coverage").with("site", id), "Data is missing")) }
            }
            @for key in keys {
                @let value = count(key, site);
                @let text = if self.get(key)["share"].flag() { percent(value, count("medical_devices", site)) } else { ui::number(value) };
                td.num { @if is_linked { a href=(self.link(key, id)) { (text) } } @else { (text) } }
            }
        });
        let placed: u64 = self.get("devices")["sites"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(_, site)| with_listed(site).saturating_sub(site["value"].number()))
            .sum();
        html! {
            (table)
            @if let count @ 1.. = self.listed("devices").saturating_sub(placed) {
                p { small { "Without a site: " (ui::plural(count, "listed device")) ". Add a Site column to the list." } }
            }
        }
    }

    /// Some figures now, a month ago and a quarter ago.
    pub(crate) fn over_time(&self, keys: &[&str]) -> Markup {
        let table = Table::new("Figures over time").columns(&["Figure"]).numbers(&[
            "Now",
            "30 days ago",
            "A quarter ago",
        ]);
        let at = |figure: &Value, when: &str| {
            figure[when]
                .as_u64()
                .or_else(|| figure["value"].as_u64().filter(|_| when == "with_listed"))
        };
        table.rows(keys.iter().map(|key| self.get(key)), |figure| html! {
            td.name { (figure["title"].text()) }
            @for when in ["with_listed", "month_ago", "quarter_ago"] {
                td.num {
                    (at(figure, when).map_or_else(|| "Not measured".to_owned(), ui::number))
                    @if let (true, Some(part), Some(all)) = (figure["share"].flag(), at(figure, when), at(self.get("medical_devices"), when)) {
                        " (" (percent(part, all)) ")"
                    }
                }
            }
        })
    }
}

fn with_listed(values: &Value) -> u64 {
    values["with_listed"].as_u64().unwrap_or_else(|| values["value"].number())
}

/// Rounding must not hide one device, or claim all of them.
pub(crate) fn percent(part: u64, total: u64) -> String {
    let share = part.saturating_mul(100).checked_div(total);
    share.map_or_else(|| "–".to_owned(), |share| format!("{}%", share.clamp(part.min(1), 100)))
}
