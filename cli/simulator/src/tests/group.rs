//! A group's sensors see one network, each from its own place, and the truth counts it once.

use super::*;

const SERVERS: [u8; 2] = [10, 9];
const NAT: Ipv4Addr = Ipv4Addr::new(10, 23, 0, 1);

fn small() -> Group {
    Group::new(7, 30, 2, scenario("a", 1).start)
}

/// A group with every role, both attacks and every site.
fn eventful() -> Group {
    let attacked = Group { scan_minute: Some(1), intrusion_minute: Some(0), ..small() };
    Group { devices: 70, has_west: true, has_fleets: true, ..attacked }
}

/// An IPv4 packet in a tagged frame.
#[derive(Debug)]
struct Packet {
    at: Timestamp,
    frame: Vec<u8>,
}

impl Packet {
    fn ips(&self) -> [Ipv4Addr; 2] {
        [30, 34].map(|at| Ipv4Addr::from_octets(self.frame[at..at + 4].try_into().unwrap()))
    }

    fn macs(&self) -> [&[u8]; 2] {
        [&self.frame[6..12], &self.frame[..6]]
    }

    fn ttl(&self) -> u8 {
        self.frame[26]
    }

    fn ports(&self) -> [u16; 2] {
        [38, 40].map(|at| u16::from_be_bytes([self.frame[at], self.frame[at + 1]]))
    }

    fn length(&self) -> usize {
        u16::from_be_bytes([self.frame[20], self.frame[21]]).into()
    }

    /// The packet without its TTL and header checksum.
    fn invariant(&self) -> Vec<u8> {
        [&self.frame[18..26], &self.frame[27..28], &self.frame[30..]].concat()
    }

    fn is_unicast(&self) -> bool {
        self.frame[0] & 1 == 0
    }
}

fn packets(group: &Group, sensor: Sensor) -> Vec<Packet> {
    let frames = group.capture(sensor).filter(|(_, frame)| frame[16..18] == [8, 0]);
    frames.map(|(at, frame)| Packet { at, frame }).collect()
}

/// The site at which an address joins a group without west.
fn attachment(ip: Ipv4Addr) -> Site {
    let sites = [Site::North, Site::South, Site::Clinic];
    sites.into_iter().find(|site| ip.octets()[..2] == [10, site.network()]).unwrap_or(Site::Centre)
}

fn is_router(ip: Ipv4Addr) -> bool {
    matches!(ip.octets(), [10, _, _, 1])
}

#[test]
fn the_captures_are_repeatable_ordered_and_well_formed() {
    let group = eventful().imperfect();
    for sensor in group.sensors() {
        let frames: Vec<_> = group.capture(sensor).collect();
        assert!(frames.len() > 500 && frames.is_sorted_by_key(|(at, _)| at), "{sensor}");
        assert!(group.capture(sensor).eq(frames), "{sensor}");
        for packet in packets(&group, sensor) {
            let ([from, to], bytes) = (packet.ips(), &packet.frame[18..18 + packet.length()]);
            assert_eq!(wire::fold(wire::sum_words(&bytes[..20])), 0);
            assert_eq!(wire::transport_checksum(from, to, bytes[9], &bytes[20..]), 0);
        }
    }
    assert!(
        !Group { seed: 8, ..small() }.capture(Sensor::North).eq(small().capture(Sensor::North))
    );
    assert_eq!(small().capture(Sensor::South2).chain(small().capture(Sensor::West)).count(), 0);
}

#[test]
fn a_packet_is_captured_once_at_each_end_and_differs_only_in_ttl() {
    let group = Group { has_west: false, ..eventful() };
    let mut sightings = BTreeMap::<_, Vec<_>>::new();
    for sensor in group.sensors() {
        for packet in packets(&group, sensor).into_iter().filter(Packet::is_unicast) {
            sightings.entry(packet.invariant()).or_default().push((sensor.site(), packet));
        }
    }
    let mut routes = BTreeSet::new();
    for mut copies in sightings.into_values() {
        copies.sort_by_key(|(_, packet)| packet.at);
        let ips = copies[0].1.ips();
        let [from, to] = ips.map(attachment);
        let ends = ips.into_iter().filter(|ip| from == to || !is_router(*ip));
        let mut expected: Vec<_> = ends.map(attachment).filter(|at| *at != Site::Clinic).collect();
        expected.dedup();
        assert_eq!(Vec::from_iter(copies.iter().map(|(site, _)| *site)), expected, "{ips:?}");
        if let [(_, near), (_, far)] = copies.as_slice() {
            assert_eq!((near.ttl() - far.ttl(), far.at.offset_from(near.at)), (3, 2_000_000));
        }
        routes.insert((from, to));
    }
    // All pairs of the three sites with sensors, and both ways between the clinic and the centre.
    assert_eq!(routes.len(), 11, "{routes:?}");
}

