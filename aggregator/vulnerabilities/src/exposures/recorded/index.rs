//! The products that the stored CVE records name, indexed so that a software finds its own.

use std::collections::{BTreeSet, HashMap, HashSet};

use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Product, ProductKind,
};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::fold;

use super::subject::{Named, Subject, readings};
use crate::advisories::identifier::{Identifier, split_key};
use crate::advisories::likeness::Likeness;
use crate::advisories::records::unreadable;
use crate::exposures::Advised;
use crate::exposures::products::links::watch_key;
use crate::exposures::software::updates::{PatchLevel, Updates};
use crate::exposures::software::windows::releases_named;
use crate::exposures::software::{Software, known};

/// The watch-list key of all Windows releases.
pub(super) const WINDOWS: &str = "known:Windows";

/// The way in which a key names a software.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::exposures) enum Naming {
    Product(Likeness),
    /// Some releases of Windows.
    Windows(u64),
    /// A component that every Windows has.
    PartOfWindows,
}

/// The keys that name one software.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::exposures) struct Names {
    pub(in crate::exposures) keys: HashMap<Box<str>, Naming>,
    /// Some record names its maker.
    pub(in crate::exposures) has_maker: bool,
    /// A record that names it could not be read.
    pub(in crate::exposures) has_unreadable: bool,
    pub(super) patch_level: PatchLevel,
}

impl Names {
    /// Whether some keys resemble the software, and none is its own.
    pub(in crate::exposures) fn are_heuristic(&self) -> bool {
        let is_alike =
            |naming: &Naming| matches!(naming, Naming::Product(own) if *own != Likeness::Same);
        !self.keys.is_empty() && self.keys.values().all(is_alike)
    }
}

#[derive(Debug)]
struct Key {
    text: Box<str>,
    /// Sorted positions in the catalogue.
    advisories: Vec<u32>,
    named: Option<Named>,
}

#[derive(Debug, Default)]
pub(in crate::exposures) struct Index {
    keys: Vec<Key>,
    positions: HashMap<Box<str>, usize>,
    /// By the watch-list key of catalogued software.
    known: HashMap<String, Vec<usize>>,
    makers: HashMap<Maker, Vec<usize>>,
    names: HashMap<String, Vec<usize>>,
    /// The distributions' releases that have any record, as `pkg:deb/debian/12`.
    releases: HashSet<String>,
    updates: Updates,
    /// The keys in the stand-ins of unreadable records.
    unreadable: HashSet<Box<str>>,
}

/// The products of a configuration that a software may be. A device may be the hardware, and Windows a platform.
pub(super) fn nameable(configuration: &Configuration) -> impl Iterator<Item = &Product> {
    let hardware = configuration.platforms.iter().filter(|one| one.kind == ProductKind::Hardware);
    configuration.products.iter().chain(hardware)
}

/// The watch-list key of the catalogued software that a key names.
pub(super) fn known_key(key: &str) -> Option<String> {
    let is_windows =
        split_key(key).and_then(|(vendor, name)| releases_named(vendor, name)).is_some();
    match known::of_key(key) {
        _ if is_windows => Some(WINDOWS.to_owned()),
        Some(known) if known.part_of_windows => Some(WINDOWS.to_owned()),
        known => known.map(|known| format!("known:{}", known.name)),
    }
}

/// The keys under which records may list a software's packages and CPE names.
pub(in crate::exposures) fn exact_keys(software: &Software) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    for Identifier { package, source, .. } in &software.identifiers {
        keys.extend(source.iter().map(|(key, _)| key).chain([package]).cloned());
        let Some((start, name)) =
            package.rsplit_once('/').filter(|_| Identifier::is_distributed(package))
        else {
            continue;
        };
        // Without a source package, the catalogue or the binary package's name suggests one.
        let suffixes =
            ["-bin", "-client", "-common", "-data", "-dev", "-libs", "-server", "-utils"];
        let stem = suffixes.iter().find_map(|end| name.strip_suffix(end));
        let sources =
            software.known.iter().flat_map(|known| &known.packages).map(String::as_str).chain(stem);
        keys.extend(
            sources
                .filter(|_| source.is_none() && !start.starts_with("pkg:rpm"))
                .map(|name| format!("{start}/{name}")),
        );
    }
    // CentOS and its successors rebuild Red Hat's packages.
    let rebuilt = keys.iter().filter_map(|key| key.strip_prefix("pkg:rpm/centos/"));
    let originals: Vec<_> = rebuilt.map(|name| format!("pkg:rpm/redhat/{name}")).collect();
    keys.extend(originals);
    keys
}

