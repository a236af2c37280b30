//! Risk scores, ranked devices and actions as the API shows them.

use wardmesh_domain::documents::Deadlines;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::unseen::is_stand_in;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_query::inventory::device_search::Action;
use wardmesh_vulnerabilities::exposures::{Catalogue, Urgency};
use wardmesh_vulnerabilities::risk::{Kind, Remedy, Risk};

use crate::query::inventory::device_row::{InEffect, RiskView};
use crate::routes::prelude::*;
use crate::routes::work::items::ActionWork;

/// A device in the risk ranking.
#[derive(Serialize, ToSchema)]
pub(super) struct RankedDevice<'a> {
    /// Device ID; null if `seen` is false.
    id: Option<String>,
    /// The device ID, or for a CMMS entry the `asset_` ID that `/exposures` gives it.
    equipment: String,
    /// The assigned name, or else a host name, AE title, asset tag, serial number or address.
    name: String,
    /// False for CMMS equipment that was not seen on the network.
    seen: bool,
    /// Most recent IP address, preferring IPv4.
    ip: Option<String>,
    /// MAC address.
    mac: Option<String>,
    /// Device class.
    class: Option<String>,
    /// Manufacturer.
    vendor: Option<&'a str>,
    /// Model name.
    model: Option<&'a str>,
    /// Firmware version.
    firmware: Option<&'a str>,
    /// Serial number.
    serial: Option<&'a str>,
    /// Hospital asset tag.
    asset_tag: Option<&'a str>,
    /// Physical location, or else the care area.
    location: Option<&'a str>,
    /// Sites of the device.
    sites: Vec<&'a str>,
    /// Risk score and its reasons.
    risk: RiskView,
    /// The values that lists and pages show.
    in_effect: InEffect,
    /// Remedies, the most effective first.
    actions: Vec<String>,
    /// The same remedies, with their kinds.
    remedies: Vec<DeviceRemedy>,
}

/// One remedy for one device.
#[derive(Serialize, ToSchema)]
struct DeviceRemedy {
    /// As in `/risks/actions`.
    #[schema(value_type = String)]
    kind: Kind,
    /// The instruction, with the display name of its rule.
    display_title: String,
}

impl<'a> RankedDevice<'a> {
    pub(super) fn of(device: &'a Device, absence: Option<Absence<'_>>, risk: &Risk<'_>) -> Self {
        let DeviceSummary { id, name, ip, mac, class } = DeviceSummary::of(device);
        let seen = !is_stand_in(id);
        let steps = risk.steps();
        let remedies = || steps.iter().map(|step| &step.remedy);
        Self {
            id: seen.then(|| id.to_string()),
            equipment: risk.assessed.equipment.reference(),
            name,
            seen,
            ip: ip.map(|ip| ip.to_string()),
            mac: mac.map(|mac| mac.to_string()),
            class,
            vendor: device.value(Field::Vendor),
            model: device.value(Field::Model),
            firmware: device.firmware(),
            serial: device.value(Field::Serial),
            asset_tag: device.value(Field::AssetTag),
            location: device.value(Field::Location).or_else(|| device.value(Field::CareArea)),
            sites: device.sites.iter().map(|presence| presence.site.as_str()).collect(),
            risk: risk.into(),
            in_effect: InEffect::of(device, absence, risk),
            actions: remedies().map(|remedy| remedy.instruction(None)).collect(),
            remedies: remedies()
                .map(|remedy| DeviceRemedy {
                    kind: remedy.kind,
                    display_title: remedy.display_title(),
                })
                .collect(),
        }
    }
}

/// A remedy and the devices that need it.
#[derive(Serialize, ToSchema)]
pub(super) struct RankedAction {
    /// The instruction.
    action: String,
    /// Names the remedy in the device filter `remedy` and in work items.
    key: String,
    /// `update`, `mitigate`, `verify`, `investigate`, `replace`, `disable`, `encrypt`, `block_inbound`
    /// or `restrict_outbound`.
    #[schema(value_type = String)]
    kind: Kind,
    /// The product, operating system, protocol or rule; empty for internet access.
    subject: String,
    /// The version to update to.
    version: Option<String>,
    /// Number of devices.
    devices: u64,
    /// Those of them that an equipment list has and no sensor has seen.
    listed: u64,
    /// The word for one of them, such as `infusion pump`, or `device` if their classes differ.
    noun: String,
    /// The instruction without the number of devices.
    title: String,
    /// `title` with the display name of its rule.
    display_title: String,
    /// Points of risk that this action alone removes, summed over the devices.
    reduction: u64,
    /// Highest risk score among the devices.
    max_risk: u8,
    /// When to act on the most urgent flaw that it addresses: `now`, `soon` or `routine`. Null if it addresses none.
    urgency: Option<&'static str>,
    /// The days within which to act, by that urgency.
    act_within_days: Option<u16>,
    /// IDs of the advisories that it addresses.
    advisories: Vec<String>,
    /// IDs of the advisories that the version leaves open.
    stays_open: Vec<String>,
    /// A source's words for the step, or the doubt to settle.
    detail: Option<String>,
    /// Names of the five devices at most risk.
    examples: Vec<String>,
    /// The open work items for it, or for one of its advisories.
    work: Vec<ActionWork>,
    #[serde(skip)]
    #[schema(ignore)]
    remedy: Remedy,
}

impl RankedAction {
    pub(super) fn add_work(&mut self, view: &View<'_>, sites: &[SiteId]) {
        let items = view.work_of_action(&self.remedy, &self.advisories, sites);
        self.work = items.map(|item| ActionWork::of(view, &item)).collect();
    }

    pub(super) fn of(
        remedy: &Remedy,
        action: &Action<'_>,
        catalogue: &Catalogue,
        deadlines: Deadlines,
    ) -> Self {
        let stays_open = action.stays_open.iter().filter_map(|at| catalogue.advisory(*at as usize));
        Self {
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
            urgency: action.urgency.map(Urgency::as_str),
            act_within_days: action.urgency.map(|urgency| urgency.days(deadlines)),
            advisories: action.advisory_ids(catalogue),
            stays_open: stays_open.map(|advised| advised.notice.id.clone()).collect(),
            detail: action.detail.map(str::to_owned),
            work: Vec::new(),
            remedy: remedy.clone(),
            examples: action.examples.iter().map(|(_, name)| (*name).to_owned()).collect(),
        }
    }
}
