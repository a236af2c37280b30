//! The failure of a query or a change: a kind that the caller can act on, and the text to show.

use std::borrow::Cow;
use std::fmt::Display;
use std::time::Duration;

use wardmesh_model::envelope::Fault;
use wardmesh_model::tables::MissingColumn;

/// The class of an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    InvalidParameter,
    UnknownParameter,
    InvalidCursor,
    InvalidBody,
    Unauthorized,
    Forbidden,
    NotFound,
    Refused,
    Stale,
    Throttled,
    BodyTooLarge,
    Internal,
    NoLeader,
    NotInitialised,
    TimedOut,
    Overloaded,
    DiskFull,
    Unavailable,
}

impl ErrorKind {
    /// Whether the node or the cluster failed, so that the same request may succeed later.
    pub(crate) const fn is_node_fault(self) -> bool {
        use ErrorKind::*;
        matches!(
            self,
            Internal | NoLeader | NotInitialised | TimedOut | Overloaded | DiskFull | Unavailable
        )
    }
}

/// A failure. A transport may replace the kind with one of its own.
#[derive(Clone, Debug)]
pub struct Error<K = ErrorKind> {
    pub kind: K,
    pub detail: String,
    pub hint: Option<Box<str>>,
    pub faults: Vec<Fault>,
    pub retry_after: Option<Duration>,
    pub revision: Option<u64>,
    /// Whether the request needs a newer apply version.
    pub needs_upgrade: bool,
    pub missing_column: Option<Box<MissingColumn>>,
}

impl<K> Error<K> {
    pub fn new(kind: K, detail: impl Into<String>) -> Self {
        Self {
            kind,
            detail: detail.into(),
            hint: None,
            faults: Vec::new(),
            retry_after: None,
            revision: None,
            needs_upgrade: false,
            missing_column: None,
        }
    }

    /// The same failure as another kind.
    pub fn with_kind<L>(self, kind: L) -> Error<L> {
        let Self {
            detail, hint, faults, retry_after, revision, needs_upgrade, missing_column, ..
        } = self;
        Error { kind, detail, hint, faults, retry_after, revision, needs_upgrade, missing_column }
    }

    pub fn hint(mut self, hint: impl Into<Cow<'static, str>>) -> Self {
        self.hint = Some(hint.into().into());
        self
    }

    pub fn retry_after(mut self, after: Duration) -> Self {
        self.retry_after = Some(after);
        self
    }

    /// Names the revision that is there instead.
    pub fn revision(mut self, revision: u64) -> Self {
        self.revision = Some(revision);
        self
    }

    /// Names the part of the request that is at fault, with the same words.
    pub fn at(mut self, pointer: &str) -> Self {
        let (pointer, detail) = (pointer.to_owned(), self.detail.clone());
        self.faults.push(Fault { pointer, detail, limit: None, actual: None });
        self
    }

    /// Names a limit that was passed.
    pub fn over(mut self, pointer: &str, limit: u64, actual: u64) -> Self {
        let (pointer, detail) = (pointer.to_owned(), self.detail.clone());
        self.faults.push(Fault { pointer, detail, limit: Some(limit), actual: Some(actual) });
        self
    }

    /// The detail and the hint, for a page.
    pub fn message(&self) -> String {
        self.hint
            .as_ref()
            .map_or_else(|| self.detail.clone(), |hint| format!("{} {hint}", self.detail))
    }
}

impl Error {
    /// A parameter's value that cannot be read.
    pub fn parameter(name: &str, cause: impl Display) -> Self {
        Self::new(ErrorKind::InvalidParameter, format!("{name}: {cause}.")).at(name)
    }

    /// A member of the body that cannot be read.
    pub fn field(pointer: &str, cause: impl Display) -> Self {
        Self::new(ErrorKind::InvalidBody, format!("{cause}.")).at(pointer)
    }

    /// Something that does not exist.
    pub fn no_such(thing: &str, id: impl Display) -> Self {
        Self::new(ErrorKind::NotFound, format!("{thing} '{id}' not found."))
    }

    /// A request that needs a cluster where none was founded yet.
    pub fn not_initialised() -> Self {
        Self::new(ErrorKind::NotInitialised, "This node does not belong to an initialised cluster.")
            .hint(
                "To join an existing cluster, run 'wardmesh cluster add' or 'wardmesh cluster \
                 replace' on one of its members. To create a cluster, run 'wardmesh cluster \
                 init' (POST /api/v1/cluster/init) once, on one node.",
            )
    }
}
