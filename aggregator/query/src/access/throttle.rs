//! Limits failed sign-ins on one node, without a log write and without locking an account.
//!
//! A failure takes a token from a bucket, which refills with time. A browser in which the person has signed in
//! before has a bucket of its own, so that a stranger's guesses do not keep it out.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::IpAddr;
use std::time::Duration;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::calendar::NOTABLE_STEP;

/// What failures are counted for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Bucket {
    /// An account, by the hash of its tenant and address, whether or not it exists.
    Account([u8; 32]),
    /// The same in the browsers that its owner has used.
    KnownBrowsers([u8; 32]),
    /// A client, against one password tried on many accounts.
    Client(IpAddr),
}

impl Bucket {
    /// An IPv6 host can choose any address of its /64.
    pub(crate) fn client(address: IpAddr) -> Self {
        Self::Client(match address.to_canonical() {
            IpAddr::V6(ip) => IpAddr::V6((ip.to_bits() & !0 << 64).into()),
            v4 @ IpAddr::V4(_) => v4,
        })
    }

    /// The failures that may come at once, and the time after which one is forgotten.
    /// An account gets at most 20 in an hour, so five nodes stay within the 100 of ASVS 4.0, requirement 2.2.1.
    const fn allowance(&self) -> (u32, Duration) {
        match self {
            Self::Account(_) | Self::KnownBrowsers(_) => (10, Duration::from_mins(6)),
            Self::Client(_) => (30, Duration::from_secs(10)),
        }
    }
}

/// The time at which each bucket is full again. Each entry costs its maker a hash, which bounds their number.
#[derive(Debug, Default)]
pub(crate) struct Throttle {
    full_at: HashMap<Bucket, Timestamp>,
    /// The sum of the calendar's steps when these times were taken.
    stepped: i64,
}

impl Throttle {
    /// Starts anew after a step of the clock, which may have caused the failures.
    pub(crate) fn follow_steps(&mut self, stepped: i64) {
        if Duration::from_nanos(self.stepped.abs_diff(stepped)) >= NOTABLE_STEP {
            *self = Self { stepped, ..Self::default() };
        }
    }

    /// The time until all of these buckets have a token; `None` if they have one now.
    pub(crate) fn wait(&self, buckets: &[Bucket], now: Timestamp) -> Option<Duration> {
        let of_one = |bucket: &Bucket| {
            let (burst, refill) = bucket.allowance();
            Some(self.full_at.get(bucket)?.since(now).saturating_sub(refill * (burst - 1)))
        };
        buckets.iter().filter_map(of_one).max().filter(|wait| !wait.is_zero())
    }

    /// Counts an attempt as failed before it is checked, so that concurrent ones cannot exceed the limit.
    pub(crate) fn charge(&mut self, buckets: &[Bucket], now: Timestamp) -> Result<(), Duration> {
        self.wait(buckets, now).map_or(Ok(()), Err)?;
        self.full_at.retain(|_, full_at| *full_at > now);
        for bucket in buckets {
            let full_at = self.full_at.entry(bucket.clone()).or_insert(now);
            *full_at = full_at.plus(bucket.allowance().1);
        }
        Ok(())
    }

    /// Returns the tokens of an attempt that succeeded.
    pub(crate) fn refund(&mut self, buckets: &[Bucket]) {
        for bucket in buckets {
            if let Some(full_at) = self.full_at.get_mut(bucket) {
                *full_at = full_at.minus(bucket.allowance().1);
            }
        }
    }
}

#[test]
fn an_hour_of_guessing_gets_twenty_attempts_and_sign_ins_cost_none() {
    let (mut throttle, account) = (Throttle::default(), [Bucket::Account([0; 32])]);
    let at = |second| Timestamp::EPOCH.plus(Duration::from_secs(second));
    for _ in 0..50 {
        assert_eq!(throttle.charge(&account, at(1)), Ok(()));
        throttle.refund(&account);
    }
    assert_eq!(
        (1..=3_601).filter(|second| throttle.charge(&account, at(*second)).is_ok()).count(),
        20
    );
    assert_eq!(throttle.wait(&account, at(3_601)), Some(Duration::from_mins(6)));
}
