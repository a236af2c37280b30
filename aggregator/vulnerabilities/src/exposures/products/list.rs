//! The products that sources name, indexed by maker and by word.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::hash::BuildHasher;
use std::ops::Range;
use std::sync::OnceLock;

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use wardmesh_common::id::TenantId;
use wardmesh_common::map::HashKey;
use wardmesh_domain::advisory::Maker;
use wardmesh_domain::documents::{FeedProduct, Kind, ProductList, decode};
use wardmesh_domain::state::resources::documents::{Change, Document};
use wardmesh_domain::state::size_of_record;
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::{fold, is_among};

use crate::advisories::identifier::{product_name, split_product};
use crate::advisories::records::products::Collected;
use crate::advisories::resemblance::{Stem, Terms};
use crate::exposures::Advised;
use crate::exposures::recorded::subject::readings;

/// On the watch list once imports report the products that they leave out. Adding it makes the next update read all of NVD.
pub const PRODUCT_LIST_KEY: &str = "product-list";

/// Above the largest product that an import reports.
const PRODUCT_BYTES_MAX: usize = 32 << 10;

/// Half of a document's limit.
const DOCUMENT_BYTES: usize = 1 << 19;

/// A maker's most versioned products count as its systems, although NVD may list them as applications.
const MAIN_PRODUCTS: usize = 2;
const MAIN_RELEASES_MIN: usize = 5;

/// Words that NVD joins to a brand in a vendor's name.
const TRADES: &str = "automation communications controls corp electric group healthcare inc international medical \
    networks security software systems tech technologies technology wireless";

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) product: FeedProduct,
    /// The position of its vendor.
    pub(super) vendor: usize,
    /// For a left-out product, the log index of the import that first named it.
    pub(super) revision: u64,
    terms: OnceLock<Box<Terms>>,
}

impl Entry {
    pub(super) fn terms(&self) -> &Terms {
        self.terms.get_or_init(|| {
            let (vendor, name) = split_product(&self.product.name);
            Box::new(Terms::read(vendor, name))
        })
    }
}

#[derive(Debug)]
pub(super) struct Vendor {
    pub(super) products: Range<usize>,
    /// The products that several of its models may run, the most versioned first.
    pub(super) systems: Vec<usize>,
    /// Sorted, each with a product that has it.
    stems: OnceLock<Vec<(Stem, u32)>>,
}

#[derive(Debug, Default)]
pub(super) struct List {
    /// Sorted by name.
    pub(super) entries: Vec<Entry>,
    pub(super) vendors: Vec<Vendor>,
    makers: HashMap<Maker, Vec<usize>>,
    /// Sorted hashes, each with a product that has the word in its name or description.
    words: Vec<(u32, u32)>,
}

fn hash(word: &str) -> u32 {
    HashKey::default().hash_one(word) as u32
}

/// The words of a text, with their digits: `ap9630`.
pub(super) fn whole_words(lower_case: &str) -> impl Iterator<Item = &str> {
    lower_case.split(|one: char| !one.is_alphanumeric()).filter(|word| word.len() > 1)
}

/// The letters and digits with which a text begins.
pub(super) fn whole_word(text: &str) -> &str {
    text.split(|one: char| !one.is_alphanumeric()).next().unwrap_or_default()
}

/// The same for every spelling of a product's name. It is no word, and leaves out the vendor.
fn spelling(product: &str) -> String {
    format!("={}", fold(split_product(product).1))
}

fn products_of<'a>(advisories: impl Iterator<Item = &'a Advised>) -> Collected {
    let mut collected = Collected::default();
    for advised in advisories.filter(|one| one.statements.is_empty()) {
        advised.records().for_each(|record| collected.add_record(record));
        for name in advised.products().filter_map(|(one, _)| product_name(&one.vendor, &one.name)) {
            collected.add_name(name, &advised.notice.title);
        }
    }
    collected
}

/// The products of some advisories, in one spelling.
pub(in crate::exposures) fn folded_names<'a>(
    advisories: impl Iterator<Item = &'a Advised>,
) -> BTreeSet<String> {
    products_of(advisories).into_products().iter().map(|one| fold(&one.name)).collect()
}

