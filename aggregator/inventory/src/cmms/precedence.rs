//! Weighs a row's operating system, by its date, against what other lists say.

use std::collections::HashMap;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_domain::state::inventory::cmms::Lists;
use wardmesh_domain::state::inventory::evidence::Field;

use super::list::Line;
use super::supplement::Dates;
use crate::local_time::iso_date;
use crate::windows::Windows;

impl Dates<'_> {
    /// Leaves out the system of each row whose device has a newer or more exact one from another list.
    pub fn defer(&self, (lists, tenant): (&Lists, &TenantId), list: &str, lines: &mut [Line]) {
        let mut others = HashMap::<DeviceId, Vec<_>>::new();
        for item in lists.items(tenant).filter(|item| item.list != list) {
            if let Some((device, system)) =
                item.listed.device.zip(item.listed.value(Field::Platform))
            {
                others.entry(device).or_default().push((
                    item.list,
                    system,
                    self.get(item.list, &item.key).copied(),
                ));
            }
        }
        for line in lines {
            let Some((device, own)) = line.listed.device.zip(line.listed.value(Field::Platform))
            else {
                continue;
            };
            let mut stated =
                others.get(&device).into_iter().flatten().filter(|other| other.1 != own);
            let better = stated.find(|(_, system, day)| {
                let both = Windows::read(own).zip(Windows::read(system));
                match both.filter(|(own, other)| {
                    own.with(*other).is_some() && own.has_revision() != other.has_revision()
                }) {
                    Some((own, other)) if own.may_have_build_of(other) => other.has_revision(),
                    _ => line.day.zip(*day).is_some_and(|(own, other)| own < other),
                }
            });
            if let Some((list, system, day)) = better {
                let since = day.map(|day| format!(" as of {}", iso_date(day))).unwrap_or_default();
                line.remarks.push(format!(
                    "os '{own:.60}' ignored: the list '{list}' has '{system:.60}'{since}"
                ));
                line.listed.said.retain(|(field, _)| *field != Field::Platform);
            }
        }
    }
}
