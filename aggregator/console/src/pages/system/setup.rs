//! The set-up checklist. Each step is done when its result shows in the API, not when its form was sent.

mod forms;
mod server;

use std::collections::BTreeSet;
use std::time::Duration;

use serde::de::IgnoredAny;
use wardmesh_model::access::settings::AccessView;
use wardmesh_model::detection::settings::HostView;
use wardmesh_model::inventory::networks::{NetworkSource, NetworkView};
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::sets::{FeedState, HostRole, SinkType};
use wardmesh_model::system::cluster::{BackupView, ClusterView};
use wardmesh_model::system::faults::Fault;
use wardmesh_model::system::setup::{MachineStatus, Setup};
use wardmesh_model::system::sinks::SinkView;
use wardmesh_model::system::sites::{SiteHealth, SiteView};
use wardmesh_model::vulnerabilities::feeds::{FeedStatus, Feeds};

use crate::pages::inventory::devices::look_alikes;
use crate::pages::segmentation::networks;
use crate::pages::vulnerabilities::coverage::is_of_mirror;
use crate::prelude::*;

/// Each step's key in the API, its title and its purpose.
#[rustfmt::skip]
const STEPS: [(&str, &str, &str); 15] = [
    ("site", "Name your site", "Findings, mail and reports use this name."),
    ("traffic", "Receive traffic", "Wardmesh finds devices in mirrored traffic. It never scans them."),
    ("mail", "Connect mail", "An intrusion then wakes somebody. Mail also brings each day's questions, assigned work and the report."),
    ("networks", "List your networks", "With the subnets listed, one that no sensor sees shows as a blind spot."),
    ("equipment", "Import the equipment list", "An export of your CMMS adds models, versions, owners and devices that are offline."),
    ("look-alikes", "Name your fleets", "Most pumps, beds and cabinets never name themselves. After a day of traffic, one answer names each fleet."),
    ("feeds", "Load the vulnerability feeds", "Advisories, CVE records and known exploits, now and daily."),
    ("scanners", "Name your own scanners", "Their scans then raise no alarm."),
    ("network", "Open the console to colleagues", "Other computers and remote sensors then reach this server, over HTTPS."),
    ("certificate", "Add your HTTPS certificate", "With a certificate from your own CA, browsers show no warning."),
    ("people", "Invite your colleagues", "Each signs in with two factors, and is told of their work."),
    ("backups", "Back up daily", "A backup holds the inventory, findings, decisions, policies and traffic history."),
    ("recovery", "Keep a recovery file", "No backup holds the keys, stored passwords or settings of this machine. This encrypted file does."),
    ("access", "Tighten access", "Settings that a security review asks for."),
    ("contain", networks::TITLE, "After two weeks of traffic, one policy closes the usual paths of ransomware, also for unidentified devices."),
];

/// A daily backup may fail once.
const BACKUP_AGE_MAX: Duration = Duration::from_hours(50);

/// The result of a step's check.
struct Check {
    is_done: bool,
    says: String,
}

impl Check {
    fn new(is_done: bool, done: impl Into<String>, otherwise: impl Into<String>) -> Self {
        Self { is_done, says: if is_done { done.into() } else { otherwise.into() } }
    }

    fn of_count(count: usize, noun: &str, otherwise: &str) -> Self {
        Self::new(count > 0, ui::plural(count, noun), otherwise)
    }
}

pub(crate) struct Checklist {
    setup: Option<Setup>,
    access: Option<AccessView>,
    /// In the order of [`STEPS`]; `None` if the visitor may not know.
    checks: Vec<Option<Check>>,
    may_change: bool,
}

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/setup", get(show))
        .route("/console/setup/{step}", post(forms::submit))
}

