//! Windows releases, and which of them a text may mean.

use crate::words::is_among;

/// A year and a month.
pub type Month = (u16, u8);

pub struct Release {
    pub line: &'static str,
    pub version: &'static str,
    /// The NT version.
    pub nt: &'static str,
    pub builds: (u32, u32),
    pub appeared: Month,
}

const fn release(
    line: &'static str,
    version: &'static str,
    nt: &'static str,
    builds: (u32, u32),
    appeared: Month,
) -> Release {
    Release { line, version, nt, builds, appeared }
}

/// The releases of Windows Server between those that are named after a year.
pub const CHANNEL: &str = "Server Core";

/// Builds and years as endoflife.date lists them; the months, and the releases before Windows XP, are model-labelled.
const RELEASES: [Release; 49] = [
    release("95", "", "", (0, 0), (1995, 8)),
    release("98", "", "", (0, 0), (1998, 6)),
    release("Me", "", "", (0, 0), (2000, 9)),
    release("CE", "", "", (0, 0), (1996, 11)),
    release("NT", "", "4.0", (1381, 1381), (1993, 7)),
    release("2000", "", "5.0", (2195, 2195), (1999, 12)),
    release("XP", "", "5.1", (2600, 2600), (2001, 8)),
    release("Vista", "", "6.0", (6000, 6003), (2006, 11)),
    release("7", "", "6.1", (7600, 7601), (2009, 7)),
    release("8", "", "6.2", (9200, 9200), (2012, 8)),
    release("8.1", "", "6.3", (9600, 9600), (2013, 8)),
    release("10", "1507", "10.0", (10240, 10240), (2015, 7)),
    release("10", "1511", "10.0", (10586, 10586), (2015, 11)),
    release("10", "1607", "10.0", (14393, 14393), (2016, 7)),
    release("10", "1703", "10.0", (15063, 15063), (2017, 3)),
    release("10", "1709", "10.0", (16299, 16299), (2017, 9)),
    release("10", "1803", "10.0", (17134, 17134), (2018, 3)),
    release("10", "1809", "10.0", (17763, 17763), (2018, 9)),
    release("10", "1903", "10.0", (18362, 18362), (2019, 3)),
    release("10", "1909", "10.0", (18362, 18363), (2019, 9)),
    release("10", "2004", "10.0", (19041, 19041), (2020, 4)),
    release("10", "20h2", "10.0", (19041, 19042), (2020, 9)),
    release("10", "21h1", "10.0", (19041, 19043), (2021, 3)),
    release("10", "21h2", "10.0", (19041, 19044), (2021, 9)),
    release("10", "22h2", "10.0", (19041, 19045), (2022, 9)),
    release("11", "21h2", "10.0", (22000, 22000), (2021, 6)),
    release("11", "22h2", "10.0", (22621, 22621), (2022, 9)),
    release("11", "23h2", "10.0", (22621, 22631), (2023, 9)),
    release("11", "24h2", "10.0", (26100, 26100), (2024, 6)),
    release("11", "25h2", "10.0", (26100, 26200), (2025, 9)),
    release("11", "26h1", "10.0", (28000, 28000), (2026, 1)),
    release("Server 2003", "", "5.2", (3790, 3790), (2003, 3)),
    release("Server 2008", "", "6.0", (6001, 6003), (2008, 2)),
    release("Server 2008 R2", "", "6.1", (7600, 7601), (2009, 7)),
    release("Server 2012", "", "6.2", (9200, 9200), (2012, 8)),
    release("Server 2012 R2", "", "6.3", (9600, 9600), (2013, 8)),
    release("Server 2016", "", "10.0", (14393, 14393), (2016, 9)),
    release("Server 2019", "", "10.0", (17763, 17763), (2018, 10)),
    release("Server 2022", "", "10.0", (20348, 20348), (2021, 8)),
    release("Server 2025", "", "10.0", (26100, 26100), (2024, 11)),
    release(CHANNEL, "1709", "", (16299, 16299), (2017, 9)),
    release(CHANNEL, "1803", "", (17134, 17134), (2018, 3)),
    release(CHANNEL, "1903", "", (18362, 18362), (2019, 3)),
    release(CHANNEL, "1909", "", (18362, 18363), (2019, 9)),
    release(CHANNEL, "2004", "", (19041, 19041), (2020, 4)),
    release(CHANNEL, "20h2", "", (19041, 19042), (2020, 9)),
    release(CHANNEL, "23h2", "", (25398, 25398), (2023, 9)),
    release("RT", "", "", (0, 0), (2012, 8)),
    release("RT 8.1", "", "", (0, 0), (2013, 8)),
];

