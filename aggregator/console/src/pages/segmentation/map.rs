//! A map of the traffic between classes or zones. One group at a time expands to its devices.

use std::collections::BTreeSet;

use super::traffic::{group, is_of_concern, period};
use crate::pages::parts;
use crate::prelude::*;

/// Boxes in each column.
const NODES_MAX: usize = 16;
const WIDTH: usize = 220;
const ROW: usize = 40;

/// The left edges of the clients' and the servers' columns.
const COLUMNS: [usize; 2] = [10, 810];

#[derive(Clone, PartialEq)]
struct Node {
    label: String,
    link: Link,
    is_device: bool,
}

struct Edge {
    ends: [Node; 2],
    link: Link,
    services: String,
    tone: Tone,
    is_answered: bool,
}

pub(super) async fn show(page: Page) -> Reply {
    let ((since, start), open) = (period(&page), page.query("open"));
    let read = |path| {
        page.forward(Link::api(path), &["site", "by"]).with("since", start).with("max_age", "1h")
    };
    let cells = page.take(read("/flows/matrix"), 1000).await?;
    let hosts = page.forward(Link::console("/segmentation/hosts"), &["site", "by", "since"]);
    let node = |name: &str| Node {
        label: group(&page, name),
        link: page.here().with("open", name),
        is_device: false,
    };
    let is_drawn = |cell: &&Value| {
        !matches!(cell["to"].text(), "broadcast" | "multicast")
            && (open.is_empty() || cell["from"] == open || cell["to"] == open)
    };
    let mut wanted: Vec<_> = cells.items().iter().filter(is_drawn).collect();
    wanted.sort_by_key(|cell| !is_of_concern(cell));
    let (mut edges, mut is_cut) = (Vec::new(), !open.is_empty() && wanted.len() > NODES_MAX);
    for cell in wanted.into_iter().take(if open.is_empty() { usize::MAX } else { NODES_MAX }) {
        let (from, to) = (cell["from"].text(), cell["to"].text());
        let (link, tone) = (
            hosts.clone().with("from", from).with("to", to),
            if is_of_concern(cell) { Tone::Critical } else { Tone::Neutral },
        );
        let edge = |ends, of: &Value| Edge {
            ends,
            link: link.clone(),
            services: of["services"].plain(),
            tone,
            is_answered: of["answered"].flag(),
        };
        if open.is_empty() {
            edges.push(edge([node(from), node(to)], cell));
            continue;
        }
        let pairs = page.take(read("/flows/pairs").with("from", from).with("to", to), 100).await?;
        is_cut |= pairs["page"]["next"].is_string();
        let end = |name: &str, host: &Value| match host["id"].as_str() {
            _ if name != open => node(name),
            Some(id) => Node {
                label: host["name"].plain(),
                link: page.link("/devices").join(id).with("tab", "peers"),
                is_device: true,
            },
            None => Node {
                label: host["name"].plain(),
                link: hosts.clone().with("peer", host["ip"].text()),
                is_device: true,
            },
        };
        edges.extend(
            pairs
                .items()
                .iter()
                .map(|pair| edge([end(from, &pair["client"]), end(to, &pair["server"])], pair)),
        );
    }
    let filters = page.filters(&["by", "since", "open"], html! {
        (Field::new("by", "Group by").value(page.query("by")).keywords(&["class", "zone", "vlan", "site"]))
        (Field::new("since", "Period").value(since).select(parts::PERIODS))
    });
    let aside = html! {
        @if open.is_empty() { "Choose a group for its devices, or a line for its hosts." }
        @else { a href=(hosts.clone().with("group", open)) { "List its connections" } "·" a href=(page.here().without("open")) { "Show all groups" } }
    };
    let title =
        if open.is_empty() { "Who connects to whom".to_owned() } else { group(&page, open) };
    page.render(Heading::new("Segmentation").lead("Hosts on the left open connections to hosts on the right."), html! {
        (parts::tabs(&page, "Network map", &super::VIEWS))
        (filters) (parts::computed(&page, &cells))
        (ui::card_with(&title, aside, if edges.is_empty() { ui::empty("No sensor saw traffic in this period", "") } else { drawing(&edges, is_cut) }))
    })
}

fn drawing(edges: &[Edge], is_cut: bool) -> Markup {
    let mut columns: [Vec<&Node>; 2] = Default::default();
    for edge in edges {
        for (column, node) in columns.iter_mut().zip(&edge.ends) {
            column.extend((column.len() < NODES_MAX && !column.contains(&node)).then_some(node));
        }
    }
    let rows = columns.iter().map(Vec::len).max().unwrap_or(1);
    let top = |side: usize, at: usize| 4 + at * ROW + (rows - columns[side].len()) * ROW / 2;
    let place = |edge: &Edge, side: usize| {
        columns[side].iter().position(|node| **node == edge.ends[side]).map(|at| top(side, at) + 16)
    };
    let placed: Vec<_> =
        edges.iter().filter_map(|edge| Some(([place(edge, 0)?, place(edge, 1)?], edge))).collect();
    let (left, right, mut drawn) = (COLUMNS[0] + WIDTH, COLUMNS[1], BTreeSet::new());
    html! {
        svg.peers viewBox=(format!("0 0 1040 {}", rows * ROW + 4)) role="group" aria-label="Network map" {
            @for ([from, to], edge) in placed.iter().filter(|(ends, _)| drawn.insert(*ends)) {
                a.(edge.tone) href=(edge.link) aria-label=(format!("{} to {}: {}", edge.ends[0].label, edge.ends[1].label, edge.services)) {
                    title { (edge.services) }
                    path.edge.unanswered[!edge.is_answered] d=(format!("M{left} {from}C520 {from} 520 {to} {right} {to}")) {}
                }
            }
            @for (side, column) in columns.iter().enumerate() {
                @for (at, node) in column.iter().enumerate() {
                    a.info[node.is_device] href=(node.link) {
                        rect x=(COLUMNS[side]) y=(top(side, at)) width=(WIDTH) height="32" rx="7" {}
                        text x=(COLUMNS[side] + 12) y=(top(side, at) + 21) { (format!("{:.27}", node.label)) }
                    }
                }
            }
        }
        p.muted {
            "Red lines come from the internet, and dashed ones got no reply. Broadcasts and traffic that passes no sensor are not drawn."
            @if is_cut || placed.len() < edges.len() { " Only the busiest are drawn: the matrix and its lists have all." }
        }
    }
}
