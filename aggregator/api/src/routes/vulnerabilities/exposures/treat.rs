//! `PATCH /exposures/{id}`: the disposition of one exposure.

use wardmesh_domain::state::vulnerabilities::device_dispositions::{Remedy, Treat};
use wardmesh_domain::state::vulnerabilities::dispositions::{Dispose, Target};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_model::choices::Dispositions;
use wardmesh_model::vulnerabilities::exposures::{ExposureView, TreatmentRequest};
use wardmesh_vulnerabilities::exposures::{
    Advised, Catalogue, Equipment, Matcher, SOFTWARE_PREFIX,
};

use crate::http::choices::not_among;
use crate::query::segmentation::policies::refusal;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::view::{
    add_wider_decision, exposed_software, exposure_view,
};

operations! {
    PATCH "/api/v1/exposures/{id}" => treat_exposure: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// Set the disposition of an exposure
///
/// Marks the exposure as mitigated, accepted or fixed, optionally until a given time. Clearing is refused if only a wider disposition covers the exposure.
#[describe(tag = "advisories", operation_id = "treat",
    request_body = TreatmentRequest,
    params(("id" = String, Path, description = "Exposure ID.")),
    responses((status = 200, body = ExposureView)))]
async fn treat_exposure(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(request): Body<TreatmentRequest>,
) -> Reply {
    let no_such = || Problem::no_such("exposure", id.chars().take(120).collect::<String>());
    let (device, advisory) = id.split_once('~').ok_or_else(no_such)?;
    let catalogue = api.catalogue(&asked).await?;
    let units = api.units(&asked).await?;
    let entry = Unseen::parse_reference(device).map(|id| units.get(id).map_or(id, |unit| unit.id));
    let device = entry
        .map_or_else(|| device.parse(), Ok)
        .map_err(|cause| Problem::parameter("id", cause))?;
    let remedy = request.state.as_deref().map(read_remedy).transpose()?;
    let until = request.until.as_deref().map(read_time).transpose()?;
    check_until(&api, &asked, until).await?;
    let why = reason(&request.reason, true)?;
    let advisory = &find_advisory(&catalogue, &asked, advisory)?.notice.id;
    let unseen = match entry {
        Some(id) => Some(api.survey(&asked).await?.unseen(id).ok_or_else(no_such)?.clone()),
        None => None,
    };
    let deadlines = api.view(&asked).deadlines()?;
    let view = || {
        let treatments = api.view(&asked).treatments();
        let seen = api.view(&asked).device(device).map(|device| device.into_owned());
        let equipment =
            seen.as_ref().map(Equipment::Seen).or(unseen.as_ref().map(Equipment::Unseen))?;
        let matcher = Matcher::new(&catalogue, &treatments);
        let assessed = matcher.assess_equipment(&asked.principal.tenant, equipment);
        exposure_view(&assessed, &assessed.exposure(matcher.position(advisory)?)?, deadlines)
    };
    let before = view().ok_or_else(no_such)?;
    if remedy.is_none()
        && let Some(wider) = add_wider_decision(&before, request.whole_software)
    {
        let problem =
            Problem::from(refusal(format!("The device has no such decision to undo: {wider}.")));
        return Err(problem.hint("Undo that decision, or record another one for this device."));
    }
    let software = exposed_software(&before);
    let subject = if request.whole_software {
        format!("{SOFTWARE_PREFIX}{software}")
    } else {
        advisory.clone()
    };
    let entry = unseen
        .as_ref()
        .map_or(device, |one| one.entry_for(&api.view(&asked).treatments(), &subject));
    let intent = match (&unseen, subject) {
        (None, advisory) => Intent::Treat(Treat { device, advisory, remedy, until }),
        (Some(unseen), advisory) => Intent::Dispose(Box::new(Dispose {
            advisory,
            target: Target::Entry(entry),
            site: unseen.site.clone(),
            remedy,
            until,
        })),
    };
    let (receipt, index) = api.decide(&asked, why, intent).await?;
    decided(receipt, "exposure", &id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(view().ok_or_else(no_such)?).into_response()))
}

/// An advisory by its ID. A CVE will do if it is the only CVE of only one advisory.
pub(super) fn find_advisory<'a>(
    catalogue: &'a Catalogue,
    asked: &Asked,
    id: &str,
) -> Result<&'a Advised, Problem> {
    let selected: Vec<_> = catalogue
        .select_within(id, asked.principal.sites.as_deref())
        .into_iter()
        .map(|(_, one)| one)
        .collect();
    let problem = Problem::no_such("advisory", format!("{id:.80}"));
    match (selected.iter().find(|one| one.notice.id == id), &selected[..]) {
        (Some(exact), _) => Ok(exact),
        (None, [only]) if only.has_id(id) || only.notice.cves.len() == 1 => Ok(only),
        (None, []) => Err(problem),
        (None, several) => {
            let ids: Vec<_> = several.iter().map(|one| one.notice.id.as_str()).collect();
            Err(problem.hint(format!(
                "A disposition covers a whole advisory. Name one of: {}.",
                ids.join(", ")
            )))
        }
    }
}

pub(super) fn read_remedy(word: &str) -> Result<Remedy, Problem> {
    let known = Remedy::ALL.iter().find(|remedy| remedy.as_str() == word);
    known.copied().ok_or_else(|| Problem::field("/state", not_among(word, &Dispositions::words())))
}

pub(super) async fn check_until(
    api: &Api,
    asked: &Asked,
    until: Option<Timestamp>,
) -> Result<(), Problem> {
    api.freshen(asked, Consistency::Leader).await?;
    match until.filter(|until| *until <= api.view(asked).at()) {
        Some(until) => Err(Problem::field("/until", format!("{until} is in the past"))),
        None => Ok(()),
    }
}

/// A date means its start in UTC.
pub(super) fn read_time(text: &str) -> Result<Timestamp, Problem> {
    let time = format!("{text}T00:00:00Z").parse().or_else(|_| text.parse());
    time.map_err(|cause| {
        Problem::field("/until", format!("{cause}; a date such as 2027-06-30 is also accepted"))
    })
}
