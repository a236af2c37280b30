//! The terms on which one source lists an indicator. In a hunt's list they follow it, as one word for each source.
//!
//! ```text
//! a.example 100..200 100..300,x,upath,c30,mAMBER,tLoader
//! ```
//!
//! Apply version 5 has only the period. The letters are short because a list has 73 bytes for each of 100,000 indicators.

use std::collections::BTreeMap;
use std::fmt;

use super::findings::Severity;

/// The members of a finding's `detail` that the terms fill.
pub(super) const THREAT: &str = "threat";
pub(super) const NOT_COMPARED: &str = "not_compared";
const DIRECTION: &str = "direction";
const CONFIDENCE: &str = "confidence";
const MARKING: &str = "marking";

/// Stands for a space within a word.
const SPACE: &str = "\u{a0}";

/// A time of validity, in Unix seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Period {
    pub from: u64,
    pub until: u64,
}

/// The default matches always and everywhere, and is high.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Terms {
    pub period: Option<Period>,
    /// The server's port.
    pub port: Option<u16>,
    /// A name matches without the names below it.
    pub is_exact: bool,
    /// The host serves anybody's files.
    pub is_shared: bool,
    /// The listed address only called in, and moved little data. Scanners try every public server.
    pub is_caller: bool,
    /// The parts of the pattern that traffic cannot be compared with, such as `path`.
    pub unseen: Vec<String>,
    /// From 0 to 100.
    pub confidence: Option<u8>,
    /// The level of the Traffic Light Protocol, such as `AMBER`.
    pub marking: String,
    /// Sorts last, so that terms which differ only in it are neighbours.
    pub threat: String,
}

impl Terms {
    /// Reads one word of a line.
    pub fn parse(word: &str) -> Option<Self> {
        let mut terms = Self::default();
        let mut rest = Some(word).filter(|word| !word.is_empty())?;
        while !rest.is_empty() && !rest.starts_with('t') {
            let (item, further) = rest.split_once(',').unwrap_or((rest, ""));
            match item.split_at_checked(1)? {
                ("p", port) => terms.port = Some(port.parse().ok()?),
                ("x", "") => terms.is_exact = true,
                ("i", "") => terms.is_caller = true,
                ("s", "") => terms.is_shared = true,
                ("u", part) => terms.unseen.push(part.to_owned()),
                ("c", confidence) => terms.confidence = Some(confidence.parse().ok()?),
                ("m", marking) => marking.clone_into(&mut terms.marking),
                _ => {
                    let (from, until) = item.split_once("..")?;
                    terms.period =
                        Some(Period { from: from.parse().ok()?, until: until.parse().ok()? });
                }
            }
            rest = further;
        }
        terms.threat = rest.strip_prefix('t').unwrap_or_default().replace(SPACE, " ");
        Some(terms)
    }

    /// The terms that apply version 5 can store.
    pub fn period_only(&self) -> Self {
        Self { period: self.period, ..Self::default() }
    }

    /// The bounds of the confidence are those of the scale None, Low, Med, High in STIX 2.1, appendix A.
    pub fn severity(&self) -> Severity {
        let is_wider = !self.unseen.is_empty();
        match self.confidence {
            Some(..30) => Severity::Low,
            _ if self.is_caller || is_wider && self.is_shared => Severity::Low,
            Some(..70) => Severity::Medium,
            _ if is_wider => Severity::Medium,
            _ => Severity::High,
        }
    }

    /// Replaces what a finding says about its indicator.
    pub(super) fn describe(&self, detail: &mut BTreeMap<String, String>) {
        let members = [
            (THREAT, self.threat.clone()),
            (DIRECTION, if self.is_caller { "inbound" } else { "" }.to_owned()),
            (NOT_COMPARED, self.unseen.join(", ")),
            (CONFIDENCE, self.confidence.map(|own| format!("{own} of 100")).unwrap_or_default()),
            (
                MARKING,
                if self.marking.is_empty() {
                    String::new()
                } else {
                    format!("TLP:{}", self.marking)
                },
            ),
        ];
        for (name, text) in members {
            match text.is_empty() {
                true => detail.remove(name),
                false => detail.insert(name.to_owned(), text),
            };
        }
    }
}

impl fmt::Display for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut items = Vec::new();
        items.extend(self.period.map(|Period { from, until }| format!("{from}..{until}")));
        items.extend(self.port.map(|port| format!("p{port}")));
        items.extend(self.is_exact.then(|| "x".to_owned()));
        items.extend(self.is_shared.then(|| "s".to_owned()));
        items.extend(self.is_caller.then(|| "i".to_owned()));
        items.extend(self.unseen.iter().map(|part| format!("u{part}")));
        items.extend(self.confidence.map(|confidence| format!("c{confidence}")));
        items.extend((!self.marking.is_empty()).then(|| format!("m{}", self.marking)));
        items.extend(
            (!self.threat.is_empty()).then(|| format!("t{}", self.threat.replace(' ', SPACE))),
        );
        f.write_str(&items.join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_is_read_as_it_was_written() {
        for word in ["1..2", "1..2,p443,x,s,i,upath,ufile:name,c30,mAMBER+STRICT,tA,\u{a0}b", "tt"]
        {
            assert_eq!(Terms::parse(word).map(|terms| terms.to_string()).as_deref(), Some(word));
        }
        assert_eq!(["p70000", "1..", "é", "x,,s"].map(Terms::parse), [None, None, None, None]);
    }
}
