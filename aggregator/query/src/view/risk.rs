//! The inputs of the risk score, within the caller's scope.

use std::sync::Arc;

use wardmesh_common::map::HashKey;
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::{Assessor, Named, OpenFindings, Weights};

use super::View;

impl View<'_> {
    pub fn risk_weights(&self) -> Weights {
        Weights(self.state.risk_weights(self.tenant()))
    }

    /// `findings` has those of the devices that are to be scored.
    pub fn assessor(&self, catalogue: Arc<Catalogue>, findings: OpenFindings) -> Assessor {
        Assessor {
            catalogue,
            treatments: self.treatments(),
            findings,
            weights: self.risk_weights(),
            current: self.current_feeds(),
            now: self.at(),
        }
    }

    /// The devices and sites that have a risk profile of their own.
    pub fn named(&self) -> Named {
        Named::of(&self.state, self.tenant())
    }

    pub fn hash_key(&self) -> HashKey {
        self.state.hash_key()
    }
}
