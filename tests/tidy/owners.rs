//! Libraries that only one folder may name, so that each can be replaced or updated in one place.

use crate::source::{Source, places};

const API: &str = "aggregator/api/src";
const ROUTES: &str = "aggregator/api/src/routes/";

/// A library and the modules that may name it.
const OWNERS: &[(&str, &[&str])] = &[
    ("openraft", &["aggregator/raft"]),
    ("raft_log", &["aggregator/raft"]),
    ("sled", &["sensor/src/spool"]),
    ("axum", &[API, "aggregator/console"]),
    ("utoipa", &[API, "aggregator/model"]),
    ("utoipa_swagger_ui_vendored", &["aggregator/api/build.rs"]),
    ("pcap_parser", &["sensor/src/capture"]),
    ("etherparse", &["sensor/src/decode"]),
    ("quick_xml", &["sensor/src/dissect/reader", "aggregator/files/src/elements"]),
    (
        "oui_data",
        &[
            "aggregator/domain/build.rs",
            "aggregator/domain/src/state/inventory/oui",
            "aggregator/inventory/src/classify/tests",
        ],
    ),
    ("libc", &["sensor/src/capture/live", "sensor/src/confine"]),
    (
        "aho_corasick",
        &["aggregator/domain/src/fingerprint", "aggregator/inventory/src/classify/pattern"],
    ),
    (
        "regex_automata",
        &["aggregator/domain/src/fingerprint", "aggregator/inventory/src/classify/pattern"],
    ),
    (
        "regex_syntax",
        &["aggregator/domain/src/fingerprint", "aggregator/inventory/src/classify/pattern"],
    ),
    ("jsonwebtoken", &["aggregator/query/src/access"]),
    ("argon2", &["aggregator/query/src/access"]),
    ("totp_rs", &["aggregator/query/src/access"]),
    ("age", &["cli/src/commands/system/snapshot"]),
    ("pulldown_cmark", &["aggregator/console/src/manual"]),
    ("landlock", &["sensor/src/confine"]),
    ("seccompiler", &["sensor/src/confine"]),
];

/// The files with unsafe code: the capture ring, and one call of glibc.
const UNCHECKED: &[&str] = &["sensor/src/capture/live/sys.rs", "common/src/name_service.rs"];

/// Packages that are the product; tests and benches may hold libraries against each other.
const PRODUCT: &[&str] = &["common/", "sensor/", "aggregator/", "cli/"];

/// The paths that these rules name.
pub(crate) fn paths() -> impl Iterator<Item = &'static str> {
    let owners = OWNERS.iter().flat_map(|(_, owners)| *owners);
    owners.chain(PRODUCT).chain(RAW_EVIDENCE).chain(UNCHECKED).chain(&[ROUTES]).copied()
}

/// Libraries named outside their folder, tests of the product included.
pub(crate) fn faults(source: &Source) -> Vec<String> {
    if !PRODUCT.iter().any(|package| source.path.starts_with(package)) {
        return Vec::new();
    }
    let code = source.code();
    let mut faults = Vec::new();
    for (library, owners) in OWNERS {
        if owners.iter().any(|owner| source.path.starts_with(owner)) {
            continue;
        }
        for at in places(&code, &format!("{library}::")) {
            faults.push(source.fault(at, &format!("only {} names {library}", owners.join(", "))));
        }
    }
    faults
}

/// What reads or changes the state past what whoever asks may see (`aggregator/query/src/view.rs`).
const UNSEEN: &[&str] = &["backend.state", "backend.events", "backend.event", "backend.propose"];

/// Routes that could show or change what whoever asks may not see.
pub(crate) fn unseen_faults(source: &Source) -> Vec<String> {
    if !source.path.starts_with(ROUTES) {
        return Vec::new();
    }
    let code: String = source.product().split_whitespace().collect();
    let named = UNSEEN.iter().filter(|name| code.contains(&format!("{name}(")));
    named.map(|name| source.fault(0, &format!("{name}: routes go through the view"))).collect()
}

/// The code that needs the observations that are set aside: to weigh them, to show them, or to detect an impostor.
const RAW_EVIDENCE: &[&str] = &[
    "aggregator/domain/src/",
    "aggregator/inventory/src/classify",
    "aggregator/inventory/src/look_alikes",
    "aggregator/inventory/src/profiling",
    "aggregator/inventory/src/uses",
    "aggregator/detection/src/behaviours/impersonation.rs",
    "aggregator/api/src/routes/inventory/devices/view.rs",
];

/// Reads of a device's evidence that include what another system has caused.
pub(crate) fn raw_evidence_faults(source: &Source) -> Vec<String> {
    let is_under = |paths: &[&str]| paths.iter().any(|path| source.path.starts_with(path));
    if source.is_test() || !is_under(PRODUCT) || is_under(RAW_EVIDENCE) {
        return Vec::new();
    }
    let code: String = source.product().split_whitespace().collect();
    let fault = || source.fault(0, "read a device's evidence through believed()");
    Vec::from_iter(
        (code.matches("device.evidence").count() > code.matches("device.evidence_").count())
            .then(fault),
    )
}

/// Code that switches the compiler's checks off.
pub(crate) fn unsafe_faults(source: &Source) -> Vec<String> {
    let code = source.code();
    if UNCHECKED.contains(&source.path.as_str()) {
        return Vec::new();
    }
    let fault = |at| source.fault(at, &format!("only {UNCHECKED:?} may have unsafe code"));
    places(&code, "unsafe_code").into_iter().map(fault).collect()
}

#[test]
fn a_route_past_the_view_is_a_fault() {
    let text = "fn f(api: &Api) { api\n    .backend\n    .state().devices() }";
    assert_eq!(
        unseen_faults(&Source::of("aggregator/api/src/routes/system/sites.rs", text)).len(),
        1
    );
    assert_eq!(unseen_faults(&Source::of("aggregator/query/src/view.rs", text)).len(), 0);
}

#[test]
fn raw_evidence_elsewhere_is_a_fault() {
    let faults =
        |path| raw_evidence_faults(&Source::of(path, "device\n    .evidence.iter()")).len();
    assert_eq!(faults("aggregator/query/src/work/items/progress.rs"), 1);
    assert_eq!(faults("aggregator/inventory/src/profiling/input.rs"), 0);
}

#[test]
fn unsafe_code_elsewhere_is_a_fault() {
    let text = "#![allow(unsafe_code)]";
    assert_eq!(unsafe_faults(&Source::of("sensor/src/dissect/dns.rs", text)).len(), 1);
    assert_eq!(unsafe_faults(&Source::of(UNCHECKED[0], text)).len(), 0);
}

#[test]
fn a_library_outside_its_folder_is_a_fault() {
    let text = "use sled::Db;\nuse crate::unsled::X;";
    assert_eq!(faults(&Source::of("aggregator/api/src/http/mod.rs", text)).len(), 1);
    assert_eq!(faults(&Source::of("aggregator/domain/src/state/mod.rs", "axum::Json")).len(), 1);
    assert_eq!(faults(&Source::of("sensor/src/spool/store.rs", text)).len(), 0);
    assert_eq!(faults(&Source::of("benches/src/sled.rs", text)).len(), 0);
}
