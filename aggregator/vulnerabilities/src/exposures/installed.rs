//! A device's models with their firmware versions, and its DICOM toolkits.

use std::cmp::Ordering;
use std::sync::LazyLock;

use wardmesh_domain::advisory::Maker;
use wardmesh_domain::fingerprint::{File, Pack};
use wardmesh_domain::packs::PRODUCTS;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::cmms::likeness::is_own;
use wardmesh_inventory::version::{Relation, Version, is_version};
use wardmesh_inventory::words::fold;

use super::Standing;
use super::reach::Service;
use super::software::{Kind, Software, known};
use crate::advisories::company::Company;
use crate::advisories::name::{Lexicon, brands};
use crate::advisories::scheme::Scheme;

/// A product that a device has or is.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Installed {
    /// Who may have made it, as said.
    pub makers: Vec<Maker>,
    /// Its name as said.
    pub name: String,
    /// Its versions as said last: a device may name those of its software and of its firmware.
    pub versions: Vec<String>,
    /// Those that it had before.
    pub former: Vec<String>,
    /// What said it.
    pub source: Source,
}

/// The packs of this build, each under the key of the evidence that it reads.
static PACKS: LazyLock<Vec<(&str, Pack)>> = LazyLock::new(|| {
    let read = |(key, text): &(&'static str, &str)| {
        Some((*key, Pack::new(&File::read(text.as_bytes()).ok()?).0))
    };
    PRODUCTS.iter().filter_map(read).collect()
});

/// The product of a CMMS entry, if it names a model.
pub(super) fn of_listed(knowledge: &Knowledge, listed: &Listed) -> Option<Software> {
    let (name, vendor) = (listed.value(Field::Model)?, listed.value(Field::Vendor));
    let versions = listed.value(Field::Software).filter(|text| is_version(text));
    let installed = Installed {
        makers: makers(knowledge, vendor.as_slice(), name),
        name: name.to_owned(),
        versions: Vec::from_iter(versions.map(str::to_owned)),
        former: Vec::new(),
        source: Source::INVENTORY,
    };
    Some(firmware(knowledge, installed, vendor.as_slice(), vendor))
}

/// `listed` is the vendor that a list or a label gives.
fn firmware(
    knowledge: &Knowledge,
    installed: Installed,
    vendors: &[&str],
    listed: Option<&str>,
) -> Software {
    // A seller may stand in the maker's place, and so may the maker of a namesake.
    let owner = listed.and_then(|_| Company::of_product(knowledge, &installed.name));
    let is_named = |owner: &Company| {
        let makes = |name: &&str| {
            Company::read(knowledge, name).is(owner)
                || fold(&installed.name).contains(&fold(name))
                || Company::of_product(knowledge, name).is_some_and(|brand| brand.is(owner))
        };
        vendors.iter().any(makes)
    };
    let doubt = listed
        .filter(|_| owner.is_some_and(|owner| !is_named(&owner)))
        .map(|vendor| (Standing::Unknown, format!("the list names another vendor, {vendor}")));
    let mut vendors: Vec<String> = vendors.iter().map(|name| (*name).to_owned()).collect();
    vendors.dedup();
    Software { vendors, doubt, ..Software::new(Kind::Firmware, installed) }
}

/// Whether an attribute gives the version of the device, and not of a toolkit, server or operating system on it.
fn is_device_version(source: Source) -> bool {
    let key = source.as_str();
    (key.contains("firmware") || key.contains("software"))
        && !["ldap.", "ntp.", "ssh."].iter().any(|service| key.starts_with(service))
}

