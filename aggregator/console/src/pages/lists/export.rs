//! A list as a CSV file with the columns of its screen.

use axum::body::Body;
use futures::StreamExt;
use futures::stream::{self, BoxStream};

use super::{DEVICES, Kind, List, Part};
use crate::api::Visitor;
use crate::export::{BATCH_ROWS, attachment, csv_lines};
use crate::prelude::*;

pub(crate) struct Csv {
    pub(crate) total: u64,
    pub(crate) batches: BoxStream<'static, Result<Vec<u8>, Failure>>,
}

impl List<'_> {
    pub(in crate::pages) fn export_menu(&self) -> Html {
        let address = self.part.query(&self.here().with("tz", self.summary()["tz"].text()));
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
fn columns(summary: &Value) -> Vec<Value> {
    let mut all = Vec::<Value>::new();
    for field in summary["columns"].items().iter().chain(summary["group"].items()) {
        // The screen marks a score that rests on an incomplete check, so the file does too.
        let check = (field["name"] == "risk").then(
            || json!({ "name": "assessment", "label": "Vulnerability check", "type": "raw" }),
        );
        for one in [field.clone()].into_iter().chain(check) {
            all.extend(all.iter().all(|known| known["name"] != one["name"]).then_some(one));
        }
    }
    all
}

fn cell(row: &Value, column: &Value) -> String {
    let name = column["name"].text();
    match (column["type"].text(), row["cells"][name].plain()) {
        ("number" | "bytes" | "score" | "raw", _) => row["values"][name].plain(),
        (_, words) if words.is_empty() && column["label"] == "Class" => "Unidentified".to_owned(),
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
    let first = visitor.take(source.clone(), BATCH_ROWS).await?;
    let summary = &first["summary"];
    let total = summary["total"].number();
    let columns = columns(summary);
    let headings = columns.iter().map(|one| match one["type"].text() {
        "time" => format!("{} ({})", one["label"].text(), summary["tz"].text()),
        "bytes" => format!("{} (bytes)", one["label"].text()),
        _ => one["label"].plain(),
    });
    // Excel needs the byte order mark to read UTF-8.
    let head = ["\u{feff}".into(), csv_lines([headings.collect()])?].concat();
    let rows = crate::export::batches(visitor, source, first).map(move |list| {
        csv_lines(
            list?
                .items()
                .iter()
                .map(|row| columns.iter().map(|column| cell(row, column)).collect()),
        )
    });
    Ok(Csv { total, batches: stream::iter([Ok(head)]).chain(rows).boxed() })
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
