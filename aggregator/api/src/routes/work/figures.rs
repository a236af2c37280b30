//! `/figures`: the headline figures, now and on earlier days.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::resources::risk_history::{DAYS_MAX, day};
use wardmesh_model::work::figures::{FigureDay, FigureImport, FigureValues, FigureView};

use crate::query::work::figures::history::{self, Day};
use crate::query::work::figures::members::{self, Members, WEEK_DAYS};
use crate::query::work::figures::{FIGURES, Measured, QUARTER_DAYS, measure};
use crate::routes::prelude::*;

mod changes;

const MONTH_DAYS: u64 = 30;
/// A day without a measurement is replaced by one up to this many days earlier.
const GAP_DAYS_MAX: u64 = 7;

operations! {
    GET "/api/v1/figures" => list_figures: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/figures/history" => list_figure_days: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/figures/history" => import_figure_days: RULE, Tenant, Page, Seconds, Never, Bearer;
    + changes
}

/// The site of a request, and the sites whose history answers it.
fn scope(api: &Api, asked: &Asked) -> Result<(Option<SiteId>, Option<Vec<SiteId>>), Problem> {
    let site = asked.parameters().read::<SiteId>("site")?;
    if let Some(site) =
        site.as_ref().filter(|site| api.view(asked).sites().all(|one| one.id != **site))
    {
        return Err(Problem::no_such("site", site));
    }
    Ok((site.clone(), site.map(|site| vec![site]).or_else(|| asked.principal.sites.clone())))
}

/// List the headline figures
///
/// The console, the report and its mail show these values.
#[describe(tag = "risks",
    params(("site" = Option<String>, Query, description = "Count only what is at this site."), PageParameters, ReadParameters),
    responses((status = 200, body = List<FigureView>)))]
async fn list_figures(api: Api, request: ListRequest) -> Reply {
    let (site, scope) = scope(&api, &request.asked)?;
    let measured = measure(&api, &request.asked, site.clone()).await?;
    let view = api.view(&request.asked);
    let today = day(view.at());
    let read = |sites: Option<&[SiteId]>| {
        history::read(&view, sites, today.saturating_sub(QUARTER_DAYS + GAP_DAYS_MAX))
    };
    let values = |value, with_listed, key: &str, days: &BTreeMap<u64, Day>| {
        let earlier = |age: u64| {
            let near =
                days.range(today.saturating_sub(age + GAP_DAYS_MAX)..=today.saturating_sub(age));
            near.rev().find_map(|(_, (_, values))| values.get(key).copied())
        };
        FigureValues {
            value,
            with_listed,
            week_ago: days
                .get(&today.saturating_sub(WEEK_DAYS))
                .and_then(|(_, values)| values.get(key).copied()),
            month_ago: earlier(MONTH_DAYS),
            quarter_ago: earlier(QUARTER_DAYS),
        }
    };
    let (all, mut sites) = (read(scope.as_deref())?, Vec::new());
    for one in view.sites().filter(|one| site.as_ref().is_none_or(|site| *site == one.id)) {
        sites.push((one.id.to_string(), read(Some(std::slice::from_ref(&one.id)))?));
    }
    let figures = FIGURES.iter().zip(measured).map(|(figure, measured)| {
        let counted =
            sites.iter().filter(|_| figure.key != crate::query::work::figures::DAYS_TO_REMEDIATE);
        let with_listed = measured.with_listed.as_deref();
        let sites = counted.map(|(id, days)| {
            let here = |one: &Measured| one.by_site.get(id).copied().unwrap_or(0);
            (id.clone(), values(Some(here(&measured)), with_listed.map(here), figure.key, days))
        });
        FigureView {
            key: figure.key.to_owned(),
            title: figure.title.to_owned(),
            list: format!("/console{}", figure.list),
            share: figure.is_share,
            counts_devices: figure.counts_devices(),
            values: values(measured.total, with_listed.and_then(|one| one.total), figure.key, &all),
            sites: sites.collect(),
        }
    });
    request.answer(&view, (0_u8..).zip(figures), |(rank, _)| [*rank], |(_, figure)| figure.clone())
}

/// List the figures of earlier days
///
/// Oldest first, without today and without the days that were not measured.
#[describe(tag = "risks",
    params(("site" = Option<String>, Query, description = "Those of this site."),
        ("days" = Option<u64>, Query, description = "How many days back, from 1 to 400. The default is 30."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<FigureDay>)))]
