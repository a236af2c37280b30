//! The facts for an answer: a group's servers, its places and three devices to check.

use wardmesh_model::lists::{ListPage, ListRow, ListSummary};

use super::Question;
use crate::pages::lists;
use crate::prelude::*;

/// The servers and subnets that are named. A link counts the others.
const NAMED: usize = 2;

const UNIT_COLUMNS: &str = "name,mac,access_point,switch,port,care_area,site,seen";

pub(super) struct Evidence<'a> {
    page: &'a Page,
    question: Question<'a>,
    peers: Grouped,
    subnets: Grouped,
    /// The sample units, as rows of the device list.
    units: ListPage,
}

/// A grouped list, and its page in the console.
struct Grouped {
    link: Link,
    summary: ListSummary,
}

impl Grouped {
    async fn read(page: &Page, list: &str, link: Link) -> Result<Self, Failure> {
        let source = Link::api("/lists").join(list).with("query", link.query());
        let answer: Option<ListPage> =
            page.optional(source.with("limit", 1).with("max_age", "1h")).await?;
        Ok(Self { link, summary: answer.map_or_default(|answer| answer.summary) })
    }

    fn largest(&self) -> Html {
        let others = self.summary.group_count.saturating_sub(NAMED);
        html! {
            @for (index, group) in self.summary.groups.iter().take(NAMED).enumerate() { p {
                b { (group.words.first().map_or("", String::as_str).or_text("Unknown")) } " (" (ui::number(group.count)) ")"
                @if index + 1 == NAMED && others > 0 { ", " a.nowrap href=(self.link) { (ui::number(others)) " more" } }
            } }
        }
    }
}

/// The parts of a service such as `tcp/443 cabinets.example` or `serves tcp/24105`.
struct Service<'a> {
    is_served: bool,
    transport: &'a str,
    port: &'a str,
    /// The name or address of a web server, or `""`.
    server: &'a str,
}

impl<'a> Service<'a> {
    fn of(text: &'a str) -> Self {
        let served = text.strip_prefix("serves ");
        let (transport, rest) = served.unwrap_or(text).split_once('/').unwrap_or_default();
        let (port, server) = rest.split_once(' ').unwrap_or((rest, ""));
        Self { is_served: served.is_some(), transport, port, server }
    }
}

/// A value in the language of filters.
fn quoted(value: &str) -> String {
    format!("\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The group's connections on its service, by their other end.
fn connections(page: &Page, question: Question<'_>) -> Link {
    let Service { is_served, transport, port, .. } = Service::of(&question.group.service);
    let (own, other) = if is_served { ("server", "client") } else { ("client", "server") };
    let service = quoted(&question.group.service);
    let makers = question.view.subjects.iter().map(|one| quoted(&one.key));
    let makers = Vec::from_iter(makers).join(",");
    let filter = format!(
        "{own}.looks_like:{service} {own}.mac_vendor:{makers} transport:{transport} port:{port}"
    );
    page.link("/segmentation/hosts").with("filter", filter).with("group", other)
}

impl<'a> Evidence<'a> {
    pub(super) async fn read(page: &'a Page, question: Question<'a>) -> Result<Self, Failure> {
        let members = page.link("/devices").with("filter", &question.group.filter);
        let ids = question.view.samples.join(",");
        let samples = Link::console("/devices")
            .with("filter", format!("id:{ids}"))
            .with("columns", UNIT_COLUMNS);
        let (peers, subnets, units) = futures::try_join!(
            Grouped::read(page, "connections", connections(page, question)),
            Grouped::read(page, "devices", members.with("group", "subnet")),
            page.get(Link::api("/lists/devices").with("query", samples.query())),
        )?;
        Ok(Self { page, question, peers, subnets, units })
    }

    pub(super) fn summary(&self) -> Html {
        let group = self.question.group;
        let service = Service::of(&group.service);
        let computers = group.left_out.computers;
        let strangers = group.left_out.other_registrants;
        html! { dl.trio {
            div {
                dt { @if service.is_served { "Their clients" } @else { "Their servers" } }
                dd {
                    // Connections do not tell the servers on one web port apart by name.
                    @if !service.server.is_empty() { p { b { (service.server) } } p { a href=(self.peers.link) { "Connections on this port" } } }
                    @else if self.peers.summary.groups.is_empty() { span.muted { "None in the last 24 hours" } }
                    @else { (self.peers.largest()) }
                }
            }
            div { dt { "Where" } dd { (self.subnets.largest()) p.one-line title=(self.sites()) { (self.sites()) } } }
            div { dt { "Left out" } dd {
                @if computers > 0 { p { (ui::plural(computers, "office computer")) " on this service" } }
                @if strangers > 0 { p { (ui::plural(strangers, "device")) " of other vendors" } }
                @if computers + strangers == 0 { span.muted { "No device" } }
            } }
        } }
    }

    fn sites(&self) -> String {
        self.page.site_titles(&self.question.group.sites)
    }

    /// Each registrant with its sample units, and a checkbox for a visitor who may answer.
    pub(super) fn units(&self, may_answer: bool) -> Html {
        let page = self.page;
        let mut rows = Vec::new();
        for registrant in &self.question.group.registrants {
            let is_own = |unit: &&ListRow| registrant.samples.contains(&unit.id);
            let mut units = self.units.data.iter().filter(is_own);
            rows.push((Some(registrant), units.next()));
            rows.extend(units.map(|unit| (None, Some(unit))));
        }
        let unticked = page.forward(Link::console(""), &["without"]);
        let table = Table::new("Devices to check").columns(&[
            "Vendor of the network interface",
            "Devices",
            "Device",
            "MAC address",
            "Last seen",
        ]);
        let table = table.rows(rows, |(registrant, unit)| html! {
            @if let Some(registrant) = registrant {
                @let name = registrant.name.as_str();
                @let devices = registrant.devices;
                td.name data-devices=(devices) {
                    @if may_answer { (Field::new("registrant", name).value(name).checkbox(unticked.pairs().all(|(_, one)| one != name))) } @else { (name) }
                }
                td { (ui::number(devices)) }
            } @else { td {} td {} }
            @if let Some(unit) = unit { (unit_cells(page, unit)) } @else { td {} td {} td {} }
        });
        html! {
            h3 { "Check three devices " small { "Look up a MAC address in the server's own console, or ask the ward." } }
            (table)
        }
    }
}

fn unit_cells(page: &Page, unit: &ListRow) -> Html {
    let cell = |name: &str| unit.cells.get(name).map_or_default(|words| words.join(", "));
    let seen = lists::first_value(unit, "seen").parse().ok();
    let port = format!("{} {}", cell("switch"), cell("port")).trim().to_owned();
    let first = |texts: [String; 2]| texts.into_iter().find(|text| !text.is_empty());
    let places = [first([cell("access_point"), port]), first([cell("care_area"), cell("site")])];
    html! {
        td { a href=(page.link("/devices").join(&unit.id)) { (cell("name")) } }
        td.mono { (ui::or_dash(cell("mac"))) }
        td { @for place in places.iter().flatten() { (place) ", " } (ui::ago(page, seen.map(Time))) }
    }
}
