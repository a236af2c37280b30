//! `wardmesh findings export`: a campaign as a STIX bundle.

use crate::commands::prelude::*;
use crate::resolve::FindingName;

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh findings export fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX > campaign.json\n  \
    wardmesh findings export fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX --redact")]
pub(super) struct Args {
    /// Select the finding by ID, as shown by `list findings --filter rule:campaign`
    id: FindingName,
    /// Write this format
    #[arg(long, default_value = "stix", value_parser = ["stix"])]
    format: String,
    /// Omit site names, devices and their addresses, for sharing outside the group
    #[arg(long)]
    redact: bool,
}

pub(super) fn run(access: &Access, args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let path = format!("/api/v1/findings/{}/{}", args.id.resolve(&access.client())?, args.format);
    let bundle = access.client().get(&path, &[("redact", args.redact.to_string())])?;
    let format = if access.output == Format::Ndjson { Format::Ndjson } else { Format::Json };
    Ok(output::json(&bundle, format, out)?)
}
