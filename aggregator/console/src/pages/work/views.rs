//! Saved views: the menu above a list, and the page that manages them.

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_model::sets::{Listing, SinkType, Topic};
use wardmesh_model::system::sinks::SinkView;
use wardmesh_model::work::views::{ViewView, WorkSink};

use crate::pages::parts;
use crate::prelude::*;

const EVERY: [(&str, &str); 8] = [
    ("day", "Every day"),
    ("monday", "Mondays"),
    ("tuesday", "Tuesdays"),
    ("wednesday", "Wednesdays"),
    ("thursday", "Thursdays"),
    ("friday", "Fridays"),
    ("saturday", "Saturdays"),
    ("sunday", "Sundays"),
];

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/work-items/views", get(list).post(save))
        .route("/console/work-items/views/{name}/remove", post(remove))
}

fn link(view: &ViewView) -> Link {
    let path =
        crate::pages::lists::Kind::named(view.list.as_str()).map_or("/report", |kind| kind.path);
    let link = Link::named(&format!("/console{path}?{}", view.query));
    if view.list == Listing::Devices {
        crate::pages::inventory::devices::only_seen_by_default(link)
    } else {
        link
    }
}

/// A mail notification whose server can send to other recipients, if the visitor may copy one.
async fn mail_server(page: &Page) -> Result<Option<String>, Failure> {
    if !page.may("PATCH", "/sinks/{name}") {
        return Ok(None);
    }
    let sinks: List<SinkView> = page.all(Link::api("/sinks")).await?;
    let mails = sinks.data.into_iter().filter(|sink| sink.kind == SinkType::Email);
    Ok(mails.min_by_key(|sink| sink.error.is_some()).map(|sink| sink.name))
}

/// The start of the names of a view's own notifications.
fn sink_stem(view: &str) -> String {
    let letters: String = view.chars().filter(char::is_ascii_alphanumeric).take(24).collect();
    format!("view-{}-{}", letters.to_lowercase(), HEXLOWER.encode(&Sha256::digest(view)[..3]))
}

/// Gives a view a notification with these recipients, and returns its name. It replaces none with other recipients.
async fn address_to(page: &Page, view: &str, recipients: &str) -> Result<String, Failure> {
    let server = mail_server(page)
        .await?
        .ok_or_else(|| Failure::invalid("Connect mail first, in the set-up checklist."))?;
    let to = json!(parts::words(recipients));
    let name =
        format!("{}-{}", sink_stem(view), HEXLOWER.encode(&Sha256::digest(to.to_string())[..6]));
    let copy = json!({ "save_as": name, "topics": ["views"], "sites": [], "to": to });
    page.send("PATCH", Link::api("/sinks").join(server), &copy).await?;
    Ok(name)
}

/// The names of the notifications that were made for a view.
async fn own_sinks(page: &Page, view: &str) -> Result<Vec<String>, Failure> {
    let sinks: Vec<WorkSink> = page.items(Link::api("/views/sinks")).await?;
    let stem = sink_stem(view);
    Ok(sinks.into_iter().map(|sink| sink.name).filter(|name| name.starts_with(&stem)).collect())
}

/// Removes a notification that no view uses.
async fn remove_unused(page: &Page, sink: &str) -> Result<(), Failure> {
    let views: List<ViewView> = page.all(Link::api("/views")).await?;
    if views.data.iter().all(|view| view.sink.as_deref() != Some(sink)) {
        page.send("DELETE", Link::api("/sinks").join(sink), &Value::Null).await?;
    }
    Ok(())
}

/// The fields that choose who gets a view, and when; `None` without a way to send it.
async fn delivery_fields(page: &Page) -> Result<Option<Html>, Failure> {
    let sinks: Vec<WorkSink> = page.items(Link::api("/views/sinks")).await?;
    let sinks = sinks.iter().filter(|sink| sink.topics.contains(&Topic::Views));
    let sinks = Vec::from_iter(
        sinks.map(|sink| (&sink.name, format!("{} ({})", sink.name, sink.kind.as_str()))),
    );
    let may_address = mail_server(page).await?.is_some();
    Ok((may_address || !sinks.is_empty()).then(|| html! {
        @if may_address { (Field::new("to", "Recipients").placeholder("team@example.org").text()) }
        @if !sinks.is_empty() { (Field::new("sink", if may_address { "Or send to" } else { "Send to" }).placeholder("Nobody").select(sinks)) }
        (Field::new("every", "Schedule, at 07:00").placeholder("Never").select(EVERY))
    }))
}

