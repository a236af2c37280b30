//! A row's operating system: read from its columns into fields, and named as matching and support dates expect it.

use wardmesh_files::plain;

use crate::windows::Windows;

/// The first build of Windows 11.
const WINDOWS_11_FROM: u32 = 22_000;

/// The releases of Windows' long-term servicing channel, by their builds.
const LONG_TERM: [(u32, &str); 5] = [
    (10_240, "LTSB 2015"),
    (14_393, "LTSB 2016"),
    (17_763, "LTSC 2019"),
    (19_044, "LTSC 2021"),
    (26_100, "LTSC 2024"),
];

/// Names that exports write without spaces.
const JOINED: [(&str, &str); 7] = [
    ("WindowsServer", "Windows Server "),
    ("RedHatEnterpriseLinux", "Red Hat Enterprise Linux"),
    ("SuseLinuxEnterpriseServer", "SUSE Linux Enterprise Server"),
    ("OracleLinux", "Oracle Linux"),
    ("RockyLinux", "Rocky Linux"),
    ("AmazonLinux", "Amazon Linux"),
    ("CentOSStream", "CentOS Stream"),
];

/// The editions of Windows that differ in their flaws or their end of support.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Edition {
    #[default]
    Unstated,
    Client,
    LongTerm,
    IotLongTerm,
    Server,
}

impl Edition {
    /// Reads an edition's name, or its ID such as `IoTEnterpriseS`, where the S marks long-term servicing.
    pub(super) fn read(cell: &str) -> Self {
        let name = plain(cell);
        let has = |words: &[&str]| words.iter().any(|word| name.contains(word));
        let is_long_term =
            has(&["ltsc", "ltsb"]) || name.trim_end_matches(['n', 'k']).ends_with("enterprises");
        match is_long_term {
            // `ServerRdsh` is the ID of Windows Enterprise multi-session.
            _ if has(&["server", "datacenter"]) && !has(&["rdsh"]) => Self::Server,
            true if has(&["iot"]) => Self::IotLongTerm,
            true => Self::LongTerm,
            false => Self::Client,
        }
    }
}

/// An empty field is unknown.
#[derive(Debug, Default)]
pub(super) struct System<'a> {
    /// Such as `Windows` or `Ubuntu`. A list with one column has the whole name here.
    family: &'a str,
    pub(super) edition: Edition,
    /// Such as `22H2` or `8.6`.
    release: &'a str,
    /// Such as `10.0.19045.4046`.
    build: String,
}

/// The build number in `10.0.19045.4046`, `19045.4046` or `19045`.
fn build_number(text: &str) -> Option<u32> {
    let number = text.strip_prefix("10.0.").unwrap_or(text).split('.').next()?.parse().ok()?;
    (number >= LONG_TERM[0].0).then_some(number)
}

/// A build without the thousands separator that a spreadsheet gave it: `19,045` or `19'045.4046`.
fn ungrouped(cell: &str) -> String {
    let joined =
        cell.split_once([',', '\'', ' ', '\u{a0}', '\u{202f}']).map(|(a, b)| [a, b].concat());
    let is_build = |text: &String| {
        text.split('.').next().is_some_and(|number| number.len() == 5)
            && build_number(text).is_some()
    };
    joined.filter(is_build).unwrap_or_else(|| cell.to_owned())
}

impl<'a> System<'a> {
    /// A distribution replaces a bare `Linux`, whose version would be taken for the kernel's.
    pub(super) fn take_family(&mut self, cell: &'a str) {
        if self.family.is_empty() || self.family.eq_ignore_ascii_case("linux") {
            self.family = cell;
        }
    }

    /// Exports put builds under the heading of the version, so the value decides which field it is.
    pub(super) fn take_version(&mut self, cell: &'a str) {
        let build = ungrouped(cell);
        if self.release.is_empty() && build_number(&build).is_none() {
            self.release = cell;
        } else if build.len() > self.build.len() {
            self.build = build;
        }
    }

