//! The replicated state machine: the same commands in the same order give every replica the same bytes.
//!
//! ```text
//! command ─► apply ─► pipeline (events), intents (changes) or a tick ─► tables ─► detection ─► Effects
//! ```
//!
//! There is no clock, randomness, float or I/O. Only [`State::apply`] changes the state, and it cannot fail.
//! A clone is cheap, so snapshots and readers never block it.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, Hasher};
use std::sync::Arc;

use wardmesh_common::id::{ClusterId, DeviceId, FindingId, MintedId, NodeId, SiteId, TenantId};
use wardmesh_common::map::{HashKey, Lookup, Prehashed};
use wardmesh_common::time::Timestamp;

mod actor;
pub mod audit;
pub mod calendar;
pub mod command;
pub mod detection;
pub mod effects;
pub mod exception_list;
pub mod intents;
pub mod inventory;
pub mod pipeline;
mod read;
pub mod receipt;
pub mod resources;
pub mod sensing;
mod sensor_totals;
mod site_scope;
pub mod snapshot;
pub mod storage;
mod tables;
#[cfg(any(test, feature = "testkit"))]
pub mod testkit;
#[cfg(test)]
mod tests;
mod times;
mod versions;
pub mod vulnerabilities;

pub use actor::CONNECTOR;
pub use actor::{Scope, Scoped};
pub use detection::routine::{is_dock, is_virtual};

pub use sensor_totals::SensorTotals;
pub use storage::record::size_of_record;
pub use tables::Stored;
pub use versions::Feature;

use command::{Action, Command};
use detection::findings::{Cause, EventRef};
use effects::Effects;
use intents::{Decision, Intent};
use inventory::devices::Device;
use inventory::identity::Mark;
use pipeline::merge::Window;
use receipt::{BatchReceipt, Receipt};
use sensing::sensors::{ClockFault, Outage};
use storage::digest::{Digest, Digests};
use storage::pages::Slot;
use storage::record::Record;
use storage::table::Entity;
use tables::Tables;
use wardmesh_common::wire::message::Reason;

/// Devices kept: past it new ones are only counted, unless others can be forgotten. 2 kB each keep a node below 4 GB.
pub const DEVICES_MAX: usize = if cfg!(test) { 32_768 } else { 1_000_000 };

/// The same for those that have no address of their own for good: telephones, which change theirs by themselves, leave room
/// for the others.
const NAMELESS_MAX: usize = DEVICES_MAX / 4 * 3;

/// Rows of each table that one command hashes for the digest, which is some 20 ms: a busy device is hashed at ticks, and
/// where more are busy they take turns. A million have all had theirs after a minute.
const HASHED_MAX: usize = 16_384;

/// From apply version 2 the devices of a smaller fleet take turns over this many ticks too, [`HASHED_MIN`] or more at each.
const HASH_TICKS: usize = 60;
const HASHED_MIN: usize = 1_024;

/// What all replicas agree on.
#[derive(Clone, Debug)]
pub struct State {
    core: Core,
    applied: u64,
    digests: Digests,
    tables: Tables,
    /// For sites with several sensors, up to apply version 6.
    windows: Windows,
    /// Which device an identity is, by its keyed hash; follows from `devices`.
    identities: Lookup<Mark, Known, Prehashed>,
    /// Which finding a cause has; follows from `findings`.
    causes: Lookup<Cause, FindingId>,
    /// The device that a part belongs to; follows from `wholes` among the tables.
    wholes: Lookup<DeviceId, DeviceId>,
    /// The row that a deleted copy stood for; follows from `copies`.
    originals: Lookup<DeviceId, DeviceId>,
    /// Rows with several sites, and perhaps some that had them; follows from `devices`.
    travellers: Arc<BTreeSet<(TenantId, DeviceId)>>,
    /// Findings that are neither resolved nor suppressed; follows from `findings`.
    pending_findings: detection::store::Pending,
    /// Follows from `networks` and `homes`.
    plan: Arc<inventory::plan::Plan>,
    /// Rows that are external or at a retired site; follows from `devices`.
    uncounted_devices: usize,
    /// Follows from `documents`.
    document_usage: resources::documents::Usage,
    scratch: Scratch,
}

/// What the sensors of a site saw of late, where it has several.
type Windows = BTreeMap<(TenantId, SiteId), Arc<Window>>;

/// What there is one of.
#[derive(Clone, Debug, Default)]
struct Core {
    cluster: Option<ClusterId>,
    key: [u8; 16],
    admin_token: [u8; 32],
    /// The highest apply version that a command had: what is newer waits for an upgrade.
    version: u16,
    at: Timestamp,
    findings_refused: u64,
    devices_refused: u64,
    devices_forgotten: u64,
    /// Devices that may be forgotten where room is needed, by their places.
    ready: Vec<Slot>,
    /// Nodes whose clocks were ever wrong.
    clocks: BTreeMap<NodeId, ClockFault>,
    /// Nodes whose certificates were ever about to end.
    overdue: BTreeMap<NodeId, Outage>,
    /// Changes that people made.
    deeds: u64,
    /// How many of them each tenant has, and the hash of the latest.
    chains: BTreeMap<TenantId, (u64, [u8; 32])>,
    /// The device that is looked at next, by its place.
    round: u32,
    /// Rounds in which all devices are judged, changed or not: there is another policy.
    recheck: u8,
    /// The first time that is told next, by its place.
    firsts: u32,
    /// The leader's time of the latest tick.
    ticked_at: Timestamp,
    /// Since when ticks have come without a gap.
    watched_since: Timestamp,
}

