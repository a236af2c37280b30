//! Derives the software of a device or CMMS entry from its labels and traffic.

use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::inventory::standing::Period;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::windows::Windows;
use wardmesh_inventory::words::has_digit;

use super::banners::{self, BANNERS, CLIENT, full_version, version_at};
use super::{Kind, Software, appliance, known};
use crate::exposures::reach::Service;
use crate::exposures::{Standing, installed};

const FIELDS: [Field; 4] = [Field::Vendor, Field::Model, Field::Software, Field::Platform];

/// Separates the texts of a signature. It occurs in no UTF-8.
const END: u8 = 0xff;

/// The banners that can give the build or service pack of Windows.
const WINDOWS_DETAILS: [&str; 3] = ["ntlm.os_version", "smb.native_os", "snmp.sysdescr"];

struct Banner<'a> {
    key: &'static str,
    service: &'static str,
    text: &'a str,
    seen: Period,
}

/// The banners that can tell something about software. The others may carry a serial number or a host name,
/// and would give each device its own signature and risk profile.
fn banners(device: &Device) -> Vec<Banner<'_>> {
    let platform_key = device.answer(Field::Platform).map(|answer| answer.source.as_str());
    let facts = device.believed_facts();
    let facts = facts.map(|one| (one.key(), one.value(), one.period()));
    let evidence =
        device.believed().filter(|one| matches!(one.field, Field::Software | Field::Platform));
    let evidence = evidence.map(|one| (one.source.as_str(), &*one.value, one.period()));
    let all = facts.chain(evidence).filter_map(|(key, text, seen)| {
        let (key, service) = BANNERS[BANNERS.binary_search_by_key(&key, |(key, _)| key).ok()?];
        // Browsers are not catalogued, and their many versions would give each computer its own profile.
        let is_browser = service == CLIENT && text.starts_with("Mozilla/");
        let has_details = Some(key) == platform_key || WINDOWS_DETAILS.contains(&key);
        (!is_browser && (has_details || banners::may_mention(key, text))).then_some(Banner {
            key,
            service,
            text,
            seen,
        })
    });
    let mut all: Vec<_> = all.collect();
    all.sort_by_key(|one| one.service == CLIENT);
    all
}

impl Banner<'_> {
    /// The banners of the same attribute that have replaced this one.
    fn successors<'b>(&self, all: &'b [Self]) -> impl Iterator<Item = &'b Self> {
        all.iter().filter(|other| other.key == self.key && other.seen.replaces(self.seen))
    }
}

/// Everything that [`of`] reads: devices with one signature have the same software.
pub(in crate::exposures) fn signature(device: &Device) -> Vec<u8> {
    let mut signature = Vec::with_capacity(256);
    signature.extend([u8::from(device.is_hl7_relay()), device.speaks_for_several().into()]);
    let mut add = |flags: [u8; 3], texts: [&str; 2]| {
        signature.extend(flags);
        for text in texts {
            signature.extend_from_slice(text.as_bytes());
            signature.push(END);
        }
    };
    let answers = device
        .answers()
        .into_iter()
        .flat_map(|answers| FIELDS.map(|field| answers.get(field)))
        .flatten();
    // Evidence of a platform, such as a whole User-Agent, is read only as a label or a banner.
    let read =
        device.believed().filter(|one| one.field != Field::Platform || one.source.is_given());
    let all = read.map(|one| (0, one)).chain(answers.map(|one| (1, one)));
    let all = all.chain(device.belief().conflicts.iter().map(|one| (2, one)));
    for (kind, known) in all.filter(|(_, one)| FIELDS.contains(&one.field)) {
        let is_former = known.field == Field::Software && installed::is_former(device, known);
        let flags = [known.field as u8, kind, is_former.into()];
        add(flags, [known.source.as_str(), &known.value]);
    }
    let all = banners(device);
    for banner in &all {
        add([END, END, banner.successors(&all).count() as u8], [banner.key, banner.text]);
    }
    signature
}

/// Everything that [`of_listed`] reads. No device has this signature.
pub(in crate::exposures) fn listed_signature(listed: &Listed) -> Vec<u8> {
    let values = FIELDS.iter().map(|field| listed.value(*field).unwrap_or_default());
    values.flat_map(|value| [END].into_iter().chain(value.bytes())).collect()
}

