//! What a hospital would have entered by hand: wards, ports, a CMMS export, decisions and work.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::net::IpAddr;

use wardmesh_common::rule::RuleName;
use wardmesh_simulator::{DemoGroup, Site};

use super::feeds::SERVERS;
use super::people::Staff;
use super::{SITES, fleets};
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show;

/// The third byte of each subnet, its name and its zone. The data centre has only the first.
const SUBNETS: [(u8, &str, &str); 5] = [
    (0, "Servers", "Server"),
    (1, "Bedside", "Clinical"),
    (2, "Imaging", "Clinical"),
    (3, "Offices", "Office"),
    (4, "Laboratory", "Clinical"),
];

/// The current releases of the two systems.
pub(super) const LINUX: &str = "Linux 5.15.160";
pub(super) const WINDOWS: &str = "Windows 10 Enterprise LTSC 2021 10.0.19044.5011";

/// Routers and visitors have several addresses, in the order in which they happened to arrive.
fn lowest_address(device: &Value) -> Option<IpAddr> {
    show::items(&device["ips"]).iter().filter_map(|ip| ip.as_str()?.parse().ok()).min()
}

fn address(device: &Value) -> String {
    lowest_address(device).map(|ip| ip.to_string()).unwrap_or_default()
}

/// The ward and the owner of the devices in a subnet.
fn place(ip: &str) -> (&'static str, &'static str) {
    match ip.split('.').skip(1).map(|part| part.parse().unwrap_or(0)).collect::<Vec<u8>>()[..] {
        [network, ..] if network == Site::Centre.network() => ("Data centre", "IT"),
        [_, 1, ..7] => ("Intensive care", "Biomedical engineering"),
        [_, 1, _] => ("Ward 4", "Biomedical engineering"),
        [_, 2, _] => ("Radiology", "Imaging"),
        [_, 4, _] => ("Laboratory", "Laboratory"),
        [_, 3, _] => ("Administration", "IT"),
        _ => ("Server room", "IT"),
    }
}

/// The letters that begin the names of a site's devices.
fn code(site: &str) -> &'static str {
    SITES
        .iter()
        .zip(["SAG", "BLC", "HCH", "GRP"])
        .find(|((own, ..), _)| *own == site)
        .map_or("", |(_, code)| code)
}

/// A name such as `SAG-ICU-PUMP-02`. `counts` numbers the devices that share the rest.
fn host_name(site: &str, device: &Value, ward: &str, counts: &mut BTreeMap<String, u32>) -> String {
    let ward = match ward {
        "Intensive care" => "ICU",
        "Ward 4" => "W4",
        "Radiology" => "RAD",
        "Laboratory" => "LAB",
        "Administration" => "ADM",
        "Server room" => "SRV",
        _ => "DC",
    };
    let own = at(device, "/display_name");
    let kind = own.split('-').next().filter(|kind| kind.chars().all(char::is_alphanumeric));
    let kind = kind.unwrap_or(if device["class"] == "router" { "gw" } else { "ad" });
    let stem = format!("{}-{ward}-{}", code(site), kind.to_uppercase());
    let count = counts.entry(stem.clone()).or_default();
    *count += 1;
    format!("{stem}-{count:02}")
}

/// The exact system of a device whose traffic shows only the family, as a vendor's MDS2 form would state it.
fn system(device: &Value) -> Option<&'static str> {
    match at(device, "/os").as_str() {
        "Linux" => Some(LINUX),
        family if family.starts_with("Windows") => Some(WINDOWS),
        _ => None,
    }
}

