//! Scheduled syncs with inventories, ticket systems and threat feeds.

use wardmesh_model::sets::ConnectorType;
use wardmesh_model::system::connectors::{ConnectorView, SyncResult};
use wardmesh_model::system::setup::Setup;

use crate::pages::parts;
use crate::prelude::*;

struct Kind {
    name: &'static str,
    label: &'static str,
    example: &'static str,
    /// The labels of its credentials. That of the user is empty if it takes none.
    user: &'static str,
    secret: &'static str,
}

#[rustfmt::skip]
const KINDS: [Kind; 7] = [
    Kind { name: "netbox", label: "NetBox", example: "https://netbox.example.org", user: "", secret: "Token" },
    Kind { name: "list", label: "List at a URL", example: "https://cmms.example.org/export.csv", user: "User (optional)", secret: "Token or password" },
    Kind { name: "servicenow", label: "ServiceNow", example: "https://example.service-now.com", user: "User (optional)", secret: "API key or password" },
    Kind { name: "jira", label: "Jira Cloud", example: "https://example.atlassian.net", user: "Account's e-mail address", secret: "Token" },
    Kind { name: "jira-data-center", label: "Jira Data Center", example: "https://jira.example.org", user: "", secret: "Token" },
    Kind { name: "redmine", label: "Redmine", example: "https://redmine.example.org", user: "", secret: "API key" },
    Kind { name: "taxii", label: "TAXII feed", example: "https://example.org/taxii2/", user: "User (optional)", secret: "Token or password" },
];

fn details(result: &SyncResult) -> Html {
    let lines: Vec<_> = result.changes.iter().chain(&result.remarks).collect();
    html! { @if !lines.is_empty() { ul { @for line in lines { li { (ui::sentence(line)) } } } } }
}

pub(super) async fn list(page: Page) -> Reply {
    let all: List<ConnectorView> = page.list(Link::api("/connectors")).await?;
    let (may_edit, may_sync) =
        (page.may("POST", "/connectors"), page.may("POST", "/connectors/{name}/sync"));
    let table = Table::new("Connectors").columns(&["Connector", "Source", "Status", "Latest sync"]).columns(if may_sync { &["Actions"] } else { &[] })
        .empty("No connector", "Without one, equipment lists and indicators arrive only as files, and work gets no tickets.")
        .paged(&page, &all)
        .rows(&all.data, |one| html! {
            @let link = Link::console("/admin/connectors").join(&one.name);
            @let result = one.result.as_ref();
            td { strong { (one.name) } small { "Every " (ui::duration(one.every_seconds.into())) @if one.write_back { " · writes back" } @if one.stage { " · stages devices" } } }
            td.anywhere {
                (one.url)
                @for (label, value) in [("Project", &one.project), ("Work", &one.work), ("Findings", &one.findings)] { @if let Some(value) = value { small { (label) ": " (value) } } }
                @if let Some(hunt) = result.and_then(|result| result.hunt) { small { a href=(Link::console("/hunts").join(hunt)) { "Hunt " (hunt) } } }
            }
            td { (ui::status(one.status.as_str())) small { (ui::sentence(one.error.text())) } }
            td {
                @if one.synced_at.is_some() {
                    (ui::ago(&page, one.synced_at))
                    details { summary { small { (ui::sentence(result.map_or("", |result| &result.summary))) } } (result.map_or_default(details)) }
                } @else { "First sync " (ui::ago(&page, one.due_at)) }
            }
            @if may_sync { td { div.row {
                (parts::action(&page, link.clone().join("test"), "Preview", ""))
                (parts::action(&page, link.clone().join("sync"), "Sync now", ""))
                @if result.is_some_and(|result| result.kept > 0) || one.kind == ConnectorType::Taxii { (parts::action(&page, link.clone().join("sync").with("allow_removals", true), "Sync with removals", "Remove the entries that the source no longer has?")) }
                @if may_edit { (parts::action(&page, link.join("remove"), "Remove", "Remove this connector? Its list, networks and tickets stay. A feed's hunt ends.")) }
            } } }
        });
    let is_serve = may_edit
        && page
            .optional(Link::api("/setup"))
            .await?
            .is_some_and(|setup: Setup| setup.machine.is_some());
    let kind = KINDS.iter().find(|one| one.name == page.query("type")).unwrap_or(&KINDS[0]);
    super::render(
        &page,
        "Connectors",
        "Keep equipment lists and threat indicators current, and send work to your ticket system.",
        html! {
            (table)
            @if may_edit {
                (ui::card("Add a connector", html! {
                    (ui::tabs("Connector types", KINDS.map(|one| (one.label, page.here().with("type", one.name), one.name == kind.name))))
                    (page.form(Link::console("/admin/connectors"), fields(&page, kind, is_serve)))
                }))
            }
        },
    )
}

fn ticket_fields(kind: &str) -> Html {
    html! {
        div.fields {
            @if kind == "redmine" {
                (Field::new("project", "Project identifier").required().text())
                (Field::new("issue_type", "Tracker number").placeholder("The first").text())
            } @else if kind != "servicenow" {
                (Field::new("project", "Project key").required().text())
                (Field::new("issue_type", "Issue type").placeholder("Task").text())
            }
            (Field::new("work", "Work that gets a ticket").placeholder("Only on request").hint("A filter of work by device, such as severity:>=high, or * for all.").text())
            (Field::new("findings", "Findings that get a ticket").placeholder("Only on request").hint("A filter of findings, such as severity:>=high.").text())
        }
        (Field::new("fields", "Further fields").hint("One NAME=VALUE per line, such as an assignment group. A value can be JSON. SEVERITY:NAME=VALUE is for one severity.").textarea(2))
    }
}

