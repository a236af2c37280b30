//! The people and teams that own work items and findings.

use wardmesh_model::access::people::{Owner, OwnerKind};

use crate::prelude::*;

/// The choices for an owner or assignee.
pub(crate) struct Owners(Vec<Owner>);

impl Owners {
    pub(crate) async fn read(page: &Page) -> Result<Self, Failure> {
        page.all(Link::api("/owners")).await.map(|list| Self(list.data))
    }

    /// The same without one person.
    pub(crate) fn without(&self, id: &str) -> Self {
        Self(self.0.iter().filter(|owner| owner.id != id).cloned().collect())
    }

    /// The same without teams.
    pub(crate) fn people(&self) -> Self {
        Self(self.0.iter().filter(|owner| owner.kind == OwnerKind::Person).cloned().collect())
    }

    /// A choice that keeps `current` even if it is unknown. Where no people exist, it is free text.
    pub(crate) fn field(&self, field: Field<'_>, current: &str) -> Html {
        if self.0.is_empty() {
            return field.value(current).text();
        }
        let known = self.0.iter().map(|owner| match owner.kind {
            OwnerKind::Team => (owner.id.as_str(), format!("{} (team)", owner.name)),
            OwnerKind::Person => (owner.id.as_str(), owner.name.clone()),
        });
        let is_listed = current.is_empty() || self.0.iter().any(|owner| owner.id == current);
        field.value(current).select(
            (!is_listed)
                .then(|| (current, format!("{current} (unknown)")))
                .into_iter()
                .chain(known),
        )
    }
}

/// An owner or assignee by name. Text that names no person or team is marked.
pub(crate) fn shown(owner: Option<&str>, name: Option<&str>) -> Html {
    html! {
        @match (name, owner) {
            (Some(name), _) => (name),
            (None, Some(text)) => { (text) " " span.muted title="No enabled person or team has this name, so nobody is told" { "(unknown)" } }
            (None, None) => {}
        }
    }
}

/// `link` with a filter for the visitor and the visitor's teams.
pub(crate) fn own(page: &Page, link: Link, parameter: &str) -> Link {
    let names = [&page.user.name].into_iter().chain(&page.user.teams);
    names.fold(link, |link, name| link.and(parameter, name))
}
