//! Expands a product field that names several products: lists, alternatives, brackets and exceptions.

use wardmesh_inventory::words::{brackets, cut, fold, has_digit};

use super::likeness::Likeness;
use super::name::{Lexicon, Name};
use super::vocabulary::names_part;

#[derive(Clone, Debug, Default)]
pub struct Variants {
    names: Vec<Name>,
    /// Folded abbreviations from brackets, which must be the whole installed name.
    abbreviations: Vec<String>,
    exceptions: Vec<Name>,
}

impl Variants {
    pub(super) fn add(&mut self, lexicon: &Lexicon, text: &str) {
        let (text, exceptions) =
            cut(text, &["not including ", "excluding ", "except "]).unwrap_or((text, ""));
        self.exceptions.extend(list(exceptions).map(|one| lexicon.name(one)));
        let (mut main, remarks) = brackets(text);
        let head = lexicon.name(&main).head().unwrap_or_default().to_owned();
        let is_part = names_part(&main);
        for remark in remarks {
            let codes = Name::prose(&remark).codes;
            let other = match cut(&remark, &["including", "incl."]) {
                Some((_, models)) if has_digit(models) => format!("{head} {models}"),
                // `MX (MX400-550)` covers only that series.
                _ if !has_digit(&main) && codes.iter().any(|code| code.series.is_some()) => {
                    main = format!("{main} {remark}");
                    continue;
                }
                _ if remark.split(' ').count() <= 3
                    && codes.iter().any(|code| code.number.len() > 3) =>
                {
                    remark
                }
                _ => {
                    self.abbreviations.extend(Some(fold(&remark)).filter(|short| short.len() > 2));
                    continue;
                }
            };
            self.names.push(Name { is_part, ..lexicon.name(&other) });
        }
        let class = |text: &str| lexicon.product(text).map(|(product, _)| &product.class);
        if let Some((host, module)) = cut(&main, &[" with "])
            && class(host).is_some()
            && class(host) == class(module)
        {
            self.add_host(lexicon, host);
            self.names.push(lexicon.name(module.trim_start_matches("installed")));
            return;
        }
        let is_list = list(&main).all(|one| class(one).is_some());
        let products: Vec<&str> = if is_list { list(&main).collect() } else { vec![&main] };
        self.names
            .extend(products.into_iter().flat_map(alternatives).map(|one| lexicon.name(&one)));
    }

    /// Adds a product that contains the affected one.
    pub(super) fn add_host(&mut self, lexicon: &Lexicon, text: &str) {
        self.names.push(Name { is_part: true, ..lexicon.name(text) });
    }

    pub(crate) fn likeness(&self, own: &Name, title: &Name) -> Option<Likeness> {
        let abbreviated = self.abbreviations.iter().any(|short| *short == own.folded());
        let found = self.names.iter().filter_map(|name| name.likeness(own, title));
        let found = found.chain(abbreviated.then_some(Likeness::Same)).min()?;
        match self.exceptions.iter().find(|name| name.likeness(own, title) == Some(Likeness::Same))
        {
            // `Venue 40 R1-3` excepts only some units of the Venue 40.
            Some(name) if name.codes.len() > own.codes.len() || !own.is_model(name) => {
                Some(Likeness::Series)
            }
            Some(_) => None,
            None => Some(found),
        }
    }

    /// Whether one of the names is that very model, and no wider series.
    pub(crate) fn is_model(&self, own: &Name) -> bool {
        self.names.iter().any(|name| name.is_model(own))
    }

    /// Whether one of the names is that model, or has the number of that catalogued model. A range also covers numbers of no model.
    pub(crate) fn settles(&self, own: &Name) -> bool {
        let has_number = |name: &Name| {
            name.codes.iter().any(|named| own.codes.iter().any(|code| code.number == named.number))
                && name.likeness(own, &Name::default()) == Some(Likeness::Same)
        };
        self.is_model(own)
            || self.abbreviations.contains(&own.folded())
            || own.line.is_some() && !own.codes.is_empty() && self.names.iter().any(has_number)
    }

    /// Whether it leaves out that very model.
    pub(crate) fn excepts(&self, own: &Name) -> bool {
        self.exceptions.iter().any(|name| own.is_model(name))
    }

    /// Whether one of the names is a product line of the catalogue and nothing more.
    pub(crate) fn is_line(&self) -> bool {
        self.names.iter().any(|Name { line, terms, codes, .. }| {
            codes.is_empty()
                && line
                    .as_ref()
                    .is_some_and(|line| terms.iter().all(|term| line.words.contains(term)))
        })
    }

    pub(crate) fn has(&self, word: &str) -> bool {
        self.names.iter().chain(&self.exceptions).any(|name| name.has(word))
    }
}

fn list(text: &str) -> impl Iterator<Item = &str> {
    let items =
        text.split(',').flat_map(|item| item.split(" and ")).flat_map(|item| item.split(" / "));
    items.filter(|item| !item.trim().is_empty())
}

/// Expands `Ultrasound EPIQ/Affiniti`. Short alternatives such as `PET/CT` are one name.
fn alternatives(text: &str) -> Vec<String> {
    let mut words: Vec<&str> = text.split_whitespace().collect();
    // A heading precedes the product in `Alaris Gateway Workstation Alaris GS`.
    let start = words.iter().rposition(|word| Some(word) == words.first()).unwrap_or(0);
    if words.len() - start > 1 && !words[..start].iter().any(|word| has_digit(word)) {
        words.drain(..start);
    }
    let is_choice = |word: &&&str| {
        word.contains('/') && word.split('/').all(|one| one.len() > 3 && !has_digit(one))
    };
    let text = words.join(" ");
    match words.iter().find(is_choice) {
        Some(choice) => choice.split('/').map(|one| text.replacen(*choice, one, 1)).collect(),
        None => vec![text],
    }
}
