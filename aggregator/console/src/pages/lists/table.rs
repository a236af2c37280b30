//! A list's rows under their groups.

use wardmesh_model::inventory::device_row::Assessment;
use wardmesh_model::lists::{ListField, ListGroup, ListRow};

use super::cells::chosen;
use super::{List, words};
use crate::prelude::*;

fn is_number(column: &ListField) -> bool {
    matches!(column.kind.as_str(), "number" | "bytes")
}

impl List<'_> {
    /// With `checkbox`, each row has one of that name.
    pub(in crate::pages) fn table(&self, checkbox: Option<&str>) -> Html {
        let rows = self.rows();
        let columns = &self.summary().columns;
        let next = self.answer.as_ref().and_then(|answer| answer.page.next.as_deref());
        let is_later = !self.page.query("cursor").is_empty();
        let is_paged = is_later || next.is_some();
        // A cursor belongs to the query as it was asked.
        let pager = html! {
            @if is_later { a.button.small href=(self.asked) { "First page" } }
            @if let Some(next) = next { a.button.small rel="next" href=(self.asked.clone().with("cursor", next)) { "Next page" } }
        };
        html! {
            @if is_paged { (self.largest_groups()) }
            @if self.mistake.is_none() { div.rows.chosen[self.has_chosen_columns()] {
                @if rows.is_empty() { (self.empty()) } @else {
                    div.scroll tabindex="0" role="group" aria-label=(self.kind.title) { table {
                        thead { tr {
                            @if checkbox.is_some() { th.select scope="col" { label { input type="checkbox" data-select-all; span.sr-only { "Select all rows" } } } }
                            @for column in columns { (self.heading(column)) }
                            @for one in &self.supplements { th scope="col" { (one.label) } }
                        } }
                        @for group in rows.chunk_by(|a, b| a.group == b.group) { tbody {
                            (self.group_row(&group[0], checkbox.is_some()))
                            @for row in group { (self.row(row, checkbox)) }
                        } }
                    } }
                }
                @if is_paged { div.table-foot { span {} div.row { (pager) } } }
            } }
            @if self.has_unchecked_risk() { p { (ui::gap(self.page.link("/coverage"), "Not fully checked for vulnerabilities: the risk may be higher")) } }
        }
    }

    fn has_unchecked_risk(&self) -> bool {
        let is_unchecked = |row: &ListRow| {
            chosen::<Assessment>(row, "assessment").is_some_and(|one| one != Assessment::Checked)
        };
        self.shows_column("risk") && self.rows().iter().any(is_unchecked)
    }

    fn empty(&self) -> Html {
        let advice = html! {
            (self.kind.origin) " "
            @if !self.terms().is_empty() { a href=(self.refined(|_| true, "")) { "Clear the filters" } }
        };
        if self.kind.name != "people"
            && !self.kind.is_part
            && self.page.sites.data.iter().all(|site| site.last_event.is_none())
            && self.terms().iter().all(|term| term.text == self.kind.default_term)
        {
            return ui::empty(
                "No traffic has arrived yet",
                html! { (self.kind.origin) " " a href=(self.page.link("/coverage")) { "Check the sensors" } },
            );
        }
        ui::empty(
            &format!(
                "No {} {}",
                self.kind.noun,
                if self.terms().is_empty() { "yet" } else { "matches" }
            ),
            advice,
        )
    }

    fn heading(&self, column: &ListField) -> Html {
        let name = column.name.as_str();
        let current = self.summary().sort.split(',').next().unwrap_or_default();
        let descends_first =
            is_number(column) || matches!(column.kind.as_str(), "score" | "level" | "time");
        let (order, descends) = match current.strip_suffix(name) {
            Some("") => (Some("ascending"), true),
            Some("-") => (Some("descending"), false),
            _ => (None, descends_first),
        };
        let link = self.here().with("sort", format!("{}{name}", if descends { "-" } else { "" }));
        html! { th.num[is_number(column)] scope="col" aria-sort=[order] { a.sort href=(link) { (column.label) } } }
    }

    fn row(&self, row: &ListRow, checkbox: Option<&str>) -> Html {
        let columns = &self.summary().columns;
        let words = |column: &ListField| words(row, &column.name);
        html! { tr {
            @if let Some(name) = checkbox {
                @if self.findings.get(&row.id).is_some_and(|finding| finding.read_only) { td.select {} } @else { (ui::select_cell(name, &row.id, &columns.first().map_or_default(words))) }
            }
            @for (at, column) in columns.iter().enumerate() {
                @let is_room = column.label == "Location" && !words(column).is_empty();
                td.first[at == 0].room[is_room].num[is_number(column)] title=[(at > 0).then(|| words(column))] data-label=(column.label) { (ui::or_dash(self.cell(row, column))) }
            }
            @for one in &self.supplements { td.supplement data-label=(one.label) { (ui::or_dash(one.cells.get(&row.id).cloned().unwrap_or_default())) } }
        } }
    }

    fn group_name(&self, group: &ListGroup) -> String {
        let fields = group.words.iter().zip(&self.summary().group);
        let names = fields.map(|(words, field)| match (words.as_str(), field.kind.as_str()) {
            ("", _) => format!("{}: none", field.label),
            (words, "number" | "flag") => format!("{}: {words}", field.label),
            (words, _) => words.to_owned(),
        });
        Vec::from_iter(names).join(" · ")
    }

    fn group_link(&self, group: &ListGroup) -> Link {
        self.refined(|_| false, &group.filter).without("group")
    }

    fn group_row(&self, first: &ListRow, is_selectable: bool) -> Html {
        let Some(group) = self.summary().groups.iter().find(|one| one.filter == first.group) else {
            return Html::default();
        };
        let name = self.group_name(group);
        html! { tr.group {
            @if is_selectable { td.select { input type="checkbox" data-select-all aria-label={ "Select " (name) }; } }
            th scope="rowgroup" colspan=(self.summary().columns.len() + self.supplements.len()) {
                (name) " " a href=(self.group_link(group)) { (ui::plural(group.count, self.kind.noun)) }
                @if let Some(bytes) = group.bytes { " " small.inline { (ui::bytes(bytes)) } }
            }
        } }
    }

    /// The groups at a glance, if their rows take several pages.
    fn largest_groups(&self) -> Html {
        let groups = &self.summary().groups;
        let others = self.summary().group_count.saturating_sub(groups.len());
        html! { @if !groups.is_empty() { nav.groups aria-label="Largest groups" {
            @for group in groups {
                a href=(self.group_link(group)) { (self.group_name(group)) " " strong { (group.bytes.map_or_else(|| ui::number(group.count), ui::bytes)) } }
            }
            @if others > 0 { small { "and " (ui::plural(others, "smaller group")) } }
        } } }
    }
}
