//! The hospital's own notes, tags and fields, and the rules that give them to whole groups of devices. Since apply version 3.

use std::collections::BTreeMap;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::clipped;

pub const TAGS_MAX: usize = 32;
pub const NOTES_MAX: usize = 100;
pub const FIELDS_MAX: usize = 64;
pub(crate) const RULES_MAX: usize = 256;
pub const LISTED_PER_COMMAND_MAX: usize = 256;

/// Rows of equipment lists that have values.
pub(in crate::state) const LISTED_MAX: usize = 1_048_576;

macro_rules! keyed {
    ($row:ty, $name:ident: $key:ty, $kind:literal) => {
        impl Entity for $row {
            type Key = (TenantId, $key);
            const KIND: u8 = $kind;

            fn key(&self) -> Self::Key {
                (self.tenant.clone(), self.$name.clone())
            }
        }

        impl Removable for $row {}
    };
}

/// Tags, and the values of custom fields by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Values {
    pub tags: Vec<String>,
    pub fields: BTreeMap<String, String>,
}

record!(Values { tags, fields });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceNote {
    /// The log index of its decision.
    pub id: u64,
    pub at: Timestamp,
    pub by: String,
    pub text: String,
}

record!(DeviceNote { id, at, by, text });

/// What people have entered for one device.
#[derive(Clone, Debug)]
pub(in crate::state) struct Annotation {
    tenant: TenantId,
    device: DeviceId,
    pub(super) values: Values,
    pub(super) notes: Vec<DeviceNote>,
}

record!(Annotation { tenant, device, values, notes });
keyed!(Annotation, device: DeviceId, 153);

/// What a row of an equipment list says, under its [`listed_key`].
#[derive(Clone, Debug)]
pub(in crate::state) struct ListedValues {
    tenant: TenantId,
    name: String,
    pub(super) values: Values,
}

record!(ListedValues { tenant, name, values });
keyed!(ListedValues, name: String, 154);

/// A matched device has its row's asset tag and serial number. A row with neither is known by its MAC address.
pub fn listed_key(asset_tag: &str, serial: &str, mac: &str) -> String {
    format!(
        "{asset_tag}\n{serial}\n{}",
        if asset_tag.is_empty() && serial.is_empty() { mac } else { "" }
    )
    .to_lowercase()
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CustomField {
    pub tenant: TenantId,
    pub name: String,
    /// `text`, `number`, `date`, `boolean` or `choice`.
    pub kind: String,
    pub choices: Vec<String>,
}

record!(CustomField { tenant, name, kind, choices });
keyed!(CustomField, name: String, 155);

/// Labels for every device that meets all of its conditions, now or later. An empty text is no condition or label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabelRule {
    pub tenant: TenantId,
    pub name: String,
    pub site: Option<SiteId>,
    pub subnet: Option<IpNet>,
    pub vlan: Option<u16>,
    pub class: String,
    pub owner: String,
    pub location: String,
    pub care_area: String,
    pub values: Values,
}

record!(LabelRule { tenant, name, site, subnet, vlan, class, owner, location, care_area, values });
keyed!(LabelRule, name: String, 156);

/// A change to one device. An empty value clears a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AnnotationChange {
    pub device: DeviceId,
    pub set: Values,
    pub remove_tags: Vec<String>,
    pub note: String,
    pub remove_note: Option<u64>,
}

record!(AnnotationChange { device, set, remove_tags, note, remove_note });

impl AnnotationChange {
    /// A note's text stays out of the audit log, so that removing the note removes it.
    pub fn summary(&self) -> String {
        let tags = self
            .set
            .tags
            .iter()
            .map(|tag| format!("+{tag}"))
            .chain(self.remove_tags.iter().map(|tag| format!("-{tag}")));
        let notes = (!self.note.is_empty())
            .then(|| "note added".to_owned())
            .into_iter()
            .chain(self.remove_note.map(|id| format!("note {id} removed")));
        tags.chain(self.set.fields.iter().map(|(name, value)| format!("{name}={value}")))
            .chain(notes)
            .collect::<Vec<_>>()
            .join(", ")
    }
}

pub(in crate::state) const ANNOTATE: Handler<AnnotationChange> = Handler {
    apply: State::annotate,
    audit: Some(|change| ("annotate", change.device.to_string(), change.summary())),
    scope: |change| Scope::Devices(vec![change.device]),
};

