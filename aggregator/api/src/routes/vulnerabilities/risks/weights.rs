//! `/risks/weights`: the tenant's weights of the risk score.

use std::collections::BTreeMap;

use serde_json::{Map, Value};
use wardmesh_domain::state::resources::weights::Factor;

use crate::http::choices::not_among;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/risks/weights" => get_risk_weights: SEE, Sites, Page, Seconds, Never, Bearer;
    PATCH "/api/v1/risks/weights" => update_risk_weights: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// Get the weights of the risk score
#[describe(tag = "risks",
    params(ReadParameters),
    responses((status = 200, body = BTreeMap<String, u8>)))]
async fn get_risk_weights(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let view = api.view(&asked);
    Ok(fresh.one(view.applied(), current(&view)))
}

/// Change weights of the risk score
///
/// Each member sets a weight from 0 to 100, or restores its default if null. Other weights stay.
#[describe(tag = "risks",
    request_body = BTreeMap<String, Option<u8>>,
    responses((status = 200, body = BTreeMap<String, u8>)))]
async fn update_risk_weights(
    api: Api,
    asked: Asked,
    Body(members): Body<BTreeMap<String, Value>>,
) -> Reply {
    let change =
        members.iter().map(|(name, value)| weight(name, value)).collect::<Result<_, _>>()?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::ChangeWeights(change)).await?;
    decided(receipt, "setting", "risk weights")?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(current(&api.view(&asked))).into_response()))
}

fn current(view: &View<'_>) -> Map<String, Value> {
    let weights = view.risk_weights();
    Factor::ALL.iter().map(|factor| (factor.to_string(), weights.get(*factor).into())).collect()
}

fn weight(name: &str, value: &Value) -> Result<(Factor, Option<u8>), Problem> {
    let pointer = format!("/{name:.80}");
    let Some(factor) = Factor::ALL.iter().find(|factor| factor.as_str() == name) else {
        let names: Vec<_> = Factor::ALL.iter().map(|factor| factor.as_str()).collect();
        return Err(Problem::field(&pointer, not_among(name, &names)));
    };
    match value.as_u64() {
        Some(weight @ ..=100) => Ok((*factor, Some(weight as u8))),
        None if value.is_null() => Ok((*factor, None)),
        _ => {
            Err(Problem::field(&pointer, format!("'{name}' must be a whole number from 0 to 100")))
        }
    }
}
