//! The version order of each ecosystem, and the test of a version against the spans of a CVE record.

use std::cmp::Ordering::{self, Equal, Greater, Less};

use wardmesh_domain::state::vulnerabilities::records::{Form, Span};
use wardmesh_inventory::version::{Relation, Version};
use wardmesh_inventory::words::{has_digit, is_among};

use super::range::{CHANGED_BY_SPREADSHEET, Membership, NOT_UNDERSTOOD, Range, admits, undecided};

const BYTES_MAX: usize = 128;

/// Words that put a version before its release, the earliest first.
const PRERELEASES: [&str; 8] = ["dev", "snapshot", "alpha", "beta", "milestone", "pre", "rc", "cr"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Scheme {
    Debian,
    Rpm,
    Alpine,
    Maven,
    Python,
    Semantic,
    /// A complete version of software without an ecosystem: `1.0.1g`, `8.9p1`, `2.0-beta9`.
    Upstream,
    /// The same, but it may be cut short, as in `Apache/2.4`.
    Banner,
    /// The release of an operating system. `6.9` may also stand for `6.9.4`.
    System,
    Firmware,
}

impl Scheme {
    /// The scheme of a package.
    pub fn of(key: &str) -> Option<Self> {
        Some(match key.strip_prefix("pkg:")?.split('/').next()? {
            "deb" => Self::Debian,
            "rpm" => Self::Rpm,
            "apk" => Self::Alpine,
            "maven" => Self::Maven,
            "pypi" => Self::Python,
            "npm" | "golang" | "cargo" => Self::Semantic,
            _ => Self::Upstream,
        })
    }

    /// The position of an installed version relative to one that a record names.
    pub fn relation(self, own: &str, named: &str) -> Relation {
        if own.eq_ignore_ascii_case(named) {
            return Relation::Ordered(Equal);
        }
        // The libraries index by byte, and one of them parses numbers of any length.
        if [own, named].iter().any(|text| !text.is_ascii() || text.len() > BYTES_MAX) {
            return Relation::Unlike;
        }
        // The libraries give any text a position, also `v2.1` and `2.x`.
        let own = own.strip_prefix(['v', 'V']).filter(|_| self != Self::Firmware).unwrap_or(own);
        let is_plain = own.starts_with(|c: char| c.is_ascii_digit())
            && !own.split('.').any(|part| matches!(part, "x" | "X" | "*"));
        let ordered = match self {
            _ if !is_plain && self != Self::Firmware => None,
            Self::Debian | Self::Rpm => {
                // Banners and some SBOM tools leave the epoch out.
                let named = match named.split_once(':') {
                    Some((_, rest)) if !own.contains(':') => rest,
                    _ => named,
                };
                // Some advisories for RPM packages do so too.
                let own = match own.split_once(':') {
                    Some((_, rest)) if self == Self::Rpm && !named.contains(':') => rest,
                    _ => own,
                };
                Some(match self {
                    Self::Rpm => rpm_version::Evr::parse(own).cmp(&rpm_version::Evr::parse(named)),
                    _ => deb_version::compare_versions(own, named),
                })
            }
            Self::Alpine => Some(deb_version::compare_versions(&as_debian(own), &as_debian(named))),
            Self::Maven => {
                let [own, named] = [own, named].map(mvn_version::ComparableVersion::new);
                Some(own.cmp(&named))
            }
            Self::Python => parsed::<pep440_rs::Version>(own, named),
            Self::Semantic => {
                let [own, named] = [own, named]
                    .map(|one| one.trim_start_matches('v').split('+').next().unwrap_or(one));
                parsed::<semver::Version>(own, named)
            }
            Self::Firmware => {
                let versions = Version::read(own).zip(Version::read(named));
                return versions.map_or(Relation::Unlike, |(own, named)| own.relation(&named));
            }
            Self::Upstream | Self::Banner | Self::System => None,
        };
        ordered.map_or_else(|| self.by_tokens(own, named), Relation::Ordered)
    }

    fn by_tokens(self, own: &str, named: &str) -> Relation {
        if let Some(dotted) = esxi_patch(named) {
            return self.by_tokens(own, &dotted);
        }
        // Cisco's `12.2(55)SE5` belongs to the train `12.2SE`.
        if let Some((start, rest)) = own.split_once('(').filter(|_| !named.contains('(')) {
            let train = rest.split(')').nth(1).unwrap_or_default();
            let train = train.split(|c: char| c.is_ascii_digit()).next().unwrap_or_default();
            if tokens(named).eq(tokens(start).chain(tokens(train))) {
                return Relation::Finer;
            }
        }
        let is_complete = !matches!(self, Self::Banner | Self::System) || own.contains('(');
        let (mut ours, mut theirs) = (tokens(own).peekable(), tokens(named).peekable());
        match (ours.peek(), theirs.peek()) {
            // A year or a build number is not comparable with a count from 1.
            (Some(Token::Number(a)), Some(Token::Number(b))) if (*a < 1_000) == (*b < 1_000) => {}
            (Some(a @ Token::Word(_)), Some(b)) if a == b => {}
            _ => return Relation::Unlike,
        }
        loop {
            return Relation::Ordered(match (ours.next(), theirs.next()) {
                (None, None) | (_, Some(Token::Wildcard)) => Equal,
                (Some(Token::Wildcard), _) => return Relation::Coarser,
                (Some(a), Some(b)) if a == b => continue,
                (Some(Token::Number(0)), None) | (None, Some(Token::Number(0))) => continue,
                (Some(Token::Number(0)), Some(b @ (Token::Prerelease(_) | Token::Word(_)))) => {
                    ours.find(|one| *one != Token::Number(0)).unwrap_or(Token::End).cmp(&b)
                }
                // Windows shows OpenSSL's `1.0.1f` as `1.0.1.6`.
                (Some(Token::Number(_)), Some(Token::Word([_, 0, ..]))) if self != Self::System => {
                    return Relation::Unlike;
                }
                (Some(Token::Portable), None) => Equal,
                (Some(Token::Number(_)), None) if self == Self::System && !named.contains('(') => {
                    return Relation::Finer;
                }
                (None, Some(Token::Number(_) | Token::Portable)) if !is_complete => {
                    return Relation::Coarser;
                }
                (a, b) => a.unwrap_or(Token::End).cmp(&b.unwrap_or(Token::End)),
            });
        }
    }

    /// Tests a version against one span, whether that is affected or not.
    fn place(self, own: &str, span: &Span) -> Membership {
        let (includes_from, includes_to) = match span.form {
            Form::Text => return Range::read(&span.from).exact().contains(own),
            Form::Exact if &*span.from == "-" => {
                return Membership::Undecided("the record gives no version");
            }
            Form::Exact => {
                let named = format!("{} {}", span.from, span.to);
                // A name without an update covers each update of its version.
                let own = if span.to.is_empty() && !named.trim_end().contains(' ') {
                    without_update(own)
                } else {
                    own
                };
                // A system's `22.3R1` is an update of `22.3`. Cisco's `12.2(55)SE5` is of another train than `12.2`.
                let is_system = self == Self::System && span.to.is_empty() && !own.contains('(');
                match update_of(own, &span.from).filter(|_| is_system) {
                    // Juniper's `12.3X48` is a train of its own.
                    Some(Token::Word([b'x', 0, ..])) => return Membership::Outside,
                    Some(Token::Word(_)) => return Membership::Inside,
                    _ => {}
                }
                return match self.relation(own, named.trim_end()) {
                    Relation::Ordered(Equal) => Membership::Inside,
                    Relation::Ordered(_) => Membership::Outside,
                    other => undecided(other),
                };
            }
            Form::FromBefore => (true, false),
            Form::FromThrough => (true, true),
            Form::AfterBefore => (false, false),
            Form::AfterThrough => (false, true),
        };
        if is_other_train(own, span) {
            return Membership::Outside;
        }
        let bounds = [(&span.from, includes_from, Greater), (&span.to, includes_to, Less)];
        let bounds = bounds.into_iter().filter(|(bound, ..)| !bound.is_empty());
        let sides = bounds.map(|(bound, included, side)| {
            let is_update = without_update(own) != own
                && self.relation(without_update(own), bound) == Relation::Ordered(Equal);
            admits(
                if is_update { Relation::Finer } else { self.relation(own, bound) },
                included,
                side,
            )
        });
        sides.max().unwrap_or(Membership::Inside)
    }

    /// Tests a version against a product's spans. Returns the span that decided.
    pub fn contains<'a>(self, own: &str, spans: &'a [Span]) -> (Membership, Option<&'a Span>) {
        // A manifest's requirement, such as `^2.1` or `[2.0,3.0)`, is no installed version.
        let is_requirement = own.starts_with(['^', '~', '<', '>', '[', '(']) || own.ends_with(".+");
        if (!has_digit(own) || is_requirement) && self != Self::Firmware {
            return (Membership::Undecided("the installed version is not understood"), None);
        }
        let found = self.place_among(own, spans);
        let has_original = || {
            let named: Vec<_> = spans
                .iter()
                .flat_map(|span| [&span.from, &span.to])
                .filter_map(|one| Version::read(one))
                .collect();
            let original = Version::read(own).and_then(|own| own.before_spreadsheet(named.iter()));
            original
                .is_some_and(|one| self.place_among(&one.written, spans).0 == Membership::Inside)
        };
        match found.0 {
            Membership::Outside if self == Self::Firmware && has_original() => {
                (CHANGED_BY_SPREADSHEET, None)
            }
            Membership::Outside if self == Self::System && self.has_later_update(own, spans) => {
                (Membership::Undecided("a later update of its release is listed as affected"), None)
            }
            _ => found,
        }
    }

    /// Whether a record lists a later update of the same release. Such lists have gaps, as between `h7` and `h10`.
    fn has_later_update(self, own: &str, spans: &[Span]) -> bool {
        let mut updates = spans.iter().filter(|one| one.form == Form::Exact && !one.is_unaffected);
        updates.any(|one| {
            is_like(update_of(own, &one.from), tokens(&one.to).next())
                && self.relation(own, &format!("{} {}", one.from, one.to))
                    == Relation::Ordered(Less)
        })
    }

    fn place_among<'a>(self, own: &str, spans: &'a [Span]) -> (Membership, Option<&'a Span>) {
        // Beside real versions, CPE's `-` stands for a first release without a number.
        let is_counted =
            |span: &&Span| spans.len() == 1 || span.form != Form::Exact || &*span.from != "-";
        let closest = |is_unaffected| {
            let own_kind =
                spans.iter().filter(is_counted).filter(|span| span.is_unaffected == is_unaffected);
            let places = own_kind.map(|span| (self.place(own, span), span));
            let places = places.map(|(place, span)| match place {
                _ if is_before_updates(own, span, spans) => (Membership::Outside, None),
                _ => (place, Some(span)),
            });
            places.min_by_key(|(place, _)| *place)
        };
        let affected = closest(false).unwrap_or((Membership::Undecided(NOT_UNDERSTOOD), None));
        // Only the default status gives way to an exception.
        let is_default = affected.1.is_some_and(is_unbounded);
        match closest(true) {
            Some((Membership::Inside, _)) if is_default || affected.0 != Membership::Inside => {
                (Membership::Outside, None)
            }
            Some((why @ Membership::Undecided(_), _)) if is_default => (why, None),
            _ => affected,
        }
    }
}

