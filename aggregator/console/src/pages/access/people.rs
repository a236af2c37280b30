//! People: invitations, roles, teams, and the end of their access.

use wardmesh_model::access::people::{
    InvitationView, PersonDetail, PersonState, PersonToken, PersonView, TokenKind,
};
use wardmesh_model::access::settings::AccessView;
use wardmesh_model::sets::SignInMethod;

use super::tokens::ROLES;
use crate::api::Answer;
use crate::pages::lists::{self, PEOPLE};
use crate::pages::parts;
use crate::pages::work::owners::Owners;
use crate::prelude::*;

const LEAD: &str =
    "People sign in with a password and a code, or by single sign-on, and can own work.";

fn link(person: &PersonView) -> Link {
    Link::console("/admin/people").join(&person.id)
}

fn teams(current: &[String]) -> Html {
    Field::new("teams", "Teams")
        .value(&current.join(", "))
        .hint("Separate them with commas, such as Biomed, On call.")
        .text()
}

fn read_teams(form: &Form) -> Value {
    form.get("teams").split(',').map(str::trim).filter(|team| !team.is_empty()).collect()
}

pub(crate) async fn list(page: Page) -> Reply {
    let people = lists::List::read(&page, &PEOPLE).await?;
    let access: Option<AccessView> = page.optional(Link::api("/access")).await?;
    let actions = people.actions(&[]).await?;
    let form = page.form(
        Link::console("/admin/people"),
        html! {
            div.fields {
                (Field::new("name", "Name").required().text())
                (Field::new("address", "E-mail address").required().input("email"))
                (Field::new("role", "Role").select(ROLES))
                (teams(&[]))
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
            @if access.as_ref().is_some_and(|access| !access.local_accounts) {
                p.muted { "To invite people, give every node the same key file as " code { "http.account_key" } "." }
            } @else if page.may("POST", "/people") {
                (crate::pages::system::adder("Invite a person", people.rows().is_empty(), form))
            }
            @if let Some(access) = access.filter(|access| !access.recommendations.is_empty()) {
                (ui::card("Recommended settings", html! {
                    p.muted { "Set these in each node's configuration, or on a single server in the set-up checklist. Without them:" }
                    dl.facts { @for one in &access.recommendations { (ui::fact(&one.setting, ui::sentence(&one.risk))) } }
                }))
            }
        },
    );
    people.reply(reply)
}

fn show_link(page: &Page, name: &str, answer: Answer) -> Reply {
    let invitation: InvitationView = answer.read()?;
    let advice = html! { "Give it only to this person. It works once, until " (ui::time(invitation.until)) (with_notes(".", &invitation.notes)) };
    crate::pages::system::render(
        page,
        "People",
        LEAD,
        parts::shown_once(page, &format!("Link for {name}"), &invitation.link, advice),
    )
}

pub(crate) async fn invite(page: Page, form: Form) -> Reply {
    let mut person = parts::filled(&form, &["name", "address", "role"]);
    (person["sites"], person["teams"]) = (json!(form.all("sites")), read_teams(&form));
    show_link(&page, form.get("name"), page.send("POST", Link::api("/people"), &person).await?)
}

pub(crate) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let detail: PersonDetail = page.get(Link::api("/people").join(&id)).await?;
    let person = &detail.person;
    let is_local = person.method == SignInMethod::Password;
    let is_disabled = person.state == PersonState::Disabled;
    let successors = Owners::read(&page).await?.without(&id);
    let people: List<PersonView> = page.all(Link::api("/people")).await?;
    let editor = page.form(link(person), html! {
        div.fields {
            (Field::new("name", "Name").value(&person.name).required().text())
            @if is_local {
                (Field::new("role", "Role").value(person.roles.first().map_or("", |role| role.as_str())).select(ROLES))
            } @else {
                (Field::new("address", "E-mail address").value(person.address.text()).input("email"))
            }
            (teams(&person.teams))
        }
        @if is_local {
            fieldset.choices {
                legend { "Limit to sites " small { "Leave empty for all sites. Another role or other sites sign the person out." } }
                @for (site, title) in page.site_options() {
                    (Field::new("sites", title).value(site).checkbox(person.sites.iter().flatten().any(|own| own.as_str() == site)))
                }
            }
        }
        button.primary { "Save" }
    });
    let may_change = page.may("PATCH", "/people/{id}") && person.joined_to.is_none();
    let access = html! {
        dl.facts {
            (ui::fact("Signs in with", if is_local { "A password and a code" } else { "Single sign-on" }))
            (ui::fact("Second factor", second_factor(person)))
            (ui::fact("Last sign-in", ui::ago(&page, person.last_sign_in)))
            (issued(person))
            (recovery_codes(person))
            (ui::fact("Joined accounts", detail.joined_accounts.join(", ")))
        }
        @if let Some(other) = &person.joined_to {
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
    let heading = Heading::new(&person.name)
        .parent("People", page.link("/admin/people"))
        .lead(html! { (person.address.text()) " " (ui::status(person.state.as_str())) });
    page.render(heading, html! {
        div.stack {
            @if may_change { (hand_over_card(&page, &detail, &successors)) }
            div.split { @if may_change { (ui::card("Details", editor)) } (ui::card("Access", access)) }
            (ui::card("Tokens", tokens(&page, &detail.tokens)))
            @if may_change && !is_disabled && page.may("POST", "/people/{id}/join") { (join_form(&page, person, &people.data)) }
        }
    })
}

fn second_factor(person: &PersonView) -> &'static str {
    person.second_factor.map_or("Unknown", |has_one| if has_one { "Yes" } else { "No" })
}

/// The latest invitation or reset of a local account.
pub(super) fn issued(person: &PersonView) -> Html {
    ui::fact(
        "Invited or reset by",
        html! {
            (person.issuer.text()) @if person.issued_at.is_some() { ", " (ui::time(person.issued_at)) }
        },
    )
}

pub(super) fn recovery_codes(person: &PersonView) -> Html {
    ui::fact("Recovery codes left", person.recovery_codes.map_or_default(|left| left.to_string()))
}

fn tokens(page: &Page, tokens: &[PersonToken]) -> Html {
    Table::new("Tokens")
        .columns(&["Name", "Kind", "Expires", "Actions"])
        .empty("No valid token", "")
        .rows(tokens, |token| html! {
            td { (token.name) }
            td { (ui::label(token.kind.as_str())) }
            td { (ui::ago(page, token.until)) }
            td {
                @if token.kind == TokenKind::Group { a href="/console/segmentation/groups" { "Replace or remove" } }
                @else if page.may("DELETE", "/credentials/{id}") {
                    (parts::action(page, Link::console("/admin/tokens").join(&token.id).join("revoke"), "Revoke", "Revoke this token? Its holder loses access at once."))
                }
            }
        })
}

/// Open for a disabled person, and absent if nothing is left.
fn hand_over_card(page: &Page, detail: &PersonDetail, successors: &Owners) -> Html {
    let person = &detail.person;
    let (items, findings) = (detail.open_work_items, detail.open_findings);
    let outlasts =
        |token: &&PersonToken| matches!(token.kind, TokenKind::Service | TokenKind::Group);
    let tokens = detail.tokens.iter().filter(outlasts).count();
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
            @if person.state == PersonState::Disabled { (ui::card("Hand over", forms)) } @else { (ui::disclosure("Hand over work and tokens", forms)) }
        }
    }
}

