//! Lists in the manifests that a new package or dependency must join, or builds silently get slower.

use crate::source::Source;

pub(crate) const HACK: &str = "tests/workspace-hack/Cargo.toml";

/// Packages that lack the workspace-hack, and dependencies that it lacks.
pub(crate) fn faults(files: &[Source]) -> Vec<String> {
    let file = |path: &str| files.iter().find(|file| file.path == path).unwrap();
    let (root, hack) = (file("Cargo.toml"), file(HACK));
    let mut faults = Vec::new();
    let is_member =
        |file: &&Source| file.path.ends_with("/Cargo.toml") && !file.text.contains("[workspace]");
    for manifest in files.iter().filter(is_member) {
        let has_dependencies = manifest.text.contains("[dependencies]");
        if has_dependencies && !manifest.text.contains("workspace-hack") {
            faults.push(manifest.fault(0, "workspace-hack is not a dev-dependency"));
        }
    }
    let dependencies = root.text.split("[workspace.dependencies]").nth(1).unwrap().lines();
    let dependencies = dependencies.take_while(|line| !line.starts_with('['));
    let third_party =
        dependencies.filter(|line| !line.starts_with('#') && !line.contains("path ="));
    for name in third_party.filter_map(|line| Some(line.split_once(" = ")?.0)) {
        if !hack.text.lines().any(|line| line.split(['.', ' ']).next() == Some(name)) {
            faults.push(hack.fault(0, &format!("{name} is missing")));
        }
    }
    faults
}

#[test]
fn an_unlisted_package_or_dependency_is_a_fault() {
    let root = "[workspace.dependencies]\nh2 = \"1\"\nhttp = \"1\"\n[x]\ny = 0";
    let files = [
        Source::of("Cargo.toml", root),
        Source::of(HACK, "name = \"workspace-hack\"\n[dependencies]\nh2.workspace = true"),
        Source::of("new/Cargo.toml", "name = \"new\"\n[dependencies]"),
    ];
    let expected = [
        "new/Cargo.toml:1: workspace-hack is not a dev-dependency",
        "tests/workspace-hack/Cargo.toml:1: http is missing",
    ];
    assert_eq!(faults(&files), expected);
}
