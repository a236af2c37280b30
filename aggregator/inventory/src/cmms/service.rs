//! Decides whether equipment is out of service, from the statements of lists and people and from its traffic.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::ServiceStatement;
use wardmesh_domain::state::inventory::devices::Device;

/// A device may stay connected for this long after its absence began.
const TIME_TO_LEAVE: Duration = Duration::from_hours(1);

pub const IN_SERVICE: &str = "in-service";
pub const OUT_OF_SERVICE: &str = "out-of-service";
/// Selects equipment in service whose absence is still to begin.
pub const LEAVING: &str = "leaving";

/// The key of a person's statement. Each site has its own, because a document belongs to its site.
pub fn key(site: Option<&SiteId>, id: DeviceId) -> String {
    format!("{}/{id}", site.map_or("", SiteId::as_str))
}

/// The equipment in a [`key`].
pub fn subject(key: &str) -> Option<DeviceId> {
    key.rsplit_once('/')?.1.parse().ok()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Author {
    List,
    Person,
}

/// A present or coming time out of service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Absence<'a> {
    pub reason: &'a str,
    pub from: Timestamp,
    pub until: Option<Timestamp>,
    pub author: Author,
    pub has_begun: bool,
}

#[derive(Debug)]
struct Stated {
    author: Author,
    statement: ServiceStatement,
}

/// The statements of a tenant.
#[derive(Debug, Default)]
pub struct Statements {
    /// By the ID of the device, or of the unit that has none.
    by_id: HashMap<DeviceId, Vec<Stated>>,
    /// The starts and ends of all absences.
    dates: BTreeSet<Timestamp>,
    latest: Timestamp,
}

/// Whether a device has joined the network since a time, or has not left it.
fn has_returned(device: &Device, since: Timestamp) -> bool {
    let mut visits = device.sites.iter().flat_map(|here| &here.visits);
    device.last_seen > since.plus(TIME_TO_LEAVE) || visits.any(|visit| visit.from > since)
}

impl Statements {
    pub(super) fn add(&mut self, id: DeviceId, author: Author, statement: ServiceStatement) {
        self.latest = self.latest.max(statement.at);
        self.dates.extend(statement.from.into_iter().chain(statement.until));
        self.by_id
            .entry(id)
            .or_insert_with(|| Vec::with_capacity(1))
            .push(Stated { author, statement });
    }

    /// The time of a new statement. It follows all others, even if the cluster's clock has not advanced.
    pub fn next_time(&self, now: Timestamp) -> Timestamp {
        now.max(self.latest.plus(Duration::from_nanos(1)))
    }

    /// The equipment that any statement takes out of service.
    pub fn subjects(&self) -> impl Iterator<Item = DeviceId> {
        let absent = self
            .by_id
            .iter()
            .filter(|(_, all)| all.iter().any(|one| one.statement.reason.is_some()));
        absent.map(|(id, _)| *id)
    }

    /// The latest start or end of an absence. Time changes a state only when this changes.
    pub fn latest_date(&self, now: Timestamp) -> Option<Timestamp> {
        self.dates.range(..=now).next_back().copied()
    }

    /// The absence of a unit that no sensor has seen.
    pub fn of_listed(&self, id: DeviceId, now: Timestamp) -> Option<Absence<'_>> {
        self.absence(&[id], None, now)
    }

    /// The absence of a device with its members.
    pub fn of_device(
        &self,
        device: &Device,
        members: &[DeviceId],
        now: Timestamp,
    ) -> Option<Absence<'_>> {
        if self.by_id.is_empty() {
            return None;
        }
        self.absence(&[&[device.id], members].concat(), Some(device), now)
    }

    fn absence(
        &self,
        ids: &[DeviceId],
        device: Option<&Device>,
        now: Timestamp,
    ) -> Option<Absence<'_>> {
        let all = ids.iter().filter_map(|id| self.by_id.get(id)).flatten();
        let latest = |author| {
            all.clone().filter(|one| one.author == author).max_by_key(|one| one.statement.at)
        };
        // Lists lag behind people, so a list's "Active" ends only a list's absence.
        let listed = latest(Author::List).filter(|one| one.statement.reason.is_some());
        let Stated { author, statement } =
            listed.into_iter().chain(latest(Author::Person)).max_by_key(|one| one.statement.at)?;
        let reason = statement.reason.as_deref()?;
        let from = statement.from.unwrap_or(statement.at);
        let is_over = statement.until.is_some_and(|until| until <= now)
            || device.is_some_and(|device| has_returned(device, from.max(statement.at)));
        let has_begun = statement.from.is_none_or(|from| from <= now);
        (!is_over).then_some(Absence {
            reason,
            from,
            until: statement.until,
            author: *author,
            has_begun,
        })
    }
}
