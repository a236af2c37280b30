//! The data that apply version 2 keeps beside a finding's released row.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;

use super::alerts::{AlertKey, Facts};
use super::findings::{Cause, Finding};
use super::site_part::FROM_ELSEWHERE;
use crate::correlate::Spell;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{SensorTotals, State};

/// The occurrences of a cross-site finding at one site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Share {
    pub(super) count: u64,
    pub(super) period: Spell,
}

record!(Share { count, period });

/// The facts and bookkeeping of one finding. Rows are ordered by cause, so those of a rule are adjacent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Context {
    pub(super) cause: Cause,
    pub facts: Facts,
    /// Targets that no device held yet, and whether each answered. A signal can overtake the sightings of its targets.
    pub(super) unresolved: BTreeMap<IpAddr, bool>,
    /// Distinct devices ever added.
    pub device_count: u32,
    /// A limit dropped ports or devices.
    pub is_truncated: bool,
    /// The latest intervals of activity that can count towards a campaign.
    pub(super) intervals: Vec<Spell>,
    pub(super) shares: BTreeMap<SiteId, Share>,
    /// The finding's `last_seen` when it was last resolved. Devices not seen since were dealt with.
    pub(super) resolved_through: Option<Timestamp>,
    /// The signals of each sensor, if the tenant has several. Since apply version 7.
    pub(super) signals: SensorTotals,
}

record!(Context {
    cause,
    facts,
    unresolved,
    device_count,
    is_truncated,
    intervals,
    shares,
    resolved_through
} trailing { signals });

impl Removable for Context {}

impl Entity for Context {
    type Key = Cause;
    const KIND: u8 = 100;

    fn key(&self) -> Cause {
        self.cause.clone()
    }
}

impl State {
    pub fn context_of(&self, finding: &Finding) -> Option<&Context> {
        let whole = match finding.cause.subject.ends_with(FROM_ELSEWHERE) {
            true => self.finding(&finding.cause.tenant, finding.id)?,
            false => finding,
        };
        self.tables.finding_contexts.get(&whole.cause)
    }

    /// A copy of a cause's context to change and insert; empty if there is none.
    pub(super) fn draft_context(&self, cause: &Cause) -> Context {
        self.tables.finding_contexts.get(cause).cloned().unwrap_or_else(|| Context {
            cause: cause.clone(),
            facts: Facts::default(),
            unresolved: BTreeMap::new(),
            device_count: 0,
            is_truncated: false,
            intervals: Vec::new(),
            shares: BTreeMap::new(),
            resolved_through: None,
            signals: SensorTotals::default(),
        })
    }

    /// Moves the incidents of version 1 into contexts and members. The findings themselves stay as they are.
    pub(in crate::state) fn migrate_incidents(&mut self) {
        let incidents: Vec<_> = self.tables.incidents.in_row_order().cloned().collect();
        self.tables.incidents.remove(incidents.iter().map(Entity::key));
        for incident in incidents {
            let cause = AlertKey {
                rule: incident.name.clone(),
                site: Some(incident.site),
                key: String::new(),
            }
            .cause(&incident.tenant);
            let Some(finding) = self.finding_by_cause(&cause).cloned() else { continue };
            self.adopt_devices(&finding);
            self.tables.finding_contexts.insert(Context {
                device_count: finding.devices.len() as u32,
                intervals: incident.spells,
                ..self.draft_context(&cause)
            });
        }
    }
}
