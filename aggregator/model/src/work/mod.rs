//! Work items, tickets, saved views, figures and reports.

pub mod activity;
pub mod changes;
pub mod figures;
pub mod items;
pub mod tickets;
pub mod views;