impl List {
    pub(super) fn new(knowledge: &Knowledge, collected: Collected) -> Self {
        let entries = collected.into_products().into_iter();
        let entries = entries
            .map(|product| Entry { product, vendor: 0, revision: 0, terms: OnceLock::new() })
            .collect();
        let mut list = Self { entries, ..Self::default() };
        let vendor_of = |entry: &'_ Entry| split_product(&entry.product.name).0.to_owned();
        let mut start = 0;
        while let Some(vendor) = list.entries.get(start).map(vendor_of) {
            let rest = list.entries[start..].iter();
            let count = rest.take_while(|one| split_product(&one.product.name).0 == vendor).count();
            for maker in readings(knowledge, &vendor) {
                list.makers.entry(maker).or_default().push(list.vendors.len());
            }
            let products = start..start + count;
            list.entries[products.clone()]
                .iter_mut()
                .for_each(|entry| entry.vendor = list.vendors.len());
            list.vendors.push(Vendor {
                systems: list.systems_among(products.clone()),
                products,
                stems: OnceLock::new(),
            });
            start += count;
        }
        for (at, Entry { product, .. }) in (0..).zip(&list.entries) {
            let text = format!("{} {}", product.name, product.words).to_lowercase();
            list.words.extend(whole_words(&text).map(|word| (hash(word), at)));
            list.words.push((hash(&spelling(&product.name)), at));
        }
        list.words.sort_unstable();
        list.words.dedup();
        list.words.shrink_to_fit();
        list
    }

    /// The products of a catalogue's records and advisories.
    pub(super) fn of_stored(knowledge: &Knowledge, advisories: &[Advised]) -> Self {
        Self::new(knowledge, products_of(advisories.iter()))
    }

    fn systems_among(&self, products: Range<usize>) -> Vec<usize> {
        let product = |at: &usize| &self.entries[*at].product;
        let mut all = Vec::from_iter(products.filter(|at| !product(at).releases.is_empty()));
        all.sort_by_key(|at| Reverse(product(at).releases.len()));
        let systems = all.iter().enumerate().filter(|(place, at)| {
            product(at).is_system
                || *place < MAIN_PRODUCTS && product(at).releases.len() >= MAIN_RELEASES_MIN
        });
        systems.map(|(_, at)| *at).collect()
    }

    /// The positions of some makers' vendors. Some may repeat.
    pub(super) fn vendors_of(&self, makers: &[Maker]) -> impl Iterator<Item = usize> {
        makers.iter().filter_map(|maker| self.makers.get(maker)).flatten().copied()
    }

    /// The positions of the vendors that have a brand as their first word, even without a space after it.
    pub(super) fn vendors_named(&self, brand: &str) -> impl Iterator<Item = usize> {
        let name = |vendor: &Vendor| self.entries[vendor.products.start].product.name.as_str();
        let first = self.vendors.partition_point(|vendor| name(vendor) < brand);
        let rests =
            self.vendors[first..].iter().map_while(move |vendor| name(vendor).strip_prefix(brand));
        let is_own = |rest: &str| whole_word(rest).is_empty() || is_among(whole_word(rest), TRADES);
        (first..).zip(rests).filter(move |(_, rest)| is_own(rest)).map(|(at, _)| at)
    }

    /// The positions of a vendor's products that have a stem.
    pub(super) fn with_stem(&self, vendor: usize, wanted: Stem) -> impl Iterator<Item = usize> {
        let Vendor { products, stems, .. } = &self.vendors[vendor];
        let all = stems.get_or_init(|| {
            let each = products.clone().flat_map(|at| {
                self.entries[at].terms().stems.iter().map(move |stem| (*stem, at as u32))
            });
            let mut all = Vec::from_iter(each);
            all.sort_unstable();
            all
        });
        let from = &all[all.partition_point(|(own, _)| *own < wanted)..];
        from.iter().take_while(move |(own, _)| *own == wanted).map(|(_, at)| *at as usize)
    }

