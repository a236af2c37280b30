//! Matches advisories, CVE records, SBOMs and recalls against devices and listed equipment.
//!
//! ```text
//!                      ┌─► stated (CSAF, VEX) ──┐
//! device ─► software ──┤                        ├─► parts ─► assessment ─► matcher (dispositions) ─► survey
//!    │                 └─► recorded (NVD, OSV) ─┤                 └─► coverage
//!    └─► scanned (a scanner's results) ─────────┘
//! ```
//!
//! `products` gives a model the further names that a person has confirmed.
//!
//! Derived beside the state, so matching costs ingest nothing and can improve without a format change.

use wardmesh_domain::state::vulnerabilities::advisories::AdvisedProduct;
use wardmesh_domain::state::vulnerabilities::device_dispositions::{Remedy, Treatment};

mod advice;
mod advised;
mod assessment;
mod carry;
mod catalogue;
mod components;
mod coverage;
mod flaws;
mod guidance;
mod installed;
mod later;
mod matcher;
mod memo;
mod part;
mod priority;
mod products;
mod reach;
mod recorded;
mod scanned;
mod software;
mod stated;
mod support;
mod survey;
#[cfg(test)]
mod tests;
mod urgency;
mod vendors;
mod verdict;
mod vex;

pub use advised::Advised;
pub use catalogue::{Catalogue, Catalogues};
pub use coverage::{Checked, Coverage, Feeds, Gap, OTHER_FILE, Question, coverage_print};
pub(crate) use guidance::{Guidance, Outlook};
pub use installed::Installed;
pub use later::{REPORT_DELAY, Sightings};
pub use matcher::{Assessed, Equipment, Matcher, Rated, SOFTWARE_PREFIX};
pub(crate) use matcher::{Placement, Traits};
pub(crate) use part::CVSS_DEFAULT;
pub use part::{Hit, Part};
pub use priority::critical;
pub use priority::{Priority, Rank, Term};
pub use products::links::{Decision, Relation, read_links, read_product};
pub use products::list::{PRODUCT_LIST_KEY, additions};
pub use products::offers::{Identity, Offer, Opened};
pub(crate) use reach::Reach;
pub use reach::Vector;
pub use recorded::filter::{Filter, WatchList};
pub use scanned::ScannedDevices;
pub(crate) use software::known;
#[cfg(any(test, feature = "testkit"))]
pub use software::names_software;
pub use software::{Kind, Software};
pub use stated::Match;
pub use survey::{
    Cohort, Counts, Cursor, InstalledCount, Lead, Selection, SharedExposure, Survey, Surveyed,
    Surveyor, Tally,
};
pub use urgency::Urgency;

/// How a device stands to an advisory, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Standing {
    /// It has a product and a version that are meant.
    Affected,
    /// It has the product, in a version that nobody has seen.
    Likely,
    /// It may: what is known does not decide it.
    Unknown,
    /// People say that something else keeps it from harm.
    Mitigated,
    /// People live with it.
    Accepted,
    /// It had a version that is meant and has another now, or people say that it was mended.
    Fixed,
    /// It has the product, in a version that is not meant.
    NotAffected,
}

wardmesh_common::words_in_json!(Standing);

impl Standing {
    /// All, the worst first.
    pub const ALL: [Self; 7] = [
        Self::Affected,
        Self::Likely,
        Self::Unknown,
        Self::Mitigated,
        Self::Accepted,
        Self::Fixed,
        Self::NotAffected,
    ];

    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Affected => "affected",
            Self::Likely => "likely",
            Self::Unknown => "unknown",
            Self::Mitigated => "mitigated",
            Self::Accepted => "accepted",
            Self::Fixed => "fixed",
            Self::NotAffected => "not_affected",
        }
    }

    /// Whether the device may be vulnerable and has no disposition.
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Affected | Self::Likely | Self::Unknown)
    }

    /// What it comes to where people did something about it.
    const fn after(self, remedy: Remedy) -> Self {
        match (self, remedy) {
            (Self::Fixed | Self::NotAffected, _) => self,
            (_, Remedy::Mitigated) => Self::Mitigated,
            (_, Remedy::Accepted) => Self::Accepted,
            (_, Remedy::Fixed) => Self::Fixed,
        }
    }
}

/// One device and one advisory that names a product of it.
#[derive(Clone, Debug)]
pub struct Exposure<'a> {
    /// The advisory.
    pub advisory: &'a Advised,
    /// The product that it names.
    pub advised: &'a AdvisedProduct,
    /// The product that the device has.
    pub installed: Installed,
    /// The version that decided it, where one did.
    pub version: Option<String>,
    /// What follows.
    pub standing: Standing,
    /// Why, in words.
    pub reason: String,
    /// What people did about it, where that holds still.
    pub treatment: Option<Treatment>,
    /// How urgent it is.
    pub priority: Priority,
}
