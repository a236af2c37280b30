//! The web console and the posture report.
//!
//! ```text
//! request ─► pages ─► api: JSON, read as the visitor ─► ui and layout ─► HTML
//! ```
//!
//! Pages call the HTTP API with the visitor's identity, so the API alone enforces permissions and site scope.
//!
//! # Example
//!
//! A page gets all its data from API paths. The report takes the function that reads them:
//!
//! ```
//! use wardmesh_console::{ReportScope, posture_report};
//!
//! let html = posture_report(ReportScope::AllSites, |path, _count| Err(format!("cannot read {path}")));
//! assert!(html.unwrap_err().starts_with("cannot read /"));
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
mod json;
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
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod ui;

pub use api::{Api, Visitor};
pub use assets::assets;
pub use digest::{Digest, digest};
pub use layout::bare;
pub use pages::pages;
pub use pages::{finding_title, operation_forms};
pub use report::{ReportScope, posture_report};
pub use router::OperationForm;

/// What a page module imports.
mod prelude {
    pub(crate) use axum::extract::Path;
    pub(crate) use maud::{Html, html};
    pub(crate) use serde_json::{Value, json};

    pub(crate) use crate::failure::{Failure, Reply};
    pub(crate) use crate::form::{Form, Upload};
    pub(crate) use crate::json::Json;
    pub(crate) use crate::layout::Heading;
    pub(crate) use crate::link::Link;
    pub(crate) use crate::page::Page;
    pub(crate) use crate::router::{Router, get, post};
    pub(crate) use crate::ui::{self, Field, Table, Tone, chart};
}
