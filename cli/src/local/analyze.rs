//! `wardmesh analyze`: runs the sensor pipeline and the state machine in process over capture files.

use std::ffi::OsString;
use std::path::PathBuf;

use wardmesh_common::clock;
use wardmesh_common::doctor::mirror::explain;
use wardmesh_common::id::TenantId;
use wardmesh_common::wording::counted;
use wardmesh_console::ReportScope;
use wardmesh_domain::state::State;
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_node::offline::Offline;
use wardmesh_sensor::reader::random_key;

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::advisories;
use crate::commands::work::report::ReportFile;

mod baseline;
mod ingest;
mod inputs;
mod networks;
mod report;

use report::{Format, Report};

/// The site of captures that are not assigned to one.
pub(crate) const DEFAULT_SITE: &str = "local";

pub(crate) const EXAMPLES: &str = "Examples:\n  \
    wardmesh analyze ward.pcap\n  \
    wardmesh analyze north=north.pcapng south=captures/ --advisories csaf/\n  \
    wardmesh analyze today.pcap --baseline last-week/\n  \
    wardmesh analyze ward.pcap -o csv > inventory.csv\n  \
    wardmesh analyze ward.pcap --report posture.html\n  \
    tcpdump -i eth1 -c 100000 -w - | wardmesh analyze -";

/// Arguments of `wardmesh analyze`.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// pcap or pcapng files (gzip accepted), folders of them, or - for standard input
    ///
    /// SITE= assigns a capture to a site. The default site is 'local'.
    #[arg(required = true, value_name = "[SITE=]FILE")]
    captures: Vec<OsString>,
    /// Learn normal behaviour from earlier captures, and report what differs from it (repeatable)
    #[arg(long, value_name = "[SITE=]FILE")]
    baseline: Vec<OsString>,
    /// Match devices against a CSAF, KEV or EPSS file, or a folder of them (repeatable)
    #[arg(long, value_name = "PATH")]
    advisories: Vec<PathBuf>,
    #[command(flatten)]
    networks: networks::Networks,
    /// Also write a printable posture report to this file
    #[arg(long, value_name = "FILE.html")]
    report: Option<PathBuf>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = Format::Table)]
    output: Format,
}

/// Analyses the captures. Results go to `out`, warnings to standard error.
pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let inputs = inputs::resolve(&args.captures)?;
    let earlier = inputs::resolve(&args.baseline)?;
    let posture = args.report.as_deref().map(ReportFile::create).transpose()?;
    let mut cluster = Offline::new(random_key(), clock::now());
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_time().build();
    let runtime = runtime.context("cannot start the async runtime")?;
    let client = Client::in_process(runtime.block_on(async { cluster.api() }), None);

    args.networks.configure(&inputs, &mut cluster)?;
    advisories::files::documents(&args.advisories)?;
    let learned = baseline::learn(&earlier, &inputs, &mut cluster)?;
    let totals = ingest::run(&inputs, &mut cluster)?;
    if totals.skipped > 0 {
        note(&format!("note: skipped {} in folders", counted(totals.skipped, "non-capture file")));
    }
    if totals.captures == 0 {
        return Err(anyhow::anyhow!("no readable pcap or pcapng capture was found").into());
    }
    baseline::check_order(&cluster.state())?;
    cluster.settle();
    // The devices decide which CVE records are kept.
    let imported = advisories::upload(&args.advisories, &client, advisories::Options::default())?;
    for refused in &imported.refused {
        note(&format!("error: {}: {}", at(refused, "/file"), at(refused, "/reason")));
    }
    note(&format!(
        "Read {} from {}.",
        counted(totals.packets, "packet"),
        counted(totals.captures, "capture")
    ));
    warn_of_gaps(&cluster.state());

    let unread_files = learned.failed + totals.failed + imported.refused.len() as u64;
    if let Some(file) = posture {
        file.write(&client, ReportScope::Captures { unread_files })?;
    }
    let report = Report::fetch(&client, args.output)?;
    report.write(args.output, out)?;
    out.flush()?;
    networks::suggest(&cluster);
    baseline::note_coverage(&client)?;
    if report.has_advisories {
        crate::list::coverage(
            &client.get("/api/v1/exposures", &[("limit", "1".to_owned())])?["meta"]["coverage"],
        );
    } else {
        note("note: no advisories were loaded, so vulnerabilities were not assessed.");
        note("      Run `wardmesh advisories update --save DIR`, then pass --advisories DIR.");
    }
    match unread_files {
        0 => Ok(()),
        failed => Err(Failure::Partial(format!(
            "the results are incomplete: {} could not be read",
            counted(failed, "file")
        ))),
    }
}

/// Reports input that is missing from the results or was altered.
fn warn_of_gaps(state: &State) {
    let tenant = TenantId::default_tenant();
    let sum = |of: fn(&Sensor) -> u64| state.sensors(&tenant).map(of).sum::<u64>();
    let unsupported =
        sum(|sensor| sensor.health.get("malformed.link.unsupported_link_type").map_or(0, |n| *n));
    let gaps = [
        (unsupported, "packets with an unsupported link type"),
        (sum(Sensor::malformed).saturating_sub(unsupported), "malformed packets or messages"),
        (sum(Sensor::dropped), "items not parsed because of capture gaps or parser limits"),
        (
            sum(|sensor| sensor.time_suspects),
            "events dated before 2001 or in the future, shown with the current time",
        ),
        (state.devices_refused(), "events ignored at the device limit"),
        (state.findings_refused(), "findings ignored at the finding limit"),
    ];
    for (number, what) in gaps.into_iter().filter(|(number, _)| *number > 0) {
        note(&format!("warning: {what}: {number}"));
    }
    let faults = Vec::from_iter(state.sensors(&tenant).flat_map(|one| state.mirror_faults(one)));
    for fault in explain(&faults, |host| host.to_string()) {
        note(&format!("warning: {}; {}", fault.says, fault.fix));
    }
}
