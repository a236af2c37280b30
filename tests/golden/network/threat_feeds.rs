//! The pages of a TAXII collection, and the finding of an indicator that much of the fleet matches.

use serde_json::{Value, json};
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::Spell;
use wardmesh_domain::state::hunts::{NewSearch, Options, SearchReport};
use wardmesh_domain::state::indicator_hits::IndicatorHit;
use wardmesh_domain::state::intents::Intent;

use super::cluster::Cluster;
use super::stand_in::{StandIn, reply};
use super::traffic::Traffic;

const DATE: &str = "2026-01-01T00:00:00.123456Z";

fn page(number: u8, date: &str, mut envelope: Value) -> String {
    envelope["objects"] = json!([{"type": "indicator", "id": number.to_string(), "pattern": format!("[ipv4-addr:value = '192.0.2.{number}']")}]);
    reply(&format!("200 OK\r\nX-TAXII-Date-Added-Last: {date}"), envelope)
}

/// The preview of a collection with some pages, and the query of the last request.
fn preview(pages: &[String]) -> (String, String) {
    let server = StandIn::start((pages.to_vec(), String::new()), |(pages, asked), request| {
        *asked = request.target.replace("/api1/collections/c/objects/?", "").replace("%3A", ":");
        pages.remove(0)
    });
    let cluster = Cluster::new();
    cluster.post("connectors", &json!({"name": "isac", "type": "taxii", "url": format!("{}/api1/collections/c", server.url)}));
    let (_, answer) = cluster.request_as(None, "POST connectors/isac/test", &json!({}));
    (answer, server.state().1.clone())
}

#[test]
fn pages_are_followed_by_next_or_by_date_until_they_stand_still() {
    let more = page(1, DATE, json!({"more": true}));
    let with_next = |number| page(number, DATE, json!({"more": true, "next": "a b"}));
    let last = page(2, DATE, json!({}));
    let by_date = format!("limit=1000&added_after={DATE}");
    for (pages, words, query) in [
        (
            vec![with_next(1), with_next(3), last.clone()],
            "indicators added: 3",
            "limit=1000&next=a+b",
        ),
        (vec![more.clone(), last], "indicators added: 2", &by_date),
        (vec![more.clone(), more], "repeats a page", &by_date),
        (
            vec![page(1, "Thu Jan 01 2026", json!({"more": true})); 2],
            "repeats a page",
            "limit=1000",
        ),
        (vec![reply("200 OK", "{}")], "nothing to import", "limit=1000"),
        (
            vec![reply("200 OK", json!({"title": "A collection"}))],
            "no TAXII 2.1 envelope",
            "limit=1000",
        ),
    ] {
        let (answer, asked) = preview(&pages);
        assert!(answer.contains(words) && asked == query, "{words}: {asked}: {answer}");
    }
}

#[test]
fn a_widespread_indicator_is_one_finding_that_one_answer_hides() {
    for (matched, rules) in [(6, &["indicator-seen"][..]), (1, &["indicator-seen", "campaign"])] {
        let mut cluster = Cluster::new();
        let hits = [("a", 1), ("b", 2), ("c", 3)].map(|(site, subnet)| {
            let hosts = (1..=6).flat_map(|host| {
                Traffic::local(&format!("10.0.{subnet}.{host}"), &format!("10.0.{subnet}.99"))
                    .events()
            });
            cluster.replay(site, &Vec::from_iter(hosts));
            let devices = cluster.list(&format!("devices?site={site}&limit={matched}"));
            let at = Timestamp::from_parts(1_767_600_000, 0);
            IndicatorHit {
                indicator: "8.8.8.8".to_owned(),
                site: site.parse().unwrap(),
                count: 9,
                period: Spell { from: at, to: at, evidence: Default::default() },
                devices: devices
                    .iter()
                    .map(|one| one["id"].as_str().unwrap().parse().unwrap())
                    .collect(),
                has_more_devices: false,
            }
        });
        cluster.offline.apply(
            Intent::StartSearch(NewSearch {
                options: Options::default(),
                list: "8.8.8.8".to_owned(),
            })
            .into_action(TenantId::default_tenant()),
        );
        let hunt = cluster.list("hunts")[0]["id"].as_u64().unwrap();
        cluster.offline.apply(
            Intent::ReportSearch(SearchReport {
                hunt,
                hits: hits.into(),
                ..SearchReport::default()
            })
            .into_action(TenantId::default_tenant()),
        );
        assert_eq!(cluster.findings(), rules);
        let finding = &cluster.list("findings?rule=indicator-seen")[0];
        assert_eq!(finding["title"].to_string().contains("is it harmless?"), matched > 1);
        cluster.post("exceptions", &json!({"rule": "indicator-seen", "subject": finding["subject"], "reason": "Our resolver"}));
        assert_eq!(cluster.alarms(), [""; 0]);
    }
}
