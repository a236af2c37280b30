//! `/connectors`: scheduled syncs with inventories, ticket systems and threat feeds.

use wardmesh_connectors::client::{self, Client};
use wardmesh_connectors::inventories;
use wardmesh_connectors::sinks::health::connector_key;
use wardmesh_connectors::sinks::outlets::Outlet;
use wardmesh_connectors::tickets::Options;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::alerts::Alerts;
use wardmesh_domain::state::resources::connectors::{Connector, Settings, Source};
use wardmesh_model::system::connectors::{
    ConnectorStatus, ConnectorView, NewConnector, SyncResult,
};

use super::sinks::{choice, secret_change, store_secret};
use crate::query::system::connectors;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/connectors" => list_connectors: INTEGRATE, Tenant, Page, Seconds, List, Bearer;
    POST "/api/v1/connectors" => add_connector: RULE, Tenant, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/connectors/{name}" => remove_connector: RULE, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/connectors/{name}/test" => test_connector: RUN, Tenant, Page, Minutes, Never, Bearer;
    POST "/api/v1/connectors/{name}/sync" => sync_connector: RUN, Tenant, Page, Seconds, Never, Bearer;
}

fn connector_view(api: &Api, connector: &Connector) -> ConnectorView {
    let settings = connector.settings.clone();
    let (failing_since, error) =
        connector.failure.clone().map(|(since, cause)| (time(since), cause)).unzip();
    let Options { project, work, findings, .. } = Options::of(&settings);
    ConnectorView {
        project,
        work,
        findings,
        url: inventories::destination(&settings),
        name: settings.name,
        kind: settings.source,
        every_seconds: settings.interval_seconds,
        site: settings.site,
        columns: if settings.source.is_inventory() { settings.columns } else { Vec::new() },
        write_back: settings.writes_back,
        stage: settings.stages,
        status: match (connector.is_requested, &error, connector.synced_at) {
            (true, ..) => ConnectorStatus::Running,
            (_, Some(_), _) => ConnectorStatus::Failing,
            (.., None) => ConnectorStatus::New,
            _ => ConnectorStatus::Ok,
        },
        synced_at: time_of(connector.synced_at),
        due_at: time(client::due_at(&api.backend.delivery(), connector)),
        failing_since,
        error,
        result: serde_json::from_str(&connector.result).ok(),
    }
}

fn read(api: &Api, asked: &Asked, new: NewConnector) -> Result<Settings, String> {
    let file = |given: String| api.backend.delivery().secret_name(&asked.principal.tenant, &given);
    let site = |name: String| {
        let known = api
            .view(asked)
            .sites()
            .find(|site| site.id.as_str() == name)
            .map(|site| site.id.clone());
        known.ok_or_else(|| format!("site '{name:.80}' not found"))
    };
    let source = choice(&new.kind, Source::ALL, Source::as_str)?;
    if !source.is_inventory() && !new.columns.is_empty() {
        return Err("--column applies only to the types list and netbox".to_owned());
    }
    if find(api, asked, &new.name).is_ok_and(|known| {
        new.replace && known.settings.source == Source::Taxii && source != Source::Taxii
    }) {
        return Err(format!(
            "connector '{}' is a threat feed: remove it to change its type",
            new.name
        ));
    }
    let options = Options {
        project: new.project,
        issue_type: new.issue_type,
        work: new.work,
        findings: new.findings,
        fields: new.fields,
    };
    let usual = if source.has_tickets() { "5m" } else { "1h" };
    let every = wardmesh_common::time::span(new.every.as_deref().unwrap_or(usual))
        .map(|every| every.as_secs());
    let every = every
        .filter(|seconds| (60..=31 * 86_400).contains(seconds))
        .ok_or("--every takes a span from 1m to 31d")?;
    let settings = Settings {
        name: new.name,
        source,
        url: new.url,
        url_file: new.url_file.map(file).transpose()?,
        secret_file: new.secret_file.map(file).transpose()?,
        username: new.username,
        ca: new.ca,
        interval_seconds: every as u32,
        site: new.site.map(site).transpose()?,
        sites: new
            .site_map
            .into_iter()
            .map(|(slug, name)| Ok((slug, site(name)?)))
            .collect::<Result<_, String>>()?,
        columns: [new.columns, options.stored(source)?].concat(),
        sheet: new.sheet,
        writes_back: new.write_back,
        stages: new.stage,
    };
    inventories::check(&settings).map(|()| settings)
}

fn find(api: &Api, asked: &Asked, name: &str) -> Result<Connector, Problem> {
    let found = api.view(asked).rows::<Connector>().find(|one| one.settings.name == name).cloned();
    found.ok_or_else(|| Problem::no_such("connector", name))
}

