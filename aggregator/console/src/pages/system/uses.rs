//! A site's shared addresses, and the form that declares their use.

use wardmesh_model::inventory::networks::UseView;
use wardmesh_model::sets::UseStanding;

use crate::pages::parts;
use crate::prelude::*;

const USES: [(&str, &str); 4] = [
    ("relay", "Relay: several devices at once"),
    ("pool", "Pool: one device after another"),
    ("service", "Service: one role on several machines"),
    ("single", "Single: one device"),
];

pub(super) async fn show(page: Page, Path(site): Path<String>) -> Reply {
    super::sites::find(&page, &site)?;
    let uses: List<UseView> =
        page.list(Link::api("/networks/uses").with("site", &site).with("max_age", "1h")).await?;
    let may_edit = page.may("POST", "/networks/uses");
    let parent = Link::console("/admin/sites").join(&site);
    let here = parent.clone().join("uses");
    let table = Table::new("Shared addresses")
        .columns(&["Address", "Use", "Evidence"])
        .columns(if may_edit { &["Actions"] } else { &[] })
        .empty("No shared addresses", "Declare a NAT, load balancer or VPN pool that the traffic does not show.")
        .paged(&page, &uses)
        .rows(&uses.data, |entry| html! {
            @let address = &entry.address;
            td {
                span.mono { (address) }
                @if let Some(device) = entry.device { small { a href=(Link::console("/devices").join(device)) { (entry.device_name.text()) } } }
            }
            td { (ui::label(entry.kind.as_str())) small { (ui::label(entry.standing.as_str())) } }
            td { @for sign in &entry.evidence { div { (sign) } } }
            @if may_edit {
                td {
                    @if entry.standing == UseStanding::Declared {
                        (parts::action(&page, here.clone().join("remove").with("address", address), "Withdraw", &format!("Let the traffic decide the use of {address} again?")))
                    } @else {
                        a.button.small href={ (here.clone().with("address", address).with("use", entry.kind)) "#use" } { "Confirm or correct" }
                    }
                }
            }
        });
    let form = html! {
        div.filters #use {
            (Field::new("address", "IP address, prefix or MAC address").value(page.query("address")).required().text())
            (Field::new("use", "Use").value(page.query("use")).select(USES))
            (parts::reason().text())
            button { "Declare use" }
        }
    };
    let heading = Heading::new("Shared addresses")
        .parent(page.site_title(&site), parent)
        .lead(parts::computed(&page, &uses.meta));
    page.render(
        heading,
        html! { (table) @if may_edit { (ui::card("Declare a use", page.form(here, form))) } },
    )
}

pub(super) async fn declare(page: Page, Path(site): Path<String>, form: Form) -> Reply {
    let body = json!({ "site": site, "address": form.get("address"), "use": form.get("use"), "reason": form.get("reason") });
    page.send("POST", Link::api("/networks/uses"), &body).await?;
    page.done(page.back().without("address").without("use"), "Use declared.")
}

pub(super) async fn withdraw(page: Page, Path(site): Path<String>, _: Form) -> Reply {
    let target =
        Link::api("/networks/uses").with("site", site).with("address", page.query("address"));
    page.send("DELETE", target, &Value::Null).await?;
    page.done(page.back(), "Declaration withdrawn.")
}
