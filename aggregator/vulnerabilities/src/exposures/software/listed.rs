//! Firmware versions that equipment lists suggest and nothing confirms. Their flaws are at most `likely`.

use std::collections::BTreeSet;
use std::sync::Arc;

use wardmesh_domain::state::inventory::source::Source;

use super::{Kind, Software};

/// Versions that a description names.
const NAMED_MAX: usize = 6;

/// One list's version of a unit's firmware.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Claim {
    pub version: String,
    pub list: String,
}

/// The lists that differ about a unit's firmware.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Dispute {
    /// As listed; empty if no list has one.
    pub vendor: String,
    pub model: String,
    pub lists: BTreeSet<String>,
    /// The version that counts, and then those that no answer has overruled.
    pub claims: Vec<Claim>,
}

impl Dispute {
    pub fn is_open(&self) -> bool {
        self.claims.len() > 1
    }

    pub(crate) fn describe(&self) -> String {
        let each =
            self.claims.iter().map(|one| format!("the list '{}' has {}", one.list, one.version));
        Vec::from_iter(each).join(", ")
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ListedVersions {
    Disputed(Arc<Dispute>),
    /// The unit has no firmware, and may be any of its model's unjoined rows. These are their versions.
    OfModel(Vec<String>),
}

impl ListedVersions {
    /// Changes the software that the versions are about.
    pub(in crate::exposures) fn apply(&self, software: &mut Software) {
        let own = &mut software.installed.versions;
        match self {
            Self::Disputed(dispute)
                if dispute.claims.iter().any(|one| own.contains(&one.version)) =>
            {
                *own = dispute.claims.iter().map(|one| one.version.clone()).collect();
                if dispute.is_open() {
                    software.conflict =
                        own.iter().map(|one| (one.clone(), Source::INVENTORY)).collect();
                    software.listed = Some(self.clone());
                }
            }
            Self::OfModel(_) if software.kind == Kind::Firmware && own.is_empty() => {
                software.listed = Some(self.clone());
            }
            _ => {}
        }
    }
}

impl Software {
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
