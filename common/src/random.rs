//! Random numbers for jitter, timeouts, epochs and IDs. Not for secrets.
//!
//! A simulation installs a seeded source, such as [`SplitMix64`], on its thread. Production code
//! never does.

use std::cell::RefCell;
use std::rc::Rc;

use crate::clock;

pub mod split_mix;

pub use split_mix::SplitMix64;

/// A replacement for the operating system's random source.
pub type Source = Rc<dyn Fn() -> u64>;

thread_local! {
    static STAND_IN: RefCell<Option<Source>> = const { RefCell::new(None) };
}

/// Returns 64 random bits. Falls back to the clock if the system's source fails, because callers
/// need only distinct numbers.
#[must_use]
pub fn u64() -> u64 {
    let stand_in = STAND_IN.with_borrow(Clone::clone);
    let system = || getrandom::u64().unwrap_or_else(|_| clock::now().as_nanos());
    stand_in.map_or_else(system, |source| source())
}

/// Replaces the current thread's random source. `None` restores the system's.
pub fn substitute(source: Option<Source>) {
    STAND_IN.set(source);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_source_is_this_threads_alone() {
        assert_ne!(u64(), u64());
        substitute(Some(Rc::new(|| 7)));
        assert_eq!((u64(), u64()), (7, 7));
        assert!(std::thread::spawn(u64).join().is_ok_and(|there| there != 7));
        substitute(None);
        assert_ne!(u64(), u64());
    }
}
