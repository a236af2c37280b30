//! Finds the medical devices that would lose a server, switch or access point, and their use at that time.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::attachments::Attachment;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::classify::{Category, Knowledge};
use wardmesh_inventory::flows::dependents::{Dependents, has_history};
use wardmesh_inventory::profiling::explain;
use wardmesh_inventory::summary::display_name;
use wardmesh_inventory::utilisation::{
    BEDSIDE, Calendar, DAYS, Load, Signal, Slot, WEEK_HOURS, is_observed_enough,
};
use wardmesh_model::inventory::impact::{Affected, Dependence, Impact};
use wardmesh_model::inventory::utilisation::NamedUnit;
use wardmesh_model::system::data_gaps::PeriodWithoutData;
use wardmesh_store::rollups::Query;

use crate::access::principal::Principal;
use crate::format::time;
use crate::inventory::device_search::{Attribute, Filter, Search, Test, UNKNOWN};
use crate::inventory::stake;
use crate::inventory::utilisation::{Unit, named_unit, rounded, windows};
use crate::requester::Requester;
use crate::system::data_gaps::in_words;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi, aside};

const LISTED_MAX: usize = 5_000;

/// Devices that are looked up under one lock of the state.
const STEP: usize = 256;

/// The server, switch or access point.
struct Subject {
    device: Option<DeviceId>,
    name: String,
    /// In lower case.
    aliases: BTreeSet<String>,
    site: Option<SiteId>,
    /// It is used on patients, so the hosts that it reports to do not depend on it.
    is_equipment: bool,
    /// A personal computer, which serves none of the hosts that it calls.
    is_personal: bool,
    has_short_history: bool,
    /// It carries other devices' traffic.
    is_network: bool,
    without_data: Vec<PeriodWithoutData>,
}

impl Subject {
    fn new(
        name: &str,
        device: Option<&Device>,
        site: Option<SiteId>,
        knowledge: &Knowledge,
    ) -> Self {
        let own = device.into_iter().flat_map(|device| {
            let names = [display_name(device)]
                .into_iter()
                .chain(device.value(Field::Hostname).map(str::to_owned));
            names
                .chain(device.macs().map(|mac| mac.to_string()))
                .chain(device.ips.iter().map(|one| one.ip.to_string()))
        });
        let class = device.and_then(|device| device.value(Field::Class)).unwrap_or_default();
        let is_personal =
            ["workstation", "mobile-device"].iter().any(|kind| knowledge.is_a(class, kind));
        Self {
            is_personal: is_personal && knowledge.class(class).category != Some(Category::Medical),
            has_short_history: false,
            is_network: device.is_none_or(|device| device.category() == Some(Category::Network)),
            without_data: Vec::new(),
            device: device.map(|device| device.id),
            name: device.map_or_else(|| name.to_owned(), display_name),
            aliases: own.chain([name.to_owned()]).map(|name| name.to_lowercase()).collect(),
            site,
            is_equipment: device.is_some_and(|device| Signal::of(device, knowledge).is_some()),
        }
    }

    fn holds(&self, (site, place): (&SiteId, &Attachment)) -> bool {
        let short = place.switch.split('.').next().unwrap_or_default();
        self.site.as_ref().is_none_or(|own| own == site)
            && [&place.switch, short, &place.switch_address, &place.access_point]
                .iter()
                .any(|name| self.aliases.contains(&name.to_lowercase()))
    }
}

/// The devices that depend on the subject.
#[derive(Default)]
struct Reach {
    affected: Vec<Affected>,
    units: Vec<Unit>,
    unidentified: usize,
    unidentified_hosts: Vec<NamedUnit>,
    is_attachment: bool,
    without_attachment: usize,
}

/// The possible dependents of the subject, from the search index.
struct Candidates {
    attached: BTreeSet<DeviceId>,
    /// By site.
    described_in_hl7: BTreeMap<String, Vec<DeviceId>>,
    /// The number of medical devices without a port.
    without_attachment: usize,
}

fn candidates(index: &Search<'_>, subject: &Subject) -> Candidates {
    let select = |conditions| {
        index.select(&Filter { conditions, external: Some(false), ..Filter::default() }).ids()
    };
    let names = || subject.aliases.iter().cloned().map(Test::IsHost).collect();
    let attached = [Attribute::Switch, Attribute::AccessPoint]
        .into_iter()
        .flat_map(|one| select(vec![(one, names())]));
    let is = |attribute, value: &str| (attribute, vec![Test::Is(value.to_owned())]);
    let places =
        [Attribute::Switch, Attribute::Port, Attribute::AccessPoint].map(|one| is(one, UNKNOWN));
    let unplaced = select(
        [is(Attribute::Category, Category::Medical.as_str())].into_iter().chain(places).collect(),
    );
    Candidates {
        attached: attached.collect(),
        described_in_hl7: index.described_in_hl7(),
        without_attachment: unplaced.iter().filter(|id| Some(**id) != subject.device).count(),
    }
}

