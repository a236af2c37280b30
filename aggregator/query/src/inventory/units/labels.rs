//! A listed unit's labels, notes, tags and fields. A document holds them until the unit joins a device.

use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{Kind, UnitLabels};
use wardmesh_domain::state::intents::{Intent, Note};
use wardmesh_domain::state::inventory::annotations::{
    AnnotationChange, DeviceNote, NOTES_MAX, TAGS_MAX,
};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Field, Lifecycle};
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::documents::{ABSENT, Batch, Change};
use wardmesh_inventory::cmms::service;
use wardmesh_inventory::cmms::units::ListedUnit;
use wardmesh_inventory::cmms::unseen::Unseen;

use crate::access::principal::Principal;
use crate::consistency::WAIT_DEFAULT;
use crate::format::time;
use crate::propose::decided;
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi, aside};

impl QueryApi {
    /// Sets or removes labels. Returns the log index.
    pub async fn label_unit(
        &self,
        asked: &Requester,
        unit: &Unseen,
        label: &Label,
        reason: String,
    ) -> Result<u64, Error> {
        if let Some((field, _)) =
            label.values.iter().find(|(field, _)| matches!(field, Field::Serial | Field::AssetTag))
        {
            let cause =
                "identifies a device that no sensor has seen: change it in its equipment list";
            return Err(Error::field(&format!("/{field}"), cause));
        }
        let revives = |(field, value): &(Field, String)| {
            *field == Field::Lifecycle && !value.is_empty() && value != Lifecycle::Retired.as_str()
        };
        if label.values.iter().any(revives)
            && self.units(asked).await?.get(unit.id).is_some_and(ListedUnit::is_listed_as_retired)
        {
            let cause =
                format!("the list '{}' retires this device: change its status there", unit.list);
            return Err(Error::field("/lifecycle", cause));
        }
        let mut entered = entered(unit);
        entered.label(&label.values);
        let entry =
            Note { what: "label".to_owned(), about: unit.reference(), detail: label.told() };
        self.store_entered(asked, unit, &entered, entry, reason).await
    }

    /// Changes notes, tags and custom fields. Returns the log index.
    pub async fn annotate_unit(
        &self,
        asked: &Requester,
        unit: &Unseen,
        change: &AnnotationChange,
    ) -> Result<u64, Error> {
        let mut entered = entered(unit);
        if change.remove_note.is_some_and(|id| entered.notes.iter().all(|note| note.id != id)) {
            return Err(Error::new(ErrorKind::Refused, "The listed device has no such note."));
        }
        entered.notes.retain(|note| Some(note.id) != change.remove_note);
        entered.values.tags.retain(|tag| !change.remove_tags.contains(tag));
        entered.set(&change.set);
        if !change.note.is_empty() {
            let view = self.view(asked);
            let by = asked.principal.name.clone();
            entered.notes.push(DeviceNote {
                id: view.applied() + 1,
                at: view.at(),
                by,
                text: change.note.clone(),
            });
        }
        if entered.values.tags.len() > TAGS_MAX || entered.notes.len() > NOTES_MAX {
            let detail = format!(
                "A listed device has at most {TAGS_MAX} tags and {NOTES_MAX} notes: remove some first."
            );
            return Err(Error::new(ErrorKind::Refused, detail));
        }
        let entry =
            Note { what: "annotate".to_owned(), about: unit.reference(), detail: change.summary() };
        self.store_entered(asked, unit, &entered, entry, String::new()).await
    }

    /// Fails if another change has come since the unit was read.
    async fn store_entered(
        &self,
        asked: &Requester,
        unit: &Unseen,
        entered: &UnitLabels,
        entry: Note,
        reason: String,
    ) -> Result<u64, Error> {
        let key = service::key(unit.site.as_ref(), unit.id);
        let revision = unit.entered.as_ref().map_or(ABSENT, |one| one.revision);
        let change = match revision != ABSENT && *entered == UnitLabels::default() {
            true => Change::delete::<UnitLabels>(&key),
            false => Change::put(&key, Vec::from_iter(unit.site.clone()), entered),
        };
        let changes = vec![change.expecting(revision)];
        self.write_documents(asked, "device", changes, entry, reason).await
    }

    /// Turns the documents that have followed their units to a device into that device's own labels and notes.
    pub(super) async fn transfer_labels(&self, tenant: &TenantId) -> Result<(), Error> {
        let api = self.clone();
        let principal = Principal::system(tenant.clone());
        let plan = aside(move || {
            let view = api.pinned(&principal);
            let mut intents = Vec::new();
            for stored in view.documents::<UnitLabels>() {
                let stored = stored?;
                let device = service::subject(&stored.row.key).and_then(|id| view.device(id));
                if let Some(own) = device.and_then(|device| transfer(&view, &device, stored.value))
                {
                    let deletion = Change::delete::<UnitLabels>(&stored.row.key)
                        .expecting(stored.row.revision);
                    intents.extend(own);
                    intents.push(Intent::WriteDocuments(Batch::bookkeeping(vec![deletion])));
                }
            }
            Ok::<_, Error>(intents)
        });
        for intent in plan.await?? {
            let (receipt, index) = self.record(intent.into_action(tenant.clone())).await?;
            // Another transfer came first. The leader's next round does the rest.
            if matches!(receipt, Receipt::Stale { .. } | Receipt::NotFound) {
                break;
            }
            decided(receipt, "document", UnitLabels::NAME)?;
            self.applied_here(index, WAIT_DEFAULT).await?;
        }
        Ok(())
    }
}

fn entered(unit: &Unseen) -> UnitLabels {
    unit.entered.as_ref().map(|one| one.value.clone()).unwrap_or_default()
}

/// The commands that give a device the entries that it lacks, so they can be repeated. `None` while it has no room for them.
fn transfer(view: &View<'_>, device: &Device, entered: UnitLabels) -> Option<Vec<Intent>> {
    let UnitLabels { mut labels, mut values, notes, .. } = entered;
    let around = view.surroundings(device);
    let id = device.id;
    labels.retain(|(field, _)| {
        device.label_of(*field).is_none_or(|own| own.source == Source::INVENTORY)
    });
    values.tags.retain(|tag| !around.tags.contains(tag.as_str()));
    values.fields.retain(|name, _| view.has_custom_field(name));
    // A device's note takes its author and time from its command.
    let texts =
        notes.iter().map(|note| format!("{} ({}, {:.10})", note.text, note.by, time(note.at)));
    let texts: Vec<_> =
        texts.filter(|text| around.notes.iter().all(|own| own.text != *text)).collect();
    if !values.tags.is_empty() && around.tags.len() + values.tags.len() > TAGS_MAX
        || !texts.is_empty() && around.notes.len() + texts.len() > NOTES_MAX
    {
        return None;
    }
    let blank = AnnotationChange { device: id, ..AnnotationChange::default() };
    let set =
        Some(AnnotationChange { set: values, ..blank.clone() }).filter(|change| *change != blank);
    let notes = texts.into_iter().map(|note| AnnotationChange { note, ..blank.clone() });
    let label = (!labels.is_empty()).then(|| Label {
        device: id,
        expected: Vec::new(),
        speaker: Speaker::People,
        values: labels,
    });
    Some(
        label
            .map(Intent::Label)
            .into_iter()
            .chain(set.into_iter().chain(notes).map(Intent::Annotate))
            .collect(),
    )
}
