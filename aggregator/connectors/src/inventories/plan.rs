//! Turns NetBox's objects into networks and an equipment list, and observed devices into changes of NetBox. Pure.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use serde_json::{Value, json};
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::resources::connectors::Settings;

use super::netbox::Snapshot;
use super::scopes;

/// The only fields of an existing device that are ever written, with their labels.
pub(super) const FIELDS: [(&str, &str); 9] = [
    ("wardmesh_id", "Device ID"),
    ("wardmesh_mac", "Observed MAC address"),
    ("wardmesh_ip", "Observed IP address"),
    ("wardmesh_class", "Class"),
    ("wardmesh_model", "Vendor and model"),
    ("wardmesh_firmware", "Firmware"),
    ("wardmesh_risk", "Risk"),
    ("wardmesh_attachment", "Attachment"),
    ("wardmesh_last_seen", "Last seen"),
];

/// The slug of the role, manufacturer and type of staged devices.
pub(super) const PLACEHOLDER: &str = "wardmesh-discovered";

/// A device with more is a switch, whose ports' addresses identify nothing.
const MACS_MAX: usize = 4;

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default().trim()
}

fn line(value: &Value) -> String {
    text(value).replace(char::is_control, " ")
}

/// The heading of a custom field's column, which no built-in one has.
fn heading(name: &str) -> String {
    format!("custom field {name}")
}

/// A custom field's value: text, a number, or a choice or object with its label.
fn cell(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Object(members) => ["label", "display", "name"]
            .iter()
            .find_map(|key| members.get(*key))
            .map(line)
            .unwrap_or_default(),
        other => line(other),
    }
}

/// An observed device, as NetBox gets it.
#[derive(Clone, Debug)]
pub struct Observed {
    pub id: DeviceId,
    pub site: SiteId,
    pub name: String,
    pub serial: String,
    pub is_medical: bool,
    /// The values of `FIELDS` after the ID.
    pub values: [String; 8],
}

/// Changes of NetBox's devices, each with its name.
#[derive(Debug, Default)]
pub struct Writes {
    pub updated: Vec<(String, Value)>,
    pub staged: Vec<(String, Value)>,
}

pub struct Plan<'a> {
    snapshot: &'a Snapshot,
    settings: &'a Settings,
    /// By NetBox's ID.
    sites: BTreeMap<u64, SiteId>,
    macs: BTreeMap<u64, Vec<&'a str>>,
    unmatched: BTreeSet<u64>,
    /// What was left out, with counts.
    skipped: BTreeMap<String, usize>,
}

impl<'a> Plan<'a> {
    /// `sites` are the tenant's, with their titles.
    pub fn new(snapshot: &'a Snapshot, settings: &'a Settings, sites: &[(SiteId, String)]) -> Self {
        let site_of = |theirs: &Value| {
            let is_theirs = |name: &str| {
                ["slug", "name"].iter().any(|key| text(&theirs[key]).eq_ignore_ascii_case(name))
            };
            let mapped =
                settings.sites.iter().find(|(name, _)| is_theirs(name)).map(|(_, site)| site);
            let named = || {
                sites
                    .iter()
                    .find(|(id, title)| is_theirs(id.as_str()) || is_theirs(title))
                    .map(|(id, _)| id)
            };
            Some((theirs["id"].as_u64()?, mapped.or_else(named)?.clone()))
        };
        let mut macs = BTreeMap::<_, Vec<_>>::new();
        for mac in snapshot.macs.iter().flatten() {
            if let Some(device) = mac["assigned_object"]["device"]["id"].as_u64() {
                macs.entry(device).or_default().push(text(&mac["mac_address"]));
            }
        }
        Self {
            snapshot,
            settings,
            sites: snapshot.sites.iter().filter_map(site_of).collect(),
            macs,
            unmatched: BTreeSet::new(),
            skipped: BTreeMap::new(),
        }
    }

