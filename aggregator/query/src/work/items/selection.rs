//! Work on devices that a person has selected. No later device joins it.

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::detection::work::{UNITS_MAX, Unit};
use wardmesh_inventory::cmms::unseen::Unseen;

use crate::inventory::device_filter;
use crate::requester::Requester;
use crate::work::items::progress::{self, SELECTION_PREFIX};
use crate::{Error, ErrorKind, QueryApi};

/// `None` if the request selects no devices.
pub async fn units(
    api: &QueryApi,
    asked: &Requester,
    devices: &[String],
    filter: Option<&str>,
) -> Result<Option<Vec<Unit>>, Error> {
    let ids: Vec<DeviceId> = match (devices, filter) {
        ([], None) => return Ok(None),
        ([], Some(query)) => {
            device_filter::select(api, asked, &device_filter::stored(query)?.parameters(), true)
                .await?
        }
        (_, None) => {
            let ids = devices.iter().map(|id| {
                Unseen::parse_any_id(id).map_err(|cause| Error::field("/devices", cause))
            });
            ids.collect::<Result<_, _>>()?
        }
        (_, Some(_)) => return Err(Error::field("/filter", "cannot be combined with 'devices'")),
    };
    if !(1..=UNITS_MAX).contains(&ids.len()) {
        let detail =
            format!("{} devices are selected, and one item takes 1 to {UNITS_MAX}.", ids.len());
        return Err(Error::new(ErrorKind::Refused, detail));
    }
    let listed = api.units(asked).await?;
    let catalogue = api.catalogue(asked).await?;
    let classes = api.model_classes(asked).await?;
    let unit = |id: &DeviceId| {
        let found = api
            .any_device(&asked.principal, &listed, &catalogue, &classes, *id)
            .ok_or_else(|| Error::no_such("device", id))?;
        Ok(progress::unit(found.equipment(), api.view(asked).at()))
    };
    ids.iter().map(unit).collect::<Result<_, _>>().map(Some)
}

/// Equal for the same title and devices, so that such work is not opened twice.
pub fn subject(units: &[Unit], title: Option<&str>) -> Result<String, Error> {
    let title = title.map(str::trim).filter(|title| !title.is_empty());
    let title =
        title.ok_or_else(|| Error::field("/title", "is required for a selection of devices"))?;
    let hash = units.iter().fold(Sha256::new_with_prefix(title), |hash, unit| {
        hash.chain_update(unit.device.to_string())
    });
    Ok(format!("{SELECTION_PREFIX}{:.12}", HEXLOWER.encode(&hash.finalize())))
}
