//! What the HTTP API asks of a state: everything by tenant, lists in the order of their ids.

use std::collections::BTreeMap;
use std::ops::Bound;

use wardmesh_common::id::{ClusterId, DeviceId, FindingId, SensorId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::State;
use super::detection::findings::{Finding, Status};
use super::inventory::devices::{Device, of_tenant};
use super::inventory::identity::Identity;
use super::sensing::sensors::Sensor;
use super::sensing::sites::Site;
use super::storage::digest::{self, Digest};
use super::storage::record::Record;

impl State {
    /// The cluster; `None` before it was founded.
    #[must_use]
    pub fn cluster(&self) -> Option<ClusterId> {
        self.core.cluster
    }

    /// SHA-256 of the admin token; `None` before the cluster was founded.
    #[must_use]
    pub fn admin_token(&self) -> Option<[u8; 32]> {
        self.core.cluster.map(|_| self.core.admin_token)
    }

    /// The key of every hash in this state; zeros before the cluster was founded.
    #[must_use]
    pub fn hash_key(&self) -> HashKey {
        HashKey(self.core.key)
    }

    /// The calendar at the latest command. From apply version 5, it goes back when a wrong clock is corrected.
    #[must_use]
    pub fn at(&self) -> Timestamp {
        self.core.at
    }

    /// The log index of the latest applied entry; 0 before the first.
    #[must_use]
    pub fn applied(&self) -> u64 {
        self.applied
    }

    /// The latest digest: at most a tick of the leader, a second, behind the latest applied entry.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.digests.last().unwrap_or(Digest { index: 0, value: 0 })
    }

    /// The latest digest at or before an index, the same on every replica; `None` where that entry is not
    /// applied yet, or came before the latest `DIGESTS_MAX`.
    #[must_use]
    pub fn digest_at(&self, index: u64) -> Option<Digest> {
        self.digests.at(index).filter(|_| index <= self.applied)
    }

    /// Sites of all tenants.
    #[must_use]
    pub fn site_count(&self) -> usize {
        self.tables.sites.len()
    }

    /// Sensors of all tenants.
    #[must_use]
    pub fn sensor_count(&self) -> usize {
        self.tables.sensors.len()
    }

    /// A tenant's devices in the order of their ids (of the time of their discovery), after one.
    pub fn devices(
        &self,
        tenant: &TenantId,
        after: Option<DeviceId>,
    ) -> impl DoubleEndedIterator<Item = &Device> {
        self.tables.devices.range(of_tenant(tenant, after))
    }

    /// All tenants' devices in the order of tenants and ids, after one.
    pub fn devices_of_all(
        &self,
        after: Option<(TenantId, DeviceId)>,
    ) -> impl Iterator<Item = &Device> {
        self.tables
            .devices
            .range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded))
    }

    /// One device.
    #[must_use]
    pub fn device(&self, tenant: &TenantId, id: DeviceId) -> Option<&Device> {
        self.tables.devices.find(|(owner, own)| owner.cmp(tenant).then(own.cmp(&id)))
    }

    /// The keyed hash of a device as it is shown, the same on every replica.
    #[must_use]
    pub fn hash_of(&self, device: &Device) -> u64 {
        let mut bytes = Vec::new();
        device.write(&mut bytes);
        digest::keyed(self.hash_key(), &bytes)
    }

    /// The devices with a MAC address, in the order of their ids: one a site and VLAN where the address is
    /// [reused](MacAddress::is_reused), else at most one.
    #[must_use]
    pub fn devices_by_mac(&self, tenant: &TenantId, mac: MacAddress) -> Vec<&Device> {
        if mac.is_reused() {
            let devices = self.devices(tenant, None);
            return devices.filter(|device| device.mac() == Some(mac)).collect();
        }
        let identity = Identity::Mac { tenant: tenant.clone(), mac };
        let known = self.identities.get(&identity.hash(self.hash_key()));
        known.and_then(|known| self.tables.devices.at(known.slot)).into_iter().collect()
    }

    /// The devices that were seen under an IP address, at any site: those are different devices.
    #[cfg(any(test, feature = "testkit"))]
    pub fn devices_by_ip(
        &self,
        tenant: &TenantId,
        ip: std::net::IpAddr,
    ) -> impl Iterator<Item = &Device> {
        self.devices(tenant, None).filter(move |device| device.has_ip(ip))
    }

    /// The devices that were seen at a site.
    pub fn devices_at(&self, tenant: &TenantId, site: &SiteId) -> impl Iterator<Item = &Device> {
        self.devices(tenant, None).filter(move |device| device.is_at(site))
    }

    /// A tenant's sites in the order of their names.
    pub fn sites(&self, tenant: &TenantId) -> impl Iterator<Item = &Site> {
        self.tables
            .sites
            .keys()
            .filter(move |key| key.0 == *tenant)
            .filter_map(|key| self.tables.sites.get(key))
    }

    /// One site.
    #[must_use]
    pub fn site(&self, tenant: &TenantId, site: &SiteId) -> Option<&Site> {
        self.tables.sites.get(&(tenant.clone(), site.clone()))
    }

    /// A tenant's sensors in the order of their ids.
    pub fn sensors(&self, tenant: &TenantId) -> impl Iterator<Item = &Sensor> {
        let all = self.tables.sensors.keys().filter_map(|key| self.tables.sensors.get(key));
        all.filter(move |sensor| sensor.tenant == *tenant)
    }

    /// One sensor, whoever's it is: ids are unique over all tenants. Admission asks by it.
    #[must_use]
    pub fn sensor(&self, id: SensorId) -> Option<&Sensor> {
        self.tables.sensors.get(&id)
    }

    /// A tenant's findings in the order of their ids (of the time when they were raised), after one.
    pub fn findings(
        &self,
        tenant: &TenantId,
        after: Option<FindingId>,
    ) -> impl DoubleEndedIterator<Item = &Finding> {
        let id = |id: u128| (tenant.clone(), FindingId(wardmesh_common::id::MintedId(id)));
        let from =
            after.map_or(Bound::Included(id(0)), |after| Bound::Excluded((tenant.clone(), after)));
        self.tables.findings.range((from, Bound::Included(id(u128::MAX))))
    }

    /// Findings of all tenants that are neither resolved nor suppressed.
    #[must_use]
    pub fn pending_finding_count(&self) -> usize {
        match self.tables.suppressions.len() {
            0 => self.pending_findings.total(),
            _ => self.pending().count(),
        }
    }

    fn pending(&self) -> impl Iterator<Item = &Finding> {
        let hidden = self.hidden();
        let findings = self.tables.findings.in_row_order();
        findings.filter(move |finding| {
            let mut own = hidden.get(&finding.cause.tenant).into_iter().flatten();
            finding.status.is_pending() && !own.any(|one| self.matches(one, finding))
        })
    }

    /// Findings of all tenants that nobody has taken on, by rule and severity; and how many are neither resolved nor suppressed.
    #[must_use]
    pub fn open_findings(&self) -> (BTreeMap<(&str, &'static str), u64>, u64) {
        let (mut counts, mut all) = (BTreeMap::new(), 0);
        for finding in self.pending() {
            all += 1;
            let untaken = u64::from(finding.status == Status::Open);
            *counts.entry((finding.rule.as_str(), finding.severity.as_str())).or_default() +=
                untaken;
        }
        (counts, all)
    }

    /// The keyed hash of a finding as it stands, the same on every replica: another one for each
    /// change of it.
    #[must_use]
    pub fn finding_hash(&self, tenant: &TenantId, id: FindingId) -> Option<u64> {
        self.tables.findings.hash_of(&(tenant.clone(), id))
    }

    /// The same of a finding as it is shown to who may look at some sites only.
    #[must_use]
    pub fn hash_of_finding(&self, finding: &Finding) -> u64 {
        let mut bytes = Vec::new();
        finding.write(&mut bytes);
        digest::keyed(self.hash_key(), &bytes)
    }

    /// Changes with any finding.
    pub fn findings_print(&self) -> u64 {
        self.tables.findings.sum()
    }

    /// The findings of all tenants in row order, each with its hash.
    pub fn hashed_findings(&self) -> impl Iterator<Item = (u64, &Finding)> {
        self.tables.findings.hashed()
    }

    /// Changes when a finding may have been suppressed or unsuppressed without a change to its row.
    pub fn suppression_print(&self) -> u64 {
        // Suppressions expire, and some select devices by class.
        let minute = self.core.at.as_millis() / 60_000;
        self.tables.suppressions.sum().wrapping_add(minute)
    }

    /// Changes when devices are merged or split.
    pub fn merge_print(&self) -> u64 {
        self.tables.wholes.sum()
    }

    /// A cursor for [`Self::devices_written_since`]. It is local to this copy of the state and its clones.
    pub const fn device_cursor(&self) -> u64 {
        self.tables.devices.command()
    }

    /// The device rows of all tenants that commands have written since a cursor, if only to note a sighting.
    pub fn devices_written_since(&self, cursor: u64) -> impl Iterator<Item = &Device> {
        self.tables.devices.changed_since(cursor)
    }

    /// One finding.
    #[must_use]
    pub fn finding(&self, tenant: &TenantId, id: FindingId) -> Option<&Finding> {
        self.tables.findings.get(&(tenant.clone(), id))
    }

    /// The apply version that holds: rules and readings that are newer wait for an upgrade.
    #[must_use]
    pub fn apply_version(&self) -> u16 {
        self.core.version
    }

    /// Causes that were not recorded because `FINDINGS_MAX` findings are.
    #[must_use]
    pub fn findings_refused(&self) -> u64 {
        self.core.findings_refused
    }

    /// Devices that were not recorded because `DEVICES_MAX` are.
    #[must_use]
    pub fn devices_refused(&self) -> u64 {
        self.core.devices_refused
    }
}
