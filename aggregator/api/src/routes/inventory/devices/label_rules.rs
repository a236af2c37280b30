//! `/label-rules`: labels, tags and fields for every device of a site, subnet, VLAN or class.

use ipnet::IpNet;
use wardmesh_domain::state::inventory::annotations::{LabelRule, Values};
use wardmesh_inventory::annotations::tag;
use wardmesh_model::inventory::devices::label_rules::RuleView;

use super::annotations::values;
use crate::query::propose::label;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/label-rules" => list_label_rules: SEE, Tenant, Page, Seconds, List, Bearer;
    PUT "/api/v1/label-rules/{name}" => set_label_rule: LABEL, Tenant, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/label-rules/{name}" => remove_label_rule: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

fn rule_view(rule: &&LabelRule) -> RuleView {
    let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    RuleView {
        name: rule.name.clone(),
        site: rule.site.as_ref().map(ToString::to_string),
        subnet: rule.subnet.map(|subnet| subnet.to_string()),
        vlan: rule.vlan,
        class: given(&rule.class),
        owner: given(&rule.owner),
        location: given(&rule.location),
        care_area: given(&rule.care_area),
        tags: rule.values.tags.clone(),
        fields: rule
            .values
            .fields
            .iter()
            .map(|(name, value)| (name.clone(), value.as_str().into()))
            .collect(),
    }
}

fn read_label_rule(
    view: &RuleView,
    state: &View<'_>,
    asked: &Asked,
    name: String,
) -> Result<LabelRule, Problem> {
    let site = |id: &str| {
        state
            .sites()
            .find(|site| site.id.as_str() == id)
            .map(|site| site.id.clone())
            .ok_or_else(|| Problem::no_such("site", format!("{id:.80}")))
    };
    let subnet = |text: &str| {
        text.parse().ok().filter(|subnet: &IpNet| *subnet == subnet.trunc()).ok_or_else(|| {
            Problem::field("/subnet", format!("'{text:.80}' is not a subnet such as 10.20.2.0/24"))
        })
    };
    let mut rule = LabelRule {
        tenant: asked.principal.tenant.clone(),
        name,
        site: view.site.as_deref().map(site).transpose()?,
        subnet: view.subnet.as_deref().map(subnet).transpose()?,
        vlan: view.vlan,
        class: label("/class", view.class.as_deref())?.to_lowercase(),
        owner: label("/owner", view.owner.as_deref())?,
        location: label("/location", view.location.as_deref())?,
        care_area: label("/care_area", view.care_area.as_deref())?,
        values: values(state, ("/tags", &view.tags), &view.fields)?,
    };
    rule.values.fields.retain(|_, value| !value.is_empty());
    if rule.site.is_none() && rule.subnet.is_none() && rule.vlan.is_none() && rule.class.is_empty()
    {
        return Err(Problem::field("", "give a condition: a site, subnet, VLAN or class"));
    } else if rule.values == Values::default()
        && [&rule.owner, &rule.location, &rule.care_area].iter().all(|text| text.is_empty())
    {
        return Err(Problem::field("", "give an owner, location, care area, tag or field"));
    }
    Ok(rule)
}

/// List label rules
#[describe(tag = "devices",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<RuleView>)))]
async fn list_label_rules(api: Api, request: ListRequest) -> Reply {
    let state = api.view(&request.asked);
    request.answer(
        &state,
        state.label_rules().into_iter(),
        |rule| rule.name.clone().into_bytes(),
        rule_view,
    )
}

/// Add or replace a label rule
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Rule name.")),
    request_body = RuleView,
    responses((status = 204, description = "The rule applies.")))]
async fn set_label_rule(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(new): Body<RuleView>,
) -> Reply {
    let name = tag(&name).map_err(|fault| Problem::parameter("name", fault))?;
    let rule = read_label_rule(&new, &api.view(&asked), &asked, name.clone())?;
    commit(&api, &asked, "", Intent::SetLabelRule(rule), ("label rule", name)).await
}

/// Remove a label rule
///
/// Its devices lose what it gave them.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Rule name.")),
    responses((status = 204, description = "The rule is removed.")))]
async fn remove_label_rule(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let name = tag(&name).map_err(|fault| Problem::parameter("name", fault))?;
    commit(&api, &asked, "", Intent::RemoveLabelRule(name.clone()), ("label rule", name)).await
}
