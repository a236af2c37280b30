//! Pins: copy-on-write clones of the state, which scans read without its lock.

use std::cell::RefCell;
use std::ops::Deref;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use wardmesh_domain::state::State;

/// After a clone, the next waits this many times as long as it took, so that pins take a tenth of the lock's time at most.
const PAUSE_FACTOR: u32 = 10;

/// A stalled clone must not hold up every scan after it.
const PAUSE_MAX: Duration = Duration::from_millis(100);

/// While a pin lives, each first write to a row copies it. A long job therefore takes a new one this often.
const RENEWED_AFTER: Duration = Duration::from_secs(1);

/// Shares the latest pin between readers.
#[derive(Default)]
pub struct Pins {
    /// The latest pin, and the earliest time for the next.
    latest: Mutex<(Weak<State>, Option<Instant>)>,
    /// Keeps the latest pin while the state is unchanged, which costs nothing.
    unchanged: Mutex<Option<Arc<State>>>,
}

impl Pins {
    /// A pin with everything that is applied now. `state` locks the state. Blocks.
    pub fn get<Locked: Deref<Target = State>>(&self, state: impl Fn() -> Locked) -> Arc<State> {
        let wanted = state().applied();
        let mut latest = self.latest.lock();
        if let Some(pin) = latest.0.upgrade().filter(|pin| pin.applied() >= wanted) {
            return pin;
        }
        if let Some(next) = latest.1 {
            std::thread::sleep(next.saturating_duration_since(Instant::now()));
        }
        let (state, started) = (state(), Instant::now());
        let pin = Arc::new(state.clone());
        let pause = PAUSE_MAX.min(started.elapsed() * PAUSE_FACTOR);
        *latest = (Arc::downgrade(&pin), Some(Instant::now() + pause));
        let outdated = self.unchanged.lock().replace(Arc::clone(&pin));
        drop(state);
        drop(outdated);
        pin
    }

    /// Call this before each change of the state, so that the change copies no row for a pin that nobody reads.
    pub fn release(&self) {
        let pin = self.unchanged.lock().take();
        drop(pin);
    }
}

/// Pins for the steps of a long job.
pub fn renewed(pin: impl Fn() -> Arc<State>) -> impl Fn() -> Arc<State> {
    let held = RefCell::new(None::<(Arc<State>, Instant)>);
    move || {
        let mut held = held.borrow_mut();
        held.take_if(|(_, since)| since.elapsed() > RENEWED_AFTER);
        Arc::clone(&held.get_or_insert_with(|| (pin(), Instant::now())).0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pin_is_shared_until_the_state_changes_and_then_freed_by_its_last_reader() {
        let (state, pins) = (Mutex::new(State::new()), Pins::default());
        let first = Arc::downgrade(&pins.get(|| state.lock()));
        let reader = pins.get(|| state.lock());
        assert!(Weak::ptr_eq(&first, &Arc::downgrade(&reader)));
        pins.release();
        state.lock().advance(1);
        assert_eq!((reader.applied(), pins.get(|| state.lock()).applied()), (0, 1));
        drop(reader);
        assert_eq!(first.strong_count(), 0);
    }
}
