//! The list of shared addresses, and people's declarations about them.

use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::AddressUse;
use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_inventory::uses::{Addresses, Sign, Standing, Use, site_of};

use crate::requester::Requester;
use crate::view::Pinned;
use crate::{Error, QueryApi};

/// A declaration, or an address that traffic shows to be shared.
#[derive(Clone, Debug)]
pub struct Entry {
    pub site: SiteId,
    pub address: Addresses,
    pub kind: Use,
    pub standing: Standing,
    pub evidence: Vec<Sign>,
    /// `None` for a declaration, which may cover many.
    pub device: Option<DeviceSummary>,
}

impl From<AddressUse> for Entry {
    fn from(AddressUse { site, addresses, kind, .. }: AddressUse) -> Self {
        let evidence = vec![Sign::Declaration];
        Self {
            site,
            address: addresses,
            kind,
            standing: Standing::Declared,
            evidence,
            device: None,
        }
    }
}

/// The caller's declarations and shared addresses, without those that a declaration or a zone covers.
/// Reads every device of `sites`, or of all sites if that is empty.
pub fn list(view: &Pinned<'_>, sites: &[SiteId]) -> Result<Vec<Entry>, Error> {
    let is_wanted = |site: &SiteId| sites.is_empty() || sites.contains(site);
    let declared = view.documents::<AddressUse>().map(|document| Ok(document?.value.into()));
    let mut all = declared.collect::<Result<Vec<Entry>, Error>>()?;
    all.retain(|entry| is_wanted(&entry.site));
    let devices = view.devices(None).filter_map(|row| row.device);
    for device in devices.filter(|one| one.is_counted() && is_wanted(site_of(one))) {
        let Some(shared) = view.use_of(&device) else { continue };
        if shared.standing != Standing::Declared && !shared.evidence.contains_key(&Sign::Zone) {
            all.push(Entry {
                site: site_of(&device).clone(),
                address: shared.address,
                kind: shared.kind,
                standing: shared.standing,
                evidence: shared.evidence.into_keys().collect(),
                device: Some(DeviceSummary::of(&device)),
            });
        }
    }
    Ok(all)
}

/// Declares the use of some addresses, or with `None` withdraws that. Returns the log index.
pub async fn declare(
    api: &QueryApi,
    asked: &Requester,
    site: &SiteId,
    addresses: Addresses,
    kind: Option<Use>,
    reason: String,
) -> Result<u64, Error> {
    let key = AddressUse::key(site, addresses);
    let change = match kind {
        Some(kind) => {
            Change::put(&key, vec![site.clone()], &AddressUse::new(site.clone(), addresses, kind))
        }
        None => Change::delete::<AddressUse>(&key),
    };
    let entry = Note {
        what: "address-use".to_owned(),
        about: format!("{addresses} at {site}"),
        detail: kind.map_or("withdrawn", Use::as_str).to_owned(),
    };
    api.write_documents(asked, "declared use", vec![change], entry, reason).await
}
