//! `/version`: the build of this node.

use wardmesh_domain::state::command::newest_version;

use crate::routes::prelude::*;

operations! {
    GET "/version" => version: KNOWN, Sites, Page, Seconds, Never, Bearer;
}

/// Build information.
#[derive(Debug, Serialize, ToSchema)]
struct Version {
    /// Program name: `wardmesh-aggregator`.
    name: &'static str,
    /// Software version.
    version: &'static str,
    /// Newest apply (state machine) version that this build supports.
    apply_version: u16,
    /// API version, as used in paths.
    api: &'static str,
}

/// Get the node's version
#[describe(tag = "probes", operation_id = "version",
    responses((status = 200, body = Version)))]
async fn version() -> Json<Version> {
    Json(Version {
        name: "wardmesh-aggregator",
        version: env!("CARGO_PKG_VERSION"),
        apply_version: newest_version(),
        api: "v1",
    })
}
