//! Resolves a CSAF product tree into products with a vendor, a name and versions (sections 3.1.2 and 3.2.2).

use std::collections::{HashMap, HashSet};

use wardmesh_inventory::words::{fold, is_among, mentions, split};

use super::schema::{Branch, FullName, Identification, Relationship, Tree};
use crate::advisories::range::Range;
use crate::advisories::vocabulary::{GENERIC, names_part};

/// Relationships may build on each other. This bounds the depth, and so any cycle.
const NESTING_MAX: usize = 8;

/// Borrows its text: one long vendor name may apply to a million products.
#[derive(Clone, Copy, Default)]
pub(super) struct Product<'a> {
    pub(super) vendor: &'a str,
    pub(super) family: &'a str,
    pub(super) name: &'a str,
    pub(super) versions: &'a str,
    /// A service pack or patch level.
    pub(super) update: &'a str,
    /// An architecture, language or other restriction.
    pub(super) restriction: &'a str,
    /// The name is a full product name, which may include the version.
    pub(super) is_unstructured: bool,
    pub(super) identification: Option<&'a Identification>,
}

#[derive(Clone, Copy)]
pub(super) struct Leaf<'a> {
    pub(super) id: &'a str,
    pub(super) product: Product<'a>,
    /// The product on which this one is installed.
    pub(super) host: Option<Product<'a>>,
}

/// All products in document order, and the IDs of those that are one side of a relationship.
pub(super) fn leaves(tree: &Tree) -> (Vec<Leaf<'_>>, HashSet<&str>) {
    let mut leaves = Vec::new();
    descend(&tree.branches, Product::default(), &mut leaves);
    leaves.extend(tree.full_product_names.iter().map(|full| leaf(full, Product::default())));
    let mut positions: HashMap<&str, usize> =
        leaves.iter().enumerate().map(|(at, leaf)| (leaf.id, at)).collect();
    let mut pending: Vec<_> = tree.relationships.iter().collect();
    for _ in 0..NESTING_MAX {
        pending.retain(|&relationship| {
            let sides: Option<Vec<_>> =
                sides(relationship).map(|id| Some(leaves[*positions.get(id)?])).collect();
            let Some(combined) = sides.and_then(|sides| sides.into_iter().reduce(combine)) else {
                return true;
            };
            let id = relationship.full_product_name.product_id.as_str();
            positions.insert(id, leaves.len());
            leaves.push(Leaf { id, ..combined });
            false
        });
    }
    leaves.extend(
        pending.into_iter().map(|broken| leaf(&broken.full_product_name, Product::default())),
    );
    (leaves, tree.relationships.iter().flat_map(sides).collect())
}

fn sides(relationship: &Relationship) -> impl Iterator<Item = &str> {
    let path = relationship.subpaths.iter().map(|step| &step.next_product_reference);
    let first = [&relationship.product_reference].into_iter();
    first.chain(relationship.relates_to_product_reference.iter()).chain(path).map(String::as_str)
}

fn descend<'a>(branches: &'a [Branch], above: Product<'a>, leaves: &mut Vec<Leaf<'a>>) {
    for branch in branches {
        let (mut here, name) = (above, branch.name.as_str());
        match branch.category.as_str() {
            "vendor" => here.vendor = name,
            "product_family" => here.family = name,
            "product_name" if here.name.is_empty() => here.name = name,
            "product_name" => (here.family, here.name) = (here.name, name),
            "product_version" | "product_version_range" => here.versions = name,
            // Cisco puts the full version here, below its release train.
            "service_pack" | "patch_level"
                if name.starts_with(here.versions.trim_end_matches(char::is_alphabetic)) =>
            {
                here.versions = name
            }
            "service_pack" | "patch_level" => here.update = name,
            _ => here.restriction = name,
        }
        leaves.extend(branch.product.as_ref().map(|full| leaf(full, here)));
        descend(&branch.branches, here, leaves);
    }
}