/// The menus that open a saved view of `list`, and that save or watch the one at an address.
pub(crate) async fn menus(
    page: &Page,
    list: &str,
    address: &Link,
    shortcuts: &[(&str, Link)],
) -> Result<Html, Failure> {
    let saved: Vec<ViewView> = page.items(Link::api("/views")).await?;
    let may_save = page.may("PUT", "/views/{name}");
    let is_report = list == "report";
    let delivery = if may_save { delivery_fields(page).await? } else { None };
    let unconnected = html! { p { small { "To mail it, an administrator first " a href="/console/setup#mail" { "connects mail" } "." } } };
    let form = |fields: Html| {
        page.form(
            Link::console("/work-items/views"),
            html! { (ui::hidden("list", list)) (ui::hidden("query", address.query())) (fields) },
        )
    };
    Ok(html! {
        details.menu.panel {
            summary.button.compact { (ui::icon("M7 4h10v16l-5-4-5 4z")) span { @if is_report { "Schedule" } @else { "Views" } } }
            div {
                @for (label, to) in shortcuts { a href=(to) { (label) } }
                @for view in saved.iter().filter(|view| view.list.as_str() == list) { a href=(link(view)) { (view.name) } }
                a href=(page.link("/work-items/views")) { "Manage saved views" }
                @if may_save { (form(html! {
                    (Field::new("name", "Save this view as").required().text())
                    (Field::new("shared", "Share it").checkbox(false))
                    @if is_report { (delivery.as_ref().unwrap_or(&unconnected)) }
                    button { "Save view" }
                })) }
            }
        }
        @if may_save && !is_report { details.menu.panel open[!page.query("watch").is_empty()] {
            summary.button.compact { (ui::icon("M6 17v-6a6 6 0 0 1 12 0v6zM4 17h16M10 20h4")) span { "Watch" } }
            div { @if let Some(delivery) = &delivery { (form(html! {
                (Field::new("name", "Name of the watch").required().text())
                (Field::new("notify", "Notify when a row enters this list").checkbox(true))
                (delivery)
                small { "The mail has the columns of this screen." }
                button.primary { "Start watching" }
            })) } @else { (unconnected) } }
        } }
    })
}

async fn save(page: Page, form: Form) -> Reply {
    let name = parts::name(&form)?;
    let mut view = parts::filled(&form, &["list", "query", "sink", "every"]);
    (view["shared"], view["notify"]) =
        (form.optional("shared").is_some().into(), form.optional("notify").is_some().into());
    let (mut earlier, mut made) = (Vec::new(), None);
    if let Some(recipients) = form.optional("to") {
        if form.optional("sink").is_some()
            || form.optional("every").or(form.optional("notify")).is_none()
        {
            return Err(Failure::invalid(
                "With recipients, choose a schedule and no other destination.",
            ));
        }
        earlier = own_sinks(&page, name).await?;
        let sink = address_to(&page, name, recipients).await?;
        view["sink"] = sink.as_str().into();
        made = Some(sink).filter(|sink| !earlier.contains(sink));
    }
    if !page.zone().is_empty() && form.optional("every").is_some() {
        view["tz"] = page.zone().into();
    }
    let saved = page.send("PUT", Link::api("/views").join(name), &view).await;
    // A refused form leaves nothing behind, and an accepted one no former recipients.
    for sink in if saved.is_ok() { earlier } else { Vec::from_iter(made) } {
        remove_unused(&page, &sink).await?;
    }
    let saved: ViewView = saved?.read()?;
    let schedule = saved.schedule.map_or_default(|schedule| format!(" It is sent {schedule}."));
    page.done(page.back(), &format!("Saved the view {name}.{schedule}"))
}

async fn remove(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/views").join(&name), &Value::Null).await?;
    page.done(page.back(), &format!("Removed the view {name}."))
}

async fn list(page: Page) -> Reply {
    let views: List<ViewView> = page.all(Link::api("/views")).await?;
    let table = Table::new("Saved views")
        .columns(&["View", "Owner", "Delivery", "Actions"])
        .empty("No saved views", html! { "Filter the " a href=(page.link("/devices")) { "devices" } " or any other list, and choose Views or Watch." })
        .rows(&views.data, |view| html! {
            td.anywhere { a href=(link(view)) { (view.name) } small { (ui::label(view.list.as_str())) } }
            td { (view.owner) small { @if view.shared { "Shared" } @else { "Private" } } }
            td {
                (ui::or_dash(html! {
                    @if let Some(sink) = &view.sink { "To " (sink) }
                    @if let Some(schedule) = &view.schedule { small { (schedule) @if view.sent_at.is_some() { ", last " (ui::ago(&page, view.sent_at)) } } }
                    @if view.notify { small { "When a row enters it" } }
                    @if let Some(error) = &view.error { (ui::status("failing")) " " (error) }
                }))
            }
            td { @if view.editable { (parts::action(&page, Link::console("/work-items/views").join(&view.name).join("remove"), "Remove", "Remove this view and its deliveries?")) } }
        });
    page.render(Heading::new("Saved views").lead("Filtered lists and scheduled reports."), table)
}
