//! Which devices were checked, which could not be, and why.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;

use wardmesh_common::map::HashKey;
use wardmesh_domain::state::vulnerabilities::feeds::Feed;
use wardmesh_domain::state::vulnerabilities::imports::Imports;
use wardmesh_domain::state::vulnerabilities::records::{CveRecord, Product, ProductKind};

use super::assessment::Assessment;
use super::products::list::folded_names;
use super::reach::Service;
use super::recorded::evaluate::{release_of, title};
use super::recorded::index::{Names, exact_keys, watch_keys};
use super::recorded::similar::Candidates;
use super::software::{Kind, Software, known};
use super::{Advised, Catalogue};
use crate::advisories::identifier::{Identifier, split_key};
use crate::advisories::records::osv;
use crate::exposures::software::windows::releases_named;

/// The reason that something was not checked. Of several, the first is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gap {
    NotYetAssessed,
    NoVersion,
    NoSource,
    IncompleteFeed,
    NoProduct,
    SimilarProduct,
    NotNamed,
}

wardmesh_common::words_in_json!(Gap);

impl Gap {
    pub const ALL: [Self; 7] = [
        Self::NotYetAssessed,
        Self::NoVersion,
        Self::NoSource,
        Self::IncompleteFeed,
        Self::NoProduct,
        Self::SimilarProduct,
        Self::NotNamed,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NotYetAssessed => "not_yet_assessed",
            Self::NoVersion => "no_version",
            Self::NoSource => "no_source",
            Self::IncompleteFeed => "incomplete_feed",
            Self::NoProduct => "no_product",
            Self::SimilarProduct => "similar_product",
            Self::NotNamed => "not_named",
        }
    }

    pub const fn in_words(self) -> &'static str {
        match self {
            Self::NotYetAssessed => "product not yet assessed until the next update",
            Self::NoVersion => "version not known",
            Self::NoSource => "no imported source covers the product",
            Self::IncompleteFeed => "feed missing, partial or stale",
            Self::NoProduct => "product not identified",
            Self::SimilarProduct => "a source may name its product under another name",
            Self::NotNamed => "no advisory names this model",
        }
    }
}

/// A set of feeds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Feeds(u8);

impl FromIterator<Feed> for Feeds {
    fn from_iter<I: IntoIterator<Item = Feed>>(feeds: I) -> Self {
        Self(feeds.into_iter().fold(0, |bits, feed| bits | 1 << feed as u8))
    }
}

/// All that coverage reads of the imported files: the generations of the watch list that filtered them.
#[derive(Hash)]
struct Progress<'a> {
    /// By the file's name.
    osv: BTreeMap<&'a str, u32>,
    oldest_year: Option<u32>,
    /// That of the oldest year of NVD, or else of its newest file.
    nvd: Option<u32>,
}

impl<'a> Progress<'a> {
    fn of(imports: &'a Imports) -> Self {
        let years = imports.parts(Feed::Nvd).filter(|part| part.name.parse::<u16>().is_ok());
        let oldest_year = years.map(|part| part.generation).min();
        Self {
            osv: imports.parts(Feed::Osv).map(|part| (&*part.name, part.generation)).collect(),
            oldest_year,
            nvd: oldest_year.or(imports.parts(Feed::Nvd).map(|part| part.generation).max()),
        }
    }
}

/// Changes when the progress of imports may change the coverage of a software.
pub fn coverage_print(imports: &Imports) -> u64 {
    HashKey::default().hash_one((imports.watched_print(), Progress::of(imports)))
}

impl Catalogue {
    /// Whether a key was on the watch list when NVD was last filtered, or NVD never was.
    pub(super) fn was_watched(&self, key: &str) -> bool {
        let filtered_at = Progress::of(&self.imports).nvd;
        filtered_at.is_none_or(|at| self.imports.generation_of(key).is_some_and(|own| own <= at))
    }
}

/// How far one software could be checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Check {
    /// The feeds that cover it.
    feeds: Feeds,
    /// A source would name it if it had a flaw, which clears no product: the names may differ.
    has_maker: bool,
    gap: Option<Gap>,
    /// Most flaws of a common system or server are in CVE records only, and in no CSAF advisory.
    needs_records: bool,
}

