//! The facts of a finding, with the current names and classes of its devices.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde::Serialize;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::wording::{campaign_title, prose};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Endpoint, Facts};
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::Finding;
pub use wardmesh_domain::state::detection::incident_title::began;
use wardmesh_domain::state::detection::incident_title::with_actor_names;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_inventory::host_kinds::class_noun;
use wardmesh_inventory::summary::primary_ip;

pub use self::account::{Account, Advice};
pub use self::dependents::{DEPENDENTS, SOURCE_DEPENDENTS};
pub use self::timeline::Step;

use crate::guides;

mod account;
pub(crate) mod dependents;
mod timeline;

/// The member of `detail` that lists the techniques that occurred, if the rule covers more.
pub(crate) const TECHNIQUES: &str = "techniques";

/// Affected devices and reached medical devices that are named. The rest are paged.
const NAMED_MAX: usize = 8;
const MEDICAL_MAX: usize = 64;

/// Up to this many devices are counted on read, which allows for later merges.
const WALKED_MAX: u32 = 256;

/// A host that a finding names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Host {
    pub device: Option<DeviceId>,
    pub name: Option<String>,
    pub ip: Option<String>,
    pub mac: Option<String>,
    pub class: Option<String>,
    pub medical: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attachment: Option<String>,
    /// Its kind in words, such as `office PC`. Empty outside the inventory.
    #[serde(skip)]
    pub noun: String,
}

impl Host {
    pub fn of(device: &Device) -> Self {
        let name = [Field::Name, Field::Hostname, Field::AeTitle]
            .into_iter()
            .find_map(|field| device.value(field));
        Self {
            device: Some(device.id),
            name: name.map(str::to_owned),
            ip: primary_ip(device).map(|ip| ip.to_string()),
            mac: device.macs().next().map(|mac| mac.to_string()),
            class: device.value(Field::Class).map(str::to_owned),
            medical: device.category() == Some(Category::Medical),
            attachment: None,
            noun: class_noun(device),
        }
    }

    /// The same with the device's switch port or access point, and what to know before disabling it.
    pub fn attached(state: &State, device: &Device) -> Self {
        let attachment = state.attachment_of(device).map(|(_, place)| {
            let caveat = match place.shared {
                _ if place.has_ended => ", disconnected since".to_owned(),
                _ if place.source == "dhcp" => ", as its DHCP relay names it".to_owned(),
                shared @ 2.. => format!(", one of {shared} addresses there"),
                _ => String::new(),
            };
            format!("{place} (at {:.16}Z{caveat})", place.last_seen.to_string())
        });
        Self { attachment, ..Self::of(device) }
    }

    /// One end of a finding's traffic, with the address that it had then.
    fn at(end: Endpoint, known: Option<Self>) -> Self {
        let mac = end.mac.filter(|_| known.is_some() || end.ip.is_none());
        let known = known.unwrap_or_default();
        Self {
            ip: end.ip.map(|ip| ip.to_string()).or(known.ip),
            mac: mac.map(|mac| mac.to_string()).or(known.mac),
            ..known
        }
    }

    /// Its name, or else its address.
    pub(crate) fn short_name(&self) -> String {
        let known = [&self.name, &self.ip, &self.mac].into_iter().flatten().next();
        known.cloned().unwrap_or_else(|| self.id())
    }

    fn id(&self) -> String {
        self.device.map_or_default(|id| id.to_string())
    }

    /// `ws-17 (10.1.0.9, 00:14:22:00:00:09)`.
    pub fn label(&self) -> String {
        let known: Vec<_> =
            [&self.name, &self.ip, &self.mac].into_iter().flatten().map(String::as_str).collect();
        match known.as_slice() {
            [] => self.id(),
            [only] => (*only).to_owned(),
            [first, rest @ ..] => format!("{first} ({})", rest.join(", ")),
        }
    }
}

/// The facts of a finding. The API's `Finding` schema describes each.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct FindingFacts {
    pub title: String,
    pub source: Option<Host>,
    pub peer: Option<Host>,
    pub transport: Option<String>,
    pub port: Option<u16>,
    pub ports: Vec<u16>,
    pub protocol: Option<String>,
    pub techniques: Vec<String>,
    pub device_count: usize,
    pub named_devices: Vec<Host>,
    pub reached_count: usize,
    pub medical_reached_count: usize,
    pub medical_reached: Vec<Host>,
    pub truncated: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub timeline: Vec<Step>,
    #[serde(flatten)]
    pub account: Account,
}

