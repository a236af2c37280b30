//! Evaluates one software against the records of one CVE.
//!
//! A statement about the package outranks NVD's CPE names, and these outrank the numbering authority's list.

use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Product, ProductKind, Span,
};
use wardmesh_inventory::windows::Windows;
use wardmesh_inventory::words::{fold, is_among};

use super::index::{Names, Naming};
use crate::advisories::identifier::{Identifier, split_key};
use crate::advisories::likeness::Likeness;
use crate::advisories::range::Membership;
use crate::advisories::scheme::{Scheme, is_unbounded, upstream};
use crate::exposures::reach::Service;
use crate::exposures::software::updates::Fix;
use crate::exposures::software::windows::{Compared, Listed, releases_named};
use crate::exposures::software::{Kind, Software, known};
use crate::exposures::{Advised, Standing};

/// CPE targets that are a platform of the product, and do not make it a plug-in for another one.
const PLATFORMS: &str = ".net android java linux macos node.js php python ruby unix windows";

/// The reason for a status.
#[derive(Clone, Copy, Debug)]
pub(in crate::exposures) enum Why<'a> {
    Inside,
    Outside,
    /// A former version was affected.
    Updated(&'a str),
    Text(&'a str),
    /// A limit on the certainty of a version that is inside.
    Doubt(&'a str),
    /// A text that the name of a product completes.
    About(&'static str, &'a Product),
}

#[derive(Clone, Copy, Debug)]
pub(in crate::exposures) struct Finding<'a> {
    pub(in crate::exposures) standing: Standing,
    pub(in crate::exposures) why: Why<'a>,
    pub(in crate::exposures) record: &'a CveRecord,
    pub(in crate::exposures) product: &'a Product,
    pub(in crate::exposures) version: Option<&'a str>,
    span: Option<&'a Span>,
    pub(in crate::exposures) service: Option<Service>,
    /// A lower rank overrules a higher one.
    rank: (bool, u8),
}

impl<'a> Finding<'a> {
    fn limited(self, limit: Standing, why: Why<'a>) -> Self {
        if self.standing < limit { Self { standing: limit, why, ..self } } else { self }
    }

    pub(in crate::exposures) fn fixed_version(&self) -> Option<&'a str> {
        let span =
            self.span.filter(|span| matches!(span.form, Form::FromBefore | Form::AfterBefore))?;
        let is_own_train = |bound: &str| {
            cisco_train(bound).is_none_or(|train| self.version.and_then(cisco_train) == Some(train))
        };
        Some(&*span.to)
            .filter(|bound| !bound.is_empty() && is_own_train(bound) && self.standing.is_open())
    }

    pub(in crate::exposures) fn reason(&self, software: &Software) -> String {
        let version = self.version.map_or_else(|| software.title(), str::to_owned);
        let inside = format!("{version} is one of the affected versions");
        match self.why {
            Why::Inside => inside,
            Why::Outside => format!("{version} is none of the affected versions"),
            Why::Updated(was) => {
                format!("{version} is none of the affected versions; it had {was}, which is")
            }
            Why::Text(text) => text.to_owned(),
            Why::Doubt(text) => format!("{inside}, but {text}"),
            Why::About(text, product) => format!("{text} {}", title(&product.key)),
        }
    }
}

/// The release and the letters of a Cisco version: `15.0` and `XA` for `15.0(1)XA1`. A fix holds for that train only.
fn cisco_train(version: &str) -> Option<[&str; 2]> {
    let (release, rest) = version.split_once('(')?;
    let letters = rest.split_once(')')?.1.split(|one: char| !one.is_ascii_alphabetic()).next()?;
    Some([release, letters])
}

/// A key's vendor and product as people write them.
pub(in crate::exposures) fn title(key: &str) -> String {
    match (known::of_key(key), split_key(key)) {
        (Some(known), _) => known.name.clone(),
        (None, Some((vendor, name))) => {
            format!("{vendor} {name}").replace('_', " ").trim().to_owned()
        }
        (None, None) => key.to_owned(),
    }
}

/// The release of the distribution that a package is from: its qualifier, or the mark in its version.
pub(in crate::exposures) fn release_of(package: &Identifier) -> Option<&str> {
    let marked = || {
        let version = package.version.as_deref()?;
        let rest = [".el", "+el", "_el", "+deb", "~deb"]
            .iter()
            .find_map(|mark| Some(version.split_once(mark)?.1))?;
        rest.split(|c: char| !c.is_ascii_digit()).next().filter(|number| !number.is_empty())
    };
    package.release.as_deref().or_else(marked)
}