pub(in crate::exposures) fn of_listed(knowledge: &Knowledge, listed: &Listed) -> Vec<Software> {
    let system = listed.value(Field::Platform).map(|text| system(text, Source::INVENTORY));
    finish(installed::of_listed(knowledge, listed).into_iter().chain(system).collect())
}

pub(in crate::exposures) fn of(knowledge: &Knowledge, device: &Device) -> Vec<Software> {
    let (mut all, banners) = (installed::of(knowledge, device), banners(device));
    let label = device.label_of(Field::Platform).map(|label| system(&label.value, label.source));
    let observed = device
        .answer(Field::Platform)
        .map(|answer| with_details(system(&answer.value, answer.source), &banners));
    all.extend(reconciled(label, observed));
    let reported = device.belief().conflicts.iter().filter(|one| one.field == Field::Platform);
    for new in
        reported.map(|one| system(&one.value, one.source)).filter(|one| !one.is_unversioned())
    {
        if all.iter().all(|known| known.title() != new.title()) {
            all.push(new);
        }
    }
    for banner in &banners {
        for mention in banners::mentions(banner.key, banner.text) {
            let is_replaced = banner.successors(&banners).any(|later| {
                banners::mentions(later.key, later.text)
                    .iter()
                    .any(|other| other.name == mention.name)
            });
            if !is_replaced {
                add_mention(&mut all, banner, &mention);
            }
        }
    }
    finish(all)
}

fn add_mention(all: &mut Vec<Software>, banner: &Banner<'_>, mention: &banners::Mention<'_>) {
    let source = Source::named(banner.key);
    let mut new =
        Software::named(mention.known, Kind::Server, mention.name, mention.version, source);
    new.is_banner = true;
    if banner.service == CLIENT {
        let is_shown =
            |old: &Software| old.known == new.known && old.title().starts_with(&new.title());
        if mention.version.is_none() || all.iter().any(is_shown) {
            return;
        }
        new.doubt = (new.kind == Kind::Server)
            .then(|| (Standing::Unknown, "only its client was seen".to_owned()));
    } else if new.kind == Kind::Server {
        new.service = Service::named(banner.service).or(new.service);
    }
    let package = mention.known.zip(mention.version);
    new.identifiers
        .extend(package.and_then(|(known, version)| banners::package(banner.text, known, version)));
    let says_less = |a: &Software, b: &Software| {
        a.installed.name == b.installed.name
            && (a.installed.versions.is_empty()
                || a.installed.versions == b.installed.versions
                    && a.identifiers.len() <= b.identifiers.len())
    };
    if !all.iter().any(|old| says_less(&new, old)) {
        all.retain(|old| !says_less(old, &new));
        all.push(new);
    }
}

/// Reads the name of an operating system.
pub(super) fn system(text: &str, source: Source) -> Software {
    if let Some(windows) = Windows::read(text) {
        return Software::of_windows(windows, source);
    }
    let is_cisco = text.starts_with("IOS") && (text.contains('(') || text.contains('X'));
    let text = &if is_cisco { format!("Cisco {text}") } else { text.to_owned() };
    let found = known::system_in(text);
    let rest = found.map_or(text.as_str(), |(_, rest)| rest);
    // An unknown name may have a number in it, as in `Concentrator 3000 Software 4.1`.
    let starts = rest.match_indices(' ').map(|(at, _)| at).chain([0]);
    let is_bare = |version: &str| found.is_none() && !version.contains('.');
    let at = starts.filter_map(|at| Some((is_bare(version_at(&rest[at..])?), at))).min();
    let at = at.map(|(_, at)| at);
    let version = at.filter(|at| found.is_some() || *at > 0).and_then(|at| version_at(&rest[at..]));
    // Cisco writes a release after its train: `12.2SE 12.2(55)SE5`.
    let release = version.and_then(|train| {
        let after = version_at(rest.split_once(train)?.1.strip_prefix(' ')?)?;
        after.starts_with(train.trim_end_matches(char::is_alphabetic)).then_some(after)
    });
    let version = release.or(version);
    let name = at.filter(|_| version.is_some()).map_or(rest, |at| &rest[..at]);
    let whole = found
        .filter(|(known, _)| known.is_appliance())
        .and_then(|_| appliance::build_version(rest))
        .or_else(|| version.map(|version| appliance::with_update(version, rest)));
    let software = Software::named(
        found.map(|(known, _)| known),
        Kind::OperatingSystem,
        name,
        whole.as_deref(),
        source,
    );
    Software { is_banner: true, ..software }
}

