//! `wardmesh status`: a one-screen summary. A part that cannot be read is named, and the others are still shown.

use std::collections::BTreeMap;

use crate::api::Page;
use crate::commands::inventory::networks;
use crate::commands::prelude::*;
use crate::commands::work::overview::DeviceCount;
use crate::failure::Exit;
use crate::feeds;
use crate::list::caveats;
use crate::retry::Patience;

mod screen;
#[cfg(test)]
mod tests;

/// What `status --help` ends with.
pub(crate) const EXAMPLES: &str = "Examples:\n  wardmesh status\n  \
    wardmesh status --wait --timeout 300 && wardmesh list devices\n  \
    wardmesh status --consistency local -o json | jq .devices.by_class\n\n\
    Exit codes: 0 healthy, 7 no leader, 8 unreachable member or incomplete status";

/// Arguments of `wardmesh status`.
#[derive(clap::Args, Debug)]
pub struct Args {
    /// Wait up to --timeout for a leader and for every member to be reachable
    #[arg(long)]
    wait: bool,
    /// Also exit with 8 if a sink is failing or degraded, or the sinks cannot be read
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    access: Access,
}

/// What was asked, and what could not be answered.
#[derive(Default)]
struct Gathered {
    parts: serde_json::Map<String, Value>,
    missing: Vec<(&'static str, Failure)>,
    meta: Value,
}

impl Gathered {
    fn add(&mut self, name: &'static str, answer: Result<Value, Failure>) {
        let value = answer.unwrap_or_else(|failure| {
            self.missing.push((name, failure));
            Value::Null
        });
        self.parts.insert(name.to_owned(), value);
    }

    fn list(&mut self, name: &'static str, page: Result<Page, Failure>) {
        let items = page.map(|page| {
            self.meta = page.meta;
            Value::Array(page.items)
        });
        self.add(name, items);
    }
}

/// Carries the command out.
///
/// # Errors
/// The first part's [`Failure`] where no part can be got, one of [`Exit::Unavailable`] where nobody leads;
/// [`Failure::Partial`] where a member is not heard, or only some parts can be got.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let client = args.access.client();
    if args.wait {
        Patience::of(&args.access).until(|client| {
            let cluster = client.get("/api/v1/cluster", &[])?;
            standing(&cluster, &client.whole("/api/v1/cluster/members")?.items)
        })?;
    }
    let mut gathered = gather(&client);
    if gathered.parts.values().all(Value::is_null) && !gathered.missing.is_empty() {
        return Err(gathered.missing.swap_remove(0).1);
    }
    let status = Value::Object(std::mem::take(&mut gathered.parts));
    match args.access.output {
        Format::Table => screen::write(&status, out)?,
        format => output::json(&status, format, out)?,
    }
    caveats(&gathered.meta);
    let members = status["members"].as_array().map_or(&[][..], Vec::as_slice);
    let standing = standing(&status["cluster"], members);
    if matches!(standing, Err(Failure::Broken { .. })) {
        // That nobody leads is why the rest is missing.
        return standing;
    }
    partial(&gathered.missing).and(standing)?;
    if args.strict { delivering(&status["sinks"]) } else { Ok(()) }
}

/// Fails unless every sink is known to deliver.
fn delivering(sinks: &Value) -> Result<(), Failure> {
    let counts = &sinks["by_status"];
    let cause = match ["failing", "degraded"].into_iter().find(|status| counts[status].is_number())
    {
        Some(status) => format!("a sink is {status}: see 'wardmesh sinks list'"),
        None if counts.is_null() => {
            "the sinks were not checked: use an operator's token for all sites".to_owned()
        }
        None => return Ok(()),
    };
    Err(Failure::Partial(cause))
}

/// Whether somebody leads and every member is heard.
fn standing(cluster: &Value, members: &[Value]) -> Result<(), Failure> {
    if cluster.is_object() && cluster["leader"].is_null() {
        let cause = match cluster["cluster"].is_null() {
            true => {
                "this node belongs to none yet: 'wardmesh cluster init' founds a new one; one that exists takes it in by \
                 'wardmesh cluster replace' or 'add' on another node"
            }
            false => "nobody leads: a majority of its members must reach each other",
        };
        let (server, cause) = ("the cluster".to_owned(), cause.to_owned());
        return Err(Failure::Broken { server, cause, write: false });
    }
    let silent = members.iter().filter(|member| member["last_contact_ms"].is_null());
    let silent: Vec<_> = silent.map(|member| at(member, "/name")).collect();
    match silent.is_empty() {
        true => Ok(()),
        false => Err(Failure::Partial(format!("not heard: {}", silent.join(", ")))),
    }
}

