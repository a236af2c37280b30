//! A sensor or a node has not renewed its certificate: once that ends, nobody hears it.

use std::collections::BTreeMap;

use wardmesh_common::rule::RuleName;

use super::super::{Rule, Severity, Subject, Verdict};

/// Raises `certificate-ends`; counts how often it came so far.
pub(super) struct CertificateEnds;

impl Rule for CertificateEnds {
    fn cause(&self) -> &'static str {
        RuleName::CertificateEnds.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::CertificateEnds]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let (subject, whose, sites, overdue) = match subject {
            Subject::Sensor(watch) => {
                let whose = format!("Sensor {} at {}", watch.name, watch.site);
                (watch.sensor.to_string(), whose, vec![watch.site.clone()], watch.overdue?)
            }
            Subject::NodeCertificate { node, name, overdue } => {
                (format!("node-{node}"), format!("Node {name}"), Vec::new(), *overdue)
            }
            _ => return None,
        };
        let what = match overdue.lasts {
            true => "has not renewed its certificate, which is about to end",
            false => "has renewed its certificate",
        };
        Some(Verdict {
            rule: RuleName::CertificateEnds,
            subject,
            severity: Severity::Medium,
            title: format!("{whose} {what}"),
            sites,
            devices: Vec::new(),
            count: overdue.count,
            first_seen: overdue.first_at,
            last_seen: overdue.last_at,
            evidence: Vec::new(),
            detail: BTreeMap::new(),
            over: !overdue.lasts,
        })
    }
}
