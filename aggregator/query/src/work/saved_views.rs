//! Delivers a saved view, within the sites of both its owner and its sink.

use futures::future::BoxFuture;
use wardmesh_common::id::{DeviceId, MintedId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::documents::{LastSignIn, PROVIDER_PREFIX};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::notices::{Notice, Occasion, ROW};
use wardmesh_domain::state::detection::sinks::Topic;
use wardmesh_domain::state::detection::views::{Delivery, Listing, SavedView};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_inventory::utilisation::Calendar;

use crate::access::principal::Principal;
use crate::format::time;
use crate::lists::{ListQuery, Listed, Want, from_stored, may_list_people, with_default_seen};
use crate::requester::Requester;
use crate::segmentation::policies::refusal;
use crate::view::work::named_sites;
use crate::{Error, QueryApi};

/// The rows of a view that notifies.
const MEMBERS_MAX: usize = 10_000;
const FILE_BYTES_MAX: usize = 700 << 10;
const NAMES_MAX: usize = 12;

/// The rows whose columns a notification has, and the characters of one cell.
const ROWS_MAX: usize = 50;
const CELL_CHARS_MAX: usize = 200;

/// A view as it is sent.
pub struct Rendered {
    /// Named counts, which the next delivery is compared with.
    pub figures: Vec<(String, u64)>,
    /// A sentence on the devices that the figures leave out.
    pub coverage: String,
    /// The name of the attachment.
    pub file_name: String,
    pub content: String,
}

/// Renders views for delivery.
pub trait Renderer: Sync {
    /// Renders the report, or the rows that match a query, as a principal sees it.
    fn render<'a>(
        &'a self,
        reader: &'a Principal,
        listing: Listing,
        query: &'a str,
    ) -> BoxFuture<'a, Result<Rendered, Error>>;
}

pub async fn deliver(
    api: &QueryApi,
    renderer: &dyn Renderer,
    tenant: TenantId,
    name: &str,
) -> Result<(), Error> {
    let system = Principal::system(tenant.clone());
    let own = |view: &SavedView| {
        (view.settings.name == name).then(|| SavedView { file: None, ..view.clone() })
    };
    let Some(mut view) = api.view_of(&system).saved_views().find_map(own) else { return Ok(()) };
    view.settings.query = from_stored(view.settings.listing, &view.settings.query);
    let mut delivery = Delivery {
        name: name.to_owned(),
        saved_at: view.saved_at,
        runs: view.runs.clone(),
        notices: Vec::new(),
        file: None,
    };
    delivery.runs.failure =
        prepare(api, renderer, &view, &mut delivery).await.err().map(|problem| problem.message());
    if delivery.runs == view.runs {
        Ok(())
    } else {
        api.record_decision(&tenant, Intent::DeliverView(Box::new(delivery))).await
    }
}

/// An identity provider need not say that a person has left, so their deliveries pause after this long without a sign-in.
const ABSENT_MAX: std::time::Duration = std::time::Duration::from_hours(90 * 24);

/// A viewer of the sites that both the owner and the sink have.
fn reader(api: &QueryApi, saved: &SavedView) -> Result<Principal, Error> {
    let (admin, settings) = (Principal::system(saved.tenant.clone()), &saved.settings);
    let view = api.view_of(&admin);
    let sink = view.usable_sinks().map(|sink| &sink.settings).find(|sink| {
        Some(&sink.name) == settings.sink.as_ref() && sink.filter.topics.contains(&Topic::Views)
    });
    let sink =
        sink.ok_or_else(|| refusal("Its sink is gone, or no longer has the topic views."))?;
    // An owner with an identity provider's token is neither a person nor a token here.
    let tokens: Vec<_> = view
        .credentials()
        .filter(|one| one.tenant == saved.tenant && one.grant.name == saved.owner)
        .collect();
    let covers = |sites: &[_]| {
        sites.is_empty()
            || !settings.sites.is_empty() && settings.sites.iter().all(|site| sites.contains(site))
    };
    let has_access = match view.person(&saved.owner) {
        Some(person) => !person.is_disabled && person.sees_all_of(&settings.sites),
        None => {
            tokens.is_empty()
                || tokens.iter().any(|one| one.holds(view.at()) && covers(&one.grant.sites))
        }
    };
    if !has_access {
        return Err(refusal("Its owner no longer has access to its sites."));
    }
    let signed_in = view.access_record::<LastSignIn>(&saved.owner).map(|last| last.value.at);
    if saved.owner.starts_with(PROVIDER_PREFIX)
        && signed_in.is_some_and(|at| view.at().since(at) > ABSENT_MAX)
    {
        return Err(refusal("Its owner has not signed in for 90 days, and may have left."));
    }
    let sites = match (Some(&settings.sites).filter(|sites| !sites.is_empty()), &sink.filter.sites)
    {
        (Some(own), Some(other)) => {
            Some(own.iter().filter(|site| other.contains(site)).cloned().collect())
        }
        (own, other) => own.or(other.as_ref()).cloned(),
    };

    let mut roles = vec![Role::Viewer];
    if settings.listing == Listing::People {
        let held = tokens
            .iter()
            .filter(|one| one.holds(view.at()))
            .flat_map(|one| Principal::of(one).roles);
        let own = view
            .person(&saved.owner)
            .map(|person| person.roles)
            .or((!tokens.is_empty()).then(|| held.collect()));
        own.map_or(Ok(()), |own| may_list_people(&own))?;
        roles.push(Role::Auditor);
    }
    let reader = Principal { roles, sites, name: saved.owner.clone(), ..admin.clone() };
    let is_outside = reader.sites.as_ref().is_some_and(Vec::is_empty)
        || named_sites(settings).any(|site| !reader.sees(&site));
    if is_outside {
        Err(refusal("Its sink may not receive data of its sites."))
    } else {
        Ok(reader)
    }
}

