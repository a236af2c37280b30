//! `wardmesh advisories update`: fetches the changes in the vulnerability and recall feeds.

use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;
use url::Url;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_vulnerabilities::advisories::records::osv::ECOSYSTEMS;

use super::bulk::Importer;
use crate::commands::prelude::*;
use crate::input;

mod csaf;
mod destination;
mod fetch;
mod index;
mod nvd;
mod osv;
mod recalls;
mod sync;

use destination::Destination;
use fetch::Fetcher;
use sync::{Report, Updater};

const CSAF_URL: &str = "https://github.com/cisagov/CSAF/archive/refs/heads/develop.tar.gz";
const NVD_URL: &str = "https://nvd.nist.gov/feeds/json/cve/2.0/";
const OSV_URL: &str = "https://storage.googleapis.com/osv-vulnerabilities/";
const RECALLS_URL: &str = "https://api.fda.gov/device/";
const KEV_URL: &str =
    "https://www.cisa.gov/sites/default/files/feeds/known_exploited_vulnerabilities.json";
const EPSS_URL: &str = "https://epss.empiricalsecurity.com/epss_scores-current.csv.gz";

const REPORT: &[Column] = &[
    Column { heading: "FEED", cell: |row| at(row, "/feed") },
    Column { heading: "UPDATED", cell: |row| at(row, "/updated") },
    Column { heading: "UNCHANGED", cell: |row| at(row, "/unchanged") },
    Column {
        heading: "FAILED",
        cell: |row| row["errors"].as_array().map_or(0, Vec::len).to_string(),
    },
    Column { heading: "SOURCE", cell: |row| at(row, "/source") },
];

#[derive(clap::Args, Debug)]
pub(crate) struct Update {
    /// Write the files to this directory for `advisories import`; needs no cluster
    #[arg(long, value_name = "DIR")]
    save: Option<PathBuf>,
    /// Fetch these feeds (default: those with a URL option, or else all)
    #[arg(long, value_name = "FEED", value_delimiter = ',', value_parser = ["csaf", "kev", "epss", "nvd", "osv", "recalls"])]
    only: Vec<String>,
    /// Fetch CSAF from this archive, ROLIE feed, provider-metadata.json, changes.csv or directory (repeatable)
    #[arg(long, value_name = "URL")]
    csaf_url: Vec<Url>,
    /// Fetch the KEV catalogue from this URL
    #[arg(long, value_name = "URL")]
    kev_url: Option<Url>,
    /// Fetch the EPSS scores from this URL
    #[arg(long, value_name = "URL")]
    epss_url: Option<Url>,
    /// Fetch NVD's 2.0 feeds and their .meta files from this directory
    #[arg(long, value_name = "URL")]
    nvd_url: Option<Url>,
    /// Fetch OSV from this directory, which has ECOSYSTEM/all.zip and modified_id.csv
    #[arg(long, value_name = "URL")]
    osv_url: Option<Url>,
    /// Fetch these ecosystems of OSV (default: those that the inventory needs; with --save or --full, all)
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = ECOSYSTEMS.map(|(name, _)| name))]
    osv_ecosystem: Vec<String>,
    /// Fetch recalls from this openFDA directory, which has recall.json and enforcement.json
    #[arg(long, value_name = "URL")]
    recalls_url: Option<Url>,
    /// Send the openFDA API key in this file, which raises the daily limit of requests
    #[arg(long, value_name = "FILE")]
    recalls_key_file: Option<PathBuf>,
    /// Trust the CAs in this PEM file for feeds, as well as the system's
    #[arg(long, value_name = "FILE")]
    feed_ca: Option<PathBuf>,
    /// Fetch every file, even if it has not changed
    #[arg(long)]
    full: bool,
}

