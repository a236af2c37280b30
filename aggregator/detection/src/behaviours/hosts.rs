//! The few traits of a device that the rules depend on.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_inventory::host_kinds::{is_a, is_proxy};
use wardmesh_inventory::identity::provisional::is_provisional;
use wardmesh_inventory::look_alikes::registrant;
use wardmesh_store::rollups::End;

use super::Sources;
use super::roles::Role;

/// How long a device is not looked up again, and how long a new one may wait for its class.
const KEPT: Duration = Duration::from_hours(1);
const YOUNG: Duration = Duration::from_mins(10);

/// Stands for the class of presumed equipment, so that it is another kind of target than a server without a class.
const PRESUMED: &str = "presumed equipment";

pub(super) fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Host {
    pub(super) id: DeviceId,
    /// A hash of its class.
    pub(super) class: u32,
    /// The hosts that it resembles: a hash of its model if it has a purpose, or else of its class.
    /// Presumed equipment resembles that with the same maker of network interfaces.
    pub(super) kind: u32,
    /// As far as its own record shows. The baseline adds what its clients show.
    pub(super) role: Role,
    pub(super) is_fixed_function: bool,
    pub(super) is_workstation: bool,
    /// A person works at it, as at a reading station.
    pub(super) is_desk: bool,
    /// Its class says more than that it is a computer, so other hosts of its kind are its peers.
    pub(super) has_kind: bool,
    /// A router or proxy, whose traffic is that of others.
    pub(super) is_relay: bool,
    /// A DNS server, whose queries are those of others.
    pub(super) is_resolver: bool,
    pub(super) first_seen: Timestamp,
}

impl Host {
    /// A host with a provisional medical class is the computer that it was.
    pub(super) fn of(device: &Device) -> Self {
        let is_claim = device.category() == Some(Category::Medical) && is_provisional(device, None);
        let class = match device.is_presumed_equipment() {
            true => Some(PRESUMED),
            false if is_claim => Some("workstation"),
            false => device.value(Field::Class),
        };
        let is_fixed_function =
            !is_claim && device.answers().is_some_and(|answers| answers.traits.fixed_function);
        let role = if is_claim { Role::Office } else { Role::of(device) };
        let resolves =
            device.services.iter().any(|service| service.serves && service.port == Some(53));
        let model = device.value(Field::Model).filter(|_| role.is_medical() || is_fixed_function);
        let is_pc = role == Role::Office && matches!(class, None | Some("computer"));
        let is_workstation = is_claim || is_a(device, "workstation");
        let kind = if is_pc { Some("workstation") } else { class };
        let maker = device.is_presumed_equipment().then(|| registrant(device));
        Self {
            id: device.id,
            class: hash(class) as u32,
            kind: hash(model.or(maker.as_deref()).or(kind)) as u32,
            role,
            is_fixed_function,
            is_workstation,
            is_desk: is_workstation || class.is_some_and(|class| class.ends_with("workstation")),
            has_kind: !matches!(kind, None | Some("computer" | "server")),
            is_relay: !role.is_medical() && (device.router || is_proxy(device)),
            is_resolver: !role.is_medical() && resolves,
            first_seen: device.first_seen,
        }
    }

    /// Whether it does what others of its kind do, unlike a person's computer.
    pub(super) const fn has_purpose(&self) -> bool {
        (self.role.is_medical() || self.is_fixed_function) && !self.is_relay
    }
}

pub(super) fn model_or_class(device: &Device) -> Option<&str> {
    device.value(Field::Model).or(device.value(Field::Class))
}

fn is_young(device: &Device, now: Timestamp) -> bool {
    now.since(device.known_at) < YOUNG && device.value(Field::Class).is_none()
}

#[derive(Clone, Debug, Default)]
pub(super) struct Hosts {
    /// Rows come sorted by site, so one site's hosts stay in the processor's cache.
    known: HashMap<SiteId, HashMap<DeviceId, Host>>,
    /// New hosts without a class, which are looked up again in each round.
    young: Vec<(SiteId, DeviceId)>,
    since: Timestamp,
}

impl Hosts {
    pub(super) fn expire(&mut self, now: Timestamp) {
        if now.since(self.since) >= KEPT {
            self.since = now;
            self.known.clear();
        }
        for (site, id) in self.young.drain(..) {
            self.known.get_mut(&site).and_then(|hosts| hosts.remove(&id));
        }
    }

    /// Reads all devices in their stored order, which is faster than a lookup for each.
    pub(super) fn load(&mut self, sources: &Sources<'_>) {
        let now = sources.state().at();
        let devices = State::scan_devices(sources.state, sources.tenant);
        for device in devices.filter(|device| !is_young(device, now)) {
            let host = Host::of(&device);
            for presence in &device.sites {
                self.known.entry(presence.site.clone()).or_default().insert(host.id, host);
            }
        }
    }

    pub(super) fn forget(&mut self, id: DeviceId) {
        self.known.values_mut().for_each(|hosts| _ = hosts.remove(&id));
    }

    /// A device that was looked up recently.
    pub(super) fn known(&self, site: &SiteId, id: DeviceId) -> Option<Host> {
        self.known.get(site)?.get(&id).copied()
    }

    /// The devices at the ends of a row.
    pub(super) fn of<const N: usize>(
        &mut self,
        sources: &Sources<'_>,
        site: &SiteId,
        ends: [End; N],
    ) -> [Option<Host>; N] {
        let known = match self.known.get_mut(site) {
            Some(known) => known,
            None => self.known.entry(site.clone()).or_default(),
        };
        ends.map(|end| {
            let id = end.device?;
            known.get(&id).copied().or_else(|| {
                let state = sources.state();
                let device = state.shown_device(sources.tenant, id)?;
                if is_young(&device, state.at()) {
                    self.young.push((site.clone(), id));
                }
                Some(*known.entry(id).or_insert(Host::of(&device)))
            })
        })
    }
}
