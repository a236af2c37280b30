//! Remote access sessions of medical devices, and whether a vendor's terms allow them.
//!
//! ```text
//! rollup rows ─► sessions + vendor approvals ─► verdict ─► alert
//! ```

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Endpoint, Facts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::steps::{ACTION, HARM};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::remote_access::VendorApproval;
use wardmesh_inventory::flows::{Host, TOTALS_MAX};
use wardmesh_store::rollups::{End, Row};

pub mod window;

/// A longer silence ends a session, as it ends a TCP flow in the sensor.
const IDLE_MAX: Duration = Duration::from_mins(5);

wardmesh_common::closed_set! {
    pub enum Verdict {
        Approved = "approved",
        OutsideWindow = "outside-window",
        Unapproved = "unapproved",
        /// Both ends are inside, and the site has no vendors yet.
        Unreviewed = "unreviewed",
    }
}

impl Verdict {}

/// A medical device or presumed equipment, as far as vendors' terms select it.
#[derive(Clone, Debug)]
pub struct Target {
    class: String,
    manufacturer: String,
}

impl Target {
    pub fn of(device: &Device) -> Option<Self> {
        let value = |field| device.value(field).unwrap_or_default().to_lowercase();
        (device.category() == Some(Category::Medical) || device.is_presumed_equipment())
            .then(|| Self { class: value(Field::Class), manufacturer: value(Field::Vendor) })
    }
}

/// The connections of one tool between two hosts, without a long silence.
#[derive(Clone, Debug)]
pub struct Session {
    /// With the counts of the whole session.
    pub row: Row,
    pub tool: &'static str,
    /// The medical device is the responder.
    pub is_inbound: bool,
    target: Target,
}

impl Session {
    /// The medical device and the other end.
    pub const fn ends(&self) -> (&End, &End) {
        let Row { initiator, responder, .. } = &self.row;
        if self.is_inbound { (responder, initiator) } else { (initiator, responder) }
    }

    /// The verdict and the vendor behind it. Current terms apply to all history, and former ones to their own time.
    pub fn review<'a>(&self, approvals: &'a [VendorApproval]) -> (Verdict, Option<&'a str>) {
        let ((_, remote), counts) = (self.ends(), &self.row.counts);
        let mut in_force = approvals.iter().filter(|one| {
            one.vendor.key.site.as_ref().is_none_or(|site| *site == self.row.site)
                && one.until.is_none_or(|until| (one.since..=until).contains(&counts.last))
        });
        let allows = |list: &[String], is: &dyn Fn(&str) -> bool| {
            list.is_empty() || list.iter().any(|one| is(&one.to_lowercase()))
        };
        let vendors = in_force.clone().map(|one| &one.vendor).filter(|vendor| {
            vendor.sources.iter().any(|source| source.contains(&remote.ip))
                && allows(&vendor.tools, &|tool| tool == self.tool)
                && allows(&vendor.classes, &|class| class == self.target.class)
                && allows(&vendor.manufacturers, &|name| {
                    self.target
                        .manufacturer
                        .strip_prefix(name)
                        .is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
                })
        });
        let verdicts = vendors.map(|vendor| {
            let windows: Vec<_> =
                vendor.windows.iter().filter_map(|text| text.parse().ok()).collect();
            let is_open =
                vendor.windows.is_empty() || window::cover(&windows, counts.first, counts.last);
            (
                if is_open { Verdict::Approved } else { Verdict::OutsideWindow },
                Some(vendor.key.name.as_str()),
            )
        });
        let is_controlled = remote.external || in_force.next().is_some();
        verdicts.min().unwrap_or((
            if is_controlled { Verdict::Unapproved } else { Verdict::Unreviewed },
            None,
        ))
    }

    /// Where paths page, a session is at most a question.
    pub(crate) fn alert(
        &self,
        approvals: &[VendorApproval],
        has_paths: bool,
        name: impl Fn(&End) -> String,
    ) -> Option<Alert> {
        let ((verdict, vendor), (device, remote), row) =
            (self.review(approvals), self.ends(), &self.row);
        let (severity, fault) = match verdict {
            Verdict::Approved | Verdict::Unreviewed => return None,
            Verdict::OutsideWindow => {
                (Severity::Medium, format!("outside the maintenance windows of {}", vendor?))
            }
            Verdict::Unapproved => (
                if remote.external && !has_paths { Severity::High } else { Severity::Medium },
                "without approval".to_owned(),
            ),
        };
        // Relays and internet sources change often, so those findings are by device. An inside source may reach many devices.
        let subject = if remote.external {
            format!("{} with the internet", Host::from(device))
        } else {
            Host::from(remote).to_string()
        };
        let key = AlertKey::new(
            RuleName::UnapprovedRemoteAccess,
            Some(row.site.clone()),
            &format!("{} {subject} {}", self.tool, verdict.as_str()),
        );
        let title = format!(
            "Remote access ({}) from {} to {} {fault}",
            self.tool,
            name(&row.initiator),
            name(&row.responder)
        );
        let mut alert = Alert::new(key, severity, title, row.counts.last);
        alert.devices.extend(device.device);
        let endpoint =
            |end: End| Some(Endpoint { device: end.device, ip: Some(end.ip), mac: None });
        alert.facts = Facts {
            source: endpoint(row.initiator),
            peer: endpoint(row.responder),
            transport: Some(row.transport),
            ports: row.port.into_iter().collect(),
            protocol: Some(self.tool.to_owned()),
        };
        let detail = [
            ("status", verdict.as_str().to_owned()),
            ("start", row.counts.first.to_rfc3339_millis()),
            ("bytes", row.counts.total_bytes().to_string()),
            (ACTION, "opened an unapproved session to".to_owned()),
            (HARM, "It can run code on a medical device".to_owned()),
        ];
        let vendor = vendor.map(|vendor| ("vendor", vendor.to_owned()));
        alert.detail = detail
            .into_iter()
            .chain(vendor)
            .map(|(name, value)| (name.to_owned(), value))
            .collect();
        Some(alert)
    }
}

