//! Learns, simulates and monitors segmentation policies, and proposes virtual patches and blocks.
//!
//! ```text
//! site + traffic ─► learn, patch, block ─► revision ─► resolve ─► ruleset ─┬─► monitor, rulesets
//!                                                                       └─► reach ─► needs, answers, picture, warnings ─► simulate
//! ```
//!
//! A [`site::Site`] and a [`traffic::History`] are the inputs. A [`ruleset::Ruleset`] is a revision with its addresses,
//! and a [`rulesets::Export`] writes one for a firewall or switch.
//!
//! This crate computes from the values that it is given. It does no I/O, reads no clock and does not know the caller.
//! Nothing here is replicated, so it can improve without a new apply version.
//!
//! # Example
//!
//! A level is a set of rules in a policy's definition, and is read back from them:
//!
//! ```
//! use wardmesh_domain::state::resources::segmentation::Definition;
//! use wardmesh_segmentation::level::Level;
//!
//! let mut definition = Definition::default();
//! Level::Boundary.apply(&mut definition);
//! assert_eq!(Level::of(&definition), Level::Boundary);
//! ```

pub mod addresses;
mod alerts;
pub mod allow;
pub mod answers;
pub mod block;
pub mod blocked;
pub mod care;
pub mod consequences;
pub mod deployed;
pub mod diff;
mod drift;
pub mod firmware;
pub mod forecast;
mod grant;
pub mod groups;
mod interruption;
pub mod ipv6;
pub mod learn;
pub mod level;
pub mod mitigation;
pub mod monitor;
pub mod mud;
pub mod needs;
pub mod networks;
mod outage;
pub mod patch;
pub mod picture;
pub mod probes;
pub mod reach;
pub mod resolve;
pub mod review;
mod roles;
mod routing;
pub mod rule_uses;
pub mod ruleset;
pub mod rulesets;
pub mod selection;
mod services;
pub mod simulate;
pub mod site;
pub mod stamp;
mod standbys;
mod survey;
mod suspicion;
#[cfg(test)]
mod tests;
pub mod traffic;
pub mod verdict;
pub mod warnings;

/// The first few items, and the number of the rest.
fn sample(items: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    sample_of(items, 5)
}

fn sample_of(items: impl IntoIterator<Item = impl std::fmt::Display>, most: usize) -> String {
    let mut items = items.into_iter();
    let shown: Vec<_> = items.by_ref().take(most).map(|item| item.to_string()).collect();
    match items.count() {
        0 => shown.join(", "),
        rest => format!("{} and {rest} more", shown.join(", ")),
    }
}
