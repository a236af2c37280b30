//! People, their invitations and their successors.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Roles;
use crate::members::Time;
use crate::sets::{Role, SignInMethod};

/// A person to invite.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPerson {
    /// The person's own name.
    pub name: String,
    /// E-mail address, with which the person signs in.
    pub address: String,
    /// RBAC role.
    #[schema(value_type = Roles, inline)]
    pub role: String,
    /// Site scope. Defaults to the caller's.
    #[serde(default)]
    pub sites: Vec<String>,
    /// Teams. A team exists while it has a member.
    #[serde(default)]
    pub teams: Vec<String>,
}

/// A change to a person. Omitted members are unchanged.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PersonChange {
    /// The person's own name.
    pub name: Option<String>,
    /// E-mail address, only for a person whose identity provider sends none.
    pub address: Option<String>,
    /// RBAC role, only for a local account.
    #[schema(value_type = Option<Roles>, inline)]
    pub role: Option<String>,
    /// Site scope, only for a local account. An empty list means all of the caller's sites.
    pub sites: Option<Vec<String>>,
    /// All teams.
    pub teams: Option<Vec<String>>,
    /// Whether all access is ended.
    pub disabled: Option<bool>,
}

/// The successors of a person.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Successors {
    /// The person or team that gets the open work items and findings.
    pub work_to: Option<String>,
    /// The person who becomes responsible for the service and group tokens. Their secrets stay the same.
    pub tokens_to: Option<String>,
}

/// An account to join.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinedAccount {
    /// The ID of a person from single sign-on.
    pub account: String,
}

/// A person or team that can own work.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct Owner {
    /// The value for `owner` and `assignee`.
    pub id: String,
    /// The name to show.
    pub name: String,
    /// `person` or `team`.
    #[schema(value_type = String, example = "person")]
    pub kind: OwnerKind,
}

/// A link that sets a password and a second factor. It works once, and is shown once.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = Invitation)]
pub struct InvitationView {
    /// The whole link. It starts with `http.public_url`, or else with the address at which the node was asked.
    pub link: String,
    /// Its path and query.
    pub path: String,
    /// Expiry time.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// One sentence for each further effect.
    pub notes: Vec<String>,
}

/// A token for which a person is responsible.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PersonToken {
    /// Credential ID. A group's token starts with `grp_`.
    pub id: String,
    /// The name of the token, or of the device group.
    pub name: String,
    /// `personal` and `admin` tokens end with the person's access; `service` and `group` tokens outlast it.
    #[schema(value_type = String, example = "personal")]
    pub kind: TokenKind,
    /// Expiry time.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
}

/// A person with their tokens and open work.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PersonDetail {
    #[serde(flatten)]
    pub person: PersonView,
    /// The valid tokens.
    pub tokens: Vec<PersonToken>,
    /// The IDs from single sign-on that sign in as this person.
    pub joined_accounts: Vec<String>,
    /// Open work items that the person owns.
    pub open_work_items: usize,
    /// Open findings that are assigned to the person.
    pub open_findings: usize,
    /// After a change, one sentence for each further effect.
    pub notes: Vec<String>,
}

/// A named person.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Person)]
pub struct PersonView {
    /// The name in the audit log, which never changes: the address, or `oidc:` and the earliest name from single sign-on.
    pub id: String,
    /// The person's own name.
    pub name: String,
    /// E-mail address.
    pub address: Option<String>,
    /// RBAC roles.
    #[schema(value_type = Vec<String>)]
    pub roles: Vec<Role>,
    /// Site scope; null for all sites.
    #[schema(value_type = Option<Vec<String>>)]
    pub sites: Option<Vec<SiteId>>,
    /// Teams.
    pub teams: Vec<String>,
    /// `password` or `oidc`.
    #[schema(value_type = String, example = "password")]
    pub method: SignInMethod,
    /// `active`, `invited`, `disabled`, `joined`, or `needs-enrolment` if the link has expired or this node's account key differs.
    #[schema(value_type = String, example = "active")]
    pub state: PersonState,
    /// The administrator who issued the account.
    pub issuer: Option<String>,
    /// Unused recovery codes; null without a local account.
    pub recovery_codes: Option<usize>,
    /// The names of the valid service, admin and group tokens that this person made or took over.
    pub issued_tokens: Vec<String>,
    /// The time at which the issuer's link was used; null before 0.5.0.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub issued_at: Option<Time>,
    /// The time of the latest sign-in; null if there was none since 0.5.0.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_sign_in: Option<Time>,
    /// Whether the local account has one, or the latest single sign-on proved one; null if that is not known.
    pub second_factor: Option<bool>,
    /// The number of valid tokens, personal ones included.
    pub live_tokens: usize,
    /// The ID of the person to whom this account from single sign-on was joined.
    pub joined_to: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum OwnerKind { Person = "person", Team = "team" }
    pub enum TokenKind {
        Personal = "personal",
        Admin = "admin",
        Service = "service",
        Group = "group",
    }
    pub enum PersonState {
        Active = "active",
        Invited = "invited",
        NeedsEnrolment = "needs-enrolment",
        Disabled = "disabled",
        Joined = "joined",
    }
}
