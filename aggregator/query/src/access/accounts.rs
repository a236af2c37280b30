//! Sign-in with a local account. The address, password and code are checked together, so a failure reveals none of them.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    Account, Kind, Person, PersonEvent, PersonalCredential, Secret, UsedCodes,
};
use wardmesh_domain::state::calendar::Times;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::resources::documents::Change;

use super::people::entry;
use crate::access::denials::Refused;
use crate::access::principal::Principal;
use crate::access::second_factor::{self, Spent};
use crate::access::throttle::{Factors, Failure, Target, Throttle};
use crate::access::{AccountKey, hash, passwords, stored};
use crate::budget::within_wait;
use crate::system::faults::clock::Codes;
use crate::{Error, ErrorKind, QueryApi, aside};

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
    pub is_known_client: bool,
}

impl Claimed {
    pub fn id(&self) -> String {
        self.address.trim().to_lowercase()
    }

    fn target(&self) -> Target {
        Target {
            account: hash(&owner(&self.tenant, &self.id())),
            is_known_client: self.is_known_client,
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
            "Check the address, password and code. If they are right, try again in {minutes} min, or where you have signed in before."
        ))
        .retry_after(wait)
}

fn rejected(times: Times) -> Error {
    let mut hint = "A code works once: wait for the next one.".to_owned();
    if times.is_in_doubt() {
        hint += &format!(
            " Codes also need the server's clock to be right: it shows {:.16} UTC.",
            times.calendar.to_rfc3339_millis()
        );
    }
    Error::new(ErrorKind::Unauthorized, "The address, password or code is wrong.").hint(hint)
}

/// An enabled person's account, with the code of an attempt spent on it.
struct Attempt {
    person: Person,
    account: Account,
    revision: u64,
    used: UsedCodes,
    spent: Spent,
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

    fn attempt(&self, key: &AccountKey, claimed: &Claimed, now: Timestamp) -> Option<Attempt> {
        let id = claimed.id();
        let system = Principal::system(claimed.tenant.clone());
        let view = self.view_of(&system);
        let person = view.person(&id).filter(|person| !person.is_disabled)?;
        let stored = view.access_record::<Account>(&id)?;
        let mut account = stored.value;
        let mut used = view
            .access_record::<UsedCodes>(&id)
            .map_or(UsedCodes::through(account.step), |one| one.value);
        let spent = second_factor::spend(
            key,
            &owner(&claimed.tenant, &id),
            &mut account,
            &mut used,
            &claimed.code,
            now,
        );
        Some(Attempt { person, account, revision: stored.row.revision, used, spent })
    }

    /// Checks both factors and uses the code up on all nodes. A failure is audited.
    pub async fn authenticate(&self, claimed: Claimed) -> Result<Principal, Error> {
        let key = self.account_key()?.clone();
        let target = claimed.target();
        let stepped = self.backend.state().times().stepped;
        self.guard.throttle.lock().follow_steps(stepped);
        let check_client = || {
            let now = self.now();
            self.guard
                .throttle
                .lock()
                .client_wait(target, claimed.from, now)
                .map(throttled)
                .map_or(Ok(()), Err)
        };
        check_client()?;
        // Strangers at the same address must not take a known client's place.
        let _place = self.waiting_place(claimed.from.filter(|_| !claimed.is_known_client))?;
        self.catch_up_anonymously().await?;
        let turn = self.hashing_turn().await?;
        check_client()?;

        let times = self.backend.state().times();
        let now = self.now();
        let attempt = self.attempt(&key, &claimed, now);
        let stored = attempt.as_ref().map(|attempt| attempt.account.password.clone());
        let spent = attempt.as_ref().map_or(Spent::Wrong, |attempt| attempt.spent);
        let id = claimed.id();
        let tenant = claimed.tenant.clone();
        let from = claimed.from;
        let api = self.clone();
        // A client that hangs up does not stop this, so its failure still counts.
        aside(move || {
            let _turn = turn;
            let password =
                passwords::verify(&key, &claimed.password, stored.as_ref().map(Secret::expose));
            let right =
                Factors { password, code: matches!(spent, Spent::Current | Spent::Recovery) };
            let judged = api.guard.throttle.lock().judge(target, from, right, now);
            let Err(failure) = judged else { return Ok(()) };
            let is_code_wrong = password && spent == Spent::Wrong;
            if is_code_wrong {
                api.note_code(spent, times);
            }
            api.report_failure(&claimed, &failure, is_code_wrong);
            Err(failure.wait.map_or_else(|| rejected(times), throttled))
        })
        .await??;
        self.note_code(spent, times);

        let Attempt { person, account, revision, used, .. } =
            attempt.ok_or_else(|| rejected(times))?;
        let user = signed_in(tenant, &id, &person, &account, from);
        let left = account.recovery_codes.len();
        let entry = entry(&id, format!("used a recovery code, and has {left} left"))
            .filter(|_| spent == Spent::Recovery);
        let changes = vec![
            Change::put(&id, Vec::new(), &account).expecting(revision),
            Change::put(&id, Vec::new(), &used),
        ];
        match self.write_access(&user, changes, entry).await {
            // Another request used a code first, perhaps this one.
            Err(problem) if problem.kind == ErrorKind::Stale => Err(rejected(times)),
            written => written.map(|_| user),
        }
    }

