//! What we report of the peers' captures, held against the peers' own expected outputs.
//!
//! Each peer's file turns its outputs into claims. A claim that we do not report, and a value of
//! ours that a peer which lists all of that key does not have, is a disagreement. Each one must be
//! in `disagreements` with its reason, and each one there must still be.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::inspected::{say, shared_captures, verbatim_events};

mod arkime;
mod asked;
mod claim;
mod disagreements;
mod icsnpp;
mod ja4;
mod ndpi;
mod ours;
mod peergen;
mod printed;
mod questions;
mod suricata;
mod tapirx;
mod tcpdump;
mod tshark;
mod windows;
mod zeek;

use claim::{Claims, Peer, Said};
use disagreements::{DISAGREEMENTS, Disagreement};

/// The peers, the most medical first.
const PEERS: &[Peer] = &[
    tapirx::PEER,
    peergen::PEER,
    arkime::PEER,
    ndpi::PEER,
    ja4::PEER,
    suricata::PEER,
    zeek::PEER,
    icsnpp::PEER,
    tcpdump::PEER,
    tshark::PEER,
    windows::PEER,
];

/// How many values must agree at least, by what they are of: the numbers reached. Raise them with
/// the code, never lower them without a word in the change log.
const FLOORS: &[(&str, usize)] = &[
    ("BACNET", 31),
    ("CDP", 51),
    ("DHCP", 414),
    ("DHCPV6", 58),
    ("DICOM", 144),
    ("DTLS", 3),
    ("ENIP", 5),
    ("FTP", 1),
    ("HL7", 33),
    ("HTTP", 57),
    ("ICMP", 4),
    ("JA4", 172),
    ("KERBEROS", 267),
    ("LDAP", 3),
    ("LLDP", 292),
    ("MODBUS", 21),
    ("MQTT", 3),
    ("NBNS", 15),
    ("NETBIOS", 85),
    ("NTLM", 17),
    ("NTP", 299),
    ("OPCUA", 1),
    ("QUIC", 74),
    ("RDP", 3),
    ("RTSP", 2),
    ("S7", 1),
    ("SDC", 10),
    ("SIP", 3),
    ("SMB", 39),
    ("SNMP", 29),
    ("SSDP", 7),
    ("SSH", 4),
    ("SYSLOG", 21),
    ("TELNET", 1),
    ("TLS", 183),
    ("TLS SNI", 179),
    ("WSD", 7),
];

/// What came of one value of one file.
#[derive(Clone, Copy, Debug, Default)]
struct Count {
    agreeing: usize,
    /// The peer lists so many more than we report.
    missing: usize,
    /// We report so many more than a peer that lists all.
    surplus: usize,
}

/// How many values of one kind agree.
#[derive(Clone, Copy, Debug, Default)]
struct Score {
    agreeing: usize,
    all: usize,
    /// Beside them: peers contradict each other over so many.
    disputed: usize,
}

/// What came of all comparisons.
#[derive(Debug, Default)]
struct Report {
    /// By what the values are of.
    scores: BTreeMap<String, Score>,
    /// Disagreements with their reasons.
    listed: Vec<String>,
    /// Disagreements without one.
    unlisted: Vec<String>,
    /// Which of [`DISAGREEMENTS`] were met.
    met: BTreeSet<usize>,
}

#[test]
fn agrees_with_the_peers() {
    let Some(folder) = shared_captures() else { return };
    let mut report = Report::default();
    for peer in PEERS {
        for claims in (peer.claims)(&folder.join(peer.folder)) {
            let file = Path::new(peer.folder).join(&claims.file);
            let ours = ours::said(&verbatim_events(&folder.join(&file)));
            report.add(&file.to_string_lossy(), &compare(&claims, &ours));
        }
    }
    report.listed.iter().for_each(say);
    for (protocol, Score { agreeing, all, disputed }) in &report.scores {
        let beside = format!("; over {disputed} more, peers contradict each other");
        let beside = if *disputed > 0 { beside.as_str() } else { "" };
        say(format!("{protocol}: {agreeing} of {all} agree with the peers{beside}"));
    }
    for dispute in DISAGREEMENTS.iter().filter_map(|known| known.dispute) {
        assert!(dispute.is_shown(&folder), "no other peer says so: {dispute:?}");
    }
    report.check();
}

