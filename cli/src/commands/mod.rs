//! The subcommands that call the API, one module each, by subject. `crate::cli` registers them.
//!
//! A command parses its `Args`, calls the cluster through `crate::api`, and prints through `crate::output`.

pub mod access;
pub mod detection;
pub mod inventory;
pub(crate) mod lists;
pub mod manual;
pub(crate) mod prelude;
pub mod segmentation;
pub mod system;
pub mod vulnerabilities;
pub(crate) mod work;
