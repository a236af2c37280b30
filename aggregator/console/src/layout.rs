//! The frame around every page: navigation, top bar, freshness strip and heading.

use maud::{DOCTYPE, Render};

use crate::assets;
use crate::prelude::*;

/// A path under `/console`, its label, and the SVG path of its icon.
type Entry = (&'static str, &'static str, &'static str);

#[rustfmt::skip]
const NAVIGATION: &[(&str, &[Entry])] = &[
    ("Inventory", &[
        ("", "Overview", "M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z"),
        ("/devices", "Devices", "M3 4h18v13H3zM8 21h8M6 11h3l2-3 2 5 2-2h3"),
        ("/models", "Models", "M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9"),
        ("/work-items", "Work", "M9 4h6v3H9zM7 5H5v16h14V5h-2M9 14l2 2 4-5"),
    ]),
    ("Detect", &[
        ("/findings", "Findings", "M12 4l9 16H3zM12 10v4M12 17v.1"),
        ("/campaigns", "Campaigns", "M3 6h8M8 12h9M14 18h7M8 6v6M14 12v6"),
        ("/hunts", "Hunts", "M12 5a7 7 0 1 0 .01 0M12 2v6M12 16v6M2 12h6M16 12h6"),
    ]),
    ("Protect", &[
        ("/vulnerabilities", "Vulnerabilities", "M12 3l8 3v6q0 6-8 9-8-3-8-9V6zM13 8l-3 4h4l-3 4"),
        ("/segmentation", "Segmentation", "M3 5h18v14H3zM3 12h18M9 5v7M15 12v7"),
        ("/segmentation/remote-access", "Remote access", "M14 4h6v16h-6M3 12h12M11 8l4 4-4 4"),
    ]),
    ("Prepare", &[
        ("/report", "Report", "M5 3h10l4 4v14H5zM9 17v-3M12 17v-7M15 17v-5"),
        ("/guides", "Guides", "M12 6Q8 3 3 5v14q5-2 9 1 4-3 9-1V5q-5-2-9 1v14"),
        ("/drills", "Drills", "M12 6a7.5 7.5 0 1 0 .01 0M12 10v4l2 1M9 3h6"),
    ]),
    ("System", &[("/admin", "Administration", "M4 7h16M4 17h16M9 4v6M15 14v6")]),
];

/// A node that last heard the leader longer ago than this may show outdated data.
const STALE_MS: u64 = 5000;

/// The title of a page and what stands around it.
#[derive(Default)]
pub(crate) struct Heading {
    title: String,
    parent: Option<(String, Link)>,
    lead: Markup,
    actions: Markup,
}

impl Heading {
    pub(crate) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// The list that this page belongs to. The site picker leads there too.
    pub(crate) fn parent(self, label: &str, link: Link) -> Self {
        Self { parent: Some((label.to_owned(), link)), ..self }
    }

    /// A sentence or badges below the title.
    pub(crate) fn lead(self, lead: impl Render) -> Self {
        Self { lead: lead.render(), ..self }
    }

    /// Buttons beside the title.
    pub(crate) fn actions(self, actions: Markup) -> Self {
        Self { actions, ..self }
    }
}

impl From<&str> for Heading {
    fn from(title: &str) -> Self {
        Self::new(title)
    }
}

fn document(title: &str, body: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Wardmesh" }
                link rel="icon" href=(assets::url("icon.svg"));
                link rel="stylesheet" href=(assets::url("console.css"));
                script src=(assets::url("console.js")) {}
            }
            body { (body) }
        }
    }
}

fn brand() -> Markup {
    html! { a.brand href="/console" { img src=(assets::url("icon.svg")) alt="" width="26" height="26"; span { "Wardmesh" } } }
}

/// A document with one centred card and no navigation, for visitors who are not signed in.
#[must_use]
pub fn bare(title: &str, body: &Markup) -> Markup {
    document(title, &html! { main.bare { (brand()) div.card.stack { h1 { (title) } (body) } } })
}

pub(crate) fn frame(page: &Page, heading: &Heading, body: &Markup) -> Markup {
    let content = html! {
        a.skip href="#content" { "Skip to content" }
        div.app data-idle-timeout=[page.user["idle_timeout"].as_u64()] {
            (rail(page, heading))
            header.top { (top_bar(page, heading)) (freshness(page)) }
            main.stack #content tabindex="-1" {
                div.heading {
                    div {
                        @if let Some((label, link)) = &heading.parent { a.parent href=(link) { (label) } }
                        h1 { (heading.title) }
                        div.lead { (heading.lead) }
                    }
                    div.row { (heading.actions) }
                }
                @if let Some(notice) = &page.notice {
                    div role="status" data-url=(page.back()) {
                        (ui::notice(Tone::Good, notice, html! {
                            @if let Some(number) = page.undo { (page.form(Link::console("/work-items/changes").join(number).join("undo"), html! { button.small { "Undo" } })) }
                        }))
                    }
                }
                @if let Some(rejected) = &page.rejected {
                    div data-rejected=(rejected.input) data-url=(page.back()) { (rejected.failure) }
                }
                (body)
            }
        }
    };
    document(&heading.title, &content)
}

