//! Devices' hours of use, within the caller's tenant and sites.

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::summary::display_name;
use wardmesh_inventory::utilisation::{
    Calendar, DAYS, Load, Signal, WEEK_HOURS, quietest, uses_tls,
};
use wardmesh_model::inventory::utilisation::{NamedUnit, QuietWindow};
use wardmesh_store::rollups::{HourOfUse, UsageQuery};

use super::traffic::rebuilding;
use crate::access::principal::Principal;
use crate::consistency::RETRY;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi};

/// Device-hours in memory at once, at four bytes each.
const HOURS_AT_ONCE: usize = 4 << 20;

/// What is needed to read and judge a device's use.
pub struct Unit {
    rows: Vec<DeviceId>,
    pub signal: Option<Signal>,
    uses_tls: bool,
}

impl Unit {
    pub fn of(view: &View<'_>, device: &Device, knowledge: &Knowledge) -> Self {
        let rows = [device.id].into_iter().chain(view.parts_of(device)).collect();
        Self { rows, signal: Signal::of(device, knowledge), uses_tls: uses_tls(device) }
    }
}

impl QueryApi {
    /// Visits each unit's position, its hours, and whether encryption hides them. Blocks; hold no view meanwhile.
    pub fn hours_of_use(
        &self,
        principal: &Principal,
        calendar: &Calendar,
        units: &[Unit],
        mut visit: impl FnMut(usize, &[HourOfUse], bool),
    ) -> Result<(), Error> {
        let rollups = self.rollups()?;
        if rollups.is_rebuilding() {
            return Err(rebuilding());
        }
        let _permit = (units.len() > 1).then(|| self.scanner()).transpose()?;
        let query = UsageQuery {
            tenant: principal.tenant.clone(),
            sites: principal.sites.clone(),
            hours: calendar.hours.clone(),
        };
        let size = HOURS_AT_ONCE / query.hours.len().max(1);
        for (number, chunk) in units.chunks(size).enumerate() {
            let rows: Vec<_> = chunk
                .iter()
                .map(|unit| if unit.signal.is_some() { &unit.rows[..] } else { &[] })
                .collect();
            let all = rollups.usage(&query, &rows).map_err(|cause| {
                Error::new(
                    ErrorKind::Unavailable,
                    format!("The utilisation records cannot be read: {cause}."),
                )
                .retry_after(RETRY)
            })?;
            for (at, (unit, mut hours)) in chunk.iter().zip(all).enumerate() {
                let is_hidden =
                    unit.signal.is_some_and(|signal| signal.refine(&mut hours, unit.uses_tls));
                visit(number * size + at, &hours, is_hidden);
            }
        }
        Ok(())
    }
}

const WINDOWS_MAX: usize = 5;

pub fn named_unit(device: &Device) -> NamedUnit {
    NamedUnit { id: device.id, display_name: display_name(device) }
}

pub fn windows(
    calendar: &Calendar,
    loads: &[Load; WEEK_HOURS],
    devices: u32,
    length: usize,
) -> Vec<QuietWindow> {
    let view = |(start, load): (usize, Load)| QuietWindow {
        day: DAYS[start / 24].to_owned(),
        from: calendar.clock(start),
        to: calendar.clock(start + length),
        usually_in_use: rounded(load.in_use),
        unknown: load.unknown,
    };
    quietest(loads, devices, length, WINDOWS_MAX).into_iter().map(view).collect()
}

pub fn rounded(number: f64) -> f64 {
    (number * 100.0).round() / 100.0
}
