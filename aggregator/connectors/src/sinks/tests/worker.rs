//! Ordering, retries, grouping and the findings about delivery.

use std::time::Duration;

use serde_json::json;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::documents::{BackupSchedule, LatestBackup};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::audit::AUDIT_ENTRIES_MAX;
use wardmesh_domain::state::detection::notices::{Notice, Occasion};
use wardmesh_domain::state::detection::sinks::{Checkpoint, Sink};
use wardmesh_domain::state::detection::steps::{CHANGE, CHANGE_DIGEST};
use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::documents;
use wardmesh_domain::state::testkit::Dice;
use wardmesh_inventory::testkit::{fleet_at, fleet_of_version};

use super::*;
use crate::sinks::message::Kind;
use crate::sinks::transport::{Failure, Fault};
use crate::sinks::worker::Worker;
use crate::sinks::{PARTIAL, health};

fn stored(fleet: &Fleet) -> &Sink {
    Sink::all(&fleet.state).next().unwrap()
}

fn start(fleet: &mut Fleet, add: Box<AddSink>) -> Worker {
    assert_eq!(fleet.decide(Intent::AddSink(add)), Receipt::Accepted);
    Worker::new(stored(fleet), String::new())
}

/// The messages that were offered to the receiver, and the pause.
fn step(worker: &mut Worker, fleet: &Fleet, accepts: bool) -> (Vec<Message>, Duration) {
    let mut offered = Vec::new();
    let pause = worker.step(
        || &fleet.state,
        |batch| {
            offered = batch.to_vec();
            if accepts { Ok(()) } else { Err("refused".to_owned().into()) }
        },
    );
    (offered, pause)
}

fn checkpoint(worker: &Worker, fleet: &mut Fleet) {
    let sinks = vec![(stored(fleet).generation, worker.progress.clone())];
    fleet.decide(Intent::CheckpointSinks(Checkpoint { sinks }));
}

fn is_pending(fleet: &mut Fleet, rule: &str) -> bool {
    fleet.decide(Intent::Alerts(health::review(&fleet.state, &tenant())));
    fleet.findings().iter().any(|one| one.rule == rule && one.status.is_pending())
}

#[test]
fn findings_arrive_in_order_across_outages_and_leader_changes() {
    for (seed, kind) in [(1, SinkType::Webhook), (2, SinkType::Syslog)] {
        let (mut fleet, mut dice) = (fleet_at(&["north"]), Dice::new(seed));
        let mut worker = start(&mut fleet, sink(kind, Format::Json, Topic::Findings));
        let (mut raised, mut received) = (Vec::new(), Vec::new());
        for round in 0..1_500 {
            match dice.roll(12) {
                0..3 if round < 600 => {
                    raised.push(round.to_string());
                    raise(&mut fleet, &round.to_string(), Severity::High);
                }
                3 => worker = Worker::new(stored(&fleet), String::new()),
                4 | 5 => checkpoint(&worker, &mut fleet),
                6 | 7 => drop(step(&mut worker, &fleet, false)),
                _ => received.extend(step(&mut worker, &fleet, true).0),
            }
        }
        assert!(received.len() > raised.len(), "nothing was repeated");
        let mut keys = std::collections::BTreeSet::new();
        received.retain(|message| keys.insert(message.key.clone()));
        assert_eq!(received.into_iter().map(|message| message.title).collect::<Vec<_>>(), raised);
    }
}

#[test]
fn a_dead_sink_is_a_finding_until_it_recovers_or_is_removed() {
    let (mut fleet, add) =
        (fleet_at(&["north"]), sink(SinkType::Syslog, Format::Cef, Topic::Findings));
    let mut worker = start(&mut fleet, add.clone());
    for is_removed in [false, true] {
        raise(&mut fleet, &is_removed.to_string(), Severity::High);
        step(&mut worker, &fleet, false);
        checkpoint(&worker, &mut fleet);
        assert!(!is_pending(&mut fleet, "sink-failing"));
        wait(&mut fleet, 30);
        assert!(is_pending(&mut fleet, "sink-failing"));
        if is_removed {
            fleet.decide(Intent::RemoveSink("siem".to_owned()));
        } else {
            worker = start(&mut fleet, Box::new(AddSink { replace: true, ..*add.clone() }));
            assert_eq!(step(&mut worker, &fleet, true).0[0].title, "false");
        }
        assert!(!is_pending(&mut fleet, "sink-failing"));
    }
}

