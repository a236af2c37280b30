//! Recognises a manufacturer under its short, legal, former and brand names.

use wardmesh_domain::advisory::Maker;
use wardmesh_inventory::classify::{Knowledge, is_filler};
use wardmesh_inventory::words::{is_among, spell, split};

/// Limits the companies in one vendor field, and the words of each.
const NAMES_MAX: usize = 8;

/// Every reading of one or more vendor names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Company(pub(crate) Vec<Maker>);

impl Company {
    /// Reads a vendor field, which may name several companies.
    pub(crate) fn read(knowledge: &Knowledge, text: &str) -> Self {
        let parts = text.split([',', '(', ')', '/', ';']).flat_map(|part| part.split(" and "));
        let mut company = Self::default();
        company.add(text);
        for part in [text].into_iter().chain(parts).take(NAMES_MAX) {
            let mut words = split(part);
            words.truncate(NAMES_MAX);
            let starts = (1..=words.len()).rev().map(|end| spell(&words[..end]));
            starts
                .filter_map(|start| catalogued(knowledge, &start))
                .take(1)
                .for_each(|name| company.add(name));
            let is_descriptor = |word: &str| {
                is_filler(word) || is_among(word, "health instruments laboratories solutions")
            };
            while words.pop_if(|last| is_descriptor(&last.text)).is_some() {}
            // Brackets and short trailing parts name a country or a legal form.
            if text.starts_with(part)
                || part.trim().len() > 3 && !text.contains(&format!("({part}"))
            {
                company.add(&words.into_iter().map(|word| word.text).collect::<String>());
            }
        }
        company
    }

    /// The manufacturer that a model name starts with, or that the catalogue gives for it.
    pub(crate) fn of_model(knowledge: &Knowledge, model: &str) -> Self {
        let mut company =
            Self::of_product(knowledge, model).unwrap_or_else(|| Self::read(knowledge, model));
        let words = split(model);
        (1..words.len().min(NAMES_MAX)).for_each(|end| company.add(&spell(&words[..end])));
        company
    }

    /// The manufacturer of a catalogued product whose name is unmistakable.
    pub(crate) fn of_product(knowledge: &Knowledge, text: &str) -> Option<Self> {
        let (product, _) = knowledge.catalogues().find_map(|one| one.product(text, |_| false))?;
        Some(Self::read(knowledge, &product.vendor))
    }

    fn add(&mut self, name: &str) {
        let maker = Maker::read(name);
        // An empty name does not even match itself.
        if maker.is(&maker) && !self.0.contains(&maker) {
            self.0.push(maker);
        }
    }

    pub(crate) fn is(&self, other: &Self) -> bool {
        other.0.iter().any(|maker| self.has(maker))
    }

    pub(crate) fn has(&self, maker: &Maker) -> bool {
        self.0.iter().any(|own| own.is(maker))
    }
}

pub(super) fn catalogued<'a>(knowledge: &'a Knowledge, name: &str) -> Option<&'a str> {
    knowledge.catalogues().find_map(|catalogue| catalogue.vendor(name))
}
