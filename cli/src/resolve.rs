//! Turns the names that users type into device IDs, and rejects misspelt sites and classes.

use wardmesh_common::id::DeviceId;
use wardmesh_common::id::FindingId;
use wardmesh_common::text::distance;

use crate::api::{Client, Query};
use crate::failure::Failure;
use crate::output::{at, text};

/// The device with this ID, or the only one with this name, address, serial number or asset tag.
pub(crate) fn device(client: &Client, name: &str) -> Result<DeviceId, Failure> {
    device_at(client, name, &[])
}

/// The same, with `site` parameters that decide between namesakes.
fn device_at(
    client: &Client,
    name: &str,
    sites: &[(&'static str, String)],
) -> Result<DeviceId, Failure> {
    if let Ok(id) = name.parse() {
        return Ok(id);
    }
    let found =
        client.get("/api/v1/devices/resolve", &[&[("name", name.to_owned())], sites].concat())?;
    at(&found, "/id").parse().map_err(|cause| anyhow::anyhow!("invalid response: {cause}").into())
}

/// The ID of a device, or else of a listed device that no sensor has seen.
pub(crate) fn any_device(client: &Client, name: &str) -> Result<String, Failure> {
    match device(client, name) {
        Err(Failure::Problem(problem)) if problem.status == 404 => {
            let found =
                client.get(&format!("/api/v1/devices/{}", crate::api::segment(name)), &[])?;
            found["id"].as_str().map(str::to_owned).ok_or(Failure::Problem(problem))
        }
        found => Ok(found?.to_string()),
    }
}

/// Replaces the value of every `device` parameter with its ID.
pub(crate) fn in_query(client: &Client, query: &mut Query) -> Result<(), Failure> {
    let sites: Query = query.iter().filter(|(name, _)| *name == "site").cloned().collect();
    for (_, value) in
        query.iter_mut().filter(|(name, value)| *name == "device" && !value.starts_with("asset_"))
    {
        *value = device_at(client, value, &sites)?.to_string();
    }
    Ok(())
}

/// Fails if a `site` or `class` parameter names none. A single value that selected rows needs no request.
pub(crate) fn check_filters(client: &Client, query: &Query, has_rows: bool) -> Result<(), Failure> {
    let doubtful = |filter: &str| {
        let values: Vec<_> = query.iter().filter(|one| one.0 == filter).map(|one| &one.1).collect();
        (values.len() > usize::from(has_rows)).then_some(values)
    };
    if let Some(sites) = doubtful("site") {
        let all = client.whole("/api/v1/sites")?.items;
        let known: Vec<_> = all.iter().map(|site| at(site, "/id")).collect();
        sites.iter().try_for_each(|site| one_of("site", site, &known))?;
    }
    if let Some(classes) = doubtful("class") {
        let all = client.get("/api/v1/devices/classes", &[])?;
        let known: Vec<_> = all["classes"].as_array().into_iter().flatten().map(text).collect();
        classes.iter().try_for_each(|class| one_of("class", class, &known))?;
    }
    Ok(())
}

/// Fails unless `value` is known, ignoring case.
pub(crate) fn one_of(kind: &str, value: &str, known: &[String]) -> Result<(), Failure> {
    let lower = value.to_lowercase();
    if known.iter().any(|one| one.to_lowercase() == lower) {
        return Ok(());
    }
    Err(unknown(kind, value, known))
}

/// The error for a value that is not known, with the nearest that are.
pub(crate) fn unknown(kind: &str, value: &str, known: &[String]) -> Failure {
    let lower = value.to_lowercase();
    let is_near = |one: &&String| one.contains(&lower) || distance(&lower, one) <= lower.len() / 4;
    let near: Vec<_> = known.iter().filter(is_near).map(|one| format!("'{one}'")).collect();
    let hint = match (near.is_empty(), known.is_empty()) {
        (false, _) => format!("did you mean {}?", near.join(" or ")),
        (true, false) => format!("expected one of {}", known.join(", ")),
        (true, true) => "none is defined".to_owned(),
    };
    Failure::Usage(format!("unknown {kind} '{value}': {hint}"))
}

/// Characters at the end of a finding's ID that a terminal shows.
pub(crate) const SHORT_ID_LENGTH: usize = 6;

/// A finding's ID, or the end of it.
#[derive(Clone, Debug)]
pub(crate) enum FindingName {
    Whole(FindingId),
    End(String),
}

impl std::str::FromStr for FindingName {
    type Err = <FindingId as std::str::FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let is_end =
            text.len() == SHORT_ID_LENGTH && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if is_end { Ok(Self::End(text.to_uppercase())) } else { text.parse().map(Self::Whole) }
    }
}

impl FindingName {
    pub(crate) fn resolve(&self, client: &Client) -> Result<FindingId, Failure> {
        let end = match self {
            Self::Whole(id) => return Ok(*id),
            Self::End(end) => end,
        };
        let found = client
            .pages("/api/v1/findings", vec![("q", end.clone())], usize::MAX)
            .collect_items()?;
        let ids: Vec<_> =
            found.items.iter().map(|one| at(one, "/id")).filter(|id| id.ends_with(end)).collect();
        match &ids[..] {
            [id] => id.parse().map_err(|cause| anyhow::anyhow!("invalid response: {cause}").into()),
            [] => Err(Failure::Usage(format!("no finding's ID ends in {end}"))),
            _ => Err(Failure::Usage(format!(
                "several findings' IDs end in {end}: {}",
                ids.join(", ")
            ))),
        }
    }
}
