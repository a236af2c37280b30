//! One notification with everything that a format needs. Its serialisation is the `json` format.

use std::ops::RangeInclusive;

use data_encoding::HEXLOWER;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use url::form_urlencoded::byte_serialize;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_detection::findings::{self, FindingFacts, Host};
use wardmesh_detection::guides;
use wardmesh_domain::documents::{Deadlines, Person, find};
use wardmesh_domain::state::State;
use wardmesh_domain::state::audit::AuditEntry;
use wardmesh_domain::state::detection::announced::{NewExposure, Unit};
use wardmesh_domain::state::detection::changes::{Change, FindingChange, Transition};
use wardmesh_domain::state::detection::findings::{Finding, Severity, Status};
use wardmesh_domain::state::detection::incident_title::is_merge_reason;
use wardmesh_domain::state::detection::notices::{Notice, Occasion};
use wardmesh_domain::state::detection::steps::CHANGE;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_vulnerabilities::exposures::Urgency;

use super::exposures::split_remedy;
use super::feed::Reader;

const DEVICE_IN_USE: &str = "Do not patch, restart, scan or disconnect a medical device without clinical approval: it may be treating a patient.";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Finding(Transition),
    Exposure,
    Audit,
    /// The number of missed changes.
    Gap(u64),
    Test,
    Heartbeat,
    Notice(Occasion),
}

impl Kind {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Finding(transition) => transition.as_str(),
            Self::Exposure => "exposure.created",
            Self::Audit => "audit.recorded",
            Self::Gap(_) => "gap",
            Self::Test => "test",
            Self::Heartbeat => "heartbeat",
            Self::Notice(occasion) => occasion.as_str(),
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct Message {
    /// The same in every delivery of this message.
    pub key: String,
    pub sequence: u64,
    #[serde(rename = "type", serialize_with = "kind")]
    pub kind: Kind,
    #[serde(rename = "timestamp", serialize_with = "time")]
    pub(crate) at: Timestamp,
    pub(crate) tenant: String,
    /// The finding's ID, or else the key.
    pub(crate) id: String,
    pub(crate) rule: String,
    #[serde(serialize_with = "severity")]
    pub(crate) severity: Severity,
    #[serde(serialize_with = "status")]
    pub(crate) status: Option<Status>,
    pub(crate) title: String,
    /// The title for mail and chat, if it differs.
    #[serde(skip)]
    pub(crate) heading: Option<String>,
    pub(crate) sites: Vec<String>,
    /// The severity and sites of the finding's previous message, if they differ.
    #[serde(skip)]
    pub(crate) former: Option<(Severity, Vec<String>)>,
    /// The source of an attack comes first.
    pub(crate) devices: Vec<Host>,
    pub facts: Value,
    /// The typed part of `facts`; empty unless this is a finding.
    #[serde(skip)]
    pub(crate) finding: FindingFacts,
    /// The names of `sites`, for mail and chat.
    #[serde(skip)]
    pub(crate) site_names: Vec<String>,
    pub(crate) first_step: String,
    pub(crate) patient_safety: String,
    pub(crate) link: String,
    /// The name and content of a file for mail to attach.
    #[serde(skip)]
    pub(crate) file: Option<(String, String)>,
    /// The recipients of mail, if they are not those of the sink.
    #[serde(skip)]
    pub(crate) to: Vec<String>,
}

fn kind<S: Serializer>(kind: &Kind, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(kind.as_str())
}

fn time<S: Serializer>(at: &Timestamp, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(&at.to_rfc3339_millis())
}

fn severity<S: Serializer>(severity: &Severity, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(severity.as_str())
}

fn status<S: Serializer>(status: &Option<Status>, to: S) -> Result<S::Ok, S::Error> {
    status.map(Status::as_str).serialize(to)
}

impl Message {
    fn new(kind: Kind, tenant: &TenantId, key: String, sequence: u64, at: Timestamp) -> Self {
        Self {
            id: key.clone(),
            key,
            sequence,
            kind,
            at,
            tenant: tenant.to_string(),
            rule: kind.as_str().split('.').next().unwrap_or_default().to_owned(),
            severity: Severity::Informational,
            status: None,
            title: String::new(),
            heading: None,
            sites: Vec::new(),
            former: None,
            devices: Vec::new(),
            facts: json!({}),
            finding: FindingFacts::default(),
            site_names: Vec::new(),
            first_step: String::new(),
            patient_safety: String::new(),
            link: String::new(),
            file: None,
            to: Vec::new(),
        }
    }

