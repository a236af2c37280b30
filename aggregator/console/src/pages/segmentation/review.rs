//! Reviewing and editing a policy's rules and role bindings.

use std::collections::BTreeSet;

use super::{picture, policy};
use crate::pages::parts;
use crate::prelude::*;

const DIRECTIONS: [(&str, &str); 2] =
    [("outbound", "Device connects to peer"), ("inbound", "Peer connects to device")];

const LEVEL_ROLES: [&str; 6] = [
    "role:care",
    "role:care-peers",
    "role:multicast",
    "role:office-zones",
    "role:own-servers",
    "role:proxies",
];

pub(super) async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let policy = page.get(policy::api(&name)).await?;
    let (definition, may_edit) = (&policy["definition"], page.may("PUT", "/policies/{name}"));
    let source = policy::api(&name).join("rules").with("revision", policy["revision"].number());
    let uses = page.all(source.with("site", page.site()).with("max_age", "10m")).await?;
    let (own, of_level): (Vec<_>, Vec<_>) = definition["entries"]
        .items()
        .iter()
        .enumerate()
        .partition(|(_, rule)| !is_of_level(&policy, rule));
    let effect = effect(&page, &policy).await?;
    let table = |name, rules: &[_]| rules_table(&page, name, rules, uses.items(), may_edit);
    let form = |change, body| {
        policy::form(&page, &policy, policy::link(&page, &policy, "edit").join(change), body)
    };
    policy::render(
        &page,
        &policy,
        "review",
        html! {
            (parts::warnings(&page, "Check before you continue", &page.all_prose(&policy["warnings"])))
            (effect)
            (ui::card("Rules", html! {
                p {
                    "The first matching rule decides, " @if !of_level.is_empty() { "including those of the level, " } "and "
                    strong { "all other traffic is " @if definition["default"] == "allow" { "allowed" } @else { "denied" } }
                    ". DHCP, the site's DNS and time servers, central stations and its do-not-block list always pass."
                }
                (form("remove", table("Rules", &own)))
                p.muted { small { "Last used · " } (parts::computed(&page, &uses)) }
            }))
            @if !of_level.is_empty() {
                (ui::disclosure(&format!("{} of the level", ui::plural(of_level.len() as u64, "more rule")), form("remove", table("Rules of the level", &of_level))))
            }
            div.grid {
                (ui::card("Peer addresses", bindings(&page, definition)))
                @if !policy["not_covered"].items().is_empty() { (ui::card("What these rules do not stop", parts::bullets(&page, &page.all_prose(&policy["not_covered"])))) }
            }
            @if may_edit {
                (ui::disclosure("Add a rule", form("add", rule_fields())))
                (ui::disclosure("Set a peer's addresses at a site", form("bind", binding_fields(&page, &policy))))
            }
        },
    )
}

/// The reach table of the chosen site, or else of the first one with addresses in the policy.
async fn effect(page: &Page, policy: &Value) -> Result<Html, Failure> {
    let bound = policy["definition"]["bindings"].members().map(|(site, _)| site.as_str());
    let simulated = policy["sites"].items().iter().map(|one| one["site"].text());
    let mut sites = [page.site()]
        .into_iter()
        .chain(simulated)
        .chain(bound)
        .chain(page.site_options().map(|(id, _)| id));
    let Some(site) = sites.find(|site| !site.is_empty()).filter(|_| policy["level"].is_string())
    else {
        return Ok(html! {});
    };
    let source = policy::api(policy["name"].text())
        .join("review")
        .with("revision", policy["revision"].number());
    let review = page.optional(source.with("site", site)).await?;
    Ok(html! { @if review["devices"].number() > 0 { (picture::card(page, policy, &review)) } })
}

/// Whether a level wrote an entry, and not learning or a person.
pub(super) fn is_of_level(policy: &Value, rule: &Value) -> bool {
    if policy["level"].as_str().is_none_or(|level| level == "services") {
        return false;
    }
    let peer = rule["peer"].text();
    let is_derived = LEVEL_ROLES.contains(&peer) || peer.starts_with("role:networks-of-");
    rule["support"].is_null()
        && rule["review"].is_null()
        && (is_derived
            || peer == "any" && rule["action"] == "deny"
            || peer == "internal" && rule["protocol"].is_null())
}

/// `TCP 445`, or `All ports`.
pub(super) fn service(rule: &Value) -> String {
    match rule["protocol"].is_null() {
        true => "All ports".to_owned(),
        false => format!("{} {}", rule["protocol"].plain().to_uppercase(), rule["ports"].plain()),
    }
}

