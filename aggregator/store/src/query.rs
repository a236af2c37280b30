//! The types of event queries and their results.

use wardmesh_common::event::Event;
use wardmesh_common::id::{DeviceId, SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::v1::ArchivedEvent;

use super::subject::Subject;
pub use wardmesh_domain::correlate::reference::{EventRef, NotAnEventRef};
use wardmesh_domain::state::effects::AppliedBatch;

/// The most events on one page, sized for a table or one step of an export.
pub const EVENTS_PER_PAGE_MAX: usize = 1_000;

/// A filter for events. An event must meet every condition that is set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventQuery {
    /// The tenant whose events are searched.
    pub tenant: TenantId,
    /// Only events from this site.
    pub site: Option<SiteId>,
    /// Only events from these sites. Applies in addition to `site`.
    pub within: Option<Vec<SiteId>>,
    /// Only events from this sensor.
    pub sensor: Option<SensorId>,
    /// Only events about this device.
    pub device: Option<DeviceId>,
    /// Only events observed at or after this time, by the sensor's clock.
    pub since: Option<Timestamp>,
    /// Only events observed before this time, by the sensor's clock.
    pub until: Option<Timestamp>,
    /// The cursor after which to continue: the previous page's [`EventPage::next`].
    pub after: Option<EventRef>,
    /// The page size, clamped to between 1 and [`EVENTS_PER_PAGE_MAX`].
    pub limit: usize,
}

impl EventQuery {
    /// All of a tenant's events, from the beginning of history.
    #[must_use]
    pub fn all(tenant: TenantId, limit: usize) -> Self {
        let (site, within, sensor, device) = (None, None, None, None);
        let (since, until, after) = (None, None, None);
        Self { tenant, site, within, sensor, device, since, until, after, limit }
    }

    /// Whether a batch may contain matching events, judged by its row alone.
    pub(crate) fn admits(&self, batch: &AppliedBatch) -> bool {
        self.tenant == batch.tenant
            && self.site.as_ref().is_none_or(|site| *site == batch.site)
            && self.within.as_ref().is_none_or(|sites| sites.contains(&batch.site))
            && self.sensor.is_none_or(|sensor| sensor == batch.sensor)
            && self.covers(batch.observed_min, batch.observed_max)
            && self.device.is_none_or(|device| batch.devices.contains(&device))
    }

    /// Whether the query's time range overlaps `earliest..=latest`.
    pub fn covers(&self, earliest: Timestamp, latest: Timestamp) -> bool {
        self.since.is_none_or(|since| latest >= since)
            && self.until.is_none_or(|until| earliest < until)
    }

    /// The key to look up in the archive's index: the query's `device`, else its `sensor`, `site`
    /// or `tenant`.
    pub(crate) fn subject(&self) -> Subject {
        let sensor = self.sensor.map(Subject::sensor);
        let site = || self.site.as_ref().map(|site| Subject::site(&self.tenant, site));
        let named = self.device.map(Subject::device).or(sensor).or_else(site);
        named.unwrap_or_else(|| Subject::tenant(&self.tenant))
    }
}

/// An event with its origin and its position in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredEvent {
    /// The event's position in the log.
    pub reference: EventRef,
    /// The sensor's site.
    pub site: SiteId,
    /// The sensor that observed the event.
    pub sensor: SensorId,
    /// The sensor's epoch in which the batch was sent.
    pub epoch: u64,
    /// The lane on which the batch was sent.
    pub lane: Lane,
    /// The batch's sequence number in its lane.
    pub seq: u64,
    /// The cluster's calendar time at the log entry that carried the batch.
    pub received_at: Timestamp,
    /// The name of the capture interface or file.
    pub interface: String,
    /// The device that the event is about, as resolved at query time.
    pub device: Option<DeviceId>,
    /// The decoded event.
    pub event: Event,
}

/// One page of events in log order, with its cursor and the start of the history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EventPage {
    /// The matching events. A page before the last may be short or empty, because the batches, rows
    /// and files that one page scans are limited.
    pub events: Vec<StoredEvent>,
    /// The cursor for the next page, which may turn out to be empty. `None` if the scan passed the
    /// last applied entry without reaching a limit.
    pub next: Option<EventRef>,
    /// The log index from which this node's history is unbroken; see
    /// [`Store::history_from`](crate::Store::history_from).
    pub history_from: u64,
}

/// Finds the device that a stored event is about. A node resolves it from the current inventory.
///
/// Any closure with the signature of [`device_of`](Self::device_of) is a resolver too.
///
/// # Example
///
/// ```
/// use std::collections::BTreeMap;
///
/// use wardmesh_common::id::DeviceId;
/// use wardmesh_common::net::MacAddress;
/// use wardmesh_common::wire::v1::ArchivedEvent;
/// use wardmesh_domain::state::effects::AppliedBatch;
/// use wardmesh_store::DeviceResolver;
///
/// /// Looks devices up by the event's source MAC address.
/// struct ByMac(BTreeMap<MacAddress, DeviceId>);
///
/// impl DeviceResolver for ByMac {
///     fn device_of(&self, _: &AppliedBatch, _: &str, event: &ArchivedEvent) -> Option<DeviceId> {
///         let mac = event.party().mac?;
///         self.0.get(&mac).copied()
///     }
/// }
/// ```
pub trait DeviceResolver {
    /// Returns the event's device, or `None` if it is unknown. `interface` names the capture
    /// interface.
    fn device_of(
        &self,
        batch: &AppliedBatch,
        interface: &str,
        event: &ArchivedEvent,
    ) -> Option<DeviceId>;
}

impl<F> DeviceResolver for F
where
    F: Fn(&AppliedBatch, &str, &ArchivedEvent) -> Option<DeviceId>,
{
    fn device_of(
        &self,
        batch: &AppliedBatch,
        interface: &str,
        event: &ArchivedEvent,
    ) -> Option<DeviceId> {
        self(batch, interface, event)
    }
}
