//! The dependency rule: which modules of its crate each top-level module may name, and which crates.
//!
//! A module that is missing here is a fault: decide where it belongs, then add a line.

use crate::source::{Source, places};

/// A crate's modules, lowest first, each with those that it may name beside itself.
type Layers = &'static [(&'static str, &'static [&'static str])];

/// Everything: the composition roots and the commands.
const ALL: &[&str] = &["*"];

const COMMON: Layers = &[
    ("as_text", &[]),
    ("time", &[]),
    ("net", &[]),
    ("atomic_file", &[]),
    ("name_service", &[]),
    ("no_proxy", &[]),
    ("map", &[]),
    ("text", &[]),
    ("switch_ports", &[]),
    ("rule", &[]),
    ("wording", &["rule", "time"]),
    ("doctor", &["event", "time", "wording"]),
    ("memory_limit", &[]),
    ("shutdown", &[]),
    ("supervisor", &["offload"]),
    ("golden", &[]),
    ("config", &["text"]),
    ("telemetry", &[]),
    ("space", &[]),
    ("encryption", &[]),
    ("id", &["time", "map"]),
    ("clock", &["time"]),
    ("event", &["net", "text", "time"]),
    ("remote_tools", &["net"]),
    ("domain_name", &[]),
    ("calls", &["net"]),
    ("indicator", &["event"]),
    ("guests", &["event"]),
    ("fault", &[]),
    ("sighting", &["event", "id", "net", "time"]),
    ("wire", &["event", "golden", "id", "net", "sighting", "time"]),
    ("tls", &["id", "time"]),
    ("offload", &[]),
    ("quota", &[]),
    ("random", &["clock"]),
    ("link", &["time", "tls", "wire"]),
];

const SENSOR: Layers = &[
    ("capture", &[]),
    ("confine", &[]),
    ("hash", &[]),
    ("dissect", &[]),
    ("batch", &[]),
    ("ledger", &[]),
    ("decode", &["capture"]),
    ("tally", &["decode"]),
    ("flow", &["decode", "dissect", "hash", "tally"]),
    ("signal", &["decode", "dissect", "hash"]),
    ("logs", &["dissect", "flow"]),
    ("netflow", &["dissect", "flow"]),
    ("privacy", &["decode", "dissect", "flow"]),
    ("snmp", &["dissect", "privacy"]),
    ("pipeline", &["capture", "decode", "dissect", "flow", "hash", "privacy", "signal", "tally"]),
    ("spool", &["batch", "ledger"]),
    ("tail", &["logs", "spool"]),
    ("uplink", &["spool"]),
    ("metrics", &["spool", "uplink"]),
    ("enrolment", &["uplink"]),
    (
        "config",
        &[
            "capture",
            "confine",
            "enrolment",
            "logs",
            "snmp",
            "metrics",
            "pipeline",
            "privacy",
            "spool",
            "tail",
            "uplink",
        ],
    ),
    (
        "reader",
        &[
            "batch", "capture", "config", "dissect", "flow", "logs", "netflow", "pipeline",
            "privacy",
        ],
    ),
    ("intake", &["batch", "reader", "spool"]),
    ("vitals", &["batch", "intake", "spool"]),
    (
        "worker",
        &[
            "batch", "capture", "config", "confine", "intake", "logs", "pipeline", "privacy",
            "reader", "spool", "tail", "vitals",
        ],
    ),
    ("inspect", &["capture", "dissect", "flow", "pipeline"]),
    ("sensor", ALL),
    ("doctor", ALL),
    ("cli", ALL),
];

const DOMAIN: Layers = &[
    ("command_log", &[]),
    ("advisory", &[]),
    ("fingerprint", &[]),
    ("mud", &[]),
    ("correlate", &["advisory"]),
    ("packs", &["fingerprint"]),
    ("state", &["advisory", "correlate", "mud", "packs"]),
    ("documents", &["advisory", "state"]),
    ("revocations", &["documents", "state"]),
];

