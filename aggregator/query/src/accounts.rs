//! Sign-in with a local account. The address, password and code are checked together, so a failure reveals none of them.

use super::aside;
use super::people::entry;
use crate::access::AccountKey;
use crate::access::hash;
use crate::access::principal::Principal;
use crate::access::second_factor::Spent;
use crate::access::throttle::Bucket;
use crate::access::throttle::Throttle;
use crate::access::{passwords, second_factor};
use crate::budget::within_wait;
use crate::faults::clock::Codes;
use crate::{Error, ErrorKind, QueryApi};
use parking_lot::Mutex;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::Account;
use wardmesh_domain::documents::Kind;
use wardmesh_domain::documents::Person;
use wardmesh_domain::documents::PersonalCredential;
use wardmesh_domain::documents::Secret;
use wardmesh_domain::documents::UsedCodes;
use wardmesh_domain::state::calendar::Times;
use wardmesh_domain::state::documents::Change;

/// Hashes at once: with half of the cores at most, sign-ins leave the rest to ingest.
const HASHES_MAX: usize = 4;

/// The limits on sign-ins at this node.
#[derive(Debug)]
pub(crate) struct Guard {
    throttle: Mutex<Throttle>,
    hashes: Arc<Semaphore>,
    pub(crate) codes: Mutex<Codes>,
}

impl Default for Guard {
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self {
            throttle: Mutex::default(),
            codes: Mutex::default(),
            hashes: Arc::new(Semaphore::new((cores / 2).clamp(1, HASHES_MAX))),
        }
    }
}

/// What somebody claims and shows.
pub struct Claimed {
    pub tenant: TenantId,
    pub address: String,
    pub password: String,
    /// From the authenticator app, or a recovery code.
    pub code: String,
    pub from: Option<IpAddr>,
    /// The client has shown that this person signed in there before.
    pub is_known_browser: bool,
}

impl Claimed {
    pub fn id(&self) -> String {
        self.address.trim().to_lowercase()
    }

    fn buckets(&self) -> Vec<Bucket> {
        let account = hash(&owner(&self.tenant, &self.id()));
        match self.is_known_browser {
            true => vec![Bucket::KnownBrowsers(account)],
            false => self
                .from
                .map(Bucket::client)
                .into_iter()
                .chain([Bucket::Account(account)])
                .collect(),
        }
    }
}

/// The name to which a seed's encryption is bound.
pub(super) fn owner(tenant: &TenantId, id: &str) -> String {
    format!("{tenant} {id}")
}

/// The user of a local account that has just shown both factors.
pub(super) fn signed_in(
    tenant: TenantId,
    id: &str,
    person: &Person,
    account: &Account,
    from: Option<IpAddr>,
) -> Principal {
    let mut user = Principal { from, ..Principal::of_person(tenant, id, person, &account.issuer) };
    let mut sign_in = PersonalCredential::default();
    (sign_in.generation, sign_in.has_second_factor) = (person.generation, true);
    sign_in.issuer.clone_from(&account.issuer);
    user.proof.person = Some(sign_in);
    user
}

pub(super) fn random<const N: usize>() -> Result<[u8; N], Error> {
    let mut bytes = [0; N];
    let drawn = getrandom::fill(&mut bytes);
    drawn
        .map(|()| bytes)
        .map_err(|cause| Error::new(ErrorKind::Internal, format!("No randomness: {cause}.")))
}

fn throttled(wait: Duration) -> Error {
    let minutes = wait.as_secs().div_ceil(60).max(1);
    Error::new(ErrorKind::Throttled, "Too many sign-ins have failed.")
        .hint(format!(
            "Try again in {minutes} min, or in a browser in which you have signed in before."
        ))
        .retry_after(wait)
}

impl QueryApi {
    pub fn account_key(&self) -> Result<&AccountKey, Error> {
        self.sign_in.account_key.as_ref().ok_or_else(|| {
            Error::new(ErrorKind::Refused, "This node has no key for local accounts.")
                .hint("Set 'http.account_key' to the same file on every node; see docs/administer/access.md.")
        })
    }

    /// Waits for a turn and for the memory to hash a password. Hold the result until the hash is done.
    async fn hashing_turn(&self) -> Result<impl Send + use<>, Error> {
        let turn = async {
            let turn = Arc::clone(&self.guard.hashes).acquire_owned().await;
            (turn, self.memory.wait_for(&Principal::anyone(), passwords::MEMORY_BYTES).await)
        };
        within_wait(turn, "Too many sign-ins are waiting.").await
    }

    /// Checks a new password, and returns its hash.
    pub async fn hash_password(
        &self,
        member: &'static str,
        password: String,
        person: &Person,
    ) -> Result<Secret, Error> {
        let (key, salt, person) = (self.account_key()?.clone(), random()?, person.clone());
        let turn = self.hashing_turn().await?;
        aside(move || {
            let _turn = turn;
            if let Some(fault) = passwords::fault(&password, &[&person.name, &person.address]) {
                return Err(Error::field(member, fault));
            }
            let hash = passwords::hash(&key, &password, &salt).map(Secret::new);
            hash.ok_or_else(|| Error::new(ErrorKind::Internal, "The password could not be hashed."))
        })
        .await?
    }

    /// Keeps an authenticator's code as evidence about the times by which it was judged.
    pub(super) fn note_code(&self, spent: Spent, times: Times) {
        let mut codes = self.guard.codes.lock();
        match spent {
            Spent::Current => {
                codes.accepted = Some(times.stepped);
                codes.accepted_at = Some((times.calendar, std::time::Instant::now()));
            }
            Spent::Wrong => codes.refused = Some(times.stepped),
            Spent::Recovery | Spent::Repeated => {}
        }
    }

