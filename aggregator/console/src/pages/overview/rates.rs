//! Compares sites by rates, on the overview and in the report.

use crate::prelude::*;

/// Each rate's heading, the filter that selects its share of the medical devices, and the member with its change.
const RATES: [(&str, &str, &str, &str); 4] = [
    ("Model unknown", "model", "unknown", "without_model"),
    ("Not in the CMMS", "listed", "false", "unlisted"),
    ("Vulnerable", "exposed", "yes", "exposed"),
    ("Not fully checked", "exposed", "unknown", "unchecked"),
];

/// The answers behind the table.
#[derive(Default)]
pub(crate) struct Rates {
    medical: Value,
    shares: [Value; RATES.len()],
    changes: Value,
    pub(crate) overdue: Value,
    pub(crate) policies: Value,
}

impl Rates {
    /// Each answer with its URL and, for a list, the number of items to read.
    pub(crate) fn sources(&mut self, site: &str) -> Vec<(&mut Value, Link, Option<usize>)> {
        let (medical, all) = (
            Link::api("/devices/counts")
                .with("by", "site")
                .with("category", "medical")
                .with("site", site),
            Some(usize::MAX),
        );
        let shares =
            self.shares.iter_mut().zip(RATES).map(|(answer, (_, name, value, _))| {
                (answer, medical.clone().with(name, value), all)
            });
        let mut sources: Vec<_> = shares.collect();
        sources.push((&mut self.medical, medical, all));
        sources.push((
            &mut self.overdue,
            Link::api("/work-items").with("status", "overdue").with("site", site),
            all,
        ));
        sources.push((&mut self.changes, Link::api("/risks/site-changes"), all));
        sources.push((&mut self.policies, Link::api("/policies"), all));
        sources
    }

    /// `page` makes the cells links and the columns sortable.
    pub(crate) fn table<'a>(
        &self,
        page: Option<&Page>,
        sites: impl Iterator<Item = &'a Value>,
    ) -> Markup {
        let count = |answer: &Value, site: &Value| {
            answer
                .items()
                .iter()
                .find(|row| row["values"]["site"] == site["id"])
                .map_or(0, |row| row["count"].number())
        };
        let row = |site: &'a Value| {
            let rollouts = self
                .policies
                .items()
                .iter()
                .filter(|one| one["kind"] == "policy")
                .flat_map(|one| one["sites"].items());
            let protected = rollouts
                .filter(|one| one["site"] == site["id"] && one["status"] == "deployed")
                .map(|one| one["protected_devices"].number())
                .sum();
            let overdue = self
                .overdue
                .items()
                .iter()
                .filter(|item| item["open_sites"].items().contains(&site["id"]))
                .count() as u64;
            (
                site,
                count(&self.medical, site),
                self.shares.each_ref().map(|answer| count(answer, site)),
                protected,
                overdue,
            )
        };
        let mut rows: Vec<(_, u64, [u64; 4], u64, u64)> = sites.map(row).collect();
        let order = page
            .and_then(|page| page.query("rates").parse().ok())
            .filter(|at| *at < RATES.len())
            .unwrap_or(2);
        rows.sort_by_key(|(_, total, shares, ..)| {
            std::cmp::Reverse(shares[order] * 10_000 / (*total).max(1))
        });
        // Rounding must not hide one device, or claim all of them.
        let percent = |part: u64, total: u64| {
            (part * 100).checked_div(total).map_or_else(
                || "–".to_owned(),
                |share| format!("{}%", share.clamp(part.min(1), 100)),
            )
        };
        let linked = |text: String, to: Link, change: Markup| html! { td.num { @if page.is_some() { a href=(to) { (text) } } @else { (text) } (change) } };
        let table = Table::new("Sites compared").columns(&["Site"]).numbers(&["Medical devices"]);
        let table = RATES.iter().enumerate().fold(table, |table, (at, (label, ..))| match page {
            Some(page) => table.ranking(label, &page.here().with("rates", at), at == order),
            None => table.numbers(&[label]),
        });
        table.numbers(&["Segmented", "Overdue work"]).empty("No site is monitored", "").rows(rows, |(site, total, shares, protected, overdue)| {
            let (id, at) = (site["id"].text(), |path| Link::console(path).with("site", site["id"].text()));
            let medical = at("/devices").with("category", "medical");
            let changes = self.changes.items().iter().find(|row| row["site"] == site["id"]);
            let change = |member: &str| html! {
                @if let Some(points) = changes.and_then(|row| row[member].as_i64()) { small { (format!("{points:+}").replace("+0", "±0")) } }
            };
            html! {
                td { (site["title"].or(id)) @if let Some(row) = changes { small { "Change since " (format!("{:.10}", row["since"].text())) } } @if page.is_some() && site["health"] != "ok" { small { "Its data is incomplete" } } }
                (linked(ui::number(total), medical.clone(), html! {}))
                @for (part, (_, name, value, member)) in shares.into_iter().zip(RATES) { (linked(percent(part, total), medical.clone().with(name, value), change(member))) }
                (linked(percent(protected, site["devices"].number()), at("/segmentation"), change("segmented")))
                (linked(ui::number(overdue), at("/work-items/all").with("status", "overdue"), change("overdue_work")))
            }
        })
    }
}

pub(crate) const NOTE: &str = "Rates are shares of the medical devices that sensors have seen. Segmented is the share of all devices under a deployed policy. Changes are in percentage points, measured hourly, over up to 30 days.";
