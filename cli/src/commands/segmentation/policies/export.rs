//! Writes the rules of one policy, or of all that cover some devices.

use super::path;
use super::rollout::Chosen;
use crate::commands::prelude::*;
use crate::list;

pub(super) const FORMATS: [&str; 9] = [
    "nftables",
    "suricata",
    "cisco-acl",
    "radius-dacl",
    "ise-dacl",
    "aerleon",
    "aerleon-stateful",
    "edl",
    "mud",
];

const WITHOUT_COMMENTS: [&str; 3] = ["ise-dacl", "edl", "mud"];

#[derive(clap::Args, Debug)]
pub(crate) struct Place {
    /// Select the site by ID
    #[arg(long)]
    pub(super) site: String,
    /// Cover only devices in these prefixes, such as one ward
    #[arg(long, value_name = "PREFIX", value_delimiter = ',')]
    pub(super) network: Vec<String>,
}

#[derive(clap::Args, Debug)]
struct Rules {
    #[command(flatten)]
    place: Place,
    /// Choose the rule format
    #[arg(long, value_parser = FORMATS)]
    format: String,
    /// Write blocking rules; requires approval
    #[arg(long)]
    enforce: bool,
    /// For cisco-acl: write only denials, to go before your own entries
    #[arg(long)]
    precede: bool,
    /// For ise-dacl: write the list of this address family [default: ipv4]
    #[arg(long, value_parser = ["ipv4", "ipv6"])]
    family: Option<String>,
    /// For radius-dacl and ise-dacl: allow this many entries [default: 64]
    #[arg(long, value_name = "N")]
    max_entries: Option<String>,
}

#[derive(clap::Args, Debug)]
pub(crate) struct Export {
    #[command(flatten)]
    policy: Chosen,
    #[command(flatten)]
    rules: Rules,
    /// For edl: list this role, such as role:dns, instead of the devices
    #[arg(long, value_name = "PEER")]
    list: Option<String>,
}

#[derive(clap::Args, Debug)]
pub(super) struct Combine {
    #[command(flatten)]
    rules: Rules,
    /// Cover only devices in these VLANs
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    vlan: Vec<String>,
    /// Cover only this device, by ID, name or address (repeatable)
    #[arg(long)]
    device: Vec<String>,
}

impl Rules {
    fn write(
        &self,
        client: &Client,
        path: &str,
        mut query: Query,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        query.extend([("format", self.format.clone()), ("enforce", self.enforce.to_string())]);
        query.extend(self.precede.then(|| ("precede", "true".to_owned())));
        query.extend(list::repeated("network", &self.place.network));
        query.extend(list::query([("family", &self.family), ("max_entries", &self.max_entries)]));
        // A broken transfer must not leave half an access list.
        let (mut rules, mut header) = (Vec::new(), Vec::new());
        client.download(path, &query, &mut rules)?;
        if WITHOUT_COMMENTS.contains(&self.format.as_str()) {
            query.push(("header", "true".to_owned()));
            match client.download(path, &query, &mut header) {
                Ok(_) => String::from_utf8_lossy(&header).lines().for_each(note),
                Err(cause) => note(&format!("warning: the header was not fetched: {cause}")),
            }
        }
        Ok(out.write_all(&rules)?)
    }
}

impl Export {
    pub(super) fn run(&self, client: &Client, out: &mut dyn Write) -> Result<(), Failure> {
        let query = [
            vec![("site", self.rules.place.site.clone())],
            self.policy.query(),
            list::query([("list", &self.list)]),
        ];
        self.rules.write(client, &path(&self.policy.name, "/export"), query.concat(), out)
    }
}

impl Combine {
    pub(super) fn run(&self, client: &Client, out: &mut dyn Write) -> Result<(), Failure> {
        let query = [list::repeated("vlan", &self.vlan), list::repeated("device", &self.device)];
        self.rules.write(
            client,
            &format!("/api/v1/sites/{}/rules", segment(&self.rules.place.site)),
            query.concat(),
            out,
        )
    }
}
