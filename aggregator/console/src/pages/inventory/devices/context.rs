//! A device's attachment, notes, tags and custom fields.

use wardmesh_model::inventory::device_row::AttachmentView;
use wardmesh_model::inventory::devices::DeviceDetail;
use wardmesh_model::inventory::devices::annotations::SurroundingsView;
use wardmesh_model::inventory::devices::fields::FieldView;
use wardmesh_model::members::Named;

use crate::pages::parts;
use crate::prelude::*;

const MOVES_SHOWN: usize = 6;

pub(super) async fn attachment(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let Some(place) = &detail.surroundings.attachment else {
        return Ok(ui::card(
            "Switch port",
            html! {
                p.muted { "No source has reported its switch port or access point. " a href=(page.link("/devices/switches")) { "Add a source" } }
            },
        ));
    };
    let all: List<AttachmentView> = page
        .take(Link::api("/devices").join(&detail.device.id).join("attachments"), MOVES_SHOWN)
        .await?;
    let filtered = |name: &str, value: Option<&str>| html! { @if let Some(value) = value { a href=(page.link("/devices").with(name, value)) { (value) } } };
    Ok(ui::card(
        "Switch port",
        html! {
            dl.facts {
                (ui::fact(if place.port.is_some() { "Switch" } else { "Controller" }, filtered("switch", Some(&place.switch))))
                (ui::fact("Port", place.port.text()))
                (ui::fact("Access point", filtered("access_point", place.access_point.as_deref())))
                (ui::fact("SSID", place.ssid.text()))
                (ui::fact("VLAN", place.vlan.map_or_default(|vlan| vlan.to_string())))
                (ui::fact("Reported", html! { (ui::ago(page, place.last_seen)) " by " (source(place)) }))
            }
            @if place.ended { p { "It has been disconnected or idle since. Another device may use this port now." } }
            @if let Some(count @ 2..) = place.addresses_on_port { p { "The port has " (count) " MAC addresses. Disabling it cuts off all of them." } }
            @if place.port.is_some() && place.addresses_on_port.is_none() {
            p { "This source does not show what else uses the port. " a href=(page.link("/devices").with("switch", &place.switch).with("port", place.port.text())) { "Devices reported there" } }
        }
        @if place.source == "dhcp" { p { "A relay may name its own interface instead of the access port." } }
            @if all.data.len() > 1 {
                ol.timeline {
                    @for earlier in all.data.iter().filter(|one| *one != place) {
                        li { p { (earlier.summary) } small { (ui::time(earlier.first_seen)) " to " (ui::time(earlier.last_seen)) } }
                    }
                }
            }
        },
    ))
}

fn source(place: &AttachmentView) -> String {
    if place.source == "import" {
        "an imported table".to_owned()
    } else {
        place.source.to_uppercase()
    }
}

/// The input for a value of a custom field.
fn input(field: &Named<FieldView>, value: &str) -> Html {
    let (name, label) = (format!("field_{}", field.name), ui::label(&field.name));
    let input = Field::new(&name, &label).value(value).placeholder("Not set");
    let mut choices: Vec<_> =
        field.setting.choices.iter().map(|choice| (choice.as_str(), choice.as_str())).collect();
    // A value that is no longer a choice stays until it is changed.
    if !value.is_empty() && !choices.contains(&(value, value)) {
        choices.push((value, value));
    }
    html! {
        @match field.setting.r#type.as_str() {
            "date" => (input.input("date")),
            "boolean" => (input.keywords(&["yes", "no"])),
            "choice" => (input.select(choices)),
            _ => (input.text()),
        }
        (ui::hidden(&format!("was_{name}"), value))
    }
}

pub(super) async fn records(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let (here, may_change) = (
        Link::console("/devices").join(&detail.device.id).join("annotations"),
        page.may("POST", "/devices/{id}/annotations"),
    );
    let fields: Vec<Named<FieldView>> = page.items(Link::api("/fields")).await?;
    let own = &detail.surroundings;
    let tags = own.tags.join(", ");
    Ok(ui::card(
        "Notes and tags",
        html! {
            dl.facts {
                (ui::fact("Tags", html! { @for tag in &own.tags { a href=(page.link("/devices").with("tag", tag)) { (tag) } " " } }))
                @for (name, value) in &own.fields { (ui::fact(&ui::label(name), value)) }
                @for (name, from) in &own.inherited { (ui::fact(&format!("{} from", ui::label(name)), from)) }
            }
            @if own.notes.is_empty() { p.muted { "No notes." } } @else {
                ol.timeline {
                    @for note in own.notes.iter().rev() {
                        li {
                            p.lines { (note.text) } small { (note.by) " · " (ui::ago(page, note.at)) }
                            @if may_change { (parts::action(page, here.clone().with("remove_note", note.id), "Remove note", "Remove this note?")) }
                        }
                    }
                }
            }
            @if may_change {
                (ui::disclosure("Add a note, tag or field", page.form(here.clone(), html! {
                    (Field::new("note", "Note").placeholder("No patient names").textarea(2))
                    (Field::new("tags", "Tags").value(&tags).hint("Separated by commas").text())
                    (ui::hidden("was_tags", &tags))
                    @for field in &fields { (input(field, own.fields.get(&field.name).map_or("", String::as_str))) }
                    div.row { button.primary { "Save" } a href=(page.link("/devices/fields")) { "Custom fields" } }
                })))
            }
        },
    ))
}

pub(super) async fn annotate(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let [tags, before] = ["tags", "was_tags"].map(|name| {
        form.get(name).split(',').map(str::trim).filter(|tag| !tag.is_empty()).collect::<Vec<_>>()
    });
    let edited = form.pairs().filter(|(name, value)| form.get(&format!("was_{name}")) != *value);
    let removed: Vec<_> = before.iter().filter(|tag| !tags.contains(tag)).collect();
    let change = json!({
        "add_tags": tags.iter().filter(|tag| !before.contains(tag)).collect::<Vec<_>>(),
        "remove_tags": removed,
        "fields": edited.filter_map(|(name, value)| Some((name.strip_prefix("field_")?, value))).collect::<Value>(),
        "note": form.get("note"),
        "remove_note": page.query("remove_note").parse::<u64>().ok(),
    });
    let now: SurroundingsView = page
        .send("POST", Link::api("/devices").join(id).join("annotations"), &change)
        .await?
        .read()?;
    let is_kept = now.tags.iter().any(|tag| removed.contains(&&tag.as_str()));
    page.done(
        page.back(),
        if is_kept {
            "Saved. A tag that a rule or an equipment list gives stays."
        } else {
            "Saved."
        },
    )
}
