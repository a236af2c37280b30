//! `wardmesh events tail`: polls for the events after the last one shown.

use std::time::{Duration, Instant};

use super::LIST;
use crate::access::Consistency;
use crate::commands::prelude::*;
use crate::failure::Exit;
use crate::list::query;
use crate::output::Stream;
use crate::resolve;

/// Between two askings: a batch is sealed after a second at most where little happens.
const PERIOD: Duration = Duration::from_secs(1);

/// Which events, and for how long.
#[derive(clap::Args, Debug)]
pub(super) struct Args {
    /// Filter by site
    #[arg(long)]
    site: Option<String>,
    /// Filter by sensor UUID
    #[arg(long, value_name = "UUID")]
    sensor: Option<String>,
    /// Filter by device: its ID, or a unique name, address or serial
    #[arg(long)]
    device: Option<String>,
    /// Include past events observed since this time (2026-01-05T08:00:00Z or -10m)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// Stop after this many seconds
    #[arg(long = "for", value_name = "SECONDS")]
    span: Option<u64>,
}

/// Where the next asking begins.
struct Reader<'a> {
    client: &'a Client,
    filter: Query,
    after: Option<String>,
    /// What the last answer had seen, where every later one sees more.
    seen: Option<u64>,
    grows: bool,
}

/// Shows events until the time is over, or nobody reads them any more.
pub(super) fn run(access: &Access, args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let begun = Instant::now();
    let client = access.client();
    let filter = [("site", &args.site), ("sensor", &args.sensor), ("device", &args.device)];
    let mut reader = Reader {
        client: &client,
        filter: query(filter),
        after: None,
        seen: None,
        // What one node has applied another may not.
        grows: access.consistency != Some(Consistency::Local),
    };
    resolve::in_query(&client, &mut reader.filter)?;
    match &args.since {
        Some(since) => reader.filter.push(("since", since.clone())),
        None => reader.begin_now()?,
    }
    let mut stream = Stream::new(access.output, LIST, out);
    let mut lost = false;
    loop {
        match reader.read(&mut |items| stream.items(items)) {
            Ok(()) => lost = false,
            // A node ends, or another one is about to lead: it goes on where it was.
            Err(failure) if failure.exit() == Exit::Unavailable => {
                if !std::mem::replace(&mut lost, true) {
                    note(&format!("{failure}; trying again"));
                }
            }
            Err(failure) => return Err(failure),
        }
        let left = args.span.map(|span| Duration::from_secs(span).saturating_sub(begun.elapsed()));
        if left.is_some_and(|left| left.is_zero()) {
            return Ok(());
        }
        std::thread::sleep(left.map_or(PERIOD, |left| left.min(PERIOD)));
    }
}

impl Reader<'_> {
    /// Leaves out all that there is.
    fn begin_now(&mut self) -> Result<(), Failure> {
        let cluster = self.client.get("/api/v1/cluster", &[])?;
        self.after = cluster["applied"].as_u64().map(behind);
        self.take_late_ones();
        Ok(())
    }

    /// What is new to the cluster may have waited at its sensor for long.
    fn take_late_ones(&mut self) {
        self.filter.retain(|(name, _)| *name != "since");
        self.filter.push(("since", "2000-01-01T00:00:00Z".to_owned()));
    }

    fn read(
        &mut self,
        show: &mut dyn FnMut(&[Value]) -> std::io::Result<()>,
    ) -> Result<(), Failure> {
        let after = self.after.iter().map(|after| ("after", after.clone()));
        let asked = self.filter.iter().cloned().chain(after).collect();
        let mut applied = None;
        for page in self.client.pages("/api/v1/events", asked, usize::MAX) {
            let page = page?;
            show(&page.items)?;
            let last = page.items.last().and_then(|event| event["id"].as_str());
            if let Some(last) = last {
                self.after = Some(last.to_owned());
                self.seen = None;
            }
            applied = page.meta["applied_index"].as_u64();
        }
        // Whatever the answer before this one knew was looked through by now.
        if let Some(seen) = self.seen.filter(|_| self.grows) {
            self.after = Some(behind(seen));
        }
        self.seen = applied;
        if self.after.is_some() {
            self.take_late_ones();
        }
        Ok(())
    }
}

/// The place behind all events of a log index.
fn behind(index: u64) -> String {
    format!("evt_{index}-{}-{}", u32::MAX, u32::MAX)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::panic)]

    use std::sync::atomic::{AtomicU64, Ordering};

    use serde_json::json;

    use crate::testing::{Fake, run_line};

    #[test]
    fn what_comes_is_shown_once_and_a_lost_leader_is_waited_for() {
        let asked = AtomicU64::new(0);
        let server = Fake::serve(move |line, _| {
            if line.contains("/cluster") {
                return (200, json!({"applied": 40}).to_string());
            }
            let turn = asked.fetch_add(1, Ordering::Relaxed);
            let id = match turn {
                0 => "evt_41-0-0",
                1 => return (503, json!({"title": "No leader", "code": "no-leader"}).to_string()),
                _ => return (200, json!({"data": [], "meta": {"applied_index": 50}}).to_string()),
            };
            let data = json!([{"id": id, "site": "a", "kind": "flow"}]);
            (200, json!({"data": data, "meta": {"applied_index": 41}}).to_string())
        });
        let line = format!("wardmesh events tail --site a --for 4 -o json --server {}", server.url);
        let mut out = Vec::new();
        run_line(line.split(' '), &mut out).unwrap();
        let text = String::from_utf8(out).unwrap();
        assert_eq!(text.lines().count(), 1, "{text}");
        let requests = server.requests();
        let after = |at: usize| {
            let line = requests[at].lines().next().unwrap().to_owned();
            line.split("after=evt_").nth(1).unwrap().split(['&', ' ']).next().unwrap().to_owned()
        };
        assert!(requests[1].starts_with("GET /api/v1/events?site=a&since=2000-01-01"));
        assert_eq!((after(1), after(2)), ("40-4294967295-4294967295".into(), "41-0-0".into()));
        assert_eq!(after(3), "41-0-0", "it goes on where it was");
        assert_eq!(after(4), "41-4294967295-4294967295", "not beyond what was looked through");
        assert_eq!(after(5), "50-4294967295-4294967295");
    }
}
