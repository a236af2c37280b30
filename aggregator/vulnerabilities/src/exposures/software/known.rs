//! The catalogue of common software in `knowledge/software.toml`, and the names under which each product is found.

use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::sync::LazyLock;

use serde::Deserialize;
use wardmesh_inventory::words::{fold, is_among, texts};

use super::Kind;
use crate::advisories::identifier::{Identifier, split_key};

const SOURCE: &str = include_str!("../../../../knowledge/software.toml");

/// Words beside a product's name that make it no other product.
const ASIDES: &str = "embedded end library life of open operating project rtos server software source stack system the toolkit web";

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Known {
    pub name: String,
    pub vendor: String,
    pub kind: Kind,
    pub service: Option<String>,
    #[serde(default)]
    aliases: Vec<String>,
    #[serde(default)]
    vendors: Vec<String>,
    #[serde(default)]
    pub(super) banners: Vec<String>,
    #[serde(default)]
    pub(crate) cpe: Vec<String>,
    #[serde(default)]
    pub(crate) packages: Vec<String>,
    #[serde(default)]
    binaries: Vec<String>,
    #[serde(default)]
    pub(crate) purls: Vec<String>,
    /// Words in the names of its maker's models that run it. Such a system gives each fix a release of its own.
    #[serde(default)]
    pub(super) models: Vec<String>,
    /// The beginnings of its versions, if those models may also run another system.
    #[serde(default)]
    pub(super) versions: Vec<String>,
    /// Its patches leave the three numbers of its version as they are.
    #[serde(default)]
    pub(super) hides_patches: bool,
    /// The namespace of a Linux distribution's packages.
    pub(crate) distribution: Option<String>,
    #[serde(default)]
    pub(crate) part_of_windows: bool,
}

impl PartialEq for Known {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Known {}

impl Hash for Known {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

#[derive(Default, Deserialize)]
struct File {
    software: Vec<Known>,
}

static FILE: LazyLock<File> = LazyLock::new(|| toml::from_str(SOURCE).unwrap_or_default());

/// By CPE key, package URL, `package:NAME`, and folded name with or without a vendor.
static INDEX: LazyLock<HashMap<String, &Known>> = LazyLock::new(|| {
    let mut index = HashMap::new();
    for known in all() {
        let packages =
            known.packages.iter().chain(&known.binaries).map(|name| format!("package:{name}"));
        let cpes = known.cpe.iter().map(|name| format!("cpe:{name}"));
        let keys = packages.chain(cpes).chain(known.purls.iter().map(|purl| purl.to_lowercase()));
        index.extend(keys.chain(known.names().map(|name| fold(name))).map(|key| (key, known)));
    }
    for known in all() {
        for (vendor, name) in
            known.makers().flat_map(|vendor| known.names().map(move |name| (vendor, name)))
        {
            index.entry(fold(vendor) + &fold(name)).or_insert(known);
        }
    }
    index
});

pub(crate) fn all() -> impl Iterator<Item = &'static Known> {
    FILE.software.iter()
}

pub(crate) fn kernel() -> Option<&'static Known> {
    INDEX.get("linuxkernel").copied()
}

/// The product that a CPE key, a package or a named key stands for.
pub(crate) fn of_key(key: &str) -> Option<&'static Known> {
    match split_key(key) {
        Some((vendor, name)) if key.starts_with("name:") => named(vendor, name),
        _ if Identifier::is_distributed(key) => of_package(key.rsplit('/').next()?),
        // NVD has names such as `ios_xe_3.3sg` for single release trains.
        _ => {
            let train = key.rsplit_once('_').filter(|(_, end)| {
                end.contains('.') && end.starts_with(|c: char| c.is_ascii_digit())
            });
            INDEX.get(key).or_else(|| INDEX.get(train?.0)).copied()
        }
    }
}

/// The product whose Maven artifact a package is, if its group looks guessed. Another group is that of a fork.
pub(super) fn of_artifact(package: &Identifier) -> Option<&'static Known> {
    let (group, artifact) = package.package.strip_prefix("pkg:maven/")?.split_once('/')?;
    let is_own = |purl: &String| {
        let own = purl.strip_prefix("pkg:maven/").and_then(|rest| rest.split_once('/'));
        own.is_some_and(|(known, name)| {
            name == artifact
                && (group == artifact || group.starts_with(known) || known.starts_with(group))
        })
    };
    all().find(|known| known.purls.iter().any(is_own))
}

pub(super) fn of_package(name: &str) -> Option<&'static Known> {
    INDEX.get(&format!("package:{name}")).copied()
}

