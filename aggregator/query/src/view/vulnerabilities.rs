//! Advisory revisions and dispositions, within the caller's scope.

use wardmesh_domain::state::Stored;
use wardmesh_domain::state::vulnerabilities::dispositions::{Disposition, Target};
use wardmesh_domain::state::vulnerabilities::publications::{Details, Publication};
use wardmesh_domain::state::vulnerabilities::sboms::Model;

use super::View;

impl View<'_> {
    /// A stored advisory with its details.
    pub fn publication(&self, id: &str) -> Option<Publication> {
        Some(Publication {
            notice: self.state.advisory(self.tenant(), id)?.notice.clone(),
            details: self.state.advisory_details(self.tenant(), id)?.clone(),
        })
    }

    /// The ID under which a document is stored, and the stored revision if that is newer.
    pub fn place_publication(&self, details: &Details) -> (String, Option<String>) {
        self.state.place_publication(self.tenant(), details)
    }

    /// The dispositions for models that are in force at the caller's sites.
    pub fn model_dispositions(&self) -> impl Iterator<Item = (&Model, &Disposition)> {
        let visible = Disposition::all(&self.state).filter(|row| {
            row.treatment.tenant == *self.tenant()
                && row.site.as_ref().is_none_or(|site| self.principal.sees(site))
                && !self.state.has_lapsed(&row.treatment)
        });
        visible.filter_map(|row| {
            if let Target::Model(model) = &row.target { Some((model, row)) } else { None }
        })
    }
}
