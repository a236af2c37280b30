//! The first-run checklist.

use crate::pages::parts;
use crate::prelude::*;

/// Each step's title, purpose and page.
const STEPS: [(&str, &str, &str); 7] = [
    ("Add a site", "A site is one hospital, clinic or campus.", "/admin"),
    (
        "Enrol a sensor",
        "Run one command on a Linux host that receives mirrored traffic.",
        "/admin/sensors",
    ),
    (
        "See the first device",
        "Devices appear when a sensor sees their traffic. Give wardmesh serve an --interface or a file to --replay.",
        "/devices",
    ),
    (
        "Load security advisories",
        "They are matched to each device's model and software.",
        "/admin/feeds",
    ),
    ("Set up notifications", "Send findings to your SIEM, chat or e-mail.", "/admin/sinks"),
    (
        "Invite your colleagues",
        "Each person signs in with two factors, and is told of their work.",
        "/admin/people",
    ),
    (
        "Tighten access",
        "Require a second factor, end idle sessions and limit where data is sent.",
        "/admin/people",
    ),
];

/// Whether each step is done; `None` if the visitor may not know.
pub(super) struct Checklist([Option<bool>; STEPS.len()]);

impl Checklist {
    pub(super) async fn read(page: &Page, sensors: &Value, feeds: &Value) -> Result<Self, Failure> {
        let has_sinks = match page.may("GET", "/sinks") {
            true => Some(!page.take(Link::api("/sinks"), 1).await?.items().is_empty()),
            false => None,
        };
        let access = match page.may("GET", "/access") {
            true => Some(page.get(Link::api("/access")).await?),
            false => None,
        };
        Ok(Self([
            Some(!page.sites.items().is_empty()),
            Some(!sensors.items().is_empty()),
            Some(page.sites.items().iter().any(|site| site["devices"].number() > 0)),
            Some(parts::has_advisories(feeds)),
            has_sinks,
            access.as_ref().map(|access| access["people"].number() > 1),
            access.as_ref().map(|access| access["recommendations"].items().is_empty()),
        ]))
    }

    pub(super) fn lacks_devices(&self) -> bool {
        self.0[2] == Some(false)
    }

    fn next(&self) -> Option<usize> {
        self.0.iter().position(|done| *done == Some(false))
    }

    pub(super) fn card(&self) -> Markup {
        let steps = html! {
            ol.list.checklist {
                @for (index, (title, purpose, path)) in STEPS.into_iter().enumerate() {
                    @if let Some(done) = self.0[index] {
                        @let is_next = self.next() == Some(index);
                        li.good[done] aria-current=[is_next.then_some("step")] {
                            div { strong { (title) } small { (purpose) } }
                            @if done { (ui::badge(Tone::Good, "Done")) }
                            @else { a.button.primary[is_next] href=(Link::console(path)) { (title) } }
                        }
                    }
                }
            }
        };
        let meanwhile = html! {
            p.muted { "Your CMMS export is enough to find equipment that an advisory or recall affects." }
            p { a href="/console/devices/cmms" { "Start with an equipment list" } }
            p { a href="/console/vulnerabilities" { "See which listed equipment is vulnerable" } }
            p { a href="/console/drills" { "Practise with a drill" } }
        };
        html! { div.split { (ui::card("Set up", steps)) (ui::card("Without traffic", meanwhile)) } }
    }

    /// The next step of a system that already has devices.
    pub(super) fn reminder(&self) -> Markup {
        let Some((title, purpose, path)) = self.next().map(|index| STEPS[index]) else {
            return Markup::default();
        };
        ui::card(
            "Next set-up step",
            html! { p.muted { (purpose) } a.button href=(Link::console(path)) { (title) } },
        )
    }
}
