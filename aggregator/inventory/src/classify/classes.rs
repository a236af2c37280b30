//! What each class of device implies, and how classes relate to each other.

use serde::Deserialize;

use super::Knowledge;
pub use wardmesh_domain::state::inventory::profile::Category;

/// Bounds a walk up the parents, which two imported packs could join into a cycle.
const DEPTH_MAX: usize = 8;

const DEFAULT_CRITICALITY: u16 = 600;

/// A `[class.NAME]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Definition {
    pub(super) parent: Option<String>,
    category: Option<Category>,
    pub(super) criticality: Option<u16>,
    life_support: Option<bool>,
    fixed_function: Option<bool>,
    generic: Option<bool>,
    /// Marks an intermediary, and lists the key prefixes whose facts describe other devices.
    relays: Option<Vec<String>>,
}

/// What a class implies for a device without labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClassTraits {
    /// `None` for a class that no pack defines.
    pub category: Option<Category>,
    /// How much care depends on such a device, per mille.
    pub criticality: u16,
    /// It sustains a patient's life.
    pub life_support: bool,
    /// It has one purpose.
    pub fixed_function: bool,
    /// The class stands in until a more precise one is known.
    pub generic: bool,
    /// It passes on other devices' data.
    pub intermediary: bool,
}

impl ClassTraits {
    pub(super) const UNCLASSIFIED: Self = Self {
        category: None,
        criticality: 400,
        life_support: false,
        fixed_function: false,
        generic: true,
        intermediary: false,
    };
}

impl Knowledge {
    /// The traits of a class. All but `generic` and `intermediary` are inherited from its parent.
    #[must_use]
    pub fn class(&self, name: &str) -> ClassTraits {
        let all: Vec<_> = self.lineage(name).flat_map(|name| self.definitions(name)).collect();
        ClassTraits {
            category: all.iter().find_map(|class| class.category),
            criticality: all.iter().find_map(|one| one.criticality).unwrap_or(DEFAULT_CRITICALITY),
            life_support: all.iter().find_map(|class| class.life_support).unwrap_or(false),
            fixed_function: all.iter().find_map(|class| class.fixed_function).unwrap_or(true),
            generic: self.is_generic(name),
            intermediary: self.relays(name).is_some(),
        }
    }

    /// The classes that packs define. Some may repeat.
    pub fn class_names(&self) -> impl Iterator<Item = &str> {
        self.layers().flat_map(|layer| layer.classes.keys()).map(String::as_str)
    }

    /// The prefixes of the attributes that a host of a class only passes on.
    pub fn relays(&self, name: &str) -> Option<&[String]> {
        self.definitions(name).find_map(|class| class.relays.as_deref())
    }

    /// Whether `class` is `ancestor` or descends from it.
    /// Whether a class is `ancestor` or one of its subclasses.
    pub fn is_a(&self, class: &str, ancestor: &str) -> bool {
        self.lineage(class).any(|name| name == ancestor)
    }

    /// Whether `class` is a more precise answer than `other`, rather than a contradiction of it.
    pub(super) fn refines(&self, class: &str, other: &str) -> bool {
        let is_precise_peer = || {
            // `hl7-sender` names a protocol, which any medical class may speak.
            self.is_generic(other)
                && !self.is_generic(class)
                && self.lineage(other).count() == 1
                && [class, other]
                    .iter()
                    .all(|one| self.class(one).category == Some(Category::Medical))
        };
        class != other && (self.is_a(class, other) || is_precise_peer())
    }

    fn is_generic(&self, name: &str) -> bool {
        self.definitions(name).find_map(|class| class.generic).unwrap_or(false)
    }

    fn lineage<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let parent = |name: &&'a str| self.definitions(name).find_map(|one| one.parent.as_deref());
        std::iter::successors(Some(name), parent).take(DEPTH_MAX)
    }

    fn definitions<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a Definition> {
        self.layers().filter_map(move |layer| layer.classes.get(name))
    }
}
