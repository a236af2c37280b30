//! Random sequences of changes to people, against a reference model.

use std::collections::{BTreeMap, BTreeSet};

use axum::body::Body;
use axum::http::Request;
use wardmesh_domain::state::testkit::Dice;

use super::rights::{DAY, pump_policy, warnings};
use super::*;
use crate::tests::fake::TOKEN;
use crate::tests::sessions::{advance, csrf};

/// Each includes those before it.
const ROLES: [&str; 3] = ["viewer", "clinical-engineer", "admin"];
const ADMIN: usize = 2;

#[derive(Clone, Default)]
struct Person {
    role: usize,
    is_disabled: bool,
    /// The link that is not used yet, and the credential that made it.
    link: Option<(String, usize)>,
}

#[derive(Clone, Default)]
struct Credential {
    /// A bearer token, or a session's cookie.
    secret: String,
    name: String,
    role: usize,
    /// The person for whom it acts.
    holder: Option<String>,
    has_ended: bool,
    /// The names that have seen its secret, or that of a credential behind it.
    seen_by: BTreeSet<String>,
}

#[derive(Default)]
struct Model {
    people: BTreeMap<String, Person>,
    credentials: Vec<Credential>,
}

impl Model {
    fn role(&self, credential: &Credential) -> Option<usize> {
        let limit = credential.holder.as_ref().map_or(Some(ADMIN), |id| self.role_of_person(id))?;
        (!credential.has_ended).then_some(credential.role.min(limit))
    }

    fn role_of_person(&self, id: &str) -> Option<usize> {
        Some(&self.people[id]).filter(|person| !person.is_disabled).map(|person| person.role)
    }

    fn can_still_grant(&self, maker: &Credential) -> bool {
        let is_personal = self.people.contains_key(&maker.name);
        Some(ADMIN) == if is_personal { self.role_of_person(&maker.name) } else { self.role(maker) }
    }

    /// Ends a person's link, sessions and personal tokens, and the admin tokens of a disabled one.
    fn sign_out(&mut self, id: &str) {
        let person = self.people.get_mut(id).unwrap();
        person.link = None;
        for one in self.credentials.iter_mut().filter(|one| one.holder.as_deref() == Some(id)) {
            one.has_ended |= one.name == id || person.is_disabled;
        }
    }

    /// A reset or disabling ends the links that the person made.
    fn end_links_by(&mut self, id: &str) {
        for person in self.people.values_mut() {
            person.link.take_if(|(_, maker)| self.credentials[*maker].name == id);
        }
    }

    fn add(&mut self, maker: &Credential, mut made: Credential) {
        made.seen_by = maker.seen_by.iter().chain([&made.name]).cloned().collect();
        self.credentials.push(made);
    }

    /// After eight days, sessions and links have expired, and people have noticed any reset.
    fn wait(&mut self) {
        self.people.values_mut().for_each(|person| person.link = None);
        for one in self.credentials.iter_mut().filter(|one| self.people.contains_key(&one.name)) {
            one.has_ended |= one.secret.contains('=');
            one.seen_by = [one.name.clone()].into();
        }
    }
}

async fn ask(node: &Node, with: &Credential, method: &str, path: &str, body: Value) -> Answer {
    let request =
        Request::builder().method(method).uri(path).header("content-type", "application/json");
    let request = match with.secret.contains('=') {
        true => request.header("cookie", &with.secret).header("x-csrf-token", csrf(&with.secret)),
        false => request.header("authorization", format!("Bearer {}", with.secret)),
    };
    node.browser.send(request.body(Body::from(body.to_string())).unwrap()).await
}

fn text(answer: &Answer, member: &str) -> String {
    answer.json()[member].as_str().unwrap_or_else(|| panic!("{}", answer.text)).to_owned()
}

/// Prefers valid credentials, and tries ended ones too.
fn choose(model: &Model, dice: &mut Dice) -> usize {
    let takes_any = dice.roll(6) == 0;
    let choices: Vec<_> = (0..model.credentials.len())
        .filter(|at| takes_any || model.role(&model.credentials[*at]) > Some(0))
        .collect();
    choices[dice.roll(choices.len() as u64) as usize]
}