impl Check {
    pub(super) fn of_records(catalogue: &Catalogue, software: &Software, names: &Names) -> Self {
        let (imports, keys) = (&catalogue.imports, exact_keys(software));
        let package = keys.iter().find_map(|key| Some((key, osv::ecosystem(key)?)));
        let progress = Progress::of(imports);
        let ecosystem = package.and_then(|(_, name)| progress.osv.get(name).copied());
        let is_in_osv = package.zip(ecosystem).is_some_and(|((key, _), _)| {
            let own =
                software.identifiers.iter().find(|one| Identifier::is_distributed(&one.package));
            // A library's binary package rarely has the name of its source package.
            let has_source = |own: &Identifier| {
                own.source.is_some()
                    || software.known.is_some()
                    || !own.name().starts_with("lib")
                    || key.starts_with("pkg:rpm")
            };
            own.is_none_or(|own| {
                has_source(own)
                    && release_of(own)
                        .is_none_or(|release| catalogue.index().has_release(key, release))
            })
        });
        let is_in_nvd = names.keys.keys().any(|key| !key.starts_with("pkg:"));
        let has_package_record =
            ecosystem.is_none() && names.keys.keys().any(|key| key.starts_with("pkg:"));
        let feeds = [(Feed::Osv, is_in_osv || has_package_record), (Feed::Nvd, is_in_nvd)];
        let feeds: Feeds =
            feeds.into_iter().filter(|(_, covers)| *covers).map(|(feed, _)| feed).collect();
        let filtered_at = match package {
            Some(_) => ecosystem.or(progress.osv.get(OTHER_FILE).copied()),
            None => progress.nvd,
        };
        let is_catalogued = || match software.kind {
            Kind::Firmware => catalogue.class_of_model(software).is_some(),
            _ => software.known.is_some_and(|one| {
                let is_filtered_in = imports
                    .generation_of(&format!("known:{}", one.name))
                    .is_some_and(|own| Some(own) <= filtered_at);
                is_filtered_in && (package.is_none() || Some(one) != known::kernel())
            }),
        };
        let is_newer = |at: u32| {
            let mut keys = watch_keys(software)
                .into_iter()
                .filter(|key| osv::ecosystem(key) == package.map(|(_, name)| name));
            keys.any(|key| imports.generation_of(&key).is_none_or(|own| own > at))
        };
        let gap = match () {
            () if software.is_distribution() => Some(Gap::NoProduct),
            () if filtered_at.is_some_and(is_newer) && !is_catalogued() => {
                Some(Gap::NotYetAssessed)
            }
            () if software.is_unversioned() && !names.keys.is_empty() => Some(Gap::NoVersion),
            () => names.has_unreadable.then_some(Gap::IncompleteFeed),
        };
        let needs_records =
            software.windows.is_some() || software.known.is_some_and(|one| !one.cpe.is_empty());
        let has_maker = software.kind == Kind::Firmware && names.has_maker
            || software.known.is_some() && progress.oldest_year.is_some() && package.is_none();
        Self { feeds, has_maker, gap, needs_records }
    }

    pub(super) fn has_source(self) -> bool {
        self.feeds.0 != 0
    }

    /// Adds that CSAF advisories cover a software's maker, or name the software itself.
    pub(super) fn with_csaf(self, software: &Software, is_covered: bool, is_named: bool) -> Self {
        let is_model = software.kind == Kind::Firmware;
        let csaf = Feeds::from_iter((is_named || is_covered && !is_model).then_some(Feed::Csaf));
        let has_maker = self.has_maker || is_covered && is_model;
        let gap = self.gap.or((is_named && software.is_unversioned()).then_some(Gap::NoVersion));
        Self { feeds: Feeds(self.feeds.0 | csaf.0), has_maker, gap, ..self }
    }

    /// The check of an appliance's system, unless the records about its hardware are still missing.
    pub(super) fn with_hardware(self, hardware: Self) -> Self {
        let open =
            hardware.gap.filter(|gap| matches!(gap, Gap::NotYetAssessed | Gap::IncompleteFeed));
        Self { gap: self.gap.or(open), ..self }
    }

    /// Adds the doubt that a source names the software differently, if nothing else is lacking.
    pub(super) fn with_doubt(self, has_other_name: impl FnOnce() -> bool) -> Self {
        let doubt = || (self.has_source() && has_other_name()).then_some(Gap::SimilarProduct);
        Self { gap: self.gap.or_else(doubt), ..self }
    }

