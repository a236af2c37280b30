//! Reading and writing single members.

use std::fmt::{Display, Formatter};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use wardmesh_common::time::Timestamp;

/// A member of a merge patch (RFC 7396): left out, `null`, or a value.
pub type Change<T> = Option<Option<T>>;

/// `null` is a value, other than nothing.
pub(crate) fn given<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    from: D,
) -> Result<Change<T>, D::Error> {
    Option::deserialize(from).map(Some)
}

pub(crate) const fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// A time in RFC 3339, in UTC and with milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(pub Timestamp);

impl Display for Time {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        f.pad(self.0.rfc3339_millis().as_str())
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.0.rfc3339_millis().as_str())
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        wardmesh_common::as_text::parsed(from).map(Self)
    }
}

/// A setting as the API returns it: with its name, which a request gives in the path.
#[derive(Deserialize)]
pub struct Named<T> {
    pub name: String,
    #[serde(flatten)]
    pub setting: T,
}
