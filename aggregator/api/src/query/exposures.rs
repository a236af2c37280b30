//! Assesses the exposures within a caller's scope on demand, without holding the state's lock.

pub(crate) mod cache;

use std::borrow::Cow;
use std::ops::Deref;
use std::sync::Arc;

use wardmesh_analysis::exposures::{Catalogue, Survey, Surveyor};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::profiling::Compiled;
use wardmesh_domain::state::State;
use wardmesh_domain::state::devices::Device;

use self::cache::Started;
use crate::Api;
use crate::access::principal::Principal;
use crate::backend::{Backend, Reading};
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, kinds};

impl Api {
    /// What was published to whoever asks, ready to be matched.
    pub(crate) async fn catalogue(
        &self,
        Principal { tenant, .. }: &Principal,
    ) -> Result<Arc<Catalogue>, Problem> {
        if let Some(catalogue) = self.catalogues.ready(&self.backend.state(), tenant) {
            return Ok(catalogue);
        }
        let (api, tenant) = (self.clone(), tenant.clone());
        aside(move || api.catalogues.current(|| Locked(api.backend.state()), &api.library, &tenant))
            .await
    }

    /// The compiled packs of the caller's tenant.
    pub(crate) async fn packs(&self, asked: &Asked) -> Result<Arc<Compiled>, Problem> {
        let (library, tenant) = (Arc::clone(&self.library), asked.principal.tenant.clone());
        let rows = self.backend.state().packs(&tenant);
        aside(move || library.compile(&tenant, rows)).await
    }

    /// The exposures that follow from the caller's sites' part of each device.
    pub(crate) async fn survey(
        &self,
        Asked { principal, .. }: &Asked,
    ) -> Result<Arc<Survey>, Problem> {
        if let Some(survey) = self.surveys.usable(&self.backend.state(), principal) {
            return Ok(survey);
        }
        // It goes on where whoever asked does not wait for it: the next one finds it.
        let (api, principal) = (self.clone(), principal.clone());
        let made = tokio::spawn(async move { api.make_survey(&principal).await }).await;
        made.unwrap_or_else(|cause| Err(Problem::new(&kinds::INTERNAL, cause.to_string())))
    }

    /// Renews a scope's survey when it is due. Requests read the previous one meanwhile.
    pub(crate) async fn warm_survey(&self, principal: &Principal) -> Result<(), Problem> {
        self.make_survey(principal).await?;
        self.surveys.mark_warm(principal);
        Ok(())
    }

    /// Looks for all exposures, unless somebody just did.
    async fn make_survey(&self, principal: &Principal) -> Result<Arc<Survey>, Problem> {
        let _one_at_a_time = self.surveys.turn().await;
        if let Some(survey) = self.surveys.good(&self.backend.state(), principal) {
            return Ok(survey);
        }
        let started = Started::now(&self.backend.state());
        let catalogue = self.catalogue(principal).await?;
        let (api, caller) = (self.clone(), principal.clone());
        let survey = aside(move || Arc::new(make(&api, &catalogue, &caller))).await?;
        self.surveys.keep(principal, started, Arc::clone(&survey));
        Ok(survey)
    }
}

/// A read lock that dereferences to the state in one step.
struct Locked<'a>(Reading<'a>);

impl Deref for Locked<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

fn make(api: &Api, catalogue: &Arc<Catalogue>, principal: &Principal) -> Survey {
    let treatments = api.backend.state().treatments();
    let lists = api.backend.state().lists();
    let (tenant, mut surveyor) = (&principal.tenant, Surveyor::new(catalogue, &treatments));
    visible_devices(api, principal).for_each(|device| surveyor.look(&device));
    for item in lists.items(tenant) {
        let is_visible = item.site.map_or(principal.sites.is_none(), |site| principal.sees(site));
        let is_seen = |id| {
            let state = api.backend.state();
            let device =
                state.device(tenant, state.whole_of(id)).and_then(|device| state.shown(device));
            device.is_some_and(|device| {
                principal.sites.is_none() || device.sites.iter().any(|at| principal.sees(&at.site))
            })
        };
        if is_visible && !item.listed.device.is_some_and(is_seen) {
            surveyor.look_unseen(tenant, &item);
        }
    }
    surveyor.finish()
}

/// Looks at all devices that a principal may see, in steps: the state is not held meanwhile.
pub(crate) fn each_device(api: &Api, principal: &Principal, mut look: impl FnMut(&Device)) {
    visible_devices(api, principal).for_each(|device| look(&device));
}

/// The devices of [`each_device`], as an iterator.
pub(crate) fn visible_devices(
    api: &Api,
    principal: &Principal,
) -> impl Iterator<Item = Arc<Device>> {
    all_devices(&*api.backend, &principal.tenant).filter_map(|device| {
        let Some(sites) = &principal.sites else { return Some(device) };
        device_within(api, device, sites)
    })
}

/// The part of a device that was seen at some sites.
pub(crate) fn device_within(
    api: &Api,
    device: Arc<Device>,
    sites: &[SiteId],
) -> Option<Arc<Device>> {
    Some(match Device::within(Cow::Borrowed(&device), sites)? {
        Cow::Borrowed(_) => device,
        cut if cut.answers().is_some() => Arc::new(api.library.refresh(cut).into_owned()),
        Cow::Owned(cut) => Arc::new(cut),
    })
}

/// Merged devices once each, without external hosts.
fn all_devices(backend: &dyn Backend, tenant: &TenantId) -> impl Iterator<Item = Arc<Device>> {
    State::scan_devices(move || Locked(backend.state()), tenant)
        .filter(|device| !device.is_external())
}

/// Does what takes long on a thread of its own.
pub(crate) async fn aside<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|cause| Problem::new(&kinds::INTERNAL, cause.to_string()))
}
