//! The list of the state's tables, in snapshot order. The `tables!` macro generates the operations
//! that cover all of them: cloning, hashing, writing and reading.
//!
//! A snapshot holds a table only from the apply version that introduced it, and an empty table adds
//! nothing to the digest. A cluster that has not been upgraded therefore writes the released bytes.
//! New tables go last.

use std::io::{Read, Write};
use std::ops::Bound;

use wardmesh_common::map::HashKey;

use super::State;
use super::audit::AuditEntry;
use super::detection::announced::Announced;
use super::detection::baseline::{Candidate, Familiar};
use super::detection::campaigns::DueCampaign;
use super::detection::changes::Change;
use super::detection::context::Context;
use super::detection::finding_devices::Member;
use super::detection::findings::Finding;
use super::detection::hunts::{Search, SearchHit, SearchList};
use super::detection::notes::Thread;
use super::detection::peer_groups::Kind;
use super::detection::retired_nodes::RetiredNode;
use super::detection::settings::DetectionSettings;
use super::detection::sinks::Sink;
use super::detection::suppressions::Suppression;
use super::detection::v1::firsts::First;
use super::detection::v1::hunts::Hunt;
use super::detection::v1::incidents::Incident;
use super::inventory::aliases::Alias;
use super::inventory::assets::Asset;
use super::inventory::bindings::Binding;
use super::inventory::cmms::{List, ListEntry, ListedDevice};
use super::inventory::devices::Device;
use super::inventory::merging::Whole;
use super::inventory::networks::SiteNetwork;
use super::inventory::oui::Blocks;
use super::inventory::serial_matches::Specimen;
use super::pipeline::roaming::Whereabouts;
use super::resources::contacts::SiteContacts;
use super::resources::credentials::Credential;
use super::resources::drills::Drill;
use super::resources::packs::StoredPack;
use super::resources::risk_history::RiskHistory;
use super::resources::segmentation::{
    DeviceGroup, ExemptHosts, Revision, Rollout, StoredEnforcement,
};
use super::resources::v1::policies::PolicySet;
use super::resources::weights::RiskWeights;
use super::sensing::dedup::PastStart;
use super::sensing::enrolment::Token;
use super::sensing::retirement::SiteEnd;
use super::sensing::sensors::Sensor;
use super::sensing::sites::Site;
use super::storage::section::{SnapshotError, read_table, write_table};
use super::storage::table::{Entity, Table};
use super::vulnerabilities::advisories::Advisory;
use super::vulnerabilities::descriptions::StoredDescriptions;
use super::vulnerabilities::device_dispositions::Treatment;
use super::vulnerabilities::dispositions::Disposition;
use super::vulnerabilities::epss::ScoredYear;
use super::vulnerabilities::feeds::{Backlog, FeedPosition};
use super::vulnerabilities::imports::{FilteredYear, StoredPart, Watched};
use super::vulnerabilities::kev::Exploited;
use super::vulnerabilities::publications::AdvisoryDetails;
use super::vulnerabilities::recalls::StoredRecall;
use super::vulnerabilities::records::StoredRecord;
use super::vulnerabilities::sboms::StoredSbom;

/// A row type that has a table.
///
/// The `tables!` macro implements this trait for every listed type; do not implement it by hand.
///
/// ```
/// use wardmesh_domain::state::sensing::sites::Site;
/// use wardmesh_domain::state::{State, Stored};
///
/// let state = State::new();
/// assert_eq!(<Site as Stored>::all(&state).count(), 0);
/// ```
pub trait Stored: 'static {
    /// The rows of all tenants in key order.
    fn all(state: &State) -> impl DoubleEndedIterator<Item = &Self>;
}

