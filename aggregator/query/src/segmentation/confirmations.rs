//! Records that a policy's rules are loaded, only monitor or are gone, by the equipment's own listing or a person's word.
//!
//! A listing that is refused changes nothing, because it may be the wrong equipment's.

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{CorrectedExport, Kind, NeedAnswers, RuleCheck, RuleMonitoring};
use wardmesh_domain::state::intents::{Intent, Note};
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::segmentation::{Confirm, Enforcement, Prefix, Step};
use wardmesh_segmentation::mitigation::open_ways;
use wardmesh_segmentation::resolve::protected;
use wardmesh_segmentation::rulesets::Format;
use wardmesh_segmentation::rulesets::listing::{Found, Listing};
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::{networks, stamp};

use crate::consistency::WAIT_DEFAULT;
use crate::propose::reason;
use crate::requester::Requester;
use crate::segmentation::patches::flaws_of;
use crate::segmentation::policies::refusal;
use crate::segmentation::rollouts::Enforceable;
use crate::{Error, QueryApi};

const ONLY_A_LIST: &str =
    "the format edl lists only addresses, and Wardmesh does not know the firewall's rule";

/// A statement about a revision's rules at a site.
pub struct Loaded {
    pub site: String,
    /// By default that of the last complete approval.
    pub revision: Option<u64>,
    /// The prefixes in which they are loaded. If empty, the stamp tells, or else the previous confirmation.
    pub networks: Vec<Prefix>,
    /// Needed only without a listing. `None` keeps the format of the previous confirmation.
    pub format: Option<String>,
    /// The rules as the equipment lists them. It is searched, and never stored.
    pub listing: Option<String>,
    /// Record that the rules are gone, unless the listing has them.
    pub records_missing: bool,
    pub reason: String,
}

/// A recorded statement.
#[derive(Default)]
pub struct Confirmed {
    /// The log index of its last change.
    pub index: u64,
    /// The reasons that a patch's exposures stay open.
    pub not_mitigated: Vec<String>,
}

/// Blocking rules that are in force.
struct InForce {
    approved: Enforceable,
    format: Format,
    networks: Vec<Prefix>,
    /// The time at which a listing last showed them.
    checked_at: Option<Timestamp>,
    is_corrected: bool,
}

/// One statement, with what was recorded about the site before it.
struct Confirmation<'a> {
    api: &'a QueryApi,
    asked: &'a Requester,
    name: &'a str,
    site: Site,
    reason: String,
    enforcement: Option<Enforcement>,
    /// `None` without a deployment.
    check: Option<RuleCheck>,
    monitoring: Option<RuleMonitoring>,
}

impl QueryApi {
    /// Records the state of a policy's rules at a site.
    pub async fn confirm_policy(
        &self,
        asked: &Requester,
        name: &str,
        loaded: Loaded,
    ) -> Result<Confirmed, Error> {
        let format = loaded.format.as_deref().map(str::parse::<Format>).transpose();
        let format = format.map_err(|cause| Error::field("/format", cause))?;
        if loaded.listing.is_some() || loaded.records_missing {
            self.check_version(asked, asked.principal.write_documents(Vec::new()))?;
        }
        let site = self.inventory_at(asked, &loaded.site).await?;
        let confirmation =
            Confirmation::new(self, asked, name, site, reason(&loaded.reason, false)?);
        let Some(text) = &loaded.listing else {
            return match loaded.records_missing {
                true => confirmation.record_missing().await,
                false => confirmation.take_word(&loaded, format).await,
            };
        };
        if let Some(format) = format.filter(|one| !one.has_stamp()) {
            let cause = format!(
                "the equipment's listing of {} has no stamp: confirm without it",
                format.name
            );
            return Err(Error::field("/loaded", cause));
        }
        let listing = Listing::read(text).map_err(|cause| Error::field("/loaded", cause))?;
        confirmation.check_listing(&loaded, &listing).await
    }
}

impl<'a> Confirmation<'a> {
    fn new(
        api: &'a QueryApi,
        asked: &'a Requester,
        name: &'a str,
        site: Site,
        reason: String,
    ) -> Self {
        let view = api.view(asked);
        let rollout = view.rollout(name, &site.id);
        let rollout = rollout.as_deref();
        let check = rollout.and_then(|rollout| {
            let confirmed_at = rollout.deployment.as_ref()?.at;
            let unchecked = RuleCheck { confirmed_at, ..RuleCheck::default() };
            Some(view.rule_check(name, rollout).unwrap_or(unchecked))
        });
        let enforcement = rollout.and_then(|one| view.enforcement(one).cloned());
        let monitoring = rollout.and_then(|one| view.rule_monitoring(name, one));
        Self { api, asked, name, site, reason, enforcement, check, monitoring }
    }

