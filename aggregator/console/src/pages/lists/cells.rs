//! Draws a cell by its field's type. A few fields also lead to a page.

use super::List;
use crate::pages::detection::findings;
use crate::pages::inventory::address;
use crate::prelude::*;

/// The values of a cell that are drawn. Its tooltip and the export have all.
const VALUES_MAX: usize = 3;

impl List<'_> {
    pub(super) fn cell(&self, row: &Value, column: &Value) -> Html {
        let page = self.page;
        let name = column["name"].text();
        let value = |field: &str| &row["values"][field][0];
        let words = row["cells"][name].plain();
        let to = |link: Link| html! { @if !words.is_empty() { a href=(link) { (words) } } };
        match (self.kind.name, name) {
            ("devices", "name") => {
                html! { a.with-icon href=(page.link("/devices").join(row["id"].text())) { (ui::class_icon(value("class").text())) span { (words) } } }
            }
            ("devices", "class") if words.is_empty() => html! { span.muted { "Unidentified" } },
            ("devices", "model") if words.is_empty() && !self.has_chosen_columns() => {
                let class = ui::label(value("class").or("unidentified"));
                html! { span.muted { (value("os").or(&class)) } }
            }
            ("devices", "model") => to(crate::pages::vulnerabilities::models::link(
                page,
                &json!({ "vendor": value("vendor"), "model": words }),
            )),
            ("devices", "seen" | "first_seen") => html! {
                @if words.is_empty() { "Never" } @else { (ui::ago(page, value(name))) }
                @if let state @ ("out-of-service" | "retired") = value("state").text() { small { (ui::label(state)) } }
            },
            ("findings", "title") => findings::title_cell(page, &row["finding"]),
            ("exposures", "advisory") => html! {
                (to(page.link("/vulnerabilities").join(&words)))
                @if value("exploited") == "yes" { " " (ui::badge(Tone::Critical, "Known exploited")) }
                small { (value("title").text()) }
            },
            ("exposures", "urgency") if !words.is_empty() => {
                ui::urgency_badge(&json!({ "urgency": value(name) }))
            }
            ("work-units", "work") => to(page.link("/work-items").join(value("item").number())),
            ("work-units", "due") => {
                html! { (ui::date(value(name))) @if value("late") == "yes" { " " (ui::badge(Tone::Critical, "Late")) } }
            }
            ("people", "name") => to(Link::console("/admin/people").join(row["id"].text())),
            ("detection-rules", "name") => {
                to(page.link("/findings").with("filter", format!("rule:{}", row["id"].text())))
            }
            ("policy-rules", "policy") => to(page.link("/policies").join(&words)),
            _ => self.typed(row, column),
        }
    }

    fn typed(&self, row: &Value, column: &Value) -> Html {
        let page = self.page;
        let name = column["name"].text();
        let kind = column["type"].text();
        let values = row["values"][name].items();
        let most = if matches!(kind, "address" | "site") { 1 } else { VALUES_MAX };
        html! {
            @for (at, (value, words)) in values.iter().zip(row["cells"][name].items()).take(most).enumerate() {
                @if at > 0 { ", " }
                @match kind {
                    "score" => (ui::risk(&json!({ "score": value, "level": words.text().rsplit(' ').next().map(str::to_lowercase), "assessment": row["values"]["assessment"][0], "assessment_reason": "" }))),
                    "level" => (ui::status(value.text())),
                    "choice" if matches!(name, "status" | "state") => (ui::badge(Tone::of(value.text()), words.text())),
                    "flag" => (ui::sentence(words.text())),
                    "time" => (ui::ago(page, value)),
                    "deadline" => (ui::date(value)),
                    "site" if value == "none" => span.muted { "No site" },
                    "device" => @if let Some(id) = row["devices"][name][at].as_str() { a href=(page.link("/devices").join(id)) { (words.text()) } } @else { (address::link(page, words.text())) },
                    _ => (words.text()),
                }
            }
            @if values.len() > most { " " small.inline { "+" (values.len() - most) } }
        }
    }
}
