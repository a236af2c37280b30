//! Gives each row its key in the list. A unit's ID is derived from the key, and people's decisions refer to the ID.

use std::collections::{HashMap, HashSet};
use std::hash::Hash;

use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::cmms::{KEY_LENGTH_MAX, ListEntry};
use wardmesh_domain::state::inventory::evidence::Field;

use super::import::values_key;
use super::likeness::{are_alike, loose};
use super::list::Line;
use super::matching::SHORT;

/// Keys each row by its name. Rows that share a name are told apart by their other identifiers, then by their order.
pub(super) fn assign(lines: &mut [Line]) {
    let mut names: Vec<_> = lines.iter().map(|line| clipped(line.name())).zip(0_usize..).collect();
    names.sort_unstable();
    for group in names.chunk_by_mut(|one, other| one.0 == other.0) {
        match group {
            [(name, _), ..] if name.is_empty() => key_nameless(lines, group),
            [(name, at)] => lines[*at].locator.key = std::mem::take(name),
            _ => key_namesakes(lines, group),
        }
    }
    remark_repeated_serials(lines);
}

/// Two units of one model with one serial number usually mean a copied cell.
fn remark_repeated_serials(lines: &mut [Line]) {
    let mut firsts = HashMap::new();
    let mut repeats = Vec::new();
    for (at, Line { line, listed, shares_name, .. }) in
        lines.iter().enumerate().filter(|(_, line)| line.is_accepted())
    {
        let first = *firsts.entry((&listed.serial, product(listed))).or_insert(*line);
        repeats.extend(
            (first != *line && !listed.serial.is_empty() && !shares_name).then_some((at, first)),
        );
    }
    for (at, first) in repeats {
        lines[at].remarks.push(format!("its serial number is also on line {first}"));
    }
}

/// No cell ends with a space, so no name equals such a key.
fn numbered(key: &str, count: usize) -> String {
    format!("{key} #{count} ")
}

/// Each row without an identifier is a unit of its own.
fn key_nameless(lines: &mut [Line], group: &[(String, usize)]) {
    let mut counts = HashMap::new();
    for (_, at) in group {
        let Line { locator, listed, errors, .. } = &mut lines[*at];
        if errors.is_empty() {
            let [vendor, model] = product(listed);
            // The leading space shows that this is no host name.
            let key = clipped(format!(" {vendor} {model}"));
            let count = counts.entry(key.clone()).and_modify(|count| *count += 1).or_insert(1);
            locator.key = numbered(&key, *count);
        }
    }
}

fn key_namesakes(lines: &mut [Line], group: &[(String, usize)]) {
    let mut counts = HashMap::new();
    let mut firsts = HashMap::new();
    let mut distinct = Vec::new();
    for (name, at) in group {
        let Line { line, locator, listed, remarks, .. } = &mut lines[*at];
        match *firsts
            .entry((listed.values(), listed.mac, locator.site.clone(), locator.ip))
            .or_insert(*line)
        {
            first if first == *line => distinct.push((name, *at)),
            first => remarks.push(format!("skipped: repeats line {first}")),
        }
    }
    let [(_, first), _, ..] = distinct[..] else {
        return distinct.iter().for_each(|(name, at)| lines[*at].locator.key.clone_from(name));
    };
    let first = lines[first].line;
    for (name, at) in distinct {
        let line = &mut lines[at];
        let mac = line.listed.mac.map(|mac| mac.to_string()).unwrap_or_default();
        let key = clipped(format!("{name} {} {mac}", line.listed.serial).trim_end().to_owned());
        let count = counts.entry(key.clone()).and_modify(|count| *count += 1).or_insert(1);
        line.locator.key = numbered(&key, *count);
        line.shares_name = true;
        line.remarks
            .extend((line.line != first).then(|| format!("'{name}' is also on line {first}")));
    }
}

fn clipped(mut key: String) -> String {
    key.truncate(key.floor_char_boundary(KEY_LENGTH_MAX));
    key
}

fn product(listed: &Listed) -> [&str; 2] {
    [Field::Vendor, Field::Model].map(|field| listed.value(field).unwrap_or_default())
}

