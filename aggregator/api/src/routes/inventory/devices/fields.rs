//! `/fields`: the definitions of custom fields.

use wardmesh_domain::state::inventory::annotations::CustomField;
use wardmesh_inventory::annotations::{KINDS, field_name, value};
use wardmesh_inventory::cmms::is_built_in;
use wardmesh_model::inventory::devices::fields::FieldView;

use crate::routes::prelude::*;

const CHOICES_MAX: usize = 100;

operations! {
    GET "/api/v1/fields" => list_custom_fields: SEE, Sites, Page, Seconds, List, Bearer;
    PUT "/api/v1/fields/{name}" => define_custom_field: LABEL, Tenant, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/fields/{name}" => remove_custom_field: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// List custom fields
#[describe(tag = "devices",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<FieldView>)))]
async fn list_custom_fields(api: Api, request: ListRequest) -> Reply {
    let view = |field: &CustomField| FieldView {
        name: field.name.clone(),
        r#type: field.kind.clone(),
        choices: field.choices.clone(),
    };
    let state = api.view(&request.asked);
    request.answer(
        &state,
        state.custom_fields().into_iter(),
        |field| field.name.clone().into_bytes(),
        view,
    )
}

/// Add a custom field
///
/// An equipment list's column of the same name is imported into it. An existing field keeps its type and values.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Field name.")),
    request_body = FieldView,
    responses((status = 204, description = "The field exists.")))]
async fn define_custom_field(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(new): Body<FieldView>,
) -> Reply {
    let name = field_name(&name).map_err(|fault| Problem::parameter("name", fault))?;
    let mut field = CustomField {
        tenant: asked.principal.tenant.clone(),
        name: name.clone(),
        kind: "text".to_owned(),
        choices: Vec::new(),
    };
    let choices = new
        .choices
        .iter()
        .filter(|choice| !choice.trim().is_empty())
        .map(|choice| value(&field, choice));
    (field.choices, field.kind) = (
        choices.collect::<Result<_, _>>().map_err(|fault| Problem::field("/choices", fault))?,
        new.r#type,
    );
    if is_built_in(&name) {
        return Err(Problem::parameter(
            "name",
            format!("'{name}' is a built-in label, or a heading that is imported as one"),
        ));
    } else if !KINDS.contains(&field.kind.as_str()) {
        return Err(Problem::field(
            "/type",
            format!("'{:.40}' is not one of {}", field.kind, KINDS.join(", ")),
        ));
    } else if (field.kind == "choice") == field.choices.is_empty()
        || field.choices.len() > CHOICES_MAX
    {
        return Err(Problem::field(
            "/choices",
            format!("the type choice needs 1 to {CHOICES_MAX} choices, and other types take none"),
        ));
    }
    commit(&api, &asked, "", Intent::DefineField(field), ("field", name)).await
}

/// Remove a custom field and all of its values
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Field name.")),
    responses((status = 204, description = "The field is removed.")))]
async fn remove_custom_field(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let name = field_name(&name).map_err(|fault| Problem::parameter("name", fault))?;
    commit(&api, &asked, "", Intent::RemoveField(name.clone()), ("field", name)).await
}