/// Takes one random step in both, and returns its outcome.
async fn step(node: &Node, model: &mut Model, dice: &mut Dice, number: usize) -> &'static str {
    let at = choose(model, dice);
    let actor = model.credentials[at].clone();
    let other = model.credentials[choose(model, dice)].clone();
    let id = format!("p{}@example.org", dice.roll(4));
    let path = format!("/api/v1/people/{id}");
    let role = (dice.roll(5) as usize).min(ADMIN);
    let may = model.role(&actor) == Some(ADMIN);
    let manage = async |method: &str, path: &str, body: Value| {
        let answer = ask(node, &actor, method, path, body).await;
        assert_eq!(answer.status < 300, may, "{method} {path}: {}", answer.text);
        may.then_some(answer)
    };
    let Some(mut person) = model.people.get(&id).cloned() else {
        let body = json!({"name": "P", "address": id, "role": ROLES[role]});
        let Some(answer) = manage("POST", "/api/v1/people", body).await else { return "refused" };
        model.people.insert(
            id,
            Person { role, is_disabled: false, link: Some((text(&answer, "path"), at)) },
        );
        return "invited";
    };
    let is_signed_in = model.credentials.iter().any(|one| one.name == id && !one.has_ended);
    match dice.roll(20) {
        0..=9 if let Some((link, maker)) = &person.link => {
            let maker = model.credentials[*maker].clone();
            if !model.can_still_grant(&maker) {
                assert_eq!(node.browser.fetch(link).await.status, 401);
                model.sign_out(&id);
                return "dead link";
            }
            let secret = node.enrol(link).await.cookies.split(';').next().unwrap().to_owned();
            let session = Credential {
                secret,
                name: id.clone(),
                role: person.role,
                holder: Some(id.clone()),
                ..Credential::default()
            };
            let secret = text(
                &ask(node, &session, "POST", "/api/v1/account/tokens", json!({"ttl": "90d"})).await,
                "token",
            );
            model.sign_out(&id);
            model.add(&maker, Credential { secret, ..session.clone() });
            model.add(&maker, session);
            "enrolled"
        }
        roll @ 0..=7 if !person.is_disabled && (roll == 0 || !is_signed_in) => {
            let Some(answer) = manage("POST", &format!("{path}/reset"), json!({})).await else {
                return "refused";
            };
            model.sign_out(&id);
            model.end_links_by(&id);
            model.people.get_mut(&id).unwrap().link = Some((text(&answer, "path"), at));
            "reset"
        }
        10..=12 => {
            let is_disabled = dice.roll(5) == 0;
            let body =
                json!({"name": format!("P{number}"), "role": ROLES[role], "disabled": is_disabled});
            let Some(_) = manage("PATCH", &path, body).await else { return "refused" };
            if person.role == role && person.is_disabled == is_disabled {
                return "renamed";
            }
            person.role = role;
            person.is_disabled = is_disabled;
            model.people.insert(id.clone(), person);
            model.sign_out(&id);
            if !is_disabled {
                return "other role";
            }
            model.end_links_by(&id);
            "disabled"
        }
        13 | 14 => {
            let name = format!("t{number}");
            let Some(answer) =
                manage("POST", "/api/v1/credentials", json!({"name": name, "role": ROLES[role]}))
                    .await
            else {
                return "refused";
            };
            let holder = actor.holder.clone().filter(|_| role == ADMIN);
            model.add(
                &actor,
                Credential {
                    secret: text(&answer, "token"),
                    name,
                    role,
                    holder,
                    ..Credential::default()
                },
            );
            "token"
        }
        15 | 16 if other.name.starts_with('t') && model.role(&other).is_some() => {
            let token =
                text(&ask(node, &other, "GET", "/api/v1/whoami", json!({})).await, "credential");
            let Some(_) =
                manage("DELETE", &format!("/api/v1/credentials/{token}"), json!({})).await
            else {
                return "refused";
            };
            model.credentials.iter_mut().find(|one| one.name == other.name).unwrap().has_ended =
                true;
            "revoked"
        }
        _ => {
            let path = pump_policy(&node.fake, &format!("pumps-{number}")).await;
            let first = ask(node, &actor, "POST", &path, json!({})).await;
            let second = ask(node, &other, "POST", &path, json!({})).await;
            let allowed = [&actor, &other].map(|one| model.role(one) > Some(0));
            if second.text.contains("issued the token") {
                assert!(allowed == [true; 2] && !actor.seen_by.is_disjoint(&other.seen_by));
                return "one person";
            }
            assert_eq!([first.status == 200, second.status == 200], allowed, "{}", second.text);
            let is_complete = second.json()["sites"][0]["status"] == "approved";
            assert_eq!(is_complete, allowed == [true; 2] && actor.name != other.name);
            if !is_complete {
                return "incomplete";
            }
            let is_silent = warnings(&second).is_empty();
            assert!(!is_silent || actor.seen_by.is_disjoint(&other.seen_by), "{}", second.text);
            if is_silent { "independent" } else { "warned" }
        }
    }
}

#[tokio::test]
async fn no_credential_exceeds_its_holder_or_approves_twice_unseen() {
    let mut outcomes = BTreeSet::new();
    for seed in 0..wardmesh_common::testkit::sized(3, 6) {
        let node = Node::new();
        let mut dice = Dice::new(seed);
        let mut model = Model::default();
        let root = Credential {
            secret: TOKEN.into(),
            name: "admin".into(),
            role: ADMIN,
            ..Credential::default()
        };
        model.add(&Credential::default(), root);
        for number in 1..120 {
            if number % 40 == 0 {
                advance(&node.fake, 8 * DAY);
                model.wait();
            }
            let outcome = step(&node, &mut model, &mut dice, number).await;
            outcomes.insert(outcome);
            for one in &model.credentials {
                let own = ask(&node, one, "GET", "/api/v1/whoami", json!({})).await.json();
                let expected = json!(model.role(one).map(|role| [ROLES[role]]));
                assert_eq!(
                    own["roles"], expected,
                    "seed {seed}, step {number}, {outcome}: {}",
                    one.name
                );
            }
        }
    }
    assert_eq!(outcomes.len(), 14, "every outcome occurs: {outcomes:?}");
}
