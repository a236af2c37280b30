//! API tokens and console sessions.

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
    let tokens = page.list(Link::api("/credentials")).await?;
    let table = Table::new("Tokens")
        .columns(&["Holder", "Role", "Sites", "Last used", "Expires", "Status"])
        .empty("No tokens yet", "Give each service a token of its own, so that the audit log names it. Invite people under People.")
        .paged(&page, &tokens)
        .rows(tokens.items(), |token| html! {
            td {
                strong { (token["name"].text()) }
                small { "Created by " (token["by"].text()) @if token["tenant"] != page.user["tenant"] { " for tenant " (token["tenant"].text()) } }
            }
            td { (ui::label(token["role"].text())) }
            td { (parts::scope(&page, &token["sites"])) }
            @for name in ["used_at", "until"] { td { (ui::ago(&page, &token[name])) } }
            td { div.row {
                (ui::status(token["state"].text()))
                @if token["state"] == "active" {
                    (parts::action(&page, Link::console("/admin/tokens").join(token["id"].text()).join("revoke"), "Revoke", "Revoke this token? Its holder loses access at once."))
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
        html! { (table) (crate::pages::system::adder("Create a token", &tokens, form)) (sessions) },
    )
}

async fn sessions(page: &Page) -> Result<Html, Failure> {
    let sessions =
        page.optional(Link::api("/sessions").with("cursor", page.query("sessions"))).await?;
    let table = Table::new("Sessions")
        .columns(&["User", "Roles", "Signed in", "Expires", "Actions"])
        .empty("Nobody is signed in", "")
        .rows(sessions.items(), |session| html! {
            td { (session["name"].text()) small { (ui::label(session["method"].text())) } }
            td { (ui::label(&session["roles"].plain())) small { (parts::scope(page, &session["sites"])) } }
            @for name in ["at", "until"] { td { (ui::ago(page, &session[name])) } }
            td { (parts::action(page, Link::console("/admin/sessions").join(session["id"].plain()).join("end"), "End session", "Sign this user out?")) }
        });
    let more = html! { @if let Some(next) = sessions["page"]["next"].as_str() { a href=(page.here().with("sessions", next)) { "More sessions" } } };
    Ok(ui::card_with("Console sessions", more, table))
}

pub(crate) async fn create(page: Page, form: Form) -> Reply {
    let mut request = parts::filled(&form, &["name", "role", "ttl"]);
    if !form.all("sites").is_empty() {
        request["sites"] = json!(form.all("sites"));
    }
    let token = page.send("POST", Link::api("/credentials"), &request).await?;
    let advice = html! { "It expires on " (ui::time(&token["until"])) "." };
    crate::pages::system::render(
        &page,
        "Tokens",
        LEAD,
        parts::shown_once(
            &page,
            &format!("Token for {}", token["name"].text()),
            token["token"].text(),
            advice,
        ),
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