async fn check(
    page: &Page,
    step: &str,
    machine: Option<&MachineStatus>,
) -> Result<Option<Check>, Failure> {
    let route = match step {
        "site" | "network" | "certificate" | "recovery" => {
            return Ok(machine.map(|machine| server::check(page, step, machine)));
        }
        "traffic" => return Ok(Some(traffic(page))),
        "look-alikes" => return fleets(page).await,
        "networks" => "/networks",
        "feeds" => "/feeds",
        "equipment" => "/devices/lists",
        "scanners" => "/detection/hosts",
        "mail" => "/sinks",
        "backups" => "/cluster",
        "contain" => "/policies",
        _ => "/access",
    };
    if !page.may("GET", route) {
        return Ok(None);
    }
    let source = Link::api(route);
    Ok(Some(match step {
        "networks" => {
            let all: List<NetworkView> = page.all(source).await?;
            let listed = all.data.iter().filter(|one| one.source == NetworkSource::Configured);
            Check::of_count(listed.count(), "network", "No subnet is listed")
        }
        "feeds" => feeds(&page.get(source).await?, machine),
        "equipment" => {
            let all: List<IgnoredAny> = page.all(source).await?;
            Check::of_count(all.data.len(), "list", "No list is imported")
        }
        "scanners" => {
            let all: List<HostView> = page.all(source).await?;
            let scanners = all.data.iter().filter(|one| one.role == HostRole::Scanner);
            Check::of_count(scanners.count(), "scanner", "No scanner is named")
        }
        "mail" => {
            let all: List<SinkView> = page.all(source).await?;
            let working =
                all.data.iter().filter(|one| one.kind == SinkType::Email && one.error.is_none());
            Check::of_count(working.count(), "mail notification", "No mail is sent")
        }
        "people" => {
            let AccessView { people, .. } = page.get(source).await?;
            Check::new(people > 1, format!("{people} people"), "Nobody else has an account")
        }
        "contain" => contained(page, &page.all(source).await?.data),
        "backups" => {
            let cluster: ClusterView = page.get(source).await?;
            backups(page, cluster.latest_backup.flatten().as_ref(), machine)
        }
        _ => {
            let AccessView { recommendations, .. } = page.get(source).await?;
            let risks: Vec<_> = recommendations.iter().map(|one| ui::sentence(&one.risk)).collect();
            Check::new(risks.is_empty(), "The recommended settings are on", risks.join(". "))
        }
    }))
}

/// The faults of all sites, or none if the visitor may not read them.
fn faults(page: &Page) -> impl Iterator<Item = &Fault> {
    page.faults.iter().flat_map(|all| &all.faults)
}

fn traffic(page: &Page) -> Check {
    let has_devices = |site: &SiteView| site.devices > 0;
    let is_live = |site: &&SiteView| {
        has_devices(site) && matches!(site.health, SiteHealth::Ok | SiteHealth::Degraded)
    };
    let live = page.sites.data.iter().filter(is_live).count();
    let is_of_traffic =
        |fault: &&Fault| fault.check == "capture" && fault.failed || is_of_mirror(fault);
    if let Some(fault) = faults(page).find(is_of_traffic) {
        let says = format!("{}. {}", ui::sentence(&fault.message), ui::sentence(&fault.remedy));
        return Check { is_done: false, says };
    }
    let otherwise = match page.sites.data.iter().any(has_devices) {
        true => "Devices were found, but no live traffic arrives",
        false => "No traffic has arrived",
    };
    Check::new(live > 0, format!("Traffic arrives from {}", ui::plural(live, "site")), otherwise)
}

async fn fleets(page: &Page) -> Result<Option<Check>, Failure> {
    if !page.may("GET", "/questions") {
        return Ok(None);
    }
    let source = look_alikes::source(page).without("site").with("max_age", "1h");
    let open = match page.take::<IgnoredAny>(source, 1).await?.data.as_slice() {
        [] => look_alikes::obstacle(page).await?,
        _ => Some("Groups of look-alikes wait for a name"),
    };
    Ok(Some(Check::new(open.is_none(), look_alikes::NONE_WAITING, open.unwrap_or_default())))
}

fn contained(page: &Page, policies: &[PolicyView]) -> Check {
    let by_network = policies.iter().filter(|one| !one.networks.is_empty());
    let rollouts = by_network.flat_map(|policy| &policy.sites);
    let protected = rollouts.filter(|one| one.protected_devices.is_some_and(|count| count > 0));
    let sites = BTreeSet::from_iter(protected.map(|one| &one.site)).len();
    let all = page.sites.data.len();
    let says = format!("Rules are deployed at {sites} of {}", ui::plural(all, "site"));
    Check {
        is_done: sites > 0,
        says: if sites > 0 { says } else { "No network is contained".to_owned() },
    }
}

fn feeds(feeds: &Feeds, machine: Option<&MachineStatus>) -> Check {
    let fault = match machine {
        Some(MachineStatus { feeds_running: true, .. }) => update_progress(&feeds.feeds),
        Some(MachineStatus { feeds_error: Some(error), .. }) => {
            format!("The update failed: {error}")
        }
        Some(MachineStatus { daily_feeds: false, .. }) if feeds.warnings.is_empty() => {
            "The feeds are current, but not updated daily".to_owned()
        }
        _ => feeds.warnings.iter().map(|one| ui::sentence(one)).collect::<Vec<_>>().join(". "),
    };
    Check::new(fault.is_empty(), "The feeds are current", fault)
}

