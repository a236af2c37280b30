//! The names of rules that are evaluated elsewhere and report through `state::alerts`.

use std::sync::LazyLock;

use wardmesh_common::rule::RuleName;

use super::super::catalogue::{self, CATALOGUE, Definition};
use super::super::{Rule, Subject, Verdict};

/// The catalogue's rules, except those that version 1 raised from signals.
static NAMES: LazyLock<Vec<RuleName>> = LazyLock::new(|| {
    let all = CATALOGUE.iter().map(|definition| definition.name);
    all.filter(|name| !super::signals::Noticed.names().contains(name)).collect()
});

/// Whether a rule compares a host with the baseline of normal behaviour.
#[must_use]
pub fn is_behaviour(rule: &str) -> bool {
    catalogue::find(rule).is_some_and(Definition::is_behaviour)
}

/// Whether a rule's findings consist of other findings.
#[must_use]
pub fn has_parts(rule: &str) -> bool {
    RuleName::find(rule).is_some_and(RuleName::has_parts)
}

pub(super) struct Alerted;

impl Rule for Alerted {
    fn cause(&self) -> &'static str {
        "alerted"
    }

    fn names(&self) -> &'static [RuleName] {
        &NAMES
    }

    fn since(&self) -> u16 {
        2
    }

    fn judge(&self, _: &Subject<'_>) -> Option<Verdict> {
        None
    }
}
