//! A second machine tried the token that had admitted a sensor: the line was pasted twice, or read by somebody else.

use std::collections::BTreeMap;

use wardmesh_common::rule::RuleName;

use super::super::{Rule, Severity, Subject, Verdict};

/// Raises `token-reused`; counts attempts.
pub(super) struct TokenReused;

impl Rule for TokenReused {
    fn cause(&self) -> &'static str {
        RuleName::TokenReused.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::TokenReused]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Sensor(watch) = subject else { return None };
        let contest = watch.contested?;
        Some(Verdict {
            rule: RuleName::TokenReused,
            subject: watch.sensor.to_string(),
            severity: Severity::High,
            title: format!(
                "Another machine tried the enrolment token of sensor {} at {} and was refused. See that \
                 the one that got in is yours",
                watch.name, watch.site
            ),
            sites: vec![watch.site.clone()],
            devices: Vec::new(),
            count: contest.count,
            first_seen: contest.first_at,
            last_seen: contest.last_at,
            evidence: Vec::new(),
            detail: BTreeMap::new(),
            over: false,
        })
    }
}
