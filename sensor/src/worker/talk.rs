//! The protocol between the sensor and a reader process, over a Unix socket pair.
//!
//! ```text
//! sensor ─► reader   a line of JSON (the assignment) with the open source; EOF means stop
//! reader ─► sensor   kind u8 · length u32 · body   …        archive: lane u8 · events u32 · rkyv bytes
//! ```
//!
//! The reader parses hostile input and may be compromised, so the sensor validates every message.

use std::io::{self, IoSlice, IoSliceMut, Read as _, Write as _};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};
use serde::{Deserialize, Serialize};
use wardmesh_common::id::SensorId;
use wardmesh_common::telemetry::LogConfig;
use wardmesh_common::wire::{ARCHIVE_LENGTH_MAX, EVENTS_PER_BATCH_MAX, Lane, v1};

use crate::batch::Archive;
use crate::config::Speed;
use crate::logs::Tool;
use crate::reader::{Outlet, Read};

/// Length of the lane and event count that precede an archive's bytes.
const ARCHIVE_HEAD: usize = 5;

/// Maximum size in bytes of any message that does not carry a batch of events.
const MESSAGE_BYTES_MAX: usize = 64 * 1024;

const ARCHIVE: u8 = 1;
const READ: u8 = 2;
const FAILED: u8 = 3;
const SETTLED: u8 = 4;
const CLUES: u8 = 5;
const ALIVE: u8 = 6;

/// The startup message that tells a reader which source to read, and with which settings.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) struct Assignment {
    /// The sensor's id.
    pub(crate) sensor: String,
    /// The source's name, which its events carry as their interface name.
    pub(crate) name: String,
    pub(crate) source: Kind,
    pub(crate) log: LogConfig,
    /// The privacy and pipeline settings.
    #[serde(default)]
    pub(crate) settings: crate::pipeline::Settings,
}

/// The type of a source, with the settings needed to read its descriptor.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// A capture file.
    File {
        /// The path, used only in messages.
        path: PathBuf,
        /// The replay speed.
        speed: Speed,
    },
    /// A capture file that must give the same batches each time it is read.
    Import(PathBuf),
    /// A network interface.
    Interface(crate::capture::live::Settings),
    /// A socket that carries log lines as [`crate::logs::Portion`]s.
    Logs(Tool),
    /// A UDP socket that accepts flow records from exporters in these networks.
    Netflow(Vec<crate::privacy::Prefix>),
}

/// A message from a reader to the sensor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Message {
    /// A batch of events.
    Archive(Archive),
    /// Input for the detectors that the readers of an interface share.
    Clues(Archive),
    /// The reader has flushed its open batches for the input so far.
    Settled,
    /// The reader of a live source still works.
    Alive,
    /// The reader has finished, with these totals.
    Read(Read),
    /// The source cannot be read, for this reason.
    Failed(String),
}

fn invalid(what: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// Sends a reader its assignment and the source's descriptor.
pub(crate) fn assign(
    stream: &UnixStream,
    assignment: &Assignment,
    source: &OwnedFd,
) -> io::Result<()> {
    let mut line = serde_json::to_vec(assignment)?;
    line.push(b'\n');
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let (mut ancillary, sources) = (SendAncillaryBuffer::new(&mut space), [source.as_fd()]);
    ancillary.push(SendAncillaryMessage::ScmRights(&sources));
    let sent = sendmsg(stream, &[IoSlice::new(&line)], &mut ancillary, SendFlags::empty())?;
    let mut stream = stream;
    stream.write_all(line.get(sent..).unwrap_or_default())
}

/// Waits for the assignment.
pub(crate) fn assigned(stream: &UnixStream) -> io::Result<(Assignment, OwnedFd)> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let (mut ancillary, mut line) =
        (RecvAncillaryBuffer::new(&mut space), vec![0; MESSAGE_BYTES_MAX]);
    let mut parts = [IoSliceMut::new(&mut line)];
    let received = recvmsg(stream, &mut parts, &mut ancillary, RecvFlags::CMSG_CLOEXEC)?;
    let source = ancillary.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut sources) => sources.next(),
        _ => None,
    });
    line.truncate(received.bytes);
    let mut stream = stream;
    while line.last().is_some_and(|last| *last != b'\n') && line.len() < MESSAGE_BYTES_MAX {
        let mut byte = [0];
        stream.read_exact(&mut byte)?;
        line.extend(byte);
    }
    let source = source.ok_or_else(|| invalid("nothing to read was handed over"))?;
    Ok((serde_json::from_slice(&line)?, source))
}

