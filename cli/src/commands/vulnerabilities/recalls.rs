//! `wardmesh recalls`: FDA device recalls.

use std::fs::File;
use std::path::{Path, PathBuf};

use wardmesh_files::FILE_BYTES_MAX;
use wardmesh_vulnerabilities::advisories::records::archive::Item;

use super::advisories::bulk::walk;
use crate::commands::prelude::*;
use crate::{input, list};

const LIST: &[Column] = &[
    Column { heading: "RECALL", cell: |one| at(one, "/id") },
    Column { heading: "CLASS", cell: |one| at(one, "/class") },
    Column { heading: "OPEN", cell: |one| at(one, "/open") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "INITIATED", cell: |one| at(one, "/initiated_on") },
    Column { heading: "FIRM", cell: |one| at(one, "/firm") },
    Column { heading: "PRODUCT", cell: |one| at(one, "/product") },
];

const DEVICES: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "TAG", cell: |one| at(one, "/asset_tag") },
    Column { heading: "SERIAL", cell: |one| at(one, "/serial") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "LOCATION", cell: |one| at(one, "/location") },
    Column { heading: "SEEN", cell: |one| at(one, "/seen") },
    Column { heading: "DEVICE", cell: |one| at(one, "/device") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh recalls import recall.json enforcement.json\n  \
    wardmesh recalls list --matched --open")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Import responses of openFDA's device recall and enforcement endpoints
    #[command(after_help = "Example:\n  wardmesh recalls import recall.json enforcement.json")]
    Import {
        /// Import these JSON files
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
    /// List recalls and count their devices
    #[command(after_help = "Example:\n  wardmesh recalls list --matched --open")]
    List {
        /// Show only recalls that name equipment in the inventory
        #[arg(long)]
        matched: bool,
        /// Leave out completed and terminated recalls
        #[arg(long)]
        open: bool,
        /// Filter by a device's ID, name, address or serial number
        #[arg(long)]
        device: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show a recall's reason, action and affected devices
    #[command(after_help = "Example:\n  wardmesh recalls get Z-0359-2013")]
    Get {
        /// Select the recall by its number
        id: String,
    },
    /// List the equipment to check for a recall
    #[command(after_help = "Example:\n  wardmesh recalls devices Z-0359-2013 -o csv")]
    Devices {
        /// Select the recall by its number
        id: String,
        #[command(flatten)]
        limit: Limit,
    },
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::Import { files } => import(files, access, out),
        Verb::List { matched, open, device, limit } => {
            let [matched, open] = [matched, open].map(|flag| flag.then(|| "true".to_owned()));
            let query = list::query([("matched", &matched), ("open", &open), ("device", device)]);
            list::print(access, ("/api/v1/recalls", query), *limit, LIST, out)
        }
        Verb::Get { id } => {
            let recall = access.client().get(&format!("/api/v1/recalls/{}", segment(id)), &[])?;
            Ok(output::thing(&recall, access.output, out)?)
        }
        Verb::Devices { id, limit } => {
            let path = format!("/api/v1/recalls/{}/devices", segment(id));
            list::print(access, (&path, Vec::new()), *limit, DEVICES, out)
        }
    }
}

/// The bytes of records that are sent together from a large download.
const BATCH_BYTES: usize = 8 << 20;

/// Imports one file, and counts its recalls.
struct Import<'a> {
    client: &'a Client,
    file: &'a Path,
    imported: u64,
    skipped: u64,
    /// Records that wait to be sent, with commas between them.
    batch: String,
}

impl Import<'_> {
    fn send(&mut self, response: Vec<u8>) -> Result<(), Failure> {
        let file = self.file.display();
        let sent = self.client.post_bytes("/api/v1/recalls/import", "application/json", response);
        let answer = sent.inspect_err(|_| note(&format!("cannot import {file}")))?;
        let [imported, skipped] =
            ["imported", "skipped"].map(|name| answer[name].as_u64().unwrap_or(0));
        self.imported += imported;
        self.skipped += skipped;
        let read = imported + skipped;
        if let Some(total) = answer["total"].as_u64().filter(|total| *total > read) {
            note(&format!(
                "{file}: it has {read} of {total} recalls; 'wardmesh advisories update --only recalls' fetches every page"
            ));
        }
        for reason in answer["reasons"].as_array().into_iter().flatten() {
            note(&format!("{file}: skipped {}", output::text(reason)));
        }
        Ok(())
    }

    fn flush(&mut self) -> Result<(), Failure> {
        let records = std::mem::take(&mut self.batch);
        if records.is_empty() {
            Ok(())
        } else {
            self.send(format!(r#"{{"results":[{records}]}}"#).into_bytes())
        }
    }

    /// A download is a ZIP archive, and may be larger than one request.
    fn run(&mut self) -> Result<(), Failure> {
        let is_small = |size: u64| size <= FILE_BYTES_MAX as u64;
        let is_download =
            self.file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("zip"))
                || self.file.metadata().is_ok_and(|file| !is_small(file.len()));
        if !is_download {
            return self.send(input::read(self.file)?);
        }
        let name = self.file.display().to_string();
        let mut file = File::open(self.file).with_context(|| format!("cannot read {name}"))?;
        let mut has_data = false;
        let walked = walk(&mut file, &mut |item| {
            has_data = true;
            match item {
                Item::Document { bytes, .. } => self.send(bytes),
                Item::Record { json, .. } => {
                    self.batch.extend([if self.batch.is_empty() { "" } else { "," }, json]);
                    if self.batch.len() < BATCH_BYTES { Ok(()) } else { self.flush() }
                }
                Item::Envelope { .. } => self.flush(),
            }
        });
        walked?.map_err(|cause| anyhow::anyhow!("cannot import {name}: {cause}"))?;
        if !has_data {
            return Err(anyhow::anyhow!("{name} holds no JSON file").into());
        }
        self.flush()
    }
}

fn import(files: &[PathBuf], access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let mut imported = 0;
    let mut skipped = 0;
    for file in files {
        let mut import =
            Import { client: &client, file, imported: 0, skipped: 0, batch: String::new() };
        import.run()?;
        imported += import.imported;
        skipped += import.skipped;
    }
    Ok(output::thing(&json!({"imported": imported, "skipped": skipped}), access.output, out)?)
}
