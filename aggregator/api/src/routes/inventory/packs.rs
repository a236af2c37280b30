//! `/packs`: fingerprint packs that extend the built-in classification knowledge.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_domain::state::inventory::facts::is_recorded;
use wardmesh_domain::state::resources::packs::Pack;
use wardmesh_inventory::classify::{ImportedPack, Knowledge};
use wardmesh_inventory::profiling::{differences, reclassified};
use wardmesh_model::inventory::packs::{
    PackPreview, PackResult, PackSummary, PackView, Reclassification,
};

use crate::http::body::PackText;
use crate::http::openapi::IntoParams;
use crate::query::long_reads::visible_devices;
use crate::routes::prelude::*;

/// A dry run lists the changes of this many devices and counts the rest.
const LISTED_MAX: usize = 1_000;

/// How long a dry run examines devices.
const PREVIEW_TIME: Duration = Duration::from_secs(5);

operations! {
    GET "/api/v1/packs" => list_packs: SEE, Sites, Page, Seconds, List, Bearer;
    PUT "/api/v1/packs/{name}" => import_pack: RUN, Tenant, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/packs/{name}" => remove_pack: RUN, Tenant, Page, Seconds, Never, Bearer;
}

fn pack_summary(pack: &ImportedPack) -> PackSummary {
    let unrecorded = pack.keys().into_iter().filter(|key| !is_recorded(key));
    let unrecorded = unrecorded
        .map(|key| format!("'{key}' is not recorded for devices, so no rule can match it"));
    PackSummary {
        name: pack.name().to_owned(),
        format: Some(pack.format().to_owned()),
        rules: pack.rules(),
        examples: pack.examples(),
        warnings: pack.warnings().iter().cloned().chain(unrecorded).collect(),
    }
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
struct DryRun {
    /// Report the devices that would be reclassified, without changing anything.
    dry_run: Option<bool>,
}

impl DryRun {
    /// Reads the parameter. A dry run first waits until this node is current.
    async fn is_asked(api: &Api, asked: &Asked) -> Result<bool, Problem> {
        let parameters = asked.parameters();
        let is_asked = Self { dry_run: parameters.read("dry_run")? }.dry_run == Some(true);
        if is_asked {
            api.freshen(asked, Consistency::Leader).await?;
        }
        Ok(is_asked)
    }
}

/// List imported fingerprint packs
///
/// Sorted by name.
#[describe(tag = "devices",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<PackView>)))]
async fn list_packs(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let compiled = api.packs(&asked).await?;
    let taken = paging.take(
        compiled.packs.iter(),
        |(row, _)| row.pack.name.as_bytes().to_vec(),
        |(row, result)| PackView {
            summary: match result {
                Ok(pack) => pack_summary(pack),
                Err(cause) => PackSummary {
                    name: row.pack.name.clone(),
                    warnings: vec![cause.to_string()],
                    ..PackSummary::default()
                },
            },
            bytes: row.pack.text.len(),
            by: row.by.clone(),
            at: time(row.at),
        },
    )?;
    let meta = fresh.meta(&api.view(&asked));
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, None, None), meta))
}

/// Import or replace a fingerprint pack
///
/// Known devices are reclassified in the background. Requires apply version 2.
#[describe(tag = "devices",
    request_body(description = "A TOML pack or a Recog XML file in UTF-8, at most 1 MiB.",
        content((String = "application/toml"), (String = "application/xml"))),
    params(("name" = String, Path,
        description = "Pack name: up to 80 letters, digits, `-`, `_` or `.`."), DryRun),
    responses((status = 200, body = PackResult)))]
async fn import_pack(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    PackText(text): PackText,
) -> Reply {
    let dry_run = DryRun::is_asked(&api, &asked).await?;
    let pack = Pack::new(name.clone(), text).map_err(|cause| Problem::parameter("name", cause))?;
    let permit = api.scanner()?;
    let (compiled, pack) = aside(move || {
        let _permit = permit;
        (ImportedPack::compile(&pack.name, &pack.text), pack)
    })
    .await?;
    let compiled =
        compiled.map_err(|cause| Problem::new(&kinds::INVALID_BODY, cause.to_string()))?;
    let (summary, intent) = (Some(pack_summary(&compiled)), Intent::ImportPack(pack));
    if !dry_run {
        return commit(&api, &asked, (&name, intent), summary).await;
    }
    api.check_version(&asked, intent)?;
    let knowledge = api.packs(&asked).await?.knowledge.clone().with(Arc::new(compiled));
    let knowledge = knowledge.map_err(|cause| Problem::new(&kinds::REFUSED, cause.to_string()))?;
    preview(api, asked, knowledge, summary).await
}

/// Remove a fingerprint pack
///
/// Known devices are reclassified in the background.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Pack name."), DryRun),
    responses((status = 200, body = PackResult)))]
async fn remove_pack(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    if !DryRun::is_asked(&api, &asked).await? {
        return commit(&api, &asked, (&name, Intent::RemovePack(name.clone())), None).await;
    }
    let knowledge = api.packs(&asked).await?.without(&name);
    preview(api, asked, knowledge.ok_or_else(|| Problem::no_such("pack", &name))?, None).await
}

async fn commit(
    api: &Api,
    asked: &Asked,
    (name, intent): (&str, Intent),
    pack: Option<PackSummary>,
) -> Reply {
    let (receipt, index) = api.decide(asked, String::new(), intent).await?;
    decided(receipt, "pack", name)?;
    Ok(applied_at(index, Json(PackResult { pack, preview: None }).into_response()))
}

async fn preview(api: Api, asked: Asked, knowledge: Knowledge, pack: Option<PackSummary>) -> Reply {
    let (permit, current) = (api.scanner()?, api.packs(&asked).await?);
    let preview = aside(move || {
        let (_permit, started, mut preview) = (permit, Instant::now(), PackPreview::default());
        for device in visible_devices(&api, &asked.principal) {
            if started.elapsed() > PREVIEW_TIME {
                return preview;
            }
            // The committed answers may lag behind the current packs.
            let [old, new] =
                [&current.knowledge, &knowledge].map(|with| reclassified(with, (*device).clone()));
            let changes = differences(&old, &new);
            preview.examined += 1;
            preview.changed += usize::from(!changes.is_empty());
            if preview.changed <= LISTED_MAX {
                preview.listed = preview.changed;
                preview.changes.extend(changes.into_iter().map(|(field, before, after)| {
                    Reclassification { device: device.id, field: field.to_owned(), before, after }
                }));
            }
        }
        PackPreview { complete: true, ..preview }
    });
    Ok(Json(PackResult { pack, preview: Some(preview.await?) }).into_response())
}
