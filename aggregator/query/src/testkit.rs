//! A node with a small state and a store that is a list.

#![allow(clippy::unwrap_used)]

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use wardmesh_common::event::{Counter, Event};
use wardmesh_common::id::{ClusterId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::wire::Lane;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::{Action, Command};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::testkit::{Fleet, at, from_ip, says, sensor, sighting, site};
use wardmesh_inventory::device_journal::DeviceJournal;
use wardmesh_inventory::profiling::Profiler;
use wardmesh_inventory::testkit::apply_and_classify;
use wardmesh_model::envelope::Consistency;
use wardmesh_model::system::members::MemberRole;
use wardmesh_store::rollups::Rollups;
use wardmesh_store::{EventPage, EventQuery, EventRef, StoredEvent};

use crate::access::SignInSettings;
use crate::access::oidc::Oidc;
use crate::backend::{
    Answered, Backend, Backup, ChangeFailure, ChangeFault, Check, ClusterStatus, EventsError,
    Founded, Freshness, InitError, InitRequest, Member, MemberChange, MemberChanged, MemberStatus,
    ProposeError, ReadError, Reading,
};

pub const TOKEN: &str = "correct-horse";

/// What the node answers with; tests change it.
pub struct Fake {
    pub state: Mutex<State>,
    pub stored: Vec<StoredEvent>,
    pub rollups: Option<Rollups>,
    pub device_journal: Option<DeviceJournal>,
    /// The derived values that were built anew, in order.
    pub rebuilt: Mutex<Vec<&'static str>>,
    /// The number of pins that were taken.
    pub pins: Mutex<u32>,
    /// Rebuilds of this value wait until it is taken out.
    pub blocked: Mutex<Option<&'static str>>,
    pub leaderless: bool,
    pub last_contact: Option<Duration>,
    pub propose: Option<ProposeError>,
    /// The number of proposals that succeed before the leader is lost.
    pub proposals_left: Mutex<Option<u32>>,
    pub panics: bool,
    pub ready: bool,
    pub founded: bool,
    pub founder: Option<[u8; 32]>,
    pub oidc: Option<Oidc>,
    pub sign_in: SignInSettings,
    pub asked: Mutex<Vec<EventQuery>>,
    pub changes: Mutex<Vec<MemberChange>>,
    pub changed: Result<MemberRole, ChangeFault>,
    pub answered: Mutex<Vec<(String, u16)>>,
}

/// Two sites with a sensor each; seven stations, one of which was at both.
pub fn fake() -> Fake {
    let mut fleet = Fleet { step: apply_and_classify, state: State::new(), now: at(86_400) };
    let admin_token = Sha256::digest(TOKEN.as_bytes()).into();
    let (cluster, key) = (ClusterId([9; 16]), HashKey([7; 16]));
    fleet.apply(Action::Found { cluster, key, admin_token });
    for (number, name) in [(1, "north"), (2, "south")] {
        fleet.define(name);
        fleet.enrol(number, name);
        fleet.open(number, u64::from(number), &[]);
    }
    let mut stored = Vec::new();
    let mut north = fleet.feed(1);
    for station in 1..=6_u8 {
        let mac = format!("00:09:fb:00:00:{station:02x}");
        let name = if station == 1 {
            "dhcp.hostname=<script>alert(\"1\")</script>"
        } else {
            "dhcp.hostname=pump"
        };
        let event = from_ip(says(&mac, u64::from(station), &[name]), [10, 0, 0, station]);
        let index = fleet.state.applied() + 1;
        fleet.hear(&mut north, std::slice::from_ref(&event));
        stored.push(store(&fleet.state, index, 1, u64::from(station), event));
    }
    let mut south = fleet.feed(2);
    let event = sighting("00:09:fb:00:00:01", 4_000);
    let index = fleet.state.applied() + 1;
    fleet.hear(&mut south, std::slice::from_ref(&event));
    stored.push(store(&fleet.state, index, 2, 1, event));
    Fake {
        state: Mutex::new(fleet.state),
        stored,
        rollups: Some(Rollups::default()),
        device_journal: None,
        pins: Mutex::default(),
        rebuilt: Mutex::default(),
        blocked: Mutex::default(),
        leaderless: false,
        last_contact: Some(Duration::from_millis(420)),
        propose: None,
        proposals_left: Mutex::default(),
        panics: false,
        ready: true,
        founded: true,
        founder: None,
        oidc: None,
        sign_in: SignInSettings::default(),
        asked: Mutex::default(),
        changes: Mutex::default(),
        changed: Ok(MemberRole::Voter),
        answered: Mutex::default(),
    }
}

pub fn store(state: &State, index: u64, number: u8, seq: u64, mut event: Event) -> StoredEvent {
    event.counters.push(Counter { key: "packets".into(), value: 3 });
    StoredEvent {
        reference: EventRef { index, ordinal: 0, position: 0 },
        site: site(if number == 1 { "north" } else { "south" }),
        sensor: sensor(number),
        epoch: u64::from(number),
        lane: Lane::Bulk,
        seq,
        received_at: state.at(),
        interface: "eth0".to_owned(),
        device: None,
        event,
    }
}

fn member(id: u64) -> Member {
    Member {
        id,
        name: format!("agg-{id}"),
        raft_address: format!("127.0.0.1:{}", 4434 + id),
        ingest_address: format!("127.0.0.1:{}", 5433 + id),
        http_address: format!("127.0.0.1:{}", 8443 + id),
        voter: true,
    }
}

impl Fake {
    /// Moves the leader's clock forward.
    pub fn advance(&self, seconds: u64) {
        let mut state = self.state.lock();
        let tick = Command::new(state.at().plus(Duration::from_secs(seconds)), Action::Tick);
        Profiler::following(&state).apply(&mut state, &tick);
    }

    pub fn apply(&self, action: Action) -> (Receipt, u64) {
        let mut state = self.state.lock();
        let (index, at) = (state.applied() + 1, state.at());
        let effects = Profiler::following(&state).apply(&mut state, &Command::new(at, action));
        self.device_journal.iter().for_each(|journal| journal.touch(&effects.refaceted));
        (effects.receipt, index)
    }
}

impl Backend for Fake {
    fn device_journal(&self) -> Option<&DeviceJournal> {
        self.device_journal.as_ref()
    }

    fn pinned(&self) -> Arc<State> {
        *self.pins.lock() += 1;
        Arc::new(self.state.lock().clone())
    }

    fn rebuilding(&self, value: &'static str) {
        self.rebuilt.lock().push(value);
        while *self.blocked.lock() == Some(value) {
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    fn sweep_per_second(&self) -> f32 {
        0.0
    }

    fn founder(&self) -> Option<[u8; 32]> {
        self.founder
    }

    fn oidc(&self) -> Option<&Oidc> {
        self.oidc.as_ref()
    }

    fn sign_in(&self) -> SignInSettings {
        let trust_loopback = self.sign_in.trust_loopback.or(Some(self.founder.is_none()));
        SignInSettings { trust_loopback, ..self.sign_in.clone() }
    }

    fn ready_to_read(&self, wanted: Consistency) -> BoxFuture<'_, Result<Freshness, ReadError>> {
        assert!(!self.panics, "as the test wants it");
        let last_contact = self.last_contact;
        let error = self.leaderless && wanted != Consistency::Local;
        let fresh = Freshness { leader: (!self.leaderless).then_some(2), last_contact };
        let answer = if error { Err(ReadError::NoLeader { last_contact }) } else { Ok(fresh) };
        async { answer }.boxed()
    }

    fn state(&self) -> Reading<'_> {
        Box::new(self.state.lock())
    }

    fn rollups(&self) -> Option<&Rollups> {
        self.rollups.as_ref()
    }

    fn events(&self, query: EventQuery) -> BoxFuture<'_, Result<EventPage, EventsError>> {
        self.asked.lock().push(query.clone());
        let wanted = |stored: &&StoredEvent| {
            query.tenant == TenantId::default_tenant()
                && query.device.is_none_or(|device| stored.device == Some(device))
                && query.after.is_none_or(|after| stored.reference > after)
                && query.sensor.is_none_or(|sensor| stored.sensor == sensor)
                && query.site.as_ref().is_none_or(|site| stored.site == *site)
                && query.within.as_ref().is_none_or(|sites| sites.contains(&stored.site))
        };
        let events: Vec<_> = self.stored.iter().filter(wanted).take(query.limit).cloned().collect();
        let full = events.len() == query.limit;
        let next = events.last().filter(|_| full).map(|last| last.reference);
        async move { Ok(EventPage { events, next, history_from: 1 }) }.boxed()
    }

    fn event(
        &self,
        tenant: TenantId,
        at: EventRef,
    ) -> BoxFuture<'_, Result<Option<StoredEvent>, EventsError>> {
        let mut own = self.stored.iter().filter(|_| tenant == TenantId::default_tenant());
        let found = own.find(|stored| stored.reference == at).cloned();
        async move { Ok(found) }.boxed()
    }

    fn propose(&self, action: Action) -> BoxFuture<'_, Result<(Receipt, u64), ProposeError>> {
        let mut left = self.proposals_left.lock();
        let answer = match &self.propose {
            Some(error) => Err(error.clone()),
            None if *left == Some(0) => Err(ProposeError::NoLeader),
            None => Ok(self.apply(action)),
        };
        *left = left.map(|count| count.saturating_sub(1));
        async { answer }.boxed()
    }

    fn status(&self) -> ClusterStatus {
        let applied = self.state.lock().applied();
        let members = (1..=3).map(member).collect();
        ClusterStatus { node_id: 1, leader: Some(2), term: 5, committed: applied, applied, members }
    }

    fn members(&self) -> BoxFuture<'_, Vec<MemberStatus>> {
        let status = |id| MemberStatus {
            member: member(id),
            leads: id == 2,
            matched: Some(self.state.lock().applied() - 1),
            last_contact: Some(Duration::from_millis(7)),
            version: Some("0.1.0".to_owned()),
            clock_offset: Some(-3),
        };
        let all = (1..=3).map(status).collect();
        async { all }.boxed()
    }

    fn initialise(&self, request: InitRequest) -> BoxFuture<'_, Result<Founded, InitError>> {
        let cluster = ClusterId([9; 16]);
        let answer = if self.founded {
            Err(InitError::Exists { cluster: Some(cluster) })
        } else if request.expect == Some(9) {
            Err(InitError::Unreachable("3 of 9".to_owned()))
        } else if request.expect == Some(8) {
            Err(InitError::Unknown("no answer in time".to_owned()))
        } else {
            Ok(Founded { cluster, admin_token: Some(TOKEN.to_owned()) })
        };
        async { answer }.boxed()
    }

    fn change_members(
        &self,
        change: MemberChange,
    ) -> BoxFuture<'_, Result<MemberChanged, ChangeFailure>> {
        self.changes.lock().push(change);
        let index = self.state.lock().applied();
        let answer = match self.changed {
            Ok(role) => Ok(MemberChanged { member: member(4), role, index }),
            Err(fault) => Err(ChangeFailure { fault, detail: "as the test wants it".to_owned() }),
        };
        async { answer }.boxed()
    }

    fn snapshot(&self) -> BoxFuture<'_, Result<u64, ProposeError>> {
        let full =
            self.propose.clone().filter(|error| matches!(error, ProposeError::DiskFull { .. }));
        async { full.map_or(Ok(7), Err) }.boxed()
    }

    fn backup(&self, index: u64) -> BoxFuture<'_, Result<Backup, ProposeError>> {
        let full = self.propose.clone();
        let bytes: Vec<u8> = (0..700_000_u32).map(|at| at as u8).collect();
        let length = bytes.len() as u64;
        let file = Arc::new(move |buffer: &mut [u8], offset: u64| {
            let rest = &bytes[offset as usize..];
            let taken = buffer.len().min(rest.len());
            buffer[..taken].copy_from_slice(&rest[..taken]);
            Ok(taken)
        });
        async move { full.map_or(Ok(Backup { index, length, file }), Err) }.boxed()
    }

    fn render_metrics(&self) -> String {
        "wardmesh_raft_term 5\n# EOF\n".to_owned()
    }

    fn readiness(&self) -> Vec<Check> {
        vec![
            Check { name: "raft", ok: true, detail: String::new() },
            Check { name: "caught-up", ok: self.ready, detail: "at 7 of 9\nand more".to_owned() },
        ]
    }

    fn answered(&self, answer: &Answered<'_>) {
        self.answered.lock().push((answer.route.to_owned(), answer.status));
    }
}
