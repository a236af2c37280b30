//! `wardmesh top`: event rates, replication lag and silent sites, refreshed as plain text for any terminal or file.

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use crate::commands::prelude::*;
use crate::commands::system::doctor::metrics;

mod keys;

use keys::Keys;

/// What `top --help` ends with.
pub(crate) const EXAMPLES: &str = "Examples:\n  wardmesh top\n  wardmesh top --every 10\n  \
    wardmesh top --once -o json | jq .events_per_second";

/// Sites at most: a state has no more.
const SITES_MAX: usize = 4_096;

/// Sites on the screen: the silent ones and the busiest.
const SITES_SHOWN: usize = 20;

const MEMBERS: &[Column] = &[
    Column { heading: "NODE", cell: |member| at(member, "/id") },
    Column { heading: "NAME", cell: |member| at(member, "/name") },
    Column { heading: "ROLE", cell: |member| at(member, "/role") },
    Column { heading: "LAG", cell: |member| at(member, "/lag") },
    Column { heading: "CLOCK MS", cell: |member| at(member, "/clock_offset_ms") },
    Column { heading: "VERSION", cell: |member| at(member, "/version") },
];

const SITES: &[Column] = &[
    Column { heading: "SITE", cell: |site| at(site, "/id") },
    Column { heading: "HEALTH", cell: |site| at(site, "/health") },
    Column { heading: "SENSORS", cell: |site| at(site, "/sensors") },
    Column { heading: "EVENTS/S", cell: |site| at(site, "/events_per_second") },
    Column { heading: "LAST EVENT", cell: |site| at(site, "/last_event") },
];

/// Arguments of `wardmesh top`.
#[derive(clap::Args, Debug)]
pub struct Args {
    /// Refresh at this interval in seconds (1 to 3600)
    #[arg(long, value_name = "SECONDS", default_value_t = 2,
        value_parser = clap::value_parser!(u64).range(1..=3_600))]
    every: u64,
    /// Sample one interval, print the result and exit
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    access: Access,
}

/// What was seen at one moment.
struct Look {
    at: Instant,
    cluster: Value,
    members: Vec<Value>,
    sites: Vec<Value>,
    findings_open: Option<u64>,
}

/// Shows the screen until q or Ctrl-C.
///
/// # Errors
/// [`Failure`]: of the first look, later only of the output; a cluster that does not answer for a while is
/// shown as that.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, period) = (args.access.client(), Duration::from_secs(args.every));
    let mut before = look(&client)?;
    let keys = Keys::read(!args.once);
    let clears = !args.once && std::io::stdout().is_terminal();
    while !keys.ended_within(period) {
        match look(&client) {
            Ok(now) => {
                let view = view(&before, &now);
                if clears {
                    // Home, and all that is below it away.
                    write!(out, "\x1b[H\x1b[J")?;
                }
                match args.access.output {
                    Format::Table | Format::Csv => write_screen(&view, out)?,
                    // What goes on is a line each time.
                    Format::Json if args.once => output::json(&view, Format::Json, out)?,
                    Format::Json | Format::Ndjson | Format::Fhir => {
                        output::json(&view, Format::Ndjson, out)?
                    }
                }
                before = now;
            }
            Err(failure) if args.once => return Err(failure),
            Err(failure) => writeln!(
                out,
                "no answer: {}",
                wardmesh_common::text::visible(&failure.to_string())
            )?,
        }
        out.flush()?;
        if args.once {
            break;
        }
    }
    Ok(())
}

fn look(client: &Client) -> Result<Look, Failure> {
    let cluster = client.get("/api/v1/cluster", &[])?;
    let members = client.whole("/api/v1/cluster/members")?.items;
    let mut sites = client.pages("/api/v1/sites", Vec::new(), SITES_MAX);
    let sites = sites.collect_items()?.items;
    let open = metrics(client).ok().and_then(|text| {
        let line = text.lines().find_map(|line| line.strip_prefix("wardmesh_findings_open "));
        line.and_then(|count| count.trim().parse().ok())
    });
    Ok(Look { at: Instant::now(), cluster, members, sites, findings_open: open })
}

