//! When devices are in use, and what an outage would interrupt.

use wardmesh_inventory::utilisation::Calendar;
use wardmesh_store::rollups::{HOUR, USAGE_AGE_MAX};

use crate::http::openapi::IntoParams;
use crate::routes::prelude::*;

mod device;
mod fleet;
mod impact;

operations! {
    + device, fleet, impact
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `calendar` takes")]
struct CalendarParameters {
    /// Days of history, from 1 to 397. Defaults to 28.
    days: Option<u32>,
    /// End of the history. Defaults to now.
    until: Option<String>,
    /// IANA time zone of dates and hours, such as `Europe/Berlin`. Defaults to `UTC`.
    tz: Option<String>,
}

fn calendar(parameters: &Parameters<'_>, now: Timestamp) -> Result<Calendar, Problem> {
    let (days, most) =
        (parameters.read("days")?.unwrap_or(28), (USAGE_AGE_MAX.as_secs() / 86_400) as u32);
    if !(1..=most).contains(&days) {
        return Err(Problem::parameter("days", format!("must be from 1 to {most}")));
    }
    let until = parameters.time("until", now)?.unwrap_or(now);
    if until > now.plus(HOUR) {
        return Err(Problem::parameter(
            "until",
            format!("must not be after the cluster's time, {}", time(now)),
        ));
    }
    Calendar::new(until.min(now), days, parameters.one("tz")?.unwrap_or("UTC"))
        .map_err(|cause| Problem::parameter("tz", cause))
}
