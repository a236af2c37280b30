//! The list of connections: the traffic of one client, server and port in a period, summed from the rollups.
//!
//! The terms `time`, `hour` and `weekday` choose the hours that are summed. The others choose among the sums.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::map::Prehashed;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_inventory::flows::matrix::Axis;
use wardmesh_inventory::flows::services::CLINICAL;
use wardmesh_inventory::flows::{Host, TOTALS_MAX};
use wardmesh_inventory::keys::key_of;
use wardmesh_inventory::local_time::local;
use wardmesh_store::rollups::{self, End, Grain, Query};

use self::totals::{Key, Totals};
use super::{Job, ListQuery, Want};
use crate::inventory::traffic::rebuilding;
use crate::lists::language::{Cell, Mistake, Row, Schema, Term, Test, Type};
use crate::long_reads::Weighed;
use crate::requester::{Oldest, Requester, Stamp};
use crate::view::View;
use crate::{Error, QueryApi};

mod totals;

/// The term of a filter that names no period.
pub(super) const PERIOD: &str = "time:<24h";

/// The rollups' index is used for up to this many devices.
const INDEXED_DEVICES_MAX: usize = 1_000;

const WEEKDAYS: &[&str] = &["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// The fields that no further hour changes. Their terms apply while the hours are summed.
const FIXED: [&str; 10] = [
    "site",
    "port",
    "transport",
    "client.ip",
    "server.ip",
    "host.ip",
    "internet",
    "from",
    "to",
    "either",
];

/// The fields that a connection has if one of its hours has them. A first pass finds the connections to sum.
const GATHERED: [&str; 6] = ["client", "server", "host", "domain", "service", "clear_patient_data"];

pub(super) static SCHEMA: Schema = Schema {
    name: "connections",
    fields: FIELDS,
    filter: "",
    sort: "-bytes",
    columns: "client,service,server,server.class,site,answered,flows,bytes,time",
};

crate::fields! { for<'a> |row: &'a Connection|
    "id" "Connection ID" Text => row.id(true);
    "client" "Client" Device => Cell::from(row.sum.initiator.device).and([row.sum.initiator.ip.to_string()]);
    "server" "Server" Device => row.server();
    "host" "Either host" Device => Cell::from_iter(row.devices()).and(row.addresses());
    "client.ip" "Client · IP" Address => row.sum.initiator.ip.to_string();
    "server.ip" "Server · IP" Address => row.sum.responder.ip.to_string();
    "host.ip" "Either host · IP" Address => Cell::from_iter(row.addresses());
    "domain" "Internet name" Text => row.domain();
    "service" "Service" Text => Cell::from(row.service()).also(row.sum.protocol.as_deref()).also([row.port()]);
    "transport" "Transport" Keyword => row.sum.transport.to_string();
    "port" "Port" Number => row.sum.port;
    "site" "Site" Site => row.sum.site.as_str();
    "internet" "Internet" Choice(&["inbound", "outbound"]) =>
        row.sum.initiator.external.then_some("inbound").or(row.sum.responder.external.then_some("outbound"));
    "clear_patient_data" "Patient data in clear" Flag => row.sum.protocol.as_deref().is_some_and(|one| CLINICAL.contains(&one));
    "answered" "Answered" Flag => row.is_answered;
    "flows" "Flows" Number => row.sum.counts.flows;
    "bytes" "Volume" Bytes => row.sum.counts.total_bytes();
    "sent" "Sent by the client" Bytes => row.sum.counts.bytes;
    "received" "Sent by the server" Bytes => row.sum.counts.peer_bytes;
    "time" "Seen" Time => row.sum.counts.last;
    "first_seen" "First seen" Time => row.sum.counts.first;
    "hour" "Hour of the day" Number => Cell::from_iter((0..24_u16).filter(|hour| row.hours & 1 << hour != 0));
    "weekday" "Weekday" Choice(WEEKDAYS) => Cell::from_iter((0..7).filter(|day| row.weekdays & 1 << day != 0).map(|day| WEEKDAYS[day]));
    "from" "From the group" Keyword => groups(Cell::Empty, &row.from);
    "to" "To the group" Keyword => groups(Cell::Empty, &row.to);
    "either" "From or to the group" Keyword => groups(groups(Cell::Empty, &row.from), &row.to);
}

struct Connection {
    sum: rollups::Row,
    is_answered: bool,
    /// Bits, in the reader's zone.
    hours: u32,
    weekdays: u8,
    /// Its hours and its weekdays, if the list is grouped by them.
    part: u32,
    /// Its key is for a watch, to which a device's new address is no new connection.
    is_watched: bool,
    /// Each end's group on each axis of the matrix.
    from: Arc<[Arc<str>]>,
    to: Arc<[Arc<str>]>,
}

/// The group by class is shown. Those of the other axes match as `zone=clinical`.
fn groups<'a>(cell: Cell<'a>, places: &'a [Arc<str>]) -> Cell<'a> {
    let others =
        Axis::ALL.iter().zip(places).skip(1).map(|((axis, _), place)| format!("{axis}={place}"));
    cell.and(places.first().map(|place| &**place)).also(others)
}

impl Connection {
    fn ends(&self) -> [End; 2] {
        [self.sum.initiator, self.sum.responder]
    }

    fn addresses(&self) -> [String; 2] {
        self.ends().map(|end| end.ip.to_string())
    }

    fn id(&self, with_addresses: bool) -> String {
        let ends = self.ends().map(|end| match end.device {
            Some(id) if with_addresses => format!("{id}@{}", end.ip),
            Some(id) => id.to_string(),
            None => end.ip.to_string(),
        });
        let whole = format!("{}~{}~{}", self.sum.site, ends.join("~"), self.port());
        if self.part == 0 { whole } else { format!("{whole}~{:x}", self.part) }
    }

    fn domain(&self) -> Option<&str> {
        self.sum.peer_name.as_deref().filter(|_| self.sum.responder.external)
    }

    fn server(&self) -> Cell<'_> {
        let End { ip, device, .. } = self.sum.responder;
        Cell::from(device)
            .and([self.domain().map_or_else(|| ip.to_string(), str::to_owned)])
            .also([ip.to_string()])
    }

    fn port(&self) -> String {
        let transport = self.sum.transport;
        self.sum.port.map_or_else(|| transport.to_string(), |port| format!("{transport}/{port}"))
    }

    fn service(&self) -> String {
        format!("{} {}", self.sum.protocol.as_deref().unwrap_or_default(), self.port())
            .trim_start()
            .to_uppercase()
    }

    fn add(&mut self, other: Self) {
        self.sum.counts.add(&other.sum.counts);
        self.sum.protocol = self.sum.protocol.take().max(other.sum.protocol);
        self.sum.peer_name = self.sum.peer_name.take().or(other.sum.peer_name);
        self.is_answered |= other.is_answered;
        self.hours |= other.hours;
        self.weekdays |= other.weekdays;
    }
}

