//! Sensors: their health, and what each can see.

use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::system::sensors::{SensorState, SensorView};

use super::enrolment;
use crate::pages::parts;
use crate::prelude::*;

const OUTAGES_SHOWN: usize = 5;

/// API operation, the question before it and the confirmation after it.
const CHANGES: [(&str, &str, &str); 3] = [
    ("approve", "", "Sensor approved."),
    (
        "quarantine",
        "Hold back this sensor's events until it is approved again?",
        "Sensor quarantined.",
    ),
    (
        "revoke",
        "Revoke this sensor permanently? It would have to be enrolled again.",
        "Sensor revoked.",
    ),
];

pub(super) async fn list(page: Page) -> Reply {
    let source = page.forward(Link::api("/sensors"), &["site", "state"]);
    let sensors: List<SensorView> = page.list(source.clone()).await?;
    let table = Table::new("Sensors")
        .columns(&["Sensor", "Status", "Last contact", "Last frame", "Version", "Certificate expires"])
        .numbers(&["Events", "Dropped", "Clock offset"])
        .empty("No sensors found", html! {
            "A sensor listens on a SPAN port or TAP, and sends nothing to medical devices. "
            @if page.sites.data.is_empty() { a href="/console/admin" { "Add a site" } " first." }
        })
        .export(&source)
        .paged(&page, &sensors)
        .rows(&sensors.data, |sensor| html! {
            td {
                a href=(page.link("/admin/sensors").join(sensor.id)) { (sensor.name.or_text(&sensor.id.to_string())) }
                small { (page.site_title(&sensor.site)) }
            }
            td { (ui::status(sensor.state.as_str())) }
            td { (ui::ago(&page, sensor.last_received)) }
            td { (ui::ago(&page, sensor.coverage.iter().map(|one| one.last_at).max())) }
            td { (ui::or_dash(&sensor.version)) }
            td { (ui::ago(&page, sensor.certificate_until)) }
            @for count in [sensor.events, sensor.dropped] { td.num { (ui::number(count)) } }
            td.num { (sensor.clock_offset_ms) " ms" }
        });
    let states = Field::new("state", "Status").value(page.query("state")).placeholder("Any status");
    let enrolment = enrolment::section(&page, sensors.data.is_empty()).await?;
    super::render(
        &page,
        "Sensors",
        "Open a sensor for the interfaces and VLANs that it sees.",
        html! {
            @if !sensors.data.is_empty() || !page.query("state").is_empty() {
                (page.filters(&["state"], states.keywords(&["online", "silent", "enrolled", "quarantined", "revoked"])))
            }
            (table) (enrolment) (super::captures::card(&page).await?)
        },
    )
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let sensor: SensorView = page.get(Link::api("/sensors").join(&id)).await?;
    let state = sensor.state;
    let is_offered = |change: &str| {
        let redundant = if state == SensorState::Quarantined { "quarantine" } else { "approve" };
        state != SensorState::Revoked
            && change != redundant
            && page.may("POST", &format!("/sensors/{{id}}/{change}"))
    };
    let heading = Heading::new(sensor.name.or_text(&id))
        .parent("Sensors", page.link("/admin/sensors"))
        .lead(html! { (ui::status(state.as_str())) " " (page.site_title(&sensor.site)) })
        .actions(html! {
            @for (change, question, _) in CHANGES {
                @if is_offered(change) { (parts::action(&page, Link::console("/admin/sensors").join(&id).join(change), &ui::label(change), question)) }
            }
        });
    let coverage = Table::new("Coverage")
        .columns(&["Interface", "VLAN", "Last frame"])
        .numbers(&["Frames", "Volume"])
        .empty(
            "No captured traffic",
            "Check that the SPAN port or TAP reaches the capture interface.",
        )
        .rows(&sensor.coverage, |one| {
            html! {
                td { (one.interface) }
                td { @if let Some(vlan) = one.vlan { (vlan) } @else { "Whole interface" } }
                td { (ui::ago(&page, one.last_at)) }
                td.num { (ui::number(one.frames)) }
                td.num { (ui::bytes(one.bytes)) }
            }
        });
    let outages = outages(&page, sensor.site.as_str()).await?;
    page.render(heading, html! {
        @if sensor.forked.is_some() {
            (ui::notice(Tone::Critical, "This sensor sent conflicting data", "Its disk may have been cloned or restored from a backup."))
        }
        @if !sensor.mirror_faults.is_empty() { (ui::card("Faults of the mirror", mirror_faults(&sensor))) }
        div.split {
            div.stack { (ui::card_with("What this sensor sees", "It is blind to other VLANs.", coverage)) (outages) }
            (ui::card("Health", health(&page, &sensor)))
        }
    })
}

