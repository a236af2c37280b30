//! Records that a policy's rules are loaded, and checks that against the equipment's own listing.

use wardmesh_analysis::rulesets::Format;
use wardmesh_analysis::segmentation::mitigation::open_ways;
use wardmesh_analysis::segmentation::resolve::protected;
use wardmesh_analysis::segmentation::site::Site;
use wardmesh_analysis::segmentation::{networks, stamp};
use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::{NeedAnswers, RuleCheck};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::segmentation::{Confirm, Enforcement, Prefix, Step};

use crate::consistency::WAIT_DEFAULT;
use crate::patches::flaws_of;
use crate::requester::Requester;
use crate::rollouts::Enforceable;
use crate::segmentation::refusal;
use crate::{Error, QueryApi};

/// A statement that a revision's rules are in force.
pub struct Loaded {
    pub site: String,
    /// By default that of the last complete approval.
    pub revision: Option<u64>,
    /// The prefixes in which they are loaded; empty for all.
    pub networks: Vec<Prefix>,
    /// `None` keeps the format of the previous confirmation.
    pub format: Option<String>,
    /// The rules as the equipment lists them. It is searched, and never stored.
    pub listing: Option<String>,
    pub reason: String,
}

/// A recorded confirmation.
pub struct Confirmed {
    /// The log index of its last change.
    pub index: u64,
    /// The reasons that a patch's exposures stay open.
    pub not_mitigated: Vec<String>,
}

/// The site's present deployment.
#[derive(Default)]
struct Previous {
    enforcement: Option<Enforcement>,
    check: Option<RuleCheck>,
}

/// The stamp to search a listing for. Refuses a listing that cannot show it.
fn wanted_stamp<'a>(
    listing: &str,
    format: Option<Format>,
    stamp: Option<&'a str>,
) -> Result<&'a str, Error> {
    if let Some(format) = format.filter(|one| !one.names_addresses()) {
        let cause =
            format!("the equipment's listing of {} has no stamp: confirm without it", format.name);
        return Err(Error::field("/loaded", cause));
    }
    stamp::check_listing(listing).map_err(|cause| Error::field("/loaded", cause))?;
    stamp.ok_or_else(|| {
        refusal("this approval is older than stamps, so its rules have none: simulate, approve, export and load the policy again")
    })
}

impl QueryApi {
    /// Records that an approved revision's rules are in force at a site. With a listing that lacks them, it only reports that.
    pub async fn confirm_policy(
        &self,
        asked: &Requester,
        name: &str,
        mut loaded: Loaded,
    ) -> Result<Confirmed, Error> {
        let id = self.site_named(asked, &loaded.site)?;
        let Previous { enforcement, check: known } = self.previous(asked, name, &id);
        let previous_format = enforcement.as_ref().and_then(|one| one.format.clone());
        loaded.format = loaded.format.or_else(|| previous_format.clone());
        let format = loaded.format.as_deref().map(str::parse::<Format>).transpose();
        let format = format.map_err(|cause| Error::field("/format", cause))?;
        if self
            .policy(asked, name, loaded.revision)?
            .content
            .target
            .is_expired(self.view(asked).at())
        {
            return Err(refusal(format!("'{name}' has expired")));
        }
        let site = self.inventory_at(asked, &loaded.site).await?;
        let approved = self.enforceable(asked, name, loaded.revision, &site).await?;
        let stamp = stamp::of(&approved.policy, &id, &approved.frozen, &loaded.networks);
        let now = self.view(asked).at();
        let same = known.clone().filter(|one| Some(&one.stamp) == stamp.as_ref());
        let mut checked_at =
            same.as_ref().filter(|one| !one.is_missing).and_then(|one| one.checked_at);

        if let Some(listing) = &loaded.listing {
            self.check_version(asked, asked.principal.write_documents(Vec::new()))?;
            let wanted = wanted_stamp(listing, format, stamp.as_deref())?;
            let is_found = stamp::is_in(listing, wanted);
            // Rules that were missing and are back get a new confirmation, which restores what they protect.
            let is_repeat = same.is_some_and(|one| !one.is_missing || approved.is_superseded)
                && loaded.format == previous_format;
            let mut has_earlier = false;
            if let Some(mut check) = known.filter(|_| is_repeat || !is_found) {
                has_earlier = stamp::is_in(listing, &check.stamp);
                check.is_missing = !has_earlier;
                check.checked_at = Some(now);
                let index = self.store_check(asked, name, &id, &check).await?;
                if is_found {
                    let not_mitigated =
                        enforcement.map(|one| one.not_mitigated).unwrap_or_default();
                    return Ok(Confirmed { index, not_mitigated });
                }
            }
            if !is_found {
                let earlier = if has_earlier {
                    ", and still has the rules that were confirmed before"
                } else {
                    ""
                };
                return Err(refusal(format!(
                    "the listing has no active rule with the stamp {wanted}{earlier}: load the export, and confirm with the same --network as it had"
                )));
            }
            checked_at = Some(now);
        }

        let mut check = RuleCheck::default();
        check.networks.clone_from(&loaded.networks);
        check.checked_at = checked_at;
        let confirmed = self.deploy(asked, approved, &site, loaded, format).await?;
        check.stamp = stamp.unwrap_or_default();
        let index = self.record_deployment(asked, name, &site, check).await?;
        Ok(Confirmed { index: confirmed.index.max(index), ..confirmed })
    }

