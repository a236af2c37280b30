//! People and their links, as the API shows them.

use axum::http::HeaderMap;

use crate::access::invitations::Link;
pub(in crate::routes) use crate::access::people::PersonView;
use crate::routes::prelude::*;

/// A link that sets a password and a second factor. It works once, and is shown once.
#[derive(Serialize, ToSchema)]
#[schema(as = Invitation)]
pub(in crate::routes) struct InvitationView {
    /// The whole link. It starts with `http.public_url`, or else with the address at which the node was asked.
    link: String,
    /// Its path and query.
    path: String,
    /// Expiry time.
    until: String,
    /// One sentence for each further effect.
    notes: Vec<String>,
}

pub(in crate::routes) fn show_link(api: &Api, headers: &HeaderMap, link: Link) -> Response {
    let Link { path, until, index, notes } = link;
    let body = InvitationView {
        link: api.console_origin(headers) + &path,
        path,
        until: time(until),
        notes,
    };
    applied_at(index, (StatusCode::CREATED, Json(body)).into_response())
}

/// A token for which a person is responsible.
#[derive(Debug, Serialize, ToSchema)]
struct PersonToken {
    /// Credential ID. A group's token starts with `grp_`.
    id: String,
    /// The name of the token, or of the device group.
    name: String,
    /// `personal` and `admin` tokens end with the person's access; `service` and `group` tokens outlast it.
    kind: &'static str,
    /// Expiry time.
    until: String,
}

/// A person with their tokens and open work.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct PersonDetail {
    #[serde(flatten)]
    person: PersonView,
    /// The valid tokens.
    tokens: Vec<PersonToken>,
    /// The IDs from single sign-on that sign in as this person.
    joined_accounts: Vec<String>,
    /// Open work items that the person owns.
    open_work_items: usize,
    /// Open findings that are assigned to the person.
    open_findings: usize,
    /// After a change, one sentence for each further effect.
    notes: Vec<String>,
}

impl PersonDetail {
    pub(super) async fn of(
        api: &Api,
        asked: &Asked,
        id: &str,
        notes: Vec<String>,
    ) -> Result<Self, Problem> {
        let known = api.managed(&asked.principal, id)?;
        let work = api.open_work(&asked.principal, &known.id).await?;
        let view = api.view_of(&asked.principal);
        let all = view.tokens_by_holder();
        let tokens = all.get(&known.id).into_iter().flatten().map(|token| PersonToken {
            id: token.id.clone(),
            name: token.name.clone(),
            kind: token.kind.as_str(),
            until: time(token.until),
        });
        Ok(Self {
            tokens: tokens.collect(),
            person: PersonView::of(api, &view, &all, &known.id, known.person),
            joined_accounts: view.joined_accounts(&known.id),
            open_work_items: work.items.len(),
            open_findings: work.findings.len(),
            notes,
        })
    }
}
