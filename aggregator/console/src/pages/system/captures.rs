//! The upload of a capture to `serve`.

use crate::pages::parts;
use crate::prelude::*;

/// The form, if this node takes captures from the visitor.
pub(in crate::pages) async fn card(page: &Page) -> Result<Html, Failure> {
    if !page.may("POST", "/captures") {
        return Ok(html! {});
    }
    let support = page.optional(Link::api("/captures")).await?;
    let is_offered = support["accepted"].flag();
    let form = page.upload_form(page.link("/admin/captures"), html! {
        @if page.sites.items().len() > 1 { p { "Its devices appear at " (page.site_title(support["site"].text())) "." } }
        (Field::new("file", "Capture file").hint("pcap or pcapng, up to 50 MiB. It may hold patient data, so it is deleted once it is read.").required().input("file"))
        button.primary { "Upload capture" }
    });
    Ok(html! { @if is_offered { (ui::card("Read a capture", form)) } })
}

pub(super) async fn import(page: Page, upload: Upload) -> Reply {
    let message =
        match parts::import(&page, Link::api("/captures").with("site", page.site()), &upload)
            .await?["status"]
            .text()
        {
            "known" => "This capture was imported before.",
            "running" => "The capture is being read. Its devices appear as they are found.",
            _ => "Imported the capture.",
        };
    page.done(Link::console("/devices"), message)
}
