//! Limits concurrent handshakes when a whole fleet reconnects.
//!
//! A node that starts a thousand at once finishes none before the sensors time out and retry. So only a few run, the
//! others wait untouched, and those that waited too long are dropped. An address with many stalled handshakes gets no more.

use std::future::Future;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use wardmesh_common::quota::Shares;

/// Handshakes at once. Each costs a millisecond or two of a core, so that all of them are through
/// long before the first of them has lost patience.
const PLACES: usize = 32;

/// How long a handshake may wait for its place: a sensor's first dial waits no longer
/// (`sensor/src/uplink/backoff.rs`), and one that waits longer repeats its first packet each second.
const PATIENCE: Duration = Duration::from_millis(500);

/// How long a handshake keeps its place: over a long line, or with a peer that falls silent, most of
/// it is waiting, which keeps nobody else out.
const HOLD: Duration = Duration::from_millis(250);

/// Handshakes of one address that have kept their place for as long as one may and are not done. A
/// whole site behind a long line comes nowhere near it, since each of them is done after a few round
/// trips; one who only begins them gets a tenth of the places with it. More than are begun before
/// addresses must prove that they are theirs, so that nobody reaches it in another's name.
const HANGING_MAX: usize = 128;

/// Lets a few through at once.
#[derive(Debug)]
pub(super) struct Turnstile {
    places: Arc<Semaphore>,
    patience: Duration,
    hold: Duration,
    hanging: Arc<Shares>,
}

impl Default for Turnstile {
    fn default() -> Self {
        let places = Arc::new(Semaphore::new(PLACES));
        Self { places, patience: PATIENCE, hold: HOLD, hanging: Shares::of(HANGING_MAX) }
    }
}

impl Turnstile {
    /// A place, in the order of coming; `None` after too long a wait, and while too many of this
    /// address hang.
    pub(super) async fn enter(&self, from: IpAddr) -> Option<Place> {
        if self.hanging.is_spent(from) {
            return None;
        }
        let permit = Arc::clone(&self.places).acquire_owned();
        let permit = timeout(self.patience, permit).await.ok()?.ok()?;
        (!self.hanging.is_spent(from)).then_some(Place { permit, from })
    }

    /// Does what the place is for; it is free again after a while even where that takes longer.
    pub(super) async fn pass<T>(&self, place: Place, work: impl Future<Output = T>) -> T {
        let mut work = std::pin::pin!(work);
        if let Ok(done) = timeout(self.hold, &mut work).await {
            return done;
        }
        let _hanging = self.hanging.count(place.from);
        drop(place.permit);
        work.await
    }
}

/// A place, and for whom.
#[derive(Debug)]
pub(super) struct Place {
    permit: OwnedSemaphorePermit,
    from: IpAddr,
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

    use super::*;

    const LONG: Duration = Duration::from_secs(600);

    fn turnstile(places: usize, patience: Duration, hold: Duration) -> Turnstile {
        let places = Arc::new(Semaphore::new(places));
        Turnstile { places, patience, hold, hanging: Shares::of(2) }
    }

    fn host(last: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, last])
    }

    #[tokio::test]
    async fn few_are_let_in_and_nobody_waits_for_long() {
        let gate = turnstile(2, Duration::ZERO, LONG);
        let first = gate.enter(host(1)).await.unwrap();
        let _second = gate.enter(host(1)).await.unwrap();
        assert!(gate.enter(host(1)).await.is_none(), "both places are taken");
        assert_eq!(gate.pass(first, async { 7 }).await, 7);
        assert!(gate.enter(host(1)).await.is_some(), "the first has passed");
    }

    #[tokio::test]
    async fn who_falls_silent_keeps_no_place() {
        let gate = Arc::new(turnstile(1, LONG, Duration::ZERO));
        let (done, waiting) = tokio::sync::oneshot::channel::<()>();
        let place = gate.enter(host(1)).await.unwrap();
        let own = Arc::clone(&gate);
        let silent = tokio::spawn(async move { own.pass(place, waiting).await });
        // Would wait for ten minutes if the place were kept.
        let next = gate.enter(host(1)).await.unwrap();
        done.send(()).unwrap();
        assert_eq!(silent.await.unwrap(), Ok(()), "it is served all the same");
        drop(next);
    }

    #[tokio::test]
    async fn who_lets_many_hang_gets_no_more_places_until_they_are_done() {
        let gate = turnstile(1, LONG, Duration::ZERO);
        let mut hanging = Vec::new();
        for _ in 0..2 {
            let place = gate.enter(host(1)).await.unwrap();
            let mut passing = Box::pin(gate.pass(place, std::future::pending::<()>()));
            while gate.places.available_permits() == 0 {
                assert!(futures::poll!(passing.as_mut()).is_pending());
                tokio::task::yield_now().await;
            }
            hanging.push(passing);
        }
        assert!(gate.enter(host(1)).await.is_none(), "two of it hang");
        assert!(gate.enter(host(2)).await.is_some(), "the others come through");
        hanging.pop();
        assert!(gate.enter(host(1)).await.is_some(), "one of them is done with");
    }
}
