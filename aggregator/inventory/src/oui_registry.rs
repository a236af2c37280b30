//! The IEEE's MA-L, MA-M and MA-S registries of MAC address blocks.

use wardmesh_domain::state::inventory::oui::Block;
use wardmesh_files::{Choices, Faults, Headings, Layout, Sheet};

/// Blocks of one file: the largest has 40,000.
const BLOCKS_MAX: usize = 200_000;

const FIELDS: [Headings<'_>; 2] = [
    &["assignment", "oui", "macprefix", "prefix"],
    &[
        "organization_name",
        "organisationname",
        "organization",
        "vendorname",
        "vendor",
        "companyname",
    ],
];

/// Reads the blocks. Rows that name none are skipped with a remark.
pub fn read(bytes: &[u8], choices: &Choices) -> Result<(Vec<Block>, Layout), Faults> {
    let mut sheet = Sheet::open(bytes, &FIELDS, &FIELDS, choices)?.at_most(BLOCKS_MAX)?;
    let columns = FIELDS.map(|names| sheet.column(names));
    let (mut blocks, mut skipped) = (Vec::new(), Vec::new());
    for row in sheet.rows() {
        let [cell, name] = columns.map(|column| row.cell(column).unwrap_or_default());
        let digits = cell.to_ascii_uppercase().replace([':', '-'], "");
        let is_block = matches!(digits.len(), 6 | 7 | 9)
            && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
        match is_block && !name.is_empty() {
            true => blocks.push((digits, name.to_owned())),
            false => skipped.push(format!(
                "line {}: skipped, '{cell:.40}' needs 6, 7 or 9 hexadecimal digits and an organization", row.line
            )),
        }
    }
    let mut layout = sheet.layout();
    layout.remarks.extend(skipped);
    Ok((blocks, layout))
}
