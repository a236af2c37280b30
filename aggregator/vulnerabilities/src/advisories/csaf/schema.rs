//! The members of CSAF 2.0 and 2.1 that Wardmesh reads. Optional members may be missing.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};

#[derive(Deserialize)]
pub(super) struct Document {
    pub(super) document: Head,
    #[serde(default)]
    pub(super) product_tree: Tree,
    #[serde(default)]
    pub(super) vulnerabilities: Vec<Vulnerability>,
}

#[derive(Deserialize)]
pub(super) struct Head {
    pub(super) csaf_version: String,
    pub(super) title: String,
    pub(super) tracking: Tracking,
    #[serde(default)]
    pub(super) publisher: Skippable<Publisher>,
    #[serde(default)]
    pub(super) references: Skippable<Vec<Reference>>,
    #[serde(default, deserialize_with = "or_default")]
    pub(super) notes: Vec<Note>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Note {
    pub(super) category: String,
    pub(super) text: String,
}

/// A member that reads as absent if it is malformed, and remembers that.
#[derive(Default)]
pub(super) struct Skippable<T> {
    value: T,
    is_malformed: bool,
}

impl<'de, T: DeserializeOwned + Default> Deserialize<'de> for Skippable<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let read = T::deserialize(serde_json::Value::deserialize(from)?);
        Ok(Self { is_malformed: read.is_err(), value: read.unwrap_or_default() })
    }
}

impl<T> Deref for Skippable<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl Document {
    /// The names of the members that were skipped.
    pub(super) fn malformed_members(&self) -> BTreeSet<&'static str> {
        let Self { document: head, product_tree: tree, vulnerabilities: all } = self;
        let members = [
            ("publisher", head.publisher.is_malformed),
            ("references", head.references.is_malformed),
            ("current_release_date", head.tracking.current_release_date.is_malformed),
            ("product_groups", tree.product_groups.is_malformed),
            ("scores", all.iter().any(|one| one.scores.is_malformed)),
            ("metrics", all.iter().any(|one| one.metrics.is_malformed)),
            ("remediations", all.iter().any(|one| one.remediations.is_malformed)),
        ];
        malformed(members).chain(tree.malformed_restrictions()).collect()
    }
}

impl Tree {
    /// The names of the skipped members that narrow a product, as serial numbers and hosts do.
    pub(super) fn malformed_restrictions(&self) -> impl Iterator<Item = &'static str> + use<> {
        let related = || self.relationships.iter();
        let has_malformed_helper = self.branches.iter().any(Branch::has_malformed_helper)
            || self.full_product_names.iter().any(FullName::has_malformed_helper)
            || related().any(|one| one.full_product_name.has_malformed_helper());
        let has_malformed_host = related().any(|one| one.relates_to_product_reference.is_malformed);
        malformed([
            ("product_identification_helper", has_malformed_helper),
            ("relates_to_product_reference", has_malformed_host),
            ("subpaths", related().any(|one| one.subpaths.is_malformed)),
        ])
    }
}

impl Branch {
    fn has_malformed_helper(&self) -> bool {
        self.product.iter().any(FullName::has_malformed_helper)
            || self.branches.iter().any(Self::has_malformed_helper)
    }
}

impl FullName {
    const fn has_malformed_helper(&self) -> bool {
        self.product_identification_helper.is_malformed
    }
}

fn malformed<const N: usize>(
    members: [(&'static str, bool); N],
) -> impl Iterator<Item = &'static str> {
    members.into_iter().filter_map(|(name, is_malformed)| is_malformed.then_some(name))
}

/// Reads a member that matching does not need, and that may therefore be malformed.
fn or_default<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    from: D,
) -> Result<T, D::Error> {
    Ok(T::deserialize(serde_json::Value::deserialize(from)?).unwrap_or_default())
}

#[derive(Deserialize)]
pub(super) struct Tracking {
    pub(super) id: String,
    /// A string by the schema, and a number in some documents.
    #[serde(default)]
    pub(super) version: serde_json::Value,
    #[serde(default)]
    pub(super) current_release_date: Skippable<Option<String>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Publisher {
    pub(super) category: String,
    pub(super) name: String,
    pub(super) namespace: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Reference {
    pub(super) category: String,
    pub(super) url: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Tree {
    pub(super) branches: Vec<Branch>,
    pub(super) full_product_names: Vec<FullName>,
    pub(super) product_groups: Skippable<Vec<Group>>,
    /// CSAF 2.1 calls them product paths.
    #[serde(alias = "product_paths")]
    pub(super) relationships: Vec<Relationship>,
}

#[derive(Deserialize)]
pub(super) struct Branch {
    pub(super) category: String,
    pub(super) name: String,
    #[serde(default)]
    pub(super) branches: Vec<Branch>,
    pub(super) product: Option<FullName>,
}

#[derive(Deserialize)]
pub(super) struct FullName {
    pub(super) name: String,
    pub(super) product_id: String,
    #[serde(default)]
    pub(super) product_identification_helper: Skippable<Option<Box<Identification>>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Identification {
    pub(super) cpe: Option<String>,
    pub(super) purl: Option<String>,
    pub(super) purls: Vec<String>,
    pub(super) model_numbers: Vec<String>,
    pub(super) skus: Vec<String>,
    pub(super) serial_numbers: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Group {
    pub(super) group_id: String,
    pub(super) product_ids: Vec<String>,
}

#[derive(Deserialize)]
pub(super) struct Relationship {
    pub(super) full_product_name: FullName,
    #[serde(default, alias = "beginning_product_reference")]
    pub(super) product_reference: String,
    #[serde(default)]
    pub(super) relates_to_product_reference: Skippable<Option<String>>,
    #[serde(default)]
    pub(super) subpaths: Skippable<Vec<Subpath>>,
}

#[derive(Deserialize)]
pub(super) struct Subpath {
    pub(super) next_product_reference: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Vulnerability {
    pub(super) cve: Option<String>,
    #[serde(deserialize_with = "or_default")]
    pub(super) title: Option<String>,
    #[serde(deserialize_with = "or_default")]
    pub(super) notes: Vec<Note>,
    pub(super) product_status: BTreeMap<String, Vec<String>>,
    pub(super) scores: Skippable<Vec<Metric>>,
    pub(super) metrics: Skippable<Vec<Metric>>,
    pub(super) remediations: Skippable<Vec<Remediation>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Metric {
    pub(super) products: Vec<String>,
    /// CSAF 2.1 nests the scores here.
    pub(super) content: Option<Box<Metric>>,
    pub(super) cvss_v2: Option<Box<Cvss>>,
    pub(super) cvss_v3: Option<Box<Cvss>>,
    pub(super) cvss_v4: Option<Box<Cvss>>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Cvss {
    pub(super) base_score: serde_json::Value,
    pub(super) vector_string: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Remediation {
    pub(super) category: String,
    pub(super) details: String,
    pub(super) url: Option<String>,
    pub(super) product_ids: Vec<String>,
    pub(super) group_ids: Vec<String>,
}
