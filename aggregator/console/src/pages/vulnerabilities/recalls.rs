//! FDA recalls and the equipment that they name.

use wardmesh_model::vulnerabilities::exposures::EquipmentView;
use wardmesh_model::vulnerabilities::recalls::RecallView;

use crate::pages::parts;
use crate::prelude::*;

const NO_ACTION: &str = "The record names none. Follow the vendor's letter about this recall.";

fn badges(recall: &RecallView) -> Html {
    html! {
        (ui::badge(if recall.open { Tone::Info } else { Tone::Neutral }, recall.status.or_text("Unknown"))) " "
        @match recall.class {
            Some(1) => (ui::badge(Tone::Critical, "Class I")),
            Some(2) => (ui::badge(Tone::High, "Class II")),
            Some(3) => (ui::badge(Tone::Medium, "Class III")),
            _ => {},
        }
    }
}

pub(super) async fn list(page: Page) -> Reply {
    let shows_all = page.query("show") == "all";
    let source = page
        .forward(Link::api("/recalls"), &["open", "device"])
        .with("matched", if shows_all { "" } else { "true" });
    let recalls: List<RecallView> = page.list(source.clone()).await?;
    let table = Table::new("Recalls")
        .columns(&["Recall", "Product", "Status", "Began"])
        .numbers(&["Devices"])
        .empty("No recall matches", html! { a href="/console/admin/feeds" { "Imported openFDA recalls" } " are matched to your devices by vendor and model." })
        .export(&source)
        .paged(&page, &recalls)
        .rows(&recalls.data, |recall| html! {
            td.nowrap { a href=(page.link("/recalls").join(&recall.id)) { (recall.id) } }
            td { (recall.product) small { (recall.firm) } }
            td { (badges(recall)) }
            td.nowrap { (ui::date(&recall.initiated_on)) }
            td.num { (ui::number(recall.devices)) }
        });
    let filters = page.filters(&["show", "open"], html! {
        (Field::new("show", "Products").value(page.query("show")).select([("", "In the inventory"), ("all", "All")]))
        (Field::new("open", "Status").value(page.query("open")).select([("", "Any status"), ("true", "Open"), ("false", "Closed")]))
    });
    super::render(
        &page,
        "Recalls",
        "FDA recalls of devices at any of your sites.",
        html! { (filters) (ui::coverage(&page, recalls.meta.coverage.as_deref())) (table) },
    )
}

/// The number of devices at each site, if one page has them all.
fn by_site(page: &Page, devices: &List<EquipmentView>) -> Html {
    let mut counts = std::collections::BTreeMap::<_, u64>::new();
    for device in devices.data.iter().filter(|_| page.shows_all(devices)) {
        *counts
            .entry(page.site_title(device.sites.first().map_or("No site", AsRef::as_ref)))
            .or_default() += 1;
    }
    html! { p.muted {
        @for (site, count) in counts { (site) ": " (ui::number(count)) ". " }
        "Devices that are only in an equipment list are included."
    } }
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let source = Link::api("/recalls").join(&id);
    let recall: RecallView = page.get(source.clone()).await?;
    let source = source.join("devices");
    let units: List<EquipmentView> = page.list(source.clone()).await?;
    let table = Table::new("Devices")
        .columns(&["Device", "Site"])
        .empty("No device matches", "No seen or listed device has this vendor and model.")
        .export(&source)
        .paged(&page, &units)
        .rows(&units.data, |unit| super::equipment_cells(&page, unit));
    let facts = [
        ("Product", recall.product.as_str()),
        ("Firm", &recall.firm),
        ("Began", &recall.initiated_on),
        ("Reason", &recall.reason),
        ("Required action", recall.action.or_text(NO_ACTION)),
        ("Affected devices", &recall.units),
    ];
    let heading = Heading::new(format!("Recall {id}"))
        .parent("Recalls", page.link("/vulnerabilities/recalls"))
        .actions(crate::pages::work::offer(&page, "recall", &id).await?)
        .lead(badges(&recall));
    page.render(heading, html! {
        (parts::patient_safety("Devices are matched by model, not by lot or serial number. Check each device before taking it out of service."))
        div.card { dl.facts { @for (label, text) in facts { (ui::fact(label, page.prose(text))) } } }
        (ui::card("Devices to check at all your sites", html! { (by_site(&page, &units)) (table) }))
    })
}
