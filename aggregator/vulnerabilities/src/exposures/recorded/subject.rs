//! Compares a product that has only a vendor and a name with the keys of CVE records.

use std::sync::OnceLock;

use wardmesh_domain::advisory::Maker;
use wardmesh_inventory::classify::{Knowledge, is_filler};
use wardmesh_inventory::words::{fold, is_among, texts};

use crate::advisories::company::Company;
use crate::advisories::entry::Entry;
use crate::advisories::identifier::{Identifier, spelled, split_key};
use crate::advisories::likeness::Likeness;
use crate::advisories::name::{Lexicon, Name};
use crate::advisories::resemblance::{STRONG, Terms};
use crate::advisories::vocabulary::{GENERIC, WEAK};
use crate::exposures::installed;
use crate::exposures::software::{Kind, Software};

/// Words after a maker's name that do not make it another one.
const DESCRIPTORS: &str = "community corporation developers foundation group holdings incorporated industries networks org \
    project software solutions systems team technologies technology";

/// The readings of a vendor's name that are equal for two spellings of one maker.
pub(in crate::exposures) fn readings(knowledge: &Knowledge, vendor: &str) -> Vec<Maker> {
    let spaced = vendor.replace('_', " ");
    let mut words = texts(&spaced);
    words.retain(|word| word != "the");
    let mut all = Company::read(knowledge, &spaced).0;
    while !words.is_empty() {
        all.push(Maker::read(&words.concat()));
        if words.pop_if(|last| is_filler(last) || is_among(last, DESCRIPTORS)).is_none() {
            break;
        }
    }
    all.retain(|maker| maker.is(maker));
    all
}

/// Whether a name has the words of another, with one of them shortened: `Systems Mgr`.
fn is_abbreviated(short: &[String], long: &[String]) -> bool {
    fn only_other<'a>(one: &'a [String], other: &[String]) -> Option<&'a String> {
        let mut own = one.iter().filter(|word| !other.contains(word));
        own.next().filter(|_| own.next().is_none())
    }
    let Some((word, full)) = only_other(short, long).zip(only_other(long, short)) else {
        return false;
    };
    let mut letters = full.chars();
    short.len() > 1
        && word.len() > 2
        && word.len() + 2 < full.len()
        && full.chars().all(char::is_alphabetic)
        && word.chars().next() == full.chars().next()
        && word.chars().all(|letter| letters.any(|other| other == letter))
}

/// Whether a folded name is another one and a kind of product, even without a space: `pcainfusion`.
fn adds_only_a_kind(long: &str, short: &str) -> bool {
    long.strip_prefix(short).is_some_and(|rest| rest.len() > 4 && is_among(rest, GENERIC))
}

/// A name in the forms that are compared. One model is compared with every product of its maker.
#[derive(Debug)]
struct Spelling {
    words: Vec<String>,
    folded: String,
}

impl Spelling {
    fn of(text: &str) -> Self {
        Self { words: texts(text), folded: fold(text) }
    }
}

/// The letters of some words, without a copy.
fn letters(words: &[String]) -> impl Iterator<Item = u8> {
    words.iter().flat_map(|word| word.bytes())
}

/// The product in a CPE key or a named key.
#[derive(Debug)]
pub(super) struct Named {
    vendor: Vec<String>,
    text: String,
    spelling: OnceLock<Spelling>,
    entry: OnceLock<Entry>,
}

impl Named {
    pub(super) fn of(key: &str) -> Option<Self> {
        let (vendor, name) = split_key(key)?;
        Some(Self {
            vendor: texts(vendor),
            text: spelled(name),
            spelling: OnceLock::new(),
            entry: OnceLock::new(),
        })
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn terms(&self) -> Terms {
        Terms::read(&self.vendor.join(" "), &self.text)
    }

    /// The folded names under which a product without a vendor may appear.
    pub(super) fn lookups(&self) -> [String; 2] {
        [fold(&self.text), self.vendor.concat() + &fold(&self.text)]
    }
}

/// An installed product that is matched by name.
#[derive(Debug)]
pub(in crate::exposures) struct Subject {
    is_model: bool,
    vendor: String,
    name: String,
    pub(in crate::exposures) makers: Vec<Maker>,
    /// The words of its vendor, and its name.
    spelling: OnceLock<(Vec<String>, Spelling)>,
    parsed: OnceLock<(Lexicon, Name)>,
    terms: OnceLock<Terms>,
}

impl Subject {
    /// The watch-list keys of a software's subjects. A package has none: its name says nothing about its maker.
    pub(in crate::exposures) fn keys(software: &Software) -> Vec<String> {
        let is_package = |one: &Identifier| {
            one.is_language_package() || Identifier::is_distributed(&one.package)
        };
        // An SBOM's supplier and name may lead to a CPE name that the catalogue lacks.
        if software.known.is_some() && (!software.is_from_sbom() || software.vendors.is_empty())
            || software.windows.is_some()
            || software.identifiers.iter().any(is_package)
        {
            return Vec::new();
        }
        let kind = if software.kind == Kind::Firmware { "model" } else { "name" };
        let vendors = software
            .vendors
            .iter()
            .map(String::as_str)
            .chain(software.vendors.is_empty().then_some(""));
        let key = |vendor: &str| {
            format!("{kind}:{}:{}", vendor.replace(':', " "), software.installed.name)
        };
        vendors.map(key).collect()
    }

