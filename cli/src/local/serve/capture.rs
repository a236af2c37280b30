//! Keeps the built-in sensor enrolled and running. No fault of the sensor stops the node.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_common::config;

use super::sensor::Sensor;
use super::{Running, identity, repair, uploads};
use crate::commands::prelude::*;

/// A sensor that has run for this long has recovered from its last exit.
const STEADY_AFTER: Duration = Duration::from_secs(10);

/// A sensor that has run for this long, and is silent, hangs.
const HUNG_AFTER: Duration = Duration::from_mins(6);

pub(super) struct Capture {
    running: Arc<Running>,
    sensor: Option<Sensor>,
    started: Instant,
    /// How the sensor last ended by itself.
    exit: Option<String>,
}

impl Capture {
    pub(super) fn new(running: &Arc<Running>) -> Self {
        Self { running: Arc::clone(running), sensor: None, started: Instant::now(), exit: None }
    }

    pub(super) async fn stop(&mut self) {
        if let Some(sensor) = self.sensor.take() {
            sensor.stop().await;
        }
    }

    async fn enrol(&mut self) -> anyhow::Result<()> {
        let is_accepted = self.running.aside(identity::is_accepted).await?;
        if !is_accepted && self.running.aside(identity::prepare).await?? {
            self.stop().await;
            self.running.aside(identity::replace).await??;
        }
        self.running.aside(identity::remember).await?
    }

    async fn start(&mut self) -> anyhow::Result<()> {
        let Some(id) = identity::stored(&self.running.directory) else { return Ok(()) };
        let is_silent = {
            let state = self.running.replica.state();
            state.sensor(id).is_some_and(|sensor| sensor.is_silent(state.at()))
        };
        if is_silent && self.started.elapsed() > HUNG_AFTER {
            self.stop().await;
        }
        if self.sensor.is_none() {
            self.started = Instant::now();
            self.sensor = Some(Sensor::start(&self.running, None).await?);
        }
        Ok(())
    }

    /// Enrols and starts the sensor as far as that is needed, and records what fails.
    pub(super) async fn mend(&mut self) {
        if !self.running.has_sensor() {
            self.running.set_sensor_error(None);
            return self.stop().await;
        }
        let enrolled = self.enrol().await.context("the built-in sensor cannot be enrolled");
        // With a refused identity it still captures into its spool.
        let started = self.start().await;
        if self.started.elapsed() >= STEADY_AFTER {
            self.exit = None;
        }
        let error = enrolled.and(started).err().map(|cause| format!("{cause:#}"));
        self.running.set_sensor_error(error.or_else(|| self.exit.clone()));
    }

    /// Runs until the sensor rejects its configuration.
    pub(super) async fn run(&mut self) -> anyhow::Result<()> {
        loop {
            let running = Arc::clone(&self.running);
            tokio::select! {
                upload = uploads::next(&running) => {
                    if let Err(cause) = uploads::read(&running, &upload, &mut self.sensor).await {
                        note(&format!("an uploaded capture was not read, and will be tried again: {cause:#}"));
                        tokio::time::sleep(STEADY_AFTER).await;
                    }
                }
                () = running.capture_changed.notified() => self.stop().await,
                () = tokio::time::sleep(repair::PERIOD) => {}
            }
            if let Some(status) = self.sensor.as_mut().and_then(Sensor::exit_status) {
                let exit = format!("the sensor stopped unexpectedly ({status})");
                let is_misconfigured = status.code() == Some(config::EXIT_CODE.into())
                    && identity::stored(&running.directory).is_some();
                anyhow::ensure!(!is_misconfigured, exit);
                // One crash is mended by a start. Only a second is a fault.
                self.exit = (self.started.elapsed() < STEADY_AFTER).then_some(exit);
                self.sensor = None;
            }
            self.mend().await;
        }
    }
}
