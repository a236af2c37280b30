//! Parses captures on one thread while another applies their batches.

use std::fs::File;
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{SendError, SyncSender, sync_channel};

use indicatif::{ProgressBar, ProgressStyle};
use wardmesh_common::clock;
use wardmesh_common::id::SensorId;
use wardmesh_node::offline::Offline;
use wardmesh_sensor::batch::Archive;
use wardmesh_sensor::capture::{CaptureError, CaptureFile};
use wardmesh_sensor::reader::{Outlet, Reader, random_key};

use super::inputs::{Input, Origin};
use crate::access::note;

/// Batches queued between the threads: at most 7 MiB.
const QUEUE: usize = 64;

#[derive(Default)]
pub(super) struct Totals {
    pub(super) captures: u64,
    pub(super) packets: u64,
    /// Files in folders that are not captures.
    pub(super) skipped: u64,
    pub(super) failed: u64,
}

enum Message {
    Batch(SensorId, Archive),
    Note(String),
}

struct Queue<'a>(SensorId, &'a SyncSender<Message>);

impl Outlet for Queue<'_> {
    type Error = SendError<Message>;

    fn take(&mut self, archive: Archive) -> Result<(), Self::Error> {
        self.1.send(Message::Batch(self.0, archive))
    }

    fn settle(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }
}

/// Feeds the inputs to the cluster in order.
///
/// The cluster's clock is the wall clock, as in a replay. Capture time would end the learning period
/// between captures taken weeks apart, and report every device of the later one as new.
pub(super) fn run(inputs: &[Input], cluster: &mut Offline) -> anyhow::Result<Totals> {
    let sources = inputs.iter().map(|input| Ok((cluster.sensor(&input.site)?, input)));
    let sources = sources.collect::<anyhow::Result<Vec<_>>>()?;
    let progress = &progress_line(inputs.iter().map(Input::size).sum())?;
    std::thread::scope(|scope| {
        let (sender, receiver) = sync_channel(QUEUE);
        let parser = scope.spawn(move || parse(&sources, progress, &sender));
        for message in receiver {
            match message {
                Message::Batch(sensor, batch) => {
                    cluster.advance(clock::now());
                    cluster.ingest(sensor, batch.lane, &batch.bytes, batch.events)?;
                }
                Message::Note(line) => progress.suspend(|| note(&line)),
            }
        }
        Ok(parser.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?)
    })
}

/// A line on standard error that is shown only on a terminal, and erased on drop.
fn progress_line(total_bytes: Option<u64>) -> anyhow::Result<ProgressBar> {
    let (line, template) = match total_bytes {
        Some(total) => (ProgressBar::new(total), "Reading captures: {decimal_bytes} ({percent}%)"),
        None => (ProgressBar::no_length(), "Reading captures: {decimal_bytes}"),
    };
    Ok(line.with_style(ProgressStyle::with_template(template)?))
}

fn parse(
    sources: &[(SensorId, &Input)],
    progress: &ProgressBar,
    sender: &SyncSender<Message>,
) -> Result<Totals, SendError<Message>> {
    let mut totals = Totals::default();
    for &(sensor, input) in sources {
        match open(input, progress) {
            Ok(file) => {
                let name = input.path.file_name().unwrap_or_default().to_string_lossy();
                let queue = Queue(sensor, sender);
                let reader = Reader::new((sensor, &name), random_key(), queue, Arc::default());
                let (read, truncated) = reader.repeatable(file)?;
                totals.captures += 1;
                totals.packets += read.frames;
                if let Some(truncated) = truncated {
                    sender.send(Message::Note(format!("warning: {truncated}")))?;
                }
            }
            Err(CaptureError::NotACapture { .. }) if input.is_optional() => totals.skipped += 1,
            Err(cause) => {
                totals.failed += 1;
                sender.send(Message::Note(format!("error: {cause}")))?;
            }
        }
    }
    Ok(totals)
}

fn open(
    Input { path, origin, .. }: &Input,
    progress: &ProgressBar,
) -> Result<CaptureFile, CaptureError> {
    if *origin == Origin::Stdin {
        return CaptureFile::read(progress.wrap_read(io::stdin()), path);
    }
    let unreadable = |cause| CaptureError::Unreadable { path: path.clone(), cause };
    CaptureFile::read(progress.wrap_read(File::open(path).map_err(unreadable)?), path)
}
