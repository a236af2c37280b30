//! The API answers behind a report. Devices and findings are read as counts and short rankings, never in full.

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::findings::{FindingCounts, FindingView};
use wardmesh_model::detection::remote_access::VendorView;
use wardmesh_model::envelope::Consistency;
use wardmesh_model::inventory::devices::facets::{DeviceFacetValue, DeviceFacets};
use wardmesh_model::inventory::devices::lists::EquipmentList;
use wardmesh_model::segmentation::policies::{PolicyView, RolloutView};
use wardmesh_model::sets::{Feed, FeedState, Standing};
use wardmesh_model::system::contacts::SiteContacts;
use wardmesh_model::system::sites::{SiteHealth, SiteView};
use wardmesh_model::vulnerabilities::coverage::CoverageView;
use wardmesh_model::vulnerabilities::exposures::MatrixRow;
use wardmesh_model::vulnerabilities::feeds::Feeds;
use wardmesh_model::vulnerabilities::risks::{RankedAction, RankedDevice};
use wardmesh_model::work::items::{DeadlinesView, WorkView};

use super::ReportScope;
use crate::figures::Figures;
use crate::pages::brief_findings;
use crate::prelude::*;
use crate::source::{ALL, Source};

/// Rows of a ranking.
pub(super) const TOP: usize = 10;
const UNRESOLVED: [&str; 3] = ["open", "ack", "in_progress"];
const UNENCRYPTED: [RuleName; 3] =
    [RuleName::CleartextCredentials, RuleName::ClinicalDataInClear, RuleName::LegacyProtocol];

/// The states of an exposure that still need a decision.
pub(super) const EXPOSED: [Standing; 3] = [Standing::Affected, Standing::Likely, Standing::Unknown];

#[derive(Default)]
pub(crate) struct Evidence {
    /// Empty for all sites.
    pub(super) site: String,
    pub(super) is_capture: bool,
    pub(super) unread_files: u64,
    sites: Vec<SiteView>,
    read_at: Time,
    /// Whether the node answered without asking the leader.
    pub(super) is_unconfirmed: bool,
    /// Only one site's report has them.
    pub(super) contacts: Option<SiteContacts>,
    pub(super) feeds: Feeds,
    pub(super) inventory: DeviceFacets,
    pub(super) medical: DeviceFacets,
    lists: Vec<EquipmentList>,
    pub(super) figures: Figures,
    pub(super) risks: Vec<RankedDevice<'static>>,
    /// How far all equipment was checked, medical or not, seen or only listed.
    pub(super) coverage: Option<Box<CoverageView>>,
    pub(super) actions: Vec<RankedAction>,
    advisories: Vec<MatrixRow>,
    pub(super) counts: Counts,
    pub(super) findings: Vec<FindingView>,
    pub(super) overdue: Vec<WorkView>,
    pub(super) deadlines: DeadlinesView,
    policies: Vec<PolicyView>,
    vendors: Vec<VendorView>,
}

/// Counts of findings by triage stage, and of the unresolved ones of some rules.
#[derive(Default)]
pub(super) struct Counts {
    pub(super) open: FindingCounts,
    pub(super) handled: FindingCounts,
    pub(super) suppressed: FindingCounts,
    pub(super) resolved: FindingCounts,
    pub(super) unencrypted: FindingCounts,
    remote_access: FindingCounts,
}

impl Counts {
    pub(super) const fn unresolved(&self) -> u64 {
        self.open.total + self.handled.total
    }
}

fn any_of(link: Link, name: &str, values: &[&str]) -> Link {
    values.iter().fold(link, |link, value| link.and(name, value))
}

pub(super) fn facet_values<'a>(answer: &'a DeviceFacets, facet: &str) -> &'a [DeviceFacetValue] {
    answer.facets.get(facet).map_or(&[], |facet| &facet.values)
}

/// The devices with one value of a facet; `""` selects those without a value.
pub(super) fn facet_count(answer: &DeviceFacets, facet: &str, value: &str) -> u64 {
    let rows = facet_values(answer, facet).iter().filter(|row| row.value.text() == value);
    rows.map(|row| row.count).sum()
}

impl Evidence {
    pub(super) fn new(scope: ReportScope<'_>, sites: &List<SiteView>) -> Self {
        let all = Self {
            sites: sites.data.clone(),
            read_at: sites.meta.as_of,
            is_unconfirmed: sites.meta.consistency == Consistency::Local,
            ..Self::default()
        };
        match scope {
            ReportScope::AllSites => all,
            ReportScope::Site(site) => Self { site: site.to_owned(), ..all },
            ReportScope::Captures { unread_files } => {
                Self { is_capture: true, unread_files, ..all }
            }
        }
    }

