//! One-time codes from an authenticator app (RFC 6238), and recovery codes.

use data_encoding::BASE32_NOPAD;
use totp_rs::{Builder, Totp};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::Account;
use wardmesh_domain::documents::Secret;
use wardmesh_domain::documents::UsedCodes;

use super::AccountKey;

/// Bytes of a seed (RFC 4226, section 4).
pub(crate) const SEED_BYTES: usize = 20;

pub(crate) const RECOVERY_CODES: usize = 10;

/// Random bytes of a recovery code, which make 16 characters.
pub(crate) const RECOVERY_BYTES: usize = 10;

/// Six digits for 30 seconds with SHA-1, which every app supports, and one step of tolerance either way.
fn generator(seed: &[u8]) -> Option<Totp> {
    Builder::new()
        .with_secret(seed.to_vec())
        .with_digits(6)
        .with_step_duration(30)
        .with_skew(1)
        .build()
        .ok()
}

/// The time step of a code that is valid now.
pub(crate) fn step_of(seed: &[u8], code: &str, now: Timestamp) -> Option<u64> {
    generator(seed)?.check(&compact(code), now.as_millis() / 1_000)
}

#[cfg(any(test, feature = "testkit"))]
pub fn code_at(seed: &[u8], at: Timestamp) -> String {
    generator(seed)
        .map(|totp| totp.generate(at.as_millis() / 1_000).to_string())
        .unwrap_or_default()
}

/// A recovery code as people read it, such as `ABCD-EFGH-IJKL-MNOP`.
pub(crate) fn recovery_code(random: &[u8; RECOVERY_BYTES]) -> String {
    let letters: Vec<_> = BASE32_NOPAD.encode(random).chars().collect();
    letters.chunks(4).map(String::from_iter).collect::<Vec<_>>().join("-")
}

/// The form in which a recovery code is stored.
pub(crate) fn recovery_hash(key: &AccountKey, code: &str) -> Secret {
    Secret::new(key.tag("recovery code", &compact(code)))
}

/// The outcome of showing a code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spent {
    /// The authenticator's code for this time.
    Current,
    Recovery,
    /// The code for this time, but it or a later one was used before.
    Repeated,
    Wrong,
}

/// Uses up a code of either kind.
pub(crate) fn spend(
    key: &AccountKey,
    owner: &str,
    account: &mut Account,
    used: &mut UsedCodes,
    code: &str,
    now: Timestamp,
) -> Spent {
    let Some(seed) = key.open(owner, account.seed.expose()) else { return Spent::Wrong };
    if let Some(step) = step_of(&seed, code, now) {
        // A node of an earlier release records a code in the account alone.
        if used.latest(u64::MAX) < account.step {
            *used = UsedCodes::through(account.step);
        }
        // The three steps around now are valid. Later ones were used before the clock was set back.
        if used.latest(step + 2) >= step {
            return Spent::Repeated;
        }
        used.add(step);
        account.step = account.step.max(step);
        return Spent::Current;
    }
    let hash = recovery_hash(key, code);
    let Some(position) = account.recovery_codes.iter().position(|stored| *stored == hash) else {
        return Spent::Wrong;
    };
    account.recovery_codes.remove(position);
    Spent::Recovery
}

/// Apps and people put spaces and hyphens into codes.
fn compact(code: &str) -> String {
    code.replace(|sign: char| sign.is_whitespace() || sign == '-', "").to_uppercase()
}

#[test]
fn codes_are_those_of_rfc_6238_within_one_step() {
    let at = |seconds| Timestamp::EPOCH.plus(std::time::Duration::from_secs(seconds));
    for (seconds, expected) in
        [(1_111_111_109, true), (1_111_111_139, true), (1_111_111_169, false)]
    {
        assert_eq!(step_of(b"12345678901234567890", "081 804", at(seconds)).is_some(), expected);
    }
}
