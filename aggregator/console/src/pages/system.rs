//! Administration: the frame and routes of its views.

pub(super) mod captures;
mod cluster;
mod connectors;
mod contacts;
mod enrolment;
mod feeds;
mod health;
mod networks;
mod sensors;
pub(crate) mod setup;
mod sinks;
mod sites;
mod uses;

use super::parts;
use crate::prelude::*;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/admin", get(sites::list))
        .route("/console/admin/sites", get(sites::list).post(sites::create))
        .route("/console/admin/sites/{id}", get(sites::show).post(sites::rename))
        .route("/console/admin/sites/{id}/lifecycle", post(sites::retire_or_reopen))
        .route("/console/admin/sites/{id}/contacts", post(contacts::save))
        .route("/console/admin/sites/{id}/networks", post(networks::add))
        .form(
            "/console/admin/sites/{id}/networks/import",
            networks::import,
            "POST /api/v1/networks/import",
        )
        .route("/console/admin/sites/{id}/networks/remove", post(networks::remove))
        .route("/console/admin/sites/{id}/uses", get(uses::show).post(uses::declare))
        .route("/console/admin/sites/{id}/uses/remove", post(uses::withdraw))
        .route("/console/admin/sites/{id}/do-not-block", post(networks::protect))
        .route("/console/admin/sensors", get(sensors::list).post(enrolment::create))
        .route("/console/admin/sensors/{id}", get(sensors::show))
        .route("/console/admin/sensors/{id}/{change}", post(sensors::change))
        .route("/console/admin/enrolments/{id}/revoke", post(enrolment::revoke))
        .route("/console/admin/sinks", get(sinks::list).post(sinks::add))
        .form("/console/admin/sinks/{name}/test", sinks::test, "POST /api/v1/sinks/{name}/test")
        .route("/console/admin/sinks/{name}/remove", post(sinks::remove))
        .route("/console/admin/connectors", get(connectors::list).post(connectors::add))
        .form(
            "/console/admin/connectors/{name}/test",
            connectors::preview,
            "POST /api/v1/connectors/{name}/test",
        )
        .route("/console/admin/connectors/{name}/sync", post(connectors::sync))
        .route("/console/admin/connectors/{name}/remove", post(connectors::remove))
        .route("/console/admin/feeds", get(feeds::show))
        .form(
            "/console/admin/feeds/advisories",
            feeds::import_advisory,
            "POST /api/v1/advisories/import",
        )
        .form("/console/admin/captures", captures::import, "POST /api/v1/captures")
        .form("/console/admin/feeds/recalls", feeds::import_recalls, "POST /api/v1/recalls/import")
        .form("/console/admin/feeds/sboms", feeds::import_sbom, "POST /api/v1/sboms/import")
        .form("/console/admin/feeds/scans", feeds::import_scan, "POST /api/v1/scans/import")
        .route("/console/admin/cluster", get(cluster::show).post(cluster::add))
        .route("/console/admin/cluster/{id}/lead", post(cluster::lead))
        .route("/console/admin/cluster/{id}/promote", post(cluster::promote))
        .route("/console/admin/cluster/remove", post(cluster::remove))
        .route("/console/admin/health", get(health::show))
        .route("/console/admin/sinks/{name}", post(sinks::edit))
}

pub(crate) fn render(page: &Page, view: &str, lead: &str, body: Html) -> Reply {
    render_with(
        page,
        view,
        lead,
        html! { a.button href="/console/setup" { "Set-up checklist" } },
        body,
    )
}

pub(crate) fn render_with(page: &Page, view: &str, lead: &str, actions: Html, body: Html) -> Reply {
    let views = crate::navigation::ADMIN.iter().filter(|(.., route)| page.may("GET", route));
    let views: Vec<_> = views.map(|&(label, path, _)| (label, path)).collect();
    page.render(
        Heading::new(view).lead(lead).actions(actions),
        html! { (parts::tabs(page, view, &views)) (body) },
    )
}

/// The form that adds to a list. It is open while the list is empty.
pub(crate) fn adder(title: &str, is_empty: bool, form: Html) -> Html {
    if is_empty { ui::card(title, form) } else { ui::disclosure(title, form) }
}