    fn id(&self) -> &SiteId {
        &self.site.id
    }

    fn now(&self) -> Timestamp {
        self.api.view(self.asked).at()
    }

    fn key(&self) -> String {
        NeedAnswers::key(self.name, self.id())
    }

    fn previous_format(&self) -> Option<Format> {
        self.enforcement.as_ref()?.format.as_ref()?.parse().ok()
    }

    fn previous_networks(&self) -> Vec<Prefix> {
        self.check.as_ref().map(|one| one.networks.clone()).unwrap_or_default()
    }

    async fn approved(&self, revision: Option<u64>) -> Result<Enforceable, Error> {
        let approved = self.api.enforceable(self.asked, self.name, revision, &self.site).await?;
        match approved.policy.content.target.is_expired(self.now()) {
            true => Err(refusal(format!("'{}' has expired", self.name))),
            false => Ok(approved),
        }
    }

    fn digest(&self, approved: &Enforceable, networks: &[Prefix]) -> Option<String> {
        stamp::of(&approved.policy, self.id(), &approved.frozen, networks)
    }

    /// A confirmation without a listing. It needs the format, and cannot overrule a listing that showed monitoring.
    async fn take_word(&self, loaded: &Loaded, format: Option<Format>) -> Result<Confirmed, Error> {
        let approved = self.approved(loaded.revision).await?;
        let format = format.or_else(|| self.previous_format()).ok_or_else(|| {
            refusal("the format decides what the rules stop: give the equipment's listing with --loaded, or name the format with --format")
        })?;
        let networks = if loaded.networks.is_empty() {
            self.previous_networks()
        } else {
            loaded.networks.clone()
        };
        let digest = self.digest(&approved, &networks);
        if digest.is_some() && self.monitoring.as_ref().is_some_and(|one| one.format == format.name)
        {
            return Err(refusal(format!(
                "the last listing at {} had rules that only monitor: load the blocking ones, and give the new listing with --loaded",
                self.id()
            )));
        }
        let same = self
            .check
            .as_ref()
            .filter(|one| Some(&one.stamp) == digest.as_ref() && !one.is_missing);
        let checked_at = same.and_then(|one| one.checked_at);
        self.deploy(InForce { approved, format, networks, checked_at, is_corrected: true }).await
    }

    async fn check_listing(&self, loaded: &Loaded, listing: &Listing) -> Result<Confirmed, Error> {
        let choices = match loaded.networks.is_empty() {
            true => vec![Vec::new(), self.previous_networks()],
            false => vec![loaded.networks.clone()],
        };
        let cause = match self.approved(loaded.revision).await {
            Ok(approved) => {
                let digests =
                    choices.iter().filter_map(|one| Some((one, self.digest(&approved, one)?)));
                let digests = Vec::from_iter(digests);
                let found =
                    digests.iter().filter_map(|(one, digest)| Some((*one, listing.find(digest)?)));
                match found.min_by_key(|(_, found)| !found.is_whole()) {
                    Some((networks, found)) if found.is_whole() => {
                        return self.record_blocking(approved, networks.clone(), found).await;
                    }
                    Some((_, Found { parts: (some, all), .. })) => refusal(format!(
                        "the listing has only {some} of the export's {all} rules or lists in force: load and enable the rest, and give the whole listing"
                    )),
                    None => self.not_found(digests.last().map(|(_, digest)| digest), listing),
                }
            }
            Err(cause) => cause,
        };
        let has_deployed = self.has_deployed(listing);
        if let Some(monitoring) = self.monitoring_in(listing) {
            return self.record_monitoring(monitoring, has_deployed).await;
        }
        let is_checkable = self.check.as_ref().is_some_and(|one| !one.stamp.is_empty());
        if loaded.records_missing && !has_deployed && (is_checkable || self.monitoring.is_some()) {
            self.record_missing().await?;
        }
        Err(cause)
    }

    fn has_deployed(&self, listing: &Listing) -> bool {
        self.check.as_ref().and_then(|one| listing.find(&one.stamp)).is_some_and(Found::is_whole)
    }

