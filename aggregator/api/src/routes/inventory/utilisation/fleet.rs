//! `/utilisation`: the size of each fleet against its peak use.

use std::collections::BTreeMap;

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::utilisation::{BEDSIDE, Fleet, OBSERVED_MINUTES_MIN, Signal, Verdict};
use wardmesh_model::envelope::Meta;
use wardmesh_model::inventory::utilisation::FleetUse;
use wardmesh_query::inventory::utilisation::named_unit;

use super::{CalendarParameters, calendar};
use crate::http::choices::FleetAxes;
use crate::http::reuse::reused;
use crate::http::traffic::ranked;
use crate::query::inventory::utilisation::Unit;
use crate::query::long_reads::visible_devices;
use crate::routes::prelude::*;

const NAMED_MAX: usize = 1_000;

operations! {
    GET "/api/v1/utilisation" => list_utilisation: SEE, Sites, Scan, Seconds, List, Bearer;
}

fn site_of(device: &Device) -> Option<&SiteId> {
    Some(&device.sites.iter().max_by_key(|here| here.last_seen)?.site)
}

/// List the utilisation of fleets
///
/// Covers imaging, pumps, monitors, ventilators and analysers. The largest fleet comes first.
#[describe(tag = "devices",
    params(("by" = inline(Option<FleetAxes>), Query, description = "`model` (the default), `class`, or `site` for each class at each site."),
        ("site" = Option<String>, Query, description = "Only units that were last seen at this site."),
        ("class" = Option<String>, Query, description = "Only this class and its subclasses."),
        CalendarParameters, FullPageParameters, ReadParameters),
    responses((status = 200, body = List<FleetUse>)))]
async fn list_utilisation(api: Api, request: ListRequest) -> Reply {
    reused(api, request, answer).await
}

async fn answer(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let by =
        parameters.all_of("by", &FleetAxes::words())?.first().map_or("model", |by| by).to_owned();
    let (site, class) = (parameters.read::<SiteId>("site")?, parameters.read::<String>("class")?);
    let (packs, meta) = (api.packs(&asked).await?, fresh.meta(&api.view(&asked)));
    if let Some(site) =
        site.as_ref().filter(|site| api.view(&asked).sites().all(|known| known.id != **site))
    {
        return Err(Problem::no_such("site", site));
    }
    if let Some(class) =
        class.as_ref().filter(|class| packs.knowledge.class_names().all(|known| known != *class))
    {
        return Err(Problem::no_such("class", format!("{class:.80}")));
    }
    let (calendar, principal) =
        (calendar(&parameters, api.view(&asked).at())?, asked.principal.clone());
    let (since, until) = (calendar.start(0), calendar.start(calendar.hours.len()));
    let fleets = aside(move || {
        let (mut fleets, mut numbers) = (Vec::<(FleetUse, Fleet)>::new(), BTreeMap::new());
        let (mut units, mut members) = (Vec::new(), Vec::new());
        for device in visible_devices(&api, &principal) {
            let own = device.value(Field::Class).unwrap_or_default();
            if Signal::of(&device, &packs.knowledge).is_none()
                || !(since <= device.last_seen && device.first_seen < until)
                || site.as_ref().is_some_and(|site| site_of(&device) != Some(site))
                || class.as_ref().is_some_and(|class| !packs.knowledge.is_a(own, class))
            {
                continue;
            }
            let [vendor, model] = [Field::Vendor, Field::Model]
                .map(|field| device.value(field).filter(|_| by == "model").map(str::to_owned));
            let site = site_of(&device).filter(|_| by == "site").cloned();
            let key = (
                site.clone(),
                own.to_owned(),
                [&vendor, &model].map(|name| name.as_deref().map(str::to_lowercase)),
            );
            let number = *numbers.entry(key).or_insert_with(|| {
                fleets.push((
                    FleetUse {
                        site,
                        class: own.to_owned(),
                        vendor,
                        model,
                        caution: BEDSIDE.to_owned(),
                        ..FleetUse::default()
                    },
                    Fleet::default(),
                ));
                fleets.len() - 1
            });
            units.push(Unit::of(&api.view_of(&principal), &device, &packs.knowledge));
            members.push((number, named_unit(&device)));
        }
        api.hours_of_use(&principal, &calendar, &units, |at, hours, _| {
            let (number, name) = &members[at];
            let (view, fleet) = &mut fleets[*number];
            match fleet.add(hours) {
                Verdict::Used => {}
                Verdict::Unknown => view.unknown += 1,
                Verdict::NeverUsed => {
                    view.never_used += 1;
                    view.never_used_units
                        .extend((view.never_used as usize <= NAMED_MAX).then(|| name.clone()));
                }
            }
        })?;
        let finished = fleets.into_iter().map(|(view, fleet)| FleetUse {
            units: fleet.units,
            used: fleet.used,
            peak: fleet.peak().map(|(_, units)| units),
            peak_at: fleet.peak().map(|(at, _)| time(calendar.start(at))),
            percent_in_use: (fleet.observed_minutes
                >= OBSERVED_MINUTES_MIN * u64::from(fleet.used.max(1)))
            .then(|| (100 * fleet.minutes).div_ceil(fleet.observed_minutes)),
            percent_observed: 100 * fleet.observed_minutes
                / (u64::from(fleet.units) * 60 * calendar.hours.len() as u64),
            examinations: fleet.examinations,
            ..view
        });
        Ok::<Vec<_>, Problem>(finished.collect())
    })
    .await??;
    let ranks = fleets
        .iter()
        .map(|one| (one.units.into(), (&one.site, &one.class, &one.vendor, &one.model), one));
    let taken = ranked(&paging, ranks, |one| (*one).clone())?;
    let meta = Meta { since: Some(time(since)), until: Some(time(until)), ..meta };
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, None, None), meta))
}
