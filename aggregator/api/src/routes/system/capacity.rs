//! `GET /capacity`: the fill of the cluster's bounded tables.

use wardmesh_domain::state::detection::usage::Usage;
use wardmesh_model::system::capacity::{Capacity, TableUsage};

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/capacity" => get_capacity: SEE, Cluster, Page, Seconds, Never, Bearer;
}

/// Get the fill of each bounded table
#[describe(tag = "cluster",
    params(ReadParameters),
    responses((status = 200, body = Capacity)))]
async fn get_capacity(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    api.read_pinned(asked, move |state, _| {
        let view = |one: Usage| TableUsage {
            name: one.name.to_owned(),
            used: one.used,
            limit: one.limit,
            low: one.is_low(),
        };
        Ok(fresh.one(
            state.applied(),
            Capacity { tables: state.usage().into_iter().map(view).collect() },
        ))
    })
    .await
}
