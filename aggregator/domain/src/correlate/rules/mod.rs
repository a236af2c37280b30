//! The registry of rules. A new rule is a file in this folder and an entry in `RULES`.

use wardmesh_common::id::NodeId;

use super::Rule;

mod alerted;
mod campaign;
mod certificate_ends;
mod clock_suspect;
mod disk_full;
mod indicator_seen;
mod outage;
mod same_identity;
mod sensor_cloned;
mod sensor_forked;
mod signals;
mod token_reused;
mod unlike_its_kind;

pub use alerted::{has_parts, is_behaviour};
pub use campaign::{ELSEWHERE, SITES_MIN as CAMPAIGN_SITES_MIN, of_hit_sites};
pub use same_identity::overlap;
pub use signals::{NEWS, NOTICED, is_about_each, is_act, is_noticed, noticed_at};

/// The causes, kind and subject, of what a node reports of itself.
#[must_use]
pub fn reported_by(node: NodeId) -> [(&'static str, String); 3] {
    [
        (clock_suspect::ClockSuspect.cause(), format!("node-{node}")),
        (certificate_ends::CertificateEnds.cause(), format!("node-{node}")),
        (disk_full::NodeDiskFull.cause(), node.to_string()),
    ]
}

/// Every rule judges every subject that a command changed, in this order.
pub static RULES: &[&dyn Rule] = &[
    &same_identity::SameIdentity,
    &sensor_forked::SensorForked,
    &sensor_cloned::SensorCloned,
    &clock_suspect::ClockSuspect,
    &disk_full::NodeDiskFull,
    &disk_full::SensorDiskFull,
    &signals::Noticed,
    &campaign::Campaign,
    &outage::SensorSilent,
    &outage::SensorBlind,
    &outage::SiteBlind,
    &unlike_its_kind::UnlikeItsKind,
    &indicator_seen::IndicatorSeen,
    &token_reused::TokenReused,
    &certificate_ends::CertificateEnds,
    &alerted::Alerted,
];