fn describe_site(
    client: &Client,
    (site, simulated): (&str, Site),
    devices: &[Value],
) -> anyhow::Result<()> {
    let is_hospital = simulated != Site::Centre;
    let network = format!("10.{}.", simulated.network());
    let subnets = SUBNETS.iter().filter(|(third, ..)| is_hospital || *third == 0);
    let networks: String = subnets
        .map(|(third, name, zone)| format!("{network}{third}.0/24,{name},{zone}\n"))
        .collect();
    client.post_csv(
        &format!("/api/v1/networks/import?site={site}"),
        format!("prefix,name,zone\n{networks}"),
    )?;
    let (prefix, mut counts) = (code(site).to_lowercase(), BTreeMap::new());
    let mut ports = format!("sw-{prefix}#show mac address-table\n");
    let mut list = format!(
        "Asset tag,Serial number,Manufacturer,Model\n{prefix}-099,SN-{prefix}-STORE,Fluxline,FluxPump 4\n"
    );
    let fleets = DemoGroup::new(wardmesh_common::clock::now(), 1, true).fleets(simulated);
    let in_fleet =
        |device: &Value| fleets.iter().find(|one| device["macs"][0] == one.mac.to_string());
    let own = || devices.iter().filter(|device| address(device).starts_with(&network));
    for (number, device) in (1..).zip(own().filter(|device| in_fleet(device).is_none())) {
        let (ip, class) = (address(device), at(device, "/class"));
        let (ward, owner) = place(&ip);
        let name = host_name(site, device, ward, &mut counts);
        let mut labels = json!({"name": name, "care_area": ward, "location": format!("{ward}, room {number}"), "owner": owner, "lifecycle": "approved"});
        if let Some(system) = system(device) {
            labels["os"] = system.into();
        }
        let server = SERVERS
            .iter()
            .find(|(stem, _)| at(device, "/hostnames/0").starts_with(&format!("{stem}-")));
        if let Some((_, (vendor, model))) = server {
            (labels["vendor"], labels["model"]) = ((*vendor).into(), (*model).into());
        } else if class == "ventilator" {
            labels["vendor"] = "Aerolung".into();
        }
        // A site's reader is shown only the evidence that its own sensor heard first.
        if show::items(&device["sites"]).len() > 1 {
            labels["class"] = device["class"].clone();
        }
        if device["firmware"].is_null()
            && (server.is_some() || device["model"].is_string() && device["category"] == "medical")
        {
            labels["firmware"] = "7.3.0".into();
        }
        if class == "imaging-workstation" {
            labels["os"] = "Windows 7".into();
        } else if ip.ends_with(".254") {
            labels = json!({"name": format!("Unknown PC ({})", code(site))});
        }
        client.patch(&format!("/api/v1/devices/{}", at(device, "/id")), "*", &labels)?;
        if let Some(mac) = device["macs"][0].as_str() {
            let vlan = device["vlans"][0].as_u64().unwrap_or(1);
            writeln!(ports, " {vlan} {mac} DYNAMIC Gi1/0/{number}")?;
        }
        // The list misses a few devices, but no pump: that would count as the spare in the store.
        let is_missed = number % 12 == 0 && class != "infusion-pump";
        if device["category"] == "medical" && device["serial"].is_string() && !is_missed {
            writeln!(
                list,
                "{prefix}-{number:03},{},{},{}",
                at(device, "/serial"),
                at(device, "/vendor"),
                at(device, "/model")
            )?;
        }
    }
    // The fleets' servers are known. Their units get no label, which would name them.
    for (device, simulated) in own().filter_map(|device| Some((device, in_fleet(device)?))) {
        let (ward, owner) = place(&address(device));
        if ward == "Data centre" {
            let name =
                format!("{}-DC-{}", code(site), simulated.name.replace('-', "-0").to_uppercase());
            let labels = json!({"name": name, "class": "server", "care_area": ward, "owner": owner, "lifecycle": "approved"});
            client.patch(&format!("/api/v1/devices/{}", at(device, "/id")), "*", &labels)?;
        }
    }
    client.post_csv(&format!("/api/v1/networks/ports/import?site={site}"), ports)?;
    client.post(
        "/api/v1/networks/switches",
        &json!({"site": site, "name": format!("sw-{prefix}"), "location": "Main building"}),
    )?;
    if is_hospital {
        client.post_csv(&format!("/api/v1/devices/import?site={site}"), list)?;
        fleets::import_lists(client, site, &prefix, &fleets)?;
    }
    Ok(())
}

