//! Checks of access control: the stricter settings that are off, and each node's key for local accounts.

use wardmesh_common::doctor::{Finding, Say};
use wardmesh_model::access::settings::{AccessView, Recommendation};

use super::{Read, get, readable};

const PATH: &str = "/api/v1/access";

pub(super) fn recommend(read: Read<'_>, say: Say<'_>) {
    let Some(access) = get::<AccessView>(read, "access", PATH, say) else { return };
    for Recommendation { setting, risk } in access.recommendations {
        let fix = format!("set {setting}; see docs/administer/access.md#recommended-settings");
        say(Finding::doubtful("access", risk, fix));
    }
}

/// `recommend` reports a node that cannot be asked.
pub(super) fn check_key(node: &str, read: Read<'_>, say: Say<'_>) {
    let Ok(answer) = read(PATH, false) else { return };
    let access = readable("accounts", &answer, &mut |finding| say(finding.of(node)));
    if let Some(AccessView { unreadable_accounts: count @ 1.., .. }) = access {
        let says = format!(
            "its account key is missing or differs, so {count} of the local accounts cannot sign in there"
        );
        let fix = "give every node the same http.account_key; if the key is lost, run 'wardmesh people reset' for each";
        say(Finding::bad("accounts", says, fix).of(node));
    }
}
