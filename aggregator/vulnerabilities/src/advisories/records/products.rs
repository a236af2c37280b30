//! Collects the products that CVE records name, so that a person can link a model to one whose records are not stored.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use wardmesh_domain::documents::FeedProduct;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Product, ProductKind,
};
use wardmesh_inventory::words::{fold, has_digit, is_among};

use crate::advisories::identifier::{product_name, split_key};
use crate::exposures::known;

/// The limits of a product's hints. They rank a product and never match it, so further ones are left out.
const WORDS_BYTES_MAX: usize = 96;
const HINTS_MAX: usize = 64;

/// Bytes of a product's name. A longer one is a list or a sentence.
pub const NAME_BYTES_MAX: usize = 400;

/// A configuration with more shared products lists them for other reasons.
const SYSTEMS_MAX: usize = 4;

/// Words that begin a description's sentences, or name a kind of flaw.
const PROSE: &str = "a affected an api buffer certain cross-site csrf cve cwe denial directory dos due heap-based http https if \
    improper in incorrect information insufficient integer it multiple note on os php remote service sql stack-based successful the there \
    these this unspecified url use version vulnerability when xml xss";

/// Products by name.
#[derive(Debug, Default)]
pub struct Collected(BTreeMap<String, FeedProduct>);

/// The first two numbers of a version: `4.3` for `v4.3.6`.
pub fn release(version: &str) -> Option<&str> {
    let version = version.trim_start_matches(|one: char| !one.is_ascii_digit());
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).take(8).count();
    let major = digits(version);
    let minor = digits(version[major..].strip_prefix('.')?);
    (minor > 0).then(|| &version[..major + 1 + minor])
}

fn proper_words(description: &str) -> String {
    let mut kept = String::new();
    for word in description.split(|one: char| !one.is_alphanumeric() && !"-.".contains(one)) {
        let word = word.trim_matches(['-', '.']);
        let is_new = || !is_among(word, PROSE) && !is_among(word, &kept);
        let is_proper = word.contains(char::is_uppercase) && !word.contains('.');
        if is_proper && kept.len() + word.len() < WORDS_BYTES_MAX && is_new() {
            kept.extend([if kept.is_empty() { "" } else { " " }, word]);
        }
    }
    kept
}

/// The name of a product that a model may be. Of the catalogued software, that is only an appliance's system.
fn linkable(product: &Product) -> Option<String> {
    let is_plug_in = product.kind == ProductKind::Application && !product.scope.is_empty();
    let is_software = known::of_key(&product.key).is_some_and(|one| !one.is_appliance());
    let (vendor, name) = split_key(&product.key).filter(|_| !is_plug_in && !is_software)?;
    product_name(vendor, name)
}

/// The products of a configuration that are not the firmware of one of its platforms.
fn shared_products(Configuration { products, platforms }: &Configuration) -> BTreeSet<String> {
    let hardware: BTreeSet<_> =
        platforms.iter().filter_map(linkable).map(|name| fold(&name)).collect();
    let names = products.iter().filter(|_| !hardware.is_empty()).filter_map(linkable);
    let shared: BTreeSet<_> = names.filter(|name| !hardware.contains(&fold(name))).collect();
    if shared.len() > SYSTEMS_MAX { BTreeSet::new() } else { shared }
}

/// Returns whether the hint is new.
fn add_hint(hints: &mut Vec<String>, hint: &str) -> bool {
    let is_new = hints.len() < HINTS_MAX && hints.iter().all(|known| known != hint);
    hints.extend(is_new.then(|| hint.to_owned()));
    is_new
}

impl Collected {
    fn entry(&mut self, name: String, words: impl FnOnce() -> String) -> &mut FeedProduct {
        self.0.entry(name).or_insert_with_key(|name| {
            let mut product = FeedProduct::default();
            product.name.clone_from(name);
            product.words = words();
            product
        })
    }

    pub(crate) fn add_name(&mut self, name: String, description: &str) {
        self.entry(name, || proper_words(description));
    }

    pub fn add_record(&mut self, record: &CveRecord) {
        let words = std::cell::LazyCell::new(|| proper_words(&record.summary));
        for configuration in &record.configurations {
            for product in &configuration.products {
                let Some(name) = linkable(product) else { continue };
                let is_general = !name.split_once(':').is_some_and(|(_, own)| has_digit(own));
                let entry = self.entry(name, || words.clone());
                entry.is_system |= product.kind == ProductKind::OperatingSystem
                    && !product.key.ends_with("_firmware");
                let spans = product.spans.iter().filter(|_| is_general);
                for own in
                    spans.flat_map(|span| [&span.from, &span.to]).filter_map(|one| release(one))
                {
                    add_hint(&mut entry.releases, own);
                }
            }
            let shared = shared_products(configuration);
            let hardware =
                configuration.platforms.iter().filter(|one| one.kind == ProductKind::Hardware);
            for name in hardware.filter_map(linkable) {
                let vendor = name.split_inclusive(':').next().unwrap_or_default().to_owned();
                let entry = self.entry(name, || words.clone());
                for system in shared.iter().filter(|system| system.starts_with(&vendor)) {
                    add_hint(&mut entry.systems, system);
                }
            }
        }
    }

    /// Adds a product of another list. Returns whether it, or one of its hints, is new.
    pub fn add(&mut self, other: &FeedProduct) -> bool {
        let mut is_new = !self.0.contains_key(&other.name);
        let own = self.entry(other.name.clone(), || format!("{:.WORDS_BYTES_MAX$}", other.words));
        is_new |= other.is_system && !own.is_system;
        own.is_system |= other.is_system;
        other.releases.iter().for_each(|one| is_new |= add_hint(&mut own.releases, one));
        other.systems.iter().for_each(|one| is_new |= add_hint(&mut own.systems, one));
        is_new
    }

    /// The same for a stored product, which needs no copy.
    pub fn take(&mut self, other: FeedProduct) {
        match self.0.entry(other.name.clone()) {
            Entry::Vacant(free) if other.words.len() <= WORDS_BYTES_MAX => _ = free.insert(other),
            _ => _ = self.add(&other),
        }
    }

    /// Sorted by name.
    pub fn into_products(self) -> Vec<FeedProduct> {
        self.0.into_values().collect()
    }
}
