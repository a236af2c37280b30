//! The result of one health check, which the `doctor` commands and the console's health page share.

use serde::Serialize;
use serde_json::{Map, Value};

pub mod mirror;
mod unread;

pub use unread::unread_frames;

/// The health counter of unicast packets between hosts other than the sensor. A count of zero
/// indicates that no traffic is mirrored. Sensors before 0.6.0 do not report it.
pub const MIRRORED: &str = "capture.unicast";

/// The remedy for an interface that receives only broadcasts.
pub const NO_MIRROR_REMEDY: &str = "check the mirror session on the switch, and its source ports or VLANs; \
    a virtual switch must allow promiscuous mode";

/// The outcome of a health check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The check passed.
    Good,
    /// The check cannot tell. That is no warning, because nothing may be wrong.
    Unknown,
    /// A warning: the component works, but is degraded or may soon fail.
    Doubtful,
    /// A failure: the component cannot do its job.
    Bad,
}

impl Verdict {
    const fn mark(self) -> char {
        match self {
            Self::Good => '✓',
            Self::Unknown => '?',
            Self::Doubtful => '!',
            Self::Bad => '✗',
        }
    }
}

/// The result of one health check.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    /// The check's name, such as `interface`, `mirror` or `clock`.
    pub check: &'static str,
    /// The checked instance, such as an interface name or an address; may be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub of: String,
    /// The outcome.
    pub verdict: Verdict,
    /// A description of the result.
    pub says: String,
    /// The remedy; empty if the check passed or suggests none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub fix: String,
    /// The measurements, by name.
    #[serde(skip_serializing_if = "Map::is_empty")]
    pub figures: Map<String, Value>,
}

impl Finding {
    /// Creates a result without a remedy.
    pub fn new(check: &'static str, verdict: Verdict, says: impl Into<String>) -> Self {
        let (of, fix, figures) = (String::new(), String::new(), Map::new());
        Self { check, of, verdict, says: says.into(), fix, figures }
    }

    /// A passed check.
    pub fn good(check: &'static str, says: impl Into<String>) -> Self {
        Self::new(check, Verdict::Good, says)
    }

    /// A warning, with its remedy.
    pub fn doubtful(check: &'static str, says: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { fix: fix.into(), ..Self::new(check, Verdict::Doubtful, says) }
    }

    /// A failed check, with its remedy.
    pub fn bad(check: &'static str, says: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { fix: fix.into(), ..Self::new(check, Verdict::Bad, says) }
    }

    /// Names the checked instance, such as an interface.
    #[must_use]
    pub fn of(self, of: impl Into<String>) -> Self {
        Self { of: of.into(), ..self }
    }

    /// Adds a measurement.
    #[must_use]
    pub fn measured(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.figures.insert(key.to_owned(), value.into());
        self
    }
}

/// Formats the result as one line, such as `✗ interface eth1: it is down; ip link set eth1 up`.
impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { check, of, verdict, says, fix, .. } = self;
        let (space, semicolon) =
            (if of.is_empty() { "" } else { " " }, if fix.is_empty() { "" } else { "; " });
        write!(f, "{} {check}{space}{of}: {says}{semicolon}{fix}", verdict.mark())
    }
}

/// A callback that receives each check's result as soon as it is known.
pub type Say<'a> = &'a mut dyn FnMut(Finding);