/// The latest findings about silent or blind sensors at a site.
async fn outages(page: &Page, site: &str) -> Result<Html, Failure> {
    let select = |link: Link| {
        link.with("site", site)
            .with("rule", RuleName::SensorSilent)
            .and("rule", RuleName::SensorBlind)
    };
    let latest: List<FindingView> =
        page.take(select(Link::api("/findings")), OUTAGES_SHOWN).await?;
    let table = Table::new("Outages")
        .columns(&["Finding", "Began", "Ended"])
        .empty("No outage is recorded", "A sensor that falls silent or sees no traffic raises a finding.")
        .rows(&latest.data, |one| html! {
            td.name { a href=(page.link("/findings").join(one.id)) { (one.display_title.or_text(&one.title)) } }
            td { (ui::time(one.first_seen)) }
            td { (ui::time(one.resolved_at)) }
        });
    let all = html! { a href=(select(Link::console("/findings")).with("status", "any")) { "All outages" } };
    Ok(ui::card_with("Latest outages at this site", all, table))
}

fn mirror_faults(sensor: &SensorView) -> Html {
    let table = Table::new("Faults of the mirror").columns(&["Fault", "Network", "Hosts"]);
    table.numbers(&["Share of packets"]).rows(&sensor.mirror_faults, |fault| {
        html! {
            @let others = u64::from(fault.host_count).saturating_sub(fault.hosts.len() as u64);
            td.name { (ui::label(fault.kind.as_str())) }
            td.mono { (ui::or_dash(fault.network.text())) }
            td { (ui::or_dash(fault.hosts.join(", "))) @if others > 0 { " and " (others) " more" } }
            td.num { @if let Some(percent) = fault.percent { (format!("{percent:.1}%")) } }
        }
    })
}

fn health(page: &Page, sensor: &SensorView) -> Html {
    let counts = [
        (sensor.events, "Events"),
        (sensor.dropped, "Dropped"),
        (sensor.lost_events, "Lost events"),
        (sensor.malformed, "Malformed messages"),
        (sensor.merged, "Seen by another sensor"),
    ];
    let rejected =
        Vec::from_iter(sensor.rejected.iter().map(|(reason, count)| format!("{reason}: {count}")));
    html! {
        dl.facts {
            (ui::fact("Last contact", ui::ago(page, sensor.last_received)))
            (ui::fact("Enrolled", ui::ago(page, sensor.enrolled_at)))
            (ui::fact("Certificate expires", ui::ago(page, sensor.certificate_until)))
            (ui::fact("Version", &sensor.version))
            @for (count, label) in counts { (ui::fact(label, ui::number(count))) }
            @for (name, &count) in &sensor.health { (ui::fact(&ui::label(&name.replace('.', "_")), if name == "bytes" { ui::bytes(count) } else { ui::number(count) })) }
            (ui::fact("Rejected batches", rejected.join("; ")))
            (ui::fact("ID", sensor.id.to_string()))
        }
    }
}

pub(super) async fn change(
    page: Page,
    Path((id, change)): Path<(String, String)>,
    _: Form,
) -> Reply {
    let known = CHANGES.iter().find(|(name, ..)| *name == change);
    let (.., message) = known.ok_or_else(|| Failure::not_found("There is no such action."))?;
    page.send("POST", Link::api("/sensors").join(id).join(change), &Value::Null).await?;
    page.done(page.back(), message)
}
