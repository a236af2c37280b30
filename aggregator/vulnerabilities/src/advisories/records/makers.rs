//! Adds a device's firmware under the maker that its description names. A CPE name may have a parent company, or a typo.

use std::collections::BTreeMap;

use wardmesh_domain::state::vulnerabilities::records::{CveRecord, Product};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::texts;

use crate::advisories::company::{Company, catalogued};
use crate::advisories::identifier::split_key;

/// The most words in a maker's name.
const WORDS_MAX: usize = 3;

/// A product's vendor, and the catalogued maker that stands directly before its name, if that is another.
fn described_maker(
    knowledge: &Knowledge,
    product: &Product,
    description: &[String],
) -> Option<(String, String)> {
    let (vendor, name) = split_key(&product.key)?;
    let head = texts(name).into_iter().next()?;
    let before = &description[..description.iter().position(|word| *word == head)?];
    let mut names =
        (1..=before.len().min(WORDS_MAX)).rev().map(|count| &before[before.len() - count..]);
    let maker = names.find(|words| catalogued(knowledge, &words.join(" ")).is_some())?;
    let [listed, described] =
        [vendor.replace('_', " "), maker.join(" ")].map(|name| Company::read(knowledge, &name));
    (!listed.is(&described)).then(|| (vendor.to_owned(), maker.join("_")))
}

pub(super) fn add_described(record: &mut CveRecord) {
    let is_firmware = |one: &&Product| one.key.ends_with("_firmware");
    if !record.products().any(|one| is_firmware(&one)) {
        return;
    }
    let (knowledge, description) = (Knowledge::built_in(), texts(&record.summary));
    // A description names the maker once, before the first of its products.
    let firmware = record.products().filter(is_firmware);
    let makers: BTreeMap<_, _> =
        firmware.filter_map(|one| described_maker(&knowledge, one, &description)).collect();
    let renamed = |product: &Product| {
        let (vendor, name) = split_key(&product.key)?;
        Some(Product {
            key: format!("cpe:{}:{name}", makers.get(vendor)?).into(),
            ..product.clone()
        })
    };
    for configuration in &mut record.configurations {
        let firmware = configuration.products.iter().filter(is_firmware);
        let more: Vec<_> = firmware.filter_map(renamed).collect();
        configuration.products.extend(more);
    }
}
