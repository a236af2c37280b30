//! The tickets of a work item or a finding, and the button that makes one.

use wardmesh_model::work::tickets::{TicketState, TicketView, Tickets};

use crate::prelude::*;

/// A ticket is also `unconfirmed` while its request is in flight.
fn is_on_its_way(ticket: &TicketView) -> bool {
    matches!(ticket.state, TicketState::Waiting | TicketState::Unconfirmed)
        && ticket.error.is_none()
}

/// Empty without a ticket connector.
pub(in crate::pages) async fn card(page: &Page, subject: &str) -> Result<Html, Failure> {
    let answer = page.optional(Link::api("/tickets").join(subject)).await?;
    let Some(Tickets { tickets, connectors }) = answer else { return Ok(Html::default()) };
    let offered = connectors.iter().filter(|_| page.may("POST", "/tickets/{subject}"));
    let body = html! {
        @for ticket in &tickets {
            p data-reload[is_on_its_way(ticket)] {
                @if let Some(url) = &ticket.url { a href=(url) rel="noreferrer" { strong { (ticket.number.text()) } } ": " (ticket.summary) }
                @else { (ui::sentence(&ticket.summary)) }
            }
            small {
                "In " (ticket.connector)
                @if let Some(error) = &ticket.error { " · " (error) }
                @else if ticket.checked_at.is_some() { " · checked " (ui::ago(page, ticket.checked_at)) }
            }
        }
        @for name in offered {
            (page.form(Link::console("/tickets").join(subject), html! {
                (ui::hidden("connector", name))
                @if tickets.iter().any(|one| one.connector == *name) {
                    button.small name="again" value="true" data-confirm="Make a new ticket, and stop following this one?" { "Create another in " (name) }
                } @else { button { "Create ticket in " (name) } }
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
