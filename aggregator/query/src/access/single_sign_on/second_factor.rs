//! Refuses a single sign-on without a required second factor, and says what the provider's token lacked.

use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::MissingFactorClaims;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_model::system::faults::Fault;

use super::{LATEST, REPORTED_FOR};
use crate::access::oidc::{SecondFactor, Stated};
use crate::access::principal::Principal;
use crate::access::stored;
use crate::{Error, QueryApi};

const MANUAL: &str = "docs/administer/access.md#oidc";

/// For example, `no 'amr' claim and no 'acr' claim`.
fn none_of(claims: &[String]) -> String {
    let each: Vec<_> = claims.iter().map(|claim| format!("no '{claim}' claim")).collect();
    each.join(" and ")
}

fn mismatch(stated: &Stated) -> String {
    let Stated { claim, values, accepted } = stated;
    let values = values.join(", ");
    let accepted = accepted.join(", ");
    format!(
        "The provider's '{claim}' claim is '{values:.200}', and 'http.oidc.mfa_{claim}' accepts '{accepted}'."
    )
}

impl QueryApi {
    /// Fails if the console needs a second factor that a provider has not stated.
    pub async fn check_provider_factor(
        &self,
        user: &Principal,
        factor: &SecondFactor,
    ) -> Result<(), Error> {
        let Err(refusal) = self.check_second_factor(user, "The console") else {
            if self.missing_factor_claims().is_some() {
                self.note_factor_claims(Change::delete::<MissingFactorClaims>(LATEST)).await;
            }
            return Ok(());
        };
        Err(match factor {
            SecondFactor::Used => refusal,
            SecondFactor::NotAccepted(stated) => {
                let reasons: Vec<_> = stated.iter().map(mismatch).collect();
                let reasons = reasons.join(" ");
                refusal.hint(format!(
                    "{reasons} Sign in with a second factor. If you did, tell an administrator."
                ))
            }
            SecondFactor::NotStated(names) => {
                let mut missing = MissingFactorClaims::default();
                missing.names.clone_from(names);
                if self.missing_factor_claims().as_ref() != Some(&missing) {
                    let until = self.now().plus(REPORTED_FOR);
                    let change = Change::put(LATEST, Vec::new(), &missing).expiring(until);
                    self.note_factor_claims(change).await;
                }
                refusal.hint(format!(
                    "The provider's token has {}, so it does not say how you signed in. An administrator must add the claim at the provider; see {MANUAL}.",
                    none_of(names)
                ))
            }
        })
    }

    fn missing_factor_claims(&self) -> Option<MissingFactorClaims> {
        stored(&self.backend.state(), &TenantId::default_tenant(), LATEST)
    }

    async fn note_factor_claims(&self, change: Change) {
        let system = Principal::system(TenantId::default_tenant());
        if let Err(error) = self.write_access(&system, vec![change], None).await {
            tracing::warn!(
                cause = error.message(),
                "'doctor' will not know of the latest single sign-on"
            );
        }
    }

    pub(crate) fn second_factor_fault(&self) -> Option<Fault> {
        let missing = self.missing_factor_claims().filter(|_| self.sign_in.require_mfa)?;
        let message = format!(
            "a single sign-on was refused under http.require_mfa: the provider's token has {}",
            none_of(&missing.names)
        );
        let remedy = format!("add the claim to the provider's ID tokens; see {MANUAL}");
        Some(Fault::warning("sign-in", message, remedy))
    }
}
