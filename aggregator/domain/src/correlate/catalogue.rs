//! Severity, grouping and wording of sensor signals and baseline deviations, from apply version 2.

use super::Severity::{self, High, Low, Medium};
use Grouping::{Act, Site, Source};

/// The unit that gets a finding of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Grouping {
    /// Each source. Sources at several sites can form a campaign.
    Act,
    /// Each source.
    Source,
    /// Each site.
    Site,
}

/// A signal or deviation.
#[derive(Debug)]
pub struct Definition {
    pub(crate) name: &'static str,
    pub(crate) severity: Severity,
    grouping: Grouping,
    /// The end of the title. `{ports}`, `{peer}` and `{protocol}` stand for facts.
    pub(crate) phrase: &'static str,
}

impl Definition {
    /// Whether it is a hostile act, which can move from site to site.
    pub fn is_act(&self) -> bool {
        self.grouping == Act
    }

    pub(crate) fn is_per_source(&self) -> bool {
        self.grouping != Site
    }
}

const fn rule(
    name: &'static str,
    severity: Severity,
    grouping: Grouping,
    phrase: &'static str,
) -> Definition {
    Definition { name, severity, grouping, phrase }
}

const CATALOGUE: &[Definition] = &[
    rule("address-conflict", Medium, Site, "claimed an IP address that is in use"),
    rule("arp-poisoning", High, Act, "poisoned ARP caches"),
    rule("arp-scan", Medium, Act, "scanned its subnet with ARP"),
    rule("class-changed", Medium, Site, "changed class or vendor"),
    rule("cleartext-credentials", Medium, Site, "sent credentials in cleartext"),
    rule(
        "clinical-data-in-clear",
        High,
        Source,
        "exchanged unencrypted {protocol} with {peer} on the internet",
    ),
    rule("dicom-refusals", Medium, Act, "had repeated DICOM associations rejected by {peer}"),
    rule("dicom-title-sweep", High, Act, "guessed DICOM AE titles on {ports} of {peer}"),
    rule("hard-coded-peer", High, Site, "contacted a known hard-coded address"),
    rule("host-scan", High, Act, "scanned {ports} on many hosts"),
    rule("inventory-full", High, Site, "were refused or evicted: the inventory is full"),
    rule("legacy-protocol", Low, Site, "used an insecure legacy protocol"),
    rule("name-spoofing", High, Act, "spoofed LLMNR or NetBIOS name responses"),
    rule("new-device", Low, Site, "appeared for the first time"),
    rule("new-model", Low, Site, "introduced a model that is new to the fleet"),
    rule("new-outside-peer", Medium, Site, "contacted an internet host that is new to the fleet"),
    rule("new-service", Medium, Site, "used a new protocol or port"),
    rule("new-site-peer", Low, Site, "contacted an internet host that is new to the site"),
    rule("new-tls-client", Low, Site, "used a TLS client that is new to the fleet"),
    rule("other-dns-servers", High, Act, "advertised unexpected DNS servers"),
    rule("policy-violated", Medium, Site, "violated a network policy"),
    rule("port-scan", High, Act, "scanned many ports of {peer}"),
    rule("pump-server-changed", High, Act, "changed its pump server to {peer}"),
    rule("retired-device", Medium, Site, "remained active after retirement"),
    rule("second-dhcp-server", High, Act, "acted as an unexpected DHCP server"),
    rule("second-router", High, Act, "advertised an unexpected router"),
    rule("suricata-alert", Medium, Source, "triggered a Suricata alert"),
];

pub fn find(name: &str) -> Option<&'static Definition> {
    CATALOGUE.iter().find(|definition| definition.name == name)
}
