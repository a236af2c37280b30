//! Traffic rollups within the caller's tenant and sites.

use std::collections::HashMap;
use std::ops::Deref;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::State;
use wardmesh_store::rollups::{Query, Rollups, Row, Scanned};

use super::exposures::aside;
use super::view::View;
use crate::Api;
use crate::access::principal::Principal;
use crate::backend::Reading;
use crate::http::consistency::RETRY;
use crate::http::problem::{Problem, kinds};

mod archive;
mod lists;
mod recent;

pub(crate) use archive::ArchivedFlows;
pub(crate) use lists::{SpanParameters, ranked, rebuilding, searched};
pub(crate) use recent::Recent;

/// Gives a visitor of rows the caller's view when it needs one.
pub(crate) struct Caller(Api, Principal);

impl Caller {
    pub(crate) fn view(&self) -> View<'_> {
        self.0.view_of(&self.1)
    }
}

pub(crate) struct Held<'a>(pub(crate) Reading<'a>);

impl Deref for Held<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

impl Api {
    pub(crate) fn rollups(&self) -> Result<&Rollups, Problem> {
        let detail = "Traffic rollups are turned off on this node: set rollups.days above 0.";
        self.backend.rollups().ok_or_else(|| Problem::new(&kinds::REFUSED, detail))
    }

    pub(crate) fn has_complete_rollups(&self) -> bool {
        self.backend.rollups().is_some_and(|rollups| !rollups.is_rebuilding())
    }

    /// Adds the rows that a caller may see to `sum`, on a blocking thread.
    pub(crate) async fn fold_traffic<T: Send + 'static>(
        &self,
        principal: &Principal,
        query: Query,
        mut sum: T,
        add: impl Fn(&mut T, &Row, &Caller) + Send + 'static,
    ) -> Result<(T, Scanned), Problem> {
        let caller = Caller(self.clone(), principal.clone());
        aside(move || {
            caller
                .0
                .traffic(&caller.1, query, |row| add(&mut sum, row, &caller))
                .map(|scanned| (sum, scanned))
        })
        .await?
    }

    /// Visits the rows that a caller may see. Blocks; hold no view meanwhile.
    pub(crate) fn traffic(
        &self,
        principal: &Principal,
        query: Query,
        visit: impl FnMut(&Row),
    ) -> Result<Scanned, Problem> {
        let rollups = self.rollups()?;
        let (_permit, query) = (self.scanner()?, self.scoped(principal, query));
        rollups.scan(&query, || Held(self.backend.state()), self.masked(principal, visit)).map_err(
            |cause| {
                Problem::new(
                    &kinds::UNAVAILABLE,
                    format!("The traffic rollups cannot be read: {cause}."),
                )
                .retry_after(RETRY)
            },
        )
    }

    fn scoped(&self, principal: &Principal, mut query: Query) -> Query {
        query.tenant = principal.tenant.clone();
        if let Some(own) = &principal.sites {
            query.sites.get_or_insert_with(|| own.clone()).retain(|site| own.contains(site));
            if let Some(devices) = &mut query.devices {
                devices.retain(|id| self.view_of(principal).device(*id).is_some());
            }
        }
        query
    }

    /// A visitor for which a device of another site is only an address.
    fn masked(&self, principal: &Principal, mut visit: impl FnMut(&Row)) -> impl FnMut(&Row) {
        let mut visible = HashMap::<DeviceId, bool>::new();
        move |row| {
            if principal.sites.is_none() {
                return visit(row);
            }
            let mut row = row.clone();
            for end in [&mut row.initiator, &mut row.responder] {
                end.device.take_if(|id| {
                    !*visible
                        .entry(*id)
                        .or_insert_with(|| self.view_of(principal).device(*id).is_some())
                });
            }
            visit(&row);
        }
    }
}
