//! The `intents!` macro, which generates `Intent` with its encoding and its dispatch.

/// Declares each intent once: its tag in the log, its payload, the apply version that introduced it and its handler.
macro_rules! intents {
    ($(
        $(#[doc = $doc:literal])* $(#[cfg($cfg:meta)])?
        $tag:literal => $name:ident($payload:ty), since $since:literal, $handler:expr;
    )*) => {
        /// A change that an operator or the leader requests.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Intent { $($(#[doc = $doc])* $(#[cfg($cfg)])? $name($payload),)* }

        impl Record for Intent {
            fn write(&self, out: &mut Vec<u8>) {
                match self {
                    $($(#[cfg($cfg)])? Self::$name(payload) => { out.push($tag); payload.write(out) })*
                }
            }

            #[deny(unreachable_patterns, reason = "two intents must not share a tag")]
            fn read(from: &mut &[u8]) -> Option<Self> {
                match u8::read(from)? {
                    $($(#[cfg($cfg)])? $tag => read_part(from).map(Self::$name),)*
                    _ => None,
                }
            }
        }

        impl Intent {
            /// The apply version that introduced this intent.
            pub(super) const fn since(&self) -> u16 {
                match self {
                    $($(#[cfg($cfg)])? Self::$name(_) => $since,)*
                }
            }

            pub fn scope(&self) -> Scope {
                match self {
                    $($(#[cfg($cfg)])? Self::$name(payload) => ($handler.scope)(payload),)*
                }
            }

            fn apply(&self, state: &mut State, call: &mut Call<'_>) -> Receipt {
                match self {
                    $($(#[cfg($cfg)])? Self::$name(payload) => ($handler.apply)(state, call, payload),)*
                }
            }

            fn audit(&self) -> Option<Audit<'_>> {
                match self {
                    $($(#[cfg($cfg)])? Self::$name(payload) => $handler.audit.map(|audit| audit(payload)),)*
                }
            }
        }
    };
}

pub(super) use intents;
