//! `GET /devices/reconciliation`: compares observed devices with the CMMS inventory, in both directions.

use wardmesh_domain::state::inventory::cmms::Item;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::cmms::differences::{Difference, differences};
use wardmesh_inventory::summary::display_name;
use wardmesh_model::inventory::devices::reconciliation::{
    DifferenceView, Discrepancy, ReconciledView,
};

use super::LOOKS_MAX;
use crate::http::choices::Discrepancies;
use crate::http::page::take;
use crate::query::view::Pinned;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/reconciliation" => list_reconciliation: SEE, Sites, Page, Seconds, List, Bearer;
}

fn reconciled_device(device: &Device) -> ReconciledView {
    let value = |field| device.value(field).map(str::to_owned);
    ReconciledView {
        kind: Discrepancy::Unlisted,
        device: Some(device.id),
        asset_tag: value(Field::AssetTag),
        serial: value(Field::Serial),
        vendor: value(Field::Vendor),
        model: value(Field::Model),
        differences: Vec::new(),
        list: None,
        site: device.sites.iter().max_by_key(|one| one.last_seen).map(|one| one.site.clone()),
        name: Some(display_name(device)),
        firmware: device.firmware().map(str::to_owned),
        location: value(Field::Location),
    }
}

fn reconciled_entry(
    kind: Discrepancy,
    item: &Item<'_>,
    differences: Vec<Difference>,
) -> ReconciledView {
    let listed = item.listed;
    let text = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
    ReconciledView {
        kind,
        device: None,
        asset_tag: text(&listed.asset_tag),
        serial: text(&listed.serial),
        vendor: listed.value(Field::Vendor).map(str::to_owned),
        model: listed.value(Field::Model).map(str::to_owned),
        differences: differences.into_iter().map(difference_view).collect(),
        list: Some(item.list.to_owned()),
        site: item.site.cloned(),
        name: listed.value(Field::Name).map(str::to_owned),
        firmware: listed.value(Field::Software).map(str::to_owned),
        location: listed.value(Field::Location).map(str::to_owned),
    }
}

pub(crate) fn difference_view(Difference { field, listed, seen }: Difference) -> DifferenceView {
    DifferenceView {
        field: if field == Field::Software { "firmware" } else { field.as_str() }.to_owned(),
        listed,
        seen,
    }
}

/// Reconcile devices with the CMMS inventory
///
/// Lists devices missing from every list, entries never observed, and conflicting values.
#[describe(tag = "devices", operation_id = "reconciliation",
    params(("kind" = inline(Option<Vec<Discrepancies>>), Query,
            description = "Filter by discrepancy type."),
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("list" = Option<String>, Query, description = "Show only the entries of this list."),
        ("q" = Option<String>, Query, description = "Search tags, serial numbers, names, vendors, \
            models, firmware and locations."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<ReconciledView>)))]
async fn list_reconciliation(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    api.read_pinned(asked, move |state, asked| {
        let parameters = asked.parameters();
        let filter = Filter {
            kinds: parameters.all_of("kind", &Discrepancies::words())?,
            sites: parameters.all_read("site")?,
            list: parameters.one("list")?.map(str::to_lowercase),
            text: parameters.one("q")?.map(str::to_lowercase),
        };
        let after = paging.after(Position::read)?;
        let taken = take(
            rows(state, &filter, after.as_ref()),
            (paging.limit, LOOKS_MAX),
            |(position, _)| position.bytes(),
            |(_, view)| view.as_ref().is_some_and(|view| filter.takes(view)),
            |(_, view)| view.clone(),
        );
        let page: Vec<_> = taken.items.into_iter().flatten().collect();
        Ok(fresh.list(asked, page, paging.page(taken.last, None, None), fresh.meta(state)))
    })
    .await
}

struct Filter<'a> {
    kinds: Vec<&'a str>,
    sites: Vec<SiteId>,
    list: Option<String>,
    text: Option<String>,
}

impl Filter<'_> {
    fn wants(&self, kind: &str) -> bool {
        self.kinds.is_empty() || self.kinds.contains(&kind)
    }

    fn takes(&self, view: &ReconciledView) -> bool {
        let values = [
            &view.asset_tag,
            &view.serial,
            &view.vendor,
            &view.model,
            &view.name,
            &view.firmware,
            &view.location,
        ];
        let contains = |text: &String| {
            values.into_iter().flatten().any(|value| value.to_lowercase().contains(text))
        };
        let is_named = |name: &String| {
            view.list.iter().any(|list| list == name || list.rsplit(':').next() == Some(name))
        };
        self.wants(view.kind.as_str())
            && self.list.as_ref().is_none_or(is_named)
            && self.text.as_ref().is_none_or(contains)
    }

    fn covers(&self, site: Option<&SiteId>, device: Option<&Device>) -> bool {
        self.sites.is_empty()
            || self.sites.iter().any(|wanted| {
                site == Some(wanted) || device.is_some_and(|device| device.is_at(wanted))
            })
    }
}

/// Entries come first, by list and key, and devices after them.
enum Position {
    Entry(String, String),
    Device(DeviceId),
}

impl Position {
    fn bytes(&self) -> Vec<u8> {
        match self {
            Self::Entry(list, key) => format!("{list}/{key}").into(),
            Self::Device(id) => id.to_string().into(),
        }
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        let text = str::from_utf8(bytes).ok()?;
        match text.split_once('/') {
            Some((list, key)) => Some(Self::Entry(list.to_owned(), key.to_owned())),
            None => text.parse().ok().map(Self::Device),
        }
    }
}

/// Every entry and device after a position, with its discrepancy if it has one.
fn rows<'a>(
    state: &'a Pinned<'_>,
    filter: &'a Filter<'_>,
    after: Option<&'a Position>,
) -> impl Iterator<Item = (Position, Option<ReconciledView>)> + 'a {
    let (entry, device) = match after {
        Some(Position::Entry(list, key)) => (Some((list.as_str(), key.as_str())), None),
        Some(Position::Device(id)) => (None, Some(*id)),
        None => (None, None),
    };
    let entries =
        (device.is_none() && filter.kinds != ["unlisted"]).then(|| state.equipment(entry));
    let entries = entries.into_iter().flatten().map(|item| {
        (
            Position::Entry(item.list.to_owned(), item.key.to_string()),
            compared(state, filter, &item),
        )
    });
    let is_listed = state.listed_devices();
    let devices =
        (filter.wants("unlisted") && filter.list.is_none()).then(|| state.devices(device));
    entries.chain(devices.into_iter().flatten().map(move |row| {
        let device = row.device.filter(|device| {
            device.is_counted() && !is_listed(device) && filter.covers(None, Some(device))
        });
        (Position::Device(row.id), device.map(|device| reconciled_device(&device)))
    }))
}

/// An entry that was never seen, or seen as something else.
fn compared(state: &Pinned<'_>, filter: &Filter<'_>, item: &Item<'_>) -> Option<ReconciledView> {
    let device = item.listed.device.and_then(|id| state.device(id));
    if !filter.covers(item.site, device.as_deref()) {
        return None;
    }
    let Some(device) = device else {
        return Some(reconciled_entry(Discrepancy::Unseen, item, Vec::new()));
    };
    let differences = differences(&device, item.listed);
    (!differences.is_empty()).then(|| ReconciledView {
        device: Some(device.id),
        ..reconciled_entry(Discrepancy::Differing, item, differences)
    })
}
