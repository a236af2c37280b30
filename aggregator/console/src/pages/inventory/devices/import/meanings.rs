//! Asks what a list's unknown statuses and most frequent descriptions mean.

use wardmesh_model::inventory::equipment_import::{ImportView, UsageView};

use crate::pages::parts;
use crate::prelude::*;

/// The API's parameters, which are also the names of the controls. Each value is `TEXT=MEANING`.
const PARAMETERS: [&str; 2] = ["status", "class"];

const STATUSES: [(&str, &str); 4] = [
    ("in-service", "In service"),
    ("out-of-service", "Out of service for now"),
    ("retired", "Retired for good"),
    ("planned", "Not delivered yet"),
];

/// Adds the form's meanings in a fixed order, so that equal choices give equal links.
pub(super) fn add_to(link: Link, form: &Form) -> Link {
    PARAMETERS.iter().fold(link, |link, name| {
        let mut chosen = form.all(name);
        chosen.sort_unstable();
        chosen.into_iter().fold(link, |link, pair| link.and(name, pair))
    })
}

/// One kind of text to explain.
struct Topic<'a> {
    parameter: &'static str,
    title: &'static str,
    /// The treatment of the rows whose text has no meaning.
    unanswered: &'static str,
    texts: &'a [UsageView],
    meanings: Vec<(String, String)>,
}

pub(super) async fn cards(
    page: &Page,
    form: &Form,
    result: Option<&ImportView>,
) -> Result<Html, Failure> {
    let statuses = Topic {
        parameter: "status",
        title: "Statuses",
        unanswered: "Unknown: stays in service",
        texts: result.map_or_default(|result| result.statuses.as_slice()),
        meanings: STATUSES.map(|(value, label)| (value.to_owned(), label.to_owned())).into(),
    };
    let described = result.map_or_default(|result| result.descriptions.as_slice());
    let mut classes = vec![("none".to_owned(), "None of these".to_owned())];
    if !described.is_empty() {
        classes.extend(parts::classes(page).await?);
    }
    let descriptions = Topic {
        parameter: "class",
        title: "Descriptions",
        unanswered: "No class yet",
        texts: described,
        meanings: classes,
    };
    Ok(html! { (statuses.card(form)) (descriptions.card(form)) })
}

impl Topic<'_> {
    fn card(&self, form: &Form) -> Html {
        let chosen = form.all(self.parameter);
        let is_about = |pair: &str, one: &UsageView| {
            pair.rsplit_once('=').is_some_and(|(text, _)| one.text == text)
        };
        let table = Table::new(self.title).columns(&["In the file", "Means"]).numbers(&["Rows"]);
        let table = table.rows(self.texts, |one| {
            html! {
                td { (one.text) }
                td { (self.choice(one, chosen.iter().copied().find(|pair| is_about(pair, one)))) }
                td.num { (ui::number(one.rows)) }
            }
        });
        html! {
            @if !self.texts.is_empty() { (ui::card(self.title, table)) }
            @for pair in chosen.iter().filter(|pair| !self.texts.iter().any(|one| is_about(pair, one))) {
                (ui::hidden(self.parameter, pair))
            }
        }
    }

    /// The empty option leaves the text as the list remembers it.
    fn choice(&self, one: &UsageView, chosen: Option<&str>) -> Html {
        let text = &one.text;
        let remembered =
            self.meanings.iter().find(|(value, _)| one.meaning.as_ref() == Some(value));
        html! {
            select name=(self.parameter) aria-label={ "Meaning of " (text) } {
                option value="" {
                    @match (chosen, remembered) {
                        (Some(_), _) => "As before",
                        (None, Some((_, label))) => { (label) " (chosen earlier)" }
                        (None, None) => (self.unanswered),
                    }
                }
                @for (value, label) in &self.meanings {
                    @let pair = format!("{text}={value}");
                    option value=(pair) selected[chosen == Some(&pair)] { (label) }
                }
            }
        }
    }
}