fn reach(
    api: &QueryApi,
    principal: &Principal,
    candidates: Candidates,
    knowledge: &Knowledge,
    subject: &Subject,
    calendar: &Calendar,
) -> Result<Reach, Error> {
    let mut reach = Reach { without_attachment: candidates.without_attachment, ..Reach::default() };
    let (mut peers, mut senders) = (BTreeSet::new(), BTreeSet::new());
    if let Some(server) = subject.device {
        let with_contacted = !subject.is_equipment && !subject.is_personal;
        let mut all = Dependents { server, with_contacted, found: BTreeMap::new() };
        let query = Query {
            devices: Some(vec![server]),
            since: Some(calendar.start(0)),
            ..Query::all(principal.tenant.clone())
        };
        api.traffic(principal, query, |row| all.add(row))?;
        peers.extend(all.found.values().filter_map(|one| one.end.device));
        reach.unidentified = all.found.values().filter(|one| one.end.device.is_none()).count();
        senders.insert(server);
    }
    let mut settled = BTreeSet::from_iter(subject.device);
    for &id in candidates.attached.union(&peers).filter(|id| Some(**id) != subject.device) {
        let view = api.view_of(principal);
        let Some(device) = counted(&view, id) else { continue };
        let is_attached =
            view.surroundings(&device).attachment.is_some_and(|place| subject.holds(place));
        let is_peer = peers.contains(&id);
        if !is_attached && !is_peer {
            continue;
        }
        settled.insert(id);
        reach.is_attachment |= is_attached;
        let class = device.value(Field::Class).unwrap_or_default();
        let traits = knowledge.class(class);
        let is_medical = traits.category == Some(Category::Medical);
        let is_gateway = is_medical && class == "device-gateway" && !subject.is_equipment;
        if is_attached || is_gateway {
            senders.insert(id);
        }
        if is_medical {
            reach.add(
                &view,
                &device,
                knowledge,
                if is_attached { Dependence::Attached } else { Dependence::Traffic },
            );
        } else if traits.generic || traits.category.is_none() {
            reach.unidentified += 1;
            if reach.unidentified_hosts.len() < LISTED_MAX {
                reach.unidentified_hosts.push(named_unit(&device));
            }
        }
    }
    // A unit behind a gateway loses whatever its gateway loses.
    let reported = reported_by(api, principal, &senders, &candidates.described_in_hl7);
    for &id in reported.difference(&settled) {
        let view = api.view_of(principal);
        let Some(device) = counted(&view, id) else { continue };
        let class = device.value(Field::Class).unwrap_or_default();
        if knowledge.class(class).category == Some(Category::Medical) {
            reach.add(&view, &device, knowledge, Dependence::Reported);
        }
    }
    Ok(reach)
}

/// A device that counts in the inventory, and is no part of another.
fn counted<'a>(view: &'a View<'_>, id: DeviceId) -> Option<Cow<'a, Device>> {
    view.device(id).filter(|whole| whole.id == id && whole.is_counted())
}

/// The devices whose messages any of `senders` sends on. Only the senders' sites are searched.
fn reported_by(
    api: &QueryApi,
    principal: &Principal,
    senders: &BTreeSet<DeviceId>,
    described: &BTreeMap<String, Vec<DeviceId>>,
) -> BTreeSet<DeviceId> {
    let mut sites = BTreeSet::new();
    for id in senders {
        if let Some(sender) = api.view_of(principal).device(*id) {
            sites.extend(sender.sites.iter().map(|presence| presence.site.clone()));
        }
    }
    let mut found = BTreeSet::new();
    for site in &sites {
        for step in described.get(site.as_str()).into_iter().flat_map(|ids| ids.chunks(STEP)) {
            let view = api.view_of(principal);
            let is_reported =
                |unit: &&DeviceId| view.reporters_at(site, **unit).any(|id| senders.contains(&id));
            found.extend(step.iter().filter(is_reported));
        }
    }
    found
}

impl Reach {
    fn add(
        &mut self,
        view: &View<'_>,
        device: &Device,
        knowledge: &Knowledge,
        through: Dependence,
    ) {
        self.affected.push(Affected {
            device: named_unit(device),
            class: device.value(Field::Class).unwrap_or_default().to_owned(),
            location: view.surroundings(device).label(device, Field::Location).map(str::to_owned),
            life_support: explain(knowledge, device).life_support,
            through,
            usually_in_use: None,
        });
        self.units.push(Unit::of(view, device, knowledge));
    }

    fn gaps(&self, subject: &Subject) -> Vec<String> {
        let gaps = [
            (
                subject.is_equipment,
                "its own use: it is medical equipment, and may be treating a patient".to_owned(),
            ),
            (
                subject.has_short_history,
                "devices that call it rarely: under a week of traffic is stored".to_owned(),
            ),
            (
                subject.device.is_some(),
                "traffic that no sensor saw, or that is older than the history".to_owned(),
            ),
            (
                self.unidentified > 0,
                format!(
                    "{} dependent hosts that are not identified, and may be medical",
                    self.unidentified
                ),
            ),
            (
                true,
                "devices that only pass through it, such as those on a switch behind it".to_owned(),
            ),
            (
                self.without_attachment > 0,
                format!(
                    "what is plugged into it among the medical devices without a known port ({})",
                    self.without_attachment
                ),
            ),
        ];
        let missing = in_words(&subject.without_data)
            .map(|periods| format!("traffic {periods}, for which data is missing"));
        gaps.into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, gap)| gap)
            .chain(missing)
            .collect()
    }
}

