//! Lists the documents of a CSAF provider (CSAF 2.0 section 7.1: provider metadata, `changes.csv` and ROLIE).

use anyhow::{Context, bail, ensure};
use serde::Deserialize;
use url::Url;
use wardmesh_domain::state::vulnerabilities::advisories::ADVISORIES_MAX;
use wardmesh_files::{json, text};

use super::fetch::{Fetched, Fetcher, follow, shown};

/// A document in an index.
pub(super) struct Listed {
    pub(super) url: Url,
    /// Changes with each revision.
    pub(super) updated: String,
    /// The checksum file, if the index names one.
    pub(super) hash: Option<Url>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Index {
    feed: Option<Rolie>,
    canonical_url: Option<String>,
    distributions: Vec<Distribution>,
}

#[derive(Deserialize)]
struct Distribution {
    directory_url: Option<String>,
    rolie: Option<Feeds>,
}

#[derive(Deserialize)]
struct Feeds {
    feeds: Vec<FeedLink>,
}

#[derive(Deserialize)]
struct FeedLink {
    url: String,
    tlp_label: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Rolie {
    link: Vec<Link>,
    entry: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    #[serde(default)]
    link: Vec<Link>,
    updated: String,
    content: Option<Content>,
}

#[derive(Deserialize)]
struct Content {
    src: String,
}

#[derive(Deserialize)]
struct Link {
    rel: String,
    href: String,
}

pub(super) fn documents(fetcher: &Fetcher, url: &Url) -> anyhow::Result<Vec<Listed>> {
    let mut found = Vec::new();
    for part in read(fetcher, url, &mut found)? {
        read(fetcher, &part, &mut found).with_context(|| shown(&part))?;
    }
    ensure!(!found.is_empty(), "the index lists no documents");
    Ok(found)
}

/// Adds the documents of an index. Provider metadata has none, and yields the URLs of its public indexes.
fn read(fetcher: &Fetcher, url: &Url, found: &mut Vec<Listed>) -> anyhow::Result<Vec<Url>> {
    let mut url = url.clone();
    if ![".json", ".csv"].iter().any(|end| url.path().ends_with(end)) {
        url.set_path(&format!("{}/changes.csv", url.path().trim_end_matches('/')));
    }
    let is_csv = url.path().ends_with(".csv");
    let Fetched { url, bytes, .. } = fetcher.get(&url)?;
    let mut add = |listed: Listed| {
        ensure!(
            found.len() < ADVISORIES_MAX,
            "the index exceeds the limit of {ADVISORIES_MAX} documents"
        );
        if let Some(other) =
            listed.hash.iter().chain([&listed.url]).find(|link| link.origin() != url.origin())
        {
            bail!("the index links to {} on another server", shown(other));
        }
        found.push(listed);
        Ok(())
    };
    if is_csv {
        for (line, row) in
            (1..).zip(text(&bytes)?.lines()).filter(|(_, row)| !row.trim().is_empty())
        {
            add(change(&url, row).with_context(|| format!("line {line}"))?)?;
        }
        return Ok(Vec::new());
    }
    let Index { feed, canonical_url, distributions } = json(&bytes)?;
    let Rolie { link, entry } = feed.unwrap_or_default();
    let canonical = related(&link, "self").or(canonical_url.as_deref());
    // A verbatim mirror still has the publisher's links.
    let base = canonical.and_then(|own| own.get(..=own.rfind('/')?)).unwrap_or_default();
    let resolve = |link: &str| follow(&url, link.strip_prefix(base).unwrap_or(link));
    for Entry { link, updated, content } in entry {
        let source =
            content.as_ref().map(|content| content.src.as_str()).or(related(&link, "self"));
        let hash = related(&link, "hash").map(resolve).transpose()?;
        add(Listed { url: resolve(source.context("an entry has no link")?)?, updated, hash })?;
    }
    public_indexes(&distributions).iter().map(|link| resolve(link)).collect()
}

/// ROLIE feeds, or else the `changes.csv` of directories.
fn public_indexes(distributions: &[Distribution]) -> Vec<String> {
    let feeds = distributions.iter().flat_map(|one| &one.rolie).flat_map(|rolie| &rolie.feeds);
    let feeds = feeds.filter(|feed| {
        matches!(feed.tlp_label.as_deref(), None | Some("WHITE" | "CLEAR" | "UNLABELED"))
    });
    let mut links: Vec<_> = feeds.map(|feed| feed.url.clone()).collect();
    if links.is_empty() {
        let directories = distributions.iter().flat_map(|one| &one.directory_url);
        links.extend(directories.map(|url| format!("{}/changes.csv", url.trim_end_matches('/'))));
    }
    links
}

fn related<'a>(links: &'a [Link], relation: &str) -> Option<&'a str> {
    links.iter().find(|link| link.rel == relation).map(|link| link.href.as_str())
}

/// One line of `changes.csv`. CSAF file names have no commas or quotes.
fn change(index: &Url, row: &str) -> anyhow::Result<Listed> {
    let row = row.replace('"', "");
    let cells = row.split_once(',').filter(|(path, _)| path.ends_with(".json"));
    let (path, updated) = cells.context("expected the path of a JSON file and a time")?;
    // CISA has written paths from the root of its repository.
    let directory = index.join(".")?;
    let mut splits = path.rmatch_indices('/').map(|(at, _)| path.split_at(at + 1));
    let relative = splits
        .find(|(head, _)| directory.path().ends_with(&format!("/{head}")))
        .map_or(path, |(_, tail)| tail);
    Ok(Listed { url: follow(index, relative)?, updated: updated.trim().to_owned(), hash: None })
}
