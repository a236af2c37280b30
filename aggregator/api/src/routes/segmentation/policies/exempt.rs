//! `/sites/{id}/do-not-block`: hosts that every policy allows.

use wardmesh_domain::state::resources::segmentation::Exemption;
use wardmesh_model::segmentation::policies::exempt::{ChangeDoNotBlock, DoNotBlock};

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/sites/{id}/do-not-block" => get_do_not_block: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/sites/{id}/do-not-block" => change_do_not_block: APPROVE, Sites, Page, Seconds, Never, Bearer;
}

fn do_not_block(state: &View<'_>, site: &SiteId) -> DoNotBlock {
    DoNotBlock {
        site: site.clone(),
        addresses: state.do_not_block(site).iter().map(ToString::to_string).collect(),
    }
}

/// Get a site's do-not-block list
#[describe(tag = "policies",
    params(("id" = String, Path, description = "Site ID."), ReadParameters),
    responses((status = 200, body = DoNotBlock)))]
async fn get_do_not_block(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let site = api.site_named(&asked, &id)?;
    let state = api.view(&asked);
    Ok(fresh.one(state.applied(), do_not_block(&state, &site)))
}

/// Change a site's do-not-block list
#[describe(tag = "policies",
    request_body = ChangeDoNotBlock,
    params(("id" = String, Path, description = "Site ID.")),
    responses((status = 200, body = DoNotBlock)))]
async fn change_do_not_block(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<ChangeDoNotBlock>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let site = api.site_named(&asked, &id)?;
    if let Some(all) = new.add.iter().find(|prefix| prefix.0.prefix_len() == 0) {
        return Err(Problem::field(
            "/add",
            format!("{all} would turn off every policy: withdraw the policies instead"),
        ));
    }
    let intent = Intent::Exempt(Exemption { site: site.clone(), add: new.add, remove: new.remove });
    let (receipt, index) = api.decide(&asked, reason(&new.reason, false)?, intent).await?;
    decided(receipt, "site", &site)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(do_not_block(&api.view(&asked), &site)).into_response()))
}
