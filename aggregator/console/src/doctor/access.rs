//! Checks of access control: the stricter settings that are off, and each node's key for local accounts.

use wardmesh_common::doctor::Finding;
use wardmesh_common::doctor::Say;

use super::Read;
use super::at;
use super::checked;

const PATH: &str = "/api/v1/access";

pub(super) fn recommend(read: Read<'_>, say: Say<'_>) {
    let Some(access) = checked("access", read(PATH, false), say) else { return };
    for one in access["recommendations"].as_array().into_iter().flatten() {
        say(Finding::doubtful(
            "access",
            at(one, "/risk"),
            format!(
                "set {}; see docs/administer/access.md#recommended-settings",
                at(one, "/setting")
            ),
        ));
    }
}

/// `recommend` reports a node that cannot be asked.
pub(super) fn check_key(node: &str, read: Read<'_>, say: Say<'_>) {
    if let Some(count @ 1..) =
        read(PATH, false).ok().and_then(|access| access["unreadable_accounts"].as_u64())
    {
        let says = format!(
            "its account key is missing or differs, so {count} of the local accounts cannot sign in there"
        );
        let fix = "give every node the same http.account_key; if the key is lost, run 'wardmesh people reset' for each";
        say(Finding::bad("accounts", says, fix).of(node));
    }
}
