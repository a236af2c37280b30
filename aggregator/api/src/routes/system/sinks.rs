//! `/sinks`: the destinations of notifications.

use std::time::Duration;

use wardmesh_common::clock;
use wardmesh_connectors::sinks::message::Message;
use wardmesh_connectors::sinks::outlets::Outlet;
use wardmesh_connectors::sinks::settings;
use wardmesh_connectors::sinks::transport::Sender;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::sinks::{
    AddSink, Filter, Format, Settings, Sink, SinkType, Topic,
};
use wardmesh_domain::state::intents::Note;
use wardmesh_model::system::setup::MachineChange;
use wardmesh_model::system::sinks::{NewSink, SinkChange, SinkStatus, SinkTest, SinkView};

use crate::http::choices::not_among;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/sinks" => list_sinks: OVERSEE, Tenant, Page, Seconds, List, Bearer;
    POST "/api/v1/sinks" => add_sink: RULE, Tenant, Page, Minutes, Never, Bearer;
    PATCH "/api/v1/sinks/{name}" => change_sink: RULE, Tenant, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/sinks/{name}" => remove_sink: RULE, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/sinks/{name}/test" => test_sink: RULE, Tenant, Page, Minutes, Never, Bearer;
}

/// A test answers within this time, before a client's default timeout.
const TEST_WITHIN: Duration = Duration::from_secs(20);

fn sink_view(view: &View<'_>, sink: &Sink) -> SinkView {
    let Sink { settings, progress, .. } = sink.clone();
    let backlog = view.backlog(sink);
    let error = view.sink_error(sink);
    let status = match (&progress.failure, progress.delivered_at) {
        (Some((_, cause)), _) if cause.starts_with(wardmesh_connectors::sinks::PARTIAL) => {
            SinkStatus::Degraded
        }
        (Some(_), _) => SinkStatus::Failing,
        (None, _) if error.is_some() => SinkStatus::Degraded,
        (None, None) => SinkStatus::New,
        (None, Some(_)) => SinkStatus::Ok,
    };
    let failing_since = progress.failure.map(|(since, _)| time(since));
    SinkView {
        url: settings::destination(&settings),
        name: settings.name,
        kind: settings.kind,
        format: settings.format,
        topics: settings.filter.topics.to_vec(),
        min_severity: settings.filter.min_severity,
        sites: settings.filter.sites.iter().flatten().cloned().collect(),
        secret_file: settings.secret_file,
        to: settings.to,
        status,
        backlog,
        delivered: progress.delivered,
        delivered_at: time_of(progress.delivered_at),
        missed: progress.missed,
        failing_since,
        error,
    }
}

pub(crate) fn choice<T: Copy>(
    text: &str,
    all: &[T],
    word: fn(T) -> &'static str,
) -> Result<T, String> {
    let found = all.iter().copied().find(|one| word(*one) == text);
    found.ok_or_else(|| not_among(text, &all.iter().copied().map(word).collect::<Vec<_>>()))
}

/// An error has the name of the stream's parameter.
pub(super) fn filter<S: AsRef<str>>(
    view: &View<'_>,
    topics: &[S],
    severity: Option<&str>,
    sites: &[S],
) -> Result<Filter, (&'static str, String)> {
    let topics = topics.iter().map(|topic| choice(topic.as_ref(), Topic::ALL, Topic::as_str));
    let topics: Vec<_> = topics.collect::<Result<_, _>>().map_err(|cause| ("topics", cause))?;
    let site = |name: &S| {
        let known = view.sites().find(|site| site.id.as_str() == name.as_ref());
        known
            .map(|site| site.id.clone())
            .ok_or_else(|| ("site", format!("site '{:.80}' not found", name.as_ref())))
    };
    Ok(Filter {
        topics: if topics.is_empty() { vec![Topic::Findings, Topic::Exposures] } else { topics },
        min_severity: choice(severity.unwrap_or("informational"), &Severity::ALL, Severity::as_str)
            .map_err(|cause| ("min_severity", cause))?,
        sites: (!sites.is_empty()).then(|| sites.iter().map(site).collect()).transpose()?,
    })
}

fn read(api: &Api, asked: &Asked, new: NewSink) -> Result<AddSink, String> {
    let kind = choice(&new.kind, SinkType::ALL, SinkType::as_str)?;
    let format =
        new.format.map(|format| choice(&format, Format::ALL, Format::as_str)).transpose()?;
    let file = |given: String| api.backend.delivery().secret_name(&asked.principal.tenant, &given);
    let settings = Settings {
        name: new.name,
        kind,
        format: format.unwrap_or(settings::formats(kind)[0]),
        filter: filter(&api.view(asked), &new.topics, new.min_severity.as_deref(), &new.sites)
            .map_err(|(_, cause)| cause)?,
        url: new.url,
        url_file: new.url_file.map(file).transpose()?,
        secret_file: new.secret_file.map(file).transpose()?,
        ca: new.ca,
        username: new.username,
        from: new.from,
        to: new.to,
    };
    settings::check(&settings)?;
    Ok(AddSink {
        destination: settings::destination(&settings),
        settings,
        backfill: new.backfill,
        replace: new.replace,
    })
}