/// The keys that the watch list needs for a software.
pub(in crate::exposures) fn watch_keys(software: &Software) -> Vec<String> {
    let known = software.known.map(|known| format!("known:{}", known.name));
    let windows = software.windows.map(|_| WINDOWS.to_owned());
    exact_keys(software)
        .into_iter()
        .chain(known)
        .chain(windows)
        .chain(Subject::keys(software))
        .collect()
}

impl Index {
    pub(in crate::exposures) fn new(knowledge: &Knowledge, advisories: &[Advised]) -> Self {
        let (mut index, mut vendors) = (Self::default(), HashMap::new());
        for (at, advised) in (0..).zip(advisories) {
            advised.records().for_each(|record| index.note_updates(record));
            let stand_ins =
                advised.records().filter(|record| unreadable::original(record).is_some());
            index
                .unreadable
                .extend(stand_ins.flat_map(CveRecord::products).map(|one| one.key.clone()));
            for product in
                advised.records().flat_map(|record| &record.configurations).flat_map(nameable)
            {
                let position = match index.positions.get(&product.key) {
                    Some(position) => *position,
                    None => index.add(knowledge, &product.key, &mut vendors),
                };
                let listed = &mut index.keys[position].advisories;
                if listed.last() != Some(&at) {
                    listed.push(at);
                }
                if let Some((start, _)) = product
                    .key
                    .rsplit_once('/')
                    .filter(|_| Identifier::is_distributed(&product.key))
                {
                    index.releases.insert(format!("{start}/{}", product.scope));
                }
            }
        }
        index
    }

    fn note_updates(&mut self, record: &CveRecord) {
        let Some(published) = record.published else { return };
        let bounds = record.products().flat_map(|product| {
            let fixes = product.spans.iter().filter(|span| {
                span.form == Form::FromBefore && !span.is_unaffected && span.to.starts_with("10.0.")
            });
            fixes.filter(|_| known_key(&product.key).as_deref() == Some(WINDOWS))
        });
        bounds.for_each(|span| self.updates.note(&span.to, published));
    }

