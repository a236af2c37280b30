//! An appliance's version is that of its system: a FortiGate at 7.0.12 runs FortiOS 7.0.12.

use wardmesh_inventory::words::is_spelt_in;

use super::banners::version_at;
use super::device::system;
use super::known::{self, Known};
use super::{Kind, Software};
use crate::exposures::Installed;

fn may_have(system: &Known, version: Option<&str>) -> bool {
    let starts = |start: &String| version.is_none_or(|own| own.starts_with(start.as_str()));
    system.versions.is_empty() || system.versions.iter().any(starts)
}

/// The one system that a model runs in a version.
fn system_of(model: &Software, version: Option<&str>) -> Option<&'static Known> {
    let name = &model.installed.name;
    let fitting = known::all().filter_map(|known| {
        let words = known.models.iter().filter(|word| is_spelt_in(word, name));
        let closeness = words.map(String::len).max()?;
        let is_makers = model.vendors.iter().chain([name]).any(|maker| known.is_by(maker));
        (is_makers && may_have(known, version)).then_some((closeness, known))
    });
    let fitting: Vec<_> = fitting.collect();
    let closest = fitting.iter().map(|(closeness, _)| *closeness).max()?;
    let mut closest = fitting.iter().filter(|(closeness, _)| *closeness == closest);
    closest.next().filter(|_| closest.next().is_none()).map(|(_, known)| *known)
}

/// A version with the update that follows it in a text: VMware's `8.0 U3e` and `8.0 Update 3e` are `8.0.3e`.
pub(super) fn with_update(version: &str, text: &str) -> String {
    let update = || {
        let rest = text.split_once(version)?.1.trim_start().to_ascii_lowercase();
        let rest = rest.strip_prefix("update").or(rest.strip_prefix('u'))?;
        let release = version.strip_suffix(".0").filter(|start| start.contains('.'));
        let release = release.unwrap_or(version);
        let update = version_at(rest)?.split('-').next()?;
        (release.split('.').count() == 2).then(|| format!("{release}.{update}"))
    };
    update().unwrap_or_else(|| version.to_owned())
}

/// The release in the file name of a Cisco IOS image: `c3750e-universalk9-mz.150-2.SE4.bin` is `15.0(2)SE4`.
fn image_version(text: &str) -> Option<String> {
    let mut parts = text.split('.').skip_while(|part| !part.starts_with(char::is_numeric));
    let (release, number) = parts.next()?.split_once('-').filter(|_| text.contains("-mz."))?;
    let (major, minor) = release.split_at_checked(2)?;
    let train = parts.next().filter(|part| *part != "bin").unwrap_or_default();
    Some(format!("{major}.{minor}({number}){train}"))
}

/// The version of a NetScaler: `NS13.0: Build 90.7.nc` and `13.0 build 90.7` are `13.0-90.7`.
pub(super) fn build_version(text: &str) -> Option<String> {
    let text = text.to_ascii_lowercase();
    let (before, after) = text.split_once("build").or_else(|| text.split_once('-'))?;
    let release = before.trim_end_matches([':', ',', ' ']).rsplit(' ').next()?;
    let parts = [release.trim_start_matches("ns"), version_at(after)?.trim_end_matches(".nc")];
    let is_pair = |part: &&str| {
        part.split_once('.').is_some_and(|(a, b)| a.parse::<u16>().and(b.parse::<u16>()).is_ok())
    };
    parts.iter().all(is_pair).then(|| parts.join("-"))
}

/// Reads a system's short name with the model's maker: Cisco's `IOS` is not Apple's.
fn name_by_maker(all: &mut [Software]) {
    let models = all.iter().filter(|one| one.kind == Kind::Firmware);
    let vendors: Vec<_> = models.flat_map(|one| one.vendors.clone()).collect();
    for system in all.iter_mut().filter(|one| one.kind == Kind::OperatingSystem) {
        let Installed { name, versions, source, .. } = &system.installed;
        let own = vendors.iter().find_map(|vendor| known::named(vendor, name));
        if own.is_some_and(Known::is_appliance) && own != system.known {
            let version = versions.first().map(String::as_str);
            let named = Software::named(own, Kind::OperatingSystem, "", version, *source);
            *system = Software { is_banner: true, conflict: system.conflict.clone(), ..named };
        }
    }
}

/// The system that a model and its version imply, given the system that is stated beside them.
fn implied(model: &Software, stated: Option<&Software>) -> Option<Software> {
    let source = model.installed.source;
    let text = model.installed.versions.first().map_or("", String::as_str);
    let named =
        Some(system(text, source)).filter(|one| one.known.is_some() || one.windows.is_some());
    if let Some(windows) = stated.and_then(|one| one.windows) {
        return text.contains('.').then(|| Software::of_windows(windows.refined(text), source));
    }
    named.or_else(|| {
        let version = image_version(text)
            .or_else(|| build_version(text))
            .or_else(|| Some(with_update(version_at(text)?, text)));
        let version = version.as_deref();
        // A server's version is that of its BIOS if the hypervisor has its own, or no such release.
        let open = stated.filter(|one| one.is_unversioned()).and_then(|one| one.known);
        let known = open
            .filter(|one| one.is_appliance() && may_have(one, version))
            .or_else(|| system_of(model, version))?;
        let system = Software::named(Some(known), Kind::OperatingSystem, "", version, source);
        Some(Software { is_banner: true, ..system })
    })
}

/// Adds or completes the systems of the models, and marks the models that are only their hardware.
pub(super) fn add_systems(all: &mut Vec<Software>) {
    name_by_maker(all);
    for at in 0..all.len() {
        if all[at].kind != Kind::Firmware {
            continue;
        }
        let stated = all.iter().find(|one| one.kind == Kind::OperatingSystem);
        let new = implied(&all[at], stated);
        let own = new.iter().chain(stated).find(|system| {
            let version = system.installed.versions.first().map(String::as_str);
            system.known.is_some_and(|known| {
                let is_makers = all[at].vendors.iter().any(|vendor| known.is_by(vendor));
                known.is_appliance() && is_makers || system_of(&all[at], version) == Some(known)
            })
        });
        all[at].appliance_of = own.and_then(|system| system.known);
        let Some(new) = new else { continue };
        let is_same = |one: &&mut Software| {
            one.kind == new.kind
                && one.known == new.known
                && one.windows.is_some() == new.windows.is_some()
        };
        match all.iter_mut().find(is_same) {
            Some(old) if old.says_less_than(&new) => {
                (old.installed.name, old.installed.versions) =
                    (new.installed.name, new.installed.versions);
                old.windows = new.windows;
            }
            Some(old) if new.is_unversioned() || old.title().starts_with(&new.title()) => {}
            Some(old) if old.windows.is_some() => {}
            _ => all.push(new),
        }
    }
}

impl Software {
    fn says_less_than(&self, other: &Self) -> bool {
        match self.windows.zip(other.windows) {
            Some((own, other)) => !own.has_revision() && other.has_revision(),
            None => other
                .title()
                .strip_prefix(&self.title())
                .is_some_and(|rest| rest.starts_with(|next: char| !next.is_ascii_digit())),
        }
    }
}
