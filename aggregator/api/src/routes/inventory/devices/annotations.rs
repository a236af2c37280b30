//! A device's notes, tags and custom fields.

use std::collections::BTreeMap;

use serde_json::Value;
use wardmesh_domain::state::inventory::annotations::{AnnotationChange, Values};
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::annotations;
use wardmesh_model::inventory::devices::annotations::{
    DeviceNote, NewAnnotations, SurroundingsView,
};
use wardmesh_query::inventory::device_row::attachment::attachment_view;

use super::find;
use super::writable::Writable;
use crate::routes::prelude::*;

const NOTE_LENGTH_MAX: usize = 2_000;

operations! {
    POST "/api/v1/devices/{id}/annotations" => annotate_device: LABEL, Sites, Page, Seconds, Never, Bearer;
}

pub(super) fn surroundings_view(around: &Surroundings<'_>) -> SurroundingsView {
    let notes = around.notes.iter().map(|note| DeviceNote {
        id: note.id,
        at: time(note.at),
        by: note.by.clone(),
        text: note.text.clone(),
    });
    SurroundingsView {
        attachment: around.attachment.map(attachment_view),
        tags: around.tags.iter().map(ToString::to_string).collect(),
        fields: around
            .fields
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect(),
        notes: notes.collect(),
        inherited: around
            .inherited
            .iter()
            .map(|(field, (_, from))| (field.to_string().replace('-', "_"), from.clone()))
            .collect(),
    }
}

/// Checks tags, and values against their fields' types.
pub(super) fn values(
    state: &View<'_>,
    (member, tags): (&str, &[String]),
    fields: &BTreeMap<String, Value>,
) -> Result<Values, Problem> {
    let known = state.custom_fields();
    let read = |(name, value): (&String, &Value)| {
        let name = annotations::field_name(name)?;
        let field = known.iter().find(|field| field.name == name).ok_or_else(|| {
            format!("there is no custom field '{name}': add it with 'wardmesh fields add'")
        })?;
        let text = if value.is_null() {
            String::new()
        } else {
            value.as_str().map_or_else(|| value.to_string(), str::to_owned)
        };
        Ok((name, annotations::value(field, &text)?))
    };
    Ok(Values {
        tags: annotations::tags(tags.iter().map(String::as_str))
            .map_err(|fault| Problem::field(member, fault))?,
        fields: fields
            .iter()
            .map(read)
            .collect::<Result<_, String>>()
            .map_err(|fault| Problem::field("/fields", fault))?,
    })
}

/// Change a device's notes, tags and custom fields
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number.")),
    request_body = NewAnnotations,
    responses((status = 200, body = SurroundingsView)))]
async fn annotate_device(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<NewAnnotations>,
) -> Reply {
    let subject = Writable::named(&api, &asked, &id).await?;
    let device = subject.id();
    let change = {
        let state = api.view(&asked);
        if let Writable::Seen(id) = subject {
            find(&state, id)?;
        }
        AnnotationChange {
            device,
            set: values(&state, ("/add_tags", &new.add_tags), &new.fields)?,
            remove_tags: values(&state, ("/remove_tags", &new.remove_tags), &BTreeMap::new())?.tags,
            note: new.note.trim().to_owned(),
            remove_note: new.remove_note,
        }
    };
    if change.note.len() > NOTE_LENGTH_MAX {
        return Err(Problem::field("/note", format!("must have at most {NOTE_LENGTH_MAX} bytes")));
    } else if change == (AnnotationChange { device, ..AnnotationChange::default() }) {
        return Err(Problem::field("", "give a tag, a field or a note"));
    }
    let index = if let Writable::Listed { unit, .. } = &subject {
        api.annotate_unit(&asked, unit, &change).await?
    } else {
        let (receipt, index) = api.decide(&asked, String::new(), Intent::Annotate(change)).await?;
        decided(receipt, "device", device)?;
        api.applied_here(index, WAIT_DEFAULT).await?;
        index
    };
    let changed = subject.read(&api, &asked).await?;
    let state = api.view(&asked);
    let around = state.surroundings_of(&changed.device, changed.unseen.as_ref());
    Ok(applied_at(index, Json(surroundings_view(&around)).into_response()))
}
