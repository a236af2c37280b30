//! The query parameters that select devices, for the list, the counts and the risk ranking.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::evidence::{Criticality, Lifecycle};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_inventory::cmms::service::{IN_SERVICE, LEAVING, OUT_OF_SERVICE};
use wardmesh_vulnerabilities::risk::{Kind, LEVELS, RiskLevel};

use crate::format::deadline;
use crate::inventory::device_search::{Attribute, DEVICES, Filter, Test, UNKNOWN};
use crate::lists::language::{Context, Term};
use crate::parameters::{Parameters, StoredQuery};
use crate::requester::Requester;
use crate::{Error, QueryApi};

const SEARCH_BYTES_MAX: usize = 256;

/// The filters that are no attribute of the search index.
const OTHER_NAMES: [&str; 13] = [
    "filter",
    "tz",
    "q",
    "seen",
    "end_of_life",
    "support_ends_by",
    "seen_since",
    "not_seen_since",
    "first_seen_since",
    "remedy",
    "listed",
    "vital",
    "external",
];

/// The values of `assessment`.
pub const ASSESSMENTS: [&str; 3] = ["checked", "partly_checked", "not_checked"];

/// The values of `service_state`.
pub const SERVICE_STATES: [&str; 3] = [IN_SERVICE, OUT_OF_SERVICE, LEAVING];

/// The values of `seen`.
pub const SEEN: [&str; 3] = ["true", "false", "any"];

/// Parses the filter of a device group or a saved view.
pub fn stored(query: &str) -> Result<StoredQuery, Error> {
    StoredQuery::parse(query, &names())
}

/// The parameters that [`read`] takes. They are frozen: a new field gets a term of `filter`.
pub fn names() -> Vec<&'static str> {
    Attribute::parameters().map(|(_, name)| name).chain(OTHER_NAMES).collect()
}

/// The values of `category`.
pub fn categories() -> Vec<&'static str> {
    Category::ALL.iter().map(|one| one.as_str()).chain([UNKNOWN]).collect()
}

pub fn read(parameters: &Parameters<'_>, now: Timestamp) -> Result<Filter, Error> {
    parameters.all_read::<SiteId>("site")?;
    parameters.all_of("category", &categories())?;
    parameters
        .all_of("criticality", &Vec::from_iter(Criticality::ALL.iter().map(|one| one.as_str())))?;
    parameters
        .all_of("lifecycle", &Vec::from_iter(Lifecycle::ALL.iter().map(|one| one.as_str())))?;
    parameters.all_of("assessment", &ASSESSMENTS)?;
    parameters.all_of("seen", &SEEN)?;
    let context =
        Context::new(now, parameters.one("tz")?).map_err(|cause| Error::parameter("tz", cause))?;
    let filters = Vec::from_iter(parameters.all("filter"));
    if filters.iter().any(|text| text.trim().is_empty()) {
        return Err(Error::parameter("filter", "must not be empty; * selects every device"));
    }
    let terms = DEVICES.terms(&filters.join(" "), &context)?;
    // A filter chooses among the same devices as the console's list.
    let seen = parameters.one("seen")?.unwrap_or(if filters.is_empty() { "true" } else { "any" });
    let search = parameters.one("q")?.map(str::trim).filter(|text| !text.is_empty());
    if search.is_some_and(|text| text.len() > SEARCH_BYTES_MAX) {
        return Err(Error::parameter("q", format!("must have at most {SEARCH_BYTES_MAX} bytes")));
    }
    let mut conditions = Vec::new();
    // The silence of equipment that is out of service is expected.
    if parameters.all_of("service_state", &SERVICE_STATES)?.is_empty()
        && parameters.one("not_seen_since")?.is_some()
    {
        conditions.push((Attribute::ServiceState, vec![Test::Is(IN_SERVICE.to_owned())]));
    }
    for (attribute, name) in Attribute::parameters().filter(|one| one.0 != Attribute::Risk) {
        let tests = parameters.all(name).map(|value| test(attribute, value.trim()));
        let tests: Vec<_> =
            tests.collect::<Result<_, _>>().map_err(|cause| Error::parameter(name, cause))?;
        if attribute == Attribute::Custom {
            conditions.extend(by_field(tests).into_values().map(|tests| (attribute, tests)));
            continue;
        }
        let tested = if attribute == Attribute::Subnet { Attribute::Ip } else { attribute };
        conditions.extend((!tests.is_empty()).then_some((tested, tests)));
    }
    let support_ends_by = parameters.one("support_ends_by")?.map(|text| {
        deadline(text, now).ok_or_else(|| {
            Error::parameter(
                "support_ends_by",
                "must be a date such as 2027-12-31 or a span such as 365d",
            )
        })
    });
    Ok(Filter {
        search: search.map(str::to_owned),
        conditions,
        scores: parameters.all("risk").map(scores).collect::<Result<_, _>>()?,
        end_of_life: parameters.read("end_of_life")?,
        support_ends_by: support_ends_by.transpose()?,
        external: parameters.read("external")?.or(external(&terms).filter(|_| !filters.is_empty())),
        terms,
        seen_since: parameters.time("seen_since", now)?,
        not_seen_since: parameters.time("not_seen_since", now)?,
        first_seen_since: parameters.time("first_seen_since", now)?,
        remedies: parameters.all("remedy").map(remedy).collect::<Result<_, _>>()?,
        listed: parameters.read("listed")?,
        vital: parameters.read("vital")?,
        with_unseen: seen != "true",
        without_seen: seen == "false",
        without_retired: false,
        with_gone: false,
    })
}

