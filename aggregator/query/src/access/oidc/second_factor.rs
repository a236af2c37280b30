//! Reads from a provider's claims whether a sign-in used a second factor (RFC 8176).

use super::{Claims, MFA_AMR, OidcConfig, words};

/// The second-factor status in a token's claims.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecondFactor {
    Used,
    /// The token has none of these claims.
    NotStated(Vec<String>),
    /// The token has only values that do not count.
    NotAccepted(Vec<Stated>),
}

/// The values of one claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stated {
    pub claim: &'static str,
    pub values: Vec<String>,
    /// The values that show a second factor.
    pub accepted: Vec<String>,
}

impl SecondFactor {
    pub(super) fn read(claims: &Claims, config: &OidcConfig) -> Self {
        let stated = |claim, accepted: Vec<String>| {
            let values = words(claims, claim).into_iter().map(str::to_owned).collect();
            Stated { claim, values, accepted }
        };
        let methods = config.mfa_amr.clone().unwrap_or_else(|| vec![MFA_AMR.to_owned()]);
        let mut wanted = vec![stated("amr", methods), stated("acr", config.mfa_acr.clone())];
        wanted.retain(|one| !one.accepted.is_empty());
        if wanted.iter().any(|one| one.values.iter().any(|value| one.accepted.contains(value))) {
            Self::Used
        } else if wanted.iter().all(|one| one.values.is_empty()) {
            Self::NotStated(wanted.iter().map(|one| one.claim.to_owned()).collect())
        } else {
            wanted.retain(|one| !one.values.is_empty());
            Self::NotAccepted(wanted)
        }
    }
}
