//! Resolves a product name through the catalogue into its product line, terms and model codes.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::classify::catalogue::Product;
use wardmesh_inventory::words::{Word, find, fold, has_digit, is_among, spell, split};

use super::company::{Company, catalogued};
use super::vocabulary::{ABBREVIATIONS, GENERIC, WEAK, names_part};

/// Words of a name that are compared. The longest name in CISA's medical advisories has 30.
const WORDS_MAX: usize = 64;

/// A model designation such as `MX450`, `8015` or `150c`, or a series such as `MX400-MX850`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Code {
    pub(super) prefix: String,
    pub(super) number: String,
    pub(super) suffix: String,
    pub(super) series: Option<(u64, u64)>,
}

/// A product line of the catalogue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Line {
    pub(super) name: String,
    pub(super) words: Vec<String>,
    pub(super) class: String,
    /// The document that names the line.
    pub(super) source: String,
}

#[derive(Clone, Debug, Default)]
pub struct Name {
    pub(super) words: Vec<Word>,
    /// The words that identify the product, other than its vendor and codes.
    pub(super) terms: Vec<String>,
    pub(super) codes: Vec<Code>,
    pub(super) line: Option<Line>,
    pub(super) is_part: bool,
}

/// One company's part of the product catalogue.
#[derive(Debug)]
pub struct Lexicon {
    knowledge: Knowledge,
    pub(crate) company: Company,
    vendor: Vec<Word>,
    /// The catalogue's vendors that belong to the company.
    brands: BTreeSet<String>,
    /// Folded spellings and their replacements.
    synonyms: Vec<(String, Vec<Word>)>,
    /// Full names by their folded endings; `None` where two product lines share an ending.
    endings: BTreeMap<String, Option<(String, Vec<Word>)>>,
}

/// The catalogue's vendors that belong to a company.
pub(crate) fn brands(knowledge: &Knowledge, company: &Company) -> BTreeSet<String> {
    let makers = knowledge.catalogues().flat_map(|catalogue| catalogue.makers());
    makers.filter(|(_, maker)| company.has(maker)).map(|(name, _)| name.clone()).collect()
}

impl Lexicon {
    pub(crate) fn new(knowledge: &Knowledge, company: Company, vendor: &str) -> Self {
        let products = knowledge.catalogues().flat_map(|catalogue| catalogue.products());
        let brands = brands(knowledge, &company);
        let (mut synonyms, mut endings) = (Vec::new(), BTreeMap::new());
        for product in products.filter(|product| brands.contains(&product.vendor)) {
            synonyms.extend(product.synonyms.iter().map(|(from, to)| (fold(from), split(to))));
            for name in
                [&product.name].into_iter().chain(&product.aliases).chain(product.synonyms.values())
            {
                let words = split(name);
                for at in (1..words.len()).filter(|at| words[*at].gap.is_some()) {
                    let known = endings.entry(distinctive(&words[at..]));
                    let known =
                        known.or_insert_with(|| Some((product.name.clone(), words.clone())));
                    known.take_if(|(line, _)| *line != product.name);
                }
            }
        }
        endings.retain(|ending, _| ending.len() > 2 && !is_among(ending, WEAK));
        Self {
            knowledge: knowledge.clone(),
            company,
            vendor: split(vendor),
            brands,
            synonyms,
            endings,
        }
    }

    pub(crate) fn of(knowledge: &Knowledge, vendor: &str) -> Self {
        Self::new(knowledge, Company::read(knowledge, vendor), vendor)
    }

    /// Whether the catalogue lists medical products of the company.
    pub(crate) fn has_products(&self) -> bool {
        !self.brands.is_empty()
    }

    pub(super) fn product(&self, text: &str) -> Option<(&Product, &str)> {
        let is_own = |vendor: &str| self.brands.contains(vendor);
        let mut found = self.knowledge.catalogues().filter_map(|one| one.product(text, is_own));
        found.find(|(product, _)| is_own(&product.vendor))
    }