impl Report {
    /// One file's comparison.
    fn add(&mut self, file: &str, counts: &BTreeMap<Said, Count>) {
        // Where we report another value than the peer, both are one value that does not agree.
        let mut sums: BTreeMap<(&str, &str, String), [Count; 2]> = BTreeMap::new();
        for (said, count) in counts {
            let differs = count.missing + count.surplus > 0;
            let is_disputed = differs && self.disagree(file, said, *count);
            let sum = sums.entry((&said.by, said.key, said.protocol())).or_default();
            sum[0].agreeing += count.agreeing;
            sum[usize::from(is_disputed)].missing += count.missing;
            sum[usize::from(is_disputed)].surplus += count.surplus;
        }
        for ((.., protocol), [sum, disputed]) in sums {
            let score = self.scores.entry(protocol).or_default();
            score.agreeing += sum.agreeing;
            score.all += sum.agreeing + sum.missing.max(sum.surplus);
            score.disputed += disputed.missing.max(disputed.surplus);
        }
    }

    /// Notes a difference; gives whether peers contradict each other over it.
    fn disagree(&mut self, file: &str, said: &Said, count: Count) -> bool {
        let line = describe(file, said, count);
        let Some(known) = DISAGREEMENTS.iter().position(|known| known.is_of(file, said)) else {
            self.unlisted.push(line);
            return false;
        };
        self.met.insert(known);
        let Disagreement { reason, dispute, .. } = &DISAGREEMENTS[known];
        let begin = if dispute.is_some() { "peers disagree, not counted: " } else { "" };
        self.listed.push(format!("{line}: {begin}{reason}"));
        dispute.is_some()
    }

    fn check(&self) {
        let known = DISAGREEMENTS.iter().enumerate();
        let stale: Vec<&Disagreement> =
            known.filter(|(known, _)| !self.met.contains(known)).map(|(_, known)| known).collect();
        assert!(self.unlisted.is_empty(), "not in disagreements.rs:\n{}", self.unlisted.join("\n"));
        assert!(stale.is_empty(), "in disagreements.rs, but they agree: {stale:#?}");
        for (protocol, floor) in FLOORS {
            let reached = self.scores.get(*protocol).map_or(0, |score| score.agreeing);
            assert!(reached >= *floor, "{protocol}: {reached} agree, {floor} did");
        }
        let floored: Vec<&str> = FLOORS.iter().map(|(protocol, _)| *protocol).collect();
        let scored: Vec<&str> = self.scores.keys().map(String::as_str).collect();
        assert_eq!(scored, floored, "a floor for each protocol");
    }
}

/// What of the claims we report, and what of ours a peer that lists all does not have.
fn compare(claims: &Claims, ours: &BTreeMap<Said, usize>) -> BTreeMap<Said, Count> {
    let mut counts = BTreeMap::new();
    for (said, &theirs) in &claims.said {
        let reported = ours.get(said).copied().unwrap_or(0);
        let agreeing = theirs.min(reported);
        let count = Count { agreeing, missing: theirs - agreeing, surplus: 0 };
        counts.insert(said.clone(), count);
    }
    for (said, &reported) in ours {
        let theirs = claims.said.get(said).copied().unwrap_or(0);
        if reported > theirs && claims.excludes(said) {
            counts.entry(said.clone()).or_insert_with(Count::default).surplus = reported - theirs;
        }
    }
    counts
}

fn describe(file: &str, said: &Said, count: Count) -> String {
    let what = match (count.missing, count.surplus) {
        (missing, 0) => format!("missing {missing} of {}", count.agreeing + missing),
        (_, surplus) => format!("reported {surplus} more"),
    };
    let Said { by, key, value } = said;
    format!("{file} {key} = {value:?}{}{by}: {what}", if by.is_empty() { "" } else { " by " })
}
