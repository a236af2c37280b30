//! Stands in for a record that cannot be read or stored, so that the products it names are not cleared.

use std::collections::BTreeSet;

use serde_json::Value;
use wardmesh_domain::advisory;
use wardmesh_domain::state::vulnerabilities::advisories::ID_BYTES_MAX;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Origin, Product, ProductKind,
};

use super::{span, time};
use crate::advisories::identifier::{Cpe, Identifier, named_key};
use crate::recalls::abridged;

/// Begins a stand-in's ID, so that it replaces no readable revision.
const PREFIX: &str = "UNREAD-";

/// With these, a stand-in is within the size limit of a record.
const PRODUCTS_MAX: usize = 4_096;
const KEY_BYTES_MAX: usize = 256;

/// The ID of the record that one stands in for.
pub(crate) fn original(record: &CveRecord) -> Option<&str> {
    record.id.strip_prefix(PREFIX)
}

/// Adds the products in any part of a record, whatever its structure.
fn collect(value: &Value, keys: &mut BTreeSet<String>) {
    match value {
        Value::String(text) if text.starts_with("cpe:") => {
            keys.extend(Cpe::read(text).map(|cpe| cpe.key()))
        }
        Value::String(text) if text.starts_with("pkg:") => {
            keys.extend(Identifier::read(text).map(|one| one.package))
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, keys)),
        Value::Object(members) => {
            let named = value["vendor"].as_str().zip(value["product"].as_str());
            keys.extend(
                named
                    .filter(|(_, name)| *name != "n/a")
                    .map(|(vendor, name)| named_key(vendor, name)),
            );
            members.values().for_each(|member| collect(member, keys));
        }
        _ => {}
    }
}

/// `None` if the record's ID or products cannot be found either.
pub(super) fn stand_in(json: &str, cause: &str) -> Option<CveRecord> {
    let value: Value = wardmesh_files::json(json.as_bytes()).ok()?;
    let first = |paths: &[&str]| paths.iter().find_map(|path| value.pointer(path)?.as_str());
    let id = first(&["/cve/id", "/cveMetadata/cveId", "/id"])?.trim();
    let mut keys = BTreeSet::new();
    collect(&value, &mut keys);
    let product = |key: String| Product {
        key: key.into(),
        kind: ProductKind::Unstated,
        scope: "".into(),
        spans: vec![span(Form::Text, "an unreadable record", "")],
    };
    let keys = keys.into_iter().filter(|key| key.len() <= KEY_BYTES_MAX);
    let products: Vec<_> = keys.take(PRODUCTS_MAX).map(product).collect();
    (!products.is_empty() && PREFIX.len() + id.len() <= ID_BYTES_MAX).then(|| CveRecord {
        id: format!("{PREFIX}{id}"),
        origin: if value["modified"].is_null() { Origin::Nvd } else { Origin::Osv },
        published: None,
        modified: first(&[
            "/cve/lastModified",
            "/lastModified",
            "/cveMetadata/dateUpdated",
            "/modified",
        ])
        .and_then(time),
        is_withdrawn: false,
        cves: Vec::from_iter(advisory::cve(id).map(|_| id.to_owned())),
        summary: abridged(&format!("The record of {id} could not be read: {cause}"), 300),
        cvss: None,
        configurations: vec![Configuration { products, platforms: Vec::new() }],
    })
}
