//! Words a ticket from what a reader of its own sites sees.

use std::collections::BTreeSet;

use wardmesh_common::id::FindingId;
use wardmesh_common::time::Timestamp;
use wardmesh_connectors::tickets::{Draft, line};
use wardmesh_detection::findings::Host;
use wardmesh_detection::guides;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::work::{Origin, Progress, Unit, WorkItem};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::summary::{display_name, primary_ip};
use wardmesh_vulnerabilities::exposures::Urgency;

use super::Subject;
use super::news::finding_of;
use crate::access::principal::Principal;
use crate::format::time;
use crate::inventory::units::AnyDevice;
use crate::requester::Requester;
use crate::view::{Pinned, View};
use crate::work::items::progress::{allowance, instructions};
use crate::{Error, QueryApi, aside};

/// Together they stay below Jira's 32,767 characters, also as JSON. The ticket counts the rest.
const UNITS_MAX: usize = 100;
const UNIT_BYTES_MAX: usize = 160;
const STORY_BYTES_MAX: usize = 200;
const STEPS_MAX: usize = 15;
const STEP_BYTES_MAX: usize = 450;

struct Content {
    title: String,
    /// Sets the ticket's priority.
    severity: Severity,
    /// Only work on a vulnerability has one.
    urgency: Option<Urgency>,
    began: Timestamp,
    due: Timestamp,
    /// The account of an incident, or the devices at stake in another finding.
    story: Vec<String>,
    steps: Vec<String>,
    units: Vec<String>,
    unit_count: usize,
    path: String,
}

impl Content {
    fn lines(&self) -> Vec<String> {
        let rest = |count: usize, shown: usize| {
            (count > shown).then(|| format!("and {} more: follow the link", count - shown))
        };
        let rank = match self.urgency {
            Some(urgency) => format!("Urgency: {}", urgency.as_str()),
            None => format!("Severity: {}", self.severity.as_str()),
        };
        let mut lines = vec![
            line(&self.title, STEP_BYTES_MAX),
            format!("{rank}. Due: {:.10}.", time(self.due)),
        ];
        lines.extend(self.story.iter().map(|text| line(text, STORY_BYTES_MAX)));
        lines.extend([String::new(), "Steps".to_owned()]);
        lines.extend(
            self.steps
                .iter()
                .take(STEPS_MAX)
                .map(|step| format!("- {}", line(step, STEP_BYTES_MAX))),
        );
        lines.extend(rest(self.steps.len(), STEPS_MAX));
        lines.extend([String::new(), format!("Devices: {}", self.unit_count)]);
        lines.extend(self.units.iter().map(|unit| format!("- {}", line(unit, UNIT_BYTES_MAX))));
        lines.extend(rest(self.unit_count, self.units.len()));
        lines.extend([
            String::new(),
            "Wardmesh has the current list. Closing this ticket clears nothing there.".to_owned(),
        ]);
        lines
    }
}

fn severity_of(urgency: Urgency) -> Severity {
    match urgency {
        Urgency::Now => Severity::Critical,
        Urgency::Soon => Severity::High,
        _ => Severity::Medium,
    }
}

fn of_finding(view: &Pinned<'_>, id: FindingId) -> Option<Content> {
    let (finding, _) = view.finding(id)?;
    let facts = view.finding_facts(&finding);
    let unit = |host: &Host| {
        Vec::from_iter(
            [Some(host.label()), host.class.clone(), host.attachment.clone()].into_iter().flatten(),
        )
        .join(", ")
    };
    let targets = facts.timeline.iter().filter_map(|step| step.target.as_ref());
    let victims = targets.chain(&facts.peer).filter(|host| host.device.is_some());
    let mut seen = BTreeSet::new();
    let hosts = facts.named_devices.iter().chain(victims).chain(&facts.medical_reached);
    let hosts = Vec::from_iter(hosts.filter(|host| seen.insert(&host.device)));
    let unnamed = facts.device_count.saturating_sub(facts.named_devices.len())
        + facts.medical_reached_count.saturating_sub(facts.medical_reached.len());
    Some(Content {
        title: format!("Wardmesh: {}", view.display_title(&finding)),
        story: facts.story().into_iter().map(|(label, text)| format!("{label}: {text}")).collect(),
        severity: finding.severity,
        urgency: None,
        began: finding.raised_at,
        due: finding.raised_at.plus(allowance(Origin::Finding, finding.severity)),
        steps: guides::of(&finding.rule)
            .map(|guide| [guide.do_not, guide.first, vec![guide.containment]].concat())
            .unwrap_or_default(),
        units: hosts.iter().copied().take(UNITS_MAX).map(unit).collect(),
        unit_count: hosts.len() + unnamed,
        path: format!("findings/{id}"),
    })
}

