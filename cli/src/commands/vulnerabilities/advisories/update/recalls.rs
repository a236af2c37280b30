//! Updates device recalls from openFDA, page by page (open.fda.gov/apis/paging).

use std::collections::BTreeMap;

use anyhow::ensure;
use serde::{Deserialize, Serialize};
use url::Url;
use wardmesh_vulnerabilities::recalls::{self, Page};

use super::fetch::Fetched;
use super::sync::Run;
use crate::commands::prelude::*;

/// Each endpoint, and the field that gives its pages a stable order.
const ENDPOINTS: [(&str, &str); 2] =
    [("recall", "event_date_initiated"), ("enforcement", "report_date")];

/// The largest `limit` that the API allows without a key.
const PAGE_RECORDS: &str = "999";

/// Parameters that locate a page.
const PAGING: [&str; 2] = ["search_after", "skip"];

#[derive(Clone, Default, Deserialize, Serialize)]
struct Progress {
    /// The date and size of the data that is being fetched.
    version: (Option<String>, u64),
    fetched: u64,
    pages: u32,
    /// The paging parameters of the next page. An API key is never stored.
    next: Vec<(String, String)>,
}

fn fetch(run: &Run<'_>, url: &Url) -> anyhow::Result<(Fetched, Page, u64)> {
    let fetched = run.updater.fetcher.get(url)?;
    let page = recalls::read(&fetched.bytes).map_err(anyhow::Error::msg)?;
    let total = page.total.context("the response does not state the number of records")?;
    ensure!(total == 0 || !page.records.is_empty(), "the page is empty");
    Ok((fetched, page, total))
}

pub(super) fn update(run: &mut Run<'_>) -> Result<(), Failure> {
    let mut position: BTreeMap<String, Progress> = run.position();
    for (endpoint, order) in ENDPOINTS {
        let mut first = run.below(&[&format!("{endpoint}.json")]);
        first
            .query_pairs_mut()
            .append_pair("limit", PAGE_RECORDS)
            .append_pair("sort", &format!("{order}:asc"));
        let name = |page: u32| format!("recalls/{endpoint}-{page:04}.json");
        let stored = position.remove(endpoint).filter(|old| {
            (0..old.pages).all(|page| run.updater.destination.still_has(&name(page)))
        });
        let (mut url, mut progress) = (first.clone(), None::<Progress>);
        loop {
            let (fetched, page, total) = match fetch(run, &url) {
                Ok(answer) => answer,
                Err(cause) => {
                    run.report.fail(&url, cause);
                    position.extend(progress.or(stored).map(|own| (endpoint.to_owned(), own)));
                    run.set_position(&position);
                    return Ok(());
                }
            };
            let version = (page.updated, total);
            // The first page shows whether the stored pages are still valid.
            let own = match stored
                .as_ref()
                .filter(|old| progress.is_none() && old.version == version && old.pages > 0)
            {
                Some(old) => {
                    run.report.unchanged += old.pages as usize;
                    progress.insert(old.clone())
                }
                None => {
                    let own =
                        progress.get_or_insert_with(|| Progress { version, ..Progress::default() });
                    let link = fetched
                        .next
                        .iter()
                        .flat_map(Url::query_pairs)
                        .filter(|(key, _)| PAGING.contains(&&**key));
                    let link: Vec<_> =
                        link.map(|(key, value)| (key.into_owned(), value.into_owned())).collect();
                    let sent = run.store(&name(own.pages), fetched.bytes)?;
                    if !run.report.count(&url, &sent) {
                        return Ok(());
                    }
                    (own.fetched, own.pages) =
                        (own.fetched + page.records.len() as u64, own.pages + 1);
                    own.next = if link.is_empty() {
                        vec![("skip".to_owned(), own.fetched.to_string())]
                    } else {
                        link
                    };
                    own
                }
            };
            position.insert(endpoint.to_owned(), own.clone());
            run.set_position(&position);
            run.set_left(total.saturating_sub(own.fetched) as usize);
            if own.fetched >= total {
                break;
            }
            run.checkpoint()?;
            url = first.clone();
            url.query_pairs_mut().extend_pairs(&own.next);
        }
    }
    Ok(())
}
