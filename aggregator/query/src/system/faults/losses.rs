//! Whether data is whole: no spool has lost events, and no import was cut off.

use wardmesh_domain::state::inventory::cmms::List;
use wardmesh_model::system::faults::Fault;

use crate::view::View;

pub(super) fn faults(view: &View<'_>) -> Vec<Fault> {
    let spools = view.sensors().filter_map(|sensor| {
        let message = format!("{} {}", sensor.name, view.spool_loss(sensor)?.in_words());
        let remedy =
            "raise spool.budget_bytes or free space on the sensor's disk, then resolve its finding";
        Some(Fault::failure("spool", message, remedy).at(&sensor.site).about(&sensor.name))
    });
    let lists = view.rows::<List>().filter(|list| view.is_incomplete(list)).map(|list| {
        let message = format!(
            "the equipment list {} is incomplete: its latest change has not finished",
            list.name
        );
        Fault::failure("lists", message, "if no import is running, import its file again")
            .about(&list.name)
    });
    spools.chain(lists).collect()
}
