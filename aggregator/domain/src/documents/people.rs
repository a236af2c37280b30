//! Named people, their local accounts, and the sessions and tokens that belong to them.
//!
//! A session or personal token is valid while its person is enabled and has the generation that it began with.
//! One write therefore ends all of them, on every node.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::{Kind, Secret, Typed, all, find};
use crate::state::State;
use crate::state::audit::AuditEntry;
use crate::state::resources::credentials::Role;
use crate::state::storage::record::record;

/// The start of the ID of a person from single sign-on.
pub const PROVIDER_PREFIX: &str = "oidc:";

/// A person. The key is the ID in the audit log: a lower-case e-mail address, or the earliest name from single sign-on.
/// It never changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Person {
    /// The name that pages show.
    pub name: String,
    /// The e-mail address; empty if the identity provider sent none.
    pub address: String,
    /// One role, or those that the identity provider granted at the latest sign-in.
    pub roles: Vec<Role>,
    /// `None` for all sites.
    pub sites: Option<Vec<SiteId>>,
    /// The teams whose work the person shares.
    pub teams: Vec<String>,
    /// Whether an administrator has ended all access.
    pub is_disabled: bool,
    /// Raised to end all sessions and personal tokens.
    pub generation: u64,
}

record!(Person { name, address, roles, sites, teams, is_disabled, generation });

impl Kind for Person {
    const NAME: &str = "person";
    const VERSION: u16 = 1;
}

impl Person {
    /// Whether the person has access to a site.
    pub fn sees(&self, site: &SiteId) -> bool {
        self.sites.as_ref().is_none_or(|sites| sites.contains(site))
    }

    /// Whether the person has access to all of some sites. An empty list means every site.
    pub fn sees_all_of(&self, sites: &[SiteId]) -> bool {
        self.sites.is_none() || !sites.is_empty() && sites.iter().all(|site| self.sees(site))
    }

    /// The enabled people whom an owner or assignee names, by ID or by team.
    pub fn named<'a>(
        state: &'a State,
        tenant: &'a TenantId,
        owner: &'a str,
    ) -> impl Iterator<Item = Typed<'a, Self>> {
        let is_owner = move |name: &String| name.eq_ignore_ascii_case(owner);
        all::<Self>(state, tenant).flatten().filter(move |one| {
            !one.value.is_disabled
                && (is_owner(&one.row.key) || one.value.teams.iter().any(is_owner))
        })
    }
}

/// An audited change to the way in which a person signs in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PersonEvent {
    /// An administrator deleted both factors.
    Reset,
    /// An administrator's link set both.
    Enrolled,
    /// The person replaced both.
    Renewed,
    /// The person changed the password.
    PasswordChanged,
    /// An administrator added a provider's account.
    Joined,
}

impl PersonEvent {
    /// The start of the audit entry's detail.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Reset => "reset the password and second factor",
            Self::Enrolled => "set a password and a second factor",
            Self::Renewed => "replaced the password and second factor",
            Self::PasswordChanged => "changed the password",
            Self::Joined => "joined the account",
        }
    }

    /// The event that an audit entry records.
    pub fn of(entry: &AuditEntry) -> Option<Self> {
        let all = [Self::Reset, Self::Enrolled, Self::Renewed, Self::PasswordChanged, Self::Joined];
        all.into_iter()
            .find(|event| entry.what == "person" && entry.detail.starts_with(event.text()))
    }
}

/// A person's password and second factor, under the person's key. Without the nodes' account key, none can be used or guessed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// The fingerprint of the account key.
    pub key: String,
    /// The keyed Argon2id hash, as a PHC string.
    pub password: Secret,
    /// The encrypted TOTP seed.
    pub seed: Secret,
    /// The highest time step of an accepted code.
    pub step: u64,
    /// Keyed hashes of the unused recovery codes.
    pub recovery_codes: Vec<Secret>,
    /// The administrator who created the invitation.
    pub issuer: String,
}

record!(Account { key, password, seed, step, recovery_codes, issuer });

