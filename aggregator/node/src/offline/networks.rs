//! Site networks of an offline cluster.

use std::collections::BTreeSet;

use anyhow::{Error, bail};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_files::Choices;
use wardmesh_inventory::networks::list;

use super::Offline;

impl Offline {
    /// Configures a prefix, in CIDR notation, at a site. A new site is defined and gets a sensor.
    /// Call this before ingesting.
    ///
    /// # Errors
    /// The prefix is invalid, or a limit is reached.
    pub fn add_network(&mut self, site: &SiteId, prefix: &str) -> anyhow::Result<()> {
        self.set_networks(vec![Network::new(
            site.clone(),
            list::prefix(prefix).map_err(Error::msg)?,
        )])
    }

    /// Configures the networks of a CSV file; rows without a site go to `default`. Returns the
    /// sites that the rows belong to, and the names of the ignored columns.
    ///
    /// # Errors
    /// The file is invalid, or a limit is reached. The message has a line for each fault.
    pub fn import_networks(
        &mut self,
        default: &SiteId,
        csv: &[u8],
    ) -> anyhow::Result<(BTreeSet<SiteId>, Vec<String>)> {
        let (drafts, layout) = list::read(csv, &Choices::default(), |name| {
            if name.is_empty() { Ok(default.clone()) } else { slug(name) }
        })?;
        let set = drafts.iter().map(|draft| {
            let state = self.state();
            let stored = state.network(&TenantId::default_tenant(), &draft.site, draft.prefix);
            draft.over(stored.map(|row| &row.network))
        });
        self.set_networks(set.collect())?;
        Ok((drafts.into_iter().map(|draft| draft.site).collect(), layout.ignored_columns))
    }

    fn set_networks(&mut self, set: Vec<Network>) -> anyhow::Result<()> {
        for network in &set {
            self.sensor(&network.site)?;
        }
        let change = NetworkChange { set, ..NetworkChange::default() };
        if let Receipt::Refused(why) = self.decide(Intent::ChangeNetworks(change)) {
            bail!(why);
        }
        Ok(())
    }
}

/// The site ID for a display name: `st-jude` for "St. Jude".
fn slug(name: &str) -> Result<SiteId, String> {
    let words =
        name.split(|sign: char| !sign.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let slug = words.collect::<Vec<_>>().join("-").to_lowercase();
    name.parse().or_else(|_| slug.parse()).map_err(|cause| format!("site '{name:.80}': {cause}"))
}
