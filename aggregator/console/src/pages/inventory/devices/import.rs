//! Uploads a CMMS export: choose a file, map its columns and words, preview, import.
//!
//! The preview carries the file in a hidden field, so any node can take the next step.

use axum::body::Bytes;
use data_encoding::BASE64;

use wardmesh_common::wording::{COLUMN_ADVICE, REMOVALS_ADVICE, SHEET_ADVICE, SKIP_ADVICE};
use wardmesh_model::inventory::equipment_import::ImportView;
use wardmesh_model::tables::TableLayout;

use crate::api::Answer;
use crate::prelude::*;

mod meanings;
mod preview;

/// The fields of an equipment list. The first three identify equipment.
const FIELDS: [&str; 18] = [
    "asset_tag",
    "serial",
    "mac",
    "ip",
    "site",
    "name",
    "nomenclature",
    "class",
    "manufacturer",
    "model",
    "firmware",
    "os",
    "owner",
    "location",
    "care_area",
    "criticality",
    "life_support",
    "lifecycle",
];

/// The choice that leaves a field out.
const SKIP: &str = "(do not import)";
const PREVIEW_ROWS: usize = 100;

fn heading(page: &Page) -> Heading {
    Heading::new("Upload equipment list").parent("Devices", page.link("/devices"))
}

pub(super) const IMPORT_DENIED: &str = "Uploading an equipment list needs the role analyst, clinical-engineer, operator or admin, for all sites.";

pub(super) fn may_import(page: &Page) -> bool {
    page.may("POST", "/devices/import")
}

pub(super) async fn choose(page: Page) -> Reply {
    if !may_import(&page) {
        return page.render(
            heading(&page),
            ui::notice(Tone::Info, "You cannot upload a list", IMPORT_DENIED),
        );
    }
    let form = page.upload_form(page.link("/devices/import"), html! {
        (Field::new("file", "File").hint("CSV or Excel (.xlsx) with a header row, up to 50 MiB.").required().input("file"))
        div.fields { (destination(&page, page.site(), page.query("list"))) }
        button.primary { "Preview" }
    });
    let help = html! {
        p { "Each row needs an asset tag, a serial number or a MAC address. Usual headings are recognised. In the next step you can map the others, and explain statuses and descriptions in any language. The list remembers your choices." }
        p { "The file replaces the list with the same site and name. Nothing changes until you confirm the preview." }
    };
    page.render(heading(&page), html! { div.split { (ui::card("Choose the export", form)) (ui::card("How it works", help)) } })
}

fn destination(page: &Page, site: &str, list: &str) -> Html {
    html! {
        (Field::new("site", "List for").value(site).placeholder("All sites").select(page.site_options()))
        (Field::new("list", "List name").value(list).placeholder("Optional").text())
    }
}

/// The API request that the form's choices describe.
fn request(form: &Form) -> Link {
    let link = Link::api("/devices/import").with("max_rows", PREVIEW_ROWS);
    let link =
        ["site", "list", "sheet"].iter().fold(link, |link, name| link.with(name, form.get(name)));
    let link = meanings::add_to(link, form);
    FIELDS.iter().fold(link, |link, field| match form.get(&format!("column_{field}")) {
        "" => link,
        SKIP => link.and("column", format!("{field}=")),
        heading => link.and("column", format!("{field}={heading}")),
    })
}

pub(super) async fn submit(page: Page, Upload { form, file_name, bytes }: Upload) -> Reply {
    let file: Bytes = match form.optional("content") {
        Some(text) => BASE64
            .decode(text.as_bytes())
            .map_err(|_| Failure::invalid("The file was damaged on its way. Upload it again."))?
            .into(),
        None if bytes.is_empty() => {
            return Err(Failure::invalid("Choose a file that is not empty."));
        }
        None => bytes,
    };
    let (link, name) = (request(&form), form.optional("file_name").unwrap_or(&file_name));
    let wants_import = form.get("step") == "import";
    let is_confirmed = wants_import && form.get("previewed") == link.to_string();
    let attempt = link.clone().with("dry_run", !is_confirmed);
    let attempt =
        attempt.with("allow_removals", if is_confirmed { form.get("allow_removals") } else { "" });
    let outcome = match page
        .send_bytes("POST", attempt, &[("content-type", "text/csv")], file.clone())
        .await
        .and_then(Answer::read::<ImportView>)
    {
        Ok(result) if is_confirmed => {
            return page.done(page.link("/devices/cmms"), &summary(&result));
        }
        Err(failure) if matches!(failure.status.as_u16(), 401 | 403 | 413) => return Err(failure),
        outcome => outcome.map_err(without_flags),
    };
    let result = outcome.as_ref().ok();
    let accepted = result.map_or(0, |result| result.matched + result.unmatched);
    let meanings = meanings::cards(&page, &form, result).await?;
    let body = page.upload_form(page.link("/devices/import"), html! {
        @match &outcome {
            Ok(result) => {
                @if wants_import { (ui::notice(Tone::Medium, "Not imported yet", "Your choices changed. Check this new preview first.")) }
                (ui::hidden("previewed", &link))
                (preview::totals(result))
            }
            Err(failure) => (failure),
        }
        (ui::card("Columns", mapping(&page, &form, &outcome)))
        (meanings)
        (ui::hidden("file_name", name))
        (ui::hidden("content", BASE64.encode(&file)))
        @if result.is_some_and(|result| result.needs_allow_removals) {
            (Field::new("allow_removals", "Remove from the list what this file lacks").required().checkbox(false))
        }
        div.row {
            button formnovalidate { "Update preview" }
            @if accepted > 0 { button.primary name="step" value="import" { "Import " (ui::plural(accepted, "row")) } }
            a href=(page.link("/devices/import")) { "Choose another file" }
        }
        @if let Some(result) = result { (preview::rows(result)) }
    });
    page.render(heading(&page).lead(format!("Preview of {name}")), body)
}

