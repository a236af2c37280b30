//! `GET /faults`: the cluster's times, and the checks that do not pass.

use wardmesh_model::system::faults::Faults;

use crate::http::permits::{OVERSEE, Permit, Reach};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/faults" => get_faults: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// Get the failed checks and the warnings
#[describe(tag = "cluster",
    params(ReadParameters), responses((status = 200, body = Faults)))]
async fn get_faults(api: Api, asked: Asked) -> Reply {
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
