//! API tokens and console sessions.

use wardmesh_model::access::credentials::{CredentialCreated, CredentialState, CredentialView};
use wardmesh_model::access::sessions::ConsoleSession;

use crate::pages::parts;
use crate::prelude::*;

pub(super) const ROLES: [(&str, &str); 7] = [
    ("viewer", "Viewer: reads devices and findings"),
    ("analyst", "Analyst: triages, hunts and labels"),
    ("clinical-engineer", "Clinical engineer: labels, approves policies"),
    ("network-engineer", "Network engineer: writes and deploys policies"),
    ("operator", "Operator: runs sensors and the cluster"),
    ("auditor", "Auditor: also reads the audit log"),
    ("admin", "Administrator: everything"),
];
const LEAD: &str = "A token signs in to the console or the API with one role.";

pub(crate) async fn list(page: Page) -> Reply {
    let tokens: List<CredentialView> = page.list(Link::api("/credentials")).await?;
    let table = Table::new("Tokens")
        .columns(&["Holder", "Role", "Sites", "Last used", "Expires", "Status"])
        .empty("No tokens yet", "Give each service a token of its own, so that the audit log names it. Invite people under People.")
        .paged(&page, &tokens)
        .rows(&tokens.data, |token| html! {
            td {
                strong { (token.name) }
                small { "Created by " (token.by) @if token.tenant != page.user.tenant { " for tenant " (token.tenant) } }
            }
            td { (ui::label(token.role.as_str())) }
            td { (parts::scope(&page, &token.sites)) }
            td { (ui::ago(&page, token.used_at)) }
            td { (ui::ago(&page, token.until)) }
            td { div.row {
                (ui::status(token.state.as_str()))
                @if token.state == CredentialState::Active {
                    (parts::action(&page, Link::console("/admin/tokens").join(&token.id).join("revoke"), "Revoke", "Revoke this token? Its holder loses access at once."))
                }
            } }
        });
    let form = page.form(Link::console("/admin/tokens"), html! {
        div.grid {
            (Field::new("name", "Person or service").required().text())
            (Field::new("role", "Role").select(ROLES))
            (Field::new("ttl", "Valid for").value("90d").select([("1d", "1 day"), ("30d", "30 days"), ("90d", "90 days"), ("365d", "1 year")]))
        }
        (parts::some_sites(&page))
        button.primary { "Create token" }
    });
    let sessions = sessions(&page).await?;
    crate::pages::system::render(
        &page,
        "Tokens",
        LEAD,
        html! { (table) (crate::pages::system::adder("Create a token", tokens.data.is_empty(), form)) (sessions) },
    )
}

async fn sessions(page: &Page) -> Result<Html, Failure> {
    let list: Option<List<ConsoleSession>> =
        page.optional(Link::api("/sessions").with("cursor", page.query("sessions"))).await?;
    let (sessions, next) = list.map_or_default(|list| (list.data, list.page.next));
    let table = Table::new("Sessions")
        .columns(&["User", "Roles", "Signed in", "Expires", "Actions"])
        .empty("Nobody is signed in", "")
        .rows(&sessions, |session| html! {
            td { (session.name) small { (ui::label(session.method.as_str())) } }
            td { (super::role_names(&session.roles)) small { (parts::scope(page, session.sites.as_deref().unwrap_or_default())) } }
            @for time in [session.at, session.until] { td { (ui::ago(page, time)) } }
            td { (parts::action(page, Link::console("/admin/sessions").join(&session.id).join("end"), "End session", "Sign this user out?")) }
        });
    let more = html! { @if let Some(next) = next { a href=(page.here().with("sessions", next)) { "More sessions" } } };
    Ok(ui::card_with("Console sessions", more, table))
}

pub(crate) async fn create(page: Page, form: Form) -> Reply {
    let mut request = parts::filled(&form, &["name", "role", "ttl"]);
    if !form.all("sites").is_empty() {
        request["sites"] = json!(form.all("sites"));
    }
    let CredentialCreated { token, credential, .. } =
        page.send("POST", Link::api("/credentials"), &request).await?.read()?;
    let advice = html! { "It expires on " (ui::time(credential.until)) "." };
    crate::pages::system::render(
        &page,
        "Tokens",
        LEAD,
        parts::shown_once(&page, &format!("Token for {}", credential.name), &token, advice),
    )
}

pub(crate) async fn revoke(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/credentials").join(id), &Value::Null).await?;
    page.done(page.back(), "Token revoked.")
}

pub(crate) async fn end_session(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/sessions").join(id), &Value::Null).await?;
    page.done(page.back(), "Session ended.")
}
