//! Intents: the changes that operators and the leader request, each with its author and reason.
//!
//! They are stored beside observed data, which never overwrites them. The log encodes them as rows are encoded.

mod declare;

use wardmesh_common::id::{DeviceId, SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

pub use super::actor::Note;
use super::actor::{Actor, Audit, Call, Handler, Scope};
use super::command::Action;
use super::detection::settings;
use super::detection::{alerts, classified, hunts, suppressions, update};
use super::detection::{announced, sinks};
use super::effects::Effects;
use super::inventory::{bindings, cmms, labels, merging, networks, oui, verdicts};
use super::receipt::Receipt;
use super::resources::{contacts, credentials, drills, packs, risk_history, segmentation, weights};
use super::sensing::{enrolment, retirement};
use super::storage::record::{Record, read_part, record};
pub use super::storage::text::REASON_LENGTH_MAX;
use super::vulnerabilities::{
    descriptions, device_dispositions, dispositions, epss, feeds, imports, publications, recalls,
    records, sboms,
};
use super::{Entry, State, versions};

/// One decision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// Whose data it is about.
    pub tenant: TenantId,
    /// Who decided.
    pub by: String,
    /// Why; empty where nobody said.
    pub reason: String,
    /// What.
    pub intent: Intent,
}

record!(Decision { tenant, by, reason, intent });

