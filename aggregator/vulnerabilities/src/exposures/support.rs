//! The ends of support that people have entered for models.

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{Kind, ModelSupport, decode};
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_domain::state::vulnerabilities::sboms::Model;

use super::Catalogue;
use super::assessment::Assessment;

#[derive(Debug)]
pub(super) struct Support {
    model: Model,
    /// The model's ID.
    key: String,
    stated: ModelSupport,
}

/// The earliest first.
pub(super) fn all(published: &Published, tenant: &TenantId) -> Vec<Support> {
    let rows = published.documents(tenant, ModelSupport::NAME).flat_map(decode::<ModelSupport>);
    let all = rows.map(|typed| {
        let ModelSupport { vendor, model, .. } = typed.value.clone();
        let model = Model { vendor, name: model, firmware: String::new() };
        Support { key: model.id(), model, stated: typed.value }
    });
    let mut all: Vec<_> = all.collect();
    all.sort_by_key(|one| one.stated.ends_at);
    all
}

impl Catalogue {
    /// The earliest entry for one of an assessment's models, in any spelling.
    pub(super) fn support_of(&self, assessment: &Assessment) -> Option<&ModelSupport> {
        let own = self.support.iter().find(|one| assessment.is_of(self, &one.key, &one.model));
        own.map(|one| &one.stated)
    }

    /// The number of models whose support has ended. Risks change when it does.
    pub fn unsupported_models(&self, now: Timestamp) -> usize {
        self.support.partition_point(|one| one.stated.ends_at < now)
    }
}