/// Adds what the banners say beyond the classifier's answer: a build, a service pack or the whole version.
fn with_details(mut system: Software, all: &[Banner<'_>]) -> Software {
    let current = all.iter().filter(|one| one.successors(all).next().is_none());
    if let Some(windows) = system.windows {
        let own = current.filter(|one| WINDOWS_DETAILS.contains(&one.key));
        return Software::of_windows(
            own.fold(windows, |windows, one| windows.refined(one.text)),
            system.installed.source,
        );
    }
    if let Some(short) = system.installed.versions.first_mut() {
        let own = current.filter(|one| one.key == system.installed.source.as_str());
        if let Some(full) = own.filter_map(|one| full_version(one.text, short)).next() {
            full.clone_into(short);
        }
    }
    system
}

/// One system if a label and the traffic agree, and otherwise both.
fn reconciled(label: Option<Software>, observed: Option<Software>) -> Vec<Software> {
    let (Some(label), Some(observed)) = (&label, &observed) else {
        return label.into_iter().chain(observed).collect();
    };
    let [given, seen] =
        [label, observed].map(|one| one.installed.versions.first().map_or("", String::as_str));
    match label.windows.zip(observed.windows).map(|(given, seen)| given.with(seen)) {
        Some(Some(both)) => return vec![Software::of_windows(both, label.installed.source)],
        // A guess from the TCP stack does not contradict a label.
        _ if observed.is_unversioned() => return vec![label.clone()],
        None if label.installed.name == observed.installed.name && seen.starts_with(given) => {
            return vec![observed.clone()];
        }
        None if label.installed.name == observed.installed.name && given.starts_with(seen) => {
            return vec![label.clone()];
        }
        None if label.is_distribution() && observed.known == known::kernel() => {
            return vec![label.clone(), observed.clone()];
        }
        _ => {}
    }
    let conflict = [label, observed].map(|one| (one.title(), one.installed.source)).to_vec();
    [label, observed].map(|one| Software { conflict: conflict.clone(), ..one.clone() }).to_vec()
}

/// The catalogued servers that a list or label gives as a device's model, as for an interface engine.
fn applications(all: &[Software]) -> Vec<Software> {
    let models =
        all.iter().filter(|one| one.kind == Kind::Firmware && one.installed.source.is_given());
    let found = models.filter_map(|Software { vendors, installed, .. }| {
        let known = vendors
            .iter()
            .find_map(|vendor| known::named(vendor, &installed.name))
            .filter(|one| one.kind == Kind::Server)?;
        let version = installed.versions.first().map(String::as_str);
        let is_shown = all.iter().any(|one| one.known == Some(known) && !one.is_unversioned());
        (!is_shown)
            .then(|| Software::named(Some(known), Kind::Server, "", version, installed.source))
    });
    found.collect()
}

pub(in crate::exposures) fn finish(mut all: Vec<Software>) -> Vec<Software> {
    all.extend(applications(&all));
    appliance::add_systems(&mut all);
    let kernel = known::kernel();
    if let Some(source) =
        all.iter().find(|one| one.is_distribution()).map(|one| one.installed.source)
        && !all.iter().any(|one| one.known == kernel)
    {
        all.push(Software {
            is_banner: true,
            ..Software::named(kernel, Kind::OperatingSystem, "", None, source)
        });
    }
    let systems = || all.iter().filter(|one| one.kind == Kind::OperatingSystem);
    let (has_windows, has_other) =
        (systems().any(|one| one.windows.is_some()), systems().any(|one| one.known.is_some()));
    for one in all.iter_mut().filter(|one| one.kind > Kind::OperatingSystem) {
        one.is_on_windows = (has_windows != has_other).then_some(has_windows);
    }
    // Network vendors give every fix a release of its own, as in `12.2(55)SE5` or `7.0.12`.
    for one in
        all.iter_mut().filter(|one| one.kind == Kind::OperatingSystem && one.windows.is_none())
    {
        let version = one.installed.versions.first().map_or("", String::as_str);
        let shows_fixes =
            one.known.is_some_and(|known| known.is_appliance() && !known.hides_patches);
        let is_release = version.split_once('(').is_some_and(|(_, rest)| has_digit(rest))
            || shows_fixes && version.split('.').count() >= 3;
        one.is_banner &= !is_release;
    }
    all
}
