//! Work items, saved views, recent changes and accepted risks within the caller's scope.

use std::borrow::Cow;
use std::time::Duration;

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::Deadlines;
use wardmesh_domain::state::detection::sinks::Sink;
use wardmesh_domain::state::detection::undo::Undoable;
use wardmesh_domain::state::detection::views::{Listing, SavedView, Settings};
use wardmesh_domain::state::detection::work::{Origin, Unit, WorkItem};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::vulnerabilities::device_dispositions::{self, Treat, Treatment};
use wardmesh_domain::state::vulnerabilities::dispositions::{Dispose, Disposition, Target};
use wardmesh_domain::state::{Feature, Stored};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::summary::display_name;
use wardmesh_model::work::items::AcceptanceScope;
use wardmesh_vulnerabilities::risk::Remedy;

use super::View;
use crate::Error;
use crate::lists::language::Type;
use crate::lists::stored_terms;
use crate::work::items::is_at;
use crate::work::items::progress::{RECENT, is_for_action};

/// An expired acceptance stays in the register for this long.
const EXPIRED_SHOWN: Duration = Duration::from_hours(30 * 24);

/// A decision to accept or mitigate an exposure.
pub struct Acceptance<'a> {
    pub treatment: &'a Treatment,
    /// `None` for a device's own.
    shared: Option<&'a Disposition>,
    pub scope: AcceptanceScope,
    pub name: String,
    /// Empty for all.
    pub sites: Vec<SiteId>,
}

impl Acceptance<'_> {
    /// The same for as long as its equipment and advisory are.
    pub fn id(&self) -> String {
        let Treat { device, advisory, .. } = &self.treatment.treat;
        let target = self.shared.map_or_else(|| device.to_string(), |row| row.id.clone());
        HEXLOWER.encode(&Sha256::digest(format!("{target}\0{advisory}"))[..12])
    }

    /// The change that ends it.
    pub fn end(&self) -> Intent {
        let treat = Treat { remedy: None, until: None, ..self.treatment.treat.clone() };
        match self.shared {
            None => Intent::Treat(treat),
            Some(Disposition { target, site, .. }) => Intent::Dispose(Box::new(Dispose {
                advisory: treat.advisory,
                target: target.clone(),
                site: site.clone(),
                remedy: None,
                until: None,
            })),
        }
    }
}

/// The sites that a saved view's query filters by.
pub(crate) fn named_sites(settings: &Settings) -> impl Iterator<Item = SiteId> {
    let pairs = url::form_urlencoded::parse(settings.query.as_bytes());
    let terms = stored_terms(settings.listing, &settings.query);
    let in_terms = terms
        .iter()
        .flat_map(|term| term.named(Type::Site))
        .filter(|site| !["none", "unknown"].contains(site));
    let in_terms = Vec::from_iter(in_terms.flat_map(|site| site.to_lowercase().parse()));
    pairs
        .filter(|(name, _)| name == "site")
        .filter_map(|(_, site)| site.parse().ok())
        .chain(in_terms)
}

