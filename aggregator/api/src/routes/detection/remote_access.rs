//! `/remote-access`: remote sessions to and from medical devices.

use wardmesh_detection::remote_access::{Sessions, Target};
use wardmesh_domain::state::resources::remote_access::VendorKey;
use wardmesh_inventory::flows::TOTALS_MAX;
use wardmesh_model::choices::RemoteTools;
use wardmesh_model::detection::remote_access::SessionView;
use wardmesh_store::rollups::Grain;

use crate::http::choices::SessionStatuses;
use crate::http::reuse::reused;
use crate::http::traffic::{SpanParameters, ranked, searched};
use crate::routes::inventory::flows::view::{Hosts, direction};
use crate::routes::inventory::flows::{span, wanted};
use crate::routes::prelude::*;

mod vendors;

operations! {
    GET "/api/v1/remote-access" => list_remote_sessions: SEE, Sites, Scan, Seconds, List, Bearer;
    + vendors
}

/// List remote access sessions
///
/// Lists RDP, VNC, SSH, Telnet, TeamViewer, AnyDesk and VPN sessions to or from medical devices,
/// the newest first.
#[describe(tag = "remote-access",
    params(("device" = Option<Vec<String>>, Query, description = "Filter by device ID at either end."),
        ("tool" = inline(Option<Vec<RemoteTools>>), Query, description = "Filter by tool."),
        ("status" = inline(Option<Vec<SessionStatuses>>), Query, description = "Filter by status."),
        ("vendor" = Option<String>, Query, description = "Filter by vendor name."),
        SpanParameters, PageParameters, ReadParameters),
    responses((status = 200, body = List<SessionView>)))]
async fn list_remote_sessions(api: Api, request: ListRequest) -> Reply {
    reused(api, request, answer).await
}

async fn answer(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let tools = parameters.all_of("tool", &RemoteTools::words())?;
    let statuses = parameters.all_of("status", &SessionStatuses::words())?;
    let named = parameters.one("vendor")?.map(str::to_lowercase);
    // Devices have no category before the upgrade.
    api.check_version(&asked, Intent::RemoveVendor(VendorKey { name: String::new(), site: None }))?;
    let mut query = span(&api, &asked, &parameters, &paging)?;
    (query.grain, query.devices) = (Grain::RemoteAccess, wanted(&api, &asked, &parameters).await?);
    let folding = api.fold_traffic(
        &asked.principal,
        query.clone(),
        Sessions::default(),
        |sessions, row, caller| {
            sessions.add(row, |id| Target::of(&*caller.device(id)?));
        },
    );
    let (sessions, scanned) = folding.await?;
    if sessions.is_cut {
        return Err(Problem::parameter(
            "since",
            format!("more than {TOTALS_MAX} sessions and attempts match; choose a shorter span"),
        ));
    }
    let meta = fresh.meta(&api.view(&asked));
    let meta = searched(&api.view(&asked), meta, &query, &scanned)?;
    let approvals: Vec<_> = api.view(&asked).vendor_approvals().cloned().collect();
    let reviewed = sessions.finish().filter_map(|session| {
        let ((verdict, vendor), row) = (session.review(&approvals), &session.row);
        let is_wanted = (tools.is_empty() || tools.contains(&session.tool))
            && (statuses.is_empty() || statuses.contains(&verdict.as_str()))
            && (named.is_none() || named.as_deref() == vendor);
        let (start, key) = (
            row.counts.first.as_nanos(),
            (row.site.clone(), row.initiator, row.responder, session.tool),
        );
        is_wanted.then_some((start, key, (session, verdict, vendor)))
    });
    let mut hosts = Hosts::new(&api, &asked.principal);
    let taken = ranked(&paging, reviewed, |(session, verdict, vendor)| {
        let ((device, source), row) = (session.ends(), &session.row);
        SessionView {
            site: row.site.clone(),
            source: hosts.of(source, row.peer_name.as_deref().filter(|_| !session.is_inbound)),
            device: hosts.of(device, None),
            direction: direction(session.is_inbound),
            tool: session.tool.to_owned(),
            transport: row.transport,
            port: row.port,
            start: time(row.counts.first),
            end: time(row.counts.last),
            bytes: row.counts.total_bytes(),
            bytes_sent: if session.is_inbound { row.counts.peer_bytes } else { row.counts.bytes },
            status: *verdict,
            vendor: vendor.map(str::to_owned),
        }
    })?;
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, query.since, query.until), meta))
}
