//! The demo's staff. They have job titles for names.

use serde_json::json;

use crate::api::Client;
use crate::local::Node;

/// Those who act in the demo, each through a token of their own.
pub(super) struct Staff {
    pub(super) admin: Client,
    pub(super) analyst: Client,
    pub(super) biomed: Client,
    pub(super) network: Client,
}

impl Staff {
    pub(super) fn enter(node: &Node) -> anyhow::Result<Self> {
        let hire = |name: &str, mailbox: &str, role: &str, team: &str| -> anyhow::Result<Client> {
            let person = json!({"name": name, "address": format!("{mailbox}@hospital.example"), "role": role, "teams": [team]});
            node.client().post("/api/v1/people", &person)?;
            let credential =
                node.client().post("/api/v1/credentials", &json!({"name": name, "role": role}))?;
            Ok(node.client_with(credential["token"].as_str().map(str::to_owned)))
        };
        Ok(Self {
            admin: hire("IT lead", "it", "admin", "IT")?,
            analyst: hire("Security analyst", "security", "analyst", "Security desk")?,
            biomed: hire("Biomed lead", "biomed", "clinical-engineer", "Biomedical engineering")?,
            network: hire("Network lead", "network", "network-engineer", "Network desk")?,
        })
    }
}
