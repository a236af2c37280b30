//! The API answers behind a report. Devices and findings are read as counts and short rankings, never in full.

use wardmesh_common::rule::RuleName;

use super::ReportScope;
use crate::figures::Figures;
use crate::pages::brief_findings;
use crate::prelude::*;

/// Rows of a ranking.
pub(super) const TOP: usize = 10;
const UNRESOLVED: [&str; 3] = ["open", "ack", "in_progress"];
const UNENCRYPTED: [RuleName; 3] =
    [RuleName::CleartextCredentials, RuleName::ClinicalDataInClear, RuleName::LegacyProtocol];

/// The states of an exposure that still need a decision.
pub(super) const EXPOSED: [&str; 3] = ["affected", "likely", "unknown"];

#[derive(Default)]
pub(crate) struct Evidence {
    /// Empty for all sites.
    pub(super) site: String,
    pub(super) is_capture: bool,
    pub(super) unread_files: u64,
    pub(super) sites: Value,
    pub(super) contacts: Value,
    pub(super) feeds: Value,
    pub(super) inventory: Value,
    pub(super) medical: Value,
    lists: Value,
    pub(super) figures: Figures,
    pub(super) risks: Value,
    pub(super) actions: Value,
    advisories: Value,
    pub(super) counts: FindingCounts,
    pub(super) findings: Value,
    pub(super) overdue: Value,
    pub(super) deadlines: Value,
    policies: Value,
    vendors: Value,
}

/// Counts of findings by triage stage, and of the unresolved ones of some rules.
#[derive(Default)]
pub(super) struct FindingCounts {
    pub(super) open: Value,
    pub(super) handled: Value,
    pub(super) suppressed: Value,
    pub(super) resolved: Value,
    pub(super) unencrypted: Value,
    remote_access: Value,
}

impl FindingCounts {
    pub(super) fn unresolved(&self) -> u64 {
        sum([&self.open, &self.handled], "total")
    }
}

fn any_of(link: Link, name: &str, values: &[&str]) -> Link {
    values.iter().fold(link, |link, value| link.and(name, value))
}

/// The devices with one value of a facet; `""` selects those without a value.
pub(super) fn facet_count(answer: &Value, facet: &str, value: &str) -> u64 {
    sum(
        answer["facets"][facet]["values"].items().iter().filter(|row| row["value"].text() == value),
        "count",
    )
}

pub(super) fn sum<'a>(rows: impl IntoIterator<Item = &'a Value>, member: &str) -> u64 {
    rows.into_iter().map(|row| row[member].number()).sum()
}

impl Evidence {
    pub(super) fn new(scope: ReportScope<'_>) -> Self {
        match scope {
            ReportScope::AllSites => Self::default(),
            ReportScope::Site(site) => Self { site: site.to_owned(), ..Self::default() },
            ReportScope::Captures { unread_files } => {
                Self { is_capture: true, unread_files, ..Self::default() }
            }
        }
    }

    /// Each answer with its URL and, for a list, the number of items to read.
    pub(super) fn sources(&mut self) -> Vec<(&mut Value, Link, Option<usize>)> {
        const ALL: Option<usize> = Some(usize::MAX);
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
        let mut sources = vec![
            (&mut self.sites, Link::api("/sites"), ALL),
            (&mut self.feeds, Link::api("/feeds"), None),
            (&mut self.inventory, facets(&["category", "class", "risk"]), None),
            (&mut self.medical, facets(&["class"]).with("category", "medical"), None),
            (&mut self.lists, Link::api("/devices/lists"), ALL),
            (&mut self.risks, here("/risks"), Some(TOP)),
            (
                &mut self.actions,
                here("/risks/actions").with("sort", "urgency").with("findings", false),
                Some(5),
            ),
            (&mut self.advisories, Link::api("/exposures/matrix").with("group", "software"), ALL),
            (&mut self.counts.open, in_status(&["open"]), None),
            (&mut self.counts.handled, in_status(&["ack", "in_progress"]), None),
            (&mut self.counts.suppressed, in_status(&["suppressed"]), None),
            (&mut self.counts.resolved, in_status(&["resolved"]), None),
            (&mut self.counts.unencrypted, of_rules(&UNENCRYPTED), None),
            (&mut self.counts.remote_access, of_rules(&[RuleName::UnapprovedRemoteAccess]), None),
            (
                &mut self.findings,
                unresolved.with("nested", true).with("sort", "severity"),
                Some(TOP),
            ),
            (&mut self.overdue, here("/work-items").with("status", "overdue"), Some(3)),
            (&mut self.deadlines, here("/work-items/deadlines"), None),
            (&mut self.policies, Link::api("/policies"), ALL),
            (&mut self.vendors, Link::api("/remote-access/vendors"), ALL),
        ];
        sources.extend(self.figures.sources(&self.site).map(|(answer, link)| (answer, link, ALL)));
        if !self.site.is_empty() {
            // First, because it fails for an unknown site, whose empty report would look reassuring.
            sources.insert(
                0,
                (&mut self.contacts, Link::api("/sites").join(&self.site).join("contacts"), None),
            );
        }
        sources
    }

