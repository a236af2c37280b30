//! The headline figures of `/figures`, as the overview, the report and its mail show them.

use std::time::Duration;

use wardmesh_model::system::sites::{SiteHealth, SiteView};
use wardmesh_model::work::figures::{FigureDay, FigureValues, FigureView};

use crate::prelude::*;
use crate::source::{ALL, Source};

/// The days that the chart shows.
pub(crate) const TREND_DAYS: u64 = 90;

/// Picks a figure's value at an earlier time.
type Earlier = fn(&FigureValues) -> Option<u64>;

pub(crate) const WEEK_AGO: Earlier = |values| values.week_ago;
const MONTH_AGO: Earlier = |values| values.month_ago;
const QUARTER_AGO: Earlier = |values| values.quarter_ago;

const NOT_MEASURED: &str = "Not measured";

const TREND: [(&str, Tone); 4] = [
    ("high_risk", Tone::Critical),
    ("vulnerable", Tone::High),
    ("unchecked", Tone::Neutral),
    ("segmented", Tone::Good),
];

#[derive(Default)]
pub(crate) struct Figures {
    list: Vec<FigureView>,
    as_of: Time,
    history: Vec<FigureDay>,
}

impl Figures {
    /// The requests for today's figures and for their history.
    pub(crate) fn sources(&mut self, site: &str) -> [Source<'_>; 2] {
        let history = Link::api("/figures/history").with("site", site).with("days", TREND_DAYS);
        [
            Source::list(Link::api("/figures").with("site", site), ALL, |today| {
                self.list = today.data;
                self.as_of = today.meta.as_of;
            }),
            Source::items(&mut self.history, history, ALL),
        ]
    }

    pub(crate) async fn read(page: &Page) -> Result<Self, Failure> {
        let mut figures = Self::default();
        for source in figures.sources(page.site()) {
            source.fetch(page).await?;
        }
        Ok(figures)
    }

    /// Today's figures, without their history.
    pub(crate) async fn today(page: &Page) -> Result<Self, Failure> {
        let today = page.all(Link::api("/figures").with("site", page.site())).await?;
        Ok(Self { list: today.data, as_of: today.meta.as_of, history: Vec::new() })
    }

    /// A tile that opens what it counts. Zero has no colour.
    pub(crate) fn stat(&self, page: &Page, key: &str, tone: Tone, note: impl maud::ToHtml) -> Html {
        let value = self.value(key);
        html! {
            div.stat.(if value > 0 { tone } else { Tone::Neutral }) {
                a href=(self.link(key, page.site())) { span { (self.title(key)) } strong { (ui::number(value)) } }
                small { (note) }
            }
        }
    }

    /// The note under a count of vulnerable devices: the unchecked ones, or else its change.
    pub(crate) fn unchecked_or_change(&self, page: &Page, key: &str) -> Html {
        match self.value("unchecked") {
            0 => self.change(page, key),
            count => {
                ui::gap(page.link("/coverage"), &format!("{} not fully checked", ui::number(count)))
            }
        }
    }

    fn get(&self, key: &str) -> Option<&FigureView> {
        self.list.iter().find(|figure| figure.key == key)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.list.iter().map(|figure| figure.key.as_str())
    }

    /// Whether a figure has a present value. A median of nothing has none.
    pub(crate) fn has_value(&self, key: &str) -> bool {
        self.get(key).is_some_and(|figure| figure.values.value.is_some())
    }

    pub(crate) fn counts_devices(&self, key: &str) -> bool {
        self.get(key).is_some_and(|figure| figure.counts_devices)
    }

    /// Whether a figure is a part of the medical devices.
    fn is_share(&self, key: &str) -> bool {
        self.get(key).is_some_and(|figure| figure.share)
    }

    fn earlier(&self, key: &str, since: Earlier) -> Option<u64> {
        since(&self.get(key)?.values)
    }

    /// A figure's name. The API keeps its released titles, which scripts read.
    pub(crate) fn title(&self, key: &str) -> &str {
        match key {
            "exploited" => "With a known exploited vulnerability",
            "unlisted" => "Not in an equipment list",
            _ => self.get(key).map_or("", |figure| &figure.title),
        }
    }

    /// The present value, with listed equipment.
    pub(crate) fn value(&self, key: &str) -> u64 {
        self.get(key).map_or(0, |figure| with_listed(&figure.values))
    }

    /// The same at one site.
    pub(crate) fn at_site(&self, key: &str, site: &SiteView) -> u64 {
        self.get(key).and_then(|figure| figure.sites.get(site.id.as_str())).map_or(0, with_listed)
    }

    /// The present value without listed equipment, as the history has it.
    pub(crate) fn seen(&self, key: &str) -> u64 {
        self.get(key).and_then(|figure| figure.values.value).unwrap_or(0)
    }

    /// The part of a value that no sensor has seen.
    pub(crate) fn listed(&self, key: &str) -> u64 {
        self.value(key).saturating_sub(self.seen(key))
    }

    /// The list of what a figure counts at a site, or at all.
    pub(crate) fn link(&self, key: &str, site: &str) -> Link {
        Link::named(self.get(key).map_or("", |figure| &figure.list)).with("site", site)
    }

    /// The change of the seen devices since a time such as [`WEEK_AGO`]. `None` if it was not measured.
    pub(crate) fn difference(&self, key: &str, since: Earlier) -> Option<i64> {
        let is_measured = |now: &u64| *now > 0 || self.listed(key) == 0;
        let now = self.get(key)?.values.value.filter(is_measured)?;
        now.checked_signed_diff(self.earlier(key, since)?)
    }

