//! The flags that change a device's notes, tags and custom fields.

use clap::{ArgGroup, Args};

use crate::commands::inventory::fields::assignment;
use crate::commands::prelude::*;
use crate::resolve;

#[derive(Args, Debug)]
#[command(group(ArgGroup::new("change").required(true).multiple(true).args(["tag", "remove_tag", "field", "note", "remove_note"])))]
pub(super) struct Annotate {
    /// Select devices by ID, name, address or serial number
    #[arg(value_name = "DEVICE", required = true)]
    devices: Vec<String>,
    /// Add this tag (repeatable)
    #[arg(long)]
    tag: Vec<String>,
    /// Remove this tag (repeatable)
    #[arg(long, value_name = "TAG")]
    remove_tag: Vec<String>,
    /// Set a custom field; an empty value clears it (repeatable)
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    field: Vec<(String, String)>,
    /// Add this note; do not include patient names
    #[arg(long, value_name = "TEXT")]
    note: Option<String>,
    /// Remove the note with this ID
    #[arg(long, value_name = "ID")]
    remove_note: Option<u64>,
}

impl Annotate {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let (client, fields) = (access.client(), self.field.iter().cloned().collect::<Value>());
        let body = json!({"add_tags": self.tag, "remove_tags": self.remove_tag, "fields": fields,
            "note": self.note.as_deref().unwrap_or_default(), "remove_note": self.remove_note});
        let ids = self
            .devices
            .iter()
            .map(|name| resolve::any_device(&client, name))
            .collect::<Result<Vec<_>, _>>()?;
        for (id, name) in ids.iter().zip(&self.devices) {
            let answer = client.post(&format!("/api/v1/devices/{id}/annotations"), &body)?;
            for tag in self.remove_tag.iter().filter(|tag| {
                answer["tags"]
                    .as_array()
                    .is_some_and(|tags| tags.contains(&json!(tag.to_lowercase())))
            }) {
                note(&format!(
                    "note: {name} keeps the tag '{tag}', which a label rule or an equipment list gives it"
                ));
            }
            output::changed(&answer, &format!("Updated {name}."), access.output, out)?;
        }
        Ok(())
    }
}
