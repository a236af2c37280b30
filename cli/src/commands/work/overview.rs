//! `wardmesh overview`: the headline figures of the console and the report.

use wardmesh_common::id::SiteId;
use wardmesh_common::wording::counted;

use crate::commands::prelude::*;
use crate::output::Lister;

/// The figures whose titles in the API have other words than the console, with the console's.
const RETITLED: [(&str, &str); 2] = [
    ("exploited", "With a known exploited vulnerability"),
    ("unlisted", "Not in an equipment list"),
];

const LIST: &[Column] = &[
    Column { heading: "FIGURE", cell: |one| at(one, "/title") },
    Column { heading: "NOW", cell: |one| at(one, "/value") },
    Column { heading: "30 DAYS AGO", cell: |one| at(one, "/month_ago") },
    Column { heading: "91 DAYS AGO", cell: |one| at(one, "/quarter_ago") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh overview\n  wardmesh overview --site north -o json")]
pub(crate) struct Args {
    /// Count only what is at this site
    #[arg(long)]
    site: Option<SiteId>,
    #[command(flatten)]
    access: Access,
}

/// A count of devices as the console and the report show it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DeviceCount {
    pub(crate) all: u64,
    /// The part that only equipment lists have.
    pub(crate) only_listed: u64,
}

impl DeviceCount {
    /// Reads one of `/figures`.
    pub(crate) fn of(figures: &[Value], key: &str) -> Option<Self> {
        let figure = figures.iter().find(|figure| figure["key"] == key)?;
        let seen = figure["value"].as_u64()?;
        let all = figure["with_listed"].as_u64().unwrap_or(seen);
        Some(Self { all, only_listed: all.saturating_sub(seen) })
    }
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let query = args.site.iter().map(|site| ("site", site.to_string())).collect();
    let figures =
        args.access.client().pages("/api/v1/figures", query, usize::MAX).collect_items()?;
    let mut figures = figures.items;
    let mut only_listed = 0;
    // JSON has both counts, as `value` and `with_listed`.
    if matches!(args.access.output, Format::Table | Format::Csv) {
        only_listed = DeviceCount::of(&figures, "devices").unwrap_or_default().only_listed;
        for figure in figures.iter_mut().filter(|figure| figure["with_listed"].is_number()) {
            figure["value"] = figure["with_listed"].take();
        }
        for figure in &mut figures {
            if let Some((_, title)) = RETITLED.iter().find(|(key, _)| figure["key"] == *key) {
                figure["title"] = (*title).into();
            }
        }
    }
    let mut lister = Lister::new(args.access.output, LIST, out);
    lister.page(figures)?;
    lister.finish()?;
    if only_listed > 0 {
        note(&format!(
            "note: NOW includes {} only listed, which the earlier figures leave out",
            counted(only_listed, "device")
        ));
    }
    Ok(())
}
