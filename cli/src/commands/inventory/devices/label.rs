//! The flags that set a device's manual labels.

use clap::{ArgGroup, Args};

use crate::api::patch;
use crate::commands::lists::{released_pair, terms_pair, zone_pair};
use crate::commands::prelude::*;
use crate::resolve;

#[derive(Args, Debug)]
#[command(group(ArgGroup::new("said").required(true).multiple(true).args([
    "name", "owner", "location", "care_area", "criticality", "life_support", "class", "vendor", "model", "serial",
    "asset_tag", "lifecycle", "category", "os", "firmware",
])))]
pub(super) struct Label {
    /// Select devices by ID, or by a unique name, address, serial or asset tag
    #[arg(value_name = "DEVICE", required_unless_present_any = ["view", "site", "filter"])]
    devices: Vec<String>,
    /// Label every device of a saved view
    #[arg(long, value_name = "NAME", conflicts_with = "devices")]
    view: Option<String>,
    /// Label every device at this site (repeatable)
    #[arg(long, conflicts_with_all = ["devices", "view"])]
    site: Vec<String>,
    /// Label every device that matches these terms, or NAME=VALUE (repeatable)
    #[arg(long, value_name = "FILTER", allow_hyphen_values = true, conflicts_with_all = ["devices", "view"], value_parser = pair)]
    filter: Vec<(String, String)>,
    /// Set the display name
    #[arg(long)]
    name: Option<String>,
    /// Set the responsible person or team
    #[arg(long)]
    owner: Option<String>,
    /// Set the physical location
    #[arg(long)]
    location: Option<String>,
    /// Set the care area, such as 'intensive care'
    #[arg(long)]
    care_area: Option<String>,
    /// Set the criticality: low, medium, high or critical
    #[arg(long)]
    criticality: Option<String>,
    /// Mark or unmark the device as life-support equipment
    #[arg(long, value_name = "true|false")]
    life_support: Option<bool>,
    /// Override the device class, such as infusion-pump
    #[arg(long)]
    class: Option<String>,
    /// Override the vendor
    #[arg(long)]
    vendor: Option<String>,
    /// Override the model
    #[arg(long)]
    model: Option<String>,
    /// Override the serial number
    #[arg(long)]
    serial: Option<String>,
    /// Override the category: medical, it, network, building or personal
    #[arg(long)]
    category: Option<String>,
    /// Override the operating system
    #[arg(long)]
    os: Option<String>,
    /// Override the firmware version
    #[arg(long)]
    firmware: Option<String>,
    /// Set the asset tag
    #[arg(long)]
    asset_tag: Option<String>,
    /// Set the lifecycle state: proposed, approved or retired
    #[arg(long)]
    lifecycle: Option<String>,
    /// Record this reason in the audit log
    #[arg(long)]
    reason: Option<String>,
}

fn pair(text: &str) -> Result<(String, String), &'static str> {
    let Some((name, value)) = released_pair(text).filter(|(_, value)| !value.is_empty()) else {
        return terms_pair(text);
    };
    Ok((super::columns::field_name(name), value.to_owned()))
}

impl Label {
    /// Resolves every name before it changes anything. Returns the labelled devices.
    pub(super) fn apply(&self, client: &Client) -> Result<Vec<Value>, Failure> {
        if self.devices.len() > 1
            && (self.name.is_some() || self.serial.is_some() || self.asset_tag.is_some())
        {
            return Err(Failure::Usage(
                "--name, --serial and --asset-tag take one device".to_owned(),
            ));
        }
        let ids: Result<Vec<_>, _> =
            self.devices.iter().map(|name| resolve::any_device(client, name)).collect();
        let body = self.body();
        ids?.iter().map(|id| client.patch(&format!("/api/v1/devices/{id}"), "*", &body)).collect()
    }

    pub(super) const fn has_filter(&self) -> bool {
        self.devices.is_empty()
    }

    /// Labels the devices, and returns their number with a line that says so.
    pub(super) fn apply_together(&self, client: &Client) -> Result<Value, Failure> {
        let devices = if self.has_filter() {
            let mut filters = crate::list::repeated("site", &self.site);
            resolve::check_filters(client, &filters, false)?;
            if let Some(name) = &self.view {
                filters = crate::commands::work::views::device_flags(client, name)?.filter.query();
                if let Some((_, seen)) =
                    filters.iter_mut().find(|(name, value)| *name == "seen" && value == "any")
                {
                    "true".clone_into(seen);
                    note("note: only the view's devices that a sensor has seen are labelled");
                }
            }
            let query = url::form_urlencoded::Serializer::new(String::new())
                .extend_pairs(filters)
                .extend_pairs(&self.filter)
                .extend_pairs(zone_pair(&self.filter))
                .finish();
            let answer = client.post(
                &format!("/api/v1/devices/labels?{query}"),
                &serde_json::json!({"labels": self.body()}),
            )?;
            answer["devices"].as_u64().unwrap_or_default()
        } else {
            self.apply(client)?.len() as u64
        };
        let summary = format!(
            "Labelled {devices} {}. `wardmesh undo` lists what can be undone.",
            if devices == 1 { "device" } else { "devices" }
        );
        Ok(serde_json::json!({"devices": devices, "summary": summary}))
    }

    fn body(&self) -> Value {
        let mut body = patch([
            ("name", &self.name),
            ("owner", &self.owner),
            ("location", &self.location),
            ("care_area", &self.care_area),
            ("criticality", &self.criticality),
            ("class", &self.class),
            ("vendor", &self.vendor),
            ("model", &self.model),
            ("serial", &self.serial),
            ("category", &self.category),
            ("os", &self.os),
            ("firmware", &self.firmware),
            ("asset_tag", &self.asset_tag),
            ("lifecycle", &self.lifecycle),
        ]);
        if let Some(supports) = self.life_support {
            body["life_support"] = supports.into();
        }
        if let Some(reason) = &self.reason {
            body["reason"] = reason.as_str().into();
        }
        body
    }
}
