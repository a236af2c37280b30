//! The manual's Markdown as HTML, and a search through it.
//!
//! A release build holds the files of `docs/`. A debug build reads them from the clone, so that an edit needs no build.

use std::borrow::Cow;

use pulldown_cmark::{Event, HeadingLevel, Options, Parser, Tag, TagEnd};

use crate::prelude::*;

/// The page that lists all others.
pub(crate) const INDEX: &str = "README";

#[derive(rust_embed::Embed)]
#[folder = "../../docs"]
struct Files;

/// The text under one heading.
#[derive(Default)]
pub(crate) struct Section {
    pub(crate) heading: String,
    pub(crate) anchor: String,
    /// Whether the heading is of the second level.
    pub(crate) is_main: bool,
    pub(crate) text: String,
}

pub(crate) struct Article {
    /// The path under `docs/`, without `.md`.
    name: String,
    source: String,
}

pub(crate) fn file(path: &str) -> Option<Cow<'static, [u8]>> {
    Files::iter().any(|own| own == path).then(|| Files::get(path))?.map(|file| file.data)
}

/// The address of a path under `docs/`, which may have an anchor.
pub(crate) fn address(path: &str) -> String {
    let (file, anchor) = path.split_at(path.find('#').unwrap_or(path.len()));
    match file.trim_end_matches(".md") {
        INDEX => format!("/console/help{anchor}"),
        name => format!("/console/help/{name}{anchor}"),
    }
}

/// A heading's anchor, as GitHub makes it.
fn anchor(heading: &str) -> String {
    heading
        .replace(|c: char| !c.is_alphanumeric() && !" -_".contains(c), "")
        .trim()
        .to_lowercase()
        .replace(' ', "-")
}

impl Article {
    pub(crate) fn named(name: &str) -> Option<Self> {
        let source = String::from_utf8_lossy(&file(&format!("{name}.md"))?).into_owned();
        Some(Self { name: name.to_owned(), source })
    }

    pub(crate) fn all() -> impl Iterator<Item = Self> {
        Files::iter().filter_map(|path| Self::named(path.strip_suffix(".md")?))
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    fn events(&self) -> Parser<'_> {
        Parser::new_ext(&self.source, Options::ENABLE_TABLES)
    }

    /// The first section has the page's title.
    pub(crate) fn sections(&self) -> Vec<Section> {
        let (mut sections, mut is_heading) = (Vec::<Section>::new(), false);
        for event in self.events() {
            if let Event::Start(Tag::Heading { level, .. }) = event {
                is_heading = true;
                sections.push(Section { is_main: level == HeadingLevel::H2, ..Section::default() });
            }
            let Some((section, earlier)) = sections.split_last_mut() else { continue };
            match event {
                Event::End(TagEnd::Heading(_)) => {
                    is_heading = false;
                    let own = anchor(&section.heading);
                    section.anchor = match earlier
                        .iter()
                        .filter(|other| anchor(&other.heading) == own)
                        .count()
                    {
                        0 => own,
                        repeats => format!("{own}-{repeats}"),
                    };
                }
                Event::Text(text) | Event::Code(text) if is_heading => section.heading += &text,
                Event::Text(text) | Event::Code(text) => section.text += &text,
                Event::SoftBreak
                | Event::End(TagEnd::Paragraph | TagEnd::TableCell | TagEnd::Item) => {
                    section.text.push(' ')
                }
                _ => {}
            }
        }
        sections
    }

    /// Where a link of this page leads in the console. `None` for a file of the repository outside the manual.
    fn resolve(&self, target: &str) -> Option<String> {
        if target.starts_with('#')
            || target.starts_with("https://")
            || target.starts_with("http://")
        {
            return Some(target.to_owned());
        }
        let mut path: Vec<_> = self.name.split('/').collect();
        path.pop();
        for part in target.split('/') {
            match part {
                ".." => drop(path.pop()?),
                part => path.push(part),
            }
        }
        Some(address(&path.join("/")))
    }

