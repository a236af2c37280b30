//! The editable content of a policy: its devices, its ordered entries and each site's bindings.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::terms::{Direction, Family, Peer, Ports, Prefix, Protocol, Verdict};
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::Field;
use crate::state::resources::v1::policies::Policy;
use crate::state::storage::record::record;

/// Entries of one policy. A version 1 policy has up to 1,024 services, each in two directions.
pub const ENTRIES_MAX: usize = 4_096;

const POLICY_DEVICES: &str = "policy-devices";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Definition {
    pub class: Option<String>,
    pub vendor: Option<String>,
    pub model: Option<String>,
    /// A draft raises violations only at sites that approved it.
    pub draft: bool,
    /// The verdict when no entry matches.
    pub default: Verdict,
    /// The first match decides.
    pub entries: Vec<Entry>,
    /// Roles that a site without a binding may infer from its own traffic.
    pub infer: BTreeMap<Peer, Role>,
    /// By site ID.
    pub bindings: BTreeMap<String, BTreeMap<Peer, Vec<Prefix>>>,
}

record!(Definition { class, vendor, model, draft, default, entries, infer, bindings });

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Role {
    /// The classes of the hosts that filled the role where it was learned.
    pub classes: Vec<String>,
}

record!(Role { classes });

/// One rule. An absent protocol, port range or family matches all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    pub action: Verdict,
    pub direction: Direction,
    pub peer: Peer,
    pub protocol: Option<Protocol>,
    pub ports: Option<Ports>,
    pub family: Option<Family>,
    /// The reason to check a learned entry.
    pub review: Option<String>,
    pub support: Option<Support>,
}

record!(Entry { action, direction, peer, protocol, ports, family, review, support });

/// The traffic that an entry was learned from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Support {
    pub devices: u64,
    pub sites: u64,
    pub days: u64,
    pub flows: u64,
}

record!(Support { devices, sites, days, flows });

impl Entry {
    pub const fn new(action: Verdict, direction: Direction, peer: Peer) -> Self {
        Self {
            action,
            direction,
            peer,
            protocol: None,
            ports: None,
            family: None,
            review: None,
            support: None,
        }
    }

    pub fn on(self, protocol: Protocol, ports: Option<Ports>) -> Self {
        Self { protocol: Some(protocol), ports, ..self }
    }

    pub fn covers(&self, direction: Direction, protocol: Protocol, port: u16) -> bool {
        self.direction == direction
            && self.protocol.is_none_or(|own| own == protocol)
            && self.ports.is_none_or(|ports| ports.contains(port))
    }
}

/// `allow outbound role:pacs tcp 104`.
impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.action, self.direction, self.peer)?;
        self.protocol.iter().try_for_each(|protocol| write!(f, " {protocol}"))?;
        self.ports.iter().try_for_each(|ports| write!(f, " {ports}"))?;
        self.family.iter().try_for_each(|family| write!(f, " {family}"))
    }
}

impl Default for Definition {
    fn default() -> Self {
        let (class, vendor, model, entries, infer, bindings) = Default::default();
        Self {
            class,
            vendor,
            model,
            draft: false,
            default: Verdict::Deny,
            entries,
            infer,
            bindings,
        }
    }
}

impl Definition {
    pub fn selectors(&self) -> impl Iterator<Item = (Field, &str)> {
        let all = [
            (Field::Class, &self.class),
            (Field::Vendor, &self.vendor),
            (Field::Model, &self.model),
        ];
        all.into_iter().filter_map(|(field, value)| Some((field, value.as_deref()?)))
    }

    pub fn selects(&self, device: &Device) -> bool {
        let has = |(field, value)| {
            device.has_value(field, value)
                || field == Field::Class
                    && self.subclasses().iter().any(|class| device.has_value(field, class))
        };
        self.selectors().next().is_some() && self.selectors().all(has)
    }

    /// The same without subclasses. `apply` uses this, because nodes of earlier releases must reach the same state.
    pub(super) fn selects_exactly(&self, device: &Device) -> bool {
        self.selectors().next().is_some()
            && self.selectors().all(|(field, value)| device.has_value(field, value))
    }

    /// The further classes that it selects. They follow its own class in the classes of `role:policy-devices`.
    pub fn subclasses(&self) -> &[String] {
        let is_own = |peer: &Peer| matches!(peer, Peer::Role(name) if name == POLICY_DEVICES);
        let role = self.infer.iter().find(|(peer, _)| is_own(peer));
        match role.and_then(|(_, role)| role.classes.split_first()) {
            Some((class, subclasses)) if self.class.as_ref() == Some(class) => subclasses,
            _ => &[],
        }
    }

    /// Lets its class also select some others.
    pub fn select_subclasses(&mut self, subclasses: Vec<String>) {
        if let Some(class) = self.class.clone().filter(|_| !subclasses.is_empty()) {
            let classes = [vec![class], subclasses].concat();
            self.infer.insert(Peer::role(POLICY_DEVICES), Role { classes });
        }
    }

    /// Checks the constraints that the types leave open.
    pub fn check(&self) -> Result<(), String> {
        if self.entries.len() > ENTRIES_MAX {
            return Err(format!(
                "the policy has {} entries and the limit is {ENTRIES_MAX}: split it by vendor or model",
                self.entries.len()
            ));
        }
        let lacks_protocol = |entry: &Entry| {
            entry.ports.is_some() && !entry.protocol.is_some_and(Protocol::has_ports)
        };
        if let Some(index) = self.entries.iter().position(lacks_protocol) {
            return Err(format!(
                "entry {} has ports, so its protocol must be tcp or udp",
                index + 1
            ));
        }
        let mut bound = self.bindings.values().flat_map(BTreeMap::keys).chain(self.infer.keys());
        match bound.find(|peer| !peer.is_bindable()) {
            Some(peer) => Err(format!("'{peer}' cannot be bound: only role:NAME and dns:NAME can")),
            None => Ok(()),
        }
    }
}

/// A version 1 policy allows its services in both directions, and DNS and ICMP with internal hosts.
impl From<&Policy> for Definition {
    fn from(policy: &Policy) -> Self {
        let dns = Some(Ports::one(53));
        let basic = [(Protocol::UDP, dns), (Protocol::TCP, dns), (Protocol::ICMP, None)];
        let mut entries = Vec::new();
        for direction in Direction::BOTH {
            let allow = |peer| Entry::new(Verdict::Allow, direction, peer);
            for allowed in &policy.allowed {
                let entry = allow(match allowed.outside {
                    None => Peer::Any,
                    Some(true) => Peer::External,
                    Some(false) => Peer::Internal,
                });
                let (protocol, ports) =
                    (allowed.protocol.map(Protocol::new), allowed.port.map(Ports::one));
                if ports.is_none() {
                    entries.push(Entry { protocol, ..entry });
                    continue;
                }
                let carriers = [Protocol::TCP, Protocol::UDP]
                    .into_iter()
                    .filter(|one| protocol.is_none_or(|own| own == *one));
                entries.extend(carriers.map(|one| entry.clone().on(one, ports)));
            }
            entries
                .extend(basic.map(|(protocol, ports)| allow(Peer::Internal).on(protocol, ports)));
        }
        let [class, vendor, model] = [Field::Class, Field::Vendor, Field::Model].map(|field| {
            policy.applies.iter().find(|(own, _)| *own == field).map(|(_, value)| value.clone())
        });
        Self { class, vendor, model, entries, ..Self::default() }
    }
}
