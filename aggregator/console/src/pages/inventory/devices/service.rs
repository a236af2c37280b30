//! A device's state, and the forms that change it.

use crate::pages::parts;
use crate::prelude::*;

/// The effects of retiring a device.
pub(crate) const RETIREMENT: &str = "A retired device keeps its record. Its work is deferred, and it leaves the lists and figures after 30 days off the network. Its traffic raises a finding.";

/// A button that sets the label `lifecycle`.
fn stage_button(page: &Page, device: &Value, stage: &str, button: Html) -> Html {
    let body = html! {
        (ui::hidden("revision", device["revision"].number()))
        (ui::hidden("lifecycle", stage))
        (button)
    };
    page.form(page.link("/devices").join(device["id"].text()), body)
}

fn stage_buttons(page: &Page, device: &Value) -> Html {
    let set = |stage, button| stage_button(page, device, stage, button);
    let awaits_approval = device["seen"] != false && device["lifecycle"] != "approved";
    html! { div.row {
        @match device["in_effect"]["state"].text() {
            "retired" => (set("approved", html! { button { "Return to service" } })),
            state => {
                @if awaits_approval || state == "planned" { (set("approved", html! { button { "Approve" } })) }
                (set("retired", html! { button data-confirm=(format!("Retire this device? {RETIREMENT}")) { "Retire" } }))
            }
        }
    } }
}

pub(super) fn card(page: &Page, device: &Value) -> Html {
    let absence = &device["out_of_service"];
    let is_retired = device["in_effect"]["state"] == "retired";
    let target = Link::console("/devices").join(device["id"].text()).join("service-state");
    let body = html! {
        dl.facts {
            (ui::fact("State", ui::label(device["in_effect"]["state"].text())))
            @if let Some(reason) = absence["reason"].as_str() {
                (ui::fact(if absence["source"] == "list" { "Status in the list" } else { "Reason" }, reason))
                (ui::fact("Out from", ui::date(&absence["from"])))
                (ui::fact("Until", ui::date(&absence["until"])))
            }
        }
        @if is_retired { p.muted { (RETIREMENT) } }
        @if page.may("PATCH", "/devices/{id}") { (stage_buttons(page, device)) }
        @if !is_retired && page.may("PUT", "/devices/{id}/service-state") {
            @if absence.is_object() { (page.form(target.clone(), html! { (ui::hidden("state", "in-service")) button { "Mark as in service" } })) }
            (ui::disclosure(if absence.is_object() { "Change the reason or dates" } else { "Take out of service" }, page.form(target, html! {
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