storage::record::record!(Core {
    cluster,
    key,
    admin_token,
    version,
    at,
    findings_refused,
    devices_refused,
    devices_forgotten,
    ready,
    clocks,
    deeds,
    chains,
    round,
    recheck,
    firsts,
    ticked_at,
    watched_since,
    overdue
});

/// The device of an identity, and whether it is a router, which decides whose an address behind it is.
#[derive(Clone, Copy, Debug)]
struct Known {
    slot: Slot,
    router: bool,
}

/// Buffers that are reused; no part of the state.
#[derive(Debug, Default)]
struct Scratch {
    archive: Vec<u8>,
    row: Vec<u8>,
    /// Where this command was asked for.
    from: String,
    /// The sites of the next audit entry.
    sites: Vec<SiteId>,
    /// What this command forgot.
    forgotten: Vec<Device>,
    flows: pipeline::flows::Flows,
    guesses: pipeline::prefetch::Guesses,
    alerts: Vec<(TenantId, detection::alerts::Queued)>,
    /// Duplicates are being folded, of which nobody is notified.
    is_folding: bool,
    /// The rows that were known by their addresses until this command.
    identified: Vec<(TenantId, DeviceId)>,
}

impl Clone for Scratch {
    fn clone(&self) -> Self {
        Self::default()
    }
}

/// The log entry that is being applied, and how far.
#[derive(Debug)]
struct Entry {
    cluster: ClusterId,
    /// By the calendar.
    at: Timestamp,
    /// By the log's time.
    logged_at: Timestamp,
    index: u64,
    ordinal: u32,
    position: u32,
    minted: u32,
}

impl Entry {
    fn mint(&mut self) -> MintedId {
        let id = MintedId::mint(self.cluster, self.logged_at, self.index, self.minted);
        self.minted = self.minted.wrapping_add(1);
        id
    }

    fn reference(&self) -> EventRef {
        EventRef { index: self.index, ordinal: self.ordinal, position: self.position }
    }
}

impl Default for State {
    fn default() -> Self {
        Self::new()
    }
}

impl State {
    /// Before the cluster was founded: refuses everything else.
    #[must_use]
    pub fn new() -> Self {
        Self::empty(Core::default())
    }

    fn empty(core: Core) -> Self {
        let key = HashKey(core.key);
        Self {
            core,
            applied: 0,
            digests: Digests::default(),
            tables: Tables::new(key),
            windows: BTreeMap::new(),
            identities: Lookup::new(Prehashed),
            causes: Lookup::new(key),
            wholes: Lookup::new(key),
            originals: Lookup::new(key),
            travellers: Arc::default(),
            pending_findings: Default::default(),
            plan: Arc::default(),
            uncounted_devices: 0,
            document_usage: Default::default(),
            scratch: Scratch::default(),
        }
    }

    /// Applies the entry at `index`, which must be higher than the last one's. Cannot fail.
    pub fn apply(&mut self, index: u64, command: &Command) -> Effects {
        if let Some(receipt) = self.needs_upgrade(&command.action) {
            self.settle(index);
            return Effects { receipt, ..Effects::default() };
        }
        // With a forward step the log's time jumps too, which is no running time.
        if command.action.calendar_step().is_none_or(|to| to < command.at) {
            self.pass_time(command.at);
        }
        let mut effects = Effects::default();
        self.adopt_version(command, &mut effects);
        let mut entry = Entry {
            cluster: self.core.cluster.unwrap_or_default(),
            at: self.core.at,
            logged_at: self.times().log.max(command.at),
            index,
            ordinal: 0,
            position: 0,
            minted: 0,
        };
        let (action, signed) = command.action.unsigned();
        self.scratch.from = signed.map(|signed| signed.from.clone()).unwrap_or_default();
        effects.receipt = self.carry_out(&mut entry, action, &mut effects);
        signed.into_iter().for_each(|signed| self.note_signed(signed, &effects.receipt));
        self.reface(&mut effects);
        self.judge(&mut entry);
        effects.forgotten = std::mem::take(&mut self.scratch.forgotten);
        match command.action {
            // These are frequent. The next tick hashes their rows.
            Action::Ingest(_)
            | Action::Decide(Decision {
                intent: Intent::Classify(_) | Intent::CheckpointSinks(_) | Intent::RecordShipped(_),
                ..
            }) => self.close(index),
            _ => self.settle(index),
        }
        effects
    }

