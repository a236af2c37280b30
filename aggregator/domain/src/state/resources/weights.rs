//! The weights of a tenant's risk score. Only changes from the defaults are stored.

use std::collections::BTreeMap;

use wardmesh_common::id::TenantId;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::Entity;

/// A part of the risk score that has a weight from 0 to 100.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Factor {
    /// Matching advisories.
    Exposures,
    /// Open findings.
    Findings,
    /// An unsupported operating system.
    EndOfLife,
    /// Cleartext or legacy services.
    Services,
    /// Contact with external hosts.
    Internet,
    /// How much care depends on the device.
    Criticality,
    /// A known exploited vulnerability.
    Kev,
    /// The probability of exploitation.
    Epss,
    /// A confirmed mitigation.
    Mitigations,
}

wardmesh_common::words_in_json!(Factor);

words!(Factor {
    Exposures => "exposures",
    Findings => "findings",
    EndOfLife => "end_of_life",
    Services => "services",
    Internet => "internet",
    Criticality => "criticality",
    Kev => "kev",
    Epss => "epss",
    Mitigations => "mitigations",
});

/// New weights; `None` restores a default.
pub(crate) type WeightChange = BTreeMap<Factor, Option<u8>>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RiskWeights {
    tenant: TenantId,
    weights: BTreeMap<Factor, u8>,
}

record!(RiskWeights { tenant, weights });

impl Entity for RiskWeights {
    type Key = TenantId;
    const KIND: u8 = 90;

    fn key(&self) -> TenantId {
        self.tenant.clone()
    }
}

pub(in crate::state) const CHANGE: Handler<WeightChange> = Handler {
    apply: State::change_weights,
    audit: Some(|change| {
        let each = change.iter().map(|(factor, weight)| match weight {
            Some(weight) => format!("{factor}={weight}"),
            None => format!("{factor}=default"),
        });
        ("risk", "weights".to_owned(), each.collect::<Vec<_>>().join(", "))
    }),
    scope: |_| Scope::Tenant,
};

impl State {
    fn change_weights(&mut self, call: &mut Call<'_>, change: &WeightChange) -> Receipt {
        if change.values().flatten().any(|weight| *weight > 100) {
            return Receipt::Refused("a weight must be from 0 to 100".to_owned());
        }
        let mut weights = self.risk_weights(call.actor.tenant);
        weights.retain(|factor, _| !change.contains_key(factor));
        weights.extend(change.iter().filter_map(|(factor, weight)| Some((*factor, (*weight)?))));
        self.tables.weights.insert(RiskWeights { tenant: call.actor.tenant.clone(), weights });
        Receipt::Accepted
    }

    /// The weights that a tenant has set.
    pub fn risk_weights(&self, tenant: &TenantId) -> BTreeMap<Factor, u8> {
        self.tables.weights.get(tenant).map(|row| row.weights.clone()).unwrap_or_default()
    }
}
