//! `overlap`: a day of a group whose centre sees every flow again, against the same flows at one site.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use anyhow::{Context, ensure};
use wardmesh_benches::cluster::option;
use wardmesh_benches::report::Report;
use wardmesh_benches::stopwatch::{Stopwatch, quickest};
use wardmesh_common::event::{Attribute, Counter, Event, EventKind, Party, Peer, Service};
use wardmesh_common::id::{ClusterId, DeviceId, SensorId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::{MacAddress, Transport};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::frame::{Frame, Schema, Seal, seal};
use wardmesh_common::wire::v1::BatchBuilder;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::{Action, Command, DefineSite, Enrol, OpenEpoch, Submission};
use wardmesh_inventory::networks::survey::Survey;
use wardmesh_store::rollups::{Query, Retention, Rollups};

/// Midnight UTC.
const START: Timestamp = Timestamp::from_parts(1_767_571_200, 0);
const NOW: Timestamp = Timestamp::from_parts(1_767_571_200 + 86_400, 0);

/// Each device calls each of the centre's servers in every hour, with ten packets.
const SERVERS: u32 = 4;

const BATCH: usize = 512;

pub(crate) fn run() -> anyhow::Result<()> {
    let sites = option("--sites", 50)?.clamp(2, 200) as u32;
    let devices =
        option("--devices", 25_000)?.clamp(sites.into(), 60_000 * u64::from(sites)) as u32;
    let mut report = Report::new("overlap");
    for is_group in [false, true] {
        measure(&mut report, Layout { sites, devices, is_group })?;
    }
    report.summary("verified", true);
    Ok(report.print()?)
}

#[derive(Clone, Copy)]
struct Layout {
    /// Site 0 is the centre.
    sites: u32,
    devices: u32,
    is_group: bool,
}

impl Layout {
    /// A host's site and address. The servers come first.
    fn place(self, host: u32) -> (u32, IpAddr) {
        let (site, number) = match host.checked_sub(SERVERS) {
            Some(device) => (1 + device % (self.sites - 1), device / (self.sites - 1)),
            None => (0, host),
        };
        let ip = Ipv4Addr::new(10, site as u8, (number / 240) as u8, 10 + (number % 240) as u8);
        (if self.is_group { site } else { 0 }, ip.into())
    }

    /// A host as a site's sensor sees it, and the routers between them.
    fn seen(self, host: u32, at: u32) -> (Party, u8) {
        let (site, ip) = self.place(host);
        let [_, a, b, c] = if site == at { host } else { 0xff_0000 + at }.to_be_bytes();
        let mac = Some(MacAddress([0, 0x1b, 0x21, a, b, c]));
        (Party { mac, ip: Some(ip), vlan: None }, if site == at { 0 } else { 2 })
    }

    /// One hour's events at a site.
    fn events(self, site: u32, hour: Timestamp) -> Vec<Event> {
        let event = |kind, device, observed_at| {
            let (attributes, counters) = Default::default();
            Event {
                observed_at,
                kind,
                interface: 0,
                device,
                peer: None,
                service: None,
                attributes,
                counters,
            }
        };
        let is_seen = |host: &u32| site == 0 || *host < SERVERS || self.place(*host).0 == site;
        let hosts = (0..SERVERS + self.devices).filter(is_seen);
        let sightings = hosts.clone().map(|host| {
            let (party, hops) = self.seen(host, site);
            let attributes =
                vec![Attribute { key: "ip.hops".into(), values: vec![hops.to_string()] }];
            Event { attributes, ..event(EventKind::Sighting, party, hour) }
        });
        let calls =
            hosts.skip(SERVERS as usize).flat_map(|host| (0..SERVERS).map(move |to| (host, to)));
        let flows = calls.map(|(host, server)| {
            let number = (hour.as_millis() ^ u64::from(host * SERVERS + server))
                .wrapping_mul(0x9e37_79b9_7f4a_7c15)
                >> 40;
            let at = hour.plus(Duration::from_millis(number % 3_000_000));
            let Party { mac, ip, .. } = self.seen(server, site).0;
            let names =
                ["packets", "bytes", "peer_packets", "peer_bytes", "duration_ms", "client_port"];
            // A hospital's sensor misses a packet of one flow in a hundred.
            let packets = 6 - u64::from(site != 0 && number.is_multiple_of(100));
            let values = [packets, 900 + number % 99, 4, 500, 20, 32_768 + number % 28_000];
            Event {
                peer: Some(Peer { mac, ip, port: Some(443) }),
                service: Some(Service {
                    transport: Transport::Tcp,
                    port: Some(443),
                    protocol: Some("tls".into()),
                }),
                counters: names
                    .into_iter()
                    .zip(values)
                    .map(|(key, value)| Counter { key: key.into(), value })
                    .collect(),
                ..event(EventKind::Flow, self.seen(host, site).0, at)
            }
        });
        sightings.chain(flows).collect()
    }
}

/// One replica without Raft.
struct Node {
    state: State,
    rollups: Rollups,
    /// The last sequence number and chain hash of each site's sensor.
    tails: Vec<(u64, u64)>,
}

fn sensor(site: u32) -> SensorId {
    SensorId(u128::from(site + 1).to_be_bytes())
}

fn site_id(site: u32) -> anyhow::Result<SiteId> {
    Ok(format!("site-{site}").parse()?)
}

impl Node {
    fn new(rollups: Rollups, sites: u32) -> anyhow::Result<Self> {
        let mut node = Self { state: State::new(), rollups, tails: vec![(0, 0); sites as usize] };
        node.apply(Action::Found {
            cluster: ClusterId([9; 16]),
            key: HashKey([7; 16]),
            admin_token: [0; 32],
        });
        for number in 0..sites {
            let (tenant, site, sensor) =
                (TenantId::default_tenant(), site_id(number)?, sensor(number));
            let (name, (held, tails, remote, version)) = (site.to_string(), Default::default());
            node.apply(Action::DefineSite(DefineSite {
                tenant: tenant.clone(),
                site: site.clone(),
                title: name.clone(),
            }));
            node.apply(Action::Enrol(Enrol { sensor, tenant: tenant.clone(), site, name }));
            node.apply(Action::OpenEpoch(OpenEpoch {
                sensor,
                tenant,
                epoch: 1,
                held,
                lane: Lane::Bulk,
                tails,
                remote,
                version,
            }));
        }
        Ok(node)
    }

    fn apply(&mut self, action: Action) {
        let (index, command) = (self.state.applied() + 1, Command::new(NOW, action));
        self.rollups.record(&mut self.state, |state| state.apply(index, &command));
    }

    /// Returns the processor time of applying the events and keeping the rollups.
    fn ingest(&mut self, site: u32, events: &[Event]) -> anyhow::Result<Duration> {
        let mut spent = Duration::ZERO;
        for events in events.chunks(BATCH) {
            let mut batch = BatchBuilder::new(sensor(site), &["eth0".to_owned()]);
            events.iter().for_each(|event| batch.push(event));
            let ((bytes, events), (last, previous_chain)) =
                (batch.finish()?, self.tails[site as usize]);
            let (schema, lane, seq) = (Schema::Batch, Lane::Bulk, last + 1);
            let header =
                Seal { schema, lane, events, epoch: 1, seq, sealed_at: NOW, previous_chain };
            let frame = seal(&header, &bytes, false);
            self.tails[site as usize] = (seq, Frame::open(&frame)?.header.chain);
            let watch = Stopwatch::start();
            self.apply(Action::Ingest(vec![Submission {
                sensor: sensor(site),
                clock_offset: 0,
                frame,
            }]));
            while self.rollups.maintain(NOW, Retention { age: Duration::MAX, bytes: u64::MAX })? {}
            spent += watch.elapsed();
        }
        Ok(spent)
    }

    fn learn_homes(&mut self) -> anyhow::Result<()> {
        for action in Survey::default().round(&self.rollups, || &self.state)? {
            self.apply(action);
        }
        Ok(())
    }

    fn packets(&self, devices: Option<Vec<DeviceId>>) -> anyhow::Result<u64> {
        let (query, mut packets) = (Query { devices, ..Query::all(TenantId::default_tenant()) }, 0);
        self.rollups.scan(&query, || &self.state, |row| packets += row.counts.total_packets())?;
        Ok(packets)
    }
}

fn measure(report: &mut Report, layout: Layout) -> anyhow::Result<()> {
    let (folder, sites) = (tempfile::tempdir()?, if layout.is_group { layout.sites } else { 1 });
    let mut node = Node::new(Rollups::open(folder.path(), None)?, sites)?;
    report.section(format!("{} devices at {sites} sites", layout.devices));
    let (mut events, mut spent) = (0, Duration::ZERO);
    for hour in 0..24 {
        for site in 0..sites {
            let all = layout.events(site, START.plus(Duration::from_hours(hour)));
            (events, spent) = (events + all.len(), spent + node.ingest(site, &all)?);
        }
        if hour == 0 && layout.is_group {
            let watch = Stopwatch::start();
            node.learn_homes()?;
            report.figure(
                "finding the homes in the first hour, and folding the copies",
                watch.elapsed().as_secs_f64(),
                "s",
            );
        }
    }
    report.figure("apply, with the rollups", events as f64 / spent.as_secs_f64(), "events/s");
    node.rollups.flush()?;
    let of_device = u64::from(24 * SERVERS * 10);
    let (seconds, packets) = quickest(|| node.packets(None))?;
    report.figure("a scan of the day", seconds * 1e3, "ms");
    let (tenant, hosts) = (TenantId::default_tenant(), SERVERS..SERVERS + layout.devices);
    let id = |host| {
        let (site, ip) = layout.place(host);
        node.state.holder_of(&tenant, &site_id(site)?, ip, NOW).context("a device")
    };
    let ids = hosts
        .step_by(layout.devices.div_ceil(200) as usize)
        .map(id)
        .collect::<anyhow::Result<Vec<_>>>()?;
    let (seconds, own) = quickest(|| {
        ids.iter().map(|id| node.packets(Some(vec![*id]))).sum::<anyhow::Result<u64>>()
    })?;
    report.figure("one device's flows", seconds * 1e3 / ids.len() as f64, "ms");
    ensure!(packets == of_device * u64::from(layout.devices), "the day has {packets} packets");
    ensure!(own == of_device * ids.len() as u64, "{} devices have {own} packets", ids.len());
    if layout.is_group {
        report.figure(
            "a round of finding homes in the whole day",
            quickest(|| node.learn_homes())?.0,
            "s",
        );
    }
    Ok(())
}
