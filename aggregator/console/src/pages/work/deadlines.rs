//! The deadlines by urgency, and the share of work that was done in time.

use wardmesh_model::sets::Urgency;
use wardmesh_model::work::items::DeadlinesView;

use crate::prelude::*;

const URGENCIES: [(Urgency, &str); 3] = [
    (Urgency::Now, "Now, in days"),
    (Urgency::Soon, "Soon, in days"),
    (Urgency::Routine, "Routine, in days"),
];

const fn days(deadlines: &DeadlinesView, urgency: Urgency) -> u16 {
    match urgency {
        Urgency::Now => deadlines.now,
        Urgency::Soon => deadlines.soon,
        Urgency::Routine => deadlines.routine,
    }
}

/// The share in one sentence.
pub(crate) fn timeliness(deadlines: &DeadlinesView) -> String {
    let met = deadlines.met;
    let units = ui::plural(met + deadlines.missed, "device");
    match deadlines.met_percent {
        Some(percent) => format!(
            "{percent}% of the work was done in time in the last quarter: {met} of {units}."
        ),
        None => "No work was finished or overdue in the last quarter.".to_owned(),
    }
}

pub(super) async fn show(page: Page) -> Reply {
    let deadlines: DeadlinesView =
        page.get(Link::api("/work-items/deadlines").with("site", page.site())).await?;
    let table = match page.may("PATCH", "/work-items/deadlines") {
        true => page.form(Link::console("/work-items/deadlines"), html! {
            div.row { @for (urgency, label) in URGENCIES { (Field::new(urgency.as_str(), label).value(&days(&deadlines, urgency).to_string()).required().input("number")) } }
            button.primary { "Save deadlines" }
        }),
        false => html! { dl.facts { @for (urgency, label) in URGENCIES { (ui::fact(label, days(&deadlines, urgency))) } } },
    };
    let body = html! {
        (ui::card("Done in time", html! { p { (timeliness(&deadlines)) } }))
        (ui::card("Deadlines by urgency", html! {
            p.muted { "They apply at all sites to actions, exposures and new work. Existing work keeps its due date." }
            (table)
        }))
    };
    super::render(&page, "Deadlines", body)
}

pub(super) async fn save(page: Page, form: Form) -> Reply {
    let mut change = json!({});
    for (urgency, _) in URGENCIES {
        // The API names a value that is no number.
        let days = form.get(urgency.as_str());
        change[urgency.as_str()] = days.parse::<u64>().map_or_else(|_| json!(days), Value::from);
    }
    page.send("PATCH", Link::api("/work-items/deadlines"), &change).await?;
    page.done(page.back(), "Saved the deadlines.")
}
