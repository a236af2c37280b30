//! Drafts from observed traffic: learned policies and virtual patches.

use wardmesh_analysis::exposures::{Catalogue, Matcher};
use wardmesh_analysis::segmentation::diff::warn_of_changes;
use wardmesh_analysis::segmentation::learn::keep_bindings;
use wardmesh_analysis::segmentation::level::Level;
use wardmesh_analysis::segmentation::patch::{self, Restriction};
use wardmesh_analysis::segmentation::ruleset::Ruleset;
use wardmesh_analysis::segmentation::site::Site;
use wardmesh_analysis::segmentation::traffic::History;
use wardmesh_domain::state::segmentation::{Definition, Ports, Resolution};

use super::rollout::flaws_of;
use super::save;
use super::set::check_selector;
use super::view::PolicyView;
use crate::http::choices::PolicyLevels;
use crate::query::segmentation::refusal;
use crate::routes::prelude::*;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(learn)).routes(routes!(create_patch))
}

/// The devices and the traffic to learn from. At least one of `class`, `vendor` or `model` is required.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct LearnPolicy {
    /// Device class.
    class: Option<String>,
    /// Vendor.
    vendor: Option<String>,
    /// Model.
    model: Option<String>,
    /// What to allow beside the learned services. Start with `boundary`.
    #[schema(value_type = Option<PolicyLevels>, inline)]
    level: Option<String>,
    /// Site ID; by default all sites.
    site: Option<String>,
    /// Start of the traffic, in RFC 3339 or as `-14d`; by default all history.
    since: Option<String>,
    /// End of the traffic.
    until: Option<String>,
    /// Reason for the audit log.
    reason: String,
}

/// Learn a least-privilege draft from recorded traffic
#[utoipa::path(post, path = "/policies/{name}/learn", tag = "policies",
    operation_id = "learn_policy",
    request_body = LearnPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn learn(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(new): Body<LearnPolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let extent =
        api.extent(&asked, new.site.as_deref(), [new.since.as_deref(), new.until.as_deref()])?;
    let level = new
        .level
        .as_deref()
        .map_or(Ok(Level::Services), str::parse)
        .map_err(|cause| Problem::field("/level", cause))?;
    let selector = Definition {
        class: new.class,
        vendor: new.vendor,
        model: new.model,
        ..Definition::default()
    };
    check_selector(&api, &asked, &selector).await?;
    let wanted = selector.clone();
    let select = move |site: &Site| site.selected_by(&wanted);
    let work = move |histories: &[History<'_>]| match histories
        .iter()
        .all(|one| one.subjects.is_empty())
    {
        true => {
            Err("no device matches this class, vendor, model and site: see 'wardmesh devices list'"
                .to_owned())
        }
        false => wardmesh_analysis::segmentation::learn::learn(selector, histories),
    };
    let mut draft = api.study(&asked, extent, select, work).await?;
    level.apply(&mut draft.definition);
    draft.definition.check().map_err(refusal)?;
    if let Ok(old) = api.policy(&asked, &name, None) {
        keep_bindings(&old.content.definition, &mut draft.definition);
        warn_of_changes(&old.content, &mut draft);
    }
    save(&api, &asked, (&name, None), draft, &new.reason).await
}

/// A virtual patch to propose.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPatch {
    /// Advisory ID, or a CVE that only one advisory names.
    advisory: String,
    /// Site ID; by default all sites.
    site: Option<String>,
    /// Start of the traffic, in RFC 3339 or as `-14d`; by default all history.
    since: Option<String>,
    /// End of the traffic.
    until: Option<String>,
    /// Restrict only these TCP and UDP ports or ranges.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    ports: Vec<Ports>,
    /// Restrict every port, even if the advisory names a service.
    #[serde(default)]
    all_ports: bool,
    /// Reason for the audit log.
    #[serde(default)]
    reason: String,
}

/// The ID of an advisory, and the attacks that a patch for it would not stop.
fn assess(catalogue: &Catalogue, wanted: &str) -> Result<(String, Vec<String>), Problem> {
    let found: Vec<_> = catalogue
        .select(wanted)
        .into_iter()
        .filter_map(|index| catalogue.advisory(index as usize))
        .collect();
    match found.as_slice() {
        [] => Err(Problem::no_such("advisory", wanted)),
        [one] => Ok((
            one.notice.id.clone(),
            patch::assess(&one.notice.id, &one.vectors().collect::<Vec<_>>()).map_err(refusal)?,
        )),
        several => {
            let ids: Vec<_> = several.iter().map(|one| one.notice.id.as_str()).collect();
            Err(refusal(format!(
                "several advisories name {wanted}; choose one of {}",
                ids.join(", ")
            ))
            .into())
        }
    }
}

/// Propose a virtual patch for an advisory
///
/// The patch is a policy with the advisory's ID as its name. The answer is 409 if no network rule can help.
#[utoipa::path(post, path = "/patches", tag = "policies",
    operation_id = "create_patch",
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
    let catalogue = api.catalogue(&asked).await?;
    let (name, not_covered) = assess(&catalogue, &new.advisory)?;
    let (revision, mut known) = api
        .policy(&asked, &name, None)
        .map(|one| (one.number, one.content.clone()))
        .unwrap_or_default();
    known.target.not_covered = not_covered;
    if new.site.is_none() {
        known.target.devices.clear();
    }
    let flaws = flaws_of(&catalogue, &name).unwrap_or_default();
    let (treatments, advisory) = (api.view(&asked).treatments(), name.clone());
    let select = move |site: &Site| {
        let matcher = Matcher::new(&catalogue, &treatments);
        site.select(|device| patch::is_affected(&matcher, device, &advisory))
    };
    let (advisory, place) = (name.clone(), new.site.unwrap_or_else(|| "any site".to_owned()));
    let work = move |histories: &[History<'_>]| {
        if histories.iter().all(|one| one.subjects.is_empty()) {
            return Err(format!("no device on the network at {place} is exposed to {advisory}"));
        }
        Ok(patch::propose(known, &advisory, &restriction, histories))
    };
    let mut draft = api.study(&asked, extent, select, work).await?;
    let rules = Ruleset::new(&draft.definition, &Resolution::default());
    draft.warnings.extend(
        flaws
            .iter()
            .filter_map(|flaw| flaw.gap(&rules, true))
            .map(|gap| format!("The exposures will stay open for {gap}.")),
    );
    if let Ok(old) = api.policy(&asked, &name, None) {
        warn_of_changes(&old.content, &mut draft);
    }
    save(&api, &asked, (&name, Some(revision)), draft, &new.reason).await
}