#[test]
fn a_site_shows_only_its_own_mac_addresses_and_far_hosts_behind_a_router() {
    let group = eventful();
    let hosts = group.hosts();
    for sensor in group.sensors() {
        let own: Vec<_> = hosts.iter().filter(|host| host.site == sensor.site()).collect();
        let senders: BTreeSet<_> =
            group.capture(sensor).map(|(_, frame)| frame[6..12].to_vec()).collect();
        assert_eq!(senders, own.iter().map(|host| host.mac.0.to_vec()).collect(), "{sensor}");
        for packet in packets(&group, sensor).iter().filter(|packet| packet.is_unicast()) {
            for (ip, mac) in packet.ips().into_iter().zip(packet.macs()) {
                let host = own.iter().find(|host| host.mac.0 == mac).unwrap();
                assert!(host.ips.contains(&ip) || host.class == "router", "{sensor}: {ip}");
                let is_internet_at_centre = ip.octets()[0] != 10 && sensor == Sensor::Centre;
                assert!(!is_internet_at_centre || host.name == "edge-1", "{ip}");
            }
        }
        for (_, arp) in group.capture(sensor).filter(|(_, frame)| frame[16..18] == [8, 6]) {
            assert_eq!(arp[32..34], [10, sensor.site().network()]);
            assert_eq!(arp[32..35], arp[42..45], "ARP stays in its subnet");
        }
    }
}

#[test]
fn no_segment_acknowledges_bytes_that_have_not_arrived() {
    let group = eventful();
    for sensor in group.sensors() {
        let mut next = BTreeMap::new();
        for packet in packets(&group, sensor).iter().filter(|packet| packet.frame[27] == 6) {
            let word = |at: usize| u32::from_be_bytes(packet.frame[at..at + 4].try_into().unwrap());
            let ([from, to], [source, target]) = (packet.ips(), packet.ports());
            let flags = packet.frame[51];
            if flags & 0x10 != 0 {
                assert_eq!(next.get(&(to, target, from, source)), Some(&word(46)), "{sensor}");
            }
            let payload = packet.length() - 20 - 4 * usize::from(packet.frame[50] >> 4);
            let length = payload as u32 + u32::from(flags & 3 != 0);
            next.insert((from, source, to, target), word(42).wrapping_add(length));
        }
    }
}

#[test]
fn the_centre_sees_every_lease_through_a_relay_except_those_of_west() {
    let group = Group { has_west: true, ..small() };
    let mut relayed = packets(&group, Sensor::Centre);
    relayed.retain(|packet| packet.ports() == [67, 67]);
    for host in group.hosts().iter().filter(|host| host.class == "infusion-pump") {
        let [a, b, c, _] = host.ips[0].octets();
        let is_of_host =
            |packet: &&Packet| packet.frame[70..80] == [&[a, b, c, 1][..], &host.mac.0].concat();
        let expected = if host.site == Site::West { 0 } else { 4 };
        assert_eq!(relayed.iter().filter(is_of_host).count(), expected, "{host:?}");
    }
}

