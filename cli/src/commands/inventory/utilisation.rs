//! `wardmesh utilisation`, `impact` and `devices utilisation`: when devices are in use.

use wardmesh_common::text::visible;

use crate::commands::prelude::*;
use crate::list;

const FLEETS: &[Column] = &[
    Column { heading: "FLEET", cell: fleet },
    Column { heading: "DEVICES", cell: |one| at(one, "/units") },
    Column { heading: "PEAK", cell: |one| at(one, "/peak") },
    Column { heading: "NEVER USED", cell: |one| at(one, "/never_used") },
    Column { heading: "UNKNOWN", cell: |one| at(one, "/unknown") },
    Column { heading: "IN USE %", cell: |one| at(one, "/percent_in_use") },
    Column { heading: "OBSERVED %", cell: |one| at(one, "/percent_observed") },
    Column { heading: "EXAMINATIONS", cell: |one| at(one, "/examinations") },
    Column { heading: "NEVER-USED DEVICES", cell: never_used },
];

const AFFECTED: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/display_name") },
    Column { heading: "CLASS", cell: |one| at(one, "/class") },
    Column { heading: "LOCATION", cell: |one| at(one, "/location") },
    Column { heading: "LIFE SUPPORT", cell: |one| at(one, "/life_support") },
    Column { heading: "THROUGH", cell: |one| at(one, "/through") },
    Column {
        heading: "USUALLY IN USE",
        cell: |one| {
            one["usually_in_use"]
                .as_f64()
                .map_or_else(|| "unknown".to_owned(), |share| format!("{:.0}%", 100.0 * share))
        },
    },
];

fn fleet(one: &Value) -> String {
    let parts: Vec<_> = ["site", "class", "vendor", "model"]
        .iter()
        .filter_map(|member| one[member].as_str())
        .collect();
    parts.join(" ")
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn never_used(one: &Value) -> String {
    items(&one["never_used_units"])
        .iter()
        .map(|unit| at(unit, "/display_name"))
        .collect::<Vec<_>>()
        .join(", ")
}

#[derive(clap::Args, Debug)]
pub(crate) struct History {
    /// Use this many days of history, up to 397 [default: 28]
    #[arg(long)]
    days: Option<String>,
    /// End the history at this time [default: now]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    until: Option<String>,
    /// Show hours in this IANA time zone [default: this machine's]
    #[arg(long, value_name = "ZONE")]
    tz: Option<String>,
}

impl History {
    fn query(&self) -> Query {
        let zone = self.tz.clone().or_else(crate::commands::lists::own_zone);
        list::query([("days", &self.days), ("until", &self.until), ("tz", &zone)])
    }
}

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh utilisation\n  wardmesh utilisation --by site --class infusion-pump --days 90"
)]
pub(crate) struct Fleets {
    /// Group by model, by class, or by class at each site
    #[arg(long, value_parser = ["model", "site", "class"])]
    by: Option<String>,
    /// Select the devices at this site
    #[arg(long)]
    site: Option<String>,
    /// Select this class and its subclasses
    #[arg(long)]
    class: Option<String>,
    #[command(flatten)]
    history: History,
    #[command(flatten)]
    access: Access,
}

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh impact pacs-1\n  wardmesh impact sw-icu-1 --at 2026-03-03T06:00:00Z --hours 4"
)]
pub(crate) struct Impact {
    /// Select a server, switch or access point by ID, name or address
    device: String,
    /// Assume an outage at this time [default: now]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    at: Option<String>,
    /// Look for quiet windows of this many hours [default: 2]
    #[arg(long)]
    hours: Option<String>,
    /// Select the switch or access point of this site
    #[arg(long)]
    site: Option<String>,
    #[command(flatten)]
    history: History,
    #[command(flatten)]
    access: Access,
}

pub(crate) fn fleets(
    Fleets { by, site, class, history, access }: &Fleets,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let query =
        [list::query([("by", by), ("site", site), ("class", class)]), history.query()].concat();
    let (fleets, _) = list::collect(access, ("/api/v1/utilisation", query), Limit::ALL)?;
    let remark = fleets.first().map_or_else(
        || {
            "no imaging device, pump, monitor, ventilator or analyser was seen in this span"
                .to_owned()
        },
        |one| {
            format!(
                "PEAK is the most devices in use within one hour; UNKNOWN devices may add to it. {}",
                at(one, "/caution")
            )
        },
    );
    list::print_rows((access.output, FLEETS), Limit::ALL, fleets, out)?;
    note(&format!("note: {remark}"));
    Ok(())
}

