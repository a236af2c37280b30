//! Finds the devices of a group, by its policy's approval or by its filter.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_domain::state::detection::views::Listing;
use wardmesh_domain::state::resources::segmentation::{
    GroupSettings, GroupUpdate, MEMBERS_MAX, Member,
};
use wardmesh_query::inventory::device_search::Order;
use wardmesh_query::lists::language::former_field;
use wardmesh_segmentation::groups::{Candidate, changes};
use wardmesh_segmentation::networks::is_network_policy;
use wardmesh_segmentation::site::Site;

use crate::access::principal::Principal;
use crate::query::inventory::device_filter;
use crate::query::lists::from_stored;
use crate::query::requester::Requester;
use crate::query::segmentation::policies::refusal;
use crate::query::segmentation::rollouts::Enforceable;
use crate::routes::prelude::*;

/// Changes in one command, which then stays below 1 MiB.
const CHANGES_PER_COMMAND: usize = 20_000;

#[derive(Default)]
pub(super) struct Evaluated {
    /// The listed devices with their addresses.
    pub(super) devices: BTreeMap<DeviceId, Vec<IpAddr>>,
    pub(super) changes: Vec<(DeviceId, Option<Member>)>,
}

/// The internal devices that match a query string of the device list's filters.
pub(in crate::routes) async fn matching(
    api: &Api,
    requester: &Requester,
    query: &str,
) -> Result<BTreeMap<DeviceId, Candidate>, Problem> {
    let stored = device_filter::stored(query)?;
    device_filter::check_only_seen(&stored.parameters(), "groups")?;
    let mut filter =
        device_filter::read(&stored.parameters(), api.view(requester).times().earlier())?;
    api.view(requester).follow_merges(&mut filter.terms);
    filter.external = Some(false);
    filter.with_unseen = false;
    filter.with_gone = true;
    let mut names = stored.parameters().names();
    // As parameters, these test only labels, which a device cannot claim.
    names.retain(|name| former_field(name).is_none());
    names.extend(filter.terms.iter().map(|term| term.name().to_owned()));
    let found = api.search(requester, move |found| {
        let (ids, _) = found.index.page(&filter, Order::default(), None, MEMBERS_MAX + 1);
        let mut candidates = BTreeMap::new();
        found.show(&ids, |_, device, _| {
            _ = candidates.insert(device.id, Candidate::of(device, &names))
        });
        candidates
    });
    let found = found.await?;
    match found.len() > MEMBERS_MAX {
        true => {
            Err(refusal(format!("more than {MEMBERS_MAX} devices match: narrow the filter")).into())
        }
        false => Ok(found),
    }
}

/// Fails rather than return a list that is empty for lack of data. `members` is `None` for a new group.
pub(super) async fn evaluate(
    api: &Api,
    asked: &Requester,
    settings: &GroupSettings,
    members: Option<&BTreeMap<DeviceId, Member>>,
) -> Result<Evaluated, Problem> {
    let sites = api.inventories(asked, settings.site.as_ref()).await?;
    if members.is_some() && sites.iter().all(Site::is_empty) {
        return Err(Problem::new(&kinds::UNAVAILABLE, "No device is known at the group's sites."));
    }
    let mut evaluated = Evaluated::default();
    let times = api.view(asked).times();
    if let Some((name, site)) = settings.policy.as_ref().zip(sites.first()) {
        let Enforceable { policy, approval, frozen, .. } =
            api.enforceable(asked, name, None, site).await?;
        if is_network_policy(&policy.content.definition) {
            return Err(refusal(format!(
                "'{name}' covers networks, which a group of devices cannot follow: export its rules"
            ))
            .into());
        }
        if policy.content.target.is_expired(times.calendar) {
            return Ok(evaluated);
        }
        // A device keeps its MAC addresses in the feed, whatever happens to its approved IP addresses.
        let kept = frozen.devices.values().filter(|id| !site.is_exempt_by_choice(**id));
        evaluated.devices.extend(kept.map(|id| (site.whole_of(*id), Vec::new())));
        for (ip, id) in approval.simulation.resolution.devices {
            evaluated.devices.entry(site.whole_of(id)).or_default().push(ip);
        }
        return Ok(evaluated);
    }
    let mut found = matching(api, asked, &from_stored(Listing::Devices, &settings.filter)).await?;
    found.retain(|id, _| sites.iter().any(|site| site.has(*id)));
    evaluated.changes = changes(members, &found, times);
    let mut all = members.cloned().unwrap_or_default();
    for (id, member) in &evaluated.changes {
        all.remove(id);
        all.extend(member.map(|member| (*id, member)));
    }
    for id in all.iter().filter(|(_, member)| member.is_listed(times.earlier())).map(|(id, _)| *id)
    {
        for site in sites.iter().filter(|site| site.has(id)) {
            evaluated.devices.entry(site.whole_of(id)).or_default().extend(site.addresses(id));
        }
    }
    Ok(evaluated)
}

/// Commits changes of members and a fetch. Returns the last log index, if there was anything to commit.
pub(super) async fn store(
    api: &Api,
    asked: &Requester,
    name: &str,
    changes: Vec<(DeviceId, Option<Member>)>,
    fetched_by: Option<String>,
) -> Result<Option<u64>, Problem> {
    let parts = changes.chunks(CHANGES_PER_COMMAND).map(|some| (some.to_vec(), None));
    let (everywhere, mut last) =
        (Requester::new(Principal { sites: None, ..asked.principal.clone() }), None);
    for (members, fetched_by) in
        parts.chain(fetched_by.map(|by| (Vec::new(), Some(by)))).collect::<Vec<_>>()
    {
        let update = GroupUpdate { name: name.to_owned(), members, fetched_by };
        let (receipt, index) =
            api.decide(&everywhere, String::new(), Intent::UpdateGroup(update)).await?;
        decided(receipt, "device group", name)?;
        api.applied_here(index, WAIT_DEFAULT).await?;
        last = Some(index);
    }
    Ok(last)
}
