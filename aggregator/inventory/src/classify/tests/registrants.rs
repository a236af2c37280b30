//! The IEEE's registrants give the catalogue's vendors, and a category if they make only one kind of equipment.

use std::collections::BTreeSet;

use super::*;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    vendor: String,
    category: String,
    registrant: String,
}

/// A name on one line. Some registered names have line breaks.
fn spaced(name: &str) -> String {
    name.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn expected() -> BTreeSet<Row> {
    let lines = include_str!("registrants.tsv").lines().filter(|line| !line.starts_with('#'));
    let row = |line: &str| {
        let mut cells = line.split('\t').map(str::to_owned);
        Some(Row { vendor: cells.next()?, category: cells.next()?, registrant: cells.next()? })
    };
    lines.map(|line| row(line).unwrap()).collect()
}

#[test]
fn each_registrant_of_a_catalogued_vendor_gives_its_name_and_category() {
    let knowledge = Knowledge::built_in();
    let expected = expected();
    let products = knowledge.catalogues().flat_map(catalogue::Catalogue::products);
    let vendors: BTreeSet<_> = products
        .map(|product| &product.vendor)
        .chain(expected.iter().map(|row| &row.vendor))
        .map(String::as_str)
        .collect();
    let registry: BTreeSet<_> =
        oui_data::OUI_ENTRIES.values().map(|one| one.organization().trim()).collect();
    let row = |registrant: &str| {
        let result = built_in(&format!("oui={registrant}"));
        Some(Row {
            vendor: result.vendor?.value,
            category: result.category.map_or_else(|| "-".to_owned(), |answer| answer.value),
            registrant: spaced(registrant),
        })
    };
    let is_wanted = |name: &&str| vendors.contains(knowledge.vendor(name));
    let found: BTreeSet<_> = registry.into_iter().filter(is_wanted).filter_map(row).collect();
    let missing: Vec<_> = expected.difference(&found).collect();
    let unexpected: Vec<_> = found.difference(&expected).collect();
    assert!(missing.is_empty() && unexpected.is_empty(), "{missing:#?}, but got {unexpected:#?}");
}

#[test]
fn a_namesake_is_not_medical_and_a_contract_manufacturer_is_no_vendor() {
    check(
        "oui=Alaris, Inc. => /Alaris
        oui=Beckmann GmbH => /Beckmann
        oui=Edwards Ltd. => /Edwards
        oui=Advanced Illumination => /Advanced Illumination
        oui=CPS EUROPE B.V. => /CPS Europe
        oui=CONTEC CO., LTD. => /CONTEC
        oui=Plexus Manufacturing Sdn Bhd =>
        oui=Jabil Circuit Penang =>
        oui=Phytec Messtechnik GmbH =>
        oui=Sanmina SCI Medical => medical-device",
    );
}