    /// The key includes the time, because a restored backup uses numbers again.
    pub(super) fn of_change(kind: Kind, change: &Change) -> Self {
        let key = format!("chg_{}_{}", change.at.as_millis(), change.number);
        Self::new(kind, &change.tenant, key, change.number, change.at)
    }

    /// `None` if the finding or its change has no part that the reader's sites may see.
    pub(super) fn finding(
        reader: &Reader,
        state: &State,
        change: &Change,
        then: &FindingChange,
    ) -> Option<Self> {
        let visible = |sites: &[SiteId]| -> Vec<_> {
            sites.iter().filter(|site| reader.sees(site)).map(ToString::to_string).collect()
        };
        let (sites, former) = (visible(&then.sites), then.former.as_ref());
        let former = former.map(|(severity, sites)| (*severity, visible(sites)));
        let is_new = reader.filter.sites.is_some()
            && former.as_ref().is_some_and(|(_, sites)| sites.is_empty());
        let is_unchanged =
            former.as_ref().is_some_and(|former| (former.0, &former.1) == (then.severity, &sites));
        let transition = match then.transition {
            _ if is_new && then.status.is_pending() => Transition::Created,
            // It only reached sites that the reader may not know of.
            Transition::Escalated if is_unchanged => return None,
            // It may have gained devices only at such sites. Its parts have their own messages.
            Transition::Updated
                if change.number > 0
                    && sites.len() < then.sites.len()
                    && then.status == Status::Open =>
            {
                return None;
            }
            transition => transition,
        };
        let mut message = Self {
            id: then.id.to_string(),
            rule: then.rule.clone(),
            severity: then.severity,
            status: Some(then.status),
            title: then.rule.clone(),
            sites,
            former: former.filter(|_| !is_new && !is_unchanged),
            link: format!("{}/console/findings/{}", reader.link_url, then.id),
            ..Self::of_change(Kind::Finding(transition), change)
        };
        if let Some(guide) = guides::of(&then.rule) {
            message.title = guide.what;
            message.first_step = guide.first.into_iter().next().unwrap_or_default();
            message.patient_safety = format!("{} {}", guide.patient_safety, guide.do_not.join(" "));
        }
        match (state.finding(&change.tenant, then.id), &reader.filter.sites) {
            (None, _) => message.facts["evicted"] = true.into(),
            (Some(finding), None) => message.describe(state, finding, None),
            (Some(finding), Some(sites)) => {
                message.describe(state, &*state.finding_within(finding, sites)?, Some(sites))
            }
        }
        Some(message)
    }

    /// Adds the sites' names, which mail and chat show in place of their IDs.
    pub(super) fn with_site_names(mut self, state: &State, tenant: &TenantId) -> Self {
        let name = |id: &String| findings::site_name(state, tenant, id).unwrap_or(id).to_owned();
        self.site_names = self.sites.iter().map(name).collect();
        self.heading.get_or_insert_with(|| findings::with_site_names(state, tenant, &self.title));
        self
    }

    fn describe(&mut self, state: &State, finding: &Finding, sites: Option<&[SiteId]>) {
        let facts = FindingFacts::of(state, finding, sites);
        self.facts = json!(facts);
        self.title.clone_from(&facts.title);
        let is_whole = sites.is_none() || finding.sites.len() > 1;
        self.heading = Some(findings::display_title(state, (finding, is_whole), |id| {
            findings::device_within(state, &finding.cause.tenant, id, sites)
        }));
        let is_source =
            |host: &Host| facts.source.as_ref().is_some_and(|source| source.device == host.device);
        let others = facts.named_devices.iter().filter(|host| !is_source(host));
        self.devices = facts.source.iter().chain(others).cloned().collect();
        self.finding = facts;
        if let Some(facts) = self.facts.as_object_mut() {
            facts.retain(|name, _| !matches!(name.as_str(), "title" | "named_devices"));
        }
        self.facts["count"] = finding.count.into();
        self.facts["first_seen"] = finding.first_seen.to_rfc3339_millis().into();
        self.facts["last_seen"] = finding.last_seen.to_rfc3339_millis().into();
        self.facts["detail"] = json!(finding.detail);
    }

