//! Documents through the view: the only place that applies a caller's sites to them.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::LatestBackup;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::documents::{Batch, Change};
use wardmesh_domain::state::testkit::site;

use super::fake::{Client, fake};
use crate::Api;
use crate::access::principal::Principal;

fn put(key: &str, sites: &[&str]) -> Change {
    let value = LatestBackup { at: Timestamp::EPOCH, bytes: 1, index: 2 };
    Change::put(key, sites.iter().map(|name| site(name)).collect(), &value)
}

#[tokio::test]
async fn a_caller_reads_and_changes_only_documents_within_its_sites() {
    let (_, node) = Client::of(fake());
    let (api, admin) = (Api::new(node), Principal::admin("admin"));
    let north = Principal { sites: Some(vec![site("north")]), ..admin.clone() };
    let write = async |author: &Principal, intent: Intent| {
        api.agree(author, intent.into_action(author.tenant.clone())).await.unwrap().0
    };
    let all = [("all", &[][..]), ("both", &["north", "south"]), ("own", &["north"])];
    write(&admin, admin.write_documents(all.map(|(key, sites)| put(key, sites)).into())).await;
    let keys = |reader: &Principal| -> Vec<_> {
        let view = api.view_of(reader);
        view.documents::<LatestBackup>().map(|one| one.unwrap().row.key.clone()).collect()
    };
    assert_eq!(keys(&admin), ["all", "both", "own"]);
    assert_eq!(keys(&north), ["own"]);
    assert_eq!(keys(&Principal::system("other".parse().unwrap())), [""; 0]);
    assert!(api.view_of(&north).document::<LatestBackup>("both").unwrap().is_none());

    let taken = vec![put("both", &["north"])];
    let unscoped = Intent::WriteDocuments(Batch::new(None, taken.clone()));
    for intent in [north.write_documents(taken), unscoped] {
        assert_eq!(write(&north, intent).await, Receipt::NotFound);
    }
    let own = north.write_documents(vec![put("own", &["north"])]);
    assert!(matches!(write(&north, own).await, Receipt::Updated { .. }));
    assert_eq!(keys(&north), ["own"]);
}
