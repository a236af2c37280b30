//! `wardmesh findings tail`: follows the change feed, and resumes on any node after an interruption.

use std::io;
use std::time::{Duration, Instant};

use wardmesh_domain::state::detection::findings::Severity;

use crate::commands::prelude::*;
use crate::failure::Exit;
use crate::list::{query, repeated};
use crate::output::Stream;

const RECONNECT: Duration = Duration::from_secs(1);

const COLUMNS: &[Column] = &[
    Column { heading: "TIME", cell: |one| at(one, "/timestamp") },
    Column { heading: "CHANGE", cell: |one| at(one, "/type").replace("finding.", "") },
    Column { heading: "SEVERITY", cell: |one| at(one, "/severity") },
    Column { heading: "RULE", cell: |one| at(one, "/rule") },
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "TITLE", cell: |one| at(one, "/title") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh findings tail --min-severity high\n  \
    wardmesh findings tail --since -1h --for 0\n  \
    wardmesh findings tail --after 412 --topic findings,exposures -o ndjson")]
pub(super) struct Args {
    /// Filter by site (repeatable)
    #[arg(long)]
    site: Vec<String>,
    /// Omit less severe findings
    #[arg(long, value_name = "SEVERITY", value_parser = Severity::ALL.map(Severity::as_str))]
    min_severity: Option<String>,
    /// Follow this topic: findings, exposures or audit (repeatable)
    #[arg(long, default_value = "findings")]
    topic: Vec<String>,
    /// Include changes since this time (2026-01-05T08:00:00Z or -10m)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// Resume after this sequence number; 0 starts at the beginning
    #[arg(long, value_name = "SEQUENCE", conflicts_with = "since")]
    after: Option<u64>,
    /// Stop after this many seconds; 0 stops once caught up
    #[arg(long = "for", value_name = "SECONDS")]
    span: Option<u64>,
}

pub(super) fn run(access: &Access, args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, began) = (access.client(), Instant::now());
    let left =
        || args.span.map_or(Duration::MAX, Duration::from_secs).saturating_sub(began.elapsed());
    let mut filter = query([("min_severity", &args.min_severity), ("since", &args.since)]);
    filter.extend([repeated("site", &args.site), repeated("topics", &args.topic)].concat());
    let rows = Stream::new(access.output, COLUMNS, out);
    let mut events =
        Events { rows, unread: Vec::new(), last: args.after, received: 0, has_gap: false };
    let mut is_lost = false;
    loop {
        // The timeout covers a whole response, so each stream ends before it. That also detects a dead connection.
        let duration = left().min(Duration::from_secs(access.timeout) / 2);
        let mut query = filter.clone();
        query.push(("duration", format!("{}ms", duration.as_millis())));
        query.extend(events.last.map(|last| ("after", last.to_string())));
        events.unread.clear();
        let before = events.received;
        match client.download("/api/v1/stream", &query, &mut events) {
            Ok(()) if left().is_zero() => break,
            Ok(()) => is_lost = false,
            Err(failure) if failure.exit() != Exit::Unavailable => return Err(failure),
            Err(_) if events.received > before => {}
            Err(failure) if before == 0 || left().is_zero() => return Err(failure),
            Err(failure) => {
                if !std::mem::replace(&mut is_lost, true) {
                    note(&format!("{failure}; reconnecting"));
                }
                std::thread::sleep(RECONNECT);
            }
        }
    }
    if events.has_gap {
        Err(Failure::Partial("some changes are missing".to_owned()))
    } else {
        Ok(())
    }
}

/// Prints the server-sent events that are written to it.
struct Events<'a> {
    rows: Stream<'a>,
    /// The start of an incomplete event.
    unread: Vec<u8>,
    last: Option<u64>,
    received: usize,
    has_gap: bool,
}

impl Write for Events<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.received += bytes.len();
        self.unread.extend_from_slice(bytes);
        let end = self.unread.windows(2).rposition(|pair| pair == b"\n\n").map_or(0, |at| at + 2);
        let complete: Vec<_> = self.unread.drain(..end).collect();
        let mut items = Vec::new();
        for event in String::from_utf8_lossy(&complete).split("\n\n") {
            let field = |name: &str| event.lines().find_map(|line| line.strip_prefix(name));
            self.last = field("id: ").and_then(|id| id.parse().ok()).or(self.last);
            match field("data: ").map(serde_json::from_str::<Value>).transpose()? {
                Some(gap) if field("event: ") == Some("gap") => {
                    self.has_gap = true;
                    note(&format!(
                        "warning: gap: the cluster does not have changes {} to {}; run 'wardmesh list findings'",
                        gap["from"], gap["to"]
                    ));
                }
                item => items.extend(item),
            }
        }
        if !items.is_empty() {
            self.rows.items(&items)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
