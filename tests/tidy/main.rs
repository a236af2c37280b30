//! The architecture as a test: layers, purity, owners, registries.
//!
//! Reads the source as text with comments and literals blanked; each rule is a function from text to
//! faults, with a test of its own that it can fail. ARCHITECTURE.md says why each rule exists.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod documents;
mod layers;
mod owners;
mod purity;
mod registries;
mod repository;
mod rule_names;
mod source;
mod words;
mod workspace;

use source::{Source, root, rust_sources, text_files};

/// Fails with every fault that `rule` finds in any source, one a line.
#[track_caller]
fn hold(rule: impl Fn(&Source) -> Vec<String>) {
    report(rust_sources().iter().flat_map(rule).collect());
}

#[track_caller]
fn report(faults: Vec<String>) {
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
}

#[test]
fn modules_use_only_what_is_below_them() {
    hold(layers::faults);
}

#[test]
fn crates_use_only_what_is_below_them() {
    report(text_files().iter().flat_map(layers::manifest_faults).collect());
}

#[test]
fn each_layer_has_the_same_subjects() {
    hold(layers::subject_faults);
}

#[test]
fn a_rule_is_named_only_by_its_declaration() {
    let sources = rust_sources();
    let names = rule_names::declared(&sources);
    assert!(names.len() > 80, "{names:?}");
    hold(|source| rule_names::faults(source, &names));
}

#[test]
fn every_path_in_a_rule_matches_a_file() {
    let paths =
        layers::paths().chain(owners::paths()).chain(purity::paths()).chain(registries::paths());
    report(repository::unmatched_paths(paths, &text_files()));
}

#[test]
fn the_workspace_lists_every_package_and_dependency() {
    report(workspace::faults(&text_files()));
}

#[test]
fn devices_are_read_by_what_is_believed() {
    hold(owners::raw_evidence_faults);
}

#[test]
fn pure_modules_do_no_io() {
    hold(purity::io_faults);
}

#[test]
fn replicated_state_is_deterministic() {
    hold(purity::determinism_faults);
}

#[test]
fn each_library_is_named_in_one_place() {
    hold(owners::faults);
}

#[test]
fn routes_show_only_what_whoever_asks_may_see() {
    hold(owners::unseen_faults);
}

#[test]
fn only_the_listed_files_have_unsafe_code() {
    hold(owners::unsafe_faults);
}

#[test]
fn every_file_of_a_registry_is_registered() {
    report(registries::faults(&rust_sources()));
}

#[test]
fn every_file_says_why_it_exists() {
    hold(repository::header_faults);
}

#[test]
fn every_package_keeps_the_workspaces_terms() {
    report(text_files().iter().flat_map(repository::manifest_faults).collect());
}

#[test]
fn the_lock_names_one_registry() {
    report(text_files().iter().flat_map(repository::lock_faults).collect());
}

#[test]
fn nothing_depends_on_one_machine() {
    report(text_files().iter().flat_map(repository::machine_faults).collect());
}

#[test]
fn the_manual_the_help_and_the_console_use_no_retired_word() {
    report(text_files().iter().flat_map(words::faults).collect());
}

#[test]
fn documents_are_true_where_it_can_be_checked() {
    let (files, sources) = (text_files(), rust_sources());
    let mut faults: Vec<String> =
        files.iter().flat_map(|file| documents::link_faults(file, &root())).collect();
    faults.extend(files.iter().flat_map(|file| documents::manual_path_faults(file, &root())));
    faults.extend(files.iter().flat_map(documents::audience_faults));
    let architecture = files.iter().find(|file| file.path == "ARCHITECTURE.md").unwrap();
    faults.extend(documents::invariant_faults(architecture, &sources));
    let protocols = files.iter().find(|file| file.path == "docs/reference/protocols.md").unwrap();
    faults.extend(documents::protocol_faults(protocols, &sources));
    let security = files.iter().find(|file| file.path == "SECURITY.md").unwrap();
    faults.extend(documents::checklist_faults(security, &files));
    report(faults);
}
