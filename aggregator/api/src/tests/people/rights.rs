//! Tokens and links follow their holders' rights, and approvals show shared makers.

use std::time::Duration;

use wardmesh_common::id::{DeviceId, MintedId};
use wardmesh_domain::documents::{AccountHistory, CredentialOrigin, Kind};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{Batch, Change};
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, PolicyChange, Simulation, Step, Verdict,
};
use wardmesh_domain::state::testkit::{site, tenant};

use super::*;
use crate::backend::Backend;
use crate::tests::fake::Fake;
use crate::tests::sessions::advance;

pub(super) const DAY: Duration = Duration::from_hours(24);
const LEAD: &str = "it@example.org";

pub(in crate::tests) async fn commit(fake: &Fake, intent: Intent) {
    fake.propose(intent.into_action(tenant())).await.unwrap();
}

/// Deletes the documents of a kind that 0.4.0 did not write.
pub(in crate::tests) async fn forget<K: Kind>(fake: &Fake) {
    let changes = fake
        .state
        .lock()
        .documents(&tenant(), K::NAME)
        .map(|row| Change::delete::<K>(&row.key))
        .collect();
    commit(fake, Intent::WriteDocuments(Batch::new(None, changes))).await;
}

/// Stores a simulated policy for life support, and returns the path that approves it.
pub(in crate::tests) async fn pump_policy(fake: &Fake, name: &str) -> String {
    let entries = vec![Entry::new(Verdict::Allow, Direction::Inbound, Peer::role("pacs"))];
    let draft =
        Draft { definition: Definition { entries, ..Definition::default() }, ..Draft::default() };
    let mut simulation =
        Simulation { revision: 1, flows: 1, life_support: true, ..Simulation::default() };
    simulation.resolution.devices.insert([10, 0, 0, 5].into(), DeviceId(MintedId(7)));
    for step in
        [Step::Save(Some(Box::new(draft))), Step::Simulate((site("north"), Box::new(simulation)))]
    {
        commit(
            fake,
            Intent::ChangePolicy(PolicyChange { name: name.into(), expected: None, step }),
        )
        .await;
    }
    format!("/api/v1/policies/{name}/approve")
}

pub(super) fn warnings(approved: &Answer) -> Vec<String> {
    let policy = approved.json();
    let all = policy["sites"][0]["approvals"].as_array().unwrap_or_else(|| panic!("{policy}"));
    all.iter().filter_map(|one| one["warning"].as_str().map(str::to_owned)).collect()
}

async fn lead(node: &Node) -> Client {
    node.personal_token(
        &node.person(json!({"address": LEAD, "name": "IT lead", "role": "admin"})).await,
    )
    .await
}

async fn rights(client: &Client) -> Value {
    let own = client.fetch("/api/v1/whoami").await.json();
    json!([own["roles"], own["sites"]])
}

#[tokio::test]
async fn admin_tokens_and_links_follow_their_maker_also_after_an_upgrade() {
    for is_upgraded in [false, true] {
        let node = Node::new();
        let lead = lead(&node).await;
        let first = lead.granted("admin", &json!({"name": "first"})).await;
        advance(&node.fake, Duration::from_secs(1));
        let second = first.granted("admin", &json!({"name": "second"})).await;
        let foreign = lead.granted("admin", &json!({"tenant": "other"})).await;
        let service = second.granted("operator", &json!({"name": "feeds"})).await;
        let links = [
            node.invite(&lead, json!({"role": "admin"})).await,
            node.invite(&second, json!({"address": "b@example.org", "sites": ["north"]})).await,
        ];
        if is_upgraded {
            forget::<CredentialOrigin>(&node.fake).await;
        }
        for (body, expected, opened) in [
            (json!({"name": "IT"}), json!([["admin"], null]), [200, 200]),
            (json!({"sites": ["north"]}), json!([["admin"], ["north"]]), [401, 200]),
            (json!({"role": "viewer"}), json!([["viewer"], ["north"]]), [401, 401]),
            (json!({"disabled": true}), json!([null, null]), [401, 401]),
            (
                json!({"disabled": false, "role": "admin", "sites": []}),
                json!([null, null]),
                [401, 401],
            ),
        ] {
            change(&node.admin, LEAD, body.clone()).await;
            assert_eq!(rights(&second).await, expected, "{body}");
            assert_eq!(rights(&service).await, json!([["operator"], null]));
            assert_eq!(foreign.fetch("/api/v1/whoami").await.status, opened[0]);
            for (link, status) in links.iter().zip(opened) {
                assert_eq!(node.browser.fetch(link).await.status, status, "{body}");
            }
        }
    }
}

#[tokio::test]
async fn a_token_ends_when_a_person_has_its_name() {
    let node = Node::new();
    let old = node.admin.granted("admin", &json!({"name": "Biomed@example.org"})).await;
    let south = node.admin.granted("admin", &json!({"sites": ["south"]})).await;
    let person = json!({"name": "B", "address": BIOMED, "role": "viewer"}).to_string();
    south.post("/api/v1/people", &person).await.is_problem(409, "refused");
    assert!(
        node.admin
            .post("/api/v1/people", &person)
            .await
            .text
            .contains("had this name, and is revoked")
    );
    assert_eq!(old.fetch("/api/v1/whoami").await.status, 401);

    // 0.4.0 left such a token valid.
    let mut grant = node
        .fake
        .state
        .lock()
        .credentials()
        .find(|one| one.revoked_at.is_some())
        .unwrap()
        .grant
        .clone();
    grant.hash = crate::access::hash("wmc_old");
    commit(&node.fake, Intent::Grant(grant)).await;
    assert_eq!(node.admin.away("wmc_old").fetch("/api/v1/whoami").await.status, 401);
}