/// A device's models and DICOM toolkits.
pub(super) fn of(knowledge: &Knowledge, device: &Device) -> Vec<Software> {
    let own = |field| {
        device
            .evidence_and_answers()
            .filter(move |known| known.field == field && is_own(device, known))
    };
    // A manual label excludes other vendors. A CMMS inventory may name the seller, so it does not.
    let vendors: Vec<&str> =
        match device.vendor().filter(|known| known.source.as_str() == "people.said") {
            Some(label) => vec![&label.value],
            None => {
                // The first is shown, so it is the one that describes the device.
                let mut all: Vec<_> = own(Field::Vendor).map(|known| &*known.value).collect();
                all.sort_by_key(|name| Some(*name) != device.value(Field::Vendor));
                all
            }
        };
    let models =
        device.believed().filter(|known| known.field == Field::Model && is_own(device, known));
    // The classifier's model adds nothing where it only respells a reported one.
    let derived = device.answer(Field::Model).filter(|answer| {
        !models.clone().any(|known| {
            known.source.is_given()
                || known.source == answer.source
                || known.value.to_lowercase().contains(&answer.value.to_lowercase())
        })
    });
    let listed = device.label_of(Field::Vendor).map(|label| &*label.value);
    let models = models.chain(derived).map(|known| {
        let (installed, conflict) =
            model(knowledge, device, makers(knowledge, &vendors, &known.value), known);
        let listed = listed.filter(|_| known.source.is_given());
        Software { conflict, ..firmware(knowledge, installed, &vendors, listed) }
    });
    let toolkits = named(device).into_iter().map(|installed| {
        let known = known::named("", &installed.name);
        let vendors = Vec::from_iter(known.map(|known| known.vendor.clone()));
        Software {
            known,
            vendors,
            service: Service::named("dicom"),
            is_banner: true,
            ..Software::new(Kind::Toolkit, installed)
        }
    });
    models.chain(toolkits).collect()
}

/// The stated vendors, or else the one that the model's name implies. A brand or seller may stand in the vendor's place.
pub(super) fn makers(knowledge: &Knowledge, vendors: &[&str], model: &str) -> Vec<Maker> {
    let implied = vendors.is_empty().then(|| Company::of_model(knowledge, model));
    let stated = vendors.iter().flat_map(|name| {
        let company = Company::read(knowledge, name);
        let is_known = !brands(knowledge, &company).is_empty();
        let owner = (!is_known).then(|| Company::of_product(knowledge, &format!("{name} {model}")));
        [Some(company), owner.flatten()].into_iter().flatten()
    });
    stated.chain(implied).flat_map(|company| company.0).collect()
}

/// A model with the device versions of the same protocol, and their sources if a label contradicts them.
/// A labelled model takes the versions of all protocols.
fn model(
    knowledge: &Knowledge,
    device: &Device,
    makers: Vec<Maker>,
    known: &Evidence,
) -> (Installed, Vec<(String, Source)>) {
    let protocol = |source: Source| source.as_str().split('.').next().unwrap_or_default();
    let is_related = |other: &&Evidence| {
        other.field == Field::Software
            && (known.source.is_given() || protocol(other.source) == protocol(known.source))
            && is_own(device, other)
            && is_version(&other.value)
    };
    let said = device.believed().filter(is_related).filter(|other| is_device_version(other.source));
    let said: Vec<_> = said.map(|other| (other, other.value.to_string())).collect();
    let (mut versions, former) = parted(device, &said);
    // The classifier's answer fills a gap.
    let derived = device.answer(Field::Software).filter(is_related).filter(|answer| {
        let is_beside_model =
            device.answer(Field::Model).is_some_and(|model| model.source == answer.source);
        (is_device_version(answer.source) || is_beside_model)
            && versions.iter().all(|one| Version::read(one).is_none())
    });
    // A label that names another product gives that product's version.
    let is_labelled = || {
        device.label_of(Field::Model).filter(|_| !known.source.is_given()).is_none_or(|label| {
            let lexicon = Lexicon::new(knowledge, Company(makers.clone()), "");
            let [given, own] = [label, known].map(|one| lexicon.name(&one.value));
            given.likeness(&own, &own).is_some()
        })
    };
    let mut claims: Vec<_> = said
        .iter()
        .filter(|(_, one)| versions.contains(one))
        .map(|(other, one)| (one.clone(), other.source))
        .collect();
    if let Some(answer) = derived {
        (versions, claims) =
            (vec![answer.value.to_string()], vec![(answer.value.to_string(), answer.source)]);
    }
    // A version that was just reported counts at once, beside the one that it may replace.
    for new in device.belief().conflicts.iter().filter(is_related) {
        if !versions.iter().any(|one| **one == *new.value)
            && (is_device_version(new.source) || derived.is_some())
        {
            versions.push(new.value.to_string());
            claims.push((new.value.to_string(), new.source));
        }
    }
    let is_contested = claims
        .iter()
        .any(|(one, source)| claims.iter().any(|(other, same)| same == source && other != one))
        && device.belief().conflicts.iter().any(|one| is_related(&one));
    let label =
        device.label_of(Field::Software).filter(|label| is_version(&label.value) && is_labelled());
    let agrees = |label: &Evidence, version: &String| {
        Scheme::Firmware.relation(version, &label.value) == Relation::Ordered(Ordering::Equal)
    };
    match label {
        Some(label)
            if claims.iter().any(|(one, _)| Version::read(one).is_some())
                && !versions.iter().any(|one| agrees(label, one)) =>
        {
            versions.push(label.value.to_string());
            claims.push((label.value.to_string(), label.source));
        }
        Some(_) if is_contested => {}
        Some(label) => (versions, claims) = (vec![label.value.to_string()], Vec::new()),
        None if is_contested => {}
        None => claims.clear(),
    }
    (
        Installed { makers, name: known.value.to_string(), versions, former, source: known.source },
        claims,
    )
}