// Add an intent only if `apply` must read its data. All other data is a document.
declare::intents! {
    /// What people say of a device.
    1 => Label(labels::Label), since 1, labels::LABEL;
    /// Devices are one.
    2 => Merge(merging::Assembly), since 1, merging::MERGE;
    /// They are not.
    3 => Split(merging::Assembly), since 1, merging::SPLIT;
    /// What is done about a device that an advisory means.
    4 => Treat(device_dispositions::Treat), since 1, device_dispositions::TREAT;
    /// How likely vulnerabilities are to be used in attacks, by a list that somebody imported.
    5 => Score(epss::Scores), since 1, epss::SCORE;
    /// Some findings are not to be seen for a while.
    6 => Suppress(suppressions::Suppress), since 1, suppressions::SUPPRESS;
    /// They are, from now on; by the suppression's number.
    7 => Lift(u64), since 1, suppressions::LIFT;
    /// What devices of a kind may do.
    8 => Allow(super::resources::v1::policies::Policy), since 1, super::resources::v1::policies::SET;
    /// Signs of an attack are looked for.
    9 => Hunt(super::detection::v1::hunts::Quarry), since 1, super::detection::v1::hunts::START;
    /// How far that has come.
    10 => Report(super::detection::v1::hunts::Progress), since 1, super::detection::v1::hunts::REPORT;
    /// What a hospital's list of equipment says.
    11 => List(super::inventory::v1::assets::Listing), since 1, super::inventory::v1::assets::LIST;
    /// Whose blocks of addresses are, by a newer registry.
    12 => Register(Vec<oui::Block>), since 1, oui::REGISTER;
    /// All nodes run a build that knows this apply version: from now on it holds.
    13 => Upgrade(u16), since 1, versions::UPGRADE;
    /// Whoever has a token may come in.
    30 => Invite(enrolment::Invite), since 1, enrolment::INVITE;
    /// Nobody else may, by the token's number.
    31 => Withdraw(u64), since 1, enrolment::WITHDRAW;
    /// Somebody has a token.
    32 => Redeem(enrolment::Redeem), since 1, enrolment::REDEEM;
    /// A sensor has a new key.
    33 => Rekey(enrolment::Rekey), since 1, enrolment::REKEY;
    /// A sensor has to wait.
    34 => Quarantine(SensorId), since 1, enrolment::QUARANTINE;
    /// It need not any more.
    35 => Approve(SensorId), since 1, enrolment::APPROVE;
    /// Somebody gets a token.
    40 => Grant(credentials::Grant), since 1, credentials::GRANT;
    /// A token is good for nothing any more; by the credential's id.
    41 => Rescind(u64), since 1, credentials::RESCIND;
    /// A token was used.
    42 => Use(u64), since 1, credentials::USE;
    /// What is not agreed on in this log, or was refused, is remembered in it.
    43 => Note(Note), since 1, NOTE;
    /// Starts a browser session.
    170 => SignIn(super::resources::sessions::Login), since 2, super::resources::sessions::SIGN_IN;
    /// Ends a browser session, by ID.
    171 => SignOut(u64), since 2, super::resources::sessions::SIGN_OUT;
    /// Sets and removes site networks.
    60 => ChangeNetworks(networks::NetworkChange), since 2, networks::CHANGE;
    /// Binds IP addresses to MAC addresses from an ARP or lease table.
    61 => BindAddresses(bindings::AddressTable), since 2, bindings::IMPORT;
    /// Sets the learning period of one site or of all.
    110 => SetLearningPeriod(settings::LearningPeriod), since 2, settings::SET_LEARNING;
    /// Authorises a scanner or server.
    111 => AuthoriseHost(settings::Authorisation), since 2, settings::AUTHORISE;
    /// Revokes such an authorisation.
    112 => RevokeHost(settings::Authorisation), since 2, settings::REVOKE;
    /// Sets or clears a site's end date.
    113 => SetSiteEnd((SiteId, Option<Timestamp>)), since 2, retirement::SET_END;
    /// Retires a site.
    114 => RetireSite(SiteId), since 2, retirement::RETIRE;
    /// Reopens a retired site.
    115 => ReopenSite(SiteId), since 2, retirement::REOPEN;
    /// A leader task raises and clears findings.
    100 => Alerts(alerts::Alerts), since 2, alerts::REPORT;
    /// Changes the status, assignee or notes of several findings.
    101 => Triage(update::Triage), since 2, update::TRIAGE;
    /// Sets and removes entries of an equipment list.
    70 => ChangeList(cmms::ListChange), since 2, cmms::CHANGE;
    /// The leader links entries to devices that appeared after the import.
    71 => JoinEntries(cmms::Joins), since 2, cmms::JOIN;
    /// Records a check of a vulnerability feed.
    72 => CheckFeed(feeds::Check), since 2, feeds::CHECK;
    /// Imports a CSAF document, unless a newer revision is stored.
    80 => PublishAdvisory(Box<publications::Publication>), since 2, publications::PUBLISH;
    /// Attaches an SBOM or VEX statements to a model.
    81 => AttachSbom(Box<sboms::Sbom>), since 2, sboms::ATTACH;
    /// Removes an SBOM and its VEX statements, by ID.
    82 => RemoveSbom(String), since 2, sboms::REMOVE;
    /// Adds or updates FDA recalls.
    83 => ImportRecalls(Vec<recalls::Recall>), since 2, recalls::IMPORT;
    /// Sets or clears the disposition of a model or a CMMS entry.
    84 => Dispose(Box<dispositions::Dispose>), since 2, dispositions::DISPOSE;
    /// Approves a vendor's remote access.
    130 => ApproveVendor(super::resources::remote_access::Vendor), since 2, super::resources::remote_access::APPROVE;
    /// Ends that approval.
    131 => RemoveVendor(super::resources::remote_access::VendorKey), since 2, super::resources::remote_access::REMOVE;
    /// Sets or resets weights of the risk score.
    90 => ChangeWeights(weights::WeightChange), since 2, weights::CHANGE;
    /// Replaces a site's contacts.
    180 => SetContacts(contacts::ContactList), since 2, contacts::SET;
    /// The leader records today's point of the risk trend.
    181 => RecordRisk(risk_history::Measurement), since 2, risk_history::RECORD;
    /// Starts a drill.
    182 => StartDrill(drills::DrillStart), since 2, drills::START;
    /// Starts a hunt, lookup or watch.
    102 => StartSearch(hunts::NewSearch), since 2, hunts::START;
    /// A node reports a hunt's hits.
    103 => ReportSearch(hunts::SearchReport), since 2, hunts::REPORT;
    /// Ends a watch, by the hunt's id.
    104 => StopWatch(u64), since 2, hunts::STOP;
    /// The leader commits the classifications of devices.
    50 => Classify(verdicts::Verdicts), since 2, classified::COMMIT;
    /// Imports or replaces a fingerprint pack.
    51 => ImportPack(packs::Pack), since 2, packs::IMPORT;
    /// Removes a fingerprint pack, by name.
    52 => RemovePack(String), since 2, packs::REMOVE;
    /// Saves, simulates, approves, confirms, withdraws or removes a segmentation policy.
    140 => ChangePolicy(segmentation::PolicyChange), since 2, segmentation::CHANGE;
    /// The leader reports that deployed rules have drifted.
    141 => ReportDrift(segmentation::Drift), since 2, segmentation::DRIFT;
    /// Changes a site's do-not-block list.
    142 => Exempt(segmentation::Exemption), since 2, segmentation::EXEMPT;
    /// Adds or replaces a sink.
    120 => AddSink(Box<sinks::AddSink>), since 2, sinks::ADD;
    /// Removes a sink, by name.
    121 => RemoveSink(String), since 2, sinks::REMOVE;
    /// The leader commits the progress of sinks.
    122 => CheckpointSinks(sinks::Checkpoint), since 2, sinks::CHECKPOINT;
    /// The leader has shipped a span of events to ClickHouse.
    190 => RecordShipped(super::resources::shipped::Span), since 2, super::resources::shipped::RECORD;
    /// The spans through this log index are older than the retention period.
    191 => ExpireShipped(u64), since 2, super::resources::shipped::EXPIRE;
    /// The leader commits the exposures that began or ended.
    123 => AnnounceExposures(announced::ExposureDelta), since 2, announced::ANNOUNCE;
    /// Sets or removes a device's category, with other labels.
    53 => Categorise(labels::CategoryLabel), since 2, labels::CATEGORISE;
    /// Answers a step of a drill.
    183 => DrillAnswer(drills::DrillAnswer), since 2, drills::ANSWER;
    /// Adds or updates CVE records.
    85 => StoreRecords(Vec<records::CveRecord>), since 3, records::STORE;
    /// Adds products to the list that filters imports of CVE records.
    86 => WatchProducts(Vec<String>), since 3, imports::WATCH;
    /// Records that a file of a feed was imported in full.
    87 => RecordFeedPart(imports::PartImport), since 3, imports::RECORD;
    /// Records the progress of a feed's update.
    88 => UpdateFeed(feeds::Progress), since 3, feeds::UPDATE;
    /// Imports a CSAF document with its descriptions, unless a newer revision is stored.
    89 => PublishDescribed(Box<(publications::Publication, descriptions::Descriptions)>), since 3, descriptions::PUBLISH;
    /// Creates, renews or removes a device group.
    143 => ChangeGroup(segmentation::GroupChange), since 3, segmentation::CHANGE_GROUP;
    /// Records a device group's members, or a fetch of it.
    144 => UpdateGroup(segmentation::GroupUpdate), since 3, segmentation::UPDATE_GROUP;
    /// Records the format of a deployment, and the attacks that it leaves open.
    145 => DescribeDeployment(segmentation::Enforcement), since 3, segmentation::DESCRIBE;
    /// Marks the behaviour in a finding as expected for its source and targets.
    146 => ExpectBehaviour((wardmesh_common::id::SiteId, wardmesh_common::id::FindingId)), since 3, super::detection::expectations::EXPECT;
    /// Withdraws the expectations of one decision.
    147 => WithdrawExpectation((wardmesh_common::id::SiteId, u64)), since 3, super::detection::expectations::WITHDRAW;
    /// Sets or removes a site's link into its packet store.
    148 => SetPacketLink((wardmesh_common::id::SiteId, Option<String>)), since 3, super::detection::packet_links::SET;
    /// Imports rows of switches' MAC address tables.
    149 => ImportPorts(super::inventory::attachments::PortTable), since 3, super::inventory::attachments::IMPORT;
    /// Sets or removes the location of a switch or an access point.
    150 => LocateSwitch((wardmesh_common::id::SiteId, (String, String))), since 3, super::inventory::switches::LOCATE;
    /// Changes a device's notes, tags and custom fields.
    151 => Annotate(super::inventory::annotations::AnnotationChange), since 3, super::inventory::annotations::ANNOTATE;
    /// Replaces the tags and custom fields of rows of equipment lists.
    152 => ListValues(Vec<(String, super::inventory::annotations::Values)>), since 3, super::inventory::annotations::LIST;
    /// Adds a custom field, or changes its choices.
    153 => DefineField(super::inventory::annotations::CustomField), since 3, super::inventory::annotations::DEFINE;
    /// Removes a custom field and its values.
    154 => RemoveField(String), since 3, super::inventory::annotations::REMOVE_FIELD;
    /// Adds or replaces a label rule.
    155 => SetLabelRule(super::inventory::annotations::LabelRule), since 3, super::inventory::annotations::SET_RULE;
    /// Removes a label rule.
    156 => RemoveLabelRule(String), since 3, super::inventory::annotations::REMOVE_RULE;
    /// Adds or replaces a connector.
    157 => AddConnector((Box<super::resources::connectors::Settings>, bool)), since 3, super::resources::connectors::ADD;
    /// Removes a connector.
    158 => RemoveConnector(String), since 3, super::resources::connectors::REMOVE;
    /// Makes a connector's sync due.
    159 => RequestSync((String, bool)), since 3, super::resources::connectors::REQUEST;
    /// Records the end of a sync.
    160 => EndSync(super::resources::connectors::Synced), since 3, super::resources::connectors::SYNCED;
    /// Sends notifications that have not been sent yet.
    161 => Remind(Vec<((String, wardmesh_common::time::Timestamp), super::detection::notices::Notice)>), since 3, super::detection::notices::REMIND;
    /// Resolves findings with a verdict.
    162 => Conclude((super::detection::findings::Triage, super::detection::handling::Verdict)), since 3, super::detection::handling::CONCLUDE;
    /// Creates a work item.
    163 => CreateWork(Box<super::detection::work::NewWork>), since 3, super::detection::work::CREATE;
    /// Changes a work item or its units.
    164 => ChangeWork(Box<super::detection::work::WorkChange>), since 3, super::detection::work::CHANGE;
    /// Records what the network shows of a work item's units.
    165 => TrackWork(super::detection::work::Tracked), since 3, super::detection::work::TRACK;
    /// Saves a view.
    166 => SaveView(Box<super::detection::views::Settings>), since 3, super::detection::views::SAVE;
    /// Removes a view.
    167 => RemoveView((String, Vec<wardmesh_common::id::SiteId>)), since 3, super::detection::views::REMOVE;
    /// Records and sends a view's deliveries.
    168 => DeliverView(Box<super::detection::views::Delivery>), since 3, super::detection::views::DELIVER;
    /// Labels several devices.
    169 => LabelMany((Vec<DeviceId>, Vec<(super::inventory::evidence::Field, String)>)), since 3, super::detection::undo::LABEL_MANY;
    /// Restores the values that a change replaced.
    172 => Undo((u64, Vec<wardmesh_common::id::SiteId>)), since 3, super::detection::undo::UNDO;
    /// Records the counts behind the sites' rates.
    173 => RecordRates(Vec<(wardmesh_common::id::SiteId, super::resources::site_rates::SiteCounts)>), since 3, super::resources::site_rates::RECORD;
    /// Puts and deletes documents of any kinds.
    200 => WriteDocuments(super::resources::documents::Batch), since 4, super::resources::documents::WRITE;
    /// Commits classifications with the observations that they set aside.
    201 => Believe(super::inventory::belief::Beliefs), since 4, super::detection::classified::BELIEVE;
    /// Merges and splits rows, as the leader proposes.
    202 => Regroup(Vec<super::inventory::links::Regrouping>), since 4, super::inventory::links::REGROUP;
    /// Suppresses findings from a later time, or for a group of hosts or a destination.
    203 => SuppressWithTerms((super::detection::suppressions::Suppress, super::detection::suppression_terms::Terms)), since 4, super::detection::suppression_terms::SUPPRESS;
    /// Counts the occasions on which the leader's rules met exceptions.
    204 => CountExceptions(Vec<super::detection::exceptions::Applied>), since 4, super::detection::exceptions::COUNT;
    /// The leader sets the calendar to its wall clock.
    220 => SetCalendar(Timestamp), since 5, super::calendar::SET;
    /// Separates and joins the rows behind shared addresses, as the leader proposes.
    230 => Rearrange(Vec<super::inventory::sharing::Rearrangement>), since 5, super::inventory::sharing::REARRANGE;
    /// Changes the indicators of a feed's watch.
    240 => ReviseSearch(hunts::ListRevision), since 5, hunts::REVISE;
    /// Removes the devices of an excluded network.
    241 => RemoveDevices(super::inventory::removal::Removal), since 6, super::inventory::removal::REMOVE;
    /// What the leader has learned about the networks that several sensors see.
    242 => LearnHomes(super::inventory::homes::Learned), since 7, super::inventory::homes::LEARN;
    /// Approves a policy at a site without a second person.
    243 => ApproveAlone(segmentation::SoleApproval), since 7, segmentation::APPROVE_ALONE;
    /// A note that needs apply version 3.
    #[cfg(test)]
    255 => TestNote(Note), since 3, NOTE;
}