    fn site(&mut self, theirs: &Value, things: &str) -> Option<SiteId> {
        let site = theirs["id"]
            .as_u64()
            .and_then(|id| self.sites.get(&id))
            .or(self
                .settings
                .site
                .as_ref()
                .filter(|_| theirs.is_null() || self.snapshot.sites.len() == 1))
            .cloned();
        if site.is_none() {
            self.skip(match theirs["slug"].as_str() {
                Some(slug) => {
                    format!("{things} at NetBox site '{slug:.80}', which needs --site-map")
                }
                None => format!("{things} without a site, which need --site"),
            });
        }
        site
    }

    fn skip(&mut self, what: String) {
        *self.skipped.entry(what).or_default() += 1;
    }

    pub fn remarks(&self) -> Vec<String> {
        let macs = self.snapshot.macs.is_none().then(|| {
            "MAC addresses were not read: that needs NetBox 4.2 and the permission to view them"
                .to_owned()
        });
        self.skipped
            .iter()
            .map(|(what, count)| format!("skipped {count} {what}"))
            .chain(macs)
            .collect()
    }

    pub fn networks(&mut self) -> Vec<Network> {
        let snapshot = self.snapshot;
        let vlans: BTreeMap<_, _> =
            snapshot.vlans.iter().map(|vlan| (vlan["id"].as_u64(), vlan)).collect();
        let mut networks = BTreeMap::new();
        for theirs in &snapshot.prefixes {
            let prefix = text(&theirs["prefix"]).parse().ok().filter(|_| {
                !matches!(text(&theirs["status"]["value"]), "container" | "deprecated")
            });
            let Some(prefix) = prefix
                .map(|prefix: IpNet| prefix.trunc())
                .filter(|prefix| prefix.prefix_len() >= 8)
            else {
                self.skip("prefixes that are containers or deprecated".to_owned());
                continue;
            };
            let vlan =
                vlans.get(&theirs["vlan"]["id"].as_u64()).copied().unwrap_or(&theirs["vlan"]);
            let Some(place) = scopes::site_of(theirs, vlan) else {
                self.skip("prefixes whose scope is not one site, or is a location or VLAN group that the token may not view".to_owned());
                continue;
            };
            let Some(site) = self.site(place, "prefixes") else { continue };
            let mut network = Network::new(site.clone(), prefix);
            let name = Some(line(&theirs["description"]))
                .filter(|name| !name.is_empty())
                .unwrap_or_else(|| line(&vlan["name"]));
            network.name = name[..name.floor_char_boundary(128)].to_owned();
            network.vlan = vlan["vid"].as_u64().and_then(|vid| vid.try_into().ok());
            network.zone = text(&theirs["role"]["slug"]).to_lowercase().chars().take(64).collect();
            if networks.contains_key(&(site.clone(), prefix)) {
                self.skip("prefixes that repeat in another VRF of their site".to_owned());
            } else {
                networks.insert((site, prefix), network);
            }
        }
        networks.into_values().collect()
    }

