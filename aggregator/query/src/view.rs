//! The replicated state within a caller's scope: one tenant, and the sites that the principal may see.
//!
//! Routes read the state and propose commands only through a view, so none can skip the scope. `tests/tidy` checks this.

use std::borrow::Cow;
use std::cell::{Cell, OnceCell};
use std::ops::Deref;

use wardmesh_common::doctor::mirror::MirrorFault;
use wardmesh_common::id::{ClusterId, DeviceId, SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::disk_space::SpoolLoss;
use wardmesh_domain::state::detection::retired_nodes::RetiredNode;
use wardmesh_domain::state::detection::suppressions::Suppression;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::oui::Block;
use wardmesh_domain::state::resources::credentials::Credential;
use wardmesh_domain::state::sensing::enrolment::Token;
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::storage::digest::Digest;
use wardmesh_domain::state::vulnerabilities::advisories::Advisory;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Treatments;
use wardmesh_domain::state::vulnerabilities::kev::Exploited;
use wardmesh_domain::state::{Scoped, State, Stored};
use wardmesh_inventory::profiling::Library;
use wardmesh_inventory::summary::is_called;

use crate::QueryApi;
use crate::access::principal::Principal;
use crate::backend::Reading;
use crate::requester::Requester;

mod changes;
mod documents;
mod drills;
mod exceptions;
mod feeds;
mod findings;
mod hunts;
mod lists;
mod locked;
mod networks;
pub mod people;
mod pinned;
mod policies;
mod risk;
mod sessions;
mod sites;
mod surroundings;
mod tickets;
mod traffic;
mod vulnerabilities;
pub mod work;
mod write_scope;

pub use pinned::Pinned;
pub use policies::ROLLBACK;

/// Devices that one list classifies ahead of the leader, in about 5 ms. Further ones show their committed answers.
const UNANSWERED_MAX: usize = 256;

/// What a principal may see of the state, for as long as one answer is made and never across an await.
pub struct View<'a> {
    state: Reading<'a>,
    principal: &'a Principal,
    library: &'a Library,
    /// Listed devices that the leader had not classified yet.
    unanswered: Cell<usize>,
    /// The declared uses of addresses, read once for a list.
    uses: OnceCell<wardmesh_inventory::uses::Uses>,
}

/// A device on its way into a list.
pub struct Row<'a> {
    /// Its id.
    pub id: DeviceId,
    /// The device as it is shown; `None` for a part of another, and for what is not to be seen.
    pub device: Option<Cow<'a, Device>>,
}

impl QueryApi {
    /// What whoever asks may see.
    pub fn view<'a>(&'a self, asked: &'a Requester) -> View<'a> {
        self.view_of(&asked.principal)
    }

    /// The same for a principal.
    pub fn view_of<'a>(&'a self, principal: &'a Principal) -> View<'a> {
        View {
            state: locked::state(&*self.backend),
            principal,
            library: &self.library,
            uses: OnceCell::new(),
            unanswered: Cell::new(0),
        }
    }

    /// The same of a state that is locked or pinned already.
    pub(super) fn view_in<'a>(
        &'a self,
        state: impl Deref<Target = State> + 'a,
        principal: &'a Principal,
    ) -> View<'a> {
        View {
            state: Box::new(state),
            principal,
            library: &self.library,
            uses: OnceCell::new(),
            unanswered: Cell::new(0),
        }
    }
}

/// What is nobody's data.
impl View<'_> {
    pub fn at(&self) -> Timestamp {
        self.state.at()
    }

    pub fn times(&self) -> wardmesh_domain::state::calendar::Times {
        self.state.times()
    }

    pub fn applied(&self) -> u64 {
        self.state.applied()
    }

    pub fn apply_version(&self) -> u16 {
        self.state.apply_version()
    }

    pub fn cluster(&self) -> Option<ClusterId> {
        self.state.cluster()
    }

    pub fn digest(&self) -> Digest {
        self.state.digest()
    }

    pub fn digest_at(&self, index: u64) -> Option<Digest> {
        self.state.digest_at(index)
    }

    pub fn retired_nodes(&self) -> impl Iterator<Item = &RetiredNode> {
        self.state.retired_nodes()
    }
}