macro_rules! tables {
    ($($(#[$about:meta])* $name:ident: $entity:ty, $title:literal, since $since:literal;)*) => {
        /// All replicated tables.
        #[derive(Debug)]
        pub(super) struct Tables { $($(#[$about])* pub(super) $name: Table<$entity>,)* }

        // A derived `clone` is inline, so each crate that copies the state would compile it again.
        impl Clone for Tables {
            #[inline(never)]
            fn clone(&self) -> Self {
                Self { $($name: self.$name.clone(),)* }
            }
        }

        impl Tables {
            pub(super) fn new(key: HashKey) -> Self {
                Self { $($name: Table::new(key),)* }
            }

            /// Ends the current command in every table.
            pub(super) fn close_command(&mut self) {
                $(self.$name.close_command();)*
            }

            /// Rehashes stale rows. `most` gives the limit for each table, by its entity's `KIND`.
            pub(super) fn settle(&mut self, most: impl Fn(u8) -> usize, row: &mut Vec<u8>) {
                $(self.$name.settle(most(<$entity as Entity>::KIND), row);)*
            }

            /// The wrapping sum of all stored row hashes. A stale row contributes its previous
            /// hash.
            pub(super) fn settled_sum(&self) -> u64 {
                0_u64$(.wrapping_add(self.$name.settled_sum()))*
            }

            /// The wrapping sum of all rows' current hashes.
            pub(super) fn sum(&self) -> u64 {
                0_u64$(.wrapping_add(self.$name.sum()))*
            }

            /// Recomputes `sum` by hashing every row.
            #[cfg(test)]
            pub(super) fn sum_from_scratch(&self) -> u64 {
                0_u64$(.wrapping_add(self.$name.sum_from_scratch()))*
            }

            pub(super) fn write(&self, version: u16, to: &mut dyn Write, row: &mut Vec<u8>) -> std::io::Result<()> {
                $(if version >= $since {
                    write_table(to, &self.$name, row)?;
                })*
                Ok(())
            }

            pub(super) fn read(
                version: u16,
                from: &mut dyn Read,
                key: HashKey,
                row: &mut Vec<u8>,
            ) -> Result<Self, SnapshotError> {
                Ok(Self { $($name: match version >= $since {
                    true => read_table(from, key, $title, row)?,
                    false => Table::new(key),
                },)* })
            }
        }

        $(impl Stored for $entity {
            fn all(state: &State) -> impl DoubleEndedIterator<Item = &Self> {
                state.tables.$name.range((Bound::Unbounded, Bound::Unbounded))
            }
        })*
    };
}

tables! {
    sites: Site, "sites", since 1;
    sensors: Sensor, "sensors", since 1;
    devices: Device, "devices", since 1;
    findings: Finding, "findings", since 1;
    /// Nodes whose ids are never used again.
    retired: RetiredNode, "retired nodes", since 1;
    /// Closed sensor epochs that no longer fit in their sensor's row.
    past: PastStart, "past starts", since 1;
    /// Security advisories.
    advisories: Advisory, "advisories", since 1;
    /// Known exploited vulnerabilities (KEV), one row per tenant.
    exploited: Exploited, "exploited vulnerabilities", since 1;
    /// Sensors' signals, as apply version 1 stores them.
    incidents: Incident, "incidents", since 1;
    /// The audit log.
    deeds: AuditEntry, "changes by people", since 1;
    /// Merged devices and their members.
    wholes: Whole, "devices with parts", since 1;
    /// Dispositions of exposures on individual devices.
    treatments: Treatment, "decisions about exposures", since 1;
    /// Peer groups: devices of one vendor, model and firmware, as counted by the periodic sweep.
    kinds: Kind, "kinds of devices", since 1;
    /// The first-seen contacts of fixed-function devices, as apply version 1 stores them.
    firsts: First, "first times", since 1;
    /// Operators' rules for suppressing findings.
    suppressions: Suppression, "suppressions", since 1;
    /// Segmentation policies, as apply version 1 stores them.
    policies: PolicySet, "policies", since 1;
    /// Hunts for indicators of compromise, as apply version 1 stores them.
    hunts: Hunt, "hunts", since 1;
    /// Equipment list entries, as apply version 1 stores them.
    assets: Asset, "listed equipment", since 1;
    /// Exploit probabilities (EPSS scores).
    scored: ScoredYear, "scores of vulnerabilities", since 1;
    /// Imported IEEE OUI registries, which map MAC address blocks to vendors.
    makers: Blocks, "blocks of addresses", since 1;
    /// Serial numbers and the devices that report them.
    specimens: Specimen, "serial numbers", since 1;
    /// Sensor enrolment tokens.
    tokens: Token, "enrolment tokens", since 1;
    /// API credentials.
    credentials: Credential, "credentials", since 1;
    networks: SiteNetwork, "site networks", since 2;
    bindings: Binding, "address bindings", since 2;
    aliases: Alias, "aliases", since 2;
    detection_settings: DetectionSettings, "detection settings", since 2;
    baseline: Familiar, "baseline", since 2;
    candidates: Candidate, "baseline candidates", since 2;
    site_ends: SiteEnd, "site ends", since 2;
    sessions: super::resources::sessions::Session, "sessions", since 2;
    policy_revisions: Revision, "policy revisions", since 2;
    rollouts: Rollout, "policy rollouts", since 2;
    exempt_hosts: ExemptHosts, "do-not-block lists", since 2;
    changes: Change, "change feed", since 2;
    announced: Announced, "announced exposures", since 2;
    sinks: Sink, "sinks", since 2;
    shipped: super::resources::shipped::Span, "shipped spans", since 2;
    finding_contexts: Context, "finding contexts", since 2;
    finding_members: Member, "devices of findings", since 2;
    finding_threads: Thread, "finding notes", since 2;
    advisory_details: AdvisoryDetails, "advisory details", since 2;
    sboms: StoredSbom, "SBOMs", since 2;
    recalls: StoredRecall, "recalls", since 2;
    dispositions: Disposition, "shared dispositions", since 2;
    searches: Search, "searches", since 2;
    search_lists: SearchList, "indicator lists", since 2;
    search_hits: SearchHit, "indicator hits", since 2;
    /// Imported fingerprint packs.
    packs: StoredPack, "packs", since 2;
    lists: List, "equipment lists", since 2;
    list_entries: ListEntry, "equipment list entries", since 2;
    listed_devices: ListedDevice, "listed devices", since 2;
    feeds: FeedPosition, "feed positions", since 2;
    vendor_approvals: super::resources::remote_access::VendorApproval, "vendor approvals", since 2;
    weights: RiskWeights, "risk weights", since 2;
    contacts: SiteContacts, "site contacts", since 2;
    risk_history: RiskHistory, "risk history", since 2;
    drills: Drill, "drills", since 2;
    due_campaigns: DueCampaign, "due campaigns", since 2;
    records: StoredRecord, "CVE records", since 3;
    watched: Watched, "watched products", since 3;
    feed_parts: StoredPart, "imported feed files", since 3;
    filtered_cves: FilteredYear, "filtered CVEs", since 3;
    feed_backlogs: Backlog, "feed backlogs", since 3;
    descriptions: StoredDescriptions, "advisory descriptions", since 3;
    device_groups: DeviceGroup, "device groups", since 3;
    enforcements: StoredEnforcement, "deployed formats", since 3;
    whereabouts: Whereabouts, "hosts of units", since 3;
    baseline_ends: super::detection::learning::BaselineEnd, "ends of baselines", since 3;
    expectations: super::detection::expectations::Expectation, "expected behaviours", since 3;
    packet_links: super::detection::packet_links::PacketLink, "packet links", since 3;
    incident_links: super::detection::intrusions::IncidentLink, "findings of incidents", since 3;
    stations: super::inventory::attachments::Station, "attachments", since 3;
    polls: super::inventory::switches::Poll, "polled switches", since 3;
    switch_locations: super::inventory::switches::SwitchLocation, "switch locations", since 3;
    annotations: super::inventory::annotations::Annotation, "annotations", since 3;
    listed_values: super::inventory::annotations::ListedValues, "listed values", since 3;
    custom_fields: super::inventory::annotations::CustomField, "custom fields", since 3;
    label_rules: super::inventory::annotations::LabelRule, "label rules", since 3;
    connectors: super::resources::connectors::Connector, "connectors", since 3;
    reminders: super::detection::notices::Reminder, "reminders", since 3;
    handlings: super::detection::handling::Handling, "verdicts of findings", since 3;
    work_items: super::detection::work::WorkItem, "work items", since 3;
    saved_views: super::detection::views::SavedView, "saved views", since 3;
    undoables: super::detection::undo::Undoable, "changes that can be undone", since 3;
    site_rates: super::resources::site_rates::SiteRates, "site rates", since 3;
    documents: super::resources::documents::Document, "documents", since 4;
    suppression_terms: super::detection::suppression_terms::SuppressionTerms, "terms of suppressions", since 4;
    exception_counts: super::detection::exceptions::ExceptionCount, "counts of exceptions", since 4;
    provenances: super::audit::Provenance, "credentials of audit entries", since 4;
    calendar: super::calendar::Calendar, "calendar", since 5;
    lifetimes: super::calendar::Lifetime, "lifetimes", since 5;
    mirrors: super::sensing::mirrors::Mirror, "faults of mirrors", since 6;
    removed_networks: super::inventory::removal::RemovedNetwork, "removed networks", since 6;
    homes: super::inventory::homes::Home, "homes of networks", since 7;
    divisions: super::inventory::homes::Division, "divided traffic", since 7;
    copies: super::inventory::copies::FoldedCopy, "folded copies", since 7;
    site_periods: super::sensing::periods::SitePeriods, "periods with data", since 7;
    /// The sensors of retired sites that may still deliver their spools.
    draining: super::sensing::draining::Draining, "draining sensors", since 7;
}