    fn macs(&self, device: &'a Value) -> Vec<&'a str> {
        let own = device["id"]
            .as_u64()
            .and_then(|id| self.macs.get(&id))
            .filter(|macs| macs.len() <= MACS_MAX);
        own.cloned().unwrap_or_default()
    }

    /// Each field that `--column` takes from a custom field, with the name of that.
    fn custom_fields(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        self.settings.columns.iter().filter_map(|column| column.split_once('='))
    }

    /// The choices of columns for [`Self::equipment`]. Fails for a custom field that NetBox's devices lack.
    pub fn columns(&self) -> Result<Vec<String>, String> {
        let first = self.snapshot.devices.first();
        let columns = self.custom_fields().map(|(field, name)| {
            match first.is_none_or(|device| device["custom_fields"].get(name).is_some()) {
                true => Ok(format!("{field}={}", heading(name))),
                false => Err(format!("NetBox's devices have no custom field '{name:.80}'")),
            }
        });
        columns.collect()
    }

    /// An equipment list as CSV, and the device of each row.
    pub fn equipment(&mut self) -> (Vec<u8>, Vec<&'a Value>) {
        let (mut table, mut rows) = (csv::Writer::from_writer(Vec::new()), Vec::new());
        let custom: Vec<_> = self.custom_fields().collect();
        let mut write = |cells: [&str; 13], custom: Vec<String>| {
            _ = table.write_record(cells.into_iter().chain(custom.iter().map(String::as_str)));
        };
        write(
            [
                "asset_tag",
                "serial",
                "mac",
                "ip",
                "site",
                "name",
                "manufacturer",
                "model",
                "nomenclature",
                "os",
                "owner",
                "location",
                "lifecycle",
            ],
            custom.iter().map(|(_, name)| heading(name)).collect(),
        );
        for device in &self.snapshot.devices {
            let (own, kind) = (&device["custom_fields"], &device["device_type"]);
            let is_staged = device["role"]["slug"] == PLACEHOLDER || kind["slug"] == PLACEHOLDER;
            // Nobody has confirmed it, so it would only echo what was observed.
            if is_staged && device["status"]["value"] == "staged" {
                continue;
            }
            let macs = Some(self.macs(device).join(" ")).filter(|macs| !macs.is_empty());
            let macs = macs.unwrap_or_else(|| {
                if is_staged && text(&device["serial"]).is_empty() {
                    line(&own["wardmesh_mac"])
                } else {
                    String::new()
                }
            });
            let [tag, serial] = ["asset_tag", "serial"].map(|key| line(&device[key]));
            if tag.is_empty() && serial.is_empty() && macs.is_empty() {
                self.skip("devices without an asset tag, serial number or MAC address".to_owned());
                continue;
            }
            let Some(site) = self.site(&device["site"], "devices") else { continue };
            let named = |object: &Value, key: &str| {
                if object["slug"] == PLACEHOLDER { String::new() } else { line(&object[key]) }
            };
            let [vendor, role, os, owner, location] = [
                &kind["manufacturer"],
                &device["role"],
                &device["platform"],
                &device["tenant"],
                &device["location"],
            ]
            .map(|object| named(object, "name"));
            let ip = text(&device["primary_ip4"]["address"]).split('/').next().unwrap_or_default();
            let status = text(&device["status"]["value"]);
            let lifecycle = match status {
                "decommissioning" => "retired",
                "planned" => "proposed",
                _ => "",
            };
            // The address of a device that is not in service may be another's.
            let ip = if matches!(status, "active" | "") { ip } else { "" };
            write(
                [
                    &tag,
                    &serial,
                    &macs,
                    ip,
                    site.as_str(),
                    &line(&device["name"]),
                    &vendor,
                    &named(kind, "model"),
                    &role,
                    &os,
                    &owner,
                    &location,
                    lifecycle,
                ],
                custom.iter().map(|(_, name)| cell(&own[name])).collect(),
            );
            rows.push(device);
        }
        (table.into_inner().unwrap_or_default(), rows)
    }

    /// Notes an imported row that matches no device, by NetBox's ID. Its fields are emptied: it describes another unit.
    pub fn note_unmatched(&mut self, id: u64) {
        self.unmatched.insert(id);
    }

    /// `matched` has the devices of NetBox's IDs, and `whole_of` follows merges.
    pub fn writes(
        &mut self,
        observed: &[Observed],
        matched: &BTreeMap<u64, DeviceId>,
        whole_of: impl Fn(DeviceId) -> DeviceId,
    ) -> Writes {
        let by_id: BTreeMap<_, _> = observed.iter().map(|device| (device.id, device)).collect();
        let fields = |device: &Observed| -> Value {
            let values = [device.id.to_string()].into_iter().chain(device.values.clone());
            FIELDS
                .iter()
                .zip(values)
                .map(|((name, _), value)| (*name, Some(value).filter(|value| !value.is_empty())))
                .collect()
        };
        let (mut writes, mut linked, mut taken) =
            (Writes::default(), BTreeSet::new(), BTreeSet::new());
        for theirs in &self.snapshot.devices {
            let (own, id) = (&theirs["custom_fields"], theirs["id"].as_u64().unwrap_or_default());
            let known = [text(&theirs["serial"]), text(&own["wardmesh_mac"])]
                .into_iter()
                .chain(self.macs(theirs));
            taken.extend(known.map(str::to_lowercase));
            let site = theirs["site"]["id"].as_u64().and_then(|id| self.sites.get(&id));
            let ip = text(&theirs["primary_ip4"]["address"]).split('/').next().unwrap_or_default();
            for name in [text(&theirs["name"]), ip]
                .into_iter()
                .filter(|name| !name.is_empty() && theirs["role"]["slug"] != PLACEHOLDER)
            {
                taken.extend(site.map(|site| format!("{site} {}", name.to_lowercase())));
            }
            let earlier = text(&own["wardmesh_id"]).parse().ok().map(&whole_of);
            let is_unmatched = self.unmatched.contains(&id);
            let device = matched
                .get(&id)
                .copied()
                .or(earlier.filter(|_| !is_unmatched))
                .and_then(|id| by_id.get(&id));
            linked.extend(device.map(|device| device.id));
            let wanted = match device {
                Some(device) => fields(device),
                None if is_unmatched => {
                    FIELDS.iter().map(|(name, _)| (*name, Value::Null)).collect()
                }
                None => continue,
            };
            let is_ours = self.settings.writes_back
                || theirs["status"]["value"] == "staged" && earlier.is_some();
            if is_ours && FIELDS.iter().any(|(name, _)| text(&own[name]) != text(&wanted[name])) {
                let name =
                    theirs["name"].as_str().map_or_else(|| format!("device {id}"), str::to_owned);
                writes.updated.push((name, json!({"id": id, "custom_fields": wanted})));
            }
        }
        taken.remove("");
        let stages = self.settings.stages;
        for device in observed
            .iter()
            .filter(|device| stages && device.is_medical && !linked.contains(&device.id))
        {
            let local = |name: &String| format!("{} {name}", device.site);
            let keys = [
                device.serial.clone(),
                device.values[0].clone(),
                local(&device.name),
                local(&device.values[1]),
            ];
            if keys.iter().any(|key| taken.contains(&key.to_lowercase())) {
                self.skip(
                    "devices to stage whose name, serial number or address NetBox already has"
                        .to_owned(),
                );
                continue;
            }
            let Some((site, _)) = self.sites.iter().find(|(_, site)| **site == device.site) else {
                self.skip(format!(
                    "devices to stage at site {}, which needs --site-map",
                    device.site
                ));
                continue;
            };
            // NetBox keeps names unique within a site, so that two syncs at once cannot both create it.
            let id = device.id.to_string();
            let name = format!("{:.50} ({})", device.name, &id[id.len() - 8..]);
            let (slug, serial) = (
                json!({"slug": PLACEHOLDER}),
                Some(&device.serial).filter(|serial| serial.len() <= 50),
            );
            let body = json!({"name": name, "site": site, "role": slug, "device_type": slug, "status": "staged",
                "serial": serial.map_or("", String::as_str), "custom_fields": fields(device)});
            writes.staged.push((name, body));
        }
        writes
    }
}

/// The network to store: the source's values, except where a person has set another. `before` is the source's last state.
pub fn merged(theirs: &Network, before: Option<&Network>, stored: Option<&Network>) -> Network {
    fn pick<T: Clone + Default + PartialEq>(theirs: &T, before: Option<&T>, stored: &T) -> T {
        if *stored == before.cloned().unwrap_or_default() { theirs } else { stored }.clone()
    }
    let Some(stored) = stored else { return theirs.clone() };
    let mut network = stored.clone();
    network.name = pick(&theirs.name, before.map(|one| &one.name), &stored.name);
    network.vlan = pick(&theirs.vlan, before.map(|one| &one.vlan), &stored.vlan);
    network.zone = pick(&theirs.zone, before.map(|one| &one.zone), &stored.zone);
    network
}
