//! The description of the query parameters that select devices.

use wardmesh_model::choices::{Criticalities, Lifecycles};

use crate::http::choices::{Assessments, CategoryFilters, SeenFilters, ServiceStates};
use crate::http::openapi::IntoParams;

/// Device filters.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `device_filter::read` takes")]
pub(crate) struct FilterParameters {
    /// Terms such as `class:infusion-pump -site:harbour seen:>3d`; `/lists` has the fields. With them, `seen` defaults to `any` and `external` to `false`.
    filter: Option<Vec<String>>,
    /// IANA time zone of the times in `filter`. Defaults to UTC.
    tz: Option<String>,
    /// Search for any part of a name, address, serial number, asset tag, AE title, vendor, model, class,
    /// operating system, location, switch, port, tag, custom field or note (case-insensitive, at most 256 bytes).
    q: Option<String>,
    /// Filter by site.
    site: Option<Vec<String>>,
    /// Filter by device class, `known` for any, or `unknown` for none.
    class: Option<Vec<String>>,
    /// Filter by vendor (case-insensitive).
    vendor: Option<Vec<String>>,
    /// Filter by model (case-insensitive), or `known` for any.
    model: Option<Vec<String>>,
    /// Filter by category.
    #[param(inline)]
    category: Option<Vec<CategoryFilters>>,
    /// Filter by operating system or its first words: `Windows` matches `Windows XP`.
    os: Option<Vec<String>>,
    /// Filter by firmware version, or `known` for any.
    firmware: Option<Vec<String>>,
    /// Filter by the name of any software, with or without its version: `OpenSSH`, `OpenSSH 8.9p1`.
    software: Option<Vec<String>>,
    /// Filter by how far the device was checked for vulnerabilities.
    #[param(inline)]
    assessment: Option<Vec<Assessments>>,
    /// Filter by serial number.
    serial: Option<Vec<String>>,
    /// Filter by asset tag.
    asset_tag: Option<Vec<String>>,
    /// Filter by display name.
    name: Option<Vec<String>>,
    /// Filter by host name, with or without its domain.
    hostname: Option<Vec<String>>,
    /// Filter by MAC address.
    mac: Option<Vec<String>>,
    /// Filter by observed IP address or subnet.
    ip: Option<Vec<String>>,
    /// Filter by subnet, such as `10.20.1.0/24`.
    subnet: Option<Vec<String>>,
    /// Filter by observed VLAN ID, or else that of the device's network.
    vlan: Option<Vec<u16>>,
    /// Filter by the zone of the device's network.
    zone: Option<Vec<String>>,
    /// Filter by location.
    location: Option<Vec<String>>,
    /// Filter by owner.
    owner: Option<Vec<String>>,
    /// Filter by care area.
    care_area: Option<Vec<String>>,
    /// Filter by the life support label: `yes` or `no`.
    life_support: Option<Vec<String>>,
    /// Filter by the name or address of the switch or wireless controller.
    switch: Option<Vec<String>>,
    /// Filter by switch port, in its short or long spelling.
    port: Option<Vec<String>>,
    /// Filter by access point.
    access_point: Option<Vec<String>>,
    /// Filter by SSID.
    ssid: Option<Vec<String>>,
    /// Filter by tag.
    tag: Option<Vec<String>>,
    /// Filter by custom field, as `NAME=VALUE`.
    field: Option<Vec<String>>,
    /// Filter by assigned criticality.
    #[param(inline)]
    criticality: Option<Vec<Criticalities>>,
    /// Filter by lifecycle stage.
    #[param(inline)]
    lifecycle: Option<Vec<Lifecycles>>,
    /// `false` selects listed equipment that no sensor has seen, and `any` adds it. The default is `true`, and `any` under `/risks`.
    /// Retired and planned entries also need `lifecycle` or `q`.
    #[param(inline)]
    seen: Option<SeenFilters>,
    /// Filter by service state. `leaving` selects devices whose time out of service is still to begin.
    #[param(inline)]
    service_state: Option<Vec<ServiceStates>>,
    /// Filter by risk: a minimum score, a range such as `20-60`, or a level such as `high`.
    risk: Option<Vec<String>>,
    /// Only devices whose operating system is past its end of life, or none of them.
    end_of_life: Option<bool>,
    /// Only devices whose operating system or model has lost support by this date, or within a span such as `365d`.
    support_ends_by: Option<String>,
    /// Only devices seen at or after this time: RFC 3339, or relative such as `-24h`.
    seen_since: Option<String>,
    /// Only devices that have not been seen since this time. Those out of service also need `service_state`.
    not_seen_since: Option<String>,
    /// Only devices first seen at or after this time.
    first_seen_since: Option<String>,
    /// Filter by a protocol or port that the device served or called: `dicom`, `tcp/104`.
    service: Option<Vec<String>>,
    /// Filter by contact with the internet: `inbound`, `outbound` or `not_seen`.
    internet: Option<Vec<String>>,
    /// Filter by open exposures: `yes`, `exploited` for a known exploited flaw, `no`, or `unknown` if none was found and the device was not fully checked.
    exposed: Option<Vec<String>>,
    /// Filter by the `key` of a remedy, as `/risks/actions` lists it.
    remedy: Option<Vec<String>>,
    /// Only devices that have values from an equipment list, or none of them.
    listed: Option<bool>,
    /// Only devices that support life, by their label or else their class, or none of them.
    vital: Option<bool>,
    /// Only external hosts, or none of them. By default only the device list includes them.
    external: Option<bool>,
}

#[test]
fn a_stored_filter_takes_the_described_parameters() {
    let described = FilterParameters::into_params(|| None);
    let mut described: Vec<_> = described.iter().map(|one| one.name.as_str()).collect();
    let mut stored = crate::query::inventory::device_filter::names();
    described.sort_unstable();
    stored.sort_unstable();
    assert_eq!(stored, described);
}
