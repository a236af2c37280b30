//! A finding as the API shows it.

use std::collections::BTreeSet;

use wardmesh_detection::findings::{Advice, Host, Step, began};
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::state::detection::expectations::is_expectable;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::detection::notes::Note;
use wardmesh_model::detection::findings::{
    FindingHost, FindingNote, FindingPackets, FindingPart, FindingView, IncidentAdvice,
    IncidentStep,
};

use crate::query::format::given;
use crate::query::inventory::stake;
use crate::query::view::Pinned;
use crate::routes::prelude::*;

fn finding_parts(state: &Pinned<'_>, whole: &Finding) -> Vec<FindingPart> {
    let parts = state.first_parts(whole).into_iter().filter_map(|id| state.finding(id));
    let views = parts.map(|(part, _)| FindingPart {
        id: part.id,
        display_title: state.display_title(&part),
        severity: part.severity,
        status: state.status_of(&part),
        at: time(began(&part)),
    });
    views.collect()
}

fn finding_note(note: &Note) -> FindingNote {
    FindingNote {
        number: note.number,
        at: time(note.at),
        by: note.by.clone(),
        text: note.text.clone(),
    }
}

pub(super) fn finding_view(
    state: &Pinned<'_>,
    finding: &Finding,
    linked_max: usize,
) -> FindingView {
    let facts = state.finding_facts(finding);
    let linked = state.linked(finding);
    let mut devices: Vec<_> = finding.devices.iter().map(|id| state.whole_of(*id)).collect();
    let has_source =
        finding.own_sites().len() == 1 && facts.source.as_ref().is_some_and(|one| one.ip.is_some());
    let offered_role =
        catalogue::find(&finding.rule).and_then(|rule| rule.job()).filter(|_| has_source);
    let hosts = |all: Vec<Host>| all.into_iter().map(finding_host).collect();
    let mut seen = BTreeSet::new();
    devices.retain(|id| seen.insert(*id));
    FindingView {
        id: finding.id,
        rule: finding.rule.clone(),
        severity: finding.severity,
        status: state.status_of(finding),
        suppression: state.suppression_of(finding).map(|one| one.number),
        title: facts.title,
        display_title: state.display_title(finding),
        parts: finding_parts(state, finding),
        source: facts.source.map(finding_host),
        peer: facts.peer.map(finding_host),
        transport: facts.transport,
        port: facts.port,
        ports: facts.ports,
        protocol: facts.protocol,
        techniques: facts.techniques,
        device_count: facts.device_count,
        named_devices: hosts(facts.named_devices),
        reached_count: facts.reached_count,
        medical_reached_count: facts.medical_reached_count,
        medical_reached: hosts(facts.medical_reached),
        truncated: facts.truncated,
        subject: finding.cause.subject.clone(),
        sites: finding.sites.to_vec(),
        devices: devices.to_vec(),
        count: finding.count,
        first_seen: time(finding.first_seen),
        last_seen: time(finding.last_seen),
        raised_at: time(finding.raised_at),
        changed_at: time(finding.changed_at),
        linked: linked.iter().take(linked_max).copied().collect(),
        linked_count: linked.len(),
        evidence: finding.evidence.to_vec(),
        detail: finding.detail.clone(),
        revision: finding.revision,
        assignee: given(&finding.assignee),
        assignee_name: state.owner_name(&finding.assignee),
        note: given(&finding.note),
        notes: state.notes_of(finding).iter().map(finding_note).collect(),
        read_only: !state.owns_finding(finding.id),
        updated_by: given(&finding.updated_by),
        updated_at: time_of(finding.updated_at),
        acknowledged_at: time_of(state.handling(finding).map(|one| one.acknowledged_at)),
        resolved_at: time_of(state.handling(finding).and_then(|one| one.resolved_at)),
        verdict: state.handling(finding).and_then(|one| one.verdict),
        timeline: facts.timeline.into_iter().map(incident_step).collect(),
        at_stake: facts.account.at_stake,
        advice: facts.account.advice.into_iter().map(incident_advice).collect(),
        expectable: finding.own_sites().len() == 1
            && state.owns_finding(finding.id)
            && is_expectable(&finding.rule),
        offered_role,
        involvement: None,
        alarm: None,
        packets: FindingPackets::default(),
    }
}

/// Adds the part that any of these devices has in the finding, and its alarm.
pub(in crate::routes) fn finding_view_for(
    state: &Pinned<'_>,
    finding: &Finding,
    devices: &[DeviceId],
    linked_max: usize,
) -> FindingView {
    let involvement = devices.iter().filter_map(|id| state.involvement(finding, *id)).min();
    let view = FindingView { involvement, ..finding_view(state, finding, linked_max) };
    FindingView { alarm: stake::alarm(&view, devices), ..view }
}

pub(super) fn with_packets(finding: FindingView, packets: FindingPackets) -> FindingView {
    FindingView { packets, ..finding }
}

pub(super) fn finding_host(host: Host) -> FindingHost {
    let Host { device, name, ip, mac, class, medical, attachment, .. } = host;
    FindingHost { device, name, ip, mac, class, medical, attachment }
}

fn incident_advice(Advice { host, disconnect, text }: Advice) -> IncidentAdvice {
    IncidentAdvice { host: host.map(finding_host), disconnect, text }
}

fn incident_step(step: Step) -> IncidentStep {
    IncidentStep {
        at: time(step.at),
        until: time(step.until),
        finding: step.finding,
        site: step.site,
        rule: step.rule,
        severity: step.severity,
        status: step.status,
        title: step.title,
        summary: step.summary,
        action: step.action,
        evidence: step.evidence,
        source: step.source.map(finding_host),
        target: step.target.map(finding_host),
        target_count: step.target_count,
        transport: step.transport,
        ports: step.ports,
        protocol: step.protocol,
        amounts: step.amounts,
        gravest: step.gravest,
        dependents: step.dependents,
    }
}