    pub(crate) fn name(&self, text: &str) -> Name {
        let mut words = split(text);
        words.truncate(WORDS_MAX);
        expand(&mut words);
        // Cisco's part numbers end in `K9` if the product has encryption. It names no model.
        let is_k9 = |[k, nine]: &[Word; 2]| k.text == "k" && nine.text == "9" && nine.gap.is_none();
        if self.vendor.iter().any(|word| word.text == "cisco")
            && let Some(at) = words.array_windows().position(is_k9)
        {
            words.drain(at..at + 2);
        }
        for (from, to) in &self.synonyms {
            // `35700BAX` is not the start of `35700BAX2`.
            let run = find(&words, from)
                .filter(|run| words.get(run.end).is_none_or(|next| next.gap.is_some()));
            if let Some(run) = run {
                words.splice(run, to.clone());
            }
        }
        if self.product(&spell(&words)).is_none() {
            self.complete(&mut words);
        }
        let line = self
            .product(&spell(&words))
            .map(|(product, alias)| respell(&mut words, product, alias));
        let brand = self.brand_length(&words);
        let (mut terms, codes) = parse(&words[brand..]);
        if terms.is_empty() && codes.is_empty() {
            match line {
                Some(_) => terms = parse(&words).0,
                None => drop(words.drain(..brand)),
            }
        }
        Name { words, terms, codes, line, is_part: names_part(text) }
    }

    /// Gives the ending of a catalogued name its beginning. A model number may follow, as in `iCT 256`.
    fn complete(&self, words: &mut Vec<Word>) {
        let start = self.brand_length(words);
        let is_numbered = words.last().is_some_and(|last| last.is_number() && last.gap.is_some());
        let ends = [words.len()].into_iter().chain(is_numbered.then(|| words.len() - 1));
        let full = |end: usize| self.endings.get(&distinctive(words.get(start..end)?))?.as_ref();
        if let Some((end, (_, full))) = ends.into_iter().find_map(|end| Some((end, full(end)?))) {
            words.splice(..end, full.clone());
        }
    }

    /// The device class of a catalogued product.
    pub(crate) fn class(&self, text: &str) -> Option<String> {
        self.name(text).line.map(|line| line.class)
    }

    /// One spelling for a catalogued model: its line and its codes. `None` if the text says more than these.
    pub(crate) fn standard_name(&self, text: &str) -> Option<String> {
        let name = self.name(text);
        let line = name.line.as_ref().filter(|_| !name.is_part)?;
        let is_of_line = |term: &String| line.words.contains(term) || name.abbreviates_line(term);
        let codes = name.codes.iter().filter(|code| !line.words.contains(&code.number));
        let codes = codes
            .map(|code| format!(" {}{}{}", code.prefix, code.number, code.suffix).to_uppercase());
        name.terms
            .iter()
            .all(is_of_line)
            .then(|| format!("{}{}", line.name, codes.collect::<String>()))
    }

    /// The number of leading words that name the company. At least one word remains.
    fn brand_length(&self, words: &[Word]) -> usize {
        let mut length = 0;
        loop {
            let rest = &words[length..];
            let shared =
                rest.iter().zip(&self.vendor).take_while(|(a, b)| a.text == b.text).count();
            let is_brand = |end: &usize| {
                catalogued(&self.knowledge, &spell(&rest[..*end]))
                    .is_some_and(|name| self.brands.contains(name))
            };
            let next = (1..rest.len().min(4)).find(is_brand).unwrap_or(0).max(shared);
            if next == 0 || rest.get(next).is_none_or(|word| word.gap.is_none()) {
                return length;
            }
            length += next;
        }
    }
}

impl Name {
    /// Reads running text, such as a title, without the catalogue.
    pub fn prose(text: &str) -> Self {
        let words = split(text);
        Self { codes: parse(&words).1, words, ..Self::default() }
    }
}

