//! People: invitations, roles, teams, and the end of their access.

use super::tokens::ROLES;
use crate::pages::lists::{List, PEOPLE};
use crate::pages::parts;
use crate::pages::work::owners::Owners;
use crate::prelude::*;

const LEAD: &str =
    "People sign in with a password and a code, or by single sign-on, and can own work.";

fn link(person: &Value) -> Link {
    Link::console("/admin/people").join(person["id"].text())
}

fn teams(person: &Value) -> Html {
    Field::new("teams", "Teams")
        .value(&person["teams"].plain())
        .hint("Separate them with commas, such as Biomed, On call.")
        .text()
}

fn read_teams(form: &Form) -> Value {
    form.get("teams").split(',').map(str::trim).filter(|team| !team.is_empty()).collect()
}

pub(crate) async fn list(page: Page) -> Reply {
    let people = List::read(&page, &PEOPLE).await?;
    let access = page.optional(Link::api("/access")).await?;
    let actions = people.actions(&[]).await?;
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
    let reply = crate::pages::system::render_with(
        &page,
        "People",
        LEAD,
        actions,
        html! {
            (people.whole())
            @if access["local_accounts"] == false {
                p.muted { "To invite people, give every node the same key file as " code { "http.account_key" } "." }
            } @else if page.may("POST", "/people") {
                (crate::pages::system::adder("Invite a person", &people.answer, form))
            }
            @if !access["recommendations"].items().is_empty() {
                (ui::card("Recommended settings", html! {
                    p.muted { "Set these in each node's configuration, or on a single server in the set-up checklist. Without them:" }
                    dl.facts { @for one in access["recommendations"].items() { (ui::fact(one["setting"].text(), ui::sentence(one["risk"].text()))) } }
                }))
            }
        },
    );
    people.reply(reply)
}

fn show_link(page: &Page, name: &str, invitation: &Value) -> Reply {
    let advice = html! { "Give it only to this person. It works once, until " (ui::time(&invitation["until"])) (with_notes(".", invitation)) };
    crate::pages::system::render(
        page,
        "People",
        LEAD,
        parts::shown_once(page, &format!("Link for {name}"), invitation["link"].text(), advice),
    )
}

pub(crate) async fn invite(page: Page, form: Form) -> Reply {
    let mut person = parts::filled(&form, &["name", "address", "role"]);
    (person["sites"], person["teams"]) = (json!(form.all("sites")), read_teams(&form));
    show_link(&page, form.get("name"), &page.send("POST", Link::api("/people"), &person).await?)
}

