//! `/captures`: hands a capture file to the built-in sensor of `serve`.

use std::io::Write;
use std::path::Path;
use std::time::Duration;

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_common::atomic_file::{self, PRIVATE};
use wardmesh_model::system::captures::{CaptureImport, CaptureStatus, CaptureSupport};

use crate::http::body::Upload;
use crate::routes::prelude::*;

const POLL: Duration = Duration::from_millis(100);
const POLLS_MAX: usize = 200;

operations! {
    GET "/api/v1/captures" => get_capture_support: RUN, Cluster, Page, Seconds, Never, Bearer;
    POST "/api/v1/captures" => import_capture: RUN, Cluster, Page, Seconds, Never, Bearer;
}

/// Ask whether this node takes captures
#[describe(tag = "sensors",
    params(ReadParameters),
    responses((status = 200, body = CaptureSupport)))]
async fn get_capture_support(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let support = CaptureSupport { accepted: folder(&api).is_some(), site: own_site(&api) };
    Ok(fresh.one(api.view(&asked).applied(), support))
}

fn own_site(api: &Api) -> Option<String> {
    api.backend.machine().map(|machine| machine.status().site)
}

/// Reading an upload would interrupt a live capture.
fn folder(api: &Api) -> Option<&Path> {
    let is_capturing =
        api.backend.machine().is_some_and(|machine| !machine.status().capturing.is_empty());
    api.backend.capture_folder().filter(|_| !is_capturing)
}

/// Import a capture file
///
/// The built-in sensor reads it, and then deletes it.
#[describe(tag = "sensors",
    params(("site" = Option<String>, Query, description = "Refuse the capture unless this is the built-in sensor's site.")),
    request_body(description = "A pcap or pcapng file of at most 50 MiB.", content((String = "application/octet-stream"))),
    responses((status = 200, body = CaptureImport)))]
async fn import_capture(
    api: Api,
    asked: Asked,
    Upload(bytes): Upload,
) -> Result<Json<CaptureImport>, Problem> {
    let refusal = || {
        Problem::new(
            &kinds::REFUSED,
            "Only 'wardmesh serve' takes captures, and only while it captures on no interface.",
        )
        .hint("Run 'wardmesh sensor replay FILE' on a sensor.")
    };
    let wanted = asked.parameters().read::<SiteId>("site")?;
    if let Some((wanted, own)) =
        wanted.zip(own_site(&api)).filter(|(wanted, own)| wanted.as_str() != own)
    {
        let detail = format!(
            "This server reads captures only for its own site, {own}, and not for {wanted}."
        );
        return Err(Problem::new(&kinds::REFUSED, detail)
            .hint("Run 'wardmesh sensor replay FILE' on a sensor of that site."));
    }
    let name = HEXLOWER.encode(&Sha256::digest(&bytes)[..16]);
    let path = folder(&api).ok_or_else(refusal)?.join(&name).with_extension("pcap");
    let result = path.with_extension("result");
    if std::fs::metadata(&result).is_ok_and(|file| file.len() == 0) {
        return Ok(Json(CaptureImport { status: CaptureStatus::Known }));
    }
    api.note(&asked, "capture", format!("{name}, {} bytes", bytes.len())).await?;
    // An earlier failure is tried again.
    let _ = std::fs::remove_file(&result);
    let failed = |cause: std::io::Error| {
        Problem::new(&kinds::UNAVAILABLE, format!("The capture cannot be stored: {cause}."))
    };
    // The sensor never sees a partial file.
    let store = move || atomic_file::replace(&path, PRIVATE, |file| file.write_all(&bytes));
    aside(store).await?.map_err(failed)?;
    for _ in 0..POLLS_MAX {
        tokio::time::sleep(POLL).await;
        match std::fs::read_to_string(&result) {
            Ok(cause) if cause.is_empty() => {
                return Ok(Json(CaptureImport { status: CaptureStatus::Imported }));
            }
            Ok(cause) => {
                return Err(Problem::new(
                    &kinds::INVALID_BODY,
                    format!("The capture was not read in full: {cause}."),
                ));
            }
            Err(_) => {}
        }
    }
    Ok(Json(CaptureImport { status: CaptureStatus::Running }))
}
