//! A device's state, and the forms that change it.

use wardmesh_model::inventory::device_row::EquipmentState;
use wardmesh_model::inventory::devices::{DeviceDetail, DeviceView};
use wardmesh_model::inventory::units::ServiceSource;
use wardmesh_model::sets::Lifecycle;

use crate::pages::parts;
use crate::prelude::*;

/// The effects of retiring a device.
pub(crate) const RETIREMENT: &str = "A retired device keeps its record. Its work is deferred, and it leaves the lists and figures after 30 days off the network. Its traffic raises a finding.";

/// A button that sets the label `lifecycle`.
fn stage_button(page: &Page, device: &DeviceView, stage: Lifecycle, button: Html) -> Html {
    let body = html! {
        (ui::hidden("revision", device.revision))
        (ui::hidden("lifecycle", stage.as_str()))
        (button)
    };
    page.form(page.link("/devices").join(&device.id), body)
}

fn stage_buttons(page: &Page, detail: &DeviceDetail) -> Html {
    let device = &detail.device;
    let set = |stage, button| stage_button(page, device, stage, button);
    let awaits_approval = device.seen && device.lifecycle != Lifecycle::Approved.as_str();
    html! { div.row {
        @match detail.in_effect.state {
            EquipmentState::Retired => (set(Lifecycle::Approved, html! { button { "Return to service" } })),
            state => {
                @if awaits_approval || state == EquipmentState::Planned { (set(Lifecycle::Approved, html! { button { "Approve" } })) }
                (set(Lifecycle::Retired, html! { button data-confirm=(format!("Retire this device? {RETIREMENT}")) { "Retire" } }))
            }
        }
    } }
}

pub(super) fn card(page: &Page, detail: &DeviceDetail) -> Html {
    let absence = &detail.service.out_of_service;
    let is_retired = detail.in_effect.state == EquipmentState::Retired;
    let target = Link::console("/devices").join(&detail.device.id).join("service-state");
    let body = html! {
        dl.facts {
            (ui::fact("State", ui::label(detail.in_effect.state.as_str())))
            @if let Some(absence) = absence {
                (ui::fact(if absence.source == ServiceSource::List { "Status in the list" } else { "Reason" }, &absence.reason))
                (ui::fact("Out from", ui::day(absence.from)))
                (ui::fact("Until", ui::day(absence.until)))
            }
        }
        @if is_retired { p.muted { (RETIREMENT) } }
        @if page.may("PATCH", "/devices/{id}") { (stage_buttons(page, detail)) }
        @if !is_retired && page.may("PUT", "/devices/{id}/service-state") {
            @if absence.is_some() { (page.form(target.clone(), html! { (ui::hidden("state", "in-service")) button { "Mark as in service" } })) }
            (ui::disclosure(if absence.is_some() { "Change the reason or dates" } else { "Take out of service" }, page.form(target, html! {
                (ui::hidden("state", "out-of-service"))
                (Field::new("reason", "Reason").placeholder("Such as: repair, or rental ends").required().text())
                (Field::new("from", "From").hint("Empty for now").input("date"))
                (Field::new("until", "Until").hint("Empty until it returns to the network").input("date"))
                button.primary { "Save" }
            })))
        }
    };
    ui::card("State", body)
}

pub(super) async fn save(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let state = parts::filled(&form, &["state", "reason", "from", "until"]);
    page.send("PUT", Link::api("/devices").join(id).join("service-state"), &state).await?;
    page.done(page.back(), "State saved.")
}
