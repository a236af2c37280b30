//! Command and control, and data that leaves: beacons, DNS tunnels, remote control tools and uploads.

use std::time::Duration;

use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_inventory::flows::Host;

use super::acts::{MB, Object, Topic};
use super::baseline::{Among, Key};
use super::case::Case;
use super::concerns::{
    BEACON, BULK_DICOM, COMPUTER_UPLOAD, Concern, MAKER_CALL, MEETING, TOOL, TUNNEL, UPLOAD,
    USUAL_UPLOAD,
};
use super::history::Use;
use super::statements::{Report, Statement, add_amounts, amount, span};
use super::weighing::Verdict;

/// Without a sensor's report of the intervals, a device's calls are a beacon if they recur in this many hours.
const HOURS_MIN: u32 = 6;

/// Distinct queries, and their characters below the domain.
const TUNNEL_MIN: [u64; 2] = [30, 2_000];

/// How calls to a destination go on.
#[derive(Clone, Copy)]
enum Rhythm {
    Periodic { calls: u64, seconds: u64 },
    Lasting(Duration),
    Recurring { hours: u32 },
}

fn host_name(object: &Object<'_>, used: &Use) -> String {
    used.latest.peer_name.as_deref().map_or_else(|| object.to_string(), str::to_owned)
}

const fn is_session(topic: Topic) -> bool {
    matches!(topic, Topic::Tool | Topic::Session(_))
}

