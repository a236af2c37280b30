//! The location of a source's logs: one file, a file name pattern, or all of a tool's logs in a
//! folder.

use std::io;
use std::path::{Path, PathBuf};

use wildmatch::WildMatch;

use crate::logs::{Tool, is_packed};

/// The reason why a configured path cannot be followed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoPlace {
    /// A wildcard appears in a folder name.
    #[error("'{0}': `*` and `?` may stand in the last part alone")]
    PatternOfFolders(PathBuf),
    /// The folder is missing or is not a directory.
    #[error("'{0}' is not there, or no folder: logs may come later, their folder must be there")]
    NoFolder(PathBuf),
}

/// The folder and the file names of a tool's logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    pub(super) folder: PathBuf,
    /// Each source's file name or pattern. `None` selects all of the tool's supported logs.
    patterns: Vec<Option<String>>,
    tool: Tool,
}

/// How a file relates to the followed logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Interest {
    /// The file matches the configured name or pattern or, in a followed folder, is one of the
    /// tool's supported logs.
    Read,
    /// The file may be a rotated log. It is read from its mark or, without one, from its start if
    /// it was modified after following began.
    Finish,
}

const WILD: [char; 2] = ['*', '?'];

impl Place {
    /// Interprets a configured path as a folder, a file or a pattern.
    ///
    /// # Errors
    /// [`NoPlace`] if the parent folder is missing or has a wildcard in its path.
    pub fn of(tool: Tool, path: &Path) -> Result<Self, NoPlace> {
        if path.is_dir() {
            return Ok(Self { folder: path.to_owned(), patterns: vec![None], tool });
        }
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let folder = folder.unwrap_or(Path::new("."));
        if folder.to_string_lossy().contains(WILD) {
            return Err(NoPlace::PatternOfFolders(path.to_owned()));
        }
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned());
        match (folder.is_dir(), name) {
            (true, Some(name)) => {
                Ok(Self { folder: folder.to_owned(), patterns: vec![Some(name)], tool })
            }
            _ => Err(NoPlace::NoFolder(folder.to_owned())),
        }
    }

    /// Switches to following a folder if the path has become one, as when the tool starts later or
    /// a dangling link gets its target.
    pub(super) fn settle(&mut self) {
        if let [Some(name)] = &self.patterns[..]
            && self.folder.join(name).is_dir()
        {
            (self.folder, self.patterns) = (self.folder.join(name), vec![None]);
        }
    }

    /// Whether both places may name one file, by whichever path.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        let names_file_of = |one: &Self, other: &Self| {
            let mut names = one.patterns.iter().flatten().filter(|name| !name.contains(WILD));
            names.any(|name| other.interest(name).is_some())
        };
        let is_wide = |place: &Self| {
            place.patterns.iter().any(|one| one.as_ref().is_none_or(|name| name.contains(WILD)))
        };
        let folder = |place: &Self| place.folder.canonicalize().unwrap_or(place.folder.clone());
        self.tool == other.tool
            && folder(self) == folder(other)
            && (is_wide(self) && is_wide(other)
                || names_file_of(self, other)
                || names_file_of(other, self))
    }

    /// The files of two places that overlap.
    pub(crate) fn joined(mut self, other: Self) -> Self {
        self.patterns.extend(other.patterns);
        self
    }

    /// Lists the matching log files that exist now.
    ///
    /// # Errors
    /// If the folder cannot be read.
    pub fn logs(&self) -> io::Result<Vec<PathBuf>> {
        let mut logs = Vec::new();
        for entry in std::fs::read_dir(&self.folder)? {
            let entry = entry?;
            if self.interest(&entry.file_name().to_string_lossy()) == Some(Interest::Read) {
                logs.push(entry.path());
            }
        }
        Ok(logs)
    }

    pub(super) fn interest(&self, name: &str) -> Option<Interest> {
        if is_packed(name) {
            return None;
        }
        let each = self.patterns.iter().filter_map(|one| self.interest_by(one.as_deref(), name));
        each.min_by_key(|interest| *interest != Interest::Read)
    }

    fn interest_by(&self, pattern: Option<&str>, name: &str) -> Option<Interest> {
        let Some(pattern) = pattern else {
            return self.tool.reads(name).then_some(Interest::Read);
        };
        if WildMatch::new(pattern).matches(name) {
            return Some(Interest::Read);
        }
        // Recognise rotated names by their prefix: `eve.json` becomes `eve.json.1` or
        // `eve.json-20260105`, and `dns.log` becomes `dns.2026-01-05-08-00-00.log`.
        let begin = pattern.split(WILD).next().unwrap_or_default();
        let begin = begin.strip_suffix("log").unwrap_or(begin);
        (!begin.is_empty() && name.starts_with(begin)).then_some(Interest::Finish)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn patterns_fit_names() {
        for (pattern, name, fits) in [
            ("eve.json", "eve.json", true),
            ("eve.json", "eve.json.1", false),
            ("eve*.json", "eve-2026.json", true),
            ("eve*.json", "eve.json", true),
            ("eve*.json", "eve.json.1", false),
            ("*a*b?", "xaybbc", true),
            ("*a*b?", "xayb", false),
            ("s?d.log", "süd.log", true),
            ("*", "", true),
            ("?", "", false),
        ] {
            let place = Place {
                folder: ".".into(),
                patterns: vec![Some(pattern.into())],
                tool: Tool::Zeek,
            };
            assert_eq!(place.interest(name) == Some(Interest::Read), fits, "{pattern} {name}");
        }
    }

    #[test]
    fn a_place_is_a_file_a_pattern_or_a_folder() {
        let folder = tempfile::tempdir().unwrap();
        let place = |name: &str| Place::of(Tool::Zeek, &folder.path().join(name));
        let all = place("").unwrap();
        assert_eq!(all.interest("dns.log.1"), Some(Interest::Read));
        assert_eq!((all.interest("stats.log"), all.interest("dns.log.gz")), (None, None));
        let one = place("eve.json").unwrap();
        assert_eq!(one.interest("eve.json"), Some(Interest::Read));
        assert_eq!(one.interest("eve.json-20260105"), Some(Interest::Finish));
        assert_eq!((one.interest("eve.json.1.gz"), one.interest("fast.log")), (None, None));
        let zeek = place("dns.log").unwrap();
        assert_eq!(zeek.interest("dns.2026-01-05-08-00-00.log"), Some(Interest::Finish));
        assert!(all.overlaps(&zeek) && !zeek.overlaps(&one) && zeek.overlaps(&zeek));
        let (logs, conn) = (place("*.log").unwrap(), place("conn*").unwrap());
        assert!(logs.overlaps(&conn) && zeek.overlaps(&logs) && !zeek.overlaps(&conn));
        assert_eq!(zeek.joined(conn).interest("conn.log.1"), Some(Interest::Read));
        let mut later = place("current").unwrap();
        std::fs::create_dir(folder.path().join("current")).unwrap();
        later.settle();
        assert_eq!(later, place("current").unwrap());
        let error = place("*/eve.json").unwrap_err().to_string();
        assert!(error.contains("in the last part alone"), "{error}");
        assert!(matches!(place("none/eve.json"), Err(NoPlace::NoFolder(_))));
    }
}
