//! Links a hospital's models to the products that sources name. Wardmesh proposes, and a person confirms.
//!
//! ```text
//! records that an import left out ─► list ─┐
//! stored records and advisories ───► list ─┴─► ranking ─► candidates ─► a person ─► links ─► matching
//!                                                             └─► doubts, while a strong one is undecided
//! ```

use std::sync::{Arc, OnceLock};

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::vulnerabilities::advisories::Published;

use super::memo::Memo;

pub(super) mod doubts;
pub(super) mod links;
pub(super) mod list;
pub(super) mod offers;
mod ranking;

use list::{LeftOut, List};
use ranking::{Candidate, Query};

/// A catalogue's products.
#[derive(Debug, Default)]
pub(super) struct Products {
    left_out: Arc<LeftOut>,
    stored: OnceLock<List>,
    ranked: Memo<Arc<[Candidate]>, Query>,
}

impl Products {
    pub(super) fn of(published: &Published, tenant: &TenantId) -> Self {
        Self { left_out: Arc::new(LeftOut::of(published, tenant)), ..Self::default() }
    }

    /// Keeps the previous catalogue's list of left-out products, which is slow to prepare, if it is unchanged.
    pub(super) fn following(&mut self, previous: &Self) {
        if self.left_out.print == previous.left_out.print {
            self.left_out = Arc::clone(&previous.left_out);
        }
    }
}
