//! What an attacker can choose does not change what is found.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};

use wardmesh_common::net::is_public;
use wardmesh_common::random::SplitMix64;

use super::*;

/// Each capture with its host and its rule.
const ATTACKS: [(&str, &str, &str); 6] = [
    ("share-is-rewritten", "10.20.3.32", "mass-file-change"),
    ("directory-replicated-to-office", "10.20.3.34", "directory-replication"),
    ("ssh-to-every-hypervisor", "10.20.3.36", "remote-administration"),
    ("beacon-on-five-computers", "10.20.3.31", "beacon"),
    ("port-scan-of-one-scanner", "10.20.3.32", "port-scan"),
    ("remote-tool-on-pump-server", "10.20.0.40", "remote-control-tool"),
];

fn port(event: &Event) -> Option<u16> {
    event.peer?.port
}

#[test]
fn one_unrelated_act_in_the_history_silences_no_attack() {
    // Every kind of act is as likely as the others, however rare it is.
    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    for event in BASELINE.iter().filter(|event| event.device.ip.is_some() && event.peer.is_some()) {
        let behaviour = event.values("signal.behaviour");
        if event.kind == EventKind::Flow || !behaviour.is_empty() {
            kinds
                .entry((port(event).filter(|port| *port < 32_768), behaviour))
                .or_default()
                .push(event);
        }
    }
    let (kinds, mut random) = (Vec::from_iter(kinds.into_values()), SplitMix64::new(51));
    for (name, host, rule) in ATTACKS {
        let attack = case(name);
        let own = as_host(&attack, host, host);
        let is_unrelated = |event: &&&Event| {
            own.iter().all(|one| {
                (one.peer.and_then(|peer| peer.ip), port(one))
                    != (event.peer.unwrap().ip, port(event))
            })
        };
        // Remote sessions come closest to an administrator's acts, so they are always tried.
        let chosen = kinds
            .iter()
            .filter(|kind| matches!(port(kind[0]), Some(22 | 3_389)) || random.roll(8) == 0)
            .collect::<Vec<_>>();
        for kind in chosen {
            let unrelated: Vec<_> = kind.iter().filter(is_unrelated).collect();
            let Some(act) = unrelated.get(random.roll(unrelated.len().max(1) as u64) as usize)
            else {
                continue;
            };
            let added =
                as_host(std::slice::from_ref(**act), &act.device.ip.unwrap().to_string(), host);
            let mut cluster = BASELINE.learned_with(&added);
            play(&mut cluster, &attack);
            let found = cluster.alarms();
            assert!(
                found.iter().any(|alarm| alarm.contains(rule) && alarm.contains(host)),
                "{name} after {added:?}: {found:?}"
            );
        }
    }
}

#[test]
fn an_attack_that_stays_open_never_silences_the_next() {
    let mut random = SplitMix64::new(53);
    for (name, host, rule) in ATTACKS {
        let attack = case(name);
        let by = |actor, day: u64| later(&as_host(&attack, host, actor), hours(24 * day));
        let mut cluster = BASELINE.learned();
        let days = 4 + random.roll(8);
        for day in (0..days).filter(|day| *day == 0 || random.roll(4) == 0) {
            play(&mut cluster, &[by(host, day), by("10.20.3.35", day)].concat());
        }
        // After a day, the leader reads the open attack as history.
        let now = cluster.offline.state().at();
        cluster.offline.advance(now.plus(hours(25)));
        play(&mut cluster, &by("10.20.3.37", days));
        let found = cluster.alarms();
        assert!(
            found.iter().any(|alarm| alarm.contains(rule) && alarm.contains("10.20.3.37")),
            "{name} after {days} days: {found:?}"
        );
    }
}

#[test]
fn a_harmless_change_never_raises_an_incident() {
    use super::severity::{HOSPITAL, intrusion, morning, named};

    let severities =
        |cluster: &Cluster| texts(&cluster.get("findings?rule=incident")["data"], "severity");
    let intrusion = intrusion(false);
    let mut changes =
        ["drug-library-published", "folder-moved-to-other-share", "feed-to-public-health"]
            .map(named)
            .to_vec();
    // The help desk looks at the intruder's computer, and its user moves a folder.
    changes.push(vec![flow(
        morning().plus(hours(5)),
        "10.20.0.90",
        ("10.20.3.35", 3_389, "rdp"),
        [900, 900],
    )]);
    changes.push(as_host(&changes[1], "10.20.3.33", "10.20.3.35"));
    let mut random = SplitMix64::new(54);
    for _ in 0..3 {
        let mut parts: Vec<_> = changes.iter().chain([&intrusion]).collect();
        parts.sort_by_cached_key(|_| random.roll(1_000));
        let mut cluster = HOSPITAL.learned();
        super::paging::list_host(&cluster, "10.20.0.90");
        for part in parts {
            play(&mut cluster, part);
            assert!(
                severities(&cluster).iter().all(|one| one != "critical"),
                "{:?}",
                cluster.alarms()
            );
        }
        assert_eq!(severities(&cluster), ["high"], "{:?}", cluster.alarms());
    }
}

