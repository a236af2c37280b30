//! Words the alerts about policies.

use std::collections::BTreeSet;
use std::net::IpAddr;

use wardmesh_common::id::DeviceId;
use wardmesh_common::net::Transport;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::Severity;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Endpoint, Facts};
use wardmesh_domain::state::resources::segmentation::{Family, Protocol, Revision};

use crate::deployed::Deployed;
use crate::interruption::{Call, Ground, Outcome, is_vital};
use crate::rulesets::rollback;
use crate::sample_of;
use crate::site::{Devices, Site};
use crate::traffic::Conversation;

/// The addresses in one member of a finding's details, which holds 1,000 bytes, and the number of such members.
const PEERS_IN_DETAIL: usize = 23;
const PEER_DETAILS_MAX: usize = 24;

/// One alert for a policy's interrupted calls. It describes the most severe, and of those the latest, and names every peer.
pub(super) fn interruption(deployed: &Deployed, all: &[Call<'_>], site: &Site) -> Option<Alert> {
    let is_critical = |one: &Call<'_>| {
        let mut ends = one.conversation.peer.device.into_iter().chain([one.conversation.device]);
        one.is_cut() && ends.any(|id| is_vital(site, id))
    };
    let last = |one: &Call<'_>| one.conversation.totals.last_silent;
    let first = all.iter().max_by_key(|one| (is_critical(one), one.is_cut(), last(one)))?;
    let policy = &deployed.policy;
    let kind = policy.content.target.kind();
    let name = &policy.name;
    let title = match first.outcome {
        Outcome::Cut(Ground::CareHost) => {
            format!("The deployed {kind} '{name}' cuts off care traffic at {}", site.id)
        }
        Outcome::Cut(_) => {
            format!("The deployed {kind} '{name}' may cut off care traffic at {}", site.id)
        }
        _ => {
            format!("Allowed calls go unanswered under the deployed {kind} '{name}' at {}", site.id)
        }
    };
    let severity = if is_critical(first) { Severity::Critical } else { Severity::High };
    let mut alert = with_flows(
        alert(RuleName::PolicyInterruption, policy, site, severity, title, Timestamp::EPOCH),
        &[first.conversation],
        site,
    )?;
    alert.at = all.iter().map(last).max()?;
    alert.devices =
        all.iter().map(|one| one.conversation.device).collect::<Devices>().into_iter().collect();
    let peers: BTreeSet<_> = all.iter().map(|one| one.conversation.peer.ip).collect();
    if peers.len() > 1 {
        alert.title += &format!(", and {}", counted(peers.len() as u64 - 1, "more peer"));
    }
    let details = [
        ("address", first.conversation.peer.ip.to_string()),
        ("likely_rule", first.likely_rule()),
        ("rollback", rollback(deployed.format, name, &site.id)),
    ];
    alert.detail.extend(details.map(|(key, value)| (key.to_owned(), value)));
    if let Outcome::Cut(ground) = first.outcome {
        alert.detail.insert("reason".to_owned(), ground.text().to_owned());
    }
    alert.detail.extend(peer_details(&Vec::from_iter(peers)));
    Some(alert)
}

/// `peers`, `peers_2` and so on. The last one counts the addresses that do not fit.
fn peer_details(peers: &[IpAddr]) -> impl Iterator<Item = (String, String)> {
    let starts = (0..peers.len()).step_by(PEERS_IN_DETAIL).take(PEER_DETAILS_MAX);
    starts.zip(1..).map(|(start, number)| {
        let key = if number == 1 { "peers".to_owned() } else { format!("peers_{number}") };
        let most = if number == PEER_DETAILS_MAX { peers.len() } else { PEERS_IN_DETAIL };
        (key, sample_of(peers[start..].iter().take(most), PEERS_IN_DETAIL))
    })
}

pub(super) fn alert(
    rule: RuleName,
    policy: &Revision,
    site: &Site,
    severity: Severity,
    title: String,
    at: Timestamp,
) -> Alert {
    let mut alert =
        Alert::new(AlertKey::new(rule, Some(site.id.clone()), &policy.name), severity, title, at);
    alert.detail = [
        ("policy".to_owned(), policy.name.clone()),
        ("revision".to_owned(), policy.number.to_string()),
    ]
    .into();
    alert
}

/// Adds the devices of some flows and the facts of the latest; `None` without flows.
pub(super) fn with_flows(mut alert: Alert, flows: &[&Conversation], site: &Site) -> Option<Alert> {
    let latest = flows.iter().max_by_key(|one| one.totals.last)?;
    let end = |device: Option<DeviceId>, ip| Some(Endpoint { device, ip: Some(ip), mac: None });
    let (source, peer) = latest
        .direction
        .order(end(Some(latest.device), latest.address), end(latest.peer.device, latest.peer.ip));
    let transport = match latest.protocol {
        Protocol::TCP => Transport::Tcp,
        Protocol::UDP => Transport::Udp,
        Protocol::ICMP => Transport::Icmp,
        other => Transport::Other(other.number(Family::V4)),
    };
    let ports = Vec::from_iter(latest.protocol.has_ports().then_some(latest.port));
    let text = format!("{}, {}", site.name(latest.device), latest.describe());
    alert.at = latest.totals.last;
    alert.title = format!("{}: {text}", alert.title);
    alert.facts = Facts {
        source,
        peer,
        transport: Some(transport),
        ports,
        protocol: latest.totals.application.as_deref().map(str::to_owned),
    };
    alert.devices = flows.iter().map(|one| one.device).collect::<Devices>().into_iter().collect();
    alert.detail.insert("latest".to_owned(), text);
    Some(alert)
}
