//! People: invitations, roles, teams, and the end of their access.

use super::tokens::ROLES;
use crate::pages::parts;
use crate::prelude::*;

const LEAD: &str =
    "People sign in with a password and a code, or by single sign-on, and can own work.";

fn link(person: &Value) -> Link {
    Link::console("/admin/people").join(person["id"].text())
}

fn teams(person: &Value) -> Markup {
    Field::new("teams", "Teams")
        .value(&person["teams"].plain())
        .hint("Separate them with commas, such as Biomed, On call.")
        .text()
}

fn read_teams(form: &Form) -> Value {
    form.get("teams").split(',').map(str::trim).filter(|team| !team.is_empty()).collect()
}

pub(super) async fn list(page: Page) -> Reply {
    let people = page.list(Link::api("/people")).await?;
    let access = page.optional(Link::api("/access")).await?;
    let table = Table::new("People")
        .columns(&["Person", "Role", "Sites", "Teams", "Status"])
        .empty("No people yet", "Invite them here. People from single sign-on appear at their first sign-in.")
        .export(&Link::api("/people"))
        .paged(&page, &people)
        .rows(people.items(), |person| html! {
            td { a href=(link(person)) { (person["name"].text()) } small { (person["address"].text()) } }
            td { (ui::label(&person["roles"].plain())) }
            td { (parts::scope(&page, &person["sites"])) }
            td { (ui::or_dash(person["teams"].plain())) }
            td { (ui::status(person["state"].text())) @if person["method"] == "oidc" { small { "Single sign-on" } } }
        });
    let form = page.form(
        Link::console("/admin/people"),
        html! {
            div.fields {
                (Field::new("name", "Name").required().text())
                (Field::new("address", "E-mail address").required().input("email"))
                (Field::new("role", "Role").select(ROLES))
                (teams(&Value::Null))
            }
            (parts::some_sites(&page))
            button.primary { "Create invitation" }
        },
    );
    super::render(
        &page,
        "People",
        LEAD,
        html! {
            (table)
            @if access["local_accounts"] == false {
                p.muted { "To invite people, give every node the same key file as " code { "http.account_key" } "." }
            } @else if page.may("POST", "/people") {
                (super::adder("Invite a person", &people, form))
            }
            @if !access["recommendations"].items().is_empty() {
                (ui::card("Recommended settings", html! {
                    p.muted { "Set these in each node's configuration, or on a single server in the set-up checklist. Without them:" }
                    dl.facts { @for one in access["recommendations"].items() { (ui::fact(one["setting"].text(), ui::sentence(one["risk"].text()))) } }
                }))
            }
        },
    )
}

fn show_link(page: &Page, name: &str, invitation: &Value) -> Reply {
    let advice = html! { "Give it only to this person. It works once, until " (ui::time(&invitation["until"])) "." };
    super::render(
        page,
        "People",
        LEAD,
        parts::shown_once(page, &format!("Link for {name}"), invitation["link"].text(), advice),
    )
}

pub(super) async fn invite(page: Page, form: Form) -> Reply {
    let mut person = parts::filled(&form, &["name", "address", "role"]);
    (person["sites"], person["teams"]) = (json!(form.all("sites")), read_teams(&form));
    show_link(&page, form.get("name"), &page.send("POST", Link::api("/people"), &person).await?)
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let people = page.all(Link::api("/people")).await?;
    let person = people.items().iter().find(|person| person["id"] == id.as_str());
    let person = person.ok_or_else(|| Failure::not_found("There is no such person."))?;
    let (is_local, is_disabled) = (person["method"] == "password", person["state"] == "disabled");
    let editor = page.form(link(person), html! {
        div.fields {
            (Field::new("name", "Name").value(person["name"].text()).required().text())
            @if is_local {
                (Field::new("role", "Role").value(person["roles"][0].text()).select(ROLES))
            } @else {
                (Field::new("address", "E-mail address").value(person["address"].text()).input("email"))
            }
            (teams(person))
        }
        @if is_local {
            fieldset.choices {
                legend { "Limit to sites " small { "Leave empty for all sites. Another role or other sites sign the person out." } }
                @for (site, title) in page.site_options() {
                    (Field::new("sites", title).value(site).checkbox(person["sites"].items().iter().any(|own| own == site)))
                }
            }
        }
        button.primary { "Save" }
    });
    let may_change = page.may("PATCH", "/people/{id}");
    let access = html! {
        dl.facts {
            (ui::fact("Signs in with", if is_local { "A password and a code" } else { "Single sign-on" }))
            (ui::fact("Account issued by", person["issuer"].text()))
            (ui::fact("Recovery codes left", person["recovery_codes"].plain()))
            (ui::fact("Service tokens created", person["issued_tokens"].plain()))
        }
        @if !person["issued_tokens"].items().is_empty() {
            p { "Service tokens outlast this person's access. " a href="/console/admin/tokens" { "Review the tokens" } "." }
        }
        @if may_change {
            div.row {
                (page.form(link(person), html! {
                    @if is_disabled { button name="disabled" value="false" { "Enable" } }
                    @else { button.danger name="disabled" value="true" data-confirm="End this person's sessions and personal tokens now?" { "Disable" } }
                }))
                @if is_local && !is_disabled {
                    (page.form(link(person).join("reset"), html! {
                        button data-confirm="Delete the password and codes, and create a new link? Check first who is asking." { "Reset account" }
                    }))
                }
            }
        }
    };
    let heading = Heading::new(person["name"].text())
        .parent("People", page.link("/admin/people"))
        .lead(html! { (person["address"].text()) " " (ui::status(person["state"].text())) });
    page.render(heading, html! { div.split { @if may_change { (ui::card("Details", editor)) } (ui::card("Access", access)) } })
}

pub(super) async fn update(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let (change, message) = match form.get("disabled") {
        "true" => {
            (json!({"disabled": true}), "Disabled. The sessions and personal tokens have ended.")
        }
        "false" => (json!({"disabled": false}), "Enabled."),
        _ => {
            let mut change = parts::filled(&form, &["name", "address", "role"]);
            change["teams"] = read_teams(&form);
            if form.optional("role").is_some() {
                change["sites"] = json!(form.all("sites"));
            }
            (change, "Saved.")
        }
    };
    page.send("PATCH", Link::api("/people").join(id), &change).await?;
    page.done(page.back(), message)
}

pub(super) async fn reset(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    show_link(
        &page,
        &id,
        &page.send("POST", Link::api("/people").join(&id).join("reset"), &Value::Null).await?,
    )
}
