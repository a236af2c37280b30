//! A tenant's listed units as a derived value, and the lookup of equipment that is either seen or listed.

use std::borrow::Cow;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::cmms::Item;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::unseen;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_inventory::cmms::units::{Inputs, ListedUnit, ModelClasses, Units};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_vulnerabilities::exposures::{Catalogue, Equipment};

use crate::access::principal::Principal;
use crate::derived::{Dated, Need, Pin, Recipe, Version};
use crate::inventory::equipment_import::unreadable;
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi, aside};

mod firmware;
mod labels;
mod relocation;
pub mod service;

struct UnitsOf(TenantId);

impl Recipe for UnitsOf {
    type Value = Units;
    const NAME: &str = "units";

    fn key(&self) -> String {
        self.0.to_string()
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        Version::of(Inputs::print(state, &self.0))
    }

    fn build(
        &self,
        api: &QueryApi,
        _: Pin<'_>,
        _: Option<Arc<Units>>,
    ) -> Result<Arc<Units>, Error> {
        let inputs = Inputs::of(&api.backend.state(), &self.0);
        Units::of(&inputs).map(Arc::new).map_err(unreadable)
    }
}

/// A seen device, or the stand-in for a listed unit.
pub struct AnyDevice {
    pub device: Device,
    pub unseen: Option<Unseen>,
}

impl AnyDevice {
    pub fn equipment(&self) -> Equipment<'_> {
        Equipment::of(&self.device, self.unseen.as_ref())
    }
}

impl Principal {
    /// A unit without a site belongs to the whole tenant.
    pub fn sees_unit(&self, unit: &ListedUnit) -> bool {
        unit.site.as_ref().map_or(self.sites.is_none(), |site| self.sees(site))
    }
}

impl View<'_> {
    pub fn absence<'u>(&self, units: &'u Units, equipment: Equipment<'_>) -> Option<Absence<'u>> {
        match equipment {
            Equipment::Seen(device) => {
                units.service.of_device(device, &self.parts_of(device), self.at())
            }
            Equipment::Unseen(unseen) => units.service.of_listed(unseen.id, self.at()),
        }
    }
}

impl QueryApi {
    /// The units of all sites. Callers show only those within their scope.
    pub async fn units(&self, requester: &Requester) -> Result<Arc<Units>, Error> {
        let units = self.listed_units_of(&requester.principal.tenant, self.need(requester));
        Ok(units.await?.read_by(requester))
    }

    pub(crate) async fn listed_units_of(
        &self,
        tenant: &TenantId,
        need: Need,
    ) -> Result<Dated<Units>, Error> {
        self.derive(UnitsOf(tenant.clone()), need).await
    }

    /// A device with a unit's values. `id` is its ID in the search index.
    pub(crate) fn stand_in(
        &self,
        products: &Catalogue,
        classes: &ModelClasses,
        tenant: &TenantId,
        id: DeviceId,
        unit: &ListedUnit,
    ) -> Option<AnyDevice> {
        let unseen = products.unseen(unit, classes);
        let Unseen { list, key, site, listed, .. } = &unseen;
        let item = Item { list, key: key.into(), site: site.as_ref(), listed };
        let mut device = unseen::of(tenant, id, &item, products.class_of(listed))?;
        device.revision += unseen.entered.as_ref().map_or(0, |entered| entered.revision);
        Some(AnyDevice {
            device: self.library.refresh(Cow::Owned(device)).into_owned(),
            unseen: Some(unseen),
        })
    }

    /// The equipment that the ID of a device or an entry leads to. Do not hold a view.
    pub(crate) fn any_device(
        &self,
        principal: &Principal,
        units: &Units,
        products: &Catalogue,
        classes: &ModelClasses,
        id: DeviceId,
    ) -> Option<AnyDevice> {
        let seen = self.view_of(principal).device(units.current_id(id)).map(Cow::into_owned);
        seen.map(|device| AnyDevice { device, unseen: None }).or_else(|| {
            let unit = units.get(id).filter(|unit| principal.sees_unit(unit))?;
            self.stand_in(products, classes, &principal.tenant, unseen::id(0), unit)
        })
    }

    /// Like [`Self::resolve_device`], but a listed unit will do if no seen device has the ID or name.
    pub async fn resolve_any_device(
        &self,
        asked: &Requester,
        text: &str,
    ) -> Result<AnyDevice, Error> {
        let missing = match self.resolve_device(asked, text).await {
            Ok(id) => {
                let device = self
                    .view(asked)
                    .device(id)
                    .ok_or_else(|| Error::no_such("device", id))?
                    .into_owned();
                return Ok(AnyDevice { device, unseen: None });
            }
            Err(error) if error.kind == ErrorKind::NotFound => error,
            Err(error) => return Err(error),
        };
        let units = self.units(asked).await?;
        let catalogue = self.catalogue(asked).await?;
        let classes = self.model_classes(asked).await?;
        let api = self.clone();
        let principal = asked.principal.clone();
        let text = text.trim().to_owned();
        aside(move || {
            let id = listed_id(&units, &principal, &text)?;
            id.and_then(|id| api.any_device(&principal, &units, &catalogue, &classes, id))
                .ok_or(missing)
        })
        .await?
    }

    /// The seen device of an entry.
    pub(crate) async fn device_of_entry(
        &self,
        asked: &Requester,
        id: DeviceId,
    ) -> Result<DeviceId, Error> {
        let units = self.units(asked).await?;
        let reference = Unseen::reference_to(id);
        match self.view(asked).device(units.current_id(id)) {
            Some(device) => Ok(device.id),
            None if units.get(id).is_some_and(|unit| asked.principal.sees_unit(unit)) => {
                let detail =
                    format!("No sensor has seen {reference}, so it has no traffic or history.");
                Err(Error::new(ErrorKind::NotFound, detail))
            }
            None => Err(Error::no_such("device", reference)),
        }
    }
}

/// Reads an entry's ID, or finds the only visible unit with a name.
fn listed_id(units: &Units, principal: &Principal, text: &str) -> Result<Option<DeviceId>, Error> {
    if let Some(id) = Unseen::parse_reference(text) {
        return Ok(Some(id));
    }
    let name = text.to_lowercase();
    let called =
        units.all().iter().filter(|unit| principal.sees_unit(unit) && unit.is_called(&name));
    match Vec::from_iter(called)[..] {
        [] => Ok(None),
        [only] => Ok(Some(only.id)),
        ref several => {
            let detail =
                format!("'{text:.80}' is ambiguous: it matches {} listed devices.", several.len());
            Err(Error::new(ErrorKind::InvalidParameter, detail)
                .hint("Use the ID in `wardmesh list devices --columns id`."))
        }
    }
}
