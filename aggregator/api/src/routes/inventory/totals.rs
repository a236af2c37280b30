//! `/totals`: counts of devices and open findings, without paging through their lists.

use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_model::inventory::totals::Totals;

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/totals" => get_totals: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// Count devices and open findings
#[describe(tag = "devices",
    params(ReadParameters),
    responses((status = 200, body = Totals)))]
async fn get_totals(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    api.read_pinned(asked, move |state, _| {
        let mut totals = Totals::default();
        for device in
            state.devices(None).filter_map(|row| row.device).filter(|one| one.is_counted())
        {
            totals.devices += 1;
            let class = device.value(Field::Class).unwrap_or("unknown");
            *totals.by_class.entry(class.to_owned()).or_default() += 1;
        }
        for finding in state.findings().filter(|finding| state.status_of(finding) == Status::Open) {
            totals.findings_open += 1;
            *totals.by_severity.entry(finding.severity.as_str().to_owned()).or_default() += 1;
        }
        Ok(fresh.one(state.applied(), totals))
    })
    .await
}
