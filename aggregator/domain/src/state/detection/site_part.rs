//! The part of a cross-site finding that a site-scoped caller sees. It is built from those sites' own data.

use std::borrow::Cow;

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;

use super::context::Share;
use super::findings::{Cause, Finding};
use super::indicator_hits;
use crate::correlate::titles::{counted, site_list};
use crate::correlate::{DEVICES_MAX, NOTICED, REFERENCES_MAX, Spell};
use crate::state::State;

/// Ends the subject of an act's part at a site that it only reached.
pub(super) const FROM_ELSEWHERE: &str = " from another site";

impl State {
    /// A finding as a caller with access to `sites` may see it; `None` if those sites have no part in it.
    #[must_use]
    pub fn finding_within<'a>(
        &self,
        finding: &'a Finding,
        sites: &[SiteId],
    ) -> Option<Cow<'a, Finding>> {
        let visible = || finding.sites.iter().filter(|site| sites.contains(site));
        match visible().count() {
            0 => None,
            count if count == finding.sites.len() => Some(finding.of_its_sites()),
            _ if finding.cause.kind == NOTICED => {
                Some(Cow::Owned(self.act_within(finding, visible().cloned().collect())))
            }
            _ => self.part_at(finding, visible().cloned().collect()).map(Cow::Owned),
        }
    }

    /// An act that reached other sites. Where its home is not among `sites`, its source is only an address.
    fn act_within(&self, whole: &Finding, sites: Vec<SiteId>) -> Finding {
        if sites.first() == whole.sites.first() {
            return Finding { sites, ..whole.clone() };
        }
        let source = self.source_of(whole).and_then(|source| source.ip);
        let source = source.map_or("A host".to_owned(), |ip| ip.to_string());
        let Finding { id, count, last_seen, .. } = *whole;
        let status = self.status_of(whole);
        let title =
            format!("{source} at another site reached {}: {}", site_list(&sites), whole.rule);
        // Its own subject names the home and the device.
        let subject = format!("{}{FROM_ELSEWHERE}", whole.rule);
        let cause = Cause { subject, ..whole.cause.clone() };
        let blank =
            Finding::blank(cause, &whole.rule, whole.severity, whole.first_seen, whole.raised_at);
        Finding { id, status, count, last_seen, title, sites, revision: 0, ..blank }
    }

    fn part_at(&self, whole: &Finding, sites: Vec<SiteId>) -> Option<Finding> {
        let mut part = Finding {
            id: whole.id,
            status: whole.status,
            // The whole finding's revision would count the changes at other sites.
            revision: 0,
            sites,
            last_seen: whole.last_seen,
            ..Finding::blank(
                whole.cause.clone(),
                &whole.rule,
                whole.severity,
                whole.first_seen,
                whole.raised_at,
            )
        };
        let mut devices = self.devices_of(&part);
        let mut shares = self.shares(&part);
        if shares.is_empty() {
            // The rule is about the devices themselves, or the finding is from version 1.
            for device in
                whole.devices.iter().filter_map(|id| self.device(&whole.cause.tenant, *id))
            {
                for stay in device.sites.iter().filter(|stay| part.sites.contains(&stay.site)) {
                    let period = Spell {
                        from: stay.first_seen,
                        to: stay.last_seen,
                        evidence: stay.evidence,
                    };
                    shares.push(Share { count: 1, period });
                    devices.push(device.id);
                }
            }
            devices.sort_unstable();
            devices.dedup();
        }
        part.first_seen = shares.iter().map(|share| share.period.from).min()?;
        part.last_seen = shares.iter().map(|share| share.period.to).max()?;
        part.count = shares.iter().map(|share| share.count).sum();
        part.evidence =
            shares.iter().map(|share| share.period.evidence).take(REFERENCES_MAX).collect();
        part.evidence.retain(|event| *event != Default::default());
        part.evidence.sort_unstable();
        let is_visible = |key: &str| match key.strip_prefix("at.") {
            Some(name) => part.sites.iter().any(|site| site.as_str() == name),
            None => part.rule == RuleName::IndicatorSeen || matches!(key, "kind" | "technique"),
        };
        let detail = whole.detail.clone().into_iter();
        part.detail = detail.filter(|(key, _)| is_visible(key)).collect();
        part.title = title(&part, devices.len());
        part.devices = devices.into_iter().take(DEVICES_MAX).collect();
        Some(part)
    }

    fn shares(&self, part: &Finding) -> Vec<Share> {
        let own = self.context_of(part).into_iter().flat_map(|context| &context.shares);
        let own = own.filter(|(site, _)| part.sites.contains(site)).map(|(_, share)| *share);
        let of_parts = self.campaign_parts(part).into_iter().filter_map(|one| {
            let evidence =
                one.evidence.first().copied().or(self.is_v3_or_later().then(Default::default))?;
            let period = Spell { from: one.first_seen, to: one.last_seen, evidence };
            Some(Share { count: 1, period })
        });
        own.chain(of_parts).collect()
    }
}

fn title(part: &Finding, devices: usize) -> String {
    let (about, sites) = (&part.cause.subject, site_list(&part.sites));
    match RuleName::find(&part.rule) {
        Some(RuleName::Campaign) => format!("{about} at {sites} is part of a campaign"),
        Some(RuleName::Incident) => format!("Findings at {sites} are part of an incident"),
        Some(RuleName::IndicatorSeen) => indicator_hits::title(part, devices),
        Some(RuleName::UnlikeItsKind) => {
            format!("{} at {sites} among {about} devices", counted(devices, "outlier"))
        }
        Some(RuleName::IdentityMoved) => format!("{about} has moved to or from {sites}"),
        _ => format!("{about} at {sites} is not a unique identity"),
    }
}
