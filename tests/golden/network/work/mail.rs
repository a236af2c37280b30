//! Mail about a flaw agrees with the action for it.

use wardmesh_common::id::TenantId;
use wardmesh_connectors::sinks::exposures::{Current, differences};
use wardmesh_vulnerabilities::exposures::Catalogue;

use super::*;
use crate::network::mailbox::{Mailbox, subject};

#[test]
fn mail_about_a_flaw_has_the_urgency_and_the_version_of_its_action() {
    let mut group = Group::new();
    let mut mailbox = Mailbox::of(&group.cluster, json!({"topics": ["exposures"]}));
    // A second flaw, with a later fix.
    let text = include_str!("../../../../cli/demo/pump-advisory.json");
    let later = text.replace(ADVISORY, "FICTIONAL-26-009").replace("2.5.0", "2.6.0");
    group.cluster.post("advisories/import", &serde_json::from_str(&later).unwrap());

    let tenant = TenantId::default_tenant();
    let offline = &mut group.cluster.offline;
    let catalogue = Catalogue::of(&offline.state().published(), &tenant);
    for delta in differences(|| offline.state(), &catalogue, &tenant, &Current::default()) {
        offline.apply(Intent::AnnounceExposures(delta).into_action(tenant.clone()));
    }
    let action = &group.cluster.list("risks/actions?findings=false&sort=urgency")[0];
    let urgency = action["urgency"].as_str().unwrap();
    assert!(action.to_string().contains("2.6.0"), "{action}");
    let mail = mailbox.fetch(&group.cluster);
    assert!(!mail.is_empty());
    for one in &mail {
        assert!(subject(one).contains(&format!("[{}]", urgency.to_uppercase())), "{one}");
        assert!(one.contains(&format!("Urgency: {urgency}, within ")), "{one}");
        assert!(one.contains("to 2.6.0") && !one.contains("to version 2.5.0"), "{one}");
    }
}
