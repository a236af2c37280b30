//! `/devices/{id}/utilisation`: one device's use now, by day and by hour of the week.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_inventory::utilisation::{BEDSIDE, Calendar, DAYS, Load, Signal, current};
use wardmesh_store::rollups::HourOfUse;

use super::{CalendarParameters, calendar};
use crate::query::inventory::utilisation::{NamedUnit, QuietWindow, Unit, windows};
use crate::routes::prelude::*;

const ONLINE: Duration = Duration::from_mins(15);

operations! {
    GET "/api/v1/devices/{id}/utilisation" => one: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// A device's use.
#[derive(Debug, Serialize, ToSchema)]
struct Utilisation {
    /// The device.
    device: NamedUnit,
    /// Whether a sensor saw it in the last 15 minutes.
    online: bool,
    /// Time when a sensor last saw it.
    last_seen: String,
    /// `in-use`, `idle` or `unknown`.
    state: &'static str,
    /// The grounds for `state`.
    reason: String,
    /// What shows its use: `examinations`, `infusions` or `measurements`. Null if its class is not measured.
    signal: Option<&'static str>,
    /// Start of the history.
    since: String,
    /// Time zone of `week`, `days` and `quietest`.
    tz: String,
    #[serde(flatten)]
    totals: UseTotals,
    /// The days from Monday to Sunday.
    week: Vec<WeekdayUse>,
    /// The dates with observed minutes.
    days: Vec<DayOfUse>,
    /// Its quietest spans of two hours.
    quietest: Vec<QuietWindow>,
    /// A warning to show with the answer.
    caution: &'static str,
}

#[derive(Debug, Default, Serialize, ToSchema)]
struct UseTotals {
    /// Minutes for which its use is known.
    observed_minutes: u64,
    /// Minutes in use.
    minutes_in_use: u64,
    /// Examinations, or an analyser's orders.
    examinations: u64,
}

impl UseTotals {
    fn add(&mut self, hour: &HourOfUse) {
        self.observed_minutes += u64::from(hour.observed);
        self.minutes_in_use += u64::from(hour.in_use);
        self.examinations += u64::from(hour.examinations);
    }
}

/// A day of the week.
#[derive(Debug, Serialize, ToSchema)]
struct WeekdayUse {
    /// Such as `Mon`.
    day: &'static str,
    /// The mean minutes in use for each of its 24 hours, rounded up; null if the hour was never observed.
    minutes: Vec<Option<u16>>,
}

/// One date's totals.
#[derive(Debug, Serialize, ToSchema)]
struct DayOfUse {
    /// Local date.
    date: String,
    #[serde(flatten)]
    totals: UseTotals,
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
#[describe(tag = "devices", operation_id = "get_utilisation",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."), CalendarParameters, ReadParameters),
    responses((status = 200, body = Utilisation)))]
async fn one(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let (id, packs) = (api.resolve_device(&asked, &id).await?, api.packs(&asked).await?);
    let (now, applied, device, last_seen, unit) = {
        let view = api.view(&asked);
        let device = view.device(id).ok_or_else(|| Problem::no_such("device", id))?;
        (
            view.at(),
            view.applied(),
            NamedUnit::of(&device),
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
            Some(true) => ("in-use", format!("use was seen since {start}")),
            Some(false) if online => ("idle", format!("it has reported without use since {start}")),
            _ => ("unknown", reason(signal, is_hidden, &recent).to_owned()),
        };
        let (week, mut totals, mut days) =
            (calendar.week(&hours), UseTotals::default(), BTreeMap::<_, UseTotals>::new());
        for (at, hour) in hours.iter().enumerate().filter(|(_, hour)| hour.observed > 0) {
            totals.add(hour);
            days.entry(calendar.date(at)).or_default().add(hour);
        }
        let loads = week.map(|slot| {
            let mut load = Load::default();
            load.add(slot);
            load
        });
        let weekday = |(day, slots): (_, &[_])| WeekdayUse {
            day,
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
            signal: signal.map(Signal::as_str),
            since: time(calendar.start(0)),
            totals,
            week: DAYS.into_iter().zip(week.chunks(24)).map(weekday).collect(),
            days: days.into_iter().map(|(date, totals)| DayOfUse { date, totals }).collect(),
            quietest: windows(&calendar, &loads, 1, 2),
            tz: calendar.zone,
            caution: BEDSIDE,
        })
    });
    Ok(fresh.one(applied, answer.await??))
}
