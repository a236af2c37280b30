//! Every node answers every question, with every consistency; without a majority it says so, and what
//! it knows by itself it still says.

use serde_json::{Value, json};
use wardmesh_cli::failure::Failure;

use crate::harness::{NODES, World, scenario, wait_until};

const CONSISTENCIES: [&str; 3] = ["local", "leader", "linearizable"];

/// What is outside `/api/v1`.
pub(crate) const PLAIN: [&str; 6] =
    ["/livez", "/readyz", "/startupz", "/metrics", "/openapi.json", "/docs/"];

/// Adds a person, a drill, an SBOM, a recall, a device group, a policy with two revisions, a change, a work item and a view.
fn add_resources(world: &World) {
    let recall = json!({"recall_number": "Z-1", "recalling_firm": "Example", "product_description": "Aerolo"});
    let sbom =
        json!({"bomFormat": "CycloneDX", "components": [{"name": "parser", "version": "1.2"}]});
    let finding = &world.get(0, "/api/v1/findings", &[])["data"][0]["id"];
    world.mesh.nodes()[0].client().put("/api/v1/views/all", &json!({"list": "devices"})).unwrap();
    for (path, body) in [
        ("work-items", json!({"finding": finding})),
        ("devices/labels?class=ct-scanner", json!({"labels": {"owner": "Imaging"}})),
        ("people", json!({"address": "analyst@example.org", "name": "Analyst", "role": "analyst"})),
        ("drills", json!({"exercise": "ransomware"})),
        ("sboms/import?vendor=Example&model=Aerolo&firmware=2.4.1", sbom),
        ("recalls/import", json!({"results": [recall]})),
        ("policies/p/learn", json!({"class": "ct-scanner", "site": "a"})),
        ("policies/p/learn", json!({"class": "ct-scanner", "level": "services"})),
        ("groups", json!({"name": "scanners", "filter": "class=ct-scanner"})),
    ] {
        world.mesh.nodes()[0].client().post(&format!("/api/v1/{path}"), &body).unwrap();
    }
}

/// The `GET` routes of the OpenAPI description that answer in JSON, with ids of things that exist.
pub(crate) fn routes(world: &World) -> Vec<String> {
    let advisory = serde_json::from_str(include_str!("../../cli/demo/advisory.json")).unwrap();
    world.mesh.nodes()[0].client().post("/api/v1/advisories/import", &advisory).unwrap();
    let hunt = json!({"indicators": ["203.0.113.7"]});
    world.mesh.nodes()[0].client().post("/api/v1/hunts", &hunt).unwrap();
    wait_until("the hunt has ended", || {
        world.get(0, "/api/v1/hunts", &[]).pointer("/data/0/state").is_some_and(|is| is == "done")
    });
    add_resources(world);
    let description = world.get(0, "/openapi.json", &[]);
    let ids = [
        ("devices", "/api/v1/devices", "/data/0/id"),
        ("sensors", "/api/v1/sensors", "/data/0/id"),
        ("findings", "/api/v1/findings", "/data/0/id"),
        ("events", "/api/v1/findings", "/data/0/evidence/0"),
        ("advisories", "/api/v1/advisories", "/data/0/id"),
        ("drills", "/api/v1/drills", "/data/0/id"),
        ("guides", "/api/v1/findings", "/data/0/rule"),
        ("hunts", "/api/v1/hunts", "/data/0/id"),
        ("people", "/api/v1/people", "/data/0/id"),
        ("policies", "/api/v1/policies", "/data/0/name"),
        ("recalls", "/api/v1/recalls", "/data/0/id"),
        ("sboms", "/api/v1/sboms", "/data/0/id"),
        ("sites", "/api/v1/sensors", "/data/0/site"),
        ("changes", "/api/v1/changes", "/data/0/id"),
        ("views", "/api/v1/views", "/data/0/name"),
        ("work-items", "/api/v1/work-items", "/data/0/id"),
        ("tickets", "/api/v1/work-items", "/data/0/id"),
    ]
    .map(|(kind, path, id)| {
        let id = world.get(0, path, &[]).pointer(id).cloned().unwrap();
        (kind, id.as_str().map_or_else(|| id.to_string(), str::to_owned))
    });
    let paths = description["paths"].as_object().unwrap().iter();
    let json = "/get/responses/200/content/application~1json";
    // A firewall's feed takes no consistency: it is always current. Only a person has an account.
    let read = paths.filter(|(path, of)| {
        let is_special = path.ends_with("/feed") || path.ends_with("/account");
        path.starts_with("/api/v1/") && !is_special && of.pointer(json).is_some()
    });
    read.map(|(path, _)| {
        let id = ids.iter().find(|(kind, _)| path.starts_with(&format!("/api/v1/{kind}/")));
        let path =
            path.replace("/resolve", "/resolve?name={id}").replace("/probes", "/probes?site=a");
        let path = path
            .replace("{name}/review", "{name}/review?site=a")
            .replace("sites/{id}/reach", "sites/{id}/reach?from=10.20.3.1&to=10.20.1.2&port=445")
            .replace("/impact", &format!("/impact?of={}&at=2026-01-05T08:00:00Z", ids[0].1))
            .replace("/models/review", "/models/review?model=Helix+64")
            .replace("/models/products", "/models/products?model=Helix+64")
            .replace("/models/traffic", "/models/traffic?model=Helix+64&since=2026-01-01");
        let Some((_, id)) = id else { return path };
        ["{id}", "{rule}", "{name}", "{subject}"]
            .iter()
            .fold(path, |path, hole| path.replace(hole, id))
    })
    .collect()
}

