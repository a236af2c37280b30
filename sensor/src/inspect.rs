//! `inspect`: captures in, events as text out, without an aggregator.
//!
//! Each file is a pipeline of its own, so that the order of the files changes nothing. The same
//! input gives the same bytes. What devices say is hostile to terminals and is written escaped.
//! With several cores, one thread reads and dissects frames, while the caller's condenses and writes the events.

use std::io::{self, BufWriter, Write};
use std::path::PathBuf;
use std::sync::mpsc::{self, SyncSender};
use std::{mem, panic, thread};

use wardmesh_common::event::{Event, json};
use wardmesh_common::text::visible;

use crate::capture::{CaptureFile, Truncated};
use crate::flow::{Dissectors, HashKey, Limits};
use crate::pipeline::{Condenser, Pipeline, Settings, Step};

mod table;
#[cfg(test)]
mod tests;

use table::Table;

/// Events that a single thread writes at once: reading and writing evict each other's code from the cache.
const WRITTEN_AT_ONCE: usize = 64;

/// Steps that are sent to the writing thread at once: enough to make waking it cheap, few enough to stay in the cache.
const STEPS_AT_ONCE: usize = 512;

/// Such groups that may wait for it.
const QUEUED_MAX: usize = 16;

/// Text that is written at once, at most, and one event's more: the end of a capture may have a million events.
const LINES_BYTES_MAX: usize = 64 * 1024;

/// How events are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// One JSON object a line, all members always present.
    Ndjson,
    /// Aligned columns for people.
    Table,
}

/// What came of the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// All could be read, if not all to their ends.
    Read,
    /// One or more are no captures; the others were read.
    NotACapture,
}

impl Outcome {
    /// The process's exit code: 0 where all files are captures, 1 where one is none.
    #[must_use]
    pub(crate) const fn exit_code(self) -> u8 {
        match self {
            Self::Read => 0,
            Self::NotACapture => 1,
        }
    }
}

/// Reads `paths` in order with `dissectors` and writes their events to `out`; a line to `warn` for
/// each file that is cut short or is no capture. A reader that closes `out` early ends it quietly.
///
/// # Errors
/// Where `out` or `warn` cannot be written for another reason.
pub fn inspect(
    paths: &[PathBuf],
    format: Format,
    dissectors: Dissectors,
    key: HashKey,
    out: &mut dyn Write,
    warn: &mut dyn Write,
) -> io::Result<Outcome> {
    let mut writer = Writer::new(format, out);
    match read_all(paths, dissectors, key, &mut writer, warn) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => {
            // What is buffered has no reader; dropping the writer must not try it again.
            let _unread = writer.out.into_parts();
            Ok(Outcome::Read)
        }
        other => other,
    }
}

fn read_all(
    paths: &[PathBuf],
    dissectors: Dissectors,
    key: HashKey,
    writer: &mut Writer<'_>,
    warn: &mut dyn Write,
) -> io::Result<Outcome> {
    let mut outcome = Outcome::Read;
    let has_cores = thread::available_parallelism().is_ok_and(|cores| cores.get() > 1);
    let read = if has_cores { read_on_two_threads } else { read_on_one_thread };
    for path in paths {
        match CaptureFile::open(path) {
            Ok(mut file) => {
                if let Some(truncated) = read(&mut file, dissectors, key, writer)? {
                    writeln!(warn, "warning: {}", visible(&truncated.to_string()))?;
                }
            }
            Err(error) => {
                outcome = Outcome::NotACapture;
                writeln!(warn, "error: {}", visible(&error.to_string()))?;
            }
        }
    }
    writer.finish()?;
    Ok(outcome)
}

