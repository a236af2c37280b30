//! Remote sessions with medical devices, and the vendors that are approved for them.

use wardmesh_common::id::SiteId;
use wardmesh_model::detection::remote_access::{SessionView, VendorView};

use crate::pages::parts;
use crate::pages::period;
use crate::prelude::*;

const VENDORS: &str = "/segmentation/remote-access/vendors";
const TOOLS: [(&str, &str); 7] = [
    ("rdp", "RDP"),
    ("vnc", "VNC"),
    ("ssh", "SSH"),
    ("telnet", "Telnet"),
    ("teamviewer", "TeamViewer"),
    ("anydesk", "AnyDesk"),
    ("vpn", "VPN"),
];

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/segmentation/remote-access", get(sessions))
        .route("/console/segmentation/remote-access/vendors", get(vendors).post(approve))
        .route("/console/segmentation/remote-access/vendors/{name}/remove", post(remove))
}

fn render(page: &Page, view: &str, body: Html) -> Reply {
    let tabs = parts::tabs(page, view, &super::TRAFFIC_VIEWS);
    page.render(
        Heading::new(view).lead(
            "Remote sessions with medical devices, checked against what each vendor is allowed today.",
        ),
        html! { (tabs) (body) },
    )
}

fn tool(name: &str) -> &str {
    TOOLS.iter().find(|(tool, _)| *tool == name).map_or(name, |(_, label)| label)
}

async fn sessions(page: Page) -> Reply {
    let source = page.forward(Link::api("/remote-access"), &["site", "status", "tool", "device"]);
    let source = period::apply(&page, source, "");
    let sessions: List<SessionView> = page.list(source.clone().with("max_age", "5m")).await?;
    let table = Table::new("Remote sessions")
        .columns(&["Status", "Device", "Remote end", "Tool", "Started"])
        .numbers(&["Duration", "Volume"])
        .empty("No remote sessions found", "RDP, VNC, SSH, Telnet, TeamViewer, AnyDesk and VPN sessions appear here. Tunnels inside HTTPS are not recognised.")
        .export(&source)
        .paged(&page, &sessions)
        .rows(&sessions.data, |session| {
            let (device, remote) = (&session.device, &session.source);
            html! {
                td { (ui::status(session.status.as_str())) small { (session.vendor.text()) } }
                td { (ui::device_link(device.id, &device.name)) small { (ui::label(device.class.text())) " · " (page.site_title(&session.site)) } }
                td {
                    (ui::device_link(remote.id, &remote.name))
                    small { @if remote.external { "Internet" } @else { "Internal" } @if remote.name != remote.ip { " · " (remote.ip) } }
                }
                td { (tool(&session.tool)) small { (ui::label(session.direction.as_str())) } }
                td { (ui::time(session.start)) }
                td.num { @match session.end.0.since(session.start.0).as_secs() { 0 => "Under 1 s", seconds => (ui::duration(seconds)) } }
                td.num { (ui::bytes(session.bytes)) }
            }
        });
    let field = |name, label, all| Field::new(name, label).value(page.query(name)).placeholder(all);
    let filters = page.filters(&["status", "tool", "since", "start", "end"], html! {
        (field("status", "Status", "Any status").keywords(&["unapproved", "outside-window", "unreviewed", "approved"]))
        (field("tool", "Tool", "Any tool").select(TOOLS))
        (period::fields(&page, "All recorded"))
    });
    render(
        &page,
        "Remote access",
        html! { (filters) (table) (parts::computed(&page, &sessions.meta)) },
    )
}

async fn vendors(page: Page) -> Reply {
    let vendors: List<VendorView> = page.all(Link::api("/remote-access/vendors")).await?;
    let table = Table::new("Approved vendors")
        .columns(&["Vendor", "From", "Tools", "Devices", "When", "Approved", "Actions"])
        .empty(
            "No vendor is approved",
            "Every remote session from the internet raises a finding until its vendor is approved.",
        )
        .rows(
            vendors.data.iter().filter(|vendor| parts::in_view(&page, vendor.site.as_slice())),
            |vendor| vendor_row(&page, vendor),
        );
    let edited = vendors
        .data
        .iter()
        .find(|vendor| vendor.name == page.query("edit") && site_of(vendor) == page.site());
    let fields = terms(&page, edited, parts::classes(&page).await?);
    render(
        &page,
        "Approved vendors",
        html! {
            (table)
            @if page.may("PUT", "/remote-access/vendors/{name}") {
                (ui::card(if edited.is_some() { "Change the terms" } else { "Approve a vendor" }, page.form(Link::console(VENDORS), fields)))
            }
        },
    )
}

/// The site of an approval, or `""` for all.
fn site_of(vendor: &VendorView) -> &str {
    vendor.site.as_ref().map_or("", SiteId::as_str)
}