pub const ALL: u64 = (1 << RELEASES.len()) - 1;

/// The releases that an installed Windows may be, as bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Windows {
    pub releases: u64,
    pub service_pack: Option<u8>,
    pub build: Option<u32>,
    /// The update revision after the build, which no traffic shows.
    pub revision: Option<u32>,
}

pub fn select(wanted: impl Fn(&Release) -> bool) -> u64 {
    (0..).zip(&RELEASES).filter(|(_, one)| wanted(one)).fold(0, |bits, (at, _)| bits | 1 << at)
}

pub fn lines(names: &[&str]) -> u64 {
    select(|one| names.iter().any(|name| name.eq_ignore_ascii_case(one.line)))
}

pub fn members(bits: u64) -> impl Iterator<Item = &'static Release> + Clone {
    (0..).zip(&RELEASES).filter(move |(at, _)| bits & 1 << at != 0).map(|(_, one)| one)
}

/// `narrower` if it agrees with `bits`.
pub const fn narrowed(bits: u64, narrower: u64) -> u64 {
    if bits & narrower == 0 { bits } else { bits & narrower }
}

/// Writes out `WS2016`, `WinSvr2022`, `W2K16` and `Win2k8R2`.
fn abbreviated_server(word: &str) -> Option<String> {
    let rest = ["ws20", "w2k", "win2k", "winsvr20", "winsrv20", "winserver20"]
        .iter()
        .find_map(|start| word.strip_prefix(start))?;
    let (year, second) = rest.strip_suffix("r2").map_or((rest, ""), |year| (year, "r2"));
    Some(format!("windows server 20{:02} {second}", year.parse::<u8>().ok()?))
}

pub fn words(text: &str) -> Vec<String> {
    let lower = text.to_ascii_lowercase().replace("(r)", "").replace("service pack ", "sp");
    let words = lower
        .split(|c: char| !c.is_ascii_alphanumeric() && c != '.')
        .map(|word| word.trim_matches('.'));
    let mut all = Vec::new();
    for word in words.filter(|word| !word.is_empty()) {
        if let Some(server) = abbreviated_server(word) {
            all.extend(server.split_whitespace().map(str::to_owned));
            continue;
        }
        let prefixes = [
            ("windows", "windows"),
            ("win", "windows"),
            ("wes", "windows embedded standard"),
            ("wec", "windows ce"),
            ("posready", "windows posready"),
            ("xpe", "windows xp"),
        ];
        let joined = prefixes.iter().find_map(|(start, full)| {
            let rest = word.strip_prefix(start)?;
            (rest.is_empty()
                || rest.starts_with(|c: char| c.is_ascii_digit())
                || is_among(rest, "xp ce nt"))
            .then_some((*full, rest))
        });
        let (full, rest) = joined.unwrap_or(("", word));
        let parts = rest.strip_suffix("r2").map_or([rest, ""], |year| [year, "r2"]);
        all.extend(full.split(' ').chain(parts).filter(|word| !word.is_empty()).map(str::to_owned));
    }
    all
}

