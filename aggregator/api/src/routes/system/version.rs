//! `/version`: the build of this node.

use wardmesh_domain::state::command::newest_version;
use wardmesh_model::system::version::Version;

use crate::routes::prelude::*;

operations! {
    GET "/version" => get_version: KNOWN, Sites, Page, Seconds, Never, Bearer;
}

/// Get the node's version
#[describe(tag = "probes", operation_id = "version",
    responses((status = 200, body = Version)))]
async fn get_version() -> Json<Version> {
    Json(Version {
        name: "wardmesh-aggregator".to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        apply_version: newest_version(),
        api: "v1".to_owned(),
    })
}
