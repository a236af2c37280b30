//! `wardmesh advisories update`: fetches the changes in the CSAF, KEV and EPSS feeds.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use serde_json::json;
use url::Url;
use wardmesh_aggregator::state::feeds::Feed;

use crate::access::{Access, note};
use crate::failure::Failure;
use crate::output::{Column, Lister, at};

mod destination;
mod fetch;
mod index;
mod sync;

use destination::Destination;
use fetch::Fetcher;
use sync::{Report, Updater};

const CSAF_URL: &str = "https://raw.githubusercontent.com/cisagov/CSAF/develop/csaf_files/OT/white/cisa-csaf-ot-feed-tlp-white.json";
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
pub(super) struct Update {
    /// Write the files to this directory for `advisories import`; needs no cluster
    #[arg(long, value_name = "DIR")]
    save: Option<PathBuf>,
    /// Fetch these feeds (default: those with a URL option, or else all)
    #[arg(long, value_name = "FEED", value_delimiter = ',', value_parser = ["csaf", "kev", "epss"])]
    only: Vec<String>,
    /// Fetch CSAF from this ROLIE feed, provider-metadata.json, changes.csv or directory (repeatable)
    #[arg(long, value_name = "URL")]
    csaf_url: Vec<Url>,
    /// Fetch the KEV catalogue from this URL
    #[arg(long, value_name = "URL")]
    kev_url: Option<Url>,
    /// Fetch the EPSS scores from this URL
    #[arg(long, value_name = "URL")]
    epss_url: Option<Url>,
    /// Trust the CAs in this PEM file for feeds, as well as the system's
    #[arg(long, value_name = "FILE")]
    feed_ca: Option<PathBuf>,
    /// Fetch every file, even if it has not changed
    #[arg(long)]
    full: bool,
}

impl Update {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let fetcher = Fetcher::new(self.feed_ca.as_deref(), Duration::from_secs(access.timeout))?;
        let destination = self
            .save
            .clone()
            .map_or_else(|| Destination::Cluster(access.client()), Destination::Folder);
        let updater = Updater { fetcher, destination, full: self.full };
        let reports = self.sources()?.into_iter().map(|(feed, url)| updater.update(feed, &url));
        let reports: Vec<Report> = reports.collect::<Result<_, _>>()?;
        let mut lister = Lister::new(access.output, REPORT, out);
        lister.page(reports.iter().map(|report| json!(report)).collect())?;
        lister.finish()?;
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

    /// Naming a mirror for one feed does not make the command contact the publishers of the others.
    fn sources(&self) -> anyhow::Result<Vec<(Feed, Url)>> {
        let all = [
            (Feed::Csaf, self.csaf_url.as_slice(), CSAF_URL),
            (Feed::Kev, self.kev_url.as_slice(), KEV_URL),
            (Feed::Epss, self.epss_url.as_slice(), EPSS_URL),
        ];
        let has_mirror = all.iter().any(|(_, urls, _)| !urls.is_empty());
        let mut sources = Vec::new();
        for (feed, urls, default) in all {
            let is_named = self.only.iter().any(|name| name == feed.as_str());
            match urls {
                _ if !is_named && !self.only.is_empty() => {}
                [] if is_named || !has_mirror => sources.push((feed, default.parse()?)),
                urls => sources.extend(urls.iter().map(|url| (feed, url.clone()))),
            }
        }
        Ok(sources)
    }
}
