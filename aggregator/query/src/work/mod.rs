//! Work items, tickets, saved views, figures and reports.

pub mod activity;
pub mod figures;
pub mod follow_up;
pub mod items;
pub mod saved_views;
pub mod tickets;
