//! Remote sessions with medical devices, and the vendors that are approved for them.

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

fn tool(name: &Value) -> &str {
    TOOLS.iter().find(|(tool, _)| name == tool).map_or(name.text(), |(_, label)| label)
}

async fn sessions(page: Page) -> Reply {
    let source = page.forward(Link::api("/remote-access"), &["site", "status", "tool", "device"]);
    let source = period::apply(&page, source, "");
    let sessions = page.list(source.clone().with("max_age", "5m")).await?;
    let table = Table::new("Remote sessions")
        .columns(&["Status", "Device", "Remote end", "Tool", "Started"])
        .numbers(&["Duration", "Volume"])
        .empty("No remote sessions found", "RDP, VNC, SSH, Telnet, TeamViewer, AnyDesk and VPN sessions appear here. Tunnels inside HTTPS are not recognised.")
        .export(&source)
        .paged(&page, &sessions)
        .rows(sessions.items(), |session| {
            let [start, end] = ["start", "end"].map(|name| ui::timestamp(&session[name]).unwrap_or_default());
            let remote = &session["source"];
            html! {
                td { (ui::status(session["status"].text())) small { (session["vendor"].text()) } }
                td { (ui::device_link(&session["device"])) small { (ui::label(session["device"]["class"].text())) " · " (page.site_title(session["site"].text())) } }
                td {
                    (ui::device_link(remote))
                    small { @if remote["external"].flag() { "Internet" } @else { "Internal" } @if remote["name"] != remote["ip"] { " · " (remote["ip"].text()) } }
                }
                td { (tool(&session["tool"])) small { (ui::label(session["direction"].text())) } }
                td { (ui::time(&session["start"])) }
                td.num { @match end.since(start).as_secs() { 0 => "Under 1 s", seconds => (ui::duration(seconds)) } }
                td.num { (ui::bytes(session["bytes"].number())) }
            }
        });
    let field = |name, label, all| Field::new(name, label).value(page.query(name)).placeholder(all);
    let filters = page.filters(&["status", "tool", "since", "start", "end"], html! {
        (field("status", "Status", "Any status").keywords(&["unapproved", "outside-window", "unreviewed", "approved"]))
        (field("tool", "Tool", "Any tool").select(TOOLS))
        (period::fields(&page, "All recorded"))
    });
    render(&page, "Remote access", html! { (filters) (table) (parts::computed(&page, &sessions)) })
}

async fn vendors(page: Page) -> Reply {
    let vendors = page.all(Link::api("/remote-access/vendors")).await?;
    let table = Table::new("Approved vendors")
        .columns(&["Vendor", "From", "Tools", "Devices", "When", "Approved", "Actions"])
        .empty(
            "No vendor is approved",
            "Every remote session from the internet raises a finding until its vendor is approved.",
        )
        .rows(
            vendors.items().iter().filter(|vendor| parts::in_view(&page, &vendor["site"])),
            |vendor| vendor_row(&page, vendor),
        );
    let edited = vendors.items().iter().find(|vendor| {
        vendor["name"] == page.query("edit") && vendor["site"].text() == page.site()
    });
    let fields = terms(&page, edited.unwrap_or(&Value::Null), parts::classes(&page).await?);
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

fn vendor_row(page: &Page, vendor: &Value) -> Html {
    let (name, link) =
        (vendor["name"].text(), Link::console(VENDORS).with("site", vendor["site"].text()));
    let each = |member: &str, none: &str, label: fn(&Value) -> String| {
        html! {
            @if vendor[member].items().is_empty() { (none) }
            @for item in vendor[member].items() { div { (label(item)) } }
        }
    };
    html! {
        td { strong { (name) } small { (parts::scope(page, &vendor["site"])) } }
        td.mono { (vendor["sources"].plain()) }
        td { (each("tools", "Any tool", |name| tool(name).to_owned())) }
        td { (each("classes", "Any class", |class| ui::label(class.text()))) small { (vendor["manufacturers"].plain()) } }
        td { (each("windows", "Any time", Json::plain)) }
        td { (ui::ago(page, &vendor["approved_at"])) small { (vendor["approved_by"].text()) } small { "Until someone ends it" } }
        td { div.row {
            @if page.may("PUT", "/remote-access/vendors/{name}") { a.button.small href=(link.clone().with("edit", name)) { "Edit" } }
            @if page.may("DELETE", "/remote-access/vendors/{name}") {
                (parts::action(page, link.join(name).join("remove"), "End approval", &format!("End the approval of {name}?")))
            }
        } }
    }
}

fn terms(page: &Page, vendor: &Value, classes: Vec<(String, String)>) -> Html {
    let lines =
        |name: &str| vendor[name].items().iter().map(Json::text).collect::<Vec<_>>().join("\n");
    let tick = |name: &str, value: &str, label: &str| {
        Field::new(name, label)
            .value(value)
            .checkbox(vendor[name].items().iter().any(|one| one == value))
    };
    // A class that no pack defines any more must survive an edit, or the approval would widen.
    let own =
        vendor["classes"].items().iter().map(|class| (class.plain(), ui::label(class.text())));
    let classes: std::collections::BTreeMap<_, _> = own.chain(classes).collect();
    html! {
        p.muted { "Once a site has a vendor, sessions from internal hosts need approval too. Add your own jump hosts as a vendor." }
        div.grid {
            @if vendor.is_null() {
                (Field::new("name", "Vendor").required().text())
                (parts::any_site(page))
            } @else {
                // Another name or site would add an approval and leave this one in force.
                (Field::new("name", "Vendor").select([(vendor["name"].text(), vendor["name"].text())]))
                (Field::new("site", "Site").select([(vendor["site"].text(), parts::scope(page, &vendor["site"]))]))
            }
            (parts::reason().placeholder("Service contract").text())
            (Field::new("sources", "Source addresses or prefixes").value(&lines("sources")).required().textarea(2))
            (Field::new("windows", "Maintenance windows").value(&lines("windows")).placeholder("Any time")
                .hint("One per line. Weekly: Tue 02:00-04:00 Europe/Berlin. One visit: YYYY-MM-DD 08:00/YYYY-MM-DD 10:00 Europe/Berlin. A weekly window without a zone is in UTC.").textarea(2))
            (Field::new("manufacturers", "Only devices of these vendors").value(&lines("manufacturers")).placeholder("Any vendor").hint("One per line.").textarea(2))
        }
        fieldset.choices { legend { "Limit to tools " small { "Leave empty for all." } } @for (value, label) in TOOLS { (tick("tools", value, label)) } }
        details open[!vendor["classes"].items().is_empty()] {
            summary { "Limit to device classes" }
            div.fields { @for (value, label) in &classes { (tick("classes", value, label)) } }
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
