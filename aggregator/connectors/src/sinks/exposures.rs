//! Compares a tenant's exposures with those that the change feed has announced.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::Hasher;
use std::ops::Deref;
use std::sync::{Arc, Mutex, PoisonError};

use siphasher::sip::SipHasher13;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::state::detection::announced::{Announced, ExposureDelta, NewExposure, Unit};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::{State, Stored};
use wardmesh_inventory::cmms::keys;
use wardmesh_inventory::cmms::units::{Inputs, Units};
use wardmesh_vulnerabilities::exposures::{
    Assessed, Catalogue, Equipment, Matcher, Rated, Standing, Urgency,
};

/// The limits of one message. Further units go into further messages; the advisory lists further CVEs.
const UNITS_MAX: usize = 64;
const CVES_MAX: usize = 32;

/// Messages in one command, about 3 kB each.
const COMMAND_MAX: usize = 64;

/// A stored exposure has no field for its urgency, so that begins its remedy.
const URGENCY_END: &str = " action: ";

/// The urgency and the remedy of an announced exposure. Those of releases before 0.6.0 have no urgency.
pub(super) fn split_remedy(exposure: &NewExposure) -> (Option<Urgency>, Option<&str>) {
    let remedy = exposure.remedy.as_deref();
    let stated = [Urgency::Now, Urgency::Soon, Urgency::Routine].into_iter().find_map(|urgency| {
        let rest = remedy?.strip_prefix(urgency.as_str())?.strip_prefix(URGENCY_END)?;
        Some((Some(urgency), Some(rest).filter(|text| !text.is_empty())))
    });
    stated.unwrap_or((None, remedy))
}

/// Each tenant's exposures at its latest assessment, with their first units.
#[derive(Clone, Default)]
pub struct Current(Arc<Mutex<BTreeMap<TenantId, Arc<[NewExposure]>>>>);

impl Current {
    pub(super) fn of(&self, tenant: &TenantId) -> Arc<[NewExposure]> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .get(tenant)
            .cloned()
            .unwrap_or_default()
    }
}

/// The commands that bring the feed up to date. It also updates `current`.
pub fn differences<S: Deref<Target = State>>(
    state: impl Fn() -> S,
    catalogue: &Catalogue,
    tenant: &TenantId,
    current: &Current,
) -> Vec<ExposureDelta> {
    let rows: Vec<_> =
        Announced::all(&state()).filter(|row| row.tenant == *tenant).cloned().collect();
    let mut comparison = Comparison::default();
    for row in rows {
        comparison.unmatched.entry(row.group).or_default().extend(row.units);
    }
    let treatments = state().treatments();
    let matcher = Matcher::new(catalogue, &treatments);
    let devices = catalogue.advisory(0).map(|_| State::scan_devices(&state, tenant));
    for device in devices.into_iter().flatten().filter(|device| device.is_counted()) {
        let assessed = matcher.assess(&device);
        for rated in entries(&assessed) {
            for presence in &device.sites {
                let unit = hash(&[&device.id.0.0.to_le_bytes()]);
                comparison.note(
                    &assessed,
                    &rated,
                    Some(&presence.site),
                    (unit, Unit::Seen(device.id)),
                );
            }
        }
    }
    let inputs = Inputs::of(&state(), tenant);
    let units = match Units::of(&inputs) {
        Ok(units) => units,
        Err(cause) => {
            tracing::error!(%tenant, %cause, "changes of exposures are not announced");
            return Vec::new();
        }
    };
    let is_unseen = |device: Option<_>| {
        device.is_none_or(|id| {
            let state = state();
            state.device(tenant, state.whole_of(id)).is_none()
        })
    };
    for listed in units.all().iter().filter(|listed| is_unseen(listed.device)) {
        let entry = listed.first_entry();
        let unit = hash(&[entry.list.as_bytes(), entry.locator.key.as_bytes()]);
        let unseen = listed.unseen();
        let assessed = matcher.assess_equipment(tenant, Equipment::Unseen(&unseen));
        for rated in entries(&assessed) {
            comparison.note(
                &assessed,
                &rated,
                listed.site.as_ref(),
                (unit, Unit::Listed(keys::shown(&unseen.key, &unseen.listed))),
            );
        }
    }
    let all = comparison.current.values().cloned().collect();
    current.0.lock().unwrap_or_else(PoisonError::into_inner).insert(tenant.clone(), all);
    comparison.finish()
}

