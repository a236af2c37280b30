//! An Aerleon policy for stateful firewalls: Palo Alto, FortiGate and Aruba. It has no terms for replies and no final accept.

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};

use super::aerleon::{Definitions, fields};
use super::stateless::{Packets, Term, trimmed};
use super::{Export, join};

const PRECONDITIONS: &[&str] = &[
    "Save this file in both the definitions directory and policies/pol, keep the target that you need, set its zones, then run aclgen.",
    "Place the rules before your own. Traffic that matches none of them goes on to yours.",
    "Allow ICMP errors and related data connections in your own rules.",
];

const MONITORING: &str = "A firewall cannot log a session and pass it on to later rules, so monitor mode has only the allowing rules. \
    Before your own rules they would allow more than you do today: load them only with the blocking ones.";

const LIMITED: &str = "Aerleon cannot write the terms that name a platform for FortiGate or Aruba: add these rules there by hand.";

const PALO_ALTO_ONLY: &str = "platform: paloalto";

/// The IP protocols without ports that some target can express, and the limit to those targets.
const NAMED: [(u8, &str, &str); 5] = [
    (2, "igmp", PALO_ALTO_ONLY),
    (47, "gre", "platform-exclude: fortigate"),
    (50, "esp", "platform-exclude: fortigate"),
    (51, "ah", PALO_ALTO_ONLY),
    (132, "sctp", PALO_ALTO_ONLY),
];

/// A term in the forms that each target renders. For a bare protocol FortiGate's writes all services, and Aruba's nothing.
fn by_platform(term: Term, family: Family) -> Result<Vec<(Term, &'static str)>, String> {
    Ok(match term.protocol {
        None => vec![(term, "")],
        Some(Protocol::TCP | Protocol::UDP) => {
            let ports = term.ports.or(Some(Ports { first: 1, last: u16::MAX }));
            vec![(Term { ports, ..term }, "")]
        }
        Some(Protocol::ICMP) if family == Family::V6 => vec![(term, PALO_ALTO_ONLY)],
        Some(Protocol::ICMP) => {
            let any_type = (!term.denies)
                .then(|| (Term { packets: Packets::All, ..term.clone() }, "platform: aruba"));
            // FortiGate's fails on a policy with both ICMP types and ports.
            [(term, PALO_ALTO_ONLY)].into_iter().chain(any_type).collect()
        }
        Some(other) => {
            let named = NAMED.iter().find(|(number, ..)| Protocol::new(*number) == other);
            let (.., platform) = named.ok_or_else(|| {
                format!(
                    "Aerleon's firewall targets cannot express IP protocol {other}: export aerleon"
                )
            })?;
            vec![(term, platform)]
        }
    })
}

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    let (identifier, mut definitions) = (export.identifier(), Definitions::new(export));
    let (mut filters, mut is_limited) = (vec!["filters:".to_owned()], false);
    for (family, direction) in
        export.families().flat_map(|family| Direction::BOTH.map(|one| (family, one)))
    {
        let mut terms = Vec::new();
        for rules in &export.rules {
            let all = rules.rules(direction).into_iter().map(|rule| {
                let packets = if rule.entry.protocol == Some(Protocol::ICMP) {
                    Packets::EchoRequests
                } else {
                    Packets::All
                };
                Term::new(rule, rule.entry.protocol, packets)
            });
            for term in trimmed(all.collect(), family)
                .into_iter()
                .filter(|term| export.enforce || !term.denies)
            {
                for (term, platform) in by_platform(term, family)? {
                    is_limited |= !platform.is_empty();
                    let mut fields = fields(
                        export,
                        term,
                        (direction, family),
                        Some(&rules.devices.only(family)),
                        &mut definitions,
                    );
                    for (number, name, _) in NAMED {
                        let own = fields.iter_mut().filter(|field| {
                            **field == format!("protocol: {}", Protocol::new(number))
                        });
                        own.for_each(|field| *field = format!("protocol: {name}"));
                    }
                    fields.extend((!platform.is_empty()).then(|| platform.to_owned()));
                    // Palo Alto needs names that are unique across filters, and of at most 31 characters.
                    let name = format!(
                        "wm-{}-{:.3}-{family}-{}",
                        &identifier[identifier.len() - 8..],
                        direction.to_string(),
                        terms.len() + 1
                    );
                    terms.push(format!(
                        "      - name: {name}\n        {}",
                        join(fields, "\n        ")
                    ));
                }
            }
        }
        if !terms.is_empty() {
            let ((from, to), inet) =
                (direction.order("devices", "others"), family.choose("inet", "inet6"));
            let targets = [
                format!("paloalto: from-zone {from} to-zone {to} {inet}"),
                format!("fortigate: from-zone {from} to-zone {to} {inet}"),
                format!("aruba: {identifier}_{direction}_{family}{}", family.choose("", " inet6")),
            ];
            filters.push(format!(
                "  - header:\n      targets:\n        {}\n    terms:",
                targets.join("\n        ")
            ));
            filters.extend(terms);
        }
    }
    if filters.len() == 1 {
        return Err(
            "no rule results: in monitor mode this format has only the allowing rules".to_owned()
        );
    }
    let further = [(!export.enforce, MONITORING), (is_limited, LIMITED)]
        .into_iter()
        .filter_map(|(holds, text)| holds.then_some(text));
    let preconditions: Vec<_> = PRECONDITIONS.iter().copied().chain(further).collect();
    Ok(export.document(
        Some('#'),
        &preconditions,
        ROLLBACK,
        [definitions.lines(), filters].concat(),
    ))
}

pub(super) const ROLLBACK: &str = "delete or disable the generated rules";
