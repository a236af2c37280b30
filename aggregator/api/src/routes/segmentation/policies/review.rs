//! The facts for an approval at one site: needs, questions, warnings and the reach table.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_segmentation::block::offenders_at;
use wardmesh_segmentation::picture::{self, Access};
use wardmesh_segmentation::review::hosts_before_and_after;
use wardmesh_segmentation::rulesets::Format;
use wardmesh_segmentation::simulate::{Simulated, simulate};
use wardmesh_segmentation::traffic::{History, RECOMMENDED_DAYS};

use super::reach::{ReachGroup, ReachTable};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/policies/{name}/review" => get: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// The facts to know before approving a policy. A patch and a block have only `cautions`.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = PolicyReview)]
pub(super) struct ReviewView {
    /// The traffic that these classes may need although the history lacks it.
    needs: Vec<NeedView>,
    /// The care networks that the level `boundary` opens.
    networks: Vec<CareNetwork>,
    /// Hosts that a person must decide on.
    decisions: Vec<HostDecision>,
    /// The open needs, the networks in which only some hosts are allowed, and the names whose addresses move.
    questions: Vec<PolicyQuestion>,
    /// The other warnings about the rules.
    cautions: Vec<PolicyCaution>,
    /// The reach table; null in a simulation of several sites.
    reach: Option<ReachTable>,
}

/// A need of a class.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PolicyNeed)]
struct NeedView {
    /// Its name, such as `alarms`.
    need: &'static str,
    /// The question for clinical engineering.
    question: &'static str,
    /// The profile or standard that describes it.
    source: &'static str,
    /// `seen` in the history, `allowed` by the rules, or `open`.
    status: &'static str,
    /// For an open need, the hosts that serve it for other classes or sites.
    hosts: Vec<String>,
}

/// A network that may use any port but those of administration.
#[derive(Debug, Serialize, ToSchema)]
struct CareNetwork {
    /// Its prefix.
    prefix: String,
    /// Its hosts that are neither medical nor servers, each with its address and name.
    other_hosts: Vec<String>,
}

/// A doubtful host.
#[derive(Debug, Serialize, ToSchema)]
struct HostDecision {
    /// Its address.
    address: String,
    /// The doubt, whether the rules admit it, and the remedy.
    reason: String,
}

/// A question whose answer can change the rules.
#[derive(Debug, Serialize, ToSchema)]
struct PolicyQuestion {
    /// A need's name, a network's prefix, or `dns:NAME`.
    id: String,
    /// `need`, `network` or `name`.
    kind: &'static str,
    /// The question.
    question: String,
    /// The traffic that is blocked without an answer.
    detail: String,
    /// The addresses that the answer `yes` allows, unless it names others.
    proposed: Vec<String>,
}

/// A warning about the rules.
#[derive(Debug, Serialize, ToSchema)]
struct PolicyCaution {
    /// Such as `flat-network` or `ipv6-open`.
    kind: &'static str,
    /// Whether the rules leave open what they are meant to close.
    severe: bool,
    /// A few words.
    headline: &'static str,
    /// The whole text.
    text: String,
    /// The hosts, networks, services or formats that it is about.
    hosts: Vec<String>,
}

impl ReviewView {
    pub(super) fn of(simulated: &Simulated<'_>, history: &History<'_>, has_table: bool) -> Self {
        let site = history.site;
        let own = simulated.review.iter().flat_map(|review| &review.warnings);
        let cautions = simulated.forecast.risks.iter().chain(own).filter(|one| !one.is_question());
        let cautions = cautions.map(|one| PolicyCaution {
            kind: one.name(),
            severe: one.is_severe(),
            headline: one.headline(),
            text: one.text(&site.id),
            hosts: one.hosts.clone(),
        });
        let mut cautions: Vec<_> = cautions.collect();
        cautions.sort_by_key(|one| !one.severe);
        let Some(review) = &simulated.review else { return Self { cautions, ..Self::default() } };
        let needs = review.needs.iter().map(|one| NeedView {
            need: &one.need.name,
            question: &one.need.question,
            source: &one.need.source,
            status: one.status.as_str(),
            hosts: one.hosts.iter().map(ToString::to_string).chain(one.elsewhere.clone()).collect(),
        });
        let networks = review.networks.iter().map(|(prefix, hosts)| CareNetwork {
            prefix: prefix.to_string(),
            other_hosts: hosts.clone(),
        });
        let decisions = review
            .decisions
            .iter()
            .map(|(ip, reason)| HostDecision { address: ip.to_string(), reason: reason.clone() });
        let questions = review.questions(site).into_iter().map(|one| PolicyQuestion {
            id: one.id,
            kind: one.kind,
            question: one.text,
            detail: one.detail,
            proposed: one.proposed.iter().map(ToString::to_string).collect(),
        });
        Self {
            needs: needs.collect(),
            networks: networks.collect(),
            decisions: decisions.collect(),
            questions: questions.collect(),
            cautions,
            reach: has_table.then(|| ReachTable::of(&review.reach, site)),
        }
    }
}