pub(in crate::exposures) struct Evaluator<'a> {
    software: &'a Software,
    names: &'a Names,
    package: Option<&'a Identifier>,
    /// The package's version with its epoch.
    package_version: Option<String>,
}

impl<'a> Evaluator<'a> {
    pub(in crate::exposures) fn new(software: &'a Software, names: &'a Names) -> Self {
        let package =
            software.identifiers.iter().find(|one| Identifier::is_distributed(&one.package));
        let package_version = package.and_then(|Identifier { version, epoch, source, .. }| {
            let listed = software.installed.versions.first();
            let with_epoch = listed.filter(|one| one.contains(':'));
            let version = source
                .as_ref()
                .and_then(|(_, version)| version.as_ref())
                .or(with_epoch)
                .or(version.as_ref())
                .or(listed)?;
            Some(
                epoch
                    .as_ref()
                    .filter(|_| !version.contains(':'))
                    .map_or_else(|| version.clone(), |epoch| format!("{epoch}:{version}")),
            )
        });
        Self { software, names, package, package_version }
    }

    /// The deciding statement, or `None` if the records say nothing about this software.
    pub(in crate::exposures) fn evaluate(&'a self, advised: &'a Advised) -> Option<Finding<'a>> {
        let (mut best, mut open): (Option<Finding<'a>>, Option<Finding<'a>>) = (None, None);
        for record in advised.records() {
            for configuration in &record.configurations {
                let direct = configuration.products.iter().filter_map(|product| {
                    self.product(
                        record,
                        configuration,
                        product,
                        *self.names.keys.get(&product.key)?,
                    )
                });
                for found in direct.chain(self.as_hardware(record, configuration)) {
                    open = open
                        .or((found.standing == Standing::Affected && found.rank == (false, 2))
                            .then_some(found));
                    best = Some(
                        best.filter(|best| {
                            (best.rank, best.standing) <= (found.rank, found.standing)
                        })
                        .unwrap_or(found),
                    );
                }
            }
        }
        if let Some((analysed, stated)) = best.zip(open)
            && analysed.rank == (false, 1)
            && !analysed.standing.is_open()
            && stated.record.modified > analysed.record.modified
        {
            best = Some(
                stated.limited(Standing::Unknown, Why::Doubt("NVD's older analysis leaves it out")),
            );
        }
        // NVD lists a distribution for every package that it ships.
        let is_other = |product: &Product| {
            known::of_key(&product.key).is_none_or(|one| one.distribution.is_none())
        };
        if self.software.is_distribution()
            && advised.records().flat_map(CveRecord::products).any(is_other)
        {
            return None;
        }
        let limits = self.software.doubt.iter();
        best.map(|best| {
            let unconfirmed = self.software.unconfirmed(best.version);
            let best =
                unconfirmed.map_or(best, |why| best.limited(Standing::Likely, Why::Doubt(why)));
            limits.fold(best, |best, (limit, why)| best.limited(*limit, Why::Text(why)))
        })
    }

    fn finding(
        &self,
        record: &'a CveRecord,
        product: &'a Product,
        standing: Standing,
        why: Why<'a>,
    ) -> Finding<'a> {
        let tier = match product.kind {
            ProductKind::Package => 0,
            ProductKind::Unstated => 2,
            _ => 1,
        };
        let service = self.software.service;
        Finding {
            standing,
            why,
            record,
            product,
            version: None,
            span: None,
            service,
            rank: (false, tier),
        }
    }

    fn product(
        &'a self,
        record: &'a CveRecord,
        configuration: &'a Configuration,
        product: &'a Product,
        naming: Naming,
    ) -> Option<Finding<'a>> {
        let likeness = match naming {
            Naming::Windows(releases) => {
                let found = self.windows(record, product, [(releases, product)].into_iter());
                let is_shared = |own: Windows| {
                    product.spans.iter().any(|span| own.may_share_flaw(releases, span))
                        && !record.published.is_some_and(|at| own.is_newer_than(at))
                };
                if !found.standing.is_open() && self.software.windows.is_some_and(is_shared) {
                    let why = Why::Text("a release with the same updates is affected");
                    let shared = self.finding(record, product, Standing::Unknown, why);
                    return Some(Finding { rank: (true, 1), ..shared });
                }
                return self.on_platforms(found, configuration);
            }
            Naming::PartOfWindows => {
                return Some(self.part_of_windows(record, configuration, product));
            }
            Naming::Product(likeness) => likeness,
        };
        let found = match likeness {
            _ if Identifier::is_distributed(&product.key) => {
                return self.distributed(record, product);
            }
            _ if !self.fits_target(product) => return None,
            Likeness::Same => self.by_version(record, product),
            Likeness::Kind => self.by_version(record, product).limited(
                Standing::Likely,
                Why::About("check the product: the record names", product),
            ),
            Likeness::Part => self.finding(
                record,
                product,
                Standing::Unknown,
                Why::About("check this part:", product),
            ),
            Likeness::Series => self.finding(
                record,
                product,
                Standing::Unknown,
                Why::About("check the model: the record names", product),
            ),
        };
        self.on_platforms(
            Finding { rank: (likeness != Likeness::Same, found.rank.1), ..found },
            configuration,
        )
    }

    /// A flaw in a part such as SMBv1 concerns the releases that its configuration has as platforms.
    fn part_of_windows(
        &self,
        record: &'a CveRecord,
        configuration: &'a Configuration,
        product: &'a Product,
    ) -> Finding<'a> {
        let platforms = configuration.platforms.iter().filter_map(|platform| {
            let (vendor, name) = split_key(&platform.key)?;
            Some((releases_named(vendor, name)?, platform))
        });
        let listed = platforms.clone().fold(0, |bits, (releases, _)| bits | releases);
        let own = self.software.windows;
        let has_fix = record.published.is_some_and(|at| {
            own.is_some_and(|own| own.is_newer_than(at))
                || self.names.patch_level.fix(&record.id, at) == Some(Fix::Installed)
        });
        let doubt =
            |text| self.finding(record, product, Standing::Unknown, Why::About(text, product));
        let mut found = if configuration.platforms.is_empty() && !has_fix {
            doubt("check this part:")
        } else if own.is_some_and(|own| own.is_older_than(listed)) {
            doubt("unsupported releases are not listed, and later ones have a flaw in")
        } else {
            self.windows(record, product, platforms)
        };
        if found.standing == Standing::Likely {
            let text = "the patch level is unknown, and it is vulnerable unless patched in";
            found.why = Why::About(text, product);
        }
        let service =
            known::of_key(&product.key).and_then(|known| Service::named(known.service.as_ref()?));
        Finding { service, ..found }
    }

    /// False for a namesake that is a plug-in, such as a WordPress theme.
    fn fits_target(&self, product: &Product) -> bool {
        let is_named = |one: &Identifier| *one.package == *product.key;
        let is_own = self.software.identifiers.iter().any(is_named)
            && !self.software.identifiers.iter().any(Identifier::is_language_package);
        product.scope.is_empty()
            || is_own
            || self.software.known.is_some()
            || self.software.kind == Kind::Firmware
            || is_among(&product.scope, PLATFORMS)
    }

    fn windows(
        &self,
        record: &'a CveRecord,
        product: &'a Product,
        named: impl Iterator<Item = (u64, &'a Product)>,
    ) -> Finding<'a> {
        let listed = named
            .filter_map(|(releases, one)| {
                let own = self.software.windows.filter(|own| own.may_be(releases))?;
                let missing = one.spans.iter().find(|span| own.lacks_fix(span));
                let is_foreign = one.spans.iter().all(|span| own.is_other_build(span));
                Some((own.is_listed(releases, one, record.published), missing, is_foreign))
            })
            .min_by_key(|(listed, missing, is_foreign)| (*listed, missing.is_none(), *is_foreign));
        let (listed, missing, is_foreign) = listed.unwrap_or((Listed::No, None, false));
        let dated = || self.names.patch_level.fix(&record.id, record.published?);
        let may_be_hotpatch =
            missing.is_some_and(|span| self.names.patch_level.may_be_hotpatch_of(&span.to));
        let (standing, why) = match (listed, missing.map(|_| Fix::Missing).or_else(dated)) {
            (Listed::No, _) | (_, Some(Fix::Installed)) => (Standing::NotAffected, Why::Outside),
            (_, Some(Fix::NeedsSetting)) => (
                Standing::Unknown,
                Why::Text("the update is installed, but its fix also needs a setting"),
            ),
            (Listed::Yes, Some(Fix::Missing)) if may_be_hotpatch => (
                Standing::Likely,
                Why::Text(
                    "its revision lacks the update with the fix, unless it is that month's hotpatch",
                ),
            ),
            (Listed::Yes, Some(Fix::Missing)) => {
                (Standing::Affected, Why::Text("its revision lacks the update with the fix"))
            }
            (Listed::Yes, None) if is_foreign => {
                (Standing::Unknown, Why::Text("the record gives the fix for another build only"))
            }
            (Listed::Yes, None) => (
                Standing::Likely,
                Why::Text("the patch level is unknown, and it is vulnerable unless patched"),
            ),
            (Listed::Partly, _) => (
                Standing::Unknown,
                Why::Text("some of the Windows releases that it may run are affected"),
            ),
            (Listed::LaterPack, _) => (
                Standing::Unknown,
                Why::Text("a later service pack is affected, and unsupported ones are not listed"),
            ),
        };
        let found = Finding { span: missing, ..self.finding(record, product, standing, why) };
        // NVD may lack a release that Microsoft lists, so any source that lists it decides.
        if standing.is_open() { found } else { Finding { rank: (true, u8::MAX), ..found } }
    }

    /// A distribution's statement counts for its own release. Without a release, the same upstream version shows it.
    fn distributed(&'a self, record: &'a CveRecord, product: &'a Product) -> Option<Finding<'a>> {
        let (scheme, version) = (Scheme::of(&product.key)?, self.package_version.as_deref());
        let is_same_upstream = || {
            product
                .spans
                .iter()
                .any(|span| version.is_some_and(|own| upstream(own) == upstream(&span.to)))
        };
        let is_certain = match release_of(self.package?) {
            _ if product.scope.is_empty() => true,
            Some(release)
                if release
                    .strip_prefix(&*product.scope)
                    .is_some_and(|rest| rest.is_empty() || rest.starts_with('.')) =>
            {
                true
            }
            Some(_) => return None,
            None => is_same_upstream(),
        };
        let mut found = self.versions(record, product, scheme, version.into_iter());
        if !is_certain {
            found = Finding {
                rank: (false, 3),
                ..found.limited(
                    Standing::Likely,
                    Why::Doubt("the distribution's release is not known"),
                )
            };
        }
        Some(self.as_banner(found))
    }

    fn by_version(&'a self, record: &'a CveRecord, product: &'a Product) -> Finding<'a> {
        let Software { kind, known, is_banner, installed, identifiers, .. } = self.software;
        let is_kernel = known.is_some() && *known == known::kernel();
        let scheme = Scheme::of(&product.key).unwrap_or(match kind {
            Kind::Firmware => Scheme::Firmware,
            Kind::OperatingSystem if !is_kernel => Scheme::System,
            _ if *is_banner || is_kernel => Scheme::Banner,
            _ => Scheme::Upstream,
        });
        let plain = |version: &'a String| match () {
            () if is_kernel => version.split(['-', '+']).next().unwrap_or(version),
            () if self.package.is_some() && !is_banner => upstream(version),
            () => version.trim_end_matches("-fips"),
        };
        let mut found =
            self.versions(record, product, scheme, installed.versions.iter().map(plain));
        if !found.standing.is_open() {
            let was = installed
                .former
                .iter()
                .find(|was| scheme.contains(was, &product.spans).0 == Membership::Inside);
            return was.map_or(found, |was| Finding {
                standing: Standing::Fixed,
                why: Why::Updated(was),
                ..found
            });
        }
        if product.kind != ProductKind::Package && product.spans.iter().all(is_unbounded) {
            let limit = if *kind == Kind::Firmware { Standing::Likely } else { Standing::Unknown };
            found =
                found.limited(limit, Why::Text("the record names the product without versions"));
        }
        if self.package.is_some() || is_kernel {
            found = found.limited(
                Standing::Likely,
                Why::Doubt("its distributor may have backported the fix"),
            );
        }
        if known.is_none()
            && !product.key.starts_with("pkg:")
            && identifiers.iter().any(Identifier::is_language_package)
        {
            found = found.limited(
                Standing::Likely,
                Why::Doubt("only a CPE name links the package to the record"),
            );
        }
        self.as_banner(found)
    }

    fn as_banner(&self, found: Finding<'a>) -> Finding<'a> {
        let limit = if self.software.is_banner { Standing::Likely } else { Standing::Affected };
        found.limited(limit, Why::Doubt("this version shows no patch level or backport"))
    }

    /// The worst result among some versions.
    fn versions(
        &self,
        record: &'a CveRecord,
        product: &'a Product,
        scheme: Scheme,
        versions: impl Iterator<Item = &'a str>,
    ) -> Finding<'a> {
        let is_firmware = self.software.kind == Kind::Firmware;
        // Hardware, and firmware without a version number, have `-` as their only version.
        if is_firmware && product.spans.iter().all(|span| &*span.from == "-") {
            return self.finding(
                record,
                product,
                Standing::Likely,
                Why::Text("the record names the product without versions"),
            );
        }
        let each = versions.map(|version| (scheme.contains(version, &product.spans), version));
        let Some(((membership, span), version)) =
            each.min_by_key(|((membership, _), _)| *membership)
        else {
            let standing = if is_firmware { Standing::Likely } else { Standing::Unknown };
            return self.finding(record, product, standing, Why::Text("its version is not known"));
        };
        let (standing, why) = match membership {
            Membership::Inside => (Standing::Affected, Why::Inside),
            Membership::Undecided(why) => (Standing::Unknown, Why::Text(why)),
            Membership::Outside => (Standing::NotAffected, Why::Outside),
        };
        Finding {
            version: Some(version),
            span: span.filter(|_| standing == Standing::Affected),
            ..self.finding(record, product, standing, why)
        }
    }

    /// Applies the platforms that a configuration requires. `None` if the software is known to run on none.
    fn on_platforms(
        &self,
        found: Finding<'a>,
        configuration: &'a Configuration,
    ) -> Option<Finding<'a>> {
        let platforms = &configuration.platforms;
        let Some(first) = platforms.first().filter(|_| found.standing.is_open()) else {
            return Some(found);
        };
        let is_windows = |one: &Product| {
            split_key(&one.key).and_then(|(vendor, name)| releases_named(vendor, name)).is_some()
        };
        let is_own = |one: &Product| {
            self.names.keys.contains_key(&one.key)
                || self.software.kind == Kind::Firmware && one.kind == ProductKind::Hardware
        };
        let is_other_system =
            |one: &Product| one.kind == ProductKind::OperatingSystem && !is_windows(one);
        match self.software.is_on_windows {
            _ if platforms.iter().any(is_own) => Some(found),
            Some(false) if platforms.iter().all(is_windows) => None,
            Some(true) if platforms.iter().all(is_other_system) => None,
            _ => Some(Finding {
                why: Why::About(
                    "check the platform: the record applies only with products such as",
                    first,
                ),
                ..found.limited(Standing::Likely, found.why)
            }),
        }
    }

    /// A device that a configuration names only as the hardware below a vulnerable product.
    fn as_hardware(
        &'a self,
        record: &'a CveRecord,
        configuration: &'a Configuration,
    ) -> Option<Finding<'a>> {
        let Configuration { products, platforms } = configuration;
        let is_own = |one: &&Product| {
            one.kind == ProductKind::Hardware
                && self.names.keys.get(&one.key) == Some(&Naming::Product(Likeness::Same))
        };
        let hardware =
            platforms.iter().filter(|_| self.software.kind == Kind::Firmware).find(is_own)?;
        let stem = |one: &Product| fold(one.key.trim_end_matches("_firmware"));
        let is_shared = |one: &&Product| {
            // An appliance's system answers for itself.
            let is_system =
                self.software.appliance_of.is_some_and(|own| known::of_key(&one.key) == Some(own));
            !is_system
                && !self.names.keys.contains_key(&one.key)
                && platforms.iter().all(|other| stem(other) != stem(one))
        };
        let each = products.iter().filter(is_shared).map(|product| {
            let is_makers = split_key(&product.key).map(|key| key.0)
                == split_key(&hardware.key).map(|key| key.0);
            let found = match product.kind == ProductKind::OperatingSystem && is_makers {
                true => self.by_version(record, product),
                false => self.finding(
                    record,
                    product,
                    Standing::Unknown,
                    Why::About("check this part:", product),
                ),
            };
            Finding { rank: (true, 1), ..found }
        });
        each.min_by_key(|found| found.standing)
    }
}
