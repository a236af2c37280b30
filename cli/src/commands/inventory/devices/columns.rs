//! The columns of device tables and exports.

use std::net::IpAddr;

use wardmesh_common::net::display_rank;

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::risks::reasons;
use crate::resolve;

/// Declares columns by heading. Each has a JSON pointer, a function, or the pointer of a device column: by default that of its own name.
macro_rules! columns {
    (@cell $heading:literal) => { columns!(@cell $heading [$heading]) };
    (@cell $heading:literal [$name:literal]) => { |device| at(device, wardmesh_console::device_columns::pointer($name)) };
    (@cell $heading:literal $pointer:literal) => { |device| at(device, $pointer) };
    (@cell $heading:literal $function:ident) => { $function };
    ($($heading:literal $(: $cell:tt)?),* $(,)?) => {
        &[$(Column { heading: $heading, cell: columns!(@cell $heading $($cell)?) }),*]
    };
}

/// For CSV. Scripts read these by position, so new ones go last.
pub(crate) const LIST: &[Column] = columns! {
    "ID": ["id"], "SITES": ["sites"], "CLASS": ["class"], "VENDOR": ["vendor"], "MODEL": ["model"],
    "MAC": ["mac"], "IP": ["ip"], "NAME": name, "LAST SEEN": ["last_seen"], "CATEGORY": ["category"],
    "OS": ["os"], "FIRMWARE": ["firmware"], "SERIAL": ["serial"], "ZONE": zone, "RISK": ["risk"],
};

/// For tables. A terminal may have no room for the last ones.
pub(super) const TABLE: &[Column] = columns! {
    "NAME": name, "IP": ip, "RISK": ["risk"], "CLASS": ["class"], "MODEL": ["model"], "SITES": ["sites"],
    "VENDOR": ["vendor"], "FIRMWARE": ["firmware"], "MAC": "/macs/0", "OS": ["os"], "ID": ["id"],
};

/// The values of `--columns`, read from a device's details.
pub(super) const FIELDS: &[Column] = columns! {
    "id", "name": name, "sites", "class", "category", "vendor", "model", "firmware", "os", "serial",
    "asset_tag", "mac", "ip", "vlan", "network", "network_name", "zone", "hostname", "ae_title",
    "unit_id", "location", "care_area", "owner", "criticality", "life_support", "lifecycle", "risk",
    "risk_level", "risk_reasons": reasons, "end_of_life", "services": services, "router", "external",
    "identity", "parts", "confidence", "first_seen", "first_site", "last_seen", "events", "packets",
    "bytes",
};

/// Further columns of `--columns`. The released CSV does not have them.
const CONTEXT: &[Column] = columns! {
    "switch", "port": port, "access_point", "ssid", "tags", "fields": fields, "notes": notes,
    "seen", "service_state", "use", "via",
};

pub(super) const ATTACHMENTS: &[Column] = columns! {
    "SITE": "/site", "PLACE": "/summary", "VLAN": "/vlan", "ADDRESSES": "/addresses_on_port", "SOURCE": "/source",
    "FIRST SEEN": "/first_seen", "LAST SEEN": "/last_seen", "ENDED": "/ended",
};

fn port(device: &Value) -> String {
    let port = at(device, "/attachment/port");
    if device["attachment"]["ended"] == true && !port.is_empty() {
        format!("{port} (ended)")
    } else {
        port
    }
}

fn fields(device: &Value) -> String {
    let all = device["fields"].as_object().into_iter().flatten();
    all.map(|(name, value)| format!("{name}={}", at(value, ""))).collect::<Vec<_>>().join("; ")
}

fn notes(device: &Value) -> String {
    device["notes"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|note| at(note, "/text"))
        .collect::<Vec<_>>()
        .join("; ")
}

pub(super) const SOFTWARE: &[Column] = &[
    Column { heading: "KIND", cell: |one| at(one, "/kind") },
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "VERSION", cell: |one| at(one, "/version") },
    Column { heading: "SOURCE", cell: |one| at(one, "/source") },
    Column { heading: "COVERAGE", cell: |one| at(one, "/coverage") },
    Column {
        heading: "CONFLICT",
        cell: |one| {
            let claims = one["conflict"].as_array().into_iter().flatten();
            claims
                .map(|claim| format!("{} ({})", at(claim, "/version"), at(claim, "/source")))
                .collect::<Vec<_>>()
                .join(", ")
        },
    },
];

/// The named fields in order. Names ignore case and a plural `s`, and `all` stands for every field.
pub(super) fn chosen(names: &[String]) -> Result<Vec<Column>, Failure> {
    let mut columns = Vec::new();
    for name in names {
        let name = field_name(name);
        let stem = match name.as_str() {
            "subnet" => "network",
            name => name.trim_end_matches('s'),
        };
        let named = FIELDS
            .iter()
            .chain(CONTEXT)
            .filter(|one| name == "all" || one.heading.trim_end_matches('s') == stem);
        if named.clone().next().is_none() {
            let known: Vec<_> =
                FIELDS.iter().chain(CONTEXT).map(|one| one.heading.to_owned()).collect();
            return Err(resolve::unknown("column", &name, &known));
        }
        columns.extend(named);
    }
    Ok(columns)
}

/// A field as the API spells it: `Asset tag` and `asset-tag` are `asset_tag`.
pub(crate) fn field_name(typed: &str) -> String {
    typed.trim().to_lowercase().replace(['-', ' '], "_")
}

/// The name that the console shows too. Older servers send none.
pub(crate) fn name(device: &Value) -> String {
    first(
        device,
        &[
            "/display_name",
            "/name",
            "/hostnames/0",
            "/ae_titles/0",
            "/serial",
            "/unit_id",
            "/ips/0",
            "/macs/0",
        ],
    )
}

fn first(device: &Value, pointers: &[&str]) -> String {
    pointers
        .iter()
        .map(|pointer| at(device, pointer))
        .find(|text| !text.is_empty())
        .unwrap_or_default()
}

/// The most recent IPv4 address, or else the most recent IPv6 address. A link-local address is the last resort.
pub(crate) fn primary_ip(device: &Value) -> Option<IpAddr> {
    let ips = device["ips"].as_array()?.iter().filter_map(|ip| ip.as_str()?.parse().ok());
    ips.min_by_key(|ip| display_rank(*ip))
}

pub(crate) fn ip(device: &Value) -> String {
    primary_ip(device).map(|ip| ip.to_string()).unwrap_or_default()
}

fn zone(device: &Value) -> String {
    if device["external"] == true { "(external)".to_owned() } else { at(device, "/zone") }
}

fn services(device: &Value) -> String {
    let services = device["services"].as_array().into_iter().flatten().map(|service| {
        let role = if service["serves"] == true { "serves" } else { "uses" };
        let text = format!(
            "{role} {}/{}",
            first(service, &["/protocol", "/transport"]),
            at(service, "/port")
        );
        text.trim_end_matches('/').to_owned()
    });
    services.collect::<Vec<_>>().join(", ")
}
