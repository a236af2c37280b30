//! Picks the acts that are worth reading a host's history for. It may pick too many, but never too few.

use wardmesh_store::rollups::Row;

use super::acts::{Act, Topic};
use super::baseline::{Among, Baseline, Key, USERS_MAX};
use super::concerns::{self, Concern};
use super::history::LASTING_MIN;
use super::hosts::Host;
use super::roles::Role;

/// A row may hold as little as one part in this many of a day's amount.
const PARTS: u64 = 10;

impl Baseline {
    pub(super) fn is_notable(
        &self,
        row: &Row,
        host: &Host,
        target: Option<Host>,
        act: &Act<'_>,
    ) -> bool {
        let (site, counts) = (&row.site, &row.counts);
        let (period, now) = (self.period(site), counts.last);
        let is_learned = period.learned().is_some_and(|end| now > end);
        let at_site = || Key::new(act.topic, &act.object, Among::Site(site));
        let is_own =
            |key| self.has_lost(key) || self.usual(key, now).any(|user| user.id == host.id);
        let is_common = |topic, concern: &Concern| {
            self.common_groups((site, host), (topic, &act.object), concern.common_with, now)
                .next()
                .is_some()
        };
        let in_fleet = |topic| Key::new(topic, &act.object, Among::Fleet);
        let is_rare = |topic, concern| {
            !host.is_relay && !is_common(topic, concern) && !is_own(in_fleet(topic))
        };
        let is_new_to_device = |concern| {
            let own_kind = || Key::new(act.topic, &act.object, Among::Kind(host.kind));
            host.is_fixed_function
                && host.has_purpose()
                && is_learned
                && !is_common(act.topic, concern)
                && !is_own(own_kind())
        };
        let is_large = |concern: &Concern| {
            concern.amount.is_some_and(|amount| {
                counts.bytes >= amount.floor[0] / PARTS
                    || counts.peer_bytes >= amount.floor[1] / PARTS
            })
        };
        let is_outbound_watched =
            || is_learned || period.is_learning() && self.role(site, host, now).is_protected();
        match act.topic {
            Topic::Spray | Topic::Guess => true,
            Topic::Files => is_large(&concerns::REWRITING),
            Topic::Name => {
                act.object.name() == Some("wpad")
                    || is_learned && self.usual(at_site(), now).next().is_none()
            }
            Topic::Destination => {
                let may_last = || {
                    let mut users = self.users(in_fleet(act.topic)).iter();
                    counts.flows > 1
                        && users
                            .all(|user| user.id != host.id || now.since(user.first) >= LASTING_MIN)
                };
                (is_large(&concerns::UPLOAD) && !host.is_relay
                    || is_rare(act.topic, &concerns::BEACON) && (host.has_purpose() || may_last()))
                    && is_outbound_watched()
                    || is_new_to_device(&concerns::NEW_PEER)
            }
            Topic::Periodic => {
                is_rare(Topic::Destination, &concerns::BEACON) && is_outbound_watched()
            }
            Topic::Tool | Topic::Session(_) => {
                is_rare(act.topic, &concerns::TOOL) && is_outbound_watched()
            }
            Topic::LongQuery if host.is_resolver => {
                self.users(in_fleet(act.topic)).is_empty()
                    && !is_own(at_site())
                    && is_outbound_watched()
            }
            Topic::LongQuery => is_rare(act.topic, &concerns::TUNNEL) && is_outbound_watched(),
            Topic::Proxy => is_large(&concerns::UPLOAD) && is_outbound_watched(),
            _ if !is_learned => false,
            Topic::Uses(_) => !is_common(act.topic, &concerns::FIRST_ACCESS) && !is_own(at_site()),
            Topic::Speaks { .. } => is_new_to_device(&concerns::NEW_SERVICE),
            Topic::Writes(_) => {
                let is_common = is_common(act.topic, &concerns::FIRST_WRITE)
                    && target.is_some_and(|one| one.role != Role::DomainController);
                !is_common && !is_own(at_site())
            }
            Topic::Administers(_) | Topic::Accepts(_) => !is_own(at_site()),
            Topic::Hl7 => {
                (1..USERS_MAX).contains(&self.usual(at_site(), now).count()) && !is_own(at_site())
            }
            Topic::System => period.is_usual(host.first_seen, now),
            Topic::Transfer => is_large(&concerns::TRANSFER),
            Topic::DirectoryBytes => is_large(&concerns::LISTING_BYTES),
            Topic::Replication => host.role != Role::DomainController,
            Topic::Burst
            | Topic::ShortSessions
            | Topic::Directory
            | Topic::Tickets
            | Topic::Queries
            | Topic::Fhir => true,
            Topic::Dicom | Topic::Documents | Topic::Scan | Topic::Sent => false,
        }
    }
}
