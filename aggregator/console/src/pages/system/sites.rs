//! Sites and their settings.

use wardmesh_model::system::sites::{SiteHealth, SiteView};

use super::{contacts, networks};
use crate::pages::parts;
use crate::prelude::*;

pub(super) async fn list(page: Page) -> Reply {
    let table = Table::new("Sites")
        .columns(&["Site", "Health", "Last data", "Baseline"])
        .numbers(&["Sensors", "Devices"])
        .empty("No sites yet", "A site is a hospital or clinic with its own network. Add one, then enrol a sensor there.")
        .export(&Link::api("/sites"))
        .rows(page.sites.data.iter().filter(|site| parts::in_view(&page, &[&site.id])), |site| html! {
            @let id = site.id.as_str();
            td.name { a href=(Link::console("/admin/sites").join(id)) { (page.site_title(id)) } small { code { (id) } } }
            td {
                (ui::status(site.health.as_str())) small { (explain(site.health)) }
                @if site.ends_at.is_some() { small { "End date " (ui::time(site.ends_at)) } }
            }
            td { (ui::ago(&page, site.last_received)) }
            td {
                @match site.learning_until {
                    None => "Waiting for traffic",
                    Some(end) if end > page.sites.meta.as_of => { "Learning ends " (ui::ago(&page, end)) },
                    Some(_) => "Learned",
                }
            }
            td.num { a href=(Link::console("/admin/sensors").with("site", id)) { (site.sensors) } }
            td.num { a href=(Link::console("/devices").with("site", id).with("seen", true)) { (ui::number(site.devices)) } }
        });
    let form = page.form(Link::console("/admin/sites"), html! {
        div.fields {
            (Field::new("title", "Name").placeholder("North General Hospital").required().text())
            (Field::new("site", "Site ID").placeholder("north").hint("Lower-case letters, digits and hyphens. It cannot change.").required().text())
            (Field::new("ends_at", "Last day (optional)").hint("Retires a temporary site.").input("date"))
        }
        button.primary { "Add site" }
    });
    super::render(
        &page,
        "Sites",
        "Open a site for its networks, contacts and do-not-block list.",
        html! {
            (table) @if page.may("POST", "/sites") { (super::adder("Add a site", page.sites.data.is_empty(), form)) }
        },
    )
}

const fn explain(health: SiteHealth) -> &'static str {
    match health {
        SiteHealth::Degraded => "A sensor is offline or sees no traffic",
        SiteHealth::Silent => "All sensors are offline",
        SiteHealth::Blind => "No sensor sees any traffic",
        SiteHealth::Unwatched => "No sensor reports from here",
        SiteHealth::Ok | SiteHealth::Retired | SiteHealth::Unknown => "",
    }
}

pub(super) fn find<'a>(page: &'a Page, id: &str) -> Result<&'a SiteView, Failure> {
    page.sites
        .data
        .iter()
        .find(|site| site.id.as_str() == id)
        .ok_or_else(|| Failure::not_found("There is no such site."))
}

pub(super) async fn create(page: Page, form: Form) -> Reply {
    let id = form.get("site");
    // The API would rename the existing site.
    if find(&page, id).is_ok() {
        return Err(Failure::invalid(format!(
            "{} already has the ID '{id}'. Choose another.",
            page.site_title(id)
        )));
    }
    page.send("POST", Link::api("/sites"), &parts::filled(&form, &["site", "title", "ends_at"]))
        .await?;
    page.done(Link::console("/admin/sites").join(id), "Site added.")
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let site = find(&page, &id)?;
    let (networks, contacts) =
        (networks::card(&page, &id).await?, contacts::card(&page, &id).await?);
    let protected = networks::do_not_block(&page, &id).await?;
    let sensors = Link::console("/admin/sensors").with("site", &id);
    let heading = Heading::new(page.site_title(&id)).parent("Sites", Link::console("/admin")).lead(html! {
        (ui::status(site.health.as_str())) " "
        a href=(Link::console("/devices").with("site", &id).with("seen", true)) { (ui::plural(site.devices, "device")) } " · "
        a href=(sensors) { (ui::plural(site.sensors, "sensor")) }
    });
    page.render(heading, html! {
        @if site.sensors == 0 && site.retired_at.is_none() {
            (ui::notice(Tone::Info, "This site has no sensor", html! { a href=(sensors) { "Enrol a sensor" } " to see its devices." }))
        }
        (networks)
        (contacts)
        div.grid { (protected) @if page.may("POST", "/sites") { (ui::card("Settings", settings(&page, site))) } }
    })
}

fn settings(page: &Page, site: &SiteView) -> Html {
    let here = Link::console("/admin/sites").join(site.id.as_str());
    html! {
        (page.form(here.clone(), html! {
            div.filters { (Field::new("title", "Site name").value(&site.title).required().text()) button { "Rename" } }
        }))
        (page.form(here.join("lifecycle"), html! {
            div.filters {
                (parts::reason().required().text())
                @if site.retired_at.is_some() { button name="change" value="reopen" { "Reopen site" } } @else {
                    (Field::new("equipment", "Its equipment").select([("moved", "Goes to other sites"), ("retired", "Is retired")]))
                    button.danger name="change" value="retire" data-confirm="Retire this site and permanently revoke its sensors?" { "Retire site" }
                }
            }
            small { "Retiring revokes the site's sensors for good. Devices that no other site has seen leave the current figures, and keep their history." }
        }))
    }
}

pub(super) async fn rename(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    find(&page, &id)?;
    page.send("POST", Link::api("/sites"), &json!({ "site": id, "title": form.get("title") }))
        .await?;
    page.done(page.back(), "Site renamed.")
}

pub(super) async fn retire_or_reopen(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let message = match form.get("change") {
        "retire" => "Site retired.",
        "reopen" => "Site reopened. Enrol its sensors again.",
        _ => return Err(Failure::invalid("Choose whether to retire or reopen the site.")),
    };
    page.send(
        "POST",
        Link::api("/sites").join(id).join(form.get("change")),
        &parts::filled(&form, &["reason", "equipment"]),
    )
    .await?;
    page.done(page.back(), message)
}
