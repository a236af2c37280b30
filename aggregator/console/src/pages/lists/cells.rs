//! Draws a cell by its field's type. A few fields also lead to a page.

use serde::de::DeserializeOwned;
use wardmesh_model::inventory::device_row::{Assessment, RiskView};
use wardmesh_model::lists::{ListField, ListRow};
use wardmesh_model::sets::RiskLevel;

use super::{List, first_value, values, words};
use crate::pages::detection::findings;
use crate::pages::inventory::address;
use crate::prelude::*;
use crate::text::plain;

/// The values of a cell that are drawn. Its tooltip and the export have all.
const VALUES_MAX: usize = 3;

impl List<'_> {
    pub(super) fn cell(&self, row: &ListRow, column: &ListField) -> Html {
        let page = self.page;
        let name = column.name.as_str();
        let value = |field: &str| first_value(row, field);
        let words = words(row, name);
        let to = |link: Link| html! { @if !words.is_empty() { a href=(link) { (words) } } };
        match (self.kind.name, name) {
            ("devices", "name") => {
                html! { a.with-icon href=(page.link("/devices").join(&row.id)) { (ui::class_icon(value("class"))) span { (words) } } }
            }
            ("devices", "class") if words.is_empty() => html! { span.muted { "Unidentified" } },
            ("devices", "model") if words.is_empty() && !self.has_chosen_columns() => {
                let class = ui::label(value("class").or_text("unidentified"));
                html! { span.muted { (value("os").or_text(&class)) } }
            }
            ("devices", "model") => {
                to(crate::pages::vulnerabilities::models::link(page, value("vendor"), &words))
            }
            ("devices", "seen" | "first_seen") => html! {
                @if words.is_empty() { "Never" } @else { (ago(page, value(name))) }
                @if let state @ ("out-of-service" | "retired") = value("state") { small { (ui::label(state)) } }
            },
            ("findings", "title") if let Some(finding) = self.findings.get(&row.id) => {
                findings::title_cell(page, finding)
            }
            ("exposures", "advisory") => html! {
                (to(page.link("/vulnerabilities").join(&words)))
                @if value("exploited") == "yes" { " " (ui::badge(Tone::Critical, "Known exploited")) }
                small { (value("title")) }
            },
            ("exposures", "urgency") if !words.is_empty() => ui::urgency_badge(chosen(row, name)),
            ("work-units", "work") => {
                to(page.link("/work-items").join(values(row, "item").first().map_or_default(plain)))
            }
            ("work-units", "due") => {
                html! { (ui::date(value(name))) @if value("late") == "yes" { " " (ui::badge(Tone::Critical, "Late")) } }
            }
            ("people", "name") => to(Link::console("/admin/people").join(&row.id)),
            ("detection-rules", "name") => {
                to(page.link("/findings").with("filter", format!("rule:{}", row.id)))
            }
            ("policy-rules", "policy") => to(page.link("/policies").join(&words)),
            _ => self.typed(row, column),
        }
    }

    fn typed(&self, row: &ListRow, column: &ListField) -> Html {
        let page = self.page;
        let name = column.name.as_str();
        let kind = column.kind.as_str();
        let values = values(row, name);
        let cells = row.cells.get(name).into_iter().flatten();
        let device = |at: usize| row.devices.get(name)?.get(at);
        let most = if matches!(kind, "address" | "site") { 1 } else { VALUES_MAX };
        html! {
            @for (at, (value, words)) in values.iter().zip(cells).take(most).enumerate() {
                @let text = value.as_str().unwrap_or_default();
                @if at > 0 { ", " }
                @match kind {
                    "score" => @if let Some(risk) = risk(row, value) { (ui::risk(&risk)) } @else { (words) },
                    "level" => (ui::status(text)),
                    "choice" if matches!(name, "status" | "state") => (ui::badge(Tone::of(text), words)),
                    "flag" => (ui::sentence(words)),
                    "time" => (ago(page, text)),
                    "deadline" => (ui::date(text)),
                    "site" if text == "none" => span.muted { "No site" },
                    "device" => @if let Some(id) = device(at) { a href=(page.link("/devices").join(id)) { (words) } } @else { (address::link(page, words)) },
                    _ => (words),
                }
            }
            @if values.len() > most { " " small.inline { "+" (values.len() - most) } }
        }
    }
}

/// The member of a closed set that a row's field names.
pub(super) fn chosen<T: DeserializeOwned>(row: &ListRow, field: &str) -> Option<T> {
    T::deserialize(values(row, field).first()?).ok()
}

fn risk(row: &ListRow, score: &Value) -> Option<RiskView> {
    let score = score.as_u64()?.try_into().ok()?;
    Some(RiskView {
        score,
        level: RiskLevel::of(score),
        assessment: chosen(row, "assessment").unwrap_or(Assessment::Checked),
        assessment_reason: None,
        reasons: Vec::new(),
        end_of_life: None,
        support_ends: None,
        conflicts: Vec::new(),
    })
}

fn ago(page: &Page, time: &str) -> Html {
    ui::ago(page, time.parse().ok().map(Time))
}