pub(crate) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let person = &page.get(Link::api("/people").join(&id)).await?;
    let is_local = person["method"] == "password";
    let is_disabled = person["state"] == "disabled";
    let successors = Owners::read(&page).await?.without(&id);
    let people = page.all(Link::api("/people")).await?;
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
    let may_change = page.may("PATCH", "/people/{id}") && person["joined_to"].is_null();
    let access = html! {
        dl.facts {
            (ui::fact("Signs in with", if is_local { "A password and a code" } else { "Single sign-on" }))
            (ui::fact("Second factor", second_factor(person)))
            (ui::fact("Last sign-in", ui::ago(&page, &person["last_sign_in"])))
            (issued(person))
            (ui::fact("Recovery codes left", person["recovery_codes"].plain()))
            @if !person["joined_accounts"].items().is_empty() { (ui::fact("Joined accounts", person["joined_accounts"].plain())) }
        }
        @if let Some(other) = person["joined_to"].as_str() {
            p { "This account signs in as " a href=(Link::console("/admin/people").join(other)) { (other) } "." }
            @if page.may("POST", "/people/{id}/join") { (page.form(link(person), html! { button name="disabled" value="false" { "Undo the join" } })) }
        }
        @if may_change {
            div.row {
                (page.form(link(person), html! {
                    @if is_disabled { button name="disabled" value="false" { "Enable" } }
                    @else { button.danger name="disabled" value="true" data-confirm="End this person's sessions, personal tokens and admin tokens now?" { "Disable" } }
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
    page.render(heading, html! {
        div.stack {
            @if may_change { (hand_over_card(&page, person, &successors)) }
            div.split { @if may_change { (ui::card("Details", editor)) } (ui::card("Access", access)) }
            (ui::card("Tokens", tokens(&page, person)))
            @if may_change && !is_disabled && page.may("POST", "/people/{id}/join") { (join_form(&page, person, &people)) }
        }
    })
}

fn second_factor(person: &Value) -> &'static str {
    person["second_factor"]
        .as_bool()
        .map_or("Unknown", |has_one| if has_one { "Yes" } else { "No" })
}

/// The latest invitation or reset of a local account.
pub(in crate::pages) fn issued(person: &Value) -> Html {
    ui::fact(
        "Invited or reset by",
        html! {
            (person["issuer"].text()) @if person["issued_at"].is_string() { ", " (ui::time(&person["issued_at"])) }
        },
    )
}

fn tokens(page: &Page, person: &Value) -> Html {
    Table::new("Tokens")
        .columns(&["Name", "Kind", "Expires", "Actions"])
        .empty("No valid token", "")
        .rows(person["tokens"].items(), |token| html! {
            td { (token["name"].text()) }
            td { (ui::label(token["kind"].text())) }
            td { (ui::ago(page, &token["until"])) }
            td {
                @if token["kind"] == "group" { a href="/console/segmentation/groups" { "Replace or remove" } }
                @else if page.may("DELETE", "/credentials/{id}") {
                    (parts::action(page, Link::console("/admin/tokens").join(token["id"].text()).join("revoke"), "Revoke", "Revoke this token? Its holder loses access at once."))
                }
            }
        })
}

/// Open for a disabled person, and absent if nothing is left.
fn hand_over_card(page: &Page, person: &Value, successors: &Owners) -> Html {
    let items = person["open_work_items"].as_u64().unwrap_or_default();
    let findings = person["open_findings"].as_u64().unwrap_or_default();
    let outlasts = |token: &&Value| matches!(token["kind"].text(), "service" | "group");
    let tokens = person["tokens"].items().iter().filter(outlasts).count() as u64;
    let forms = html! {
        @if items + findings > 0 {
            (page.form(link(person).join("hand-over"), html! {
                p { "This person has " (ui::plural(items, "open work item")) " and " (ui::plural(findings, "open finding")) "." }
                (successors.field(Field::new("work_to", "Reassign the work to").placeholder("Choose").required(), ""))
                button.primary { "Reassign work" }
            }))
        }
        @if tokens > 0 {
            (page.form(link(person).join("hand-over"), html! {
                p { "Disabling leaves " (ui::plural(tokens, "token")) " valid. Revoke those that this person may have kept, and hand over the rest." }
                (successors.people().field(Field::new("tokens_to", "Hand the tokens to").placeholder("Choose").required(), ""))
                button { "Hand over tokens" }
            }))
        }
    };
    html! {
        @if items + findings + tokens > 0 {
            @if person["state"] == "disabled" { (ui::card("Hand over", forms)) } @else { (ui::disclosure("Hand over work and tokens", forms)) }
        }
    }
}

fn join_form(page: &Page, person: &Value, people: &Value) -> Html {
    let is_choice = |other: &&Value| {
        other["method"] == "oidc" && other["state"] == "active" && other["id"] != person["id"]
    };
    let choices: Vec<_> = people
        .items()
        .iter()
        .filter(is_choice)
        .map(|other| (other["id"].text(), other["id"].text()))
        .collect();
    html! {
        @if !choices.is_empty() {
            (ui::disclosure("Join an account from single sign-on", page.form(link(person).join("join"), html! {
                (Field::new("account", "Account").placeholder("Choose").required().select(choices))
                button data-confirm="Let this account sign in as this person?" { "Join account" }
            })))
        }
    }
}

/// A message with the further effects of a change.
fn with_notes(message: &str, answer: &Value) -> String {
    answer["notes"]
        .items()
        .iter()
        .fold(message.to_owned(), |text, note| format!("{text} {}", note.text()))
}

pub(crate) async fn hand_over(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let successors = parts::filled(&form, &["work_to", "tokens_to"]);
    let answer =
        page.send("POST", Link::api("/people").join(id).join("hand-over"), &successors).await?;
    page.done(page.back(), &with_notes("", &answer))
}

pub(crate) async fn join(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let account = parts::filled(&form, &["account"]);
    let answer = page.send("POST", Link::api("/people").join(id).join("join"), &account).await?;
    page.done(page.back(), &with_notes("Joined.", &answer))
}

pub(crate) async fn update(page: Page, Path(id): Path<String>, form: Form) -> Reply {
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
    let answer = page.send("PATCH", Link::api("/people").join(id), &change).await?;
    page.done(page.back(), &with_notes(message, &answer))
}

pub(crate) async fn reset(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    show_link(
        &page,
        &id,
        &page.send("POST", Link::api("/people").join(&id).join("reset"), &Value::Null).await?,
    )
}
