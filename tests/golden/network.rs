//! From packets to the API's inventory on routed networks: each device once, with the right class.

mod behaviours;
mod belief;
mod churn;
mod closing;
mod cluster;
mod common_units;
mod connectors;
mod context;
mod descriptions;
mod detection;
mod equipment;
mod field;
mod fleets;
mod flows;
mod fortnight;
mod gaps;
mod group;
mod group_intrusion;
mod hospital;
mod identity;
mod inside;
mod intrusion;
mod mailbox;
mod mirror;
mod modalities;
mod netbox;
mod overlap;
mod policies;
mod ports;
mod public;
mod removal;
mod roles;
mod routine;
mod scans;
mod stand_in;
mod summaries;
mod threat_feeds;
mod traffic;
mod utilisation;
mod views;
mod work;

/// Every response guide of the API, in full.
pub(crate) fn guides() -> Vec<serde_json::Value> {
    let cluster = cluster::Cluster::new();
    let full = |listed: &serde_json::Value| {
        let mut guide = cluster.get(&format!("guides/{}", listed["rule"].as_str().unwrap()));
        guide["topic"] = listed["topic"].clone();
        guide
    };
    cluster.list("guides?limit=1000").iter().map(full).collect()
}

/// Each kind of row with its fields.
pub(crate) fn lists() -> Vec<serde_json::Value> {
    cluster::Cluster::new().list("lists")
}
