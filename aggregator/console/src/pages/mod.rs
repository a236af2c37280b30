//! The screens, one module each.

mod account;
mod activity;
mod address;
mod admin;
mod campaigns;
mod coverage;
mod drills;
mod findings;
mod guides;
mod help;
mod hunts;
pub(crate) mod lists;
mod models;
mod owners;
mod parts;
mod period;
mod report;
mod search;
mod segmentation;
mod setup;
mod views;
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

mod devices;
mod overview;

pub use findings::title as finding_title;
pub(crate) use findings::{brief_source as brief_findings, in_words};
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
        .merge(overview::routes())
        .merge(devices::routes())
        .route("/console/", get(async || Redirect::permanent("/console")))
        .merge(report::routes())
        .merge(guides::routes())
        .merge(drills::routes())
        .route("/console/export", get(export::download))
        .merge(account::routes())
        .merge(admin::routes())
        .merge(address::routes())
        .merge(coverage::routes())
        .merge(setup::routes())
        .merge(findings::routes())
        .merge(help::routes())
        .merge(hunts::routes())
        .merge(lists::routes())
        .merge(models::routes())
        .merge(search::routes())
        .merge(views::routes())
        .merge(work::routes())
        .merge(segmentation::routes())
        .merge(vulnerabilities::routes())
        .route("/console/{*unknown}", get(async || Failure::not_found("There is no such page.")))
}