/// Whether it is a campaign or an incident.
pub fn has_parts(finding: &Finding) -> bool {
    RuleName::find(&finding.rule).is_some_and(RuleName::has_parts)
}

/// A device as a reader of all `sites`, or of some, sees it.
pub fn device_within<'a>(
    state: &'a State,
    tenant: &TenantId,
    id: DeviceId,
    sites: Option<&[SiteId]>,
) -> Option<Cow<'a, Device>> {
    let device = state.shown(state.device(tenant, state.whole_of(id))?)?;
    sites.into_iter().try_fold(device, Device::within)
}

impl FindingFacts {
    /// The facts of a finding, or of a site's part of one, for a reader of all `sites` or of some.
    pub fn of(state: &State, finding: &Finding, sites: Option<&[SiteId]>) -> Self {
        Self::seen_through(state, finding, |id| {
            device_within(state, &finding.cause.tenant, id, sites)
        })
    }

    /// The same with the devices that `device` shows.
    pub fn seen_through<'a>(
        state: &State,
        finding: &Finding,
        device: impl Fn(DeviceId) -> Option<Cow<'a, Device>>,
    ) -> Self {
        let host = |id| device(id).map(|device| Host::attached(state, &device));
        let end = |end: Endpoint| Host::at(end, end.device.and_then(host));
        let facts = traffic(state, finding);
        let source = facts.source.map(end);
        let title = with_actors(state, finding, |actor| end(actor).label());
        let (device_count, mut affected) = affected(state, finding);
        if finding.rule == RuleName::Incident {
            // The acting hosts are named first, in the order in which they began.
            let place =
                |id: &DeviceId| finding.devices.iter().position(|own| state.whole_of(*own) == *id);
            affected.sort_by_key(|id| place(id).map(std::cmp::Reverse));
        }
        let mut reached = BTreeSet::from_iter(state.members_of(finding, Role::Reached).into_keys());
        // An incident also puts the devices that it acts from, or has silenced, at stake.
        reached.extend(affected.iter().filter(|_| finding.rule == RuleName::Incident));
        let reached: Vec<_> = reached.into_iter().filter_map(&device).collect();
        let medical =
            || reached.iter().filter(|device| device.category() == Some(Category::Medical));
        Self {
            title,
            account: Account::of(state, finding, &device),
            timeline: timeline::of(state, finding, &end),
            source,
            peer: facts.peer.map(end),
            transport: facts.transport.map(|transport| transport.to_string()),
            port: facts.ports.first().copied().filter(|_| facts.ports.len() == 1),
            ports: facts.ports,
            protocol: facts.protocol,
            techniques: techniques(state, finding),
            device_count,
            named_devices: affected
                .iter()
                .rev()
                .filter_map(|id| host(*id))
                .take(NAMED_MAX)
                .collect(),
            reached_count: reached.len(),
            medical_reached_count: medical().count(),
            medical_reached: medical()
                .take(MEDICAL_MAX)
                .map(|device| Host::attached(state, device))
                .collect(),
            truncated: state.context_of(finding).is_some_and(|context| context.is_truncated),
        }
    }
}

/// A finding's title with another label in place of each acting host's address. Sites may share addresses.
/// This is for stored titles: build a new rule's title from its facts.
fn with_actors(state: &State, finding: &Finding, label: impl Fn(Endpoint) -> String) -> String {
    let parts =
        if finding.rule == RuleName::Incident { state.campaign_parts(finding) } else { Vec::new() };
    let actor = |one: &Finding| Some((traffic(state, one).source?, one.own_sites().to_vec()));
    let actors: Vec<_> =
        parts.iter().filter_map(|part| actor(part)).chain(actor(finding)).collect();
    with_actor_names(&finding.title, &|address, site| {
        let (actor, _) = actors.iter().find(|(actor, sites)| {
            actor.address().is_some_and(|own| own == address)
                && (parts.is_empty() || sites.iter().any(|own| own.as_str() == site))
        })?;
        Some(label(*actor))
    })
}