    /// Logs and audits a failed sign-in, and raises its findings. `is_code_wrong` implies the right password.
    fn report_failure(&self, claimed: &Claimed, failure: &Failure, is_code_wrong: bool) {
        let id = claimed.id();
        let tenant = &claimed.tenant;
        let stranger = Principal { from: claimed.from, ..Principal::anyone() };
        let from = stranger.address();
        // Text that names nobody may be a password in the wrong field.
        if self.view_of(&Principal::system(tenant.clone())).person(&id).is_none() {
            return self.refuse("unauthorized", &stranger, "sign-in".to_owned());
        }
        tracing::warn!(account = id, from, "a sign-in failed");
        if failure.is_throttled {
            let title = format!("Sign-ins as {id} keep failing, the latest from {from}");
            self.report_access(tenant, RuleName::SignInThrottled, &id, Severity::Medium, title);
        }
        let now = self.now();
        if is_code_wrong && self.guard.throttle.lock().note_wrong_code(claimed.target(), now) {
            let title = format!("The password of {id} was used with wrong codes, from {from}");
            self.report_access(tenant, RuleName::SignInWrongCodes, &id, Severity::High, title);
        }
        let about = format!("sign-in as {id}");
        self.refusals.note_account(Refused {
            tenant: tenant.clone(),
            what: "unauthorized",
            by: String::new(),
            from,
            about,
        });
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
        self.write_access(user, changes, entry(&user.name, PersonEvent::PasswordChanged.text()))
            .await
    }

    /// The value that marks a browser or command line with which a person has signed in. It ends with the authenticator.
    pub fn client_mark(&self, tenant: &TenantId, id: &str) -> Option<String> {
        let account = stored::<Account>(&self.backend.state(), tenant, id)?;
        Some(self.sign_in.account_key.as_ref()?.tag("client", account.seed.expose()))
    }

    /// Whether a client shows the account's mark, or that of 0.4.0, which ends with the person's generation.
    pub fn knows_client(&self, claimed: &Claimed, shown: &str) -> bool {
        let id = claimed.id();
        let person = stored::<Person>(&self.backend.state(), &claimed.tenant, &id);
        let earlier = person.zip(self.sign_in.account_key.as_ref()).map(|(person, key)| {
            key.tag("browser", &format!("{} {}", person.generation, owner(&claimed.tenant, &id)))
        });
        self.client_mark(&claimed.tenant, &id)
            .into_iter()
            .chain(earlier)
            .any(|own| hash(&own) == hash(shown))
    }

    /// The tenants that have a local account.
    pub fn tenants_with_accounts(&self) -> Vec<TenantId> {
        let state = self.backend.state();
        let has_account =
            |tenant: &&TenantId| state.documents(tenant, Account::NAME).next().is_some();
        state.audited_tenants().filter(has_account).cloned().collect()
    }
}
