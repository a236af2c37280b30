//! Evaluates exported IPv4 access lists as IOS does: without state, and the first match decides.

use std::net::Ipv4Addr;

use super::*;

/// A connection, by the name of its protocol in an access list.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flow {
    pub(super) protocol: &'static str,
    pub(super) client: (Ipv4Addr, u16),
    pub(super) server: (Ipv4Addr, u16),
}

pub(super) fn flow(client: &str, server: &str, protocol: &'static str, port: u16) -> Flow {
    Flow {
        protocol,
        client: (client.parse().unwrap(), 50_000),
        server: (server.parse().unwrap(), port),
    }
}

/// The lists for packets from and to some devices.
pub(super) struct Acl {
    devices: Vec<Ipv4Addr>,
    lists: [Vec<String>; 2],
}

impl Acl {
    /// The approved rules of policy `p` at site `a`, as `cisco-acl` or `radius-dacl`.
    #[track_caller]
    pub(super) fn of(ward: &Cluster, format: &str) -> Self {
        let export = |format| {
            ward.ok(
                &format!("GET policies/p/export?site=a&enforce=true&format={format}"),
                Value::Null,
            )
            .as_str()
            .unwrap()
            .to_owned()
        };
        let (text, devices) =
            (export(format), export("edl").lines().filter_map(|line| line.parse().ok()).collect());
        if format == "radius-dacl" {
            let entries = text
                .lines()
                .filter_map(|line| line.split_once("\"ip:inacl#")?.1.split(['=', '"']).nth(1));
            return Self {
                devices,
                lists: [entries.map(str::to_owned).collect(), vec!["permit ip any any".to_owned()]],
            };
        }
        Self::read(&text, devices)
    }

    /// The two named lists of `cisco-acl`.
    pub(super) fn read(text: &str, devices: Vec<Ipv4Addr>) -> Self {
        let mut lists = text.split("\nip access-list extended ").skip(1).map(|list| {
            list.lines()
                .skip(1)
                .map_while(|line| line.strip_prefix(' '))
                .filter(|line| !line.starts_with("remark "))
                .map(str::to_owned)
                .collect()
        });
        Self { devices, lists: [lists.next().unwrap(), lists.next().unwrap()] }
    }

    pub(super) fn devices(&self) -> &[Ipv4Addr] {
        &self.devices
    }

    /// Each port that an entry names, with its neighbours. All others share the verdict of one of these.
    pub(super) fn ports(&self) -> Vec<u16> {
        let named = self
            .lists
            .iter()
            .flatten()
            .flat_map(|entry| entry.split(' '))
            .filter_map(|word| word.parse::<u16>().ok());
        let all: std::collections::BTreeSet<_> =
            named.flat_map(|port| [port.saturating_sub(1), port, port.saturating_add(1)]).collect();
        all.into_iter().collect()
    }

    /// Whether the first packet arrives.
    pub(super) fn delivers(&self, flow: Flow) -> bool {
        self.permits(flow.protocol, [flow.client, flow.server], false)
    }

    /// Whether the first packet and its answer arrive. A group sends no answer.
    pub(super) fn passes(&self, flow: Flow) -> bool {
        self.delivers(flow) && (flow.server.0.is_multicast() || self.answers(flow))
    }

    /// Whether the server's packets on an open connection arrive.
    pub(super) fn answers(&self, flow: Flow) -> bool {
        self.permits(flow.protocol, [flow.server, flow.client], true)
    }

    fn permits(&self, protocol: &str, ends: [(Ipv4Addr, u16); 2], is_answer: bool) -> bool {
        let mut applying =
            self.lists.iter().zip(ends).filter(|(_, (ip, _))| self.devices.contains(ip));
        applying.all(|(list, _)| {
            list.iter()
                .find(|entry| matches(entry, protocol, ends, is_answer))
                .is_some_and(|entry| entry.starts_with("permit"))
        })
    }
}

fn matches(entry: &str, protocol: &str, ends: [(Ipv4Addr, u16); 2], is_answer: bool) -> bool {
    let words: Vec<_> = entry.split(' ').collect();
    let (mut rest, mut is_match) = (&words[2..], ["ip", protocol].contains(&words[1]));
    let (bits, number) = (
        |text: &str| text.parse::<Ipv4Addr>().unwrap().to_bits(),
        |text: &str| text.parse::<u16>().unwrap(),
    );
    for (ip, port) in ends {
        let (has_host, has_port);
        (has_host, rest) = match rest {
            ["any", rest @ ..] => (true, rest),
            ["host", host, rest @ ..] => (bits(host) == ip.to_bits(), rest),
            [network, wildcard, rest @ ..] => {
                (ip.to_bits() & !bits(wildcard) == bits(network), rest)
            }
            _ => panic!("{entry}"),
        };
        (has_port, rest) = match rest {
            ["eq", only, rest @ ..] => (number(only) == port, rest),
            ["range", first, last, rest @ ..] => {
                ((number(first)..=number(last)).contains(&port), rest)
            }
            rest => (true, rest),
        };
        is_match &= has_host && has_port;
    }
    match rest {
        [] => is_match,
        ["established"] | ["match-all", "+ack", "+syn"] => is_match && is_answer,
        ["echo"] => is_match && !is_answer,
        _ => panic!("{entry}"),
    }
}
