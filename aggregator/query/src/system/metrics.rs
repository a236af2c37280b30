//! What a node counts, for Prometheus. No per-device labels; pure code returns counts, the edges
//! add them up here.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use parking_lot::Mutex;
use prometheus_client::encoding::text::encode;
use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use wardmesh_common::encryption::Encryption;
use wardmesh_common::rule::RuleName;
use wardmesh_common::space::Room;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::message::{Outcome, Reason};
use wardmesh_domain::state::command::newest_version;
use wardmesh_model::system::faults::Fault;

mod history;

/// The label of a refusal.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ReasonLabel {
    reason: &'static str,
}

/// The label of a batch's outcome.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ResultLabel {
    result: BatchResult,
}

/// What became of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
enum BatchResult {
    Acknowledged,
    Gap,
    Rejected,
    Unavailable,
}

/// The label of a certificate.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ValueLabel {
    value: &'static str,
}

/// Seconds. The election timeout is 0.8.
const LOCK_WAITS: [f64; 8] = [0.001, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 1.0];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct PurposeLabel {
    purpose: &'static str,
}

/// The labels of findings.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, EncodeLabelSet)]
struct FindingLabels {
    rule: String,
    severity: &'static str,
}

/// The label of a handshake.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct HandshakeLabel {
    result: Handshake,
}

/// What became of somebody who knocked at the ingest port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub enum Handshake {
    /// Both ends have seen each other's certificate.
    Completed,
    /// Too many are served already.
    Refused,
    /// Asked to prove its address first; who does comes again and is counted again.
    Retried,
    /// Too many were under way: it may ask again.
    Postponed,
    /// A certificate was not accepted, or the peer is none of ours.
    Failed,
    /// It took too long.
    Abandoned,
}

/// The labels of an HTTP answer (OpenTelemetry's `http.server.request.duration`).
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct AnswerLabels {
    route: String,
    method: String,
    status: u16,
}

/// Upper ends of the buckets of answers' durations, seconds.
const DURATIONS: [f64; 10] = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.5, 1.0, 5.0];

/// Everything that is counted, and the gauges that are set at each scrape.
pub struct Metrics {
    registry: Registry,
    /// Connected sensors.
    pub sessions: Gauge,
    pub tcp_sessions: Gauge,
    /// The wall clock's nanoseconds when a sensor last refused the dates of this node's certificate. Not exported.
    pub dates_refused_at: AtomicU64,
    events: Counter,
    bytes: Counter,
    answered: Family<ResultLabel, Counter>,
    rejected: Family<ReasonLabel, Counter>,
    handshakes: Family<HandshakeLabel, Counter>,
    certificates: Family<PurposeLabel, Gauge<u64, AtomicU64>>,
    findings: Family<FindingLabels, Gauge<u64, AtomicU64>>,
    /// What there was of them at the last scrape.
    found: Mutex<BTreeMap<FindingLabels, u64>>,
    requests: Family<AnswerLabels, Histogram, fn() -> Histogram>,
    rebuilds: Family<ValueLabel, Counter>,
    pub lock_waits: Histogram,
    query_cache: Gauge<u64, AtomicU64>,
    trust_loopback: Gauge<u64, AtomicU64>,
    apply_version: Gauge<u64, AtomicU64>,
    digest_peers: Gauge<u64, AtomicU64>,
    digest_mismatches: Gauge<u64, AtomicU64>,
    pub history: history::HistoryMetrics,
    /// What is read off the node at a scrape.
    pub raft: RaftGauges,
}

/// The label of a volume's encryption.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StateLabel {
    state: &'static str,
}

/// The free space and the encryption of the node's volume.
#[derive(Default)]
pub struct VolumeGauges {
    free: Gauge<u64, AtomicU64>,
    total: Gauge<u64, AtomicU64>,
    encryption: Family<StateLabel, Gauge<u64, AtomicU64>>,
}

impl VolumeGauges {
    fn register(&self, registry: &mut Registry) {
        let help = "Bytes that the data folder's volume can still take";
        registry.register("disk_free_bytes", help, self.free.clone());
        let help = "Bytes of the data folder's volume";
        registry.register("disk_total_bytes", help, self.total.clone());
        let help = "1 for the encryption that the node found on the data folder's volume";
        registry.register("disk_encryption", help, self.encryption.clone());
    }

