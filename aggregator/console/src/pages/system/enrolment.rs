//! Enrolment tokens and the command that uses one.

use wardmesh_model::sets::TokenState;
use wardmesh_model::system::tokens::{TokenMade, TokenView};

use crate::pages::parts;
use crate::prelude::*;

pub(super) async fn section(page: &Page, has_no_sensor: bool) -> Result<Html, Failure> {
    if !page.may("POST", "/enrolment-tokens") || page.sites.data.is_empty() {
        return Ok(html! {});
    }
    let tokens: List<TokenView> = page.all(Link::api("/enrolment-tokens")).await?;
    let open: Vec<_> = tokens
        .data
        .iter()
        .filter(|token| token.state == TokenState::Open && parts::in_view(page, &[&token.site]))
        .collect();
    let table = Table::new("Open enrolment tokens").columns(&["Site", "Created by", "Used", "Expires", "Actions"]).rows(&open, |token| html! {
        td { (page.site_title(&token.site)) small { (token.name) } }
        td { (token.by) }
        td { (token.used) " of " (token.uses) }
        td { (ui::ago(page, token.expires_at)) }
        td { (parts::action(page, Link::console("/admin/enrolments").join(token.id).join("revoke"), "Revoke", "")) }
    });
    let form = page.form(Link::console("/admin/sensors"), html! {
        div.fields {
            (parts::one_site(page))
            (Field::new("name", "Sensor name").placeholder("Its host name").text())
            (Field::new("uses", "Number of sensors").value("1").required().input("number"))
            (Field::new("ttl_seconds", "Command valid for").select([("3600", "1 hour"), ("86400", "1 day"), ("604800", "7 days")]))
        }
        (Field::new("approval", "Hold each sensor's events until it is approved").checkbox(false))
        button.primary { "Create enrolment command" }
    });
    Ok(
        html! { (super::adder("Enrol a sensor", has_no_sensor, form)) @if !open.is_empty() { (ui::card("Open enrolment tokens", table)) } },
    )
}

pub(super) async fn create(page: Page, form: Form) -> Reply {
    let mut request = parts::filled(&form, &["site", "name"]);
    request["approval"] = form.optional("approval").is_some().into();
    for name in ["uses", "ttl_seconds"] {
        request[name] = json!(parts::integer(&form, name)?);
    }
    let token: TokenMade =
        page.send("POST", Link::api("/enrolment-tokens"), &request).await?.read()?;
    let advice = html! { "It works until " (ui::time(token.expires_at)) ". The sensor appears in the list once it has enrolled." };
    let command = parts::shown_once(&page, "Run this on the sensor's host", &token.command, advice);
    super::render(
        &page,
        "Sensors",
        &format!("Enrol a sensor at {}.", page.site_title(form.get("site"))),
        command,
    )
}

pub(super) async fn revoke(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("POST", Link::api("/enrolment-tokens").join(id).join("withdraw"), &Value::Null)
        .await?;
    page.done(page.back(), "Enrolment token revoked.")
}
