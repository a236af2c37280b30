//! Converts a CSAF 2.0 or 2.1 document (OASIS) into the form that the cluster stores.

mod schema;
mod statements;
mod tree;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde_json::Value;
use wardmesh_domain::state::size_of_record;
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::vulnerabilities::descriptions::Descriptions;
use wardmesh_domain::state::vulnerabilities::publications::{
    Details, PUBLICATION_BYTES_MAX, ProductDetails, ProductStatus, Publication,
};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::fold;

use self::schema::{Document, Head, Note};
use self::statements::{Positions, Statements};
use self::tree::{Leaf, Product};
use super::entry::Entry;
use super::identifier::Identifier;
use super::name::Lexicon;
use super::range::Range;
use crate::recalls::abridged;

const NAME_BYTES_MAX: usize = 4_096;

/// Characters that are kept of a document's summary, and of a vulnerability's description.
const SUMMARY_MAX: usize = 4_000;
const CVE_DESCRIPTION_MAX: usize = 1_000;

/// The reason that a document cannot be imported.
#[derive(Debug, thiserror::Error)]
pub enum CsafError {
    /// The file is not CSAF.
    #[error("not a CSAF document, CVE record, KEV catalogue or EPSS file: {0}")]
    Unreadable(String),
    /// The document is of another CSAF version.
    #[error("CSAF {0:.20} is not supported; versions 2.0 and 2.1 are")]
    Version(String),
    /// The document exceeds a limit.
    #[error("{0}")]
    TooLarge(String),
}

/// A CSAF document in the form that the cluster stores.
#[derive(Debug)]
pub struct Csaf {
    pub publication: Publication,
    /// The summary, and the descriptions of the vulnerabilities.
    pub descriptions: Descriptions,
    /// The parts of the document that were left out, each with its reason.
    pub omissions: Vec<String>,
}

/// Reads a CSAF document. Malformed or oversized details are left out, so that its affected products still match.
///
/// # Errors
/// [`CsafError`].
pub fn read(bytes: &[u8]) -> Result<Csaf, CsafError> {
    let mut document: Document =
        wardmesh_files::json(bytes).map_err(|cause| CsafError::Unreadable(cause.to_string()))?;
    let version = &document.document.csaf_version;
    if !matches!(version.as_str(), "2.0" | "2.1") {
        return Err(CsafError::Version(version.clone()));
    }
    let malformed = document.malformed_members().into_iter();
    let mut omissions = Vec::from_iter(malformed.map(|name| format!("the malformed '{name}'")));
    // Without its restriction, a fixed product would clear more devices than the publisher means.
    let keeps_unaffected = document.product_tree.malformed_restrictions().next().is_none();
    if !keeps_unaffected {
        omissions.push("any unaffected products, whose extent is then unknown".to_owned());
    }
    let publication = match convert(&document, keeps_unaffected) {
        Err(CsafError::TooLarge(cause)) => {
            for one in &mut document.vulnerabilities {
                (one.scores, one.metrics, one.remediations) = Default::default();
            }
            omissions.push(format!("its scores, remediations and unaffected products: {cause}"));
            convert(&document, false)?
        }
        converted => converted?,
    };
    let described = document.vulnerabilities.iter().map(|one| {
        prose(&one.notes, CVE_DESCRIPTION_MAX).or(one.title.clone()).unwrap_or_default()
    });
    let summary = prose(&document.document.notes, SUMMARY_MAX).unwrap_or_default();
    let descriptions = Descriptions { summary, vulnerabilities: described.collect() };
    Ok(Csaf { publication, descriptions, omissions })
}

fn convert(document: &Document, keeps_unaffected: bool) -> Result<Publication, CsafError> {
    let head = &document.document;
    let statements = Statements::of(document)?;
    let cves = document
        .vulnerabilities
        .iter()
        .map(|one| one.cve.as_deref().unwrap_or_default().trim().to_uppercase());
    let mut details = Details { vulnerabilities: cves.collect(), ..describe(head) };
    let (leaves, sides) = tree::leaves(&document.product_tree);
    // A document without any status lists only affected products.
    let implied = if statements.statuses.is_empty() {
        ProductStatus::Affected
    } else {
        ProductStatus::Unstated
    };
    let implied = BTreeMap::from([(implied, (0..details.vulnerabilities.len() as u32).collect())]);
    let (mut products, mut bytes, mut lexicons) = (Vec::new(), 0, HashMap::new());
    for leaf in &leaves {
        let statuses =
            statements.statuses.get(leaf.id).or((!sides.contains(leaf.id)).then_some(&implied));
        for (status, vulnerabilities) in statuses.into_iter().flatten() {
            let is_unaffected = matches!(status, ProductStatus::Fixed | ProductStatus::NotAffected);
            if is_unaffected && !keeps_unaffected {
                continue;
            }
            let mut product = advised(&leaf.product, head)?;
            let more = product_details(leaf, (*status, vulnerabilities), &statements, head)?;
            bytes += size_of_record(&product) + size_of_record(&more);
            if bytes > PUBLICATION_BYTES_MAX {
                return Err(CsafError::TooLarge(format!(
                    "the document's products exceed the limit of {PUBLICATION_BYTES_MAX} bytes"
                )));
            }
            product.understood = product.understood && is_understood(&product, &mut lexicons);
            if is_unaffected {
                details.unaffected.push((product, more));
            } else {
                products.push(product);
                details.products.push(more);
            }
        }
    }
    (details.scores, details.remediations) = (statements.scores, statements.remediations);
    let cves: BTreeSet<_> =
        details.vulnerabilities.iter().filter(|cve| !cve.is_empty()).cloned().collect();
    let notice = Notice {
        id: head.tracking.id.clone(),
        title: head.title.clone(),
        cves: cves.into_iter().collect(),
        products,
    };
    let publication = Publication { notice, details };
    publication.check().map_err(CsafError::TooLarge)?;
    Ok(publication)
}

