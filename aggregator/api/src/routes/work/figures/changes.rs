//! `/figures/changes`: the devices behind a figure's change in the last week.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::risk_history::day;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_model::envelope::Meta;
use wardmesh_model::work::figures::{ChangedDevice, FigureChange, Movement};

use crate::query::inventory::device_row::risk::risk_view;
use crate::query::work::figures::members::{self, MEMBERS_MAX, Move, WEEK_DAYS};
use crate::query::work::figures::{FIGURES, Figure, history};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/figures/changes" => list_figure_changes: SEE, Sites, Page, Seconds, List, Bearer;
}

fn figure(asked: &Asked) -> Result<&'static Figure, Problem> {
    let key = asked.parameters().one("figure")?.unwrap_or("devices");
    let of_devices = || FIGURES.iter().filter(|figure| figure.counts_devices());
    of_devices().find(|figure| figure.key == key).ok_or_else(|| {
        let keys = Vec::from_iter(of_devices().map(|figure| figure.key));
        Problem::parameter("figure", format!("must be one of {}", keys.join(", ")))
    })
}

/// The reason that a day has no devices for a figure.
fn not_recorded(day: Option<&history::Day>) -> String {
    match day {
        None => "No figures were recorded a week ago.".to_owned(),
        Some((true, _)) => {
            "The figures of a week ago were imported without their devices.".to_owned()
        }
        Some((false, _)) => format!(
            "Only counts were recorded a week ago: Wardmesh was an earlier version or not running, or the figures had more than {MEMBERS_MAX} devices together."
        ),
    }
}

/// List the devices behind a figure's change in the last week
///
/// It compares the seen devices with those at the end of the UTC day seven days ago, and lists the added ones first.
/// If that day's devices were not recorded, the list is empty and `meta.not_recorded` says why.
#[describe(tag = "risks",
    params(("figure" = Option<String>, Query, description = "The key of a figure that counts devices, such as `vulnerable`. The default is `devices`."),
        ("site" = Option<String>, Query, description = "Only the changes at this site."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<FigureChange>)))]
async fn list_figure_changes(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let figure = figure(&asked)?;
    let (site, scope) = super::scope(&api, &asked)?;
    let then = day(api.view(&asked).at()).saturating_sub(WEEK_DAYS);
    let recorded = members::recorded(&api.view(&asked), scope.as_deref(), then, figure)?;
    let Some(before) = recorded else {
        let view = api.view(&asked);
        let days = history::read(&view, scope.as_deref(), then)?;
        let meta = Meta { not_recorded: Some(not_recorded(days.get(&then))), ..fresh.meta(&view) };
        return Ok(fresh.list(
            &asked,
            Vec::<FigureChange>::new(),
            paging.page(None, None, None),
            meta,
        ));
    };
    let now = BTreeSet::from_iter(members::current(&api, &asked, site, figure).await?);
    let taken = paging.take(
        members::moves(&before, &now).into_iter(),
        |(direction, id)| format!("{}{id}", *direction as u8).into_bytes(),
        |one| *one,
    )?;
    let ids = Vec::from_iter(taken.items.iter().map(|(_, id)| *id));
    let week_start = history::start_of(then + 1);
    let states = api.search(&asked, move |found| {
        let mut states = BTreeMap::new();
        found.show(&ids, |_, device, risk| {
            let DeviceSummary { id, name, class, .. } = DeviceSummary::of(device);
            let location = device.value(Field::Location).or_else(|| device.value(Field::CareArea));
            let state = ChangedDevice {
                name,
                class,
                location: location.map(str::to_owned),
                sites: device.sites.iter().map(|presence| presence.site.clone()).collect(),
                new: device.first_seen >= week_start,
                retired: risk.assessed.is_retired,
                risk: risk_view(risk),
            };
            states.insert(id, state);
        });
        states
    });
    let mut states = states.await?;
    let rows = taken.items.iter().map(|(direction, id)| FigureChange {
        id: *id,
        change: match direction {
            Move::Added => Movement::Added,
            Move::Removed => Movement::Removed,
        },
        device: states.remove(id),
    });
    let rows: Vec<_> = rows.collect();
    Ok(fresh.list(&asked, rows, paging.page(taken.last, None, None), fresh.meta(&api.view(&asked))))
}
