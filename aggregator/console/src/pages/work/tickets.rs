//! The tickets of a work item or a finding, and the button that makes one.

use crate::prelude::*;

/// A ticket is also `unconfirmed` while its request is in flight.
fn is_on_its_way(ticket: &Value) -> bool {
    matches!(ticket["state"].text(), "waiting" | "unconfirmed") && ticket["error"].is_null()
}

/// Empty without a ticket connector.
pub(in crate::pages) async fn card(page: &Page, subject: &str) -> Result<Html, Failure> {
    let answer = page.optional(Link::api("/tickets").join(subject)).await?;
    let offered =
        answer["connectors"].items().iter().filter(|_| page.may("POST", "/tickets/{subject}"));
    let body = html! {
        @for ticket in answer["tickets"].items() {
            p data-reload[is_on_its_way(ticket)] {
                @if let Some(url) = ticket["url"].as_str() { a href=(url) rel="noreferrer" { strong { (ticket["number"].text()) } } ": " (ticket["summary"].text()) }
                @else { (ui::sentence(ticket["summary"].text())) }
            }
            small {
                "In " (ticket["connector"].text())
                @if let Some(error) = ticket["error"].as_str() { " · " (error) }
                @else if ticket["checked_at"].is_string() { " · checked " (ui::ago(page, &ticket["checked_at"])) }
            }
        }
        @for name in offered {
            (page.form(Link::console("/tickets").join(subject), html! {
                (ui::hidden("connector", name.text()))
                @if answer["tickets"].items().iter().any(|one| one["connector"] == *name) {
                    button.small name="again" value="true" data-confirm="Make a new ticket, and stop following this one?" { "Create another in " (name.text()) }
                } @else { button { "Create ticket in " (name.text()) } }
            }))
        }
    };
    Ok(html! { @if let Some(body) = ui::non_empty(body) { (ui::card("Ticket", body)) } })
}

pub(super) async fn create(page: Page, Path(subject): Path<String>, form: Form) -> Reply {
    page.send(
        "POST",
        Link::api("/tickets").join(subject),
        &json!({ "connector": form.optional("connector"), "again": form.optional("again").is_some() }),
    )
    .await?;
    page.done(page.back(), "Ticket requested.")
}