    /// The vendors that have a word, each with the positions of those products.
    pub(super) fn vendors_with_word(
        &self,
        word: &str,
    ) -> impl Iterator<Item = (usize, impl ExactSizeIterator<Item = usize> + use<'_>)> + use<'_>
    {
        let mut rest = self.postings(word);
        std::iter::from_fn(move || {
            let vendor = self.entries[rest.first()?.1 as usize].vendor;
            let count =
                rest.partition_point(|(_, at)| (*at as usize) < self.vendors[vendor].products.end);
            Some((vendor, rest.split_off(..count)?.iter().map(|(_, at)| *at as usize)))
        })
    }

    /// The positions of the products that may have a word, ascending.
    pub(super) fn with_word(&self, word: &str) -> impl ExactSizeIterator<Item = usize> + use<'_> {
        self.postings(word).iter().map(|(_, at)| *at as usize)
    }

    fn postings(&self, word: &str) -> &[(u32, u32)] {
        let wanted = hash(word);
        let from = &self.words[self.words.partition_point(|(own, _)| *own < wanted)..];
        &from[..from.partition_point(|(own, _)| *own == wanted)]
    }

    /// The positions of the products with a name in any spelling, and of any vendor.
    pub(super) fn namesakes(&self, product: &str) -> impl Iterator<Item = usize> + use<'_> {
        let wanted = spelling(product);
        let all = self.with_word(&wanted);
        all.filter(move |at| spelling(&self.entries[*at].product.name) == wanted)
    }
}

/// The products of the records that imports have left out. It is prepared on first use.
#[derive(Debug, Default)]
pub(super) struct LeftOut {
    /// The number of documents, and the latest revision.
    pub(super) print: (usize, u64),
    /// Taken by the first use.
    rows: Mutex<Vec<Document>>,
    list: OnceLock<List>,
}

fn collected<'a>(rows: impl Iterator<Item = &'a Document>) -> Collected {
    let mut all = Collected::default();
    for row in rows.flat_map(decode::<ProductList>) {
        row.value.products.into_iter().for_each(|product| all.take(product));
    }
    all
}

impl LeftOut {
    pub(super) fn of(published: &Published, tenant: &TenantId) -> Self {
        let rows = Vec::from_iter(published.documents(tenant, ProductList::NAME).cloned());
        let print = (rows.len(), rows.iter().map(|row| row.revision).max().unwrap_or(0));
        Self { print, rows: rows.into(), list: OnceLock::new() }
    }

    pub(super) fn list(&self, knowledge: &Knowledge) -> &List {
        self.list.get_or_init(|| {
            let mut rows = std::mem::take(&mut *self.rows.lock());
            let mut list = List::new(knowledge, collected(rows.iter()));
            rows.sort_by_key(|row| Reverse(row.revision));
            for typed in rows.iter().flat_map(decode::<ProductList>) {
                for product in &typed.value.products {
                    let found =
                        list.entries.binary_search_by(|one| one.product.name.cmp(&product.name));
                    found.into_iter().for_each(|at| list.entries[at].revision = typed.row.revision);
                }
            }
            list
        })
    }
}

/// The documents that add the new products and hints of an import to the stored list.
pub fn additions(
    published: &Published,
    tenant: &TenantId,
    mut products: Vec<FeedProduct>,
) -> Result<Vec<Change>, String> {
    if let Some(large) = products.iter().find(|one| size_of_record(*one) > PRODUCT_BYTES_MAX) {
        return Err(format!(
            "the product '{:.80}' has more than {PRODUCT_BYTES_MAX} bytes",
            large.name
        ));
    }
    let mut stored = collected(published.documents(tenant, ProductList::NAME));
    products.retain(|product| stored.add(product));
    let mut lists = Vec::<ProductList>::new();
    let mut bytes = DOCUMENT_BYTES;
    for product in products {
        bytes += size_of_record(&product);
        if bytes > DOCUMENT_BYTES {
            bytes = size_of_record(&product);
            lists.push(ProductList::default());
        }
        lists.last_mut().into_iter().for_each(|list| list.products.push(product.clone()));
    }
    let change = |list: &ProductList| {
        let mut change = Change::put("", Vec::new(), list);
        let body = change.content.as_ref().map(|content| content.body.as_slice());
        change.key = HEXLOWER.encode(&Sha256::digest(body.unwrap_or_default())[..12]);
        change
    };
    Ok(lists.iter().map(change).collect())
}
