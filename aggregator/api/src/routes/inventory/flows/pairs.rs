//! `GET /flows/pairs`: the hosts behind a cell of the matrix.

use std::collections::{BTreeMap, HashMap};
use wardmesh_common::id::SiteId;

use wardmesh_inventory::flows::matrix::Axis;
use wardmesh_inventory::flows::services::Services;
use wardmesh_inventory::flows::{Host, TOTALS_MAX};
use wardmesh_model::inventory::flows::PairView;
use wardmesh_store::rollups::{Counts, End};

use super::span;
use super::view::Hosts;
use crate::http::choices::FlowAxes;
use crate::http::reuse::reused;
use crate::http::traffic::{SpanParameters, ranked, searched};
use crate::routes::inventory::flows::groups::totals_view;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/flows/pairs" => list_flow_pairs: SEE, Sites, Scan, Seconds, List, Bearer;
}

struct Pair {
    ends: [End; 2],
    name: Option<String>,
    services: Services,
    counts: Counts,
    is_answered: bool,
}

#[derive(Default)]
struct Pairs {
    found: BTreeMap<(SiteId, [Host; 2]), Pair>,
    groups: HashMap<(SiteId, End, Option<u16>), String>,
}

/// List the pairs of hosts with traffic
///
/// The largest first. `from` and `to` name groups as `/flows/matrix` does.
#[describe(tag = "events",
    params(("by" = inline(Option<FlowAxes>), Query, description = "Grouping. Defaults to `class`."),
        ("from" = Option<String>, Query, description = "The group of the hosts that opened the flows."),
        ("to" = Option<String>, Query, description = "The group of the hosts that they contacted."),
        ("group" = Option<String>, Query, description = "A group at either end."),
        ("peer" = Option<String>, Query, description = "The address of either host, or a part of an external server's name."),
        ("port" = Option<u16>, Query, description = "The server's port."),
        SpanParameters, PageParameters, ReadParameters),
    responses((status = 200, body = List<PairView>)))]
async fn list_flow_pairs(api: Api, request: ListRequest) -> Reply {
    reused(api, request, answer).await
}

async fn answer(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let by = parameters.all_of("by", &FlowAxes::words())?;
    let axis = Axis::ALL
        .into_iter()
        .find(|(word, _)| by.contains(word))
        .map_or(Axis::Class, |(_, axis)| axis);
    let text = |name| parameters.one(name).map(|text| text.map(|text| text.trim().to_owned()));
    let (from, to, either, port) =
        (text("from")?, text("to")?, text("group")?, parameters.read::<u16>("port")?);
    let peer =
        text("peer")?.map(|text| (text.parse::<std::net::IpAddr>().ok(), text.to_lowercase()));
    let query = span(&api, &asked, &parameters, &paging)?;
    let folded = api.fold_traffic(
        &asked.principal,
        query.clone(),
        Pairs::default(),
        move |pairs, row, caller| {
            let ends = [row.initiator, row.responder];
            let has_peer = peer.as_ref().is_none_or(|(ip, name)| match ip {
                Some(ip) => ends.iter().any(|end| end.ip == *ip),
                None => row.peer_name.as_ref().is_some_and(|own| own.contains(name.as_str())),
            });
            if !has_peer
                || port.is_some_and(|port| row.port != Some(port))
                || pairs.found.len() > TOTALS_MAX
            {
                return;
            } else if pairs.groups.len() > TOTALS_MAX {
                pairs.groups.clear();
            }
            let mut is_in = |end: End, wanted: &Option<String>| {
                let key = || (row.site.clone(), end, row.vlan);
                wanted.as_ref().is_none_or(|wanted| {
                    wanted
                        == pairs
                            .groups
                            .entry(key())
                            .or_insert_with(|| caller.group_of(axis, row, &end).to_string())
                })
            };
            if is_in(ends[0], &from)
                && is_in(ends[1], &to)
                && (is_in(ends[0], &either) || is_in(ends[1], &either))
            {
                let new = || Pair {
                    ends,
                    name: None,
                    services: Services::default(),
                    counts: Counts::default(),
                    is_answered: false,
                };
                let pair = pairs
                    .found
                    .entry((row.site.clone(), ends.each_ref().map(Host::from)))
                    .or_insert_with(new);
                pair.name = pair.name.take().or_else(|| {
                    row.peer_name.as_deref().filter(|_| row.responder.external).map(str::to_owned)
                });
                pair.services.add(row);
                pair.counts.add(&row.counts);
                pair.is_answered |= row.is_answered();
            }
        },
    );
    let (pairs, scanned) = folded.await?;
    if pairs.found.len() > TOTALS_MAX {
        return Err(Problem::parameter(
            "since",
            format!(
                "more than {TOTALS_MAX} pairs match; choose a site, a group or a shorter period"
            ),
        ));
    }
    let meta = fresh.meta(&api.view(&asked));
    let meta = searched(&api.view(&asked), meta, &query, &scanned)?;
    let mut hosts = Hosts::new(&api, &asked.principal);
    let all =
        pairs.found.iter().map(|(key, pair)| (pair.counts.total_bytes(), key, (&key.0, pair)));
    let taken = ranked(&paging, all, |(site, pair)| PairView {
        client: hosts.of(&pair.ends[0], None),
        server: hosts.of(&pair.ends[1], pair.name.as_deref()),
        site: SiteId::clone(site),
        answered: pair.is_answered,
        totals: totals_view(&pair.services, &pair.counts),
    })?;
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, query.since, query.until), meta))
}
