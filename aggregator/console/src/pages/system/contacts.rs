//! The people to call at a site.

use wardmesh_model::system::contacts::{SiteContact, SiteContacts};

use crate::prelude::*;

const ROLES: [&str; 5] = ["security", "biomedical", "network", "clinical", "privacy"];
const FIELDS: [(&str, &str); 3] = [("name", "text"), ("phone", "tel"), ("email", "email")];

/// In the order of [`FIELDS`].
fn values(contact: &SiteContact) -> [&str; 3] {
    [&contact.name, contact.phone.text(), contact.email.text()]
}

fn blank(role: &str) -> SiteContact {
    SiteContact { role: role.to_owned(), name: String::new(), phone: None, email: None }
}

pub(super) async fn card(page: &Page, site: &str) -> Result<Html, Failure> {
    let answer: Option<SiteContacts> =
        page.optional(Link::api("/sites").join(site).join("contacts")).await?;
    let contacts = answer.map_or_default(|answer| answer.contacts);
    let table = Table::new("Contacts").columns(&["Role", "Name", "Phone", "Email"]);
    let body = if page.may("PUT", "/sites/{id}/contacts") {
        let unfilled =
            ROLES.into_iter().filter(|role| contacts.iter().all(|one| one.role != *role));
        let mut blanks: Vec<_> = unfilled.map(blank).collect();
        if blanks.is_empty() {
            blanks.push(blank(""));
        }
        page.form(Link::console("/admin/sites").join(site).join("contacts"), html! {
            (table.rows(contacts.iter().chain(&blanks), inputs))
            div.row { button { "Save contacts" } small { "Each needs a name, and a phone number or email address. Empty a row to remove it." } }
        })
    } else {
        table.empty("No contacts yet", "An analyst or engineer can add them.").rows(&contacts, |contact| html! {
            td { (ui::label(&contact.role)) } @for value in values(contact) { td { (ui::or_dash(value)) } }
        })
    };
    Ok(ui::card_with("Contacts", "Printed on the response cards, in this order.", body))
}

fn inputs(contact: &SiteContact) -> Html {
    html! {
        td { select name="role" aria-label="Role" { @for role in ROLES { option value=(role) selected[contact.role == role] { (ui::label(role)) } } } }
        @for ((name, kind), value) in FIELDS.into_iter().zip(values(contact)) { td { input.cell type=(kind) name=(name) value=(value) aria-label=(ui::label(name)); } }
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
    contacts.retain(|contact| {
        FIELDS.iter().any(|(name, _)| contact.get(name).is_some_and(|value| value != ""))
    });
    page.send(
        "PUT",
        Link::api("/sites").join(site).join("contacts"),
        &json!({ "contacts": contacts }),
    )
    .await?;
    page.done(page.back(), "Contacts saved.")
}
