//! Reads switches' MAC address tables as their command lines print them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::net::MacAddress;
use wardmesh_common::switch_ports::{is_uplink, is_virtual};
use wardmesh_domain::state::inventory::attachments::Attachment;
use wardmesh_files::{lines, mac, text};

const ROWS_MAX: usize = 200_000;
const NAME_LENGTH_MAX: usize = 128;
const SKIPPED_MAX: usize = 1_000;

#[derive(Debug, Default)]
pub struct Ports {
    pub stations: Vec<(MacAddress, Attachment)>,
    /// Each uplink with its number of addresses.
    pub uplinks: Vec<(String, usize)>,
    /// The switches whose whole table it is.
    pub complete: Vec<String>,
    /// The switches' own and group addresses.
    pub internal: usize,
    /// The first lines that have a MAC address but could not be read.
    pub skipped: Vec<(usize, &'static str)>,
}

/// The switch in a prompt such as `sw-1#show mac`, `admin@sw-1> show` or `<sw-1>display`.
fn prompt(line: &str) -> Option<(&str, Extent)> {
    let (before, command) = line.trim_start_matches(['<', ' ']).split_once(['#', '>'])?;
    let name = before.rsplit('@').next()?.split('(').next()?.trim_end();
    let is_name =
        !name.is_empty() && name.len() <= NAME_LENGTH_MAX && !name.contains(char::is_whitespace);
    (is_name && ["sh", "dis", "do sh"].iter().any(|verb| command.trim_start().starts_with(verb)))
        .then(|| (name, Extent::of(command)))
}

/// How much of a table a command shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Whole,
    /// All addresses of some ports, or an unknown part.
    Ports,
    /// Some addresses, by which an uplink looks like an access port.
    Addresses,
}

impl Extent {
    fn of(command: &str) -> Self {
        let command = command.to_ascii_lowercase().replace("| no-more", "");
        match () {
            () if command.contains('|')
                || command.contains("vlan")
                || command.split_whitespace().any(|word| mac(word).is_some()) =>
            {
                Self::Addresses
            }
            () if command.contains(" int")
                || command.contains(|sign: char| sign.is_ascii_digit()) =>
            {
                Self::Ports
            }
            () => Self::Whole,
        }
    }
}

fn vlan(word: &str) -> Option<u16> {
    word.split_once("/-")
        .map_or(word, |(id, _)| id)
        .parse()
        .ok()
        .filter(|id| (1..4_095).contains(id))
}

/// The port and VLAN among the words before and after a MAC address.
fn place<'a>(
    before: &[&str],
    after: &[&'a str],
    is_port_first: bool,
) -> Option<(&'a str, Option<u16>)> {
    let is_named = |word: &&str| {
        let is_numbered = word.contains(|sign: char| sign.is_ascii_digit())
            && (word.starts_with(char::is_alphabetic) || word.contains('/'));
        is_virtual(word) || is_numbered && !word.contains("/-")
    };
    let at = if is_port_first { 0 } else { after.iter().position(is_named)? };
    let others = after
        .iter()
        .enumerate()
        .filter(|(other, _)| *other != at && before.is_empty())
        .map(|(_, word)| word);
    Some((
        after.get(at).filter(|port| port.len() <= NAME_LENGTH_MAX)?,
        before.iter().chain(others).find_map(|word| vlan(word)),
    ))
}

impl Ports {
    /// `switch` is for the rows that follow no prompt.
    pub fn read(bytes: &[u8], switch: Option<&str>) -> Result<Self, String> {
        let (text, mut found) = (text(bytes).map_err(|cause| cause.to_string())?, Self::default());
        let (mut switch, mut is_port_first, mut rows) = (switch, false, 0);
        let (mut ports, mut extent) = (BTreeMap::<_, BTreeMap<_, _>>::new(), Extent::Ports);
        let (mut complete, mut is_whole_table) = (BTreeSet::new(), false);
        for (number, line) in (1..).zip(lines(&text)) {
            if let Some((name, shown)) = prompt(line) {
                (switch, extent) = (Some(name), shown);
                is_whole_table =
                    shown == Extent::Whole && line.to_ascii_lowercase().contains("mac");
                continue;
            }
            let words: Vec<_> = line
                .split(|sign: char| sign.is_whitespace() || sign == '\u{8}')
                .filter(|word| !word.is_empty())
                .take(32)
                .collect();
            let Some((at, address)) = words.iter().enumerate().find_map(|(at, word)| {
                Some((at, mac(word).filter(|_| word.parse::<IpAddr>().is_err())?))
            }) else {
                if let [first, second, third, ..] = words[..]
                    && first.eq_ignore_ascii_case("mac")
                    && second.eq_ignore_ascii_case("address")
                {
                    is_port_first =
                        third.eq_ignore_ascii_case("port") || third.eq_ignore_ascii_case("located");
                }
                continue;
            };
            rows += 1;
            match place(&words[..at], &words[at + 1..], is_port_first) {
                _ if rows > ROWS_MAX => {
                    return Err(format!("the file exceeds the limit of {ROWS_MAX} addresses"));
                }
                _ if words.iter().any(|word| word.parse::<IpAddr>().is_ok()) => {
                    found.skip(number, "an ARP entry: use 'networks import-addresses'")
                }
                _ if extent == Extent::Addresses => found.skip(number, "the command was filtered, which makes an uplink look like an access port: paste the whole table"),
                _ if !address.is_unicast() => found.internal += 1,
                None => found.skip(number, "no port"),
                Some((port, _)) if is_virtual(port) => found.internal += 1,
                Some((port, vlan)) => {
                    let switch = switch.ok_or_else(|| {
                        format!("line {number}: no prompt names the switch: give it with --switch")
                    })?;
                    complete.extend(is_whole_table.then_some(switch));
                    ports.entry((switch, port)).or_default().entry(address).or_insert(vlan);
                }
            }
        }
        if rows == 0 {
            return Err("no line has a MAC address: paste the output of 'show mac address-table' or its like".to_owned());
        }
        found.complete = complete.into_iter().map(str::to_owned).collect();
        found.assign(ports);
        Ok(found)
    }

