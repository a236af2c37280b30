//! Combines the matches of a device's products with its dispositions and criticality.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::ModelSupport;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Field, Lifecycle};
use wardmesh_domain::state::inventory::unseen::site_or_placeholder;
use wardmesh_domain::state::vulnerabilities::device_dispositions::{Remedy, Treatment, Treatments};
use wardmesh_domain::state::vulnerabilities::dispositions::{Disposition, Target};
use wardmesh_domain::state::vulnerabilities::recalls::Recall;
use wardmesh_inventory::cmms::units::{Firmware, ListedVersions};
use wardmesh_inventory::cmms::unseen::Unseen;

use super::advice::Update;
use super::assessment::Assessment;
use super::coverage::{Checked, Feeds, Gap};
use super::part::{Hit, Part};
use super::priority::{self, Rank};
use super::reach::{Offered, Reach};
use super::scanned::Target as ScanTarget;
use super::software::device;
use super::{
    Advised, Catalogue, Exposure, Match, Priority, Sightings, Software, Standing, Term, Urgency,
    flaws,
};

/// A retired device stays in the rankings for this time after it was last seen.
const RETIRED_AFTER: Duration = Duration::from_hours(30 * 24);

/// Begins the advisory ID of a disposition that covers all flaws of the software whose name follows.
pub const SOFTWARE_PREFIX: &str = "software:";

static NOTHING: LazyLock<Arc<Assessment>> = LazyLock::new(Arc::default);

/// Dispositions with the positions of their advisories, the latest last.
type Shared<'a> = Vec<(u32, &'a Disposition)>;

/// Finds the exposures of devices. Cheap to create: the catalogue caches the matching.
pub struct Matcher<'a> {
    catalogue: &'a Catalogue,
    treatments: &'a Treatments,
    /// The dispositions for models, CMMS entries and virtual patches: those for whole software first, the latest last.
    shared: OnceLock<Vec<&'a Disposition>>,
    /// Those that concern an assessment, by its address. The entry keeps that address in use.
    relevant: Mutex<HashMap<usize, Relevant<'a>>>,
}

type Relevant<'a> = (Arc<Assessment>, Arc<Shared<'a>>);

/// A device, or listed equipment without one.
#[derive(Clone, Copy, Debug)]
pub enum Equipment<'a> {
    Seen(&'a Device),
    Unseen(&'a Unseen),
}

/// The exposures and recalls of one piece of equipment.
pub struct Assessed<'a> {
    pub(super) catalogue: &'a Catalogue,
    pub equipment: Equipment<'a>,
    pub(super) assessment: Arc<Assessment>,
    /// The disposition of each advisory that has one, and its target unless that is the device.
    pub(super) treated: BTreeMap<u32, (&'a Treatment, Option<&'a Target>)>,
    /// The advisories whose recorded fix later evidence contradicts.
    reopened: Vec<u32>,
    pub(super) offered: Offered,
    /// It is retired and not seen, so it has no exposures.
    pub is_retired: bool,
    /// If its lists differ: the time of the latest import or answer behind its listed firmware.
    pub listed_since: Option<Timestamp>,
}

/// An exposure after dispositions.
#[derive(Clone, Copy, Debug)]
pub struct Rated<'a> {
    pub advisory: &'a Advised,
    pub part: &'a Part,
    pub hit: &'a Hit,
    pub standing: Standing,
    pub treatment: Option<&'a Treatment>,
    pub target: Option<&'a Target>,
}

impl<'a> Rated<'a> {
    pub fn matched(&self) -> Cow<'a, Match> {
        self.part.matched(self.advisory, self.hit)
    }

    /// The first of its known exploited CVEs.
    pub(crate) fn exploited_cve(&self) -> Option<&'a String> {
        let all =
            self.hit.as_stated().map_or(&self.advisory.exploited, |matched| &matched.exploited);
        all.first().filter(|_| self.hit.is_exploited)
    }

    /// Whether a later version is outside the affected ones, so that its version shows when it is mended.
    pub fn is_outdated(&self) -> bool {
        self.fixed_version().is_some() || self.hit.as_stated().is_some_and(|one| one.is_bounded)
    }

    /// The version that removes it. For a CVE record, that is the one which removes all of its software's.
    pub fn fixed_version(&self) -> Option<&'a String> {
        self.part.fix_of(self.hit)
    }
}