/// All that the screen is made of; what cannot be had is null.
pub(crate) fn known(client: &Client) -> Value {
    Value::Object(gather(client).parts)
}

fn gather(client: &Client) -> Gathered {
    let mut gathered = Gathered::default();
    let pages = |path, query| client.pages(path, query, usize::MAX);
    gathered.add("cluster", client.get("/api/v1/cluster", &[]));
    if matches!(gathered.missing.as_slice(), [(_, Failure::Unreachable { .. })]) {
        return gathered;
    }
    gathered.list("members", client.whole("/api/v1/cluster/members"));
    for (name, path) in [("sites", "/api/v1/sites"), ("sensors", "/api/v1/sensors")] {
        gathered.list(name, pages(path, Vec::new()).collect_items());
    }
    gathered.add("devices", devices(client));
    gathered.add("findings_open", pending_findings(client));
    gathered.add("feeds", client.get(feeds::PATH, &[]));
    match client.whole("/api/v1/sinks") {
        // Most roles may not list them, which does not make the status incomplete.
        Err(failure) if failure.exit() == Exit::Auth => gathered.add("sinks", Ok(Value::Null)),
        sinks => gathered.add("sinks", sinks.map(|page| Tally::json_of(&page.items, "status"))),
    }
    gathered.add("blind_spots", networks::blind_spots(client).map(Value::Array));
    gathered
}

/// Counts as the overview does: the total includes the devices that only equipment lists have.
fn devices(client: &Client) -> Result<Value, Failure> {
    let totals = client.get("/api/v1/totals", &[])?;
    let mut devices = Tally::of(&totals["by_class"]).json("by_class");
    if let Some(count) = DeviceCount::of(&client.whole("/api/v1/figures")?.items, "devices") {
        devices["total"] = count.all.into();
        devices["only_listed"] = count.only_listed.into();
    }
    Ok(devices)
}

/// Counts as the overview does: acknowledged findings too, and an incident without its parts.
fn pending_findings(client: &Client) -> Result<Value, Failure> {
    let query =
        [("status", "open"), ("status", "ack"), ("status", "in_progress"), ("nested", "true")];
    let counts = client
        .get("/api/v1/findings/counts", &query.map(|(name, value)| (name, value.to_owned())))?;
    Ok(Tally::of(&counts["by_severity"]).json("by_severity"))
}

/// How many there are, and how many of each kind.
#[derive(Default)]
struct Tally {
    total: usize,
    by: BTreeMap<String, usize>,
}

impl Tally {
    /// Reads an object of counts.
    fn of(counts: &Value) -> Self {
        let by: BTreeMap<String, usize> =
            serde_json::from_value(counts.clone()).unwrap_or_default();
        Self { total: by.values().sum(), by }
    }

    /// Counts items by a member, as `by_MEMBER`.
    fn json_of(items: &[Value], member: &str) -> Value {
        let mut tally = Self::default();
        tally.add(items, &format!("/{member}"));
        tally.json(&format!("by_{member}"))
    }

    /// Counts items by the text at a pointer.
    fn add(&mut self, items: &[Value], pointer: &str) {
        for item in items {
            let kind = at(item, pointer);
            let kind = if kind.is_empty() { "unknown".to_owned() } else { kind };
            *self.by.entry(kind).or_default() += 1;
            self.total += 1;
        }
    }

    /// As JSON, the most frequent kind first.
    fn json(self, name: &str) -> Value {
        let mut by: Vec<_> = self.by.into_iter().collect();
        by.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        let by: serde_json::Map<_, _> = by.into_iter().map(|(kind, n)| (kind, n.into())).collect();
        json!({"total": self.total, "complete": true, name: by})
    }
}

fn partial(missing: &[(&'static str, Failure)]) -> Result<(), Failure> {
    if missing.is_empty() {
        return Ok(());
    }
    for (name, failure) in missing {
        note(&format!("{name}: {failure}"));
    }
    let names: Vec<_> = missing.iter().map(|(name, _)| *name).collect();
    Err(Failure::Partial(format!("not all is known: {} cannot be read now", names.join(", "))))
}
