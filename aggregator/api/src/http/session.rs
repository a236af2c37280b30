//! Starts, checks and ends browser sessions.

use axum::http::HeaderMap;
use wardmesh_domain::documents::Holder;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::sessions::{Login, Session};

use super::auth::{bearer, same};
use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;
use crate::access::principal::Proof;
use crate::access::{derive, hash, random_secret};
use crate::query::Error;
use crate::query::access::rights::{Rights, Shown};
use crate::query::consistency::WAIT_DEFAULT;
use crate::query::propose::refused;

pub(super) const COOKIE: &str = "session";
pub(super) const CSRF_HEADER: &str = "x-csrf-token";

/// The token that must accompany changes made with a credential that a browser sends by itself.
pub(crate) fn csrf_token(credential: &str) -> String {
    derive("csrf", credential.as_bytes())
}

impl Api {
    /// The session cookie, unless a bearer token takes precedence.
    pub(crate) fn session_cookie<'a>(&'a self, headers: &'a HeaderMap) -> Option<&'a str> {
        self.browser(headers).cookie(COOKIE).filter(|_| bearer(headers).is_none())
    }

    /// Checks the origin and the CSRF token of a change that a cookie authenticates.
    pub(super) fn check_csrf(
        &self,
        headers: &HeaderMap,
        given: Option<&str>,
    ) -> Result<(), Problem> {
        let Some(cookie) = self.session_cookie(headers) else { return Ok(()) };
        self.browser(headers).check_origin()?;
        if given.is_some_and(|given| same(&hash(given), &hash(&csrf_token(cookie)))) {
            return Ok(());
        }
        Err(Problem::new(
            &kinds::FORBIDDEN,
            "The CSRF token is missing or belongs to another session.",
        )
        .hint("Reload the page. Programs should send a bearer token."))
    }

    /// The user of a session. A session that this node knows needs no leader.
    pub(crate) async fn session_user(&self, cookie: &str) -> Result<Principal, Problem> {
        let session = self.find_session(cookie).await?;
        session.and_then(|session| self.user_of(session)).ok_or_else(|| {
            Problem::new(&kinds::UNAUTHORIZED, "The session has ended.").hint("Sign in again.")
        })
    }

    /// The user of a session that is still valid.
    fn user_of(&self, session: Session) -> Option<Principal> {
        let proof = match session.login.token {
            Some(token) => self.holder(&token)?.proof,
            None => Proof::new(&session.id(), ""),
        };
        let now = self.now();
        let Rights { roles, sites } =
            Rights::of(&self.backend.state(), Shown::Session(&session), now)?;
        let system = Principal::system(session.tenant.clone());
        let view = self.view_of(&system);
        let person = match view.session_holder(&session) {
            Holder::Person(sign_in) => Some(sign_in),
            Holder::Other => None,
            _ => return None,
        };
        let issuer = person.as_ref().map_or(proof.issuer, |sign_in| sign_in.issuer.clone());
        let proof =
            Proof { issuer, person, idle_limit: self.sign_in.idle_limit(&session), ..proof };
        let is_valid = !self.is_idle(&view, &session, now)
            && (proof.has_second_factor() || !self.sign_in.require_mfa);
        let Session { tenant, name, login: Login { until, .. }, .. } = session;
        is_valid.then_some(Principal {
            tenant,
            roles,
            sites,
            name,
            until: Some(until),
            from: None,
            proof,
        })
    }

    async fn find_session(&self, cookie: &str) -> Result<Option<Session>, Problem> {
        let find = || self.backend.state().session(&hash(cookie)).cloned();
        if let Some(session) = find() {
            return Ok(Some(session));
        }
        // It may have started on another node a moment ago.
        self.catch_up_anonymously().await?;
        Ok(find())
    }

    /// Fails if the cluster cannot store sessions yet.
    pub(super) fn check_sessions_available(&self) -> Result<(), Problem> {
        if self.backend.state().cluster().is_none() {
            return Err(Problem::not_initialised());
        }
        match self.view_of(&Principal::anyone()).needs_upgrade(Intent::SignOut(0)) {
            None => Ok(()),
            Some(refusal) => {
                let detail = "Sign-in needs apply version 2, and the cluster is at version 1.";
                let problem = Problem::from(Error { detail: detail.to_owned(), ..refusal });
                Err(problem.hint("Update every node, then run 'wardmesh cluster upgrade'. The CLI and the API work meanwhile."))
            }
        }
    }

    /// Starts a session that ends no later than `user.until`, and returns the cookie's value.
    pub(super) async fn start_session(
        &self,
        user: &Principal,
        token: Option<[u8; 32]>,
    ) -> Result<String, Problem> {
        let cookie = random_secret()?;
        let latest = self.now().plus(self.sign_in.session_lifetime);
        let login = Login {
            hash: hash(&cookie),
            token,
            roles: user.roles.clone(),
            sites: user.sites.clone(),
            until: user.until.map_or(latest, |until| until.min(latest)),
        };
        let (id, until) = (format!("ses_{:016x}", login.id()), login.until);
        self.commit_session(user, Intent::SignIn(login)).await?;
        self.bind_to_person(user, &id, until).await?;
        Ok(cookie)
    }

    /// Ends a session on all nodes, unless it has ended already.
    pub(super) async fn end_session(
        &self,
        cookie: &str,
        from: Option<std::net::IpAddr>,
    ) -> Result<(), Problem> {
        let Some(session) = self.find_session(cookie).await? else { return Ok(()) };
        let id = session.login.id();
        let Some(user) = self.user_of(session) else { return Ok(()) };
        self.commit_session(&Principal { from, ..user }, Intent::SignOut(id)).await
    }

    async fn commit_session(&self, user: &Principal, intent: Intent) -> Result<(), Problem> {
        let (tenant, by, reason) = (user.tenant.clone(), user.name.clone(), String::new());
        match self.agree(user, Action::Decide(Decision { tenant, by, reason, intent })).await? {
            (Receipt::Accepted, index) => Ok(self.applied_here(index, WAIT_DEFAULT).await?),
            (receipt, _) => Err(refused(receipt).into()),
        }
    }
}
