//! The list of detection rules, with the counts of the stored findings that the caller sees.

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::rule_name;
use wardmesh_domain::correlate::RULES;
use wardmesh_domain::state::detection::handling::Verdict;

use super::findings::is_pending;
use super::{ListQuery, Listed};
use crate::Error;
use crate::inventory::device_search::Search;
use crate::lists::language::{Cell, Row, Schema};
use crate::view::Pinned;

pub(super) static SCHEMA: Schema = Schema {
    name: "detection-rules",
    fields: FIELDS,
    filter: "",
    sort: "-findings,name",
    columns: "name,findings,pending,verdicts,false_share,exceptions,last_raised",
};

crate::fields! { for<'a> |rule: &'a Counted<'a>|
    "name" "Rule" Rule => rule.name;
    "findings" "Findings" Number => rule.findings;
    "pending" "Pending" Number => rule.pending;
    "verdicts" "With a verdict" Number => rule.verdicts.len();
    "true_positives" "True positives" Number => rule.count(Verdict::TruePositive);
    "benign" "Benign" Number => rule.count(Verdict::Benign);
    "false_positives" "False positives" Number => rule.count(Verdict::FalsePositive);
    "false_share" "False, % of verdicts" Number => (100 * rule.count(Verdict::FalsePositive)).checked_div(rule.verdicts.len());
    "exceptions" "Exceptions" Number => rule.exceptions;
    "last_raised" "Last raised" Time => rule.last_raised;
}

#[derive(Default)]
struct Counted<'a> {
    name: &'a str,
    findings: usize,
    pending: usize,
    verdicts: Vec<Verdict>,
    exceptions: usize,
    last_raised: Option<Timestamp>,
}

impl Counted<'_> {
    fn count(&self, wanted: Verdict) -> usize {
        self.verdicts.iter().filter(|one| **one == wanted).count()
    }
}

impl Row for Counted<'_> {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    fn text(&self) -> String {
        format!("{}\n{}", self.name, rule_name(self.name))
    }
}

pub(super) fn list(
    query: &ListQuery,
    view: &Pinned<'_>,
    _: Option<&Search<'_>>,
) -> Result<Listed, Error> {
    let site = query.site.as_ref();
    let findings = Vec::from_iter(
        view.findings().filter(|one| site.is_none_or(|site| one.sites.contains(site))),
    );
    let unused = |name| Counted { name, ..Counted::default() };
    let mut rules: BTreeMap<_, _> = crate::inserted(
        RULES
            .iter()
            .flat_map(|rule| rule.names())
            .map(|name| (name.as_str(), unused(name.as_str()))),
    );
    for finding in &findings {
        let rule = rules.entry(&finding.rule).or_insert_with(|| unused(&finding.rule));
        rule.findings += 1;
        rule.pending += usize::from(is_pending(view.status_of(finding)));
        rule.verdicts.extend(view.handling(finding).and_then(|one| one.verdict));
        rule.last_raised = rule.last_raised.max(Some(finding.raised_at));
    }
    for exception in view
        .exceptions()
        .filter(|one| site.zip(one.site.as_ref()).is_none_or(|(wanted, own)| wanted == own))
    {
        if let Some(rule) = rules.get_mut(exception.what.as_deref().unwrap_or_default()) {
            rule.exceptions += 1;
        }
    }
    query.answer_from(&rules.into_values().collect(), None)
}