/// The reader's end of the socket, through which it sends its messages to the sensor.
pub(crate) struct SocketOutlet(pub(crate) UnixStream);

impl SocketOutlet {
    fn say(&mut self, kind: u8, parts: [&[u8]; 2]) -> io::Result<()> {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        let mut message = Vec::with_capacity(ARCHIVE_HEAD + length);
        message.push(kind);
        message.extend_from_slice(&(length as u32).to_le_bytes());
        parts.iter().for_each(|part| message.extend_from_slice(part));
        self.0.write_all(&message)
    }

    fn send(&mut self, kind: u8, archive: &Archive) -> io::Result<()> {
        let [a, b, c, d] = archive.events.to_le_bytes();
        self.say(kind, [&[archive.lane.number(), a, b, c, d], &archive.bytes])
    }

    /// Sends the final message: the totals, or the reason for failure.
    pub(crate) fn end(&mut self, ended: Result<Read, String>) -> io::Result<()> {
        match ended {
            Ok(read) => self.say(READ, [&serde_json::to_vec(&read)?, &[]]),
            Err(cause) => self.say(FAILED, [cause.as_bytes(), &[]]),
        }
    }
}

impl Outlet for SocketOutlet {
    type Error = io::Error;

    fn take(&mut self, archive: Archive) -> io::Result<()> {
        self.send(ARCHIVE, &archive)
    }

    fn take_clues(&mut self, clues: Archive) -> io::Result<()> {
        self.send(CLUES, &clues)
    }

    fn settle(&mut self) -> io::Result<()> {
        self.say(SETTLED, [&[], &[]])
    }

    fn report_alive(&mut self) -> io::Result<()> {
        self.say(ALIVE, [&[], &[]])
    }
}

/// Reads and validates a reader's next message. Returns `None` at end of file.
pub(crate) fn receive(mut stream: &UnixStream, sensor: SensorId) -> io::Result<Option<Message>> {
    let mut head = [0; 5];
    match stream.read_exact(&mut head) {
        Err(cause) if cause.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        read => read?,
    }
    let [kind, length @ ..] = head;
    let (length, most) = (
        u32::from_le_bytes(length) as usize,
        match kind {
            ARCHIVE | CLUES => ARCHIVE_HEAD + ARCHIVE_LENGTH_MAX,
            _ => MESSAGE_BYTES_MAX,
        },
    );
    if length > most {
        return Err(invalid("it says too much at once"));
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body)?;
    match kind {
        ARCHIVE => archive(body, sensor).map(|archive| Some(Message::Archive(archive))),
        CLUES => archive(body, sensor).map(|clues| Some(Message::Clues(clues))),
        SETTLED => Ok(Some(Message::Settled)),
        ALIVE => Ok(Some(Message::Alive)),
        READ => Ok(Some(Message::Read(serde_json::from_slice(&body)?))),
        FAILED => Ok(Some(Message::Failed(String::from_utf8_lossy(&body).into_owned()))),
        _ => Err(invalid("it says something unknown")),
    }
}

/// Decodes an archive message and checks that it holds a well-formed batch of this sensor.
fn archive(mut body: Vec<u8>, sensor: SensorId) -> io::Result<Archive> {
    const SHORT: &str = "an archive is cut short";
    let [lane, events @ ..] = *body.first_chunk::<ARCHIVE_HEAD>().ok_or_else(|| invalid(SHORT))?;
    let lane = Lane::from_number(lane).ok_or_else(|| invalid("an archive has no lane"))?;
    let events = u32::from_le_bytes(events);
    body.drain(..ARCHIVE_HEAD);
    let is_own = |batch: v1::Batched<'_>| batch.sensor == sensor.0;
    let whole =
        events as usize <= EVENTS_PER_BATCH_MAX && v1::open(&body, events).is_ok_and(is_own);
    if !whole {
        return Err(invalid("an archive holds no batch"));
    }
    Ok(Archive { lane, bytes: body, events })
}
