//! The desks to call at each site.

use wardmesh_common::id::{SiteId, TenantId};

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::Entity;

/// A group of hospital staff.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Team {
    /// Security operations.
    Security,
    /// Biomedical or clinical engineering.
    Biomedical,
    /// Network operations.
    Network,
    /// Nursing and medical staff.
    Clinical,
    /// The privacy office.
    Privacy,
}

words!(Team {
    Security => "security",
    Biomedical => "biomedical",
    Network => "network",
    Clinical => "clinical",
    Privacy => "privacy",
});
wardmesh_common::words_in_json!(Team);

/// A desk or person, with a phone number, an e-mail address or both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contact {
    pub team: Team,
    pub name: String,
    pub phone: Option<String>,
    pub email: Option<String>,
}

record!(Contact { team, name, phone, email });

/// A site and all of its contacts, in calling order.
pub(crate) type ContactList = (SiteId, Vec<Contact>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SiteContacts {
    tenant: TenantId,
    site: SiteId,
    contacts: Vec<Contact>,
}

record!(SiteContacts { tenant, site, contacts });

impl Entity for SiteContacts {
    type Key = (TenantId, SiteId);
    const KIND: u8 = 180;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone())
    }
}

pub(in crate::state) const SET: Handler<ContactList> = Handler {
    apply: |state, call, list| state.set_contacts(call, list),
    audit: Some(|(site, contacts)| {
        let each: Vec<_> =
            contacts.iter().map(|one| format!("{}: {}", one.team, one.name)).collect();
        ("contacts", format!("site {site}"), each.join("; "))
    }),
    scope: |(site, _)| Scope::Sites(vec![site.clone()]),
};

impl State {
    fn set_contacts(&mut self, call: &Call<'_>, list: &ContactList) -> Receipt {
        let (tenant, (site, contacts)) = (call.actor.tenant.clone(), list.clone());
        if self.site(&tenant, &site).is_none() {
            return Receipt::NotFound;
        }
        self.tables.contacts.insert(SiteContacts { tenant, site, contacts });
        Receipt::Accepted
    }

    pub fn contacts(&self, tenant: &TenantId, site: &SiteId) -> &[Contact] {
        self.tables.contacts.get(&(tenant.clone(), site.clone())).map_or(&[], |row| &row.contacts)
    }
}
