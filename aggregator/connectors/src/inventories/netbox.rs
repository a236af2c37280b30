//! NetBox's REST API, from version 4.0 on.

use serde_json::{Value, json};
use url::Url;

use super::plan::{FIELDS, PLACEHOLDER, Writes};
use super::scopes;
use crate::client::{Client, refusal};

pub const DEVICES_MAX: usize = 200_000;
pub const PREFIXES_MAX: usize = 20_000;

/// A list is one transaction.
const WRITTEN_AT_ONCE: usize = 100;

/// The objects that a sync reads.
#[derive(Debug, Default)]
pub struct Snapshot {
    pub sites: Vec<Value>,
    pub vlans: Vec<Value>,
    pub prefixes: Vec<Value>,
    pub devices: Vec<Value>,
    /// `None` before NetBox 4.2, or without the permission.
    pub macs: Option<Vec<Value>>,
}

pub struct NetBox(pub Client);

impl NetBox {
    fn url(&self, path: &str) -> Url {
        let mut url = self.0.url.clone();
        url.set_path(&format!(
            "{}/api/{path}/",
            self.0.url.path().trim_end_matches('/').trim_end_matches("/api")
        ));
        url.set_query(None);
        url
    }

    /// Pages by ID, since a deletion would make offsets skip an object. It follows no link, which could lead the token elsewhere.
    fn all(
        &self,
        path: &str,
        fields: &str,
        most: usize,
    ) -> Result<Result<Vec<Value>, u16>, String> {
        let (mut all, mut last) = (Vec::new(), 0);
        loop {
            let mut url = self.url(path);
            url.set_query(Some(&format!(
                "limit=1000&ordering=id&id__gt={last}&exclude=config_context&fields=id,{fields}"
            )));
            let (status, answer) = self.0.send("GET", &url, None)?;
            if status != 200 {
                return Ok(Err(status));
            }
            let mut page: Value = serde_json::from_slice(&answer.bytes).unwrap_or_default();
            let Some(Value::Array(results)) = page.get_mut("results").map(Value::take) else {
                return Err(format!("the answer for {path} is no NetBox list; check the URL"));
            };
            let is_last = page["next"].is_null();
            if page["count"].as_u64().is_some_and(|count| count as usize + all.len() > most)
                || all.len() + results.len() > most
            {
                return Err(format!(
                    "NetBox has more than {most} objects in {path}, which is the limit"
                ));
            } else if results.is_empty() && !is_last {
                return Err(format!("NetBox returned an empty page in the middle of {path}"));
            }
            for object in results {
                last = object["id"]
                    .as_u64()
                    .filter(|id| *id > last)
                    .ok_or_else(|| format!("NetBox did not return {path} in order"))?;
                all.push(object);
            }
            if is_last {
                return Ok(Ok(all));
            }
        }
    }

    fn required(&self, path: &str, fields: &str, most: usize) -> Result<Vec<Value>, String> {
        self.all(path, fields, most)?
            .map_err(|status| format!("cannot read {path}: {}", refusal(status)))
    }

    /// `None` if this version of NetBox or the token's permissions lack the list.
    fn optional(&self, path: &str, fields: &str) -> Result<Option<Vec<Value>>, String> {
        match self.all(path, fields, DEVICES_MAX)? {
            Ok(all) => Ok(Some(all)),
            Err(403 | 404) => Ok(None),
            Err(status) => Err(format!("cannot read {path}: {}", refusal(status))),
        }
    }

