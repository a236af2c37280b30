//! A device's traffic counts and services.

use wardmesh_common::event::EventKind;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::ArchivedEvent;

use super::batch_keys::Words;
use super::devices::{Device, SERVICES_MAX};
use super::evidence::Origin;
use super::track::Spoken;

impl<'a> Spoken<'a> {
    /// The service of an event, as its sender takes part in it. A signal does not say which end serves.
    #[inline]
    pub(in crate::state) fn of(
        protocol: Option<&'a str>,
        event: &'a ArchivedEvent,
        outside: bool,
    ) -> Option<Self> {
        let service = event.service.as_ref().filter(|_| event.kind() != EventKind::Signal)?;
        let port = service.port.as_ref().map(|port| port.to_native());
        // A reply goes to the client's port. If that is lower and both look like the other, the sensor missed the start.
        let ports =
            port.zip(event.peer.as_ref().and_then(|peer| Some(peer.port.as_ref()?.to_native())));
        let serves = ports.is_some_and(|(own, peer)| {
            peer > own || (own < DYNAMIC_PORTS && (1_024..own).contains(&peer))
        });
        Some(Self { transport: service.transport(), port, protocol, serves, outside })
    }
}

/// The first port that is never assigned to a service (RFC 6335 section 6).
pub(in crate::state) const DYNAMIC_PORTS: u16 = 49_152;

impl Device {
    /// It is to be looked at. Who changes all the time is not left alone for it.
    pub(in crate::state) fn stir(&mut self, now: Timestamp) {
        if self.stirred_at == Timestamp::EPOCH {
            self.stirred_at = now;
        }
    }

    /// Adds a flow's packets and bytes to the device's totals.
    pub(in crate::state) fn count_event(
        &mut self,
        words: &Words<'_>,
        event: &ArchivedEvent,
        origin: Origin,
    ) {
        if event.kind() == EventKind::Flow && origin.counts {
            let (packets, bytes) = words.traffic(event);
            self.count_flow(packets, bytes, origin.at);
        }
    }

    /// Records a service and counts the one that it displaces. Returns whether it is new.
    pub(in crate::state) fn use_service(&mut self, spoken: Spoken<'_>, at: Timestamp) -> bool {
        let was_full = self.services.len() >= SERVICES_MAX;
        let is_new = self.serve(spoken, at);
        if is_new {
            self.profile_mut().invalidate();
        }
        if is_new && was_full {
            let count = &mut self.extension_mut().services_dropped;
            *count = count.saturating_add(1);
        }
        is_new
    }
}
