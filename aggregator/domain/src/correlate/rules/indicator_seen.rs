//! A sign of an attack that others reported was met at one's own sites.

use std::collections::BTreeMap;

use wardmesh_common::rule::RuleName;

use super::super::{DEVICES_MAX, REFERENCES_MAX, Rule, Severity, Subject, Verdict};

/// Raises `indicator-seen`; counts events.
pub(super) struct IndicatorSeen;

impl Rule for IndicatorSeen {
    fn cause(&self) -> &'static str {
        RuleName::IndicatorSeen.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::IndicatorSeen]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Sighted(seen) = subject else { return None };
        let mut devices = seen.devices.clone();
        devices.sort_unstable();
        devices.dedup();
        let (count, names) = (devices.len(), seen.sites.iter().map(|site| site.as_str()));
        let names = names.collect::<Vec<_>>().join(", ");
        devices.truncate(DEVICES_MAX);
        let mut evidence = seen.evidence.clone();
        evidence.sort_unstable();
        evidence.truncate(REFERENCES_MAX);
        Some(Verdict {
            rule: RuleName::IndicatorSeen,
            subject: seen.value.to_owned(),
            severity: Severity::High,
            title: format!("{} was met by {count} devices at {names}", seen.value),
            sites: seen.sites.clone(),
            devices,
            count: seen.count,
            first_seen: seen.first_seen,
            last_seen: seen.last_seen,
            evidence,
            detail: BTreeMap::from([("kind".to_owned(), seen.kind.to_owned())]),
            over: false,
        })
    }
}
