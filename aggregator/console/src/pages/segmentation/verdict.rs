//! Answers a change request: may this host reach that device on this port?

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::verdict::{Enforcement, ReachAnswer, ReachVerdict};
use wardmesh_model::sets::Direction;

use super::{policy, review};
use crate::pages::parts;
use crate::prelude::*;

const FIELDS: [&str; 4] = ["from", "to", "port", "protocol"];

fn enforcement(verdict: &ReachVerdict) -> Html {
    let reason = match verdict.state {
        Enforcement::InForce => return html! { "Enforced" small { "Confirmed as loaded" } },
        Enforcement::Bypassed => "The router does not filter within one subnet",
        Enforcement::Missing => "The rules were missing at the last check",
        Enforcement::Monitoring => "The loaded rules only monitor",
        Enforcement::Unknown => {
            return html! { "Not known" small { "Your own rule decides what the list blocks" } };
        }
        Enforcement::Simulated => "This revision is not loaded",
    };
    html! { "Not enforced" small { (reason) } }
}

/// The deciding rule in words, with its origin. `policy` is the revision of the verdict.
fn decider(verdict: &ReachVerdict, policy: &PolicyView) -> Html {
    let Some(number) = verdict.rule else {
        return html! {
            @if !verdict.passes { "No rule allows it, and the policy blocks the rest" }
            @else if policy::allows_the_rest(policy) { "No rule blocks it" }
            @else { "It always passes, like DHCP, DNS, time, central stations and the do-not-block list" }
        };
    };
    html! {
        "Rule " (number)
        @if let Some(rule) = policy::entries(policy).get(number.saturating_sub(1)) {
            @if let Some(level) = policy.level.filter(|_| review::is_of_level(policy, rule)) { ", from the level " (ui::label(level.as_str())) }
            @else if rule.support.is_some() { ", learned from traffic" }
            small {
                (review::service(rule))
                @if rule.direction == Direction::Inbound { " from: " } @else { " to: " }
                (policy::peer(&rule.peer))
            }
        }
    }
}

async fn answer(page: &Page) -> Result<Html, Failure> {
    let source = Link::api("/sites").join(page.site()).join("reach");
    let reach: ReachAnswer = page.get(page.forward(source, &FIELDS)).await?;
    let verdicts = &reach.verdicts;
    let revisions = verdicts
        .iter()
        .map(|one| page.get::<PolicyView>(policy::api(&one.policy).with("revision", one.revision)));
    let revisions = futures::future::try_join_all(Vec::from_iter(revisions)).await?;
    let table = Table::new("Verdicts").columns(&["Policy", "Verdict", "Decided by", "State"]);
    let table = table.rows(verdicts.iter().zip(&revisions), |(one, revision)| html! {
        td {
            a href=(page.link("/policies").join(&one.policy)) { (one.policy) }
            small { "Revision " (one.revision) }
        }
        td { @if one.passes { (ui::badge(Tone::Good, "Allows")) } @else { (ui::badge(Tone::Critical, "Blocks")) } }
        td { (decider(one, revision)) }
        td { (enforcement(one)) }
    });
    Ok(html! {
        p role="status" { strong { (reach.answer) } " " span.muted { (reach.from) " to " (reach.to) ". Wardmesh does not know your other firewall rules." } }
        @if !verdicts.is_empty() { (table) }
    })
}

pub(super) async fn card(page: &Page) -> Html {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FakeApi, MARKUP};

    #[tokio::test]
    async fn the_answer_names_the_rule_or_level_and_whether_it_is_enforced() {
        let denial = json!({ "action": "deny", "direction": "inbound", "peer": "any", "protocol": "tcp", "ports": "445" });
        let support = json!({ "devices": 1, "sites": 1, "days": 1, "flows": 1 });
        let learned = json!({ "action": "allow", "direction": "outbound", "peer": "dns:pacs.example", "support": support });
        let policy = json!({ "level": "boundary", "definition": { "default": "deny", "entries": [learned, denial] } });
        for (state, passes, rule, texts) in [
            (
                "in-force",
                false,
                Some(2),
                ["Rule 2, from the level Boundary<small>TCP 445 from: Any host", ">Enforced<"],
            ),
            (
                "simulated",
                true,
                Some(1),
                [
                    "Rule 1, learned from traffic<small>All ports to: pacs.example<",
                    "Not enforced<small>This revision is not",
                ],
            ),
            ("bypassed", false, None, ["No rule allows it", "Not enforced<small>The router"]),
            (
                "missing",
                true,
                None,
                ["It always passes", "Not enforced<small>The rules were missing"],
            ),
        ] {
            let verdict = json!({ "policy": "p", "revision": 3, "state": state, "passes": passes, "rule": rule });
            let answer = FakeApi::new()
                .on("GET /policies", json!({ "data": [{ "name": "p" }] }))
                .on("GET /policies/p?revision=3", policy.clone())
                .on(
                    "GET /sites/north/reach?from=a&to=b&port=445",
                    json!({ "answer": MARKUP, "verdicts": [verdict] }),
                )
                .get("/console/segmentation?site=north&from=a&to=b&port=445")
                .await;
            answer.assert_escaped();
            texts.iter().for_each(|text| answer.assert_has(text));
        }
    }
}
