//! Every device of a finding. The finding's own row names only the latest 64.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::findings::{Finding, Severity};
use crate::correlate::has_parts;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Feature, State};

/// A device first seen longer than this after an act was not its target, whichever address it has.
const DISCOVERY: Duration = Duration::from_hours(1);

/// A device's part in a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// The finding is about this device.
    Affected,
    /// The finding's source sent traffic to this device.
    Reached,
}

wardmesh_common::words_in_json!(Role);

words!(Role { Affected => "affected", Reached => "reached" });

/// One device of a finding, at one site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub(super) tenant: TenantId,
    pub(super) finding: FindingId,
    pub role: Role,
    pub(crate) device: DeviceId,
    pub(super) site: Option<SiteId>,
    pub first_seen: Timestamp,
    pub last_seen: Timestamp,
    /// The latest observation, such as `telnet tcp 23`.
    pub detail: String,
    /// A reached device is known to have answered.
    pub answered: bool,
}

record!(Member { tenant, finding, role, device, site, first_seen, last_seen, detail, answered });

impl Removable for Member {}

impl Entity for Member {
    type Key = (TenantId, FindingId, Role, DeviceId, Option<SiteId>);
    const KIND: u8 = 101;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.finding, self.role, self.device, self.site.clone())
    }
}

impl Member {
    /// An affected device with the times of its finding.
    pub(super) fn of(finding: &Finding, device: DeviceId) -> Self {
        Self {
            tenant: finding.cause.tenant.clone(),
            finding: finding.id,
            role: Role::Affected,
            device,
            site: finding.sites.first().filter(|_| finding.own_sites().len() == 1).cloned(),
            first_seen: finding.first_seen,
            last_seen: finding.last_seen,
            detail: String::new(),
            answered: false,
        }
    }

    fn absorb(&mut self, other: &Self) {
        if (self.last_seen, &self.detail) < (other.last_seen, &other.detail) {
            (self.last_seen, self.detail) = (other.last_seen, other.detail.clone());
        }
        self.first_seen = self.first_seen.min(other.first_seen);
        self.answered |= other.answered;
    }
}

impl State {
    pub(super) fn add_member(&mut self, member: Member) {
        if let Some(known) = self.tables.finding_members.get_mut(&member.key()) {
            return known.absorb(&member);
        }
        self.make_room_for_member();
        self.tables.finding_members.insert(member);
    }

    /// Makes members of the devices that a finding of version 1 names.
    pub(super) fn adopt_devices(&mut self, finding: &Finding) {
        finding.devices.iter().for_each(|device| self.add_member(Member::of(finding, *device)));
    }

