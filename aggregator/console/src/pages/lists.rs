//! The one component that draws every list of `/lists`. A page adds its heading and its bulk actions.
//!
//! The API reads and words the filter, so nothing here knows a list's fields.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use axum::response::IntoResponse;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::envelope::{self, Meta};
use wardmesh_model::inventory::devices::DeviceView;
use wardmesh_model::lists::{ListField, ListKind, ListPage, ListRow, ListSummary, ListTerm};

use super::work::views;
use crate::api::Answer;
use crate::page::ROWS_PER_PAGE;
use crate::prelude::*;

mod bar;
mod cells;
pub(crate) mod export;
mod kinds;
mod part;
mod table;

pub(crate) use kinds::*;
pub(super) use part::{Part, Supplement};

/// The parameters of a list's address that are no part of its query.
const OF_THE_PAGE: [&str; 8] = ["add", "all", "edit", "open", "suggest", "typed", "view", "watch"];

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/lists/{list}", get(show))
        .route("/console/lists/{list}/export", get(export::download))
}

/// One page of a list.
pub(crate) struct List<'a> {
    page: &'a Page,
    kind: &'static Kind,
    part: Part,
    /// Columns that the page adds.
    pub(super) supplements: Vec<Supplement>,
    /// `None` after a mistake.
    pub(super) answer: Option<ListPage>,
    /// The finding of each row that has one, by the row's ID.
    findings: BTreeMap<String, FindingView>,
    schemas: Vec<ListKind>,
    /// The address that was asked for.
    asked: Link,
    mistake: Option<Failure>,
    /// The filter as it was typed, if the rows are those of a corrected one.
    pub(super) typed: Option<String>,
}

/// The term that selects exactly one value of a field.
pub(super) fn term(field: &str, value: &str) -> String {
    let is_plain =
        !value.is_empty() && value.chars().all(|one| one.is_ascii_lowercase() || one == '_');
    match is_plain {
        true => format!("{field}:{value}"),
        false => format!("{field}:\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\"")),
    }
}

/// Without a term, the list's default would apply.
fn filter_of<'t>(terms: impl Iterator<Item = &'t str>) -> String {
    let text = Vec::from_iter(terms.filter(|term| !term.is_empty())).join(" ");
    if text.is_empty() { "*".to_owned() } else { text }
}

/// An address with the console's default columns, unless it has its own. The API chooses those of a list by age.
fn with_columns(kind: &Kind, address: Link) -> Link {
    let has_own =
        ["columns", "first_seen_since"].iter().any(|name| !address.value(name).is_empty());
    if has_own || address.value("sort").ends_with("first_seen") {
        return address;
    }
    // A reader who filters by firmware compares versions.
    let is_by_firmware =
        address.value("filter").contains("firmware") || !address.value("firmware").is_empty();
    match is_by_firmware {
        true => {
            address.with("columns", kind.columns.replace("main_reason,model", "model,firmware"))
        }
        false => address.with("columns", kind.columns),
    }
}

/// Whether a term selects a value of a field, alone or among others.
fn asks_for(term: &ListTerm, field: &str, value: &str) -> bool {
    let mut values = term.text.split([':', ',']).skip(1);
    term.field == field
        && !term.negated
        && values.any(|one| one.trim_matches('"').eq_ignore_ascii_case(value))
}

/// Names the device in each term that has one device ID. An unknown ID stays.
async fn name_devices(page: &Page, terms: &mut [ListTerm]) {
    for term in terms {
        if let [id] =
            term.words.split(' ').filter(|word| word.starts_with("dev_")).collect::<Vec<_>>()[..]
            && let Ok(device) = page.get::<DeviceView>(Link::api("/devices").join(id)).await
        {
            term.words = term.words.replace(id, &device.display_name);
            term.label = term.label.trim_end_matches(" ID").into();
        }
    }
}

fn take_findings(rows: &mut [ListRow]) -> Result<BTreeMap<String, FindingView>, Failure> {
    let records = rows.iter_mut().filter_map(|row| Some((row.finding.take()?, row.id.clone())));
    records.map(|(record, id)| Ok((id, Answer(record).read()?))).collect()
}

/// The values of a row's field. There are none if the row lacks the field.
fn values<'r>(row: &'r ListRow, field: &str) -> &'r [Value] {
    row.values.get(field).map_or(&[], Vec::as_slice)
}

/// The first of them, if it is text, or else `""`.
pub(super) fn first_value<'r>(row: &'r ListRow, field: &str) -> &'r str {
    values(row, field).first().and_then(Value::as_str).unwrap_or_default()
}

/// All of them as people read them, separated by commas.
fn words(row: &ListRow, field: &str) -> String {
    row.cells.get(field).map_or_default(|words| words.join(", "))
}

impl<'a> List<'a> {
    pub(super) async fn read(page: &'a Page, kind: &'static Kind) -> Result<Self, Failure> {
        Self::read_part(page, Part::whole(kind), page.query("cursor")).await
    }

    pub(super) async fn read_part(
        page: &'a Page,
        part: Part,
        cursor: &str,
    ) -> Result<Self, Failure> {
        let kind = part.kind;
        let rows = |link: Link| {
            link.with("with", kind.further_fields)
                .with("limit", ROWS_PER_PAGE)
                .with("cursor", cursor)
        };
        let mut asked = part.address(page);
        let (mut answer, mistake) = match part.fetch(page, &asked, rows).await {
            Err(failure) if failure.code == "invalid-parameter" => (None, Some(failure)),
            answer => (Some(answer?), None),
        };
        let mut typed = None;
        let mut findings = BTreeMap::new();
        if let Some(answer) = &mut answer {
            if let Some(corrected) = &answer.summary.corrected {
                let address = normalised(&part.home, &asked, &answer.summary);
                typed = Some(address.value("filter").to_owned());
                asked = address.with("filter", corrected);
                *answer = part.fetch(page, &asked, rows).await?;
            }
            name_devices(page, &mut answer.summary.terms).await;
            findings = take_findings(&mut answer.data)?;
        }
        let schemas: envelope::List<ListKind> = page.get(Link::api("/lists")).await?;
        Ok(Self {
            page,
            kind,
            part,
            supplements: Vec::new(),
            answer,
            findings,
            schemas: schemas.data,
            asked,
            mistake,
            typed,
        })
    }

