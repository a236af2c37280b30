//! Findings and their triage state. There is one row per [`Cause`], however many events it covers.
//!
//! A finding's revision advances on triage, when its rule, severity, sites, devices or status
//! change, and when a feed withdraws its indicator. New counts, times and event references alone
//! leave the revision unchanged, so a user can triage a finding whose cause continues without a
//! revision conflict.

use std::collections::BTreeMap;

use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

pub use super::update::{TRIAGE_MAX, Triage};
pub use crate::correlate::{EventRef, Severity};
use crate::correlate::{NOTICED, Verdict};
use crate::state::storage::record::{coded, record, words};
use crate::state::storage::table::{Entity, Removable};

/// Maximum number of stored findings. From apply version 2 on, a full table first evicts closed or
/// less severe findings. A finding that cannot be stored is counted in `State::findings_refused`.
pub const FINDINGS_MAX: usize = 65_536;

/// Maximum stored length of a note, in bytes.
pub const NOTE_LENGTH_MAX: usize = 2_000;

/// Maximum stored length of an assignee's name, in bytes.
pub const ASSIGNEE_LENGTH_MAX: usize = 128;

record!(EventRef { index, ordinal, position });
coded!(Severity);

/// The triage status of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Status {
    /// Awaiting triage.
    Open,
    /// Acknowledged by a user.
    Ack,
    /// Being worked on.
    InProgress,
    /// Dismissed. Further occurrences are counted. The finding reopens only on a higher severity, a
    /// new campaign or, for some rules, a further device.
    Suppressed,
    /// Resolved. The finding reopens when its cause recurs, spreads or becomes more severe.
    Resolved,
}

wardmesh_common::words_in_json!(Status);

words!(Status {
    Open => "open",
    Ack => "ack",
    InProgress => "in_progress",
    Suppressed => "suppressed",
    Resolved => "resolved",
});

impl Status {
    /// The status's index in [`ALL`](Self::ALL), which is its encoding in commands.
    #[must_use]
    pub fn code(self) -> u8 {
        Self::ALL.iter().position(|known| *known == self).unwrap_or_default() as u8
    }

    /// The status of a [`code`](Self::code).
    #[must_use]
    pub(crate) fn from_code(code: u8) -> Option<Self> {
        Self::ALL.get(usize::from(code)).copied()
    }

    /// Whether the finding still needs action: it is neither resolved nor suppressed.
    #[must_use]
    pub const fn is_pending(self) -> bool {
        matches!(self, Self::Open | Self::Ack | Self::InProgress)
    }
}

/// A finding's deduplication key: results with the same cause update the same finding.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Cause {
    /// The owning tenant.
    pub tenant: TenantId,
    /// The kind of cause: `same-identity`.
    pub kind: String,
    /// The subject of the finding, such as a MAC address or a sensor.
    pub subject: String,
}

record!(Cause { tenant, kind, subject });

/// A detection raised by a rule, with its evidence and triage state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The finding's id.
    pub id: FindingId,
    /// The key under which later results update this finding.
    pub cause: Cause,
    /// The rule, which may change as evidence arrives: `identity-moved`, then
    /// `identity-concurrent`.
    pub rule: String,
    /// The severity.
    pub severity: Severity,
    /// The triage status.
    pub status: Status,
    /// A one-sentence summary for display.
    pub title: String,
    /// The sites concerned, sorted. A host's act has its home first, and then the sites that it reached.
    pub sites: Vec<SiteId>,
    /// The devices concerned. A finding that is built from alerts lists only the latest
    /// `correlate::DEVICES_MAX`, in the order in which they were added.
    pub devices: Vec<DeviceId>,
    /// The number of occurrences. Each rule defines its own unit.
    pub count: u64,
    /// The earliest event behind it (event time).
    pub first_seen: Timestamp,
    /// The latest event behind it (event time).
    pub last_seen: Timestamp,
    /// The leader's time when it was raised.
    pub raised_at: Timestamp,
    /// The leader's time when the finding was raised or last revised, other than by triage.
    pub changed_at: Timestamp,
    /// References to the supporting events, in log order; at most `correlate::REFERENCES_MAX`.
    pub evidence: Vec<EventRef>,
    /// Rule-specific details, by name.
    pub detail: BTreeMap<String, String>,
    /// The version for optimistic concurrency control. Starts at 1; the module's overview lists the
    /// changes that advance it.
    pub revision: u64,
    /// The assignee; empty if unassigned.
    pub assignee: String,
    /// The latest triage note.
    pub note: String,
    /// The author of the last triage change; empty if there was none.
    pub updated_by: String,
    /// The leader's time of the last triage change.
    pub updated_at: Option<Timestamp>,
}

record!(Finding {
    id,
    cause,
    rule,
    severity,
    status,
    title,
    sites,
    devices,
    count,
    first_seen,
    last_seen,
    raised_at,
    changed_at,
    evidence,
    detail,
    revision,
    assignee,
    note,
    updated_by,
    updated_at,
});

impl Finding {
    /// Its sites, without those that an act only reached.
    #[must_use]
    pub fn own_sites(&self) -> &[SiteId] {
        self.sites.get(..1).filter(|_| self.cause.kind == NOTICED).unwrap_or(&self.sites)
    }

    /// Adds sites that its act has reached.
    pub(super) fn reach(&mut self, sites: impl IntoIterator<Item = SiteId>) {
        let Some(home) = self.sites.first().cloned() else { return };
        let mut reached = std::collections::BTreeSet::from_iter(self.sites.drain(1..));
        reached.extend(sites.into_iter().filter(|site| *site != home));
        self.sites.extend(reached);
    }

    /// An open finding without id, title or occurrences.
    pub(super) fn blank(
        cause: Cause,
        rule: &str,
        severity: Severity,
        seen: Timestamp,
        now: Timestamp,
    ) -> Self {
        Self {
            id: FindingId::default(),
            cause,
            rule: rule.to_owned(),
            severity,
            status: Status::Open,
            title: String::new(),
            sites: Vec::new(),
            devices: Vec::new(),
            count: 0,
            first_seen: seen,
            last_seen: seen,
            raised_at: now,
            changed_at: now,
            evidence: Vec::new(),
            detail: BTreeMap::new(),
            revision: 1,
            assignee: String::new(),
            note: String::new(),
            updated_by: String::new(),
            updated_at: None,
        }
    }

    /// An open finding without id.
    pub(super) fn of(cause: Cause, verdict: Verdict, now: Timestamp) -> Self {
        let Verdict { title, sites, devices, count, last_seen, evidence, detail, .. } = verdict;
        let blank =
            Self::blank(cause, verdict.rule.as_str(), verdict.severity, verdict.first_seen, now);
        Self { title, sites, devices, count, last_seen, evidence, detail, ..blank }
    }

    /// Copies the assignee, the note and their author.
    pub(super) fn copy_triage(&mut self, from: &Self) {
        self.assignee.clone_from(&from.assignee);
        self.note.clone_from(&from.note);
        self.updated_by.clone_from(&from.updated_by);
        self.updated_at = from.updated_at;
    }
}

impl Removable for Finding {}

impl Entity for Finding {
    type Key = (TenantId, FindingId);
    const KIND: u8 = 4;

    fn key(&self) -> Self::Key {
        (self.cause.tenant.clone(), self.id)
    }
}
