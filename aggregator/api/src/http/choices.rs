//! The closed sets of parameters. Each is declared once, for both the parser and the OpenAPI `enum`.

use wardmesh_connectors::sinks::settings::formats;
use wardmesh_domain::state::detection::sinks::SinkType;
use wardmesh_model::choices;
use wardmesh_query::inventory::device_search::Attribute;
use wardmesh_vulnerabilities::exposures::Standing;

use crate::backend::Consistency;
use crate::query::inventory::device_filter;
use crate::query::system::site_health::STATES;

choices! {
    pub(crate), described in test;
    Buckets = ["hour", "day"];
    CategoryFilters = device_filter::categories();
    Consistencies = Consistency::ALL.map(Consistency::as_str), default "leader";
    DeviceAttributes = Attribute::parameters().map(|one| one.1);
    Discrepancies = ["unlisted", "unseen", "differing"];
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
    SensorStates = STATES;
    SessionStatuses = wardmesh_detection::remote_access::Verdict::WORDS;
    StreamFormats = formats(SinkType::Syslog).iter().map(|one| one.as_str()), default "json";
    FleetAxes = ["model", "site", "class"].into_iter();
    UnitStates = wardmesh_domain::state::detection::work::Progress::ALL.iter().map(|one| one.as_str());
    WorkStatuses = ["open", "overdue", "closed"].into_iter();
}

/// The error message for a value outside a closed set.
pub(crate) fn not_among(value: &str, words: &[&str]) -> String {
    let value: String = value.chars().take(80).collect();
    format!("invalid value '{value}'; expected one of {}", words.join(", "))
}