#[test]
fn a_sink_with_nothing_to_send_fails_while_its_secret_is_missing() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
    for (checked, expected) in [(Err("no secret".to_owned()), "no secret"), (Ok(()), "")] {
        worker.set_checked(checked);
        assert!(step(&mut worker, &fleet, true).0.is_empty());
        assert_eq!(error(&worker), expected);
    }
}

#[test]
fn mail_is_grouped_and_rate_limited() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Email, Format::Text, Topic::Findings));
    raise(&mut fleet, "first", Severity::Low);
    assert!(step(&mut worker, &fleet, true).0.is_empty());
    (0..99).for_each(|number| raise(&mut fleet, &number.to_string(), Severity::High));
    let (batch, pause) = step(&mut worker, &fleet, true);
    assert_eq!((batch.len(), pause), (100, Duration::from_secs(30)));
}

#[test]
fn mail_gets_changes_only_in_the_daily_digest() {
    let mut fleet = fleet_at(&["north"]);
    let add = sink(SinkType::Email, Format::Text, Topic::Findings);
    let digest = Notice {
        occasion: Occasion::Scheduled,
        id: CHANGE_DIGEST.to_owned(),
        title: "1 change".to_owned(),
        severity: Severity::Low,
        sites: Vec::new(),
        sink: Some(add.settings.name.clone()),
        path: "/findings".to_owned(),
        facts: vec![(format!("{CHANGE}.00"), "The pump server pushed".to_owned())],
    };
    let mut worker = start(&mut fleet, add);
    let mut change = Alert::new(key("change"), Severity::Low, "pushed".to_owned(), fleet.now);
    change.detail.insert(CHANGE.to_owned(), "yes".to_owned());
    fleet.decide(Intent::Alerts(Alerts { raise: vec![change], clear: Vec::new() }));
    fleet.decide(Intent::Remind(vec![(("today".to_owned(), fleet.now), digest)]));
    step(&mut worker, &fleet, true);
    let (batch, _) = step(&mut worker, &fleet, true);
    let mail = crate::sinks::formats::text::digest(&batch);
    assert!(batch.len() == 1 && mail.contains("\n- The pump server pushed\n"), "{mail}");
}

#[test]
fn a_new_webhook_gets_each_pending_finding_also_across_a_leader_change() {
    let mut fleet = fleet_at(&["north"]);
    for (title, severity) in
        [("lesser", Severity::Medium), ("closed", Severity::High), ("grave", Severity::High)]
    {
        raise(&mut fleet, title, severity);
    }
    resolve(&mut fleet, "closed");
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
    let first = step(&mut worker, &fleet, true).0;
    checkpoint(&worker, &mut fleet);
    let mut worker = Worker::new(stored(&fleet), String::new());
    let all = Vec::from_iter((0..5).flat_map(|_| step(&mut worker, &fleet, true).0));
    assert_eq!(Vec::from_iter(all.iter().map(|one| one.title.as_str())), ["grave", "lesser"]);
    assert!(first[0].key == all[0].key && all[0].key != all[1].key);
    checkpoint(&worker, &mut fleet);
    assert_eq!(stored(&fleet).backlog(&fleet.state), 0);
}

#[test]
fn alertmanager_is_reminded_of_pending_findings() {
    let mut fleet = fleet_at(&["north"]);
    ["open", "closed"].iter().for_each(|title| raise(&mut fleet, title, Severity::High));
    resolve(&mut fleet, "closed");
    let mut worker = start(&mut fleet, sink(SinkType::Alertmanager, Format::Json, Topic::Findings));
    for expected in [&["open"][..], &[], &["open"]] {
        let (batch, _) = step(&mut worker, &fleet, true);
        assert_eq!(batch.iter().map(|one| one.title.as_str()).collect::<Vec<_>>(), expected);
        wait(&mut fleet, 30);
    }
}

