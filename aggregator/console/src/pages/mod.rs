//! The screens, one module each, by subject.

pub(crate) mod access;
pub(crate) mod detection;
mod help;
pub(crate) mod inventory;
pub(crate) mod lists;
mod parts;
mod period;
mod search;
mod segmentation;
mod system;
mod vulnerabilities;
pub(crate) mod work;
#[cfg(test)]
mod workflow_tests;

use axum::extract::DefaultBodyLimit;
use axum::middleware::from_fn_with_state;
use axum::response::Redirect;

use crate::prelude::*;
use crate::router::OperationForm;
use crate::{export, form, recovery};

pub(crate) use detection::findings::brief_source as brief_findings;
pub use detection::findings::finding_title;
pub(crate) use parts::{has_advisories, remedy_units};

/// Every page under `/console`. Requests must carry a [`Visitor`](crate::Visitor) extension.
pub fn pages() -> axum::Router {
    let views = declared().routes;
    views
        .clone()
        .layer(from_fn_with_state(views, recovery::recover))
        .layer(DefaultBodyLimit::max(form::BODY_BYTES_MAX))
}

/// The forms among [`pages`] that stand for an API operation.
#[must_use]
pub fn operation_forms() -> Vec<OperationForm> {
    declared().forms
}

fn declared() -> Router {
    Router::new()
        .merge(work::overview::routes())
        .merge(inventory::devices::routes())
        .route("/console/", get(async || Redirect::permanent("/console")))
        .merge(work::report::routes())
        .merge(detection::guides::routes())
        .merge(detection::drills::routes())
        .route("/console/export", get(export::download))
        .merge(access::routes())
        .merge(system::routes())
        .merge(inventory::address::routes())
        .merge(vulnerabilities::coverage::routes())
        .merge(system::setup::routes())
        .merge(detection::findings::routes())
        .merge(help::routes())
        .merge(detection::hunts::routes())
        .merge(lists::routes())
        .merge(vulnerabilities::models::routes())
        .merge(search::routes())
        .merge(work::views::routes())
        .merge(work::routes())
        .merge(segmentation::routes())
        .merge(vulnerabilities::routes())
        .route("/console/{*unknown}", get(async || Failure::not_found("There is no such page.")))
}
