//! Serves a sensor's connection. On each lane, it reads batches and answers each with a receipt, in
//! order.
//!
//! An invalid batch is skipped by a replicated `Skip` command and answered `Rejected`, so that it
//! cannot block its lane. The sensor is disconnected instead if the batch's header cannot be
//! trusted, or if it keeps sending invalid batches.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::{FuturesOrdered, StreamExt};
use tokio::sync::mpsc;
use wardmesh_common::fault::{Fault, met_before, planted};
use wardmesh_common::guests::GuestNetworks;
use wardmesh_common::link::{Connection, Receiver, Sender, Stream};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::frame::Place;
use wardmesh_common::wire::message::{self, Message, Outcome, Reason, Refusal};
use wardmesh_common::{link, tls};
use wardmesh_domain::state::command::{Action, Skip};
use wardmesh_domain::state::receipt::{BatchReceipt, Receipt};
use wardmesh_raft::proposer::Answer;

use super::admission::{Admitted, Rejection, admit};
use super::hello::{AuthenticatedSensor, OpenedLane, greet, refusal, refuse, transmit};
use super::{Ingest, WINDOW};

/// The number of invalid batches on a lane at which the connection is closed. One or two can be
/// accidents, but this many suggest a broken or hostile sensor.
const OFFENCES_MAX: u32 = 8;

/// The most consecutive batches on a lane that may be duplicates, out of order or rejected by the
/// state before the connection is closed. A sensor resends a window or two after a leader change.
/// More than that only fills every node's log.
const REPEATS_MAX: u32 = 8 * WINDOW as u32;

/// The timeout for opening both lanes, including the commit of the sensor's epoch.
const GREETING_TIMEOUT: Duration = Duration::from_secs(10);

/// How often a connected sensor is checked for revocation, quarantine or a replaced key.
const REVOCATION_POLL: Duration = Duration::from_secs(1);

/// How often a connected sensor's guest networks are checked for a change.
const GUESTS_POLL: Duration = Duration::from_secs(2);

/// The retry delay for an invalid batch whose `Skip` met a gap in the lane that has since closed.
const RETRY_AFTER: Duration = Duration::from_millis(250);

/// Serves a connection until it ends. Closes it at once unless its client certificate names a
/// sensor of this cluster.
pub async fn serve(ingest: Arc<Ingest>, connection: Arc<dyn Connection>) {
    let remote = connection.remote();
    let client = match authenticate(&ingest, &*connection) {
        Ok(client) => client,
        Err(detail) => {
            ingest.metrics.rejected(Reason::NotEnrolled);
            tracing::warn!(%remote, detail, "refused");
            connection.close(1, &detail);
            return;
        }
    };
    ingest.metrics.sessions.inc();
    let sensor = client.sensor;
    ingest.live.enter(sensor, &connection);
    tracing::info!(%sensor, %remote, tcp = connection.is_tcp(), "sensor connected");
    // A refusal on one lane ends both, or a refused sensor could keep sending on the other.
    let lanes = async {
        let lane = || lane(&ingest, &client, &*connection);
        tokio::try_join!(lane(), lane())
    };
    tokio::select! {
        biased;
        ends = lanes => {
            if let Err(Refusal { reason, detail }) = ends {
                ingest.metrics.rejected(reason);
                tracing::warn!(%sensor, %remote, %reason, detail, "connection cut");
            }
        }
        detail = excluded(&ingest, &client) => {
            tracing::warn!(%sensor, %remote, detail, "connection closed");
        }
        cause = connection.closed() => tracing::info!(%sensor, %remote, %cause, "disconnected"),
    }
    connection.close(0, "");
    ingest.live.leave(sensor, &connection);
    ingest.metrics.sessions.dec();
}

fn authenticate(
    ingest: &Ingest,
    connection: &dyn Connection,
) -> Result<AuthenticatedSensor, String> {
    match connection.principal() {
        Ok(tls::Principal::Sensor { cluster, tenant, sensor }) if cluster == ingest.cluster => {
            Ok(AuthenticatedSensor {
                tenant,
                sensor,
                key: connection.key(),
                remote: connection.remote(),
                clock: Default::default(),
            })
        }
        Ok(other) => Err(format!("{other} is no sensor of cluster {}", ingest.cluster)),
        Err(cause) => Err(cause),
    }
}

/// Waits until the registry refuses the sensor, and returns the reason.
async fn excluded(ingest: &Ingest, client: &AuthenticatedSensor) -> String {
    loop {
        tokio::time::sleep(REVOCATION_POLL).await;
        if let Some((_, detail)) = ingest.registry.refusal(client.sensor, client.key) {
            return detail;
        }
    }
}