    /// `None` if the row names no system.
    pub(super) fn name(&self) -> Option<String> {
        if let Some(name) = self.windows_name() {
            return Some(name);
        }
        let family = JOINED
            .iter()
            .fold(self.family.to_owned(), |name, (joined, spaced)| name.replace(joined, spaced));
        let version = format!("{} {}", self.release, self.build);
        match (family.trim(), version.trim()) {
            ("", number) if !number.starts_with(char::is_alphabetic) => None,
            (family, version) if family.contains(version) => Some(family.to_owned()),
            (family, version) if version.starts_with(family) => Some(version.to_owned()),
            (family, version) => Some(format!("{family} {version}")),
        }
    }

    /// The name of a Windows whose build and edition say more than its family does.
    fn windows_name(&self) -> Option<String> {
        let is_long_term = matches!(self.edition, Edition::LongTerm | Edition::IotLongTerm);
        let build = match plain(self.family).trim_start_matches("microsoft") {
            "windows" => &self.build,
            "windows10" | "windows11" if is_long_term => &self.build,
            "" if self.release.is_empty() && self.build.starts_with("10.0.") => &self.build,
            _ if self.family.starts_with("10.0.") => self.family,
            _ => return None,
        };
        let number = build_number(build)?;
        let line = match self.edition {
            Edition::Unstated => "Windows",
            Edition::Server => "Windows Server",
            _ if number >= WINDOWS_11_FROM => "Windows 11",
            _ => "Windows 10",
        };
        if let Some((_, release)) = LONG_TERM.iter().find(|(own, _)| is_long_term && *own == number)
        {
            let edition =
                if self.edition == Edition::IotLongTerm { "IoT Enterprise" } else { "Enterprise" };
            return Some(format!(
                "{line} {edition} {release} build {}",
                build.trim_start_matches("10.0.")
            ));
        }
        let known = |line| Windows::read(&format!("{line} {build}")).filter(|one| one.has_build());
        // A build that only a server has decides. One that the table lacks stays as it was written.
        let release = known(line).or_else(|| known("Windows Server"));
        Some(release.map_or_else(|| format!("{line} {build}"), Windows::title))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_name_one_system() {
        for (families, edition, versions, name) in [
            ("Linux|RedHatEnterpriseLinux", "", "8.6", "Red Hat Enterprise Linux 8.6"),
            ("Linux|Ubuntu", "", "22.04", "Ubuntu 22.04"),
            ("Windows10|Windows", "", "22H2|19045", "Windows10 22H2 19045"),
            ("Windows", "Pro", "10.0.19044.7663", "Windows 10 21H2 build 19044.7663"),
            (
                "Windows",
                "IoTEnterpriseS",
                "10.0.19044.7663",
                "Windows 10 IoT Enterprise LTSC 2021 build 19044.7663",
            ),
            (
                "Windows 10",
                "Enterprise LTSC",
                "17763",
                "Windows 10 Enterprise LTSC 2019 build 17763",
            ),
            ("Windows", "Enterprise", "10.0.20348.2227", "Windows Server 2022 build 20348.2227"),
            ("Windows", "ServerStandard", "10.0.17763.1", "Windows Server 2019 build 17763.1"),
            ("Windows", "ServerRdsh", "10.0.26100.1", "Windows 11 24H2 build 26100.1"),
            ("Windows", "Pro", "22H2|19,045", "Windows 10 22H2 build 19045"),
            ("Windows", "Pro", "10.0.29999.1", "Windows 11 10.0.29999.1"),
            ("", "", "8.6", ""),
        ] {
            let mut system = System { edition: Edition::read(edition), ..System::default() };
            families.split('|').for_each(|cell| system.take_family(cell));
            versions.split('|').for_each(|cell| system.take_version(cell));
            assert_eq!(system.name().unwrap_or_default(), name);
        }
    }
}