pub(super) fn enter(staff: &Staff) -> anyhow::Result<()> {
    let client = &staff.admin;
    let mut devices = client
        .pages("/api/v1/devices", vec![("expand", "detail".to_owned())], usize::MAX)
        .collect_items()?
        .items;
    // Device IDs are random. This order gives each device the same room, port and asset tag in every run.
    devices.sort_by_cached_key(|device| (lowest_address(device), at(device, "/macs/0")));
    SITES
        .into_iter()
        .try_for_each(|(name, _, site)| describe_site(client, (name, site), &devices))?;
    let post = |path: &str, body: Value| {
        client.post(&format!("/api/v1/{path}"), &body).with_context(|| format!("the demo's {path}"))
    };
    fleets::answer(&staff.biomed)?;
    super::feeds::import(client)?;
    let in_days = |days: u64| {
        wardmesh_common::clock::now()
            .plus(std::time::Duration::from_hours(24 * days))
            .to_rfc3339_millis()
    };
    let accepted = json!({"advisory": "FICTIONAL-26-001", "model": "DropGas 2", "site": SITES[2].0, "state": "accepted", "until": in_days(40), "reason": "It is replaced next quarter."});
    post("dispositions", accepted)?;
    post(
        "hunts",
        json!({"indicators": ["198.51.100.10"], "reason": "An address from a bulletin"}),
    )?;
    let yesterday = wardmesh_common::clock::now()
        .minus(std::time::Duration::from_hours(24))
        .to_rfc3339_millis();
    // Matches follow an import within moments.
    for work in [
        json!({"advisory": "FICTIONAL-26-002", "title": "Update FluxPump 4 to 2.5.0", "owner": "biomed@hospital.example", "ticket": "CHG0012345", "note": "Birch Lane goes first."}),
        json!({"recall": "FICTIONAL-Z-26", "title": "Replace the WM120 batteries", "owner": "Biomedical engineering", "due": yesterday}),
    ] {
        let retry = |_| {
            std::thread::sleep(super::POLL);
            post("work-items", work.clone()).ok()
        };
        (0..50).find_map(retry).map_or_else(|| post("work-items", work.clone()), Ok)?;
    }
    // A reported version closes an exposure once it has lasted, or once a person confirms it.
    let is_updated = |device: &&Value| {
        device["model"] == "FluxPump 4"
            && at(device, "/sites") == SITES[1].0
            && !at(device, "/hostnames").contains("clone")
    };
    for pump in devices.iter().filter(is_updated) {
        staff.biomed.patch(
            &format!("/api/v1/devices/{}", at(pump, "/id")),
            "*",
            &json!({"firmware": "2.5.0"}),
        )?;
    }
    let scanner = json!({"address": "10.9.0.252", "site": SITES[3].0, "role": "scanner", "reason": "Weekly vulnerability scan"});
    post("detection/hosts", scanner)?;
    let clones = staff
        .analyst
        .get("/api/v1/findings", &[("rule", RuleName::IdentityConcurrent.to_string())])?;
    let ids: Vec<_> = show::items(&clones["data"]).iter().map(|finding| &finding["id"]).collect();
    if !ids.is_empty() {
        let triage = json!({"ids": ids, "status": "in_progress", "assignee": "Biomedical engineering", "note": "Checking which pump got the copied configuration."});
        staff.analyst.post("/api/v1/findings/triage", &triage)?;
    }
    let vendor = json!({"sources": ["10.20.3.0/28", "10.21.3.0/28", "10.22.3.0/28"], "windows": ["Tue 02:00-04:00"], "tools": ["rdp"], "classes": ["ct-scanner"], "reason": "Service contract"});
    client.put("/api/v1/remote-access/vendors/lumen-service", &vendor)?;
    let view = json!({"list": "devices", "query": "class=infusion-pump&firmware=2.4.1&columns=name,firmware,serial,location,sites", "shared": true});
    client.put("/api/v1/views/Pumps%20to%20update", &view)?;
    Ok(())
}
