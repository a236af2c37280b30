//! Compares deployed rules with a site's present traffic and addresses, and with the equipment's listing.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::Severity;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_domain::state::resources::segmentation::{Direction, Drift, Peer, Protocol, Verdict};
use wardmesh_inventory::host_kinds::is_dhcp_client;

use crate::alerts::{alert, with_flows};
use crate::deployed::Deployed;
use crate::ipv6::Cover;
use crate::mitigation::untrusted_exemptions;
use crate::monitor::{Ended, Report};
use crate::resolve::refreshed;
use crate::roles::Derived;
use crate::ruleset::Ruleset;
use crate::selection::is_equipment;
use crate::site::{Devices, Site};
use crate::traffic::{Conversation, History};
use crate::{networks, sample};

/// Each cause of drift has a finding of its own.
#[derive(Clone, Copy)]
pub(super) enum Cause {
    Leaks,
    Addresses,
    Exemptions,
    Listing,
    Export,
}

impl Cause {
    pub(super) const ALL: [Self; 5] =
        [Self::Leaks, Self::Addresses, Self::Exemptions, Self::Listing, Self::Export];

    const fn suffix(self) -> &'static str {
        match self {
            Self::Leaks => "",
            Self::Addresses => ", addresses",
            Self::Exemptions => ", exemptions",
            Self::Listing => ", listing",
            Self::Export => ", export",
        }
    }

    pub(super) fn key(self, policy: &str, site: &SiteId) -> AlertKey {
        AlertKey::new(
            RuleName::PolicyDrift,
            Some(site.clone()),
            &format!("{policy}{}", self.suffix()),
        )
    }

    pub(super) fn is_of(self, key: &AlertKey) -> bool {
        key.rule == RuleName::PolicyDrift && key.key.ends_with(self.suffix())
    }
}

/// The harm that rules can do if release 0.6.0 or an earlier one exported them.
fn export_fault(deployed: &Deployed) -> Option<(Severity, &'static str)> {
    let is_block = deployed.policy.content.target.finding.is_some();
    Some(match deployed.format.map(|format| format.name) {
        Some("aerleon-stateful") => (
            Severity::High,
            "its allowing rules override the firewall's own, and on a FortiGate it overwrote existing policies",
        ),
        _ if deployed.rules().spares_routers() => {
            (Severity::High, "it drops VRRP and the routers' other protocols")
        }
        Some("nftables" | "suricata") if is_block => {
            (Severity::High, "it leaves the offender's open connections working")
        }
        Some("cisco-acl") => {
            (Severity::Medium, "its permits override the interface's own entries, if it had any")
        }
        None => {
            (Severity::Medium, "its format is not known, and some formats overrode existing rules")
        }
        Some(_) => return None,
    })
}

/// Forbidden conversations that were answered or reset after the confirmation.
fn leaks<'a>(deployed: &Deployed, history: &'a History<'_>) -> Vec<&'a Conversation> {
    let Deployed { deployment, format, .. } = deployed;
    let site = history.site;
    let definition = deployed.definition();
    // The loaded rules are those of the approval, of today's export, or in between.
    let versions = [
        deployed.rules(),
        Ruleset::new(definition, &refreshed(deployment.resolution.clone(), site)),
    ];
    // A list on the switch port lets the call arrive, and drops only its acceptance.
    let drops_calls = format.is_none_or(|format| !format.is_port_acl());
    let has_passed = |one: &Conversation| {
        let is_reset = one.protocol == Protocol::TCP && one.totals.last_reply > deployment.at;
        one.answered || is_reset && drops_calls
    };
    // A name's new address is outside the deployed rules, but not forbidden by the policy.
    let is_named = |one: &Conversation| {
        let mut allowed = definition.entries.iter().filter(|entry| {
            entry.action == Verdict::Allow
                && entry.covers(Direction::Outbound, one.protocol, one.port)
        });
        allowed.any(|entry| matches!(&entry.peer, Peer::Name(name) if one.totals.names.contains(name.as_str())))
    };
    // A computer's connection may have been open when the rules were loaded.
    let is_older = |one: &Conversation| {
        one.answered && history.has_computer(one) && one.totals.first <= deployment.at
    };
    let is_local = |one: &Conversation| {
        history.networks().is_some() && site.may_share_link(one.address, one.peer.ip)
    };
    let leaked = history.conversations.iter().filter(|one| {
        has_passed(one)
            && versions.iter().all(|rules| rules.forbids_after(one, deployment.at))
            && !is_named(one)
            && !is_older(one)
            && !is_local(one)
    });
    leaked.collect()
}

