//! Translates log filters that name modules of `wardmesh_aggregator`, as earlier releases logged
//! them, to the targets of the crates that now hold those modules.

const FACADE: &str = "wardmesh_aggregator";

/// The crates behind `wardmesh_aggregator` that can log. A module that [`MOVED`] does not cover is
/// assumed to be in the first crate.
const CRATES: [&str; 6] = [
    "wardmesh_node",
    "wardmesh_api",
    "wardmesh_query",
    "wardmesh_connectors",
    "wardmesh_raft",
    "wardmesh_store",
];

/// Pairs of a module's path in earlier releases, relative to [`FACADE`], and its current log
/// target.
const MOVED: &[(&str, &str)] = &[
    ("access", "wardmesh_query::access"),
    ("backfill", "wardmesh_node::tasks::backfill"),
    ("classifier", "wardmesh_node::tasks::classify"),
    ("classifier", "wardmesh_query::catalogue"),
    ("dispatcher", "wardmesh_node::tasks::notify"),
    ("divergence", "wardmesh_node::tasks::compare_digests"),
    ("history", "wardmesh_connectors::clickhouse"),
    ("housekeeping", "wardmesh_node::tasks::archive"),
    ("http", "wardmesh_api::http"),
    ("http::risk_recorder", "wardmesh_query::risk_trend"),
    ("http::routes", "wardmesh_api::routes"),
    ("http::routes::hunts::search", "wardmesh_query::hunts"),
    ("http::warm", "wardmesh_query::upkeep"),
    ("identities", "wardmesh_node::tasks::renew_certificates"),
    ("joiner", "wardmesh_node::tasks::match_cmms"),
    ("outbound", "wardmesh_connectors::outbound"),
    ("policy_monitor", "wardmesh_node::tasks::check_policies"),
    ("raft", "wardmesh_raft"),
    ("raft::consensus::hand_over", "wardmesh_raft::consensus::transfer_leader"),
    ("raft::consensus::room", "wardmesh_raft::consensus::disk_space"),
    ("raft::standing", "wardmesh_raft::admission"),
    ("refusals", "wardmesh_query::denials"),
    ("shipper", "wardmesh_node::tasks::ship_history"),
    ("store", "wardmesh_store"),
    ("store::keeping", "wardmesh_store::archiver"),
    ("traffic_rules", "wardmesh_node::tasks::check_behaviours"),
    ("waiting", "wardmesh_api::startup"),
    ("watcher", "wardmesh_node::tasks::watch_indicators"),
];

/// Prepends a directive for each current target that a `wardmesh_aggregator` directive stands for.
/// The filter's own directives stay, and override an added directive for the same target.
pub(super) fn translate(filter: &str) -> String {
    let mut directives: Vec<_> = filter
        .split(',')
        .map(|one| one.split_at(one.find(['[', '=']).unwrap_or(one.len())))
        .collect();
    // The later of two directives for one target wins, so sort the more specific ones last.
    directives.sort_by_key(|(target, _)| target.len());
    let added = directives.into_iter().flat_map(|(target, rest)| {
        targets_of(target).into_iter().map(move |target| format!("{target}{rest},"))
    });
    added.chain([filter.to_owned()]).collect()
}

/// The current targets of the modules that `target` matched in earlier releases. Like the log
/// filter, this compares prefixes. Empty unless `target` starts with [`FACADE`].
fn targets_of(target: &str) -> Vec<String> {
    let module = match target.strip_prefix(FACADE) {
        Some("" | "::") => return CRATES.map(str::to_owned).into(),
        Some(rest) if let Some(module) = rest.strip_prefix("::") => module,
        _ => return Vec::new(),
    };
    let parent =
        MOVED.iter().filter(|(old, _)| module.starts_with(old)).max_by_key(|(old, _)| old.len());
    let own = match parent {
        Some((old, new)) => format!("{new}{}", &module[old.len()..]),
        None => format!("{}::{module}", CRATES[0]),
    };
    let below = MOVED.iter().filter(|(old, new)| old.starts_with(module) && !new.starts_with(&own));
    below.map(|(_, new)| (*new).to_owned()).chain([own.clone()]).collect()
}

#[cfg(test)]
mod tests {
    use tracing::{Level, enabled};
    use tracing_subscriber::layer::SubscriberExt;

    use crate::telemetry::LogConfig;

    /// The short names of those sample targets for which `filter` enables debug events.
    fn debugged(filter: &str) -> Vec<&'static str> {
        let filter =
            LogConfig { filter: filter.to_owned(), ..LogConfig::default() }.parsed().unwrap();
        tracing::subscriber::with_default(tracing_subscriber::registry().with(filter), || {
            let all = [
                ("server", enabled!(target: "wardmesh_raft::server", Level::DEBUG)),
                ("admission", enabled!(target: "wardmesh_raft::admission", Level::DEBUG)),
                ("auth", enabled!(target: "wardmesh_api::http::auth", Level::DEBUG)),
                ("hunts", enabled!(target: "wardmesh_query::hunts", Level::DEBUG)),
                ("session", enabled!(target: "wardmesh_node::ingest::session", Level::DEBUG)),
                ("notify", enabled!(target: "wardmesh_node::tasks::notify", Level::DEBUG)),
                ("sensor", enabled!(target: "wardmesh_sensor::uplink", Level::DEBUG)),
            ];
            all.into_iter().filter_map(|(name, is_enabled)| is_enabled.then_some(name)).collect()
        })
    }

    #[test]
    fn every_current_target_is_a_module() {
        let crates = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../aggregator");
        for (_, target) in super::MOVED {
            let (name, module) = target.split_once("::").unwrap_or((target, "lib"));
            let source = crates.join(name.trim_start_matches("wardmesh_")).join("src");
            let path = source.join(module.replace("::", "/"));
            assert!(path.is_dir() || path.with_extension("rs").exists(), "{target}");
        }
    }

    #[test]
    fn a_released_filter_selects_the_same_code() {
        for (filter, expected) in [
            ("info", ""),
            ("wardmesh_sensor=debug,info", "sensor"),
            ("wardmesh_aggregator=debug", "server admission auth hunts session notify"),
            ("info,wardmesh_raft=debug", "server admission"),
            ("wardmesh_raft::standing", "admission"),
            ("wardmesh_raft::server=debug", "server"),
            ("wardmesh_api::http=debug", "auth hunts"),
            ("wardmesh_node::ingest=debug", "session"),
            ("wardmesh_aggregator::dispatch=debug", "notify"),
            ("wardmesh_api::http::routes=warn,wardmesh_api::http=debug", "auth"),
            ("wardmesh_raft=debug,wardmesh_aggregator=info", "server admission"),
        ] {
            assert_eq!(debugged(filter).join(" "), expected, "{filter}");
        }
    }
}