    fn add<'a>(
        &mut self,
        knowledge: &Knowledge,
        key: &'a str,
        vendors: &mut HashMap<&'a str, Vec<Maker>>,
    ) -> usize {
        let position = self.keys.len();
        let known = known_key(key);
        let named = Named::of(key).filter(|_| known.is_none());
        if let Some(known) = known.filter(|_| !Identifier::is_distributed(key)) {
            self.known.entry(known).or_default().push(position);
        }
        if let Some((named, (vendor, _))) = named.as_ref().zip(split_key(key)) {
            for maker in vendors.entry(vendor).or_insert_with(|| readings(knowledge, vendor)) {
                self.makers.entry(maker.clone()).or_default().push(position);
            }
            named
                .lookups()
                .into_iter()
                .for_each(|name| self.names.entry(name).or_default().push(position));
        }
        self.positions.insert(key.into(), position);
        self.keys.push(Key { text: key.into(), advisories: Vec::new(), named });
        position
    }

    /// The keys that name a software.
    pub(in crate::exposures) fn names(&self, knowledge: &Knowledge, software: &Software) -> Names {
        let patch_level = software.windows.map(|own| self.updates.level(own)).unwrap_or_default();
        let mut names = Names { patch_level, ..Names::default() };
        let linked = software.linked.iter().map(|product| watch_key(product));
        let keys = Subject::keys(software).into_iter().chain(linked);
        for subject in keys.filter_map(|key| Subject::read(knowledge, &key)) {
            self.add_by_name(knowledge, &subject, &mut names);
        }
        let exact = exact_keys(software)
            .into_iter()
            .filter(|key| self.positions.contains_key(key.as_str()));
        names.keys.extend(exact.map(|key| (key.into(), Naming::Product(Likeness::Same))));
        let known = software
            .windows
            .map(|_| WINDOWS.to_owned())
            .or(software.known.map(|one| format!("known:{}", one.name)));
        for Key { text, .. } in known
            .and_then(|key| self.known.get(&key))
            .into_iter()
            .flatten()
            .map(|at| &self.keys[*at])
        {
            let releases = split_key(text).and_then(|(vendor, name)| releases_named(vendor, name));
            let naming = match (software.windows, releases) {
                (Some(_), Some(releases)) => Naming::Windows(releases),
                (Some(_), None) => Naming::PartOfWindows,
                (None, _) => Naming::Product(Likeness::Same),
            };
            names.keys.insert(text.clone(), naming);
        }
        names.has_unreadable = names.keys.keys().any(|key| self.unreadable.contains(key));
        names
    }

    fn add_by_name(&self, knowledge: &Knowledge, subject: &Subject, names: &mut Names) {
        let named = |at: &usize| Some((&self.keys[*at].text, self.keys[*at].named.as_ref()?));
        let of_maker: BTreeSet<_> =
            subject.makers.iter().filter_map(|maker| self.makers.get(maker)).flatten().collect();
        names.has_maker |= !of_maker.is_empty();
        let by_maker = of_maker
            .into_iter()
            .filter_map(named)
            .map(|(key, one)| (key, one, subject.likeness(knowledge, one)));
        let namesakes =
            subject.lookup().and_then(|name| self.names.get(&name)).into_iter().flatten();
        let by_name =
            namesakes.filter_map(named).map(|(key, one)| (key, one, subject.by_name_alone(one)));
        let found: Vec<_> = by_maker
            .chain(by_name)
            .filter_map(|(key, one, likeness)| Some((key, one, likeness?)))
            .collect();
        // Where NVD has a name for this very model, its other names are other models.
        let has_own = found
            .iter()
            .any(|(key, _, likeness)| *likeness == Likeness::Same && key.starts_with("cpe:"));
        for (key, named, likeness) in found {
            let is_family = likeness == Likeness::Kind && Subject::is_line(named);
            let is_closer = names
                .keys
                .get(key)
                .is_none_or(|old| matches!(old, Naming::Product(old) if likeness < *old));
            if is_closer && (likeness == Likeness::Same || is_family || !has_own) {
                names.keys.insert(key.clone(), Naming::Product(likeness));
            }
        }
    }

    /// The sorted positions of the advisories that have one of some keys.
    pub(in crate::exposures) fn advisories(&self, names: &Names) -> Vec<u32> {
        let keys = names.keys.keys().filter_map(|key| self.positions.get(key));
        let mut all: Vec<_> = keys.flat_map(|at| &self.keys[*at].advisories).copied().collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// The advisories that have some products of some makers.
    pub(super) fn of_makers<'a>(
        &'a self,
        makers: &'a [Maker],
        is_wanted: impl Fn(&str) -> bool,
    ) -> impl Iterator<Item = u32> {
        let keys = makers
            .iter()
            .filter_map(|maker| self.makers.get(maker))
            .flatten()
            .map(|at| &self.keys[*at]);
        keys.filter(move |key| is_wanted(&key.text)).flat_map(|key| key.advisories.iter().copied())
    }

    /// The advisories that have a product with a name, of any maker.
    pub(super) fn of_namesakes(&self, name: &str) -> impl Iterator<Item = u32> {
        let keys = self.names.get(&fold(name)).into_iter().flatten();
        keys.flat_map(|at| self.keys[*at].advisories.iter().copied())
    }

    /// Whether any record is about the release of a distribution's package.
    pub(in crate::exposures) fn has_release(&self, key: &str, release: &str) -> bool {
        let start = key.rsplit_once('/').map_or(key, |(start, _)| start);
        let ends = release.match_indices('.').map(|(at, _)| at).chain([release.len()]);
        ends.into_iter().any(|end| self.releases.contains(&format!("{start}/{}", &release[..end])))
    }
}
