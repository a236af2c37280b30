//! An empty crate that depends on every third-party crate, with every feature that a package enables.
//!
//! Each package has it as a dev-dependency. `cargo test -p NAME` then resolves the same features as
//! `cargo test --workspace`, and reuses the compiled dependencies. No installed program links it.
