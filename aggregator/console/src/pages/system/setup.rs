//! The set-up checklist. Each step is done when its result shows in the API, not when its form was sent.

mod forms;
mod server;

use std::collections::BTreeSet;
use std::time::Duration;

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
        Self::new(count > 0, ui::plural(count as u64, noun), otherwise)
    }
}

pub(crate) struct Checklist {
    /// The answer of `/setup`.
    state: Value,
    /// The answer of `/access`.
    access: Value,
    /// In the order of [`STEPS`]; `None` if the visitor may not know.
    checks: Vec<Option<Check>>,
    may_change: bool,
}

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/setup", get(show))
        .route("/console/setup/{step}", post(forms::submit))
}

async fn check(page: &Page, step: &str, machine: &Value) -> Result<Option<Check>, Failure> {
    let route = match step {
        "site" | "network" | "certificate" | "recovery" => {
            return Ok(server::check(page, step, machine));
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
    let is_list = !matches!(route, "/feeds" | "/cluster" | "/access");
    let answer = if is_list {
        page.all(Link::api(route)).await?
    } else {
        page.get(Link::api(route)).await?
    };
    let count = |is_counted: fn(&Value) -> bool| {
        answer["data"].as_array().into_iter().flatten().filter(|one| is_counted(one)).count()
    };
    Ok(Some(match step {
        "networks" => Check::of_count(
            count(|one| one["source"] == "configured"),
            "network",
            "No subnet is listed",
        ),
        "feeds" => feeds(&answer, machine),
        "equipment" => Check::of_count(count(|_| true), "list", "No list is imported"),
        "scanners" => {
            Check::of_count(count(|one| one["role"] == "scanner"), "scanner", "No scanner is named")
        }
        "mail" => Check::of_count(
            count(|one| one["type"] == "email" && one["error"].is_null()),
            "mail notification",
            "No mail is sent",
        ),
        "people" => Check::new(
            answer["people"].number() > 1,
            format!("{} people", answer["people"].number()),
            "Nobody else has an account",
        ),
        "contain" => contained(page, &answer),
        "backups" => backups(page, &answer["latest_backup"], machine),
        _ => {
            let risks: Vec<_> = answer["recommendations"]
                .items()
                .iter()
                .map(|one| ui::sentence(one["risk"].text()))
                .collect();
            Check::new(risks.is_empty(), "The recommended settings are on", risks.join(". "))
        }
    }))
}

fn traffic(page: &Page) -> Check {
    let has_devices = |site: &Value| site["devices"].number() > 0;
    let is_live =
        |site: &&Value| has_devices(site) && matches!(site["health"].text(), "ok" | "degraded");
    let live = page.sites.items().iter().filter(is_live).count() as u64;
    let is_of_traffic = |fault: &&Value| {
        fault["check"] == "capture" && fault["failed"].flag() || is_of_mirror(fault)
    };
    if let Some(fault) = page.faults["faults"].items().iter().find(is_of_traffic) {
        let says = ["message", "remedy"].map(|part| ui::sentence(fault[part].text())).join(". ");
        return Check { is_done: false, says };
    }
    let otherwise = match page.sites.items().iter().any(has_devices) {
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
    let open = match page.take(source, 1).await?.items() {
        [] => look_alikes::obstacle(page).await?,
        _ => Some("Groups of look-alikes wait for a name"),
    };
    Ok(Some(Check::new(open.is_none(), look_alikes::NONE_WAITING, open.unwrap_or_default())))
}

fn contained(page: &Page, policies: &Value) -> Check {
    let by_network = policies.items().iter().filter(|one| !one["networks"].items().is_empty());
    let rollouts = by_network.flat_map(|policy| policy["sites"].items());
    let protected = rollouts.filter(|one| one["protected_devices"].number() > 0);
    let sites = BTreeSet::from_iter(protected.map(|one| one["site"].text())).len();
    let all = page.sites.items().len();
    let says = format!("Rules are deployed at {sites} of {}", ui::plural(all as u64, "site"));
    Check {
        is_done: sites > 0,
        says: if sites > 0 { says } else { "No network is contained".to_owned() },
    }
}

fn feeds(feeds: &Value, machine: &Value) -> Check {
    let fault = match (machine["feeds_error"].as_str(), feeds["warnings"].items()) {
        _ if machine["feeds_running"].flag() => update_progress(feeds),
        (Some(error), _) => format!("The update failed: {error}"),
        (None, []) if machine["daily_feeds"] == false => {
            "The feeds are current, but not updated daily".to_owned()
        }
        (None, warnings) => {
            warnings.iter().map(|one| ui::sentence(one.text())).collect::<Vec<_>>().join(". ")
        }
    };
    Check::new(fault.is_empty(), "The feeds are current", fault)
}

/// The feeds that a running update has finished, and the one that it is storing.
fn update_progress(feeds: &Value) -> String {
    let all = feeds["feeds"].items();
    let current = all.iter().filter(|one| one["state"] == "current").count();
    let storing = all.iter().find(|one| one["left"].number() > 0).map(|one| {
        format!(
            ", and {} has {} to go",
            ui::label(one["feed"].text()),
            ui::number(one["left"].number())
        )
    });
    format!(
        "An update is running: {current} of {} feeds are current{}",
        all.len(),
        storing.unwrap_or_default()
    )
}

fn backups(page: &Page, latest: &Value, machine: &Value) -> Check {
    let age = ui::timestamp(&page.sites["meta"]["as_of"])
        .zip(ui::timestamp(&latest["at"]))
        .map(|(now, at)| now.since(at));
    let says = match machine["backup_error"].as_str() {
        Some(error) => format!("The backup failed: {error}"),
        None if machine["backup_key_unsaved"].flag() => "Save the backups' key".to_owned(),
        None if machine["backup_running"].flag() => "A backup is running".to_owned(),
        None => format!("Latest backup: {}", page.prose(&crate::doctor::describe_backup(latest))),
    };
    Check {
        is_done: machine["backup_error"].is_null()
            && !machine["backup_key_unsaved"].flag()
            && age.is_some_and(|age| age <= BACKUP_AGE_MAX),
        says,
    }
}

impl Checklist {
    pub(crate) async fn read(page: &Page) -> Result<Self, Failure> {
        let (state, mut checks) = (page.optional(Link::api("/setup")).await?, Vec::new());
        for (step, ..) in STEPS {
            checks.push(check(page, step, &state["machine"]).await?);
        }
        let access = if state["machine"].is_object() {
            page.optional(Link::api("/access")).await?
        } else {
            Value::Null
        };
        Ok(Self { state, access, checks, may_change: page.may("PUT", "/setup") })
    }

    fn is_skipped(&self, step: &str) -> bool {
        self.state["skipped"].items().iter().any(|one| one == step)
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
    let (machine, next) = (&checklist.state["machine"], checklist.open().first().copied());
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
                            (server::form(page, step, machine, &checklist.access).unwrap_or_else(|| forms::of(page, step, machine)))
                            @if checklist.may_change && !check.is_done { (forms::skip(page, step, checklist.is_skipped(step))) }
                        }
                    }
                }
            }
        }
    };
    let is_waiting = machine["backup_running"].flag();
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
                @if page.sites.items().iter().all(|site| site["devices"].number() == 0) { (ui::card("Without traffic", html! {
                    p.muted { "An equipment list is enough to find equipment that an advisory or recall affects." }
                    p { a href="/console/devices/cmms" { "Start with an equipment list" } }
                    p { a href="/console/vulnerabilities" { "See which listed equipment is vulnerable" } }
                    p { a href="/console/drills" { "Practise with a drill" } }
                })) }
            }
        }
    })
}
