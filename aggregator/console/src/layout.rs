//! The frame around every page: menu, top bar and heading.

use maud::{DOCTYPE, ToHtml};
use wardmesh_model::system::faults::Fault;
use wardmesh_model::system::sites::{SiteHealth, SiteView};

use crate::prelude::*;
use crate::ui::icon;
use crate::{assets, navigation};

/// A node that last heard the leader longer ago than this may show outdated data.
const STALE_MS: u64 = 5000;

/// The title of a page and what stands around it.
#[derive(Default)]
pub(crate) struct Heading {
    title: String,
    parent: Option<(String, Link)>,
    lead: Html,
    actions: Html,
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
    pub(crate) fn lead(self, lead: impl ToHtml) -> Self {
        Self { lead: lead.to_html(), ..self }
    }

    /// Buttons beside the title.
    pub(crate) fn actions(self, actions: Html) -> Self {
        Self { actions, ..self }
    }
}

impl From<&str> for Heading {
    fn from(title: &str) -> Self {
        Self::new(title)
    }
}

fn document(title: &str, body: &Html) -> Html {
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

fn brand() -> Html {
    html! { a.brand href="/console" { img src=(assets::url("icon.svg")) alt="" width="26" height="26"; span { "Wardmesh" } } }
}

/// A document with one centred card and no navigation, for visitors who are not signed in.
#[must_use]
pub fn bare(title: &str, body: &Html) -> Html {
    document(title, &html! { main.bare { (brand()) div.card.stack { h1 { (title) } (body) } } })
}

pub(crate) fn frame(page: &Page, heading: &Heading, body: &Html) -> Html {
    let content = html! {
        a.skip href="#content" { "Skip to content" }
        div.app data-idle-timeout=[page.user.idle_timeout] {
            (rail(page, heading))
            header.top { (top_bar(page, heading)) (lag(page)) (failed_check(page)) }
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

fn rail(page: &Page, heading: &Heading) -> Html {
    let here = heading.parent.as_ref().map_or_else(|| page.here(), |(_, link)| link.clone());
    let current = navigation::current(&here).map(|entry| entry.label);
    html! {
        nav.rail aria-label="Main" { div {
            (brand())
            button.toggle type="button" aria-expanded="false" data-toggle { (icon("M4 7h16M4 12h16M4 17h16")) "Menu" }
            @for entry in &navigation::MENU {
                // Only a person has work of their own.
                @let path = if entry.label == "Work" && page.user.person.is_none() { "/work-items/all" } else { entry.paths[0] };
                a href=(page.link(path)) aria-current=[(current == Some(entry.label)).then_some("page")] {
                    (icon(entry.icon)) span { (entry.label) }
                }
            }
        } }
    }
}

fn top_bar(page: &Page, heading: &Heading) -> Html {
    let view = heading.parent.as_ref().map_or_else(|| page.back(), |(_, link)| link.clone());
    let view = view.without("cursor");
    let roles: Vec<_> = page.user.roles.iter().map(|role| ui::label(role.as_str())).collect();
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
                input #search type="search" name="q" aria-label="Search" aria-keyshortcuts="/" autocomplete="off"
                    placeholder="Search devices, addresses, CVEs and pages";
                kbd aria-hidden="true" { "/" }
            }
            (freshness(page))
            details.menu.right {
                summary.button.quiet { "Help" }
                div {
                    a href=(navigation::help(&page.back())) { "About this page" }
                    a href="/console/help" { "Manual" }
                    a href=(page.link("/guides")) { "Response guides" }
                    a href=(page.link("/drills")) { "Drills" }
                }
            }
            button.quiet type="button" data-theme-switch aria-label="Switch between light and dark" {
                (icon("M10 4a8 8 0 1 0 10 10 7.5 7.5 0 0 1-10-10"))
            }
            span.user {
                strong {
                    @if let Some(name) = &page.user.person { a href="/console/account" { (name) } }
                    @else if page.user.name == "host" { "Local access" }
                    @else { (page.user.name) }
                }
                small { (roles.join(", ")) }
            }
            // A trusted caller on the node's own host has no session.
            @if page.user.name == "host" {
                a.button.quiet href="/console/sign-in" { "Sign in" }
            } @else {
                form method="post" action="/console/sign-out" { (page.form_state()) button.quiet { "Sign out" } }
            }
        }
    }
}

/// Whether every site in view delivers data.
fn freshness(page: &Page) -> Html {
    let meta = &page.sites.meta;
    let in_view = |site: &SiteView| page.site().is_empty() || site.id.as_str() == page.site();
    let active = |site: &&SiteView| in_view(site) && site.health != SiteHealth::Retired;
    let sites = || page.sites.data.iter().filter(active);
    let total = sites().count();
    let is_partial = |site: &SiteView| meta.partial_sites.contains(&site.id);
    let partial =
        sites().filter(|site| is_partial(site) || site.health == SiteHealth::Blind).count();
    let has_stopped =
        sites().all(|site| matches!(site.health, SiteHealth::Blind | SiteHealth::Silent));
    let has_fault = failed_checks(page)
        .any(|fault| matches!(fault.check.as_str(), "capture" | "disk" | "address"));
    let open = page.faults_in_view().count();
    let (tone, text) = match (total, partial) {
        (0, _) => (Tone::Neutral, "No sites are monitored".to_owned()),
        _ if has_stopped => (Tone::High, "Not capturing".to_owned()),
        (_, 0) if has_fault => (Tone::High, "Data may be missing".to_owned()),
        (_, 0) if open > 0 => {
            let text =
                format!("{} reporting, {}", ui::plural(total, "site"), ui::plural(open, "warning"));
            (Tone::Medium, text)
        }
        (_, 0) => (Tone::Good, format!("{} reporting", ui::plural(total, "site"))),
        _ => {
            (Tone::High, format!("Data is missing from {partial} of {}", ui::plural(total, "site")))
        }
    };
    html! {
        div.freshness {
            a.signal.(tone) href=(page.link("/coverage")) { (text) }
            small { (ui::time(meta.as_of)) }
        }
    }
}

fn failed_checks(page: &Page) -> impl Iterator<Item = &Fault> {
    page.faults_in_view().filter(|fault| fault.failed)
}

/// The first failed check with its remedy.
fn failed_check(page: &Page) -> Html {
    let others = failed_checks(page).skip(1).count();
    html! {
        @if let Some(fault) = failed_checks(page).next() {
            p.lag.signal.high { span {
                (page.fault(fault)) " "
                @if page.may("GET", "/cluster") {
                    a href="/console/admin/health" { @if others > 0 { (ui::plural(others, "more failed check")) } @else { "All checks" } }
                }
            } }
        }
    }
}

/// Says so if the page's data may be older than its time.
fn lag(page: &Page) -> Html {
    let staleness = page.sites.meta.staleness_ms.unwrap_or(0);
    html! {
        @if page.may_be_stale() {
            p.lag.signal.high { "The cluster has no leader or this node lags: data may be outdated and changes may fail" }
        } @else if staleness > STALE_MS {
            p.lag.signal.high { "This node is " (ui::duration(staleness / 1000)) " behind" }
        } @else if page.is_updating() {
            p.lag.signal.neutral { "An update is under way: some results are older. Reload to see it" }
        }
    }
}

impl Page {
    /// The failed checks and then the warnings, of the whole server and the chosen site.
    pub(crate) fn faults_in_view(&self) -> impl Iterator<Item = &Fault> {
        let in_view = |site: &str| self.site().is_empty() || site == self.site();
        let all = self.faults.iter().flat_map(|answer| &answer.faults);
        all.filter(move |fault| fault.site.as_ref().is_none_or(|site| in_view(site.as_str())))
    }

    /// A fault's site, cause and remedy.
    pub(crate) fn fault(&self, fault: &Fault) -> Html {
        html! {
            @if let Some(site) = &fault.site { (self.site_title(site)) ": " }
            (ui::sentence(&self.prose(&fault.message))) ". "
            (ui::advice(self, &ui::sentence(&fault.remedy))) "."
        }
    }
}