async fn lane(
    ingest: &Ingest,
    client: &AuthenticatedSensor,
    connection: &dyn Connection,
) -> Result<(), Refusal> {
    let opening = async {
        let lost = |cause| refusal(Reason::OutOfTurn, &cause);
        let Stream { mut send, mut receive } = connection.accept().await.map_err(lost)?;
        let lane = greet(ingest, client, &mut send, &mut receive).await?;
        Ok((lane, send, receive))
    };
    let late = |_| refusal(Reason::OutOfTurn, &"the lanes were not opened in time");
    let (OpenedLane { lane, carries_guests }, mut send, receive) =
        tokio::time::timeout(GREETING_TIMEOUT, opening).await.map_err(late)??;
    let (offences, repeats, acked, scratch) = (0, 0, None, Vec::new());
    let mut session = Session { ingest, client, lane, offences, repeats, acked, scratch };
    let end = session.stream(&mut send, receive, carries_guests).await;
    if let Err(refusal) = &end {
        refuse(&mut send, refusal).await;
    }
    end
}

/// The pending answers to a lane's batches, in order, each with its epoch and sequence number.
type InFlight<'a> = FuturesOrdered<BoxFuture<'a, (u64, u64, Answer)>>;

struct Session<'a> {
    ingest: &'a Ingest,
    client: &'a AuthenticatedSensor,
    lane: Lane,
    offences: u32,
    /// Consecutive batches that were committed but not applied. See [`REPEATS_MAX`].
    repeats: u32,
    /// The epoch and sequence number of the last acknowledged batch.
    acked: Option<(u64, u64)>,
    scratch: Vec<u8>,
}

impl<'a> Session<'a> {
    async fn stream(
        &mut self,
        send: &mut Sender,
        receive: Receiver,
        carries_guests: bool,
    ) -> Result<(), Refusal> {
        let mut frames = read_frames(receive);
        let mut in_flight = InFlight::new();
        let (mut guests_due, mut sent_guests) = (tokio::time::interval(GUESTS_POLL), None);
        guests_due.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                _ = guests_due.tick(), if carries_guests => {
                    self.update_guests(send, &mut sent_guests).await?;
                }
                Some((epoch, seq, answer)) = in_flight.next() => {
                    self.answer(send, epoch, seq, answer).await?;
                }
                frame = frames.recv(), if in_flight.len() < usize::from(WINDOW) => {
                    let Some(frame) = frame else { return Ok(()) };
                    let (sent_at, bytes) = frame?;
                    let clock_offset =
                        self.client.clock_offset(self.ingest, self.lane, sent_at, &bytes);
                    let admitted =
                        admit(bytes, self.client.sensor, clock_offset, &mut self.scratch);
                    match admitted.and_then(|admitted| self.own_lane(admitted)) {
                        Ok(admitted) => in_flight.push_back(self.submit(admitted)),
                        Err(rejection) => {
                            while let Some((epoch, seq, answer)) = in_flight.next().await {
                                self.answer(send, epoch, seq, answer).await?;
                            }
                            self.reject(send, rejection).await?;
                        }
                    }
                }
            }
        }
    }

    /// Sends the sensor's guest networks, unless they are those that were `sent`.
    async fn update_guests(
        &self,
        send: &mut Sender,
        sent: &mut Option<GuestNetworks>,
    ) -> Result<(), Refusal> {
        let current = self.ingest.registry.guests(self.client.sensor);
        let Some(guests) = current.filter(|guests| Some(guests) != sent.as_ref()) else {
            return Ok(());
        };
        transmit(send, self.lane, Message::Guests(sent.insert(guests).encode())).await
    }

    fn own_lane(&self, admitted: Admitted) -> Result<Admitted, Rejection> {
        if admitted.header.lane == self.lane {
            return Ok(admitted);
        }
        let detail = "the batch belongs to the other lane".to_owned();
        Err(Rejection { reason: Reason::OutOfTurn, place: None, detail })
    }

    fn submit(&self, admitted: Admitted) -> BoxFuture<'a, (u64, u64, Answer)> {
        let Admitted { header, submission } = admitted;
        self.ingest.metrics.received(header.events, submission.frame.len());
        let batch = (self.client.sensor.0, header.epoch, self.lane as u8, header.seq);
        if planted(Fault::DedupeInMemory) && met_before(batch) {
            let known = BatchReceipt::Duplicate { watermark: header.seq };
            return Box::pin(async move { (header.epoch, header.seq, Ok((known, 0))) });
        }
        // Enqueue now, outside the returned future, so that the queue keeps the lane's order.
        let answer = self.ingest.consensus.enqueue(submission);
        if planted(Fault::AckBeforeCommit) {
            let early = Ok((BatchReceipt::Applied, 0));
            return Box::pin(async move { (header.epoch, header.seq, early) });
        }
        Box::pin(async move { (header.epoch, header.seq, answer.await) })
    }

    async fn answer(
        &mut self,
        send: &mut Sender,
        epoch: u64,
        seq: u64,
        answer: Answer,
    ) -> Result<(), Refusal> {
        self.repeats = match &answer {
            Ok((BatchReceipt::Applied, _)) => 0,
            Ok(_) => self.repeats + 1,
            Err(_) => self.repeats,
        };
        if self.repeats > REPEATS_MAX {
            let detail = "batches that bring nothing new are repeated without end";
            return Err(refusal(Reason::OutOfTurn, &detail));
        }
        let outcome = match answer {
            Ok((BatchReceipt::Applied | BatchReceipt::Duplicate { .. }, index)) => {
                self.acked = Some((epoch, seq));
                Outcome::Acknowledged(index)
            }
            // This batch overtook an earlier one that has since been acknowledged. Ask for a retry
            // instead of reporting the gap, because the sensor may already have deleted the earlier
            // batch.
            Ok((BatchReceipt::Gap { expected }, _)) if has_closed(self.acked, epoch, expected) => {
                Outcome::Unavailable(0)
            }
            Ok((BatchReceipt::Gap { expected }, _)) => Outcome::Gap(expected),
            Ok((BatchReceipt::Rejected(reason), _)) => {
                self.ingest.metrics.rejected(reason);
                Outcome::Rejected(reason)
            }
            Err(cause) => Outcome::Unavailable(millis(cause.retry_after())),
        };
        self.receipt(send, epoch, seq, outcome).await
    }

    async fn receipt(
        &self,
        send: &mut Sender,
        epoch: u64,
        seq: u64,
        outcome: Outcome,
    ) -> Result<(), Refusal> {
        self.ingest.metrics.answered(&outcome);
        let receipt = message::Receipt { epoch, seq, outcome };
        transmit(send, self.lane, Message::Receipt(receipt)).await
    }

    /// Commits a `Skip` for an invalid batch and answers it. Ends the session instead if the
    /// batch's header cannot be trusted, if the batch belongs to the other lane, or at
    /// [`OFFENCES_MAX`].
    async fn reject(&mut self, send: &mut Sender, rejection: Rejection) -> Result<(), Refusal> {
        let Rejection { reason, place, detail } = rejection;
        let sensor = self.client.sensor;
        self.offences += 1;
        self.ingest.metrics.rejected(reason);
        tracing::warn!(%sensor, %reason, detail, offences = self.offences, "batch rejected");
        let Some(place) = place.filter(|_| self.offences < OFFENCES_MAX) else {
            return Err(Refusal { reason, detail });
        };
        let Place { epoch, seq, chain, events } = place;
        let (lane, words) = (self.lane, reason.as_str().to_owned());
        let skip = Action::Skip(Skip { sensor, epoch, lane, seq, chain, events, reason: words });
        let outcome = match self.ingest.consensus.propose(skip).await {
            Ok((Receipt::Accepted | Receipt::Done, _)) => Outcome::Rejected(reason),
            Ok((Receipt::Ingested(receipts), _)) => match receipts.first() {
                Some(BatchReceipt::Gap { expected })
                    if !has_closed(self.acked, epoch, *expected) =>
                {
                    Outcome::Gap(*expected)
                }
                _ => Outcome::Unavailable(millis(RETRY_AFTER)),
            },
            // The state refused the skip, because the epoch is not open or the sensor is not
            // enrolled.
            Ok(_) => Outcome::Rejected(Reason::EpochClosed),
            Err(cause) => Outcome::Unavailable(millis(cause.retry_after())),
        };
        self.receipt(send, epoch, seq, outcome).await
    }
}

