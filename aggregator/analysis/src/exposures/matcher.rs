//! Combines the matches of a device's products with its dispositions and criticality.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, OnceLock};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::state::device_dispositions::{Treatment, Treatments};
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::dispositions::{Disposition, Target};
use wardmesh_domain::state::recalls::Recall;

use super::assessment::{Assessment, Match};
use super::{Advised, Catalogue, Exposure, Priority, Standing, Term, Unseen, priority};

/// Finds the exposures of devices. Cheap to create: the catalogue caches the matching.
pub struct Matcher<'a> {
    catalogue: &'a Catalogue,
    treatments: &'a Treatments,
    /// Dispositions for models, CMMS entries and virtual patches, by advisory ID.
    shared: OnceLock<HashMap<&'a str, Vec<&'a Disposition>>>,
}

/// A device, or listed equipment without one.
#[derive(Clone, Copy, Debug)]
pub enum Equipment<'a> {
    Seen(&'a Device),
    Unseen(&'a Unseen),
}

/// The exposures and recalls of one piece of equipment.
pub struct Assessed<'a> {
    catalogue: &'a Catalogue,
    pub equipment: Equipment<'a>,
    pub(super) assessment: Arc<Assessment>,
    /// The disposition of each advisory that has one, and its target unless that is the device.
    treated: Vec<(usize, &'a Treatment, Option<&'a Target>)>,
}

/// An exposure after dispositions.
#[derive(Clone, Copy, Debug)]
pub struct Rated<'a> {
    pub advisory: &'a Advised,
    pub matched: &'a Match,
    pub standing: Standing,
    pub treatment: Option<&'a Treatment>,
    pub target: Option<&'a Target>,
}

impl Equipment<'_> {
    pub(crate) const fn id(self) -> DeviceId {
        match self {
            Self::Seen(device) => device.id,
            Self::Unseen(unseen) => unseen.id,
        }
    }

    pub fn sites(self) -> Vec<SiteId> {
        match self {
            Self::Seen(device) => {
                device.sites.iter().map(|presence| presence.site.clone()).collect()
            }
            Self::Unseen(unseen) => unseen.site.iter().cloned().collect(),
        }
    }
}

impl<'a> Matcher<'a> {
    /// Matches against a catalogue and applies dispositions.
    #[must_use]
    pub fn new(catalogue: &'a Catalogue, treatments: &'a Treatments) -> Self {
        Self { catalogue, treatments, shared: OnceLock::new() }
    }

    #[doc(hidden)]
    pub fn assess<'d>(&self, device: &'d Device) -> Assessed<'d>
    where
        'a: 'd,
    {
        self.assess_equipment(&device.tenant, Equipment::Seen(device))
    }

    /// A device's own disposition comes first, then the latest that covers it.
    #[doc(hidden)]
    pub fn assess_equipment<'d>(&self, tenant: &TenantId, equipment: Equipment<'d>) -> Assessed<'d>
    where
        'a: 'd,
    {
        let assessment = match equipment {
            Equipment::Seen(device) => self.catalogue.assess(device),
            Equipment::Unseen(unseen) => self.catalogue.assess_listed(&unseen.listed),
        };
        let (catalogue, treatments) = (self.catalogue, self.treatments);
        let shared = self.shared.get_or_init(|| {
            let mut shared = HashMap::<_, Vec<_>>::new();
            treatments.shared().for_each(|row| {
                shared.entry(row.treatment.treat.advisory.as_str()).or_default().push(row)
            });
            shared
        });
        let covers = |row: &&Disposition| {
            let is_target = match &row.target {
                Target::Model(model) => assessment.is_of(catalogue, &row.id, model),
                Target::Entry(id) => *id == equipment.id(),
                Target::Patch((_, devices)) => devices.binary_search(&equipment.id()).is_ok(),
            };
            is_target && row.site.as_ref().is_none_or(|site| equipment.sites().contains(site))
        };
        let treated = assessment.matches.iter().filter_map(|matched| {
            let Advised { notice, since, .. } = &catalogue.advisories[matched.advisory];
            if let Some(own) = treatments.of(tenant, equipment.id(), (&notice.id, *since)) {
                return Some((matched.advisory, own, None));
            }
            let rows = shared.get(notice.id.as_str())?.iter().copied();
            let rows = rows.filter(|row| {
                row.treatment.tenant == *tenant && treatments.holds(&row.treatment, *since)
            });
            let row = rows.filter(covers).max_by_key(|row| row.treatment.at)?;
            Some((matched.advisory, &row.treatment, Some(&row.target)))
        });
        Assessed { catalogue, equipment, treated: treated.collect(), assessment }
    }

    /// A device's exposures, by the position of their advisories.
    pub fn exposures(&mut self, device: &Device) -> BTreeMap<usize, Exposure<'a>> {
        let (catalogue, assessed) = (self.catalogue, self.assess(device));
        let exposures = assessed.exposures().map(|rated| {
            let Match { advisory: at, product, installed, version, reason, .. } =
                rated.matched.clone();
            let advisory = &catalogue.advisories[at];
            let (standing, treatment, priority) =
                (rated.standing, rated.treatment.cloned(), assessed.priority(&rated));
            (
                at,
                Exposure {
                    advisory,
                    advised: advisory.product(product).0,
                    installed,
                    version,
                    standing,
                    reason,
                    treatment,
                    priority,
                },
            )
        });
        exposures.collect()
    }
}

impl Assessed<'_> {
    /// In the order of the advisories' IDs.
    pub fn exposures(&self) -> impl Iterator<Item = Rated<'_>> {
        self.assessment.matches.iter().map(|matched| {
            let treated = self.treated.iter().find(|(at, ..)| *at == matched.advisory);
            let (treatment, target) = (treated.map(|one| one.1), treated.and_then(|one| one.2));
            let remedy = treatment.and_then(|one| one.treat.remedy);
            let standing = remedy.map_or(matched.standing, |remedy| matched.standing.after(remedy));
            Rated {
                advisory: &self.catalogue.advisories[matched.advisory],
                matched,
                standing,
                treatment,
                target,
            }
        })
    }

    /// The recalls that name the product, open or not.
    pub fn recalls(&self) -> impl Iterator<Item = &Recall> {
        self.assessment.recalls.iter().map(|at| &self.catalogue.recalls[*at].recall)
    }

    pub fn priority(&self, exposure: &Rated<'_>) -> Priority {
        Priority::of(exposure, self.criticality())
    }

    pub(crate) fn criticality(&self) -> Term {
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
