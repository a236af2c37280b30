//! Follows a TAXII collection with one standing hunt.
//!
//! ```text
//! new objects ─► the feed's documents ─► its cursor ─► the hunt's list ─► a search of the history
//! ```
//!
//! Each step is derived from the one before, so the next sync completes an interrupted one.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::wording::counted;
use wardmesh_connectors::client::Client;
use wardmesh_connectors::taxii;
use wardmesh_detection::indicators::feed::Feed;
use wardmesh_domain::documents::{FeedCursor, FeedIndicators};
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::hunts::{
    HuntState, LIST_ENTRIES_MAX, ListRevision, NewSearch, Options, Search, indicator_of,
};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::connectors::{Connector, Source};
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_inventory::keys::key_of;
use wardmesh_model::system::connectors::Offer;

use super::{NAMED_MAX, Sync, cause};
use crate::access::principal::Principal;
use crate::consistency::WAIT_DEFAULT;
use crate::detection::hunts::Runner;
use crate::propose::decided;
use crate::requester::Requester;
use crate::system::connectors::name_in_result;
use crate::view::View;
use crate::{Error, QueryApi, aside};

/// The hunt outlasts the feed's latest sync by this long.
const WATCH: Duration = Duration::from_hours(366 * 24);

/// Ends a cursor's source once the indicators are stored with their terms. Until then, the collection is read again.
const WITH_TERMS: &str = " terms";

/// The collections that a preview lists. Its remark counts all.
const OFFERED_MAX: usize = 200;

type Parts = BTreeMap<u8, FeedIndicators>;

impl View<'_> {
    /// The name of the connector that a hunt follows.
    pub fn feed_of<'h>(&self, hunt: &'h Search) -> Option<&'h str> {
        let name = hunt.feed()?;
        self.connectors()
            .any(|one| one.settings.source == Source::Taxii && one.settings.name == name)
            .then_some(name)
    }

    fn hunt_of_feed(&self, name: &str) -> Option<Search> {
        self.hunts()
            .find(|hunt| hunt.feed() == Some(name) && hunt.options.watch_until > Some(self.at()))
    }

    fn parts_of_feed(&self, name: &str) -> Result<Parts, Error> {
        let mut parts = Parts::new();
        for number in 0..=u8::MAX {
            parts.extend(
                self.document(&format!("{name}/{number}"))?.map(|part| (number, part.value)),
            );
        }
        Ok(parts)
    }
}

/// The changes that turn one set of documents into another.
fn changes(name: &str, before: &Parts, after: &Parts) -> Vec<Change> {
    let changed = (0..=u8::MAX).filter(|number| before.get(number) != after.get(number));
    let change = |number| {
        let key = format!("{name}/{number}");
        after.get(&number).map_or_else(
            || Change::delete::<FeedIndicators>(&key),
            |part| Change::put(&key, Vec::new(), part),
        )
    };
    changed.map(change).collect()
}

/// Ends the hunt of a removed connector, and deletes its indicators.
pub async fn remove(api: &QueryApi, requester: &Requester, name: &str) -> Result<(), Error> {
    let hunt = api.view(requester).hunt_of_feed(name);
    if let Some(hunt) = hunt {
        api.decide(requester, String::new(), Intent::StopWatch(hunt.id)).await?;
    }
    let mut all = changes(name, &api.view(requester).parts_of_feed(name)?, &Parts::new());
    all.extend(
        api.view(requester)
            .document::<FeedCursor>(name)?
            .map(|_| Change::delete::<FeedCursor>(name)),
    );
    if !all.is_empty() {
        api.decide(requester, String::new(), requester.principal.write_documents(all)).await?;
    }
    Ok(())
}

/// A feed after its new objects were read.
struct Poll {
    feed: Feed,
    lines: Vec<String>,
    /// In the order in which to store them.
    changes: Vec<Change>,
    dropped: u64,
    outcome: Result<(), String>,
}