    pub(super) fn read(knowledge: &Knowledge, key: &str) -> Option<Self> {
        let (kind, rest) =
            key.split_once(':').filter(|(kind, _)| matches!(*kind, "model" | "name"))?;
        let (vendor, name) = rest.split_once(':')?;
        Some(Self::new(knowledge, kind == "model", vendor, name))
    }

    pub(in crate::exposures) fn of_model(knowledge: &Knowledge, vendor: &str, name: &str) -> Self {
        Self::new(knowledge, true, vendor, name)
    }

    fn new(knowledge: &Knowledge, is_model: bool, vendor: &str, name: &str) -> Self {
        let mut makers = readings(knowledge, vendor);
        if is_model {
            makers.extend(installed::makers(
                knowledge,
                Some(vendor).filter(|one| !one.is_empty()).as_slice(),
                name,
            ));
        }
        // NVD knows `Oracle America` as `oracle`, and `Hewlett Packard Enterprise` as `hpe`.
        let mut words = texts(vendor);
        words.retain(|word| word != "the");
        let starts = (1..words.len().min(4))
            .map(|end| words[..end].concat())
            .filter(|start| start.len() > 2);
        let initials =
            words.iter().filter(|word| !is_filler(word)).filter_map(|word| word.chars().next());
        let initials = Some(initials.collect::<String>()).filter(|letters| letters.len() > 1);
        // `International Business Machines Corporation` consists of words that other names only end in.
        let acronyms = (3..=words.len().min(4))
            .map(|end| words[..end].iter().filter_map(|word| word.chars().next()).collect());
        makers.extend(starts.chain(initials).chain(acronyms).map(|name| Maker::read(&name)));
        Self {
            is_model,
            vendor: vendor.to_owned(),
            name: name.to_owned(),
            makers,
            spelling: OnceLock::new(),
            parsed: OnceLock::new(),
            terms: OnceLock::new(),
        }
    }

    /// Whether it is a model for which a product of its maker is a strong candidate.
    pub(super) fn resembles(&self, product: &Terms) -> bool {
        let own = || self.terms.get_or_init(|| Terms::read(&self.vendor, &self.name));
        self.is_model && own().resemblance(product) >= STRONG
    }

    /// The folded name of a product without a vendor.
    pub(super) fn lookup(&self) -> Option<String> {
        self.vendor.is_empty().then(|| fold(&self.name))
    }

    /// Compares it with a key that has its folded name, and whose maker may be any.
    pub(super) fn by_name_alone(&self, named: &Named) -> Option<Likeness> {
        let (own, vendor) = (fold(&self.name), named.vendor.concat());
        let is_distinct = own.len() > 3 && !is_among(&own, WEAK) && !is_among(&own, GENERIC);
        match () {
            () if own.len() > 2
                && (own.starts_with(&vendor) && !vendor.is_empty() || vendor.starts_with(&own)) =>
            {
                Some(Likeness::Same)
            }
            () => (is_distinct && !self.is_model).then_some(Likeness::Kind),
        }
    }

    /// Compares it with a key of the same maker. `Kind` stands for its family.
    pub(super) fn likeness(&self, knowledge: &Knowledge, named: &Named) -> Option<Likeness> {
        let (vendor, spelling) =
            self.spelling.get_or_init(|| (texts(&self.vendor), Spelling::of(&self.name)));
        let is_maker = |word: &String| {
            vendor.contains(word)
                || named.vendor.contains(word)
                || word.bytes().eq(letters(&named.vendor))
        };
        let start = |words: &[String]| words.iter().position(|word| !is_maker(word)).unwrap_or(0);
        let own = &spelling.words[start(&spelling.words)..];
        let is_equal = |name: &Spelling| {
            let other = &name.words[start(&name.words)..];
            let count = |words: &[String], word| words.iter().filter(|one| *one == word).count();
            let is_reordered = || {
                own.len() == other.len()
                    && own.iter().all(|word| count(own, word) == count(other, word))
            };
            let begins_alike = letters(own).zip(letters(other)).all(|(one, other)| one == other);
            let is_spelt_alike = || {
                let [short, long] = [own, other].map(<[String]>::concat);
                short == long || self.is_model && own.len() > 1 && adds_only_a_kind(&long, &short)
            };
            begins_alike && is_spelt_alike() || name.folded == spelling.folded || is_reordered()
        };
        let whole = named.spelling.get_or_init(|| Spelling::of(&named.text));
        // Numbering authorities list several products in one name.
        if is_equal(whole)
            || named.text.contains(", ")
                && named.text.split(", ").any(|part| is_equal(&Spelling::of(part)))
        {
            return Some(Likeness::Same);
        }
        if is_abbreviated(own, &whole.words[start(&whole.words)..]) {
            return Some(Likeness::Kind);
        }
        if !self.is_model {
            return None;
        }
        let (lexicon, name) = self.parsed.get_or_init(|| {
            let lexicon = Lexicon::new(knowledge, Company(self.makers.clone()), &self.vendor);
            let name = lexicon.name(&self.name);
            (lexicon, name)
        });
        let products = &named.entry.get_or_init(|| Entry::read(lexicon, &named.text, "")).products;
        match products.likeness(name, &Name::default())? {
            Likeness::Same if !products.is_model(name) => Some(Likeness::Kind),
            likeness => Some(likeness),
        }
    }

    /// Whether a key names a whole product line of the catalogue.
    pub(super) fn is_line(named: &Named) -> bool {
        named.entry.get().is_some_and(|entry| entry.products.is_line())
    }
}
