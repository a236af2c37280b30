//! Whether a CVE record lists an installed Windows.

use std::sync::LazyLock;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::records::{Form, Product, Span};
use wardmesh_inventory::local_time::{iso_date, year_of};
use wardmesh_inventory::windows::{
    ALL, CHANNEL, Month, Release, Windows, base_build, build, by_build, by_name, cumulative_build,
    lines, members, narrowed, select, service_pack, words,
};
use wardmesh_inventory::words::is_among;

use crate::advisories::scheme::is_unbounded;

/// Words that a product's name may have and still name Windows itself.
const VOCABULARY: &str = "microsoft windows server nt xp vista me ce embedded compact standard posready rt se for based systems \
    version x64 x86 arm64 itanium bit service pack core installation edition professional enterprise ltsb ltsc iot";

/// How a record's product relates to an installed Windows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Listed {
    Yes,
    /// Some of the releases that the device may run.
    Partly,
    /// Only a later service pack. Microsoft does not list those that it no longer supports.
    LaterPack,
    No,
}

fn month_of(time: Timestamp) -> Month {
    (year_of(time), iso_date(time).get(5..7).and_then(|month| month.parse().ok()).unwrap_or(12))
}

/// The comparisons of an installed Windows with a record.
pub(crate) trait Compared: Copy {
    /// Whether a span ends at a later revision of this build.
    fn lacks_fix(self, span: &Span) -> bool;

    /// Whether a span ends at a revision of another build, which says nothing about this one.
    fn is_other_build(self, span: &Span) -> bool;

    /// Whether it may lack the fix in a span of another release, which gets the same updates: 21H2 and 22H2.
    fn may_share_flaw(self, named: u64, span: &Span) -> bool;

    /// Whether each release that it may be is older than all the `named` ones.
    fn is_older_than(self, named: u64) -> bool;

    /// Whether the release is so open that nearly every record might apply.
    fn is_vague(self) -> bool;

    /// Whether each release that it may be appeared after the month of `time`.
    fn is_newer_than(self, time: Timestamp) -> bool;

    /// Whether a product with the `named` releases can be about this system. Its versions may name another server.
    fn may_be(self, named: u64) -> bool;

    /// Compares with a product that [`releases_named`] gave `named`.
    fn is_listed(self, named: u64, product: &Product, published: Option<Timestamp>) -> Listed;
}

impl Compared for Windows {
    fn lacks_fix(self, span: &Span) -> bool {
        let both = self.cumulative_build().zip(cumulative_build(&span.to));
        !span.is_unaffected && both.is_some_and(|(own, bound)| own.0 == bound.0 && own.1 < bound.1)
    }

    fn is_other_build(self, span: &Span) -> bool {
        let both = self.cumulative_build().zip(cumulative_build(&span.to));
        both.is_some_and(|(own, bound)| own.0 != bound.0)
    }

    fn may_share_flaw(self, named: u64, span: &Span) -> bool {
        let Some((base, fixed)) = cumulative_build(&span.to) else { return false };
        let is_sibling = |own: &Release| {
            own.builds.0 == base
                && members(named).any(|one| one.line == own.line && one.builds.0 == base)
        };
        let is_patched = self.revision.is_some_and(|own| own >= fixed);
        !span.is_unaffected && !is_patched && members(self.releases).all(is_sibling)
    }

    fn is_older_than(self, named: u64) -> bool {
        let first = members(named).map(|one| one.appeared).min();
        members(self.releases).all(|one| !one.nt.is_empty() && Some(one.appeared) < first)
    }

    fn is_vague(self) -> bool {
        let years = members(self.releases).map(|one| one.appeared.0);
        years.clone().min().zip(years.max()).is_some_and(|(first, last)| last - first > 12)
    }

    fn is_newer_than(self, time: Timestamp) -> bool {
        let month = month_of(time);
        members(self.releases).all(|one| one.appeared > month)
    }

    fn may_be(self, named: u64) -> bool {
        static SERVERS: LazyLock<u64> =
            LazyLock::new(|| select(|one| one.line.starts_with("Server")));
        static VARIANTS: LazyLock<u64> =
            LazyLock::new(|| lines(&[CHANNEL, "Server 2008 R2", "Server 2012 R2"]));
        self.releases & (named | if named & *SERVERS == 0 { 0 } else { *VARIANTS }) != 0
    }

