//! Firmware versions that equipment lists suggest and nothing confirms. Their flaws are at most `likely`.

use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::cmms::units::ListedVersions;

use super::{Kind, Software};

/// Versions that a description names.
const NAMED_MAX: usize = 6;

impl Software {
    /// Takes in the versions that the lists suggest.
    pub(in crate::exposures) fn take_listed(&mut self, listed: &ListedVersions) {
        let own = &mut self.installed.versions;
        match listed {
            ListedVersions::Disputed(dispute)
                if dispute.claims.iter().any(|one| own.contains(&one.version)) =>
            {
                *own = dispute.claims.iter().map(|one| one.version.clone()).collect();
                if dispute.is_open() {
                    self.conflict =
                        own.iter().map(|one| (one.clone(), Source::INVENTORY)).collect();
                    self.listed = Some(listed.clone());
                }
            }
            ListedVersions::OfModel(_) if self.kind == Kind::Firmware && own.is_empty() => {
                self.listed = Some(listed.clone());
            }
            _ => {}
        }
    }

    /// The reason that a flaw of one of its versions, or of any, is only likely.
    pub(in crate::exposures) fn unconfirmed(&self, version: Option<&str>) -> Option<&'static str> {
        match self.listed.as_ref()? {
            ListedVersions::Disputed(dispute) => {
                let mut older = dispute.claims.iter().skip(1);
                older
                    .any(|one| Some(&*one.version) == version)
                    .then_some("only an older list has this version")
            }
            ListedVersions::OfModel(_) => Some("no row of its model is joined to it"),
        }
    }

    /// For a unit without firmware: the versions of its model's unjoined rows, in words.
    pub(crate) fn describe_listed(&self) -> Option<String> {
        let Some(ListedVersions::OfModel(versions)) = &self.listed else { return None };
        let named = match versions.as_slice() {
            [] => return None,
            [only] => only.clone(),
            [others @ .., last] if others.len() < NAMED_MAX => {
                format!("{} and {last}", others.join(", "))
            }
            all => format!("{} and {} more", all[..NAMED_MAX].join(", "), all.len() - NAMED_MAX),
        };
        Some(format!("firmware unknown; the list has {named}"))
    }
}
