//! Manual labels, for one device or a selection.

use wardmesh_model::envelope;
use wardmesh_model::inventory::devices::list::DeviceCount;
use wardmesh_model::inventory::devices::lookup::DeviceClasses;
use wardmesh_model::inventory::devices::{DeviceDetail, DeviceView};
use wardmesh_model::sets::Category;

use super::yes_or_no;
use crate::pages::lists::List;
use crate::pages::parts;
use crate::prelude::*;

/// A label's member in the API, its keywords and its present value. Without keywords it is free text.
type Label = (&'static str, &'static [&'static str], fn(&DeviceView) -> &str);

const LABELS: [Label; 14] = [
    ("owner", &[], |device| device.owner.text()),
    ("location", &[], |device| device.location.text()),
    ("care_area", &[], |device| device.care_area.text()),
    ("criticality", &["low", "medium", "high", "critical"], |device| device.criticality.text()),
    ("life_support", &["yes", "no"], |device| yes_or_no(device.life_support)),
    ("name", &[], |device| device.name.text()),
    ("asset_tag", &[], |device| device.asset_tag.text()),
    ("class", &[], |device| device.class.text()),
    ("category", &["medical", "it", "network", "building", "personal"], |device| {
        device.category.map_or("", Category::as_str)
    }),
    ("vendor", &[], |device| device.vendor.text()),
    ("model", &[], |device| device.model.text()),
    ("serial", &[], |device| device.serial.text()),
    ("firmware", &[], |device| device.firmware.text()),
    ("os", &[], |device| device.os.text()),
];

/// The first labels describe a device's use, which many devices share.
const SHARED: usize = 5;

/// The labels that a listed device takes only once a sensor has seen it.
const FROM_LIST: [&str; 3] = ["asset_tag", "serial", "category"];

fn control(name: &str, keywords: &[&str], value: &str, placeholder: &str) -> Html {
    let label = ui::label(name);
    let field = Field::new(name, &label).value(value).placeholder(placeholder);
    if keywords.is_empty() { field.text() } else { field.keywords(keywords) }
}

pub(super) async fn bulk_bar(page: &Page, list: &List<'_>) -> Result<Html, Failure> {
    let classes = parts::classes(page).await?;
    let total = list.total();
    let shown = list.answer.as_ref().map_or(0, |answer| answer.data.len());
    let select_all = html! {
        @if total > shown && list.typed.is_none() { (Field::new("all", &format!("Select all {}", ui::number(total))).value(&total.to_string()).checkbox(false)) }
    };
    let labels = html! {
        div.fields {
            @for (name, keywords, _) in &LABELS[..SHARED] { (control(name, keywords, "", "Keep")) }
            (Field::new("lifecycle", "Approve or retire").placeholder("Keep").keywords(&["approved", "retired"]))
            (Field::new("class", "Class").placeholder("Keep").select(classes))
            @for name in ["vendor", "model", "firmware"] { (control(name, &[], "", "Keep")) }
        }
        small { (ONLY_SEEN) }
        button.primary { "Set labels" }
    };
    let work = html! {
        (Field::new("title", "Work to do").placeholder("Such as: change the Wi-Fi key").text())
        button.primary name="work" value="true" { "Create work item" }
    };
    let actions = html! {
        (ui::selection_menu("Label", &labels))
        (ui::selection_menu("Create work", &work))
        @if list.asks_for("approved", "no") || list.asks_for("lifecycle", "discovered") { button.primary name="approve" value="true" { "Approve" } }
    };
    Ok(html! {
        (ui::hidden("selection", list.selection(Link::api("/devices"))))
        (ui::selection_bar(&select_all, &actions))
    })
}

pub(super) async fn editor(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let device = &detail.device;
    let DeviceClasses { mut classes } = page.get(Link::api("/devices/classes")).await?;
    classes.extend(device.class.clone());
    let classes: Vec<_> = classes.iter().map(String::as_str).collect();
    let fields = |labels: &[Label]| {
        html! {
            div.fields {
                @for &(name, keywords, value_of) in labels.iter().filter(|(name, ..)| device.seen || !FROM_LIST.contains(name)) {
                    @let keywords = if name == "class" { &classes } else { keywords };
                    @let value = if detail.surroundings.inherited.contains_key(name) { "" } else { value_of(device) };
                    @let value = if keywords.is_empty() || keywords.contains(&value) { value } else { "" };
                    (control(name, keywords, value, "Not set"))
                    (ui::hidden(&format!("was_{name}"), value))
                }
            }
        }
    };
    let body = html! {
        p.muted { "A label overrides what sensors observe. Clear a field to remove its label." }
        (ui::hidden("revision", device.revision))
        fieldset { legend { "Identity" } (fields(&LABELS[SHARED..])) }
        fieldset { legend { "Clinical use" } (fields(&LABELS[..SHARED])) }
        (Field::new("reason", "Reason").hint("Kept in the audit log. Do not name patients.").text())
        button.primary { "Save labels" }
    };
    Ok(ui::card("Labels", page.form(page.link("/devices").join(&device.id), body)))
}

/// A merge patch of the fields that the visitor edited. Sending the others would pin observed values as labels.
fn changes(form: &Form) -> Result<Value, Failure> {
    let edited = LABELS
        .iter()
        .map(|(name, ..)| *name)
        .chain(["lifecycle"])
        .filter(|name| form.get(name) != form.get(&format!("was_{name}")));
    let value = |name| match name {
        "life_support" => json!(form.optional(name).map(|answer| answer == "yes")),
        _ => json!(form.optional(name)),
    };
    let mut patch: Vec<_> = edited.map(|name| (name, value(name))).collect();
    if patch.is_empty() {
        return Err(Failure::invalid("Change at least one label."));
    }
    patch.push(("reason", form.get("reason").into()));
    Ok(patch.into_iter().collect())
}

pub(super) async fn save(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let version = format!("\"{}\"", form.get("revision"));
    let headers = [("content-type", "application/json"), ("if-match", &version)];
    let patch = changes(&form)?.to_string();
    page.send_bytes("PATCH", Link::api("/devices").join(&id), &headers, patch.into()).await?;
    page.changed(page.link("/devices").join(id), "Labels saved.").await
}

const ONLY_SEEN: &str = "Equipment that no sensor has seen is left out: label it on its own page.";

/// The API's list of all devices that the form's page selected.
fn selection(form: &Form) -> Result<Link, Failure> {
    Link::parse_under(form.get("selection"), &Link::api("/devices"))
        .ok_or_else(|| Failure::invalid("The form names no list. Reload the page."))
}

/// The number of listed units among them.
async fn listed(page: &Page, form: &Form) -> Result<u64, Failure> {
    let counts: envelope::List<DeviceCount> =
        page.get(selection(form)?.join("counts").with("seen", false)).await?;
    Ok(counts.data.iter().map(|row| row.count).sum())
}

async fn create_work(page: Page, form: Form) -> Reply {
    let mut work = parts::filled(&form, &["title"]);
    match (form.optional("all"), form.all("device")) {
        (Some(_), _) => work["filter"] = selection(&form)?.query().into(),
        (None, ids) if ids.is_empty() => {
            return Err(Failure::invalid("Select at least one device."));
        }
        (None, ids) => work["devices"] = json!(ids),
    }
    crate::pages::work::open(&page, &work).await
}

pub(super) async fn save_many(page: Page, form: Form) -> Reply {
    let approves = form.optional("approve").is_some();
    // The Enter key sends the form as its first button would.
    let has_only_title = form.optional("title").is_some() && changes(&form).is_err();
    if form.optional("work").is_some() || has_only_title && !approves {
        return create_work(page, form).await;
    }
    let labels = if approves { json!({ "lifecycle": "approved" }) } else { changes(&form)? };
    let mut target = Link::api("/devices/labels");
    let mut ids = form.all("device");
    let all = parts::integer(&form, "all")?;
    let listed = match all {
        Some(_) => listed(&page, &form).await?,
        None => ids.iter().filter(|id| id.starts_with("asset_")).count() as u64,
    };
    let seen = all.unwrap_or(ids.len() as u64).saturating_sub(listed);
    ids.retain(|id| !id.starts_with("asset_"));
    let body = match all {
        _ if listed > 0 && seen == 0 => return Err(Failure::invalid(ONLY_SEEN)),
        Some(_) => {
            target = selection(&form)?.at(target);
            json!({ "expected": seen, "labels": labels })
        }
        None if ids.is_empty() => return Err(Failure::invalid("Select at least one device.")),
        None => json!({ "ids": ids, "labels": labels }),
    };
    page.send("POST", target, &body).await?;
    page.changed(page.back(), "The devices already had these labels.").await
}
