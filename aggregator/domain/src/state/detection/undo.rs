//! The latest changes of labels and findings, with the values that they replaced. Since apply version 3.

use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::findings::{Status, Triage};
use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::inventory::evidence::Field;
use crate::state::inventory::labels::{Label, Speaker};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// The changes that can be undone, and the replaced values that they may hold together.
const CHANGES_MAX: usize = 500;
const VALUES_MAX: usize = 200_000;

/// The devices of one bulk change.
pub const DEVICES_MAX: usize = 10_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relabelled {
    pub device: DeviceId,
    pub field: Field,
    /// Empty for no label.
    pub before: String,
    pub after: String,
}

record!(Relabelled { device, field, before, after });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Retriaged {
    pub finding: FindingId,
    /// The status and the assignee.
    pub before: (Status, String),
    pub after: (Status, String),
}

record!(Retriaged { finding, before, after });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Undoable {
    pub tenant: TenantId,
    /// The log index of the change.
    pub number: u64,
    pub by: String,
    pub at: Timestamp,
    pub labels: Vec<Relabelled>,
    pub findings: Vec<Retriaged>,
    /// Once it is undone: the values that were kept because they had changed again.
    pub kept: Option<u32>,
}

record!(Undoable { tenant, number, by, at, labels, findings, kept });

impl Entity for Undoable {
    type Key = u64;
    const KIND: u8 = 162;

    fn key(&self) -> u64 {
        self.number
    }
}

impl Removable for Undoable {}

impl State {
    /// Records what the log entry that is being applied replaces.
    pub(in crate::state) fn record_undoable(
        &mut self,
        tenant: &TenantId,
        by: &str,
        labels: Vec<Relabelled>,
        findings: Vec<Retriaged>,
    ) {
        if !self.is_v3_or_later() || labels.is_empty() && findings.is_empty() {
            return;
        }
        let (number, at, table) = (self.applied + 1, self.core.at, &mut self.tables.undoables);
        table.insert(Undoable {
            tenant: tenant.clone(),
            number,
            by: by.to_owned(),
            at,
            labels,
            findings,
            kept: None,
        });
        let mut values = 0;
        let excess = table.keys().rev().enumerate().filter(|(age, number)| {
            values += table.get(number).map_or(0, |row| row.labels.len() + row.findings.len());
            *age >= CHANGES_MAX || *age > 0 && values > VALUES_MAX
        });
        let excess: Vec<_> = excess.map(|(_, number)| *number).collect();
        table.remove(excess);
    }

    /// A device's manual label, or `""`.
    fn manual_label(&self, tenant: &TenantId, device: DeviceId, field: Field) -> String {
        let rows = self
            .parts(tenant, device)
            .into_iter()
            .chain([device])
            .filter_map(|id| self.device(tenant, id));
        let mut labels = rows
            .flat_map(|row| &row.evidence)
            .filter(|one| one.field == field && one.source == Speaker::People.source());
        labels.next_back().map(|one| one.value.to_string()).unwrap_or_default()
    }

    /// Applies a person's labels, and adds the values that they replace to `replaced`.
    pub(in crate::state) fn relabel(
        &mut self,
        call: &mut Call<'_>,
        label: &Label,
        replaced: &mut Vec<Relabelled>,
    ) -> Receipt {
        let (tenant, device) = (call.actor.tenant, self.whole_of(label.device));
        let before: Vec<_> = label
            .values
            .iter()
            .map(|(field, _)| (*field, self.manual_label(tenant, device, *field)))
            .collect();
        let receipt = self.label(tenant, label, call.effects);
        let changes = before.into_iter().map(|(field, before)| Relabelled {
            device,
            field,
            before,
            after: self.manual_label(tenant, device, field),
        });
        replaced.extend(changes.filter(|one| one.before != one.after));
        receipt
    }

    fn undo(&mut self, call: &mut Call<'_>, number: u64) -> Receipt {
        let (tenant, by) = (call.actor.tenant, call.actor.by);
        let Some(change) =
            self.tables.undoables.get(&number).filter(|row| row.tenant == *tenant).cloned()
        else {
            return Receipt::NotFound;
        };
        if change.kept.is_some() {
            return Receipt::Refused(format!("change {number} is already undone"));
        }
        let mut kept = 0;
        for Relabelled { device, field, before, after } in change.labels.iter().cloned() {
            if self.manual_label(tenant, self.whole_of(device), field) == after {
                let label = Label {
                    device,
                    expected: Vec::new(),
                    speaker: Speaker::People,
                    values: vec![(field, before)],
                };
                self.label(tenant, &label, call.effects);
            } else {
                kept += 1;
            }
        }
        for Retriaged { finding, before: (status, assignee), after } in
            change.findings.iter().cloned()
        {
            match self
                .finding(tenant, finding)
                .filter(|now| (now.status, &now.assignee) == (after.0, &after.1))
                .cloned()
            {
                Some(now) => {
                    let triage = Triage {
                        findings: vec![finding],
                        status: Some(status),
                        assignee: Some(assignee),
                        note: self
                            .is_v4_or_later()
                            .then(|| "The previous change was undone.".to_owned()),
                    };
                    self.forget_handling(&now, status, change.at);
                    self.triage_one(now, by, &triage);
                }
                None => kept += 1,
            }
        }
        self.tables.undoables.insert(Undoable { kept: Some(kept), ..change });
        Receipt::Accepted
    }
}

type Labels = Vec<(Field, String)>;

/// Devices, and the labels for all of them.
pub(in crate::state) const LABEL_MANY: Handler<(Vec<DeviceId>, Labels)> = Handler {
    apply: |state, call, (devices, values)| {
        let mut label = Label {
            device: DeviceId::default(),
            expected: Vec::new(),
            speaker: Speaker::People,
            values: values.clone(),
        };
        let mut replaced = Vec::new();
        for device in devices {
            label.device = *device;
            state.relabel(call, &label, &mut replaced);
        }
        state.record_undoable(call.actor.tenant, call.actor.by, replaced, Vec::new());
        Receipt::Accepted
    },
    audit: Some(|(devices, values)| {
        let values: Vec<_> =
            values.iter().map(|(field, value)| format!("{field}={value}")).collect();
        let about = if let [only] = devices[..] {
            only.to_string()
        } else {
            format!("{} devices", devices.len())
        };
        ("label", about, values.join(", "))
    }),
    scope: |(devices, _)| Scope::Devices(devices.clone()),
};

/// A change's number, and the sites of the caller, who has access to all that it changed.
pub(in crate::state) const UNDO: Handler<(u64, Vec<SiteId>)> = Handler {
    apply: |state, call, (number, _)| state.undo(call, *number),
    audit: Some(|(number, _)| ("undo", number.to_string(), String::new())),
    scope: |(_, sites)| Scope::Sites(sites.clone()),
};
