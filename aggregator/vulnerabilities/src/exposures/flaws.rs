//! An advisory and the CVE records of its flaws are sources about the same flaws, so their rows agree.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::part::{Hit, Part};
use super::{Catalogue, Match, Software, Standing};

/// An advisory that matches a software, and the records of its CVEs that match it too. All are positions in the catalogue.
#[derive(Debug)]
pub(super) struct Link {
    advisory: u32,
    records: Vec<u32>,
    /// The advisory has no further flaw for the software.
    is_complete: bool,
}

impl Link {
    /// The advisory, if one of its records is at a position.
    pub(super) fn advisory_of(&self, record: u32) -> Option<u32> {
        self.records.contains(&record).then_some(self.advisory)
    }

    pub(super) fn records(&self) -> impl Iterator<Item = u32> {
        self.records.iter().copied()
    }
}

/// A source that has compared versions outranks one that could not. Between equals, the worse status counts.
const fn authority(standing: Standing) -> u8 {
    match standing {
        Standing::Affected => 0,
        Standing::Likely => 2,
        Standing::Unknown => 3,
        _ => 1,
    }
}

/// The row of a CVE record, as a position among the parts and their hits.
type Row = (usize, usize);

fn rows(
    catalogue: &Catalogue,
    (software, stated): &(Arc<Software>, Match),
    recorded: &[Arc<Part>],
) -> Vec<Row> {
    let Some(part) = recorded.iter().position(|part| part.software == *software) else {
        return Vec::new();
    };
    let records = stated.cves.iter().filter_map(|cve| Some(catalogue.find(cve)?.0));
    let records = records.filter(|at| *at as usize != stated.advisory);
    records.filter_map(|at| Some((part, recorded[part].position(at)?))).collect()
}

/// Gives each flaw the status of its deciding source, and each advisory that of its worst flaw.
pub(super) fn reconcile(
    catalogue: &Catalogue,
    matches: &mut [(Arc<Software>, Match)],
    recorded: &mut [Arc<Part>],
) -> Vec<Link> {
    let id = |at: usize| &catalogue.advisories[at].notice.id;
    let rows: Vec<_> = matches.iter().map(|one| rows(catalogue, one, recorded)).collect();
    for ((_, stated), rows) in matches.iter().zip(&rows) {
        for &(part, at) in rows {
            let hit = &recorded[part].hits[at];
            if authority(stated.standing) < authority(hit.standing) {
                let advised = &catalogue.advisories[hit.advisory as usize];
                let own = recorded[part].matched(advised, hit).into_owned();
                let reason = format!("{} decides: {}", id(stated.advisory), stated.reason);
                let decided = Match { standing: stated.standing, reason, ..own };
                let part = Arc::make_mut(&mut recorded[part]);
                part.hits[at] = Hit::stated(decided);
                part.sort();
            }
        }
    }
    let each = matches.iter_mut().zip(rows).filter_map(|((_, stated), rows)| {
        let hits = rows.iter().map(|(part, at)| &recorded[*part].hits[*at]);
        let worst = hits.clone().min_by_key(|hit| hit.standing)?;
        if worst.standing < stated.standing {
            stated.standing = worst.standing;
            stated.reason = format!("the record of {} decides", id(worst.advisory as usize));
        }
        Some(Link {
            advisory: stated.advisory as u32,
            records: hits.map(|hit| hit.advisory).collect(),
            is_complete: rows.len() == stated.cves.len(),
        })
    });
    each.collect()
}

/// An advisory's disposition covers its flaws, and an advisory whose flaws all have one takes the first.
pub(super) fn share<T: Copy>(links: &[Link], treated: &mut BTreeMap<u32, T>) {
    for Link { advisory, records, .. } in links {
        if let Some(whole) = treated.get(advisory).copied() {
            records.iter().for_each(|record| _ = treated.entry(*record).or_insert(whole));
        }
    }
    for Link { advisory, records, .. } in links.iter().filter(|link| link.is_complete) {
        let all: Option<Vec<_>> =
            records.iter().map(|record| treated.get(record).copied()).collect();
        if let Some([first, ..]) = all.as_deref() {
            treated.entry(*advisory).or_insert(*first);
        }
    }
}
