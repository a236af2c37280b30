//! Opens a lane: reads the hello, commits the epoch, and answers with a welcome or a refusal.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;
use wardmesh_common::id::{SensorId, TenantId};
use wardmesh_common::link::{Receiver, Sender};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::message::{
    Hello, Mark, Message, NotAMessage, READS_GUESTS, Reason, Refusal, Welcome,
};
use wardmesh_common::wire::{FRAME_LENGTH_MAX, Lane, frame};
use wardmesh_common::{clock, link};
use wardmesh_domain::state::command::{Action, OpenEpoch};
use wardmesh_domain::state::receipt::{OpenedEpoch, Receipt};
use wardmesh_raft::proposer::Unavailable;

use super::sensor_clock::SensorClock;
use super::{Ingest, WINDOW};

/// The most earlier epochs that a hello may list. The state keeps at most 16 epochs of a sensor
/// open.
const HELD_MAX: usize = 16;

/// How long to wait for a refusal to be delivered before closing the connection.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);

/// The longest software version string in a hello, in bytes.
const SOFTWARE_MAX: usize = 64;

/// A connection's sensor, as authenticated by its client certificate.
pub(super) struct AuthenticatedSensor {
    pub(super) tenant: TenantId,
    pub(super) sensor: SensorId,
    /// The fingerprint of the certificate's public key.
    pub(super) key: Option<Fingerprint>,
    /// The sensor's network address, as this node sees it.
    pub(super) remote: String,
    pub(super) clock: Mutex<SensorClock>,
}

impl AuthenticatedSensor {
    /// Updates the estimate of the sensor's clock with a frame that has just arrived. Returns this
    /// node's time minus the sensor's, in nanoseconds.
    pub(super) fn clock_offset(
        &self,
        ingest: &Ingest,
        lane: Lane,
        sent_at: Timestamp,
        frame: &[u8],
    ) -> i64 {
        let theirs = self.clock.lock().observe(lane, sent_at, frame.len(), Instant::now());
        offset(ingest.consensus.now(), theirs)
    }
}

/// A lane after its greeting.
#[derive(Clone, Copy)]
pub(super) struct OpenedLane {
    pub(super) lane: Lane,
    /// Whether the sensor expects its guest networks on this lane.
    pub(super) carries_guests: bool,
}

/// Reads a hello, sends the welcome, and returns the opened lane. If the hello is refused, sends
/// the refusal to the sensor and returns it as the error.
pub(super) async fn greet(
    ingest: &Ingest,
    client: &AuthenticatedSensor,
    send: &mut Sender,
    receive: &mut Receiver,
) -> Result<OpenedLane, Refusal> {
    match answer(ingest, client, receive).await {
        Ok((opened, welcome)) => {
            transmit(send, opened.lane, Message::Welcome(welcome)).await?;
            Ok(opened)
        }
        Err(refusal) => {
            refuse(send, &refusal).await;
            Err(refusal)
        }
    }
}

/// Sends a refusal. Errors are ignored, because the sensor may have disconnected.
pub(super) async fn refuse(send: &mut Sender, refusal: &Refusal) {
    let _ = transmit(send, Lane::Urgent, Message::Refusal(refusal.clone())).await;
    // The refusal should arrive before the connection is closed.
    let _ = tokio::time::timeout(REFUSAL_TIMEOUT, send.finish()).await;
}

pub(super) async fn transmit(
    send: &mut Sender,
    lane: Lane,
    message: Message,
) -> Result<(), Refusal> {
    let lost = |cause: &dyn std::fmt::Display| refusal(Reason::OutOfTurn, cause);
    let at = clock::now();
    let bytes = message.seal(lane, at).map_err(|cause| lost(&cause))?;
    link::send(send, at, bytes).await.map_err(|cause| lost(&cause))
}

pub(super) fn refusal(reason: Reason, detail: &dyn std::fmt::Display) -> Refusal {
    Refusal { reason, detail: detail.to_string() }
}