async fn list_figure_days(api: Api, request: ListRequest) -> Reply {
    let period = request.asked.parameters().read("days")?.unwrap_or(MONTH_DAYS);
    if !(1..=DAYS_MAX).contains(&period) {
        return Err(Problem::parameter("days", format!("must be from 1 to {DAYS_MAX}")));
    }
    let (_, sites) = scope(&api, &request.asked)?;
    let view = api.view(&request.asked);
    let days = history::read(&view, sites.as_deref(), day(view.at()).saturating_sub(period))?;
    request.answer(
        &view,
        days.iter(),
        |(day, _)| day.to_be_bytes(),
        |(day, (imported, values))| FigureDay {
            date: format!("{:.10}", time(history::start_of(**day))),
            imported: *imported,
            values: values.clone(),
        },
    )
}

/// The UTC day of a date such as `2026-03-01`.
fn day_of(date: &str) -> Option<u64> {
    format!("{date}T00:00:00Z").parse().ok().map(day)
}

/// The devices of one imported day, which must be as many as its values say.
fn imported_members(
    view: &View<'_>,
    values: &BTreeMap<String, u64>,
    figures: BTreeMap<String, Vec<String>>,
) -> Result<Members, String> {
    let known = |text: &String| {
        let id = text.parse().ok().filter(|id| view.device(*id).is_some());
        id.ok_or_else(|| format!("'{text:.40}' is not the ID of a device"))
    };
    let each = figures.into_iter().map(|(key, ids)| {
        if !FIGURES.iter().any(|figure| figure.key == key && figure.counts_devices()) {
            return Err(format!("'{key:.40}' is not the key of a figure that counts devices"));
        }
        let ids = ids.iter().map(known).collect::<Result<BTreeSet<DeviceId>, _>>()?;
        if values.get(&key) != Some(&(ids.len() as u64)) {
            return Err(format!(
                "the day's value of '{key}' is not its number of devices, {}",
                ids.len()
            ));
        }
        Ok((key, Vec::from_iter(ids)))
    });
    each.collect()
}

/// Import the figures of earlier days
///
/// Carries a trend over from another installation. The days are marked as imported, and none is overwritten.
#[describe(tag = "risks",
    request_body = FigureImport, responses((status = 204, description = "The days were added.")))]
async fn import_figure_days(api: Api, asked: Asked, Body(new): Body<FigureImport>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let site = new.site.map(|site| api.site_named(&asked, &site)).transpose()?;
    let changes = {
        let (view, mut days) = (api.view(&asked), BTreeMap::new());
        let (today, sites) = (day(view.at()), site.as_ref().map(std::slice::from_ref));
        let first = today.saturating_sub(DAYS_MAX);
        let known = history::read(&view, sites, first)?;
        for FigureDay { date, values, .. } in new.days {
            let number = day_of(&date).filter(|day| (first..today).contains(day));
            let fault = match (
                number,
                values.keys().find(|key| FIGURES.iter().all(|figure| figure.key != *key)),
            ) {
                (None, _) => format!("'{date:.40}' is not a date of the last {DAYS_MAX} days"),
                (_, Some(key)) => format!("'{key:.40}' is not the key of a figure"),
                (Some(number), _)
                    if known.contains_key(&number)
                        || days.insert(number, (true, values.clone())).is_some() =>
                {
                    format!("{date} has figures already")
                }
                _ => continue,
            };
            return Err(Problem::field("/days", fault));
        }
        let mut changes = history::add(&view, site.as_ref(), &days)?;
        for (date, figures) in new.devices {
            let recent = day_of(&date).filter(|day| day + WEEK_DAYS >= today);
            let Some((number, (_, values))) = recent.and_then(|day| days.get_key_value(&day))
            else {
                let fault =
                    format!("'{date:.40}' is not one of the imported days of the last week");
                return Err(Problem::field("/devices", fault));
            };
            let devices = imported_members(&view, values, figures)
                .map_err(|fault| Problem::field("/devices", fault))?;
            changes.push(members::put(site.as_ref(), *number, devices));
        }
        changes
    };
    let about = site.map_or_else(|| "figures".to_owned(), |site| format!("figures at {site}"));
    let entry = Note { what: "import".to_owned(), about, detail: String::new() };
    let index = api.write_access(&asked.principal, changes, Some(entry)).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
