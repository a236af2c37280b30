//! Interprets one product entry. Its version field may also hold models, part numbers or a condition.

use wardmesh_domain::state::vulnerabilities::advisories::AdvisedProduct;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::version::Version;
use wardmesh_inventory::words::{brackets, cut, has_digit, mentions, split};

use super::name::Lexicon;
use super::range::{BYTES_MAX, Range};
use super::variants::Variants;
use super::vocabulary::names_part;

/// Words that rule out reading a version field as a list of models.
const QUALIFIERS: &str = "above after all before below between build earlier except later newer not older only \
    prior release rev shipped since through to until update version versions with without";

/// Remarks in brackets that neither widen nor narrow a range.
const ASIDES: [&str; 7] =
    ["discontinued", "end-of-life", "end of life", "global", "integrated into", "released", "u.s."];

#[derive(Clone, Debug, Default)]
pub struct Entry {
    /// The products to which the range applies.
    pub products: Variants,
    /// Models from the version field, which are affected in every version.
    pub models: Option<Variants>,
    pub range: Range,
    /// Advice on a further requirement that Wardmesh cannot observe.
    pub condition: Option<String>,
    /// The operating system of the units that are meant, as in `Windows 7-Based`.
    pub(crate) system: Option<String>,
}

/// The form of a product entry's versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coverage {
    /// Every version of the product, or of the listed models.
    All,
    /// Versions between bounds.
    Comparator,
    /// Individual versions.
    List,
    /// Text that cannot clear a device.
    NotUnderstood,
}

/// Classifies the versions of an entry that [`read`](super::read) returned.
#[must_use]
pub fn coverage(product: &AdvisedProduct) -> Coverage {
    let lexicon = Lexicon::of(&Knowledge::built_in(), &product.vendor);
    match Entry::read(&lexicon, &product.name, &product.versions) {
        _ if !product.understood => Coverage::NotUnderstood,
        entry if entry.models.is_some() || entry.range.is_all() => Coverage::All,
        entry if entry.range.is_list() => Coverage::List,
        _ => Coverage::Comparator,
    }
}

impl Entry {
    pub fn read(lexicon: &Lexicon, mut name: &str, versions: &str) -> Self {
        let mut entry = Self::default();
        if versions.len() <= BYTES_MAX {
            entry.models = models(lexicon, name, versions);
            entry.read_range(lexicon, versions);
        }
        if let Some((product, rest)) = cut(name, &[" windows "])
            && let Some((release, "")) = cut(rest, &["-based", " based"])
        {
            (name, entry.system) = (product, Some(format!("Windows {release}")));
        }
        // `IntelliSpace Portal 8.0.x`, in all versions.
        if let Some((product, release)) = name.rsplit_once(' ')
            && entry.range.is_all()
            && release.ends_with(".x")
        {
            (name, entry.range) = (product, Range::read(release));
        }
        entry.products.add(lexicon, name);
        entry
    }

    /// Adds another name of the product, such as its model number.
    pub(crate) fn add_name(&mut self, lexicon: &Lexicon, name: &str) {
        self.products.add(lexicon, name);
    }

    pub(crate) fn is_understood(&self) -> bool {
        self.range.is_complete || self.models.is_some()
    }

    fn read_range(&mut self, lexicon: &Lexicon, versions: &str) {
        // The brackets of Cisco's `12.2(55)SE5` hold no remark.
        let is_version =
            !versions.contains(' ') && versions.contains('(') && Version::read(versions).is_some();
        let (mut text, mut remarks) =
            if is_version { (versions.to_owned(), Vec::new()) } else { brackets(versions) };
        if text.is_empty() {
            text = remarks.pop().unwrap_or_else(|| "*".to_owned());
        }
        let mut text = text.as_str();
        if let Some((range, model)) =
            cut(text, &[" model "]).filter(|(_, model)| !model.contains(' '))
        {
            self.products.add(lexicon, model);
            text = range;
        }
        let mut is_complete = true;
        if let Some((range, rest)) =
            cut(text, &[" running on ", " on ", " with ", " only when ", " when "])
        {
            // The rest may continue the range: `1.0 on Linux, 2.0 on Windows`.
            is_complete =
                !(has_digit(rest) && (rest.contains([',', '|', ';']) || mentions(rest, "and or")));
            is_complete &= !range.trim_end().ends_with(['|', ',', ';'])
                && !mentions(range.rsplit(' ').next().unwrap_or_default(), "and or");
            self.require(text.get(range.len()..).unwrap_or_default());
            text = range;
        }
        for remark in &remarks {
            let lower = remark.to_lowercase();
            if names_part(remark) || lower.starts_with("with ") || lower.starts_with("only ") {
                self.require(remark);
            } else {
                is_complete &= ASIDES.iter().any(|aside| lower.starts_with(aside));
            }
        }
        self.range = Range::read(text);
        if !is_complete && self.range.is_all() {
            self.range = Range::default();
        }
        self.range.is_complete &= is_complete;
    }

    fn require(&mut self, text: &str) {
        let subject = if names_part(text) { "part" } else { "condition" };
        self.condition = Some(format!("check this {subject}: {}", text.trim()));
    }
}

/// Reads a version field as models, if it has a catalogued product, a part number or a model number.
fn models(lexicon: &Lexicon, name: &str, text: &str) -> Option<Variants> {
    let has_version =
        split(text).array_windows().any(|[v, number]| v.text == "v" && number.is_number());
    if text.contains(['<', '>', '=', '*', '.', ':']) || has_version || mentions(text, QUALIFIERS) {
        return None;
    }
    let items = || {
        text.split(['|', ','])
            .flat_map(|item| item.split(" and "))
            .map(str::trim)
            .filter(|item| !item.is_empty())
    };
    let is_model = |item: &str| {
        lexicon.product(item).is_some()
            || is_part_number(item)
            || !has_digit(name) && is_model_number(item)
    };
    if !items().any(is_model) {
        return None;
    }
    let mut models = Variants::default();
    for item in items() {
        if names_part(name) && item.contains(' ') {
            models.add_host(lexicon, item);
            models.add(lexicon, name);
        } else if is_part_number(item) {
            models.add(lexicon, name);
            models.add(lexicon, item);
        } else {
            models.add(lexicon, &format!("{name} {item}"));
            if lexicon.product(item).is_some() || !has_digit(item) {
                models.add(lexicon, item);
            }
        }
    }
    Some(models)
}

/// `MMT-1711` or `CR-IR 357`: capitals, a hyphen, and three or more digits.
fn is_part_number(item: &str) -> bool {
    let (letters, rest) = item.split_at(item.find(|c: char| c.is_ascii_digit()).unwrap_or(0));
    letters.len() > 3
        && letters.contains('-')
        && letters.chars().all(|c| c.is_ascii_uppercase() || "- ".contains(c))
        && !mentions(letters, wardmesh_inventory::version::LABELS)
        && rest.chars().take_while(char::is_ascii_digit).count() >= 3
}

/// `7100` or `650c`, but not a year.
fn is_model_number(item: &str) -> bool {
    let first = item.split(' ').next().unwrap_or_default();
    let digits = first.strip_suffix(|c: char| c.is_ascii_alphabetic()).unwrap_or(first);
    !digits.starts_with('0') && matches!(digits.parse(), Ok(100_u32..1_990 | 2_050..1_000_000))
}