/// Two flows or reports with the sums of one.
fn split(event: &Event, random: &mut SplitMix64) -> Vec<Event> {
    let mut parts = [
        event.clone(),
        Event { observed_at: event.observed_at.plus(Duration::from_millis(7)), ..event.clone() },
    ];
    let share = 1 + random.roll(9);
    let part = |total: u64, at: usize| [total * share / 10, total - total * share / 10][at];
    for (at, own) in parts.iter_mut().enumerate() {
        own.counters
            .iter_mut()
            .filter(|one| one.key.ends_with("bytes"))
            .for_each(|one| one.value = part(one.value, at));
        for one in own
            .attributes
            .iter_mut()
            .filter(|one| matches!(&*one.key, "signal.count" | "signal.amount"))
        {
            one.values = vec![part(one.values[0].parse().unwrap(), at).to_string()];
        }
    }
    let is_large = event.count("bytes") > Some(10_000) || !event.values("signal.count").is_empty();
    if is_large { parts.to_vec() } else { vec![event.clone()] }
}

/// Moves SSH and the calls to the internet to other ports.
fn other_ports(event: &Event, random: &mut SplitMix64) -> Vec<Event> {
    let mut event = event.clone();
    if let (Some(peer), Some(service)) = (&mut event.peer, &mut event.service)
        && event.kind == EventKind::Flow
        && (service.protocol.as_deref() == Some("ssh") || peer.ip.is_some_and(|ip| is_public(&ip)))
    {
        peer.port = Some(2_000 + random.roll(4) as u16);
        service.port = peer.port;
    }
    vec![event]
}

fn other_case(event: &Event, random: &mut SplitMix64) -> Vec<Event> {
    let mut event = event.clone();
    let names = event
        .attributes
        .iter_mut()
        .filter(|one| matches!(&*one.key, "peer.name" | "signal.object" | "dns.query"));
    for name in names.flat_map(|one| &mut one.values) {
        *name = name
            .chars()
            .map(|sign| if random.roll(2) == 0 { sign.to_ascii_uppercase() } else { sign })
            .collect();
    }
    vec![event]
}

fn over_ipv6(event: &Event, _: &mut SplitMix64) -> Vec<Event> {
    let convert = |ip: IpAddr| match ip {
        IpAddr::V4(old) => {
            let [a, b, c, d] = old.octets().map(u16::from);
            IpAddr::V6(Ipv6Addr::new(
                if is_public(&ip) { 0x2a00 } else { 0xfd00 },
                a,
                b,
                c,
                0,
                0,
                0,
                d,
            ))
        }
        IpAddr::V6(_) => ip,
    };
    let mut event = event.clone();
    event.device.ip = event.device.ip.map(convert);
    event.peer.iter_mut().for_each(|peer| peer.ip = peer.ip.map(convert));
    for object in event
        .attributes
        .iter_mut()
        .filter(|one| one.key == "signal.object")
        .flat_map(|one| &mut one.values)
    {
        *object = object.parse().map_or(object.clone(), |ip| convert(ip).to_string());
    }
    vec![event]
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn requests_ports_case_and_ip_version_do_not_change_what_is_found() {
    type Change = fn(&Event, &mut SplitMix64) -> Vec<Event>;
    let changes: [(&str, Change); 4] =
        [("split", split), ("ports", other_ports), ("case", other_case), ("IPv6", over_ipv6)];
    let found = |events: &[Event]| {
        let mut cluster = BASELINE.learned();
        play(&mut cluster, events);
        let all = cluster.list("findings?severity=medium&severity=high&severity=critical");
        BTreeSet::from_iter(
            all.iter()
                .map(|one| format!("{} {} {}", one["severity"], one["rule"], one["source"]["mac"])),
        )
    };
    let mut random = SplitMix64::new(52);
    for (name, ..) in ATTACKS {
        let attack = case(name);
        let expected = found(&attack);
        for (how, change) in changes {
            let changed: Vec<_> =
                attack.iter().flat_map(|event| change(event, &mut random)).collect();
            assert!(
                changed == attack || found(&changed) == expected,
                "{name}, {how}: {:?} for {expected:?}",
                found(&changed)
            );
        }
    }
}
