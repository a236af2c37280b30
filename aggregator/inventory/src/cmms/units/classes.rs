//! Gives a listed unit without a class that of its model's other units, seen or listed, if they agree.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;

use super::ListedUnit;
use crate::cmms::likeness::{are_alike, model_key};
use crate::summary::built_in;

/// The vendor, model and class of some units.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Peer {
    vendor: String,
    model: String,
    class: String,
}

impl Peer {
    fn of(vendor: Option<&str>, model: Option<&str>, class: Option<&str>) -> Option<Self> {
        Some(Self {
            model: model?.to_owned(),
            class: class?.to_owned(),
            vendor: vendor.unwrap_or_default().to_owned(),
        })
    }
}

/// The models and classes of the seen devices, which are updated one by one.
#[derive(Debug, Default)]
pub struct SeenModels {
    by_device: HashMap<DeviceId, Arc<Peer>>,
    counts: HashMap<Arc<Peer>, u32>,
    is_changed: bool,
}

impl SeenModels {
    /// `None` removes a device.
    pub fn set(&mut self, id: DeviceId, device: Option<&Device>) {
        let new = device.filter(|device| device.is_counted()).and_then(|device| {
            // The registrant of a MAC address often made only the radio module.
            let vendor = device.vendor().filter(|one| !one.source.is_of_address());
            Peer::of(
                vendor.map(|one| &*one.value),
                device.value(Field::Model),
                device.value(Field::Class),
            )
        });
        if self.by_device.get(&id).map(Arc::as_ref) == new.as_ref() {
            return;
        }
        if let Some(old) = self.by_device.remove(&id)
            && let Some(count) = self.counts.get_mut(&old)
        {
            *count -= 1;
            if *count == 0 {
                self.counts.remove(&old);
                self.is_changed = true;
            }
        }
        if let Some(new) = new {
            let entry = self.counts.entry(Arc::new(new));
            self.by_device.insert(id, Arc::clone(entry.key()));
            let count = entry.or_default();
            *count += 1;
            self.is_changed |= *count == 1;
        }
    }

    /// Whether a model has gained or lost a class since the last call.
    pub fn take_change(&mut self) -> bool {
        std::mem::take(&mut self.is_changed)
    }
}

/// The other units of each model that has a listed unit without a class, by `model_key`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ModelClasses(BTreeMap<String, BTreeSet<Peer>>);

impl ModelClasses {
    /// A joined row counts through its device, whose label may overrule it.
    pub(super) fn of_listed(units: &[ListedUnit]) -> Self {
        let unjoined = || units.iter().filter(|unit| unit.device.is_none());
        let keys =
            unjoined().filter(|unit| unit.value(Field::Class).is_none()).map(ListedUnit::model_key);
        let mut classes =
            Self(keys.filter(|key| !key.is_empty()).map(|key| (key, BTreeSet::new())).collect());
        let peers = unjoined().filter_map(|unit| {
            Peer::of(unit.value(Field::Vendor), unit.value(Field::Model), unit.value(Field::Class))
        });
        peers.for_each(|peer| classes.add(&peer));
        classes
    }

    #[must_use]
    pub fn with_seen(&self, seen: &SeenModels) -> Self {
        let mut classes = self.clone();
        seen.counts.keys().for_each(|peer| classes.add(peer));
        classes
    }

    fn add(&mut self, peer: &Peer) {
        if let Some(peers) = self.0.get_mut(&model_key(&peer.vendor, &peer.model))
            && !built_in().class(&peer.class).generic
        {
            peers.insert(peer.clone());
        }
    }

    /// The class of a unit's peers, if it has none of its own.
    pub fn inherited(&self, unit: &ListedUnit) -> Option<&str> {
        if self.0.is_empty() || unit.value(Field::Class).is_some() {
            return None;
        }
        let vendor = unit.value(Field::Vendor);
        let is_namesake = |peer: &Peer| {
            !peer.vendor.is_empty() && vendor.is_some_and(|own| !are_alike(own, &peer.vendor))
        };
        let mut peers = self.0.get(&unit.model_key())?.iter().filter(|peer| !is_namesake(peer));
        let class = &peers.next()?.class;
        peers.all(|other| other.class == *class).then_some(class)
    }
}
