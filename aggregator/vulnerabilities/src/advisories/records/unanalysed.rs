//! Gives a record without products those appliance systems that its description names.
//!
//! NVD publishes a record weeks or months before it adds CPE names, and firewalls are attacked meanwhile.

use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Product, ProductKind,
};
use wardmesh_inventory::words::{has_digit, is_spelt_in, texts};

use super::span;
use crate::advisories::range::Range;
use crate::exposures::known;

/// The versions after a system's last mention, up to the end of that sentence, if all of them are understood.
fn stated_versions<'a>(description: &'a str, name: &str) -> Option<&'a str> {
    let (before, rest) = description.rsplit_once(name)?;
    let versions = rest.split(". ").next()?.trim().trim_end_matches('.');
    let is_only =
        !before.split(name).skip(1).any(|after| after.trim_start().starts_with(char::is_numeric));
    let is_whole = !description.ends_with('…');
    Some(versions)
        .filter(|text| is_only && is_whole && has_digit(text) && Range::read(text).is_complete)
}

pub(super) fn add_described(record: &mut CveRecord) {
    if record.is_withdrawn || record.products().next().is_some() {
        return;
    }
    let description = &record.summary;
    let products = known::all().filter(|one| one.is_appliance()).filter_map(|system| {
        let name = system.names().find(|name| {
            description.contains(name.as_str()) && is_spelt_in(&texts(name).concat(), description)
        })?;
        let versions = stated_versions(description, name).unwrap_or("not yet analysed");
        Some(Product {
            key: format!("cpe:{}", system.cpe.first()?).into(),
            kind: ProductKind::Unstated,
            scope: "".into(),
            spans: vec![span(Form::Text, versions, "")],
        })
    });
    let products: Vec<_> = products.collect();
    if !products.is_empty() {
        record.configurations.push(Configuration { products, platforms: Vec::new() });
    }
}