/// The product with a name, unless the vendor is another maker. An empty vendor is any.
pub(crate) fn named(vendor: &str, name: &str) -> Option<&'static Known> {
    let words = texts(name);
    let find = |words: &[String]| {
        let (folded, maker) =
            (words.concat(), texts(vendor).into_iter().find(|word| word != "the"));
        let prefixed = maker.and_then(|maker| INDEX.get(&(maker + &folded)));
        let known = *prefixed.filter(|_| !folded.is_empty()).or_else(|| INDEX.get(&folded))?;
        // A name that starts with the maker's, such as `Allegro RomPager`, counts under any vendor.
        let has_maker = known
            .makers()
            .any(|maker| folded.strip_prefix(&fold(maker)).is_some_and(|rest| !rest.is_empty()));
        (vendor.is_empty() || has_maker || known.is_by(vendor)).then_some(known)
    };
    let kept = words.iter().rposition(|word| !is_among(word, ASIDES)).map_or(0, |at| at + 1);
    (kept.max(1)..=words.len()).rev().find_map(|end| find(&words[..end]))
}

/// The operating system with the longest name in a text, and the text after that name.
pub(super) fn system_in(text: &str) -> Option<(&'static Known, &str)> {
    let is_word = |c: char| c.is_alphanumeric();
    let bounds: Vec<usize> = text
        .char_indices()
        .zip(text.chars().skip(1).chain([' ']))
        .filter(|((_, this), next)| {
            is_word(*this) && (!is_word(*next) || this.is_alphabetic() && next.is_numeric())
        })
        .map(|((at, this), _)| at + this.len_utf8())
        .take(12)
        .collect();
    let starts = || [0].into_iter().chain(bounds.iter().copied());
    let runs = starts()
        .flat_map(|from| bounds.iter().filter(move |to| **to > from).map(move |to| (from, *to)));
    let found = runs.filter_map(|(from, to)| {
        let folded = fold(&text[from..to]);
        let known = INDEX.get(&folded).filter(|known| known.kind == Kind::OperatingSystem)?;
        // Any distribution says more than `Linux`.
        Some(((Some(*known) != kernel(), folded.len()), *known, &text[to..]))
    });
    found.max_by_key(|(rank, ..)| *rank).map(|(_, known, rest)| (known, rest))
}

impl Known {
    /// Whether it is the system of some appliances, such as a firewall's.
    pub(crate) fn is_appliance(&self) -> bool {
        !self.models.is_empty()
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        [&self.name].into_iter().chain(&self.aliases)
    }

    fn makers(&self) -> impl Iterator<Item = &String> {
        [&self.vendor].into_iter().chain(&self.vendors)
    }

    /// Whether a vendor's name has the name of the maker or of the product, as whole words.
    pub(crate) fn is_by(&self, vendor: &str) -> bool {
        let words = texts(vendor);
        let cpe_vendors = self.cpe.iter().filter_map(|name| name.split(':').next());
        let names = self.makers().chain([&self.name]).map(String::as_str).chain(cpe_vendors);
        names.map(fold).any(|name| {
            (0..words.len()).any(|from| {
                (from + 1..=words.len().min(from + 5)).any(|to| words[from..to].concat() == name)
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exposures::reach::Service;

    #[test]
    fn the_catalogue_is_valid_and_each_name_has_one_product() {
        assert!(toml::from_str::<File>(SOURCE).is_ok_and(|file| file.software.len() > 100));
        for known in all() {
            assert!(
                known.service.as_deref().is_none_or(|key| Service::named(key).is_some()),
                "{}",
                known.name
            );
            assert!(
                known.names().all(|name| named(&known.vendor, name) == Some(known)),
                "{}",
                known.name
            );
            assert!(
                known.cpe.iter().all(|name| of_key(&format!("cpe:{name}")) == Some(known)),
                "{}",
                known.name
            );
        }
    }

    #[test]
    fn a_name_counts_only_with_its_maker() {
        for (vendor, name, expected) in [
            ("Cisco", "IOS", "Cisco IOS"),
            ("Apple", "iOS", "iOS"),
            ("Wind River", "VxWorks End-of-Life", "VxWorks"),
            ("Wind River", "VxWorks 653", ""),
            ("Qualcomm Life", "Allegro RomPager embedded web server", "RomPager"),
            ("The OpenSSL Project", "openssl", "OpenSSL"),
            ("Example Toys", "Tomcat", ""),
        ] {
            assert_eq!(
                named(vendor, name).map_or("", |known| &known.name),
                expected,
                "{vendor} {name}"
            );
        }
    }
}
