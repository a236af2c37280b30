//! Sensors: their health, and what each can see.

use wardmesh_common::rule::RuleName;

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
    let sensors = page.list(source.clone()).await?;
    let table = Table::new("Sensors")
        .columns(&["Sensor", "Status", "Last contact", "Last frame", "Version", "Certificate expires"])
        .numbers(&["Events", "Dropped", "Clock offset"])
        .empty("No sensors found", html! {
            "A sensor listens on a SPAN port or TAP, and sends nothing to medical devices. "
            @if page.sites.items().is_empty() { a href="/console/admin" { "Add a site" } " first." }
        })
        .export(&source)
        .paged(&page, &sensors)
        .rows(sensors.items(), |sensor| html! {
            td {
                a href=(page.link("/admin/sensors").join(sensor["id"].text())) { (sensor["name"].or(sensor["id"].text())) }
                small { (page.site_title(sensor["site"].text())) }
            }
            td { (ui::status(sensor["state"].text())) }
            td { (ui::ago(&page, &sensor["last_received"])) }
            td { (ui::ago(&page, &json!(sensor["coverage"].items().iter().map(|one| one["last_at"].text()).max()))) }
            td { (ui::or_dash(sensor["version"].text())) }
            td { (ui::ago(&page, &sensor["certificate_until"])) }
            @for name in ["events", "dropped"] { td.num { (ui::number(sensor[name].number())) } }
            td.num { (sensor["clock_offset_ms"].plain()) " ms" }
        });
    let states = Field::new("state", "Status").value(page.query("state")).placeholder("Any status");
    let enrolment = enrolment::section(&page, &sensors).await?;
    super::render(
        &page,
        "Sensors",
        "Open a sensor for the interfaces and VLANs that it sees.",
        html! {
            @if !sensors.items().is_empty() || !page.query("state").is_empty() {
                (page.filters(&["state"], states.keywords(&["online", "silent", "enrolled", "quarantined", "revoked"])))
            }
            (table) (enrolment) (super::captures::card(&page).await?)
        },
    )
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let sensor = page.get(Link::api("/sensors").join(&id)).await?;
    let state = sensor["state"].text();
    let is_offered = |change: &str| {
        let redundant = if state == "quarantined" { "quarantine" } else { "approve" };
        state != "revoked"
            && change != redundant
            && page.may("POST", &format!("/sensors/{{id}}/{change}"))
    };
    let heading = Heading::new(sensor["name"].or(&id))
        .parent("Sensors", page.link("/admin/sensors"))
        .lead(html! { (ui::status(state)) " " (page.site_title(sensor["site"].text())) })
        .actions(html! {
            @for (change, question, _) in CHANGES {
                @if is_offered(change) { (parts::action(&page, Link::console("/admin/sensors").join(&id).join(change), &ui::label(change), question)) }
            }
        });
    let coverage = Table::new("Coverage")
        .columns(&["Interface", "VLAN", "Last frame"])
        .numbers(&["Frames", "Volume"])
        .empty("No captured traffic", "Check that the SPAN port or TAP reaches the capture interface.")
        .rows(sensor["coverage"].items(), |one| html! {
            td { (one["interface"].text()) }
            td { @if one["vlan"].is_null() { "Whole interface" } @else { (one["vlan"].number()) } }
            td { (ui::ago(&page, &one["last_at"])) }
            td.num { (ui::number(one["frames"].number())) }
            td.num { (ui::bytes(one["bytes"].number())) }
        });
    let outages = outages(&page, sensor["site"].text()).await?;
    page.render(heading, html! {
        @if sensor["forked"].is_object() {
            (ui::notice(Tone::Critical, "This sensor sent conflicting data", "Its disk may have been cloned or restored from a backup."))
        }
        @if !sensor["mirror_faults"].items().is_empty() { (ui::card("Faults of the mirror", mirror_faults(&sensor))) }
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
    let latest = page.take(select(Link::api("/findings")), OUTAGES_SHOWN).await?;
    let table = Table::new("Outages")
        .columns(&["Finding", "Began", "Ended"])
        .empty("No outage is recorded", "A sensor that falls silent or sees no traffic raises a finding.")
        .rows(latest.items(), |one| html! {
            td.name { a href=(page.link("/findings").join(one["id"].text())) { (crate::pages::finding_title(one)) } }
            td { (ui::time(&one["first_seen"])) }
            td { (ui::or_dash(ui::time(&one["resolved_at"]))) }
        });
    let all = html! { a href=(select(Link::console("/findings")).with("status", "any")) { "All outages" } };
    Ok(ui::card_with("Latest outages at this site", all, table))
}

fn mirror_faults(sensor: &Value) -> Html {
    let table = Table::new("Faults of the mirror").columns(&["Fault", "Network", "Hosts"]);
    table.numbers(&["Share of packets"]).rows(sensor["mirror_faults"].items(), |fault| html! {
        @let hosts = Vec::from_iter(fault["hosts"].items().iter().map(|host| host.text()));
        @let others = fault["host_count"].number().saturating_sub(hosts.len() as u64);
        td.name { (ui::label(fault["kind"].text())) }
        td.mono { (ui::or_dash(fault["network"].text())) }
        td { (ui::or_dash(hosts.join(", "))) @if others > 0 { " and " (others) " more" } }
        td.num { @if let Some(percent) = fault["percent"].as_f64() { (format!("{percent:.1}%")) } }
    })
}

fn health(page: &Page, sensor: &Value) -> Html {
    let counts = [
        ("events", "Events"),
        ("dropped", "Dropped"),
        ("lost_events", "Lost events"),
        ("malformed", "Malformed messages"),
        ("merged", "Seen by another sensor"),
    ];
    html! {
        dl.facts {
            @for (name, label) in [("last_received", "Last contact"), ("enrolled_at", "Enrolled"), ("certificate_until", "Certificate expires")] {
                (ui::fact(label, ui::ago(page, &sensor[name])))
            }
            (ui::fact("Version", sensor["version"].text()))
            @for (name, label) in counts { (ui::fact(label, ui::number(sensor[name].number()))) }
            @for (name, count) in sensor["health"].members() { (ui::fact(&ui::label(&name.replace('.', "_")), if name == "bytes" { ui::bytes(count.number()) } else { ui::number(count.number()) })) }
            (ui::fact("Rejected batches", sensor["rejected"].plain()))
            (ui::fact("ID", sensor["id"].text()))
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
