//! The contract between the dispatch of intents and the modules that apply them.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};

use super::effects::Effects;
use super::receipt::Receipt;
use super::storage::record::record;
use super::{Entry, State};

/// The start of the name under which a connector acts.
pub const CONNECTOR: &str = "connector:";

/// The author of a decision.
#[derive(Clone, Copy, Debug)]
pub(super) struct Actor<'a> {
    pub(super) tenant: &'a TenantId,
    pub(super) by: &'a str,
    /// Empty if none was given.
    pub(super) reason: &'a str,
}

/// One application of an intent.
pub(super) struct Call<'a> {
    pub(super) actor: Actor<'a>,
    pub(super) entry: &'a mut Entry,
    pub(super) effects: &'a mut Effects,
}

/// The action, target and detail of an audit entry. They are hashed: reword them only under a new apply version.
pub(super) type Audit<'a> = (&'a str, String, String);

/// An audit entry that a caller words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The action, such as `member` or `denied`.
    pub what: String,
    /// Its target.
    pub about: String,
    /// Details, in words.
    pub detail: String,
}

record!(Note { what, about, detail });

/// The behaviour of an intent that carries a `T`.
pub(super) struct Handler<T> {
    pub(super) apply: fn(&mut State, &mut Call<'_>, &T) -> Receipt,
    /// `None` for intents that the cluster proposes by itself.
    pub(super) audit: Option<fn(&T) -> Audit<'_>>,
    pub(super) scope: fn(&T) -> Scope,
}

/// The data that an intent changes. A caller needs access to all of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    Tenant,
    /// An empty list means every site.
    Sites(Vec<SiteId>),
    Devices(Vec<DeviceId>),
}

/// A row that a caller may read with access to its tenant and to all of its sites.
pub trait Scoped {
    fn tenant(&self) -> &TenantId;

    /// An empty list means every site.
    fn sites(&self) -> &[SiteId];
}
