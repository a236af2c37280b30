//! A policy's levels, and the needs that its history lacks.

use crate::prelude::*;

/// The first two suit networks.
pub(super) const CHOICES: [(&str, &str); 3] = [
    ("contain", "Contain: close the paths of ransomware"),
    ("boundary", "Boundary: any port with the care networks"),
    ("services", "Services: only the connections that were seen"),
];

/// The rows of one list of every site of a simulation.
fn rows<'a>(result: &'a Value, list: &'a str) -> impl Iterator<Item = (&'a Value, &'a Value)> {
    result["sites"]
        .items()
        .iter()
        .flat_map(move |site| site[list].items().iter().map(move |row| (site, row)))
}

pub(super) fn comparison(page: &Page, policy: &Value, result: &Value) -> Html {
    let mut compared: Vec<_> = rows(result, "levels").collect();
    compared.sort_by_key(|(site, one)| (site["site"].text(), one["level"] != "contain"));
    let levels = Table::new("Levels").columns(&["Site", "Level", "Blocks"]).numbers(&[
        "Hosts that can reach the devices",
        "Connections blocked",
        "Open questions",
    ]);
    let levels = levels.rows(compared, |(site, one)| html! {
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
            @if !one["hosts"].items().is_empty() { small { "Other devices get this from " (one["hosts"].plain()) } }
        }
    });
    html! {
        @if rows(result, "levels").next().is_some() { (ui::card("The levels", levels)) }
        @if rows(result, "needs").next().is_some() { (ui::card("What these devices may need", needs)) }
    }
}

pub(super) fn count_open(site: &Value) -> u64 {
    site["needs"].items().iter().filter(|one| one["answer"] == "open").count() as u64
}

/// A badge if any of some sites has an open question.
pub(super) fn open_questions<'a>(sites: impl Iterator<Item = &'a Value>) -> Html {
    let most = sites.map(count_open).max().unwrap_or(0);
    html! { @if most > 0 { (ui::badge(Tone::Medium, ui::plural(most, "open question"))) } }
}
