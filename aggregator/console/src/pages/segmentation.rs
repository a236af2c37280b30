//! The list of policies, and the ways to create one.

mod approval;
mod blocked;
mod export;
mod groups;
pub(super) mod hosts;
mod levels;
mod matrix;
pub(super) mod networks;
mod picture;
mod policy;
mod remote_access;
mod review;
mod revisions;
mod rollout;
mod simulation;
mod traffic;
mod verdict;

use std::collections::BTreeMap;

use wardmesh_model::segmentation::policies::PolicyView;

use super::parts;
use crate::prelude::*;

const VIEWS: [(&str, &str); 3] = [
    ("Policies", "/segmentation"),
    ("Rules", "/lists/policy-rules"),
    ("Device groups", "/segmentation/groups"),
];

/// The tabs of the menu's entry Traffic.
const TRAFFIC_VIEWS: [(&str, &str); 4] = [
    ("Matrix", "/segmentation/traffic"),
    ("Connections", "/segmentation/hosts"),
    ("Remote access", "/segmentation/remote-access"),
    ("Approved vendors", "/segmentation/remote-access/vendors"),
];

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/segmentation/hosts", get(hosts::show))
        .route("/console/segmentation", get(list).post(learn))
        .route("/console/segmentation/networks", post(networks::learn))
        .form("/console/segmentation/import", import, "PUT /api/v1/policies/{name}")
        .route("/console/segmentation/traffic", get(traffic::show))
        .route("/console/segmentation/traffic/download", get(traffic::download))
        .route("/console/policies/{name}", get(review::show))
        .route("/console/policies/{name}/edit/{change}", post(review::edit))
        .route("/console/policies/{name}/simulate", get(simulation::show).post(simulation::run))
        .route("/console/policies/{name}/approve", get(approval::show).post(approval::approve))
        .route("/console/policies/{name}/allow", post(blocked::allow))
        .route("/console/policies/{name}/export", get(export::show))
        .route("/console/policies/{name}/download", get(export::download))
        .route("/console/policies/{name}/deploy", get(rollout::deployments).post(rollout::confirm))
        .route("/console/policies/{name}/withdraw", post(rollout::withdraw))
        .route(
            "/console/policies/{name}/revisions",
            get(revisions::show).post(revisions::roll_back),
        )
        .route("/console/policies/{name}/delete", post(revisions::delete))
        .merge(groups::routes())
        .merge(remote_access::routes())
}

async fn list(page: Page) -> Reply {
    let policies: List<PolicyView> = page.list(Link::api("/policies")).await?;
    let table = Table::new("Policies")
        .columns(&["Policy", "Applies to", "Status", "Changed", "Review by"])
        .empty("No policies yet", "A policy limits the connections of a network or of one kind of device. It is best learned from 14 days of traffic.")
        .paged(&page, &policies)
        .rows(&policies.data, |one| html! {
            td {
                a href=(page.link("/policies").join(&one.name)) { (one.name) }
                small { (policy::kind(one)) @if let Some(level) = one.level { " · " (level.as_str()) } " · revision " (one.revision) }
            }
            td { (policy::subjects(one)) }
            td { (progress(&page, one)) }
            td { (ui::ago(&page, one.at)) small { (one.by) } }
            td { (policy::review_due(&page, one)) }
        });
    let forms = if page.may("POST", "/policies/{name}/learn") {
        forms(&page).await?
    } else {
        html! {}
    };
    let verdict = if policies.data.is_empty() {
        html! {}
    } else {
        verdict::card(&page).await
    };
    let heading = Heading::new("Segmentation").lead("Learn rules for networks and devices, test them on recorded traffic and export them. Wardmesh itself blocks nothing.");
    page.render(
        heading,
        html! { (parts::tabs(&page, "Policies", &VIEWS)) (table) (verdict) (forms) },
    )
}

pub(super) fn rules(page: &Page, list: &super::lists::List<'_>, actions: Html) -> Reply {
    page.render(
        Heading::new("Segmentation").actions(actions),
        html! { (parts::tabs(page, "Rules", &VIEWS)) (list.whole()) },
    )
}

fn progress(page: &Page, policy: &PolicyView) -> Html {
    let mut counts = BTreeMap::<&str, u64>::new();
    for site in policy::sites_in_view(page, policy) {
        *counts.entry(site.status.as_str()).or_default() += 1;
    }
    html! {
        @if counts.is_empty() { (ui::badge(Tone::Neutral, "Not simulated")) }
        @for (status, count) in counts { (ui::badge(Tone::of(status), format!("{} at {}", ui::label(status), ui::plural(count, "site")))) " " }
        @for site in policy.sites.iter().filter(|site| site.coverage.is_some() && site.site.as_str() == page.site()) { small { (rollout::coverage(page, site)) } }
        (levels::open_questions(policy::sites_in_view(page, policy)))
    }
}

async fn forms(page: &Page) -> Result<Html, Failure> {
    let selector = html! {
        (Field::new("name", "Policy name").hint("An existing name revises that policy.").required().text())
        (Field::new("class", "Device class").value(page.query("class")).placeholder("Any class").select(parts::classes(page).await?))
        (Field::new("vendor", "Vendor").placeholder("Any vendor").text())
        (Field::new("model", "Model").placeholder("Any model").text())
    };
    Ok(html! {
        (networks::card(page).await?)
        (ui::card("Learn a policy for devices with fixed addresses", page.form(Link::console("/segmentation"), html! {
            div.fields { (selector) }
            div.fields {
                (Field::new("level", "Level").value("contain").hint("Start with Contain. When it has run well, learn the same name again at Boundary.").select(levels::CHOICES))
                (parts::any_site(page))
                (Field::new("since", "Period").placeholder("All recorded traffic").select(parts::PERIODS))
            }
            button.primary { "Learn policy" }
        })))
        (ui::disclosure("Import a vendor's MUD file or a policy file", page.upload_form(Link::console("/segmentation/import"), html! {
            div.fields { (selector) }
            (Field::new("file", "MUD (RFC 8520), TOML or JSON file").required().input("file"))
            button.primary { "Import policy" }
        })))
    })
}

async fn learn(page: Page, form: Form) -> Reply {
    let (name, request) = (
        parts::name(&form)?,
        parts::filled(&form, &["class", "vendor", "model", "level", "site", "since"]),
    );
    page.send("POST", Link::api("/policies").join(name).join("learn"), &request).await?;
    page.done(Link::console("/policies").join(name), "Draft learned. Review it, then simulate it.")
}

async fn import(page: Page, upload: Upload) -> Reply {
    let (name, text) = (parts::name(&upload.form)?, parts::uploaded_text(&upload)?);
    let mut request = parts::filled(&upload.form, &["class", "vendor", "model"]);
    match serde_json::from_str::<Value>(text) {
        Ok(document) if document["ietf-mud:mud"].is_object() => request["mud"] = document,
        _ => request["file"] = text.into(),
    }
    page.send("PUT", Link::api("/policies").join(name), &request).await?;
    page.done(Link::console("/policies").join(name), "Policy imported.")
}