    fn not_found(&self, wanted: Option<&String>, listing: &Listing) -> Error {
        let Some(wanted) = wanted else {
            return refusal(
                "this approval is older than stamps, so its rules have none: simulate, approve, export and load the policy again",
            );
        };
        let earlier = match self.has_deployed(listing) {
            true => ", and still has the rules that were confirmed before",
            false => "",
        };
        refusal(format!(
            "the listing has no active rule with the stamp {wanted}{earlier}: load the export, and confirm with the same --network as it had"
        ))
    }

    /// The latest revision whose monitoring rules a listing has.
    fn monitoring_in(&self, listing: &Listing) -> Option<RuleMonitoring> {
        self.api.view(self.asked).policy_revisions(self.name).iter().rev().find_map(|policy| {
            let found = listing.find(&stamp::of_monitoring(policy, self.id()));
            let format = found.filter(|one| one.is_whole())?.format.name.to_owned();
            Some(RuleMonitoring { revision: policy.number, format })
        })
    }

    /// Repeating a check only records its time. Rules that were missing get a new confirmation, which restores what they protect.
    async fn record_blocking(
        &self,
        approved: Enforceable,
        networks: Vec<Prefix>,
        found: &Found,
    ) -> Result<Confirmed, Error> {
        let &Found { format, is_corrected, .. } = found;
        let checked_at = Some(self.now());
        let digest = self.digest(&approved, &networks);
        let same = self.check.clone().filter(|one| {
            Some(&one.stamp) == digest.as_ref()
                && (!one.is_missing || approved.is_superseded)
                && self.previous_format().is_some_and(|one| one.name == format.name)
        });
        let Some(check) = same else {
            return self
                .deploy(InForce { approved, format, networks, checked_at, is_corrected })
                .await;
        };
        self.record_export(approved.policy.number, is_corrected).await?;
        let index = self.store(&RuleCheck { checked_at, is_missing: false, ..check }).await?;
        let not_mitigated =
            self.enforcement.clone().map(|one| one.not_mitigated).unwrap_or_default();
        Ok(Confirmed { index, not_mitigated })
    }

    /// Monitoring rules replace the blocking ones of their format.
    async fn record_monitoring(
        &self,
        monitoring: RuleMonitoring,
        has_deployed: bool,
    ) -> Result<Confirmed, Error> {
        if self.api.view(self.asked).rollout(self.name, self.id()).is_none() {
            return Err(refusal(format!(
                "'{}' was not simulated at {}: run 'wardmesh policies simulate'",
                self.name,
                self.id()
            )));
        }
        let is_replaced =
            !has_deployed && self.previous_format().is_none_or(|one| one.name == monitoring.format);
        let mut changes = if is_replaced { self.missing() } else { Vec::new() };
        if self.monitoring.as_ref() != Some(&monitoring) {
            changes.push(Change::put(&self.key(), vec![self.id().clone()], &monitoring));
        }
        let RuleMonitoring { revision, format } = monitoring;
        self.audited(
            changes,
            format!("revision {revision} only monitors at {} as {format}", self.id()),
        )
        .await
    }

    async fn record_missing(&self) -> Result<Confirmed, Error> {
        if self.check.is_none() && self.monitoring.is_none() {
            return Err(refusal(format!(
                "no rules of '{}' are confirmed at {}",
                self.name,
                self.id()
            )));
        }
        let mut changes = self.missing();
        if self.monitoring.is_some() {
            changes.push(Change::delete::<RuleMonitoring>(&self.key()));
        }
        self.audited(changes, format!("the rules are gone at {}", self.id())).await
    }

    /// The change that marks the deployed rules as gone, unless there are none or they are marked.
    fn missing(&self) -> Vec<Change> {
        let present = self.check.clone().filter(|one| !one.is_missing);
        let gone =
            present.map(|one| RuleCheck { is_missing: true, checked_at: Some(self.now()), ..one });
        Vec::from_iter(gone.map(|one| Change::put(&self.key(), vec![self.id().clone()], &one)))
    }

    /// A timer may repeat a statement, so only one that changes something is audited.
    async fn audited(&self, changes: Vec<Change>, detail: String) -> Result<Confirmed, Error> {
        if changes.is_empty() {
            return Ok(Confirmed {
                index: self.api.view(self.asked).applied(),
                ..Confirmed::default()
            });
        }
        let entry = Note { what: "policy".to_owned(), about: self.name.to_owned(), detail };
        let written =
            self.api.write_documents(self.asked, "policy", changes, entry, self.reason.clone());
        Ok(Confirmed { index: written.await?, ..Confirmed::default() })
    }

