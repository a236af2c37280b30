//! The built-in sensor's identity. `serve` holds the CA, so it replaces one that the node would refuse.

use tokio::runtime::Handle;
use wardmesh_common::id::{SensorId, TenantId};
use wardmesh_common::tls::key::fingerprints;
use wardmesh_common::tls::{Identity, Principal};
use wardmesh_common::wire::message::Reason;
use wardmesh_domain::state::State;
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_sensor::enrolment::{EnrolError, Papers};

use super::addresses::local;
use super::bootstrap::retry;
use super::directory::{Directory, ENROLMENT_TOKEN};
use super::{Running, certificate, configs};
use crate::commands::prelude::*;

/// Marks the enrolment in the audit log.
const REASON: &str = "built-in sensor";

/// The sensor that the identity's files name, if they are whole.
pub(super) fn stored(directory: &Directory) -> Option<SensorId> {
    let identity = Identity::load(&configs::sensor_identity(directory)).ok()?;
    identity.client(b"").ok()?;
    match identity.principal() {
        Ok(Principal::Sensor { sensor, .. }) => Some(sensor),
        _ => None,
    }
}

/// Whether the node accepts the identity. A quarantine is a person's decision, and no fault of the identity.
pub(super) fn is_accepted(running: &Running) -> bool {
    let files = configs::sensor_identity(&running.directory);
    let accepted = || {
        let id = stored(&running.directory)?;
        let validity = Identity::load(&files).ok()?.validity()?;
        let key = *fingerprints(&std::fs::read_to_string(&files.certificate).ok()?).first()?;
        // Without the CA's file, the node goes on with the CA that it has read.
        let ca = running.config.ingest.authority.as_ref().filter(|ca| ca.certificate.exists());
        let is_of_the_ca =
            |file| ca.is_none_or(|ca| certificate::has_issuer(file, &ca.certificate));
        let is_trusted = is_of_the_ca(&files.certificate) && is_of_the_ca(&files.authority);
        let state = running.replica.state();
        let refusal = state.sensor(id)?.refusal(Some(key));
        let is_known = refusal.is_none_or(|(reason, _)| reason == Reason::Quarantined);
        Some(is_trusted && is_known && (validity.from..validity.until).contains(&state.at()))
    };
    accepted().unwrap_or(false)
}

/// The first sensor that `serve` enrolled, as a backup without the machine's settings shows it.
fn first_built_in(state: &State) -> Option<&Sensor> {
    let tenant = TenantId::default_tenant();
    let invited: Vec<_> = state
        .audit_entries(&tenant, None)
        .filter(|deed| deed.reason == REASON)
        .map(|deed| deed.at)
        .collect();
    let is_built_in = |sensor: &&Sensor| {
        let token = sensor.certification.and_then(|own| state.token(own.token));
        sensor.revoked_at.is_none() && token.is_some_and(|token| invited.contains(&token.at))
    };
    let first =
        state.sensors(&tenant).filter(is_built_in).min_by_key(|sensor| sensor.enrolled_at)?;
    state.sensor(first.id)
}

/// The request for a token that continues the sensor's history, if it has any.
fn token_request(running: &Running) -> Value {
    let settings = running.settings();
    let remembered = settings.sensor.and_then(|id| id.parse().ok());
    let id = remembered.or_else(|| stored(&running.directory));
    let state = running.replica.state();
    let known = id.and_then(|id| state.sensor(id));
    let former = known.or_else(|| first_built_in(&state).filter(|_| !settings.join));
    let replaced = former.filter(|sensor| sensor.revoked_at.is_none());
    json!({
        "site": former.map_or(settings.site, |sensor| sensor.site.to_string()),
        "replaces": replaced.map(|sensor| sensor.id.to_string()),
        "approval": replaced.is_some_and(|sensor| sensor.quarantined_at.is_some()),
        "reason": REASON,
    })
}

/// Makes sure that an enrolment token is on disk. Returns false if the identity is accepted after all. Blocks.
pub(super) fn prepare(running: &Running) -> anyhow::Result<bool> {
    let Running { client, .. } = running;
    // This read also waits until the node has the whole log.
    let sites = retry(|| client.pages("/api/v1/sites", Vec::new(), usize::MAX).collect_items())?;
    if is_accepted(running) {
        return Ok(false);
    }
    // The token of an interrupted enrolment yields the same sensor again.
    if running.directory.read(ENROLMENT_TOKEN)?.is_none() {
        let request = token_request(running);
        let site = &request["site"];
        if !sites.items.iter().any(|known| known["id"] == *site) {
            retry(|| client.post("/api/v1/sites", &json!({"site": site, "title": site})))?;
        }
        let made = retry(|| client.post("/api/v1/enrolment-tokens", &request))?;
        running.directory.write(ENROLMENT_TOKEN, &at(&made, "/token"))?;
    }
    Ok(true)
}

/// Redeems the prepared token. The sensor must not be running. Blocks.
pub(super) fn replace(running: &Running) -> anyhow::Result<()> {
    let directory = &running.directory;
    let papers = Papers::kept(&configs::sensor_identity(directory));
    let papers = papers.context("the sensor's certificate and key must share one file")?;
    let nodes = [local(running.addresses.ingest).to_string()];
    let token = directory.read(ENROLMENT_TOKEN)?.unwrap_or_default().parse();
    let name = &running.config.node.name;
    let enrolled =
        token.map(|token| Handle::current().block_on(papers.enrol(&nodes, &token, name)));
    let may_work_later = matches!(
        enrolled,
        Ok(Err(EnrolError::Unreachable(_)
            | EnrolError::File { .. }
            | EnrolError::Refused { reason: Reason::NotReady, .. }))
    );
    if !may_work_later {
        std::fs::remove_file(directory.path(ENROLMENT_TOKEN))?;
    }
    enrolled??;
    Ok(())
}

/// Records the sensor and its site in the settings, for the day on which its identity is lost.
pub(super) fn remember(running: &Running) -> anyhow::Result<()> {
    let Some(id) = stored(&running.directory) else { return Ok(()) };
    let Some(site) = running.replica.state().sensor(id).map(|sensor| sensor.site.to_string())
    else {
        return Ok(());
    };
    running.update_settings(|settings| {
        settings.sensor = Some(id.to_string());
        settings.site = site;
    })
}
