//! The page of limits. `limits.tsv` names each constant that a user can meet, and the value comes from its source.

use std::collections::BTreeMap;

use wardmesh_common::wording::bytes;

use super::{check, read, table};

/// The value of a constant that is a product of integers, perhaps shifted.
fn value(source: &str, name: &str) -> Option<u64> {
    let expression =
        source.split_once(&format!("const {name}: "))?.1.split_once('=')?.1.split(';').next()?;
    let product = |text: &str| {
        text.split('*')
            .map(|factor| factor.trim().replace('_', "").parse::<u64>().ok())
            .product::<Option<u64>>()
    };
    let (base, shift) = expression.split_once("<<").unwrap_or((expression, "0"));
    Some(product(base)? << product(shift)?)
}

fn grouped(number: u64) -> String {
    if number < 1000 {
        number.to_string()
    } else {
        format!("{},{:03}", grouped(number / 1000), number % 1000)
    }
}

#[test]
fn the_limits_are_current() {
    let mut areas = BTreeMap::<_, Vec<_>>::new();
    for line in include_str!("limits.tsv").lines() {
        let [area, what, file, name, unit] = Vec::from_iter(line.split('\t'))[..] else {
            panic!("{line}")
        };
        let number = value(&read(file), name)
            .unwrap_or_else(|| panic!("{file} has no plain constant {name}"));
        let limit =
            if unit == "bytes" { bytes(number).replace(".0 ", " ") } else { grouped(number) };
        areas.entry(area).or_default().push(vec![what.to_owned(), limit]);
    }
    let mut page = "# Limits\n\nThe sizes and counts that Wardmesh accepts or keeps. **Administration → Cluster** shows each table that is more than half full, \
        and `wardmesh doctor` fails when one is nearly full. The values on this page are generated from the code.\n".to_owned();
    for (area, rows) in areas {
        page += &format!("\n## {area}\n{}", table(&["Limited", "Limit"], rows));
    }
    check("limits", &page);
}
