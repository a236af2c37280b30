//! A list as a CSV file with the columns of its screen.

use axum::body::Body;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use wardmesh_model::lists::{ListField, ListPage, ListRow};

use super::{DEVICES, Kind, List, Part, values, words};
use crate::api::{Answer, Visitor};
use crate::export::{BATCH_ROWS, attachment, batches, csv_lines};
use crate::prelude::*;
use crate::text::plain;

pub(crate) struct Csv {
    pub(crate) total: u64,
    pub(crate) batches: BoxStream<'static, Result<Vec<u8>, Failure>>,
}

impl List<'_> {
    pub(in crate::pages) fn export_menu(&self) -> Html {
        let address = self.part.query(&self.here().with("tz", &self.summary().tz));
        let (file, records) = match self.kind.name {
            "devices" => (
                Link::console("/devices/export"),
                self.selection(Link::api("/devices")).with("expand", "detail"),
            ),
            "findings" => {
                (Link::console("/lists/findings/export"), self.selection(Link::api("/findings")))
            }
            name => (
                Link::console("/lists").join(name).join("export"),
                address.at(Link::api("/lists").join(name)),
            ),
        };
        html! { details.menu.right {
            summary.button.compact { (ui::icon("M12 4v11M7 11l5 5 5-5M5 20h14")) span { "Export" } }
            div {
                a href=(address.at(file)) { "CSV" }
                a href=(Link::console("/export").with("list", &records).with("format", "ndjson")) { "NDJSON" }
                a href=(records) { "API" }
            }
        } }
    }
}

/// Puts an apostrophe before an identifier that a spreadsheet would change by reading it as a number, such as 2.10 or 0042.
fn as_text(cell: String) -> String {
    let is_number = cell.starts_with(|c: char| c.is_ascii_digit());
    match cell.parse::<f64>() {
        Ok(number) if is_number && (number.to_string() != cell || cell.len() > 11) => {
            format!("'{cell}")
        }
        _ => cell,
    }
}

/// The screen's columns, and the fields of its groups.
fn columns(shown: Vec<ListField>, group: Vec<ListField>) -> Vec<ListField> {
    let mut all = Vec::<ListField>::new();
    for field in shown.into_iter().chain(group) {
        // The screen marks a score that rests on an incomplete check, so the file does too.
        let check = (field.name == "risk").then(|| ListField {
            name: "assessment".to_owned(),
            label: "Vulnerability check".to_owned(),
            kind: "raw".to_owned(),
            choices: Vec::new(),
            superseded: None,
        });
        for one in [field].into_iter().chain(check) {
            if all.iter().all(|known| known.name != one.name) {
                all.push(one);
            }
        }
    }
    all
}

fn cell(row: &ListRow, column: &ListField) -> String {
    match (column.kind.as_str(), words(row, &column.name)) {
        ("number" | "bytes" | "score" | "raw", _) => {
            Vec::from_iter(values(row, &column.name).iter().map(plain)).join(", ")
        }
        (_, words) if words.is_empty() && column.label == "Class" => "Unidentified".to_owned(),
        (_, words) => as_text(words),
    }
}

/// All rows at an address, in batches.
pub(crate) async fn csv(page: &Page, kind: &Kind, address: &Link) -> Result<Csv, Failure> {
    let visitor = Visitor::clone(page);
    let source = kind
        .source(address)
        .without("nested")
        .with("with", kind.further_fields)
        .with("max_age", kind.max_age);
    let first = Answer(visitor.take_json(source.clone(), BATCH_ROWS).await?);
    let ListPage { data, summary, page, .. } = first.read()?;
    let columns = columns(summary.columns, summary.group);
    let headings = columns.iter().map(|one| match one.kind.as_str() {
        "time" => format!("{} ({})", one.label, summary.tz),
        "bytes" => format!("{} (bytes)", one.label),
        _ => one.label.clone(),
    });
    // Excel needs the byte order mark to read UTF-8.
    let head = ["\u{feff}".into(), csv_lines([headings.collect()])?].concat();
    let rows = batches(visitor, source, data, page.next).map(move |rows| {
        csv_lines(rows?.iter().map(|row| columns.iter().map(|column| cell(row, column)).collect()))
    });
    Ok(Csv { total: summary.total as u64, batches: stream::iter([Ok(head)]).chain(rows).boxed() })
}

async fn file(page: &Page, kind: &Kind, address: &Link) -> Reply {
    let body = Body::from_stream(csv(page, kind, address).await?.batches);
    Ok(attachment(&format!("{}.csv", kind.name), "text/csv; charset=utf-8", body))
}

pub(super) async fn download(page: Page, Path(name): Path<String>) -> Reply {
    let kind = Kind::named(&name)?;
    file(&page, kind, &Part::whole(kind).address(&page)).await
}

pub(in crate::pages) async fn devices(page: Page) -> Reply {
    let address = Part::whole(&DEVICES).address(&page);
    file(&page, &DEVICES, &crate::pages::inventory::devices::only_seen_by_default(address)).await
}

#[cfg(test)]
mod tests {
    #[test]
    fn identifiers_that_a_spreadsheet_would_change_stay_text() {
        let cells = ["2.10", "3.0", "0042", "12E4", "123456789012", "2.1", "2.4.1", "57", "SN01"];
        assert_eq!(
            cells.map(|cell| super::as_text(cell.to_owned())),
            ["'2.10", "'3.0", "'0042", "'12E4", "'123456789012", "2.1", "2.4.1", "57", "SN01"]
        );
    }
}