/// VMware's `670-201904101-sg` is a patch of release 6.7.0, and `esxi70u1c-17325551` is release 7.0.1c.
fn esxi_patch(version: &str) -> Option<String> {
    if let Some(rest) = version.to_ascii_lowercase().strip_prefix("esxi") {
        let (release, update) = rest.split('-').next()?.split_once('u')?;
        let (major, minor) = release.split_at_checked(1).filter(|_| release.len() == 2)?;
        return Some(format!("{major}.{minor}.{update}"));
    }
    let mut parts = version.split('-').map(str::as_bytes);
    let (&[major, minor, third], date) = (parts.next()?, parts.next()?) else { return None };
    let is_patch =
        date.len() == 9 && [major, minor, third].iter().chain(date).all(u8::is_ascii_digit);
    let [major, minor, third] = [major, minor, third].map(char::from);
    is_patch.then(|| format!("{major}.{minor}.{third}.{}", &version[4..13]))
}

/// Whether a release of classic Cisco IOS meets bounds such as `16.3.8`, which are those of IOS XE.
fn is_other_train(own: &str, span: &Span) -> bool {
    let is_classic = ["11.", "12.", "15."].iter().any(|start| own.starts_with(start))
        && own.split_once(')').is_some_and(|(_, train)| train.starts_with(char::is_alphabetic));
    let bounds = || [&span.from, &span.to].into_iter().filter(|bound| !bound.is_empty());
    is_classic
        && !is_unbounded(span)
        && bounds().all(|bound| !bound.contains('(') && bound.split('.').count() >= 3)
}