#[test]
fn the_truth_has_the_packets_and_bytes_of_each_capture() {
    let group = eventful();
    let conversations = group.conversations();
    for sensor in group.sensors() {
        let mut captured = BTreeMap::<_, Volume>::new();
        for packet in packets(&group, sensor) {
            let volume = captured.entry(packet.ips()).or_default();
            volume.packets += 1;
            volume.bytes += packet.frame.len() as u64;
        }
        let mut expected = BTreeMap::<_, Volume>::new();
        for one in conversations.iter().filter(|one| one.seen_at.contains(&sensor.site())) {
            let is_translated = one.client.site == Some(Site::West) && sensor != Sensor::West;
            let (client, server) = (if is_translated { NAT } else { one.client.ip }, one.server.ip);
            for (ips, volume) in [([client, server], one.sent), ([server, client], one.received)] {
                let total = expected.entry(ips).or_default();
                total.packets += volume.packets;
                total.bytes += volume.bytes;
            }
        }
        expected.retain(|_, volume| volume.packets > 0);
        assert!(captured == expected, "{sensor}");
    }
    let unseen = conversations.iter().filter(|one| one.seen_at.is_empty());
    let unseen: BTreeSet<_> = unseen.flat_map(|one| [one.client.site, one.server.site]).collect();
    assert_eq!(unseen, [Some(Site::Clinic)].into());
}

#[test]
fn hosts_have_unique_names_macs_and_addresses_at_any_size() {
    for (devices, expected) in [(0, 26), (30, 30), (301, 301), (u32::MAX, 60_000)] {
        assert_eq!(Group { devices, ..small() }.hosts().len(), expected);
        let hosts = Group { devices, ..eventful() }.hosts();
        let names: BTreeSet<_> = hosts.iter().map(|host| &host.name).collect();
        let macs: BTreeSet<_> = hosts.iter().map(|host| host.mac).collect();
        let ips: BTreeSet<_> = hosts.iter().map(|host| (host.site, host.ips[0])).collect();
        assert_eq!([names.len(), macs.len(), ips.len()], [hosts.len(); 3], "{devices}");
    }
}

#[test]
fn west_reuses_the_addresses_of_north_and_only_adds_packets_of_its_nat_address() {
    let group = Group { has_west: true, ..small() };
    let pump = |site| {
        let mut hosts = group.hosts().into_iter();
        hosts.find(|host| host.site == site && host.class == "infusion-pump").unwrap().ips
    };
    assert_eq!(pump(Site::North), pump(Site::West));
    assert!(group.capture(Sensor::North).eq(small().capture(Sensor::North)));
    let usual: BTreeSet<_> = small().capture(Sensor::Centre).collect();
    let mut added = packets(&group, Sensor::Centre);
    added.retain(|packet| !usual.contains(&(packet.at, packet.frame.clone())));
    let is_of_servers = |ip: &Ipv4Addr| ip.octets().starts_with(&SERVERS);
    added.retain(|packet| !packet.ips().iter().all(is_of_servers));
    assert!(added.len() > 100 && added.iter().all(|packet| packet.ips().contains(&NAT)));
}

#[test]
fn a_second_sensor_sees_copies_or_the_other_direction() {
    let with = |overlap| Group { second_sensor: Some(overlap), ..small() };
    assert!(with(Overlap::Copies).capture(Sensor::South2).eq(small().capture(Sensor::South)));
    assert!(with(Overlap::Copies).capture(Sensor::South).eq(small().capture(Sensor::South)));
    let split = with(Overlap::Directions);
    let both = split.capture(Sensor::South).chain(split.capture(Sensor::South2));
    let (mut both, mut whole) =
        (Vec::from_iter(both), Vec::from_iter(small().capture(Sensor::South)));
    both.sort();
    whole.sort();
    assert!(both == whole);
    for sensor in [Sensor::South, Sensor::South2] {
        let pairs: BTreeSet<_> = packets(&split, sensor).iter().map(Packet::ips).collect();
        assert!(pairs.iter().all(|[from, to]| !pairs.contains(&[*to, *from])), "{sensor}");
    }
}

