//! Tables with paging and export.

use maud::ToHtml;
use wardmesh_model::envelope::Meta;

use crate::prelude::*;

/// A table under construction. Finish it with [`Table::rows`].
#[derive(Default)]
pub(crate) struct Table {
    name: String,
    headers: Vec<Html>,
    empty: Option<Html>,
    export: Option<Html>,
    pager: Option<Html>,
    without_data: Html,
}

impl Table {
    /// `name` is read out by screen readers.
    pub(crate) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    pub(crate) fn columns(mut self, labels: &[&str]) -> Self {
        self.headers.extend(labels.iter().map(|label| html! { th scope="col" { (label) } }));
        self
    }

    /// Right-aligned columns, whose cells are `td.num`.
    pub(crate) fn numbers(mut self, labels: &[&str]) -> Self {
        self.headers.extend(labels.iter().map(|label| html! { th.num scope="col" { (label) } }));
        self
    }

    /// What stands in place of a table without rows.
    pub(crate) fn empty(self, title: &str, advice: impl ToHtml) -> Self {
        Self { empty: Some(ui::empty(title, advice)), ..self }
    }

    /// Offers all pages of the API list `source` as a download.
    pub(crate) fn export(self, source: &Link) -> Self {
        let link = |format| Link::console("/export").with("list", source).with("format", format);
        let export = html! {
            span.muted { "Export" } a href=(link("csv")) { "CSV" } a href=(link("ndjson")) { "NDJSON" }
            a href=(source) { "API" }
        };
        Self { export: Some(export), ..self }
    }

    /// Adds paging links for an answer of [`Page::list`], and its periods without data.
    pub(crate) fn paged<T>(self, page: &Page, list: &List<T>) -> Self {
        self.continued(page, list.page.next.as_deref(), &list.meta)
    }

    /// [`Self::paged`] from the parts of an answer.
    pub(crate) fn continued(self, page: &Page, next: Option<&str>, meta: &Meta) -> Self {
        let is_later = !page.query("cursor").is_empty();
        let pager = (is_later || next.is_some()).then(|| html! {
            @if is_later { a.button.small href=(page.here()) { "First page" } }
            @if let Some(next) = next { a.button.small rel="next" href=(page.here().with("cursor", next)) { "Next page" } }
        });
        Self { pager, without_data: ui::without_data(page, &meta.without_data), ..self }
    }

    /// Renders the table. `cells` returns the `td` elements of one row.
    pub(crate) fn rows<T>(
        self,
        items: impl IntoIterator<Item = T>,
        cells: impl FnMut(T) -> Html,
    ) -> Html {
        self.render(items.into_iter().map(cells).collect())
    }

    /// Not generic, so that every table shares it.
    fn render(self, rows: Vec<Html>) -> Html {
        let export = self.export.filter(|_| !rows.is_empty());
        html! {
            div.table {
                @if rows.is_empty() {
                    (self.empty.unwrap_or_else(|| ui::empty("Nothing to show", "")))
                } @else {
                    div.scroll tabindex="0" role="group" aria-label=(self.name) {
                        table {
                            thead { tr { @for header in &self.headers { (header) } } }
                            tbody { @for row in rows { tr { (row) } } }
                        }
                    }
                }
                @if export.is_some() || self.pager.is_some() {
                    div.table-foot { div.row { (export.unwrap_or_default()) } div.row { (self.pager.unwrap_or_default()) } }
                }
            }
            (self.without_data)
        }
    }
}

/// A row's checkbox. A [`selection_bar`] in the same form shows while any is ticked.
pub(crate) fn select_cell(name: &str, value: &str, label: &str) -> Html {
    html! { td.select { input type="checkbox" name=(name) value=(value) data-select aria-label={ "Select " (label) }; } }
}

/// The actions for the ticked rows, on one line: at most three buttons or [`selection_menu`]s.
/// The Enter key presses a form's first button, so a menu with text fields comes first.
pub(crate) fn selection_bar(select_all: &Html, actions: &Html) -> Html {
    html! { div.bulk { div.count { strong { span data-selected-count {} " selected" } (select_all) } (actions) } }
}

/// Fields and further buttons that open above a [`selection_bar`].
pub(crate) fn selection_menu(label: &str, body: &Html) -> Html {
    html! { details.menu { summary.button.quiet { (label) } div.form { (body) } } }
}
