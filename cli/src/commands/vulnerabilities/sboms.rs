//! `wardmesh sboms`: software bills of materials and VEX.

use std::path::PathBuf;

use crate::commands::prelude::*;
use crate::input;
use crate::list;

const LIST: &[Column] = &[
    Column { heading: "SBOM", cell: |one| at(one, "/id") },
    Column { heading: "VENDOR", cell: |one| at(one, "/vendor") },
    Column { heading: "MODEL", cell: |one| at(one, "/model") },
    Column { heading: "FIRMWARE", cell: |one| at(one, "/firmware") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "COMPONENTS", cell: |one| at(one, "/component_count") },
    Column { heading: "VEX", cell: |one| at(one, "/statement_count") },
    Column { heading: "FORMAT", cell: |one| at(one, "/format") },
];

const EXAMPLES: &str = "Examples:\n  \
    wardmesh sboms import bom.cdx.json --vendor 'Example Medical' --model Aerolo --firmware 2.4.1\n  \
    wardmesh sboms import --vex vex.json --vendor 'Example Medical' --model Aerolo --firmware 2.4.1";

#[derive(clap::Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Attach an SBOM, VEX documents or both to a model and firmware
    #[command(after_help = EXAMPLES)]
    Import {
        /// Read this CycloneDX or SPDX file; its components replace the stored ones
        #[arg(required_unless_present = "vex")]
        file: Option<PathBuf>,
        /// Add the statements of this CycloneDX, OpenVEX or CSAF file (repeatable)
        #[arg(long, value_name = "FILE")]
        vex: Vec<PathBuf>,
        /// Name the vendor
        #[arg(long)]
        vendor: String,
        /// Name the model
        #[arg(long)]
        model: String,
        /// Limit it to a version, or a range such as '>=2.0 <3.0' [default: all]
        #[arg(long)]
        firmware: Option<String>,
    },
    /// List SBOMs and count their devices
    #[command(after_help = "Example:\n  wardmesh sboms list")]
    List {
        #[command(flatten)]
        limit: Limit,
    },
    /// Show an SBOM's components and VEX statements
    #[command(after_help = "Example:\n  wardmesh sboms get examplemedical:aerolo:2.4.1")]
    Get {
        /// Select the SBOM by the ID in `sboms list`
        id: String,
    },
    /// Remove an SBOM and its VEX statements
    #[command(after_help = "Example:\n  wardmesh sboms remove examplemedical:aerolo:2.4.1")]
    Remove {
        /// Select the SBOM by the ID in `sboms list`
        id: String,
    },
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let answer = match verb {
        Verb::List { limit } => {
            return list::print(access, ("/api/v1/sboms", Vec::new()), *limit, LIST, out);
        }
        Verb::Get { id } => client.get(&format!("/api/v1/sboms/{}", segment(id)), &[])?,
        Verb::Remove { id } => client.delete(&format!("/api/v1/sboms/{}", segment(id)), &[])?,
        Verb::Import { file, vex, vendor, model, firmware } => {
            let mut path =
                format!("/api/v1/sboms/import?vendor={}&model={}", segment(vendor), segment(model));
            path.extend(firmware.iter().map(|firmware| format!("&firmware={}", segment(firmware))));
            let mut answer = Value::Null;
            for (file, is_vex) in
                file.iter().map(|one| (one, false)).chain(vex.iter().map(|one| (one, true)))
            {
                let sent = client.post_bytes(
                    &format!("{path}&vex={is_vex}"),
                    "application/octet-stream",
                    input::read(file)?,
                );
                answer =
                    sent.inspect_err(|_| note(&format!("cannot import {}", file.display())))?;
            }
            answer
        }
    };
    Ok(output::thing(&answer, access.output, out)?)
}