/// `name` and `url` in the page's query are those of a collection that a preview has offered.
fn fields(page: &Page, kind: &Kind, is_serve: bool) -> Html {
    let is_offered = !page.query("url").is_empty();
    let is_list = kind.name == "list";
    let is_inventory = is_list || kind.name == "netbox";
    let has_tickets = !is_inventory && kind.name != "taxii";
    html! {
        (ui::hidden("type", kind.name))
        div.fields {
            (Field::new("name", "Name").value(page.query("name")).required().text())
            (Field::new("url", "URL").value(page.query("url")).placeholder(kind.example).text())
            @if is_list { (Field::new("url_file", "Or a file with the URL").hint("For a URL that holds a secret.").text()) }
            @if !kind.user.is_empty() { (Field::new("username", kind.user).text()) }
            @if is_serve { (Field::new("secret", kind.secret).autocomplete("new-password").hint("Kept in a file on this machine.").input("password")) }
            @else { (Field::new("secret_file", &format!("{} file", kind.secret)).hint("The name of a file in every node's sink-secrets directory.").text()) }
            (Field::new("every", "Sync every").value(if has_tickets { "5m" } else { "1h" }).select([("5m", "5 minutes"), ("15m", "15 minutes"), ("1h", "Hour"), ("1d", "Day"), ("7d", "Week")]))
            @if is_inventory { (Field::new("site", "Default site").placeholder("None").select(page.site_options())) }
            @else { (Field::new("site", "Only for this site").placeholder("All sites").select(page.site_options())) }
        }
        @if is_list {
            (Field::new("columns", "Column mapping").placeholder("serial=Mfr SN").hint("One FIELD=HEADING per line. Usual headings need none.").textarea(3))
        } @else if has_tickets {
            (ticket_fields(kind.name))
        } @else if is_inventory {
            (Field::new("site_map", "Sites that NetBox names differently").placeholder("st-james=stj").hint("One SLUG=SITE per line.").textarea(2))
            (Field::new("write_back", "Write Wardmesh's custom fields to NetBox").checkbox(false))
            (Field::new("stage", "Stage the medical devices that NetBox lacks").checkbox(false))
        }
        details open[is_offered] {
            summary { "More options" }
            div.form {
                @if is_serve { (Field::new("secret_file", "Or the name of a stored secret's file").text()) }
                @if is_list { (Field::new("sheet", "Worksheet").text()) }
                (Field::new("ca", "The source's CA certificates (PEM)").textarea(3))
                (Field::new("replace", "Replace the connector of this name").checkbox(is_offered))
            }
        }
        button.primary { "Add connector" }
    }
}

pub(super) async fn add(page: Page, form: Form) -> Reply {
    let mut connector = parts::filled(
        &form,
        &[
            "name",
            "type",
            "url",
            "url_file",
            "secret",
            "secret_file",
            "username",
            "every",
            "site",
            "sheet",
            "ca",
            "project",
            "issue_type",
            "work",
            "findings",
        ],
    );
    let lines = |name| form.get(name).lines().map(str::trim).filter(|line| !line.is_empty());
    connector["columns"] = lines("columns").collect();
    for name in ["site_map", "fields"] {
        let pairs = lines(name).map(|line| line.split_once('=').unwrap_or((line, "")));
        connector[name] = pairs.map(|(key, value)| (key.trim(), value.trim())).collect();
    }
    for name in ["write_back", "stage", "replace"] {
        connector[name] = form.optional(name).is_some().into();
    }
    page.send("POST", Link::api("/connectors"), &connector).await?;
    page.done(page.back(), "Connector saved. Preview its changes before the first sync.")
}

pub(super) async fn preview(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    let result: SyncResult = page
        .send("POST", Link::api("/connectors").join(&name).join("test"), &Value::Null)
        .await?
        .read()?;
    let heading = Heading::new(format!("Preview of {name}"))
        .parent("Connectors", Link::console("/admin/connectors"))
        .lead("Nothing was changed.");
    let form = Link::console("/admin/connectors").with("type", "taxii").with("name", &name);
    page.render(heading, ui::card(&ui::sentence(&result.summary), html! {
        @if let collections @ [_, ..] = result.collections.as_slice() {
            ul { @for one in collections { li { a href=(form.clone().with("url", &one.url)) { (one.title.or_text(&one.url)) } } } }
        } @else {
            (details(&result))
            (parts::action(&page, Link::console("/admin/connectors").join(&name).join("sync"), "Sync now", ""))
        }
    }))
}

pub(super) async fn sync(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send(
        "POST",
        page.forward(Link::api("/connectors").join(name).join("sync"), &["allow_removals"]),
        &Value::Null,
    )
    .await?;
    page.done(page.back(), "The sync has started. Reload the page to see its result.")
}

pub(super) async fn remove(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/connectors").join(name), &Value::Null).await?;
    page.done(page.back(), "Connector removed.")
}
