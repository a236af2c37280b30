//! Cisco IOS access lists: named ones for an interface, and downloadable ones for RADIUS and ISE.

use std::collections::BTreeSet;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Prefix, Protocol};

use super::stateless::{
    ONLY_LIST, Packets, Term, WIDENING, closed_ports_first, closing, open_ports_first, terms,
    trimmed,
};
use super::{Export, join, preceding};
use crate::level::Level;
use crate::stamp::Part;

/// Entries of one named list; more than a switch's hardware table holds.
const ACL_ENTRIES_MAX: usize = 50_000;

/// The default limit of a downloadable list.
const DACL_ENTRIES_MAX: usize = 64;

/// A RADIUS packet holds 4,096 bytes, and servers cut longer replies without an error.
const DACL_BYTES_MAX: usize = 3_500;

/// The header of a vendor-specific attribute (RFC 2865, section 5.26).
const ATTRIBUTE_OVERHEAD: usize = 8;

pub(super) const ACL_ROLLBACK: &str = "bind the previous lists again";
pub(super) const DACL_ROLLBACK: &str = "remove the attributes, then reauthenticate the sessions";
pub(super) const ISE_ROLLBACK: &str =
    "take the downloadable ACL out of the authorization profile, then reauthenticate the sessions";

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

fn address(prefix: Prefix) -> String {
    match (prefix.host(), prefix.0) {
        (Some(ip), _) => format!("host {ip}"),
        (None, net) if net.prefix_len() == 0 => "any".to_owned(),
        (None, IpNet::V4(net)) => format!("{} {}", net.network(), net.hostmask()),
        (None, net) => net.to_string(),
    }
}

/// The entries of a term for one device address.
fn entries(
    export: &Export<'_>,
    term: &Term,
    (direction, family): (Direction, Family),
    device: &str,
) -> Vec<String> {
    let (action, log) = match (term.denies, export.enforce) {
        (false, _) => ("permit", ""),
        (true, false) => ("permit", " log"),
        (true, true) => ("deny", ""),
    };
    let protocol =
        term.protocol.map_or_else(|| family.choose("ip", "ipv6").to_owned(), |one| one.to_string());
    let (source_ports, ports, condition) = match term.packets {
        Packets::All => (None, term.ports, ""),
        Packets::Replies if term.protocol == Some(Protocol::TCP) => {
            (term.ports, None, " established")
        }
        Packets::Replies => (term.ports, None, ""),
        Packets::EchoRequests => (None, None, family.choose(" echo", " echo-request")),
        Packets::Syns => (None, term.ports, " match-all -ack +syn"),
        Packets::FromPorts(source) => (Some(source), term.ports, ""),
        Packets::SynAcks => (term.ports, None, " match-all +ack +syn"),
        Packets::ToClients => (term.ports, None, " range 1024 65535"),
    };
    let [source_ports, ports] = [source_ports, ports].map(|ports| match ports {
        None => String::new(),
        Some(Ports { first, last }) if first == last => format!(" eq {first}"),
        Some(Ports { first, last }) => format!(" range {first} {last}"),
    });
    let entry = |peer: String| {
        let (source, destination) = direction.order(device, &peer);
        format!("{action} {protocol} {source}{source_ports} {destination}{ports}{condition}{log}")
    };
    term.peers.prefixes().into_iter().map(address).map(entry).collect()
}

fn permit_rest(family: Family) -> String {
    format!("permit {} any any", family.choose("ip", "ipv6"))
}

/// The end of a block as IOS writes it, rounded up to a minute.
fn end_time(export: &Export<'_>) -> Option<String> {
    let text = export.expires()?.plus(Duration::from_secs(59)).to_rfc3339_millis();
    let month = MONTHS.get(text.get(5..7)?.parse::<usize>().ok()?.checked_sub(1)?)?;
    Some(format!("{} {} {month} {}", text.get(11..16)?, text.get(8..10)?, text.get(..4)?))
}

/// The entries for one direction and address family of an interface.
struct List {
    family: Family,
    /// `in` or `out`.
    side: &'static str,
    entries: Vec<String>,
}

