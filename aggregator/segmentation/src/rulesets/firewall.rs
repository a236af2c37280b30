//! An Aerleon policy for the stateful firewalls of Palo Alto and Aruba. It only denies, so the site's own rules still
//! allow and inspect all other traffic.
//!
//! Aerleon's FortiGate target numbers its policies from 1, which overwrites the firewall's own. It is left out.

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};

use super::aerleon::{Definitions, fields};
use super::forbidden::{TUNNELS, hosts_by_ports};
use super::stateless::{Packets, Term};
use super::{Export, join};
use crate::addresses::AddressSet;
use crate::ruleset::Ruleset;
use crate::stamp::Part;

const PRECONDITIONS: &[&str] = &[
    "Save this file in both the definitions directory and policies/pol, keep the target that you need, then run aclgen.",
    "Remove the rules and objects of this policy's earlier export. Merge the new ones into the configuration, before your own rules.",
    "The rules only deny TCP, UDP, ping, GRE, IPsec and SCTP. On Aruba they leave out ping, AH and SCTP. All other traffic goes on to your rules.",
];

const ENDING_SESSIONS: &str = "To end the offender's open sessions, commit with Rematch Sessions on, which is Palo Alto's default. \
    On Aruba, run session delete with its address.";

pub(super) const ROLLBACK: &str = "delete the generated rules, then their objects";

/// Aerleon names a service after its term, and Palo Alto's names have at most 63 characters.
const STAMPED_MAX: usize = 999;

/// The protocols that Aerleon can write for Aruba. A denial of ICMP would include its errors.
const ON_ARUBA: [Protocol; 4] =
    [Protocol::TCP, Protocol::UDP, Protocol::new(47), Protocol::new(50)];

/// One rule of the firewall.
struct Denial {
    direction: Direction,
    family: Family,
    protocol: Protocol,
    peers: AddressSet,
    ports: Vec<Ports>,
}

impl Denial {
    fn all(rules: &Ruleset) -> Vec<Self> {
        let mut all = Vec::new();
        let families = Family::BOTH.into_iter().filter(|one| !rules.devices.only(*one).is_empty());
        for way @ (direction, family) in
            families.flat_map(|family| Direction::BOTH.map(|one| (one, family)))
        {
            let mut deny = |protocol, peers: AddressSet, ports| {
                all.push(Self { direction, family, protocol, peers: peers.only(family), ports });
            };
            for protocol in TUNNELS.map(|(one, _)| one).into_iter().chain([Protocol::ICMP]) {
                deny(protocol, rules.blocked_peers(direction, protocol, 0), Vec::new());
            }
            for protocol in [Protocol::TCP, Protocol::UDP] {
                let hosts = hosts_by_ports(rules, way, protocol).into_iter();
                hosts
                    .filter(|one| !one.ports.is_empty())
                    .for_each(|one| deny(protocol, one.peers, one.ports));
            }
        }
        all.retain(|one| !one.peers.is_empty());
        // Aruba has a line for each range. The last rule gets one, so that a paste which broke off lacks a whole rule.
        if let Some(last) = all.iter_mut().rfind(|one| one.is_common())
            && last.ports.len() > 1
        {
            let ports = last.ports.split_off(last.ports.len() - 1);
            let end = Self { ports, peers: last.peers.clone(), ..*last };
            all.push(end);
        }
        all
    }

    /// Only a rule that both products have can carry a part of the stamp.
    fn is_common(&self) -> bool {
        ON_ARUBA.contains(&self.protocol)
    }

    fn fields(self, export: &Export<'_>, rules: &Ruleset, names: &mut Definitions) -> Vec<String> {
        let is_common = self.is_common();
        let Self { direction, family, protocol, peers, ports } = self;
        let term = Term { denies: true, peers, protocol: None, ports: None, packets: Packets::All };
        let devices = rules.devices.only(family);
        let mut all = fields(export, term, (direction, family), Some(&devices), names);
        all.push(match TUNNELS.iter().find(|(own, _)| *own == protocol) {
            Some((_, name)) => format!("protocol: {name}"),
            // For an ICMP type, Aerleon would define an application, whose name the firewall may have.
            None if protocol == Protocol::ICMP => {
                format!("pan-application: {}", family.choose("ping", "ping6"))
            }
            None => format!("protocol: {protocol}"),
        });
        if !ports.is_empty() {
            let services = ports.into_iter().map(|one| names.service(protocol, one).to_owned());
            all.push(format!("destination-port: [{}]", join(services, ", ")));
        }
        if !is_common {
            all.push("platform: paloalto".to_owned());
        }
        all
    }
}

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    export.check_enforcing("a firewall's rules")?;
    let mut definitions = Definitions::new(export);
    let mut terms = Vec::new();
    for (rules, digest) in export.rules.iter().zip(&export.digests) {
        let denials = Denial::all(rules);
        let count = denials.iter().filter(|one| one.is_common()).count();
        if count > STAMPED_MAX {
            return Err(format!(
                "the firewall would need {count} rules and the limit is {STAMPED_MAX}: bind roles to the same hosts, or learn a wider level"
            ));
        }
        let mut parts = Part::all(count);
        for denial in denials {
            // A listing shows a rule's name, but not always its description.
            let name = match digest.as_ref().filter(|_| denial.is_common()) {
                Some(digest) => export.stamp(digest, parts.next()).to_string(),
                None => format!("wm-{}-{}", export.checksum(), terms.len() + 1),
            };
            let family = denial.family;
            let fields = join(denial.fields(export, rules, &mut definitions), "\n        ");
            terms.push((family, format!("      - name: {name}\n        {fields}")));
        }
    }
    if terms.is_empty() {
        return Err("the policy denies nothing that a firewall's rules can express".to_owned());
    }
    let mut body = [definitions.lines(), vec!["filters:".to_owned()]].concat();
    for family in Family::BOTH {
        let own = terms.iter().filter(|(own, _)| *own == family).map(|(_, term)| term);
        let own = join(own, "\n");
        if own.is_empty() {
            continue;
        }
        let targets = [
            format!("paloalto: from-zone any to-zone any {}", family.choose("inet", "inet6")),
            format!("aruba: {}_{family}{}", export.identifier(), family.choose("", " inet6")),
        ];
        let targets = targets.join("\n        ");
        body.push(format!("  - header:\n      targets:\n        {targets}\n    terms:\n{own}"));
    }
    let mut preconditions = PRECONDITIONS.to_vec();
    if export.is_block() {
        preconditions.push(ENDING_SESSIONS);
    }
    Ok(export.document(Some('#'), &preconditions, ROLLBACK, body))
}
