//! Risk scores, ranked devices and actions as the API shows them.

use std::borrow::Cow;

use wardmesh_domain::documents::Deadlines;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::unseen::is_stand_in;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_model::vulnerabilities::risks::{DeviceRemedy, RankedAction, RankedDevice};
use wardmesh_query::inventory::device_row::in_effect::in_effect_of;
use wardmesh_query::inventory::device_search::Action;
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::{Remedy, Risk};

use crate::query::inventory::device_row::risk::risk_view;
use crate::routes::prelude::*;
use crate::routes::work::items::action_work;

pub(super) fn ranked_device<'a>(
    device: &'a Device,
    absence: Option<Absence<'_>>,
    risk: &Risk<'_>,
) -> RankedDevice<'a> {
    let DeviceSummary { id, name, ip, mac, class } = DeviceSummary::of(device);
    let seen = !is_stand_in(id);
    let steps = risk.steps();
    let remedies = || steps.iter().map(|step| &step.remedy);
    RankedDevice {
        id: seen.then_some(id),
        equipment: risk.assessed.equipment.reference(),
        name,
        seen,
        ip: ip.map(|ip| ip.to_string()),
        mac: mac.map(|mac| mac.to_string()),
        class,
        vendor: device.value(Field::Vendor).map(Cow::from),
        model: device.value(Field::Model).map(Cow::from),
        firmware: device.firmware().map(Cow::from),
        serial: device.value(Field::Serial).map(Cow::from),
        asset_tag: device.value(Field::AssetTag).map(Cow::from),
        location: device
            .value(Field::Location)
            .or_else(|| device.value(Field::CareArea))
            .map(Cow::from),
        sites: device.sites.iter().map(|presence| presence.site.as_str().into()).collect(),
        risk: risk_view(risk),
        in_effect: in_effect_of(device, absence, risk),
        actions: remedies().map(|remedy| remedy.instruction(None)).collect(),
        remedies: remedies()
            .map(|remedy| DeviceRemedy { kind: remedy.kind, display_title: remedy.display_title() })
            .collect(),
    }
}

pub(super) fn with_work(
    action: RankedAction,
    remedy: &Remedy,
    view: &View<'_>,
    sites: &[SiteId],
) -> RankedAction {
    let items = view.work_of_action(remedy, &action.advisories, sites);
    let work = items.map(|item| action_work(view, &item)).collect();
    RankedAction { work, ..action }
}

pub(super) fn ranked_action(
    remedy: &Remedy,
    action: &Action<'_>,
    catalogue: &Catalogue,
    deadlines: Deadlines,
) -> RankedAction {
    let stays_open = action.stays_open.iter().filter_map(|at| catalogue.advisory(*at as usize));
    RankedAction {
        action: remedy.instruction(Some(&action.group())),
        key: action.key.clone(),
        kind: remedy.kind,
        subject: remedy.subject.clone(),
        version: remedy.version.clone(),
        devices: action.tally.count,
        listed: action.listed,
        noun: action.noun(),
        title: remedy.instruction(None),
        display_title: remedy.display_title(),
        reduction: (action.reduction + 5) / 10,
        max_risk: action.tally.max_score,
        urgency: action.urgency,
        act_within_days: action.urgency.map(|urgency| urgency.days(deadlines)),
        advisories: action.advisory_ids(catalogue),
        stays_open: stays_open.map(|advised| advised.notice.id.clone()).collect(),
        detail: action.detail.map(str::to_owned),
        work: Vec::new(),
        examples: action.examples.iter().map(|(_, name)| (*name).to_owned()).collect(),
    }
}
