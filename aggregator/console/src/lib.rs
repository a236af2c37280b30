//! The web console and the posture report.
//!
//! ```text
//! request ─► pages ─► api: `model` values, read as the visitor ─► ui and layout ─► HTML
//! ```
//!
//! Pages call the HTTP API with the visitor's identity, so the API alone enforces permissions and site scope.
//! An answer that does not fit its type is an error, and never an empty value.
//!
//! # Example
//!
//! A page gets all its data from API paths. The report takes the function that reads them:
//!
//! ```
//! use wardmesh_console::{ReportError, ReportScope, posture_report};
//!
//! let html = posture_report(ReportScope::AllSites, |path, _count| Err(path.to_owned()));
//! assert!(matches!(html, Err(ReportError::Request(path)) if path == "/api/v1/sites"));
//!
//! let html = posture_report(ReportScope::AllSites, |_, _| Ok::<_, ()>(serde_json::json!({})));
//! assert!(matches!(html, Err(ReportError::Unreadable(_))));
//! ```

pub mod answers;
mod api;
mod assets;
pub mod boxed;
pub mod device_columns;
mod digest;
mod direction;
pub mod doctor;
pub mod enrolment;
mod export;
mod failure;
mod figures;
mod form;
mod layout;
mod link;
mod manual;
mod navigation;
mod page;
mod pages;
mod recovery;
mod report;
mod router;
pub mod sign_in;
mod source;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod text;
mod ui;

pub use api::{Api, Visitor};
pub use assets::assets;
pub use digest::{Digest, digest};
pub use layout::bare;
pub use pages::pages;
pub use pages::{finding_title, operation_forms};
pub use report::{ReportError, ReportScope, posture_report};
pub use router::OperationForm;

/// What a page module imports.
mod prelude {
    pub(crate) use axum::extract::Path;
    pub(crate) use maud::{Html, html};
    pub(crate) use serde_json::{Value, json};
    pub(crate) use wardmesh_model::envelope::List;
    pub(crate) use wardmesh_model::members::Time;

    pub(crate) use crate::failure::{Failure, Reply};
    pub(crate) use crate::form::{Form, Upload};
    pub(crate) use crate::layout::Heading;
    pub(crate) use crate::link::Link;
    pub(crate) use crate::page::Page;
    pub(crate) use crate::router::{Router, get, post};
    pub(crate) use crate::text::Text;
    pub(crate) use crate::ui::{self, Field, Table, Tone, chart};
}
