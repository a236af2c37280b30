//! `wardmesh networks`: site prefixes, blind spots, and imports of ARP and lease tables.

use std::num::NonZeroU32;
use std::path::PathBuf;

use wardmesh_common::id::SiteId;

use crate::api::patch;
use crate::commands::prelude::*;
use crate::list::{self, repeated};
use crate::table_import::{self, TableOptions};

const PATH: &str = "/api/v1/networks";

const LIST: &[Column] = &[
    Column { heading: "SITE", cell: |network| at(network, "/site") },
    Column { heading: "PREFIX", cell: |network| at(network, "/prefix") },
    Column { heading: "NAME", cell: |network| at(network, "/name") },
    Column { heading: "VLAN", cell: |network| at(network, "/vlan") },
    Column { heading: "ZONE", cell: |network| at(network, "/zone") },
    Column { heading: "SHARED", cell: |network| at(network, "/shared") },
    Column { heading: "SOURCE", cell: |network| at(network, "/source") },
    Column { heading: "COVERAGE", cell: |network| coverage(network).to_owned() },
    Column { heading: "LAST SEEN", cell: |network| at(network, "/last_seen") },
    Column { heading: "ALSO SEEN AT", cell: seen_at },
];

/// `centre, south (home by connections)`.
fn seen_at(network: &Value) -> String {
    match network["home_reason"].as_str() {
        Some(reason) => format!("{} (home by {reason})", at(network, "/seen_at")),
        None => at(network, "/home_reason"),
    }
}

pub(crate) const SWITCHES_PATH: &str = "/api/v1/networks/switches";

const SWITCHES: &[Column] = &[
    Column { heading: "SITE", cell: |switch| at(switch, "/site") },
    Column { heading: "NAME", cell: |switch| at(switch, "/name") },
    Column { heading: "ADDRESS", cell: |switch| at(switch, "/address") },
    Column { heading: "LOCATION", cell: |switch| at(switch, "/location") },
    Column { heading: "POLLED", cell: |switch| at(switch, "/polled_at") },
    Column { heading: "STATIONS", cell: |switch| at(switch, "/stations") },
    Column { heading: "FAULT", cell: |switch| at(switch, "/fault") },
];

const USES_PATH: &str = "/api/v1/networks/uses";

const USES: &[Column] = &[
    Column { heading: "SITE", cell: |entry| at(entry, "/site") },
    Column { heading: "ADDRESS", cell: |entry| at(entry, "/address") },
    Column { heading: "USE", cell: |entry| at(entry, "/use") },
    Column { heading: "STANDING", cell: |entry| at(entry, "/standing") },
    Column { heading: "DEVICE", cell: |entry| at(entry, "/device_name") },
    Column { heading: "EVIDENCE", cell: |entry| at(entry, "/evidence") },
];

