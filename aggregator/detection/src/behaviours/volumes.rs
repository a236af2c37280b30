//! Chooses the senders whose hours are read, and reads them for the rules in `sending`.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::Alert;
use wardmesh_store::rollups::{DAY, Grain, Query, Row, floor};

use super::concerns::INTERNET_BYTES_MIN;
use super::history::History;
use super::hosts::Host;
use super::sending::{Sending, is_dicom, reversed};
use super::{Fleet, Sources, WINDOW};

/// A round sees only a part of a day's traffic, so a sender is examined from a share of the rules' least amount.
const SENT_BYTES_MIN: u64 = INTERNET_BYTES_MIN / 50;
const ROW_BYTES_MIN: u64 = SENT_BYTES_MIN / 20;

/// Senders whose histories are in memory together, at about 200 kB each.
const SENDERS_PER_SCAN: usize = 256;

/// Histories of this many rows in all are read in every round. Beyond that, each waits for its pause.
const ROWS_PER_ROUND: usize = 20_000;

/// The pause of a sender, and of one that can only reach the rules' amounts over many hours.
const PAUSE: Duration = Duration::from_mins(5);
const SLOW_PAUSE: Duration = Duration::from_hours(1);
const SLOW_BYTES_MAX: u64 = INTERNET_BYTES_MIN / 10;

type Sender = (SiteId, DeviceId);

/// A sender's first hour and its bytes, in the rows that were not examined yet.
#[derive(Clone, Copy, Debug)]
struct Sent {
    since: Timestamp,
    bytes: u64,
    /// The bytes to the internet or of DICOM in its largest round. The sender's other traffic is no measure of these.
    sensitive_bytes: u64,
}

/// The latest examination of a device.
#[derive(Clone, Copy, Debug, Default)]
struct Examined {
    at: Timestamp,
    rows: usize,
    busiest_hour_bytes: u64,
}