    pub(super) const fn has_mistake(&self) -> bool {
        self.mistake.is_some()
    }

    /// Empty after a mistake.
    pub(super) fn summary(&self) -> &ListSummary {
        static EMPTY: LazyLock<ListSummary> = LazyLock::new(ListSummary::default);
        self.answer.as_ref().map_or(&EMPTY, |answer| &answer.summary)
    }

    pub(super) fn rows(&self) -> &[ListRow] {
        self.answer.as_ref().map_or(&[], |answer| &answer.data)
    }

    /// `None` after a mistake.
    pub(super) fn meta(&self) -> Option<&Meta> {
        self.answer.as_ref().map(|answer| &answer.meta)
    }

    pub(super) fn total(&self) -> usize {
        self.summary().total
    }

    fn terms(&self) -> &[ListTerm] {
        &self.summary().terms
    }

    /// Whether the reader chose other columns than the default ones.
    fn has_chosen_columns(&self) -> bool {
        !["", self.kind.columns].contains(&self.asked.value("columns"))
    }

    fn shows_column(&self, name: &str) -> bool {
        self.summary().columns.iter().any(|column| column.name == name)
    }

    fn filters_by(&self, field: &str) -> bool {
        self.terms().iter().any(|term| term.field == field)
    }

    pub(super) fn asks_for(&self, field: &str, value: &str) -> bool {
        self.terms().iter().any(|term| asks_for(term, field, value))
    }

    /// Its address, with released parameters as terms.
    fn here(&self) -> Link {
        normalised(&self.part.home, &self.asked, self.summary())
    }

    /// Its address with some terms instead of those that `is_dropped` picks.
    pub(super) fn refined(&self, is_dropped: impl Fn(&ListTerm) -> bool, added: &str) -> Link {
        let kept =
            self.terms().iter().filter(|term| !is_dropped(term)).map(|term| term.text.as_str());
        self.here().with("filter", filter_of(kept.chain([added])))
    }

    /// Adds the parameters that select its rows.
    pub(super) fn selection(&self, link: Link) -> Link {
        let here = self.here();
        link.with("filter", here.value("filter"))
            .with("site", here.value("site"))
            .with("tz", &self.summary().tz)
    }

    /// The menus for views, watches and exports.
    pub(super) async fn actions(&self, shortcuts: &[(&str, Link)]) -> Result<Html, Failure> {
        if self.mistake.is_some() {
            return Ok(Html::default());
        }
        let zoned = self.here().with("tz", &self.summary().tz);
        // An address with released parameters can be saved before the cluster's upgrade too.
        let stored = match (self.kind.name, self.asked.value("filter")) {
            _ if self.typed.is_some() => {
                zoned.clone().with("filter", self.typed.as_deref().unwrap_or_default())
            }
            ("devices", "") => super::inventory::devices::with_listed(self.asked.clone()),
            ("findings", "") => self.asked.clone(),
            _ => zoned.clone(),
        };
        // A watch has the columns of the screen.
        let stored = with_columns(self.kind, stored);
        let own =
            self.kind.shortcuts.iter().map(|(label, filter)| {
                (*label, self.page.link(self.kind.path).with("filter", filter))
            });
        let shortcuts = Vec::from_iter(shortcuts.iter().cloned().chain(own));
        Ok(
            html! { (views::menus(self.page, self.kind.name, &stored, &shortcuts).await?) (self.export_menu()) },
        )
    }

    /// The filter bar and the rows, for a list without bulk actions.
    pub(super) fn whole(&self) -> Html {
        html! { (self.bar()) (self.tools("")) (self.table(None)) }
    }

    /// Gives a page with a mistake that status.
    pub(super) fn reply(&self, page: Reply) -> Reply {
        match &self.mistake {
            Some(mistake) => Ok((mistake.status, page?).into_response()),
            None => page,
        }
    }
}

fn normalised(home: &Link, asked: &Link, summary: &ListSummary) -> Link {
    let names = |fields: &[ListField]| {
        Vec::from_iter(fields.iter().map(|field| field.name.as_str())).join(",")
    };
    let if_asked =
        |name, value: String| if asked.value(name).is_empty() { String::new() } else { value };
    // Several sites are a term.
    let has_one_site = asked.pairs().filter(|(name, _)| *name == "site").count() == 1;
    home.clone()
        .with("filter", filter_of(summary.terms.iter().map(|term| term.text.as_str())))
        .with("site", if has_one_site { asked.value("site") } else { "" })
        .with("group", names(&summary.group))
        .with("sort", if_asked("sort", summary.sort.clone()))
        .with("columns", if_asked("columns", names(&summary.columns)))
        .with("tz", asked.value("tz"))
}

async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let kind = Kind::named(&name)?;
    if let Some(reply) = Part::whole(kind).suggestions(&page).await {
        return reply;
    }
    let Some(frame) = kind.frame else { return Ok(page.redirect(Link::console(kind.path))) };
    let list = List::read(&page, kind).await?;
    list.reply(frame(&page, &list, list.actions(&[]).await?))
}
