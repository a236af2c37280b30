//! The demo's staff. They have job titles for names.

use serde_json::json;

use crate::api::Client;
use crate::local::Mesh;

/// Those who act in the demo, each through a token of their own.
pub(super) struct Staff {
    pub(super) admin: Client,
    pub(super) analyst: Client,
    pub(super) biomed: Client,
    pub(super) network: Client,
}

impl Staff {
    pub(super) fn enter(mesh: &Mesh) -> anyhow::Result<Self> {
        let node = &mesh.nodes()[0];
        let hire = |name: &str, mailbox: &str, role: &str, team: &str| -> anyhow::Result<Client> {
            // Two approvers whose tokens have one issuer may be one person.
            let other = mesh.admin_token.clone().filter(|_| role == "clinical-engineer");
            let issuer = other.map_or_else(|| node.client(), |token| node.client_with(Some(token)));
            let person = json!({"name": name, "address": format!("{mailbox}@hospital.example"), "role": role, "teams": [team]});
            node.client().post("/api/v1/people", &person)?;
            let credential =
                issuer.post("/api/v1/credentials", &json!({"name": name, "role": role}))?;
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