fn find<'a>(view: &'a View<'_>, name: &str) -> Result<&'a Sink, Problem> {
    view.rows::<Sink>()
        .find(|sink| sink.settings.name == name)
        .ok_or_else(|| Problem::no_such("sink", name))
}

/// List sinks and the state of their delivery
#[describe(tag = "notifications",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<SinkView>)))]
async fn list_sinks(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    request.answer(
        &view,
        view.rows::<Sink>(),
        |sink| sink.settings.name.clone().into_bytes(),
        |sink| sink_view(&view, sink),
    )
}

/// Add a sink
///
/// Checks the settings and this node's secret files. It contacts the destination only with `test`.
#[describe(tag = "notifications",
    request_body = NewSink,
    responses((status = 201, body = SinkView)))]
async fn add_sink(api: Api, asked: Asked, Body(mut new): Body<NewSink>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let invalid = |cause: String| Problem::new(&kinds::INVALID_BODY, cause);
    let secret = new.secret.take();
    let is_tested = new.test || secret.is_some();
    let add = read(&api, &asked, new).map_err(invalid)?;
    let change = secret
        .clone()
        .map(|value| secret_change(&api, &asked, add.settings.secret_file.clone(), value))
        .transpose()?;
    let trial = secret.map(|text| text.trim().to_owned());
    let Settings { name, secret_file, url, url_file, .. } = &add.settings;
    let stored_secret = if trial.is_some() { &None } else { secret_file };
    api.check_binding(Outlet::new(&asked.principal.tenant, name, [stored_secret, url, url_file]))
        .await?;
    if is_tested {
        deliver_test(&api, &asked, add.settings.clone(), trial.clone()).await.map_err(
            |problem| {
                problem.hint(
                    "Nothing was saved, so the earlier settings stay. You can try again at once.",
                )
            },
        )?;
    }
    let undo = match find(&api.view(&asked), &add.settings.name) {
        Ok(former) => Intent::AddSink(Box::new(replacement(former.settings.clone()))),
        Err(_) => Intent::RemoveSink(add.settings.name.clone()),
    };
    let stored = store(&api, &asked, add, trial).await?;
    store_secret(&api, &asked, change, undo).await?;
    Ok(stored)
}

/// Stores and binds the secret of a sink or a connector that was just saved. If that fails, `undo` takes the settings back.
pub(super) async fn store_secret(
    api: &Api,
    asked: &Asked,
    change: Option<MachineChange>,
    undo: Intent,
) -> Result<(), Problem> {
    if let Some(change) = change
        && let Err(refusal) = api.change_machine(asked, change).await
    {
        api.decide(asked, "its secret was not stored".to_owned(), undo).await?;
        return Err(refusal.into());
    }
    Ok(api.bind_secrets().await?)
}

/// The change that stores a secret in a file.
pub(super) fn secret_change(
    api: &Api,
    asked: &Asked,
    file: Option<String>,
    value: String,
) -> Result<MachineChange, Problem> {
    api.machine()?;
    if !asked.principal.runs_the_cluster() {
        return Err(Problem::field("/secret", "only the server's own tenant can store a secret"));
    }
    if value.contains(char::is_control) {
        return Err(Problem::field("/secret", "expected one line"));
    }
    let name = file.ok_or_else(|| Problem::field("/secret", "needs secret_file"))?;
    Ok(MachineChange::Secret { name, value })
}

fn replacement(settings: Settings) -> AddSink {
    AddSink {
        destination: settings::destination(&settings),
        settings,
        backfill: false,
        replace: true,
    }
}

/// Change or copy a sink
///
/// Its destination, secret and backlog stay.
#[describe(tag = "notifications",
    params(("name" = String, Path, description = "Name of the sink.")),
    request_body = SinkChange, responses((status = 201, body = SinkView)))]