fn join_form(page: &Page, person: &PersonView, people: &[PersonView]) -> Html {
    let is_choice = |other: &&PersonView| {
        other.method == SignInMethod::Oidc
            && other.state == PersonState::Active
            && other.id != person.id
    };
    let choices: Vec<_> =
        people.iter().filter(is_choice).map(|other| (&other.id, &other.id)).collect();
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
fn with_notes(message: &str, notes: &[String]) -> String {
    notes.iter().fold(message.to_owned(), |text, note| format!("{text} {note}"))
}

fn changed(page: &Page, message: &str, answer: Answer) -> Reply {
    let PersonDetail { notes, .. } = answer.read()?;
    page.done(page.back(), &with_notes(message, &notes))
}

pub(crate) async fn hand_over(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let successors = parts::filled(&form, &["work_to", "tokens_to"]);
    let answer =
        page.send("POST", Link::api("/people").join(id).join("hand-over"), &successors).await?;
    changed(&page, "", answer)
}

pub(crate) async fn join(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let account = parts::filled(&form, &["account"]);
    let answer = page.send("POST", Link::api("/people").join(id).join("join"), &account).await?;
    changed(&page, "Joined.", answer)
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
    changed(&page, message, answer)
}

pub(crate) async fn reset(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    show_link(
        &page,
        &id,
        page.send("POST", Link::api("/people").join(&id).join("reset"), &Value::Null).await?,
    )
}