    fn previous(&self, asked: &Requester, name: &str, site: &SiteId) -> Previous {
        let view = self.view(asked);
        let Some(rollout) = view.rollout(name, site) else { return Previous::default() };
        Previous {
            enforcement: view.enforcement(&rollout).cloned(),
            check: view.rule_check(name, &rollout),
        }
    }

    /// Commits the confirmation, and the format with the attacks that it leaves open.
    async fn deploy(
        &self,
        asked: &Requester,
        approved: Enforceable,
        site: &Site,
        loaded: Loaded,
        format: Option<Format>,
    ) -> Result<Confirmed, Error> {
        let Enforceable { policy, approval, is_superseded, .. } = approved;
        let name = &policy.name;
        if is_superseded {
            return Err(refusal(format!(
                "a later approval of '{name}' waits for its second person at {}: complete it, load its rules and confirm those",
                site.id
            )));
        }
        if let Some(format) = format.filter(|one| !one.names_addresses())
            && networks::is_network_policy(&policy.content.definition)
        {
            return Err(Error::field("/format", format!("{} cannot cover networks", format.name)));
        }
        let mut resolution = approval.simulation.resolution;
        networks::restrict(&mut resolution, &loaded.networks);
        if networks::covers_nothing(&resolution) {
            return Err(refusal(
                "the approved rules cover no current device address: check --network, or simulate and approve again",
            ));
        }
        let mut not_mitigated = Vec::new();
        if let Some(advisory) = &policy.content.target.advisory {
            let flaws = flaws_of(&*self.catalogue(asked).await?, advisory).unwrap_or_default();
            let filters_udp = format.is_none_or(Format::filters_udp);
            not_mitigated =
                open_ways(&flaws, &policy.content.definition, filters_udp, (&resolution, site));
        }
        let protected =
            protected(&resolution, site).into_iter().filter(|_| not_mitigated.is_empty());
        let confirm = Confirm {
            revision: policy.number,
            networks: loaded.networks,
            protected: protected.collect(),
        };
        let step = Step::Confirm((site.id.clone(), confirm));
        let mut index = self.change_policy(asked, (name, None), step, &loaded.reason).await?;

        let confirmed_at = {
            let view = self.view(asked);
            let rollout = view.rollout(name, &site.id);
            let confirmed_at = rollout.and_then(|one| Some(one.deployment.as_ref()?.at));
            confirmed_at.filter(|_| view.apply_version() >= 3)
        };
        let has_description = format.is_some() || !not_mitigated.is_empty();
        if let Some(confirmed_at) = confirmed_at.filter(|_| has_description) {
            let intent = Intent::DescribeDeployment(Enforcement {
                name: name.clone(),
                site: site.id.clone(),
                confirmed_at,
                format: loaded.format,
                not_mitigated: not_mitigated.clone(),
            });
            index = self.decide(asked, String::new(), intent).await?.1;
            self.applied_here(index, WAIT_DEFAULT).await?;
        }
        Ok(Confirmed { index, not_mitigated })
    }

    /// Stores a new deployment's check, if its export has a stamp, and its coverage. Returns the last log index, or 0.
    async fn record_deployment(
        &self,
        asked: &Requester,
        name: &str,
        site: &Site,
        mut check: RuleCheck,
    ) -> Result<u64, Error> {
        let rollout = self.view(asked).rollout(name, &site.id).filter(|_| self.has_people());
        let Some(deployment) = rollout.as_ref().and_then(|one| one.deployment.as_ref()) else {
            return Ok(0);
        };
        check.confirmed_at = deployment.at;
        let mut index = 0;
        if !check.stamp.is_empty() {
            index = self.store_check(asked, name, &site.id, &check).await?;
        }
        let deployed = self.view(asked).deployments(name).remove(&site.id);
        if let Some(change) = deployed.and_then(|one| one.new_coverage(site, false)) {
            index = self.record_document(&asked.principal.tenant, change).await?;
        }
        Ok(index)
    }

    /// It has no audit entry, because a timer may repeat it.
    async fn store_check(
        &self,
        asked: &Requester,
        name: &str,
        site: &SiteId,
        check: &RuleCheck,
    ) -> Result<u64, Error> {
        let change = Change::put(&NeedAnswers::key(name, site), vec![site.clone()], check);
        self.record_document(&asked.principal.tenant, change).await
    }
}
