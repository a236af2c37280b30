//! The `--network` and `--networks` options.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use wardmesh_common::id::SiteId;
use wardmesh_node::offline::Offline;

use super::DEFAULT_SITE;
use super::inputs::Input;
use crate::commands::prelude::*;
use crate::table_import::invalid_file;

#[derive(clap::Args, Debug)]
pub(super) struct Networks {
    /// Treat this prefix as inside, at one site or at all of them (repeatable)
    ///
    /// Private ranges, and addresses that ARP, NDP or DHCP show to be local, are always inside.
    #[arg(long = "network", value_name = "[SITE=]CIDR", value_delimiter = ',')]
    prefixes: Vec<String>,
    /// Read site networks from a CSV file, as `networks import` does (repeatable)
    #[arg(long = "networks", value_name = "FILE")]
    files: Vec<PathBuf>,
}

impl Networks {
    pub(super) fn configure(&self, inputs: &[Input], cluster: &mut Offline) -> Result<(), Failure> {
        let sites: BTreeSet<_> = inputs.iter().map(|input| input.site.clone()).collect();
        for argument in &self.prefixes {
            let usage = |why: String| Failure::Usage(format!("--network {argument}: {why}"));
            let (name, prefix) = argument.split_once('=').unzip();
            let mut chosen = sites
                .iter()
                .filter(|site| name.is_none_or(|name| site.as_str() == name))
                .peekable();
            if let (Some(name), None) = (name, chosen.peek()) {
                return Err(usage(format!(
                    "site '{name}' has no capture; pass one as {name}=FILE"
                )));
            }
            for site in chosen {
                cluster
                    .add_network(site, prefix.unwrap_or(argument))
                    .map_err(|cause| usage(cause.to_string()))?;
            }
        }
        self.files.iter().try_for_each(|file| import(file, &sites, cluster))
    }
}

/// Rows without a site apply to each of `sites`.
fn import(file: &Path, sites: &BTreeSet<SiteId>, cluster: &mut Offline) -> Result<(), Failure> {
    let bytes = crate::input::read(file)?;
    let (mut named, mut ignored) = Default::default();
    for site in sites {
        (named, ignored) = cluster
            .import_networks(site, &bytes)
            .map_err(|cause| invalid_file(file, &cause.to_string()))?;
    }
    let absent = named.difference(sites).map(SiteId::to_string).collect();
    for (what, names) in
        [("ignored columns", ignored), ("sites without a SITE=FILE capture", absent)]
    {
        if !names.is_empty() {
            note(&format!("note: {}: {what}: {}", file.display(), names.join(", ")));
        }
    }
    Ok(())
}

/// Suggests the option for public addresses that look local.
pub(super) fn suggest(cluster: &Offline) {
    let options =
        cluster.unlisted_networks().into_iter().map(|(site, prefix)| match site.as_str() {
            DEFAULT_SITE => format!("--network {prefix}"),
            site => format!("--network {site}={prefix}"),
        });
    let options: Vec<_> = options.collect();
    if !options.is_empty() {
        note("note: some public addresses look local, but were treated as internet hosts.");
        note(&format!("      If they are yours, add: {}", options.join(" ")));
    }
}
