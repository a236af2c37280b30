//! SQL conditions. Values enter them only as decimal numbers and hexadecimal digits.

use data_encoding::HEXLOWER;
use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::resources::shipped::Span;
use wardmesh_store::{EventQuery, EventRef};

use super::row::origin;

pub(super) fn list(values: impl IntoIterator<Item: ToString>) -> String {
    values.into_iter().map(|value| value.to_string()).collect::<Vec<_>>().join(",")
}

pub(super) fn one_of(column: &'static str, values: &[impl ToString]) -> String {
    if values.is_empty() {
        return "0".to_owned();
    }
    let digits = values.iter().map(|value| HEXLOWER.encode(value.to_string().as_bytes()));
    format!("{column} IN ({})", list(digits.map(|digits| format!("unhex('{digits}')"))))
}

/// The scope and filters of a query. `devices` stands for its device; empty for all.
pub(super) fn of_query(query: &EventQuery, devices: &[DeviceId]) -> String {
    let conditions = [
        Some(one_of("tenant", &[&query.tenant])),
        query.within.as_deref().map(|sites| one_of("site", sites)),
        query.site.as_ref().map(|site| one_of("site", &[site])),
        query.sensor.map(|sensor| one_of("sensor", &[sensor])),
        (!devices.is_empty()).then(|| one_of("device", devices)),
        query.since.map(|since| format!("observed_ns >= {}", since.as_nanos())),
        query.until.map(|until| format!("observed_ns < {}", until.as_nanos())),
    ];
    conditions.into_iter().flatten().collect::<Vec<_>>().join(" AND ")
}

pub(super) fn of_span(span: &Span) -> String {
    format!(
        "origin = {} AND log_index >= {} AND log_index <= {}",
        origin(span.cluster),
        span.first,
        span.last
    )
}

/// A part of a span, with both ends.
pub(super) fn between(span: &Span, from: EventRef, through: EventRef) -> String {
    let compare = |operator, EventRef { index, ordinal, position }| {
        format!("(log_index, batch, position) {operator} ({index}, {ordinal}, {position})")
    };
    // The primary index does not serve comparisons of tuples.
    let entries = of_span(&Span { first: from.index, last: through.index, ..*span });
    [entries, compare(">=", from), compare("<=", through)].join(" AND ")
}