/// The exposures to announce. The most severe stands for a software with many CVEs.
fn entries<'a>(assessed: &'a Assessed<'_>) -> Vec<Rated<'a>> {
    let (mut all, mut entries) = (assessed.leading(), Vec::<Rated<'_>>::new());
    all.retain(|one| severity(one).is_some());
    all.sort_by_key(|one| Reverse((severity(one), assessed.rank(one, 1_000))));
    for one in all {
        if !one.part.is_folded || !entries.iter().any(|other| std::ptr::eq(other.part, one.part)) {
            entries.push(one);
        }
    }
    entries
}

#[derive(Default)]
struct Comparison {
    /// Announced units that have not been found exposed yet, by group.
    unmatched: HashMap<u64, HashSet<u64>>,
    current: BTreeMap<u64, NewExposure>,
    began: BTreeMap<u64, NewExposure>,
    /// The highest urgency among the new units of each group.
    urgencies: HashMap<u64, Urgency>,
}

impl Comparison {
    fn note(
        &mut self,
        assessed: &Assessed<'_>,
        rated: &Rated<'_>,
        site: Option<&SiteId>,
        unit: (u64, Unit),
    ) {
        let Some(severity) = severity(rated) else { return };
        let (advisory, part, standing) =
            (&rated.advisory.notice.id, rated.part, rated.standing.as_str());
        let (all, exploited) = part.counts();
        // A change in any of these is news, such as a vulnerability that becomes known exploited.
        let (subject, grade) = match (part.is_folded, rated.hit.is_exploited) {
            (true, _) => (&part.label(), &format!("{} {exploited}", severity.as_str())[..]),
            (false, true) => (advisory, "exploited"),
            (false, false) => (advisory, severity.as_str()),
        };
        let name = &part.software.installed.name;
        let group = [subject.as_str(), name, site.map_or("", SiteId::as_str), standing, grade];
        let group = hash(&group.map(str::as_bytes));
        let exposure = self.current.entry(group).or_insert_with(|| {
            let matched = rated.matched();
            let mut exposure = NewExposure {
                advisory: advisory.clone(),
                product: name.clone(),
                site: site.cloned(),
                severity,
                standing: standing.to_owned(),
                cves: matched.cves.iter().take(CVES_MAX).cloned().collect(),
                is_exploited: rated.hit.is_exploited,
                remedy: assessed.advised_update(rated).or_else(|| matched.remedy.clone()),
                units: Vec::new(),
            };
            if part.is_folded {
                let mut siblings: Vec<_> = assessed.siblings(rated).collect();
                siblings
                    .sort_by_key(|one| Reverse((one.hit.is_exploited, assessed.rank(one, 1_000))));
                exposure.cves = siblings
                    .iter()
                    .flat_map(|one| &one.advisory.notice.cves)
                    .take(CVES_MAX)
                    .cloned()
                    .collect();
                exposure.product =
                    format!("{} ({all} CVEs, {exploited} known exploited)", part.label());
            }
            exposure
        });
        if exposure.units.len() < UNITS_MAX {
            exposure.units.push(unit.clone());
        }
        if !self.unmatched.get_mut(&group).is_some_and(|units| units.remove(&unit.0)) {
            if let Some(urgency) = assessed.product_urgency(rated) {
                let known = self.urgencies.entry(group).or_insert(urgency);
                *known = urgency.min(*known);
            }
            self.began
                .entry(group)
                .or_insert_with(|| NewExposure { units: Vec::new(), ..exposure.clone() })
                .units
                .push(unit);
        }
    }

    fn finish(self) -> Vec<ExposureDelta> {
        let (mut began, mut ended) = (Vec::new(), Vec::new());
        for (group, mut exposure) in self.began {
            let units = std::mem::take(&mut exposure.units);
            if let Some(urgency) = self.urgencies.get(&group) {
                let remedy = exposure.remedy.unwrap_or_default();
                exposure.remedy = Some(format!("{}{URGENCY_END}{remedy}", urgency.as_str()));
            }
            began.extend(
                units.chunks(UNITS_MAX).map(|units| {
                    (group, NewExposure { units: units.to_vec(), ..exposure.clone() })
                }),
            );
        }
        for (group, units) in self.unmatched {
            ended.extend(
                Vec::from_iter(units).chunks(8 * UNITS_MAX).map(|units| (group, units.to_vec())),
            );
        }
        let began = began
            .chunks(COMMAND_MAX)
            .map(|part| ExposureDelta { began: part.to_vec(), ended: Vec::new() });
        let ended = ended
            .chunks(COMMAND_MAX)
            .map(|part| ExposureDelta { began: Vec::new(), ended: part.to_vec() });
        began.chain(ended).collect()
    }
}

/// The CVSS rating, or critical if known exploited; one step lower while the version is unconfirmed.
fn severity(rated: &Rated<'_>) -> Option<Severity> {
    use Severity::{Critical, High, Low, Medium};
    let (affected, likely) = match rated.hit.cvss {
        _ if rated.hit.is_exploited => (Critical, High),
        Some(90..) => (Critical, High),
        Some(70..) => (High, Medium),
        Some(40..) | None => (Medium, Low),
        Some(_) => (Low, Low),
    };
    match rated.standing {
        Standing::Affected => Some(affected),
        Standing::Likely => Some(likely),
        _ => None,
    }
}

/// Results are stored: changing this function announces every exposure again.
fn hash(parts: &[&[u8]]) -> u64 {
    let mut hasher = SipHasher13::new();
    for part in parts {
        hasher.write(part);
        hasher.write(&[0]);
    }
    hasher.finish()
}
