//! Reviewing and editing a policy's rules and role bindings.

use std::collections::BTreeMap;

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::blocked::RuleUse;
use wardmesh_model::segmentation::policies::review::SiteReview;
use wardmesh_model::sets::{Direction, PolicyEntry, PolicyLevel, PolicyPeer, RuleAction};

use super::{picture, policy};
use crate::pages::parts;
use crate::prelude::*;

const LEVEL_ROLES: [&str; 6] =
    ["care", "care-peers", "multicast", "office-zones", "own-servers", "proxies"];

pub(super) async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let policy: PolicyView = page.get(policy::api(&name)).await?;
    let may_edit = page.may("PUT", "/policies/{name}");
    let source = policy::api(&name).join("rules").with("revision", policy.revision);
    let uses: List<RuleUse> =
        page.all(source.with("site", page.site()).with("max_age", "10m")).await?;
    let (own, of_level): (Vec<_>, Vec<_>) = policy::entries(&policy)
        .iter()
        .enumerate()
        .partition(|(_, rule)| !is_of_level(&policy, rule));
    let effect = effect(&page, &policy).await?;
    let table = |name, rules: &[_]| rules_table(&page, name, rules, &uses.data, may_edit);
    let form = |change, body| {
        policy::form(&page, &policy, policy::link(&page, &policy, "edit").join(change), body)
    };
    policy::render(
        &page,
        &policy,
        "review",
        html! {
            (parts::warnings(&page, "Check before you continue", &page.all_prose(&policy.warnings)))
            (effect)
            (ui::card("Rules", html! {
                p {
                    "The first matching rule decides, " @if !of_level.is_empty() { "including those of the level, " } "and "
                    strong { "all other traffic is " @if policy::allows_the_rest(&policy) { "allowed" } @else { "denied" } }
                    ". DHCP, the site's DNS and time servers, central stations and its do-not-block list always pass."
                }
                (form("remove", table("Rules", &own)))
                p.muted { small { "Last used · " } (parts::computed(&page, &uses.meta)) }
            }))
            @if !of_level.is_empty() {
                (ui::disclosure(&format!("{} of the level", ui::plural(of_level.len(), "more rule")), form("remove", table("Rules of the level", &of_level))))
            }
            div.grid {
                (ui::card("Peer addresses", bindings(&page, &policy)))
                @if !policy.not_covered.is_empty() { (ui::card("What these rules do not stop", parts::bullets(&page, &page.all_prose(&policy.not_covered)))) }
            }
            @if may_edit {
                (ui::disclosure("Add a rule", form("add", rule_fields())))
                (ui::disclosure("Set a peer's addresses at a site", form("bind", binding_fields(&page, &policy))))
            }
        },
    )
}

/// The reach table of the chosen site, or else of the first one with addresses in the policy.
async fn effect(page: &Page, policy: &PolicyView) -> Result<Html, Failure> {
    let bound = policy.definition.iter().flat_map(|one| one.bindings.keys()).map(String::as_str);
    let simulated = policy.sites.iter().map(|one| one.site.as_str());
    let mut sites = [page.site()]
        .into_iter()
        .chain(simulated)
        .chain(bound)
        .chain(page.site_options().map(|(id, _)| id));
    let Some(site) = sites.find(|site| !site.is_empty()).filter(|_| policy.level.is_some()) else {
        return Ok(html! {});
    };
    let source = policy::api(&policy.name).join("review").with("revision", policy.revision);
    let review: Option<SiteReview> = page.optional(source.with("site", site)).await?;
    Ok(
        html! { @if let Some(review) = review.filter(|one| one.devices > 0) { (picture::card(page, policy, &review)) } },
    )
}

/// Whether a level wrote an entry, and not learning or a person.
pub(super) fn is_of_level(policy: &PolicyView, rule: &PolicyEntry) -> bool {
    if matches!(policy.level, None | Some(PolicyLevel::Services)) {
        return false;
    }
    rule.support.is_none()
        && rule.review.is_none()
        && match &rule.peer {
            PolicyPeer::Role(name) => {
                LEVEL_ROLES.contains(&name.as_str()) || name.starts_with("networks-of-")
            }
            PolicyPeer::Any => rule.action == RuleAction::Deny,
            PolicyPeer::Internal => rule.protocol.is_none(),
            _ => false,
        }
}

/// `TCP 445`, or `All ports`.
pub(super) fn service(rule: &PolicyEntry) -> String {
    let Some(protocol) = rule.protocol else { return "All ports".to_owned() };
    let ports = rule.ports.map_or_default(|ports| ports.to_string());
    format!("{} {ports}", protocol.to_string().to_uppercase())
}