fn list_entries(
    export: &Export<'_>,
    direction: Direction,
    family: Family,
) -> Result<Vec<String>, String> {
    let timed = export
        .expires()
        .map(|_| format!(" time-range {}", export.identifier()))
        .unwrap_or_default();
    let precedes = export.options.precedes;
    // A permit for any host would also decide for the other devices.
    let is_scoped = export.rules.len() > 1;
    let mut list = Vec::new();
    for rules in &export.rules {
        let prefixes: Vec<_> =
            rules.devices.only(family).prefixes().into_iter().map(address).collect();
        let hosts = if export.is_by_network() || precedes {
            prefixes.clone()
        } else {
            let own = export.devices(family).into_iter();
            own.filter(|one| rules.devices.contains(one.0.addr())).map(address).collect()
        };
        let terms = match (hosts.is_empty(), precedes) {
            (true, _) => Vec::new(),
            (false, true) => preceding::denials(rules, direction, family)?,
            (false, false) => terms(rules, direction, family),
        };
        for term in terms {
            let any = ["any".to_owned()];
            let (devices, suffix): (&[String], _) = match (term.denies, is_scoped) {
                (true, _) => (&hosts, timed.as_str()),
                (false, true) => (&prefixes, ""),
                (false, false) => (&any, ""),
            };
            for device in devices {
                list.extend(
                    entries(export, &term, (direction, family), device)
                        .into_iter()
                        .map(|entry| entry + suffix),
                );
                if list.len() > ACL_ENTRIES_MAX {
                    return Err(format!(
                        "the access list exceeds {ACL_ENTRIES_MAX} entries: export one ward with --network, or use the format aerleon-stateful"
                    ));
                }
            }
        }
    }
    Ok(list)
}

/// The stamp follows the last denial of each list, so that a paste which breaks off lacks it.
fn lists(export: &Export<'_>) -> Result<Vec<List>, String> {
    let mut lists = Vec::new();
    for family in export.families() {
        for (direction, side) in Direction::BOTH.into_iter().zip(["in", "out"]) {
            lists.push(List { family, side, entries: list_entries(export, direction, family)? });
        }
    }
    let filtering = Vec::from_iter(lists.iter_mut().filter(|list| !list.entries.is_empty()));
    for (part, list) in Part::all(filtering.len()).zip(filtering) {
        list.entries.extend(export.stamps(Some(part)).map(|stamp| format!("remark {stamp}")));
    }
    Ok(lists)
}

/// Entries to put at the top of the site's own lists.
fn render_preceding(export: &Export<'_>, mut lines: Vec<String>) -> Result<String, String> {
    export.check_enforcing("entries before your own")?;
    let mut count = 0;
    for List { family, side, entries } in lists(export)? {
        lines.push(format!("! Before your own entries in the {family} list that is bound {side}:"));
        count += entries.iter().filter(|entry| entry.starts_with("deny ")).count();
        lines.extend(entries.into_iter().map(|entry| format!(" {entry}")));
    }
    let preconditions = [
        "Copy each list of the VLAN interface under a new name, with these entries first, then bind the copy. Where it has none, end the new list with a permit for all.",
        &format!(
            "These {count} entries only deny, so yours decide on all other packets. The switch needs room for them, and match-all on TCP flags."
        ),
        WIDENING,
    ];
    let rollback = format!("{ACL_ROLLBACK}, and delete the copies");
    Ok(export.document(Some('!'), &preconditions, &rollback, lines))
}