#[tokio::test]
async fn an_approval_shows_a_recent_reset_and_no_old_invitation() {
    let node = Node::new();
    let lead = lead(&node).await;
    let script = node.admin.granted("admin", &json!({"name": "script"})).await;
    let colleague =
        node.personal_token(&node.enrol(&node.invite(&lead, json!({})).await).await).await;
    let approve = async |name: &str, first: &Client, second: &Client| {
        let path = pump_policy(&node.fake, name).await;
        first.post(&path, "{}").await;
        warnings(&second.post(&path, "{}").await)
    };
    let recent = ["the approver IT lead invited or reset Biomed lead within seven days"];
    assert_eq!(approve("recent", &lead, &colleague).await, recent);
    forget::<AccountHistory>(&node.fake).await;
    assert_eq!(approve("upgraded", &lead, &colleague).await, recent);
    advance(&node.fake, 8 * DAY);
    assert_eq!(approve("honest", &lead, &colleague).await, [""; 0]);
    assert_eq!(warnings(&colleague.post("/api/v1/policies/recent/approve", "{}").await), recent);

    let take_over = async |id: &str| {
        let link = script.post(&format!("/api/v1/people/{id}/reset"), "").await.json();
        assert!(link["notes"][0].as_str().unwrap().starts_with("No mail is set up"));
        node.personal_token(&node.enrol(link["path"].as_str().unwrap()).await).await
    };
    let shown = approve("taken", &take_over(LEAD).await, &take_over(BIOMED).await).await;
    assert!(
        shown.len() == 2 && shown.iter().all(|text| text.contains("'script' invited or reset")),
        "{shown:?}"
    );
}

#[tokio::test]
async fn nobody_approves_alone_once_a_colleague_has_signed_in() {
    let node = Node::new();
    let lead = lead(&node).await;
    let link = node.invite(&lead, json!({})).await;
    let alone = r#"{"accept": ["no-second-approver"]}"#;
    let approved = lead.post(&pump_policy(&node.fake, "first").await, alone).await.json();
    assert_eq!(approved["sites"][0]["approved_alone"], true);

    let colleague = node.personal_token(&node.enrol(&link).await).await;
    lead.post(&pump_policy(&node.fake, "second").await, alone).await.is_problem(409, "refused");
    let joined = colleague.post("/api/v1/policies/first/approve", "{}").await.json();
    let site = &joined["sites"][0];
    assert_eq!([&site["status"], &site["approved_alone"]], [&json!("approved"), &json!(false)]);
}

#[tokio::test]
async fn a_leavers_work_and_tokens_are_listed_and_handed_over() {
    let node = Node::new();
    let lead = lead(&node).await;
    node.invite(&node.admin, json!({"teams": ["Biomed"]})).await;
    let service = lead.granted("viewer", &json!({"name": "grafana"})).await;
    lead.granted("admin", &json!({"name": "script"})).await;
    lead.post("/api/v1/groups", r#"{"name": "pumps", "filter": "class=infusion-pump"}"#).await;
    let work = json!({"devices": [devices(&lead).await[0]], "title": "Update", "owner": LEAD});
    lead.post("/api/v1/work-items", &work.to_string()).await;
    let finding = lead.fetch("/api/v1/findings").await.json()["data"][0]["id"].clone();
    lead.post("/api/v1/findings/triage", &json!({"ids": [finding], "assignee": LEAD}).to_string())
        .await;

    let review = node.admin.fetch("/api/v1/people").await.json()["data"].clone();
    let row = |one: &Value| {
        json!([one["last_sign_in"].is_string(), one["second_factor"], one["live_tokens"]])
    };
    assert_eq!(
        [row(&review[0]), row(&review[1])],
        [json!([false, false, 0]), json!([true, true, 4])]
    );

    let left =
        |one: Value| json!([one["open_work_items"], one["open_findings"], one["issued_tokens"]]);
    assert_eq!(
        left(change(&node.admin, LEAD, json!({"disabled": true})).await.json()),
        json!([1, 1, ["grafana", "pumps"]])
    );
    let path = format!("/api/v1/people/{LEAD}/hand-over");
    for wrong in [
        json!({}),
        json!({"work_to": "nobody"}),
        json!({"work_to": "Biomed", "tokens_to": "Biomed"}),
    ] {
        node.admin.post(&path, &wrong.to_string()).await.is_problem(400, "invalid-body");
    }
    let body = json!({"work_to": BIOMED, "tokens_to": BIOMED}).to_string();
    assert_eq!(left(node.admin.post(&path, &body).await.json()), json!([0, 0, []]));
    assert_eq!(
        left(node.admin.fetch(&format!("/api/v1/people/{BIOMED}")).await.json()),
        json!([1, 1, ["grafana", "pumps"]])
    );
    assert_eq!(service.fetch("/api/v1/whoami").await.status, 200);
}
