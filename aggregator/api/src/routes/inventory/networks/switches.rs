//! Switches and access points: their polls, their locations, and imports of their MAC address tables.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_domain::state::inventory::attachments::{PORTS_PER_COMMAND_MAX, PortTable};
use wardmesh_domain::state::inventory::switches::{Poll, SwitchLocation};
use wardmesh_inventory::networks::ports::Ports;
use wardmesh_model::inventory::networks::{
    NewSwitchLocation, PortsImported, SkippedEntry, SwitchView,
};

use super::change::Sites;
use crate::http::body::Table;
use crate::query::propose::label;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/networks/switches" => list_switches: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/networks/switches" => locate_switch: LABEL, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/networks/ports/import" => import_ports: PLAN, Sites, Page, Seconds, Never, Bearer;
}

/// List switches
#[describe(tag = "networks",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<SwitchView>)))]
async fn list_switches(api: Api, request: ListRequest) -> Reply {
    let state = api.view(&request.asked);
    request.answer(
        &state,
        all(&state).into_iter(),
        |(key, _)| key.clone().into_bytes(),
        |(_, view)| view.clone(),
    )
}

fn all(state: &crate::query::view::View<'_>) -> BTreeMap<String, SwitchView> {
    let locations: BTreeMap<_, _> = state
        .rows::<SwitchLocation>()
        .map(|row| ((&row.site, row.switch.clone()), &row.location))
        .collect();
    let (mut unpolled, mut all) = (locations.clone(), BTreeMap::new());
    // A further address of a switch has the first one as its name. It is listed only while it fails.
    let polled: BTreeSet<_> = state.rows::<Poll>().map(|one| (&one.site, &one.address)).collect();
    for poll in state.rows::<Poll>() {
        let is_further = poll.name != poll.address && polled.contains(&(&poll.site, &poll.name));
        if is_further && poll.fault.is_empty() {
            continue;
        }
        let names =
            [poll.name.as_str(), poll.name.split('.').next().unwrap_or_default(), &poll.address]
                .map(|name| (&poll.site, name.to_lowercase()));
        let view = SwitchView {
            site: poll.site.clone(),
            name: if poll.name.is_empty() { &poll.address } else { &poll.name }.clone(),
            address: Some(poll.address.clone()),
            location: names.iter().find_map(|name| locations.get(name)).map(ToString::to_string),
            polled_at: Some(time(poll.at)),
            stations: Some(poll.stations),
            fault: Some(poll.fault.clone()).filter(|fault| !fault.is_empty()),
        };
        names.iter().for_each(|name| _ = unpolled.remove(name));
        all.insert(format!("{} {} {}", view.site, view.name, poll.address), view);
    }
    all.extend(unpolled.into_iter().map(|((site, name), location)| {
        (
            format!("{site} {name}"),
            SwitchView {
                site: site.clone(),
                name,
                address: None,
                location: Some(location.clone()),
                polled_at: None,
                stations: None,
                fault: None,
            },
        )
    }));
    all
}

/// Set the location of a switch or an access point
///
/// Its devices inherit it, unless they have a location of their own.
#[describe(tag = "networks",
    request_body = NewSwitchLocation,
    responses((status = 204, description = "The location is set.")))]
async fn locate_switch(api: Api, asked: Asked, Body(new): Body<NewSwitchLocation>) -> Reply {
    let site = Sites::for_change(&api, &asked, new.site.as_deref())
        .await?
        .resolve("")
        .map_err(|_| Problem::field("/site", "is required"))?;
    let name = Some(label("/name", Some(&new.name))?)
        .filter(|name| !name.is_empty())
        .ok_or_else(|| Problem::field("/name", "is required"))?;
    let name = name
        .parse::<wardmesh_common::net::MacAddress>()
        .ok()
        .filter(|_| name.parse::<std::net::IpAddr>().is_err())
        .map_or(name, |mac| mac.to_string());
    let intent =
        Intent::LocateSwitch((site.clone(), (name, label("/location", new.location.as_deref())?)));
    commit(&api, &asked, "", intent, ("site", site.to_string())).await
}

/// Import MAC address tables
///
/// Takes the output of `show mac address-table` and its like. A prompt such as `sw-1#show mac address-table` names the switch
/// of the rows below it. Returns 409 before apply version 3.
#[describe(tag = "networks",
    request_body(content = String, content_type = "text/csv", description = "The output as text, with at most 200,000 addresses."),
    params(("site" = Option<String>, Query, description = "Site of the switches. Optional if there is only one."),
        ("switch" = Option<String>, Query, description = "Name or address of the switch, for rows that follow no prompt."),
        ("dry_run" = Option<bool>, Query, description = "Validate and count only.")),
    responses((status = 200, body = PortsImported)))]
async fn import_ports(api: Api, asked: Asked, Table(text): Table) -> Reply {
    let parameters = asked.parameters();
    let (dry_run, switch) =
        (parameters.read("dry_run")?.unwrap_or(false), label("switch", parameters.one("switch")?)?);
    let site = Sites::for_change(&api, &asked, parameters.one("site")?)
        .await?
        .resolve("")
        .map_err(|_| Problem::parameter("site", "is required"))?;
    let table = |stations: &[_], complete| {
        Intent::ImportPorts(PortTable { site: site.clone(), stations: stations.to_vec(), complete })
    };
    api.check_version(&asked, table(&[], Vec::new()))?;
    let read =
        aside(move || Ports::read(&text, Some(switch.as_str()).filter(|name| !name.is_empty())))
            .await?;
    let Ports { stations, uplinks, complete, internal, skipped } =
        read.map_err(|fault| Problem::field("", fault))?;
    let mut index = api.view(&asked).applied();
    let began = api.view(&asked).at();
    let last = (!complete.is_empty())
        .then(|| table(&[], complete.into_iter().map(|name| (name, began)).collect()));
    let intents: Vec<_> = stations
        .chunks(PORTS_PER_COMMAND_MAX)
        .map(|chunk| table(chunk, Vec::new()))
        .chain(last)
        .filter(|_| !dry_run)
        .collect();
    for intent in intents {
        let outcome = api.decide(&asked, String::new(), intent).await;
        let outcome =
            outcome.and_then(|(receipt, index)| decided(receipt, "site", &site).map(|()| index));
        index = outcome.map_err(|problem| {
            problem.hint("Some ports may have been imported. It is safe to repeat the import.")
        })?;
    }
    api.applied_here(index, WAIT_DEFAULT).await?;
    let skipped = skipped
        .into_iter()
        .map(|(line, reason)| SkippedEntry { line, reason: reason.to_owned() })
        .collect();
    let view = PortsImported {
        dry_run,
        attached: stations.len(),
        uplinks: uplinks.into_iter().collect(),
        internal,
        skipped,
    };
    Ok(applied_at(index, Json(view).into_response()))
}
