//! The released parameters of `/findings` as terms of the list of findings, with that route's own order.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::FindingId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::findings::{Finding, Severity};

use super::findings::{SCHEMA, passing};
use crate::lists::language::{Subject, Term, Test};
use crate::view::Pinned;

/// The findings that are filtered at once, so that a first page does not read them all.
const BATCH: usize = 128;

/// A selection of findings. The default selects all, newest first.
#[derive(Debug, Default)]
pub struct FindingQuery {
    terms: Vec<Term>,
    /// The findings that passed a `filter`; `None` without one.
    pub among: Option<BTreeSet<FindingId>>,
    /// Most severe first, and newest first within a severity.
    pub by_severity: bool,
    /// Leaves out a finding whose campaign or incident is selected too.
    pub nested: bool,
}

impl FindingQuery {
    fn require(&mut self, field: &str, tests: Vec<Test>) {
        let path = SCHEMA.path(field);
        debug_assert!(path.is_ok(), "findings have no field '{field}'");
        let path = path.ok().filter(|_| !tests.is_empty());
        self.terms.extend(path.map(|path| Term::literal(Subject::Field(path), tests)));
    }

    /// Requires one of some values in a field of the list. No value requires nothing.
    pub fn one_of(&mut self, field: &str, values: &[impl ToString]) {
        self.require(field, values.iter().map(|value| Test::Is(value.to_string())).collect());
    }

    /// Requires that a finding was raised or last seen at a time or later.
    pub fn active_since(&mut self, start: Timestamp) {
        self.require("active", vec![Test::Times(start..Timestamp::from_nanos(u64::MAX))]);
    }

    /// Requires a text, in any case, in the title, a host, the assignee or a note.
    pub fn containing(&mut self, text: &str) {
        self.terms.push(Term::literal(Subject::Word(text.to_lowercase()), Vec::new()));
    }

    /// A finding's place. Lists are in descending order of these bytes.
    pub fn key(&self, finding: &Finding) -> Vec<u8> {
        let severity = self.by_severity.then_some(finding.severity as u8);
        severity.into_iter().chain(finding.id.0.0.to_be_bytes()).collect()
    }

    /// One pass for each wanted severity, so that a first page needs no sort.
    fn passes(&self) -> Vec<Option<Severity>> {
        if !self.by_severity {
            return vec![None];
        }
        let is_wanted = |severity: &Severity| {
            let mut terms = self.terms.iter().filter(|term| term.name() == "severity");
            terms.all(|term| term.accepts(&severity.as_str().into()))
        };
        Severity::ALL.into_iter().rev().filter(is_wanted).map(Some).collect()
    }

    fn is_among(&self, id: FindingId) -> bool {
        self.among.as_ref().is_none_or(|ids| ids.contains(&id))
    }
}

impl Pinned<'_> {
    /// The findings that a query selects, in its order.
    pub fn select_findings<'q>(
        &'q self,
        query: &'q FindingQuery,
    ) -> impl Iterator<Item = Cow<'q, Finding>> {
        let ordered = query.passes().into_iter().flat_map(|pass| self.newest_findings(pass));
        let mut ordered = ordered.filter(|finding| query.is_among(finding.id));
        let batches = std::iter::from_fn(move || {
            let batch = Vec::from_iter(ordered.by_ref().take(BATCH));
            (!batch.is_empty()).then(|| passing(self, batch, &query.terms))
        });
        let mut wholes = BTreeMap::new();
        let mut is_selected = move |id| {
            *wholes.entry(id).or_insert_with(|| {
                let whole = self.finding(id).filter(|_| query.is_among(id));
                whole.is_some_and(|(whole, _)| !passing(self, vec![whole], &query.terms).is_empty())
            })
        };
        batches
            .flatten()
            .filter(move |finding| !(query.nested && self.is_nested(finding, &mut is_selected)))
    }
}
