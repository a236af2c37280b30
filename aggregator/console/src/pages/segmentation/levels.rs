//! A policy's levels, and the needs that its history lacks.

use wardmesh_model::segmentation::policies::simulate::PolicySimulation;
use wardmesh_model::segmentation::policies::{PolicyView, RolloutView};
use wardmesh_model::sets::{NeedStatus, PolicyLevel};

use crate::prelude::*;

/// The first two suit networks.
pub(super) const CHOICES: [(&str, &str); 3] = [
    ("contain", "Contain: close the paths of ransomware"),
    ("boundary", "Boundary: any port with the care networks"),
    ("services", "Services: only the connections that were seen"),
];

pub(super) fn comparison(page: &Page, policy: &PolicyView, result: &PolicySimulation) -> Html {
    let sites = || result.sites.iter();
    let mut compared: Vec<_> =
        sites().flat_map(|site| site.levels.iter().map(move |one| (&site.site, one))).collect();
    compared.sort_by_key(|(site, one)| (*site, one.level != PolicyLevel::Contain));
    let needed: Vec<_> = sites()
        .flat_map(|site| site.review.needs.iter().map(move |one| (&site.site, one)))
        .collect();
    let levels = Table::new("Levels").columns(&["Site", "Level", "Blocks"]).numbers(&[
        "Hosts that can reach the devices",
        "Connections blocked",
        "Open questions",
    ]);
    let levels = levels.rows(&compared, |(site, one)| html! {
        td { (page.site_title(site)) }
        td { (ui::label(one.level.as_str())) @if Some(one.level) == policy.level { " " (ui::badge(Tone::Info, "This policy")) } }
        td { (ui::sentence(&one.blocks)) }
        td.num { (ui::number(one.hosts_after)) " of " (ui::number(one.hosts_before)) }
        td.num { (ui::number(one.blocked)) }
        td.num { (one.open_needs.len()) }
    });
    let needs = Table::new("Needs").columns(&["Site", "Need", "Status"]).rows(&needed, |(site, one)| html! {
        td { (page.site_title(site)) }
        td { (page.prose(&one.question)) small { (one.source) } }
        td {
            (ui::badge(if one.status == NeedStatus::Open { Tone::Medium } else { Tone::Good }, ui::label(one.status.as_str())))
            @if !one.hosts.is_empty() { small { "Other devices get this from " (one.hosts.join(", ")) } }
        }
    });
    html! {
        @if !compared.is_empty() { (ui::card("The levels", levels)) }
        @if !needed.is_empty() { (ui::card("What these devices may need", needs)) }
    }
}

pub(super) fn count_open(site: &RolloutView) -> usize {
    site.needs.iter().filter(|one| one.answer == "open").count()
}

/// A badge if any of some sites has an open question.
pub(super) fn open_questions<'a>(sites: impl Iterator<Item = &'a RolloutView>) -> Html {
    let most = sites.map(count_open).max().unwrap_or(0);
    html! { @if most > 0 { (ui::badge(Tone::Medium, ui::plural(most, "open question"))) } }
}
