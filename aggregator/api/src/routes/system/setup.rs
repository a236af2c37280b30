//! `/setup`: the skipped steps of the set-up checklist, and the machine of `serve`.

use wardmesh_domain::documents::SkippedSteps;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_model::system::setup::{MachineChange, MachineStatus, Setup, SetupSkips};

use crate::routes::prelude::*;

const STEPS: [&str; 15] = [
    "site",
    "traffic",
    "networks",
    "feeds",
    "equipment",
    "look-alikes",
    "scanners",
    "mail",
    "network",
    "certificate",
    "people",
    "backups",
    "recovery",
    "access",
    "contain",
];

operations! {
    GET "/api/v1/setup" => get_setup: RULE, Tenant, Page, Seconds, Never, Bearer;
    PUT "/api/v1/setup" => skip_setup_steps: RULE, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/setup/machine" => change_machine: RULE, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/setup/backup-key" => download_backup_key: RULE, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/setup/recovery-file" => download_recovery_file: RULE, Cluster, Page, Seconds, Never, Bearer;
}

/// Get the state of the set-up
#[describe(tag = "cluster",
    params(ReadParameters), responses((status = 200, body = Setup)))]
async fn get_setup(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let machine = api.backend.machine().filter(|_| asked.principal.runs_the_cluster());
    let machine = aside(move || machine.map(|machine| machine.status())).await?;
    let view = api.view(&asked);
    let skipped =
        view.document::<SkippedSteps>(SkippedSteps::KEY)?.map(|stored| stored.value.steps);
    Ok(fresh.one(view.applied(), Setup { skipped: skipped.unwrap_or_default(), machine }))
}

/// Set the skipped steps of the set-up
#[describe(tag = "cluster",
    request_body = SetupSkips, responses((status = 204, description = "The steps are stored.")))]
async fn skip_setup_steps(
    api: Api,
    asked: Asked,
    Body(SetupSkips { skipped }): Body<SetupSkips>,
) -> Reply {
    if let Some(other) = skipped.iter().find(|step| !STEPS.contains(&step.as_str())) {
        return Err(Problem::field(
            "/skipped",
            format!("'{other:.40}' is not one of {}", STEPS.join(", ")),
        ));
    }
    let stored = SkippedSteps {
        steps: STEPS.map(str::to_owned).into_iter().filter(|step| skipped.contains(step)).collect(),
    };
    let intent =
        asked.principal.write_documents(vec![Change::put(SkippedSteps::KEY, Vec::new(), &stored)]);
    commit(&api, &asked, "", intent, ("set-up", String::new())).await
}

/// Change a setting or a secret of serve
///
/// Applies to the node that serves the request. A secret is written to a file there, and to no log.
/// A change is tested before it is stored, and its outcome is audited.
#[describe(tag = "cluster",
    request_body = MachineChange, responses((status = 200, body = MachineStatus)))]
async fn change_machine(
    api: Api,
    asked: Asked,
    Body(change): Body<MachineChange>,
) -> Result<Json<MachineStatus>, Problem> {
    Ok(Json(api.change_machine(&asked, change).await?))
}

/// Download the private key that serve made for its backups
///
/// Needs a console session with a second factor. Returns 409 after the change `backup_key_saved`.
#[describe(tag = "cluster",
    responses((status = 200, content((Vec<u8> = "application/octet-stream")))))]
async fn download_backup_key(api: Api, asked: Asked) -> Reply {
    Ok(api.download_backup_key(&asked).await?.into_bytes().into_response())
}

/// Download the encrypted recovery file of serve
///
/// Needs a console session with a second factor, and raises the finding `recovery-file-access`.
#[describe(tag = "cluster",
    responses((status = 200, content((Vec<u8> = "application/octet-stream")))))]
async fn download_recovery_file(api: Api, asked: Asked) -> Reply {
    Ok(api.download_recovery_file(&asked).await?.into_response())
}