/// The feeds that a running update has finished, and the one that it is storing.
fn update_progress(all: &[FeedStatus]) -> String {
    let current = all.iter().filter(|one| one.state == FeedState::Current).count();
    let storing = all.iter().find_map(|one| {
        let left = one.left.filter(|left| *left > 0)?;
        Some(format!(", and {} has {} to go", ui::label(one.feed.as_str()), ui::number(left)))
    });
    format!(
        "An update is running: {current} of {} feeds are current{}",
        all.len(),
        storing.unwrap_or_default()
    )
}

fn backups(page: &Page, latest: Option<&BackupView>, machine: Option<&MachineStatus>) -> Check {
    let says = match machine {
        Some(MachineStatus { backup_error: Some(error), .. }) => {
            return Check { is_done: false, says: format!("The backup failed: {error}") };
        }
        Some(MachineStatus { backup_key_unsaved: true, .. }) => {
            return Check { is_done: false, says: "Save the backups' key".to_owned() };
        }
        Some(MachineStatus { backup_running: true, .. }) => "A backup is running".to_owned(),
        _ => format!("Latest backup: {}", page.prose(&crate::doctor::backup_in_words(latest))),
    };
    let Time(now) = page.sites.meta.as_of;
    Check { is_done: latest.is_some_and(|backup| now.since(backup.at.0) <= BACKUP_AGE_MAX), says }
}

impl Checklist {
    pub(crate) async fn read(page: &Page) -> Result<Self, Failure> {
        let setup: Option<Setup> = page.optional(Link::api("/setup")).await?;
        let machine = setup.as_ref().and_then(|setup| setup.machine.as_ref());
        let mut checks = Vec::new();
        for (step, ..) in STEPS {
            checks.push(check(page, step, machine).await?);
        }
        let access =
            if machine.is_some() { page.optional(Link::api("/access")).await? } else { None };
        Ok(Self { setup, access, checks, may_change: page.may("PUT", "/setup") })
    }

    fn is_skipped(&self, step: &str) -> bool {
        self.setup.iter().flat_map(|setup| &setup.skipped).any(|one| one == step)
    }

    fn open(&self) -> Vec<&'static str> {
        let failed = STEPS
            .iter()
            .zip(&self.checks)
            .filter(|(_, check)| check.as_ref().is_some_and(|check| !check.is_done));
        failed.map(|((step, ..), _)| *step).filter(|step| !self.is_skipped(step)).collect()
    }

    /// A button to the checklist, until it is done.
    pub(crate) fn reminder(&self) -> Html {
        let (total, open) = (self.checks.iter().flatten().count(), self.open().len());
        html! { @if open > 0 && self.may_change { a.button href="/console/setup" { "Set-up: " (total - open) " of " (total) " done" } } }
    }
}

async fn show(page: Page) -> Reply {
    render(&page, "Set-up", &Checklist::read(&page).await?).await
}

pub(crate) async fn render(page: &Page, title: &str, checklist: &Checklist) -> Reply {
    let machine = checklist.setup.as_ref().and_then(|setup| setup.machine.as_ref());
    let next = checklist.open().first().copied();
    let steps = html! {
        @for ((step, title, purpose), check) in STEPS.into_iter().zip(&checklist.checks) {
            @if let Some(check) = check {
                li.good[check.is_done] id=(step) aria-current=[(next == Some(step)).then_some("step")] {
                    details open[next == Some(step)] {
                        summary {
                            div { strong { (title) } small { (check.says) } }
                            @if check.is_done { (ui::badge(Tone::Good, "Done")) } @else if checklist.is_skipped(step) { (ui::badge(Tone::Neutral, "Skipped")) }
                        }
                        div.stack {
                            p { (purpose) }
                            (machine.and_then(|machine| server::form(page, step, machine, checklist.access.as_ref())).unwrap_or_else(|| forms::of(page, step, machine)))
                            @if checklist.may_change && !check.is_done { (forms::skip(page, step, checklist.is_skipped(step))) }
                        }
                    }
                }
            }
        }
    };
    let is_waiting = machine.is_some_and(|machine| machine.backup_running);
    let lead = if next.is_some() {
        "Each step checks its own result. Skip those that do not apply."
    } else {
        "Every step is done or skipped."
    };
    page.render(Heading::new(title).lead(lead), html! {
        div.split data-reload[is_waiting] {
            div.card { ol.list.checklist { (steps) } }
            div.stack {
                (super::captures::card(page).await?)
                @if page.sites.data.iter().all(|site| site.devices == 0) { (ui::card("Without traffic", html! {
                    p.muted { "An equipment list is enough to find equipment that an advisory or recall affects." }
                    p { a href="/console/devices/cmms" { "Start with an equipment list" } }
                    p { a href="/console/vulnerabilities" { "See which listed equipment is vulnerable" } }
                    p { a href="/console/drills" { "Practise with a drill" } }
                })) }
            }
        }
    })
}
