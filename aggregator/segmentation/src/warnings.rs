//! The warnings about a policy's rules, as values with their hosts. A simulation stores their sentences.

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::Prefix;
use wardmesh_inventory::services::needs::ClassNeed;

use crate::needs::Need;
use crate::{sample, sample_of};

/// Precedes a warning about what may be blocked in future. This is a stored format.
const FORECAST_MARK: &str = "Forecast: ";

/// Follows [`FORECAST_MARK`] in the sentence of an open need, and precedes its name. This is a stored format.
const OPEN_NEED: &str = "Open need ";

/// Begins the sentence about too few days of traffic. This is a stored format.
pub(super) const SHORT_HISTORY: &str = "Short history at ";

/// The hosts that a sentence about admitted hosts names.
const NAMED_MAX: usize = 64;

#[derive(Clone, Debug)]
pub enum Kind {
    /// With the number of later flows that rules from the first half of the history block.
    NewTraffic(u64),
    MovingAddress,
    LeasedPeers,
    UnseenPath,
    OtherSites,
    OpenNeed(&'static Need),
    /// Only some hosts of a network may use some services.
    LimitedNetwork(Prefix, String),
    /// With the doubt and its remedy.
    Undecided(String),
    LeasedDevices,
    Computers,
    SharedAddresses,
    Ipv6Open,
    CareNetworks,
    OtherHosts(Prefix),
    FlatNetwork,
    ClosedSubnets,
    NetworksWithoutZone,
    NewNetwork,
    FirstStep,
    NoOfficeZone,
    /// With the networks that may use its services.
    WideOpen(String),
    ExceptedEquipment,
}

#[derive(Clone, Debug)]
pub struct Warning {
    pub kind: Kind,
    /// The hosts, networks or services that it is about.
    pub hosts: Vec<String>,
}

/// A parsed warning sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sentence<'a> {
    /// A part of the forecast to which an approver gives an answer under `name`.
    OpenNeed {
        name: &'a str,
        question: &'a str,
    },
    /// Another part of the forecast.
    Forecast,
    /// The simulation had fewer days of traffic than recommended.
    ShortHistory,
    Other,
}

/// The fixed words of a kind.
struct Label {
    name: &'static str,
    /// Begins the stored sentence.
    mark: &'static str,
    headline: &'static str,
}

impl Kind {
    /// The warning, if it is about anything.
    pub(super) fn about(self, hosts: impl IntoIterator<Item = impl ToString>) -> Option<Warning> {
        let hosts: Vec<_> = hosts.into_iter().map(|one| one.to_string()).collect();
        (!hosts.is_empty()).then_some(Warning { kind: self, hosts })
    }

    pub(super) const fn alone(self) -> Warning {
        Warning { kind: self, hosts: Vec::new() }
    }

    #[rustfmt::skip]
    const fn label(&self) -> Label {
        let (name, mark, headline) = match self {
            Self::NewTraffic(_) => ("new-traffic", FORECAST_MARK, "More new traffic is likely"),
            Self::MovingAddress => ("moving-address", FORECAST_MARK, "Some servers may move to addresses that are blocked"),
            Self::LeasedPeers => ("leased-address", FORECAST_MARK, "Some hosts that they use may change address: reserve it"),
            Self::UnseenPath => ("unseen-path", FORECAST_MARK, "No sensor sees the traffic inside the devices' subnet"),
            Self::OtherSites => ("other-sites", FORECAST_MARK, "The same models use further services at other sites"),
            Self::OpenNeed(_) => ("open-need", FORECAST_MARK, "A question is open"),
            Self::LimitedNetwork(..) => ("limited-network", FORECAST_MARK, "Only some hosts of a network are allowed"),
            Self::Undecided(_) => ("undecided-host", "Decide: ", "A doubtful host needs a decision"),
            Self::LeasedDevices => ("leased-devices", "", "Their addresses may change: cover their networks"),
            Self::Computers => ("computers", "", "The rules also apply to computers in these networks"),
            Self::SharedAddresses => ("shared-address", "", "Some addresses stand for several hosts"),
            Self::Ipv6Open => ("ipv6-open", "", "IPv6 stays open"),
            Self::CareNetworks => ("care-networks", "Boundary: ", "It does not stop a compromised server or device"),
            Self::OtherHosts(_) => ("other-hosts", "Boundary: ", "A care network also admits other hosts"),
            Self::FlatNetwork => ("flat-network", "Boundary: ", "The devices share their subnet with other hosts"),
            Self::ClosedSubnets => ("closed-subnets", "Boundary: ", "A new device in the devices' own subnet is blocked"),
            Self::NetworksWithoutZone => ("networks-without-zone", "Boundary: ", "Some care networks are inferred: confirm their zones"),
            Self::NewNetwork => ("new-network", "Boundary: ", "A new ward needs a zone and a new export"),
            Self::FirstStep => ("first-step", "Contain: ", "This is a first step: other ports stay open"),
            Self::NoOfficeZone => ("no-office-zone", "Contain: ", "No network has the zone office or guest"),
            Self::WideOpen(_) => ("wide-open", "", "Whole networks may log on to the devices"),
            Self::ExceptedEquipment => ("excepted-equipment", "", "Some exceptions are medical equipment, which stays unprotected"),
        };
        Label { name, mark, headline }
    }
}