/// Whether another value of the same attribute has replaced one, or is the one that the record or a person has accepted.
/// A gateway's later value is that of another device.
pub(super) fn is_former(device: &Device, known: &Evidence) -> bool {
    let is_entered = |other: &Evidence| {
        device
            .label_of(other.field)
            .is_some_and(|label| label.source != Source::INVENTORY && label.value == other.value)
    };
    let has_replaced = |other: &Evidence| {
        (other.field, other.source) == (known.field, known.source)
            && (other.period().replaces(known.period())
                || device.has_accepted_update(known, other)
                || other.last_seen > known.last_seen && is_entered(other))
    };
    !device.speaks_for_several() && device.believed().any(has_replaced)
}

/// Splits versions into the current and the former ones.
fn parted(device: &Device, said: &[(&Evidence, String)]) -> (Vec<String>, Vec<String>) {
    let (mut versions, mut former) = (Vec::new(), Vec::new());
    for (known, version) in said {
        let part = if is_former(device, known) { &mut former } else { &mut versions };
        part.push(version.clone());
    }
    (versions, former)
}

/// Software by the names that it gives itself.
fn named(device: &Device) -> Vec<Installed> {
    let mut found: Vec<(Installed, Vec<(&Evidence, String)>)> = Vec::new();
    for known in device.believed().filter(|known| known.field == Field::Software) {
        let Some((maker, name, version)) = recognised(known) else { continue };
        let is_same = |one: &Installed| {
            one.name == name && one.makers.first().is_some_and(|own| own.is(&maker))
        };
        let place = found.iter().position(|(one, _)| one.source == known.source && is_same(one));
        let version = version.into_iter().map(|version| (known, version));
        match place.and_then(|place| found.get_mut(place)) {
            Some((_, said)) => said.extend(version),
            None => {
                let (versions, former) = (Vec::new(), Vec::new());
                let makers = vec![maker];
                let one = Installed { makers, name, versions, former, source: known.source };
                found.push((one, version.collect()));
            }
        }
    }
    let with = |(one, said): (Installed, Vec<(&Evidence, String)>)| {
        let (versions, former) = parted(device, &said);
        Installed { versions, former, ..one }
    };
    found.into_iter().map(with).collect()
}

/// The maker, name and version that a pack reads from what software calls itself.
fn recognised(known: &Evidence) -> Option<(Maker, String, Option<String>)> {
    let (_, pack) = PACKS.iter().find(|(key, _)| *key == known.source.as_str())?;
    let recognised = pack.recognise(known.value.as_bytes())?;
    let value = |name: &str| {
        let found = recognised.values.iter().find(|(said, _)| *said == name);
        found.map(|(_, value)| value.clone())
    };
    Some((
        Maker::read(&value("service.vendor")?),
        value("service.product")?,
        value("service.version"),
    ))
}