    /// Checks both factors and uses the code up on all nodes. A failure is audited.
    pub async fn authenticate(&self, claimed: Claimed) -> Result<Principal, Error> {
        let (key, buckets, id) = (self.account_key()?.clone(), claimed.buckets(), claimed.id());
        let Claimed { tenant, password, code, from, .. } = claimed;
        let stepped = self.backend.state().times().stepped;
        self.guard.throttle.lock().follow_steps(stepped);
        self.guard.throttle.lock().wait(&buckets, self.now()).map(throttled).map_or(Ok(()), Err)?;
        let _place = self.waiting_place(from)?;
        self.catch_up_anonymously().await?;
        let turn = self.hashing_turn().await?;
        let times = self.backend.state().times();
        let now = self.now();
        self.guard.throttle.lock().charge(&buckets, now).map_err(throttled)?;

        let system = Principal::system(tenant.clone());
        let (person, account) = {
            let view = self.view_of(&system);
            (
                view.person(&id),
                view.access_record::<Account>(&id).map(|one| (one.value, one.row.revision)),
            )
        };
        let (pepper, stored) =
            (key.clone(), account.as_ref().map(|(account, _)| account.password.clone()));
        let is_right = aside(move || {
            let _turn = turn;
            passwords::verify(&pepper, &password, stored.as_ref().map(Secret::expose))
        })
        .await?;

        // Text that names nobody may be a password in the wrong field.
        let about =
            person.as_ref().map_or_else(|| "sign-in".to_owned(), |_| format!("sign-in as {id}"));
        let rejected = || {
            let tenant = person.as_ref().map_or_else(TenantId::default_tenant, |_| tenant.clone());
            self.refuse(
                "unauthorized",
                &Principal { tenant, from, ..Principal::anyone() },
                about.clone(),
            );
            let mut hint = "A code works once: wait for the next one.".to_owned();
            if times.is_in_doubt() {
                hint += &format!(
                    " Codes also need the server's clock to be right: it shows {:.16} UTC.",
                    now.to_rfc3339_millis()
                );
            }
            Error::new(ErrorKind::Unauthorized, "The address, password or code is wrong.")
                .hint(hint)
        };
        let enabled = person.as_ref().filter(|person| is_right && !person.is_disabled);
        let (enabled, (mut account, revision)) = enabled.zip(account).ok_or_else(rejected)?;
        let used = self.view_of(&system).access_record::<UsedCodes>(&id).map(|one| one.value);
        let mut used = used.unwrap_or(UsedCodes::through(account.step));
        let spent =
            second_factor::spend(&key, &owner(&tenant, &id), &mut account, &mut used, &code, now);
        self.note_code(spent, times);
        if matches!(spent, Spent::Repeated | Spent::Wrong) {
            return Err(rejected());
        }

        let user = signed_in(tenant.clone(), &id, enabled, &account, from);
        let left = account.recovery_codes.len();
        let entry = entry(&id, format!("used a recovery code, and has {left} left"))
            .filter(|_| spent == Spent::Recovery);
        let change = Change::put(&id, Vec::new(), &account).expecting(revision);
        match self
            .write_access(&user, vec![change, Change::put(&id, Vec::new(), &used)], entry)
            .await
        {
            // Another request used a code first, perhaps this one.
            Err(problem) if problem.kind == ErrorKind::Stale => Err(rejected()),
            written => {
                self.guard.throttle.lock().refund(&buckets);
                written.map(|_| user)
            }
        }
    }

    /// Sets the password of a user who has just shown both factors, and ends all their sessions and tokens.
    pub async fn change_password(&self, user: &Principal, password: Secret) -> Result<u64, Error> {
        let changes = {
            let view = self.view_of(user);
            let stored = view
                .access_record::<Person>(&user.name)
                .zip(view.access_record::<Account>(&user.name));
            stored.map(|(person, account)| {
                (person.value, person.row.revision, account.value, account.row.revision)
            })
        };
        let (mut person, person_revision, mut account, account_revision) =
            changes.ok_or_else(|| Error::no_such("account", &user.name))?;
        (person.generation, account.password) = (person.generation + 1, password);
        let mut changes = vec![
            self.put_person(&user.tenant, &user.name, &person, person_revision),
            Change::put(&user.name, Vec::new(), &account).expecting(account_revision),
        ];
        changes.extend(self.withdraw_link(user, &user.name));
        self.write_access(user, changes, entry(&user.name, "changed the password")).await
    }

    /// The cookie value that marks a browser in which a person has signed in. It ends with the person's generation.
    pub fn browser_mark(&self, tenant: &TenantId, id: &str) -> Option<String> {
        let generation = self
            .view_of(&Principal::system(tenant.clone()))
            .person(id)
            .map_or(0, |one| one.generation);
        Some(
            self.sign_in
                .account_key
                .as_ref()?
                .tag("browser", &format!("{generation} {}", owner(tenant, id))),
        )
    }

    /// The tenants that have a local account.
    pub fn tenants_with_accounts(&self) -> Vec<TenantId> {
        let state = self.backend.state();
        let has_account =
            |tenant: &&TenantId| state.documents(tenant, Account::NAME).next().is_some();
        state.audited_tenants().filter(has_account).cloned().collect()
    }
}
