//! Replicas agree: the same commands give the same bytes, through a snapshot or not, and the digest
//! that is kept as rows change is the one that the rows have.

use std::ops::Range;

use wardmesh_common::event::Event;
use wardmesh_common::testkit::sized;
use wardmesh_common::wire::Lane;

use super::super::{HASHED_MIN, State};
use wardmesh_common::id::{ClusterId, TenantId};

use super::super::command::{Action, Command, OpenEpoch, Skip};
use super::super::receipt::BatchReceipt;
use super::super::snapshot::SnapshotError;
use super::super::testkit::*;
use crate::state::sensing::dedup::TOMBSTONES_MAX;
use crate::state::storage::digest::DIGESTS_MAX;

fn snapshot(state: &State) -> Vec<u8> {
    let mut bytes = Vec::new();
    state.write(&mut bytes).unwrap();
    bytes
}

fn restored(state: &State) -> State {
    State::read(&mut snapshot(state).as_slice()).unwrap()
}

/// Starts that [`Chaos::age`] makes a sensor have; a hello of it holds one of them.
const OLD_STARTS: Range<u64> = 1_000..1_000 + TOMBSTONES_MAX as u64 + 20;

/// Anything that sensors of three sites could send, and much that they should not.
struct Chaos {
    dice: Dice,
    feeds: Vec<Feed>,
    sent: Vec<super::super::command::Submission>,
    epochs: u64,
}

impl Chaos {
    fn new(seed: u64) -> Self {
        let feeds = (1..=4).map(|number| Feed::new(sensor(number), u64::from(number))).collect();
        Self { dice: Dice::new(seed), feeds, sent: Vec::new(), epochs: 100 }
    }

    /// The first two sensors have started so often that some starts are among the past ones.
    fn age(&mut self, fleet: &mut Fleet) {
        for number in [1, 2] {
            for epoch in OLD_STARTS {
                fleet.open(number, epoch, &[]);
                let mut feed = Feed::new(sensor(number), epoch);
                let frame = feed.batch(&[sighting("00:03:b1:00:00:01", epoch)]);
                self.sent.push(feed.submission(frame.clone()));
                assert_eq!(fleet.submit(&feed, frame), BatchReceipt::Applied);
            }
        }
    }

    fn event(&mut self) -> Event {
        let (station, seconds) = (self.dice.roll(12), self.dice.roll(40_000));
        let prefix = if station < 9 { "00:03:b1" } else { "02:03:b1" };
        let station = format!("{prefix}:00:00:{station:02x}");
        let value = self.dice.roll(30);
        let mut event = match self.dice.roll(6) {
            0 => says(&station, seconds, &[&format!("dhcp.hostname=h{value}")]),
            1 => says(
                &station,
                seconds,
                &[
                    "dicom.role=scu",
                    &format!("dicom.abstract_syntax=1.2.840.10008.5.1.4.1.1.{value}"),
                ],
            ),
            2 => to(
                says(&station, seconds, &["dicom.role=scp", "dicom.result=accepted"]),
                "00:03:b1:00:00:01",
            ),
            3 => says(&station, seconds, &["arp.ip=10.0.0.1"]),
            _ => sighting(&station, seconds),
        };
        if self.dice.roll(3) == 0 {
            event = from_ip(event, [10, 0, 0, self.dice.roll(60) as u8]);
        }
        if self.dice.roll(9) == 0 {
            event.device.mac = None;
        }
        event
    }

    fn action(&mut self) -> Action {
        let which = self.dice.roll(4) as usize;
        match self.dice.roll(20) {
            0 => Action::Tick,
            1 => {
                self.epochs += 1;
                let (sensor, epoch) = (self.feeds[which].sensor, self.epochs);
                self.feeds[which] = Feed::new(sensor, epoch);
                let old = OLD_STARTS.start + self.dice.roll(OLD_STARTS.end - OLD_STARTS.start);
                let held = vec![epoch - 1, self.dice.roll(5), old];
                let (tenant, version) = (TenantId::default_tenant(), "1".to_owned());
                let lane = if self.dice.roll(2) == 0 { Lane::Urgent } else { Lane::Bulk };
                let tails = (0..3).map(|_| self.dice.roll(9)).collect();
                let remote = format!("192.0.2.{}:1", self.dice.roll(9));
                Action::OpenEpoch(OpenEpoch {
                    sensor,
                    tenant,
                    epoch,
                    held,
                    lane,
                    tails,
                    remote,
                    version,
                })
            }
            2 => {
                let feed = &self.feeds[which];
                let (sensor, epoch, reason) = (feed.sensor, feed.epoch, "malformed".to_owned());
                let (lane, seq, chain) = (Lane::Bulk, self.dice.roll(9), self.dice.roll(9));
                Action::Skip(Skip { sensor, epoch, lane, seq, chain, events: 1, reason })
            }
            3 if self.dice.roll(40) == 0 => Action::Revoke(sensor(4)),
            4 | 5 => {
                let count = self.sent.len() as u64;
                let again = (0..3).filter(|_| count > 0).map(|_| self.dice.roll(count) as usize);
                let again: Vec<usize> = again.collect();
                Action::Ingest(again.into_iter().map(|at| self.sent[at].clone()).collect())
            }
            _ => {
                let events: Vec<Event> = (0..=self.dice.roll(20)).map(|_| self.event()).collect();
                let frame = self.feeds[which].batch(&events);
                let mut submission = self.feeds[which].submission(frame);
                submission.clock_offset = self.dice.roll(5) as i64 * 1_000_000_000;
                self.sent.push(submission.clone());
                Action::Ingest(vec![submission])
            }
        }
    }
}

