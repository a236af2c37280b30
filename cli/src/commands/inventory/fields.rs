//! `wardmesh fields`: custom fields, and the rules that label groups of devices.

use crate::commands::prelude::*;
use crate::list;

const FIELDS: &[Column] = &[
    Column { heading: "NAME", cell: |field| at(field, "/name") },
    Column { heading: "TYPE", cell: |field| at(field, "/type") },
    Column { heading: "CHOICES", cell: |field| at(field, "/choices") },
];

const RULES: &[Column] = &[
    Column { heading: "NAME", cell: |rule| at(rule, "/name") },
    Column {
        heading: "DEVICES WITH",
        cell: |rule| members(rule, &["site", "subnet", "vlan", "class"]),
    },
    Column {
        heading: "GET",
        cell: |rule| members(rule, &["owner", "location", "care_area", "tags", "fields"]),
    },
];

fn members(rule: &Value, names: &[&str]) -> String {
    let given = names
        .iter()
        .map(|name| (name, at(rule, &format!("/{name}"))))
        .filter(|(_, text)| !text.is_empty());
    given.map(|(name, text)| format!("{name} {text}")).collect::<Vec<_>>().join("; ")
}

/// Reads `NAME=VALUE`.
pub(crate) fn assignment(text: &str) -> Result<(String, String), String> {
    text.split_once('=')
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .ok_or_else(|| "expected NAME=VALUE".to_owned())
}

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh fields add 'Next PM' --type date\n  \
    wardmesh fields set-rule radiology --subnet 10.20.2.0/24 --site stj --owner Radiology --tag imaging")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the custom fields
    #[command(after_help = "Example:\n  wardmesh fields list")]
    List,
    /// Add a custom field, or change its choices
    #[command(
        after_help = "Example:\n  wardmesh fields add ownership --type choice --choices owned,leased,loaned"
    )]
    Add {
        /// Name the field; a column with this heading is imported into it
        name: String,
        /// Accept values of this type
        #[arg(long = "type", default_value = "text", value_parser = ["text", "number", "date", "boolean", "choice"])]
        kind: String,
        /// Accept these values, separated by commas
        #[arg(long, value_delimiter = ',')]
        choices: Vec<String>,
    },
    /// Remove a custom field and all of its values
    #[command(after_help = "Example:\n  wardmesh fields remove next_pm")]
    Remove {
        /// Select the field by name
        name: String,
    },
    /// List the label rules
    #[command(after_help = "Example:\n  wardmesh fields rules")]
    Rules,
    /// Label every device of a site, subnet, VLAN or class, also future ones
    #[command(
        after_help = "Example:\n  wardmesh fields set-rule radiology --subnet 10.20.2.0/24 --site stj --owner Radiology"
    )]
    SetRule(Box<Rule>),
    /// Remove a label rule, and with it what it gave
    #[command(after_help = "Example:\n  wardmesh fields remove-rule radiology")]
    RemoveRule {
        /// Select the rule by name
        name: String,
    },
}

#[derive(clap::Args, Debug)]
struct Rule {
    /// Name the rule; one of the same name is replaced
    name: String,
    /// Select devices at this site (default: all sites)
    #[arg(long)]
    site: Option<String>,
    /// Select devices in this subnet
    #[arg(long, value_name = "CIDR")]
    subnet: Option<String>,
    /// Select devices in this VLAN
    #[arg(long)]
    vlan: Option<u16>,
    /// Select devices of this class
    #[arg(long)]
    class: Option<String>,
    /// Give them this owner
    #[arg(long)]
    owner: Option<String>,
    /// Give them this location
    #[arg(long)]
    location: Option<String>,
    /// Give them this care area
    #[arg(long)]
    care_area: Option<String>,
    /// Give them this tag (repeatable)
    #[arg(long)]
    tag: Vec<String>,
    /// Give them this value of a custom field (repeatable)
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    field: Vec<(String, String)>,
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, is_rule) =
        (access.client(), matches!(verb, Verb::Rules | Verb::SetRule(_) | Verb::RemoveRule { .. }));
    let (all, columns) =
        if is_rule { ("/api/v1/label-rules", RULES) } else { ("/api/v1/fields", FIELDS) };
    let path = |name: &str| format!("{all}/{}", segment(name));
    match verb {
        Verb::List | Verb::Rules => {}
        Verb::Add { name, kind, choices } => {
            drop(client.put(&path(name), &json!({"type": kind, "choices": choices}))?)
        }
        Verb::Remove { name } | Verb::RemoveRule { name } => drop(client.delete(&path(name), &[])?),
        Verb::SetRule(rule) => {
            let Rule { name, site, subnet, vlan, class, owner, location, care_area, tag, field } =
                &**rule;
            let fields: Value = field.iter().cloned().collect();
            let body = json!({"site": site, "subnet": subnet, "vlan": vlan, "class": class,
                "owner": owner, "location": location, "care_area": care_area, "tags": tag, "fields": fields});
            client.put(&path(name), &body)?;
        }
    }
    list::print_all(access, all, columns, out)
}