/// An address that the rules now get wrong.
struct Move {
    /// The device that the rules meant.
    device: DeviceId,
    is_peer: bool,
    /// No drift has reported it, and it has changed what the rules protect.
    is_news: bool,
    severity: Severity,
    text: String,
}

/// The single peers, stations and exceptions of the rules, with their holders at the approval. A level's wide roles
/// hold hosts that the devices never talk to, so their addresses do not count.
fn single_peers(deployed: &Deployed) -> BTreeMap<IpAddr, DeviceId> {
    let resolution = &deployed.deployment.resolution;
    let rules = deployed.rules();
    let exceptions = networks::exceptions_role();
    let mut peers = rules.deciding_peers();
    peers.retain(|peer| peer.is_bindable() && Derived::of(peer).is_none());
    peers.insert(&exceptions);
    let prefixes = peers.into_iter().filter_map(|peer| resolution.peers.get(peer)).flatten();
    let hosts = prefixes.filter_map(|prefix| prefix.host());
    hosts.filter_map(|ip| Some((ip, *resolution.owners.get(&ip)?))).collect()
}

/// A host's name, or its MAC address if it is named only by `ip`.
fn name_beside(site: &Site, device: DeviceId, ip: IpAddr) -> String {
    let name = site.name(device);
    let mac = site.host(device).and_then(|host| host.mac()).filter(|_| name == ip.to_string());
    mac.map_or(name, |mac| mac.to_string())
}

fn moves(deployed: &Deployed, site: &Site) -> BTreeMap<IpAddr, Move> {
    let deployment = &deployed.deployment;
    let devices = &deployment.resolution.devices;
    let is_allow_list = deployed.definition().default == Verdict::Deny;
    let mut moves = BTreeMap::new();
    for (&ip, &device) in devices.iter().chain(&single_peers(deployed)) {
        let Some(now) = site.holder(ip).filter(|now| now.id != site.whole_of(device)) else {
            continue;
        };
        let is_peer = !devices.contains_key(&ip);
        let is_trapped = !is_peer && !is_equipment(now);
        let is_lease = site.host(device).is_none_or(is_dhcp_client);
        let is_grave = if is_peer { !is_lease } else { is_trapped && is_allow_list };
        let effect = if is_trapped { ", which is now under these rules" } else { "" };
        let heir = if is_trapped { site.described_at(ip) } else { name_beside(site, now.id, ip) };
        let text = format!("{ip} passed from {} to {heir}{effect}", name_beside(site, device, ip));
        let severity = if is_grave { Severity::Medium } else { Severity::Low };
        moves.insert(ip, Move { device, is_peer, is_news: true, severity, text });
    }
    let with_ipv6 = deployed.with_ipv6(site, Cover::KnownAddresses);
    let protected: Devices = deployment.protected.iter().map(|id| site.whole_of(*id)).collect();
    for device in deployed.devices(site) {
        let is_covered =
            |ip: &IpAddr| devices.contains_key(ip) || ip.is_ipv6() && with_ipv6.contains(&device);
        for ip in site.addresses(device).iter().filter(|ip| !is_covered(ip)) {
            moves.entry(*ip).or_insert_with(|| Move {
                device,
                is_peer: false,
                is_news: protected.contains(&device),
                severity: Severity::Low,
                text: format!("{} now uses {ip}", site.name(device)),
            });
        }
    }
    for (ip, one) in &mut moves {
        one.is_news &= deployment.moved.binary_search(ip).is_err();
    }
    moves
}

/// The alerts about one deployment.
struct Reporter<'a> {
    deployed: &'a Deployed,
    site: &'a Site,
    now: Timestamp,
}

