//! Closed sets of values. Each is declared once, for both the parser and the OpenAPI `enum`.

use wardmesh_connectors::sinks::settings::formats;
use wardmesh_domain::correlate::RULES;
use wardmesh_domain::state::detection::findings::{Severity, Status};
use wardmesh_domain::state::detection::sinks::{Format, SinkType, Topic};
use wardmesh_domain::state::inventory::evidence::{Criticality, Lifecycle};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Remedy;
use wardmesh_query::inventory::device_search::Attribute;
use wardmesh_vulnerabilities::exposures::Standing;

use crate::backend::Consistency;
use crate::query::inventory::device_filter;
use crate::query::system::site_health::STATES;

macro_rules! choices {
    ($($name:ident = $words:expr $(, default $default:expr)?;)*) => {$(
        #[cfg_attr(not(test), allow(dead_code, reason = "only the test build reads the descriptions"))]
        pub(crate) enum $name {}

        #[cfg_attr(not(test), allow(dead_code))]
        impl $name {
            /// The accepted values.
            pub(crate) fn words() -> Vec<&'static str> {
                $words.into_iter().collect()
            }
        }

        #[cfg(test)]
        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                use utoipa::openapi::schema::{ObjectBuilder, Type};
                let text = ObjectBuilder::new().schema_type(Type::String);
                $(let text = text.default(Some($default.into()));)?
                text.enum_values(Some(Self::words())).into()
            }
        }

        #[cfg(test)]
        impl utoipa::ToSchema for $name {}
    )*};
}

choices! {
    Audiences = wardmesh_detection::guides::cards::AUDIENCES;
    Buckets = ["hour", "day"];
    Categories = Category::ALL.iter().map(|one| one.as_str());
    CategoryFilters = device_filter::categories();
    Consistencies = Consistency::ALL.map(Consistency::as_str), default "leader";
    Criticalities = Criticality::ALL.iter().map(|one| one.as_str());
    DeviceAttributes = Attribute::parameters().map(|one| one.1);
    Discrepancies = ["unlisted", "unseen", "differing"];
    Dispositions = Remedy::ALL.iter().map(|one| one.as_str());
    Exercises = crate::drill_scripts::all().iter().map(|one| one.name.as_str());
    Expansions = ["detail"];
    ExposureStates = Standing::ALL.map(Standing::as_str);
    FindingOrders = ["newest", "severity"], default "newest";
    FindingRoles = wardmesh_domain::state::detection::finding_devices::Role::ALL.iter().map(|one| one.as_str());
    FindingStatuses = Status::ALL.iter().map(|one| one.as_str());
    FlowAxes = wardmesh_inventory::flows::matrix::Axis::ALL.map(|(word, _)| word);
    FlowOrders = ["time", "bytes"];
    ActionOrders = ["reduction", "urgency"], default "reduction";
    Ratings = wardmesh_vulnerabilities::advisories::Rating::ALL.map(|one| one.1);
    PolicyLevels = wardmesh_segmentation::level::Level::WITH_CONTAIN.map(|one| one.as_str()), default "contain";
    NeedAnswerWords = wardmesh_segmentation::answers::NEED_ANSWERS;
    Assessments = device_filter::ASSESSMENTS;
    Groupings = ["software"];
    RecordFilters = ["current", "stored", "none"];
    SeenFilters = crate::query::inventory::device_filter::SEEN;
    ServiceStates = crate::query::inventory::device_filter::SERVICE_STATES;
    Lifecycles = Lifecycle::ALL.iter().map(|one| one.as_str());
    // The first stage, `discovered`, is the absence of a label.
    LifecycleLabels = Lifecycles::words().split_off(1);
    RemoteTools = wardmesh_common::remote_tools::REMOTE_TOOLS;
    Roles = Role::ALL.iter().map(|one| one.as_str());
    Rules = RULES.iter().flat_map(|rule| rule.names()).map(|rule| rule.as_str());
    SensorStates = STATES;
    SessionStatuses = wardmesh_detection::remote_access::Verdict::WORDS;
    Severities = Severity::ALL.map(Severity::as_str);
    SinkFormats = Format::ALL.iter().map(|one| one.as_str());
    SinkTypes = SinkType::ALL.iter().map(|one| one.as_str());
    StreamFormats = formats(SinkType::Syslog).iter().map(|one| one.as_str()), default "json";
    Teams = wardmesh_domain::state::resources::contacts::Team::ALL.iter().map(|one| one.as_str());
    AddressUses = wardmesh_inventory::uses::Use::ALL.iter().map(|one| one.as_str());
    QuestionKinds = wardmesh_query::inventory::questions::KINDS.into_iter();
    FleetAxes = ["model", "site", "class"].into_iter();
    Verdicts = wardmesh_domain::state::detection::handling::Verdict::ALL.iter().map(|one| one.as_str());
    Listings = wardmesh_domain::state::detection::views::Listing::ALL.iter().map(|one| one.as_str());
    UnitStates = wardmesh_domain::state::detection::work::Progress::ALL.iter().map(|one| one.as_str());
    WorkStatuses = ["open", "overdue", "closed"].into_iter();
    Topics = Topic::ALL.iter().map(|one| one.as_str());
}

/// The error message for a value outside a closed set.
pub(crate) fn not_among(value: &str, words: &[&str]) -> String {
    let value: String = value.chars().take(80).collect();
    format!("invalid value '{value}'; expected one of {}", words.join(", "))
}