    fn is_listed(self, named: u64, product: &Product, published: Option<Timestamp>) -> Listed {
        let applies = |span: &&Span| {
            let packs = [&span.from, &span.to].map(|text| service_pack(text));
            let is_later = packs.iter().flatten().any(|listed| self.service_pack > Some(*listed));
            let bound = build(&span.to).filter(|(number, _)| {
                by_build(*number) & self.releases != 0
                    || base_build(*number)
                        .is_some_and(|base| self.build.and_then(base_build) == Some(base))
            });
            let is_patched = self
                .revision
                .zip(bound.and_then(|(_, revision)| revision))
                .is_some_and(|(own, bound)| {
                    own > bound
                        || own == bound && matches!(span.form, Form::FromBefore | Form::AfterBefore)
                });
            !span.is_unaffected && !is_later && !is_patched
        };
        let spans = product.spans.iter().filter(applies);
        // A name without a release does not cover releases that appeared after the fix. A later edit may name them.
        let month = published.map(month_of);
        let earlier = select(|one| month.is_none_or(|month| one.appeared <= month));
        let covered = if named.is_power_of_two() { earlier | named } else { earlier };
        let listed = spans.fold(0, |bits, span| {
            let own = releases_of(named, span, product);
            bits | if own.is_power_of_two() { own } else { own & covered }
        });
        // Clients and servers of one build share their code.
        let shared = members(listed & self.releases).fold(listed, |bits, one| {
            bits | select(|other| one.builds.0 > 0 && other.builds == one.builds)
        });
        let is_earlier_pack = || {
            let mut spans = product.spans.iter().filter(applies);
            spans.all(|span| {
                [&span.from, &span.to]
                    .iter()
                    .filter_map(|text| service_pack(text))
                    .any(|listed| self.service_pack.is_some_and(|own| own < listed))
            })
        };
        match listed & self.releases {
            0 => Listed::No,
            _ if is_earlier_pack() => Listed::LaterPack,
            _ if self.releases & !shared == 0 => Listed::Yes,
            _ => Listed::Partly,
        }
    }
}

/// The releases that one span of a product selects.
fn releases_of(named: u64, span: &Span, product: &Product) -> u64 {
    let base = members(named).next().map(|one| one.line).unwrap_or_default();
    let is_r2 = |text: &str| text.to_ascii_lowercase().starts_with("r2");
    let second = lines(&[&format!("{base} R2")]);
    match span.form {
        Form::Exact if is_r2(&span.from) || is_r2(&span.to) => narrowed(named | second, second),
        // In NVD's older names, the first Windows 10 has no version and the later ones have.
        Form::Exact
            if &*span.from == "-"
                && product.spans.iter().any(|one| {
                    select(|release| release.version == &*one.from && !one.from.is_empty()) != 0
                }) =>
        {
            narrowed(named, select(|one| one.version == "1507"))
        }
        Form::Exact if select(|one| one.version == &*span.from) != 0 && named != ALL => {
            by_name(&words(&format!("{base} {}", span.from)))
        }
        _ if is_unbounded(span) && product.key.starts_with("cpe:") => named | second,
        _ => match [&span.to, &span.from].into_iter().find_map(|text| build(text)) {
            // An upper bound alone also covers the releases before it.
            Some((number, _)) if span.from.is_empty() && !named.is_power_of_two() => {
                named & select(|one| one.builds.1 <= number)
            }
            Some((number, _)) => narrowed(named | second, by_build(number)),
            None => named,
        },
    }
}

/// The releases in the name of one of Microsoft's products; `None` unless that is Windows itself.
pub(crate) fn releases_named(vendor: &str, name: &str) -> Option<u64> {
    if !vendor.get(..9).is_some_and(|start| start.eq_ignore_ascii_case("microsoft")) {
        return None;
    }
    let words = words(name);
    let is_known =
        |word: &String| is_among(word, VOCABULARY) || word.contains(|c: char| c.is_ascii_digit());
    (words.iter().any(|word| word == "windows") && words.iter().all(is_known))
        .then(|| by_name(&words))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_without_versions_covers_the_second_release_only_once_that_exists() {
        let product = Product {
            key: "cpe:microsoft:windows_server_2008".into(),
            kind: wardmesh_domain::state::vulnerabilities::records::ProductKind::OperatingSystem,
            scope: "".into(),
            spans: [Span {
                form: Form::FromBefore,
                from: "".into(),
                to: "".into(),
                is_unaffected: false,
            }]
            .into(),
        };
        let named = releases_named("microsoft", "windows_server_2008").unwrap();
        for (system, published, expected) in [
            ("Windows Server 2008", "2009-01-14", Listed::Yes),
            ("Windows Server 2008 R2", "2009-01-14", Listed::No),
            ("Windows Server 2008 R2", "2009-11-11", Listed::Yes),
        ] {
            let published = format!("{published}T00:00:00Z").parse().ok();
            assert_eq!(
                Windows::read(system).unwrap().is_listed(named, &product, published),
                expected,
                "{system}"
            );
        }
    }

    #[test]
    fn other_products_of_microsoft_are_not_windows() {
        for name in [
            "windows_media_player",
            "windows_server_update_services",
            "Windows 10 Update Assistant",
        ] {
            assert_eq!(releases_named("microsoft", name), None, "{name}");
        }
        assert_eq!(releases_named("example", "windows_7"), None);
    }
}
