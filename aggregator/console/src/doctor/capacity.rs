//! Tables of the cluster that are nearly full.

use wardmesh_common::doctor::{Finding, Say};
use wardmesh_model::system::capacity::Capacity;

pub(super) fn judge(capacity: &Capacity, say: Say<'_>) {
    let low: Vec<_> = capacity.tables.iter().filter(|table| table.low).collect();
    if low.is_empty() {
        say(Finding::good("capacity", "every table is below 90% of its limit"));
    }
    for table in low {
        let says = format!("{} of {} {} are used", table.used, table.limit, table.name);
        let fix = "close or remove unused entries; see 'Capacity' in docs/reference/findings.md";
        say(Finding::bad("capacity", says, fix));
    }
}
