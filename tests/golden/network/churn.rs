//! A routed hospital whose pumps move, change address, are replaced and gain IPv6. No DHCP is mirrored.

use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;

use wardmesh_common::event::Event;
use wardmesh_common::testkit::sized;
use wardmesh_simulator::End;
use wardmesh_tests::draw::Draw;

use super::cluster::Cluster;
use super::traffic::Traffic;

const PLACEHOLDER: &str = "10.9.9.9";
const ENGINE: &str = "10.0.0.10";
const BEDS: u8 = 5;
const ROUNDS: u64 = 14;
const ROUND: Duration = Duration::from_mins(20);

struct Pump {
    number: u8,
    ipv4: IpAddr,
    ipv6: Option<IpAddr>,
}

struct Ward {
    draw: Draw,
    pumps: Vec<Pump>,
    /// The number of pumps so far.
    count: u8,
    /// The addresses handed out so far.
    issued: u8,
    /// The addresses that pumps have left, and in which round.
    free: Vec<(u64, IpAddr)>,
}

impl Ward {
    fn ipv4(&mut self, round: u64) -> IpAddr {
        let reusable = self.free.iter().position(|(left, _)| *left < round);
        if let Some(at) = reusable.filter(|_| self.draw.below(2) == 0) {
            return self.free.remove(at).1;
        }
        self.issued += 1;
        [10, 30, self.draw.within(1, 3) as u8, self.issued].into()
    }

    fn change(&mut self, bed: usize, round: u64) {
        match self.draw.below(10) {
            0 | 1 => {
                let new = self.ipv4(round);
                let old = std::mem::replace(&mut self.pumps[bed].ipv4, new);
                self.free.push((round, old));
            }
            2 => {
                self.count += 1;
                (self.pumps[bed].number, self.pumps[bed].ipv6) = (self.count, None);
            }
            3 => {
                let (subnet, host) = (self.draw.within(1, 2) as u16, self.draw.number() as u16);
                let address =
                    Ipv6Addr::new(0xfd00, 0, 0, subnet, 7, round as u16, bed as u16, host);
                self.pumps[bed].ipv6 = Some(address.into());
            }
            _ => {}
        }
    }
}

/// A pump's report as if it had been sent later and from another address.
fn resent(report: &[Event], ip: IpAddr, delay: Duration) -> impl Iterator<Item = Event> {
    let engine = if ip.is_ipv6() { "fd00::10" } else { ENGINE }.parse().ok();
    let swap = move |old: Option<IpAddr>| match old.map(|old| old.to_string()).as_deref() {
        Some(PLACEHOLDER) => Some(ip),
        Some(ENGINE) => engine,
        _ => old,
    };
    report.iter().cloned().map(move |mut event| {
        event.observed_at = event.observed_at.plus(delay);
        event.device.ip = swap(event.device.ip);
        event.peer.iter_mut().for_each(|peer| peer.ip = swap(peer.ip));
        event
    })
}

#[test]
fn each_pump_stays_one_row_with_its_current_address() {
    let report = |number| {
        Traffic::new()
            .routed(End::Server, ENGINE)
            .routed(End::Client, PLACEHOLDER)
            .own_report(number, "Model 7")
            .events()
    };
    let reports = Vec::from_iter((0..=24).map(report));
    for seed in 0..sized(4, 16) {
        let mut ward = Ward {
            draw: Draw::new(seed),
            pumps: Vec::new(),
            count: BEDS,
            issued: 0,
            free: Vec::new(),
        };
        ward.pumps =
            (1..=BEDS).map(|number| Pump { number, ipv4: ward.ipv4(0), ipv6: None }).collect();
        let (mut events, mut story) = (Vec::new(), String::new());
        for round in 0..ROUNDS {
            for bed in 0..ward.pumps.len() {
                if round > 0 {
                    ward.change(bed, round);
                }
                let pump = &ward.pumps[bed];
                for (nth, ip) in (0..).zip([Some(pump.ipv4), pump.ipv6].into_iter().flatten()) {
                    let delay =
                        ROUND * round as u32 + Duration::from_secs(bed as u64 * 20 + nth * 5);
                    events.extend(resent(&reports[usize::from(pump.number)], ip, delay));
                    story += &format!("{round}:P{}@{ip} ", pump.number);
                }
            }
        }
        let inventory = Cluster::of(&events).inventory();
        let context = format!("seed {seed}: {story}{inventory}");
        assert_eq!(
            inventory.all("class", "infusion-pump").len(),
            usize::from(ward.count),
            "{context}"
        );
        let others = inventory.0.iter().filter(|row| row["class"] != "infusion-pump");
        assert!(
            others.into_iter().all(|row| !row["ips"].to_string().contains("10.30.")
                && !row["ips"].to_string().contains(":7:")),
            "{context}"
        );
        for pump in &ward.pumps {
            let row = inventory.one("serial", &format!("SN77{:03}", pump.number));
            for ip in [Some(pump.ipv4), pump.ipv6].into_iter().flatten() {
                assert_eq!(inventory.all("ips", &ip.to_string()), [row], "{ip}, {context}");
            }
        }
    }
}
