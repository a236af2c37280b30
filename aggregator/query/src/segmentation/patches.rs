//! Drafts a virtual patch from an advisory and the recorded traffic of the devices that it affects.

use wardmesh_domain::state::resources::segmentation::{Draft, Resolution};
use wardmesh_segmentation::diff::warn_of_changes;
use wardmesh_segmentation::mitigation::{Flaw, flaws};
use wardmesh_segmentation::patch::{self, Restriction};
use wardmesh_segmentation::ruleset::Ruleset;
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::History;
use wardmesh_vulnerabilities::exposures::{Catalogue, Matcher};

use crate::requester::Requester;
use crate::segmentation::policies::{Extent, refusal};
use crate::{Error, QueryApi};

/// The virtual patch that a caller asks for.
pub struct PatchRequest<'a> {
    /// Advisory ID, or a CVE that only one advisory names.
    pub advisory: &'a str,
    /// With a site, the patch keeps its devices at the others.
    pub site: Option<String>,
    pub extent: Extent,
    pub restriction: Restriction,
}

/// The next revision of a patch, not saved yet.
pub struct PatchDraft {
    /// The advisory's ID.
    pub name: String,
    /// The revision that it follows, or 0.
    pub revision: u64,
    pub draft: Draft,
}

impl QueryApi {
    /// Fails if no device is exposed, or no network rule can help.
    pub async fn draft_patch(
        &self,
        asked: &Requester,
        request: PatchRequest<'_>,
    ) -> Result<PatchDraft, Error> {
        let PatchRequest { advisory, site, extent, restriction } = request;
        let catalogue = self.catalogue(asked).await?;
        let (name, not_covered) = assess(&catalogue, asked, advisory)?;
        let (revision, mut known) = self
            .policy(asked, &name, None)
            .map(|one| (one.number, one.content.clone()))
            .unwrap_or_default();
        known.target.not_covered = not_covered;
        if site.is_none() {
            known.target.devices.clear();
        }
        let flaws = flaws_of(&catalogue, &name).unwrap_or_default();
        let treatments = self.view(asked).treatments();
        let advisory = name.clone();
        let select = move |site: &Site| {
            let matcher = Matcher::new(&catalogue, &treatments);
            site.select(|device| patch::is_affected(&matcher, device, &advisory))
        };
        let advisory = name.clone();
        let place = site.unwrap_or_else(|| "any site".to_owned());
        let work = move |histories: &[History<'_>]| {
            if histories.iter().all(|one| one.subjects.is_empty()) {
                return Err(format!(
                    "no device on the network at {place} is exposed to {advisory}"
                ));
            }
            patch::propose(known, &advisory, &restriction, histories)
        };
        let mut draft = self.study(asked, extent, select, work).await?;
        let rules = Ruleset::new(&draft.definition, &Resolution::default());
        draft.warnings.extend(
            flaws
                .iter()
                .filter_map(|flaw| flaw.gap(&rules, true))
                .map(|gap| format!("The exposures will stay open for {gap}.")),
        );
        if let Ok(old) = self.policy(asked, &name, None) {
            warn_of_changes(&old.content, &mut draft);
        }
        Ok(PatchDraft { name, revision, draft })
    }
}

/// The ID of an advisory, and the attacks that a patch for it would not stop.
fn assess(
    catalogue: &Catalogue,
    asked: &Requester,
    wanted: &str,
) -> Result<(String, Vec<String>), Error> {
    let found: Vec<_> = catalogue
        .select_within(wanted, asked.principal.sites.as_deref())
        .into_iter()
        .map(|(_, one)| one)
        .collect();
    match found.as_slice() {
        [] => Err(Error::no_such("advisory", wanted)),
        [one] => Ok((
            one.notice.id.clone(),
            patch::assess(&one.notice.id, &one.vectors().collect::<Vec<_>>()).map_err(refusal)?,
        )),
        several => {
            let ids: Vec<_> = several.iter().map(|one| one.notice.id.as_str()).collect();
            Err(refusal(format!(
                "several advisories name {wanted}; choose one of {}",
                ids.join(", ")
            )))
        }
    }
}

/// The network vulnerabilities of a patch's advisory; `None` if the advisory is no longer stored.
pub(crate) fn flaws_of(catalogue: &Catalogue, advisory: &str) -> Option<Vec<Flaw>> {
    catalogue.find(advisory).map(|(_, advised)| flaws(advised))
}
