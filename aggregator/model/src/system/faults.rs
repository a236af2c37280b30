//! What is wrong with the installation.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;

/// The faults that the node serving the request knows of.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Faults {
    /// The failed checks, and then the warnings.
    pub faults: Vec<Fault>,
    /// The node's wall clock; null if it cannot be compared with the calendar.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub wall_clock: Option<Time>,
    /// The time by which the cluster dates records and expires credentials.
    #[schema(value_type = String, format = DateTime)]
    pub calendar: Time,
    /// The calendar without the steps and outages of the last day of running time.
    #[schema(value_type = String, format = DateTime)]
    pub steady_time: Time,
    /// The time that orders commands. It never goes back.
    #[schema(value_type = String, format = DateTime)]
    pub log_time: Time,
}

/// A check that does not pass.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[schema(as = HealthFault)]
pub struct Fault {
    /// The check: `capture`, `mirror`, `truncated`, `drops`, `spool`, `lists`, `learning`, `feeds`, `sinks`, `backup`, `clock`, `disk`,
    /// `certificate`, `address`, `logout` or `sign-in`.
    pub check: String,
    /// Whether the check fails. Otherwise this is a warning.
    pub failed: bool,
    /// The affected site; null for the whole server.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// The name of the affected sensor or sink, if any.
    pub subject: Option<String>,
    /// The cause.
    pub message: String,
    /// The remedy.
    pub remedy: String,
}

impl Fault {
    /// A failed check.
    pub fn failure(check: &str, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self {
            check: check.to_owned(),
            failed: true,
            site: None,
            subject: None,
            message: message.into(),
            remedy: remedy.into(),
        }
    }

    /// A warning.
    pub fn warning(check: &str, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { failed: false, ..Self::failure(check, message, remedy) }
    }

    /// The same fault at one site.
    #[must_use]
    pub fn at(self, site: &SiteId) -> Self {
        Self { site: Some(site.clone()), ..self }
    }

    pub fn about(self, subject: &str) -> Self {
        Self { subject: Some(subject.to_owned()), ..self }
    }
}
