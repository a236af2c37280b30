//! Writes people and the records behind their access.

pub mod changes;
pub mod hand_over;
mod joins;
pub mod row;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_connectors::sinks::transport::is_address;
use wardmesh_domain::documents::{CredentialOrigin, LastSignIn, Person};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent, Note};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::credentials::Credential;
use wardmesh_domain::state::resources::documents::{Batch, Change};

use crate::access::origins;
use crate::access::principal::{Principal, Proof, token_id};
use crate::consistency::WAIT_DEFAULT;
use crate::propose::{decided, refused};
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

/// Bytes of a name or a team, and of an address, which is also an ID in the audit log.
const TEXT_MAX: usize = 120;

const TEAMS_MAX: usize = 32;

/// The audit entry of a change to a person.
pub fn entry(id: &str, detail: impl Into<String>) -> Option<Note> {
    Some(Note { what: "person".to_owned(), about: id.to_owned(), detail: detail.into() })
}

/// A person's role, sites and teams, for the audit log.
pub fn describe(person: &Person) -> String {
    let mut roles: Vec<_> = person.roles.iter().map(|role| role.as_str()).collect();
    if roles.is_empty() {
        roles.push("no role");
    }
    let sites = person
        .sites
        .as_ref()
        .map(|sites| Vec::from_iter(sites.iter().map(SiteId::as_str)).join(", "));
    let teams = if person.teams.is_empty() {
        String::new()
    } else {
        format!(", in {}", person.teams.join(", "))
    };
    let state = if person.is_disabled { ", disabled" } else { "" };
    let (name, address, sites) =
        (&person.name, &person.address, sites.as_deref().unwrap_or("all sites"));
    format!("{name} <{address}> as {} at {sites}{teams}{state}", roles.join(", "))
}

fn line(member: &str, text: &str) -> Result<String, Error> {
    let text = text.trim();
    if text.is_empty() || text.len() > TEXT_MAX || text.contains(char::is_control) {
        return Err(Error::field(
            member,
            format!("'{member}' must be one line of 1 to {TEXT_MAX} bytes"),
        ));
    }
    Ok(text.to_owned())
}

pub fn read_name(text: &str) -> Result<String, Error> {
    line("/name", text)
}

pub fn read_address(text: &str) -> Result<String, Error> {
    let address = line("/address", text)?.to_lowercase();
    let is_valid = is_address(&address) && !address.contains([':', '"']);
    is_valid
        .then_some(address)
        .ok_or_else(|| Error::field("/address", format!("'{text:.80}' is not an e-mail address")))
}

/// Owners are IDs or teams, and `none` is a filter, so a team may look like neither.
pub fn read_teams(names: &[String]) -> Result<Vec<String>, Error> {
    let mut teams = names.iter().map(|name| line("/teams", name)).collect::<Result<Vec<_>, _>>()?;
    teams.sort_by_key(|team| team.to_lowercase());
    teams.dedup_by_key(|team| team.to_lowercase());
    match teams
        .iter()
        .find(|team| team.contains(['@', ':', ',']) || team.eq_ignore_ascii_case("none"))
    {
        Some(team) => Err(Error::field(
            "/teams",
            format!("'{team}' is no team: a team's name has no '@', ':' or ',', and is not 'none'"),
        )),
        None if teams.len() > TEAMS_MAX => {
            Err(Error::field("/teams", format!("a person is in at most {TEAMS_MAX} teams")))
        }
        None => Ok(teams),
    }
}

impl QueryApi {
    /// Whether the cluster's apply version has people, and credentials in its audit entries.
    pub fn has_people(&self) -> bool {
        self.backend.state().apply_version() >= 4
    }

    /// The put of a person. Only an administrator of all of the person's sites can then see and change it.
    pub(crate) fn put_person(
        &self,
        tenant: &TenantId,
        id: &str,
        person: &Person,
        revision: u64,
    ) -> Change {
        let state = self.backend.state();
        // An identity provider may name sites that do not exist yet.
        let exists = |site: &SiteId| state.site(tenant, site).is_some();
        let sites =
            person.sites.clone().filter(|sites| sites.iter().all(exists)).unwrap_or_default();
        Change::put(id, sites, person).expecting(revision)
    }

