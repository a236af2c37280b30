//! A hospital's ordinary IT, much of which resembles an attack.
//!
//! Each hour depends only on the site, the seed and its UTC time, so consecutive captures continue each other.

use std::ops::Range;

use wardmesh_common::time::Timestamp;

use crate::episode::{INTEL, VMWARE, extra};
use crate::hospital::{Device, Hospital, Host};
use crate::rng::{Rng, fnv, text_key};
use crate::role::{PHILIPS_MONITORING, Role};
use crate::subnets::Subnet;
use crate::tls::{self, Client, HTTPS};
use crate::wire::Script;
use crate::{administration, arp, dns, hl7, kerberos};

pub(super) const MINUTE: u64 = 60_000_000_000;
const HOUR: u64 = 60 * MINUTE;

const SHIFT_CHANGES: [u64; 3] = [6, 14, 22];
const DAY_WARD_MONITORS: u8 = 8;

/// The IT servers, by the last octet of their address.
#[derive(Clone, Copy)]
pub(super) enum Server {
    Controller = 240,
    SecondController,
    Distribution,
    Backup,
    JumpHost,
    Proxy,
    Files,
    Terminal,
}

impl Server {
    pub(super) fn at(self, hospital: &Hospital) -> Host {
        let servers = Subnet::SERVERS.within(hospital.server_site().network);
        Host { ttl: 128, ..extra(hospital, VMWARE, servers.host(self as u8)) }
    }
}

/// The frames within a span of nanoseconds since the epoch.
pub(super) fn frames(
    hospital: Hospital,
    span: Range<u64>,
    rate_per_mille: u32,
) -> impl Iterator<Item = (Timestamp, Vec<u8>)> {
    (span.start / HOUR..span.end.div_ceil(HOUR)).flat_map(move |number| {
        let ([site, seed], mut ports) =
            (hospital.key(), vec![number as u32 * 61; hospital.devices.len()]);
        let script = Script::new(
            number * HOUR,
            Rng::keyed(&[site, seed, text_key("it"), number]),
            &mut ports,
        );
        let mut hour =
            Hour { script, hospital: &hospital, number, pages: 1 + u64::from(rate_per_mille) / 50 };
        hour.play();
        let mut frames = hour.script.frames;
        frames.retain(|(at, _)| span.contains(at) && at / HOUR == number);
        frames.sort_by_key(|(at, _)| *at);
        frames.into_iter().map(|(at, frame)| (Timestamp::from_nanos(at), frame))
    })
}

struct Hour<'a> {
    script: Script<'a>,
    hospital: &'a Hospital,
    /// Hours since the epoch.
    number: u64,
    /// Web pages that each PC loads.
    pages: u64,
}

impl<'a> Hour<'a> {
    fn play(&mut self) {
        // 1970 began on a Thursday. Day 0 of the week is Monday.
        let (hour, day) = (self.number % 24, (self.number / 24 + 3) % 7);
        let date = Timestamp::from_nanos(self.number * HOUR).to_string();
        let is_patch_day = day == 2 && ("09"..="15").contains(&&date[8..10]);
        if SHIFT_CHANGES.contains(&hour) {
            self.log_on();
        }
        if day < 5 && (7..19).contains(&hour) {
            self.browse();
            self.help_desk();
            self.day_ward(hour == 7);
        }
        match hour {
            1 => self.back_up(),
            3 => self.distribute(is_patch_day, day == 0),
            10 if day == 1 || day == 3 => self.maintain(),
            _ => {}
        }
    }

