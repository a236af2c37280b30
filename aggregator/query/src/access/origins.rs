//! The makers of tokens, links and accounts. A maker has seen the secret, and so could act under its name.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use data_encoding::HEXLOWER;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    Account, AccountHistory, CredentialOrigin, Invitation, PROVIDER_PREFIX, Person, PersonEvent,
};
use wardmesh_domain::state::State;
use wardmesh_domain::state::resources::credentials::{Credential, Role};
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::segmentation::{DeviceGroup, GroupSettings};

use super::principal::{Principal, token_id};
use super::stored;

/// The names of the admin token and of the node's own host, which nobody has made.
pub const ROOT_NAMES: [&str; 2] = ["admin", "host"];

/// After this time, a person is taken to have noticed a reset by somebody else.
const RECENT: Duration = Duration::from_hours(7 * 24);

pub(crate) fn link_id(invitation: &Invitation) -> String {
    format!("lnk_{}", HEXLOWER.encode(&invitation.hash[..8]))
}

pub fn group_token_id(group: &GroupSettings) -> String {
    format!("grp_{}", HEXLOWER.encode(&group.hash[..8]))
}

/// The origin of a credential that the caller makes now.
pub(crate) fn by_caller(state: &State, caller: &Principal) -> CredentialOrigin {
    let Principal { tenant, name, proof, .. } = caller;
    let number =
        proof.credential.strip_prefix("crd_").and_then(|id| u64::from_str_radix(id, 16).ok());
    let mut origin = CredentialOrigin::new(tenant);
    if is_person(state, tenant, name) {
        origin.holder.clone_from(name);
        origin.makers = of_account(state, tenant, name).into_keys().collect();
    } else if let Some(token) = state.credentials().find(|one| Some(one.grant.id()) == number) {
        origin = of_token(state, token);
    }
    origin.credential.clone_from(&proof.credential);
    origin.makers = union(origin.makers, [name.to_lowercase()]);
    origin
}

pub(crate) fn union(one: Vec<String>, other: impl IntoIterator<Item = String>) -> Vec<String> {
    let all: BTreeSet<_> = crate::inserted(one.into_iter().chain(other));
    Vec::from_iter(all)
}

fn is_person(state: &State, tenant: &TenantId, name: &str) -> bool {
    let is_provider = name.starts_with(PROVIDER_PREFIX) && *tenant == TenantId::default_tenant();
    is_provider || stored::<Person>(state, tenant, name).is_some()
}

pub(crate) fn of_token(state: &State, token: &Credential) -> CredentialOrigin {
    trace(state, &token.tenant, &token_id(&token.grant), &token.by, token.at)
}

pub(crate) fn of_group(state: &State, group: &DeviceGroup) -> CredentialOrigin {
    trace(state, &group.tenant, &group_token_id(&group.settings), &group.by, group.at)
}

pub(crate) fn of_link(
    state: &State,
    tenant: &TenantId,
    invitation: &Invitation,
) -> CredentialOrigin {
    trace(state, tenant, &link_id(invitation), &invitation.issuer, state.at())
}

/// The stored origin of a credential. For one from before 0.5.0, follows its maker's name through earlier admin tokens.
fn trace<'a>(
    state: &'a State,
    tenant: &TenantId,
    id: &str,
    mut by: &'a str,
    mut at: Timestamp,
) -> CredentialOrigin {
    let homes = [tenant.clone(), TenantId::default_tenant()];
    if let Some(origin) = stored(state, tenant, id) {
        return origin;
    }
    let mut origin = CredentialOrigin::new(tenant);
    loop {
        origin.makers.push(by.to_lowercase());
        if let Some(home) = homes.iter().find(|home| is_person(state, home, by)) {
            by.clone_into(&mut origin.holder);
            origin.tenant.clone_from(home);
            return origin;
        }
        let could_make_it = |one: &&Credential| {
            one.grant.name == by
                && one.grant.role == Role::Admin
                && one.at < at
                && homes.contains(&one.tenant)
        };
        let tokens = (!ROOT_NAMES.contains(&by)).then(|| state.credentials().filter(could_make_it));
        let maker = tokens.and_then(|all| all.max_by_key(|one| (one.tenant == *tenant, one.at)));
        let Some(maker) = maker else { return origin };
        by = &maker.by;
        at = maker.at;
    }
}

/// The makers of a person's account in the last seven days.
pub(crate) fn of_account(
    state: &State,
    tenant: &TenantId,
    id: &str,
) -> BTreeMap<String, Timestamp> {
    let since = state.times().earlier().minus(RECENT);
    // An account from 0.4.0 has no history but the audit log.
    let audited = || {
        let issuer = stored::<Account>(state, tenant, id)?.issuer;
        let mut entries = state.audit_entries(tenant, None).take_while(|entry| entry.at > since);
        let entry = entries
            .find(|one| one.about == id && PersonEvent::of(one) == Some(PersonEvent::Enrolled))?;
        let makers = trace(state, tenant, "", &issuer, entry.at).makers;
        Some(makers.into_iter().map(|maker| (maker, entry.at)).collect())
    };
    let history = stored::<AccountHistory>(state, tenant, id);
    let mut makers = history.map(|history| history.makers).or_else(audited).unwrap_or_default();
    makers.retain(|_, at| *at > since);
    makers
}

/// Records that a link or a join has given `makers` a way into an account.
pub(crate) fn add_to_account(
    state: &State,
    tenant: &TenantId,
    id: &str,
    makers: Vec<String>,
) -> Change {
    let mut history =
        AccountHistory { makers: of_account(state, tenant, id), ..AccountHistory::default() };
    history.makers.extend(makers.into_iter().map(|maker| (maker, state.times().later())));
    Change::put(id, Vec::new(), &history)
}