    /// The change in a week, which opens the devices behind it. Empty if it is not known.
    pub(crate) fn change(&self, page: &Page, key: &str) -> Html {
        let Some(difference) = self.difference(key, WEEK_AGO) else { return Html::default() };
        let words = format!("{} this week", more_or_fewer(difference));
        html! {
            @if self.counts_devices(key) { a href=(page.link("").with("week", key)) { (words) } }
            @else { (words) }
        }
    }

    /// The recorded days and today. A day without a record keeps its place on the axis.
    pub(crate) fn chart(&self) -> Html {
        let Time(now) = self.as_of;
        let dates = (0..=TREND_DAYS).rev().map(|age| {
            format!("{:.10}", now.minus(Duration::from_hours(24 * age)).to_rfc3339_millis())
        });
        let days = dates.map(|date| (self.history.iter().find(|day| day.date == date), date));
        let mut days: Vec<_> = days.collect();
        let first = days.iter().position(|(day, _)| day.is_some());
        // A new installation gets the axis of one week.
        days.drain(..first.unwrap_or(usize::MAX).min(days.len() - 7));
        let labels: Vec<_> = days.iter().map(|(_, date)| ui::date(date)).collect();
        let series = TREND.map(|(key, tone)| {
            let earlier = days[..days.len() - 1]
                .iter()
                .map(|(day, _)| day.and_then(|day| day.values.get(key).copied()));
            (self.title(key), tone, earlier.chain([Some(self.seen(key))]).collect())
        });
        html! {
            (chart::lines("Devices on each day", &labels, &series))
            @if first.is_none() { p { small { "The lines begin after the first day." } } }
        }
    }

    /// Whether the chart has days that were measured elsewhere.
    pub(crate) fn has_imported_days(&self) -> bool {
        self.history.iter().any(|day| day.imported)
    }

    /// Some figures at the first `most` sites, the most vulnerable first. `is_linked` is false on paper.
    pub(crate) fn by_site(
        &self,
        keys: &[&str],
        mut sites: Vec<&SiteView>,
        most: usize,
        is_linked: bool,
    ) -> Html {
        let count = |key: &str, site: &SiteView| self.at_site(key, site);
        sites.sort_by_cached_key(|site| {
            std::cmp::Reverse(
                count("vulnerable", site) * 10_000 / count("medical_devices", site).max(1),
            )
        });
        let titles: Vec<_> = keys.iter().map(|key| self.title(key)).collect();
        let table = Table::new("Sites compared")
            .columns(&["Site"])
            .numbers(&titles)
            .empty("No site is monitored", "");
        let table = table.rows(sites.into_iter().take(most), |site| html! {
            @let id = site.id.as_str();
            td.name {
                (site.title.or_text(id))
                @if is_linked && site.health != SiteHealth::Ok { " " (ui::gap(Link::console("/coverage").with("site", id), "Data is missing")) }
            }
            @for key in keys {
                @let value = count(key, site);
                @let text = if self.is_share(key) { percent(value, count("medical_devices", site)) } else { ui::number(value) };
                td.num { @if is_linked { a href=(self.link(key, id)) { (text) } } @else { (text) } }
            }
        });
        let at_sites = self.get("devices").into_iter().flat_map(|figure| figure.sites.values());
        let placed: u64 =
            at_sites.map(|site| with_listed(site).saturating_sub(site.value.unwrap_or(0))).sum();
        html! {
            (table)
            @if let count @ 1.. = self.listed("devices").saturating_sub(placed) {
                p { small { "Without a site: " (ui::plural(count, "listed device")) ". Add a Site column to the equipment list." } }
            }
        }
    }

    /// A figure's change since an earlier time, above its value then.
    fn change_cell(&self, key: &str, since: Earlier) -> Html {
        let Some((difference, before)) = self.difference(key, since).zip(self.earlier(key, since))
        else {
            return html! { td.num { (NOT_MEASURED) } };
        };
        let medical = self.earlier("medical_devices", since).filter(|_| self.is_share(key));
        html! { td.num {
            (more_or_fewer(difference))
            @if difference != 0 { small {
                "from " (ui::number(before))
                @if let Some(all) = medical { " (" (percent(before, all)) ")" }
                @if self.listed(key) > 0 { " to " (ui::number(self.seen(key))) " on the network" }
            } }
        } }
    }

    /// Some figures now, with their changes. An earlier value lacks the listed devices, so it never stands beside the present one.
    pub(crate) fn over_time(&self, keys: &[&str]) -> Html {
        let table = Table::new("Figures over time").columns(&["Figure"]);
        let table = table.numbers(&["Now", "In a week", "In 30 days", "In a quarter"]);
        table.rows(keys, |key| html! {
            td.name { (self.title(key)) }
            td.num {
                @if self.has_value(key) { (ui::number(self.value(key))) } @else { (NOT_MEASURED) }
                @if self.is_share(key) { " (" (percent(self.value(key), self.value("medical_devices"))) ")" }
            }
            @for since in [WEEK_AGO, MONTH_AGO, QUARTER_AGO] { (self.change_cell(key, since)) }
        })
    }
}

fn more_or_fewer(difference: i64) -> String {
    match difference {
        0 => "No change".to_owned(),
        1.. => format!("{} more", ui::number(difference.unsigned_abs())),
        _ => format!("{} fewer", ui::number(difference.unsigned_abs())),
    }
}

fn with_listed(values: &FigureValues) -> u64 {
    values.with_listed.or(values.value).unwrap_or(0)
}

/// Rounding must not hide one device, or claim all of them.
pub(crate) fn percent(part: u64, total: u64) -> String {
    let share = part.saturating_mul(100).checked_div(total);
    share.map_or_else(|| "–".to_owned(), |share| format!("{}%", share.clamp(part.min(1), 100)))
}