fn leaf<'a>(full: &'a FullName, mut product: Product<'a>) -> Leaf<'a> {
    product.identification = full.product_identification_helper.as_deref();
    if product.name.is_empty() {
        product.name = std::mem::take(&mut product.family);
    }
    if product.name.is_empty() && product.versions.is_empty() {
        (product.name, product.versions) = split_version(&full.name);
        product.is_unstructured = product.versions.is_empty();
    } else if product.name.is_empty() {
        product.name = full.name.strip_suffix(product.versions).unwrap_or_default().trim();
    }
    product.versions = with_lost_zeros(product.versions, &full.name);
    Leaf { id: &full.product_id, product, host: None }
}

/// A publisher's tool may read `2.10` as the number 2.1. The product's full name then has the version as it was written.
fn with_lost_zeros<'a>(version: &'a str, name: &'a str) -> &'a str {
    let words = || name.split(|sign: char| !sign.is_ascii_digit() && sign != '.');
    let is_padded = |word: &&str| {
        word.strip_prefix(version).is_some_and(|rest| rest.bytes().all(|digit| digit == b'0'))
    };
    let is_decimal = version.contains('.') && version.parse::<f64>().is_ok();
    let written = words().map(|word| word.trim_end_matches('.')).filter(is_padded);
    written.min_by_key(|word| word.len()).filter(|_| is_decimal).unwrap_or(version)
}

/// Splits `Aerolo <3.0.0` before a trailing range of dotted versions.
fn split_version(full: &str) -> (&str, &str) {
    let mut splits = full.match_indices(' ').take(32).map(|(at, _)| full.split_at(at));
    let found = splits.find(|(_, rest)| {
        let first = rest.split_whitespace().next().unwrap_or_default();
        let starts_range = first.contains(['.', '<', '>', ':'])
            || is_among(first, "all before prior up version versions");
        starts_range && Range::read(rest).is_complete
    });
    found.map_or((full, ""), |(name, versions)| (name, versions.trim()))
}

/// Firmware gives its versions to the hardware. Any other component keeps its identity and gains a host.
fn combine<'a>(inner: Leaf<'a>, outer: Leaf<'a>) -> Leaf<'a> {
    let flash = |firmware: Product<'a>, hardware: Product<'a>| {
        let is_revision = !hardware.versions.is_empty() && !Range::read(hardware.versions).is_all();
        let restriction = if is_revision { hardware.versions } else { hardware.restriction };
        let Product { versions, update, is_unstructured, .. } = firmware;
        Product { versions, update, is_unstructured, restriction, ..hardware }
    };
    if is_firmware_of(&inner.product, &outer.product) {
        Leaf { product: flash(inner.product, outer.product), ..outer }
    } else if inner.product.versions.is_empty() && is_firmware_of(&outer.product, &inner.product) {
        Leaf { product: flash(outer.product, inner.product), ..inner }
    } else {
        Leaf { host: outer.host.or(Some(outer.product)), ..inner }
    }
}

fn is_firmware_of(software: &Product<'_>, hardware: &Product<'_>) -> bool {
    let texts = [software.name, hardware.name, hardware.family, hardware.vendor];
    let is_package =
        software.identification.is_some_and(|one| one.purl.is_some() || !one.purls.is_empty());
    if is_package || texts.iter().any(|text| text.len() > super::NAME_BYTES_MAX) {
        return false;
    }
    let is_radio = mentions(software.name, "bios bluetooth bootloader module radio wi wifi");
    let is_same_vendor = software.vendor.is_empty() || software.vendor == hardware.vendor;
    let known = fold(&texts[1..].join(" "));
    let adds_nothing = || {
        split(software.name)
            .iter()
            .all(|word| is_among(&word.text, GENERIC) || known.contains(&word.text))
    };
    is_same_vendor
        && (names_part(hardware.name) || !is_radio && !names_part(software.name))
        && (mentions(software.name, "firmware fw os")
            || mentions(software.family, "firmware")
            || adds_nothing())
}