    pub(super) fn exposure(
        reader: &Reader,
        state: &State,
        change: &Change,
        new: &NewExposure,
    ) -> Self {
        let NewExposure { advisory, product, standing, .. } = new;
        let summary = |id| {
            let device = state.shown(state.device(&change.tenant, state.whole_of(id))?)?;
            Some(Host::of(&*Device::within(device, new.site.as_slice())?))
        };
        let host = |(_, unit): &(u64, Unit)| match unit {
            Unit::Seen(id) => summary(*id).unwrap_or(Host { device: Some(*id), ..Host::default() }),
            Unit::Listed(key) => Host { name: Some(key.clone()), ..Host::default() },
        };
        let count = new.units.len();
        let verb = if standing == "affected" { "affects" } else { "probably affects" };
        let noun = if count == 1 { "device" } else { "devices" };
        let place = new.site.as_ref().map(|site| format!(" at {site}")).unwrap_or_default();
        let segment = byte_serialize(advisory.as_bytes()).collect::<String>().replace('+', "%20");
        let (urgency, remedy) = split_remedy(new);
        let deadlines = find::<Deadlines>(state, &change.tenant, Deadlines::KEY).ok().flatten();
        let deadlines = deadlines.map(|one| one.value).unwrap_or_default();
        Self {
            severity: new.severity,
            status: Some(Status::Open),
            title: format!("{advisory} {verb} {count} {product} {noun}{place}"),
            sites: new.site.iter().map(ToString::to_string).collect(),
            devices: new.units.iter().map(host).collect(),
            facts: json!({
                "advisory": advisory,
                "advisory_title": state.advisory(&change.tenant, advisory).map(|one| &one.notice.title),
                "product": product,
                "state": standing,
                "cves": new.cves,
                "known_exploited": new.is_exploited,
                "remedy": remedy,
                "urgency": urgency.map(Urgency::as_str),
                "days": urgency.map(|urgency| urgency.days(deadlines)),
                "device_count": count,
            }),
            first_step: "Ask biomedical engineering to confirm the installed version and plan the vendor's fix.".to_owned(),
            patient_safety: DEVICE_IN_USE.to_owned(),
            link: format!("{}/console/vulnerabilities/{segment}", reader.link_url),
            ..Self::of_change(Kind::Exposure, change)
        }
    }

    pub(super) fn notice(reader: &Reader, state: &State, change: &Change, notice: &Notice) -> Self {
        let view =
            notice.id.strip_prefix("view-").filter(|_| notice.occasion == Occasion::Scheduled);
        let view = view.and_then(|name| state.saved_view(&change.tenant, name));
        // Only the latest delivery's file is kept.
        let view = view.filter(|view| {
            view.runs.sent.as_ref().is_some_and(|(at, _)| *at <= change.at)
                && view.settings.sink == notice.sink
        });
        let mut message = Self {
            severity: notice.severity,
            title: notice.title.clone(),
            sites: notice.sites.iter().map(ToString::to_string).collect(),
            facts: notice.facts.iter().cloned().collect(),
            link: format!("{}/console{}", reader.link_url, notice.path),
            file: view
                .and_then(|view| view.file.clone())
                .filter(|(_, content)| !content.is_empty()),
            ..Self::of_change(Kind::Notice(notice.occasion), change)
        };
        // A digest keeps only the latest message of an ID, and each message of a view has news of its own.
        if notice.sink.is_none() {
            message.id.clone_from(&notice.id);
        }
        message
    }

