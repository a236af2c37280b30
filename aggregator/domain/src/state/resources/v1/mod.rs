//! Apply version 1 cannot remove rows: a deleted policy stays as a row without services and counts towards the limit.

pub mod policies;

use crate::state::State;
use crate::state::storage::table::Entity;

impl State {
    pub(in crate::state) fn drop_policy_tombstones(&mut self) {
        let deleted =
            self.tables.policies.in_row_order().filter(|set| set.policy.allowed.is_empty());
        let keys: Vec<_> = deleted.map(Entity::key).collect();
        self.tables.policies.remove(keys);
    }
}