/// The first token of a version after a release, if it begins with that release.
fn update_of(own: &str, release: &str) -> Option<Token> {
    let mut own = tokens(own);
    tokens(release)
        .all(|token| own.next() == Some(token))
        .then(|| own.find(|one| *one != Token::Number(0)))?
}

/// Whether two updates are counted in the same way, by their first tokens.
fn is_like(own: Option<Token>, other: Option<Token>) -> bool {
    /// A larger number is a build or a date.
    const UPDATES_MAX: u64 = 99;
    match (own, other) {
        (Some(Token::Number(own)), Some(Token::Number(other))) => own.max(other) <= UPDATES_MAX,
        _ => own.is_some() && own == other,
    }
}

/// Whether a span is a release without updates, because a record lists updates like the installed one singly:
/// `4.2.8`, `4.2.8 p1`.
fn is_before_updates(own: &str, span: &Span, all: &[Span]) -> bool {
    let is_bare = span.form == Form::Exact && span.to.is_empty();
    let Some(update) = is_bare.then(|| update_of(own, &span.from)).flatten() else { return false };
    all.iter().any(|one| one.from == span.from && is_like(Some(update), tokens(&one.to).next()))
}

/// The release in `4.0 SP4`, `11.5(1) SR7` or `8.0 20160726`.
fn without_update(version: &str) -> &str {
    let is_update = |rest: &str| {
        !tokens(rest).any(|one| matches!(one, Token::Prerelease(_)))
            && (rest.starts_with(char::is_alphabetic) || rest.parse::<u64>().is_ok())
    };
    version
        .split_once(' ')
        .filter(|(start, rest)| has_digit(start) && is_update(rest))
        .map_or(version, |(start, _)| start)
}

