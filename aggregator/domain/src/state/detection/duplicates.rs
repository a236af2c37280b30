//! Moves findings to the homes of their devices, and resolves those that the home has too. Nobody
//! is notified. Since apply version 7.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;

use super::accumulate::title;
use super::alerts::AlertKey;
use super::context::Context;
use super::finding_devices::{Member, Role};
use super::findings::{Finding, Severity, Status};
use super::handling::Handling;
use super::intrusions::is_attack;
use super::reach::{UNRESOLVED_MAX, target};
use crate::correlate::{REFERENCES_MAX, catalogue, is_noticed};
use crate::state::inventory::copies::Folded;
use crate::state::inventory::plan::Realm;
use crate::state::storage::table::Entity;
use crate::state::{Entry, SensorTotals, State};

/// The member of a duplicate's `detail` that holds the ID of the finding that was kept.
pub(super) const DUPLICATE_OF: &str = "duplicate_of";

const SEEN_TWICE: &str = "several sensors saw the same hosts";

impl Folded {
    fn original(&self, id: DeviceId) -> DeviceId {
        self.originals.get(&id).copied().unwrap_or(id)
    }

    fn home(&self, id: DeviceId, site: &SiteId) -> Option<&SiteId> {
        self.homes.get(&(id, site.clone()))
    }
}

/// Whether a rule is about what hosts do, and not about a site's sensors or policies.
fn is_about_hosts(rule: &str) -> bool {
    is_noticed(rule)
        || is_attack(rule)
        || catalogue::find(rule).is_some_and(|one| one.is_behaviour())
}

impl State {
    /// Call this after the inventory has followed a change of homes.
    pub(in crate::state) fn fold_findings(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        folded: &Folded,
    ) {
        self.scratch.is_folding = true;
        let (all, mut kept) =
            (Vec::from_iter(self.findings(tenant, None).map(|one| one.id)), BTreeSet::new());
        for id in &all {
            kept.extend(self.fold_finding(entry, (tenant, *id), folded));
        }
        kept.extend(all.iter().filter(|id| self.review_reach(tenant, **id)));
        for id in &kept {
            self.review_incident(entry, tenant, *id);
        }
        let pending = self.findings(tenant, None).filter(|one| one.status.is_pending());
        let void = pending.filter(|one| self.rested_on_copies(one, folded));
        for cause in Vec::from_iter(void.map(|one| one.cause.clone())) {
            self.resolve_cause(&cause, SEEN_TWICE);
        }
        self.scratch.is_folding = false;
    }

    /// Leaves one finding for each act of a host that one sensor knew only by its address.
    pub(super) fn fold_identified(&mut self, entry: &mut Entry) {
        for (tenant, id) in std::mem::take(&mut self.scratch.identified) {
            let stays = self.device(&tenant, id).into_iter().flat_map(|row| &row.sites);
            for site in Vec::from_iter(stays.map(|here| here.site.clone())) {
                for rule in catalogue::CATALOGUE.iter().filter(|rule| rule.is_per_source()) {
                    self.fold_sources(entry, (&tenant, id), (rule.name, &site));
                }
            }
        }
    }

    /// Of one rule's findings about the members of a device, keeps the one that new signals reach.
    fn fold_sources(
        &mut self,
        entry: &mut Entry,
        (tenant, id): (&TenantId, DeviceId),
        (rule, site): (RuleName, &SiteId),
    ) {
        let keys = self.merged_ids(tenant, id);
        let keys = keys.map(|id| AlertKey::new(rule, Some(site.clone()), &id.to_string()));
        let keys = Vec::from_iter(keys.filter(|key| self.finding_of(tenant, key).is_some()));
        let Some((kept, others)) = keys.split_first() else { return };
        for key in others {
            let [known, duplicate] = [kept, key].map(|key| self.finding_of(tenant, key).cloned());
            let Some(duplicate) = duplicate.filter(|one| !one.detail.contains_key(DUPLICATE_OF))
            else {
                continue;
            };
            let devices = duplicate.devices.clone();
            self.scratch.is_folding = true;
            self.give_to_home(entry, duplicate, (kept, known), &devices);
            self.scratch.is_folding = false;
        }
    }

