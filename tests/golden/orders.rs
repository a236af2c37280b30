//! Batches of several sensors may arrive in any order and be cut anywhere: what is agreed on stays the same.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::id::TenantId;
use wardmesh_common::random::SplitMix64;
use wardmesh_common::testkit::sized;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_sensor::capture::LinkType;
use wardmesh_simulator::Scenario;

use crate::agreed::{Agreed, read};

/// Orders that are tried; the first is site after site.
fn orders() -> u64 {
    sized(4, 12)
}

/// The sites, and how far into the capture an intruder comes to each, per mille.
const SITES: [(&str, u32); 3] = [("a", 700), ("b", 100), ("c", 400)];

/// What people see of the state: minted ids and log positions aside.
fn seen(state: &State) -> BTreeSet<String> {
    let tenant = TenantId::default_tenant();
    let devices = state.devices(&tenant, None).map(|device| {
        let fields = Field::ALL.iter().map(|field| {
            let values: BTreeSet<_> = device.values(*field).into_iter().collect();
            format!("{field} {values:?} {:?}", device.best(*field).map(|known| &known.value))
        });
        let sites: BTreeSet<_> = device
            .sites
            .iter()
            .map(|at| format!("{} {:?} {} {}", at.site, at.visits, at.events, at.first_seen))
            .collect();
        let ips: BTreeSet<_> = device.ips.iter().map(|known| known.ip).collect();
        let fields: Vec<_> = fields.collect();
        format!("{} {ips:?} {sites:?} {} {fields:?}", device.identity, device.packets)
    });
    // Whether sensors are heard in time is no matter of events.
    let of_events = |rule: &str| !rule.starts_with("sensor-") && rule != "site-blind";
    let findings = state.findings(&tenant, None).filter(|finding| of_events(&finding.rule));
    let findings = findings.map(|finding| {
        let rule = &finding.rule;
        let subject =
            state.devices(&tenant, None).fold(finding.cause.subject.clone(), |subject, device| {
                subject.replace(&device.id.to_string(), &device.identity.to_string())
            });
        let (first, last) = (finding.first_seen, finding.last_seen);
        let (title, count, detail) = (&finding.title, finding.count, &finding.detail);
        format!("{rule} {subject} {title} {count} {first} {last} {:?} {detail:?}", finding.severity)
    });
    let joined = state.devices(&tenant, None).filter(|device| !state.parts_of(device).is_empty());
    let joined = joined.map(|device| {
        let parts = state.parts_of(device).iter().filter_map(|id| state.device(&tenant, *id));
        let all: BTreeSet<_> =
            parts.chain([device]).map(|part| part.identity.to_string()).collect();
        format!("one are {all:?}")
    });
    devices.chain(findings).chain(joined).collect()
}

/// One order of the same events: each sensor's own stays, all else is left to chance.
fn told(events: &[Vec<Event>], order: u64) -> BTreeSet<String> {
    let latest = events.iter().flatten().map(|event| event.observed_at).max().unwrap();
    let mut agreed = Agreed::at(&SITES.map(|(site, _)| site), latest.plus(Duration::from_secs(60)));
    let (mut dice, mut next) = (SplitMix64::new(order), [0_usize; SITES.len()]);
    while let Some(first) = (0..SITES.len()).find(|site| next[*site] < events[*site].len()) {
        let drawn = dice.below(SITES.len() as u64) as usize;
        let is_left = next[drawn] < events[drawn].len();
        let site = if order > 0 && is_left { drawn } else { first };
        let length = 1 + dice.below(400) as usize;
        let until = (next[site] + length).min(events[site].len());
        agreed.tell(site, &events[site][next[site]..until]);
        next[site] = until;
        if order > 0 && dice.below(20) == 0 {
            agreed.cluster.settle();
        }
    }
    agreed.cluster.settle();
    seen(&agreed.cluster.state())
}

#[test]
fn any_order_of_batches_gives_the_same_devices_findings_and_campaigns() {
    let of_site = |(site, comes): (&str, u32)| {
        let frames = Scenario::of_site(site, 7).with_intruder(comes);
        read(frames.map(|(at, bytes)| (at, LinkType::Ethernet, bytes)))
    };
    let events: Vec<_> = SITES.into_iter().map(of_site).collect();
    let expected = told(&events, 0);
    for rule in ["campaign", "identity-moved", "identity-concurrent", "host-scan"] {
        assert!(expected.iter().any(|one| one.starts_with(rule)), "no {rule}");
    }
    for order in 1..orders() {
        let found = told(&events, order);
        let differing: Vec<_> = expected.symmetric_difference(&found).take(4).collect();
        assert!(differing.is_empty(), "order {order}: {differing:#?}");
    }
}