/// Whether a span has every version.
pub(crate) fn is_unbounded(span: &Span) -> bool {
    span.from.is_empty() && span.to.is_empty() && span.form != Form::Text
}

/// Spans in the notation of comparators, such as `>=8.6 <9.8 | 4.4`.
pub fn describe(spans: &[Span]) -> String {
    let one = |span: &Span| {
        let (from, to) = match span.form {
            Form::Exact | Form::Text => ("", ""),
            Form::FromBefore => (">=", "<"),
            Form::FromThrough => (">=", "<="),
            Form::AfterBefore => (">", "<"),
            Form::AfterThrough => (">", "<="),
        };
        let bounds =
            [(from, &span.from), (to, &span.to)].into_iter().filter(|(_, one)| !one.is_empty());
        let bounds: Vec<_> = bounds.map(|(sign, version)| format!("{sign}{version}")).collect();
        let except = if span.is_unaffected { "except " } else { "" };
        format!("{except}{}", if bounds.is_empty() { "*".to_owned() } else { bounds.join(" ") })
    };
    spans.iter().map(one).collect::<Vec<_>>().join(" | ")
}

/// A distribution's version without its epoch, revision and repackaging marks.
pub(crate) fn upstream(version: &str) -> &str {
    let version = version.split_once(':').map_or(version, |(_, rest)| rest);
    let version = version.rsplit_once('-').map_or(version, |(start, _)| start);
    let marks = ["+", "~dfsg", ".dfsg", "-dfsg"];
    marks.iter().fold(version, |version, mark| version.split(mark).next().unwrap_or(version))
}