/// `http` serves the routes, which use its problems and parameters.
const API: Layers = &[
    ("tls", &[]),
    ("routes", &["http"]),
    ("http", &["routes", "tls"]),
    ("startup", &["http", "tls"]),
    ("shared", &["http"]),
];

const NODE: Layers = &[
    ("allocator", &[]),
    ("config", &[]),
    ("fuzzing", &[]),
    ("ingest", &[]),
    ("listener", &["ingest"]),
    ("replica", &["ingest"]),
    ("backend", &["replica"]),
    ("backup", &["replica"]),
    ("tasks", &["config", "listener", "replica"]),
    ("offline", &["tasks"]),
    ("aggregator", ALL),
    ("cli", ALL),
];

const STATE_FOLDER: &str = "aggregator/domain/src/state/";

/// The folders of `state/`, lowest first. A folder may name those in earlier rows.
const STATE: &[&[&str]] = &[
    &["storage"],
    &["sensing", "inventory"],
    &["resources"],
    &["vulnerabilities"],
    &["detection"],
    &["pipeline"],
];

/// Modules at the root of `state/` that every folder but `storage` may name.
const STATE_SHARED: &[&str] = &["actor", "effects", "receipt", "times"];

/// `aggregator/src` has only the program.
const CRATES: &[(&str, Layers)] = &[
    ("common/src/", COMMON),
    ("sensor/src/", SENSOR),
    ("aggregator/domain/src/", DOMAIN),
    ("aggregator/api/src/", API),
    ("aggregator/node/src/", NODE),
    ("aggregator/src/", &[]),
];

/// The workspace's packages that a package may depend on, without their prefix. The first match counts.
const PACKAGES: &[(&str, &str)] = &[
    ("common/", ""),
    ("sensor/", "common"),
    ("aggregator/console/", "common model"),
    ("aggregator/files/", "common"),
    ("aggregator/domain/", "common"),
    ("aggregator/raft/", "common domain"),
    ("aggregator/store/", "common domain"),
    ("aggregator/inventory/", "common domain files store"),
    ("aggregator/vulnerabilities/", "common domain files inventory store"),
    ("aggregator/detection/", "common domain files inventory store"),
    ("aggregator/segmentation/", "common detection domain files inventory store vulnerabilities"),
    ("aggregator/connectors/", "common detection domain files inventory store vulnerabilities"),
    (
        "aggregator/model/",
        "common describe detection domain inventory segmentation vulnerabilities",
    ),
    (
        "aggregator/query/",
        "common connectors detection domain files inventory model segmentation store vulnerabilities",
    ),
    (
        "aggregator/api/",
        "common connectors console describe detection domain files inventory model query segmentation store vulnerabilities",
    ),
    (
        "aggregator/",
        "api common connectors detection domain files inventory model node query raft segmentation store vulnerabilities",
    ),
    ("cli/simulator/", "common"),
    (
        "cli/",
        "api common connectors console detection domain files inventory model node query sensor simulator store vulnerabilities",
    ),
];

/// The folders that each layer above the capabilities has.
pub(crate) const SUBJECTS: [&str; 7] =
    ["inventory", "vulnerabilities", "detection", "segmentation", "work", "access", "system"];

/// Those layers, each with the machinery that lies beside its subjects.
const BY_SUBJECT: &[(&str, &str)] = &[
    (
        "aggregator/query/src/",
        "backend budget consistency derived error format fuzzing lib lists long_reads parameters propose requester table testkit upkeep view",
    ),
    ("aggregator/model/src/", "choices envelope lib lists members sets tables"),
    ("aggregator/api/src/routes/", "lists mod prelude"),
    ("aggregator/console/src/pages/", "help lists mod parts period search workflow_tests"),
    ("cli/src/commands/", "lists manual mod prelude"),
];

fn is_among(name: &str, names: &str) -> bool {
    names.split(' ').any(|own| own == name)
}

/// A file of such a layer that belongs to no subject.
pub(crate) fn subject_faults(source: &Source) -> Vec<String> {
    let misplaced = BY_SUBJECT.iter().filter_map(|(folder, machinery)| {
        let module = source.path.strip_prefix(folder)?.split(['/', '.']).next()?;
        (!SUBJECTS.contains(&module) && !is_among(module, machinery)).then_some(module)
    });
    let fault = |module| source.fault(0, &format!("move '{module}' into one of {SUBJECTS:?}"));
    misplaced.map(fault).collect()
}

