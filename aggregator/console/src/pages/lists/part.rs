//! The part of a list that another page shows, such as the devices of one work item.

use std::collections::BTreeMap;

use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use wardmesh_model::lists::{ListPage, ListSummary};

use super::{Kind, OF_THE_PAGE, filter_of, with_columns};
use crate::prelude::*;

/// A list's place on a page.
pub(in crate::pages) struct Part {
    pub(super) kind: &'static Kind,
    /// The page's address without its query.
    pub(super) home: Link,
    /// The term that every row passes. It has no chip.
    pub(super) term: String,
    /// Terms that the reader can remove.
    added: Vec<String>,
}

/// A column that a page adds to the list's own.
pub(in crate::pages) struct Supplement {
    pub(in crate::pages) label: &'static str,
    /// By the ID of a row.
    pub(in crate::pages) cells: BTreeMap<String, Html>,
}

impl Part {
    pub(in crate::pages) fn whole(kind: &'static Kind) -> Self {
        Self::new(kind, Link::console(kind.path), String::new())
    }

    pub(in crate::pages) const fn new(kind: &'static Kind, home: Link, term: String) -> Self {
        Self { kind, home, term, added: Vec::new() }
    }

    /// Adds a term that the reader can remove.
    pub(in crate::pages) fn adding(mut self, term: &str) -> Self {
        self.added.push(term.to_owned());
        self
    }

    /// Its address with the terms that were just typed. A term about the default's field replaces the default.
    pub(super) fn address(&self, page: &Page) -> Link {
        let here = page.here();
        let pairs = here.pairs().filter(|(name, _)| !OF_THE_PAGE.contains(name));
        let link = pairs.fold(self.home.clone(), |link, (name, value)| link.and(name, value));
        let typed = format!("{} {}", page.query("add"), page.query("typed"));
        if typed.trim().is_empty() && self.added.is_empty() && self.term.is_empty() {
            return link;
        }
        let default = self.kind.default_term;
        let field = default.split_inclusive(':').next();
        let is_replaced =
            field.is_some_and(|field| typed.split([' ', '-']).any(|word| word.starts_with(field)));
        let kept =
            page.query("filter").split(' ').filter(|term| !(is_replaced && *term == default));
        let kept = Vec::from_iter(kept).join(" ");
        let terms = [&*kept]
            .into_iter()
            .chain(self.added.iter().map(String::as_str))
            .chain([page.query("add")]);
        link.with("filter", filter_of(terms.filter(|part| *part != "*")))
    }

    /// The query of an address with the part's own term, and the console's columns and order.
    pub(super) fn query(&self, address: &Link) -> Link {
        let address = with_columns(self.kind, address.clone());
        if self.term.is_empty() {
            return address;
        }
        let chosen = address
            .pairs()
            .filter(|(name, _)| *name == "columns")
            .flat_map(|(_, names)| names.split(','));
        let first = self.first_column();
        let columns =
            Vec::from_iter([first].into_iter().chain(chosen.filter(|name| *name != first)));
        let filter = format!("{} {}", address.value("filter"), self.term);
        let sort =
            Some(address.value("sort")).filter(|sort| !sort.is_empty()).unwrap_or(self.kind.sort);
        address
            .clone()
            .with("columns", columns.join(","))
            .with("sort", sort)
            .with("filter", filter.trim())
    }

    fn first_column(&self) -> &'static str {
        self.kind.columns.split(',').next().unwrap_or_default()
    }

    /// Reads it in the zone of its address, which a saved view has, or else in the reader's.
    pub(super) async fn fetch(
        &self,
        page: &Page,
        address: &Link,
        further: impl FnOnce(Link) -> Link,
    ) -> Result<ListPage, Failure> {
        let zone = if address.value("tz").is_empty() { page.zone() } else { "" };
        let source = self.kind.source(&self.query(address));
        let mut answer: ListPage =
            page.get(further(source.with("tz", zone).with("max_age", self.kind.max_age))).await?;
        if !self.term.is_empty() {
            self.hide_own_term(&mut answer.summary);
        }
        Ok(answer)
    }

    /// Removes its term, which is the last, and a column that the API puts before its first.
    fn hide_own_term(&self, summary: &mut ListSummary) {
        summary.terms.pop();
        if let Some(corrected) = &mut summary.corrected {
            corrected.truncate(corrected.trim_end_matches(&self.term).trim_end().len());
        }
        let first = summary.columns.iter().position(|column| column.name == self.first_column());
        summary.columns.drain(..first.unwrap_or_default());
    }

    /// The answer to the filter bar, if the request is for suggestions.
    pub(in crate::pages) async fn suggestions(&self, page: &Page) -> Option<Reply> {
        if page.query("suggest").is_empty() {
            return None;
        }
        let typed = |link: Link| link.with("suggest", format!("{} ", page.query("typed")));
        let answer = self.fetch(page, &self.address(page), typed).await;
        Some(answer.map(|answer| {
            ([(CONTENT_TYPE, "application/json")], json!(answer.summary.suggestions).to_string())
                .into_response()
        }))
    }
}