async fn answer(
    ingest: &Ingest,
    client: &AuthenticatedSensor,
    receive: &mut Receiver,
) -> Result<(OpenedLane, Welcome), Refusal> {
    let first = link::receive(receive).await;
    let first = first.map_err(|cause| refusal(Reason::Malformed, &cause))?;
    let (_, bytes) = first.ok_or_else(|| refusal(Reason::OutOfTurn, &"a hello was due"))?;
    let frame = frame::Frame::open(&bytes).map_err(|cause| refusal(Reason::Malformed, &cause))?;
    let lane = frame.header.lane;
    let hello = match Message::open(&bytes) {
        Ok(Message::Hello(hello)) => hello,
        Ok(_) | Err(NotAMessage::Batch) => {
            return Err(refusal(Reason::OutOfTurn, &"a hello was due"));
        }
        Err(cause) => return Err(refusal(Reason::Malformed, &cause)),
    };
    let clock_offset =
        client.clock_offset(ingest, lane, Timestamp::from_nanos(hello.sent_at), &bytes);
    let cluster = check(ingest, client, &hello)?;
    if let Some((reason, detail)) = ingest.registry.refusal(client.sensor, client.key) {
        return Err(Refusal { reason, detail });
    }
    let opened = match hello.epoch {
        0 => inquire(ingest, client)?,
        _ => open_epoch(ingest, client, lane, &hello).await?,
    };
    let leader = ingest.consensus.status().leader.map(|(_, member)| member.ingest_address);
    let welcome = Welcome {
        cluster,
        site: opened.site.to_string(),
        version: frame::VERSION,
        compression: true,
        frame_max: FRAME_LENGTH_MAX as u32,
        window: WINDOW,
        clock_offset,
        leader,
        watermarks: opened
            .watermarks
            .iter()
            .filter(|mark| mark.lane == lane)
            .map(|mark| Mark {
                epoch: mark.epoch,
                seq: mark.seq,
                chains: mark.chains.clone(),
                skipped: mark.skipped,
            })
            .collect(),
    };
    let carries_guests =
        lane == Lane::Urgent && hello.epoch != 0 && hello.version_max >= READS_GUESTS;
    Ok((OpenedLane { lane, carries_guests }, welcome))
}

/// Validates a hello locally, before anything is proposed. Returns the cluster's ID.
fn check(
    ingest: &Ingest,
    client: &AuthenticatedSensor,
    hello: &Hello,
) -> Result<[u8; 16], Refusal> {
    if hello.sensor != client.sensor.0 {
        let detail = "the hello names another sensor than the certificate";
        return Err(refusal(Reason::WrongSensor, &detail));
    }
    if !(hello.version_min..=hello.version_max).contains(&frame::VERSION) {
        let detail = format!("this cluster reads batch version {}: update it", frame::VERSION);
        return Err(refusal(Reason::UnknownSchema, &detail));
    }
    let (held, tails) = (hello.held.len(), hello.tails.len());
    if held > HELD_MAX || tails > HELD_MAX + 1 || hello.software.len() > SOFTWARE_MAX {
        return Err(refusal(Reason::TooLarge, &"the hello lists more than a node reads"));
    }
    let cluster = ingest.registry.cluster().ok_or_else(|| {
        refusal(Reason::NotReady, &"the cluster has not been founded: run 'wardmesh cluster init'")
    })?;
    if hello.cluster.is_some_and(|named| named != cluster.0) {
        let detail = format!("the sensor was enrolled in another cluster than {cluster}");
        return Err(refusal(Reason::WrongCluster, &detail));
    }
    Ok(cluster.0)
}

/// Answers a hello with epoch 0, which only checks the sensor's enrolment. Reads the local registry
/// and opens no epoch, so a running sensor's session is not disturbed.
fn inquire(
    ingest: &Ingest,
    AuthenticatedSensor { tenant, sensor, .. }: &AuthenticatedSensor,
) -> Result<OpenedEpoch, Refusal> {
    let site = ingest.registry.site(tenant, *sensor).ok_or_else(|| {
        refusal(Reason::NotEnrolled, &format!("sensor {sensor} is not enrolled: enrol it first"))
    })?;
    Ok(OpenedEpoch { site, watermarks: Vec::new() })
}

async fn open_epoch(
    ingest: &Ingest,
    client: &AuthenticatedSensor,
    lane: Lane,
    hello: &Hello,
) -> Result<OpenedEpoch, Refusal> {
    let action = Action::OpenEpoch(OpenEpoch {
        sensor: client.sensor,
        tenant: client.tenant.clone(),
        epoch: hello.epoch,
        held: hello.held.clone(),
        lane,
        tails: hello.tails.clone(),
        remote: client.remote.clone(),
        version: hello.software.clone(),
    });
    let first = ingest.consensus.propose(action.clone()).await;
    let outcome = match first {
        // Opening an epoch is idempotent, so retry once if a leader change or a timeout left the
        // outcome unknown.
        Err(Unavailable::Unknown(_)) => ingest.consensus.propose(action).await,
        outcome => outcome,
    };
    match outcome {
        Ok((Receipt::EpochOpened(opened), _)) => Ok(opened),
        Ok((Receipt::Refused(detail), _)) => {
            let known = ingest.registry.refusal(client.sensor, client.key);
            let reason = known.map_or(Reason::NotEnrolled, |(reason, _)| reason);
            Err(refusal(reason, &detail))
        }
        Ok((other, _)) => Err(refusal(Reason::NotReady, &format!("unexpected answer {other:?}"))),
        Err(cause) => Err(refusal(Reason::NotReady, &cause)),
    }
}

/// Our clock minus the sensor's in nanoseconds, clamped to the range of `i64`.
fn offset(ours: Timestamp, theirs: Timestamp) -> i64 {
    let difference = i128::from(ours.as_nanos()) - i128::from(theirs.as_nanos());
    difference.clamp(i128::from(i64::MIN), i128::from(i64::MAX)) as i64
}