    /// The stored members of a finding in one role, from a device on.
    pub(super) fn member_rows(
        &self,
        finding: &Finding,
        role: Role,
        from: DeviceId,
    ) -> impl Iterator<Item = &Member> + use<'_> {
        let id = finding.id;
        let from = Included((finding.cause.tenant.clone(), id, role, from, None));
        let rows = self.tables.finding_members.range((from, Unbounded));
        rows.take_while(move |row| row.finding == id && row.role == role)
    }

    /// The ids of the merged device that a device belongs to and of all its members.
    pub(in crate::state) fn merged_ids(
        &self,
        tenant: &TenantId,
        device: DeviceId,
    ) -> impl Iterator<Item = DeviceId> + use<'_> {
        let whole = self.whole_of(device);
        let parts = self.device(tenant, whole).map(|row| self.parts_of(row)).unwrap_or_default();
        std::iter::once(whole).chain(parts.iter().copied())
    }

    /// Whether a finding, or a site's part of one, has a device in a role.
    pub fn involves(&self, finding: &Finding, role: Role, device: DeviceId) -> bool {
        if role == Role::Reached || has_parts(&finding.rule) {
            return self.members_of(finding, role).contains_key(&self.whole_of(device));
        }
        self.merged_ids(&finding.cause.tenant, device).any(|id| {
            let mut rows = self.member_rows(finding, role, id).take_while(|row| row.device == id);
            finding.devices.contains(&id) || rows.any(|row| self.is_in_part(finding, row))
        })
    }

    fn is_in_part(&self, finding: &Finding, row: &Member) -> bool {
        let is_at = |site| self.device(&row.tenant, row.device).is_some_and(|one| one.is_at(site));
        match &row.site {
            Some(site) => finding.sites.contains(site),
            None => finding.sites.is_empty() || finding.sites.iter().any(is_at),
        }
    }

    /// The devices of a finding, or of a site's part of one, by the id that they are shown under.
    pub fn members_of(&self, finding: &Finding, role: Role) -> BTreeMap<DeviceId, Cow<'_, Member>> {
        let rows = self.member_rows(finding, role, DeviceId::default());
        let mut rows: Vec<_> =
            rows.filter(|row| self.is_in_part(finding, row)).map(Cow::Borrowed).collect();
        for part in self.campaign_parts(finding) {
            rows.extend(self.members_of(&part, role).into_values());
        }
        if role == Role::Reached {
            rows.extend(self.late_targets(finding).into_iter().map(Cow::Owned));
        }
        let mut members = BTreeMap::<_, Cow<'_, Member>>::new();
        for row in rows {
            let member = members.entry(self.whole_of(row.device));
            member.and_modify(|known| known.to_mut().absorb(&row)).or_insert(row);
        }
        for device in finding.devices.iter().filter(|_| role == Role::Affected) {
            members
                .entry(self.whole_of(*device))
                .or_insert_with(|| Cow::Owned(Member::of(finding, *device)));
        }
        members
    }

    /// The targets whose devices became known after the alert.
    fn late_targets(&self, finding: &Finding) -> Vec<Member> {
        let Some(context) = self.context_of(finding) else { return Vec::new() };
        let (tenant, at) = (&finding.cause.tenant, finding.last_seen);
        let members = context.unresolved.iter().filter_map(|(ip, answered)| {
            let site = self.home_of(tenant, finding.sites.first()?, *ip);
            let device = self.device(tenant, self.holder_of(tenant, site, *ip, at)?)?;
            let is_visible = finding.sites.contains(site) || !self.has(Feature::OneNetwork);
            (is_visible && device.first_seen <= at.plus(DISCOVERY)).then(|| Member {
                role: Role::Reached,
                answered: *answered,
                ..Member::of(finding, device.id)
            })
        });
        members.collect()
    }

    /// All affected devices of a finding, sorted.
    #[must_use]
    pub fn devices_of(&self, finding: &Finding) -> Vec<DeviceId> {
        self.members_of(finding, Role::Affected).into_keys().collect()
    }

    /// The devices that a finding does not have yet.
    pub(super) fn newcomers(&self, known: Option<&Finding>, devices: &[DeviceId]) -> Vec<DeviceId> {
        let mut seen = BTreeSet::new();
        let is_new = |id: &DeviceId| {
            seen.insert(self.whole_of(*id))
                && !known.is_some_and(|known| self.involves(known, Role::Affected, *id))
        };
        devices.iter().copied().filter(is_new).collect()
    }

    /// The pending, unsuppressed findings above informational of each device, at some sites or at all.
    #[must_use]
    pub fn open_findings_by_device(
        &self,
        tenant: &TenantId,
        sites: Option<&[SiteId]>,
    ) -> BTreeMap<DeviceId, Vec<&Finding>> {
        let mut open = BTreeMap::<_, Vec<_>>::new();
        for finding in self.findings(tenant, None) {
            for device in self.open_devices(finding, sites) {
                open.entry(device).or_default().push(finding);
            }
        }
        open
    }

    /// The sorted devices for which a finding is open, as a caller limited to some sites sees it.
    /// An incident is also open for the hosts that the intruder has entered.
    pub fn open_devices(&self, finding: &Finding, sites: Option<&[SiteId]>) -> Vec<DeviceId> {
        if !finding.status.is_pending() || finding.severity == Severity::Informational {
            return Vec::new();
        }
        let part =
            sites.map_or(Some(Cow::Borrowed(finding)), |sites| self.finding_within(finding, sites));
        let Some(part) = part.filter(|part| self.status_of(part).is_pending()) else {
            return Vec::new();
        };
        let resolved = self.context_of(finding).and_then(|context| context.resolved_through);
        // A finding that was reopened by hand is open for all its devices.
        let resolved = resolved.filter(|through| *through < finding.last_seen);
        let members = self.members_of(&part, Role::Affected).into_iter();
        let open = members.filter(|(_, one)| Some(one.last_seen) > resolved).map(|(id, _)| id);
        let steps =
            if part.rule == RuleName::Incident { self.campaign_parts(&part) } else { Vec::new() };
        let entered = steps.iter().flat_map(|step| self.entered_by(step));
        Vec::from_iter(BTreeSet::from_iter(open.chain(entered)))
    }
}