fn status_of(world: &World, node: usize, path: &str) -> u16 {
    let url = format!("http://{}{path}", world.mesh.nodes()[node].http_address);
    let agent: ureq::Agent =
        ureq::Agent::config_builder().http_status_as_error(false).build().into();
    agent.get(&url).call().unwrap().status().as_u16()
}

/// The part of an answer that is the same on every node.
fn content(answer: &Value) -> Value {
    let mut content = answer.get("data").or(answer.get("faults")).unwrap_or(answer).clone();
    // A feed's URL has the address at which the node was asked.
    let items = match &mut content {
        Value::Array(items) => items.as_mut_slice(),
        one => std::slice::from_mut(one),
    };
    for item in items.iter_mut().filter_map(Value::as_object_mut) {
        item.remove("feed_url");
    }
    content
}

#[test]
fn every_node_answers_every_route() {
    let mut world = World::found_with_accounts();
    let sites = ["a", "b", "c"].map(|name| world.site(&scenario(name, 18, 2, 1)));
    world.replay_whole(&sites);
    world.settle();
    let routes = routes(&world);
    assert!(routes.len() >= 12, "{routes:?}");
    for path in &routes {
        for consistency in CONSISTENCIES {
            let ask = |node| world.get(node, path, &[("consistency", consistency)]);
            let mut answers: Vec<Value> = (0..NODES).map(ask).collect();
            // Who is asked shows in the cluster's routes; ticks change what is shown of time.
            if !path.contains("/cluster") {
                // A periodic sweep may change the inventory between two requests.
                let differ = answers.iter().any(|answer| content(answer) != content(&answers[0]));
                if differ && content(&ask(0)) != content(&answers[0]) {
                    world.settle();
                    answers = (0..NODES).map(ask).collect();
                }
                for answer in &answers {
                    assert_eq!(content(answer), content(&answers[0]), "{path} {consistency}");
                }
            }
        }
    }
    for path in PLAIN {
        for node in 0..NODES {
            assert_eq!(status_of(&world, node, path), 200, "{path} of node {node}");
        }
    }

    let left = (world.leader() + 1) % NODES;
    (0..NODES).filter(|node| *node != left).for_each(|node| world.kill(node));
    // Many at once, as each waits for an election. A node accepts 256 connections from one address.
    for some in routes.chunks(100) {
        std::thread::scope(|scope| {
            for path in some {
                for consistency in ["leader", "linearizable"] {
                    let world = &world;
                    scope.spawn(move || refuses_without_leader(world, left, path, consistency));
                }
            }
        });
    }
    for path in &routes {
        // Like the rules themselves, probes, reviews and reach are never derived from stale state.
        if ["/probes", "/review?site=", "/reach?from="].iter().any(|part| path.contains(part)) {
            refuses_without_leader(&world, left, path, "local");
        } else {
            world.get(left, path, &[("consistency", "local")]);
        }
    }
    assert_eq!(status_of(&world, left, "/livez"), 200);
}

fn refuses_without_leader(world: &World, node: usize, path: &str, consistency: &'static str) {
    // For a moment the old leader may still be believed in.
    wait_until("the answer is no-leader", || {
        match world.try_get(node, path, &[("consistency", consistency)]) {
            Ok(_) => false,
            Err(Failure::Problem(problem)) => {
                assert_eq!(problem.status, 503, "{path} {consistency}: {problem}");
                problem.code == "no-leader"
            }
            Err(other) => panic!("{path} {consistency}: {other}"),
        }
    });
}