pub(in crate::state) const LIST: Handler<Vec<(String, Values)>> = Handler {
    apply: |state, call, rows| {
        let table = &mut state.tables.listed_values;
        if table.len() + rows.len() > LISTED_MAX {
            return Receipt::Refused(format!(
                "the limit of {LISTED_MAX} rows with tags or custom fields is reached"
            ));
        }
        for (name, values) in rows {
            let row = ListedValues {
                tenant: call.actor.tenant.clone(),
                name: name.clone(),
                values: values.clone(),
            };
            if *values == Values::default() {
                table.remove([row.key()]);
            } else {
                table.insert(row);
            }
        }
        Receipt::Accepted
    },
    audit: Some(|rows| ("import-fields", String::new(), format!("{} rows", rows.len()))),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const DEFINE: Handler<CustomField> = Handler {
    apply: |state, call, field| {
        let field = CustomField { tenant: call.actor.tenant.clone(), ..field.clone() };
        match state.tables.custom_fields.get(&field.key()) {
            Some(known) if known.kind != field.kind => Receipt::Refused(format!(
                "the field '{}' has the type {}: remove it first",
                field.name, known.kind
            )),
            None if state.custom_fields(&field.tenant).count() >= FIELDS_MAX => {
                Receipt::Refused(format!("the limit of {FIELDS_MAX} custom fields is reached"))
            }
            _ => {
                state.tables.custom_fields.insert(field);
                Receipt::Accepted
            }
        }
    },
    audit: Some(|field| ("define-field", field.name.clone(), field.kind.clone())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REMOVE_FIELD: Handler<String> = Handler {
    apply: |state, call, name| state.remove_field(call.actor.tenant, name),
    audit: Some(|name| ("remove-field", name.clone(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const SET_RULE: Handler<LabelRule> = Handler {
    apply: |state, call, rule| {
        let rule = LabelRule { tenant: call.actor.tenant.clone(), ..rule.clone() };
        if state.label_rules(&rule.tenant).filter(|known| known.name != rule.name).count()
            >= RULES_MAX
        {
            return Receipt::Refused(format!("the limit of {RULES_MAX} label rules is reached"));
        }
        state.tables.label_rules.insert(rule);
        Receipt::Accepted
    },
    audit: Some(|rule| ("set-label-rule", rule.name.clone(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REMOVE_RULE: Handler<String> = Handler {
    apply: |state, call, name| {
        let key = (call.actor.tenant.clone(), name.clone());
        let receipt =
            state.tables.label_rules.get(&key).map_or(Receipt::NotFound, |_| Receipt::Accepted);
        state.tables.label_rules.remove([key]);
        receipt
    },
    audit: Some(|name| ("remove-label-rule", name.clone(), String::new())),
    scope: |_| Scope::Tenant,
};

impl State {
    pub fn custom_fields<'a>(&'a self, tenant: &TenantId) -> impl Iterator<Item = &'a CustomField> {
        self.tables.custom_fields.in_row_order().filter(move |field| field.tenant == *tenant)
    }

    pub fn label_rules<'a>(&'a self, tenant: &TenantId) -> impl Iterator<Item = &'a LabelRule> {
        self.tables.label_rules.in_row_order().filter(move |rule| rule.tenant == *tenant)
    }

    pub fn listed_values(&self, tenant: &TenantId, key: &str) -> Option<&Values> {
        self.tables.listed_values.get(&(tenant.clone(), key.to_owned())).map(|row| &row.values)
    }

    /// The annotations of a merged device are those of its members, so that a split gives each its own back.
    fn annotate(&mut self, call: &mut Call<'_>, change: &AnnotationChange) -> Receipt {
        let (tenant, whole) = (call.actor.tenant, self.whole_of(change.device));
        let Some(device) = self.device(tenant, whole) else { return Receipt::NotFound };
        let ids: Vec<_> =
            std::iter::once(whole).chain(self.parts_of(device).iter().copied()).collect();
        let blank = |device| Annotation {
            tenant: tenant.clone(),
            device,
            values: Values::default(),
            notes: Vec::new(),
        };
        let mut rows: Vec<_> = ids
            .into_iter()
            .map(|id| {
                self.tables
                    .annotations
                    .get(&(tenant.clone(), id))
                    .cloned()
                    .unwrap_or_else(|| blank(id))
            })
            .collect();
        if change
            .remove_note
            .is_some_and(|id| rows.iter().flat_map(|row| &row.notes).all(|note| note.id != id))
        {
            return Receipt::Refused("the device has no such note".to_owned());
        }
        for row in &mut rows {
            row.values
                .tags
                .retain(|tag| !change.remove_tags.contains(tag) && !change.set.tags.contains(tag));
            row.values.fields.retain(|name, _| !change.set.fields.contains_key(name));
            row.notes.retain(|note| Some(note.id) != change.remove_note);
        }
        if let Some(own) = rows.first_mut() {
            own.values.tags.extend_from_slice(&change.set.tags);
            own.values.fields.extend(
                change.set.fields.clone().into_iter().filter(|(_, value)| !value.is_empty()),
            );
            let note = DeviceNote {
                id: call.entry.index,
                at: call.entry.at,
                by: clipped(call.actor.by).to_owned(),
                text: change.note.clone(),
            };
            own.notes.extend((!note.text.is_empty()).then_some(note));
            if own.values.tags.len() > TAGS_MAX || own.notes.len() > NOTES_MAX {
                return Receipt::Refused(format!(
                    "a device has at most {TAGS_MAX} tags and {NOTES_MAX} notes: remove some first"
                ));
            }
        }
        for row in rows {
            if row.values == Values::default() && row.notes.is_empty() {
                self.tables.annotations.remove([row.key()]);
            } else {
                self.tables.annotations.insert(row);
            }
        }
        call.effects.refaceted.push((tenant.clone(), whole));
        Receipt::Accepted
    }

    fn remove_field(&mut self, tenant: &TenantId, name: &str) -> Receipt {
        let (key, tables) = ((tenant.clone(), name.to_owned()), &mut self.tables);
        if tables.custom_fields.get(&key).is_none() {
            return Receipt::NotFound;
        }
        tables.custom_fields.remove([key]);
        macro_rules! clear {
            ($($table:ident),*) => {$(
                let holders = tables.$table.in_row_order().filter(|row| row.tenant == *tenant && row.values.fields.contains_key(name));
                for key in holders.map(Entity::key).collect::<Vec<_>>() {
                    tables.$table.get_mut(&key).map(|row| row.values.fields.remove(name));
                }
            )*};
        }
        clear!(annotations, listed_values, label_rules);
        Receipt::Accepted
    }
}
