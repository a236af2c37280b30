//! `GET /faults`: the cluster's times, and the checks that do not pass.

use crate::http::permits::{OVERSEE, Permit, Reach};
use crate::query::system::faults::Fault;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/faults" => show: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// The faults that the node serving the request knows of.
#[derive(Debug, Serialize, ToSchema)]
struct Faults {
    /// The failed checks, and then the warnings.
    faults: Vec<Fault>,
    /// The node's wall clock; null if it cannot be compared with the calendar.
    wall_clock: Option<String>,
    /// The time by which the cluster dates records and expires credentials.
    calendar: String,
    /// The calendar without the steps and outages of the last day of running time.
    steady_time: String,
    /// The time that orders commands. It never goes back.
    log_time: String,
}

/// Get the failed checks and the warnings
#[describe(tag = "cluster", operation_id = "get_faults",
    params(ReadParameters), responses((status = 200, body = Faults)))]
async fn show(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let now = fresh.now(&api.view(&asked));
    let mut faults = api.faults(&asked.principal, now);
    let of_sinks = Permit { need: OVERSEE, reach: Reach::Tenant };
    if of_sinks.check(&asked.principal).is_err() {
        faults.retain(|fault| fault.check != "sinks");
    }
    let wall_clock = api.backend.clock_offset().map(|_| time(wardmesh_common::clock::now()));
    let view = api.view(&asked);
    let times = view.times();
    let body = Faults {
        faults,
        wall_clock,
        calendar: time(times.calendar),
        steady_time: time(times.steady),
        log_time: time(times.log),
    };
    Ok(fresh.one(view.applied(), body))
}
