//! Risk profiles. Devices that agree in everything that the score reads share one, so a feed update scores it once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::vulnerabilities::device_dispositions::{Remedy, Treatment};
use wardmesh_domain::state::vulnerabilities::dispositions::Target;
use wardmesh_inventory::cmms::units::ListedVersions;
use wardmesh_inventory::cmms::unseen::Unseen;

use super::concerns::{Cause, Concern};
use super::{OpenFinding, Risk, Scorer};
use crate::exposures::{
    Assessed, Equipment, Matcher, Placement, ScannedDevices, Sightings, Traits,
};

/// The units and sites that a tenant's dispositions and scans name. No other ID or site can change a score.
#[derive(Debug, Default)]
pub struct Named {
    pub units: BTreeSet<DeviceId>,
    pub sites: BTreeSet<SiteId>,
    pub scanned: ScannedDevices,
    /// The times at which fixes were recorded for models.
    pub model_fixes: BTreeSet<Timestamp>,
    /// The same for single devices.
    pub own_fixes: BTreeMap<DeviceId, BTreeSet<Timestamp>>,
}

impl Named {
    pub fn of(state: &State, tenant: &TenantId) -> Self {
        let (treatments, scanned) = (state.treatments(), ScannedDevices::of(state, tenant));
        let mut named =
            Self { units: treatments.devices(tenant).collect(), scanned, ..Self::default() };
        let fixed_at =
            |one: &Treatment| (one.treat.remedy == Some(Remedy::Fixed)).then_some(one.at);
        for id in &named.units {
            let own = treatments.of_device(tenant, *id).into_iter().filter_map(fixed_at);
            own.for_each(|at| _ = named.own_fixes.entry(*id).or_default().insert(at));
        }
        for row in treatments.shared().filter(|row| row.treatment.tenant == *tenant) {
            named.sites.extend(row.site.clone());
            match &row.target {
                Target::Model(_) => named.model_fixes.extend(fixed_at(&row.treatment)),
                Target::Entry(id) => named.units.extend([id]),
                Target::Patch((_, devices)) => named.units.extend(devices),
            }
        }
        named
    }
}

/// Everything that the score reads from a device. It is independent of the catalogue.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct ProfileKey {
    traits: Traits,
    placement: Placement,
    os: Option<String>,
    /// Its legacy and cleartext protocols and its contact with the internet, each with the bits of its strength.
    conduct: Vec<(&'static str, u64)>,
    findings: Vec<Arc<OpenFinding>>,
}

impl ProfileKey {
    pub const fn is_retired(&self) -> bool {
        self.placement.is_retired
    }

    /// For the stand-in of listed equipment, `unseen` is that equipment.
    pub fn of(
        device: &Device,
        unseen: Option<&Unseen>,
        findings: Vec<Arc<OpenFinding>>,
        named: &Named,
        now: Timestamp,
    ) -> Self {
        let equipment = Equipment::of(device, unseen);
        let mut placement = equipment.placement(now);
        let scans = named
            .scanned
            .targets(equipment.id())
            .filter(|(_, site)| equipment.scan_sites().contains(site));
        placement.scanned = scans.cloned().collect();
        placement.sightings = Some(match named.own_fixes.get(&equipment.id()) {
            Some(own) => Sightings::among(equipment, &(own | &named.model_fixes)),
            None => Sightings::among(equipment, &named.model_fixes),
        });
        placement.unit.take_if(|id| !named.units.contains(id));
        placement.aliases.retain(|id| named.units.contains(id));
        placement.sites.retain(|site| named.sites.contains(site));
        let conduct = Concern::services(device).chain(Concern::internet(device)).map(|one| {
            let name = match one.cause {
                Cause::Legacy(name) | Cause::Cleartext(name) => name,
                Cause::Inbound => "inbound",
                _ => "outbound",
            };
            (name, one.strength.to_bits())
        });
        let os = device.os().map(str::to_owned);
        Self { traits: equipment.traits(), placement, os, conduct: conduct.collect(), findings }
    }

    /// Adds the versions that equipment lists suggest.
    #[must_use]
    pub fn with_versions(mut self, versions: Option<ListedVersions>) -> Self {
        self.placement.versions = versions;
        self
    }
}

/// A profile with a copy of its first device, which stands for the others.
pub struct Profile {
    pub key: ProfileKey,
    pub sample: Device,
    pub unseen: Option<Unseen>,
}

impl Profile {
    pub fn findings(&self) -> &[Arc<OpenFinding>] {
        &self.key.findings
    }

    pub const fn versions(&self) -> Option<&ListedVersions> {
        self.key.placement.versions.as_ref()
    }

    /// The exposures of each device of this profile.
    pub fn assessed<'d, 'a: 'd>(&'d self, matcher: &Matcher<'a>) -> Assessed<'d> {
        let equipment = Equipment::of(&self.sample, self.unseen.as_ref());
        matcher.assess_placed(&self.sample.tenant, equipment, &self.key.placement)
    }
}

impl Scorer<'_> {
    /// Passes the risk of each device of a profile to `read`.
    pub fn assess_profile<T>(&mut self, profile: &Profile, read: impl FnOnce(&Risk<'_>) -> T) -> T {
        let assessed = profile.assessed(&self.matcher);
        self.score(&profile.sample, &assessed, profile.findings(), read)
    }
}
