//! A person as the API shows one.

use std::collections::BTreeMap;

use serde::Serialize;
use wardmesh_domain::documents::{Account, AccountHistory, LastSignIn, PROVIDER_PREFIX, Person};

use crate::access::AccountKey;
use crate::format::{given, time_of};
use crate::view::View;
use crate::view::people::{HeldToken, TokenKind};
use crate::{QueryApi, ToSchema};

/// A named person.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Person)]
pub struct PersonView {
    /// The name in the audit log, which never changes: the address, or `oidc:` and the earliest name from single sign-on.
    pub(crate) id: String,
    /// The person's own name.
    pub(crate) name: String,
    /// E-mail address.
    pub(crate) address: Option<String>,
    /// RBAC roles.
    pub(crate) roles: Vec<&'static str>,
    /// Site scope; null for all sites.
    pub(crate) sites: Option<Vec<String>>,
    /// Teams.
    pub(crate) teams: Vec<String>,
    /// `password` or `oidc`.
    pub(crate) method: &'static str,
    /// `active`, `invited`, `disabled`, `joined`, or `needs-enrolment` if the link has expired or this node's account key differs.
    pub(crate) state: &'static str,
    /// The administrator who issued the account.
    pub(crate) issuer: Option<String>,
    /// Unused recovery codes; null without a local account.
    pub(crate) recovery_codes: Option<usize>,
    /// The names of the valid service, admin and group tokens that this person made or took over.
    pub(crate) issued_tokens: Vec<String>,
    /// The time at which the issuer's link was used; null before 0.5.0.
    pub(crate) issued_at: Option<String>,
    /// The time of the latest sign-in; null if there was none since 0.5.0.
    pub(crate) last_sign_in: Option<String>,
    /// Whether the local account has one, or the latest single sign-on proved one; null if that is not known.
    pub(crate) second_factor: Option<bool>,
    /// The number of valid tokens, personal ones included.
    pub(crate) live_tokens: usize,
    /// The ID of the person to whom this account from single sign-on was joined.
    pub(crate) joined_to: Option<String>,
}

impl PersonView {
    pub fn of(
        api: &QueryApi,
        view: &View<'_>,
        tokens: &BTreeMap<String, Vec<HeldToken>>,
        id: &str,
        person: Person,
    ) -> Self {
        let account = view.access_record::<Account>(id).map(|stored| stored.value);
        let own_key = api.sign_in.account_key.as_ref().map(AccountKey::fingerprint);
        let is_local = !id.starts_with(PROVIDER_PREFIX);
        let history =
            view.access_record::<AccountHistory>(id).map(|one| one.value).unwrap_or_default();
        let state = if history.joined_to.is_some() {
            "joined"
        } else if person.is_disabled {
            "disabled"
        } else if !is_local
            || account.as_ref().is_some_and(|account| Some(&account.key) == own_key.as_ref())
        {
            "active"
        } else if view.is_invited(id) {
            "invited"
        } else {
            "needs-enrolment"
        };
        let tokens = tokens.get(id).map_or(&[][..], Vec::as_slice);
        let issued = tokens.iter().filter(|token| token.kind != TokenKind::Personal);
        let issued_at =
            account.as_ref().and_then(|account| history.makers.get(&account.issuer.to_lowercase()));
        let last = view.access_record::<LastSignIn>(id).map(|one| one.value);
        Self {
            id: id.to_owned(),
            name: person.name,
            address: given(&person.address),
            roles: person.roles.iter().map(|role| role.as_str()).collect(),
            sites: person.sites.map(|sites| sites.iter().map(ToString::to_string).collect()),
            teams: person.teams,
            method: if is_local { "password" } else { "oidc" },
            state,
            recovery_codes: account.as_ref().map(|account| account.recovery_codes.len()),
            issued_at: time_of(issued_at.copied()),
            last_sign_in: time_of(last.map(|last| last.at)),
            second_factor: if is_local {
                Some(account.is_some())
            } else {
                last.map(|last| last.has_second_factor)
            },
            live_tokens: tokens.len(),
            joined_to: history.joined_to,
            issuer: account.map(|account| account.issuer),
            issued_tokens: issued.map(|one| one.name.clone()).collect(),
        }
    }
}
