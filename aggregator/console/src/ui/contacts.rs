//! A site's contacts, for reading and printing.

use wardmesh_model::system::contacts::SiteContact;

use crate::prelude::*;

pub(crate) fn contacts(contacts: &[SiteContact]) -> Html {
    html! { dl.facts.contacts { @for contact in contacts {
        dt { (ui::label(&contact.role)) }
        dd { span { (contact.name) } " " b { (contact.phone.text()) } " " span.muted { (contact.email.text()) } }
    } } }
}