    /// Continues at a random time before a minute of the hour.
    fn before(&mut self, minute: u64) -> &mut Script<'a> {
        let at = self.number * HOUR + self.script.rng.below(minute * MINUTE);
        self.script.jump(at);
        &mut self.script
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.script.rng.below(count) == 0
    }

    fn all(&self, roles: &'static [Role]) -> impl Iterator<Item = &'a Device> + use<'a> {
        self.hospital.devices.iter().filter(move |device| roles.contains(&device.role))
    }

    fn pcs(&self) -> impl Iterator<Item = &'a Device> + use<'a> {
        self.all(&[Role::Pc, Role::Research])
    }

    fn server(&self, server: Server) -> Host {
        server.at(self.hospital)
    }

    fn call(&mut self, client: &Host, name: &str, sizes: (usize, usize)) {
        let (server, port) = (
            self.hospital.outside(100 + (fnv(name.as_bytes()) % 150) as u8),
            self.script.any_port(),
        );
        tls::exchange(
            &mut self.script,
            (client, port),
            (&server, HTTPS),
            Client::Browser,
            name,
            sizes,
        );
    }

    /// The next shift logs on at every PC and at the terminal server, and some mistype their passwords.
    fn log_on(&mut self) {
        let (terminal, files) = (self.server(Server::Terminal), self.server(Server::Files));
        for client in self.pcs().map(|pc| pc.host).chain([terminal; 60]) {
            let controller =
                if self.one_in(2) { Server::Controller } else { Server::SecondController }
                    .at(self.hospital);
            let account = format!("staff{}", self.before(15).rng.below(900));
            while self.one_in(7) {
                kerberos::log_on(&mut self.script, (&client, &controller), &account, false);
                self.script.wait(3_000_000, 9_000_000);
            }
            kerberos::log_on(&mut self.script, (&client, &controller), &account, true);
            if client.ip != terminal.ip {
                administration::smb(&mut self.script, (&client, &controller), "SYSVOL", "gpt.ini");
                administration::smb(&mut self.script, (&client, &files), "wards", "rota.xlsx");
            }
        }
    }

    /// Pages from a long tail of sites, news that refreshes itself, and an antivirus program's look-ups.
    fn browse(&mut self) {
        let proxy = self.server(Server::Proxy);
        for pc in self.pcs() {
            for _ in 0..self.pages {
                let popularity = self.before(55).rng.below(17);
                let name = format!("www.site-{}.example", self.script.rng.below(1 << popularity));
                administration::connect(&mut self.script, (&pc.host, &proxy), &name);
                self.call(&proxy, &name, (600, 2_500));
            }
            if self.one_in(40) {
                let name = format!("www.site-{}.example", self.before(2).rng.below(4));
                for _ in 0..18 {
                    administration::connect(&mut self.script, (&pc.host, &proxy), &name);
                    self.script.wait(179_000_000, 181_000_000);
                }
            }
            for _ in 0..if self.one_in(30) { 40 } else { 1 } {
                let [one, other] =
                    [(); 2].map(|()| u128::from_be_bytes(self.before(55).rng.array()));
                let name = format!("{one:032x}.{other:032x}.reputation.antivirus.example");
                dns::look_up(&mut self.script, self.hospital, pc, &name, [127, 0, 0, 2].into());
            }
        }
    }

    fn help_desk(&mut self) {
        for pc in self.pcs() {
            let desk = Host {
                ttl: 128,
                ..extra(
                    self.hospital,
                    INTEL,
                    Subnet::HELP_DESK.host(2 + self.script.rng.below(3) as u8),
                )
            };
            match self.before(55).rng.below(200) {
                0 | 1 => administration::rdp(&mut self.script, (&desk, &pc.host)),
                2 => administration::vnc(&mut self.script, (&desk, &pc.host)),
                3 => [desk, pc.host]
                    .iter()
                    .for_each(|host| self.call(host, "relay.splashtop.com", (9_000, 9_000))),
                _ => {}
            }
        }
    }

    /// Monitors that report every two minutes, and are switched off at night and at weekends.
    fn day_ward(&mut self, is_opening: bool) {
        let central = self.hospital.server(Role::Central);
        for number in 1..=DAY_WARD_MONITORS {
            let host = extra(self.hospital, PHILIPS_MONITORING, Subnet::DAY_WARD.host(1 + number));
            let monitor = Device {
                ordinal: u32::MAX,
                role: Role::Monitor,
                host,
                name: format!("day-{number}"),
                stay: (0, 1_000),
                version: None,
            };
            let first = self.before(1).now();
            if is_opening {
                arp::announce(&mut self.script, &host);
            }
            hl7::vital_signs(&mut self.script, self.hospital, &monitor);
            for report in 0..30 {
                self.script.jump(first + 2 * report * MINUTE);
                let port = self.script.any_port();
                tls::exchange(
                    &mut self.script,
                    (&host, port),
                    (&central.host, HTTPS),
                    Client::Embedded,
                    &self.hospital.fqdn(central),
                    (900, 120),
                );
            }
        }
    }

    fn back_up(&mut self) {
        let backup = self.server(Server::Backup);
        for server in
            [Server::Controller, Server::SecondController, Server::Files, Server::Terminal]
                .map(|server| self.server(server))
        {
            administration::smb(self.before(30), (&backup, &server), "C$", "backup.vhdx");
        }
        for server in self.all(&[Role::Pacs, Role::Engine, Role::Ehr, Role::PumpServer]) {
            administration::ssh(self.before(30), (&backup, &server.host), 200_000);
        }
        self.call(&backup, "vault.backup.example", (15_000, 500));
    }

    /// Installs on a few PCs each night. On the day after Patch Tuesday it installs on every Windows host.
    fn distribute(&mut self, is_patch_day: bool, is_inventory_day: bool) {
        let server = self.server(Server::Distribution);
        for device in
            self.all(&[Role::Pc, Role::Research, Role::Viewer, Role::Ct, Role::Mr, Role::Analyser])
        {
            let is_pc = matches!(device.role, Role::Pc | Role::Research);
            if is_patch_day || is_pc && self.one_in(6) {
                administration::install(self.before(45), (&server, &device.host));
            }
            if is_patch_day && is_pc {
                self.call(
                    &device.host,
                    &format!("dl.patches-{}.example", self.number / 24),
                    (500, 15_000),
                );
            }
            if is_inventory_day && is_pc {
                administration::winrm(self.before(5), (&server, &device.host));
            }
        }
    }

    /// Engineers reach some scanners and servers through the jump host.
    fn maintain(&mut self) {
        let jump = self.server(Server::JumpHost);
        for device in self.all(&[
            Role::Ct,
            Role::Mr,
            Role::Pacs,
            Role::Engine,
            Role::PumpServer,
            Role::Central,
        ]) {
            match (self.before(55).rng.below(4), device.role) {
                (0, Role::Ct | Role::Mr) => {
                    administration::rdp(&mut self.script, (&jump, &device.host))
                }
                (0, _) => administration::ssh(&mut self.script, (&jump, &device.host), 9_000),
                _ => {}
            }
        }
    }
}
