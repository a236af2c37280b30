//! The manual, with its navigation and search.

use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::IntoResponse;

use crate::manual::{self, Article, INDEX};
use crate::prelude::*;

const HITS_SHOWN: usize = 30;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/help", get(async |page: Page| show(page, Path(INDEX.to_owned())).await))
        .route("/console/help/{*name}", get(show))
}

fn navigation(page: &Page, current: &str) -> Html {
    let parts = Article::named(INDEX).map(|index| index.parts()).unwrap_or_default();
    let is_current = |address: &String| *address == manual::address(current);
    html! {
        nav.manual-index aria-label="Manual" {
            button.small.toggle type="button" aria-expanded="false" data-toggle { "Contents and search" }
            form role="search" aria-label="Manual" action="/console/help" {
                input type="search" name="q" value=(page.query("q")) aria-label="Search the manual" placeholder="Search the manual";
            }
            @for (index, (part, links)) in parts.iter().enumerate() {
                details open[links.iter().any(|(_, address)| is_current(address)) || current == INDEX && index < 2] {
                    summary { (part) }
                    @for (title, address) in links { a href=(address) aria-current=[is_current(address).then_some("page")] { (title) } }
                }
            }
        }
    }
}

fn results(text: &str) -> Html {
    let hits = manual::search(text);
    html! {
        @if hits.is_empty() { (ui::empty("No section has all of these words", "")) }
        ul.list { @for hit in hits.iter().take(HITS_SHOWN) {
            li { a href=(hit.address) { (hit.page) @if hit.heading != hit.page { " › " (hit.heading) } } small { (hit.excerpt) "…" } }
        } }
        @if hits.len() > HITS_SHOWN { p.muted { "These are the best " (HITS_SHOWN) " of " (hits.len()) " sections." } }
    }
}

async fn show(page: Page, Path(name): Path<String>) -> Reply {
    if let Some(picture) = manual::file(&name).filter(|_| name.starts_with("pictures/")) {
        return Ok((
            [(CONTENT_TYPE, "image/png"), (CACHE_CONTROL, "private, max-age=3600")],
            picture,
        )
            .into_response());
    }
    let article =
        Article::named(&name).ok_or_else(|| Failure::not_found("The manual has no such page."))?;
    let sections = article.sections();
    let main: Vec<_> = sections.iter().filter(|section| section.is_main && name != INDEX).collect();
    let (title, body) = match page.query("q") {
        "" => (
            sections.first().map_or("Manual", |title| &title.heading),
            html! {
                @if main.len() > 3 { nav.contents aria-label="On this page" { @for section in main { a href={ "#" (section.anchor) } { (section.heading) } } } }
                (article.html())
            },
        ),
        text => ("Search the manual", results(text)),
    };
    page.render(
        title,
        html! { div.book { (navigation(&page, article.name())) article.card.manual { (body) } } },
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::testing::{FakeApi, MARKUP};

    fn values<'a>(html: &'a str, attribute: &str) -> Vec<&'a str> {
        html.split(&format!(" {attribute}=\""))
            .skip(1)
            .filter_map(|rest| rest.split('"').next())
            .collect()
    }

    #[tokio::test]
    async fn every_link_anchor_and_picture_of_the_served_manual_leads_somewhere() {
        let (api, mut pages) = (FakeApi::new(), BTreeMap::new());
        for address in Article::all().map(|article| manual::address(article.name())) {
            pages.insert(address.clone(), api.get(&address).await.body);
        }
        let mut links: Vec<_> = crate::navigation::HELP
            .iter()
            .map(|(page, section)| (*page, manual::address(section)))
            .collect();
        for (address, html) in &pages {
            assert!(!html.contains(" style=\""), "{address}");
            let targets = values(html, "href").into_iter().map(|to| {
                if to.starts_with('#') { format!("{address}{to}") } else { to.to_owned() }
            });
            links.extend(
                targets
                    .filter(|to| to.starts_with("/console/help") && !to.contains('?'))
                    .map(|to| (address.as_str(), to)),
            );
            for picture in
                values(html, "src").into_iter().filter(|to| !to.starts_with("/console/assets"))
            {
                assert!(api.get(picture).await.body.contains("PNG"), "{address}: {picture}");
            }
        }
        let is_broken = |to: &str| {
            let (page, anchor) = to.split_once('#').unwrap_or((to, "content"));
            pages.get(page).is_none_or(|html| !values(html, "id").contains(&anchor))
        };
        let broken: Vec<_> = links.iter().filter(|(_, to)| is_broken(to)).collect();
        let unlisted: Vec<_> = pages
            .keys()
            .filter(|page| links.iter().all(|(from, to)| from == page || to != *page))
            .collect();
        assert!(
            pages.len() > 50 && broken.is_empty() && unlisted.is_empty(),
            "{broken:#?} {unlisted:?}"
        );
    }

    #[tokio::test]
    async fn search_finds_a_section_and_only_the_manuals_files_are_served() {
        let api = FakeApi::new();
        api.get("/console/help?q=Patient+PRIVACY")
            .await
            .assert_has("/console/help/administer/privacy#patient-privacy");
        api.get(&Link::console("/help").with("q", MARKUP).to_string()).await.assert_escaped();
        for path in ["..%2FREADME", "pictures/..%2F..%2FCargo.toml", "nothing"] {
            assert_eq!(api.get(&format!("/console/help/{path}")).await.status, 404, "{path}");
        }
    }
}