/// A planned outage.
pub struct Outage<'a> {
    /// A device's ID, name or address, or a switch or access point as attachments name it.
    pub name: &'a str,
    pub site: Option<SiteId>,
    pub at: Timestamp,
    /// Hours of a quiet window.
    pub length: usize,
    pub calendar: Calendar,
}

/// The devices that an outage would interrupt, and the quietest times for it.
pub async fn assess(
    api: &QueryApi,
    asked: &Requester,
    outage: Outage<'_>,
) -> Result<Impact, Error> {
    let Outage { name, site, at, length, calendar } = outage;
    let preferred = Vec::from_iter(site.as_ref().map(SiteId::as_str));
    let (resolved, packs) =
        (api.resolve_device_at(asked, name, &preferred).await, api.packs(asked).await?);
    let subject = {
        let view = api.view(asked);
        if let Some(site) =
            site.as_ref().filter(|site| view.sites().all(|known| known.id != **site))
        {
            return Err(Error::no_such("site", site));
        }
        let device = resolved.as_ref().ok().and_then(|id| view.device(*id));
        let device = device.filter(|device| site.as_ref().is_none_or(|site| device.is_at(site)));
        let has_short_history = device.as_deref().is_some_and(|device| {
            !api.backend.rollups().is_some_and(|rollups| has_history(rollups, device, view.at()))
        });
        let sites = device.as_ref().map(|device| Vec::from_iter(device.present_sites().cloned()));
        let sites = sites.or_else(|| Some(vec![site.clone()?]));
        Subject {
            has_short_history,
            without_data: view.without_data(sites.as_deref(), Some(calendar.start(0)), None),
            ..Subject::new(name, device.as_deref(), site, &packs.knowledge)
        }
    };
    let (api, principal) = (api.clone(), asked.principal.clone());
    let found = api.look_up(asked, move |index| (candidates(index, &subject), subject));
    let (found, subject) = found.await?;
    let answer = aside(move || {
        let mut reach = reach(&api, &principal, found, &packs.knowledge, &subject, &calendar)?;
        if subject.device.is_none() && !reach.is_attachment {
            let place = subject.site.as_ref().map(|site| format!(" at {site}")).unwrap_or_default();
            let missing = || {
                Error::new(
                    ErrorKind::NotFound,
                    format!(
                        "No device, switch or access point{place} is named '{:.80}'.",
                        subject.name
                    ),
                )
            };
            return Err(resolved
                .err()
                .filter(|problem| problem.kind != ErrorKind::NotFound)
                .unwrap_or_else(missing));
        }
        let (slot, mut loads) = (calendar.slot_at(at), [Load::default(); WEEK_HOURS]);
        api.hours_of_use(&principal, &calendar, &reach.units, |unit, hours, _| {
            let week = if is_observed_enough(hours) {
                calendar.week(hours)
            } else {
                [Slot::default(); WEEK_HOURS]
            };
            loads.iter_mut().zip(week).for_each(|(load, slot)| load.add(slot));
            let own = week[slot];
            reach.affected[unit].usually_in_use = own.share().map(rounded);
        })?;
        let (not_checked, mut devices) = (reach.gaps(&subject), reach.affected);
        let rank =
            |one: &Affected| (one.life_support, (one.usually_in_use.unwrap_or(0.5) * 100.0) as u32);
        devices.sort_by(|one, other| {
            rank(other)
                .cmp(&rank(one))
                .then_with(|| one.device.display_name.cmp(&other.device.display_name))
        });
        let (medical_devices, life_support) =
            (devices.len(), devices.iter().filter(|one| one.life_support).count());
        devices.truncate(LISTED_MAX);
        let impact = Impact {
            name: subject.name,
            device: subject.device,
            at: time(at),
            hour: format!("{} {}", DAYS[slot / 24], calendar.clock(slot)),
            since: time(calendar.start(0)),
            medical_devices,
            life_support,
            dependents: wardmesh_model::inventory::impact::Dependents::None,
            usually_in_use: rounded(loads[slot].in_use),
            unknown: loads[slot].unknown,
            quietest: windows(&calendar, &loads, medical_devices as u32, length),
            tz: calendar.zone,
            devices,
            unidentified: reach.unidentified_hosts,
            short_history: subject.has_short_history,
            without_data: subject.without_data,
            unplaced: if subject.is_network { reach.without_attachment } else { 0 },
            not_checked,
            caution: BEDSIDE.to_owned(),
        };
        Ok(Impact { dependents: stake::dependents(&impact), ..impact })
    });
    answer.await?
}
