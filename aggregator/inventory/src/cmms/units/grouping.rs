//! Finds the entries that describe one piece of equipment. In doubt they stay apart, since a wrong merge hides a unit's flaws.

use std::collections::BTreeSet;

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_files::plain;

use super::{Entry, is_same_host};
use crate::cmms::likeness::{are_alike, are_other_macs, loose};
use crate::cmms::matching::SHORT;

/// An identifier that more entries than this share identifies none.
const SHARERS_MAX: usize = 64;

/// The kind of identifier that two entries share.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Basis {
    Serial,
    Mac,
    ShortSerial,
    AssetTag,
    HostName,
}

impl Basis {
    /// The strongest first.
    const ALL: [Self; 5] =
        [Self::Serial, Self::Mac, Self::ShortSerial, Self::AssetTag, Self::HostName];

    fn identifiers(self, entry: &Entry) -> Vec<String> {
        let listed = entry.listed();
        let is_short = listed.serial.len() <= SHORT;
        match self {
            Self::Serial if !is_short => vec![loose(&listed.serial)],
            Self::Mac => entry.macs().map(|mac| mac.to_string()).collect(),
            // A long one may be a short one with leading zeros.
            Self::ShortSerial => {
                Vec::from_iter(Some(loose(&listed.serial)).filter(|one| one.len() <= SHORT))
            }
            Self::AssetTag => vec![listed.asset_tag.to_lowercase()],
            // A retired computer's name passes to its successor.
            Self::HostName if listed.is_in_service() => {
                entry.host_name.split('.').take(1).map(str::to_owned).collect()
            }
            Self::Serial | Self::HostName => Vec::new(),
        }
    }

    /// Whether two entries stay apart although their units share such an identifier.
    fn separates(self, one: &Entry, other: &Entry) -> bool {
        let is_other_namesake = || {
            differ(one.site(), other.site())
                || are_other_models(one, other)
                || have_other_macs(one, other)
        };
        contradict(one, other)
            || match self {
                Self::Serial | Self::Mac => false,
                Self::ShortSerial => is_other_namesake(),
                Self::AssetTag => is_other_namesake() || one.row.list == other.row.list,
                Self::HostName => {
                    let are_named = !one.host_name.is_empty() && !other.host_name.is_empty();
                    is_other_namesake()
                        || are_named && !is_same_host(&one.host_name, &other.host_name)
                }
            }
    }
}

fn differ<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
    one.zip(other).is_some_and(|(one, other)| one != other)
}

fn have_other_macs(one: &Entry, other: &Entry) -> bool {
    are_other_macs(&Vec::from_iter(one.macs()), other.macs())
}

/// `Alaris 8015` and `Alaris PC Unit 8015` are one model.
fn are_other_models(one: &Entry, other: &Entry) -> bool {
    let is_within =
        |part: &str, whole| part.split(' ').all(|word| plain(whole).contains(&plain(word)));
    let models = one.listed().value(Field::Model).zip(other.listed().value(Field::Model));
    models.is_some_and(|(one, other)| !is_within(one, other) && !is_within(other, one))
}

/// Two departments may tag one unit differently. Within one list, a repeated identifier is more likely a copied cell.
fn contradict(one: &Entry, other: &Entry) -> bool {
    let number = |text: &str| (!text.is_empty()).then(|| loose(text));
    let [first, second] = [one, other].map(Entry::listed);
    let vendors = first.value(Field::Vendor).zip(second.value(Field::Vendor));
    let is_copied = || {
        differ(number(&first.asset_tag), number(&second.asset_tag))
            || are_other_models(one, other)
            || have_other_macs(one, other)
                && (one.host_name.is_empty() || one.host_name != other.host_name)
    };
    differ(first.device, second.device)
        || differ(number(&first.serial), number(&second.serial))
        || vendors.is_some_and(|(one, other)| !are_alike(one, other))
        || one.row.list == other.row.list && is_copied()
}

/// The positions of each unit's entries. Units are ordered by their first entry, which stays first.
pub(super) fn groups(entries: &[Entry]) -> Vec<Vec<usize>> {
    let mut group_of = Vec::from_iter(0..entries.len());
    let mut groups: Vec<_> = group_of.iter().map(|at| vec![*at]).collect();
    for basis in Basis::ALL {
        let each = entries.iter().enumerate().flat_map(|(at, entry)| {
            basis.identifiers(entry).into_iter().map(move |text| (text, at))
        });
        let mut identifiers: Vec<_> = each.filter(|(text, _)| !text.is_empty()).collect();
        identifiers.sort_unstable();
        let shared = identifiers.chunk_by(|(one, _), (other, _)| one == other);
        for sharers in shared.filter(|sharers| (2..=SHARERS_MAX).contains(&sharers.len())) {
            let candidates: BTreeSet<_> = sharers.iter().map(|(_, at)| group_of[*at]).collect();
            let fits = |one: usize, other: usize| {
                let are_apart = |a: &usize| {
                    groups[other].iter().any(|b| basis.separates(&entries[*a], &entries[*b]))
                };
                one == other
                    || groups[one].len() + groups[other].len() <= SHARERS_MAX
                        && !groups[one].iter().any(are_apart)
            };
            let partners: Vec<Vec<_>> = candidates
                .iter()
                .map(|one| candidates.iter().copied().filter(|other| fits(*one, *other)).collect())
                .collect();
            // Groups merge if they fit the same ones, so an entry that fits two different units joins neither.
            for (group, own) in candidates.iter().zip(&partners) {
                let first = candidates
                    .iter()
                    .zip(&partners)
                    .find(|(_, others)| *others == own)
                    .map_or(*group, |(first, _)| *first);
                let members = std::mem::take(&mut groups[*group]);
                members.iter().for_each(|at| group_of[*at] = first);
                groups[first].extend(members);
            }
        }
    }
    groups.retain(|members| !members.is_empty());
    groups
}
