//! Proposes the smallest revision that lets blocked calls or the traffic of a violation pass.

use std::collections::BTreeSet;

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::detection::alerts::Facts;
use wardmesh_domain::state::resources::segmentation::Draft;

use crate::blocked::{Verdict, groups};
use crate::deployed::Deployed;
use crate::grant::{self, ALLOWED, Amendment};
use crate::reach::Service;
use crate::resolve::resolve;
use crate::ruleset::Ruleset;
use crate::sample_of;
use crate::services::{keys, next_ports};
use crate::traffic::{Conversation, History};

/// Whether findings of a rule are about traffic that a policy could allow.
pub fn applies_to(rule: &str) -> bool {
    rule == RuleName::PolicyInterruption || rule == RuleName::PolicyViolated
}

/// The blocked calls behind an interruption.
pub fn interrupted<'a>(deployed: &Deployed, history: &'a History<'_>) -> Vec<&'a Conversation> {
    let all = groups(deployed, history).into_iter();
    all.filter(|one| one.key.verdict == Verdict::Interruption).flat_map(|one| one.calls).collect()
}

/// The conversations of the flow that a finding names.
pub fn named<'a>(facts: &Facts, history: &'a History<'_>) -> Vec<&'a Conversation> {
    let ends = [facts.source, facts.peer].map(|end| end?.ip);
    let is_named = |one: &&Conversation| {
        let (source, destination) = one.direction.order(one.address, one.peer.ip);
        ends == [Some(source), Some(destination)]
            && (facts.ports.contains(&one.port) || facts.ports.is_empty() && one.port == 0)
    };
    history.conversations.iter().filter(is_named).collect()
}

/// Adds an entry for each blocked service to `latest`. `cause` is the ID of a finding or of a group of calls.
/// `sites` get an empty binding of each new role.
pub fn propose(
    latest: &Draft,
    cause: &str,
    calls: &[&Conversation],
    history: &History<'_>,
    sites: &[SiteId],
) -> Result<Draft, String> {
    let site = &history.site.id;
    if calls.is_empty() {
        return Err(format!(
            "the rules at {site} block none of this traffic: check the server and the loaded rules"
        ));
    }
    if calls.iter().all(|one| one.is_bystander) {
        return Err(format!(
            "these are a computer's calls, and a rule for them would hold for all equipment: at {site}, make the computer an exception, or give it another address"
        ));
    }
    let rules = Ruleset::new(&latest.definition, &resolve(&latest.definition, history).0);
    let is_blocked = |one: &&&Conversation| {
        !one.is_bystander
            && rules.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_some()
    };
    let mut amended = Amendment { definition: latest.definition.clone(), site, sites };
    let mut allowed = BTreeSet::new();
    for one in calls.iter().filter(is_blocked) {
        for (direction, protocol, ports, peer) in keys(one, next_ports(one)) {
            let service = Service { protocol: Some(protocol), ports };
            let peer = peer.unwrap_or_else(|| {
                let role = grant::role(ALLOWED, direction, service);
                amended.bind(&role, &[one.peer_ip().into()]);
                role
            });
            amended.allow(direction, service, peer, &format!("allowed for {cause}"));
        }
        allowed.insert(one.describe());
    }
    if allowed.is_empty() {
        let name =
            calls.iter().filter(|one| one.peer.external).find_map(|one| one.totals.names.first());
        let lasting = name.map(|name| {
            format!(". That lasts until {name} moves again; at the level boundary, the answer dns:{name}=internet opens its port for good")
        });
        return Err(format!(
            "the latest revision allows this traffic with today's addresses: simulate and approve it again at {site}, and load the rules{}",
            lasting.unwrap_or_default()
        ));
    }
    amended.definition.check()?;
    let allowed = sample_of(allowed, usize::MAX);
    Ok(Draft {
        definition: amended.definition,
        target: latest.target.clone(),
        origin: format!("proposed from {cause}"),
        warnings: vec![format!(
            "This revision allows at {site}: {allowed}. Check that each is needed."
        )],
    })
}
