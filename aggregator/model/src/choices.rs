//! The closed sets that requests name. A handler reads the text, so that its error can list the words.

use wardmesh_domain::correlate::RULES;
use wardmesh_domain::state::detection::findings::{Severity, Status};
use wardmesh_domain::state::detection::sinks::{Format, SinkType, Topic};
use wardmesh_domain::state::inventory::evidence::{Criticality, Lifecycle};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Remedy;

/// Declares each set once, for both its parser and its OpenAPI `enum`. That exists under the given `cfg`.
#[macro_export]
macro_rules! choices {
    ($vis:vis, described in $cfg:meta; $($name:ident = $words:expr $(, default $default:expr)?;)*) => {$(
        #[cfg_attr(not($cfg), allow(dead_code, reason = "only the test build reads the descriptions"))]
        $vis enum $name {}

        #[cfg_attr(not($cfg), allow(dead_code))]
        impl $name {
            /// The accepted values.
            $vis fn words() -> Vec<&'static str> {
                $words.into_iter().collect()
            }
        }

        #[cfg($cfg)]
        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                use utoipa::openapi::schema::{ObjectBuilder, Type};
                let text = ObjectBuilder::new().schema_type(Type::String);
                $(let text = text.default(Some($default.into()));)?
                text.enum_values(Some(Self::words())).into()
            }
        }

        #[cfg($cfg)]
        impl utoipa::ToSchema for $name {}
    )*};
}

choices! {
    pub, described in feature = "testkit";
    Audiences = wardmesh_detection::guides::cards::AUDIENCES;
    Categories = Category::WORDS.iter().copied();
    Criticalities = Criticality::WORDS.iter().copied();
    Dispositions = Remedy::WORDS.iter().copied();
    Exercises = wardmesh_detection::drills::all().iter().map(|one| one.name.as_str());
    FindingStatuses = Status::WORDS.iter().copied();
    Ratings = wardmesh_vulnerabilities::advisories::Rating::ALL.map(|one| one.1);
    PolicyLevels = wardmesh_segmentation::level::Level::WITH_CONTAIN.map(|one| one.as_str()), default "contain";
    NeedAnswerWords = wardmesh_segmentation::answers::NEED_ANSWERS;
    Lifecycles = Lifecycle::WORDS.iter().copied();
    // The first stage, `discovered`, is the absence of a label.
    LifecycleLabels = Lifecycles::words().split_off(1);
    RemoteTools = wardmesh_common::remote_tools::REMOTE_TOOLS;
    Roles = Role::WORDS.iter().copied();
    Rules = RULES.iter().flat_map(|rule| rule.names()).map(|rule| rule.as_str());
    Severities = Severity::ALL.map(Severity::as_str);
    SinkFormats = Format::WORDS.iter().copied();
    SinkTypes = SinkType::WORDS.iter().copied();
    Teams = wardmesh_domain::state::resources::contacts::Team::WORDS.iter().copied();
    AddressUses = wardmesh_inventory::uses::Use::WORDS.iter().copied();
    QuestionKinds = crate::inventory::questions::QuestionKind::WORDS.iter().copied();
    Verdicts = wardmesh_domain::state::detection::handling::Verdict::WORDS.iter().copied();
    Listings = wardmesh_domain::state::detection::views::Listing::WORDS.iter().copied();
    Topics = Topic::WORDS.iter().copied();
}
