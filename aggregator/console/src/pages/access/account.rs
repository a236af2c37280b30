//! The visitor's own account: password, second factor and personal tokens.

use axum::response::{IntoResponse, Redirect};
use wardmesh_model::access::account::AccountView;
use wardmesh_model::access::credentials::CredentialCreated;
use wardmesh_model::access::people::InvitationView;
use wardmesh_model::sets::SignInMethod;

use crate::pages::parts;
use crate::prelude::*;

/// Forms that come back after an error leave out fields with `secret` in their name.
const CODE: &str = "secret_code";

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/account", get(show))
        .route("/console/account/password", post(change_password))
        .route("/console/account/renewal", post(renew))
        .route("/console/account/tokens", post(create_token))
        .route("/console/account/tokens/{id}/revoke", post(revoke_token))
}

fn current_factors() -> Html {
    html! {
        (Field::new("password", "Current password").autocomplete("current-password").required().input("password"))
        (ui::one_time_code(CODE))
    }
}

/// A password keeps its white space.
fn exact<'a>(form: &'a Form, name: &str) -> &'a str {
    form.pairs().find(|(own, _)| *own == name).map_or("", |(_, value)| value)
}

async fn show(page: Page) -> Reply {
    let AccountView { person, tokens } = page.get(Link::api("/account")).await?;
    let tokens = Table::new("Personal tokens")
        .columns(&["Created", "Role", "Last used", "Expires", "Actions"])
        .empty("No personal token", "")
        .rows(&tokens, |token| html! {
            td { (ui::time(token.at)) }
            td { (ui::label(token.role.as_str())) }
            td { (ui::ago(&page, token.used_at)) }
            td { (ui::ago(&page, token.until)) }
            td { (parts::action(&page, Link::console("/account/tokens").join(&token.id).join("revoke"), "Revoke", "Revoke this token?")) }
        });
    let roles = person.roles.iter().map(|role| (role.as_str(), ui::label(role.as_str())));
    let create = page.form(
        Link::console("/account/tokens"),
        html! {
            @if person.roles.len() > 1 { (Field::new("role", "Role").select(roles)) }
            button { "Create personal token" }
        },
    );
    page.render(Heading::new("Your account").lead(&person.name), html! {
        div.split {
            div.stack {
                (ui::card("Personal tokens", html! {
                    p.muted { "A personal token lets the command line act as you. " code { "wardmesh login" } " stores it." }
                    (tokens)
                    (create)
                }))
                @if person.method == SignInMethod::Password {
                    (ui::disclosure("Change your password", page.form(Link::console("/account/password"), html! {
                        (current_factors())
                        (ui::new_password("new_password"))
                        small { "This ends all your sessions and personal tokens." }
                        button.primary { "Change password" }
                    })))
                    (ui::disclosure("Replace your authenticator and recovery codes", page.form(Link::console("/account/renewal"), html! {
                        (current_factors())
                        button.primary { "Continue" }
                    })))
                }
            }
            (ui::card("Details", html! {
                dl.facts {
                    (ui::fact("Address", person.address.text()))
                    (ui::fact("Role", super::role_names(&person.roles)))
                    (ui::fact("Sites", parts::scope(&page, person.sites.as_deref().unwrap_or_default())))
                    (ui::fact("Teams", person.teams.join(", ")))
                    (super::people::issued(&person))
                    (super::people::recovery_codes(&person))
                }
            }))
        }
    })
}

async fn change_password(page: Page, form: Form) -> Reply {
    if exact(&form, "new_password") != exact(&form, "password_again") {
        return Err(Failure::invalid("The two new passwords differ."));
    }
    let change = json!({"password": exact(&form, "password"), "code": form.get(CODE), "new_password": exact(&form, "new_password")});
    page.send("POST", Link::api("/account/password"), &change).await?;
    Ok(Redirect::to("/console/sign-in?reason=password").into_response())
}

async fn renew(page: Page, form: Form) -> Reply {
    let factors = json!({"password": exact(&form, "password"), "code": form.get(CODE)});
    let link: InvitationView =
        page.send("POST", Link::api("/account/renewal"), &factors).await?.read()?;
    Ok(Redirect::to(&link.path).into_response())
}

async fn create_token(page: Page, form: Form) -> Reply {
    let CredentialCreated { token, credential, .. } = page
        .send("POST", Link::api("/account/tokens"), &parts::filled(&form, &["role"]))
        .await?
        .read()?;
    let advice = html! { "Paste it into " code { "wardmesh login --with-token" } ". It expires on " (ui::time(credential.until)) "." };
    page.render("Your account", parts::shown_once(&page, "Personal token", &token, advice))
}

async fn revoke_token(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/account/tokens").join(id), &Value::Null).await?;
    page.done(page.back(), "Token revoked.")
}
