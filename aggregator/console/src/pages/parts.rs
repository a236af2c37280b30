//! Fields and blocks that the workflow screens share.

use serde::de::{DeserializeOwned, IgnoredAny};
use wardmesh_model::envelope::Meta;
use wardmesh_model::inventory::devices::lookup::DeviceClasses;
use wardmesh_model::sets::Feed;
use wardmesh_model::vulnerabilities::feeds::Feeds;
use wardmesh_model::vulnerabilities::risks::RankedAction;

use crate::api::Answer;
use crate::prelude::*;

/// Values of the API's `since` parameter.
pub(super) const PERIODS: [(&str, &str); 6] = [
    ("-1h", "Last hour"),
    ("-12h", "Last 12 hours"),
    ("-24h", "Last 24 hours"),
    ("-7d", "Last 7 days"),
    ("-14d", "Last 14 days"),
    ("-30d", "Last 30 days"),
];
pub(super) const SEVERITIES: [&str; 5] = ["critical", "high", "medium", "low", "informational"];

/// Pages that [`list_where`] skips for one view before it leaves the rest to the pager.
const SKIPPED_PAGES_MAX: usize = 10;

pub(super) fn reason() -> Field<'static> {
    Field::new("reason", "Reason").placeholder("For the audit log")
}

/// The choice of one site.
pub(super) fn one_site(page: &Page) -> Html {
    let field = Field::new("site", "Site").value(page.site()).required();
    let field = if page.sites.data.len() == 1 { field } else { field.placeholder("Choose a site") };
    field.select(page.site_options())
}

/// The choice of one site or all. A site-scoped visitor cannot act for all.
pub(super) fn any_site(page: &Page) -> Html {
    if page.user.sites.is_some() {
        return one_site(page);
    }
    Field::new("site", "Site")
        .value(page.site())
        .placeholder("All sites")
        .select(page.site_options())
}

/// Checkboxes named `sites`.
pub(super) fn some_sites(page: &Page) -> Html {
    chosen_sites(page, |id| id == page.site())
}

pub(super) fn chosen_sites(page: &Page, is_chosen: impl Fn(&str) -> bool) -> Html {
    html! {
        @if !page.sites.data.is_empty() {
            fieldset.choices {
                legend { "Limit to sites " small { "Leave empty for all sites." } }
                @for (id, title) in page.site_options() { (Field::new("sites", title).value(id).checkbox(is_chosen(id))) }
            }
        }
    }
}

/// The titles of some sites, where none means all.
pub(super) fn scope(page: &Page, sites: &[impl AsRef<str>]) -> String {
    if sites.is_empty() { "All sites".to_owned() } else { page.site_titles(sites) }
}

/// Whether a [`scope`] includes the site in the picker.
pub(super) fn in_view(page: &Page, sites: &[impl AsRef<str>]) -> bool {
    page.site().is_empty()
        || sites.is_empty()
        || sites.iter().any(|site| site.as_ref() == page.site())
}

/// Like [`Page::list`], with a filter that the API lacks.
pub(super) async fn list_where<T: DeserializeOwned>(
    page: &Page,
    source: Link,
    keep: impl Fn(&T) -> bool,
) -> Result<List<T>, Failure> {
    let (mut list, mut skipped) = (page.list(source.clone()).await?, 0);
    loop {
        let length = list.data.len();
        list.data.retain(&keep);
        let next = list.page.next.text();
        if next.is_empty() || !list.data.is_empty() || skipped == SKIPPED_PAGES_MAX {
            return Ok(list);
        }
        list = page.take(source.clone().with("cursor", next), length.max(1)).await?;
        skipped += 1;
    }
}

/// The options of a device class select.
pub(super) async fn classes(page: &Page) -> Result<Vec<(String, String)>, Failure> {
    let DeviceClasses { classes } = page.get(Link::api("/devices/classes")).await?;
    Ok(classes.iter().map(|class| (class.clone(), ui::label(class))).collect())
}

