//! A policy's levels, and the needs that its history lacks.

use std::collections::BTreeMap;

use crate::prelude::*;

pub(super) const CHOICES: [(&str, &str); 3] = [
    ("boundary", "Boundary: any port with the care networks"),
    ("peers", "Peers: any port with known care hosts"),
    ("services", "Services: only what was seen"),
];

const ANSWERS: [(&str, &str); 3] = [
    ("open", "Not known"),
    ("not-needed", "No, it is not needed"),
    ("covered", "Yes, and the rules cover it"),
];

/// Begins the name of the form field that answers a need.
const FIELD: &str = "need.";

/// The rows of one list of every site of a simulation.
fn rows<'a>(result: &'a Value, list: &'a str) -> impl Iterator<Item = (&'a Value, &'a Value)> {
    result["sites"]
        .items()
        .iter()
        .flat_map(move |site| site[list].items().iter().map(move |row| (site, row)))
}

pub(super) fn comparison(page: &Page, policy: &Value, result: &Value) -> Markup {
    let levels = Table::new("Levels").columns(&["Site", "Level", "Blocks"]).numbers(&[
        "Hosts that can reach the devices",
        "Flows blocked",
        "Open needs",
    ]);
    let levels = levels.rows(rows(result, "levels"), |(site, one)| html! {
        td { (page.site_title(site["site"].text())) }
        td { (ui::label(one["level"].text())) @if one["level"] == policy["level"] { " " (ui::badge(Tone::Info, "This policy")) } }
        td { (ui::sentence(one["blocks"].text())) }
        td.num { (ui::number(one["hosts_after"].number())) " of " (ui::number(one["hosts_before"].number())) }
        td.num { (ui::number(one["blocked"].number())) }
        td.num { (one["open_needs"].items().len()) }
    });
    let needs = Table::new("Needs").columns(&["Site", "Need", "Status"]).rows(rows(result, "needs"), |(site, one)| html! {
        td { (page.site_title(site["site"].text())) }
        td { (page.prose(one["question"].text())) small { (one["source"].text()) } }
        td {
            (ui::badge(if one["status"] == "open" { Tone::Medium } else { Tone::Good }, ui::label(one["status"].text())))
            @if !one["hosts"].items().is_empty() { small { "Served for others by " (one["hosts"].plain()) } }
        }
    });
    html! {
        @if rows(result, "levels").next().is_some() { (ui::card("The three levels", levels)) }
        @if rows(result, "needs").next().is_some() { (ui::card("What these devices may need", needs)) }
    }
}

pub(super) fn count_open(site: &Value) -> u64 {
    site["needs"].items().iter().filter(|one| one["answer"] == "open").count() as u64
}

/// A badge if any of some sites has an open need.
pub(super) fn open_needs<'a>(sites: impl Iterator<Item = &'a Value>) -> Markup {
    let most = sites.map(count_open).max().unwrap_or(0);
    html! { @if most > 0 { (ui::badge(Tone::Medium, ui::plural(most, "open need"))) } }
}

/// A field for each need that the simulation left open at a site.
pub(super) fn questions(page: &Page, site: &Value) -> Markup {
    html! { @for one in site["needs"].items() {
        (Field::new(&format!("{FIELD}{}", one["need"].text()), &page.prose(one["question"].text())).value(one["answer"].text()).select(ANSWERS))
    } }
}

/// The answers in a form that differ from the recorded ones of a site.
pub(super) fn new_answers<'a>(form: &'a Form, site: Option<&Value>) -> BTreeMap<&'a str, &'a str> {
    let recorded = site.map(|site| site["needs"].items()).unwrap_or_default();
    let answers =
        form.pairs().filter_map(|(name, answer)| Some((name.strip_prefix(FIELD)?, answer)));
    answers
        .filter(|(need, answer)| {
            !recorded.iter().any(|one| one["need"] == *need && one["answer"] == *answer)
        })
        .collect()
}
