//! People, credentials and the audit log.

pub(crate) mod account;
pub(crate) mod audit;
pub(super) mod people;
pub(crate) mod tokens;

use wardmesh_model::sets::Role;

use crate::prelude::*;

pub(super) fn routes() -> Router {
    account::routes()
        .route("/console/admin/people", get(people::list).post(people::invite))
        .route("/console/admin/people/{id}", get(people::show).post(people::update))
        .route("/console/admin/people/{id}/reset", post(people::reset))
        .route("/console/admin/people/{id}/hand-over", post(people::hand_over))
        .route("/console/admin/people/{id}/join", post(people::join))
        .route("/console/admin/tokens", get(tokens::list).post(tokens::create))
        .route("/console/admin/tokens/{id}/revoke", post(tokens::revoke))
        .route("/console/admin/sessions/{id}/end", post(tokens::end_session))
        .route("/console/admin/audit", get(audit::list))
}

fn role_names(roles: &[Role]) -> String {
    ui::label(&Vec::from_iter(roles.iter().map(|role| role.as_str())).join(", "))
}
