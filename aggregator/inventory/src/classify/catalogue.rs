//! Vendors and medical product lines, found by any of their names.
//!
//! Names are compared without case, accents, spaces and punctuation: `V-800` is `v800`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::Deserialize;
use wardmesh_domain::advisory::Maker;

use super::pattern::Literals;
use super::vendors::{is_brand_of, is_filler};

/// A manufacturer.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Vendor {
    /// The name that the inventory shows.
    pub name: String,
    /// Other spellings, former names and acquired businesses.
    #[serde(default)]
    pub aliases: Vec<String>,
}

/// A product line.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Product {
    /// The name of its vendor.
    pub vendor: String,
    /// Its name.
    pub name: String,
    /// Other spellings, and the names of its models.
    #[serde(default)]
    pub aliases: Vec<String>,
    /// Part numbers and abbreviations, each with the name under which it is matched against advisories.
    #[serde(default)]
    pub synonyms: BTreeMap<String, String>,
    /// Its device class.
    pub class: String,
    /// It sustains a patient's life.
    #[serde(default)]
    pub life_support: bool,
    /// Its names are ambiguous unless the vendor is known.
    #[serde(default)]
    pub needs_vendor: bool,
    /// The document that names it.
    pub source: String,
}

/// A text reduced to lower-case letters and digits.
struct Folded {
    text: String,
    /// The offsets at which a run of letters or of digits starts, and the length of the text.
    bounds: Vec<usize>,
}

impl Folded {
    fn new(original: &str) -> Self {
        let (mut text, mut bounds) =
            (String::with_capacity(original.len()), Vec::with_capacity(16));
        let mut previous = None;
        for letter in original.chars() {
            let kind = letter.is_alphanumeric().then_some(letter.is_ascii_digit());
            if kind.is_some() && kind != previous {
                bounds.push(text.len());
            }
            match kind {
                Some(_) if letter.is_ascii() => text.push(letter.to_ascii_lowercase()),
                Some(_) => text.extend(letter.to_lowercase().map(without_accent)),
                None => {}
            }
            previous = kind;
        }
        bounds.push(text.len());
        Self { text, bounds }
    }

    fn part(&self, start: usize, end: usize) -> &str {
        self.text.get(start..end).unwrap_or_default()
    }
}

pub fn without_accent(letter: char) -> char {
    let vowels = [("àáâäå", 'a'), ("èéêë", 'e'), ("íï", 'i'), ("óôöø", 'o'), ("úü", 'u')];
    vowels.iter().find(|(forms, _)| forms.contains(letter)).map_or(letter, |(_, plain)| *plain)
}

/// An index of vendors and products.
#[derive(Debug, Default)]
pub struct Catalogue {
    /// Maps each folded name and alias to the vendor's name.
    vendors: HashMap<String, String>,
    products: Vec<Product>,
    /// The distinct vendors of the products.
    makers: Vec<(String, Maker)>,
    /// Finds a folded name, and gives the product's position and the name as written.
    names: Option<Literals<(usize, String)>>,
}

impl Catalogue {
    pub(super) fn new(listed: &[Vendor], products: Vec<Product>) -> Result<Self, String> {
        let fold = |name: &str| match Folded::new(name).text {
            text if text.is_empty() => Err(format!("the name '{name}' has no letter or digit")),
            text => Ok(text),
        };
        let mut vendors = HashMap::new();
        for Vendor { name, aliases } in listed {
            for alias in aliases.iter().chain([name]) {
                if let Some(other) =
                    vendors.insert(fold(alias)?, name.clone()).filter(|one| one != name)
                {
                    return Err(format!("'{alias}' names two vendors: {other} and {name}"));
                }
            }
        }
        let mut names = Vec::new();
        for (at, product) in products.iter().enumerate() {
            for name in [&product.name].into_iter().chain(&product.aliases) {
                names.push(((at, name.clone()), fold(name)?.into_bytes()));
            }
        }
        let names = (!names.is_empty()).then(|| Literals::new(names)).transpose()?;
        let makers: BTreeSet<_> = products.iter().map(|product| &product.vendor).collect();
        let makers = makers.into_iter().map(|name| (name.clone(), Maker::read(name))).collect();
        Ok(Self { vendors, products, makers, names })
    }

    /// The vendors that have products, each with its parsed name.
    pub fn makers(&self) -> &[(String, Maker)] {
        &self.makers
    }

    /// All product lines.
    #[must_use]
    pub fn products(&self) -> &[Product] {
        &self.products
    }

    /// The normalised name of a listed vendor. Trailing words such as `Systems, Inc.` are ignored.
    #[must_use]
    pub fn vendor(&self, name: &str) -> Option<&str> {
        if self.vendors.is_empty() {
            return None;
        }
        let folded = Folded::new(name);
        for [start, end] in folded.bounds.array_windows().rev() {
            let found = self.vendors.get(folded.part(0, *end));
            if found.is_some() || !is_filler(folded.part(*start, *end)) {
                return found.map(String::as_str);
            }
        }
        None
    }

    /// The product with the longest name in `text`, and that name.
    ///
    /// An ambiguous name counts only if `is_vendor` accepts the product's vendor or the text
    /// starts with that vendor's name.
    #[must_use]
    pub fn product(
        &self,
        text: &str,
        is_vendor: impl Fn(&str) -> bool,
    ) -> Option<(&Product, &str)> {
        let names = self.names.as_ref()?;
        let folded = Folded::new(text);
        let starts_with = |vendor: &str| {
            let mut named =
                folded.bounds.iter().filter_map(|end| self.vendors.get(folded.part(0, *end)));
            named.any(|brand| is_brand_of(brand, vendor))
        };
        let found = names.find(&folded.text).filter_map(|((at, spelling), hit)| {
            let product = self.products.get(*at)?;
            let counts = folded.bounds.contains(&hit.start)
                && folded.bounds.contains(&hit.end)
                && (!product.needs_vendor
                    || is_vendor(&product.vendor)
                    || starts_with(&product.vendor));
            counts.then_some((hit.len(), product, spelling.as_str()))
        });
        found.min_by_key(|(length, ..)| Reverse(*length)).map(|(_, product, name)| (product, name))
    }
}
