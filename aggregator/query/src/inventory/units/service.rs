//! Shows and sets the service state of a device or listed unit.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::ServiceStatement;
use wardmesh_domain::state::intents::Note;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_inventory::cmms::service::{self, Absence, Author, IN_SERVICE, OUT_OF_SERVICE};
use wardmesh_model::inventory::units::{
    NewServiceState, OutOfService, ServiceSource, ServiceState, ServiceStatus,
};

use super::AnyDevice;
use crate::format::{deadline, time, time_of};
use crate::propose::label;
use crate::requester::Requester;
use crate::{Error, QueryApi};

pub fn service_state_of(absence: Option<Absence<'_>>) -> ServiceState {
    ServiceState {
        service_state: if absence.is_some_and(|one| one.has_begun) {
            ServiceStatus::OutOfService
        } else {
            ServiceStatus::InService
        },
        out_of_service: absence.map(|one| OutOfService {
            reason: one.reason.to_owned(),
            from: time(one.from),
            until: time_of(one.until),
            source: if one.author == Author::List {
                ServiceSource::List
            } else {
                ServiceSource::Person
            },
        }),
    }
}

fn read_new_service_state(
    request: &NewServiceState,
    reason: &str,
    now: Timestamp,
) -> Result<ServiceStatement, Error> {
    let date = |member, text: &str| {
        deadline(text, now).ok_or_else(|| {
            Error::field(
                member,
                format!("'{text:.80}' is not a date such as 2027-01-31 or a span such as 14d"),
            )
        })
    };
    let start =
        |text: &str| format!("{}T00:00:00Z", text.trim()).parse().or_else(|_| date("/from", text));
    let new = ServiceStatement {
        at: now,
        reason: (request.state == OUT_OF_SERVICE).then(|| reason.to_owned()),
        from: request.from.as_deref().map(start).transpose()?,
        until: request.until.as_deref().map(|text| date("/until", text)).transpose()?,
    };
    match request.state.as_str() {
        IN_SERVICE if new.from.or(new.until).is_some() => {
            Err(Error::field("/state", "in-service takes no dates"))
        }
        OUT_OF_SERVICE if reason.is_empty() => {
            Err(Error::field("/reason", "is required for out-of-service"))
        }
        OUT_OF_SERVICE
            if new.until.is_some_and(|until| until <= now || Some(until) <= new.from) =>
        {
            Err(Error::field("/until", "must be in the future, and after 'from'"))
        }
        IN_SERVICE | OUT_OF_SERVICE => Ok(new),
        _ => Err(Error::field("/state", "must be in-service or out-of-service")),
    }
}

impl QueryApi {
    /// Commits a person's statement, and returns its log index.
    pub async fn set_service_state(
        &self,
        asked: &Requester,
        subject: &AnyDevice,
        new: &NewServiceState,
    ) -> Result<u64, Error> {
        let reason = label("/reason", new.reason.as_deref())?;
        let mut statement = read_new_service_state(new, &reason, self.view(asked).at())?;
        statement.at = self.units(asked).await?.service.next_time(statement.at);
        let dates = [("from", statement.from), ("until", statement.until)]
            .map(|(name, at)| at.map(|at| format!(" {name} {}", time(at))).unwrap_or_default());
        let entry = Note {
            what: "service-state".to_owned(),
            about: subject.equipment().reference(),
            detail: new.state.clone() + &dates.concat(),
        };
        let site =
            subject.device.sites.iter().max_by_key(|here| here.last_seen).map(|here| &here.site);
        let change = Change::put(
            &service::key(site, subject.equipment().id()),
            Vec::from_iter(site.cloned()),
            &statement,
        );
        self.write_documents(asked, "device", vec![change], entry, reason).await
    }
}
