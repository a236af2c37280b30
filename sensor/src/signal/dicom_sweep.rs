//! Detects a client that guesses the application entity (AE) titles of a DICOM archive (PS3.8
//! section 9.3), or whose associations are rejected repeatedly.
//!
//! Accepted titles do not count, because an archive or a load balancer legitimately uses many.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::map::HashKey;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::memory::Memory;
use super::pending::Pending;
use super::{Signal, Watcher};

/// Maximum distinct unaccepted title pairs before a signal. A misconfigured modality repeats one
/// pair, while an attacker varies them.
const TITLES_MAX: usize = 5;

/// Maximum unaccepted association requests remembered per client.
const UNACCEPTED_MAX: usize = 32;

/// The number of consecutive rejected associations that raises a signal: more than ordinary
/// retries.
const REFUSALS_MAX: u32 = 10;

/// The window within which a client's attempts are counted together.
const WINDOW: Duration = Duration::from_mins(10);

/// Clients remembered.
const CLIENTS_MAX: usize = 2_048;

#[derive(Default)]
struct Tries {
    since: Timestamp,
    unaccepted: Vec<Request>,
    /// Whether a signal is pending, waiting for the responses to these requests.
    is_pending: bool,
    was_rejected: bool,
    refusals: u32,
}

struct Request {
    at: Timestamp,
    server: Option<IpAddr>,
    /// The calling and the called AE title.
    titles: [String; 2],
}

impl Tries {
    /// Whether the unaccepted requests up to `until` have more than [`TITLES_MAX`] distinct title
    /// pairs.
    fn is_guessing(&self, until: Timestamp) -> bool {
        let tried = || self.unaccepted.iter().filter(|request| request.at <= until);
        if self.was_rejected {
            return tried().map(|request| &request.titles).collect::<BTreeSet<_>>().len()
                > TITLES_MAX;
        }
        // Without a rejection, count per server: the mirror may miss the responses, and one title
        // for each server is not guessing.
        tried().any(|one| tried().filter(|other| other.server == one.server).count() > TITLES_MAX)
    }

    fn request(&mut self, request: Request) {
        if self
            .unaccepted
            .iter()
            .any(|known| known.server == request.server && known.titles == request.titles)
        {
            return;
        }
        if self.unaccepted.len() == UNACCEPTED_MAX && !self.is_pending {
            self.unaccepted.remove(0);
        }
        if self.unaccepted.len() < UNACCEPTED_MAX {
            self.unaccepted.push(request);
        }
    }

    /// Removes the request that an acceptance answers: the one with the same titles, or else the
    /// latest to that server.
    fn accept(&mut self, server: Option<IpAddr>, titles: [&str; 2]) {
        let to_server =
            self.unaccepted.iter().enumerate().filter(|(_, request)| request.server == server);
        if let Some((place, _)) = to_server.max_by_key(|(_, request)| request.titles == titles) {
            self.unaccepted.remove(place);
        }
        self.refusals = 0;
    }
}

pub(super) struct DicomSweep {
    clients: Memory<IpAddr, Tries>,
    pending: Pending<IpAddr>,
}

impl DicomSweep {
    pub(super) fn new(key: HashKey) -> Self {
        Self { clients: Memory::new(key, CLIENTS_MAX), pending: Pending::new() }
    }

    /// Emits the pending signals whose requests were not accepted in time.
    #[inline]
    pub(super) fn settle(&mut self, now: Timestamp, signals: &mut Vec<Signal>) {
        while let Some((client, signal)) = self.pending.due(now) {
            let tries = self.clients.of(client);
            let latest = tries.unaccepted.last().map_or(signal.at, |request| request.at);
            tries.is_pending = false;
            if tries.is_guessing(signal.at) {
                signals.push(signal);
            } else if tries.is_guessing(latest) {
                tries.is_pending = true;
                self.pending.push(latest, client, Signal { at: latest, ..signal });
            }
        }
    }

    /// A client's attempts in the current window. Starts a new window if the last has expired and
    /// no signal is pending.
    fn of(&mut self, client: IpAddr, at: Timestamp) -> &mut Tries {
        let tries = self.clients.of(client);
        if at.since(tries.since) > WINDOW && !tries.is_pending {
            *tries = Tries { since: at, ..Tries::default() };
        }
        tries
    }
}

impl Watcher for DicomSweep {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let first = |key| event.values(key).first().map_or("", String::as_str);
        let role = first("dicom.role");
        if role.is_empty() {
            return;
        }
        let result = first("dicom.result");
        let ends = (event.device.ip, event.peer.and_then(|peer| peer.ip));
        let keys = ["dicom.calling_ae", "dicom.called_ae"];
        match (role, ends) {
            ("scu", (Some(client), server)) => {
                let at = event.observed_at;
                let tries = self.of(client, at);
                tries.request(Request { at, server, titles: keys.map(first).map(str::to_owned) });
                if !tries.is_pending && tries.is_guessing(at) {
                    tries.is_pending = true;
                    let reason = "one client tries many application entity titles";
                    self.pending.push(
                        at,
                        client,
                        Signal::of(event, RuleName::DicomTitleSweep, reason, &keys),
                    );
                }
            }
            ("scp", (server, Some(client))) if result == "accepted" => {
                self.of(client, event.observed_at).accept(server, keys.map(first));
            }
            ("scp", (_, Some(client))) if result.starts_with("rejected") => {
                let tries = self.of(client, event.observed_at);
                tries.refusals += 1;
                tries.was_rejected = true;
                // During a title sweep, the sweep's signal already covers the rejections.
                if tries.refusals == REFUSALS_MAX && !tries.is_guessing(event.observed_at) {
                    let reason = "a server refuses one client over and over";
                    let keys = ["dicom.result", "dicom.reason"];
                    signals.push(Signal::of(event, RuleName::DicomRefusals, reason, &keys));
                }
            }
            _ => {}
        }
    }
}