#[test]
fn an_audit_sink_gets_the_entries_from_before_the_upgrade() {
    let (mut fleet, add) =
        (fleet_of_version(1, &["north"]), sink(SinkType::Syslog, Format::Json, Topic::Audit));
    fleet.decide(Intent::Note(Note {
        what: "old".into(),
        about: String::new(),
        detail: String::new(),
    }));
    assert!(matches!(fleet.decide(Intent::AddSink(add.clone())), Receipt::Refused(_)));
    assert_eq!(fleet.state.last_change(), 0);
    fleet.decide(Intent::Upgrade(2));
    let (batch, _) = step(&mut start(&mut fleet, add), &fleet, true);
    assert_eq!(
        batch.iter().map(|one| one.facts["what"].as_str().unwrap()).collect::<Vec<_>>(),
        ["old", "upgrade", "sink"]
    );
    assert!(batch.windows(2).all(|pair| pair[0].facts["hash"] == pair[1].facts["previous"]));
}

#[test]
fn a_warning_precedes_the_loss_of_audit_entries_and_a_gap_follows_it() {
    let mut fleet = fleet_at(&["north"]);
    fleet.fill_audit_log(AUDIT_ENTRIES_MAX / 10 * 9 - 1);
    assert!(!is_pending(&mut fleet, "audit-undelivered"));
    let mut worker = start(&mut fleet, sink(SinkType::Syslog, Format::Json, Topic::Audit));
    assert!(is_pending(&mut fleet, "audit-undelivered"));
    assert_eq!(step(&mut worker, &fleet, true).0[0].facts["number"], 1);
    checkpoint(&worker, &mut fleet);
    assert!(!is_pending(&mut fleet, "audit-undelivered"));

    fleet.fill_audit_log(AUDIT_ENTRIES_MAX / 9);
    let (evicted, mut late) = (fleet.state.last_evicted_change(), reader(Topic::Findings));
    let gap = late.step(&fleet.state).unwrap();
    assert_eq!(
        (gap.kind, gap.facts["from"].as_u64(), late.cursor.change),
        (Kind::Gap(evicted), Some(1), evicted)
    );
}

/// Runs a worker against a receiver that rejects the messages for which `rejects` holds. Returns those that it accepted.
fn offer(worker: &mut Worker, fleet: &Fleet, rejects: impl Fn(&str) -> bool) -> Vec<String> {
    let mut accepted = Vec::new();
    for _ in 0..60 {
        worker.step(
            || &fleet.state,
            |batch| {
                if batch.iter().any(|one| rejects(&one.title)) {
                    return Err(Failure::new("HTTP 400".to_owned(), Fault::Rejected));
                }
                accepted.extend(batch.iter().map(|one| one.title.clone()));
                Ok(())
            },
        );
    }
    accepted
}

#[test]
fn a_rejected_message_is_set_aside_only_if_a_later_one_is_accepted() {
    for (kind, format) in [
        (SinkType::Webhook, Format::Json),
        (SinkType::Splunk, Format::Json),
        (SinkType::Email, Format::Text),
    ] {
        let mut fleet = fleet_at(&["north"]);
        let mut worker = start(&mut fleet, sink(kind, format, Topic::Findings));
        ["a", "bad", "bad too", "d", "e"]
            .iter()
            .for_each(|title| raise(&mut fleet, title, Severity::High));
        let before = worker.progress.cursor;
        assert!(offer(&mut worker, &fleet, |_| true).is_empty());
        assert_eq!((worker.progress.missed, worker.progress.cursor), (0, before));
        let mut accepted = offer(&mut worker, &fleet, |title| title.starts_with("bad"));
        accepted.sort();
        assert_eq!(accepted, ["a", "d", "e"]);
        assert_eq!(
            (worker.progress.missed, worker.progress.cursor.change),
            (2, fleet.state.last_change())
        );
        wait(&mut fleet, 60);
        checkpoint(&worker, &mut fleet);
        assert!(
            worker.progress.failure.as_ref().unwrap().1.contains("set aside")
                && is_pending(&mut fleet, "sink-failing")
        );
        let mut successor = Worker::new(stored(&fleet), String::new());
        for (seconds, is_reported) in [(0, true), (600, false)] {
            wait(&mut fleet, seconds);
            raise(&mut fleet, &format!("after {seconds} s"), Severity::High);
            assert!(!offer(&mut successor, &fleet, |_| false).is_empty());
            assert_eq!(
                successor.progress.failure.is_some(),
                is_reported,
                "a new leader reports it for as long"
            );
        }
    }
}