    /// The requests for everything but the sites.
    pub(super) fn sources(&mut self) -> Vec<Source<'_>> {
        let here = |path| Link::api(path).with("site", &self.site);
        let facets = |names| {
            any_of(here("/devices/facets").with("seen", "any"), "facet", names).with("limit", 1000)
        };
        let in_status =
            |statuses| any_of(here("/findings/counts").with("nested", true), "status", statuses);
        let of_rules = |rules: &[RuleName]| {
            rules.iter().fold(in_status(&UNRESOLVED), |link, rule| link.and("rule", rule))
        };
        let unresolved = any_of(brief_findings().with("site", &self.site), "status", &UNRESOLVED);
        let worst = unresolved.with("nested", true).with("sort", "severity");
        let actions = here("/risks/actions").with("sort", "urgency").with("findings", false);
        let advisories = Link::api("/exposures/matrix").with("group", "software");
        let counts = &mut self.counts;
        let mut sources = vec![
            Source::one(&mut self.feeds, Link::api("/feeds")),
            Source::one(&mut self.inventory, facets(&["category", "class", "risk"])),
            Source::one(&mut self.medical, facets(&["class"]).with("category", "medical")),
            Source::items(&mut self.lists, Link::api("/devices/lists"), ALL),
            Source::list(here("/risks"), TOP, |risks| {
                self.risks = risks.data;
                self.coverage = risks.meta.coverage;
            }),
            Source::items(&mut self.actions, actions, 5),
            Source::items(&mut self.advisories, advisories, ALL),
            Source::one(&mut counts.open, in_status(&["open"])),
            Source::one(&mut counts.handled, in_status(&["ack", "in_progress"])),
            Source::one(&mut counts.suppressed, in_status(&["suppressed"])),
            Source::one(&mut counts.resolved, in_status(&["resolved"])),
            Source::one(&mut counts.unencrypted, of_rules(&UNENCRYPTED)),
            Source::one(&mut counts.remote_access, of_rules(&[RuleName::UnapprovedRemoteAccess])),
            Source::items(&mut self.findings, worst, TOP),
            Source::items(&mut self.overdue, here("/work-items").with("status", "overdue"), 3),
            Source::one(&mut self.deadlines, here("/work-items/deadlines")),
            Source::items(&mut self.policies, Link::api("/policies"), ALL),
            Source::items(&mut self.vendors, Link::api("/remote-access/vendors"), ALL),
        ];
        sources.extend(self.figures.sources(&self.site));
        if !self.site.is_empty() {
            // First, because it fails for an unknown site, whose empty report would look reassuring.
            let contacts = Link::api("/sites").join(&self.site).join("contacts");
            sources.insert(0, Source::one(&mut self.contacts, contacts));
        }
        sources
    }

    fn covers(&self, site: &str) -> bool {
        self.site.is_empty() || self.site == site
    }

    /// The time that the report describes: for captures, that of their latest traffic.
    pub(crate) fn as_of(&self) -> Option<Time> {
        let latest = self.covered_sites().map(|site| site.last_event).max();
        latest.filter(|_| self.is_capture).unwrap_or(Some(self.read_at))
    }

    pub(super) fn covered_sites(&self) -> impl Iterator<Item = &SiteView> {
        self.sites.iter().filter(|site| self.covers(site.id.as_str()))
    }

    /// The covered sites that are not retired.
    pub(super) fn active_sites(&self) -> impl Iterator<Item = &SiteView> {
        self.covered_sites().filter(|site| site.health != SiteHealth::Retired)
    }

    /// The numbers of fully reporting sites and of sites that are not retired.
    pub(super) fn reporting(&self) -> (usize, usize) {
        let reporting = self.active_sites().filter(|site| site.health == SiteHealth::Ok);
        (reporting.count(), self.active_sites().count())
    }

    pub(super) fn scope_name(&self) -> String {
        let sites = Self::name(&self.covered_sites().collect::<Vec<_>>());
        if self.is_capture { format!("Packet captures: {sites}") } else { sites }
    }

    /// The covered sites among some IDs.
    pub(super) fn site_names(&self, ids: &[impl AsRef<str>]) -> String {
        let named = self
            .covered_sites()
            .filter(|site| ids.iter().any(|id| id.as_ref() == site.id.as_str()));
        Self::name(&named.collect::<Vec<_>>())
    }

    fn name(sites: &[&SiteView]) -> String {
        match sites {
            [] => "No site".to_owned(),
            [site] => site.title.or_text(site.id.as_str()).to_owned(),
            _ => ui::plural(sites.len(), "site"),
        }
    }

    pub(super) fn devices(&self) -> u64 {
        self.figures.value("devices")
    }

    pub(super) fn cmms(&self) -> String {
        let lists = || {
            self.lists
                .iter()
                .filter(|list| self.covers(list.site.as_ref().map_or("", SiteId::as_str)))
        };
        let matched: u64 = lists().map(|list| list.matched).sum();
        match lists().map(|list| list.entries).sum::<u64>() {
            0 => "No equipment list is imported for these sites.".to_owned(),
            entries => format!(
                "Devices of the equipment lists found on the network: {} of {}.",
                ui::number(matched),
                ui::number(entries)
            ),
        }
    }

    fn has_feed(&self, feed: Feed) -> bool {
        self.feeds.feeds.iter().any(|one| one.feed == feed && one.state != FeedState::Missing)
    }

    /// Advisories with undecided exposures at the covered sites, most urgent first.
    pub(super) fn open_advisories(&self) -> impl Iterator<Item = &MatrixRow> {
        self.advisories.iter().filter(|row| self.exposures(row, &EXPOSED) > 0)
    }

    pub(super) fn exposures(&self, advisory: &MatrixRow, states: &[Standing]) -> u64 {
        let sites = advisory.sites.iter().filter(|(site, _)| self.covers(site));
        let counts = sites
            .flat_map(|(_, counts)| states.iter().filter_map(|state| counts.get(state.as_str())));
        counts.copied().map(u64::from).sum()
    }

    pub(super) fn vulnerabilities(&self) -> String {
        if !self.has_advisories() {
            return "Vulnerabilities were not assessed: no advisories are loaded.".to_owned();
        }
        let open = ui::plural(self.open_advisories().count(), "advisory");
        let exploited = self.open_advisories().filter(|row| !row.known_exploited.is_empty());
        let coverage = self.checked();
        if self.has_feed(Feed::Kev) {
            format!(
                "{open} with open exposures, {} known to be exploited. {coverage}",
                exploited.count()
            )
        } else {
            format!("{open} with open exposures. Known exploitation was not assessed. {coverage}")
        }
    }

    pub(super) fn has_advisories(&self) -> bool {
        crate::pages::has_advisories(&self.feeds)
    }

    /// How far the medical devices were checked for vulnerabilities.
    pub(super) fn checked(&self) -> String {
        let (all, unchecked) =
            (self.figures.value("medical_devices"), self.figures.value("unchecked"));
        format!(
            "Not fully checked for vulnerabilities: {} of {}.",
            ui::number(unchecked),
            ui::plural(all, "medical device")
        )
    }

    /// Each policy with its rollouts at the covered sites. One site's report omits policies that have none there.
    pub(super) fn rollouts(&self) -> Vec<(&PolicyView, Vec<&RolloutView>)> {
        let all = self.policies.iter().map(|policy| {
            let covered = policy.sites.iter().filter(|one| self.covers(one.site.as_str()));
            (policy, covered.collect::<Vec<_>>())
        });
        all.filter(|(_, sites)| self.site.is_empty() || !sites.is_empty()).collect()
    }

    pub(super) fn deployment(&self) -> String {
        if self.is_capture {
            return "Segmentation cannot be assessed from packet captures.".to_owned();
        }
        let rollouts = self.rollouts();
        let deployed =
            rollouts.iter().filter(|(_, sites)| sites.iter().any(|one| is_deployed(one)));
        format!(
            "Policies and virtual patches confirmed as deployed: {} of {}.",
            deployed.count(),
            rollouts.len()
        )
    }

    pub(super) fn remote_access(&self) -> String {
        let is_covered = |site: &SiteId| self.covers(site.as_str());
        let vendors = self.vendors.iter().filter(|one| one.site.as_ref().is_none_or(is_covered));
        let unapproved = self.counts.remote_access.total;
        format!(
            "{} on record and {} of unapproved remote access.",
            ui::plural(vendors.count(), "vendor approval"),
            ui::plural(unapproved, "unresolved finding")
        )
    }
}

pub(super) const fn is_deployed(rollout: &RolloutView) -> bool {
    rollout.deployed_revision.is_some()
}