impl Row for Connection {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    fn key(&self) -> u128 {
        key_of(&self.id(!self.is_watched))
    }

    fn text(&self) -> String {
        [&self.addresses().join("\n"), self.domain().unwrap_or_default(), &self.service()]
            .join("\n")
    }

    fn devices(&self) -> Vec<DeviceId> {
        self.ends().iter().filter_map(|end| end.device).collect()
    }
}

/// The connections of a query, which later requests may reuse.
struct Summed {
    connections: Vec<Connection>,
    /// That of the search index that chose their devices, which may be older than the traffic.
    stamp: Option<Stamp>,
}

impl Weighed for Summed {
    fn bytes(&self) -> usize {
        size_of_val(&self.connections[..])
    }
}

/// A term that applies to each row of the rollups.
struct Early {
    term: Term,
    field: usize,
    /// The devices that match it, if it is about a related device.
    devices: Option<HashSet<DeviceId, Prehashed>>,
}

impl Early {
    fn is_gathered(&self) -> bool {
        GATHERED.contains(&self.term.name())
    }

    fn accepts(&self, connection: &Connection) -> bool {
        let cell = connection.cell(self.field);
        match &self.devices {
            Some(named) if self.is_gathered() => {
                cell.devices().any(|id| named.contains(&id)) || self.term.matches(&cell)
            }
            Some(wanted) => cell.devices().any(|id| wanted.contains(&id)) != self.term.is_negated,
            None => self.term.accepts(&cell),
        }
    }
}

/// An end with its row's site and VLAN.
type Placed = (SiteId, End, Option<u16>);

struct Sums {
    query: ListQuery,
    early: Vec<Early>,
    /// The connections that the first pass found.
    wanted: Option<Totals>,
    needs_places: bool,
    places: HashMap<Placed, Arc<[Arc<str>]>>,
    found: Totals,
}

