//! ARP and lease tables that are no CSV: the output of a command, or a DHCP server's own file.

use std::net::IpAddr;

use wardmesh_files::{days, lines, plain};

use super::addresses::{Cells, UNBOUND, hardware};

/// One row for each line that has an address, or for each `lease` block of ISC DHCP.
pub(super) fn rows(text: &str) -> impl Iterator<Item = (usize, Cells)> {
    let mut lines = (1..).zip(lines(text));
    std::iter::from_fn(move || {
        loop {
            let (number, line) = lines.next()?;
            let block = line.trim().strip_circumfix("lease ", '{');
            let cells = match block {
                Some(ip) => Some(lease(
                    ip.trim(),
                    lines.by_ref().map(|(_, line)| line.trim()).take_while(|line| *line != "}"),
                )),
                None => entry(line),
            };
            if let Some(cells) = cells {
                return Some((number, cells));
            }
        }
    })
}

/// A block of dhcpd.leases(5). Its times are in UTC.
fn lease<'a>(ip: &str, statements: impl Iterator<Item = &'a str>) -> Cells {
    let mut cells = Cells { ip: ip.to_owned(), is_journal: true, ..Cells::default() };
    for statement in statements {
        let words = statement.split(';').next().unwrap_or_default().split_whitespace();
        match words.take(5).collect::<Vec<_>>()[..] {
            ["hardware", _, mac] => mac.clone_into(&mut cells.mac),
            ["binding", "state", state] => state.clone_into(&mut cells.state),
            ["ends", "epoch", seconds] => seconds.clone_into(&mut cells.expiry),
            ["ends", _, day, time] => cells.expiry = format!("{}T{time}Z", day.replace('/', "-")),
            _ => {}
        }
    }
    cells
}

/// A line's MAC address with the first IP address before it, or else the first after it. Others are its scope, mask or server.
fn entry(line: &str) -> Option<Cells> {
    let words = line
        .split(|sign: char| sign.is_whitespace() || ",;|=()<>[]\"".contains(sign))
        .filter(|word| !word.is_empty());
    // `netsh` puts a dash before a value.
    let words: Vec<_> = words.map(|word| word.trim_start_matches('-')).take(64).collect();
    let is_ip = |word: &str| {
        word.split(['/', '%']).next().is_some_and(|bare| bare.parse::<IpAddr>().is_ok())
    };
    // Twelve decimal digits are more likely a counter or a time.
    let is_mac = |word: &&str| {
        !is_ip(word)
            && word.contains(|sign: char| !sign.is_ascii_digit())
            && word.len() >= 11
            && hardware(word).is_ok_and(|mac| mac.is_some())
    };
    let mac = words.iter().position(is_mac);
    let first = words.iter().position(|word| is_ip(word));
    // A log line can name a server before the address that the message is about.
    let is_sentence = |mac: &usize| {
        words.get(mac.wrapping_sub(1)).is_some_and(|word| ["to", "from", "at"].contains(word))
    };
    let ip = mac
        .filter(is_sentence)
        .and_then(|mac| words[..mac].iter().rposition(|word| is_ip(word)))
        .or(first);
    // A host or an interface may be called `backup`.
    let is_state = |word: &&&str| {
        UNBOUND.contains(&plain(word).as_str())
            && !["backup", "free"].contains(&plain(word).as_str())
    };
    // dnsmasq starts a line with the end of the lease.
    let expiry = words.first().filter(|word| {
        word.len() == 10 && word.bytes().all(|byte| byte.is_ascii_digit()) && mac == Some(1)
    });
    let text = |word: Option<&&str>| word.map_or_else(String::new, |word| (*word).to_owned());
    ip.or(mac).filter(|_| !line.trim_start().starts_with('#'))?;
    Some(Cells {
        ip: text(ip.and_then(|at| words.get(at))),
        mac: text(mac.and_then(|at| words.get(at))),
        state: text(words.iter().find(is_state)),
        expiry: expiry.map_or_else(|| dated_end(&words), |word| (*word).to_owned()),
        ..Cells::default()
    })
}

/// The date of a line that ends in the style of `Mon Mar 3 10:00:00 2025`, as FortiGate's leases do.
fn dated_end(words: &[&str]) -> String {
    let [.., month, day, time, year] = words else { return String::new() };
    let date = format!("{month} {day} {year}");
    let is_date = month.len() == 3 && time.contains(':') && days(&date.to_lowercase()).len() == 1;
    if is_date { date } else { String::new() }
}
