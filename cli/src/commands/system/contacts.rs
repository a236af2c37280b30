//! `wardmesh contacts`: the desks to call at a site.

use wardmesh_common::id::SiteId;

use crate::commands::prelude::*;
use crate::commands::segmentation::policies::show::items;

pub(crate) const COLUMNS: &[Column] = &[
    Column { heading: "ROLE", cell: |row| at(row, "/role") },
    Column { heading: "NAME", cell: |row| at(row, "/name") },
    Column { heading: "PHONE", cell: |row| at(row, "/phone") },
    Column { heading: "EMAIL", cell: |row| at(row, "/email") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh contacts list north\n  \
    wardmesh contacts set north --role security --name 'Security desk' --phone x4100")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List a site's contacts in calling order
    #[command(after_help = "Example:\n  wardmesh contacts list north")]
    List {
        /// Select the site by ID
        site: SiteId,
    },
    /// Add a contact, or change the one with this role and name
    #[command(after_help = "Example:\n  \
        wardmesh contacts set north --role clinical --name 'Nursing supervisor' --phone x4400")]
    Set {
        #[command(flatten)]
        contact: Key,
        /// Set the phone, extension or pager number ('' removes it)
        #[arg(long, required_unless_present = "email")]
        phone: Option<String>,
        /// Set the e-mail address ('' removes it)
        #[arg(long)]
        email: Option<String>,
    },
    /// Remove a contact
    #[command(
        after_help = "Example:\n  wardmesh contacts remove north --role security --name 'Security desk'"
    )]
    Remove(Key),
}

#[derive(clap::Args, Debug)]
struct Key {
    /// Select the site by ID
    site: SiteId,
    /// Select the staff group
    #[arg(long, value_parser = ["security", "biomedical", "network", "clinical", "privacy"])]
    role: String,
    /// Name the desk or person
    #[arg(long)]
    name: String,
}

impl Key {
    fn position(&self, contacts: &[Value]) -> Option<usize> {
        contacts.iter().position(|one| one["role"] == self.role && one["name"] == self.name.trim())
    }
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (Verb::List { site }
    | Verb::Set { contact: Key { site, .. }, .. }
    | Verb::Remove(Key { site, .. })) = verb;
    let (client, path) = (access.client(), format!("/api/v1/sites/{site}/contacts"));
    let mut stored = client.get(&path, &[])?;
    if let Some(contacts) = edited(verb, items(&stored["contacts"]).to_vec())? {
        stored = client.put(&path, &json!({"contacts": contacts}))?;
    }
    let mut lister = Lister::new(access.output, COLUMNS, out);
    lister.page(items(&stored["contacts"]).to_vec())?;
    Ok(lister.finish()?)
}

fn edited(verb: &Verb, mut contacts: Vec<Value>) -> Result<Option<Vec<Value>>, Failure> {
    match verb {
        Verb::List { .. } => return Ok(None),
        Verb::Set { contact, phone, email } => {
            let position = contact.position(&contacts).unwrap_or_else(|| {
                contacts.push(json!({"role": contact.role, "name": contact.name}));
                contacts.len() - 1
            });
            for (member, value) in [("phone", phone), ("email", email)] {
                if let Some(value) = value {
                    contacts[position][member] = json!(value);
                }
            }
        }
        Verb::Remove(contact @ Key { site, role, name }) => {
            let missing =
                || Failure::Usage(format!("site '{site}' has no {role} contact named '{name}'"));
            contacts.remove(contact.position(&contacts).ok_or_else(missing)?);
        }
    }
    Ok(Some(contacts))
}
