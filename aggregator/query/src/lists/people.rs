//! The list of people, for access reviews.

use wardmesh_domain::documents::Person;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_model::access::people::{PersonState, PersonView};
use wardmesh_model::sets::SignInMethod;

use super::Job;
use crate::access::people::row::person_view;
use crate::lists::language::{Cell, Row, Schema};
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

pub(super) const ALL_SITES: &str = "All sites";

pub(super) static SCHEMA: Schema = Schema {
    name: "people",
    fields: FIELDS,
    filter: "",
    sort: "name",
    columns: "name,state,address,role,site,team,last_sign_in,second_factor,tokens",
};

crate::fields! { for<'a> |row: &'a Shown<'a>|
    "id" "Person ID" Text => &row.person.id;
    "name" "Person" Text => &row.person.name;
    "address" "E-mail address" Text => row.person.address.as_ref();
    "role" "Role" Keyword => Cell::from_iter(row.person.roles.iter().map(|role| role.as_str()));
    "site" "Sites" Site => row.person.sites.as_ref().map_or_else(|| Cell::from(ALL_SITES).also(row.all_sites), |sites| sites.iter().map(|site| site.as_str()).collect());
    "team" "Teams" Text => Cell::from_iter(&row.person.teams);
    "state" "Status" Choice(PersonState::WORDS) => row.person.state.as_str();
    "single_sign_on" "Single sign-on" Flag => row.person.method == SignInMethod::Oidc;
    "second_factor" "Second factor" Flag => row.person.second_factor;
    "last_sign_in" "Last sign-in" Time => row.person.last_sign_in.map(|at| at.0);
    "tokens" "Tokens" Number => row.person.live_tokens;
}

struct Shown<'a> {
    person: PersonView,
    all_sites: &'a [String],
}

impl Row for Shown<'_> {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    fn text(&self) -> String {
        let PersonView { id, name, address, teams, .. } = &self.person;
        [id, name, address.as_deref().unwrap_or_default(), &teams.join("\n")].join("\n")
    }
}

/// Saved views read the list without its route, and need the same roles.
pub fn may_list_people(roles: &[Role]) -> Result<(), Error> {
    match roles.iter().any(|role| matches!(role, Role::Auditor | Role::Admin)) {
        true => Ok(()),
        false => Err(Error::new(
            ErrorKind::Forbidden,
            "The list of people requires the role auditor or admin.",
        )),
    }
}

pub(super) fn job(api: &QueryApi, requester: &Requester) -> Result<Job, Error> {
    may_list_people(&requester.principal.roles)?;
    let api = api.clone();
    let principal = requester.principal.clone();
    Ok(Box::new(move |query, _| {
        let view = api.pinned(&principal);
        let tokens = view.tokens_by_holder();
        let all_sites = &Vec::from_iter(view.sites().map(|site| site.id.to_string()));
        let people = view.documents::<Person>().collect::<Result<Vec<_>, _>>()?;
        let rows = people.into_iter().map(|one| Shown {
            person: person_view(&api, &view, &tokens, &one.row.key, one.value),
            all_sites,
        });
        query.answer_from(&rows.collect(), None)
    }))
}
