//! Work that no page size bounds. It reads a pinned state on a blocking thread, so it never delays `apply`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use wardmesh_common::id::SiteId;
use wardmesh_detection::behaviours::coverage::Seen;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;

use super::derived::{Pin, Recipe, Version, scope_key};
use super::requester::Requester;
use crate::access::principal::Principal;
use crate::backend::renewed;
use crate::{Error, ErrorKind, QueryApi};

/// The result of a scan whose inputs, such as the traffic rollups, change with almost every command.
struct Scan<T> {
    key: String,
    /// A caller starts one build at most.
    scan: Mutex<Option<BoxFuture<'static, Result<T, Error>>>>,
}

/// The size of a scan's result, for the byte budget.
pub trait Weighed {
    fn bytes(&self) -> usize;
}

impl Weighed for BTreeMap<SiteId, Seen> {
    fn bytes(&self) -> usize {
        self.len() << 10
    }
}

impl<T: Weighed + Send + Sync + 'static> Recipe for Scan<T> {
    type Value = T;
    const NAME: &'static str = "scan";
    const KEPT_FOR: Option<Duration> = Some(Duration::from_hours(24));

    fn key(&self) -> String {
        self.key.clone()
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        Version::of(state.applied())
    }

    fn build(&self, _: &QueryApi, _: Pin<'_>, _: Option<Arc<T>>) -> Result<Arc<T>, Error> {
        let scan = self.scan.lock().take();
        let scan =
            scan.ok_or_else(|| Error::new(ErrorKind::Internal, "The scan has already run."))?;
        tokio::runtime::Handle::current().block_on(scan).map(Arc::new)
    }

    fn bytes(value: &T) -> usize {
        value.bytes()
    }
}

impl QueryApi {
    /// The result of a scan, or an earlier one if the caller tolerates it. `key` names the query.
    pub async fn reuse<T: Weighed + Send + Sync + 'static>(
        &self,
        requester: &Requester,
        key: &str,
        scan: impl Future<Output = Result<T, Error>> + Send + 'static,
    ) -> Result<Arc<T>, Error> {
        if requester.tolerance.is_none() {
            return scan.await.map(Arc::new);
        }
        let key = format!("{} {key}", scope_key(&requester.principal));
        let scan = Scan { key, scan: Mutex::new(Some(Box::pin(scan))) };
        Ok(self.derive(scan, self.need(requester)).await?.read_by(requester))
    }

    /// Pins for the steps of a long job. Blocks.
    pub(super) fn pins(&self) -> impl Fn() -> Arc<State> + use<> {
        let backend = Arc::clone(&self.backend);
        renewed(move || backend.pinned())
    }
}

/// All devices that a principal may see: merged ones once each, without external hosts. Blocks.
pub fn visible_devices(api: &QueryApi, principal: &Principal) -> impl Iterator<Item = Arc<Device>> {
    let all =
        State::scan_devices(api.pins(), &principal.tenant).filter(|device| device.is_counted());
    all.filter_map(|device| {
        let Some(sites) = &principal.sites else { return Some(device) };
        device_within(api, device, sites)
    })
}

/// The part of a device that was seen at some sites.
pub(crate) fn device_within(
    api: &QueryApi,
    device: Arc<Device>,
    sites: &[SiteId],
) -> Option<Arc<Device>> {
    Some(match Device::within(Cow::Borrowed(&device), sites)? {
        Cow::Borrowed(_) => device,
        cut if cut.answers().is_some() => Arc::new(api.library.refresh(cut).into_owned()),
        Cow::Owned(cut) => Arc::new(cut),
    })
}
