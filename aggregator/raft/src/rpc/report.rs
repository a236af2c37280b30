//! A node's supported apply version and latest digest, carried in its status reply.
//!
//! Version 1 of the RPC encoding is frozen and has no fields for them, so both travel as SemVer
//! build metadata in the version string: `0.1.0+apply.2.digest.INDEX.HEX`. Builds that predate this
//! treat the string as opaque.

use std::fmt;

use wardmesh_domain::state::storage::digest::Digest;

/// The contents of [`NodeStatus::version`](super::NodeStatus::version).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The software version, without metadata.
    pub(crate) release: String,
    /// The newest apply version that the build supports.
    pub(crate) apply_version: u16,
    /// The latest digest of the node's state.
    pub(crate) digest: Option<Digest>,
}

impl Report {
    /// Parses a status reply's version string, ignoring unknown metadata. A build that names no
    /// apply version supports version 1.
    pub fn parse(version: &str) -> Self {
        let (release, metadata) = version.split_once('+').unwrap_or((version, ""));
        let field = |key: &str, nth| metadata.split('.').skip_while(|word| *word != key).nth(nth);
        let index = field("digest", 1).and_then(|index| index.parse().ok());
        let value = field("digest", 2).and_then(|hex| u64::from_str_radix(hex, 16).ok());
        Self {
            release: release.to_owned(),
            apply_version: field("apply", 1).and_then(|number| number.parse().ok()).unwrap_or(1),
            digest: index.zip(value).map(|(index, value)| Digest { index, value }),
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}+apply.{}", self.release, self.apply_version)?;
        match self.digest {
            Some(Digest { index, value }) => write!(f, ".digest.{index}.{value:016x}"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_encoding_is_frozen_and_extensible() {
        let digest = Some(Digest { index: 17, value: 0xabc });
        let report = Report { release: "0.1.0".to_owned(), apply_version: 2, digest };
        let text = "0.1.0+apply.2.digest.17.0000000000000abc";
        assert_eq!(report.to_string(), text);
        assert_eq!(Report::parse(text), report);
        assert_eq!(Report::parse(&format!("{text}.later.9")), report);
    }

    #[test]
    fn missing_or_malformed_metadata_means_version_1() {
        let oldest = Report { release: "0.1.0".to_owned(), apply_version: 1, digest: None };
        for text in ["0.1.0", "0.1.0+", "0.1.0+apply.x.digest.17", "0.1.0+digest.1.zz.apply"] {
            assert_eq!(Report::parse(text), oldest, "{text}");
        }
    }
}
