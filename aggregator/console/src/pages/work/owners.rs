//! The people and teams that own work items and findings.

use crate::prelude::*;

/// The choices for an owner or assignee.
pub(crate) struct Owners(Value);

impl Owners {
    pub(crate) async fn read(page: &Page) -> Result<Self, Failure> {
        page.all(Link::api("/owners")).await.map(Self)
    }

    /// The same without one person.
    pub(crate) fn without(&self, id: &str) -> Self {
        Self(self.0.items().iter().filter(|owner| owner["id"] != id).cloned().collect())
    }

    /// The same without teams.
    pub(crate) fn people(&self) -> Self {
        Self(self.0.items().iter().filter(|owner| owner["kind"] == "person").cloned().collect())
    }

    /// A choice that keeps `current` even if it is unknown. Where no people exist, it is free text.
    pub(crate) fn field(&self, field: Field<'_>, current: &str) -> Html {
        if self.0.items().is_empty() {
            return field.value(current).text();
        }
        let known = self.0.items().iter().map(|owner| match owner["kind"].text() {
            "team" => (owner["id"].text(), format!("{} (team)", owner["name"].text())),
            _ => (owner["id"].text(), owner["name"].text().to_owned()),
        });
        let is_listed =
            current.is_empty() || self.0.items().iter().any(|owner| owner["id"] == current);
        field.value(current).select(
            (!is_listed)
                .then(|| (current, format!("{current} (unknown)")))
                .into_iter()
                .chain(known),
        )
    }
}

/// The `owner` or `assignee` of a row by name. Text that names no person or team is marked.
pub(crate) fn shown(row: &Value, member: &str) -> Html {
    html! {
        @match (row[format!("{member}_name")].as_str(), row[member].as_str()) {
            (Some(name), _) => (name),
            (None, Some(text)) => { (text) " " span.muted title="No enabled person or team has this name, so nobody is told" { "(unknown)" } }
            (None, None) => {}
        }
    }
}

/// `link` with a filter for the visitor and the visitor's teams.
pub(crate) fn own(page: &Page, link: Link, parameter: &str) -> Link {
    let names = [&page.user["name"]].into_iter().chain(page.user["teams"].items());
    names.fold(link, |link, name| link.and(parameter, name.text()))
}
