//! Compares matched rows with the stored list, and turns the difference into commands.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::annotations::{LISTED_PER_COMMAND_MAX, Values, listed_key};
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::cmms::{DEFAULT_LIST, Item, ListChange, Lists, Locator};

use super::list::Line;

/// Entries of one command: about 150 kB, and at most 4 MiB.
const ENTRIES_PER_COMMAND: usize = 1_024;

const NAME_LENGTH_MAX: usize = 64;

/// The stored name of the list that a site and a name select.
pub fn list_name(site: Option<&SiteId>, name: Option<&str>) -> Result<String, String> {
    let is_allowed = |sign: char| sign.is_alphanumeric() || " -_.".contains(sign);
    let is_valid = |name: &str| {
        name.starts_with(char::is_alphanumeric)
            && name.len() <= NAME_LENGTH_MAX
            && name.chars().all(is_allowed)
    };
    match (site, name.map(|name| name.trim().to_lowercase())) {
        (_, Some(name)) if !is_valid(&name) => Err(format!(
            "a list name has 1 to {NAME_LENGTH_MAX} letters, digits, spaces, '-', '_' or '.'"
        )),
        (None, name) => Ok(name.unwrap_or_else(|| DEFAULT_LIST.to_owned())),
        (Some(site), None) => Ok(format!("site:{site}")),
        (Some(site), Some(name)) => Ok(format!("site:{site}:{name}")),
    }
}

/// The site of a stored list, and the name that people gave it.
pub fn split_list_name(stored: &str) -> (Option<&str>, Option<&str>) {
    match stored.strip_prefix("site:").map(|own| own.split_once(':').ok_or(own)) {
        Some(Ok((site, name))) => (Some(site), Some(name)),
        Some(Err(site)) => (Some(site), None),
        None => (None, Some(stored)),
    }
}

/// The effect of an import on its list.
#[derive(Debug, Default)]
pub struct Plan {
    pub added: usize,
    pub updated: usize,
    pub unchanged: usize,
    /// Keys, in order.
    pub removed: Vec<String>,
    /// The former keys of the tags and custom fields of entries whose identifiers change.
    former_values: Vec<String>,
    set: Vec<(Locator, Listed)>,
}

impl Plan {
    /// A refused row keeps its stored entry, and a file without an accepted row removes nothing.
    pub fn new(lists: &Lists, tenant: &TenantId, list: &str, mut lines: Vec<Line>) -> Self {
        let mut plan = Self::default();
        if !lines.iter().any(Line::is_accepted) {
            return plan;
        }
        lines.sort_unstable_by(|one, other| one.locator.key.cmp(&other.locator.key));
        let mut stored = lists.entries(tenant, list).peekable();
        let changed = lines.into_iter().filter_map(|line| {
            while let Some(gone) = stored.next_if(|entry| entry.locator.key < line.locator.key) {
                plan.removed.push(gone.locator.key.clone());
            }
            match stored.next_if(|entry| entry.locator.key == line.locator.key) {
                _ if !line.is_accepted() => return None,
                Some(old)
                    if !line.has_new_status
                        && old.locator == line.locator
                        && is_same(&old.asset.listed, &line.listed) =>
                {
                    plan.unchanged += 1;
                    return None;
                }
                Some(_) => plan.updated += 1,
                None => plan.added += 1,
            }
            plan.former_values.extend(line.former_values_key);
            Some((line.locator, line.listed))
        });
        plan.set = changed.collect();
        plan.removed.extend(stored.map(|gone| gone.locator.key.clone()));
        plan
    }

    pub fn removal(lists: &Lists, tenant: &TenantId, list: &str) -> Self {
        Self {
            removed: lists.entries(tenant, list).map(|entry| entry.locator.key.clone()).collect(),
            ..Self::default()
        }
    }

