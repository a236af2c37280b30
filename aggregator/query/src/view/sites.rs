//! The contacts, lifetime and learning period of the caller's sites.

use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::packet_links::PacketLink;
use wardmesh_domain::state::resources::contacts::Contact;
use wardmesh_domain::state::sensing::retirement::SiteEnd;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_model::system::data_gaps::PeriodWithoutData;

use super::View;
use crate::system::data_gaps::period_without_data;

impl View<'_> {
    /// The periods between two times for which some of the caller's sites, or all, lack data.
    pub fn without_data(
        &self,
        sites: Option<&[SiteId]>,
        since: Option<Timestamp>,
        until: Option<Timestamp>,
    ) -> Vec<PeriodWithoutData> {
        let own = self.sites().map(|site| &site.id);
        let own = own.filter(|id| sites.is_none_or(|sites| sites.contains(id)));
        let gaps = self.state.data_gaps(self.tenant(), own, since, until.unwrap_or(self.at()));
        gaps.into_iter().map(period_without_data).collect()
    }

    pub fn contacts(&self, site: &Site) -> &[Contact] {
        self.state.contacts(&site.tenant, &site.id)
    }

    pub fn site_end(&self, site: &Site) -> Option<&SiteEnd> {
        self.state.site_end(&site.tenant, &site.id)
    }

    pub fn retired_sites(&self) -> impl Iterator<Item = &SiteId> {
        self.sites()
            .map(|site| &site.id)
            .filter(|site| self.state.is_site_retired(self.tenant(), site))
    }

    pub fn packet_link(&self, site: &SiteId) -> Option<&str> {
        self.rows::<PacketLink>().find(|link| link.site == *site).map(|link| link.template.as_str())
    }

    /// When the behaviour rules begin at a site, if that is still to come.
    pub fn learning_until(&self, site: &Site) -> Option<Timestamp> {
        let first = site
            .first_received
            .map(|first| first.plus(self.learning_period(site)))
            .filter(|until| *until > self.at());
        first.or(self
            .state
            .baseline_end(&site.tenant, &site.id)
            .filter(|end| Some(*end) > site.last_event))
    }

    pub fn learning_period(&self, site: &Site) -> Duration {
        self.state.learning_period(&site.tenant, &site.id)
    }
}
