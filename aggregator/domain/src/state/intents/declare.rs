//! The `intents!` macro, which generates `Intent` with its encoding and its dispatch.
//!
//! `Intent` is released and exhaustive, so it cannot gain a variant. One released variant has a payload that callers
//! could never name, build or read. That variant now carries every further intent. Each one is stored under its own
//! tag, so the log does not show the difference, and is built by a function that reads like a variant.

/// Declares each intent once: its tag in the log, its payload, the apply version that introduced it and its handler.
macro_rules! intents {
    (
        released {
            $($(#[$about:meta])* $tag:literal => $name:ident($payload:ty), since $since:literal, $handler:expr;)*
        }
        carried by $carrier:ident {
            $(
                $(#[doc = $doc:literal])* $(#[cfg($cfg:meta)])?
                $new_tag:literal => $new:ident($new_payload:ty), since $new_since:literal, $new_handler:expr;
            )*
        }
    ) => {
        /// A change that an operator or the leader requests.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Intent {
            $($(#[$about])* $name($payload),)*
            /// Answers a step of a drill, or carries an intent that has no variant of its own.
            $carrier(Carrier),
        }

        /// An intent that has no variant of its own.
        #[doc(hidden)]
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct Carrier(Carried);

        /// The intents that have no variant in [`Intent`]. Not part of the released API.
        #[doc(hidden)]
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Carried { $($(#[doc = $doc])* $(#[cfg($cfg)])? $new($new_payload),)* }

        #[allow(non_snake_case, reason = "these constructors stand in for variants")]
        impl Intent {
            $(
                $(#[doc = $doc])* $(#[cfg($cfg)])?
                #[doc(hidden)]
                pub const fn $new(payload: $new_payload) -> Self {
                    Self::$carrier(Carrier(Carried::$new(payload)))
                }
            )*
        }

        impl Record for Intent {
            fn write(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$name(payload) => { out.push($tag); payload.write(out) })*
                    $($(#[cfg($cfg)])? Self::$carrier(Carrier(Carried::$new(payload))) => {
                        out.push($new_tag);
                        payload.write(out)
                    })*
                }
            }

            #[deny(unreachable_patterns, reason = "two intents must not share a tag")]
            fn read(from: &mut &[u8]) -> Option<Self> {
                match u8::read(from)? {
                    $($tag => Record::read(from).map(Self::$name),)*
                    $($(#[cfg($cfg)])? $new_tag => Record::read(from).map(Self::$new),)*
                    _ => None,
                }
            }
        }

        impl Intent {
            /// The intent as a pattern can match it, if it has no variant of its own.
            #[doc(hidden)]
            pub const fn carried(&self) -> Option<&Carried> {
                match self {
                    Self::$carrier(Carrier(carried)) => Some(carried),
                    _ => None,
                }
            }

            /// The apply version that introduced this intent.
            pub(super) const fn since(&self) -> u16 {
                match self {
                    $(Self::$name(_) => $since,)*
                    $($(#[cfg($cfg)])? Self::$carrier(Carrier(Carried::$new(_))) => $new_since,)*
                }
            }

            #[doc(hidden)]
            pub fn scope(&self) -> Scope {
                match self {
                    $(Self::$name(payload) => ($handler.scope)(payload),)*
                    $($(#[cfg($cfg)])? Self::$carrier(Carrier(Carried::$new(payload))) => {
                        ($new_handler.scope)(payload)
                    })*
                }
            }

            fn apply(&self, state: &mut State, call: &mut Call<'_>) -> Receipt {
                match self {
                    $(Self::$name(payload) => ($handler.apply)(state, call, payload),)*
                    $($(#[cfg($cfg)])? Self::$carrier(Carrier(Carried::$new(payload))) => {
                        ($new_handler.apply)(state, call, payload)
                    })*
                }
            }

            fn audit(&self) -> Option<Audit<'_>> {
                match self {
                    $(Self::$name(payload) => $handler.audit.map(|audit| audit(payload)),)*
                    $($(#[cfg($cfg)])? Self::$carrier(Carrier(Carried::$new(payload))) => {
                        $new_handler.audit.map(|audit| audit(payload))
                    })*
                }
            }
        }
    };
}

pub(super) use intents;