    fn covers(&self, site: &str) -> bool {
        self.site.is_empty() || self.site == site
    }

    /// The time that the report describes: for captures, that of their latest traffic.
    pub(crate) fn as_of(&self) -> &Value {
        let latest =
            self.covered_sites().map(|site| &site["last_event"]).max_by_key(|at| ui::timestamp(at));
        latest.filter(|_| self.is_capture).unwrap_or(&self.sites["meta"]["as_of"])
    }

    pub(super) fn covered_sites(&self) -> impl Iterator<Item = &Value> {
        self.sites.items().iter().filter(|site| self.covers(site["id"].text()))
    }

    /// The numbers of fully reporting sites and of sites that are not retired.
    pub(super) fn reporting(&self) -> (u64, u64) {
        let active = || self.covered_sites().filter(|site| site["health"] != "retired");
        (active().filter(|site| site["health"] == "ok").count() as u64, active().count() as u64)
    }

    pub(super) fn scope_name(&self) -> String {
        let sites = Self::name(&self.covered_sites().collect::<Vec<_>>());
        if self.is_capture { format!("Packet captures: {sites}") } else { sites }
    }

    /// The covered sites among an ID or an array of IDs.
    pub(super) fn site_names(&self, ids: &Value) -> String {
        let named = self
            .covered_sites()
            .filter(|site| site["id"] == *ids || ids.items().contains(&site["id"]));
        Self::name(&named.collect::<Vec<_>>())
    }

    fn name(sites: &[&Value]) -> String {
        match sites {
            [] => "No site".to_owned(),
            [site] => site["title"].or(site["id"].text()).to_owned(),
            _ => ui::plural(sites.len() as u64, "site"),
        }
    }

    pub(super) fn devices(&self) -> u64 {
        self.figures.value("devices")
    }

    pub(super) fn cmms(&self) -> String {
        let lists = || self.lists.items().iter().filter(|list| self.covers(list["site"].text()));
        match (sum(lists(), "matched"), sum(lists(), "entries")) {
            (_, 0) => "No equipment list is imported for these sites.".to_owned(),
            (matched, entries) => format!(
                "Devices of the equipment lists found on the network: {} of {}.",
                ui::number(matched),
                ui::number(entries)
            ),
        }
    }

    fn has_feed(&self, name: &str) -> bool {
        self.feeds["feeds"]
            .items()
            .iter()
            .any(|feed| feed["feed"] == name && feed["state"] != "missing")
    }

    /// Advisories with undecided exposures at the covered sites, most urgent first.
    pub(super) fn open_advisories(&self) -> impl Iterator<Item = &Value> {
        self.advisories.items().iter().filter(|row| self.exposures(row, &EXPOSED) > 0)
    }

    pub(super) fn exposures(&self, advisory: &Value, states: &[&str]) -> u64 {
        let sites = advisory["sites"].members().filter(|(site, _)| self.covers(site));
        sites.flat_map(|(_, counts)| states.iter().map(move |state| counts[state].number())).sum()
    }

    pub(super) fn vulnerabilities(&self) -> String {
        if !self.has_advisories() {
            return "Vulnerabilities were not assessed: no advisories are loaded.".to_owned();
        }
        let open = ui::plural(self.open_advisories().count() as u64, "advisory");
        let exploited =
            self.open_advisories().filter(|row| !row["known_exploited"].items().is_empty());
        let coverage = self.checked();
        if self.has_feed("kev") {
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

    /// How far all equipment was checked, medical or not, seen or only listed.
    pub(super) fn coverage(&self) -> &Value {
        &self.risks["meta"]["coverage"]
    }

    /// Each policy with its rollouts at the covered sites. One site's report omits policies that have none there.
    pub(super) fn rollouts(&self) -> Vec<(&Value, Vec<&Value>)> {
        let all = self.policies.items().iter().map(|policy| {
            let covered =
                policy["sites"].items().iter().filter(|one| self.covers(one["site"].text()));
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
        let vendors = self
            .vendors
            .items()
            .iter()
            .filter(|one| one["site"].as_str().is_none_or(|site| self.covers(site)));
        let unapproved = self.counts.remote_access["total"].number();
        format!(
            "{} on record and {} of unapproved remote access.",
            ui::plural(vendors.count() as u64, "vendor approval"),
            ui::plural(unapproved, "unresolved finding")
        )
    }
}

pub(super) fn is_deployed(rollout: &Value) -> bool {
    !rollout["deployed_revision"].is_null()
}