fn vendor_row(page: &Page, vendor: &VendorView) -> Html {
    let (name, link) = (&vendor.name, Link::console(VENDORS).with("site", site_of(vendor)));
    let each = |items: &[String], none: &str, label: fn(&str) -> String| {
        html! {
            @if items.is_empty() { (none) }
            @for item in items { div { (label(item)) } }
        }
    };
    html! {
        td { strong { (name) } small { (parts::scope(page, vendor.site.as_slice())) } }
        td.mono { (vendor.sources.join(", ")) }
        td { (each(&vendor.tools, "Any tool", |name| tool(name).to_owned())) }
        td { (each(&vendor.classes, "Any class", ui::label)) small { (vendor.manufacturers.join(", ")) } }
        td { (each(&vendor.windows, "Any time", str::to_owned)) }
        td { (ui::ago(page, vendor.approved_at)) small { (vendor.approved_by) } small { "Until someone ends it" } }
        td { div.row {
            @if page.may("PUT", "/remote-access/vendors/{name}") { a.button.small href=(link.clone().with("edit", name)) { "Edit" } }
            @if page.may("DELETE", "/remote-access/vendors/{name}") {
                (parts::action(page, link.join(name).join("remove"), "End approval", &format!("End the approval of {name}?")))
            }
        } }
    }
}

fn terms(page: &Page, vendor: Option<&VendorView>, classes: Vec<(String, String)>) -> Html {
    let listed = |list: fn(&VendorView) -> &[String]| vendor.map_or_default(list);
    let sources = listed(|vendor| &vendor.sources).join("\n");
    let windows = listed(|vendor| &vendor.windows).join("\n");
    let manufacturers = listed(|vendor| &vendor.manufacturers).join("\n");
    let tools = listed(|vendor| &vendor.tools);
    let own_classes = listed(|vendor| &vendor.classes);
    let tick = |name: &str, ticked: &[String], value: &str, label: &str| {
        Field::new(name, label).value(value).checkbox(ticked.iter().any(|one| one == value))
    };
    // A class that no pack defines any more must survive an edit, or the approval would widen.
    let own = own_classes.iter().map(|class| (class.clone(), ui::label(class)));
    let classes: std::collections::BTreeMap<_, _> = own.chain(classes).collect();
    html! {
        p.muted { "Once a site has a vendor, sessions from internal hosts need approval too. Add your own jump hosts as a vendor." }
        div.grid {
            @if let Some(vendor) = vendor {
                // Another name or site would add an approval and leave this one in force.
                (Field::new("name", "Vendor").select([(&vendor.name, &vendor.name)]))
                (Field::new("site", "Site").select([(site_of(vendor), parts::scope(page, vendor.site.as_slice()))]))
            } @else {
                (Field::new("name", "Vendor").required().text())
                (parts::any_site(page))
            }
            (parts::reason().placeholder("Service contract").text())
            (Field::new("sources", "Source addresses or prefixes").value(&sources).required().textarea(2))
            (Field::new("windows", "Maintenance windows").value(&windows).placeholder("Any time")
                .hint("One per line. Weekly: Tue 02:00-04:00 Europe/Berlin. One visit: YYYY-MM-DD 08:00/YYYY-MM-DD 10:00 Europe/Berlin. A weekly window without a zone is in UTC.").textarea(2))
            (Field::new("manufacturers", "Only devices of these vendors").value(&manufacturers).placeholder("Any vendor").hint("One per line.").textarea(2))
        }
        fieldset.choices { legend { "Limit to tools " small { "Leave empty for all." } } @for (value, label) in TOOLS { (tick("tools", tools, value, label)) } }
        details open[!own_classes.is_empty()] {
            summary { "Limit to device classes" }
            div.fields { @for (value, label) in &classes { (tick("classes", own_classes, value, label)) } }
        }
        button.primary { "Save approval" }
    }
}

async fn approve(page: Page, form: Form) -> Reply {
    let terms = json!({
        "site": form.optional("site"),
        "sources": parts::words(form.get("sources")),
        "windows": parts::lines(form.get("windows")),
        "manufacturers": parts::lines(form.get("manufacturers")),
        "tools": form.all("tools"),
        "classes": form.all("classes"),
        "reason": form.get("reason"),
    });
    page.send("PUT", Link::api("/remote-access/vendors").join(parts::name(&form)?), &terms).await?;
    page.done(page.back().without("edit"), "Approval saved.")
}

async fn remove(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send(
        "DELETE",
        Link::api("/remote-access/vendors").join(name).with("site", page.site()),
        &Value::Null,
    )
    .await?;
    page.done(page.back(), "Approval ended.")
}