impl Warning {
    pub const fn name(&self) -> &'static str {
        self.kind.label().name
    }

    pub const fn headline(&self) -> &'static str {
        self.kind.label().headline
    }

    /// Whether the rules leave open what they are meant to close.
    pub const fn is_severe(&self) -> bool {
        matches!(self.kind, Kind::WideOpen(_) | Kind::ExceptedEquipment)
    }

    /// Whether the approval asks about it.
    pub const fn is_question(&self) -> bool {
        matches!(self.kind, Kind::OpenNeed(_) | Kind::LimitedNetwork(..))
    }

    /// The text as a simulation stores it.
    pub fn sentence(&self, site: &SiteId) -> String {
        format!("{}{}", self.kind.label().mark, self.text(site))
    }

    /// Reads a stored sentence back. Nothing else may depend on its words.
    pub fn read(sentence: &str) -> Sentence<'_> {
        if sentence.starts_with(SHORT_HISTORY) {
            return Sentence::ShortHistory;
        }
        let Some(text) = Self::forecast(sentence) else { return Sentence::Other };
        match text.strip_prefix(OPEN_NEED).and_then(|rest| rest.split_once(": ")) {
            Some((name, question)) => Sentence::OpenNeed { name, question },
            None => Sentence::Forecast,
        }
    }

    /// The [`Self::text`] of a stored sentence, if it is about what may be blocked in future.
    pub fn forecast(sentence: &str) -> Option<&str> {
        sentence.strip_prefix(FORECAST_MARK)
    }

    pub fn text(&self, site: &SiteId) -> String {
        let some = sample(&self.hosts);
        let many = sample_of(&self.hosts, NAMED_MAX);
        match &self.kind {
            Kind::NewTraffic(flows) => format!(
                "Rules from the first half of the history at {site} would have blocked {flows} later flows, so more new traffic is likely: {some}."
            ),
            Kind::MovingAddress => format!(
                "Rules hold only the addresses that were seen at {site}, and these servers may move to others: {some}."
            ),
            Kind::LeasedPeers => format!(
                "These peers at {site} have leased addresses, and are blocked if those change, so reserve them: {some}."
            ),
            Kind::UnseenPath => format!(
                "Switch port rules are unavailable at {site}, because traffic inside these subnets is not monitored: {some}."
            ),
            Kind::OtherSites => format!(
                "The same models use these services at other sites, and the rules block them at {site}: {some}."
            ),
            Kind::OpenNeed(need) => {
                let ClassNeed { name, question, .. } = &***need;
                let servers = match self.hosts.is_empty() {
                    true => String::new(),
                    false => format!(" These hosts serve it for others: {some}."),
                };
                format!(
                    "{OPEN_NEED}{name}: {question} The rules at {site} may block that.{servers}"
                )
            }
            Kind::LimitedNetwork(network, services) => format!(
                "In {network} at {site}, {services} is open only for {some}. Another host there is blocked, unless the answer for {network} is 'network'."
            ),
            Kind::Undecided(reason) => format!("{some} at {site} {reason}."),
            Kind::LeasedDevices => format!(
                "These devices at {site} have leased addresses, and the rules stay with an address that another host gets, so reserve them or cover their networks: {some}."
            ),
            Kind::Computers => format!(
                "These hosts at {site} are not known to be equipment, so their traffic is not learned, and they may lose remote support. Name those that are equipment, make exceptions of computers with fixed addresses, and learn again: {many}."
            ),
            Kind::SharedAddresses => format!(
                "These addresses at {site} are shared, so their rules hold for every host behind them: {many}."
            ),
            Kind::Ipv6Open => format!(
                "IPv6 stays open at {site} in these formats, because a device may take an address that the rules lack: {many}."
            ),
            Kind::CareNetworks => format!(
                "This level does not stop a compromised server or device. The care networks at {site} are: {}.",
                if self.hosts.is_empty() { "none".to_owned() } else { self.hosts.join(", ") }
            ),
            Kind::OtherHosts(network) => {
                format!("{network} at {site} also admits these other hosts: {many}.")
            }
            Kind::FlatNetwork => format!(
                "The network at {site} is flat: the devices share {some} with other hosts, which a router cannot keep from them."
            ),
            Kind::ClosedSubnets => format!(
                "These subnets of the devices at {site} are no care networks, so a new device there is blocked: {some}. The zone 'clinical' opens one."
            ),
            Kind::NetworksWithoutZone => format!(
                "These networks at {site} have no zone, and are open because of their hosts: {many}. Confirm them with 'wardmesh questions'."
            ),
            Kind::NewNetwork => format!(
                "A new ward or server network at {site} is blocked until it has the zone 'clinical' or 'server', and the rules are approved and exported again."
            ),
            Kind::FirstStep => format!(
                "This level is a first step and no allow-list. At {site} it closes the usual paths of ransomware, and stops no stranger on other ports. Go on to the level boundary."
            ),
            Kind::NoOfficeZone => format!(
                "No network at {site} has the zone 'office' or 'guest', so the devices may still call every internal host on the closed ports."
            ),
            Kind::WideOpen(networks) => format!(
                "At {site}, every host in {networks} may open {some} to the devices. Ransomware spreads this way: allow single hosts instead."
            ),
            Kind::ExceptedEquipment => format!(
                "These exceptions at {site} are medical equipment, and no rule protects them: {many}. Except only computers."
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::needs;

    /// The kind after another. A new kind fails to compile until it is in this chain.
    fn next(kind: &Kind) -> Option<Kind> {
        let network = "10.0.0.0/24".parse().unwrap();
        Some(match kind {
            Kind::NewTraffic(_) => Kind::MovingAddress,
            Kind::MovingAddress => Kind::LeasedPeers,
            Kind::LeasedPeers => Kind::UnseenPath,
            Kind::UnseenPath => Kind::OtherSites,
            Kind::OtherSites => Kind::OpenNeed(needs::find("alarms").unwrap()),
            Kind::OpenNeed(_) => Kind::LimitedNetwork(network, "tcp/443".to_owned()),
            Kind::LimitedNetwork(..) => Kind::Undecided("is new: allow it".to_owned()),
            Kind::Undecided(_) => Kind::LeasedDevices,
            Kind::LeasedDevices => Kind::Computers,
            Kind::Computers => Kind::SharedAddresses,
            Kind::SharedAddresses => Kind::Ipv6Open,
            Kind::Ipv6Open => Kind::CareNetworks,
            Kind::CareNetworks => Kind::OtherHosts(network),
            Kind::OtherHosts(_) => Kind::FlatNetwork,
            Kind::FlatNetwork => Kind::ClosedSubnets,
            Kind::ClosedSubnets => Kind::NetworksWithoutZone,
            Kind::NetworksWithoutZone => Kind::NewNetwork,
            Kind::NewNetwork => Kind::FirstStep,
            Kind::FirstStep => Kind::NoOfficeZone,
            Kind::NoOfficeZone => Kind::WideOpen("the internet".to_owned()),
            Kind::WideOpen(_) => Kind::ExceptedEquipment,
            Kind::ExceptedEquipment => return None,
        })
    }

    #[test]
    fn every_kind_is_read_back_from_its_sentence() {
        let site = "north".parse().unwrap();
        let mut forecast = BTreeSet::new();
        for kind in std::iter::successors(Some(Kind::NewTraffic(3)), next) {
            // A host's name is anybody's text.
            let warning = kind.about(["Forecast: Open need time: now?"]).unwrap();
            let sentence = warning.sentence(&site);
            match (Warning::read(&sentence), &warning.kind) {
                (Sentence::OpenNeed { name, question }, Kind::OpenNeed(need)) => {
                    assert_eq!(name, need.name);
                    assert!(question.starts_with(&need.question), "{sentence}");
                }
                (Sentence::OpenNeed { .. }, _) | (_, Kind::OpenNeed(_)) => panic!("{sentence}"),
                (Sentence::Forecast, _) => _ = forecast.insert(warning.name()),
                (Sentence::ShortHistory, _) => panic!("{sentence}"),
                (Sentence::Other, _) => {}
            }
        }
        let expected = [
            "leased-address",
            "limited-network",
            "moving-address",
            "new-traffic",
            "other-sites",
            "unseen-path",
        ];
        assert_eq!(forecast, expected.into());
    }

    #[test]
    fn a_released_sentence_keeps_its_meaning() {
        let stored =
            "Forecast: Open need alarms: Do they send alarms? The rules at a may block that.";
        let question = "Do they send alarms? The rules at a may block that.";
        assert_eq!(Warning::read(stored), Sentence::OpenNeed { name: "alarms", question });
        let stored = "Short history at a: 1 of the recommended 14 days. Ask about standby servers.";
        assert_eq!(Warning::read(stored), Sentence::ShortHistory);
    }
}
