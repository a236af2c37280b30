//! One export of several policies and patches. A connection passes only if each one that covers the device allows it.

use std::collections::BTreeMap;

use wardmesh_domain::state::resources::segmentation::{Resolution, Revision};

use super::{Export, Merge, join};
use crate::addresses::AddressSet;
use crate::networks;
use crate::ruleset::Ruleset;

/// The stand-in for a policy's name in the names of lists.
const NAME: &str = "combined";

/// Divides the covered addresses by the indices of the parts that cover them.
fn groups(parts: &[Export<'_>]) -> BTreeMap<Vec<usize>, AddressSet> {
    let mut groups = BTreeMap::from([(Vec::new(), AddressSet::all())]);
    for (index, part) in parts.iter().enumerate() {
        let devices = || part.resolution.devices.keys().copied().collect();
        let covered = networks::frozen(part.resolution).unwrap_or_else(devices);
        let halves = groups.into_iter().flat_map(|(own, addresses)| {
            let inside = ([&own[..], &[index]].concat(), addresses.intersection(&covered));
            [inside, (own, addresses.without(&covered))]
        });
        groups = halves.filter(|(_, addresses)| !addresses.is_empty()).collect();
    }
    groups.remove(&Vec::new());
    groups
}

/// Renders exports of one site, format, mode and set of options as one.
pub fn render(parts: &[Export<'_>]) -> Result<String, String> {
    let first = parts.first().ok_or("no policy or patch covers the selected devices")?;
    let format = first.format;
    match format.merge {
        Merge::Never => {
            return Err(format!(
                "the format {} cannot combine policies: export each one",
                format.name
            ));
        }
        Merge::SideBySide => return parts.iter().map(Export::render).collect(),
        Merge::InTurn | Merge::ByDevice | Merge::OneGroup => {}
    }
    let groups = groups(parts);
    let mut resolution = Resolution::default();
    if parts.iter().any(Export::is_by_network) {
        let all = groups.values().fold(AddressSet::default(), |all, own| all.union(own));
        networks::freeze(&mut resolution, &all);
    }
    parts.iter().for_each(|part| resolution.devices.extend(&part.resolution.devices));
    let names = |own: &[usize]| join(own.iter().map(|at| &parts[*at].policy.name), " and ");
    let hosts = |addresses: &AddressSet| {
        Vec::from_iter(resolution.devices.keys().filter(|ip| addresses.contains(**ip)))
    };
    if format.merge == Merge::OneGroup && groups.len() > 1 {
        let kinds = groups.iter().filter_map(|(own, addresses)| {
            Some(format!("{} has {}", hosts(addresses).first()?, names(own)))
        });
        return Err(format!(
            "a downloadable ACL serves devices with the same policies, but {}: choose one with --device",
            join(kinds, "; ")
        ));
    }
    let rules = groups.iter().filter_map(|(own, addresses)| {
        let all =
            own.iter().map(|at| parts[*at].rules[0].clone()).reduce(|all, next| all.and(&next))?;
        Some(all.for_devices(addresses.clone()))
    });
    // A class policy is meant to apply beside a network's.
    let is_of_class =
        |at: &usize| parts[*at].policy.content.target.is_policy() && !parts[*at].is_by_network();
    let overlaps = groups.iter().filter_map(|(own, addresses)| {
        let policies: Vec<_> = own.iter().copied().filter(is_of_class).collect();
        (policies.len() > 1).then(|| {
            format!("WARNING: the policies {} all cover {}, which may use only what each of them allows. If a device changed class, simulate and approve its former policy again.", names(&policies), join(hosts(addresses), ", "))
        })
    });
    let mut notes = Vec::from_iter(overlaps);
    for part in parts {
        notes.push(format!("Includes: {}", part.title()));
        notes.extend(part.notes.iter().map(|note| format!("{}: {note}", part.policy.name)));
    }
    let oldest = parts.iter().map(|part| part.policy.at).min().unwrap_or(first.policy.at);
    let number = parts.iter().map(|part| part.policy.number).sum();
    let policy = Revision {
        name: NAME.to_owned(),
        number,
        content: Default::default(),
        at: oldest,
        ..first.policy.clone()
    };
    let rules: Vec<Ruleset> = match format.merge {
        Merge::InTurn => parts.iter().map(|part| part.ruleset().clone()).collect(),
        _ => rules.collect(),
    };
    Export {
        policy: &policy,
        resolution: &resolution,
        rules,
        notes,
        digests: parts.iter().flat_map(|part| part.digests.clone()).collect(),
        options: first.options.clone(),
        ..*first
    }
    .render()
}
