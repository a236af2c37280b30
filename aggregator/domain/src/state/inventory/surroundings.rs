//! What is known of a device beside its own row: its attachment, its annotations and the labels that it inherits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_common::id::SiteId;

use super::annotations::{DeviceNote, LabelRule, Values, listed_key};
use super::attachments::Attachment;
use super::devices::Device;
use super::evidence::Field;
use super::unseen::is_stand_in;
use crate::state::State;

/// An address that a device has not used within this time of its latest one is no longer its own.
const ADDRESS_AGE_MAX: Duration = Duration::from_mins(20);

#[derive(Debug, Default)]
pub struct Surroundings<'a> {
    pub attachment: Option<(&'a SiteId, &'a Attachment)>,
    /// The owner, location and care area that it inherits, each with what gives it.
    pub inherited: BTreeMap<Field, (String, String)>,
    pub tags: BTreeSet<&'a str>,
    pub fields: BTreeMap<&'a str, &'a str>,
    /// Oldest first.
    pub notes: Vec<&'a DeviceNote>,
}

impl<'a> Surroundings<'a> {
    /// A device's own label, or else the inherited one.
    pub fn label<'b>(&'b self, device: &'b Device, field: Field) -> Option<&'b str> {
        device.value(field).or_else(|| Some(self.inherited.get(&field)?.0.as_str()))
    }

    /// Adds tags, and replaces the values of fields.
    pub fn add(&mut self, values: &'a Values) {
        self.tags.extend(values.tags.iter().map(String::as_str));
        self.fields
            .extend(values.fields.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    }

    fn inherit(
        &mut self,
        device: &Device,
        field: Field,
        value: &str,
        from: impl FnOnce() -> String,
    ) {
        if !value.is_empty() && device.value(field).is_none() {
            self.inherited.insert(field, (value.to_owned(), from()));
        }
    }
}

impl LabelRule {
    fn selects(&self, device: &Device, vlan: Option<u16>) -> bool {
        let latest = |is_v4| {
            device
                .ips
                .iter()
                .filter(|one| one.ip.is_ipv4() == is_v4)
                .map(|one| one.last_seen)
                .max()
                .unwrap_or_default()
        };
        let mut addresses = device
            .ips
            .iter()
            .filter(|one| latest(one.ip.is_ipv4()).since(one.last_seen) <= ADDRESS_AGE_MAX);
        self.subnet.is_none_or(|subnet| addresses.any(|one| subnet.contains(&one.ip)))
            && self.site.as_ref().is_none_or(|site| {
                device
                    .sites
                    .iter()
                    .max_by_key(|here| here.last_seen)
                    .is_some_and(|here| here.site == *site)
            })
            && self.vlan.is_none_or(|wanted| {
                vlan.map_or_else(|| device.vlans.contains(&wanted), |vlan| vlan == wanted)
            })
            && (self.class.is_empty() || device.value(Field::Class) == Some(&self.class))
            // A router has an address in every subnet.
            && (self.subnet.is_none() && self.vlan.is_none() || !device.router)
            && !device.is_external()
    }
}

impl State {
    /// Changes whenever the surroundings of many devices may have.
    pub fn surroundings_hash(&self) -> [u64; 4] {
        let tables = &self.tables;
        [
            tables.label_rules.sum(),
            tables.custom_fields.sum(),
            tables.listed_values.sum(),
            tables.switch_locations.sum(),
        ]
    }

    /// A person's entry outranks an equipment list's, that a switch's location, and that a rule. A narrower rule outranks a wider one.
    pub fn surroundings<'a>(&'a self, device: &Device) -> Surroundings<'a> {
        let (tenant, mut around) = (
            &device.tenant,
            Surroundings { attachment: self.attachment_of(device), ..Surroundings::default() },
        );
        let vlan = around.attachment.and_then(|(_, place)| place.vlan);
        let mut rules: Vec<_> =
            self.label_rules(tenant).filter(|rule| rule.selects(device, vlan)).collect();
        rules.sort_by_key(|rule| {
            (
                rule.subnet.map(|subnet| subnet.prefix_len()),
                rule.vlan.is_some(),
                !rule.class.is_empty(),
                rule.site.is_some(),
                &rule.name,
            )
        });
        for rule in rules {
            around.add(&rule.values);
            for (field, value) in [
                (Field::Owner, &rule.owner),
                (Field::Location, &rule.location),
                (Field::CareArea, &rule.care_area),
            ] {
                around.inherit(device, field, value, || format!("rule {}", rule.name));
            }
        }
        if let Some((site, place)) = around.attachment
            && let Some(location) = self.location_of(tenant, site, place)
        {
            around.inherit(device, Field::Location, &location, || place.to_string());
        }
        let ids = || {
            std::iter::once(device.id).chain(
                self.device(tenant, device.id)
                    .into_iter()
                    .flat_map(|row| self.parts_of(row))
                    .copied(),
            )
        };
        if self.tables.listed_values.len() > 0
            && ids().any(|id| is_stand_in(id) || self.tables.listed_devices.get(&id).is_some())
        {
            let [tag, serial] = [Field::AssetTag, Field::Serial]
                .map(|field| device.value(field).unwrap_or_default());
            let named = [(tag, serial), (tag, ""), ("", serial)]
                .map(|(tag, serial)| listed_key(tag, serial, ""));
            let mut keys = named
                .into_iter()
                .chain(device.macs().map(|mac| listed_key("", "", &mac.to_string())));
            keys.find_map(|key| self.listed_values(tenant, &key))
                .into_iter()
                .for_each(|values| around.add(values));
        }
        let own = ids()
            .filter(|_| self.tables.annotations.len() > 0)
            .filter_map(|id| self.tables.annotations.get(&(tenant.clone(), id)));
        for row in own.collect::<Vec<_>>().into_iter().rev() {
            around.add(&row.values);
            around.notes.extend(&row.notes);
        }
        around.notes.sort_by_key(|note| note.id);
        around
    }
}