fn quietest(answer: &Value, out: &mut dyn Write) -> std::io::Result<()> {
    let windows = items(&answer["quietest"]);
    writeln!(
        out,
        "\nQuietest windows ({}):{}",
        at(answer, "/tz"),
        if windows.is_empty() { " unknown" } else { "" }
    )?;
    windows.iter().try_for_each(|one| {
        let [day, from, to] = ["/day", "/from", "/to"].map(|member| at(one, member));
        writeln!(
            out,
            "  {day} {from}-{to}  usually in use: {}, unknown: {}",
            one["usually_in_use"], one["unknown"]
        )
    })
}

pub(crate) fn impact(args: &Impact, out: &mut dyn Write) -> Result<(), Failure> {
    let own = list::query([
        ("of", &Some(args.device.clone())),
        ("at", &args.at),
        ("hours", &args.hours),
        ("site", &args.site),
    ]);
    let answer =
        args.access.client().get("/api/v1/impact", &[own, args.history.query()].concat())?;
    let devices = items(&answer["devices"]);
    match args.access.output {
        Format::Table => {}
        Format::Csv => {
            return list::print_rows((Format::Csv, AFFECTED), Limit::ALL, devices.to_vec(), out);
        }
        format => return Ok(output::thing(&answer, format, out)?),
    }
    let [name, all, vital, hour, zone, in_use, unknown] = [
        "/name",
        "/medical_devices",
        "/life_support",
        "/hour",
        "/tz",
        "/usually_in_use",
        "/unknown",
    ]
    .map(|member| at(&answer, member));
    writeln!(
        out,
        "Medical devices seen to depend on {}: {all}, of which {vital} support life.",
        visible(&name)
    )?;
    if !devices.is_empty() {
        writeln!(out, "On {hour} ({zone}), usually in use: {in_use}, unknown: {unknown}.\n")?;
        Table::of(AFFECTED, devices).write(out)?;
        quietest(&answer, out)?;
    }
    writeln!(out, "\nNot checked:")?;
    items(&answer["not_checked"]).iter().try_for_each(|gap| writeln!(out, "  {}", at(gap, "")))?;
    items(&answer["unidentified"]).iter().try_for_each(|host| {
        writeln!(out, "    {}  {}", visible(&at(host, "/display_name")), at(host, "/id"))
    })?;
    Ok(writeln!(out, "\n{}", at(&answer, "/caution"))?)
}

/// `path` is the device's utilisation.
pub(super) fn device(
    access: &Access,
    path: &str,
    history: &History,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let answer = access.client().get(path, &history.query())?;
    if access.output != Format::Table {
        return Ok(output::thing(&answer, access.output, out)?);
    }
    let [name, state, reason, seen, since] =
        ["/device/display_name", "/state", "/reason", "/last_seen", "/since"]
            .map(|member| at(&answer, member));
    let presence =
        if answer["online"] == true { "online".to_owned() } else { format!("last seen {seen}") };
    writeln!(
        out,
        "{}: {presence}; {}: {reason}.",
        visible(&name),
        state.replace('-', " ").replace("unknown", "use unknown")
    )?;
    if answer["observed_minutes"] != 0 {
        let hours = |member: &str| answer[member].as_f64().unwrap_or_default() / 60.0;
        write!(
            out,
            "Since {since:.10}: {:.1} h in use of {:.1} h observed",
            hours("minutes_in_use"),
            hours("observed_minutes")
        )?;
        if answer["signal"] == "examinations" {
            write!(
                out,
                ", {} examinations on {} observed days",
                answer["examinations"],
                items(&answer["days"]).len()
            )?;
        }
        writeln!(
            out,
            ".\n\nMean minutes in use ({}); '.' is idle and '?' is unknown:",
            at(&answer, "/tz")
        )?;
        writeln!(out, "   {}", (0..24).map(|hour| format!(" {hour:02}")).collect::<String>())?;
        for day in items(&answer["week"]) {
            let cell = |minutes: &Value| match minutes.as_u64() {
                None => "  ?".to_owned(),
                Some(0) => "  .".to_owned(),
                Some(minutes) => format!("{minutes:3}"),
            };
            writeln!(
                out,
                "{}{}",
                at(day, "/day"),
                items(&day["minutes"]).iter().map(cell).collect::<String>()
            )?;
        }
        quietest(&answer, out)?;
    }
    Ok(writeln!(out, "\n{}", at(&answer, "/caution"))?)
}
