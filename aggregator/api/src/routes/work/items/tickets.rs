//! `/tickets`: the tickets of a work item or a finding.

use wardmesh_model::work::items::NewTicket;
use wardmesh_model::work::tickets::Tickets;

use crate::routes::prelude::*;

operations! {
    GET "/api/v1/tickets/{subject}" => get_tickets: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/tickets/{subject}" => create_ticket: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// Get the tickets of a work item or a finding
#[describe(tag = "work",
    params(("subject" = String, Path, description = "Number of a work item, or ID of a finding."), ReadParameters),
    responses((status = 200, body = Tickets)))]
async fn get_tickets(api: Api, Path(subject): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let tickets = api.tickets(&asked, subject.parse()?)?;
    Ok(fresh.one(api.view(&asked).applied(), tickets))
}

/// Create a ticket for a work item or a finding
///
/// The leader makes it in the connector's next sync. Repeating the request makes no second ticket.
#[describe(tag = "work",
    params(("subject" = String, Path, description = "Number of a work item, or ID of a finding.")),
    request_body = NewTicket,
    responses((status = 202, body = Tickets)))]
async fn create_ticket(
    api: Api,
    Path(subject): Path<String>,
    asked: Asked,
    Body(new): Body<NewTicket>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let subject = subject.parse()?;
    api.request_ticket(&asked, subject, new.connector.as_deref(), new.again).await?;
    let tickets = api.tickets(&asked, subject)?;
    Ok(applied_at(
        api.view(&asked).applied(),
        (StatusCode::ACCEPTED, Json(tickets)).into_response(),
    ))
}
