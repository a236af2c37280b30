//! The period picker of the traffic pages and the activity list: a span until now, or days in the reader's zone.

use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use super::parts;
use crate::prelude::*;

/// Its query parameters.
pub(super) const NAMES: [&str; 3] = ["since", "start", "end"];

/// Sets `since` and `until` of an API list. `default` applies if nothing is chosen.
pub(super) fn apply(page: &Page, list: Link, default: &str) -> Link {
    let since = match (page.query("start"), page.query("end"), page.query("since")) {
        ("", "", "") => default.to_owned(),
        ("", "", since) if since != "all" => since.to_owned(),
        ("", ..) => EARLIEST.to_owned(),
        (start, ..) => instant(page, start),
    };
    let until = Some(page.query("end"))
        .filter(|end| !end.is_empty())
        .map(|end| instant(page, &format!("{end}T23:59:59.999")));
    list.with("since", since).with("until", until.unwrap_or_default())
}

/// Converts a day or a time in the reader's zone to RFC 3339. The API reports a text that is neither.
pub(super) fn instant(page: &Page, local: &str) -> String {
    let zone = TimeZone::get(page.zone()).unwrap_or(TimeZone::UTC);
    let instant = local.parse::<DateTime>().and_then(|local| zone.to_timestamp(local));
    instant.map_or_else(|_| local.to_owned(), |at| at.to_string())
}

/// A field's label with the zone in which [`instant`] reads it.
pub(super) fn zoned_label(page: &Page, label: &str) -> String {
    let zone = if TimeZone::get(page.zone()).is_ok() { page.zone() } else { "UTC" };
    format!("{label} ({zone})")
}

/// Some lists default to one day, so "all" needs a start too.
const EARLIEST: &str = "1970-01-01T00:00:00Z";

/// The fields for [`Page::filters`]. `default` names the period that applies if nothing is chosen.
pub(super) fn fields(page: &Page, default: &str) -> Html {
    let has_days = !page.query("start").is_empty() || !page.query("end").is_empty();
    let span = match has_days {
        true => Field::new("since", "Period").placeholder("These days"),
        false => Field::new("since", "Period").placeholder(default).value(page.query("since")),
    };
    let spans = parts::PERIODS.into_iter().chain([("all", "All recorded")]);
    html! {
        (span.select(spans.filter(|(_, label)| has_days || *label != default)))
        (Field::new("start", "Or from").value(page.query("start")).input("date"))
        (Field::new("end", "To").value(page.query("end")).input("date"))
    }
}

/// Carries the chosen site and period to another page.
pub(super) fn keep(page: &Page, to: Link) -> Link {
    page.forward(page.forward(to, &["site"]), &NAMES)
}