    /// Adds the doubt about a model's identity. A product that is only proposed counts as no source.
    pub(super) fn with_identity(self, model: &Software, doubt: Option<Gap>) -> Self {
        let presumed = is_named_by_fleet(model).then_some(Gap::NoProduct);
        let gap = self.gap.into_iter().chain(doubt).chain(presumed).min();
        match model.is_proposed {
            true => Self {
                feeds: Feeds(0),
                gap: gap.filter(|gap| *gap == Gap::NotYetAssessed).or(doubt),
                ..self
            },
            false => Self { gap, ..self },
        }
    }

    /// `current` has the feeds that are complete and recent.
    pub(super) fn gap(self, current: Feeds) -> Option<Gap> {
        let insufficient = Feeds::from_iter(self.needs_records.then_some(Feed::Csaf));
        match self.feeds.0 {
            _ if self.gap.is_some() => self.gap,
            0 if self.has_maker => Some(Gap::NotNamed),
            0 => Some(Gap::NoSource),
            own => (own & current.0 & !insufficient.0 == 0).then_some(Gap::IncompleteFeed),
        }
    }
}

/// The name of an imported file that is no year of NVD and no ecosystem of OSV.
pub const OTHER_FILE: &str = "other";

/// Sources name models, and seldom the numbers by which they are ordered.
fn is_part_number(model: &str) -> bool {
    model.len() > 4 && !model.contains(char::is_alphabetic)
}

/// Whether a model comes from an answer about look-alikes. The unit may be a sibling of that model, so it clears no flaw.
fn is_named_by_fleet(model: &Software) -> bool {
    model.installed.source.look_alike_service().is_some()
}

/// The kinds of software that are known of a device, or that a CVE is about.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Knows(u32);

impl Knows {
    /// The lower bits are those of services.
    const MODEL: u32 = 1 << 29;
    const SYSTEM: u32 = 1 << 30;
    const COMPONENTS: u32 = 1 << 31;

    pub(super) fn of<'a>(all: impl Iterator<Item = &'a Software>) -> Self {
        Self(all.fold(0, |bits, one| {
            let listed = if one.is_from_sbom() { !(Self::MODEL | Self::SYSTEM) } else { 0 };
            bits | listed
                | match one.kind {
                    Kind::Firmware
                        if is_part_number(&one.installed.name) && one.linked.is_empty() =>
                    {
                        0
                    }
                    Kind::Firmware if is_named_by_fleet(one) => 0,
                    Kind::Firmware => Self::MODEL,
                    Kind::OperatingSystem if one.known.is_some() || one.windows.is_some() => {
                        Self::SYSTEM
                    }
                    _ => one.service.map_or(0, Service::bit),
                }
        }))
    }

    fn of_product(product: &Product) -> u32 {
        let is_windows = split_key(&product.key)
            .and_then(|(vendor, name)| releases_named(vendor, name))
            .is_some();
        match known::of_key(&product.key) {
            _ if is_windows => Self::SYSTEM,
            Some(known) if known.distribution.is_some() => 0,
            Some(known) if known.kind == Kind::OperatingSystem || known.part_of_windows => {
                Self::SYSTEM
            }
            Some(known) => known
                .service
                .as_deref()
                .and_then(Service::named)
                .map_or(Self::COMPONENTS, Service::bit),
            None if product.kind == ProductKind::Hardware || product.key.ends_with("_firmware") => {
                Self::MODEL
            }
            None if product.kind == ProductKind::Package => Self::COMPONENTS,
            // An application may be a device's own product, or lie on any computer.
            None => Self::MODEL | Self::COMPONENTS,
        }
    }

    /// What must be known of a device to rule out an advisory.
    fn needed(advised: &Advised) -> Self {
        let products: Vec<_> = advised.records().flat_map(CveRecord::products).collect();
        let stated =
            advised.notice.products.iter().map(|one| match known::named(&one.vendor, &one.name) {
                Some(known) if known.kind == Kind::OperatingSystem => Self::SYSTEM,
                Some(known) => known
                    .service
                    .as_deref()
                    .and_then(Service::named)
                    .map_or(Self::COMPONENTS, Service::bit),
                None if releases_named(&one.vendor, &one.name).is_some() => Self::SYSTEM,
                None => Self::MODEL,
            });
        let all: Vec<u32> = products.into_iter().map(Self::of_product).chain(stated).collect();
        // Other products are listed because they contain the flawed software.
        let software =
            all.iter().filter(|bits| *bits & Self::MODEL == 0).fold(0, |all, bits| all | bits);
        Self(if software == 0 { all.iter().fold(0, |all, bits| all | bits) } else { software })
    }
}