fn icon(path: &str) -> Markup {
    html! { svg.icon viewBox="0 0 24 24" aria-hidden="true" { path d=(path) {} } }
}

fn rail(page: &Page, heading: &Heading) -> Markup {
    let here = heading.parent.as_ref().map_or_else(|| page.here(), |(_, link)| link.clone());
    let paths = NAVIGATION.iter().flat_map(|(_, entries)| *entries).map(|(path, ..)| *path);
    let current =
        paths.filter(|path| here.is_under(&Link::console(path))).max_by_key(|path| path.len());
    html! {
        nav.rail aria-label="Main" { div {
            (brand())
            @for (group, entries) in NAVIGATION {
                p { (group) }
                @for &(path, label, shape) in *entries {
                    a href=(page.link(path)) aria-current=[(current == Some(path)).then_some("page")] {
                        (icon(shape)) span { (label) }
                    }
                }
            }
        } }
    }
}

fn top_bar(page: &Page, heading: &Heading) -> Markup {
    let view = heading.parent.as_ref().map_or_else(|| page.back(), |(_, link)| link.clone());
    let view = view.without("cursor");
    let roles: Vec<_> =
        page.user["roles"].items().iter().map(|role| ui::label(role.text())).collect();
    html! {
        div.top-bar {
            details.menu {
                summary.button {
                    span.sr-only { "Site: " }
                    @if page.site().is_empty() { "All sites" } @else { (page.site_title(page.site())) }
                }
                div {
                    @for (id, title) in [("", "All sites")].into_iter().chain(page.site_options()) {
                        a href=(view.clone().with("site", id)) aria-current=[(id == page.site()).then_some("true")] { (title) }
                    }
                }
            }
            form.search role="search" action="/console/search" {
                (icon("M10 4a6 6 0 1 0 .01 0M15 15l5 5"))
                @if !page.site().is_empty() { (ui::hidden("site", page.site())) }
                input #search type="search" name="q" aria-label="Search" aria-keyshortcuts="/"
                    placeholder="Search devices, models, CVEs, findings, subnets";
                kbd aria-hidden="true" { "/" }
            }
            button.quiet type="button" data-theme-switch aria-label="Switch between light and dark" {
                (icon("M10 4a8 8 0 1 0 10 10 7.5 7.5 0 0 1-10-10"))
            }
            span.user {
                strong {
                    @if let Some(name) = page.user["person"].as_str() { a href="/console/account" { (name) } }
                    @else if page.user["name"] == "host" { "Local access" }
                    @else { (page.user["name"].text()) }
                }
                small { (roles.join(", ")) }
            }
            // A trusted caller on the node's own host has no session.
            @if page.user["name"] == "host" {
                a.button.quiet href="/console/sign-in" { "Sign in" }
            } @else {
                form method="post" action="/console/sign-out" { (page.form_state()) button.quiet { "Sign out" } }
            }
        }
    }
}

fn freshness(page: &Page) -> Markup {
    let meta = &page.sites["meta"];
    let in_view = |id: &Value| page.site().is_empty() || id == page.site();
    let active = |site: &&Value| in_view(&site["id"]) && site["health"] != "retired";
    let total = page.sites.items().iter().filter(active).count() as u64;
    let partial = meta["partial_sites"].items().iter().filter(|id| in_view(id)).count();
    let staleness = meta["staleness_ms"].number();
    html! {
        div.freshness {
            span { "Data as of " (ui::time(&meta["as_of"])) }
            @if page.is_updating() {
                span { "An update is under way: some results are older. Reload to see it" }
            }
            @if page.may_be_stale() {
                span.signal.high { "The cluster has no leader or this node lags: data may be outdated and changes may fail" }
            } @else if staleness > STALE_MS {
                span.signal.high { "This node is " (ui::duration(staleness / 1000)) " behind" }
            }
            @if total == 0 {
                span.signal.neutral { "No sites are monitored" }
            } @else if partial == 0 {
                span.signal.good { "Complete: " (ui::plural(total, "site")) " reporting" }
            } @else {
                a.signal.high href=(page.link("/admin/sensors")) {
                    "Incomplete: data is missing from " (partial) " of " (ui::plural(total, "site"))
                }
            }
        }
    }
}