/// All that matching and ranking read from a piece of equipment.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Traits {
    signature: Vec<u8>,
    offered: Offered,
    /// `None` for listed equipment, whose class may follow from its model.
    criticality: Option<u16>,
    /// The labels that decide the criticality of listed equipment.
    listed: [Option<String>; 3],
}

/// All that dispositions, scans, other lists and retirement read from a piece of equipment.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Placement {
    pub(crate) unit: Option<DeviceId>,
    /// The other entries of a listed unit.
    pub(crate) aliases: Vec<DeviceId>,
    pub(crate) sites: Vec<SiteId>,
    /// The scans of the device and its parts, at its sites.
    pub(crate) scanned: Vec<ScanTarget>,
    pub(crate) versions: Option<ListedVersions>,
    /// `None` leaves it to the matcher to read them, if it needs them.
    pub(crate) sightings: Option<Sightings>,
    pub(crate) is_retired: bool,
}

impl<'a> Equipment<'a> {
    /// A device, or the listed equipment that it stands in for.
    pub fn of(device: &'a Device, unseen: Option<&'a Unseen>) -> Self {
        unseen.map_or(Self::Seen(device), Self::Unseen)
    }

    /// The versions that the equipment lists suggest for it. `parts` has the members of a merged device.
    pub fn listed_versions(self, lists: &Firmware, parts: &[DeviceId]) -> Option<ListedVersions> {
        let seen = if let Self::Seen(device) = self { Some(device) } else { None };
        lists.versions(self.id(), seen, parts)
    }

    pub fn traits(self) -> Traits {
        match self {
            Self::Seen(seen) => Traits {
                signature: device::signature(seen),
                offered: Offered::of(seen),
                criticality: Some(priority::critical(seen).weight),
                listed: Default::default(),
            },
            Self::Unseen(Unseen { listed, .. }) => Traits {
                signature: device::listed_signature(listed),
                offered: Offered::default(),
                criticality: None,
                listed: [Field::LifeSupport, Field::Criticality, Field::Class]
                    .map(|field| listed.value(field).map(str::to_owned)),
            },
        }
    }

    pub(crate) fn placement(self, now: Timestamp) -> Placement {
        let retired = Lifecycle::Retired.as_str();
        let is_retired = match self {
            Self::Seen(device) => {
                device.is_at_retired_site()
                    || now.since(device.last_seen) > RETIRED_AFTER && device.lifecycle() == retired
            }
            Self::Unseen(unseen) => unseen.is_at_retired_site || !unseen.listed.is_in_service(),
        };
        let aliases = self.unseen().map(|unseen| unseen.aliases.clone()).unwrap_or_default();
        Placement {
            unit: Some(self.id()),
            aliases,
            sites: self.sites(),
            scanned: Vec::new(),
            versions: None,
            sightings: None,
            is_retired,
        }
    }

    pub const fn unseen(self) -> Option<&'a Unseen> {
        match self {
            Self::Seen(_) => None,
            Self::Unseen(unseen) => Some(unseen),
        }
    }

    /// The ID that users see.
    pub fn reference(self) -> String {
        self.unseen().map_or_else(|| self.id().to_string(), Unseen::reference)
    }

    /// The sites in the keys of its scans.
    pub(crate) fn scan_sites(self) -> Vec<SiteId> {
        match self {
            Self::Seen(_) => self.sites(),
            Self::Unseen(unseen) => Vec::from_iter(site_or_placeholder(unseen.site.as_ref())),
        }
    }

    pub const fn id(self) -> DeviceId {
        match self {
            Self::Seen(device) => device.id,
            Self::Unseen(unseen) => unseen.id,
        }
    }

    pub fn sites(self) -> Vec<SiteId> {
        match self {
            Self::Seen(device) => device.present_sites().cloned().collect(),
            Self::Unseen(unseen) => unseen.site.iter().cloned().collect(),
        }
    }
}

