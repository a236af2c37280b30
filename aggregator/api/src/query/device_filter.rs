//! The query parameters that select devices, for the list, the counts and the risk ranking.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use ipnet::IpNet;
use utoipa::IntoParams;
use wardmesh_analysis::risk::{Kind, LEVELS};
use wardmesh_analysis::search::UNKNOWN;
use wardmesh_analysis::search::{Attribute, Filter, Test};
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::requester::Requester;
use crate::Api;
use crate::http::choices::{Assessments, CategoryFilters, Criticalities, Lifecycles};
use crate::http::format::deadline;
use crate::http::page::Cursor;
use crate::http::parameters::{Parameters, StoredQuery};
use crate::http::problem::Problem;

const SEARCH_BYTES_MAX: usize = 256;

/// Device filters.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `read` takes")]
pub(crate) struct FilterParameters {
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
    /// Filter by risk: a minimum score, a range such as `20-60`, or a level such as `high`.
    risk: Option<Vec<String>>,
    /// Only devices whose operating system is past its end of life, or none of them.
    end_of_life: Option<bool>,
    /// Only devices whose operating system or model has lost support by this date, or within a span such as `365d`.
    support_ends_by: Option<String>,
    /// Only devices seen at or after this time: RFC 3339, or relative such as `-24h`.
    seen_since: Option<String>,
    /// Only devices that have not been seen since this time.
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

/// Parses the filter of a device group or a saved view.
pub(crate) fn stored(query: &str) -> Result<StoredQuery, Problem> {
    let described = FilterParameters::into_params(|| None);
    StoredQuery::parse(query, &Vec::from_iter(described.iter().map(|one| one.name.as_str())))
}

pub(crate) fn read(
    parameters: &Parameters<'_>,
    cursor: Option<&Cursor>,
    now: Timestamp,
) -> Result<Filter, Problem> {
    parameters.all_read::<SiteId>("site")?;
    parameters.all_of("category", &CategoryFilters::words())?;
    parameters.all_of("criticality", &Criticalities::words())?;
    parameters.all_of("lifecycle", &Lifecycles::words())?;
    parameters.all_of("assessment", &Assessments::words())?;
    let search = parameters.one("q")?.map(str::trim).filter(|text| !text.is_empty());
    if search.is_some_and(|text| text.len() > SEARCH_BYTES_MAX) {
        return Err(Problem::parameter("q", format!("must have at most {SEARCH_BYTES_MAX} bytes")));
    }
    let mut conditions = Vec::new();
    for (attribute, name) in Attribute::ALL.into_iter().filter(|one| one.0 != Attribute::Risk) {
        let tests = parameters.all(name).map(|value| test(attribute, value.trim()));
        let tests: Vec<_> =
            tests.collect::<Result<_, _>>().map_err(|cause| Problem::parameter(name, cause))?;
        if attribute == Attribute::Custom {
            conditions.extend(by_field(tests).into_values().map(|tests| (attribute, tests)));
            continue;
        }
        let tested = if attribute == Attribute::Subnet { Attribute::Ip } else { attribute };
        conditions.extend((!tests.is_empty()).then_some((tested, tests)));
    }
    let support_ends_by = parameters.one("support_ends_by")?.map(|text| {
        deadline(text, now).ok_or_else(|| {
            Problem::parameter(
                "support_ends_by",
                "must be a date such as 2027-12-31 or a span such as 365d",
            )
        })
    });
    let seen_since = parameters.time("seen_since", now)?;
    Ok(Filter {
        search: search.map(str::to_owned),
        conditions,
        scores: parameters.all("risk").map(scores).collect::<Result<_, _>>()?,
        end_of_life: parameters.read("end_of_life")?,
        support_ends_by: support_ends_by.transpose()?,
        external: parameters.read("external")?,
        seen_since: cursor.map_or(seen_since, |cursor| cursor.since),
        not_seen_since: parameters.time("not_seen_since", now)?,
        first_seen_since: parameters.time("first_seen_since", now)?,
        remedies: parameters.all("remedy").map(remedy).collect::<Result<_, _>>()?,
        listed: parameters.read("listed")?,
        vital: parameters.read("vital")?,
        with_unseen: false,
        without_seen: false,
        without_retired: false,
    })
}

/// The sorted devices that some filters select, without external hosts unless they ask for them.
pub(crate) async fn select(
    api: &Api,
    requester: &Requester,
    parameters: &Parameters<'_>,
) -> Result<Vec<DeviceId>, Problem> {
    let mut filter = read(parameters, None, api.view(requester).at())?;
    filter.external.get_or_insert(false);
    let mut ids = api.search(requester, move |found| found.index.select(&filter).ids()).await?;
    ids.sort_unstable();
    Ok(ids)
}

pub(crate) fn remedy(key: &str) -> Result<String, Problem> {
    let is_known =
        key.split_once(':').is_some_and(|(kind, _)| Kind::ALL.iter().any(|one| one.1 == kind));
    let cause = || format!("'{key:.80}' is not the key of a remedy, such as encrypt:DICOM");
    is_known.then(|| key.to_owned()).ok_or_else(|| Problem::parameter("remedy", cause()))
}

/// Each custom field is a filter of its own. A boolean is stored as `yes` or `no`.
fn by_field(tests: Vec<Test>) -> BTreeMap<String, Vec<Test>> {
    let mut fields = BTreeMap::<_, Vec<_>>::new();
    for test in tests {
        let Test::Is(text) = &test else { continue };
        let (name, value) = text.split_once('=').unwrap_or_default();
        let word = [("true", "yes"), ("false", "no")]
            .into_iter()
            .find(|(given, _)| given.eq_ignore_ascii_case(value));
        let other = word.map(|(_, stored)| Test::Is(format!("{name}={stored}")));
        fields.entry(name.to_owned()).or_default().extend(other.into_iter().chain([test]));
    }
    fields
}

fn test(attribute: Attribute, value: &str) -> Result<Test, String> {
    let invalid = |expected| format!("'{value:.80}' is not {expected}");
    Ok(match attribute {
        Attribute::Ip | Attribute::Subnet => {
            let subnet =
                value.parse().ok().or_else(|| value.parse::<IpAddr>().ok().map(IpNet::from));
            Test::Within(
                subnet.ok_or_else(|| invalid("an IP address or a subnet such as 10.20.1.0/24"))?,
            )
        }
        Attribute::Mac => {
            Test::Is(value.parse::<MacAddress>().map_err(|cause| cause.to_string())?.to_string())
        }
        Attribute::Vlan => {
            let id = value.parse::<u16>().ok().filter(|id| *id < 4_096);
            Test::Is(id.ok_or_else(|| invalid("a VLAN ID from 0 to 4095"))?.to_string())
        }
        Attribute::Os | Attribute::Software => Test::StartsWithWords(value.to_owned()),
        Attribute::Hostname | Attribute::Switch => Test::IsHost(value.to_owned()),
        Attribute::Port => Test::Is(wardmesh_common::switch_ports::abbreviated(value)),
        Attribute::LifeSupport => Test::Is(match value {
            "true" | "yes" => "yes".to_owned(),
            "false" | "no" => "no".to_owned(),
            UNKNOWN => value.to_owned(),
            _ => return Err(invalid("yes or no")),
        }),
        Attribute::Internet if !["inbound", "outbound", "not_seen"].contains(&value) => {
            return Err(invalid("inbound, outbound or not_seen"));
        }
        Attribute::Exposed if !["yes", "no", "exploited", UNKNOWN].contains(&value) => {
            return Err(invalid("yes, no, exploited or unknown"));
        }
        Attribute::Class | Attribute::Model | Attribute::Firmware if value == "known" => {
            Test::Known
        }
        Attribute::Service if value.parse::<u16>().is_ok() => {
            return Err(invalid("a protocol, or a port such as tcp/104"));
        }
        Attribute::Custom => {
            let (name, wanted) = value.split_once('=').ok_or_else(|| invalid("NAME=VALUE"))?;
            Test::Is(format!(
                "{}={}",
                wardmesh_analysis::annotations::field_name(name)?,
                wanted.trim()
            ))
        }
        _ => Test::Is(value.to_owned()),
    })
}

fn scores(text: &str) -> Result<RangeInclusive<u8>, Problem> {
    let level = LEVELS.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
    let (least, most) = text.split_once('-').unwrap_or((text, "100"));
    let range = level.map(|one| one.1).or_else(|| Some(least.parse().ok()?..=most.parse().ok()?));
    range.filter(|range| !range.is_empty() && *range.end() <= 100).ok_or_else(|| {
        let levels = LEVELS.map(|one| one.0).join(", ");
        let cause = format!(
            "'{text:.80}' is not a score from 0 to 100, a range such as 20-60 or a level ({levels})"
        );
        Problem::parameter("risk", cause)
    })
}
