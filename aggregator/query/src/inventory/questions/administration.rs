//! The question which hosts administer a site. The leader proposes them in one finding when learning ends.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_detection::behaviours::administrators::proposed;
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::State;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_model::inventory::questions::QuestionKind;

use super::{Dependents, Question, Subject, Topic, Write};

/// `None` once every proposed host is listed, or the finding is resolved.
pub fn open(state: &State, tenant: &TenantId, site: &SiteId) -> Option<Question> {
    let subjects = proposed(state, tenant, site).into_iter().filter_map(|host| {
        Some(Subject {
            key: host.ip.to_string(),
            name: DeviceSummary::of(&*state.shown_device(tenant, host.id)?).name,
            device: Some(host.id),
            evidence: host.reason,
            dependents: Dependents { is_revealing: true, all: 1, ..Dependents::default() },
        })
    });
    let subjects = Vec::from_iter(subjects);
    let topic = Topic {
        kind: QuestionKind::Administration,
        text: "Does your IT administer or update other hosts from this one?".to_owned(),
        proposed: HostRole::Administration.as_str().to_owned(),
        alternatives: Vec::new(),
        meanwhile: "Its next new job can wake a person. To leave a host out, answer for the others and resolve the finding that proposed them.",
        write: Write::Role,
    };
    let dependents = subjects.iter().map(|one| one.dependents).sum();
    (!subjects.is_empty()).then(|| Question {
        site: Some(site.clone()),
        topic,
        subjects,
        dependents,
    })
}
