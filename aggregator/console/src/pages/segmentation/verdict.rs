//! Answers a change request: may this host reach that device on this port?

use super::policy;
use crate::pages::parts;
use crate::prelude::*;

const FIELDS: [&str; 4] = ["from", "to", "port", "protocol"];

fn state(verdict: &Value) -> &'static str {
    match verdict["state"].text() {
        "in-force" => "In force",
        "bypassed" => "Not filtered within a subnet",
        "missing" => "Missing at the last check",
        _ => "Simulated only",
    }
}

async fn answer(page: &Page) -> Result<Markup, Failure> {
    let source = Link::api("/sites").join(page.site()).join("reach");
    let reach = page.get(page.forward(source, &FIELDS)).await?;
    let table = Table::new("Verdicts").columns(&["Policy", "State", "Verdict", "Deciding rule"]);
    let table = table.rows(reach["verdicts"].items(), |one| html! {
        td {
            a href=(page.link("/policies").join(one["policy"].text())) { (one["policy"].text()) }
            small { "Revision " (one["revision"].number()) }
        }
        td { (state(one)) }
        td { @if one["passes"].flag() { (ui::badge(Tone::Good, "Allows")) } @else { (ui::badge(Tone::Critical, "Blocks")) } }
        td { @if let Some(number) = one["rule"].as_u64() { (number) ": " } code { (one["entry"].text()) } }
    });
    Ok(html! {
        p role="status" { strong { (reach["answer"].text()) } " " span.muted { (reach["from"].text()) " to " (reach["to"].text()) ". Your other filters are not known." } }
        @if !reach["verdicts"].items().is_empty() { (table) }
    })
}

pub(super) async fn card(page: &Page) -> Markup {
    let result = match page.query("port").is_empty() || page.site().is_empty() {
        true => html! {},
        false => answer(page)
            .await
            .unwrap_or_else(|failure| policy::failure("There is no answer", &failure)),
    };
    let field = |name, label| Field::new(name, label).value(page.query(name));
    ui::card(
        "May a host reach a device?",
        html! {
            form #reach .filters action=(format!("{}#reach", page.here().path())) {
                (parts::one_site(page))
                (field("from", "From").placeholder("Name or address").required().text())
                (field("to", "To").placeholder("Name or address").required().text())
                (field("protocol", "Protocol").select([("tcp", "TCP"), ("udp", "UDP")]))
                (field("port", "Port").required().input("number"))
                button { "Check" }
            }
            (result)
        },
    )
}
