//! The steps that all changes of networks share.

use wardmesh_domain::state::inventory::networks::NetworkChange;
use wardmesh_inventory::networks::list::Draft;

use crate::routes::prelude::*;

/// The caller's sites, with their display names in lower case.
pub(super) struct Sites {
    all: Vec<(SiteId, String)>,
    default: Option<SiteId>,
}

impl Sites {
    /// Checks that this node is current and that the cluster supports networks. A sole site is its own default.
    pub(super) async fn for_change(
        api: &Api,
        asked: &Asked,
        default: Option<&str>,
    ) -> Result<Self, Problem> {
        let current = api.backend.ready_to_read(Consistency::Linearizable).await;
        current.map_err(|cause| api.unready(&cause))?;
        let state = api.view(asked);
        if let Some(refusal) = state.needs_upgrade(Intent::ChangeNetworks(NetworkChange::default()))
        {
            return Err(refusal.into());
        }
        let all = state.sites().map(|site| (site.id.clone(), site.title.to_lowercase())).collect();
        let sites = Self { all, default: None };
        let default = match (default, sites.all.as_slice()) {
            (Some(name), _) => Some(sites.named(name)?),
            (None, [(only, _)]) => Some(only.clone()),
            (None, _) => None,
        };
        Ok(Self { default, ..sites })
    }

    /// The site that the request named, or the only one.
    pub(super) fn chosen(self) -> Result<SiteId, &'static str> {
        self.default.ok_or("'site' is required unless there is exactly one: pass --site")
    }

    pub(super) fn named(&self, name: &str) -> Result<SiteId, Problem> {
        self.resolve(name).map_err(|cause| Problem::new(&kinds::NOT_FOUND, format!("{cause}.")))
    }

    /// The site with an ID or display name; the default for an empty name.
    pub(super) fn resolve(&self, name: &str) -> Result<SiteId, String> {
        if name.is_empty() {
            return self.default.clone().ok_or_else(|| {
                "no site: fill a 'site' column or give a default with --site".to_owned()
            });
        }
        let lower = name.to_lowercase();
        if let Some((id, _)) = self.all.iter().find(|(id, _)| id.as_str() == lower) {
            return Ok(id.clone());
        }
        let mut titled = self.all.iter().filter(|(_, title)| *title == lower);
        match (titled.next(), titled.next()) {
            (Some((id, _)), None) => Ok(id.clone()),
            (Some(_), Some(_)) => {
                Err(format!("several sites are named '{name:.80}': use the site ID"))
            }
            (None, _) => Err(format!("site '{name:.80}' not found: see 'wardmesh sites list'")),
        }
    }
}

/// The change that `drafts` make, and the number of networks that it creates.
pub(super) fn difference(state: &View<'_>, drafts: &[Draft]) -> (NetworkChange, usize) {
    let (mut change, mut created) = (NetworkChange::default(), 0);
    for draft in drafts {
        let stored = state
            .network(&draft.site, draft.prefix)
            .filter(|row| row.configured)
            .map(|row| &row.network);
        created += usize::from(stored.is_none());
        change.set.extend(Some(draft.over(stored)).filter(|network| Some(network) != stored));
    }
    (change, created)
}
