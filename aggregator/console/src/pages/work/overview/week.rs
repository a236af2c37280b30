//! The overview's comparison with a week ago: the figures that changed, and the devices behind one of them.

use wardmesh_common::id::DeviceId;
use wardmesh_model::sets::Factor;
use wardmesh_model::work::figures::{ChangedDevice, FigureChange, Movement};

use crate::figures::{Figures, WEEK_AGO};
use crate::prelude::*;

/// The figures of which more is better. A rise of any other is worse, unless it is in [`NEUTRAL`].
const PROTECTIONS: [&str; 2] = ["segmented", "contained"];
const NEUTRAL: [&str; 2] = ["devices", "medical_devices"];

fn judgement(key: &str, difference: i64) -> Html {
    match difference {
        _ if difference == 0 || NEUTRAL.contains(&key) => Html::default(),
        _ if (difference > 0) == PROTECTIONS.contains(&key) => ui::badge(Tone::Good, "Better"),
        _ => ui::badge(Tone::High, "Worse"),
    }
}

/// Every figure that was measured a week ago, the changed ones first.
fn comparison(page: &Page, figures: &Figures) -> Html {
    let measured = figures.keys().filter_map(|key| Some((key, figures.difference(key, WEEK_AGO)?)));
    let mut measured: Vec<_> = measured.collect();
    measured.sort_by_key(|(_, difference)| *difference == 0);
    let table = Table::new("Figures this week")
        .columns(&["Figure", "Change"])
        .numbers(&["Now"])
        .empty("No figures were recorded a week ago", "They are recorded at the end of each day.");
    html! {
        (table.rows(measured, |(key, difference)| html! {
            td.name { a href=(figures.link(key, page.site())) { (figures.title(key)) } }
            td { (figures.change(page, key)) " " (judgement(key, difference)) }
            td.num { (ui::number(figures.value(key))) }
        }))
        @if figures.listed("devices") > 0 { p { small { "Changes count only devices that a sensor has seen." } } }
    }
}

fn device_row(page: &Page, change: &FigureChange) -> Html {
    let device = change.device.as_ref();
    html! {
        td.nowrap {
            @match change.change { Movement::Added => "Added", Movement::Removed => "Removed" }
            @if device.is_some_and(|device| device.retired) { small { "Retired" } }
            @else if device.is_some_and(|device| device.new) { small { "First seen this week" } }
        }
        @if let Some(device) = device {
            (device_cells(page, change.id, device))
        } @else {
            td colspan="2" { "A device that was deleted, or is now at another site" }
        }
    }
}

fn device_cells(page: &Page, id: DeviceId, device: &ChangedDevice) -> Html {
    let reason = device.risk.reasons.iter().find(|one| one.factor != Factor::Criticality);
    let sites = page.site_titles(&device.sites);
    let place = [device.location.text(), &sites];
    html! {
        td.name {
            a href=(page.link("/devices").join(id)) { (device.name) }
            small {
                (ui::label(device.class.or_text("unidentified")))
                @for part in place.iter().filter(|part| !part.is_empty()) { " · " (part) }
            }
        }
        td { (ui::risk(&device.risk)) @if let Some(reason) = reason { small { (ui::risk_reason(reason)) } } }
    }
}

async fn devices(page: &Page, key: &str) -> Result<Html, Failure> {
    let source = Link::api("/figures/changes").with("figure", key).with("site", page.site());
    let changes: List<FigureChange> = page.list(source).await?;
    if let Some(reason) = &changes.meta.not_recorded {
        return Ok(ui::empty("The devices behind this change are not known", reason));
    }
    Ok(Table::new("Devices added or removed")
        .columns(&["Change", "Device", "Risk now, and its main reason"])
        .empty(
            "No device was added or removed",
            "The figure counts the same devices as a week ago.",
        )
        .paged(page, &changes)
        .rows(&changes.data, |change| device_row(page, change)))
}

/// The devices are those of the figure `key`, if it counts any.
pub(super) async fn cards(page: &Page, figures: &Figures, key: &str) -> Result<Html, Failure> {
    let behind = match figures.counts_devices(key) {
        true => ui::card(
            &format!("{}: added and removed", figures.title(key)),
            devices(page, key).await?,
        ),
        false => Html::default(),
    };
    let back = html! { a href=(page.link("")) { "Back to today" } };
    Ok(
        html! { (behind) (ui::card_with("Better or worse this week", back, comparison(page, figures))) },
    )
}