/// Blocks.
fn poll(
    api: &QueryApi,
    principal: &Principal,
    connector: &Connector,
    client: &Client,
) -> Result<Poll, String> {
    let name = &connector.settings.name;
    let view = api.pinned(principal);
    let now = view.at();
    let before = view.parts_of_feed(name).map_err(cause)?;
    let stored =
        view.document::<FeedCursor>(name).map_err(cause)?.map(|one| one.value).unwrap_or_default();
    let lacks_terms = view.needs_feature(Feature::IndicatorTerms).is_some();
    drop(view);
    let collection = format!("{:x}", key_of(client.url().as_str()));
    let is_same = stored.source.trim_end_matches(WITH_TERMS) == collection;
    let source = if lacks_terms { collection } else { collection + WITH_TERMS };
    // A collection announces no deletion, so only a whole read removes an indicator that was not revoked.
    let starts_again = connector.allows_removals || !stored.source.is_empty() && !is_same;
    let reads_all = starts_again || stored.source != source;
    let mut cursor = if reads_all { FeedCursor::default() } else { stored.clone() };
    let mut feed = Feed::of(before.values().filter(|_| !starts_again).cloned());
    feed.lacks_terms = lacks_terms;
    let mut has_page = false;
    let outcome = taxii::read(client, &mut cursor.added_after, &mut |objects| {
        has_page = true;
        feed.read(objects, now);
    });
    feed.trim(now);
    let after = feed.parts();
    // A part of the collection must not replace the whole.
    if connector.allows_removals || !has_page && !is_same {
        outcome.clone()?;
    }
    cursor.source = source;
    cursor.dropped += feed.dropped_valid;
    let mut changes = changes(name, &before, &after);
    changes.extend((cursor != stored).then(|| Change::put(name, Vec::new(), &cursor)));
    Ok(Poll { lines: feed.lines(), feed, changes, dropped: cursor.dropped, outcome })
}

impl Sync {
    pub(super) async fn threat_feed(&mut self, client: Client) -> Result<(), String> {
        let api = self.api.clone();
        let principal = self.requester.principal.clone();
        let connector = self.connector.clone();
        let (polled, choices) = aside(move || {
            let polled = poll(&api, &principal, &connector, &client);
            // A URL from a file may be a secret.
            let may_offer = polled.is_err() && connector.settings.url.is_some();
            (polled, if may_offer { taxii::collections(&client) } else { Vec::new() })
        })
        .await
        .map_err(cause)?;
        if !choices.is_empty() {
            return self.offer(choices);
        }
        let Poll { feed, lines, changes, dropped, outcome } = polled?;
        self.note_remarks(feed, dropped);
        if !self.is_preview {
            for change in changes {
                self.api.record_document(&self.connector.tenant, change).await.map_err(cause)?;
            }
        }
        self.hunt_for(lines).await.map_err(cause)?;
        outcome
    }

    /// A preview lists the collections behind a URL that is none itself.
    fn offer(&mut self, choices: Vec<taxii::Collection>) -> Result<(), String> {
        let fault = format!(
            "the URL is no collection, but leads to {}: add the connector again with the URL of one",
            counted(choices.len() as u64, "readable collection")
        );
        if !self.is_preview {
            return Err(fault + ". Its preview lists them");
        }
        let offered = choices.into_iter().take(OFFERED_MAX);
        self.result.collections =
            offered.map(|one| Offer { title: one.title, url: one.url.into() }).collect();
        self.result.changes.extend(
            self.result.collections.iter().map(|one| format!("choose {} ({})", one.url, one.title)),
        );
        self.fault = Some(fault);
        Ok(())
    }

    fn note_remarks(&mut self, Feed { remarks, dropped_ended, .. }: Feed, dropped_valid: u64) {
        let result = &mut self.result;
        result.refused = remarks.skipped_count;
        result.remarked = remarks.widened_count;
        result
            .remarks
            .extend(remarks.skipped.iter().take(NAMED_MAX).map(|one| format!("skipped {one}")));
        result
            .remarks
            .extend(remarks.widened.iter().take(NAMED_MAX).map(|one| format!("widened {one}")));
        result.remarks.extend((dropped_ended > 0).then(|| {
            format!("the {dropped_ended} oldest expired or revoked indicators made room for others")
        }));
        self.fault = (dropped_valid > 0).then(|| format!(
            "the {dropped_valid} oldest valid indicators exceed the limit of {LIST_ENTRIES_MAX} values in 7 MiB, and are not hunted; narrow the collection, and sync with --allow-removals"
        ));
    }

    /// Commits a change of the hunt, and returns its log index.
    async fn change_hunt(&self, intent: Intent) -> Result<u64, Error> {
        let name = &self.connector.settings.name;
        let (receipt, index) =
            self.api.decide(&self.requester, format!("Threat feed {name}"), intent).await?;
        decided(receipt, "hunt of the feed", name)?;
        self.api.applied_here(index, WAIT_DEFAULT).await.map(|()| index)
    }