/// Tabs between console paths.
pub(super) fn tabs(page: &Page, current: &str, views: &[(&str, &'static str)]) -> Html {
    ui::tabs("Views", views.iter().map(|&(label, path)| (label, page.link(path), label == current)))
}

pub(super) fn bullets(page: &Page, texts: &[String]) -> Html {
    html! { @if !texts.is_empty() { ul { @for text in texts { li { (ui::advice(page, &ui::sentence(text))) } } } } }
}

/// A notice with a list. Nothing for an empty one.
pub(super) fn warnings(page: &Page, title: &str, texts: &[String]) -> Html {
    html! { @if !texts.is_empty() { (ui::notice(Tone::Medium, title, bullets(page, texts))) } }
}

/// Titled lists for one notice. Empty ones are left out.
pub(super) fn sections(page: &Page, lists: &[(&str, &[String])]) -> Html {
    html! { @for (title, texts) in lists { @if !texts.is_empty() { p.part { strong { (title) } } (bullets(page, texts)) } } }
}

/// The coverage of a list of exposures.
pub(super) async fn coverage(page: &Page, exposures: Link) -> Result<Html, Failure> {
    let list: List<IgnoredAny> = page.get(exposures.with("limit", 1)).await?;
    Ok(ui::coverage(page, list.meta.coverage.as_deref()))
}

/// Whether the feeds have any advisory or CVE record.
pub(crate) fn has_advisories(feeds: &Feeds) -> bool {
    let mut all = feeds.feeds.iter();
    all.any(|one| matches!(one.feed, Feed::Csaf | Feed::Nvd | Feed::Osv) && one.entries > 0)
}

pub(super) fn patient_safety(advice: impl maud::ToHtml) -> Html {
    ui::notice(Tone::High, "Patient safety", advice)
}

/// The devices that need a remedy of `/risks/actions`.
pub(super) fn remedy_devices(page: &Page, remedy: &RankedAction) -> Link {
    page.link("/devices").with("remedy", &remedy.key)
}

/// The key of a remedy in words.
pub(super) fn remedy_name(key: &str) -> String {
    let key = key.rsplit_once('#').map_or(key, |(start, _)| start);
    match key.split_once(':') {
        Some(("investigate", rule)) => format!("Investigate “{}”", ui::rule_name(rule)),
        _ => ui::sentence(&key.replace([':', '_'], " ").replace('@', " to ")),
    }
}

/// The devices that need a remedy, such as `12 infusion pumps`.
pub(crate) fn remedy_units(remedy: &RankedAction) -> String {
    let count = remedy.devices;
    let noun = remedy.noun.or_text("device");
    match remedy.listed == count {
        true => ui::plural(count, &format!("listed {noun}")),
        false => ui::plural(count, noun),
    }
}

/// A link to the advisory or the whole software that a disposition is about.
pub(super) fn decided_about(page: &Page, subject: &str) -> Html {
    match subject.strip_prefix("software:") {
        Some(name) => {
            html! { a href=(page.link("/vulnerabilities").with("software", name)) { "All vulnerabilities of " (name) } }
        }
        None => html! { a.nowrap href=(page.link("/vulnerabilities").join(subject)) { (subject) } },
    }
}

/// A link to a web address from an imported document. Any other scheme stays text.
pub(super) fn external(page: &Page, url: &str) -> Html {
    html! {
        @if url.starts_with("https://") || url.starts_with("http://") {
            a.anywhere href=(url) rel="noreferrer" { (url) }
        } @else { (ui::advice(page, url)) }
    }
}

/// A button that makes a change after asking `question`, unless that is empty.
pub(super) fn action(page: &Page, to: Link, label: &str, question: &str) -> Html {
    page.form(to, html! { button.small data-confirm=(question) { (label) } })
}

/// A secret in the answer to a form. Reloading returns to the list instead of creating another.
pub(super) fn shown_once(page: &Page, title: &str, secret: &str, advice: Html) -> Html {
    html! {
        div data-url=(page.back()) {
            (ui::card(title, html! {
                (ui::code(secret))
                p { strong { "Copy it now: it is not shown again. " } (advice) }
                p { a.button href=(page.back()) { "Done" } }
            }))
        }
    }
}

/// Values separated by commas or white space.
pub(super) fn words(text: &str) -> Vec<&str> {
    text.split(|c: char| c == ',' || c.is_whitespace()).filter(|word| !word.is_empty()).collect()
}

pub(super) fn lines(text: &str) -> Vec<&str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty()).collect()
}

/// A JSON object of those named fields that are filled in.
pub(super) fn filled(form: &Form, names: &[&str]) -> Value {
    names.iter().filter_map(|name| Some((*name, form.optional(name)?))).collect()
}

pub(super) fn integer(form: &Form, name: &str) -> Result<Option<u64>, Failure> {
    let parse = |text: &str| {
        text.parse().map_err(|_| {
            Failure::invalid(format!(
                "{} must be a whole number, not '{text:.40}'.",
                ui::label(name)
            ))
        })
    };
    form.optional(name).map(parse).transpose()
}

/// Passes an uploaded file to an import route, which detects its format.
pub(super) async fn import(page: &Page, to: Link, upload: &Upload) -> Result<Answer, Failure> {
    if upload.bytes.is_empty() {
        return Err(Failure::invalid("Choose a file that is not empty."));
    }
    page.send_bytes(
        "POST",
        to,
        &[("content-type", "application/octet-stream")],
        upload.bytes.clone(),
    )
    .await
}

/// Confirms an import. Remarks get a page of their own, because they may not fit in a URL.
pub(super) fn imported(page: &Page, summary: &str, remarks: &[String]) -> Reply {
    if remarks.is_empty() {
        return page.done(page.back(), summary);
    }
    page.render(
        "Import finished",
        html! {
            div role="status" data-url=(page.back()) { (warnings(page, summary, remarks)) }
            p { a.button href=(page.back()) { "Done" } }
        },
    )
}

pub(super) fn uploaded_text(upload: &Upload) -> Result<&str, Failure> {
    let text = str::from_utf8(&upload.bytes).map(|text| text.trim_start_matches('\u{feff}'));
    text.map_err(|_| {
        Failure::invalid("The file is not UTF-8 text. Unpack it, or save it as UTF-8.")
    })
}

/// The field `name` as a path segment. Browsers would resolve `.` and `..` in a link to it.
pub(super) fn name(form: &Form) -> Result<&str, Failure> {
    let name = form.optional("name").filter(|name| !matches!(*name, "." | ".."));
    name.ok_or_else(|| Failure::invalid("Enter a name with at least one letter or digit."))
}

/// The age of an answer that may have been reused.
pub(crate) fn computed(page: &Page, meta: &Meta) -> Html {
    html! { small { "Computed " (ui::ago(page, meta.as_of)) } }
}
