//! When devices are in use, and what an outage would interrupt.

use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use wardmesh_analysis::summary::display_name;
use wardmesh_analysis::utilisation::{Calendar, DAYS, Load, WEEK_HOURS, quietest};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::devices::Device;
use wardmesh_store::rollups::{HOUR, USAGE_AGE_MAX};

use crate::Api;
use crate::http::format::time;
use crate::http::parameters::Parameters;
use crate::http::problem::Problem;

mod device;
mod fleet;
mod impact;

const WINDOWS_MAX: usize = 5;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(device::one))
        .routes(routes!(fleet::list))
        .routes(routes!(impact::impact))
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

/// A device by ID and name.
#[derive(Clone, Debug, Serialize, ToSchema)]
struct NamedUnit {
    /// Device ID.
    id: String,
    /// Its most recognisable name.
    display_name: String,
}

impl NamedUnit {
    fn of(device: &Device) -> Self {
        Self { id: device.id.to_string(), display_name: display_name(device) }
    }
}

/// A recurring span with little use.
#[derive(Debug, Serialize, ToSchema)]
struct QuietWindow {
    /// Day of the week on which it starts.
    day: &'static str,
    /// Local start time.
    from: String,
    /// Local end time.
    to: String,
    /// Devices that are usually in use in its busiest hour.
    usually_in_use: f64,
    /// Devices whose use in that hour is unknown.
    unknown: u32,
}

fn windows(
    calendar: &Calendar,
    loads: &[Load; WEEK_HOURS],
    devices: u32,
    length: usize,
) -> Vec<QuietWindow> {
    let view = |(start, load): (usize, Load)| QuietWindow {
        day: DAYS[start / 24],
        from: calendar.clock(start),
        to: calendar.clock(start + length),
        usually_in_use: rounded(load.in_use),
        unknown: load.unknown,
    };
    quietest(loads, devices, length, WINDOWS_MAX).into_iter().map(view).collect()
}

fn rounded(number: f64) -> f64 {
    (number * 100.0).round() / 100.0
}
