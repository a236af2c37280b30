//! What events are asked for by, as numbers.
//!
//! Two subjects may share a number: who looks for one then meets the other's rows and passes them over.

use wardmesh_common::id::{DeviceId, SensorId, SiteId, TenantId};
use wardmesh_domain::state::effects::AppliedBatch;

/// A tenant, site, sensor or device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Subject(pub(crate) u64);

impl Subject {
    /// Everything of a tenant.
    pub(crate) fn tenant(tenant: &TenantId) -> Self {
        Self(u64::from(crc32c::crc32c(tenant.as_str().as_bytes())))
    }

    /// A tenant's facility.
    pub(crate) fn site(tenant: &TenantId, site: &SiteId) -> Self {
        let Self(tenant) = Self::tenant(tenant);
        Self(u64::from(crc32c::crc32c(site.as_str().as_bytes())) << 32 | tenant)
    }

    /// Sensors are UUIDs, random for the most part.
    pub(crate) fn sensor(sensor: SensorId) -> Self {
        Self::folded(u128::from_le_bytes(sensor.0))
    }

    /// Ids of devices are hashes for the most part.
    pub(crate) fn device(device: DeviceId) -> Self {
        Self::folded(device.0.0)
    }

    fn folded(id: u128) -> Self {
        Self((id >> 64) as u64 ^ id as u64)
    }
}

/// What a batch is found by.
pub(crate) fn subjects(batch: &AppliedBatch) -> impl Iterator<Item = Subject> {
    let (tenant, site) =
        (Subject::tenant(&batch.tenant), Subject::site(&batch.tenant, &batch.site));
    let devices = batch.devices.iter().map(|device| Subject::device(*device));
    [tenant, site, Subject::sensor(batch.sensor)].into_iter().chain(devices)
}