    /// The asset tag, serial number or other name of each removed entry.
    pub fn removed_names<'a>(
        &'a self,
        lists: &'a Lists,
        tenant: &TenantId,
        list: &'a str,
    ) -> impl Iterator<Item = String> + use<'a> {
        let own = lists.items(tenant).filter(move |item| item.list == list);
        let gone = own.filter(|item| {
            self.removed.binary_search_by(|key| key.as_str().cmp(&item.key)).is_ok()
        });
        gone.map(|item| super::keys::shown(&item.key, item.listed))
    }

    /// The commands that delete the tags and custom fields of the removed entries, unless another entry has them too.
    pub fn removed_values(
        &self,
        (lists, tenant): (&Lists, &TenantId),
        list: &str,
        is_stored: impl Fn(&str) -> bool,
    ) -> Vec<Intent> {
        if self.removed.is_empty() && self.former_values.is_empty() {
            return Vec::new();
        }
        let is_removed = |item: &Item<'_>| {
            item.list == list
                && self.removed.binary_search_by(|key| key.as_str().cmp(&item.key)).is_ok()
        };
        let gone = lists.items(tenant).filter(is_removed).map(|item| values_key(item.listed));
        let gone = gone.chain(self.former_values.iter().cloned());
        let mut keys: BTreeSet<_> = gone.filter(|key| is_stored(key)).collect();
        let is_replaced = |item: &Item<'_>| {
            let position = self.set.binary_search_by(|(own, _)| own.key.as_str().cmp(&item.key));
            item.list == list && position.is_ok()
        };
        let kept = lists.items(tenant).filter(|item| !is_removed(item) && !is_replaced(item));
        let kept = kept.map(|item| item.listed);
        for listed in kept.chain(self.set.iter().map(|(_, listed)| listed)) {
            keys.remove(&values_key(listed));
        }
        let cleared = keys.into_iter().map(|key| (key, Values::default())).collect();
        chunks(cleared, LISTED_PER_COMMAND_MAX).map(Intent::ListValues).collect()
    }

    /// Commands that complete `template`. Removals go last if there is `room`, so an interrupted import loses nothing.
    pub fn intents(self, template: &ListChange, room: usize) -> Vec<Intent> {
        let set =
            chunks(self.set, ENTRIES_PER_COMMAND).map(|set| ListChange { set, ..template.clone() });
        let remove = chunks(self.removed, ENTRIES_PER_COMMAND)
            .map(|remove| ListChange { remove, ..template.clone() });
        match self.added <= room {
            true => set.chain(remove).map(Intent::ChangeList).collect(),
            false => remove.chain(set).map(Intent::ChangeList).collect(),
        }
    }
}

/// The fields that several stored entries have and no accepted row has, which suggests a lost column.
pub fn emptied_fields(
    lists: &Lists,
    tenant: &TenantId,
    list: &str,
    lines: &[Line],
) -> Vec<&'static str> {
    fn fields(listed: &Listed) -> impl Iterator<Item = &'static str> {
        let identifiers = [
            ("asset_tag", !listed.asset_tag.is_empty()),
            ("serial", !listed.serial.is_empty()),
            ("mac", listed.mac.is_some()),
        ];
        let identifiers =
            identifiers.into_iter().filter_map(|(name, is_set)| is_set.then_some(name));
        identifiers.chain(listed.said.iter().map(|(field, _)| field.as_str()))
    }
    let mut counts = BTreeMap::<_, usize>::new();
    for field in lists.entries(tenant, list).flat_map(|entry| fields(&entry.asset.listed)) {
        *counts.entry(field).or_default() += 1;
    }
    for field in
        lines.iter().filter(|line| line.is_accepted()).flat_map(|line| fields(&line.listed))
    {
        counts.remove(field);
    }
    counts.into_iter().filter_map(|(field, count)| (count > 1).then_some(field)).collect()
}

/// Earlier releases stored values in the order of the file's columns.
fn is_same(old: &Listed, new: &Listed) -> bool {
    (&old.asset_tag, &old.serial, old.mac, old.device)
        == (&new.asset_tag, &new.serial, new.mac, new.device)
        && old.said.len() == new.said.len()
        && new.said.iter().all(|value| old.said.contains(value))
}

/// The rows whose tags or custom fields differ from the stored ones, and the commands that store them.
/// An empty or ignored cell keeps the stored value.
pub fn changed_values(lines: &[Line], stored: impl Fn(&str) -> Values) -> (usize, Vec<Intent>) {
    let changed = lines.iter().filter(|line| line.is_accepted()).filter_map(
        |Line { listed, values, former_values_key, .. }| {
            let moved = former_values_key.as_ref().filter(|_| !listed.name().is_empty());
            let mut new = values.as_deref().cloned().or(moved.map(|_| Values::default()))?;
            let key = values_key(listed);
            let old = stored(moved.unwrap_or(&key));
            if new.tags.is_empty() {
                new.tags = old.tags;
            }
            new.fields = old.fields.into_iter().chain(new.fields).collect();
            (new != stored(&key)).then_some((key, new))
        },
    );
    let changed: Vec<_> = changed.collect();
    (changed.len(), chunks(changed, LISTED_PER_COMMAND_MAX).map(Intent::ListValues).collect())
}

pub(super) fn values_key(listed: &Listed) -> String {
    let mac = listed.mac.map(|mac| mac.to_string()).unwrap_or_default();
    listed_key(&listed.asset_tag, &listed.serial, &mac)
}

pub(super) fn chunks<T>(items: Vec<T>, length: usize) -> impl Iterator<Item = Vec<T>> {
    let mut items = items.into_iter();
    std::iter::from_fn(move || {
        Some(items.by_ref().take(length).collect::<Vec<_>>()).filter(|chunk| !chunk.is_empty())
    })
}

#[cfg(test)]
mod tests {
    use wardmesh_domain::state::testkit::site;

    use super::{list_name, split_list_name};

    #[test]
    fn a_stored_name_splits_into_its_site_and_name() {
        for (id, name) in
            [(None, Some("loans")), (Some("north"), None), (Some("north"), Some("loans"))]
        {
            let stored = list_name(id.map(site).as_ref(), name).unwrap();
            assert_eq!(split_list_name(&stored), (id, name));
        }
    }
}
