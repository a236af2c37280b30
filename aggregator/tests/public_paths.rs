//! Every public path of `wardmesh_aggregator` in the released versions. This file must keep compiling.
//!
//! Add a release's new paths, and never remove one.

#![allow(unused_imports, reason = "the imports are the test")]

use wardmesh_aggregator as _;
use wardmesh_aggregator::access::oidc::{Bearer as _, Oidc as _, OidcConfig as _};
use wardmesh_aggregator::access::tls::{Tls as _, TlsFiles as _};
use wardmesh_aggregator::access::{AdminToken as _, Reread as _, SignInSettings as _, draw as _};
use wardmesh_aggregator::aggregator::Aggregator as _;
use wardmesh_aggregator::analysis as _;
use wardmesh_aggregator::analysis::advisories::{
    Coverage as _, CsafError as _, coverage as _, read as _,
};
use wardmesh_aggregator::analysis::classify::catalogue::{
    Catalogue as _, Product as _, Vendor as _,
};
use wardmesh_aggregator::analysis::classify::{
    Answer as _, Basis as _, Category as _, ClassTraits as _, Classification as _, Fact as _,
    ImportedPack as _, Input as _, Knowledge as _, PACK_BYTES_MAX as _, PACKS_MAX as _,
    PackError as _, Service as _, Stored as _, classify as _,
};
use wardmesh_aggregator::analysis::exposures::{
    Advised as _, Catalogue as _, Catalogues as _, Counts as _, Exposure as _, Installed as _,
    InstalledCount as _, Matcher as _, Priority as _, Standing as _, Survey as _, Surveyed as _,
    Surveyor as _, Term as _,
};
use wardmesh_aggregator::analysis::feeds::{is_unrelated as _, read as _};
use wardmesh_aggregator::analysis::files::{
    FILE_BYTES_MAX as _, FileError as _, json as _, json_text as _, text as _,
};
use wardmesh_aggregator::analysis::indicators::{IndicatorList as _, Remarks as _};
use wardmesh_aggregator::analysis::profiling::{Library as _, Profiler as _, Work as _};
use wardmesh_aggregator::backend::NodeBackend as _;
use wardmesh_aggregator::backfill::Backfill as _;
use wardmesh_aggregator::backup::{
    Contents as _, archive_error as _, check as _, check_rollups as _, examine as _,
    has_rollups as _, open_archive as _, recover as _, restore as _, restore_with_archive as _,
    rollups_path as _, take_up as _,
};
use wardmesh_aggregator::cli::{Command as _, ConfigCommand as _, run as _, start as _};
use wardmesh_aggregator::config::{
    Config as _, DeliveryConfig as _, DiskConfig as _, EndpointConfig as _, Extras as _,
    HttpConfig as _, MetricsConfig as _, NodeConfig as _, RaftConfig as _, RetentionConfig as _,
    RollupsConfig as _,
};
use wardmesh_aggregator::correlate::reference::{EventRef as _, NotAnEventRef as _};
use wardmesh_aggregator::correlate::{
    Blindness as _, CAMPAIGN as _, CAMPAIGN_SITES_MIN as _, ClockFault as _, Clones as _,
    Conduct as _, Contest as _, DEVICES_MAX as _, ELSEWHERE as _, EventRef as _, Fork as _,
    INDICATOR_SEEN as _, Incident as _, Kin as _, NEWS as _, NOTICED as _, Named as _,
    NodeClock as _, Outage as _, REFERENCES_MAX as _, RULES as _, Rule as _, Severity as _,
    Shortage as _, Sighted as _, Spell as _, Spread as _, Stay as _, Stays as _, Subject as _,
    Verdict as _, Visit as _, Watch as _, is_about_each as _, is_act as _, is_noticed as _,
    noticed_at as _, of_hit_sites as _, overlap as _, reported_by as _,
};
use wardmesh_aggregator::export::Environment as _;
use wardmesh_aggregator::exposures::{
    Advised as _, Catalogue as _, Catalogues as _, Counts as _, Exposure as _, Installed as _,
    InstalledCount as _, Matcher as _, Priority as _, Standing as _, Survey as _, Surveyed as _,
    Surveyor as _, Term as _,
};
use wardmesh_aggregator::facets::{Facet as _, Facets as _, Narrowed as _};
#[cfg(feature = "testkit")]
use wardmesh_aggregator::fuzzing::{
    documents as _, headers as _, packs as _, phrases as _, stored as _, tables as _,
};
use wardmesh_aggregator::guides::{Guide as _, of as _};
use wardmesh_aggregator::history::History as _;
use wardmesh_aggregator::housekeeping::{Keeping as _, run as _};
use wardmesh_aggregator::http::backend::{
    Answered as _, Backend as _, Backup as _, ChangeFailure as _, ChangeFault as _, Check as _,
    ClusterStatus as _, Consistency as _, EventsError as _, Founded as _, Freshness as _,
    InitError as _, InitRequest as _, Member as _, MemberChange as _, MemberChanged as _,
    MemberRole as _, MemberStatus as _, ProposeError as _, ReadAt as _, ReadError as _,
    Reading as _,
};
use wardmesh_aggregator::http::{
    Backend as _, CONNECTIONS_MAX as _, DRAIN_WITHIN as _, HEAD_WITHIN as _, LocalApi as _,
    metrics_router as _, openapi_json as _, router as _, serve as _, waiting_router as _,
};
use wardmesh_aggregator::identities::Identities as _;
use wardmesh_aggregator::ingest::admission::{Admitted as _, Rejection as _, admit as _};
use wardmesh_aggregator::ingest::enrolment::Registrar as _;
use wardmesh_aggregator::ingest::session::serve as _;
use wardmesh_aggregator::ingest::{
    CONNECTIONS_PER_SENSOR_MAX as _, Ingest as _, Live as _, Registry as _, WINDOW as _,
};
use wardmesh_aggregator::listener::{ListenError as _, accept as _, bind as _, settings as _};
use wardmesh_aggregator::metrics::{
    Handshake as _, Metrics as _, RaftGauges as _, VolumeGauges as _,
};
use wardmesh_aggregator::offline::Offline as _;
use wardmesh_aggregator::outbound::{Trust as _, is_loopback as _};
use wardmesh_aggregator::packs::{
    Attribute as _, Class as _, Meaning as _, PACK as _, PRODUCTS as _, Pack as _, Proof as _,
    Registrant as _, VERSION as _, all as _, prove as _,
};
use wardmesh_aggregator::raft as _;
use wardmesh_aggregator::raft::clock::{
    CommandClock as _, Look as _, OFF_FOR as _, OFF_MAX as _, STEP_MAX as _,
};
use wardmesh_aggregator::raft::codec::{
    LOG_ID_LENGTH as _, Malformed as _, Reader as _, VOTE_LENGTH as _, payload as _,
    payload_bytes as _, put_bytes as _, put_entry as _, put_log_id as _, put_log_id_option as _,
    put_member as _, put_membership as _, put_meta as _, put_text as _, put_vote as _,
};
use wardmesh_aggregator::raft::consensus::{
    Change as _, ChangeError as _, Changed as _, Compaction as _, Consensus as _, Consistency as _,
    Counts as _, History as _, HistoryError as _, InitError as _, MemberStatus as _, Parts as _,
    ReadError as _, Role as _, Settings as _, StartError as _, Status as _, Timing as _,
    VolumeError as _, known_node as _,
};
use wardmesh_aggregator::raft::log_store::{
    Fatal as _, Flushes as _, LogStore as _, READ_BYTES_MAX as _, Stored as _, end_process as _,
};
use wardmesh_aggregator::raft::network::{
    APPEND_PATIENCE as _, CallError as _, Carrier as _, Network as _, Peer as _, PeerNetwork as _,
    Peers as _,
};
use wardmesh_aggregator::raft::proposer::{
    Answer as _, JOINED_BATCHES_MAX as _, JOINED_EVENTS_MAX as _, JOINED_LENGTH_MAX as _,
    JOINED_LENGTH_MIN as _, JOINED_RAW_MAX as _, LEADERLESS_PATIENCE as _, LINGER as _,
    OUTCOME_PATIENCE as _, PROPOSALS_IN_FLIGHT_MAX as _, QUEUE_LENGTH_MAX as _,
    RETRY_AFTER_CHANGE as _, RETRY_AFTER_DISK_FULL as _, RETRY_AFTER_NO_LEADER as _,
    RETRY_AFTER_OVERLOAD as _, Unavailable as _,
};
use wardmesh_aggregator::raft::refound::{begin as _, check_vacant as _};
use wardmesh_aggregator::raft::rpc::{
    APPEND_LENGTH_MAX as _, COMMAND_LENGTH_MAX as _, Change as _, ChangeError as _, Changed as _,
    Failure as _, HISTORY_BYTES_MAX as _, HISTORY_FILES_MAX as _, HistoryFile as _,
    HistoryName as _, NodeStatus as _, Probed as _, REPLY_LENGTH_MAX as _, REQUEST_LENGTH_MAX as _,
    Reply as _, Request as _, Role as _, Sender as _, SnapshotName as _, SnapshotOffer as _,
    Submitted as _, Unreadable as _, VERSION as _,
};
use wardmesh_aggregator::raft::runtime::{
    Random as _, Receiver as _, Runtime as _, Sender as _, Watch as _,
};
use wardmesh_aggregator::raft::salvage::salvage as _;
use wardmesh_aggregator::raft::server::{
    BindError as _, Refused as _, Serve as _, bind as _, run as _, settings as _,
};
use wardmesh_aggregator::raft::snapshot::{Incoming as _, SnapshotFile as _, Snapshots as _};
use wardmesh_aggregator::raft::state_machine::{
    Builder as _, Frozen as _, Machine as _, StateMachine as _,
};
use wardmesh_aggregator::raft::types::{
    Applied as _, Entry as _, LeaderId as _, LogId as _, Member as _, Membership as _,
    Payload as _, Raft as _, Snapshot as _, SnapshotMeta as _, StoredMembership as _,
    TypeConfig as _, Vote as _,
};
use wardmesh_aggregator::refusals::{Refusals as _, Refused as _};
use wardmesh_aggregator::replica::{Replica as _, Rows as _};
use wardmesh_aggregator::shares::{Share as _, Shares as _};
use wardmesh_aggregator::state::advisories::{
    ADVISORIES_MAX as _, AdvisedProduct as _, Advisory as _, ID_BYTES_MAX as _,
    NOTICE_BYTES_MAX as _, Notice as _, Published as _, TooMuch as _,
};
use wardmesh_aggregator::state::alerts::{
    Alert as _, AlertKey as _, Alerts as _, Endpoint as _, Facts as _,
};
use wardmesh_aggregator::state::announced::ExposureDelta as _;
use wardmesh_aggregator::state::assets::{
    ASSETS_MAX as _, ASSETS_PER_COMMAND_MAX as _, Asset as _, Listed as _, Listing as _,
};
use wardmesh_aggregator::state::audit::{BEGINNING as _, DEEDS_MAX as _, Deed as _};
use wardmesh_aggregator::state::bindings::{AddressTable as _, ENTRIES_PER_COMMAND_MAX as _};
use wardmesh_aggregator::state::changes::Transition as _;
use wardmesh_aggregator::state::command::{
    Action as _, Command as _, DefineSite as _, Enrol as _, NotACommand as _, OpenEpoch as _,
    ReportCertificate as _, ReportClock as _, ReportNode as _, Signed as _, Skip as _,
    Submission as _, UpdateFinding as _, newest_version as _,
};
use wardmesh_aggregator::state::contacts::{Contact as _, Team as _};
use wardmesh_aggregator::state::credentials::{
    CREDENTIALS_MAX as _, Credential as _, Grant as _, Role as _,
};
use wardmesh_aggregator::state::decisions::{
    Decision as _, Intent as _, Note as _, REASON_LENGTH_MAX as _,
};
use wardmesh_aggregator::state::dedup::{
    Epoch as _, Epochs as _, Mark as _, OPEN_EPOCHS_MAX as _, OlderImage as _, OpenEpoch as _,
    PAST_STARTS_MAX as _, PastStart as _, TOMBSTONES_MAX as _, WINDOW as _,
};
use wardmesh_aggregator::state::devices::{
    Address as _, Device as _, IPS_MAX as _, LATENESS as _, ROUTER_WINDOW as _, SERVICES_MAX as _,
    SITES_MAX as _, ServiceSeen as _, Story as _, VLANS_MAX as _,
};
use wardmesh_aggregator::state::digest::{DIGESTS_MAX as _, Digest as _};
use wardmesh_aggregator::state::dispositions::Dispose as _;
use wardmesh_aggregator::state::effects::{AppliedBatch as _, Effects as _};
use wardmesh_aggregator::state::enrolment::{
    Certification as _, GRACE as _, Invite as _, Redeem as _, Rekey as _, Token as _,
};
use wardmesh_aggregator::state::evidence::{
    Criticality as _, EVIDENCE_MAX as _, Evidence as _, Field as _, Lifecycle as _,
    VALUE_LENGTH_MAX as _, VALUES_PER_SOURCE_MAX as _, best_observed as _,
};
use wardmesh_aggregator::state::exploited::{EXPLOITED_MAX as _, Exploited as _};
use wardmesh_aggregator::state::feeds::{Check as _, Feed as _};
use wardmesh_aggregator::state::findings::{
    ASSIGNEE_LENGTH_MAX as _, Cause as _, EventRef as _, FINDINGS_MAX as _, Finding as _,
    NOTE_LENGTH_MAX as _, Severity as _, Status as _, TRIAGE_MAX as _, Triage as _,
};
use wardmesh_aggregator::state::firsts::{FIRSTS_MAX as _, First as _, Met as _};
use wardmesh_aggregator::state::history::Change as _;
use wardmesh_aggregator::state::hunts::{
    DEVICES_MAX as _, HITS_MAX as _, HUNTS_MAX as _, Hit as _, Hunt as _, INDICATORS_MAX as _,
    Progress as _, Quarry as _,
};
use wardmesh_aggregator::state::identity::Identity as _;
use wardmesh_aggregator::state::incidents::Incident as _;
use wardmesh_aggregator::state::kinds::{KINDS_MAX as _, Kind as _};
use wardmesh_aggregator::state::labels::{CategoryLabel as _, Label as _, Speaker as _};
use wardmesh_aggregator::state::lists::{Joins as _, ListChange as _};
use wardmesh_aggregator::state::makers::{BLOCKS_PER_COMMAND_MAX as _, Block as _, Blocks as _};
use wardmesh_aggregator::state::members::Role as _;
use wardmesh_aggregator::state::networks::{
    NETWORKS_MAX as _, Network as _, NetworkChange as _, SiteNetwork as _,
};
use wardmesh_aggregator::state::news::{LATENESS as _, LEARNING as _};
use wardmesh_aggregator::state::outages::SILENT_AFTER as _;
use wardmesh_aggregator::state::packs::{PACK_BYTES_MAX as _, PACKS_MAX as _, Pack as _};
use wardmesh_aggregator::state::parts::{Assembly as _, PARTS_MAX as _, Whole as _};
use wardmesh_aggregator::state::policies::{
    NAME_LENGTH_MAX as _, POLICIES_MAX as _, Policy as _, PolicySet as _,
};
use wardmesh_aggregator::state::presence::{
    Presence as _, SENSORS_PER_PRESENCE_MAX as _, VISIT_GAP as _, VISITS_MAX as _, Visit as _,
};
use wardmesh_aggregator::state::profile::Category as _;
use wardmesh_aggregator::state::protocol::ProtocolName as _;
use wardmesh_aggregator::state::publications::{ProductStatus as _, Publication as _};
use wardmesh_aggregator::state::recalls::Recall as _;
use wardmesh_aggregator::state::receipt::{
    Admitted as _, BatchReceipt as _, OpenedEpoch as _, Receipt as _, Watermark as _,
};
use wardmesh_aggregator::state::remote_access::{Vendor as _, VendorKey as _};
use wardmesh_aggregator::state::retired::RetiredNode as _;
use wardmesh_aggregator::state::sboms::Sbom as _;
use wardmesh_aggregator::state::scores::{SCORES_MAX as _, ScoredYear as _, Scores as _};
use wardmesh_aggregator::state::searches::{
    LIST_ENTRIES_MAX as _, NewSearch as _, SearchReport as _,
};
use wardmesh_aggregator::state::segmentation::{Drift as _, Exemption as _, PolicyChange as _};
use wardmesh_aggregator::state::sensors::{
    CLOCK_OFF_FOR as _, CLOCK_OFF_MAX as _, COVERAGE_MAX as _, Certification as _, ClockFault as _,
    Clones as _, Contest as _, Fork as _, HEALTH_COUNTERS_MAX as _, INTERFACES_MAX as _,
    Outage as _, REASONS_MAX as _, Seen as _, Sensor as _, TEXT_LENGTH_MAX as _,
};
use wardmesh_aggregator::state::sessions::Login as _;
use wardmesh_aggregator::state::settings::{
    Authorisation as _, HostRole as _, LearningPeriod as _,
};
use wardmesh_aggregator::state::sinks::{
    AddSink as _, Checkpoint as _, Format as _, SINKS_MAX as _, SinkType as _, Topic as _,
};
use wardmesh_aggregator::state::sites::Site as _;
use wardmesh_aggregator::state::snapshot::{
    Picture as _, SNAPSHOT_VERSION as _, SnapshotError as _,
};
use wardmesh_aggregator::state::source::{READINGS as _, Reading as _, Says as _, Source as _};
use wardmesh_aggregator::state::specimens::Specimen as _;
use wardmesh_aggregator::state::suppressions::{
    SUPPRESSIONS_MAX as _, Scope as _, Suppress as _, Suppression as _,
};
use wardmesh_aggregator::state::treatments::{
    Remedy as _, TREATMENTS_MAX as _, Treat as _, Treatment as _, Treatments as _,
};
use wardmesh_aggregator::state::verdicts::Verdicts as _;
use wardmesh_aggregator::state::{DEVICES_MAX as _, State as _};
use wardmesh_aggregator::store::archive::{
    Archive as _, ArchiveBackup as _, ArchiveFile as _, FILE_BYTES as _, FILE_EXCESS_BYTES as _,
    FileName as _, Retired as _,
};
use wardmesh_aggregator::store::rollups::Rollups as _;
use wardmesh_aggregator::store::{
    CommandLog as _, DeviceResolver as _, EVENTS_PER_PAGE_MAX as _, EventPage as _,
    EventQuery as _, EventRef as _, NotAnEventRef as _, Store as _, StoreError as _,
    StoredEvent as _,
};
