//! The API's backend for an offline state. Commands are applied directly. Event queries, bootstrap,
//! membership changes, snapshots and backups are refused.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use wardmesh_common::id::{NodeId, TenantId};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_inventory::profiling::Library;
use wardmesh_model::envelope::Consistency;
use wardmesh_query::backend::{
    Backend, Backup, ChangeFailure, ChangeFault, Check, ClusterStatus, EventsError, Founded,
    Freshness, InitError, InitRequest, MemberChange, MemberChanged, MemberStatus, ProposeError,
    ReadError, Reading,
};
use wardmesh_store::rollups::Rollups;
use wardmesh_store::{EventPage, EventQuery, EventRef, StoredEvent};

use super::Machine;

const NODE: NodeId = 1;

fn no_archive() -> EventsError {
    EventsError::Unavailable { reason: "offline analysis does not store events".to_owned() }
}

impl Backend for Machine {
    fn ready_to_read(&self, _: Consistency) -> BoxFuture<'_, Result<Freshness, ReadError>> {
        Box::pin(ready(Ok(Freshness { leader: Some(NODE), last_contact: Some(Duration::ZERO) })))
    }

    fn state(&self) -> Reading<'_> {
        Box::new(self.state.read())
    }

    fn library(&self) -> Arc<Library> {
        Arc::clone(&self.profiler.lock().library)
    }

    fn rollups(&self) -> Option<&Rollups> {
        Some(&self.rollups)
    }

    fn events(&self, _: EventQuery) -> BoxFuture<'_, Result<EventPage, EventsError>> {
        Box::pin(ready(Err(no_archive())))
    }

    fn event(
        &self,
        _: TenantId,
        _: EventRef,
    ) -> BoxFuture<'_, Result<Option<StoredEvent>, EventsError>> {
        Box::pin(ready(Err(no_archive())))
    }

    fn propose(&self, action: Action) -> BoxFuture<'_, Result<(Receipt, u64), ProposeError>> {
        let at = self.state().at();
        Box::pin(ready(Ok(self.apply(at, action))))
    }

    fn status(&self) -> ClusterStatus {
        let (applied, leader, members) = (self.state().applied(), Some(NODE), Vec::new());
        ClusterStatus { node_id: NODE, leader, term: 1, committed: applied, applied, members }
    }

    fn members(&self) -> BoxFuture<'_, Vec<MemberStatus>> {
        Box::pin(ready(Vec::new()))
    }

    fn initialise(&self, _: InitRequest) -> BoxFuture<'_, Result<Founded, InitError>> {
        Box::pin(ready(Err(InitError::Exists { cluster: self.state().cluster() })))
    }

    fn change_members(
        &self,
        _: MemberChange,
    ) -> BoxFuture<'_, Result<MemberChanged, ChangeFailure>> {
        let detail = "offline analysis has no cluster members".to_owned();
        Box::pin(ready(Err(ChangeFailure { fault: ChangeFault::Refused, detail })))
    }

    fn snapshot(&self) -> BoxFuture<'_, Result<u64, ProposeError>> {
        Box::pin(ready(Err(ProposeError::NoLeader)))
    }

    fn backup(&self, _: u64) -> BoxFuture<'_, Result<Backup, ProposeError>> {
        Box::pin(ready(Err(ProposeError::NoLeader)))
    }

    fn render_metrics(&self) -> String {
        "# EOF\n".to_owned()
    }

    fn readiness(&self) -> Vec<Check> {
        Vec::new()
    }
}