    /// Commits the confirmation, and the format with the attacks that it leaves open.
    async fn deploy(&self, rules: InForce) -> Result<Confirmed, Error> {
        let InForce { approved, format, networks, checked_at, is_corrected } = rules;
        let stamp = self.digest(&approved, &networks).unwrap_or_default();
        let Enforceable { policy, approval, is_superseded, .. } = approved;
        if is_superseded {
            return Err(refusal(format!(
                "a later approval of '{}' waits for its second person at {}: complete it, load its rules and confirm those",
                self.name,
                self.id()
            )));
        }
        if !format.has_stamp() && networks::is_network_policy(&policy.content.definition) {
            return Err(Error::field("/format", format!("{} cannot cover networks", format.name)));
        }
        let mut resolution = approval.simulation.resolution;
        networks::restrict(&mut resolution, &networks);
        if networks::covers_nothing(&resolution) {
            return Err(refusal(
                "the approved rules cover no current device address: check --network, or simulate and approve again",
            ));
        }
        let not_mitigated = match &policy.content.target.advisory {
            _ if !format.has_rules() => vec![ONLY_A_LIST.to_owned()],
            Some(advisory) => {
                let flaws =
                    flaws_of(&*self.api.catalogue(self.asked).await?, advisory).unwrap_or_default();
                let definition = &policy.content.definition;
                open_ways(&flaws, definition, format.filters_udp(), (&resolution, &self.site))
            }
            None => Vec::new(),
        };
        let protected =
            protected(&resolution, &self.site).into_iter().filter(|_| not_mitigated.is_empty());
        let confirm = Confirm {
            revision: policy.number,
            networks: networks.clone(),
            protected: protected.collect(),
        };
        // First, so that the leader never takes the new deployment for one of an earlier release.
        self.record_export(policy.number, is_corrected).await?;
        let step = Step::Confirm((self.id().clone(), confirm));
        let index =
            self.api.change_policy(self.asked, (self.name, None), step, &self.reason).await?;
        let check = RuleCheck { networks, stamp, checked_at, ..RuleCheck::default() };
        let index = self.describe(format, not_mitigated.clone(), check).await?.max(index);
        Ok(Confirmed { index, not_mitigated })
    }

    /// Records whether the blocking rules come from a corrected export. They also end any monitoring.
    async fn record_export(&self, revision: u64, is_corrected: bool) -> Result<(), Error> {
        let key = self.key();
        self.api.forget::<RuleMonitoring>(self.asked, &key).await?;
        if !is_corrected {
            return self.api.forget::<CorrectedExport>(self.asked, &key).await;
        }
        let export = CorrectedExport { revision };
        let known = self.api.view(self.asked).access_record(&key).map(|one| one.value);
        if self.api.has_people() && known.as_ref() != Some(&export) {
            self.store(&export).await?;
        }
        Ok(())
    }

    /// Stores a new deployment's format, check and coverage, as far as the cluster's apply version can. Returns the last log index, or 0.
    async fn describe(
        &self,
        format: Format,
        not_mitigated: Vec<String>,
        check: RuleCheck,
    ) -> Result<u64, Error> {
        let Self { api, asked, name, .. } = *self;
        let rollout = api.view(asked).rollout(name, self.id());
        let confirmed_at = rollout.and_then(|one| Some(one.deployment.as_ref()?.at));
        let Some(confirmed_at) = confirmed_at.filter(|_| api.view(asked).apply_version() >= 3)
        else {
            return Ok(0);
        };
        let intent = Intent::DescribeDeployment(Enforcement {
            name: name.to_owned(),
            site: self.id().clone(),
            confirmed_at,
            format: Some(format.name.to_owned()),
            not_mitigated,
        });
        let mut index = api.decide(asked, String::new(), intent).await?.1;
        api.applied_here(index, WAIT_DEFAULT).await?;
        if api.has_people() {
            index = self.store(&RuleCheck { confirmed_at, ..check }).await?;
            let deployed = api.view(asked).deployments(name).remove(self.id());
            if let Some(change) = deployed.and_then(|one| one.new_coverage(&self.site, false)) {
                index = api.record_document(&asked.principal.tenant, change).await?;
            }
        }
        Ok(index)
    }

    /// It has no audit entry, because a timer may repeat it.
    async fn store(&self, document: &(impl Kind + Sync)) -> Result<u64, Error> {
        let change = Change::put(&self.key(), vec![self.id().clone()], document);
        self.api.record_document(&self.asked.principal.tenant, change).await
    }
}
