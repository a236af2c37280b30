//! An Aerleon policy in YAML, with its network and service definitions in the same file.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};

use super::stateless::{ONLY_LIST, Packets, Term, WIDENING, terms};
use super::{Export, date, join};
use crate::addresses::AddressSet;
use crate::stamp::Part;

const PRECONDITIONS: &[&str] = &[
    "Save this file in both the definitions directory and policies/pol, set the targets, then run aclgen.",
    ONLY_LIST,
    "Bind the outbound filter to packets from the devices and the inbound filter to packets towards them.",
    "Aerleon deletes a Cisco list before it recreates it: unbind the list first.",
    WIDENING,
];

pub(super) const ROLLBACK: &str = "unbind the generated filters, or bind the previous ones again";

/// Definitions by name. Aerleon shares them between policies, so each name has the policy's prefix.
pub(super) struct Definitions {
    prefix: String,
    networks: BTreeMap<AddressSet, String>,
    services: BTreeMap<(Protocol, Ports), String>,
}

impl Definitions {
    pub(super) fn new(export: &Export<'_>) -> Self {
        let prefix = format!("WM_{}", export.checksum().to_uppercase());
        Self { prefix, networks: BTreeMap::new(), services: BTreeMap::new() }
    }

    fn network(&mut self, addresses: AddressSet) -> &str {
        let name = format!("{}_NET_{}", self.prefix, self.networks.len() + 1);
        self.networks.entry(addresses).or_insert(name)
    }

    pub(super) fn service(&mut self, protocol: Protocol, ports: Ports) -> &str {
        let name = format!("{}_{protocol}_{ports}", self.prefix).to_uppercase();
        self.services.entry((protocol, ports)).or_insert(name)
    }

    pub(super) fn lines(&self) -> Vec<String> {
        let heading =
            |name: &str, is_empty: bool| format!("{name}:{}", if is_empty { " {}" } else { "" });
        let mut lines = vec![heading("networks", self.networks.is_empty())];
        for (addresses, name) in &self.networks {
            lines.push(format!("  {name}:\n    values:"));
            lines.extend(
                addresses
                    .prefixes()
                    .iter()
                    .map(|prefix| format!("      - address: \"{}\"", prefix.0)),
            );
        }
        lines.push(heading("services", self.services.is_empty()));
        for ((protocol, ports), name) in &self.services {
            lines.push(format!("  {name}:\n    - protocol: {protocol}\n      port: {ports}"));
        }
        lines
    }
}

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    let identifier = export.identifier();
    let mut definitions = Definitions::new(export);
    let mut filters = vec!["filters:".to_owned()];
    let ways = export.families().flat_map(|family| Direction::BOTH.map(|one| (one, family)));
    let all = Vec::from_iter(ways.map(|way| (way, terms(export.ruleset(), way.0, way.1))));
    let mut parts = Part::all(all.iter().filter(|(_, terms)| !terms.is_empty()).count());
    for ((direction, family), terms) in all {
        let target = format!(
            "cisco: {identifier}_{direction}_{family} {}",
            family.choose("extended", "inet6")
        );
        filters.push(format!("  - header:\n      targets:\n        {target}\n    terms:"));
        let part = if terms.is_empty() { None } else { parts.next() };
        for (term, number) in terms.into_iter().zip(1..) {
            let devices = term.denies.then(|| export.ruleset().devices.only(family));
            let fields =
                fields(export, term, (direction, family), devices.as_ref(), &mut definitions);
            filters.push(format!(
                "      - name: {direction}-{family}-{number}\n        {}",
                join(fields, "\n        ")
            ));
        }
        filters.push(format!("      - name: {direction}-{family}-rest"));
        // The last term's comment follows every denial.
        let stamps = export.stamps(part).filter(|_| part.is_some());
        filters.extend(stamps.map(|stamp| format!("        comment: {stamp}")));
        filters.push("        action: accept".to_owned());
    }
    let body = [definitions.lines(), filters].concat();
    Ok(export.document(Some('#'), PRECONDITIONS, ROLLBACK, body))
}

/// The fields of a term, which applies to any host without `devices`.
pub(super) fn fields(
    export: &Export<'_>,
    term: Term,
    (direction, family): (Direction, Family),
    devices: Option<&AddressSet>,
    definitions: &mut Definitions,
) -> Vec<String> {
    let (device_side, peer_side) = direction.order("source", "destination");
    let mut fields = Vec::new();
    if let Some(devices) = devices {
        fields.push(format!("{device_side}-address: {}", definitions.network(devices.clone())));
    }
    if !term.peers.has_all(family) {
        fields.push(format!("{peer_side}-address: {}", definitions.network(term.peers)));
    }
    fields.extend(term.protocol.map(|protocol| match (protocol, family) {
        (Protocol::ICMP, Family::V6) => "protocol: icmpv6".to_owned(),
        _ => format!("protocol: {protocol}"),
    }));
    if let Some((protocol, ports)) = term.protocol.zip(term.ports) {
        let side = if term.packets == Packets::Replies { "source" } else { "destination" };
        fields.push(format!("{side}-port: {}", definitions.service(protocol, ports)));
    }
    match (term.packets, term.protocol) {
        (Packets::Replies, Some(Protocol::TCP)) => {
            fields.push("option: tcp-established".to_owned())
        }
        (Packets::EchoRequests, _) => fields.push("icmp-type: echo-request".to_owned()),
        _ => {}
    }
    if term.denies && export.enforce {
        // Aerleon omits a term from the start of its expiration day.
        fields.extend(
            export
                .expires()
                .map(|end| format!("expiration: {}", date(end.plus(Duration::from_hours(24))))),
        );
        fields.push("action: deny".to_owned());
    } else {
        fields.extend(term.denies.then(|| "logging: true".to_owned()));
        fields.push("action: accept".to_owned());
    }
    fields
}