#[test]
fn each_sensor_has_its_own_clock_and_loss() {
    let skewed = Group { clock_offsets: [(Sensor::North, -3_000)].into(), ..small() };
    let corrected =
        skewed.capture(Sensor::North).map(|(at, frame)| (at.shifted(3_000_000_000), frame));
    assert!(corrected.eq(small().capture(Sensor::North)));
    assert!(skewed.capture(Sensor::Centre).eq(small().capture(Sensor::Centre)));

    let lossy = Group { loss_per_mille: 100, second_sensor: Some(Overlap::Copies), ..small() };
    let whole: BTreeSet<_> = small().capture(Sensor::South).collect();
    let [first, second] =
        [Sensor::South, Sensor::South2].map(|sensor| BTreeSet::from_iter(lossy.capture(sensor)));
    assert!(first.is_subset(&whole) && second.is_subset(&whole));
    assert!((87..=93).contains(&(100 * first.len() / whole.len())));
    assert!(100 * first.union(&second).count() / whole.len() >= 98);
    assert_eq!(lossy.conversations(), small().conversations());
}

#[test]
fn the_scan_reaches_the_centre_and_north_from_south() {
    let group = Group { scan_minute: Some(1), ..small() };
    let scanner = group.scanner();
    assert!(scanner.site == Site::South && !group.intrusion_path().contains(&scanner));
    for (sensor, expected) in [(Sensor::South, 220), (Sensor::Centre, 110), (Sensor::North, 110)] {
        let mut probes = packets(&group, sensor);
        probes.retain(|packet| packet.ports()[1] == 445);
        assert!(probes.iter().all(|probe| probe.ips()[0] == scanner.ips[0]));
        assert_eq!(BTreeSet::from_iter(probes.iter().map(Packet::ips)).len(), expected, "{sensor}");
    }
    assert!(small().conversations().iter().all(|one| one.port != 445));
}

#[test]
fn the_intrusion_goes_from_north_through_the_centre_to_south_in_any_length() {
    for (minutes, rate_per_mille) in [(1, 1_000), (200, 1)] {
        let group = Group { minutes, rate_per_mille, intrusion_minute: Some(0), ..small() };
        let path = group.intrusion_path();
        let sites = path.each_ref().map(|host| host.site);
        assert_eq!(sites, [Site::North, Site::Centre, Site::South, Site::South]);
        let captures = [Sensor::Centre, Sensor::South].map(|sensor| packets(&group, sensor));
        let times = path.array_windows().map(|[from, to]| {
            let is_step = |packet: &&Packet| {
                packet.ips() == [from.ips[0], to.ips[0]]
                    && [445, 3_389].contains(&packet.ports()[1])
            };
            captures.iter().flatten().find(is_step).unwrap().at
        });
        assert!(times.is_sorted(), "{minutes} minutes");
    }
}

#[test]
fn the_group_flag_writes_one_sensors_capture() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("group.pcap");
    let simulate = |flags: &str| {
        let words = ["-o", file.to_str().unwrap(), "--minutes=2", "--seed=7"];
        run(&arguments(&Vec::from_iter(words.into_iter().chain(flags.split(' '))))?)
    };
    for (flags, message) in [
        ("--group=west", "no sensor west"),
        ("--group=south-2", "no sensor south-2"),
        ("--group=north --devices=25", "at least 26"),
        ("--group=north --episode=docking", "worm and intrusion"),
        ("--group=north --view=flat", "cannot be used with"),
        ("--group=north --site=b", "cannot be used with"),
        ("--group=north --ordinary-it", "cannot be used with"),
        ("--view=flat --imperfect", "cannot be used with"),
        ("--imperfect", "--group"),
        ("--episode=worm", "--view"),
    ] {
        let error = simulate(flags).unwrap_err().to_string();
        assert!(error.contains(message) && !file.exists(), "{flags}: {error}");
    }
    simulate("--group=south-2 --devices=70 --imperfect --fleets --episode=worm,intrusion").unwrap();
    let mut expected = Vec::new();
    save(eventful().imperfect().capture(Sensor::South2), &mut expected).unwrap();
    assert!(std::fs::read(&file).unwrap() == expected);
}

#[test]
fn tshark_finds_no_fault_at_any_site() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("group.pcap");
    let group = Group { devices: 70, has_west: true, scan_minute: Some(1), ..small() };
    for sensor in group.sensors() {
        save_as(&file, group.capture(sensor)).unwrap();
        let Some(faults) = tshark(&file, &["-Y", FAULTS]) else {
            let _ = writeln!(std::io::stderr(), "SKIPPED: tshark is not installed");
            return;
        };
        assert_eq!(faults, "", "{sensor}");
    }
}