async fn change_sink(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(change): Body<SinkChange>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let invalid = |cause: String| Problem::new(&kinds::INVALID_BODY, cause);
    let settings = {
        let view = api.view(&asked);
        let sink = find(&view, &name)?;
        let old = sink_view(&view, sink);
        let topics = change
            .topics
            .unwrap_or_else(|| old.topics.iter().map(|topic| topic.as_str().to_owned()).collect());
        let severity = change.min_severity.as_deref().unwrap_or(old.min_severity.as_str());
        let sites =
            change.sites.unwrap_or_else(|| old.sites.iter().map(ToString::to_string).collect());
        let filter = filter(&view, &topics, Some(severity), &sites);
        Settings {
            name: change.save_as.unwrap_or(name),
            filter: filter.map_err(|(_, cause)| invalid(cause))?,
            to: change.to.unwrap_or(old.to),
            ..sink.settings.clone()
        }
    };
    settings::check(&settings).map_err(invalid)?;
    store(&api, &asked, replacement(settings), None).await
}

async fn store(api: &Api, asked: &Asked, add: AddSink, trial_secret: Option<String>) -> Reply {
    let invalid = |cause: String| Problem::new(&kinds::INVALID_BODY, cause);
    if add
        .settings
        .filter
        .topics
        .iter()
        .any(|topic| ![Topic::Findings, Topic::Exposures, Topic::Audit].contains(topic))
    {
        // Nodes before apply version 3 could not read the topic.
        api.check_version(asked, Intent::RemoveConnector(String::new()))?;
    }
    if add.settings.filter.topics.contains(&Topic::Assignments) {
        api.check_version(asked, asked.principal.write_documents(Vec::new()))?;
    }
    let has_digest = add.settings.filter.topics.contains(&Topic::Digest);
    if let Some(refusal) =
        api.view(asked).needs_feature(Feature::DigestTopic).filter(|_| has_digest)
    {
        return Err(refusal.into());
    }
    let name = add.settings.name.clone();
    let mut sender =
        Sender::new(api.backend.delivery(), asked.principal.tenant.clone(), add.settings.clone())
            .trying(trial_secret);
    aside(move || sender.check()).await?.map_err(invalid)?;
    let (receipt, index) = api.decide(asked, String::new(), Intent::AddSink(Box::new(add))).await?;
    decided(receipt, "sink", &name)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let view = api.view(asked);
    let body = Json(sink_view(&view, find(&view, &name)?));
    Ok(applied_at(index, (StatusCode::CREATED, body).into_response()))
}

/// Remove a sink and drop its backlog
#[describe(tag = "notifications",
    params(("name" = String, Path, description = "Sink name.")),
    responses((status = 204, description = "The sink is removed.")))]
async fn remove_sink(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    api.bind_secrets().await?;
    let (receipt, index) =
        api.decide(&asked, String::new(), Intent::RemoveSink(name.clone())).await?;
    decided(receipt, "sink", name)?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}

/// Send a test message to a sink
///
/// The node serving the request sends it once, regardless of the sink's filters and backlog.
#[describe(tag = "notifications",
    params(("name" = String, Path, description = "Sink name.")),
    responses((status = 200, body = SinkTest)))]
async fn test_sink(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
) -> Result<Json<SinkTest>, Problem> {
    api.freshen(&asked, Consistency::Leader).await?;
    let settings = find(&api.view(&asked), &name)?.settings.clone();
    deliver_test(&api, &asked, settings, None).await.map(Json)
}

async fn deliver_test(
    api: &Api,
    asked: &Asked,
    settings: Settings,
    trial_secret: Option<String>,
) -> Result<SinkTest, Problem> {
    let tenant = asked.principal.tenant.clone();
    let name = settings.name.clone();
    // A secret may leave for a destination that is never stored, so the entry names it.
    let note = Note {
        what: "sink-test".to_owned(),
        about: name.clone(),
        detail: settings::destination(&settings),
    };
    api.decide(asked, String::new(), Intent::Note(note)).await?;
    let environment = api.backend.delivery();
    let message = Message::test(&tenant, &name, &environment.link_url, clock::now());
    let key = message.key.clone();
    let node = environment.node.clone();
    let note = (settings.format == Format::Teams).then_some(
        "Look for it in the channel: Teams accepts a message before its workflow posts it.",
    );
    let mut sender = Sender::new(environment, tenant, settings).trying(trial_secret);
    let (server, mut sender) = aside(move || (sender.server(), sender)).await?;
    let cause = match tokio::time::timeout(TEST_WITHIN, aside(move || sender.send(&[message])))
        .await
    {
        Ok(sent) => match sent? {
            Ok(()) => return Ok(SinkTest { name, key, node, note: note.map(str::to_owned) }),
            Err(failure) => failure.cause,
        },
        Err(_) => format!(
            "{server} did not answer within {} seconds; check that firewalls admit this port, and that the scheme fits it",
            TEST_WITHIN.as_secs()
        ),
    };
    Err(Problem::new(
        &kinds::DELIVERY_FAILED,
        format!("Node {node} cannot deliver to sink '{name}': {cause}."),
    ))
}