fn check_sums(state: &State, seed: u64) {
    assert_eq!(state.tables.sum(), state.tables.sum_from_scratch(), "seed {seed}");
    for window in state.windows.values() {
        assert_eq!(window.sum_from_scratch(state.hash_key()), Some(window.sum()), "seed {seed}");
    }
}

#[test]
fn replicas_agree_whatever_comes() {
    for seed in 0..sized(3, 12) {
        let mut fleet = Fleet::at(&["east", "west", "north"]);
        fleet.enrol(4, "east");
        fleet.open(4, 4, &[]);
        let mut chaos = Chaos::new(seed);
        chaos.age(&mut fleet);
        let mut one = fleet.state;
        let mut two = one.clone();
        let past = one.tables.past.len();
        for step in 0..400_u64 {
            let index = one.applied() + 1 + chaos.dice.roll(3);
            let command = Command::new(at(86_400 + step), chaos.action());
            let command = Command::decode(command.encode().unwrap()).unwrap();
            assert_eq!(one.apply(index, &command), two.apply(index, &command), "seed {seed}");
            assert_eq!(one.digest(), two.digest(), "seed {seed}, step {step}");
            if chaos.dice.roll(60) == 0 {
                two = restored(&two);
            }
            if chaos.dice.roll(25) == 0 {
                one.advance(index + 1);
                two.advance(index + 1);
            }
        }
        assert_eq!(snapshot(&one), snapshot(&two), "seed {seed}");
        assert!(one.device_count() > 10 && one.findings(&tenant(), None).count() > 0);
        assert!(
            past > 30 && one.tables.past.len() > past,
            "seed {seed}: none came back and ended again"
        );
        check_sums(&one, seed);
    }
}

#[test]
fn a_snapshot_is_the_state_and_a_clone_is_not_disturbed() {
    let mut fleet = Fleet::at(&["east", "west"]);
    let (mut east, mut west) = (fleet.feed(1), fleet.feed(2));
    let station = "00:03:b1:00:00:01";
    fleet.hear(&mut east, &[says(station, 1, &["dhcp.hostname=a"])]);
    fleet.hear(&mut west, &[sighting(station, 9_000)]);
    let (held, bytes) = (fleet.state.clone(), snapshot(&fleet.state));
    let copy = State::read(&mut bytes.as_slice()).unwrap();
    assert_eq!(snapshot(&copy), bytes);
    assert_eq!((copy.digest(), copy.applied()), (fleet.state.digest(), fleet.state.applied()));
    let device = copy.devices_by_mac(&tenant(), mac(station))[0];
    assert_eq!(device, fleet.device(station));
    assert_eq!(copy.findings(&tenant(), None).collect::<Vec<_>>(), fleet.findings());
    fleet.hear(&mut east, &[sighting(station, 2)]);
    assert_eq!(snapshot(&held), bytes, "a clone keeps what it held");
    assert_ne!(snapshot(&fleet.state), bytes);
    assert!(State::read(&mut snapshot(&State::new()).as_slice()).is_ok());
}

