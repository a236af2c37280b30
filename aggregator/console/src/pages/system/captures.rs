//! The upload of a capture to `serve`.

use wardmesh_model::system::captures::{CaptureImport, CaptureStatus, CaptureSupport};

use crate::pages::parts;
use crate::prelude::*;

/// The form, if this node takes captures from the visitor.
pub(in crate::pages) async fn card(page: &Page) -> Result<Html, Failure> {
    if !page.may("POST", "/captures") {
        return Ok(html! {});
    }
    let support: Option<CaptureSupport> = page.optional(Link::api("/captures")).await?;
    let Some(support) = support.filter(|support| support.accepted) else { return Ok(html! {}) };
    let form = page.upload_form(page.link("/admin/captures"), html! {
        @if page.sites.data.len() > 1 { p { "Its devices appear at " (page.site_title(support.site.text())) "." } }
        (Field::new("file", "Capture file").hint("pcap or pcapng, up to 50 MiB. It may hold patient data, so it is deleted once it is read.").required().input("file"))
        button.primary { "Upload capture" }
    });
    Ok(ui::card("Read a capture", form))
}

pub(super) async fn import(page: Page, upload: Upload) -> Reply {
    let target = Link::api("/captures").with("site", page.site());
    let CaptureImport { status } = parts::import(&page, target, &upload).await?.read()?;
    let message = match status {
        CaptureStatus::Known => "This capture was imported before.",
        CaptureStatus::Running => {
            "The capture is being read. Its devices appear as they are found."
        }
        CaptureStatus::Imported => "Imported the capture.",
    };
    page.done(Link::console("/devices"), message)
}
