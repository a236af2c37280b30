//! Sharing, failures and eviction, with a value that is the log index of its build.

#![allow(clippy::unwrap_used)]

use super::*;
use crate::testkit::{Fake, fake};

struct Indexed {
    key: usize,
    bytes: usize,
    fails: bool,
}

const SMALL: Indexed = Indexed { key: 0, bytes: 0, fails: false };

impl Recipe for Indexed {
    type Value = (u64, usize);
    const NAME: &str = "indexed";
    const KEPT_FOR: Option<Duration> = Some(Duration::from_hours(1));

    fn key(&self) -> String {
        self.key.to_string()
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        Version::of(state.at().as_millis())
    }

    fn build(
        &self,
        _: &QueryApi,
        pin: Pin<'_>,
        _: Option<Arc<Self::Value>>,
    ) -> Result<Arc<Self::Value>, Error> {
        assert!(!self.fails, "an injected fault");
        Ok(Arc::new((pin().applied(), self.bytes)))
    }

    fn bytes(value: &Self::Value) -> usize {
        value.1
    }
}

fn node() -> (QueryApi, Arc<Fake>) {
    let node = Arc::new(fake());
    (QueryApi::new(Arc::clone(&node) as _), node)
}

async fn get(api: &QueryApi, recipe: Indexed) -> Result<Dated<(u64, usize)>, Error> {
    api.derive(recipe, api.need(&Requester::new(Principal::anyone()))).await
}

#[tokio::test]
async fn concurrent_callers_share_a_build_and_unchanged_inputs_need_none() {
    let (api, node) = node();
    let all = futures::future::try_join_all((0..8).map(|_| get(&api, SMALL))).await.unwrap();
    assert!(all.iter().all(|one| Arc::ptr_eq(&one.value, &all[0].value)));
    node.advance(0);
    let later = get(&api, SMALL).await.unwrap();
    assert_eq!((later.value.0, later.stamp.index), (all[0].value.0, all[0].value.0 + 1));
    assert_eq!(node.rebuilt.lock().len(), 1);
    node.advance(1);
    assert_eq!(get(&api, SMALL).await.unwrap().value.0, later.stamp.index + 1);
}

#[tokio::test]
async fn a_build_that_panics_is_reported_and_tried_again() {
    let (api, _node) = node();
    let failure = get(&api, Indexed { fails: true, ..SMALL }).await.err().unwrap();
    assert_eq!(failure.kind, ErrorKind::Internal);
    assert!(get(&api, SMALL).await.is_ok());
}

#[tokio::test]
async fn the_budget_evicts_the_longest_unused_and_answers_with_a_value_that_exceeds_it() {
    let (api, node) = node();
    let third = BYTES_MAX / 3;
    for (key, bytes, builds) in [
        (1, third, 1),
        (2, third, 2),
        (1, third, 2),
        (3, third, 3),
        (1, third, 3),
        (2, third, 4),
        (4, 2 * BYTES_MAX, 5),
    ] {
        assert_eq!(get(&api, Indexed { key, bytes, ..SMALL }).await.unwrap().value.1, bytes);
        assert_eq!(node.rebuilt.lock().len(), builds, "key {key}");
    }
}

#[tokio::test]
async fn the_reported_size_stops_growing_at_the_budget() {
    let (api, _node) = node();
    let bytes = BYTES_MAX / 3;
    for key in 1..=4 {
        get(&api, Indexed { key, bytes, ..SMALL }).await.unwrap();
        assert_eq!(api.derived.bytes(), key.min(2) * (bytes + ENTRY_BYTES));
    }
}

/// Each command needs an update of it, and none a rebuild.
struct Updated;

impl Recipe for Updated {
    type Value = ();
    const NAME: &str = "updated";

    fn key(&self) -> String {
        String::new()
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        Version::of(()).at(state.applied())
    }

    fn build(&self, _: &QueryApi, _: Pin<'_>, _: Option<Arc<()>>) -> Result<Arc<()>, Error> {
        Ok(Arc::default())
    }
}

/// The next step of a caller who tolerates an hour, after a command has outdated a value of this cost and age.
async fn step_after_a_command(cost: Duration, age: Duration, min_index: u64) -> Step<()> {
    let (api, node) = node();
    let anyone = Requester::new(Principal::anyone());
    api.derive(Updated, api.need(&anyone)).await.unwrap();
    node.advance(1);
    let key = (Updated::NAME, String::new());
    if let Some(built) = &mut api.derived.entries.lock().get_mut(&key).unwrap().built {
        built.cost = cost;
        // Without an age it is dated ahead, so that it stays recent on a slow machine.
        built.stamp.taken = if age.is_zero() {
            Instant::now() + Duration::from_hours(1)
        } else {
            Instant::now().checked_sub(age).unwrap()
        };
    }
    let caller = anyone.tolerating(Duration::from_hours(1), min_index);
    api.plan(&key, &Arc::new(Updated), api.need(&caller))
}

#[tokio::test]
async fn a_tolerant_caller_takes_a_recent_large_value_unless_it_lacks_their_write() {
    let large = 2 * TOLERANT_WAIT_MAX;
    assert!(matches!(step_after_a_command(large, Duration::ZERO, 0).await, Step::Answer(_)));
    assert!(matches!(step_after_a_command(SLOW, Duration::ZERO, 0).await, Step::Wait(..)));
    let after_a_write = step_after_a_command(large, Duration::ZERO, u64::MAX).await;
    assert!(matches!(after_a_write, Step::Wait(_, None)));
}

#[tokio::test]
async fn a_tolerant_caller_waits_only_briefly_for_the_update_of_a_large_value() {
    for (cost, wait) in [(TOLERANT_WAIT_MAX, TOLERANT_WAIT_MAX), (2 * TOLERANT_WAIT_MAX, SLOW)] {
        let step = step_after_a_command(cost, RECENT, 0).await;
        let Step::Wait(running, Some((previous, until))) = step else { panic!("no fallback") };
        assert!(previous.stamp.is_updating);
        assert_eq!(until - running.started, wait);
    }
}
