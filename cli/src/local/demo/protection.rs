//! The demo's segmentation policy and virtual patch.

use anyhow::Context;

use super::SITES;
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::{path, show};

const POLICY: &str = "pumps";
const HOME: &str = SITES[0].0;

/// Each draft with its simulation at all sites.
pub(super) struct Protection {
    policy: (Value, Value),
    patch: (Value, Value),
}

impl Protection {
    pub(super) fn propose(client: &Client) -> anyhow::Result<Self> {
        let simulated = |draft: Value| -> anyhow::Result<_> {
            let result = client.post(&path(&at(&draft, "/name"), "/simulate"), &json!({}))?;
            Ok((draft, result))
        };
        let advisory = at(&serde_json::from_str(super::ADVISORY)?, "/document/tracking/id");
        Ok(Self {
            policy: simulated(client.post(
                &path(POLICY, "/learn"),
                &json!({"class": "infusion-pump", "site": HOME, "level": "boundary"}),
            )?)?,
            patch: simulated(client.post("/api/v1/patches", &json!({"advisory": advisory}))?)?,
        })
    }

    pub(super) fn summary(&self) -> Value {
        let summary = |(draft, result): &(Value, Value)| {
            let sites = show::items(&result["sites"]).iter().map(|one| json!({"site": one["site"], "flows": one["flows"], "blocked": one["blocked"]}));
            json!({"name": draft["name"], "kind": draft["kind"], "sites": sites.collect::<Value>()})
        };
        json!([summary(&self.policy), summary(&self.patch)])
    }

    /// Commands to try.
    pub(super) fn commands(&self) -> [String; 3] {
        let (patch, site) = (at(&self.patch.0, "/name"), at(&self.patch.1, "/sites/0/site"));
        [
            format!("policies simulate {POLICY}"),
            format!("policies export {POLICY} --site {HOME} --format nftables"),
            format!("policies export {patch} --site {site} --format suricata"),
        ]
    }
}

/// Takes the pump policy through approval by two people to deployment, at every hospital but the last.
pub(super) fn deploy(staff: &super::people::Staff) -> anyhow::Result<()> {
    let revision = staff.network.get(&path(POLICY, ""), &[])?["revision"].clone();
    // Again, because the devices have their labels and networks by now.
    staff.network.post(&path(POLICY, "/simulate"), &json!({}))?;
    for (site, ..) in &SITES[..2] {
        let mut step = json!({"site": site, "revision": revision, "reason": "CHG0012290"});
        let mut approval = step.clone();
        approval["accept"] = json!(["short-history", "open-needs"]);
        for approver in [&staff.network, &staff.biomed] {
            approver.post(&path(POLICY, "/approve"), &approval).context("the demo's approval")?;
        }
        step["format"] = "nftables".into();
        staff.network.post(&path(POLICY, "/confirm"), &step).context("the demo's deployment")?;
    }
    Ok(())
}