/// How far a device was checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checked {
    Fully,
    Partly(Gap),
    Not(Gap),
}

impl Checked {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Fully => "checked",
            Self::Partly(_) => "partly_checked",
            Self::Not(_) => "not_checked",
        }
    }

    pub const fn gap(self) -> Option<Gap> {
        match self {
            Self::Fully => None,
            Self::Partly(gap) | Self::Not(gap) => Some(gap),
        }
    }
}

/// The advisories that a question names.
pub struct Question<'a> {
    advisories: Vec<(u32, &'a Advised)>,
    needed: Knows,
    candidates: Candidates<'a>,
    /// The folded names of its products.
    names: BTreeSet<String>,
    /// It asks for a CVE of which no record lists any product, so other products may have it too.
    lacks_record: bool,
}

impl<'a> Question<'a> {
    pub fn new(catalogue: &'a Catalogue, id: &str) -> Self {
        Self::within(catalogue, id, None)
    }

    /// The question of a caller with some sites, or with all.
    pub fn within(
        catalogue: &'a Catalogue,
        id: &str,
        sites: Option<&[wardmesh_common::id::SiteId]>,
    ) -> Self {
        let advisories = catalogue.select_within(id, sites);
        let recorded = || {
            advisories
                .iter()
                .filter(|(_, one)| one.records().any(|record| record.products().next().is_some()))
        };
        let lacks_record = recorded().next().is_none()
            && !advisories.iter().any(|(_, one)| one.has_id(id) && !one.notice.products.is_empty());
        let needed = advisories.iter().map(|(_, one)| Knows::needed(one).0);
        let needed = needed.fold(0, |all, bits| all | bits);
        let software = needed & !Knows::MODEL;
        let has_software =
            advisories.iter().any(|(_, one)| Knows::needed(one).0 & Knows::MODEL == 0);
        Self {
            names: folded_names(advisories.iter().map(|(_, one)| *one)),
            candidates: Candidates::new(
                &catalogue.knowledge,
                advisories.iter().map(|(_, one)| *one),
                |_| true,
            ),
            needed: Knows(if has_software && software != 0 { software } else { needed }),
            advisories,
            lacks_record,
        }
    }

    pub const fn lacks_record(&self) -> bool {
        self.lacks_record
    }

    pub fn is_stored(&self) -> bool {
        !self.advisories.is_empty()
    }

    pub fn is_withdrawn(&self) -> bool {
        self.is_stored() && self.advisories.iter().all(|(_, one)| one.is_withdrawn())
    }

    /// The products that its advisories name.
    pub fn products(&self) -> BTreeSet<String> {
        let advised = self.advisories.iter().map(|(_, one)| *one);
        let stated = advised.clone().flat_map(|one| &one.notice.products).map(|one| {
            match one.name.starts_with(&one.vendor) || one.vendor.contains(" and ") {
                true => one.name.clone(),
                false => format!("{} {}", one.vendor, one.name),
            }
        });
        let recorded = advised.flat_map(Advised::records).flat_map(CveRecord::products);
        stated.chain(recorded.map(|one| title(&one.key))).collect()
    }
}

impl Assessment {
    /// How far its software was checked against the feeds as a whole.
    pub(super) fn checked(&self, current: Feeds) -> Checked {
        let gaps = || self.checks.iter().map(|check| check.gap(current));
        let is_identified = self.knows.0 & (Knows::MODEL | Knows::SYSTEM) != 0;
        let gap = gaps().flatten().min().or((!is_identified).then_some(Gap::NoProduct));
        // A partial feed, or a product without a version, still finds some exposures.
        let has_hits =
            self.parts.iter().any(|part| !part.hits.is_empty() && !part.software.is_proposed);
        let has_result = has_hits
            || self.checks.iter().any(|check| match check.gap(current) {
                None | Some(Gap::IncompleteFeed) => true,
                Some(gap) => gap == Gap::SimilarProduct && check.has_source(),
            });
        match gap {
            None => Checked::Fully,
            Some(gap) if has_result => Checked::Partly(gap),
            Some(gap) => Checked::Not(gap),
        }
    }

