//! Traffic rollups within the caller's tenant and sites.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::Arc;

use wardmesh_common::id::DeviceId;
use wardmesh_store::rollups::{Query, Rollups, Row, Scanned};

use crate::access::principal::Principal;
use crate::consistency::RETRY;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi, aside};

mod archive;

pub use archive::ArchivedFlows;

impl QueryApi {
    pub fn rollups(&self) -> Result<&Rollups, Error> {
        let detail = "Traffic rollups are turned off on this node: set rollups.days above 0.";
        self.backend.rollups().ok_or_else(|| Error::new(ErrorKind::Refused, detail))
    }

    pub fn has_complete_rollups(&self) -> bool {
        self.backend.rollups().is_some_and(|rollups| !rollups.is_rebuilding())
    }

    /// Adds the rows that a caller may see to `sum`, on a blocking thread.
    pub async fn fold_traffic<T: Send + 'static>(
        &self,
        principal: &Principal,
        query: Query,
        mut sum: T,
        add: impl Fn(&mut T, &Row, &View<'_>) + Send + 'static,
    ) -> Result<(T, Scanned), Error> {
        let (api, principal) = (self.clone(), principal.clone());
        aside(move || {
            let scanned =
                api.scan_traffic(&principal, query, is_flow, |row, view| add(&mut sum, row, view))?;
            Ok((sum, scanned))
        })
        .await?
    }

    /// Visits the rows that a caller may see. Blocks; hold no view meanwhile.
    pub fn traffic(
        &self,
        principal: &Principal,
        query: Query,
        mut visit: impl FnMut(&Row),
    ) -> Result<Scanned, Error> {
        self.scan_traffic(principal, query, is_flow, |row, _| visit(row))
    }

    /// Visits the wanted flows and behaviours that a principal may see, without the devices that it may not. Blocks.
    pub fn scan_traffic(
        &self,
        principal: &Principal,
        query: Query,
        is_wanted: fn(&Row) -> bool,
        mut visit: impl FnMut(&Row, &View<'_>),
    ) -> Result<Scanned, Error> {
        let (rollups, _permit, pins) = (self.rollups()?, self.scanner()?, self.pins());
        let query = scoped(&self.view_at(pins(), principal), principal, query);
        // The scan asks for the state once for each batch of rows, which renews this view.
        let view = RefCell::new(self.view_at(pins(), principal));
        let state = || {
            let pin = pins();
            view.replace(self.view_at(Arc::clone(&pin), principal));
            pin
        };
        let mut mask = Mask::default();
        let scanned = rollups.scan_where(&query, state, is_wanted, |row| {
            let view = view.borrow();
            visit(&mask.apply(principal, row, |id| view.device(id).is_some()), &view);
        });
        scanned.map_err(|cause| {
            let detail = format!("The traffic rollups cannot be read: {cause}.");
            Error::new(ErrorKind::Unavailable, detail).retry_after(RETRY)
        })
    }
}

fn is_flow(row: &Row) -> bool {
    row.behaviour().is_none()
}

/// Limits a query to the caller's tenant, sites and devices.
fn scoped(view: &View<'_>, principal: &Principal, mut query: Query) -> Query {
    query.tenant = principal.tenant.clone();
    if let Some(own) = &principal.sites {
        query.sites.get_or_insert_with(|| own.clone()).retain(|site| own.contains(site));
        if let Some(devices) = &mut query.devices {
            devices.retain(|id| view.device(*id).is_some());
        }
    }
    query
}

/// Removes the devices that a site-scoped caller may not see from rows. It asks once for each device.
#[derive(Default)]
struct Mask(HashMap<DeviceId, bool>);

impl Mask {
    fn apply<'r>(
        &mut self,
        principal: &Principal,
        row: &'r Row,
        is_visible: impl Fn(DeviceId) -> bool,
    ) -> Cow<'r, Row> {
        if principal.sites.is_none() {
            return Cow::Borrowed(row);
        }
        let mut row = row.clone();
        for end in [&mut row.initiator, &mut row.responder] {
            end.device.take_if(|id| !*self.0.entry(*id).or_insert_with(|| is_visible(*id)));
        }
        Cow::Owned(row)
    }
}

pub fn rebuilding() -> Error {
    Error::new(
        ErrorKind::Unavailable,
        "This node is still building its traffic rollups from its archive or a peer.",
    )
    .hint("Retry later, or ask another node.")
    .retry_after(RETRY)
}
