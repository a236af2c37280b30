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

/// Values in the words of their `Display`.
pub(crate) fn displayed_all<T: Display, S: Serializer>(
    values: &[T],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    struct Shown<'a, T>(&'a T);
    impl<T: Display> Serialize for Shown<'_, T> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_str(self.0)
        }
    }
    serializer.collect_seq(values.iter().map(Shown))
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
