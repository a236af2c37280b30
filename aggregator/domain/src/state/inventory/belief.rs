//! The observations that the leader has set aside for a device, and the claims that conflict with its record.
//! Since apply version 4.

use std::collections::BTreeMap;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;

use super::devices::Device;
use super::evidence::{Evidence, Field};
use super::facts::{Fact, tag};
use super::verdicts::Verdicts;
use crate::state::storage::record::record;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Belief {
    /// Each by the tag of its attribute and its first time, in order.
    set_aside: Vec<(u16, Timestamp)>,
    /// Claims that contradict the record and have not lasted. The weight is their confidence.
    pub conflicts: Vec<Evidence>,
}

record!(Belief { set_aside, conflicts });

impl Belief {
    /// `set_aside` has the attribute and the first time of each observation.
    pub fn new<'a>(
        set_aside: impl Iterator<Item = (&'a str, Timestamp)>,
        conflicts: Vec<Evidence>,
    ) -> Self {
        let mut set_aside: Vec<_> = set_aside.map(|(key, first)| (tag(key), first)).collect();
        set_aside.sort_unstable();
        set_aside.dedup();
        Self { set_aside, conflicts }
    }

    fn accepts(&self, key: &str, first: Timestamp) -> bool {
        self.set_aside.is_empty() || self.set_aside.binary_search(&(tag(key), first)).is_err()
    }
}

/// Classifications with the beliefs behind them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Beliefs {
    pub verdicts: Verdicts,
    /// A device that is missing here keeps its belief.
    pub changed: BTreeMap<DeviceId, Belief>,
    /// The devices whose answers change because a value has lasted, in order.
    pub lasted: Vec<DeviceId>,
}

record!(Beliefs { verdicts, changed, lasted });

impl Device {
    pub fn belief(&self) -> &Belief {
        static NONE: Belief = Belief { set_aside: Vec::new(), conflicts: Vec::new() };
        self.annex().map_or(&NONE, |annex| &annex.belief)
    }

    /// Returns whether the belief has changed.
    pub fn believe(&mut self, belief: &Belief) -> bool {
        let is_new = self.belief() != belief;
        if is_new {
            self.change_annex(|annex| annex.belief = belief.clone());
        }
        is_new
    }

    /// Its evidence, without what is set aside.
    pub fn believed(&self) -> impl Iterator<Item = &Evidence> + Clone {
        let belief = self.belief();
        self.evidence.iter().filter(|one| belief.accepts(one.source.as_str(), one.first_seen))
    }

    /// Whether the record shows a reported version as the device's firmware or operating system.
    /// A pack may have reworded the value.
    pub fn records_version(&self, key: &str, value: &str, first_seen: Timestamp) -> bool {
        let mut answers =
            [Field::Software, Field::Platform].into_iter().flat_map(|field| self.answer(field));
        answers.any(|answer| {
            answer.source.as_str() == key
                && (*answer.value == *value || answer.first_seen == first_seen)
        })
    }

    /// Whether the record has accepted an update, and the old version was not reported since.
    /// Release 0.3.0 accepted a version at its first report, so it need not have lasted.
    pub fn has_accepted_update(&self, old: &Evidence, new: &Evidence) -> bool {
        new.first_seen > old.last_seen
            && self.records_version(new.source.as_str(), &new.value, new.first_seen)
    }

    /// Its facts, without what is set aside.
    pub fn believed_facts(&self) -> impl Iterator<Item = &Fact> + Clone {
        let belief = self.belief();
        self.profile().facts.iter().filter(|one| belief.accepts(one.key(), one.first_seen))
    }
}
