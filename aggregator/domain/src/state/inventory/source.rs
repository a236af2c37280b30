//! Which attributes say something of a device, what, and how much it weighs: the pack of this build (`packs`) in the words
//! of the state.
//!
//! An attribute that is not there is an event's matter and never evidence. The pack is part of `apply`: a change needs a
//! new apply version.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ptr;
use std::sync::LazyLock;

use parking_lot::Mutex;

use super::evidence::{Field, Saying};
use crate::packs::{Meaning, PACK};
use crate::state::storage::record::{self, Record};

/// An attribute that says something of the device that the event is about.
#[derive(Debug)]
pub struct Reading {
    /// The attribute's key.
    pub key: &'static str,
    /// What its values say.
    pub says: Vec<Says>,
}

/// What a value says.
#[derive(Clone, Copy, Debug)]
pub enum Says {
    /// The value itself, for a field, with a weight.
    Itself(Field, u16),
    /// What the value means, for a field.
    Means(Field, &'static Meaning),
}

impl Says {
    /// What one value of an attribute says.
    pub(in crate::state) fn hear(self, source: Source, value: &str) -> Option<Saying<'_>> {
        match self {
            Self::Itself(field, weight) => Some(Saying { field, value, source, weight }),
            Self::Means(field, meaning) => {
                let value = meaning.of(value)?;
                Some(Saying { field, value, source, weight: meaning.weight })
            }
        }
    }
}

/// All of them, in the order of the pack.
pub(crate) static READINGS: LazyLock<Vec<Reading>> = LazyLock::new(|| {
    let field = |name: &str| Field::ALL.iter().copied().find(|field| field.as_str() == name);
    let all = PACK.attribute.iter().map(|attribute| {
        let itself = attribute.says.iter();
        let itself = itself.filter_map(|(name, weight)| Some(Says::Itself(field(name)?, *weight)));
        let means = attribute.means.iter();
        let means = means.filter_map(|meaning| Some(Says::Means(field(&meaning.field)?, meaning)));
        Reading { key: &attribute.key, says: itself.chain(means).collect() }
    });
    all.collect()
});

/// What a value of an attribute means for a field.
pub(in crate::state) fn meaning<'a>(key: &str, field: Field, value: &'a str) -> Option<&'a str> {
    let reading = READINGS.iter().find(|reading| reading.key == key)?;
    reading.says.iter().find_map(|says| match says {
        Says::Means(about, meaning) if *about == field => meaning.of(value),
        _ => None,
    })
}

/// The attribute that a piece of evidence comes from; a thin reference, since each device has some.
#[derive(Clone, Copy, Debug, Eq, PartialOrd, Ord)]
pub struct Source(&'static &'static str);

/// Most that are held against each other are one reference.
impl PartialEq for Source {
    fn eq(&self, other: &Self) -> bool {
        ptr::eq(self.0, other.0) || self.0 == other.0
    }
}

impl Hash for Source {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

impl Source {
    /// A CMMS inventory.
    pub const INVENTORY: Self = Self(&"people.inventory");
    /// A software bill of materials. Never stored.
    pub const SBOM: Self = Self(&"sbom");

    /// The attribute's key, `dicom.calling_ae`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        self.0
    }

    /// The source of an attribute, with what its values say; `None` where it is never evidence.
    #[must_use]
    pub fn of(key: &str) -> Option<(Self, &'static [Says])> {
        let reading = READINGS.iter().find(|reading| reading.key == key)?;
        Some((Self(&reading.key), &reading.says))
    }

    /// A source that this build names itself; its key stands in [`READINGS`], as a test holds.
    pub(in crate::state) const fn known(key: &'static &'static str) -> Self {
        Self(key)
    }

    /// The source for any key. Once there are `NAMED_MAX` sources, new keys share one.
    pub fn named(key: &str) -> Self {
        let mut interned = INTERNED.lock();
        let has_room = interned.len() < NAMED_MAX || interned.contains_key(key);
        intern(&mut interned, if has_room { key } else { "classifier" })
    }

    /// The source of the values that an answer about look-alikes gives. Only people add such names, so they have no limit.
    pub fn of_look_alikes(service: &str) -> Self {
        intern(&mut INTERNED.lock(), &format!("{LOOK_ALIKES}{service}"))
    }

    /// The service, if this is an answer about look-alikes.
    pub fn look_alike_service(self) -> Option<&'static str> {
        self.as_str().strip_prefix(LOOK_ALIKES)
    }

    /// Whether people say it, and no event.
    #[must_use]
    pub fn is_given(self) -> bool {
        self.0.starts_with("people.")
    }

    /// Whether it is only what an address block's registration says.
    #[must_use]
    pub fn is_of_address(self) -> bool {
        *self.0 == "link.oui_vendor"
    }

    /// Whether it is said on the link itself: by the station with the MAC address, not by one that a
    /// router forwards for.
    #[must_use]
    pub(crate) fn is_on_link(self) -> bool {
        is_link_level(self.0)
    }
}

/// Whether an attribute is about the station with the MAC address.
pub(super) fn is_link_level(key: &str) -> bool {
    matches!(key.split('.').next(), Some("link" | "lldp" | "cdp" | "dhcp" | "profinet"))
}

/// Precedes the service in the source of an answer about look-alikes.
const LOOK_ALIKES: &str = "look-alike ";

/// Bounds the memory of sources, which is never freed. Sensors emit about 300 attributes.
const NAMED_MAX: usize = 4_096;

/// Every source of this process. Sources compare by text, so this table has no effect on the state.
static INTERNED: LazyLock<Mutex<BTreeMap<&str, Source>>> =
    LazyLock::new(|| Mutex::new(READINGS.iter().map(|one| (one.key, Source(&one.key))).collect()));

fn intern(interned: &mut BTreeMap<&'static str, Source>, key: &str) -> Source {
    if let Some(source) = interned.get(key) {
        return *source;
    }
    let key: &'static str = key.to_owned().leak();
    *interned.entry(key).or_insert(Source(Box::leak(Box::new(key))))
}

/// By name: a table that grows does not change what a snapshot says.
impl Record for Source {
    fn write(&self, out: &mut Vec<u8>) {
        record::write_text(self.0, out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        Some(intern(&mut INTERNED.lock(), &String::read(from)?))
    }
}
