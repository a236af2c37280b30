//! `/remote-access/vendors`: approved sources and maintenance windows.

use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_detection::remote_access::window::Window;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::resources::remote_access::{Vendor, VendorApproval, VendorKey};
use wardmesh_model::choices::RemoteTools;
use wardmesh_model::detection::remote_access::{NewRemoteVendor, VendorView};

use crate::http::choices::not_among;
use crate::routes::prelude::*;

/// Items in each list of a vendor.
const ITEMS_MAX: usize = 256;

/// Bytes of a name or an item.
const TEXT_MAX: usize = 80;

operations! {
    GET "/api/v1/remote-access/vendors" => list_remote_vendors: SEE, Sites, Page, Seconds, List, Bearer;
    PUT "/api/v1/remote-access/vendors/{name}" => set_remote_vendor: JUDGE, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/remote-access/vendors/{name}" => delete_remote_vendor: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn vendor_view(approval: &VendorApproval) -> VendorView {
    let Vendor { key, sources, windows, tools, classes, manufacturers } = approval.vendor.clone();
    VendorView {
        name: key.name,
        site: key.site,
        sources: sources.iter().map(ToString::to_string).collect(),
        windows,
        tools,
        classes,
        manufacturers,
        approved_by: approval.by.clone(),
        approved_at: time(approval.since),
    }
}

fn text(text: &str) -> Result<&str, String> {
    let text = text.trim();
    let is_valid = (1..=TEXT_MAX).contains(&text.len()) && !text.contains(char::is_control);
    is_valid
        .then_some(text)
        .ok_or_else(|| format!("must be 1 to {TEXT_MAX} bytes without control characters"))
}

fn items<T>(
    member: &str,
    texts: &[String],
    read: impl Fn(&str) -> Result<T, String>,
) -> Result<Vec<T>, Problem> {
    if texts.len() > ITEMS_MAX {
        return Err(Problem::field(member, format!("at most {ITEMS_MAX} items are allowed")));
    }
    texts
        .iter()
        .map(|one| text(one).and_then(&read).map_err(|cause| Problem::field(member, cause)))
        .collect()
}

fn source(text: &str) -> Result<IpNet, String> {
    let read = text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse());
    let prefix: IpNet = read.map_err(|_| format!("'{text}' is not an IP address or prefix"))?;
    (prefix == prefix.trunc())
        .then_some(prefix)
        .ok_or_else(|| format!("{prefix} has host bits set: the network is {}", prefix.trunc()))
}

fn key(api: &Api, asked: &Asked, name: &str, site: Option<SiteId>) -> Result<VendorKey, Problem> {
    let name = text(name).map_err(|cause| Problem::parameter("name", cause))?.to_lowercase();
    match site {
        Some(site) if api.view(asked).sites().all(|known| known.id != site) => {
            Err(Problem::no_such("site", site))
        }
        None if asked.principal.sites.is_some() => Err(Problem::new(
            &kinds::FORBIDDEN,
            "A vendor for all sites requires access to all sites: name a site.",
        )),
        site => Ok(VendorKey { name, site }),
    }
}

/// List vendors with approved remote access
#[describe(tag = "remote-access",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<VendorView>)))]
async fn list_remote_vendors(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let current = view.vendor_approvals().filter(|one| one.until.is_none());
    request.answer(&view, current, |one| one.index.to_be_bytes(), |one| vendor_view(one))
}

/// Approve a vendor's remote access
///
/// Replaces the terms with the same name and site. Sessions that earlier terms allowed stay approved.
#[describe(tag = "remote-access",
    params(("name" = String, Path, description = "Vendor name.")),
    request_body = NewRemoteVendor,
    responses((status = 200, body = VendorView)))]
async fn set_remote_vendor(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(new): Body<NewRemoteVendor>,
) -> Reply {
    if new.sources.is_empty() {
        return Err(Problem::field("/sources", "at least one source is required"));
    }
    let site = new
        .site
        .as_deref()
        .map(str::parse::<SiteId>)
        .transpose()
        .map_err(|cause| Problem::field("/site", cause))?;
    api.backend.ready_to_read(Consistency::Leader).await.map_err(|cause| api.unready(&cause))?;
    let tools = RemoteTools::words();
    let windows = items("/windows", &new.windows, str::parse::<Window>)?;
    if windows.iter().any(|window| window.names_zone)
        && let Some(refusal) = api.view(&asked).needs_feature(Feature::ZonedWindows)
    {
        let problem = Problem::from(refusal);
        return Err(problem
            .hint("Until then, give the window an offset such as +01:00 instead of a time zone."));
    }
    let vendor = Vendor {
        key: key(&api, &asked, &name, site)?,
        sources: items("/sources", &new.sources, source)?,
        windows: new.windows.iter().map(|text| text.trim().to_owned()).collect(),
        tools: items("/tools", &new.tools, |tool| {
            tools.contains(&tool).then(|| tool.to_owned()).ok_or_else(|| not_among(tool, &tools))
        })?,
        classes: items("/classes", &new.classes, |class| Ok(class.to_owned()))?,
        manufacturers: items("/manufacturers", &new.manufacturers, |name| Ok(name.to_owned()))?,
    };
    let (receipt, index) =
        api.decide(&asked, reason(&new.reason, false)?, Intent::ApproveVendor(vendor)).await?;
    decided(receipt, "vendor", &name)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let stored =
        api.view(&asked).vendor_approvals().find(|one| one.index == index).map(vendor_view);
    Ok(applied_at(
        index,
        Json(stored.ok_or_else(|| Problem::no_such("vendor", name))?).into_response(),
    ))
}

/// End a vendor's approval
#[describe(tag = "remote-access",
    params(("name" = String, Path, description = "Vendor name."),
        ("site" = Option<String>, Query, description = "The site that it was approved for, if any.")),
    responses((status = 204, description = "The approval has ended.")))]
async fn delete_remote_vendor(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let key = key(&api, &asked, &name, asked.parameters().read("site")?)?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::RemoveVendor(key)).await?;
    decided(receipt, "vendor", name).map_err(|problem| {
        problem.hint("A vendor of one site is removed by naming that site too.")
    })?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
