//! The device groups that firewalls and NAC servers fetch.

use wardmesh_model::segmentation::groups::GroupView;

use crate::pages::parts;
use crate::prelude::*;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/segmentation/groups", get(list).post(create))
        .route("/console/segmentation/groups/{name}/renew", post(renew))
        .route("/console/segmentation/groups/{name}/delete", post(delete))
}

/// A stored filter as a person typed it.
fn filter(query: &str) -> String {
    let terms = url::form_urlencoded::parse(query.as_bytes()).map(|(name, value)| match &*name {
        "filter" => value.into_owned(),
        _ => format!("{name}={value}"),
    });
    Vec::from_iter(terms).join(" ")
}

async fn list(page: Page) -> Reply {
    let groups: List<GroupView> = page.list(Link::api("/groups")).await?;
    let here = Link::console("/segmentation/groups");
    let may_change = page.may("POST", "/groups");
    let table = Table::new("Device groups")
        .columns(&["Group", "Members", "Last fetched", "Token expires", "Actions"])
        .empty("No device groups yet", "A firewall or NAC server can fetch a group, and apply its own rules to the members.")
        .paged(&page, &groups)
        .rows(&groups.data, |group| html! {
            @let name = &group.name;
            td { strong { (name) } small { (parts::scope(&page, group.site.as_slice())) } small.anywhere { (group.feed_url) } }
            td {
                @if let Some(policy) = &group.policy { a href=(page.link("/policies").join(policy)) { (policy) } }
                @else { (filter(group.filter.text())) ": " (ui::plural(group.devices.unwrap_or(0), "device")) ", " (ui::number(group.joining.unwrap_or(0))) " joining" }
                @if let Some(problem) = &group.problem { " " (ui::status("failing")) small { (page.prose(problem)) "." } }
                @else { small { (group.notice) } }
            }
            td {
                @if group.fetched_at.is_none() { (ui::badge(Tone::Medium, "Never")) }
                @else { (ui::ago(&page, group.fetched_at)) small { (group.fetched_by.text()) } }
            }
            td { (ui::ago(&page, group.until)) }
            td { @if may_change { div.row {
                (parts::action(&page, here.clone().join(name).join("renew"), "Renew", ""))
                (parts::action(&page, here.clone().join(name).join("delete"), "Delete", "A firewall may stop enforcing a list that it cannot fetch. Delete the group?"))
            } } }
        });
    let form = page.form(
        here.clone(),
        html! {
            div.filters {
                (Field::new("name", "Name").required().text())
                (parts::any_site(&page))
                (Field::new("policy", "Approved policy").placeholder("pumps").text())
                (Field::new("filter", "Or device filter").placeholder("class:infusion-pump").text())
                button.primary { "Create group" }
            }
        },
    );
    page.render(
        Heading::new("Segmentation").lead("Lists for PAN-OS, FortiGate, Check Point and ISE that follow the inventory."),
        html! { (parts::tabs(&page, "Device groups", &super::VIEWS)) (table) @if may_change { (ui::disclosure("Create a device group", form)) } },
    )
}

async fn create(page: Page, form: Form) -> Reply {
    let group: GroupView = page
        .send(
            "POST",
            Link::api("/groups"),
            &parts::filled(&form, &["name", "site", "policy", "filter"]),
        )
        .await?
        .read()?;
    let advice = html! { "Give it to the firewall as the password for " code { (group.feed_url) } ", with any user name. "
        @if group.devices == Some(0) && group.joining == Some(0) { strong { "No device matches its filter now." } }
    };
    page.render(
        "Device group created",
        parts::shown_once(&page, "Token", group.token.text(), advice),
    )
}

async fn renew(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("POST", Link::api("/groups").join(name).join("renew"), &json!({})).await?;
    page.done(page.back(), "The token is valid for another 365 days.")
}

async fn delete(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/groups").join(name), &Value::Null).await?;
    page.done(page.back(), "The group is deleted and its token revoked.")
}