#[test]
fn a_heartbeat_comes_once_a_minute() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Heartbeat));
    for (seconds, beats) in [(0, 1), (30, 0), (30, 1)] {
        wait(&mut fleet, seconds);
        assert_eq!(offer(&mut worker, &fleet, |_| false).len(), beats);
    }
    assert_eq!(
        (worker.progress.delivered, worker.progress.delivered_at),
        (0, Some(fleet.state.at()))
    );
}

#[test]
fn a_receiver_that_takes_no_heartbeat_is_failing() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Heartbeat));
    offer(&mut worker, &fleet, |_| false);
    for is_partial in [true, false] {
        wait(&mut fleet, 60);
        offer(&mut worker, &fleet, |_| true);
        assert!(error(&worker).contains("HTTP 400"));
        assert_eq!(error(&worker).starts_with(PARTIAL), is_partial);
    }
    checkpoint(&worker, &mut fleet);
    let mut successor = Worker::new(stored(&fleet), String::new());
    for (seconds, is_reported) in [(0, true), (120, false)] {
        wait(&mut fleet, seconds);
        offer(&mut successor, &fleet, |_| false);
        assert_eq!(successor.progress.failure.is_some(), is_reported);
    }
}

fn error(worker: &Worker) -> String {
    worker.progress.failure.clone().unwrap_or_default().1
}

#[test]
fn the_heartbeat_stops_while_a_lost_message_is_reported() {
    let (mut fleet, mut add) =
        (fleet_at(&["north"]), sink(SinkType::Webhook, Format::Json, Topic::Findings));
    add.settings.filter.topics.extend([Topic::Heartbeat]);
    let mut worker = start(&mut fleet, add);
    ["bad", "good"].iter().for_each(|title| raise(&mut fleet, title, Severity::High));
    assert_eq!(offer(&mut worker, &fleet, |title| title == "bad"), ["good"]);
    let lost = fleet.findings().iter().find(|one| one.title == "bad").unwrap().id;
    assert!(error(&worker).contains(&lost.to_string()));
    for (seconds, beats) in [(60, 0), (540, 0), (60, 1)] {
        wait(&mut fleet, seconds);
        let titles = offer(&mut worker, &fleet, |_| false);
        let heartbeat = Message::heartbeat(&reader(Topic::Heartbeat), fleet.state.at()).title;
        assert_eq!(titles.iter().filter(|title| **title == heartbeat).count(), beats);
    }
}

#[test]
fn a_deferred_copy_is_sent_again_also_by_a_new_leader_and_is_reported_if_it_is_lost() {
    for is_accepted in [true, false] {
        let mut fleet = fleet_at(&["north"]);
        let mut worker = start(&mut fleet, sink(SinkType::Email, Format::Text, Topic::Findings));
        let defer = |batch: &[Message]| {
            let left = batch
                .iter()
                .map(|one| Message { to: vec!["oncall@example.org".to_owned()], ..one.clone() });
            Err(Failure {
                left: left.collect(),
                ..Failure::new("oncall@".to_owned(), Fault::Deferred)
            })
        };
        raise(&mut fleet, "a", Severity::High);
        for _ in 0..2 {
            worker.step(|| &fleet.state, defer);
        }
        raise(&mut fleet, "b", Severity::High);
        assert_eq!(offer(&mut worker, &fleet, |_| false), ["b"]);
        assert!(error(&worker).contains("oncall@"));
        checkpoint(&worker, &mut fleet);
        assert_eq!(
            offer(&mut Worker::new(stored(&fleet), String::new()), &fleet, |_| false),
            ["a", "b"]
        );

        wait(&mut fleet, if is_accepted { 60 } else { 3_600 });
        let (copies, _) = step(&mut worker, &fleet, is_accepted);
        assert_eq!(
            json!(copies.iter().map(|one| (&one.title, &one.to)).collect::<Vec<_>>()),
            json!([["a", ["oncall@example.org"]]])
        );
        assert_eq!(
            (worker.progress.missed, error(&worker).is_empty()),
            (u64::from(!is_accepted), is_accepted)
        );
        assert_eq!(worker.progress.cursor.change, fleet.state.last_change());
    }
}

