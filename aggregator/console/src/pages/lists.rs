//! The one component that draws every list of `/lists`. A page adds its heading and its bulk actions.
//!
//! The API reads and words the filter, so nothing here knows a list's fields.

use axum::response::IntoResponse;

use super::work::views;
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
    /// Null after a mistake.
    pub(super) answer: Value,
    /// The answer of `/lists`.
    schemas: Value,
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
fn asks_for(term: &Value, field: &str, value: &str) -> bool {
    let mut values = term["text"].text().split([':', ',']).skip(1);
    term["field"] == field
        && !term["negated"].flag()
        && values.any(|one| one.trim_matches('"').eq_ignore_ascii_case(value))
}

/// Names the device in each term that has one device ID. An unknown ID stays.
async fn name_devices(page: &Page, answer: &mut Value) {
    let terms = answer.pointer_mut("/summary/terms").and_then(Value::as_array_mut);
    for term in terms.into_iter().flatten() {
        let words = term["words"].text().to_owned();
        if let [id] =
            words.split(' ').filter(|word| word.starts_with("dev_")).collect::<Vec<_>>()[..]
            && let Ok(device) = page.get(Link::api("/devices").join(id)).await
        {
            term["words"] = words.replace(id, ui::device_name(&device)).into();
            term["label"] = term["label"].text().trim_end_matches(" ID").into();
        }
    }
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
            Err(failure) if failure.code == "invalid-parameter" => (Value::Null, Some(failure)),
            answer => (answer?, None),
        };
        let corrected = answer["summary"]["corrected"].as_str().map(str::to_owned);
        let typed = corrected
            .is_some()
            .then(|| normalised(&part.home, &asked, &answer).value("filter").to_owned());
        if let Some(filter) = &corrected {
            asked = normalised(&part.home, &asked, &answer).with("filter", filter);
            answer = part.fetch(page, &asked, rows).await?;
        }
        name_devices(page, &mut answer).await;
        let schemas = page.get(Link::api("/lists")).await?;
        Ok(Self {
            page,
            kind,
            part,
            supplements: Vec::new(),
            answer,
            schemas,
            asked,
            mistake,
            typed,
        })
    }

    pub(super) const fn has_mistake(&self) -> bool {
        self.mistake.is_some()
    }

    fn summary(&self) -> &Value {
        &self.answer["summary"]
    }

    pub(super) fn total(&self) -> u64 {
        self.summary()["total"].number()
    }

    fn terms(&self) -> &[Value] {
        self.summary()["terms"].items()
    }

    /// Whether the reader chose other columns than the default ones.
    fn has_chosen_columns(&self) -> bool {
        !["", self.kind.columns].contains(&self.asked.value("columns"))
    }

    fn shows_column(&self, name: &str) -> bool {
        self.summary()["columns"].items().iter().any(|column| column["name"] == name)
    }

    fn filters_by(&self, field: &str) -> bool {
        self.terms().iter().any(|term| term["field"] == field)
    }

    pub(super) fn asks_for(&self, field: &str, value: &str) -> bool {
        self.terms().iter().any(|term| asks_for(term, field, value))
    }

    /// Its address, with released parameters as terms.
    fn here(&self) -> Link {
        normalised(&self.part.home, &self.asked, &self.answer)
    }

    /// Its address with some terms instead of those that `is_dropped` picks.
    pub(super) fn refined(&self, is_dropped: impl Fn(&Value) -> bool, added: &str) -> Link {
        let kept =
            self.terms().iter().filter(|term| !is_dropped(term)).map(|term| term["text"].text());
        self.here().with("filter", filter_of(kept.chain([added])))
    }

    /// Adds the parameters that select its rows.
    pub(super) fn selection(&self, link: Link) -> Link {
        let here = self.here();
        link.with("filter", here.value("filter"))
            .with("site", here.value("site"))
            .with("tz", self.summary()["tz"].text())
    }

    /// The menus for views, watches and exports.
    pub(super) async fn actions(&self, shortcuts: &[(&str, Link)]) -> Result<Html, Failure> {
        if self.mistake.is_some() {
            return Ok(Html::default());
        }
        let zoned = self.here().with("tz", self.summary()["tz"].text());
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

fn normalised(home: &Link, asked: &Link, answer: &Value) -> Link {
    let summary = &answer["summary"];
    let names = |fields: &Value| {
        Vec::from_iter(fields.items().iter().map(|field| field["name"].text())).join(",")
    };
    let if_asked =
        |name, value: String| if asked.value(name).is_empty() { String::new() } else { value };
    // Several sites are a term.
    let has_one_site = asked.pairs().filter(|(name, _)| *name == "site").count() == 1;
    home.clone()
        .with("filter", filter_of(summary["terms"].items().iter().map(|term| term["text"].text())))
        .with("site", if has_one_site { asked.value("site") } else { "" })
        .with("group", names(&summary["group"]))
        .with("sort", if_asked("sort", summary["sort"].plain()))
        .with("columns", if_asked("columns", names(&summary["columns"])))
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
