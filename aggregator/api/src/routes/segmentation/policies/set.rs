//! Saves a policy from a MUD file or a policy file.

use serde_json::Value;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{Definition, Draft};
use wardmesh_domain::state::resources::v1::policies::NAME_LENGTH_MAX;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::set::NewPolicy;
use wardmesh_segmentation::{mud, networks};

use super::save;
use crate::http::body::LargeBody;
use crate::query::long_reads::visible_devices;
use crate::routes::prelude::*;

operations! {
    PUT "/api/v1/policies/{name}" => set_policy: ALLOW, Tenant, Page, Seconds, Never, Bearer;
}

fn read_file(text: &str) -> Result<Definition, String> {
    if text.trim().is_empty() {
        return Err("the policy file is empty".to_owned());
    }
    if text.trim_start().starts_with('{') {
        let value: Value =
            wardmesh_files::json(text.as_bytes()).map_err(|cause| cause.to_string())?;
        return Definition::deserialize(value.get("definition").unwrap_or(&value))
            .map_err(|cause| format!("{:.400}", cause.to_string()));
    }
    toml::from_str(text).map_err(|cause: toml::de::Error| {
        let before = text.bytes().take(cause.span().map_or(0, |span| span.start));
        format!(
            "line {}: {:.400}",
            before.filter(|byte| *byte == b'\n').count() + 1,
            cause.message()
        )
    })
}

/// The next revision after `known`.
fn draft_policy(request: &NewPolicy, known: Draft) -> Result<Draft, Problem> {
    let edited = |definition| Draft {
        definition,
        target: known.target.clone(),
        origin: "edited".to_owned(),
        warnings: Vec::new(),
    };
    let mut draft = match (&request.mud, &request.definition, &request.file) {
        (Some(mud), None, None) => {
            let mut draft = mud::import(mud).map_err(|cause| Problem::field("/mud", cause))?;
            draft.definition.bindings.clone_from(&known.definition.bindings);
            draft
        }
        (None, Some(definition), None) => edited(definition.clone()),
        (None, None, Some(text)) => {
            edited(read_file(text).map_err(|cause| Problem::field("/file", cause))?)
        }
        _ => {
            return Err(Problem::field(
                "",
                "exactly one of 'mud', 'definition' and 'file' is required",
            ));
        }
    };
    let Definition { class, vendor, model, .. } = &mut draft.definition;
    for (own, given) in
        [(class, &request.class), (vendor, &request.vendor), (model, &request.model)]
    {
        *own = given.clone().or(own.take());
    }
    draft.definition.check().map_err(|cause| Problem::field("", cause))?;
    Ok(draft)
}

/// Refuses a policy that selects nothing, or a class that neither a pack nor a device has.
pub(super) async fn check_selector(
    api: &Api,
    asked: &Asked,
    definition: &Definition,
) -> Result<(), Problem> {
    if networks::is_network_policy(definition) {
        api.check_version(asked, asked.principal.write_documents(Vec::new()))?;
        return networks::check(definition).map_err(|cause| Problem::field("", cause));
    }
    if definition.selectors().next().is_none() {
        return Err(Problem::field(
            "",
            "at least one of 'class', 'vendor' or 'model' is required, or networks to cover",
        ));
    }
    let Some(class) = definition.class.clone() else {
        return Ok(());
    };
    if api.packs(asked).await?.knowledge.class(&class.to_lowercase()).category.is_some() {
        return Ok(());
    }
    let unknown = Problem::field(
        "/class",
        format!("unknown class '{class:.80}': no pack defines it and no device has it"),
    );
    let (api, principal) = (api.clone(), asked.principal.clone());
    let is_used = aside(move || {
        visible_devices(&api, &principal).any(|device| device.has_value(Field::Class, &class))
    })
    .await?;
    if is_used { Ok(()) } else { Err(unknown) }
}

/// Create a segmentation policy or save its next revision
///
/// Violations raise findings. Wardmesh does not block traffic. Returns 409 at apply version 1.
#[describe(tag = "policies", operation_id = "set",
    request_body = NewPolicy,
    params(("name" = String, Path, description = "Policy name, at most 80 bytes.")),
    responses((status = 200, body = PolicyView)))]
async fn set_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    LargeBody(new, _turn): LargeBody<NewPolicy>,
) -> Reply {
    if !(1..=NAME_LENGTH_MAX).contains(&name.len()) {
        return Err(Problem::parameter(
            "name",
            format!("must be 1 to {NAME_LENGTH_MAX} bytes long"),
        ));
    }
    api.prepare_policies(&asked).await?;
    let known =
        api.policy(&asked, &name, None).map(|known| known.content.clone()).unwrap_or_default();
    let (draft, new) = aside(move || (draft_policy(&new, known), new)).await?;
    let draft = draft?;
    if draft.target.is_policy() {
        check_selector(&api, &asked, &draft.definition).await?;
    } else if draft.definition.selectors().next().is_some() {
        return Err(Problem::field(
            "",
            "a patch or block has fixed devices and takes no class, vendor or model",
        ));
    }
    for site in draft.definition.bindings.keys() {
        api.site_named(&asked, site)?;
    }
    save(&api, &asked, (&name, new.expected_revision), draft, &new.reason).await
}