/// A device that the rules apply to.
#[derive(Debug, Serialize, ToSchema)]
struct ReviewedDevice {
    /// Device ID.
    id: String,
    /// Display name.
    name: String,
}

/// One revision at one site, as its approval shows it.
#[derive(Debug, Serialize, ToSchema)]
struct SiteReview {
    /// Site ID.
    site: String,
    /// Revision number.
    revision: u64,
    /// Whether the addresses are those of the recorded simulation, which an approval freezes. Otherwise they are today's.
    simulated: bool,
    /// Number of devices that the policy applies to.
    devices: usize,
    /// Those devices, by name.
    subjects: Vec<ReviewedDevice>,
    /// The addresses that a block cuts them off from, each with its host's name.
    offenders: Vec<String>,
    /// Whether a second approver is needed.
    life_support: bool,
    /// Number of recorded flows.
    flows: u64,
    /// Those of them that the rules block.
    blocked: u64,
    /// Those of these that were answered.
    blocked_answered: u64,
    /// Their connections, each with its device's name.
    in_use: Vec<String>,
    /// Days with recorded traffic.
    days: u64,
    /// The days that a policy should be tested on.
    recommended_days: u64,
    /// The site's other hosts; null for a patch or a block.
    hosts_before: Option<usize>,
    /// Those of them that can still open a connection to the devices.
    hosts_after: Option<usize>,
    /// `closed`, `limited` or `open`, in the wider direction; null for a patch or a block.
    internet: Option<&'static str>,
    /// The reach table as at most four groups of hosts for each side.
    groups: Vec<ReachGroup>,
    /// The recorded answer to each question that has one.
    answers: BTreeMap<String, String>,
    /// Gaps in the recorded traffic, inferred roles and devices that exports leave out.
    limits: Vec<String>,
    #[serde(flatten)]
    review: ReviewView,
}

/// Review a policy at one site before its approval
///
/// Unlike a simulation, it records nothing.
#[describe(tag = "policies", operation_id = "review_policy",
    params(("name" = String, Path, description = "Policy name."),
        ("site" = String, Query, description = "Site ID."),
        ("revision" = Option<u64>, Query, description = "Revision; by default the latest."),
        ("format" = Option<String>, Query, description = "The export format, which decides whether IPv6 is covered; by default `nftables`."),
        ("consistency" = Option<String>, Query, description = "Ignored: the read is always linearizable.")),
    responses((status = 200, body = SiteReview)))]
async fn get(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let site = parameters.one("site")?.ok_or_else(|| Problem::parameter("site", "is required"))?;
    let cover = parameters.read::<Format>("format")?.map(|one| one.ipv6).unwrap_or_default();
    api.prepare_policies(&asked).await?;
    let policy = api.policy(&asked, &name, parameters.read("revision")?)?;
    let id = api.site_named(&asked, site)?;
    let recorded = api.view(&asked).simulated_addresses(&policy).remove(&id);
    let answers = api.view(&asked).need_answers(&name, &id, policy.number).answers;
    let packs = api.packs(&asked).await?;
    let revision = Arc::clone(&policy);
    let scope = asked.principal.sites.clone();
    let work = move |history: &History<'_>| {
        let simulated = simulate(&revision, history, &packs.knowledge, recorded.as_ref(), cover);
        let reach = simulated.review.as_ref().map(|one| &one.reach);
        let (hosts_before, hosts_after) =
            reach.map(|one| hosts_before_and_after(one, history)).unzip();
        let answered = simulated.blocked.iter().filter(|(one, _)| one.answered);
        let groups =
            reach.into_iter().flat_map(|one| picture::groups(one, history, scope.as_deref()));
        let named =
            |id: &DeviceId| ReviewedDevice { id: id.to_string(), name: history.site.name(*id) };
        let mut subjects = Vec::from_iter(history.subjects.iter().map(named));
        subjects.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(SiteReview {
            site: id.to_string(),
            revision: revision.number,
            simulated: recorded.is_some(),
            devices: history.subjects.len(),
            subjects,
            offenders: offenders_at(&revision.content, history.site),
            life_support: simulated.simulation.life_support,
            flows: simulated.simulation.flows,
            blocked: simulated.simulation.blocked,
            blocked_answered: answered.clone().map(|(one, _)| one.totals.flows).sum(),
            in_use: answered
                .map(|(one, _)| format!("{}: {}", history.site.name(one.device), one.describe()))
                .collect(),
            days: history.days(),
            recommended_days: RECOMMENDED_DAYS,
            hosts_before,
            hosts_after,
            internet: reach.map(|one| match picture::internet(one) {
                Access::Closed => "closed",
                Access::SomeServices => "limited",
                Access::MostPorts | Access::EveryPort => "open",
            }),
            groups: groups.map(ReachGroup::of).collect(),
            answers: answers.into_iter().map(|(id, (answer, _))| (id, answer)).collect(),
            review: ReviewView::of(&simulated, history, true),
            limits: simulated.limits,
        })
    };
    let extent = api.extent(&asked, Some(site), [None, None])?.surveyed();
    Ok(Json(api.study_site(&asked, extent, policy, work).await?).into_response())
}
