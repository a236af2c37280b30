//! A replica without Raft that hears the sensors of a hundred sites.

use std::ops::Range;
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use wardmesh_common::event::{Attribute, Event, EventKind};
use wardmesh_common::id::{ClusterId, SensorId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::frame::{Frame, Schema, Seal, seal};
use wardmesh_common::wire::v1::BatchBuilder;
use wardmesh_common::wire::{EVENTS_PER_BATCH_MAX, Lane};
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::{Action, Command, DefineSite, Enrol, OpenEpoch, Submission};
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::receipt::{BatchReceipt, Receipt};
use wardmesh_domain::state::resources::packs::Pack;
use wardmesh_domain::state::resources::v1::policies::Policy;
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_inventory::profiling::{Profiler, Work};

use crate::events::mixed;
use crate::stopwatch::Stopwatch;

/// Sites, each with a sensor.
const SITES: usize = 100;

/// Devices that can be told apart: as many as `mixed` takes.
pub const TENANT_DEVICES: u64 = 1 << 24;

/// Commands between two ticks: a second's at half a million events a second.
const TICK_EVERY: usize = 500;

const EPOCH: u64 = 1;

fn sensor(site: usize) -> SensorId {
    SensorId([site as u8 + 1; 16])
}

/// When it begins.
const BEGIN: Timestamp = Timestamp::from_parts(1_767_600_000, 0);

/// One event of so many is a signal.
const SIGNAL_EVERY: u64 = 997;

/// The bulk lanes of all sensors.
pub struct Feeds {
    lanes: Vec<(u64, u64)>,
    /// When the next events are observed.
    pub at: Timestamp,
}

impl Default for Feeds {
    fn default() -> Self {
        Self { lanes: vec![(0, 0); SITES], at: BEGIN }
    }
}

impl Feeds {
    /// The events with these numbers in batches, each device's at its own site, the sites in turn.
    ///
    /// # Errors
    /// Where memory cannot be had.
    pub fn frames(&mut self, numbers: Range<u64>, of: u64) -> anyhow::Result<Vec<(usize, Bytes)>> {
        let mut sites = vec![Vec::new(); SITES];
        for number in numbers {
            // Ten neighbours have all kinds of events between them.
            if let Some(site) = sites.get_mut((number % of / 10) as usize % SITES) {
                site.push(number);
            }
        }
        let longest = sites.iter().map(Vec::len).max().unwrap_or(0);
        let mut frames = Vec::new();
        for begin in (0..longest).step_by(EVENTS_PER_BATCH_MAX) {
            for (site, numbers) in sites.iter().enumerate() {
                let end = (begin + EVENTS_PER_BATCH_MAX).min(numbers.len());
                if let Some(some @ [_, ..]) = numbers.get(begin..end) {
                    frames.push((site, self.frame(site, some, of)?));
                }
            }
        }
        Ok(frames)
    }

    fn frame(&mut self, site: usize, numbers: &[u64], of: u64) -> anyhow::Result<Bytes> {
        let mut builder = BatchBuilder::new(sensor(site), &["eth0".to_owned()]);
        for number in numbers {
            let event = mixed(*number, of, self.at);
            match number % SIGNAL_EVERY {
                0 => builder.push(&signal(event)),
                _ => builder.push(&event),
            }
        }
        let (archive, events) = builder.finish().context("archive")?;
        let (seq, chain) = self.lanes.get_mut(site).context("a site")?;
        *seq += 1;
        let with = Seal {
            schema: Schema::Batch,
            lane: Lane::Bulk,
            events,
            epoch: EPOCH,
            seq: *seq,
            sealed_at: self.at,
            previous_chain: *chain,
        };
        let bytes = seal(&with, &archive, true);
        *chain = Frame::open(&bytes)?.header.chain;
        Ok(bytes)
    }
}

fn signal(event: Event) -> Event {
    let values = vec!["host-scan".to_owned()];
    let attributes = vec![Attribute { key: "signal.name".into(), values }];
    Event { kind: EventKind::Signal, attributes, ..event }
}

/// A replica without Raft.
pub struct Node {
    /// What it holds.
    pub state: State,
    /// The leader's time; each tick is a second.
    pub now: Timestamp,
}

/// How applying some frames went.
pub struct Applied {
    /// Events per second, ticks included.
    pub rate: f64,
    /// The longest command, seconds.
    pub longest: f64,
    /// The longest tick, seconds.
    pub tick: f64,
}

impl Node {
    /// A cluster with its sites and sensors.
    ///
    /// # Errors
    /// None: names are well formed.
    pub fn founded() -> anyhow::Result<Self> {
        let mut node = Self { state: State::new(), now: BEGIN };
        let (cluster, key) = (ClusterId([9; 16]), HashKey([7; 16]));
        node.one(Action::Found { cluster, key, admin_token: [1; 32] });
        for number in 0..SITES {
            let (sensor, tenant) = (sensor(number), TenantId::default_tenant());
            let site = || format!("site-{number}").parse().context("site");
            let title = String::new();
            node.one(Action::DefineSite(DefineSite {
                tenant: tenant.clone(),
                site: site()?,
                title,
            }));
            let name = "sensor".to_owned();
            node.one(Action::Enrol(Enrol { sensor, tenant: tenant.clone(), site: site()?, name }));
            node.one(Action::OpenEpoch(OpenEpoch {
                sensor,
                tenant,
                epoch: EPOCH,
                held: Vec::new(),
                lane: Lane::Bulk,
                tails: Vec::new(),
                remote: String::new(),
                version: "0".to_owned(),
            }));
        }
        let allowed = vec![Allowed { protocol: Some(6), port: Some(443), outside: None }];
        let applies = vec![(Field::Class, "ct-scanner".to_owned())];
        node.one(Action::Decide(Decision {
            tenant: TenantId::default_tenant(),
            by: String::new(),
            reason: String::new(),
            intent: Intent::Allow(Policy { name: "scanners".to_owned(), applies, allowed }),
        }));
        Ok(node)
    }

    fn one(&mut self, action: Action) -> Receipt {
        let index = self.state.applied() + 1;
        self.state.apply(index, &Command::new(self.now, action)).receipt
    }

    /// Applies the frames as one command while a clone is held: seconds.
    ///
    /// # Errors
    /// Where one of them is not applied.
    pub fn after_clone(&mut self, frames: &[(usize, Bytes)]) -> anyhow::Result<f64> {
        let action = ingest(frames);
        let copy = self.state.picture();
        let watch = Stopwatch::start();
        let receipt = self.one(action);
        let seconds = watch.elapsed().as_secs_f64();
        drop(copy);
        check(&receipt)?;
        Ok(seconds)
    }

    /// Applies the frames, two to an entry as the leader joins them, with a tick now and then.
    ///
    /// # Errors
    /// Where one of them is not applied.
    pub fn apply(&mut self, frames: &[(usize, Bytes)]) -> anyhow::Result<Applied> {
        let actions: Vec<_> = frames.chunks(2).map(ingest).collect();
        let mut events = 0;
        for (_, frame) in frames {
            events += u64::from(Frame::open(frame)?.header.events);
        }
        let watch = Stopwatch::start();
        let (mut longest, mut tick) = (0.0_f64, 0.0_f64);
        let mut receipts = Vec::with_capacity(actions.len());
        for (number, action) in (1..).zip(actions) {
            let command = Stopwatch::start();
            receipts.push(self.one(action));
            longest = longest.max(command.elapsed().as_secs_f64());
            if number % TICK_EVERY == 0 {
                self.now = self.now.plus(Duration::from_secs(1));
                let command = Stopwatch::start();
                self.one(Action::Tick);
                tick = tick.max(command.elapsed().as_secs_f64());
            }
        }
        let seconds = watch.elapsed().as_secs_f64();
        receipts.iter().try_for_each(check)?;
        Ok(Applied { rate: events as f64 / seconds, longest, tick })
    }

    /// Imports a pack that gives every device another class.
    ///
    /// # Errors
    /// Where it is refused.
    pub fn import_pack(&mut self) -> anyhow::Result<()> {
        let text = "version = 1\n[[attribute]]\nkey = 'dhcp.hostname'\n[[attribute.means]]\n\
            field = 'class'\nweight = 950\nsource = 'naming scheme'\nbegins = { ward- = 'ultrasound' }\n\
            examples = { ward-7 = 'ultrasound' }";
        let pack = Pack::new("wards".to_owned(), text.to_owned()).map_err(anyhow::Error::msg)?;
        let (tenant, (by, reason)) = (TenantId::default_tenant(), Default::default());
        let receipt = self.one(Action::Decide(Decision {
            tenant,
            by,
            reason,
            intent: Intent::ImportPack(pack),
        }));
        anyhow::ensure!(receipt == Receipt::Accepted, "{receipt:?}");
        Ok(())
    }

    /// Classifies every device as `class`, as a new leader would, and applies the frames between the rounds.
    /// Returns the seconds in all, and the longest that a round held the state.
    ///
    /// # Errors
    /// Where a frame is not applied or a device gets another class.
    pub fn classify(
        &mut self,
        frames: &[(usize, Bytes)],
        class: &str,
    ) -> anyhow::Result<(f64, f64)> {
        let (mut profiler, mut frames) = (Profiler::default(), frames.chunks(2));
        let (watch, mut longest) = (Stopwatch::start(), Duration::ZERO);
        loop {
            let held = Stopwatch::start();
            let work = profiler.take(&self.state);
            longest = longest.max(held.elapsed());
            let mut actions: Vec<_> = frames.by_ref().take(2).map(ingest).collect();
            if work.is_none() && actions.is_empty() {
                break;
            }
            actions.extend(work.into_iter().flat_map(Work::run));
            for action in actions {
                let held = Stopwatch::start();
                let effects =
                    self.state.apply(self.state.applied() + 1, &Command::new(self.now, action));
                longest = longest.max(held.elapsed());
                if effects.receipt != Receipt::Accepted {
                    check(&effects.receipt)?;
                }
                profiler.notice(effects.refaceted);
            }
        }
        let seconds = watch.elapsed().as_secs_f64();
        let mut named = self
            .state
            .devices_of_all(None)
            .filter(|one| !one.hostnames().is_empty() && !one.ae_titles().is_empty());
        anyhow::ensure!(
            named.all(|one| one.value(Field::Class) == Some(class)),
            "a device is no {class}"
        );
        Ok((seconds, longest.as_secs_f64()))
    }

    /// Publishes so many advisories: every 48th is about software that all devices have.
    ///
    /// # Errors
    /// Where one is refused.
    pub fn publish(&mut self, count: u32) -> anyhow::Result<()> {
        for number in 0..count {
            let (vendor, name) = match number % 48 {
                0 => ("OFFIS".to_owned(), "DCMTK".to_owned()),
                _ => (format!("Maker {}", number % 40), format!("Model {number}")),
            };
            let versions = format!("<3.6.{}", number % 12);
            let product = AdvisedProduct { vendor, name, versions, understood: true };
            let (id, title) = (format!("FIC-{number:03}"), "made up".to_owned());
            let cves = vec![format!("CVE-2026-{number:04}")];
            let notice = Notice { id, title, cves, products: vec![product] };
            let receipt = self.one(Action::Publish { tenant: TenantId::default_tenant(), notice });
            anyhow::ensure!(receipt == Receipt::Accepted, "{receipt:?}");
        }
        Ok(())
    }
}

fn ingest(frames: &[(usize, Bytes)]) -> Action {
    let submission = |(site, frame): &(usize, Bytes)| Submission {
        sensor: sensor(*site),
        clock_offset: 0,
        frame: frame.clone(),
    };
    Action::Ingest(frames.iter().map(submission).collect())
}

fn check(receipt: &Receipt) -> anyhow::Result<()> {
    let applied = |one: &BatchReceipt| *one == BatchReceipt::Applied;
    let all = matches!(receipt, Receipt::Ingested(all) if all.iter().all(applied));
    anyhow::ensure!(all, "a batch was not applied: {receipt:?}");
    Ok(())
}