impl Reporter<'_> {
    /// `deployed policy 'pumps'`.
    fn subject(&self) -> String {
        let policy = &self.deployed.policy;
        format!("deployed {} '{}'", policy.content.target.kind(), policy.name)
    }

    fn alert(&self, cause: Cause, severity: Severity, title: String) -> Alert {
        let policy = &self.deployed.policy;
        let mut alert = alert(RuleName::PolicyDrift, policy, self.site, severity, title, self.now);
        alert.key = cause.key(&policy.name, &self.site.id);
        alert
    }

    fn ended(&self, cause: Cause, as_of: Option<Timestamp>) -> Ended {
        Ended { key: cause.key(&self.deployed.policy.name, &self.site.id), as_of }
    }

    fn leaks(&self, leaks: &[&Conversation]) -> Option<Alert> {
        let title =
            format!("Traffic that the {} forbids was answered at {}", self.subject(), self.site.id);
        with_flows(self.alert(Cause::Leaks, Severity::High, title), leaks, self.site)
    }

    fn listing(&self) -> Option<Alert> {
        let checked_at = self.deployed.check.as_ref().filter(|one| one.is_missing)?.checked_at?;
        let title =
            format!("The rules of the {} are not loaded at {}", self.subject(), self.site.id);
        let mut alert = self.alert(Cause::Listing, Severity::High, title);
        alert.at = checked_at;
        Some(alert)
    }

    fn export(&self) -> Option<Alert> {
        let is_loaded = self.deployed.is_uncorrected && !self.deployed.is_missing();
        let (severity, fault) = is_loaded.then(|| export_fault(self.deployed))??;
        let title =
            format!("Export and load the {} again at {}: {fault}", self.subject(), self.site.id);
        Some(self.alert(Cause::Export, severity, title))
    }

    /// The gravest moves come first. Any move ends a patch's mitigation, which makes it at least medium.
    fn moves(&self, mut news: Vec<&Move>, is_mitigating: bool) -> Option<Alert> {
        news.sort_by_key(|one| std::cmp::Reverse(one.severity));
        let least = if is_mitigating { Severity::Medium } else { Severity::Low };
        let severity = news.first()?.severity.max(least);
        let changes = sample(news.iter().map(|one| &one.text));
        let title =
            format!("Addresses in the {} changed at {}: {changes}", self.subject(), self.site.id);
        let mut alert = self.alert(Cause::Addresses, severity, title);
        alert
            .devices
            .extend(Devices::from_iter(news.iter().map(|one| self.site.whole_of(one.device))));
        Some(alert)
    }

    fn exemptions(&self) -> Option<Alert> {
        let resolution = refreshed(self.deployed.deployment.resolution.clone(), self.site);
        let reason = untrusted_exemptions(self.deployed.definition(), &resolution, self.site)?;
        let title =
            format!("The {} no longer mitigates at {}: {reason}", self.subject(), self.site.id);
        let mut alert = self.alert(Cause::Exemptions, Severity::High, title);
        alert.devices.extend(self.deployed.devices(self.site));
        Some(alert)
    }
}

impl Report {
    pub(super) fn add_drift(&mut self, deployed: &Deployed, history: &History<'_>, now: Timestamp) {
        let Deployed { policy, deployment, .. } = deployed;
        let site = history.site;
        let reporter = Reporter { deployed, site, now };
        let is_mitigating =
            policy.content.target.advisory.is_some() && !deployment.protected.is_empty();
        let moves = moves(deployed, site);
        let news: BTreeMap<_, _> = moves.iter().filter(|(_, one)| one.is_news).collect();

        // Each of these voids all of the rules.
        let leaks = reporter.leaks(&leaks(deployed, history));
        let exemptions = is_mitigating.then(|| reporter.exemptions()).flatten();
        let listing = reporter.listing();
        let is_void = leaks.is_some() || exemptions.is_some() || deployed.is_missing();
        for (cause, alert, as_of) in [
            (Cause::Leaks, leaks, Some(deployment.at)),
            (Cause::Exemptions, exemptions, Some(deployment.at)),
            (Cause::Listing, listing, None),
            (Cause::Export, reporter.export(), None),
        ] {
            self.ended.extend(alert.is_none().then(|| reporter.ended(cause, as_of)));
            self.alerts.extend(alert);
        }
        self.alerts.extend(reporter.moves(news.values().copied().collect(), is_mitigating));
        self.ended.extend(moves.is_empty().then(|| reporter.ended(Cause::Addresses, None)));
        self.coverage.extend(deployed.new_coverage(site, is_void));

        // A stranger at a known peer's address reaches the flaw of every device.
        let affects_all = is_void || is_mitigating && news.values().any(|one| one.is_peer);
        let own = news.values().filter(|one| !one.is_peer);
        let moved: Devices = own.map(|one| site.whole_of(one.device)).collect();
        let mut unprotected = deployment.protected.clone();
        unprotected.retain(|id| affects_all || moved.contains(&site.whole_of(*id)));
        if !unprotected.is_empty() || !news.is_empty() || is_void && !deployment.drifted {
            self.drifts.push(Drift {
                name: policy.name.clone(),
                site: site.id.clone(),
                confirmed_at: deployment.at,
                unprotected,
                moved: news.into_keys().copied().collect(),
            });
        }
    }
}
