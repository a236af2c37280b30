//! `/devices/{id}/utilisation`: one device's use now, by day and by hour of the week.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_inventory::utilisation::{BEDSIDE, Calendar, DAYS, Load, Signal, current};
use wardmesh_model::inventory::utilisation::{
    DayOfUse, UseState, UseTotals, Utilisation, WeekdayUse,
};
use wardmesh_query::inventory::utilisation::named_unit;
use wardmesh_store::rollups::HourOfUse;

use super::{CalendarParameters, calendar};
use crate::query::inventory::utilisation::{Unit, windows};
use crate::routes::prelude::*;

const ONLINE: Duration = Duration::from_mins(15);

operations! {
    GET "/api/v1/devices/{id}/utilisation" => get_utilisation: SEE, Sites, Scan, Seconds, Never, Bearer;
}

fn add_use_totals(totals: &mut UseTotals, hour: &HourOfUse) {
    totals.observed_minutes += u64::from(hour.observed);
    totals.minutes_in_use += u64::from(hour.in_use);
    totals.examinations += u64::from(hour.examinations);
}

fn reason(signal: Option<Signal>, is_hidden: bool, hours: &[HourOfUse]) -> &'static str {
    match signal {
        None => "use is measured only for imaging, pumps, monitors, ventilators and analysers",
        Some(_) if is_hidden => {
            "it uses TLS and showed no use in clear, so its use may be encrypted"
        }
        Some(_) if hours.iter().any(|hour| hour.observed > 0) => {
            "it has not reported recently, or no sensor saw its reports"
        }
        Some(Signal::Infusions) => "no sensor saw a readable HL7 report with its pump status",
        Some(_) => "no sensor saw readable DICOM, HL7 or ASTM messages of it",
    }
}

/// Get a device's utilisation
///
/// Whether it is online and in use, and its use by date and by hour of the week. Silence is unknown, never idle.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), CalendarParameters, ReadParameters),
    responses((status = 200, body = Utilisation)))]
async fn get_utilisation(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let (id, packs) = (api.resolve_device(&asked, &id).await?, api.packs(&asked).await?);
    let (now, applied, device, last_seen, unit) = {
        let view = api.view(&asked);
        let device = view.device(id).ok_or_else(|| Problem::no_such("device", id))?;
        (
            view.at(),
            view.applied(),
            named_unit(&device),
            device.last_seen,
            Unit::of(&view, &device, &packs.knowledge),
        )
    };
    let (calendar, signal, principal) =
        (calendar(&parameters, now)?, unit.signal, asked.principal.clone());
    let answer = aside(move || {
        let read = |calendar: &Calendar| {
            let mut found = (Vec::new(), false);
            api.hours_of_use(
                &principal,
                calendar,
                std::slice::from_ref(&unit),
                |_, hours, is_hidden| found = (hours.to_vec(), is_hidden),
            )
            .map(|()| found)
        };
        // The present state does not depend on the chosen span.
        let latest = Calendar::new(now, 28, &calendar.zone)
            .map_err(|cause| Problem::parameter("tz", cause))?;
        let ((hours, _), (recent, is_hidden)) = (read(&calendar)?, read(&latest)?);
        let online = now.since(last_seen) <= ONLINE;
        let (in_use, age) = current(&recent, (now.as_millis() / 60_000 % 60) as u32);
        let start = latest.clock(latest.slot_at(latest.start(recent.len() - age)));
        let (state, reason) = match in_use {
            Some(true) => (UseState::InUse, format!("use was seen since {start}")),
            Some(false) if online => {
                (UseState::Idle, format!("it has reported without use since {start}"))
            }
            _ => (UseState::Unknown, reason(signal, is_hidden, &recent).to_owned()),
        };
        let (week, mut totals, mut days) =
            (calendar.week(&hours), UseTotals::default(), BTreeMap::<_, UseTotals>::new());
        for (at, hour) in hours.iter().enumerate().filter(|(_, hour)| hour.observed > 0) {
            add_use_totals(&mut totals, hour);
            add_use_totals(days.entry(calendar.date(at)).or_default(), hour);
        }
        let loads = week.map(|slot| {
            let mut load = Load::default();
            load.add(slot);
            load
        });
        let weekday = |(day, slots): (&str, &[_])| WeekdayUse {
            day: day.to_owned(),
            minutes: slots
                .iter()
                .map(|slot: &wardmesh_inventory::utilisation::Slot| {
                    (slot.known > 0).then(|| slot.minutes.div_ceil(slot.known))
                })
                .collect(),
        };
        Ok::<_, Problem>(Utilisation {
            device,
            online,
            last_seen: time(last_seen),
            state,
            reason,
            signal,
            since: time(calendar.start(0)),
            totals,
            week: DAYS.into_iter().zip(week.chunks(24)).map(weekday).collect(),
            days: days.into_iter().map(|(date, totals)| DayOfUse { date, totals }).collect(),
            quietest: windows(&calendar, &loads, 1, 2),
            tz: calendar.zone,
            caution: BEDSIDE.to_owned(),
        })
    });
    Ok(fresh.one(applied, answer.await??))
}