    fn rested_on_copies(&self, finding: &Finding, folded: &Folded) -> bool {
        let tenant = &finding.cause.tenant;
        match RuleName::find(&finding.rule) {
            Some(RuleName::Campaign) => {
                is_about_hosts(&finding.cause.subject) && !self.is_campaign(finding)
            }
            Some(RuleName::Incident) => {
                !folded.homes.is_empty() && self.incident_links(finding).nth(1).is_none()
            }
            _ if finding.cause.kind == "same-identity" => finding.devices.iter().any(|id| {
                let row = self.device(tenant, *id);
                let now = row.map(|row| self.judge_identity(row));
                (finding.sites.iter().any(|site| folded.home(*id, site).is_some())
                    || row.is_some_and(|row| self.is_passed_on(row)))
                    && !now.iter().flatten().any(|(_, one)| one.severity >= finding.severity)
            }),
            _ => false,
        }
    }

    /// Gives each device of a finding to the finding at its home. Returns the findings that took some.
    fn fold_finding(
        &mut self,
        entry: &mut Entry,
        (tenant, id): (&TenantId, FindingId),
        folded: &Folded,
    ) -> Vec<FindingId> {
        let finding = self
            .finding(tenant, id)
            .filter(|one| is_about_hosts(&one.rule) && !one.detail.contains_key(DUPLICATE_OF));
        let Some((finding, key)) = finding.and_then(|one| Some((one, AlertKey::of(one)?))) else {
            return Vec::new();
        };
        let Some(site) = &key.site else { return Vec::new() };
        let far = Realm { tenant, site };
        let mut by_home = BTreeMap::<_, Vec<_>>::new();
        for member in self.member_rows(finding, Role::Affected, DeviceId::default()) {
            let home = folded.home(member.device, site).unwrap_or(site);
            by_home.entry(home.clone()).or_default().push(member.device);
        }
        if by_home.is_empty() {
            // An outside host has no device, and its act belongs to its peer's home.
            let facts = self.context_of(finding).map(|context| &context.facts);
            let ends = facts.into_iter().flat_map(|facts| [facts.source, facts.peer]);
            let home = ends.flatten().find_map(|end| self.home_of_target(far, end.ip?));
            by_home.insert(home.unwrap_or_else(|| site.clone()), Vec::new());
        }
        let words = key.key.split(' ').map(|word| match word.parse() {
            Ok(id) if folded.originals.contains_key(&id) => self.whole_of(id).to_string(),
            _ => word.to_owned(),
        });
        let (words, is_whole) = (Vec::from_iter(words).join(" "), by_home.len() == 1);
        self.replace_copies(finding.clone(), folded);
        let mut kept = Vec::new();
        for (home, devices) in by_home {
            let moved = AlertKey { site: Some(home), key: words.clone(), ..key.clone() };
            let devices = Vec::from_iter(devices.into_iter().map(|id| folded.original(id)));
            let Some(finding) = self.finding(tenant, id).filter(|_| moved != key).cloned() else {
                continue;
            };
            kept.extend(match self.finding_of(tenant, &moved).cloned() {
                None if is_whole => Some(self.move_finding(finding, &moved)),
                known => self.give_to_home(entry, finding, (&moved, known), &devices),
            });
        }
        kept
    }

    /// Makes a finding name the originals of its copies, and their homes for those that it reached.
    fn replace_copies(&mut self, mut finding: Finding, folded: &Folded) {
        let rows = Role::ALL
            .iter()
            .flat_map(|role| self.member_rows(&finding, *role, DeviceId::default()));
        let changed = rows.filter_map(|row| {
            let home = row.site.as_ref().and_then(|site| folded.home(row.device, site));
            let site = home.filter(|_| row.role == Role::Reached).cloned().or(row.site.clone());
            let next = Member { device: folded.original(row.device), site, ..row.clone() };
            (next != *row).then(|| (row.key(), next))
        });
        let (keys, members): (Vec<_>, Vec<_>) = changed.unzip();
        self.tables.finding_members.remove(keys);
        members.into_iter().for_each(|member| self.add_member(member));
        let is_copy = |id: &DeviceId| folded.originals.contains_key(id);
        let names_copy = |context: &Context| {
            let ends = [context.facts.source, context.facts.peer];
            ends.iter().flatten().any(|end| end.device.as_ref().is_some_and(is_copy))
        };
        if self.context_of(&finding).is_some_and(names_copy)
            && let Some(Context { facts, .. }) =
                self.tables.finding_contexts.get_mut(&finding.cause)
        {
            for end in [&mut facts.source, &mut facts.peer].into_iter().flatten() {
                end.device = end.device.map(|id| folded.original(id));
            }
        }
        if finding.devices.iter().any(is_copy) {
            let (mut seen, all) = (BTreeSet::new(), finding.devices.iter());
            finding.devices =
                all.map(|id| folded.original(*id)).filter(|id| seen.insert(*id)).collect();
            self.revise(finding);
        }
    }

