//! The table of operations. The router, the layers and the OpenAPI document all read it.
//!
//! Each operation has one row, in the file of its handler. A row without one of its columns does not compile:
//!
//! ```text
//! operations! {
//!     //                          handler permission scope cost  time     export credentials
//!     GET "/api/v1/people"     => list:   AUDIT,     Sites, Page, Seconds, List,  Bearer;
//!     + invitations               // a submodule that has rows of its own
//! }
//! ```

use std::collections::HashMap;
use std::sync::LazyLock;
use std::time::Duration;

use axum::Router;
use axum::extract::{MatchedPath, Request};
use axum::http::Method;
use axum::routing::{MethodFilter, on};
use wardmesh_console::boxed::Boxed;

use super::permits::Permit;
use crate::Api;
use crate::access::principal::Principal;
use crate::routes::RESOURCES;

/// One method of one route.
pub(crate) struct Operation {
    pub(crate) method: &'static str,
    pub(crate) filter: MethodFilter,
    pub(crate) path: &'static str,
    pub(crate) handler: fn() -> Boxed<Api>,
    pub(crate) permit: Permit,
    pub(crate) cost: Cost,
    pub(crate) time_limit: TimeLimit,
    pub(crate) export: Export,
    pub(crate) credentials: Credentials,
    /// A document with the handler's description as its only path.
    #[cfg(test)]
    pub(crate) describe: fn() -> utoipa::openapi::OpenApi,
}

/// The share of the node that a request takes. A large body also claims memory by its length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cost {
    /// None: it is answered even at the limit of concurrent requests.
    Probe,
    /// One of the concurrent requests.
    Page,
    /// It gathers events or rollups beyond what a page bounds, and first claims memory for that.
    Scan,
}

/// The time in which a request must be answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeLimit {
    /// Above the longest wait for an index and any scan of a page.
    Seconds,
    /// Enough to upload and commit a list of the largest size, or to wait for another system.
    Minutes,
}

impl TimeLimit {
    pub(crate) const fn duration(self) -> Duration {
        match self {
            Self::Seconds => Duration::from_secs(30),
            Self::Minutes => Duration::from_mins(10),
        }
    }
}

/// The reads that the audit log records as exports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Export {
    Never,
    /// A bulk read: it has a cursor, or asks for or gets more than a default page.
    List,
    /// Every download.
    File,
    /// A firewall's polling, as one entry a week.
    Feed,
    /// The handler writes the entry.
    ByHandler,
}

/// The credentials that an operation accepts, each in addition to those above it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Credentials {
    /// A bearer token, a session cookie, or none from a trusted loopback address.
    Bearer,
    /// A token as the password of HTTP Basic. Only for reads, because a browser sends a cached password by itself.
    Basic,
    /// The token of the device group that the path names.
    Group,
}

/// The rows of a module and of its submodules.
pub(crate) struct Operations {
    pub(crate) own: &'static [Operation],
    pub(crate) parts: &'static [Self],
}

/// Declares a module's `OPERATIONS`.
macro_rules! operations {
    ($($method:ident $path:literal => $handler:ident:
        $need:ident, $reach:ident, $cost:ident, $time_limit:ident, $export:ident, $credentials:ident;)*
     $(+ $($part:ident),+)?) => {
        pub(crate) const OPERATIONS: $crate::http::operation::Operations = $crate::http::operation::Operations {
            own: &[$($crate::http::operation::Operation {
                method: stringify!($method),
                filter: axum::routing::MethodFilter::$method,
                path: $path,
                handler: || wardmesh_console::boxed::IntoBoxed::into_boxed($handler),
                permit: $crate::http::permits::Permit {
                    need: $crate::http::permits::$need,
                    reach: $crate::http::permits::Reach::$reach,
                },
                cost: $crate::http::operation::Cost::$cost,
                time_limit: $crate::http::operation::TimeLimit::$time_limit,
                export: $crate::http::operation::Export::$export,
                credentials: $crate::http::operation::Credentials::$credentials,
                #[cfg(test)]
                describe: || {
                    #[derive(utoipa::OpenApi)]
                    #[openapi(paths($handler))]
                    struct Described;
                    <Described as utoipa::OpenApi>::openapi()
                },
            }),*],
            parts: &[$($($part::OPERATIONS),+)?],
        };
    };
}

pub(crate) use operations;

impl Operations {
    pub(crate) fn rows(&self) -> Vec<&'static Operation> {
        self.own.iter().chain(self.parts.iter().flat_map(Self::rows)).collect()
    }
}

/// Every operation.
pub(crate) fn all() -> Vec<&'static Operation> {
    Operations { own: super::docs::OPERATIONS.own, parts: RESOURCES }.rows()
}

/// The routes of some operations, without state or middleware.
pub(super) fn router(operations: Vec<&Operation>) -> Router<Api> {
    let add = |router: Router<Api>, one: &Operation| {
        router.route(one.path, on(one.filter, (one.handler)()))
    };
    operations.into_iter().fold(Router::new(), add)
}

/// The operations of each route. A console form that stands for an operation has that one under its own route.
static BY_ROUTE: LazyLock<HashMap<&str, Vec<(&str, &Operation)>>> = LazyLock::new(|| {
    let all = all();
    let mut routes = HashMap::<_, Vec<_>>::new();
    for operation in &all {
        routes.entry(operation.path).or_default().push((operation.method, *operation));
    }
    for form in wardmesh_console::operation_forms() {
        let named = all.iter().filter(|one| one.name() == form.operation);
        routes.entry(form.path).or_default().extend(named.map(|operation| ("POST", *operation)));
    }
    routes
});

impl Operation {
    /// The operation of a routed request. `HEAD` is as `GET`.
    pub(crate) fn of(request: &Request) -> Option<&'static Self> {
        let route = request.extensions().get::<MatchedPath>()?;
        let method =
            if request.method() == Method::HEAD { "GET" } else { request.method().as_str() };
        let found = BY_ROUTE.get(route.as_str())?.iter().find(|(own, _)| *own == method);
        found.map(|(_, operation)| *operation)
    }

    /// The method and the route, such as `GET /api/v1/sites`.
    pub(crate) fn name(&self) -> String {
        format!("{} {}", self.method, self.path)
    }
}

/// The methods that a route takes, for the `Allow` header.
pub(super) fn methods(route: &str) -> String {
    let methods = BY_ROUTE.get(route).into_iter().flatten();
    let methods = methods.map(|(method, _)| if *method == "GET" { "GET, HEAD" } else { method });
    methods.collect::<Vec<_>>().join(", ")
}

/// The names of the API operations that a principal may use.
pub(crate) fn allowed_to(principal: &Principal) -> Vec<String> {
    let is_allowed =
        |one: &&Operation| one.path.starts_with("/api/") && one.permit.check(principal).is_ok();
    all().into_iter().filter(is_allowed).map(Operation::name).collect()
}