fn is_due(saved: &SavedView, now: Timestamp) -> bool {
    let since = saved.runs.sent.as_ref().map_or(saved.saved_at, |(at, _)| *at);
    let schedule = saved.settings.schedule.as_ref();
    schedule
        .and_then(|one| Calendar::new(now, 8, &one.zone).ok()?.latest(one.weekday, one.hour))
        .is_some_and(|at| at > since)
}

async fn prepare(
    api: &QueryApi,
    renderer: &dyn Renderer,
    saved: &SavedView,
    delivery: &mut Delivery,
) -> Result<(), Error> {
    let (reader, settings) = (reader(api, saved)?, &saved.settings);
    let now = api.view_of(&reader).at();
    let notice = |occasion, title: String, facts: Vec<(&str, String)>| Notice {
        occasion,
        id: format!("view-{}", settings.name),
        title,
        severity: Severity::Informational,
        sites: reader.sites.clone().unwrap_or_default(),
        sink: settings.sink.clone(),
        path: format!("{}?{}", console_path(settings.listing), settings.query)
            .trim_end_matches('?')
            .to_owned(),
        facts: facts
            .into_iter()
            .chain([("view", settings.name.clone())])
            .map(|(name, value)| (name.to_owned(), value))
            .collect(),
    };
    if is_due(saved, now) {
        let mut digest = renderer
            .render(
                &reader,
                settings.listing,
                &with_default_seen(settings.listing, &settings.query),
            )
            .await?;
        let before = saved.runs.sent.as_ref();
        let figures = digest.figures.iter().map(|(name, count)| {
            let earlier =
                before.and_then(|(at, all)| Some((at, all.iter().find(|one| one.0 == *name)?.1)));
            let change = earlier.map(|(at, earlier)| {
                format!(" ({:+} since {:.10})", *count as i64 - earlier as i64, time(*at))
            });
            format!("{name}: {count}{}", change.unwrap_or_default())
        });
        let summary = figures.collect::<Vec<_>>().join("; ");
        if digest.content.len() > FILE_BYTES_MAX {
            digest.content.clear();
            digest.coverage += &format!(
                " The file exceeds {} KiB and is not attached: follow the link.",
                FILE_BYTES_MAX >> 10
            );
        }
        delivery.notices.push(notice(
            Occasion::Scheduled,
            format!("{}, {:.10}", settings.name, time(now)),
            vec![("summary", summary), ("coverage", digest.coverage)],
        ));
        (delivery.file, delivery.runs.sent) =
            (Some((digest.file_name, digest.content)), Some((now, digest.figures)));
    }
    if settings.notifies {
        let known = saved.runs.members.iter().flatten().map(|id| id.0.0).collect();
        let query = ListQuery::stored(
            &api.view_of(&reader),
            settings.listing,
            &settings.query,
            Want::Keys { known, limit: ROWS_MAX },
        )?;
        let entered = api.list(&Requester::new(reader.clone()), query).await?;
        let noun = if settings.listing == Listing::Devices { "device" } else { "row" };
        if entered.keys.len() > MEMBERS_MAX {
            return Err(refusal(format!(
                "It has more than {MEMBERS_MAX} {noun}s, so it does not notify. Narrow its filters."
            )));
        }
        if saved.runs.members.is_some() && entered.summary.total > 0 {
            let title = format!(
                "{} entered the view {}",
                counted(entered.summary.total as u64, noun),
                settings.name
            );
            let mut message =
                notice(Occasion::ViewEntered, title, vec![("summary", names(&entered))]);
            message.facts.extend(
                (0..).zip(lines(&entered)).map(|(at, line)| (format!("{ROW}.{at:02}"), line)),
            );
            delivery.notices.push(message);
        }
        delivery.runs.members =
            Some(entered.keys.into_iter().map(|key| DeviceId(MintedId(key))).collect());
    }
    Ok(())
}

fn console_path(listing: Listing) -> String {
    match listing {
        Listing::Devices | Listing::Findings | Listing::Report => format!("/{listing}"),
        _ => format!("/lists/{listing}"),
    }
}

fn more(entered: &Listed, shown: usize) -> Option<String> {
    (entered.summary.total > shown).then(|| format!("and {} more", entered.summary.total - shown))
}

/// The first rows by their first column.
fn names(entered: &Listed) -> String {
    let names =
        entered.rows.iter().take(NAMES_MAX).filter_map(|row| {
            row.cells.get(&entered.summary.columns.first()?.name)?.first().cloned()
        });
    Vec::from_iter(names.chain(more(entered, NAMES_MAX))).join(", ")
}

/// Each row with the view's columns.
fn lines(entered: &Listed) -> impl Iterator<Item = String> {
    let rows = entered.rows.iter().map(|row| {
        let cells = entered.summary.columns.iter().filter_map(|column| {
            let text = row.cells.get(&column.name).filter(|all| !all.is_empty())?.join(", ");
            let end = match column.kind.as_str() {
                "time" => format!(" {}", entered.summary.tz),
                _ if text.chars().count() > CELL_CHARS_MAX => "...".to_owned(),
                _ => String::new(),
            };
            Some(format!("{}: {text:.CELL_CHARS_MAX$}{end}", column.label))
        });
        Vec::from_iter(cells).join("; ")
    });
    rows.chain(more(entered, ROWS_MAX))
}