/// Gives each row the key of the stored entry that describes the same unit, so that a new tag keeps the unit's ID.
pub fn inherit<'a>(stored: impl Iterator<Item = &'a ListEntry>, lines: &mut [Line]) {
    let stored = Vec::from_iter(stored);
    if stored.is_empty() {
        return;
    }
    let mut pairing = Pairing::new(stored, lines);
    pairing.by(Ambiguity::Skip, |_, listed| serial(listed), is_same_unit);
    pairing.by(
        Ambiguity::Skip,
        |key, listed| (!listed.name().is_empty()).then(|| (key.to_owned(), listed.name())),
        |_, _| true,
    );
    pairing.by(
        Ambiguity::Skip,
        |_, listed| Some(listed.name()).filter(|name| !name.is_empty()),
        |_, _| true,
    );
    for fields in [&[Field::Name, Field::Location, Field::Owner][..], &[]] {
        let description = |key: &str, listed: &Listed| {
            let values = [Field::Vendor, Field::Model].iter().chain(fields);
            let values = values.map(|field| listed.value(*field).map(str::to_owned));
            is_nameless(key, listed).then(|| Vec::from_iter(values))
        };
        pairing.by(Ambiguity::InOrder, description, |_, listed| listed.name().is_empty());
    }
    let heirs = pairing.entries_of_lines;
    let mut taken = HashSet::new();
    for (line, entry) in lines.iter_mut().zip(&heirs) {
        let Some(entry) = entry else { continue };
        line.locator.key.clone_from(&entry.locator.key);
        taken.insert(entry.locator.key.clone());
        let former = values_key(&entry.asset.listed);
        line.former_values_key = (former != values_key(&line.listed)).then_some(former);
    }
    // A new unit may have the tag that another was first listed under.
    let others = lines.iter_mut().zip(&heirs).filter(|(_, entry)| entry.is_none());
    let others = others.map(|(line, _)| &mut line.locator.key).filter(|key| !key.is_empty());
    let displaced =
        Vec::from_iter(others.filter_map(|key| (!taken.insert(key.clone())).then_some(key)));
    let mut count = 0;
    for key in displaced {
        let stem = clipped(key.trim_end().to_owned());
        while !taken.insert(key.clone()) {
            count += 1;
            *key = numbered(&stem, count);
        }
    }
}

/// An entry's name for people. Its key may be a former tag.
pub fn shown(key: &str, listed: &Listed) -> String {
    let name = listed.name();
    let is_current =
        key.strip_prefix(&name).is_some_and(|rest| name.is_empty() || rest.starts_with(' '));
    if is_current { key.trim().to_owned() } else { name }
}

fn serial(listed: &Listed) -> Option<String> {
    listed.serial.contains(char::is_numeric).then(|| loose(&listed.serial))
}

/// Whether one serial number means one unit. Several makers use the same short ones.
fn is_same_unit(old: &Listed, new: &Listed) -> bool {
    let [old_vendor, old_model] = product(old);
    let [new_vendor, new_model] = product(new);
    let is_same_maker = old_vendor == new_vendor || are_alike(old_vendor, new_vendor);
    is_same_maker && (old_model == new_model || loose(&new.serial).len() > SHORT)
}

/// Whether an entry has no identifier, or only words that an earlier release did not know as placeholders.
fn is_nameless(key: &str, listed: &Listed) -> bool {
    match listed.name().is_empty() {
        // Otherwise the key is its host name.
        true => key.ends_with(' ') || key.contains(char::is_uppercase),
        false => {
            listed.mac.is_none()
                && ![&listed.asset_tag, &listed.serial]
                    .iter()
                    .any(|one| one.contains(char::is_numeric))
        }
    }
}

/// The handling of a trait that several rows or several entries have.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ambiguity {
    Skip,
    InOrder,
}

/// The stored entry of each row, as far as it is known.
struct Pairing<'a, 'l> {
    lines: &'l [Line],
    entries_of_lines: Vec<Option<&'a ListEntry>>,
    /// `None` once a row has it.
    free: Vec<Option<&'a ListEntry>>,
}

impl<'a, 'l> Pairing<'a, 'l> {
    fn new(stored: Vec<&'a ListEntry>, lines: &'l [Line]) -> Self {
        let free = stored.into_iter().map(Some).collect();
        Self { lines, entries_of_lines: vec![None; lines.len()], free }
    }

    /// Pairs the remaining rows and entries that have the same trait, which is taken from a key and its values.
    fn by<T: Hash + Eq>(
        &mut self,
        ambiguity: Ambiguity,
        trait_of: impl Fn(&str, &Listed) -> Option<T>,
        fits: impl Fn(&Listed, &Listed) -> bool,
    ) {
        let mut sharers = HashMap::<T, (Vec<usize>, Vec<usize>)>::new();
        for (at, entry) in self.free.iter().enumerate() {
            if let Some(own) =
                entry.and_then(|entry| trait_of(&entry.locator.key, &entry.asset.listed))
            {
                sharers.entry(own).or_default().0.push(at);
            }
        }
        for (at, Line { locator, listed, .. }) in self.lines.iter().enumerate() {
            let is_open = !sharers.is_empty()
                && self.entries_of_lines[at].is_none()
                && !locator.key.is_empty();
            if is_open
                && let Some((_, lines)) =
                    trait_of(&locator.key, listed).and_then(|own| sharers.get_mut(&own))
            {
                lines.push(at);
            }
        }
        for (entries, lines) in sharers.into_values() {
            if ambiguity == Ambiguity::Skip && entries.len() + lines.len() > 2 {
                continue;
            }
            for (entry, line) in entries.into_iter().zip(lines) {
                let listed = &self.lines[line].listed;
                self.entries_of_lines[line] =
                    self.free[entry].take_if(|old| fits(&old.asset.listed, listed));
            }
        }
    }
}