    /// The same finding under another key.
    fn rekeyed(finding: &Finding, key: &AlertKey) -> Finding {
        let mut next = Finding { cause: key.cause(&finding.cause.tenant), ..finding.clone() };
        if let Some((site, home)) = finding.sites.first().zip(key.site.as_ref()) {
            next.title = finding.title.replacen(&format!(" at {site}"), &format!(" at {home}"), 1);
            next.sites = vec![home.clone()];
            next.reach(finding.sites.iter().cloned());
        }
        next
    }

    /// Moves a finding that its home lacks. It keeps its ID, and with it its notes and work.
    fn move_finding(&mut self, finding: Finding, key: &AlertKey) -> FindingId {
        let next = Self::rekeyed(&finding, key);
        let context = Context { cause: next.cause.clone(), ..self.draft_context(&finding.cause) };
        self.tables.finding_contexts.remove([finding.cause.clone()]);
        self.tables.finding_contexts.insert(context);
        self.causes.remove(&finding.cause);
        self.causes.insert(next.cause.clone(), next.id);
        for member in self.take_members(&finding, |member| member.role == Role::Affected) {
            self.add_member(Member { site: key.site.clone(), ..member });
        }
        self.revise(next);
        finding.id
    }

    fn take_members(
        &mut self,
        finding: &Finding,
        is_taken: impl Fn(&Member) -> bool,
    ) -> Vec<Member> {
        let rows =
            Role::ALL.iter().flat_map(|role| self.member_rows(finding, *role, DeviceId::default()));
        let taken = Vec::from_iter(rows.filter(|row| is_taken(row)).cloned());
        self.tables.finding_members.remove(taken.iter().map(Entity::key));
        taken
    }

    /// Moves some devices to their home's finding, which is made if it is not `known`. A finding
    /// that has no other device becomes its duplicate.
    fn give_to_home(
        &mut self,
        entry: &mut Entry,
        mut finding: Finding,
        (key, known): (&AlertKey, Option<Finding>),
        devices: &[DeviceId],
    ) -> Option<FindingId> {
        let tenant = &finding.cause.tenant.clone();
        let mut home = match known {
            Some(known) => known,
            None => {
                let new = Finding { devices: Vec::new(), ..Self::rekeyed(&finding, key) };
                let id = self.put_finding(entry, new, false)?;
                self.finding(tenant, id)?.clone()
            }
        };
        let affected = self.member_rows(&finding, Role::Affected, DeviceId::default());
        let rest = affected.filter(|row| !devices.contains(&row.device)).count();
        let (mut own, mut context) =
            (self.draft_context(&finding.cause), self.draft_context(&home.cause));
        let newcomers = self.newcomers(Some(&home), devices);
        home.name_devices(&newcomers);
        context.device_count = context.device_count.saturating_add(newcomers.len() as u32);
        for member in self.take_members(&finding, |row| rest == 0 || devices.contains(&row.device))
        {
            let site =
                if member.role == Role::Affected { key.site.clone() } else { member.site.clone() };
            self.add_member(Member { finding: home.id, site, ..member });
        }
        own.device_count = rest as u32;
        finding.devices.retain(|id| rest > 0 && !devices.contains(id));
        if rest == 0 {
            self.take_duplicate(&mut home, &mut context, &finding, &mut own);
            finding.sites.truncate(1);
            finding.detail.insert(DUPLICATE_OF.to_owned(), home.id.to_string());
            if finding.status.is_pending() {
                finding.status = Status::Resolved;
                finding.detail.insert("closed".to_owned(), SEEN_TWICE.to_owned());
            }
        }
        let id = home.id;
        for (mut one, context) in [(finding, own), (home, context)] {
            let key =
                AlertKey::of(&one).filter(|key| key.key.is_empty() && context.device_count > 0);
            if let Some((key, rule)) =
                key.zip(catalogue::find(&one.rule).filter(|_| is_noticed(&one.rule)))
            {
                one.title = title(rule, &key, &context);
            }
            self.tables.finding_contexts.insert(context);
            self.revise(one);
        }
        Some(id)
    }