#[test]
fn a_failed_or_overdue_backup_is_a_finding_until_one_succeeds_or_it_is_resolved() {
    let mut fleet = fleet_at(&[]);
    let report = |fleet: &mut Fleet, error: Option<&str>| {
        wait(fleet, 1);
        let mut schedule = BackupSchedule::default();
        (schedule.at, schedule.due, schedule.error) =
            (fleet.now, fleet.now.plus(Duration::from_hours(1)), error.map(str::to_owned));
        let change = documents::Change::put(LatestBackup::KEY, Vec::new(), &schedule);
        fleet.decide(Intent::WriteDocuments(documents::Batch::new(None, vec![change])));
        is_pending(fleet, "backup-failing")
    };
    assert_eq!(
        [None, Some("disk full"), None].map(|error| report(&mut fleet, error)),
        [false, true, false]
    );
    wait(&mut fleet, 3_601);
    assert!(is_pending(&mut fleet, "backup-failing"));
    fleet.decide(Intent::Alerts(Alerts {
        raise: Vec::new(),
        clear: vec![AlertKey::new(RuleName::BackupFailing, None, "backups")],
    }));
    wait(&mut fleet, 3_600);
    assert!(!is_pending(&mut fleet, "backup-failing"));
}

#[test]
fn a_slow_receiver_is_reported_until_it_has_caught_up() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
    (0..20).for_each(|number| raise(&mut fleet, &number.to_string(), Severity::High));
    for seconds in (0..=300).step_by(25) {
        step(&mut worker, &fleet, true);
        assert_eq!(error(&worker).contains("too slow"), seconds == 300);
        wait(&mut fleet, 25);
    }
    checkpoint(&worker, &mut fleet);
    let mut successor = Worker::new(stored(&fleet), String::new());
    step(&mut successor, &fleet, true);
    assert_eq!(error(&successor), error(&worker));
    offer(&mut successor, &fleet, |_| false);
    assert_eq!(error(&successor), "");
}

#[test]
fn an_outage_does_not_count_as_slowness() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
    (0..20).for_each(|number| raise(&mut fleet, &number.to_string(), Severity::High));
    step(&mut worker, &fleet, false);
    for (seconds, is_slow) in [(3_600, false), (299, false), (1, true)] {
        wait(&mut fleet, seconds);
        step(&mut worker, &fleet, true);
        assert_eq!(error(&worker).contains("too slow"), is_slow);
    }
}

/// Steps until the worker pauses, and returns the titles that `accepts` took.
fn burst(worker: &mut Worker, fleet: &Fleet, mut accepts: impl FnMut() -> bool) -> Vec<String> {
    let mut accepted = Vec::new();
    let mut send = |batch: &[Message]| {
        if !accepts() {
            return Err(Failure::new("HTTP 403".to_owned(), Fault::Rejected));
        }
        accepted.extend(batch.iter().map(|one| one.title.clone()));
        Ok(())
    };
    assert!((0..100).any(|_| !worker.step(|| &fleet.state, &mut send).is_zero()), "no pause");
    accepted
}

#[test]
fn a_receiver_that_rejected_everything_gets_its_backlog_in_order() {
    for bursts in 0..12 {
        let mut fleet = fleet_at(&["north"]);
        let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
        let titles = ["a", "b", "c", "d"];
        titles.iter().for_each(|title| raise(&mut fleet, title, Severity::High));
        (0..bursts).for_each(|_| drop(burst(&mut worker, &fleet, || false)));
        assert_eq!(burst(&mut worker, &fleet, || true), titles);
    }
}

#[test]
fn faulty_servers_behind_a_load_balancer_lose_nothing() {
    for servers in [2, 3] {
        let mut fleet = fleet_at(&["north"]);
        let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
        (0..10).for_each(|number| raise(&mut fleet, &number.to_string(), Severity::High));
        let mut only_the_last_works = (1..).map(|request| request % servers == 0);
        let accepted: usize = (0..40)
            .map(|_| burst(&mut worker, &fleet, || only_the_last_works.next().unwrap()).len())
            .sum();
        assert_eq!((accepted, worker.progress.missed), (10, 0));
    }
}

