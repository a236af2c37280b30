//! Applies the hospital's decisions to hosts that never name themselves: its answers about look-alikes, and its clinical networks.
//!
//! Only the leader reads the decisions. A reader that classifies its own copy of a device keeps the committed result.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use wardmesh_common::calls::MANY;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{self, FleetAnswer, LookAlike, Ruling};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::networks::{Network, SiteNetwork};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::{State, Stored};

use super::observations::Observation;
use crate::classify::Knowledge;
use crate::classify::look_alikes::{AnswerRules, CONFIDENCE, Naming, Traits};
use crate::look_alikes::{is_call, naming_service, prefix, registrant, served, services};

/// A host that calls many web servers within this time of its first call is a person's computer. Later, an intruder may cause that.
const FIRST_DAY: Duration = Duration::from_hours(24);

/// A tenant's answers that name hosts.
#[derive(Debug, Default)]
pub(super) struct Answers {
    all: Vec<FleetAnswer>,
    /// Compiled on first use, without the state's lock.
    rules: OnceLock<AnswerRules>,
}

impl Answers {
    /// The API reports a document that this build cannot read.
    fn read(state: &State, tenant: &TenantId) -> Self {
        let all = documents::all::<LookAlike>(state, tenant).flatten().map(FleetAnswer::from);
        Self {
            all: all.filter(|one| one.value.ruling == Ruling::Named).collect(),
            rules: OnceLock::new(),
        }
    }

    fn rules(&self) -> &AnswerRules {
        let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        self.rules.get_or_init(|| {
            AnswerRules::new(self.all.iter().map(|FleetAnswer { sites, value, .. }| {
                let naming = Naming {
                    service: value.service.clone(),
                    class: value.class.clone(),
                    vendor: given(&value.vendor),
                    model: given(&value.model),
                };
                let registrants = value.registrants.iter().map(String::as_str).collect();
                (naming, Traits { registrants, sites: sites.iter().map(SiteId::as_str).collect() })
            }))
        })
    }

    /// The services of its answers that another version lacks.
    fn services_beyond<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = String> {
        let revisions: BTreeSet<_> = other.all.iter().map(|one| (&one.id, one.revision)).collect();
        let own = self.all.iter().filter(move |one| !revisions.contains(&(&one.id, one.revision)));
        own.map(|one| one.value.service.clone())
    }

    /// The answers that cover a device. One that has named it goes on doing so, whatever else it calls.
    fn namings(&self, device: &Device, believed: &[Observation<'_>]) -> Vec<Naming> {
        if self.all.is_empty() {
            return Vec::new();
        }
        let served = Vec::from_iter(served(device));
        let mut own = Vec::from_iter(naming_service(device).filter(|_| device.sharing().is_none()));
        if !believed.iter().any(|one| one.key == MANY) {
            own.extend(believed.iter().filter(|one| is_call(one.key)).map(|one| one.value));
            own.extend(served.iter().map(String::as_str));
        }
        let registrant = registrant(device);
        // A newer IEEE registry gives a name to a prefix.
        let prefix = prefix(device);
        let host = Traits {
            registrants: [&*registrant].into_iter().chain(prefix.as_deref()).collect(),
            sites: device.sites.iter().map(|presence| presence.site.as_str()).collect(),
        };
        self.rules().namings(&own, &host)
    }
}

/// The decisions of all tenants, as of the latest round.
#[derive(Clone, Debug, Default)]
pub(super) struct Decisions {
    /// [`State::settings_sum`].
    sum: Option<u64>,
    /// A hash of the networks, if any is clinical.
    networks: Option<u64>,
    answers: BTreeMap<TenantId, Arc<Answers>>,
}

impl Decisions {
    /// Reads the decisions. If any has changed, returns the services whose answers have.
    pub(super) fn follow(&mut self, state: &State) -> Option<BTreeSet<String>> {
        if self.sum.replace(state.settings_sum()) == self.sum {
            return None;
        }
        let mut services = BTreeSet::new();
        for tenant in BTreeSet::from_iter(Site::all(state).map(|site| &site.tenant)) {
            let new = Answers::read(state, tenant);
            let known = self.answers.entry(tenant.clone()).or_default();
            if new.all != known.all {
                services.extend(new.services_beyond(known).chain(known.services_beyond(&new)));
                *known = Arc::new(new);
            }
        }
        let networks = networks_hash(state);
        let has_new_networks = std::mem::replace(&mut self.networks, networks) != networks;
        (has_new_networks || !services.is_empty()).then_some(services)
    }

    pub(super) fn about(&self, state: &State, device: &Device) -> Decided {
        Decided {
            answers: self.answers.get(&device.tenant).cloned().unwrap_or_default(),
            may_be_equipment: self.may_be_equipment(state, device),
        }
    }