    /// Adds what a duplicate has seen and what people decided about it. The home's sensor knows the
    /// host best, so its severity stays.
    fn take_duplicate(
        &mut self,
        home: &mut Finding,
        context: &mut Context,
        duplicate: &Finding,
        own: &mut Context,
    ) {
        let has_gone_on = duplicate.last_seen.since(home.last_seen) > SensorTotals::CLOCK_ERROR;
        if duplicate.status.is_pending()
            && (home.status == Status::Open || home.status == Status::Resolved && has_gone_on)
        {
            home.status = duplicate.status;
        }
        home.count = home.count.max(duplicate.count);
        home.first_seen = home.first_seen.min(duplicate.first_seen);
        home.last_seen = home.last_seen.max(duplicate.last_seen);
        home.reach(duplicate.sites.iter().cloned());
        home.evidence.extend(duplicate.evidence.first());
        home.evidence.sort_unstable();
        home.evidence.dedup();
        home.evidence.truncate(REFERENCES_MAX);
        if home.assignee.is_empty() {
            home.assignee.clone_from(&duplicate.assignee);
        }
        self.take_notes(home, duplicate);
        if let Some(theirs) = self.handling(duplicate).filter(|one| one.verdict.is_some()) {
            let new = Handling { finding: home.id, resolved_at: None, ..theirs.clone() };
            let known = self.handling(home).cloned().unwrap_or(new);
            self.tables
                .handlings
                .insert(Handling { verdict: known.verdict.or(theirs.verdict), ..known });
        }
        context.signals.take_in(&std::mem::take(&mut own.signals));
        let intervals = std::mem::take(&mut own.intervals);
        if home.severity > Severity::Low && context.intervals.is_empty() {
            context.intervals = intervals;
        }
        let room = UNRESOLVED_MAX.saturating_sub(context.unresolved.len());
        for (ip, answered) in std::mem::take(&mut own.unresolved).into_iter().take(room) {
            *context.unresolved.entry(ip).or_default() |= answered;
        }
        let incident = self.incident_of(duplicate).map(|incident| incident.id);
        self.unlink(duplicate);
        if let Some(incident) = incident.filter(|_| self.incident_of(home).is_none()) {
            self.link(&home.cause.tenant, incident, home.id);
        }
    }

    /// Names the sites that an act has reached by the present homes of its targets. Returns whether they changed.
    fn review_reach(&mut self, tenant: &TenantId, id: FindingId) -> bool {
        let finding = self.finding(tenant, id).filter(|one| !one.detail.contains_key(DUPLICATE_OF));
        let Some((finding, context)) = finding.and_then(|one| Some((one, self.context_of(one)?)))
        else {
            return false;
        };
        let ([home, former @ ..], Some(_)) = (&finding.sites[..], AlertKey::of(finding)) else {
            return false;
        };
        let members = self.member_rows(finding, Role::Reached, DeviceId::default());
        let mut reached = BTreeSet::from_iter(members.filter_map(|member| member.site.clone()));
        for ip in context.unresolved.keys().chain(&target(&finding.rule, &context.facts)) {
            let seen_from = |site| self.home_of_target(Realm { tenant, site }, *ip);
            match seen_from(home).filter(|site| site != home) {
                Some(site) => _ = reached.insert(site),
                None => reached.extend(former.iter().filter_map(seen_from)),
            }
        }
        let mut next = Finding { sites: vec![home.clone()], ..finding.clone() };
        next.reach(reached);
        let has_changed = next.sites != finding.sites;
        if has_changed {
            self.revise(next);
        }
        has_changed
    }
}
