//! The calls that deployed rules have blocked, grouped by network and service.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::{Direction, Prefix};

use crate::deployed::Deployed;
use crate::interruption::{Call, Outcome, unanswered};
use crate::reach::Service;
use crate::services::next_ports;
use crate::site::Devices;
use crate::traffic::{Conversation, History};

wardmesh_common::closed_set! {
    /// The finding that a blocked call raises.
    pub enum Verdict {
        Interruption = "interruption",
        Violation = "violation",
        /// None: a stranger was stopped, or a computer at a covered address.
        Stopped = "stopped",
    }
}

impl Verdict {
    fn of(call: &Call<'_>) -> Self {
        let one = call.conversation;
        match call.outcome {
            Outcome::Cut(_) => Self::Interruption,
            Outcome::Stopped if !one.is_outbound() || one.is_bystander => Self::Stopped,
            _ => Self::Violation,
        }
    }
}

/// The calls of one group have one verdict, so that allowing a cut lets no scanner in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub verdict: Verdict,
    pub network: Prefix,
    pub direction: Direction,
    pub service: Service,
}

impl Key {
    /// Stays the same while the calls go on.
    pub fn id(&self) -> String {
        let Self { verdict, network, direction, service } = self;
        let text = format!("{} {network} {direction} {service}", verdict.as_str());
        format!("call_{:08x}", crc32c::crc32c(text.as_bytes()))
    }
}

pub struct Group<'a> {
    pub key: Key,
    /// The entry that drops the first of the calls.
    pub entry: String,
    /// The reason to take them for care, or that they are a computer's.
    pub reason: Option<&'static str>,
    pub calls: Vec<&'a Conversation>,
}

impl Group<'_> {
    /// Each peer's address and name.
    pub fn peers(&self, history: &History<'_>) -> BTreeMap<IpAddr, String> {
        self.calls.iter().map(|one| (one.peer.ip, history.peer_name(one))).collect()
    }

    pub fn devices(&self) -> Devices {
        self.calls.iter().map(|one| one.device).collect()
    }

    pub fn last_seen(&self) -> Timestamp {
        self.calls.iter().map(|one| one.totals.last_silent).max().unwrap_or_default()
    }
}

/// The interruptions come first.
pub fn groups<'a>(deployed: &Deployed, history: &'a History<'_>) -> Vec<Group<'a>> {
    let mut groups = BTreeMap::new();
    for call in unanswered(deployed, history) {
        let Some(entry) = &call.blocking else { continue };
        let one = call.conversation;
        let key = Key {
            verdict: Verdict::of(&call),
            network: history.site.subnet_of(one.peer.ip),
            direction: one.direction,
            service: Service::new(one.protocol, next_ports(one)),
        };
        let reason = match call.outcome {
            Outcome::Cut(ground) => Some(ground.text()),
            _ => {
                one.is_bystander.then_some("a computer is under these rules because of its address")
            }
        };
        let new = || Group { key, entry: entry.to_string(), reason, calls: Vec::new() };
        groups.entry(key).or_insert_with(new).calls.push(one);
    }
    groups.into_values().collect()
}
