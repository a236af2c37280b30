//! The first step of segmentation: one policy for a site's clinical networks.

use wardmesh_model::inventory::networks::NetworkView;
use wardmesh_model::segmentation::policies::{CoveredNetworks, PolicyView};
use wardmesh_model::sets::PolicyLevel;

use super::{levels, policy};
use crate::pages::parts;
use crate::prelude::*;

pub(in crate::pages) const TITLE: &str = "Contain your clinical networks";

/// A site's clinical networks, and the policy that covers some of its networks already.
struct Choice<'a> {
    site: &'a str,
    networks: Vec<&'a NetworkView>,
    policy: Option<&'a PolicyView>,
}

/// The networks and exceptions of a policy at a site.
fn covered_at<'a>(policy: &'a PolicyView, site: &str) -> Option<&'a CoveredNetworks> {
    policy.networks.iter().find(|one| one.site == site)
}

impl Choice<'_> {
    fn form(&self, page: &Page) -> Html {
        let covered = self.policy.and_then(|one| covered_at(one, self.site));
        let prefixes = covered.map_or(&[][..], |one| &one.prefixes);
        let is_listed = |prefix: &str| self.networks.iter().any(|one| one.prefix == prefix);
        let name =
            self.policy.map_or_else(|| format!("wards-{}", self.site), |one| one.name.clone());
        let level = self.policy.map_or("contain", |one| one.level.map_or("", PolicyLevel::as_str));
        let exceptions = covered.map_or_default(|one| one.except.join(", "));
        page.form(Link::console("/segmentation/networks"), html! {
            (ui::hidden("name", name))
            (ui::hidden("site", self.site))
            fieldset.choices {
                legend { "Networks at " (page.site_title(&self.site)) }
                @for one in &self.networks {
                    @let prefix = &one.prefix;
                    @let label = format!("{} {prefix}", one.name.text());
                    (Field::new("network", label.trim()).value(prefix).checkbox(covered.is_none() || prefixes.contains(prefix)))
                }
                @for prefix in prefixes.iter().filter(|one| !is_listed(one)) {
                    (Field::new("network", prefix).value(prefix).checkbox(true))
                }
            }
            div.fields {
                (Field::new("except", "Except").value(&exceptions).hint("Fixed addresses of ward computers. They stay unprotected.").text())
                (Field::new("level", "Level").value(level).hint("Keep a ward with computers at Contain.").select(levels::CHOICES[..2].iter().copied()))
            }
            button.primary { "Learn and simulate" }
        })
    }
}

pub(super) async fn card(page: &Page) -> Result<Html, Failure> {
    let (networks, policies) = futures::try_join!(
        page.all::<NetworkView>(Link::api("/networks").with("site", page.site())),
        page.all::<PolicyView>(Link::api("/policies")),
    )?;
    let sites = page.sites.data.iter().filter(|site| parts::in_view(page, &[&site.id]));
    let choices = sites.map(|site| {
        let site = site.id.as_str();
        let is_clinical =
            |one: &&NetworkView| one.site.as_str() == site && one.zone.text() == "clinical";
        Choice {
            site,
            networks: networks.data.iter().filter(is_clinical).collect(),
            policy: policies.data.iter().find(|one| covered_at(one, site).is_some()),
        }
    });
    let choices: Vec<_> =
        choices.filter(|one| !one.networks.is_empty() || one.policy.is_some()).collect();
    let next = choices.iter().position(|one| one.policy.is_none());
    Ok(ui::card(
        TITLE,
        html! {
            p.muted { "One policy closes the usual paths of ransomware for every host in these networks. Its rules also hold for devices that are unidentified, change address or arrive later." }
            @if choices.is_empty() {
                p { "No network has the zone Clinical yet. " a href=(page.link("/coverage/questions")) { "Answer the questions about your networks" } }
            }
            @for (index, choice) in choices.iter().enumerate() {
                @if next == Some(index) { (choice.form(page)) }
                @else {
                    @let verb = if choice.policy.is_some() { "Change" } else { "Contain" };
                    details { summary { (verb) " the networks at " (page.site_title(&choice.site)) } (choice.form(page)) }
                }
            }
        },
    ))
}

/// Learns and simulates, and leads to the approval.
pub(super) async fn learn(page: Page, form: Form) -> Reply {
    let name = parts::name(&form)?;
    let site = form.get("site");
    if form.all("network").is_empty() {
        return Err(Failure::invalid("Tick at least one network."));
    }
    let mut request = parts::filled(&form, &["site", "level"]);
    request["networks"] = json!(form.all("network"));
    request["except"] = json!(parts::words(form.get("except")));
    let draft: PolicyView =
        page.send("POST", policy::api(name).join("learn"), &request).await?.read()?;
    let trial = json!({ "site": site, "revision": draft.revision });
    page.send("POST", policy::api(name).join("simulate"), &trial).await?;
    let approval = Link::console("/policies").join(name).join("approve").with("site", site);
    page.done(approval, "Learned and simulated. Nothing is blocked yet.")
}