const fn direction_label(direction: Direction) -> &'static str {
    match direction {
        Direction::Outbound => "Device connects to peer",
        Direction::Inbound => "Peer connects to device",
    }
}

/// Some entries, each with its index. `uses` has an item for every entry of the policy.
fn rules_table(
    page: &Page,
    name: &str,
    rules: &[(usize, &PolicyEntry)],
    uses: &[RuleUse],
    may_edit: bool,
) -> Html {
    Table::new(name)
        .columns(&["Order", "Action", "Direction", "Peer", "Service", "Learned from", "Last used"])
        .columns(if may_edit { &["Edit"] } else { &[] })
        .empty("No learned or added rules", "The level and the default apply to all traffic.")
        .rows(rules, |(index, rule)| html! {
            td { (index + 1) }
            td { (ui::badge(if rule.action == RuleAction::Allow { Tone::Good } else { Tone::Critical }, ui::label(&rule.action.to_string()))) }
            td { (direction_label(rule.direction)) }
            td title=(rule.peer) { (policy::peer(&rule.peer)) }
            td {
                (service(rule))
                @if let Some(family) = rule.family { small { (family.to_string().replace("ip", "IP")) " only" } }
            }
            td {
                @if let Some(support) = rule.support {
                    (ui::plural(support.devices, "device")) ", " (ui::plural(support.sites, "site")) ", " (ui::plural(support.days, "day"))
                } @else { (ui::or_dash("")) }
                @if let Some(why) = &rule.review { small { (ui::badge(Tone::Medium, "Check")) " " (why) } }
            }
            td {
                @match uses.get(*index).and_then(|one| one.last_used) {
                    Some(at) => (ui::ago(page, at)),
                    None => span.muted { "Not seen" },
                }
            }
            @if may_edit { td { button.small name="rule" value=(index) data-confirm="Save a new revision without this rule?" { "Remove" } } }
        })
}

fn bindings(page: &Page, policy: &PolicyView) -> Html {
    let sites = policy
        .definition
        .iter()
        .flat_map(|definition| &definition.bindings)
        .filter(|(site, _)| page.site().is_empty() || *site == page.site());
    Table::new("Peer addresses")
        .columns(&["Site", "Peer", "Addresses"])
        .empty("No addresses are set", "The simulation infers learned peers from each site's traffic, and lists them for you to check.")
        .rows(sites.flat_map(|(site, roles)| policy::bound_peers(roles).into_iter().map(move |role| (site, role))), |(site, (role, addresses))| html! {
            td { (page.site_title(site)) } td { (policy::peer(role)) } td.mono { (ui::or_dash(addresses)) }
        })
}

fn rule_fields() -> Html {
    html! {
        div.fields {
            (Field::new("verdict", "Action").keywords(&["allow", "deny"]))
            (Field::new("direction", "Direction").select(Direction::BOTH.map(|one| (one.to_string(), direction_label(one)))))
            (Field::new("peer", "Peer").hint("An address or prefix, role:NAME, dns:NAME, internal, external or any.").required().text())
            (Field::new("protocol", "Protocol").value("tcp").placeholder("All").select([("tcp", "TCP"), ("udp", "UDP"), ("icmp", "Ping")]))
            (Field::new("ports", "Port or range").placeholder("All").text())
            (parts::reason().text())
        }
        button.primary { "Add as the first rule" }
    }
}

fn binding_fields(page: &Page, policy: &PolicyView) -> Html {
    let is_by_network = !policy.networks.is_empty();
    let bindable =
        policy::entries(policy).iter().map(|rule| &rule.peer).filter(|peer| peer.is_bindable());
    let of_site = ["dns", "ntp"].map(PolicyPeer::role);
    let of_networks = ["covered", "not-covered"].map(PolicyPeer::role);
    let roles: BTreeMap<_, _> = bindable
        .chain(&of_site)
        .chain(of_networks.iter().filter(|_| is_by_network))
        .map(|peer| (peer.to_string(), policy::peer(peer)))
        .collect();
    html! {
        div.fields {
            (parts::one_site(page))
            (Field::new("peer", "Peer").select(roles))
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
    let policy: PolicyView = page.get(policy::api(&name).with("revision", revision)).await?;
    // The form's text goes into the request unparsed, because the API checks it.
    let mut definition = json!(policy.definition);
    let mut rules: Vec<_> = policy::entries(&policy).iter().map(|rule| json!(rule)).collect();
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
    let saved: PolicyView = page.send("PUT", policy::api(&name), &request).await?.read()?;
    page.done(
        page.back(),
        &format!("Saved as revision {}. Simulate it before approval.", saved.revision),
    )
}