/// The paths that these rules name.
pub(crate) fn paths() -> impl Iterator<Item = &'static str> {
    let packages = PACKAGES.iter().chain(BY_SUBJECT).map(|(path, _)| *path);
    CRATES.iter().map(|(path, _)| *path).chain(packages).chain([STATE_FOLDER])
}

/// Names of modules that a file's product code may not name.
pub(crate) fn faults(source: &Source) -> Vec<String> {
    let Some((prefix, layers)) = CRATES.iter().find(|(p, _)| source.path.starts_with(p)) else {
        return Vec::new();
    };
    let inside = &source.path[prefix.len()..];
    let module = inside.split(['/', '.']).next().unwrap_or_default();
    if matches!(module, "lib" | "main") || source.is_test() {
        return Vec::new();
    }
    let Some((_, allowed)) = layers.iter().find(|(name, _)| *name == module) else {
        let what = format!("module '{module}' has no layer: add it to tests/tidy/layers.rs");
        return vec![source.fault(0, &what)];
    };
    let code = source.product();
    let mut faults = state_faults(source, &code);
    for (at, name) in named_modules(&code, "crate::", depth(inside)) {
        let known = layers.iter().any(|(layer, _)| *layer == name);
        if known && name != module && *allowed != ALL && !allowed.contains(&name.as_str()) {
            faults.push(source.fault(at, &format!("'{module}' may not use '{name}'")));
        }
    }
    faults
}

/// Imports in a folder of `state/` that point upward or sideways.
fn state_faults(source: &Source, code: &str) -> Vec<String> {
    let Some(inside) = source.path.strip_prefix(STATE_FOLDER) else { return Vec::new() };
    let rank = |name: &str| STATE.iter().position(|row| row.contains(&name));
    let folder = inside.split('/').next().unwrap_or_default();
    let Some(own) = rank(folder) else { return Vec::new() };
    let is_allowed = |name: &str| match rank(name) {
        Some(other) => other < own || name == folder,
        None => own > 0 && (STATE_SHARED.contains(&name) || name.starts_with(char::is_uppercase)),
    };
    let named = named_modules(code, "crate::state::", depth(inside)).into_iter();
    named
        .filter(|(_, name)| !is_allowed(name))
        .map(|(at, name)| source.fault(at, &format!("'state::{folder}' may not use '{name}'")))
        .collect()
}

/// Dependencies of a package that lie above it or beside it.
pub(crate) fn manifest_faults(source: &Source) -> Vec<String> {
    let Some((prefix, allowed)) = PACKAGES.iter().find(|(p, _)| source.path.starts_with(p)) else {
        return Vec::new();
    };
    if !source.path.ends_with("Cargo.toml") {
        return Vec::new();
    }
    let dependencies = source.text.split("dependencies]").skip(1).flat_map(str::lines);
    dependencies
        .filter_map(|line| line.split(['.', ' ', '=']).next())
        .filter(|name| name.strip_prefix("wardmesh-").is_some_and(|name| !is_among(name, allowed)))
        .map(|name| source.fault(0, &format!("{prefix} may not depend on {name}")))
        .collect()
}

/// How many `super` lead from a file's module to the crate's root.
fn depth(inside: &str) -> usize {
    let parts = inside.trim_end_matches(".rs").split('/').count();
    if inside.ends_with("/mod.rs") { parts - 1 } else { parts }
}

/// The children of `root` that paths name, with their places.
fn named_modules(code: &str, root: &str, depth: usize) -> Vec<(usize, String)> {
    let to_root = "super::".repeat(depth);
    let mut named = Vec::new();
    for root in [root, to_root.as_str()] {
        for at in places(code, root) {
            if code[..at].ends_with("super::") {
                continue;
            }
            let names = first_names(&code[at + root.len()..]);
            named.extend(names.into_iter().map(|name| (at, name)));
        }
    }
    named
}

