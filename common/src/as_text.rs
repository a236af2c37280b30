//! Writes IDs and closed sets as their text in JSON.

pub use serde;

/// Serialises each type as its `as_str`.
#[macro_export]
macro_rules! serialize_as_str {
    ($($type:ty),*) => {$(
        impl $crate::as_text::serde::Serialize for $type {
            fn serialize<S: $crate::as_text::serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }
    )*};
}

/// Serialises each type as its `Display`.
#[macro_export]
macro_rules! serialize_as_display {
    ($($type:ty),*) => {$(
        impl $crate::as_text::serde::Serialize for $type {
            fn serialize<S: $crate::as_text::serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }
    )*};
}

/// Declares a closed set of words as an enum that is written as those words.
#[macro_export]
macro_rules! closed_set {
    ($(#[$meta:meta])* $vis:vis enum $name:ident { $($(#[$own:meta])* $variant:ident = $word:literal),* $(,)? }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        $vis enum $name {
            $($(#[$own])* $variant),*
        }

        impl $name {
            $vis const ALL: &[Self] = &[$(Self::$variant),*];

            $vis const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $word),*
                }
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.as_str())
            }
        }

        $crate::serialize_as_str!($name);
    };
}