    /// Makes `lines` the hunt's list, and searches the history for those that are new to it.
    async fn hunt_for(&mut self, lines: Vec<String>) -> Result<(), Error> {
        let now = self.api.view(&self.requester).at();
        let sites = Vec::from_iter(self.connector.settings.site.clone());
        let mut hunt = self.api.view(&self.requester).hunt_of_feed(&self.connector.settings.name);
        let outdated = hunt.take_if(|one| one.options.sites != sites);
        let list =
            hunt.as_ref().map(|one| self.api.view(&self.requester).indicators_of(one).into_owned());
        let (changed, removed) = self.compare(&list.unwrap_or_default(), &lines);
        if self.is_preview {
            return Ok(());
        }
        if let Some(outdated) = outdated {
            self.change_hunt(Intent::StopWatch(outdated.id)).await?;
        }
        let Some(hunt) = hunt else {
            let options =
                Options { sites, watch_until: Some(now.plus(WATCH)), ..Options::default() };
            let id = self
                .change_hunt(Intent::StartSearch(NewSearch { options, list: lines.join("\n") }))
                .await?;
            return self.search_history(id, id, lines).await;
        };
        self.result.hunt = Some(hunt.id);
        let was_interrupted = hunt.state(now) != HuntState::Watching || hunt.has_failed_read;
        let lines = if was_interrupted { lines } else { changed.clone() };
        let mut watch_until = hunt.options.watch_until.unwrap_or(now);
        let is_ageing = watch_until.since(now) < WATCH / 12 * 11;
        let mut revision = |removed, lines| {
            watch_until = now.plus(WATCH).max(watch_until.plus(Duration::from_millis(1)));
            Intent::ReviseSearch(ListRevision { hunt: hunt.id, removed, lines, watch_until })
        };
        // Together, the two could exceed the size of a command.
        if !removed.is_empty() || is_ageing {
            self.change_hunt(revision(removed, Vec::new())).await?;
        }
        if !lines.is_empty() {
            let sent = if changed.is_empty() { lines[..1].to_vec() } else { changed };
            let index = self.change_hunt(revision(Vec::new(), sent)).await?;
            self.search_history(hunt.id, index, lines).await?;
        }
        Ok(())
    }

    /// Counts the differences from a hunt's list. Returns the new or changed lines, and the removed indicators.
    fn compare(&mut self, list: &str, lines: &[String]) -> (Vec<String>, Vec<String>) {
        let mut known: BTreeMap<_, _> =
            crate::inserted(list.lines().map(|line| (indicator_of(line), line)));
        let mut changed = Vec::new();
        for line in lines {
            let before = known.remove(indicator_of(line));
            self.result.added += usize::from(before.is_none());
            changed.extend((before != Some(line)).then(|| line.clone()));
        }
        self.result.updated = changed.len() - self.result.added;
        self.result.unchanged = lines.len() - changed.len();
        self.result.removed = known.len();
        name_in_result(&mut self.result, "hunt for", changed.iter().map(|line| indicator_of(line)));
        name_in_result(&mut self.result, "stop matching", known.keys());
        (changed, known.into_keys().map(str::to_owned).collect())
    }

    /// Searches the events before a log index. The watch has the later ones.
    async fn search_history(
        &mut self,
        id: u64,
        before: u64,
        lines: Vec<String>,
    ) -> Result<(), Error> {
        self.result.hunt = Some(id);
        let mut hunt =
            self.api.view(&self.requester).hunt(id).ok_or_else(|| Error::no_such("hunt", id))?;
        hunt.at = self.api.view(&self.requester).at();
        let hits = self.api.view(&self.requester).hits_of(&hunt);
        let (runner, mut scan) =
            Runner::prepare(&self.api, &self.requester.principal, hunt, lines.join("\n")).await?;
        scan.repeat_until(before, hits);
        runner.search(&mut scan).await?;
        if self.api.view(&self.requester).hunt(id).is_some_and(|hunt| hunt.has_failed_read) {
            let fault = "ClickHouse was unavailable or lacked events, so the next sync searches the history again";
            self.fault.get_or_insert_with(|| fault.to_owned());
        }
        Ok(())
    }
}