pub(super) fn render_acl(export: &Export<'_>) -> Result<String, String> {
    let (mut lines, mut bindings) = (Vec::new(), Vec::new());
    lines.extend(end_time(export).map(|end| {
        format!("! The end is in UTC.\ntime-range {}\n absolute end {end}", export.identifier())
    }));
    if export.options.precedes {
        return render_preceding(export, lines);
    }
    for List { family, side, mut entries } in lists(export)? {
        entries.push(permit_rest(family));
        let list = entries.join("\n ");
        // IOS appends to an existing list, so different content needs a different name.
        let name =
            format!("{}_{side}_{:08x}", export.identifier(), crc32c::crc32c(list.as_bytes()));
        let heading = family.choose("ip access-list extended", "ipv6 access-list");
        lines.push(format!("{heading} {name}\n {list}"));
        let binding = family.choose("ip access-group", "ipv6 traffic-filter");
        bindings.push(format!("{binding} {name} {side}"));
    }
    let bind = format!(
        "Create the lists, then bind them on the VLAN interface of the devices: {}",
        bindings.join(", ")
    );
    let rollback = format!("{ACL_ROLLBACK}, or: no {}", bindings.join(", no "));
    Ok(export.document(Some('!'), &[ONLY_LIST, &bind, WIDENING], &rollback, lines))
}

/// A device that may call anybody can be protected only by dropping its answers to forbidden handshakes.
fn refused_handshakes(export: &Export<'_>) -> Vec<Term> {
    if export.ruleset().rules(Direction::Outbound).iter().any(|rule| rule.denies()) {
        return Vec::new();
    }
    let inbound = export.ruleset().rules(Direction::Inbound).into_iter();
    let tcp = inbound.filter(|rule| matches!(rule.entry.protocol, None | Some(Protocol::TCP)));
    trimmed(
        tcp.map(|rule| Term::new(rule, Some(Protocol::TCP), Packets::SynAcks)).collect(),
        Family::V4,
    )
}

/// A list that sees only what the device sends closes its administration ports by dropping their answers.
fn closed_administration(export: &Export<'_>, family: Family) -> Vec<Term> {
    if !export.ruleset().rules(Direction::Outbound).iter().any(|rule| rule.denies()) {
        return Vec::new();
    }
    let inbound = export.ruleset().rules(Direction::Inbound);
    let answers = family.choose(Packets::SynAcks, Packets::Replies);
    if is_contain(export) {
        let tcp =
            inbound.iter().filter(|rule| matches!(rule.entry.protocol, None | Some(Protocol::TCP)));
        return trimmed(
            tcp.map(|rule| Term::new(rule, Some(Protocol::TCP), answers)).collect(),
            family,
        );
    }
    let tcp = closing(&inbound, Protocol::TCP, answers);
    trimmed([tcp, closing(&inbound, Protocol::UDP, Packets::ToClients)].concat(), family)
}

fn is_contain(export: &Export<'_>) -> bool {
    Level::of(&export.policy.content.definition) == Level::Contain
}

/// The forms of a downloadable list. The second is harder to read, so it serves only where the first does not fit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Plain,
    Short,
}

/// The plain form of a list if it fits, or else the one with fewer entries.
fn fitting(list: impl Fn(Form) -> Vec<String>, fits: impl Fn(&[String]) -> bool) -> Vec<String> {
    let plain = list(Form::Plain);
    if fits(&plain) { plain } else { std::cmp::min_by_key(plain, list(Form::Short), Vec::len) }
}

/// The entries of a downloadable list, whose source the switch fills in.
fn downloadable(export: &Export<'_>, family: Family, form: Form) -> Vec<String> {
    let mut all = if family == Family::V4 { refused_handshakes(export) } else { Vec::new() };
    all.extend(closed_administration(export, family));
    let outbound = terms(export.ruleset(), Direction::Outbound, family);
    all.extend(match form {
        _ if is_contain(export) => open_ports_first(outbound, family),
        Form::Plain => outbound,
        Form::Short => closed_ports_first(outbound, family),
    });
    let is_closed =
        all.last().is_some_and(|last| last.protocol.is_none() && last.peers.has_all(family));
    let list =
        all.iter().flat_map(|term| entries(export, term, (Direction::Outbound, family), "any"));
    // Several roles often have the same servers.
    let mut written = BTreeSet::new();
    list.chain((!is_closed).then(|| permit_rest(family)))
        .filter(|entry| written.insert(entry.clone()))
        .collect()
}

