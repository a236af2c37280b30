//! Turns a signal into an alert with its source, ports and targets.

use std::net::{IpAddr, Ipv4Addr};

use wardmesh_common::event::Party;
use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;

use super::observe::Step;
use super::signals::is_medical_device;
use crate::correlate::catalogue;
use crate::state::detection::alerts::{Alert, Endpoint, Facts, LATEST};
use crate::state::storage::text::clipped;
use crate::state::{Feature, State};

/// The most targets, and the most ports, read from one signal. This fits every address of a /16
/// twice: once as probed and once as reached.
const LISTED_MAX: usize = 1 << 17;

impl State {
    pub(super) fn report_signal(
        &mut self,
        step: &Step<'_, '_>,
        rule: RuleName,
        device: Option<DeviceId>,
    ) {
        if let Some(alert) = self.signal_alert(step, rule, device) {
            self.raise_signal(step, alert);
        }
    }

    pub(super) fn raise_signal(&mut self, step: &Step<'_, '_>, alert: Alert) {
        let sensor = step.run.may_overlap.then(|| (step.place.sensor, step.place.site.clone()));
        self.alert_from(step.place.tenant, alert, sensor);
    }

    /// The alert for an event. `device` is the one that the finding is about: the sender or its
    /// peer.
    pub(super) fn signal_alert(
        &self,
        step: &Step<'_, '_>,
        rule: RuleName,
        device: Option<DeviceId>,
    ) -> Option<Alert> {
        let sight = step.sight();
        let (source, peer) = self.ends(step, device);
        // An act belongs to its source's home, or to its target's if the source is outside.
        let inside =
            [source.ip, peer.ip].into_iter().flatten().find(|ip| !self.is_external(step, *ip));
        let home = inside.and_then(|ip| self.home_elsewhere(step, ip));
        let site = home.as_ref().unwrap_or(sight.site);
        let mut alert = Alert::catalogued(rule, site, sight.at, sight.evidence)?;
        alert.count = u64::from(!sight.merged || step.run.may_overlap);
        alert.is_time_suspect = sight.suspect;
        alert.devices.extend(device);
        let service = step.event.service.as_ref();
        let port = service.and_then(|service| service.port.as_ref()).map(|port| port.to_native());
        alert.facts = Facts {
            source: Some(source),
            peer: Some(peer).filter(|peer| *peer != Endpoint::default()),
            transport: service.map(|service| service.transport()),
            ports: port.into_iter().collect(),
            protocol: step.protocol.map(|protocol| clipped(protocol).to_owned()),
        };
        if self.is_v3_or_later() {
            let api = step
                .attribute::<String>("http.api_client")
                .chain(step.attribute("http.api_server"))
                .next();
            alert.facts.protocol =
                api.map(|api| clipped(&api).to_owned()).or(alert.facts.protocol.take());
        }
        read_attributes(step, &mut alert);
        if self.has(Feature::Paging) {
            let row = device.and_then(|id| self.device(step.place.tenant, id));
            alert.ask_if_doubtful(
                row.is_some_and(|row| is_medical_device(row) || row.is_presumed_equipment()),
            );
        }
        if catalogue::find(rule.as_str())?.is_per_source() {
            alert.targets.extend(peer.ip.map(|ip| (ip, false)));
        } else {
            // This rule's findings are not per source, so the protocol, port and peer go into a
            // per-device detail line instead.
            let line = describe(&alert.facts);
            alert.detail.extend((!line.is_empty()).then(|| (LATEST.to_owned(), line)));
            (alert.facts.source, alert.facts.peer) = (None, None);
        }
        if let Some(ip) = source.ip.filter(|_| device.is_none()) {
            alert.detail.insert(LATEST.to_owned(), ip.to_string());
        }
        Some(alert)
    }

    /// The endpoint that the finding is about, followed by its peer.
    fn ends(&self, step: &Step<'_, '_>, device: Option<DeviceId>) -> (Endpoint, Endpoint) {
        let locate = |party| self.locate(step.realm(), party, step.at).map(|(_, row)| row.id);
        let (mut own, mut other) = (step.party, step.peer());
        let is_other = locate(other).or_else(|| locate(Party { mac: None, ..other })) == device;
        if device.is_some() && is_other && locate(own) != device {
            (own, other) = (other, own);
        }
        let end = |party: Party, device: Option<DeviceId>| {
            let row = device.and_then(|id| self.device(step.place.tenant, id));
            let mac = row.and_then(|row| row.mac()).or(party.mac.filter(|_| party.ip.is_none()));
            Endpoint { device, ip: party.ip, mac }
        };
        (end(own, device), end(other, locate(other)))
    }
}

fn read_attributes(step: &Step<'_, '_>, alert: &mut Alert) {
    for (key, values) in step.run.words.named(step.event) {
        match key {
            "signal.name" | "signal.reason" => {}
            "signal.ports" => {
                let ports = values.filter_map(bounds::<u16>).flat_map(|(from, to)| from..=to);
                let room = LISTED_MAX.saturating_sub(alert.facts.ports.len());
                alert.facts.ports.extend(ports.take(room));
            }
            "signal.targets" | "signal.probed" | "signal.reached" => {
                let targets = values.flat_map(addresses).map(|ip| (ip, key == "signal.reached"));
                let room = LISTED_MAX.saturating_sub(alert.targets.len());
                alert.targets.extend(targets.take(room));
            }
            _ => {
                let key = key.strip_prefix("signal.").unwrap_or(key);
                alert.detail.insert(key.to_owned(), values.collect::<Vec<_>>().join(", "));
            }
        }
    }
}

/// Parses a range `FROM-TO` into its bounds. A single value is both bounds.
fn bounds<T: std::str::FromStr>(text: &str) -> Option<(T, T)> {
    let (from, to) = text.split_once('-').unwrap_or((text, text));
    from.parse().ok().zip(to.parse().ok())
}

fn addresses(text: &str) -> impl Iterator<Item = IpAddr> + use<> {
    let v4 = bounds::<Ipv4Addr>(text).into_iter().flat_map(|(from, to)| from..=to);
    let v6 = bounds::<std::net::Ipv6Addr>(text).into_iter().flat_map(|(from, to)| from..=to);
    v4.map(IpAddr::V4).chain(v6.map(IpAddr::V6))
}

/// Summarises a connection, such as `telnet tcp 23 with 10.0.0.5`.
fn describe(facts: &Facts) -> String {
    let port = facts
        .transport
        .zip(facts.ports.first())
        .map(|(transport, port)| format!("{transport} {port}"));
    let peer = facts.peer.and_then(|peer| peer.address()).map(|address| format!("with {address}"));
    [facts.protocol.clone(), port, peer].into_iter().flatten().collect::<Vec<_>>().join(" ")
}