    fn skip(&mut self, line: usize, why: &'static str) {
        match self.skipped.len() {
            ..SKIPPED_MAX => self.skipped.push((line, why)),
            SKIPPED_MAX => self.skipped.push((line, "this and later skipped lines are not named")),
            _ => {}
        }
    }

    /// An address on two ports of a switch is on the one with fewer addresses.
    fn assign(&mut self, ports: BTreeMap<(&str, &str), BTreeMap<MacAddress, Option<u16>>>) {
        let (mut ports, mut placed) = (Vec::from_iter(ports), BTreeSet::new());
        ports.sort_by_key(|(_, stations)| stations.len());
        for ((switch, port), stations) in ports {
            if is_uplink(port, stations.len()) {
                self.uplinks.push((format!("{switch} {port}"), stations.len()));
                continue;
            }
            let (name, address) =
                if switch.parse::<IpAddr>().is_ok() { ("", switch) } else { (switch, "") };
            let place = Attachment {
                switch: name.to_owned(),
                switch_address: address.to_owned(),
                port: port.to_owned(),
                shared: stations.len() as u16,
                ..Attachment::default()
            };
            let new = stations.into_iter().filter(|(mac, _)| placed.insert((switch, *mac)));
            self.stations
                .extend(new.map(|(mac, vlan)| (mac, Attachment { vlan, ..place.clone() })));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Vec<String>, String> {
        let ports = Ports::read(text.as_bytes(), None)?;
        let stations = ports
            .stations
            .iter()
            .map(|(mac, place)| format!("{:x} {place} {}", mac.0[5], place.vlan.unwrap_or(0)));
        Ok(stations
            .chain(ports.uplinks.iter().map(|(port, count)| format!("{port}: {count}")))
            .chain(ports.skipped.iter().map(|(line, why)| format!("{line}: {why}")))
            .collect())
    }

    #[test]
    fn each_vendors_columns_give_the_port_and_vlan() {
        for (row, expected) in [
            ("  20    0012.2100.0007    DYNAMIC     Gi1/0/7", "7 sw port Gi1/0/7 20"),
            ("* 20 0012.2100.0007 dynamic Yes 1200 Te1/30", "7 sw port Te1/30 20"),
            ("0012.2100.0007  Dynamic  20  FastEthernet0/1", "7 sw port FastEthernet0/1 20"),
            ("00:12:21:00:00:07  20  dynamic  1/1/5", "7 sw port 1/1/5 20"),
            ("MAC Address Port VLAN\r\n001221-000007 25 20", "7 sw port 25 20"),
            ("icu 00:12:21:00:00:07 D - ge-0/0/7.0 0 0", "7 sw port ge-0/0/7.0 0"),
            ("0012-2100-0007 20/-/- GE0/0/7 dynamic", "7 sw port GE0/0/7 20"),
            (
                "1 0012.2100.0007 DYNAMIC Po1\n1 0012.2100.0008 DYNAMIC Po1\nAll 0100.0ccc.cccc STATIC CPU",
                "sw Po1: 2",
            ),
            (
                "Internet 10.0.0.7 3 0012.2100.0007 ARPA Gi0/1",
                "2: an ARP entry: use 'networks import-addresses'",
            ),
        ] {
            assert_eq!(read(&format!("admin@sw> show mac\n{row}")), Ok(vec![expected.to_owned()]));
        }
        for filter in ["address 0012.2100.0007", "| include 0007", "vlan 20"] {
            let lines = read(&format!(
                "core#show mac address-table {filter}\n20 0012.2100.0007 DYNAMIC Te1/1/1"
            ));
            assert!(
                matches!(lines.as_deref(), Ok([line]) if line.starts_with("2: the command was filtered")),
                "{filter}"
            );
        }
        assert!(
            read("20 0012.2100.0007 DYNAMIC Gi1/0/7")
                .is_err_and(|fault| fault.contains("--switch"))
        );
    }
}