impl Case<'_> {
    /// The calls of a router or a proxy are its clients', and so are the queries of a resolver.
    pub(super) fn outbound(&self) -> Vec<Statement> {
        let mut statements = self.tunnels();
        if !self.host.is_relay {
            statements.extend(self.tools().into_iter().chain(self.uploads()));
        }
        statements
    }

    fn is_resolver(&self) -> bool {
        self.host.is_resolver || self.has_role(&[HostRole::DnsServer])
    }

    fn state_outbound(&self, verdict: &Verdict<'_>, report: &Report) -> Option<Statement> {
        self.state(verdict, &verdict.deed.object.to_string(), report)
    }

    fn rhythm(&self, object: &Object<'static>, used: &Use) -> Option<Rhythm> {
        let run = self.history.get(Topic::Periodic, object).filter(|run| run.recent.flows > 0);
        let hours = used.hours.count_ones();
        run.map(|run| Rhythm::Periodic {
            calls: run.recent.bytes.max(1),
            seconds: run.recent.peer_bytes,
        })
        .or_else(|| used.lasting(object).filter(|_| used.latest.is_answered()).map(Rhythm::Lasting))
        .or_else(|| {
            (self.host.has_purpose() && hours >= HOURS_MIN).then_some(Rhythm::Recurring { hours })
        })
    }

    fn beacon_concern(
        &self,
        object: &Object<'static>,
        used: &Use,
        has_alarm: bool,
    ) -> Option<&'static Concern> {
        self.rhythm(object, used)?;
        let row = &used.latest;
        let has_own_rule = self.history.recent(is_session).any(|(.., tool)| {
            (&tool.latest.peer_name, tool.latest.responder.ip) == (&row.peer_name, row.responder.ip)
        });
        let may_be_maker = self.is_new_device(used)
            || self.period.is_learning() && self.host.is_fixed_function && object.name().is_some();
        match may_be_maker {
            _ if has_own_rule || matches!(row.port, Some(53 | 853)) && self.is_resolver() => None,
            true => Some(&MAKER_CALL),
            false if self.is_meeting(object, used, has_alarm) => Some(&MEETING),
            false => Some(&BEACON),
        }
    }

    /// `has_alarm` says whether the host has done something else above low.
    pub(super) fn beacons(&self, has_alarm: bool) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::Destination && !self.host.is_relay,
            |_, object, used| self.beacon_concern(object, used, has_alarm),
        );
        let wholes =
            verdicts.iter().filter(|one| !verdicts.iter().any(|other| self.is_part_of(one, other)));
        let statements = wholes.filter_map(|verdict| {
            let object = verdict.deed.object;
            let used = verdict.deed.used;
            let rhythm = self.rhythm(object, used)?;
            let (how, evidence) = match rhythm {
                Rhythm::Periodic { calls, seconds } => (
                    format!("every {}", span(Duration::from_secs(seconds / calls))),
                    format!("At least {} connections at regular intervals", calls + 1),
                ),
                Rhythm::Lasting(time) => (
                    "without a break".to_owned(),
                    format!("Little traffic, on average every few minutes for {}", span(time)),
                ),
                Rhythm::Recurring { hours } => (
                    "again and again".to_owned(),
                    format!("Connections in {hours} different hours"),
                ),
            };
            let way = if used.latest.behaviour().is_some() { " through a web proxy" } else { "" };
            let technique = match used.latest.protocol.as_deref() {
                Some("dns") => "T1071.004",
                Some("http" | "tls" | "quic") => "T1071.001",
                _ if !way.is_empty() => "T1071.001",
                _ => "T1095",
            };
            let did = format!("calls {} {how}{way}", host_name(object, used));
            let report = Report { did, evidence, techniques: vec![technique] };
            let mut statement = self.state_outbound(verdict, &report)?;
            let parts = verdicts.iter().filter(|one| self.is_part_of(one, verdict));
            let keys = parts.map(|one| self.key(BEACON.rule, Some(&one.deed.object.to_string())));
            statement.replaces.extend(keys);
            if let Rhythm::Periodic { calls, seconds } = rhythm {
                let amounts = [("calls", calls + 1), ("interval_seconds", seconds / calls)];
                add_amounts(&mut statement.alert, amounts);
            }
            Some(statement)
        });
        statements.collect()
    }

    /// A resolver is named only if none of its clients was seen asking under the domain.
    fn tunnels(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(
            |topic| topic == Topic::LongQuery,
            |topic, object, used| {
                let askers = self.baseline.users(Key::new(topic, object, Among::Fleet));
                let is_forwarded =
                    self.is_resolver() && askers.iter().any(|user| user.id != self.host.id);
                let is_long =
                    used.recent.bytes >= TUNNEL_MIN[0] && used.recent.peer_bytes >= TUNNEL_MIN[1];
                (is_long && !is_forwarded).then_some(&TUNNEL)
            },
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let (domain, counts) = (verdict.deed.object, &verdict.deed.used.recent);
            let did = match self.is_resolver() {
                true => format!(
                    "forwarded data in DNS queries under {domain} for a client that was not seen"
                ),
                false => format!("sent data in DNS queries under {domain}"),
            };
            let (queries, time) = (counts.bytes, span(counts.last.since(counts.first)));
            let evidence = format!(
                "{queries} queries of {} characters on average in {time}",
                counts.peer_bytes / queries
            );
            self.state_outbound(&verdict, &Report { did, evidence, techniques: Vec::new() })
        });
        statements.collect()
    }

    fn tools(&self) -> Vec<Statement> {
        let verdicts = self.weigh_recent(is_session, |_, _, used| {
            // `unapproved-remote-access` compares these with the vendors' approvals.
            let has_own_rule = self.role.is_medical()
                && used.latest.behaviour().is_none()
                && used.latest.remote_tool().is_some();
            (!has_own_rule).then_some(&TOOL)
        });
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let (object, row) = (verdict.deed.object, &verdict.deed.used.latest);
            let (did, technique) = match verdict.deed.topic {
                Topic::Session(tool) => {
                    (format!("opened {tool} to {object} for the first time"), "T1572")
                }
                _ => (format!("connected to {object} for the first time"), "T1219"),
            };
            let server = row.peer_name.as_deref().map(str::to_owned);
            let evidence = format!("It called {}", server.unwrap_or(row.responder.ip.to_string()));
            let report = Report { did, evidence, techniques: vec![technique] };
            self.state_outbound(&verdict, &report)
        });
        statements.collect()
    }

    /// The new, rare destination that the host asked a proxy for most often.
    fn proxied_destination(&self, proxy: &Use) -> Option<(&Object<'static>, &Use)> {
        let rare = self.weigh_recent(
            |topic| topic == Topic::Destination,
            |_, _, used| {
                (used.latest.behaviour().is_some()
                    && used.latest.responder.ip == proxy.latest.responder.ip)
                    .then_some(&BEACON)
            },
        );
        let deeds = rare.into_iter().map(|verdict| verdict.deed);
        deeds
            .max_by_key(|deed| (deed.used.recent.flows, deed.used.first))
            .map(|deed| (deed.object, deed.used))
    }

    fn uploads(&self) -> Vec<Statement> {
        let is_server = self.role.is_protected() || self.host.has_purpose();
        let concern = if is_server { &UPLOAD } else { &COMPUTER_UPLOAD };
        let verdicts = self.weigh_recent(
            |topic| matches!(topic, Topic::Destination | Topic::Proxy),
            |topic, _, used| {
                let [sent, received] = used.amount(self.since);
                // `unusual-outbound-volume` reports these.
                let has_own_rule = topic == Topic::Destination && self.host.is_fixed_function;
                let is_usual = topic == Topic::Destination
                    && self.role.is_protected()
                    && self.usually_uploads(used);
                (sent > received.saturating_mul(2) && !has_own_rule).then_some(if is_usual {
                    &USUAL_UPLOAD
                } else {
                    concern
                })
            },
        );
        let statements = verdicts.into_iter().filter_map(|verdict| {
            let deed = verdict.deed;
            let ((object, used), way) = match deed.topic {
                Topic::Proxy => (
                    self.proxied_destination(deed.used)?,
                    ", to the web proxy that it asked for this new destination",
                ),
                _ => ((deed.object, deed.used), ""),
            };
            let report = Report {
                did: format!(
                    "uploaded {} MB to {}",
                    deed.amount()[0] / MB,
                    host_name(object, used)
                ),
                evidence: format!("{}{way}", amount(&verdict)),
                techniques: Vec::new(),
            };
            let mut statement = self.state(&verdict, &object.to_string(), &report)?;
            let receiver = Host::from(&used.latest.responder).to_string();
            statement.replaces.push(self.key(BULK_DICOM.rule, Some(&receiver)));
            Some(statement)
        });
        statements.collect()
    }
}
