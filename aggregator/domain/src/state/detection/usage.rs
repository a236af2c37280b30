//! Raises `capacity-low` for each bounded table that is nearly full.

use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;

use super::alerts::{Alert, AlertKey};
use super::capacity::INFORMATIONAL_MAX;
use super::findings::{FINDINGS_MAX, Severity, Status};
use super::first_seen::FIRSTS_MAX;
use super::peer_groups::KINDS_MAX;
use super::suppressions::SUPPRESSIONS_MAX;
use crate::state::inventory::assets::ASSETS_MAX;
use crate::state::inventory::bindings::BINDINGS_MAX;
use crate::state::inventory::networks::NETWORKS_MAX;
use crate::state::inventory::serial_matches::SPECIMENS_MAX;
use crate::state::resources::credentials::CREDENTIALS_MAX;
use crate::state::resources::segmentation::GROUPS_MAX;
use crate::state::resources::v1::policies::POLICIES_MAX;
use crate::state::sensing::registry::{SENSORS_MAX, SITES_MAX};
use crate::state::vulnerabilities::advisories::ADVISORIES_MAX;
use crate::state::vulnerabilities::device_dispositions::TREATMENTS_MAX;
use crate::state::vulnerabilities::dispositions::DISPOSITIONS_MAX;
use crate::state::vulnerabilities::imports::WATCHED_MAX;
use crate::state::vulnerabilities::recalls::RECALLS_MAX;
use crate::state::vulnerabilities::records::RECORDS_MAX;
use crate::state::vulnerabilities::sboms::SBOMS_MAX;
use crate::state::{NAMELESS_MAX, State};

/// The percentages at which the finding is raised and resolved.
const RAISED_AT: usize = 90;
const CLEARED_BELOW: usize = 85;

/// The fill of one bounded table.
#[derive(Clone, Copy, Debug)]
pub struct Usage {
    pub name: &'static str,
    pub used: usize,
    pub limit: usize,
}

impl Usage {
    const fn percent(&self) -> usize {
        self.used * 100 / self.limit
    }

    pub const fn is_low(&self) -> bool {
        self.percent() >= RAISED_AT
    }
}

/// The largest number of rows that one tenant has.
fn largest_share<'a>(rows: impl Iterator<Item = &'a TenantId>) -> usize {
    let mut tenants: Vec<_> = rows.collect();
    tenants.sort_unstable();
    tenants.chunk_by(|one, other| one == other).map(<[_]>::len).max().unwrap_or(0)
}

impl State {
    /// The fill of every table whose limit can stop detection or refuse input. Rows that make room by themselves do not count.
    pub fn usage(&self) -> Vec<Usage> {
        let (tables, now) = (&self.tables, self.core.at);
        let (findings, informational) = match self.is_v1() {
            true => (tables.findings.len(), tables.findings.len().min(INFORMATIONAL_MAX)),
            false => (self.pending_findings.total(), self.pending_findings.below(Severity::Low)),
        };
        let suppressions = tables.suppressions.in_row_order().filter(|row| row.what.until > now);
        let credentials = tables.credentials.in_row_order().filter(|row| row.grant.until > now);
        let all = [
            ("findings", findings, FINDINGS_MAX),
            ("informational findings", informational, INFORMATIONAL_MAX),
            ("devices", tables.devices.len(), NAMELESS_MAX),
            ("address bindings", tables.bindings.len(), BINDINGS_MAX),
            (
                "services of a peer group",
                tables.kinds.in_row_order().map(|kind| kind.conducts.len()).max().unwrap_or(0),
                super::peer_groups::SERVICES_MAX,
            ),
            (
                "attachments",
                tables.stations.len(),
                crate::state::inventory::attachments::STATIONS_MAX,
            ),
            (
                "polled switches",
                tables.polls.len(),
                crate::state::inventory::switches::SWITCHES_MAX,
            ),
            (
                "listed values",
                tables.listed_values.len(),
                crate::state::inventory::annotations::LISTED_MAX,
            ),
            (
                "expected behaviours",
                tables.expectations.len(),
                super::expectations::EXPECTATIONS_MAX,
            ),
            ("serial numbers", tables.specimens.len(), SPECIMENS_MAX),
            ("first-seen rows", tables.firsts.len(), FIRSTS_MAX),
            ("peer groups", tables.kinds.len(), KINDS_MAX),
            ("sites", tables.sites.len(), SITES_MAX),
            ("sensors", tables.sensors.len(), SENSORS_MAX),
            ("networks", tables.networks.len(), NETWORKS_MAX),
            ("listed equipment", tables.assets.len().max(tables.list_entries.len()), ASSETS_MAX),
            ("advisories", tables.advisories.len(), ADVISORIES_MAX),
            ("device groups", tables.device_groups.len(), GROUPS_MAX),
            ("CVE records", tables.records.len(), RECORDS_MAX),
            ("watched products", tables.watched.len(), WATCHED_MAX),
            ("dispositions", tables.treatments.len(), TREATMENTS_MAX),
            ("shared dispositions", tables.dispositions.len(), DISPOSITIONS_MAX),
            ("SBOMs", tables.sboms.len(), SBOMS_MAX),
            ("recalls", tables.recalls.len(), RECALLS_MAX),
            ("policies", self.policy_count(), POLICIES_MAX),
            (
                "suppressions",
                largest_share(suppressions.map(|row| &row.tenant)),
                SUPPRESSIONS_MAX / 4,
            ),
            ("API tokens", largest_share(credentials.map(|row| &row.tenant)), CREDENTIALS_MAX / 4),
        ];
        all.into_iter().map(|(name, used, limit)| Usage { name, used, limit }).collect()
    }

    pub(in crate::state) fn watch_capacity(&mut self) {
        let tenant = TenantId::default_tenant();
        for usage in self.usage() {
            let Usage { name, used, limit } = usage;
            let key = AlertKey::new(RuleName::CapacityLow, None, name);
            let known = self.finding_of(&tenant, &key).filter(|one| one.status != Status::Resolved);
            if usage.is_low() {
                let title =
                    format!("Capacity for {name} is {}% used (limit {limit})", usage.percent());
                if known.is_none_or(|known| known.title != title) {
                    let severity = if used < limit { Severity::Medium } else { Severity::High };
                    self.alert(&tenant, Alert::new(key, severity, title, self.core.at));
                }
            } else if known.is_some() && usage.percent() < CLEARED_BELOW {
                self.clear_alert(&tenant, key);
            }
        }
    }
}
