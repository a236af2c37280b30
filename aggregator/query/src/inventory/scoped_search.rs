//! Queries of the search index within a caller's scope, and the devices behind their results.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::RwLockReadGuard;
use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::unseen::is_stand_in;
use wardmesh_inventory::cmms::units::{ListedUnit, ModelClasses, Units};
use wardmesh_vulnerabilities::risk::{Assessor, OpenFindings, Risk};

use super::index::{listed, row_of};
use crate::access::principal::Principal;
use crate::inventory::device_search::{Filter, Index, Order, Position, Scope, Scores, Search};
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, QueryApi, aside};

/// The state's lock is released after this time. Every log entry waits for all readers.
const HOLD_MAX: Duration = Duration::from_millis(1);

/// A caller's part of the index, with the inputs of its scores.
pub struct Found<'a> {
    pub index: Search<'a>,
    pub assessor: &'a Assessor,
    api: &'a QueryApi,
    principal: &'a Principal,
    pub units: Arc<Units>,
    classes: Arc<ModelClasses>,
    /// The time of a past inventory.
    at: Option<Timestamp>,
}

/// One page of a device list.
pub struct PageQuery {
    pub filter: Filter,
    pub order: Order,
    pub after: Option<Position>,
    pub limit: usize,
}

impl PageQuery {
    pub fn run(&self, index: &Search<'_>) -> (Vec<DeviceId>, Option<Position>) {
        index.page(&self.filter, self.order, self.after, self.limit)
    }
}

impl Found<'_> {
    /// Passes devices and stand-ins to `show` in order, as they are now. Those that are gone are skipped.
    pub fn show(&self, ids: &[DeviceId], mut show: impl FnMut(&View<'_>, &Device, &Risk<'_>)) {
        self.score_each(ids, &mut show);
    }

    fn units_among(&self, ids: &[DeviceId]) -> BTreeMap<DeviceId, &ListedUnit> {
        let wanted: BTreeSet<DeviceId> = crate::inserted(ids.iter().filter(|id| is_stand_in(**id)));
        let units = listed(&self.units, self.principal).filter(|(id, _)| wanted.contains(id));
        crate::inserted(units.take(wanted.len()))
    }

    /// Not generic, so that the scoring is compiled here and not in `api`, which is optimised for size.
    fn score_each(
        &self,
        mut ids: &[DeviceId],
        show: &mut dyn FnMut(&View<'_>, &Device, &Risk<'_>),
    ) {
        let Self { api, principal, .. } = *self;
        let units = self.units_among(ids);
        let findings = self.index.findings(ids);
        let assessor = self.assessor.renewed(api.view_of(principal).treatments(), findings);
        let mut scorer = assessor.scorer();
        while !ids.is_empty() {
            let (view, locked_at) = (api.view_of(principal), Instant::now());
            while let Some(&id) = ids.split_off_first() {
                let stand_in = units.get(&id).and_then(|unit| {
                    api.stand_in(&assessor.catalogue, &self.classes, &principal.tenant, id, unit)
                });
                let unseen = stand_in.as_ref().and_then(|one| one.unseen.as_ref());
                let device = match (&stand_in, self.at) {
                    (Some(stand_in), _) => Some(Cow::Borrowed(&stand_in.device)),
                    (None, Some(at)) => {
                        view.device(id).and_then(|now| now.as_of(at)).map(Cow::Owned)
                    }
                    (None, None) => view.device(id),
                };
                if let Some(device) = device.filter(|whole| whole.id == id) {
                    scorer.assess(&device, unseen, |risk| show(&view, &device, risk));
                }
                if locked_at.elapsed() > HOLD_MAX {
                    break;
                }
            }
        }
    }
}

impl QueryApi {
    /// Runs `read` on a blocking thread, with the caller's devices and their scores.
    pub async fn search<T: Send + 'static>(
        &self,
        requester: &Requester,
        read: impl FnOnce(&Found<'_>) -> T + Send + 'static,
    ) -> Result<T, Error> {
        let (api, principal) = (self.clone(), requester.principal.clone());
        self.upkeep.note_use(&principal.tenant);
        let assessment =
            self.assessment_of(&principal, self.need(requester)).await?.read_by(requester);
        aside(move || {
            let assessor = &assessment.assessor;
            let units = Arc::clone(&assessment.inventory.units.lock());
            let classes = Arc::clone(&assessment.inventory.classes.lock());
            assessment.read(&principal, |index| {
                read(&Found {
                    index,
                    assessor,
                    api: &api,
                    principal: &principal,
                    units,
                    classes,
                    at: None,
                })
            })
        })
        .await?
    }