/// The title that people read in the console, the CLI, the report and mail: with names in place of identifiers.
///
/// `is_whole` is false if the reader sees only a part of the finding, and `device` shows what the reader may see.
pub fn display_title<'a>(
    state: &State,
    (finding, is_whole): (&Finding, bool),
    device: impl Fn(DeviceId) -> Option<Cow<'a, Device>>,
) -> String {
    let name = |id| device(id).and_then(|device| Host::of(&device).name);
    let subject = || finding.devices.iter().find_map(|id| name(*id));
    let title = match (RuleName::find(&finding.rule), is_whole) {
        (Some(RuleName::Campaign), _) => {
            return campaign_title(&finding.cause.subject, is_whole.then_some(finding.sites.len()));
        }
        (Some(RuleName::IdentityMoved), true) => {
            format!("{} moved between sites", subject().as_deref().unwrap_or("A device"))
        }
        (Some(RuleName::IdentityConcurrent), true) => {
            format!(
                "{} was active at several sites at once",
                subject().as_deref().unwrap_or("A device")
            )
        }
        (Some(RuleName::Incident), true)
            if let Some(title) = account::title(state, finding, &device) =>
        {
            return title;
        }
        _ => with_actors(state, finding, |actor| {
            actor.device.and_then(name).or_else(|| actor.address()).unwrap_or_default()
        }),
    };
    with_site_names(state, &finding.cause.tenant, &title)
}

/// A sentence with its sites by name and its times in words.
pub fn with_site_names(state: &State, tenant: &TenantId, text: &str) -> String {
    prose(text, |id| site_name(state, tenant, id))
}

/// The name of a site, if it has one.
pub fn site_name<'a>(state: &'a State, tenant: &TenantId, id: &str) -> Option<&'a str> {
    Some(state.site(tenant, &id.parse().ok()?)?.title.as_str()).filter(|title| !title.is_empty())
}

/// The number of affected devices, and some of them with the latest last. A large finding is walked only for a site's part.
fn affected(state: &State, finding: &Finding) -> (usize, Vec<DeviceId>) {
    let is_whole = || {
        state
            .finding(&finding.cause.tenant, finding.id)
            .is_some_and(|one| one.sites == finding.sites)
    };
    let context =
        state.context_of(finding).filter(|_| finding.rule != RuleName::IndicatorSeen || is_whole());
    if let Some(context) = context.filter(|context| context.device_count > WALKED_MAX) {
        return (context.device_count as usize, finding.devices.clone());
    }
    let mut members: Vec<_> = state.members_of(finding, Role::Affected).into_iter().collect();
    members.sort_by_key(|(_, member)| member.last_seen);
    (members.len(), members.into_iter().map(|(id, _)| id).collect())
}

/// A finding's own facts, or the ports of a campaign's parts.
pub fn traffic(state: &State, finding: &Finding) -> Facts {
    if let Some(context) = state.context_of(finding) {
        return context.facts.clone();
    }
    let parts = state.campaign_parts(finding);
    let facts =
        || parts.iter().filter_map(|part| state.context_of(part)).map(|context| &context.facts);
    let ports: BTreeSet<_> = facts().flat_map(|facts| facts.ports.iter().copied()).collect();
    Facts {
        transport: facts().find_map(|facts| facts.transport),
        ports: ports.into_iter().collect(),
        ..Facts::default()
    }
}

fn techniques(state: &State, finding: &Finding) -> Vec<String> {
    if finding.rule == RuleName::Incident {
        return Vec::from_iter(BTreeSet::from_iter(
            state.campaign_parts(finding).iter().flat_map(|part| techniques(state, part)),
        ));
    }
    if let Some(occurred) = finding.detail.get(TECHNIQUES) {
        return occurred.split(", ").map(str::to_owned).collect();
    }
    let techniques = match RuleName::find(&finding.rule) {
        Some(RuleName::Campaign) => guides::techniques(&finding.cause.subject)
            .or_else(|| guides::techniques(RuleName::IndicatorSeen.as_str())),
        _ => guides::techniques(&finding.rule),
    };
    techniques.unwrap_or_default().to_vec()
}
