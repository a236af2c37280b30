//! Whom a device talks to, as a graph and as a table.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_model::inventory::devices::DeviceView;
use wardmesh_model::inventory::flows::{FlowDirection, FlowView, HostView};

use super::service_name;
use crate::pages::inventory::address;
use crate::pages::period;
use crate::prelude::*;

const DAYS: u64 = 7;
const ROWS_MAX: usize = 100;
/// Peers drawn on each side of the device.
const NODES_MAX: usize = 8;
/// The height of a node with its gap, in the graph's units.
const PITCH: usize = 54;

/// The traffic with one host in one direction.
struct Peer<'a> {
    host: &'a HostView,
    is_inbound: bool,
    services: BTreeSet<String>,
    bytes: u64,
    is_answered: bool,
}

impl Peer<'_> {
    fn name(&self) -> &str {
        self.host.name.or_text(&self.host.ip)
    }

    fn services(&self) -> String {
        self.services.iter().map(String::as_str).collect::<Vec<_>>().join(", ")
    }

    fn kind(&self) -> String {
        ui::label(if self.host.external {
            "external"
        } else {
            self.host.class.or_text("unidentified")
        })
    }
}

/// Sums flow totals by peer, the busiest first.
fn peers(flows: &[FlowView]) -> Vec<Peer<'_>> {
    let mut peers = BTreeMap::new();
    for flow in flows {
        let (host, is_inbound) = (&flow.remote, flow.direction == FlowDirection::Inbound);
        let new =
            Peer { host, is_inbound, services: BTreeSet::new(), bytes: 0, is_answered: false };
        let key = host.id.map_or_else(|| host.ip.clone(), |id| id.to_string());
        let peer = peers.entry((key, is_inbound)).or_insert(new);
        peer.services.insert(service_name(
            flow.transport.text(),
            flow.port,
            flow.protocol.as_deref(),
        ));
        peer.bytes = peer.bytes.saturating_add(flow.bytes);
        peer.is_answered |= flow.answered;
    }
    let mut peers: Vec<_> = peers.into_values().collect();
    peers.sort_by_key(|peer| Reverse(peer.bytes));
    peers
}

pub(super) async fn tab(page: &Page, device: &DeviceView) -> Result<Html, Failure> {
    // Whole days are read from the rollups alone, without the event archive.
    let start = device.last_seen.unwrap_or_default().0.minus(Duration::from_secs(DAYS * 86_400));
    let date = format!("{:.10}", start.to_rfc3339_millis());
    let source = Link::api("/flows").with("device", &device.id).with("sort", "bytes");
    let source = period::apply(page, source, &format!("{date}T00:00:00Z"));
    let flows: List<FlowView> = page.get(source.clone()).await?;
    let peers = peers(&flows.data);
    let table = Table::new("Peers")
        .columns(&["Peer", "Class", "Direction", "Services"])
        .numbers(&["Traffic"])
        .empty("No sensor saw a connection in this period", "")
        .export(&source)
        .rows(peers.iter().take(ROWS_MAX), |peer| html! {
            td.name { (ui::device_link(peer.host.id, peer.name())) @if peer.host.ip != peer.name() { small { (address::link(page, &peer.host.ip)) } } }
            td { (peer.kind()) }
            td { @if peer.is_inbound { "Inbound" } @else { "Outbound" } @if !peer.is_answered { small { "Never answered" } } }
            td { (peer.services()) }
            td.num { (ui::bytes(peer.bytes)) }
        });
    Ok(html! {
        div.row.apart {
            (page.filters(&period::NAMES, period::fields(page, "Its latest week")))
            a.button href=(page.link("/segmentation/hosts").with("filter", format!("host.id:{} time:<7d", device.id))) { "Filter its connections" }
        }
        @if !peers.is_empty() { (ui::card("Busiest peers", graph(device, &peers))) }
        @if peers.len() > ROWS_MAX || flows.page.next.is_some() {
            p.muted { "Only the busiest connections are listed. The export has all of them." }
        }
        (table)
        (ui::without_data(page, &flows.meta.without_data))
    })
}

/// Clients on the left, servers on the right.
fn graph(device: &DeviceView, peers: &[Peer<'_>]) -> Html {
    let sides = [true, false].map(|inbound| {
        peers.iter().filter(|peer| peer.is_inbound == inbound).take(NODES_MAX).collect::<Vec<_>>()
    });
    let height = PITCH * sides[0].len().max(sides[1].len());
    let middle = height / 2;
    html! {
        svg.peers viewBox={ "-2 -24 964 " (height + 24) } role="group" aria-label="Peer graph. The table below has the same data." {
            marker #arrow viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto" { path d="M0 0l8 4-8 4z" {} }
            text.note y="-8" { @if sides[0].is_empty() { "No inbound connections" } @else { "Connect to this device" } }
            text.note x="700" y="-8" { @if sides[1].is_empty() { "No outbound connections" } @else { "This device connects to" } }
            @for side in &sides {
                @for (index, peer) in side.iter().enumerate() {
                    (branch(peer, middle + index * PITCH - (side.len() - 1) * PITCH / 2, middle))
                }
            }
            g.subject { (node((380, middle), 200, &device.display_name, &ui::label(device.class.or_text("unidentified")))) }
        }
    }
}

fn branch(peer: &Peer<'_>, y: usize, middle: usize) -> Html {
    let (x, edge) = match peer.is_inbound {
        true => (0, format!("M260 {y}C320 {y} 310 {middle} 368 {middle}h12")),
        false => (700, format!("M580 {middle}C640 {middle} 630 {y} 688 {y}h12")),
    };
    let node = node((x, y), 260, peer.name(), &format!("{} · {}", peer.kind(), peer.services()));
    html! {
        g.high[peer.host.external] {
            path.edge.unanswered[!peer.is_answered] d=(edge) marker-end="url(#arrow)" {}
            @if let Some(id) = peer.host.id { a href=(Link::console("/devices").join(id).with("tab", "peers")) { (node) } }
            @else { (node) }
        }
    }
}

fn node((x, y): (usize, usize), width: usize, name: &str, note: &str) -> Html {
    let fit = |text: &str, room: usize| {
        if text.chars().count() > room { format!("{text:.room$}…") } else { text.to_owned() }
    };
    html! {
        title { (name) ": " (note) }
        rect x=(x) y=(y - 22) width=(width) height="44" rx="8" {}
        text x=(x + 12) y=(y - 3) { (fit(name, width / 9)) }
        text.note x=(x + 12) y=(y + 13) { (fit(note, width / 7)) }
    }
}
