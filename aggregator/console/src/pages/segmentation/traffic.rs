//! Traffic between classes, zones, VLANs or sites, as a heat map and a table.

use crate::pages::parts;
use crate::prelude::*;

const PAIRS_MAX: usize = 1000;
/// Rows and columns of the heat map.
const GROUPS_MAX: usize = 20;
const TABLE_ROWS_MAX: usize = 50;

pub(super) async fn show(page: Page) -> Reply {
    let (since, start) = period(&page);
    let source = page.forward(Link::api("/flows/matrix"), &["site", "by"]).with("since", start);
    let pairs = page.take(source.clone().with("max_age", "1h"), PAIRS_MAX).await?;
    let chosen = pairs.items();
    let table = Table::new("Traffic between groups")
        .columns(&["From", "To", "Services", "Last seen"])
        .numbers(&["Flows", "Volume"])
        .empty("No traffic in this period", html! { "Choose a longer period, or check the " a href=(page.link("/admin/sensors")) { "sensors" } "." })
        .export(&source)
        .rows(chosen.iter().take(TABLE_ROWS_MAX), |pair| row(&page, pair));
    let filters = page.filters(&["by", "since"], html! {
        (Field::new("by", "Group by").value(page.query("by")).keywords(&["class", "zone", "vlan", "site"]))
        (Field::new("since", "Period").value(since).select(parts::PERIODS.into_iter().chain([("all", "All recorded traffic")])))
    });
    page.render(
        Heading::new("Segmentation")
            .lead("Which groups of devices connect to which, and on what services."),
        html! {
            (parts::tabs(&page, "Traffic matrix", &super::VIEWS))
            (filters)
            (parts::computed(&page, &pairs))
            @if !pairs.items().is_empty() { (heat_map(&page, pairs.items())) }
            div.stack #pairs {
                @if chosen.len() > TABLE_ROWS_MAX || pairs["page"]["next"].is_string() {
                    p.muted { "Only the busiest pairs are listed. The export has all of them." }
                }
                (table)
            }
        },
    )
}

/// The chosen period, and its value of the API's `since`.
pub(super) fn period(page: &Page) -> (&str, &str) {
    match page.query("since") {
        "" => ("-24h", "-24h"),
        "all" => ("all", ""),
        since => (since, since),
    }
}

/// Whether the internet opened a connection that was answered.
pub(super) fn is_of_concern(pair: &Value) -> bool {
    pair["from"] == "external" && pair["to"] != "external" && pair["answered"].flag()
}

fn hosts(page: &Page, pair: &Value) -> Link {
    page.forward(Link::console("/segmentation/hosts"), &["site", "by", "since"])
        .with("from", pair["from"].text())
        .with("to", pair["to"].text())
}

pub(super) fn group(page: &Page, name: &str) -> String {
    match page.query("by") {
        "site" => page.site_title(name).to_owned(),
        "vlan" if name.parse::<u16>().is_ok() => format!("VLAN {name}"),
        "" | "class" if name == "unknown" => ui::label("unidentified"),
        _ => ui::label(name),
    }
}

fn lacks_reply(pair: &Value) -> bool {
    !pair["answered"].flag() && !matches!(pair["to"].text(), "broadcast" | "multicast")
}

fn row(page: &Page, pair: &Value) -> Markup {
    let unlisted =
        pair["service_count"].number().saturating_sub(pair["services"].items().len() as u64);
    html! {
        @for (end, count) in [("from", "clients"), ("to", "servers")] {
            td { (group(page, pair[end].text())) small { a href=(hosts(page, pair)) { (ui::plural(pair[count].number(), "host")) } } }
        }
        td {
            (pair["services"].plain().to_uppercase()) @if unlisted > 0 { " and " (unlisted) " more" }
            @if lacks_reply(pair) { " " (ui::badge(Tone::Medium, "No reply")) }
        }
        td { (ui::ago(page, &pair["last_seen"])) }
        td.num { (ui::number(pair["flows"].number())) }
        td.num { (ui::bytes(pair["bytes"].number())) }
    }
}

/// The groups at one end of the pairs, in the order of their busiest pair.
fn groups<'a>(pairs: &'a [Value], end: &str) -> Vec<&'a str> {
    let mut seen = std::collections::BTreeSet::new();
    pairs.iter().map(|pair| pair[end].text()).filter(|name| seen.insert(*name)).collect()
}

fn heat_map(page: &Page, pairs: &[Value]) -> Markup {
    let (mut clients, mut servers) = (groups(pairs, "from"), groups(pairs, "to"));
    // The busiest are drawn, in one order on both axes. The internet is never left out.
    for axis in [&mut clients, &mut servers] {
        axis.sort_by_key(|name| *name != "external");
        let drawn = axis.len().min(GROUPS_MAX);
        axis[..drawn].sort_by_key(|name| (*name != "external", *name));
    }
    let largest = pairs.iter().map(|pair| pair["bytes"].number()).max().unwrap_or_default();
    ui::card_with(
        "Who connects to whom",
        "Rows connect to columns. Choose a cell for its hosts.",
        html! {
            div.scroll tabindex="0" role="group" aria-label="Traffic matrix" {
                table.heat-map {
                    thead { tr { td {} @for server in servers.iter().take(GROUPS_MAX) { th scope="col" { span { (group(page, server)) } } } } }
                    tbody { @for client in clients.iter().take(GROUPS_MAX) {
                        @let own: Vec<_> = pairs.iter().filter(|pair| pair["from"] == *client).collect();
                        tr {
                            th scope="row" { (group(page, client)) }
                            @for server in servers.iter().take(GROUPS_MAX) {
                                td { @if let Some(pair) = own.iter().find(|pair| pair["to"] == *server) { (cell(page, pair, largest)) } }
                            }
                        }
                    } }
                }
            }
            p.muted {
                "Cells show bytes. A dashed cell got no reply, and a red one was opened from the internet."
                @if clients.len().max(servers.len()) > GROUPS_MAX { " Only the " (GROUPS_MAX) " busiest rows and columns are drawn." }
            }
        },
    )
}

fn cell(page: &Page, pair: &Value, largest: u64) -> Markup {
    let bytes = pair["bytes"].number().max(1);
    // One shade for each factor of ten below the largest.
    let shade = (largest / bytes).max(1).ilog10().min(3);
    let power = (bytes.ilog2() / 10).min(4);
    html! {
        a.medium[lacks_reply(pair)].critical[is_of_concern(pair)] data-shade=(shade) href=(hosts(page, pair)) title=(pair["services"].plain()) {
            ((bytes as f64 / 1024_f64.powf(power.into())).round()) (["", "K", "M", "G", "T"][power as usize])
        }
    }
}
