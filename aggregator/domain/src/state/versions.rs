//! Apply versions: which commands a cluster accepts, and the migrations from one version to the next.

use super::State;
use super::actor::{Handler, Scope};
use super::command::{Action, Command};
use super::effects::Effects;
use super::receipt::Receipt;

pub(super) const UPGRADE: Handler<u16> = Handler {
    apply: |_, _, _| Receipt::Accepted,
    audit: Some(|version| ("upgrade", "cluster".to_owned(), format!("apply version {version}"))),
    scope: |_| Scope::Tenant,
};

/// A behaviour of `apply`, or of the code that reads its state, from apply version 5 on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    /// Each simulation records whether its rules allow IGMP. At version 4, all do.
    RecordedIgmp,
    /// The calendar follows the wall clock in both directions, apart from the log's time.
    Calendar,
    /// A vendor's window may name an IANA time zone. An older build would take it as never open.
    ZonedWindows,
    /// An outage of sensors is one finding, and a repeated one stays open until they are steady.
    GroupedOutages,
    /// A host's units and further addresses get rows that the leader can separate.
    SharedAddresses,
    /// `new-device` covers medical devices and servers with a locally administered MAC address.
    NewLocalMacs,
    /// The leader weighs `new-service` and `new-outside-peer`, and an incident's severity and title follow its harm.
    WeighedHarm,
    /// Views and groups may store a `filter`, and a view may be of any list. Older nodes can read neither.
    StoredFilters,
    /// Connectors of ticket systems and threat feeds, and indicators with a valid period. Older nodes can read neither.
    FeedsAndTickets,
    /// An indicator that matches much of the fleet asks whether it is harmless, and raises no campaign.
    WidespreadIndicators,
    /// An indicator has a port, a confidence and further terms, which rate its finding. Older nodes cannot read them.
    IndicatorTerms,
    /// Sinks may have the topic `digest`. Older nodes cannot read it.
    DigestTopic,
    /// A high upload and a beacon make an incident even on one connection.
    TheftOnControlChannel,
    /// A scanned host's findings join the scan's incident only if they began after it.
    NewerThanScan,
    /// The rule `feeds-failing`.
    FailingFeeds,
    /// A sensor that hears only broadcasts is blind.
    BroadcastsAreNoSight,
    /// The faults that sensors find in their mirrors are kept.
    MirrorFaults,
    /// Stored filters may test the life support and criticality in effect. Older nodes would test the labels.
    FieldsInEffect,
    /// Networks have homes, and what several sensors see counts once by their totals, without a window.
    OneNetwork,
    /// A list's values leave with their entries, and a list retires a device that a person approved earlier.
    ValuesFollowLists,
    /// Each site's periods with data are kept, and a hunt tells a DNS answer from a contact.
    DataPeriods,
    /// Redundant routers, handovers of addresses and hosts with two interfaces are recognised.
    RedundantHosts,
    /// Events that a spool lost raise a finding, and a retired site's sensors still deliver their spools.
    SpoolsAccounted,
    /// A device in a guest network keeps none of the names that it asked for.
    GuestPrivacy,
    /// Paths page, a lone act with a harmless twin is a question, and a new sink gets the pending findings.
    Paging,
}

impl Feature {
    /// The apply version that introduced it.
    const fn since(self) -> u16 {
        match self {
            Self::Calendar
            | Self::RecordedIgmp
            | Self::ZonedWindows
            | Self::GroupedOutages
            | Self::SharedAddresses
            | Self::NewLocalMacs
            | Self::WeighedHarm
            | Self::FeedsAndTickets
            | Self::WidespreadIndicators
            | Self::StoredFilters => 5,
            Self::IndicatorTerms
            | Self::DigestTopic
            | Self::TheftOnControlChannel
            | Self::NewerThanScan
            | Self::FailingFeeds
            | Self::BroadcastsAreNoSight
            | Self::MirrorFaults
            | Self::FieldsInEffect => 6,
            Self::OneNetwork
            | Self::ValuesFollowLists
            | Self::DataPeriods
            | Self::SpoolsAccounted
            | Self::GuestPrivacy
            | Self::Paging
            | Self::RedundantHosts => 7,
        }
    }
}

impl State {
    /// Whether the cluster's apply version has a feature.
    pub const fn has(&self, feature: Feature) -> bool {
        self.core.version >= feature.since()
    }

    /// The refusal of an action that is newer than the cluster's apply version.
    ///
    /// Check this before proposing: a node of an older build stops at an entry that it cannot decode.
    pub fn needs_upgrade(&self, action: &Action) -> Option<Receipt> {
        self.needs_version(action.since())
    }

    /// The refusal of a request that needs a feature which the cluster's apply version lacks.
    pub fn needs_feature(&self, feature: Feature) -> Option<Receipt> {
        self.needs_version(feature.since())
    }

    fn needs_version(&self, needed: u16) -> Option<Receipt> {
        let current = self.core.version;
        (self.core.cluster.is_some() && needed > current).then(|| {
            Receipt::Refused(format!(
                "this request needs apply version {needed} and the cluster is at version {current}: \
                 update every node, then run 'wardmesh cluster upgrade'"
            ))
        })
    }

    /// Raises the apply version to that of a command and migrates the rows.
    pub(super) fn adopt_version(&mut self, command: &Command, effects: &mut Effects) {
        let (was_v1, was_v4) = (self.is_v1(), self.is_v4_or_later());
        let (implied_igmp, had_homes) = (self.implies_igmp(), self.has(Feature::OneNetwork));
        self.core.version = self.core.version.max(command.apply_version);
        if was_v1 && self.core.cluster.is_some() && !self.is_v1() {
            self.migrate_assets();
            self.drop_policy_tombstones();
            self.migrate_firsts();
            self.migrate_devices();
            self.migrate_incidents();
        }
        if implied_igmp && self.has(Feature::RecordedIgmp) {
            self.record_igmp();
        }
        if !was_v4 && self.tables.site_ends.len() > 0 {
            self.review_retired_sites(None, effects);
        }
        if !had_homes && self.has(Feature::OneNetwork) {
            self.windows.clear();
            self.migrate_whereabouts(effects);
            self.forget_all_guests_names();
        }
    }
}