/// What has changed since the look before.
fn view(before: &Look, now: &Look) -> Value {
    let millis = now.at.duration_since(before.at).as_millis().max(1);
    let events = |look: &Look, id: &Value| {
        let site = look.sites.iter().find(|site| site["id"] == *id);
        site.and_then(|site| site["events"].as_u64()).unwrap_or_default()
    };
    let mut whole = 0;
    let mut sites: Vec<Value> = now.sites.clone();
    for site in &mut sites {
        let id = site["id"].clone();
        let new = u128::from(events(now, &id).saturating_sub(events(before, &id)));
        whole += new;
        site["events_per_second"] = per_second(new, millis);
    }
    let is_well = |site: &Value| site["health"] == "ok" || site["health"] == "retired";
    let rate = |site: &Value| site["events_per_second"].as_u64().unwrap_or_default();
    sites.sort_by_key(|site| (is_well(site), std::cmp::Reverse(rate(site))));
    json!({
        "leader": now.cluster["leader"],
        "term": now.cluster["term"],
        "applied": now.cluster["applied"],
        "events_per_second": per_second(whole, millis),
        "findings_open": now.findings_open,
        "silent_sites": sites.iter().filter(|site| !is_well(site)).count(),
        "members": now.members,
        "sites": sites,
    })
}

fn per_second(count: u128, millis: u128) -> Value {
    Value::from(u64::try_from(count * 1_000 / millis).unwrap_or(u64::MAX))
}

fn write_screen(view: &Value, out: &mut dyn Write) -> std::io::Result<()> {
    let leader = match at(view, "/leader") {
        leader if leader.is_empty() => "nobody leads".to_owned(),
        leader => {
            format!("leader {leader}, term {}, applied {}", at(view, "/term"), at(view, "/applied"))
        }
    };
    let mut head = Table::default();
    head.row(["cluster", &leader]);
    head.row(["events/s", &at(view, "/events_per_second")]);
    head.row(["findings open", &at(view, "/findings_open")]);
    head.row(["silent sites", &at(view, "/silent_sites")]);
    head.write(out)?;
    let list = |name: &str| view[name].as_array().map_or(&[][..], Vec::as_slice);
    writeln!(out)?;
    Table::of(MEMBERS, list("members")).write(out)?;
    let sites = list("sites");
    let shown = sites.get(..SITES_SHOWN).unwrap_or(sites);
    writeln!(out)?;
    Table::of(SITES, shown).write(out)?;
    match sites.len() - shown.len() {
        0 => Ok(()),
        more => writeln!(out, "and {more} more: wardmesh sites list"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seen(at: Instant, events: [u64; 2], health: &str) -> Look {
        let [first, second] = events;
        Look {
            at,
            cluster: json!({"leader": 1, "term": 3, "applied": 812}),
            members: vec![json!({"id": 1, "name": "agg-1", "role": "leader", "lag": 0})],
            sites: vec![
                json!({"id": "a", "health": "ok", "events": first}),
                json!({"id": "b", "health": health, "events": second}),
            ],
            findings_open: Some(2),
        }
    }

    #[test]
    fn rates_are_between_two_looks_and_silent_sites_come_first() {
        let begun = Instant::now();
        let later = begun + Duration::from_secs(2);
        let view = view(&seen(begun, [100, 50], "ok"), &seen(later, [700, 50], "silent"));
        assert_eq!((&view["events_per_second"], &view["silent_sites"]), (&json!(300), &json!(1)));
        let mut out = Vec::new();
        assert!(write_screen(&view, &mut out).is_ok());
        let expected = "\
cluster        leader 1, term 3, applied 812
events/s       300
findings open  2
silent sites   1

NODE  NAME   ROLE    LAG  CLOCK MS  VERSION
1     agg-1  leader  0    -         -

SITE  HEALTH  SENSORS  EVENTS/S  LAST EVENT
b     silent  -        0         -
a     ok      -        300       -
";
        assert_eq!(String::from_utf8_lossy(&out), expected);
    }
}
