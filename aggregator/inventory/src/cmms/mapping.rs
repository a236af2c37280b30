//! A person's mapping of a list's headings, statuses and descriptions, and the choice of those to ask about.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

use wardmesh_common::wording::STATUS_ADVICE;
use wardmesh_domain::documents::ListMapping;
use wardmesh_domain::state::inventory::evidence::VALUE_LENGTH_MAX;
use wardmesh_files::{Choices, plain};

use super::status::Status;
use super::{columns, values};
use crate::classify::Knowledge;
use crate::classify::catalogue::without_accent;

/// The class of a description that is no device class, such as a wheelchair.
pub(super) const NO_CLASS: &str = "none";

/// Columns, statuses or descriptions that a list remembers.
const REMEMBERED_MAX: usize = 1_000;

/// Unanswered texts that one preview asks about, and answered ones that it shows.
const ASKED_MAX: usize = 20;
const SHOWN_MAX: usize = 100;

/// The meanings that one import gives, each as `TEXT=MEANING`. An empty meaning is forgotten.
#[derive(Clone, Debug, Default)]
pub struct Meanings {
    pub statuses: Vec<String>,
    pub classes: Vec<String>,
}

/// A meaning that cannot be taken.
#[derive(Debug)]
pub struct Refusal {
    pub parameter: &'static str,
    pub cause: String,
}

/// Adds the choices of an import to those that its list remembers.
pub fn amend(
    mapping: &mut ListMapping,
    choices: &Choices,
    meanings: &Meanings,
    knowledge: &Knowledge,
) -> Result<(), Refusal> {
    let refusal = |parameter| move |cause| Refusal { parameter, cause };
    let choices = columns::with_aliases(choices);
    mapping.columns.retain(|(field, _)| !columns::is_chosen(&choices, field));
    mapping.columns.extend(choices.columns);
    mapping.columns.sort_by(|(one, _), (other, _)| one.cmp(other));
    if mapping.columns.len() > REMEMBERED_MAX {
        return Err(refusal("column")(format!("a list remembers at most {REMEMBERED_MAX}")));
    }
    let status = |name: &str| {
        let all = Status::ALL.map(Status::as_str).join(", ");
        let status = Status::named(name).map(|status| status.as_str().to_owned());
        status.ok_or(format!("'{name:.40}' is none of {all}"))
    };
    learn(&mut mapping.statuses, &meanings.statuses, key, status).map_err(refusal("status"))?;
    let class = |name: &str| match name {
        NO_CLASS => Ok(name.to_owned()),
        _ => values::class(name, knowledge).ok_or(format!(
            "'{name:.40}' is neither a device class such as infusion-pump, nor {NO_CLASS}"
        )),
    };
    learn(&mut mapping.classes, &meanings.classes, description_key, class).map_err(refusal("class"))
}

fn learn(
    known: &mut BTreeMap<String, String>,
    given: &[String],
    key_of: fn(&str) -> String,
    check: impl Fn(&str) -> Result<String, String>,
) -> Result<(), String> {
    for pair in given {
        let parts = pair.rsplit_once('=').filter(|(text, _)| text.len() <= VALUE_LENGTH_MAX);
        let parts = parts.map(|(text, meaning)| (key_of(text), meaning.trim()));
        match parts.filter(|(key, _)| !key.is_empty()) {
            None => {
                return Err(format!(
                    "'{pair:.80}' must be a text of the list, '=' and its meaning"
                ));
            }
            Some((key, "")) => known.remove(&key),
            Some((key, meaning)) => known.insert(key, check(meaning)?),
        };
    }
    match known.len() {
        ..=REMEMBERED_MAX => Ok(()),
        _ => Err(format!("a list remembers at most {REMEMBERED_MAX}")),
    }
}

/// A description without the number that tells its units apart.
pub(super) fn unnumbered(description: &str) -> &str {
    description.trim_end_matches(|sign: char| !sign.is_alphabetic() && sign != ')')
}

/// The letters and digits of a text, without the case and the accents that typists vary.
pub(super) fn key(text: &str) -> String {
    plain(text).chars().map(without_accent).collect()
}

pub(super) fn description_key(description: &str) -> String {
    key(unnumbered(description))
}

/// A status or description that only a person can explain.
#[derive(Clone, Debug)]
pub struct Usage {
    /// As its first row has it.
    pub text: String,
    pub rows: usize,
    /// `None` until a person gives one.
    pub meaning: Option<String>,
}

/// Counts the rows of each such text.
#[derive(Debug, Default)]
pub(super) struct Tally(HashMap<String, Usage>);

impl Tally {
    pub(super) fn count(&mut self, text: &str, meaning: Option<&str>) {
        let new = || Usage { text: text.to_owned(), rows: 0, meaning: meaning.map(str::to_owned) };
        self.0.entry(key(text)).or_insert_with(new).rows += 1;
    }

    /// The most frequent texts, those without a meaning first.
    pub(super) fn most_frequent(&self) -> Vec<Usage> {
        let mut all = Vec::from_iter(self.0.values());
        all.sort_unstable_by_key(|one| (Reverse(one.rows), &one.text));
        let asked = all.iter().filter(|one| one.meaning.is_none()).take(ASKED_MAX);
        let shown = all.iter().filter(|one| one.meaning.is_some()).take(SHOWN_MAX);
        asked.chain(shown).map(|one| (*one).clone()).collect()
    }

    /// The warning about the statuses without a meaning.
    pub(super) fn unknown_statuses(&self) -> Option<String> {
        let is_unknown = |one: &&Usage| one.meaning.is_none();
        let rows: usize = self.0.values().filter(is_unknown).map(|one| one.rows).sum();
        let frequent = self.most_frequent();
        let named = frequent
            .iter()
            .filter(is_unknown)
            .map(|one| format!("'{:.40}' ({})", one.text, one.rows));
        let named = Vec::from_iter(named).join(", ");
        let subject = match rows {
            0 => return None,
            1 => "1 row stays in service because its status is unknown".to_owned(),
            _ => format!("{rows} rows stay in service because their status is unknown"),
        };
        Some(format!("{subject}: {named}; say what each means {STATUS_ADVICE}"))
    }
}