fn software_of(treatment: &Treatment) -> Option<&str> {
    treatment.treat.advisory.strip_prefix(SOFTWARE_PREFIX)
}

impl<'a> Matcher<'a> {
    /// Matches against a catalogue and applies dispositions.
    #[must_use]
    pub fn new(catalogue: &'a Catalogue, treatments: &'a Treatments) -> Self {
        Self { catalogue, treatments, shared: OnceLock::new(), relevant: Mutex::default() }
    }

    pub fn assess<'d>(&self, device: &'d Device) -> Assessed<'d>
    where
        'a: 'd,
    {
        self.assess_equipment(&device.tenant, Equipment::Seen(device))
    }

    /// A device's own disposition comes first, then the latest that covers it.
    pub fn assess_equipment<'d>(&self, tenant: &TenantId, equipment: Equipment<'d>) -> Assessed<'d>
    where
        'a: 'd,
    {
        let (mut placement, id) = (equipment.placement(self.treatments.at()), equipment.id());
        let parts = self.treatments.parts_of(tenant, id);
        if !self.catalogue.scans.is_empty() {
            let mut ids = [&[id], parts].concat();
            ids.sort_unstable();
            let sites = equipment.scan_sites();
            placement.scanned =
                ids.iter().flat_map(|id| sites.iter().map(|site| (*id, site.clone()))).collect();
        }
        let firmware = &self.catalogue.firmware;
        placement.versions = equipment.listed_versions(firmware, parts);
        let listed_since = firmware.ruling(id, parts).map(|ruling| ruling.since);
        Assessed { listed_since, ..self.assess_placed(tenant, equipment, &placement) }
    }

    pub(crate) fn assess_placed<'d>(
        &self,
        tenant: &TenantId,
        equipment: Equipment<'d>,
        placement: &Placement,
    ) -> Assessed<'d>
    where
        'a: 'd,
    {
        let &Placement {
            unit, ref aliases, ref sites, ref scanned, ref versions, is_retired, ..
        } = placement;
        let catalogue = self.catalogue;
        let offered = match equipment {
            Equipment::Seen(device) => Offered::of(device),
            Equipment::Unseen(_) => Offered::default(),
        };
        let assess = |software: &[Software]| {
            catalogue.with_scans(catalogue.assess(software, versions.as_ref()), scanned)
        };
        let assessment = match equipment {
            _ if is_retired => Arc::clone(&NOTHING),
            Equipment::Seen(device) => assess(&catalogue.software_of(device)),
            Equipment::Unseen(unseen) => assess(&catalogue.software_of_listed(&unseen.listed)),
        };
        let covers = |row: &Disposition| {
            let is_target = match &row.target {
                Target::Model(model) => assessment.is_of(catalogue, &row.id, model),
                Target::Entry(id) => Some(*id) == unit || aliases.contains(id),
                Target::Patch((_, devices)) => {
                    unit.is_some_and(|id| devices.binary_search(&id).is_ok())
                }
            };
            row.treatment.tenant == *tenant
                && is_target
                && row.site.as_ref().is_none_or(|site| sites.contains(site))
        };
        let mut treated = BTreeMap::new();
        let mut reopened = Vec::new();
        if assessment.has_hits() {
            let shared = self.shared_for(&assessment);
            let shared = shared.iter().flat_map(|rows| rows.iter()).filter(|(_, row)| covers(row));
            let mut all =
                Vec::from_iter(shared.map(|(at, row)| (*at, (&row.treatment, Some(&row.target)))));
            let mut own = unit.map(|id| self.treatments.of_device(tenant, id)).unwrap_or_default();
            own.sort_by_key(|one| software_of(one).is_none());
            for one in own {
                all.extend(self.covered(one, &assessment).into_iter().map(|at| (at, (one, None))));
            }
            let sightings = LazyCell::new(|| {
                placement.sightings.clone().unwrap_or_else(|| Sightings::of(equipment))
            });
            for (at, (treatment, target)) in all {
                let is_contradicted = treatment.treat.remedy == Some(Remedy::Fixed)
                    && self.is_contradicted(
                        &assessment,
                        at,
                        (treatment, target),
                        &sightings,
                        scanned,
                    );
                if is_contradicted {
                    reopened.push(at);
                } else {
                    treated.insert(at, (treatment, target));
                }
            }
            flaws::share(&assessment.links, &mut treated);
        }
        Assessed {
            catalogue,
            equipment,
            assessment,
            treated,
            reopened,
            offered,
            is_retired,
            listed_since: None,
        }
    }

    /// Whether evidence that came after a recorded fix says that the equipment has the flaw.
    fn is_contradicted(
        &self,
        assessment: &Assessment,
        advisory: u32,
        (fix, target): (&Treatment, Option<&Target>),
        sightings: &Sightings,
        scanned: &[ScanTarget],
    ) -> bool {
        let Some((part, hit)) = assessment.find(advisory) else { return false };
        let part = &assessment.parts[part];
        let hit = &part.hits[hit];
        let advised = &self.catalogue.advisories[advisory as usize];
        let is_new = matches!(target, Some(Target::Model(_))) && sightings.appeared_after(fix.at);
        let reports_again = || {
            let version = &part.matched(advised, hit).version;
            version.as_ref().is_some_and(|version| sightings.reported_after(version, fix.at))
        };
        hit.standing.is_open()
            && (is_new
                || hit.standing == Standing::Affected && reports_again()
                || self.catalogue.scans.has_confirmed_since(scanned, &advised.notice.id, fix.at))
    }

    /// The position of the advisory with an ID.
    pub fn position(&self, id: &str) -> Option<u32> {
        self.catalogue.find(id).map(|(at, _)| at)
    }

    /// The advisories of an assessment for which a disposition is in force.
    /// One for a whole software leaves out the flaws that were imported after it.
    fn covered(&self, treatment: &Treatment, assessment: &Assessment) -> Vec<u32> {
        let mut all: Vec<_> = match software_of(treatment) {
            Some(name) => {
                let parts = assessment
                    .parts
                    .iter()
                    .enumerate()
                    .filter(|(_, part)| part.software.installed.name == name);
                let hits = parts.flat_map(|(at, part)| {
                    part.hits.iter().filter(move |hit| !assessment.is_shadowed(at, hit))
                });
                hits.map(|hit| hit.advisory).collect()
            }
            None => Vec::from_iter(
                self.position(&treatment.treat.advisory)
                    .filter(|at| assessment.find(*at).is_some()),
            ),
        };
        all.retain(|at| {
            self.treatments.holds(treatment, self.catalogue.advisories[*at as usize].since)
        });
        all
    }

    fn shared_for(&self, assessment: &Arc<Assessment>) -> Option<Arc<Shared<'a>>> {
        let all = self.shared.get_or_init(|| {
            let mut rows: Vec<_> = self.treatments.shared().collect();
            rows.sort_by_key(|row| (software_of(&row.treatment).is_none(), row.treatment.at));
            rows
        });
        all.first()?;
        let mut relevant = self.relevant.lock();
        let (_, rows) = relevant.entry(Arc::as_ptr(assessment).addr()).or_insert_with(|| {
            let rows = all.iter().flat_map(|row| {
                self.covered(&row.treatment, assessment).into_iter().map(move |at| (at, *row))
            });
            (Arc::clone(assessment), Arc::new(rows.collect()))
        });
        Some(Arc::clone(rows))
    }

    /// A device's exposures, by the position of their advisories.
    pub fn exposures(&mut self, device: &Device) -> BTreeMap<usize, Exposure<'a>> {
        let (catalogue, assessed) = (self.catalogue, self.assess(device));
        let exposures = assessed.exposures().filter_map(|rated| {
            let Match { advisory: at, product, installed, version, reason, .. } =
                rated.matched().into_owned();
            let advisory = &catalogue.advisories[at];
            let (standing, treatment, priority) =
                (rated.standing, rated.treatment.cloned(), assessed.priority(&rated));
            let advised = advisory.listed_product(product)?;
            Some((
                at,
                Exposure {
                    advisory,
                    advised,
                    installed,
                    version,
                    standing,
                    reason,
                    treatment,
                    priority,
                },
            ))
        });
        exposures.collect()
    }
}

