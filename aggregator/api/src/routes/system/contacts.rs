//! `/sites/{id}/contacts`: the desks that response cards name.

use wardmesh_domain::state::resources::contacts::{Contact, Team};
use wardmesh_model::choices::Teams;
use wardmesh_model::system::contacts::{SiteContact, SiteContacts};

use crate::http::choices::not_among;
use crate::routes::prelude::*;

/// Contacts of one site: as many as fit on a printed card.
const CONTACTS_MAX: usize = 25;

/// Characters of a name, phone number or e-mail address.
const TEXT_MAX: usize = 120;

operations! {
    GET "/api/v1/sites/{id}/contacts" => get_site_contacts: SEE, Sites, Page, Seconds, Never, Bearer;
    PUT "/api/v1/sites/{id}/contacts" => set_site_contacts: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn site_contact(contact: &Contact) -> SiteContact {
    let Contact { team, name, phone, email } = contact.clone();
    SiteContact { role: team.to_string(), name, phone, email }
}

pub(crate) fn contacts_at(view: &View<'_>, id: &str) -> Result<Vec<SiteContact>, Problem> {
    let site = view.sites().find(|site| site.id.as_str() == id);
    let site = site.ok_or_else(|| Problem::no_such("site", id))?;
    Ok(view.contacts(site).iter().map(site_contact).collect())
}

fn validate_site_contact(contact: &SiteContact, position: usize) -> Result<Contact, Problem> {
    let invalid =
        |member: &str, why: &str| Problem::field(&format!("/contacts/{position}/{member}"), why);
    let text = |member: &str, text: Option<&str>| match text.unwrap_or_default().trim() {
        "" => Ok(None),
        text if text.chars().count() > TEXT_MAX || text.contains(char::is_control) => Err(invalid(
            member,
            &format!("'{member}' must be one line of at most {TEXT_MAX} characters"),
        )),
        text => Ok(Some(text.to_owned())),
    };
    let team = Team::ALL.iter().find(|team| team.as_str() == contact.role);
    let team = *team.ok_or_else(|| invalid("role", &not_among(&contact.role, &Teams::words())))?;
    let name = text("name", Some(&contact.name))?
        .ok_or_else(|| invalid("name", "a contact needs a name"))?;
    match (text("phone", contact.phone.as_deref())?, text("email", contact.email.as_deref())?) {
        (None, None) => {
            Err(invalid("phone", &format!("'{name}' needs a phone number or an e-mail address")))
        }
        (_, Some(email)) if !is_email(&email) => {
            Err(invalid("email", &format!("'{email}' is not an e-mail address")))
        }
        (phone, email) => Ok(Contact { team, name, phone, email }),
    }
}

fn is_email(text: &str) -> bool {
    let is_part = |part: &str| !part.is_empty() && !part.contains([' ', '@']);
    text.split_once('@').is_some_and(|(user, host)| is_part(user) && is_part(host))
}

/// Get a site's contacts
#[describe(tag = "sites",
    params(("id" = String, Path, description = "Site ID."), ReadParameters),
    responses((status = 200, body = SiteContacts)))]
async fn get_site_contacts(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let view = api.view(&asked);
    let contacts = contacts_at(&view, &id)?;
    Ok(fresh.one(view.applied(), SiteContacts { site: Some(id), contacts }))
}

/// Replace a site's contacts
#[describe(tag = "sites",
    params(("id" = String, Path, description = "Site ID.")),
    request_body = SiteContacts,
    responses((status = 200, body = SiteContacts)))]
async fn set_site_contacts(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<SiteContacts>,
) -> Reply {
    let site = id.parse().map_err(|_| Problem::no_such("site", &id))?;
    if new.site.is_some_and(|named| named != id) {
        return Err(Problem::field("/site", format!("'site' must be '{id}' or omitted")));
    }
    if new.contacts.len() > CONTACTS_MAX {
        return Err(Problem::field(
            "/contacts",
            format!("a site has at most {CONTACTS_MAX} contacts"),
        ));
    }
    let valid =
        new.contacts.iter().enumerate().map(|(position, one)| validate_site_contact(one, position));
    let valid = valid.collect::<Result<Vec<_>, _>>()?;
    let contacts = valid.iter().map(site_contact).collect();
    let (receipt, index) =
        api.decide(&asked, String::new(), Intent::SetContacts((site, valid))).await?;
    decided(receipt, "site", &id)?;
    Ok(applied_at(index, Json(SiteContacts { site: Some(id), contacts }).into_response()))
}