    /// Like [`Self::search`] for a query that reads no score, software or exposure. It never waits for a feed update.
    pub async fn look_up<T: Send + 'static>(
        &self,
        requester: &Requester,
        read: impl FnOnce(&Search<'_>) -> T + Send + 'static,
    ) -> Result<T, Error> {
        let (principal, key) = (requester.principal.clone(), self.view(requester).hash_key());
        self.upkeep.note_use(&principal.tenant);
        let inventory =
            self.inventory_of(&principal, self.need(requester)).await?.read_by(requester);
        aside(move || {
            Ok(read(&inventory.search(&inventory.index.read(), &Scores::new(key), &principal)?))
        })
        .await?
    }

    /// The inputs of some devices' risk scores.
    pub async fn assessor(
        &self,
        requester: &Requester,
        ids: Vec<DeviceId>,
    ) -> Result<Assessor, Error> {
        let (principal, need) = (&requester.principal, self.need(requester));
        let (catalogue, inventory) =
            tokio::try_join!(self.catalogue(requester), self.inventory_of(principal, need))?;
        let (inventory, scores) =
            (inventory.read_by(requester), Scores::new(self.view(requester).hash_key()));
        // For one device, a change of threads would take as long as the request.
        let read = |index: RwLockReadGuard<'_, Index>| {
            Ok(inventory.search(&index, &scores, principal)?.findings(&ids))
        };
        let at_once: Option<Result<_, Error>> =
            inventory.index.try_read().filter(|_| ids.len() == 1).map(read);
        let findings = match at_once {
            Some(findings) => findings?,
            None => self.look_up(requester, move |index| index.findings(&ids)).await?,
        };
        Ok(self.view(requester).assessor(catalogue, findings))
    }

    /// Like [`Self::search`] for the inventory of a past time, which is indexed for this page alone.
    pub async fn search_past<T: Send + 'static>(
        &self,
        requester: &Requester,
        (at, page): (Timestamp, PageQuery),
        read: impl FnOnce(&Found<'_>, &PageQuery) -> T + Send + 'static,
    ) -> Result<T, Error> {
        let (api, principal) = (self.clone(), requester.principal.clone());
        if page.filter.with_unseen {
            return Err(Error::parameter(
                "seen",
                "cannot be combined with 'at': lists keep no history",
            ));
        }
        let catalogue = self.catalogue(requester).await?;
        aside(move || {
            let view = api.pinned(&principal);
            let (assessor, findings) =
                (view.assessor(catalogue, OpenFindings::new()), view.open_findings_by_device());
            let named = view.named();
            let units = Arc::<Units>::default();
            let (mut index, mut scores) =
                (Index::new(view.hash_key()), Scores::new(view.hash_key()));
            // In discovery order, the devices after the cursor are indexed only until the page is full.
            let is_in_order = page.order == Order::default() && !page.filter.has_phrase();
            let after = page.after.filter(|_| is_in_order).map(|position| position.1);
            let devices = view.devices(after).filter_map(|row| row.device?.as_of(at));
            let (mut devices, mut step) = (devices.peekable(), page.limit + 1);
            while devices.peek().is_some() {
                for device in devices.by_ref().take(step) {
                    let findings = findings.get(&device.id).cloned().unwrap_or_default();
                    index.put(row_of(&view, Scope::TENANT, &device, findings, &named, &units));
                }
                scores.missing(&index).into_iter().for_each(|new| scores.extend(new, &assessor));
                if is_in_order
                    && page.run(&Search::new(&index, &scores, Scope::TENANT, &[])).1.is_some()
                {
                    break;
                }
                step *= 2;
            }
            let index = Search::new(&index, &scores, Scope::TENANT, &[]);
            let (assessor, principal, at) = (&assessor, &principal, Some(at));
            read(
                &Found {
                    index,
                    assessor,
                    api: &api,
                    principal,
                    units,
                    classes: Arc::default(),
                    at,
                },
                &page,
            )
        })
        .await
    }
}