const NOTE: Handler<Note> = Handler {
    apply: |_, _, _| Receipt::Accepted,
    audit: Some(|note| (&note.what, note.about.clone(), note.detail.clone())),
    scope: |_| Scope::Tenant,
};

impl Intent {
    /// The action by which the cluster itself commits this intent, without an author.
    #[must_use]
    pub fn into_action(self, tenant: TenantId) -> Action {
        Action::Decide(Decision { tenant, by: String::new(), reason: String::new(), intent: self })
    }

    /// The devices that it names.
    #[must_use]
    pub fn devices(&self) -> Vec<DeviceId> {
        match self.scope() {
            Scope::Devices(devices) => devices,
            Scope::Tenant | Scope::Sites(_) => Vec::new(),
        }
    }
}

impl alerts::Alerts {
    /// The unaudited action that commits these alerts.
    #[must_use]
    pub fn into_action(self, tenant: TenantId) -> Action {
        Intent::Alerts(self).into_action(tenant)
    }
}

impl State {
    /// Applies a decision and records it in the audit log.
    pub(super) fn decide(
        &mut self,
        entry: &mut Entry,
        decision: &Decision,
        effects: &mut Effects,
    ) -> Receipt {
        let Decision { tenant, by, reason, intent } = decision;
        let receipt =
            intent.apply(self, &mut Call { actor: Actor { tenant, by, reason }, entry, effects });
        if matches!(receipt, Receipt::Accepted | Receipt::Updated { .. } | Receipt::Admitted(_))
            && let Some(audit) = intent.audit()
        {
            self.keep(tenant, &intent.devices());
            self.scratch.sites = self.sites_in(tenant, intent.scope());
            self.append_audit(entry.at, (tenant, by, reason), audit);
        }
        receipt
    }
}
