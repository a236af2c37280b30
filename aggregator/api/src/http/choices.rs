//! The closed sets of parameters. Each is declared once, for both the parser and the OpenAPI `enum`.

use wardmesh_connectors::sinks::settings::formats;
use wardmesh_domain::state::detection::sinks::SinkType;
use wardmesh_model::choices;
use wardmesh_model::envelope::Consistency;
use wardmesh_model::inventory::devices::reconciliation::Discrepancy;
use wardmesh_model::system::sensors::SensorState;
use wardmesh_model::work::items::WorkStatus;
use wardmesh_query::inventory::device_search::Attribute;
use wardmesh_vulnerabilities::exposures::Standing;

use crate::query::inventory::device_filter;

choices! {
    pub(crate), described in test;
    Buckets = ["hour", "day"];
    CategoryFilters = device_filter::categories();
    Consistencies = Consistency::WORDS.iter().copied(), default "leader";
    DeviceAttributes = Attribute::parameters().map(|one| one.1);
    Discrepancies = Discrepancy::WORDS.iter().copied();
    Expansions = ["detail"];
    ExposureStates = Standing::ALL.map(Standing::as_str);
    FindingOrders = ["newest", "severity"], default "newest";
    FindingRoles = wardmesh_domain::state::detection::finding_devices::Role::ALL.iter().map(|one| one.as_str());
    FlowAxes = wardmesh_inventory::flows::matrix::Axis::ALL.map(|(word, _)| word);
    FlowOrders = ["time", "bytes"];
    ActionOrders = ["reduction", "urgency"], default "reduction";
    Assessments = device_filter::ASSESSMENTS;
    Groupings = ["software"];
    RecordFilters = ["current", "stored", "none"];
    SeenFilters = crate::query::inventory::device_filter::SEEN;
    ServiceStates = crate::query::inventory::device_filter::SERVICE_STATES;
    SensorStates = SensorState::WORDS.iter().copied();
    SessionStatuses = wardmesh_detection::remote_access::Verdict::ALL.iter().map(|one| one.as_str());
    StreamFormats = formats(SinkType::Syslog).iter().map(|one| one.as_str()), default "json";
    FleetAxes = ["model", "site", "class"].into_iter();
    UnitStates = wardmesh_domain::state::detection::work::Progress::ALL.iter().map(|one| one.as_str());
    WorkStatuses = WorkStatus::WORDS.iter().copied();
}

/// The error message for a value outside a closed set.
pub(crate) fn not_among(value: &str, words: &[&str]) -> String {
    let value: String = value.chars().take(80).collect();
    format!("invalid value '{value}'; expected one of {}", words.join(", "))
}
