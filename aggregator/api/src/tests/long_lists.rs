//! Lists whose default page is the largest one: every item is reachable by cursor.

use serde_json::Value;
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::command::{Action, Command, Signed};
use wardmesh_domain::state::detection::suppressions::{Scope, Suppress};
use wardmesh_domain::state::detection::v1::hunts::Quarry;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::resources::v1::policies::{NAME_LENGTH_MAX, Policy};
use wardmesh_domain::state::sensing::enrolment::Invite;
use wardmesh_domain::state::testkit::{at, site, tenant};

use super::fake::{Client, Fake, fake};
use crate::backend::Backend;

/// More items than the largest page holds.
const MANY: usize = 1_003;

async fn decide(node: &Fake, intent: Intent) -> u64 {
    let (by, reason) = ("admin".to_owned(), "test".to_owned());
    let action = Action::Decide(Decision { tenant: tenant(), by: by.clone(), reason, intent });
    let signed = Signed { tenant: tenant(), by, from: String::new(), action };
    node.propose(Action::Signed(Box::new(signed))).await.unwrap().1
}

/// The items of one page and the URL of the next.
async fn page(client: &Client, url: &str) -> (Vec<Value>, Option<String>) {
    let answer = client.fetch(url).await;
    assert_eq!(answer.status, 200, "{}", answer.text);
    let next = answer.header("link").split(['<', '>']).nth(1).map(str::to_owned);
    (answer.json()["data"].as_array().unwrap().clone(), next)
}

/// Every item of a list of two default pages; smaller pages must give the same items.
async fn all(client: &Client, path: &str) -> Vec<Value> {
    let (mut items, next) = page(client, path).await;
    assert_eq!(items.len(), 1_000, "{path}");
    let (rest, end) = page(client, &next.unwrap()).await;
    assert_eq!(end, None, "{path}");
    items.extend(rest);
    let mut next = Some(format!("{path}?limit=300"));
    for expected in items.chunks(300) {
        let (found, following) = page(client, &next.unwrap()).await;
        assert_eq!(found, expected, "{path}");
        next = following;
    }
    items
}

fn column(items: &[Value], member: &str) -> Vec<Value> {
    items.iter().map(|item| item[member].clone()).collect()
}

#[tokio::test]
async fn policies_continue_after_the_first_thousand() {
    let (client, node) = Client::of(fake());
    let names: Vec<_> = (0..MANY).map(|number| format!("{number:0NAME_LENGTH_MAX$}")).collect();
    for name in names.iter().rev().cloned() {
        let applies = vec![(Field::Class, "ct-scanner".to_owned())];
        let allowed = vec![Allowed { protocol: Some(6), port: Some(104), outside: None }];
        decide(&node, Intent::Allow(Policy { name, applies, allowed })).await;
    }
    assert_eq!(column(&all(&client, "/api/v1/policies").await, "name"), names);
}

#[tokio::test]
async fn hunts_and_enrolment_tokens_continue_after_the_first_thousand() {
    let hunt = Quarry { indicators: vec!["203.0.113.7".parse().unwrap()], since: None };
    let token = Invite {
        site: site("north"),
        name: String::new(),
        key: [1; 32],
        until: at(90_000),
        uses: 1,
        replaces: None,
        approval: false,
    };
    let lists = [
        ("/api/v1/hunts", Intent::Hunt(hunt)),
        ("/api/v1/enrolment-tokens", Intent::Invite(token)),
    ];
    for (path, intent) in lists {
        let (client, node) = Client::of(fake());
        let mut ids = Vec::new();
        for _ in 0..MANY {
            ids.push(decide(&node, intent.clone()).await);
        }
        ids.reverse();
        assert_eq!(column(&all(&client, path).await, "id"), ids, "{path}");
    }
}

#[tokio::test]
async fn device_history_pages_through_changes_with_equal_times() {
    let (client, node) = Client::of(fake());
    let device = node.state.lock().devices(&tenant(), None).next().unwrap().id;
    for number in 0..MANY {
        let values = vec![(Field::Name, format!("pump {number}"))];
        let label = Label { device, expected: Vec::new(), speaker: Speaker::People, values };
        decide(&node, Intent::Label(label)).await;
    }
    let changes = all(&client, &format!("/api/v1/devices/{device}/history")).await;
    assert_eq!(changes.iter().filter(|change| change["what"] == "label").count(), MANY);
}

#[tokio::test]
async fn active_suppressions_come_first_and_expiry_between_pages_repeats_none() {
    let (client, node) = Client::of(fake());
    let advance = |seconds| {
        let mut state = node.state.lock();
        let index = state.applied() + 1;
        state.apply(index, &Command::new(at(seconds), Action::Tick));
    };
    let mut ids = Vec::new();
    for until in [86_420, 86_410, 86_420, 86_420, 86_410] {
        let scope = Scope { rule: None, site: Some(site("north")), device: None, subject: None };
        ids.push(decide(&node, Intent::Suppress(Suppress { scope, until: at(until) })).await);
    }
    advance(86_415);
    let mut next = Some("/api/v1/suppressions?limit=2".to_owned());
    for expected in [&[ids[3], ids[2]][..], &[ids[4], ids[0]], &[ids[1]]] {
        let (found, following) = page(&client, &next.unwrap()).await;
        assert_eq!(column(&found, "id"), expected);
        next = following;
        advance(86_425);
    }
    assert_eq!(next, None);
}