/// Whether batch `expected` of `epoch`, which a `Gap` receipt reported as missing, has since been
/// acknowledged.
fn has_closed(acked: Option<(u64, u64)>, epoch: u64, expected: u64) -> bool {
    acked.is_some_and(|(of, through)| of == epoch && expected <= through)
}

fn millis(span: Duration) -> u32 {
    u32::try_from(span.as_millis()).unwrap_or(u32::MAX)
}

/// Reads frames in a separate task, because `select!` must not cancel a read in the middle of a
/// frame.
fn read_frames(mut stream: Receiver) -> mpsc::Receiver<Result<(Timestamp, Bytes), Refusal>> {
    let (sender, receiver) = mpsc::channel(1);
    tokio::spawn(async move {
        loop {
            let frame = match link::receive(&mut stream).await {
                Ok(None) => return,
                Ok(Some(frame)) => Ok(frame),
                Err(cause @ link::LinkError::Length(_)) => Err(refusal(Reason::TooLarge, &cause)),
                Err(link::LinkError::Lost(_)) => return,
            };
            let over = frame.is_err();
            if sender.send(frame).await.is_err() || over {
                return;
            }
        }
    });
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_closes_when_what_it_waits_for_is_acknowledged() {
        for (acked, expected, closed) in [
            (None, 1, false),
            (Some((7, 3)), 3, true),
            (Some((7, 3)), 2, true),
            (Some((7, 3)), 4, false),
            (Some((8, 3)), 3, false),
        ] {
            assert_eq!(has_closed(acked, 7, expected), closed, "{acked:?} {expected}");
        }
    }
}
