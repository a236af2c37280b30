//! Downloads every page of an API list as CSV or NDJSON.

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::stream::BoxStream;
use futures::{StreamExt, stream};
use serde::de::DeserializeOwned;
use wardmesh_common::text::no_formula;

use crate::api::Visitor;
use crate::prelude::*;
use crate::text::plain;

pub(crate) const BATCH_ROWS: usize = 1000;

/// A response that the browser saves as a file.
pub(crate) fn attachment(name: &str, media_type: &str, body: impl Into<Body>) -> Response {
    let name = name.replace(|c: char| !c.is_ascii_alphanumeric() && !"._".contains(c), "-");
    let disposition = format!("attachment; filename=\"{name}\"");
    let headers = [(header::CONTENT_TYPE, media_type), (header::CONTENT_DISPOSITION, &disposition)];
    (headers, body.into()).into_response()
}

/// Streams the list at the API URL `list`. An error on a later page aborts the download.
pub(crate) async fn download(page: Page) -> Reply {
    let source = Link::parse_under(page.query("list"), &Link::api(""));
    let source = source.ok_or_else(|| Failure::invalid("The link names no list to export."))?;
    let first: List<Value> = page.take(source.clone(), BATCH_ROWS).await?;
    let (format, media_type) = match page.query("format") {
        "csv" => (Format::Csv(columns(&first.data)), "text/csv; charset=utf-8"),
        "ndjson" => (Format::Ndjson, "application/x-ndjson"),
        _ => return Err(Failure::invalid("The export format must be csv or ndjson.")),
    };
    let name = format!("{}.{}", source.path().trim_start_matches("/api/v1/"), page.query("format"));
    let head = stream::iter([format.header()]);
    let rows = batches(Visitor::clone(&page), source, first.data, first.page.next)
        .map(move |items| format.rows(&items?));
    Ok(attachment(&name, media_type, Body::from_stream(head.chain(rows))))
}

/// The first batch of a list, and then the others from the cursor `next`.
pub(crate) fn batches<T: DeserializeOwned + Send + 'static>(
    visitor: Visitor,
    source: Link,
    first: Vec<T>,
    next: Option<String>,
) -> BoxStream<'static, Result<Vec<T>, Failure>> {
    let rest = stream::try_unfold(next, move |cursor| {
        let visitor = visitor.clone();
        let source = source.clone();
        async move {
            let Some(cursor) = cursor else { return Ok(None) };
            let list = visitor.take(source.with("cursor", cursor), BATCH_ROWS).await?;
            Ok(Some((list.data, list.page.next)))
        }
    });
    stream::iter([Ok(first)]).chain(rest).boxed()
}

enum Format {
    /// With the columns of the first batch. Members that appear later go into a last column, `other`.
    Csv(Vec<String>),
    Ndjson,
}

impl Format {
    fn header(&self) -> Result<Vec<u8>, Failure> {
        let Self::Csv(columns) = self else { return Ok(Vec::new()) };
        let names = columns.iter().cloned().chain(["other".to_owned()]).collect();
        // Excel needs the byte order mark to read UTF-8.
        Ok(["\u{feff}".into(), csv_lines([names])?].concat())
    }

    fn rows(&self, items: &[Value]) -> Result<Vec<u8>, Failure> {
        let Self::Csv(columns) = self else {
            return Ok(items.iter().flat_map(|item| format!("{item}\n").into_bytes()).collect());
        };
        csv_lines(items.iter().map(|item| {
            let mut cells = flattened(item);
            let known = columns.iter().map(|name| plain(&cells.remove(name).unwrap_or_default()));
            let mut row: Vec<_> = known.collect();
            row.push(plain(&Value::Object(cells)));
            row
        }))
    }
}

fn columns(items: &[Value]) -> Vec<String> {
    let all: serde_json::Map<_, _> = items.iter().flat_map(flattened).collect();
    all.into_iter().map(|(name, _)| name).collect()
}

/// Gives each member of a nested object its own column, such as `risk.score`.
fn flattened(item: &Value) -> serde_json::Map<String, Value> {
    let mut cells = serde_json::Map::new();
    for (name, value) in item.as_object().into_iter().flatten() {
        if let Some(members) = value.as_object() {
            cells.extend(
                members.iter().map(|(inner, value)| (format!("{name}.{inner}"), value.clone())),
            );
        } else {
            cells.insert(name.clone(), value.clone());
        }
    }
    cells
}

pub(crate) fn csv_lines(rows: impl IntoIterator<Item = Vec<String>>) -> Result<Vec<u8>, Failure> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for row in rows {
        writer.write_record(row.iter().map(|cell| no_formula(cell))).map_err(Failure::internal)?;
    }
    writer.into_inner().map_err(Failure::internal)
}