    fn carry_out(&mut self, entry: &mut Entry, action: &Action, effects: &mut Effects) -> Receipt {
        match (self.core.cluster, action) {
            (Some(cluster), Action::Found { .. }) => Receipt::Founded(cluster),
            (None, Action::Found { cluster, key, admin_token }) => {
                let core = &self.core;
                let founded = Core {
                    cluster: Some(*cluster),
                    key: key.0,
                    admin_token: *admin_token,
                    ..core.clone()
                };
                let digests = std::mem::take(&mut self.digests);
                *self = Self { digests, ..Self::empty(founded) };
                Receipt::Accepted
            }
            (None, action) => unfounded(action),
            (Some(_), Action::Ingest(batches)) => self.ingest(entry, batches, effects),
            (Some(_), Action::OpenEpoch(open)) => self.open_epoch(open),
            (Some(_), Action::Skip(skip)) => self.skip(skip),
            (Some(_), Action::DefineSite(define)) => self.define_site(define),
            (Some(_), Action::Enrol(enrol)) => self.enrol(enrol),
            (Some(_), Action::Revoke(sensor)) => self.revoke(entry, *sensor),
            (Some(_), Action::Tick) => {
                self.confirm_step(effects);
                self.retire_ended_sites(entry, effects);
                self.record_unsuppressed();
                self.watch_sensors(entry);
                self.go_round(entry, effects);
                self.evaluate_due_campaigns(entry);
                self.watch_capacity();
                Receipt::Done
            }
            (Some(_), Action::UpdateFinding(update)) => self.update_finding(update),
            (Some(_), Action::ReportNode(report)) => self.report_node(entry, report),
            (Some(_), Action::ReportClock(report)) => self.report_clock(entry, report),
            (Some(_), Action::ReportCertificate(report)) => self.report_certificate(entry, report),
            (Some(_), Action::Publish { tenant, notice }) => self.publish(tenant, notice),
            (Some(_), Action::ListExploited { tenant, version, cves }) => {
                self.list_exploited(tenant, version, cves)
            }
            (Some(_), Action::Decide(decision)) => self.decide(entry, decision, effects),
            // None is in another.
            (Some(_), Action::Signed(_)) => Receipt::Done,
        }
    }

    /// Whether the cluster has not been upgraded yet. The `v1` module of each folder holds that version's behaviour.
    const fn is_v1(&self) -> bool {
        self.core.version < 2
    }

    const fn is_v3_or_later(&self) -> bool {
        self.core.version >= 3
    }

    pub const fn is_v4_or_later(&self) -> bool {
        self.core.version >= 4
    }

    /// Passes over an entry of Raft's own, which changes nothing.
    pub fn advance(&mut self, index: u64) {
        self.settle(index);
    }

    /// Ends a command.
    fn close(&mut self, index: u64) {
        self.applied = index;
        let mut row = std::mem::take(&mut self.scratch.row);
        // Their hashes are readers' entity tags, and they are few.
        self.tables.findings.settle(u32::MAX as usize, &mut row);
        self.scratch.row = row;
        self.tables.close_command();
    }

    /// Ends a command and keeps the digest after it.
    fn settle(&mut self, index: u64) {
        self.close(index);
        let mut row = std::mem::take(&mut self.scratch.row);
        let devices = match self.is_v1() {
            true => HASHED_MAX,
            false => (self.tables.devices.len() / HASH_TICKS).clamp(HASHED_MIN, HASHED_MAX),
        };
        self.tables
            .settle(|kind| if kind == Device::KIND { devices } else { HASHED_MAX }, &mut row);
        self.scratch.row = row;
        self.digests.push(Digest { index, value: self.settled_sum() });
    }

    fn sum(&self) -> u64 {
        sum(&self.core, self.tables.sum(), &self.windows)
    }

    fn settled_sum(&self) -> u64 {
        sum(&self.core, self.tables.settled_sum(), &self.windows)
    }
}

/// The wrapping sum of the keyed hashes of all that is replicated; `tables` is that of the tables. Which
/// cluster it is, is no part of it: a backup goes on under another id and is compared by this.
fn sum(core: &Core, tables: u64, windows: &Windows) -> u64 {
    let mut bytes = Vec::with_capacity(128);
    core.cluster.write(&mut bytes);
    let name = bytes.len();
    core.write(&mut bytes);
    let mut hasher = HashKey(core.key).build_hasher();
    hasher.write(bytes.get(2 * name..).unwrap_or_default());
    let rows = hasher.finish().wrapping_add(tables);
    windows.values().map(|window| window.sum()).fold(rows, u64::wrapping_add)
}

fn unfounded(action: &Action) -> Receipt {
    match action {
        Action::Ingest(batches) => {
            let not_ready = BatchReceipt::Rejected(Reason::NotReady);
            Receipt::Ingested(vec![not_ready; batches.len()])
        }
        Action::Tick => Receipt::Done,
        _ => Receipt::Refused("there is no cluster yet: run `cluster init` on one node".to_owned()),
    }
}