    /// Commits records of access control. The caller has checked that `author` may act for their person.
    pub async fn write_access(
        &self,
        author: &Principal,
        changes: Vec<Change>,
        entry: Option<Note>,
    ) -> Result<u64, Error> {
        let author = Requester::new(Principal { sites: None, ..author.clone() });
        let intent = Intent::WriteDocuments(Batch { scope: None, changes, entry });
        match self.decide(&author, String::new(), intent).await? {
            (Receipt::Updated { .. }, index) => {
                self.applied_here(index, WAIT_DEFAULT).await.map(|()| index)
            }
            (Receipt::Stale { .. } | Receipt::NotFound, _) => Err(Error::new(
                ErrorKind::Stale,
                "Another change came first, and nothing was changed.",
            )
            .hint("Try again.")),
            (receipt, _) => Err(refused(receipt)),
        }
    }

    /// Makes a new session or token end with its person's access. Do not reveal its secret before this succeeds.
    pub async fn bind_to_person(
        &self,
        user: &Principal,
        id: &str,
        until: Timestamp,
    ) -> Result<(), Error> {
        let Some(sign_in) = &user.proof.person else { return Ok(()) };
        let mut changes = vec![Change::put(id, Vec::new(), sign_in).expiring(until)];
        if [Proof::PASSWORD, Proof::SINGLE_SIGN_ON].contains(&user.proof.credential.as_str()) {
            let last = LastSignIn::new(self.now(), sign_in.has_second_factor);
            changes.push(Change::put(&user.name, Vec::new(), &last));
        }
        self.write_access(user, changes, None).await.map(drop)
    }

    /// Records the maker of a service or group token. Do not reveal its secret before this succeeds.
    pub async fn record_origin(
        &self,
        maker: &Principal,
        tenant: &TenantId,
        id: &str,
        until: Timestamp,
    ) -> Result<(), Error> {
        if !self.has_people() {
            return Ok(());
        }
        let origin = origins::by_caller(&self.backend.state(), maker);
        let change = Change::put(id, Vec::new(), &origin).expiring(until);
        self.write_access(
            &Principal { tenant: tenant.clone(), ..maker.clone() },
            vec![change],
            None,
        )
        .await
        .map(drop)
    }

    /// Revokes an API token, and waits until this node has applied that.
    pub async fn revoke_token(
        &self,
        caller: &Principal,
        token: &Credential,
        reason: &str,
    ) -> Result<u64, Error> {
        let decision = Decision {
            tenant: token.tenant.clone(),
            by: caller.name.clone(),
            reason: reason.to_owned(),
            intent: Intent::Rescind(token.grant.id()),
        };
        let (receipt, index) = self.agree(caller, Action::Decide(decision)).await?;
        let id = token_id(&token.grant);
        decided(receipt, "credential", &id)?;
        let system = Principal::system(token.tenant.clone());
        if self.view_of(&system).access_record::<CredentialOrigin>(&id).is_some() {
            // This only frees its place early: the record expires with the token.
            _ = self
                .write_access(&system, vec![Change::delete::<CredentialOrigin>(&id)], None)
                .await;
        }
        self.applied_here(index, WAIT_DEFAULT).await.map(|()| index)
    }

    /// Fails if named people with a second factor are required, and the caller is none. `what` starts the message.
    pub fn check_second_factor(&self, caller: &Principal, what: &str) -> Result<(), Error> {
        if !self.sign_in.require_mfa || caller.proof.has_second_factor() {
            return Ok(());
        }
        self.refuse("denied", caller, format!("{} without a second factor", what.to_lowercase()));
        Err(Error::new(ErrorKind::Forbidden, format!("{what} needs a named person with a second factor ('http.require_mfa')."))
            .hint("Sign in to the console with your password and code, or by single sign-on with a second factor."))
    }
}
