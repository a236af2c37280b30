//! Work items, tickets, saved views, figures and reports.

pub(crate) mod activity;
pub(crate) mod items;
pub(crate) mod overview;
pub(crate) mod report;
pub(crate) mod undo;
pub(crate) mod views;