/// Writes out the abbreviations after the first word. One before a number is part of a code, as in `WS80A`.
fn expand(words: &mut [Word]) {
    for at in 1..words.len() {
        let is_code = words[at].gap.is_none() || words.get(at + 1).is_some_and(Word::is_number);
        let known = ABBREVIATIONS.iter().find(|(short, _)| *short == words[at].text);
        if let Some((_, full)) = known.filter(|_| !is_code) {
            words[at].text = (*full).to_owned();
        }
    }
}

fn distinctive(words: &[Word]) -> String {
    words.iter().map(|word| word.text.as_str()).filter(|word| !is_among(word, GENERIC)).collect()
}

/// Gives an alias the catalogue's spacing. An alias that does not resemble its line gains the line's name.
fn respell(words: &mut Vec<Word>, product: &Product, alias: &str) -> Line {
    let (line, spelling) = (split(&product.name), split(alias));
    if let Some(run) = find(words, &fold(alias)) {
        let replacement = match (line.first() == spelling.first(), has_digit(alias)) {
            (true, _) => spelling,
            (false, true) => [line.clone(), spelling].concat(),
            (false, false) => line.clone(),
        };
        words.splice(run, replacement);
    }
    let words = line.into_iter().map(|word| word.text).collect();
    Line {
        name: product.name.clone(),
        words,
        class: product.class.clone(),
        source: product.source.clone(),
    }
}

/// Separates terms from model codes.
fn parse(words: &[Word]) -> (Vec<String>, Vec<Code>) {
    let (mut terms, mut codes) = (Vec::new(), Vec::<Code>::new());
    let (mut rest, mut follows_code) = (words.iter().peekable(), false);
    while let Some(word) = rest.next() {
        let is_generic = is_among(&word.text, GENERIC);
        let is_prefixed = |next: &&Word| {
            next.is_number()
                && if next.gap.is_none() {
                    word.text.len() <= 4
                } else {
                    word.text.len() <= 2 && !is_generic
                }
        };
        let (prefix, number) = if word.is_number() {
            ("", word)
        } else if let Some(number) = rest.next_if(is_prefixed) {
            (word.text.as_str(), number)
        } else {
            terms.extend((!is_generic).then(|| word.text.clone()));
            follows_code = false;
            continue;
        };
        let suffix = std::iter::from_fn(|| rest.next_if(|next| next.gap.is_none()));
        let suffix: String = suffix.map(|word| word.text.as_str()).collect();
        let mut code =
            Code { prefix: prefix.to_owned(), number: number.text.clone(), suffix, series: None };
        if let ("x0" | "xx", Ok(hundreds)) = (code.suffix.as_str(), code.number.parse::<u16>()) {
            code.series = Some((u64::from(hundreds) * 100, u64::from(hundreds) * 100 + 99));
        }
        match (codes.last_mut().filter(|_| follows_code), word.gap) {
            (Some(last), Some('-')) if last.series_to(&code).is_some() => {
                last.series = last.series_to(&code);
                continue;
            }
            // `MX800/700`
            (Some(last), Some('/')) if prefix.is_empty() => code.prefix.clone_from(&last.prefix),
            _ => {}
        }
        // A magnet's field strength, as in `1.5T`, is no model.
        if !(code.suffix == "t" && code.number.contains('.')) {
            codes.push(code);
        }
        follows_code = true;
    }
    (terms, codes)
}

impl Code {
    /// `MP2-MP90` and `MX400-550` are series. `S7-1200` is one model.
    fn series_to(&self, end: &Self) -> Option<(u64, u64)> {
        let is_alike = end.prefix == self.prefix
            || end.prefix.is_empty() && end.number.len() == self.number.len();
        let (from, to) = (self.number.parse().ok()?, end.number.parse().ok()?);
        (is_alike && !self.prefix.is_empty() && from < to).then_some((from, to))
    }

    /// Whether it identifies a product of its vendor without a name.
    pub(super) fn is_distinctive(&self) -> bool {
        !self.prefix.is_empty() || self.number.len() >= 4
    }
}
