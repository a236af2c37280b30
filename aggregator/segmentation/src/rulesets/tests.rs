//! Properties of the exports over random policies. `tests/system/protect` tests them with the real programs.

use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, MintedId};
use wardmesh_common::net::Transport;
use wardmesh_common::random::SplitMix64;
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Ports, Protocol, Verdict,
};
use wardmesh_domain::state::resources::v1::policies::Policy;
use wardmesh_domain::state::testkit::{at, site, tenant};

use super::forbidden::hosts_by_ports;
use super::stateless::{Packets, terms};
use super::*;
use crate::addresses::AddressSet;
use crate::mud::import;

const SEEDS: u64 = 40;
const HOSTS: [&str; 5] = ["10.0.0.5", "10.0.1.5", "8.8.8.8", "fd00::5", "2600::1"];

fn random_policy(seed: u64) -> Definition {
    let mut random = SplitMix64::new(seed);
    let mut pick = |words: &[&'static str]| words[random.below(words.len() as u64) as usize];
    let entries = (0..seed % 9).map(|_| {
        let peer = pick(&["any", "internal", "external", "role:pacs", "10.0.0.0/24", "fd00::/8"])
            .parse()
            .unwrap();
        let entry = Entry::new(
            pick(&["allow", "deny"]).parse().unwrap(),
            pick(&["inbound", "outbound"]).parse().unwrap(),
            peer,
        );
        let protocol = pick(&["tcp", "udp", "icmp", "47", ""]).parse().ok();
        let ports = pick(&["104", "100-443", ""])
            .parse()
            .ok()
            .filter(|_| protocol.is_some_and(Protocol::has_ports));
        Entry { protocol, ports, ..entry }
    });
    Definition {
        entries: entries.collect(),
        default: pick(&["allow", "deny"]).parse().unwrap(),
        ..Definition::default()
    }
}

fn resolution() -> Resolution {
    let bound = |prefixes: [&str; 2]| prefixes.map(|text| text.parse().unwrap()).to_vec();
    Resolution {
        devices: ["10.1.0.9", "fd01::9"]
            .map(|ip| (ip.parse().unwrap(), DeviceId(MintedId(1))))
            .into(),
        peers: [
            (Peer::Internal, bound(["10.0.0.0/8", "fc00::/7"])),
            (Peer::role("pacs"), bound(["10.0.0.5", "fd00::5"])),
        ]
        .into(),
        ..Resolution::default()
    }
}

fn flows() -> impl Iterator<Item = (Direction, IpAddr, Protocol, u16)> {
    let ported = [Protocol::TCP, Protocol::UDP]
        .into_iter()
        .flat_map(|one| [99, 104, 443, 444].map(|port| (one, port)));
    ported.chain([(Protocol::ICMP, 0), (Protocol::new(47), 0)]).flat_map(|(protocol, port)| {
        HOSTS.into_iter().flat_map(move |host| {
            Direction::BOTH.map(|way| (way, host.parse().unwrap(), protocol, port))
        })
    })
}

fn render(
    name: &str,
    definition: Definition,
    format: &str,
    enforce: bool,
) -> Result<String, String> {
    render_with(name, definition, format, enforce, Options::default())
}

fn render_with(
    name: &str,
    definition: Definition,
    format: &str,
    enforce: bool,
    options: Options,
) -> Result<String, String> {
    let (resolution, site) = (resolution(), site("north"));
    let (rules, content) =
        (Ruleset::new(&definition, &resolution), Draft { definition, ..Draft::default() });
    let policy = Revision {
        tenant: tenant(),
        name: name.to_owned(),
        number: 3,
        content,
        by: String::new(),
        at: at(0),
    };
    let (notes, rules) = (vec![name.to_owned()], vec![rules]);
    Export {
        policy: &policy,
        site: &site,
        resolution: &resolution,
        rules,
        enforce,
        now: at(0),
        notes,
        digests: vec![None],
        format: format.parse()?,
        options,
    }
    .render()
}

#[test]
fn flattened_sets_and_a_mud_round_trip_keep_every_verdict() {
    for seed in 0..SEEDS {
        let rules = Ruleset::new(&random_policy(seed), &resolution());
        let mud = render("p", random_policy(seed), "mud", true).unwrap();
        let imported = Ruleset::new(
            &import(&serde_json::from_str(&mud).unwrap()).unwrap().definition,
            &resolution(),
        );
        for flow @ (direction, peer, protocol, port) in flows() {
            let is_blocked = rules.blocker(direction, peer, protocol, port).is_some();
            let peers: AddressSet =
                rules.blocked_peers(direction, protocol, port).prefixes().into_iter().collect();
            assert_eq!(peers.contains(peer), is_blocked, "seed {seed}: {flow:?}");
            // MUD has no way to match only the replies of other protocols.
            if protocol != Protocol::new(47) {
                assert_eq!(
                    imported.blocker(direction, peer, protocol, port).is_some(),
                    is_blocked,
                    "seed {seed}: {flow:?}"
                );
            }
        }
    }
}

#[test]
fn stateless_filters_pass_allowed_flows_both_ways_and_stop_forbidden_tcp() {
    for seed in 0..SEEDS {
        let rules = Ruleset::new(&random_policy(seed), &resolution());
        for flow @ (direction, peer, protocol, port) in flows() {
            let passes = |way: Direction, (source, destination): (u16, u16)| {
                let first = terms(&rules, way, Family::of(peer)).into_iter().find(|term| {
                    let (is_kind, port) = match term.packets {
                        Packets::Replies => (way != direction || protocol != Protocol::TCP, source),
                        Packets::EchoRequests => (way == direction, 0),
                        _ => (true, destination),
                    };
                    is_kind
                        && term.peers.contains(peer)
                        && term.protocol.is_none_or(|own| own == protocol)
                        && term.ports.is_none_or(|own| own.contains(port))
                });
                first.is_none_or(|term| !term.denies)
            };
            let (request, reply) =
                (passes(direction, (50_000, port)), passes(direction.opposite(), (port, 50_000)));
            if rules.blocker(direction, peer, protocol, port).is_none() {
                assert!(request && reply, "seed {seed}: {flow:?}");
            } else if matches!(protocol, Protocol::TCP | Protocol::ICMP) {
                assert!(!request, "seed {seed}: {flow:?}");
            }
        }
    }
}

#[test]
fn preceding_denials_spare_allowed_flows_and_stop_forbidden_ones_or_are_refused() {
    let mut refused = 0;
    for seed in 0..SEEDS * 4 {
        let rules = Ruleset::new(&random_policy(seed), &resolution());
        for flow @ (direction, peer, protocol, port) in flows() {
            let lists =
                Direction::BOTH.map(|way| preceding::denials(&rules, way, Family::of(peer)));
            let [Ok(outbound), Ok(inbound)] = lists else {
                assert!(peer.is_ipv6(), "seed {seed}");
                refused += 1;
                continue;
            };
            let passes = |way: Direction, (source, destination): (u16, u16)| {
                let terms = if way == Direction::Outbound { &outbound } else { &inbound };
                !terms.iter().any(|term| {
                    let is_kind = match term.packets {
                        Packets::Syns | Packets::EchoRequests => way == direction,
                        Packets::FromPorts(ports) => ports.contains(source),
                        _ => true,
                    };
                    is_kind
                        && term.peers.contains(peer)
                        && term.protocol == Some(protocol)
                        && term.ports.is_none_or(|own| own.contains(destination))
                })
            };
            let request = passes(direction, (50_000, port));
            let may_be_reply =
                rules.blocker(direction.opposite(), peer, protocol, 50_000).is_none();
            let has_flags =
                protocol == Protocol::ICMP || protocol == Protocol::TCP && peer.is_ipv4();
            if rules.blocker(direction, peer, protocol, port).is_none() {
                assert!(
                    request && passes(direction.opposite(), (port, 50_000)),
                    "seed {seed}: {flow:?}"
                );
            } else if has_flags || !may_be_reply {
                assert!(!request, "seed {seed}: {flow:?}");
            }
        }
    }
    assert!(refused > 0);
}

#[test]
fn a_firewalls_denials_hold_each_address_once_with_exactly_its_forbidden_ports() {
    for seed in 0..SEEDS {
        let rules = Ruleset::new(&random_policy(seed), &resolution());
        for flow @ (direction, peer, protocol, port) in flows().filter(|flow| flow.2.has_ports()) {
            let mut hosts = hosts_by_ports(&rules, (direction, Family::of(peer)), protocol);
            hosts.retain(|one| one.peers.contains(peer));
            let is_blocked = rules.blocker(direction, peer, protocol, port).is_some();
            let denied = Vec::from_iter(
                hosts.iter().map(|one| one.ports.iter().any(|own| own.contains(port))),
            );
            assert_eq!(denied, [is_blocked], "seed {seed}: {flow:?}");
        }
    }
}

#[test]
fn rules_before_the_sites_own_cannot_monitor_and_none_are_written_for_a_fortigate() {
    let precedes = Options { precedes: true, ..Options::default() };
    for (format, options) in [("cisco-acl", precedes), ("aerleon-stateful", Options::default())] {
        let rules =
            |enforce| render_with("p", Definition::default(), format, enforce, options.clone());
        assert!(rules(false).unwrap_err().contains("or the format suricata"));
        assert!(!rules(true).unwrap().contains("fortigate"));
    }
}

#[test]
fn no_network_policy_blocks_its_routers_protocols() {
    let mut resolution = resolution();
    let covered = ["10.1.0.0/24", "fd01::/64"].map(|text| text.parse::<Prefix>().unwrap());
    networks::freeze(&mut resolution, &covered.into_iter().collect());
    let udp = [1_985, 2_029, 3_222, 3_784].map(|port| (Protocol::UDP, port));
    let services =
        [88, 89, 103, 112].map(|number| (Protocol::new(number), 0)).into_iter().chain(udp);
    for (protocol, port) in services {
        for seed in 0..SEEDS {
            let rules = Ruleset::new(&random_policy(seed), &resolution);
            let blocks = |direction, peer: &str| {
                rules.blocker(direction, peer.parse().unwrap(), protocol, port).is_some()
            };
            let peers = ["224.0.0.18", "ff02::12", "10.1.0.3", "fd01::3"];
            assert!(
                !peers.iter().any(|peer| blocks(Direction::Outbound, peer)),
                "seed {seed}: {protocol}"
            );
            assert!(!blocks(Direction::Inbound, "10.1.0.3"), "seed {seed}: {protocol}");
        }
        let closed = Ruleset::new(&Definition::default(), &resolution);
        assert!(
            closed
                .blocker(Direction::Outbound, "8.8.8.8".parse().unwrap(), protocol, port)
                .is_some()
        );
    }
}

#[test]
fn monitor_mode_blocks_nothing_and_names_stay_text() {
    for format in FORMATS.iter().filter(|one| one.name != "aerleon-stateful") {
        let text = String::from_iter([true, false].map(|is_header| {
            let options = Options { is_header, ..Options::default() };
            render_with("a\"; \nflush?", Definition::default(), format.name, false, options)
                .unwrap()
        }));
        assert!(
            text.contains("a__ _flush_ at north, revision 3, mode monitor, review by")
                && text.contains("Rollback"),
            "{text}"
        );
        assert!(
            !["drop", "deny", "\nflush", "a\";"].iter().any(|word| text.contains(word)),
            "{text}"
        );
    }
}

#[test]
fn a_long_downloadable_acl_is_refused() {
    let entry = |port| {
        Entry::new(Verdict::Allow, Direction::Outbound, Peer::Any)
            .on(Protocol::TCP, Some(Ports::one(port)))
    };
    let entries = (1..140).step_by(2).map(entry).collect();
    let definition = Definition { entries, ..Definition::default() };
    assert!(render("p", definition, "radius-dacl", true).unwrap_err().contains("limits are 64"));
}

#[test]
fn a_version_1_policy_keeps_its_meaning() {
    for (protocol, port, outside) in
        [(Some(6), Some(104), Some(false)), (None, Some(443), Some(true)), (Some(17), None, None)]
    {
        let allowed = Allowed { protocol, port, outside };
        let policy = Policy { name: String::new(), applies: Vec::new(), allowed: vec![allowed] };
        let rules = Ruleset::new(&(&policy).into(), &resolution());
        for (direction, peer, protocol, port) in flows().filter(|flow| flow.2.has_ports()) {
            let expected = allowed.covers(
                Transport::Other(protocol.number(Family::V4)),
                Some(port),
                wardmesh_common::net::is_public(&peer),
            );
            assert_eq!(rules.blocker(direction, peer, protocol, port).is_none(), expected);
        }
    }
}

#[test]
fn a_combination_blocks_exactly_what_either_policy_blocks() {
    for seed in 0..SEEDS * 4 {
        let [one, other] =
            [seed, seed * 7 + 3].map(|seed| Ruleset::new(&random_policy(seed), &resolution()));
        let both = one.and(&other);
        for flow @ (direction, peer, protocol, port) in flows() {
            let blocks = |rules: &Ruleset| rules.blocker(direction, peer, protocol, port).is_some();
            assert_eq!(blocks(&both), blocks(&one) || blocks(&other), "seed {seed}: {flow:?}");
        }
    }
}

#[test]
fn formats_without_comments_have_none_and_rules_before_the_sites_own_only_deny() {
    for seed in 0..SEEDS {
        let text = |format, options| {
            render_with("p", random_policy(seed), format, true, options).unwrap_or_default()
        };
        let is_entry = |line: &str| line.starts_with("permit ") || line.starts_with("deny ");
        assert!(text("ise-dacl", Options::default()).lines().all(is_entry));
        assert!(text("edl", Options::default()).lines().all(|line| line.parse::<IpAddr>().is_ok()));
        let mud: serde_json::Value =
            serde_json::from_str(&text("mud", Options::default())).unwrap();
        assert!(mud["ietf-mud:mud"]["systeminfo"].as_str().unwrap().len() <= 60);
        let preceding = text("cisco-acl", Options { precedes: true, ..Options::default() });
        let mut entries = preceding.lines().filter(|line| is_entry(line.trim_start()));
        assert!(
            entries.all(|line| line.starts_with(" deny ")
                && (line.contains("host 10.1.0.9") || line.contains("host fd01::9"))),
            "{preceding}"
        );
        let stateful = text("aerleon-stateful", Options::default());
        assert!(
            stateful
                .split("- name: ")
                .skip(1)
                .all(|term| term.contains("-address: ") && term.contains("action: deny")),
            "{stateful}"
        );
    }
}