impl Update {
    /// Reads the options that `serve` passes on, as one line.
    pub(crate) fn parse(line: &str) -> Result<Self, Failure> {
        #[derive(Parser)]
        #[command(name = "--update-advisories", no_binary_name = true)]
        struct Line {
            #[command(flatten)]
            update: Update,
        }
        let parsed = Line::try_parse_from(line.split_whitespace());
        let update = parsed.map_err(|cause| Failure::Usage(cause.to_string()))?.update;
        Fetcher::new(update.feed_ca.as_deref(), Duration::ZERO).map(|_| update)
    }

    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        self.run_with(&access.client(), Duration::from_secs(access.timeout), |reports| {
            let mut lister = Lister::new(access.output, REPORT, out);
            lister.page(reports)?;
            lister.finish()
        })
    }

    /// Updates the feeds, and passes one report for each source to `show`.
    pub(crate) fn run_with(
        &self,
        client: &Client,
        timeout: Duration,
        show: impl FnOnce(Vec<Value>) -> std::io::Result<()>,
    ) -> Result<(), Failure> {
        let fetcher = Fetcher::new(self.feed_ca.as_deref(), timeout)?;
        let cluster = || Destination::Cluster(client, Box::new(Importer::new(client, false)));
        let destination = self.save.clone().map_or_else(cluster, Destination::Folder);
        let updater =
            Updater { fetcher, destination, full: self.full, ecosystems: &self.osv_ecosystem };
        let mut planned = Vec::new();
        for (feed, urls) in self.sources()? {
            let why = format!(
                "the cluster cannot store the {feed} feed yet: update every node, then run 'wardmesh cluster upgrade'"
            );
            match updater.destination.cursor(feed)? {
                Some(cursor) => planned.push((feed, urls, cursor)),
                None if self.is_default() => note(&format!("note: {why}")),
                None => return Err(Failure::Usage(why)),
            }
        }
        let mut reports: Vec<Report> = Vec::new();
        for (feed, urls, cursor) in planned {
            reports.extend(updater.update(feed, &urls, cursor)?);
        }
        show(reports.iter().map(|report| json!(report)).collect())?;
        let errors: Vec<_> = reports.iter().flat_map(|report| &report.errors).collect();
        errors.iter().for_each(|error| note(error));
        match (errors.len(), reports.iter().any(|report| report.updated + report.unchanged > 0)) {
            (0, _) => Ok(()),
            (count, true) => {
                Err(Failure::Partial(format!("{count} files failed; the next update retries them")))
            }
            (_, false) => {
                let cause =
                    "check the URLs and HTTPS_PROXY, or use --save DIR on a connected machine"
                        .to_owned();
                Err(Failure::Broken {
                    server: "no feed was fetched".to_owned(),
                    cause,
                    write: false,
                })
            }
        }
    }

    /// Each feed with its mirrors and its publisher. KEV precedes the feeds that are filtered by it.
    fn feeds(&self) -> [(Feed, &[Url], &'static str); 6] {
        [
            (Feed::Csaf, self.csaf_url.as_slice(), CSAF_URL),
            (Feed::Kev, self.kev_url.as_slice(), KEV_URL),
            (Feed::Epss, self.epss_url.as_slice(), EPSS_URL),
            (Feed::Nvd, self.nvd_url.as_slice(), NVD_URL),
            (Feed::Osv, self.osv_url.as_slice(), OSV_URL),
            (Feed::Recalls, self.recalls_url.as_slice(), RECALLS_URL),
        ]
    }

    /// Whether no option chooses a feed.
    fn is_default(&self) -> bool {
        self.only.is_empty() && self.feeds().iter().all(|(_, urls, _)| urls.is_empty())
    }

    /// Naming a mirror for one feed does not make the command contact the publishers of the others.
    fn sources(&self) -> Result<Vec<(Feed, Vec<Url>)>, Failure> {
        let mut sources = Vec::<(Feed, Vec<Url>)>::new();
        for (feed, urls, default) in self.feeds() {
            let is_named = self.only.iter().any(|name| name == feed.as_str());
            match urls {
                _ if !is_named && !self.only.is_empty() => {}
                [] if is_named || self.is_default() => {
                    sources.push((feed, vec![default.parse().context("invalid default URL")?]))
                }
                [] => {}
                urls => sources.push((feed, urls.to_vec())),
            }
        }
        if let Some(file) = &self.recalls_key_file {
            let key = input::text(file)?;
            let recalls = sources.iter_mut().filter(|(feed, _)| *feed == Feed::Recalls);
            for url in recalls.flat_map(|(_, urls)| urls) {
                url.query_pairs_mut().append_pair("api_key", key.trim());
            }
        }
        Ok(sources)
    }
}
