//! `wardmesh people`: invitations, roles, teams, and the end of a person's access.

use clap::builder::PossibleValuesParser;
use serde::Serialize;
use wardmesh_common::text::{distance, visible};
use wardmesh_domain::state::resources::credentials::Role;

use crate::commands::prelude::*;

const PATH: &str = "/api/v1/people";

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh people invite biomed@example.org --name 'Biomed lead' --role clinical-engineer\n  \
    wardmesh list people\n  \
    wardmesh people disable biomed@example.org")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Show a person with their tokens and open work
    #[command(after_help = "Example:\n  wardmesh people get biomed@example.org")]
    Get {
        /// Select the person by ID
        id: String,
    },
    /// Add a person, and print a link that sets their password and second factor
    #[command(after_help = "Example:\n  \
        wardmesh people invite biomed@example.org --name 'Biomed lead' --role clinical-engineer --team Biomed")]
    #[command(mut_arg("name", |name| name.required(true)), mut_arg("role", |role| role.required(true)))]
    Invite {
        /// Invite this e-mail address
        address: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Change a person's name, role, sites or teams
    #[command(
        after_help = "Examples:\n  wardmesh people set biomed@example.org --team Biomed --team 'On call'\n  \
        wardmesh people set biomed@example.org --site ''"
    )]
    Set {
        /// Select the person by ID
        id: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// End a person's sessions, personal and admin tokens, and refuse sign-ins
    #[command(after_help = "Example:\n  wardmesh people disable biomed@example.org")]
    Disable {
        /// Select the person by ID
        id: String,
    },
    /// Give a person's open work or service tokens to a colleague
    #[command(
        after_help = "Example:\n  wardmesh people hand-over biomed@example.org --work-to Biomed --tokens-to it@example.org"
    )]
    HandOver {
        /// Select the person by ID
        id: String,
        /// Reassign the open work items and findings to this person or team
        #[arg(long, value_name = "OWNER", required_unless_present = "tokens_to")]
        work_to: Option<String>,
        /// Make this person responsible for the service and group tokens
        #[arg(long, value_name = "ID")]
        tokens_to: Option<String>,
    },
    /// Let an account from single sign-on sign in as another person
    #[command(
        after_help = "Example:\n  wardmesh people join biomed@example.org --account oidc:biomed@example.org"
    )]
    Join {
        /// Keep the person with this ID
        id: String,
        /// Join the account with this ID, which starts with 'oidc:'
        #[arg(long, value_name = "ID")]
        account: String,
    },
    /// Let a disabled person sign in again, or undo a join
    #[command(after_help = "Example:\n  wardmesh people enable biomed@example.org")]
    Enable {
        /// Select the person by ID
        id: String,
    },
    /// Delete a person's password and second factor, and print a new link
    #[command(after_help = "Example:\n  wardmesh people reset biomed@example.org")]
    Reset {
        /// Select the person by ID
        id: String,
    },
}

#[derive(clap::Args, Debug, Serialize)]
struct Fields {
    /// Show the person under this name
    #[arg(long)]
    name: Option<String>,
    /// Grant this RBAC role
    #[arg(long, value_parser = PossibleValuesParser::new(Role::ALL.iter().map(|role| role.as_str())))]
    role: Option<String>,
    /// Limit the person to this site (repeatable); '' for all sites
    #[arg(long = "site", value_name = "SITE")]
    sites: Option<Vec<String>>,
    /// Put the person into this team (repeatable); '' for none
    #[arg(long = "team", value_name = "TEAM")]
    teams: Option<Vec<String>>,
}

impl Fields {
    /// The members that were given. An empty value leaves a list empty.
    fn body(&self) -> Value {
        let Value::Object(mut members) = json!(self) else { return Value::Null };
        members.retain(|_, value| !value.is_null());
        members
            .values_mut()
            .filter_map(Value::as_array_mut)
            .for_each(|list| list.retain(|item| item != ""));
        members.into()
    }
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let change =
        |id: &str, body: &Value| client.patch(&format!("{PATH}/{}", segment(id)), "*", body);
    let mut answer = match verb {
        Verb::Invite { address, fields } => {
            let mut body = fields.body();
            body["address"] = json!(address);
            client.post(PATH, &body)?
        }
        Verb::Get { id } => client.get(&format!("{PATH}/{}", segment(id)), &[])?,
        Verb::HandOver { id, work_to, tokens_to } => {
            let body = json!({"work_to": work_to, "tokens_to": tokens_to});
            client.post(&format!("{PATH}/{}/hand-over", segment(id)), &body)?
        }
        Verb::Join { id, account } => {
            client.post(&format!("{PATH}/{}/join", segment(id)), &json!({"account": account}))?
        }
        Verb::Set { id, fields } => change(id, &fields.body())?,
        Verb::Disable { id } => change(id, &json!({"disabled": true}))?,
        Verb::Enable { id } => change(id, &json!({"disabled": false}))?,
        Verb::Reset { id } => client.post(&format!("{PATH}/{}/reset", segment(id)), &json!({}))?,
    };
    answer["notes"].as_array().into_iter().flatten().filter_map(Value::as_str).for_each(note);
    if let Some(members) = answer.as_object_mut().filter(|_| access.output == Format::Table) {
        members.remove("notes");
    }
    if matches!(verb, Verb::Disable { .. }) {
        offer_hand_over(&answer);
    }
    match answer["link"].as_str().filter(|_| access.output == Format::Table) {
        Some(link) => {
            note(&format!(
                "give this link only to that person; it works once, until {}",
                at(&answer, "/until")
            ));
            Ok(writeln!(out, "{}", visible(link))?)
        }
        None => Ok(output::thing(&answer, access.output, out)?),
    }
}

fn offer_hand_over(person: &Value) {
    let command = format!("wardmesh people hand-over {}", at(person, "/id"));
    if person["issued_tokens"][0].is_string() {
        note(&format!(
            "warning: the service tokens that this person created stay valid: {}",
            at(person, "/issued_tokens")
        ));
        note(&format!("next: revoke them, or run '{command} --tokens-to ID'"));
    }
    if ["open_work_items", "open_findings"].iter().any(|member| person[member].as_u64() > Some(0)) {
        note(&format!(
            "next: this person has open work; reassign it with '{command} --work-to OWNER'"
        ));
    }
}

/// Warns of an owner or assignee that names nobody, where there are people to choose from.
pub(crate) fn check_owner(client: &Client, owner: Option<&str>) {
    let Some(owner) = owner.filter(|owner| !owner.is_empty()) else { return };
    // The check is only advice, so its failure must not stop the change.
    let known = client.whole("/api/v1/owners").map(|page| page.items).unwrap_or_default();
    let ids: Vec<_> = known.iter().map(|one| at(one, "/id")).collect();
    if let Some(nearest) =
        ids.iter().min_by_key(|id| distance(&owner.to_lowercase(), &id.to_lowercase()))
        && !nearest.eq_ignore_ascii_case(owner)
    {
        note(&format!(
            "warning: '{owner}' is no known person or team, so nobody is told; the nearest is '{nearest}'"
        ));
    }
}
