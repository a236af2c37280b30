//! The question which hosts administer a site. The leader proposes them in one finding when learning ends.

use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::AlertKey;
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::settings::HostRole;

use super::{Dependents, Question, Subject, Topic, Write};
use crate::summary::DeviceSummary;

pub const KIND: &str = "administration";

/// The finding that holds the proposal.
pub(crate) fn key(site: &SiteId) -> AlertKey {
    AlertKey::new("risky-habits", Some(site.clone()), KIND)
}

/// A device's latest address, unless that has a role which covers it already.
pub(crate) fn unlisted(
    state: &State,
    tenant: &TenantId,
    site: &SiteId,
    id: DeviceId,
) -> Option<IpAddr> {
    let device = state.shown_device(tenant, id)?;
    let ip = device.ips.iter().max_by_key(|own| (own.ip.is_ipv4(), own.last_seen))?.ip;
    let roles = [HostRole::Administration, HostRole::Scanner];
    state.authorisation(tenant, site, &roles, ip).is_none().then_some(ip)
}

/// `None` once every proposed host is listed, or the finding is resolved.
pub fn open(state: &State, tenant: &TenantId, site: &SiteId) -> Option<Question> {
    let finding = state.finding_of(tenant, &key(site))?;
    let members =
        state.status_of(finding).is_pending().then(|| state.members_of(finding, Role::Affected))?;
    let subjects = members.into_iter().filter_map(|(id, member)| {
        Some(Subject {
            key: unlisted(state, tenant, site, id)?.to_string(),
            name: DeviceSummary::of(&*state.shown_device(tenant, id)?).name,
            device: Some(id),
            evidence: member.detail.clone(),
            dependents: Dependents { is_revealing: true, all: 1, ..Dependents::default() },
        })
    });
    let subjects = Vec::from_iter(subjects);
    let topic = Topic {
        kind: KIND,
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