#[test]
fn a_damaged_snapshot_is_refused() {
    let mut fleet = Fleet::at(&["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[says("00:03:b1:00:00:01", 1, &["dhcp.hostname=a"])]);
    let bytes = snapshot(&fleet.state);
    for length in 0..bytes.len() {
        assert!(State::read(&mut &bytes[..length]).is_err(), "{length}");
    }
    let mut unnoticed = 0;
    let bits_per_byte = sized(1, 8);
    for byte in 0..bytes.len() {
        for bit in byte..byte + bits_per_byte {
            let mut flipped = bytes.clone();
            flipped[byte] ^= 1 << (bit % 8);
            unnoticed += usize::from(State::read(&mut flipped.as_slice()).is_ok());
        }
    }
    // Applied index and the earlier digests are no part of the digest; the store's checksum is.
    let outside = (8 + 16 * fleet.state.digests.to_vec().len()) * bits_per_byte;
    assert!(unnoticed <= outside, "{unnoticed} of {outside}");
    let mut other = bytes;
    other[4] = 9;
    assert!(matches!(State::read(&mut other.as_slice()), Err(SnapshotError::Version(9))));
}

/// What `apply` computes is a promise between replicas of different builds: this number never changes.
#[test]
fn apply_is_frozen() {
    let mut fleet = Fleet::of_version(1, &["east", "west"]);
    fleet.enrol(3, "east");
    fleet.open(3, 3, &[]);
    // The frames are recorded: the digest covers their bytes, which vary with the compressor.
    for line in include_str!("../../../../golden/batches-v1.hex").lines() {
        let (sensor, hex) = line.split_once(' ').unwrap();
        let feed = fleet.feed(sensor.parse().unwrap());
        let frame = data_encoding::HEXLOWER.decode(hex.as_bytes()).unwrap();
        assert_eq!(fleet.submit(&feed, frame.into()), BatchReceipt::Applied);
    }
    fleet.apply(Action::Tick);
    assert_eq!(fleet.state.digest().value, 669_113_511_522_296_011);
}

#[test]
fn a_backup_goes_on_under_another_name_with_the_same_digest() {
    let mut fleet = Fleet::at(&["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[sighting("00:03:b1:00:00:01", 1)]);
    let (digest, cluster) = (fleet.state.whole_digest(), fleet.state.cluster());
    let backup = restored(&fleet.state);
    let lost = feed.batch(&[sighting("00:03:b1:00:00:02", 2)]);
    assert_eq!(fleet.submit(&feed, lost), BatchReceipt::Applied);
    let index = fleet.state.applied() + 1_000;
    fleet.state = backup.refounded(ClusterId([5; 16]), index);
    assert_ne!(fleet.state.cluster(), cluster);
    assert_eq!(fleet.state.digest_at(index).map(|at| at.value), Some(digest));
    // What a sensor holds begins behind what was acknowledged since: it is told, and numbers it anew.
    let held = feed.batch(&[sighting("00:03:b1:00:00:03", 3)]);
    assert_eq!(fleet.submit(&feed, held), BatchReceipt::Gap { expected: 2 });
    fleet.open(1, 9, &[]);
    let mut renewed = Feed::new(sensor(1), 9);
    fleet.hear(&mut renewed, &[sighting("00:03:b1:00:00:03", 3)]);
    assert_eq!(fleet.state.device_count(), 2);
    assert!(fleet.findings().is_empty(), "no older image and no clone");
}

#[test]
fn the_latest_digests_are_kept() {
    let mut fleet = Fleet::at(&["east"]);
    let first = fleet.state.digest();
    for _ in 0..DIGESTS_MAX {
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(1));
        fleet.apply(Action::Tick);
    }
    let last = fleet.state.digest();
    assert_eq!(fleet.state.digest_at(last.index), Some(last));
    assert_eq!(fleet.state.digest_at(first.index), None, "too long ago");
    let before = fleet.state.digest_at(last.index - 1).unwrap();
    assert_ne!(before.value, last.value);
    fleet.state.advance(last.index + 5);
    assert_eq!(fleet.state.digest().value, last.value, "an empty entry changes nothing");
    assert_eq!(fleet.state.digest_at(last.index + 3), Some(last));
    assert_eq!(fleet.state.digest_at(last.index + 6), None, "not applied yet");
}

#[test]
fn what_batches_change_is_in_the_digest_at_ticks_by_turns() {
    let mut fleet = Fleet::at(&["east"]);
    let mut feed = fleet.feed(1);
    let start = fleet.state.digest();
    let of = |device: usize| {
        let [.., high, middle, low] = device.to_be_bytes();
        sighting(&format!("00:03:b1:{high:02x}:{middle:02x}:{low:02x}"), 1)
    };
    for from in (0..HASHED_MIN + 512).step_by(512) {
        let said: Vec<_> = (from..from + 512).map(of).collect();
        fleet.hear(&mut feed, &said);
    }
    assert_eq!(fleet.state.digest(), start, "nothing is hashed yet");
    fleet.apply(Action::Tick);
    let sums = |state: &State| (state.sum(), state.settled_sum());
    let (is, was) = sums(&fleet.state);
    assert_ne!(is, was, "some wait for the next one");
    assert_eq!(fleet.state.digest().value, was);
    // One that knew less of who waits would take another digest than the others.
    let mut two = restored(&fleet.state);
    assert_eq!(sums(&two), (is, was));
    fleet.apply(Action::Tick);
    two.apply(fleet.state.applied(), &Command::new(fleet.now, Action::Tick));
    assert_eq!(two.digest(), fleet.state.digest());
    let (is, was) = sums(&fleet.state);
    assert_eq!(is, was);
    check_sums(&fleet.state, 0);
}
