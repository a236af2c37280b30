//! Work items, tickets, saved views, figures and reports.

pub(crate) mod activity;
pub(crate) mod changes;
pub(crate) mod figures;
pub(crate) mod items;
pub(crate) mod views;
