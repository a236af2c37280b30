//! Drafts from observed traffic: learned policies and virtual patches.

use std::collections::BTreeSet;

use wardmesh_domain::state::resources::segmentation::Definition;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::propose::{LearnPolicy, NewPatch};
use wardmesh_segmentation::diff::warn_of_changes;
use wardmesh_segmentation::learn::keep_decisions;
use wardmesh_segmentation::level::Level;
use wardmesh_segmentation::networks;
use wardmesh_segmentation::patch::Restriction;
use wardmesh_segmentation::selection::Selection;
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::History;

use super::save;
use super::set::check_selector;
use crate::query::segmentation::patches::{PatchDraft, PatchRequest};
use crate::query::segmentation::policies::refusal;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/policies/{name}/learn" => learn_policy: ALLOW, Tenant, Scan, Seconds, Never, Bearer;
    POST "/api/v1/patches" => create_patch: JUDGE, Tenant, Scan, Seconds, Never, Bearer;
}

fn learned_level(policy: &LearnPolicy) -> Result<Level, Problem> {
    let is_by_network = !policy.networks.is_empty();
    let level = match &policy.level {
        Some(name) => name.parse().map_err(|cause: String| Problem::field("/level", cause))?,
        None => Level::Contain,
    };
    if is_by_network && !level.suits_networks() {
        return Err(Problem::field("/level", "networks take the level contain or boundary"));
    }
    Ok(level)
}

/// A definition that only selects hosts. The networks that an `earlier` revision covers at other sites stay.
fn learned_selector(
    policy: &LearnPolicy,
    earlier: Option<&Definition>,
    knowledge: &Knowledge,
) -> Result<Definition, Problem> {
    let mut selector = Definition {
        class: policy.class.clone(),
        vendor: policy.vendor.clone(),
        model: policy.model.clone(),
        ..Definition::default()
    };
    if policy.networks.is_empty() {
        if !policy.except.is_empty() {
            return Err(Problem::field("/except", "exceptions need networks"));
        }
        let class = policy.class.as_deref().unwrap_or_default().to_lowercase();
        let below =
            knowledge.class_names().filter(|name| *name != class && knowledge.is_a(name, &class));
        selector.select_subclasses(Vec::from_iter(BTreeSet::from_iter(below.map(str::to_owned))));
        return Ok(selector);
    }
    if selector.selectors().next().is_some() {
        return Err(Problem::field("/networks", "networks exclude a class, vendor and model"));
    }
    let site =
        policy.site.as_deref().ok_or_else(|| Problem::field("/site", "networks need a site"))?;
    Ok(networks::selector(site, policy.networks.clone(), policy.except.clone(), earlier))
}

/// Learn a draft from recorded traffic
///
/// Learning a policy again keeps the entries that people wrote.
#[describe(tag = "policies",
    request_body = LearnPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn learn_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(new): Body<LearnPolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    new.site.iter().try_for_each(|site| api.site_named(&asked, site).map(drop))?;
    let level = learned_level(&new)?;
    let old = api.policy(&asked, &name, None).ok();
    let earlier = old.as_ref().map(|one| &one.content.definition);
    let selector = learned_selector(&new, earlier, &api.packs(&asked).await?.knowledge)?;
    check_selector(&api, &asked, &selector).await?;
    // The sites of a network policy share its entries, so it learns from all of them.
    let site = new.site.as_deref().filter(|_| selector.bindings.len() <= 1);
    let extent = api.extent(&asked, site, [new.since.as_deref(), new.until.as_deref()])?;
    let extent = if new.networks.is_empty() { extent } else { extent.surveyed() };
    let none = match new.networks.is_empty() {
        true => "no device matches this class, vendor, model and site: see 'wardmesh list devices'",
        false => {
            "no medical or unidentified host is in these networks: see 'wardmesh networks list'"
        }
    };
    let wanted = selector.clone();
    let select = move |site: &Site| Selection::by(site, &wanted);
    let work = move |histories: &[History<'_>]| {
        if histories.iter().all(|one| one.subjects.is_empty()) {
            return Err(none.to_owned());
        }
        wardmesh_segmentation::learn::learn(selector, histories)
    };
    let mut draft = api.study(&asked, extent, select, work).await?;
    level.apply(&mut draft.definition);
    if let Some(old) = old {
        keep_decisions(&old.content.definition, &mut draft.definition);
        warn_of_changes(&old.content, &mut draft);
    }
    draft.definition.check().map_err(refusal)?;
    save(&api, &asked, (&name, None), draft, &new.reason).await
}

/// Propose a virtual patch for an advisory
///
/// The patch is a policy with the advisory's ID as its name. The answer is 409 if no network rule can help.
#[describe(tag = "policies",
    request_body = NewPatch,
    responses((status = 200, body = PolicyView)))]
async fn create_patch(api: Api, asked: Asked, Body(new): Body<NewPatch>) -> Reply {
    api.prepare_policies(&asked).await?;
    let extent =
        api.extent(&asked, new.site.as_deref(), [new.since.as_deref(), new.until.as_deref()])?;
    let restriction = match (new.all_ports, new.ports.is_empty()) {
        (false, true) => Restriction::Reviewed,
        (true, true) => Restriction::All,
        (false, false) => Restriction::Given(new.ports),
        (true, false) => {
            return Err(Problem::field("/ports", "'ports' and 'all_ports' exclude each other"));
        }
    };
    let request = PatchRequest { advisory: &new.advisory, site: new.site, extent, restriction };
    let PatchDraft { name, revision, draft } = api.draft_patch(&asked, request).await?;
    save(&api, &asked, (&name, Some(revision)), draft, &new.reason).await
}