    /// Records the volume's encryption. Call it once, at the start.
    pub fn set_encryption(&self, encryption: Encryption) {
        self.encryption.get_or_create(&StateLabel { state: encryption.as_str() }).set(1);
    }

    /// Takes over what there is now.
    pub fn set(&self, room: &Room) {
        self.free.set(room.free);
        self.total.set(room.total);
    }

    /// All that a node can tell that has not started: of anything else nothing is better than a zero.
    #[must_use]
    pub fn alone(room: &Room) -> String {
        let mut registry = Registry::with_prefix("wardmesh");
        let gauges = Self::default();
        gauges.register(&mut registry);
        gauges.set(room);
        text(&registry)
    }
}

/// The Prometheus text format (OpenMetrics 1.0).
fn text(registry: &Registry) -> String {
    let mut text = String::new();
    // Writing into a string cannot fail.
    let _ = encode(&mut text, registry);
    text
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct FaultLabels {
    check: String,
    level: &'static str,
}

/// Adds the faults, counted by check and level, to a node's metrics.
#[must_use]
pub fn with_faults(metrics: &str, faults: &[Fault]) -> String {
    let counts = Family::<FaultLabels, Gauge>::default();
    for fault in faults {
        let level = if fault.failed { "failure" } else { "warning" };
        counts.get_or_create(&FaultLabels { check: fault.check.clone(), level }).inc();
    }
    let mut registry = Registry::with_prefix("wardmesh");
    registry.register("faults", "Health checks that fail or warn", counts);
    metrics.trim_end_matches("# EOF\n").to_owned() + &text(&registry)
}

/// The node's standing, set at each scrape.
#[derive(Default)]
pub struct RaftGauges {
    /// 1 while a leader is known.
    pub has_leader: Gauge,
    /// 1 while this node leads.
    pub is_leader: Gauge,
    /// The term.
    pub term: Gauge<u64, AtomicU64>,
    /// The last committed index.
    pub commit_index: Gauge<u64, AtomicU64>,
    /// The last applied index.
    pub applied_index: Gauge<u64, AtomicU64>,
    /// Bytes of batches that wait to be applied.
    pub queued_bytes: Gauge<u64, AtomicU64>,
    /// Bytes of the store's files.
    pub store_bytes: Gauge<u64, AtomicU64>,
    /// What room there is.
    pub volume: VolumeGauges,
    /// Devices known.
    pub devices: Gauge<u64, AtomicU64>,
    /// Findings that are neither resolved nor suppressed.
    pub findings_open: Gauge<u64, AtomicU64>,
    /// Devices and findings for which there was no room.
    pub refused: Gauge<u64, AtomicU64>,
    /// UDP packets for which a socket had no room.
    pub udp_errors: Gauge<u64, AtomicU64>,
}

impl RaftGauges {
    fn register(&self, registry: &mut Registry) {
        registry.register("raft_has_leader", "1 while a leader is known", self.has_leader.clone());
        registry.register("raft_is_leader", "1 while this node leads", self.is_leader.clone());
        registry.register("raft_term", "Raft term", self.term.clone());
        let help = "Last committed log index";
        registry.register("raft_commit_index", help, self.commit_index.clone());
        registry.register(
            "raft_applied_index",
            "Last applied log index",
            self.applied_index.clone(),
        );
        let help = "Bytes of batches that wait or are on their way";
        registry.register("proposer_queued_bytes", help, self.queued_bytes.clone());
        registry.register(
            "store_size_bytes",
            "Bytes of archive and index",
            self.store_bytes.clone(),
        );
        self.volume.register(registry);
        registry.register("devices", "Devices known", self.devices.clone());
        let help = "UDP packets that found no room in a socket since the node's network began";
        registry.register("udp_receive_buffer_errors", help, self.udp_errors.clone());
        let help = "Devices and findings for which there was no room in the state";
        registry.register("state_refused", help, self.refused.clone());
        registry.register(
            "findings_open",
            "Findings neither resolved nor suppressed",
            self.findings_open.clone(),
        );
    }
}

impl Default for Metrics {
    fn default() -> Self {
        Self::new()
    }
}

impl Metrics {
    /// Of what [`render`](Self::render) gives.
    pub const CONTENT_TYPE: &'static str =
        "application/openmetrics-text; version=1.0.0; charset=utf-8";

    /// All at zero.
    #[must_use]
    pub fn new() -> Self {
        let mut registry = Registry::with_prefix("wardmesh");
        let this = Self {
            sessions: Gauge::default(),
            tcp_sessions: Gauge::default(),
            events: Counter::default(),
            bytes: Counter::default(),
            answered: Family::default(),
            rejected: Family::default(),
            handshakes: Family::default(),
            certificates: Family::default(),
            findings: Family::default(),
            dates_refused_at: AtomicU64::default(),
            found: Mutex::default(),
            requests: Family::new_with_constructor(|| Histogram::new(DURATIONS)),
            rebuilds: Family::default(),
            lock_waits: Histogram::new(LOCK_WAITS),
            query_cache: Gauge::default(),
            trust_loopback: Gauge::default(),
            apply_version: Gauge::default(),
            digest_peers: Gauge::default(),
            digest_mismatches: Gauge::default(),
            history: history::HistoryMetrics::default(),
            raft: RaftGauges::default(),
            registry: Registry::default(),
        };
        registry.register("sensor_sessions", "Connected sensors", this.sessions.clone());
        registry.register(
            "sensor_tcp_sessions",
            "Sensors connected over TCP",
            this.tcp_sessions.clone(),
        );
        registry.register("ingest_events", "Events admitted on this node", this.events.clone());
        registry.register(
            "ingest_bytes",
            "Bytes of frames admitted on this node",
            this.bytes.clone(),
        );
        let help = "Receipts that this node sent, by what became of the batch";
        registry.register("ingest_batches", help, this.answered.clone());
        let help = "Batches and sessions that were not taken, by reason";
        registry.register("ingest_rejected", help, this.rejected.clone());
        // What is counted from its first time on shows as a rise: no alert misses it.
        for reason in Reason::ALL {
            drop(this.rejected.get_or_create(&ReasonLabel { reason: reason.as_str() }));
        }
        let help = "Handshakes of sensors, by what became of them";
        registry.register("ingest_handshakes", help, this.handshakes.clone());
        let help = "When this node's certificate ends, in seconds since the Unix epoch";
        registry.register("certificate_expiry_timestamp_seconds", help, this.certificates.clone());
        let help = "Time from the head of a request to the head of its answer";
        registry.register("http_request_duration_seconds", help, this.requests.clone());
        let help = "1 if requests from loopback are administrators without a token";
        registry.register("http_trust_loopback", help, this.trust_loopback.clone());
        let help = "Findings that nobody has taken on, by rule and severity";
        registry.register("findings_unacknowledged", help, this.findings.clone());
        // A rise from none is seen by alerts; and what has no values is not told.
        this.findings(&BTreeMap::from([((RuleName::Campaign.as_str(), "critical"), 0)]));
        let help = "The cluster's apply version; 0 before it is initialised";
        registry.register("apply_version", help, this.apply_version.clone());
        let supported = Gauge::<u64, AtomicU64>::default();
        supported.set(newest_version().into());
        let help = "The newest apply version that this build supports";
        registry.register("apply_version_supported", help, supported);
        let help = "Members whose state digest has been compared with this node's";
        registry.register("state_digest_peers", help, this.digest_peers.clone());
        let help = "Members whose state digest differed from this node's when last compared";
        registry.register("state_digest_mismatches", help, this.digest_mismatches.clone());
        let help = "Derived values that were built anew, by value";
        registry.register("derived_rebuilds", help, this.rebuilds.clone());
        // A family without a member is not exported.
        drop(this.rebuilds.get_or_create(&ValueLabel { value: "inventory" }));
        let help = "Estimated memory of the query results that this node keeps for reuse";
        registry.register("query_cache_bytes", help, this.query_cache.clone());
        let help = "Time that a log entry waited for readers of the state";
        registry.register("apply_lock_wait_seconds", help, this.lock_waits.clone());
        this.history.register(&mut registry);
        this.raft.register(&mut registry);
        Self { registry, ..this }
    }

    /// Records how many members' digests were compared with this node's, and how many differ.
    pub fn compared_digests(&self, peers: usize, mismatches: usize) {
        self.digest_peers.set(peers as u64);
        self.digest_mismatches.set(mismatches as u64);
    }

    /// Records the cluster's apply version.
    pub fn set_apply_version(&self, version: u16) {
        self.apply_version.set(version.into());
    }

    /// Records that `http.trust_loopback` is on.
    pub fn trusts_loopback(&self) {
        self.trust_loopback.set(1);
    }

    /// A batch was admitted.
    pub fn received(&self, events: u32, bytes: usize) {
        self.events.inc_by(u64::from(events));
        self.bytes.inc_by(bytes as u64);
    }

    /// A receipt was sent.
    pub fn answered(&self, outcome: &Outcome) {
        let result = match outcome {
            Outcome::Acknowledged(_) => BatchResult::Acknowledged,
            Outcome::Gap(_) => BatchResult::Gap,
            Outcome::Rejected(_) => BatchResult::Rejected,
            Outcome::Unavailable(_) => BatchResult::Unavailable,
        };
        self.answered.get_or_create(&ResultLabel { result }).inc();
    }

    /// A batch or session was not taken.
    pub fn rejected(&self, reason: Reason) {
        self.rejected.get_or_create(&ReasonLabel { reason: reason.as_str() }).inc();
    }

    /// A handshake at the ingest port ended.
    pub fn shook_hands(&self, result: Handshake) {
        self.handshakes.get_or_create(&HandshakeLabel { result }).inc();
    }

    /// When the certificate towards sensors (`ingest`) or nodes (`raft`) ends; `None` where it does not say.
    pub fn certificate_ends(&self, purpose: &'static str, at: Option<Timestamp>) {
        let seconds = at.map_or(0, |at| at.as_millis() / 1_000);
        self.certificates.get_or_create(&PurposeLabel { purpose }).set(seconds);
    }

    /// Findings that nobody has taken on, by rule and severity.
    pub fn findings(&self, counts: &BTreeMap<(&str, &'static str), u64>) {
        let mut found = self.found.lock();
        found.values_mut().for_each(|count| *count = 0);
        found.extend(counts.iter().map(|((rule, severity), count)| {
            (FindingLabels { rule: (*rule).to_owned(), severity }, *count)
        }));
        for (labels, count) in found.iter() {
            self.findings.get_or_create(labels).set(*count);
        }
    }

    /// An HTTP request was answered; the route is a pattern of ours, never a path.
    pub fn requested(&self, route: &str, method: &str, status: u16, elapsed: Duration) {
        let (route, method) = (route.to_owned(), method.to_owned());
        let labels = AnswerLabels { route, method, status };
        self.requests.get_or_create(&labels).observe(elapsed.as_secs_f64());
    }

    /// Counts a rebuild of a derived value.
    pub fn rebuilt(&self, value: &'static str) {
        self.rebuilds.get_or_create(&ValueLabel { value }).inc();
    }

    /// Sets the size of the cached query results.
    pub fn set_query_cache(&self, bytes: usize) {
        self.query_cache.set(bytes as u64);
    }

    /// The Prometheus text format (OpenMetrics 1.0).
    #[must_use]
    pub fn render(&self) -> String {
        text(&self.registry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_encryption_of_the_volume_is_a_label() {
        let metrics = Metrics::new();
        metrics.raft.volume.set_encryption(Encryption::DmCrypt);
        let text = metrics.render();
        assert!(text.contains("\nwardmesh_disk_encryption{state=\"dm-crypt\"} 1\n"), "{text}");
    }

    #[test]
    fn handshakes_are_counted_by_what_became_of_them() {
        let metrics = Metrics::new();
        for result in [Handshake::Failed, Handshake::Refused, Handshake::Failed] {
            metrics.shook_hands(result);
        }
        let text = metrics.render();
        for (result, count) in [("Failed", 2), ("Refused", 1)] {
            let line = format!("wardmesh_ingest_handshakes_total{{result=\"{result}\"}} {count}");
            assert!(text.lines().any(|found| found == line), "{line}: {text}");
        }
    }
}