/// The verdict on any call to a medical device. Terms that list tools approve no other service.
pub(crate) fn review_call(
    row: &Row,
    device: &Device,
    approvals: &[VendorApproval],
) -> Option<Verdict> {
    let tool = row.remote_tool().unwrap_or_default();
    let session = Session { row: row.clone(), tool, is_inbound: true, target: Target::of(device)? };
    Some(session.review(approvals).0)
}

type Pair = (SiteId, End, End, &'static str);

/// Joins rows, which come in any order, into sessions.
#[derive(Debug, Default)]
pub struct Sessions {
    targets: HashMap<DeviceId, Option<Target>>,
    /// By their start.
    sessions: BTreeMap<(Pair, Timestamp), Session>,
    /// Rows were left out because [`TOTALS_MAX`] was reached.
    pub is_cut: bool,
}

impl Sessions {
    /// `target` is called once for each device.
    pub fn add(&mut self, row: &Row, target: impl Fn(DeviceId) -> Option<Target>) {
        let mut medical = |end: &End| {
            self.targets.entry(end.device?).or_insert_with_key(|id| target(*id)).clone()
        };
        let found = medical(&row.responder)
            .map(|target| (target, true))
            .or_else(|| Some((medical(&row.initiator)?, false)));
        let Some((tool, (target, is_inbound))) = row.remote_tool().zip(found) else { return };
        let pair = (row.site.clone(), row.initiator, row.responder, tool);
        let mut session = Session { row: row.clone(), tool, is_inbound, target };
        let near = self
            .sessions
            .range(
                (pair.clone(), Timestamp::EPOCH)..=(pair.clone(), row.counts.last.plus(IDLE_MAX)),
            )
            .rev();
        let near =
            near.take_while(|(_, other)| row.counts.first.since(other.row.counts.last) <= IDLE_MAX);
        let near: Vec<_> = near.map(|(key, _)| key.clone()).collect();
        for mut other in near.iter().filter_map(|key| self.sessions.remove(key)) {
            let rank = |row: &Row| {
                (
                    row.is_established(),
                    row.peer_name.is_some(),
                    std::cmp::Reverse((row.transport, row.port)),
                )
            };
            if rank(&other.row) > rank(&session.row) {
                std::mem::swap(&mut other, &mut session);
            }
            session.row.counts.add(&other.row.counts);
        }
        if self.sessions.len() < TOTALS_MAX {
            self.sessions.insert((pair, session.row.counts.first), session);
        } else {
            self.is_cut = true;
        }
    }

    /// Refused and unanswered attempts are no sessions.
    pub fn finish(self) -> impl Iterator<Item = Session> {
        self.sessions.into_values().filter(|session| session.row.is_established())
    }
}
