//! The differences between two revisions, as removed and added lines.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use wardmesh_domain::state::resources::segmentation::Draft;

use crate::sample;

/// Everything that decides a verdict, one fact a line.
fn lines(Draft { definition, target, .. }: &Draft) -> Vec<String> {
    let mut lines: Vec<_> =
        definition.selectors().map(|(field, value)| format!("{field} {value}")).collect();
    lines.extend(definition.draft.then(|| "draft".to_owned()));
    lines.extend(definition.entries.iter().map(ToString::to_string));
    lines.push(format!("default {}", definition.default));
    lines.extend(
        definition
            .infer
            .iter()
            .map(|(peer, role)| format!("infer {peer} [{}]", role.classes.join(", "))),
    );
    for (site, bindings) in &definition.bindings {
        for (peer, prefixes) in bindings {
            lines.extend(prefixes.is_empty().then(|| format!("{peer} at {site}: none")));
            lines.extend(prefixes.iter().map(|prefix| format!("{peer} at {site}: {prefix}")));
        }
    }
    for (site, devices) in &target.devices {
        lines.extend(devices.iter().map(|device| format!("device at {site}: {device}")));
    }
    lines.extend(target.expires.map(|end| format!("expires {}", end.to_rfc3339_millis())));
    lines
}

/// The removed and the added lines. Order matters, so an entry that moved is in both.
pub fn diff(old: &Draft, new: &Draft) -> (Vec<String>, Vec<String>) {
    let old = lines(old);
    let mut positions = BTreeMap::<_, VecDeque<_>>::new();
    old.iter()
        .enumerate()
        .for_each(|(index, line)| positions.entry(line).or_default().push_back(index));
    let (mut removed, mut added, mut next) = (Vec::new(), Vec::new(), 0);
    for line in lines(new) {
        match positions.get_mut(&line).and_then(VecDeque::pop_front).filter(|index| *index >= next)
        {
            Some(index) => {
                removed.extend_from_slice(&old[next..index]);
                next = index + 1;
            }
            None => added.push(line),
        }
    }
    removed.extend_from_slice(&old[next..]);
    (removed, added)
}

/// Warns of the changes that a proposal makes to an existing policy, because they may undo manual edits.
pub fn warn_of_changes(old: &Draft, new: &mut Draft) {
    let facts = |draft: &Draft| -> BTreeSet<String> {
        let mut stated = draft.clone();
        stated.definition.infer.clear();
        lines(&stated).into_iter().collect()
    };
    let (before, after) = (facts(old), facts(&*new));
    for (change, these, others) in [("Removed", &before, &after), ("Added", &after, &before)] {
        if !these.is_subset(others) {
            new.warnings.push(format!(
                "{change} in this revision: {}. See 'wardmesh policies diff'.",
                sample(these.difference(others))
            ));
        }
    }
}