impl Sums {
    fn places(&mut self, view: &View<'_>, row: &rollups::Row, end: End) -> Arc<[Arc<str>]> {
        if !self.needs_places {
            return Arc::default();
        } else if self.places.len() > TOTALS_MAX {
            self.places.clear();
        }
        let find = || Axis::ALL.map(|(_, axis)| view.group_of(axis, row, &end)).into();
        Arc::clone(self.places.entry((row.site.clone(), end, row.vlan)).or_insert_with(find))
    }

    fn add(&mut self, row: &rollups::Row, view: &View<'_>) {
        if self.found.len() > TOTALS_MAX {
            return;
        }
        let began = local(&self.query.context.zone, row.counts.first);
        let hours = 1 << began.hour();
        let weekdays = 1 << began.weekday().to_monday_zero_offset();
        let part = (hours << 7 | u32::from(weekdays)) & parts(&self.query);
        if self.wanted.as_ref().is_some_and(|wanted| !wanted.contains(&Key::of(row, part))) {
            return;
        }
        let new = Connection {
            sum: row.clone(),
            is_answered: row.is_answered(),
            hours,
            weekdays,
            part,
            is_watched: is_watch(&self.query),
            from: self.places(view, row, row.initiator),
            to: self.places(view, row, row.responder),
        };
        if self.early.iter().all(|term| term.accepts(&new)) {
            self.found.add(new);
        }
    }
}

const fn is_watch(query: &ListQuery) -> bool {
    matches!(query.want, Want::Keys { .. })
}

/// The bits of [`Connection::part`] by which a query's groups divide a connection.
fn parts(query: &ListQuery) -> u32 {
    let grouped = query.group.iter().filter(|_| !is_watch(query));
    grouped.fold(0, |bits, path| match path.name.as_str() {
        "hour" => bits | !0x7f,
        "weekday" => bits | 0x7f,
        _ => bits,
    })
}

/// The sites, the period and the grain to read.
fn extent(requester: &Requester, query: &ListQuery) -> Result<Query, Mistake> {
    let mut extent = Query::all(requester.principal.tenant.clone());
    extent.sites = query.site.clone().map(|site| vec![site]);
    extent.grain =
        if query.uses("hour") || query.uses("weekday") { Grain::Hour } else { Grain::Day };
    for term in query.terms.iter().filter(|term| term.name() == "time") {
        let ([Test::Times(period)], false) = (&term.tests[..], term.is_negated) else {
            return Err(Mistake::new(
                term.position,
                "'time' takes one period, such as <7d, and cannot be negated",
            ));
        };
        extent.since = extent.since.max(Some(period.start));
        extent.until = extent
            .until
            .into_iter()
            .chain(Some(period.end).filter(|end| end.as_nanos() < u64::MAX))
            .min();
    }
    Ok(extent)
}

async fn sum(
    api: QueryApi,
    requester: Requester,
    query: ListQuery,
    mut extent: Query,
    needs_places: bool,
) -> Result<Summed, Error> {
    if extent.since.zip(extent.until).is_some_and(|(since, until)| since >= until) {
        return Ok(Summed { connections: Vec::new(), stamp: None });
    }
    let terms = query.all_terms();
    let searcher = Requester { oldest: Oldest::default(), ..requester.clone() };
    let early = api.search(&searcher, move |found| {
        Vec::from_iter(terms.into_iter().filter_map(|term| {
            let is_gathered = GATHERED.contains(&term.name()) && !term.is_negated;
            let devices = match is_gathered && term.path()?.kind == Type::Device {
                true => Some(found.index.named_by(&term)),
                false => found.index.related(&term),
            };
            let is_early = is_gathered
                || devices.is_some()
                || FIXED.contains(&term.name())
                || matches!(term.name(), "hour" | "weekday");
            is_early.then_some(Early { field: term.path()?.own, term, devices })
        }))
    });
    let early = early.await?;
    let stamp = searcher.oldest.get();
    if let Some(stamp) = stamp {
        requester.oldest.include(stamp);
    }
    let needed = early
        .iter()
        .filter(|one| !one.term.is_negated && !one.is_gathered())
        .filter_map(|one| one.devices.as_ref());
    let fewest = needed.min_by_key(|ids| ids.len()).filter(|ids| ids.len() <= INDEXED_DEVICES_MAX);
    extent.devices = fewest.map(|ids| ids.iter().copied().collect());
    let mut sums = Sums {
        query,
        early,
        wanted: None,
        needs_places,
        places: HashMap::new(),
        found: Totals::default(),
    };
    if sums.early.iter().any(Early::is_gathered) {
        sums = scan(&api, &requester, extent.clone(), sums).await?;
        sums.wanted = Some(std::mem::take(&mut sums.found));
        sums.early.retain(|one| !one.is_gathered());
    }
    let Sums { query, found, .. } = scan(&api, &requester, extent.clone(), sums).await?;
    let mut all = found.into_connections();
    if query.uses("first_seen") && extent.since.is_some() {
        let earlier = Query { since: None, until: extent.since, grain: Grain::Day, ..extent };
        date_back(&api, &requester, earlier, &mut all).await?;
    }
    Ok(Summed { connections: all, stamp })
}

