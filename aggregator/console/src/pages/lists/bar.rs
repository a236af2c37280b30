//! The controls above a list: the filter's chips, the count, and the choice of groups and columns.

use maud::ToHtml;
use wardmesh_model::lists::{ListField, ListTerm};

use super::{List, asks_for};
use crate::pages::inventory::devices::RETIREMENT;
use crate::prelude::*;

/// The limit of a term about devices, if its answer depends on one.
fn caveat(term: &ListTerm) -> Option<&'static str> {
    Some(match term.field.as_str() {
        _ if asks_for(term, "state", "retired") || asks_for(term, "lifecycle", "retired") => {
            RETIREMENT
        }
        "service" | "internet" => "Only traffic that reached a sensor counts.",
        "firmware" => "Devices whose firmware is unknown may have this version too.",
        "seen" if selects_silence(term) => "A device is also silent if no sensor sees its network.",
        "support_ends" => "Only systems and models with a known end of support have this date.",
        _ => return None,
    })
}

/// Whether a term about `seen` selects the devices that were not seen lately, or never.
fn selects_silence(term: &ListTerm) -> bool {
    let condition = term.text.split_once(':').map_or("", |(_, value)| value);
    let is_span = condition.ends_with(char::is_alphabetic);
    // A span counts back from now, and a date does not.
    let is_older = condition.starts_with(if is_span { '>' } else { '<' });
    is_older != term.negated
}

/// The fields of a row, or of one of its related devices: each name with its label.
struct FieldSet<'a> {
    title: &'a str,
    fields: Vec<(String, &'a str)>,
}

/// A form that leads to an address, with the parameters that its controls add.
fn form(to: &Link, class: &str, body: Html) -> Html {
    html! { form.(class) method="get" action=(to.path()) { @for (name, value) in to.pairs() { (ui::hidden(name, value)) } (body) } }
}

