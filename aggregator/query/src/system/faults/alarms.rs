//! Whether alarms arrive: some sink gets the findings, and every sink delivers.

use wardmesh_connectors::sinks::health::overflow_warning;
use wardmesh_domain::state::detection::sinks::{Sink, Topic};
use wardmesh_model::system::faults::Fault;

use crate::view::View;

impl View<'_> {
    /// Why a sink is failing or degraded.
    pub fn sink_error(&self, sink: &Sink) -> Option<String> {
        let failure = sink.progress.failure.as_ref().map(|(_, cause)| cause.clone());
        failure.or_else(|| overflow_warning(self.backlog(sink)))
    }
}

pub(super) fn faults(view: &View<'_>) -> Vec<Fault> {
    let failing = view.rows::<Sink>().filter_map(|sink| {
        let name = &sink.settings.name;
        let message = format!("notifications to {name} do not arrive: {}", view.sink_error(sink)?);
        Some(Fault::failure("sinks", message, "see 'wardmesh sinks list'").about(name))
    });
    let mut faults = Vec::from_iter(failing);
    if !view.rows::<Sink>().any(|sink| sink.settings.filter.topics.contains(&Topic::Findings)) {
        let message = "nobody is told of findings, because no mail or other notification is set up";
        faults.push(Fault::warning("sinks", message, "connect mail with 'wardmesh sinks add'"));
    }
    faults
}