/// The facts by which an engineer finds a unit.
fn describe(view: &View<'_>, unit: &Unit, found: Option<&AnyDevice>) -> String {
    let Some(AnyDevice { device, .. }) = found else { return unit.name.clone() };
    let around = view.surroundings(device);
    let ip = primary_ip(device).map(|ip| ip.to_string());
    let facts = [
        ("site", unit.site.as_ref().map(|site| site.as_str())),
        ("location", around.label(device, Field::Location)),
        ("asset tag", device.value(Field::AssetTag)),
        ("serial", device.value(Field::Serial)),
        ("firmware", device.firmware()),
        ("IP", ip.as_deref()),
    ];
    let known = facts.iter().filter_map(|(label, value)| Some(format!(", {label} {}", (*value)?)));
    display_name(device) + &known.collect::<String>()
}

impl QueryApi {
    pub(crate) async fn draft_ticket(
        &self,
        mut reader: Principal,
        subject: Subject,
        marker: &str,
    ) -> Result<Draft, Error> {
        let missing = || Error::no_such("work item or finding", subject);
        let (_, sites) = subject.origin(&self.view_of(&reader)).ok_or_else(missing)?;
        // A device may have been at other sites too.
        reader.sites = Some(sites).filter(|sites| !sites.is_empty()).or(reader.sites);
        let content = match subject {
            Subject::Finding(id) => {
                let api = self.clone();
                aside(move || of_finding(&api.pinned(&reader), id)).await?.ok_or_else(missing)?
            }
            Subject::Work(number) => {
                let item =
                    self.view_of(&reader).work_item(number).ok_or_else(missing)?.into_owned();
                self.work_content(Requester::new(reader), item).await?
            }
        };
        Ok(Draft {
            marker: marker.to_owned(),
            lines: content.lines(),
            link: format!("{}/console/{}", self.backend.delivery().link_url, content.path),
            title: content.title,
            severity: content.severity,
            began: content.began,
            due: content.due,
        })
    }

    async fn work_content(&self, reader: Requester, mut item: WorkItem) -> Result<Content, Error> {
        item.units.retain(|unit| unit.progress == Progress::Open);
        let assessor =
            self.assessor(&reader, item.units.iter().map(|unit| unit.device).collect()).await?;
        let listed = self.units(&reader).await?;
        let classes = self.model_classes(&reader).await?;
        let urgency = self.urgencies(&reader, std::slice::from_ref(&item.task)).await?[0];
        let api = self.clone();
        aside(move || {
            let task = &item.task;
            let catalogue = &assessor.catalogue;
            let recall = catalogue.recalls.iter().filter(|one| one.recall.id == task.subject);
            let advice = recall.map(|one| &one.recall).flat_map(|one| {
                [
                    format!("Follow the vendor's letter for recall {}. {}", one.id, one.reason),
                    one.action.clone(),
                ]
            });
            let mut steps = Vec::from_iter(advice.filter(|step| !step.is_empty()));
            steps.extend(
                (!task.fixed_version.is_empty())
                    .then(|| format!("Update the firmware to {}", task.fixed_version)),
            );
            let finding =
                finding_of(&item).and_then(|id| of_finding(&api.pinned(&reader.principal), id));
            let own = urgency.map_or(task.severity, severity_of);
            let severity = finding.as_ref().map_or(own, |one| one.severity.max(own));
            let (story, guide) = finding.map(|one| (one.story, one.steps)).unwrap_or_default();
            steps.extend(guide);
            let advisories = catalogue.select(&task.subject);
            let mut scorer = assessor.scorer();
            let mut units = Vec::new();
            for unit in &item.units {
                let found =
                    api.any_device(&reader.principal, &listed, catalogue, &classes, unit.device);
                units.extend(
                    (units.len() < UNITS_MAX)
                        .then(|| describe(&api.view(&reader), unit, found.as_ref())),
                );
                let Some(AnyDevice { device, unseen }) = &found else { continue };
                let mut own = scorer
                    .assess(device, unseen.as_ref(), |risk| instructions(task, &advisories, risk));
                own.retain(|step| !steps.contains(step));
                steps.extend(own);
            }
            steps.extend(steps.is_empty().then(|| item.title.clone()));
            steps.push(
                "Confirm at the bedside that a device is not in use before you touch it."
                    .to_owned(),
            );
            Content {
                title: format!("Work {}: {}", item.number, item.title),
                severity,
                urgency,
                story,
                began: item.created.0,
                due: item.due,
                steps,
                units,
                unit_count: item.units.len() + item.untracked as usize,
                path: format!("work-items/{}", item.number),
            }
        })
        .await
    }
}
