//! The steps that the policy routes share: finding a revision, reading sites with their traffic, and committing a change.

use std::sync::Arc;

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::segmentation::{Draft, PolicyChange, Revision, Step};
use wardmesh_model::envelope::Consistency;
use wardmesh_model::system::data_gaps::PeriodWithoutData;
use wardmesh_segmentation::block::Block;
use wardmesh_segmentation::selection::Selection;
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::{History, Traffic};
use wardmesh_store::rollups::Query;

use crate::consistency::WAIT_DEFAULT;
use crate::inventory::questions::{self, Question};
use crate::parameters::moment_of;
use crate::propose::{decided, reason};
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi, aside};

/// The sites and the period to read. Only [`QueryApi::extent`] makes one, so the caller may see all of it.
#[derive(Clone)]
pub struct Extent {
    pub(crate) sites: Vec<SiteId>,
    since: Option<Timestamp>,
    until: Option<Timestamp>,
    is_surveyed: bool,
    /// A site without selected devices is read too.
    keeps_all: bool,
}

impl Extent {
    /// Also reads the other hosts' recent traffic and the caller's other sites, which show the care networks.
    pub fn surveyed(self) -> Self {
        Self { is_surveyed: true, ..self }
    }

    /// The periods for which one of its sites lacks data.
    pub fn without_data(&self, view: &View<'_>) -> Vec<PeriodWithoutData> {
        view.without_data(Some(&self.sites), self.since, self.until)
    }

    /// `since TIME until TIME`; `None` for all history.
    pub fn limit(&self) -> Option<String> {
        let ends = [("since", self.since), ("until", self.until)];
        let ends: Vec<_> = ends
            .iter()
            .filter_map(|(word, at)| Some(format!("{word} {}", (*at)?.to_rfc3339_millis())))
            .collect();
        (!ends.is_empty()).then(|| ends.join(" "))
    }
}

/// The reason that a finding gets no block: its sites have different offenders.
pub fn block_refusal(finding: &Finding) -> Option<&'static str> {
    (finding.rule != RuleName::Incident && finding.own_sites().len() != 1).then_some(
        "this needs a finding at exactly one site: for a campaign, use its linked findings",
    )
}

pub fn refusal(reason: impl Into<String>) -> Error {
    Error::new(ErrorKind::Refused, reason)
}

impl QueryApi {
    /// Waits until this node has every committed change, so that no answer rests on an old revision or address.
    pub async fn catch_up(&self) -> Result<(), Error> {
        self.backend
            .ready_to_read(Consistency::Linearizable)
            .await
            .map(drop)
            .map_err(|cause| self.unready(&cause))
    }

    /// The same for a request that needs apply version 2.
    pub async fn prepare_policies(&self, asked: &Requester) -> Result<(), Error> {
        self.catch_up().await?;
        self.check_version(
            asked,
            Intent::ChangePolicy(PolicyChange {
                name: String::new(),
                expected: None,
                step: Step::Save(None),
            }),
        )
    }

    /// A revision of a policy, by default the latest.
    pub fn policy(
        &self,
        asked: &Requester,
        name: &str,
        number: Option<u64>,
    ) -> Result<Arc<Revision>, Error> {
        let revisions = self.view(asked).policy_revisions(name);
        let latest = revisions.last().ok_or_else(|| Error::no_such("policy", name))?.number;
        let number = number.unwrap_or(latest);
        revisions
            .into_iter()
            .find(|one| one.number == number)
            .ok_or_else(|| Error::no_such("revision", number))
    }

    pub fn site_named(&self, asked: &Requester, name: &str) -> Result<SiteId, Error> {
        let view = self.view(asked);
        let found = view.sites().find(|site| site.id.as_str() == name).map(|site| site.id.clone());
        found.ok_or_else(|| Error::no_such("site", name))
    }

    /// One site or all of the caller's, between two times.
    pub fn extent(
        &self,
        asked: &Requester,
        site: Option<&str>,
        [since, until]: [Option<&str>; 2],
    ) -> Result<Extent, Error> {
        let sites = match site {
            Some(name) => vec![self.site_named(asked, name)?],
            None => self.view(asked).sites().map(|site| site.id.clone()).collect(),
        };
        let now = self.view(asked).at();
        let moment = |name: &str, text: Option<&str>| {
            text.map(|text| moment_of(name, text, now)).transpose()
        };
        Ok(Extent {
            keeps_all: sites.len() == 1,
            sites,
            since: moment("since", since)?,
            until: moment("until", until)?,
            is_surveyed: false,
        })
    }

    /// All history of the sites that a finding has come from or reached, for a block of its offenders.
    pub fn extent_of_block(&self, asked: &Requester, finding: &Finding) -> Extent {
        let sites =
            finding.sites.iter().filter(|site| asked.principal.sees(site)).cloned().collect();
        Extent { sites, since: None, until: None, is_surveyed: false, keeps_all: true }
    }

    /// The present inventory of one of the caller's sites.
    pub async fn inventory_at(&self, asked: &Requester, name: &str) -> Result<Site, Error> {
        let id = self.site_named(asked, name)?;
        self.inventories(asked, Some(&id)).await?.pop().ok_or_else(|| Error::no_such("site", name))
    }

