//! Compares what `serve` needs with what the machine has. It mends what it can, and reports the rest as faults.

use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::clock;
use wardmesh_model::system::faults::Fault;
use wardmesh_query::backend::machine::MachineHealth;
use wardmesh_sensor::capture::live::link::Link;

use super::addresses::Addresses;
use super::directory::{DATA_LOST, Directory};
use super::{Running, backup_key, certificate, identity, sensor};
use crate::commands::prelude::*;

pub(super) const PERIOD: Duration = Duration::from_secs(2);

/// Checks for which new addresses must last, so that the renewal of a lease causes no restart.
const LASTING_CHECKS: u32 = 3;

fn interface_fault(running: &Running, name: &str) -> Option<Fault> {
    let fault = |state: &str, remedy: String| {
        Some(Fault::failure(
            "capture",
            format!("not capturing: the interface {name} {state}"),
            remedy,
        ))
    };
    match Link::of(name) {
        Ok(Some(link)) if !link.is_up => fault("is down", format!("run 'ip link set {name} up'")),
        Ok(Some(link)) if !link.has_carrier => {
            fault("has no link", "check its cable and the switch's port".to_owned())
        }
        Ok(Some(_)) => None,
        _ => {
            let place = if running.args.interface.is_empty() {
                "in the set-up checklist"
            } else {
                "with --interface"
            };
            let present = sensor::interfaces().join(", ");
            fault(
                "is missing",
                format!("connect it, or choose another {place}; this machine has {present}"),
            )
        }
    }
}

/// The fault that keeps the sensor from delivering anything.
fn sensor_fault(running: &Running, is_live: bool) -> Option<Fault> {
    let fault = |cause: &str, remedy: &str| {
        Fault::failure("capture", format!("not capturing: {cause}"), remedy)
    };
    let is_quarantined = |id: &_| {
        running.replica.state().sensor(*id).is_some_and(|one| one.quarantined_at.is_some())
    };
    if let Some(error) = running.sensor_error() {
        return Some(match sensor::check_privilege() {
            Err(cause) if is_live => fault(&cause.to_string(), "grant the capability, and restart"),
            _ => fault(&error, "see the log of 'wardmesh serve', which keeps trying"),
        });
    }
    let id = identity::stored(&running.directory).filter(is_quarantined)?;
    Some(fault(
        "the built-in sensor is quarantined",
        &format!("run 'wardmesh sensors approve {id}'"),
    ))
}

fn check_capture(running: &Running, health: &mut MachineHealth) {
    let interfaces = running.choices().interfaces;
    let mut faults: Vec<_> =
        interfaces.iter().filter_map(|name| interface_fault(running, name)).collect();
    let stopped = sensor_fault(running, !interfaces.is_empty());
    if stopped.is_some() || faults.len() == interfaces.len() {
        health.idle_sensor = identity::stored(&running.directory);
    }
    faults.extend(stopped);
    if interfaces.is_empty() {
        let remedy = "choose one in the set-up checklist, or start with --interface";
        faults.push(Fault::warning("capture", "not capturing: no interface is chosen", remedy));
    }
    let site = running.settings().site.parse().ok();
    health.faults.extend(faults.into_iter().map(|fault| Fault { site: site.clone(), ..fault }));
}

fn certificate_fault(running: &Running) -> Option<Fault> {
    if let Err(cause) = running.directory.check_authorities() {
        let remedy = "copy it back from the recovery file before the next start; see docs/administer/backups.md";
        return Some(Fault::failure("certificate", format!("{cause:#}"), remedy));
    }
    let files = running.wanted_tls.as_ref()?;
    let times = running.replica.state().times();
    let earliest = clock::now().minus(times.calendar.since(times.earlier()));
    if let Err(cause) =
        certificate::mend(&running.directory, &running.addresses.certificate_names(), earliest)
    {
        let message = format!("the HTTPS certificate cannot be renewed: {cause:#}");
        return Some(Fault::failure(
            "certificate",
            message,
            "check the disk and the files in authority/",
        ));
    }
    let remedy = "give the server a valid certificate, in the set-up checklist or in its files";
    if let Err(cause) = certificate::check(files) {
        return Some(Fault::failure("certificate", format!("HTTPS: {cause:#}"), remedy));
    }
    let Addresses { api, host, .. } = &running.addresses;
    let is_fit = api.ip().is_loopback() || certificate::covers(&files.certificate, host);
    (!is_fit).then(|| {
        Fault::warning(
            "certificate",
            format!("the HTTPS certificate is not valid for {host}"),
            remedy,
        )
    })
}

fn data_fault(directory: &Directory) -> Option<Fault> {
    let marker = directory.path(DATA_LOST);
    let message =
        "the earlier data was gone at a start, so the server began empty and makes no backups";
    let remedy = format!(
        "stop it, and mount its disk, or move node/data aside and start with --restore; or delete {} to go on",
        marker.display()
    );
    marker.exists().then(|| Fault::failure("backup", message, remedy))
}

/// Runs every check once, and logs the failures that are new. Blocks.
pub(super) fn check(running: &Running) {
    let mut health = MachineHealth::default();
    if running.has_sensor() {
        check_capture(running, &mut health);
    }
    health.faults.extend(data_fault(&running.directory));
    health.faults.extend(backup_key::fault(&running.directory));
    health.faults.extend(certificate_fault(running));
    health.faults.extend(running.addresses.fault.clone());
    let before = running.set_health(health.clone());
    for fault in health.faults.iter().filter(|fault| !before.faults.contains(fault)) {
        if fault.failed || fault.check == "address" {
            note(&format!("warning: {}; {}", fault.message, fault.remedy));
        }
    }
}

/// Whether a start would now use other addresses, or a certificate that this start could not read.
fn has_moved(running: &Running) -> bool {
    let now = Addresses::resolve(
        &running.started_with,
        &running.settings(),
        running.addresses.api.port(),
    );
    let unused =
        running.wanted_tls.as_ref().filter(|_| running.wanted_tls != running.config.http.tls);
    now != running.addresses || unused.is_some_and(|files| files.load().is_ok())
}

/// Repeats the checks, and returns when only a restart can mend something.
pub(super) async fn until_restart(running: &Arc<Running>) -> anyhow::Result<()> {
    let mut lasted = 0;
    while lasted < LASTING_CHECKS {
        // A change of the settings is checked at once.
        let _ = tokio::time::timeout(PERIOD, running.check_wanted.notified()).await;
        running.aside(check).await?;
        lasted = if running.aside(has_moved).await? { lasted + 1 } else { 0 };
    }
    Ok(())
}
