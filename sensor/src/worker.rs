//! Runs and supervises one reader process per source.
//!
//! ```text
//! sensor: identity, spool, uplink ◄── archives ── reader: one file or interface
//! ```
//!
//! A reader parses untrusted input, so it holds no private key and is confined to its [`Source`].
//! The sensor validates every message from it. If a reader of a live source crashes or falls
//! silent, it is restarted; a capture file that crashes its reader is abandoned. Other readers are unaffected.
//!
//! In `worker/`, `child.rs` is the reader process's entry point and `talk.rs` the protocol between
//! the processes. `follow.rs` and `leases.rs` handle logs, `import.rs` spools a capture exactly
//! once, and `hub.rs` runs the detectors that the readers of one interface share.

use std::io;
use std::net::UdpSocket;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::net::sockopt;
use wardmesh_common::id::SensorId;
use wardmesh_common::telemetry::LogConfig;

use crate::capture::live::{self, Settings};
use crate::config::{CaptureConfig, NetflowConfig};
use crate::intake::Losses;
use crate::reader::{Outlet, Read};
use crate::spool::SpoolError;

mod child;
mod follow;
mod hub;
mod import;
mod leases;
mod talk;
#[cfg(test)]
mod tests;

pub use child::read;
pub(crate) use follow::Logs;
pub(crate) use import::Import;
pub(crate) use talk::Kind;
use talk::{Assignment, Message};

/// The subcommand that runs this program as a reader process.
pub const COMMAND: &str = "read-source";

/// Delay before a crashed reader is restarted.
const RESTART_DELAY: Duration = Duration::from_millis(500);

/// How often the sensor checks for a stop request or a reader's exit.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A live source's reader that sends nothing for this long is replaced.
const SILENCE_MAX: Duration = Duration::from_secs(30);

const NETFLOW_BUFFER_BYTES: usize = 16 << 20;

/// An open source.
#[derive(Debug)]
pub struct Source {
    /// The interface name that the source's events carry.
    pub(crate) name: String,
    pub(crate) kind: Kind,
    /// The source's file, pipe or socket.
    pub(crate) open: OwnedFd,
}

impl Source {
    /// Whether the source is one of several sockets that share an interface.
    pub(crate) fn is_shared(&self) -> bool {
        matches!(&self.kind, Kind::Interface(Settings { fanout: Some(_), .. }))
    }
}

/// The reason why reading a source ended in failure.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WorkerError {
    /// The source is unreadable or invalid.
    #[error("{0}")]
    Source(String),
    /// The reader of a capture file crashed. The file is abandoned, since its content would
    /// probably crash the next reader too.
    #[error("{name}: its reader ended by itself ({status}); the rest of it was not read")]
    Crashed {
        /// The source's name.
        name: String,
        /// The reader's exit status.
        status: ExitStatus,
    },
    /// The reader process could not be started.
    #[error("no process can be started to read {name}: {cause}")]
    Start {
        /// The source's name.
        name: String,
        /// The underlying error.
        cause: io::Error,
    },
    /// The spool failed.
    #[error(transparent)]
    Spool(#[from] SpoolError),
}

/// Opens one packet socket per reader for each configured interface.
///
/// # Errors
/// If a socket cannot be opened, as without the privilege to capture, or the filter is invalid.
pub fn interfaces(config: &CaptureConfig) -> anyhow::Result<Vec<Source>> {
    let mut sources = Vec::new();
    // Fanout group IDs are shared by the whole network namespace, so derive them from the process
    // ID.
    let first = std::process::id() as u16;
    let (readers, ring_bytes) = config.sized();
    if !config.interfaces.is_empty() {
        tracing::info!(readers, ring_bytes, "capture settings");
    }
    for (group, interface) in (0..).zip(&config.interfaces) {
        for _ in 0..readers {
            let open = live::socket().with_context(|| {
                let way_out = "give it CAP_NET_RAW (see the README), or start it as root";
                format!("cannot listen on {interface}: {way_out}")
            })?;
            let settings = Settings {
                interface: interface.clone(),
                ring_bytes,
                filter: config.filter.parse()?,
                fanout: (readers > 1).then_some(first.wrapping_add(group)),
            };
            let (name, kind) = (interface.clone(), Kind::Interface(settings));
            sources.push(Source { name, kind, open });
        }
    }
    Ok(sources)
}

/// Binds the socket of a NetFlow source.
pub(crate) fn netflow(config: &NetflowConfig) -> anyhow::Result<Source> {
    let NetflowConfig { listen, exporters } = config;
    let socket = UdpSocket::bind(listen)
        .with_context(|| format!("cannot listen for NetFlow on {listen}"))?;
    // Exporters send in bursts. Without CAP_NET_ADMIN, net.core.rmem_max limits the size.
    sockopt::set_socket_recv_buffer_size_force(&socket, NETFLOW_BUFFER_BYTES)
        .or_else(|_| sockopt::set_socket_recv_buffer_size(&socket, NETFLOW_BUFFER_BYTES))?;
    let (name, kind) = (format!("netflow:{}", listen.port()), Kind::Netflow(exporters.clone()));
    Ok(Source { name, kind, open: socket.into() })
}

/// Supervises reader processes, and holds the state that all of a sensor's sources share.
#[derive(Clone)]
pub(crate) struct Ward {
    pub(crate) sensor: SensorId,
    pub(crate) log: LogConfig,
    pub(crate) settings: crate::pipeline::Settings,
    pub(crate) losses: Arc<Losses>,
    pub(crate) stop: Arc<AtomicBool>,
    pub(crate) hub: Arc<hub::Hub>,
}