    /// Whether a device is presumed to be equipment if it has no class.
    fn may_be_equipment(&self, state: &State, device: &Device) -> bool {
        let label = device.profile().category.map(|(category, _)| category);
        self.networks.is_some()
            && state.network_of_device(device).is_some_and(Network::is_clinical)
            && label.is_none_or(|category| category == Category::Medical)
            && !device.router
            && !has_always_browsed(device)
    }

    /// Whether a change of the networks, or of the answers about some services, may change a device's classification.
    pub(super) fn affect(
        &self,
        state: &State,
        device: &Device,
        changed: &BTreeSet<String>,
    ) -> bool {
        is_presumed_wrongly(device, || self.may_be_equipment(state, device))
            || !changed.is_empty()
                && services(device).iter().any(|service| changed.contains(&**service))
    }
}

fn networks_hash(state: &State) -> Option<u64> {
    let configured = || SiteNetwork::all(state).filter(|row| row.configured);
    let each = configured().map(|SiteNetwork { tenant, network, .. }| {
        state.hash_key().hash_one((
            tenant,
            &network.site,
            network.prefix,
            network.shared,
            network.is_clinical(),
        ))
    });
    configured().any(|row| row.network.is_clinical()).then(|| each.fold(0, u64::wrapping_add))
}

fn has_always_browsed(device: &Device) -> bool {
    let facts = &device.profile().facts;
    let first_call =
        || facts.iter().filter(|fact| is_call(fact.key())).map(|fact| fact.first_seen).min();
    let browses_since = facts.iter().find(|fact| fact.key() == MANY).map(|fact| fact.first_seen);
    browses_since
        .is_some_and(|since| first_call().is_none_or(|first| since.since(first) < FIRST_DAY))
}

/// Whether the committed presumption about a host without a class is out of date.
pub(super) fn is_presumed_wrongly(
    device: &Device,
    may_be_equipment: impl FnOnce() -> bool,
) -> bool {
    device.value(Field::Class).is_none() && device.is_presumed_equipment() != may_be_equipment()
}

/// The decisions that concern one device.
#[derive(Debug)]
pub(super) struct Decided {
    answers: Arc<Answers>,
    pub(super) may_be_equipment: bool,
}

/// The effect of the decisions on one device.
#[derive(Debug, Default)]
pub(super) struct Effect {
    pub(super) naming: Option<Naming>,
    /// The classes of answers that contradict each other.
    pub(super) conflicts: Vec<Evidence>,
    pub(super) may_be_equipment: bool,
}

impl Effect {
    pub(super) fn of(
        knowledge: &Knowledge,
        device: &Device,
        believed: &[Observation<'_>],
        decided: &Decided,
    ) -> Self {
        let namings = decided.answers.namings(device, believed);
        let naming = Naming::agreed(knowledge, &namings);
        let mut conflicts = Vec::from_iter(
            namings.iter().filter(|_| naming.is_none()).map(|one| claim(device, one)),
        );
        conflicts.sort_by(|one, other| (&one.value, one.source).cmp(&(&other.value, other.source)));
        conflicts.dedup_by(|one, other| one.value == other.value);
        Self { naming, conflicts, may_be_equipment: decided.may_be_equipment }
    }

    /// The effect that the leader has committed.
    pub(super) fn committed(device: &Device) -> Self {
        let is_named = |one: &&Evidence| one.source.look_alike_service().is_some();
        let named = |field| device.answer(field).filter(is_named).map(|one| one.value.to_string());
        let naming =
            naming_service(device).zip(device.answer(Field::Class)).map(|(service, class)| {
                Naming {
                    service: service.to_owned(),
                    class: class.value.to_string(),
                    vendor: named(Field::Vendor),
                    model: named(Field::Model),
                }
            });
        Self {
            naming,
            conflicts: device.belief().conflicts.iter().filter(is_named).cloned().collect(),
            may_be_equipment: device.is_presumed_equipment(),
        }
    }
}

/// When a device first used a service.
pub(super) fn first_use(device: &Device, service: &str) -> Timestamp {
    let mut calls = device.profile().facts.iter().filter(|fact| is_call(fact.key()));
    calls.find(|fact| fact.value() == service).map_or(device.first_seen, |fact| fact.first_seen)
}

fn claim(device: &Device, naming: &Naming) -> Evidence {
    let since = first_use(device, &naming.service);
    Evidence {
        field: Field::Class,
        value: naming.class.as_str().into(),
        source: Source::of_look_alikes(&naming.service),
        weight: CONFIDENCE,
        first_seen: since,
        last_seen: since,
        sightings: 1,
        sensor: device.first_sensor,
    }
}
