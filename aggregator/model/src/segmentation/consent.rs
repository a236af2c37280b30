//! The risks that an approver must accept.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// A risk that an approver accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
#[schema(as = AcceptedRisk)]
pub enum Risk {
    /// The simulation had fewer than 14 days of traffic.
    ShortHistory,
    /// Some needs have no answer, so the rules may block them.
    OpenNeeds,
    /// Nobody else can approve at the site.
    NoSecondApprover,
}

impl Risk {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ShortHistory => "short-history",
            Self::OpenNeeds => "open-needs",
            Self::NoSecondApprover => "no-second-approver",
        }
    }
}
