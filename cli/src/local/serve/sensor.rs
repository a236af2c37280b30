//! The built-in sensor: a child process that exits when its standard input closes, however `serve` ends.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use wardmesh_common::shutdown::UNTIL_STDIN_CLOSES;
use wardmesh_sensor::capture::CaptureFile;
use wardmesh_sensor::capture::live::{self, link::Link};

use super::directory::{
    self, NODE_DATA, SENSOR, SENSOR_CA, SENSOR_CONFIG, SENSOR_IDENTITY, SENSOR_SPOOL,
};
use super::{Args, Running, configs};
use crate::commands::prelude::*;

const STOP_TIMEOUT: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(100);

/// Rejects unusable sources before anything is written. An established server waits for its interfaces.
pub(super) fn check_sources(args: &Args) -> Result<(), Failure> {
    for path in &args.replay {
        if path.exists() && !path.is_file() {
            return Err(Failure::Usage(format!(
                "{}: --replay needs a regular file",
                path.display()
            )));
        }
        CaptureFile::open(path).map_err(|cause| Failure::Usage(cause.to_string()))?;
    }
    let is_new = !args.data.join(NODE_DATA).exists() && args.restore.restore.is_none();
    args.interface.iter().filter(|_| is_new).try_for_each(|name| check_interface(name))
}

pub(super) fn check_interface(name: &str) -> Result<(), Failure> {
    if Link::of(name).with_context(|| format!("interface '{name}'"))?.is_none() {
        return Err(Failure::Usage(format!("interface '{name}' not found; 'ip link' lists them")));
    }
    live::socket()
        .with_context(|| format!("cannot capture on {name} (needs root or CAP_NET_RAW)"))?;
    Ok(())
}

pub(super) fn check_privilege() -> anyhow::Result<()> {
    live::socket().map(drop).context("capture needs root or CAP_NET_RAW")
}

/// The interfaces of this process's network namespace.
pub(super) fn interfaces() -> Vec<String> {
    let table = std::fs::read_to_string("/proc/self/net/dev").unwrap_or_default();
    let mut names: Vec<_> =
        table.lines().filter_map(|line| Some(line.rsplit_once(':')?.0.trim().to_owned())).collect();
    names.sort();
    names
}

pub(super) struct Sensor(Child);

impl Sensor {
    /// Starts the sensor, once the sensor of a killed `serve` has released the spool. With a capture, it exits once that is delivered.
    pub(super) async fn start(
        running: &Running,
        capture: Option<&std::path::Path>,
    ) -> anyhow::Result<Self> {
        configs::sensor(running)?;
        let folder = running.directory.path(SENSOR);
        let mut command = Command::new(&running.program);
        command
            .current_dir(&folder)
            .args(["sensor", if capture.is_some() { "replay" } else { "run" }, "--config"])
            .arg(folder.join(SENSOR_CONFIG));
        command.args(capture);
        for path in running.args.replay.iter().filter(|_| capture.is_none()) {
            command.arg("--import").arg(std::path::absolute(path)?);
        }
        set_environment(&mut command);
        let variables = running.started_with.variables.iter();
        command.envs(variables.filter(|(name, _)| !configs::is_node_override(name)));
        let lock = tokio::task::spawn_blocking(move || directory::lock(&folder, STOP_TIMEOUT));
        let lock = lock.await??.context("the sensor of an earlier start is still running")?;
        // The sensor prints nothing. Its standard output holds the lock for as long as it lives.
        command.stdin(Stdio::piped()).stdout(lock).process_group(0);
        command.spawn().map(Self).context("cannot start the sensor")
    }

    /// `None` while it runs.
    pub(super) fn exit_status(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().ok().flatten()
    }

    pub(super) async fn exited(&mut self) -> io::Result<ExitStatus> {
        loop {
            match self.0.try_wait()? {
                Some(status) => return Ok(status),
                None => tokio::time::sleep(POLL).await,
            }
        }
    }

    /// Lets the sensor spool its open flows, and kills it if that takes too long.
    pub(super) async fn stop(mut self) {
        drop(self.0.stdin.take());
        if tokio::time::timeout(STOP_TIMEOUT, self.exited()).await.is_err() {
            // This fails only if the sensor has just exited.
            let _ = self.0.kill();
            let _ = self.exited().await;
        }
    }
}

fn set_environment(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        if name == "NOTIFY_SOCKET" || name.to_str().is_some_and(configs::is_node_override) {
            command.env_remove(name);
        }
    }
    command.env(UNTIL_STDIN_CLOSES, "1");
    // Under sudo the sensor, having dropped its capabilities, cannot traverse a user's private home
    // directory. It reaches its files through its working directory.
    let paths = [
        ("WARDMESH__IDENTITY__CERTIFICATE", SENSOR_IDENTITY),
        ("WARDMESH__IDENTITY__KEY", SENSOR_IDENTITY),
        ("WARDMESH__IDENTITY__AUTHORITY", SENSOR_CA),
        ("WARDMESH__SPOOL__FOLDER", SENSOR_SPOOL),
    ];
    if rustix::process::geteuid().is_root() {
        let unset = paths.into_iter().filter(|(name, _)| std::env::var_os(name).is_none());
        command.envs(unset.map(|(name, path)| (name, format!("/proc/self/cwd/{path}"))));
    }
}
