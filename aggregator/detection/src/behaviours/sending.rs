//! `unusual-outbound-volume` and `bulk-dicom-transfer`, which compare the hours and days of a sender.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_inventory::flows::Host;
use wardmesh_store::rollups::{DAY, HOUR, Row};

use super::acts::{MB, Object, Topic, destination};
use super::case::Case;
use super::concerns::{
    BULK_DICOM, Concern, HARVESTING, INTERNET_DICOM, INTERNET_VOLUME, UPLOAD, VOLUME,
};
use super::disputes::Subject;
use super::history::{Series, Use, add_sent};
use super::late_classes::UNCLASSIFIED;
use super::statements::{Report, amount};
use super::weighing::Deed;

/// Days are compared only after every weekday was seen.
const DAILY_BASELINE_MIN: Duration = DAY.saturating_mul(7);

/// A DICOM peer is known once it received this much in an hour. Echoes and queries stay below.
const KNOWN_PEER_BYTES: u64 = MB;

/// Encrypted DICOM, and a connection whose start was missed, are told by their registered ports.
pub(super) fn is_dicom(row: &Row) -> bool {
    matches!(
        (row.transport, row.port, row.protocol.as_deref()),
        (_, _, Some("dicom")) | (Transport::Tcp, Some(104 | 2762 | 11_112), None | Some("tls"))
    )
}

/// The row as its responder sent it.
pub(super) fn reversed(row: &Row) -> Row {
    let mut reply = row.clone();
    std::mem::swap(&mut reply.initiator, &mut reply.responder);
    std::mem::swap(&mut reply.counts.bytes, &mut reply.counts.peer_bytes);
    reply
}

/// The domain or host that got the data of a row.
pub(super) fn receiver(row: &Row) -> Object<'static> {
    let name = row.peer_name.as_deref().filter(|_| row.responder.external);
    name.map_or(Object::Host(Host::from(&row.responder)), |name| destination(name).into_owned())
}

/// The hours of one sender at one site.
#[derive(Debug, Default)]
pub(super) struct Sending {
    /// Only hours from here on are evaluated.
    pub(super) since: Timestamp,
    pub(super) all: Series,
    external: Series,
    dicom: BTreeMap<Host, Series>,
}

impl Sending {
    pub(super) fn new(since: Timestamp) -> Self {
        Self { since, ..Self::default() }
    }

    /// Adds an hour's row whose initiator is the sender.
    pub(super) fn add(&mut self, row: &Row) {
        self.all.add(row.from, row);
        if row.responder.external {
            self.external.add(row.from, row);
        }
        if is_dicom(row) {
            self.dicom.entry(Host::from(&row.responder)).or_default().add(row.from, row);
        }
    }
}

impl Case<'_> {
    pub(super) fn volumes(&self, sending: &Sending) -> Vec<Alert> {
        let bulk =
            sending.dicom.iter().filter_map(|(peer, hours)| self.bulk(sending, *peer, hours));
        let is_watched = self.host.is_fixed_function && !self.device.router;
        bulk.chain(is_watched.then(|| self.unusual_volume(sending)).flatten()).collect()
    }

    /// Whether the sender's traffic before a time spans a length, and its site's learning period.
    fn has_history(&self, sending: &Sending, at: Timestamp, length: Duration) -> bool {
        let first = sending.all.0.keys().next();
        first.is_some_and(|first| at.since(*first) >= length.max(self.period.learning))
    }

    fn weigh_sent(&self, concern: &'static Concern, from: Timestamp, used: &Use) -> Option<Alert> {
        let receiver = receiver(&used.latest);
        let verdicts = self.weigh(vec![Deed::new(concern, Topic::Sent, &receiver, used, from)]);
        let verdict = verdicts.first().filter(|one| self.stands(one, &receiver.to_string()))?;
        let report =
            Report { did: String::new(), evidence: amount(verdict), techniques: Vec::new() };
        let mut alert = self.alert_of(None, verdict, &verdicts, &report);
        alert.detail.remove(UNCLASSIFIED);
        alert.set_detail("bytes", used.recent.bytes.to_string());
        Some(alert)
    }

    /// The first day of images to a new peer.
    fn bulk(&self, sending: &Sending, peer: Host, hours: &Series) -> Option<Alert> {
        let disputes = &self.baseline.disputes;
        let is_known = |(hour, total): &(&Timestamp, &Row)| {
            let is_disputed = hour.plus(DAY) < sending.since
                && disputes.covers(self.host.id, Subject::NETWORK, total.counts.last);
            total.counts.bytes >= KNOWN_PEER_BYTES && !is_disputed
        };
        let (first, total) = hours.0.iter().find(is_known)?;
        let mut total = total.clone();
        hours
            .0
            .range(*first..first.plus(DAY))
            .skip(1)
            .for_each(|(_, row)| add_sent(&mut total, row));
        if total.counts.last < sending.since
            || !self.has_history(sending, *first, HOUR)
            || self.is_reported(peer, &total)
        {
            return None;
        }
        let concern = if total.responder.external { &INTERNET_DICOM } else { &BULK_DICOM };
        let mut alert = self.weigh_sent(concern, *first, &Use::sent(*first, &total, 0))?;
        alert.key = self.key(concern.rule, Some(&peer.to_string()));
        alert.title = format!(
            "{} sent {} MB of DICOM data to a new peer, {}",
            self.name(&total.initiator),
            total.counts.bytes / MB,
            self.name(&total.responder)
        );
        Some(alert)
    }

    /// Whether a bulk transfer has a finding as its receiver's harvest, or as an upload.
    fn is_reported(&self, client: Host, total: &Row) -> bool {
        let site = Some(self.history.site.clone());
        let harvest =
            AlertKey::new(HARVESTING.rule, site, &format!("{client} to {}", self.host.id));
        let upload = self.key(UPLOAD.rule, Some(&receiver(total).to_string()));
        let mut known = [harvest, upload]
            .into_iter()
            .filter_map(|key| self.state.finding_of(self.tenant, &key));
        known.any(|one| total.counts.last.since(one.last_seen) <= DAY)
    }

    /// The latest unusual hour or day; one with traffic to the internet comes first.
    fn unusual_volume(&self, sending: &Sending) -> Option<Alert> {
        let disputed = self.baseline.disputes.period(self.host.id, || Subject::NETWORK);
        let kinds = [
            (&sending.external, &INTERNET_VOLUME, " to the internet"),
            (&sending.all, &VOLUME, ""),
        ];
        for (hours, concern, whither) in kinds {
            for (step, history, unit) in [(HOUR, HOUR, "hour"), (DAY, DAILY_BASELINE_MIN, "day")] {
                for (from, used) in hours.periods(step, sending.since, disputed).into_iter().rev() {
                    let is_comparable = self.has_history(sending, from, history);
                    let Some(mut alert) =
                        self.weigh_sent(concern, from, &used).filter(|_| is_comparable)
                    else {
                        continue;
                    };
                    let [peak, _] = used.peak(from);
                    alert.title = format!(
                        "{} sent {} MB{whither} in one {unit}, against at most {} MB before",
                        self.name(&used.latest.initiator),
                        used.recent.bytes / MB,
                        peak.div_ceil(MB)
                    );
                    alert.set_detail("baseline_bytes", peak.to_string());
                    return Some(alert);
                }
            }
        }
        None
    }
}