impl Examined {
    /// A busy server waits until it has sent as much again as in its busiest hour, which is a fifth of an unusual one.
    fn pause(&self, sent: &Sent) -> Duration {
        let is_slow = sent.sensitive_bytes < SLOW_BYTES_MAX
            && sent.bytes < self.busiest_hour_bytes.max(SLOW_BYTES_MAX);
        if is_slow { SLOW_PAUSE } else { PAUSE }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Volumes {
    sent: HashMap<Sender, Sent>,
    /// Those that sent enough in a round.
    due: BTreeMap<Sender, Sent>,
    examined: HashMap<DeviceId, Examined>,
}

impl Volumes {
    pub(super) fn note(&mut self, row: &Row, hosts: [Option<Host>; 2]) {
        let each =
            [(false, row.counts.bytes), (true, row.counts.peer_bytes)].into_iter().zip(hosts);
        for ((is_reply, bytes), host) in each {
            let is_watched = |host: &Host| host.is_fixed_function || is_dicom(row);
            if bytes >= ROW_BYTES_MIN
                && row.behaviour().is_none()
                && let Some(host) = host.filter(is_watched)
            {
                let receiver = if is_reply { row.initiator } else { row.responder };
                let is_sensitive = receiver.external || is_dicom(row);
                let new = Sent { since: row.from, bytes: 0, sensitive_bytes: 0 };
                let sent = self.sent.entry((row.site.clone(), host.id)).or_insert(new);
                sent.since = row.from.min(sent.since);
                sent.bytes = sent.bytes.saturating_add(bytes);
                if is_sensitive {
                    sent.sensitive_bytes = sent.sensitive_bytes.saturating_add(bytes);
                }
            }
        }
    }

    /// Takes the senders that are to be examined now, in the order of their sites.
    fn take_due(&mut self, now: Timestamp) -> Vec<(Sender, Sent)> {
        for (sender, new) in self.sent.drain().filter(|(_, sent)| sent.bytes >= SENT_BYTES_MIN) {
            let known = self.due.entry(sender).or_insert(Sent { bytes: 0, ..new });
            *known = Sent {
                since: known.since.min(new.since),
                bytes: known.bytes.saturating_add(new.bytes),
                sensitive_bytes: known.sensitive_bytes.max(new.sensitive_bytes),
            };
        }
        let earlier = self.due.keys().filter_map(|(_, id)| self.examined.get(id));
        let is_cheap = earlier.map(|one| one.rows).sum::<usize>() <= ROWS_PER_ROUND;
        let due = self.due.extract_if(.., |(_, id), sent| {
            is_cheap || self.examined.get(id).is_none_or(|one| now.since(one.at) >= one.pause(sent))
        });
        let due: Vec<_> = due.collect();
        self.examined.extend(
            due.iter().map(|((_, id), _)| (*id, Examined { at: now, ..Examined::default() })),
        );
        due
    }
}

impl Fleet {
    pub(super) fn volume_alerts(&mut self, sources: &Sources<'_>) -> io::Result<Vec<Alert>> {
        let mut alerts = Vec::new();
        let now = sources.state().at();
        for chunk in self.volumes.take_due(now).chunks(SENDERS_PER_SCAN) {
            let mut senders = BTreeMap::<_, Vec<_>>::new();
            for ((site, id), sent) in
                chunk.iter().filter(|(sender, _)| sources.has_baseline(sender))
            {
                let day = floor(self.baseline.period(site).last, DAY);
                let history = History::new(*id, site.clone(), day);
                senders.entry(*id).or_default().push((history, Sending::new(sent.since)));
            }
            let all = || senders.values().flatten();
            let Some(since) = all().map(|(_, sending)| sending.since.minus(WINDOW)).min() else {
                continue;
            };
            let sites = BTreeSet::from_iter(all().map(|(history, _)| history.site.clone()));
            let query = Query {
                sites: Some(Vec::from_iter(sites)),
                devices: Some(senders.keys().copied().collect()),
                since: Some(since),
                grain: Grain::Hour,
                ..sources.query()
            };
            sources.rollups.scan(&query, sources.state, |row| {
                for (is_reply, end) in [(false, row.initiator), (true, row.responder)] {
                    let Some(id) = end.device else { continue };
                    let Some(own) = senders.get_mut(&id) else { continue };
                    self.volumes.examined.entry(id).and_modify(|one| one.rows += 1);
                    for (history, sending) in own.iter_mut().filter(|(one, _)| one.site == row.site)
                    {
                        history.now = history.now.max(Some((row.counts.last, end.ip)));
                        if is_reply { sending.add(&reversed(row)) } else { sending.add(row) }
                    }
                }
            })?;
            for (id, own) in &senders {
                let busiest = |(_, sending): &(_, Sending)| {
                    sending.all.0.values().map(|hour| hour.counts.bytes).max().unwrap_or(0)
                };
                let bytes = own.iter().map(busiest).min().unwrap_or(0);
                self.volumes.examined.entry(*id).and_modify(|one| one.busiest_hour_bytes = bytes);
            }
            // A server has thousands of contacts. A relation only lowers a finding, so they are read for the senders with one.
            let alerts_of = |(history, sending): &(History, Sending)| {
                self.evaluate(sources, history, |case| case.volumes(sending))
            };
            senders.retain(|_, own| own.iter().any(|one| !alerts_of(one).is_empty()));
            if senders.is_empty() {
                continue;
            }
            let query = Query { devices: Some(senders.keys().copied().collect()), ..query };
            sources.rollups.scan(&query, sources.state, |row| {
                for id in row.devices() {
                    let own = senders.get_mut(&id).into_iter().flatten();
                    own.for_each(|(history, _)| history.add_contact(row));
                }
            })?;
            alerts.extend(senders.values().flatten().flat_map(alerts_of));
        }
        Ok(alerts)
    }
}

impl Sources<'_> {
    /// Whether a sender has been seen for long enough to be compared with itself.
    fn has_baseline(&self, (site, id): &Sender) -> bool {
        let state = self.state();
        let learning = state.learning_period(self.tenant, site);
        let device = state.shown_device(self.tenant, *id);
        device.is_some_and(|device| device.last_seen.since(device.first_seen) + DAY >= learning)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_sender_within_its_usual_amount_waits_long() {
        const MB: u64 = 1_000_000;
        let server = Examined { busiest_hour_bytes: 500 * MB, ..Examined::default() };
        for (megabytes, sensitive, pause) in [(499, 0, SLOW_PAUSE), (500, 0, PAUSE), (2, 1, PAUSE)]
        {
            let sent = Sent {
                since: Timestamp::EPOCH,
                bytes: megabytes * MB,
                sensitive_bytes: sensitive * MB,
            };
            assert_eq!(server.pause(&sent), pause, "{megabytes} MB");
        }
    }
}
