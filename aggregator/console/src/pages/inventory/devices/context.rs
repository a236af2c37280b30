//! A device's attachment, notes, tags and custom fields.

use crate::pages::parts;
use crate::prelude::*;

const MOVES_SHOWN: usize = 6;

pub(super) async fn attachment(page: &Page, device: &Value) -> Result<Html, Failure> {
    let place = &device["attachment"];
    if !place.is_object() {
        return Ok(ui::card(
            "Switch port",
            html! {
                p.muted { "No source has reported its switch port or access point. " a href=(page.link("/devices/switches")) { "Add a source" } }
            },
        ));
    }
    let all = page
        .take(Link::api("/devices").join(device["id"].text()).join("attachments"), MOVES_SHOWN)
        .await?;
    let filtered = |name: &str| html! { @if let Some(value) = place[name].as_str() { a href=(page.link("/devices").with(name, value)) { (value) } } };
    Ok(ui::card(
        "Switch port",
        html! {
            dl.facts {
                (ui::fact(if place["port"].is_string() { "Switch" } else { "Controller" }, filtered("switch")))
                (ui::fact("Port", place["port"].text()))
                (ui::fact("Access point", filtered("access_point")))
                (ui::fact("SSID", place["ssid"].text()))
                (ui::fact("VLAN", place["vlan"].plain()))
                (ui::fact("Reported", html! { (ui::ago(page, &place["last_seen"])) " by " (source(place)) }))
            }
            @if place["ended"].flag() { p { "It has been disconnected or idle since. Another device may use this port now." } }
            @if place["addresses_on_port"].number() > 1 { p { "The port has " (place["addresses_on_port"].number()) " MAC addresses. Disabling it cuts off all of them." } }
            @if place["port"].is_string() && place["addresses_on_port"].is_null() {
            p { "This source does not show what else uses the port. " a href=(page.link("/devices").with("switch", place["switch"].text()).with("port", place["port"].text())) { "Devices reported there" } }
        }
        @if place["source"] == "dhcp" { p { "A relay may name its own interface instead of the access port." } }
            @if all.items().len() > 1 {
                ol.timeline {
                    @for earlier in all.items().iter().filter(|one| *one != place) {
                        li { p { (earlier["summary"].text()) } small { (ui::time(&earlier["first_seen"])) " to " (ui::time(&earlier["last_seen"])) } }
                    }
                }
            }
        },
    ))
}

fn source(place: &Value) -> String {
    if place["source"] == "import" {
        "an imported table".to_owned()
    } else {
        place["source"].text().to_uppercase()
    }
}

/// The input for a value of a custom field.
fn input(field: &Value, value: &str) -> Html {
    let (name, label) =
        (format!("field_{}", field["name"].text()), ui::label(field["name"].text()));
    let input = Field::new(&name, &label).value(value).placeholder("Not set");
    let mut choices: Vec<_> =
        field["choices"].items().iter().map(|choice| (choice.text(), choice.text())).collect();
    // A value that is no longer a choice stays until it is changed.
    if !value.is_empty() && !choices.contains(&(value, value)) {
        choices.push((value, value));
    }
    html! {
        @match field["type"].text() {
            "date" => (input.input("date")),
            "boolean" => (input.keywords(&["yes", "no"])),
            "choice" => (input.select(choices)),
            _ => (input.text()),
        }
        (ui::hidden(&format!("was_{name}"), value))
    }
}

pub(super) async fn records(page: &Page, device: &Value) -> Result<Html, Failure> {
    let (here, may_change) = (
        Link::console("/devices").join(device["id"].text()).join("annotations"),
        page.may("POST", "/devices/{id}/annotations"),
    );
    let fields = page.optional(Link::api("/fields")).await?;
    let tags = device["tags"].items().iter().map(Json::text).collect::<Vec<_>>().join(", ");
    Ok(ui::card(
        "Notes and tags",
        html! {
            dl.facts {
                (ui::fact("Tags", html! { @for tag in device["tags"].items() { a href=(page.link("/devices").with("tag", tag.text())) { (tag.text()) } " " } }))
                @for (name, value) in device["fields"].members() { (ui::fact(&ui::label(name), value.text())) }
                @for (name, from) in device["inherited"].members() { (ui::fact(&format!("{} from", ui::label(name)), from.text())) }
            }
            @if device["notes"].items().is_empty() { p.muted { "No notes." } } @else {
                ol.timeline {
                    @for note in device["notes"].items().iter().rev() {
                        li {
                            p.lines { (note["text"].text()) } small { (note["by"].text()) " · " (ui::ago(page, &note["at"])) }
                            @if may_change { (parts::action(page, here.clone().with("remove_note", note["id"].number()), "Remove note", "Remove this note?")) }
                        }
                    }
                }
            }
            @if may_change {
                (ui::disclosure("Add a note, tag or field", page.form(here.clone(), html! {
                    (Field::new("note", "Note").placeholder("No patient names").textarea(2))
                    (Field::new("tags", "Tags").value(&tags).hint("Separated by commas").text())
                    (ui::hidden("was_tags", &tags))
                    @for field in fields.items() { (input(field, device["fields"][field["name"].text()].text())) }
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
    let change = json!({
        "add_tags": tags.iter().filter(|tag| !before.contains(tag)).collect::<Vec<_>>(),
        "remove_tags": before.iter().filter(|tag| !tags.contains(tag)).collect::<Vec<_>>(),
        "fields": edited.filter_map(|(name, value)| Some((name.strip_prefix("field_")?, value))).collect::<Value>(),
        "note": form.get("note"),
        "remove_note": page.query("remove_note").parse::<u64>().ok(),
    });
    let now =
        page.send("POST", Link::api("/devices").join(id).join("annotations"), &change).await?;
    let is_kept = change["remove_tags"].items().iter().any(|tag| now["tags"].items().contains(tag));
    page.done(
        page.back(),
        if is_kept {
            "Saved. A tag that a rule or an equipment list gives stays."
        } else {
            "Saved."
        },
    )
}
