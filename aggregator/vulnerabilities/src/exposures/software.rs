//! The software of a device: firmware, operating system, servers, toolkits and components, each with a version and a source.
//!
//! ```text
//! labels, CMMS entry, banners ─► device ─► Software ◄─ component ◄─ SBOM
//! ```

mod appliance;
mod banners;
mod component;
pub(super) mod device;
pub(crate) mod known;
pub(super) mod listed;
pub(super) mod updates;
pub(super) mod windows;

use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::cmms::units::ListedVersions;
use wardmesh_inventory::windows::Windows;

use self::windows::Compared;

pub(super) use self::component::of_sbom;

use self::known::Known;
use super::reach::Service;
use super::{Installed, Standing};
use crate::advisories::identifier::Identifier;
use crate::advisories::range::{Membership, Range};
use crate::advisories::scheme::upstream;

wardmesh_common::closed_set! {
    pub enum Kind {
        /// The device's own product, in the version of its firmware or application.
        Firmware = "firmware",
        OperatingSystem = "os",
        Server = "server",
        Toolkit = "toolkit",
        Component = "component",
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Software {
    pub kind: Kind,
    pub installed: Installed,
    /// Its maker in each stated spelling.
    pub vendors: Vec<String>,
    /// Each version with its source, if a label and the traffic disagree.
    pub conflict: Vec<(String, Source)>,
    /// The versions that equipment lists suggest and nothing confirms.
    pub(super) listed: Option<ListedVersions>,
    pub(super) known: Option<&'static Known>,
    pub(super) identifiers: Vec<Identifier>,
    pub(super) windows: Option<Windows>,
    /// Its version shows no patch level or backport.
    pub(super) is_banner: bool,
    /// The operating system whose flaws are those of this model.
    pub(super) appliance_of: Option<&'static Known>,
    pub(super) service: Option<Service>,
    /// Whether it runs on Windows, if that is known.
    pub(super) is_on_windows: Option<bool>,
    /// The most certain status that it can have, and why.
    pub(super) doubt: Option<(Standing, String)>,
    /// The sources' products that this model is also matched as.
    pub(super) linked: Vec<String>,
    /// Its linked product is a candidate that nobody has confirmed.
    pub is_proposed: bool,
}

impl Software {
    pub(super) fn new(kind: Kind, installed: Installed) -> Self {
        let (vendors, conflict, known, identifiers, windows, service, is_on_windows, doubt) =
            Default::default();
        Self {
            kind,
            installed,
            vendors,
            conflict,
            listed: None,
            known,
            identifiers,
            windows,
            is_banner: false,
            appliance_of: None,
            service,
            is_on_windows,
            doubt,
            linked: Vec::new(),
            is_proposed: false,
        }
    }

    /// The same model under its own name only.
    pub(super) fn unlinked(&self) -> Self {
        let doubt = self.doubt.clone().filter(|_| !self.is_proposed);
        Self { linked: Vec::new(), is_proposed: false, doubt, ..self.clone() }
    }

    /// A product by its name, or by the catalogue's if it has one.
    pub(super) fn named(
        known: Option<&'static Known>,
        kind: Kind,
        name: &str,
        version: Option<&str>,
        source: Source,
    ) -> Self {
        let vendors = Vec::from_iter(known.map(|known| known.vendor.clone()));
        let installed = Installed {
            makers: vendors.iter().map(|name| Maker::read(name)).collect(),
            name: known.map_or(name, |known| &known.name).to_owned(),
            versions: Vec::from_iter(version.map(str::to_owned)),
            former: Vec::new(),
            source,
        };
        let service = known.and_then(|known| Service::named(known.service.as_ref()?));
        Self {
            vendors,
            known,
            service,
            ..Self::new(known.map_or(kind, |known| known.kind), installed)
        }
    }

    fn of_windows(windows: Windows, source: Source) -> Self {
        let named = Self::named(
            None,
            Kind::OperatingSystem,
            &windows.name(),
            windows.version().as_deref(),
            source,
        );
        Self {
            vendors: vec!["Microsoft".to_owned()],
            windows: Some(windows),
            is_banner: true,
            ..named
        }
    }

    /// The name and the first version: `OpenSSH 8.9p1`.
    pub fn title(&self) -> String {
        let Installed { name, versions, .. } = &self.installed;
        versions.first().map_or_else(|| name.clone(), |version| format!("{name} {version}"))
    }

    /// The same product after an update. A distribution's package takes the version whole.
    pub(super) fn updated_to(&self, version: &str) -> Self {
        if let Some(windows) = self.windows {
            return Self::of_windows(windows.refined(version), self.installed.source);
        }
        let mut updated = Self { conflict: Vec::new(), listed: None, ..self.clone() };
        let mut shown = version;
        for identifier in &mut updated.identifiers {
            identifier.version = Some(version.to_owned());
            identifier.source.iter_mut().for_each(|(_, own)| *own = None);
            if self.is_banner && Identifier::is_distributed(&identifier.package) {
                shown = upstream(version);
            }
        }
        updated.installed.versions = vec![shown.to_owned()];
        updated.installed.former.clear();
        updated
    }

    /// Whether its version is too open to be compared.
    pub(super) fn is_unversioned(&self) -> bool {
        self.is_guess()
            || self.windows.map_or(self.installed.versions.is_empty(), Windows::is_vague)
    }

    /// Whether only the TCP stack suggests this operating system.
    pub(super) fn is_guess(&self) -> bool {
        self.installed.source.as_str() == "tcp.syn" && self.installed.versions.is_empty()
    }

    pub(crate) const fn is_windows(&self) -> bool {
        self.windows.is_some()
    }

    pub(crate) fn is_from_sbom(&self) -> bool {
        self.installed.source == Source::SBOM
    }

    pub(super) fn is_distribution(&self) -> bool {
        self.known.is_some_and(|known| known.distribution.is_some())
    }

    /// Compares it with a version or range that a user gave. Sources that disagree decide nothing.
    pub(super) fn has_version(&self, range: &str) -> Membership {
        let mut each =
            self.conflict.iter().map(|(version, _)| contains(range, std::slice::from_ref(version)));
        match each.next() {
            Some(first) if each.any(|other| other != first) => {
                Membership::Undecided("sources disagree on its version")
            }
            _ => contains(range, &self.installed.versions),
        }
    }

    /// The conflicting versions in words.
    pub(crate) fn describe_conflict(&self) -> Option<String> {
        if let Some(ListedVersions::Disputed(dispute)) = &self.listed {
            return Some(dispute.describe());
        }
        let claims = self.conflict.iter().map(|(version, source)| match source.as_str() {
            "people.inventory" => format!("the CMMS lists {version}"),
            "people.said" => format!("a label says {version}"),
            key => format!("the device reports {version} ({key})"),
        });
        Some(claims.collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty())
    }

    /// Adds the conflicting or listed versions to a reason.
    pub(super) fn with_conflict(&self, reason: String) -> String {
        match (self.describe_conflict(), self.describe_listed()) {
            (Some(conflict), _) => format!("{reason}; sources disagree: {conflict}"),
            (None, Some(listed)) => format!("{reason}; {listed}"),
            (None, None) => reason,
        }
    }
}

/// Tests some versions against a version or range that a user gave. An empty one covers every version.
pub(super) fn contains(range: &str, versions: &[String]) -> Membership {
    let read = if range.is_empty() { Range::all() } else { Range::read(range).exact() };
    if read.is_all() || versions.iter().any(|own| own.eq_ignore_ascii_case(range)) {
        return Membership::Inside;
    }
    let memberships = versions.iter().map(|own| read.contains(own));
    memberships.min().unwrap_or(Membership::Undecided("its version is not known"))
}

/// For fuzzing: whether a text is a Windows release, or a banner with a product.
#[cfg(any(test, feature = "testkit"))]
pub fn names_software(text: &str) -> bool {
    let mentions = ["http.server", "ssh.software"].map(|key| banners::mentions(key, text));
    let version = banners::version_at(text.trim_start_matches(|one: char| !one.is_ascii_digit()));
    let package = version.and_then(|version| {
        std::hint::black_box(banners::full_version(text, version));
        banners::package(text, known::all().next()?, version)
    });
    let windows = Windows::read(text).map(|one| (one.refined(text).name(), one.version()));
    windows.is_some() | package.is_some() | mentions.iter().any(|found| !found.is_empty())
}