/// The releases of one alternative, such as `server 2012 r2`, by its name alone.
pub fn by_name(words: &[String]) -> u64 {
    let has = |list: &str| words.iter().any(|word| is_among(word, list));
    let version = words.iter().find(|word| RELEASES.iter().any(|one| one.version == **word));
    let server =
        ["2003", "2008", "2012", "2016", "2019", "2022", "2025"].into_iter().find(|year| has(year));
    let channel =
        select(|one| one.line == CHANNEL && version.is_some_and(|own| own == one.version));
    match server {
        _ if has("compact ce mobile phone") => lines(&["CE"]),
        _ if has("rt") => lines(&[if has("8.1") { "RT 8.1" } else { "RT" }]),
        _ if has("server") && channel != 0 => channel,
        Some(year @ ("2008" | "2012")) if has("r2") => lines(&[&format!("Server {year} R2")]),
        Some(year) if !has("10 11 ltsb ltsc") => lines(&[&format!("Server {year}")]),
        _ if has("2009 2002") => lines(&["XP"]),
        _ => {
            let is_line = |word: &&String| lines(&[word.trim_end_matches("se")]) != 0;
            let line = words.iter().find(is_line).map(|word| lines(&[word.trim_end_matches("se")]));
            let long_term = [
                ("2015", "1507"),
                ("2016", "1607"),
                ("2019", "1809"),
                ("2021", "21h2"),
                ("2024", "24h2"),
            ];
            let long_term =
                long_term.iter().find(|(year, _)| has(year)).map(|(_, version)| *version);
            let bits = line.unwrap_or_else(|| match () {
                () if has("server") => select(|one| one.line.starts_with("Server")),
                () if has("ltsb ltsc iot") => lines(&["10", "11"]),
                () if has("embedded posready") => lines(&["CE", "XP", "7", "8", "8.1"]),
                () => ALL,
            });
            match version.map(String::as_str).or(long_term) {
                Some(version) => narrowed(bits, select(|one| one.version == version)),
                None => bits,
            }
        }
    }
}

/// The build and revision in `10.0.14393.6709`, `19045.3803` or `7601`.
pub fn build(word: &str) -> Option<(u32, Option<u32>)> {
    let mut numbers = word
        .split('.')
        .filter_map(|part| part.parse::<u32>().ok())
        .skip_while(|number| *number < 1_000);
    let build = numbers.next().filter(|build| by_build(*build) != 0)?;
    Some((build, numbers.next()))
}

/// An enablement package raises the build that people see, and not the one that NTLM sends.
pub fn by_build(build: u32) -> u64 {
    select(|one| build == one.builds.0 || build == one.builds.1 || one.nt == "6.0" && build == 6002)
}

/// The first build with cumulative updates.
const CUMULATIVE_FROM: u32 = 10_240;

/// The build that shares its revisions with one, if its updates are cumulative.
pub fn base_build(build: u32) -> Option<u32> {
    members(by_build(build)).map(|one| one.builds.0).min().filter(|base| *base >= CUMULATIVE_FROM)
}

/// The base build and the revision in a record's bound.
pub fn cumulative_build(bound: &str) -> Option<(u32, u32)> {
    let (number, revision) = build(bound)?;
    base_build(number).zip(revision)
}

pub fn service_pack(word: &str) -> Option<u8> {
    word.strip_prefix("sp")?.get(..1)?.parse().ok()
}

impl Windows {
    /// Reads an operating system's name, such as `Windows 7 or Server 2008 R2` or `XP Embedded`.
    pub fn read(text: &str) -> Option<Self> {
        let words = words(&text.replace(", Server", " or Server"));
        let first = words.first()?;
        let is_server =
            first == "server" && words.get(1).is_some_and(|year| year.starts_with("20"));
        if !is_server && !is_among(first, "xp vista") && !words.iter().any(|word| word == "windows")
        {
            return None;
        }
        let mut releases = 0;
        for alternative in words.split(|word| word == "or") {
            let since = members(releases).map(|one| one.appeared.0).min();
            releases |= match alternative {
                [word] if word == "later" => select(|one| Some(one.appeared.0) >= since),
                // In `Windows NT 6.1`, the number decides.
                _ => match alternative
                    .iter()
                    .find(|word| RELEASES.iter().any(|one| one.nt == **word))
                {
                    Some(nt) if by_name(alternative) & lines(&["NT"]) != 0 => {
                        select(|one| one.nt == nt)
                    }
                    _ => by_name(alternative),
                },
            };
        }
        let windows = Self { releases, service_pack: None, build: None, revision: None };
        Some(windows.refined(text)).filter(|one| one.releases != 0)
    }

