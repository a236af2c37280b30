//! Metrics of shipping to ClickHouse. They stay at zero without it.

use std::sync::atomic::AtomicU64;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

#[derive(Default)]
pub struct HistoryMetrics {
    pub lag: Gauge<f64, AtomicU64>,
    pub unshipped: Gauge<f64, AtomicU64>,
    pub shipped: Counter,
    pub failures: Counter,
}

impl HistoryMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        let help = "Age of the oldest event that is not in ClickHouse yet";
        registry.register("history_lag_seconds", help, self.lag.clone());
        let help = "Share of the archive's size limit that unshipped events take";
        registry.register("history_unshipped_ratio", help, self.unshipped.clone());
        let help = "Events that this node shipped to ClickHouse";
        registry.register("history_shipped_events", help, self.shipped.clone());
        let help = "Failed attempts to ship events or maintain the tables";
        registry.register("history_failures", help, self.failures.clone());
    }
}
