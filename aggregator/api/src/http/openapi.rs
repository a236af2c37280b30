//! The description of this API (OpenAPI 3.1), made of the routes themselves.

use std::collections::HashMap;
use std::sync::LazyLock;

use axum::Router;
use axum::http::Method;
use utoipa::openapi::path::{Operation, ParameterIn, PathItem};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{Content, Ref, RefOr, ResponseBuilder, Schema};
use utoipa::{Modify, OpenApi, ToSchema};
use utoipa_axum::router::OpenApiRouter;

use super::problem::ProblemBody;
use crate::Api;
use crate::routes::{RESOURCES, probes};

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
            `http.trust_loopback` is on, which is the default only with neither \
            `http.admin_token` nor single sign-on.",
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

/// Gives every operation the error response.
struct DefaultError;

impl Modify for DefaultError {
    fn modify(&self, description: &mut utoipa::openapi::OpenApi) {
        let content = Content::new(Some(Ref::from_schema_name(ProblemBody::name())));
        let error = ResponseBuilder::new().content("application/problem+json", content).build();
        for (_, operation) in description.paths.paths.values_mut().flat_map(operations) {
            operation.responses.responses.insert("default".to_owned(), error.clone().into());
        }
    }
}

/// The operations of a path, with their methods.
fn operations(item: &mut PathItem) -> impl Iterator<Item = (Method, &mut Operation)> {
    let all = [
        (Method::GET, &mut item.get),
        (Method::POST, &mut item.post),
        (Method::PUT, &mut item.put),
        (Method::PATCH, &mut item.patch),
        (Method::DELETE, &mut item.delete),
    ];
    all.into_iter().filter_map(|(method, operation)| Some((method, operation.as_mut()?)))
}

/// The query parameters that an operation describes. A request with any other is refused.
#[derive(Default)]
pub(super) struct Described {
    pub(super) names: Vec<String>,
    /// The default of `limit`.
    pub(super) limit: Option<usize>,
}

impl Described {
    /// Looks an operation up by its route's pattern.
    pub(super) fn of(method: &Method, route: &str) -> Option<&'static Self> {
        let method = if method == Method::HEAD { &Method::GET } else { method };
        ROUTES.parameters.get(route)?.iter().find(|(own, _)| own == method).map(|(_, one)| one)
    }

    fn read(operation: &Operation) -> Self {
        let mut described = Self::default();
        let all = operation.parameters.iter().flatten();
        for parameter in all.filter(|one| one.parameter_in == ParameterIn::Query) {
            if let ("limit", Some(RefOr::T(Schema::Object(schema)))) =
                (&*parameter.name, &parameter.schema)
            {
                described.limit =
                    schema.default.as_ref().and_then(|limit| Some(limit.as_u64()? as usize));
            }
            described.names.push(parameter.name.clone());
        }
        described
    }
}

struct Routes {
    router: Router<Api>,
    /// By a route's pattern.
    parameters: HashMap<String, Vec<(Method, Described)>>,
}

/// Built once, because registering a route also generates all its schemas.
static ROUTES: LazyLock<Routes> = LazyLock::new(|| {
    let (router, description) = described().split_for_parts();
    let paths = description.paths.paths.into_iter();
    let read = |(method, operation): (_, &mut _)| (method, Described::read(operation));
    let parameters =
        paths.map(|(route, mut item)| (route, operations(&mut item).map(read).collect())).collect();
    Routes { router, parameters }
});

/// All routes, without state or middleware.
pub(super) fn routes() -> Router<Api> {
    ROUTES.router.clone()
}

/// All routes with their description.
fn described() -> OpenApiRouter<Api> {
    let mut resources =
        RESOURCES.iter().fold(OpenApiRouter::new(), |all, routes| all.merge(routes()));
    DefaultError.modify(resources.get_openapi_mut());
    OpenApiRouter::with_openapi(Description::openapi())
        .nest("/api/v1", resources)
        .merge(probes::routes())
        .merge(probes::version_route())
        .merge(super::docs::routes())
}

/// The description as JSON; a copy of it is committed, so that each change to it is seen.
#[must_use]
pub fn openapi_json() -> String {
    let description = described().to_openapi();
    let mut text = serde_json::to_string_pretty(&description).unwrap_or_default();
    text.push('\n');
    text
}