fn parsed<T: std::str::FromStr + Ord>(own: &str, named: &str) -> Option<Ordering> {
    Some(own.parse::<T>().ok()?.cmp(&named.parse().ok()?))
}

/// Alpine orders as Debian does, once its pre-releases have a tilde and its other suffixes a plus sign.
fn as_debian(version: &str) -> String {
    let early = ["_alpha", "_beta", "_pre", "_rc"].iter();
    let version =
        early.fold(version.to_owned(), |text, word| text.replace(word, &word.replace('_', "~")));
    version.replace('_', "+").replace("-r", "-")
}

/// In ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Token {
    Prerelease(usize),
    End,
    /// The `p` of OpenSSH's `9.8p1`, which NVD's bounds usually leave out.
    Portable,
    /// The first letters, in lower case.
    Word([u8; 8]),
    Number(u64),
    Wildcard,
}

fn tokens(text: &str) -> impl Iterator<Item = Token> {
    let kind = |byte: &u8| (byte.is_ascii_digit(), byte.is_ascii_alphabetic());
    let runs = text
        .as_bytes()
        .chunk_by(move |a, b| kind(a) == kind(b))
        .filter_map(|run| str::from_utf8(run).ok());
    let mut runs = runs.peekable();
    let all = std::iter::from_fn(move || {
        let run = runs.next()?;
        let is_numbered = runs.peek().is_some_and(|next| has_digit(next));
        let prerelease = PRERELEASES.iter().position(|word| {
            word.eq_ignore_ascii_case(run)
                || is_numbered && is_among(run, "a b m") && word[..1].eq_ignore_ascii_case(run)
        });
        Some(match run.as_bytes()[0] {
            b'0'..=b'9' => Some(Token::Number(run.parse().unwrap_or(u64::MAX))),
            _ if run.contains('*') || is_among(run, "x") && !is_numbered => Some(Token::Wildcard),
            byte if !byte.is_ascii_alphabetic() => None,
            _ if is_among(run, "v version final ga maintenance release update") => None,
            _ if is_numbered && is_among(run, "p") => Some(Token::Portable),
            _ => Some(prerelease.map(Token::Prerelease).unwrap_or_else(|| {
                let mut letters = [0; 8];
                letters
                    .iter_mut()
                    .zip(run.bytes())
                    .for_each(|(to, from)| *to = from.to_ascii_lowercase());
                Token::Word(letters)
            })),
        })
    });
    all.flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_ecosystem_orders_its_own_versions() {
        let ascending: [(Scheme, &[&str]); 8] = [
            (
                Scheme::Debian,
                &["1:9.2p1-2", "1:9.2p1-2+deb12u3", "1:9.10~rc1-1", "1:9.10-1", "2:1.0-1"],
            ),
            (
                Scheme::Rpm,
                &["2.2.5-9.el8", "2.2.5-11.el8", "2.2.5-16.el8_10", "2.3~rc1-1", "2.3-1"],
            ),
            (
                Scheme::Alpine,
                &["1.2_rc1-r0", "1.2-r2", "1.2-r10", "1.2_p1-r0", "1.2.1-r0", "1.2.1a-r0"],
            ),
            (Scheme::Maven, &["2.0-beta9", "2.0-rc1", "2.0", "2.0-sp1", "2.3.1", "2.14.1"]),
            (Scheme::Python, &["1.0.dev1", "1.0a1", "1.0", "1.0.post1", "1!0.1"]),
            (Scheme::Semantic, &["v1.0.0-rc.2", "1.0.0-rc.10", "1.0.0", "v1.10.0+incompatible"]),
            (Scheme::Upstream, &["1.0.1-beta1", "1.0.1", "1.0.1f", "1.0.2k", "1.0.2za", "1.0.10"]),
            (Scheme::System, &["12.2(55)SE", "12.2(55)SE4", "12.2(55)SE10", "15.0(2)SE"]),
        ];
        for (scheme, versions) in ascending {
            for (at, lower) in versions.iter().enumerate() {
                for higher in &versions[at + 1..] {
                    assert_eq!(
                        scheme.relation(lower, higher),
                        Relation::Ordered(Less),
                        "{lower} {higher}"
                    );
                    assert_eq!(
                        scheme.relation(higher, lower),
                        Relation::Ordered(Greater),
                        "{higher} {lower}"
                    );
                }
            }
        }
    }

    #[test]
    fn an_update_belongs_to_its_release() {
        let span = |form, from, to| crate::advisories::records::span(form, from, to);
        for (span, expected) in [
            (span(Form::Exact, "4.0", ""), Membership::Inside),
            (span(Form::Exact, "4.0", "sp3"), Membership::Outside),
            (span(Form::FromThrough, "", "4.0"), undecided(Relation::Finer)),
            (span(Form::FromBefore, "", "4.0"), Membership::Outside),
        ] {
            for version in ["4.0 SP4", "4.0 20160726"] {
                assert_eq!(Scheme::Upstream.place(version, &span), expected, "{version} {span:?}");
            }
        }
    }

    #[test]
    fn a_junos_train_is_apart_from_its_release() {
        let listed = [("12.3", ""), ("12.3x48", "d10"), ("12.3x48", "d30")];
        let spans =
            listed.map(|(from, to)| crate::advisories::records::span(Form::Exact, from, to));
        for (version, expected) in [
            ("12.3X48-D101", Membership::Outside),
            ("12.3X48-D30", Membership::Inside),
            ("12.3X50-D10", Membership::Outside),
            ("12.3R4", Membership::Inside),
        ] {
            assert_eq!(Scheme::System.contains(version, &spans).0, expected, "{version}");
        }
    }

    #[test]
    fn a_requirement_or_a_spreadsheet_number_clears_nothing() {
        let spans = [crate::advisories::records::span(Form::Exact, "1.10", "")];
        assert_eq!(Scheme::Firmware.contains("1.1", &spans).0, CHANGED_BY_SPREADSHEET);
        assert_eq!(Scheme::Firmware.contains("1.2", &spans).0, Membership::Outside);
        assert!(matches!(Scheme::Semantic.contains("^1.2.0", &spans).0, Membership::Undecided(_)));
    }

    #[test]
    fn a_version_that_says_too_little_decides_nothing() {
        for (scheme, own, named, expected) in [
            (Scheme::Banner, "2.4", "2.4.49", Relation::Coarser),
            (Scheme::Upstream, "2.4", "2.4.49", Relation::Ordered(Less)),
            (Scheme::Banner, "9.8p1", "9.8", Relation::Ordered(Equal)),
            (Scheme::Banner, "8.5p1", "8.5 p1", Relation::Ordered(Equal)),
            (Scheme::System, "6.9.4.1", "6.9", Relation::Finer),
            (Scheme::System, "12.2(55)SE5", "12.2se", Relation::Finer),
            (Scheme::Upstream, "5.10.200", "5.10.*", Relation::Ordered(Equal)),
            (Scheme::Upstream, "2019.78", "0.52", Relation::Unlike),
            (Scheme::Debian, "9.2p1-2+deb12u3", "1:9.2p1-2+deb12u3", Relation::Ordered(Equal)),
            (Scheme::Maven, "v2.14.1", "2.0-beta9", Relation::Ordered(Greater)),
            (Scheme::Maven, "2.x", "2.15.0", Relation::Coarser),
            (Scheme::Upstream, "1.0.1.6", "1.0.1g", Relation::Unlike),
            (Scheme::Debian, "1.é", "1.0", Relation::Unlike),
        ] {
            assert_eq!(scheme.relation(own, named), expected, "{own} {named}");
        }
    }
}