    /// The facts are the entry as `GET /audit` has it, so a receiver can verify the hash chain.
    pub(super) fn audit(reader: &Reader, state: &State, deed: &AuditEntry) -> Self {
        let provenance = state.provenance(deed);
        let hash = HEXLOWER.encode(&deed.hash());
        let given = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let by = if deed.by.is_empty() { "unknown" } else { &deed.by };
        Self {
            title: format!("{by}: {} {} {}", deed.what, deed.about, deed.detail)
                .trim_end()
                .to_owned(),
            facts: json!({
                "tenant": deed.tenant.as_str(),
                "number": deed.place,
                "at": deed.at.to_string(),
                "by": deed.by,
                "from": given(&deed.from),
                "what": deed.what,
                "about": deed.about,
                "detail": deed.detail,
                "reason": given(&deed.reason),
                "hash": hash,
                "previous": HEXLOWER.encode(&deed.previous),
                "person": find::<Person>(state, &deed.tenant, &deed.by).ok().flatten().map(|one| one.value.name),
                "credential": provenance.and_then(|one| given(&one.credential)),
                "issuer": provenance.and_then(|one| given(&one.issuer)),
            }),
            link: format!("{}/console/admin/audit", reader.link_url),
            ..Self::new(
                Kind::Audit,
                &deed.tenant,
                format!("aud_{hash:.32}"),
                reader.cursor.change,
                deed.at,
            )
        }
    }

    pub(super) fn gap(reader: &Reader, at: Timestamp, missed: RangeInclusive<u64>) -> Self {
        let (from, to) = missed.into_inner();
        Self {
            severity: Severity::High,
            title: format!(
                "Changes {from} to {to} left the change feed before they were delivered"
            ),
            facts: json!({"from": from, "to": to, "reason": "evicted"}),
            first_step: "List the open findings: wardmesh list findings.".to_owned(),
            link: format!("{}/console/findings", reader.link_url),
            ..Self::new(
                Kind::Gap(to - from + 1),
                &reader.tenant,
                format!("gap_{from}_{to}"),
                to,
                at,
            )
        }
    }

    pub(super) fn heartbeat(reader: &Reader, at: Timestamp) -> Self {
        Self {
            id: "heartbeat".to_owned(),
            title: "Wardmesh is running, and this sink has no backlog".to_owned(),
            link: format!("{}/console/admin/sinks", reader.link_url),
            ..Self::new(
                Kind::Heartbeat,
                &reader.tenant,
                format!("beat_{}", at.as_millis()),
                reader.cursor.change,
                at,
            )
        }
    }

    pub fn test(tenant: &TenantId, sink: &str, link_url: &str, at: Timestamp) -> Self {
        let device = Host {
            name: Some("test-device".to_owned()),
            ip: Some("192.0.2.1".to_owned()),
            ..Host::default()
        };
        Self {
            status: Some(Status::Open),
            title: format!("Test message from Wardmesh for sink {sink}"),
            sites: vec!["test-site".to_owned()],
            devices: vec![device],
            first_step: "No action is needed.".to_owned(),
            patient_safety: "This is a test. No device is affected.".to_owned(),
            link: format!("{link_url}/console/admin/sinks"),
            ..Self::new(Kind::Test, tenant, format!("test_{}", at.as_nanos()), 0, at)
        }
    }

    /// Whether it is about a harmless change, which people get in the daily digest.
    pub(super) fn is_change(&self) -> bool {
        self.severity == Severity::Low && self.facts["detail"][CHANGE].is_string()
    }

    /// Whether it ends an incident that goes on as a part of another.
    pub(super) fn is_merge(&self) -> bool {
        let reason = self.facts["detail"]["closed"].as_str();
        self.kind == Kind::Finding(Transition::Resolved) && reason.is_some_and(is_merge_reason)
    }

    /// The items of a list among the facts.
    pub(super) fn list(&self, fact: &str) -> &[Value] {
        self.facts[fact].as_array().map_or(&[], Vec::as_slice)
    }

    /// A time among the facts, in milliseconds since the Unix epoch.
    pub(super) fn millis(&self, fact: &str) -> Option<u64> {
        self.facts[fact].as_str()?.parse().ok().map(Timestamp::as_millis)
    }
}