impl View<'_> {
    /// Newest first. A caller who lacks some of an item's sites gets only its own units, and no notes.
    pub fn work_items(&self) -> impl Iterator<Item = Cow<'_, WorkItem>> {
        WorkItem::all(&self.state).rev().filter_map(|item| self.shown_work(item))
    }

    pub fn work_item(&self, number: u64) -> Option<Cow<'_, WorkItem>> {
        WorkItem::all(&self.state)
            .filter(|item| item.number == number)
            .find_map(|item| self.shown_work(item))
    }

    pub fn deadlines(&self) -> Result<Deadlines, Error> {
        Ok(self.document::<Deadlines>(Deadlines::KEY)?.map(|one| one.value).unwrap_or_default())
    }

    /// The open items that do an action's work at any of some sites. No site stands for all.
    pub fn work_of_action<'w>(
        &'w self,
        remedy: &'w Remedy,
        advisories: &'w [String],
        sites: &'w [SiteId],
    ) -> impl Iterator<Item = Cow<'w, WorkItem>> {
        let own = WorkItem::all(&self.state).filter(move |item| {
            item.closed_at.is_none()
                && is_for_action(&item.task, remedy, advisories)
                && is_at(item, sites)
        });
        own.filter_map(|item| self.shown_work(item))
    }

    /// The latest recent import or removal of an SBOM, VEX document or pack. Only the audit log has these times.
    pub(crate) fn latest_product_import(&self) -> Option<Timestamp> {
        let since = self.at().minus(RECENT);
        let mut recent =
            self.state.audit_entries(self.tenant(), None).take_while(|entry| entry.at > since);
        recent.find(|entry| matches!(entry.what.as_str(), "sbom" | "pack")).map(|entry| entry.at)
    }

    fn shown_work<'w>(&self, item: &'w WorkItem) -> Option<Cow<'w, WorkItem>> {
        if item.tenant != *self.tenant() {
            return None;
        } else if self.principal.sees_all_of(&item.task.sites) {
            return Some(Cow::Borrowed(item));
        }
        let is_own = |unit: &Unit| unit.site.as_ref().is_some_and(|site| self.principal.sees(site));
        item.units.iter().any(is_own).then(|| {
            let mut part = WorkItem { notes: Vec::new(), untracked: 0, ..item.clone() };
            part.units.retain(is_own);
            part.task.sites = self
                .principal
                .sites
                .iter()
                .flatten()
                .filter(|site| part.units.iter().any(|unit| unit.site.as_ref() == Some(site)))
                .cloned()
                .collect();
            if item.task.origin == Origin::Finding {
                "Respond to a finding".clone_into(&mut part.title);
            }
            Cow::Owned(part)
        })
    }

    /// The caller's own views and the shared ones whose owners see nothing that the caller does not, or everything.
    pub fn saved_views(&self) -> impl Iterator<Item = &SavedView> {
        SavedView::all(&self.state).filter(|view| {
            let (sites, principal) = (&view.settings.sites, self.principal);
            let is_for_others = named_sites(&view.settings).any(|site| !principal.sees(&site));
            let is_shared = view.settings.is_shared
                && (sites.is_empty() || sites.iter().any(|site| principal.sees(site)))
                && !is_for_others;
            view.tenant == *self.tenant() && (is_shared || self.manages(view))
        })
    }

    /// Refuses the query of a view or a group if it names an unknown site, or if an older node could not read it.
    pub fn check_storable(&self, listing: Listing, query: &str) -> Result<(), Error> {
        self.check_sites(&stored_terms(listing, query))?;
        let is_released = matches!(listing, Listing::Devices | Listing::Findings | Listing::Report)
            && url::form_urlencoded::parse(query.as_bytes())
                .all(|(name, _)| !matches!(&*name, "filter" | "group" | "tz"));
        if is_released { Ok(()) } else { self.check_stored_filters() }
    }

    pub fn check_stored_filters(&self) -> Result<(), Error> {
        self.needs_feature(Feature::StoredFilters).map_or(Ok(()), Err)
    }

    /// Whether a view notifies and does not know its present devices yet.
    pub fn lacks_baseline(&self, name: &str) -> bool {
        let saved = self.state.saved_view(self.tenant(), name);
        saved.is_some_and(|saved| saved.settings.notifies && saved.runs.members.is_none())
    }

    pub fn manages(&self, view: &SavedView) -> bool {
        (view.owner == self.principal.name || self.principal.roles.contains(&Role::Admin))
            && self.principal.sees_all_of(&view.settings.sites)
    }

    /// The sinks that share a site with the caller.
    pub fn usable_sinks(&self) -> impl Iterator<Item = &Sink> {
        Sink::all(&self.state).filter(|sink| {
            sink.tenant == *self.tenant()
                && sink
                    .settings
                    .filter
                    .sites
                    .as_ref()
                    .is_none_or(|sites| sites.iter().any(|site| self.principal.sees(site)))
        })
    }

    /// Newest first: the changes of which the caller may see everything.
    pub fn undoables(&self) -> impl Iterator<Item = &Undoable> {
        Undoable::all(&self.state).rev().filter(|change| {
            change.tenant == *self.tenant()
                && (self.principal.sites.is_none()
                    || change.labels.iter().all(|one| self.device(one.device).is_some())
                        && change.findings.iter().all(|one| self.owns_finding(one.finding)))
        })
    }

    /// By expiry, those without one last.
    pub fn acceptances(&self) -> Vec<Acceptance<'_>> {
        let counts = |one: &Treatment| {
            let is_recent = one
                .treat
                .until
                .is_some_and(|until| until <= self.at() && self.at().since(until) < EXPIRED_SHOWN);
            one.tenant == *self.tenant()
                && matches!(
                    one.treat.remedy,
                    Some(
                        device_dispositions::Remedy::Accepted
                            | device_dispositions::Remedy::Mitigated
                    )
                )
                && (is_recent || !self.state.has_lapsed(one))
        };
        let own = Treatment::all(&self.state).filter(|one| counts(one)).filter_map(|treatment| {
            let device = self.device(treatment.treat.device)?;
            let sites = device.sites.iter().map(|here| here.site.clone()).collect();
            Some(Acceptance {
                treatment,
                shared: None,
                scope: AcceptanceScope::Device,
                name: display_name(&device),
                sites,
            })
        });
        let shared =
            Disposition::all(&self.state).filter(|row| counts(&row.treatment)).filter_map(|row| {
                let (scope, name, is_visible) = match &row.target {
                    Target::Model(model) => (
                        AcceptanceScope::Model,
                        format!("{} {} {}", model.vendor, model.name, model.firmware)
                            .trim()
                            .to_owned(),
                        true,
                    ),
                    Target::Entry(id) => (
                        AcceptanceScope::Listed,
                        Unseen::reference_to(*id),
                        self.principal.sites.is_none(),
                    ),
                    _ => return None,
                };
                let is_visible =
                    row.site.as_ref().map_or(is_visible, |site| self.principal.sees(site));
                is_visible.then(|| Acceptance {
                    treatment: &row.treatment,
                    shared: Some(row),
                    scope,
                    name,
                    sites: row.site.iter().cloned().collect(),
                })
            });
        let mut all: Vec<_> = own.chain(shared).collect();
        all.sort_by_key(|one| {
            (
                one.treatment.treat.until.is_none(),
                one.treatment.treat.until,
                &one.treatment.treat.advisory,
            )
        });
        all
    }
}
