//! A person as the API shows one.

use std::collections::BTreeMap;

use wardmesh_domain::documents::{Account, AccountHistory, LastSignIn, PROVIDER_PREFIX, Person};
use wardmesh_model::access::people::{PersonState, PersonView, TokenKind};
use wardmesh_model::sets::SignInMethod;

use crate::QueryApi;
use crate::access::AccountKey;
use crate::format::{given, time_of};
use crate::view::View;
use crate::view::people::HeldToken;

pub fn person_view(
    api: &QueryApi,
    view: &View<'_>,
    tokens: &BTreeMap<String, Vec<HeldToken>>,
    id: &str,
    person: Person,
) -> PersonView {
    let account = view.access_record::<Account>(id).map(|stored| stored.value);
    let own_key = api.sign_in.account_key.as_ref().map(AccountKey::fingerprint);
    let is_local = !id.starts_with(PROVIDER_PREFIX);
    let history = view.access_record::<AccountHistory>(id).map(|one| one.value).unwrap_or_default();
    let state = if history.joined_to.is_some() {
        PersonState::Joined
    } else if person.is_disabled {
        PersonState::Disabled
    } else if !is_local
        || account.as_ref().is_some_and(|account| Some(&account.key) == own_key.as_ref())
    {
        PersonState::Active
    } else if view.is_invited(id) {
        PersonState::Invited
    } else {
        PersonState::NeedsEnrolment
    };
    let tokens = tokens.get(id).map_or(&[][..], Vec::as_slice);
    let issued = tokens.iter().filter(|token| token.kind != TokenKind::Personal);
    let issued_at =
        account.as_ref().and_then(|account| history.makers.get(&account.issuer.to_lowercase()));
    let last = view.access_record::<LastSignIn>(id).map(|one| one.value);
    PersonView {
        id: id.to_owned(),
        name: person.name,
        address: given(&person.address),
        roles: person.roles.to_vec(),
        sites: person.sites.map(|sites| sites.to_vec()),
        teams: person.teams,
        method: if is_local { SignInMethod::Password } else { SignInMethod::Oidc },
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