/// Some entries, each with its index. `uses` has an item for every entry of the policy.
fn rules_table(
    page: &Page,
    name: &str,
    rules: &[(usize, &Value)],
    uses: &[Value],
    may_edit: bool,
) -> Html {
    Table::new(name)
        .columns(&["Order", "Action", "Direction", "Peer", "Service", "Learned from", "Last used"])
        .columns(if may_edit { &["Edit"] } else { &[] })
        .empty("No learned or added rules", "The level and the default apply to all traffic.")
        .rows(rules, |(index, rule)| html! {
            td { (index + 1) }
            td { (ui::badge(if rule["action"] == "allow" { Tone::Good } else { Tone::Critical }, ui::label(rule["action"].text()))) }
            td { @for (direction, label) in DIRECTIONS { @if rule["direction"] == direction { (label) } } }
            td title=(rule["peer"].text()) { (policy::peer(rule["peer"].text())) }
            td {
                (service(rule))
                @if let Some(family) = rule["family"].as_str() { small { (family.replace("ip", "IP")) " only" } }
            }
            td {
                @if rule["support"].is_object() {
                    (["device", "site", "day"].map(|noun| ui::plural(rule["support"][format!("{noun}s")].number(), noun)).join(", "))
                } @else { (ui::or_dash("")) }
                @if let Some(why) = rule["review"].as_str() { small { (ui::badge(Tone::Medium, "Check")) " " (why) } }
            }
            td {
                @match uses.get(*index).map(|one| &one["last_used"]).filter(|at| at.is_string()) {
                    Some(at) => (ui::ago(page, at)),
                    None => span.muted { "Not seen" },
                }
            }
            @if may_edit { td { button.small name="rule" value=(index) data-confirm="Save a new revision without this rule?" { "Remove" } } }
        })
}

fn bindings(page: &Page, definition: &Value) -> Html {
    let sites = definition["bindings"]
        .members()
        .filter(|(site, _)| page.site().is_empty() || *site == page.site());
    Table::new("Peer addresses")
        .columns(&["Site", "Peer", "Addresses"])
        .empty("No addresses are set", "The simulation infers learned peers from each site's traffic, and lists them for you to check.")
        .rows(sites.flat_map(|(site, roles)| roles.members().map(move |role| (site, role))), |(site, (role, addresses))| html! {
            td { (page.site_title(site)) } td { (policy::peer(role)) } td.mono { (ui::or_dash(addresses.plain())) }
        })
}

fn rule_fields() -> Html {
    html! {
        div.fields {
            (Field::new("verdict", "Action").keywords(&["allow", "deny"]))
            (Field::new("direction", "Direction").select(DIRECTIONS))
            (Field::new("peer", "Peer").hint("An address or prefix, role:NAME, dns:NAME, internal, external or any.").required().text())
            (Field::new("protocol", "Protocol").value("tcp").placeholder("All").select([("tcp", "TCP"), ("udp", "UDP"), ("icmp", "Ping")]))
            (Field::new("ports", "Port or range").placeholder("All").text())
            (parts::reason().text())
        }
        button.primary { "Add as the first rule" }
    }
}

fn binding_fields(page: &Page, policy: &Value) -> Html {
    let is_by_network = !policy["networks"].items().is_empty();
    let peers = policy["definition"]["entries"].items().iter().map(|rule| rule["peer"].text());
    let roles: BTreeSet<_> = peers
        .filter(|peer| peer.starts_with("role:") || peer.starts_with("dns:"))
        .chain(["role:dns", "role:ntp"])
        .chain(["role:covered", "role:not-covered"].into_iter().filter(|_| is_by_network))
        .collect();
    html! {
        div.fields {
            (parts::one_site(page))
            (Field::new("peer", "Peer").select(roles.into_iter().map(|role| (role, policy::peer(role)))))
            (Field::new("addresses", "Addresses or prefixes").hint("These replace the current ones.").required().text())
            (parts::reason().text())
        }
        button.primary { "Save addresses" }
    }
}

pub(super) async fn edit(
    page: Page,
    Path((name, change)): Path<(String, String)>,
    form: Form,
) -> Reply {
    let revision = policy::revision(&form)?;
    let mut definition =
        page.get(policy::api(&name).with("revision", revision)).await?["definition"].clone();
    let mut rules = definition["entries"].items().to_vec();
    match (change.as_str(), form.get("rule").parse::<usize>()) {
        ("add", _) => {
            let mut rule = parts::filled(&form, &["direction", "peer", "protocol", "ports"]);
            rule["action"] = form.get("verdict").into();
            rules.insert(0, rule);
        }
        ("remove", Ok(index)) if index < rules.len() => drop(rules.remove(index)),
        ("bind", _) => {
            definition["bindings"][form.get("site")][form.get("peer")] =
                json!(parts::words(form.get("addresses")))
        }
        _ => return Err(Failure::invalid("The policy has no such rule. Reload the page.")),
    }
    definition["entries"] = rules.into();
    let request = json!({ "definition": definition, "expected_revision": revision, "reason": form.get("reason") });
    let saved = page.send("PUT", policy::api(&name), &request).await?;
    page.done(
        page.back(),
        &format!("Saved as revision {}. Simulate it before approval.", saved["revision"].number()),
    )
}