    /// Fails unless every object was read.
    pub fn read(&self) -> Result<Snapshot, String> {
        const DEVICE: &str = "name,serial,asset_tag,status,site,location,role,device_type,platform,tenant,primary_ip4,custom_fields";
        let mut snapshot = Snapshot {
            sites: self.required("dcim/sites", "slug,name", PREFIXES_MAX)?,
            vlans: self.required("ipam/vlans", "vid,name,site,group", DEVICES_MAX)?,
            prefixes: self.required(
                "ipam/prefixes",
                "prefix,status,scope_type,scope,site,vlan,role,description",
                PREFIXES_MAX,
            )?,
            devices: self.required("dcim/devices", DEVICE, DEVICES_MAX)?,
            macs: self.optional("dcim/mac-addresses", "mac_address,assigned_object")?,
        };
        let mut groups = Vec::new();
        if snapshot.vlans.iter().any(|vlan| vlan["group"].is_object()) {
            groups = self.optional("ipam/vlan-groups", "scope_type,scope")?.unwrap_or_default();
        }
        if snapshot.prefixes.iter().chain(&groups).any(scopes::is_in_location) {
            let locations = self.optional("dcim/locations", "site")?.unwrap_or_default();
            scopes::resolve_locations(&mut snapshot.prefixes, &locations);
            scopes::resolve_locations(&mut groups, &locations);
        }
        scopes::embed_groups(&mut snapshot.vlans, &groups);
        Ok(snapshot)
    }

    /// The inner error is NetBox's reason for rejecting the objects.
    fn change(&self, method: &str, path: &str, body: &Value) -> Result<Result<(), String>, String> {
        match self.0.send(method, &self.url(path), Some(body))? {
            (200..=299, _) => Ok(Ok(())),
            (400 | 404 | 409, answer) => {
                let reason = serde_json::from_slice::<Value>(&answer.bytes)
                    .map(|reason| reason.to_string())
                    .unwrap_or_default();
                Ok(Err(format!("{reason:.200}")))
            }
            (status, _) => Err(format!("cannot write {path}: {}", refusal(status))),
        }
    }

    /// Creates the objects whose `key` NetBox does not have.
    fn ensure(
        &self,
        path: &str,
        key: &str,
        objects: impl IntoIterator<Item = Value>,
    ) -> Result<(), String> {
        let known = self.required(path, key, DEVICES_MAX)?;
        for object in
            objects.into_iter().filter(|object| known.iter().all(|known| known[key] != object[key]))
        {
            self.change("POST", path, &object)?.map_err(|reason| {
                format!("NetBox refused to create {} in {path}: {reason}", object[key])
            })?;
        }
        Ok(())
    }

    /// Returns the devices that NetBox rejected, with its reasons. `is_wanted` is asked before each request.
    pub fn write(
        &self,
        writes: &Writes,
        is_wanted: impl Fn() -> bool,
    ) -> Result<Vec<String>, String> {
        if !(writes.updated.is_empty() && writes.staged.is_empty()) {
            let field = |(name, label)| json!({"name": name, "label": label, "type": "text", "object_types": ["dcim.device"], "group_name": "Wardmesh"});
            self.ensure("extras/custom-fields", "name", FIELDS.map(field))?;
        }
        if !writes.staged.is_empty() {
            let named = json!({"slug": PLACEHOLDER, "name": "Discovered by Wardmesh"});
            self.ensure("dcim/manufacturers", "slug", [named.clone()])?;
            self.ensure("dcim/device-roles", "slug", [named])?;
            let model = json!({"slug": PLACEHOLDER, "model": "Discovered device", "manufacturer": {"slug": PLACEHOLDER}, "u_height": 0});
            self.ensure("dcim/device-types", "slug", [model])?;
        }
        let mut rejected = Vec::new();
        for (method, objects) in [("PATCH", &writes.updated), ("POST", &writes.staged)] {
            let mut batches: Vec<_> = objects.chunks(WRITTEN_AT_ONCE).rev().collect();
            while let Some(batch) = batches.pop() {
                if !is_wanted() {
                    return Err("the sync was interrupted".to_owned());
                }
                let bodies: Vec<_> = batch.iter().map(|(_, body)| body).collect();
                match (self.change(method, "dcim/devices", &json!(bodies))?, batch) {
                    (Ok(()), _) => {}
                    (Err(reason), [(name, _)]) => rejected.push(format!("{name}: {reason}")),
                    (Err(_), _) => batches.extend(batch.chunks(batch.len().div_ceil(10)).rev()),
                }
            }
        }
        Ok(rejected)
    }
}