/// Points to this form where the API's message names a flag of the CLI.
fn without_flags(mut failure: Failure) -> Failure {
    failure.detail = failure
        .detail
        .replace(SKIP_ADVICE, &format!("by entering {SKIP}"))
        .replace(COLUMN_ADVICE, "enter its heading below")
        .replace(
            REMOVALS_ADVICE,
            "Update the preview to confirm the removals, or to enter another list name.",
        )
        .replace(SHEET_ADVICE, "under Worksheet");
    failure
}

fn summary(result: &ImportView) -> String {
    let counts = [
        (result.added, "added"),
        (result.updated, "updated"),
        (result.unchanged, "unchanged"),
        (result.removed, "removed"),
        (result.refused, "refused"),
    ]
    .map(|(count, name)| format!("{} {name}", ui::number(count)));
    format!("Imported: {}.", counts.join(", "))
}

/// A control for each field. If the file could not be read, its headings are only suggestions.
fn mapping(page: &Page, form: &Form, outcome: &Result<ImportView, Failure>) -> Html {
    let layout = outcome.as_ref().ok().map(|result| &result.layout);
    let missing = outcome.as_ref().err().and_then(|failure| failure.missing_column.as_deref());
    html! {
        @if outcome.is_err() {
            p { "If no identifying column was recognised, enter the heading of the asset tag, serial number or MAC address." }
            datalist id="headings" { @for heading in missing.iter().flat_map(|missing| &missing.headings) { option value=(heading) {} } option value=(SKIP) {} }
        }
        div.fields {
            @for name in FIELDS {
                @let key = format!("column_{name}");
                @let label = ui::label(match name { "lifecycle" => "status", "nomenclature" => "description", name => name });
                @let field = Field::new(&key, &label).value(form.get(&key));
                @if let Some(layout) = layout { (column_choice(field, name, form.get(&key), layout)) }
                @else if FIELDS[..3].contains(&name) || !form.get(&key).is_empty() || missing.is_some_and(|missing| missing.field.text() == name) { (field.suggesting("headings")) }
            }
            (Field::new("sheet", "Worksheet").value(form.get("sheet")).placeholder("Automatic").text())
            (destination(page, form.get("site"), form.get("list")))
        }
        @if layout.is_some_and(|layout| layout.columns.iter().all(|one| one.field != "lifecycle")) {
            p { "No column gives a status, so every row counts as in service." }
        }
        @if let Some(ignored) = layout.map(|layout| layout.ignored_columns.join(", ")).filter(|names| !names.is_empty()) {
            p { strong { "Columns not imported: " } (ignored) }
        }
    }
}

fn column_choice(field: Field<'_>, name: &str, chosen: &str, layout: &TableLayout) -> Html {
    let used = layout.columns.iter();
    let found: Vec<_> = used
        .clone()
        .filter(|column| column.field == name)
        .map(|column| column.heading.as_str())
        .collect();
    let automatic = match found.as_slice() {
        _ if !chosen.is_empty() => "Automatic".to_owned(),
        [] => "–".to_owned(),
        found => format!("{} (detected)", found.join(", ")),
    };
    let headings = used.map(|column| &column.heading).chain(&layout.ignored_columns);
    let mut options: Vec<_> =
        headings.map(String::as_str).chain([SKIP, chosen]).filter(|one| !one.is_empty()).collect();
    options.sort_unstable();
    options.dedup();
    field.placeholder(&automatic).select(options.iter().map(|heading| (heading, heading)))
}
