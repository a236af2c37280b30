//! The people to call at a site.

use crate::prelude::*;

const ROLES: [&str; 5] = ["security", "biomedical", "network", "clinical", "privacy"];
const FIELDS: [(&str, &str); 3] = [("name", "text"), ("phone", "tel"), ("email", "email")];

pub(super) async fn card(page: &Page, site: &str) -> Result<Html, Failure> {
    let answer = page.optional(Link::api("/sites").join(site).join("contacts")).await?;
    let contacts = answer["contacts"].items();
    let table = Table::new("Contacts").columns(&["Role", "Name", "Phone", "Email"]);
    let body = if page.may("PUT", "/sites/{id}/contacts") {
        let unfilled =
            ROLES.into_iter().filter(|role| contacts.iter().all(|one| one["role"] != *role));
        let mut blanks: Vec<_> = unfilled.map(|role| json!({ "role": role })).collect();
        blanks.resize(blanks.len().max(1), Value::Null);
        page.form(Link::console("/admin/sites").join(site).join("contacts"), html! {
            (table.rows(contacts.iter().chain(&blanks), inputs))
            div.row { button { "Save contacts" } small { "Each needs a name, and a phone number or email address. Empty a row to remove it." } }
        })
    } else {
        table.empty("No contacts yet", "An analyst or engineer can add them.").rows(contacts, |contact| html! {
            td { (ui::label(contact["role"].text())) } @for (name, _) in FIELDS { td { (ui::or_dash(contact[name].text())) } }
        })
    };
    Ok(ui::card_with("Contacts", "Printed on the response cards, in this order.", body))
}

fn inputs(contact: &Value) -> Html {
    html! {
        td { select name="role" aria-label="Role" { @for role in ROLES { option value=(role) selected[contact["role"] == role] { (ui::label(role)) } } } }
        @for (name, kind) in FIELDS { td { input.cell type=(kind) name=(name) value=(contact[name].text()) aria-label=(ui::label(name)); } }
    }
}

pub(super) async fn save(page: Page, Path(site): Path<String>, form: Form) -> Reply {
    // Browsers send fields in document order, so each role starts a row.
    let mut contacts: Vec<Value> = Vec::new();
    for (name, value) in form.pairs() {
        if name == "role" {
            contacts.push(json!({ "role": value }));
        } else if let Some(contact) =
            contacts.last_mut().filter(|_| FIELDS.iter().any(|(field, _)| *field == name))
        {
            contact[name] = value.trim().into();
        }
    }
    contacts.retain(|contact| FIELDS.iter().any(|(name, _)| !contact[name].text().is_empty()));
    page.send(
        "PUT",
        Link::api("/sites").join(site).join("contacts"),
        &json!({ "contacts": contacts }),
    )
    .await?;
    page.done(page.back(), "Contacts saved.")
}