    /// Adds the build and service pack in a text, where they agree with the releases.
    pub fn refined(mut self, text: &str) -> Self {
        let words = words(text);
        if let Some((number, revision)) = words.iter().find_map(|word| build(word))
            && self.releases & by_build(number) != 0
        {
            // A host with one of Windows 10's builds is seldom the Server Core that shares it.
            self.releases = narrowed(self.releases & by_build(number), !lines(&[CHANNEL]));
            // A source that knows the revision gives the build after any enablement package.
            if revision.is_some() {
                self.releases = narrowed(self.releases, select(|one| one.builds.1 == number));
            }
            (self.build, self.revision) = (Some(number), revision);
        }
        self.service_pack = words.iter().find_map(|word| service_pack(word)).or(self.service_pack);
        self
    }

    /// What two sources say together; `None` if they disagree.
    pub fn with(self, other: Self) -> Option<Self> {
        let releases = self.releases & other.releases;
        let (build, revision) = if self.build.is_some() {
            (self.build, self.revision)
        } else {
            (other.build, other.revision)
        };
        let service_pack = self.service_pack.or(other.service_pack);
        (releases != 0).then_some(Self { releases, service_pack, build, revision })
    }

    pub fn name(self) -> String {
        let mut lines: Vec<_> = members(self.releases).map(|one| one.line).collect();
        lines.dedup();
        match lines[..] {
            [_] | [_, _] => format!("Windows {}", lines.join(" or ")),
            [first, ..] if first.starts_with("Server") => "Windows Server".to_owned(),
            ["10", ..] => "Windows 10 or later".to_owned(),
            _ => "Windows".to_owned(),
        }
    }

    /// The release, service pack and build, as far as they are known.
    pub fn version(self) -> Option<String> {
        let only = members(self.releases)
            .next()
            .filter(|one| self.releases.is_power_of_two() && !one.version.is_empty());
        let revision = self.revision.map(|number| format!(".{number}")).unwrap_or_default();
        let parts = [
            only.map(|one| one.version.to_uppercase()),
            self.service_pack.map(|number| format!("SP{number}")),
            self.build.map(|number| format!("build {number}{revision}")),
        ];
        Some(parts.into_iter().flatten().collect::<Vec<_>>().join(" "))
            .filter(|text| !text.is_empty())
    }

    pub fn title(self) -> String {
        self.version().map_or_else(|| self.name(), |version| format!("{} {version}", self.name()))
    }

    pub(crate) const fn has_build(self) -> bool {
        self.build.is_some()
    }

    /// False if both have builds, and those differ.
    pub(crate) fn may_have_build_of(self, other: Self) -> bool {
        self.build.zip(other.build).is_none_or(|(own, other)| own == other)
    }

    pub const fn has_revision(self) -> bool {
        self.revision.is_some()
    }

    pub fn cumulative_build(self) -> Option<(u32, u32)> {
        base_build(self.build?).zip(self.revision)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_releases_as_people_and_systems_write_them() {
        for (text, expected) in [
            ("Windows 7 Ultimate 7601 Service Pack 1", "Windows 7 SP1 build 7601"),
            ("WIN7", "Windows 7"),
            ("XP Embedded", "Windows XP"),
            ("Windows Embedded Standard 7", "Windows 7"),
            ("WES2009", "Windows XP"),
            ("Windows Embedded Compact 7", "Windows CE"),
            ("Windows 10 IoT Enterprise LTSC 2019", "Windows 10 1809"),
            ("Windows 10 Pro 10.0.19045.3803", "Windows 10 22H2 build 19045.3803"),
            (
                "Windows Server (R) 2008 Standard 6002 Service Pack 2",
                "Windows Server 2008 SP2 build 6002",
            ),
            ("Win2012R2", "Windows Server 2012 R2"),
            ("Windows 7 or Server 2008 R2", "Windows 7 or Server 2008 R2"),
            ("Windows 10, Server 2016 or later", "Windows 10 or later"),
            (
                "Windows Server 2022 23H2 (OS Build 25398.1189)",
                "Windows Server Core 23H2 build 25398.1189",
            ),
            ("Windows RT 8.1", "Windows RT 8.1"),
            ("Windows 5.1", "Windows XP"),
            ("Windows 8.1", "Windows 8.1"),
            ("Windows", "Windows"),
            ("Wind River Linux", ""),
        ] {
            let read = Windows::read(text)
                .map(|one| format!("{} {}", one.name(), one.version().unwrap_or_default()));
            assert_eq!(read.unwrap_or_default().trim_end(), expected, "{text}");
        }
    }
}