impl Kind for Account {
    const NAME: &str = "account";
    const VERSION: u16 = 1;
}

impl Account {
    /// An account that has accepted no code, and has no recovery codes.
    pub fn new(key: String, password: Secret, seed: Secret, issuer: String) -> Self {
        Self { key, password, seed, step: 0, recovery_codes: Vec::new(), issuer }
    }
}

/// The time steps of a person's latest codes, under the person's key.
///
/// After the clock was set back, [`Account::step`] lies in the future, and these tell which earlier codes are unused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsedCodes {
    /// Every step up to this one counts as used.
    through: u64,
    /// In ascending order.
    steps: Vec<u64>,
}

record!(UsedCodes { through, steps });

impl Kind for UsedCodes {
    const NAME: &str = "used-codes";
    const VERSION: u16 = 1;
}

impl UsedCodes {
    const STEPS_MAX: usize = 128;

    /// A record in which every step up to `through` is used.
    pub const fn through(through: u64) -> Self {
        Self { through, steps: Vec::new() }
    }

    /// The latest used step up to `limit`, or a later one if it is not known.
    pub fn latest(&self, limit: u64) -> u64 {
        self.steps.iter().copied().rfind(|step| *step <= limit).unwrap_or(self.through)
    }

    /// Records the step of an accepted code.
    pub fn add(&mut self, step: u64) {
        self.steps.insert(self.steps.partition_point(|known| *known < step), step);
        if self.steps.len() > Self::STEPS_MAX {
            self.through = self.steps.remove(0);
        }
    }
}

/// A link that sets a person's account once, under the person's key. The document expires with it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Invitation {
    /// SHA-256 of the link's token.
    pub hash: [u8; 32],
    /// The administrator who vouches for the account.
    pub issuer: String,
}

record!(Invitation { hash, issuer });

impl Invitation {
    /// The key of the invitation that has no person yet.
    pub const FIRST_ADMINISTRATOR: &str = "first administrator";
}

impl Kind for Invitation {
    const NAME: &str = "invitation";
    const VERSION: u16 = 1;
}

/// The sign-in behind a person's session or token. The key is the session's or token's ID, and both expire together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PersonalCredential {
    /// The person's generation at the sign-in.
    pub generation: u64,
    /// Whether the sign-in proved two factors.
    pub has_second_factor: bool,
    /// The issuer of the account, or the identity provider.
    pub issuer: String,
    /// The identity provider's `sub` claim, or empty.
    pub subject: String,
    /// Its `sid` claim, or empty.
    pub provider_session: String,
}

record!(PersonalCredential { generation, has_second_factor, issuer, subject, provider_session });

impl Kind for PersonalCredential {
    const NAME: &str = "personal-credential";
    const VERSION: u16 = 1;
}

/// Whether a session or token may still act under its name.
#[derive(Debug, PartialEq, Eq)]
pub enum Holder {
    /// No person signed in to get it.
    Other,
    /// It belongs to a person.
    Person(PersonalCredential),
    /// The person of that name is disabled or has a later generation, or a record cannot be read.
    Ended,
}

impl Holder {
    /// Judges the session or token with the ID `credential`, which acts as `name`.
    pub fn of(state: &State, tenant: &TenantId, name: &str, credential: &str) -> Self {
        let person = match find::<Person>(state, tenant, name) {
            Ok(None) => return Self::Other,
            Ok(Some(person)) if !person.value.is_disabled => person.value,
            _ => return Self::Ended,
        };
        match find::<PersonalCredential>(state, tenant, credential) {
            Ok(None) => Self::Other,
            Ok(Some(own)) if own.value.generation == person.generation => Self::Person(own.value),
            _ => Self::Ended,
        }
    }
}

/// The latest use of a session that has an idle limit. The key is the session's ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SessionActivity {
    /// The time of the use.
    pub at: Timestamp,
}

record!(SessionActivity { at });

impl Kind for SessionActivity {
    const NAME: &str = "session-activity";
    const VERSION: u16 = 1;
}