/// The first description among some notes, or else the first summary.
fn prose(notes: &[Note], most: usize) -> Option<String> {
    let of = |category: &str| notes.iter().find(|note| note.category == category);
    of("description").or_else(|| of("summary")).map(|note| abridged(&note.text, most))
}

fn is_understood(product: &AdvisedProduct, lexicons: &mut HashMap<String, Lexicon>) -> bool {
    if Range::read(&product.versions).is_complete && !product.versions.contains('(') {
        return true;
    }
    let lexicon = lexicons
        .entry(product.vendor.clone())
        .or_insert_with(|| Lexicon::of(&Knowledge::built_in(), &product.vendor));
    Entry::read(lexicon, &product.name, &product.versions).is_understood()
}

fn describe(head: &Head) -> Details {
    let own = head.references.iter().filter(|reference| reference.category == "self");
    Details {
        tracking_id: head.tracking.id.clone(),
        publisher: head.publisher.name.clone(),
        namespace: head.publisher.namespace.clone(),
        revision: match &head.tracking.version {
            Value::Number(number) => number.to_string(),
            other => other.as_str().unwrap_or_default().trim().to_owned(),
        },
        released_at: head.tracking.current_release_date.as_ref().and_then(|date| date.parse().ok()),
        url: own.map(|reference| reference.url.clone()).min_by_key(|url| url.ends_with(".json")),
        ..Details::default()
    }
}

fn identifiers<'a>(product: &Product<'a>) -> impl Iterator<Item = &'a String> + use<'a> {
    product.identification.into_iter().flat_map(|one| {
        one.purl.iter().chain(&one.purls).chain(&one.cpe).chain(&one.model_numbers).chain(&one.skus)
    })
}

fn advised(product: &Product<'_>, head: &Head) -> Result<AdvisedProduct, CsafError> {
    let is_own = product.vendor.is_empty() && head.publisher.category == "vendor";
    let vendor = if is_own { head.publisher.name.as_str() } else { product.vendor };
    if let Some(long) =
        [vendor, product.family, product.name].iter().find(|name| name.len() > NAME_BYTES_MAX)
    {
        return Err(CsafError::TooLarge(format!(
            "the name '{long:.40}…' has {} bytes; the limit is {NAME_BYTES_MAX}",
            long.len()
        )));
    }
    let versions = match (product.versions, product.update) {
        ("", _) => identifiers(product)
            .find_map(|text| Identifier::read(text)?.version)
            .unwrap_or_default(),
        (versions, "") => versions.to_owned(),
        (versions, update) => format!("{versions} {update}"),
    };
    let understood = !(product.is_unstructured && versions.is_empty());
    Ok(AdvisedProduct {
        vendor: vendor.to_owned(),
        name: product.name.to_owned(),
        versions,
        understood,
    })
}

fn product_details(
    Leaf { id, product, host }: &Leaf<'_>,
    (status, vulnerabilities): (ProductStatus, &Positions),
    statements: &Statements<'_>,
    head: &Head,
) -> Result<ProductDetails, CsafError> {
    let linked = |links: &HashMap<&str, Positions>| -> Vec<u32> {
        [*id, ""].into_iter().filter_map(|id| links.get(id)).flatten().copied().collect()
    };
    let mut identifiers: Vec<String> = identifiers(product).cloned().collect();
    if !fold(product.name).contains(&fold(product.family)) {
        identifiers.push(format!("{} {}", product.family, product.name));
    }
    let serials = product
        .identification
        .map(|one| one.serial_numbers.join(", "))
        .filter(|list| !list.is_empty());
    Ok(ProductDetails {
        status,
        vulnerabilities: vulnerabilities.iter().copied().collect(),
        scores: linked(&statements.scored),
        remediations: linked(&statements.remedied),
        identifiers,
        restriction: serials.map_or_else(
            || product.restriction.to_owned(),
            |list| format!("serial numbers {list}"),
        ),
        host: host.as_ref().map(|host| advised(host, head)).transpose()?,
    })
}

/// A CVSS score in tenths.
pub(crate) fn tenths(score: &Value) -> Option<u8> {
    let score = score.as_f64().or_else(|| score.as_str()?.trim().parse().ok())?;
    (0.0..=10.0).contains(&score).then(|| (score * 10.0).round() as u8)
}
