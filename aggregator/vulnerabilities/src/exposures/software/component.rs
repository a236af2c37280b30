//! The components of an SBOM as software.

use std::cmp::Ordering::Equal;

use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::vulnerabilities::sboms::{Component, Sbom};
use wardmesh_inventory::version::Relation;
use wardmesh_inventory::windows::Windows;
use wardmesh_inventory::words::fold;

use super::{Kind, Software, known};
use crate::advisories::identifier::{Identifier, split_key};
use crate::advisories::scheme::Scheme;
use crate::exposures::Standing;
use crate::exposures::software::windows::releases_named;

/// One for each component, in the SBOM's order.
pub(in crate::exposures) fn of_sbom(sbom: &Sbom) -> Vec<Software> {
    let mut all: Vec<_> = sbom.components.iter().map(|one| read(one, &sbom.model.vendor)).collect();
    let is_linux = |one: &Software| {
        one.kind == Kind::OperatingSystem && one.known.is_some()
            || one.identifiers.iter().any(|id| Identifier::is_distributed(&id.package))
    };
    let (has_windows, has_other) =
        (all.iter().any(|one| one.windows.is_some()), all.iter().any(is_linux));
    all.iter_mut()
        .for_each(|one| one.is_on_windows = (has_windows != has_other).then_some(has_windows));
    all
}

/// The name and version in `log4j-core-2.14.1.jar`.
fn file_name(name: &str) -> Option<(&str, &str)> {
    let stem = name.rsplit(['/', '\\']).next()?;
    let stem = [".jar", ".war", ".dll", ".tar.gz", ".tgz", ".zip"]
        .iter()
        .find_map(|end| stem.strip_suffix(end))?;
    let (at, _) = stem
        .match_indices('-')
        .find(|(at, _)| stem[at + 1..].starts_with(|c: char| c.is_ascii_digit()))?;
    Some((&stem[..at], &stem[at + 1..]))
}

fn read(component: &Component, maker: &str) -> Software {
    let Component { name, version, supplier, references } = component;
    let (name, version) = file_name(name).filter(|_| version.is_empty()).unwrap_or((name, version));
    let mut identifiers: Vec<_> =
        references.iter().filter_map(|one| Identifier::read(one)).collect();
    let is_language = identifiers.iter().any(Identifier::is_language_package);
    let is_packaged = identifiers.iter().any(|one| Identifier::is_distributed(&one.package));
    // Header packages have the kernel's version and none of its code.
    if is_packaged && (name == "linux-libc-dev" || name.contains("-headers")) {
        identifiers.retain(|one| one.package.starts_with("pkg:"));
        identifiers.iter_mut().for_each(|one| one.source = None);
    }
    // The device's maker and distributors appear as suppliers of what others wrote.
    let is_reseller = is_packaged
        || fold(supplier) == fold(maker)
        || known::all().any(|one| {
            one.distribution.is_some() && fold(supplier).starts_with(&fold(&one.vendor))
        });
    let vendor = if is_reseller { "" } else { supplier.as_str() };
    let mut products = identifiers.iter().filter_map(|one| split_key(&one.package));
    let by_cpe = products.find(|(vendor, product)| releases_named(vendor, product).is_some());
    let is_windows =
        releases_named(if vendor.is_empty() { "microsoft" } else { vendor }, name).is_some();
    let described =
        format!("{name} {version} {}", by_cpe.map(|(_, product)| product).unwrap_or_default());
    if let Some(windows) =
        Windows::read(&described).filter(|_| !is_language && (is_windows || by_cpe.is_some()))
    {
        return Software::of_windows(windows, Source::SBOM);
    }
    // Tools guess CPE names for language packages, so only the package URL counts for these.
    let keys = identifiers.iter().filter(|one| !is_language || one.is_language_package());
    let by_key = keys
        .flat_map(|one| one.source.iter().map(|(key, _)| key).chain([&one.package]))
        .find_map(|key| known::of_key(key));
    let by_name = || {
        known::named(vendor, name)
            .or_else(|| known::named(supplier, name).filter(|_| !is_packaged))
            .or_else(|| known::of_package(&name.to_lowercase()).filter(|_| vendor.is_empty()))
    };
    let known = by_key.or_else(|| by_name().filter(|_| !is_language));
    // Tools guess a Maven group from the content of a file.
    let moved = identifiers.iter().filter(|_| known.is_none()).find_map(known::of_artifact);
    let (known, version) = (known.or(moved), Some(version).filter(|version| !version.is_empty()));
    let mut software = Software::named(known, Kind::Component, name, version, Source::SBOM);
    name.clone_into(&mut software.installed.name);
    software.doubt = moved.map(|known| {
        (Standing::Likely, format!("only its artifact's name shows that it is {}", known.name))
    });
    for Identifier { package, version, .. } in
        identifiers.iter().filter(|one| one.is_language_package())
    {
        let (scheme, versions) =
            (Scheme::of(package).unwrap_or(Scheme::Upstream), &mut software.installed.versions);
        let is_other = |stated: &&String| {
            versions.iter().all(|own| scheme.relation(own, stated) != Relation::Ordered(Equal))
        };
        versions.extend(version.as_ref().filter(is_other).cloned());
    }
    if software.vendors.is_empty() && !vendor.is_empty() {
        software.vendors.push(vendor.to_owned());
    }
    Software { identifiers, ..software }
}
