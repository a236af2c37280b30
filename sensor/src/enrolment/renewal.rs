//! Renews a sensor's certificate long before it ends, for as long as the sensor runs.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use wardmesh_common::tls::{Identity, Validity};
use wardmesh_common::wire::message::Reason;
use wardmesh_common::{clock, random};

use super::{EnrolError, Papers, is_due};

/// The mean pause between two renewals, so that a fleet that was enrolled in one hour does not renew in one second.
const PAUSE: Duration = Duration::from_hours(1);

/// How often a certificate that is not valid is looked for. Without one, nothing is delivered.
const LOOK: Duration = Duration::from_secs(20);

/// Renews in time until it is told to stop. What fails is tried again: there are ten days for it. With its certificate the
/// sensor is told where the nodes are by now; where nobody configured that, it goes there from then on.
pub async fn renew_in_time(
    papers: Papers,
    (nodes, are_configured): (watch::Sender<Vec<String>>, bool),
    mut stopping: watch::Receiver<bool>,
) {
    let mut next_try = Instant::now();
    // The node has answered, and the certificate is still not valid by this machine's clock.
    let mut is_futile = false;
    loop {
        let is_lapsed = has_lapsed(&papers);
        is_futile &= is_lapsed;
        let is_turn = Instant::now() >= next_try;
        if is_turn {
            next_try =
                Instant::now() + PAUSE / 2 + Duration::from_secs(random::u64() % PAUSE.as_secs());
        }
        let is_time = is_turn && validity(&papers).is_some_and(|own| is_due(own, clock::now()));
        if is_time || is_lapsed && !is_futile {
            let known = nodes.borrow().clone();
            let renewed = papers.renew(&known).await;
            is_futile = match &renewed {
                Err(EnrolError::Refused { reason, .. }) => *reason != Reason::NotReady,
                other => other.is_ok() && has_lapsed(&papers),
            };
            match renewed {
                Ok(certified) => {
                    tracing::info!("the certificate is renewed");
                    if !are_configured && !certified.nodes.is_empty() {
                        nodes.send_replace(certified.nodes);
                    }
                }
                Err(cause @ EnrolError::Refused { .. }) => {
                    tracing::error!(%cause, "the certificate is not renewed");
                }
                Err(cause) => tracing::warn!(%cause, "the certificate is not renewed yet"),
            }
        }
        if tokio::time::timeout(LOOK, stopping.wait_for(|stop| *stop)).await.is_ok() {
            return;
        }
    }
}

fn validity(papers: &Papers) -> Option<Validity> {
    Identity::load(&papers.files).ok()?.validity()
}

fn has_lapsed(papers: &Papers) -> bool {
    validity(papers).is_some_and(|own| !(own.from..own.until).contains(&clock::now()))
}
