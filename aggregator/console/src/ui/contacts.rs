//! A site's contacts, for reading and printing.

use crate::prelude::*;

pub(crate) fn contacts(contacts: &Value) -> Html {
    html! { dl.facts.contacts { @for contact in contacts.items() {
        dt { (ui::label(contact["role"].text())) }
        dd { span { (contact["name"].text()) } " " b { (contact["phone"].text()) } " " span.muted { (contact["email"].text()) } }
    } } }
}