fn downloadable_preconditions(export: &Export<'_>, usage: &'static str) -> Vec<&'static str> {
    let mut preconditions = vec![
        usage,
        "A session has one list, which overrides that of its port. Assign it only where neither denies anything today. For other devices, export cisco-acl with --precede.",
        "The list filters only packets that the device sends: inbound datagrams still arrive.",
        "It also filters the traffic within the subnet. Check that a sensor sees that traffic, and not only the uplink.",
        WIDENING,
    ];
    if !refused_handshakes(export).is_empty() {
        preconditions.push("The switch must support match-all on TCP flags. Only inbound TCP over IPv4 is restricted.");
    } else if !closed_administration(export, Family::V4).is_empty() {
        preconditions.push(
            "The switch must support match-all on TCP flags, which keeps administration closed.",
        );
    }
    preconditions
}

/// The remedy for a downloadable list that is too long.
fn advice(export: &Export<'_>) -> String {
    match Level::of(&export.policy.content.definition) {
        Level::Services => {
            "bind roles to prefixes instead of hosts, or export cisco-acl".to_owned()
        }
        Level::Contain => {
            "give the office and guest networks fewer, larger prefixes with a zone, or export cisco-acl"
                .to_owned()
        }
        level => format!(
            "it cannot hold the level {level} here, so export cisco-acl, give the care networks one larger prefix with a zone, or learn --level services"
        ),
    }
}

pub(super) fn render_dacl(export: &Export<'_>) -> Result<String, String> {
    let pairs = |form| {
        let mut pairs = Vec::new();
        let ipv6 = export.families().filter(|family| *family == Family::V6);
        for family in [Family::V4].into_iter().chain(ipv6) {
            let list = downloadable(export, family, form).into_iter().zip(1..);
            pairs.extend(list.map(|(entry, number)| {
                format!("{}:inacl#{number}={entry}", family.choose("ip", "ipv6"))
            }));
        }
        pairs
    };
    let most = export.options.max_entries.unwrap_or(DACL_ENTRIES_MAX);
    let size =
        |pairs: &[String]| pairs.iter().map(|pair| pair.len() + ATTRIBUTE_OVERHEAD).sum::<usize>();
    let pairs = fitting(pairs, |pairs| pairs.len() <= most && size(pairs) <= DACL_BYTES_MAX);
    let count = pairs.len();
    let bytes = size(&pairs);
    if count > most || bytes > DACL_BYTES_MAX {
        return Err(format!(
            "the downloadable ACL needs {count} entries and {bytes} bytes, and the limits are {most} (--max-entries) \
            and {DACL_BYTES_MAX}: {}",
            advice(export)
        ));
    }
    let usage = "Return these attributes in the Access-Accept of each device. The switch fills in the source address.";
    let body = join(pairs.iter().map(|pair| format!("\tCisco-AVPair += \"{pair}\"")), ",\n");
    Ok(export.document(
        Some('#'),
        &downloadable_preconditions(export, usage),
        DACL_ROLLBACK,
        vec![body],
    ))
}

/// The text of one of ISE's downloadable ACLs, which has one address family.
pub(super) fn render_ise(export: &Export<'_>) -> Result<String, String> {
    let family = export.options.family.unwrap_or(Family::V4);
    let most = export.options.max_entries.unwrap_or(DACL_ENTRIES_MAX);
    let list = fitting(|form| downloadable(export, family, form), |list| list.len() <= most);
    if list.len() > most {
        return Err(format!(
            "the downloadable ACL needs {} entries and the limit is {most} (--max-entries): {}",
            list.len(),
            advice(export)
        ));
    }
    let usage = "Paste the entries into a downloadable ACL. Assign it to an endpoint group, for which wardmesh groups lists the MAC addresses.";
    let mut preconditions = downloadable_preconditions(export, usage);
    if export.families().any(|own| own != family) {
        preconditions.push("The devices also use the other address family, which needs a list of its own: see --family.");
    }
    Ok(export.document(None, &preconditions, ISE_ROLLBACK, list))
}