/// `a` of `a::b`; `a` and `c` of `{a::{b, d}, c}`.
fn first_names(rest: &str) -> Vec<String> {
    let Some(group) = rest.strip_prefix('{') else {
        return vec![identifier(rest)];
    };
    let (mut depth, mut names, mut fresh) = (1, Vec::new(), true);
    for (at, character) in group.char_indices() {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 1 => fresh = true,
            c if fresh && !c.is_whitespace() => {
                names.push(identifier(&group[at..]));
                fresh = false;
            }
            _ => {}
        }
        if depth == 0 {
            break;
        }
    }
    names
}

fn identifier(text: &str) -> String {
    text.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
}

#[test]
fn a_use_of_a_higher_layer_is_a_fault() {
    let bad = [
        ("sensor/src/decode/ip.rs", "use crate::flow::Flow;"),
        ("sensor/src/decode/ip.rs", "use crate::{capture::Link, uplink::Uplink};"),
        ("sensor/src/decode/mod.rs", "use super::flow::Flow;"),
        ("sensor/src/decode/ip/v6.rs", "type F = super::super::super::flow::Flow;"),
        ("aggregator/domain/src/correlate/mod.rs", "fn f(s: &crate::state::State) {}"),
        ("aggregator/node/src/replica.rs", "use crate::tasks;"),
        ("aggregator/api/src/tls.rs", "use crate::routes;"),
        ("aggregator/src/logic.rs", ""),
        ("aggregator/domain/src/state/sensing/a.rs", "use crate::state::inventory::devices;"),
        ("aggregator/domain/src/state/sensing/a.rs", "use super::super::detection::raise;"),
        ("aggregator/domain/src/state/pipeline/a.rs", "use crate::state::devices::Device;"),
        ("aggregator/domain/src/state/storage/a.rs", "use crate::state::State;"),
        ("common/src/novel.rs", ""),
    ];
    for (path, text) in bad {
        assert_eq!(faults(&Source::of(path, text)).len(), 1, "{path}: {text}");
    }
    let good = [
        ("sensor/src/decode/ip.rs", "use crate::{capture::{Link, flow}, decode};"),
        ("sensor/src/decode/ip.rs", "// crate::flow\nuse super::flow;"),
        ("sensor/src/decode/tests.rs", "use crate::flow;"),
        ("sensor/src/decode/ip.rs", "#[cfg(test)]\nmod tests { use crate::flow; }"),
        (
            "aggregator/domain/src/state/detection/a.rs",
            "use crate::state::{State, actor, sensing::sites};",
        ),
        ("sensor/src/cli.rs", "use crate::uplink;"),
    ];
    for (path, text) in good {
        assert_eq!(faults(&Source::of(path, text)), Vec::<String>::new(), "{path}: {text}");
    }
}

#[test]
fn a_side_that_knows_the_other_is_a_fault() {
    let text = "[dependencies]\nserde = \"1\"\nwardmesh-node.workspace = true\n";
    assert_eq!(manifest_faults(&Source::of("sensor/Cargo.toml", text)).len(), 1);
    assert_eq!(manifest_faults(&Source::of("cli/Cargo.toml", text)).len(), 0);
}

#[test]
fn vulnerabilities_and_detection_do_not_know_each_other() {
    for (own, other) in [("detection", "vulnerabilities"), ("vulnerabilities", "detection")] {
        let text = format!("[dependencies]\nwardmesh-{other}.workspace = true\n");
        let manifest = Source::of(&format!("aggregator/{own}/Cargo.toml"), &text);
        assert_eq!(manifest_faults(&manifest).len(), 1);
    }
}

#[test]
fn a_file_beside_the_subjects_is_a_fault() {
    let faults = |path| subject_faults(&Source::of(path, "")).len();
    assert_eq!(faults("cli/src/commands/pagers.rs"), 1);
    assert_eq!(faults("cli/src/commands/system/pagers.rs"), 0);
    assert_eq!(faults("aggregator/query/src/view/pagers.rs"), 0);
}
