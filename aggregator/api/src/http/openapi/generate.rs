//! Generates the OpenAPI 3.1 document from the table of operations and the handlers' descriptions.

#![allow(clippy::unwrap_used)]

use serde_json::{Value, json};
use utoipa::openapi::path::HttpMethod;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{Content, Ref, ResponseBuilder};
use utoipa::{Modify, OpenApi, ToSchema};
use wardmesh_domain::state::resources::credentials::Role;

use crate::http::operation;
use crate::http::permits::{Need, Permit, Reach};
use crate::http::problem::ProblemBody;

/// The tag of the operations that the document leaves out.
const HIDDEN: &str = "hidden";

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Wardmesh",
        description = "Medical device inventory, vulnerability management and threat detection \
            for a hospital group. Every aggregator node serves the same replicated state. Lists \
            return `{data, page, meta}`; pass `page.next` as `cursor` for the next page. Errors \
            are `application/problem+json` with a stable `code`. Times are RFC 3339 UTC. The \
            `Wardmesh-Applied-Index`, `Wardmesh-Leader` and `Wardmesh-Last-Contact-Ms` headers \
            report data freshness. Authentication uses bearer tokens, with role-based access \
            control (RBAC). Requests from the node's own host need no token if \
            `http.trust_loopback` is on.",
        license(name = "Apache-2.0", identifier = "Apache-2.0"),
        contact()
    ),
    modifiers(&Bearer),
    security((), ("token" = [])),
    tags(
        (name = "sites", description = "Monitored facilities and their health."),
        (name = "networks", description = "Site prefixes, blind spots, and ARP and lease imports."),
        (name = "remote-access", description = "Remote sessions and vendors' approved access."),
        (name = "sensors", description = "Network sensors and their enrolment."),
        (name = "devices", description = "Device inventory, evidence, manual labels and CMMS \
            reconciliation."),
        (name = "risks", description = "Devices and remedies ranked by risk, and the score's weights."),
        (name = "drills", description = "Timed exercises for staff, on fictional data."),
        (name = "events", description = "Sensor events and traffic totals."),
        (name = "findings", description = "Detections, baseline deviations, triage, suppressions \
            and IOC hunts."),
        (name = "policies", description = "Segmentation policies based on MUD profiles."),
        (name = "advisories", description = "Vulnerability advisories (CSAF, KEV, EPSS) and \
            device exposures."),
        (name = "lists", description = "Any kind of row, with one language for filters, columns, order and groups."),
        (name = "work", description = "Work items, accepted risks, saved views and undo."),
        (name = "notifications", description = "The change feed and its destinations."),
        (name = "audit", description = "Audit log of changes and denied requests."),
        (name = "access", description = "Authentication, API tokens and access control (RBAC)."),
        (name = "cluster", description = "Cluster status, membership, backup and upgrade."),
        (name = "probes", description = "Health checks, metrics and version."),
        (name = "documentation", description = "API and error reference.")
    )
)]
struct Description;

struct Bearer;

impl Modify for Bearer {
    fn modify(&self, description: &mut utoipa::openapi::OpenApi) {
        let scheme = HttpBuilder::new()
            .scheme(HttpAuthScheme::Bearer)
            .description(Some(
                "An API token from `wardmesh credentials create`, the admin token \
                or an OIDC token.",
            ))
            .build();
        let components = description.components.get_or_insert_default();
        components.add_security_scheme("token", SecurityScheme::Http(scheme));
    }
}

/// The roles and the scope that an operation needs. `None` if every caller may perform it.
fn requirements(permit: Permit) -> Option<String> {
    let roles = match permit.need {
        Need::Role(roles) if roles.len() < Role::ALL.len() => {
            let names = roles.iter().chain([&Role::Admin]).map(|role| format!("`{role}`"));
            Some(format!("Roles: {}.", Vec::from_iter(names).join(", ")))
        }
        _ => None,
    };
    let scope = match permit.reach {
        Reach::Sites => None,
        Reach::Tenant => Some("Needs all sites.".to_owned()),
        Reach::Cluster => Some("Needs all sites of the default tenant.".to_owned()),
    };
    roles.into_iter().chain(scope).reduce(|roles, scope| format!("{roles} {scope}"))
}

/// Corrects two faults in the output of utoipa 6.0, at any depth.
fn correct(value: &mut Value) {
    // OpenAPI 3.1 requires a response's description, even if it is empty.
    let responses = value.get_mut("responses").and_then(Value::as_object_mut);
    for response in responses.into_iter().flat_map(|all| all.values_mut()) {
        if response.get("description").is_none() {
            response.as_object_mut().unwrap().shift_insert(0, "description".into(), "".into());
        }
    }
    // The description of an inline schema comes as a second schema, which only an object satisfies.
    if let Some([schema, note]) = value.get("allOf").and_then(Value::as_array).map(Vec::as_slice)
        && *note == json!({"type": "object", "description": note["description"]})
    {
        *value = json!({"oneOf": [schema], "description": note["description"]});
    }
    match value {
        Value::Array(items) => items.iter_mut().for_each(correct),
        Value::Object(members) => members.values_mut().for_each(correct),
        _ => {}
    }
}

fn generate() -> String {
    let content = Content::new(Some(Ref::from_schema_name(ProblemBody::name())));
    let error = ResponseBuilder::new().content("application/problem+json", content).build();
    let mut document = Description::openapi();
    for row in operation::all() {
        let mut described = (row.describe)();
        let mut operation = described.paths.paths.remove("/").and_then(|item| item.get).unwrap();
        if operation.tags.iter().flatten().any(|tag| tag == HIDDEN) {
            continue;
        }
        if row.path.starts_with("/api/") {
            operation.responses.responses.insert("default".to_owned(), error.clone().into());
        }
        let paragraphs = operation.description.take().into_iter().chain(requirements(row.permit));
        operation.description = paragraphs.reduce(|own, needs| format!("{own}\n\n{needs}"));
        let method: HttpMethod = serde_json::from_value(row.method.to_lowercase().into()).unwrap();
        document.paths.add_path_operation(row.path, vec![method], operation);
        document.merge(described);
    }
    let mut document = serde_json::to_value(document).unwrap();
    correct(&mut document);
    serde_json::to_string_pretty(&document).unwrap() + "\n"
}

#[test]
fn the_committed_description_is_this_one() {
    let now = generate();
    if std::env::var_os("WARDMESH_WRITE_GOLDEN").is_some() {
        std::fs::write(concat!(env!("CARGO_MANIFEST_DIR"), "/../openapi.json"), &now).unwrap();
        return;
    }
    assert!(
        super::DOCUMENT == now,
        "the API changed: review it, then run with WARDMESH_WRITE_GOLDEN=1"
    );
}
