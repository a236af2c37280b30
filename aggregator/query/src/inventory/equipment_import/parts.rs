//! Marks a list as incomplete while a change of several commands runs, so that one which is cut off shows.

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::UnfinishedImport;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::cmms::Lists;
use wardmesh_domain::state::resources::documents::{Batch, CHANGES_MAX, Change};

use crate::Error;
use crate::view::View;

/// Puts a list's commands between its mark and the end of that mark and of earlier ones.
pub(super) fn marked(
    view: &View<'_>,
    (lists, tenant): (&Lists, &TenantId),
    name: &str,
    mut intents: Vec<Intent>,
) -> Result<Vec<Intent>, Error> {
    let write = |changes| Intent::WriteDocuments(Batch::bookkeeping(changes));
    if view.needs_upgrade(write(Vec::new())).is_some() {
        return Ok(intents);
    }
    let mut keys = Vec::new();
    for mark in view.documents::<UnfinishedImport>() {
        let key = &mark?.row.key;
        keys.extend(key.rsplit_once('/').filter(|(list, _)| *list == name).map(|_| key.clone()));
    }
    let own = intents.iter().find_map(|intent| match intent {
        Intent::ChangeList(change) => Some(change.import),
        _ => None,
    });
    let import = own.or_else(|| Some(lists.list(tenant, name)?.import));
    let mark = UnfinishedImport { parts: intents.len() as u64 };
    if let Some(import) = import.filter(|_| intents.len() > 1) {
        let key = UnfinishedImport::key(name, import);
        intents.insert(0, write(vec![Change::put(&key, Vec::new(), &mark)]));
        keys.retain(|earlier| *earlier != key);
        keys.push(key);
    }
    // Unlike a deletion, an expiry can be repeated after a change of leader.
    let end = |key: &String| Change::put(key, Vec::new(), &mark).expiring(Timestamp::EPOCH);
    intents.extend(keys.chunks(CHANGES_MAX).map(|keys| write(keys.iter().map(end).collect())));
    Ok(intents)
}
