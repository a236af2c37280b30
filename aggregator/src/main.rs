//! `wardmesh-aggregator`: see `wardmesh_node::cli`.

use std::process::ExitCode;

fn main() -> ExitCode {
    wardmesh_node::cli::start()
}