fn coverage(network: &Value) -> &'static str {
    match network["blind_spot"].as_bool() {
        None => "pending",
        Some(true) => "blind spot",
        Some(false) if network["last_seen"].is_null() => "",
        Some(false) => "seen",
    }
}

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh networks set 10.20.0.0/24 --site stj --name ICU --zone clinical\n  \
    wardmesh networks import ipam.csv\n  \
    wardmesh networks list --blind-spots")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List configured and learned networks, with their sensor coverage
    #[command(after_help = "Example:\n  wardmesh networks list --site stj")]
    List {
        /// Filter by site (repeatable)
        #[arg(long)]
        site: Vec<String>,
        /// List only configured networks that no sensor has seen for 24 hours
        #[arg(long)]
        blind_spots: bool,
        #[command(flatten)]
        limit: Limit,
    },
    /// Create or update a network; omitted options keep their values
    #[command(after_help = "Examples:\n  \
        wardmesh networks set 10.20.0.0/24 --site stj --vlan 120 --zone clinical\n  \
        wardmesh networks set 10.200.0.0/16 --site dc --zone server")]
    Set(Set),
    /// Delete a network; no device is deleted
    #[command(after_help = "Example:\n  wardmesh networks remove 10.20.0.0/24 --site stj")]
    Remove(Key),
    /// List shared addresses with their evidence, and declared uses
    #[command(after_help = "Example:\n  wardmesh networks uses --site stj")]
    Uses {
        /// Filter by site (repeatable)
        #[arg(long)]
        site: Vec<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Declare an address a relay, a pool, a service or a single device
    #[command(after_help = "Example:\n  wardmesh networks set-use 10.8.0.0/24 pool --site stj\n\n\
        A relay stands for several devices at once, a pool address for one after\n\
        another, and a service for one role on several machines.")]
    SetUse {
        #[command(flatten)]
        key: UseKey,
        /// Declare this use, whatever the traffic shows
        #[arg(value_name = "USE", value_parser = ["relay", "pool", "service", "single"])]
        kind: String,
        /// Record this reason in the audit log
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Withdraw a declared use, so that the traffic decides again
    #[command(after_help = "Example:\n  wardmesh networks unset-use 10.8.0.0/24 --site stj")]
    UnsetUse(UseKey),
    /// Create or update networks from a CSV file, such as an IPAM export
    #[command(
        after_help = "Example:\n  wardmesh networks import ipam.csv --site stj --dry-run\n\n\
        Columns: prefix, and optionally site, mask, name, vlan, zone, shared.\n\
        Networks that are not in the file stay. One invalid line rejects the file."
    )]
    Import(Import),
    /// Give routed hosts their MAC addresses from an ARP or DHCP lease table (CSV)
    #[command(after_help = "Example:\n  wardmesh networks import-addresses arp.csv --site stj\n\n\
        Takes pasted output such as that of 'show ip arp', a DHCP server's lease file,\n\
        or a table with the columns ip, mac, and optionally site, state, expires.\n\
        Invalid, incomplete, expired, conflicting and proxy ARP entries are named\n\
        and skipped.")]
    ImportAddresses {
        #[command(flatten)]
        import: Import,
        /// Skip a MAC address with more IPv4 addresses as proxy ARP (default: 4)
        #[arg(long, value_name = "N")]
        max_per_mac: Option<NonZeroU32>,
    },
    /// Import switches' MAC address tables, which give devices their ports
    #[command(
        after_help = "Example:\n  wardmesh networks import-ports show-mac-address-table.txt --site stj --switch sw-icu-1\n\n\
        A prompt such as 'sw-1#show mac address-table' names the switch of the rows below it.\n\
        Ports also come from RADIUS accounting, DHCP option 82, LLDP, CDP and a sensor's snmp source."
    )]
    ImportPorts {
        /// Read this output of 'show mac address-table' or its like; - is standard input
        file: PathBuf,
        /// Name the site of the switches
        #[arg(long)]
        site: Option<SiteId>,
        /// Name the switch of the rows that follow no prompt
        #[arg(long, value_name = "NAME")]
        switch: Option<String>,
        /// Count the ports without importing
        #[arg(long)]
        dry_run: bool,
    },
    /// List the switches and access points that are polled or have a location
    #[command(after_help = "Example:\n  wardmesh networks switches")]
    Switches,
    /// Set the ward or room that the devices of a switch or access point inherit
    #[command(
        after_help = "Example:\n  wardmesh networks locate sw-icu-1 'ICU, level 3' --site stj"
    )]
    Locate {
        /// Select the switch or access point by name or address
        switch: String,
        /// Give this location; an empty value removes it, and the record of a switch that is no longer polled
        location: String,
        /// Select its site
        #[arg(long)]
        site: Option<SiteId>,
    },
}

#[derive(clap::Args, Debug)]
struct UseKey {
    /// Select an IP address, a prefix or a MAC address
    address: String,
    /// Select its site; required if there are several
    #[arg(long)]
    site: Option<String>,
}

#[derive(clap::Args, Debug)]
struct Key {
    /// Select the network by prefix, such as 10.20.0.0/24
    #[arg(value_name = "CIDR")]
    prefix: String,
    /// Select the site that owns the network
    #[arg(long)]
    site: SiteId,
}

#[derive(clap::Args, Debug)]
struct Set {
    #[command(flatten)]
    key: Key,
    /// Set the display name; an empty value clears it
    #[arg(long)]
    name: Option<String>,
    /// Set the VLAN ID; 0 clears it
    #[arg(long, value_name = "ID")]
    vlan: Option<u16>,
    /// Set the zone, such as clinical, server, guest or vpn; an empty value clears it
    #[arg(long)]
    zone: Option<String>,
    /// Treat its addresses as the same hosts at every site, where traffic cannot show it, as behind NAT
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    shared: Option<bool>,
    /// Record this reason in the audit log
    #[arg(long, default_value = "")]
    reason: String,
}

