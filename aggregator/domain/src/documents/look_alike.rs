//! A person's answer about the hosts that share a service and a maker of network interfaces.

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::{record, words};

/// A tenant's answers. A large hospital group has some hundred families of equipment.
pub const LOOK_ALIKES_MAX: usize = 2_048;

/// The outcome of a question about look-alikes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ruling {
    /// The hosts have the answer's class.
    Named,
    /// They differ, so each registrant is asked about alone.
    Split,
    /// They differ although they have one registrant. Nobody is asked again.
    Mixed,
    /// They are no equipment.
    Ignored,
}

words!(Ruling { Named => "named", Split => "split", Mixed => "mixed", Ignored => "ignored" });

/// An answer. It covers the hosts that lie wholly within its document's sites.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LookAlike {
    /// As the inventory's `look_alikes::services` gives it.
    pub service: String,
    /// As the inventory's `look_alikes::registrant` gives them.
    pub registrants: Vec<String>,
    /// The outcome.
    pub ruling: Ruling,
    /// Empty unless the hosts are named.
    pub class: String,
    /// Empty if unknown.
    pub vendor: String,
    /// Empty if unknown.
    pub model: String,
    /// The author.
    pub by: String,
    /// The time of the answer.
    pub at: Timestamp,
}

record!(LookAlike { service, registrants, ruling, class, vendor, model, by, at });

impl LookAlike {
    /// An answer without a class, an author or a time.
    pub fn new(service: String, registrants: Vec<String>, ruling: Ruling) -> Self {
        Self {
            service,
            registrants,
            ruling,
            class: String::new(),
            vendor: String::new(),
            model: String::new(),
            by: String::new(),
            at: Timestamp::EPOCH,
        }
    }
}

impl Kind for LookAlike {
    const NAME: &str = "look-alike";
    const VERSION: u16 = 1;
}

/// An answer with its document's key and sites.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FleetAnswer {
    /// The document's key.
    pub id: String,
    /// The document's revision.
    pub revision: u64,
    /// Empty for all sites.
    pub sites: Vec<SiteId>,
    /// The answer.
    pub value: LookAlike,
}

impl From<super::Typed<'_, LookAlike>> for FleetAnswer {
    fn from(super::Typed { row, value }: super::Typed<'_, LookAlike>) -> Self {
        Self {
            id: row.key.clone(),
            revision: row.revision,
            sites: row.content.sites.clone(),
            value,
        }
    }
}