    /// The same of one site, or of all of the caller's.
    pub async fn inventories(
        &self,
        asked: &Requester,
        only: Option<&SiteId>,
    ) -> Result<Vec<Site>, Error> {
        let (api, tenant) = (self.clone(), asked.principal.tenant.clone());
        let ids: Vec<_> = self
            .view(asked)
            .sites()
            .map(|site| site.id.clone())
            .filter(|id| only.is_none_or(|own| own == id))
            .collect();
        aside(move || Site::read(api.pins(), &tenant, &ids)).await
    }

    /// The open questions of one site, or of all of the caller's. A retired site has none.
    pub async fn questions(
        &self,
        asked: &Requester,
        only: Option<&SiteId>,
    ) -> Result<Vec<Question>, Error> {
        let mut sites = self.inventories(asked, only).await?;
        sites.retain(|site| {
            !self.backend.state().is_site_retired(&asked.principal.tenant, &site.id)
        });
        let scope = asked.principal.sites.clone();
        let proposals = Vec::from_iter(sites.iter().filter_map(|site| {
            questions::administration::open(
                &self.backend.state(),
                &asked.principal.tenant,
                &site.id,
            )
        }));
        aside(move || [proposals, questions::open(&sites, scope.as_deref())].concat()).await
    }

    /// Runs `work` on the traffic of the selected devices. Sites without any are left out, unless one site is read.
    pub async fn study<T: Send + 'static, S: Into<Selection>>(
        &self,
        asked: &Requester,
        Extent { sites, since, until, is_surveyed, keeps_all }: Extent,
        select: impl Fn(&Site) -> S + Send + 'static,
        work: impl FnOnce(&[History<'_>]) -> Result<T, String> + Send + 'static,
    ) -> Result<T, Error> {
        let (api, principal) = (self.clone(), asked.principal.clone());
        let known: Vec<_> = self
            .view(asked)
            .sites()
            .map(|site| site.id.clone())
            .filter(|id| is_surveyed || sites.contains(id))
            .collect();
        aside(move || {
            let (all, mut read) = (Site::read(api.pins(), &principal.tenant, &known), Vec::new());
            for site in all.iter().filter(|site| sites.contains(&site.id)) {
                let selection: Selection = select(site).into();
                let hosts = selection.hosts();
                let mut traffic = Traffic::default();
                if !hosts.is_empty() {
                    let query = Query {
                        sites: Some(vec![site.id.clone()]),
                        devices: Some(hosts.iter().copied().collect()),
                        since,
                        until,
                        ..Query::all(principal.tenant.clone())
                    };
                    if is_surveyed {
                        let recent = Query {
                            devices: None,
                            since: Some(site.survey_start()),
                            until: None,
                            ..query.clone()
                        };
                        api.traffic(&principal, recent, |row| traffic.survey(row))?;
                    }
                    let scanned = api.traffic(&principal, query, |row| traffic.add(row))?;
                    traffic.finish(site, &scanned);
                }
                read.extend((keeps_all || !hosts.is_empty()).then_some((site, traffic, selection)));
            }
            let histories: Vec<_> = read
                .iter()
                .map(|(site, traffic, selection)| {
                    traffic.history(site, selection.clone()).among(&all)
                })
                .collect();
            work(&histories).map_err(refusal)
        })
        .await?
    }

    /// Runs `work` on the traffic of a policy's devices at the only site of `extent`.
    pub async fn study_site<T: Send + 'static>(
        &self,
        asked: &Requester,
        extent: Extent,
        policy: Arc<Revision>,
        work: impl FnOnce(&History<'_>) -> Result<T, String> + Send + 'static,
    ) -> Result<T, Error> {
        let work = |all: &[History<'_>]| work(all.first().ok_or("the site no longer exists")?);
        self.study(asked, extent, move |site| Selection::of(site, &policy.content), work).await
    }

    /// Drafts a block from its offenders' traffic, which shows the devices that depend on them.
    pub async fn draft_block(
        &self,
        asked: &Requester,
        finding: &Finding,
        block: Block,
    ) -> Result<Draft, Error> {
        let block = Arc::new(block);
        let selecting = Arc::clone(&block);
        let work = move |all: &[History<'_>]| block.propose(all);
        let extent = self.extent_of_block(asked, finding);
        self.study(asked, extent, move |site| selecting.suspects(site), work).await
    }

    /// Commits a step and waits until this node has applied it. Returns its log index.
    pub async fn change_policy(
        &self,
        asked: &Requester,
        (name, expected): (&str, Option<u64>),
        step: Step,
        why: &str,
    ) -> Result<u64, Error> {
        let change = PolicyChange { name: name.to_owned(), expected, step };
        let (receipt, index) =
            self.decide(asked, reason(why, false)?, Intent::ChangePolicy(change)).await?;
        decided(receipt, "policy", name)?;
        self.applied_here(index, WAIT_DEFAULT).await?;
        Ok(index)
    }
}
