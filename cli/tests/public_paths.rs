//! Every public path of `wardmesh_cli` in the released versions. This file must keep compiling.
//!
//! Add a release's new paths, and never remove one.

#![allow(unused_imports, reason = "the imports are the test")]

use wardmesh_cli::access::{
    Access as _, Authorities as _, Consistency as _, Server as _, TokenFile as _, note as _,
};
use wardmesh_cli::advisories::files::documents as _;
use wardmesh_cli::advisories::{Args as _, run as _};
use wardmesh_cli::api::{Client as _, Page as _, Pages as _, Query as _, patch as _, segment as _};
use wardmesh_cli::audit::{Args as _, run as _};
use wardmesh_cli::certs::{Args as _, run as _};
use wardmesh_cli::cli::{Arguments as _, Ask as _, Command as _, run as _};
use wardmesh_cli::cluster::{Args as _, run as _};
use wardmesh_cli::credentials::{Args as _, WhoAmI as _, run as _, who_am_i as _};
use wardmesh_cli::debug::{Args as _, run as _};
use wardmesh_cli::demo::{Args as _, EXAMPLES as _, run as _};
use wardmesh_cli::devices::{Args as _, run as _};
use wardmesh_cli::doctor::{Args as _, run as _};
use wardmesh_cli::events::{Args as _, run as _};
use wardmesh_cli::exposures::{Args as _, run as _};
use wardmesh_cli::failure::{Exit as _, Failure as _, Problem as _};
use wardmesh_cli::findings::{Args as _, run as _};
use wardmesh_cli::flows::{Args as _, run as _};
use wardmesh_cli::hunts::{Args as _, run as _};
use wardmesh_cli::list::{
    Limit as _, caveats as _, print as _, print_all as _, print_rows as _, query as _,
    repeated as _,
};
use wardmesh_cli::local::{
    CLUSTER as _, Child as _, Mesh as _, Node as _, Plan as _, SensorFiles as _,
    identity_files as _, write_identity as _,
};
use wardmesh_cli::manual::{Completions as _, Man as _, complete as _, pages as _};
use wardmesh_cli::output::{
    Column as _, Format as _, Lister as _, Stream as _, Table as _, at as _, json as _, text as _,
    thing as _,
};
use wardmesh_cli::packs::{Args as _, run as _};
use wardmesh_cli::policies::{Args as _, run as _};
use wardmesh_cli::run as _;
use wardmesh_cli::sensors::{Args as _, run as _};
use wardmesh_cli::simulate::{
    Args as _, End as _, Episode as _, Exchange as _, Frames as _, Scenario as _,
    SimulatedDevice as _, Traffic as _, View as _, run as _, save as _, save_as as _,
};
use wardmesh_cli::sites::{Args as _, run as _};
use wardmesh_cli::snapshot::{Args as _, run as _};
use wardmesh_cli::status::{Args as _, run as _};
use wardmesh_cli::suppressions::{Args as _, run as _};
use wardmesh_cli::tokens::{Args as _, run as _};
use wardmesh_cli::top::{Args as _, run as _};