impl Ward {
    /// Reads a source in a child process until the source ends or the sensor stops. A crashed
    /// reader is restarted, unless the source is a capture file.
    ///
    /// # Errors
    /// [`WorkerError`] if the source is unreadable, no reader can be started, a capture file's
    /// reader crashed, or the spool failed.
    pub(crate) fn read(
        &self,
        source: &Source,
        intake: &mut impl Outlet<Error = SpoolError>,
    ) -> Result<Read, WorkerError> {
        loop {
            let (mut child, stream) = self.start(source).map_err(|cause| {
                let name = source.name.clone();
                WorkerError::Start { name, cause }
            })?;
            let heard = self.listen(source, &stream, intake);
            // Close the socket, so that a reader that is still running stops.
            drop(stream);
            let status = end(&mut child);
            self.correlate(source, intake, &hub::Input::End)?;
            intake.settle()?;
            match heard? {
                Some(read) => return Ok(read),
                None if self.is_stopped() => return Ok(Read::default()),
                None => {}
            }
            self.losses.crashes.fetch_add(1, Ordering::AcqRel);
            if matches!(source.kind, Kind::File { .. } | Kind::Import(_)) {
                return Err(WorkerError::Crashed { name: source.name.clone(), status });
            }
            tracing::error!(source = source.name, %status, "a reader ended by itself: starting another");
            std::thread::sleep(RESTART_DELAY);
        }
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Acquire)
    }

    fn start(&self, source: &Source) -> io::Result<(Child, UnixStream)> {
        let (ours, theirs) = UnixStream::pair()?;
        // A reader may stall in the middle of a message.
        ours.set_read_timeout(Some(SILENCE_MAX))?;
        // Start this program again with the arguments that precede the subcommand, because they
        // select the sensor role of the `wardmesh` binary.
        let is_command = |argument: &std::ffi::OsString| argument == "run" || argument == "replay";
        let role = std::env::args_os().skip(1).take_while(|argument| !is_command(argument));
        let child = Command::new("/proc/self/exe")
            // `wardmesh` can take its role from the name that it was called by.
            .arg0(std::env::args_os().next().unwrap_or_default())
            .args(role)
            .arg(COMMAND)
            .env_clear()
            .stdin(Stdio::from(OwnedFd::from(theirs)))
            // Send stdout to stderr, because the confined sensor cannot open /dev/null for writing.
            .stdout(Stdio::from(io::stderr().as_fd().try_clone_to_owned()?))
            // A separate process group shields the reader from terminal signals such as Ctrl-C. The
            // sensor tells the reader to stop through the socket instead.
            .process_group(0)
            .spawn()?;
        let assignment = Assignment {
            sensor: self.sensor.to_string(),
            name: source.name.clone(),
            source: source.kind.clone(),
            log: self.log.clone(),
            settings: self.settings.clone(),
        };
        talk::assign(&ours, &assignment, &source.open)?;
        Ok((child, ours))
    }

    /// Handles a reader's messages until its final one, and returns its totals. Returns `None` if
    /// the reader disconnected early, fell silent or sent an invalid message, and an error if it reported a
    /// failure or the spool failed.
    fn listen(
        &self,
        source: &Source,
        stream: &UnixStream,
        intake: &mut impl Outlet<Error = SpoolError>,
    ) -> Result<Option<Read>, WorkerError> {
        let mut told = false;
        let is_live = matches!(source.kind, Kind::Interface(_) | Kind::Netflow(_));
        // Summed from the waits, so that a pause of the whole machine is no silence.
        let mut silence = Duration::ZERO;
        loop {
            if self.is_stopped() && !std::mem::replace(&mut told, true) {
                // Closing this direction asks the reader to flush and exit.
                let _ = stream.shutdown(std::net::Shutdown::Write);
            }
            self.correlate(source, intake, &hub::Input::Nothing)?;
            if !is_readable(stream) {
                silence += POLL_INTERVAL;
                if is_live && silence >= SILENCE_MAX {
                    tracing::error!(source = source.name, "a reader has stalled");
                    return Ok(None);
                }
                continue;
            }
            silence = Duration::ZERO;
            match talk::receive(stream, self.sensor) {
                Ok(Some(Message::Alive)) => {}
                Ok(Some(Message::Archive(archive))) => intake.take(archive)?,
                Ok(Some(Message::Clues(clues))) => {
                    self.correlate(source, intake, &hub::Input::Clues(clues))?;
                }
                Ok(Some(Message::Settled)) => intake.settle()?,
                Ok(Some(Message::Read(read))) => return Ok(Some(read)),
                Ok(Some(Message::Failed(cause))) => return Err(WorkerError::Source(cause)),
                Ok(None) => return Ok(None),
                Err(cause) => {
                    tracing::error!(%cause, "a reader is not to be trusted any more");
                    return Ok(None);
                }
            }
        }
    }
}

fn is_readable(stream: &UnixStream) -> bool {
    let mut waiting = [PollFd::from_borrowed_fd(stream.as_fd(), PollFlags::IN)];
    let patience = Timespec { tv_sec: 0, tv_nsec: POLL_INTERVAL.as_nanos() as i64 };
    poll(&mut waiting, Some(&patience)).is_ok_and(|ready| ready > 0)
}

/// Waits up to a second for a reader to exit, then kills it.
fn end(child: &mut Child) -> ExitStatus {
    for _ in 0..20 {
        if let Ok(Some(status)) = child.try_wait() {
            return status;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    // The reader did not exit in time, and may be hung or compromised.
    let _ = child.kill();
    child.wait().unwrap_or_default()
}
