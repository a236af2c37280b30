//! An incident at a glance: the path from the acting hosts to the medical devices, and the three responses.

use wardmesh_model::detection::findings::{FindingHost, FindingView, IncidentStep};
use wardmesh_model::segmentation::policies::consequences::FindingConsequences;
use wardmesh_model::system::contacts::SiteContact;

use super::{finding, response};
use crate::prelude::*;

/// Further steps are folded, and further hops are not indented.
const ROWS_MAX: usize = 7;
const HOPS_MAX: usize = 3;

/// The names in one sentence.
const NAMES_MAX: usize = 4;

/// A step with its number in the timeline, from 1.
#[derive(Clone, Copy)]
struct Row<'a> {
    number: usize,
    step: &'a IncidentStep,
}

/// The device ID of a host, or else its address.
fn identity(host: Option<&FindingHost>) -> String {
    host.map_or_default(|host| {
        host.device.map_or_else(|| host.ip.text().to_owned(), |id| id.to_string())
    })
}

fn list(items: &[String]) -> String {
    wardmesh_common::wording::listed(items, NAMES_MAX)
}

pub(super) struct Incident<'a> {
    page: &'a Page,
    finding: &'a FindingView,
    consequences: Result<FindingConsequences, Failure>,
    rows: Vec<Row<'a>>,
}

impl<'a> Incident<'a> {
    /// The steps are shown even while the traffic cannot be read.
    pub(super) async fn read(page: &'a Page, finding: &'a FindingView) -> Self {
        let source = Link::api("/findings").join(finding.id).join("consequences");
        let consequences = page.get(source).await;
        let steps = finding.timeline.iter().zip(1..);
        let rows = steps.map(|(step, number)| Row { number, step }).collect();
        Self { page, finding, consequences, rows }
    }

    fn is_cut(&self, row: Row<'_>) -> bool {
        self.consequences
            .as_ref()
            .is_ok_and(|known| known.cut.contains(&row.step.finding.to_string()))
    }

    fn is_partly_cut(&self, row: Row<'_>) -> bool {
        self.consequences
            .as_ref()
            .is_ok_and(|known| known.partly_cut.contains(&row.step.finding.to_string()))
    }

    /// The earlier step that reached a row's source, and the number of hops before it.
    fn origin(&self, row: Row<'_>) -> Option<(usize, usize)> {
        let source = identity(row.step.source.as_ref());
        let earlier = self.rows.iter().take(row.number - 1);
        let mut reaching = earlier
            .filter(|one| !source.is_empty() && identity(one.step.target.as_ref()) == source);
        let first = reaching.next()?;
        Some((first.number, 1 + self.origin(*first).map_or(0, |(_, hops)| hops)))
    }

    pub(super) fn picture(&self) -> Html {
        let gravest = self.rows.iter().position(|row| row.step.gravest).unwrap_or_default();
        let leading = ROWS_MAX - usize::from(gravest >= ROWS_MAX);
        let (shown, folded): (Vec<_>, Vec<_>) =
            self.rows.iter().partition(|row| row.number <= leading || row.number == gravest + 1);
        let legend = html! {
            @if self.rows.iter().any(|row| self.is_cut(*row)) {
                span.muted { span.stop aria-hidden="true" {} " A block would cut this step" }
            }
        };
        ui::card_with(
            "What happened",
            legend,
            html! {
                div.path {
                    div.path-steps {
                        div.path-head aria-hidden="true" { span { "Acting" } span { "Steps, in time order" } span { "Reached" } }
                        (self.bands(&shown))
                        @if !folded.is_empty() {
                            details { summary { (ui::plural(folded.len(), "more step")) } (self.bands(&folded)) }
                        }
                    }
                }
            },
        )
    }

