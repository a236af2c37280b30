//! The baselines of the whole fleet, of the hosts of one kind, and of one site.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::map::Prehashed;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::{State, Stored};
use wardmesh_inventory::flows;
use wardmesh_store::rollups::{DAY, Row};

use super::acts::{self, Act, Object, Service, Topic};
use super::administrators::Administrators;
use super::concerns::CommonWith;
use super::disputes::{Disputes, Subject};
use super::hosts::{Host, hash};
use super::roles::Role;

/// Something that began after the learning period is new for this long.
pub(super) const NEW_FOR: Duration = DAY.saturating_mul(3);

/// An amount is unusual from this multiple of the busiest earlier day.
const FACTOR: u64 = 5;

/// The earliest hosts that are kept for each thing.
pub(super) const USERS_MAX: usize = 6;

/// About 130 bytes each. The services of single hosts have their own limit, so that they crowd out nothing else.
const GROUPS_MAX: usize = 1_000_000;
const SERVICES_MAX: usize = 500_000;

/// The usual SMB or NFS clients that make a host a file server.
const FILE_CLIENTS_MIN: usize = 3;

/// A host's administrators, whatever their tools.
pub(super) const ANY_TOOL: Topic = Topic::Administers("");

/// Whether an amount is far above a peak in a measure that has reached its floor.
pub(super) fn exceeds(amount: [u64; 2], floor: [u64; 2], peak: [u64; 2]) -> bool {
    (0..2).any(|at| amount[at] >= floor[at].max(peak[at].saturating_mul(FACTOR)))
}

/// The hosts that a host is compared with.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) enum Among<'a> {
    Fleet,
    Kind(u32),
    Site(&'a SiteId),
}

/// Names a group of hosts that do one thing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Key {
    hash: u64,
    is_service: bool,
}

impl Key {
    pub(super) fn new(topic: Topic, object: &Object<'_>, among: Among<'_>) -> Self {
        Self {
            hash: hash((topic, object, among)),
            is_service: matches!(topic, Topic::Uses(_) | Topic::Writes(_)),
        }
    }

    /// The hosts of an actor's kind that do something to any host of a target's class.
    pub(super) fn of_peers(topic: Topic, actor: &Host, target: &Host) -> Self {
        Self { hash: hash((topic, actor.kind, target.class)), is_service: false }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct User {
    pub(super) first: Timestamp,
    pub(super) id: DeviceId,
    pub(super) ip: IpAddr,
    site: u16,
    /// The target of its earliest act.
    subject: Subject,
}

#[derive(Clone, Debug, Default)]
struct Group {
    /// The earliest hosts, in that order.
    users: Vec<User>,
    /// The largest measures of any host on a usual day.
    peak: [u64; 2],
}

impl Group {
    /// The user's subject is found only if the user is kept.
    fn add(&mut self, mut new: User, subject: impl FnOnce() -> Subject) {
        let users = &mut self.users;
        let is_later = users.len() == USERS_MAX
            && users.last().is_some_and(|last| (last.first, last.id) < (new.first, new.id));
        if is_later || users.iter().any(|user| user.id == new.id && user.first <= new.first) {
            return;
        }
        new.subject = subject();
        users.retain(|user| user.id != new.id);
        users.reserve_exact(1);
        users
            .insert(users.partition_point(|user| (user.first, user.id) < (new.first, new.id)), new);
        users.truncate(USERS_MAX);
    }
}

/// A site's traffic in event time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Period {
    first: Option<Timestamp>,
    pub(super) last: Timestamp,
    /// The end of the traffic that arrived during the learning period, once that is over.
    baseline_end: Option<Timestamp>,
    pub(super) learning: Duration,
    /// The first change that a sensor counted by share. Those before release 0.5.0 do not.
    first_share: Option<Timestamp>,
}

impl Period {
    /// `None` while learning. Lost or expired history must be learned again.
    pub(super) fn learned(&self) -> Option<Timestamp> {
        Some(self.baseline_end?.max(self.first?.plus(self.learning)))
    }

    pub(super) fn is_learning(&self) -> bool {
        self.learned().is_none()
    }

    /// Whether traffic of a time belongs to the learning period, even if older rows are still to be read.
    pub(super) fn was_learning(&self, at: Timestamp) -> bool {
        self.baseline_end.is_none_or(|end| at <= end)
    }

