//! A policy as rules for a firewall, switch or IPS.

use axum::body::{Body, Bytes, to_bytes};
use wardmesh_model::segmentation::policies::PolicyView;

use super::policy;
use crate::pages::parts;
use crate::prelude::*;

/// The formats that no listing of the equipment shows with a stamp.
pub(super) const WITHOUT_STAMP: [&str; 4] = ["radius-dacl", "ise-dacl", "edl", "mud"];

/// API name, label and file extension.
pub(super) const FORMATS: [(&str, &str, &str); 9] = [
    ("nftables", "nftables", "nft"),
    ("suricata", "Suricata rules", "rules"),
    ("cisco-acl", "Cisco ACL", "acl"),
    ("radius-dacl", "RADIUS downloadable ACL", "dacl"),
    ("ise-dacl", "Cisco ISE downloadable ACL", "txt"),
    ("aerleon", "Aerleon for routers", "yaml"),
    ("aerleon-stateful", "Aerleon for Palo Alto and Aruba", "yaml"),
    ("edl", "External dynamic list", "txt"),
    ("mud", "MUD (RFC 8520)", "json"),
];

const PREVIEW_BYTES_MAX: usize = 64 << 10;

async fn rules(page: &Page, name: &str, revision: &str, is_header: bool) -> Result<Body, Failure> {
    let source = page
        .forward(policy::api(name).join("export"), &["site", "format", "enforce", "precede"])
        .with("revision", revision)
        .with("header", if is_header { "true" } else { "" });
    let source = parts::words(page.query("network"))
        .into_iter()
        .fold(source, |link, prefix| link.and("network", prefix));
    Ok(page.call("GET", &source, &[], Bytes::new()).await?.into_body())
}

pub(super) async fn show(page: Page, Path(name): Path<String>) -> Reply {
    let policy: PolicyView = page.get(policy::api(&name)).await?;
    let result = match page.query("format") {
        "" => html! {},
        _ => preview(&page, &policy)
            .await
            .unwrap_or_else(|failure| policy::failure("The rules cannot be exported", &failure)),
    };
    let field = |name, label| Field::new(name, label).value(page.query(name));
    let mode = match page.query("enforce") {
        "" if policy::exportable(&page, &policy).is_some() => "true",
        chosen => chosen,
    };
    policy::render(
        &page,
        &policy,
        "export",
        html! {
            (ui::card("Rules for your firewall, switch or IPS", html! {
                form.filters action=(page.here().path()) {
                    (parts::one_site(&page))
                    (field("format", "Format").select(FORMATS.map(|(name, label, _)| (name, label))))
                    (field("enforce", "Mode").value(mode).select([("false", "Monitor only"), ("true", "Enforce (needs approval)")]))
                    (field("network", "Only these networks").placeholder("The whole site").text())
                    (Field::new("precede", "Cisco ACL: before my own entries").checkbox(page.query("precede") == "true"))
                    button.primary { "Generate rules" }
                }
            }))
            (result)
        },
    )
}

async fn preview(page: &Page, policy: &PolicyView) -> Result<Html, Failure> {
    let latest = policy.revision;
    let approved = policy::exportable(page, policy).filter(|_| page.query("enforce") == "true");
    let revision = approved.unwrap_or(latest).to_string();
    // Unless it is named, the API refuses a revision that was rolled back.
    let named = if approved.is_some() { "" } else { &revision };
    let body = rules(page, &policy.name, named, false).await?;
    let text = to_bytes(body, usize::MAX).await.map_err(Failure::internal)?;
    let mut header = Bytes::new();
    if matches!(page.query("format"), "edl" | "ise-dacl" | "mud") {
        let body = rules(page, &policy.name, &revision, true).await?;
        header = to_bytes(body, usize::MAX).await.map_err(Failure::internal)?;
    }
    let download = page
        .forward(policy::link(page, policy, "download"), &["format", "enforce", "precede"])
        .with("revision", &revision);
    let title = match (page.query("format"), page.query("enforce")) {
        ("edl" | "mud", _) => {
            "This format has no monitor mode: the system that loads it decides whether it blocks"
        }
        (_, "true") => "These rules block traffic once loaded",
        _ => "These rules only count or log traffic",
    };
    Ok(ui::card_with(
        title,
        html! { a.button.primary href=(download) { "Download" } },
        html! {
            @if page.query("enforce") == "true" || matches!(page.query("format"), "edl" | "mud") { (parts::patient_safety(policy::SAFETY)) }
            @if approved.is_some_and(|number| number != latest) { p { "This is revision " (revision) ", because revision " (latest) " is not approved yet." } }
            (parts::bullets(page, &String::from_utf8_lossy(&header).lines().map(str::to_owned).collect::<Vec<_>>()))
            // A shortened rule set must never be there to copy.
            @if text.len() > PREVIEW_BYTES_MAX {
                p { "The file has " (ui::bytes(text.len() as u64)) ", which is too long to show here." }
            } @else { (ui::code(&String::from_utf8_lossy(&text))) }
        },
    ))
}

pub(super) async fn download(page: Page, Path(name): Path<String>) -> Reply {
    let body = rules(&page, &name, page.query("revision"), false).await?;
    let extension = FORMATS
        .iter()
        .find(|(format, ..)| *format == page.query("format"))
        .map_or("txt", |format| format.2);
    let mode = if page.query("enforce") == "true" { "-enforce" } else { "" };
    Ok(crate::export::attachment(
        &format!("{name}-{}{mode}.{extension}", page.site()),
        "text/plain; charset=utf-8",
        body,
    ))
}