    /// One band for each run of steps by the same host.
    fn bands(&self, rows: &[Row<'_>]) -> Html {
        let runs = rows.chunk_by(|one, next| {
            identity(one.step.source.as_ref()) == identity(next.step.source.as_ref())
        });
        html! { @for run in runs {
            @let origin = self.origin(run[0]);
            div.band data-hop=(origin.map_or(0, |(_, hops)| hops.min(HOPS_MAX - 1))) {
                @if let Some(source) = &run[0].step.source {
                    div.node.actor {
                        span.sr-only { "Acting: " }
                        (node(source))
                        @if let Some((number, _)) = origin { small { "Reached in step " (number) } }
                    }
                } @else { div {} }
                ol { @for row in run { (self.step(*row)) } }
            }
        } }
    }

    fn step(&self, row: Row<'_>) -> Html {
        let step = row.step;
        let is_gravest = step.gravest;
        let evidence = step.evidence.as_ref().map_or_else(
            || finding::service(step.protocol.text(), step.transport.text(), &step.ports),
            |text| ui::sentence(&self.page.prose(text)),
        );
        let count = step.target_count;
        html! {
            li.critical[is_gravest] value=(row.number) {
                div.arrow {
                    span.number { span.sr-only { "Step " } (row.number) }
                    div.words {
                        p { a href=(self.page.link("/findings").join(step.finding)) { (step.action) } " " small { (ui::time(step.at)) } }
                        small { @if is_gravest { b { "Most severe step. " } } (evidence) }
                    }
                    @if self.is_cut(row) { span.stop role="img" aria-label="A block would cut this step" {} }
                }
                @if let Some(target) = &step.target {
                    div.node {
                        span.sr-only { "Reached: " }
                        (node(target))
                        @if count > 1 { small { "and " (ui::plural(count - 1, "more host")) } }
                        @if let Some(devices) = &step.dependents { small.dependents { "Depending on it: " (devices) } }
                    }
                } @else if count > 0 {
                    div.node.many { span.sr-only { "Tried: " } (ui::plural(count, "address")) }
                }
            }
        }
    }

    pub(super) fn responses(&self, work: &Html, contacts: &[SiteContact]) -> Html {
        let warning = ui::badge(
            Tone::Medium,
            "Do not switch off, restart or unplug a medical device. It may be treating a patient.",
        );
        ui::card_with(
            "What to do now",
            warning,
            html! {
                div.responses {
                    section { (self.disconnect()) div.row { (work) } }
                    section { (self.block()) }
                    section { (self.warn(contacts)) }
                }
            },
        )
    }

    fn disconnect(&self) -> Html {
        let advice = &self.finding.advice;
        let actors = Vec::from_iter(advice.iter().filter(|one| one.host.is_some()));
        let may_disconnect = !actors.is_empty() && actors.iter().all(|one| one.disconnect);
        html! {
            h3 { @if may_disconnect { "Disconnect" } @else { "Contain" } " the acting " @if actors.len() == 1 { "host" } @else { "hosts" } }
            @for one in advice { p {
                (one.text)
                @if let Some(place) = one.host.as_ref().and_then(|host| host.attachment.as_ref()) { br; small { "On " (self.page.prose(place)) } }
            } }
        }
    }

    /// `Steps 1 and 3`; nothing if no step is chosen.
    fn steps(&self, is_chosen: impl Fn(Row<'_>) -> bool) -> Option<String> {
        let chosen = self.rows.iter().filter(|row| is_chosen(**row));
        let numbers: Vec<_> = chosen.map(|row| row.number.to_string()).collect();
        let noun = if numbers.len() == 1 { "step" } else { "steps" };
        (!numbers.is_empty()).then(|| format!("{noun} {}", list(&numbers)))
    }

    fn block(&self) -> Html {
        let refusal = match &self.consequences {
            Ok(known) => known.refusal.clone(),
            Err(failure) => Some(format!("its effect is unknown: {}", failure.detail)),
        };
        html! {
            h3 { "If it must stay on, block it from medical devices" }
            @if let Some(refusal) = &refusal { p { "No block is offered here, because " (refusal) "." } }
            @if let Ok(known) = &self.consequences { @if !known.blocked.is_empty() { (self.effects(known)) } }
            @if refusal.is_none() { (response::quick_block(self.page, self.finding)) }
        }
    }

    fn effects(&self, consequences: &FindingConsequences) -> Html {
        let cut = self.steps(|row| self.is_cut(row));
        let partly = self.steps(|row| self.is_partly_cut(row));
        let uncut = self.steps(|row| {
            row.step.source.is_some() && !self.is_cut(row) && !self.is_partly_cut(row)
        });
        let usual = &consequences.usual_cut;
        html! {
            div.effects {
                div { h4 { "Would cut" } ul.cuts {
                    @if let Some(steps) = cut { li { (ui::sentence(&steps)) } }
                    @if let Some(steps) = &partly { li { "A part of " (steps) } }
                    li { "New and open connections with " (ui::plural(consequences.protected_count, "device")) }
                    @if !usual.is_empty() { li { "Its normal use of " (list(usual)) } }
                } }
                div { h4 { "Would not cut" } ul {
                    @if let Some(steps) = uncut { li { (ui::sentence(&steps)) } }
                    @if let Some(steps) = &partly { li { "The rest of " (steps) } }
                    @for subnet in consequences.subnets.iter().take(NAMES_MAX) { li { "Its own subnet, " (subnet) } }
                } }
            }
        }
    }

    fn warn(&self, contacts: &[SiteContact]) -> Html {
        let known = self.consequences.as_ref().ok();
        let areas = known.map_or_default(|known| known.care_areas.as_slice());
        let site = known.map_or("", |known| &known.site);
        let cards = Link::console("/guides").join("incident").with("site", site);
        html! {
            h3 { @if areas.is_empty() { "Warn the wards" } @else { "Warn " (ui::plural(areas.len(), "care area")) } }
            @for sentence in &self.finding.at_stake { p { (sentence) } }
            p {
                @if !areas.is_empty() { (list(areas)) " should prepare for downtime. " }
                @if known.is_none() { "The care areas at stake could not be read. Check the reached devices." }
                @else if areas.is_empty() { "No care area is known to be at stake." }
            }
            p { @for contact in contacts {
                small { (ui::label(&contact.role)) " " b { (contact.phone.or_text(contact.email.text())) } } br;
            } }
            div.row { a.button href=(cards) { "Print cards for staff" } }
        }
    }
}

fn node(host: &FindingHost) -> Html {
    let class = ui::label(host.class.text());
    let address = Some(host.ip.text()).filter(|ip| *ip != ui::host_name(host)).unwrap_or_default();
    let about: Vec<_> =
        [class.as_str(), address].into_iter().filter(|text| !text.is_empty()).collect();
    html! {
        p { (ui::class_icon(host.class.text())) strong { (ui::host_link(host)) } @if host.medical { span.tag { "Medical" } } }
        small { (about.join(" · ")) }
    }
}

#[cfg(test)]
mod tests {
    use crate::prelude::*;
    use crate::testing::FakeApi;

    #[tokio::test]
    async fn no_care_area_is_cleared_unless_the_traffic_was_read() {
        const CLEARED: &str = "No care area is known to be at stake";
        const SOURCE: &str = "GET /findings/fnd_01JGZ8K3M5N7P9Q1R3S5T7V9W1/consequences";
        for (is_readable, expected) in [(true, CLEARED), (false, "could not be read")] {
            let finding = json!({ "id": "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9W1", "rule": "incident", "sites": ["north"] });
            let api = FakeApi::new().on("GET /findings/fnd_01JGZ8K3M5N7P9Q1R3S5T7V9W1", finding);
            let api = match is_readable {
                true => api.on(SOURCE, json!({ "site": "north" })),
                false => api.failing(SOURCE, 429, "Too many scans."),
            };
            let answer = api.get("/console/findings/fnd_01JGZ8K3M5N7P9Q1R3S5T7V9W1").await;
            answer.assert_has(expected);
            assert_eq!(answer.body.contains(CLEARED), expected == CLEARED);
        }
    }
}
