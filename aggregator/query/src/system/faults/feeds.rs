//! Whether the vulnerability data is fresh. A daily update that fails also becomes a finding, so that it is mailed.

use wardmesh_common::id::TenantId;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::intents::Intent;
use wardmesh_model::system::faults::Fault;

use crate::access::principal::Principal;
use crate::view::View;
use crate::{Error, QueryApi, aside};

pub(super) fn stale_feeds(view: &View<'_>) -> Option<Fault> {
    let warnings = view.feed_warnings();
    let remedy = "run 'wardmesh advisories update'";
    (!warnings.is_empty()).then(|| Fault::warning("feeds", warnings.join("; "), remedy))
}

impl QueryApi {
    /// Raises or clears `feeds-failing`. One that a person has resolved returns only with another cause.
    pub(crate) async fn review_feed_updates(&self) -> Result<(), Error> {
        let tenant = TenantId::default_tenant();
        let Some(machine) = self.backend.machine() else { return Ok(()) };
        let system = Principal::system(tenant.clone());
        if self.view_of(&system).needs_feature(Feature::FailingFeeds).is_some() {
            return Ok(());
        }
        let key = AlertKey::new(RuleName::FeedsFailing, None, "feeds");
        let known = self.backend.state().finding_of(&tenant, &key).cloned();
        let fault = machine.health().faults.into_iter().find(|fault| fault.check == "feeds");
        let mut alerts = Alerts::default();
        match (fault, known) {
            (Some(fault), known) => {
                let title = format!("{:.200}", wardmesh_common::wording::sentence(&fault.message));
                let is_reported = known.is_some_and(|one| {
                    one.status.is_pending()
                        || one.title == title && !one.detail.contains_key("closed")
                });
                if is_reported {
                    return Ok(());
                }
                alerts.raise.push(Alert::new(key, Severity::Medium, title, self.now()));
            }
            (None, Some(known)) if known.status.is_pending() => {
                // After a restart, the first update has yet to succeed.
                if aside(move || machine.status().feeds_running).await? {
                    return Ok(());
                }
                alerts.clear.push(key);
            }
            (None, _) => return Ok(()),
        }
        self.record_decision(&tenant, Intent::Alerts(alerts)).await
    }
}