/// A connection over time: its hosts may have had other addresses.
#[derive(PartialEq, Eq, Hash)]
struct Relation {
    site: SiteId,
    client: Host,
    server: Result<Arc<str>, Host>,
    transport: Transport,
    port: Option<u16>,
}

impl Relation {
    /// By the server's address or device, and by its name on the internet.
    fn all_of(row: &rollups::Row) -> impl Iterator<Item = Self> {
        let name = row.peer_name.clone().filter(|_| row.responder.external);
        name.map(Ok).into_iter().chain([Err(Host::from(&row.responder))]).map(|server| Self {
            site: row.site.clone(),
            client: Host::from(&row.initiator),
            server,
            transport: row.transport,
            port: row.port,
        })
    }
}

/// Moves the first packet of connections back to that in the `earlier` traffic.
async fn date_back(
    api: &QueryApi,
    requester: &Requester,
    mut earlier: Query,
    all: &mut [Connection],
) -> Result<(), Error> {
    let devices: Option<HashSet<_>> =
        all.iter().map(|one| one.devices().first().copied()).collect();
    earlier.devices = devices.filter(|ids| ids.len() <= INDEXED_DEVICES_MAX).map(Vec::from_iter);
    let relations = all.iter().flat_map(|one| Relation::all_of(&one.sum));
    let firsts: HashMap<_, Option<Timestamp>> = relations.map(|one| (one, None)).collect();
    let add = |firsts: &mut HashMap<_, Option<Timestamp>>, row: &rollups::Row, _: &View<'_>| {
        for relation in Relation::all_of(row) {
            if let Some(first) = firsts.get_mut(&relation) {
                *first = Some(first.map_or(row.counts.first, |known| known.min(row.counts.first)));
            }
        }
    };
    let (firsts, _) = api.fold_traffic(&requester.principal, earlier, firsts, add).await?;
    for one in all {
        let known = Relation::all_of(&one.sum).filter_map(|relation| firsts[&relation]);
        one.sum.counts.first = known.fold(one.sum.counts.first, Ord::min);
    }
    Ok(())
}

async fn scan(
    api: &QueryApi,
    requester: &Requester,
    extent: Query,
    sums: Sums,
) -> Result<Sums, Error> {
    match api.fold_traffic(&requester.principal, extent, sums, Sums::add).await? {
        (_, scanned) if scanned.is_rebuilding => Err(rebuilding()),
        (sums, _) if sums.found.len() > TOTALS_MAX => {
            let cause = format!(
                "more than {TOTALS_MAX} connections would be summed; add a site, a port, a shorter time or a term such as client:NAME"
            );
            Err(Error::parameter("filter", cause))
        }
        (sums, _) => Ok(sums),
    }
}

pub(super) async fn job(
    api: &QueryApi,
    requester: &Requester,
    query: &ListQuery,
) -> Result<Job, Error> {
    let extent = extent(requester, query)?;
    let needs_places = ["from", "to", "either"].iter().any(|field| query.uses(field));
    let filter = Vec::from_iter(query.terms.iter().map(|term| &term.text));
    let key = format!(
        "connections {:?}",
        (
            filter,
            &query.site,
            query.context.zone.iana_name(),
            extent.grain,
            needs_places,
            query.uses("first_seen"),
            parts(query),
            is_watch(query)
        )
    );
    let scan = || sum(api.clone(), requester.clone(), query.clone(), extent.clone(), needs_places);
    let mut summed = api.reuse(requester, &key, scan()).await?;
    let min_index = requester.tolerance.map_or(0, |tolerance| tolerance.min_index);
    if summed.stamp.is_some_and(|stamp| stamp.index < min_index) {
        summed = Arc::new(scan().await?);
    }
    if let Some(stamp) = summed.stamp {
        // The update of the index does not renew these sums.
        requester.oldest.include(Stamp { is_updating: false, ..stamp });
    }
    let recorded =
        super::recorded::extent(api, requester, query, extent.since, extent.until).await?;
    Ok(Box::new(move |query, devices| {
        Ok(query.answer_from(&summed.connections, devices)?.resting_on(recorded))
    }))
}