impl View<'_> {
    fn tenant(&self) -> &TenantId {
        &self.principal.tenant
    }

    /// The rows of a table that the caller may read, in key order.
    pub fn rows<E: Stored + Scoped>(&self) -> impl DoubleEndedIterator<Item = &E> {
        let all = E::all(&self.state);
        all.filter(|row| row.tenant() == self.tenant() && self.principal.sees_all_of(row.sites()))
    }

    pub fn sites(&self) -> impl Iterator<Item = &Site> {
        self.rows()
    }

    pub fn mirror_faults(&self, sensor: &Sensor) -> Vec<MirrorFault> {
        self.state.mirror_faults(sensor)
    }

    /// The events that a sensor's spool lost, until a person resolves their finding.
    pub fn spool_loss(&self, sensor: &Sensor) -> Option<SpoolLoss> {
        self.state.spool_loss(sensor)
    }

    pub fn sensors(&self) -> impl Iterator<Item = &Sensor> {
        self.rows()
    }

    pub fn sensor(&self, id: SensorId) -> Option<&Sensor> {
        let sensor = self.state.sensor(id).filter(|sensor| sensor.tenant == *self.tenant());
        sensor.filter(|sensor| self.principal.sees(&sensor.site))
    }

    /// A device with its parts; where the id is a part's, that of its whole.
    pub fn device(&self, id: DeviceId) -> Option<Cow<'_, Device>> {
        let device = self.shown(self.state.device(self.tenant(), self.state.whole_of(id))?)?;
        Some(if matches!(device, Cow::Borrowed(_)) { self.classified(device) } else { device })
    }

    /// A device with the answers that follow from what the caller can see of it now.
    fn classified<'d>(&self, device: Cow<'d, Device>) -> Cow<'d, Device> {
        if self.state.packs_hash().is_some() { self.library.refresh(device) } else { device }
    }

    fn shown<'d>(&'d self, device: &'d Device) -> Option<Cow<'d, Device>> {
        let whole = self.state.shown(device)?;
        let shown = match &self.principal.sites {
            None => whole,
            Some(sites) => Device::within(whole, sites)?,
        };
        let is_due = !shown.profile().is_answered
            && self.unanswered.replace(self.unanswered.get() + 1) < UNANSWERED_MAX;
        Some(if is_due || matches!(shown, Cow::Owned(_)) { self.classified(shown) } else { shown })
    }

    pub fn whole_of(&self, id: DeviceId) -> DeviceId {
        self.state.whole_of(id)
    }

    pub fn parts_of(&self, device: &Device) -> Vec<DeviceId> {
        let parts = self.state.parts_of(device).iter().copied();
        let is_seen = |part: &DeviceId| match &self.principal.sites {
            None => true,
            Some(sites) => self
                .state
                .device(self.tenant(), *part)
                .is_some_and(|part| sites.iter().any(|site| part.is_at(site))),
        };
        parts.filter(is_seen).collect()
    }

    /// The devices that people merged into one.
    pub fn merged_by_hand(&self, whole: DeviceId) -> Vec<DeviceId> {
        let merged =
            self.state.device(self.tenant(), whole).map(|row| self.state.merged_by_hand(row));
        merged.into_iter().flatten().map(|(id, _)| id).collect()
    }

    /// The only member of a merged device that has this name or address.
    pub fn member_called(&self, whole: DeviceId, name: &str) -> Option<DeviceId> {
        let members = self.parts_of(&*self.device(whole)?).into_iter().filter_map(|id| {
            let row = Cow::Borrowed(self.state.device(self.tenant(), id)?);
            self.principal.sites.iter().try_fold(row, |row, sites| Device::within(row, sites))
        });
        let mut called = members.filter(|member| is_called(member, name)).map(|member| member.id);
        called.next().filter(|_| called.next().is_none())
    }

    /// The count would tell a site-scoped caller of other sites.
    pub fn sites_dropped(&self, device: &Device) -> u32 {
        if self.principal.sites.is_none() { device.sites_dropped() } else { 0 }
    }

    pub fn hash_of(&self, device: &Device) -> u64 {
        self.state.hash_of(device)
    }

    pub fn tokens(&self) -> impl DoubleEndedIterator<Item = &Token> {
        self.rows()
    }

    pub fn suppressions(&self) -> impl DoubleEndedIterator<Item = &Suppression> {
        self.rows()
    }

    fn sees_suppression(&self, one: &Suppression) -> bool {
        self.principal.sees_all_of(one.what.scope.site.as_slice())
    }

    pub fn advisories(&self, after: Option<&str>) -> impl Iterator<Item = &Advisory> {
        self.state.advisories(self.tenant(), after)
    }

    pub fn exploited(&self) -> Option<&Exploited> {
        self.state.exploited(self.tenant())
    }

    pub fn treatments(&self) -> Treatments {
        self.state.treatments()
    }

    pub fn newer_blocks(&self, blocks: Vec<Block>) -> Vec<Block> {
        self.state.newer_blocks(self.tenant(), blocks)
    }

    /// Credentials of the tenant that open no more than the principal's; who runs the cluster sees all tenants'.
    pub fn credentials(&self) -> impl Iterator<Item = &Credential> {
        let is_own = |one: &&Credential| {
            one.tenant == *self.tenant() && self.principal.sees_all_of(&one.grant.sites)
        };
        let all = self.state.credentials();
        all.filter(move |one| self.principal.runs_the_cluster() || is_own(one))
    }

    /// Whether there is such a site, and it may be looked at.
    fn sees_site(&self, site: &SiteId) -> bool {
        self.principal.sees(site) && self.state.site(self.tenant(), site).is_some()
    }
}