/// List connectors
#[describe(tag = "devices",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<ConnectorView>)))]
async fn list_connectors(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    request.answer(
        &view,
        view.rows::<Connector>(),
        |one| one.settings.name.clone().into_bytes(),
        |one| connector_view(&api, one),
    )
}

/// Add a connector
///
/// Checks the settings and this node's secret files, without contacting the source. The first sync is due after one interval.
/// Returns 409 before apply version 3, and for a ticket system or a feed before 5.
#[describe(tag = "devices",
    request_body = NewConnector,
    responses((status = 201, body = ConnectorView)))]
async fn add_connector(api: Api, asked: Asked, Body(mut new): Body<NewConnector>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let invalid = |cause: String| Problem::new(&kinds::INVALID_BODY, cause);
    let replaces = new.replace;
    let secret = new.secret.take();
    if secret.is_some() {
        new.secret_file.get_or_insert_with(|| format!("connector-{}", new.name));
    }
    let settings = read(&api, &asked, new).map_err(invalid)?;
    if let Some(refusal) = api
        .view(&asked)
        .needs_feature(Feature::FeedsAndTickets)
        .filter(|_| !settings.source.is_inventory())
    {
        return Err(refusal.into());
    }
    api.check_ticket_filters(&asked, &settings).await?;
    let change = secret
        .clone()
        .map(|value| secret_change(&api, &asked, settings.secret_file.clone(), value));
    let change = change.transpose()?;
    let name = settings.name.clone();
    let environment = api.backend.delivery();
    let tenant = asked.principal.tenant.clone();
    let stored_secret = if secret.is_some() { &None } else { &settings.secret_file };
    api.check_binding(Outlet::new(
        &tenant,
        &name,
        [stored_secret, &settings.url, &settings.url_file],
    ))
    .await?;
    let checked = aside(move || {
        Client::trying(&environment, &tenant, &settings, secret).map(|_| Box::new(settings))
    });
    let settings = checked.await?.map_err(invalid)?;
    let undo = match find(&api, &asked, &name) {
        Ok(former) => Intent::AddConnector((Box::new(former.settings), true)),
        Err(_) => Intent::RemoveConnector(name.clone()),
    };
    let (receipt, index) =
        api.decide(&asked, String::new(), Intent::AddConnector((settings, replaces))).await?;
    decided(receipt, "connector", &name)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    store_secret(&api, &asked, change, undo).await?;
    Ok(applied_at(
        index,
        (StatusCode::CREATED, Json(connector_view(&api, &find(&api, &asked, &name)?)))
            .into_response(),
    ))
}

/// Remove a connector
///
/// Its equipment list, networks and tickets stay. A threat feed's hunt ends.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Connector name.")),
    responses((status = 204, description = "The connector is removed.")))]
async fn remove_connector(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    api.bind_secrets().await?;
    let removed = commit(
        &api,
        &asked,
        "",
        Intent::RemoveConnector(name.clone()),
        ("connector", name.clone()),
    )
    .await?;
    connectors::threat_feed::remove(&api, &asked, &name).await?;
    let alerts = Alerts { raise: Vec::new(), clear: vec![connector_key(&name)] };
    api.record(alerts.into_action(asked.principal.tenant.clone())).await?;
    Ok(removed)
}

/// Preview a sync
///
/// The node serving the request reads the source, and changes nothing on either side.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Connector name.")),
    responses((status = 200, body = SyncResult)))]
async fn test_connector(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
) -> Result<Json<SyncResult>, Problem> {
    api.freshen(&asked, Consistency::Leader).await?;
    let connector = find(&api, &asked, &name)?;
    api.note(&asked, "connector-test", name.clone()).await?;
    let node = api.backend.delivery().node;
    let failed = |cause| {
        Problem::new(
            &kinds::DELIVERY_FAILED,
            format!("Node {node} cannot sync connector '{name}': {cause}."),
        )
    };
    connectors::preview(api.queries, connector).await.map(Json).map_err(failed)
}

/// Request a sync
///
/// The leader runs it. The connector's `status` is `running` until it ends.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Connector name."),
        ("allow_removals" = Option<bool>, Query, description = "Remove the missing entries, even if the source looks incomplete. A threat feed is read again from its start.")),
    responses((status = 202, description = "The sync is due.")))]
async fn sync_connector(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let allows = asked.parameters().read("allow_removals")?.unwrap_or(false);
    let (receipt, index) =
        api.decide(&asked, String::new(), Intent::RequestSync((name.clone(), allows))).await?;
    decided(receipt, "connector", name)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, StatusCode::ACCEPTED.into_response()))
}