impl Assessed<'_> {
    fn rate(&self, (part, hit): (usize, usize)) -> Rated<'_> {
        let part = &self.assessment.parts[part];
        let hit = &part.hits[hit];
        let treated = self.treated.get(&hit.advisory);
        let (treatment, target) = (treated.map(|one| one.0), treated.and_then(|one| one.1));
        let remedy = treatment.and_then(|one| one.treat.remedy);
        let standing = remedy.map_or(hit.standing, |remedy| hit.standing.after(remedy));
        Rated {
            advisory: &self.catalogue.advisories[hit.advisory as usize],
            part,
            hit,
            standing,
            treatment,
            target,
        }
    }

    fn of_part(&self, at: usize) -> impl Iterator<Item = Rated<'_>> {
        let hits = self.assessment.parts[at].hits.iter().enumerate();
        hits.filter(move |(_, hit)| !self.assessment.is_shadowed(at, hit))
            .map(move |(hit, _)| self.rate((at, hit)))
    }

    /// All exposures, by software. There may be thousands.
    pub fn exposures(&self) -> impl Iterator<Item = Rated<'_>> {
        (0..self.assessment.parts.len()).flat_map(|at| self.of_part(at))
    }

    /// The exposure to the advisory at a position.
    pub fn exposure(&self, advisory: u32) -> Option<Rated<'_>> {
        self.assessment.find(advisory).map(|positions| self.rate(positions))
    }

    /// The exposures of the same software as another one.
    pub fn siblings(&self, one: &Rated<'_>) -> impl Iterator<Item = Rated<'_>> {
        let own = self.assessment.parts.iter().position(|part| std::ptr::eq(&**part, one.part));
        own.into_iter().flat_map(|at| self.of_part(at))
    }

    /// The exposures that can decide a score, by software: of a folded one, only the treated ones and the strongest of each kind.
    pub fn leading(&self) -> Vec<Rated<'_>> {
        let mut leading = Vec::new();
        for (at, part) in self.assessment.parts.iter().enumerate() {
            if !part.is_folded {
                leading.extend(self.of_part(at));
                continue;
            }
            let is_open = |hit: &u32| {
                let hit = &part.hits[*hit as usize];
                !self.treated.contains_key(&hit.advisory) && !self.assessment.is_shadowed(at, hit)
            };
            let strongest = part.buckets.iter().filter_map(|bucket| {
                Some(bucket.strongest)
                    .filter(is_open)
                    .or_else(|| part.strongest(bucket.hits.iter().copied().filter(is_open)))
            });
            let treated =
                self.treated.keys().filter_map(|advisory| self.assessment.find(*advisory));
            let all = strongest
                .map(|hit| (at, hit as usize))
                .chain(treated.filter(|(own, _)| *own == at));
            leading.extend(all.map(|positions| self.rate(positions)));
        }
        leading
    }

    /// Whether an exposure is open although a fix was recorded, because later evidence contradicts that.
    pub fn is_reopened(&self, exposure: &Rated<'_>) -> bool {
        exposure.treatment.is_none() && self.reopened.contains(&exposure.hit.advisory)
    }

    /// Whether the row of an advisory already stands for an exposure's flaw. Tables leave such a row out.
    pub fn is_repeat(&self, exposure: &Rated<'_>) -> bool {
        self.assessment.is_repeat(exposure.hit)
    }

    /// The checked update for the flaws of one of its products.
    pub fn update(&self, product: &str) -> Option<Arc<Update>> {
        self.assessment.update(self.catalogue, product)
    }

    pub(crate) fn advisory_id(&self, position: u32) -> &str {
        &self.catalogue.advisories[position as usize].notice.id
    }

    /// The end of support that was entered for its model.
    pub fn model_support(&self) -> Option<&ModelSupport> {
        self.catalogue.support_of(&self.assessment)
    }

    /// Its software, each with the reason that it could not be checked.
    pub fn software(&self, current: Feeds) -> impl Iterator<Item = (&Software, Option<Gap>)> {
        self.assessment.software.iter().map(move |(one, check)| (&**one, check.gap(current)))
    }

    /// The versions on which its sources disagree, in words.
    pub fn conflicts(&self) -> Vec<String> {
        let own = self.assessment.own().filter_map(Software::describe_conflict);
        let mut all: Vec<_> = own.collect();
        all.dedup();
        all
    }

    /// For a unit without firmware: the versions of its model's unjoined rows, in words.
    pub fn listed_firmware(&self) -> Option<String> {
        self.assessment.own().find_map(Software::describe_listed)
    }

    /// The name and version of each software, one to a line.
    pub fn software_titles(&self) -> &str {
        self.assessment.titles()
    }

    /// `current` has the feeds that are complete and recent.
    pub fn checked(&self, current: Feeds) -> Checked {
        self.assessment.checked(current)
    }

    pub fn rank(&self, exposure: &Rated<'_>, criticality: u16) -> Rank {
        Rank::of(exposure.standing, exposure.hit, self.offered, criticality)
    }

    pub fn reach(&self, exposure: &Rated<'_>) -> Reach {
        self.offered.reach(exposure.hit.access)
    }

    /// The IDs of the SBOMs that describe it.
    pub fn sboms(&self) -> impl Iterator<Item = String> {
        self.assessment.sboms.iter().map(|at| self.catalogue.sboms[*at].sbom.model.id())
    }

    /// Why it was not fully checked, in words.
    pub fn limits(&self, current: Feeds) -> Option<String> {
        self.checked(current).gap().map(|gap| format!("Not fully checked: {}", gap.in_words()))
    }

    /// The recalls that name the product, open or not.
    pub fn recalls(&self) -> impl Iterator<Item = &Recall> {
        self.assessment.recalls.iter().map(|at| &self.catalogue.recalls[*at].recall)
    }

    pub fn priority(&self, exposure: &Rated<'_>) -> Priority {
        Priority::of(exposure, self.offered, self.criticality())
    }

    /// `None` unless the exposure is open.
    pub fn urgency(&self, exposure: &Rated<'_>) -> Option<Urgency> {
        let urgency = || {
            Urgency::of(
                (exposure.advisory, exposure.hit),
                self.reach(exposure),
                self.criticality().weight,
            )
        };
        exposure.standing.is_open().then(urgency)
    }

    /// The urgency of the action for an exposure's product, which is that of its most urgent flaw.
    pub fn product_urgency(&self, exposure: &Rated<'_>) -> Option<Urgency> {
        let leading = self.leading();
        let own = leading.iter().filter(|one| one.part.name == exposure.part.name);
        own.filter_map(|one| self.urgency(one)).min()
    }

    /// That action in words, if it is an update that closes the exposure.
    pub fn advised_update(&self, exposure: &Rated<'_>) -> Option<String> {
        let product = &exposure.part.name;
        let update = self.update(product)?;
        let is_closed = !update.stays_open.contains(&exposure.hit.advisory);
        is_closed.then(|| format!("Update {product} to {}", update.version))
    }

    pub fn criticality(&self) -> Term {
        match self.equipment {
            Equipment::Seen(device) => priority::critical(device),
            Equipment::Unseen(unseen) => priority::critical_listed(
                &self.catalogue.knowledge,
                &unseen.listed,
                self.assessment.class(self.catalogue),
            ),
        }
    }
}