/// External hosts are left out, unless a term is about them.
pub fn external(terms: &[Term]) -> Option<bool> {
    terms.iter().all(|term| term.name() != "external").then_some(false)
}

/// The sorted devices and listed units that some filters select, without external hosts unless they ask for them.
pub async fn select(
    api: &QueryApi,
    requester: &Requester,
    parameters: &Parameters<'_>,
    with_listed: bool,
) -> Result<Vec<DeviceId>, Error> {
    let mut filter = read(parameters, api.view(requester).at())?;
    api.view(requester).check_sites(&filter.terms)?;
    api.view(requester).follow_merges(&mut filter.terms);
    api.check_keywords(requester, &filter.terms, "filter").await?;
    filter.external = filter.external.or(external(&filter.terms));
    filter.with_unseen &= with_listed;
    let mut ids =
        api.search(requester, move |found| found.index.select(&filter).lasting_ids()).await?;
    ids.sort_unstable();
    Ok(ids)
}

/// Refuses a filter that selects listed units, for a `purpose` that needs a sensor's record.
pub fn check_only_seen(parameters: &Parameters<'_>, purpose: &str) -> Result<(), Error> {
    match parameters.one("seen")? {
        None | Some("true") => Ok(()),
        Some(_) => Err(Error::parameter(
            "seen",
            format!("must be true: {purpose} apply only to devices that a sensor has seen"),
        )),
    }
}

pub fn remedy(key: &str) -> Result<String, Error> {
    let is_known = key.split_once(':').is_some_and(|(kind, _)| Kind::WORDS.contains(&kind));
    let cause = || format!("'{key:.80}' is not the key of a remedy, such as encrypt:DICOM");
    is_known.then(|| key.to_owned()).ok_or_else(|| Error::parameter("remedy", cause()))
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
                wardmesh_inventory::annotations::field_name(name)?,
                wanted.trim()
            ))
        }
        _ => Test::Is(value.to_owned()),
    })
}

fn scores(text: &str) -> Result<RangeInclusive<u8>, Error> {
    let level = LEVELS.into_iter().find(|(name, _)| name.as_str().eq_ignore_ascii_case(text));
    let (least, most) = text.split_once('-').unwrap_or((text, "100"));
    let range = level.map(|one| one.1).or_else(|| Some(least.parse().ok()?..=most.parse().ok()?));
    range.filter(|range| !range.is_empty() && *range.end() <= 100).ok_or_else(|| {
        let levels = RiskLevel::WORDS.join(", ");
        let cause = format!(
            "'{text:.80}' is not a score from 0 to 100, a range such as 20-60 or a level ({levels})"
        );
        Error::parameter("risk", cause)
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_parameters_are_the_released_ones() {
        let released = "name site class category vendor model firmware os serial asset_tag hostname mac ip subnet \
            vlan zone location owner criticality lifecycle risk software assessment care_area life_support switch \
            port access_point ssid tag field service internet exposed service_state filter tz q seen end_of_life \
            support_ends_by seen_since not_seen_since first_seen_since remedy listed vital external";
        assert_eq!(super::names().join(" "), released, "give a new field a term, and no parameter");
    }
}