    /// Whether the history shows who writes to each share.
    pub(super) fn knows_shares(&self, now: Timestamp) -> bool {
        self.first_share.is_some_and(|first| {
            self.learned().is_some_and(|end| first <= end) || now.since(first) > self.learning
        })
    }

    pub(super) fn is_new(&self, first: Timestamp, now: Timestamp) -> bool {
        self.learned().is_some_and(|end| first > end) && now.since(first) <= NEW_FOR
    }

    pub(super) fn is_usual(&self, first: Timestamp, now: Timestamp) -> bool {
        self.learned().is_some_and(|end| first <= end) || now.since(first) > NEW_FOR
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Baseline {
    numbers: HashMap<SiteId, u16>,
    periods: Vec<Period>,
    /// By [`Key::is_service`].
    groups: [HashMap<u64, Group, Prehashed>; 2],
    pub(super) administrators: Administrators,
    pub(super) disputes: Disputes,
}

/// The groups that an act counts in.
fn keys(site: &SiteId, (actor, target): (&Host, Option<&Host>), act: &Act<'_>) -> [Option<Key>; 3] {
    let among = |among| Some(Key::new(act.topic, &act.object, among));
    let own_kind = || among(Among::Kind(actor.kind)).filter(|_| actor.has_purpose());
    let peers = || target.map(|target| Key::of_peers(act.topic, actor, target));
    match act.topic {
        Topic::LongQuery if actor.is_resolver => [among(Among::Site(site)), None, None],
        Topic::Destination | Topic::Tool | Topic::Session(_) | Topic::LongQuery
            if !actor.is_relay =>
        {
            [among(Among::Fleet), own_kind(), None]
        }
        Topic::System => [own_kind(), None, None],
        Topic::Speaks { .. } if actor.is_fixed_function => [own_kind(), None, None],
        Topic::Name | Topic::Hl7 => [among(Among::Site(site)), None, None],
        Topic::Uses(_) | Topic::Accepts(_) | Topic::Writes(_) => {
            [among(Among::Site(site)), peers(), None]
        }
        Topic::Administers(_) => [
            among(Among::Site(site)),
            peers(),
            Some(Key::new(ANY_TOOL, &act.object, Among::Site(site))),
        ],
        Topic::Transfer
        | Topic::Burst
        | Topic::Files
        | Topic::Fhir
        | Topic::Replication
        | Topic::Directory
        | Topic::DirectoryBytes
        | Topic::Tickets
        | Topic::Queries => [peers(), None, None],
        _ => [None, None, None],
    }
}

impl Baseline {
    fn has_room(&self, is_service: bool) -> bool {
        self.groups[usize::from(is_service)].len()
            < if is_service { SERVICES_MAX } else { GROUPS_MAX }
    }

    pub(super) fn is_full(&self) -> bool {
        !self.has_room(false) || !self.has_room(true)
    }

    /// Reads the sites and their learning periods.
    pub(super) fn refresh(&mut self, state: &State, tenant: &TenantId) {
        for Site { id, .. } in Site::all(state).filter(|site| site.tenant == *tenant) {
            let period = self.period_mut(id);
            period.baseline_end = state.baseline_end(tenant, id);
            period.learning = super::history_needed(state.learning_period(tenant, id));
        }
    }

    fn period_mut(&mut self, site: &SiteId) -> &mut Period {
        let number = self.numbers.get(site).copied().unwrap_or_else(|| {
            self.periods.push(Period::default());
            *self.numbers.entry(site.clone()).or_insert(self.periods.len() as u16 - 1)
        });
        &mut self.periods[usize::from(number)]
    }

    pub(super) fn period(&self, site: &SiteId) -> Period {
        self.numbers.get(site).map(|number| self.periods[usize::from(*number)]).unwrap_or_default()
    }

    pub(super) fn note_time(&mut self, row: &Row) {
        let period = self.period_mut(&row.site);
        period.first =
            Some(period.first.map_or(row.counts.first, |first| first.min(row.counts.first)));
        period.last = period.last.max(row.counts.last);
    }

    /// Notes a site's latest hour before its rows are read.
    pub(super) fn note_latest(&mut self, site: &SiteId, hour: Timestamp) {
        let period = self.period_mut(site);
        period.last = period.last.max(hour);
    }

    pub(super) fn learn(&mut self, row: &Row, hosts: (&Host, Option<&Host>), act: &Act<'_>) {
        let (actor, target) = hosts;
        let site = self.numbers.get(&row.site).copied().unwrap_or_default();
        let first = row.counts.first;
        let ip = acts::actor(row).ip;
        let new = User { first, id: actor.id, ip, site, subject: Subject::NETWORK };
        let subject = || Subject::of(act.topic, &act.object);
        let period = &mut self.periods[usize::from(site)];
        let is_recent = period.last.since(row.counts.last) <= NEW_FOR;
        if let Some(target) = target {
            self.administrators.note(row, act.topic, actor, target);
        }
        if let Topic::Writes(_) = act.topic {
            period.first_share = Some(period.first_share.map_or(first, |known| known.min(first)));
        }
        let is_disputed = || {
            let period = self.disputes.period(actor.id, subject);
            period
                .is_some_and(|period| row.counts.last >= *period.start() && first <= *period.end())
        };
        let is_usual = (period.was_learning(row.counts.last) || !is_recent) && !is_disputed();
        for key in keys(&row.site, hosts, act).into_iter().flatten() {
            let has_room = self.has_room(key.is_service);
            let groups = &mut self.groups[usize::from(key.is_service)];
            if has_room || groups.contains_key(&key.hash) {
                let group = groups.entry(key.hash).or_default();
                group.add(new, subject);
                if is_usual {
                    let measures = act.measures(row);
                    group.peak = [0, 1].map(|at| group.peak[at].max(measures[at]));
                }
            }
        }
    }

    fn group(&self, key: Key) -> Option<&Group> {
        self.groups[usize::from(key.is_service)].get(&key.hash)
    }

    pub(super) fn users(&self, key: Key) -> &[User] {
        self.group(key).map_or(&[], |group| &group.users)
    }

    pub(super) fn peak(&self, key: Key) -> [u64; 2] {
        self.group(key).map_or([0; 2], |group| group.peak)
    }

    /// Whether a group was left out because the baseline is full.
    pub(super) fn has_lost(&self, key: Key) -> bool {
        !self.has_room(key.is_service) && self.group(key).is_none()
    }

    pub(super) fn is_usual(&self, user: &User, now: Timestamp) -> bool {
        self.periods[usize::from(user.site)].is_usual(user.first, now) && !self.is_disputed(user)
    }

    fn is_disputed(&self, user: &User) -> bool {
        self.disputes.covers(user.id, user.subject, user.first)
    }

    /// The hosts for which something is usual.
    pub(super) fn usual(&self, key: Key, now: Timestamp) -> impl Iterator<Item = &User> + use<'_> {
        self.users(key).iter().filter(move |user| self.is_usual(user, now))
    }

    /// The groups that make an act common for a host. While its site learns, any other host's use counts.
    pub(super) fn common_groups<'a>(
        &'a self,
        (site, host): (&'a SiteId, &'a Host),
        (topic, object): (Topic, &'a Object<'_>),
        with: CommonWith,
        now: Timestamp,
    ) -> impl Iterator<Item = Key> + 'a {
        let own_kind = host.has_purpose().then_some((Among::Kind(host.kind), 1));
        let groups = match with {
            CommonWith::Nobody => [None, None],
            CommonWith::Site(count) => [Some((Among::Site(site), count)), None],
            CommonWith::Peers(count) => [own_kind.or(Some((Among::Fleet, count))), None],
            CommonWith::Anyone(count) => [own_kind, Some((Among::Fleet, count))],
        };
        let is_learning = self.period(site).is_learning();
        groups.into_iter().flatten().filter_map(move |(among, count)| {
            let key = Key::new(topic, object, among);
            let others = self.users(key).iter().filter(|user| user.id != host.id);
            let usual = others.filter(|user| match is_learning {
                true => !self.is_disputed(user),
                false => self.is_usual(user, now),
            });
            (usual.count() >= count || self.has_lost(key)).then_some(key)
        })
    }

    /// A host's role, with what its usual clients show.
    pub(super) fn role(&self, site: &SiteId, host: &Host, now: Timestamp) -> Role {
        if host.role != Role::Other {
            return host.role;
        }
        let object = Object::Host(flows::Host::Device(host.id));
        let clients = |topic| self.usual(Key::new(topic, &object, Among::Site(site)), now).count();
        let [smb, nfs] = [445, 2_049].map(|port| Topic::Uses(Service(Transport::Tcp, Some(port))));
        match clients(ANY_TOOL) {
            _ if clients(smb).max(clients(nfs)) >= FILE_CLIENTS_MIN => Role::FileServer,
            // More are the users of a terminal server.
            1..USERS_MAX => Role::ManagedServer,
            _ => Role::Other,
        }
    }
}
