//! Which products a device has, by what was said of it: its model with its firmware, and software that names itself.

use std::sync::LazyLock;

use wardmesh_common::advisory::Maker;
use wardmesh_common::fingerprint::{File, Pack};
use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::packs::PRODUCTS;
use wardmesh_domain::state::assets::Listed;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::evidence::{Evidence, Field};
use wardmesh_domain::state::source::Source;

use crate::advisories::company::Company;
use crate::advisories::name::{Lexicon, brands};
use crate::advisories::version::Version;
use crate::advisories::words::has_digit;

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

const FIELDS: [Field; 3] = [Field::Vendor, Field::Model, Field::Software];

/// Separates the texts of a signature. It occurs in no UTF-8.
const END: u8 = 0xff;

/// Everything that [`of`] reads: devices with one signature have the same products.
pub(super) fn signature(device: &Device) -> Vec<u8> {
    let is_former = |known: &Evidence| {
        !device.speaks_for_several()
            && device.evidence.iter().any(|other| {
                (other.field, other.source) == (known.field, known.source)
                    && other.first_seen > known.last_seen
            })
    };
    let mut signature = Vec::with_capacity(256);
    signature.push(device.is_hl7_relay().into());
    for (at, known) in
        device.evidence_and_answers().enumerate().filter(|(_, known)| FIELDS.contains(&known.field))
    {
        let (is_answer, is_former) =
            (at >= device.evidence.len(), known.field == Field::Software && is_former(known));
        signature.extend([known.field as u8, is_answer.into(), is_former.into()]);
        for text in [known.source.as_str(), &*known.value] {
            signature.extend_from_slice(text.as_bytes());
            signature.push(END);
        }
    }
    signature
}

/// Everything that [`of_listed`] reads. No device has this signature.
pub(super) fn listed_signature(listed: &Listed) -> Vec<u8> {
    FIELDS
        .iter()
        .flat_map(|field| [END].into_iter().chain(listed.value(*field).unwrap_or_default().bytes()))
        .collect()
}

/// The product of a CMMS entry, if it names a model.
pub(super) fn of_listed(knowledge: &Knowledge, listed: &Listed) -> Vec<Installed> {
    let product = listed.value(Field::Model).map(|name| Installed {
        makers: makers(knowledge, listed.value(Field::Vendor).as_slice(), name),
        name: name.to_owned(),
        versions: listed
            .value(Field::Software)
            .into_iter()
            .filter(|text| is_version(text))
            .map(str::to_owned)
            .collect(),
        former: Vec::new(),
        source: Source::INVENTORY,
    });
    product.into_iter().collect()
}

/// False for placeholders such as `N/A` and `0`.
fn is_version(text: &str) -> bool {
    (has_digit(text) || Version::read(text).is_some()) && !text.chars().all(|c| "0.".contains(c))
}

/// Whether an attribute gives the version of the device, and not of a toolkit, server or operating system on it.
fn is_device_version(source: Source) -> bool {
    let key = source.as_str();
    (key.contains("firmware") || key.contains("software"))
        && !["ldap.", "ntp.", "ssh."].iter().any(|service| key.starts_with(service))
}

/// The products that an interface engine names in HL7 are those of the senders, which have their own rows.
fn is_own(device: &Device, known: &Evidence) -> bool {
    !(device.is_hl7_relay() && known.source.as_str().starts_with("hl7."))
}

/// All products of a device.
pub(super) fn of(knowledge: &Knowledge, device: &Device) -> Vec<Installed> {
    let own = |field| {
        device
            .evidence_and_answers()
            .filter(move |known| known.field == field && is_own(device, known))
    };
    // A manual label excludes other vendors. A CMMS inventory may name the seller, so it does not.
    let vendors: Vec<&str> =
        match device.vendor().filter(|known| known.source.as_str() == "people.said") {
            Some(label) => vec![&label.value],
            None => own(Field::Vendor).map(|known| &*known.value).collect(),
        };
    let models =
        device.evidence.iter().filter(|known| known.field == Field::Model && is_own(device, known));
    // The classifier's model adds nothing where it only respells a reported one.
    let derived = device.answer(Field::Model).filter(|answer| {
        !models.clone().any(|known| {
            known.source.is_given()
                || known.source == answer.source
                || known.value.to_lowercase().contains(&answer.value.to_lowercase())
        })
    });
    let models = models
        .chain(derived)
        .map(|known| model(knowledge, device, makers(knowledge, &vendors, &known.value), known));
    models.chain(named(device)).collect()
}

/// The stated vendors, or else the one that the model's name implies. A brand or seller may stand in the vendor's place.
fn makers(knowledge: &Knowledge, vendors: &[&str], model: &str) -> Vec<Maker> {
    let implied = vendors.is_empty().then(|| Company::of_model(knowledge, model));
    let stated = vendors.iter().flat_map(|name| {
        let company = Company::read(knowledge, name);
        let is_known = !brands(knowledge, &company).is_empty();
        let owner = (!is_known).then(|| Company::of_product(knowledge, &format!("{name} {model}")));
        [Some(company), owner.flatten()].into_iter().flatten()
    });
    stated.chain(implied).flat_map(|company| company.0).collect()
}

/// A model with the device versions of the same protocol. A labelled model takes those of all protocols.
fn model(
    knowledge: &Knowledge,
    device: &Device,
    makers: Vec<Maker>,
    known: &Evidence,
) -> Installed {
    let protocol = |source: Source| source.as_str().split('.').next().unwrap_or_default();
    let is_related = |other: &&Evidence| {
        other.field == Field::Software
            && (known.source.is_given() || protocol(other.source) == protocol(known.source))
            && is_own(device, other)
            && is_version(&other.value)
    };
    let said =
        device.evidence.iter().filter(is_related).filter(|other| is_device_version(other.source));
    let said: Vec<_> = said.map(|other| (other, other.value.to_string())).collect();
    let (mut versions, former) = parted(device, &said);
    // A firmware label overrides the traffic. The classifier's answer fills a gap.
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
    if let Some(firmware) = device
        .label_of(Field::Software)
        .filter(|label| is_version(&label.value) && is_labelled())
        .or(derived)
    {
        versions = vec![firmware.value.to_string()];
    }
    Installed { makers, name: known.value.to_string(), versions, former, source: known.source }
}

/// Versions that are said still, and those in whose place the same attribute says another since. One that speaks for several
/// devices says that of another one.
fn parted(device: &Device, said: &[(&Evidence, String)]) -> (Vec<String>, Vec<String>) {
    let is_former = |known: &Evidence| {
        let same = said.iter().filter(|(other, _)| other.source == known.source);
        let is_later = |(other, _): &(&Evidence, String)| other.first_seen > known.last_seen;
        !device.speaks_for_several() && same.into_iter().any(is_later)
    };
    let (mut versions, mut former) = (Vec::new(), Vec::new());
    for (known, version) in said {
        let part = if is_former(known) { &mut former } else { &mut versions };
        part.push(version.clone());
    }
    (versions, former)
}

/// Software by the names that it gives itself.
fn named(device: &Device) -> Vec<Installed> {
    let mut found: Vec<(Installed, Vec<(&Evidence, String)>)> = Vec::new();
    for known in device.evidence.iter().filter(|known| known.field == Field::Software) {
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
