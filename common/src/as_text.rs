//! IDs and closed sets as their text in JSON.

use std::fmt::Display;
use std::str::FromStr;

pub use serde;
use serde::de::{Deserialize, Deserializer, Error};

/// Reads a string with `FromStr`.
///
/// # Errors
/// It is no string, or does not parse.
pub fn parsed<'de, T: FromStr<Err: Display>, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    String::deserialize(from)?.parse().map_err(Error::custom)
}

/// Reads one of `all` by its word.
///
/// # Errors
/// It is no string, or none of the words.
pub fn one_of<'de, T: Copy, D: Deserializer<'de>>(
    from: D,
    all: &[T],
    word: fn(T) -> &'static str,
) -> Result<T, D::Error> {
    let text = String::deserialize(from)?;
    let found = all.iter().copied().find(|one| word(*one) == text);
    found.ok_or_else(|| Error::custom(format_args!("unknown word '{text:.80}'")))
}

/// Writes each type as its `Display`, and reads it with `FromStr`.
#[macro_export]
macro_rules! text_in_json {
    ($($type:ty),*) => {$(
        impl $crate::as_text::serde::Serialize for $type {
            fn serialize<S: $crate::as_text::serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                to.collect_str(self)
            }
        }

        impl<'de> $crate::as_text::serde::Deserialize<'de> for $type {
            fn deserialize<D: $crate::as_text::serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                $crate::as_text::parsed(from)
            }
        }
    )*};
}

/// Writes and reads a closed set as its `as_str`. The members are its `ALL`, unless they are given.
#[macro_export]
macro_rules! words_in_json {
    ($type:ty) => {
        $crate::words_in_json!($type, Self::ALL);
    };
    ($type:ty, $all:expr) => {
        impl $crate::as_text::serde::Serialize for $type {
            fn serialize<S: $crate::as_text::serde::Serializer>(
                &self,
                to: S,
            ) -> Result<S::Ok, S::Error> {
                to.serialize_str(self.as_str())
            }
        }

        impl<'de> $crate::as_text::serde::Deserialize<'de> for $type {
            fn deserialize<D: $crate::as_text::serde::Deserializer<'de>>(
                from: D,
            ) -> Result<Self, D::Error> {
                $crate::as_text::one_of(from, &$all[..], Self::as_str)
            }
        }
    };
}

/// Gives a plain enum its words: `ALL`, `WORDS`, `as_str` and `Display`.
#[macro_export]
macro_rules! words {
    ($type:ident { $($variant:ident => $word:literal),* $(,)? }) => {
        impl $type {
            /// All variants, in the listed order.
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// Their words, in the same order.
            pub const WORDS: &'static [&'static str] = &[$($word),*];

            /// The variant's name in the API and in logs.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $word),* }
            }
        }

        impl std::fmt::Display for $type {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.as_str())
            }
        }
    };
}

/// Declares a closed set as an enum with [`words!`], which are also its JSON.
#[macro_export]
macro_rules! closed_set {
    ($($(#[$meta:meta])* pub enum $name:ident { $($(#[$own:meta])* $variant:ident = $word:literal),* $(,)? })*) => {$(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$own])* $variant),*
        }

        $crate::words!($name { $($variant => $word),* });
        $crate::words_in_json!($name);
    )*};
}