    /// The index's headings, each with the texts and addresses of its links.
    pub(crate) fn parts(&self) -> Vec<(String, Vec<(String, String)>)> {
        let (mut parts, mut text, mut target) =
            (Vec::<(String, Vec<_>)>::new(), String::new(), None);
        for event in self.events() {
            match event {
                Event::Start(Tag::Heading { .. }) => text.clear(),
                Event::Start(Tag::Link { dest_url, .. }) => {
                    (text, target) = (String::new(), self.resolve(&dest_url))
                }
                Event::Text(words) | Event::Code(words) => text += &words,
                Event::End(TagEnd::Heading(HeadingLevel::H2)) => {
                    parts.push((text.clone(), Vec::new()))
                }
                Event::End(TagEnd::Link) if let Some((_, links)) = parts.last_mut() => {
                    links.extend(target.take().map(|to| (text.clone(), to)))
                }
                _ => {}
            }
        }
        parts
    }

    /// The page below its title. HTML in the source stays text.
    pub(crate) fn html(&self) -> Html {
        let (mut anchors, mut is_linked) =
            (self.sections().into_iter().skip(1).map(|section| section.anchor), true);
        let body = self
            .events()
            .skip_while(|event| !matches!(event, Event::End(TagEnd::Heading(_))))
            .skip(1);
        let events = body.filter_map(|event| {
            Some(match event {
                Event::Start(Tag::Heading { level, classes, attrs, .. }) => {
                    Event::Start(Tag::Heading {
                        level,
                        id: anchors.next().map(Into::into),
                        classes,
                        attrs,
                    })
                }
                Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
                    let target = self.resolve(&dest_url);
                    is_linked = target.is_some();
                    Event::Start(Tag::Link { link_type, dest_url: target?.into(), title, id })
                }
                Event::End(TagEnd::Link) if !is_linked => return None,
                Event::Start(Tag::Image { link_type, dest_url, title, id }) => {
                    Event::Start(Tag::Image {
                        link_type,
                        dest_url: self.resolve(&dest_url).unwrap_or_default().into(),
                        title,
                        id,
                    })
                }
                // What scrolls sideways must take the keyboard's focus.
                Event::Start(Tag::CodeBlock(_)) => Event::Html("<pre tabindex=\"0\"><code>".into()),
                // An alignment would become an inline style, which the console's security policy forbids.
                Event::Start(Tag::Table(_)) => Event::Start(Tag::Table(Vec::new())),
                Event::Html(text) | Event::InlineHtml(text) => Event::Text(text),
                other => other,
            })
        });
        let mut html = String::new();
        pulldown_cmark::html::push_html(&mut html, events);
        Html::from_already_escaped(
            html.replace("<table>", "<div class=\"scroll\" tabindex=\"0\"><table>")
                .replace("</table>", "</table></div>"),
        )
    }
}

/// A section that has every word of a search.
pub(crate) struct Hit {
    pub(crate) address: String,
    pub(crate) page: String,
    pub(crate) heading: String,
    pub(crate) excerpt: String,
}

/// Words in a heading count most, and pages for developers come last.
pub(crate) fn search(text: &str) -> Vec<Hit> {
    let words: Vec<_> = text.split_whitespace().take(8).map(str::to_ascii_lowercase).collect();
    let mut hits = Vec::new();
    for article in Article::all().filter(|article| article.name != INDEX && !words.is_empty()) {
        let sections = article.sections();
        let page = sections.first().map(|title| title.heading.clone()).unwrap_or_default();
        for Section { heading, anchor, text, .. } in sections {
            let (head, body) = (heading.to_ascii_lowercase(), text.to_ascii_lowercase());
            let scores = words.iter().map(|word| {
                20 * usize::from(head.contains(word)) + body.matches(word).count().min(5)
            });
            if scores.clone().all(|score| score > 0) {
                let start = body
                    .find(&words[0])
                    .and_then(|at| body[..at].rfind(". "))
                    .map_or(0, |end| end + 2);
                let address = address(&if heading == page {
                    article.name.clone()
                } else {
                    format!("{}#{anchor}", article.name)
                });
                let rank = (
                    article.name.starts_with("develop/"),
                    std::cmp::Reverse(scores.sum::<usize>()),
                );
                hits.push((
                    rank,
                    Hit {
                        address,
                        page: page.clone(),
                        heading,
                        excerpt: format!("{:.200}", &text[start..]),
                    },
                ));
            }
        }
    }
    hits.sort_by_key(|(rank, _)| *rank);
    hits.into_iter().map(|(_, hit)| hit).collect()
}