impl List<'_> {
    pub(in crate::pages) fn bar(&self) -> Html {
        let here = if self.mistake.is_some() { self.asked.clone() } else { self.here() };
        let is_text = self.mistake.is_some() || !self.page.query("edit").is_empty();
        let base = if is_text { here.clone().with("filter", "*") } else { here.clone() };
        let suggestions = match self.kind.is_part {
            true => base.clone(),
            false => base.at(Link::console("/lists").join(self.kind.name)),
        };
        let text = Some(here.value("filter")).filter(|text| is_text && *text != "*");
        html! {
            (form(&base, "filter-bar", html! {
                (ui::icon("M4 6h16M7 12h10M10 18h4"))
                @for term in self.terms().iter().filter(|_| !is_text) {
                    a.chip.negated[term.negated] href=(self.refined(|one| one.text == term.text, "")) {
                        span.sr-only { "Remove filter " } (term.label) " " b { (term.words) }
                    }
                }
                div.entry {
                    input #filter name="add" value=[text] autofocus[is_text] autocomplete="off" autocapitalize="off" spellcheck="false"
                        aria-label="Add a filter" aria-keyshortcuts="f" placeholder="Add a filter, or search" data-suggestions=(suggestions.with("suggest", 1));
                }
                button.quiet.small { "Apply" }
                a.button.quiet.small href=(crate::manual::address("reference/filters.md")) { "Syntax" }
            }))
            @if let Some(mistake) = &self.mistake { (mistake) p { a href=(self.part.home.clone().with("site", self.page.site())) { "Start again" } } }
        }
    }

    /// `extra` stands beside the count.
    pub(in crate::pages) fn tools(&self, extra: impl ToHtml) -> Html {
        self.tools_with(&extra.to_html())
    }

    fn tools_with(&self, extra: &Html) -> Html {
        if self.mistake.is_some() {
            return Html::default();
        }
        let here = self.here();
        let sets = self.field_sets();
        let of_devices = self.terms().iter().filter(|_| self.kind.name == "devices");
        let mut caveats = Vec::from_iter(of_devices.filter_map(caveat));
        caveats.dedup();
        let is_by_day = self.summary().group.iter().any(|one| one.name == "time");
        caveats.extend(is_by_day.then_some(
            "A connection stands under the day on which it was last seen, with its traffic of the whole period.",
        ));
        html! {
            div.list-tools {
                h2 { (ui::plural(self.total(), self.kind.noun)) }
                (extra)
                @if !self.terms().is_empty() { a.as-text href=(here.clone().with("edit", 1)) title="Edit the filter as text" { code { (here.value("filter")) } } }
                div.row { (self.group_menu(&sets)) (self.column_menu(&sets)) @if self.kind.is_part { (self.export_menu()) } }
            }
            (self.correction())
            @for text in &self.summary().limits { small { (self.page.prose(text)) } }
            @if self.filters_by("exposed") { p { (ui::gap(self.page.link("/coverage"), "Unchecked devices may be vulnerable too")) } }
            @for text in caveats { small { (text) } }
        }
    }

    /// A notice if the rows are those of a corrected filter.
    pub(in crate::pages) fn correction(&self) -> Html {
        html! { @if let Some(typed) = &self.typed { p role="status" {
            "Nothing matches " code { (typed) } ", so this list has the nearest words." @if !self.kind.is_part { " A view or a watch keeps yours." }
        } } }
    }

    /// A list's common fields in their order, and its other ones by label.
    fn ranked_fields(&self, list: &str) -> (Vec<&ListField>, Vec<&ListField>) {
        let Some(schema) = self.schemas.iter().find(|one| one.name == list) else {
            return Default::default();
        };
        let rank = |field: &ListField| schema.common.iter().position(|name| *name == field.name);
        let offered = schema.fields.iter().filter(|field| field.superseded != Some(true));
        let mut fields = Vec::from_iter(offered);
        fields.sort_by_cached_key(|field| (rank(field), field.label.to_lowercase()));
        fields.into_iter().partition(|field| rank(field).is_some())
    }

    fn field_sets(&self) -> Vec<FieldSet<'_>> {
        let (common, others) = self.ranked_fields(self.kind.name);
        let own = [&common[..], &others].concat();
        let (common_of_devices, others_of_devices) = self.ranked_fields("devices");
        let related = own.iter().filter(|field| field.kind == "device").map(|head| {
            let all = common_of_devices
                .iter()
                .chain(&others_of_devices)
                .map(|field| (format!("{}.{}", head.name, field.name), field.label.as_str()));
            FieldSet {
                title: &head.label,
                fields: all
                    .filter(|(name, _)| own.iter().all(|field| field.name != *name))
                    .collect(),
            }
        });
        let sets =
            [("Common fields", common), ("More fields", others)].map(|(title, fields)| FieldSet {
                title,
                fields: fields
                    .into_iter()
                    .map(|field| (field.name.clone(), field.label.as_str()))
                    .collect(),
            });
        sets.into_iter().chain(related).collect()
    }

    fn group_menu(&self, sets: &[FieldSet<'_>]) -> Html {
        let chosen = &self.summary().group;
        let selects = html! {
            @for (at, label) in ["Group by", "Then by"].into_iter().enumerate() {
                label.field { span { (label) } select name="group" {
                    option value="" { "Nothing" }
                    @for set in sets { optgroup label=(set.title) { @for (name, label) in &set.fields {
                        option value=(name) selected[chosen.get(at).is_some_and(|one| one.name == *name)] { (label) }
                    } } }
                } }
            }
            button { "Group" }
        };
        html! { details.menu.panel {
            summary.button.quiet { (ui::icon("M4 6h16M9 10h11M4 15h16M9 19h11")) "Group by" @for field in chosen { " " b { (field.label) } } }
            div { (form(&self.here().without("group"), "form", selects)) }
        } }
    }

    fn column_menu(&self, sets: &[FieldSet<'_>]) -> Html {
        let shown = &self.summary().columns;
        let others = |set: &FieldSet<'_>| {
            html! {
                @for (name, label) in set.fields.iter().filter(|(name, _)| shown.iter().all(|one| one.name != *name)) {
                    (Field::new("columns", label).value(name).checkbox(false))
                }
            }
        };
        let boxes = html! {
            button { "Show columns" }
            fieldset.choices {
                legend.sr-only { "Columns" }
                @for one in shown.iter().skip(1) { (Field::new("columns", &one.label).value(&one.name).checkbox(true)) }
                (others(&sets[0]))
            }
            @for set in &sets[1..] { fieldset.choices { legend { (set.title) } (others(set)) } }
        };
        html! { details.menu.panel.columns {
            summary.button.quiet { (ui::icon("M4 5h16v14H4zM9.5 5v14M14.5 5v14")) span { "Columns" } }
            div { (form(&self.here().without("columns"), "form", boxes)) }
        } }
    }
}
