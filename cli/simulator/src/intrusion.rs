//! A ransomware intrusion in two parts, one for each of two sites. Both use the same command server.

use crate::hospital::{Device, Hospital, Host};
use crate::ordinary_it::{MINUTE, Server};
use crate::role::Role;
use crate::subnets::Subnet;
use crate::tcp::syn;
use crate::tls::Client;
use crate::wire::{Script, addresses};
use crate::{administration, internet, kerberos};

/// The time from the start until the wards of the second site fall silent.
pub(super) const IMPACT: u64 = 120 * MINUTE;

/// The minutes for which the command server is called.
const MINUTES: u64 = 180;

/// The times of an intrusion's steps.
#[derive(Clone, Copy)]
struct Pace {
    /// Nanoseconds since the epoch.
    start: u64,
    /// The nanoseconds that stand for a minute.
    minute: u64,
}

impl Pace {
    fn usual(script: &Script<'_>) -> Self {
        Self { start: script.now(), minute: MINUTE }
    }

    const fn at(self, minute: u64) -> u64 {
        self.start + minute * self.minute
    }

    /// Waits between `low` and `high` sixtieths of a minute.
    fn wait(self, script: &mut Script<'_>, low: u64, high: u64) {
        let second = self.minute / 60_000;
        script.wait(low * second, high * second);
    }
}

pub(super) fn pc(hospital: &Hospital, index: usize) -> &Device {
    let pcs = hospital.devices.iter().filter(|device| device.role == Role::Pc);
    pcs.take(index + 1).last().unwrap_or(hospital.server(Role::Research))
}

/// Calls about once a minute, from a minute until the third hour ends.
fn beacon(script: &mut Script<'_>, hospital: &Hospital, pc: &Device, pace: Pace, minute: u64) {
    script.jump(pace.at(minute));
    while script.now() < pace.at(MINUTES) {
        internet::fetch(script, hospital, pc, Client::Browser, (45, "cdn.static-sync.example"));
        pace.wait(script, 45, 75);
    }
}

pub(super) fn begin(script: &mut Script<'_>, hospital: &Hospital) {
    take_pump_server(script, hospital, Pace::usual(script));
}

pub(super) fn spread(script: &mut Script<'_>, hospital: &Hospital) {
    take_central_station(script, hospital, Pace::usual(script));
}

/// Both parts in a group, joined by a step from the pump server to the second site's PC.
///
/// The steps come faster if less than three hours remain until `end`.
pub(super) fn cross(script: &mut Script<'_>, first: &Hospital, second: &Hospital, end: u64) {
    let start = script.now();
    let pace = Pace { start, minute: MINUTE.min(end.saturating_sub(start) / MINUTES) };
    take_pump_server(script, first, pace);
    script.jump(pace.at(65));
    let [_, server, pc, _] = victims(first, second);
    administration::install(script, (&server.host, &pc.host));
    take_central_station(script, second, pace);
}

/// The devices that [`cross`] takes over, in order.
pub(super) fn victims<'a>(first: &'a Hospital, second: &'a Hospital) -> [&'a Device; 4] {
    [pc(first, 0), first.server(Role::PumpServer), pc(second, 1), second.server(Role::Central)]
}

fn take_pump_server(script: &mut Script<'_>, hospital: &Hospital, pace: Pace) {
    let pc = pc(hospital, 0);
    beacon(script, hospital, pc, pace, 0);
    script.jump(pace.at(20));
    for number in 0..80 {
        kerberos::log_on(
            script,
            (&pc.host, &Server::Controller.at(hospital)),
            &format!("staff{number}"),
            number == 79,
        );
        pace.wait(script, 4, 8);
    }
    script.jump(pace.at(35));
    for ip in (150..230).map(|number| Subnet::OFFICE.within(hospital.network).host(number)) {
        let port = script.any_port();
        syn(script, (&pc.host, port), (&Host { ip, ..hospital.gateway(&pc.host) }, 445));
        pace.wait(script, 10, 14);
    }
    script.jump(pace.at(60));
    administration::install(script, (&pc.host, &hospital.server(Role::PumpServer).host));
}

fn take_central_station(script: &mut Script<'_>, hospital: &Hospital, pace: Pace) {
    let pc = pc(hospital, 1);
    beacon(script, hospital, pc, pace, 70);
    script.jump(pace.at(100));
    administration::rdp(script, (&pc.host, &hospital.server(Role::Central).host));
}

/// Whether an untagged frame is an IPv4 packet from or to a bedside device.
pub(super) fn is_of_wards(frame: &[u8]) -> bool {
    let is_bedside = |ip| matches!(Subnet::of(ip), Some(Subnet::BEDSIDE | Subnet::DAY_WARD));
    addresses(frame).is_some_and(|ends| ends.into_iter().any(is_bedside))
}
