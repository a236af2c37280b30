//! `wardmesh views`: named filters and their deliveries.

use std::ffi::OsString;

use clap::{Args as _, FromArgMatches};
use url::form_urlencoded;
use wardmesh_common::text::visible;

use crate::commands::inventory::devices::filter::Filter;
use crate::commands::inventory::devices::query::Export;
use crate::commands::prelude::*;
use crate::list;

const PATH: &str = "/api/v1/views";

const LIST: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "LIST", cell: |one| at(one, "/list") },
    Column { heading: "OWNER", cell: |one| at(one, "/owner") },
    Column { heading: "SHARED", cell: |one| at(one, "/shared") },
    Column { heading: "ERROR", cell: |one| at(one, "/error") },
    Column { heading: "SINK", cell: |one| at(one, "/sink") },
    Column { heading: "SCHEDULE", cell: |one| at(one, "/schedule") },
    Column { heading: "NOTIFY", cell: |one| at(one, "/notify") },
    Column { heading: "QUERY", cell: |one| at(one, "/query") },
];

const SINKS: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "TYPE", cell: |one| at(one, "/type") },
    Column { heading: "TOPICS", cell: |one| at(one, "/topics") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh views save old-pumps --class infusion-pump --firmware 2.4.1 --columns name,serial,location --shared\n  \
    wardmesh list devices --view old-pumps\n  \
    wardmesh views save weekly --report --every monday --sink board")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Save or replace a view of a list, or a schedule for the report
    #[command(
        after_help = "Example:\n  wardmesh views save new-in-icu --care-area ICU --notify --sink biomed"
    )]
    Save(Box<Save>),
    /// List your own and the shared views
    #[command(after_help = "Example:\n  wardmesh views list")]
    List,
    /// List the sinks that carry work items or views
    #[command(after_help = "Example:\n  wardmesh views sinks")]
    Sinks,
    /// Remove a view and its deliveries
    #[command(after_help = "Example:\n  wardmesh views remove old-pumps")]
    Remove {
        /// Select the view by name
        name: String,
    },
}

#[derive(clap::Args, Debug)]
struct Save {
    /// Name the view
    name: String,
    /// Save the posture report, which takes only --site
    #[arg(long)]
    report: bool,
    /// Save a view of this list; all but devices take only --filter and --site
    #[arg(long, value_parser = crate::commands::lists::KINDS, conflicts_with = "report")]
    list: Option<String>,
    /// Group by up to two fields
    #[arg(long, value_name = "FIELDS", requires = "filter")]
    group: Option<String>,
    /// Show these columns, such as name,serial,firmware
    #[arg(long, value_name = "FIELDS")]
    columns: Option<String>,
    /// Sort by this field; a leading - descends
    #[arg(long, value_name = "FIELD", allow_hyphen_values = true)]
    sort: Option<String>,
    /// Show it to other users, each within their own sites
    #[arg(long)]
    shared: bool,
    /// Deliver it to this sink, which needs the topic views
    #[arg(long)]
    sink: Option<String>,
    /// Send it every day, or on a weekday such as monday
    #[arg(long, value_name = "DAY", requires = "sink")]
    every: Option<String>,
    /// Send it at this hour [default: 7]
    #[arg(long, requires = "every")]
    hour: Option<u8>,
    /// Read the hour in this IANA time zone [default: UTC]
    #[arg(long, value_name = "ZONE", requires = "every")]
    tz: Option<String>,
    /// Notify when a row enters the view
    #[arg(long, requires = "sink")]
    notify: bool,
    #[command(flatten)]
    filter: Filter,
}

fn stored_query(client: &Client, name: &str, list: &str) -> Result<String, Failure> {
    let view = client.get(&format!("{PATH}/{}", segment(name)), &[])?;
    if view["list"] != list {
        return Err(Failure::Usage(format!(
            "'{}' is a view of {}, not of {list}",
            visible(name),
            at(&view, "/list")
        )));
    }
    Ok(at(&view, "/query"))
}

/// A saved view's query for `/lists`. Without a `filter`, a view has only seen devices by default.
pub(crate) fn list_query(client: &Client, name: &str, list: &str) -> Result<String, Failure> {
    let query = stored_query(client, name, list)?;
    let chooses = form_urlencoded::parse(query.as_bytes())
        .any(|(name, _)| name == "filter" || name == "seen");
    Ok(if list == "devices" && !chooses { format!("{query}&seen=true") } else { query })
}

/// A saved view of devices, read as flags.
pub(crate) fn device_flags(client: &Client, name: &str) -> Result<Export, Failure> {
    let query = stored_query(client, name, "devices")?;
    let mut pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    if pairs.iter().any(|(name, _)| name == "filter") {
        if pairs.extract_if(.., |(name, _)| matches!(&**name, "columns" | "sort" | "group")).count()
            > 0
        {
            note(
                "note: 'wardmesh list devices --view' also has this view's columns, order and groups",
            );
        }
        pairs.extend(
            pairs.iter().all(|(name, _)| name != "tz").then(|| ("tz".into(), "UTC".into())),
        );
    }
    let has = |wanted: &str| pairs.iter().any(|(name, _)| name == wanted);
    let own = pairs.iter().map(|(name, value)| match (&**name, &**value) {
        ("q", text) => format!("--search={text}"),
        ("tz", zone) => format!("--filter-tz={zone}"),
        ("sort", "risk") => "--sort=risk:asc".to_owned(),
        (name, value) => format!("--{}={value}", name.replace('_', "-")),
    });
    let inside = (!has("external") && !has("filter")).then(|| "--external=false".to_owned());
    let command = Export::augment_args(clap::Command::new("view").no_binary_name(true));
    let matches = command.try_get_matches_from(own.chain(inside).map(OsString::from));
    matches
        .and_then(|matches| Export::from_arg_matches(&matches))
        .map_err(|cause| Failure::Usage(format!("view '{}': {}", visible(name), cause.kind())))
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, path) = (access.client(), |name: &str| format!("{PATH}/{}", segment(name)));
    let (answer, summary) = match verb {
        Verb::List => return list::print_all(access, PATH, LIST, out),
        Verb::Sinks => return list::print_all(access, &format!("{PATH}/sinks"), SINKS, out),
        Verb::Remove { name } => {
            client.delete(&path(name), &[])?;
            (json!({"name": name, "removed": true}), format!("Removed view {name}."))
        }
        Verb::Save(save) => {
            let Save {
                name,
                report,
                columns,
                sort,
                shared,
                sink,
                every,
                hour,
                tz,
                notify,
                filter,
                ..
            } = &**save;
            let sort = sort
                .as_ref()
                .map(|key| if key == "risk" { "-risk".to_owned() } else { key.clone() });
            let pairs = filter.query().into_iter().chain(list::query([
                ("columns", columns),
                ("sort", &sort),
                ("group", &save.group),
            ]));
            let query =
                form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
            let list = if *report { "report" } else { save.list.as_deref().unwrap_or("devices") };
            let body = json!({"list": list, "query": query, "shared": shared, "sink": sink, "every": every, "hour": hour, "tz": tz, "notify": notify});
            let view = client.put(&path(name), &body)?;
            let schedule = view["schedule"]
                .as_str()
                .map(|schedule| format!(" It is sent {schedule}."))
                .unwrap_or_default();
            (view, format!("Saved view {name}.{schedule}"))
        }
    };
    match access.output {
        Format::Table => Ok(writeln!(out, "{}", visible(&summary))?),
        format => Ok(output::thing(&answer, format, out)?),
    }
}