#[test]
fn a_doubtful_answer_sets_a_message_aside_only_if_it_never_varies() {
    for (percent_refused, seed) in [(0, 1), (50, 2), (80, 3), (99, 4)] {
        let (mut fleet, mut dice) = (fleet_at(&["north"]), Dice::new(seed));
        let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Findings));
        raise(&mut fleet, "bad", Severity::High);
        (0..40).for_each(|number| raise(&mut fleet, &number.to_string(), Severity::High));
        for _ in 0..30_000 {
            worker.step(
                || &fleet.state,
                |batch| match batch[0].title == "bad" || dice.roll(100) < percent_refused {
                    true => Err(Failure::new("HTTP 500".to_owned(), Fault::Doubtful)),
                    false => Ok(()),
                },
            );
        }
        assert_eq!(worker.progress.delivered, 40, "{percent_refused}%");
        // A receiver that hardly works proves nothing about a message.
        assert_eq!(worker.progress.missed, u64::from(percent_refused < 99), "{percent_refused}%");
    }
}

#[test]
fn a_rejected_repeat_does_not_take_the_other_alerts_with_it() {
    let mut fleet = fleet_at(&["north"]);
    (0..19).for_each(|number| raise(&mut fleet, &number.to_string(), Severity::High));
    let mut worker = start(&mut fleet, sink(SinkType::Alertmanager, Format::Json, Topic::Findings));
    let repeated = offer(&mut worker, &fleet, |title| title == "7");
    assert_eq!((repeated.len(), worker.progress.delivered, worker.progress.missed), (18, 0, 0));
    assert!(error(&worker).starts_with(&format!("{PARTIAL}a repeated alert")));

    wait(&mut fleet, 60);
    assert!(offer(&mut worker, &fleet, |_| true).is_empty());
    raise(&mut fleet, "new", Severity::High);
    assert_eq!(offer(&mut worker, &fleet, |_| false), ["new"]);
}

#[test]
fn a_replaced_sink_keeps_its_latest_success_only_for_the_same_working_receiver() {
    let (same, other) = (None, Some("https://other.example.org"));
    for (version, url, has_failed, is_kept) in [
        (3, same, false, true),
        (3, other, false, false),
        (3, same, true, false),
        (2, other, true, true),
    ] {
        let mut fleet = fleet_of_version(version, &["north"]);
        let mut add = sink(SinkType::Webhook, Format::Json, Topic::Findings);
        let mut worker = start(&mut fleet, add.clone());
        for (title, accepts) in [("a", true), ("b", !has_failed)] {
            raise(&mut fleet, title, Severity::High);
            step(&mut worker, &fleet, accepts);
        }
        checkpoint(&worker, &mut fleet);
        add.settings.url = url.map(str::to_owned).or(add.settings.url);
        (add.replace, add.settings.filter.min_severity) = (true, Severity::Critical);
        let progress = start(&mut fleet, add).progress;
        assert_eq!(progress.delivered_at.is_some(), is_kept, "{version} {url:?} {has_failed}");
        assert_eq!(progress.cursor, worker.progress.cursor);
    }
}

#[test]
fn a_doubtful_answer_to_a_heartbeat_is_first_retried_as_an_outage() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Json, Topic::Heartbeat));
    let drop_connection = |worker: &mut Worker, fleet: &Fleet, times| {
        for _ in 0..times {
            let failure = Failure::new("reset".to_owned(), Fault::Doubtful);
            worker.step(|| &fleet.state, |_| Err(failure));
        }
        error(worker)
    };
    assert_eq!(drop_connection(&mut worker, &fleet, 3), "reset");
    assert_eq!((offer(&mut worker, &fleet, |_| false).len(), error(&worker)), (1, String::new()));
    for tries in [8, 1] {
        wait(&mut fleet, 60);
        assert!(drop_connection(&mut worker, &fleet, tries).contains("set aside"));
        assert!(offer(&mut worker, &fleet, |_| false).is_empty(), "{tries}");
    }
}

#[test]
fn a_quiet_chat_channel_gets_one_message_a_month() {
    let mut fleet = fleet_at(&["north"]);
    let mut worker = start(&mut fleet, sink(SinkType::Webhook, Format::Teams, Topic::Findings));
    for (days, beats) in [(0, 0), (1, 1), (29, 0), (1, 1), (1, 0)] {
        wait(&mut fleet, days * 86_400);
        assert_eq!(offer(&mut worker, &fleet, |_| false).len(), beats, "{days}");
    }
}