    pub(super) fn checked_for_recalls(&self, has_recalls: bool, is_current: bool) -> Checked {
        match self.knows.0 & Knows::MODEL {
            0 => Checked::Not(Gap::NoProduct),
            _ if !has_recalls => Checked::Not(Gap::NoSource),
            _ if !is_current => Checked::Partly(Gap::IncompleteFeed),
            _ => Checked::Fully,
        }
    }

    /// Whether the advisories of a question may name its software under another name.
    fn may_be_named(&self, question: &Question<'_>) -> bool {
        let is_doubted = |at: &u32| {
            self.doubts.iter().any(|(_, doubt)| doubt.advisories.binary_search(at).is_ok())
        };
        question.advisories.iter().any(|(at, _)| is_doubted(at))
            || self
                .software
                .iter()
                .any(|(one, _)| question.candidates.including(one).next().is_some())
            || self
                .doubts
                .iter()
                .flat_map(|(_, doubt)| &doubt.weak)
                .any(|name| question.names.contains(name))
    }

    /// Whether it was checked for the advisories of a question.
    pub(super) fn checked_for(&self, question: &Question<'_>) -> Checked {
        let mut positions = question.advisories.iter().map(|(at, _)| *at);
        let is_undecided = |part: &&std::sync::Arc<super::Part>| {
            question.advisories.iter().any(|(at, _)| part.undecided.binary_search(at).is_ok())
        };
        let undecided = self.parts.iter().find(is_undecided);
        match undecided {
            _ if positions.any(|at| self.find(at).is_some()) || question.is_withdrawn() => {
                Checked::Fully
            }
            Some(part) if !part.software.is_distribution() => Checked::Not(Gap::NoVersion),
            _ if self.software.is_empty() => Checked::Not(Gap::NoProduct),
            _ if question.lacks_record => Checked::Not(Gap::NoSource),
            _ if self.knows.0 & question.needed.0 != question.needed.0
                || question.needed.0 == 0 =>
            {
                Checked::Not(Gap::NoProduct)
            }
            _ if question.needed.0 & Knows::COMPONENTS != 0
                && self.checks.iter().any(|one| one.gap == Some(Gap::NotYetAssessed)) =>
            {
                Checked::Partly(Gap::NotYetAssessed)
            }
            // It may be the flawed component under another name.
            _ if question.needed.0 & Knows::COMPONENTS != 0 && self.has_unknown_component => {
                Checked::Partly(Gap::NoSource)
            }
            _ if self.may_be_named(question) => Checked::Partly(Gap::SimilarProduct),
            _ => Checked::Fully,
        }
    }
}

/// Counts of devices. Each one that was not fully checked counts under one gap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    pub checked: u64,
    pub partly_checked: u64,
    pub not_checked: u64,
    /// In the order of [`Gap::ALL`].
    pub gaps: [u64; Gap::ALL.len()],
}

impl Coverage {
    pub fn add(&mut self, checked: Checked, devices: u64) {
        *match checked {
            Checked::Fully => &mut self.checked,
            Checked::Partly(_) => &mut self.partly_checked,
            Checked::Not(_) => &mut self.not_checked,
        } += devices;
        checked.gap().into_iter().for_each(|gap| self.gaps[gap as usize] += devices);
    }

    pub const fn devices(&self) -> u64 {
        self.checked + self.partly_checked + self.not_checked
    }

    /// The counts as a sentence.
    pub fn in_words(&self) -> String {
        let (all, noun) = (self.devices(), if self.devices() == 1 { "device" } else { "devices" });
        let mut text = format!("{} of {all} {noun} checked", self.checked);
        if self.partly_checked > 0 {
            text += &format!(", {} partly checked", self.partly_checked);
        }
        if self.not_checked > 0 {
            text += &format!(", {} could not be checked", self.not_checked);
        }
        let gaps = Gap::ALL.iter().zip(self.gaps).filter(|(_, count)| *count > 0);
        let gaps: Vec<_> =
            gaps.map(|(gap, count)| format!("{}: {count}", gap.in_words())).collect();
        if gaps.is_empty() { text } else { format!("{text} ({})", gaps.join("; ")) }
    }
}