impl Set {
    fn body(&self) -> Value {
        let mut body = patch([("name", &self.name), ("zone", &self.zone)]);
        body["site"] = json!(self.key.site.as_str());
        body["prefix"] = json!(self.key.prefix);
        body["reason"] = json!(self.reason);
        if let Some(vlan) = self.vlan {
            body["vlan"] = json!((vlan != 0).then_some(vlan));
        }
        if let Some(shared) = self.shared {
            body["shared"] = json!(shared);
        }
        body
    }
}

#[derive(clap::Args, Debug)]
struct Import {
    /// Read this CSV or xlsx file, which must have a header row; - is standard input
    file: PathBuf,
    /// Assign the rows that name no site to this one
    #[arg(long)]
    site: Option<SiteId>,
    /// Validate the file and count the changes without importing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    table: TableOptions,
}

impl Import {
    fn send(
        &self,
        client: &Client,
        route: &str,
        per_mac: Option<NonZeroU32>,
    ) -> Result<Value, Failure> {
        let mut query = vec![("dry_run", self.dry_run.to_string())];
        query.extend(self.site.iter().map(|site| ("site", site.to_string())));
        query.extend(per_mac.map(|most| ("max_per_mac", most.to_string())));
        let post = |path: &str, kind, bytes| client.post_bytes(path, kind, bytes);
        self.table.upload(&self.file, (&format!("{PATH}/{route}"), query), post)
    }
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let mut answer = match verb {
        Verb::List { site, blind_spots, limit } => {
            let mut query = repeated("site", site);
            query.extend(blind_spots.then(|| ("blind_spot", "true".to_owned())));
            return list::print(access, (PATH, query), *limit, LIST, out);
        }
        Verb::Remove(Key { prefix, site }) => {
            let usage =
                || Failure::Usage(format!("'{prefix}' is not a prefix such as 10.20.0.0/24"));
            let (address, length) = prefix.split_once('/').ok_or_else(usage)?;
            return client
                .delete(&format!("{PATH}/{site}/{}/{}", segment(address), segment(length)), &[])
                .map(drop);
        }
        Verb::Uses { site, limit } => {
            return list::print(access, (USES_PATH, repeated("site", site)), *limit, USES, out);
        }
        Verb::SetUse { key, kind, reason } => client.post(
            USES_PATH,
            &json!({"site": key.site, "address": key.address, "use": kind, "reason": reason}),
        )?,
        Verb::UnsetUse(UseKey { address, site }) => {
            let mut query = repeated("site", site.as_slice());
            query.push(("address", address.clone()));
            return client.delete(USES_PATH, &query).map(drop);
        }
        Verb::Switches => return list::print_all(access, SWITCHES_PATH, SWITCHES, out),
        Verb::Locate { switch, location, site } => {
            let site = site.as_ref().map(SiteId::as_str);
            client.post(
                SWITCHES_PATH,
                &serde_json::json!({"site": site, "name": switch, "location": location}),
            )?;
            return list::print_all(access, SWITCHES_PATH, SWITCHES, out);
        }
        Verb::ImportPorts { file, site, switch, dry_run } => {
            let mut query = vec![("dry_run", dry_run.to_string())];
            query.extend(
                site.iter()
                    .map(|site| ("site", site.to_string()))
                    .chain(switch.clone().map(|name| ("switch", name))),
            );
            let post = |path: &str, kind, bytes| client.post_bytes(path, kind, bytes);
            TableOptions::default().upload(file, (&format!("{PATH}/ports/import"), query), post)?
        }
        Verb::Set(set) => client.post(PATH, &set.body())?,
        Verb::Import(import) => import.send(&client, "import", None)?,
        Verb::ImportAddresses { import, max_per_mac } => {
            import.send(&client, "addresses/import", *max_per_mac)?
        }
    };
    if let (Format::Table, Some(skipped)) = (access.output, answer["skipped"].as_array()) {
        for entry in skipped {
            note(&format!("skipped line {}: {}", at(entry, "/line"), at(entry, "/reason")));
        }
        answer["skipped"] = skipped.len().into();
    }
    table_import::print(answer, access.output, out)
}

/// The configured networks that no sensor sees. A server from before site networks has none.
pub(crate) fn blind_spots(client: &Client) -> Result<Vec<Value>, Failure> {
    let query = vec![("blind_spot", "true".to_owned())];
    Ok(client.pages(PATH, query, usize::MAX).collect_items()?.items)
}