/// Writes the events of one file. Returns the reason if it ends early.
fn read_on_one_thread(
    file: &mut CaptureFile,
    dissectors: Dissectors,
    key: HashKey,
    writer: &mut Writer<'_>,
) -> io::Result<Option<Truncated>> {
    let (mut pipeline, mut events) =
        (Pipeline::new(dissectors, key, Limits::default()), Vec::new());
    let truncated = loop {
        match file.next_frame() {
            Ok(Some(frame)) => {
                while pipeline.catch_up_part(frame.at, &mut events) {
                    writer.write(&mut events)?;
                }
                pipeline.push(&frame, &mut events);
            }
            end => break end.err(),
        }
        if events.len() >= WRITTEN_AT_ONCE {
            writer.write(&mut events)?;
        }
    };
    while pipeline.finish_part(&mut events) {
        writer.write(&mut events)?;
    }
    pipeline.finish(&mut events);
    writer.write(&mut events)?;
    Ok(truncated)
}

/// As [`read_on_one_thread`], with the same output.
fn read_on_two_threads(
    file: &mut CaptureFile,
    dissectors: Dissectors,
    key: HashKey,
    writer: &mut Writer<'_>,
) -> io::Result<Option<Truncated>> {
    thread::scope(|scope| -> io::Result<Option<Truncated>> {
        let (sender, groups) = mpsc::sync_channel::<Vec<Step>>(QUEUED_MAX);
        let reading =
            thread::Builder::new().name("dissect".to_owned()).spawn_scoped(scope, move || {
                dissect(file, Pipeline::new(dissectors, key, Limits::default()), &sender)
            })?;
        let (mut condenser, mut events) = (Condenser::new(key, &Settings::default()), Vec::new());
        for steps in groups {
            for step in steps {
                condenser.push(step, &mut events);
                writer.write(&mut events)?;
            }
        }
        Ok(reading.join().unwrap_or_else(|cause| panic::resume_unwind(cause)))
    })
}

/// Sends the steps of a file until it ends or the receiver is gone.
fn dissect(
    file: &mut CaptureFile,
    mut pipeline: Pipeline,
    sender: &SyncSender<Vec<Step>>,
) -> Option<Truncated> {
    let mut unused = Vec::new();
    let truncated = loop {
        let steps = pipeline.deferred();
        if steps.len() >= STEPS_AT_ONCE {
            sender.send(mem::replace(steps, Vec::with_capacity(STEPS_AT_ONCE * 5 / 4))).ok()?;
        }
        match file.next_frame() {
            Ok(Some(frame)) => {
                while pipeline.catch_up_part(frame.at, &mut unused) {
                    sender.send(mem::take(pipeline.deferred())).ok()?;
                }
                pipeline.push(&frame, &mut unused);
            }
            end => break end.err(),
        }
    };
    while pipeline.finish_part(&mut unused) {
        sender.send(mem::take(pipeline.deferred())).ok()?;
    }
    pipeline.finish(&mut unused);
    sender.send(mem::take(pipeline.deferred())).ok()?;
    truncated
}

/// Events as text, buffered.
struct Writer<'a> {
    out: BufWriter<&'a mut dyn Write>,
    /// Rows that wait for their columns' widths, for [`Format::Table`].
    table: Option<Table>,
    /// Room for the events that are written at once, for [`Format::Ndjson`].
    lines: Vec<u8>,
}

impl<'a> Writer<'a> {
    fn new(format: Format, out: &'a mut dyn Write) -> Self {
        let table = (format == Format::Table).then(Table::default);
        Self { out: BufWriter::new(out), table, lines: Vec::new() }
    }

    /// Writes the events and forgets them.
    fn write(&mut self, events: &mut Vec<Event>) -> io::Result<()> {
        for event in events.drain(..) {
            match &mut self.table {
                Some(table) => table.push(&event, &mut self.out)?,
                None => {
                    json::write(&event, &mut self.lines);
                    self.lines.push(b'\n');
                    if self.lines.len() >= LINES_BYTES_MAX {
                        self.out.write_all(&self.lines)?;
                        self.lines.clear();
                    }
                }
            }
        }
        Ok(())
    }

    fn finish(&mut self) -> io::Result<()> {
        if let Some(table) = &mut self.table {
            table.flush(&mut self.out)?;
        }
        self.out.write_all(&self.lines)?;
        self.out.flush()
    }
}
